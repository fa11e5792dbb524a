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

use super::{List, Source, SpaceAt};
use crate::store::copy::files::Listed;
use crate::support::files::{create_private_dir, found, sync_dir, wipe, write_durably};
use blake3::Hasher;
use serde::{Deserialize, Serialize};
use std::collections::{HashMap, HashSet};
use std::fs::{self, File, OpenOptions};
use std::io::{self, Read};
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

/// The manifest's name.
pub const MANIFEST: &str = "backup.json";
/// The newest manifest format that this build reads.
const FORMAT: u32 = 1;
/// Runs of zeros of this length are not written; they read as zeros anyway.
const HOLE: usize = 64 << 10;

/// A file in the copy.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Kept {
    /// Its description when it was copied.
    #[serde(flatten)]
    pub listed: Listed,
    /// The BLAKE3 hash of its valid data, in hexadecimal.
    pub blake3: String,
    /// Its number in the copy.
    pub stored: u64,
    /// The run of the node in which it was last listed.
    pub(super) life: String,
    /// In a bucket, instead of hash and number: the hash and the length of each of its objects.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub pieces: Vec<(String, u64)>,
}

impl Kept {
    /// Whether a file has only been appended to since this copy.
    pub(super) fn begins(&self, listed: &Listed, life: &str) -> bool {
        let same = (&*self.life, &self.listed.file) == (life, &listed.file);
        same && !life.is_empty() && listed.grows() && self.listed.data <= listed.data
    }
}

/// The content of a copy.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Manifest {
    /// The format of this file.
    format: u32,
    /// The version of synod that wrote it.
    version: String,
    /// The source: a data directory or an address.
    pub from: String,
    /// When the copy was taken, in milliseconds since 1970.
    pub taken: u64,
    /// The state of each space.
    pub spaces: Vec<SpaceAt>,
    /// Every file.
    pub files: Vec<Kept>,
    /// The number of parts of artefacts that were lost before they were copied.
    #[serde(default)]
    pub lacking: usize,
}

impl Manifest {
    /// The manifest in `dir`; `None` if no copy was finished there.
    pub fn read(dir: &Path) -> io::Result<Option<Manifest>> {
        let path = dir.join(MANIFEST);
        found(fs::read(&path))?.map(|text| Manifest::parse(&text, &path)).transpose()
    }

    pub(super) fn parse(text: &[u8], path: &Path) -> io::Result<Manifest> {
        let wrong = |why: String| {
            io::Error::other(format!("{} is not a valid backup manifest: {why}", path.display()))
        };
        #[derive(Deserialize)]
        struct Form {
            format: u32,
        }
        let form: Form = serde_json::from_slice(text).map_err(|error| wrong(error.to_string()))?;
        if form.format > FORMAT {
            return Err(io::Error::other(format!(
                "{} has format {}, this version reads up to {FORMAT}; use a newer synod",
                path.display(),
                form.format
            )));
        }
        let manifest: Manifest = serde_json::from_slice(text).map_err(|error| wrong(error.to_string()))?;
        match manifest.files.iter().find(|kept| !super::files::is_plain(&kept.listed.path)) {
            Some(kept) => Err(wrong(format!("`{}` is outside of a data directory", kept.listed.path))),
            None => Ok(manifest),
        }
    }

    /// The manifest for the copies of a list. It keeps the known copies of parts that the node has lost.
    pub(super) fn of(
        list: &List,
        from: &str,
        mut files: Vec<Kept>,
        known: &HashMap<String, Kept>,
    ) -> Manifest {
        let copies = files.len();
        files.extend(list.lost.iter().filter_map(|part| known.get(&part.path)).cloned());
        Manifest {
            lacking: copies + list.lost.len() - files.len(),
            format: FORMAT,
            version: env!("CARGO_PKG_VERSION").to_owned(),
            from: from.to_owned(),
            taken: list.taken,
            spaces: list.spaces.clone(),
            files,
        }
    }

    /// Why this list does not continue the existing copy, if so: replacing the copy would lose data.
    pub fn objection(&self, list: &List) -> Option<String> {
        self.spaces.iter().find_map(|kept| {
            let SpaceAt { space, id, index, .. } = kept;
            match list.spaces.iter().find(|now| now.space == *space) {
                None => Some(format!("space `{space}` of the backup is missing on the node")),
                Some(now) if now.id != *id => {
                    Some(format!("space `{space}` of the backup and of the node have different IDs"))
                }
                Some(now) if now.index < *index => Some(format!(
                    "space `{space}` is at index {index} in the backup, but only at {} on the node",
                    now.index
                )),
                Some(_) => None,
            }
        })
    }

    /// Total size of the valid data of all files, in bytes.
    pub fn bytes(&self) -> u64 {
        self.files.iter().map(|kept| kept.listed.data).sum()
    }
}

/// The directory of a copy, locked by this process.
pub struct Folder {
    dir: PathBuf,
    /// The existing copy, if one was ever finished.
    pub manifest: Option<Manifest>,
    /// The newest file for each path, including files that no manifest names yet.
    known: HashMap<String, Kept>,
    /// Hash states of files that may grow, by number.
    hashers: HashMap<u64, Hasher>,
    /// Files whose content was compared with its hash by this process, by number.
    checked: HashSet<u64>,
    /// The number of the next file.
    next: u64,
    _lock: File,
}

impl Folder {
    /// Opens a directory for copies and creates it if necessary. Fails if it contains anything else.
    pub fn open(dir: &Path) -> io::Result<Folder> {
        create_private_dir(dir)?;
        let manifest = Manifest::read(dir)?;
        if manifest.is_none() {
            let own = ["lock", "files", "backup.unfinished"];
            for entry in fs::read_dir(dir)? {
                let name = entry?.file_name();
                if !own.iter().any(|own| *own == name) {
                    return Err(io::Error::other(format!(
                        "{} contains `{}`, which is not part of a backup; choose an empty folder",
                        dir.display(),
                        name.display()
                    )));
                }
            }
        }
        create_private_dir(&dir.join("files"))?;
        let lock = lock(dir)?;
        let numbers = numbers(&dir.join("files"))?;
        let known = manifest.iter().flat_map(|manifest| &manifest.files);
        let known = known.map(|kept| (kept.listed.path.clone(), kept.clone())).collect();
        let next = numbers.into_iter().max().unwrap_or(0) + 1;
        Ok(Folder {
            dir: dir.to_owned(),
            manifest,
            known,
            hashers: HashMap::new(),
            checked: HashSet::new(),
            next,
            _lock: lock,
        })
    }

    /// Copies what is new. Returns the number of bytes copied, or `None` if files changed during the copy and must be listed again; the bytes already copied are kept for the next attempt.
    ///
    /// `progress` gets the number of bytes copied so far and the total.
    pub fn fetch<S: Source + ?Sized>(
        &mut self,
        source: &mut S,
        list: &List,
        from: &str,
        mut progress: impl FnMut(u64, u64),
    ) -> Result<Option<u64>, S::Error> {
        let new = |file: &&Listed| self.known.get(&file.path).is_none_or(|kept| kept.listed != **file);
        let total = list.files.iter().filter(new).map(|file| file.data).sum();
        let (mut copied, mut files) = (0, Vec::with_capacity(list.files.len()));
        for listed in &list.files {
            let come = &mut |bytes| {
                copied += bytes;
                progress(copied, total);
            };
            let Some(kept) = self.take(source, listed, &list.life, come)? else { return Ok(None) };
            self.known.insert(listed.path.clone(), kept.clone());
            files.push(kept);
        }
        self.finish(Manifest::of(list, from, files, &self.known))?;
        Ok(Some(copied))
    }

    fn stored(&self, number: u64) -> PathBuf {
        self.dir.join("files").join(number.to_string())
    }

    /// Copies one file, or only its new part.
    fn take<S: Source + ?Sized>(
        &mut self,
        source: &mut S,
        listed: &Listed,
        life: &str,
        come: &mut impl FnMut(u64),
    ) -> Result<Option<Kept>, S::Error> {
        let known = self.known.get(&listed.path).cloned();
        if let Some(kept) = known.clone().filter(|kept| kept.listed == *listed)
            && self.is_whole(&kept)
        {
            return Ok(Some(Kept { life: life.to_owned(), ..kept }));
        }
        let grown = known.filter(|kept| kept.begins(listed, life));
        let resumed = grown.and_then(|kept| Some((kept.stored, self.hasher(&kept)?, kept.listed.data)));
        let (stored, mut hasher, mut at) = resumed.unwrap_or_else(|| (self.number(), Hasher::new(), 0));
        let path = self.stored(stored);
        let file = OpenOptions::new().create(true).truncate(false).write(true).mode(0o600).open(path)?;
        // An interrupted run may have written beyond the length in the manifest.
        file.set_len(at)?;
        while at < listed.data {
            let Some(mut piece) = source.read(listed, at)? else { return Ok(None) };
            piece.truncate((listed.data - at).try_into().unwrap_or(usize::MAX));
            hasher.update(&piece);
            write_sparse(&file, &piece, at)?;
            at += piece.len() as u64;
            come(piece.len() as u64);
        }
        file.set_len(at)?;
        file.sync_all()?;
        let blake3 = hasher.finalize().to_hex().to_string();
        self.checked.insert(stored);
        if listed.grows() {
            self.hashers.insert(stored, hasher);
        }
        Ok(Some(Kept { listed: listed.clone(), blake3, stored, life: life.to_owned(), pieces: Vec::new() }))
    }

    /// Whether a stored file is as it was copied: the disk of a backup can be damaged, too.
    fn is_whole(&mut self, kept: &Kept) -> bool {
        if !self.checked.contains(&kept.stored) && self.hasher(kept).is_some() {
            self.checked.insert(kept.stored);
        }
        self.checked.contains(&kept.stored)
    }

    fn number(&mut self) -> u64 {
        self.next += 1;
        self.next - 1
    }

    /// The hash state of the stored part of a file, to continue from; `None` if it differs from what was copied, or cannot be read.
    fn hasher(&self, kept: &Kept) -> Option<Hasher> {
        if let Some(hasher) = self.hashers.get(&kept.stored) {
            return Some(hasher.clone());
        }
        let mut hasher = Hasher::new();
        let file = File::open(self.stored(kept.stored)).ok()?;
        io::copy(&mut file.take(kept.listed.data), &mut hasher).ok()?;
        Some(hasher).filter(|hasher| *hasher.finalize().to_hex() == *kept.blake3)
    }

    /// Replaces the manifest, then overwrites and removes the files that it does not name.
    fn finish(&mut self, manifest: Manifest) -> io::Result<()> {
        sync_dir(&self.dir.join("files"))?;
        let text = serde_json::to_string_pretty(&manifest).map_err(io::Error::other)?;
        write_durably(&self.dir.join(MANIFEST), &[text.as_bytes(), b"\n"], 0o600)?;
        let named: HashSet<u64> = manifest.files.iter().map(|kept| kept.stored).collect();
        self.known.retain(|_, kept| named.contains(&kept.stored));
        self.hashers.retain(|stored, _| named.contains(stored));
        self.manifest = Some(manifest);
        for old in numbers(&self.dir.join("files"))?.into_iter().filter(|number| !named.contains(number)) {
            wipe(&self.stored(old))?;
        }
        Ok(())
    }
}

/// The path of a file in a copy.
pub fn path_of(dir: &Path, kept: &Kept) -> PathBuf {
    dir.join("files").join(kept.stored.to_string())
}

/// Locks the directory of a copy against other backups and restores.
pub fn lock(dir: &Path) -> io::Result<File> {
    let lock =
        OpenOptions::new().create(true).truncate(false).write(true).mode(0o600).open(dir.join("lock"))?;
    match rustix::fs::flock(&lock, rustix::fs::FlockOperation::NonBlockingLockExclusive) {
        Ok(()) => Ok(lock),
        Err(_) => Err(io::Error::other(format!(
            "{} is in use by another backup or restore; wait for it, or stop it if it is a backup with --follow",
            dir.display()
        ))),
    }
}

fn numbers(files: &Path) -> io::Result<Vec<u64>> {
    let names =
        fs::read_dir(files)?.map(|entry| Ok(entry?.file_name().to_str().and_then(|name| name.parse().ok())));
    names.filter_map(Result::transpose).collect()
}

/// Writes bytes as a sparse file: long runs of zeros are left out.
pub fn write_sparse(file: &File, bytes: &[u8], at: u64) -> io::Result<()> {
    for (nth, part) in bytes.chunks(HOLE).enumerate() {
        if part.iter().any(|byte| *byte != 0) {
            file.write_all_at(part, at + (nth * HOLE) as u64)?;
        }
    }
    Ok(())
}
