//! Finds out where the log of a stopped space ends, and what belongs to a copy of it.

use crate::common::fault::StartError;
use crate::store::checkpoints;
use crate::store::copy::SpaceAt;
use crate::store::logs::{Disk, Logs};
use crate::store::parts::Store;
use crate::store::replay::step;
use std::path::Path;
use synod_core::fold::Fold;
use synod_core::parts::Part;
use synod_log::Log;
use synod_log::Position;
use synod_log::Read;

/// Bytes of the log read at once.
const CHUNK: usize = 4 << 20;

/// The state of a space without a running node.
pub(crate) struct Look {
    pub(crate) log: Box<dyn Log>,
    pub(crate) at: SpaceAt,
    /// There were redactions since the newest checkpoint, which may be unfinished.
    pub(crate) redacts: bool,
    /// The parts of artefacts in files.
    pub(crate) parts: Vec<Part>,
}

/// Opens the log of a space and folds the entries after the newest checkpoint.
pub(crate) fn look(name: &str, dir: &Path) -> Result<Look, StartError> {
    let no = |what: String| StartError::Fold { space: name.to_owned(), what };
    let fault = |source| StartError::Log { space: name.to_owned(), source };
    let has_log = std::fs::read_dir(dir.join("log")).is_ok_and(|mut files| files.next().is_some());
    if !has_log {
        return Err(no("its log is missing; run `synod doctor`".to_owned()));
    }
    let mut log = Disk::default().open(&dir.join("log")).map_err(fault)?;
    log.idle().map_err(fault)?;
    let folder = dir.join("checkpoints");
    let checkpoints = checkpoints::list(&folder).map_err(StartError::io("read", &folder))?;
    let (tail, oldest) = (log.tail().0, log.oldest().0);
    let usable =
        checkpoints.iter().rev().filter(|saved| saved.position <= tail && saved.position + 1 >= oldest);
    let base =
        usable.filter_map(|saved| Some((saved.position, checkpoints::load(&folder, saved).ok()?))).next();
    let (mut position, fold) = base.unwrap_or_else(|| (0, Fold::new()));
    let mut fold = crate::store::damage::skips::agreed(fold, dir).map_err(StartError::io("read", dir))?;
    let mut redacts = false;
    while position < tail {
        let Read::Entries(entries) = log.read(Position(position + 1), CHUNK).map_err(fault)? else {
            return Err(no(format!(
                "the log starts at position {oldest}, and no checkpoint reaches that far"
            )));
        };
        for delivered in entries {
            step(&mut fold, &delivered).map_err(no)?;
            redacts |= !fold.effects().erased().is_empty();
            position = delivered.position.0;
        }
    }
    let id = fold.about().map(|about| about.id.to_string()).unwrap_or_default();
    let (index, time) = (fold.index().0, fold.time().0);
    let stored = Store::new(dir).list().map_err(StartError::io("list", dir))?;
    let (mut parts, elsewhere): (Vec<Part>, _) =
        fold.machines.blob.needed().into_iter().partition(|part| stored.contains(&part.id));
    if !elsewhere.is_empty() && dir.join("cluster").exists() && fold.settings().rules().marks_redacted_parts()
    {
        let count = elsewhere.len();
        return Err(no(format!(
            "{count} parts of artefacts are on other machines; start the node, which fetches them for the backup"
        )));
    }
    crate::store::parts::dedup(&mut parts);
    let restores = super::restores_of(dir);
    let at = SpaceAt { space: name.to_owned(), id, index, position, time, restores, taken: None };
    Ok(Look { log, at, redacts, parts })
}

/// Where the log of a space ends.
pub(crate) fn end(name: &str, dir: &Path) -> Result<SpaceAt, StartError> {
    look(name, dir).map(|look| look.at)
}
