//! Writes the event log; used by the loop.
//!
//! Frames are buffered and written to the file when there are many, when the space is idle, and when there are listeners.
//! A failed write (full disk) is tried again later. Frames that are never written are created again from the log at the next start.

use super::reader::end_of;
use super::{FILE_MAX, MAGIC, START, files, frame, path_of};
use crate::support::files::create_private_dir;
use std::fs::File;
use std::io;
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use synod_core::effects::Effects;

/// Size of the buffer in bytes at which frames are written to the file.
const BUFFER: usize = 256 << 10;
/// Size of the buffer in bytes at which a failing writer gives up until the next start.
const BUFFER_MAX: usize = 64 << 20;

/// The writer of the event log. See the [module](self).
#[derive(Debug)]
pub struct Writer {
    dir: PathBuf,
    /// The newest file. It is opened for each write, so that an idle space needs no descriptor.
    file: Option<PathBuf>,
    /// The valid length of the file in bytes.
    length: u64,
    /// The size of all other files in bytes.
    older: u64,
    buffer: Vec<u8>,
    /// The newest entry: position, last index, time.
    tail: (u64, u64, u64),
    /// The newest index in the file.
    written: u64,
    given_up: bool,
}

impl Writer {
    /// Opens the event log in `dir` and cuts it back to its last valid frame.
    pub fn open(dir: &Path) -> io::Result<Writer> {
        create_private_dir(dir)?;
        let mut writer = Writer {
            dir: dir.to_owned(),
            file: None,
            length: 0,
            older: 0,
            buffer: Vec::new(),
            tail: (0, 0, 0),
            written: 0,
            given_up: false,
        };
        for first in files(dir)?.into_iter().rev() {
            let path = path_of(dir, first);
            if writer.file.is_some() {
                writer.older += path.metadata()?.len();
                continue;
            }
            match end_of(&path)? {
                (end, Some(tail)) => {
                    File::options().write(true).open(&path)?.set_len(end)?;
                    (writer.file, writer.length, writer.tail, writer.written) =
                        (Some(path), end, tail, tail.1);
                }
                _ => std::fs::remove_file(&path)?,
            }
        }
        Ok(writer)
    }

    /// The newest entry: its log position, last index and time; zeros if there is none.
    pub fn tail(&self) -> (u64, u64, u64) {
        self.tail
    }

    /// The newest index in the files.
    pub fn written(&self) -> u64 {
        self.written
    }

    /// The size of all files in bytes.
    pub fn bytes(&self) -> u64 {
        self.older + self.length
    }

    /// Whether frames were lost because the disk was full.
    pub fn has_given_up(&self) -> bool {
        self.given_up
    }

    /// Removes the files that contain only indexes below `index`.
    pub fn trim(&mut self, index: u64) -> io::Result<()> {
        for pair in files(&self.dir)?.windows(2).filter(|pair| pair[1] <= index) {
            let path = path_of(&self.dir, pair[0]);
            let length = path.metadata()?.len();
            std::fs::remove_file(path)?;
            self.older = self.older.saturating_sub(length);
        }
        Ok(())
    }

    /// Removes everything, because it belongs to another history or a gap follows it.
    pub fn clear(&mut self) -> io::Result<()> {
        (self.file, self.length, self.older) = (None, 0, 0);
        self.buffer.clear();
        (self.tail, self.written) = ((0, 0, 0), 0);
        files(&self.dir)?.into_iter().try_for_each(|first| std::fs::remove_file(path_of(&self.dir, first)))
    }

    /// Adds the results of the entry at `position` to the buffer.
    pub fn push(&mut self, position: u64, requests: u32, effects: &Effects) {
        if self.given_up || requests == 0 {
            return;
        }
        self.tail = (position, effects.first.0 + requests as u64 - 1, effects.time.0);
        frame::write(&mut self.buffer, position, requests, effects);
    }

    /// Whether the buffer should be flushed.
    pub fn is_heavy(&self) -> bool {
        self.buffer.len() >= BUFFER
    }

    /// Writes the buffer. After an error the buffer is kept for the next attempt.
    pub fn flush(&mut self) -> io::Result<()> {
        if self.buffer.is_empty() {
            return Ok(());
        }
        let written = self.write();
        if written.is_err() && self.buffer.len() > BUFFER_MAX {
            self.given_up = true;
            self.buffer = Vec::new();
        }
        written
    }

    fn write(&mut self) -> io::Result<()> {
        if self.length >= FILE_MAX || self.file.is_none() {
            self.begin_file()?;
        }
        let Some(path) = &self.file else { return Ok(()) };
        File::options().write(true).open(path)?.write_all_at(&self.buffer, self.length)?;
        self.length += self.buffer.len() as u64;
        self.written = self.tail.1;
        self.buffer.clear();
        self.buffer.shrink_to(BUFFER * 4);
        Ok(())
    }

    /// Starts the next file, named by the first index in the buffer.
    fn begin_file(&mut self) -> io::Result<()> {
        let Some(first) = self.buffer.get(16..24) else { return Ok(()) };
        let first = u64::from_le_bytes(first.try_into().unwrap_or_default());
        let path = path_of(&self.dir, first);
        let file = File::options().write(true).create(true).truncate(true).mode(0o600).open(&path)?;
        file.write_all_at(&[&MAGIC[..], &first.to_le_bytes()].concat(), 0)?;
        self.older += self.length;
        (self.file, self.length) = (Some(path), START);
        Ok(())
    }
}
