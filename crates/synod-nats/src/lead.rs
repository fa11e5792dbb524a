//! Takes the key of a space when it has expired, and leads while it holds it.
//!
//! ```text
//!   read the key ── unchanged for a second, or given to this node ──▶ write it, on the condition of its revision
//!      ├─ renew    the key; a renewal that succeeds confirms the barriers that started before it
//!      ├─ write    catch up ─▶ a fence, after which no earlier leader can append ─▶ entries
//!      └─ tend     ask the members how far they are; purge what they have stored
//! ```
//!
//! A leader opens its epoch after a barrier, so it has held the key from before its fence until after it.
//! The next one must write the key first. A renewal therefore proves that no other node has acknowledged anything.

use crate::follow::PAUSE;
use crate::group::{Progress, Replica};
use crate::order::{fence, split};
use crate::pace::Window;
use serde::{Deserialize, Serialize};
use std::convert::Infallible;
use std::io;
use std::sync::Arc;
use std::time::{Duration, Instant};
use synod_raft::Group;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

/// How often the key is renewed, and the members are asked.
const RENEW: Duration = Duration::from_millis(250);
/// How long a stream may lack messages before they count as lost. A new leader in NATS needs a moment to find them.
const SHORT: Duration = Duration::from_secs(4);
/// A holder that cannot begin a term for this long lets another node try.
const BEGIN: Duration = Duration::from_secs(12);
/// How often the stream is purged.
const PURGE: Duration = Duration::from_secs(5);
/// Bytes that the stream keeps for members that are away. One that is further behind copies the space.
const RETAIN: u64 = 64 << 20;

/// The size of the first messages of a term, in bytes.
const MESSAGE_MIN: usize = 32 << 10;

/// The value of the key.
#[derive(Default, Serialize, Deserialize)]
struct Lease {
    /// The member that holds it, or shall take it; 0 if it is free.
    id: u64,
    /// The holder has begun a term.
    leads: bool,
    /// The newest message that the holder has.
    last: u64,
    /// The time of the space.
    time: Option<u64>,
}

impl Replica {
    /// Runs until the node stops.
    pub async fn campaign(self: Arc<Self>) {
        // The revision of the key, and since when it was seen without a gap.
        let (mut seen, mut looked): (Option<(u64, Instant)>, _) = (None, Instant::now());
        // When the bucket last was not known to be gone.
        let mut existed = Instant::now();
        loop {
            let (before, key) = (std::mem::replace(&mut looked, Instant::now()), self.stream().key());
            let ended = match self.members.api.get::<Lease>(&key).await {
                Ok((revision, lease)) => {
                    seen = seen.filter(|_| before.elapsed() < self.lease() * 2);
                    if seen.is_none_or(|(known, _)| known != revision) {
                        // The time in a key that may be old is of no use.
                        self.observe(&lease, seen.is_some() && before.elapsed() < self.lease());
                        seen = Some((revision, Instant::now()));
                    }
                    let unchanged = seen.map_or(Duration::ZERO, |(_, since)| since.elapsed());
                    if self.may_lead() && unchanged >= self.patience(&lease) {
                        self.hold(revision).await
                    } else {
                        Ok(())
                    }
                }
                Err(error) => Err(error),
            };
            match &ended {
                Err(error) if error.kind() == io::ErrorKind::NotFound && existed.elapsed() > SHORT => {
                    return drop(self.lost());
                }
                Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                // The key cannot be written either, so no node would ever purge as its holder.
                Err(error) if error.kind() == io::ErrorKind::StorageFull => {
                    self.nudge();
                    let mut asked = JoinSet::new();
                    self.ask_members(&mut asked);
                    asked.join_all().await;
                    let _ = self.purge(0, 0).await;
                    sleep(RENEW).await;
                    existed = Instant::now();
                }
                _ => existed = Instant::now(),
            }
            if let Err(error) = ended {
                // While NATS fails, the leader cannot renew its key either.
                (seen, self.state().trouble) = (None, Some(error.to_string()));
            }
            sleep(PAUSE).await;
        }
    }

    fn observe(&self, lease: &Lease, is_fresh: bool) {
        self.hear_of(lease.last);
        if let Some(time) = lease.time.filter(|_| is_fresh) {
            self.options.clock.hear(time);
        }
        let mut state = self.state();
        let taken = state.taken;
        state.lag.note(taken, lease.last);
        state.leader = (lease.leads && lease.id != self.options.id).then(|| (lease.id, Instant::now()));
        if state.leader.is_some() {
            state.trouble = None;
        }
    }

    fn may_lead(&self) -> bool {
        let is_stuck = self.options.contacts.of(self.options.id).about.is_stuck;
        !is_stuck
            && !self.is_behind()
            && self.members.all().get(&self.options.id).is_some_and(|own| !own.is_keeper)
    }

    /// How long the key must be unchanged before this node takes it. Nodes that are ready go first.
    fn patience(&self, lease: &Lease) -> Duration {
        let is_late = self.is_cramped() || self.state().order.last < lease.last;
        match lease.id {
            id if id == self.options.id => Duration::ZERO,
            0 => self.lease() * u32::from(is_late),
            _ => self.lease() * (1 + u32::from(is_late)),
        }
    }

    async fn put(&self, revision: u64, id: u64) -> io::Result<u64> {
        let (leads, last) = (self.leads().is_some(), self.state().order.last);
        let lease = Lease { id, leads, last, time: self.options.clock.now() };
        self.members.api.put(&self.stream().key(), revision, &lease).await
    }

    /// Takes the key, and leads until that fails or another node shall.
    async fn hold(self: &Arc<Self>, revision: u64) -> io::Result<()> {
        let mut revision = self.put(revision, self.options.id).await?;
        self.state().leader = None;
        let (successor, ended) = tokio::select! {
            renewed = self.renew(&mut revision) => match renewed {
                Ok(successor) => (successor, Ok(())),
                Err(error) => (self.options.id, Err(error)),
            },
            Err(error) = self.write() => (0, Err(error)),
            never = self.tend() => match never {},
        };
        self.end_term();
        if successor != self.options.id {
            // If it fails, the key has to expire before this node may take it again.
            let pause = self.put(revision, successor).await.map_or(self.lease() * 3, |_| RENEW);
            self.state().trouble = ended.as_ref().err().map(io::Error::to_string);
            sleep(pause).await;
        }
        ended
    }

    fn end_term(&self) {
        let mut state = self.state();
        (state.term, state.successor, state.publishing) = (None, None, None);
        self.nudge();
    }

    /// Returns the member that shall lead instead.
    async fn renew(&self, revision: &mut u64) -> io::Result<u64> {
        while self.may_lead() {
            let _ = timeout(RENEW, self.asked.notified()).await;
            let (barrier, term, last) = match &*self.state() {
                state if state.successor.is_some() => return Ok(state.successor.unwrap_or_default()),
                state => (state.started, state.term, state.order.last),
            };
            *revision = self.put(*revision, self.options.id).await?;
            if term.is_some() && term == self.leads() && barrier > self.confirmed.borrow().0 {
                self.confirmed.send_replace((barrier, last));
                self.nudge();
            }
        }
        Ok(0)
    }

    /// Writes one term after the other. An entry whose outcome is unknown ends its term.
    async fn write(&self) -> io::Result<Infallible> {
        loop {
            let (term, mut last) = self.begin().await?;
            {
                let mut state = self.state();
                state.proposals.clear();
                (state.term, state.trouble) = (Some(term), None);
            }
            self.nudge();
            let Err(error) = self.publish(term, &mut last).await;
            self.end_term();
            self.state().trouble = Some(error.to_string());
        }
    }

    async fn publish(&self, term: u64, last: &mut u64) -> io::Result<Infallible> {
        let stream = self.stream();
        let mut window = Window::new(MESSAGE_MIN, stream.message_max());
        loop {
            let Some(entry) = self.state().proposals.pop_front() else {
                self.proposed.notified().await;
                continue;
            };
            self.state().publishing = Some(Instant::now());
            // The parts of one entry have one size, because each names their number.
            let (size, mut slowest) = (window.size, None);
            for message in split(term, &entry, size) {
                let begun = Instant::now();
                *last = stream.append(*last, message.clone()).await?;
                slowest = slowest.max((message.len() == size).then(|| begun.elapsed()));
                self.accept(*last, &message).await?;
            }
            slowest.inspect(|took| window.note(*took));
            self.state().publishing = None;
        }
    }

    /// Appends a fence. Returns its term and its number.
    async fn begin(&self) -> io::Result<(u64, u64)> {
        let (begun, stream, mut short) = (Instant::now(), self.stream(), None);
        let mut attempt = async || {
            let (has, span) = ({ self.state().order.last }, stream.span().await);
            let since = short.take().unwrap_or_else(Instant::now);
            match span?.map(|span| span.last_seq) {
                None if has == 0 => stream.create().await?,
                Some(newest) if newest == has => {}
                Some(newest) if newest > has => {
                    self.hear_of(newest);
                    return Ok(None);
                }
                _ if since.elapsed() > SHORT => return Err(self.lost()),
                _ => {
                    short = Some(since);
                    return Err(io::Error::other("the stream lacks entries that this node has"));
                }
            }
            let term = self.new_term();
            let fence = fence(term, self.state().order.term_at(has).unwrap_or_default());
            let last = stream.append(has, fence.clone()).await?;
            self.accept(last, &fence).await.map(|()| Some((term, last)))
        };
        while begun.elapsed() < BEGIN {
            match attempt().await {
                Ok(Some(begun)) => return Ok(begun),
                Ok(None) => {}
                Err(error) => self.state().trouble = Some(error.to_string()),
            }
            sleep(PAUSE / 2).await;
        }
        Err(io::Error::other(self.obstacle()))
    }

    /// A number that no other term has, and no `base`.
    fn new_term(&self) -> u64 {
        use std::hash::{BuildHasher, RandomState};
        RandomState::new().hash_one(self.options.seed) | 1 << 63
    }

    /// Asks the others how far they are. The question also makes a member open a space that is new to it.
    fn ask_members(self: &Arc<Self>, asked: &mut JoinSet<Option<Progress>>) {
        for (id, member) in self.members.all().into_iter().filter(|(id, _)| *id != self.options.id) {
            let (own, reply) = (self.clone(), self.options.network.send(id, &member, Vec::new()));
            let decided = self.taken();
            asked.spawn(async move {
                let (taken, stored) =
                    serde_json::from_slice(&timeout(SHORT, reply).await.ok()?.ok()?).ok()?;
                let mut state = own.state();
                let mut lag = state.progress.get(&id).map(|known| known.lag).unwrap_or_default();
                lag.note(taken, decided);
                state.progress.insert(id, Progress { taken, stored, heard: Instant::now(), lag })
            });
        }
    }

    async fn tend(self: &Arc<Self>) -> Infallible {
        let (mut asked, mut purged) = (JoinSet::new(), (0, Instant::now()));
        loop {
            self.ask_members(&mut asked);
            sleep(RENEW).await;
            while asked.try_join_next().is_some() {}
            if purged.1.elapsed() > PURGE {
                self.nudge();
                // It is tried again if it fails.
                purged = (self.purge(purged.0, RETAIN).await.unwrap_or(purged.0), Instant::now());
            }
        }
    }

    /// Removes what all members have stored; from a stream above `retain` bytes, also what only a majority has. Returns the oldest message left.
    async fn purge(&self, oldest: u64, retain: u64) -> io::Result<u64> {
        let mut stored: Vec<(bool, u64)> = {
            let (members, state) = (self.members.all(), self.state());
            let other = |id| state.progress.get(&id).map_or(0, |it| it.stored);
            let stored = |id| if id == self.options.id { state.order.stored } else { other(id) };
            members.into_iter().map(|(id, member)| (member.is_keeper, stored(id))).collect()
        };
        let mut before = stored.iter().map(|(_, stored)| *stored).min().unwrap_or(0);
        // A keeper cannot lead, so no member could copy from it.
        stored.retain(|(is_keeper, _)| !is_keeper);
        stored.sort_unstable();
        let by_majority = stored.get(stored.len().saturating_sub(1) / 2).map_or(0, |(_, stored)| *stored);
        let stream = self.stream();
        if by_majority > before.max(oldest)
            && let Some(span) = stream.span().await?.filter(|span| span.bytes > retain)
        {
            let share = (span.bytes - retain / 2) as f64 / span.bytes as f64;
            let excess = (span.last_seq.saturating_sub(span.first_seq) as f64 * share) as u64;
            before = before.max(by_majority.min(span.first_seq + excess));
        }
        if removes_some(before, oldest) {
            stream.purge(before).await?;
        }
        Ok(before.max(oldest))
    }
}

/// Whether a purge up to a message is needed. Servers before 2.12.10 take one up to 1 for a purge of everything.
fn removes_some(before: u64, oldest: u64) -> bool {
    before > oldest.max(1)
}

#[test]
fn no_purge_ends_at_the_first_message() {
    assert!(!removes_some(0, 0) && !removes_some(1, 0) && !removes_some(7, 7));
    assert!(removes_some(2, 0) && removes_some(8, 7));
}
