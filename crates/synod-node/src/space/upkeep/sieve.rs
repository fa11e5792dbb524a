//! Sorts the payloads of entries by what a state still needs.

use crate::store::history::retained::Draft;
use std::ops::Range;
use synod_core::entry::{self, Entry};
use synod_core::fold::Fold;
use synod_core::history::{Needed, Recorded, Succession, Use};
use synod_core::ids::Index;

/// A file is rewritten when at least one byte in this many is dead, so that freeing a byte costs at most two bytes written.
const ONE_IN: u64 = 3;
/// The length of a payload's salt, which is removed with it.
const SALT: u64 = 16;

/// The result of scanning a file, in bytes before compression.
#[derive(Clone, Copy, Default)]
pub(super) struct Look {
    pub bytes: u64,
    pub dead: u64,
    /// Those that can die later.
    pub mortal: u64,
}

impl Look {
    /// Without mortal payloads the file is not scanned again, so a hundredth is enough then.
    pub fn is_worth_it(&self) -> bool {
        self.dead > 0
            && (self.dead * ONE_IN >= self.bytes || self.mortal == 0 && self.dead * 100 >= self.bytes)
    }

    pub fn can_shrink(&self) -> bool {
        self.mortal > 0
    }

    pub fn is_mostly_mortal(&self) -> bool {
        self.mortal * ONE_IN >= self.bytes
    }
}

/// Walks through entries in order: the next index, and the entry that must come next.
#[derive(Clone, Copy)]
pub(super) struct Count(pub (u64, Succession));

impl Count {
    /// The indexes of the next entry; none if it does not count.
    pub fn next(&mut self, bytes: &[u8]) -> Range<u64> {
        let (next, succession) = &mut self.0;
        std::mem::replace(next, *next + succession.count(bytes))..*next
    }
}

/// For the entries of one file.
pub(super) struct Sieve<'f>(Needed<'f>);

impl<'f> Sieve<'f> {
    pub fn new(fold: &'f Fold, indexes: &Range<u64>) -> Self {
        Sieve(fold.needed(Index(indexes.start)..Index(indexes.end)))
    }

    /// The use and the size of each payload of an entry, by request and ordinal.
    fn uses(&self, indexes: Range<u64>, bytes: &[u8]) -> Vec<Vec<(Use, u64)>> {
        let Ok(entry) = Entry::parse(bytes) else { return Vec::new() };
        let of = |(index, from)| {
            let recorded = Recorded::read(from, entry.header.time).filter(|it| it.payloads > 0)?;
            let size = |ordinal| Some(SALT + recorded.payload(ordinal)?.bytes?.len() as u64);
            Some(
                self.0
                    .uses(&recorded, Index(index))
                    .into_iter()
                    .zip((0..).map(|n| size(n).unwrap_or(0)))
                    .collect(),
            )
        };
        indexes.zip(entry.requests()).map(|request| of(request).unwrap_or_default()).collect()
    }

    pub fn look(&self, indexes: Range<u64>, bytes: &[u8], look: &mut Look) {
        look.bytes += bytes.len() as u64;
        for (used, size) in self.uses(indexes, bytes).into_iter().flatten() {
            match used {
                Use::Dead => look.dead += size,
                Use::Referred | Use::Held => look.mortal += size,
                Use::History => {}
            }
        }
    }

    /// The entry without its dead payloads, if it has any.
    pub fn thin(&self, indexes: Range<u64>, bytes: &[u8]) -> Option<Vec<u8>> {
        without(bytes, &self.uses(indexes, bytes), |used| used == Use::Dead)
    }

    /// Adds an entry to a draft with only the payloads that must outlast a trim, if it has any. Returns its size there.
    pub fn retain(&self, indexes: Range<u64>, bytes: &[u8], draft: &mut Draft) -> u64 {
        let uses = self.uses(indexes.clone(), bytes);
        if !uses.iter().flatten().any(|(used, _)| *used == Use::Referred) {
            return 0;
        }
        let thin = without(bytes, &uses, |used| used != Use::Referred);
        let kept = thin.as_deref().unwrap_or(bytes);
        draft.push(indexes.start, indexes.end - indexes.start, kept);
        kept.len() as u64
    }
}

fn without(bytes: &[u8], uses: &[Vec<(Use, u64)>], goes: impl Fn(Use) -> bool) -> Option<Vec<u8>> {
    entry::erase(bytes, |it| {
        uses.get(it.request).and_then(|of| of.get(it.ordinal as usize)).is_some_and(|own| goes(own.0))
    })
}
