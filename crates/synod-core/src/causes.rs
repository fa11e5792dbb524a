//! Which task a request comes from, if the tasks that its caller holds do not tell: one that the same transaction ends, one that the request names, or that of the agent that fired a schedule.

use crate::ids::Serial;
use crate::record;

record! {
    /// Where a task comes from.
    #[derive(Copy)]
    pub(crate) struct Origin {
        /// The task that led to it.
        parent: Serial,
        /// The first of these tasks, which no other task led to.
        root: Serial,
        /// The number of tasks between that one and this one, itself included.
        generation: u32,
    }
}

/// The origins for the tasks that a command pushes. They are noted in advance, because an ended task may be deleted at once.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Causes {
    /// The origin of a task that names no parent.
    pub usual: Option<Origin>,
    /// The origins from all tasks that the transaction ends.
    pub ended: Vec<Origin>,
    /// Those of these tasks that it finishes although they were cancelled; what they lead to is cancelled too.
    pub cancelled: Vec<Serial>,
    /// Whether the transaction does more than to report on tasks, to finish or restart them, and to claim others.
    pub has_follow_ups: bool,
    /// The task whose program has sent the request, if that names one.
    pub named: Option<Serial>,
    /// Whether the task that has fired the schedule may repeat what it has done before a restore.
    pub may_repeat: bool,
}
