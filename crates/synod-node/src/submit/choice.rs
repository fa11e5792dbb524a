//! Notes which of the suggested answers a person has given.
//!
//! Payloads may be erased, so the state machines cannot read an answer. Where it decides something, they need its number.

use crate::handle::Handle;
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::Value;
use synod_core::ids::Serial;
use synod_core::machines::{Matter, queue};

/// What matters of a task.
#[derive(Deserialize)]
struct Task {
    question: Option<IgnoredAny>,
    matter: Option<String>,
}

/// The fields with `choice`, if their answer is an option of a question that the node asks.
pub(super) async fn noted(handle: &Handle, principal: &str, fields: &str) -> Option<String> {
    let mut said: Value = serde_json::from_str(fields).ok()?;
    let answer = said.get("answer").filter(|_| said.get("choice").is_none())?.as_str()?;
    let show = queue::Query::Show(queue::Show { task: Serial(said.get("task")?.as_u64()?) });
    let task: Task = handle.look(principal, |query| show.put(query)).await.ok()?;
    // An answered task has no options any more, but a retry has to be the same command.
    let is_meant = |matter: &&Matter| {
        task.question.is_none() || task.matter.as_ref().is_none_or(|own| *own == matter.to_string())
    };
    let place = Matter::ALL
        .iter()
        .filter(is_meant)
        .find_map(|matter| matter.options().iter().position(|option| *option == answer))?;
    said["choice"] = Value::from(place + 1);
    Some(said.to_string())
}
