//! The segment file: one page with the head, then records.
//!
//! ```text
//! 0        8    12   16    24      32     40       48      56   60   64            4096
//! ┌────────┬────┬────┬─────┬───────┬──────┬────────┬───────┬────┬────┬─ zeros … ───┬─ records …
//! │SYNODLOG│ver │flag│ seq │ first │ salt │ length │ log   │ 0  │crc │             │
//! └────────┴────┴────┴─────┴───────┴──────┴────────┴───────┴────┴────┴─────────────┴─
//! ```
//!
//! A segment gets its name only after this page is durable, so a named segment with a bad page is damage.
//! The page is not written again during this use of the file.
//! Its existence proves that everything before `first` is durable.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::files::{Closed, File, Files};
use super::frame::{self, HEADER, u32_at, u64_at};
use crate::Fault;

/// The offset of the first record. The head has a page of its own, so that no frame shares a write with it.
pub const START: u64 = 4096;
/// Space kept at the end of each segment, so that a mark, a turn and a seal always fit.
pub const TAIL_ROOM: u64 = 128;
/// The format of a node that runs alone.
const ALONE: u32 = 1;
/// The same bytes, written by a member of a cluster.
/// An older build would let the node run alone, and its log would no longer be that of the others. So it has to refuse the log.
const MEMBER: u32 = 2;
/// The newest format that this build reads: a rewritten segment in which the payload of each frame is compressed.
pub const VERSION: u32 = 3;
const MAGIC: [u8; 8] = *b"SYNODLOG";
/// Set when the file was a segment before: old records may follow the last one.
const RECYCLED: u32 = 1;
/// Set when the segment was rewritten: the file is as long as its records, and ends with a turn.
/// Only for information; readers treat it like any other segment.
const REWRITTEN: u32 = 2;
/// Set in a compressed segment that had the format of a member.
const SHARED: u32 = 4;
/// The distance between two index points in bytes. A random read scans half of it on average.
const INDEX_EVERY: u64 = 64 << 10;

/// The head of a segment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Head {
    /// The number of the segment: from 1, without gaps.
    pub seq: u64,
    /// The position of its first entry.
    pub first: u64,
    /// A random number for each use of the file; part of every record's checksum.
    pub salt: u64,
    /// Length of the file in bytes.
    pub length: u64,
    /// The id of the log, the same in all its segments. It reveals a file of another log.
    pub log: u64,
    /// The file was used before.
    pub recycled: bool,
    /// The records were rewritten.
    pub rewritten: bool,
    /// A member of a cluster began the segment.
    pub shared: bool,
    /// The payloads of its frames are compressed.
    pub compressed: bool,
}

impl Head {
    /// Encodes the head as a whole page.
    pub fn encode(&self) -> Vec<u8> {
        let mut page = vec![0; START as usize];
        page[0..8].copy_from_slice(&MAGIC);
        let plain = if self.shared { MEMBER } else { ALONE };
        page[8..12].copy_from_slice(&(if self.compressed { VERSION } else { plain }).to_le_bytes());
        let flags = u32::from(self.recycled) * RECYCLED
            + u32::from(self.rewritten) * REWRITTEN
            + u32::from(self.shared && self.compressed) * SHARED;
        page[12..16].copy_from_slice(&flags.to_le_bytes());
        for (at, value) in
            [(16, self.seq), (24, self.first), (32, self.salt), (40, self.length), (48, self.log)]
        {
            page[at..at + 8].copy_from_slice(&value.to_le_bytes());
        }
        let crc = crc32c::crc32c(&page[..60]);
        page[60..64].copy_from_slice(&crc.to_le_bytes());
        page
    }

    /// Reads and checks the head of a file.
    pub fn read(file: &dyn File, path: &Path) -> Result<Head, Fault> {
        let length = file.len().map_err(|error| Fault::io("read", path, error))?;
        let mut page = vec![0; START.min(length) as usize];
        file.read_at(&mut page, 0).map_err(|error| Fault::io("read", path, error))?;
        Head::decode(&page, length, path)
    }

    /// Checks the first bytes of a file that has this length.
    pub fn decode(bytes: &[u8], length: u64, path: &Path) -> Result<Head, Fault> {
        let Some(page) = bytes.get(..START as usize) else {
            return Err(Fault::damaged(path, 0, format!("the segment is truncated to {length} bytes")));
        };
        let blank = page[64..].iter().all(|byte| *byte == 0);
        if page[0..8] != MAGIC || crc32c::crc32c(&page[..60]) != u32_at(page, 60) || !blank {
            return Err(Fault::damaged(path, 0, "the segment's head does not match its checksum"));
        }
        let found = u32_at(page, 8);
        if found > VERSION {
            return Err(Fault::Newer { file: path.to_owned(), found, known: VERSION });
        }
        let [recycled, rewritten, shared] =
            [RECYCLED, REWRITTEN, SHARED].map(|flag| u32_at(page, 12) & flag != 0);
        let [seq, first, salt, stated, log] = [16, 24, 32, 40, 48].map(|at| u64_at(page, at));
        if seq == 0 || first == 0 {
            return Err(Fault::damaged(path, 16, "the segment's head has the number 0"));
        }
        if stated != length {
            let what = format!("the segment has {length} bytes instead of {stated}");
            return Err(Fault::damaged(path, length.min(stated), what));
        }
        Ok(Head {
            seq,
            first,
            salt,
            length,
            log,
            recycled,
            rewritten,
            shared: shared || found == MEMBER,
            compressed: found == VERSION,
        })
    }
}

/// The file name of a segment.
pub fn name(seq: u64) -> String {
    format!("{seq:010}.segment")
}

/// The number in the file name of a segment.
pub fn seq_of(name: &str) -> Option<u64> {
    name.strip_suffix(".segment").filter(|digits| digits.len() >= 10)?.parse().ok()
}

/// The damage that a segment is missing.
pub fn missing(dir: &Path, seq: u64) -> Fault {
    Fault::damaged(&dir.join(name(seq)), 0, "the segment is missing")
}

/// A segment. Only the last one of a busy log keeps its file open.
pub struct Segment {
    pub path: PathBuf,
    pub file: Arc<dyn File>,
    pub head: Head,
    /// The offset of the next record; only valid for the segment that is being written.
    pub end: u64,
    /// The sparse index: (position, offset of the frame that begins with it), rising.
    index: Vec<(u64, u64)>,
}

impl Segment {
    pub fn new(path: PathBuf, file: Arc<dyn File>, head: Head) -> Segment {
        Segment { path, file, head, end: START, index: Vec::new() }
    }

    /// Reads the head of a file whose name has the number `seq`.
    pub fn open(path: PathBuf, file: Arc<dyn File>, seq: u64) -> Result<Segment, Fault> {
        let head = Head::read(&*file, &path)?;
        if head.seq != seq {
            return Err(Fault::damaged(&path, 0, format!("the segment's head has the number {}", head.seq)));
        }
        Ok(Segment::new(path, file, head))
    }

    /// Lets go of the descriptor.
    pub fn close(&mut self, files: &Arc<dyn Files>) {
        self.file = Arc::new(Closed { files: files.clone(), path: self.path.clone() });
    }

    /// Whether a record of this many bytes can be written, leaving the tail room.
    pub fn fits(&self, span: usize) -> bool {
        self.end + span as u64 + TAIL_ROOM <= self.head.length
    }

    /// Adds an index point for a frame, if it is far enough from the last one.
    pub fn note(&mut self, position: u64, offset: u64) {
        if self.index.last().is_none_or(|(_, last)| offset >= last + INDEX_EVERY) {
            self.index.push((position, offset));
        }
    }

    /// The nearest index point at or before a position: (position, offset).
    pub fn near(&self, position: u64) -> (u64, u64) {
        let after = self.index.partition_point(|(at, _)| *at <= position);
        if after == 0 { (self.head.first, START) } else { self.index[after - 1] }
    }

    /// Writes a record without payload at `end`. Does nothing when there is no space for it.
    pub fn write_note(&mut self, kind: frame::Kind, durable: u64, flush: bool) -> Result<(), Fault> {
        if self.end + HEADER as u64 > self.head.length {
            return Ok(());
        }
        let bytes = frame::Header::note(kind, durable).encode(self.head.salt, self.end);
        self.file.write_at(&bytes, self.end).map_err(|error| Fault::io("write", &self.path, error))?;
        if flush {
            self.file.sync().map_err(|error| Fault::io("flush", &self.path, error))?;
        }
        self.end += HEADER as u64;
        Ok(())
    }
}

/// The file size for one record of this size, in bytes.
pub fn length_for(span: usize) -> u64 {
    (START + span as u64 + TAIL_ROOM).next_multiple_of(4096)
}
