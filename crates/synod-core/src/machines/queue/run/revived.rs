//! Children that an operator has retried after the end of their parent.
//!
//! A cancel goes from each task that it ends to the children of that task, so it would stop at their parent.

use super::super::*;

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

    /// Before the cancel of a task: cancels those below it. Returns those of shielded steps instead.
    pub(in super::super) fn cancel_revived(
        &mut self,
        task: Serial,
        now: Millis,
        settings: &Settings,
        out: &mut Out,
    ) -> Vec<Serial> {
        let mut revived = self.revived_below(task);
        revived.retain(|child| self.doomed_by(*child).is_none() && !self.is_cancelling(*child));
        let is_shielded = |child: &Serial| !self.unshielded_line(*child).any(|above| above == task);
        let (spared, revived): (Vec<_>, Vec<_>) = revived.into_iter().partition(is_shielded);
        let reason = format!("task {task}, above it, was cancelled");
        for child in revived {
            if self.is_unfinished(child) {
                self.cancel_tree(child, Some(&reason), now, settings, out);
            }
        }
        spared
    }

    pub(super) fn revived_below(&self, task: Serial) -> Vec<Serial> {
        let tree = self.with_descendants(task, |_| true);
        let ended = tree.into_iter().filter(|parent| !self.is_unfinished(*parent));
        ended.flat_map(|parent| self.tables.children.under(parent).map(|(_, child)| child)).collect()
    }

    /// A task and its descendants, parents first.
    pub(super) fn with_descendants(&self, task: Serial, enters: impl Fn(Serial) -> bool) -> Vec<Serial> {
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
