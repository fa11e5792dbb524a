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
//! These paths need no credential: `/`, `/healthz`, `/readyz`, `/openapi.json`, the files of the console, and `/metrics` from this machine.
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

pub(crate) mod admin;
pub(crate) mod answer;
mod blob;
pub(crate) mod caller;
pub(crate) mod connection;
mod first;
mod mcp;
pub(crate) mod members;
pub(crate) mod openapi;
pub(crate) mod options;
pub(crate) mod routes;
pub(crate) mod streams;
pub(crate) mod wire;

pub use crate::console::{LINK_MS, Sessions};
pub use crate::redis;
pub use openapi::document as openapi;
pub use options::{Limits, Options, Tls};
pub use synod_node::support::address::reachable;

use self::admin::audit;
use self::admin::metrics::Counts;
use self::connection::accept::Port;
use self::connection::guard::Names;
use self::connection::pace::{Paces, Phase};
use self::connection::{cors, tls};
use self::members::relay;
use std::future::Future;
use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;
use synod_node::cluster::{Upkeep, parts};
use synod_node::node::Node;
use synod_node::support::task::{blocking, spawn};
use tokio::net::{TcpListener, TcpSocket};
use tokio::sync::{Semaphore, watch};

/// The accept backlog: a thousand agents may connect at once.
const BACKLOG: u32 = 4096;

/// Queries of past state that run at once: each folds the log from a checkpoint on.
const PAST_MAX: usize = 2;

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
    /// Memory for large bodies, in KiB.
    pub(crate) bodies: Arc<Semaphore>,
    /// One permit per running query of past state.
    pub(crate) past: Semaphore,
    /// The same for the console's searches of the event log.
    pub(crate) searches: Arc<Semaphore>,
    pub(crate) sessions: Arc<Sessions>,
    /// The MCP server at `/mcp`.
    pub(crate) mcp: synod_mcp::http::Mcp,
    /// Replies on their way to clients of other members.
    pub(crate) relayed: Arc<relay::Relayed>,
    pub(crate) redis: redis::Shared,
    /// Connections may be served on the threads of loops.
    pub(crate) uses_loops: bool,
    /// `None`: connections are not encrypted.
    pub(crate) tls: Option<tls::TlsServer>,
    pub(crate) stopping: watch::Receiver<bool>,
}

/// Serves until `shutdown` resolves and running requests have been answered.
///
/// Calls `bound` once with the bound address; `DIR/node.json` is written by then.
/// Fails if the address cannot be bound, or is reachable from other machines without permission in the options.
pub async fn serve(
    node: Arc<Node>,
    options: Options,
    bound: impl FnOnce(SocketAddr),
    shutdown: impl Future<Output = ()>,
) -> io::Result<()> {
    open(node, options, Box::new(bound), Box::pin(shutdown)).await
}

type Later<'a, T> = Pin<Box<dyn Future<Output = T> + 'a>>;

/// Boxed, so that the server is compiled in this crate and not again in the caller's.
fn open<'a>(
    node: Arc<Node>,
    options: Options,
    bound: Box<dyn FnOnce(SocketAddr) + 'a>,
    shutdown: Later<'a, ()>,
) -> Later<'a, io::Result<()>> {
    Box::pin(run(node, options, bound, shutdown))
}

async fn run(
    node: Arc<Node>,
    mut options: Options,
    bound: Box<dyn FnOnce(SocketAddr) + '_>,
    shutdown: Later<'_, ()>,
) -> io::Result<()> {
    let origins = options.check()?;
    options.limits = options.limits.within(|nth, least| node.part_of_memory(nth, least));
    let connections_max = options.limits.connections_max.min(files_allowed(node.spaces().len()));
    let tls = options.tls.map(tls::TlsServer::new).transpose()?;
    let listener = listen(options.addr, &any_port("--http"))?;
    let redis = options
        .redis
        .map(|(addr, space)| io::Result::Ok((listen(addr, &any_port("--redis"))?, space)))
        .transpose()?;
    let redis_addr = redis.as_ref().map(|(listener, _)| listener.local_addr()).transpose()?;
    // A member of a cluster must not begin a space that the others may have.
    if let Some((_, space)) = redis.as_ref().filter(|_| node.cluster().is_none()) {
        node.create(space).map_err(|error| io::Error::new(io::ErrorKind::InvalidInput, error))?;
    }
    let addr = listener.local_addr()?;
    let scheme = if tls.is_some() { "https" } else { "http" };
    let base = format!("{scheme}://{}", reachable(addr));
    if let Some(addr) = redis_addr {
        node.announce_redis(format!("redis{}://{}", if tls.is_some() { "s" } else { "" }, reachable(addr)));
    }
    node.announce(&base, tls.as_ref().map(tls::TlsServer::fingerprint).as_deref())?;
    let (stop, stopping) = watch::channel(false);
    let server = Arc::new(Server {
        names: Names::new(addr, &options.hosts),
        origins,
        paces: Paces::new(options.limits.clone()),
        counts: Counts::default(),
        audit: audit::Audit::new(node.data()),
        room: Arc::new(Semaphore::new(connections_max)),
        bodies: Arc::new(Semaphore::new(options.limits.bodies_max_bytes >> 10)),
        past: Semaphore::new(PAST_MAX),
        searches: Arc::new(Semaphore::new(PAST_MAX)),
        sessions: Arc::new(Sessions::of(node.data())),
        mcp: synod_mcp::http::Mcp::new(node.data(), options.limits.body_max_bytes),
        relayed: Arc::default(),
        redis: redis::Shared::default(),
        uses_loops: !options.io_threads,
        tls,
        limits: options.limits,
        stopping,
        node,
    });
    if let Some(cluster) = server.node.cluster().cloned() {
        let addresses = cluster.identity.addresses();
        let addr = blocking(move || addresses.listener()).await.ok_or(io::ErrorKind::Other)??;
        let listener = listen(addr, "this is the port for members: give it another --address or --listen")?;
        let room = Arc::new(Semaphore::new(MEMBERS_MAX));
        let port = Port::Members(cluster.peers.acceptor()?, room, tokio::runtime::Handle::current());
        let (server, mut stopping) = (server.clone(), server.stopping());
        let listener = listener.into_std()?;
        // On the threads of the engines, so that messages change threads less often.
        cluster.spawn(async move {
            let Ok(listener) = TcpListener::from_std(listener) else { return };
            let stopped = Box::pin(async move { drop(stopping.wait_for(|stopping| *stopping).await) });
            server.accept(&listener, &port, stopped).await;
        });
        cluster.serve();
    }
    let sweep = spawn(server.paces.clone().sweep());
    let renew = spawn(server.clone().renew(base));
    let compare = spawn(server.clone().compare());
    let repair = spawn(parts::repair(server.node.clone()));
    let upkeep = Upkeep::of(&server.node).map(|upkeep| spawn(upkeep.run()));
    bound(addr);
    // While the ports are open, so that the other members can go on at once.
    let shutdown = Box::pin(async {
        shutdown.await;
        if let Some(cluster) = server.node.cluster() {
            cluster.hand_over().await;
        }
    });
    let others = async {
        match redis {
            Some((listener, space)) => {
                server.accept(&listener, &Port::Redis(space.into()), std::future::pending()).await
            }
            None => std::future::pending().await,
        }
    };
    tokio::select! {
        () = server.accept(&listener, &Port::Http, shutdown) => {}
        () = others => {}
    }
    drop(listener);
    let _ = stop.send(true);
    let tasks: Vec<_> = [renew, compare, repair].into_iter().chain(upkeep).collect();
    tasks.iter().for_each(|task| task.abort());
    server.mcp.stop();
    server.drain(connections_max).await;
    sweep.abort();
    // A task holds the node until it has ended.
    futures_util::future::join_all(tasks).await;
    Ok(())
}

/// The most connections of other members.
const MEMBERS_MAX: usize = 4_096;

impl Server {
    /// Closes idle connections at once, and the others when they have been answered or `stop_ms` has passed.
    async fn drain(&self, connections_max: usize) {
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
    fn stopping(&self) -> watch::Receiver<bool> {
        self.stopping.clone()
    }

    fn is_stopping(&self) -> bool {
        *self.stopping.borrow()
    }
}

/// What to do if the port of this option cannot be opened.
fn any_port(option: &str) -> String {
    format!("choose another address with {option}, or `{option} 127.0.0.1:0` for any free port")
}

fn listen(addr: SocketAddr, advice: &str) -> io::Result<TcpListener> {
    let socket = if addr.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    // A restarted node can bind its port while old connections are closing.
    socket.set_reuseaddr(true)?;
    // Connections inherit it: those without a time limit end when their client's machine is gone.
    socket.set_keepalive(true)?;
    let said = |error: io::Error| {
        io::Error::new(error.kind(), format!("cannot listen on {addr}: {error}; {advice}"))
    };
    socket.bind(addr).map_err(said)?;
    socket.listen(BACKLOG).map_err(said)
}

/// The possible number of connections, next to the files of so many spaces.
fn files_allowed(spaces: usize) -> usize {
    // Reserve some for the logs, the event logs and the checkpoints.
    synod_node::support::files::raise_limit()
        .saturating_sub(120 + 8 * spaces)
        .clamp(16, Semaphore::MAX_PERMITS >> 3)
}
