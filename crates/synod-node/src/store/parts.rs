//! The parts on one node: a file for each, `SPACE/parts/HEX-OFFSET`, with nothing but its bytes.
//!
//! A file gets its name after it is flushed, and is never changed. It is overwritten before it is removed, because it may be redacted later.
//! A part arrives before the request that refers to it, so the store remembers recent ones, and refuses to drop them.

use crate::common::status::Usage;
use crate::support::files::{create_private_dir, entries, sync_dir, wipe, write_new};
use crate::support::mutex::locked;
use rustix::io::Errno;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};
use std::time::Instant;
use synod_core::ids::Index;
use synod_core::parts::Part;
use synod_core::parts::PartId;

/// The folder in a space's directory.
pub const FOLDER: &str = "parts";
/// Parts leave a tenth of the disk to the log, but no more than this many bytes.
const RESERVE_MAX: u64 = 1 << 30;

/// The files of one space. Its methods block.
#[derive(Debug)]
pub struct Store {
    dir: PathBuf,
    opened: Instant,
    /// Recent parts: when they came, and the index that their request follows. Locked while a name appears or disappears.
    recent: Mutex<BTreeMap<PartId, (Instant, Index)>>,
    /// The number of redactions so far.
    redactions: AtomicU64,
    /// The number of temporary files so far.
    drafts: AtomicU64,
    /// The number of damaged files so far.
    pub(crate) damaged: AtomicU64,
}

/// The free and the total bytes of a disk.
pub(crate) fn disk(path: &Path) -> io::Result<(u64, u64)> {
    let disk = rustix::fs::statvfs(path)?;
    Ok((disk.f_bavail.saturating_mul(disk.f_frsize), disk.f_blocks.saturating_mul(disk.f_frsize)))
}

impl Store {
    /// The store in the directory of a space. Its folder is created with the first part.
    pub fn new(space: &Path) -> Store {
        let (recent, redactions, drafts, damaged) = Default::default();
        Store { dir: space.join(FOLDER), opened: Instant::now(), recent, redactions, drafts, damaged }
    }

    /// Whether it ever had a part.
    pub fn exists(&self) -> bool {
        self.dir.exists()
    }

    /// The file of a part.
    pub fn path(&self, part: &PartId) -> PathBuf {
        self.dir.join(part.to_string())
    }

    /// Whether a file has this name. It is not read.
    pub fn has(&self, part: &PartId) -> bool {
        self.path(part).exists()
    }

    /// The names of all parts.
    pub fn list(&self) -> io::Result<BTreeSet<PartId>> {
        Ok(self.names()?.iter().filter_map(|name| PartId::parse(name)).collect())
    }

    fn names(&self) -> io::Result<Vec<String>> {
        Ok(entries(&self.dir)?.iter().map(|entry| entry.file_name().to_string_lossy().into_owned()).collect())
    }

    /// The bytes of a part. A damaged file is removed, so that it is fetched again.
    pub(crate) fn get(&self, part: &PartId) -> io::Result<Option<Vec<u8>>> {
        let read = || match fs::read(self.path(part)) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            // A bad sector is damage; other errors may pass.
            Err(error) if Errno::from_io_error(&error) == Some(Errno::IO) => Ok(Some(Vec::new())),
            bytes => bytes.map(Some),
        };
        let bytes = read()?;
        if bytes.as_ref().is_none_or(|bytes| part.matches(bytes)) {
            return Ok(bytes);
        }
        // The file may have been removed while it was read, and stored again since.
        if self
            .remove_if(part, |_| read().is_ok_and(|bytes| bytes.is_some_and(|bytes| !part.matches(&bytes))))?
        {
            self.damaged.fetch_add(1, std::sync::atomic::Ordering::Relaxed);
            eprintln!(
                "synod: {} was damaged and is fetched again; check the disk",
                self.path(part).display()
            );
        }
        Ok(None)
    }

    /// Durably stores a part for a request that will follow this index.
    pub(crate) fn put(&self, part: &PartId, bytes: &[u8], after: Index) -> io::Result<()> {
        let mut recent = locked(&self.recent);
        let after = recent.get(part).map_or(after, |(_, known)| after.max(*known));
        recent.insert(*part, (Instant::now(), after));
        drop(recent);
        self.write(part, bytes, None)
    }

    /// The number of redactions so far, for [`Store::restore`].
    pub(crate) fn redactions(&self) -> u64 {
        self.redactions.load(SeqCst)
    }

    /// Durably stores a copy that was missing, unless there were more `redactions` since it was found to be needed.
    pub(crate) fn restore(&self, part: &PartId, bytes: &[u8], redactions: u64) -> io::Result<()> {
        self.write(part, bytes, Some(redactions))
    }

    fn write(&self, part: &PartId, bytes: &[u8], redactions: Option<u64>) -> io::Result<()> {
        if !part.matches(bytes) {
            return Err(io::Error::new(ErrorKind::InvalidData, "the part does not match its hash"));
        }
        if self.get(part)?.is_none() {
            self.prepare(bytes.len() as u64)?;
            let draft = self.draft();
            let written = write_new(&draft, &[bytes], 0o600).and_then(|()| {
                let _names = locked(&self.recent);
                if redactions.is_some_and(|known| known != self.redactions()) {
                    return Err(ErrorKind::Interrupted.into());
                }
                if self.has(part) { Ok(()) } else { fs::rename(&draft, self.path(part)) }
            });
            written.and(wipe(&draft))?;
        }
        sync_dir(&self.dir)
    }

    /// Creates the folder, and checks that the disk has room.
    fn prepare(&self, bytes: u64) -> io::Result<()> {
        if !self.exists() {
            let _names = locked(&self.recent);
            create_private_dir(&self.dir)?;
            sync_dir(&self.dir.join(".."))?;
        }
        let (free, total) = disk(&self.dir)?;
        match free < bytes + (total / 10).min(RESERVE_MAX) {
            true => Err(io::Error::new(ErrorKind::StorageFull, "its disk is full")),
            false => Ok(()),
        }
    }

    /// A new name for a file that is being written or removed.
    fn draft(&self) -> PathBuf {
        self.dir.join(format!(
            "{}.{}.unfinished",
            *crate::store::copy::LIFE,
            self.drafts.fetch_add(1, SeqCst)
        ))
    }

    /// Removes the temporary files of earlier processes.
    pub(crate) fn clear(&self) -> io::Result<()> {
        let is_old =
            |name: &&String| name.ends_with(".unfinished") && !name.starts_with(&*crate::store::copy::LIFE);
        self.names()?.iter().filter(is_old).try_for_each(|name| wipe(&self.dir.join(name)))
    }

    /// Removes a part unless it was put at or after a time. An earlier process may have put it until this one began.
    pub(crate) fn remove_older(&self, part: &PartId, time: Instant) -> io::Result<bool> {
        self.remove_if(part, |put| put.map_or(self.opened, |(at, _)| at) < time)
    }

    /// Forgets which parts were put before a time.
    pub(crate) fn forget(&self, time: Instant) {
        locked(&self.recent).retain(|_, (at, _)| *at >= time);
    }

    /// Removes a part of the request at this index, unless a later request is bringing the same part.
    pub(crate) fn redact(&self, part: &PartId, index: Index) -> io::Result<()> {
        self.redactions.fetch_add(1, SeqCst);
        self.remove_if(part, |put| put.is_none_or(|(_, after)| after < index)).map(drop)
    }

    fn remove_if(
        &self,
        part: &PartId,
        goes: impl FnOnce(Option<(Instant, Index)>) -> bool,
    ) -> io::Result<bool> {
        let (recent, draft) = (locked(&self.recent), self.draft());
        if !self.has(part) || !goes(recent.get(part).copied()) {
            return Ok(false);
        }
        fs::rename(self.path(part), &draft)?;
        drop(recent);
        wipe(&draft).map(|()| true)
    }
}

/// What the walk has found, for other threads.
#[derive(Debug, Default)]
pub(crate) struct Repair {
    pub usage: Usage,
    /// Parts that no node has, with the index of their request: a later request may bring them again.
    pub lost: BTreeSet<(PartId, Index)>,
    /// The last walk began while this node was draining.
    pub is_draining: bool,
}

/// Keeps one of each name: equal parts of several blobs are one file.
pub(crate) fn dedup(parts: &mut Vec<Part>) {
    parts.sort_by_key(|part| part.id);
    parts.dedup_by_key(|part| part.id);
}

#[cfg(test)]
mod tests {
    use super::*;

    fn part(bytes: &[u8]) -> PartId {
        PartId { tree: synod_core::content::measure(1_024, bytes).unwrap().tree, offset: 1_024 }
    }

    #[test]
    fn wrong_bytes_are_neither_stored_nor_returned() {
        let dir = tempfile::tempdir().unwrap();
        let (store, id) = (Store::new(dir.path()), part(b"right"));
        assert!(store.put(&id, b"wrong", Index(1)).is_err());
        store.put(&id, b"right", Index(1)).unwrap();
        assert_eq!(store.get(&id).unwrap().unwrap(), b"right");
        fs::write(store.path(&id), b"rigth").unwrap();
        assert_eq!(store.get(&id).unwrap(), None);
        assert_eq!(store.names().unwrap(), [""; 0], "the damaged file is removed");
        assert_eq!(store.damaged.into_inner(), 1);
    }

    #[test]
    fn a_part_stays_while_its_request_may_still_come() {
        let dir = tempfile::tempdir().unwrap();
        let (store, id) = (Store::new(dir.path()), part(b"x"));
        store.put(&id, b"x", Index(1)).unwrap();
        let between = Instant::now();
        store.put(&id, b"x", Index(7)).unwrap();
        assert!(!store.remove_older(&id, between).unwrap());
        store.redact(&id, Index(7)).unwrap();
        assert!(!Store::new(dir.path()).remove_older(&id, between).unwrap(), "also after a restart");
        assert!(store.remove_older(&id, Instant::now()).unwrap());
    }

    #[test]
    fn a_repair_does_not_bring_back_a_redacted_part() {
        let dir = tempfile::tempdir().unwrap();
        let (store, id) = (Store::new(dir.path()), part(b"secret"));
        store.put(&id, b"secret", Index(6)).unwrap();
        let (before, mut opened) = (store.redactions(), fs::File::open(store.path(&id)).unwrap());
        store.redact(&id, Index(7)).unwrap();
        assert_eq!(io::read_to_string(&mut opened).unwrap(), "\0".repeat(6), "its blocks are overwritten");
        assert!(store.restore(&id, b"secret", before).is_err());
        assert_eq!(store.names().unwrap(), [""; 0]);
    }
}
