//! Children that an operator has retried after the end of their parent.
//!
//! A cancel goes from each task that it ends to the children of that task, so it would stop at their parent.
//! So would a retry. It only names them, because each may need answers of its own, such as whether it has undone its work.

use super::super::*;
use crate::rules::Rules;
use std::collections::BTreeSet;

impl Queues {
    /// Whether a cancel that names this task has to look for them. One by a label names them itself.
    pub(in super::super) fn reaches_revived(
        &self,
        cx: &Context<'_>,
        task: Serial,
        filter: Option<&str>,
    ) -> bool {
        let is_label = |filter| self.labelled(filter, task..=task).next().is_some();
        cx.settings.rules().remembers_all_cancels() && !cx.is_outsider && !filter.is_some_and(is_label)
    }

    /// Before the cancel of a task: cancels those below it. Returns those of sagas instead, because they may be refunds.
    pub(in super::super) fn cancel_revived(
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
    pub(super) fn cancel_revived_unasked(
        &mut self,
        task: Serial,
        now: Millis,
        settings: &Settings,
        out: &mut Out,
    ) {
        let spared = self.cancel_revived(task, now, settings, out);
        if let Some(first) = spared.first() {
            self.warn(task, &format!(
                "retried children of a saga have outlasted its cancel (tasks: {}, the first is {first}); cancel those that are no refunds",
                spared.len()
            ));
        }
    }

    pub(in super::super) fn note_retry(&mut self, task: Serial, is_alone: bool, rules: Rules) {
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
    pub(in super::super) fn is_stopped_revival(&self, task: Serial) -> bool {
        self.is_retried_alone(task)
            && (self.state_of(task) == Some(State::Cancelled)
                || self.is_unfinished(task) && self.is_cancelling(task))
            && self.stop_of(task).is_none()
            && !self.is_replaced(task)
    }

    /// Those below an ended task that its retry would not continue.
    pub(in super::super) fn stopped_revivals(&self, task: Serial) -> Vec<Serial> {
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

    pub(super) fn why_revivals(&self, task: Serial, say: &mut impl FnMut(String)) {
        let stopped = self.stopped_revivals(task);
        if let Some(first) = stopped.first() {
            say(format!(
                "its retry does not continue the descendants that were retried alone (tasks: {}, the first is {first}); retry them again",
                stopped.len()
            ));
        }
    }

    fn revived_below(&self, task: Serial) -> Vec<Serial> {
        let tree = self.with_descendants(task, |_| true);
        let ended = tree.into_iter().filter(|parent| !self.is_unfinished(*parent));
        ended.flat_map(|parent| self.tables.children.under(parent).map(|(_, child)| child)).collect()
    }

    /// A task and its descendants, parents first.
    fn with_descendants(&self, task: Serial, enters: impl Fn(Serial) -> bool) -> Vec<Serial> {
        let (mut parents, mut found) = (vec![task], Vec::new());
        while let Some(parent) = parents.pop() {
            found.push(parent);
            // Unlike its steps, these outlast the restarts of a parent.
            for (_, child) in self.tables.offspring.under(parent).rev() {
                parents.extend((self.tables.owners.has(child) && enters(child)).then_some(child));
            }
        }
        found
    }
}
