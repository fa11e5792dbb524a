//! Reads JSON as a `serde_json::Value`, and keeps the text of payloads that a `Value` cannot hold exactly.
//!
//! ```text
//!   {"task":7,"body":1.10}      ──read──▶  {"task":7, "body":1.1,       "body_json":"1.10"}
//!   {"task":7,"body":56e9273}   ──read──▶  {"task":7, "body":"56e9273", "body_json":"56e9273"}
//!   {"task":7,"body":{"a":1}}   ──read──▶  {"task":7, "body":{"a":1}}
//!
//!   {"queue":"q","body":exact("1.10")}     ──write──▶  {"queue":"q","body":1.10}
//! ```
//!
//! A `Value` rounds numbers, sorts members and drops white space, and serde_json refuses a number that does not fit into a double.
//! So a payload's original text is added as a second member wherever the `Value` would be written differently.

use super::object::Object;
use super::shape::Allowance;
use crate::ids::NUMBER_MAX;
use serde::ser::{Serialize, SerializeMap, Serializer};
use serde_json::Value;
use serde_json::value::RawValue;
use std::borrow::Cow;
use std::collections::BTreeMap;

/// The suffix of the member with a payload's text.
const TEXT: &str = "_json";
/// The only member of an object that stands for an exact text.
const EXACT: &str = "synod exact text";

/// Reads JSON that a node sent: a reply, a problem, an event.
pub fn read(text: &str) -> serde_json::Result<Value> {
    read_with(text, &mut value)
}

/// The same in bounded memory: small payloads are [`portable`], and the others are strings with their JSON text.
pub fn outline(text: &str) -> serde_json::Result<Value> {
    let mut allowance = Allowance::default();
    read_with(text, &mut |json| Ok(if allowance.takes(json) { portable(json) } else { json.into() }))
}

fn read_with(
    text: &str,
    payload: &mut dyn FnMut(&str) -> serde_json::Result<Value>,
) -> serde_json::Result<Value> {
    match text.trim_start().as_bytes().first() {
        Some(b'{') => {
            let own: BTreeMap<String, &RawValue> = serde_json::from_str(text)?;
            let named: Vec<String> = own.keys().cloned().collect();
            let mut members = serde_json::Map::new();
            for (name, raw) in own {
                if !is_payload(&name, |name| named.iter().any(|other| other == name)) {
                    members.insert(name, read_with(raw.get(), payload)?);
                    continue;
                }
                let value = payload(raw.get())?;
                if !is_written(&value, raw.get()) {
                    members.insert(format!("{name}{TEXT}"), raw.get().into());
                }
                members.insert(name, value);
            }
            Ok(members.into())
        }
        Some(b'[') => serde_json::from_str::<Vec<&RawValue>>(text)?
            .iter()
            .map(|raw| read_with(raw.get(), payload))
            .collect(),
        _ => value(text),
    }
}

/// Whether a `Value` is written as exactly this text.
fn is_written(value: &Value, json: &str) -> bool {
    let text = value.to_string();
    text == json
}

/// The text of the payload `name` in a record returned by [`read`]; `None` when it is missing.
pub fn text_of<'v>(record: &'v Value, name: &str) -> Option<Cow<'v, str>> {
    match record.get(format!("{name}{TEXT}")).and_then(Value::as_str) {
        Some(text) => Some(Cow::Borrowed(text)),
        None => record.get(name).map(|value| Cow::Owned(value.to_string())),
    }
}

/// Returns a `Value` that [`write()`] writes as exactly this JSON text. It is the ordinary `Value` if that gives the same text.
pub fn exact(json: &str) -> Value {
    let is_usual = |value: &Value| is_written(value, json) && !json.contains(EXACT);
    let usual = serde_json::from_str(json).ok().filter(is_usual);
    usual.unwrap_or_else(|| verbatim(json))
}

/// The same without parsing the text.
pub fn verbatim(json: &str) -> Value {
    Value::from_iter([(EXACT, json)])
}

/// The text given to [`exact`], if the `Value` is not the ordinary one.
pub fn exact_text(value: &Value) -> Option<&str> {
    value.get(EXACT)?.as_str()
}

/// Writes a record as JSON. A payload that [`read`] returned with its original text is written as that text.
pub fn write(record: &Value) -> String {
    serde_json::to_string(&Written { value: record, in_payload: false }).unwrap_or_default()
}

struct Written<'v> {
    value: &'v Value,
    /// Within a payload, a member that ends in `_json` is ordinary data.
    in_payload: bool,
}

impl Serialize for Written<'_> {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        let in_payload = self.in_payload;
        let members = match self.value {
            Value::Array(items) => {
                return to.collect_seq(items.iter().map(|value| Written { value, in_payload }));
            }
            Value::Object(members) => members,
            value => return value.serialize(to),
        };
        if let Some(raw) = members.get(EXACT).and_then(raw) {
            return raw.serialize(to);
        }
        let is_payload = |name: &str| is_payload(name, |name| members.contains_key(name));
        let text_beside = |name: &str| match in_payload || !is_payload(name) {
            true => None,
            false => members.get(&format!("{name}{TEXT}")).and_then(raw),
        };
        let is_text = |name: &str| name.strip_suffix(TEXT).is_some_and(|name| text_beside(name).is_some());
        let mut map = to.serialize_map(None)?;
        for (name, value) in members.iter().filter(|(name, _)| !is_text(name)) {
            match text_beside(name) {
                Some(raw) => map.serialize_entry(name, raw)?,
                None => {
                    let in_payload = in_payload || is_payload(name);
                    map.serialize_entry(name, &Written { value, in_payload })?;
                }
            }
        }
        map.end()
    }
}

/// The JSON in a text member.
fn raw(text: &Value) -> Option<&RawValue> {
    serde_json::from_str(text.as_str()?).ok()
}

/// Checks whether text from a command line is JSON. An error says why it is treated as plain text.
///
/// A number that does not fit into a double is text: `56e9273` is the hash of a commit.
pub fn typed(text: &str) -> Result<&str, String> {
    let json: &RawValue = serde_json::from_str(text).map_err(|error| error.to_string())?;
    let is_number = json.get().starts_with(|c: char| c == '-' || c.is_ascii_digit());
    match is_number && is_beyond(json.get()) {
        true => Err("it does not fit into a double".to_owned()),
        false => Ok(json.get()),
    }
}

/// Converts a payload for clients whose numbers are all doubles: a number that would change becomes text.
///
/// A payload with duplicate members becomes text as a whole, because parsers differ in which one they keep. So does one whose tree would be large.
pub fn portable(text: &str) -> Value {
    if !Allowance::default().takes(text) {
        return text.into();
    }
    let quoted = quote_numbers(text, |number| {
        let exact = number.parse::<i64>().is_ok_and(|n| n.unsigned_abs() <= NUMBER_MAX);
        let kept = serde_json::from_str::<Value>(number).is_ok_and(|value| is_written(&value, number));
        !kept || !exact && !number.contains(['.', 'e'])
    });
    let value = serde_json::from_str(&quoted).ok().filter(|_| names_are_unique(text));
    value.unwrap_or_else(|| text.into())
}

fn names_are_unique(json: &str) -> bool {
    let unique = |inner: &&RawValue| names_are_unique(inner.get());
    match json.as_bytes().first() {
        Some(b'{') => serde_json::from_str::<Object<'_>>(json)
            .is_ok_and(|object| object.iter().all(|(_, raw)| unique(&raw))),
        Some(b'[') => serde_json::from_str::<Vec<&RawValue>>(json).is_ok_and(|list| list.iter().all(unique)),
        _ => true,
    }
}

/// Reads a payload as a `Value`; a number that does not fit into a double becomes text.
fn value(text: &str) -> serde_json::Result<Value> {
    serde_json::from_str(text).or_else(|_| serde_json::from_str(&quote_numbers(text, is_beyond)))
}

/// Whether a number is too large or too small for a double.
fn is_beyond(number: &str) -> bool {
    let digits = number.split(['e', 'E']).next().unwrap_or_default();
    serde_json::from_str::<Value>(number).map_or(true, |value| {
        matches!(&*value.to_string(), "0.0" | "-0.0")
            && digits.contains(|c: char| c.is_ascii_digit() && c != '0')
    })
}

/// Returns the same JSON with the wanted numbers as strings.
fn quote_numbers(json: &str, wanted: impl Fn(&str) -> bool) -> String {
    let mut out = String::with_capacity(json.len() + 16);
    let mut rest = json;
    while let Some(start) = rest.find(|c: char| c == '"' || c == '-' || c.is_ascii_digit()) {
        out.push_str(&rest[..start]);
        rest = &rest[start..];
        let is_string = rest.starts_with('"');
        let end = if is_string { string_end(rest) } else { rest.find(ends_number) };
        let (token, after) = rest.split_at(end.unwrap_or(rest.len()));
        match !is_string && wanted(token) {
            true => out.extend(["\"", token, "\""]),
            false => out.push_str(token),
        }
        rest = after;
    }
    out.push_str(rest);
    out
}

fn ends_number(c: char) -> bool {
    !matches!(c, '0'..='9' | '-' | '+' | '.' | 'e' | 'E')
}

fn string_end(text: &str) -> Option<usize> {
    let mut escaped = false;
    let closing = text.bytes().skip(1).position(|byte| {
        let closes = byte == b'"' && !escaped;
        escaped = byte == b'\\' && !escaped;
        closes
    });
    closing.map(|at| at + 2)
}

/// Whether the member of this name is a payload, in a record that `has` these other members.
pub fn is_payload(name: &str, has: impl Fn(&str) -> bool) -> bool {
    match name {
        // In an event, `data` is a record, and so is `last` in a schedule; in a projection, `last` comes with a `count` and is a payload.
        "data" => !has("specversion"),
        "last" => has("count"),
        // A refusal shows the current value under this name.
        "current" => true,
        name => crate::listed::PAYLOADS.binary_search(&name).is_ok(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn the_text_of_a_payload_is_kept_where_a_value_changes_it() {
        for (text, value) in [
            ("1.10", json!(1.1)),
            ("56e9273", json!("56e9273")),
            ("-1e400", json!("-1e400")),
            ("-0", json!(-0.0)),
            (
                r#"{"b": 1, "a": [2e999, "2e999 \" 3e999"]}"#,
                json!({"b": 1, "a": ["2e999", "2e999 \" 3e999"]}),
            ),
            (r#"{"a":1,"a":2}"#, json!({"a": 2})),
        ] {
            let read = read(&format!(r#"{{"tasks":[{{"task":7,"body":{text}}}]}}"#)).unwrap();
            assert_eq!(read, json!({"tasks": [{"task": 7, "body": value, "body_json": text}]}));
            assert_eq!(text_of(&read["tasks"][0], "body").unwrap(), text);
            assert_eq!(write(&read), format!(r#"{{"tasks":[{{"body":{text},"task":7}}]}}"#));
            assert_eq!(write(&json!({"body": [exact(text)]})), format!(r#"{{"body":[{text}]}}"#));
        }
        let plain = json!({"tasks": [{"task": 7, "body": {"a": [1, 2.5, "x"]}}], "next": null});
        assert_eq!((read(&plain.to_string()).unwrap(), write(&plain)), (plain.clone(), plain.to_string()));
        assert!(read("{\"a\":1} 2").is_err() && read("<html>").is_err());
    }

    #[test]
    fn members_of_a_payload_are_its_own() {
        let push = json!({"queue": "q", "body": {"body": 1, "body_json": "2"}});
        assert_eq!(write(&push), push.to_string());
    }

    #[test]
    fn nothing_but_json_is_written() {
        let forged = exact("1,\"queue\":\"other\"");
        let value: Value = serde_json::from_str(&write(&json!({"body": forged}))).unwrap();
        assert_eq!(value, json!({"body": forged}));
    }

    #[test]
    fn a_typed_word_that_no_double_can_hold_is_text() {
        for (word, json) in [
            ("56e9273", None),
            ("1e-999", None),
            ("a1b2c3d", None),
            ("1.10", Some("1.10")),
            ("0e-9", Some("0e-9")),
            (" 12345678901234567890 ", Some("12345678901234567890")),
            (r#"{"n":56e9273}"#, Some(r#"{"n":56e9273}"#)),
        ] {
            assert_eq!(typed(word).ok(), json, "{word}");
        }
    }

    #[test]
    fn a_number_that_a_reader_would_change_is_text() {
        for (text, value) in [
            ("1.5", json!(1.5)),
            ("1.10", json!("1.10")),
            ("9007199254740993", json!("9007199254740993")),
            (r#"{"a": 1e3, "b": [-7, 0.1]}"#, json!({"a": "1e3", "b": [-7, 0.1]})),
            (r#"{"a": {"b":1,"b":2}}"#, json!(r#"{"a": {"b":1,"b":2}}"#)),
        ] {
            assert_eq!(portable(text), value, "{text}");
        }
    }
}
