//! The signed proposals and votes of one height. Every note in the pool has a valid signature of a member.
//!
//! A slot is one member's step in one round. The limits keep a liar from filling the memory:
//!
//! - Up to the next round, a slot takes two different notes. The second one is evidence.
//! - Beyond the next round, the pool keeps only each member's highest round, and one note per slot.
//! - The votes of a quorum that arrive together are always taken, because a liar's third vote may be among them.

use std::collections::{BTreeMap, BTreeSet};

use crate::note::{Claim, Kind, Note};
use crate::{Evidence, Id, Key, liars_max, quorum};

/// An honest message has fewer notes per member than this.
const NOTES_PER_MEMBER_MAX: usize = 32;

pub(crate) struct Pool {
    space: [u8; 32],
    pub height: u64,
    pub members: Vec<Key>,
    /// The round of this node. It never falls.
    pub round: u32,
    slots: BTreeMap<(u32, Kind, Key), Vec<Note>>,
    /// The highest round in which each member has signed.
    highest: BTreeMap<Key, u32>,
    /// The rounds in which a quorum prevoted for one entry.
    polkas: BTreeMap<u32, Id>,
    /// A round in which a quorum precommitted one entry.
    commit: Option<(u32, Id)>,
}

impl Pool {
    pub fn new(space: [u8; 32], height: u64, members: &[Key]) -> Pool {
        let (slots, highest, polkas) = Default::default();
        Pool { space, height, members: members.to_vec(), round: 0, slots, highest, polkas, commit: None }
    }

    pub fn proposer(&self, round: u32) -> &Key {
        &self.members[proposer(self.height, round, self.members.len())]
    }

    /// Checks and adds notes from a peer, and returns new evidence. After an invalid note the rest is ignored.
    pub fn receive(&mut self, notes: &[Note]) -> Vec<Evidence> {
        let mut evidence = Vec::new();
        if notes.len() > NOTES_PER_MEMBER_MAX * self.members.len() {
            return evidence;
        }
        let mut groups: BTreeMap<Claim, BTreeMap<Key, Note>> = BTreeMap::new();
        for note in notes {
            groups.entry(note.claim).or_default().insert(note.key, *note);
        }
        for (claim, group) in groups {
            let is_quorum = group.len() >= quorum(self.members.len()) && self.lacks_quorum(&claim);
            let new =
                group.into_values().filter(|note| !self.has(note) && (is_quorum || self.has_room(note)));
            let new: Vec<Note> = new.collect();
            if !new.iter().all(|note| self.is_valid(note)) {
                break;
            }
            evidence.extend(new.into_iter().filter_map(|note| self.insert(note)));
        }
        evidence
    }

    fn lacks_quorum(&self, claim: &Claim) -> bool {
        match claim.kind {
            _ if claim.id.is_none() => false,
            Kind::Proposal => false,
            Kind::Prevote => !self.polkas.contains_key(&claim.round),
            Kind::Precommit => self.commit.is_none(),
        }
    }

    fn is_valid(&self, note: &Note) -> bool {
        let allowed = match note.claim.kind {
            Kind::Proposal => note.key == *self.proposer(note.claim.round),
            Kind::Prevote | Kind::Precommit => self.members.contains(&note.key),
        };
        allowed && note.is_signed(&self.space, self.height)
    }

    fn slot(&self, note: &Note) -> &[Note] {
        self.slots.get(&(note.claim.round, note.claim.kind, note.key)).map_or(&[], Vec::as_slice)
    }

    fn has(&self, note: &Note) -> bool {
        self.slot(note).iter().any(|known| known.claim == note.claim)
    }

    fn has_room(&self, note: &Note) -> bool {
        if note.claim.round <= self.round + 1 {
            return self.slot(note).len() < 2;
        }
        self.slot(note).is_empty()
            && self.highest.get(&note.key).is_none_or(|round| *round <= note.claim.round)
    }

    /// Removes the signer's notes between the next round and the round of this note, unless a quorum includes them.
    fn evict(&mut self, note: &Note) {
        if note.claim.round > self.round + 2 {
            let (rounds, polkas, commit) = (self.round + 2..note.claim.round, &self.polkas, self.commit);
            let needed =
                |round: &u32| polkas.contains_key(round) || commit.is_some_and(|(at, _)| at == *round);
            self.slots
                .retain(|(round, _, key), _| *key != note.key || !rounds.contains(round) || needed(round));
        }
    }

    /// Adds a note that is known to be valid. Returns evidence when it is the second one in its slot.
    pub fn insert(&mut self, note: Note) -> Option<Evidence> {
        if self.has(&note) {
            return None;
        }
        self.evict(&note);
        let Claim { round, kind, id, .. } = note.claim;
        let slot = self.slots.entry((round, kind, note.key)).or_default();
        slot.push(note);
        let evidence = (slot.len() == 2).then(|| Evidence::new(self.height, &slot[0], &note));
        let highest = self.highest.entry(note.key).or_default();
        *highest = round.max(*highest);
        if let Some(id) = id.filter(|_| self.lacks_quorum(&note.claim) && self.has_quorum(round, kind, id)) {
            match kind {
                Kind::Prevote => self.polkas.extend([(round, id)]),
                _ => self.commit = Some((round, id)),
            }
        }
        evidence
    }

    /// The notes of one step, sorted by key.
    pub fn step(&self, round: u32, kind: Kind) -> impl Iterator<Item = &Note> {
        self.slots.range((round, kind, [0; 32])..=(round, kind, [0xff; 32])).flat_map(|(_, slot)| slot)
    }

    /// The votes for one entry or for nil, sorted by key.
    pub fn votes(&self, round: u32, kind: Kind, id: Option<Id>) -> impl Iterator<Item = &Note> {
        self.step(round, kind).filter(move |note| note.claim.id == id)
    }

    pub fn has_quorum(&self, round: u32, kind: Kind, id: Option<Id>) -> bool {
        self.votes(round, kind, id).count() >= quorum(self.members.len())
    }

    pub fn polka(&self, round: u32) -> Option<Id> {
        self.polkas.get(&round).copied()
    }

    /// The prevotes that form the polka of a round; none when there is no polka.
    pub fn polka_votes(&self, round: u32) -> impl Iterator<Item = &Note> {
        self.polka(round).into_iter().flat_map(move |id| self.votes(round, Kind::Prevote, Some(id)))
    }

    pub fn commit(&self) -> Option<(u32, Id)> {
        self.commit
    }

    /// The members that have signed anything.
    pub fn signers(&self) -> impl Iterator<Item = &Key> {
        self.highest.keys()
    }

    /// The members that have proposed an entry or voted for it.
    pub fn supporters(&self, id: &Id) -> BTreeSet<Key> {
        self.slots.values().flatten().filter(|note| note.claim.id == Some(*id)).map(|note| note.key).collect()
    }

    /// The highest round that f + 1 members have reached, and so at least one honest member.
    pub fn round_reached(&self) -> u32 {
        let mut rounds: Vec<u32> = self.highest.values().copied().collect();
        rounds.sort_unstable();
        rounds.into_iter().nth_back(liars_max(self.members.len())).unwrap_or(0)
    }

    /// The entries that this node can use now: decided, with a polka in this round, or proposed for this round or the next.
    pub fn useful(&self) -> impl Iterator<Item = Id> {
        let proposals =
            self.step(self.round, Kind::Proposal).chain(self.step(self.round + 1, Kind::Proposal));
        let certain = self.commit.map(|(_, id)| id).into_iter().chain(self.polka(self.round));
        certain.chain(proposals.filter_map(|note| note.claim.id))
    }

    /// All that a peer needs to reach this round and to act in it.
    ///
    /// That is every note from the previous round on, the polkas that proposals refer to, and the decision.
    pub fn summary(&self) -> Vec<Note> {
        let recent = self.slots.range((self.round.saturating_sub(1), Kind::Proposal, [0; 32])..);
        let polkas = self.step(self.round, Kind::Proposal).filter_map(|note| note.claim.polka);
        let polkas = polkas.flat_map(|round| self.polka_votes(round));
        let commit =
            self.commit.iter().flat_map(|(round, id)| self.votes(*round, Kind::Precommit, Some(*id)));
        let all: BTreeSet<&Note> = recent.flat_map(|(_, slot)| slot).chain(polkas).chain(commit).collect();
        all.into_iter().copied().collect()
    }
}

/// The index of the member that proposes in a round.
pub(crate) fn proposer(height: u64, round: u32, members: usize) -> usize {
    (height.wrapping_add(round.into()) % members as u64) as usize
}
