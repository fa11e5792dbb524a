//! Which files of a data directory belong to a copy, and how a replaced file is recognised.

use crate::store::parts::FOLDER;
use crate::support::files::{entries, found, read_at};
use serde::{Deserialize, Serialize};
use std::fs::{File, Metadata};
use std::io::{self, ErrorKind};
use std::os::unix::fs::MetadataExt;
use std::path::{Component, Path};
use std::time::UNIX_EPOCH;
use synod_core::ids::Index;
use synod_core::parts::{Part, PartId};

/// Maximum number of bytes read at once.
pub const PIECE: usize = 4 << 20;

/// The folders of a space and the extensions of their files. Files derived from the log come before the log.
const FOLDERS: [(&str, &str); 4] =
    [("checkpoints", ".checkpoint"), ("retained", ".retained"), ("trail", ".trail"), ("log", ".segment")];

/// Files that matter only to the running process, or to this machine as a member of a cluster.
const OF_THE_MACHINE: [&str; 15] = [
    crate::store::uptime::FILE,
    super::notes::BACKED_UP,
    super::notes::RESTORED_AT,
    "ballast",
    "lock",
    "start.lock",
    "node.json",
    "serve.log",
    "cluster.json",
    "cluster-next.json",
    "cluster-facts.json",
    "cluster-layout.json",
    crate::store::damage::repairs::TAKEN_OVER,
    "invitations",
    "journal.seed",
];

/// A file at the time of listing.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Listed {
    /// Its path below the data directory.
    pub path: String,
    /// Its length in bytes.
    pub bytes: u64,
    /// How many of them are valid data; the rest is zeros.
    pub data: u64,
    /// Identifies the file itself, as opposed to a later one with the same path.
    pub file: String,
    /// When it was last written, in nanoseconds since 1970.
    pub written: u64,
}

impl Listed {
    /// The extension of its name.
    pub(super) fn kind(&self) -> &str {
        self.path.rsplit_once('.').map_or("", |(_, extension)| extension)
    }

    /// Whether files of this kind are append-only.
    pub fn grows(&self) -> bool {
        matches!(self.kind(), "segment" | "trail")
    }
}

/// The space to which a path below the data directory belongs.
pub(super) fn space_of(path: &str) -> Option<&str> {
    Some(path.strip_prefix("spaces/")?.split_once('/')?.0)
}

fn identity(about: &Metadata) -> String {
    // An inode number can be reused; the creation time tells the files apart where the file system stores it.
    let made = about.created().ok().and_then(|made| made.duration_since(UNIX_EPOCH).ok());
    format!("{}.{}.{}", about.dev(), about.ino(), made.map_or(0, |made| made.as_nanos()))
}

fn listed(data: &Path, path: &Path) -> io::Result<Option<Listed>> {
    let Some(about) = found(path.metadata())? else { return Ok(None) };
    let inside = path.strip_prefix(data).ok().and_then(Path::to_str);
    let Some(inside) = inside.filter(|_| about.is_file()) else { return Ok(None) };
    let written = (about.mtime().max(0) as u64) * 1_000_000_000 + about.mtime_nsec().max(0) as u64;
    Ok(Some(Listed {
        path: inside.to_owned(),
        bytes: about.len(),
        data: about.len(),
        file: identity(&about),
        written,
    }))
}

/// The files of a folder whose names satisfy `wanted`, sorted by name.
fn within(data: &Path, dir: &Path, wanted: &dyn Fn(&str) -> bool) -> io::Result<Vec<Listed>> {
    let entries = entries(dir)?.into_iter().filter(|entry| entry.file_name().to_str().is_some_and(wanted));
    let mut paths: Vec<_> = entries.map(|entry| entry.path()).collect();
    paths.sort();
    let mut files = Vec::new();
    for path in paths {
        files.extend(listed(data, &path)?);
    }
    Ok(files)
}

fn lasts(name: &str) -> bool {
    !OF_THE_MACHINE.contains(&name) && !name.ends_with(".unfinished") && !name.starts_with("doctor-")
}

/// The files of the node itself, including its secrets.
pub fn of_node(data: &Path) -> io::Result<Vec<Listed>> {
    within(data, data, &lasts)
}

/// The files of a space whose log has `log_bytes` of valid data; `dir` lies below `data`.
pub fn of_space(data: &Path, dir: &Path, log_bytes: u64) -> io::Result<Vec<Listed>> {
    let mut files = Vec::new();
    for (folder, ending) in FOLDERS {
        files.extend(within(data, &dir.join(folder), &|name| name.ends_with(ending))?);
    }
    let log = files.iter().filter(|file| file.path.ends_with(".segment"));
    let whole: u64 = log.map(|file| file.bytes).sum();
    let Some(last) = files.last_mut().filter(|file| file.path.ends_with(".segment")) else {
        return Err(io::Error::new(ErrorKind::NotFound, "the log has no files"));
    };
    // The segment that is being written was filled with zeros in advance, or contains old data of a reused file.
    let unused = whole.checked_sub(log_bytes).filter(|unused| *unused < last.bytes);
    last.data =
        last.bytes - unused.ok_or_else(|| io::Error::other("the log's files are shorter than expected"))?;
    // Pending redactions come last, so that they are applied to the copy as well.
    files.extend(within(data, dir, &lasts)?);
    Ok(files)
}

/// A part of an artefact. Its content never changes; `file` says where the log may have it.
pub fn of_part(space: &str, part: &Part) -> Listed {
    let (path, bytes) = (format!("spaces/{space}/{FOLDER}/{}", part.id), part.len.into());
    Listed { path, bytes, data: bytes, file: format!("part.{}.{}", part.index, part.ordinal), written: 0 }
}

/// The space and the part that [`of_part`] has described, without its length.
pub fn as_part<'p>(path: &'p str, file: &str) -> Option<(&'p str, Part)> {
    let (index, ordinal) = file.strip_prefix("part.")?.split_once('.')?;
    let ["spaces", space, FOLDER, name] = path.split('/').collect::<Vec<_>>()[..] else { return None };
    let (id, index) = (PartId::parse(name)?, Index(index.parse().ok()?));
    Some((space, Part { id, len: 0, index, ordinal: ordinal.parse().ok()? }))
}

/// Whether a path stays below the directory that it is joined to.
pub fn is_plain(path: &str) -> bool {
    Path::new(path).components().all(|part| matches!(part, Component::Normal(_)))
}

/// Reads a listed file from an offset on; `None` if the file was replaced.
pub fn read(data: &Path, path: &str, file: &str, from: u64, max: u64) -> io::Result<Option<Vec<u8>>> {
    if !is_plain(path) || !path.rsplit('/').next().is_some_and(lasts) {
        return Err(io::Error::new(ErrorKind::InvalidInput, format!("`{path}` does not belong to a copy")));
    }
    let path = data.join(path);
    let is_listed = |about: Metadata| about.is_file() && identity(&about) == file;
    let same = || found(path.metadata()).map(|about| about.is_some_and(is_listed));
    if !same()? {
        return Ok(None);
    }
    let Some(opened) = found(File::open(&path))? else { return Ok(None) };
    let mut bytes = vec![0; max.min(PIECE as u64) as usize];
    let filled = read_at(&opened, &mut bytes, from)?;
    bytes.truncate(filled);
    // A file is overwritten only after its name was given to another, so a file that still has its name was read intact.
    let whole = identity(&opened.metadata()?) == file && filled > 0 && same()?;
    Ok(whole.then_some(bytes))
}
