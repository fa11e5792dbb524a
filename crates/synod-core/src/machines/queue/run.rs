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
//! Modules: `rows`, `store` (places, limits), `order` (numbers of outcomes), `step`, `suspend`, `wait`, `signal`, `question`, `turn` and `linger` (exclusive keys), `child`, `output`, `transcript`, `reopen` (failures), `cancel`, `missed` (a cancel after the last call), `revived` (children that were retried alone), `stops` (who has cancelled), `withdrawn` (children that stay cancelled), `refunds` (what a cancel by label leaves), `again` (retries, restarts), `undone`, `handled`, `outdated` and `doubts` (what a retry refuses and asks), `show`, `check`.

mod again;
mod cancel;
#[cfg(debug_assertions)]
mod check;
mod child;
mod doubts;
mod fallbacks;
mod handled;
mod linger;
mod missed;
mod order;
mod outdated;
mod output;
mod pack;
mod question;
mod redone;
mod refunds;
mod reopen;
mod revived;
mod rows;
mod seal;
mod show;
mod signal;
mod stall;
mod step;
mod stops;
mod store;
mod suspend;
mod transcript;
mod turn;
mod undone;
mod wait;
mod withdrawn;

pub(super) use cancel::UNFOLLOWED;
pub(super) use question::check_details;
pub(super) use refunds::Refunds;
pub(super) use reopen::{Reopening, Sequel, unhandled};
pub(super) use rows::{
    Awaits, ChunkRow, Course, EntryRow, Owner, Run, SignalRow, StepRow, Transcribed, Used,
};
pub(super) use seal::{Sealed, body_of};
pub(super) use store::quote;
pub(super) use turn::{WHOLE, check_key};
