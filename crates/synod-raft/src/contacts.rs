//! The failure detector of a node: one heartbeat for each pair of members, however many spaces they share.
//!
//! ```text
//!   member ── "I lead these spaces" (only when that changes), disk, version ──▶ member
//!          ◀── the same about itself; the round trip is measured ─────────────
//! ```
//!
//! A member is silent when no byte has come from it for the election timeout plus three round trips.
//! Bytes of a large message count, so a busy link does not look like a dead one.
//! Time during which this process was paused does not count.
//!
//! All of this is opinion: it decides when to hold an election, and never what is committed.

use crate::pulse::{About, Claims, Pulse};
use crate::{Member, Network, locked};
use futures_util::future::BoxFuture;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::Instant;

/// The most heartbeats to one member that wait for a reply.
const UNANSWERED_MAX: usize = 64;
/// A longer round trip or flush counts as this long, so that one outage does not delay the next election.
const SAMPLE_MAX: Duration = Duration::from_secs(1);

/// The intervals of heartbeats and elections.
#[derive(Clone, Copy, Debug)]
pub struct Timing {
    /// Members send each other a heartbeat at this interval, in milliseconds.
    pub heartbeat_ms: u64,
    /// A leader that is silent for this long, in milliseconds, is replaced. Slow links and disks add to it.
    pub election_ms: u64,
    /// A leader whose majority is silent ceases to lead after this many more milliseconds.
    pub alone_ms: u64,
}

impl Default for Timing {
    fn default() -> Timing {
        Timing { heartbeat_ms: 100, election_ms: 500, alone_ms: 100 }
    }
}

impl Timing {
    /// [`Self::heartbeat_ms`].
    pub fn heartbeat(&self) -> Duration {
        Duration::from_millis(self.heartbeat_ms)
    }

    /// [`Self::election_ms`].
    pub fn election(&self) -> Duration {
        Duration::from_millis(self.election_ms)
    }

    /// A disk or a leader that makes no progress for this long has failed.
    pub fn stall(&self) -> Duration {
        self.election() * 10
    }
}

/// Which side opened the connection on which bytes arrived.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Way {
    /// This node did: the member answers.
    Out,
    /// The member did: it reaches this node.
    In,
}

/// Another member, as this node sees it.
#[derive(Clone, Copy, Debug, Default)]
pub struct Contact {
    /// It answers this node.
    pub answers: bool,
    /// For how long it has not answered.
    pub silence: Duration,
    /// For how long it has answered without a gap.
    pub steady: Duration,
    /// The smoothed round trip.
    pub round_trip: Duration,
    /// It answers, and cannot read all entries that this node writes.
    pub is_older: bool,
    /// What it last said about itself. All zeros until it has been heard.
    pub about: About,
}

#[derive(Clone, Copy)]
struct Sign {
    last: Instant,
    /// Since when there has been no silence; `None` during one.
    since: Option<Instant>,
}

struct Peer {
    /// By [`Way`].
    signs: [Sign; 2],
    round_trip: Duration,
    about: About,
    /// Its claims, with their run and edition.
    claims: (u64, u64, Claims),
    /// The edition of this node's claims that it has.
    told: u64,
    unanswered: usize,
}

#[derive(Default)]
struct State {
    about: About,
    peers: BTreeMap<u64, Peer>,
    /// The members of each space.
    spaces: BTreeMap<String, Arc<BTreeMap<u64, Member>>>,
    /// The members of all spaces; `None` after a change.
    members: Option<Arc<BTreeMap<u64, Member>>>,
    claims: Claims,
    edition: u64,
    /// What waits for the disk.
    stuck: BTreeSet<String>,
}

/// See the [module](self).
pub struct Contacts {
    pub(crate) id: u64,
    /// The intervals of this node.
    pub timing: Timing,
    state: Mutex<State>,
    changed: watch::Sender<()>,
}

impl Contacts {
    /// `run` is random and not zero; `version` is that of the entries that this node writes.
    pub fn new(id: u64, run: u64, version: u64, timing: Timing) -> Arc<Contacts> {
        let state =
            State { about: About { run, version, ..About::default() }, edition: 1, ..State::default() };
        Arc::new(Contacts { id, timing, state: Mutex::new(state), changed: watch::Sender::new(()) })
    }

    /// Sends heartbeats until it is dropped.
    pub fn run(self: Arc<Self>, network: Arc<dyn Network>) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            let (mut sent, mut ticked) = (JoinSet::new(), Instant::now());
            loop {
                let now = Instant::now();
                let paused =
                    (now - std::mem::replace(&mut ticked, now)).saturating_sub(self.timing.heartbeat() * 2);
                for (id, member, pulse) in self.tick(now, paused) {
                    let (own, reply) = (self.clone(), network.send(id, &member, pulse));
                    sent.spawn(async move { own.answered(id, now, reply.await) });
                }
                tokio::time::sleep(self.timing.heartbeat()).await;
                while sent.try_join_next().is_some() {}
            }
        })
    }

    /// Notices silent members, and returns the heartbeats to send.
    fn tick(&self, now: Instant, paused: Duration) -> Vec<(u64, Member, Vec<u8>)> {
        let members = self.members();
        let State { about, peers, claims, edition, .. } = &mut *locked(&self.state);
        // The claims of a removed member end with it.
        let mut is_changed = peers.keys().any(|id| !members.contains_key(id));
        peers.retain(|id, _| members.contains_key(id));
        let mut pulses = Vec::new();
        for (id, member) in members.iter().filter(|(id, _)| **id != self.id) {
            let peer = peers.entry(*id).or_insert_with(|| Peer::new(now));
            let patience = self.timing.election() + peer.round_trip * 3;
            for sign in peer.signs.iter_mut().filter(|sign| sign.since.is_some()) {
                sign.last = now.min(sign.last + paused);
                is_changed |= sign.since.take_if(|_| now - sign.last > patience).is_some();
            }
            if peer.unanswered < UNANSWERED_MAX {
                peer.unanswered += 1;
                let news = (peer.told != *edition && peer.about.run != 0).then_some(&*claims);
                pulses.push((*id, member.clone(), Pulse::encode(about, *edition, news)));
            }
        }
        self.announce(is_changed);
        pulses
    }

    fn answered(&self, id: u64, sent: Instant, reply: io::Result<Vec<u8>>) {
        {
            let mut state = locked(&self.state);
            let Some(peer) = state.peers.get_mut(&id) else { return };
            peer.unanswered = peer.unanswered.saturating_sub(1);
            let Some(Pulse { about, edition, .. }) = reply.ok().and_then(|it| Pulse::decode(&it)) else {
                return;
            };
            let sample = sent.elapsed().min(SAMPLE_MAX);
            peer.round_trip = (peer.round_trip * 7 + sample) / 8;
            peer.told = edition;
            self.announce(peer.describe(about));
        }
        self.hear(id, Way::Out);
    }

    /// Handles the heartbeat of a member and returns the reply.
    pub fn handle(&self, from: u64, message: &[u8]) -> io::Result<Vec<u8>> {
        let Pulse { about, edition, claims } = Pulse::decode(message).ok_or(io::ErrorKind::InvalidData)?;
        let reply = {
            let state = &mut *locked(&self.state);
            let peer = state.peers.entry(from).or_insert_with(|| Peer::new(Instant::now()));
            let mut is_changed = peer.describe(about);
            if peer.claims.0 != about.run {
                peer.claims = (about.run, 0, Claims::new());
            }
            if let Some(claims) = claims.filter(|_| edition > peer.claims.1) {
                (peer.claims, is_changed) = ((about.run, edition, claims), true);
            }
            self.announce(is_changed);
            Pulse::encode(&state.about, peer.claims.1, None)
        };
        self.hear(from, Way::In);
        Ok(reply)
    }

    /// Bytes have arrived from a member.
    pub fn hear(&self, id: u64, way: Way) {
        let (mut state, now) = (locked(&self.state), Instant::now());
        let Some(peer) = state.peers.get_mut(&id) else { return };
        let sign = &mut peer.signs[way as usize];
        self.announce(sign.since.is_none());
        *sign = Sign { last: now, since: sign.since.or(Some(now)) };
    }

    fn announce(&self, is_changed: bool) {
        if is_changed {
            self.changed.send_replace(());
        }
    }

    /// Changes when a member falls silent, returns, or leads other spaces.
    pub(crate) fn changes(&self) -> watch::Receiver<()> {
        self.changed.subscribe()
    }

    /// A member as this node sees it; this node itself always answers.
    pub fn of(&self, id: u64) -> Contact {
        let state = locked(&self.state);
        if id == self.id {
            return Contact {
                answers: true,
                steady: Duration::MAX,
                about: state.about,
                ..Contact::default()
            };
        }
        let Some(peer) = state.peers.get(&id) else { return Contact::default() };
        let Sign { last, since } = peer.signs[Way::Out as usize];
        Contact {
            answers: since.is_some(),
            silence: last.elapsed(),
            steady: since.map_or(Duration::ZERO, |since| since.elapsed()),
            round_trip: peer.round_trip,
            is_older: since.is_some() && peer.about.version < state.about.version,
            about: peer.about,
        }
    }

    /// How long a member may be silent.
    pub fn patience(&self, id: u64) -> Duration {
        self.timing.election() + self.of(id).round_trip * 3
    }

    /// How long an election among these members may take.
    pub(crate) fn election(&self, voters: impl Iterator<Item = u64>) -> Duration {
        let each = voters.map(|id| self.of(id)).filter(|contact| contact.answers);
        let slowest = each.map(|it| it.round_trip + Duration::from_millis(it.about.flush_ms)).max();
        self.timing.election() + slowest.unwrap_or_default() * 3
    }

    /// Whether a member is heard and says that it leads a space in this term.
    pub(crate) fn leads(&self, id: u64, space: &str, term: u64) -> bool {
        let state = locked(&self.state);
        let peer = state.peers.get(&id).filter(|peer| peer.signs[Way::In as usize].since.is_some());
        peer.is_some_and(|peer| peer.claims.2.get(space) == Some(&term))
    }

    /// The other member that is heard and claims a space in the newest term.
    pub fn claimant(&self, space: &str) -> Option<u64> {
        let state = locked(&self.state);
        let heard = state.peers.iter().filter(|(_, peer)| peer.signs[Way::In as usize].since.is_some());
        heard.filter_map(|(id, peer)| Some((peer.claims.2.get(space)?, *id))).max().map(|(_, id)| id)
    }

    /// How many spaces each other member claims.
    pub fn claimed(&self) -> BTreeMap<u64, usize> {
        locked(&self.state).peers.iter().map(|(id, peer)| (*id, peer.claims.2.len())).collect()
    }

    /// Another member of a space that answers, and says this about itself.
    pub fn find(&self, space: &str, says: impl Fn(&About) -> bool) -> Option<Member> {
        let state = locked(&self.state);
        let matches = |peer: &Peer| says(&peer.about) && peer.signs[Way::Out as usize].since.is_some();
        let mut found = state.peers.iter().filter(|(_, peer)| matches(peer));
        found.find_map(|(id, _)| state.spaces.get(space)?.get(id).cloned())
    }

    /// Tells the others in which term this node leads a space, or that it does not.
    pub(crate) fn claim(&self, space: &str, term: Option<u64>) {
        let mut state = locked(&self.state);
        let before = match term {
            Some(term) => state.claims.insert(space.to_owned(), term),
            None => state.claims.remove(space),
        };
        state.edition += u64::from(before != term);
    }

    /// Sets the members of a space; none if it has stopped.
    pub fn enrol(&self, space: &str, members: BTreeMap<u64, Member>) {
        let mut state = locked(&self.state);
        match members.is_empty() {
            true => state.spaces.remove(space),
            false => state.spaces.insert(space.to_owned(), Arc::new(members)),
        };
        state.members = None;
    }

    /// The members of all spaces.
    pub fn members(&self) -> Arc<BTreeMap<u64, Member>> {
        let State { spaces, members, .. } = &mut *locked(&self.state);
        let all = || {
            let all: BTreeMap<&u64, &Member> = spaces.values().flat_map(|members| members.iter()).collect();
            Arc::new(all.into_iter().map(|(id, member)| (*id, member.clone())).collect())
        };
        members.get_or_insert_with(all).clone()
    }

    /// Notes the duration of a flush. The estimate rises at once and falls slowly.
    pub(crate) fn flushed(&self, took: Duration) {
        let (about, took) = (&mut locked(&self.state).about, took.min(SAMPLE_MAX).as_millis() as u64);
        about.flush_ms = took.max((about.flush_ms * 7 + took) / 8);
    }

    /// Notes whether some part of this node waits too long for the disk. Such a node does not lead.
    pub fn set_stuck(&self, part: &str, is_stuck: bool) {
        let State { about, stuck, .. } = &mut *locked(&self.state);
        match is_stuck {
            true => stuck.insert(part.to_owned()),
            false => stuck.remove(part),
        };
        self.announce(std::mem::replace(&mut about.is_stuck, !stuck.is_empty()) == stuck.is_empty());
    }

    /// This node stops, so it must not become a leader.
    pub fn leave(&self) {
        locked(&self.state).about.is_leaving = true;
    }

    /// Sets [`About::is_exhausted`] and [`About::lacks_reserve`].
    pub fn set_memory(&self, is_exhausted: bool, lacks_reserve: bool) {
        let about = &mut locked(&self.state).about;
        (about.is_exhausted, about.lacks_reserve) = (is_exhausted, lacks_reserve);
    }

    /// Sets [`About::digest`].
    pub fn set_digest(&self, digest: u64) {
        locked(&self.state).about.digest = digest;
    }
}

impl Peer {
    fn new(now: Instant) -> Peer {
        Peer {
            signs: [Sign { last: now, since: None }; 2],
            round_trip: Duration::ZERO,
            about: About::default(),
            claims: Default::default(),
            told: 0,
            unanswered: 0,
        }
    }

    /// Returns whether spaces have to look at the member again.
    fn describe(&mut self, about: About) -> bool {
        let old = std::mem::replace(&mut self.about, about);
        (old.run, old.is_stuck) != (about.run, about.is_stuck)
    }
}
