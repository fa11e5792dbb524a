//! Calls a durable function, gives its task back when it waits, and reports its end.

use super::{Failure, Run, State, usage};
use crate::Task;
use crate::error::{Error, missing};
use crate::events::Events;
use crate::subscription::Subscription;
use crate::verbs::handles::Queues;
use crate::verbs::queue::{self, OutputRecord};
use crate::verbs::{Field, fleet};
use serde::Serialize;
use std::sync::Arc;
use tokio::sync::watch;

/// The most waits in one `suspend`, and the most steps on a page.
const WAITS_MAX: usize = 100;
const PAGE: u64 = 1_000;
/// The longest reason of a failure, in bytes.
const REASON_MAX: usize = 1_000;

/// How one call of a durable function has ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Ran {
    /// The task is done.
    Done,
    /// The attempt has failed.
    Failed(Failure),
    /// The task waits for a time, a signal, children, a person or a budget. A later claim continues it.
    Suspended,
    /// The lease was lost, for this reason.
    Lost(String),
}

impl Queues<'_> {
    /// Carries out a claimed task with a function whose steps are recorded. It keeps the lease, and reports the end.
    ///
    /// ```no_run
    /// # async fn example(space: synod_client::Space) -> synod_client::Result<()> {
    /// for task in space.queue().claim("research", synod_client::Claim::default()).await? {
    ///     space.queue().run(task, |run| async move {
    ///         let query: String = run.step("plan", |_| async { Ok("herons".to_owned()) }).await?;
    ///         let child = run.spawn("search", &query.into()).await?;
    ///         run.gather::<String>(&[child]).await
    ///     }).await?;
    /// }
    /// # Ok(())
    /// # }
    /// ```
    pub async fn run<T: Serialize, Fut: Future<Output = Result<T, Failure>>>(
        &self,
        task: Task,
        function: impl FnOnce(Run) -> Fut,
    ) -> Result<Ran, Error> {
        let lease = self.keep(task.clone());
        let state = State { skipped: task.grant["emitted"].as_u64().unwrap_or(0), ..State::default() };
        let (space, state) = (lease.space.clone(), Arc::new(watch::Sender::new(state)));
        let run = Run { space, task: Arc::new(task), state };
        if !run.task.grant["steps"].is_null() {
            run.read_steps(None).await?;
        }
        let ended = tokio::select! {
            // All branches of the function reach their waits before the driver looks.
            biased;
            result = function(run.clone()) => Ok(result.and_then(|result| {
                serde_json::to_value(result).map_err(|error| Failure::fatal(format!("cannot store the result: {error}")))
            })),
            given_back = run.give_back() => match given_back {
                Ok(()) => Err(Ran::Suspended),
                Err(error) => Ok(Err(Failure::of_node(error))),
            },
            why = lease.stale() => Err(Ran::Lost(why)),
        };
        let (task, unreported) = (run.task.task, usage(run.state.borrow().unreported));
        if let Some(queue::FinishUsage { tokens, cost, seconds, calls }) = unreported {
            let usage = fleet::SpendUsage { tokens, cost, seconds, calls };
            run.space.send(&fleet::Spend { usage, task: Some(task) }).await?;
        }
        let reported = match ended {
            Err(ran) => return Ok(ran),
            Ok(Ok(result)) => match run.space.queue().finish(task, run.task.fence, &result).await {
                Err(error @ Error::Refused(_)) if !error.is("stale") => {
                    run.fail(Failure::of_node(error)).await
                }
                finished => finished.map(|()| Ran::Done),
            },
            Ok(Err(failure)) => run.fail(failure).await,
        };
        match reported {
            Err(error) if error.is("stale") => Ok(Ran::Lost(error.to_string())),
            reported => reported,
        }
    }

    /// Follows the output of a task from its beginning. The last record has its final state; after it, `next` fails with the code `ended`.
    pub fn follow(&self, task: u64) -> Subscription<OutputRecord> {
        Subscription {
            events: Events::new(
                self.space,
                "queue/subscribe",
                &[("task", &*task.to_string()), ("from", "start")],
                None,
            ),
            read: |record| OutputRecord::read(record).map_err(missing),
        }
    }
}

impl Run {
    async fn fail(&self, failure: Failure) -> Result<Ran, Error> {
        let reason = (0..=REASON_MAX).rev().find_map(|end| failure.reason.get(..end)).unwrap_or_default();
        self.space.queue().fail(self.task.task, self.task.fence, reason, failure.is_fatal).await?;
        Ok(Ran::Failed(failure))
    }

    async fn read_steps(&self, mut after: Option<u64>) -> Result<(), Error> {
        let mut steps = Vec::new();
        loop {
            let page = queue::Steps { task: self.task.task, after, limit: Some(PAGE), ..Default::default() };
            let page = self.space.send(&page).await?;
            steps.extend(
                page.steps
                    .into_iter()
                    .map(|step| ((step.kind.clone(), step.name.clone(), step.occurrence), step)),
            );
            after = page.next;
            if after.is_none() {
                self.state.send_modify(|state| state.steps.extend(steps));
                return Ok(());
            }
        }
    }

    /// Resolves when the function cannot go on and its task is given back.
    async fn give_back(&self) -> Result<(), Error> {
        let (task, fence, mut changes) = (self.task.task, self.task.fence, self.state.subscribe());
        let is_halted = |state: &State| {
            state.running == 0 && (state.is_stopped || state.question.is_some() || !state.waits.is_empty())
        };
        loop {
            drop(changes.wait_for(is_halted).await);
            self.state.send_modify(|state| state.is_closing = true);
            let (is_stopped, question, waits) = {
                let state = self.state.borrow();
                (
                    state.is_stopped,
                    state.question.clone(),
                    state.waits.iter().take(WAITS_MAX).cloned().collect(),
                )
            };
            if is_stopped {
                return self.space.queue().release(task, fence).await;
            }
            if let Some(park) = question {
                return self.space.tell(&park).await;
            }
            let suspended = self.space.send(&queue::Suspend { task, fence, waits }).await?;
            if suspended.state != "leased" {
                return Ok(());
            }
            self.read_steps(suspended.after).await?;
            self.state.send_modify(|state| {
                state.is_closing = false;
                suspended.over.iter().rev().for_each(|n| drop(state.waits.remove(*n as usize)));
            });
            // The function goes on first.
            tokio::task::yield_now().await;
        }
    }
}
