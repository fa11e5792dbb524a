//! A data directory without a running node: locked against a start, and read as a start would read it.

use super::{List, Listed, Source, SpaceAt, files, now};
use crate::cluster::parts;
use crate::cluster::parts::Store;
use crate::node::{Config, Node, StartError, home, step};
use crate::read::past;
use crate::store::checkpoints;
use crate::store::logs::{Disk, Logs};
use crate::store::redactor::begun;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use synod_core::fold::Fold;
use synod_core::parts::Part;
use synod_log::{Log, Position, Read};

/// Bytes of the log read at once.
const CHUNK: usize = 4 << 20;
/// How long to wait for unfinished redactions.
const PATIENCE: Duration = Duration::from_secs(60);

/// A data directory without a running node. See the [module](self).
pub struct Stopped {
    data: PathBuf,
    list: List,
    /// Kept open, so that they do not change.
    _logs: Vec<Box<dyn Log>>,
    _lock: File,
}

impl Stopped {
    /// Locks the directory; `Locked` if a node uses it.
    pub fn open(data: &Path) -> Result<Stopped, StartError> {
        if let Some(stopped) = Stopped::hold(data, false)? {
            return Ok(stopped);
        }
        // A copy must not contain redacted data, so a node without an API finishes the redactions first.
        finish(data)?;
        let left = || {
            StartError::Fold {
            space: "*".to_owned(),
            what: "a redaction is not applied to the files yet; start the node, wait until `synod status` shows none pending, then back up again".to_owned(),
        }
        };
        Stopped::hold(data, true)?.ok_or_else(left)
    }

    /// Opens the directory; `None` if redactions may have to be finished first.
    fn hold(data: &Path, is_settled: bool) -> Result<Option<Stopped>, StartError> {
        let lock = home::lock(data)?;
        let (mut list, mut logs) = (List { taken: now(), ..List::default() }, Vec::new());
        for name in home::names(&data.join("spaces"))? {
            let dir = data.join("spaces").join(&name);
            let Look { log, at, redacts, parts } = look(&name, &dir)?;
            let begun = begun(&dir).map_err(StartError::io("read", &dir))?;
            if !begun.is_empty() || redacts && !is_settled {
                return Ok(None);
            }
            let files = files::of_space(data, &dir, log.bytes()).map_err(StartError::io("list", &dir))?;
            list.files.extend(files);
            list.files.extend(parts.iter().map(|part| files::of_part(&name, part)));
            list.spaces.push(at);
            list.unconfirmed.extend(data.join("cluster.json").exists().then_some(name));
            logs.push(log);
        }
        list.files.extend(files::of_node(data).map_err(StartError::io("list", data))?);
        Ok(Some(Stopped { data: data.to_owned(), list, _logs: logs, _lock: lock }))
    }
}

impl Source for Stopped {
    type Error = std::io::Error;

    fn list(&mut self, _last: bool) -> std::io::Result<List> {
        Ok(self.list.clone())
    }

    fn read(&mut self, file: &Listed, from: u64) -> std::io::Result<Option<Vec<u8>>> {
        if let Some((space, part)) = files::as_part(&file.path, &file.file) {
            let bytes = std::fs::read(self.data.join(&file.path))?;
            if !part.id.matches(&bytes) {
                let what = format!(
                    "a part of an artefact in space `{space}` is damaged; start the node, then back up again"
                );
                return Err(std::io::Error::other(what));
            }
            return Ok(bytes.get(from as usize..).map(<[u8]>::to_vec));
        }
        files::read(&self.data, &file.path, &file.file, from, file.data.saturating_sub(from))
    }
}

/// Where the log of a space ends.
pub(super) fn end(name: &str, dir: &Path) -> Result<SpaceAt, StartError> {
    look(name, dir).map(|look| look.at)
}

/// The state of a space without a running node.
struct Look {
    log: Box<dyn Log>,
    at: SpaceAt,
    /// There were redactions since the newest checkpoint, which may be unfinished.
    redacts: bool,
    /// The parts of artefacts in files.
    parts: Vec<Part>,
}

/// Opens the log of a space and folds the entries after the newest checkpoint.
fn look(name: &str, dir: &Path) -> Result<Look, StartError> {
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
    let mut fold = past::agreed(fold, dir).map_err(StartError::io("read", dir))?;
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
    parts::dedup(&mut parts);
    Ok(Look { log, at: SpaceAt { space: name.to_owned(), id, index, position, time }, redacts, parts })
}

/// Starts a node to finish pending redactions.
fn finish(data: &Path) -> Result<(), StartError> {
    let node = Node::open(Config::new(data))?;
    let since = Instant::now();
    // The loops list files only after they have taken up the redactions.
    while super::list(&node, None, false).is_ok_and(|list| list.redacting > 0) && since.elapsed() < PATIENCE {
        std::thread::sleep(Duration::from_millis(20));
    }
    Ok(())
}
