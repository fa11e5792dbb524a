//! Reads the records of one segment in order, and checks each.
//!
//! The walker reads ahead in chunks, and payloads are parts of these chunks, so no entry is copied.
//! Whether a bad record is damage or a torn tail is decided by [`super::recover`] and the reader.

use std::path::PathBuf;
use std::sync::Arc;

use super::files::File;
use super::frame::{self, ALIGN, HEADER, Header};
use super::segment::Segment;
use crate::{Delivered, Entry, Fault, Position};

/// How much is read at once: enough that small frames need no system call each, little enough that an entry in use does
/// not keep much memory.
const CHUNK: usize = 256 << 10;

/// The result of one step.
pub enum Step {
    /// A valid record; the walker is now behind it.
    Record(Record),
    /// No valid record; the walker does not move. `why` is for error messages.
    Bad { why: &'static str },
    /// The limit is reached: no record can begin here.
    End,
}

/// A valid record.
pub struct Record {
    pub header: Header,
    pub offset: u64,
    /// As it is stored.
    pub payload: Entry,
    is_compressed: bool,
}

impl Record {
    /// The entries with their positions. `None` means a bug in the writer, because the checksum was right.
    pub fn entries(&self) -> Option<impl Iterator<Item = Delivered> + '_> {
        let payload = match self.is_compressed {
            true => Entry::from(crate::compress::expand(&self.payload)?),
            false => self.payload.clone(),
        };
        let ranges = frame::entry_ranges(&payload, self.header.count)?;
        let positions = (self.header.first..).map(Position);
        Some(
            positions
                .zip(ranges)
                .map(move |(position, range)| Delivered { position, entry: payload.slice(range) }),
        )
    }
}

/// Reads a segment forwards.
pub struct Walker {
    file: Arc<dyn File>,
    path: PathBuf,
    salt: u64,
    is_compressed: bool,
    offset: u64,
    /// The walker reads nothing at or after this offset.
    pub limit: u64,
    chunk: Arc<Vec<u8>>,
    chunk_at: u64,
}

impl Walker {
    /// Begins at the offset of a record.
    pub fn new(segment: &Segment, offset: u64, limit: u64) -> Walker {
        Walker {
            file: segment.file.clone(),
            path: segment.path.clone(),
            salt: segment.head.salt,
            is_compressed: segment.head.compressed,
            offset,
            limit,
            chunk: Arc::default(),
            chunk_at: 0,
        }
    }

    /// The current offset.
    pub fn offset(&self) -> u64 {
        self.offset
    }

    /// Drops the data that was read ahead, because the file may have changed.
    pub fn forget(&mut self) {
        self.chunk = Arc::default();
    }

    /// Checks the record at the current offset and, if it is valid, moves behind it.
    pub fn step(&mut self) -> Result<Step, Fault> {
        let Some(head) = self.window(self.offset, HEADER)? else { return Ok(Step::End) };
        let Some(header) = Header::decode(&head, self.salt, self.offset) else {
            return Ok(Step::Bad { why: "no valid record header" });
        };
        let Some(rest) = self.window(self.offset + HEADER as u64, header.span() as usize - HEADER)? else {
            return Ok(Step::Bad { why: "a record longer than its segment" });
        };
        if crc32c::crc32c(&rest) != header.payload_crc {
            return Ok(Step::Bad { why: "a record's payload does not match its checksum" });
        }
        let payload = rest.slice(0..header.length as usize);
        let offset = self.offset;
        self.offset += header.span();
        Ok(Step::Record(Record { header, offset, payload, is_compressed: self.is_compressed }))
    }

    /// The offset of the first valid header after the current one, if there is one.
    ///
    /// At most one record is ever unflushed, so a valid one after a bad one proves that the bad one was durable.
    pub fn valid_beyond(&mut self) -> Result<Option<u64>, Fault> {
        let (mut offset, zeros) = (self.offset + ALIGN as u64, self.zeros_from()?);
        while offset < zeros && self.fill(offset, HEADER)? {
            let start = (offset - self.chunk_at) as usize;
            if Header::decode(&self.chunk[start..], self.salt, offset).is_some() {
                return Ok(Some(offset));
            }
            offset += ALIGN as u64;
        }
        Ok(None)
    }

    /// Whether the place of the next header contains only zeros, or is past the limit.
    pub fn is_blank(&mut self) -> Result<bool, Fault> {
        Ok(self.window(self.offset, HEADER)?.is_none_or(|head| head.iter().all(|byte| *byte == 0)))
    }

    /// The offset after the last byte that is not zero; the current offset when there is none.
    pub fn zeros_from(&mut self) -> Result<u64, Fault> {
        let (mut offset, mut zeros) = (self.offset, self.offset);
        while offset < self.limit {
            let piece = self.limit.min(offset + CHUNK as u64) - offset;
            self.fill(offset, piece as usize)?;
            let start = (offset - self.chunk_at) as usize;
            let bytes = &self.chunk[start..start + piece as usize];
            if let Some(last) = last_nonzero(bytes) {
                zeros = offset + last as u64 + 1;
            }
            offset += piece;
        }
        Ok(zeros)
    }

    /// These bytes of the file; `None` when they extend past the limit.
    fn window(&mut self, offset: u64, length: usize) -> Result<Option<Entry>, Fault> {
        if !self.fill(offset, length)? {
            return Ok(None);
        }
        let start = (offset - self.chunk_at) as usize;
        Ok(Some(Entry::window(self.chunk.clone(), start..start + length)))
    }

    /// Loads the chunk with these bytes; false when they extend past the limit.
    fn fill(&mut self, offset: u64, length: usize) -> Result<bool, Fault> {
        if offset + length as u64 > self.limit {
            return Ok(false);
        }
        let end = self.chunk_at + self.chunk.len() as u64;
        if offset < self.chunk_at || offset + length as u64 > end {
            let size = (length.max(CHUNK) as u64).min(self.limit - offset) as usize;
            let mut chunk = vec![0; size];
            self.file.read_at(&mut chunk, offset).map_err(|error| Fault::io("read", &self.path, error))?;
            self.chunk = Arc::new(chunk);
            self.chunk_at = offset;
        }
        Ok(true)
    }
}

/// The position of the last byte that is not zero. The rest of a segment is mostly blank, so whole pages are compared first.
fn last_nonzero(bytes: &[u8]) -> Option<usize> {
    static BLANK: [u8; 4096] = [0; 4096];
    let page = bytes.chunks(BLANK.len()).rposition(|page| !BLANK.starts_with(page))?;
    bytes[..bytes.len().min((page + 1) * BLANK.len())].iter().rposition(|byte| *byte != 0)
}

#[test]
fn the_last_byte_that_is_not_zero_is_found_on_any_page() {
    assert_eq!((last_nonzero(&[]), last_nonzero(&[0; 9_000])), (None, None));
    for at in [1, 4_095, 4_096, 8_191, 8_192, 8_999] {
        let mut bytes = [0; 9_000];
        (bytes[0], bytes[at]) = (1, 1);
        assert_eq!(last_nonzero(&bytes), Some(at));
    }
}
