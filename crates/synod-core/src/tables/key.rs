//! Encodes the keys of ordered tables as plain numbers.
//!
//! There are about forty types of keys, such as (task, session) or (queue, time, task).
//! As numbers two keys are compared in one step instead of field by field.

use crate::entry::Digest;
use crate::ids::{Fence, Index, Millis, Serial};
use std::fmt::Debug;

/// A key that can be encoded as numbers with the same order.
pub trait Key: Copy {
    /// The numbers.
    type Packed: Copy + Ord + Debug;
    /// Encodes the key; a greater key has greater numbers.
    fn pack(self) -> Self::Packed;
    /// Decodes the key.
    fn unpack(packed: Self::Packed) -> Self;
}

/// A part of a key that fits into one number.
pub trait Word: Copy {
    /// Encodes the part as a number with the same order.
    fn word(self) -> u64;
    /// Decodes the part.
    fn of(word: u64) -> Self;
}

macro_rules! words {
    ($($ty:ty: $word:expr, $of:expr;)*) => {$(
        impl Word for $ty {
            #[inline]
            fn word(self) -> u64 {
                $word(self)
            }
            #[inline]
            fn of(word: u64) -> Self {
                $of(word)
            }
        }
        impl Key for $ty {
            type Packed = u64;
            #[inline]
            fn pack(self) -> u64 {
                self.word()
            }
            #[inline]
            fn unpack(packed: u64) -> Self {
                Self::of(packed)
            }
        }
    )*};
}
words! {
    u64: |n| n, |word| word;
    u32: u64::from, |word| word as u32;
    // The sign bit is inverted, so that negative numbers come first.
    i64: |n| n as u64 ^ 1 << 63, |word| (word ^ 1 << 63) as i64;
    Serial: |n: Serial| n.0, Serial;
    Index: |n: Index| n.0, Index;
    Millis: |n: Millis| n.0, Millis;
    Fence: |n: Fence| n.0, Fence;
}

#[inline]
fn pair(high: u64, low: u64) -> u128 {
    u128::from(high) << 64 | u128::from(low)
}

impl<A: Word, B: Word> Key for (A, B) {
    type Packed = u128;
    #[inline]
    fn pack(self) -> u128 {
        pair(self.0.word(), self.1.word())
    }
    #[inline]
    fn unpack(packed: u128) -> Self {
        (A::of((packed >> 64) as u64), B::of(packed as u64))
    }
}

impl<A: Word, B: Word, C: Word> Key for (A, B, C) {
    type Packed = (u64, u64, u64);
    #[inline]
    fn pack(self) -> (u64, u64, u64) {
        (self.0.word(), self.1.word(), self.2.word())
    }
    #[inline]
    fn unpack((a, b, c): (u64, u64, u64)) -> Self {
        (A::of(a), B::of(b), C::of(c))
    }
}

impl<A: Word, B: Word, C: Word, D: Word> Key for (A, B, C, D) {
    type Packed = (u128, u128);
    #[inline]
    fn pack(self) -> (u128, u128) {
        (pair(self.0.word(), self.1.word()), pair(self.2.word(), self.3.word()))
    }
    #[inline]
    fn unpack((first, last): (u128, u128)) -> Self {
        let ((a, b), (c, d)) = (Key::unpack(first), Key::unpack(last));
        (a, b, c, d)
    }
}

impl Key for (Digest, Serial) {
    type Packed = Self;
    #[inline]
    fn pack(self) -> Self {
        self
    }
    #[inline]
    fn unpack(packed: Self) -> Self {
        packed
    }
}
