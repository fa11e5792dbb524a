//! Arguments and results of tools, declared in one line: `market* task* to=invited seconds=reply_ms !key`.
//!
//! ```text
//!   name  name*        optional; required
//!   name=field         the command's name for it; seconds are converted for fields that end in `_ms`
//!   name=number@fence  one handle such as 42@1240 for two fields
//!   name:kind          the kind, where no command has such a field or a model needs another kind
//!   !name              a request key chosen by the model
//! ```
//!
//! Kinds, ranges and choices come from the specs of the tool's commands.
//! The line defines the schema that clients see, the check of every argument, and the fields that are sent.
//!
//! Arguments are always checked here, because not all clients follow the schema.
//! A number sent as text is accepted: models do that, and it is not ambiguous.

use crate::error::ToolError;
use crate::handle::{Handle, Lead};
use rmcp::model::JsonObject;
use serde_json::{Value, json};
use synod_core::catalogue;
use synod_core::json;
use synod_core::record::{Field, Kind as Known};

/// The longest wait, in seconds: clients give up on a call after 60.
pub(crate) const WAIT_MAX_S: u64 = 50;
/// The largest integer that is exact in every client.
const NUMBER_MAX: u64 = (1 << 53) - 1;
/// A text field with at least this limit is free text and cut to its limit; a field with a lower limit is a name.
const FREE: u64 = 1_000;

/// The kind of a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Text,
    /// A text that may also be sent as a number.
    Place,
    Number(u64),
    Flag,
    Any,
    Object,
    List,
    Texts,
    /// One text or a list of texts.
    Names,
    Choice(&'static [&'static str]),
    /// A list of these words, which are separated by `|`.
    Words(&'static str),
    Key,
}

/// One argument, or one field of a result.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Param {
    pub(crate) name: &'static str,
    /// The field of the command, or two fields separated by `@`.
    pub(crate) field: &'static str,
    required: bool,
    /// Whether it may be null.
    null: bool,
    kind: Kind,
}

/// Parses such a line; `known` are the fields of the tool's commands.
pub(crate) fn params(line: &'static str, known: &[&Field]) -> Vec<Param> {
    line.split_whitespace().map(|word| Param::parse(word, known)).collect()
}

impl Param {
    fn parse(word: &'static str, known: &[&Field]) -> Param {
        if let Some(name) = word.strip_prefix('!') {
            return Param { name, field: "", required: false, null: false, kind: Kind::Key };
        }
        let (word, kind) = word.split_once(':').unwrap_or((word, ""));
        let (name, field) = word.split_once('=').unwrap_or((word, ""));
        let (name, required) = name.strip_suffix('*').map_or((name, false), |name| (name, true));
        let (kind, null) = kind.strip_suffix('?').map_or((kind, false), |kind| (kind, true));
        let field = match (field, name) {
            ("", "wait_s") => "wait_ms",
            ("", name) => name,
            (field, _) => field,
        };
        let kind = match kind {
            "" => known
                .iter()
                .find(|known| known.name == field)
                .map_or(Kind::Text, |known| Kind::of(name, known)),
            "text" => Kind::Text,
            "place" => Kind::Place,
            "number" => Kind::Number(NUMBER_MAX),
            "flag" => Kind::Flag,
            "any" => Kind::Any,
            "object" => Kind::Object,
            "texts" => Kind::Texts,
            "names" => Kind::Names,
            "list" => Kind::List,
            words => words
                .strip_prefix("..")
                .and_then(|max| max.parse().ok())
                .map_or(Kind::Words(words), Kind::Number),
        };
        Param { name, field, required, null, kind }
    }

    pub(crate) fn is_text(&self) -> bool {
        self.kind == Kind::Text
    }

    /// The same for a result: without the list of choices, because later versions may add some.
    pub(crate) fn open(self) -> Param {
        let kind = if matches!(self.kind, Kind::Choice(_)) { Kind::Text } else { self.kind };
        Param { kind, ..self }
    }
}

impl Kind {
    fn of(name: &str, field: &Field) -> Kind {
        let max = field.range.map_or(NUMBER_MAX, |(_, max)| max);
        match field.kind {
            Known::Number | Known::Integer if name == "wait_s" => Kind::Number(WAIT_MAX_S),
            Known::Number | Known::Integer if in_seconds(name, field) => Kind::Number(max / 1000),
            Known::Number | Known::Integer => Kind::Number(max),
            Known::Bool => Kind::Flag,
            Known::Choice(words) => Kind::Choice(words),
            Known::List(Known::Text) => Kind::Texts,
            Known::List(_) | Known::Commands => Kind::List,
            Known::Payload | Known::Value | Known::Json | Known::Body | Known::Held => Kind::Any,
            _ => Kind::Text,
        }
    }

    fn schema(self) -> Value {
        match self {
            Kind::Text => json!({"type": "string"}),
            Kind::Place => json!({"type": ["string", "integer"]}),
            // A limit that no caller reaches is left out.
            Kind::Number(max) if max >= NUMBER_MAX / 1000 => json!({"type": "integer"}),
            Kind::Number(max) => json!({"type": "integer", "maximum": max}),
            Kind::Flag => json!({"type": "boolean"}),
            Kind::Any => json!({}),
            Kind::Object => json!({"type": "object"}),
            // Some clients refuse the whole list of tools if `items` is missing.
            Kind::List => json!({"type": "array", "items": {}}),
            Kind::Texts => json!({"type": "array", "items": {"type": "string"}}),
            Kind::Names => json!({"type": ["string", "array"], "items": {"type": "string"}}),
            Kind::Choice(words) => json!({"type": "string", "enum": words}),
            Kind::Words(words) => {
                json!({"type": "array", "items": {"type": "string", "enum": words.split('|').collect::<Vec<_>>()}})
            }
            Kind::Key => {
                let about = "request key: a repeated call with the same key changes nothing";
                json!({"type": "string", "description": about})
            }
        }
    }

    /// Converts a value to this kind; `None` if it does not fit.
    fn convert(self, value: Value) -> Option<Value> {
        match (self, value) {
            (Kind::Text | Kind::Place | Kind::Choice(_) | Kind::Key, value) => text(value).map(Value::String),
            (Kind::Number(max), value) => {
                let number = value.as_u64().or_else(|| value.as_str()?.trim().parse().ok());
                number.filter(|number| *number <= max).map(Value::from)
            }
            (Kind::Flag, Value::String(word)) if word == "true" || word == "false" => {
                Some((word == "true").into())
            }
            (Kind::Flag, value) => value.is_boolean().then_some(value),
            (Kind::Any, value) => Some(value),
            (Kind::Object, value) => value.is_object().then_some(value),
            (Kind::List, Value::Array(list)) => Some(list.into()),
            (Kind::List, one) => Some(json!([one])),
            (Kind::Texts | Kind::Names, Value::Array(list)) => {
                list.iter().all(Value::is_string).then_some(list.into())
            }
            (Kind::Texts | Kind::Names, one) => one.is_string().then(|| json!([one])),
            (Kind::Words(words), value) => {
                let taken = Kind::Texts.convert(value)?;
                let is_known = |word: &Value| words.split('|').any(|known| word == known);
                taken.as_array()?.iter().all(is_known).then_some(taken)
            }
        }
    }

    /// The expected kind, for an error.
    fn expected(self) -> String {
        match self {
            Kind::Number(max) => format!("a whole number from 0 to {max}"),
            Kind::Flag => "true or false".into(),
            Kind::Object => "an object".into(),
            Kind::Texts | Kind::Names => "a list of texts".into(),
            Kind::Words(words) => words.replace('|', ", "),
            _ => "a text".into(),
        }
    }
}

/// A value, shortened for a sentence.
fn brief(value: &Value) -> Value {
    value.as_str().map_or_else(|| value.clone(), |text| crate::quote::short(text, 200).into())
}

fn in_seconds(name: &str, field: &Field) -> bool {
    field.name.ends_with("_ms") && !name.ends_with("_ms")
}

fn text(value: Value) -> Option<String> {
    match value {
        Value::String(text) => Some(text),
        Value::Number(number) => Some(number.to_string()),
        other => match json::exact_text(&other)? {
            text if text.starts_with('"') => serde_json::from_str(text).ok(),
            number if !number.starts_with(['{', '[']) => Some(number.to_owned()),
            _ => None,
        },
    }
}

/// The schema of an object with these members.
pub(crate) fn schema(params: &[Param]) -> JsonObject {
    let (mut properties, mut required) = (JsonObject::new(), Vec::new());
    for param in params {
        let mut schema = param.kind.schema();
        if param.null {
            schema["type"] = json!([schema["type"], "null"]);
        }
        properties.insert(param.name.into(), schema);
        required.extend(param.required.then_some(param.name));
    }
    let mut schema =
        JsonObject::from_iter([("type".into(), "object".into()), ("properties".into(), properties.into())]);
    if !required.is_empty() {
        schema.insert("required".into(), json!(required));
    }
    schema
}

/// The arguments of one call, each of its kind.
#[derive(Debug)]
pub(crate) struct Args {
    pub(crate) tool: &'static str,
    params: Vec<Param>,
    given: JsonObject,
}

impl Args {
    /// Checks the arguments of a client. Unknown arguments are errors: a misspelt one must not be ignored.
    pub(crate) fn check(
        tool: &'static str,
        params: Vec<Param>,
        mut sent: JsonObject,
    ) -> Result<Args, ToolError> {
        let mut given = JsonObject::new();
        for param in &params {
            // Null counts as absent.
            let value = sent.remove(param.name).filter(|value| !value.is_null());
            let is_empty = value.as_ref().and_then(Value::as_str).is_some_and(|text| text.trim().is_empty());
            match value {
                None if param.required => return Err(missing(param.name)),
                Some(_) if param.required && is_empty && param.kind != Kind::Any => {
                    return Err(missing(param.name));
                }
                None => {}
                Some(value) => match param.kind.convert(value.clone()) {
                    Some(taken) => drop(given.insert(param.name.into(), taken)),
                    None => return Err(wrong(param, &value)),
                },
            }
        }
        let unknown = sent.into_iter().find(|(_, value)| !value.is_null());
        let Some((name, _)) = unknown else { return Ok(Args { tool, params, given }) };
        let known: Vec<String> = params.iter().map(|param| format!("`{}`", param.name)).collect();
        let known = if known.is_empty() { "no arguments".into() } else { known.join(", ") };
        let name = crate::quote::short(&name, 40);
        Err(ToolError::bare("invalid", format!("unknown argument `{name}`: {tool} takes {known}")))
    }

    /// A text.
    pub(crate) fn text(&self, name: &str) -> Option<String> {
        text(self.given(name).clone())
    }

    /// A text argument that not every tool declares.
    pub(crate) fn optional(&self, name: &str) -> Option<String> {
        text(self.given.get(name)?.clone())
    }

    /// A required text.
    pub(crate) fn required(&self, name: &str) -> String {
        self.text(name).unwrap_or_default()
    }

    /// A whole number.
    pub(crate) fn number(&self, name: &str) -> Option<u64> {
        self.given(name).as_u64()
    }

    /// A list of texts.
    pub(crate) fn texts(&self, name: &str) -> Vec<String> {
        self.given(name).as_array().into_iter().flatten().cloned().filter_map(text).collect()
    }

    /// The value of an argument; null if it is absent.
    pub(crate) fn given(&self, name: &str) -> &Value {
        debug_assert!(self.params.iter().any(|param| param.name == name), "{} takes no `{name}`", self.tool);
        self.given.get(name).unwrap_or(&Value::Null)
    }

    /// The request key, if the model sent one.
    pub(crate) fn key(&self) -> Option<&str> {
        let key = self.params.iter().find(|param| param.kind == Kind::Key)?;
        self.given(key.name).as_str()
    }

    /// Whether the argument is present and not `false`.
    pub(crate) fn has(&self, name: &str) -> bool {
        !matches!(self.given(name), Value::Null | Value::Bool(false))
    }

    /// The same call as text, with arguments added or replaced; null removes one.
    pub(crate) fn again(&self, other: Value) -> String {
        let mut again: JsonObject =
            self.given.iter().map(|(name, value)| (name.clone(), brief(value))).collect();
        again.extend(other.as_object().cloned().unwrap_or_default());
        again.retain(|_, value| !value.is_null());
        format!("{} {}", self.tool, Value::Object(again))
    }

    /// The arguments that this command has, as its fields. `held` are the caller's handles, for better errors.
    pub(crate) fn fields(&self, machine: &str, verb: &str, held: &[Handle]) -> Result<Value, ToolError> {
        let mut fields = json!({});
        let Some(spec) = catalogue::find(machine, verb) else { return Ok(fields) };
        let find = |name: &str| spec.fields.iter().find(|field| field.name == name);
        for param in &self.params {
            let Some(value) = self.given.get(param.name) else { continue };
            // `wait_s: 0` means no wait.
            if param.name == "wait_s" && *value == 0 {
                continue;
            }
            if let Some((number, fence)) = param.field.split_once('@') {
                let (word, is_name) =
                    (value.as_str().unwrap_or_default(), find(number).map(|field| field.kind));
                (fields[number], fields[fence]) = match is_name {
                    Some(Known::Text) => {
                        let Lead { election, term } = Lead::read(self.tool, param.name, word)?;
                        (election.into(), term.into())
                    }
                    _ => {
                        let handle = Handle::read(self.tool, param.name, word, held)?;
                        (handle.number.into(), handle.fence.into())
                    }
                };
            } else if let Some(field) = find(param.field) {
                fields[field.name] = sent(param, field, value)?;
            }
        }
        // Leases of a model are bound to its session and end with it.
        if find("session").is_some_and(|field| matches!(field.kind, Known::Bool)) {
            fields["session"] = true.into();
        }
        Ok(fields)
    }
}

/// Converts a value to what the command's field takes.
fn sent(param: &Param, field: &Field, value: &Value) -> Result<Value, ToolError> {
    Ok(match (field.kind, value) {
        (Known::Number, value) if in_seconds(param.name, field) => {
            (value.as_u64().unwrap_or_default() * 1000).into()
        }
        (Known::Text, Value::String(text)) => match field.range {
            Some((_, max)) if max >= FREE => crate::quote::cut(text, max as usize).into(),
            _ => value.clone(),
        },
        (Known::List(Known::Number), Value::Array(list)) => {
            let number = |value: &Value| value.as_u64().or_else(|| Handle::number(value.as_str()?));
            let numbers = list.iter().map(|value| number(value).ok_or_else(|| wrong(param, value)));
            numbers.collect::<Result<Vec<u64>, _>>()?.into()
        }
        // A list of records with a single payload field may be written as a list of payloads.
        (Known::List(Known::Record([Field { name, kind: Known::Payload, .. }])), Value::Array(list)) => {
            list.iter().map(|value| json!({ *name: value })).collect()
        }
        // A list of key-value records may be written as one object.
        (Known::List(Known::Record([key, of])), Value::Object(members)) => {
            members.iter().map(|(name, value)| json!({ key.name: name, of.name: value })).collect()
        }
        (_, value) => value.clone(),
    })
}

fn missing(name: &str) -> ToolError {
    ToolError::bare("invalid", format!("`{name}` is missing"))
}

fn wrong(param: &Param, value: &Value) -> ToolError {
    let shown = crate::quote::short(&json::write(value), 60);
    ToolError::bare("invalid", format!("`{}` takes {}, not {shown}", param.name, param.kind.expected()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn args(line: &'static str, sent: Value) -> Result<Args, ToolError> {
        Args::check("t", params(line, &[]), sent.as_object().cloned().unwrap_or_default())
    }

    #[test]
    fn errors_name_the_argument() {
        let line = "task* wait_s:..50 next:flag paths:texts for:mail|work !key";
        let given =
            args(line, json!({"task": 7, "wait_s": "20", "next": null, "paths": "a", "key": "k"})).unwrap();
        assert_eq!((given.required("task").as_str(), given.number("wait_s")), ("7", Some(20)));
        assert_eq!(
            (given.texts("paths"), given.has("next"), given.key()),
            (vec!["a".to_owned()], false, Some("k"))
        );
        assert_eq!(
            given.again(json!({"wait_s": 50, "paths": null})),
            r#"t {"key":"k","task":"7","wait_s":50}"#
        );
        for (sent, says) in [
            (json!({"task": 7, "next": "maybe"}), "`next` takes true or false, not \"maybe\""),
            (json!({"task": null}), "`task` is missing"),
            (json!({"task": " "}), "`task` is missing"),
            (json!({"task": 7, "wait_s": 99}), "`wait_s` takes a whole number from 0 to 50, not 99"),
            (json!({"task": 7, "for": ["mail", "tea"]}), "`for` takes mail, work, not [\"mail\",\"tea\"]"),
            (json!({"task": 7, "odd": 1}), "unknown argument `odd`: t takes `task`, `wait_s`"),
        ] {
            let error = args(line, sent).unwrap_err();
            assert!(error.what.contains(says), "{error}");
        }
    }

    #[test]
    fn arguments_become_the_fields_of_a_command() {
        for (command, line, sent, fields) in [
            (
                ("auction", "bid"),
                "auction* cost seconds=time_ms note",
                json!({"auction": 7, "cost": "12", "seconds": 3, "note": "n".repeat(1_100)}),
                json!({"auction": 7, "cost": 12, "time_ms": 3000, "note": "n".repeat(1_000), "session": true}),
            ),
            (
                ("pipeline", "finish"),
                "step*=job@fence outputs failed=reason",
                json!({"step": "7@9", "outputs": ["a", {"b": 1}]}),
                json!({"job": 7, "fence": 9, "outputs": [{"body": "a"}, {"body": {"b": 1}}]}),
            ),
            (
                ("election", "resign"),
                "lead*=election@term",
                json!({"lead": "a@b@9"}),
                json!({"election": "a@b", "term": 9}),
            ),
            (
                ("ballot", "open"),
                "about*=name then:object",
                json!({"about": "a", "then": {"yes": [1]}}),
                json!({"name": "a", "then": [{"choice": "yes", "commands": [1]}]}),
            ),
            (
                ("queue", "push"),
                "body* after",
                json!({"body": 1, "after": [7, "8@9"]}),
                json!({"body": 1, "after": [7, 8]}),
            ),
        ] {
            let spec = catalogue::find(command.0, command.1).unwrap();
            let known: Vec<_> = spec.fields.iter().collect();
            let sent = sent.as_object().cloned().unwrap();
            let args = Args::check("t", params(line, &known), sent).unwrap();
            assert_eq!(args.fields(command.0, command.1, &[]).unwrap(), fields, "{}", spec.name());
        }
    }
}
