//! What the engine knows about other nodes. They report their heights themselves, and may lie.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use crate::timing::SILENCE;
use crate::{Id, Key, MESSAGE_MAX};

/// How many nodes that are not members are remembered.
const OTHERS_MAX: usize = 64;

/// How many messages for later heights are kept per member. Together they have at most [`MESSAGE_MAX`] bytes.
const EARLY_MAX: usize = 32;

#[derive(Default)]
pub(crate) struct Peer {
    pub height: u64,
    pub heard: Duration,
    /// Until when other peers are preferred for catching up.
    pub distrusted_until: Duration,
    /// The last undecided entry that it was sent on request, and until when it is not sent again.
    pub sent_entry: (Id, Duration),
    /// The end of the last batch that it was sent, and until when lower heights are not sent again.
    pub sent_batch: (u64, Duration),
    /// Its messages for heights that this node has not begun.
    early: VecDeque<(u64, Vec<u8>)>,
}

impl Peer {
    /// Keeps a message for a later height, and drops the oldest ones if there are too many.
    pub fn keep(&mut self, height: u64, message: &[u8]) {
        self.early.push_back((height, message.to_vec()));
        while self.early.len() > EARLY_MAX
            || self.early.iter().map(|(_, message)| message.len()).sum::<usize>() > MESSAGE_MAX
        {
            self.early.pop_front();
        }
    }
}

#[derive(Default)]
pub(crate) struct Peers {
    pub all: BTreeMap<Key, Peer>,
    /// The time of the first `begin`.
    since: Option<Duration>,
}

impl Peers {
    /// Records that a node was heard. A new one may replace the non-member that was silent longest.
    pub fn heard(&mut self, key: &Key, now: Duration, members: &[Key]) -> &mut Peer {
        if !self.all.contains_key(key) && self.all.len() >= members.len() + OTHERS_MAX {
            let others = self.all.iter().filter(|(key, _)| !members.contains(key));
            if let Some((&oldest, _)) = others.min_by_key(|(_, peer)| peer.heard) {
                self.all.remove(&oldest);
            }
        }
        let peer = self.all.entry(*key).or_default();
        peer.heard = now;
        peer
    }

    pub fn is_silent(&self, key: &Key, now: Duration) -> bool {
        self.all.get(key).map(|peer| peer.heard).or(self.since).is_some_and(|heard| now >= heard + SILENCE)
    }

    /// Returns the messages that were kept for this height, and drops older ones.
    pub fn begin(&mut self, height: u64, now: Duration) -> Vec<Vec<u8>> {
        self.since.get_or_insert(now);
        let mut due = Vec::new();
        for peer in self.all.values_mut() {
            for (at, message) in std::mem::take(&mut peer.early) {
                if at == height {
                    due.push(message);
                } else if at > height {
                    peer.early.push_back((at, message));
                }
            }
        }
        due
    }
}
