//! Which entries count: those that follow the one before.

use crate::entry::{Entry, Header};
use crate::ids::Epoch;

/// The position of a writer in the log. An entry that does not follow it is a repeat or comes from a fenced epoch, and is ignored.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Succession {
    /// The epoch in force.
    pub epoch: Epoch,
    /// The newest entry's number within it.
    pub seq: u64,
}

impl Succession {
    /// The position before this entry, which must not be one that is ignored.
    pub fn before(entry: &[u8]) -> Succession {
        let header = Entry::parse(entry).map(|entry| entry.header).ok();
        header.map_or_else(Succession::default, |header| Succession {
            epoch: header.epoch,
            seq: header.seq.saturating_sub(1),
        })
    }

    /// Whether this entry comes next; `opens` tells whether it opens an epoch.
    pub(crate) fn takes(&self, header: &Header, opens: bool) -> bool {
        let newer = header.epoch > self.epoch;
        header.epoch >= self.epoch && (!newer || opens) && (newer || header.seq > self.seq)
    }

    /// Moves past an entry and returns how many indexes it takes, the same number as in the fold.
    pub fn count(&mut self, bytes: &[u8]) -> u64 {
        let Ok(entry) = Entry::parse(bytes) else { return 1 };
        let opens = entry.requests().take(2).any(|from| crate::fold::opens_epoch(from));
        if !self.takes(&entry.header, opens) {
            return 0;
        }
        (self.epoch, self.seq) = (entry.header.epoch, entry.header.seq);
        entry.len() as u64
    }
}
