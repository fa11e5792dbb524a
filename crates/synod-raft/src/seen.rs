//! What one member has seen of the others in its space. The engine, its connections and its timers share it.

use crate::types::{LogId, Member, Membership, Vote};
use crate::{Contacts, locked};
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::SeqCst};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::Instant;

/// Measures for how long a member has lacked entries that are committed.
#[derive(Clone, Copy, Default)]
pub struct Lag(Option<(u64, Instant)>);

impl Lag {
    /// The member `has` so many entries, of `committed`.
    pub fn note(&mut self, has: u64, committed: u64) {
        let owed = self.0.filter(|(needs, _)| has < *needs);
        self.0 = owed.or_else(|| (has < committed).then(|| (committed, Instant::now())));
    }

    /// For how long, in milliseconds, if it `has` so many now.
    pub fn ms(&self, has: u64) -> u64 {
        self.0.filter(|(needs, _)| has < *needs).map_or(0, |(_, since)| since.elapsed().as_millis() as u64)
    }
}

/// How a leader's messages to one follower fare.
#[derive(Clone, Copy, Default)]
pub struct Follower {
    /// The run of the member that answered the last message; `None` if it failed.
    pub answered: Option<u64>,
    /// Since when entries have been on their way to it.
    pub carrying: Option<Instant>,
    /// In how many messages.
    pub carried: usize,
    /// Its last entry when it was asked for its vote.
    pub voted_with: Option<LogId>,
    pub lag: Lag,
}

#[derive(Default)]
pub struct State {
    pub members: BTreeMap<u64, Member>,
    /// As a leader.
    pub followers: BTreeMap<u64, Follower>,
    /// Since when entries have been undecided without any being decided.
    pub undecided: Option<Instant>,
    /// The vote under which this member has given the leadership away.
    pub transferred: Option<Vote>,
    /// Which other member has last given the leadership away, and when.
    pub handed_over: Option<(u64, Instant)>,
    /// As a follower: when a leader last sent a message.
    pub heard: Option<Instant>,
    /// When the leader was last known to work; `None` while it does, and before there was one.
    pub lost: Option<Instant>,
    /// An election is under way until then.
    pub electing: Option<Instant>,
    /// Of this member.
    pub lag: Lag,
}

pub struct Seen {
    pub space: String,
    pub contacts: Arc<Contacts>,
    state: Mutex<State>,
    /// The number of the current leadership of this member; zero if there is none.
    pub leading: AtomicU64,
    /// The leader no longer has the next entries for this member.
    pub is_behind: AtomicBool,
    /// The space's log had no room for the last entry.
    pub is_cramped: AtomicBool,
    /// Something has happened since the timers last looked.
    pub is_active: AtomicBool,
    /// Wakes the timers of an idle space.
    pub stirred: Notify,
    /// Notified when a leadership of this member begins.
    pub began: Notify,
}

impl Seen {
    pub fn new(space: String, contacts: Arc<Contacts>) -> Seen {
        Seen {
            space,
            contacts,
            state: Mutex::default(),
            leading: AtomicU64::new(0),
            is_behind: AtomicBool::new(false),
            is_cramped: AtomicBool::new(false),
            is_active: AtomicBool::new(false),
            stirred: Notify::new(),
            began: Notify::new(),
        }
    }

    pub fn state(&self) -> MutexGuard<'_, State> {
        locked(&self.state)
    }

    pub fn leads(&self) -> Option<u64> {
        Some(self.leading.load(SeqCst)).filter(|number| *number > 0)
    }

    /// Whether a member of an older release is stopping. Its handover may come before its heartbeat says so.
    pub fn is_retiring(&self, id: u64) -> bool {
        let contact = self.contacts.of(id);
        let is_recent = |(by, at): (u64, Instant)| by == id && at.elapsed() < self.contacts.timing.stall();
        contact.is_older && (contact.about.is_leaving || self.state().handed_over.is_some_and(is_recent))
    }

    /// Keeps the timers running.
    pub fn stir(&self) {
        if !self.is_active.swap(true, SeqCst) {
            self.stirred.notify_one();
        }
    }

    /// Whether the member that won this vote still leads: it says so in its heartbeats, or has just sent a message.
    pub fn has_leader(&self, vote: &Vote) -> bool {
        let leader = vote.leader_id();
        if leader.node_id == self.contacts.id {
            return self.leads().is_some();
        }
        let is_recent = |heard: Instant| heard.elapsed() < self.contacts.patience(leader.node_id);
        let heard = self.state().heard;
        vote.is_committed()
            && (self.contacts.leads(leader.node_id, &self.space, leader.term) || heard.is_some_and(is_recent))
    }

    /// Leaves an election the time that it needs, `times` over.
    pub fn await_election(&self, times: u32) {
        let members: Vec<u64> = self.state().members.keys().copied().collect();
        let takes: Duration = self.contacts.election(members.into_iter());
        self.state().electing = Some(Instant::now() + takes * times);
        self.stir();
    }

    pub fn is_electing(&self) -> bool {
        self.state().electing.is_some_and(|until| Instant::now() < until)
    }
}

/// Whether the voters for which `is` holds are a majority; during a change, of the old and of the new voters.
pub fn is_majority(members: &Membership, is: impl Fn(u64) -> bool) -> bool {
    let configs = members.get_joint_config();
    !configs.is_empty() && configs.iter().all(|all| all.iter().filter(|id| is(**id)).count() * 2 > all.len())
}
