//! Rule 7: failed steps that may have had their effect. Only a try with the same idempotency key can find that out.

use super::super::*;

/// How many descendants one search looks at.
const LOOKS_MAX: usize = 10_000;

impl Queues {
    /// Gives the steps of a task new idempotency keys, except for those that have failed and are not forgotten.
    pub(super) fn renew_keys(&mut self, task: Serial) {
        let restarts = self.run(task).restarts;
        let failed = self.steps_after(task, 0).filter(|(_, row)| row.state == StepState::Failed);
        for number in failed.map(|it| it.0).collect::<Vec<_>>() {
            if let Some(row) = self.tables.steps.edit(&(task, number)) {
                row.details.get_or_insert_default().restarts.get_or_insert(restarts);
            }
        }
        self.with_run(task, |run| run.restarts = restarts.saturating_add(1));
    }

    /// A task, and the descendants of its steps from this number on.
    pub(super) fn tree_from(&self, task: Serial, first: u32) -> impl Iterator<Item = Serial> {
        let mut left = vec![(task, first)];
        let tree = std::iter::from_fn(move || {
            let (task, first) = left.pop()?;
            let children = self.tables.spawned.under(task).filter(|(.., step)| *step >= first);
            left.extend(children.take(LOOKS_MAX).map(|(_, child, _)| (child, 0)));
            Some(task)
        });
        tree.take(LOOKS_MAX)
    }

    /// Those of them with such failures, each with the name of the first.
    pub(super) fn doubts_from(&self, task: Serial, first: u32) -> impl Iterator<Item = (Serial, Box<str>)> {
        self.tree_from(task, first).filter_map(move |own| {
            self.tables.courses.get(own).filter(|course| course.has_doubted)?;
            let opened = self.opened(own);
            let mut rows = opened.steps_after(own, if own == task { first.saturating_sub(1) } else { 0 });
            let (_, row) = rows.find(|(_, row)| row.details.as_ref().is_some_and(|it| it.is_in_doubt))?;
            Some((own, row.name.clone()))
        })
    }
}
