//! Torture tests: the real binary over real connections, killed, stopped, with a full disk, damaged files and crowds of clients.
//!
//! They check that every answer that a client received stays true, whatever happens to the node.
//! `.config/nextest.toml` says how many run at once, and which ones run alone.
//! `SYNOD_LONG=1` kills ten times as often.

#[path = "../common/mod.rs"]
mod common;

mod a2a;
mod artefacts;
mod catch_up;
mod cluster;
mod cluster_faults;
mod cluster_mishaps;
mod erasure;
mod full_disk;
mod health;
mod herd;
mod hosts;
mod idle;
mod jetstream;
mod keepers;
#[path = "../crashes/ledger.rs"]
#[allow(dead_code)]
mod ledger;
mod long_stop;
mod members;
mod nats;
mod old_disks;
mod overnight;
mod placed;
mod procedures;
mod race;
mod race_judge;
mod redis;
mod registers;
mod renewals;
mod site;
mod slow;
mod spaces;
mod steps;
mod tokens;
mod upgrade;
#[path = "../redis/wire.rs"]
mod wire;
