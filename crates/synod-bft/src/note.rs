//! Signed proposals and votes, and evidence that two of them contradict each other.
//!
//! ```text
//!   claim      kind u8 · round u32 · id option<32 bytes> · polka round option<u32>
//!   note       claim · key 32 bytes · signature 64 bytes
//!   statement  "synod bft note 1\0" · space 32 bytes · height u64 · claim        (the signed bytes)
//!   evidence   two notes
//! ```
//!
//! Numbers are little-endian. An option is the byte 0, or the byte 1 and the value.

use crate::reader::Reader;
use crate::{Id, Key, Signer, verify};

const DOMAIN: &[u8] = b"synod bft note 1\0";

/// Higher rounds are unreadable, so that adding to a round cannot overflow.
const ROUND_MAX: u32 = 1 << 30;

/// The steps of a round, in their order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Kind {
    Proposal = 1,
    Prevote = 2,
    Precommit = 3,
}

impl Kind {
    fn name(self) -> &'static str {
        match self {
            Kind::Proposal => "proposal",
            Kind::Prevote => "prevote",
            Kind::Precommit => "precommit",
        }
    }
}

/// A proposal or vote without its signature.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Claim {
    pub round: u32,
    pub kind: Kind,
    /// `None` is a vote for no entry (nil).
    pub id: Option<Id>,
    /// Only in a repeated proposal: the earlier round in which a quorum prevoted for the entry (a polka).
    pub polka: Option<u32>,
}

impl Claim {
    pub fn vote(round: u32, kind: Kind, id: Option<Id>) -> Claim {
        Claim { round, kind, id, polka: None }
    }

    pub fn sign(self, space: &[u8; 32], height: u64, signer: &Signer) -> Note {
        Note { claim: self, key: signer.key(), signature: signer.sign(&self.statement(space, height)) }
    }

    fn statement(&self, space: &[u8; 32], height: u64) -> Vec<u8> {
        let mut out = [DOMAIN, space, &height.to_le_bytes()].concat();
        self.write(&mut out);
        out
    }

    fn write(&self, out: &mut Vec<u8>) {
        out.push(self.kind as u8);
        out.extend(self.round.to_le_bytes());
        out.push(self.id.is_some().into());
        out.extend(self.id.iter().flatten());
        out.push(self.polka.is_some().into());
        out.extend(self.polka.iter().flat_map(|round| round.to_le_bytes()));
    }

    fn read(reader: &mut Reader<'_>) -> Option<Claim> {
        let tag = reader.u8()?;
        let kind =
            [Kind::Proposal, Kind::Prevote, Kind::Precommit].into_iter().find(|kind| *kind as u8 == tag)?;
        let (round, id, polka) = (reader.u32()?, reader.option(Reader::array)?, reader.option(Reader::u32)?);
        let valid = match kind {
            Kind::Proposal => id.is_some() && polka.is_none_or(|polka| polka < round),
            Kind::Prevote | Kind::Precommit => polka.is_none(),
        };
        (valid && round <= ROUND_MAX).then_some(Claim { round, kind, id, polka })
    }
}

/// A signed proposal or vote. Its height is in the message around it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Note {
    pub claim: Claim,
    pub key: Key,
    pub signature: [u8; 64],
}

impl Note {
    pub fn is_signed(&self, space: &[u8; 32], height: u64) -> bool {
        verify(&self.key, &self.claim.statement(space, height), &self.signature)
    }

    pub fn write(&self, out: &mut Vec<u8>) {
        self.claim.write(out);
        out.extend(self.key);
        out.extend(self.signature);
    }

    pub fn read(reader: &mut Reader<'_>) -> Option<Note> {
        Some(Note { claim: Claim::read(reader)?, key: reader.array()?, signature: reader.array()? })
    }
}

/// Two different messages that one node signed for the same step.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Evidence {
    /// The node that signed both.
    pub key: Key,
    /// The height of both.
    pub height: u64,
    /// The round of both.
    pub round: u32,
    /// `proposal`, `prevote` or `precommit`.
    pub kind: &'static str,
    /// The signed message that arrived first.
    pub first: Vec<u8>,
    /// The signed message that contradicts it.
    pub second: Vec<u8>,
}

impl Evidence {
    pub(crate) fn new(height: u64, one: &Note, other: &Note) -> Evidence {
        let (mut first, mut second) = (Vec::new(), Vec::new());
        one.write(&mut first);
        other.write(&mut second);
        Evidence { key: one.key, height, round: one.claim.round, kind: one.claim.kind.name(), first, second }
    }

    /// Whether `key` signed both messages for this space, height, round and kind, and they differ.
    pub fn holds(&self, space: &[u8; 32]) -> bool {
        let claim = |bytes: &[u8]| {
            let note = Reader::whole(bytes, Note::read)?;
            let fits =
                (note.key, note.claim.round, note.claim.kind.name()) == (self.key, self.round, self.kind);
            (fits && note.is_signed(space, self.height)).then_some(note.claim)
        };
        claim(&self.first).zip(claim(&self.second)).is_some_and(|(first, second)| first != second)
    }
}
