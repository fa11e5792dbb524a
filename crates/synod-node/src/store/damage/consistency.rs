//! Checks whether the files of a space belong together.
//!
//! ```text
//!   log          1 ──────────── 812
//!   event log    1 ──────────── 812 ──── 1034     the log ends too early: it is an older copy, or files are missing
//!   checkpoints       600 ✓  700 ✗                ✗ made from another log
//! ```
//!
//! Checkpoints and the event log are derived from the log.
//! So neither may contain anything that the log does not have, and a checkpoint is valid only if the entries next to it name the outcomes that it contains ([ADR 26](../../../../docs/adr/0026-files-that-belong-together.md)).
//!
//! Only [`missing`] requires that the log reaches as far as the event log.

use crate::store::checkpoints;
use crate::store::checkpoints::SavedCheckpoint;
use crate::store::event_log;
use crate::store::files::Files;
use crate::store::logs::View;
use std::io;
use std::path::Path;
use std::time::{Duration, SystemTime};
use synod_core::entry::Entry;
use synod_core::fold::Fold;
use synod_log::{Fault, Position, Read};

/// What to do if files are missing.
pub(crate) const WHAT_TO_DO: &str = "restore the missing files, or a whole backup with `synod restore DIR`; to continue without them, run `synod repair log`";

/// The newest entry that a derived file contains.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Known {
    /// The kind of file.
    pub what: &'static str,
    pub position: u64,
    pub index: u64,
    pub time: u64,
}

/// A time as text.
pub(crate) fn date(ms: u64) -> String {
    httpdate::fmt_http_date(SystemTime::UNIX_EPOCH + Duration::from_millis(ms))
}

/// The newest entry in the event log and the checkpoints; `None` if the space has neither.
pub(crate) fn newest(space: &Path) -> io::Result<Option<Known>> {
    let checkpoints = checkpoints::list(&space.join("checkpoints"))?;
    let checkpoints = checkpoints.into_iter().map(|SavedCheckpoint { position, index, time, .. }| Known {
        what: "newest checkpoint",
        position,
        index,
        time,
    });
    let event_log = event_log::newest(&space.join("trail"))?;
    let event_log =
        event_log.map(|(position, index, time)| Known { what: "event log", position, index, time });
    Ok(checkpoints.chain(event_log).max_by_key(|known| known.position))
}

/// Whether a space has no log files.
pub(crate) fn is_gone(space: &Path) -> bool {
    let files = std::fs::read_dir(space.join("log")).into_iter().flatten().flatten();
    !files.into_iter().any(|file| file.path().extension().is_some_and(|ending| ending == "segment"))
}

/// What is missing from the log although other files contain it, as text; `None` if nothing is missing.
///
/// A damaged log returns `None`: opening it reports the damage.
pub(crate) fn missing(space: &Path, log: Result<Box<dyn View>, Fault>) -> io::Result<Option<String>> {
    let Some(known) = newest(space)? else { return Ok(None) };
    let mut view = match log {
        Err(Fault::Io { source, .. }) if source.kind() == io::ErrorKind::NotFound => None,
        Err(_) => return Ok(None),
        Ok(view) => Some(view),
    };
    let mut reaches = |position: u64| match &mut view {
        Some(view) => view.read(Position(position), 1).map(|read| match read {
            Read::Entries(found) => found.first().map(|found| found.entry.to_vec()),
            Read::Trimmed { .. } => Some(Vec::new()),
        }),
        None => Ok(None),
    };
    match reaches(known.position) {
        Ok(None) => {}
        _ => return Ok(None),
    }
    // The last existing position lies between these two.
    let (mut last, mut beyond) = (0, known.position);
    let mut end = Vec::new();
    while last + 1 < beyond {
        let middle = last + (beyond - last) / 2;
        match reaches(middle) {
            Ok(Some(entry)) => (last, end) = (middle, entry),
            _ => beyond = middle,
        }
    }
    let ends =
        Entry::parse(&end).ok().map(|entry| (entry.header.known.0 + entry.len() as u64, entry.header.time));
    let Known { what, index, time, .. } = known;
    let reached = format!("the {what} reaches index {index} of {}", date(time));
    Ok(Some(match ends {
        Some((at, since)) => {
            format!("the log ends at index {at} of {}, but {reached}; {WHAT_TO_DO}", date(since.0))
        }
        None => format!("the log in {} is missing, but {reached}; {WHAT_TO_DO}", space.join("log").display()),
    }))
}

/// The message for a checkpoint that was made from another log.
pub(crate) fn foreign(saved: &SavedCheckpoint) -> String {
    let SavedCheckpoint { index, time, .. } = saved;
    format!("the checkpoint at index {index} of {} was not made from this log; {WHAT_TO_DO}", date(*time))
}

/// Whether a checkpoint was made from another log (and is not damaged).
pub(crate) fn is_foreign(files: &Files, saved: &SavedCheckpoint) -> bool {
    load(files, saved).is_err_and(|why| why == foreign(saved))
}

/// Loads a checkpoint, or returns why it is invalid.
pub(crate) fn load(files: &Files, saved: &SavedCheckpoint) -> Result<Fold, String> {
    let fold = checkpoints::load(&files.checkpoint_dir(), saved)?;
    let mut log = files.logs.view(&files.log_dir()).map_err(|fault| fault.to_string())?;
    match fits(&fold, saved.position, &mut *log) {
        Ok(false) => Err(foreign(saved)),
        // An unreadable entry here is reported when it is folded.
        _ => Ok(fold),
    }
}

/// Whether a checkpoint was made from this log: its last entry and the next one must name outcomes that it contains.
pub(crate) fn fits(fold: &Fold, position: u64, log: &mut dyn View) -> Result<bool, Fault> {
    for at in [position, position + 1] {
        let Read::Entries(found) = log.read(Position(at), 1)? else { continue };
        let Some(Ok(entry)) = found.first().map(|found| Entry::parse(&found.entry)) else { continue };
        let header = &entry.header;
        let place = (header.epoch, header.seq).cmp(&(fold.epoch(), fold.seq()));
        // A repeat, or an entry of a fenced epoch, proves nothing.
        if at > position && place.is_le() {
            continue;
        }
        if (at == position && place.is_ne()) || !fold.remembers(header.known, header.known_digest) {
            return Ok(false);
        }
    }
    Ok(true)
}
