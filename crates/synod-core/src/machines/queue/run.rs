//! Durable runs: the steps, waits, children and output of a task.
//!
//! ```text
//!   claim ─▶ step · spawn · emit … ─▶ suspend ─▶ waiting ── time · signal · children ──▶ ready ─▶ claim, with the steps so far
//! ```
//!
//! Payloads stay in the log; state holds their places. A task that uses none of this has no row here.
//! Steps, chunks, signals and places of one task are numbered from one counter, so their numbers tell their order.
//!
//! Invariants:
//! - A suspended task is waiting, and each step that it waits for is open.
//! - An unfinished child has an unfinished parent, or one that is listed in `orphans`, unless the child was retried by itself.
//! - The places, bytes and memory that are counted are those of the kept steps, chunks and signals.
//!
//! Modules: `rows`, `store` (numbers, places, limits), `step`, `wait`, `child`, `output`, `again` (retries), `show`, `check`.

mod again;
#[cfg(debug_assertions)]
mod check;
mod child;
mod output;
mod rows;
mod show;
mod step;
mod store;
mod wait;

pub(super) use rows::{Awaits, ChunkRow, Owner, Run, SignalRow, StepRow, Used};
pub(super) use store::quote;
