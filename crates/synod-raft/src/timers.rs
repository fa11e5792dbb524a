//! The timers of one member in one space. openraft's own are off, because they are fixed and never rest.
//!
//! | role | does |
//! |---|---|
//! | leader | claims the space in the node's heartbeats while it can commit; sends a heartbeat of the space when a follower may need one |
//! | follower | holds an election when the leader's claim and its messages have ended |
//!
//! An idle space looks every ten seconds, and when [`Contacts`](crate::Contacts) has news.

mod election;

use crate::Wake;
use crate::journal::Journal;
use crate::machine::{Machine, Queue};
use crate::network::Connections;
use crate::seen::{Seen, is_majority};
use crate::types::{StoredMembership, Types, Vote};
use election::Candidacy;
use openraft::rt::WatchReceiver as _;
use openraft::{LogIdOptionExt as _, Raft, ServerState};
use std::collections::BTreeMap;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::time::Instant;

/// Bytes of entries that the journal keeps for members that are behind. A member further behind copies the space's files.
const RETAIN: usize = 64 << 20;
/// While all members are well, the journal keeps only the entries of this time, but at least this many bytes of those that the log has not trimmed.
const RECENT: (Duration, usize) = (Duration::from_secs(30), 256 << 10);
/// The interval of heartbeats in an idle space. They carry its time, and find a follower that has lost entries.
const IDLE: Duration = Duration::from_secs(10);
/// Entries that are on their way for this long were not simply refused.
const CARRIED: Duration = Duration::from_secs(1);

/// What openraft reports.
struct View {
    is_leader: bool,
    vote: Vote,
    members: Arc<StoredMembership>,
    /// This member votes, or did before a change that is not committed.
    may_campaign: bool,
    entries: u64,
    committed: u64,
    /// As a leader: how many entries each member has.
    matched: BTreeMap<u64, u64>,
}

pub struct Timers {
    raft: Raft<Types, Machine>,
    journal: Journal,
    queue: Arc<Mutex<Queue>>,
    seen: Arc<Seen>,
    network: Connections,
    wake: Wake,
    /// The vote and the members at the last look.
    known: Option<(Vote, Arc<StoredMembership>)>,
    /// The number of leaderships so far, and the vote of the current one.
    leadership: (u64, Option<Vote>),
    /// Since when no majority has answered.
    alone: Option<Instant>,
    /// The committed entries and the sum of all members' entries, and when they last changed.
    progress: (u64, u64, Instant),
    /// When the last heartbeat was sent, and whether another one is due soon.
    heartbeat: (Instant, bool),
    had_leader: bool,
    is_stuck: bool,
    /// A time, and how many entries were committed then.
    aged: (Instant, u64),
    candidacy: Candidacy,
}

impl Timers {
    pub fn new(raft: Raft<Types, Machine>, machine: Machine, network: Connections, seed: u64) -> Timers {
        let (Machine { journal, queue, wake, .. }, seen) = (machine, network.seen.clone());
        let now = Instant::now();
        Timers {
            raft,
            journal,
            queue,
            seen,
            network,
            wake,
            known: None,
            leadership: (0, None),
            alone: None,
            progress: (0, 0, now),
            heartbeat: (now, false),
            had_leader: false,
            is_stuck: false,
            aged: (now, 0),
            candidacy: Candidacy::new(seed),
        }
    }

    /// Runs until the engine stops.
    pub async fn run(mut self) {
        let (seen, mut server) = (self.seen.clone(), self.raft.server_metrics());
        let mut contacts = seen.contacts.changes();
        loop {
            let was_active = seen.is_active.swap(false, SeqCst);
            let mut rest = self.look(was_active).await;
            if was_active {
                rest = rest.min(seen.contacts.timing.heartbeat());
            }
            tokio::select! {
                biased;
                changed = server.changed() => if changed.is_err() { return },
                _ = contacts.changed() => {}
                // A busy space is looked at by time, and not for each entry.
                () = seen.stirred.notified(), if !was_active => {}
                () = tokio::time::sleep(rest) => {}
            }
        }
    }

    fn view(&self) -> View {
        let metrics = self.raft.metrics();
        let now = metrics.borrow_watched();
        let matched = now.replication.iter().flatten().map(|(id, last)| (*id, last.next_index()));
        let votes = |members: &StoredMembership| members.voter_ids().any(|id| id == now.id);
        View {
            is_leader: now.state == ServerState::Leader,
            vote: now.vote,
            members: now.membership_config.clone(),
            may_campaign: votes(&now.membership_config) || votes(&now.committed_membership_config),
            entries: now.last_log_index.map_or(0, |last| last + 1),
            committed: now.local_committed.next_index(),
            matched: matched.collect(),
        }
    }

    /// Does what is due, and returns how long there is nothing to do.
    async fn look(&mut self, was_active: bool) -> Duration {
        let view = self.view();
        self.note_changes(&view);
        let is_writing = self.watch_disk();
        self.shorten(&view).await;
        let can_lead = view.is_leader && self.can_commit(&view);
        self.set_leading(can_lead.then_some(view.vote));
        let has_leader = self.seen.has_leader(&view.vote);
        if std::mem::replace(&mut self.had_leader, has_leader) != has_leader {
            self.seen.state().lost = (!has_leader).then(Instant::now);
            (self.wake)();
        }
        let rest = match (view.is_leader, has_leader) {
            (true, true) => self.send_heartbeat(&view, was_active).await,
            (true, false) => self.seen.contacts.timing.election(),
            (false, true) => self.follow(&view),
            (false, false) => self.campaign(&view).await,
        };
        if is_writing { rest.min(self.seen.contacts.timing.heartbeat()) } else { rest }
    }

    fn note_changes(&mut self, view: &View) {
        let known = self.known.replace((view.vote, view.members.clone()));
        if known.as_ref().is_none_or(|(_, members)| *members != view.members) {
            let members: BTreeMap<_, _> = view.members.nodes().map(|(id, it)| (*id, it.clone())).collect();
            self.seen.contacts.enrol(&self.seen.space, members.clone());
            self.seen.state().members = members;
            (self.wake)();
        }
        if known.is_some_and(|(vote, _)| vote != view.vote) {
            let mut state = self.seen.state();
            (state.undecided, self.alone, self.progress.2) = (None, None, Instant::now());
            drop(state);
            (self.wake)();
        }
    }

    /// Tells the node how the disk fares. Returns whether the journal waits for it.
    fn watch_disk(&mut self) -> bool {
        let (contacts, (took, waited)) = (&self.seen.contacts, self.journal.state().flushes());
        took.inspect(|took| contacts.flushed(*took));
        let is_stuck = waited.is_some_and(|waited| waited > contacts.timing.stall());
        if std::mem::replace(&mut self.is_stuck, is_stuck) != is_stuck {
            contacts.set_stuck(&self.seen.space, is_stuck);
        }
        waited.is_some()
    }

    /// Whether this leader has a working disk and a majority, and its entries get committed.
    fn can_commit(&mut self, view: &View) -> bool {
        let (contacts, now) = (&self.seen.contacts, Instant::now());
        let works = |id| Some(contacts.of(id)).is_some_and(|it| it.answers && !it.about.is_stuck);
        let has_majority = is_majority(view.members.membership(), works);
        self.alone = if has_majority { None } else { self.alone.or(Some(now)) };
        let is_alone =
            self.alone.is_some_and(|since| now - since >= Duration::from_millis(contacts.timing.alone_ms));
        let mut state = self.seen.state();
        for (id, has) in &view.matched {
            state.followers.entry(*id).or_default().lag.note(*has, view.committed);
        }
        let is_carried = view.members.voter_ids().any(|id| {
            let follower = state.followers.get(&id).copied().unwrap_or_default();
            works(id)
                && follower.carrying.is_some_and(|since| follower.answered.is_some() || now - since > CARRIED)
        });
        let (is_idle, sum) = (view.committed >= view.entries, view.matched.values().sum());
        let has_committed = view.committed != self.progress.0;
        // The wait begins at the look that finds the entry, which may be long after the one before.
        let is_new = state.undecided.is_none();
        if is_idle || is_new || is_carried || has_committed || sum != self.progress.1 {
            self.progress = (view.committed, sum, now);
        }
        state.undecided = (!is_idle).then(|| state.undecided.filter(|_| !has_committed).unwrap_or(now));
        let is_stalled = now - self.progress.2 > contacts.timing.stall();
        let votes = view.members.voter_ids().any(|id| id == contacts.id);
        votes && works(contacts.id) && !is_alone && !is_stalled && state.transferred != Some(view.vote)
    }

    /// Tells the loop and the other members whether this one leads.
    fn set_leading(&mut self, vote: Option<Vote>) {
        // After a refused entry, the loop has to begin again.
        if vote == self.leadership.1 && vote.is_some() == self.seen.leads().is_some() {
            return;
        }
        self.leadership = (self.leadership.0 + u64::from(vote.is_some()), vote);
        self.seen.leading.store(if vote.is_some() { self.leadership.0 } else { 0 }, SeqCst);
        self.seen.contacts.claim(&self.seen.space, vote.map(|vote| vote.leader_id().term));
        if vote.is_some() {
            self.candidacy.reset();
            self.seen.state().electing = None;
            self.seen.began.notify_waiters();
            self.heartbeat.1 = true;
        }
        (self.wake)();
    }

    /// Sends a heartbeat of this space if one is due, and returns the time until the next.
    async fn send_heartbeat(&mut self, view: &View, was_active: bool) -> Duration {
        let contacts = &self.seen.contacts;
        let mut is_unsure = view.committed < view.entries;
        for (id, has) in view.matched.iter().filter(|(id, _)| **id != contacts.id) {
            let (contact, follower) = (contacts.of(*id), self.seen.state().followers.get(id).copied());
            let has_answered = follower.is_some_and(|it| it.answered == Some(contact.about.run));
            is_unsure |= contact.answers && (!has_answered || *has < view.committed);
        }
        self.heartbeat.1 |= was_active || is_unsure;
        let interval = if self.heartbeat.1 { contacts.timing.election() } else { IDLE };
        if self.heartbeat.0.elapsed() >= interval {
            // One more follows the last entry, with the time of the space as of then.
            self.heartbeat = (Instant::now(), was_active);
            // An error means that the engine stops.
            let _ = self.raft.trigger().heartbeat().await;
        }
        let rest = interval.saturating_sub(self.heartbeat.0.elapsed());
        if self.alone.is_some() { rest.min(contacts.timing.heartbeat()) } else { rest }
    }

    /// The leader works. Returns when to look again.
    fn follow(&mut self, view: &View) -> Duration {
        self.candidacy.reset();
        let (contacts, leader) = (&self.seen.contacts, view.vote.leader_id());
        match contacts.leads(leader.node_id, &self.seen.space, leader.term) {
            true => IDLE,
            false => contacts.timing.heartbeat(),
        }
    }

    /// Removes entries from the journal that the log of the space has: those that no member needs, and the older half of too many.
    async fn shorten(&mut self, view: &View) {
        let (bytes, contacts) = (self.journal.state().bytes(), &self.seen.contacts);
        let mut before = if bytes > RETAIN { self.journal.state().newest(RETAIN / 2) } else { 0 };
        if self.aged.0.elapsed() > RECENT.0 {
            let (_, old) = std::mem::replace(&mut self.aged, (Instant::now(), view.committed));
            let is_well = |id: u64| contacts.of(id).steady > RECENT.0 * 2 && !contacts.of(id).about.is_stuck;
            let recent = if bytes > RECENT.1 * 2 { self.journal.state().newest(RECENT.1) } else { 0 };
            let wanted = recent.max(crate::locked(&self.queue).trimmed);
            if wanted > self.journal.state().first() && view.members.nodes().all(|(id, _)| is_well(*id)) {
                let needed = view.matched.values().copied().min().unwrap_or(old).min(old);
                before = before.max(needed.min(wanted));
            }
        }
        let stored = crate::locked(&self.queue).stored;
        if let Some(last) = before.min(stored).checked_sub(1) {
            // Errors mean that the engine stops.
            let _ = self.raft.trigger().snapshot().await;
            let _ = self.raft.trigger().purge_log(last).await;
        }
    }
}
