//! Checks an answer against the schema of its question, and notes which of the suggested answers it is.
//!
//! Payloads may be erased, so the state machines cannot read an answer. Where it decides something, they need its number.

use super::schema;
use crate::handle::Handle;
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::Value;
use serde_json::value::RawValue;
use synod_core::ids::Serial;
use synod_core::json;
use synod_core::machines::{Matter, queue};
use synod_core::refusal::{self, Refusal};

/// What matters of a task.
#[derive(Deserialize)]
struct Task {
    question: Option<IgnoredAny>,
    matter: Option<String>,
    question_id: Option<u64>,
    schema: Option<Box<RawValue>>,
}

/// Refuses an answer that does not fit. Returns the fields with `choice`, if the node has asked the question.
pub(super) async fn noted(handle: &Handle, principal: &str, fields: &str) -> Result<Option<String>, Refusal> {
    let said = json::outline(fields).unwrap_or_default();
    let Some(number) = said["task"].as_u64() else { return Ok(None) };
    let show = queue::Query::Show(queue::Show { task: Serial(number) });
    let Ok(task) = handle.look::<Task>(principal, |query| show.put(query)).await else { return Ok(None) };
    let is_meant = said["question_id"].as_u64().is_none_or(|id| Some(id) == task.question_id);
    if let Some(schema) = task.schema.as_ref().filter(|_| is_meant) {
        schema::check_text(schema.get(), &json::text_of(&said, "answer").unwrap_or_default()).map_err(
            |error| {
                refusal::invalid(format!(
                    "the answer does not fit the question of task {number}: {error}; see its `schema`"
                ))
            },
        )?;
    }
    Ok(with_choice(said, &task))
}

fn with_choice(mut said: Value, task: &Task) -> Option<String> {
    let answer = said.get("answer").filter(|_| said.get("choice").is_none())?.as_str()?;
    // An answered task has no options any more, but a retry has to be the same command.
    let is_meant = |matter: &&Matter| {
        // Those of a task, `yes` and `no`, fit every matter.
        **matter == Matter::Task
            || task.question.is_none()
            || task.matter.as_ref().is_none_or(|own| *own == matter.to_string())
    };
    let place = Matter::ALL
        .iter()
        .filter(is_meant)
        .find_map(|matter| matter.options().iter().position(|option| option.eq_ignore_ascii_case(answer)))?;
    said["choice"] = Value::from(place + 1);
    Some(json::write(&said))
}
