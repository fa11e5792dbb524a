//! Calls a durable function, gives its task back when it waits, and reports its end.

use super::machine::{Next, Phase};
use super::step::usage;
use super::{Ending, Failure, Run};
use crate::Task;
use crate::error::{Error, missing};
use crate::events::Events;
use crate::subscription::Subscription;
use crate::verbs::handles::Queues;
use crate::verbs::queue::{self, OutputRecord, StepsStep};
use crate::verbs::{Field, fleet};
use serde::Serialize;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// How long a replay waits for a branch that is behind its records.
const LATE: Duration = Duration::from_secs(1);
/// Waits next to running steps are watched with a long poll, which begins only after a moment: most steps are over by then.
const POLL_DELAY_MS: u64 = 50;
const POLL_MS: u64 = 20_000;
/// The most steps on a page.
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
    /// The task waits for a time, a signal, children, a person or a budget, or has yet to get its cancel. A later claim continues it.
    Suspended,
    /// The lease was lost, for this reason.
    Lost(String),
}

/// Options of [`Queues::run_with`].
#[derive(Clone, Copy, Debug, Default)]
pub struct RunOptions {
    pub(super) cancel_grace: Option<Duration>,
}

impl RunOptions {
    /// Has no effect; the checks of a replay are always on.
    pub fn strict(self) -> Self {
        self
    }

    /// After a cancel, open calls [fail](Failure::is_cancel), and shielded steps have this long to undo.
    pub fn cancel_grace(self, grace: Duration) -> Self {
        RunOptions { cancel_grace: Some(grace) }
    }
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
        self.run_with(task, RunOptions::default(), function).await
    }

    /// The same with options.
    pub async fn run_with<T: Serialize, Fut: Future<Output = Result<T, Failure>>>(
        &self,
        task: Task,
        options: RunOptions,
        function: impl FnOnce(Run) -> Fut,
    ) -> Result<Ran, Error> {
        let leases = serde_json::json!({"leases": [{"task": task.task, "fence": task.fence}]});
        let ran = self.run_to_end(task, options, function).await;
        if matches!(ran, Ok(Ran::Lost(_))) {
            // This frees its exclusive keys. Without it they are freed later.
            let _ = self.space.call("queue", "release_all", &leases).await;
        }
        ran
    }

    async fn run_to_end<T: Serialize, Fut: Future<Output = Result<T, Failure>>>(
        &self,
        task: Task,
        options: RunOptions,
        function: impl FnOnce(Run) -> Fut,
    ) -> Result<Ran, Error> {
        let lease = self.keep(task.clone());
        let space = lease.space.traced(crate::Trace::of_task(&task.grant)).with_parent(task.task);
        let run = Run { space, task: Arc::new(task), options, shared: Arc::default() };
        match run.load().await {
            Err(error) if error.is("stale") => return Ok(Ran::Lost(error.to_string())),
            loaded => loaded?,
        }
        let ended = tokio::select! {
            // All branches of the function reach their calls before the driver looks.
            biased;
            () = std::future::ready(()), if run.task.grant["body_redacted"] == true => {
                Ok(Err(Failure::fatal("its body was redacted; send the work again")))
            }
            result = crate::call::RUN_SPACE.scope(run.space.clone(), function(run.clone())) => Ok(run.ended(result)),
            given_back = run.drive() => match given_back {
                Ok(()) => Err(Ran::Suspended),
                Err(failure) => Ok(Err(failure)),
            },
            why = lease.stale() => Err(Ran::Lost(why)),
        };
        // Records that are on their way go first. The next command gets an error of the warning too.
        tokio::task::yield_now().await;
        drop((run.shared.turn.write().await, run.send_warning().await));
        let (task, unreported) = (run.task.task, usage(run.with(|state| state.unreported)));
        if let Some(queue::FinishUsage { tokens, cost, seconds, calls }) = unreported {
            let usage = fleet::SpendUsage { tokens, cost, seconds, calls };
            run.space.send(&fleet::Spend { usage, task: Some(task) }).await?;
        }
        let reported = match ended {
            Err(ran) => return Ok(ran),
            Ok(Ok(result)) => match run.finish(result).await {
                Err(error @ Error::Refused(_)) if !error.is("stale") => {
                    run.fail(Failure::of_node(error)).await
                }
                finished => finished,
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
        let events = Events::new(
            self.space,
            "queue/subscribe",
            &[("task", &*task.to_string()), ("from", "start")],
            None,
        );
        Subscription { events, read: |record| OutputRecord::read(record).map_err(missing) }
    }
}

impl crate::Space {
    /// What an operator can do about a task that a plain retry would not get further.
    pub async fn remedy(&self, task: u64) -> Option<String> {
        self.send(&queue::Why { task }).await.ok()?.remedy
    }
}

impl Run {
    async fn finish(&self, result: serde_json::Value) -> Result<Ran, Error> {
        let (task, fence) = (self.task.task, self.task.fence);
        let finish = queue::Finish { task, fence, result: Some(result), ..Default::default() };
        Ok(if self.space.send(&finish).await?.state == "ready" { Ran::Suspended } else { Ran::Done })
    }

    async fn fail(&self, mut failure: Failure) -> Result<Ran, Error> {
        let rejection = failure.reason.strip_prefix(super::REJECTED).filter(|_| failure.is_fatal);
        let reason = rejection.unwrap_or(&failure.reason);
        let reason = (0..=REASON_MAX).rev().find_map(|end| reason.get(..end)).unwrap_or_default();
        let fail = queue::Fail {
            task: self.task.task,
            fence: self.task.fence,
            reason: Some(reason.into()),
            fatal: failure.is_fatal,
            reject: rejection.is_some(),
            outage: failure.reason.ends_with(super::OTHER_CODE),
            causes: failure.causes.clone(),
            ..Default::default()
        };
        if self.space.send(&fail).await?.state == "dead" && !fail.causes.is_empty() {
            failure.reason.extend(self.space.remedy(fail.task).await.map(|remedy| format!("; {remedy}")));
        }
        Ok(Ran::Failed(failure))
    }

    /// What to report of the end of the function.
    fn ended(&self, result: Result<impl Serialize, Failure>) -> Result<serde_json::Value, Failure> {
        if result.as_ref().err().is_none_or(Failure::is_cancel) {
            self.with(|state| state.ending = state.ending.take().or(state.breach().map(Ending::Failure)));
        }
        if result.is_ok() {
            if let Some(record) = self.with(|state| Some(state.replay.expected(&None)?.1.clone())) {
                self.depart(
                    &format!("the function has returned without the recorded `{:.60}`", record.name),
                    &record,
                );
            }
            self.note_lost_answers();
        }
        match (self.with(|state| state.ending.clone()), result) {
            // The node ends such a task as cancelled.
            (None, Err(it)) if it.is_cancel() && self.with(|state| state.replay.cancel.is_some()) => {
                Ok(().into())
            }
            (Some(Ending::Failure(failure)), _) | (_, Err(failure)) => Err(failure),
            (_, Ok(result)) => serde_json::to_value(result)
                .map_err(|error| Failure::fatal(format!("cannot store the result: {error}"))),
        }
    }

    fn annotation(&self) -> queue::Annotate {
        queue::Annotate { task: self.task.task, fence: self.task.fence, ..Default::default() }
    }

    async fn send_warning(&self) -> Result<(), Error> {
        match self.with(|state| state.warning.take()) {
            None => Ok(()),
            warning => self.space.tell(&queue::Annotate { warning, ..self.annotation() }).await,
        }
    }

    /// Reads the records of earlier runs, and asks for the grace period.
    async fn load(&self) -> Result<(), Error> {
        let grant = &self.task.grant;
        let (records, about) =
            if grant["steps"].is_null() { Default::default() } else { self.read(None, None).await? };
        self.with(|state| {
            state.skipped = grant["emitted"].as_u64().unwrap_or(0);
            state.grace_ms = about.cancel_grace_ms;
            state.replay.begin(records);
            let may_undo = (self.options.cancel_grace.is_some() || state.grace_ms.is_some())
                && state.replay.cancel.is_none();
            state.resumed_at = may_undo.then_some(state.replay.highest);
            grant["cancelling"].is_u64().then(|| state.replay.enter(Phase::Cancelling));
        });
        if grant["exclusive"].is_string() {
            // After a cancel, the node then keeps the key until the function has ended.
            self.space.tell(&queue::Annotate { renews: true, ..self.annotation() }).await?;
        }
        match self.options.cancel_grace {
            Some(grace) => self.ask_for_grace(grace).await,
            None => Ok(()),
        }
    }

    /// Lets a cancel reach the function.
    pub(super) async fn ask_for_grace(&self, grace: Duration) -> Result<(), Error> {
        let cancel_grace_ms = Some(grace.as_millis() as u64);
        if self.with(|state| std::mem::replace(&mut state.grace_ms, cancel_grace_ms)) == cancel_grace_ms {
            return Ok(());
        }
        self.space.tell(&queue::Annotate { cancel_grace_ms, renews: true, ..self.annotation() }).await
    }

    /// Returns records, and the last page.
    pub(super) async fn read(
        &self,
        after: Option<u64>,
        since: Option<u64>,
    ) -> Result<(Vec<StepsStep>, queue::StepsReply), Error> {
        let mut list = queue::Steps {
            task: self.task.task,
            after,
            since,
            all: true,
            limit: Some(PAGE),
            ..Default::default()
        };
        let mut records = Vec::new();
        loop {
            let mut page = self.space.send(&list).await?;
            for mut record in std::mem::take(&mut page.steps) {
                if let Some(content) = self.space.large_result(&record).await? {
                    record.result.value = serde_json::from_slice(&content).unwrap_or_default();
                }
                records.push(record);
            }
            list.after = page.next;
            if list.after.is_none() {
                return Ok((records, page));
            }
        }
    }

    /// Moves the run on. It resolves when the task is given back, or the run has failed.
    async fn drive(&self) -> Result<(), Failure> {
        let (task, fence) = (self.task.task, self.task.fence);
        let mut news = Box::pin(self.await_news(None));
        loop {
            // The function goes on first.
            tokio::task::yield_now().await;
            let turn = self.shared.turn.write().await;
            self.send_warning().await.map_err(Failure::of_node)?;
            match self.with(|state| state.ending.clone()) {
                Some(Ending::Failure(failure)) => return Err(failure),
                Some(Ending::Restart(body)) => {
                    return self
                        .space
                        .tell(&queue::Restart { task, fence, body })
                        .await
                        .map_err(Failure::of_node);
                }
                None => {}
            }
            match self.with(|state| (state.replay.advance(), state.replay.has_new_waits)) {
                (Next::Poll, _) => {}
                (Next::Release, _) => {
                    if self.with(|state| state.grace_ms.is_some()) {
                        let rest = queue::Annotate { rests: true, ..self.annotation() };
                        self.space.tell(&rest).await.map_err(Failure::of_node)?;
                    }
                    return self.space.queue().release(task, fence).await.map_err(Failure::of_node);
                }
                (Next::Skipped(name, record), _) => {
                    if timeout(LATE, self.shared.changed.notified()).await.is_err() {
                        self.depart(
                            &format!(
                                "the function has called `{name:.60}` without the recorded `{:.60}`",
                                record.name
                            ),
                            &record,
                        );
                    }
                }
                (next @ Next::Suspend, _) | (next @ Next::Watch, true) => {
                    let reply = self.suspend(matches!(next, Next::Watch)).await.map_err(Failure::of_node)?;
                    if reply.state != "leased" {
                        return Ok(());
                    }
                    news.set(
                        self.await_news(reply.news.map(|news| (news, reply.left_ms.unwrap_or(POLL_MS)))),
                    );
                }
                (Next::Watch | Next::Nothing, _) => {
                    drop(turn);
                    tokio::select! {
                        () = &mut news => news.set(self.await_news(None)),
                        () = self.shared.changed.notified() => {}
                    }
                }
            }
        }
    }

    async fn suspend(&self, stay: bool) -> Result<queue::SuspendReply, Error> {
        let (waits, since) = self.with(|state| (state.replay.terms(), state.replay.highest));
        if waits.iter().any(|wait| wait.hold.is_some()) {
            // After a cancel, the node then keeps the key until the function has ended.
            self.space.tell(&queue::Annotate { renews: true, ..self.annotation() }).await?;
        }
        let suspend =
            queue::Suspend { task: self.task.task, fence: self.task.fence, waits, ordered: true, stay };
        let reply = self.space.send(&suspend).await?;
        reply.cancelling.then(|| self.with(|state| state.replay.enter(Phase::Cancelling)));
        if !reply.over.is_empty() {
            let (records, _) = self.read(reply.after, Some(since)).await?;
            self.with(|state| state.replay.learn(records));
        }
        Ok(reply)
    }

    /// Resolves when a wait may have become due.
    async fn await_news(&self, news: Option<(u64, u64)>) {
        let Some((news, left_ms)) = news else { return std::future::pending().await };
        sleep(Duration::from_millis(left_ms.min(POLL_DELAY_MS))).await;
        if let wait_ms @ Some(1..) = left_ms.min(POLL_MS).checked_sub(POLL_DELAY_MS) {
            // The next request gets an error too.
            drop(
                self.space
                    .send(&queue::Steps {
                        task: self.task.task,
                        news: Some(news),
                        wait_ms,
                        ..Default::default()
                    })
                    .await,
            );
        }
        self.with(|state| state.replay.has_new_waits |= state.replay.has_waits());
    }
}
