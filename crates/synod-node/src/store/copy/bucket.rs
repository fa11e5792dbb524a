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

use super::folder::MANIFEST;
use super::restore::{join_pieces, place_all};
use super::{Kept, List, Listed, Manifest, Source};
use crate::support::files::{create_private_dir, found};
use std::collections::{HashMap, HashSet};
use std::path::Path;
use std::time::{Duration, Instant};
use std::{fs, io};

/// Small enough to send again after a failure, so that no upload needs parts.
const PIECE: u64 = 8 << 20;
const FILES: &str = "files/";
/// How often a backup that keeps writing looks whether its objects still exist.
const RELIST: Duration = Duration::from_secs(30);
/// How often a restore turns to the newer manifest of a running backup.
const ROUNDS: usize = 100;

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
    /// The names and sizes of all objects.
    fn list(&mut self) -> io::Result<Vec<(String, u64)>>;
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
    /// The existing copy, if one was ever finished.
    pub manifest: Option<Manifest>,
    version: Option<String>,
    /// The hashes of the manifests since then whose uploads got no answer.
    doubtful: HashSet<blake3::Hash>,
    /// The newest file for each path, including files that no manifest names yet.
    known: HashMap<String, Kept>,
    /// The pieces that exist.
    stored: HashSet<(String, u64)>,
    listed: Instant,
}

impl Bucket {
    /// Reads the manifest, for a restore.
    pub fn read(mut objects: Box<dyn Objects>) -> io::Result<Bucket> {
        let (text, version) = objects.get(MANIFEST)?.unzip();
        let manifest =
            text.map(|text| Manifest::parse(&text, &Path::new(objects.url()).join(MANIFEST))).transpose()?;
        let known = manifest
            .iter()
            .flat_map(|it| &it.files)
            .map(|kept| (kept.listed.path.clone(), kept.clone()))
            .collect();
        Ok(Bucket {
            objects,
            manifest,
            version,
            known,
            doubtful: HashSet::new(),
            stored: HashSet::new(),
            listed: Instant::now(),
        })
    }

    /// Opens it for copies. Fails if it contains anything else.
    pub fn open(objects: Box<dyn Objects>) -> io::Result<Bucket> {
        let mut own = Bucket::read(objects)?;
        own.relist().map(|()| own)
    }

    /// Forgets the files whose objects are lost, so that they are copied again.
    fn relist(&mut self) -> io::Result<()> {
        let all = self.objects.list()?;
        (self.stored, self.listed) = (HashSet::new(), Instant::now());
        for (name, size) in all {
            match name.strip_prefix(FILES).filter(|hash| blake3::Hash::from_hex(hash).is_ok()) {
                Some(hash) => drop(self.stored.insert((hash.to_owned(), size))),
                None if self.manifest.is_some() || name.is_empty() || name.ends_with('/') => {}
                None => {
                    return Err(io::Error::other(format!(
                        "{} contains `{name}`, which is not part of a backup; choose an empty prefix",
                        self.objects.url()
                    )));
                }
            }
        }
        self.known.retain(|_, kept| {
            kept.blake3.is_empty() && kept.pieces.iter().all(|piece| self.stored.contains(piece))
        });
        Ok(())
    }

    /// Like [`Folder::fetch`](super::Folder::fetch). `failed` converts an error of the bucket.
    pub fn fetch<S: Source + ?Sized>(
        &mut self,
        source: &mut S,
        list: &List,
        from: &str,
        mut progress: impl FnMut(u64, u64),
        failed: impl Fn(&io::Error) -> S::Error,
    ) -> Result<Option<u64>, S::Error> {
        if self.listed.elapsed() > RELIST
            && self.manifest.as_ref().is_some_and(|old| old.spaces != list.spaces)
        {
            self.relist().map_err(|error| failed(&error))?;
        }
        let is_new = |file: &&Listed| self.known.get(&file.path).is_none_or(|kept| kept.listed != **file);
        let new: Vec<&Listed> = list.files.iter().filter(is_new).collect();
        let (total, mut copied) = (new.iter().map(|file| file.data).sum(), 0);
        for listed in new {
            let mut pieces = self.beginning(listed, &list.life);
            for at in (pieces.iter().map(|piece| piece.1).sum()..listed.data).step_by(PIECE as usize) {
                let Some(bytes) = read(source, listed, at)? else { return Ok(None) };
                let piece = (blake3::hash(&bytes).to_hex().to_string(), bytes.len() as u64);
                if !self.stored.contains(&piece) {
                    self.objects
                        .put(&format!("{FILES}{}", piece.0), bytes, Write::Always)
                        .map_err(|error| failed(&error))?;
                    self.stored.insert(piece.clone());
                    copied += piece.1;
                }
                progress(copied, total);
                pieces.push(piece);
            }
            let kept = Kept {
                listed: listed.clone(),
                blake3: String::new(),
                stored: 0,
                life: list.life.clone(),
                pieces,
            };
            self.known.insert(listed.path.clone(), kept);
        }
        let files = list.files.iter().filter_map(|file| self.known.get(&file.path)).cloned().collect();
        self.finish(Manifest::of(list, from, files, &self.known)).map_err(|error| failed(&error))?;
        Ok(Some(copied))
    }

    /// The pieces that stay of a file that has grown. Each short one is more than twice as long as all after it.
    fn beginning(&self, listed: &Listed, life: &str) -> Vec<(String, u64)> {
        let Some(kept) = self.known.get(&listed.path).filter(|kept| kept.begins(listed, life)) else {
            return Vec::new();
        };
        let (mut pieces, mut rest) = (kept.pieces.clone(), listed.data - kept.listed.data);
        while let Some((_, len)) = pieces.pop_if(|(_, len)| *len < PIECE && *len <= 2 * rest) {
            rest += len;
        }
        pieces
    }

    fn finish(&mut self, manifest: Manifest) -> io::Result<()> {
        // Each request costs money, so a quiet node makes none.
        if self
            .manifest
            .as_ref()
            .is_none_or(|old| (&old.files, &old.spaces) != (&manifest.files, &manifest.spaces))
        {
            self.replace(&serde_json::to_vec(&manifest)?)?;
        }
        let files = &self.manifest.insert(manifest).files;
        self.known = files.iter().map(|kept| (kept.listed.path.clone(), kept.clone())).collect();
        let named: HashSet<&String> =
            files.iter().flat_map(|kept| &kept.pieces).map(|piece| &piece.0).collect();
        for old in self.stored.iter().filter(|piece| !named.contains(&piece.0)).cloned().collect::<Vec<_>>() {
            // After a failure it may be gone or not: with this length it is deleted again, and never used.
            let doubtful = (old.0.clone(), 0);
            self.stored.remove(&old);
            self.objects.delete(&format!("{FILES}{}", old.0)).inspect_err(|_| {
                self.stored.insert(doubtful);
            })?;
        }
        Ok(())
    }

    fn replace(&mut self, text: &[u8]) -> io::Result<()> {
        self.doubtful.insert(blake3::hash(text));
        for _ in 0..3 {
            let write = self.version.as_deref().map_or(Write::IfNew, Write::IfStill);
            if let Some(version) = self.objects.put(MANIFEST, text.to_vec(), write)? {
                (self.version, self.doubtful) = (Some(version), HashSet::new());
                return Ok(());
            }
            match self.objects.get(MANIFEST)? {
                Some((found, version)) if self.doubtful.contains(&blake3::hash(&found)) => {
                    self.version = Some(version)
                }
                _ => break,
            }
        }
        Err(io::Error::other(format!(
            "another backup has written to {}; give each its own prefix",
            self.objects.url()
        )))
    }

    /// Like [`restore`](super::restore()) of a backup. While a backup is running, it may replace the manifest by a newer one.
    pub fn restore(
        &mut self,
        manifest: &mut Manifest,
        data: &Path,
        progress: impl FnMut(u64),
    ) -> io::Result<Vec<String>> {
        let stage = data.join(FILES);
        create_private_dir(&stage)?;
        let wrong = self.download(manifest, data, progress).and_then(|()| {
            let mut uses = HashMap::<_, usize>::new();
            names(manifest).into_iter().for_each(|(_, name)| *uses.entry(name).or_default() += 1);
            // Each piece goes with its last use, so that the disk need not hold all twice.
            let mut take = |name: &str| {
                let missing = || io::Error::other(format!("{name} is missing"));
                let left = uses.get_mut(name).ok_or_else(missing)?;
                let bytes = found(fs::read(data.join(name)))?.ok_or_else(missing)?;
                *left -= 1;
                if *left == 0 { fs::remove_file(data.join(name)).map(|()| bytes) } else { Ok(bytes) }
            };
            place_all(
                Some(self.objects.url()),
                manifest,
                data,
                |_| {},
                |kept, come| join_pieces(kept, data, come, &mut take),
            )
        });
        found(fs::remove_dir_all(stage)).and(wrong)
    }

    /// Fetches the pieces, the shortest first, because a running backup replaces those soonest.
    fn download(
        &mut self,
        manifest: &mut Manifest,
        data: &Path,
        mut progress: impl FnMut(u64),
    ) -> io::Result<()> {
        for _ in 0..ROUNDS {
            let (mut done, mut is_whole) = (0, true);
            for (len, name) in names(manifest) {
                if !data.join(&name).exists() {
                    match self.objects.get(&name)? {
                        Some((bytes, _)) => fs::write(data.join(&name), bytes)?,
                        None => is_whole = false,
                    }
                }
                done += len;
                progress(done);
            }
            let newer = if is_whole { None } else { self.objects.get(MANIFEST)? };
            let Some((text, version)) = newer.filter(|it| Some(&it.1) != self.version.as_ref()) else {
                return Ok(());
            };
            *manifest = Manifest::parse(&text, &Path::new(self.objects.url()).join(MANIFEST))?;
            self.version = Some(version);
        }
        Err(io::Error::other("a running backup replaces its objects too fast; stop it during the restore"))
    }
}

/// The lengths and names of all pieces, the shortest first. What is no hash never becomes a path.
fn names(manifest: &Manifest) -> Vec<(u64, String)> {
    let pieces = manifest.files.iter().flat_map(|kept| &kept.pieces);
    let mut all: Vec<_> = pieces
        .filter(|it| blake3::Hash::from_hex(&it.0).is_ok())
        .map(|(hash, len)| (*len, format!("{FILES}{hash}")))
        .collect();
    all.sort();
    all
}

/// The piece of a file from an offset on; `None` if the file was replaced.
fn read<S: Source + ?Sized>(source: &mut S, listed: &Listed, at: u64) -> Result<Option<Vec<u8>>, S::Error> {
    let (mut bytes, len) = (Vec::new(), PIECE.min(listed.data - at) as usize);
    while bytes.len() < len {
        let Some(more) = source.read(listed, at + bytes.len() as u64)? else { return Ok(None) };
        bytes.extend_from_slice(&more);
    }
    bytes.truncate(len);
    Ok(Some(bytes))
}
