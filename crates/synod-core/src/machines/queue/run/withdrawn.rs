//! Children that were cancelled by themselves, such as one order of a batch whose customer has withdrawn it.
//!
//! A retry of the parent continues such children only if nothing else has ended the parent.

use super::super::*;
use super::reopen::{Failure, with_causes};
use crate::rules::Rules;

/// How many descendants one `why` looks at.
const LOOKS_MAX: usize = 10_000;

impl Queues {
    /// Before a cancel that names this task. A parent that cancels its own children wants them back in a retry.
    pub(in super::super) fn note_withdrawn(&mut self, cx: &Context<'_>, task: Serial) {
        let owner = self.tables.owners.get(task).filter(|_| cx.settings.rules().asks_before_retries());
        let Some(&Owner { parent, step, .. }) = owner else { return };
        let is_own = self.tables.leases.get(parent).is_some_and(|lease| lease.agent == cx.caller.agent);
        if is_own || matches!(self.state_of(task), Some(State::Done | State::Cancelled)) {
            return;
        }
        self.unseal(parent);
        if self.tables.steps.get(&(parent, step)).is_some_and(|row| row.child() == Some(task)) {
            self.set_withdrawn(parent, step, true);
        }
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

    /// Those that a plain retry of an ended task would continue, also below the other children that it continues.
    pub(super) fn withdrawn_below(&self, task: Serial, rules: Rules) -> Vec<Serial> {
        let (mut left, mut found) = (vec![task], Vec::new());
        for _ in 0..LOOKS_MAX {
            let Some(task) = left.pop() else { break };
            if self.tables.spawned.first_under(task).is_none() {
                continue;
            }
            let (course, opened) = (self.course(task), self.opened(task));
            let failures = opened.failures(task, "", course.is_strict, rules);
            let escaped = with_causes(&failures, course.escaped.iter().copied());
            let spares = opened.has_other_reason(task, &course, &failures);
            for failure in failures.iter().filter(|it| !it.is_followed || it.is_in(&escaped)) {
                let child = opened.tables.steps.get(&(task, failure.number)).and_then(StepRow::child);
                match opened.withdrawn_child(task, failure) {
                    Some(_) if spares => {}
                    withdrawn => {
                        found.extend(withdrawn);
                        left.extend(child);
                    }
                }
            }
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
