//! What outlasts the usual retention: request keys of unfinished tasks, unique keys of ended ones, and failed children.

use super::*;
use crate::window::{Key, Known};
use crate::{record, refusal};

/// What a request key counts for `bodies_max_bytes`, besides its reply.
const KEY_BYTES: u64 = 128;

record! {
    /// The outcome of a request with a key of a task.
    pub(crate) struct KeptReply {
        /// The hash of the command.
        command: [u8; 8],
        index: Index,
        reply: Box<[u8]>,
    }
    /// A unique key that is kept after the end of its task.
    pub(crate) struct KeptUnique {
        queue: u32,
        key: Box<str>,
        /// How the task has ended.
        state: State,
    }
}

impl Queues {
    /// How many ended tasks each queue keeps.
    pub(super) fn kept_max(&self, settings: &Settings) -> u64 {
        crate::settings::tasks_kept(settings.task_keep_max, *self.tables.fitting.get())
    }

    /// Notes how many of them fit into the memory of the node that leads now.
    pub(crate) fn note_fitting(&mut self, fitting: u64, now: Millis) {
        if fitting < *self.tables.fitting.get() {
            self.tables.keep.change_all(|_, _| now);
        }
        self.tables.fitting.set(fitting);
    }

    /// Remembers the reply to a request key of an unfinished task, until the task is done or deleted.
    pub(crate) fn keep_reply(
        &mut self,
        task: Serial,
        key: Key,
        kept: KeptReply,
        settings: &Settings,
    ) -> Result<(), Refusal> {
        self.forget_reply(task, key);
        let held = self.tables.reply_memory.get() + KEY_BYTES + kept.reply.len() as u64;
        if held > settings.bodies_max_bytes && !settings.rules().spares_running_tasks() {
            return Err(refusal::exhausted(format!(
                "the request keys of tasks have reached the limit of {} bytes in memory; finish or purge tasks, or raise it with `synod space set bodies_max_bytes`",
                settings.bodies_max_bytes
            )));
        }
        self.tables.reply_memory.set(held);
        self.tables.replies.put((task, key.to_bytes()), kept);
        Ok(())
    }

    pub(crate) fn kept_reply(&self, task: Serial, key: Key, command: u64) -> Known<'_> {
        match self.tables.replies.get(&(task, key.to_bytes())) {
            Some(kept) if kept.command == command.to_le_bytes() => Known::Done(kept.index, &kept.reply),
            Some(kept) => Known::Conflict(kept.index),
            None => Known::New,
        }
    }

    pub(crate) fn forget_reply(&mut self, task: Serial, key: Key) {
        let Some(kept) = self.tables.replies.get(&(task, key.to_bytes())) else { return };
        self.tables.reply_memory.set(self.tables.reply_memory.get() - KEY_BYTES - kept.reply.len() as u64);
        self.tables.replies.del(&(task, key.to_bytes()));
    }

    pub(super) fn forget_replies(&mut self, task: Serial) {
        if self.tables.replies.is_empty() {
            return;
        }
        let keys = self.tables.replies.range((task, [0; 16])..=(task, [u8::MAX; 16]));
        for key in keys.map(|((_, key), _)| Key::from_bytes(*key)).collect::<Vec<_>>() {
            self.forget_reply(task, key);
        }
    }

    /// Frees the unique key of a task that has ended: now, or after its `unique_for_ms`.
    pub(super) fn end_unique(&mut self, task: Serial, kept: KeptUnique, now: Millis) {
        match self.tables.extras.get(task).and_then(|extra| extra.unique_for_ms) {
            Some(span) => {
                self.tables.unique_ends.set(task, now.plus(span));
                self.tables.kept_unique.put(task, kept);
            }
            None => drop(self.tables.unique.del(&(kept.queue, kept.key))),
        }
    }

    pub(super) fn free_kept_unique(&mut self, task: Serial) {
        let Some(KeptUnique { queue, key, .. }) = self.tables.kept_unique.get(task).cloned() else { return };
        self.tables.unique.del(&(queue, key));
        self.tables.kept_unique.del(task);
        self.tables.unique_ends.del(task);
    }

    /// Exempts a failed child from deletion, because a retry of its parent would continue it. False for any other task.
    ///
    /// A child that its parent has dismissed has no owner, and counts as failed even if it is done.
    /// A parent with a grace period also keeps the children that are done, because it may have to undo them.
    pub(super) fn pin(&mut self, task: Serial) -> bool {
        let Some(&row) = self.tables.tasks.get(task) else { return false };
        let parent = match self.tables.owners.get(task) {
            Some(owner) => Some(owner.parent).filter(|it| row.state != State::Done || self.has_grace(*it)),
            None => self.line_up_from(task).nth(1),
        };
        let Some(parent) = parent else { return false };
        let is_needed = self.tables.spawned.first((parent, task, 0), (parent, task, u32::MAX)).is_some()
            && self.tables.tasks.get(parent).is_some_and(|parent| parent.state != State::Done);
        if is_needed {
            self.tables.ended.del((row.queue, row.at, task));
            self.tally(row.queue, |tally| tally.kept -= 1);
            self.tables.pinned.put(task);
        }
        is_needed
    }

    /// Lets retention apply to a child again.
    pub(super) fn unpin(&mut self, task: Serial) {
        let Some(&row) = self.tables.tasks.get(task).filter(|_| self.tables.pinned.has(task)) else { return };
        self.tables.pinned.del(task);
        self.tables.ended.put((row.queue, row.at, task));
        self.tally(row.queue, |tally| tally.kept += 1);
        self.tables.keep.set(Serial(row.queue.into()), row.at);
    }
}
