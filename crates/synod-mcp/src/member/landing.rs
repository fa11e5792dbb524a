//! What a member remembers about its branch: the last submission, the locks that wait for it, and a task that was taken away.

use super::Member;
use crate::handle::Handle;
use crate::locked;
use std::collections::{BTreeMap, BTreeSet};
use synod_core::machines::lock::overlap;

/// Limit for remembered locks that are bound to a submission.
const BOUND_MAX: usize = 1_000;

#[derive(Debug, Default)]
pub(crate) struct Landing {
    /// The task of the last submission, and the files that it changes.
    pub submitted: Option<(u64, Vec<String>)>,
    /// Locks that the model has unlocked, and that are kept because their changes have not landed.
    pub deferred: BTreeSet<Handle>,
    /// Locks that end with a submission, and its task.
    pub bound: BTreeMap<Handle, u64>,
    /// The task that was taken away, until another one is claimed.
    pub lost: Option<u64>,
    /// The task that the work in the worktree belongs to.
    pub worked_on: Option<u64>,
    /// Whether the newest task is about a branch that has come back.
    pub is_mending: bool,
}

impl Member {
    /// Reads or changes it.
    pub(crate) fn landing<T>(&self, act: impl FnOnce(&mut Landing) -> T) -> T {
        act(&mut locked(&self.state).landing)
    }

    /// The names of a lock that it holds.
    pub(crate) fn names_of(&self, lock: Handle) -> Vec<String> {
        let state = self.state();
        state
            .locks
            .get(&lock.number)
            .filter(|(held, ..)| *held == lock)
            .map(|(_, names, _)| names.clone())
            .unwrap_or_default()
    }

    /// Whether a lock that it holds covers one of these files.
    pub(crate) fn covers(&self, lock: Handle, files: &[String]) -> bool {
        self.names_of(lock).iter().any(|name| files.iter().any(|file| overlap(name, file)))
    }

    /// Notes that a lock ends with this task, and no longer by a call.
    pub(crate) fn bound_lock(&self, lock: Handle, task: u64) {
        self.ended_lock(lock);
        self.landing(|landing| {
            landing.bound.insert(lock, task);
            if landing.bound.len() > BOUND_MAX {
                landing.bound.pop_first();
            }
        });
    }
}
