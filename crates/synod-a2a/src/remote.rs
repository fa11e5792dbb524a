//! Calls an outside agent as durable steps.
//!
//! ```text
//!   step "a2a send" ─▶ step "a2a wait" ─┬─ completed ─▶ the result
//!        ▲                              ├─ input required ─▶ ask our caller ─┐
//!        │                              ├─ the agent has lost the task ──────┤
//!        │                              └─ failed, rejected ─▶ an error; the next attempt ─┐
//!        └───────────────────────────────────────────────────────────────────┴─────────────┘
//! ```
//!
//! The first step records the remote task, so the next holder attaches to it. The SDKs for Python and TypeScript record the same.
//!
//! Modules: `client` (card and JSON-RPC), `http`, `outcome` (what a step records).

mod client;
mod http;
mod outcome;

use crate::error::{TASK_NOT_FOUND, UNSUPPORTED};
use crate::part;
use crate::version::Method;
use crate::wire::{self, Json, Message, Params};
use client::{Client, Trouble};
use outcome::Outcome;
use serde_json::Value;
use serde_json::value::RawValue;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use synod_client::verbs::queue::Show;
use synod_client::{Failure, Run, Space, Trace};
use synod_values::json;

/// The first and the longest pause between two looks at a remote task.
const PAUSES: (Duration, Duration) = (Duration::from_millis(50), Duration::from_secs(2));
/// How many looks in a row may find the agent unavailable.
const MISSES_MAX: u32 = 30;
/// The longest question of a task, in bytes.
const QUESTION_MAX: usize = 4_000;

/// Where a call records its steps, and who answers its questions.
pub trait Steps: Sync {
    /// Tells this run from earlier ones.
    fn fence(&self) -> u64;

    /// Returns the recorded result of the next step with this name, or records that of `work`, which gets a stable key.
    fn step<F, Fut>(&self, name: &str, work: F) -> impl Future<Output = Result<Value, Failure>> + Send
    where
        F: FnOnce(String) -> Fut + Send,
        Fut: Future<Output = Result<Value, Failure>> + Send;

    /// Returns the answer to a question of the agent.
    fn ask(&self, question: &str) -> impl Future<Output = Result<Value, Failure>> + Send;

    /// The same with suggested answers and details.
    fn choose(
        &self,
        question: &str,
        _options: &[&str],
        _details: Option<Value>,
    ) -> impl Future<Output = Result<Value, Failure>> + Send {
        self.ask(question)
    }

    /// The space and the conversation of our task, if it is a call.
    fn conversation(&self) -> Option<(&str, &str)> {
        None
    }

    /// The trace that the call belongs to.
    fn trace(&self) -> Trace {
        Trace::read(|name| std::env::var(name.to_uppercase()).ok())
    }
}

impl Steps for Run {
    fn fence(&self) -> u64 {
        self.task().fence
    }

    async fn step<F, Fut>(&self, name: &str, work: F) -> Result<Value, Failure>
    where
        F: FnOnce(String) -> Fut + Send,
        Fut: Future<Output = Result<Value, Failure>> + Send,
    {
        Run::step(self, name, |step| async move { work(step.key().await?).await }).await
    }

    async fn ask(&self, question: &str) -> Result<Value, Failure> {
        self.ask_caller(question, &[]).await
    }

    async fn choose(
        &self,
        question: &str,
        options: &[&str],
        details: Option<Value>,
    ) -> Result<Value, Failure> {
        self.ask_caller_with(question, options, details).await
    }

    fn conversation(&self) -> Option<(&str, &str)> {
        Some((self.space().name(), Run::conversation(self)?))
    }

    fn trace(&self) -> Trace {
        Trace::of_task(&self.task().grant)
    }
}

/// An outside agent. Use one value for one call at a time.
#[derive(Clone)]
pub struct Remote {
    client: Arc<Client>,
    /// The beginning of the names of its steps.
    name: String,
    /// The remote task, while it runs.
    open: Arc<Mutex<Option<String>>>,
    context: Option<String>,
    metadata: Option<Json>,
    trace: Trace,
}

/// Cancels the remote task of a run that is dropped because its own task was cancelled.
struct Watch(Remote, Space, u64);

impl Drop for Watch {
    fn drop(&mut self) {
        let (remote, space, task) = (self.0.clone(), self.1.clone(), self.2);
        let is_open = remote.open().is_some();
        if let (true, Ok(runtime)) = (is_open, tokio::runtime::Handle::try_current()) {
            runtime.spawn(async move { remote.cancel_with(&space, task).await });
        }
    }
}

impl Remote {
    /// The agent at this address, or with this card. The headers hold its credentials, and go only to the origin of that address.
    pub fn new(address: &str, headers: &[(&str, &str)]) -> Result<Remote, Failure> {
        Ok(Remote {
            client: Arc::new(Client::new(address, headers)?),
            name: "a2a".into(),
            open: Arc::default(),
            context: None,
            metadata: None,
            trace: Trace::default(),
        })
    }

    /// The same agent with other names for its steps. Parallel calls of one task need different ones.
    pub fn named(&self, name: &str) -> Remote {
        Remote { name: name.into(), open: Arc::default(), ..self.clone() }
    }

    /// Sends this `contextId`, or none if it is empty. By default, the calls for one of our conversations share a context.
    pub fn in_context(self, context: &str) -> Remote {
        Remote { context: Some(context.into()), ..self }
    }

    /// Sends this object as the `metadata` of its requests.
    pub fn with_metadata(self, metadata: &Value) -> Remote {
        Remote { metadata: Some(written(metadata)), ..self }
    }

    /// The context for the conversation of our task. It is a UUID, because some agents take nothing else.
    fn derived_context(&self, steps: &impl Steps) -> Option<String> {
        let (space, conversation) = steps.conversation()?;
        let hash = ring::digest::digest(
            &ring::digest::SHA256,
            format!("{space}\n{conversation}\n{}", self.name).as_bytes(),
        );
        let mut id: [u8; 16] = *hash.as_ref().first_chunk()?;
        (id[6], id[8]) = (id[6] & 0x0f | 0x40, id[8] & 0x3f | 0x80);
        let hex = format!("{:032x}", u128::from_be_bytes(id));
        Some([0..8, 8..12, 12..16, 16..20, 20..32].map(|range| &hex[range]).join("-"))
    }

    /// Calls the agent within a durable function, and returns its result.
    ///
    /// ```no_run
    /// # async fn example(run: synod_client::Run) -> Result<serde_json::Value, synod_client::Failure> {
    /// let translator = synod_a2a::Remote::new("https://agent.example/", &[])?;
    /// translator.call_in(&run, &"Guten Tag".into()).await
    /// # }
    /// ```
    pub async fn call_in(&self, run: &Run, content: &Value) -> Result<Value, Failure> {
        let _watch = Watch(self.clone(), run.space().clone(), run.task().task);
        self.call(run, content).await
    }

    /// Sends a text, data or `{"parts": […]}`, and returns the result in the same form.
    pub async fn call(&self, steps: &impl Steps, content: &Value) -> Result<Value, Failure> {
        let result = self.call_exactly(steps, &written(content)).await?;
        Ok(json::read(wire::member("result", result).get())?["result"].take())
    }

    /// The same with JSON as text, so that no number changes.
    pub async fn call_exactly(
        &self,
        steps: &impl Steps,
        content: &RawValue,
    ) -> Result<Box<RawValue>, Failure> {
        Remote { trace: steps.trace(), ..self.clone() }.converse(steps, content).await
    }

    async fn converse(&self, steps: &impl Steps, content: &RawValue) -> Result<Json, Failure> {
        let message = |content: &RawValue| Message::of_user(String::new(), part::at_least_one(content));
        let context_id =
            self.context.clone().or_else(|| self.derived_context(steps)).filter(|it| !it.is_empty());
        let first = Message { context_id, ..message(content) };
        let (mut next, mut has_lost, fence) = (first.clone(), false, steps.fence());
        let (send, wait) = (format!("{} send", self.name), format!("{} wait", self.name));
        loop {
            let sent = std::mem::replace(&mut next, first.clone());
            let mut outcome = Outcome::recorded(steps.step(&send, |key| self.send(sent, key, fence)).await?)?;
            if outcome.is_running() {
                self.note(&outcome);
                let task = outcome.task.unwrap_or_default();
                outcome = Outcome::recorded(steps.step(&wait, |_| self.wait(task, fence)).await?)?;
                self.note(&outcome);
            }
            let Outcome { state, task, context, text, result, .. } = outcome.clone();
            match &*state {
                "completed" => return Ok(result),
                "input-required" => {
                    let question =
                        (0..=QUESTION_MAX).rev().find_map(|end| text.get(..end)).filter(|it| !it.is_empty());
                    let details = outcome.details.map(|details| json::exact(details.get()));
                    let options: Vec<&str> = outcome.options.iter().map(String::as_str).collect();
                    let answer = steps
                        .choose(question.unwrap_or("The agent needs more input."), &options, details)
                        .await?;
                    let metadata = outcome.question.map(|id| wire::member("questionId", id));
                    next = Message {
                        task_id: task,
                        context_id: context,
                        metadata,
                        ..message(&written(&answer))
                    };
                }
                // An earlier attempt has failed with it.
                _ if outcome.fence != fence => {}
                "gone" if !std::mem::replace(&mut has_lost, true) => {}
                _ => return Err(outcome.failure()),
            }
        }
    }

    async fn post(&self, sent: Message) -> Result<Json, Trouble> {
        let version = self.client.version().await?;
        let (flag, at_once) = version.pick(("returnImmediately", true), ("blocking", false));
        let params = Params {
            message: Some(version.message(sent)),
            configuration: Some(wire::member(flag, at_once)),
            metadata: self.metadata.clone(),
            ..Params::default()
        };
        self.client.call(Method::Send, params, &self.trace).await
    }

    async fn send(&self, sent: Message, message_id: String, fence: u64) -> Result<Value, Failure> {
        let (task, sent) = (sent.task_id.clone(), Message { message_id, ..sent });
        let is_derived = task.is_none() && sent.context_id.is_some() && self.context.is_none();
        let mut answered = self.post(sent.clone()).await;
        // An agent may accept only the contexts that it has made itself. After other errors, it may have begun the work.
        if is_derived
            && matches!(answered, Err(Trouble::Rpc(TASK_NOT_FOUND | UNSUPPORTED | -32600 | -32602, _)))
        {
            answered = self.post(Message { context_id: None, ..sent }).await;
            if answered.is_ok() {
                eprintln!(
                    "synod: the agent has refused our contextId, so this call begins a new conversation"
                );
            }
        }
        let mut outcome = match (answered, task) {
            (Ok(result), None) => Outcome::of(&result)?,
            // The status in the response may still be that of the question.
            (Ok(result), Some(task)) => self.after_answer(Outcome::of(&result)?, task).await,
            (Err(Trouble::Rpc(TASK_NOT_FOUND, _)), Some(_)) => Outcome::gone(),
            // An earlier attempt has sent the answer, or the task has ended without it.
            (Err(Trouble::Rpc(UNSUPPORTED | -32602, why)), Some(task)) => {
                let outcome = self.look(&task).await?;
                if outcome.is_asking() {
                    return Err(Trouble::Rpc(UNSUPPORTED, why).into());
                }
                outcome
            }
            (Err(trouble), _) => return Err(trouble.into()),
        };
        outcome.fence = fence;
        // Our task may be cancelled before this is recorded.
        self.note(&outcome);
        Ok(outcome.record())
    }

    /// Gives an agent a moment to take up an answer, so that its old question does not pass for a new one.
    async fn after_answer(&self, mut outcome: Outcome, task: String) -> Outcome {
        let (first, mut pause) = (outcome.record(), PAUSES.0);
        while outcome.is_asking() && outcome.record() == first && pause < PAUSES.1 {
            tokio::time::sleep(pause).await;
            (outcome, pause) = (self.look(&task).await.unwrap_or(outcome), pause * 2);
        }
        outcome
    }

    async fn look(&self, task: &str) -> Result<Outcome, Trouble> {
        let params = Params { id: Some(task.into()), history_length: Some(0), ..Params::default() };
        match self.client.call(Method::Get, params, &self.trace).await {
            Err(Trouble::Rpc(TASK_NOT_FOUND, _)) => Ok(Outcome::gone()),
            result => Outcome::of(&result?),
        }
    }

    async fn wait(&self, task: String, fence: u64) -> Result<Value, Failure> {
        let (mut pause, mut misses) = (PAUSES.0, 0);
        let outcome = loop {
            match self.look(&task).await {
                Ok(outcome) if outcome.is_running() => misses = 0,
                Err(Trouble::Away(_)) if misses < MISSES_MAX => misses += 1,
                ended => break ended,
            }
            tokio::time::sleep(pause).await;
            pause = (pause * 3 / 2).min(PAUSES.1);
        };
        Ok(Outcome { fence, ..outcome? }.record())
    }

    fn note(&self, outcome: &Outcome) {
        *self.open() = outcome.task.clone().filter(|_| outcome.is_running());
    }

    fn open(&self) -> std::sync::MutexGuard<'_, Option<String>> {
        self.open.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Cancels the remote task of a call that was interrupted or has failed. A failure is ignored.
    pub async fn cancel(&self) {
        let open = self.open().take();
        if let Some(task) = open {
            let _ = self
                .client
                .call(Method::Cancel, Params { id: Some(task), ..Params::default() }, &self.trace)
                .await;
        }
    }

    /// The same, but only if our own task is cancelled: otherwise its next holder attaches to the remote one.
    pub async fn cancel_with(&self, space: &Space, task: u64) {
        let is_open = self.open().is_some();
        if is_open && space.send(&Show { task }).await.is_ok_and(|shown| shown.state == "cancelled") {
            self.cancel().await;
        }
    }
}

/// The text of a value, which may stand for an [exact](synod_client::exact) one.
fn written(value: &Value) -> Json {
    let exact = json::exact_text(value).and_then(|text| serde_json::from_str(text).ok());
    exact.unwrap_or_else(|| wire::json(value))
}
