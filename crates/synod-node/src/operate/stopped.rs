//! A data directory without a running node: locked against a start, and read as a start would read it.

use crate::common::fault::StartError;
use crate::node::Node;
use crate::node::config::Config;
use crate::space::upkeep::redactor::begun;
use crate::store::copy::files::Listed;
use crate::store::copy::look::{Look, look};
use crate::store::copy::{Left, List, Source, files, now};
use crate::store::home;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use synod_log::Log;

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
            let Look { log, at, redacts, parts } = match look(&name, &dir) {
                Ok(look) => look,
                Err(error) => {
                    list.failed
                        .push(Left { space: name, why: format!("{error}; check it with: synod doctor") });
                    continue;
                }
            };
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
        list.deleted = crate::operate::backup::deleted(data).map_err(StartError::io("read", data))?;
        list.restored_at = crate::store::copy::notes::restored_at(data);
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

/// Starts a node to finish pending redactions.
fn finish(data: &Path) -> Result<(), StartError> {
    let node = Node::open(Config::new(data))?;
    let since = Instant::now();
    // The loops list files only after they have taken up the redactions.
    let redacts = |space: &String| {
        crate::operate::backup::list(&node, Some(space), false, None).is_ok_and(|list| list.redacting > 0)
    };
    while node.spaces().iter().any(redacts) && since.elapsed() < PATIENCE {
        std::thread::sleep(Duration::from_millis(20));
    }
    Ok(())
}
