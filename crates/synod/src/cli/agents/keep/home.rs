//! The data directory of turns that have an agent's token: it leads to the same node, and has that token in the place of the owner's.
//!
//! A variable would not do: some coding agents do not pass `$SYNOD_TOKEN` on to their tools, and a restarted node may have another port.

use crate::cli::common::exit::Failure;
use crate::cli::common::place::Place;
use crate::cli::common::start;
use rustix::fs::{FlockOperation, flock};
use std::fs::{DirBuilder, File, Permissions};
use std::io;
use std::os::unix::fs::{DirBuilderExt, PermissionsExt, symlink};
use std::path::Path;
use synod_node::node::write_durably;
use tempfile::TempDir;

/// The files that turns share with other clients of the node.
const FILES: [&str; 3] = ["node.json", "repositories.json", "council.key"];
/// The same for folders.
const FOLDERS: [&str; 4] = ["seats", "hooks", "keys", "keep"];

/// Removed when it is dropped.
pub struct Home {
    dir: TempDir,
    token: String,
    /// systemd does not clean up a directory that is locked.
    _lock: File,
}

impl Home {
    /// Creates it for the node of this place.
    pub fn new(place: &Place, token: &str) -> Result<Home, Failure> {
        let (dir, _lock) = create(&place.options.data_dir(), token).map_err(|error| {
            Failure::usage(format!("cannot create a data directory for turns: {error}; check $TMPDIR"))
        })?;
        Ok(Home { dir, token: token.to_owned(), _lock })
    }

    /// The same place with this directory and its token.
    pub fn place(&self, place: &Place) -> Place {
        let mut place = place.clone();
        (place.options.data, place.options.token) = (Some(self.dir.path().into()), Some(self.token.clone()));
        place
    }
}

fn create(data: &Path, token: &str) -> io::Result<(TempDir, File)> {
    let data = std::path::absolute(data)?;
    let dir = tempfile::Builder::new()
        .prefix("synod-turn-")
        .permissions(Permissions::from_mode(0o700))
        .tempdir()?;
    for folder in FOLDERS {
        DirBuilder::new().recursive(true).mode(0o700).create(data.join(folder))?;
    }
    for name in FILES.into_iter().chain(FOLDERS) {
        symlink(data.join(name), dir.path().join(name))?;
    }
    write_durably(&dir.path().join("token"), &[token.as_bytes()], 0o600)?;
    std::fs::write(dir.path().join(start::BORROWED), "")?;
    let lock = File::open(dir.path())?;
    flock(&lock, FlockOperation::LockShared)?;
    Ok((dir, lock))
}
