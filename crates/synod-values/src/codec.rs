//! Encodes values as bytes **[format]** and decodes them.
//!
//! Commands, replies, events, rows and checkpoints share one small set of rules:
//! whole numbers are LEB128 varints (signed ones zig-zag first), text and byte strings carry a varint length, lists carry a varint count.
//! Decoding borrows from the buffer where it can, never trusts a length, and never panics.

use crate::ids::{Index, NUMBER_MAX};
use std::fmt;

/// Bytes that cannot be decoded. Carries what was being read, for debugging.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Malformed(pub &'static str);

impl fmt::Display for Malformed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "malformed {}", self.0)
    }
}

impl std::error::Error for Malformed {}

/// A value that can be written to bytes and read back from them.
///
/// `'a` is the lifetime of the buffer: values may borrow from it.
pub trait Wire<'a>: Sized {
    /// Whether a record may leave out this value; one bit of the record's mask then tells if it is present.
    const OPTIONAL: bool = false;
    /// Whether only that bit tells its values apart, so that it cannot stand in a tuple, a list or a table.
    const NEEDS_MASK: bool = false;

    /// Whether the value may be missing at the end of its record, without a bit in the mask. See [`Late`].
    const LATE: bool = false;

    /// Whether the value has to be written. Called for optional values only.
    #[inline]
    fn present(&self) -> bool {
        true
    }

    /// The value that a left-out field has; `None` for a value that is never left out.
    #[inline]
    fn absent() -> Option<Self> {
        None
    }

    /// Appends the value's bytes.
    fn put(&self, out: &mut Vec<u8>);

    /// Reads the value from the front of `from`.
    fn get(from: &mut Reader<'a>) -> Result<Self, Malformed>;
}

/// Appends a varint: seven bits per byte, lowest first.
#[inline]
pub fn put_varint(out: &mut Vec<u8>, mut n: u64) {
    while n >= 0x80 {
        out.push(n as u8 | 0x80);
        n >>= 7;
    }
    out.push(n as u8);
}

/// Appends the length as a varint, then the bytes.
#[inline]
pub fn put_bytes(out: &mut Vec<u8>, bytes: &[u8]) {
    put_varint(out, bytes.len() as u64);
    out.extend_from_slice(bytes);
}

/// Reads values from a buffer, one after another.
///
/// It also holds the payloads of the entry, so that payload references inside a command resolve while reading.
#[derive(Clone, Copy, Debug)]
pub struct Reader<'a> {
    rest: &'a [u8],
    payloads: Payloads<'a>,
    /// Milliseconds to subtract from every timestamp.
    back: u64,
}

/// One payload as stored in the entry.
#[derive(Clone, Copy, Debug)]
pub struct Detached<'a> {
    /// The random bytes hashed before the payload; empty when redacted.
    pub salt: &'a [u8],
    /// The payload; `None` when redacted.
    pub bytes: Option<&'a [u8]>,
}

/// Payloads of an earlier request, for its deferred commands.
#[derive(Clone, Copy, Debug)]
pub struct Lent<'a> {
    /// The payloads, by ordinal in the request that carried them. Without salts.
    pub payloads: &'a [Detached<'a>],
    /// The index of that request.
    pub index: Index,
    /// The offset from an ordinal of that request to its alias in the current one.
    pub base: u32,
}

/// The payloads that references resolve to.
#[derive(Clone, Copy, Debug)]
enum Payloads<'a> {
    /// Those of the request being read.
    Own(&'a [Detached<'a>]),
    /// Those of an earlier request.
    Lent(&'a Lent<'a>),
}

impl<'a> Reader<'a> {
    /// Reads `bytes`, which refer to no payloads.
    #[inline]
    pub fn new(bytes: &'a [u8]) -> Self {
        Reader { rest: bytes, payloads: Payloads::Own(&[]), back: 0 }
    }

    /// Reads `bytes`, whose payload references count from the start of `payloads`.
    #[inline]
    pub fn with_payloads(bytes: &'a [u8], payloads: &'a [Detached<'a>]) -> Self {
        Reader { rest: bytes, payloads: Payloads::Own(payloads), back: 0 }
    }

    /// Reads `bytes`, whose payloads came with an earlier request.
    #[inline]
    pub fn lending(bytes: &'a [u8], lent: &'a Lent<'a>) -> Self {
        Reader { rest: bytes, payloads: Payloads::Lent(lent), back: 0 }
    }

    /// Reads state and moves every timestamp `back` milliseconds earlier.
    #[inline]
    pub fn earlier(bytes: &'a [u8], back: u64) -> Self {
        Reader { back, ..Reader::new(bytes) }
    }

    /// Reads a timestamp, moved as described at [`Reader::earlier`]. Zero and the largest number mean "none" and stay as they are.
    #[inline]
    pub(crate) fn moment(&mut self) -> Result<u64, Malformed> {
        let ms = self.varint()?;
        let stays = self.back == 0 || ms == 0 || ms >= NUMBER_MAX;
        Ok(if stays { ms } else { ms.saturating_sub(self.back).max(1) })
    }

    #[inline]
    fn detached(&self) -> &'a [Detached<'a>] {
        match self.payloads {
            Payloads::Own(payloads) => payloads,
            Payloads::Lent(lent) => lent.payloads,
        }
    }

    /// The payload with ordinal `n` of this request.
    #[inline]
    pub fn payload(&self, n: usize) -> Result<Detached<'a>, Malformed> {
        self.detached().get(n).copied().ok_or(Malformed("payload reference"))
    }

    /// The number of payloads that can be referred to.
    #[inline]
    pub fn payloads(&self) -> u32 {
        self.detached().len() as u32
    }

    /// The index of the earlier request that the payloads came with, if any.
    #[inline]
    pub fn origin(&self) -> Option<Index> {
        self.lent().map(|lent| lent.index)
    }

    /// The payloads of an earlier request, if this reader uses them.
    #[inline]
    pub(crate) fn lent(&self) -> Option<&'a Lent<'a>> {
        match self.payloads {
            Payloads::Own(_) => None,
            Payloads::Lent(lent) => Some(lent),
        }
    }

    /// A reader over other `bytes` with the same payloads.
    #[inline]
    pub fn lend<'b>(&self, bytes: &'b [u8]) -> Reader<'b>
    where
        'a: 'b,
    {
        Reader { rest: bytes, payloads: self.payloads, back: self.back }
    }

    /// The bytes not read yet.
    #[inline]
    pub fn rest(&self) -> &'a [u8] {
        self.rest
    }

    /// Whether everything was read.
    #[inline]
    pub fn is_empty(&self) -> bool {
        self.rest.is_empty()
    }

    /// Fails unless everything was read.
    #[inline]
    pub fn end(&self) -> Result<(), Malformed> {
        if self.rest.is_empty() { Ok(()) } else { Err(Malformed("trailing bytes")) }
    }

    /// The next `n` bytes.
    #[inline]
    pub fn take(&mut self, n: usize) -> Result<&'a [u8], Malformed> {
        let (head, tail) = self.rest.split_at_checked(n).ok_or(Malformed("length"))?;
        self.rest = tail;
        Ok(head)
    }

    /// The next byte.
    #[inline]
    pub fn byte(&mut self) -> Result<u8, Malformed> {
        let (&first, tail) = self.rest.split_first().ok_or(Malformed("byte"))?;
        self.rest = tail;
        Ok(first)
    }

    /// A varint.
    #[inline]
    pub fn varint(&mut self) -> Result<u64, Malformed> {
        let first = self.byte()?;
        if first < 0x80 {
            return Ok(first as u64);
        }
        let mut n = (first & 0x7f) as u64;
        for shift in (7..64).step_by(7) {
            let byte = self.byte()?;
            let bits = (byte & 0x7f) as u64;
            if shift == 63 && bits > 1 {
                return Err(Malformed("number"));
            }
            n |= bits << shift;
            if byte < 0x80 {
                return Ok(n);
            }
        }
        Err(Malformed("number"))
    }

    /// Reads a varint that counts items still to come in this buffer. Each item takes at least one byte, so a larger count is malformed.
    #[inline]
    pub fn count(&mut self) -> Result<usize, Malformed> {
        let n = self.varint()?;
        if n > self.rest.len() as u64 { Err(Malformed("count")) } else { Ok(n as usize) }
    }

    /// Reads a varint length and that many bytes.
    #[inline(always)]
    pub fn bytes(&mut self) -> Result<&'a [u8], Malformed> {
        let n = self.varint()?;
        if n > self.rest.len() as u64 {
            return Err(Malformed("length"));
        }
        self.take(n as usize)
    }

    /// Reads a varint length and that many bytes of UTF-8.
    #[inline]
    pub fn text(&mut self) -> Result<&'a str, Malformed> {
        std::str::from_utf8(self.bytes()?).map_err(|_| Malformed("text"))
    }

    /// Reads `N` bytes by reference.
    #[inline]
    pub fn array<const N: usize>(&mut self) -> Result<&'a [u8; N], Malformed> {
        self.take(N)?.try_into().map_err(|_| Malformed("array"))
    }

    /// A little-endian number of fixed width.
    #[inline]
    pub fn u64_le(&mut self) -> Result<u64, Malformed> {
        Ok(u64::from_le_bytes(*self.array()?))
    }

    /// A little-endian number of fixed width.
    #[inline]
    pub fn u32_le(&mut self) -> Result<u32, Malformed> {
        Ok(u32::from_le_bytes(*self.array()?))
    }

    /// A little-endian number of fixed width.
    #[inline]
    pub fn u16_le(&mut self) -> Result<u16, Malformed> {
        Ok(u16::from_le_bytes(*self.array()?))
    }
}

macro_rules! unsigned {
    ($($ty:ty),*) => {$(
        impl<'a> Wire<'a> for $ty {
            #[inline]
            fn put(&self, out: &mut Vec<u8>) {
                put_varint(out, *self as u64);
            }
            #[inline]
            fn get(from: &mut Reader<'a>) -> Result<Self, Malformed> {
                <$ty>::try_from(from.varint()?).map_err(|_| Malformed("number"))
            }
        }
    )*};
}
unsigned!(u8, u16, u32, u64);

impl<'a> Wire<'a> for i64 {
    #[inline]
    fn put(&self, out: &mut Vec<u8>) {
        (((self << 1) ^ (self >> 63)) as u64).put(out);
    }
    #[inline]
    fn get(from: &mut Reader<'a>) -> Result<Self, Malformed> {
        let n = u64::get(from)?;
        Ok((n >> 1) as i64 ^ -((n & 1) as i64))
    }
}

/// A flag takes no bytes beyond its bit in the mask: absent means false.
impl<'a> Wire<'a> for bool {
    const OPTIONAL: bool = true;
    const NEEDS_MASK: bool = true;
    #[inline]
    fn present(&self) -> bool {
        *self
    }
    #[inline]
    fn absent() -> Option<Self> {
        Some(false)
    }
    #[inline]
    fn put(&self, _: &mut Vec<u8>) {}
    #[inline]
    fn get(_: &mut Reader<'a>) -> Result<Self, Malformed> {
        Ok(true)
    }
}

impl<'a> Wire<'a> for &'a str {
    #[inline]
    fn put(&self, out: &mut Vec<u8>) {
        put_bytes(out, self.as_bytes());
    }
    #[inline]
    fn get(from: &mut Reader<'a>) -> Result<Self, Malformed> {
        from.text()
    }
}

impl<'a> Wire<'a> for &'a [u8] {
    #[inline]
    fn put(&self, out: &mut Vec<u8>) {
        put_bytes(out, self);
    }
    #[inline]
    fn get(from: &mut Reader<'a>) -> Result<Self, Malformed> {
        from.bytes()
    }
}

macro_rules! owned {
    ($($ty:ty: $read:ident),*) => {$(
        impl<'a> Wire<'a> for $ty {
            #[inline]
            fn put(&self, out: &mut Vec<u8>) {
                Wire::put(&&**self, out);
            }
            #[inline]
            fn get(from: &mut Reader<'a>) -> Result<Self, Malformed> {
                from.$read().map(Into::into)
            }
        }
    )*};
}
owned!(Box<str>: text, std::sync::Arc<str>: text, Box<[u8]>: bytes);

/// An array of counts, one for each state.
impl<'a, const N: usize> Wire<'a> for [u64; N] {
    #[inline]
    fn put(&self, out: &mut Vec<u8>) {
        self.iter().for_each(|n| n.put(out));
    }
    #[inline]
    fn get(from: &mut Reader<'a>) -> Result<Self, Malformed> {
        let mut all = [0; N];
        for n in &mut all {
            *n = u64::get(from)?;
        }
        Ok(all)
    }
}

impl<'a, const N: usize> Wire<'a> for [u8; N] {
    #[inline]
    fn put(&self, out: &mut Vec<u8>) {
        out.extend_from_slice(self);
    }
    #[inline]
    fn get(from: &mut Reader<'a>) -> Result<Self, Malformed> {
        from.array().copied()
    }
}

impl<'a, T: Wire<'a>> Wire<'a> for Option<T> {
    const OPTIONAL: bool = true;
    const NEEDS_MASK: bool = true;
    #[inline]
    fn present(&self) -> bool {
        self.is_some()
    }
    #[inline]
    fn absent() -> Option<Self> {
        Some(None)
    }
    #[inline]
    fn put(&self, out: &mut Vec<u8>) {
        if let Some(value) = self {
            value.put(out);
        }
    }
    #[inline]
    fn get(from: &mut Reader<'a>) -> Result<Self, Malformed> {
        T::get(from).map(Some)
    }
}

/// An optional field that was added to a record without optional fields, whose bytes have no mask: it is present if bytes are left.
///
/// So it must be the last field, of a record that nothing follows: that of a command or of its reply.
/// Only a late number for which 0 means nothing may come before another late field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Late<T>(pub Option<T>);

impl<'a, T: Wire<'a>> Wire<'a> for Late<T> {
    const LATE: bool = true;
    #[inline]
    fn put(&self, out: &mut Vec<u8>) {
        self.0.put(out);
    }
    #[inline]
    fn get(from: &mut Reader<'a>) -> Result<Self, Malformed> {
        if from.is_empty() { Ok(Late(None)) } else { T::get(from).map(|value| Late(Some(value))) }
    }
}

impl<'a, T: Wire<'a>> Wire<'a> for Vec<T> {
    const OPTIONAL: bool = true;
    #[inline]
    fn present(&self) -> bool {
        !self.is_empty()
    }
    #[inline]
    fn absent() -> Option<Self> {
        Some(Vec::new())
    }
    #[inline]
    fn put(&self, out: &mut Vec<u8>) {
        const { assert!(!T::NEEDS_MASK) };
        (self.len() as u64).put(out);
        for item in self {
            item.put(out);
        }
    }
    #[inline]
    fn get(from: &mut Reader<'a>) -> Result<Self, Malformed> {
        let n = from.count()?;
        // The count is limited by the buffer, and the reserved memory by 1,024 items: a false count must not reserve memory.
        let mut items = Vec::with_capacity(n.min(1024));
        for _ in 0..n {
            items.push(T::get(from)?);
        }
        Ok(items)
    }
}

impl<'a, T: Wire<'a>> Wire<'a> for Box<T> {
    #[inline]
    fn put(&self, out: &mut Vec<u8>) {
        (**self).put(out);
    }
    #[inline]
    fn get(from: &mut Reader<'a>) -> Result<Self, Malformed> {
        T::get(from).map(Box::new)
    }
}

macro_rules! tuple {
    ($($name:ident $at:tt),*) => {
        impl<'a, $($name: Wire<'a>),*> Wire<'a> for ($($name,)*) {
            #[inline]
            fn put(&self, out: &mut Vec<u8>) {
                const { assert!($(!$name::NEEDS_MASK)&&*) };
                $(self.$at.put(out);)*
            }
            #[inline]
            fn get(from: &mut Reader<'a>) -> Result<Self, Malformed> {
                Ok(($($name::get(from)?,)*))
            }
        }
    };
}
tuple!(A 0, B 1);
tuple!(A 0, B 1, C 2);
tuple!(A 0, B 1, C 2, D 3);

/// Takes no bytes.
impl<'a> Wire<'a> for () {
    #[inline]
    fn put(&self, _: &mut Vec<u8>) {}
    #[inline]
    fn get(_: &mut Reader<'a>) -> Result<Self, Malformed> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn numbers_come_back(n in any::<u64>(), i in any::<i64>(), s in ".{0,40}") {
            let mut out = Vec::new();
            n.put(&mut out);
            i.put(&mut out);
            s.as_str().put(&mut out);
            let mut from = Reader::new(&out);
            prop_assert_eq!(u64::get(&mut from).unwrap(), n);
            prop_assert_eq!(i64::get(&mut from).unwrap(), i);
            prop_assert_eq!(<&str>::get(&mut from).unwrap(), s);
            prop_assert!(from.end().is_ok());
        }

        #[test]
        fn noise_is_refused_or_read_but_never_panics(noise in proptest::collection::vec(any::<u8>(), 0..64)) {
            let _ = <Vec<(u64, &str)>>::get(&mut Reader::new(&noise));
            let _ = <Vec<i64>>::get(&mut Reader::new(&noise));
        }
    }
}
