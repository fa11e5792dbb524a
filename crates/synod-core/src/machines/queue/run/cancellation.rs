//! How far a task with a grace period has come with its cancel.
//!
//! The state is stored as two facts: the reason in the course, until the cancel is handled, and the record by which the program gets it.

use super::super::*;

/// The name of that record.
pub(super) const CANCEL: &str = "(cancel)";

/// What moves a cancel on, besides its record. The death of a task does not.
#[derive(Clone, Copy)]
pub(in super::super) enum CancelEvent<'r> {
    /// The task is cancelled, for this reason.
    Request(&'r str),
    /// Its function has ended, or has compensated for an earlier failure.
    Settle,
    /// A retry lets it go on.
    TakeBack,
}

fn after(state: Option<Cancellation>, event: CancelEvent<'_>) -> Option<Cancellation> {
    use {CancelEvent::*, Cancellation::*};
    match (state, event) {
        (None | Some(Requested), Request(_)) => Some(Requested),
        (None | Some(Requested), Settle) => None,
        (Some(Delivered | Handled), Request(_)) => Some(Delivered),
        (Some(Delivered | Handled), Settle) => Some(Handled),
        (_, TakeBack) => None,
    }
}

impl Queues {
    pub(in super::super) fn cancellation(&self, task: Serial) -> Option<Cancellation> {
        let course = self.tables.courses.get(task).filter(|course| course.grace_ms.is_some())?;
        match (course.cancel.is_some(), self.opened(task).recorded_cancel(task).is_some()) {
            (false, false) => None,
            (true, false) => Some(Cancellation::Requested),
            (true, true) => Some(Cancellation::Delivered),
            (false, true) => Some(Cancellation::Handled),
        }
    }

    pub(in super::super) fn move_cancel(&mut self, task: Serial, event: CancelEvent<'_>) {
        let next = after(self.cancellation(task), event);
        if let Some(number) = self.cancel_step(task).filter(|_| next.is_none()) {
            self.delete_step(task, number);
        }
        self.with_course(task, |course| match (next, event) {
            (None | Some(Cancellation::Handled), _) => course.cancel = None,
            (_, CancelEvent::Request(reason)) => drop(course.cancel.get_or_insert_with(|| reason.into())),
            _ => {}
        });
    }

    pub(crate) fn is_cancelling(&self, task: Serial) -> bool {
        self.tables.courses.get(task).is_some_and(|course| course.cancel.is_some())
    }

    /// Whether the program has yet to learn of its cancel.
    pub(in super::super) fn owes_cancel(&self, task: Serial) -> bool {
        self.is_cancelling(task) && self.cancel_step(task).is_none()
    }

    pub(crate) fn has_grace(&self, task: Serial) -> bool {
        self.tables.courses.get(task).is_some_and(|course| course.grace_ms.is_some())
    }

    /// The step by which the program has learnt of its cancel.
    pub(in super::super) fn cancel_step(&self, task: Serial) -> Option<u32> {
        self.tables.courses.get(task)?.grace_ms?;
        self.recorded_cancel(task)
    }

    /// The same from the steps alone, which is all that `opened` has of a sealed task.
    pub(super) fn recorded_cancel(&self, task: Serial) -> Option<u32> {
        self.find_step(task, StepKind::Cancel, None, CANCEL, None).map(|(number, _)| number)
    }

    /// Whether a call has followed the cancel.
    pub(super) fn follows_cancel(&self, task: Serial) -> bool {
        self.recorded_cancel(task).is_some_and(|number| !self.followers(task, number).1.is_empty())
    }

    /// The number of the cancel, if a call has followed it. The task may be sealed.
    pub(super) fn followed_cancel(&self, task: Serial) -> Option<u32> {
        let opened = self.has_grace(task).then(|| self.opened(task))?;
        opened.recorded_cancel(task).filter(|_| opened.follows_cancel(task))
    }
}
