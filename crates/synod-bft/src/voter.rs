//! A member's part in a running height: it feeds the rules from the pool and carries out their actions.
//!
//! Invariants:
//!
//! - Signatures rise strictly by round and step, also across restarts. This is checked here, apart from the rules.
//! - A signed note is in the outbox only after its record is appended. The caller flushes before it sends.
//! - The node proposes and votes for an entry only after the host's yes.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::io::Io;
use crate::note::{Claim, Kind, Note};
use crate::pool::Pool;
use crate::rules::{Action, Rules};
use crate::wire::Message;
use crate::{ENTRY_MAX, Error, Id, Key, Verdict};

/// Undecided entries. There are at most nine: see [`Pool::useful`] and [`Voter::held`].
pub(crate) type Entries = BTreeMap<Id, Vec<u8>>;

pub(crate) struct Voter {
    rules: Rules,
    last_signed: Option<(u32, Kind)>,
    /// The entry that was last written to `votes`.
    stored: Option<Id>,
    /// Entries that the host has accepted.
    accepted: BTreeSet<Id>,
    round: RoundState,
    /// Messages for all members.
    pub outbox: Vec<Vec<u8>>,
}

/// The state that ends with each round.
#[derive(Default)]
struct RoundState {
    deadlines: BTreeMap<Kind, Duration>,
    /// The votes that the rules have counted.
    counted: BTreeSet<(Kind, Key)>,
    /// The entries that the rules know as proposed.
    proposed: BTreeSet<Id>,
    /// The own entry, until the host accepts it.
    composed: Option<Id>,
    /// Entries that are ahead of the clock, and when to judge them again.
    postponed: BTreeMap<Id, Duration>,
}

impl Voter {
    /// Starts member `me` after the claims that it has signed at this height.
    pub fn start(pool: &Pool, me: usize, signed: &[Claim]) -> Voter {
        let rules = Rules::start(pool.height, pool.members.len(), me, signed);
        let stored = rules.held().next();
        let last_signed = signed.last().map(|claim| (claim.round, claim.kind));
        let (accepted, round, outbox) = Default::default();
        Voter { rules, last_signed, stored, accepted, round, outbox }
    }

    /// The entries that must stay in memory.
    pub fn held(&self) -> impl Iterator<Item = Id> {
        self.rules.held().chain(self.round.composed)
    }

    /// When [`Voter::run`] has work without a new message.
    pub fn due(&self) -> Option<Duration> {
        self.round.deadlines.values().chain(self.round.postponed.values()).min().copied()
    }

    /// Does everything that the pool and the time allow.
    pub fn run(&mut self, io: &mut Io<'_>, pool: &mut Pool, entries: &mut Entries) -> Result<(), Error> {
        self.round.postponed.retain(|_, until| *until > io.now);
        self.act(io, pool, entries)?;
        self.rules.skip_to(pool.round_reached());
        self.act(io, pool, entries)?;
        while pool.commit().is_none() {
            self.feed_votes(pool);
            self.feed_proposals(io, pool, entries);
            if !self.act(io, pool, entries)? && !self.expire(io.now, pool) {
                break;
            }
        }
        Ok(())
    }

    /// Carries out the pending actions; returns whether there were any.
    fn act(&mut self, io: &mut Io<'_>, pool: &mut Pool, entries: &mut Entries) -> Result<bool, Error> {
        let mut acted = false;
        while let Some(action) = self.rules.next_action() {
            acted = true;
            match action {
                Action::Enter(round) => self.enter(io, pool, round),
                Action::Compose => self.compose(io, entries),
                Action::Wait(step) => {
                    self.round.deadlines.entry(step).or_insert(io.now + io.timing.step(step, pool.round));
                }
                Action::Sign(claim) => self.sign(io, pool, entries, claim)?,
            }
        }
        Ok(acted)
    }

    fn enter(&mut self, io: &Io<'_>, pool: &mut Pool, round: u32) {
        pool.round = round;
        let proposer = pool.proposer(round);
        let is_down = *proposer != io.config.signer.key() && io.peers.is_silent(proposer, io.now);
        let wait = match is_down && may_hurry(pool) {
            true => io.timing.silent_proposer(),
            false => io.timing.step(Kind::Proposal, round) + io.host.transit(),
        };
        self.round =
            RoundState { deadlines: [(Kind::Proposal, io.now + wait)].into(), ..RoundState::default() };
    }

    fn compose(&mut self, io: &mut Io<'_>, entries: &mut Entries) {
        let entry = io.host.compose();
        self.round.composed = io.host.id(&entry).filter(|_| entry.len() <= ENTRY_MAX);
        entries.extend(self.round.composed.map(|id| (id, entry)));
    }

    /// Reports one timeout that has passed; returns whether there was one.
    fn expire(&mut self, now: Duration, pool: &Pool) -> bool {
        // After a quorum of nil prevotes the round cannot decide or lock anything.
        let is_lost = may_hurry(pool) && pool.has_quorum(pool.round, Kind::Prevote, None);
        let is_due = |step: Kind, at: Duration| at <= now || (step == Kind::Precommit && is_lost);
        let Some((&step, _)) = self.round.deadlines.iter().find(|(step, at)| is_due(**step, **at)) else {
            return false;
        };
        self.round.deadlines.remove(&step);
        self.rules.timeout(step);
        true
    }

    fn feed_votes(&mut self, pool: &Pool) {
        for note in pool.step(pool.round, Kind::Prevote).chain(pool.step(pool.round, Kind::Precommit)) {
            if self.round.counted.insert((note.claim.kind, note.key))
                && let Some(member) = pool.members.iter().position(|key| *key == note.key)
            {
                self.rules.vote(member, &note.claim);
            }
        }
        let earlier = pool.step(pool.round, Kind::Proposal).filter_map(|note| note.claim.polka);
        for round in earlier.chain([pool.round]) {
            pool.polka(round).into_iter().for_each(|id| self.rules.polka(round, id));
        }
    }

    /// Gives the rules at most two entries per round: the first one that is proposed, and the one with a polka.
    fn feed_proposals(&mut self, io: &mut Io<'_>, pool: &Pool, entries: &Entries) {
        if let Some(id) = self.round.composed
            && let Some(is_valid) = self.judge(io, entries, id)
        {
            self.round.composed = None;
            if is_valid {
                self.round.proposed.insert(id);
                self.rules.propose(id);
            }
        }
        for note in pool.step(pool.round, Kind::Proposal) {
            if let Some(id) = note.claim.id.filter(|_| self.round.proposed.is_empty()) {
                self.offer(io, entries, id, note.claim.polka);
            }
        }
        // A polka shows that the entry was proposed, even if the proposer did not tell this node.
        if let Some(id) = pool.polka(pool.round).filter(|id| !self.round.proposed.contains(id)) {
            self.offer(io, entries, id, None);
        }
    }

    fn offer(&mut self, io: &mut Io<'_>, entries: &Entries, id: Id, polka: Option<u32>) {
        if let Some(is_valid) = self.judge(io, entries, id) {
            self.round.proposed.insert(id);
            self.rules.proposal(id, polka, is_valid);
        }
    }

    /// The host's verdict; `None` while the entry is missing or ahead of the clock.
    fn judge(&mut self, io: &mut Io<'_>, entries: &Entries, id: Id) -> Option<bool> {
        let entry = entries.get(&id).filter(|_| !self.round.postponed.contains_key(&id))?;
        if !self.accepted.contains(&id) {
            match io.host.judge(entry) {
                Verdict::Yes => self.accepted.extend([id]),
                Verdict::No(_) => return Some(false),
                Verdict::Later(wait) => {
                    self.round
                        .postponed
                        .insert(id, io.now.saturating_add(wait.max(Duration::from_millis(1))));
                    return None;
                }
            }
        }
        Some(true)
    }

    fn sign(
        &mut self,
        io: &mut Io<'_>,
        pool: &mut Pool,
        entries: &Entries,
        claim: Claim,
    ) -> Result<(), Error> {
        if self.last_signed >= Some((claim.round, claim.kind)) {
            return Ok(());
        }
        self.last_signed = Some((claim.round, claim.kind));
        let note = claim.sign(&io.config.space, pool.height, &io.config.signer);
        let entry = claim.id.and_then(|id| entries.get(&id)).map(Vec::as_slice);

        // The members that lock an entry may be the only ones that have it after a crash.
        let is_new_lock = claim.kind == Kind::Precommit && claim.id.is_some() && claim.id != self.stored;
        let record = pool.summary().into_iter().chain([note]).collect();
        io.store.record(pool.height, record, entry.filter(|_| is_new_lock))?;
        if is_new_lock {
            self.stored = claim.id;
        }

        let notes = grounds(pool, &claim).into_iter().chain([note]).collect();
        let entry = entry.filter(|_| claim.kind == Kind::Proposal);
        self.outbox.push(Message::Notes { height: pool.height, notes, entry }.encode());
        pool.insert(note);
        Ok(())
    }
}

/// Whether waits may be cut short. Later rounds use the full timeouts, so that failing rounds cannot spin.
fn may_hurry(pool: &Pool) -> bool {
    (pool.round as usize) < pool.members.len()
}

/// The notes that a claim rests on. They are sent with it, so that a liar cannot hide them from some members.
fn grounds(pool: &Pool, claim: &Claim) -> Vec<Note> {
    match claim.kind {
        Kind::Proposal => {
            claim.polka.into_iter().flat_map(|round| pool.polka_votes(round)).copied().collect()
        }
        Kind::Prevote => pool.step(claim.round, Kind::Proposal).copied().collect(),
        Kind::Precommit => pool.polka_votes(claim.round).copied().collect(),
    }
}
