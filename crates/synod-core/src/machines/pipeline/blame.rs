//! The [circuit breaker](Breakers) of each stage, the turns between its retries and fresh jobs, and its [suspects](Suspects).

use super::*;
use crate::machines::{LOOKS_MAX, Mishap, first_fresh};
use std::collections::BTreeSet;

impl Pipelines {
    pub(super) fn count_failure(&mut self, cx: &Context<'_>, job: Serial) {
        let Some(&JobRow { stage, attempts, .. }) = self.tables.jobs.get(job) else { return };
        let has_peer = self.has_peer(stage, cx.caller.agent);
        let mishap = Mishap { name: &cx.caller.name, is_first: attempts <= 1, capability: None, has_peer };
        self.tables.breakers.count((stage, cx.caller.agent), &mishap, cx.now(), cx.settings);
    }

    fn has_peer(&self, stage: Serial, agent: Serial) -> bool {
        let Tables { stages, lines, waiters, leases, jobs, breakers, .. } = &self.tables;
        let Some(&StageRow { pipeline, capability, .. }) = stages.get(stage) else { return false };
        let line =
            |source| lines.range((source, capability, Index(0))..=(source, capability, Index(u64::MAX)));
        let tickets = line(stage).chain(line(pipeline)).take(LOOKS_MAX);
        let waiting = tickets.filter_map(|(.., ticket)| Some(waiters.get(Serial(ticket.0))?.agent));
        let is_alike = |job| jobs.get(job).is_some_and(|row| row.stage == stage);
        let holding = leases.iter().take(4 * LOOKS_MAX).filter(|(job, _)| is_alike(*job));
        breakers.has_peer((stage, agent), waiting.chain(holding.map(|(_, lease)| lease.agent)))
    }

    /// How many jobs of a stage, or of any stage of a pipeline, a worker may take.
    pub(super) fn allowance(&self, source: Serial, agent: Serial, now: Millis) -> Result<u32, Refusal> {
        let admit = |stage| self.tables.breakers.admit((stage, agent), now, |_| self.has_peer(stage, agent));
        if self.tables.breakers.is_empty() || self.tables.stages.has(source) {
            return admit(source);
        }
        self.stages_of(source).try_fold(u32::MAX, |most, (_, stage)| Ok(most.min(admit(stage)?)))
    }

    /// The first ready (item, job) of a stage that is not kept apart from those that an agent holds.
    pub(super) fn first_for(&self, stage: Serial, agent: Serial) -> Option<(Serial, Serial)> {
        let Tables { suspects, held, ready, .. } = &self.tables;
        let first = self.first_ready(stage)?;
        if !suspects.has(first.1) {
            return Some(first);
        }
        let held: Vec<Serial> =
            held.under(agent).map(|(_, job)| job).filter(|job| suspects.has(*job)).collect();
        let line = ready.under(stage).map(|(_, item, job)| (item, job));
        first_fresh(line, |(_, job)| suspects.admits(*job, held.iter().copied()))
    }

    /// A job is no suspect any more, so its worker may get one that had to wait.
    pub(super) fn clear_suspect(&mut self, job: Serial) {
        if self.tables.suspects.del(job) {
            let others = self.tables.suspects.iter().filter_map(|(other, _)| self.tables.jobs.get(other));
            for stage in others.map(|row| row.stage).collect::<BTreeSet<_>>() {
                self.tables.touched.put(stage);
            }
        }
    }

    fn is_retry(&self, job: Serial) -> bool {
        self.tables.jobs.get(job).is_some_and(|row| row.attempts > 0)
    }

    /// The job to grant in place of the first ready one: a retry is followed by fresh work.
    pub(super) fn in_turn(&self, first: Serial) -> Serial {
        let stage =
            self.tables.jobs.get(first).map(|row| row.stage).filter(|it| self.tables.retried_last.has(*it));
        let line = |stage| {
            self.tables.ready.range((stage, Serial(0), Serial(0))..=(stage, Serial(u64::MAX), Serial(0)))
        };
        let fresh = stage.and_then(|stage| first_fresh(line(stage), |(.., job)| !self.is_retry(*job)));
        fresh.map_or(first, |(.., job)| job)
    }
}
