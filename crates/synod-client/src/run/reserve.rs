//! Holds for paid calls: reserved before the call, and settled once after it.

use super::{Failure, RunningStep};
use crate::Error;
use crate::space::Space;
use crate::verbs::fleet::{Reserve, ReserveReply, Settle, SpendUsage};
use crate::verbs::queue::{FinishUsage, ShowUsage, Tree};
use std::task::{Poll, Waker};

/// How long one request waits for a hold.
const WAIT_MS: u64 = 300_000;

/// The estimate of a call, held in its budgets. If it is dropped without [`settle`](Self::settle), the estimate counts.
#[derive(Debug)]
#[must_use = "settle it after the call"]
pub struct Reservation {
    step: RunningStep,
    hold: u64,
    is_settled: bool,
    estimate: FinishUsage,
}

/// Where a hold was taken. The waker tells apart the futures of one step.
#[derive(Debug)]
pub(super) struct Open {
    hold: u64,
    path: String,
    waker: Waker,
}

/// The hold that may be waiting for a new one: the newest of the same future, or else the oldest of the nearest step.
fn around(open: &[Open], path: &str, waker: &Waker) -> Option<u64> {
    let outer = open.iter().rev().filter(|it| path == it.path || path.starts_with(&format!("{}/", it.path)));
    let own = outer.clone().find(|it| it.waker.data() == waker.data());
    own.or(outer.max_by_key(|it| it.path.len())).map(|it| it.hold)
}

fn sent(&FinishUsage { tokens, cost, seconds, calls }: &FinishUsage) -> SpendUsage {
    SpendUsage { tokens, cost, seconds, calls }
}

/// An amount of dollars in the unit of costs.
pub fn dollars(amount: f64) -> u64 {
    // 0.07 * 100 is a little more than 7.
    (amount * 100_000.0 - 1e-6).ceil() as u64
}

async fn wait_for_hold(space: &Space, request: Reserve) -> Result<u64, Failure> {
    loop {
        match space.send(&request).await? {
            ReserveReply { hold: Some(hold), .. } => return Ok(hold),
            ReserveReply { ended: true, because, .. } => {
                return Err(Failure::fatal(because.unwrap_or_default()));
            }
            _ => {}
        }
    }
}

impl RunningStep {
    /// Waits until the budgets and rate limits of the task have room for a call. The task keeps its lease while a person is asked.
    ///
    /// A reservation in a step that has one, or inside of such a step, does not wait for that one.
    pub async fn reserve(&self, estimate: FinishUsage) -> Result<Reservation, Failure> {
        let (run, path) = (self.run(), self.path());
        let waker = std::future::poll_fn(|cx| Poll::Ready(cx.waker().clone())).await;
        let request = Reserve {
            usage: sent(&estimate),
            task: Some(run.task.task),
            fence: Some(run.task.fence),
            patient: true,
            wait_ms: Some(WAIT_MS),
            within: run.with(|state| around(&state.reserving, &path, &waker)),
            ..Default::default()
        };
        let step = self.clone();
        // If the caller is dropped, a hold that comes later is freed.
        let granted = tokio::spawn(async move {
            let hold = wait_for_hold(&step.run().space, request).await?;
            step.run().with(|state| {
                state.has_reserved = true;
                state.reserving.push(Open { hold, path, waker });
            });
            Ok::<_, Failure>(Reservation { step, hold, is_settled: false, estimate: FinishUsage::default() })
        });
        let mut reservation = match granted.await? {
            Err(failure) if failure.is_fatal => return Err(self.refused(failure, &estimate).await),
            granted => granted?,
        };
        reservation.estimate = estimate;
        Ok(reservation)
    }

    /// Ends the run if an earlier one has paid this estimate without a record: the program would not undo that work.
    async fn refused(&self, failure: Failure, estimate: &FinishUsage) -> Failure {
        let (run, name, why) = (self.run(), &self.key.name, &failure.reason);
        if run.with(|state| state.has_reserved || state.resumed_at < Some(self.seen)) {
            return failure;
        }
        let lost = match self.unrecorded().await {
            Ok(lost) => lost,
            Err(error) => return run.end_with(Failure::of_node(error)).await,
        };
        let text = format!(
            "`{name}` may have had its effect before an interruption, and its repeat gets no money ({why})"
        );
        let amounts = [estimate.tokens, estimate.cost, estimate.seconds, estimate.calls];
        if amounts.iter().zip(lost).any(|(amount, lost)| (1..=lost).contains(&amount.unwrap_or(0))) {
            return run.abort(format!("{text}; raise the budget and retry the task")).await;
        }
        if lost != [0; 4] {
            run.change(|state| state.warning = Some(format!("{text}; check whether you must undo it")));
        }
        failure
    }

    /// For each counter, what the task has used beyond the records of its steps.
    async fn unrecorded(&self) -> Result<[u64; 4], Error> {
        let sums = |it: ShowUsage| [it.tokens, it.cost, it.seconds, it.calls].map(Option::unwrap_or_default);
        let (run, limit) = (self.run(), Some(1));
        let own =
            run.space.send(&Tree { task: run.task.task, limit, ..Default::default() }).await?.tasks.pop();
        let mut rest = own.and_then(|own| own.usage).map(sums).unwrap_or_default();
        let steps = run.read(None, None).await?.0.into_iter().filter(|record| record.kind == "step");
        for used in steps.filter_map(|record| record.usage).map(sums) {
            rest = std::array::from_fn(|n| rest[n].saturating_sub(used[n]));
        }
        Ok(rest)
    }
}

impl Reservation {
    /// Reports what the call has used.
    pub async fn settle(mut self, usage: FinishUsage) -> Result<(), Failure> {
        let settle = Settle { usage: sent(&usage), hold: Some(self.hold), ..Default::default() };
        self.estimate = usage.clone();
        self.step.run().space.send(&settle).await?;
        self.is_settled = true;
        self.step.settled(usage);
        Ok(())
    }
}

impl Drop for Reservation {
    fn drop(&mut self) {
        let run = self.step.run();
        run.with(|state| state.reserving.retain(|open| open.hold != self.hold));
        if let (false, Ok(runtime)) = (self.is_settled, tokio::runtime::Handle::try_current()) {
            let settle = Settle {
                usage: sent(&self.estimate),
                hold: Some(self.hold),
                estimated: true,
                ..Default::default()
            };
            let space = run.space.clone();
            // Otherwise the end of the lease does the same.
            runtime.spawn(async move { drop(space.send(&settle).await) });
        }
    }
}
