//! A file that holds a copy of a doc. Several threads and processes may edit it at once.
//!
//! ```text
//!   edit   lock ─ read ─ change ─ write ─ unlock                          needs no node
//!   sync   read ──── node ◀────▶ ──── lock ─ read ─ merge ─ write ─ unlock
//!               └─ edits made during this time stay pending until the next sync
//! ```
//!
//! An edit reads, changes and writes the file under one lock, so that no edit is overwritten.
//! A sync takes this lock only at its end, and merges its result with what is in the file by then.
//! Syncs of one file run one after another, under a second lock, because the node takes a copy's edits in order.
//!
//! The locks are empty files next to it, `.NAME.lock` and `.NAME.sync`, which their holder removes.
//! The system releases a lock when its process ends, so a lock file that was left behind blocks nothing.
//!
//! Changes that other programs make to the file are not detected, except that the node recognises a copy restored from a backup.

use super::copy::DocCopy;
use super::{Docs, Error, Synced, refusal};
use crate::error::Fault;
use crate::wire::Boxed;
use rustix::fs::{FlockOperation, flock};
use std::ffi::OsString;
use std::fs::{self, File, OpenOptions};
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use tokio::task::JoinHandle;

/// A file that holds a copy of a doc. Safe to use from any number of threads and processes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DocFile {
    /// The path as the caller gave it, for messages.
    named: PathBuf,
    /// The canonical path: the same for all who edit the file, through whatever link.
    path: PathBuf,
}

impl DocFile {
    /// Writes a copy to a new file. Refused as a `conflict` when the path exists.
    pub fn create(path: impl AsRef<Path>, copy: &DocCopy) -> Result<DocFile, Error> {
        let named = path.as_ref().to_owned();
        let folder = named.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
        let path = folder.canonicalize().map(|folder| folder.join(named.file_name().unwrap_or_default()));
        let path = path.map_err(|error| {
            let folder = folder.display();
            Fault::Setup(format!("cannot create {}: {error}; check the folder {folder}", named.display()))
        })?;
        let file = DocFile { named, path };
        let _held = file.lock()?;
        if file.path.symlink_metadata().is_ok() {
            let detail = format!("{} already exists; use another name", file.named.display());
            return Err(refusal("conflict", detail));
        }
        file.put(copy)?;
        Ok(file)
    }

    /// Opens an existing file.
    pub fn open(path: impl AsRef<Path>) -> Result<DocFile, Error> {
        let named = path.as_ref().to_owned();
        let path = named.canonicalize().map_err(|error| setup(&named, &error))?;
        Ok(DocFile { named, path })
    }

    /// Returns the current copy. Changes to it do not affect the file; use [`DocFile::edit`] for that.
    pub fn read(&self) -> Result<DocCopy, Error> {
        let bytes = fs::read(&self.path).map_err(|error| setup(&self.named, &error))?;
        // Invalid UTF-8 is not repaired: the next edit would make the repair permanent.
        let text = String::from_utf8(bytes).map_err(|_| {
            let named = self.named.display();
            refusal(
                "invalid",
                format!("{named} is not a copy of a doc, nor text at all; restore it from a backup"),
            )
        })?;
        DocCopy::parse(&text)
    }

    /// Changes the copy in the file. The change is durable when this returns; when `change` fails, the file stays as it was.
    ///
    /// Waits while another thread or process edits the file. `change` must not edit the same file, or it waits for itself.
    pub fn edit<T>(&self, change: impl FnOnce(&mut DocCopy) -> Result<T, Error>) -> Result<T, Error> {
        let _held = self.lock()?;
        let before = self.read()?;
        let mut copy = before.clone();
        let done = change(&mut copy)?;
        if copy != before {
            self.put(&copy)?;
        }
        Ok(done)
    }

    /// Synchronises the copy with the node, like [`Docs::sync`]. The file can be edited during this time.
    pub async fn sync(&self, docs: Docs<'_>) -> Result<Synced, Error> {
        self.turn().await?.sync(docs).await
    }

    /// Waits until no other sync of this file is running.
    pub async fn turn(&self) -> Result<Turn<'_>, Error> {
        let waited = wait(self.hidden("sync")).await;
        let held = waited.map_err(io::Error::other).and_then(|held| held);
        Ok(Turn { file: self, _held: held.map_err(|error| setup(&self.named, &error))? })
    }

    fn lock(&self) -> Result<Lock, Error> {
        Lock::take(self.hidden("lock")).map_err(|error| setup(&self.named, &error))
    }

    /// Writes the copy, under the lock. A new file replaces the old one once it is durable, so a crash leaves one or the other.
    fn put(&self, copy: &DocCopy) -> Result<(), Error> {
        let new = self.hidden("new");
        // Left behind by a killed process; only the holder of the lock writes it.
        let _ = fs::remove_file(&new);
        let write = || {
            let mut file = File::create_new(&new)?;
            // Keep the file's permissions.
            if let Ok(about) = fs::metadata(&self.path) {
                file.set_permissions(about.permissions())?;
            }
            file.write_all(copy.text().as_bytes())?;
            file.sync_all()?;
            fs::rename(&new, &self.path)?;
            // Makes the rename durable.
            File::open(self.path.parent().unwrap_or(Path::new("/")))?.sync_all()
        };
        write().map_err(|error: io::Error| {
            let _ = fs::remove_file(&new);
            setup(&self.named, &error)
        })
    }

    /// The path of a hidden file next to it, `.NAME.WHAT`.
    fn hidden(&self, what: &str) -> PathBuf {
        let mut name = OsString::from(".");
        name.push(self.path.file_name().unwrap_or_default());
        name.push(".");
        name.push(what);
        self.path.with_file_name(name)
    }
}

/// The exclusive right to synchronise a file. Made by [`DocFile::turn`].
#[derive(Debug)]
pub struct Turn<'f> {
    file: &'f DocFile,
    _held: Lock,
}

impl Turn<'_> {
    /// Synchronises the copy with the node.
    pub async fn sync(self, docs: Docs<'_>) -> Result<Synced, Error> {
        boxed(self, docs).await
    }
}

fn boxed<'a>(turn: Turn<'a>, docs: Docs<'a>) -> Boxed<'a, Result<Synced, Error>> {
    Box::pin(sync(turn, docs))
}

/// Takes the whole turn: an `async move` block would capture only its file and release the lock at once.
async fn sync(turn: Turn<'_>, docs: Docs<'_>) -> Result<Synced, Error> {
    let before = turn.file.read()?;
    let mut copy = before.clone();
    let synced = docs.sync(&mut copy).await;
    // Also after a failure: received edits are kept, and resolving a conflict needs the node's rules.
    let adopted = turn.file.edit(|now| now.adopt(&before, &copy));
    let synced = synced?;
    adopted.map(|()| synced)
}

/// Takes the lock on a thread that may block.
fn wait(path: PathBuf) -> JoinHandle<io::Result<Lock>> {
    tokio::task::spawn_blocking(move || Lock::take(path))
}

/// A lock file, held until it is dropped.
#[derive(Debug)]
struct Lock {
    path: PathBuf,
    _file: File,
}

impl Lock {
    fn take(path: PathBuf) -> io::Result<Lock> {
        loop {
            let file = OpenOptions::new().write(true).create(true).truncate(false).open(&path)?;
            match flock(&file, FlockOperation::LockExclusive) {
                Err(rustix::io::Errno::INTR) => continue,
                held => held?,
            }
            // The previous holder removed the file; the name may belong to another file by now.
            let (own, there) = (file.metadata()?, fs::metadata(&path));
            if there.is_ok_and(|there| (there.dev(), there.ino()) == (own.dev(), own.ino())) {
                return Ok(Lock { path, _file: file });
            }
        }
    }
}

impl Drop for Lock {
    fn drop(&mut self) {
        // Removed before the lock is released, so that no other process's file is removed.
        let _ = fs::remove_file(&self.path);
    }
}

fn setup(named: &Path, error: &io::Error) -> Error {
    let named = named.display();
    Fault::Setup(match error.kind() {
        ErrorKind::NotFound => {
            format!("{named} does not exist; create a copy of a doc with: synod doc copy DOC {named}")
        }
        _ => format!("{named}: {error}"),
    })
    .into()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;
    use synod_values::merge::Rule;

    fn file(folder: &Path) -> DocFile {
        let mut copy = DocCopy::new("d", "heron@laptop").unwrap();
        copy.declare("tokens", Rule::Sum).unwrap();
        DocFile::create(folder.join("d.copy"), &copy).unwrap()
    }

    #[test]
    fn concurrent_edits_all_count_and_leave_no_lock_files() {
        let folder = tempfile::tempdir().unwrap();
        let file = file(folder.path());
        std::os::unix::fs::symlink("d.copy", folder.path().join("link")).unwrap();
        // Left behind by a killed process.
        for left in [".d.copy.lock", ".d.copy.new"] {
            fs::write(folder.path().join(left), "").unwrap();
        }
        let names = ["d.copy", "link"];
        std::thread::scope(|scope| {
            for thread in 0..8 {
                let file = DocFile::open(folder.path().join(names[thread % 2])).unwrap();
                scope.spawn(move || {
                    for _ in 0..10 {
                        file.edit(|copy| copy.write("tokens", &json!(1))).unwrap();
                    }
                });
            }
        });
        let copy = file.read().unwrap();
        assert_eq!((copy.read("tokens"), copy.pending()), (json!(80), 80));
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 2, "the copy, and the link to it");
    }

    #[test]
    fn a_refused_edit_changes_nothing_and_permissions_stay() {
        use std::os::unix::fs::PermissionsExt;
        let folder = tempfile::tempdir().unwrap();
        let file = file(folder.path());
        fs::set_permissions(&file.path, fs::Permissions::from_mode(0o600)).unwrap();
        let refused = file.edit(|copy| {
            copy.write("tokens", &json!(1))?;
            copy.write("tokens", &json!("many"))
        });
        assert!(refused.unwrap_err().is("invalid"));
        assert_eq!(file.read().unwrap().pending(), 0);
        file.edit(|copy| copy.write("tokens", &json!(1))).unwrap();
        assert_eq!(file.read().unwrap().pending(), 1);
        assert_eq!(fs::metadata(&file.path).unwrap().permissions().mode() & 0o777, 0o600);
    }

    #[test]
    fn missing_damaged_and_existing_files_are_reported() {
        let folder = tempfile::tempdir().unwrap();
        let file = file(folder.path());
        let again = DocFile::create(&file.path, &file.read().unwrap()).unwrap_err();
        assert!(again.is("conflict") && again.to_string().contains("d.copy already exists"), "{again}");
        let lost = DocFile::create(folder.path().join("none/d.copy"), &file.read().unwrap()).unwrap_err();
        assert!(lost.to_string().contains("check the folder"), "{lost}");
        let none = DocFile::open("none.copy").unwrap_err().to_string();
        assert_eq!(
            none,
            "none.copy does not exist; create a copy of a doc with: synod doc copy DOC none.copy"
        );
        fs::write(&file.path, [0xff, 0xfe]).unwrap();
        assert!(file.read().unwrap_err().to_string().contains("d.copy is not a copy of a doc, nor text"));
    }
}
