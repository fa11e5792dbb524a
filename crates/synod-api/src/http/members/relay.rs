//! Replies that grant something, and reach their clients through another member of the cluster.
//!
//! ```text
//!   client ──▶ member ── the request, with a random number ──▶ leader: executed, the reply is held
//!     ▲          └── Passed ◀──────────────── the reply ─────────────┘
//!     └── sent ──┤
//!                └── not sent: POST /peer/undelivered/{number} ──▶ what it granted is taken back
//! ```
//!
//! If the member says nothing, the client may have the reply, and the grant stays until its lease ends.

use hyper::header::{HeaderName, HeaderValue};
use std::collections::VecDeque;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};
use synod_node::cluster::Cluster;
use synod_node::node::Settled;
use synod_node::support::mutex::locked;
use synod_raft::Member;

/// After this time, a reply counts as received.
const PATIENCE: Duration = Duration::from_secs(60);
/// The most replies to remember.
const HELD_MAX: usize = 65_536;
/// The most requests without a client to remember.
const ABANDONED_MAX: usize = 1_024;

/// The header with the number of a request that is passed on. The leader returns it if the reply grants something.
pub const NUMBER: HeaderName = HeaderName::from_static("synod-relayed");

/// What a leader remembers.
#[derive(Debug, Default)]
pub struct Relayed(Mutex<Replies>);

#[derive(Debug, Default)]
struct Replies {
    /// Number, time and outcomes, oldest first.
    held: VecDeque<(HeaderValue, Instant, Vec<Settled>)>,
    /// Requests whose clients left before there was a reply. The report may overtake the request, because it has another connection.
    abandoned: VecDeque<Box<str>>,
}

impl Relayed {
    /// Remembers the outcomes of a request.
    pub fn hold(&self, number: HeaderValue, settled: Vec<Settled>) {
        let Replies { held, abandoned } = &mut *locked(&self.0);
        if abandoned.iter().any(|abandoned| number == **abandoned) {
            return;
        }
        let old = held.iter().take_while(|(_, since, _)| since.elapsed() > PATIENCE).count();
        let old = old.max((held.len() + 1).saturating_sub(HELD_MAX));
        held.drain(..old).flat_map(|(_, _, settled)| settled).for_each(|mut settled| settled.written());
        held.push_back((number, Instant::now(), settled));
    }

    /// A reply did not reach its client: dropping it takes back what it granted.
    pub fn undelivered(&self, number: &str) {
        let Replies { held, abandoned } = &mut *locked(&self.0);
        match held.iter().rposition(|(held, ..)| held == number) {
            Some(at) => drop(held.remove(at)),
            None => {
                abandoned.truncate(ABANDONED_MAX - 1);
                abandoned.push_front(number.into());
            }
        }
    }
}

impl Drop for Relayed {
    fn drop(&mut self) {
        let held = &mut self.0.get_mut().unwrap_or_else(PoisonError::into_inner).held;
        held.iter_mut().flat_map(|(_, _, settled)| settled).for_each(Settled::written);
    }
}

/// A request that this member passes on. Tells the leader if it is dropped before the client got the reply.
pub struct Passed {
    pub number: u64,
    pub leader: Member,
    pub(crate) cluster: Arc<Cluster>,
    pub is_sent: bool,
}

impl Drop for Passed {
    fn drop(&mut self) {
        if self.is_sent {
            return;
        }
        let (peers, leader) = (self.cluster.peers.clone(), self.leader.clone());
        let path = format!("/peer/undelivered/{}", self.number);
        self.cluster.spawn(async move {
            let told = peers.post(&leader, &path, Vec::new());
            let _ = tokio::time::timeout(Duration::from_secs(5), told).await;
        });
    }
}

impl std::fmt::Debug for Passed {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Passed").field("number", &self.number).finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reply_is_not_held_if_the_report_that_its_client_left_came_first() {
        let relayed = Relayed::default();
        relayed.undelivered("7");
        [7, 8].into_iter().for_each(|number| relayed.hold(number.into(), Vec::new()));
        let replies = relayed.0.lock().unwrap();
        assert_eq!(replies.held.iter().map(|(number, ..)| number).collect::<Vec<_>>(), ["8"]);
    }
}
