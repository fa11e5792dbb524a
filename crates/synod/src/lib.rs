//! The `synod` binary and its command line.
//!
//! The command line is an HTTP client built on `synod-client`; only `serve` opens a node.
//! The node, its API, the demo and the benchmarks are separate crates.

pub mod cli;

pub use synod_api::{http, webhooks};
pub use synod_bench as bench;
pub use synod_demo as demo;
pub use synod_node::node;
