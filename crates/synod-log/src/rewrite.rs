//! Rewriting old entries.
//!
//! Positions and order never change, but the bytes of an entry may.
//! The owner can replace an entry by an equivalent, shorter one: without a payload that has to be erased, or that
//! nothing refers to any more.
//! The owner decides what is equivalent; the log guarantees that nothing else changes.
//!
//! Another thread does the slow part, and the owner only exchanges the files.
//!
//! ```text
//!   owner's thread                        another thread
//!   ──────────────                        ──────────────
//!   rewriter() ─────────────────────────▶ Rewriter
//!   turn()          (if the entries       parts()      everything but the part that is
//!                    are still in the                  being written
//!                    current part)        rewrite(part, edit) ─▶ Draft     durable, under another name
//!   adopt(draft) ◀────────────────────────┘
//!        │ one exchange of names, one flush
//!        └────▶ Waste ──────────────────▶ wipe()       overwrites and removes the old bytes
//! ```
//!
//! After a crash either the old or the new part is there, complete.
//! Leftover files are overwritten and removed when the log is opened again.
//!
//! This module does not decide what is rewritten, or when, and keeps no record of it.

use std::any::Any;
use std::fmt;

use crate::{Fault, Position};

/// A part of the log that is rewritten as a whole. All its entries are durable, and no more are added.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Part {
    /// The position of the first entry.
    pub first: Position,
    /// The position after the last entry.
    pub next: Position,
    /// The size in bytes.
    pub bytes: u64,
    /// Changes with each rewrite, so that a draft of a part that no longer exists is recognised.
    pub generation: u64,
    /// Whether its file may contain remains of an earlier use, after its entries.
    pub recycled: bool,
    /// Whether it is compressed. Set this before a rewrite to have it compressed.
    pub compressed: bool,
}

impl Part {
    /// Whether this position is in the part.
    pub fn holds(&self, position: Position) -> bool {
        (self.first..self.next).contains(&position)
    }
}

/// Edits the entry at a position: `None` keeps it, `Some` replaces it by bytes that are not longer.
pub type Edit<'a> = &'a mut dyn FnMut(Position, &[u8]) -> Option<Vec<u8>>;

/// Called with the number of bytes after each write and flush. It may sleep, so that the owner is not slowed down.
pub type Pace<'a> = &'a mut dyn FnMut(usize);

/// Prepares drafts on any thread. After the log was dropped every call fails with `Closed`.
pub trait Rewriter: Send {
    /// Lists the parts that can be rewritten, in order, without gaps: all durable entries but those of the part that is being written.
    fn parts(&mut self) -> Result<Vec<Part>, Fault>;

    /// Writes a new version of a part, edited by `edit`, durably and under another name.
    ///
    /// `None` when the part was trimmed or rewritten since it was listed.
    /// Faults: `TooLarge` for an edit that is longer than the original, `Full`, `Damaged`, `Io`. None of them affects the log.
    fn rewrite(&mut self, part: &Part, edit: Edit<'_>, pace: Pace<'_>) -> Result<Option<Draft>, Fault>;
}

/// A rewritten part that the owner can adopt with [`crate::Log::adopt`].
pub struct Draft {
    /// The original part.
    pub part: Part,
    /// The new size in bytes.
    pub bytes: u64,
    /// How many entries were changed.
    pub changed: u64,
    /// Data that the log needs to adopt it.
    pub(crate) made: Box<dyn Any + Send>,
    /// How to remove the draft.
    pub(crate) waste: Waste,
}

impl Draft {
    /// Makes a draft for a log outside of this crate. [`Draft::into_made`] returns `made` when the draft is adopted.
    pub fn new(part: Part, bytes: u64, changed: u64, made: Box<dyn Any + Send>, waste: Waste) -> Draft {
        Draft { part, bytes, changed, made, waste }
    }

    /// The data of the log that made the draft, and its waste.
    pub fn into_made(self) -> (Box<dyn Any + Send>, Waste) {
        (self.made, self.waste)
    }

    /// Abandons the draft. Wipe the returned waste.
    pub fn discard(self) -> Waste {
        self.waste
    }
}

impl fmt::Debug for Draft {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Draft({}..{}, {} changed)", self.part.first, self.part.next, self.changed)
    }
}

/// The result of [`crate::Log::adopt`].
#[derive(Debug)]
pub struct Adopted {
    /// Whether the draft is in the log now. False when the original part no longer existed.
    pub adopted: bool,
    /// The leftover files, in both cases.
    pub waste: Waste,
}

/// Wipes something, and calls the pace on the way.
type Wipe = Box<dyn FnOnce(Pace<'_>) -> Result<(), Fault> + Send>;

/// Old bytes that are no longer part of the log but still on disk. If they are not wiped, the next opening of the log does it.
#[must_use = "old bytes stay on the disk until they are wiped"]
pub struct Waste(Vec<Wipe>);

impl Waste {
    /// No waste.
    pub fn none() -> Waste {
        Waste(Vec::new())
    }

    /// Waste that is wiped by this function.
    pub fn new(wipe: impl FnOnce(Pace<'_>) -> Result<(), Fault> + Send + 'static) -> Waste {
        Waste(vec![Box::new(wipe)])
    }

    /// Combines two.
    pub fn and(mut self, other: Waste) -> Waste {
        self.0.extend(other.0);
        self
    }

    /// Overwrites the old bytes, flushes, and removes them. Call it on any thread but the owner's.
    pub fn wipe(self, pace: Pace<'_>) -> Result<(), Fault> {
        self.0.into_iter().try_for_each(|wipe| wipe(pace))
    }
}

impl fmt::Debug for Waste {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Waste({})", self.0.len())
    }
}

/// Refuses an edit that is longer than the original.
pub(crate) fn check_edit(old: &[u8], new: &[u8]) -> Result<(), Fault> {
    match new.len() <= old.len() {
        true => Ok(()),
        false => Err(Fault::TooLarge { bytes: new.len(), max: old.len() }),
    }
}
