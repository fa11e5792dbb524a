//! Children that an operator has retried after the end of their parent.
//!
//! A cancel goes from each task that it ends to the children of that task, so it would stop at their parent.
//! So would a retry. It only names them, because each may need answers of its own, such as whether it has undone its work.

use super::*;
use crate::rules::Rules;
use std::collections::BTreeSet;

impl Queues {
    /// Before the cancel of a task: cancels those below it. Returns those of sagas instead, because they may be refunds.
    pub(super) fn cancel_revived_v34(
        &mut self,
        task: Serial,
        now: Millis,
        settings: &Settings,
        out: &mut Out,
    ) -> Vec<Serial> {
        let mut revived = self.revived_below(task);
        revived.retain(|child| self.doomed_by(*child).is_none() && !self.is_cancelling(*child));
        let is_of_saga =
            |child: &Serial| self.owners_of(*child).take_while(|it| *it >= task).any(|it| self.is_saga(it));
        let (spared, revived): (Vec<_>, Vec<_>) = revived.into_iter().partition(is_of_saga);
        let reason = format!("task {task}, above it, was cancelled");
        for child in revived {
            if self.is_unfinished(child) {
                self.cancel_tree(child, Some(&reason), now, settings, out);
            }
        }
        spared
    }

    /// The same where no reply could name the spared ones.
    pub(in super::super) fn cancel_revived_unasked_v34(
        &mut self,
        task: Serial,
        now: Millis,
        settings: &Settings,
        out: &mut Out,
    ) {
        let spared = self.cancel_revived_v34(task, now, settings, out);
        if let Some(first) = spared.first() {
            self.warn(task, &format!(
                "retried children of a saga have outlasted its cancel (tasks: {}, the first is {first}); cancel those that are no refunds",
                spared.len()
            ));
        }
    }

    pub(super) fn note_retry(&mut self, task: Serial, is_alone: bool, rules: Rules) {
        if rules.follows_lone_retries()
            && self.tables.owners.has(task)
            && is_alone != self.is_retried_alone(task)
        {
            self.with_extra(task, |extra| extra.is_retried_alone = is_alone);
        }
    }

    fn is_retried_alone(&self, task: Serial) -> bool {
        self.tables.extras.get(task).is_some_and(|extra| extra.is_retried_alone)
    }

    /// Whether a task was retried alone, and then cancelled only because of a task above it.
    pub(super) fn is_stopped_revival(&self, task: Serial) -> bool {
        self.is_retried_alone(task)
            && (self.state_of(task) == Some(State::Cancelled)
                || self.is_unfinished(task) && self.is_cancelling(task))
            && self.stop_of(task).is_none()
            && !self.is_replaced_v34(task)
    }

    /// Those below an ended task that its retry would not continue.
    pub(super) fn stopped_revivals(&self, task: Serial) -> Vec<Serial> {
        // What is below a withdrawn task is not wanted either.
        let is_wanted = |it: Serial| self.stop_of(it).is_none_or(|filter| filter.is_some());
        let mut found = self.with_descendants(task, is_wanted);
        found.retain(|it| *it != task && self.is_stopped_revival(*it));
        if !found.is_empty() {
            let continued: BTreeSet<_> = self.continued_below(task).into_iter().collect();
            found.retain(|it| !continued.contains(it));
        }
        found
    }
}
