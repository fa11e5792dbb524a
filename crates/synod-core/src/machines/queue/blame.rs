//! Whose fault a failure is: that of the task, of its worker (see [`Breakers`]), or of a service that is down.

use super::rows::of_rank;
use super::*;
use crate::machines::{LOOKS_MAX, Mishap, first_fresh};
use crate::refusal;
use std::collections::BTreeSet;

/// The longest pause between two attempts during an outage.
const OUTAGE_PAUSE_MS: u64 = 30_000;

impl Queues {
    /// Counts the failure of a leased task against its holder.
    pub(super) fn count_failure(&mut self, task: Serial, now: Millis, settings: &Settings, out: &mut Out) {
        let (Some(&row), Some(&LeaseRow { agent, .. })) =
            (self.tables.tasks.get(task), self.tables.leases.get(task))
        else {
            return;
        };
        let (name, has_peer) =
            (self.worker_name(agent).to_owned(), self.has_peer(row.queue, row.capability, agent));
        // The attempts of an outage do not count, but only the first of them is news.
        let is_known =
            self.tables.courses.get(task).and_then(|course| course.outage).is_some_and(|since| since < now);
        let mishap = Mishap {
            name: &name,
            is_first: row.attempts <= 1 && !is_known,
            capability: Some(row.capability),
            has_peer,
        };
        if let Some(until) =
            self.tables.breakers.count((Serial(row.queue.into()), agent), &mishap, now, settings)
        {
            out.event(&WorkerRested { agent: &name, until });
        }
    }

    /// Notes the claim that a failure belongs to. Older rules rest a worker after any failed claims in a row.
    pub(super) fn count_claim_failure(
        &mut self,
        agent: Serial,
        ticket: Index,
        now: Millis,
        settings: &Settings,
        out: &mut Out,
    ) {
        let Some(worker) = self.tables.workers.edit(agent).filter(|worker| worker.counted != ticket) else {
            return;
        };
        worker.counted = ticket;
        if settings.rules().compares_workers() {
            return;
        }
        worker.failures += 1;
        if worker.failures as u64 >= settings.failures_max && settings.rest_ms > 0 {
            worker.rested = now.plus(settings.rest_ms);
            out.event(&WorkerRested { agent: &worker.name, until: worker.rested });
        }
    }

    /// Resets a worker's count of failures after it finished a task, or made progress.
    pub(super) fn reset_failures(&mut self, task: Serial, agent: Serial) {
        if !self.tables.breakers.is_empty()
            && let Some(row) = self.tables.tasks.get(task)
        {
            self.tables.breakers.del(&(Serial(row.queue.into()), agent));
        }
        if self.tables.workers.get(agent).is_some_and(|worker| worker.failures > 0)
            && let Some(worker) = self.tables.workers.edit(agent)
        {
            (worker.failures, worker.rested) = (0, Millis(0));
        }
    }

    fn has_peer(&self, queue: u32, capability: u32, agent: Serial) -> bool {
        let Tables { lines, waiters, leases, tasks, breakers, .. } = &self.tables;
        let line =
            lines.range(Place::first(queue, capability)..=Place::last(queue, capability)).take(LOOKS_MAX);
        let waiting = line.filter_map(|place| Some(waiters.get(Serial(place.number()))?.agent));
        let is_alike =
            |task| tasks.get(task).is_some_and(|row| (row.queue, row.capability) == (queue, capability));
        let holding = leases.iter().take(4 * LOOKS_MAX).filter(|(task, _)| is_alike(*task));
        breakers.has_peer((Serial(queue.into()), agent), waiting.chain(holding.map(|(_, lease)| lease.agent)))
    }

    /// How many tasks its circuit breaker allows a worker.
    pub(super) fn allowance(&self, queue: u32, agent: Serial, now: Millis) -> Result<u32, Refusal> {
        self.tables.breakers.admit((Serial(queue.into()), agent), now, |streak| {
            self.has_peer(queue, streak.capability.unwrap_or(NO_CAPABILITY), agent)
        })
    }

    /// Refuses a worker that rests under older rules.
    pub(super) fn check_rest(&self, agent: Serial, now: Millis) -> Result<(), Refusal> {
        let Some(worker) = self.tables.workers.get(agent).filter(|worker| worker.rested > now) else {
            return Ok(());
        };
        let wait = worker.rested.since(now);
        Err(refusal::held(format!(
            "`{}` failed {} times in a row and cannot claim for a while; claim again in {} s",
            worker.name,
            worker.failures,
            wait.div_ceil(1000)
        ))
        .retry_after(wait))
    }

    pub(crate) fn failing_workers(&self, queue: &str, now: Millis, settings: &Settings) -> Vec<String> {
        let queue = self.tables.names.get(queue).copied().unwrap_or(0);
        self.tables.breakers.sentences(Serial(queue.into()), now, settings)
    }

    fn is_retry(&self, task: Serial) -> bool {
        let forgiven = || self.tables.courses.get(task).map_or(0, |course| course.forgiven);
        self.tables.tasks.get(task).is_some_and(|row| row.attempts > 0 && row.attempts > forgiven())
    }

    /// The task to grant in place of the first ready one: a retry is followed by fresh work of the same priority.
    pub(super) fn in_turn(&self, first: Place) -> Serial {
        let task = of_rank(first.number());
        if !self.tables.retried_last.has(Serial(first.queue().into())) || !self.is_retry(task) {
            return task;
        }
        let last = Place::new(first.queue(), first.capability(), first.number() | of_rank(u64::MAX).0);
        let is_fresh = |place: &Place| !self.is_retry(of_rank(place.number()));
        let in_lane = self.rate_key(task).and_then(|key| {
            let lane = self.tables.lanes.range((Box::from(key), first)..=(key.into(), last));
            first_fresh(lane.map(|((_, place), ())| *place), is_fresh)
        });
        let fresh = first_fresh(self.tables.ready.range(first..=last), is_fresh);
        of_rank(fresh.into_iter().chain(in_lane).min().unwrap_or(first).number())
    }

    /// A ready task itself, or the next one if it is a [suspect](crate::machines::Suspects) that this process must not get.
    pub(super) fn admitted(
        &self,
        task: Serial,
        capabilities: &[u32],
        (agent, process): (Serial, Option<u64>),
    ) -> Option<Serial> {
        let Tables { suspects, held, leases, ready, .. } = &self.tables;
        if !suspects.has(task) {
            return Some(task);
        }
        let is_own = |task: &Serial| leases.get(*task).is_some_and(|lease| lease.process == process);
        let held = held.under(agent).map(|(_, task)| task);
        let held: Vec<Serial> = held.filter(|task| suspects.has(*task)).filter(is_own).collect();
        let admits = |task| suspects.admits(task, held.iter().copied());
        if admits(task) {
            return Some(task);
        }
        let queue = self.tables.tasks.get(task)?.queue;
        let next = |need| {
            let line = ready.range(Place::first(queue, need)..=Place::last(queue, need));
            first_fresh(line.map(|place| place.number()), |rank| admits(of_rank(*rank)))
        };
        std::iter::once(NO_CAPABILITY).chain(capabilities.iter().copied()).filter_map(next).min().map(of_rank)
    }

    /// The waiting claim that is served next, if one may get a task of the line that begins with `ready`.
    pub(super) fn next_claim(&self, ready: Place) -> Option<Place> {
        let (queue, capability, task) = (ready.queue(), ready.capability(), of_rank(ready.number()));
        let is_able = |place: &Place| {
            let waiter = self.tables.waiters.get(Serial(place.number()));
            waiter.is_some_and(|it| self.admitted(task, &it.capabilities, (it.agent, it.process)).is_some())
        };
        let mut line =
            self.tables.lines.range(Place::first(queue, capability)..=Place::last(queue, capability));
        let first = line.find(is_able)?;
        Some(self.claim_of_beginner(ready).filter(is_able).unwrap_or(first))
    }

    /// A task is no suspect any more, so its worker may get one that had to wait.
    pub(super) fn clear_suspect(&mut self, task: Serial) {
        if self.tables.suspects.del(task) {
            let others = self.tables.suspects.iter().filter_map(|(other, _)| self.tables.tasks.get(other));
            let ready = others.filter(|row| row.state == State::Ready).map(|row| (row.queue, row.capability));
            for (queue, capability) in ready.collect::<BTreeSet<_>>() {
                self.touch(queue, capability);
            }
        }
    }

    /// Uncounts an attempt that has met an outage, and returns the pause: half of the outage so far.
    ///
    /// `None` if the attempt counts: the outage has lasted too long, or the task must not run twice.
    pub(super) fn wait_out(&mut self, task: Serial, now: Millis, settings: &Settings) -> Option<u64> {
        self.tables.tasks.get(task).filter(|row| row.attempts_max > 1)?;
        self.begin_course(task);
        let since = *self.tables.courses.edit(task)?.outage.get_or_insert(now);
        let first = self.tables.extras.get(task).and_then(|it| it.backoff_ms).unwrap_or(settings.backoff_ms);
        (now.since(since) < settings.outage_max_ms).then(|| {
            self.uncount_attempt(task);
            (now.since(since) / 2).min(OUTAGE_PAUSE_MS).max(first).max(100)
        })
    }
}
