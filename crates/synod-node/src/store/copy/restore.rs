//! Checks a copy, or restores a data directory from it.

use super::folder::{share, write_sparse};
use super::look::end;
use super::manifest::FILES;
use super::{Kept, Listed, MANIFEST, Manifest, Objects, now};
use crate::support::files::{create_private_dir, found, sync_dir, write_durably};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeSet, HashMap};
use std::fs::{self, File, OpenOptions};
use std::io::{self, Read, Seek, SeekFrom};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

/// The file in a space's directory that records restores, one per line.
const RESTORED: &str = "restored";
/// How often a reader of a bucket turns to the newer manifest of a running backup.
const ROUNDS: usize = 100;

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

/// A copy that is read.
pub struct Stored {
    from: From,
    /// Its path or address.
    name: String,
    /// What it contains. A running backup may replace that of a bucket by a newer one.
    pub manifest: Manifest,
}

enum From {
    Folder { dir: PathBuf, _lock: Option<File> },
    Bucket(Box<dyn Objects>),
}

impl From {
    fn get(&mut self, name: &str) -> io::Result<Option<Vec<u8>>> {
        match self {
            From::Folder { dir, .. } => found(fs::read(dir.join(name))),
            From::Bucket(objects) => Ok(objects.get(name)?.map(|(bytes, _)| bytes)),
        }
    }
}

impl Stored {
    /// That in a folder, which may be read-only; `None` if no copy was finished there.
    pub fn folder(dir: &Path) -> io::Result<Option<Stored>> {
        let name = dir.canonicalize().unwrap_or_else(|_| dir.to_owned()).display().to_string();
        Stored::open(From::Folder { dir: dir.to_owned(), _lock: share(dir)? }, name)
    }

    /// The same in a bucket.
    pub fn bucket(objects: Box<dyn Objects>) -> io::Result<Option<Stored>> {
        let name = objects.url().trim_end_matches('/').to_owned();
        Stored::open(From::Bucket(objects), name)
    }

    fn open(mut from: From, name: String) -> io::Result<Option<Stored>> {
        let manifest = from.get(MANIFEST)?.map(|text| Manifest::parse(&text, &name)).transpose()?;
        Ok(manifest.map(|manifest| Stored { from, name, manifest }))
    }

    /// Compares every file with its hash, and returns the defects. `progress` gets the number of bytes so far.
    pub fn verify(&mut self, progress: impl FnMut(u64)) -> io::Result<Vec<String>> {
        self.read_all(progress, |_, _| Ok(()))
    }

    /// Gives each whole object to `take`, the shortest first, because a running backup replaces those soonest.
    fn read_all(
        &mut self,
        mut progress: impl FnMut(u64),
        mut take: impl FnMut(&str, Vec<u8>) -> io::Result<()>,
    ) -> io::Result<Vec<String>> {
        let mut taken = BTreeSet::new();
        for _ in 0..ROUNDS {
            let files = self.manifest.files.iter();
            let mut all: Vec<_> =
                files.flat_map(|kept| kept.objects().into_iter().map(move |it| (it, kept))).collect();
            all.sort_by_key(|(object, _)| object.len);
            let (mut done, mut wrong) = (0, BTreeSet::new());
            for (object, kept) in all {
                if !taken.contains(&object.name) {
                    match object.check(self.from.get(&object.name)?) {
                        Ok(bytes) => take(&object.name, bytes).map(|()| _ = taken.insert(object.name))?,
                        Err(why) => _ = wrong.insert(format!("{}: {why}", kept.listed.path)),
                    }
                }
                done += object.len;
                progress(done);
            }
            let text = if wrong.is_empty() { None } else { self.from.get(MANIFEST)? };
            match text.map(|text| Manifest::parse(&text, &self.name)).transpose()? {
                Some(newer) if newer != self.manifest => self.manifest = newer,
                _ => return Ok(Vec::from_iter(wrong)),
            }
        }
        Err(io::Error::other("a running backup replaces its objects too fast; stop it for a moment"))
    }

    /// Restores the copy to a directory without data. Returns its defects; if there are any, the directory stays as it was.
    ///
    /// The restore is recorded, because what the spaces did later is lost.
    pub fn restore(&mut self, data: &Path, progress: impl FnMut(u64)) -> io::Result<Vec<String>> {
        create_private_dir(&data.join(FILES))?;
        let _data = crate::store::home::lock(data).map_err(io::Error::other)?;
        let stage = |name: &str, bytes: Vec<u8>| {
            let file = OpenOptions::new()
                .create(true)
                .truncate(true)
                .write(true)
                .mode(0o600)
                .open(data.join(name))?;
            write_sparse(&file, &bytes, 0).and_then(|()| file.set_len(bytes.len() as u64))
        };
        let restored = self.read_all(progress, stage).and_then(|wrong| match wrong.is_empty() {
            true => place_all(data, &self.manifest, data, Some(&self.name)).map(|()| wrong),
            false => Ok(wrong),
        });
        fs::remove_dir_all(data.join(FILES))?;
        if !restored.as_ref().is_ok_and(Vec::is_empty) {
            let tops = self.manifest.files.iter().filter_map(|kept| kept.listed.path.split('/').next());
            for path in tops.chain(["lock"]).map(|top| data.join(top)) {
                found(if path.is_dir() { fs::remove_dir_all(path) } else { fs::remove_file(path) })?;
            }
        }
        restored
    }
}

/// Moves the copy in a folder to the empty directory `data`. Returns its defects.
pub(crate) fn unpack(dir: &Path, data: &Path) -> io::Result<Vec<String>> {
    let mut copy = Stored::folder(dir)?.ok_or_else(|| io::Error::other("nothing was copied"))?;
    let wrong = copy.verify(|_| {})?;
    fs::remove_file(dir.join(MANIFEST))?;
    if wrong.is_empty() {
        place_all(dir, &copy.manifest, data, None)?;
    }
    Ok(wrong)
}

/// Makes the files of a data directory from checked objects in `dir`, which it uses up. `from` names a backup.
fn place_all(dir: &Path, manifest: &Manifest, data: &Path, from: Option<&str>) -> io::Result<()> {
    let mut uses = HashMap::<_, usize>::new();
    manifest
        .files
        .iter()
        .flat_map(Kept::objects)
        .for_each(|object| *uses.entry(object.name).or_default() += 1);
    // The token is written last, when everything else is complete: no node starts without it.
    let (token, others): (Vec<_>, Vec<_>) =
        manifest.files.iter().partition(|kept| kept.listed.path == "token");
    others.into_iter().try_for_each(|kept| place(dir, kept, data, &mut uses))?;
    from.iter().try_for_each(|from| note(from, manifest, data))?;
    token.into_iter().try_for_each(|kept| place(dir, kept, data, &mut uses))?;
    flush(manifest, data)
}

/// Each object goes with its last use, so that the disk need not hold all twice.
fn place(dir: &Path, kept: &Kept, data: &Path, uses: &mut HashMap<String, usize>) -> io::Result<()> {
    let (to, mut at) = (data.join(&kept.listed.path), 0);
    create_private_dir(to.parent().unwrap_or(data))?;
    let open = || OpenOptions::new().create(true).truncate(false).write(true).mode(0o600).open(&to);
    for object in kept.objects() {
        let from = dir.join(&object.name);
        let is_last = uses.get_mut(&object.name).is_none_or(|left| std::mem::replace(left, *left - 1) == 1);
        if at == 0 && is_last {
            fs::rename(from, &to)?;
        } else {
            write_sparse(&open()?, &fs::read(&from)?, at)?;
            is_last.then(|| fs::remove_file(from)).transpose()?;
        }
        at += object.len;
    }
    match at == kept.listed.data {
        true => pad(&open()?, kept),
        false => Err(io::Error::other(format!("the objects of {} have another length", kept.listed.path))),
    }
}

/// Writes the zeros with which a log reserves room after its data, and flushes the file.
fn pad(mut file: &File, kept: &Kept) -> io::Result<()> {
    let Listed { bytes, data, .. } = kept.listed;
    // Zeros at the end of the data were left out as well.
    file.set_len(data)?;
    file.seek(SeekFrom::Start(data))?;
    io::copy(&mut io::repeat(0).take(bytes.saturating_sub(data)), &mut file)?;
    file.sync_all()
}

/// Records the restore in each space.
fn note(from: &str, manifest: &Manifest, data: &Path) -> io::Result<()> {
    write_durably(&data.join(super::notes::RESTORED_AT), &[now().to_string().as_bytes()], 0o600)?;
    for space in &manifest.spaces {
        let folder = data.join("spaces").join(&space.space);
        add(
            &folder,
            Restored {
                index: space.index,
                taken: space.taken.unwrap_or(manifest.taken),
                at: now(),
                from: from.to_owned(),
            },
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
