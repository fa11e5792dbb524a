//! Fetches the entries that a returning member has missed from the log of its leader.
//!
//! ```text
//!   running:     DATA/renewals/NAME/missed, a log of its own ─▶ …/cluster ─▶ …/journal.seed ─▶ the node restarts
//!   next start:  the entries are appended to the log of the space ─▶ the seed moves there ─▶ they are folded as any others
//! ```
//!
//! The log of a space has only committed entries, at the same positions on every member.
//! The leader may have removed payloads from them; the member folds on to a state that does not need those.

use super::copying::Remote;
use crate::cluster::SEED;
use crate::cluster::groups::known::Begun;
use crate::store::copy::Source;
use crate::store::damage::consistency;
use crate::store::logs::Logs;
use crate::support::files::{sync_dir, wipe_all, write_durably};
use std::io;
use std::path::Path;
use std::time::{Duration, Instant};
use synod_core::codec::Reader;
use synod_log::{Class, DiskLog, Log, Options, Position, Read};

const FOLDER: &str = "missed";
/// A fetch that took longer is brought up to date, at most [`ROUNDS`] times.
const RECENT: Duration = Duration::from_secs(3);
const ROUNDS: usize = 10;

/// The positions and entries in an answer of the leader.
fn entries(piece: &[u8]) -> impl Iterator<Item = (u64, &[u8])> {
    let mut from = Reader::new(piece);
    (from.varint().unwrap_or_default()..).zip(std::iter::from_fn(move || from.bytes().ok()))
}

fn open(dir: &Path) -> io::Result<DiskLog> {
    let options =
        Options { entry_max: 2 * Options::default().entry_max, segment_max: 8 << 20, ..Options::default() };
    DiskLog::open(dir.join(FOLDER), options).map_err(io::Error::other)
}

/// Fetches what the space in `own` lacks into `dir`. False if the leader does not have that, so that all must be copied.
pub(super) fn fetch(leader: &mut Remote, name: &str, own: &Path, dir: &Path) -> io::Result<bool> {
    // The event log is never ahead of the log, and seldom far behind.
    let Some((begun, known)) = Begun::read(own)?.zip(consistency::newest(own)?) else { return Ok(false) };
    let mut log = open(dir)?;
    let mut reached = match log.read(log.tail(), 1).map_err(io::Error::other)? {
        Read::Entries(last) => last.first().and_then(|it| Some(entries(&it.entry).last()?.0)),
        Read::Trimmed { .. } => None,
    }
    .unwrap_or(known.position);
    for _ in 0..ROUNDS {
        let since = Instant::now();
        let end = leader.list(false)?.spaces.first().map_or(0, |at| at.position);
        while reached < end {
            let path = format!("/peer/log/{name}/{}/{}/{end}", begun.generation, reached + 1);
            let piece = leader.optional(&path)?.unwrap_or_default();
            let Some((last, _)) = entries(&piece).last() else {
                drop(log);
                return wipe_all(&dir.join(FOLDER)).map(|()| false);
            };
            append(&mut log, piece).and_then(|()| log.sync()).map_err(io::Error::other)?;
            reached = last;
        }
        if since.elapsed() < RECENT {
            break;
        }
    }
    let seed = leader.request(&format!("/peer/seed/{name}/{reached}"), None)?;
    log.close().map_err(io::Error::other)?;
    Begun { founder: false, ..begun }.write(dir)?;
    write_durably(&dir.join(SEED), &[&seed], 0o600).map(|()| true)
}

fn append(log: &mut dyn Log, entry: Vec<u8>) -> Result<(), synod_log::Fault> {
    log.append(entry, Class::Reserved).map(|_| drop(log.deliver()))
}

/// Appends what was fetched to the log of the space. It may be interrupted anywhere.
pub(super) fn adopt(dir: &Path, space: &Path, logs: &dyn Logs) -> io::Result<()> {
    let Some((begun, _)) =
        Begun::read(dir)?.zip(Begun::read(space)?).filter(|(new, own)| new.generation == own.generation)
    else {
        return Ok(());
    };
    let (mut fetched, mut log) = (open(dir)?, logs.open(&space.join("log")).map_err(io::Error::other)?);
    if copy(&mut fetched, &mut *log).map_err(io::Error::other)? {
        begun.write(space)?;
        std::fs::rename(dir.join(SEED), space.join(SEED))?;
    }
    sync_dir(space)
}

/// False if the entries do not continue the log.
fn copy(fetched: &mut DiskLog, log: &mut dyn Log) -> Result<bool, synod_log::Fault> {
    log.share()?;
    for nth in 1..=fetched.tail().0 {
        let Read::Entries(pieces) = fetched.read(Position(nth), 1)? else { return Ok(false) };
        for (position, entry) in pieces.iter().flat_map(|piece| entries(&piece.entry)) {
            match position.saturating_sub(log.tail().0) {
                0 => {}
                1 => append(log, entry.to_vec())?,
                _ => return Ok(false),
            }
        }
        log.sync()?;
    }
    log.close().map(|()| true)
}
