//! Reads payloads that state does not hold but only refers to, from the log.
//!
//! Messages of topics, events of journals and parts of blobs are not held in memory.
//! State holds their place (index, ordinal); the bytes stay in the entry that carried them, and are read when a reply needs them.
//!
//! ```text
//!   state ── Reference { index, ordinal } ──▶ reply with a hole
//!                                               │ the node finds the entry of that index
//!                                               ▼
//!   entry ─▶ request ─▶ envelope, commands ─▶ Hooks::recall ─▶ the record that carried the payload ─▶ JSON
//! ```
//!
//! `apply` never reads history, because it may be slow to reach or deleted.
//! [`Needed`] answers the reverse question: whether state still refers to a payload in an old entry.

mod declared;
pub(crate) mod detach;
mod needed;

pub use declared::Declared;
pub(crate) use declared::declared;
pub use needed::{Needed, Use};

use crate::codec::{Malformed, Reader, Wire};
use crate::entry::{Detached, Entry, Envelope, Payload};
use crate::erasable::{self, StandIn};
pub use crate::fold::succession::Succession;
use crate::ids::Millis;
use crate::json::{Hole, NoBodies, Render};
use crate::machines::{blob, space};
use crate::parts::PartId;
use crate::record::Field;
use crate::registry::{Command, Machines};
use std::borrow::Cow;

/// One request as recorded in the log, decoded once for all its payloads.
#[derive(Debug)]
pub struct Recorded<'e> {
    /// The caller and the request key.
    pub envelope: Envelope<'e>,
    /// The time of its entry.
    pub time: Millis,
    from: Reader<'e>,
    commands: Vec<Command<'e>>,
    /// The deferred commands in it.
    carried: Vec<Command<'e>>,
    /// The number of its payloads.
    pub payloads: u32,
}

impl<'e> Recorded<'e> {
    /// Decodes the `nth` request of an entry; `None` if it does not exist or this version cannot decode it.
    pub fn of(entry: &'e Entry<'e>, nth: usize) -> Option<Recorded<'e>> {
        Recorded::read(entry.requests().nth(nth)?, entry.header.time)
    }

    /// Decodes a request with its payloads.
    pub fn read(mut from: Reader<'e>, time: Millis) -> Option<Recorded<'e>> {
        let payloads = from.payloads();
        let envelope = Envelope::get(&mut from).ok()?;
        let mut rest = from;
        let command = Command::get(&mut rest).ok()?;
        let commands = match &command {
            Command::Space(space::Command::Txn(txn)) => txn.commands.parts().ok()?,
            _ => vec![command],
        };
        let mut carried = Vec::new();
        let mut next: Vec<_> = commands.iter().flat_map(Machines::carries).copied().collect();
        while let Some(commands) = next.pop() {
            let parts = commands.parts().ok()?;
            next.extend(parts.iter().flat_map(Machines::carries).copied());
            carried.extend(parts);
        }
        Some(Recorded { envelope, time, from, commands, carried, payloads })
    }

    /// Its commands: one, or those of a transaction.
    pub fn commands(&self) -> &[Command<'e>] {
        &self.commands
    }

    /// Its commands, and those that they carry for later.
    pub fn all_commands(&self) -> impl Iterator<Item = &Command<'e>> {
        self.commands.iter().chain(&self.carried)
    }

    /// The parts of blobs among its payloads. Empty content is no part.
    pub fn parts(&self) -> impl Iterator<Item = (Payload<'e>, PartId)> + '_ {
        self.commands.iter().filter_map(|command| {
            let (piece, offset) = match command {
                Command::Blob(blob::Command::Part(part)) => (&part.content, part.offset),
                Command::Blob(blob::Command::Put(put)) => (&put.content, 0),
                _ => return None,
            };
            (piece.payload.len > 0).then_some((piece.payload, PartId { tree: piece.measure.tree, offset }))
        })
    }

    /// Appends the members of the record that carried this payload, after `from` and `at`; returns false when no machine recognises it.
    pub fn show(&self, hole: &Hole, out: &mut String) -> Result<bool, Malformed> {
        use std::fmt::Write;
        let Hole { ordinal, at, is_anonymous, .. } = *hole;
        if let Some(media) = hole.media {
            crate::json::payload(hole.name, media, self.from.payload(ordinal as usize)?.bytes, out);
            return Ok(true);
        }
        let mut record = Vec::new();
        let Some(fields) = self.recall(ordinal, &mut record) else { return Ok(false) };
        let from =
            serde_json::to_string(if is_anonymous { "" } else { self.envelope.name() }).unwrap_or_default();
        write!(out, "\"from\":{from},\"at\":{}", at.unwrap_or(self.time)).map_err(|_| Malformed("text"))?;
        let end = out.len();
        out.push(',');
        if !Render::new(&NoBodies).members(fields, &mut self.from.lend(&record), out)? {
            out.truncate(end);
        }
        Ok(true)
    }

    fn recall(&self, ordinal: u32, record: &mut Vec<u8>) -> Option<&'static [Field]> {
        self.all_commands().find_map(|command| Machines::quote(command, ordinal, record))
    }

    /// One payload; `None` if it does not exist.
    pub fn payload(&self, ordinal: u32) -> Option<Detached<'e>> {
        self.from.payload(ordinal as usize).ok()
    }

    /// What people see for a stand-in that names this request.
    pub fn text(&self, stand_in: &StandIn) -> Cow<'e, str> {
        let found = self.declared().into_iter().find(|it| it.is_text && stand_in.is_for(&it.payload));
        erasable::shown(found.map(|it| it.payload.bytes))
    }

    /// Whether it has a question, a reason or a warning that is no payload, as requests of earlier releases do.
    pub fn has_plain_text(&self) -> bool {
        declared::has_plain_text(self.from)
    }

    /// Its payloads with their places in its commands.
    pub fn declared(&self) -> Vec<Declared<'e>> {
        declared(self.from).unwrap_or_default()
    }
}
