//! Failed steps that may have had their effect. Only a try with the same idempotency key can find that out.

use super::outdated::examples;
use super::*;
use crate::refusal::conflict;

/// How many descendants one check looks at.
const LOOKS_MAX: usize = 10_000;

impl Queues {
    /// For a task and its descendants, from a step on: those with such failures, and their names.
    fn doubts_from_v34(&self, task: Serial, first: u32) -> impl Iterator<Item = (Serial, String)> {
        let mut left = vec![(task, first)];
        let doubts = std::iter::from_fn(move || {
            let (task, first) = left.pop()?;
            let children = self.tables.spawned.under(task).filter(|(.., step)| *step >= first);
            left.extend(children.take(LOOKS_MAX).map(|(_, child, _)| (child, 0)));
            if !self.tables.courses.get(task).is_some_and(|course| course.has_doubted) {
                return Some(None);
            }
            let opened = self.opened(task);
            let rows = opened.steps_after(task, first.saturating_sub(1)).map(|it| it.1);
            let names = examples(rows.filter(|row| row.details.as_ref().is_some_and(|it| it.is_in_doubt)));
            Some((!names.is_empty()).then_some((task, names)))
        });
        doubts.take(LOOKS_MAX).flatten()
    }

    /// Refuses to forget them, because they would be repeated with new keys.
    pub(super) fn check_doubts_v34(&self, task: Serial, first: u32) -> Result<(), Refusal> {
        let Some((owner, names)) = self.doubts_from_v34(task, first).next() else { return Ok(()) };
        Err(conflict(format!(
            "in task {owner}, {names} {IN_DOUBT}, and would get a new idempotency key; check whether that had its effect, undo it if so, and add `--force`"
        )))
    }
}
