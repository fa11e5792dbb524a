//! The simulated host: a chain of entries with numbered requests, some of which change the members.
//!
//! ```text
//!   entry   height u64 · time_ms u64 · is_valid u64 · salt u64 · requests u64 …
//! ```

use std::collections::BTreeSet;
use std::time::Duration;

use synod_bft::{Evidence, Host, Id, Key, Verdict};

/// A request with this bit makes the nodes in its lowest 16 bits the members.
pub const CHANGE: u64 = 1 << 63;

#[derive(Default)]
pub struct App {
    pub now: Duration,
    /// How far the wall clock is ahead.
    pub skew_ms: u64,
    /// The members of height 1, one bit per node.
    pub founders: u16,
    /// The applied entries and their ids.
    pub chain: Vec<(Id, Vec<u8>)>,
    /// The requests that this node was given and has not applied.
    pub pending: BTreeSet<u64>,
    /// The number of zero words that are added to each own entry.
    pub padding: usize,
    /// Composes invalid entries and accepts all.
    pub is_corrupt: bool,
    /// The engine has returned a decision and the next height has not begun.
    pub is_between_heights: bool,
    pub judged: usize,
    pub sent: Vec<(Key, Vec<u8>)>,
    pub evidence: Vec<Evidence>,
}

fn words(entry: &[u8]) -> impl Iterator<Item = u64> {
    entry.chunks_exact(8).map(|word| u64::from_le_bytes(word.try_into().unwrap()))
}

pub fn requests(entry: &[u8]) -> impl Iterator<Item = u64> {
    words(entry).skip(4).filter(|request| *request != 0)
}

pub fn is_valid(entry: &[u8], height: u64) -> bool {
    words(entry).next() == Some(height) && words(entry).nth(2) == Some(1)
}

impl App {
    pub fn height(&self) -> u64 {
        self.chain.len() as u64 + 1
    }

    pub fn members(&self) -> Vec<usize> {
        let mut changes =
            self.chain.iter().rev().map(|(_, entry)| requests(entry).filter(|one| *one >= CHANGE));
        let bits = changes.find_map(Iterator::last).map_or(self.founders, |change| change as u16);
        (0..16).filter(|node| bits >> node & 1 == 1).collect()
    }

    /// An entry without requests for the current height. All nodes make the same one from the same arguments.
    pub fn entry(&self, time_ms: u64, is_valid: bool, salt: u64) -> (Id, Vec<u8>) {
        let entry = [self.height(), time_ms, is_valid.into(), salt].map(u64::to_le_bytes).concat();
        (self.link(&entry), entry)
    }

    pub fn link(&self, entry: &[u8]) -> Id {
        let previous = self.chain.last().map_or([0; 32], |(id, _)| *id);
        blake3::Hasher::new().update(&previous).update(entry).finalize().into()
    }

    pub fn apply(&mut self, entry: Vec<u8>) {
        for request in requests(&entry) {
            self.pending.remove(&request);
        }
        self.chain.push((self.link(&entry), entry));
    }

    fn clock_ms(&self) -> u64 {
        self.now.as_millis() as u64 + self.skew_ms
    }
}

impl Host for App {
    fn now(&self) -> Duration {
        self.now
    }

    fn has_work(&self) -> bool {
        !self.pending.is_empty()
    }

    fn compose(&mut self) -> Vec<u8> {
        assert!(!self.is_between_heights);
        let (_, mut entry) = self.entry(self.clock_ms(), !self.is_corrupt, self.now.as_micros() as u64);
        entry.extend(self.pending.iter().take(4).flat_map(|request| request.to_le_bytes()));
        entry.resize(entry.len() + 8 * self.padding, 0);
        entry
    }

    fn id(&self, entry: &[u8]) -> Option<Id> {
        assert!(!self.is_between_heights);
        (entry.len() >= 32 && entry.len().is_multiple_of(8)).then(|| self.link(entry))
    }

    fn judge(&mut self, entry: &[u8]) -> Verdict {
        assert!(!self.is_between_heights);
        self.judged += 1;
        match words(entry).nth(1).unwrap().saturating_sub(self.clock_ms()) {
            _ if self.is_corrupt => Verdict::Yes,
            _ if !is_valid(entry, self.height()) => Verdict::No("invalid".into()),
            0 => Verdict::Yes,
            ahead_ms => Verdict::Later(Duration::from_millis(ahead_ms)),
        }
    }

    fn send(&mut self, to: &Key, message: Vec<u8>) {
        assert!(message.len() <= synod_bft::MESSAGE_MAX);
        self.sent.push((*to, message));
    }

    fn read(&mut self, height: u64) -> Option<Vec<u8>> {
        Some(self.chain.get(height as usize - 1)?.1.clone())
    }

    fn liar(&mut self, evidence: Evidence) {
        self.evidence.push(evidence);
    }
}
