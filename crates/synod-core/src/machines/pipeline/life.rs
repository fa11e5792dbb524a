//! State transitions. Every transition of a job goes through `shift`, every end of an item through `end`.

use super::*;
use crate::backoff;
use crate::machines::{forget_at, let_go};

/// How many unfinished attempts are kept for a job: the newest ones.
const ATTEMPTS_MAX: usize = 20;

impl Pipelines {
    /// Moves a job to another state and updates every index and count.
    pub(super) fn shift(&mut self, job: Serial, to: JobState, now: Millis) {
        let Some(row) = self.tables.jobs.edit(job) else { return };
        let (from, item, stage) = (row.state, row.item, row.stage);
        row.state = to;
        row.at = now;
        if to == JobState::Ready && row.ready == Millis(0) {
            row.ready = now;
        }
        match from {
            JobState::Ready => drop(self.tables.ready.del((stage, item, job))),
            JobState::Waiting => drop(self.tables.timers.del(job)),
            // A waiting request may take the free slot.
            JobState::Leased => drop(self.tables.touched.put(stage)),
            _ => {}
        }
        if to == JobState::Ready {
            self.tables.ready.put((stage, item, job));
            self.tables.touched.put(stage);
        }
        if from == JobState::Leased || !to.open() {
            self.clear_suspect(job);
        }
        self.tally_jobs(stage, |tally| {
            tally.counts[from as usize] -= 1;
            tally.counts[to as usize] += 1;
        });
        let dead = |state: JobState| (state == JobState::Dead) as u32;
        if let Some(row) = self.tables.items.edit(item) {
            row.open = row.open + to.open() as u32 - from.open() as u32;
            row.dead = row.dead + dead(to) - dead(from);
        }
    }

    pub(super) fn tally_jobs(&mut self, stage: Serial, change: impl FnOnce(&mut Tally<8>)) {
        if let Some(tally) = self.tables.job_tallies.edit(stage) {
            change(tally);
        }
    }

    pub(super) fn tally_items(&mut self, pipeline: Serial, change: impl FnOnce(&mut Tally<5>)) {
        if let Some(tally) = self.tables.item_tallies.edit(pipeline) {
            change(tally);
        }
    }

    /// Serves the waiting requests of all stages of a pipeline when the request ends.
    pub(super) fn touch_all(&mut self, pipeline: Serial) {
        let stages: Vec<Serial> = self.stages_of(pipeline).map(|(_, stage)| stage).collect();
        for stage in stages {
            self.tables.touched.put(stage);
        }
    }

    /// Remembers the holder of a lease that is taken away.
    pub(super) fn lose_lease(&mut self, job: Serial, settings: &Settings) {
        let lease = self.tables.leases.get(job).filter(|_| settings.rules().limits_fleets());
        if let Some(&LeaseRow { fence, agent, .. }) = lease {
            self.tables.lost.put((job, Serial(fence.0), agent));
        }
    }

    /// Deletes a job's lease.
    pub(super) fn end_lease(&mut self, job: Serial) {
        let Some(agent) = self.tables.leases.get(job).map(|lease| lease.agent) else { return };
        self.tables.held.del((agent, job));
        self.add_load(agent, -1);
        self.tables.leases.del(job);
        self.tables.timers.del(job);
    }

    /// Releases a leased job; the attempt does not count.
    pub(super) fn put_back(&mut self, job: Serial, now: Millis, out: &mut Out) {
        if let Some(row) = self.tables.jobs.edit(job) {
            row.attempts = row.attempts.saturating_sub(1);
        }
        self.end_lease(job);
        self.shift(job, JobState::Ready, now);
        out.event(&JobReleased { job });
    }

    /// Ends the lease of a holder that did not finish in time.
    pub(super) fn expire(
        &mut self,
        job: Serial,
        why: &'static str,
        now: Millis,
        settings: &Settings,
        out: &mut Out,
    ) {
        let reason = match why {
            "lease" => crate::reasons::LEASE,
            "timeout" => "the attempt took longer than its timeout",
            _ => "the holder's session ended",
        };
        self.note_attempt(job, reason, now);
        self.lose_lease(job, settings);
        self.end_lease(job);
        let state = self.try_again(job, false, None, now, settings);
        if let Some(&row) = self.tables.jobs.get(job).filter(|_| state.open() && why != "timeout")
            && settings.rules().isolates_lost_messages()
        {
            let left = self.attempts_left(&row, settings);
            self.tables.suspects.suspect(job, row.attempts.into(), left);
        }
        let agent = self.tables.holders.get(job).map_or("", |name| name);
        out.event(&JobExpired { job, agent, state, why });
        if state == JobState::Dead {
            self.handle_dead(job, now, settings, out);
        }
    }

    fn attempts_left(&self, row: &JobRow, settings: &Settings) -> u64 {
        let own = self.tables.stages.get(row.stage).and_then(|stage| stage.attempts_max);
        own.map_or(settings.attempts_max, u64::from).saturating_sub(row.attempts.into())
    }

    /// After an unfinished attempt, the job waits, becomes ready or dies.
    pub(super) fn try_again(
        &mut self,
        job: Serial,
        fatal: bool,
        pause_ms: Option<u64>,
        now: Millis,
        settings: &Settings,
    ) -> JobState {
        let Some(row) = self.tables.jobs.get(job).copied() else { return JobState::Dead };
        let stage = self.tables.stages.get(row.stage);
        if fatal || self.attempts_left(&row, settings) == 0 {
            self.shift(job, JobState::Dead, now);
            return JobState::Dead;
        }
        let first = stage.and_then(|stage| stage.backoff_ms).unwrap_or(settings.backoff_ms);
        let pause = pause_ms.unwrap_or(backoff::pause(first, row.attempts as u32, settings.backoff_max_ms));
        if pause == 0 {
            self.shift(job, JobState::Ready, now);
            return JobState::Ready;
        }
        self.shift(job, JobState::Waiting, now);
        if let Some(row) = self.tables.jobs.edit(job) {
            row.at = now.plus(pause);
        }
        self.tables.timers.set(job, now.plus(pause));
        JobState::Waiting
    }

    /// Handles a new dead letter as `on_dead` of its stage says.
    pub(super) fn handle_dead(&mut self, job: Serial, now: Millis, settings: &Settings, out: &mut Out) {
        let Some(row) = self.tables.jobs.get(job).copied() else { return };
        let stage = self.tables.stages.get(row.stage);
        match stage.map_or(OnDead::Wait, StageRow::on_dead) {
            OnDead::Wait => drop(self.update_item(row.item, now, settings, out)),
            OnDead::Skip => drop(self.skip_dead(job, now, settings, out)),
            OnDead::Fail => {
                let reason = format!("job {job} of stage `{}` is dead", self.stage_name(row.stage));
                self.cancel_item(row.item, ItemState::Failed, &reason, now, settings, out);
            }
        }
    }

    /// Skips a dead letter: its item continues without it.
    pub(super) fn skip_dead(
        &mut self,
        job: Serial,
        now: Millis,
        settings: &Settings,
        out: &mut Out,
    ) -> ItemState {
        let Some(row) = self.tables.jobs.edit(job) else { return ItemState::Running };
        row.passed = true;
        let item = row.item;
        if let Some(row) = self.tables.items.edit(item) {
            row.dead -= 1;
        }
        out.event(&JobPassed { job });
        self.release_inputs(job);
        self.pass_outputs(job, None, now, out);
        self.update_item(item, now, settings, out)
    }

    /// Updates the state of an item after a change of one of its jobs.
    pub(super) fn update_item(
        &mut self,
        item: Serial,
        now: Millis,
        settings: &Settings,
        out: &mut Out,
    ) -> ItemState {
        let Some(row) = self.tables.items.get(item) else { return ItemState::Done };
        let state = match (row.state, row.open, row.dead) {
            (state, _, _) if state.ended() => return state,
            (_, 0, 0) => ItemState::Done,
            (_, 0, _) => ItemState::Stalled,
            _ => ItemState::Running,
        };
        if state == row.state {
            return state;
        }
        match state {
            ItemState::Done => self.end(item, state, "", now, settings, out),
            _ => self.set_state(item, state, now),
        }
        if state == ItemState::Stalled {
            out.event(&ItemStalled { item });
        }
        state
    }

    /// Sets the state of an item.
    pub(super) fn set_state(&mut self, item: Serial, to: ItemState, now: Millis) {
        let Some(row) = self.tables.items.edit(item) else { return };
        let (from, was, pipeline) = (row.state, row.at, row.pipeline);
        (row.state, row.at) = (to, now);
        if from.ended() {
            self.tables.ended.del((pipeline, was, item));
        }
        if to.ended() {
            self.tables.ended.put((pipeline, now, item));
        }
        if let Some(kept) = self.tables.kept.edit(pipeline) {
            *kept = *kept + to.ended() as u64 - from.ended() as u64;
        }
        self.tally_items(pipeline, |tally| {
            tally.counts[from as usize] -= 1;
            tally.counts[to as usize] += 1;
        });
    }

    fn end(
        &mut self,
        item: Serial,
        state: ItemState,
        reason: &str,
        now: Millis,
        settings: &Settings,
        out: &mut Out,
    ) {
        self.set_state(item, state, now);
        out.event(&ItemEnded { item, state, reason });
        let Some(pipeline) = self.tables.items.get(item).map(|row| row.pipeline) else { return };
        if self.tables.kept.get(pipeline).is_some_and(|kept| *kept > settings.item_keep_max) {
            self.forget_oldest(pipeline);
        }
        if self.tables.keep.get(pipeline).is_none() && settings.item_keep_ms < crate::ids::NUMBER_MAX {
            self.tables.keep.set(pipeline, forget_at(now, settings.item_keep_ms, settings));
        }
    }

    /// Ends an item early: its unfinished jobs are cancelled.
    pub(super) fn cancel_item(
        &mut self,
        item: Serial,
        state: ItemState,
        reason: &str,
        now: Millis,
        settings: &Settings,
        out: &mut Out,
    ) {
        let jobs: Vec<Serial> = self.jobs_of(item).collect();
        for job in jobs {
            let Some(row) = self.tables.jobs.get(job) else { continue };
            if !row.state.open() && row.state != JobState::Gathering {
                continue;
            }
            if row.state == JobState::Leased {
                self.note_attempt(job, &format!("called off: {reason}"), now);
                self.lose_lease(job, settings);
                self.end_lease(job);
            }
            self.shift(job, JobState::Cancelled, now);
        }
        self.end(item, state, reason, now, settings, out);
    }

    /// Records why an attempt did not finish.
    pub(super) fn note_attempt(&mut self, job: Serial, reason: &str, now: Millis) {
        let (Some(row), Some(lease)) = (self.tables.jobs.get(job), self.tables.leases.get(job)) else {
            return;
        };
        let agent = self.tables.holders.get(job).cloned().unwrap_or_default();
        let tried = PastAttempt { attempt: row.attempts as u32, agent, at: now, reason: reason.into() };
        self.tables.past_attempts.put((job, lease.fence), tried);
        let all = self.tables.past_attempts.under(job).map(|(key, _)| *key);
        let all: Vec<(Serial, Fence)> = all.collect();
        if all.len() > ATTEMPTS_MAX {
            self.tables.past_attempts.del(&all[0]);
        }
    }

    /// Deletes the oldest ended item of a pipeline; returns its number of jobs.
    pub(super) fn forget_oldest(&mut self, pipeline: Serial) -> Option<u64> {
        let (_, at, item) = self.tables.ended.under(pipeline).next()?;
        self.tables.ended.del((pipeline, at, item));
        if let Some(kept) = self.tables.kept.edit(pipeline) {
            *kept -= 1;
        }
        Some(self.forget(item))
    }

    /// Deletes an ended item and all its data. Counts stay.
    fn forget(&mut self, item: Serial) -> u64 {
        let jobs: Vec<Serial> = self.jobs_of(item).collect();
        for &job in &jobs {
            let Some(row) = self.tables.jobs.get(job).copied() else { continue };
            self.release_inputs(job);
            self.drop_outputs(job);
            self.tables.past_attempts.del_under(job);
            self.tables.spots.del(&(row.spot, row.node));
            self.tables.jobs_of.del((item, job));
            self.tables.holders.del(job);
            self.tables.lost.del_under(job);
            self.tables.jobs.del(job);
            self.tables.suspects.del(job);
        }
        let_go(&mut self.tables.bodies, &mut self.tables.bytes, item);
        if let Some(row) = self.tables.items.get(item) {
            let (pipeline, version) = (row.pipeline, row.version);
            self.tables.items.del(item);
            if let Some(users) = self.tables.users.edit(&(pipeline, version)) {
                *users -= 1;
            }
            self.drop_unused(pipeline, version);
        }
        jobs.len() as u64
    }
}
