//! Maps the repositories on this machine to spaces.
//!
//! A space is named after its repository's directory, and unrelated repositories may have the same directory name.
//! So `DATA/repositories.json` records which repository has which space.
//! The first one gets the plain name, the next one a suffix: `api`, `api-3f2a9c`.
//! Clones with the same `origin` share a space, and so do all worktrees.
//! A repository that was moved is recognised by its inode.

use super::{Repository, SPACE_MAX, resolve};
use rustix::fs::{FlockOperation, flock};
use serde::{Deserialize, Serialize};
use std::fs::{self, DirBuilder, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

const FILE: &str = "repositories.json";
/// The length of the suffix that separates repositories with the same name, including the dash.
const MARK: usize = 7;

#[derive(Clone, Debug, Deserialize, Serialize)]
struct Known {
    space: String,
    /// Git's directory, shared by all worktrees.
    git: PathBuf,
    /// Its device and inode.
    id: Option<(u64, u64)>,
    origin: Option<String>,
}

impl Repository {
    /// Returns the space of this repository, which no unrelated repository has. The choice is recorded in `data`, the node's data directory.
    pub fn space_in(&self, data: &Path) -> String {
        // A council has one space.
        if data.join("council.key").exists() {
            return "default".to_owned();
        }
        let path = data.join(FILE);
        if let Some(known) =
            read(&path).iter().find(|known| known.git == self.common && known.id == self.id())
        {
            return known.space.clone();
        }
        // If nothing can be recorded, use the plain name.
        self.claim(data, &path).unwrap_or_else(|_| self.space())
    }

    fn id(&self) -> Option<(u64, u64)> {
        fs::metadata(&self.common).ok().map(|meta| (meta.dev(), meta.ino()))
    }

    fn claim(&self, data: &Path, path: &Path) -> io::Result<String> {
        DirBuilder::new().recursive(true).mode(0o700).create(data)?;
        let private =
            |path: &Path| OpenOptions::new().write(true).create(true).truncate(true).mode(0o600).open(path);
        let turn = private(&path.with_extension("lock"))?;
        flock(&turn, FlockOperation::LockExclusive)?;
        let mut all = read(path);
        let mut own = Known {
            space: String::new(),
            git: resolve(&self.common, 0),
            id: self.id(),
            origin: self.origin(),
        };
        own.space = choose(&all, &own, &self.space());
        let space = own.space.clone();
        all.retain(|known| known.git != own.git);
        all.push(own);
        let new = path.with_extension("new");
        let _ = fs::remove_file(&new);
        let mut file = private(&new)?;
        file.write_all(&serde_json::to_vec_pretty(&all)?)?;
        // An empty file after a power failure would assign the spaces again.
        file.sync_all()?;
        fs::rename(&new, path)?;
        Ok(space)
    }
}

fn read(path: &Path) -> Vec<Known> {
    fs::read(path).ok().and_then(|text| serde_json::from_slice(&text).ok()).unwrap_or_default()
}

/// Chooses the space of a repository that has no up-to-date record.
fn choose(all: &[Known], own: &Known, plain: &str) -> String {
    let is_same = |known: &&Known| {
        let moved = known.id.is_some() && known.id == own.id && !known.git.exists();
        known.git == own.git || moved || known.origin.is_some() && known.origin == own.origin
    };
    let named = |known: &&Known| known.space == plain || known.space.starts_with(&format!("{plain}-"));
    if let Some(known) = all.iter().filter(is_same).find(named) {
        return known.space.clone();
    }
    if all.iter().all(|known| known.space != plain) {
        return plain.to_owned();
    }
    let who = own.origin.clone().unwrap_or_else(|| own.git.to_string_lossy().into_owned());
    let begin: String = plain.chars().take(SPACE_MAX - MARK).collect();
    format!("{begin}-{}", &blake3::hash(who.as_bytes()).to_hex()[..MARK - 1])
}
