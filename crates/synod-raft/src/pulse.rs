//! The heartbeat between two members, for all their spaces together.

use crate::codec::{Reader, Writer};
use std::collections::BTreeMap;

/// The spaces that a member leads, each with its term.
pub type Claims = BTreeMap<String, u64>;

/// What a member says about itself, in a heartbeat and in the reply to one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct About {
    /// A random number that changes with each start.
    pub run: u64,
    /// The version of the entries that it writes.
    pub version: u64,
    /// Its disk has not finished a write for a long time.
    pub is_stuck: bool,
    /// It is stopping.
    pub is_leaving: bool,
    /// It has no memory for new work.
    pub is_exhausted: bool,
    /// It has none for running work either.
    pub lacks_reserve: bool,
    /// How long its flushes take.
    pub flush_ms: u64,
    /// A digest of what the node wants to compare with others.
    pub digest: u64,
}

/// A heartbeat, or its reply.
#[derive(Debug, PartialEq, Eq)]
pub struct Pulse {
    pub about: About,
    /// Counts the changes of the sender's claims. In a reply: the edition that the receiver has.
    pub edition: u64,
    /// Left out if the receiver has this edition.
    pub claims: Option<Claims>,
}

impl Pulse {
    pub fn encode(about: &About, edition: u64, claims: Option<&Claims>) -> Vec<u8> {
        let flags = u8::from(about.is_stuck)
            | u8::from(about.is_leaving) << 1
            | u8::from(claims.is_some()) << 2
            | u8::from(about.is_exhausted) << 3
            | u8::from(about.lacks_reserve) << 4;
        let numbers = [about.run, about.version, about.flush_ms, about.digest, edition];
        let head = numbers.into_iter().fold(Writer::default().tag(flags), Writer::number);
        let claim =
            |writer: Writer, (space, term): (&String, &u64)| writer.bytes(space.as_bytes()).number(*term);
        claims.into_iter().fold(head, |head, claims| head.list(claims.iter(), claim)).0
    }

    /// `None` if the bytes are malformed. A later version may append fields.
    pub fn decode(bytes: &[u8]) -> Option<Pulse> {
        let mut reader = Reader(bytes);
        let flags = reader.tag()?;
        let about = About {
            run: reader.number()?,
            version: reader.number()?,
            flush_ms: reader.number()?,
            digest: reader.number()?,
            is_stuck: flags & 1 > 0,
            is_leaving: flags & 2 > 0,
            is_exhausted: flags & 8 > 0,
            lacks_reserve: flags & 16 > 0,
        };
        let edition = reader.number()?;
        let claim = |reader: &mut Reader<'_>| {
            Some((String::from_utf8(reader.bytes()?.to_vec()).ok()?, reader.number()?))
        };
        let claims = if flags & 4 > 0 { Some(reader.list(claim)?.into_iter().collect()) } else { None };
        Some(Pulse { about, edition, claims })
    }
}
