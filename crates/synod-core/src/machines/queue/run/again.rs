//! What a retry or a restart does to the steps of a task, and to the step that spawned it.

use super::super::*;
use super::cancel::UNFOLLOWED;
use super::rows::Details;
use super::turn::{is_lost, is_release_before};
use super::undone::{NEW_KEYS, UNDONE_NOTHING};
use crate::machines::{hold, let_go};
use crate::refusal::{self, Reason};
use crate::rules::Rules;
use synod_values::steps::{LOST_ANSWER, REOPENED};

/// Begins the warning about the last restart that has cancelled children.
const CUT_OFF: &str = "a restart has cancelled unfinished children";

impl Queues {
    /// Prepares the steps of a task that is retried: a reopened child is retried by its next spawn.
    pub(in super::super) fn retry_run(&mut self, task: Serial, rules: Rules) -> Result<(), Refusal> {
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
        self.reopen(task, Reopening::by_retry(&escaped, is_strict || has_given_up));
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
            false => self.rejoin_parent(task, rules),
        }
        Ok(())
    }

    /// Lets the parent of a retried task wait for it again, unless it has acted on its failure.
    pub(super) fn rejoin_parent(&mut self, task: Serial, rules: Rules) {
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

    pub(in super::super) fn has_compensated(&self, task: Serial) -> bool {
        self.cancel_step(task).is_some() && self.follows_cancel(task)
    }

    pub(super) fn reopen_step(&mut self, parent: Serial, number: u32, child: Serial) {
        if let Some(row) = self.tables.steps.edit(&(parent, number)) {
            (row.state, row.at, row.order) = (StepState::Open, Millis(0), None);
            row.details = Some(Box::new(Details { child: Some(child), ..Details::default() }));
        }
    }

    /// Continues the child of a step that has failed. False if a new child is needed.
    pub(super) fn retry_child(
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
                self.continue_child(cx, child, out)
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
                self.continue_child(cx, child, out)
            }
            (Some(_), Some(Owner { parent, step, .. })) => {
                self.reopen_step(parent, step, child);
                Ok(true)
            }
        }
    }

    /// Any agent may retry a parent, so that is no yes. A child that is parked has its earlier question back.
    fn continue_child(&mut self, cx: &Context<'_>, child: Serial, out: &mut Out) -> Result<bool, Refusal> {
        self.retry_one(cx, child, out)?;
        self.note_retry(child, false, cx.settings.rules());
        if (cx.needs_yes || self.matter(child).is_some()) && self.state_of(child) != Some(State::Parked) {
            self.await_yes_again(child, cx, out);
        }
        Ok(true)
    }

    /// Makes a task a child again that was dismissed at the end of its parent.
    pub(super) fn take_back(&mut self, child: Serial, owner: Owner) {
        if !self.tables.owners.has(child) {
            self.tables.owners.put(child, owner);
            if self.is_unfinished(child) {
                self.adopt(owner.parent, child);
            }
        }
    }

    /// Forgets the results with these numbers, and their output. What they have used stays counted.
    pub(in super::super) fn discard(&mut self, task: Serial, orders: &[u32]) {
        let is_meant =
            |row: &StepRow| row.kind == StepKind::Step && row.order.is_some_and(|it| orders.contains(&it));
        let steps: Vec<u32> =
            self.steps_after(task, 0).filter(|(_, row)| is_meant(row)).map(|it| it.0).collect();
        steps.into_iter().for_each(|number| self.delete_step(task, number));
        self.withdraw(task, 0, |own, _, chunk| own.is_unrecorded(task, chunk));
    }

    /// Forgets a step and all that came after it.
    pub(in super::super) fn rewind(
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
        self.reopen_renewal(task, retry, name);
        let Some(first) = self.beginning_of(task, retry, name) else {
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
            self.check_keys(task, first, name)?;
        }
        if cx.settings.rules().asks_before_retries() {
            if !retry.force && (is_strict || self.has_grace(task)) {
                self.check_doubts(task, first)?;
            }
            let children = self.steps_after(task, first - 1).filter_map(|(_, row)| row.child());
            children.collect::<Vec<_>>().into_iter().for_each(|child| self.note_replaced(child));
        }
        self.warn_parent(task, cx.settings.rules());
        self.forget_from(cx, task, first, "its parent is retried from an earlier step", out);
        self.warn_of_redone(task);
        Ok(())
    }

    /// The lowest number of a step and of those inside of it. A step that has not ended has only those.
    fn beginning_of(&self, task: Serial, retry: &Retry<'_>, name: &str) -> Option<u32> {
        let occurrence = retry.occurrence.unwrap_or(1);
        // A lost hold waits again by itself. It stays, so that a failure which it compensates for stays too.
        if let Some((hold, _)) =
            self.steps_named(task, retry.inside, name, Some(occurrence)).find(|it| is_lost(it.1))
        {
            return Some(hold + 1);
        }
        let path = synod_values::steps::path(retry.inside, name, occurrence.into());
        let own = self.steps_named(task, retry.inside, name, Some(occurrence)).next();
        let inner = self.steps_after(task, 0).find(|(_, row)| row.is_inside(&path));
        own.into_iter().chain(inner).map(|(number, _)| number).min()
    }

    pub(in super::super) fn restart(
        &mut self,
        cx: &Context<'_>,
        restart: &Restart<'_>,
        out: &mut Out,
    ) -> Verdict {
        let task = restart.task;
        self.held_lease(cx, task, restart.fence, "restart")?;
        if self.repeat_last_pause(cx, task, out) {
            return out.reply(&Moved { state: State::Ready });
        }
        if let Some(body) = &restart.body {
            cx.settings.takes("the payload", body.len.into())?;
            let_go(&mut self.tables.bodies, &mut self.tables.bytes, task);
            hold(&mut self.tables.bodies, &mut self.tables.bytes, task, run::body_of(cx, body));
        }
        let state = self.begin_again(cx, task, out);
        out.reply(&Moved { state })
    }

    /// Lets a leased task begin without records, and returns its new state.
    pub(in super::super) fn begin_again(&mut self, cx: &Context<'_>, task: Serial, out: &mut Out) -> State {
        if self.cancel_step(task).is_some() {
            self.complete_cancel(task, cx.now(), cx.settings, out);
            return State::Cancelled;
        }
        let mut doubts = self.course(task).warnings;
        let cut_off = self.settle_for_restart(task);
        doubts.retain(|it| it.contains(LOST_ANSWER) || it.starts_with(CUT_OFF) && cut_off.is_none());
        doubts.extend(cut_off.map(Into::into));
        self.forget_from(cx, task, 1, "its parent has restarted", out);
        doubts.iter().for_each(|it| self.warn(task, it));
        self.forget_transcript(task);
        self.reset_failures(task, cx.caller.agent);
        if let Some(row) = self.tables.tasks.edit(task) {
            row.attempts = 0;
        }
        self.put_back(task, cx.now(), out);
        self.tables.tasks.get(task).map_or(State::Ready, |row| row.state)
    }

    /// Lets the children go on that an operator has retried since they were gathered, and returns the warning about the others.
    fn settle_for_restart(&mut self, task: Serial) -> Option<String> {
        let goes_on = |child: &Serial| self.is_unfinished(*child) && !self.is_cancelling(*child);
        let children = self.steps_after(task, 0);
        let children =
            children.filter_map(|(number, row)| Some((number, row.child().filter(goes_on)?, row.is_open())));
        let (cut_off, retried): (Vec<_>, Vec<_>) = children.partition(|(.., is_open)| *is_open);
        retried.into_iter().for_each(|(number, ..)| self.delete_step(task, number));
        let (_, first, _) = cut_off.first()?;
        Some(format!(
            "{CUT_OFF} (tasks: {}, the first is {first}); gather children before a restart, or push tasks that must outlast it",
            cut_off.len()
        ))
    }

    /// Forgets the steps from this number on, with their children, keys and output.
    fn forget_from(&mut self, cx: &Context<'_>, task: Serial, first: u32, reason: &str, out: &mut Out) {
        self.end_turns(task, cx.now(), out, |_, number, _| number >= first);
        self.with_course(task, |course| {
            *course = Course {
                grace_ms: course.grace_ms,
                is_renewed: course.is_renewed,
                is_strict: course.is_strict,
                is_replaced: course.is_replaced,
                has_doubted: course.has_doubted,
                cancel: course.cancel.take(),
                ..Course::default()
            };
        });
        self.drop_steps(cx, task, first, reason, out);
        if cx.settings.rules().asks_before_retries() {
            self.renew_keys(task);
        } else {
            self.with_run(task, |run| run.restarts = run.restarts.saturating_add(1));
        }
        if self.tables.extras.has(task) {
            self.with_extra(task, |extra| extra.answered = None);
        }
        self.forget_result(task);
    }

    /// Deletes the steps from this number on, with their children and output.
    pub(super) fn drop_steps(
        &mut self,
        cx: &Context<'_>,
        task: Serial,
        first: u32,
        reason: &str,
        out: &mut Out,
    ) {
        let dropped: Vec<_> = self
            .steps_after(task, first - 1)
            .filter(|(_, row)| !is_release_before(row, first))
            .map(|(number, row)| (number, row.child()))
            .collect();
        for (number, child) in dropped {
            if let Some(child) = child.filter(|child| self.is_unfinished(*child)) {
                self.dismiss_child(child, reason, cx.now(), cx.settings, out);
            }
            self.delete_step(task, number);
        }
        let last = self.steps_after(task, 0).next_back().map_or(0, |(number, _)| number);
        self.withdraw(task, 0, |own, number, chunk| number > last || own.is_unrecorded(task, chunk));
        if self.run(task).asking >= first {
            self.with_run(task, |run| run.asking = 0);
            self.hide_question(task);
        }
    }

    pub(in super::super) fn forget_result(&mut self, task: Serial) {
        self.tables.doers.del(task);
        let Tables { results, notes, answers, bytes, .. } = &mut self.tables;
        for of in [results, notes, answers] {
            let_go(of, bytes, task);
        }
    }
}
