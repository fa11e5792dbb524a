//! The entries of a trimmed log that state still refers to, so that an old reference keeps nothing but itself.
//!
//! ```text
//!   SPACE/retained/FIRST-END.retained      one for each trimmed segment that had any; named by its indexes
//!   file:  "SYNODRE1" · u32 blocks · u32 crc32c of the rows · rows · blocks
//!   row:   u64 the index after its block · u32 length · u32 crc32c of the block
//!   block: zstd of entries, each: u64 first index · u32 requests · u32 length · bytes
//! ```
//!
//! A file is durable before its segment is trimmed. It is only replaced as a whole, and the old one is overwritten.

use crate::support::files::{
    create_private_dir, found, replace_durably, sync_dir, wipe, with_extension, write_durably,
};
use crate::support::mutex::locked;
use crc32c::crc32c;
use std::fs::File;
use std::io;
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use synod_log::Entry;
use synod_log::compress::{BLOCK, compress, expand};

/// The folder in a space, and the extension of its files.
pub const FOLDER: &str = "retained";
const MAGIC: &[u8; 8] = b"SYNODRE1";
/// The length of the head of a file, of a row, and of the head of an entry.
const TRIPLE: usize = 16;
/// How often a file that seems damaged is read: it may have been replaced and overwritten.
const TRIES: usize = 3;

/// An entry with its indexes.
pub struct Placed {
    /// The index of its first request.
    pub first: u64,
    /// The number of its requests.
    pub requests: u64,
    /// Its bytes.
    pub entry: Entry,
}

impl Placed {
    /// Whether it contains the request with this index.
    pub fn holds(&self, index: u64) -> bool {
        index >= self.first && index - self.first < self.requests
    }
}

fn triple(long: u64, second: u32, third: u32) -> [u8; TRIPLE] {
    (u128::from(long) | u128::from(second) << 64 | u128::from(third) << 96).to_le_bytes()
}

fn of_triple(bytes: &[u8; TRIPLE]) -> (u64, u32, u32) {
    let all = u128::from_le_bytes(*bytes);
    (all as u64, (all >> 64) as u32, (all >> 96) as u32)
}

/// The content of a new file.
#[derive(Default)]
pub(crate) struct Draft {
    rows: Vec<u8>,
    blocks: Vec<u8>,
    open: Vec<u8>,
    end: u64,
    error: Option<io::Error>,
}

impl Draft {
    /// Adds the next entry.
    pub fn push(&mut self, first: u64, requests: u64, entry: &[u8]) {
        self.open.extend_from_slice(&triple(first, requests as u32, entry.len() as u32));
        self.open.extend_from_slice(entry);
        self.end = first + requests;
        if self.open.len() >= BLOCK {
            self.close_block();
        }
    }

    fn close_block(&mut self) {
        match compress(&std::mem::take(&mut self.open)) {
            Ok(block) => {
                self.rows.extend_from_slice(&triple(self.end, block.len() as u32, crc32c(&block)));
                self.blocks.extend_from_slice(&block);
            }
            Err(error) => self.error = Some(error),
        }
    }
}

/// The files of a space. Only the checkpointer's thread writes them.
pub struct Retained {
    dir: PathBuf,
    listed: Mutex<Option<Arc<[Range<u64>]>>>,
}

impl Retained {
    /// Those in the directory of a space.
    pub fn new(space: &Path) -> Retained {
        Retained { dir: space.join(FOLDER), listed: Mutex::default() }
    }

    /// The indexes of each file, ascending.
    pub fn list(&self) -> io::Result<Arc<[Range<u64>]>> {
        let mut listed = locked(&self.listed);
        if let Some(known) = &*listed {
            return Ok(known.clone());
        }
        let indexes = |path: &PathBuf| {
            let (first, end) = path.file_stem()?.to_str()?.split_once('-')?;
            Some(first.parse().ok()?..end.parse().ok()?)
        };
        Ok(listed.insert(with_extension(&self.dir, FOLDER)?.iter().filter_map(indexes).collect()).clone())
    }

    /// The file for these indexes.
    pub fn path(&self, indexes: &Range<u64>) -> PathBuf {
        self.dir.join(format!("{:020}-{:020}.{FOLDER}", indexes.start, indexes.end))
    }

    /// The entries of the block that would have an index.
    pub(crate) fn around(&self, index: u64) -> io::Result<Vec<Placed>> {
        self.list()?.iter().find(|it| it.contains(&index)).map_or(Ok(Vec::new()), |it| self.block(it, index))
    }

    /// Visits the entries of a file.
    pub fn each(&self, indexes: &Range<u64>, mut visit: impl FnMut(&Placed)) -> io::Result<()> {
        let mut next = indexes.start;
        loop {
            let block = self.block(indexes, next)?;
            let Some(last) = block.last() else { return Ok(()) };
            block.iter().filter(|placed| placed.first >= next).for_each(&mut visit);
            next = last.first + last.requests;
        }
    }

    /// Reads all files, and says which are damaged.
    pub fn faults(&self) -> io::Result<Vec<String>> {
        Ok(self.list()?.iter().filter_map(|it| Some(self.each(it, |_| {}).err()?.to_string())).collect())
    }

    fn block(&self, indexes: &Range<u64>, index: u64) -> io::Result<Vec<Placed>> {
        let path = self.path(indexes);
        for _ in 0..TRIES {
            let Some(file) = found(File::open(&path))? else { return Ok(Vec::new()) };
            if let Some(entries) = read(&file, index) {
                return Ok(entries);
            }
        }
        Err(io::Error::other(format!("{} is damaged; restore it from a backup", path.display())))
    }

    /// Writes or replaces a file. One without entries is removed.
    pub(crate) fn write(&self, indexes: &Range<u64>, mut draft: Draft) -> io::Result<()> {
        if !draft.open.is_empty() {
            draft.close_block();
        }
        draft.error.map_or(Ok(()), Err)?;
        let head =
            triple(u64::from_le_bytes(*MAGIC), (draft.rows.len() / TRIPLE) as u32, crc32c(&draft.rows));
        let (path, parts) = (self.path(indexes), [&head[..], &draft.rows, &draft.blocks]);
        let written = match (path.exists(), draft.rows.is_empty()) {
            (false, true) => return Ok(()),
            // Half overwritten under its own name, it would look damaged.
            (true, true) => {
                std::fs::rename(&path, path.with_extension("unfinished")).and_then(|()| sync_dir(&self.dir))
            }
            (true, false) => replace_durably(&path, &parts, 0o600),
            (false, false) => create_private_dir(&self.dir)
                .and_then(|()| sync_dir(&self.dir.join("..")))
                .and_then(|()| write_durably(&path, &parts, 0o600)),
        };
        *locked(&self.listed) = None;
        written.and(self.clear())
    }

    /// Overwrites and removes the remains of unfinished writes.
    pub(crate) fn clear(&self) -> io::Result<()> {
        with_extension(&self.dir, "unfinished")?.iter().try_for_each(|path| wipe(path))
    }
}

/// Whether the content of a file matches its checksums.
pub(crate) fn is_whole(mut bytes: &[u8]) -> bool {
    let mut check = || {
        let (magic, count, crc) = of_triple(bytes.split_off(..TRIPLE)?.first_chunk()?);
        let rows = bytes.split_off(..count as usize * TRIPLE)?;
        let mut blocks = rows.as_chunks().0.iter().map(of_triple);
        let mut fits =
            |(_, len, crc)| bytes.split_off(..len as usize).is_some_and(|block| crc32c(block) == crc);
        Some(magic.to_le_bytes() == *MAGIC && crc32c(rows) == crc && blocks.all(&mut fits))
    };
    check() == Some(true)
}

/// The first block that ends after an index; `None` for damage.
fn read(file: &File, index: u64) -> Option<Vec<Placed>> {
    let size = file.metadata().ok()?.len();
    let bytes = |at: u64, len: u64| {
        let mut bytes = vec![0; (at + len <= size).then_some(len as usize)?];
        file.read_exact_at(&mut bytes, at).ok().map(|()| bytes)
    };
    let (magic, count, crc) = of_triple(bytes(0, TRIPLE as u64)?.first_chunk()?);
    let rows = bytes(TRIPLE as u64, u64::from(count) * TRIPLE as u64)?;
    (magic.to_le_bytes() == *MAGIC && crc32c(&rows) == crc).then_some(())?;
    let mut at = (TRIPLE + rows.len()) as u64;
    for (end, len, crc) in rows.as_chunks().0.iter().map(of_triple) {
        if end > index {
            return entries(&expand(&bytes(at, len.into()).filter(|block| crc32c(block) == crc)?)?);
        }
        at += u64::from(len);
    }
    Some(Vec::new())
}

fn entries(mut block: &[u8]) -> Option<Vec<Placed>> {
    let mut all = Vec::new();
    while let Some(head) = block.split_off(..TRIPLE) {
        let (first, requests, len) = of_triple(head.first_chunk()?);
        all.push(Placed {
            first,
            requests: requests.into(),
            entry: block.split_off(..len as usize)?.to_vec().into(),
        });
    }
    Some(all)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn written(space: &Path) -> Retained {
        let (files, mut draft) = (Retained::new(space), Draft::default());
        [10, 20, 30].into_iter().for_each(|first| draft.push(first, 2, &vec![first as u8; BLOCK / 2]));
        files.write(&(5..40), draft).unwrap();
        files
    }

    fn firsts(files: &Retained) -> io::Result<Vec<u8>> {
        let mut all = Vec::new();
        files.each(&(5..40), |placed| all.push(placed.entry[0])).map(|()| all)
    }

    #[test]
    fn every_flipped_bit_and_every_cut_is_reported() {
        let space = tempfile::tempdir().unwrap();
        let files = written(space.path());
        assert_eq!((firsts(&files).unwrap(), files.around(31).unwrap()[0].first), (vec![10, 20, 30], 30));
        let whole = std::fs::read(files.path(&(5..40))).unwrap();
        for bit in 0..whole.len() * 8 {
            let mut flipped = whole.clone();
            flipped[bit / 8] ^= 1 << (bit % 8);
            for damaged in [&flipped, &whole[..bit / 8]] {
                std::fs::write(files.path(&(5..40)), damaged).unwrap();
                assert!(firsts(&files).is_err() && !is_whole(damaged), "bit {bit}");
            }
        }
    }

    #[test]
    fn what_a_crash_leaves_is_never_read_and_goes_with_the_next_write() {
        let space = tempfile::tempdir().unwrap();
        std::fs::write(written(space.path()).path(&(40..50)).with_extension("unfinished"), MAGIC).unwrap();
        let files = Retained::new(space.path());
        assert_eq!((files.list().unwrap().len(), firsts(&files).unwrap().len()), (1, 3));
        files.write(&(5..40), Draft::default()).unwrap();
        assert_eq!(std::fs::read_dir(space.path().join(FOLDER)).unwrap().count(), 0);
    }
}
