//! A copy in object storage.
//!
//! ```text
//!   PREFIX/backup.json    the manifest: the objects of each file of the data directory
//!   PREFIX/files/HASH     a piece of a file, at most 8 MiB, named by its content
//! ```
//!
//! Objects cannot grow, so what was appended to a file becomes a further piece, and small pieces are joined as they double.
//! The manifest is replaced after its objects exist, and only if no other backup has replaced it. Other objects are deleted after that.
//! So an interrupted backup leaves the previous one whole, and the next one finds what was uploaded.
//!
//! An object counts only if a backup has written or read it in the version that the bucket lists.

use super::manifest::FILES;
use super::{Kept, MANIFEST, Manifest, Place};
use std::collections::{HashMap, HashSet};
use std::io;

/// Small enough to send again after a failure, so that no upload needs parts.
const PIECE: u64 = 8 << 20;

/// The condition of a write.
#[derive(Clone, Copy)]
pub enum Write<'v> {
    /// None.
    Always,
    /// The object does not exist.
    IfNew,
    /// The object has this version.
    IfStill(&'v str),
}

/// The objects below a prefix. An error of the kind `TimedOut` may pass.
pub trait Objects {
    /// Its address, for people.
    fn url(&self) -> &str;
    /// The names and versions of all objects.
    fn list(&mut self) -> io::Result<Vec<(String, String)>>;
    /// The content and the version of an object.
    fn get(&mut self, name: &str) -> io::Result<Option<(Vec<u8>, String)>>;
    /// Writes an object and returns its version; `None` if the condition does not hold.
    fn put(&mut self, name: &str, bytes: Vec<u8>, write: Write<'_>) -> io::Result<Option<String>>;
    /// Deletes an object if it exists.
    fn delete(&mut self, name: &str) -> io::Result<()>;
}

/// See the [module](self).
pub struct Bucket {
    objects: Box<dyn Objects>,
    /// That of the manifest when it was last read.
    version: Option<String>,
    /// The versions of the objects below `files/`, by name. One whose upload or deletion has failed has none.
    stored: HashMap<String, Option<String>>,
    /// The objects that this process has written or read since it last listed them.
    whole: HashSet<String>,
}

impl Bucket {
    /// A copy in these objects.
    pub fn new(objects: Box<dyn Objects>) -> Bucket {
        Bucket { objects, version: None, stored: HashMap::new(), whole: HashSet::new() }
    }

    /// The version of a piece if it is whole. It is read unless it still has the version that it was `known` by.
    fn version_of(&mut self, hash: &str, known: Option<&String>) -> io::Result<Option<String>> {
        let name = format!("{FILES}{hash}");
        let Some(Some(version)) = self.stored.get(&name).cloned() else { return Ok(None) };
        if (known != Some(&version) || version.is_empty()) && !self.whole.contains(&name) {
            if self.objects.get(&name)?.is_none_or(|(bytes, _)| *blake3::hash(&bytes).to_hex() != *hash) {
                self.stored.insert(name, None);
                return Ok(None);
            }
            self.whole.insert(name);
        }
        Ok(Some(version))
    }
}

/// Servers differ in whether they send the quotes of an ETag.
fn bare(version: &str) -> String {
    version.trim_matches('"').to_owned()
}

impl Place for Bucket {
    fn name(&self) -> String {
        self.objects.url().trim_end_matches('/').to_owned()
    }

    fn get(&mut self, name: &str) -> io::Result<Option<Vec<u8>>> {
        let (bytes, version) = self.objects.get(name)?.unzip();
        if name == MANIFEST {
            self.version = version;
        }
        Ok(bytes)
    }

    fn survey(&mut self, has_manifest: bool) -> io::Result<()> {
        let mut stored = HashMap::new();
        for (name, version) in self.objects.list()? {
            let is_own = |own: &str| blake3::Hash::from_hex(own).is_ok() || own.parse::<u64>().is_ok();
            if name.strip_prefix(FILES).is_some_and(is_own) {
                stored.insert(name, Some(bare(&version)));
            } else if !has_manifest && !["", "files", "lock", MANIFEST].contains(&name.trim_end_matches('/'))
            {
                return Err(io::Error::other(format!(
                    "{} contains `{name}`, which is not part of a backup; choose an empty prefix",
                    self.objects.url()
                )));
            }
        }
        self.whole.retain(|name| stored.get(name) == self.stored.get(name));
        self.stored = stored;
        Ok(())
    }

    fn has(&mut self, kept: &mut Kept) -> io::Result<bool> {
        let mut versions = Vec::new();
        for (nth, (hash, _)) in kept.pieces.iter().enumerate() {
            versions.extend(self.version_of(hash, kept.versions.get(nth))?);
        }
        kept.versions = versions;
        Ok(kept.blake3.is_empty() && kept.versions.len() == kept.pieces.len())
    }

    /// Each short piece that stays is more than twice as long as all after it.
    fn resumes_at(&self, kept: &Kept, data: u64) -> u64 {
        let mut at = kept.listed.data;
        for (_, len) in kept.pieces.iter().rev() {
            if *len >= PIECE || *len > 2 * (data - at) {
                break;
            }
            at -= len;
        }
        at
    }

    fn store(&mut self, new: &mut Kept, before: Option<&Kept>, mut bytes: &[u8]) -> io::Result<u64> {
        let (from, mut at, mut copied) = (new.listed.data - bytes.len() as u64, 0_u64, 0);
        let (mut stay, mut skipped) = (0, 0);
        // A piece is only joined with later ones if the node still has its bytes.
        for (nth, (hash, len)) in before.into_iter().flat_map(|kept| &kept.pieces).enumerate() {
            let again =
                at.checked_sub(from).and_then(|start| bytes.get(start as usize..(start + len) as usize));
            at += len;
            if again.is_none_or(|again| *blake3::hash(again).to_hex() != **hash) {
                (stay, skipped) = (nth + 1, at.saturating_sub(from));
            }
        }
        if let Some(kept) = before {
            (new.pieces, new.versions) = (kept.pieces[..stay].to_vec(), kept.versions[..stay].to_vec());
            bytes = &bytes[skipped as usize..];
        }
        for piece in bytes.chunks(PIECE as usize) {
            let hash = blake3::hash(piece).to_hex().to_string();
            let version = match self.version_of(&hash, None)? {
                Some(version) => version,
                None => {
                    let name = format!("{FILES}{hash}");
                    self.stored.insert(name.clone(), None);
                    let version =
                        bare(&self.objects.put(&name, piece.to_vec(), Write::Always)?.unwrap_or_default());
                    self.stored.insert(name.clone(), Some(version.clone()));
                    self.whole.insert(name);
                    copied += piece.len() as u64;
                    version
                }
            };
            new.pieces.push((hash, piece.len() as u64));
            new.versions.push(version);
        }
        Ok(copied)
    }

    fn replace(&mut self, text: &[u8]) -> io::Result<bool> {
        let write = self.version.as_deref().map_or(Write::IfNew, Write::IfStill);
        Ok(self.objects.put(MANIFEST, text.to_vec(), write)?.is_some())
    }

    fn sweep(&mut self, manifest: &Manifest) -> io::Result<()> {
        let named: HashSet<String> =
            manifest.files.iter().flat_map(Kept::objects).map(|it| it.name).collect();
        for old in self.stored.keys().filter(|name| !named.contains(*name)).cloned().collect::<Vec<_>>() {
            self.stored.insert(old.clone(), None);
            self.whole.remove(&old);
            self.objects.delete(&old)?;
            self.stored.remove(&old);
        }
        Ok(())
    }
}
