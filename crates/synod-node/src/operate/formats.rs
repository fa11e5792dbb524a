//! The file formats in a data directory, and the upgrade to those that this binary writes.
//!
//! | data | format is given by | if this binary does not know it |
//! |---|---|---|
//! | files of the log | the version in each header | older: read unchanged, permanently; newer: the node does not start, upgrade synod |
//! | entries | the first byte and the fold version of each | those of releases: read unchanged, permanently; any other: the node does not start |
//! | checkpoints | two magic numbers, in the node's header and in the fold's data | made again from the log |
//! | event log, points | a magic number in each file | removed, then made again from the log |
//!
//! The log is never converted.
//! Everything else is derived from it, so a format that is no longer known only costs the time to make the data again.

use crate::store::checkpoints::SavedCheckpoint;
use crate::store::damage::skips::agreed;
use crate::store::replay::step;
use crate::store::{checkpoints, event_log, versions};
use crate::support::files::with_extension;
use std::collections::BTreeMap;
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};
use synod_core::entry::FORMAT;
use synod_core::fold::{FOLD_VERSION, Fold, Stop, read_entry};
use synod_log::logs::disk::{self, Viewer};
use synod_log::{Position, Read};

/// Bytes of the log read at once.
const CHUNK: usize = 4 << 20;

/// One kind of data in one format.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Form {
    /// The kind of data: `log files`, `entries`, …
    pub what: &'static str,
    /// The name of the format.
    pub form: String,
    /// Whether this binary can read it.
    pub reads: bool,
    /// Whether this binary writes it.
    pub writes: bool,
}

/// The formats in a space's directory, with the number of files in each. Reads headers, one entry per log file, and those since the newest checkpoint.
pub fn look(space: &Path) -> io::Result<BTreeMap<Form, u64>> {
    let mut found = BTreeMap::new();
    let mut note = |what, form: String, reads, writes| {
        *found.entry(Form { what, form, reads, writes }).or_insert(0) += 1;
    };
    let mut firsts = Vec::new();
    for path in with_extension(&space.join("log"), "segment")? {
        let head: [u8; 64] = head(&path)?;
        let version = u32::from_le_bytes(*head[8..].first_chunk().unwrap_or(&[0; 4]));
        // A node that runs alone writes version 1, a member of a cluster version 2; compressed files have version 3.
        let is_known = version <= disk::FORMAT;
        note("log files", format!("disk format {version}"), is_known, is_known);
        firsts.push(u64::from_le_bytes(*head[24..].first_chunk().unwrap_or(&[0; 8])));
    }
    if let Ok(mut viewer) = Viewer::open(space.join("log")) {
        for first in firsts {
            let Ok(Read::Entries(entries)) = viewer.read(Position(first), 1) else { continue };
            let Some(entry) = entries.first().map(|delivered| &delivered.entry) else { continue };
            let (format, fold) = (entry.first().copied().unwrap_or(0), entry.get(2..4).unwrap_or(&[0; 2]));
            let fold = u16::from_le_bytes([fold[0], fold[1]]);
            let writes = (format, fold) == (FORMAT, FOLD_VERSION);
            let reads = read_entry(entry).is_ok();
            note("entries", format!("entry format {format}, fold version {fold}"), reads, writes);
        }
    }
    if let Some(Stop::Newer(fold) | Stop::Unreleased(fold)) = versions::first_stop(space) {
        note("entries", format!("entry format {FORMAT}, fold version {fold}"), false, false);
    }
    for path in with_extension(&space.join("checkpoints"), "checkpoint")? {
        let head: [u8; checkpoints::HEAD + 8] = head(&path)?;
        let (node, fold) = (&head[..8], &head[checkpoints::HEAD..]);
        let known = is_known(node, fold);
        note("checkpoints", format!("{} with {}", word(node), word(fold)), known, known);
    }
    for path in with_extension(&space.join("trail"), "trail")? {
        let mark: [u8; 8] = head(&path)?;
        note("trail", word(&mark), mark == *event_log::MAGIC, mark == *event_log::MAGIC);
    }
    let points = space.join("history");
    if points.exists() {
        let mark: [u8; 8] = head(&points)?;
        note(
            "points",
            word(&mark),
            mark == *crate::store::history::MAGIC,
            mark == *crate::store::history::MAGIC,
        );
    }
    Ok(found)
}

fn is_known(node: &[u8], fold: &[u8]) -> bool {
    node == checkpoints::MAGIC && fold == synod_core::checkpoint::MAGIC
}

/// Upgrades the derived files of a space. Returns a sentence for each change.
pub fn renew(space: &Path) -> io::Result<Vec<String>> {
    let mut done = Vec::new();
    let dir = space.join("checkpoints");
    let mut old = Vec::new();
    for path in with_extension(&dir, "checkpoint")? {
        let head: [u8; checkpoints::HEAD + 8] = head(&path)?;
        if !is_known(&head[..8], &head[checkpoints::HEAD..]) {
            old.push(path);
        }
    }
    if !old.is_empty() {
        let saved = make(space)?;
        done.push(format!("made a new checkpoint from the log, at index {}", saved.index));
        for path in &old {
            std::fs::remove_file(path)?;
        }
        done.push(format!("removed {} checkpoints in an unsupported format", old.len()));
    }
    for (paths, magic, what) in [
        (with_extension(&space.join("trail"), "trail")?, event_log::MAGIC, "the event log"),
        (vec![space.join("history")], crate::store::history::MAGIC, "the points of history"),
    ] {
        let other = |path: &&PathBuf| path.exists() && head::<8>(path).is_ok_and(|mark| mark != *magic);
        if paths.iter().any(|path| other(&path)) {
            // An event log must have no gaps, so all of its files are removed.
            paths.iter().filter(|path| path.exists()).try_for_each(std::fs::remove_file)?;
            done.push(format!(
                "removed {what}, which had an unsupported format; the next start creates it again"
            ));
        }
    }
    Ok(done)
}

/// Folds the log from the newest readable checkpoint to its end and saves a checkpoint there.
fn make(space: &Path) -> io::Result<SavedCheckpoint> {
    let dir = space.join("checkpoints");
    let newest = checkpoints::list(&dir)?.into_iter().rev();
    let base = newest.filter_map(|saved| Some((checkpoints::load(&dir, &saved).ok()?, saved))).next();
    let (mut fold, mut position, mut log_bytes) = match base {
        Some((fold, saved)) => (agreed(fold, space)?, saved.position, saved.log_bytes),
        None => (agreed(Fold::new(), space)?, 0, 0),
    };
    let mut viewer = Viewer::open(space.join("log")).map_err(io::Error::other)?;
    loop {
        let entries = match viewer.read(Position(position + 1), CHUNK).map_err(io::Error::other)? {
            Read::Entries(entries) => entries,
            Read::Trimmed { oldest } => {
                return Err(io::Error::other(format!(
                    "the log starts at position {oldest}, and no checkpoint that this version can read reaches that far; start the node once with the version that wrote it, then with this one"
                )));
            }
        };
        let Some(last) = entries.last().map(|last| last.position.0) else { break };
        for delivered in entries {
            step(&mut fold, &delivered).map_err(io::Error::other)?;
            log_bytes += delivered.entry.len() as u64;
        }
        position = last;
    }
    let saved = SavedCheckpoint { index: fold.index().0, position, time: fold.time().0, log_bytes, bytes: 0 };
    checkpoints::save(&dir, &fold, saved)
}

/// The first bytes of a file, padded with zeros.
fn head<const N: usize>(path: &Path) -> io::Result<[u8; N]> {
    let mut head = Vec::with_capacity(N);
    std::fs::File::open(path)?.take(N as u64).read_to_end(&mut head)?;
    head.resize(N, 0);
    Ok(head.try_into().unwrap_or([0; N]))
}

/// A magic number as text.
fn word(mark: &[u8]) -> String {
    match mark.iter().all(u8::is_ascii_graphic) {
        true => String::from_utf8_lossy(mark).into_owned(),
        false => "no known mark".to_owned(),
    }
}
