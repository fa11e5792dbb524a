//! The HTTP API over TLS, with a real server, generated certificates and different clients.
//!
//! Modules: `authority` (signs certificates), `wire` (a raw TLS client), `speaks` (accepted and refused clients), `renewal` (new certificate files while connections are open), `slow` (stalled handshakes), `binary` (`synod serve`, the command line, the MCP proxy, `synod doctor`).

#[path = "../http/api.rs"]
#[allow(dead_code, reason = "shared with the HTTP tests, which use all of it")]
mod api;
mod authority;
mod binary;
#[path = "../common/mod.rs"]
mod common;
mod renewal;
mod slow;
mod speaks;
mod wire;
