//! Requests that wait to be written: reserved priority first, with fair shares when not all fit.
//!
//! Each priority has its own queue and limits. They are checked before a request is sent to the loop, so no channel grows without bound and overload never prevents a lease from being extended.
//! If all waiting requests fit into one entry, they are written in order of arrival; otherwise agents take turns, one request each.
//! The [signature verifier](super::verifier) queues requests in the same way.

use super::pending::Ended;
use crate::common::request::Submission;
use crate::common::status::Count;
use std::collections::{HashMap, VecDeque};
use tokio::sync::oneshot;

/// A request that waits to be written.
pub(crate) struct Item {
    /// The number of the submission, counted since the node started.
    pub id: u64,
    pub submission: Submission,
    pub answer: oneshot::Sender<Ended>,
    /// When the caller's token ends, in milliseconds since 1970.
    pub until: u64,
}

impl Item {
    /// Its approximate size in an entry, in bytes.
    pub fn size(&self) -> usize {
        self.submission.request.size()
    }
}

/// An element of a [`FairQueue`].
pub(crate) trait Waiting {
    /// The request that waits.
    fn item(&self) -> &Item;
}

impl Waiting for Item {
    fn item(&self) -> &Item {
        self
    }
}

/// Limits for the waiting requests of one priority.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Limits {
    pub requests: u64,
    pub bytes: u64,
}

/// The waiting requests of one priority. Submitters update it, so the limit holds before the channel.
#[derive(Debug)]
pub(crate) struct Depth {
    pub requests: Count,
    bytes: Count,
    limits: Limits,
}

impl Depth {
    pub fn new(limits: Limits) -> Depth {
        Depth { requests: Count::default(), bytes: Count::default(), limits }
    }

    /// Reserves a place for a request of this size; false if the limit is reached.
    pub fn enter(&self, bytes: usize) -> bool {
        let requests = self.requests.add(1);
        let before = self.bytes.add(bytes as u64);
        let fits =
            requests < self.limits.requests && (before == 0 || before + bytes as u64 <= self.limits.bytes);
        if !fits {
            self.leave(bytes);
        }
        fits
    }

    /// Updates the size of a waiting request.
    pub fn resize(&self, from: usize, to: usize) {
        self.bytes.add(to as u64);
        self.bytes.sub(from as u64);
    }

    pub fn leave(&self, bytes: usize) {
        self.requests.sub(1);
        self.bytes.sub(bytes as u64);
    }
}

/// How much fits into one entry.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Batch {
    pub requests: usize,
    pub bytes: usize,
}

/// The waiting requests of one priority.
pub(crate) struct FairQueue<T = Item> {
    /// In order of arrival.
    fresh: VecDeque<T>,
    fresh_bytes: usize,
    /// Requests that did not fit into the last entry, by agent.
    lanes: HashMap<String, VecDeque<T>>,
    /// The agents in the order of their turns.
    turns: VecDeque<String>,
}

impl<T> Default for FairQueue<T> {
    fn default() -> Self {
        FairQueue { fresh: VecDeque::new(), fresh_bytes: 0, lanes: HashMap::new(), turns: VecDeque::new() }
    }
}

impl<T: Waiting> FairQueue<T> {
    pub fn push(&mut self, waiting: T) {
        self.fresh_bytes += waiting.item().size();
        self.fresh.push_back(waiting);
    }

    pub fn is_empty(&self) -> bool {
        self.fresh.is_empty() && self.turns.is_empty()
    }

    /// Moves requests that fit into `room` to `chosen`.
    pub fn take(&mut self, room: &mut Batch, chosen: &mut Vec<T>) {
        if self.turns.is_empty() && self.fresh.len() <= room.requests && self.fresh_bytes <= room.bytes {
            room.requests -= self.fresh.len();
            room.bytes -= self.fresh_bytes;
            self.fresh_bytes = 0;
            chosen.extend(self.fresh.drain(..));
            return;
        }
        self.sort_into_lanes();
        while let Some(agent) = self.turns.pop_front() {
            let Some(lane) = self.lanes.get_mut(&agent) else { continue };
            let size = lane.front().map_or(0, |waiting| waiting.item().size());
            // A request larger than a whole entry is written alone.
            let alone = chosen.is_empty();
            if room.requests == 0 || (size > room.bytes && !alone) {
                self.turns.push_front(agent);
                return;
            }
            chosen.extend(lane.pop_front());
            room.requests -= 1;
            room.bytes = room.bytes.saturating_sub(size);
            if lane.is_empty() {
                self.lanes.remove(&agent);
            } else {
                self.turns.push_back(agent);
            }
        }
    }

    fn sort_into_lanes(&mut self) {
        self.fresh_bytes = 0;
        for waiting in self.fresh.drain(..) {
            let agent = waiting.item().submission.agent.split('@').next().unwrap_or_default();
            if let Some(lane) = self.lanes.get_mut(agent) {
                lane.push_back(waiting);
                continue;
            }
            let agent = agent.to_owned();
            self.turns.push_back(agent.clone());
            self.lanes.insert(agent, VecDeque::from([waiting]));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use synod_core::catalogue::{self, Class};

    fn item(id: u64, agent: &str) -> Item {
        let spec = catalogue::find("agent", "heartbeat").unwrap();
        let request = synod_core::entry::Request { bytes: vec![0; 92], ..Default::default() };
        let submission = Submission {
            request,
            class: Class::Normal,
            agent: agent.to_owned(),
            key: None,
            deadline: None,
            spec,
        };
        Item { id, submission, answer: oneshot::channel().0, until: u64::MAX }
    }

    fn take(line: &mut FairQueue, requests: usize, bytes: usize) -> Vec<u64> {
        let mut chosen = Vec::new();
        line.take(&mut Batch { requests, bytes }, &mut chosen);
        chosen.iter().map(|item| item.id).collect()
    }

    #[test]
    fn requests_go_in_order_if_they_fit_and_in_turns_if_not() {
        let mut line = FairQueue::default();
        for (id, agent) in [(1, "a"), (2, "a"), (3, "b")] {
            line.push(item(id, agent));
        }
        assert_eq!(take(&mut line, 10, 10_000), [1, 2, 3]);
        assert!(line.is_empty());
        for id in 1..=6 {
            line.push(item(
                id,
                if id <= 4 {
                    "a"
                } else if id == 5 {
                    "b@7"
                } else {
                    "b"
                },
            ));
        }
        assert_eq!(take(&mut line, 3, 10_000), [1, 5, 2], "one agent, then the other");
        line.push(item(7, "c"));
        assert_eq!(take(&mut line, 10, 10_000), [6, 3, 7, 4]);
        assert!(line.is_empty());
    }

    #[test]
    fn an_entry_is_limited_in_bytes_and_a_larger_request_goes_alone() {
        let mut line = FairQueue::default();
        (1..=4).for_each(|id| line.push(item(id, "a")));
        assert_eq!(take(&mut line, 10, 250), [1, 2]);
        assert_eq!(take(&mut line, 10, 1), [3]);
        assert_eq!(take(&mut line, 10, 1), [4]);
        assert!(line.is_empty());
    }

    #[test]
    fn a_full_queue_rejects_requests() {
        let depth = Depth::new(Limits { requests: 2, bytes: 100 });
        assert!(depth.enter(500), "a single request of any size");
        assert!(!depth.enter(1));
        depth.leave(500);
        assert!(depth.enter(60) && depth.enter(40) && !depth.enter(0));
    }
}
