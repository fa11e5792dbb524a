//! The proof of a decision: the precommits of more than two thirds of the members, for one entry in one round.
//!
//! ```text
//!   version u8 = 1 · round u32 · id 32 bytes · count u16 · count × (key 32 bytes · signature 64 bytes)
//! ```
//!
//! Keys are in rising order. Two nodes may have different proofs of the same decision.

use crate::note::{Claim, Kind, Note};
use crate::reader::Reader;
use crate::{Id, Key, quorum};

const VERSION: u8 = 1;

/// Whether `proof` shows that the members of `height` decided the entry with this id.
pub fn check_proof(space: &[u8; 32], members: &[Key], height: u64, id: &Id, proof: &[u8]) -> bool {
    decode(proof).is_some_and(|notes| {
        notes.len() >= quorum(members.len())
            && notes.is_sorted_by(|one, next| one.key < next.key)
            && notes.iter().all(|note| note.claim.id == Some(*id) && members.contains(&note.key))
            && notes.iter().all(|note| note.is_signed(space, height))
    })
}

/// Encodes precommits that are sorted by key.
pub(crate) fn encode(round: u32, id: &Id, precommits: &[Note]) -> Vec<u8> {
    let mut out =
        [&[VERSION][..], &round.to_le_bytes(), id, &(precommits.len() as u16).to_le_bytes()].concat();
    for note in precommits {
        out.extend(note.key);
        out.extend(note.signature);
    }
    out
}

/// The precommits in a proof, unchecked.
pub(crate) fn decode(proof: &[u8]) -> Option<Vec<Note>> {
    Reader::whole(proof, |reader| {
        reader.u8().filter(|version| *version == VERSION)?;
        let claim = Claim::vote(reader.u32()?, Kind::Precommit, Some(reader.array()?));
        reader.list(|reader| Some(Note { claim, key: reader.array()?, signature: reader.array()? }))
    })
}
