//! The number types that identify things.
//!
//! Each is a newtype, so that a fence cannot be passed where a task id belongs.
//! All of them stay below 2^53 in JSON, because many JSON parsers round larger numbers.

use crate::codec::{Malformed, Reader, Wire};
use crate::record::{Kind, Typed};
use std::fmt;

/// The largest number in any API: 2^53 − 1, which every JSON parser reads exactly.
pub const NUMBER_MAX: u64 = (1 << 53) - 1;

macro_rules! number {
    ($(#[doc = $doc:literal])* $name:ident) => {
        number! { $(#[doc = $doc])* $name by u64::get }
    };
    ($(#[doc = $doc:literal])* $name:ident by $read:path) => {
        $(#[doc = $doc])*
        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub struct $name(pub u64);

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                self.0.fmt(f)
            }
        }

        impl<'a> Wire<'a> for $name {
            #[inline]
            fn put(&self, out: &mut Vec<u8>) {
                self.0.put(out);
            }
            #[inline]
            fn get(from: &mut Reader<'a>) -> Result<Self, Malformed> {
                $read(from).map($name)
            }
        }

        impl Typed for $name {
            const KIND: Kind = Kind::Number;
        }
    };
}

number! {
    /// The position of a request in the fold's order: from 1, without gaps. Zero means "before the first".
    Index
}
number! {
    /// A number from the space's one replicated counter: strictly rising, never reused. Ids and fences are serials.
    Serial
}
number! {
    /// Fencing token: proves that a lease is the newest one. Each grant gets a new [`Serial`].
    Fence
}
number! {
    /// The version of one thing, such as a key: a new [`Serial`] for each change. Revisions rise, may have gaps, and are not reused if the name is deleted and created again. Zero means "does not exist".
    Revision
}
number! {
    /// A timestamp in replicated time, in milliseconds since 1970, or a duration in milliseconds. Replicated time goes back only when an admin sets it.
    Millis by Reader::moment
}
number! {
    /// The period in which one node writes; on a single node, from its start to its stop. Each begins with an epoch entry; entries of older epochs are ignored.
    Epoch
}

impl Index {
    /// The index after this one.
    #[inline]
    pub fn next(self) -> Self {
        Index(self.0 + 1)
    }
}

impl Millis {
    /// The timestamp `span` milliseconds later, at most [`NUMBER_MAX`].
    #[inline]
    pub fn plus(self, span: u64) -> Self {
        Millis(self.0.saturating_add(span).min(NUMBER_MAX))
    }

    /// A deadline as replies show it: zero if it never comes.
    #[inline]
    pub fn shown(self) -> Self {
        if self.0 == NUMBER_MAX { Millis(0) } else { self }
    }

    /// Milliseconds from `earlier` to this point; zero when `earlier` is later.
    #[inline]
    pub fn since(self, earlier: Millis) -> u64 {
        self.0.saturating_sub(earlier.0)
    }
}

/// The only clock of a machine: the index of the request, and the time in its entry.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Timestamp {
    /// The request being applied.
    pub index: Index,
    /// The entry's time.
    pub time: Millis,
}
