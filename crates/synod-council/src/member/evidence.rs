//! Evidence: two signed messages of one member that contradict each other. Every member and client can check it.
//!
//! A member keeps the first evidence against each key, as text in `evidence/`. What follows from it is up to the owners.

use crate::roll::{pack, unpack};
use crate::{Key, SpaceId};
use std::path::Path;
use synod_bft::Evidence;

const PREFIX: &str = "synod-evidence:";
const KINDS: [&str; 3] = ["proposal", "prevote", "precommit"];

type Packed = ((Key, u64, u32, u8), Box<[u8]>, Box<[u8]>);

/// The evidence in a text, if it proves a lie in this space.
pub fn check(space: &SpaceId, text: &str) -> Option<Evidence> {
    let ((key, height, round, kind), first, second): Packed = unpack(PREFIX, text)?;
    let evidence = Evidence {
        key,
        height,
        round,
        kind: KINDS.get(usize::from(kind))?,
        first: first.into(),
        second: second.into(),
    };
    evidence.holds(space).then_some(evidence)
}

/// Stores evidence, unless there is some against this key. Returns its text.
pub(super) fn keep(space: &Path, evidence: Evidence) -> Option<String> {
    let Evidence { key, height, round, kind, first, second } = evidence;
    let path = space.join("evidence").join(synod_core::vote::hex(&key));
    let kind = KINDS.iter().position(|known| *known == kind).filter(|_| !path.exists())? as u8;
    let packed: Packed = ((key, height, round, kind), first.into(), second.into());
    let text = pack(PREFIX, &packed);
    std::fs::create_dir_all(path.parent()?).ok()?;
    crate::home::write(&path, &text).ok().map(|()| text)
}

/// The stored evidence.
pub(super) fn all(space: &Path) -> Vec<String> {
    let files = space.join("evidence").read_dir().into_iter().flatten().flatten();
    files.filter_map(|file| std::fs::read_to_string(file.path()).ok()).collect()
}
