//! A message: it begins a task, or answers the question of one.
//!
//! The request key is a hash of the message, so a repeated message has no second effect.

use super::hooks::Hook;
use super::{Exchange, Reply, wants_history};
use crate::error::RpcError;
use crate::message;
use crate::task::Id;
use serde_json::{Value, json};
use synod_client::Error;
use synod_client::verbs::{Verb, queue, space};

impl Exchange {
    pub(super) async fn send(self, params: &Value, is_stream: bool) -> Result<Reply, RpcError> {
        let sent = message::read(&params["message"])?;
        let terms =
            message::optional(params, ("configuration", "an object"), |it| it.is_object().then_some(it))?;
        let terms = terms.unwrap_or(&Value::Null);
        let has_history = wants_history(terms)?;
        let (flag, at_once) = self.version.pick(("returnImmediately", true), ("blocking", false));
        let is_at_once = message::optional(terms, (flag, "true or false"), Value::as_bool)? == Some(at_once);
        let hook =
            message::member(terms, self.version.pick("taskPushNotificationConfig", "pushNotificationConfig"));
        let hook = (!hook.is_null()).then(|| Hook::read(hook, self.version)).transpose()?;
        // A refused webhook must not leave a task behind.
        if let Some(hook) = &hook {
            self.notify(hook, None).await?;
        }
        let key = blake3::hash(json!([self.queue, sent]).to_string().as_bytes()).to_hex();
        let id = match sent.get("taskId") {
            Some(_) => self.reply(&sent, &key).await?,
            None => self.push(sent, &key).await?,
        };
        if let Some(hook) = &hook {
            self.notify(hook, Some(id.task)).await?;
        }
        let task = self.task(id).await?;
        if is_stream {
            return Ok(self.stream(task, has_history));
        }
        if !is_at_once && !task.is_settled() {
            return Ok(self.block(task, has_history));
        }
        let task = self.snapshot(task, has_history).await?;
        Ok(Reply::Whole(self.response(self.version.event("task", task))))
    }

    async fn once<V: Verb>(&self, command: &V, key: &str) -> Result<String, Error> {
        let call = self.space.request(V::MACHINE, V::VERB).body(command.json().to_string());
        call.key(Some(&format!("a2a {key}"))).trace(self.trace.as_deref()).send().await
    }

    async fn push(&self, mut sent: Value, key: &str) -> Result<Id, RpcError> {
        let context = sent["contextId"].as_str().unwrap_or(&key[..32]).to_owned();
        sent["contextId"] = context.as_str().into();
        let push = queue::Push {
            queue: self.queue.clone(),
            body: Some(sent),
            context: Some(context),
            ..Default::default()
        };
        let pushed = self.once(&push, key).await.map_err(|error| match error {
            Error::Refused(refusal) if refusal.code == "not_found" => {
                RpcError::request(refusal.detail).with_status(404)
            }
            other => other.into(),
        })?;
        let task = serde_json::from_str::<Value>(&pushed).ok().and_then(|pushed| pushed["task"].as_u64());
        Ok(Id { task: task.ok_or_else(RpcError::no_task)?, round: 0 })
    }

    async fn reply(&self, sent: &Value, key: &str) -> Result<Id, RpcError> {
        let task = self.task(Id::read(sent, "taskId")?).await?;
        if sent["contextId"].as_str().is_some_and(|context| context != task.call.context) {
            return Err(RpcError::params("the task belongs to another `contextId`; leave it out"));
        }
        let not_asking = || match task.has_ended() {
            true => RpcError::unsupported("the task has ended; send a message without `taskId`"),
            false => RpcError::unsupported("the task does not wait for input; wait until it asks"),
        };
        // Without an open question only a repetition succeeds; but the token of a person would answer a question for people.
        if task.is_past || !task.is_asking() && self.space.send(&space::Me {}).await?.answers {
            return Err(not_asking());
        }
        let parts = sent["parts"].as_array().map_or(&[][..], Vec::as_slice);
        // Clients with protocol buffers send every number as a float.
        let question_id = sent["metadata"]["questionId"].as_f64().map(|id| id as u64);
        let answer = queue::full::Answer {
            task: task.call.task,
            answer: message::value_of(parts, "\n"),
            choice: None,
            question_id,
        };
        match self.once(&answer, key).await {
            Ok(_) => Ok(task.id()),
            Err(error) if error.is("conflict") && task.is_asking() => Err(RpcError::params(
                "this question is no longer open; get the task, and answer its new question",
            )),
            Err(error) if error.is("conflict") || error.is("denied") => Err(not_asking()),
            Err(error) => Err(error.into()),
        }
    }
}
