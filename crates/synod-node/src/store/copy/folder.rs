//! The directory that contains a copy.
//!
//! ```text
//!   DIR/lock           locked by the running backup
//!   DIR/backup.json    the manifest: the number and hash of each file of the data directory
//!   DIR/files/N        the files, each under its own number, mode 0600
//! ```
//!
//! A file that was appended to is extended here, beyond the length in the previous manifest; a replaced file gets a new number.
//! So the previous manifest stays valid until the new one replaces it atomically at the end.

use super::manifest::FILES;
use super::{Kept, MANIFEST, Manifest, Place};
use crate::support::files::{
    LOST_AND_FOUND, create_private_dir, entries, found, sync_dir, wipe, write_durably,
};
use blake3::Hasher;
use rustix::fs::{FlockOperation, flock};
use std::collections::{HashMap, HashSet};
use std::fs::{self, File, OpenOptions};
use std::io::{self, Read};
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

/// Runs of zeros of this length are not written; they read as zeros anyway.
const HOLE: usize = 64 << 10;

/// The directory of a copy, locked by this process.
pub struct Folder {
    dir: PathBuf,
    /// By number and length: the files that this process has written or compared, with the hash states of those that may grow.
    whole: HashMap<(u64, u64), Option<Box<Hasher>>>,
    /// The highest number of a file.
    last: u64,
    _lock: File,
}

impl Folder {
    /// Opens a directory for copies and creates it if necessary. Fails if it contains anything else.
    pub fn open(dir: &Path) -> io::Result<Folder> {
        create_private_dir(dir)?;
        let own = ["lock", "files", "backup.unfinished", LOST_AND_FOUND];
        let mut names = entries(dir)?.into_iter().map(|entry| entry.file_name());
        if !dir.join(MANIFEST).exists()
            && let Some(name) = names.find(|name| !own.iter().any(|own| own == name))
        {
            return Err(io::Error::other(format!(
                "{} contains `{}`, which is not part of a backup; choose an empty folder",
                dir.display(),
                name.display()
            )));
        }
        create_private_dir(&dir.join(FILES))?;
        let file =
            OpenOptions::new().create(true).truncate(false).write(true).mode(0o600).open(dir.join("lock"))?;
        let _lock = lock(file, FlockOperation::NonBlockingLockExclusive, dir)?;
        let names = entries(&dir.join(FILES))?.into_iter().map(|entry| entry.file_name());
        let numbers = names.filter_map(|name| name.to_str()?.parse().ok());
        // The file with the highest number of the manifest may be lost.
        let named = Manifest::read(dir).into_iter().flatten().flat_map(|it| it.files).map(|kept| kept.stored);
        Ok(Folder {
            dir: dir.to_owned(),
            whole: HashMap::new(),
            last: numbers.chain(named).max().unwrap_or(0),
            _lock,
        })
    }

    fn stored(&self, number: u64) -> PathBuf {
        self.dir.join(FILES).join(number.to_string())
    }

    fn note(&mut self, kept: &Kept, hasher: Hasher) {
        self.whole.insert((kept.stored, kept.listed.data), kept.listed.grows().then(|| Box::new(hasher)));
    }
}

impl Place for Folder {
    fn name(&self) -> String {
        self.dir.display().to_string()
    }

    fn get(&mut self, name: &str) -> io::Result<Option<Vec<u8>>> {
        found(fs::read(self.dir.join(name)))
    }

    fn survey(&mut self, _: bool) -> io::Result<()> {
        self.whole.clear();
        create_private_dir(&self.dir.join(FILES))
    }

    fn has(&mut self, kept: &mut Kept) -> io::Result<bool> {
        if self.whole.contains_key(&(kept.stored, kept.listed.data)) {
            return Ok(true);
        }
        let mut hasher = Hasher::new();
        let read = File::open(self.stored(kept.stored))
            .and_then(|file| hasher.update_reader(file.take(kept.listed.data)).map(drop));
        let is_whole = read.is_ok() && *hasher.finalize().to_hex() == *kept.blake3;
        if is_whole {
            self.note(kept, hasher);
        }
        Ok(is_whole)
    }

    fn resumes_at(&self, kept: &Kept, _: u64) -> u64 {
        kept.listed.data
    }

    fn store(&mut self, new: &mut Kept, before: Option<&Kept>, bytes: &[u8]) -> io::Result<u64> {
        let at = new.listed.data - bytes.len() as u64;
        let (stored, mut hasher) = match before {
            None => (self.last + 1, Hasher::new()),
            Some(kept) => {
                let hasher = self.whole.get(&(kept.stored, at)).cloned().flatten();
                (
                    kept.stored,
                    *hasher.ok_or_else(|| io::Error::other("the beginning of a file was not checked"))?,
                )
            }
        };
        self.last = self.last.max(stored);
        let file = OpenOptions::new()
            .create(true)
            .truncate(false)
            .write(true)
            .mode(0o600)
            .open(self.stored(stored))?;
        // An interrupted run may have written beyond the length in the manifest.
        file.set_len(at)?;
        write_sparse(&file, bytes, at)?;
        file.set_len(new.listed.data)?;
        file.sync_all()?;
        (new.stored, new.blake3) = (stored, hasher.update(bytes).finalize().to_hex().to_string());
        self.note(new, hasher);
        Ok(bytes.len() as u64)
    }

    fn replace(&mut self, text: &[u8]) -> io::Result<bool> {
        sync_dir(&self.dir.join(FILES))?;
        write_durably(&self.dir.join(MANIFEST), &[text], 0o600).map(|()| true)
    }

    fn sweep(&mut self, manifest: &Manifest) -> io::Result<()> {
        let sizes: HashSet<_> = manifest.files.iter().map(|kept| (kept.stored, kept.listed.data)).collect();
        self.whole.retain(|key, _| sizes.contains(key));
        let objects = manifest.files.iter().flat_map(Kept::objects);
        let named: HashSet<PathBuf> = objects.map(|object| self.dir.join(object.name)).collect();
        let mut paths = entries(&self.dir.join(FILES))?.into_iter().map(|entry| entry.path());
        paths.try_for_each(|path| if named.contains(&path) || path.is_dir() { Ok(()) } else { wipe(&path) })
    }
}

/// Keeps backups out of the directory of a copy, which may be read-only.
pub(super) fn share(dir: &Path) -> io::Result<Option<File>> {
    let file = found(File::open(dir.join("lock")))?;
    file.map(|file| lock(file, FlockOperation::NonBlockingLockShared, dir)).transpose()
}

fn lock(file: File, how: FlockOperation, dir: &Path) -> io::Result<File> {
    flock(&file, how).map(|()| file).map_err(|_| {
        io::Error::other(format!(
            "{} is in use by another backup or restore; wait for it, or stop it if it is a backup with --follow",
            dir.display()
        ))
    })
}

/// Writes bytes as a sparse file: long runs of zeros are left out.
pub(super) fn write_sparse(file: &File, bytes: &[u8], at: u64) -> io::Result<()> {
    for (nth, part) in bytes.chunks(HOLE).enumerate() {
        if part.iter().any(|byte| *byte != 0) {
            file.write_all_at(part, at + (nth * HOLE) as u64)?;
        }
    }
    Ok(())
}
