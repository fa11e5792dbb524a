//! State transitions of tasks. Every transition goes through `shift`.

use super::rows::{LeaseRow, PastAttempt, TaskRow};
use super::*;
use crate::backoff;
use crate::machines::{forget_at, let_go};

/// How many unfinished attempts are kept for a task: the newest ones.
const TRIED_MAX: u32 = 20;

impl Queues {
    /// Adds a new task and makes it ready if nothing delays it.
    pub(super) fn enter(&mut self, task: Serial, row: TaskRow, now: Millis, out: &mut Out) -> State {
        // Most tasks have nothing to wait for and never enter the list of waiting ones.
        let is_held = || self.is_held_back(task) || self.tables.repeats.has(task);
        if row.at <= now && !self.tables.extras.has(task) && !is_held() {
            self.tables.ready.put(Place::new(row.queue, row.capability, row.rank(task)));
            self.touch(row.queue, row.capability);
            self.tables.tasks.put(task, TaskRow { state: State::Ready, ..row });
            self.tally(row.queue, |tally| {
                tally.pushed += 1;
                tally.counts[State::Ready as usize] += 1;
            });
            return State::Ready;
        }
        self.tables.tasks.put(task, row);
        self.tables.waiting.put((row.queue, task));
        self.tally(row.queue, |tally| {
            tally.pushed += 1;
            tally.counts[State::Waiting as usize] += 1;
        });
        self.advance(task, now, out)
    }

    /// Makes a waiting task ready if its dependencies are done, its delay is over and its concurrency key has a free slot.
    pub(super) fn advance(&mut self, task: Serial, now: Millis, out: &mut Out) -> State {
        let Some(row) = self.tables.tasks.get(task).copied() else { return State::Waiting };
        if self.tables.repeats.has(task) || self.stays_suspended(task, now) {
            return State::Waiting;
        }
        let extra = self.tables.extras.get(task);
        if extra.is_some_and(|extra| !extra.after.is_empty() || self.blocked_by(task, WHOLE).is_some()) {
            return State::Waiting;
        }
        if row.at > now {
            self.tables.timers.set(task, row.at);
            return State::Waiting;
        }
        if self.is_held_back(task) {
            self.ask_for_more(task, out);
            return State::Waiting;
        }
        if let Some(key) = extra.and_then(|extra| extra.concurrency.clone()) {
            let slots = self.tables.slots.edit(&(row.queue, key)).expect("a key in use has slots");
            if slots.running >= slots.max {
                let id = slots.id;
                self.tables.line.put((id, row.rank(task)));
                return State::Waiting;
            }
            slots.running += 1;
        }
        self.shift(task, State::Ready, now, out);
        State::Ready
    }

    /// Moves a task to another state and updates every index. Slots are taken in `advance` and freed here.
    pub(super) fn shift(&mut self, task: Serial, to: State, now: Millis, out: &mut Out) {
        let to = match to {
            State::Ready if self.is_held_back(task) => {
                self.ask_for_more(task, out);
                State::Waiting
            }
            to => to,
        };
        let Some(row) = self.tables.tasks.edit(task) else { return };
        let from = row.state;
        row.state = to;
        let before = *row;
        row.at = now;
        let (queue, capability, rank) = (before.queue, before.capability, before.rank(task));
        match from {
            State::Ready => self.drop_out(Place::new(queue, capability, rank)),
            State::Waiting => {
                self.tables.waiting.del((queue, task));
                self.tables.timers.del(task);
                self.end_waits(task);
            }
            State::Parked => self.end_waits(task),
            state if state.ended() => {
                self.tables.ended.del((queue, before.at, task));
            }
            _ => {}
        }
        match to {
            State::Ready => self.line_up(Place::new(queue, capability, rank)),
            State::Waiting => drop(self.tables.waiting.put((queue, task))),
            state if state.ended() => drop(self.tables.ended.put((queue, now, task))),
            _ => {}
        }
        self.tally(queue, |tally| {
            tally.counts[from as usize] -= 1;
            tally.counts[to as usize] += 1;
            tally.kept += to.ended() as u64;
            tally.kept -= from.ended() as u64;
        });
        if from.ended() != to.ended() {
            if to.ended() && self.tables.repeats.del(task) {
                self.with_extra(task, |extra| extra.was_held = true);
            }
            self.count_open(task, if to.ended() { -1 } else { 1 });
            if to.ended() && !self.tables.spent.is_empty() {
                // The question about its budget may be needless now.
                out.starved.push(task);
            }
        }
        if !self.tables.calls.is_empty() {
            self.follow_call(task, queue, to, now, out);
        }
        if !self.tables.beginners.is_empty() {
            self.follow_begun(task, to);
        }
        if !self.tables.suspects.is_empty() && (from == State::Leased || to.ended()) {
            self.clear_suspect(task);
        }
        self.recount(task, queue);
        let goes_on = || matches!(to, State::Done | State::Parked) || self.tables.awaits.has(task);
        if to == State::Cancelled || from == State::Leased && !goes_on() {
            self.abandon(task, out);
        }
        let runs = |state| matches!(state, State::Ready | State::Leased);
        if from == State::Waiting || (runs(from) && !runs(to)) {
            self.free_slot(task, &before, runs(from), now, out);
        }
    }

    /// Notes that a ready task may match waiting claims.
    pub(super) fn touch(&mut self, queue: u32, capability: u32) {
        if self.tables.lines.first(Place::first(queue, capability), Place::last(queue, capability)).is_some()
        {
            self.tables.touched.put((queue, capability));
        }
    }

    /// Stops waiting for a slot, or gives the slot to the next task.
    fn free_slot(&mut self, task: Serial, row: &TaskRow, ran: bool, now: Millis, out: &mut Out) {
        let Some(key) = self.tables.extras.get(task).and_then(|extra| extra.concurrency.clone()) else {
            return;
        };
        let place = (row.queue, key);
        let Some(slots) = self.tables.slots.get(&place) else { return };
        let id = slots.id;
        if !ran {
            self.tables.line.del((id, row.rank(task)));
            return;
        }
        if let Some(slots) = self.tables.slots.edit(&place) {
            slots.running -= 1;
        }
        self.fill_slots(&place, now, out);
    }

    /// Gives free slots to waiting tasks, by priority and age.
    pub(super) fn fill_slots(&mut self, place: &(u32, Box<str>), now: Millis, out: &mut Out) {
        while let Some(slots) = self.tables.slots.get(place)
            && slots.running < slots.max
        {
            let first = self.tables.line.first_under(slots.id);
            let Some((id, rank)) = first else { return };
            self.tables.line.del((id, rank));
            let next = super::rows::of_rank(rank);
            if self.advance(next, now, out) == State::Ready {
                out.event(&TaskReady { task: next });
            }
        }
    }

    pub(super) fn tally(&mut self, queue: u32, change: impl FnOnce(&mut super::rows::Tally)) {
        if let Some(tally) = self.tables.tallies.edit(Serial(queue as u64)) {
            change(tally);
        }
    }

    /// Remembers the holder of a lease that is taken away.
    pub(super) fn lose_lease(&mut self, task: Serial, settings: &Settings) {
        let lease = self.tables.leases.get(task).filter(|_| settings.rules().limits_fleets());
        if let Some(&LeaseRow { fence, agent, .. }) = lease {
            self.tables.lost.put((task, Serial(fence.0), agent));
        }
    }

    /// Deletes a task's lease.
    pub(super) fn end_lease(&mut self, task: Serial) {
        if let Some(lease) = self.tables.leases.get(task) {
            let agent = lease.agent;
            if lease.has_holds {
                self.tables.ended_leases.put(Serial(lease.fence.0));
            }
            if lease.is_overdue {
                self.tables.deadlines.set(task, lease.since);
            }
            self.tables.held.del((agent, task));
            self.add_load(agent, -1);
            self.tables.leases.del(task);
            self.tables.timers.del(task);
        }
    }

    /// Sets a task's timer to the next deadline of its lease.
    pub(super) fn arm_lease(&mut self, task: Serial, lease: &LeaseRow, stuck_limits: StuckLimits) {
        let stuck = stuck_limits.next(lease);
        let at =
            [Some(lease.until), lease.timeout_at, stuck].into_iter().flatten().min().unwrap_or(lease.until);
        self.tables.timers.set(task, at);
    }

    /// Releases a leased task; the attempt does not count.
    pub(super) fn put_back(&mut self, task: Serial, now: Millis, out: &mut Out) {
        self.uncount_attempt(task);
        self.end_lease(task);
        self.shift(task, State::Ready, now, out);
        out.event(&TaskReleased { task });
    }

    pub(super) fn uncount_attempt(&mut self, task: Serial) {
        if let Some(row) = self.tables.tasks.edit(task) {
            row.attempts = row.attempts.saturating_sub(1);
        }
    }

    pub(super) fn is_last_attempt(&self, task: Serial, settings: &Settings) -> bool {
        self.attempts_left(task, settings) == 0
    }

    pub(super) fn attempts_left(&self, task: Serial, settings: &Settings) -> u16 {
        let Some(row) = self.tables.tasks.get(task) else { return 0 };
        let is_capped = u64::from(row.attempts_max) != settings.attempts_max
            || row.attempts == u16::MAX
            || self.tables.extras.get(task).is_some_and(|extra| extra.is_capped);
        let forgiven = self.tables.courses.get(task).filter(|_| !is_capped).map_or(0, |it| it.forgiven);
        row.attempts_max.saturating_sub(row.attempts.saturating_sub(forgiven))
    }

    /// After an unfinished attempt, the task waits, becomes ready or dies.
    pub(super) fn try_again(
        &mut self,
        task: Serial,
        fatal: bool,
        pause_ms: Option<u64>,
        now: Millis,
        settings: &Settings,
        out: &mut Out,
    ) -> State {
        let Some(row) = self.tables.tasks.get(task).copied() else { return State::Dead };
        let in_a_row = row.attempts.saturating_sub(self.tables.courses.get(task).map_or(0, |it| it.forgiven));
        let first =
            self.tables.extras.get(task).and_then(|extra| extra.backoff_ms).unwrap_or(settings.backoff_ms);
        let pause = pause_ms.unwrap_or(backoff::pause(first, in_a_row.into(), settings.backoff_max_ms));
        let next = (!self.is_last_attempt(task, settings)).then(|| now.plus(pause));
        let takes_cancel = !fatal && row.attempts_max > 1 && self.stop_repeats(task, next);
        if !takes_cancel && (fatal || next.is_none()) {
            self.drop_question(task);
            self.end(task, State::Dead, now, settings, out);
            return State::Dead;
        }
        if takes_cancel || pause == 0 {
            self.shift(task, State::Ready, now, out);
            return self.tables.tasks.get(task).map_or(State::Ready, |row| row.state);
        }
        self.shift(task, State::Waiting, now, out);
        if let Some(row) = self.tables.tasks.edit(task) {
            row.at = now.plus(pause);
        }
        self.advance(task, now, out)
    }

    /// Records why an attempt did not finish.
    pub(super) fn note_attempt(&mut self, task: Serial, reason: &str, now: Millis) {
        let (Some(row), Some(lease)) = (self.tables.tasks.get(task), self.tables.leases.get(task)) else {
            return;
        };
        let (attempt, agent, fence) = (row.attempts as u32, lease.agent, lease.fence);
        self.forget_beginner(task);
        self.tables
            .past_attempts
            .put((task, fence), PastAttempt { attempt, agent, at: now, reason: reason.into() });
        let oldest = self.tables.past_attempts.under(task).next().map(|(key, _)| *key);
        if self.tables.past_attempts.under(task).count() as u32 > TRIED_MAX
            && let Some(oldest) = oldest
        {
            self.tables.past_attempts.del(&oldest);
        }
    }

    /// Ends a task. Tasks that depend on it go on waiting.
    pub(super) fn end(
        &mut self,
        task: Serial,
        state: State,
        now: Millis,
        settings: &Settings,
        out: &mut Out,
    ) {
        self.shift(task, state, now, out);
        self.end_in_tree(task, state, now, out);
        self.tables.winding_up.del(task);
        self.tables.deadlines.del(task);
        if self.is_cancelling(task) {
            if state != State::Dead {
                self.move_cancel(task, CancelEvent::Settle);
            }
            self.with_course(task, |course| course.has_waited = false);
        }
        if !self.tables.turns.is_empty() {
            self.lose_turns(task, state, now, settings.rules(), out);
        }
        let Some(row) = self.tables.tasks.get(task) else { return };
        let queue = row.queue;
        if let Some(extra) = self.tables.extras.get(task) {
            let (unique, concurrency) = (extra.unique.clone(), extra.concurrency.clone());
            if extra.is_watched {
                out.react(Reaction::TaskEnded { task });
            }
            if let Some(key) = unique {
                self.end_unique(task, KeptUnique { queue, key, state }, now);
            }
            if let Some(key) = concurrency {
                self.release_concurrency_key(queue, key);
            }
        }
        if settings.rules().seals_runs() {
            self.begin_sealing(task);
            self.recount(task, queue);
        }
        let kept = self.tables.tallies.get(Serial(queue as u64)).map_or(0, |tally| tally.kept);
        if kept > self.kept_max(settings) {
            // The many tasks of one caller must not displace the results of others.
            let own =
                self.deletable(self.crowding(task, queue, kept).filter(|it| !self.tables.pinned.has(*it)));
            match own {
                Some(own) => self.let_expire(own, settings),
                None => drop(self.forget_oldest(queue, settings)),
            }
        }
        if self.tables.keep.get(Serial(queue as u64)).is_none()
            && settings.task_keep_ms < crate::ids::NUMBER_MAX
        {
            self.tables.keep.set(Serial(queue as u64), forget_at(now, settings.task_keep_ms, settings));
        }
    }

    fn release_concurrency_key(&mut self, queue: u32, key: Box<str>) {
        let place = (queue, key);
        let Some(slots) = self.tables.slots.edit(&place) else { return };
        slots.users -= 1;
        if slots.users == 0 {
            self.tables.slots.del(&place);
        }
    }

    /// Deletes the oldest ended task of a queue that no other task depends on.
    pub(super) fn forget_oldest(&mut self, queue: u32, settings: &Settings) -> bool {
        let oldest = self.deletable(self.tables.ended.under(queue).map(|(.., task)| task));
        oldest.map(|task| self.let_expire(task, settings)).is_some()
    }

    fn deletable(&self, ended: impl Iterator<Item = Serial>) -> Option<Serial> {
        // Few ended tasks still have dependents; the limit bounds the cost.
        ended
            .take(64)
            .find(|task| self.tables.extras.get(*task).is_none_or(|it| it.dependents.unwrap_or(0) == 0))
    }

    fn let_expire(&mut self, task: Serial, settings: &Settings) {
        if !(settings.rules().keeps_what_runs_need() && self.pin(task)) {
            self.forget(task);
        }
    }

    /// Deletes an ended task and all its data. Counts stay.
    pub(super) fn forget(&mut self, task: Serial) {
        let Some(row) = self.tables.tasks.get(task).copied() else { return };
        self.tables.ended.del((row.queue, row.at, task));
        self.tables.tasks.del(task);
        self.tally(row.queue, |tally| tally.kept -= 1);
        for dependency in self.tables.extras.get(task).map(|extra| extra.after.clone()).unwrap_or_default() {
            self.tables.dependents.del((dependency, task));
            self.with_extra(dependency, |extra| {
                extra.dependents = extra.dependents.map(|n| n.saturating_sub(1))
            });
        }
        self.drop_details(task);
        self.forget_origin(task);
        self.forget_run(task);
        self.forget_repeats(task);
        self.forget_replies(task);
        self.forget_call(task, row.queue);
        self.recount(task, row.queue);
        self.tables.extras.del(task);
        self.tables.doers.del(task);
        self.tables.past_attempts.del_under(task);
        let Tables { bodies, results, notes, answers, bytes, .. } = &mut self.tables;
        for of in [bodies, results, notes, answers] {
            let_go(of, bytes, task);
        }
    }
}
