//! Timers: ends of delays and leases, stuck holders, deletion of ended tasks.

use super::*;
use crate::machines::{forget_at, is_surplus};
use crate::reasons::{GONE, LEASE, SESSION, STUCK, TIMEOUT};

/// How often in a row a task goes on at once after its worker was killed.
const GONE_MAX: u16 = 3;

impl Queues {
    pub(super) fn fall_due_one(&mut self, task: Serial, now: Millis, settings: &Settings, out: &mut Out) {
        let Some(lease) = self.tables.leases.get(task).copied() else {
            self.tables.timers.del(task);
            let is_parked = self.tables.tasks.get(task).is_some_and(|row| row.state == State::Parked);
            if is_parked && self.tables.awaits.has(task) && !self.stays_suspended(task, now) {
                self.wake_up(task, now, out);
            } else if self.advance(task, now, out) == State::Ready {
                out.event(&TaskReady { task });
            }
            return;
        };
        if lease.until <= now {
            self.expire(task, "lease", now, settings, out);
        } else if lease.timeout_at.is_some_and(|at| at <= now) {
            self.expire(task, "timeout", now, settings, out);
        } else {
            self.find_stuck(task, lease, now, settings, out);
        }
    }

    /// The holder renewed its lease but reported no progress. It gets a notice first, and loses the task later if `stuck_requeue_ms` says so.
    fn find_stuck(
        &mut self,
        task: Serial,
        mut lease: rows::LeaseRow,
        now: Millis,
        settings: &Settings,
        out: &mut Out,
    ) {
        let stuck_limits = StuckLimits::of(settings);
        if self.has_waiting_call(task) {
            (lease.heard, lease.stuck) = (now, false);
            self.tables.leases.put(task, lease);
        }
        if stuck_limits.next(&lease).is_some_and(|at| at <= now) {
            if lease.stuck {
                return self.expire(task, "stuck", now, settings, out);
            }
            lease.stuck = true;
            self.tables.leases.put(task, lease);
            let name = self.worker_name(lease.agent);
            out.event(&TaskStuck { task, agent: name });
            if settings.stuck_nudge == 1 {
                let queue = self.queue_of(task).into();
                out.react(Reaction::Stuck {
                    agent: lease.agent,
                    name: name.into(),
                    queue,
                    task,
                    heard: lease.heard,
                });
            }
        }
        self.arm_lease(task, &lease, stuck_limits);
    }

    /// Ends the lease of a holder that did not finish in time.
    pub(super) fn expire(
        &mut self,
        task: Serial,
        why: &'static str,
        now: Millis,
        settings: &Settings,
        out: &mut Out,
    ) {
        let Some(lease) = self.tables.leases.get(task).copied() else { return };
        let reason = match why {
            "lease" => LEASE,
            "timeout" => TIMEOUT,
            "stuck" => STUCK,
            "gone" => GONE,
            _ => SESSION,
        };
        self.note_attempt(task, reason, now);
        self.count_expiry(task, &lease, now, settings, out);
        self.note_deserted(task);
        self.note_interruption(task);
        if matches!(why, "timeout" | "stuck") && self.is_last_attempt(task, settings) {
            self.linger(task, now);
        }
        self.lose_lease(task, settings);
        self.end_lease(task);
        // The next holder gets a whole grace period.
        if self.is_cancelling(task) {
            self.tables.deadlines.del(task);
        }
        // Only a task that keeps killing its workers backs off.
        let in_a_row = self
            .tables
            .tasks
            .get(task)
            .map_or(0, |row| row.attempts.saturating_sub(self.course(task).forgiven));
        let pause = (why == "gone" && in_a_row <= GONE_MAX).then_some(0);
        let state = self.try_again(task, false, pause, now, settings, out);
        if !state.ended() && !matches!(why, "timeout" | "stuck") && settings.rules().isolates_lost_messages()
        {
            let left = self.attempts_left(task, settings);
            self.tables.suspects.suspect(task, in_a_row.into(), left.into());
        }
        out.event(&TaskExpired { task, agent: self.worker_name(lease.agent), state, why });
    }

    /// Whether a lease of a task has expired since its newest step began.
    pub(super) fn was_interrupted(&self, task: Serial) -> bool {
        let since = self.steps_after(task, 0).next_back().map_or(Millis(0), |(_, row)| row.began);
        let mut past = self.tables.past_attempts.under(task);
        past.any(|(_, it)| it.at >= since && [LEASE, TIMEOUT, STUCK, GONE, SESSION].contains(&&*it.reason))
    }

    /// A process that dies loses all its leases. They count once, so that its successor with the same name need not rest.
    fn count_expiry(
        &mut self,
        task: Serial,
        lease: &LeaseRow,
        now: Millis,
        settings: &Settings,
        out: &mut Out,
    ) {
        let mut ticket = lease.ticket;
        if settings.rules().counts_a_crash_once() {
            if self.tables.workers.get(lease.agent).is_some_and(|worker| ticket <= worker.counted) {
                return;
            }
            let held =
                self.tables.held.under(lease.agent).filter_map(|(_, task)| self.tables.leases.get(task));
            ticket = held.fold(ticket, |newest, other| newest.max(other.ticket));
        }
        self.count_claim_failure(lease.agent, ticket, now, settings, out);
        self.count_failure(task, now, settings, out);
    }

    pub(super) fn forget_due(
        &mut self,
        queue: u32,
        now: Millis,
        settings: &Settings,
        budget: &mut u64,
        out: &mut Out,
    ) {
        let key = Serial(queue as u64);
        let mut forgotten = 0;
        let oldest = |own: &Self| own.tables.ended.under(queue).next();
        let mut next = None;
        while let Some((_, at, _)) = oldest(self) {
            let due = forget_at(at, settings.task_keep_ms, settings);
            let kept = self.tables.tallies.get(key).map_or(0, |tally| tally.kept);
            if due > now && !is_surplus(kept, self.kept_max(settings), settings) {
                next = Some(due);
                break;
            }
            if *budget == 0 {
                next = Some(now);
                break;
            }
            *budget -= 1;
            if !self.forget_oldest(queue, settings) {
                // Other tasks depend on the oldest ones: look again in a minute.
                next = Some(now.plus(60_000));
                break;
            }
            forgotten += 1;
        }
        self.tables.keep.set_or_del(key, next);
        if forgotten > 0 {
            out.event(&TasksForgotten { tasks: forgotten });
        }
    }
}
