//! What a person's yes to a protected command means for its request key and its task.

use super::Fold;
use crate::codec::Reader;
use crate::ids::Serial;
use crate::machines::Matter;
use crate::machines::queue::{KeptReply, State};
use crate::reaction::Reaction;
use crate::refusal::{self, Refusal};
use crate::window::Key;

impl Fold {
    /// Whether a task was cancelled, and goes on in its grace period.
    pub fn is_compensating(&self, task: Serial) -> bool {
        self.machines.queue.is_unfinished(task) && self.machines.queue.is_cancelling(task)
    }

    /// Whether a task has not ended, and would compensate for a cancel.
    pub fn may_compensate(&self, task: Serial) -> bool {
        self.machines.queue.is_unfinished(task) && self.machines.queue.has_grace(task)
    }

    /// After an answer: refuses a yes to a command that its task no longer wants.
    pub(super) fn check_still_wanted(&self) -> Result<(), Refusal> {
        let mut senders = self.out.reactions.iter().filter_map(|reaction| {
            let Reaction::Decided { matter: Matter::Command, subject, yes: true, .. } = reaction else {
                return None;
            };
            let held = self.machines.fleet.withheld(Serial(subject.parse().ok()?))?;
            held.task.filter(|_| !held.compensates)
        });
        let queues = &self.machines.queue;
        senders.try_for_each(|task| {
            let what = if queues.is_cancelling(task) || queues.state_of(task) == Some(State::Cancelled) {
                "was cancelled"
            } else if queues.has_given_up(task) {
                "has failed and compensated"
            } else {
                return Ok(());
            };
            Err(refusal::conflict(format!(
                "task {task} {what} after it had sent this command; answer no, or retry that task first"
            )))
        })
    }

    /// Stores the reply to an approved command under its request key. Nothing may be refused afterwards: the window has no undo.
    pub(super) fn remember_reply(&mut self, held: Serial, replies: &[u8]) -> Result<(), Refusal> {
        let settings = self.space.settings.get();
        let held = self.machines.fleet.withheld(held).filter(|_| settings.rules().completes_deferred());
        let Some(((key, hash), task)) = held.and_then(|it| Some((it.key?, it.task))) else { return Ok(()) };
        let (key, reply) = (Key::from_bytes(key), only_reply(replies).unwrap_or_default());
        // A task may have died while it waited, and be retried much later.
        if let Some(task) =
            task.filter(|task| self.machines.queue.state_of(*task).is_some_and(|it| it != State::Done))
        {
            let kept = KeptReply { command: hash.to_le_bytes(), index: self.index, reply: reply.into() };
            self.machines.with_queue(|queues| queues.keep_reply(task, key, kept, settings))?;
        }
        self.window.done(key, hash, self.index, reply);
        Ok(())
    }
}

/// The reply within the replies of a transaction of one command.
pub(super) fn only_reply(replies: &[u8]) -> Option<&[u8]> {
    Reader::new(replies.get(2..)?).bytes().ok()
}
