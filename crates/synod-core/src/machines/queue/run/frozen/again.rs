//! What a retry or a restart does to the steps of a task, and to the step that spawned it.

use super::reopen::Reopening;
use super::undone::{NEW_KEYS, UNDONE_NOTHING};
use super::*;
use crate::refusal::{self, Reason};
use crate::rules::Rules;

impl Queues {
    /// Prepares the steps of a task that is retried: a reopened child is retried by its next spawn.
    pub(super) fn retry_run_v34(&mut self, task: Serial, rules: Rules) -> Result<(), Refusal> {
        if let Some(ended) = Some(task).filter(|task| self.tables.orphans.has(*task)).or(self.doomed_by(task))
        {
            return Err(refusal::conflict(format!(
                "the children of task {ended} are still being cancelled; try again in a moment"
            ))
            .because(Reason::Cancelling)
            .retry_after(100));
        }
        self.unseal(task);
        let resumes = !self.is_cancelling(task);
        if !resumes {
            self.tables.winding_up.put(task);
        }
        if resumes && self.has_compensated(task) {
            return Err(refusal::conflict(format!(
                "task {task} has compensated for its cancel; retry it with `--from STEP`, from the earliest step whose effect it has undone; {NEW_KEYS}{UNDONE_NOTHING}"
            )));
        }
        self.cancel_step(task)
            .filter(|_| resumes)
            .into_iter()
            .for_each(|number| self.delete_step(task, number));
        let Course { escaped, is_strict, has_given_up, .. } = self.course(task);
        self.reopen_v34(task, Reopening::by_retry(&escaped, is_strict || has_given_up));
        self.put_cancel_first(task);
        self.with_course(task, |course| {
            (course.forgiven, course.is_retried, course.outage) = (0, true, None)
        });
        if resumes {
            self.with_course(task, |course| course.warnings.retain(|it| !it.starts_with(UNFOLLOWED)));
        }
        self.unpin(task);
        match rules.remembers_all_cancels() {
            true => self.rejoin_withdrawn(task, rules),
            false => self.rejoin_parent_v34(task, rules),
        }
        Ok(())
    }

    /// Lets the parent of a retried task wait for it again, unless it has acted on its failure.
    pub(super) fn rejoin_parent_v34(&mut self, task: Serial, rules: Rules) {
        let Some(&Owner { parent, step, .. }) = self.tables.owners.get(task) else { return };
        self.unseal(parent);
        if self.tables.tasks.has(parent) {
            self.adopt(parent, task);
        }
        self.set_withdrawn(parent, step, false);
        // A parent that goes on may have acted on the failure.
        let is_unused = |row: &StepRow| row.order.is_none() || self.followers(parent, step).1.is_empty();
        let has_ended = !self.is_unfinished(parent);
        // A worker that sends `seen` gets no outcome without a number.
        let is_unseen = |row: &StepRow| row.order.is_none() && row.seen.is_some();
        if self.tables.steps.get(&(parent, step)).is_some_and(|row| {
            row.is_again() || row.has_failed() && (has_ended && is_unused(row) || is_unseen(row))
        }) {
            self.reopen_step(parent, step, task);
            if self.state_of(parent) == Some(State::Done) && rules.asks_before_retries() {
                self.note_redone(parent, step);
            }
        }
    }

    /// Continues the child of a step that has failed. False if a new child is needed.
    pub(in super::super) fn retry_child_v34(
        &mut self,
        cx: &Context<'_>,
        child: Serial,
        owner: Owner,
        queue: u32,
        out: &mut Out,
    ) -> Result<bool, Refusal> {
        self.unseal(child);
        if self.stays_withdrawn(child, owner, cx.now(), out) {
            return Ok(true);
        }
        let state = self.tables.tasks.get(child).filter(|row| row.queue == queue).map(|row| row.state);
        let is_ordered = cx.settings.rules().orders_compensations();
        if is_ordered && state.is_some() {
            if self.is_cancelling(child) && (self.is_unfinished(child) || self.cancel_step(child).is_some()) {
                return Ok(false);
            }
            self.take_back(child, owner);
        }
        // Under older rules, a new task gets the question that this one has not passed.
        let is_exchanged = !cx.settings.rules().continues_protected_children();
        match (state, self.tables.owners.get(child).copied()) {
            // It has ended after its parent had given up on it. A replay hands its result up, and repeats no step.
            (Some(State::Done), _)
                if is_ordered && !(is_exchanged && cx.needs_yes) && !self.tables.orphans.has(child) =>
            {
                self.forget_result(child);
                self.forget_missed_cancel(child);
                self.continue_child_v34(cx, child, out)
            }
            (None | Some(State::Done), _) | (_, None) => Ok(false),
            (_, _) if self.tables.orphans.has(child) || self.has_compensated(child) => Ok(false),
            (Some(State::Dead | State::Cancelled), _)
                if is_exchanged && (cx.needs_yes || self.matter(child).is_some()) =>
            {
                Ok(false)
            }
            (Some(State::Dead | State::Cancelled), _) => {
                // Its parent needs its result, unless that has to compensate too.
                if !(self.owes_cancel(owner.parent)) {
                    self.with_course(child, |course| course.cancel = None);
                }
                self.check_lost_keys(child)?;
                self.continue_child_v34(cx, child, out)
            }
            (Some(_), Some(Owner { parent, step, .. })) => {
                self.reopen_step(parent, step, child);
                Ok(true)
            }
        }
    }

    /// Any agent may retry a parent, so that is no yes. A child that is parked has its earlier question back.
    fn continue_child_v34(
        &mut self,
        cx: &Context<'_>,
        child: Serial,
        out: &mut Out,
    ) -> Result<bool, Refusal> {
        self.retry_one_v34(cx, child, out)?;
        self.note_retry(child, false, cx.settings.rules());
        if (cx.needs_yes || self.matter(child).is_some()) && self.state_of(child) != Some(State::Parked) {
            self.await_yes_again(child, cx, out);
        }
        Ok(true)
    }

    /// Forgets a step and all that came after it.
    pub(super) fn rewind_v34(
        &mut self,
        cx: &Context<'_>,
        retry: &Retry<'_>,
        name: &str,
        out: &mut Out,
    ) -> Result<(), Refusal> {
        let [task] = retry.tasks[..] else {
            return Err(refusal::invalid("`from` names a step of one task; retry the tasks one by one"));
        };
        let state = self.tables.tasks.get(task).ok_or_else(|| self.no_task(cx.caller.agent, task))?.state;
        if !state.ended() {
            return Err(refusal::conflict(format!(
                "task {task} is {state}; cancel it before you retry it from a step"
            )));
        }
        self.unseal(task);
        let step = Address::new(retry.inside, name, retry.occurrence.unwrap_or(1));
        self.reopen_renewal(task, &step);
        let Some(first) = self.beginning_of(task, &step) else {
            return Err(refusal::not_found(format!(
                "task {task} has no step `{name}` with this occurrence; list its steps with `synod queue steps {task}`"
            )));
        };
        if self.undoing_since(task) >= Some(first) {
            if !retry.force {
                return Err(refusal::conflict(format!(
                    "task {task} may not have completed its compensation, and `--from` would forget it; retry it without `--from` first, or add `--force`"
                )));
            }
            self.with_course(task, |course| course.cancel = None);
        }
        let Course { is_strict, is_forced, warnings, .. } = self.course(task);
        // A forced retry past a failure leaves only a warning. Without `force`, that ends with advice.
        let says_so = |warning: &str| warning.contains(REOPENED) && warning.ends_with("its failure");
        let is_reordered = is_forced || is_strict && warnings.iter().any(|it| says_so(it));
        if is_reordered && !retry.force {
            return Err(refusal::conflict(format!(
                "task {task} has repeated a step out of its turn, and `--from` forgets all that were recorded after `{name}`; {}check those with `synod queue steps {task}`, and add `--force`",
                if is_forced { "repeat only this step with `--again`, or " } else { "" }
            )));
        }
        let is_inside =
            !self.is_cancelling(task) && self.cancel_step(task).is_some_and(|cancel| cancel < first);
        if is_inside && state == State::Cancelled && !retry.force {
            return Err(refusal::conflict(format!(
                "`{name}` has followed the cancel of task {task}; retry it from the earliest step whose effect it has undone, or add `--force`"
            )));
        }
        if !retry.force {
            self.check_keys_v34(task, first, name)?;
        }
        if cx.settings.rules().asks_before_retries() {
            if !retry.force && (is_strict || self.has_grace(task)) {
                self.check_doubts_v34(task, first)?;
            }
            let children = self.steps_after(task, first - 1).filter_map(|(_, row)| row.child());
            children.collect::<Vec<_>>().into_iter().for_each(|child| self.note_replaced(child));
        }
        self.warn_parent(task, cx.settings.rules());
        self.forget_from(cx, task, first, "its parent is retried from an earlier step", out);
        self.warn_of_redone(task);
        Ok(())
    }

    /// Lets a leased task begin without records, and returns its new state.
    pub(in crate::machines::queue) fn begin_again_v34(
        &mut self,
        cx: &Context<'_>,
        task: Serial,
        out: &mut Out,
    ) -> State {
        if self.cancel_step(task).is_some() {
            self.complete_cancel(task, cx.now(), cx.settings, out);
            return State::Cancelled;
        }
        let mut doubts = self.course(task).warnings;
        let cut_off = self.settle_for_restart(task);
        let cut_off = cut_off.first().map(|first| format!(
            "{CUT_OFF} (tasks: {}, the first is {first}); gather children before a restart, or push tasks that must outlast it",
            cut_off.len()
        ));
        doubts.retain(|it| it.contains(LOST_ANSWER) || it.starts_with(CUT_OFF) && cut_off.is_none());
        doubts.extend(cut_off.map(Into::into));
        self.forget_from(cx, task, 1, "its parent has restarted", out);
        doubts.iter().for_each(|it| self.warn(task, it));
        self.put_back_anew(cx, task, out)
    }

    /// When its parent takes the result after all.
    pub(super) fn forget_missed_cancel(&mut self, task: Serial) {
        if self.tables.courses.get(task).is_some_and(|it| it.warnings.iter().any(|it| **it == *MISSED)) {
            self.with_course(task, |course| course.warnings.retain(|it| **it != *MISSED));
        }
    }

    pub(super) fn has_compensated(&self, task: Serial) -> bool {
        self.cancel_step(task).is_some() && self.follows_cancel(task)
    }
}
