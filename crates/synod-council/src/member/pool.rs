//! The requests that wait to be written. Clients send each request to every member, so members do not pass them on.

use crate::judge::{self, Unfit};
use crate::request::Checked;
use std::collections::{BTreeMap, HashMap, HashSet, VecDeque};
use synod_core::entry::{Digest, Request};
use synod_core::fold::Fold;
use synod_core::ids::Millis;

/// The most requests and bytes of one principal.
const EACH_MAX: (usize, usize) = (2_048, 16 << 20);
/// The most bytes of all.
const BYTES_MAX: usize = 256 << 20;

/// The requests of each principal, oldest first.
#[derive(Default)]
pub(super) struct Pool {
    lanes: BTreeMap<Box<str>, VecDeque<Checked>>,
    ids: HashSet<Digest>,
    bytes: usize,
}

impl Pool {
    pub fn is_empty(&self) -> bool {
        self.ids.is_empty()
    }

    pub fn bytes(&self) -> usize {
        self.bytes
    }

    pub fn has(&self, id: &Digest) -> bool {
        self.ids.contains(id)
    }

    /// Adds a request; false if there is no room.
    pub fn add(&mut self, request: Checked) -> bool {
        let lane = self.lanes.entry(request.principal.clone()).or_default();
        let own: usize = lane.iter().map(|it| it.request.size()).sum();
        let fits = lane.len() < EACH_MAX.0 && own < EACH_MAX.1 && self.bytes < BYTES_MAX;
        if fits && self.ids.insert(request.id) {
            self.bytes += request.request.size();
            lane.push_back(request);
        }
        fits
    }

    /// Drops the requests that cannot be written any more, and returns why.
    pub fn prune(&mut self, fold: &Fold, time: Millis) -> Vec<(Digest, Unfit)> {
        let mut dropped = Vec::new();
        self.lanes.retain(|_, lane| {
            lane.retain(|it| {
                let Err(unfit) = judge::admit(fold, it, time) else { return true };
                self.ids.remove(&it.id);
                self.bytes -= it.request.size();
                dropped.push((it.id, unfit));
                false
            });
            !lane.is_empty()
        });
        dropped
    }

    /// As many as fit into an entry with this time. Principals take turns, beginning with another one at each height.
    pub fn choose(&self, fold: &Fold, time: Millis) -> Vec<&Request> {
        let mut lanes: VecDeque<_> = self.lanes.values().map(VecDeque::iter).collect();
        lanes.rotate_left(fold.seq() as usize % lanes.len().max(1));
        let (mut chosen, mut nonces, mut room) = (Vec::new(), HashSet::new(), judge::BYTES_MAX);
        while let Some(mut lane) = lanes.pop_front().filter(|_| chosen.len() < judge::REQUESTS_MAX) {
            let Some(it) = lane.next().filter(|it| it.request.size() <= room) else { continue };
            if judge::admit(fold, it, time).is_ok() && nonces.insert((&it.principal, it.nonce)) {
                room -= it.request.size();
                chosen.push(&it.request);
            }
            lanes.push_back(lane);
        }
        chosen
    }

    /// The requests by their bytes, so that the judge need not verify their signatures again.
    pub fn by_bytes(&self) -> HashMap<&[u8], &Checked> {
        self.lanes.values().flatten().map(|it| (&it.request.bytes[..], it)).collect()
    }
}
