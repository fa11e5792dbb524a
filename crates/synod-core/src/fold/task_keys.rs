//! Request keys that belong to a task or a job, so that its next attempt gets the replies of the one before.
//!
//! Only the holder carries out a new key of unfinished work: a worker that lost its lease must not use up a key that the next one needs.
//! A stored reply goes to every caller that could have got it: one with the rights for the work and for the command.

use super::ask::allow;
use super::{Decoded, Fold};
use crate::entry::task_of_key;
use crate::ids::Serial;
use crate::machines::queue::KeptReply;
use crate::refusal::{self, Refusal};
use crate::window::{Key, Known};

impl Fold {
    /// The key in the window for a request key that this agent has sent.
    #[inline]
    pub(super) fn request_key(&self, agent: &str, key: &str) -> Key {
        self.window.key(if self.task_of(key).is_some() { "" } else { agent }, key)
    }

    #[inline]
    pub(super) fn task_of(&self, key: &str) -> Option<Serial> {
        task_of_key(key).filter(|_| self.settings().rules().tasks_have_keys())
    }

    /// What the window knows about a key; for that of a task, also what the window has forgotten.
    #[inline]
    fn known(&self, task: Serial, key: Key, hash: u64) -> Known<'_> {
        match self.window.look(key, hash) {
            Known::New => self.machines.queue.kept_reply(task, key, hash),
            known => known,
        }
    }

    /// Keeps the reply to a request with the key of an unfinished task for as long as the task.
    #[inline]
    pub(super) fn keep_for_task(
        &mut self,
        request: &Decoded<'_, '_>,
        key: Key,
        hash: u64,
    ) -> Result<(), Refusal> {
        let Some(task) = request.opened.envelope.key.and_then(|key| self.task_of(key)) else { return Ok(()) };
        let settings = self.space.settings.get();
        if !settings.rules().keeps_what_runs_need() || !self.machines.queue.is_unfinished(task) {
            return Ok(());
        }
        let kept =
            KeptReply { command: hash.to_le_bytes(), index: self.index, reply: self.out.reply[..].into() };
        self.machines.with_queue(|queues| queues.keep_reply(task, key, kept, settings))
    }

    /// Refuses a caller that may not use this key of a task.
    #[inline]
    pub(super) fn check_task_key(
        &self,
        request: &Decoded<'_, '_>,
        key: Key,
        hash: u64,
    ) -> Result<(), Refusal> {
        match request.opened.envelope.key.and_then(|key| self.task_of(key)) {
            Some(task) => self.check_key_of(task, request, self.known(task, key, hash)),
            None => Ok(()),
        }
    }

    fn check_key_of(&self, task: Serial, request: &Decoded<'_, '_>, known: Known<'_>) -> Result<(), Refusal> {
        let envelope = &request.opened.envelope;
        let (principal, rights) = (envelope.principal, self.rights(envelope.principal)?);
        if !rights.reaches("queue", self.machines.queue.queue_of(task))
            || !rights.reaches("pipeline", self.machines.pipeline.pipeline_of_job(task))
        {
            return Err(refusal::denied(format!(
                "`{principal}` has no access to task {task}, so it cannot use its request keys; leave out `Synod-Task`"
            )));
        }
        if matches!(known, Known::Done(..) | Known::Parked(_)) {
            for command in std::iter::once(&request.command).chain(&request.parts) {
                allow(principal, rights, command.spec(), self.guarded_name(command), command)?;
            }
        }
        let agent = self.machines.agent.named(envelope.name());
        let holds = agent.is_some_and(|agent| self.machines.lease_of(task, agent).is_some());
        if holds || matches!(known, Known::Done(..)) || !self.machines.is_unfinished(task) {
            return Ok(());
        }
        Err(refusal::stale(format!(
            "this request key belongs to task {task}, which is not leased to you; stop working on it"
        )))
    }
}
