//! Messages: checked and normalised on entry.

use crate::error::RpcError;
use crate::fields::{Fields, required, wrong};
use crate::part;
use crate::wire::{self, Message, Part};
use serde_json::Value;
use serde_json::value::RawValue;
use synod_values::json;

impl Message {
    pub fn of_user(message_id: String, parts: Vec<Part>) -> Message {
        Message { message_id, role: "ROLE_USER".into(), parts, ..Message::default() }
    }

    /// A message of a caller in either version, with only the members of 1.0.
    pub fn read(sent: Option<&RawValue>) -> Result<Message, RpcError> {
        let sent = Fields::of(required(sent, "message")?).ok_or_else(|| wrong("message", "an object"))?;
        let id = required(sent.id("messageId")?, "messageId")?;
        if !matches!(sent.raw("role").map(RawValue::get), Some(r#""ROLE_USER""# | r#""user""# | "1")) {
            return Err(RpcError::params("`role` must be that of the user"));
        }
        Ok(Message {
            context_id: sent.id("contextId")?,
            task_id: sent.id("taskId")?,
            extensions: sent.texts("extensions")?,
            reference_task_ids: sent.texts("referenceTaskIds")?,
            metadata: part::metadata(&sent)?,
            ..Message::of_user(id, part::read(&sent)?)
        })
    }

    /// A hash that stays the same when a client writes the members of its data in another order.
    pub fn digest(&self, salt: &str) -> String {
        let mut hasher = blake3::Hasher::new();
        digest(&wire::json(&(salt, self)), &mut hasher);
        hasher.finalize().to_hex().to_string()
    }
}

fn digest(json: &RawValue, hasher: &mut blake3::Hasher) {
    if let Some(items) = json::items(json.get()) {
        hasher.update(b"[");
        items.for_each(|item| digest(item, hasher));
    } else if let Some(members) = json.get().starts_with('{').then(|| Fields::of(json)).flatten() {
        hasher.update(b"{");
        for (name, value) in members.iter() {
            digest(value, hasher.update(&name.len().to_le_bytes()).update(name.as_bytes()));
        }
    } else {
        hasher.update(json.get().as_bytes());
    }
    hasher.update(b";");
}

/// The text of a task's body: the body itself, or the text parts of a message, one on each line.
pub fn text_of(body: &Value) -> String {
    let texts = body["parts"].as_array().into_iter().flatten().filter_map(|part| part["text"].as_str());
    body.as_str().map_or_else(|| texts.collect::<Vec<_>>().join("\n"), str::to_owned)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Version;
    use serde_json::json;

    #[test]
    fn both_versions_give_the_same_message_without_unknown_members() {
        let read = |sent: &Value| Message::read(Some(&wire::json(sent))).unwrap();
        let one = json!({"messageId": "m", "role": "ROLE_USER", "parts": [
            {"text": "a"}, {"raw": "AQ==", "mediaType": "x/y"}, {"data": 7, "metadata": {"a": 1}},
        ]});
        let old = json!({"kind": "message", "message_id": "m", "role": "user", "new": 1, "taskId": null, "parts": [
            {"kind": "text", "text": "a"}, {"kind": "file", "file": {"bytes": "AQ==", "mimeType": "x/y"}},
            {"kind": "data", "data": {"value": 7}, "metadata": {"a": 1, "data_part_compat": true}},
        ]});
        assert_eq!(json!([read(&one), read(&old)]), json!([one, one]));
        assert_eq!(json!(Version::Old.message(read(&one)))["parts"], old["parts"]);
    }
}
