//! The Redis port of a real node: compared with `redis-server`, on the wire, and with the clients of Redis.

mod clients;
#[path = "../common/mod.rs"]
mod common;
mod compare;
mod fleet;
mod guards;
mod own;
mod random;
mod servers;
mod waits;
mod wire;
