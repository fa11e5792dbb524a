//! Children that were cancelled by themselves, such as one order of a batch whose customer has withdrawn it.
//!
//! A retry of the parent continues such children only if nothing else has ended the parent.

use super::super::*;
use super::reopen::{Failure, Reopening, with_causes};
use crate::rules::Rules;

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
        if let Some(row) = self.tables.steps.edit(&(parent, step)).filter(|row| row.child() == Some(task)) {
            row.details.get_or_insert_default().is_withdrawn = true;
        }
    }

    fn withdrawn_child(&self, task: Serial, failure: &Failure) -> Option<Serial> {
        let details = self.tables.steps.get(&(task, failure.number))?.details.as_ref()?;
        details.child.filter(|_| details.is_withdrawn)
    }

    /// Leaves them out of the failures to reopen, if the task has ended for another reason.
    pub(super) fn spare_withdrawn(&self, task: Serial, failures: &mut Vec<Failure>) {
        if failures.iter().all(|it| self.withdrawn_child(task, it).is_none()) {
            return;
        }
        let Course { escaped, is_strict, .. } = self.course(task);
        let escaped = with_causes(failures, escaped);
        let is_child =
            |it: &Failure| self.tables.steps.get(&(task, it.number)).and_then(StepRow::child).is_some();
        let mut others = failures.iter().filter(|it| self.withdrawn_child(task, it).is_none());
        // An error of the program itself does not say which failures it means.
        let has_other_reason = match escaped.is_empty() {
            true => is_strict || others.any(is_child),
            false => {
                let is_cause = |it: &Failure| it.is_in(&escaped) && it.causes.is_empty();
                others.any(is_cause) || !failures.iter().any(is_cause)
            }
        };
        failures.retain(|it| !has_other_reason || self.withdrawn_child(task, it).is_none());
    }

    /// The sentence for an ended task whose retry would continue one.
    pub(super) fn why_withdrawn(&self, task: Serial, rules: Rules, say: &mut impl FnMut(String)) {
        let Course { escaped, is_strict, has_given_up, .. } = self.course(task);
        let failures =
            self.reopenable(task, rules, Reopening::by_retry(&escaped, is_strict && !has_given_up));
        let children: Vec<_> = failures.iter().filter_map(|it| self.withdrawn_child(task, it)).collect();
        if let Some(first) = children.first() {
            say(format!(
                "a retry continues its children that were cancelled by themselves (tasks: {}, the first is {first}); if their work must not happen, let the code pass over them, or leave this task as it is",
                children.len()
            ));
        }
    }
}
