//! Refuses the retries that would build on undone work, or do work twice. `force` overrules these checks.

use super::super::retry::still_cancelling;
use super::*;
use crate::refusal::conflict;
use std::cell::LazyCell;

/// How many descendants one check looks at.
const LOOKS_MAX: usize = 10_000;
/// Ends the advice for `--from` after a compensation.
pub(super) const NEW_KEYS: &str = "`--from` repeats all later effects, with new idempotency keys";
/// Follows that after a cancel.
pub(super) const UNDONE_NOTHING: &str =
    "; if it has undone nothing, retry it with `--force --keep` instead, which keeps all results and keys";

/// What to do about a dead child whose parent has compensated without it.
const STRANDED: &str = "check whether its failed step had its effect, because a retry would repeat that step, and its parent would not undo it";

impl Queues {
    pub(super) fn check_retry_v34(&self, task: Serial, retry: &Retry<'_>) -> Result<(), Refusal> {
        let is_meant = retry.force && retry.tasks.len() == 1;
        if self.is_replaced_v34(task)
            && !is_meant
            && (retry.from.is_some() || self.undoing_since(task).is_none())
        {
            return Err(conflict(format!(
                "task {task} may do its work twice, because {REPLACED}; if no other task does that work, retry it alone with `--force`"
            )));
        }
        let Course { has_given_up, is_strict, .. } = self.course(task);
        // A strict task keeps its failure, so a plain retry is safe, and lets corrected code handle it.
        match (has_given_up && retry.from.is_none(), is_strict, retry.force) {
            (true, false, false) => Err(conflict(format!(
                "task {task} may have compensated for its failure; retry it with `--from STEP`, from the earliest step whose effect it has undone, or with `--force` if it has undone nothing; {NEW_KEYS}"
            ))),
            (_, _, false) if retry.from.is_some() || self.undoing_since(task).is_none() => {
                self.check_relatives(task, retry.from.is_some())
            }
            _ => Ok(()),
        }
    }

    fn check_relatives(&self, task: Serial, forgets: bool) -> Result<(), Refusal> {
        if let Some(parent) = self.left_behind_by(task) {
            return Err(conflict(format!(
                "task {parent} has gone on after the failure of its child, task {task}, and would not get a new result; retry the parent, or add `--force`"
            )));
        }
        // A plain retry takes up the others again.
        match self.loose_ends(task).into_iter().find(|child| forgets || self.is_cancelling(*child)) {
            Some(child) if self.is_unfinished(child) => Err(still_cancelling(child, task)),
            Some(child) => Err(conflict(format!(
                "task {child}, below task {task}, {}, or add `--force` to go on",
                self.loose_end(child)
            ))),
            None => Ok(()),
        }
    }

    /// The number of the outcome for which a task still has to compensate: its cancel, or a failure whose handler has failed.
    pub(super) fn undoing_since(&self, task: Serial) -> Option<u32> {
        let course = self.tables.courses.get(task).filter(|course| course.grace_ms.is_some())?;
        if course.cancel.is_some() {
            return Some(self.cancel_step(task).unwrap_or(u32::MAX));
        }
        if course.has_given_up || self.state_of(task) != Some(State::Dead) {
            return None;
        }
        let opened = self.opened(task);
        let failed = || opened.steps_after(task, 0).map(|(_, row)| row).filter(|row| row.has_failed());
        let escaped = failed().filter(|row| row.order.is_some_and(|order| course.escaped.contains(&order)));
        let seen = escaped.filter_map(|row| row.seen).min()?;
        let handled = failed().filter(|row| row.inside.is_none() && !row.name.starts_with('('));
        handled.filter_map(|row| row.order).filter(|order| *order <= seen).max()
    }

    /// The parent that has acted on the failure of a task, if it can compensate and the task has nothing left to undo.
    pub(super) fn left_behind_by(&self, task: Serial) -> Option<Serial> {
        let parent = self.tables.owners.get(task).filter(|_| self.undoing_since(task).is_none())?.parent;
        (self.has_grace(parent) || self.course(parent).has_given_up).then(|| self.passed_by(task))?
    }

    /// Whether a dead child has no compensation to continue, and its parent has compensated for a cancel without it.
    pub(super) fn is_stranded(&self, task: Serial) -> bool {
        let is_passed = |(parent, step): (Serial, u32)| {
            let opened = self.opened(parent);
            opened.recorded_cancel(parent).is_some_and(|cancel| step < cancel)
                && opened.follows_cancel(parent)
        };
        self.state_of(task) == Some(State::Dead)
            && self.spawn_of(task).is_some_and(is_passed)
            && (self.undoing_since(task).is_none()
                || self.is_cancelling(task)
                    && self.opened(task).steps_after(task, 0).all(|(_, row)| row.has_failed()))
    }

    /// The parent of a task, if it has acted on its failure.
    fn passed_by(&self, task: Serial) -> Option<Serial> {
        let &Owner { parent, step, .. } = self.tables.owners.get(task)?;
        let opened = self.opened(parent);
        let row =
            opened.tables.steps.get(&(parent, step)).filter(|row| row.has_failed() && !row.is_again())?;
        (row.order.is_some() && !opened.followers(parent, step).1.is_empty()).then_some(parent)
    }

    /// The descendants that have yet to compensate, and those that became done after their parent had given up on them.
    fn loose_ends(&self, task: Serial) -> Vec<Serial> {
        let (mut parents, mut found, mut looks) = (vec![task], Vec::new(), LOOKS_MAX);
        while let Some(parent) = parents.pop() {
            let opened = LazyCell::new(|| self.opened(parent));
            for (_, child, step) in self.tables.spawned.under(parent).take(looks) {
                let is_unused = self.state_of(child) == Some(State::Done)
                    && self.has_grace(child)
                    && opened.tables.steps.get(&(parent, step)).is_some_and(StepRow::has_failed);
                found.extend((is_unused || self.undoing_since(child).is_some()).then_some(child));
                parents.push(child);
                looks -= 1;
            }
        }
        found
    }

    /// What is wrong with such a task, and what to do.
    fn loose_end(&self, task: Serial) -> String {
        match self.state_of(task) {
            _ if self.is_stranded(task) => format!("is dead; {STRANDED}"),
            Some(State::Done) => {
                "is done, but its parent has not got its result; check whether you must undo its work".into()
            }
            Some(State::Dead | State::Cancelled) => {
                let what = if self.is_cancelling(task) { "has not" } else { "may not have" };
                format!("{what} completed its compensation; continue that with `synod queue retry {task}`")
            }
            _ => format!("is still being cancelled; see `synod why {task}`"),
        }
    }
}
