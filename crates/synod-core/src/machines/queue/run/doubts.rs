//! Failed steps that may have had their effect. Only a try with the same idempotency key can find that out.

use super::super::*;
use super::outdated::examples;
use crate::refusal::conflict;
use synod_values::steps::IN_DOUBT;

/// How many descendants one check looks at.
const LOOKS_MAX: usize = 10_000;
/// How many of them `why` names.
const NAMED_MAX: usize = 10;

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

    /// For a task and its descendants, from a step on: those with such failures, and their names.
    fn doubts_from(&self, task: Serial, first: u32) -> impl Iterator<Item = (Serial, String)> {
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
    pub(super) fn check_doubts(&self, task: Serial, first: u32) -> Result<(), Refusal> {
        let Some((owner, names)) = self.doubts_from(task, first).next() else { return Ok(()) };
        Err(conflict(format!(
            "in task {owner}, {names} {IN_DOUBT}, and would get a new idempotency key; check whether that had its effect, undo it if so, and add `--force`"
        )))
    }

    /// Sentences about those of an ended task and of its descendants. The worker of a done task has left a warning.
    pub(super) fn why_doubts(&self, task: Serial, say: &mut impl FnMut(String)) {
        let is_told = |owner: Serial| owner == task && self.state_of(task) == Some(State::Done);
        for (owner, names) in self.doubts_from(task, 0).filter(|it| !is_told(it.0)).take(NAMED_MAX) {
            let place = if owner == task { String::new() } else { format!("in task {owner}, below it, ") };
            say(format!("{place}{names} {IN_DOUBT}; check whether that had its effect"));
        }
    }
}
