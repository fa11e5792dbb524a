//! The spaces that a member has had, so that it never takes a lost one for a new one.
//!
//! ```text
//!   SPACE/cluster              where the log was when the group began, and the generation of the space
//!   DATA/cluster-spaces/NAME   the generation; outside of the space, so that it survives the loss of that folder
//! ```

use crate::cluster::net::link::Origin;
use crate::support::files::{create_private_dir, entries, found, sync_dir, write_durably};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::path::Path;

pub const FOLDER: &str = "cluster-spaces";
pub const FILE: &str = "cluster";

/// The file `SPACE/cluster`.
#[derive(Serialize, Deserialize)]
pub struct Begun {
    /// The last position of the log before the group began.
    pub base: u64,
    /// Whether this node began the group; others wait for its messages.
    pub founder: bool,
    /// How many spaces of this name were deleted before.
    #[serde(default)]
    pub generation: u64,
}

impl Begun {
    pub fn read(space: &Path) -> io::Result<Option<Begun>> {
        found(fs::read(space.join(FILE)))?.map(|text| Ok(serde_json::from_slice(&text)?)).transpose()
    }

    pub fn write(&self, space: &Path) -> io::Result<()> {
        write_durably(&space.join(FILE), &[&serde_json::to_vec(self)?], 0o600)
    }

    pub fn origin(&self) -> Origin {
        Origin { base: self.base, generation: self.generation }
    }
}

/// The generation of each space that this member has or has had.
pub fn read(data: &Path) -> io::Result<BTreeMap<String, u64>> {
    let mut held = BTreeMap::new();
    for space in entries(&data.join("spaces"))? {
        let begun = Begun::read(&space.path()).ok().flatten();
        held.extend(space.file_name().into_string().ok().zip(begun.map(|begun| begun.generation)));
    }
    for note in entries(&data.join(FOLDER))? {
        let name = note.file_name().into_string().ok();
        if let Some(space) = name.as_deref().and_then(|name| name.strip_suffix(".held")) {
            held.entry(space.to_owned()).or_insert(fs::read_to_string(note.path())?.parse().unwrap_or(0));
        }
    }
    Ok(held)
}

/// Notes that this member has a space.
pub fn note(data: &Path, space: &str, generation: u64) -> io::Result<()> {
    let path = data.join(FOLDER).join(format!("{space}.held"));
    if path.exists() {
        return Ok(());
    }
    create_private_dir(&data.join(FOLDER))?;
    write_durably(&path, &[generation.to_string().as_bytes()], 0o600)
}

/// Notes that a space was deleted on purpose.
pub fn forget(data: &Path, space: &str) -> io::Result<()> {
    let removed = found(fs::remove_file(data.join(FOLDER).join(format!("{space}.held"))))?;
    removed.map_or(Ok(()), |()| sync_dir(&data.join(FOLDER)))
}
