//! Names of artefacts (blobs), the hashes behind them, and the blobs that a payload mentions.
//!
//! The name of a blob is `blake3:HEX`, the BLAKE3 hash of its bytes; `b3sum FILE` prints the same hash.
//! BLAKE3 is a tree hash, so it can be computed from the parts without reading all bytes at once:
//!
//! ```text
//!                     root ─────────── the hash of the whole, computed by the fold
//!                   ╱      ╲
//!                 ●          ╲
//!               ╱   ╲          ╲
//!             tree  tree      tree      one for each part, computed when the part is written to the log
//!              │     │          │
//!          [ part ][ part ][ par ]      all the same length, a power of two; the last may be shorter
//! ```
//!
//! A [`Piece`] is a payload that carries the hash of its subtree into the command, next to the salted hash that the entry's chain covers.
//! The node computes both at the same place, so the fold can trust both equally, and joins the subtrees without reading the bytes.
//! A part that is the whole blob is its own root, and carries the root hash as well.
//!
//! **Mentions.** A JSON payload refers to a blob by a string (a value or a member's name) that consists of `blob:blake3:` and 64 lower-case hexadecimal digits, written without escapes.
//! That blob must exist.
//! `blake3:` and 64 digits anywhere else only name something, which may or may not be a blob: if the blob exists, it is kept; if not, nothing is refused.
//! The fold reads no payloads, so the encoder lists the mentioned and the named hashes next to each payload, sorted and without duplicates.
//! A hash that is only named is listed in a different form, made by [`named`].

use crate::codec::{Malformed, Reader, Wire};
use crate::entry::{Digest, Payload};
use crate::hex::{hex, unhex};
use crate::list::distinct;
use crate::record::{Kind, Typed};
use blake3::hazmat::{HasherExt, Mode, max_subtree_len, merge_subtrees_non_root, merge_subtrees_root};

/// The prefix of a name, before the digits.
pub const SCHEME: &str = "blake3:";
/// The prefix that makes a name a mention, with its quotation mark.
const MENTION: &str = "\"blob:";
/// The first bytes of a listed hash that a payload only names **[format]**. No content hashes to this by chance.
const NAMED: &[u8; 16] = b"named in passing";
/// The number of hexadecimal digits in a name.
const DIGITS: usize = 64;
/// The length of a name.
pub const NAME_LEN: usize = SCHEME.len() + DIGITS;
/// The maximum number of blobs that one payload may mention.
pub const MENTIONS_MAX: usize = 256;
/// The maximum number of hashes listed for one payload. Blobs that it names beyond that are not kept by it.
pub const LISTED_MAX: usize = 4_096;
/// The minimum length in bytes of every part but the last: a leaf of the hash tree.
pub const PART_MIN: u64 = 1_024;

/// The name for a hash.
pub fn name(hash: &Digest) -> Box<str> {
    [SCHEME, &hex(hash)].concat().into()
}

/// Parses a name: `blake3:HEX`, the same after `blob:`, or the digits alone.
pub fn hash(name: &str) -> Option<Digest> {
    let name = name.strip_prefix("blob:").unwrap_or(name);
    unhex(name.strip_prefix(SCHEME).unwrap_or(name))
}

/// The form in which a hash is listed that a payload only names.
pub fn named(hash: &Digest) -> Digest {
    let mut listed = *hash;
    listed[16..].copy_from_slice(&hash[..16]);
    listed[..16].copy_from_slice(NAMED);
    listed
}

/// The first and the last hash that an entry made by [`named`] can stand for; `None` for any other hash.
pub fn meant(listed: &Digest) -> Option<(Digest, Digest)> {
    let first = listed.strip_prefix(NAMED)?;
    let (mut from, mut to) = ([0; 32], [0xff; 32]);
    from[..16].copy_from_slice(first);
    to[..16].copy_from_slice(first);
    Some((from, to))
}

/// The names in a text: where each begins, its hash, and the byte after it.
fn hashes_in(text: &str) -> impl Iterator<Item = (usize, Digest, u8)> {
    let bytes = text.as_bytes();
    text.match_indices(SCHEME).filter_map(move |(at, _)| {
        let hash = unhex(text.get(at + SCHEME.len()..at + NAME_LEN)?)?;
        let next = bytes.get(at + NAME_LEN).copied().unwrap_or_default();
        (!next.is_ascii_alphanumeric()).then_some((at, hash, next))
    })
}

/// The blobs that any text names, in the form of [`named`], sorted and without duplicates.
pub fn named_in(text: &str) -> Vec<Digest> {
    let mut all = distinct(hashes_in(text).map(|(_, hash, _)| named(&hash)).collect::<Vec<_>>());
    all.truncate(LISTED_MAX);
    all
}

/// The blobs that a JSON text mentions or names, sorted and without duplicates; `None` when it mentions more than [`MENTIONS_MAX`].
pub fn mentions(json: &str) -> Option<Vec<Digest>> {
    // Much faster than the search below, and true for most texts.
    if !json.contains(SCHEME) {
        return Some(Vec::new());
    }
    let (mut mentioned, mut others) = (Vec::new(), Vec::new());
    for (at, hash, next) in hashes_in(json) {
        // A quotation mark after a backslash is inside a string.
        let before = json[..at].strip_suffix(MENTION).filter(|before| !before.ends_with('\\'));
        if before.is_some() && next == b'"' {
            mentioned.push(hash);
        } else {
            others.push(hash);
        }
    }
    let mut mentioned = distinct(mentioned);
    if mentioned.len() > MENTIONS_MAX {
        return None;
    }
    let mut others = distinct(others);
    others.retain(|hash| mentioned.binary_search(hash).is_err());
    others.truncate(LISTED_MAX - mentioned.len());
    mentioned.extend(others.iter().map(named));
    Some(distinct(mentioned))
}

/// The hashes of a part of a blob.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Measure {
    /// The hash of its subtree, at its offset.
    pub tree: Digest,
    /// Its own hash, if it is at offset 0 and may be the whole blob.
    pub alone: Option<Digest>,
}

/// Hashes `bytes` that are at `offset` of a blob; `None` where no subtree of that length fits.
pub fn measure(offset: u64, bytes: &[u8]) -> Option<Measure> {
    if offset == 0 {
        let mut hasher = blake3::Hasher::new();
        hasher.update(bytes);
        let tree = if bytes.is_empty() { [0; 32] } else { hasher.finalize_non_root() };
        return Some(Measure { tree, alone: Some(*hasher.finalize().as_bytes()) });
    }
    let fits = offset.is_multiple_of(PART_MIN)
        && max_subtree_len(offset).is_none_or(|most| bytes.len() as u64 <= most)
        && !bytes.is_empty();
    fits.then(|| Measure {
        tree: blake3::Hasher::new().set_input_offset(offset).update(bytes).finalize_non_root(),
        alone: None,
    })
}

/// Computes the hash of a blob from the subtrees of its parts. There must be at least two, all but the last of the same length, a power of two.
pub fn join(trees: impl IntoIterator<Item = Digest>) -> Option<Digest> {
    let mut stack = Vec::new();
    for (before, tree) in (0..).zip(trees) {
        join_on(&mut stack, before, tree);
    }
    root(stack)
}

/// Adds the subtree of one more part after `before` parts. The stack holds as many subtrees as `before` has one bits, or one more.
pub fn join_on(stack: &mut Vec<Digest>, before: u64, tree: Digest) {
    // A pair is joined only when more follows, because the topmost pair is joined as the root.
    while stack.len() as u32 > before.count_ones()
        && let (Some(right), Some(left)) = (stack.pop(), stack.pop())
    {
        stack.push(merge_subtrees_non_root(&left, &right, Mode::Hash));
    }
    stack.push(tree);
}

/// Computes the hash of a blob from the stack of its parts. There must be at least two.
pub fn root(mut stack: Vec<Digest>) -> Option<Digest> {
    let mut right = stack.pop()?;
    loop {
        let left = stack.pop()?;
        if stack.is_empty() {
            return Some(*merge_subtrees_root(&left, &right, Mode::Hash).as_bytes());
        }
        right = merge_subtrees_non_root(&left, &right, Mode::Hash);
    }
}

/// The hash of an empty blob.
pub fn nothing() -> Digest {
    *blake3::hash(&[]).as_bytes()
}

/// A part of an artefact: a payload that no machine reads, and its hashes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Piece<'a> {
    /// The bytes, in the entry's detachable section.
    pub payload: Payload<'a>,
    /// The hashes of the bytes at their offset.
    pub measure: Measure,
}

impl Measure {
    /// Appends the hashes after the payload's reference.
    pub(crate) fn put(&self, out: &mut Vec<u8>) {
        out.push(self.alone.is_some() as u8);
        out.extend_from_slice(&self.tree);
        if let Some(alone) = &self.alone {
            out.extend_from_slice(alone);
        }
    }
}

impl<'a> Wire<'a> for Piece<'a> {
    fn put(&self, out: &mut Vec<u8>) {
        self.payload.put(out);
        self.measure.put(out);
    }
    fn get(from: &mut Reader<'a>) -> Result<Self, Malformed> {
        let payload = Payload::get(from)?;
        let alone = match from.byte()? {
            flag @ 0..=1 => flag == 1,
            _ => return Err(Malformed("measure")),
        };
        let tree = *from.array()?;
        let alone = if alone { Some(*from.array()?) } else { None };
        Ok(Piece { payload, measure: Measure { tree, alone } })
    }
}
impl Typed for Piece<'_> {
    const KIND: Kind = Kind::Piece;
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn joined_parts_hash_as_the_whole_does(len in 0usize..20_000, exponent in 0u32..4, seed in any::<u8>()) {
            let part = (PART_MIN << exponent) as usize;
            let bytes: Vec<u8> = (0..len).map(|n| (n * 31 % 251) as u8 ^ seed).collect();
            let parts: Vec<Measure> =
                bytes.chunks(part).enumerate().map(|(n, b)| measure((n * part) as u64, b).unwrap()).collect();
            let whole = match &parts[..] {
                [] => nothing(),
                [one] => one.alone.unwrap(),
                many => join(many.iter().map(|part| part.tree)).unwrap(),
            };
            prop_assert_eq!(whole, *blake3::hash(&bytes).as_bytes());
            prop_assert_eq!(hash(&name(&whole)), Some(whole));
        }

        #[test]
        fn measuring_anywhere_never_panics(offset in any::<u64>(), len in 0usize..5_000) {
            let _ = measure(offset, &vec![7; len]);
            let _ = measure(offset / 1_024 * 1_024, &vec![7; len]);
        }

        #[test]
        fn a_json_reader_finds_the_same_mentions(words in proptest::collection::vec("[\"\\\\a:]{0,3}", 0..6), at in 0usize..6) {
            let name = format!("blob:{}", name(&[at as u8; 32]));
            let mut strings = words.clone();
            strings.insert(at.min(words.len()), name.clone());
            strings.push(format!("x{name}"));
            strings.push(format!("\"{name}"));
            strings.push(format!("{name}\""));
            let json = serde_json::to_string(&strings).unwrap();
            let mut expected: Vec<Digest> =
                strings.iter().filter(|text| text.starts_with("blob:")).filter_map(|text| hash(text)).collect();
            expected.dedup();
            prop_assert_eq!(mentions(&json).unwrap(), expected);
        }
    }

    #[test]
    fn names_are_read_in_three_spellings_and_no_other() {
        let digits = "ab".repeat(32);
        for good in [format!("blake3:{digits}"), format!("blob:blake3:{digits}"), digits.clone()] {
            assert_eq!(hash(&good), Some([0xab; 32]), "{good}");
        }
        for bad in
            [digits.to_uppercase(), format!("{digits}0"), digits[1..].into(), format!("sha256:{digits}")]
        {
            assert_eq!(hash(&bad), None, "{bad}");
        }
    }

    #[test]
    fn a_name_anywhere_else_is_listed_apart() {
        let (name, hash) = (format!("blake3:{}", "ab".repeat(32)), [0xab; 32]);
        let listed = named(&hash);
        for json in [
            format!("{{\"input\":\"{name}\"}}"),
            format!("\"read {name}, then answer\""),
            format!("\"see blob:{name}\""),
            format!("\"{{\\\"blob\\\":\\\"blob:{name}\\\"}}\""),
            format!("[\"{name}\",\"{name}\"]"),
        ] {
            assert_eq!(mentions(&json).unwrap(), [listed], "{json}");
        }
        assert_eq!(
            mentions(&format!("[\"{name}\",\"blob:{name}\"]")).unwrap(),
            [hash],
            "a mention covers the plain name"
        );
        for json in
            [format!("\"{name}0\""), format!("\"{}\"", name.to_uppercase()), format!("\"{}", &name[..70])]
        {
            assert_eq!(mentions(&json).unwrap(), [[0; 32]; 0], "{json}");
        }
        let (from, to) = meant(&listed).unwrap();
        assert!(from <= hash && hash <= to && meant(&hash).is_none());
        let many: Vec<String> = (0..5_000).map(|n| format!("\"blake3:{n:064x}\"")).collect();
        assert!(mentions(&format!("[{}]", many.join(","))).unwrap().len() <= LISTED_MAX, "never refused");
    }

    #[test]
    fn member_names_count_and_repeats_count_once() {
        let name = format!("blob:blake3:{}", "0".repeat(64));
        let json = format!(r#"{{"{name}":["{name}","{}"],"b":"blob:blake3:0"}}"#, name.replace('0', "1"));
        assert_eq!(mentions(&json).unwrap(), [[0; 32], [0x11; 32]]);
        let many: Vec<String> = (0..=MENTIONS_MAX).map(|n| format!("\"blob:blake3:{n:064x}\"")).collect();
        assert_eq!(mentions(&format!("[{}]", many.join(","))), None, "more than the maximum");
    }
}
