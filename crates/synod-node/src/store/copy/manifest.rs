//! `backup.json`: what a copy contains, and which node may continue it.
//!
//! Its text begins with `{"checksum":"HASH",`, the BLAKE3 hash of the rest. Release 0.4 wrote none, and copied files unchecked.

use super::files::{Listed, is_plain, space_of};
use super::{Left, List, SpaceAt};
use crate::support::files::found;
use serde::{Deserialize, Serialize};
use std::collections::HashMap;
use std::io::{self, ErrorKind};
use std::path::Path;

/// The manifest's name.
pub const MANIFEST: &str = "backup.json";
/// The folder of the objects.
pub(super) const FILES: &str = "files/";
/// The newest manifest format that this build reads.
const FORMAT: u32 = 1;
const CHECKSUM: &[u8] = br#"{"checksum":""#;

/// A file in the copy.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Kept {
    /// Its description when it was copied.
    #[serde(flatten)]
    pub listed: Listed,
    /// The BLAKE3 hash of its valid data, in hexadecimal.
    pub blake3: String,
    /// Its number in the copy.
    pub stored: u64,
    /// The run of the node in which it was last listed.
    pub(super) life: String,
    /// In a bucket, instead of hash and number: the hash and the length of each of its objects.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub pieces: Vec<(String, u64)>,
    /// The versions that the bucket has given them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) versions: Vec<String>,
}

/// A file or an object of the copy that has a part of a file.
pub(super) struct Object<'k> {
    pub name: String,
    hash: &'k str,
    pub len: u64,
}

impl Object<'_> {
    /// Checks its content. An interrupted backup may have left more bytes at the end.
    pub fn check(&self, content: Option<Vec<u8>>) -> io::Result<Vec<u8>> {
        let mut bytes = content.ok_or_else(|| io::Error::other(format!("{} is missing", self.name)))?;
        bytes.truncate(self.len as usize);
        match *blake3::hash(&bytes).to_hex() == *self.hash {
            true => Ok(bytes),
            false => Err(io::Error::other(format!("{} does not match its hash", self.name))),
        }
    }
}

impl Kept {
    /// Whether a file has only been appended to since this copy.
    pub(super) fn begins(&self, listed: &Listed, life: &str) -> bool {
        let same = (&*self.life, &self.listed.file) == (life, &listed.file);
        same && !life.is_empty() && listed.grows() && self.listed.data <= listed.data
    }

    /// Its objects, in order. A folder may have been copied to a bucket, or the reverse.
    pub(super) fn objects(&self) -> Vec<Object<'_>> {
        let whole =
            Object { name: format!("{FILES}{}", self.stored), hash: &self.blake3, len: self.listed.data };
        let pieces =
            self.pieces.iter().map(|(hash, len)| Object { name: format!("{FILES}{hash}"), hash, len: *len });
        if self.blake3.is_empty() { pieces.collect() } else { vec![whole] }
    }
}

/// The content of a copy.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Manifest {
    /// The format of this file.
    format: u32,
    /// The version of synod that wrote it.
    version: String,
    /// The source: a data directory or an address.
    pub from: String,
    /// When the copy was taken, in milliseconds since 1970.
    pub taken: u64,
    /// The state of each space.
    pub spaces: Vec<SpaceAt>,
    /// Every file.
    pub files: Vec<Kept>,
    /// The number of parts of artefacts that were lost before they were copied.
    #[serde(default)]
    pub lacking: usize,
    /// The spaces that could not be copied. Their earlier copies stay.
    #[serde(default)]
    pub left: Vec<Left>,
    /// That of the [list](List::restored_at).
    #[serde(default)]
    restored_at: u64,
    /// Whether it has a checksum, and its files were checked when they were copied.
    #[serde(skip)]
    pub is_checked: bool,
}

impl Manifest {
    /// The manifest in `dir`; `None` if no copy was finished there.
    pub fn read(dir: &Path) -> io::Result<Option<Manifest>> {
        let text = found(std::fs::read(dir.join(MANIFEST)))?;
        text.map(|text| Manifest::parse(&text, &dir.display().to_string())).transpose()
    }

    /// Reads the text from a place. Damage is an error of the kind `InvalidData`.
    pub(super) fn parse(text: &[u8], place: &str) -> io::Result<Manifest> {
        let wrong = |why: &dyn std::fmt::Display| {
            io::Error::new(ErrorKind::InvalidData, format!("{place}/{MANIFEST} is damaged: {why}"))
        };
        let summed = text.strip_prefix(CHECKSUM).and_then(|rest| rest.split_at_checked(64));
        if summed.is_some_and(|(hash, rest)| blake3::hash(rest).to_hex().as_bytes() != hash) {
            return Err(wrong(&"it does not match its checksum"));
        }
        #[derive(Deserialize)]
        struct Form {
            format: u32,
        }
        let Form { format } = serde_json::from_slice(text).map_err(|error| wrong(&error))?;
        if format > FORMAT {
            return Err(io::Error::other(format!(
                "{place}/{MANIFEST} has format {format}, this version reads up to {FORMAT}; use a newer synod"
            )));
        }
        let manifest: Manifest = serde_json::from_slice(text).map_err(|error| wrong(&error))?;
        let escapes = |kept: &&Kept| {
            !is_plain(&kept.listed.path)
                || kept.pieces.iter().any(|it| blake3::Hash::from_hex(&it.0).is_err())
        };
        match manifest.files.iter().find(escapes) {
            Some(kept) => Err(wrong(&format!("`{}` is outside of a data directory", kept.listed.path))),
            None => Ok(Manifest { is_checked: summed.is_some(), ..manifest }),
        }
    }

    /// Its text, with the checksum.
    pub(super) fn text(&self) -> io::Result<Vec<u8>> {
        let rest = [br#"","#, &serde_json::to_vec(self)?[1..], b"\n"].concat();
        Ok([CHECKSUM, blake3::hash(&rest).to_hex().as_bytes(), &rest].concat())
    }

    /// The manifest for the copies of a list. It keeps the known copies of parts that the node has lost.
    pub(super) fn of(
        list: &List,
        from: &str,
        mut files: Vec<Kept>,
        known: &HashMap<String, Kept>,
    ) -> Manifest {
        let copies = files.len();
        files.extend(list.lost.iter().filter_map(|part| known.get(&part.path)).cloned());
        Manifest {
            lacking: copies + list.lost.len() - files.len(),
            format: FORMAT,
            version: env!("CARGO_PKG_VERSION").to_owned(),
            from: from.to_owned(),
            taken: list.taken,
            spaces: list.spaces.clone(),
            files,
            left: Vec::new(),
            restored_at: list.restored_at,
            is_checked: true,
        }
    }

    /// Takes for these spaces what an earlier manifest has of them.
    pub(super) fn leave(&mut self, left: Vec<Left>, earlier: Option<&Manifest>) {
        let is_left = |space: &str| left.iter().any(|it| it.space == space);
        let has_left = |kept: &Kept| space_of(&kept.listed.path).is_some_and(is_left);
        self.spaces.retain(|at| !is_left(&at.space));
        self.files.retain(|kept| !has_left(kept));
        if let Some(earlier) = earlier {
            let dated = |at: &SpaceAt| SpaceAt { taken: at.taken.or(Some(earlier.taken)), ..at.clone() };
            self.spaces.extend(earlier.spaces.iter().filter(|at| is_left(&at.space)).map(dated));
            for mut kept in earlier.files.iter().filter(|kept| has_left(kept)).cloned() {
                // Without its identity, it is copied and checked when the space is whole again.
                kept.listed.file.retain(|_| earlier.is_checked);
                self.files.push(kept);
            }
        }
        self.files.sort_by(|one, other| one.listed.path.cmp(&other.listed.path));
        self.left = left;
    }

    /// Pairs each of its spaces that the node has not deleted with the one of that name in a list.
    fn pairs<'m>(&'m self, list: &'m List) -> impl Iterator<Item = (&'m SpaceAt, Option<&'m SpaceAt>)> {
        let listed: HashMap<_, _> = list.spaces.iter().map(|now| (&now.space, now)).collect();
        let pairs = self.spaces.iter().map(move |kept| (kept, listed.get(&kept.space).copied()));
        pairs.filter(|(kept, now)| now.is_some_and(|now| now.id == kept.id) || !list.has_deleted(kept))
    }

    /// Its spaces that the node has lost without a trace.
    pub(super) fn missing(&self, list: &List) -> Vec<Left> {
        let has_failed = |space: &str| list.failed.iter().any(|it| it.space == space);
        let missing = self.pairs(list).filter(|(kept, now)| now.is_none() && !has_failed(&kept.space));
        let why = "its folder is missing on the node; put it back, or drop it from the backup with --replace";
        missing.map(|(kept, _)| Left { space: kept.space.clone(), why: why.to_owned() }).collect()
    }

    /// Why this list does not continue the existing copy, if so: replacing the copy would lose data.
    pub fn objection(&self, list: &List) -> Option<String> {
        let is_dropped =
            |kept: &&SpaceAt| list.has_deleted(kept) && list.spaces.iter().all(|now| now.id != kept.id);
        let dropped = self.spaces.iter().filter(|_| self.restored_at != list.restored_at).find(is_dropped);
        if let Some(SpaceAt { space, .. }) = dropped {
            return Some(format!(
                "the backup is of the original or of another restored copy of this node, and may have writes of space `{space}` that this one had not when it deleted that space"
            ));
        }
        let mut both = self.pairs(list).filter_map(|(kept, now)| Some((kept, now?))).peekable();
        if both.peek().is_none() {
            let Left { space, .. } = self.missing(list).pop()?;
            return Some(format!("space `{space}` of the backup is missing on the node"));
        }
        both.find_map(|(kept, now)| {
            let SpaceAt { space, index, .. } = kept;
            if now.id != kept.id {
                Some(format!("space `{space}` of the backup and of the node have different IDs"))
            } else if now.index < *index && self.restored_at <= list.restored_at {
                Some(format!("space `{space}` is at index {index} in the backup, but only at {} on the node", now.index))
            } else {
                self.fork(kept, now).or((now.index < *index).then_some(now.index)).map(|at| {
                    format!("space `{space}` was restored at index {at}, and the backup and the node differ since then")
                })
            }
        })
    }

    /// The index of the restore from which on a space has had other entries than its copy.
    fn fork(&self, kept: &SpaceAt, now: &SpaceAt) -> Option<u64> {
        let before = |(second, _): &&(u64, u64)| *second <= self.taken / 1_000;
        let unlisted: Vec<_> = now.restores.iter().take_while(before).copied().collect();
        let own = if self.is_checked { &kept.restores } else { &unlisted };
        let common = own.iter().zip(&now.restores).take_while(|(one, other)| one == other).count();
        let of_node = now.restores[common..].iter().map(|(_, index)| *index).min();
        own.get(common).map(|(_, index)| *index).or(of_node.filter(|index| *index < kept.index))
    }

    /// Whether it has each space of another manifest, and no less of it.
    pub(super) fn covers(&self, other: &Manifest) -> bool {
        let has = |at: &SpaceAt| {
            self.spaces
                .iter()
                .any(|own| (&own.id, &own.restores) == (&at.id, &at.restores) && own.index >= at.index)
        };
        other.spaces.iter().all(has)
    }

    /// Total size of the valid data of all files, in bytes.
    pub fn bytes(&self) -> u64 {
        self.files.iter().map(|kept| kept.listed.data).sum()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(space: &str, index: u64, restores: &[(u64, u64)]) -> SpaceAt {
        SpaceAt {
            space: space.into(),
            id: format!("{space}1"),
            index,
            restores: restores.into(),
            ..SpaceAt::default()
        }
    }

    fn manifest(spaces: Vec<SpaceAt>) -> Manifest {
        let file = Kept { listed: Listed { path: "token".into(), ..Listed::default() }, ..Kept::default() };
        Manifest::of(&List { spaces, ..List::default() }, "here", vec![file], &HashMap::new())
    }

    #[test]
    fn no_flipped_bit_changes_what_a_manifest_says() {
        let own = manifest(vec![at("a", 7, &[])]);
        let text = own.text().unwrap();
        for bit in 0..text.len() * 8 {
            let mut flipped = text.clone();
            flipped[bit / 8] ^= 1 << (bit % 8);
            let read = Manifest::parse(&flipped, "here").map(|it| Manifest { is_checked: true, ..it });
            assert!(read.map_or(true, |it| it == own), "bit {bit}");
        }
        assert_eq!(Manifest::parse(&text, "here").unwrap(), own);
    }

    #[test]
    fn a_restored_copy_drops_no_space_from_the_backup_of_its_original() {
        let deleted = ["a1".to_owned()].into();
        let list =
            List { spaces: vec![at("b", 9, &[(100, 5)])], deleted, restored_at: 100_000, ..List::default() };
        let original = manifest(vec![at("a", 7, &[]), at("b", 5, &[])]);
        assert!(original.objection(&list).is_some_and(|why| why.contains("`a`")));
        assert_eq!(Manifest { restored_at: list.restored_at, ..original }.objection(&list), None);
    }

    #[test]
    fn only_a_node_that_has_all_of_a_copy_continues_it() {
        let other = SpaceAt { id: "other".into(), ..at("a", 9, &[]) };
        for (kept, now, deleted, continues) in [
            (at("a", 5, &[]), at("a", 9, &[]), "", true),
            (at("a", 5, &[]), at("a", 4, &[]), "", false),
            (at("a", 5, &[]), at("a", 9, &[(100, 5)]), "", true),
            (at("a", 5, &[]), at("a", 9, &[(100, 4)]), "", false),
            (at("a", 6, &[(100, 5)]), at("a", 9, &[]), "", false),
            (at("a", 6, &[(100, 5)]), at("a", 9, &[(200, 5)]), "", false),
            (at("a", 6, &[(100, 5)]), at("a", 9, &[(100, 5), (200, 6)]), "", true),
            (at("a", 5, &[]), other.clone(), "", false),
            (at("a", 5, &[]), other, "a1", true),
            (at("a", 5, &[]), at("b", 9, &[]), "", false),
            (at("a", 5, &[]), at("b", 9, &[]), "a1", true),
        ] {
            let list = List { spaces: vec![now], deleted: [deleted.to_owned()].into(), ..List::default() };
            assert_eq!(
                manifest(vec![kept.clone()]).objection(&list).is_none(),
                continues,
                "{kept:?} {list:?}"
            );
        }
    }
}
