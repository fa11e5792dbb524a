//! Decides where the next frame goes: the current segment, a spare, a new file, or the reserve.
//!
//! ```text
//!   Class::Normal:    segment ─▶ spare ─▶ new file ─▶ refused (full)
//!   Class::Reserved:  segment ─▶ spare ─▶ new file ─▶ reserve ─▶ refused (full)
//! ```
//!
//! Normal entries are also refused while the reserve is in use.
//! So on a full disk reserved entries still have the whole reserve when normal ones are refused.
//! Service resumes by itself when the reserve can be restored, from free space or from a trimmed segment.
//!
//! All this happens before an entry is accepted, so an accepted entry always has space.

use std::io;
use std::sync::Arc;

use super::frame::{Kind, entry_span, span};
use super::segment::{self, Head, START, Segment};
use super::spares::Spare;
use super::{DiskLog, Options, random};
use crate::{Class, Fault};

impl DiskLog {
    /// Makes sure that an entry of this many bytes fits after the pending ones.
    pub(super) fn make_room(&mut self, entry: usize, class: Class) -> Result<(), Fault> {
        if class == Class::Normal && !self.restore_reserve() {
            return Err(self.full(class));
        }
        if self.active().fits(span(self.payload_bytes() + entry_span(entry))) {
            return Ok(());
        }
        // The pending entries fit here and get their own frame; the new entry goes into the next segment.
        self.flush()?;
        let needed = span(entry_span(entry));
        if self.active().fits(needed) {
            return Ok(());
        }
        let bytes = segment::length_for(needed);
        let Some(spare) = self.find_spare(bytes, class)? else {
            // No space for an oversized entry does not mean no space for ordinary ones.
            if bytes <= self.options.segment_min {
                self.starved = Some(bytes);
            }
            return Err(self.full(class));
        };
        self.turn_to(spare)
    }

    /// Whether a normal entry of ordinary size would be accepted.
    pub(super) fn can_work(&mut self) -> bool {
        if !self.restore_reserve() {
            return false;
        }
        let Some(bytes) = self.starved else { return true };
        let room = self.spares.has(bytes) || self.make(bytes).map(|spare| self.spares.put(spare)).is_ok();
        if room {
            self.starved = None;
        }
        room
    }

    /// Orders the next segment once a quarter of the current one is used. Idle spaces need none.
    pub(super) fn look_ahead(&mut self) {
        let (end, length) = (self.active().end, self.active().head.length);
        if end * 4 > length && self.spares.ready() == 0 {
            self.options.pool.order(&self.spares, self.planned());
        }
    }

    /// The size of the next regular segment: twice the largest one.
    pub(super) fn planned(&self) -> u64 {
        (self.largest() * 2).clamp(self.options.segment_first, self.options.segment_max)
    }

    fn largest(&self) -> u64 {
        self.segments.iter().map(|segment| segment.head.length).max().unwrap_or(0)
    }

    /// The size of the reserve, which grows with a small log.
    fn reserve_bytes(&self) -> u64 {
        let Options { segment_first, segment_min, reserve, .. } = self.options;
        match self.largest().max(segment_first) {
            small if small < segment_min => small.min(reserve),
            _ => reserve,
        }
    }

    /// Replaces a reserve that the log has outgrown. A failure leaves the smaller one, or a needless spare.
    fn grow_reserve(&mut self) {
        let bytes = self.reserve_bytes();
        if self.reserve.as_ref().is_some_and(|spare| spare.bytes < bytes)
            && let Ok(larger) = self.spares.make(bytes)
            && let Some(old) = self.reserve.replace(larger)
        {
            let _ = self.options.files.remove(&old.path);
        }
    }

    fn find_spare(&mut self, bytes: u64, class: Class) -> Result<Option<Spare>, Fault> {
        if let Some(spare) = self.spares.take_largest(bytes) {
            return Ok(Some(spare));
        }
        match self.make(bytes) {
            Ok(spare) => return Ok(Some(spare)),
            Err(error) if error.kind() == io::ErrorKind::StorageFull => {}
            Err(error) => return Err(Fault::io("fill", &self.dir, error)),
        }
        if class == Class::Reserved && self.reserve.as_ref().is_some_and(|spare| spare.bytes >= bytes) {
            return Ok(self.reserve.take());
        }
        Ok(None)
    }

    /// Makes a file now, of the planned size, or a small one when the disk has little space left.
    ///
    /// With a pool the file is only allocated: filling it would block all callers, and the pool is already filling one.
    fn make(&self, bytes: u64) -> io::Result<Spare> {
        let planned = self.planned();
        let size = self.spares.modest(planned).max(bytes).max(self.options.segment_min.min(planned));
        if self.options.pool.is_running() { self.spares.allocate(size) } else { self.spares.make(size) }
    }

    /// Restores the reserve if it was used; false when there is no space for it.
    pub(super) fn restore_reserve(&mut self) -> bool {
        if self.reserve.is_none() {
            let bytes = self.reserve_bytes();
            self.reserve = self.spares.take_smallest(bytes).or_else(|| self.spares.make(bytes).ok());
        }
        self.reserve.is_some()
    }

    /// Begins the next segment although the current one is not full, so that everything durable is in closed segments.
    pub(super) fn end_segment(&mut self) -> Result<(), Fault> {
        self.flush()?;
        // A sealed log writes nothing more, and its last segment has to keep the seal.
        if self.sealed || self.durable < self.active().head.first {
            return Ok(());
        }
        match self.find_spare(segment::length_for(0), Class::Reserved)? {
            Some(spare) => self.turn_to(spare),
            None => Err(self.full(Class::Reserved)),
        }
    }

    /// Begins the next segment. Everything before it is already durable.
    fn turn_to(&mut self, spare: Spare) -> Result<(), Fault> {
        let head = Head {
            seq: self.active().head.seq + 1,
            first: self.durable + 1,
            salt: random(),
            length: spare.bytes,
            log: self.active().head.log,
            recycled: spare.recycled,
            rewritten: false,
            compressed: false,
            shared: self.shared,
        };
        let next = self.make_segment(&spare, head)?;
        // Reveals a missing last segment later; needs no flush of its own.
        let durable = self.durable;
        self.active_mut().write_note(Kind::Turn, durable, false)?;
        self.segments.back_mut().into_iter().for_each(|full| full.close(&self.options.files));
        self.segments.push_back(next);
        self.unconfirmed = false;
        if self.seat.is_none() {
            self.let_go();
        }
        self.grow_reserve();
        Ok(())
    }

    /// Turns a spare into a segment: write the head, flush, rename, flush.
    pub(super) fn make_segment(&self, spare: &Spare, head: Head) -> Result<Segment, Fault> {
        let files = &self.options.files;
        let path = self.dir.join(segment::name(head.seq));
        let file = files.open(&spare.path).map_err(|error| Fault::io("open", &spare.path, error))?;
        let written = file.write_at(&head.encode(), 0);
        written.map_err(|error| Fault::io("write", &spare.path, error))?;
        file.sync().map_err(|error| Fault::io("flush", &spare.path, error))?;
        files.rename(&spare.path, &path).map_err(|error| Fault::io("rename", &spare.path, error))?;
        files.sync_dir(&self.dir).map_err(|error| Fault::io("flush", &self.dir, error))?;
        Ok(Segment::new(path, file, head))
    }

    /// Removes whole segments before a position: keeps them as reserve or spare, or deletes them.
    pub(super) fn remove_before(&mut self, before: u64) -> Result<(), Fault> {
        let before = before.min(self.durable + 1);
        let left = self.segments.iter().rev().find(|segment| segment.head.first <= before);
        if let Some(first) = left.map(|segment| segment.head.seq) {
            self.raise_floor(first)?;
        }
        while self.segments.len() > 1 && self.segments[1].head.first <= before {
            let old = self.segments[0].head;
            let path = self.segments[0].path.clone();
            if self.reader.as_ref().is_some_and(|reader| reader.seq == old.seq) {
                self.reader = None;
            }
            self.recycle(&path, old.length)?;
            self.segments.pop_front();
        }
        Ok(())
    }

    fn recycle(&mut self, path: &std::path::Path, bytes: u64) -> Result<(), Fault> {
        let files = Arc::clone(&self.options.files);
        let as_reserve = self.reserve.is_none() && bytes >= self.reserve_bytes();
        let as_spare = bytes * 2 >= self.planned() && self.spares.ready() < self.options.spares_max;
        if as_reserve || as_spare {
            let spare = Spare { path: self.spares.fresh_path(), bytes, recycled: true };
            files.rename(path, &spare.path).map_err(|error| Fault::io("rename", path, error))?;
            if as_reserve { self.reserve = Some(spare) } else { self.spares.put(spare) }
        } else {
            files.remove(path).map_err(|error| Fault::io("remove", path, error))?;
        }
        // One flush for each: segments must disappear from the front, because a gap would look like damage.
        files.sync_dir(&self.dir).map_err(|error| Fault::io("flush", &self.dir, error))
    }

    fn full(&self, class: Class) -> Fault {
        let class = if class == Class::Normal { "work" } else { "everything" };
        Fault::Full { dir: self.dir.display().to_string(), class }
    }
}

/// The head of the first segment of a new log.
pub(super) fn first_head(spare: &Spare) -> Head {
    Head {
        seq: 1,
        first: 1,
        salt: random(),
        length: spare.bytes.max(START),
        log: random(),
        recycled: spare.recycled,
        rewritten: false,
        compressed: false,
        shared: false,
    }
}
