//! Cancels with a grace period, in which a task can compensate; and the deadline of a run.
//!
//! ```text
//!   cancel ─▶ requested ── its holder waits ──▶ children are cancelled ── they end ──▶ an outcome ── it ends · the grace ends ──▶ cancelled
//! ```
//!
//! The period is for the holder, so it begins again if it ends while the task waits for a worker, or while its worker is dead.
//! It also begins again after the children, which have periods of their own.
//! A task that dies or runs out of time keeps its cancel, and a retry continues the compensation.

use super::super::*;
use super::cancellation::CANCEL;
use super::cancellers::Canceller;

const UNHANDLED: &str =
    "its grace period ended before it had compensated; raise `cancel_grace`, and retry it";

/// The shortest rest of a grace period that stands still, which is also how often that is checked.
const REST_MS: u64 = 100;

impl Queues {
    /// Cancels a task, with a grace period if its holder has asked for one. True if the task goes on for now.
    pub(in super::super) fn cancel_gently(
        &mut self,
        task: Serial,
        reason: Option<&str>,
        now: Millis,
        settings: &Settings,
        out: &mut Out,
    ) -> bool {
        let Some(grace_ms) = self.course(task).grace_ms.filter(|_| self.matter(task).is_none()) else {
            self.cancel_one(task, reason, now, settings, out);
            return false;
        };
        if !self.is_cancelling(task) {
            self.move_cancel(task, CancelEvent::Request(reason.unwrap_or_default()));
            self.with_course(task, |course| course.has_passed_cancel = false);
            self.tables.deadlines.set(task, now.plus(grace_ms));
            self.announce(task);
            // A budget that is used up must not keep it from compensating.
            self.tables.winding_up.put(task);
            out.starved.extend(self.tables.waiting_calls.under(task).next().map(|_| task));
            out.event(&TaskProgressed { task });
            if matches!(
                self.tables.tasks.get(task).map(|row| row.state),
                Some(State::Waiting | State::Parked)
            ) {
                self.wake_up(task, now, out);
            }
            self.drop_question(task);
        }
        true
    }

    /// The same, but a task that waits passes the cancel on to its children at once: its workers may be busy.
    pub(in super::super) fn cancel_tree(
        &mut self,
        task: Serial,
        reason: Option<&str>,
        now: Millis,
        settings: &Settings,
        out: &mut Out,
    ) -> bool {
        // Its children are part of its compensation then.
        let has_got_it = self.cancel_step(task).is_some();
        let passes_on = !has_got_it && self.tables.awaits.get(task).is_some_and(|awaits| awaits.takes_cancel);
        let goes_on = self.cancel_gently(task, reason, now, settings, out);
        if goes_on && passes_on {
            self.cancel_children(task, now, settings, out);
        }
        goes_on
    }

    /// Ends a task now. If it or its children may have begun to compensate, a retry continues with that.
    pub(in super::super) fn cancel_at_once(
        &mut self,
        cx: &Context<'_>,
        task: Serial,
        reason: Option<&str>,
        out: &mut Out,
    ) {
        let has_begun = self.cancel_step(task).is_some() || self.tables.spawned.first_under(task).is_some();
        let kept = self.course(task).cancel.filter(|_| has_begun);
        self.cancel_one(task, reason, cx.now(), cx.settings, out);
        if let Some(reason) = kept {
            self.move_cancel(task, CancelEvent::Request(&reason));
        }
    }

    /// Lets a dead run keep its cancel, so that a retry compensates. It needs none if it or its parent has done so.
    pub(in super::super) fn cancel_dead(&mut self, cx: &Context<'_>, task: Serial, reason: Option<&str>) {
        let is_settled = || self.has_given_up(task) || self.gone_on_without(task).is_some();
        if self.has_grace(task) && !self.is_cancelling(task) && !self.is_own_child(cx, task) && !is_settled()
        {
            self.move_cancel(task, CancelEvent::Request(reason.unwrap_or_default()));
            // Its death has cancelled its children.
            self.with_course(task, |course| course.has_passed_cancel = true);
        }
    }

    /// Takes back the failures of children that a retry does not reopen. A run that has not acted on them would die again before its cancel.
    pub(super) fn put_cancel_first(&mut self, task: Serial) {
        if !(self.owes_cancel(task) && self.course(task).has_passed_cancel) {
            return;
        }
        let rows = || self.steps_after(task, 0);
        let seen = rows().map(|(number, row)| row.seen.unwrap_or(number)).max();
        let stays = |row: &StepRow| row.child().is_some() && row.has_failed() && !row.is_again();
        let failed = rows().filter(|(_, row)| stays(row) && row.order > seen);
        for number in failed.map(|(number, _)| number).collect::<Vec<_>>() {
            if let Some(row) = self.tables.steps.edit(&(task, number)) {
                row.order = None;
            }
        }
    }

    pub(super) fn note_underway(&mut self, task: Serial, is_underway: bool) {
        if self.tables.courses.get(task).is_some_and(|it| it.grace_ms.is_some()) {
            self.with_course(task, |course| course.is_underway = is_underway);
        }
    }

    /// Notes that a holder has lost or released a task, unless it has said that no step was running.
    pub(in super::super) fn note_interruption(&mut self, task: Serial) {
        let may_be_in_step = self.tables.courses.get(task).is_some_and(|it| it.is_renewed && it.is_underway);
        if may_be_in_step {
            self.with_course(task, |course| course.owes_repeat = true);
        }
    }

    /// The end of the grace period, if a new holder must begin no step.
    ///
    /// A step that was interrupted may have had its effect. So its next holder repeats it, and learns of the cancel from its record.
    pub(in super::super) fn cancel_at_claim(&mut self, task: Serial, now: Millis) -> Option<Millis> {
        let course = self.tables.courses.get(task)?;
        let (grace_ms, was_underway) = (course.grace_ms?, course.is_underway);
        let is_first = !was_underway && self.owes_cancel(task);
        if self.is_cancelling(task) && (is_first || self.tables.deadlines.get(task).is_none()) {
            self.tables.deadlines.set(task, now.plus(grace_ms));
        }
        self.note_underway(task, true);
        self.with_course(task, |course| {
            course.owes_repeat = was_underway;
            course.has_repeated_pause &= !was_underway;
        });
        self.tables.deadlines.get(task).filter(|_| self.owes_cancel(task) && !was_underway)
    }

    /// Lets the cancel go first if the next attempt would come too late or not at all. True if so.
    ///
    /// A step that has failed may have had its effect, so attempts repeat it for half of the grace period.
    /// This happens once, because a shielded step runs anyway, and the next holder gets a whole period.
    pub(in super::super) fn stop_repeats(&mut self, task: Serial, next: Option<Millis>) -> bool {
        let Some(end) = self.tables.deadlines.get(task) else {
            return false;
        };
        let Course { grace_ms: Some(grace_ms), has_waited: false, owes_repeat: false, .. } =
            self.course(task)
        else {
            return false;
        };
        if !self.owes_cancel(task) || next.is_some_and(|next| next.plus(grace_ms / 2) < end) {
            return false;
        }
        self.with_course(task, |course| (course.has_waited, course.is_underway) = (true, false));
        self.tables.deadlines.del(task);
        self.uncount_attempt(task);
        true
    }

    /// Names the innermost steps whose repeats a cancel has stopped.
    fn warn_of_stopped_repeats(&mut self, task: Serial) {
        let is_innermost = |row: &StepRow| row.details.as_ref().is_some_and(|it| it.causes.is_empty());
        let steps = self.steps_after(task, 0).map(|(_, row)| row).filter(|row| row.kind == StepKind::Step);
        let failing = steps.filter(|row| row.has_failed() && row.is_again() && is_innermost(row));
        let advice = "check whether it had its effect, or make it `shielded`";
        let text = |row: &StepRow| format!("`{:.200}` was cancelled between two tries; {advice}", row.name);
        for warning in failing.map(text).collect::<Vec<_>>() {
            self.warn(task, &warning);
        }
    }

    /// Makes a requested cancel an outcome, and passes it on to the children.
    pub(super) fn record_cancel(
        &mut self,
        cx: &Context<'_>,
        task: Serial,
        out: &mut Out,
    ) -> Result<u32, Refusal> {
        let row = StepRow { seen: Some(0), ..StepRow::open(StepKind::Cancel, CANCEL, None, cx.now()) };
        let number = self.add_step(cx, task, row, None, out)?;
        self.end_step(task, number, StepState::Done, cx.now(), None);
        self.cancel_children(task, cx.now(), cx.settings, out);
        // The compensation must not inherit the long pauses of an outage before it.
        self.note_progress(task, cx.caller.agent, true);
        if self.course(task).has_waited {
            self.warn_of_stopped_repeats(task);
        }
        Ok(number)
    }

    /// Returns the steps of the children that go on to compensate.
    pub(super) fn cancel_children(
        &mut self,
        task: Serial,
        now: Millis,
        settings: &Settings,
        out: &mut Out,
    ) -> Vec<u32> {
        self.with_course(task, |course| course.has_passed_cancel = true);
        let (reason, mut steps, mut cut_off) =
            (format!("its parent, task {task}, was cancelled"), Vec::new(), None);
        for (_, child) in self.tables.children.under(task).collect::<Vec<_>>() {
            let is_leased = self.tables.leases.has(child);
            if self.cancel_tree(child, Some(&reason), now, settings, out) {
                steps.extend(self.tables.owners.get(child).map(|owner| owner.step));
            } else if is_leased {
                cut_off = Some(child);
            }
        }
        if let Some(child) = cut_off {
            self.warn(task, &format!(
            "its child, task {child}, was cancelled while it ran; check whether it had its effect, and give its worker a `cancel_grace`"
        ));
        }
        steps.retain(|step| self.tables.steps.get(&(task, *step)).is_some_and(StepRow::is_open));
        steps
    }

    /// No holder could compensate while no node ran.
    pub(in super::super) fn prolong_cancels(&mut self, away_ms: u64) {
        for task in self.tables.winding_up.iter().collect::<Vec<_>>() {
            if let Some(end) = self.tables.deadlines.get(task) {
                self.tables.deadlines.set(task, end.plus(away_ms));
            }
        }
    }

    /// Ends a task whose grace period has begun.
    pub(in super::super) fn complete_cancel(
        &mut self,
        task: Serial,
        now: Millis,
        settings: &Settings,
        out: &mut Out,
    ) {
        let reason = self.course(task).cancel.filter(|reason| !reason.is_empty());
        let lease = self.tables.leases.get(task).map(|lease| Serial(lease.fence.0));
        self.cancel_one(task, reason.as_deref(), now, settings, out);
        // Its holder has ended it, or is no worker.
        lease.into_iter().for_each(|lease| self.end_lingering(lease, now, out));
    }

    /// Gives a grace period the time back for which calls have waited in line. True if it goes on for that reason.
    pub(in super::super) fn excuse_line(&mut self, task: Serial, now: Millis) -> bool {
        let Some(grace_ms) =
            self.tables.courses.get(task).filter(|it| it.is_renewed).and_then(|it| it.grace_ms)
        else {
            return false;
        };
        let waits = self.has_waiting_call(task).then_some(now);
        let lease = self.tables.leases.edit(task).filter(|lease| !lease.is_overdue);
        let since = lease.and_then(|lease| std::mem::replace(&mut lease.in_line_since, waits));
        let Some((since, end)) =
            since.zip(self.tables.deadlines.get(task)).filter(|_| self.is_cancelling(task))
        else {
            return false;
        };
        let end =
            end.plus(now.since(since)).max(now.plus(waits.map_or(0, |_| REST_MS))).min(now.plus(grace_ms));
        self.tables.deadlines.set(task, end);
        end > now
    }

    /// Whether the end of a grace period has to wait for a renewal by the worker, or else for the end of its lease.
    fn awaits_renewal(&mut self, task: Serial, now: Millis) -> bool {
        let is_renewed = self.course(task).is_renewed;
        let lease =
            self.tables.leases.edit(task).filter(|it| is_renewed && it.session.is_none() && !it.has_overrun);
        let Some(lease) = lease else { return false };
        lease.is_overdue = true;
        self.tables.deadlines.set(task, lease.until.max(now).plus(1));
        true
    }

    /// Sets the grace period. A longer one also applies to a cancel that is under way.
    pub(super) fn set_grace(&mut self, task: Serial, grace_ms: u64, renews: bool) {
        let more = grace_ms.saturating_sub(self.course(task).grace_ms.unwrap_or(grace_ms));
        self.with_course(task, |course| (course.grace_ms, course.is_renewed) = (Some(grace_ms), renews));
        let is_running = self.is_cancelling(task);
        if let Some(end) = self.tables.deadlines.get(task).filter(|_| is_running) {
            self.tables.deadlines.set(task, end.plus(more));
        }
    }

    /// The deadline of a run, or the end of its grace period, has come.
    pub(in super::super) fn pass_deadline(
        &mut self,
        task: Serial,
        now: Millis,
        settings: &Settings,
        out: &mut Out,
    ) {
        if let Some(reason) = self.course(task).cancel {
            if self.excuse_line(task, now) || self.awaits_renewal(task, now) {
                return;
            }
            if self.state_of(task) == Some(State::Ready) {
                self.tables.deadlines.del(task);
                return;
            }
            self.warn(task, "its grace period ended before it had handled its cancel; check its steps, and raise `cancel_grace`");
            match self.course(task).is_renewed {
                true => self.cancel_one(task, Some(UNHANDLED), now, settings, out),
                false => self.complete_cancel(task, now, settings, out),
            }
            return self.move_cancel(task, CancelEvent::Request(&reason));
        }
        self.tables.deadlines.del(task);
        self.note_canceller(task, Canceller::Other, settings.rules());
        match settings.rules().replays_by_rules() {
            true => drop(self.cancel_revived(task, now, settings, out)),
            false => self.cancel_revived_unasked_v34(task, now, settings, out),
        }
        let (reason, is_leased) = ("its deadline has passed", self.tables.leases.has(task));
        if !self.cancel_tree(task, Some(reason), now, settings, out) && !is_leased {
            self.note_cancel(task, reason, now, out);
        }
    }

    /// Cancels a task so that its parent and its followers get the reason, also if no worker holds it.
    pub(in super::super) fn cancel_for(
        &mut self,
        task: Serial,
        reason: &str,
        now: Millis,
        settings: &Settings,
        out: &mut Out,
    ) {
        if !self.tables.leases.has(task) {
            self.note_cancel(task, reason, now, out);
            if !(self.course(task).owes_repeat) {
                // It was given back between two steps, and has no money for the next.
                self.note_underway(task, false);
            }
        }
        self.cancel_gently(task, Some(reason), now, settings, out);
    }

    fn note_cancel(&mut self, task: Serial, reason: &str, at: Millis, out: &mut Out) {
        let attempt =
            PastAttempt { attempt: 0, agent: Serial(0), at, reason: format!("cancelled: {reason}").into() };
        self.tables.past_attempts.put((task, out.fence()), attempt);
    }
}
