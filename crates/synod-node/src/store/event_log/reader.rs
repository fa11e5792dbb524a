//! Reads the event log from any index, while the loop may be writing it.

use super::frame::{self, Frame, HEAD};
use super::{START, files, path_of};
use crate::support::files::read_at;
use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};

/// Bytes read at once.
const CHUNK: usize = 64 << 10;

/// Why the event log cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum Lost {
    /// It starts after the wanted index.
    #[error("the event log starts at index {floor}; older events are not kept")]
    Floor {
        /// The oldest index in it.
        floor: u64,
    },
    /// An operating-system error, or a damaged file.
    #[error("could not read the event log {}: {source}", path.display())]
    Io {
        /// The file or directory.
        path: PathBuf,
        /// The cause.
        source: io::Error,
    },
}

/// A reader that moves forward. It takes no lock, so it also works without a node.
#[derive(Debug)]
pub struct Reader {
    dir: PathBuf,
    /// The next index to read.
    next: u64,
    file: Option<Open>,
}

/// A position from which a reader continues without searching.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Mark {
    /// The next index to read.
    pub index: u64,
    /// The first index of the file, and the offset in it.
    place: Option<(u64, u64)>,
}

#[derive(Debug)]
struct Open {
    file: File,
    first: u64,
    path: PathBuf,
    /// The offset of `chunk` in the file.
    at: u64,
    chunk: Vec<u8>,
    /// Bytes of the chunk that were consumed.
    read: usize,
}

impl Reader {
    /// A reader of the event log in `dir` that starts at `index`. Opens no file yet.
    pub fn new(dir: &Path, index: u64) -> Reader {
        Reader { dir: dir.to_owned(), next: index.max(1), file: None }
    }

    /// A reader at a mark. If the file of the mark is gone, it searches for the index.
    pub(super) fn resume(dir: &Path, Mark { index, place }: Mark) -> Reader {
        let file = place.and_then(|(first, at)| Open::new(path_of(dir, first), first, at).ok());
        Reader { file, ..Reader::new(dir, index) }
    }

    /// Its position.
    pub(super) fn mark(&self) -> Mark {
        Mark { index: self.next, place: self.file.as_ref().map(|open| (open.first, open.offset())) }
    }

    /// The next frame, if its last index is not above `limit`.
    ///
    /// The caller knows how far the event log has been written; without a node, `u64::MAX` reads everything.
    pub fn next(&mut self, limit: u64) -> Result<Option<Frame>, Lost> {
        while self.next <= limit {
            if self.file.is_none() {
                let Some(open) = self.open()? else { return Ok(None) };
                self.file = Some(open);
            }
            let Some(open) = &mut self.file else { return Ok(None) };
            let step = open.step(self.next);
            match step.map_err(|source| Lost::Io { path: open.path.clone(), source })? {
                Step::Frame(frame) => {
                    self.next = frame.last() + 1;
                    return Ok(Some(frame));
                }
                Step::Before => {}
                Step::End if path_of(&self.dir, self.next).exists() => self.file = None,
                Step::End if limit == u64::MAX => return Ok(None),
                // The writer has written up to `limit`, so it may have started a new file since.
                Step::End if self.is_behind()? => self.file = None,
                Step::End => return Ok(None),
            }
        }
        Ok(None)
    }

    /// Whether there is a newer file than the one being read.
    fn is_behind(&self) -> Result<bool, Lost> {
        let files = self.files()?;
        Ok(files.last().is_some_and(|last| {
            self.file.as_ref().is_some_and(|open| open.path != path_of(&self.dir, *last))
                && *last <= self.next
        }))
    }

    fn files(&self) -> Result<Vec<u64>, Lost> {
        files(&self.dir).map_err(|source| Lost::Io { path: self.dir.clone(), source })
    }

    /// Opens the file that contains the next index.
    fn open(&self) -> Result<Option<Open>, Lost> {
        let files = self.files()?;
        let Some(&first) = files.iter().rev().find(|first| **first <= self.next) else {
            return match files.first() {
                Some(&floor) => Err(Lost::Floor { floor }),
                None => Ok(None),
            };
        };
        let path = path_of(&self.dir, first);
        Open::new(path.clone(), first, START).map(Some).map_err(|source| Lost::Io { path, source })
    }
}

enum Step {
    Frame(Frame),
    /// An older frame was skipped.
    Before,
    End,
}

impl Open {
    fn new(path: PathBuf, first: u64, at: u64) -> io::Result<Open> {
        Ok(Open { file: File::open(&path)?, first, path, at, chunk: Vec::new(), read: 0 })
    }

    /// The next frame, if it reaches the index `wanted`.
    fn step(&mut self, wanted: u64) -> io::Result<Step> {
        let Some(head) = self.see(HEAD)?.and_then(|bytes| bytes.first_chunk::<HEAD>().copied()) else {
            return Ok(Step::End);
        };
        let Some(span) = frame::span(&head) else { return Ok(Step::End) };
        if frame::last_of(&head) < wanted {
            self.read += span;
            return Ok(Step::Before);
        }
        let Some(bytes) = self.see(span)? else { return Ok(Step::End) };
        let Some(frame) = Frame::check(bytes.to_vec()) else {
            let what = format!("the frame at byte {} does not match its checksum", self.offset());
            return Err(io::Error::new(io::ErrorKind::InvalidData, what));
        };
        self.read += span;
        Ok(Step::Frame(frame))
    }

    /// The next `n` bytes; `None` if the file is shorter.
    fn see(&mut self, n: usize) -> io::Result<Option<&[u8]>> {
        if self.read > self.chunk.len() || self.chunk.len() - self.read < n {
            self.at += self.read as u64;
            self.read = 0;
            // Without optimisation, `resize` would write byte by byte.
            self.chunk = vec![0; n.max(CHUNK)];
            let filled = read_at(&self.file, &mut self.chunk, self.at)?;
            self.chunk.truncate(filled);
        }
        Ok(self.chunk.get(self.read..self.read + n))
    }

    /// The current offset in the file.
    pub(super) fn offset(&self) -> u64 {
        self.at + self.read as u64
    }
}

/// Position, last index and time of a frame.
type Newest = (u64, u64, u64);

/// Reads a file up to its last valid frame; returns the end and description of that frame.
pub(super) fn end_of(path: &Path) -> io::Result<(u64, Option<Newest>)> {
    let mut open = Open::new(path.to_owned(), 0, START)?;
    let (mut end, mut last) = (START, None);
    while let Ok(Step::Frame(frame)) = open.step(0) {
        end = open.offset();
        last = Some((frame.position(), frame.last(), frame.time()));
    }
    Ok((end, last))
}
