//! Declares a struct, its encoding and its documentation with one macro.
//!
//! A [`record!`](crate::record!) is a struct whose fields are encoded in the order of their declaration **[format]**:
//! first a varint mask with one bit for each optional field, if there are any; then the values that are present.
//! An optional field may be added at the end of a record that has one already: old bytes stay readable, and old readers never see its bit set.
//!
//! The same declaration gives the static [`Field`] list from which JSON, the command line, OpenAPI and the docs are generated, so they cannot differ from the encoding.
//!
//! A field needs a description if its name does not explain it: `queue` without one gets "The queue.", and the common fields of lists (`prefix`, `after`, `limit`, `next`) are described once, in [`about`].
//! Units are part of names (`lease_ms`, `max_bytes`); a range in square brackets limits a number, the bytes of a text or the items of a list.

use crate::codec::{Malformed, Reader, Wire};
use std::ops::RangeInclusive;

/// The type of a field, for code that is driven by the catalogue.
#[derive(Clone, Copy, Debug)]
pub enum Kind {
    /// A flag; left out means false.
    Bool,
    /// A whole number from 0 to 2^53 − 1.
    Number,
    /// A whole number that may be negative.
    Integer,
    /// UTF-8 text.
    Text,
    /// Raw bytes: lower-case hexadecimal in JSON.
    Bytes,
    /// Raw bytes of this many: lower-case hexadecimal in JSON.
    Array(usize),
    /// Any JSON value, or bytes as base64 under `NAME_base64`. Machines do not compute with it.
    Payload,
    /// Part of an artefact: text, or bytes as base64 under `NAME_base64`. Machines use only its hash at the `offset` in the same record.
    Piece,
    /// A whole number kept inside the command, or any other JSON value as a payload.
    Value,
    /// Any JSON value whose numbers are whole, kept inside the command in canonical form, so that a machine may compare and hash it. It cannot be redacted.
    Json,
    /// In replies: a payload that state holds under this number, inserted when the reply is shown.
    Body,
    /// In replies: a whole number, or a payload that state holds under a number, inserted when the reply is shown.
    Held,
    /// In replies: the place of a payload in the log. Shown as the members of the record that carried it, after `from` and `at`, read from history when the reply is shown.
    Past(&'static [Field]),
    /// One of a fixed list of values.
    Choice(&'static [&'static str]),
    /// A list of one type.
    List(&'static Kind),
    /// A nested record.
    Record(&'static [Field]),
    /// Commands of any machine, each as `{"machine.verb": {…}}`.
    Commands,
    /// Replies to commands, in the same order.
    Replies,
}

/// One field of a record.
#[derive(Clone, Copy, Debug)]
pub struct Field {
    /// Its name in Rust, JSON and on the command line.
    pub name: &'static str,
    /// Its description, in one or two sentences.
    pub about: &'static str,
    /// Its type.
    pub kind: Kind,
    /// Whether it may be left out.
    pub optional: bool,
    /// Whether it has no bit in the mask, because it is a [`Late`](crate::codec::Late) one.
    pub late: bool,
    /// Whether its texts are stored as payloads, so that they can be erased.
    pub is_erasable: bool,
    /// The range of a number, of a text's length in bytes, or of a list's length; `None` if only the type's own limit applies.
    pub range: Option<(u64, u64)>,
}

impl Field {
    /// Whether it is a cost in thousandths of a cent, which requests may also write as `"$1.50"`.
    pub fn is_money(&self) -> bool {
        matches!(self.name, "cost" | "cost_min") && self.about.contains("thousandths of a cent")
    }

    /// Whether it is a usage that requests may also write as a number of dollars.
    pub fn is_budget(&self) -> bool {
        self.name == "budget" && matches!(self.kind, Kind::Record(_))
    }

    /// Whether only the logs of earlier releases need it.
    pub fn is_retired(&self) -> bool {
        self.about.starts_with(" Retired:")
    }

    /// Whether the record's mask has a bit for it.
    pub const fn has_bit(&self) -> bool {
        self.optional && !self.late
    }

    /// Reads a record with these fields: calls `visit` for each, with whether the record contains it.
    pub fn walk<'a>(
        fields: &[Field],
        from: &mut Reader<'a>,
        mut visit: impl FnMut(&Field, bool, &mut Reader<'a>) -> Result<(), Malformed>,
    ) -> Result<(), Malformed> {
        let mut mask = if fields.iter().any(Field::has_bit) { from.varint()? } else { 0 };
        for field in fields {
            let present = match field.has_bit() {
                true => mask & 1 == 1,
                false => !field.late || !from.is_empty(),
            };
            mask >>= u32::from(field.has_bit());
            visit(field, present, from)?;
        }
        Ok(())
    }

    /// Whether a request must contain it: fields that are not optional, and lists that cannot be empty.
    pub const fn required(&self) -> bool {
        match (self.kind, self.range) {
            (Kind::List(_), Some((min, _))) if min > 0 => true,
            _ => !self.optional,
        }
    }
}

/// The mask of a record that is being read: a bit for each optional field that is still to come.
#[derive(Debug)]
pub struct Mask(u64);

impl Mask {
    /// Reads the mask of a record with this many optional fields.
    #[inline]
    pub fn get(from: &mut Reader<'_>, optionals: u32) -> Result<Mask, Malformed> {
        let mask = if optionals > 0 { from.varint()? } else { 0 };
        if mask.checked_shr(optionals).unwrap_or(0) != 0 {
            return Err(Malformed("field mask"));
        }
        Ok(Mask(mask))
    }

    /// Reads the next field.
    #[inline]
    pub fn field<'a, T: Wire<'a>>(&mut self, from: &mut Reader<'a>) -> Result<T, Malformed> {
        if T::OPTIONAL {
            let is_present = self.0 & 1 == 1;
            self.0 >>= 1;
            if !is_present {
                return T::absent().ok_or(Malformed("field"));
            }
        }
        T::get(from)
    }
}

/// A type that has a [`Kind`].
pub trait Typed {
    /// The kind of a field of this type.
    const KIND: Kind;
    /// See [`Field::is_erasable`].
    const IS_ERASABLE: bool = false;
}

macro_rules! typed {
    ($($ty:ty => $kind:expr),* $(,)?) => {$(
        impl Typed for $ty {
            const KIND: Kind = $kind;
        }
    )*};
}
impl<T: Typed> Typed for crate::codec::Late<T> {
    const KIND: Kind = T::KIND;
}
typed! {
    bool => Kind::Bool,
    u8 => Kind::Number,
    u16 => Kind::Number,
    u32 => Kind::Number,
    u64 => Kind::Number,
    i64 => Kind::Integer,
    &str => Kind::Text,
    Box<str> => Kind::Text,
    std::sync::Arc<str> => Kind::Text,
    &[u8] => Kind::Bytes,
    Box<[u8]> => Kind::Bytes,
    () => Kind::Record(&[]),
}

impl<const N: usize> Typed for [u8; N] {
    const KIND: Kind = Kind::Array(N);
}
impl<const N: usize> Typed for [u64; N] {
    const KIND: Kind = Kind::List(&Kind::Number);
}
impl<A: Typed, B: Typed> Typed for (A, B) {
    const KIND: Kind = Kind::Record(&[
        Field {
            name: "first",
            about: "The first of two.",
            kind: A::KIND,
            optional: false,
            late: false,
            is_erasable: false,
            range: None,
        },
        Field {
            name: "second",
            about: "The second of two.",
            kind: B::KIND,
            optional: false,
            late: false,
            is_erasable: false,
            range: None,
        },
    ]);
}
impl<T: Typed> Typed for Option<T> {
    const KIND: Kind = T::KIND;
    const IS_ERASABLE: bool = T::IS_ERASABLE;
}
impl<T: Typed> Typed for Box<T> {
    const KIND: Kind = T::KIND;
}
impl<T: Typed> Typed for Vec<T> {
    const KIND: Kind = Kind::List(&T::KIND);
    const IS_ERASABLE: bool = T::IS_ERASABLE;
}

/// A struct with a static list of its fields.
pub trait Record {
    /// The fields, in the order of their bytes.
    const FIELDS: &'static [Field];
}
impl Record for () {
    const FIELDS: &'static [Field] = &[];
}

/// The public name of a field: `type` for `r#type` in Rust.
pub const fn plain(name: &'static str) -> &'static str {
    match name.as_bytes() {
        [b'r', b'#', ..] => name.split_at(2).1,
        _ => name,
    }
}

/// The description of a field: the written one, or the default for its name. `the` is the sentence made of that name.
///
/// A name of several words needs a written description, or it does not compile.
pub const fn about(name: &str, written: &'static str, the: &'static str, kind: Kind) -> &'static str {
    // With the space that follows `///`.
    match (written.as_bytes(), name.as_bytes(), kind) {
        ([], b"prefix", _) => " Only names with this prefix.",
        ([], b"after", Kind::Text) => " Only names after this one: the `next` of the previous page.",
        ([], b"after", _) => " Only numbers above this one: the `next` of the previous page.",
        ([], b"of", _) => " The kind of thing that it applies to.",
        ([], b"since", _) => " When it began.",
        ([], b"limit", _) => " Maximum number of results. Default 100.",
        ([], b"next", _) => " Send this as `after` to get the next page; left out on the last page.",
        ([], mut name, _) => {
            while let [letter, rest @ ..] = name {
                assert!(letter.is_ascii_lowercase(), "a field whose name is not one word needs a sentence");
                name = rest;
            }
            the
        }
        _ => written,
    }
}

/// Turns the `[a..=b]` of a field into plain numbers.
pub const fn bounds(range: RangeInclusive<u64>) -> (u64, u64) {
    (*range.start(), *range.end())
}

/// A payload that state holds under this number, inserted when the record is shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BodyOf(pub crate::ids::Serial);

impl<'a> Wire<'a> for BodyOf {
    fn put(&self, out: &mut Vec<u8>) {
        self.0.put(out);
    }
    fn get(from: &mut Reader<'a>) -> Result<Self, Malformed> {
        Wire::get(from).map(BodyOf)
    }
}
impl Typed for BodyOf {
    const KIND: Kind = Kind::Body;
}

/// A value in state: a whole number, or a payload under a number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stored {
    /// A whole number within ±(2^53 − 1).
    Number(i64),
    /// The number of a payload, inserted when the record is shown.
    Body(crate::ids::Serial),
}

impl<'a> Wire<'a> for Stored {
    fn put(&self, out: &mut Vec<u8>) {
        match self {
            Stored::Number(n) => {
                out.push(0);
                n.put(out);
            }
            Stored::Body(key) => {
                out.push(1);
                key.put(out);
            }
        }
    }
    fn get(from: &mut Reader<'a>) -> Result<Self, Malformed> {
        match from.byte()? {
            0 => Wire::get(from).map(Stored::Number),
            1 => Wire::get(from).map(Stored::Body),
            _ => Err(Malformed("held value")),
        }
    }
}
impl Typed for Stored {
    const KIND: Kind = Kind::Held;
}

/// The bit of an ordinal that [`Reference::anonymous`] sets.
pub const ANONYMOUS: u32 = 1 << 31;

/// The place of a payload in the log: by index, never by log position, so that it is valid on every log and every replica.
///
/// `T` is the record that carried it. State that may grow beyond memory holds this instead of a [`BodyOf`]; the record is read from history when a reply is shown.
/// It does not contain the payload's hash, which is in the command and covered by the chain.
pub struct Reference<T> {
    /// The request that carried it.
    pub index: crate::ids::Index,
    /// The ordinal of the payload in that request, from 0, counted through a whole transaction.
    pub ordinal: u32,
    carried: std::marker::PhantomData<fn() -> T>,
}

impl<T> Reference<T> {
    /// The payload at this place.
    pub fn new(index: crate::ids::Index, ordinal: u32) -> Self {
        Reference { index, ordinal, carried: std::marker::PhantomData }
    }

    /// The same for a reply that must not name the agent that sent it.
    pub fn anonymous(self) -> Self {
        Reference::new(self.index, self.ordinal | ANONYMOUS)
    }
}

impl<T> Clone for Reference<T> {
    fn clone(&self) -> Self {
        *self
    }
}
impl<T> Copy for Reference<T> {}
impl<T> PartialEq for Reference<T> {
    fn eq(&self, other: &Self) -> bool {
        (self.index, self.ordinal) == (other.index, other.ordinal)
    }
}
impl<T> Eq for Reference<T> {}
impl<T> std::fmt::Debug for Reference<T> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}.{}", self.index, self.ordinal)
    }
}

impl<'a, T> Wire<'a> for Reference<T> {
    fn put(&self, out: &mut Vec<u8>) {
        (self.index, self.ordinal).put(out);
    }
    fn get(from: &mut Reader<'a>) -> Result<Self, Malformed> {
        let (index, ordinal) = Wire::get(from)?;
        Ok(Reference::new(index, ordinal))
    }
}
impl<T: Record> Typed for Reference<T> {
    const KIND: Kind = Kind::Past(T::FIELDS);
}

/// Declares structs with their encoding, field lists and documentation. See the [module](self).
#[macro_export]
macro_rules! record {
    ($($(#[doc = $doc:literal])* $(#[derive($($derive:ident),*)])? $vis:vis struct $name:ident $(<$lt:lifetime>)? { $($body:tt)* })+) => {
        $($crate::record!(@struct [$(#[doc = $doc])*] [Clone, Debug, PartialEq, Eq $($(, $derive)*)?] $vis $name $(<$lt>)? { $($body)* });)+
    };
    (@struct $docs:tt $derive:tt $vis:vis $name:ident<$lt:lifetime> $body:tt) => {
        $crate::record!(@fields $docs $derive $vis $name [<$lt>] [$lt] [$lt] $body);
    };
    (@struct $docs:tt $derive:tt $vis:vis $name:ident $body:tt) => {
        $crate::record!(@fields $docs $derive $vis $name [] ['w] ['static] $body);
    };
    (@fields [$($docs:tt)*] [$($derive:ident),*] $vis:vis $name:ident [$($generic:tt)*] [$lt:lifetime] [$flt:lifetime] {
        $($(#[doc = $about:literal])* $field:ident: $ty:ty $([$range:expr])?),* $(,)?
    }) => {
        $($docs)*
        // Default descriptions exist only in the field list.
        #[allow(missing_docs)]
        #[derive($($derive),*)]
        $vis struct $name $($generic)* {
            $($(#[doc = $about])* pub $field: $ty,)*
        }

        impl<$lt> $crate::codec::Wire<$lt> for $name $($generic)* {
            #[inline]
            #[allow(unused_mut, unused_variables, unused_assignments, clippy::let_unit_value)]
            fn put(&self, out: &mut Vec<u8>) {
                let mut mask = 0u64;
                let mut bit = 0u32;
                $(if <$ty as $crate::codec::Wire<$lt>>::OPTIONAL {
                    if $crate::codec::Wire::present(&self.$field) { mask |= 1 << bit; }
                    bit += 1;
                })*
                if bit > 0 { $crate::codec::Wire::put(&mask, out); }
                $(if !<$ty as $crate::codec::Wire<$lt>>::OPTIONAL || $crate::codec::Wire::present(&self.$field) {
                    $crate::codec::Wire::put(&self.$field, out);
                })*
            }

            #[inline]
            #[allow(unused_mut, unused_variables)]
            fn get(from: &mut $crate::codec::Reader<$lt>) -> Result<Self, $crate::codec::Malformed> {
                let mut mask = $crate::record::Mask::get(from, 0 $(+ <$ty as $crate::codec::Wire<$lt>>::OPTIONAL as u32)*)?;
                Ok($name { $($field: mask.field(from)?),* })
            }
        }

        impl $($generic)* $crate::record::Record for $name $($generic)* {
            const FIELDS: &'static [$crate::record::Field] = &[
                $($crate::record::Field {
                    name: $crate::record::plain(stringify!($field)),
                    about: $crate::record::about(
                        stringify!($field),
                        concat!($($about),*),
                        concat!(" The ", stringify!($field), "."),
                        <$ty as $crate::record::Typed>::KIND,
                    ),
                    kind: <$ty as $crate::record::Typed>::KIND,
                    optional: <$ty as $crate::codec::Wire<$flt>>::OPTIONAL || <$ty as $crate::codec::Wire<$flt>>::LATE,
                    late: <$ty as $crate::codec::Wire<$flt>>::LATE,
                    is_erasable: <$ty as $crate::record::Typed>::IS_ERASABLE,
                    range: { #[allow(unused_mut, unused_assignments)] let mut range = None; $(range = Some($crate::record::bounds($range));)? range },
                },)*
            ];
        }

        impl $($generic)* $crate::record::Typed for $name $($generic)* {
            const KIND: $crate::record::Kind = $crate::record::Kind::Record(<$name $($generic)* as $crate::record::Record>::FIELDS);
        }
    };
}

/// Declares an enum of fixed values: one byte in the encoding, a lower-case word in JSON.
#[macro_export]
macro_rules! choice {
    ($(#[doc = $doc:literal])* $vis:vis enum $name:ident { $($(#[doc = $about:literal])* $variant:ident = $word:literal),* $(,)? }) => {
        $(#[doc = $doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[repr(u8)]
        $vis enum $name { $($(#[doc = $about])* $variant,)* }

        impl $name {
            /// Every variant, in the order of their bytes.
            pub const ALL: &'static [$name] = &[$($name::$variant),*];
            /// Every word, in the order of their bytes.
            pub const WORDS: &'static [&'static str] = &[$($word),*];

            /// The word for this variant.
            pub fn word(self) -> &'static str {
                Self::WORDS[self as usize]
            }
        }

        impl std::fmt::Display for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.write_str(self.word())
            }
        }

        impl<'a> $crate::codec::Wire<'a> for $name {
            fn put(&self, out: &mut Vec<u8>) {
                out.push(*self as u8);
            }
            fn get(from: &mut $crate::codec::Reader<'a>) -> Result<Self, $crate::codec::Malformed> {
                let at = from.byte()? as usize;
                Self::ALL.get(at).copied().ok_or($crate::codec::Malformed(stringify!($name)))
            }
        }

        impl $crate::record::Typed for $name {
            const KIND: $crate::record::Kind = $crate::record::Kind::Choice(Self::WORDS);
        }
    };
}

#[doc(hidden)]
pub use Stored as Held;
