//! Real nodes, workers and a cluster on loopback, which are killed with SIGKILL.
//!
//! They check that every answer that a client received stays true.
//! Plain `cargo test` runs them, so they use no program but `synod` and `sh`, and no namespace; `torture` has the other faults.
//! `SYNOD_LONG=1` kills ten times as often.

#[path = "../node/bed.rs"]
#[allow(dead_code)]
mod bed;
#[path = "../common/mod.rs"]
mod common;
#[path = "../torture"]
#[allow(dead_code, reason = "these clusters have neither machines nor NATS")]
mod torture {
    pub mod hosts;
    pub mod jetstream;
    pub mod members;
}

mod actor;
mod agent;
mod batches;
mod door_keys;
mod durable_first;
mod kill_loop;
mod ledger;
mod letters;
mod letters_judge;
mod streams;
mod streams_judge;
mod torn;

use torture::{hosts, jetstream, members};
