//! Reads a disk log next to its owner, or without one. It takes no lock and changes nothing.
//!
//! A viewer reads the existing segments, and stops at the first bad record of the last one: there the owner is writing,
//! or a crash left a torn record. The last frame may not be durable yet; ask the owner for the durable position if that
//! matters.
//!
//! Sequential reads are cheap. A jump starts at the nearest frame that the viewer remembers, so random reads in an old
//! log cost a short scan each.
//!
//! The owner may trim and reuse a file while it is read. Every record's checksum covers the salt of one use of its file,
//! so the viewer never returns entries of another use. It lists the directory again and returns `Trimmed`.
//!
//! The owner may also replace a segment by a rewritten one and overwrite the old file. The viewer then finds a bad
//! record, lists the directory again, finds another salt under the same number, and continues there.

use std::collections::{BTreeMap, VecDeque};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::files::{Files, Os};
use super::frame::Kind;
use super::segment::{self, Head, Segment};
use super::walk::{Step, Walker};
use crate::{Delivered, Fault, Position, Read};

/// Reads a disk log next to its owner. See the [module](self).
pub struct Viewer {
    dir: PathBuf,
    files: Arc<dyn Files>,
    segments: Vec<Segment>,
    place: Option<Place>,
}

/// The state between two reads.
struct Place {
    seq: u64,
    salt: u64,
    walker: Walker,
    /// The position after the last frame that was decoded.
    next: u64,
    /// Entries before this position are not wanted, or were returned from the segment before it was rewritten.
    seen: u64,
    left: VecDeque<Delivered>,
    /// The segment ended too early and is read once more.
    again: bool,
}

impl Place {
    /// The nearest index point at or before a position of this segment.
    fn near(segment: &Segment, position: u64) -> Place {
        let (next, offset) = segment.near(position);
        let walker = Walker::new(segment, offset, segment.head.length);
        let Head { seq, salt, .. } = segment.head;
        Place { seq, salt, walker, next, seen: 0, left: VecDeque::new(), again: false }
    }
}

impl Viewer {
    /// Opens the log in a directory. Faults: `Io`, `Damaged`, `Newer`.
    pub fn open(dir: impl AsRef<Path>) -> Result<Viewer, Fault> {
        Viewer::open_on(dir, Arc::new(Os))
    }

    /// Opens a log on another file system.
    pub fn open_on(dir: impl AsRef<Path>, files: Arc<dyn Files>) -> Result<Viewer, Fault> {
        let dir = dir.as_ref().to_owned();
        let segments = look(&dir, &files, Vec::new(), 0)?;
        Ok(Viewer { dir, files, segments, place: None })
    }

    /// Reads entries from `from` on (zero means 1): about `max_bytes` bytes, at least one entry. Empty when there are none yet.
    pub fn read(&mut self, from: Position, max_bytes: usize) -> Result<Read, Fault> {
        let from = from.0.max(1);
        let mut place = match self.place.take() {
            Some(place) if place.next == from && place.seen <= from && place.left.is_empty() => place,
            Some(place) if place.left.front().is_some_and(|entry| entry.position.0 == from) => place,
            _ => match self.place_of(from)? {
                Ok(place) => place,
                Err(nothing) => return Ok(nothing),
            },
        };
        let (mut found, mut bytes) = (Vec::new(), 0);
        while let Some(entry) = self.next(&mut place)? {
            if entry.position.0 < from {
                continue;
            }
            if !found.is_empty() && bytes + entry.entry.len() > max_bytes {
                place.left.push_front(entry);
                break;
            }
            bytes += entry.entry.len();
            found.push(entry);
        }
        self.place = Some(place);
        match found.is_empty() && self.was_trimmed(from)? {
            true => Ok(Read::Trimmed { oldest: self.oldest() }),
            false => Ok(Read::Entries(found)),
        }
    }

    /// The compressed segments that have such an entry. A search of their bytes would miss it.
    pub fn compressed_with(&mut self, is_meant: impl Fn(&[u8]) -> bool) -> Result<Vec<PathBuf>, Fault> {
        let pairs = self.segments.windows(2).filter(|pair| pair[0].head.compressed);
        let (all, mut found): (Vec<_>, _) =
            (pairs.map(|it| (it[0].head, it[1].head.first)).collect(), Vec::new());
        for (Head { seq, first: mut next, .. }, end) in all {
            while next < end
                && let Read::Entries(entries) = self.read(Position(next), 1 << 20)?
            {
                if entries.iter().any(|it| it.position.0 < end && is_meant(&it.entry)) {
                    found.push(self.path(seq));
                    break;
                }
                next = entries.last().map_or(end, |last| last.position.0 + 1);
            }
        }
        Ok(found)
    }

    /// The oldest position.
    fn oldest(&self) -> Position {
        Position(self.segments.first().map_or(1, |segment| segment.head.first))
    }

    /// Finds a position in its segment, or returns the answer when there is none.
    fn place_of(&mut self, from: u64) -> Result<Result<Place, Read>, Fault> {
        // Before the last known segment the list is still right, or a bad record will show that it is not.
        let known = self.segments.partition_point(|segment| segment.head.first <= from);
        if known == 0 || known == self.segments.len() {
            self.look(0)?;
        }
        match self.segments.iter().rev().find(|segment| segment.head.first <= from) {
            Some(segment) => Ok(Ok(Place { seen: from, ..Place::near(segment, from) })),
            None if self.segments.is_empty() => Ok(Err(Read::Entries(Vec::new()))),
            None => Ok(Err(Read::Trimmed { oldest: self.oldest() })),
        }
    }

    fn was_trimmed(&mut self, from: u64) -> Result<bool, Fault> {
        self.look(0)?;
        Ok(from < self.oldest().0)
    }

    fn look(&mut self, doubted: u64) -> Result<(), Fault> {
        self.segments = look(&self.dir, &self.files, std::mem::take(&mut self.segments), doubted)?;
        Ok(())
    }

    /// Adds an index point, unless the segment was replaced since.
    fn note(&mut self, place: &Place, position: u64, offset: u64) {
        if let Ok(at) = self.segments.binary_search_by_key(&place.seq, |segment| segment.head.seq)
            && self.segments[at].head.salt == place.salt
        {
            self.segments[at].note(position, offset);
        }
    }

    fn next(&mut self, place: &mut Place) -> Result<Option<Delivered>, Fault> {
        loop {
            if let Some(entry) = place.left.pop_front() {
                return Ok(Some(entry));
            }
            match place.walker.step()? {
                Step::Record(record) if record.header.first != place.next => {
                    let what =
                        format!("a record of position {} instead of {}", record.header.first, place.next);
                    return Err(Fault::damaged(&self.path(place.seq), record.offset, what));
                }
                Step::Record(record) if record.header.kind == Kind::Frame => {
                    if record.header.next() > place.seen {
                        let Some(entries) = record.entries() else {
                            let what = "a frame whose entries do not match its length";
                            return Err(Fault::damaged(&self.path(place.seq), record.offset, what));
                        };
                        place.left.extend(entries.filter(|entry| entry.position.0 >= place.seen));
                    }
                    self.note(place, record.header.first, record.offset);
                    place.next = record.header.next();
                    place.again = false;
                }
                Step::Record(_) => {}
                Step::Bad { .. } | Step::End => {
                    if !self.turn(place)? {
                        return Ok(None);
                    }
                }
            }
        }
    }

    /// Moves into the next segment; false when the log ends here for now.
    fn turn(&mut self, place: &mut Place) -> Result<bool, Fault> {
        self.look(place.seq)?;
        place.walker.forget();
        let find = |seq| self.segments.iter().find(|segment| segment.head.seq == seq);
        let next = find(place.seq + 1);
        if let Some(next) = next.filter(|next| next.head.first == place.next) {
            *place = Place { seen: place.seen, ..Place::near(next, place.next) };
            return Ok(true);
        }
        if let Some(rewritten) = find(place.seq).filter(|segment| segment.head.salt != place.salt) {
            // It may be rewritten again before the walk is back where it was.
            let seen = place.next.max(place.seen);
            *place = Place { seen, ..Place::near(rewritten, seen) };
            return Ok(true);
        }
        if next.is_none() {
            return Ok(false);
        }
        // The segment may have been completed, and the next one begun, since the last read.
        if !std::mem::replace(&mut place.again, true) {
            return Ok(true);
        }
        if !self.segments.iter().any(|segment| segment.head.seq == place.seq) {
            return Ok(false);
        }
        let what = format!("the segment ends before position {}", place.next);
        Err(Fault::damaged(&self.path(place.seq), place.walker.offset(), what))
    }

    fn path(&self, seq: u64) -> PathBuf {
        self.dir.join(segment::name(seq))
    }
}

/// Lists the segments in order, and reuses the `known` ones that have not changed. A segment that disappears in between was trimmed.
///
/// Of those it reads only the last and the `doubted` one again: a log can have thousands, and a bad record reveals a change.
pub fn look(
    dir: &Path,
    files: &Arc<dyn Files>,
    known: Vec<Segment>,
    doubted: u64,
) -> Result<Vec<Segment>, Fault> {
    let names = files.list(dir).map_err(|error| Fault::io("list", dir, error))?;
    let last = known.last().map_or(0, |segment| segment.head.seq);
    let mut known: BTreeMap<u64, Segment> = known.into_iter().map(|it| (it.head.seq, it)).collect();
    let (mut found, mut is_open) = (Vec::<Segment>::new(), false);
    for name in names {
        let Some(seq) = segment::seq_of(&name) else { continue };
        found.last_mut().filter(|_| is_open).into_iter().for_each(|older| older.close(files));
        let old = known.remove(&seq);
        is_open = old.is_none() || seq == last || seq == doubted;
        if !is_open {
            found.extend(old);
            continue;
        }
        // A file that was reused between opening and reading has another number.
        let Some(new) = open(&**files, &dir.join(&name))?.filter(|it| it.head.seq == seq) else { continue };
        found.push(match old.filter(|old| old.head.salt == new.head.salt) {
            Some(mut same) => {
                same.file = new.file;
                same
            }
            None => new,
        });
    }
    found.sort_by_key(|segment| segment.head.seq);
    Ok(found)
}

/// Opens a segment, if it exists.
fn open(files: &dyn Files, path: &Path) -> Result<Option<Segment>, Fault> {
    let mut tries = 0;
    loop {
        let file = match files.open(path) {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(None),
            opened => opened.map_err(|error| Fault::io("open", path, error))?,
        };
        match Head::read(&*file, path) {
            Ok(head) => return Ok(Some(Segment::new(path.to_owned(), file, head))),
            // It may have been replaced and overwritten between opening and reading.
            Err(Fault::Damaged { .. }) if tries < 3 => tries += 1,
            Err(fault) => return Err(fault),
        }
    }
}
