//! The log on a local disk.
//!
//! Appended entries are collected in a buffer.
//! [`Log::sync`] writes them as one frame into a zero-filled file, and flushes once.
//! The order is final as soon as `append` returns, so the fold runs before the flush.
//!
//! ```text
//!   append ─▶ buffer ─┬─ deliver: returned at once, never read back from disk
//!                     └─ sync: one pwrite + one fdatasync ─▶ durable
//!
//!   DIR/lock   0000000007.segment  0000000008.segment   spare-3 (next)   spare-1 (reserve)
//! ```
//!
//! Invariants:
//!
//! - At most one record is unflushed.
//! - A segment gets its name only after its head is durable.
//! - The next segment begins only when everything before it is durable.
//! - Pending entries always fit into the segment that is being written.
//! - After the first failed write or flush every call fails.
//!
//! Only rewriting compresses. There is no encryption and no direct I/O.
//! There is no thread for writing either: on small machines flushing inline was faster, except with deep pipelining.
//!
//! Modules: [`files`] system calls · `frame` and `segment` the format (`docs/reference/node/disk-format.md`) ·
//! `walk` reads record by record · `recover` opening · `reader` reading back · `placement` where the next frame goes ·
//! `spares` and `pool` files that are filled ahead · `viewer` reading next to the owner ·
//! `rewrite` rewriting closed segments · `floor` the first segment that must exist ·
//! `salvage` reading a damaged log · `copied` checking a copy of a segment · `options`.

mod copied;
pub mod files;
mod floor;
mod frame;
mod options;
mod placement;
mod pool;
mod reader;
mod recover;
mod rewrite;
mod salvage;
mod segment;
#[cfg(any(test, feature = "contract"))]
pub mod simulated;
mod spares;
mod viewer;
mod walk;

use std::collections::VecDeque;
use std::hash::{BuildHasher, RandomState};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use self::files::LockError;
use self::frame::{HEADER, Kind};
use self::reader::Reader;
use self::segment::Segment;
use self::spares::Spares;
use crate::{Adopted, Class, Delivered, Draft, Entry, Fault, Log, Position, Read, Rewriter, Waste};

pub use self::copied::{Copied, Stretch};
pub use self::options::Options;
pub use self::pool::Pool;
pub use self::recover::Recovery;
pub use self::salvage::{Run, Salvage};
pub use self::segment::VERSION as FORMAT;
pub use self::viewer::Viewer;

/// A larger frame buffer is freed after its flush.
const BUFFER_KEPT: usize = 4 << 20;

/// The log on a local disk. See the [module](self).
pub struct DiskLog {
    dir: PathBuf,
    options: Options,
    /// Rising, without gaps; the last one is being written. Never empty.
    segments: VecDeque<Segment>,
    spares: Arc<Spares>,
    /// The file kept for `Class::Reserved`; none while it is in use.
    reserve: Option<spares::Spare>,
    /// The file size for which there was no space last time.
    starved: Option<u64>,
    /// Space for a header, then the entries since the last flush.
    buffer: Vec<u8>,
    /// The number of entries in the buffer.
    pending: u32,
    /// The last durable position.
    durable: u64,
    output: VecDeque<Delivered>,
    reader: Option<Reader>,
    /// The last record is a frame that no mark has confirmed yet.
    unconfirmed: bool,
    sealed: bool,
    closed: bool,
    /// New segments belong to a member of a cluster.
    shared: bool,
    /// The fault that ended this log.
    poison: Option<Fault>,
    recovery: Recovery,
    /// The first segment that must exist, if a file names it.
    floor: Option<u64>,
    /// Without one, the last segment is opened for each write.
    seat: Option<pool::Seat>,
    /// The last field, so that the directory is unlocked after everything else is dropped.
    _lock: Box<dyn Send>,
}

impl DiskLog {
    /// Opens the log in a directory, and creates or recovers it.
    ///
    /// Faults: `Locked`, `Damaged`, `Newer`, `Io`; `Full` only when there is no space for the first segment of a new log.
    /// After a fault the files are unchanged, except for unfinished spare files.
    pub fn open(dir: impl AsRef<Path>, options: Options) -> Result<DiskLog, Fault> {
        let dir = dir.as_ref();
        let options = options.sane();
        let files = options.files.clone();
        files.create_dir(dir).map_err(|error| Fault::io("create", dir, error))?;
        let lock = files.lock(dir).map_err(|error| locked(dir, error))?;
        let found = recover::look(dir, &files)?;
        let mut log = DiskLog {
            dir: dir.to_owned(),
            segments: found.segments.into(),
            spares: Arc::new(Spares::new(dir, files, found.spares)),
            options,
            reserve: None,
            starved: None,
            buffer: vec![0; HEADER],
            pending: 0,
            durable: 0,
            output: VecDeque::new(),
            reader: None,
            unconfirmed: false,
            sealed: false,
            closed: false,
            shared: false,
            poison: None,
            recovery: Recovery { confirmed: true, ..Recovery::default() },
            floor: found.floor,
            seat: None,
            _lock: lock,
        };
        log.start()?;
        log.let_go();
        Ok(log)
    }

    /// What recovery found and did when the log was opened.
    pub fn recovery(&self) -> &Recovery {
        &self.recovery
    }

    /// Reads and checks all entries; returns their number, or the damage.
    pub fn verify(&mut self) -> Result<u64, Fault> {
        let mut next = self.oldest();
        let mut entries = 0;
        loop {
            let Read::Entries(found) = self.read(next, 1 << 20)? else { return Ok(entries) };
            let Some(last) = found.last() else { return Ok(entries) };
            next = last.position.next();
            entries += found.len() as u64;
        }
    }

    fn start(&mut self) -> Result<(), Fault> {
        match self.segments.back_mut() {
            Some(last) => {
                let end = recover::find_end(&self.dir, last)?;
                recover::settle(last, &end)?;
                self.durable = end.durable;
                self.sealed = end.sealed;
                self.recovery = end.recovery;
            }
            None => self.create_first_segment()?,
        }
        if self.floor.is_none() {
            self.raise_floor(self.segments[0].head.seq)?;
        }
        self.restore_reserve();
        Ok(())
    }

    fn create_first_segment(&mut self) -> Result<(), Fault> {
        let bytes = self.options.segment_first;
        let spare = match self.spares.take_largest(bytes).map_or_else(|| self.spares.make(bytes), Ok) {
            Ok(spare) => spare,
            Err(error) if error.kind() == std::io::ErrorKind::StorageFull => {
                return Err(Fault::Full { dir: self.dir.display().to_string(), class: "work" });
            }
            Err(error) => return Err(Fault::io("fill", &self.dir, error)),
        };
        let segment = self.make_segment(&spare, placement::first_head(&spare))?;
        self.segments.push_back(segment);
        Ok(())
    }

    fn active(&self) -> &Segment {
        &self.segments[self.segments.len() - 1]
    }

    fn active_mut(&mut self) -> &mut Segment {
        let last = self.segments.len() - 1;
        &mut self.segments[last]
    }

    /// Keeps the last segment open from now on, if the pool has a seat for this log.
    fn take_seat(&mut self) {
        if self.seat.is_none()
            && let Some(seat) = self.options.pool.seat()
            && let Ok(file) = self.options.files.open(&self.active().path)
        {
            self.active_mut().file = file;
            self.seat = Some(seat);
        }
    }

    /// Closes the last segment, if the log shares a pool with others.
    fn let_go(&mut self) {
        if self.options.pool.is_running() {
            let files = self.options.files.clone();
            self.active_mut().close(&files);
            (self.seat, self.reader) = (None, None);
        }
    }

    fn payload_bytes(&self) -> usize {
        self.buffer.len() - HEADER
    }

    fn live(&self) -> Result<(), Fault> {
        self.poison.clone().map_or(Ok(()), Err)
    }

    /// Runs work unless the log has failed. Remembers a fatal fault, which every later call returns.
    fn guarded<T>(&mut self, work: impl FnOnce(&mut DiskLog) -> Result<T, Fault>) -> Result<T, Fault> {
        self.live()?;
        let result = work(self);
        self.poison = result.as_ref().err().filter(|fault| fault.is_fatal()).cloned();
        result
    }

    /// Writes the pending entries as one frame and flushes it.
    fn flush(&mut self) -> Result<(), Fault> {
        if self.pending == 0 {
            return Ok(());
        }
        self.take_seat();
        let last = self.segments.len() - 1;
        let segment = &mut self.segments[last];
        let header =
            frame::close(&mut self.buffer, self.durable, self.pending, segment.head.salt, segment.end);
        let written = segment.file.write_at(&self.buffer, segment.end);
        written.map_err(|error| Fault::io("write", &segment.path, error))?;
        segment.file.sync().map_err(|error| Fault::io("flush", &segment.path, error))?;
        segment.note(header.first, segment.end);
        segment.end += header.span();
        self.durable += u64::from(self.pending);
        self.pending = 0;
        self.buffer.truncate(HEADER);
        self.buffer.shrink_to(BUFFER_KEPT);
        self.unconfirmed = true;
        self.look_ahead();
        Ok(())
    }

    /// Flushes pending entries and confirms the last frame with a mark.
    fn confirm(&mut self) -> Result<(), Fault> {
        self.flush()?;
        if self.unconfirmed {
            let durable = self.durable;
            self.active_mut().write_note(Kind::Mark, durable, true)?;
            self.unconfirmed = false;
        }
        Ok(())
    }

    fn write_seal(&mut self) -> Result<(), Fault> {
        self.flush()?;
        if !self.sealed {
            let durable = self.durable;
            self.active_mut().write_note(Kind::Seal, durable, true)?;
            self.unconfirmed = false;
            self.sealed = true;
        }
        Ok(())
    }

    fn admit(&self, bytes: usize) -> Result<(), Fault> {
        self.live()?;
        if self.sealed {
            return Err(Fault::Sealed { after: self.durable });
        }
        if self.closed {
            return Err(Fault::Closed);
        }
        if bytes > self.options.entry_max {
            return Err(Fault::TooLarge { bytes, max: self.options.entry_max });
        }
        Ok(())
    }
}

impl Log for DiskLog {
    fn append(&mut self, entry: Vec<u8>, class: Class) -> Result<Position, Fault> {
        self.admit(entry.len())?;
        self.guarded(|log| log.make_room(entry.len(), class))?;
        frame::push_entry(&mut self.buffer, &entry);
        self.pending += 1;
        self.output.push_back(Delivered { position: self.tail(), entry: Entry::from(entry) });
        Ok(self.tail())
    }

    fn deliver(&mut self) -> Option<Delivered> {
        self.output.pop_front()
    }

    fn sync(&mut self) -> Result<(), Fault> {
        self.guarded(Self::flush)
    }

    fn durable(&self) -> Position {
        Position(self.durable)
    }

    fn tail(&self) -> Position {
        Position(self.durable + u64::from(self.pending))
    }

    fn oldest(&self) -> Position {
        Position(self.segments[0].head.first)
    }

    fn read(&mut self, from: Position, max_bytes: usize) -> Result<Read, Fault> {
        self.guarded(|log| log.read_from(from, max_bytes))
    }

    fn idle(&mut self) -> Result<(), Fault> {
        self.guarded(Self::confirm).map(|()| self.let_go())
    }

    fn trim(&mut self, before: Position) -> Result<(), Fault> {
        self.guarded(|log| log.remove_before(before.0))
    }

    fn seal(&mut self) -> Result<(), Fault> {
        self.guarded(Self::write_seal)
    }

    fn close(&mut self) -> Result<(), Fault> {
        self.idle()?;
        self.closed = true;
        Ok(())
    }

    fn turn(&mut self) -> Result<(), Fault> {
        self.guarded(|log| if log.closed { Err(Fault::Closed) } else { log.end_segment() })
    }

    fn share(&mut self) -> Result<(), Fault> {
        self.shared = true;
        if self.active().head.shared { Ok(()) } else { self.turn() }
    }

    fn rewriter(&self) -> Box<dyn Rewriter> {
        Box::new(self.make_rewriter())
    }

    fn adopt(&mut self, draft: Draft) -> Result<Adopted, Fault> {
        self.guarded(|log| log.take_over(draft))
    }

    fn shed(&mut self) -> Result<Waste, Fault> {
        self.live()?;
        Ok(self.withdraw_recycled())
    }

    fn has_room_for_work(&mut self) -> bool {
        self.poison.is_none() && self.can_work()
    }

    fn entry_max(&self) -> usize {
        self.options.entry_max
    }

    fn bytes(&self) -> u64 {
        let older = self.segments.iter().rev().skip(1).map(|segment| segment.head.length);
        older.sum::<u64>() + self.active().end
    }
}

impl Drop for DiskLog {
    /// Writes nothing: dropping a log without closing it is a crash.
    fn drop(&mut self) {
        self.spares.close();
    }
}

fn locked(dir: &Path, error: LockError) -> Fault {
    match error {
        LockError::Held(holder) => Fault::Locked { dir: dir.to_owned(), holder },
        LockError::Io(error) => Fault::io("lock", dir, error),
    }
}

/// A number that cannot be guessed, from the seeds of the standard library's hash maps.
fn random() -> u64 {
    RandomState::new().hash_one(0)
}
