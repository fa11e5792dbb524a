//! What a step records about a remote task, in either version.

use super::client::Trouble;
use crate::fields::Fields;
use crate::wire::{Json, Part};
use crate::{part, version};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use serde_json::value::RawValue;
use synod_client::Failure;
use synod_values::json;

/// The most options that a question of ours can have.
const OPTIONS_MAX: usize = 32;

/// The state of a remote task.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(default)]
pub(super) struct Outcome {
    /// In the words of 0.3, or `gone`.
    pub state: String,
    pub task: Option<String>,
    pub context: Option<String>,
    /// The text of its status: a question or a reason.
    pub text: String,
    /// Only of a completed task.
    #[serde(skip_serializing)]
    pub result: Json,
    /// The run that saw it.
    pub fence: u64,
    /// The id of its question, if the agent is a queue of Synod.
    pub question: Option<u64>,
    /// The answers that its question suggests.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub options: Vec<String>,
    /// What its question has besides a short text.
    #[serde(skip_serializing)]
    pub details: Option<Json>,
}

/// The parts of a message or an artifact. One that is invalid is kept as data.
fn parts(holder: &Fields<'_>) -> Vec<Part> {
    let all = holder
        .items("parts")
        .map(|sent| Part::read_any(sent).unwrap_or_else(|_| Part::data(sent.to_owned())));
    all.filter(|part| !part.is_copy()).collect()
}

impl Outcome {
    pub fn gone() -> Outcome {
        Outcome { state: "gone".into(), ..Outcome::default() }
    }

    /// Reads a task, or a message in its place.
    pub fn of(result: &RawValue) -> Result<Outcome, Trouble> {
        let outer = Fields::of(result).unwrap_or_default();
        let task = outer.raw("task").or(outer.raw("message")).and_then(Fields::of).unwrap_or(outer);
        if task.raw("parts").is_some() {
            let result = part::value_of(&parts(&task), "");
            return Ok(Outcome { state: "completed".into(), result, ..Outcome::default() });
        }
        let status = task.object("status").unwrap_or_default();
        let (Ok(Some(state)), Ok(Some(id))) = (status.text("state"), task.text("id")) else {
            return Err(Trouble::Broken("its response is neither a task nor a message".into()));
        };
        let (state, said) = (version::state(&state), status.object("message").unwrap_or_default());
        let metadata = said.object("metadata").unwrap_or_default();
        let options = metadata.texts("options").ok().filter(|all| all.len() <= OPTIONS_MAX);
        Ok(Outcome {
            result: if state == "completed" { result_of(&task, &said) } else { Json::default() },
            details: (state == "input-required").then(|| details_of(&task, &said)).flatten(),
            state,
            task: Some(id),
            context: task.text("contextId").unwrap_or_default(),
            text: text_of(&said),
            fence: 0,
            question: metadata.number("questionId").unwrap_or_default(),
            options: options.unwrap_or_default(),
        })
    }

    /// The result of its step.
    pub fn record(&self) -> Value {
        let mut record = serde_json::json!(self);
        record["result"] = json::exact(self.result.get());
        if let Some(details) = &self.details {
            record["details"] = json::exact(details.get());
        }
        record
    }

    pub fn recorded(step: Value) -> Result<Outcome, Failure> {
        serde_json::from_str(&json::write(&step))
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
        let reason = reason.trim_end_matches([':', ' ']);
        match &*self.state {
            "rejected" | "auth-required" => Failure::fatal(reason),
            _ => Failure::new(reason),
        }
    }
}

fn text_of(said: &Fields<'_>) -> String {
    parts(said).into_iter().filter_map(|part| part.text).collect::<Vec<_>>().join("\n")
}

/// The parts of artifacts. The texts of one artifact are its chunks.
fn joined<'j>(artifacts: impl Iterator<Item = &'j RawValue>) -> Vec<Part> {
    let joined = |parts: Vec<Part>| match parts.iter().all(|part| part.text.is_some()) {
        true => part::of(&part::value_of(&parts, "")),
        false => parts,
    };
    artifacts.filter_map(Fields::of).flat_map(|it| joined(parts(&it))).collect()
}

/// The content of the artifacts, or else of the last message.
fn result_of(task: &Fields<'_>, said: &Fields<'_>) -> Json {
    match task.items("artifacts").next() {
        Some(_) => part::value_of(&joined(task.items("artifacts")), "\n"),
        None => part::value_of(&parts(said), ""),
    }
}

/// All that the text of our question would lose: data and files, the rest of a long text, and a draft in an artifact.
fn details_of(task: &Fields<'_>, said: &Fields<'_>) -> Option<Json> {
    if let Some(own) = said.object("metadata").unwrap_or_default().raw("details") {
        return Some(own.to_owned());
    }
    let (mut rest, is_long) = (parts(said), text_of(said).len() > super::QUESTION_MAX);
    rest.retain(|part| is_long || part.text.is_none());
    rest.extend(joined(task.items("artifacts")));
    (!rest.is_empty()).then(|| part::value_of(&rest, "\n"))
}
