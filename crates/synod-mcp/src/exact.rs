//! Keeps the exact text of payloads in a tool's arguments.
//!
//! rmcp parses a message into `Value`s, which turns `1.10` into `1.1` and rejects `56e9273`.
//! So payloads that a `Value` would change are marked in the text of the message before rmcp parses it, and sent to the node unchanged.
//! Large ones are marked too, so that they never become a tree.

use serde::Deserialize;
use serde_json::Value;
use serde_json::value::RawValue;
use std::borrow::Cow;
use std::collections::BTreeMap;
use synod_core::json::{Allowance, Object, Shape, exact, is_payload, items, paired, verbatim};

/// The most nodes in the tree of a message whose payloads are marked.
const NODES_MAX: usize = 24_000;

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
    let mut allowance = Allowance::default();
    let marked = match Allowance::default().takes(arguments) {
        true => marked(arguments),
        false => {
            let all: Object<'_> = serde_json::from_str(arguments).ok()?;
            let lists = all.iter().filter(|(name, _)| !is_payload(name, |_| false));
            if lists.filter_map(|(_, raw)| items(raw.get())).flatten().nth(NODES_MAX / 2).is_some() {
                return None;
            }
            all.iter().map(|(name, raw)| (name, large(name, raw.get(), &mut allowance))).collect()
        }
    };
    let start = arguments.as_ptr().addr() - message.as_ptr().addr();
    let (before, after) = (&message[..start], &message[start + arguments.len()..]);
    Some([before, &marked.to_string(), after].concat().into_bytes())
}

/// Whether a marked message is still too large to be parsed.
pub(crate) fn is_too_large(message: &[u8]) -> bool {
    message.len() > NODES_MAX
        && std::str::from_utf8(message).map_or(true, |it| Shape::of(it).nodes > NODES_MAX)
}

/// An argument of a large call. A list stays one, because tools count its items.
fn large(name: &str, json: &str, allowance: &mut Allowance) -> Value {
    let is_payload = is_payload(name, |_| false);
    let mut read = |json: &str| match allowance.takes(json) {
        true if is_payload => exact(json),
        true => marked(json),
        false => verbatim(json),
    };
    match items(json).filter(|_| !is_payload) {
        Some(list) => list.map(|item| read(item.get())).collect(),
        None => read(json),
    }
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
