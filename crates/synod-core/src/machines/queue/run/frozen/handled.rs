//! What a retry does with the children that have handled a cancel.
//!
//! One that has undone its work must be replaced, and any other would pay twice then.
//! The node sees only that calls have followed the cancel, so the operator says which it is with `children`.

use super::super::retry::still_cancelling;
use super::outdated::examples;
use super::reopen::Reopening;
use super::*;
use crate::refusal::conflict;
use std::collections::BTreeSet;

/// How many descendants one retry looks at.
const LOOKS_MAX: usize = 100_000;
/// How many levels of pushes below a replaced task belong to its work.
const DEPTH_MAX: usize = 200;
/// Begins the name of the record by which an SDK notes that the program has given up a call.
const WITHDRAWAL: &str = "(cancelled) ";

impl Queues {
    /// Continues or replaces the descendants that have handled a cancel, as far as this retry takes them up again.
    pub(super) fn settle_children(
        &mut self,
        cx: &Context<'_>,
        task: Serial,
        retry: &Retry<'_>,
        out: &mut Out,
    ) -> Result<(), Refusal> {
        let (choice, force) = (retry.children, retry.force);
        let (mut left, mut open) = (self.revived_children(task, &[]), Vec::new());
        let (mut looks, mut resumed) = (0..LOOKS_MAX, BTreeSet::new());
        while let (Some(child), Some(_)) = (left.pop(), looks.next()) {
            if choice != Some(Children::Replace) {
                self.check_continues(task, child, retry)?;
            }
            if !matches!(self.state_of(child), Some(State::Dead | State::Cancelled)) {
                continue;
            }
            self.unseal(child);
            self.tables.unsealed.put(child);
            // It has not reached its end, so a compensation may have begun without a record.
            let is_interrupted = self.is_cancelling(child);
            if let Some(cancel) =
                self.cancel_step(child).filter(|_| is_interrupted || self.follows_cancel(child))
            {
                let has_worked = self.steps_after(child, 0).next().is_some_and(|it| it.0 < cancel);
                if !has_worked {
                    self.note_replaced(child);
                    continue;
                }
                if choice != Some(Children::Keep) && (is_interrupted || self.handlers(child).next().is_some())
                {
                    open.push(child);
                    continue;
                }
                self.forget_cancel(cx, child, cancel, out);
            }
            // The child loses its cancel when its parent continues it, and then wants its own children back.
            let owes = |(parent, _)| self.owes_cancel(parent) && !resumed.contains(&parent);
            let lost = self.course(child).cancel.filter(|_| !self.spawn_of(child).is_some_and(owes));
            if lost.is_some() {
                resumed.insert(child);
                self.with_course(child, |course| course.cancel = None);
            }
            left.extend(self.revived_children(child, &self.reopened_by_retry(child)));
            if lost.is_some() {
                self.with_course(child, |course| course.cancel = lost);
            }
        }
        if choice.is_none() && !open.is_empty() {
            return Err(self.ask_about(task, open));
        }
        for child in open {
            if !force {
                self.check_doubts_v34(child, 0)?;
            }
            self.note_replaced(child);
        }
        Ok(())
    }

    /// Refuses to let a new child repeat the work of one that cannot go on.
    fn check_continues(&mut self, task: Serial, child: Serial, retry: &Retry<'_>) -> Result<(), Refusal> {
        if self.is_unfinished(child) && self.is_cancelling(child) || self.tables.orphans.has(child) {
            return Err(still_cancelling(child, task));
        }
        if self.tables.tasks.has(child) {
            return Ok(());
        }
        let what = format!(
            "task {child}, below task {task}, is deleted, so a new child repeats its work with new idempotency keys"
        );
        // The plain retry of a plain task works as in 0.3.
        if retry.force
            || retry.children.is_some()
            || !retry.again.is_empty()
            || self.course(task).is_strict
            || self.has_grace(task)
        {
            return Err(conflict(format!(
                "{what}; check what it had done, undo that, and add `--children replace`"
            )));
        }
        self.warn(task, &what);
        Ok(())
    }

    /// The answer holds for their descendants too, so the question names what those have done.
    fn ask_about(&mut self, task: Serial, mut tasks: Vec<Serial>) -> Refusal {
        tasks.sort_unstable();
        let (children, mut next) = (tasks.len(), 0);
        while let Some(&parent) = tasks.get(next).filter(|_| next < LOOKS_MAX) {
            self.unseal(parent);
            tasks.extend(self.tables.spawned.under(parent).map(|(_, child, _)| child));
            next += 1;
        }
        let handlers = |tasks: &[Serial]| examples(tasks.iter().flat_map(|task| self.handlers(*task)));
        let (own, below) = (handlers(&tasks[..children]), handlers(&tasks[children..]));
        let own = if own.is_empty() { "steps that have not ended".into() } else { own };
        let below = if below.is_empty() { below } else { format!(", and their descendants with {below}") };
        conflict(format!(
            "children of task {task} (tasks: {children}, the first is {}) have handled their cancel with {own}{below}; if all have undone their work, add `--children replace`, which repeats it with new idempotency keys; if none has undone anything, add `--children keep`; otherwise first retry those that have undone nothing, as their `synod why` says",
            tasks[0]
        ))
    }

    /// Whether a new child has taken the place of this task, or of one that has led to it.
    pub(super) fn is_replaced_v34(&self, task: Serial) -> bool {
        let is_replaced = |task| self.tables.courses.get(task).is_some_and(|course| course.is_replaced);
        self.line_up_from(task).take(DEPTH_MAX).any(is_replaced)
    }

    /// The children of the steps that are reopened, and of those with these numbers.
    pub(super) fn revived_children(&self, task: Serial, numbers: &[u32]) -> Vec<Serial> {
        let revived =
            |(number, row): &(u32, &StepRow)| row.is_again() || numbers.binary_search(number).is_ok();
        self.steps_after(task, 0).filter(revived).filter_map(|(_, row)| row.child()).collect()
    }

    /// The numbers of the steps that a plain retry would reopen, in their order.
    fn reopened_by_retry(&self, task: Serial) -> Vec<u32> {
        let Course { escaped, is_strict, has_given_up, .. } = self.course(task);
        let how = Reopening::by_retry(&escaped, is_strict || has_given_up);
        self.reopenable(task, how).iter().map(|failure| failure.number).collect()
    }

    /// The calls that a program has made after it has got its cancel.
    fn handlers(&self, task: Serial) -> impl Iterator<Item = &StepRow> {
        let cancel = self.cancel_step(task).unwrap_or(u32::MAX);
        let later = self.steps_after(task, 0).filter(move |(number, row)| {
            *number > cancel
                && row.seen.is_none_or(|seen| seen >= cancel)
                && !row.name.starts_with("(release ")
        });
        later.map(|(_, row)| row)
    }

    /// Lets a task that has handled its cancel go on with all its results and idempotency keys.
    pub(super) fn withdraw_cancel(&mut self, task: Serial) {
        let Some(cancel) =
            self.cancel_step(task).filter(|_| !self.is_cancelling(task) && self.follows_cancel(task))
        else {
            return;
        };
        let handlers = examples(self.handlers(task));
        self.lose_keys_before(task, cancel);
        let is_passed =
            |row: &StepRow| row.state == StepState::Cancelled && row.order.is_none_or(|it| it > cancel);
        let rows: Vec<_> = self.steps_after(task, 0).map(|(number, row)| (number, row.clone())).collect();
        for (number, row) in rows {
            if number == cancel || number > cancel && row.name.starts_with(WITHDRAWAL) {
                self.delete_step(task, number);
            } else if is_passed(&row) || number > cancel && row.state == StepState::Failed {
                let Some(details) =
                    self.tables.steps.edit(&(task, number)).map(|it| it.details.get_or_insert_default())
                else {
                    continue;
                };
                (details.again, details.tries) = (true, None);
            }
        }
        self.with_course(task, |course| course.is_forced = true);
        self.warn(task, &format!("its work {REOPENED} calls have followed its cancel: {handlers}"));
    }

    /// Lets a task go on where its cancel has met it, with the same idempotency keys.
    fn forget_cancel(&mut self, cx: &Context<'_>, task: Serial, cancel: u32, out: &mut Out) {
        self.with_course(task, |course| course.cancel = None);
        self.lose_keys_before(task, cancel);
        self.drop_steps(cx, task, cancel, "its parent is retried", out);
    }
}
