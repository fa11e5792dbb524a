//! The state machine for openraft: a queue of decided entries, which the space's loop takes into its log and folds.
//!
//! Copies of a space are made from its files, outside of openraft.
//! So a "snapshot" here is only the log ID up to which the space's log is durable: entries up to there can be removed from the journal.

use crate::journal::Journal;
use crate::locked;
use crate::types::{Entry, LogId, StoredMembership, Types};
use futures_util::{Stream, StreamExt as _};
use openraft::RaftSnapshotBuilder;
use openraft::storage::{EntryResponder, RaftStateMachine, Snapshot, SnapshotMeta};
use std::collections::VecDeque;
use std::io;
use std::sync::{Arc, Mutex};

/// Decided entries that the space has not taken yet, and how far its log is durable.
#[derive(Default)]
pub struct Queue {
    pub entries: VecDeque<Entry>,
    /// The index after the newest entry that the space has taken.
    pub taken: u64,
    /// The index after the newest entry that is durable in the space's log.
    pub stored: u64,
    /// The index of the oldest entry that the space's log still has.
    pub trimmed: u64,
}

/// The state machine. Clones share the queue.
#[derive(Clone)]
pub struct Machine {
    pub journal: Journal,
    pub queue: Arc<Mutex<Queue>>,
    pub wake: crate::Wake,
    /// The newest entry in the queue or taken from it, and the members as of it.
    pub applied: (Option<LogId>, StoredMembership),
}

impl Machine {
    fn stored(&self) -> SnapshotOf {
        let stored = locked(&self.queue).stored;
        let (last_log_id, last_membership) = self.journal.state().before(stored);
        Snapshot { meta: SnapshotMeta { last_log_id, last_membership }, snapshot: () }
    }
}

type SnapshotOf = openraft::alias::SnapshotOf<Types, ()>;

impl RaftStateMachine<Types> for Machine {
    type SnapshotData = ();
    type SnapshotBuilder = Machine;

    async fn applied_state(&mut self) -> io::Result<(Option<LogId>, StoredMembership)> {
        Ok(self.applied.clone())
    }

    async fn apply<S>(&mut self, mut entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<Types>>> + Unpin + Send,
    {
        while let Some(next) = entries.next().await {
            let (entry, responder) = next?;
            self.applied.0 = Some(entry.log_id);
            self.journal.decided(entry.log_id.index() + 1);
            if let Some(members) = openraft::entry::RaftEntry::get_membership(&entry) {
                self.applied.1 = StoredMembership::new(Some(entry.log_id), members);
            }
            locked(&self.queue).entries.push_back(entry);
            if let Some(responder) = responder {
                responder.send(());
            }
        }
        (self.wake)();
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> Machine {
        self.clone()
    }

    /// Never called: a member that is too far behind gets a copy of the space's files and starts again.
    async fn install_snapshot(
        &mut self,
        _: &openraft::alias::SnapshotMetaOf<Types>,
        _: (),
    ) -> io::Result<()> {
        Err(io::ErrorKind::Unsupported.into())
    }

    /// What a member needs to follow: everything before the journal. A newer position would have moved on before a copy has it.
    async fn get_current_snapshot(&mut self) -> io::Result<Option<SnapshotOf>> {
        let (last_log_id, last_membership) = self.journal.state().kept();
        let kept = Snapshot { meta: SnapshotMeta { last_log_id, last_membership }, snapshot: () };
        Ok([kept, self.stored()].into_iter().find(|snapshot| snapshot.meta.last_log_id.is_some()))
    }
}

impl RaftSnapshotBuilder<Types> for Machine {
    type SnapshotData = ();

    async fn build_snapshot(&mut self) -> io::Result<SnapshotOf> {
        Ok(self.stored())
    }
}
