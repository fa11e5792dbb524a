//! Tests of the node with its real disk log, fold, loop, event log and checkpoints. Tests control clocks and flushes; none of them sleeps to wait for a result.

mod bed;
#[path = "../common/mod.rs"]
mod common;
mod compactor;
mod durable;
mod heard;
mod history;
mod lives;
mod payload_readers;
mod projections;
mod redact;
mod spaces;
mod waits;
