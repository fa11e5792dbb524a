//! Copies of a data directory, taken while the node runs: the basis of `synod backup` and `synod restore`.
//!
//! ```text
//!   node:  list ──▶ every file and its valid length          read between two turns of the loop
//!          read ──▶ a piece of a file, or "changed"
//!   copy:  fetch ─▶ only new data ─▶ flush ─▶ backup.json ─▶ overwrite replaced files
//! ```
//!
//! A [`List`] is consistent: it contains checkpoints and event log first, then the log up to its last durable entry, so the log covers everything derived from it.
//! Files are only appended to or replaced as a whole. So a piece that is read later still belongs to the same state, or the file has been replaced and the caller lists again.
//!
//! Invariants:
//! - The manifest names only flushed files.
//! - An interrupted run leaves the previous copy intact.
//! - Files that the copy no longer names are overwritten before they are removed.
//!
//! Modules: `files`: which files belong to a copy; `stopped`: a data directory without a running node; `folder`: the directory of the copy; `restore`: copying back.

mod files;
mod folder;
mod restore;
pub(crate) mod stopped;

pub use crate::submit::backup::hold_redactions;
pub use files::{Listed, of_part};
pub use folder::{Folder, Kept, Manifest};
pub(crate) use restore::note_recovery;
pub use restore::{Restored, restore, restored};
pub use stopped::Stopped;
#[doc(hidden)]
pub use stopped::Stopped as Still;

pub use crate::support::stamp::now_ms as now;

use crate::cluster::parts;
use crate::node::{Fault, Handle, Node, StartError};
use crate::space::shared::Shared;
use crate::support::hex::hex;
use crate::support::random;
use crate::support::task::blocking;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use std::io;
use std::sync::{Arc, LazyLock};
use synod_core::ids::Index;
use synod_core::lineage::Lineage;
use synod_core::rights::Role;

/// Identifies this process: files are known to be append-only just while one node runs.
pub(crate) static LIFE: LazyLock<String> =
    LazyLock::new(|| random::bytes::<8>().map(|bytes| hex(&bytes)).unwrap_or_default());

/// The tag of the machine `space`, which emits the events of redactions.
pub(crate) const SPACE: u8 = 0;

/// The state of a space in a copy.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SpaceAt {
    /// Its name.
    pub space: String,
    /// Its unique ID.
    pub id: String,
    /// The newest durable index.
    pub index: u64,
    /// The log's position of the newest durable entry.
    pub position: u64,
    /// Replicated time of that entry, in milliseconds since 1970.
    pub time: u64,
}

/// Every file of a data directory at one time.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct List {
    /// Identifies the run of the node; empty for a directory without a running node.
    pub life: String,
    /// When it was made, in milliseconds since 1970.
    pub taken: u64,
    /// The state of each space.
    pub spaces: Vec<SpaceAt>,
    /// The files to copy.
    pub files: Vec<Listed>,
    /// Parts of artefacts that the node has lost. A copy that has them keeps them.
    #[serde(default)]
    pub lost: Vec<Listed>,
    /// Redactions that are not yet applied to the files.
    pub redacting: u64,
    /// Changes with every redaction: a copy made before a redaction must be made again.
    pub redacted: u64,
    /// Spaces that may lack acknowledged writes, because this member of a cluster is stopped or has no contact to their leaders.
    #[serde(default)]
    pub unconfirmed: Vec<String>,
}

impl List {
    /// Parses a list as the HTTP API sends it.
    pub fn read(text: &str) -> serde_json::Result<List> {
        serde_json::from_str(text)
    }
}

/// The source of a copy.
pub trait Source {
    /// Why the source cannot be read.
    type Error: From<std::io::Error>;

    /// Lists every file. With `last`, new redactions are delayed briefly, so that the copy can finish.
    fn list(&mut self, last: bool) -> Result<List, Self::Error>;

    /// The copy has finished: redactions continue.
    fn end(&mut self) -> Result<(), Self::Error> {
        Ok(())
    }

    /// Reads at least one byte of a file from an offset on; `None` if the file was replaced.
    fn read(&mut self, file: &Listed, from: u64) -> Result<Option<Vec<u8>>, Self::Error>;
}

/// The last restore of each restored space, by name.
pub fn restores(node: &Node) -> Map<String, Value> {
    let last = |handle: Handle| {
        let last = restored(&handle.shared.dir).pop()?;
        Some((handle.space().to_owned(), serde_json::to_value(last).ok()?))
    };
    node.handles().into_iter().filter_map(last).collect()
}

/// The restores of a space, for its readers.
pub(crate) fn lineage(space: &std::path::Path) -> Lineage {
    let name = |one: &Restored| one.at / 1_000;
    Lineage::new(restored(space).iter().map(|one| (name(one), Index(one.index))).collect())
}

impl Handle {
    /// Which cursors and indexes from before a restore are still valid. Reads a short file.
    pub fn lineage(&self) -> Lineage {
        lineage(&self.shared.dir)
    }
}

/// Locks a data directory until the guard is dropped; `Locked` if a node uses it.
pub fn hold(data: &std::path::Path) -> Result<std::fs::File, StartError> {
    crate::node::home::lock(data)
}

/// Lists the data directory of a running node, or only one of its spaces. Blocks for one turn of each loop.
///
/// A backup needs `with_parts`: it then lists the parts of artefacts as files, on whichever node they are.
pub fn list(node: &Node, only: Option<&str>, with_parts: bool) -> Result<List, Fault> {
    let mut list = List { life: LIFE.clone(), taken: now(), ..List::default() };
    // A copy without a space that is not served could replace one that contains it, so this is an error.
    let lacking = node.cluster().into_iter().flat_map(|cluster| cluster.lacking());
    let not_served: Vec<String> =
        node.not_served().into_iter().map(|(name, _)| name).chain(lacking).collect();
    let wanted = |name: &String| only.is_none_or(|only| only == name);
    for name in not_served.into_iter().chain(node.spaces()).filter(wanted) {
        let is_deleted = || only.is_none() && matches!(node.handle(&name), Err(Fault::NoSpace(_)));
        if is_deleted() {
            continue;
        }
        let handle = node.handle(&name)?;
        let (shared, data) = (handle.shared.clone(), node.data().to_owned());
        let looked = handle.channel.with_state(move |log, fold| {
            // In a cluster, the log is flushed later than answers leave.
            log.sync()?;
            let numbers = &shared.numbers;
            let at = SpaceAt {
                space: shared.name.clone(),
                id: shared.id.get().map(|id| id.to_string()).unwrap_or_default(),
                index: numbers.index.get(),
                position: log.durable().0,
                time: numbers.time.get(),
            };
            let redactions = (numbers.erasures.get(), shared.announced[SPACE as usize].get());
            let needed =
                if with_parts && shared.has_parts() { fold.machines.blob.needed() } else { Vec::new() };
            Ok((files::of_space(&data, &shared.dir, log.bytes()), needed, at, redactions))
        });
        if is_deleted() {
            continue;
        }
        let (files, needed, at, (redacting, redacted)) = looked.map_err(|_| Shared::stopped())?;
        list.files.extend(files.map_err(|error| unreadable(&format!("space `{name}`"), &error))?);
        let (parts, lost) = handle.shared.copyable(needed);
        list.files.extend(parts.iter().map(|part| files::of_part(&name, part)));
        list.lost.extend(lost.iter().map(|part| files::of_part(&name, part)));
        list.spaces.push(at);
        list.redacting += redacting;
        list.redacted += redacted;
    }
    if only.is_none() {
        let files = files::of_node(node.data());
        list.files.extend(files.map_err(|error| unreadable("the data directory", &error))?);
    }
    Ok(list)
}

/// Reads a listed file from an offset on; `None` if the file was replaced.
pub async fn read(
    node: Arc<Node>,
    path: String,
    file: String,
    from: u64,
    max: u64,
) -> io::Result<Option<Vec<u8>>> {
    let Some((space, part)) = files::as_part(&path, &file) else {
        let read = blocking(move || files::read(node.data(), &path, &file, from, max)).await;
        return read.ok_or(io::ErrorKind::Other)?;
    };
    match node.handle(space).map_err(io::Error::other)?.read_part(part).await {
        Ok(mut bytes) => {
            bytes.truncate(from.saturating_add(max) as usize);
            bytes.drain(..bytes.len().min(from as usize));
            Ok(Some(bytes))
        }
        Err(parts::Missing::Lost) => Ok(None),
        Err(unreachable) => Err(io::Error::new(io::ErrorKind::HostUnreachable, unreachable)),
    }
}

fn unreadable(what: &str, error: &std::io::Error) -> Fault {
    Fault::Unavailable(format!("could not list the files of {what}: {error}"))
}

/// Whether the token with this hash may make a copy. That requires an admin of all spaces, because a copy contains every space and the owner's token.
pub fn allows(node: &Node, token: &[u8; 32]) -> bool {
    node.handles().iter().all(|handle| {
        let rights = handle.shared.rights();
        rights.of_token(token, now()).is_some_and(|who| who.role == Role::Admin && who.prefixes.is_empty())
    })
}
