//! Drives two logs with the same calls and compares their results.
//!
//! Some things may differ and are not compared: how much was trimmed, how many bytes a read returns, sizes, and
//! whether an append had to flush. So a position is durable when both logs have made it durable.
//! Any other difference ends the mirror with [`Fault::Diverged`]. Results are those of the first log.
//!
//! Used in tests (disk against memory), and to move a running space from one log to another.

use std::collections::BTreeMap;

use crate::rewrite::{Edit, Pace};
use crate::{Adopted, Class, Delivered, Draft, Fault, Log, Part, Position, Read, Rewriter, Waste};

/// Two logs that are driven together.
pub struct Mirror<A, B> {
    first: A,
    second: B,
    diverged: Option<Fault>,
}

impl<A: Log, B: Log> Mirror<A, B> {
    /// Two logs with the same contents. If they differ, the first call fails.
    pub fn new(first: A, second: B) -> Mirror<A, B> {
        let mut mirror = Mirror { first, second, diverged: None };
        mirror.compare_ends();
        mirror
    }

    fn live(&self) -> Result<(), Fault> {
        self.diverged.clone().map_or(Ok(()), Err)
    }

    fn compare<T: PartialEq + std::fmt::Debug>(&mut self, call: &str, first: &T, second: &T) {
        if first != second && self.diverged.is_none() {
            let what = format!("{call} gave {first:?} and {second:?}");
            self.diverged = Some(Fault::Diverged { what });
        }
    }

    fn compare_ends(&mut self) {
        let (first, second) = (self.first.tail(), self.second.tail());
        self.compare("tail", &first, &second);
    }

    fn both<T: PartialEq + std::fmt::Debug>(
        &mut self,
        call: &str,
        first: impl FnOnce(&mut A) -> Result<T, Fault>,
        second: impl FnOnce(&mut B) -> Result<T, Fault>,
    ) -> Result<T, Fault> {
        self.live()?;
        let first = first(&mut self.first);
        let second = second(&mut self.second);
        self.compare(call, &first.as_ref().map_err(kind), &second.as_ref().map_err(kind));
        self.compare_ends();
        self.live()?;
        first
    }
}

/// The kind of a fault, without its details.
fn kind(fault: &Fault) -> std::mem::Discriminant<Fault> {
    std::mem::discriminant(fault)
}

impl<A: Log, B: Log> Log for Mirror<A, B> {
    fn append(&mut self, entry: Vec<u8>, class: Class) -> Result<Position, Fault> {
        let copy = entry.clone();
        self.both("append", |log| log.append(entry, class), |log| log.append(copy, class))
    }

    fn deliver(&mut self) -> Option<Delivered> {
        let (first, second) = (self.first.deliver(), self.second.deliver());
        self.compare("deliver", &first, &second);
        first
    }

    fn sync(&mut self) -> Result<(), Fault> {
        self.both("sync", A::sync, B::sync)
    }

    fn durable(&self) -> Position {
        self.first.durable().min(self.second.durable())
    }

    fn tail(&self) -> Position {
        self.first.tail()
    }

    fn oldest(&self) -> Position {
        self.first.oldest().max(self.second.oldest())
    }

    fn read(&mut self, from: Position, max_bytes: usize) -> Result<Read, Fault> {
        self.live()?;
        let oldest = self.oldest();
        if from.max(Position(1)) < oldest {
            return Ok(Read::Trimmed { oldest });
        }
        let durable = self.durable();
        let (mut first, mut second) = (self.first.read(from, max_bytes)?, self.second.read(from, max_bytes)?);
        if let (Read::Entries(first), Read::Entries(second)) = (&mut first, &mut second) {
            first.retain(|entry| entry.position <= durable);
            second.retain(|entry| entry.position <= durable);
            let shared = first.len().min(second.len());
            self.compare("read", &first[..shared].to_vec(), &second[..shared].to_vec());
            self.compare("whether read is empty", &first.is_empty(), &second.is_empty());
        }
        self.live()?;
        Ok(first)
    }

    fn idle(&mut self) -> Result<(), Fault> {
        self.both("idle", A::idle, B::idle)
    }

    fn trim(&mut self, before: Position) -> Result<(), Fault> {
        let before = before.min(self.durable().next());
        self.both("trim", |log| log.trim(before), |log| log.trim(before))
    }

    fn seal(&mut self) -> Result<(), Fault> {
        self.both("seal", A::seal, B::seal)
    }

    fn close(&mut self) -> Result<(), Fault> {
        self.both("close", A::close, B::close)
    }

    fn turn(&mut self) -> Result<(), Fault> {
        self.both("turn", A::turn, B::turn)
    }

    fn share(&mut self) -> Result<(), Fault> {
        self.both("share", A::share, B::share)
    }

    fn rewriter(&self) -> Box<dyn Rewriter> {
        Box::new(Both { first: self.first.rewriter(), second: self.second.rewriter() })
    }

    fn adopt(&mut self, draft: Draft) -> Result<Adopted, Fault> {
        self.live()?;
        let (made, waste) = draft.into_made();
        let Ok(pair) = made.downcast::<Pair>() else { return Ok(Adopted { adopted: false, waste }) };
        let Adopted { adopted, waste } = self.first.adopt(pair.first)?;
        let mut both = Adopted { adopted, waste };
        for draft in pair.second {
            // The second log has trimmed a part that it does not adopt; it is no longer compared.
            let other = if adopted { self.second.adopt(draft)?.waste } else { draft.discard() };
            both.waste = both.waste.and(other);
        }
        Ok(both)
    }

    fn shed(&mut self) -> Result<Waste, Fault> {
        self.live()?;
        Ok(self.first.shed()?.and(self.second.shed()?))
    }

    fn has_room_for_work(&mut self) -> bool {
        self.first.has_room_for_work() && self.second.has_room_for_work()
    }

    fn entry_max(&self) -> usize {
        self.first.entry_max().min(self.second.entry_max())
    }

    fn bytes(&self) -> u64 {
        self.first.bytes()
    }
}

/// Rewrites both logs: parts are those of the first log, and the same entries change in the second.
struct Both {
    first: Box<dyn Rewriter>,
    second: Box<dyn Rewriter>,
}

/// A draft of the first log, and the drafts of the second that cover the same entries.
struct Pair {
    first: Draft,
    second: Vec<Draft>,
}

impl Rewriter for Both {
    fn parts(&mut self) -> Result<Vec<Part>, Fault> {
        // Only parts that both logs have closed can be rewritten.
        let end = self.second.parts()?.last().map_or(Position(1), |last| last.next);
        Ok(self.first.parts()?.into_iter().filter(|part| part.next <= end).collect())
    }

    fn rewrite(&mut self, part: &Part, edit: Edit<'_>, pace: Pace<'_>) -> Result<Option<Draft>, Fault> {
        // Called once for each entry, so that both logs get the same result.
        let mut edits = BTreeMap::new();
        let mut note = |position, old: &[u8]| {
            let new = edit(position, old)?;
            edits.insert(position, new.clone());
            Some(new)
        };
        let Some(first) = self.first.rewrite(part, &mut note, pace)? else { return Ok(None) };
        let mut second = Vec::new();
        for other in self.second.parts()? {
            if other.first < part.next && part.first < other.next {
                let mut again = |position, _: &[u8]| edits.get(&position).cloned();
                second.extend(self.second.rewrite(&other, &mut again, pace)?);
            }
        }
        let (bytes, changed) = (first.bytes, first.changed);
        Ok(Some(Draft::new(*part, bytes, changed, Box::new(Pair { first, second }), Waste::none())))
    }
}
