//! Merges state that several copies change independently: all copies are equal once they have received the same edits.
//!
//! ```text
//!   laptop   ──edit──edit──────────────┐ delta                 every copy:  what it has seen   heron@laptop 1–7 · wren@phone 1–2
//!                                      ▼                                    + live entries     heron@laptop·6  tokens  sum  40
//!   node     ──edit────────edit─────join────join──▶                                            wren@phone·2    title   last "…"
//!                                            ▲
//!   phone    ──────edit──────────────────────┘ the same delta again, or late, changes nothing
//! ```
//!
//! Every edit has a *dot* as its name: the actor that made it (one copy, which counts its own edits) and the number of the edit.
//! A copy consists of two things: the dots it has *seen*, and the *entries* of the edits that are still live.
//! A dot that was seen but has no entry was superseded or removed, so removals need no tombstones.
//! A part of a copy has the same form as a whole copy, and one rule joins both:
//!
//! | here | there | joined |
//! |---|---|---|
//! | an entry | the same entry | stays |
//! | an entry | seen, no entry | is removed: it was removed there |
//! | an entry | not seen | stays |
//! | seen, no entry | an entry | stays removed |
//! | not seen | an entry | is added |
//!
//! Joining is commutative, associative and idempotent, and joining the delta of an edit to a copy gives the copy after that edit; `tests/merging.rs` checks this.
//!
//! The [`Rule`] of a key defines what an edit adds and supersedes:
//!
//! | rule | known as | effect of a write | value |
//! |---|---|---|---|
//! | `last` | LWW-Register, and over many keys LWW-Map | supersedes what its copy has seen | the entry with the latest [`Stamp`] |
//! | `all` | MV-Register | the same | every value whose writer had not seen the others |
//! | `count` | G-Counter | adds to its actor's share, never a negative number | the sum of all shares |
//! | `sum` | PN-Counter | adds to its actor's share | the sum of all shares |
//! | `max`, `min` | | supersedes smaller (larger) values, otherwise no effect | the largest, the smallest |
//! | `set` | OR-Set, add-wins | one element | every element |
//! | `flag` | enable-wins flag | `true` enables, `false` disables | `true` if some enabling was not seen by any disabling |
//! | `append` | grow-only log | is kept with all others | every value, ordered by stamp |
//!
//! Removing a key, or one element of it, removes what the copy has seen of it; concurrent writes elsewhere stay.
//! A removed share comes back as a whole if its actor adds to it before it receives the removal.
//!
//! **Time.** Two concurrent writes have no order, so `last` and `append` use a hybrid logical clock: a stamp is later than every stamp that its copy knew, and at least the copy's wall clock.
//! The actor's name decides between equal stamps.
//! A write that has seen another supersedes it, whatever the clocks say.
//! A copy that accepts entries from others limits how far a stamp may be ahead of its own clock, and refuses entries beyond that; stamps are never changed.
//!
//! **Equality.** [`State::digest`] is the hash of the canonical JSON of a copy: two copies that have seen the same edits have the same digest, in every language.
//!
//! Access rights, limits and storage are handled elsewhere: the machine `doc` keeps the node's copy, and the SDK keeps copies for working offline. Both use this module.
//!
//! Modules: `seen` (sets of dots), `rule` (what an edit adds and supersedes, and the value of a key), `state` (a whole copy in memory, or a part of one), `text` (its JSON).

mod rule;
mod seen;
mod state;
mod text;

pub use rule::{Change, Edited, Rule, SHARE_MAX, VALUE_MAX, check_value, edit, read};
pub use seen::{Seen, Spans};
pub use state::two_minds;
pub use state::{Dot, Entry, State};
pub use text::{Writer, digest};

use crate::ids::Millis;
use crate::record;

/// The longest key, in bytes.
pub const KEY_MAX: usize = 200;
/// The longest name of an actor, in bytes: an agent, `@`, and a place of at most 64 bytes.
pub const ACTOR_MAX: usize = 265;
/// The actor for edits that the node makes for connected clients. No agent can have this name.
pub const NODE: &str = "@";

record! {
    /// The time of a write, from a hybrid logical clock.
    #[derive(Copy, Default, PartialOrd, Ord, Hash)]
    pub struct Stamp {
        /// The writer's wall clock in milliseconds since 1970, or the latest stamp that it knew if that was later.
        ms: u64,
        /// Distinguishes stamps within one millisecond.
        n: u64,
    }
}

impl Stamp {
    /// The stamp for a write at `now` by a copy that knows this stamp.
    pub fn next(self, now: Millis) -> Stamp {
        match now.0 > self.ms {
            true => Stamp { ms: now.0, n: 0 },
            false => Stamp { ms: self.ms, n: self.n.saturating_add(1) },
        }
    }
}
