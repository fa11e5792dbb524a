//! Reads a damaged log, and makes a working log of a part of it.
//!
//! ```text
//!   segments:   1 ─ 2 ─ 3 ─ ✗ ─ 5 ─ 6        a missing or damaged file, or a bad record, ends a run
//!   runs:       [1 … 3]         [5 … 6]
//! ```
//!
//! [`Salvage::look`] reads every file and writes nothing.
//! [`Salvage::keep`] makes one run the whole log and moves everything else into another directory. It deletes nothing.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::files::{File, Files, LockError, Os};
use super::frame::Kind;
use super::segment::{self, Head, START, Segment};
use super::walk::{Step, Walker};
use super::{Viewer, floor};
use crate::{Fault, Position};

/// Zeros are written in pieces of this size.
const PIECE: u64 = 1 << 20;

/// Consecutive entries that can be read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Run {
    /// The position of the first entry.
    pub first: Position,
    /// The position after the last entry.
    pub next: Position,
    /// The number of the first segment.
    seq: u64,
    files: Vec<String>,
    /// The end of the valid records in the last file, if the rest of that file must be removed.
    cut: Option<u64>,
}

impl Run {
    /// Whether its last file contains more than this run.
    pub fn is_cut(&self) -> bool {
        self.cut.is_some()
    }
}

/// The readable parts of a log. See the [module](self).
#[derive(Debug)]
pub struct Salvage {
    dir: PathBuf,
    /// The files of the log.
    names: Vec<String>,
    /// The readable runs, in order.
    pub runs: Vec<Run>,
    /// The damage, in order; empty for an intact log.
    pub damage: Vec<Fault>,
    /// Where a crash interrupted the last write, which was never acknowledged: file and offset.
    pub torn: Option<(PathBuf, u64)>,
}

/// How the records of a segment end.
struct End {
    next: u64,
    /// The end of its last valid frame or mark.
    offset: u64,
    /// A bad record, and whether it was valid once, because a valid one follows.
    bad: Option<(Fault, bool)>,
    /// The bad record is the remains of a write, not the zeros of a file that was filled ahead.
    remains: bool,
    /// A turn says that another segment follows.
    turns: bool,
}

impl Salvage {
    /// Reads the log in a directory. A directory that does not exist counts as an empty log.
    pub fn look(dir: &Path) -> Result<Salvage, Fault> {
        let names = match Os.list(dir) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Vec::new(),
            names => names.map_err(|error| Fault::io("list", dir, error))?,
        };
        let floor = names.iter().filter_map(|name| floor::seq_of(name)).max();
        let mut segments: Vec<(u64, &String)> =
            names.iter().filter_map(|name| Some((segment::seq_of(name)?, name))).collect();
        segments.sort_unstable();
        let mut found = Salvage {
            dir: dir.to_owned(),
            names: Vec::new(),
            runs: Vec::new(),
            damage: Vec::new(),
            torn: None,
        };
        // The number of the next segment, and how the previous one ended.
        let (mut due, mut before): (Option<u64>, Option<(Head, End)>) = (floor, None);
        for (seq, name) in segments {
            if due.is_some_and(|due| due < seq) {
                found.conclude(before.take(), true);
                found.missing(due.unwrap_or(seq));
            }
            due = Some(seq + 1);
            let opened = open(&dir.join(name), seq);
            let segment = match opened {
                Err(fault @ Fault::Damaged { .. }) => {
                    found.conclude(before.take(), true);
                    found.damage.push(fault);
                    continue;
                }
                opened => opened?,
            };
            let head = segment.head;
            let joins =
                before.as_ref().is_some_and(|(last, end)| (last.log, end.next) == (head.log, head.first));
            if !joins {
                found.conclude(before.take(), false);
            }
            let end = walk(&segment)?;
            match found.runs.last_mut().filter(|_| joins) {
                Some(run) => {
                    run.files.push(name.clone());
                    run.next = Position(end.next);
                }
                None => found.runs.push(Run {
                    first: Position(head.first),
                    next: Position(end.next),
                    seq,
                    files: vec![name.clone()],
                    cut: None,
                }),
            }
            before = Some((head, end));
        }
        match before {
            Some((head, end)) => found.finish(&head, end),
            None => due.into_iter().for_each(|due| found.missing(due)),
        }
        let ours = |name: &String| segment::seq_of(name).is_some() || floor::seq_of(name).is_some();
        found.names = names.iter().filter(|name| ours(name)).cloned().collect();
        Ok(found)
    }

    fn missing(&mut self, seq: u64) {
        self.damage.push(segment::missing(&self.dir, seq));
    }

    /// Ends a run. With `is_next_damaged` the damage is in what follows; otherwise it is in this segment.
    fn conclude(&mut self, before: Option<(Head, End)>, is_next_damaged: bool) {
        let Some((head, end)) = before else { return };
        let early = || {
            let what = format!("the segment ends before position {}", end.next);
            Fault::damaged(&self.dir.join(segment::name(head.seq)), end.offset, what)
        };
        match end.bad {
            Some((fault, was_good)) if was_good || !is_next_damaged => self.damage.push(fault),
            None if !is_next_damaged => self.damage.push(early()),
            _ => {}
        }
        self.cut(end.offset);
    }

    /// Handles the last segment, where a bad record may be a write that a crash interrupted.
    fn finish(&mut self, head: &Head, end: End) {
        match end.bad {
            Some((fault, true)) => self.damage.push(fault),
            _ if end.turns => self.missing(head.seq + 1),
            _ => {
                self.torn = end.remains.then(|| (self.dir.join(segment::name(head.seq)), end.offset));
                return;
            }
        }
        self.cut(end.offset);
    }

    fn cut(&mut self, offset: u64) {
        if let Some(run) = self.runs.last_mut() {
            run.cut = Some(offset);
        }
    }

    /// Opens one run for reading.
    pub fn view(&self, run: &Run) -> Result<Viewer, Fault> {
        Viewer::open_on(&self.dir, Arc::new(Only(run.files.clone())))
    }

    /// Makes this run the whole log, or leaves an empty one, and moves everything else to `aside`. The log must not be open.
    pub fn keep(&self, run: Option<&Run>, aside: &Path) -> Result<(), Fault> {
        let kept = |name: &String| run.is_some_and(|run| run.files.contains(name));
        Os.create_dir(aside).map_err(|error| Fault::io("create", aside, error))?;
        if let Some((run, offset)) = run.and_then(|run| Some((run, run.cut?)))
            && let Some(last) = run.files.last()
        {
            let path = self.dir.join(last);
            std::fs::copy(&path, aside.join(last)).map_err(|error| Fault::io("copy", &path, error))?;
            blank(&path, offset).map_err(|error| Fault::io("cut", &path, error))?;
        }
        for name in self.names.iter().filter(|name| !kept(name)) {
            let path = self.dir.join(name);
            shift(&path, &aside.join(name)).map_err(|error| Fault::io("move", &path, error))?;
        }
        if let Some(run) = run {
            let path = self.dir.join(floor::name(run.seq));
            Os.create(&path).map_err(|error| Fault::io("create", &path, error))?;
        }
        let synced =
            Os.sync_dir(aside).and_then(|()| if self.dir.is_dir() { Os.sync_dir(&self.dir) } else { Ok(()) });
        synced.map_err(|error| Fault::io("flush", aside, error))
    }
}

fn open(path: &Path, seq: u64) -> Result<Segment, Fault> {
    let file = std::fs::File::open(path).map_err(|error| Fault::io("open", path, error))?;
    Segment::open(path.to_owned(), Arc::new(file), seq)
}

fn walk(segment: &Segment) -> Result<End, Fault> {
    let mut walker = Walker::new(segment, START, segment.head.length);
    let mut end = End { next: segment.head.first, offset: START, bad: None, remains: false, turns: false };
    loop {
        match walker.step()? {
            Step::Record(record) if record.header.first != end.next => {
                let what = format!("a record of position {} instead of {}", record.header.first, end.next);
                end.bad = Some((Fault::damaged(&segment.path, record.offset, what), true));
                return Ok(end);
            }
            Step::Record(record) if record.header.kind == Kind::Turn => {
                end.turns = true;
                return Ok(end);
            }
            Step::Record(record) => {
                end.next = record.header.next();
                end.offset = walker.offset();
            }
            Step::Bad { why } => {
                let (offset, was_good) = (walker.offset(), walker.valid_beyond()?.is_some());
                end.bad = Some((Fault::damaged(&segment.path, offset, why), was_good));
                // In a recycled file old records look the same.
                end.remains = !segment.head.recycled && walker.zeros_from()? > offset;
                return Ok(end);
            }
            Step::End => return Ok(end),
        }
    }
}

/// Overwrites the rest of a file with zeros.
fn blank(path: &Path, from: u64) -> io::Result<()> {
    let file = std::fs::OpenOptions::new().write(true).open(path)?;
    let (mut at, end) = (from, file.metadata()?.len());
    while at < end {
        let piece = PIECE.min(end - at);
        file.write_at(&vec![0; piece as usize], at)?;
        at += piece;
    }
    file.sync_all()
}

/// Moves a file, also to another file system.
fn shift(from: &Path, to: &Path) -> io::Result<()> {
    match std::fs::rename(from, to) {
        Err(error) if error.kind() == io::ErrorKind::CrossesDevices => {
            std::fs::copy(from, to)?;
            std::fs::File::open(to)?.sync_all()?;
            std::fs::remove_file(from)
        }
        moved => moved,
    }
}

/// A read-only file system in which a log has only these files.
struct Only(Vec<String>);

impl Files for Only {
    fn create_dir(&self, _: &Path) -> io::Result<()> {
        Err(io::ErrorKind::Unsupported.into())
    }
    fn list(&self, _: &Path) -> io::Result<Vec<String>> {
        Ok(self.0.clone())
    }
    fn create(&self, _: &Path) -> io::Result<Arc<dyn File>> {
        Err(io::ErrorKind::Unsupported.into())
    }
    fn open(&self, path: &Path) -> io::Result<Arc<dyn File>> {
        Ok(Arc::new(std::fs::File::open(path)?))
    }
    fn rename(&self, _: &Path, _: &Path) -> io::Result<()> {
        Err(io::ErrorKind::Unsupported.into())
    }
    fn swap(&self, _: &Path, _: &Path) -> io::Result<()> {
        Err(io::ErrorKind::Unsupported.into())
    }
    fn remove(&self, _: &Path) -> io::Result<()> {
        Err(io::ErrorKind::Unsupported.into())
    }
    fn sync_dir(&self, _: &Path) -> io::Result<()> {
        Ok(())
    }
    fn free(&self, _: &Path) -> io::Result<u64> {
        Ok(0)
    }
    fn lock(&self, _: &Path) -> Result<Box<dyn Send>, LockError> {
        Ok(Box::new(()))
    }
}
