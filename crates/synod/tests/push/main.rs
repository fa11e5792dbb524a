//! Webhooks, tested with a real node, real connections and misbehaving endpoints.
//!
//! All endpoints are on loopback, which the node contacts only because an option allows it. Forbidden addresses are represented by a listener that counts connections.
//! Time limits are short settings of the space. Tests wait by looking at requests, events and state.
//!
//! Modules: `alerts` (questions for people), `endpoint` (a scripted server that records every request), `node` (the node as a process, with its events), `judge` (independent checks of signatures and circuit breakers), `flapping`, `letters` (dead letters, a node that is killed, an endpoint that is gone, renewed secrets), `guarded` (forbidden addresses), `crowd` (fifty endpoints that hang), `inside` (the node in the test process), `bounds` (limits of concurrency), `own` (faults of the node itself), `secure` (TLS).

mod alerts;
#[path = "../tls/authority.rs"]
#[allow(dead_code)]
mod authority;
mod bounds;
#[path = "../common/mod.rs"]
mod common;
mod crowd;
mod endpoint;
mod flapping;
mod guarded;
mod inside;
mod judge;
mod letters;
mod node;
mod own;
mod secure;
