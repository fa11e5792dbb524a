//! Keeps the exact text of payloads in a tool's arguments.
//!
//! rmcp parses a message into `Value`s, which turns `1.10` into `1.1` and rejects `56e9273`.
//! So payloads that a `Value` would change are marked in the text of the message before rmcp parses it, and sent to the node unchanged.

use serde::Deserialize;
use serde_json::Value;
use serde_json::value::RawValue;
use std::borrow::Cow;
use std::collections::BTreeMap;
use synod_core::json::{exact, is_payload, paired};

#[derive(Deserialize)]
struct Message<'m> {
    method: Option<Cow<'m, str>>,
    #[serde(borrow)]
    params: Option<&'m RawValue>,
}

#[derive(Deserialize)]
struct Params<'m> {
    #[serde(borrow)]
    arguments: Option<&'m RawValue>,
}

/// Returns the message; in a tool call, payloads that a `Value` would change are marked with their text.
pub(crate) fn mark(message: &[u8]) -> Cow<'_, [u8]> {
    let Ok(text) = std::str::from_utf8(message) else { return message.into() };
    let text = paired(text);
    match (marked_call(&text), text) {
        (Some(kept), _) => kept.into(),
        (None, Cow::Borrowed(_)) => message.into(),
        (None, Cow::Owned(text)) => text.into_bytes().into(),
    }
}

fn marked_call(message: &str) -> Option<Vec<u8>> {
    let call: Message<'_> = serde_json::from_str(message).ok()?;
    let params = call.params.filter(|_| call.method.as_deref() == Some("tools/call"))?;
    let arguments = serde_json::from_str::<Params<'_>>(params.get()).ok()?.arguments?.get();
    let marked = marked(arguments);
    let start = arguments.as_ptr().addr() - message.as_ptr().addr();
    let (before, after) = (&message[..start], &message[start + arguments.len()..]);
    Some([before, &marked.to_string(), after].concat().into_bytes())
}

fn marked(json: &str) -> Value {
    match json.as_bytes().first() {
        Some(b'{') => {
            let members: BTreeMap<String, &RawValue> = serde_json::from_str(json).unwrap_or_default();
            let marked = members.into_iter().map(|(name, raw)| {
                let value = if is_payload(&name, |_| false) { exact(raw.get()) } else { marked(raw.get()) };
                (name, value)
            });
            marked.collect()
        }
        Some(b'[') => {
            let items: Vec<&RawValue> = serde_json::from_str(json).unwrap_or_default();
            items.into_iter().map(|raw| marked(raw.get())).collect()
        }
        Some(b'"') => serde_json::from_str(json).unwrap_or_default(),
        _ => exact(json),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;
    use synod_core::json::write;

    fn arguments(given: &str) -> Value {
        let message = format!(
            r#"{{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{{"name":"t","arguments": {given} }}}}"#
        );
        let kept: Value = serde_json::from_slice(&mark(message.as_bytes())).unwrap();
        assert_eq!((&kept["id"], &kept["params"]["name"]), (&json!(1), &json!("t")));
        kept["params"]["arguments"].clone()
    }

    #[test]
    fn payloads_keep_their_text_and_the_rest_is_unchanged() {
        for given in [
            r#"{"body":1.10}"#,
            r#"{"body":56e9273}"#,
            r#"{"body":{"b": 1, "a": 12345678901234567890, "a": "\u00e9"}}"#,
            r#"{"outputs":[1.10,"a"]}"#,
            r#"{"commands":[{"queue.push":{"body":{"b":1.0e2,"a": 1}}}]}"#,
        ] {
            assert_eq!(write(&arguments(given)), given);
        }
        let plain = json!({"to": ["h\u{e9}ron"], "wait_s": 20, "next": true, "text": "a\nb"});
        assert_eq!(arguments(&plain.to_string()), plain);
        assert_eq!(arguments(r#"{"to": ["h\u00e9ron"]}"#), json!({"to": ["h\u{e9}ron"]}));
        assert_eq!(arguments(r#"{"text": "cut \ud83d"}"#), json!({"text": "cut \u{fffd}"}));
        for other in [&b"{\"method\":\"ping\",\"params\":{\"arguments\":1.10}}"[..], b"no json", b"\xff"] {
            assert_eq!(&*mark(other), other);
        }
    }
}
