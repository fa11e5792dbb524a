//! Restores a data directory from a copy.

use super::folder::{MANIFEST, lock, path_of, write_sparse};
use super::look::end;
use super::now;
use crate::store::copy::files::Listed;
use crate::store::copy::folder::{Kept, Manifest};
use crate::support::files::{create_private_dir, sync_dir, write_durably};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fs::{self, File, OpenOptions};
use std::io::{self, ErrorKind, Read, Seek, SeekFrom};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;

/// The file in a space's directory that records restores, one per line.
const RESTORED: &str = "restored";
const PIECE: usize = 1 << 20;

/// One restore of a space.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Restored {
    /// The index that the copy had reached: everything above it is lost.
    pub index: u64,
    /// When the copy was made, in milliseconds since 1970.
    pub taken: u64,
    /// When it was restored, in milliseconds since 1970.
    pub at: u64,
    /// The directory of the copy.
    pub from: String,
}

/// The restores of a space, newest last. Invalid lines are skipped.
pub fn restored(space: &Path) -> Vec<Restored> {
    let text = fs::read_to_string(space.join(RESTORED)).unwrap_or_default();
    text.lines().filter_map(|line| serde_json::from_str(line).ok()).collect()
}

/// Restores the copy in `dir` to the empty directory `data`. Returns the defects of the copy, by file; if there are any, `data` is left empty.
///
/// With `is_backup`, the restore is recorded, because what the spaces did later is lost. Otherwise the copy is moved, and no longer exists.
/// `progress` gets the number of bytes written so far.
pub fn restore(
    dir: &Path,
    manifest: &Manifest,
    data: &Path,
    is_backup: bool,
    progress: impl FnMut(u64),
) -> io::Result<Vec<String>> {
    let _held = lock(dir)?;
    if !is_backup {
        fs::remove_file(dir.join(MANIFEST))?;
        return place_all(None, manifest, data, progress, |kept, _| move_file(dir, kept, data));
    }
    let from = dir.canonicalize().unwrap_or_else(|_| dir.to_owned()).display().to_string();
    place_all(Some(&from), manifest, data, progress, |kept, come| match !kept.blake3.is_empty() {
        true => copy_file(dir, kept, data, come),
        // The objects of a bucket were copied into this folder.
        false => join_pieces(kept, data, come, |name| fs::read(dir.join(name))),
    })
}

/// Makes a file from the objects of a bucket, and checks their hashes.
pub(super) fn join_pieces(
    kept: &Kept,
    data: &Path,
    come: &mut dyn FnMut(u64),
    mut get: impl FnMut(&str) -> io::Result<Vec<u8>>,
) -> io::Result<()> {
    let (file, mut at) = (create(kept, data)?, 0);
    for (hash, _) in &kept.pieces {
        let bytes = get(&format!("files/{hash}"))?;
        if *blake3::hash(&bytes).to_hex() != **hash {
            return Err(io::Error::other(format!("files/{hash} does not match its hash")));
        }
        write_sparse(&file, &bytes, at)?;
        at += bytes.len() as u64;
        come(bytes.len() as u64);
    }
    if at == kept.listed.data {
        pad(&file, kept)
    } else {
        Err(io::Error::other("its objects have another length"))
    }
}

fn create(kept: &Kept, data: &Path) -> io::Result<File> {
    let to = data.join(&kept.listed.path);
    create_private_dir(to.parent().unwrap_or(data))?;
    OpenOptions::new().create_new(true).write(true).mode(0o600).open(&to)
}

/// Places each file. `from` names a backup.
pub(super) fn place_all(
    from: Option<&str>,
    manifest: &Manifest,
    data: &Path,
    mut progress: impl FnMut(u64),
    mut place: impl FnMut(&Kept, &mut dyn FnMut(u64)) -> io::Result<()>,
) -> io::Result<Vec<String>> {
    create_private_dir(data)?;
    let _data = crate::store::home::lock(data).map_err(io::Error::other)?;
    let mut wrong = Vec::new();
    let mut done = 0;
    // The token is written last, when everything else is complete: no node starts without it.
    let (token, others): (Vec<_>, Vec<_>) =
        manifest.files.iter().partition(|kept| kept.listed.path == "token");
    for kept in others.into_iter().chain(token) {
        if !wrong.is_empty() && kept.listed.path == "token" {
            continue;
        }
        let come = &mut |bytes| {
            done += bytes;
            progress(done);
        };
        if let Err(why) = place(kept, come) {
            wrong.push(format!("{}: {why}", kept.listed.path));
        }
    }
    if wrong.is_empty() {
        if let Some(from) = from {
            note(from, manifest, data)?;
        }
        flush(manifest, data)?;
    } else {
        for entry in fs::read_dir(data)? {
            let path = entry?.path();
            if path.is_dir() { fs::remove_dir_all(path)? } else { fs::remove_file(path)? }
        }
    }
    Ok(wrong)
}

/// Checks the hash of one file and moves it.
fn move_file(dir: &Path, kept: &Kept, data: &Path) -> io::Result<()> {
    let (from, to) = (path_of(dir, kept), data.join(&kept.listed.path));
    create_private_dir(to.parent().unwrap_or(data))?;
    let file = OpenOptions::new().read(true).write(true).open(&from)?;
    let mut hasher = blake3::Hasher::new();
    hasher.update_reader((&file).take(kept.listed.data))?;
    finish(&file, kept, &hasher)?;
    fs::rename(from, to)
}

/// Copies one file and checks its hash.
fn copy_file(dir: &Path, kept: &Kept, data: &Path, come: &mut dyn FnMut(u64)) -> io::Result<()> {
    let mut from = File::open(path_of(dir, kept)).map_err(|error| match error.kind() {
        ErrorKind::NotFound => io::Error::other(format!("files/{} is missing", kept.stored)),
        _ => error,
    })?;
    let file = create(kept, data)?;
    let (mut hasher, mut at, mut bytes) = (blake3::Hasher::new(), 0, vec![0; PIECE]);
    while at < kept.listed.data {
        let most = (kept.listed.data - at).min(PIECE as u64) as usize;
        let read = from.read(&mut bytes[..most])?;
        if read == 0 {
            break;
        }
        hasher.update(&bytes[..read]);
        write_sparse(&file, &bytes[..read], at)?;
        at += read as u64;
        come(read as u64);
    }
    finish(&file, kept, &hasher)
}

/// Checks the hash of a file, and completes it.
fn finish(file: &File, kept: &Kept, hasher: &blake3::Hasher) -> io::Result<()> {
    if *hasher.finalize().to_hex() != *kept.blake3 {
        return Err(io::Error::other(format!("files/{} does not match its hash", kept.stored)));
    }
    pad(file, kept)
}

/// Writes the zeros with which a log reserves room after its data, and flushes the file.
fn pad(mut file: &File, kept: &Kept) -> io::Result<()> {
    let Listed { bytes, data, .. } = kept.listed;
    // Zeros at the end of the data were left out as well.
    file.set_len(data)?;
    file.seek(SeekFrom::Start(data))?;
    io::copy(&mut io::repeat(0).take(bytes - data), &mut file)?;
    file.sync_all()
}

/// Records the restore in each space.
fn note(from: &str, manifest: &Manifest, data: &Path) -> io::Result<()> {
    for space in &manifest.spaces {
        let folder = data.join("spaces").join(&space.space);
        add(
            &folder,
            Restored { index: space.index, taken: manifest.taken, at: now(), from: from.to_owned() },
        )?;
        crate::store::damage::repairs::add(
            &folder,
            &format!("restored a backup that ends at index {}", space.index),
            None,
        )?;
    }
    Ok(())
}

pub(crate) fn add(space: &Path, new: Restored) -> io::Result<()> {
    let all = restored(space).into_iter().chain([new]);
    let lines: Vec<String> = all.filter_map(|one| serde_json::to_string(&one).ok()).collect();
    write_durably(&space.join(RESTORED), &[lines.join("\n").as_bytes(), b"\n"], 0o600)
}

/// Records in each space that it continues from one member of a cluster. Like a backup, that member may lack the newest entries.
pub(crate) fn note_recovery(data: &Path) -> io::Result<()> {
    let home = crate::store::home::names(&data.join("spaces")).map_err(io::Error::other)?;
    home.iter().try_for_each(|name| note_survivor(name, &data.join("spaces").join(name)))
}

/// The same for one closed space.
pub(crate) fn note_survivor(name: &str, dir: &Path) -> io::Result<()> {
    // A space that cannot be read is reported when it is opened.
    let Ok(at) = end(name, dir) else { return Ok(()) };
    add(
        dir,
        Restored { index: at.index, taken: at.time, at: now(), from: "the survivor of a cluster".to_owned() },
    )
}

/// Makes the names of all files durable.
fn flush(manifest: &Manifest, data: &Path) -> io::Result<()> {
    let mut folders = BTreeSet::new();
    for kept in &manifest.files {
        folders.extend(data.join(&kept.listed.path).ancestors().skip(1).map(Path::to_owned));
    }
    let within = folders.iter().filter(|folder| folder.starts_with(data));
    within.rev().try_for_each(|folder| sync_dir(folder))
}
