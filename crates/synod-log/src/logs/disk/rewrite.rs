//! Rewrites closed segments: another thread writes the new file, then the owner exchanges the two names.
//!
//! ```text
//!   0000000003.segment ──walk──▶ edit ──frames──▶ 0000000003.rewrite        any thread; not yet part of the log
//!            ▲                                          │ flush
//!            └────────────── exchange of names ─────────┘                   the owner; flush the directory
//!
//!   0000000003.rewrite   now the old bytes ──zeros, flush──▶ removed        any thread
//! ```
//!
//! A file named `.rewrite` is never part of the log: before the exchange it is a draft, afterwards it is the old segment.
//! So after a crash the next opening overwrites it with zeros and removes it.
//! A reader that has the old file open finds zeros instead of a record. It opens the segment again, sees another salt,
//! and continues there.
//!
//! If the file system cannot exchange names, the draft is renamed over the segment, and the old bytes are overwritten
//! through the open handle. A crash in between leaves them in blocks that belong to no file.
//!
//! The new segment is only as long as needed, its entries share frames of up to [`FRAME`] bytes, and it ends with a
//! turn. It contains nothing of an earlier use of the file.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::files::{File, Files};
use super::frame::{self, HEADER, Header, Kind};
use super::segment::{self, Head, START, Segment};
use super::spares::{Spare, Spares, write_zeros};
use super::viewer::look;
use super::walk::{Record, Step, Walker};
use super::{DiskLog, random};
use crate::compress::{BLOCK, compress};
use crate::rewrite::{Edit, Pace, check_edit};
use crate::{Adopted, Draft, Fault, Part, Position, Rewriter, Waste};

/// The approximate size of a frame: large enough that headers hardly matter, small enough that reading one entry reads
/// little else.
const FRAME: usize = 32 << 10;
/// How much is written before each flush, so that the log's own flushes do not wait long.
const PIECE: usize = 1 << 20;
/// The extension of drafts, and of replaced segments.
pub const ENDING: &str = ".rewrite";

/// Rewrites segments of a disk log.
pub struct DiskRewriter {
    spares: Arc<Spares>,
}

/// What the owner needs to adopt a draft.
struct Made {
    head: Head,
    file: Arc<dyn File>,
    path: PathBuf,
    /// The salt of the original segment.
    old_salt: u64,
}

impl Rewriter for DiskRewriter {
    fn parts(&mut self) -> Result<Vec<Part>, Fault> {
        let _busy = self.spares.enter().ok_or(Fault::Closed)?;
        let segments = look(self.spares.dir(), self.spares.files(), Vec::new(), 0)?;
        let parts = segments.windows(2).map(|pair| Part {
            first: Position(pair[0].head.first),
            next: Position(pair[1].head.first),
            bytes: pair[0].head.length,
            generation: pair[0].head.salt,
            recycled: pair[0].head.recycled,
            compressed: pair[0].head.compressed,
        });
        Ok(parts.collect())
    }

    fn rewrite(&mut self, part: &Part, edit: Edit<'_>, pace: Pace<'_>) -> Result<Option<Draft>, Fault> {
        let busy = self.spares.enter().ok_or(Fault::Closed)?;
        let (dir, files) = (self.spares.dir(), self.spares.files());
        let segments = look(dir, files, Vec::new(), 0)?;
        let old = segments.into_iter().find(|segment| segment.head.salt == part.generation);
        let Some(old) = old else { return Ok(None) };
        let path = dir.join(segment::name(old.head.seq)).with_extension(&ENDING[1..]);
        // The draft may be much smaller than the segment.
        if files.free(dir).map_err(|error| Fault::io("look at", dir, error))?
            < old.head.length.min(PIECE as u64)
        {
            return Err(full(dir));
        }
        let mut writer =
            SegmentWriter::new(&**files, &path, &Head { compressed: part.compressed, ..old.head })?;
        match writer.copy(&old, part, edit, &mut |piece| busy.goes_on(pace, piece)) {
            Ok(true) => {}
            // The owner waits for us; the next opening removes the file.
            Ok(false) if busy.is_over() => return Err(Fault::Closed),
            done => {
                // Remove the failed draft; if this fails too, the next opening does it.
                let _ = wipe_file(&**files, &path, &mut |_| true);
                return done.map(|_| None);
            }
        }
        let SegmentWriter { head, file, changed, .. } = writer;
        let waste = waste(&self.spares, path.clone());
        let made = Made { head, file, path, old_salt: old.head.salt };
        Ok(Some(Draft::new(*part, head.length, changed, Box::new(made), waste)))
    }
}

/// Writes a new segment.
struct SegmentWriter {
    head: Head,
    file: Arc<dyn File>,
    path: PathBuf,
    /// Space for a header, then entries.
    frame: Vec<u8>,
    count: u32,
    first: u64,
    /// The file offset of `piece`.
    offset: u64,
    /// Complete records that are not written yet.
    piece: Vec<u8>,
    changed: u64,
}

impl SegmentWriter {
    fn new(files: &dyn Files, path: &Path, old: &Head) -> Result<SegmentWriter, Fault> {
        // An existing file is an abandoned draft; it is overwritten before it is removed.
        wipe_file(files, path, &mut |_| true)?;
        let file = files.create(path).map_err(|error| Fault::io("create", path, error))?;
        let head = Head { salt: random(), recycled: false, rewritten: true, ..*old };
        Ok(SegmentWriter {
            head,
            file,
            path: path.to_owned(),
            frame: vec![0; HEADER],
            count: 0,
            first: old.first,
            // The head comes last. A hole in its place could not be written on a full disk.
            offset: 0,
            piece: vec![0; START as usize],
            changed: 0,
        })
    }

    /// Copies all entries of the part. False when the log was closed, or the segment was reused.
    fn copy(
        &mut self,
        old: &Segment,
        part: &Part,
        edit: Edit<'_>,
        go_on: &mut dyn FnMut(usize) -> bool,
    ) -> Result<bool, Fault> {
        let mut walker = Walker::new(old, START, old.head.length);
        let mut next = part.first.0;
        while next < part.next.0 {
            let record = match walker.step()? {
                Step::Record(record) if record.header.first == next => record,
                // The segment was trimmed and reused while it was read, or it is damaged.
                _ if !is_unchanged(old)? => return Ok(false),
                _ => {
                    let what = format!("no valid record for position {next}");
                    return Err(Fault::damaged(&old.path, walker.offset(), what));
                }
            };
            if record.header.kind != Kind::Frame {
                continue;
            }
            let what = "a frame whose entries do not match its length";
            let entries = record.entries().ok_or_else(|| Fault::damaged(&old.path, record.offset, what))?;
            let edited: Vec<_> = entries.map(|old| (edit(old.position, &old.entry), old.entry)).collect();
            if old.head.compressed && self.head.compressed && edited.iter().all(|(new, _)| new.is_none()) {
                self.keep(&record)?;
            } else {
                for (new, old) in &edited {
                    new.iter().try_for_each(|new| check_edit(old, new))?;
                    self.changed += u64::from(new.is_some());
                    self.push(new.as_deref().unwrap_or(old))?;
                }
            }
            next = record.header.next();
            if self.piece.len() >= PIECE && !self.write(go_on)? {
                return Ok(false);
            }
        }
        self.finish(go_on)
    }

    fn push(&mut self, entry: &[u8]) -> Result<(), Fault> {
        let most = if self.head.compressed { BLOCK } else { FRAME };
        if self.count > 0 && self.frame.len() + frame::entry_span(entry.len()) > most {
            self.close_frame()?;
        }
        frame::push_entry(&mut self.frame, entry);
        self.count += 1;
        Ok(())
    }

    /// Takes over a compressed frame without compressing it again.
    fn keep(&mut self, record: &Record) -> Result<(), Fault> {
        if self.count > 0 {
            self.close_frame()?;
        }
        self.frame.extend_from_slice(&record.payload);
        self.count = record.header.count;
        self.add_frame();
        Ok(())
    }

    fn close_frame(&mut self) -> Result<(), Fault> {
        if self.head.compressed {
            let packed =
                compress(&self.frame[HEADER..]).map_err(|error| Fault::io("compress", &self.path, error))?;
            self.frame.truncate(HEADER);
            self.frame.extend_from_slice(&packed);
        }
        self.add_frame();
        Ok(())
    }

    fn add_frame(&mut self) {
        let at = self.offset + self.piece.len() as u64;
        let header = frame::close(&mut self.frame, self.first - 1, self.count, self.head.salt, at);
        self.piece.extend_from_slice(&self.frame);
        self.frame.truncate(HEADER);
        self.first = header.next();
        self.count = 0;
    }

    /// Writes and flushes the collected records; false when it should stop.
    fn write(&mut self, go_on: &mut dyn FnMut(usize) -> bool) -> Result<bool, Fault> {
        let failed = |doing: &'static str, error: io::Error| match error.kind() {
            io::ErrorKind::StorageFull => full(self.path.parent().unwrap_or(&self.path)),
            _ => Fault::io(doing, &self.path, error),
        };
        self.file.write_at(&self.piece, self.offset).map_err(|error| failed("write", error))?;
        self.file.sync().map_err(|error| failed("flush", error))?;
        self.offset += self.piece.len() as u64;
        Ok(go_on(std::mem::take(&mut self.piece).len()))
    }

    /// Writes the last frame, a turn, zeros up to a full page, and the head.
    fn finish(&mut self, go_on: &mut dyn FnMut(usize) -> bool) -> Result<bool, Fault> {
        if self.count > 0 {
            self.close_frame()?;
        }
        let at = self.offset + self.piece.len() as u64;
        self.piece.extend_from_slice(&Header::note(Kind::Turn, self.first - 1).encode(self.head.salt, at));
        self.head.length = (at + HEADER as u64).next_multiple_of(4096);
        self.piece.resize((self.head.length - self.offset) as usize, 0);
        if !self.write(go_on)? {
            return Ok(false);
        }
        (self.piece, self.offset) = (self.head.encode(), 0);
        self.write(go_on)
    }
}

/// Whether the file still contains this segment.
fn is_unchanged(segment: &Segment) -> Result<bool, Fault> {
    match Head::read(&*segment.file, &segment.path) {
        Ok(head) => Ok(head == segment.head),
        Err(Fault::Damaged { .. }) => Ok(false),
        Err(fault) => Err(fault),
    }
}

fn full(dir: &Path) -> Fault {
    Fault::Full { dir: dir.display().to_string(), class: "rewriting" }
}

/// Overwrites a file with zeros and removes it. Does nothing when it does not exist; stops when `go_on` returns false.
pub fn wipe_file(files: &dyn Files, path: &Path, go_on: &mut dyn FnMut(usize) -> bool) -> Result<(), Fault> {
    let file = match files.open(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        opened => opened.map_err(|error| Fault::io("open", path, error))?,
    };
    if !wipe_bytes(&*file, go_on).map_err(|error| Fault::io("overwrite", path, error))? {
        return Ok(());
    }
    files.remove(path).map_err(|error| Fault::io("remove", path, error))?;
    let dir = path.parent().unwrap_or(path);
    files.sync_dir(dir).map_err(|error| Fault::io("flush", dir, error))
}

/// Overwrites a file with zeros; false when `go_on` stopped it before the end.
fn wipe_bytes(file: &dyn File, go_on: &mut dyn FnMut(usize) -> bool) -> io::Result<bool> {
    match write_zeros(file, file.len()?, go_on) {
        // Zeros that need new blocks would not replace the old bytes anyway.
        Err(error) if error.kind() == io::ErrorKind::StorageFull => Ok(true),
        done => done,
    }
}

/// Waste that is a file in the log's directory.
fn waste(spares: &Arc<Spares>, path: PathBuf) -> Waste {
    let spares = spares.clone();
    Waste::new(move |pace| {
        let busy = spares.enter().ok_or(Fault::Closed)?;
        wipe_file(&**spares.files(), &path, &mut |piece| busy.goes_on(pace, piece))
    })
}

/// Waste that is an open file without a name. This may be its last handle, so wiping does not stop halfway.
fn nameless(file: Arc<dyn File>, path: PathBuf) -> Waste {
    Waste::new(move |pace| {
        let wiped = wipe_bytes(&*file, &mut |piece| {
            pace(piece);
            true
        });
        wiped.map(|_| ()).map_err(|error| Fault::io("overwrite", &path, error))
    })
}

/// Waste that is a spare file; it is used again after it was wiped.
fn blank(spares: &Arc<Spares>, spare: Spare) -> Waste {
    let spares = spares.clone();
    Waste::new(move |pace| {
        let busy = spares.enter().ok_or(Fault::Closed)?;
        let files = spares.files();
        let failed = |error| Fault::io("overwrite", &spare.path, error);
        let file = files.open(&spare.path).map_err(failed)?;
        let whole = write_zeros(&*file, spare.bytes, &mut |piece| busy.goes_on(pace, piece));
        if whole.map_err(failed)? {
            spares.put(Spare { recycled: false, ..spare.clone() });
        }
        Ok(())
    })
}

impl DiskLog {
    pub(super) fn make_rewriter(&self) -> DiskRewriter {
        DiskRewriter { spares: self.spares.clone() }
    }

    /// Replaces a segment by its draft.
    pub(super) fn take_over(&mut self, draft: Draft) -> Result<Adopted, Fault> {
        let (made, waste) = draft.into_made();
        let no = |waste| Ok(Adopted { adopted: false, waste });
        let Ok(made) = made.downcast::<Made>() else { return no(waste) };
        let older = self.segments.len() - 1;
        let at = self.segments.iter().take(older).position(|segment| segment.head.salt == made.old_salt);
        let Some(at) = at else { return no(waste) };
        let path = self.segments[at].path.clone();
        let files = &self.options.files;
        let waste = match files.swap(&made.path, &path) {
            Ok(()) => waste,
            Err(error) if error.kind() == io::ErrorKind::Unsupported => {
                let old = files.open(&path).map_err(|error| Fault::io("open", &path, error))?;
                let renamed = files.rename(&made.path, &path);
                renamed.map_err(|error| Fault::io("rename", &made.path, error))?;
                nameless(old, path.clone())
            }
            Err(error) => return Err(Fault::io("exchange", &path, error)),
        };
        // The old file is overwritten only after this flush: until then a crash could bring it back.
        files.sync_dir(&self.dir).map_err(|error| Fault::io("flush", &self.dir, error))?;
        if self.reader.as_ref().is_some_and(|reader| reader.seq == made.head.seq) {
            self.reader = None;
        }
        self.segments[at] = Segment::new(path, made.file, made.head);
        self.segments[at].close(files);
        Ok(Adopted { adopted: true, waste })
    }

    /// Takes all spare files that contained a segment out of use, and the reserve if it did.
    pub(super) fn withdraw_recycled(&mut self) -> Waste {
        let reserve = self.reserve.take_if(|spare| spare.recycled);
        let spares = self.spares.take_recycled().into_iter().chain(reserve);
        spares.fold(Waste::none(), |waste, spare| waste.and(blank(&self.spares, spare)))
    }
}
