//! The HTTP API: JSON over HTTP/1.1, generated from the catalogue.
//!
//! ```text
//!   accept ─▶ pace ─▶ hyper ─▶ guard ─▶ routes ─▶ guard ─▶ from_wire ─▶ node ─▶ to_wire
//!   (count)   (speed)          (host)   (path)    (token)  (fields)      │       problem: every error
//!                                                                        └─▶ events: event streams
//! ```
//!
//! The accept loop counts connections, answers excess ones with an error, and closes connections in order.
//! There is no framework: routes are one table generated from the catalogue, so every command and query has one (see `docs/adr/0005-hyper-without-a-framework.md`).
//!
//! Limits are checked before credentials: header size, body length, number and speed of connections.
//! These paths need no credential: `/`, `/healthz`, `/readyz`, `/openapi.json`, the files of the console, and public cards of A2A.
//! Without a token their answers contain no name of a space, no path and no version.
//!
//! With a certificate the server speaks TLS (`tls`). Without one it listens on loopback, unless the options explicitly allow more.
//!
//! Web pages of other origins may call the server only if the options name them (`cors`).
//!
//! Small requests take a shorter way (`plain`), and the same server has the Redis port (`redis`).
//!
//! Only the web console uses a cookie (`console`).
//!
//! Not supported: compression and HTTP/2.

mod a2a;
pub(crate) mod admin;
pub(crate) mod answer;
mod blob;
pub(crate) mod caller;
pub(crate) mod connection;
pub(crate) mod console;
mod first;
mod mcp;
pub(crate) mod members;
pub(crate) mod openapi;
pub(crate) mod options;
pub(crate) mod routes;
pub(crate) mod shares;
pub(crate) mod streams;
mod table;
pub(crate) mod wire;

use self::connection::pace::{Pace, Paces, Phase};
pub use crate::http::console::{LINK_MS, Sessions};
pub use crate::redis;
pub use crate::serve::serve;
use futures_util::future::BoxFuture;
pub use openapi::document as openapi;
pub use options::{Limits, Options, Tls};
pub use synod_node::support::address::reachable;
use synod_node::support::line::Stream;
use tokio::net::TcpStream;

use self::admin::audit;
use self::admin::metrics::Counts;
use self::connection::guard::Names;
use self::connection::{cors, tls};
use self::members::relay;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;
use synod_node::node::Node;
use tokio::sync::{Semaphore, watch};

/// Serves connections of the Redis protocol, which this module accepts and otherwise does not know.
pub(crate) trait RedisPort: Send + Sync {
    /// The commands that it lacks, and how often clients have sent each.
    fn refused(&self) -> Vec<(String, u64)>;
    /// A connection of a client.
    fn client<'a>(
        &'a self,
        server: &'a Server,
        socket: TcpStream,
        peer: SocketAddr,
        space: &'a str,
        pace: &'a Arc<Pace>,
    ) -> BoxFuture<'a, ()>;
    /// A connection that another member has passed on. It begins with the name of the space.
    fn member<'a>(
        &'a self,
        server: &'a Server,
        io: Pin<Box<dyn Stream>>,
        peer: SocketAddr,
        pace: &'a Arc<Pace>,
    ) -> BoxFuture<'a, Option<()>>;
}

/// A running HTTP server.
pub(crate) struct Server {
    pub(crate) node: Arc<Node>,
    pub(crate) names: Names,
    pub(crate) origins: cors::Origins,
    pub(crate) limits: Limits,
    pub(crate) paces: Arc<Paces>,
    pub(crate) counts: Counts,
    pub(crate) audit: audit::Audit,
    /// One permit per connection.
    pub(crate) room: Arc<Semaphore>,
    pub(crate) pools: shares::Pools,
    /// One permit for each search of the console in the event log.
    pub(crate) searches: Arc<Semaphore>,
    pub(crate) sessions: Arc<Sessions>,
    /// The MCP server at `/mcp`.
    pub(crate) mcp: synod_mcp::http::Mcp,
    /// The agents at `/a2a`.
    pub(crate) agents: synod_a2a::Agents,
    /// Replies on their way to clients of other members.
    pub(crate) relayed: Arc<relay::Relayed>,
    pub(crate) batches: members::batches::Batches,
    pub(crate) tables: table::Turns,
    pub(crate) redis: Box<dyn RedisPort>,
    /// Connections may be served on the threads of loops.
    pub(crate) uses_loops: bool,
    /// `None`: connections are not encrypted.
    pub(crate) tls: Option<tls::TlsServer>,
    pub(crate) stopping: watch::Receiver<bool>,
}

impl Server {
    /// Closes idle connections at once, and the others when they have been answered or `stop_ms` has passed.
    pub(crate) async fn drain(&self, connections_max: usize) {
        let all_gone = async { drop(self.room.acquire_many(connections_max as u32).await) };
        let mut all_gone = std::pin::pin!(all_gone);
        let close_idle = async {
            loop {
                self.paces.end_all_in(&[Phase::Idle, Phase::Head, Phase::Open]);
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
        };
        tokio::select! {
            () = &mut all_gone => return,
            () = close_idle => {}
            () = tokio::time::sleep(Duration::from_millis(self.limits.stop_ms)) => {}
        }
        self.paces.end_all();
        // The tasks end when they are next polled, and then release the node.
        let _ = tokio::time::timeout(Duration::from_secs(1), all_gone).await;
    }

    /// Becomes true when the server stops.
    pub(crate) fn stopping(&self) -> watch::Receiver<bool> {
        self.stopping.clone()
    }

    fn is_stopping(&self) -> bool {
        *self.stopping.borrow()
    }
}
