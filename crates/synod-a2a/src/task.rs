//! A call of a queue as a task of A2A.
//!
//! An ended task of A2A never changes, but `queue.retry` revives one. So the id has the round: `12`, and `12.1` after the first retry.

use crate::error::RpcError;
use crate::fields::{Fields, required};
use crate::part;
use crate::wire::{self, Artifact, Event, Json, Message, Part, Question, Status, Update};
use serde::Deserialize;
use std::fmt;

/// The states in the order of their numbers from 1, and the phases of a call that they stand for.
pub(crate) const STATES: [(&str, Option<&str>); 8] = [
    ("TASK_STATE_SUBMITTED", Some("submitted")),
    ("TASK_STATE_WORKING", Some("working")),
    ("TASK_STATE_COMPLETED", Some("completed")),
    ("TASK_STATE_FAILED", Some("failed")),
    ("TASK_STATE_CANCELED", Some("cancelled")),
    ("TASK_STATE_INPUT_REQUIRED", Some("input_required")),
    ("TASK_STATE_REJECTED", Some("rejected")),
    ("TASK_STATE_AUTH_REQUIRED", None),
];

/// A task has one artifact: its output so far, until the result replaces it.
pub(crate) const ARTIFACT: &str = "result";

/// The id of a task.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Id {
    pub task: u64,
    pub round: u64,
}

impl Id {
    /// Reads the id in this member.
    pub fn read(params: &Fields<'_>, name: &str) -> Result<Id, RpcError> {
        Id::parse(&required(params.text(name)?, name)?)
    }

    pub fn parse(text: &str) -> Result<Id, RpcError> {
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

/// One round of a call, as `queue.calls` shows it.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct Task {
    task: u64,
    round: u64,
    pub context: String,
    pub phase: String,
    pub changed: u64,
    pub hooks: Vec<Hook>,
    pub question_id: Option<u64>,
    question: Option<String>,
    options: Vec<String>,
    details: Option<Json>,
    schema: Option<Json>,
    rejection: Option<String>,
    endings: Vec<Ending>,
    exchanges: Vec<Answered>,
    body: Option<Json>,
    result: Option<Json>,
    result_base64: Option<String>,
    result_redacted: bool,
    /// Whether the call was retried since, so that output and result belong to another round.
    pub is_past: bool,
}

#[derive(Debug, Deserialize)]
pub(crate) struct Hook {
    pub id: String,
    pub endpoint: String,
}

#[derive(Debug, Deserialize)]
struct Ending {
    round: u64,
    phase: String,
    changed: u64,
}

/// A question for the caller, and its answer.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Answered {
    round: u64,
    asked: u64,
    question_id: Option<u64>,
    question: String,
    options: Vec<String>,
    message_id: Option<String>,
    answer: Option<Json>,
}

impl Task {
    /// This round of the call, if it is known.
    pub fn in_round(self, round: u64) -> Option<Task> {
        if self.round == round {
            return Some(self);
        }
        let Task { task, context, body, endings, exchanges, .. } = self;
        let Ending { phase, changed, .. } = endings.into_iter().find(|ending| ending.round == round)?;
        Some(Task { task, round, context, body, exchanges, phase, changed, is_past: true, ..Task::default() })
    }

    /// Drops the payloads that only its history needs.
    pub fn forget_history(&mut self) {
        (self.body, self.exchanges) = (None, Vec::new());
    }

    pub fn id(&self) -> Id {
        Id { task: self.task, round: self.round }
    }

    pub fn is_completed(&self) -> bool {
        self.phase == "completed"
    }

    /// Whether it has ended without a result that could be shown.
    pub fn has_come_to_nothing(&self) -> bool {
        matches!(&*self.phase, "failed" | "rejected" | "cancelled") || self.result_redacted
    }

    pub fn has_ended(&self) -> bool {
        self.is_completed() || self.has_come_to_nothing()
    }

    pub fn is_asking(&self) -> bool {
        self.phase == "input_required"
    }

    /// Whether a caller that waits gets its answer now.
    pub fn is_settled(&self) -> bool {
        self.has_ended() || self.is_asking()
    }

    /// A message as part of this task.
    fn own(&self, message: Message) -> Message {
        Message { task_id: Some(self.id().to_string()), context_id: Some(self.context.clone()), ..message }
    }

    fn said_at(&self, (at, question): (u64, Option<u64>), parts: Vec<Part>) -> Message {
        let message_id =
            format!("{}-{at}{}", self.id(), question.map(|id| format!("-{id}")).unwrap_or_default());
        self.own(Message { message_id, role: "ROLE_AGENT".into(), parts, ..Message::default() })
    }

    /// A message of the agent in the present state.
    pub fn said(&self, parts: Vec<Part>) -> Message {
        self.said_at((self.changed, self.question_id), parts)
    }

    /// The text repeats what the state says, because some frameworks give their model only the text.
    pub fn status(&self) -> Status {
        let text = match (&*self.phase, self.rejection.as_deref().unwrap_or_default()) {
            // Its reason may hold a traceback.
            ("failed", _) => Some("The task has failed. The operator of this agent can see why.".into()),
            ("rejected", "") => Some("The agent has rejected the task.".into()),
            ("rejected", reason) => Some(format!("The agent has rejected the task: {reason}")),
            ("cancelled", _) => Some("The task was cancelled.".into()),
            _ if self.result_redacted => Some("The result of the task was erased.".into()),
            _ => self.question.as_ref().map(|question| with_options(question, &self.options)),
        };
        let (details, options, schema) = (self.details.clone(), self.options.clone(), self.schema.clone());
        let metadata = wire::json(&Question { details, options, question_id: self.question_id, schema });
        let metadata = Some(metadata).filter(|metadata| metadata.get() != "{}");
        let state = STATES.iter().find(|(_, phase)| *phase == Some(&self.phase));
        let at = jiff::Timestamp::from_millisecond(self.changed as i64).unwrap_or(jiff::Timestamp::MAX);
        let copies = self.details.iter().flat_map(|details| part::of(details)).map(|part| part.copy());
        Status {
            message: text.map(|text| Message {
                metadata,
                ..self.said([Part::text(text)].into_iter().chain(copies).collect())
            }),
            state: state.map_or("TASK_STATE_UNSPECIFIED", |(state, _)| state).into(),
            timestamp: format!("{at:.3}"),
        }
    }

    /// The parts of its result; none if it has no result.
    pub fn result(&self) -> Vec<Part> {
        if self.is_completed() { parts_of(&self.result, &self.result_base64) } else { Vec::new() }
    }

    /// Its first message, and the questions that were answered. Erased messages are left out.
    pub fn history(&self) -> Vec<Message> {
        let of_user = |id: String, value: &Json| Message::of_user(id, part::at_least_one(value));
        let first =
            |body: &Json| Message::read(Some(body)).unwrap_or_else(|_| of_user(self.task.to_string(), body));
        let mut history = Vec::from_iter(self.body.as_ref().map(first));
        for it in self.exchanges.iter().filter(|it| it.round <= self.round) {
            let question = self.said_at(
                (it.asked, it.question_id),
                vec![Part::text(with_options(&it.question, &it.options))],
            );
            let id = it.message_id.clone().unwrap_or_else(|| format!("{}-answer", question.message_id));
            history.push(question);
            history.extend(it.answer.as_ref().map(|answer| of_user(id, answer)));
        }
        history.into_iter().map(|message| self.own(message)).collect()
    }

    /// The task without artifact and history.
    pub fn bare(&self) -> wire::Task {
        wire::Task {
            id: self.id().to_string(),
            context_id: self.context.clone(),
            status: self.status(),
            ..wire::Task::default()
        }
    }

    fn update(&self) -> Update {
        Update { task_id: self.id().to_string(), context_id: self.context.clone(), ..Update::default() }
    }

    pub fn status_update(&self, status: Status) -> Event {
        Event::StatusUpdate(Update { status: Some(status), ..self.update() })
    }

    pub fn artifact_update(&self, parts: Vec<Part>, append: bool, is_last: bool) -> Event {
        let (artifact, append, last_chunk) = (Some(artifact(parts)), Some(append), Some(is_last));
        Event::ArtifactUpdate(Update { artifact, append, last_chunk, ..self.update() })
    }
}

/// A question that a bridge has passed on names its options already.
fn with_options(question: &str, options: &[String]) -> String {
    let listed = format!("\nOptions: {}", options.join(", "));
    if options.is_empty() || question.ends_with(&listed) {
        question.into()
    } else {
        format!("{question}{listed}")
    }
}

pub(crate) fn artifact(parts: Vec<Part>) -> Artifact {
    Artifact { artifact_id: ARTIFACT.into(), name: ARTIFACT.into(), parts, metadata: None }
}

/// The parts for a result or a piece of output, which is JSON or bytes.
pub(crate) fn parts_of(json: &Option<Json>, base64: &Option<String>) -> Vec<Part> {
    match base64 {
        Some(_) => vec![Part {
            raw: base64.clone(),
            media_type: Some("application/octet-stream".into()),
            ..Part::default()
        }],
        None => json.as_deref().map(part::of).unwrap_or_default(),
    }
}
