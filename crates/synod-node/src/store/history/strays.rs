//! Where the log has payloads that took no effect: those of refused and repeated requests, and of entries that do not count.
//!
//! ```text
//!   DIR/strays   records: u64 · u64 · u32 kind · u32 crc32c
//!                kind 0: the position of an entry, and the beginning of a payload's hash
//!                kind 1: the first and the last position that the records before it cover
//! ```
//!
//! Only these can be copies of another request's payload, so an erasure need not read the other entries.
//! The checkpointer appends to the file before each checkpoint becomes valid. It is derived: what it does not cover is read.

use std::collections::BTreeSet;
use std::fs::OpenOptions;
use std::io::{self, Write as _};
use std::ops::Range;
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;
use synod_core::effects::{Effects, What};
use synod_core::entry::{Digest, erase};

pub(crate) const FILE: &str = "strays";
const RECORD: usize = 24;

fn short(hash: &Digest) -> u64 {
    hash.first_chunk().map_or(0, |bytes| u64::from_le_bytes(*bytes))
}

/// Positions with the beginnings of hashes, and the ranges of positions for which they are complete.
#[derive(Default)]
pub(crate) struct Strays {
    found: Vec<(u64, u64)>,
    covered: Vec<Range<u64>>,
}

impl Strays {
    /// Adds those of an entry. It has no effects if it does not count.
    pub fn note(&mut self, position: u64, entry: &[u8], effects: Option<&Effects>) {
        let outcomes = effects.iter().flat_map(|it| it.outcomes.iter().map(|one| (one, it.first.0)));
        let is_carried_out = |what: &What, index: u64| match what {
            What::Replied(_) => true,
            What::Parked(ticket) => ticket.0 == index,
            _ => false,
        };
        let idle: BTreeSet<u64> = outcomes
            .filter(|(one, _)| !is_carried_out(&one.what, one.index.0))
            .filter_map(|(one, first)| one.index.0.checked_sub(first))
            .collect();
        if effects.is_none() || !idle.is_empty() {
            let _ = erase(entry, |payload| {
                if effects.is_none() || idle.contains(&(payload.request as u64)) {
                    self.found.push((position, short(&payload.hash())));
                }
                false
            });
        }
    }

    /// Appends them to the file of a space as all that these positions have, and flushes it.
    pub fn append(&self, space: &Path, positions: Range<u64>) -> io::Result<()> {
        let mut file = OpenOptions::new().create(true).append(true).mode(0o600).open(space.join(FILE))?;
        // Pads a record that a crash has cut short.
        let mut bytes = vec![0; (RECORD - file.metadata()?.len() as usize % RECORD) % RECORD];
        let found = self.found.iter().map(|(position, hash)| (*position, *hash, 0));
        for (first, second, kind) in found.chain([(positions.start, positions.end - 1, 1u32)]) {
            let record = [&first.to_le_bytes()[..], &second.to_le_bytes(), &kind.to_le_bytes()].concat();
            bytes.extend(record.iter().chain(&crc32c::crc32c(&record).to_le_bytes()));
        }
        file.write_all(&bytes).and_then(|()| file.sync_data())
    }

    /// Reads the file of a space, up to the position of its newest checkpoint. Later ones may have been replaced by a repair.
    pub fn read(space: &Path, last: u64) -> Strays {
        let bytes = std::fs::read(space.join(FILE)).unwrap_or_default();
        let (mut all, mut is_whole) = (Strays::default(), true);
        for record in bytes.as_chunks::<RECORD>().0 {
            let ([first, second, rest], _) = record.as_chunks::<8>() else { continue };
            let [first, second, rest] = [first, second, rest].map(|it| u64::from_le_bytes(*it));
            match (crc32c::crc32c(&record[..20]) == (rest >> 32) as u32, rest as u32) {
                (false, _) => is_whole = false,
                (true, 0) => all.found.push((first, second)),
                (true, _) => all
                    .covered
                    .extend(std::mem::replace(&mut is_whole, true).then(|| first..second.min(last) + 1)),
            }
        }
        all.covered.sort_unstable_by_key(|range| range.start);
        all
    }

    /// The positions that have one of these payloads.
    pub fn with<'h>(&self, hashes: impl Iterator<Item = &'h Digest>) -> BTreeSet<u64> {
        let hashes: BTreeSet<u64> = hashes.map(short).collect();
        self.found.iter().filter(|(_, hash)| hashes.contains(hash)).map(|(position, _)| *position).collect()
    }

    /// The ranges of positions about which it says nothing, ascending.
    pub fn gaps(&self) -> Vec<Range<u64>> {
        let (mut gaps, mut next) = (Vec::new(), 1);
        for range in self.covered.iter().chain([&(u64::MAX..u64::MAX)]).filter(|it| it.start <= it.end) {
            gaps.extend((range.start > next).then_some(next..range.start));
            next = next.max(range.end);
        }
        gaps
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_damaged_record_takes_its_range_out_of_what_is_covered() {
        let (dir, hash) = (tempfile::tempdir().unwrap(), [7; 32]);
        for first in [1, 11, 21] {
            let strays = Strays { found: vec![(first + 1, short(&hash))], covered: Vec::new() };
            strays.append(dir.path(), first..first + 10).unwrap();
        }
        assert_eq!(Strays::read(dir.path(), 25).gaps(), std::slice::from_ref(&(26..u64::MAX)));
        let mut bytes = std::fs::read(dir.path().join(FILE)).unwrap();
        bytes[2 * RECORD] ^= 1;
        std::fs::write(dir.path().join(FILE), bytes).unwrap();
        let read = Strays::read(dir.path(), 30);
        assert_eq!((read.gaps(), read.with([hash].iter())), (vec![11..21, 31..u64::MAX], [2, 22].into()));
    }
}
