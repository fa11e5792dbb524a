//! Finds entries that this binary cannot fold, before a start has changed any file.
//!
//! The binary that wrote them can then still open the directory, with all its spaces.

use crate::common::fault::StartError;
use crate::store::uptime::Ran;
use crate::store::{checkpoints, home};
use std::path::Path;
use synod_core::fold::{FOLD_VERSION, Stop, read_entry};
use synod_log::logs::disk::Viewer;
use synod_log::{Position, Read};

/// Bytes of the log read at once.
const CHUNK: usize = 4 << 20;

/// Checks the spaces of a data directory: only the `first` ones, if its last node had this fold version.
pub(crate) fn check(data: &Path, first: usize) -> Result<(), StartError> {
    let spaces = data.join("spaces");
    let is_known = Ran::read(data).is_some_and(|ran| ran.fold_version == u64::from(FOLD_VERSION));
    for space in
        home::names(&spaces).unwrap_or_default().into_iter().take(if is_known { first } else { usize::MAX })
    {
        if let Some(stop) = first_stop(&spaces.join(&space)) {
            return Err(StartError::Fold { space, what: stop.to_string() });
        }
    }
    Ok(())
}

/// Reads the entries that a start would fold, and the last one of its checkpoint. Damage is left to the start, which reports it.
pub(crate) fn first_stop(space: &Path) -> Option<Stop> {
    let newest = checkpoints::list(&space.join("checkpoints")).ok().and_then(|mut all| all.pop());
    let mut from = Position(newest.map_or(1, |saved| saved.position));
    let mut viewer = Viewer::open(space.join("log")).ok()?;
    loop {
        from = match viewer.read(from, CHUNK).ok()? {
            Read::Trimmed { oldest } => oldest,
            Read::Entries(entries) => match entries.iter().find_map(|it| read_entry(&it.entry).err()) {
                None => entries.last()?.position.next(),
                stop => return stop,
            },
        };
    }
}
