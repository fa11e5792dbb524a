//! Durable runs: the steps, waits, children and output of a task.
//!
//! ```text
//!   claim ─▶ step · spawn · emit … ─▶ suspend ─▶ waiting ── time · signal · children ──▶ ready ─▶ claim, with the steps so far
//! ```
//!
//! Payloads stay in the log; state holds their places. A task that uses none of this has no row here.
//! Steps, chunks, signals, entries and places of one task are numbered from one counter, so their numbers tell their order.
//!
//! Invariants:
//! - A suspended task is waiting or parked, and each step that it waits for is open.
//! - An unfinished child has an unfinished parent, or one that is listed in `orphans`, unless the child was retried by itself or is in the grace period of its cancel.
//! - Only unfinished tasks wait for exclusive keys. Only they and lingering leases hold them.
//! - The places, bytes and memory that are counted are those of the kept steps, chunks, signals and entries.
//!
//! Modules:
//! - records: `rows`, `store` (places, limits), `order` (numbers, warnings), `step`, `output`, `transcript`, `seal` and `pack`
//! - waits: `suspend`, `wait`, `signal`, `question`, `turn` and `linger` (exclusive keys), `deadlock`, `child`
//! - failures: `failures` (rules 3 and 4), `doubts` (rule 7)
//! - cancels: `cancellation` (the states), `cancel` (grace periods), `cancellers`, `missed` (after the last call), `revived`
//! - retries: `retry` (the forms), `rewind` (`from`, restarts), `rejoin` (children)
//! - queries: `show`, `why`, `stall`; and `check`
//! - `frozen`: failures, cancels and retries up to fold version 34

mod cancel;
mod cancellation;
mod cancellers;
#[cfg(debug_assertions)]
mod check;
mod child;
mod deadlock;
mod doubts;
mod failures;
mod frozen;
mod linger;
mod missed;
mod order;
mod output;
mod pack;
mod question;
mod rejoin;
mod retry;
mod revived;
mod rewind;
mod rows;
mod seal;
mod show;
mod signal;
mod stall;
mod step;
mod store;
mod suspend;
mod texts;
mod transcript;
mod turn;
mod wait;
mod why;

pub(super) use cancellation::CancelEvent;
pub(super) use failures::unhandled;
pub(super) use question::check_details;
pub(super) use rows::{
    Awaits, ChunkRow, Course, EntryRow, Owner, Run, SignalRow, StepRow, Transcribed, Used,
};
pub(super) use seal::{Sealed, body_of};
pub(super) use store::quote;
pub(super) use texts::TextRow;
pub(crate) use texts::quoted;
pub(super) use turn::{WHOLE, check_key};
