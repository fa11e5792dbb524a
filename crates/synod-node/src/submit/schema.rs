//! Checks an answer against the JSON Schema of its question.
//!
//! It knows the keywords that describe a form, and references within the schema. Others, such as `pattern`, pass.
//! The libraries for all of JSON Schema bring regular expressions and URLs, and do not bound their work.

use serde_json::{Map, Value};
use std::cell::Cell;
use synod_core::json::Shape;

const DEPTH_MAX: usize = 64;
/// The most items and members that are parsed for one check.
const NODES_MAX: usize = 30_000;
/// The most pairs of a value and a schema that are compared.
const WORK_MAX: usize = 200_000;

/// An error names the place and what is expected there, but never a value of the answer.
type Checked = Result<(), String>;

pub(super) fn check_text(schema: &str, answer: &str) -> Checked {
    if Shape::of(schema).nodes + Shape::of(answer).nodes > NODES_MAX {
        return Err("it is too large to check".into());
    }
    let [schema, answer] = [schema, answer].map(|text| serde_json::from_str(text).unwrap_or_default());
    check(&schema, &answer)
}

fn check(schema: &Value, answer: &Value) -> Checked {
    let checker = Checker { root: schema, work: Cell::new(0) };
    let checked = checker.check(schema, answer, ("answer", 0));
    if checker.work.get() > WORK_MAX { Err("it is too complex to check".into()) } else { checked }
}

struct Checker<'s> {
    root: &'s Value,
    work: Cell<usize>,
}

fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

fn expect(holds: bool, place: &str, what: impl FnOnce() -> String) -> Checked {
    if holds { Ok(()) } else { Err(format!("`{place:.100}` {:.300}", what())) }
}

fn has_type(value: &Value, name: &Value) -> bool {
    match name.as_str() {
        Some("null") => value.is_null(),
        Some("boolean") => value.is_boolean(),
        Some("number") => value.is_number(),
        Some("integer") => value.as_f64().is_some_and(|number| number.fract() == 0.0),
        Some("string") => value.is_string(),
        Some("array") => value.is_array(),
        Some("object") => value.is_object(),
        _ => list(name).iter().any(|name| has_type(value, name)),
    }
}

fn is_same(a: &Value, b: &Value) -> bool {
    a == b || (a.is_f64() || b.is_f64()) && a.as_f64() == b.as_f64()
}

/// Whether a value meets a keyword that has no schema inside.
fn meets(value: &Value, keyword: &str, rule: &Value) -> bool {
    let size = match keyword {
        "type" => return has_type(value, rule),
        "const" => return is_same(value, rule),
        "enum" => return list(rule).iter().any(|one| is_same(value, one)),
        "minimum" | "maximum" | "exclusiveMinimum" | "exclusiveMaximum" => value.as_f64(),
        "minLength" | "maxLength" => value.as_str().map(|text| text.chars().count() as f64),
        "minItems" | "maxItems" => value.as_array().map(|items| items.len() as f64),
        _ => None,
    };
    size.zip(rule.as_f64()).is_none_or(|(size, limit)| match keyword {
        "exclusiveMinimum" => size > limit,
        "exclusiveMaximum" => size < limit,
        _ if keyword.starts_with("min") => size >= limit,
        _ => size <= limit,
    })
}

impl Checker<'_> {
    fn check(&self, schema: &Value, value: &Value, (place, depth): (&str, usize)) -> Checked {
        let keywords = schema.as_object().into_iter().flatten();
        let size = value.as_str().map_or(0, str::len) / 256
            + keywords.clone().map(|it| 1 + list(it.1).len()).sum::<usize>();
        self.work.set(self.work.get().saturating_add(if depth > DEPTH_MAX { WORK_MAX } else { 1 + size }));
        expect(*schema != false && self.work.get() <= WORK_MAX, place, || "is not allowed".into())?;
        let inner = |schema| self.check(schema, value, (place, depth + 1));
        for (keyword, rule) in keywords {
            match &**keyword {
                "$ref" => rule
                    .as_str()
                    .and_then(|it| self.root.pointer(it.strip_prefix('#')?))
                    .map_or(Ok(()), inner)?,
                "allOf" => list(rule).iter().try_for_each(inner)?,
                "anyOf" | "oneOf" => {
                    let errors: Vec<String> = list(rule).iter().filter_map(|one| inner(one).err()).collect();
                    if errors.len() == list(rule).len() {
                        return Err(format!("{:.600}", errors.join(", or ")));
                    }
                }
                _ => expect(meets(value, keyword, rule), place, || format!("must have {keyword} {rule}"))?,
            }
        }
        match value {
            _ if !schema.is_object() => Ok(()),
            Value::Object(members) => self.members(schema, members, (place, depth + 1)),
            _ => list(value).iter().enumerate().try_for_each(|(n, item)| {
                let own = schema["prefixItems"].get(n).unwrap_or(&schema["items"]);
                self.check(own, item, (&format!("{place:.100}[{n}]"), depth + 1))
            }),
        }
    }

    fn members(
        &self,
        schema: &Value,
        members: &Map<String, Value>,
        (place, depth): (&str, usize),
    ) -> Checked {
        for name in list(&schema["required"]).iter().filter_map(Value::as_str) {
            expect(members.contains_key(name), place, || format!("must have `{name}`"))?;
        }
        let other = schema.get("additionalProperties").filter(|_| schema["patternProperties"].is_null());
        members.iter().try_for_each(|(name, member)| {
            let own = schema["properties"].get(name).or(other).unwrap_or(&Value::Null);
            self.check(own, member, (&format!("{place:.100}.{name:.100}"), depth))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn an_error_names_the_place_and_the_rule() {
        let schema = json!({
            "$defs": {"line": {"type": "integer", "exclusiveMinimum": 0, "maximum": 9}},
            "type": "object", "required": ["lines"], "additionalProperties": false,
            "properties": {
                "lines": {"items": {"$ref": "#/$defs/line"}, "minItems": 1},
                "note": {"anyOf": [{"type": "string", "maxLength": 2}, {"enum": [null, 1]}]},
            },
        });
        for (answer, error) in [
            (json!({"lines": [1, 9.0], "note": "äö"}), ""),
            (json!({"lines": [1], "note": 1.0}), ""),
            (json!("yes"), "`answer` must have type \"object\""),
            (json!({}), "`answer` must have `lines`"),
            (json!({"lines": []}), "`answer.lines` must have minItems 1"),
            (json!({"lines": [1, 0]}), "`answer.lines[1]` must have exclusiveMinimum 0"),
            (json!({"lines": [1], "x": 1}), "`answer.x` is not allowed"),
            (
                json!({"lines": [1], "note": "abc"}),
                "`answer.note` must have maxLength 2, or `answer.note` must have enum [null,1]",
            ),
        ] {
            assert_eq!(check(&schema, &answer).err().unwrap_or_default(), error);
        }
    }

    #[test]
    fn a_schema_that_refers_to_itself_ends() {
        let endless = json!({"anyOf": [{"$ref": "#"}, {"$ref": "#"}]});
        assert_eq!(check(&endless, &json!(1)).unwrap_err(), "it is too complex to check");
    }
}
