//! Spare segments: zero-filled files that are ready to become segments.
//!
//! A flush after overwriting a zero-filled file takes half the time of one that extends a file, and a tenth at p99.
//! `fallocate` alone does not help, because the first write still changes metadata.
//! So a log never extends the file that it writes: it takes a spare one.
//! The pool fills spares in the background, and trimmed segments become spares again.
//! A log that is faster than the pool writes large frames, where filling saves little; it allocates a file without
//! filling it and does not wait.
//!
//! ```text
//!   spare-7.tmp ──zeros, flush, rename──▶ spare-7 ──head, flush, rename──▶ 0000000004.segment
//!                                            ▲                                    │
//!                                            └──────────────── trim ──────────────┘
//! ```
//!
//! The content of a spare does not matter, because the salt in the next head makes old records invalid.
//! To erase old entries from spares, take them out of use and fill them with zeros again.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};

use super::files::{File, Files};

/// Zeros are written and flushed in pieces of this size, so that the log's own flushes do not wait long.
const PIECE: usize = 1 << 20;

/// A spare file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Spare {
    pub path: PathBuf,
    pub bytes: u64,
    /// It was a segment before, so it is not all zeros.
    pub recycled: bool,
}

/// Marks work on files by another thread. When the log is dropped, the owner waits for it.
pub struct Busy<'s>(&'s Spares);

impl Busy<'_> {
    /// Whether the log is being dropped: stop as soon as possible.
    pub fn is_over(&self) -> bool {
        self.0.lock().closed
    }

    /// Calls `pace` after a piece was written, and returns whether the work may continue.
    pub fn goes_on(&self, pace: &mut dyn FnMut(usize), piece: usize) -> bool {
        pace(piece);
        !self.is_over()
    }
}

impl Drop for Busy<'_> {
    fn drop(&mut self) {
        self.0.lock().busy -= 1;
        self.0.rested.notify_all();
    }
}

/// The spare files of one log.
pub struct Spares {
    dir: PathBuf,
    files: Arc<dyn Files>,
    state: Mutex<State>,
    /// Signalled when work on a file ends.
    rested: Condvar,
}

#[derive(Default)]
struct State {
    ready: Vec<Spare>,
    /// The number in the name of the next spare.
    next: u64,
    /// A spare is ordered and not finished yet.
    ordered: bool,
    /// How many threads are filling, rewriting or wiping a file.
    busy: u32,
    /// The log was dropped: no file may be touched any more.
    closed: bool,
}

impl Spares {
    /// Begins with the spares that were found in the directory.
    pub fn new(dir: &Path, files: Arc<dyn Files>, ready: Vec<Spare>) -> Spares {
        let number = |spare: &Spare| spare.path.file_name().and_then(|name| number_of(name.to_str()?));
        let next = ready.iter().filter_map(number).max().unwrap_or(0) + 1;
        let state = State { ready, next, ..State::default() };
        Spares { dir: dir.to_owned(), files, state: Mutex::new(state), rested: Condvar::new() }
    }

    /// The log's directory.
    pub fn dir(&self) -> &Path {
        &self.dir
    }

    /// The file system.
    pub fn files(&self) -> &Arc<dyn Files> {
        &self.files
    }

    /// Begins work on files from another thread, until the guard is dropped; `None` after the log was dropped.
    pub fn enter(&self) -> Option<Busy<'_>> {
        let mut state = self.lock();
        (!state.closed).then(|| {
            state.busy += 1;
            Busy(self)
        })
    }

    /// Takes every spare that was a segment before.
    pub fn take_recycled(&self) -> Vec<Spare> {
        self.lock().ready.extract_if(.., |spare| spare.recycled).collect()
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Takes the largest spare, if it has at least this many bytes.
    pub fn take_largest(&self, bytes: u64) -> Option<Spare> {
        let mut state = self.lock();
        let at = (0..state.ready.len()).max_by_key(|at| state.ready[*at].bytes)?;
        (state.ready[at].bytes >= bytes).then(|| state.ready.swap_remove(at))
    }

    /// Takes the smallest spare that has at least this many bytes.
    pub fn take_smallest(&self, bytes: u64) -> Option<Spare> {
        let mut state = self.lock();
        let fitting = (0..state.ready.len()).filter(|at| state.ready[*at].bytes >= bytes);
        let at = fitting.min_by_key(|at| state.ready[*at].bytes)?;
        Some(state.ready.swap_remove(at))
    }

    /// Whether there is a spare with at least this many bytes.
    pub fn has(&self, bytes: u64) -> bool {
        self.lock().ready.iter().any(|spare| spare.bytes >= bytes)
    }

    /// Puts a spare back.
    pub fn put(&self, spare: Spare) {
        self.lock().ready.push(spare);
    }

    /// How many spares are ready.
    pub fn ready(&self) -> usize {
        self.lock().ready.len()
    }

    /// A path for a new spare.
    pub fn fresh_path(&self) -> PathBuf {
        let mut state = self.lock();
        state.next += 1;
        self.dir.join(name(state.next - 1))
    }

    /// Makes a zero-filled file now. Fails at once when the disk has less free space.
    pub fn make(&self, bytes: u64) -> io::Result<Spare> {
        self.fill(bytes, &mut |_| true)
    }

    /// Allocates a file without filling it; fills it if the file system cannot allocate.
    pub fn allocate(&self, bytes: u64) -> io::Result<Spare> {
        let done = self.prepare(bytes, |path| {
            let file = self.files.create(path)?;
            file.allocate(bytes)?;
            file.sync()
        });
        match done {
            Err(error) if error.kind() == io::ErrorKind::Unsupported => self.make(bytes),
            done => done,
        }
    }

    /// A planned size, or less if that would take more than a sixth of the free space, which rewriting needs too.
    pub fn modest(&self, bytes: u64) -> u64 {
        bytes.min(self.files.free(&self.dir).unwrap_or(0) / 6 / 4096 * 4096)
    }

    /// Records that a spare is ordered; false when one already is, or the log was dropped.
    pub fn order(&self) -> bool {
        let mut state = self.lock();
        let fresh = !state.ordered && !state.closed;
        state.ordered |= fresh;
        fresh
    }

    /// Carries out an order: fills a file, and calls `pace` after each piece.
    pub fn fill_order(&self, bytes: u64, pace: &mut dyn FnMut(usize)) {
        let Some(busy) = self.enter() else { return };
        // Filling ahead needs plenty of free space, because the log's current needs come first.
        let modest = self.modest(bytes) == bytes;
        let made = modest.then(|| self.fill(bytes, &mut |piece| busy.goes_on(pace, piece)));
        let mut state = self.lock();
        state.ordered = false;
        // A failure is harmless: the log then makes smaller files itself, and reports when it cannot.
        state.ready.extend(made.into_iter().flatten());
    }

    /// Ends all work on files. No file is touched after this returns.
    pub fn close(&self) {
        let mut state = self.lock();
        state.closed = true;
        while state.busy > 0 {
            state = self.rested.wait(state).unwrap_or_else(PoisonError::into_inner);
        }
    }

    fn fill(&self, bytes: u64, go_on: &mut dyn FnMut(usize) -> bool) -> io::Result<Spare> {
        self.prepare(bytes, |path| match write_zeros(&*self.files.create(path)?, bytes, go_on)? {
            true => Ok(()),
            false => Err(io::ErrorKind::Interrupted.into()),
        })
    }

    /// Writes a file under a temporary name, then renames it to a spare.
    fn prepare(&self, bytes: u64, write: impl FnOnce(&Path) -> io::Result<()>) -> io::Result<Spare> {
        if self.files.free(&self.dir)? < bytes {
            return Err(io::ErrorKind::StorageFull.into());
        }
        let path = self.fresh_path();
        let unfinished = path.with_extension("tmp");
        let done = write(&unfinished).and_then(|()| {
            self.files.rename(&unfinished, &path)?;
            self.files.sync_dir(&self.dir)
        });
        match done {
            Ok(()) => Ok(Spare { path, bytes, recycled: false }),
            Err(error) => {
                // Also frees the space on a full disk. If it fails, the next opening removes the file.
                let _ = self.files.remove(&unfinished);
                Err(error)
            }
        }
    }
}

/// Writes and flushes so many zeros from the start of a file; false when `go_on` stopped it.
pub fn write_zeros(file: &dyn File, bytes: u64, go_on: &mut dyn FnMut(usize) -> bool) -> io::Result<bool> {
    let zeros = vec![0; PIECE.min(bytes as usize)];
    for at in (0..bytes).step_by(PIECE) {
        let piece = PIECE.min((bytes - at) as usize);
        file.write_at(&zeros[..piece], at)?;
        file.sync()?;
        if !go_on(piece) {
            return Ok(false);
        }
    }
    Ok(true)
}

/// The file name of a spare.
pub fn name(number: u64) -> String {
    format!("spare-{number}")
}

/// The number in the file name of a spare.
pub fn number_of(name: &str) -> Option<u64> {
    name.strip_prefix("spare-")?.parse().ok()
}
