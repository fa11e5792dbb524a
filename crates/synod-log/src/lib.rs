//! Durable ordered logs.
//!
//! A log takes opaque entries, puts them into one order, makes them durable and delivers them in that order.
//! It does not know what entries mean; the fold does.
//! The guarantees are documented on [`Log`].
//!
//! ```text
//!            append            deliver                 the fold reads only here
//!   node ───────────▶  LOG  ───────────▶  fold
//!            sync       │     durable
//!   node ───────────▶   │  ───────────▶  node             no reply leaves before
//!                       ▼
//!                    segments
//! ```
//!
//! Modules: [`log`] the trait and its types · [`fault`] errors · [`rewrite`] shortening old entries ·
//! [`logs`] the implementations (`memory`, `disk`) ·
//! [`decorators`] wrappers (`faulty` for tests, `mirror` to compare two logs) ·
//! `contract` (feature `contract`) the test suite for every log.
//!
//! A log reads no clock, uses no network, never retries a failed flush and never skips damage.

pub mod compress;
#[cfg(any(test, feature = "contract"))]
pub mod contract;
pub mod decorators;
pub mod fault;
pub mod log;
pub mod logs;
pub mod rewrite;

pub use decorators::faulty::{Faulty, Script};
pub use decorators::mirror::Mirror;
pub use fault::Fault;
pub use log::{Class, Delivered, Entry, Log, Position, Read};
pub use logs::disk::{DiskLog, Options, Pool};
pub use logs::memory::{MemoryLog, Store};
pub use rewrite::{Adopted, Draft, Part, Rewriter, Waste};
