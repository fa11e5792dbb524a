//! `/openapi.json`: the catalogue as OpenAPI 3.1, generated from the command specs.
//!
//! Every command is a `POST`. Every query is a `GET` with its fields as parameters, and also a `POST` for fields that do not fit into a URL.
//! Types, ranges, units and examples come from the specs; each refusal is listed as a response of its status.
//! Paths, parameters and schemas without a spec are written as JSON in `openapi/fixed.json`.

use super::routes::{self, TABLE_VERBS, TableVerb};
use super::streams::subscribe::{FEEDS, Feed, Reading};
use super::wire::problem::{Row, TABLE, row};
use bytes::Bytes;
use serde_json::{Map, Value, json};
use std::sync::LazyLock;
use synod_core::catalogue::{Class, Right, Spec};
use synod_core::ids::NUMBER_MAX;
use synod_core::record::{Field, Kind};

/// The document, generated once.
pub fn document() -> Bytes {
    static DOCUMENT: LazyLock<Bytes> = LazyLock::new(|| Bytes::from(make().to_string()));
    DOCUMENT.clone()
}

/// The document for callers without a token: with the version of the API instead of that of the binary.
pub fn public() -> Bytes {
    static DOCUMENT: LazyLock<Bytes> = LazyLock::new(|| {
        let mut document = make();
        document["info"]["version"] = "1".into();
        Bytes::from(document.to_string())
    });
    DOCUMENT.clone()
}

fn make() -> Value {
    let mut document = read(include_str!("openapi/fixed.json"));
    document["info"]["version"] = env!("CARGO_PKG_VERSION").into();
    document["tags"] = tags().into();
    let codes: Vec<&str> = TABLE.iter().map(|row| row.code).collect();
    document["components"]["schemas"]["Problem"]["properties"]["code"]["enum"] = codes.into();
    let not_ready = not_ready(&document);
    let paths = &mut document["paths"];
    paths["/readyz"]["get"]["responses"]["503"]["content"]["application/json"]["schema"] = not_ready;
    let kinds: Vec<String> =
        synod_core::catalogue::events().map(|spec| format!("synod.{}.{}", spec.machine, spec.name)).collect();
    paths["/v1/{space}/events"]["get"]["responses"]["200"]["content"]["text/event-stream"]["x-event-types"] =
        kinds.into();
    for spec in routes::specs() {
        paths[format!("/v1/{{space}}/{}/{}", spec.machine, spec.verb)] = path(spec);
    }
    if let Some(spec) = synod_core::catalogue::find("space", "txn") {
        let mut short = path(spec);
        short["post"]["operationId"] = "txn".into();
        paths["/v1/{space}/txn"] = short;
    }
    for feed in FEEDS {
        paths[format!("/v1/{{space}}/{}", feed.path)] = subscription(feed);
    }
    paths["/dht"] = table_path("tables", None);
    for (name, verb) in TABLE_VERBS.iter() {
        paths[format!("/dht/{{table}}/{name}")] = table_path(name, Some(*verb));
    }
    let items = paths.as_object_mut().into_iter().flat_map(Map::values_mut);
    for operation in items.filter_map(Value::as_object_mut).flat_map(Map::values_mut) {
        if let Some(responses) = operation.get_mut("responses").and_then(Value::as_object_mut) {
            // Limits of the server and faults of the node.
            responses.entry("default").or_insert_with(|| no("Any other error."));
        }
    }
    document
}

/// Parses a part of the document.
fn read(text: &str) -> Value {
    serde_json::from_str(text).unwrap_or_default()
}

/// The schema of a 503 from `/readyz`: a problem document with the members of the 200 response.
fn not_ready(document: &Value) -> Value {
    let mut schema = document["components"]["schemas"]["Problem"].clone();
    let yes = &document["paths"]["/readyz"]["get"]["responses"]["200"]["content"]["application/json"];
    for (name, member) in yes["schema"]["properties"].as_object().into_iter().flatten() {
        schema["properties"][name] = member.clone();
    }
    schema
}

fn tags() -> Vec<Value> {
    let mut machines: Vec<&str> = routes::specs().map(|spec| spec.machine).chain(["dht"]).collect();
    machines.sort_unstable();
    machines.dedup();
    machines.into_iter().map(|machine| json!({"name": machine})).collect()
}

fn path(spec: &Spec) -> Value {
    let mut path = Map::new();
    path.insert("parameters".into(), json!([shared("space")]));
    path.insert("post".into(), operation(spec, false));
    if spec.is_query() {
        path.insert("get".into(), operation(spec, true));
    }
    Value::Object(path)
}

/// The path of a verb of hash tables, or of their list. Those without a spec are in `openapi/tables.json`.
fn table_path(name: &str, verb: Option<TableVerb>) -> Value {
    let mut path = match verb {
        Some(TableVerb::Key(spec) | TableVerb::List(spec) | TableVerb::Rights(spec)) => path(spec),
        _ => read(include_str!("openapi/tables.json"))[name].take(),
    };
    path["parameters"] = verb.iter().map(|_| shared("table")).collect();
    let of_one_space = ["min_index", "task", "parent", "if_lock", "if_term"].map(shared);
    for (method, suffix) in [("get", ""), ("post", if path.get("get").is_some() { ".post" } else { "" })] {
        let Some(operation) = path.get_mut(method) else { continue };
        operation["operationId"] = format!("dht.{name}{suffix}").into();
        operation["tags"] = json!(["dht"]);
        if let Some(Value::Array(parameters)) = operation.get_mut("parameters") {
            parameters.retain(|parameter| !of_one_space.contains(parameter));
        }
        if let Some(Value::Object(fields)) =
            operation.pointer_mut("/requestBody/content/application~1json/schema/properties")
        {
            fields.remove("session");
        }
    }
    path
}

fn operation(spec: &Spec, by_get: bool) -> Value {
    let mut parameters: Vec<Value> = ["agent", "pretty"].map(shared).into();
    match spec.class {
        Class::Query => parameters.extend(["min_index", "at"].map(shared)),
        _ => parameters.extend(
            ["key", "task", "parent", "sequence", "if_lock", "if_term", "timeout", "traceparent"].map(shared),
        ),
    }
    if by_get {
        parameters.extend(spec.fields.iter().map(|field| {
            parameter(field.name, field.required(), field.about.trim(), field_schema(field, true))
        }));
    }
    let mut operation = json!({
        "operationId": if by_get { spec.name() } else { format!("{}{}", spec.name(), if spec.is_query() { ".post" } else { "" }) },
        "tags": [spec.machine],
        "summary": spec.about.trim(),
        "description": spec.model,
        "x-synod-class": match spec.class { Class::Normal => "work", Class::Reserved => "relief", Class::Query => "query" },
        "x-synod-right": match spec.right { Right::Read => "read", Right::Write => "write", Right::Admin => "admin", Right::Node => "node" },
        "parameters": parameters,
        "responses": responses(spec),
    });
    if !by_get {
        let example: Value = serde_json::from_str(spec.example).unwrap_or_default();
        operation["requestBody"] = json!({
            "required": spec.fields.iter().any(|field| field.required()),
            "content": {"application/json": {"schema": object(spec.fields, true), "example": example}},
        });
    }
    operation
}

/// A reference to a shared parameter.
fn shared(name: &str) -> Value {
    json!({"$ref": format!("#/components/parameters/{name}")})
}

/// A parameter in the query string.
fn parameter(name: &str, required: bool, about: &str, schema: Value) -> Value {
    json!({"name": name, "in": "query", "required": required, "description": about, "schema": schema})
}

/// A response with a problem document.
fn no(about: &str) -> Value {
    json!({"description": about, "content": {"application/problem+json": {"schema": {"$ref": "#/components/schemas/Problem"}}}})
}

fn responses(spec: &Spec) -> Value {
    let mut reply = object(spec.reply, false);
    let added: &[(&str, &str)] = match spec.class {
        Class::Query => &[
            ("index", "The index that the answer reflects."),
            ("time", "Replicated time, in milliseconds since 1970."),
        ],
        _ => &[("index", "The index of this command in the log.")],
    };
    for (name, about) in added {
        let mut schema = number();
        schema["description"] = (*about).into();
        reply["properties"][*name] = schema;
    }
    let mut responses = json!({"200": {
        "description": "Success.",
        "headers": {"Synod-Index": {"description": "The index that the response reflects.", "schema": number()}},
        "content": {"application/json": {"schema": reply}},
    }});
    let always = ["invalid", "unauthenticated", "denied", "unavailable", "unknown"].map(row);
    let own = spec.refusals.iter().map(|code| row(code.word()));
    let keyed =
        (!spec.is_query()).then(|| ["conflict", "expired", "exhausted"].map(row)).into_iter().flatten();
    for Row { code, status, title } in always.into_iter().chain(own).chain(keyed) {
        let said = format!("`{code}`: {title}.");
        let entry = &mut responses[status.to_string()];
        match entry["description"].as_str() {
            Some(before) if before.contains(&said) => {}
            Some(before) => entry["description"] = format!("{before} {said}").into(),
            None => *entry = no(&said),
        }
    }
    responses
}

/// The schema of a record. Requests allow no other members; replies may get new ones in later versions.
fn object(fields: &[Field], request: bool) -> Value {
    let (mut properties, mut required) = (Map::new(), Vec::new());
    for field in fields {
        if let Kind::Past(carried) = field.kind {
            properties.append(&mut past(field, carried));
            // The first release described them one level deeper, and clients were generated from that.
            let mut deeper = object(carried, false);
            deeper["deprecated"] = true.into();
            deeper["description"] = "Never sent: its members are sent in its place.".into();
            if let Some(deeper) = deeper.as_object_mut() {
                deeper.remove("required");
            }
            properties.entry(field.name).or_insert(deeper);
            continue;
        }
        properties.insert(field.name.into(), field_schema(field, request));
        if by_another_name(field.kind) && !request {
            let mut redacted = typed("boolean");
            redacted["description"] = format!("Sent instead of `{}` if it was redacted.", field.name).into();
            properties.insert(format!("{}_redacted", field.name), redacted);
        }
        if by_another_name(field.kind) {
            let mut bytes = typed("string");
            bytes["contentEncoding"] = "base64".into();
            bytes["description"] = format!("`{}` as base64, if it is not JSON.", field.name).into();
            properties.insert(format!("{}_base64", field.name), bytes);
        }
        let always_shown = !request && matches!(field.kind, Kind::Bool | Kind::List(_));
        if (field.required() || always_shown) && !by_another_name(field.kind) {
            required.push(field.name);
        }
    }
    let mut schema = json!({"type": "object", "properties": properties});
    if !required.is_empty() {
        schema["required"] = required.into();
    }
    if request {
        schema["additionalProperties"] = false.into();
    }
    schema
}

/// The members of recorded data. They appear in place of the field, or a single member reports that the data is no longer kept. So none of them is required.
fn past(field: &Field, carried: &[Field]) -> Map<String, Value> {
    let mut members = match object(carried, false)["properties"].take() {
        Value::Object(members) => members,
        _ => Map::new(),
    };
    let gone = format!("{}_gone", field.name);
    for (name, about, schema) in [
        ("from", "The agent that sent it.", typed("string")),
        ("at", "When it was sent, in milliseconds since 1970.", number()),
        (&gone, "Whether it is no longer kept.", typed("boolean")),
    ] {
        let mut schema = schema;
        schema["description"] = about.into();
        members.insert(name.into(), schema);
    }
    members
}

/// Whether a value of this kind is sent as `NAME_base64` if it is not JSON.
fn by_another_name(kind: Kind) -> bool {
    matches!(kind, Kind::Payload | Kind::Piece | Kind::Value | Kind::Body | Kind::Held)
}

fn field_schema(field: &Field, request: bool) -> Value {
    let mut schema = kind(field.kind, request);
    schema["description"] = field.about.trim().into();
    if let Some((min, max)) = field.range {
        let names = match field.kind {
            Kind::Text | Kind::Bytes => Some(("minLength", "maxLength")),
            Kind::List(_) => Some(("minItems", "maxItems")),
            Kind::Number | Kind::Integer => Some(("minimum", "maximum")),
            _ => None,
        };
        if let Some((least, most)) = names {
            // The range counts bytes but the schema counts characters, so the bounds are correct but loose.
            schema[least] = if least == "minLength" { min.min(1) } else { min }.into();
            schema[most] = max.into();
        }
    }
    schema
}

fn typed(name: &str) -> Value {
    json!({"type": name})
}

fn number() -> Value {
    json!({"type": "integer", "minimum": 0, "maximum": NUMBER_MAX})
}

fn kind(kind: Kind, request: bool) -> Value {
    match kind {
        Kind::Bool => typed("boolean"),
        Kind::Number => number(),
        Kind::Integer => {
            let mut schema = number();
            schema["minimum"] = (-(NUMBER_MAX as i64)).into();
            schema
        }
        Kind::Text | Kind::Piece => typed("string"),
        Kind::Bytes => read(r#"{"type": "string", "pattern": "^([0-9a-f]{2})*$"}"#),
        Kind::Array(len) => json!({"type": "string", "pattern": format!("^[0-9a-f]{{{}}}$", len * 2)}),
        Kind::Choice(words) => json!({"type": "string", "enum": words}),
        Kind::List(of) => json!({"type": "array", "items": self::kind(*of, request)}),
        Kind::Record(fields) => object(fields, request),
        Kind::Commands => {
            let commands = routes::specs().filter(|spec| !spec.is_query() && spec.machine != "space");
            let one = r#"{"type": "object", "minProperties": 1, "maxProperties": 1, "propertyNames": {}}"#;
            let mut one = read(one);
            one["propertyNames"]["enum"] = commands.map(Spec::name).collect();
            json!({"type": "array", "items": one})
        }
        Kind::Replies => read(r#"{"type": "array", "items": {"type": "object"}}"#),
        // Any JSON. For recorded data see `past`.
        Kind::Payload | Kind::Value | Kind::Json | Kind::Body | Kind::Held | Kind::Past(_) => json!({}),
    }
}

/// A subscription to a query's results. It takes the parameters of the query, except those for waiting and direction.
fn subscription(feed: &Feed) -> Value {
    let mut parameters: Vec<Value> = Vec::new();
    for field in feed.readings.iter().flat_map(Reading::fields) {
        if parameters.iter().all(|known| known["name"] != field.name) {
            let required = field.required() && feed.readings.len() == 1;
            parameters.push(parameter(field.name, required, field.about, typed("string")));
        }
    }
    let mut path = read(include_str!("openapi/subscribe.json"));
    let get = &mut path["get"];
    get["operationId"] = feed.path.replace('/', ".").into();
    if let Some(always) = get["parameters"].as_array_mut() {
        always.splice(..0, parameters);
    }
    path
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_spec_is_in_the_document() {
        let document = make();
        for spec in routes::specs() {
            let path = &document["paths"][format!("/v1/{{space}}/{}/{}", spec.machine, spec.verb)];
            assert_eq!(path["post"]["summary"], spec.about.trim(), "{}", spec.name());
            assert_eq!(path.get("get").is_some(), spec.is_query(), "{}", spec.name());
            let schema = &path["post"]["requestBody"]["content"]["application/json"]["schema"];
            for field in spec.fields {
                assert!(schema["properties"].get(field.name).is_some(), "{} {}", spec.name(), field.name);
            }
            for code in spec.refusals {
                let response = &path["post"]["responses"][row(code.word()).status.to_string()];
                assert!(response["description"].as_str().unwrap().contains(code.word()), "{}", spec.name());
            }
        }
    }

    #[test]
    fn requests_need_only_what_has_no_default() {
        let document = make();
        let push = &document["paths"]["/v1/{space}/queue/push_all"]["post"]["requestBody"]["content"];
        let task = &push["application/json"]["schema"]["properties"]["tasks"]["items"];
        assert!(task["properties"]["after"].is_object());
        assert!(!task["required"].to_string().contains("after"), "{}", task["required"]);
    }

    #[test]
    fn subscriptions_list_their_parameters() {
        let document = make();
        for (path, by) in [("topic", &["topic"][..]), ("journal", &["journal", "category", "pattern"])] {
            let get = &document["paths"][format!("/v1/{{space}}/{path}/subscribe")]["get"];
            assert_eq!(get["operationId"], format!("{path}.subscribe"));
            let names: Vec<&str> =
                get["parameters"].as_array().unwrap().iter().filter_map(|one| one["name"].as_str()).collect();
            assert!(
                by.iter().chain(&["from", "Last-Event-ID"]).all(|name| names.contains(name)),
                "{names:?}"
            );
            assert!(!names.contains(&"wait_ms") && !names.contains(&"backwards"), "{names:?}");
            let needed = get["parameters"].as_array().unwrap().iter().filter(|one| one["required"] == true);
            assert_eq!(needed.count(), usize::from(by.len() == 1));
        }
    }

    #[test]
    fn references_are_valid_and_operation_ids_unique() {
        let document = make();
        let mut names = std::collections::BTreeSet::new();
        let mut rest = vec![&document];
        while let Some(value) = rest.pop() {
            match value {
                Value::Object(members) => {
                    if let Some(Value::String(to)) = members.get("$ref") {
                        assert!(document.pointer(to.trim_start_matches('#')).is_some(), "{to}");
                    }
                    if let Some(Value::String(name)) = members.get("operationId") {
                        assert!(names.insert(name.clone()), "{name} twice");
                    }
                    rest.extend(members.values());
                }
                Value::Array(items) => rest.extend(items),
                _ => {}
            }
        }
    }
}
