//! The messages between engines. Decoding never panics and allocates only for bytes that are present.
//!
//! ```text
//!   1 status   height u64 · started u8 · is_answer u8
//!   2 notes    height u64 · list<note> · option<entry>          also the record of the `votes` log
//!   3 want     height u64 · id 32 bytes
//!   4 fetch    height u64
//!   5 decided  height u64 · list<proof · entry>
//! ```
//!
//! Numbers are little-endian. A list starts with its count (u16), an entry or proof with its length (u32).

use crate::note::Note;
use crate::reader::Reader;
use crate::{Id, MESSAGE_MAX};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Message<'a> {
    /// The sender's height, and whether it has started that height.
    Status { height: u64, started: bool, is_answer: bool },
    /// Proposals and votes of any members, and perhaps an entry that they refer to.
    Notes { height: u64, notes: Vec<Note>, entry: Option<&'a [u8]> },
    /// Asks for an entry that is not decided yet.
    Want { height: u64, id: Id },
    /// Asks for decided entries from this height on.
    Fetch { height: u64 },
    /// Proofs and entries of consecutive heights.
    Decided { height: u64, batch: Vec<(&'a [u8], &'a [u8])> },
}

impl<'a> Message<'a> {
    pub fn encode(&self) -> Vec<u8> {
        let start = |tag: u8, height: &u64| [&[tag][..], &height.to_le_bytes()].concat();
        match self {
            Message::Status { height, started, is_answer } => {
                [start(1, height), vec![u8::from(*started), u8::from(*is_answer)]].concat()
            }
            Message::Notes { height, notes, entry } => {
                let mut out = start(2, height);
                out.extend((notes.len() as u16).to_le_bytes());
                notes.iter().for_each(|note| note.write(&mut out));
                out.push(entry.is_some().into());
                entry.iter().for_each(|entry| write_bytes(&mut out, entry));
                out
            }
            Message::Want { height, id } => [&start(3, height)[..], id].concat(),
            Message::Fetch { height } => start(4, height),
            Message::Decided { height, batch } => {
                let mut out = start(5, height);
                out.extend((batch.len() as u16).to_le_bytes());
                for (proof, entry) in batch {
                    write_bytes(&mut out, proof);
                    write_bytes(&mut out, entry);
                }
                out
            }
        }
    }

    pub fn decode(bytes: &'a [u8]) -> Option<Message<'a>> {
        if bytes.len() > MESSAGE_MAX {
            return None;
        }
        Reader::whole(bytes, |reader| {
            let (tag, height) = (reader.u8()?, reader.array().map(u64::from_le_bytes)?);
            Some(match tag {
                1 => Message::Status { height, started: reader.flag()?, is_answer: reader.flag()? },
                2 => Message::Notes {
                    height,
                    notes: reader.list(Note::read)?,
                    entry: reader.option(Reader::bytes)?,
                },
                3 => Message::Want { height, id: reader.array()? },
                4 => Message::Fetch { height },
                5 => {
                    Message::Decided { height, batch: reader.list(|one| Some((one.bytes()?, one.bytes()?)))? }
                }
                _ => return None,
            })
        })
    }
}

fn write_bytes(out: &mut Vec<u8>, bytes: &[u8]) {
    out.extend((bytes.len() as u32).to_le_bytes());
    out.extend_from_slice(bytes);
}
