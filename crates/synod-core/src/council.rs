//! What a council adds to a space **[format]**: members, and requests that their authors sign.
//!
//! A council is a group of nodes with different owners that keep one space, although some of them may lie.
//! Any member can write an entry, so a request proves its own origin: its envelope has a [`Signed`].
//! In such a space, the `token` of a principal is its public key, and an owner enrolls only principals named `OWNER/AGENT`.
//!
//! The fold checks no signature; each member does so before it votes for an entry (`synod-council`).

use crate::codec::{Malformed, Reader, Wire};
use crate::entry::{Digest, Envelope};
use crate::ids::Millis;
use crate::record;

/// The admin of a council's space. It has no key: more than two thirds of the members sign for it.
pub const MEMBERS: &str = "members";
/// The smallest council in which one member may lie.
pub const MEMBERS_MIN: usize = 4;
/// The largest council. Every member sends each vote to all others.
pub const MEMBERS_MAX: usize = 31;

record! {
    /// An owner and its node.
    pub struct Member {
        /// The name of the owner, which is also a principal.
        name: Box<str> [1..=64],
        /// The Ed25519 public key of its node.
        key: Digest,
        /// Where its node listens: `HOST:PORT`.
        address: Box<str> [1..=260],
    }
    /// The proof that a request comes from its principal.
    pub struct Signed {
        /// A random number. Of the requests of a principal with the same number, only one is written.
        nonce: u64,
        /// The request is not written after this time. Until then, the fold remembers its number.
        until: Millis,
        /// One signature; for the principal `members`, those of a quorum.
        signatures: Vec<Signature> [0..=31],
    }
    /// A signature of a request.
    pub struct Signature {
        /// The Ed25519 public key.
        key: Digest,
        /// The signature.
        signature: [u8; 64],
    }
}

impl Signed {
    /// The proof in an envelope.
    pub fn of(envelope: &Envelope<'_>) -> Result<Signed, Malformed> {
        let mut from = Reader::new(envelope.signed.ok_or(Malformed("signature"))?);
        let signed = Signed::get(&mut from)?;
        from.end().map(|()| signed)
    }
}

/// How many of these members may lie.
pub fn liars(members: usize) -> usize {
    members.saturating_sub(1) / 3
}

/// How many of these members decide: more than two thirds.
pub fn quorum(members: usize) -> usize {
    members * 2 / 3 + 1
}

/// The owner of a principal: `ada` for `ada` and for `ada/heron`.
pub fn owner_of(principal: &str) -> &str {
    principal.split_once('/').map_or(principal, |(owner, _)| owner)
}

/// Why these members cannot form a council.
pub fn check_members(members: &[Member]) -> Result<(), String> {
    if !(MEMBERS_MIN..=MEMBERS_MAX).contains(&members.len()) {
        let found = members.len();
        return Err(format!(
            "a council has {MEMBERS_MIN} to {MEMBERS_MAX} members, not {found}; with fewer than {MEMBERS_MIN}, no member may lie"
        ));
    }
    for (at, member) in members.iter().enumerate() {
        let Member { name, key, address } = member;
        if **name == *MEMBERS || name.contains('/') {
            return Err(format!(
                "`{name}` cannot be a member: `{MEMBERS}` is reserved, and only agents have a `/`"
            ));
        }
        crate::name::check_new(crate::rules::Rules::NEWEST, "member", name)
            .map_err(|refusal| refusal.text.into_owned())?;
        let is_same = |other: &&Member| other.name == *name || other.key == *key || other.address == *address;
        if let Some(other) = members[..at].iter().find(is_same) {
            return Err(format!(
                "`{}` and `{name}` have the same name, key or address; each member needs its own",
                other.name
            ));
        }
    }
    Ok(())
}
