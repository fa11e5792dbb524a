//! Copies of a data directory, taken while the node runs: the basis of `synod backup` and `synod restore`.
//!
//! ```text
//!   node:  list ──▶ every file and its valid length          read between two turns of the loop
//!          read ──▶ a piece of a file, or "changed"
//!   copy:  fetch ─▶ only new data ─▶ check ─▶ flush ─▶ backup.json ─▶ overwrite replaced files
//! ```
//!
//! A [`List`] is consistent: it contains checkpoints and event log first, then the log up to its last durable entry, so the log covers everything derived from it.
//! Files are only appended to or replaced as a whole. So a piece that is read later still belongs to the same state, or the file has been replaced and the caller lists again.
//!
//! Invariants:
//! - The manifest names only files that are flushed, and that have matched their own checksums.
//! - An interrupted run leaves the previous copy intact.
//! - Files that the copy no longer names are overwritten before they are removed.
//!
//! Modules: `files`: which files belong to a copy; `look`: where a stopped log ends; `notes`: what a node remembers for its backups;
//! `copier`: one round, with `check` and `manifest`; `folder` and `bucket`: its places; `restore`: copying back.

mod bucket;
mod check;
mod copier;
pub(crate) mod files;
mod folder;
pub(crate) mod look;
mod manifest;
pub(crate) mod notes;
pub(crate) mod restore;

pub use crate::operate::backup::{allows, list, read, restores};
pub use crate::operate::stopped::Stopped;
pub use crate::submit::backup::hold_redactions;
pub use bucket::{Bucket, Objects, Write};
pub use copier::{Copier, Place};
pub use files::{Listed, as_part, of_part};
pub use folder::Folder;
pub use manifest::{Kept, MANIFEST, Manifest};
pub use notes::{backed_up, mark_of, note_backup};
pub use restore::{Restored, Stored, restored};

pub use crate::support::stamp::now_ms as now;

use crate::common::fault::StartError;
use crate::support::random;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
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
    /// The second and the index of each restore, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub restores: Vec<(u64, u64)>,
    /// When it was copied, if that was before the others, in milliseconds since 1970.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub taken: Option<u64>,
}

/// A space that cannot be copied.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Left {
    /// Its name.
    pub space: String,
    /// Why, and what to do.
    pub why: String,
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
    /// Spaces whose files cannot be listed.
    #[serde(default)]
    pub failed: Vec<Left>,
    /// The IDs of deleted spaces, or the [marks](mark_of) of their names.
    #[serde(default)]
    pub deleted: BTreeSet<String>,
    /// When the data directory was made from a backup, or 0. It tells a node from its restored copies.
    #[serde(default)]
    pub restored_at: u64,
    /// With this, a later list can be limited to what has changed. Empty if the node offers none.
    #[serde(default)]
    pub cursor: String,
    /// Whether it has only the spaces that have changed since a cursor, and no `deleted`.
    #[serde(default)]
    pub is_partial: bool,
}

impl List {
    /// Parses a list as the HTTP API sends it.
    pub fn read(text: &str) -> serde_json::Result<List> {
        serde_json::from_str(text)
    }

    fn has_deleted(&self, space: &SpaceAt) -> bool {
        self.deleted.contains(&space.id) || self.deleted.contains(&mark_of(&space.space))
    }

    /// Takes a later list, which may be partial. Returns whether any file may have changed.
    pub fn update(&mut self, mut later: List) -> bool {
        let is_of_node = |file: &&Listed| files::space_of(&file.path).is_none();
        let of_node = self.files.iter().rev().take_while(is_of_node);
        if later.is_partial && later.failed == self.failed && of_node.eq(later.files.iter().rev()) {
            (self.taken, self.cursor) = (later.taken, later.cursor);
            return false;
        }
        if later.is_partial {
            let failed = later.failed.iter().map(|it| it.space.clone());
            let changed: BTreeSet<String> =
                later.spaces.iter().map(|at| at.space.clone()).chain(failed).collect();
            let stays =
                |file: &Listed| files::space_of(&file.path).is_some_and(|space| !changed.contains(space));
            later.files.splice(..0, self.files.drain(..).filter(stays));
            later.lost.extend(self.lost.drain(..).filter(stays));
            later.spaces.extend(self.spaces.drain(..).filter(|at| !changed.contains(&at.space)));
            later.spaces.sort_by(|one, other| one.space.cmp(&other.space));
            (later.deleted, later.is_partial) = (std::mem::take(&mut self.deleted), false);
        }
        *self = later;
        true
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

    /// Whether damaged files are refused.
    fn is_checked(&self) -> bool {
        true
    }

    /// Reads at least one byte of a file from an offset on; `None` if the file was replaced.
    fn read(&mut self, file: &Listed, from: u64) -> Result<Option<Vec<u8>>, Self::Error>;
}

/// The restores of a space, for its readers.
pub(crate) fn lineage(space: &std::path::Path) -> Lineage {
    Lineage::new(restores_of(space).into_iter().map(|(second, index)| (second, Index(index))).collect())
}

/// The same for its backups.
pub(crate) fn restores_of(space: &std::path::Path) -> Vec<(u64, u64)> {
    restored(space).iter().map(|one| (one.at / 1_000, one.index)).collect()
}

/// Locks a data directory until the guard is dropped; `Locked` if a node uses it.
pub fn hold(data: &std::path::Path) -> Result<std::fs::File, StartError> {
    super::home::lock(data)
}
