//! Accepts connections, and chooses the thread and the protocol for each.
//!
//! | connection | thread |
//! |---|---|
//! | Redis | the loop of its space |
//! | HTTP without TLS, to a single node with one loop | that loop, once the connection is busy and until its first request that is not plain |
//! | other HTTP, also plain requests to a member of a cluster, and everything with `io_threads` | those of the server |
//! | messages of another member | those of the cluster, which do nothing else: no request delays a heartbeat |
//! | requests that another member passes on | those of the server |

use super::pace::{Pace, Paced, Phase};
use super::plain::Left;
use crate::http::members::peer::Via;
use crate::http::wire::problem;
use crate::http::{Server, answer};
use bytes::BytesMut;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;
use synod_node::support::line::{Line, line};
use synod_node::support::task::{Work, spawn};
use tokio::io::AsyncWriteExt;
use tokio::net::TcpSocket;
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::Handle;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio_rustls::TlsAcceptor;

/// How many excess connections get an error at the same time; further ones are closed at once.
const TURNED_AWAY_MAX: usize = 64;

/// The accept backlog: a thousand agents may connect at once.
const BACKLOG: u32 = 4096;

/// What a listener is for.
pub(crate) enum Port {
    Http,
    /// The Redis protocol, for this space.
    Redis(Arc<str>),
    /// Other members of the cluster. They have their own permits, so that clients cannot shut them out. With the runtime of the server.
    Members(TlsAcceptor, Arc<Semaphore>, Handle),
}

/// An accepted connection that no runtime has yet. It counts until its permit is dropped.
struct Accepted {
    socket: std::net::TcpStream,
    peer: SocketAddr,
    permit: Arc<OwnedSemaphorePermit>,
}

impl Server {
    pub(crate) async fn accept(
        self: &Arc<Self>,
        listener: &TcpListener,
        port: &Port,
        mut shutdown: impl Future<Output = ()> + Unpin,
    ) {
        let turned_away = Arc::new(Semaphore::new(TURNED_AWAY_MAX));
        loop {
            let accepted = tokio::select! {
                () = &mut shutdown => return,
                accepted = listener.accept() => accepted,
            };
            // No file descriptors left, or the client has disconnected: continue with others.
            let Ok((socket, peer)) = accepted else {
                tokio::time::sleep(Duration::from_millis(20)).await;
                continue;
            };
            let Some(permit) = self.permit(port).await else {
                self.counts.turned_away.fetch_add(1, Relaxed);
                // An error over TLS would cost a handshake, which is too expensive under overload.
                if let (None, Ok(permit)) = (&self.tls, turned_away.clone().try_acquire_owned()) {
                    spawn(turn_away(socket, matches!(port, Port::Redis(_)), permit));
                }
                continue;
            };
            // Otherwise the kernel delays a short reply that follows another.
            let _ = socket.set_nodelay(true);
            if let Ok(socket) = socket.into_std() {
                self.open(port, Accepted { socket, peer, permit: Arc::new(permit) });
            }
        }
    }

    /// A place for a new connection. It may be the owner's, so it displaces one that has shown no right to its own.
    async fn permit(&self, port: &Port) -> Option<OwnedSemaphorePermit> {
        if let Port::Members(_, own, _) = port {
            return own.clone().try_acquire_owned().ok();
        }
        match self.room.clone().try_acquire_owned() {
            Err(_) if self.paces.make_room() => {
                tokio::time::timeout(Duration::from_secs(1), self.room.clone().acquire_owned())
                    .await
                    .ok()?
                    .ok()
            }
            permit => permit.ok(),
        }
    }

    fn open(self: &Arc<Self>, port: &Port, accepted: Accepted) {
        let (here, peer) = (Handle::current(), accepted.peer);
        let takes_plain = self.uses_loops && self.tls.is_none();
        match (port, self.node.runtime(None).filter(|_| takes_plain)) {
            (Port::Members(acceptor, _, requests), _) => {
                let (acceptor, requests) = (acceptor.clone(), requests.clone());
                self.start(&here, accepted, move |server, socket, pace| {
                    pace.keep();
                    Box::pin(server.member(acceptor, requests, socket, peer, pace))
                });
            }
            (Port::Redis(space), _) => {
                let (handle, space) =
                    (self.node.handle(space).ok().filter(|_| self.uses_loops), space.clone());
                let runtime = handle.and_then(|handle| self.node.runtime(Some(&handle))).unwrap_or(&here);
                self.start(runtime, accepted, move |server, socket, pace| {
                    Box::pin(async move { server.redis.client(&server, socket, peer, &space, &pace).await })
                });
            }
            (Port::Http, None) => self.start_hyper(&here, accepted, BytesMut::new()),
            // A member must go on passing requests to others while its own disk hangs.
            (Port::Http, Some(_)) if self.node.is_member() => {
                self.start_plain(&here, None, here.clone(), accepted)
            }
            (Port::Http, Some(runtime)) => {
                self.start_plain(&here, Some(runtime.clone()), here.clone(), accepted)
            }
        }
    }

    /// Serves plain requests in a runtime. The connection moves to `busy` once it is busy, and to `others` for any other request.
    fn start_plain(
        self: &Arc<Self>,
        runtime: &Handle,
        busy: Option<Handle>,
        others: Handle,
        accepted: Accepted,
    ) {
        let (peer, permit) = (accepted.peer, accepted.permit.clone());
        self.start(runtime, accepted, move |server, socket, pace| {
            Box::pin(async move {
                let mut socket = Paced::new(socket, pace.clone());
                let Some(left) = server.serve_plain(&mut socket, peer, &pace, busy.is_some()).await else {
                    return;
                };
                let Ok(socket) = socket.into_std() else { return };
                let accepted = Accepted { socket, peer, permit };
                match left {
                    Left::Busy => {
                        server.start_plain(&busy.unwrap_or_else(Handle::current), None, others, accepted)
                    }
                    Left::Other(unread) => server.start_hyper(&others, accepted, unread),
                }
            })
        });
    }

    /// Serves a connection in a task of a runtime, under the time limits.
    fn start(
        self: &Arc<Self>,
        runtime: &Handle,
        accepted: Accepted,
        serve: impl FnOnce(Arc<Server>, TcpStream, Arc<Pace>) -> Work,
    ) {
        let (Accepted { socket, permit, .. }, pace, _within) = (accepted, self.paces.open(), runtime.enter());
        let Ok(socket) = TcpStream::from_std(socket) else { return };
        let served = serve(self.clone(), socket, pace.clone());
        let task = spawn(async move {
            // Dropped last: a server that stops waits for it, and then expects to have the only reference to the node.
            let _permit = permit;
            served.await;
        });
        pace.started(task.abort_handle());
    }

    fn start_hyper(self: &Arc<Self>, runtime: &Handle, accepted: Accepted, unread: BytesMut) {
        let peer = accepted.peer;
        self.start(runtime, accepted, move |server, socket, pace| {
            Box::pin(async move {
                let paced = |socket| Paced::new(socket, pace.clone()).after(unread);
                let line = match &server.tls {
                    None => line(paced(socket)),
                    Some(tls) => {
                        // A handshake has the same time limit as a request header, counted from the start of the connection.
                        pace.enter(Phase::Head);
                        let Some(stream) = tls.handshake(socket, peer, paced).await else { return };
                        pace.enter(Phase::Idle);
                        line(stream)
                    }
                };
                server.hyper(line, peer, Via::Public, pace).await;
            })
        });
    }

    pub(crate) async fn hyper(self: Arc<Self>, line: Line, peer: SocketAddr, via: Via, pace: Arc<Pace>) {
        let http = http1::Builder::new().max_buf_size(self.limits.head_max_bytes).clone();
        let service =
            service_fn(move |request| answer::exchange(self.clone(), pace.clone(), peer, via, request));
        // Errors here concern only the client: every request that reached the node has been answered or withdrawn.
        let _ = http.serve_connection(line, service).await;
    }
}

/// Answers that there are too many connections.
async fn turn_away(mut socket: TcpStream, is_redis: bool, _permit: OwnedSemaphorePermit) {
    if is_redis {
        return drop(socket.write_all(b"-ERR max number of clients reached\r\n").await);
    }
    let problem =
        problem::Problem::of("overloaded", "too many open connections; retry later, and reuse connections");
    problem::last_word(socket, problem.retry_after(1_000)).await;
}

/// Opens a port. `advice` says what to do if that fails.
pub(crate) fn listen(addr: SocketAddr, advice: &str) -> io::Result<TcpListener> {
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
