//! When a member without a leader holds an election.
//!
//! ```text
//!   no leader ─▶ wait for its turn ─▶ pre-vote: would a majority agree? ─▶ vote ─▶ leader
//!                      ▲                  │ no: soon again                  │ no: twice the time
//!                      └──────────────────┴─────────────────────────────────┘
//! ```
//!
//! Turns differ from space to space, so the spaces of a dead leader go to all other members.

use super::{Timers, View};
use crate::network::{Request, reply};
use crate::seen::is_majority;
use crate::types::Vote;
use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use openraft::raft::VoteRequest;
use std::collections::BTreeSet;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher, Hash};
use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;
use tokio::time::Instant;

/// A member waits this many election timeouts if it should lead only as a last resort.
const LAST_RESORT: u32 = 6;

/// The attempts since there was a leader.
pub struct Candidacy {
    seed: u64,
    /// The time of the next attempt.
    next: Option<Instant>,
    pre_votes: u32,
    votes: u32,
    /// The leader may simply not have reached this member since its start.
    is_first: bool,
    /// An older member answers, which could not read what this one writes.
    has_older: bool,
}

fn hash(value: impl Hash) -> u64 {
    BuildHasherDefault::<DefaultHasher>::default().hash_one(value)
}

impl Candidacy {
    pub fn new(seed: u64) -> Candidacy {
        Candidacy { seed, next: None, pre_votes: 0, votes: 0, is_first: true, has_older: false }
    }

    pub fn reset(&mut self) {
        *self = Candidacy { is_first: false, ..Candidacy::new(self.seed) };
    }

    /// A random time between one and two `span`s.
    fn about(&mut self, span: Duration) -> Duration {
        self.seed = hash(self.seed);
        span + span * (self.seed % 256) as u32 / 256
    }
}

impl Timers {
    /// Holds an election if one is due. Returns when to look again.
    pub(super) async fn campaign(&mut self, view: &View) -> Duration {
        let (seen, now) = (self.seen.clone(), Instant::now());
        let (contacts, timing) = (&seen.contacts, seen.contacts.timing);
        let own = contacts.of(contacts.id).about;
        let is_able = view.may_campaign && !own.is_stuck && !own.is_leaving && !seen.is_behind.load(SeqCst);
        if !is_able || !is_majority(view.members.membership(), |id| contacts.of(id).answers) {
            self.candidacy.next = None;
            return timing.election() * 4;
        }
        if seen.is_electing() {
            self.candidacy.next = None;
            return timing.heartbeat();
        }
        // After a start, the members answer one after the other.
        let has_older = view.members.voter_ids().any(|id| contacts.of(id).is_older);
        if std::mem::replace(&mut self.candidacy.has_older, has_older) != has_older {
            self.candidacy.next = None;
        }
        let turn = self.turn(view);
        let next = *self.candidacy.next.get_or_insert(now + turn);
        if now < next {
            return (next - now).min(timing.election());
        }
        if self.pre_vote(view).await && self.view().vote == view.vote && !seen.has_leader(&view.vote) {
            seen.await_election(1 << self.candidacy.votes.min(3));
            self.candidacy.votes += 1;
            // An error means that the engine stops.
            let _ = self.raft.trigger().elect(false).await;
        }
        let pause = self.candidacy.about(timing.heartbeat() * (1 << (self.candidacy.pre_votes / 2).min(3)));
        self.candidacy.pre_votes += 1;
        self.candidacy.next = Some(Instant::now() + pause);
        timing.heartbeat()
    }

    /// How long this member leaves the election to others.
    fn turn(&mut self, view: &View) -> Duration {
        let (contacts, space) = (self.seen.contacts.clone(), &self.seen.space);
        let is_other = |id: &u64| *id != contacts.id && contacts.of(*id).answers;
        let others: Vec<u64> = view.members.voter_ids().filter(is_other).collect();
        if others.is_empty() {
            return Duration::ZERO;
        }
        let before =
            others.iter().filter(|id| hash((space, **id)) < hash((space, contacts.id))).count() as u32;
        let is_last = self.seen.is_cramped.load(SeqCst) || self.candidacy.has_older;
        // A group with only its first entry has had no leader.
        let timeouts =
            u32::from(self.candidacy.is_first && view.entries > 1) + u32::from(is_last) * LAST_RESORT;
        let step = contacts.election(others.into_iter()) / 2;
        contacts.timing.election() * timeouts + step * before + self.candidacy.about(step / 16)
    }

    /// Asks whether a majority would vote for this member. The question changes no term.
    async fn pre_vote(&self, view: &View) -> bool {
        let (contacts, members) = (&self.seen.contacts, view.members.membership());
        let (vote, last) =
            (Vote::new(view.vote.leader_id().term + 1, contacts.id), self.journal.state().last());
        let others = members.voter_ids().filter(|id| *id != contacts.id && contacts.of(*id).answers);
        let ask =
            async |id| (id, self.network.send(id, &Request::PreVote(VoteRequest::new(vote, last))).await);
        let (mut asked, mut granted): (FuturesUnordered<_>, _) =
            (others.map(ask).collect(), BTreeSet::from([contacts.id]));
        let count = async {
            while !is_majority(members, |id| granted.contains(&id)) {
                let Some((id, reply)) = asked.next().await else { return false };
                let Some(reply) = reply.ok().and_then(|reply| reply::read_vote(&reply)) else { continue };
                if reply.vote_granted {
                    granted.insert(id);
                }
            }
            true
        };
        let patience = contacts.election(members.voter_ids()) * (1 << self.candidacy.pre_votes.min(3));
        tokio::time::timeout(patience, count).await.unwrap_or(false)
    }
}
