//! What belongs to a task or a job rather than to its holder: locks and request keys. Tasks and jobs have different numbers.

use super::{Command, Machines};
use crate::ids::{Fence, Millis, Serial};
use crate::machine::{Caller, Machine};
use crate::machines::lock;
use std::collections::BTreeSet;

impl Machines {
    /// The fence under which an agent holds a task or a job.
    pub(crate) fn lease_of(&self, work: Serial, agent: Serial) -> Option<Fence> {
        let lease = self.queue.lease(work).or_else(|| self.pipeline.lease(work));
        lease.filter(|(holder, _)| *holder == agent).map(|(_, fence)| fence)
    }

    /// The fence under which an agent holds the task that the lock in this command is for.
    pub(crate) fn lease_named(&self, command: &Command<'_>, agent: Serial) -> Option<Fence> {
        let Command::Lock(lock::Command::Acquire(acquire)) = command else { return None };
        self.lease_of(acquire.task?, agent)
    }

    /// The fences of all work that an agent holds, and its terms.
    pub(crate) fn fences_of(&self, agent: Serial) -> BTreeSet<Fence> {
        let work = [self.queue.held_by(agent), self.pipeline.held_by(agent)].concat();
        let work = work.into_iter().filter_map(|work| self.lease_of(work, agent));
        let messages = self.mail.fences_of(agent).chain(self.topic.fences_of(agent));
        work.chain(messages)
            .chain(self.auction.fences_of(agent))
            .chain(self.election.terms_of(agent))
            .collect()
    }

    /// Whether a task or a job exists and has not ended.
    pub(crate) fn is_unfinished(&self, work: Serial) -> bool {
        self.queue.is_unfinished(work) || self.pipeline.is_unfinished(work)
    }

    /// Gives the caller the locks that earlier attempts of its tasks and jobs have left.
    pub(crate) fn inherit_locks(&mut self, caller: &Caller, now: Millis) {
        if !self.lock.serves_tasks() {
            return;
        }
        self.concerned |= 1 << lock::Locks::TAG;
        for work in [self.queue.held_by(caller.agent), self.pipeline.held_by(caller.agent)].concat() {
            if let Some(fence) = self.lease_of(work, caller.agent) {
                self.lock.inherit(work, fence, caller, now);
            }
        }
    }
}
