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
//! Modules: `files`: which files belong to a copy; `look`: where a stopped log ends; `folder`: the directory of the copy; `bucket`: the same in object storage; `restore`: copying back.

mod bucket;
pub(crate) mod files;
pub(crate) mod folder;
pub(crate) mod look;
pub(crate) mod restore;

pub use crate::operate::backup::{allows, list, read, restores};
pub use crate::operate::stopped::Stopped;
#[doc(hidden)]
pub use crate::operate::stopped::Stopped as Still;
pub use crate::submit::backup::hold_redactions;
pub use bucket::{Bucket, Objects, Write};
pub use files::{Listed, as_part, of_part};
pub use folder::{Folder, Kept, MANIFEST, Manifest};
pub use restore::{Restored, restore, restored};

pub use crate::support::stamp::now_ms as now;

use crate::common::fault::StartError;
use crate::support::random;
use serde::{Deserialize, Serialize};
use std::sync::LazyLock;
use synod_core::ids::Index;
use synod_core::lineage::Lineage;
use synod_core::vote::hex;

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

/// The restores of a space, for its readers.
pub(crate) fn lineage(space: &std::path::Path) -> Lineage {
    let name = |one: &Restored| one.at / 1_000;
    Lineage::new(restored(space).iter().map(|one| (name(one), Index(one.index))).collect())
}

/// Locks a data directory until the guard is dropped; `Locked` if a node uses it.
pub fn hold(data: &std::path::Path) -> Result<std::fs::File, StartError> {
    super::home::lock(data)
}
