//! What a step records about a remote task, in either version.

use super::client::Trouble;
use crate::{message, version};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use synod_client::Failure;

/// The state of a remote task.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(default)]
pub(super) struct Outcome {
    /// In the words of 0.3, or `gone`.
    pub state: String,
    pub task: Option<String>,
    pub context: Option<String>,
    /// The text of its status: a question or a reason.
    pub text: String,
    /// Only of a completed task.
    pub result: Value,
    /// The run that saw it.
    pub fence: u64,
    /// The id of its question, if the agent is a queue of Synod.
    pub question: Option<u64>,
}

fn parts(holder: &Value) -> Vec<Value> {
    let all = holder["parts"].as_array().into_iter().flatten();
    all.map(message::part_or_itself).collect()
}

impl Outcome {
    pub fn gone() -> Outcome {
        Outcome { state: "gone".into(), ..Outcome::default() }
    }

    /// Reads a task, or a message in its place.
    pub fn of(result: &Value) -> Result<Outcome, Trouble> {
        let inner = result.get("task").or(result.get("message")).unwrap_or(result);
        if inner["parts"].is_array() {
            let result = message::value_of(&parts(inner), "");
            return Ok(Outcome { state: "completed".into(), result, ..Outcome::default() });
        }
        let (state, word) =
            (version::state(&inner["status"]["state"]), |name: &str| inner[name].as_str().map(str::to_owned));
        if state.is_empty() || word("id").is_none() {
            return Err(Trouble::Broken("its response is neither a task nor a message".into()));
        }
        let said = &inner["status"]["message"];
        let result = if state == "completed" { result_of(&inner["artifacts"], said) } else { Value::Null };
        Ok(Outcome {
            state,
            task: word("id"),
            context: word("contextId"),
            text: message::text_of(said),
            result,
            fence: 0,
            question: said["metadata"]["questionId"].as_u64(),
        })
    }

    pub fn recorded(step: Value) -> Result<Outcome, Failure> {
        serde_json::from_value(step)
            .map_err(|_| Failure::fatal("another step has the name of a step of A2A; rename it"))
    }

    pub fn is_running(&self) -> bool {
        matches!(&*self.state, "submitted" | "working" | "unspecified" | "unknown")
    }

    pub fn is_asking(&self) -> bool {
        self.state == "input-required"
    }

    pub fn failure(&self) -> Failure {
        let reason = format!("the task of the agent is {}: {}", self.state, self.text);
        let is_fatal = matches!(&*self.state, "rejected" | "auth-required");
        Failure { reason: reason.trim_end_matches([':', ' ']).to_owned(), is_fatal }
    }
}

/// The content of the artifacts, or else of the last message. The texts of one artifact are its chunks.
fn result_of(artifacts: &Value, said: &Value) -> Value {
    let mut all: Vec<Vec<Value>> = artifacts.as_array().into_iter().flatten().map(parts).collect();
    if all.is_empty() {
        all.push(parts(said));
    }
    let joined = |parts: Vec<Value>| match message::value_of(&parts, "") {
        text @ Value::String(_) => message::parts_of(&text),
        _ => parts,
    };
    message::value_of(&all.into_iter().flat_map(joined).collect::<Vec<_>>(), "\n")
}
