//! Reads and writes messages by their documented format, without the engine's code.

use synod_bft::{Id, Key, Signer};

pub const SPACE: [u8; 32] = [7; 32];

pub const STATUS: u8 = 1;
pub const NOTES: u8 = 2;
pub const WANT: u8 = 3;
pub const FETCH: u8 = 4;
pub const DECIDED: u8 = 5;

pub const PROPOSAL: u8 = 1;
pub const PREVOTE: u8 = 2;
pub const PRECOMMIT: u8 = 3;

pub fn signer(node: usize) -> Signer {
    Signer::from_seed(&[node as u8 + 1; 32])
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Claim {
    pub kind: u8,
    pub round: u32,
    pub id: Option<Id>,
    pub polka: Option<u32>,
}

impl Claim {
    pub fn new(kind: u8, round: u32, id: Option<Id>) -> Claim {
        Claim { kind, round, id, polka: None }
    }

    /// The bytes of the signed note.
    pub fn sign(&self, signer: &Signer, height: u64) -> Vec<u8> {
        let id = self.id.map_or(vec![0], |id| [&[1][..], &id].concat());
        let polka = self.polka.map_or(vec![0], |round| [&[1][..], &round.to_le_bytes()].concat());
        let claim = [&[self.kind][..], &self.round.to_le_bytes(), &id, &polka].concat();
        let statement = [&b"synod bft note 1\0"[..], &SPACE, &height.to_le_bytes(), &claim].concat();
        [&claim[..], &signer.key(), &signer.sign(&statement)].concat()
    }
}

pub fn message(tag: u8, height: u64, rest: &[u8]) -> Vec<u8> {
    [&[tag][..], &height.to_le_bytes(), rest].concat()
}

fn sized(bytes: &[u8]) -> Vec<u8> {
    [&(bytes.len() as u32).to_le_bytes()[..], bytes].concat()
}

pub fn notes(height: u64, notes: &[Vec<u8>], entry: Option<&[u8]>) -> Vec<u8> {
    let entry = entry.map_or(vec![0], |entry| [vec![1], sized(entry)].concat());
    message(NOTES, height, &[&(notes.len() as u16).to_le_bytes()[..], &notes.concat(), &entry].concat())
}

/// A proof of round 0 with one signature per signer, in the given order.
pub fn proof(height: u64, id: &Id, signers: &[Signer]) -> Vec<u8> {
    let mut proof = [&[1, 0, 0, 0, 0][..], id, &(signers.len() as u16).to_le_bytes()].concat();
    for signer in signers {
        proof.extend(Claim::new(PRECOMMIT, 0, Some(*id)).sign(signer, height).last_chunk::<96>().unwrap());
    }
    proof
}

pub fn decided(height: u64, proof: &[u8], entry: &[u8]) -> Vec<u8> {
    message(DECIDED, height, &[vec![1, 0], sized(proof), sized(entry)].concat())
}

pub fn height_of(message: &[u8]) -> u64 {
    u64::from_le_bytes(*message[1..].first_chunk().unwrap())
}

/// The claims in a well-formed message, with their signers.
pub fn claims(message: &[u8]) -> Vec<(Key, Claim)> {
    if message[0] != NOTES {
        return Vec::new();
    }
    let rest = &mut &message[9..];
    let read = |rest: &mut &[u8]| {
        let ([kind], round) = (take(rest), u32::from_le_bytes(take(rest)));
        let id = (take(rest) == [1]).then(|| take(rest));
        let polka = (take(rest) == [1]).then(|| u32::from_le_bytes(take(rest)));
        let (key, _signature) = (take(rest), take::<64>(rest));
        (key, Claim { kind, round, id, polka })
    };
    (0..u16::from_le_bytes(take(rest))).map(|_| read(rest)).collect()
}

fn take<const N: usize>(bytes: &mut &[u8]) -> [u8; N] {
    let (first, rest) = bytes.split_first_chunk().unwrap();
    *bytes = rest;
    *first
}
