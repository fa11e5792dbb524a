//! The data directory.
//!
//! ```text
//!   DATA/lock         locked by the running node; contains its process ID
//!   DATA/token        the owner's bearer token, mode 0600
//!   DATA/token.next   replaces it at the next start
//!   DATA/seal.key     the key that seals secrets, mode 0600; created with the first secret
//!   DATA/node.json    the address of the running node
//!   DATA/uptime       when the node ran
//!   DATA/spaces/NAME/{log,trail,checkpoints,parts}/
//!   DATA/deleted/     deleted spaces, until their files are overwritten
//! ```
//!
//! Directories have mode 0700 and files 0600; a start corrects them.

use super::damage::repairs;
use crate::common::fault::StartError;
use crate::support::files::{create_private_dir, found, sync_dir, wipe_all, write_durably};
use crate::support::mutex::locked;
use crate::support::random;
use std::fs::{self, File, OpenOptions, Permissions};
use std::io::{self, Read, Seek, Write};
use std::os::unix::fs::{OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::sync::mpsc;
use std::sync::{Mutex, OnceLock};
use std::time::Duration;
use synod_core::vote::hex;

/// The fixed length of `node.json` in bytes, without the newline.
const ANNOUNCED: usize = 255;

/// The space that lists the members and spaces of a cluster with placement. No user can give a space this name.
pub const DIRECTORY: &str = "_cluster";

/// The locked data directory of a running node.
#[derive(Debug)]
pub(crate) struct Home {
    dir: PathBuf,
    token: String,
    /// The hash of the current token.
    owner: Mutex<[u8; 32]>,
    /// The URL of the Redis port.
    pub redis: OnceLock<String>,
    /// Released when the process ends or the node is dropped.
    _lock: File,
}

impl Home {
    /// Locks the directory and reads or creates the token.
    pub fn open(dir: &Path) -> Result<Home, StartError> {
        let spaces = dir.join("spaces");
        create_private_dir(&spaces).map_err(StartError::io("create", &spaces))?;
        let lock = lock(dir)?;
        fs::set_permissions(&spaces, Permissions::from_mode(0o700))
            .map_err(StartError::io("protect", &spaces))?;
        let token = token(dir)?;
        // In a repository the token must not be committed. If this file cannot be written, the directory is used anyway.
        let ignore = OpenOptions::new().write(true).create_new(true).mode(0o600).open(dir.join(".gitignore"));
        let _ = ignore.and_then(|mut file| file.write_all(b"*\n"));
        let owner = Mutex::new(*blake3::hash(token.as_bytes()).as_bytes());
        Ok(Home { dir: dir.to_owned(), token, owner, redis: OnceLock::new(), _lock: lock })
    }

    /// The owner's bearer token as of the start.
    pub fn token(&self) -> &str {
        &self.token
    }

    /// The BLAKE3 hash of the token's text, which is replicated.
    pub fn token_hash(&self) -> [u8; 32] {
        *locked(&self.owner)
    }

    /// Replaces the token, unless it is the current one.
    pub fn set_token(&self, token: &str) -> io::Result<()> {
        let hash = *blake3::hash(token.as_bytes()).as_bytes();
        if hash != self.token_hash() {
            write_token(&self.dir, token)?;
            *locked(&self.owner) = hash;
        }
        Ok(())
    }

    /// A space's directory.
    pub fn space(&self, name: &str) -> PathBuf {
        self.dir.join("spaces").join(name)
    }

    /// The names of all spaces, sorted.
    pub fn spaces(&self) -> Result<Vec<String>, StartError> {
        names(&self.dir.join("spaces"))
    }

    /// Writes the address of the node to `node.json`.
    ///
    /// On a full disk the old file is overwritten in place, so that the node can still start.
    pub fn announce(&self, http: &str, certificate: Option<&str>) -> io::Result<()> {
        let mut said = serde_json::json!({ "http": http, "pid": std::process::id() });
        if let Some(certificate) = certificate {
            said["certificate"] = certificate.into();
        }
        if let Some(redis) = self.redis.get() {
            said["redis"] = (**redis).into();
        }
        let line = said.to_string();
        // The length is fixed, so that the old file can be overwritten in place.
        let line = format!("{line:<ANNOUNCED$}\n");
        let path = self.dir.join("node.json");
        let over = |error: io::Error| match error.kind() {
            io::ErrorKind::StorageFull => {
                OpenOptions::new().write(true).open(&path)?.write_all(line.as_bytes())
            }
            _ => Err(error),
        };
        let written = write_durably(&path, &[line.as_bytes()], 0o600).or_else(over);
        written.map_err(|error| {
            io::Error::new(error.kind(), format!("cannot write {}: {error}", path.display()))
        })
    }

    /// Withdraws `node.json` at a graceful stop.
    pub fn retire(&self) {
        // A file left behind names a dead process, which readers check. Renaming keeps its disk space for the next start.
        let path = self.dir.join("node.json");
        let _ = fs::rename(&path, path.with_extension("unfinished"));
    }
}

/// Removes the permissions of other users from a file, or from a directory and everything in it.
pub(crate) fn protect(path: &Path) -> io::Result<()> {
    let Some(about) = found(path.symlink_metadata())?.filter(|it| !it.is_symlink()) else { return Ok(()) };
    let mode = if about.is_dir() { 0o700 } else { 0o600 };
    if about.permissions().mode() & 0o777 != mode {
        fs::set_permissions(path, Permissions::from_mode(mode))?;
    }
    if about.is_dir() { fs::read_dir(path)?.try_for_each(|entry| protect(&entry?.path())) } else { Ok(()) }
}

/// The names of the spaces in a directory, sorted.
pub(crate) fn names(dir: &Path) -> Result<Vec<String>, StartError> {
    let mut names = Vec::new();
    for entry in fs::read_dir(dir).map_err(StartError::io("list", dir))? {
        let entry = entry.map_err(StartError::io("list", dir))?;
        names.extend(entry.file_name().into_string().ok().filter(|name| check_name(name).is_ok()));
    }
    names.sort_unstable();
    Ok(names)
}

/// Checks whether `name` is valid for a space. It becomes a directory and a part of URLs.
pub fn check_name(name: &str) -> Result<(), StartError> {
    let plain = |c: u8| c.is_ascii_lowercase() || c.is_ascii_digit() || b"-_.".contains(&c);
    let begins = name.bytes().next().is_some_and(|c| c.is_ascii_alphanumeric());
    match begins && name.len() <= 64 && name.bytes().all(plain) {
        true => Ok(()),
        false => Err(StartError::Name(name.to_owned())),
    }
}

/// Locks the directory for this process.
pub(crate) fn lock(dir: &Path) -> Result<File, StartError> {
    let path = dir.join("lock");
    let opened =
        OpenOptions::new().create(true).read(true).write(true).truncate(false).mode(0o600).open(&path);
    let mut file = opened.map_err(StartError::io("open", &path))?;
    if rustix::fs::flock(&file, rustix::fs::FlockOperation::NonBlockingLockExclusive).is_err() {
        let mut holder = String::new();
        let _ = file.read_to_string(&mut holder);
        let holder = if holder.trim().is_empty() { "unknown" } else { holder.trim() }.to_owned();
        return Err(StartError::Locked { dir: dir.to_owned(), holder });
    }
    let say = |file: &mut File| {
        // Overwriting before truncating needs no space on a full disk.
        let who = format!("process {}", std::process::id());
        file.rewind()?;
        file.write_all(who.as_bytes())?;
        file.set_len(who.len() as u64)
    };
    say(&mut file).map_err(StartError::io("write", &path))?;
    Ok(file)
}

/// Reads the token, or creates one for a directory without spaces.
fn token(dir: &Path) -> Result<String, StartError> {
    let path = dir.join("token");
    found(fs::rename(dir.join("token.next"), &path)).map_err(StartError::io("replace", &path))?;
    match fs::read_to_string(&path) {
        Ok(text) if text.trim().is_empty() => Err(no_token(&path, "is empty")),
        Ok(text) => {
            // The file proves ownership, so remove the permissions that a copy may have added.
            fs::set_permissions(&path, Permissions::from_mode(0o600))
                .map_err(StartError::io("protect", &path))?;
            Ok(text.trim().to_owned())
        }
        Err(error) if error.kind() == io::ErrorKind::NotFound => match begun(dir)?.is_empty() {
            true => make_token(&path),
            false => Err(no_token(&path, "is missing")),
        },
        // A flipped bit can make the text invalid.
        Err(error) if error.kind() == io::ErrorKind::InvalidData => Err(no_token(&path, "is damaged")),
        Err(error) => Err(StartError::io("read", path)(error)),
    }
}

fn no_token(path: &Path, how: &str) -> StartError {
    StartError::Token(format!(
        "the token file {} {how}; restore it, or create a new owner token with `synod repair token`",
        path.display()
    ))
}

pub(crate) fn new_token() -> io::Result<String> {
    Ok(hex(&random::bytes::<32>()?))
}

pub(crate) fn write_token(dir: &Path, token: &str) -> io::Result<()> {
    write_durably(&dir.join("token"), &[token.as_bytes(), b"\n"], 0o600)
}

fn make_token(path: &Path) -> Result<String, StartError> {
    let token = new_token().map_err(StartError::io("read", "/dev/urandom"))?;
    write_durably(path, &[token.as_bytes(), b"\n"], 0o600).map_err(StartError::io("write", path))?;
    Ok(token)
}

/// The spaces that contain any files.
fn begun(dir: &Path) -> Result<Vec<PathBuf>, StartError> {
    let spaces = dir.join("spaces");
    let names = names(&spaces)?.into_iter().map(|name| spaces.join(name));
    Ok(names.filter(|space| is_begun(space)).collect())
}

/// Creates a new owner token, which every space adopts at the next start. Returns the process that is running on the directory, if any; it keeps the old token until it restarts.
pub fn renew_token(dir: &Path) -> Result<Option<String>, StartError> {
    match lock(dir) {
        Ok(_held) => renew_token_held(dir).map(|()| None),
        Err(StartError::Locked { holder, .. }) => next_token(dir).map(|()| Some(holder)),
        Err(error) => Err(error),
    }
}

/// The same for a directory that the caller has locked.
pub(crate) fn renew_token_held(dir: &Path) -> Result<(), StartError> {
    next_token(dir)?;
    fs::rename(dir.join("token.next"), dir.join("token"))
        .map_err(StartError::io("replace", dir.join("token")))
}

fn next_token(dir: &Path) -> Result<(), StartError> {
    let token = make_token(&dir.join("token.next"))?;
    let hash = *blake3::hash(token.as_bytes()).as_bytes();
    for space in begun(dir)? {
        repairs::add(&space, "the owner has a new token", Some(hash))
            .map_err(StartError::io("write", space))?;
    }
    Ok(())
}

fn is_begun(space: &Path) -> bool {
    fs::read_dir(space).is_ok_and(|mut entries| entries.next().is_some())
}

/// The folder in which deleted spaces wait until they are overwritten.
pub(crate) const DELETED: &str = "deleted";

/// How long a deletion waits for that.
const WIPED: Duration = Duration::from_secs(2);

/// Removes the folder of a closed space at once. Its files are overwritten on another thread, for which this waits briefly.
pub(crate) fn discard(data: &Path, name: &str) -> io::Result<()> {
    let aside = data.join(DELETED).join(hex(&random::bytes::<8>()?));
    create_private_dir(&data.join(DELETED))?;
    found(std::fs::rename(data.join("spaces").join(name), &aside))?;
    sync_dir(&data.join("spaces"))?;
    let (done, wiped) = mpsc::channel();
    // If it fails, the next start overwrites them.
    crate::support::task::thread("wipe", Box::new(move || drop(done.send(wipe_all(&aside)))))?;
    drop(wiped.recv_timeout(WIPED));
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invalid_space_names_are_refused() {
        for good in ["default", "a", "my-repo.v2", "0x_1"] {
            assert!(check_name(good).is_ok(), "{good}");
        }
        for bad in ["", ".", "..", "-a", "A", "a/b", "a b", "ä", &"x".repeat(65)] {
            assert!(check_name(bad).is_err(), "{bad}");
        }
    }
}
