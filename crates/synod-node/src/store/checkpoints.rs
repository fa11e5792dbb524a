//! Checkpoint files; the older they are, the fewer are kept.
//!
//! ```text
//!   DIR/00000000000000004711.checkpoint      named by its index
//!   file: "SYNODNC1" · u64 position · u64 index · u64 time · u64 log bytes folded so far · u32 crc32c · u32 0
//!         then the checkpoint of the fold, which contains its hashes
//! ```
//!
//! The newest two are always kept, and of the older ones one for each doubling of the distance to the newest.
//! So a restart has a second checkpoint to fall back on, and reading past state never starts far below the requested index.
//! The [retention](Retention) of the space adds and removes some.

mod retention;

pub(crate) use retention::Retention;

use crate::support::files::{
    create_private_dir, found, replace_durably, wipe, with_extension, write_durably,
};
use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use synod_core::fold::Fold;

/// The first bytes of a checkpoint file.
pub(crate) const MAGIC: &[u8; 8] = b"SYNODNC1";
/// The length of the header in bytes.
pub(crate) const HEAD: usize = 48;

/// A checkpoint file, as described by its name and header.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct SavedCheckpoint {
    /// The last index folded into it.
    pub index: u64,
    /// The log's position of the last entry folded into it.
    pub position: u64,
    /// Replicated time at that index, in milliseconds since 1970.
    pub time: u64,
    /// Total size of all entries folded into it since the start of the log, in bytes.
    pub log_bytes: u64,
    /// The size of the file in bytes.
    pub bytes: u64,
}

impl SavedCheckpoint {
    fn encode(&self) -> [u8; HEAD] {
        let mut head = [0; HEAD];
        head[..8].copy_from_slice(MAGIC);
        for (nth, number) in [self.position, self.index, self.time, self.log_bytes].iter().enumerate() {
            head[8 + nth * 8..16 + nth * 8].copy_from_slice(&number.to_le_bytes());
        }
        let crc = crc32c::crc32c(&head[..40]);
        head[40..44].copy_from_slice(&crc.to_le_bytes());
        head
    }

    fn decode(head: &[u8; HEAD], bytes: u64) -> Option<SavedCheckpoint> {
        let number = |at: usize| u64::from_le_bytes(head[at..at + 8].try_into().unwrap_or_default());
        let crc = u32::from_le_bytes(head[40..44].try_into().unwrap_or_default());
        let good = head[..8] == MAGIC[..] && crc == crc32c::crc32c(&head[..40]);
        good.then(|| SavedCheckpoint {
            position: number(8),
            index: number(16),
            time: number(24),
            log_bytes: number(32),
            bytes,
        })
    }
}

pub(crate) fn path_of(dir: &Path, index: u64) -> PathBuf {
    dir.join(format!("{index:020}.checkpoint"))
}

/// Every checkpoint, oldest first. Files with an invalid header are skipped.
pub(crate) fn list(dir: &Path) -> io::Result<Vec<SavedCheckpoint>> {
    let mut all = Vec::new();
    for path in with_extension(dir, "checkpoint")? {
        // The checkpointer may remove it in the meantime.
        all.extend(found(look(&path))?.flatten());
    }
    all.sort_by_key(|saved| saved.index);
    Ok(all)
}

fn look(path: &Path) -> io::Result<Option<SavedCheckpoint>> {
    let mut file = File::open(path)?;
    let mut head = [0; HEAD];
    match file.read_exact(&mut head) {
        Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => return Ok(None),
        read => read?,
    }
    Ok(SavedCheckpoint::decode(&head, file.metadata()?.len()))
}

/// Whether the content of a checkpoint file matches its checksums.
pub(crate) fn is_whole(bytes: &[u8]) -> bool {
    bytes.split_first_chunk().is_some_and(|(head, body)| {
        SavedCheckpoint::decode(head, 0).is_some() && synod_core::checkpoint::verified(body).is_ok()
    })
}

/// Loads a checkpoint, or returns why it is invalid.
pub(crate) fn load(dir: &Path, saved: &SavedCheckpoint) -> Result<Fold, String> {
    let path = path_of(dir, saved.index);
    let bytes = std::fs::read(&path).map_err(|error| format!("{}: {error}", path.display()))?;
    let body = bytes.get(HEAD..).unwrap_or_default();
    let fold = Fold::load(body).map_err(|malformed| format!("{}: {malformed}", path.display()))?;
    if fold.index().0 != saved.index {
        return Err(format!("{}: contains index {}", path.display(), fold.index()));
    }
    Ok(fold)
}

/// Writes a checkpoint durably and atomically. Returns its description with its size.
pub(crate) fn save(dir: &Path, fold: &Fold, saved: SavedCheckpoint) -> io::Result<SavedCheckpoint> {
    create_private_dir(dir)?;
    let (state, _) = fold.save();
    write_durably(&path_of(dir, saved.index), &[&saved.encode(), &state], 0o600)?;
    Ok(SavedCheckpoint { bytes: (state.len() + HEAD) as u64, ..saved })
}

/// Removes data from a checkpoint: `change` returns whether there was any. The old file is overwritten.
pub(crate) fn edit(
    dir: &Path,
    saved: &SavedCheckpoint,
    change: impl FnOnce(&mut Fold) -> bool,
) -> io::Result<()> {
    let _one = alone(dir)?;
    let path = path_of(dir, saved.index);
    let bytes = std::fs::read(&path)?;
    // An unreadable checkpoint is useless and may contain the data.
    let Ok(mut fold) = Fold::load(bytes.get(HEAD..).unwrap_or_default()) else { return wipe(&path) };
    drop(bytes);
    if !change(&mut fold) {
        return Ok(());
    }
    let (state, _) = fold.save();
    replace_durably(&path, &[&saved.encode(), &state], 0o600)
}

/// Locks the directory: the checkpointer of a node that has just stopped may still use it.
fn alone(dir: &Path) -> io::Result<File> {
    let lock = File::open(dir)?;
    rustix::fs::flock(&lock, rustix::fs::FlockOperation::LockExclusive)?;
    Ok(lock)
}

/// Overwrites and removes the remains of unfinished writes.
pub(crate) fn clear(dir: &Path) -> io::Result<()> {
    let Some(_one) = found(alone(dir))? else { return Ok(()) };
    with_extension(dir, "unfinished")?.iter().try_for_each(|path| wipe(path))
}

/// Removes the checkpoints that need not be kept. Returns the remaining ones.
pub(crate) fn thin(dir: &Path, retention: &Retention, lacks_room: bool) -> io::Result<Vec<SavedCheckpoint>> {
    let mut all = list(dir)?;
    // Older ones only make reading the past faster.
    let wanted = if lacks_room { all[all.len().saturating_sub(2)..].to_vec() } else { keep(&all) };
    let kept = retention.choose(&all, wanted);
    all.extract_if(.., |saved| !kept.contains(saved))
        .try_for_each(|saved| std::fs::remove_file(path_of(dir, saved.index)))?;
    Ok(all)
}

/// Removes the checkpoints from which a log that begins at this position cannot be folded.
pub(crate) fn trim(dir: &Path, oldest: u64) -> io::Result<()> {
    let mut useless = list(dir)?.into_iter().filter(|saved| saved.position + 1 < oldest);
    useless.try_for_each(|saved| std::fs::remove_file(path_of(dir, saved.index)))
}

/// The newest two, and the oldest within each doubling of the distance to the newest.
fn keep(checkpoints: &[SavedCheckpoint]) -> Vec<SavedCheckpoint> {
    let Some(newest) = checkpoints.last().map(|saved| saved.index) else { return Vec::new() };
    let mut kept: Vec<SavedCheckpoint> = Vec::new();
    let mut octave = 0;
    for (nth, saved) in checkpoints.iter().enumerate() {
        let this = 64 - (newest - saved.index).leading_zeros();
        if nth + 2 >= checkpoints.len() || this != octave {
            kept.push(saved.clone());
        }
        octave = this;
    }
    kept
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn checkpoints_thin_out_with_age_and_the_newest_two_stay() {
        let mut checkpoints = Vec::new();
        for index in (1..=1000).map(|n| n * 10) {
            checkpoints.push(SavedCheckpoint { index, position: index, time: 0, log_bytes: 0, bytes: 0 });
            checkpoints = keep(&checkpoints);
            assert!(checkpoints.len() <= 16, "{}", checkpoints.len());
        }
        let left: Vec<_> = checkpoints.iter().map(|saved| saved.index).collect();
        assert_eq!(left[left.len() - 2..], [9_990, 10_000]);
        assert!(left[0] < 5_000, "an old checkpoint is kept: {left:?}");
        for pair in left.windows(2) {
            assert!(10_000 - pair[0] <= 4 * (10_000 - pair[1]).max(10), "no wide gap: {left:?}");
        }
    }

    #[test]
    fn a_header_with_a_flipped_bit_is_skipped() {
        let saved = SavedCheckpoint { index: 3, position: 2, time: 9, log_bytes: 7, bytes: 48 };
        let head = saved.encode();
        assert_eq!(SavedCheckpoint::decode(&head, 48), Some(saved));
        for bit in 0..44 * 8 {
            let mut flipped = head;
            flipped[bit / 8] ^= 1 << (bit % 8);
            assert_eq!(SavedCheckpoint::decode(&flipped, 48), None);
        }
    }
}
