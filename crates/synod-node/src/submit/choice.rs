//! Notes which of the suggested answers a person has given.
//!
//! Payloads may be erased, so the state machines cannot read an answer. Where it decides something, they need its number.

use crate::node::Handle;
use crate::read::page;
use serde_json::Value;
use serde_json::value::RawValue;
use std::borrow::Cow;
use std::collections::BTreeMap;
use synod_core::catalogue::{self, Spec};
use synod_core::machines::Matter;

const ANSWER: &str = "queue.answer";

/// Adds `choice` to the fields of `queue.answer`, alone or in a transaction, if the answer is an option of a question that the node asks.
pub async fn noted<'f>(handle: &Handle, principal: &str, spec: &Spec, fields: &'f str) -> Cow<'f, str> {
    let noted = match (spec.machine, spec.verb) {
        ("queue", "answer") => chosen(handle, principal, fields).await.map(|said| said.to_string()),
        // Names may be written with escapes.
        ("space", "txn") if fields.contains(ANSWER) || fields.contains("\\u") => {
            Box::pin(within(handle, principal, fields)).await
        }
        _ => None,
    };
    noted.map_or(Cow::Borrowed(fields), Cow::Owned)
}

/// A transaction with the choices of its answers. All other text stays as it is, because payloads are stored as written.
async fn within(handle: &Handle, principal: &str, fields: &str) -> Option<String> {
    #[derive(serde::Deserialize)]
    struct Txn<'f> {
        #[serde(borrow)]
        commands: Vec<BTreeMap<String, &'f RawValue>>,
    }
    let Txn { commands } = serde_json::from_str(fields).ok()?;
    let (mut noted, mut copied) = (String::new(), 0);
    for answer in commands.iter().filter_map(|command| command.get(ANSWER)).map(|answer| answer.get()) {
        let Some(said) = chosen(handle, principal, answer).await else { continue };
        // The answer is a slice of the fields.
        let start = answer.as_ptr().addr() - fields.as_ptr().addr();
        noted.extend([&fields[copied..start], &said.to_string()]);
        copied = start + answer.len();
    }
    (copied > 0).then(|| noted + &fields[copied..])
}

async fn chosen(handle: &Handle, principal: &str, fields: &str) -> Option<Value> {
    let mut said: Value = serde_json::from_str(fields).ok()?;
    let answer = said.get("answer").filter(|_| said.get("choice").is_none())?.as_str()?;
    let about = serde_json::json!({"task": said.get("task")?}).to_string();
    let task = page::asked(handle, principal, catalogue::find("queue", "show")?, &about, None).await.ok()?;
    let task: Value = serde_json::from_str(&task.json).ok()?;
    // An answered task has no options any more, but a retry has to be the same command.
    let is_meant = |matter: &&Matter| {
        task["question"].is_null() || task["matter"].is_null() || task["matter"] == matter.to_string()
    };
    let place = Matter::ALL
        .iter()
        .filter(is_meant)
        .find_map(|matter| matter.options().iter().position(|option| *option == answer))?;
    said["choice"] = Value::from(place + 1);
    Some(said)
}
