//! A message: it begins a task, or answers the question of one.
//!
//! The request key is a hash of caller and message, so a repeated message has no second effect.

use super::exchange::{Calls, parse};
use super::hooks::Hook;
use super::stream::Begin;
use super::view::{ANSWER, View};
use super::{Exchange, Reply};
use crate::error::RpcError;
use crate::fields::Fields;
use crate::part;
use crate::task::{Id, Task};
use crate::version::Version;
use crate::wire::{self, Event, Json, Message};
use serde::{Deserialize, Serialize};
use synod_client::Error;
use synod_client::verbs::{queue, space};

/// How many pages of a conversation are searched for a message that was sent again.
const SEARCHED_MAX: usize = 20;

/// The caller, and the time of the space before its message.
#[derive(Deserialize)]
struct Me {
    principal: String,
    #[serde(default)]
    answers: bool,
    time: u64,
}

#[derive(Serialize)]
struct Push<'m> {
    queue: &'m str,
    body: &'m Message,
    context: &'m str,
}

#[derive(Deserialize)]
struct Pushed {
    task: u64,
}

#[derive(Serialize)]
struct Answer<'m> {
    task: u64,
    answer: Json,
    question_id: Option<u64>,
    message_id: &'m str,
}

fn has_message(task: &Task, sent: &Message) -> bool {
    let content = |it: &Message| Message::of_user(it.message_id.clone(), it.parts.clone()).digest("");
    task.history().iter().any(|own| own.message_id == sent.message_id && content(own) == content(sent))
}

/// ADK marks what its user has said. The other parts are a transcript, which does not belong into an answer.
fn is_of_user(part: &wire::Part) -> bool {
    part.is_marked("is_user_input")
}

/// Moves the id of a task from the beginning of the text to `taskId`.
fn take_task_id(sent: &mut Message) -> Option<()> {
    let text = sent.parts.first_mut()?.text.as_mut()?;
    let (id, answer) = text.strip_prefix(ANSWER)?.split_once(':')?;
    Id::parse(id).ok()?;
    (sent.task_id, *text) = (Some(id.into()), answer.trim_start().into());
    Some(())
}

impl Exchange {
    pub(super) async fn send(self, params: &Fields<'_>, is_stream: bool) -> Result<Reply, RpcError> {
        let (mut sent, terms) = (Message::read(params.raw("message"))?, params.object("configuration")?);
        let (mut view, request_metadata) = (View::read(&terms, self.version)?, part::metadata(params)?);
        let (flag, at_once) = self.version.pick(("returnImmediately", true), ("blocking", false));
        view.is_waiting = terms.flag(flag)? != Some(at_once);
        view.reads_last_event = sent.parts.iter().any(is_of_user);
        if view.reads_last_event && sent.task_id.is_some() {
            sent.parts.retain(is_of_user);
        }
        // Strands streams, and its message ids are UUIDs without dashes.
        view.lacks_ids = is_stream
            && (self.version, sent.message_id.len()) == (Version::Old, 32)
            && sent.task_id.is_none()
            && sent.context_id.is_none();
        if view.lacks_ids {
            take_task_id(&mut sent);
        }
        let name = self.version.pick("taskPushNotificationConfig", "pushNotificationConfig");
        let hook = terms.raw(name).map(|_| Hook::read(&terms.object(name)?, self.version)).transpose()?;
        // A refused webhook must not leave a task behind.
        if let Some(hook) = &hook {
            self.notify(hook, None).await?;
        }
        self.check_modes(&sent).await?;
        let me: Me = self.ask(&space::Me {}).await?;
        let key = sent.digest(&format!("{}\n{}", me.principal, self.queue));
        let id = match &sent.task_id {
            Some(task) => self.reply(Id::parse(task)?, sent, &key, &me).await?,
            None => self.push(Message { request_metadata, ..sent }, &key).await?,
        };
        if let Some(hook) = &hook {
            self.notify(hook, Some(id.task)).await?;
        }
        self.release();
        if is_stream {
            let task = self.brief(id).await?;
            let is_repeated = task.changed < me.time;
            let begin = if is_repeated { Begin::Snapshot { is_patient: false } } else { Begin::Accepted };
            return Ok(self.stream(task, view, begin));
        }
        if view.is_waiting {
            return Ok(self.block(id, view));
        }
        let task = match self.snapshot(id, &view).await {
            // The message is accepted, so the caller must learn the id.
            Err(error) if error.status == 429 => {
                Some(self.brief(id).await?).filter(|it| !it.is_settled()).ok_or(error)?.bare()
            }
            task => task?,
        };
        Ok(self.whole(self.version.event(Event::Task(task))))
    }

    /// Refuses a file of a type that the card has not declared, if it declares any.
    async fn check_modes(&self, sent: &Message) -> Result<(), RpcError> {
        let types: Vec<&str> =
            sent.parts.iter().filter(|it| it.is_file()).filter_map(|it| it.media_type.as_deref()).collect();
        if types.is_empty() {
            return Ok(());
        }
        let cards = queue::Cards { queue: Some(self.queue.clone()), ..Default::default() };
        let modes = self.space.send(&cards).await?.cards.pop().unwrap_or_default().input_modes;
        match types.into_iter().find(|own| !modes.is_empty() && !part::is_among(own, &modes)) {
            Some(own) => Err(RpcError::content_type(format!(
                "this agent does not read {own:.100}; send {}",
                modes.join(", ")
            ))),
            None => Ok(()),
        }
    }

    async fn once(&self, verb: &str, fields: Json, key: &str) -> Result<String, Error> {
        self.space
            .request("queue", verb)
            .body(Box::<str>::from(fields))
            .key(Some(&format!("a2a {key}")))
            .send()
            .await
    }

    /// Leaves out the ids that a worker could look up, but the caller cannot.
    async fn own_references(&self, all: Vec<String>) -> Result<Vec<String>, RpcError> {
        let mut own = Vec::new();
        for reference in all {
            if let Ok(Id { task, .. }) = Id::parse(&reference) {
                match self.space.request("queue", "show").body(wire::member("task", task).get()).send().await
                {
                    Err(Error::Refused(_)) => continue,
                    shown => drop(shown?),
                }
            }
            own.push(reference);
        }
        Ok(own)
    }

    async fn push(&self, mut sent: Message, key: &str) -> Result<Id, RpcError> {
        let context = sent.context_id.get_or_insert_with(|| key[..32].into()).clone();
        sent.reference_task_ids = self.own_references(sent.reference_task_ids).await?;
        let push = wire::json(&Push { queue: &self.queue, body: &sent, context: &context });
        match self.once("push", push, key).await {
            Ok(pushed) => Ok(Id { task: parse::<Pushed>(&pushed)?.task, round: 0 }),
            Err(Error::Refused(no)) if no.code == "not_found" => {
                Err(RpcError::request(no.detail).with_status(404))
            }
            // The same message has come in another request: with other metadata, or its members in another order.
            Err(error) if error.is("conflict") => self.find(&sent).await?.ok_or_else(|| error.into()),
            Err(error) => Err(error.into()),
        }
    }

    async fn find(&self, sent: &Message) -> Result<Option<Id>, RpcError> {
        let mut list = queue::Calls {
            queue: self.queue.clone(),
            context: sent.context_id.clone(),
            ..Default::default()
        };
        for _ in 0..SEARCHED_MAX {
            self.release();
            let Calls { calls, next, .. } = self.ask(&list).await?;
            let found = calls.iter().find(|task| has_message(task, sent));
            if found.is_some() || next.is_none() {
                return Ok(found.map(|task| Id { round: 0, ..task.id() }));
            }
            list.after = next;
        }
        Ok(None)
    }

    async fn reply(&self, id: Id, sent: Message, key: &str, me: &Me) -> Result<Id, RpcError> {
        let task = self.brief(id).await?;
        if sent.context_id.as_ref().is_some_and(|context| *context != task.context) {
            return Err(RpcError::params("the task belongs to another `contextId`; leave it out"));
        }
        let not_asking = || match task.has_ended() {
            true => RpcError::unsupported("the task has ended; send a message without `taskId`"),
            false => RpcError::unsupported("the task does not wait for input; wait until it asks"),
        };
        // Without an open question only a repetition succeeds; but the token of a person would answer a question for people.
        if task.is_past || !task.is_asking() && me.answers {
            return Err(not_asking());
        }
        let metadata = sent.metadata.as_deref().and_then(Fields::of).unwrap_or_default();
        let (answer, question_id) =
            (part::value_of(&sent.parts, "\n"), metadata.number("questionId").unwrap_or_default());
        let answer = wire::json(&Answer { task: id.task, answer, question_id, message_id: &sent.message_id });
        let Err(error) = self.once("answer", answer, key).await else { return Ok(id) };
        match error.code() {
            Some("conflict") if has_message(&self.task(id).await?, &sent) => Ok(id),
            Some("conflict") if task.is_asking() => Err(RpcError::params(
                "this question is no longer open; get the task, and answer its new question",
            )),
            Some("conflict" | "denied") => Err(not_asking()),
            _ => Err(error.into()),
        }
    }
}
