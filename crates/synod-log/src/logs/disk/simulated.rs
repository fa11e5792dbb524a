//! A simulated disk for tests. It keeps exactly what a real disk would keep when the power fails.
//!
//! Each file has two contents: `live` is what the system shows, `kept` is what a flush made durable.
//! Unflushed writes and name changes are listed.
//! A test can crash the machine at any call ([`SimulatedDisk::die_at`]), choose which unflushed writes survive
//! ([`Survival`]), and open the log again on the result. It can also limit the space and fail a flush.
//!
//! Sectors of 512 bytes are written atomically, as disks guarantee. Each sector of a write survives or fails alone.

use rand_xoshiro::SplitMix64;
use rand_xoshiro::rand_core::{Rng, SeedableRng};
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use super::files::{File, Files, LockError};

const SECTOR: usize = 512;

/// Which unflushed writes and name changes survive a crash.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Survival {
    /// None: the power failed before the disk got them.
    Nothing,
    /// All: only the process died.
    Everything,
    /// A random selection with this seed: names up to some point, each sector on its own.
    Some(u64),
}

/// A file system in memory that can crash. Clones are the same disk.
#[derive(Clone, Default)]
pub struct SimulatedDisk(Arc<Mutex<State>>);

#[derive(Default)]
struct State {
    inodes: BTreeMap<u64, Inode>,
    live: BTreeMap<PathBuf, u64>,
    kept: BTreeMap<PathBuf, u64>,
    /// Unflushed name changes, in order.
    renames: Vec<BTreeMap<PathBuf, u64>>,
    locked: BTreeSet<PathBuf>,
    next: u64,
    /// The number of changing calls so far.
    calls: u64,
    die_at: Option<u64>,
    flushes: u64,
    fail_flush: Option<u64>,
    budget: Option<u64>,
    /// It cannot exchange two names.
    plain: bool,
}

#[derive(Clone, Default)]
struct Inode {
    live: Vec<u8>,
    kept: Vec<u8>,
    /// Unflushed writes: offset and bytes.
    dirty: Vec<(u64, Vec<u8>)>,
}

impl SimulatedDisk {
    /// An empty disk without limits.
    pub fn new() -> SimulatedDisk {
        SimulatedDisk::default()
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The number of changing calls so far.
    pub fn calls(&self) -> u64 {
        self.lock().calls
    }

    /// Fails the changing call with this number (from 1) and all later ones, without effect.
    pub fn die_at(&self, call: u64) {
        self.lock().die_at = Some(call);
    }

    /// Fails the nth flush of a file from now on (from 1) once, and loses its data.
    pub fn fail_flush(&self, nth: u64) {
        let mut state = self.lock();
        state.fail_flush = Some(state.flushes + nth);
    }

    /// Limits the size of all files together, in bytes; `None` removes the limit.
    pub fn set_budget(&self, bytes: Option<u64>) {
        self.lock().budget = bytes;
    }

    /// Sets whether it can exchange two names atomically. By default it can.
    pub fn set_swaps(&self, can: bool) {
        self.lock().plain = !can;
    }

    /// Whether these bytes are anywhere on the disk, live or durable, including in files that were removed without
    /// being overwritten.
    pub fn holds(&self, bytes: &[u8]) -> bool {
        let state = self.lock();
        let find = |whole: &[u8]| whole.windows(bytes.len()).any(|window| window == bytes);
        state.inodes.values().any(|inode| find(&inode.live) || find(&inode.kept))
    }

    /// The size of all files together, in bytes.
    pub fn used(&self) -> u64 {
        self.lock().used()
    }

    /// Flips one bit of a file, live and durable.
    pub fn flip(&self, path: &Path, offset: u64, bit: u8) {
        self.edit(path, offset, |byte| *byte ^= 1 << bit);
    }

    /// Replaces one byte of a file, live and durable.
    pub fn poke(&self, path: &Path, offset: u64, value: u8) {
        self.edit(path, offset, |byte| *byte = value);
    }

    fn edit(&self, path: &Path, offset: u64, change: impl Fn(&mut u8)) {
        let mut state = self.lock();
        let inode = state.live[path];
        let inode = state.inodes.entry(inode).or_default();
        for bytes in [&mut inode.live, &mut inode.kept] {
            bytes.get_mut(offset as usize).into_iter().for_each(&change);
        }
    }

    /// The live content of a file.
    pub fn bytes(&self, path: &Path) -> Vec<u8> {
        let state = self.lock();
        state.live.get(path).map(|inode| state.inodes[inode].live.clone()).unwrap_or_default()
    }

    /// The disk after a crash at this point: a new disk, without locks, limits or another crash.
    pub fn after_crash(&self, survival: Survival) -> SimulatedDisk {
        let state = self.lock();
        let mut random = SplitMix64::seed_from_u64(match survival {
            Survival::Some(seed) => seed,
            _ => 0,
        });
        let names = match survival {
            Survival::Everything => state.live.clone(),
            Survival::Nothing => state.kept.clone(),
            Survival::Some(_) => {
                let through = (random.next_u64() % (state.renames.len() as u64 + 1)) as usize;
                through.checked_sub(1).map_or(&state.kept, |last| &state.renames[last]).clone()
            }
        };
        let survivors =
            names.values().map(|inode| (*inode, state.inodes[inode].survive(survival, &mut random)));
        let inodes = survivors.collect();
        let (next, plain) = (state.next, state.plain);
        let state = State { inodes, live: names.clone(), kept: names, next, plain, ..State::default() };
        SimulatedDisk(Arc::new(Mutex::new(state)))
    }
}

impl Inode {
    fn survive(&self, survival: Survival, random: &mut SplitMix64) -> Inode {
        let bytes = match survival {
            Survival::Nothing => self.kept.clone(),
            Survival::Everything => self.live.clone(),
            Survival::Some(_) => {
                let mut bytes = self.kept.clone();
                for (offset, written) in &self.dirty {
                    keep_some(&mut bytes, *offset as usize, written, random);
                }
                bytes
            }
        };
        Inode { live: bytes.clone(), kept: bytes, dirty: Vec::new() }
    }
}

/// Writes a random selection of the sectors of one write.
fn keep_some(bytes: &mut Vec<u8>, offset: usize, written: &[u8], random: &mut SplitMix64) {
    let mut at = 0;
    while at < written.len() {
        let piece = (SECTOR - (offset + at) % SECTOR).min(written.len() - at);
        if random.next_u64() % 2 == 1 {
            put(bytes, offset + at, &written[at..at + piece]);
        }
        at += piece;
    }
}

fn put(bytes: &mut Vec<u8>, offset: usize, written: &[u8]) {
    let end = offset + written.len();
    if bytes.len() < end {
        bytes.resize(end, 0);
    }
    bytes[offset..end].copy_from_slice(written);
}

impl State {
    fn used(&self) -> u64 {
        self.live.values().map(|inode| self.inodes[inode].live.len() as u64).sum()
    }

    /// Counts a changing call, or refuses it after the crash.
    fn call(&mut self) -> io::Result<()> {
        self.calls += 1;
        match self.die_at {
            Some(call) if self.calls >= call => Err(io::Error::other("the simulated machine has crashed")),
            _ => Ok(()),
        }
    }

    fn renamed(&mut self) {
        let names = self.live.clone();
        self.renames.push(names);
    }

    fn find(&self, path: &Path) -> io::Result<u64> {
        self.live.get(path).copied().ok_or_else(|| io::ErrorKind::NotFound.into())
    }
}

impl Files for SimulatedDisk {
    fn create_dir(&self, _dir: &Path) -> io::Result<()> {
        Ok(())
    }

    fn list(&self, dir: &Path) -> io::Result<Vec<String>> {
        let state = self.lock();
        let inside = state.live.keys().filter(|path| path.parent() == Some(dir));
        Ok(inside.filter_map(|path| path.file_name()?.to_str().map(str::to_owned)).collect())
    }

    fn create(&self, path: &Path) -> io::Result<Arc<dyn File>> {
        let mut state = self.lock();
        state.call()?;
        let inode = state.next;
        state.next += 1;
        state.inodes.insert(inode, Inode::default());
        state.live.insert(path.to_owned(), inode);
        state.renamed();
        Ok(Arc::new(SimulatedFile { simulated: self.clone(), inode }))
    }

    fn open(&self, path: &Path) -> io::Result<Arc<dyn File>> {
        let inode = self.lock().find(path)?;
        Ok(Arc::new(SimulatedFile { simulated: self.clone(), inode }))
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        let mut state = self.lock();
        state.call()?;
        let inode = state.find(from)?;
        state.live.remove(from);
        state.live.insert(to.to_owned(), inode);
        state.renamed();
        Ok(())
    }

    fn swap(&self, one: &Path, other: &Path) -> io::Result<()> {
        let mut state = self.lock();
        if state.plain {
            return Err(io::ErrorKind::Unsupported.into());
        }
        state.call()?;
        let (first, second) = (state.find(one)?, state.find(other)?);
        state.live.insert(one.to_owned(), second);
        state.live.insert(other.to_owned(), first);
        state.renamed();
        Ok(())
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        let mut state = self.lock();
        state.call()?;
        state.find(path)?;
        state.live.remove(path);
        state.renamed();
        Ok(())
    }

    fn sync_dir(&self, _dir: &Path) -> io::Result<()> {
        let mut state = self.lock();
        state.call()?;
        state.kept = state.live.clone();
        state.renames.clear();
        Ok(())
    }

    fn free(&self, _dir: &Path) -> io::Result<u64> {
        let state = self.lock();
        Ok(state.budget.map_or(u64::MAX, |budget| budget.saturating_sub(state.used())))
    }

    fn lock(&self, dir: &Path) -> Result<Box<dyn Send>, LockError> {
        if !self.lock().locked.insert(dir.to_owned()) {
            return Err(LockError::Held(std::process::id().to_string()));
        }
        Ok(Box::new(Guard { simulated: self.clone(), dir: dir.to_owned() }))
    }
}

struct Guard {
    simulated: SimulatedDisk,
    dir: PathBuf,
}

impl Drop for Guard {
    fn drop(&mut self) {
        self.simulated.lock().locked.remove(&self.dir);
    }
}

/// An open file of a simulated disk.
struct SimulatedFile {
    simulated: SimulatedDisk,
    inode: u64,
}

impl File for SimulatedFile {
    fn len(&self) -> io::Result<u64> {
        Ok(self.simulated.lock().inodes[&self.inode].live.len() as u64)
    }

    fn read_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()> {
        let state = self.simulated.lock();
        let bytes = &state.inodes[&self.inode].live;
        let range = offset as usize..offset as usize + buffer.len();
        buffer.copy_from_slice(bytes.get(range).ok_or(io::ErrorKind::UnexpectedEof)?);
        Ok(())
    }

    fn write_at(&self, bytes: &[u8], offset: u64) -> io::Result<()> {
        let mut state = self.simulated.lock();
        state.call()?;
        let length = state.inodes[&self.inode].live.len() as u64;
        let growth = (offset + bytes.len() as u64).saturating_sub(length);
        if state.budget.is_some_and(|budget| state.used() + growth > budget) && growth > 0 {
            return Err(io::ErrorKind::StorageFull.into());
        }
        let inode = state.inodes.entry(self.inode).or_default();
        put(&mut inode.live, offset as usize, bytes);
        inode.dirty.push((offset, bytes.to_owned()));
        Ok(())
    }

    fn allocate(&self, bytes: u64) -> io::Result<()> {
        let length = self.len()?;
        self.write_at(&vec![0; bytes.saturating_sub(length) as usize], length)
    }

    fn sync(&self) -> io::Result<()> {
        let mut state = self.simulated.lock();
        state.call()?;
        state.flushes += 1;
        let fails = state.fail_flush == Some(state.flushes);
        let inode = state.inodes.entry(self.inode).or_default();
        // Like Linux: after a failed flush the pages count as clean, although the disk never got them.
        let written = std::mem::take(&mut inode.dirty);
        if fails {
            return Err(io::Error::other("the simulated flush failed"));
        }
        for (offset, bytes) in written {
            put(&mut inode.kept, offset as usize, &bytes);
        }
        Ok(())
    }
}
