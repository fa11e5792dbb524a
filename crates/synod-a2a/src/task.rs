//! A call of a queue as a task of A2A.
//!
//! An ended task of A2A never changes, but `queue.retry` revives one. So the id has the round: `12`, and `12.1` after the first retry.

use crate::error::RpcError;
use crate::message;
use serde_json::{Value, json};
use std::fmt;
use synod_client::verbs::Payload;
use synod_client::verbs::queue::full::CallsCall;

/// The phases of a call, and their states.
const STATES: [(&str, &str); 6] = [
    ("submitted", "TASK_STATE_SUBMITTED"),
    ("working", "TASK_STATE_WORKING"),
    ("input_required", "TASK_STATE_INPUT_REQUIRED"),
    ("completed", "TASK_STATE_COMPLETED"),
    ("failed", "TASK_STATE_FAILED"),
    ("cancelled", "TASK_STATE_CANCELED"),
];

/// The phase for a state, if calls have it.
pub(crate) fn phase_of(state: &str) -> Option<&'static str> {
    STATES.iter().find(|(_, own)| *own == state).map(|(phase, _)| *phase)
}

/// The id of a task.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Id {
    pub task: u64,
    pub round: u64,
}

impl Id {
    /// Reads the id in this member.
    pub fn read(params: &Value, name: &str) -> Result<Id, RpcError> {
        let text = message::required(message::text(params, name)?, name)?;
        let (task, round) = text.split_once('.').unwrap_or((text, "0"));
        let id = task.parse().ok().zip(round.parse().ok()).map(|(task, round)| Id { task, round });
        id.filter(|id| id.task < 1 << 53 && id.to_string() == text).ok_or_else(RpcError::no_task)
    }
}

impl fmt::Display for Id {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.round {
            0 => write!(f, "{}", self.task),
            round => write!(f, "{}.{round}", self.task),
        }
    }
}

/// One round of a call.
#[derive(Clone, Debug)]
pub(crate) struct Task {
    pub call: CallsCall,
    /// Whether the call was retried since, so that output and result belong to another round.
    pub is_past: bool,
}

impl Task {
    /// This round of a call, if it is known.
    pub fn of(call: CallsCall, round: u64) -> Option<Task> {
        if call.round == round {
            return Some(Task { call, is_past: false });
        }
        let ending = call.endings.iter().find(|ending| ending.round == round)?.clone();
        let CallsCall { task, context, body, .. } = call;
        let (phase, changed) = (ending.phase, ending.changed);
        Some(Task {
            call: CallsCall { task, round, context, body, phase, changed, ..Default::default() },
            is_past: true,
        })
    }

    pub fn id(&self) -> Id {
        Id { task: self.call.task, round: self.call.round }
    }

    pub fn has_ended(&self) -> bool {
        matches!(&*self.call.phase, "completed" | "failed" | "cancelled")
    }

    pub fn is_asking(&self) -> bool {
        self.call.phase == "input_required"
    }

    /// Whether a caller that waits gets its answer now.
    pub fn is_settled(&self) -> bool {
        self.has_ended() || self.is_asking()
    }

    /// The reason of a failure is never shown: it may hold a traceback.
    pub fn status(&self) -> Value {
        let CallsCall { phase, changed, question, options, context, .. } = &self.call;
        let state = STATES.iter().find(|(own, _)| own == phase).map(|(_, state)| *state);
        let at = jiff::Timestamp::from_millisecond(*changed as i64).unwrap_or(jiff::Timestamp::MAX);
        let mut status = json!({"state": state, "timestamp": format!("{at:.3}")});
        let failure =
            (phase == "failed").then_some("The task has failed. The operator of this agent can see why.");
        if let Some(text) = question.as_deref().or(failure) {
            let id = self.id().to_string();
            status["message"] = json!({
                "messageId": format!("{id}-{changed}"), "taskId": id, "contextId": context,
                "role": "ROLE_AGENT", "parts": [{"text": text}],
            });
            let CallsCall { question_id, details, schema, .. } = &self.call;
            let options = json!(Some(options).filter(|options| !options.is_empty()));
            let all = [
                ("options", &options),
                ("questionId", &json!(question_id)),
                ("details", &details.value),
                ("schema", &schema.value),
            ];
            for (name, value) in all.into_iter().filter(|(_, value)| !value.is_null()) {
                status["message"]["metadata"][name] = value.clone();
            }
        }
        status
    }

    /// The parts of its result; none if it has no result.
    pub fn result(&self) -> Vec<Value> {
        if self.call.phase == "completed" { parts_of(&self.call.result) } else { Vec::new() }
    }

    /// The task with these parts in its artifact, and with the message that began it.
    pub fn shown(&self, parts: Vec<Value>, has_history: bool) -> Value {
        let (id, context) = (self.id().to_string(), &self.call.context);
        let mut task = json!({"id": id, "contextId": context, "status": self.status()});
        if !parts.is_empty() {
            task["artifacts"] = json!([artifact(parts)]);
        }
        if let (true, Ok(mut first)) = (has_history, message::read(&self.call.body)) {
            (first["taskId"], first["contextId"]) = (id.into(), context.as_str().into());
            task["history"] = json!([first]);
        }
        task
    }

    /// The members of an update of its status.
    pub fn status_update(&self) -> Value {
        json!({"taskId": self.id().to_string(), "contextId": self.call.context, "status": self.status()})
    }

    /// The members of an update of its artifact.
    pub fn artifact_update(&self, parts: Vec<Value>, append: bool, is_last: bool) -> Value {
        json!({
            "taskId": self.id().to_string(), "contextId": self.call.context,
            "artifact": artifact(parts), "append": append, "lastChunk": is_last,
        })
    }
}

/// A task has one artifact: its output so far, until the result replaces it.
fn artifact(parts: Vec<Value>) -> Value {
    json!({"artifactId": "result", "name": "result", "parts": parts})
}

/// The parts for a result or a piece of output.
pub(crate) fn parts_of(payload: &Payload) -> Vec<Value> {
    match &payload.base64 {
        Some(raw) => vec![json!({"raw": raw, "mediaType": "application/octet-stream"})],
        None => message::parts_of(payload),
    }
}
