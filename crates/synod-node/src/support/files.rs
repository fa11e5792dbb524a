//! File operations for the data directory: private, durable, and without leftovers of erased data.

use std::fs::{self, DirBuilder, DirEntry, File, OpenOptions};
use std::io::{self, ErrorKind, Read, Seek, Write};
use std::os::unix::fs::{DirBuilderExt, FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use synod_log::logs::disk::files::{Files, Os};

/// The folder that a new file system has at its root.
pub const LOST_AND_FOUND: &str = "lost+found";

/// Turns the error `NotFound` into `None`.
pub fn found<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        result => result.map(Some),
    }
}

/// The entries of a directory; none if it is missing.
pub(crate) fn entries(dir: &Path) -> io::Result<Vec<DirEntry>> {
    found(fs::read_dir(dir))?.into_iter().flatten().collect()
}

/// The paths in a directory with this extension, sorted; none if it is missing.
pub(crate) fn with_extension(dir: &Path, extension: &str) -> io::Result<Vec<PathBuf>> {
    let mut paths: Vec<PathBuf> = entries(dir)?.iter().map(DirEntry::path).collect();
    paths.retain(|path| path.extension().is_some_and(|own| own == extension));
    paths.sort();
    Ok(paths)
}

/// Creates a directory and its parents with mode 0700, unless they exist.
pub fn create_private_dir(dir: &Path) -> io::Result<()> {
    DirBuilder::new().recursive(true).mode(0o700).create(dir)
}

/// Makes the names in a directory durable.
pub fn sync_dir(dir: &Path) -> io::Result<()> {
    File::open(dir)?.sync_all()
}

fn sync_parent(path: &Path) -> io::Result<()> {
    path.parent().map_or(Ok(()), sync_dir)
}

/// Reads from an offset until the buffer is full or the file ends. Returns the number of bytes read.
pub(crate) fn read_at(file: &File, buffer: &mut [u8], offset: u64) -> io::Result<usize> {
    let mut filled = 0;
    while filled < buffer.len() {
        match file.read_at(&mut buffer[filled..], offset + filled as u64)? {
            0 => break,
            read => filled += read,
        }
    }
    Ok(filled)
}

/// Creates a file that must not exist, and flushes its content but not its name.
pub(crate) fn write_new(path: &Path, parts: &[&[u8]], mode: u32) -> io::Result<()> {
    let mut file = OpenOptions::new().create_new(true).write(true).mode(mode).open(path)?;
    parts.iter().try_for_each(|part| file.write_all(part))?;
    file.sync_all()
}

/// Writes a file atomically and durably.
pub fn write_durably(path: &Path, parts: &[&[u8]], mode: u32) -> io::Result<()> {
    let unfinished = path.with_extension("unfinished");
    let _ = fs::remove_file(&unfinished);
    // On a full disk, half a file would keep the last room.
    write_new(&unfinished, parts, mode).inspect_err(|_| drop(fs::remove_file(&unfinished)))?;
    fs::rename(&unfinished, path)?;
    sync_parent(path)
}

/// Like [`write_durably`]; also overwrites the old content with zeros.
pub(crate) fn replace_durably(path: &Path, parts: &[&[u8]], mode: u32) -> io::Result<()> {
    let unfinished = path.with_extension("unfinished");
    wipe(&unfinished)?;
    write_new(&unfinished, parts, mode)?;
    let old = OpenOptions::new().write(true).open(path)?;
    match Os.swap(&unfinished, path) {
        Err(error) if error.kind() == ErrorKind::Unsupported => fs::rename(&unfinished, path)?,
        swapped => swapped?,
    }
    sync_parent(path)?;
    overwrite(&old)?;
    wipe(&unfinished)
}

/// Overwrites a file with zeros and removes it; does nothing if it is missing.
pub(crate) fn wipe(path: &Path) -> io::Result<()> {
    match found(OpenOptions::new().write(true).open(path))? {
        Some(file) => overwrite(&file)?,
        None => return Ok(()),
    }
    fs::remove_file(path)?;
    sync_parent(path)
}

/// Overwrites all files of a directory with zeros, and removes it; does nothing if it is missing.
pub(crate) fn wipe_all(dir: &Path) -> io::Result<()> {
    let Some(entries) = found(fs::read_dir(dir))? else { return Ok(()) };
    for entry in entries {
        let entry = entry?;
        if entry.file_type()?.is_dir() { wipe_all(&entry.path())? } else { wipe(&entry.path())? }
    }
    fs::remove_dir(dir)
}

fn overwrite(mut file: &File) -> io::Result<()> {
    let length = file.metadata()?.len();
    file.rewind()?;
    io::copy(&mut io::repeat(0).take(length), &mut file)?;
    file.sync_all()
}
