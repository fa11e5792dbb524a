//! Replies in RESP2 or RESP3.
//!
//! The fold must not read values, so it writes a mark and the number of their body; [`render`] puts the bytes there.
//! All else is UTF-8, in which the bytes of the marks do not occur.

use super::args::Outcome;
use super::{Item, Keyspace, Replies, decimals};
use crate::codec::{Reader, Wire};
use crate::ids::Serial;
use crate::record::Stored;

/// A body that the command has removed. It is sent however large the reply is, or it would be lost.
const TAKEN: u8 = 0xfc;
/// A body as a bulk string.
const VALUE: u8 = 0xfd;
/// A body that is RESP already: the fields of a stream's entry.
const FIELDS: u8 = 0xfe;
/// The end of a command's reply.
const END: u8 = 0xff;
/// The most bytes of values in the replies to one request.
const RENDERED_MAX: usize = 256 << 20;

/// No more commands are carried out once their replies have so many bytes without values.
const WRITTEN_MAX: usize = 32 << 20;

/// Writes replies.
#[derive(Debug, Default)]
pub struct Reply {
    /// What was written so far.
    pub bytes: Vec<u8>,
    /// Whether the connection speaks RESP3.
    pub resp3: bool,
    /// The command has found nothing, and may wait for this many milliseconds; 0 is no limit.
    pub(super) blocks: Option<u64>,
}

impl Reply {
    /// No reply yet.
    pub fn new(resp3: bool) -> Reply {
        Reply { bytes: Vec::with_capacity(64), resp3, blocks: None }
    }

    /// The whole reply to one command, or its error.
    pub(super) fn of(&mut self, command: impl FnOnce(&mut Reply) -> Outcome) {
        let start = self.bytes.len();
        if start > WRITTEN_MAX {
            self.error("ERR the replies before this one are too large; send fewer commands at once");
        } else if let Err(error) = command(self) {
            self.bytes.truncate(start);
            self.error(&error);
        }
        self.bytes.push(END);
    }

    pub(super) fn finish(self) -> Replies {
        Replies { replies: self.bytes.into() }
    }

    fn line(&mut self, kind: u8, text: &[u8]) -> &mut Reply {
        self.bytes.push(kind);
        self.bytes.extend_from_slice(text);
        self.bytes.extend_from_slice(b"\r\n");
        self
    }

    fn counted(&mut self, kind: u8, number: impl itoa::Integer) -> &mut Reply {
        self.line(kind, itoa::Buffer::new().format(number).as_bytes())
    }

    /// An error; its first word is the code.
    pub fn error(&mut self, text: &str) -> &mut Reply {
        self.line(b'-', text.replace(['\r', '\n'], " ").as_bytes())
    }

    /// A simple string.
    pub fn status(&mut self, text: &str) -> &mut Reply {
        self.line(b'+', text.as_bytes())
    }

    /// A number that is not negative.
    pub fn count(&mut self, number: u64) -> &mut Reply {
        self.counted(b':', number)
    }

    /// A number.
    pub fn integer(&mut self, number: i64) -> &mut Reply {
        self.counted(b':', number)
    }

    /// A bulk string.
    pub fn bulk(&mut self, bytes: impl AsRef<[u8]>) -> &mut Reply {
        let bytes = bytes.as_ref();
        self.bytes.reserve(bytes.len() + 24);
        self.counted(b'$', bytes.len() as u64).bytes.extend_from_slice(bytes);
        self.bytes.extend_from_slice(b"\r\n");
        self
    }

    /// A missing string.
    pub fn null(&mut self) -> &mut Reply {
        if self.resp3 { self.line(b'_', b"") } else { self.line(b'$', b"-1") }
    }

    /// A missing array.
    pub fn null_array(&mut self) -> &mut Reply {
        if self.resp3 { self.line(b'_', b"") } else { self.line(b'*', b"-1") }
    }

    /// Begins an array.
    pub fn array(&mut self, len: usize) -> &mut Reply {
        self.counted(b'*', len as u64)
    }

    /// Begins a map of so many pairs.
    pub fn map(&mut self, len: usize) -> &mut Reply {
        if self.resp3 { self.counted(b'%', len as u64) } else { self.array(2 * len) }
    }

    /// Begins a set.
    pub(super) fn set(&mut self, len: usize) -> &mut Reply {
        self.counted(if self.resp3 { b'~' } else { b'*' }, len as u64)
    }

    /// A number that may have a fraction.
    pub(super) fn double(&mut self, text: &str) -> &mut Reply {
        if self.resp3 { self.line(b',', text.as_bytes()) } else { self.bulk(text) }
    }

    /// Begins a message that no command has asked for.
    pub fn push(&mut self, len: usize) -> &mut Reply {
        self.counted(if self.resp3 { b'>' } else { b'*' }, len as u64)
    }

    /// A stored value, or a missing one.
    pub(super) fn value(&mut self, item: Option<Item>) -> &mut Reply {
        if let Some(text) = item.as_ref().and_then(decimals::text) {
            return self.bulk(text);
        }
        match item.map(|item| item.held) {
            None => self.null(),
            Some(Stored::Number(number)) => self.bulk(itoa::Buffer::new().format(number)),
            Some(Stored::Body(body)) => self.marked(VALUE, body),
        }
    }

    /// A value that the command removes.
    pub(super) fn taken(&mut self, item: Item) -> &mut Reply {
        if let Stored::Body(body) = item.held { self.marked(TAKEN, body) } else { self.value(Some(item)) }
    }

    /// The fields of a stream's entry.
    pub(super) fn fields(&mut self, body: Serial) -> &mut Reply {
        self.marked(FIELDS, body)
    }

    fn marked(&mut self, mark: u8, body: Serial) -> &mut Reply {
        self.bytes.push(mark);
        body.put(&mut self.bytes);
        self
    }
}

/// The reply to each command of a record of [`Replies`], with its values. A redacted value is empty.
pub fn render(keyspace: &Keyspace, record: &[u8]) -> Option<Vec<Vec<u8>>> {
    // The record's only field.
    let rest = Reader::new(record).bytes().ok()?;
    let (mut from, mut all, mut reply) = (Reader::new(rest), Vec::new(), Reply::default());
    let (mut room, mut is_cut) = (RENDERED_MAX, false);
    while let Some(at) = from.rest().iter().position(|byte| *byte >= TAKEN) {
        reply.bytes.extend_from_slice(from.take(at).ok()?);
        let mark = from.byte().ok()?;
        if mark == END {
            if std::mem::take(&mut is_cut) {
                reply = Reply::default();
                reply.error("ERR the reply is larger than 256 MiB; ask for less at once");
            }
            all.push(std::mem::take(&mut reply.bytes));
            continue;
        }
        let bytes =
            keyspace.tables.bodies.get(Serial::get(&mut from).ok()?).and_then(|body| body.view().bytes);
        match (room.checked_sub(bytes.map_or(0, <[u8]>::len)), bytes) {
            _ if mark == TAKEN => _ = reply.bulk(bytes.unwrap_or_default()),
            (None, _) => is_cut = true,
            (Some(left), _) if mark == VALUE => (room, _) = (left, reply.bulk(bytes.unwrap_or_default())),
            (Some(left), bytes) => {
                (room, ()) = (left, reply.bytes.extend_from_slice(bytes.unwrap_or(b"*0\r\n")))
            }
        }
    }
    Some(all)
}
