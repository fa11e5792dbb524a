//! The objects of the protocol, and their shapes in 0.3.

use crate::version::{self, Version};
use serde::Serialize;
use serde_json::value::RawValue;
use std::collections::BTreeMap;

/// JSON that is passed on as its text.
pub(crate) type Json = Box<RawValue>;

/// In 0.3, data is always an object. This flag of the official SDKs marks a part whose data is its member `value`.
pub(crate) const WRAPPED: &str = "data_part_compat";

pub(crate) fn json(value: &(impl Serialize + ?Sized)) -> Json {
    serde_json::value::to_raw_value(value).unwrap_or_default()
}

/// An object with one member.
pub(crate) fn member(name: &str, value: impl Serialize) -> Json {
    json(&BTreeMap::from([(name, value)]))
}

/// A member that is left out when it has nothing to say.
trait Member {
    fn is_absent(&self) -> bool {
        false
    }
}

impl Member for String {}
impl Member for Status {}

impl<T> Member for Option<T> {
    fn is_absent(&self) -> bool {
        self.is_none()
    }
}

impl<T> Member for Vec<T> {
    fn is_absent(&self) -> bool {
        self.is_empty()
    }
}

macro_rules! objects {
    ($($(#[$about:meta])* $name:ident { $($(#[$doc:meta])* $field:ident: $kind:ty,)* })*) => {$(
        $(#[$about])*
        #[derive(Clone, Debug, Default, Serialize)]
        #[serde(rename_all = "camelCase")]
        pub(crate) struct $name {
            $($(#[$doc])* #[serde(skip_serializing_if = "Member::is_absent")] pub $field: $kind,)*
        }
    )*};
}

// Only 0.3 has `kind`, `file` and `final`.
objects! {
    /// It has one of `text`, `raw`, `url` and `data`.
    Part {
        data: Option<Json>,
        file: Option<Box<File>>,
        filename: Option<String>,
        kind: Option<&'static str>,
        media_type: Option<String>,
        metadata: Option<Json>,
        raw: Option<String>,
        text: Option<String>,
        url: Option<String>,
    }
    File {
        bytes: Option<String>,
        mime_type: Option<String>,
        name: Option<String>,
        uri: Option<String>,
    }
    Message {
        context_id: Option<String>,
        extensions: Vec<String>,
        kind: Option<&'static str>,
        message_id: String,
        metadata: Option<Json>,
        parts: Vec<Part>,
        reference_task_ids: Vec<String>,
        /// Only in the body of a task: the `metadata` of the request.
        request_metadata: Option<Json>,
        role: String,
        task_id: Option<String>,
    }
    /// The metadata of a question.
    Question {
        details: Option<Json>,
        options: Vec<String>,
        question_id: Option<u64>,
        schema: Option<Json>,
    }
    Status {
        message: Option<Message>,
        state: String,
        timestamp: String,
    }
    Artifact {
        artifact_id: String,
        metadata: Option<Json>,
        name: String,
        parts: Vec<Part>,
    }
    Task {
        artifacts: Vec<Artifact>,
        context_id: String,
        history: Vec<Message>,
        id: String,
        kind: Option<&'static str>,
        status: Status,
    }
    /// An update of the status, or of the artifact.
    Update {
        append: Option<bool>,
        artifact: Option<Artifact>,
        context_id: String,
        r#final: Option<bool>,
        kind: Option<&'static str>,
        last_chunk: Option<bool>,
        status: Option<Status>,
        task_id: String,
    }
    /// The parameters of a request to another agent.
    Params {
        configuration: Option<Json>,
        history_length: Option<u64>,
        id: Option<String>,
        message: Option<Message>,
        metadata: Option<Json>,
        tenant: Option<String>,
    }
}

/// What a send returns, and what a stream and a notification consist of.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Event {
    Task(Task),
    StatusUpdate(Update),
    ArtifactUpdate(Update),
    #[serde(untagged)]
    OldTask(Task),
    #[serde(untagged)]
    OldUpdate(Update),
}

impl Part {
    fn make_old(&mut self) {
        let file = File {
            bytes: self.raw.take(),
            uri: self.url.take(),
            name: self.filename.take(),
            mime_type: self.media_type.take(),
        };
        if let Some(data) = self.data.as_mut().filter(|data| !data.get().starts_with('{')) {
            *data = member("value", &*data);
            let rest = self.metadata.as_ref().map_or("}", |metadata| metadata.get()[1..].trim_start());
            let comma = if rest == "}" { "" } else { "," };
            self.metadata = RawValue::from_string(format!("{{\"{WRAPPED}\":true{comma}{rest}")).ok();
        }
        (self.kind, self.file) = match self {
            Part { text: Some(_), .. } => (Some("text"), None),
            Part { data: Some(_), .. } => (Some("data"), None),
            _ => (Some("file"), Some(Box::new(file))),
        };
    }
}

impl Message {
    fn make_old(&mut self) {
        self.parts.iter_mut().for_each(Part::make_old);
        (self.kind, self.role) = (Some("message"), self.role.trim_start_matches("ROLE_").to_lowercase());
    }
}

impl Status {
    fn make_old(&mut self) {
        self.state = version::state(&self.state);
        if let Some(message) = &mut self.message {
            message.make_old();
            // CrewAI sends its next message to the task that this one names, even if that has ended.
            message.task_id.take_if(|_| self.state != "input-required");
        }
    }
}

impl Version {
    pub(crate) fn message(self, mut message: Message) -> Message {
        if self == Version::Old {
            message.make_old();
        }
        message
    }

    pub(crate) fn task(self, mut task: Task) -> Task {
        if self == Version::Old {
            task.artifacts.iter_mut().flat_map(|artifact| &mut artifact.parts).for_each(Part::make_old);
            task.history.iter_mut().for_each(Message::make_old);
            task.status.make_old();
            task.kind = Some("task");
        }
        task
    }

    pub(crate) fn event(self, event: Event) -> Event {
        match event {
            Event::Task(task) if self == Version::Old => Event::OldTask(self.task(task)),
            Event::StatusUpdate(mut update) | Event::ArtifactUpdate(mut update) if self == Version::Old => {
                update.artifact.iter_mut().flat_map(|artifact| &mut artifact.parts).for_each(Part::make_old);
                update.status.iter_mut().for_each(Status::make_old);
                update.r#final =
                    update.status.as_ref().map(|it| !matches!(&*it.state, "submitted" | "working"));
                update.kind = Some(if update.status.is_some() { "status-update" } else { "artifact-update" });
                Event::OldUpdate(update)
            }
            event => event,
        }
    }
}
