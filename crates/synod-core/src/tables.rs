//! The tables that hold all state, with undo and canonical encoding.
//!
//! Every table keeps the previous value of each change until the request commits, and writes canonical bytes: in key order, field by field, without slot numbers, free lists or heap layout.
//! So a refusal always restores the state, and a checkpoint plus the rest of the log always gives the full state, without any code for this in the machines.
//!
//! | table | holds | undo |
//! |---|---|---|
//! | [`Table`] | rows by serial | the old row |
//! | [`Bodies`] | payloads by serial, moved and never cloned | the old body |
//! | [`Map`] | rows by an ordered key, such as a name | the old row |
//! | [`Ordered`] | a set of keys: queues of waiters, ready sets, indexes | the key and whether it was there |
//! | [`Sequences`] | references to payloads in the log, contiguous and trimmed at the front | the step taken |
//! | [`Timers`] | deadlines by serial | the old deadline |
//! | [`Mentions`] | which blobs are mentioned by payloads that stayed in the log | the old ones |
//! | [`Cell`] | one small value | the old value |
//!
//! [`tables!`](crate::tables!) declares a struct of tables only, so that no field can escape undo or checkpoints.
//!
//! Tables with payloads also report which blob mentions were added and removed, so that the fold can pass this to the machine that counts them.
//!
//! ```text
//!   mark ──▶ put · edit · del … ──▶ commit   drop the previous values
//!                               └─▶ undo_to  restore them, newest first
//! ```

mod bodies;
mod cell;
mod directory;
mod key;
mod map;
mod mentions;
mod ordered;
mod rows;
mod sequences;
mod slab;
mod timers;

pub use bodies::{Bodies, Body, Storage, View as BodyView};
pub use cell::Cell;
pub use key::{Key, Word};
pub use map::Map;
pub use mentions::Mentions;
pub use ordered::Ordered;
pub use rows::Table;
pub use sequences::{Item, Sequences};
pub use timers::Timers;

use crate::codec::{Malformed, Reader};
use crate::entry::Digest;

/// The common operations of all tables.
pub trait Journalled {
    /// The number of previous values kept: a position for [`Journalled::undo_to`].
    fn mark(&self) -> usize;
    /// Restores every previous value kept since `mark`, newest first.
    fn undo_to(&mut self, mark: usize);
    /// Drops all previous values.
    fn commit(&mut self);
    /// Visits every body.
    fn each_body(&self, _visit: &mut dyn FnMut(&BodyView<'_>)) {}
    /// Erases the bytes of some bodies, and returns how many are held. Their canonical part stays, so this changes no outcome, and it is not undone.
    fn erase(&mut self, _meant: &dyn Fn(&BodyView<'_>) -> bool) -> u64 {
        0
    }
    /// Appends the canonical bytes: rows to `state`, erasable payloads to `bodies`.
    fn save(&self, state: &mut Vec<u8>, bodies: &mut Vec<u8>);
    /// Returns the blob mentions added and removed since the last call or commit.
    fn moved(&mut self, _moved: &mut Vec<Moved>) {}
    /// Appends every mentioned blob, once for each mention. For tests.
    fn mentioned(&self, _mentioned: &mut Vec<Digest>) {}
    /// The approximate memory used in bytes, without heap data of the rows, such as names. Takes constant time.
    fn weight(&self) -> u64;
    /// Reads what [`Journalled::save`] wrote into this table, which must be new.
    fn load(&mut self, state: &mut Reader<'_>, bodies: &mut Reader<'_>) -> Result<(), Malformed>;
}

/// A mention of a blob that was added to state or removed from it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Moved {
    /// The blob's hash.
    pub blob: Digest,
    /// Whether it was added.
    pub added: bool,
}

/// The mentions that a table gained and lost since they were last read, each with the length of its undo log after the change.
#[derive(Debug, Default)]
struct Moves(Vec<(usize, Moved)>);

impl Moves {
    #[inline]
    fn record(&mut self, after: usize, blobs: &[Digest], added: bool) {
        self.0.extend(blobs.iter().map(|&blob| (after, Moved { blob, added })));
    }

    fn undo_to(&mut self, mark: usize) {
        self.0.truncate(self.0.partition_point(|(after, _)| *after <= mark));
    }

    #[inline]
    fn drain_into(&mut self, moved: &mut Vec<Moved>) {
        // Few payloads mention a blob, and this runs for each request.
        if !self.0.is_empty() {
            moved.extend(self.0.drain(..).map(|(_, moved)| moved));
        }
    }
}

/// Declares a struct of tables that marks, undoes, commits, saves and loads as one.
///
/// Tables after `later` were added after the first release of the struct: they are written only when they, or those of a later group, are not empty, so that state which does not use them keeps its old bytes.
/// A release that adds tables adds a group.
/// This requires that nothing follows the struct's bytes, as is the case for a machine.
#[macro_export]
macro_rules! tables {
    ($(#[doc = $doc:literal])* $vis:vis struct $name:ident { $($(#[doc = $about:literal])* $field:ident: $ty:ty),* $(,)? }
     $(later { $($(#[doc = $later_about:literal])* $later:ident: $later_ty:ty),* $(,)? })*) => {
        $crate::tables! {
            @all $(#[doc = $doc])*
            $vis struct $name { $($(#[doc = $about])* $field: $ty,)* $($($(#[doc = $later_about])* $later: $later_ty,)*)* }
        }

        impl $name {
            /// Appends the canonical bytes of every table, in the order of their declaration.
            pub fn save(&self, state: &mut Vec<u8>, bodies: &mut Vec<u8>) {
                $($crate::tables::Journalled::save(&self.$field, state, bodies);)*
                // Groups in use, and the unused ones before them.
                #[allow(unused_mut, unused_variables)]
                let mut waiting: (Vec<u8>, Vec<u8>) = Default::default();
                $(
                    let (mut own, mut unused) = ((Vec::new(), Vec::new()), (Vec::new(), Vec::new()));
                    $($crate::tables::Journalled::save(&self.$later, &mut own.0, &mut own.1);)*
                    $($crate::tables::Journalled::save(&<$later_ty>::default(), &mut unused.0, &mut unused.1);)*
                    let is_used = own != unused;
                    waiting.0.append(&mut own.0);
                    waiting.1.append(&mut own.1);
                    if is_used {
                        state.append(&mut waiting.0);
                        bodies.append(&mut waiting.1);
                    }
                )*
            }

            /// Reads what `save` wrote into these tables, which must be new.
            pub fn load(&mut self, state: &mut $crate::codec::Reader<'_>, bodies: &mut $crate::codec::Reader<'_>) -> Result<(), $crate::codec::Malformed> {
                $($crate::tables::Journalled::load(&mut self.$field, state, bodies)?;)*
                $(if !state.is_empty() {
                    $($crate::tables::Journalled::load(&mut self.$later, state, bodies)?;)*
                })*
                Ok(())
            }
        }
    };
    // The parts that treat all tables alike.
    (@all $(#[doc = $doc:literal])* $vis:vis struct $name:ident { $($(#[doc = $about:literal])* $field:ident: $ty:ty,)* }) => {
        $(#[doc = $doc])*
        #[derive(Default, Debug)]
        $vis struct $name { $($(#[doc = $about])* $field: $ty,)* }

        #[allow(dead_code)]
        impl $name {
            /// The number of tables.
            pub const TABLES: usize = [$(stringify!($field)),*].len();

            /// The position for `undo_to`, in every table.
            pub fn mark(&self) -> [usize; Self::TABLES] {
                [$($crate::tables::Journalled::mark(&self.$field)),*]
            }

            /// Undoes every change made since `mark`.
            pub fn undo_to(&mut self, mark: [usize; Self::TABLES]) {
                let [$($field),*] = mark;
                $($crate::tables::Journalled::undo_to(&mut self.$field, $field);)*
            }

            /// Drops all previous values.
            pub fn commit(&mut self) {
                $($crate::tables::Journalled::commit(&mut self.$field);)*
            }

            /// Returns the blob mentions added and removed, in all tables.
            pub fn moved(&mut self, moved: &mut Vec<$crate::tables::Moved>) {
                $($crate::tables::Journalled::moved(&mut self.$field, moved);)*
            }

            /// Appends every blob mentioned in any table, once for each mention. For tests.
            pub fn mentioned(&self, mentioned: &mut Vec<$crate::entry::Digest>) {
                $($crate::tables::Journalled::mentioned(&self.$field, mentioned);)*
            }

            /// Visits the bodies of all tables.
            pub fn each_body(&self, visit: &mut dyn FnMut(&$crate::tables::BodyView<'_>)) {
                $($crate::tables::Journalled::each_body(&self.$field, visit);)*
            }

            /// Erases payloads in every table, and returns how many are held.
            pub fn erase(&mut self, meant: &dyn Fn(&$crate::tables::BodyView<'_>) -> bool) -> u64 {
                0 $(+ $crate::tables::Journalled::erase(&mut self.$field, meant))*
            }

            /// The approximate memory used by all tables, in bytes.
            pub fn weight(&self) -> u64 {
                0 $(+ $crate::tables::Journalled::weight(&self.$field))*
            }
        }
    };
}

#[cfg(test)]
mod tests;

impl<T> From<Item> for crate::record::Reference<T> {
    fn from(item: Item) -> Self {
        Self::new(item.index, item.ordinal)
    }
}
