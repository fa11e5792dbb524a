//! Ballots and auctions that a member takes part in, and what `wait` has already reported about them.

use super::Member;
use std::collections::{BTreeMap, BTreeSet};

/// Limit for watched ballots and auctions; the newest are kept.
const WATCHED_MAX: usize = 100;
/// Limit for remembered reports.
const TOLD_MAX: usize = 2_000;

/// The member's role in a ballot or auction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Role {
    /// It opened the ballot or may vote in it.
    Votes,
    /// It called for bids.
    Called,
    /// It has bid.
    Bid,
}

#[derive(Debug, Default)]
pub(super) struct Watch {
    /// By number, which is unique in a space.
    roles: BTreeMap<u64, Role>,
    reported: BTreeSet<String>,
}

impl Member {
    /// Watches this ballot or auction until it ends.
    pub(crate) fn watch(&self, number: u64, role: Role) {
        let mut state = self.state();
        state.watch.roles.insert(number, role);
        if state.watch.roles.len() > WATCHED_MAX {
            state.watch.roles.pop_first();
        }
    }

    /// Stops watching, because the result was reported.
    pub(crate) fn unwatch(&self, number: u64) {
        self.state().watch.roles.remove(&number);
    }

    /// Ballots and auctions that are watched.
    pub(crate) fn watched(&self) -> Vec<(u64, Role)> {
        self.state().watch.roles.iter().map(|(number, role)| (*number, *role)).collect()
    }

    /// Whether this was reported before.
    pub(crate) fn was_reported(&self, what: &str) -> bool {
        self.state().watch.reported.contains(what)
    }

    /// Remembers this as reported.
    pub(crate) fn set_reported(&self, what: String) {
        let mut state = self.state();
        if state.watch.reported.len() >= TOLD_MAX {
            state.watch.reported.clear();
        }
        state.watch.reported.insert(what);
    }
}
