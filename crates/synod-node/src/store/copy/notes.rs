//! What a node remembers for its backups.
//!
//! ```text
//!   DATA/deleted-spaces   a line for each: its ID; or the hash of its name, if it could not be opened
//!   DATA/backed-up        when the last complete backup was taken, in milliseconds since 1970
//!   DATA/restored-at      when this directory was made from a backup, likewise
//! ```

use crate::support::files::{found, write_durably};
use crate::support::mutex::locked;
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Mutex;
use std::{fs, io};

const DELETED: &str = "deleted-spaces";
pub(super) const BACKED_UP: &str = "backed-up";
pub(super) const RESTORED_AT: &str = "restored-at";

/// Stands for a deleted space whose ID is unknown. The name itself may be that of a customer.
pub fn mark_of(name: &str) -> String {
    blake3::hash(name.as_bytes()).to_hex().to_string()
}

/// The IDs and marks of the deleted spaces.
pub(crate) fn deleted(data: &Path) -> io::Result<BTreeSet<String>> {
    let text = found(fs::read(data.join(DELETED)))?.unwrap_or_default();
    Ok(String::from_utf8_lossy(&text).lines().map(str::to_owned).collect())
}

/// Adds or removes one.
pub(crate) fn set_deleted(data: &Path, space: &str, is_deleted: bool) -> io::Result<()> {
    static ONE: Mutex<()> = Mutex::new(());
    let (_one, mut all) = (locked(&ONE), deleted(data)?);
    if !(if is_deleted { all.insert(space.to_owned()) } else { all.remove(space) }) {
        return Ok(());
    }
    write_durably(&data.join(DELETED), &[Vec::from_iter(all).join("\n").as_bytes()], 0o600)
}

/// When a data directory was made from a backup; 0 if it was not.
pub(crate) fn restored_at(data: &Path) -> u64 {
    fs::read_to_string(data.join(RESTORED_AT)).ok().and_then(|text| text.parse().ok()).unwrap_or(0)
}

/// When the last complete backup of a data directory was taken.
pub fn backed_up(data: &Path) -> Option<u64> {
    fs::read_to_string(data.join(BACKED_UP)).ok()?.parse().ok()
}

/// Notes that time. A failure costs only the note, so it is not flushed.
pub fn note_backup(data: &Path, taken: u64) {
    use std::os::unix::fs::{FileExt, OpenOptionsExt};
    let file = fs::OpenOptions::new()
        .create(true)
        .truncate(false)
        .write(true)
        .mode(0o600)
        .open(data.join(BACKED_UP));
    let _ = file.and_then(|file| file.write_all_at(format!("{taken:020}").as_bytes(), 0));
}
