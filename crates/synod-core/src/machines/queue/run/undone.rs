//! Refuses the retries that would build on undone work, or do work twice. `force` overrules these checks.

use super::super::*;
use crate::refusal::{Reason, conflict};
use crate::rules::Rules;

/// How many descendants one check looks at.
const LOOKS_MAX: usize = 10_000;

impl Queues {
    pub(in super::super) fn check_retry(&self, task: Serial, retry: &Retry<'_>) -> Result<(), Refusal> {
        let Course { has_given_up, is_strict, .. } = self.course(task);
        // A strict task keeps its failure, so a plain retry is safe, and lets corrected code handle it.
        match (has_given_up && retry.from.is_none(), is_strict, retry.force) {
            (true, true, true) => Err(conflict(format!(
                "task {task} is strict, and keeps the failures that steps have followed; retry it without `--force`, or with `--from STEP`"
            ))),
            (true, false, false) => Err(conflict(format!(
                "task {task} may have compensated for its failure; retry it with `--from STEP`, from the first step that it has undone, or with `--force` if it has undone nothing"
            ))),
            (_, _, false) if !self.is_cancelling(task) => self.check_relatives(task),
            _ => Ok(()),
        }
    }

    fn check_relatives(&self, task: Serial) -> Result<(), Refusal> {
        if let Some(parent) = self.left_behind_by(task) {
            return Err(conflict(format!(
                "task {parent} has gone on after the failure of its child, task {task}, and would not get a new result; retry the parent, or add `--force`"
            )));
        }
        match self.cancelling_below(task) {
            Some(child) if self.is_unfinished(child) => Err(conflict(format!(
                "task {child}, below task {task}, is still being cancelled; try again when it has ended"
            ))
            .because(Reason::Cancelling)
            .retry_after(100)),
            Some(child) => Err(conflict(format!(
                "task {child}, below task {task}, has not completed its compensation; retry that task first, or add `--force` to go on without that"
            ))),
            None => Ok(()),
        }
    }

    /// The parent that has acted on the failure of a task, if both can compensate.
    fn left_behind_by(&self, task: Serial) -> Option<Serial> {
        let &Owner { parent, step, .. } = self.tables.owners.get(task)?;
        self.course(task).grace_ms.and(self.course(parent).grace_ms)?;
        let opened = self.opened(parent);
        let row =
            opened.tables.steps.get(&(parent, step)).filter(|row| row.has_failed() && !row.is_again())?;
        (row.order.is_some() && !opened.followers(parent, step).1.is_empty()).then_some(parent)
    }

    /// A descendant that has a cancel to handle.
    fn cancelling_below(&self, task: Serial) -> Option<Serial> {
        let children = |task| self.tables.spawned.under(task).map(|(_, child, _)| child);
        let mut open: Vec<Serial> = children(task).collect();
        let next = || open.pop().inspect(|task| open.extend(children(*task)));
        std::iter::from_fn(next).take(LOOKS_MAX).find(|task| self.is_cancelling(*task))
    }

    /// How an operator lets an ended task go on.
    pub(in super::super) fn retry_advice(&self, task: Serial, rules: Rules) -> String {
        let plain = |flags: &str| format!("retry it with `synod queue retry {task}{flags}`");
        if !rules.orders_compensations() {
            return plain("");
        }
        let is_cancelling = self.is_cancelling(task);
        if let Some(parent) = self.left_behind_by(task).filter(|_| !is_cancelling) {
            return format!("its parent has gone on without it; see `synod why {parent}`");
        }
        match self.has_given_up(task) || !is_cancelling && self.opened(task).follows_cancel(task) {
            true => format!("{}, from the first step that it has undone", plain(" --from STEP")),
            false => plain(""),
        }
    }

    /// A sentence about a compensation that an ended task has left open.
    pub(super) fn why_not_undone(&self, task: Serial) -> Option<String> {
        let child = Some(task)
            .filter(|task| !self.is_unfinished(*task))
            .and_then(|task| self.cancelling_below(task))?;
        Some(format!("task {child}, below it, has not completed its compensation; see `synod why {child}`"))
    }
}
