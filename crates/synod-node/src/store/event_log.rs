//! The event log: the outcome and events of every entry, stored next to the log. Its files are named `*.trail`.
//!
//! It is derived from the log and can be rebuilt. It is written after the entry is durable and not flushed separately. Every start cuts it back to its last valid frame and writes the rest again while folding the end of the log.
//! A checkpoint is valid only after the event log up to it has been flushed, so nothing before the checkpoint is ever missing.
//!
//! ```text
//!   DIR/00000000000000000001.trail          one file per 16 MiB (approximately), named by its first index
//!   file:  "SYNODTR1" · u64 first index · frames
//!   frame: u32 length · u32 crc32c · u64 position · u64 first index · u64 time
//!          u32 requests · u32 heads · u32 stream · heads · starts (u32 each) · stream · texts of refusals
//! ```
//!
//! `heads` contains caller and command of each request, `stream` the outcomes and events (both as the fold wrote them), `starts` the offset in the stream at which each request begins. The index and the number within the request form an event's ID, `index.n`.
//!
//! Modules: `frame` (encoding), `writer` (used by the loop), `reader` (used by all others), `index` (finds the events of a thing), `activity` (sums for charts).

mod activity;
mod frame;
mod index;
mod reader;
mod writer;

pub use activity::Sums;
pub use frame::{Frame, Line, What};
pub(crate) use index::{Index, Wanted};
pub use reader::{Lost, Reader};
pub(crate) use writer::Writer;

use crate::support::files::sync_dir;
use std::io;
use std::path::{Path, PathBuf};

/// The first bytes of an event log file.
pub(crate) const MAGIC: &[u8; 8] = b"SYNODTR1";
/// Bytes before the first frame of a file.
const START: u64 = 16;
/// Above this size, a new file is started.
const FILE_MAX: u64 = 16 << 20;

fn path_of(dir: &Path, first: u64) -> PathBuf {
    dir.join(format!("{first:020}.trail"))
}

/// The first index of each file, in order.
pub(crate) fn files(dir: &Path) -> io::Result<Vec<u64>> {
    let mut found = Vec::new();
    for entry in std::fs::read_dir(dir)? {
        let name = entry?.file_name();
        let first = name.to_str().and_then(|name| name.strip_suffix(".trail"));
        found.extend(first.and_then(|first| first.parse::<u64>().ok()));
    }
    found.sort_unstable();
    Ok(found)
}

/// The length of the valid beginning of a file's content.
pub(crate) fn valid_len(bytes: &[u8]) -> u64 {
    let (mut end, mut rest) = (START, bytes.get(START as usize..).unwrap_or_default());
    while let Some(own) = frame::span(rest).and_then(|span| rest.split_off(..span))
        && Frame::check(own.to_vec()).is_some()
    {
        end += own.len() as u64;
    }
    if bytes.starts_with(MAGIC) { end } else { 0 }
}

/// The newest entry: its log position, last index and time. Changes nothing.
pub(crate) fn newest(dir: &Path) -> io::Result<Option<(u64, u64, u64)>> {
    for first in crate::support::files::found(files(dir))?.unwrap_or_default().into_iter().rev() {
        if let (_, Some(newest)) = reader::end_of(&path_of(dir, first))? {
            return Ok(Some(newest));
        }
    }
    Ok(None)
}

/// Flushes every file that can contain an index after `from`.
pub(crate) fn sync(dir: &Path, from: u64) -> io::Result<()> {
    let files = files(dir)?;
    let older = files.partition_point(|first| *first <= from + 1).saturating_sub(1);
    for first in &files[older..] {
        std::fs::File::open(path_of(dir, *first))?.sync_data()?;
    }
    sync_dir(dir)
}
