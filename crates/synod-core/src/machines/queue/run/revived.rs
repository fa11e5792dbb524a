//! Children that an operator has retried after the end of their parent.
//!
//! A cancel goes from each task that it ends to the children of that task, so it would stop at their parent.

use super::super::*;
use crate::rules::Rules;

/// How many descendants one cancel looks at, from the newest.
const LOOKS_MAX: usize = 100_000;
/// How many of those that have failed it looks at under older rules.
const FAILED_MAX: usize = 10_000;

impl Queues {
    /// Whether a cancel that names this task has to look for them. One by a label names them itself.
    pub(in super::super) fn reaches_revived(
        &self,
        cx: &Context<'_>,
        task: Serial,
        filter: Option<&str>,
    ) -> bool {
        let rules = cx.settings.rules();
        let is_label = |filter| {
            !rules.cancels_below_ended_tasks() || self.labelled(filter, task..=task).next().is_some()
        };
        rules.remembers_all_cancels() && !cx.is_outsider && !filter.is_some_and(is_label)
    }

    /// Before the cancel of a task: cancels those below it. Returns those of sagas instead, because they may be refunds.
    pub(in super::super) fn cancel_revived(
        &mut self,
        task: Serial,
        now: Millis,
        settings: &Settings,
        out: &mut Out,
    ) -> Vec<Serial> {
        let mut revived = self.revived_below(task, settings.rules());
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

    fn revived_below(&self, task: Serial, rules: Rules) -> Vec<Serial> {
        if !rules.cancels_below_ended_tasks() {
            return self.revived_below_failed(task);
        }
        let (mut parents, mut found, mut looks) = (vec![task], Vec::new(), LOOKS_MAX);
        while let Some(parent) = parents.pop() {
            if !self.is_unfinished(parent) {
                found.extend(self.tables.children.under(parent).map(|(_, child)| child));
            }
            // Unlike its steps, these outlast the restarts of a parent.
            for (_, child) in self.tables.offspring.under(parent).rev().take(looks) {
                looks -= 1;
                parents.extend(self.tables.owners.has(child).then_some(child));
            }
        }
        found
    }

    fn revived_below_failed(&self, task: Serial) -> Vec<Serial> {
        let is_above = |it: &Serial| self.is_parent(*it) && self.has_failed(*it);
        let (mut parents, mut found) = (Vec::from_iter(Some(task).filter(is_above)), Vec::new());
        for _ in 0..FAILED_MAX {
            let Some(parent) = parents.pop() else { break };
            found.extend(self.tables.children.under(parent).map(|(_, child)| child));
            parents.extend(self.tables.spawned.under(parent).map(|(_, child, _)| child).filter(is_above));
        }
        found
    }
}
