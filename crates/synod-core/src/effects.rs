//! The effects of an entry: outcomes of requests, answers to parked requests, and events, in the order in which they happened.
//!
//! They are one stream of compact bytes **[format]**, because the digest, the request-key window and the event log all use the same bytes:
//!
//! ```text
//!   0 reply   index len record         3 void    index
//!   1 refusal index code               4 answer  ticket len record
//!   2 parked  index                    5 event   machine tag len record
//! ```
//!
//! Bodies never appear in it; code that shows a reply adds them.
//! The texts of refusals are kept outside the stream and the digest, so that rewording one does not change history.

use crate::codec::{Malformed, Reader, Wire, put_bytes, put_varint};
use crate::ids::{Index, Millis};
use crate::refusal::{Code, Refusal};
use std::ops::Range;

/// The effects of one entry. The value is reused for each entry, so nothing is allocated once it has grown.
#[derive(Debug, Default)]
pub struct Effects {
    /// The stream that the digest covers.
    pub stream: Vec<u8>,
    /// The position of each outcome and answer in the stream.
    pub outcomes: Vec<Outcome>,
    /// Texts and details of refusals.
    pub refusals: Vec<(Index, Refusal)>,
    /// The caller and the command of each request, for the event log.
    pub heads: Vec<u8>,
    /// Where each request begins in the stream; effects before the first come from deadlines that passed. For the event log, which names events after their requests.
    pub starts: Vec<u32>,
    /// The number of events in the stream.
    pub events: u32,
    /// The machines that emitted an event, one bit for each tag. Some of these events may have been undone.
    pub machines: u32,
    /// Events of the machine `space`, one bit for each tag, so that a replica knows what to act on without reading the stream.
    pub(crate) space: u32,
    /// The index of the entry's first request.
    pub first: Index,
    /// The entry's time.
    pub time: Millis,
}

/// The outcome of a request in this entry, or of an earlier one that had been parked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outcome {
    /// The request it belongs to.
    pub index: Index,
    /// The outcome.
    pub what: What,
}

/// The outcome of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum What {
    /// Carried out: the reply record is at this range of the stream.
    Replied(Range<usize>),
    /// Its request key was used before: the stream holds the recorded reply, and nothing was done again.
    Repeated {
        /// The range of the recorded reply in the stream.
        reply: Range<usize>,
        /// The index at which it was executed.
        index: Index,
    },
    /// Refused by a rule: the text is in [`Effects::refusals`].
    Refused,
    /// Waits: the outcome follows under this ticket, the index at which the request was first parked.
    Parked(Index),
    /// Valid framing, but a command that this version does not know.
    Void,
}

/// One item of a stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Item<'a> {
    /// The reply of the request at this index.
    Reply(Index, &'a [u8]),
    /// The refusal of the request at this index.
    Refusal(Index, Code),
    /// The request at this index waits.
    Parked(Index),
    /// The request at this index has no meaning in this version.
    Void(Index),
    /// The reply to a request that had been parked.
    Answer(Index, &'a [u8]),
    /// An event: machine, tag, record.
    Event(u8, u8, &'a [u8]),
}

impl Effects {
    /// Clears it for the next entry.
    pub fn reset(&mut self, first: Index, time: Millis) {
        self.stream.clear();
        self.outcomes.clear();
        self.refusals.clear();
        self.heads.clear();
        self.starts.clear();
        (self.events, self.machines, self.space) = (0, 0, 0);
        (self.first, self.time) = (first, time);
    }

    /// Records where the next request begins.
    #[inline]
    pub(crate) fn begin(&mut self) {
        self.starts.push(self.stream.len() as u32);
    }

    /// Writes the reply of `index` and returns its range.
    pub fn reply(&mut self, index: Index, record: &[u8]) -> Range<usize> {
        self.item(0, index, record)
    }

    /// Writes the answer to an earlier request and returns its range.
    pub fn answer(&mut self, ticket: Index, record: &[u8]) -> Range<usize> {
        self.item(4, ticket, record)
    }

    fn item(&mut self, tag: u8, index: Index, record: &[u8]) -> Range<usize> {
        self.stream.push(tag);
        put_varint(&mut self.stream, index.0);
        put_bytes(&mut self.stream, record);
        self.stream.len() - record.len()..self.stream.len()
    }

    /// Writes the refusal of `index`.
    pub fn refuse(&mut self, index: Index, refusal: Refusal) {
        self.stream.push(1);
        put_varint(&mut self.stream, index.0);
        self.stream.push(refusal.code as u8);
        self.refusals.push((index, refusal));
        self.outcomes.push(Outcome { index, what: What::Refused });
    }

    /// Writes that `index` waits, under `ticket`.
    pub fn park(&mut self, index: Index, ticket: Index) {
        self.stream.push(2);
        put_varint(&mut self.stream, index.0);
        self.outcomes.push(Outcome { index, what: What::Parked(ticket) });
    }

    /// Writes that `index` is void.
    pub fn void(&mut self, index: Index) {
        self.stream.push(3);
        put_varint(&mut self.stream, index.0);
        self.outcomes.push(Outcome { index, what: What::Void });
    }

    /// Writes an event.
    #[inline]
    pub fn event<'a>(&mut self, machine: u8, tag: u8, record: &impl Wire<'a>) {
        self.stream.extend_from_slice(&[5, machine, tag, 0]);
        let start = self.stream.len();
        record.put(&mut self.stream);
        self.written(machine, tag, start);
    }

    /// Completes the event whose record begins at `start`: writes its length and counts it.
    fn written(&mut self, machine: u8, tag: u8, start: usize) {
        let len = self.stream.len() - start;
        if len < 0x80 {
            self.stream[start - 1] = len as u8;
        } else {
            let mut prefix = Vec::with_capacity(5);
            put_varint(&mut prefix, len as u64);
            self.stream.splice(start - 1..start, prefix);
        }
        self.events += 1;
        self.machines |= 1 << machine;
        if machine == 0 {
            self.space |= 1 << tag;
        }
    }
}

/// Reads a stream item by item. Stops with an error at the first malformed item.
pub fn items(stream: &[u8]) -> impl Iterator<Item = Result<Item<'_>, Malformed>> {
    let mut from = Reader::new(stream);
    std::iter::from_fn(move || (!from.is_empty()).then(|| item(&mut from)).inspect(|_| ()))
}

fn item<'a>(from: &mut Reader<'a>) -> Result<Item<'a>, Malformed> {
    let result = (|| {
        Ok(match from.byte()? {
            0 => Item::Reply(Index::get(from)?, from.bytes()?),
            1 => Item::Refusal(Index::get(from)?, Code::get(from)?),
            2 => Item::Parked(Index::get(from)?),
            3 => Item::Void(Index::get(from)?),
            4 => Item::Answer(Index::get(from)?, from.bytes()?),
            5 => Item::Event(from.byte()?, from.byte()?, from.bytes()?),
            _ => return Err(Malformed("effect")),
        })
    })();
    if result.is_err() {
        *from = Reader::new(&[]);
    }
    result
}

/// An event that a machine emits.
pub trait Event {
    /// The machine's tag.
    const MACHINE: u8;
    /// The event's tag within the machine.
    const TAG: u8;
}
