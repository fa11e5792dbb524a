//! The `Log` trait, its types and its guarantees.
//!
//! Each space has one log. The node appends entries and feeds the fold from the log's ordered output.
//! One thread owns a log and drives it through `&mut self`.
//!
//! `append` gives an entry its position, [`Log::sync`] flushes, and [`Log::durable`] returns the last durable position.
//! All entries appended between two calls of `sync` share one flush.
//!
//! The log does not decide which entry comes next: on a single node the node does, in a cluster a quorum.
//! In both cases each replica appends the decided entries to its own log.

use std::fmt;
use std::ops::{Deref, Range};
use std::sync::Arc;

use crate::{Adopted, Draft, Fault, Rewriter, Waste};

/// The position of an entry in the log: from 1, rising, without gaps. 0 means "before the first entry".
///
/// Internal to the node: requests are numbered by the fold's own index.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Position(pub u64);

impl Position {
    /// The position before the first entry.
    pub const ZERO: Position = Position(0);

    /// The position after this one.
    pub fn next(self) -> Position {
        Position(self.0 + 1)
    }
}

impl fmt::Display for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// Whether an entry may use the reserve that is kept for a full disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Class {
    /// New work. Refused with [`Fault::Full`] as soon as only the reserve is left.
    Normal,
    /// Finishes or extends work, or frees space (finish, extend, heartbeat, delete). May use the reserve.
    Reserved,
}

/// The bytes of one entry: immutable, cheap to clone, possibly part of a larger shared buffer.
///
/// An `Entry` keeps its whole buffer in memory, for entries read from disk some hundred KiB.
/// Copy it with `to_vec` to keep it for long.
#[derive(Clone)]
pub struct Entry {
    whole: Arc<Vec<u8>>,
    start: usize,
    end: usize,
}

impl Entry {
    /// An entry in a part of a shared buffer. Panics when the range is outside of the buffer.
    pub fn window(whole: Arc<Vec<u8>>, range: Range<usize>) -> Entry {
        assert!(range.start <= range.end && range.end <= whole.len(), "entry window outside its buffer");
        Entry { whole, start: range.start, end: range.end }
    }

    /// A part of this entry that shares its buffer. Panics when the range is outside of the entry.
    pub fn slice(&self, range: Range<usize>) -> Entry {
        assert!(range.end <= self.len(), "entry window outside its buffer");
        Entry::window(self.whole.clone(), self.start + range.start..self.start + range.end)
    }
}

impl From<Vec<u8>> for Entry {
    fn from(bytes: Vec<u8>) -> Entry {
        let end = bytes.len();
        Entry { whole: Arc::new(bytes), start: 0, end }
    }
}

impl Deref for Entry {
    type Target = [u8];
    fn deref(&self) -> &[u8] {
        &self.whole[self.start..self.end]
    }
}

impl AsRef<[u8]> for Entry {
    fn as_ref(&self) -> &[u8] {
        self
    }
}

impl PartialEq for Entry {
    fn eq(&self, other: &Entry) -> bool {
        self[..] == other[..]
    }
}

impl Eq for Entry {}

impl fmt::Debug for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Entry({} bytes)", self.len())
    }
}

/// An entry of the ordered output.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Delivered {
    /// The position of the entry.
    pub position: Position,
    /// The bytes as they were appended, or as they were rewritten since.
    pub entry: Entry,
}

/// The result of [`Log::read`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Read {
    /// Durable entries in order, the first at the requested position. Empty when there are none yet.
    Entries(Vec<Delivered>),
    /// The requested position was trimmed. Continue from a checkpoint at or after `oldest`.
    Trimmed {
        /// The oldest position that can be read.
        oldest: Position,
    },
}

/// A durable, ordered log of opaque entries.
///
/// # Guarantees
///
/// 1. **One order.** Entries get the positions 1, 2, 3, … without gaps. A durable entry stays at its position
///    until it is trimmed.
/// 2. **An append is not yet durable.** `Ok(position)` means that the entry follows all earlier ones, and is
///    durable once `durable` has reached its position. A refused append (`Err`) never gets into the log and
///    changes nothing, unless [`Fault::is_fatal`].
/// 3. **After a fatal fault the state of entries that were not durable is unknown** until the log is reopened.
/// 4. **The fold reads only from `deliver`** (and from `read` at the start), never from the input of `append`.
///    `deliver` returns each new position once, in order, as soon as it is appended. Nothing derived from it
///    may leave the node before it is durable.
/// 5. **`read` returns only durable entries,** any number of times, from any position that was not trimmed.
/// 6. **Dropping a log is a crash.** Entries that were not durable may or may not be there after reopening,
///    but always without a gap. Use `close` for a clean stop.
/// 7. **A failed flush is final.** The log never retries one: every later call returns the fault, and the
///    process has to stop and recover.
/// 8. **Damage is reported, never skipped.**
/// 9. **Duplicates are possible:** an entry may be decided twice. The fold ignores the second one by the
///    writer's sequence number in its header.
/// 10. **Positions and order never change, but entries may become shorter.** The owner may replace a durable
///     entry by an equivalent one that is not longer ([`crate::rewrite`]). Readers see either the old or the
///     new bytes, complete; after a crash, too.
pub trait Log: Send {
    /// Appends an entry and returns its position. The entry is not durable yet.
    ///
    /// Usually writes nothing to disk; may flush pending entries when a segment is full.
    /// Faults: `TooLarge`, `Sealed`, `Closed`, `Full` (for `Class::Reserved` only when the reserve is used up), or fatal ones.
    fn append(&mut self, entry: Vec<u8>, class: Class) -> Result<Position, Fault>;

    /// Returns the next entry of the ordered output, if there is one. Cheap; never reads from disk.
    fn deliver(&mut self) -> Option<Delivered>;

    /// Makes all appended entries durable with one flush. Does nothing when none are pending. Every fault here is fatal.
    fn sync(&mut self) -> Result<(), Fault>;

    /// The last durable position; zero when there is none.
    fn durable(&self) -> Position;

    /// The last position, durable or not; zero when there is none.
    fn tail(&self) -> Position;

    /// The oldest position that `read` can return; one past the tail when there is none.
    fn oldest(&self) -> Position;

    /// Reads durable entries from `from` on (zero means 1): about `max_bytes` bytes, at least one entry.
    ///
    /// Empty when `from` is after the last durable position. Sequential reads are cheap; a jump costs a short scan.
    fn read(&mut self, from: Position, max_bytes: usize) -> Result<Read, Fault>;

    /// Call this when there is nothing else to do. The disk log then confirms its last frame with a small mark, once.
    fn idle(&mut self) -> Result<(), Fault>;

    /// Removes entries before `before`; past the durable end, all durable entries.
    ///
    /// A log may keep more entries: the disk log removes only whole segments, and never the one that it writes.
    fn trim(&mut self, before: Position) -> Result<(), Fault>;

    /// Ends the log permanently. Pending entries become durable, and every later append fails with `Fault::Sealed`.
    ///
    /// Reading still works. Repeating the call does nothing.
    fn seal(&mut self) -> Result<(), Fault>;

    /// Stops the log cleanly: pending entries become durable and confirmed. Later appends fail with `Fault::Closed`.
    fn close(&mut self) -> Result<(), Fault>;

    /// Begins a new part, so that every durable entry is in a part that can be rewritten.
    ///
    /// Pending entries become durable. Does nothing when there are no entries since the last turn.
    /// Faults: `Full` when there is no space for the next part, not even in the reserve; or fatal ones.
    fn turn(&mut self) -> Result<(), Fault>;

    /// Notes that the log belongs to a member of a cluster, so that builds which know no clusters refuse it. Takes effect once there is an entry.
    fn share(&mut self) -> Result<(), Fault> {
        Ok(())
    }

    /// Returns a rewriter for use on another thread. There may be several, but two must not rewrite the same part.
    fn rewriter(&self) -> Box<dyn Rewriter>;

    /// Replaces a part by its rewritten draft, if the part still exists.
    ///
    /// Fast: reads and writes no entries. Wipe the returned waste on another thread.
    fn adopt(&mut self, draft: Draft) -> Result<Adopted, Fault>;

    /// Takes files out of use that still contain trimmed entries, such as files kept for reuse. They return after they are wiped.
    fn shed(&mut self) -> Result<Waste, Fault> {
        Ok(Waste::none())
    }

    /// Whether an entry of `Class::Normal` and ordinary size would be accepted now. Cheap enough for every batch; becomes true again by itself when there is space.
    fn has_room_for_work(&mut self) -> bool {
        true
    }

    /// The size limit of an entry, in bytes.
    fn entry_max(&self) -> usize;

    /// The approximate size of the readable part of the log, in bytes. Used to decide when a checkpoint is worth it.
    fn bytes(&self) -> u64;
}
