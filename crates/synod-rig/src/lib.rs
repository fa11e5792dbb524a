//! What benchmarks, demos and tests need to run servers: processes, ports and a small HTTP client.
//!
//! It uses no other crate of Synod, so that a comparison treats all servers alike.

pub mod http;
mod process;
pub mod servers;

pub use process::{Running, clean_command};

use std::io;
use std::net::{SocketAddr, TcpListener};

/// Different loopback addresses on which nothing listens now.
pub fn free<const N: usize>() -> io::Result<[SocketAddr; N]> {
    // All listeners stay open until the end, so that the addresses differ.
    let listeners = (0..N).map(|_| TcpListener::bind("127.0.0.1:0")).collect::<io::Result<Vec<_>>>()?;
    let addresses = listeners.iter().map(TcpListener::local_addr).collect::<io::Result<Vec<_>>>()?;
    Ok(std::array::from_fn(|nth| addresses[nth]))
}
