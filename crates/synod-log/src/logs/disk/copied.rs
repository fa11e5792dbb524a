//! Checks the bytes of a segment that is being copied, without its file.

use std::path::Path;

use super::frame::{HEADER, Header, Kind};
use super::segment::{Head, START};
use crate::Fault;

/// A segment whose head is valid.
pub struct Copied(Head);

/// A run of valid records.
pub struct Stretch {
    /// The offset after the last one.
    pub end: u64,
    /// The position after the last one; `None` if the run is empty and does not begin the segment.
    pub next: Option<u64>,
    /// Whether the last one ends the segment.
    pub is_closed: bool,
}

impl Copied {
    /// The size of a head in bytes.
    pub const HEAD: u64 = START;

    /// Checks the first bytes of a file that has this length. Faults: `Damaged`, `Newer`.
    pub fn new(bytes: &[u8], length: u64, path: &Path) -> Result<Copied, Fault> {
        Head::decode(bytes, length, path).map(Copied)
    }

    /// The position of its first entry.
    pub fn first(&self) -> u64 {
        self.0.first
    }

    /// Walks the bytes from an offset on, which is zero or that of a record.
    pub fn walk(&self, bytes: &[u8], from: u64) -> Stretch {
        let mut run =
            Stretch { end: from.max(START), next: (from <= START).then_some(self.0.first), is_closed: false };
        let record = |at: u64| {
            let rest = bytes.get((at - from) as usize..)?;
            let header = Header::decode(rest, self.0.salt, at)?;
            (crc32c::crc32c(rest.get(HEADER..header.span() as usize)?) == header.payload_crc)
                .then_some(header)
        };
        while !run.is_closed
            && let Some(header) = record(run.end)
        {
            let is_closed = matches!(header.kind, Kind::Turn | Kind::Seal);
            run = Stretch { end: run.end + header.span(), next: Some(header.next()), is_closed };
        }
        run
    }
}
