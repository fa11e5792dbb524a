//! Reads a log without locking or changing it, also while a node writes it.
//!
//! The whole log is scanned first, to distinguish a write that was cut by a crash from damage.
//! A damaged log is read up to the damage, which is then reported as an error.

use crate::cli::common::exit::{Exit, Failure};
use std::collections::VecDeque;
use std::path::{Path, PathBuf};
use std::time::Duration;
use synod_log::logs::disk::{Salvage, Viewer};
use synod_log::{Delivered, Fault, Position, Read};

/// Bytes read at once.
const CHUNK: usize = 1 << 20;
/// How often a log that seems damaged is scanned, because its owner may be writing that frame.
const TRIES: u32 = 4;

/// A log that is only read.
pub struct LogReader {
    view: Viewer,
    next: Position,
    /// Entries that were read and not returned yet.
    read: VecDeque<Delivered>,
    /// The first position in the log.
    pub oldest: Position,
    /// The last position when the log was opened.
    pub durable: Position,
    /// An incomplete frame at the end, left by a crash: file and offset.
    pub torn: Option<(PathBuf, u64)>,
    /// The damage after the last position.
    damage: Option<Fault>,
}

impl LogReader {
    /// Opens the log in `dir`.
    pub fn open(dir: &Path) -> Result<LogReader, Failure> {
        let mut found = Salvage::look(dir).map_err(wrong)?;
        for _ in 1..TRIES {
            if !found.damage.is_empty() {
                std::thread::sleep(Duration::from_millis(20));
                found = Salvage::look(dir).map_err(wrong)?;
            }
        }
        let damage = found.damage.first().cloned();
        let Some(run) = found.runs.iter().find(|run| run.first < run.next || damage.is_none()) else {
            let none = || Failure::fault(format!("no log segment in {}; check the directory", dir.display()));
            return Err(damage.map_or_else(none, wrong));
        };
        let view = found.view(run).map_err(wrong)?;
        let (oldest, durable) = (run.first, Position(run.next.0 - 1));
        let read = VecDeque::new();
        Ok(LogReader { view, next: oldest, read, oldest, durable, torn: found.torn, damage })
    }

    /// Opens it without the scan: damage is found only in what is read, and `durable` is unknown.
    pub fn unchecked(dir: &Path) -> Result<LogReader, Failure> {
        let mut view = Viewer::open(dir).map_err(wrong)?;
        let oldest = match view.read(Position(1), 1) {
            Ok(Read::Trimmed { oldest }) => oldest,
            _ => Position(1),
        };
        let read = VecDeque::new();
        Ok(LogReader { view, next: oldest, read, oldest, durable: Position(0), torn: None, damage: None })
    }

    /// The damage that has ended the reading, and the first position that was not read.
    pub fn damaged(&self) -> Option<(&Fault, Position)> {
        self.damage.as_ref().zip(Some(self.next))
    }

    /// The first damage of its files.
    pub fn fault(&self) -> Option<Failure> {
        self.damage.clone().map(wrong)
    }

    /// Continues at this position.
    pub fn seek(&mut self, to: Position) {
        self.next = to;
    }

    /// The next entry; `None` at the end.
    pub fn next(&mut self) -> Result<Option<Delivered>, Failure> {
        if self.read.is_empty() {
            let read = self.view.read(self.next, CHUNK).inspect_err(|fault| {
                self.damage = matches!(fault, Fault::Damaged { .. }).then(|| fault.clone());
            });
            self.read = match read.map_err(wrong)? {
                Read::Entries(entries) => entries.into(),
                Read::Trimmed { oldest } => {
                    let text = format!(
                        "the log was trimmed and now begins at position {oldest}; run the command again"
                    );
                    return Err(Failure::nothing(text));
                }
            };
        }
        match (self.read.pop_front(), &self.damage) {
            (None, Some(damage)) => Err(wrong(damage.clone())),
            (found, _) => {
                self.next = found.as_ref().map_or(self.next, |found| found.position.next());
                Ok(found)
            }
        }
    }
}

fn wrong(fault: Fault) -> Failure {
    let exit = if matches!(fault, Fault::Damaged { .. }) { Exit::Wrong } else { Exit::Fault };
    Failure::new(exit, fault.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;
    use synod_log::{Class, DiskLog, Log as _, Options};

    #[test]
    fn reading_changes_nothing_and_needs_no_lock() {
        let dir = std::env::temp_dir().join(format!("synod-beside-{}", std::process::id()));
        let _ = fs::remove_dir_all(&dir);
        let mut owner = DiskLog::open(&dir, Options::default()).unwrap();
        for n in 0..10u8 {
            owner.append(vec![n; 100], Class::Normal).unwrap();
            owner.sync().unwrap();
        }
        let bytes = || -> Vec<Vec<u8>> {
            let mut names: Vec<_> = fs::read_dir(&dir).unwrap().map(|entry| entry.unwrap().path()).collect();
            names.sort();
            names.into_iter().map(|path| fs::read(path).unwrap()).collect()
        };
        let before = bytes();
        let mut reader = LogReader::open(&dir).unwrap();
        for n in 0..10u8 {
            assert_eq!(reader.next().unwrap().unwrap().entry[..], [n; 100]);
        }
        assert!(reader.next().unwrap().is_none());
        drop(reader);
        assert!(before == bytes(), "the directory changed");
        owner.append(vec![1], Class::Normal).unwrap();
        owner.sync().unwrap();
        drop(owner);
        fs::remove_dir_all(dir).unwrap();
    }

    #[test]
    fn reading_continues_while_the_owner_rewrites() {
        let dir = std::env::temp_dir().join(format!("synod-beside-anew-{}", std::process::id()));
        let _ = fs::remove_dir_all(&dir);
        let mut owner = DiskLog::open(&dir, Options::default()).unwrap();
        for n in 0..40u8 {
            owner.append(vec![n; 100_000], Class::Normal).unwrap();
            owner.sync().unwrap();
        }
        owner.turn().unwrap();
        let mut reader = LogReader::open(&dir).unwrap();
        let mut lengths = vec![reader.next().unwrap().unwrap().entry.len()];
        let mut rewriter = owner.rewriter();
        for part in rewriter.parts().unwrap() {
            let draft = rewriter.rewrite(&part, &mut |_, old| Some(old[..50].to_vec()), &mut |_| ());
            let done = owner.adopt(draft.unwrap().unwrap()).unwrap();
            done.waste.wipe(&mut |_| ()).unwrap();
        }
        while let Some(found) = reader.next().unwrap() {
            lengths.push(found.entry.len());
        }
        assert_eq!(lengths.len(), 40);
        assert_eq!((lengths[0], lengths[39]), (100_000, 50));
        drop(owner);
        fs::remove_dir_all(dir).unwrap();
    }
}
