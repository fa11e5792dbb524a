//! Commands inside a command: the parts of a transaction, or of a deferred one.

use crate::codec::{Lent, Malformed, Reader, Wire};
use crate::ids::Index;
use crate::record::{Kind, Typed};

/// Commands inside a command: opaque bytes that their own specs describe, and the payloads that they refer to.
#[derive(Clone, Copy, Debug)]
pub struct Commands<'a>(Reader<'a>);

impl<'a> Commands<'a> {
    /// Commands whose payloads an earlier request carried.
    pub(crate) fn lent(bytes: &'a [u8], lent: &'a Lent<'a>) -> Self {
        Commands(Reader::lending(bytes, lent))
    }

    /// Commands as `bytes` returns them.
    pub(crate) fn of(from: Reader<'a>) -> Self {
        Commands(from)
    }

    /// The number of commands, then each with its length.
    pub fn bytes(&self) -> &'a [u8] {
        self.0.rest()
    }

    /// The request that carried them first; `None` if it is the current one.
    pub(crate) fn origin(&self) -> Option<Index> {
        self.0.origin()
    }

    /// A reader for each command: machine tag, verb tag, record.
    pub(crate) fn each(&self) -> Result<Vec<Reader<'a>>, Malformed> {
        let mut from = self.0;
        let count = from.count()?;
        let mut each = Vec::with_capacity(count.min(1024));
        for _ in 0..count {
            let bytes = from.bytes()?;
            each.push(from.lend(bytes));
        }
        from.end()?;
        Ok(each)
    }
}

impl PartialEq for Commands<'_> {
    fn eq(&self, other: &Self) -> bool {
        self.bytes() == other.bytes()
    }
}
impl Eq for Commands<'_> {}

impl<'a> Wire<'a> for Commands<'a> {
    fn put(&self, out: &mut Vec<u8>) {
        crate::codec::put_bytes(out, self.bytes());
    }
    fn get(from: &mut Reader<'a>) -> Result<Self, Malformed> {
        let bytes = from.bytes()?;
        Ok(Commands(from.lend(bytes)))
    }
}
impl Typed for Commands<'_> {
    const KIND: Kind = Kind::Commands;
}
