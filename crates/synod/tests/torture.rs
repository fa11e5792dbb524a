//! Torture tests: the real binary over real connections, killed, stopped, with a full disk, damaged files and crowds of clients.
//!
//! They check that every answer that a client received stays true, whatever happens to the node.
//! The tests run one after another, because each needs the whole machine, and each has a time limit.
//! `SYNOD_LONG=1` kills ten times as often.

#[path = "torture/artefacts.rs"]
mod artefacts;
#[path = "torture/catch_up.rs"]
mod catch_up;
#[path = "torture/client.rs"]
mod client;
#[path = "torture/cluster.rs"]
mod cluster;
#[path = "torture/cluster_faults.rs"]
mod cluster_faults;
#[path = "torture/door_keys.rs"]
mod door_keys;
#[path = "torture/durable_first.rs"]
mod durable_first;
#[path = "torture/full_disk.rs"]
mod full_disk;
#[path = "torture/herd.rs"]
mod herd;
#[path = "torture/hosts.rs"]
mod hosts;
#[path = "torture/idle.rs"]
mod idle;
#[path = "torture/jetstream.rs"]
mod jetstream;
#[path = "torture/keepers.rs"]
mod keepers;
#[path = "torture/kill_loop.rs"]
mod kill_loop;
#[path = "torture/ledger.rs"]
mod ledger;
#[path = "torture/letters.rs"]
mod letters;
#[path = "torture/letters_judge.rs"]
mod letters_judge;
#[path = "torture/long_stop.rs"]
mod long_stop;
#[path = "torture/members.rs"]
mod members;
#[path = "torture/nats.rs"]
mod nats;
#[path = "torture/old_disks.rs"]
mod old_disks;
#[path = "torture/overnight.rs"]
mod overnight;
#[path = "torture/process.rs"]
mod process;
#[path = "torture/race.rs"]
mod race;
#[path = "torture/race_judge.rs"]
mod race_judge;
#[path = "torture/redis.rs"]
mod redis;
#[path = "torture/registers.rs"]
mod registers;
#[path = "torture/streams.rs"]
mod streams;
#[path = "torture/streams_judge.rs"]
mod streams_judge;
#[path = "torture/torn.rs"]
mod torn;
#[path = "redis/wire.rs"]
mod wire;
