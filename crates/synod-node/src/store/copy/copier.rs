//! Brings a copy up to date with a list, in any [`Place`].
//!
//! | found | result |
//! |---|---|
//! | damage at the place | the file is copied again |
//! | damage on the node, in bytes that the copy has | the copy keeps its bytes, and gets the rest |
//! | a damaged checkpoint that the space can do without | it is left out |
//! | other damage on the node, or a space that it cannot list | the space is *left*: its earlier copy stays |

use super::check::{Flaw, check, damage_of_trail, read};
use super::files::space_of;
use super::{Kept, Left, List, Listed, MANIFEST, Manifest, Source};
use std::collections::{BTreeSet, HashMap, HashSet};
use std::io::{self, ErrorKind};

/// So many first bytes tell one use of a growing file from another.
const HEAD: usize = 64;
/// How often a manifest is written whose upload has got no answer.
const TRIES: usize = 3;

/// Where a copy is kept. An error of the kind `TimedOut` may pass.
pub trait Place {
    /// Its path or address, for people.
    fn name(&self) -> String;
    /// The content of a file in it.
    fn get(&mut self, name: &str) -> io::Result<Option<Vec<u8>>>;
    /// Forgets which files it has found whole. Without a manifest, it fails if it contains anything else.
    fn survey(&mut self, has_manifest: bool) -> io::Result<()>;
    /// Whether it has this file, undamaged.
    fn has(&mut self, kept: &mut Kept) -> io::Result<bool>;
    /// From which offset on it wants the bytes of a file that has grown to this length.
    fn resumes_at(&self, kept: &Kept, data: u64) -> u64;
    /// Stores a file, of which these are the last bytes and `before` has the others. Returns how many were new to it.
    fn store(&mut self, new: &mut Kept, before: Option<&Kept>, bytes: &[u8]) -> io::Result<u64>;
    /// Replaces the manifest; false if it has changed since it was last read.
    fn replace(&mut self, text: &[u8]) -> io::Result<bool>;
    /// Removes the files that the manifest does not name.
    fn sweep(&mut self, manifest: &Manifest) -> io::Result<()>;
}

/// See the [module](self).
pub struct Copier {
    place: Box<dyn Place>,
    /// The existing copy, if one was ever finished.
    pub manifest: Option<Manifest>,
    /// Files that are damaged on the node, although the copy is whole.
    pub spared: BTreeSet<String>,
    /// The text of the manifest at the place, or those whose uploads have got no answer. Empty if there is none.
    texts: Vec<Vec<u8>>,
    /// Whether that text is damaged or gone.
    needs_manifest: bool,
    /// The newest file for each path, including files that no manifest names yet.
    known: HashMap<String, Kept>,
    /// The files that have looked damaged in one list, and those that have in two, which are not read again.
    suspects: HashSet<[String; 3]>,
    damaged: HashMap<[String; 3], Option<u64>>,
}

/// One attempt to copy a list.
struct Round<'r, S: Source + ?Sized> {
    source: &'r mut S,
    list: &'r List,
    failed: &'r dyn Fn(io::Error) -> S::Error,
    copied: u64,
}

impl Copier {
    /// Reads what a place has. A manifest that is beyond repair is an error, unless the caller `replaces` the copy.
    pub fn open(mut place: Box<dyn Place>, replaces: bool) -> io::Result<Copier> {
        let text = place.get(MANIFEST)?;
        let (manifest, needs_manifest) = match text.as_ref().map(|text| Manifest::parse(text, &place.name()))
        {
            None => (None, true),
            Some(Ok(manifest)) => (Some(manifest), false),
            Some(Err(error)) if error.kind() != ErrorKind::InvalidData => return Err(error),
            // It is good enough to keep another node out.
            Some(Err(error)) => match text.as_ref().and_then(|text| serde_json::from_slice(text).ok()) {
                None if !replaces => {
                    return Err(io::Error::other(format!("{error}; begin again with --replace")));
                }
                doubtful => (doubtful, true),
            },
        };
        place.survey(text.is_some())?;
        let mut own = Copier {
            place,
            manifest,
            spared: BTreeSet::new(),
            texts: Vec::from_iter(text),
            needs_manifest,
            known: HashMap::new(),
            suspects: HashSet::new(),
            damaged: HashMap::new(),
        };
        own.learn();
        Ok(own)
    }

    /// Only files that were checked when they were copied need not be copied again.
    fn learn(&mut self) {
        let files = self.manifest.iter().filter(|it| it.is_checked).flat_map(|it| &it.files);
        self.known = files.map(|kept| (kept.listed.path.clone(), kept.clone())).collect();
    }

    /// Lets the next copy read all files again, and drop the spaces that do not belong to this list. The existing one stays until then.
    pub fn discard(&mut self, list: &List) {
        (self.known, self.needs_manifest) = (HashMap::new(), true);
        self.manifest.take_if(|manifest| manifest.objection(list).is_some());
        if let Some(manifest) = &mut self.manifest {
            let missing = manifest.missing(list);
            manifest.spaces.retain(|at| missing.iter().all(|it| it.space != at.space));
        }
    }

    /// Looks at the place again, and returns whether it still has the whole copy, or a newer one.
    pub fn recheck(&mut self) -> io::Result<bool> {
        let text = self.place.get(MANIFEST)?;
        self.place.survey(true)?;
        self.damaged.clear();
        let mut is_whole = true;
        if text.as_ref().is_none_or(|text| !self.texts.contains(text)) {
            let other = text.as_ref().and_then(|text| Manifest::parse(text, "").ok());
            is_whole =
                other.as_ref().zip(self.manifest.as_ref()).is_some_and(|(other, own)| other.covers(own));
            (self.texts, self.needs_manifest) = (Vec::from_iter(text), other.is_none());
            self.manifest = other.or(self.manifest.take());
            self.learn();
        }
        for kept in self.manifest.iter().flat_map(|it| &it.files) {
            is_whole &= self.place.has(&mut kept.clone())?;
        }
        Ok(is_whole && !self.needs_manifest)
    }

    /// Copies what is new, and returns its size; `None` if the files must be listed again. What was copied is kept for then.
    ///
    /// `progress` gets the number of bytes copied so far and the total. `failed` converts an error of the place.
    pub fn fetch<S: Source + ?Sized>(
        &mut self,
        source: &mut S,
        list: &List,
        from: &str,
        mut progress: impl FnMut(u64, u64),
        failed: &dyn Fn(io::Error) -> S::Error,
    ) -> Result<Option<u64>, S::Error> {
        let is_new = |file: &&Listed| self.known.get(&file.path).is_none_or(|kept| kept.listed != **file);
        let total = list.files.iter().filter(is_new).map(|file| file.data).sum();
        let (mut round, mut files) = (Round { source, list, failed, copied: 0 }, Vec::new());
        let (left, damaged) = self.left(list);
        let is_left =
            |file: &Listed| space_of(&file.path).is_some_and(|own| left.iter().any(|it| it.space == own));
        for listed in list.files.iter().filter(|file| !is_left(file) && !damaged.contains(file)) {
            match self.take(&mut round, listed) {
                Ok(kept) => files.push(kept),
                Err(Flaw::Replaced) => return Ok(None),
                Err(Flaw::Failed(error)) => return Err(error),
                Err(Flaw::Damaged(at)) => {
                    if !self.suspects.insert(identity(list, listed)) {
                        self.damaged.insert(identity(list, listed), at);
                    }
                    return Ok(None);
                }
            }
            self.known.extend(files.last().map(|kept| (listed.path.clone(), kept.clone())));
            progress(round.copied, total);
        }
        let mut manifest = Manifest::of(list, from, files, &self.known);
        manifest.leave(left, self.manifest.as_ref());
        Ok(self.finish(manifest).map_err(failed)?.then_some(round.copied))
    }

    /// The spaces of a list that cannot be copied, and its damaged files.
    fn left<'l>(&mut self, list: &'l List) -> (Vec<Left>, Vec<&'l Listed>) {
        let mut left = list.failed.clone();
        left.extend(self.manifest.iter().flat_map(|it| it.missing(list)));
        let is_damaged =
            |file: &&Listed| !self.damaged.is_empty() && self.damaged.contains_key(&identity(list, file));
        let damaged: Vec<_> = list.files.iter().filter(is_damaged).collect();
        for listed in &damaged {
            let (path, space) = (&listed.path, space_of(&listed.path).unwrap_or_default());
            if is_dispensable(listed, list, |other| !damaged.contains(&other)) {
                self.spared.insert(path.clone());
            } else if left.iter().all(|it| it.space != space) {
                let at = self.damaged[&identity(list, listed)]
                    .map(|at| format!(" at byte {at}"))
                    .unwrap_or_default();
                let why = format!("{path} is damaged{at}; run `synod doctor` on the node's machine");
                left.push(Left { space: space.to_owned(), why });
            }
        }
        (left, damaged)
    }

    /// Copies one file, or only its new part.
    fn take<S: Source + ?Sized>(
        &mut self,
        round: &mut Round<'_, S>,
        listed: &Listed,
    ) -> Result<Kept, Flaw<S::Error>> {
        let (list, failed) = (round.list, |error| Flaw::Failed((round.failed)(error)));
        let (life, mut known) = (list.life.clone(), self.known.get(&listed.path).cloned());
        if let Some(kept) = &mut known
            && (kept.listed == *listed || listed.grows())
            && !self.place.has(kept).map_err(failed)?
        {
            known = None;
        }
        if let Some(kept) = known.take_if(|kept| kept.listed == *listed) {
            return Ok(Kept { life, ..kept });
        }
        let mut before = known.as_ref().filter(|kept| kept.begins(listed, &life));
        let (from, new) =
            before.map_or((0, 0), |kept| (self.place.resumes_at(kept, listed.data), kept.listed.data));
        let (bytes, mut skipped) = (read(round.source, listed, from, listed.data)?, 0);
        if round.source.is_checked() {
            let mut verdict = check(round.source, list, listed, &bytes[(new - from) as usize..], new);
            let damage = match verdict {
                Err(Flaw::Damaged(at)) => at,
                _ => damage_of_trail(listed, &bytes).filter(|_| before.is_none()),
            };
            let has_it = |kept: &&Kept| {
                damage.is_some_and(|at| at < kept.listed.data) && kept.listed.data <= listed.data
            };
            if let Some(kept) = known.as_ref().filter(has_it).filter(|_| before.is_none())
                && self.has_head(kept, &bytes).map_err(failed)?
            {
                (before, skipped) = (Some(kept), kept.listed.data as usize);
                verdict = check(round.source, list, listed, &bytes[skipped..], kept.listed.data);
                self.spared.insert(listed.path.clone());
            }
            verdict?;
        }
        let mut kept = Kept { listed: listed.clone(), life, ..Kept::default() };
        round.copied += self.place.store(&mut kept, before, &bytes[skipped..]).map_err(failed)?;
        Ok(kept)
    }

    /// Whether the copy is of this use of the file, and not from before a rewrite.
    fn has_head(&mut self, kept: &Kept, bytes: &[u8]) -> io::Result<bool> {
        let first = kept.objects().first().map(|object| self.place.get(&object.name)).transpose()?;
        Ok(first.flatten().is_some_and(|own| own.get(..HEAD).is_some_and(|head| bytes.starts_with(head))))
    }

    /// Writes the manifest and removes the rest. False if the place has lost the previous one, and so perhaps its files.
    fn finish(&mut self, manifest: Manifest) -> io::Result<bool> {
        let is_same = |old: &Manifest| {
            old.is_checked
                && (&old.files, &old.spaces, &old.left) == (&manifest.files, &manifest.spaces, &manifest.left)
        };
        // Each request to a bucket costs money, so a quiet node makes none.
        if (self.needs_manifest || !self.manifest.as_ref().is_some_and(is_same))
            && !self.write(manifest.text()?)?
        {
            return self.recheck().map(|_| false);
        }
        let swept = self.place.sweep(&manifest);
        (self.manifest, self.needs_manifest) = (Some(manifest), false);
        self.learn();
        swept.map(|()| true)
    }

    fn write(&mut self, text: Vec<u8>) -> io::Result<bool> {
        let had_none = self.texts.is_empty() || self.texts.contains(&Vec::new());
        self.texts.extend(had_none.then(Vec::new).into_iter().chain([text.clone()]));
        for _ in 0..TRIES {
            // Not every server knows conditions.
            let is_own = match self.place.get(MANIFEST)? {
                None if !had_none => return Ok(false),
                None => true,
                Some(found) if self.texts.contains(&found) => true,
                Some(found) => {
                    Manifest::parse(&found, "").is_err()
                        && self.texts.iter().any(|own| own.len() == found.len())
                }
            };
            if !is_own {
                break;
            }
            if self.place.replace(&text)? {
                self.texts = vec![text];
                return Ok(true);
            }
        }
        Err(io::Error::other(format!(
            "another backup has written to {}; give each its own prefix",
            self.place.name()
        )))
    }
}

fn identity(list: &List, file: &Listed) -> [String; 3] {
    [&list.life, &file.path, &file.file].map(String::clone)
}

/// Whether a space starts without this file: with another of its newest two checkpoints, or from its first entry.
fn is_dispensable(file: &Listed, list: &List, is_whole: impl Fn(&Listed) -> bool) -> bool {
    let own = |kind| {
        list.files.iter().filter(move |it| it.kind() == kind && space_of(&it.path) == space_of(&file.path))
    };
    let has_start = || own("segment").next().is_some_and(|first| first.path.ends_with("/0000000001.segment"));
    file.kind() == "checkpoint" && (own("checkpoint").rev().take(2).any(is_whole) || has_start())
}
