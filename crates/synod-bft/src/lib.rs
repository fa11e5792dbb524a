//! Byzantine consensus: n members agree on one entry per height while up to f = (n - 1) / 3 of them lie.
//!
//! The algorithm is Tendermint. The [`Engine`] has no socket, clock, thread or file of its own:
//! its [`Host`] supplies time, entries and the network, and two logs supply storage.
//!
//! ```text
//!   begin(height) ─▶ idle ─▶ propose ─▶ prevote ─▶ precommit ─▶ decided() ─▶ begin(height + 1)
//!                      │        ▲                      │            ▲
//!                      │        └───── next round ─────┘            │
//!                      └────────── entry and proof from a peer ─────┘
//! ```
//!
//! # Guarantees
//!
//! - With at most f liars, honest nodes decide the same entry, and an honest judge has accepted it.
//! - A height ends when more than two thirds of the members are honest and reach each other.
//! - A signed message leaves only after it is durable. After a crash the node keeps its votes and its lock.
//! - No message makes a call fail or panic.
//!
//! # When a height starts
//!
//! An idle space writes nothing. A member starts a height at once when its host has work, or when f + 1 members
//! have started. When fewer have started, it joins them half a timeout after [`Engine::begin`].
//! So a request that only one node has is decided when that node proposes, within n heights.
//! A liar looks the same as that node: it can cause empty entries, but at most two per timeout.
//!
//! Modules: `host` the interface to the node · `engine` dispatch of calls and messages · `io` what a call uses ·
//! `height` one height · `voter` its rounds · `rules` the Tendermint library · `pool` the signed messages of one height ·
//! `peers` what peers report · `catch_up` fetching decided entries · `store` the two logs ·
//! `timing` all durations · `note`, `proof`, `wire` and `reader` the formats · `keys` Ed25519 · [`lies`] for tests.

mod catch_up;
mod engine;
mod height;
mod host;
mod io;
mod keys;
pub mod lies;
mod note;
mod peers;
mod pool;
mod proof;
mod reader;
mod rules;
mod store;
mod timing;
mod voter;
mod wire;

pub use engine::Engine;
pub use host::{Config, Error, Host, Status, Verdict};
pub use keys::{Signer, verify};
pub use note::Evidence;
pub use proof::check_proof;

/// The Ed25519 public key of a node.
pub type Key = [u8; 32];

/// The hash of an entry that members vote on.
pub type Id = [u8; 32];

/// The size limit of an entry, in bytes.
pub const ENTRY_MAX: usize = 8 << 20;

/// The size limit of a message, in bytes. The engine sends no larger ones and ignores them.
pub const MESSAGE_MAX: usize = ENTRY_MAX + (1 << 20);

/// The largest number of members.
pub const MEMBERS_MAX: usize = 128;

/// The smallest number of members that is more than two thirds.
fn quorum(members: usize) -> usize {
    members * 2 / 3 + 1
}

/// The largest number of liars that is tolerated: f.
fn liars_max(members: usize) -> usize {
    members.saturating_sub(1) / 3
}
