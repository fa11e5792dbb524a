//! Opens the ports of a node, and serves them until it stops.

use crate::http::admin::audit;
use crate::http::admin::metrics::Counts;
use crate::http::connection::accept::{Port, listen};
use crate::http::connection::guard::Names;
use crate::http::connection::pace::Paces;
use crate::http::connection::tls;
use crate::http::{Options, Server, Sessions, reachable};
use std::future::Future;
use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use synod_node::node::Node;
use synod_node::support::task::spawn;
use tokio::sync::Semaphore;
use tokio::sync::watch;

/// Queries of past state that run at once: each folds the log from a checkpoint on.
const PAST_MAX: usize = 2;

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
    let connections_max = options
        .limits
        .connections_max
        .min(node.files_for_connections().clamp(16, Semaphore::MAX_PERMITS >> 3));
    let tls = options.tls.map(tls::TlsServer::new).transpose()?;
    let listener = listen(options.addr, &any_port("--http"))?;
    let redis = options
        .redis
        .map(|(addr, space)| io::Result::Ok((listen(addr, &any_port("--redis"))?, space)))
        .transpose()?;
    let redis_addr = redis.as_ref().map(|(listener, _)| listener.local_addr()).transpose()?;
    // A member of a cluster must not begin a space that the others may have.
    if let Some((_, space)) = redis.as_ref().filter(|_| !node.is_member()) {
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
        pools: crate::http::shares::Pools::new(&options.limits, connections_max, PAST_MAX),
        searches: Arc::new(Semaphore::new(PAST_MAX)),
        sessions: Arc::new(Sessions::of(node.data())),
        mcp: synod_mcp::http::Mcp::new(node.data(), options.limits.body_max_bytes),
        agents: synod_a2a::Agents::new(node.data()),
        relayed: Arc::default(),
        batches: Default::default(),
        tables: Default::default(),
        redis: Box::new(crate::redis::Shared::default()),
        uses_loops: !options.io_threads,
        tls,
        limits: options.limits,
        stopping,
        node,
    });
    let mut tasks = server.serve_members().await?;
    let sweep = spawn(server.paces.clone().sweep());
    tasks.push(spawn(server.clone().renew(base)));
    bound(addr);
    // While the ports are open, so that the other members can go on at once.
    let shutdown = Box::pin(async {
        shutdown.await;
        server.hand_over().await;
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
    tasks.iter().for_each(|task| task.abort());
    server.mcp.stop();
    server.drain(connections_max).await;
    sweep.abort();
    // A task holds the node until it has ended.
    futures_util::future::join_all(tasks).await;
    Ok(())
}

/// What to do if the port of this option cannot be opened.
fn any_port(option: &str) -> String {
    format!("choose another address with {option}, or `{option} 127.0.0.1:0` for any free port")
}
