//! What benchmarks, demos and tests need to run servers: processes, ports and a small HTTP client.
//!
//! It uses no other crate of Synod, so that a comparison treats all servers alike.

pub mod fuzz;
pub mod http;
mod process;
pub mod random;
pub mod servers;

pub use process::{Running, clean_command};

use std::io;
use std::net::{SocketAddr, TcpListener, TcpStream};

/// Different loopback addresses on which nothing listens now. For a minute, Linux gives them to no other socket.
pub fn free<const N: usize>() -> io::Result<[SocketAddr; N]> {
    // All listeners stay open until the end, so that the addresses differ.
    let listeners = (0..N).map(|_| TcpListener::bind("127.0.0.1:0")).collect::<io::Result<Vec<_>>>()?;
    let addresses = listeners.iter().map(reserve).collect::<io::Result<Vec<_>>>()?;
    Ok(std::array::from_fn(|nth| addresses[nth]))
}

/// Leaves a connection of this port in `TIME_WAIT`. The system then does not choose the port, but a server can bind it.
fn reserve(listener: &TcpListener) -> io::Result<SocketAddr> {
    let address = listener.local_addr()?;
    let _client = TcpStream::connect(address)?;
    // The side that closes first has to wait.
    drop(listener.accept()?);
    Ok(address)
}

#[test]
fn a_free_address_is_kept_for_its_server() {
    let reserved = free::<32>().unwrap();
    for _ in 0..20_000 {
        let chosen = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
        assert!(!reserved.contains(&chosen), "{chosen}");
    }
    assert!(reserved.iter().all(|address| TcpListener::bind(address).is_ok()));
}
