//! Durable runs: a function whose steps are recorded, so that a later attempt does not repeat them.
//!
//! ```text
//!   function ── step · spawn ──▶ recorded, or returned from the record
//!       └────── sleep · receive · gather · ask ──▶ never resolves ──▶ running steps end ──▶ the task is given back
//! ```
//!
//! A wait cannot be caught: the function is dropped at that point, and called again by the next holder.

mod batch;
pub mod doubts;
mod drive;
mod keys;
mod machine;
mod reserve;
mod saga;
mod step;
mod waits;

use crate::error::Error;
use crate::space::Space;
use crate::verbs::queue::{self, EmitChunk, StepsStep};
pub use batch::EachOptions;
pub use drive::{Ran, RunOptions};
use machine::{Call, Key, Replay};
pub use reserve::{Reservation, dollars};
pub use saga::Saga;
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::future::{pending, poll_fn};
use std::sync::{Arc, Mutex, PoisonError};
pub use step::{RunningStep, StepOptions};
use tokio::sync::{Notify, RwLock};

/// The reason that the calls of a cancelled task fail with.
const CANCELLED: &str = "the task was cancelled";
/// Ends the reason of a failure that counts as an outage.
const OTHER_CODE: &str = "; it waits for a worker with other code";
/// The most causes of a failure.
const CAUSES_MAX: usize = 1_000;
/// A function that has ignored the cancel this often would never end.
const REFUSALS_MAX: usize = 100_000;
/// Begins the reason of a rejection.
const REJECTED: &str = "rejected for its caller: ";

/// Why a function or a step has failed. Every error converts into it.
#[derive(Clone, Debug, Eq)]
pub struct Failure {
    /// The reason, for people.
    pub reason: String,
    /// Whether another attempt would fail in the same way.
    pub is_fatal: bool,
    /// The numbers of the recorded failures that it passes on.
    causes: Vec<u64>,
}

impl PartialEq for Failure {
    fn eq(&self, other: &Failure) -> bool {
        (&self.reason, self.is_fatal) == (&other.reason, other.is_fatal)
    }
}

impl Failure {
    /// A failure after which the task is tried again.
    pub fn new(reason: impl Into<String>) -> Failure {
        Failure::of(reason.into(), false)
    }

    /// A failure after which the task is dead.
    pub fn fatal(reason: impl Into<String>) -> Failure {
        Failure::of(reason.into(), true)
    }

    /// The same, and if the task is a call, its caller reads this reason.
    pub fn rejected(reason: impl std::fmt::Display) -> Failure {
        Failure::fatal(format!("{REJECTED}{reason}"))
    }

    /// Puts words before its reason. It still passes on the failure of its step, which a new `Failure` does not.
    #[must_use]
    pub fn context(mut self, words: impl std::fmt::Display) -> Failure {
        if !self.is_cancel() && !self.reason.starts_with(REJECTED) {
            self.reason = format!("{words}: {}", self.reason);
        }
        self
    }

    /// Whether the task was cancelled. Shielded steps can compensate until its [grace period](RunOptions::cancel_grace) has passed.
    pub fn is_cancel(&self) -> bool {
        self.reason == CANCELLED
    }

    /// A refusal for the content of a command is fatal: another attempt would pay for the step again.
    fn of_node(error: Error) -> Failure {
        let is_fatal =
            matches!(&error, Error::Refused(no) if no.code != "stale" && no.retry_after_ms.is_none());
        Failure::of(error.to_string(), is_fatal)
    }

    fn of(reason: String, is_fatal: bool) -> Failure {
        Failure { reason, is_fatal, causes: Vec::new() }
    }

    /// Lets it stand for a recorded failure.
    fn recorded(self, record: &StepsStep) -> Failure {
        Failure { causes: record.order.into_iter().collect(), ..self }
    }
}

impl<E: std::error::Error> From<E> for Failure {
    fn from(error: E) -> Failure {
        Failure::new(error.to_string())
    }
}

/// How a run ends before its function.
#[derive(Clone, Debug)]
enum Ending {
    Failure(Failure),
    Restart(Option<Value>),
}

/// What the function and its driver share.
#[derive(Debug, Default)]
struct State {
    replay: Replay,
    ending: Option<Ending>,
    /// Its reservations, the oldest first.
    reserving: Vec<reserve::Open>,
    has_reserved: bool,
    /// The newest outcome of earlier runs, if it has a grace period and has not begun to compensate.
    resumed_at: Option<u64>,
    /// The grace period that the node has.
    grace_ms: Option<u64>,
    /// A warning that the node does not have yet.
    warning: Option<String>,
    /// The calls that it has made after it got its cancel, and that no shield covers.
    unshielded: Vec<Key>,
    /// Pieces of output outside of steps that an earlier attempt has emitted.
    skipped: u64,
    /// Usage of steps that were not recorded.
    unreported: [u64; 4],
}

impl State {
    /// The numbers of the failures in a scope.
    fn failures_inside(&self, inside: &Option<String>) -> Vec<u64> {
        let own = self.replay.records.values().filter(|it| it.inside == *inside && it.state == "failed");
        own.filter_map(|it| it.order).take(CAUSES_MAX).collect()
    }

    /// Whether a call inside of this step has broken rule 8.
    fn has_unshielded(&self, step: &Key) -> bool {
        let is_inside = |path: &str| format!("{path}/").starts_with(&(step.path() + "/"));
        self.unshielded.iter().any(|key| key.inside.as_deref().is_some_and(is_inside))
    }

    /// Why the task is dead, if a call has done so.
    fn breach(&self) -> Option<Failure> {
        let Key { kind, name, .. } = self.unshielded.first()?;
        Some(Failure::fatal(format!(
            "the {kind} `{name:.60}` is called after the cancel, and is not shielded (rule 8); let the cancel pass, and compensate with `saga` or `shielded`; then a retry of the task goes on"
        )))
    }
}

#[derive(Debug, Default)]
struct Shared {
    state: Mutex<State>,
    /// Tells the driver of a change.
    changed: Notify,
    /// Records share it. The driver takes it alone, so that it knows all lower numbers when it delivers one.
    turn: RwLock<()>,
}

/// A task, as a durable function gets it. See [`Queues::run`](crate::Queues::run).
#[derive(Clone, Debug)]
pub struct Run {
    space: Space,
    task: Arc<crate::Task>,
    options: RunOptions,
    shared: Arc<Shared>,
}

/// Keeps a call open until its future ends or is dropped.
struct Opened<'r>(&'r Run, u64);

impl Drop for Opened<'_> {
    fn drop(&mut self) {
        self.0.change(|state| state.replay.close(self.1));
    }
}

tokio::task_local! {
    /// The path of the step whose function runs.
    static INSIDE: String;
}

impl Run {
    /// The claimed task.
    pub fn task(&self) -> &crate::Task {
        &self.task
    }

    /// If the task is a call: the principal that made it.
    pub fn caller(&self) -> Option<&str> {
        self.task.grant["caller"].as_str()
    }

    /// If the task is a call: the key of its conversation. Two callers never have the same one.
    pub fn conversation(&self) -> Option<&str> {
        self.task.grant["conversation"].as_str()
    }

    /// The space, as the agent that holds the task. What it pushes gets the labels and budgets of the task.
    pub fn space(&self) -> &Space {
        &self.space
    }

    fn with<T>(&self, act: impl FnOnce(&mut State) -> T) -> T {
        act(&mut self.shared.state.lock().unwrap_or_else(PoisonError::into_inner))
    }

    fn change(&self, act: impl FnOnce(&mut State)) {
        self.with(act);
        self.shared.changed.notify_one();
    }

    fn call(&self, kind: &str, name: &str, wait: Option<queue::SuspendWait>) -> Call {
        self.with(|state| state.replay.call(INSIDE.try_with(String::clone).ok(), kind, name, wait))
    }

    /// Opens a call, and returns its record when its turn has come. `work` carries out a step or a spawn that has none.
    async fn outcome(
        &self,
        call: &Call,
        work: impl Future<Output = Result<(), Failure>>,
    ) -> Result<StepsStep, Failure> {
        if let Some(before) = self.with(|state| state.replay.missed_before(call)) {
            return self.abort(format!(
                "`{:.60}` would take a record that was made after `{before:.60}`, which this replay has not come to (rule 6); if it is the right one, retry with `--force` again; otherwise do the rest in a new task, and use `each` for a batch",
                call.key.name
            )).await;
        }
        let _opened = Opened(self, call.place);
        self.change(|state| state.replay.open(call.clone()));
        let turn = |has_begun| {
            poll_fn(move |cx| self.with(|state| state.replay.poll(call.place, has_begun, cx.waker())))
        };
        let mut record = turn(false).await;
        if record.is_none() {
            self.check_keys(call).await;
            work.await?;
            record = turn(true).await;
        }
        let is_late = record.as_ref().is_some_and(|it| it.kind == "cancel" && it.order <= Some(call.seen));
        if is_late && call.key.is_of_program() {
            let breach = self.with(|state| {
                state.unshielded.push(call.key.clone());
                state.breach().filter(|_| state.unshielded.len() >= REFUSALS_MAX)
            });
            if let Some(breach) = breach {
                return self.end_with(breach).await;
            }
        }
        record.filter(|record| record.kind != "cancel").ok_or_else(|| Failure::fatal(CANCELLED))
    }

    /// Sends a request that numbers an outcome. It goes on if its call is dropped, because the result is paid for.
    async fn write(
        &self,
        send: impl Future<Output = Result<(), Failure>> + Send + 'static,
    ) -> Result<(), Failure> {
        let shared = self.shared.clone();
        tokio::spawn(async move {
            let _turn = shared.turn.read().await;
            shared.changed.notify_one();
            send.await
        })
        .await?
    }

    /// Ends the run with a failure that the function cannot catch.
    async fn end_with<T>(&self, failure: Failure) -> T {
        self.change(|state| _ = state.ending.get_or_insert(Ending::Failure(failure)));
        pending().await
    }

    async fn abort<T>(&self, reason: String) -> T {
        self.end_with(Failure::fatal(reason)).await
    }

    /// Ends the function, and lets the task begin again without its steps and children, perhaps with a new body.
    ///
    /// It keeps its number, unread signals, exclusive key and budget.
    /// Unfinished children are cancelled, except gathered ones that an operator has retried.
    pub async fn restart<T>(&self, body: Option<Value>) -> T {
        self.check_restart(body.as_ref()).await;
        self.change(|state| _ = state.ending.get_or_insert(Ending::Restart(body)));
        pending().await
    }

    /// Stops a run that does not follow its records.
    fn depart(&self, what: &str, record: &machine::Key) {
        let rule = "code between calls must be deterministic, and changed code needs `version`";
        let remedies = synod_values::steps::remedies_for_departure(
            self.task.task,
            record.inside.as_deref(),
            &record.name,
            record.occurrence,
        );
        self.change(|state| {
            state.ending.get_or_insert(Ending::Failure(match state.replay.versions.is_empty() {
                true => Failure::fatal(format!("{what:.200} (rule 6); {rule}; {remedies}")),
                false => Failure::new(format!("{what:.200}; {rule}{OTHER_CODE}")),
            }));
        });
    }

    /// Ends the run if a result is erased. The function would take an error for the outcome, and repeat or undo the effect.
    async fn check_kept(&self, step: &StepsStep) {
        let (name, task) = (&step.name, self.task.task);
        if step.result.redacted {
            self.abort(format!(
                "the result of the step `{name}` was redacted; run it again with `synod queue retry {task} --from '{name}'`, which also repeats the effects of all later steps"
            )).await
        }
    }

    fn result<T: DeserializeOwned>(step: &StepsStep) -> Result<T, Failure> {
        let name = &step.name;
        T::deserialize(&step.result.value).map_err(|error| {
            Failure::fatal(format!(
                "the result of the step `{name}` does not fit its type: {error}; give a new field a default"
            ))
        })
    }

    /// Appends output outside of steps. What earlier attempts have emitted is skipped by its count.
    pub async fn emit(&self, data: impl Into<Value>) -> Result<(), Failure> {
        match self.with(|state| state.skipped.checked_sub(1).map(|left| state.skipped = left)) {
            Some(()) => Ok(()),
            None => self.append(EmitChunk { data: data.into(), ..Default::default() }).await,
        }
    }

    async fn append(&self, chunk: EmitChunk) -> Result<(), Failure> {
        let emit = queue::Emit { task: self.task.task, fence: self.task.fence, chunks: vec![chunk] };
        self.space.send(&emit).await.map(drop).map_err(Failure::of_node)
    }
}
