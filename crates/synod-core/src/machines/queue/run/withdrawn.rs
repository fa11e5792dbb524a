//! Children that were cancelled by themselves, such as one order of a batch whose customer has withdrawn it.
//!
//! A retry of the parent continues such children only if nothing else has ended the parent.
//! A cancel that comes after that retry wins, although the parent continues its children only when a worker replays it.

use super::super::*;
use super::reopen::{Failure, with_causes};
use super::stops::Canceller;
use crate::rules::Rules;

/// How many descendants one `why` or cancel looks at.
const LOOKS_MAX: usize = 10_000;

impl Queues {
    /// Before a cancel that names this task. A parent that cancels its own children wants them back in a retry.
    ///
    /// So does an operator whose filter has stopped the parent too.
    pub(in super::super) fn note_named(&mut self, cx: &Context<'_>, task: Serial, filter: Option<&str>) {
        let rules = cx.settings.rules();
        let is_own = self.is_own_child(cx, task);
        let by = if is_own { Canceller::Parent } else { Canceller::Other };
        self.note_canceller(task, filter.map_or(by, Canceller::Filter), rules);
        if is_own || self.state_of(task) == Some(State::Done) {
            return;
        }
        if !rules.remembers_all_cancels() {
            let is_open = self.tables.owners.has(task) && self.state_of(task) != Some(State::Cancelled);
            if is_open && rules.asks_before_retries() {
                self.note_withdrawn(task);
            }
        } else if let Some((parent, _)) = self.spawn_of(task)
            && filter.is_none_or(|filter| !self.has_met(parent, filter))
        {
            self.note_withdrawn(task);
            if self.awaits_continuation(task) {
                self.with_extra(task, |extra| extra.outlasts_retry = true);
            }
        }
    }

    /// Whether the caller holds the parent of this task.
    pub(super) fn is_own_child(&self, cx: &Context<'_>, task: Serial) -> bool {
        let lease = self.spawn_of(task).and_then(|(parent, _)| self.tables.leases.get(parent));
        lease.is_some_and(|lease| lease.agent == cx.caller.agent)
    }

    /// At a retry. A child stays withdrawn if that only continues its compensation.
    pub(super) fn rejoin_withdrawn(&mut self, task: Serial, rules: Rules) {
        let Some((parent, step)) = self.spawn_of(task) else { return };
        self.unseal(parent);
        let Some(row) = self.tables.steps.get(&(parent, step)) else {
            if rules.adopts_forgotten_children() {
                self.rejoin_parent(task, rules);
            }
            return;
        };
        let stays = self.is_cancelling(task) && row.details.as_ref().is_some_and(|it| it.is_withdrawn);
        if row.is_again() && self.owes_cancel(task) {
            let depth = self.tables.owners.get(parent).map_or(0, |owner| owner.depth) + 1;
            self.take_back(task, Owner { parent, step, depth });
        }
        self.rejoin_parent(task, rules);
        self.set_withdrawn(parent, step, stays);
    }

    /// Before a purge or a person's no cancels this task.
    pub(in super::super) fn note_unwanted(&mut self, task: Serial, rules: Rules) {
        self.note_canceller(task, Canceller::Other, rules);
        if rules.remembers_all_cancels() {
            self.note_withdrawn(task);
        }
    }

    fn note_withdrawn(&mut self, task: Serial) {
        let Some((parent, step)) = self.spawn_of(task) else { return };
        self.unseal(parent);
        if self.tables.steps.get(&(parent, step)).is_some_and(|row| row.child() == Some(task)) {
            self.set_withdrawn(parent, step, true);
        }
    }

    /// At the cancel of a dead or cancelled task: cancels the descendants that were retried without it.
    ///
    /// Returns those of sagas instead, because they may be refunds.
    pub(in super::super) fn cancel_revived(
        &mut self,
        cx: &Context<'_>,
        task: Serial,
        cancel: &Cancel<'_>,
        out: &mut Out,
    ) -> Vec<Serial> {
        // A filter names them itself.
        if !cx.settings.rules().remembers_all_cancels() || cancel.selected_by.is_some() || cx.is_outsider {
            return Vec::new();
        }
        let is_above = |it: &Serial| self.is_parent(*it) && self.has_failed(*it);
        let (mut left, mut revived) = (Vec::from_iter(Some(task).filter(is_above)), Vec::new());
        for _ in 0..LOOKS_MAX {
            let Some(parent) = left.pop() else { break };
            revived.extend(self.tables.children.under(parent).map(|(_, child)| child));
            left.extend(self.tables.spawned.under(parent).map(|(_, child, _)| child).filter(is_above));
        }
        revived.retain(|child| self.doomed_by(*child).is_none() && !self.is_cancelling(*child));
        let is_of_saga =
            |child: &Serial| self.owners_of(*child).take_while(|it| *it >= task).any(|it| self.is_saga(it));
        let (spared, revived): (Vec<_>, Vec<_>) = revived.into_iter().partition(is_of_saga);
        let reason = format!("task {task}, above it, was cancelled");
        for child in revived {
            self.cancel_tree(child, Some(&reason), cx.now(), cx.settings, out);
        }
        spared
    }

    pub(super) fn has_failed(&self, task: Serial) -> bool {
        matches!(self.state_of(task), Some(State::Dead | State::Cancelled))
    }

    fn is_parent(&self, task: Serial) -> bool {
        self.tables.spawned.first_under(task).is_some()
    }

    /// Whether a retry has reopened the step of this ended task, or of an ended task above it.
    fn awaits_continuation(&self, task: Serial) -> bool {
        let above = |task: Serial| self.spawn_of(task).filter(|_| self.has_failed(task));
        std::iter::successors(above(task), |(parent, _)| above(*parent))
            .any(|step| self.tables.steps.get(&step).is_some_and(StepRow::is_again))
    }

    /// When a parent would continue a child that was withdrawn after the retry: fails its step again instead.
    pub(super) fn stays_withdrawn(
        &mut self,
        child: Serial,
        owner: Owner,
        now: Millis,
        out: &mut Out,
    ) -> bool {
        let outlasts = self.tables.extras.get(child).is_some_and(|extra| extra.outlasts_retry);
        let Some(state) = self.state_of(child).filter(|_| outlasts && self.has_failed(child)) else {
            return false;
        };
        self.with_extra(child, |extra| extra.outlasts_retry = false);
        self.take_back(child, owner);
        self.reopen_step(owner.parent, owner.step, child);
        self.set_withdrawn(owner.parent, owner.step, true);
        self.leave_parent(child, state, now, out);
        true
    }

    pub(super) fn set_withdrawn(&mut self, parent: Serial, step: u32, is_withdrawn: bool) {
        let own = self.tables.steps.get(&(parent, step)).and_then(|row| row.details.as_ref());
        if own.is_some_and(|it| it.is_withdrawn != is_withdrawn)
            && let Some(row) = self.tables.steps.edit(&(parent, step))
        {
            row.details.get_or_insert_default().is_withdrawn = is_withdrawn;
        }
    }

    fn withdrawn_child(&self, task: Serial, failure: &Failure) -> Option<Serial> {
        let details = self.tables.steps.get(&(task, failure.number))?.details.as_ref()?;
        details.child.filter(|_| details.is_withdrawn)
    }

    /// Leaves them out of the failures to reopen, if the task has ended for another reason.
    pub(super) fn spare_withdrawn(&self, task: Serial, failures: &mut Vec<Failure>) {
        let is_withdrawn = |it: &Failure| self.withdrawn_child(task, it).is_some();
        if failures.iter().any(is_withdrawn) && self.has_other_reason(task, &self.course(task), failures) {
            failures.retain(|it| !is_withdrawn(it));
        }
    }

    fn has_other_reason(&self, task: Serial, course: &Course, failures: &[Failure]) -> bool {
        let escaped = with_causes(failures, course.escaped.iter().copied());
        let mut others = failures.iter().filter(|it| self.withdrawn_child(task, it).is_none());
        if escaped.is_empty() {
            // An error of the program itself does not say which failures it means, and release 0.3 has repeated all.
            let is_child =
                |it: &Failure| self.tables.steps.get(&(task, it.number)).and_then(StepRow::child).is_some();
            return (course.is_strict || !course.has_failed) && others.any(is_child);
        }
        let is_cause = |it: &Failure| it.is_in(&escaped) && it.causes.is_empty();
        others.any(is_cause) || !failures.iter().any(is_cause)
    }

    /// The descendants that a plain retry of an ended task would continue.
    pub(super) fn continued_below(&self, task: Serial, rules: Rules) -> Vec<Serial> {
        let is_parent = |task: &Serial| self.is_parent(*task);
        let (mut left, mut found) = (Vec::from_iter(Some(task).filter(is_parent)), Vec::new());
        for _ in 0..LOOKS_MAX {
            let Some(task) = left.pop() else { break };
            let (course, opened) = (self.course(task), self.opened(task));
            let mut failures = opened.failures(task, "", course.is_strict, rules);
            let escaped = with_causes(&failures, course.escaped.iter().copied());
            if opened.has_other_reason(task, &course, &failures) {
                failures.retain(|it| opened.withdrawn_child(task, it).is_none());
            }
            failures.retain(|it| !it.is_followed || it.is_in(&escaped));
            let numbers: Vec<_> = failures.iter().map(|it| it.number).collect();
            let children = opened.revived_children(task, &numbers);
            left.extend(children.iter().copied().filter(is_parent));
            found.extend(children);
        }
        found
    }

    /// The sentence for an ended task whose retry would not spare them.
    pub(super) fn why_withdrawn(&self, task: Serial, rules: Rules, say: &mut impl FnMut(String)) {
        let (course, opened) = (self.course(task), self.opened(task));
        let failures = opened.failures(task, "", course.is_strict, rules);
        let children: Vec<_> = failures.iter().filter_map(|it| opened.withdrawn_child(task, it)).collect();
        if let Some(first) = children.first().filter(|_| !opened.has_other_reason(task, &course, &failures)) {
            say(format!(
                "a retry can continue its children that were cancelled by themselves (tasks: {}, the first is {first}); if their work must not happen, retry only its other children",
                children.len()
            ));
        }
    }
}
