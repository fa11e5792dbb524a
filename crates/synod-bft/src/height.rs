//! One height: when it starts, which entries it keeps, what it sends again, and its decision.
//!
//! The height is decided when the pool has a quorum of precommits and the entry is present.
//! That needs no own vote, so it also works on a node that only follows.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::host::Cause;
use crate::io::Io;
use crate::note::{Claim, Kind, Note};
use crate::pool::Pool;
use crate::voter::{Entries, Voter};
use crate::wire::Message;
use crate::{Error, Id, Key, liars_max, proof};

/// An entry with its proof.
pub(crate) struct Decision {
    pub proof: Vec<u8>,
    pub entry: Vec<u8>,
}

pub(crate) struct Height {
    pub pool: Pool,
    entries: Entries,
    /// The own index among the members; `None` when this node must not vote.
    me: Option<usize>,
    /// Present from the start of the height until its decision.
    voter: Option<Voter>,
    /// The members that report that they have started.
    started: BTreeSet<Key>,
    /// From this time on, the node starts the height if one other member has.
    join_at: Duration,
    resend_at: Option<Duration>,
    /// The number of resends; it rotates the peer that is asked for an entry.
    resends: usize,
    pub is_decided: bool,
}

impl Height {
    /// Begins a height with everything that the logs have about it.
    pub fn begin(io: &mut Io<'_>, height: u64, members: &[Key]) -> Result<Height, Error> {
        let mut pool = Pool::new(io.config.space, height, members);
        let saved = io.store.saved(height)?;
        let proven = io.store.proof(height)?.map_or(Some(Vec::new()), |proof| proof::decode(&proof));
        let proven = proven.ok_or(Cause::Record { log: "proofs", position: height })?;
        let key = io.config.signer.key();
        let me = members.iter().position(|member| *member == key).filter(|_| io.store.may_vote(height));
        let signed: Vec<Claim> = saved.own.iter().map(|note| note.claim).collect();
        pool.round = signed.last().map_or(0, |claim| claim.round);
        for note in saved.notes.into_iter().chain(proven) {
            pool.insert(note);
        }
        Ok(Height {
            voter: me.filter(|_| !signed.is_empty()).map(|me| Voter::start(&pool, me, &signed)),
            entries: saved.entry.and_then(|entry| Some((io.host.id(&entry)?, entry))).into_iter().collect(),
            pool,
            me,
            started: BTreeSet::new(),
            join_at: io.now + io.timing.join(),
            resend_at: None,
            resends: 0,
            is_decided: false,
        })
    }

    /// The running round.
    pub fn round(&self) -> Option<u32> {
        self.voter.as_ref().map(|_| self.pool.round)
    }

    pub fn may_vote(&self) -> bool {
        self.me.is_some()
    }

    pub fn entry(&self, id: &Id) -> Option<&[u8]> {
        self.entries.get(id).map(Vec::as_slice)
    }

    /// Records that a peer has started this height.
    pub fn peer_started(&mut self, peer: &Key) {
        self.started.extend(self.pool.members.iter().find(|member| *member == peer));
    }

    /// Takes the notes of a message, and its entry if that one is missing.
    pub fn receive(&mut self, io: &mut Io<'_>, notes: &[Note], entry: Option<&[u8]>) {
        self.pool.receive(notes).into_iter().for_each(|evidence| io.host.liar(evidence));
        if let Some(entry) = entry.filter(|_| !self.is_decided && self.missing().next().is_some())
            && let Some(id) = io.host.id(entry)
            && self.missing().any(|missing| missing == id)
        {
            self.entries.insert(id, entry.to_vec());
        }
    }

    fn missing(&self) -> impl Iterator<Item = Id> {
        self.pool.useful().filter(|id| !self.entries.contains_key(id))
    }

    /// Does everything that is possible now, and returns the decision if there is one.
    pub fn run(&mut self, io: &mut Io<'_>) -> Result<Option<Decision>, Error> {
        if self.pool.commit().is_none() {
            self.vote(io)?;
        }
        if let Some((round, id)) = self.pool.commit()
            && let Some(entry) = self.entries.remove(&id)
        {
            let precommits: Vec<Note> = self.pool.votes(round, Kind::Precommit, Some(id)).copied().collect();
            return Ok(Some(Decision { proof: proof::encode(round, &id, &precommits), entry }));
        }
        let keep: Vec<Id> = self.pool.useful().chain(self.voter.iter().flat_map(Voter::held)).collect();
        self.entries.retain(|id, _| keep.contains(id));
        if (self.voter.is_some() || self.pool.commit().is_some())
            && *self.resend_at.get_or_insert(io.now + io.timing.resend()) <= io.now
        {
            self.resend(io);
        }
        Ok(None)
    }

    fn vote(&mut self, io: &mut Io<'_>) -> Result<(), Error> {
        if self.voter.is_none() {
            self.voter =
                self.me.filter(|_| self.should_start(io)).map(|me| Voter::start(&self.pool, me, &[]));
        }
        let Some(voter) = &mut self.voter else { return Ok(()) };
        voter.run(io, &mut self.pool, &mut self.entries)?;
        if !voter.outbox.is_empty() {
            io.store.flush()?;
            voter.outbox.drain(..).for_each(|message| io.broadcast(&self.pool.members, &message));
        }
        Ok(())
    }

    fn starters(&self) -> usize {
        self.pool.signers().chain(&self.started).collect::<BTreeSet<_>>().len()
    }

    fn should_start(&self, io: &Io<'_>) -> bool {
        let needed = if io.now >= self.join_at { 1 } else { liars_max(self.pool.members.len()) + 1 };
        io.host.has_work() || self.starters() >= needed
    }

    /// Repairs losses: sends the summary of the pool to all members, and asks one member for each missing entry.
    fn resend(&mut self, io: &mut Io<'_>) {
        self.resend_at = Some(io.now + io.timing.resend());
        self.resends += 1;
        let (height, notes) = (self.pool.height, self.pool.summary());
        let message = match notes.is_empty() {
            true => Message::Status { height, started: true, is_answer: false },
            false => Message::Notes { height, notes, entry: None },
        };
        io.broadcast(&self.pool.members, &message.encode());
        for id in self.missing().collect::<BTreeSet<_>>() {
            let mut peers = self.pool.supporters(&id);
            peers.remove(&io.config.signer.key());
            if let Some(peer) = peers.iter().nth(self.resends % peers.len().max(1)) {
                io.host.send(peer, Message::Want { height, id }.encode());
            }
        }
    }

    /// When [`Height::run`] has work without a new message.
    pub fn due(&self) -> Option<Duration> {
        let step = match &self.voter {
            _ if self.pool.commit().is_some() => None,
            Some(voter) => voter.due(),
            None => (self.may_vote() && self.starters() > 0).then_some(self.join_at),
        };
        step.into_iter().chain(self.resend_at).min()
    }

    /// Frees everything but the pool, which still finds evidence in late messages.
    pub fn end(&mut self) {
        self.is_decided = true;
        self.voter = None;
        self.entries.clear();
    }
}
