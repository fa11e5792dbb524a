//! Refuses the retries that would build on undone work, or do work twice. `force` overrules these checks.

use super::super::*;
use super::cancel::BETWEEN_TRIES;
use super::missed::MISSED;
use crate::refusal::{Reason, conflict};
use crate::rules::Rules;
use std::cell::LazyCell;
use synod_values::steps::{DELETED, GIVEN_UP, LEFT_BEHIND, OUTDATED, PASSED, REOPENED, REPLACED, SHIFTED};

/// How many descendants one check looks at.
const LOOKS_MAX: usize = 10_000;
/// How many of them `why` names.
const NAMED_MAX: usize = 10;
/// Ends the advice for `--from` after a compensation.
pub(super) const NEW_KEYS: &str = "`--from` repeats all later effects, with new idempotency keys";
/// Follows that after a cancel.
pub(super) const UNDONE_NOTHING: &str =
    "; if it has undone nothing, retry it with `--force --keep` instead, which keeps all results and keys";

/// What to do about a dead child whose parent has compensated without it.
const STRANDED: &str = "check whether its failed step had its effect, because a retry would repeat that step, and its parent would not undo it";

pub(super) fn still_cancelling(child: Serial, task: Serial) -> Refusal {
    conflict(format!(
        "task {child}, below task {task}, is still being cancelled; try again when it has ended"
    ))
    .because(Reason::Cancelling)
    .retry_after(100)
}

impl Queues {
    pub(in super::super) fn check_retry(&self, task: Serial, retry: &Retry<'_>) -> Result<(), Refusal> {
        let is_meant = retry.force && retry.tasks.len() == 1;
        if self.is_replaced(task) && !is_meant && (retry.from.is_some() || self.undoing_since(task).is_none())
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

    /// Whether a task has died in a compensation, which its retry would continue.
    pub fn owes_compensation(&self, task: Serial) -> bool {
        self.state_of(task) == Some(State::Dead) && self.undoing_since(task).is_some()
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

    /// The parent that may have done the work of a failed task in another way, and why.
    fn doubted_parent(&self, task: Serial) -> Option<(Serial, &'static str)> {
        let is_cancelled = self.state_of(task) == Some(State::Cancelled);
        let Some(owner) = self.tables.owners.get(task) else {
            return self.doubted_pusher(task, is_cancelled);
        };
        match owner.parent {
            parent if !self.tables.tasks.has(parent) => Some((parent, DELETED)),
            parent if is_cancelled && self.may_have_compensated(parent) => Some((parent, GIVEN_UP)),
            _ => Some((self.passed_by(task)?, PASSED)),
        }
    }

    /// The same for a task that is no child. A dead one does not count if the last compensation has pushed it.
    fn doubted_pusher(&self, task: Serial, is_cancelled: bool) -> Option<(Serial, &'static str)> {
        let (saga, pushed) = (self.tables.origins.get(task)?.parent, self.tables.tasks.get(task)?.pushed);
        let marks = self.is_saga(saga).then(|| self.marks(saga));
        if self.may_have_compensated(saga)
            && (is_cancelled || marks.as_ref().is_some_and(|it| it.precedes_end(pushed)))
        {
            return Some((saga, GIVEN_UP));
        }
        (pushed < marks?.start).then_some((saga, LEFT_BEHIND))
    }

    /// Whether a task has ended, and has undone its work or begun to.
    fn may_have_compensated(&self, task: Serial) -> bool {
        matches!(self.state_of(task), Some(State::Dead | State::Cancelled))
            && (self.has_given_up(task)
                || self.has_own_error(task)
                || self.owes_compensation(task) && !self.owes_cancel(task)
                || self.opened(task).follows_cancel(task))
    }

    /// Whether a task with a grace period has died without a failed step, for example of a `FatalError` after a refund.
    pub(super) fn has_own_error(&self, task: Serial) -> bool {
        self.state_of(task) == Some(State::Dead) && self.has_grace(task) && self.course(task).is_stuck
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

    /// How an operator lets an ended task go on.
    pub(in super::super) fn retry_advice(&self, task: Serial, rules: Rules) -> String {
        let plain = |flags: &str| format!("retry it with `synod queue retry {task}{flags}`");
        if !rules.orders_compensations() {
            return plain("");
        }
        if self.is_stranded(task) {
            return format!("its parent {GIVEN_UP}; {STRANDED}");
        }
        let is_cancelling = self.is_cancelling(task);
        if self.is_replaced(task) && self.undoing_since(task).is_none() {
            return REPLACED.into();
        }
        // The reason of a parent quotes that of its child.
        let own = self.history(task).pop().filter(|_| self.course(task).escaped.is_empty());
        if own.as_ref().is_some_and(|last| last.reason.contains(SHIFTED)) {
            return "its records do not fit its loop any more, so a plain retry would end in the same way"
                .into();
        }
        if own.is_some_and(|last| last.reason.contains(OUTDATED)) {
            return format!(
                "a recorded effect is outdated; once you have checked or corrected that, {}; a step that may have its effect twice can run again with `--again STEP` instead",
                plain(" --keep")
            );
        }
        if let Some(parent) = self.left_behind_by(task) {
            let own = if self.has_given_up(task) {
                "; it keeps its own failure until you retry it with `--force`"
            } else {
                ""
            };
            let what = if self.has_grace(parent) { LEFT_BEHIND } else { "has gone on without it" };
            return format!("its parent {what}; see `synod why {parent}`{own}");
        }
        if self.has_given_up(task) {
            if let Err(no) = self.check_lost_keys(task) {
                return format!("{}; go on only if it has also undone nothing", no.text);
            }
            return format!(
                "if it has undone nothing, {}, which repeats the failed steps with their keys, and may ask for `--keep` if other results have followed; otherwise with `synod queue retry {task} --from STEP`, from the earliest step whose effect it has undone; {NEW_KEYS}",
                plain(" --force")
            );
        }
        match !is_cancelling && self.opened(task).follows_cancel(task) {
            true => format!(
                "{}, from the earliest step whose effect it has undone; {NEW_KEYS}{UNDONE_NOTHING}",
                plain(" --from STEP")
            ),
            false => match (self.check_lost_keys(task), self.handled_failure(task)) {
                (Err(no), _) => no.text.to_string(),
                (Ok(()), Some(name)) => format!(
                    "{}; that keeps the failures which it has handled, such as that of `{name:.60}`; to repeat them with their keys, add `--force`, and `--again STEP` for each",
                    plain("")
                ),
                (Ok(()), None) => {
                    match self.doubted_parent(task).filter(|_| self.undoing_since(task).is_none()) {
                        Some((parent, what)) => format!(
                            "its parent, task {parent}, {what}; unless that has made up for it, {}",
                            plain("")
                        ),
                        None => plain(""),
                    }
                }
            },
        }
    }

    /// The first failed step of a strict task that has died of an error of its own.
    fn handled_failure(&self, task: Serial) -> Option<Box<str>> {
        self.tables.courses.get(task).filter(|it| it.is_strict && it.is_stuck)?;
        let opened = self.opened(task);
        let replaced = opened.replaced_failures(task);
        let mut rows = opened.steps_after(task, 0).filter(|it| !replaced.contains(&it.0)).map(|it| it.1);
        // A child that was cancelled with the task has no order: the program has not seen that.
        rows.find(|row| row.has_failed() && !row.is_again() && row.inside.is_none() && row.order.is_some())
            .map(|row| row.name.clone())
    }

    /// Sentences about what an ended task has left open below it.
    pub(super) fn why_not_undone(&self, task: Serial, say: &mut impl FnMut(String)) {
        let all = if self.is_unfinished(task) { Vec::new() } else { self.loose_ends(task) };
        for &child in all.iter().take(NAMED_MAX) {
            say(format!("task {child}, below it, {}", self.loose_end(child)));
        }
        if all.len() > NAMED_MAX {
            say(format!("there are {} such tasks below it", all.len()));
        }
        if let handled @ [first, ..] = &self.handled_cancels(task)[..] {
            say(format!(
                "it has children that have handled their cancel ({}, the first is task {first}); a retry takes them up with `--children replace` if they have undone their work, and with `--children keep` if they have undone nothing",
                handled.len()
            ));
        }
        if !self.is_unfinished(task) {
            let children = self.tables.spawned.under(task).take(LOOKS_MAX).map(|(_, child, _)| child);
            for child in children.filter(|child| self.has_given_up(*child)).take(NAMED_MAX) {
                say(format!(
                    "its child, task {child}, has acted on a failure, and a retry of its parent does not go past that; see `synod why {child}`"
                ));
            }
            let pushed = self.tables.offspring.under(task).rev().take(LOOKS_MAX).map(|(_, pushed)| pushed);
            let is_lost =
                |it: &Serial| self.state_of(*it) == Some(State::Dead) && !self.tables.owners.has(*it);
            for pushed in pushed.filter(|it| self.has_grace(task) && is_lost(it)).take(NAMED_MAX) {
                say(format!(
                    "it has pushed task {pushed}, which is dead; retry that first if it is a refund"
                ));
            }
            self.why_doubts(task, say);
        }
        for (child, warning) in self.doubts_below(task).into_iter().take(NAMED_MAX) {
            say(format!("warning of task {child}, below it: {warning}"));
        }
    }

    /// The children of a dead or cancelled task that have made calls after their cancel.
    fn handled_cancels(&self, task: Serial) -> Vec<Serial> {
        if !matches!(self.state_of(task), Some(State::Dead | State::Cancelled)) {
            return Vec::new();
        }
        let has_compensated = |child: &Serial| {
            self.state_of(*child) == Some(State::Cancelled) && self.opened(*child).follows_cancel(*child)
        };
        let opened = self.opened(task);
        let children = opened.steps_after(task, 0).filter_map(|(_, row)| row.child());
        children.take(LOOKS_MAX).filter(has_compensated).collect()
    }

    /// The warnings of descendants about steps that a cancel has left without an outcome, about missed cancels, and about results that may be outdated.
    fn doubts_below(&self, task: Serial) -> Vec<(Serial, &str)> {
        let (mut parents, mut found, mut looks) = (vec![task], Vec::new(), LOOKS_MAX);
        while let Some(parent) = parents.pop() {
            for (_, child, _) in self.tables.spawned.under(parent).take(looks) {
                let warnings = self.tables.courses.get(child).into_iter().flat_map(|it| &it.warnings);
                let is_done = self.state_of(child) == Some(State::Done);
                let is_meant = |text: &&str| {
                    text.contains(BETWEEN_TRIES) || is_done && (text.contains(REOPENED) || *text == MISSED)
                };
                found.extend(warnings.map(|it| &**it).filter(is_meant).map(|it| (child, it)));
                parents.push(child);
                looks -= 1;
            }
        }
        found
    }
}
