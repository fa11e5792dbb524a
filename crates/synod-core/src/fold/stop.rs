//! The reasons for which a fold cannot go on.

use super::FOLD_VERSION;
use crate::entry::{Digest, Entry, Unreadable};
use crate::ids::Index;
use crate::rules::Rules;
use std::fmt;

/// Why the fold stops. Each reason is final: continuing would make this replica diverge.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Stop {
    /// The entry was written by a newer binary.
    Newer(u16),
    /// The entry was written by a build between two releases.
    Unreleased(u16),
    /// The writer of the entry computed other outcomes at this index than this fold.
    Diverged {
        /// The index.
        at: Index,
        /// What this fold computed.
        ours: Digest,
        /// The digest in the entry.
        theirs: Digest,
    },
}

impl fmt::Display for Stop {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Stop::Newer(version) => {
                write!(
                    f,
                    "the log uses fold version {version}, and this binary supports up to {FOLD_VERSION}; upgrade synod"
                )
            }
            Stop::Unreleased(version) => {
                let known = Rules::ALL.map(|rules| rules.version().to_string()).join(", ");
                write!(
                    f,
                    "the log uses fold version {version}, which no release has written (known: {known}); open this data with the build that wrote it, or restore a backup of a release"
                )
            }
            Stop::Diverged { at, .. } => {
                write!(
                    f,
                    "this node computed other outcomes than the log records up to index {at}; do not change the data directory, and check it with `synod log verify`"
                )
            }
        }
    }
}

impl std::error::Error for Stop {}

/// Parses an entry, and finds the rules that it names. `None` if it is malformed.
#[inline]
pub fn read_entry(bytes: &[u8]) -> Result<Option<(Entry<'_>, Rules)>, Stop> {
    let entry = match Entry::parse(bytes) {
        Ok(entry) => entry,
        Err(Unreadable::Newer(version)) => return Err(Stop::Newer(version)),
        Err(Unreadable::Malformed(_)) => return Ok(None),
    };
    let version = entry.header.fold_version;
    match Rules::of(version.into()) {
        Some(rules) => Ok(Some((entry, rules))),
        None if version > FOLD_VERSION => Err(Stop::Newer(version)),
        None => Err(Stop::Unreleased(version)),
    }
}
