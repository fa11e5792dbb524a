//! Recovery: lists the segments and finds the end of the log.
//!
//! Only the last segment is read completely when a log is opened.
//! Its existence proves that all earlier ones are durable; they are checked when they are read.
//! In the last segment the first bad record decides:
//!
//! - A valid record follows somewhere → the bad one was durable once → **damage**: stop, report file and offset,
//!   change nothing.
//! - No valid record follows → it is the remains of the one unflushed record → **torn tail**: cut it off.
//!
//! Cutting overwrites the torn record with zeros and flushes, before anything is appended.
//! In a recycled file old segments leave similar remains, so only the place of the header is overwritten.
//! That is enough: a header is valid only at its own offset, and only this record was written there.
//!
//! A valid last record that no mark confirms is accepted. It may never have been flushed, so it is written again
//! before the flush: after a failed flush the kernel may treat pages as clean that the disk never got.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::files::Files;
use super::frame::{HEADER, Header, Kind};
use super::segment::{self, START, Segment, missing};
use super::spares::{self, Spare};
use super::walk::{Step, Walker};
use super::{floor, rewrite};
use crate::Fault;

/// What recovery found and did.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Recovery {
    /// Where a torn tail was cut: file and offset. It had never been acknowledged, with one documented exception:
    /// the very last frame, if it was flushed, not yet confirmed by a mark, and damaged since.
    pub cut: Option<(PathBuf, u64)>,
    /// The number of frames in the last segment.
    pub frames: u64,
    /// Whether a mark confirms the last frame, as after a clean stop or an idle period.
    pub confirmed: bool,
}

/// The contents of the directory.
pub struct Found {
    /// In order; the last one is written to. Empty for a new log.
    pub segments: Vec<Segment>,
    pub spares: Vec<Spare>,
    /// The first segment that must exist; `None` in a log of an older build.
    pub floor: Option<u64>,
}

/// Lists the directory, checks all segment heads and their sequence, and removes unfinished files. Unfinished
/// rewrites are overwritten first.
pub fn look(dir: &Path, shared: &Arc<dyn Files>) -> Result<Found, Fault> {
    let files = &**shared;
    let names = files.list(dir).map_err(|error| Fault::io("list", dir, error))?;
    let mut found = Found { segments: Vec::new(), spares: Vec::new(), floor: None };
    for name in names {
        let path = dir.join(&name);
        if let Some(seq) = segment::seq_of(&name) {
            let file = files.open(&path).map_err(|error| Fault::io("open", &path, error))?;
            found.segments.last_mut().into_iter().for_each(|older| older.close(shared));
            found.segments.push(Segment::open(path, file, seq)?);
        } else if let Some(seq) = floor::seq_of(&name) {
            found.floor = found.floor.max(Some(seq));
        } else if spares::number_of(&name).is_some() {
            found.spares.extend(open_spare(files, path)?);
        } else if name.ends_with(rewrite::ENDING) {
            rewrite::wipe_file(files, &path, &mut |_| true)?;
        } else if name.starts_with("spare-") {
            files.remove(&path).map_err(|error| Fault::io("remove", &path, error))?;
        }
    }
    found.segments.sort_by_key(|segment| segment.head.seq);
    check_sequence(dir, &found.segments)?;
    match (found.floor, found.segments.first()) {
        (Some(floor), first) if first.is_none_or(|first| first.head.seq > floor) => Err(missing(dir, floor)),
        _ => Ok(found),
    }
}

fn open_spare(files: &dyn Files, path: PathBuf) -> Result<Option<Spare>, Fault> {
    let bytes =
        files.open(&path).and_then(|file| file.len()).map_err(|error| Fault::io("open", &path, error))?;
    // It may have been a segment before; assume so.
    Ok((bytes > START).then_some(Spare { path, bytes, recycled: true }))
}

fn check_sequence(dir: &Path, segments: &[Segment]) -> Result<(), Fault> {
    for pair in segments.windows(2) {
        let (before, after) = (&pair[0].head, &pair[1].head);
        if after.seq != before.seq + 1 {
            return Err(missing(dir, before.seq + 1));
        }
        if after.first < before.first || after.log != before.log {
            return Err(Fault::damaged(&pair[1].path, 0, "the segment belongs to another log"));
        }
    }
    Ok(())
}

/// The end of the last segment.
pub struct End {
    /// The last valid position.
    pub durable: u64,
    pub sealed: bool,
    pub recovery: Recovery,
    /// The last frame, when no mark confirms it: (offset, bytes).
    unconfirmed: Option<(u64, usize)>,
    /// The end of the remains of a torn record.
    torn_to: u64,
}

/// Reads the last segment and finds its end. Changes nothing.
pub fn find_end(dir: &Path, segment: &mut Segment) -> Result<End, Fault> {
    let mut walker = Walker::new(segment, START, segment.head.length);
    let mut end = End {
        durable: segment.head.first - 1,
        sealed: false,
        recovery: Recovery { confirmed: true, ..Recovery::default() },
        unconfirmed: None,
        torn_to: START,
    };
    loop {
        match walker.step()? {
            Step::Record(record) => accept(dir, segment, &mut end, &record.header, record.offset)?,
            Step::Bad { why } => {
                judge(segment, &mut walker, &mut end, why)?;
                break;
            }
            Step::End => break,
        }
    }
    segment.end = walker.offset();
    end.recovery.confirmed = end.unconfirmed.is_none();
    Ok(end)
}

fn accept(
    dir: &Path,
    segment: &mut Segment,
    end: &mut End,
    header: &Header,
    offset: u64,
) -> Result<(), Fault> {
    if header.first != end.durable + 1 || header.durable_through >= header.first {
        let what = format!("a record of position {} instead of {}", header.first, end.durable + 1);
        return Err(Fault::damaged(&segment.path, offset, what));
    }
    if end.sealed {
        return Err(Fault::damaged(&segment.path, offset, "a record after the seal"));
    }
    match header.kind {
        Kind::Frame => {
            segment.note(header.first, offset);
            end.durable = header.next() - 1;
            end.recovery.frames += 1;
            end.unconfirmed = Some((offset, header.span() as usize));
        }
        Kind::Mark => end.unconfirmed = None,
        Kind::Seal => {
            end.unconfirmed = None;
            end.sealed = true;
        }
        Kind::Turn => return Err(missing(dir, segment.head.seq + 1)),
    }
    Ok(())
}

fn judge(segment: &Segment, walker: &mut Walker, end: &mut End, why: &str) -> Result<(), Fault> {
    let offset = walker.offset();
    if let Some(valid) = walker.valid_beyond()? {
        let what = format!("{why}, and a valid record follows at byte {valid}");
        return Err(Fault::damaged(&segment.path, offset, what));
    }
    if segment.head.recycled {
        // Old records look the same as a torn one: there is nothing to report.
        end.torn_to = if walker.is_blank()? { offset } else { offset + HEADER as u64 };
        return Ok(());
    }
    end.torn_to = walker.zeros_from()?;
    if end.torn_to > offset {
        end.recovery.cut = Some((segment.path.clone(), offset));
    }
    Ok(())
}

/// Makes the end durable: writes the last frame again if needed, and removes a torn record.
pub fn settle(segment: &mut Segment, end: &End) -> Result<(), Fault> {
    if end.unconfirmed.is_none() && end.torn_to <= segment.end {
        return Ok(());
    }
    let written = rewrite(segment, end);
    written.map_err(|error| Fault::io("write", &segment.path, error))?;
    // A separate flush: the mark must never be durable before the frame that it confirms.
    segment.file.sync().map_err(|error| Fault::io("flush", &segment.path, error))?;
    if end.unconfirmed.is_some() { segment.write_note(Kind::Mark, end.durable, true) } else { Ok(()) }
}

/// Writes the last frame again, and zeros over the torn record.
fn rewrite(segment: &Segment, end: &End) -> std::io::Result<()> {
    if let Some((offset, span)) = end.unconfirmed {
        let mut bytes = vec![0; span];
        segment.file.read_at(&mut bytes, offset)?;
        segment.file.write_at(&bytes, offset)?;
    }
    let torn = end.torn_to.saturating_sub(segment.end);
    segment.file.write_at(&vec![0; torn as usize], segment.end)
}
