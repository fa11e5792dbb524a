//! Parts of blobs outside of the log: their names, and how they are taken out of a request.
//!
//! A part is named by the hash of its subtree ([`crate::content`]), which its command contains.
//! The fold never reads the bytes, so a request without them has the same link in the chain and the same outcome.

use crate::content;
use crate::entry::Digest;
use crate::hex::unhex;
pub use crate::history::detach::detach;
use crate::ids::Index;
use std::fmt;

/// The name of a part, written `HEX-OFFSET`. It is enough to check the bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct PartId {
    /// The hash of its subtree.
    pub tree: Digest,
    /// Where it begins in its blob, in bytes.
    pub offset: u64,
}

impl PartId {
    /// Whether these are its bytes.
    pub fn matches(&self, bytes: &[u8]) -> bool {
        content::measure(self.offset, bytes).is_some_and(|measure| measure.tree == self.tree)
    }

    /// Reads a name.
    pub fn parse(name: &str) -> Option<PartId> {
        let (tree, offset) = name.split_once('-')?;
        Some(PartId { tree: unhex(tree)?, offset: offset.parse().ok()? })
    }
}

impl fmt::Display for PartId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", blake3::Hash::from_bytes(self.tree), self.offset)
    }
}

/// A part that state refers to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Part {
    /// Its name.
    pub id: PartId,
    /// Its length in bytes.
    pub len: u32,
    /// The request that carried it.
    pub index: Index,
    /// Which payload of that request.
    pub ordinal: u32,
}
