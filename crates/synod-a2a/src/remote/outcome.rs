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
            state,
            task: Some(id),
            context: task.text("contextId").unwrap_or_default(),
            text: parts(&said).into_iter().filter_map(|part| part.text).collect::<Vec<_>>().join("\n"),
            fence: 0,
            question: metadata.number("questionId").unwrap_or_default(),
            options: options.unwrap_or_default(),
        })
    }

    /// The result of its step.
    pub fn record(&self) -> Value {
        let mut record = serde_json::json!(self);
        record["result"] = json::exact(self.result.get());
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
        let is_fatal = matches!(&*self.state, "rejected" | "auth-required");
        Failure { reason: reason.trim_end_matches([':', ' ']).to_owned(), is_fatal }
    }
}

/// The content of the artifacts, or else of the last message. The texts of one artifact are its chunks.
fn result_of(task: &Fields<'_>, said: &Fields<'_>) -> Json {
    let mut all: Vec<Vec<Part>> =
        task.items("artifacts").filter_map(Fields::of).map(|it| parts(&it)).collect();
    if all.is_empty() {
        all.push(parts(said));
    }
    let joined = |parts: Vec<Part>| match parts.iter().all(|part| part.text.is_some()) {
        true => part::of(&part::value_of(&parts, "")),
        false => parts,
    };
    part::value_of(&all.into_iter().flat_map(joined).collect::<Vec<_>>(), "\n")
}
