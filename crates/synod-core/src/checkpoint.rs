//! Saves a fold as a checkpoint, in canonical bytes **[format]**, and loads it again.
//!
//! ```text
//!   "SYNODCP2" · u64 length of state · state · bodies · 32 blake3(state) · 32 blake3(bodies)
//! ```
//!
//! `state` is canonical: two replicas that folded the same entries write the same bytes, and compare the hash of them.
//! Each machine that was ever used has a section in it, so a version with more machines writes the same bytes for the same state.
//! `bodies` holds the payloads that state refers to; it is separate so that a payload can be erased without changing the hash of the state.

use crate::codec::{Malformed, Reader, Wire, put_varint};
use crate::entry::Digest;
use crate::fold::{About, Fold};
use crate::ids::{Epoch, Index, Millis};
use crate::window::Window;

/// The first bytes of a checkpoint in this format.
pub const MAGIC: &[u8; 8] = b"SYNODCP2";

/// Returns the state and the bodies of a checkpoint, if both match their hashes.
pub fn verified(bytes: &[u8]) -> Result<[&[u8]; 2], Malformed> {
    let mut from = Reader::new(bytes);
    if from.array::<8>()? != MAGIC {
        return Err(Malformed("checkpoint magic"));
    }
    let state_len = usize::try_from(from.u64_le()?).map_err(|_| Malformed("checkpoint length"))?;
    let state = from.take(state_len)?;
    let rest = from.rest();
    let (bodies, hashes) =
        rest.split_at_checked(rest.len().wrapping_sub(64)).ok_or(Malformed("checkpoint hashes"))?;
    if blake3::hash(state).as_bytes() != &hashes[..32] || blake3::hash(bodies).as_bytes() != &hashes[32..] {
        return Err(Malformed("checkpoint hash"));
    }
    Ok([state, bodies])
}

impl Fold {
    /// Writes the fold as a checkpoint and returns it with the hash of its canonical part.
    pub fn save(&self) -> (Vec<u8>, Digest) {
        let mut out = Vec::with_capacity(1 << 16);
        out.extend_from_slice(MAGIC);
        out.extend_from_slice(&[0; 8]);
        let mut bodies = Vec::new();
        self.save_state(&mut out, &mut bodies);
        let state_len = (out.len() - 16) as u64;
        out[8..16].copy_from_slice(&state_len.to_le_bytes());
        let hash = *blake3::hash(&out[16..]).as_bytes();
        let bodies_hash = *blake3::hash(&bodies).as_bytes();
        out.append(&mut bodies);
        out.extend_from_slice(&hash);
        out.extend_from_slice(&bodies_hash);
        (out, hash)
    }

    fn save_state(&self, state: &mut Vec<u8>, bodies: &mut Vec<u8>) {
        (self.index, self.time, self.epoch, self.seq).put(state);
        put_varint(state, self.out.serial);
        state.extend_from_slice(&self.chain);
        state.extend_from_slice(&self.outcomes);
        put_varint(state, self.digests.len() as u64);
        for (index, digest) in &self.digests {
            index.put(state);
            state.extend_from_slice(digest);
        }
        state.push(self.about.is_some() as u8);
        if let Some(about) = &self.about {
            about.put(state);
        }
        self.space.save(state, bodies);
        self.window.save(state);
        self.machines.save(state, bodies);
        // Added in later versions: a space that never used them keeps its old bytes.
        if !self.aliases.is_empty() || self.window.is_public {
            self.aliases.save(state, bodies);
        }
        if self.window.is_public {
            self.council.save(state, bodies);
        }
    }

    /// Returns the same state with every timestamp `back` milliseconds earlier.
    pub(crate) fn moved_back(&self, back: u64) -> Result<Fold, Malformed> {
        let (mut state, mut bodies) = (Vec::new(), Vec::new());
        self.save_state(&mut state, &mut bodies);
        Fold::load_state(&mut Reader::earlier(&state, back), &mut Reader::new(&bodies))
    }

    /// Loads a checkpoint after verifying both hashes.
    pub fn load(bytes: &[u8]) -> Result<Self, Malformed> {
        let [mut state, mut bodies] = verified(bytes)?.map(Reader::new);
        let fold = Fold::load_state(&mut state, &mut bodies)?;
        state.end()?;
        bodies.end()?;
        Ok(fold)
    }

    fn load_state(state: &mut Reader<'_>, bodies: &mut Reader<'_>) -> Result<Self, Malformed> {
        let mut fold = Fold::new();
        (fold.index, fold.time, fold.epoch, fold.seq) = <(Index, Millis, Epoch, u64)>::get(state)?;
        fold.out.serial = state.varint()?;
        fold.chain = *state.array()?;
        fold.outcomes = *state.array()?;
        for _ in 0..state.count()? {
            fold.digests.push_back((Index::get(state)?, *state.array()?));
        }
        if state.byte()? == 1 {
            fold.about = Some(About::get(state)?);
        }
        fold.space.load(state, bodies)?;
        fold.window = Window::load(state)?;
        fold.machines.load(state, bodies)?;
        if !state.is_empty() {
            fold.aliases.load(state, bodies)?;
        }
        if !state.is_empty() {
            fold.council.load(state, bodies)?;
            fold.window.is_public = true;
        }
        Ok(fold)
    }
}
