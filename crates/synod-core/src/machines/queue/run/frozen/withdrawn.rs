//! Children that were cancelled by themselves, such as one order of a batch whose customer has withdrawn it.
//!
//! A retry of the parent continues such children only if nothing else has ended the parent.
//! A child that has died of only such children counts as one of them.
//! A cancel that comes after that retry wins, although the parent continues its children only when a worker replays it.

use super::reopen::{Failure, with_causes};
use super::*;
use crate::rules::Rules;
use std::collections::{BTreeMap, BTreeSet};

/// How many descendants one `why` or retry looks at.
const LOOKS_MAX: usize = 10_000;

/// The failures of a task that come from withdrawals.
struct Withdrawals {
    /// The withdrawn child or descendant, by the number of the step.
    tasks: BTreeMap<u32, Serial>,
    /// Whether something else has ended the task, so that its retry leaves them alone.
    are_spared: bool,
}

impl Withdrawals {
    fn spare(&self, failures: &mut Vec<Failure>) {
        failures.retain(|it| !(self.are_spared && self.tasks.contains_key(&it.number)));
    }
}

impl Queues {
    /// Before a cancel that names this task. A parent that cancels its own children wants them back in a retry.
    ///
    /// So does an operator whose filter has stopped the parent too, or who names one of these whole `families`.
    pub(super) fn note_named_v34(
        &mut self,
        cx: &Context<'_>,
        task: Serial,
        cancel: &Cancel<'_>,
        families: &BTreeSet<Serial>,
    ) {
        let (rules, filter) = (cx.settings.rules(), cancel.selected_by);
        if !rules.remembers_all_cancels() {
            return;
        }
        let is_own = self.is_own_child(cx, task);
        let by = if is_own { Canceller::Parent } else { Canceller::Other };
        self.note_canceller(task, filter.map_or(by, Canceller::Filter), rules);
        if filter.is_none() {
            self.note_agent(cx, task);
        }
        // This only cuts a compensation short, and the retry of the parent asks about that.
        let hurries = cancel.force && self.is_unfinished(task) && self.cancel_step(task).is_some();
        if is_own || hurries || self.state_of(task) == Some(State::Done) {
            return;
        }
        if let Some((parent, _)) = self.spawn_of(task)
            && filter.is_none_or(|filter| !self.has_met(parent, filter))
            && !families.contains(&parent)
        {
            self.note_withdrawn(task);
            if self.awaits_continuation(task) {
                self.with_extra(task, |extra| extra.outlasts_retry = true);
            }
        }
    }

    /// The parents that a cancel names together with all their open children. Release 0.3 stops a queue in that way.
    pub(super) fn families(&self, tasks: &[Serial]) -> BTreeSet<Serial> {
        if tasks.len() == 1 {
            return BTreeSet::new();
        }
        let named: BTreeSet<_> = tasks.iter().copied().collect();
        let is_meant =
            |child| named.contains(&child) || self.state_of(child).is_none_or(|it| it == State::Done);
        let is_whole =
            |parent: &Serial| self.tables.spawned.under(*parent).all(|(_, child, _)| is_meant(child));
        named.iter().copied().filter(is_whole).collect()
    }

    /// At a retry. A child stays withdrawn if that only continues its compensation.
    pub(super) fn rejoin_withdrawn(&mut self, task: Serial, rules: Rules) {
        let Some((parent, step)) = self.spawn_of(task) else { return };
        self.unseal(parent);
        let Some(row) = self.tables.steps.get(&(parent, step)) else {
            self.rejoin_parent_v34(task, rules);
            return;
        };
        let stays = self.is_cancelling(task) && row.details.as_ref().is_some_and(|it| it.is_withdrawn);
        if row.is_again() && self.owes_cancel(task) {
            let depth = self.tables.owners.get(parent).map_or(0, |owner| owner.depth) + 1;
            self.take_back(task, Owner { parent, step, depth });
        }
        self.rejoin_parent_v34(task, rules);
        self.set_withdrawn(parent, step, stays);
    }

    /// Before a purge or a person's no cancels this task.
    pub(in crate::machines::queue) fn note_unwanted_v34(
        &mut self,
        cx: &Context<'_>,
        task: Serial,
        out: &mut Out,
    ) {
        let rules = cx.settings.rules();
        if !rules.remembers_all_cancels() {
            return;
        }
        self.note_canceller(task, Canceller::Other, rules);
        self.note_agent(cx, task);
        self.cancel_revived_unasked_v34(task, cx.now(), cx.settings, out);
        self.note_withdrawn(task);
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

    /// The withdrawals behind these failures of a task, whose steps are in `opened`.
    fn withdrawals(&self, task: Serial, opened: &Queues, failures: &[Failure]) -> Withdrawals {
        let behind = |failure: &Failure| {
            let details = opened.tables.steps.get(&(task, failure.number))?.details.as_ref()?;
            let child = details.child?;
            let found = if details.is_withdrawn { child } else { self.fatal_withdrawal(child)? };
            Some((failure.number, found))
        };
        let mut found =
            Withdrawals { tasks: failures.iter().filter_map(behind).collect(), are_spared: false };
        if found.tasks.is_empty() {
            return found;
        }
        let course = self.course(task);
        let escaped = with_causes(failures, course.escaped.iter().copied());
        let mut others = failures.iter().filter(|it| !found.tasks.contains_key(&it.number));
        found.are_spared = if self.state_of(task) == Some(State::Cancelled) {
            let script = self.plain_canceller(task);
            let is_named = |it: &Failure| {
                let row = opened.tables.steps.get(&(task, it.number));
                row.and_then(StepRow::child).is_none_or(|child| {
                    self.is_dismissed(child)
                        || found.tasks.get(&it.number) == Some(&child)
                            && self.plain_canceller(child) == script
                })
            };
            !(script.is_some() && failures.iter().all(is_named))
        } else if escaped.is_empty() {
            // An error of the program itself does not say which failures it means, and release 0.3 has repeated all.
            let is_child =
                |it: &Failure| opened.tables.steps.get(&(task, it.number)).and_then(StepRow::child).is_some();
            (course.is_strict || !course.has_failed) && others.any(is_child)
        } else {
            let is_cause = |it: &Failure| it.is_in(&escaped) && it.causes.is_empty();
            others.any(is_cause) || !failures.iter().any(is_cause)
        };
        found
    }

    fn note_agent(&mut self, cx: &Context<'_>, task: Serial) {
        let extra = self.tables.extras.get(task).filter(|it| it.is_dropped);
        if extra.is_some_and(|it| it.cancellers.len() < 2 && !it.cancellers.contains(&cx.caller.agent)) {
            self.with_extra(task, |extra| extra.cancellers.push(cx.caller.agent));
        }
    }

    /// The only agent that has cancelled a task that release 0.3 could have run. A script of that release stops a tree task by task.
    fn plain_canceller(&self, task: Serial) -> Option<Serial> {
        let extra = self.tables.extras.get(task)?;
        let [agent] = extra.cancellers[..] else { return None };
        let is_plain = !(self.has_labels(task) || self.has_grace(task)) && extra.matter.is_none();
        (is_plain && !extra.is_dismissed && extra.stopped_by.is_none()).then_some(agent)
    }

    /// The withdrawn descendant that the retry of a dead task would continue, because it has died of nothing else.
    fn fatal_withdrawal(&self, task: Serial) -> Option<Serial> {
        let is_dead = self.state_of(task) == Some(State::Dead);
        if !(is_dead && self.is_parent(task)) || self.undoing_since(task).is_some() {
            return None;
        }
        let (numbers, withdrawn) = self.continued_steps(task, &self.opened(task));
        numbers.iter().find_map(|number| withdrawn.tasks.get(number).copied())
    }

    /// Leaves them out of the failures to reopen, if the task has ended for another reason.
    pub(super) fn spare_withdrawn(&self, task: Serial, failures: &mut Vec<Failure>) {
        self.withdrawals(task, self, failures).spare(failures);
    }

    /// The numbers of the failures that a plain retry of an ended task would reopen.
    fn continued_steps(&self, task: Serial, opened: &Queues) -> (Vec<u32>, Withdrawals) {
        let course = self.course(task);
        let mut failures = opened.failures_v34(task, "", course.is_strict);
        let escaped = with_causes(&failures, course.escaped.iter().copied());
        let withdrawn = self.withdrawals(task, opened, &failures);
        withdrawn.spare(&mut failures);
        failures.retain(|it| !it.is_followed || it.is_in(&escaped));
        (failures.iter().map(|it| it.number).collect(), withdrawn)
    }

    /// The descendants that a plain retry of an ended task would continue.
    pub(super) fn continued_below(&self, task: Serial) -> Vec<Serial> {
        let is_parent = |task: &Serial| self.is_parent(*task);
        let (mut left, mut found) = (Vec::from_iter(Some(task).filter(is_parent)), Vec::new());
        for _ in 0..LOOKS_MAX {
            let Some(task) = left.pop() else { break };
            let opened = self.opened(task);
            let children = opened.revived_children(task, &self.continued_steps(task, &opened).0);
            left.extend(children.iter().copied().filter(is_parent));
            found.extend(children);
        }
        found
    }
}
