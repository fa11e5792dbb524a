//! Time limits of connections, enforced without a timer per request.
//!
//! hyper's own header timeout starts a timer for every request, and closes idle connections after the same time as slow ones.
//! Here each connection stores what it is doing and since which tick. A periodic sweep checks all connections and closes those that exceed a limit.
//!
//! ```text
//!   idle ──first byte──▶ head ──complete──▶ body ──complete──▶ busy ──reply──▶ leaving ──▶ idle
//!    120 s                10 s               60 s              (may wait)
//! ```
//!
//! A client that does not read its response is disconnected as well, in every phase.
//! The socket also reports when a response has been sent: only then does the caller hold what the response grants (see [`Settled::written`]).

use crate::http::members::batches::Ticket;
use crate::http::members::relay::{Passed, Relayed};
use crate::http::options::Limits;
use crate::http::shares::{Held, Party};
use bytes::BytesMut;
use hyper::header::HeaderValue;
use std::io::{self, IoSlice};
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex, OnceLock, Weak};
use std::task::{Context, Poll, ready};
use std::time::Duration;
use synod_node::node::Settled;
use synod_node::support::mutex::locked;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;
use tokio::task::AbortHandle;

/// How long a client may continue to send after the last response. Closing a connection with unread bytes would reset it and lose the response.
const LINGER_MS: u64 = 1_000;

/// The phase of a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u64)]
pub enum Phase {
    /// Between requests.
    Idle = 0,
    /// A part of the request's headers was received.
    Head = 1,
    /// The headers were received, the body is being received.
    Body = 2,
    /// The request is being processed, or events are being sent.
    Busy = 3,
    /// The response was passed to hyper; after it has been sent, the connection is idle.
    Leaving = 4,
    /// Nothing more will be sent. Received bytes are discarded, so that the client can read the last response.
    Closing = 5,
    /// A connection to the Redis port between commands, or in one that blocks: there is no time limit.
    Open = 6,
}

/// The interval of the sweep in milliseconds: a quarter of the shortest limit.
fn tick_ms(limits: &Limits) -> u64 {
    let shortest =
        [limits.head_timeout_ms, limits.body_timeout_ms, limits.idle_timeout_ms, limits.write_timeout_ms];
    (shortest.into_iter().min().unwrap_or(1_000) / 4).clamp(10, 1_000)
}

/// The phase of a connection and when it began.
#[derive(Debug)]
pub struct Pace {
    clock: Arc<AtomicU64>,
    /// Tick and phase: `tick << 3 | phase`.
    doing: AtomicU64,
    /// The tick, plus one, since which the client has not read; zero if it reads.
    stalled: AtomicU64,
    /// Used to close the connection.
    task: OnceLock<AbortHandle>,
    /// What to confirm when the responses have been sent, in order.
    leaving: Mutex<Vec<Leaving>>,
    any_leaving: AtomicBool,
    /// The current request was passed on by another member of the cluster, under this number.
    relayed: Mutex<Option<(Arc<Relayed>, HeaderValue)>>,
    /// Whether it keeps its place when there are too many: it has shown a token that is not that of a caller.
    is_kept: AtomicBool,
    /// The caller whose request it serves, and the part of that caller's share.
    caller: Mutex<Option<(Party, Held)>>,
    has_caller: AtomicBool,
}

/// What to confirm when a response has been sent.
#[derive(Debug)]
pub enum Leaving {
    Settled(Settled),
    Passed(Passed),
    Ticket(Ticket),
    /// The memory of a large answer.
    Memory(Held),
}

impl Pace {
    /// Sets the phase of the connection.
    pub fn enter(&self, phase: Phase) {
        self.doing.store(self.clock.load(Relaxed) << 3 | phase as u64, Relaxed);
    }

    /// Sets the task of the connection, which is needed to close it.
    pub fn started(&self, task: AbortHandle) {
        let _ = self.task.set(task);
    }

    /// Closes the connection.
    pub fn end(&self) {
        if let Some(task) = self.task.get() {
            task.abort();
        }
    }

    /// Keeps the connection open when others need room.
    pub fn keep(&self) {
        self.is_kept.store(true, Relaxed);
    }

    /// Counts the connection for a caller until the response has been sent; or no longer.
    pub fn serves(&self, caller: Option<(Party, Held)>) {
        if caller.is_some() || self.has_caller.load(Relaxed) {
            self.has_caller.store(caller.is_some(), Relaxed);
            *locked(&self.caller) = caller;
        }
    }

    /// Whose request it serves.
    pub fn party(&self) -> Party {
        locked(&self.caller).as_ref()?.0.clone()
    }

    fn phase_is(&self, phase: Phase) -> bool {
        self.doing.load(Relaxed) & 7 == phase as u64
    }

    /// Another member of the cluster passed on the current request, under this number.
    pub fn relays(&self, relayed: Arc<Relayed>, number: HeaderValue) {
        *locked(&self.relayed) = Some((relayed, number));
    }

    /// Where to remember the response to a request that was passed on, and its number.
    pub fn relayed(&self) -> Option<(Arc<Relayed>, HeaderValue)> {
        locked(&self.relayed).take()
    }

    /// Registers a response passed to hyper; it counts as sent after the next flush of the socket.
    pub fn leaves(&self, leaving: Leaving) {
        locked(&self.leaving).push(leaving);
        self.any_leaving.store(true, Relaxed);
    }

    fn flushed(&self) {
        if self.phase_is(Phase::Leaving) {
            self.enter(Phase::Idle);
            self.serves(None);
        }
        if self.any_leaving.swap(false, Relaxed) {
            for leaving in locked(&self.leaving).drain(..) {
                match leaving {
                    Leaving::Settled(mut settled) => settled.written(),
                    Leaving::Passed(mut passed) => passed.is_sent = true,
                    Leaving::Ticket(ticket) => ticket.delivered(),
                    Leaving::Memory(held) => drop(held),
                }
            }
        }
    }

    fn wrote<T>(&self, poll: Poll<io::Result<T>>) -> Poll<io::Result<T>> {
        if poll.is_ready() {
            if self.stalled.load(Relaxed) != 0 {
                self.stalled.store(0, Relaxed);
            }
        } else if self.stalled.load(Relaxed) == 0 {
            self.stalled.store(self.clock.load(Relaxed) + 1, Relaxed);
        }
        poll
    }

    /// Whether the connection exceeds a limit at this tick.
    fn is_too_slow(&self, now: u64, tick_ms: u64, limits: &Limits) -> bool {
        let late = |since: u64, ms: u64| now.saturating_sub(since) * tick_ms > ms;
        let stalled = self.stalled.load(Relaxed);
        let doing = self.doing.load(Relaxed);
        let limit = match doing & 7 {
            0 => limits.idle_timeout_ms,
            1 => limits.head_timeout_ms,
            2 => limits.body_timeout_ms,
            5 => LINGER_MS,
            _ => u64::MAX,
        };
        (stalled > 0 && late(stalled - 1, limits.write_timeout_ms)) || late(doing >> 3, limit)
    }
}

/// All connections, with their common clock.
#[derive(Debug)]
pub struct Paces {
    clock: Arc<AtomicU64>,
    all: Mutex<Vec<Weak<Pace>>>,
    limits: Limits,
}

impl Paces {
    /// An empty set.
    pub fn new(limits: Limits) -> Arc<Self> {
        Arc::new(Paces { clock: Arc::default(), all: Mutex::default(), limits })
    }

    /// Adds a connection in the idle phase.
    pub fn open(&self) -> Arc<Pace> {
        let pace = Arc::new(Pace {
            clock: self.clock.clone(),
            doing: AtomicU64::new(0),
            stalled: AtomicU64::new(0),
            task: OnceLock::new(),
            leaving: Mutex::default(),
            any_leaving: AtomicBool::new(false),
            relayed: Mutex::default(),
            is_kept: AtomicBool::new(false),
            caller: Mutex::default(),
            has_caller: AtomicBool::new(false),
        });
        pace.enter(Phase::Idle);
        locked(&self.all).push(Arc::downgrade(&pace));
        pace
    }

    /// The number of open connections.
    pub fn open_now(&self) -> usize {
        locked(&self.all).iter().filter(|pace| pace.strong_count() > 0).count()
    }

    /// Closes the oldest connection that has no token, or is an idle one of a caller. False if there is none.
    pub fn make_room(&self) -> bool {
        let is_spare = |pace: &Arc<Pace>| !pace.is_kept.load(Relaxed) && !pace.has_caller.load(Relaxed);
        let Some(oldest) = locked(&self.all).iter().filter_map(Weak::upgrade).find(is_spare) else {
            return false;
        };
        // Its task may need a moment to end.
        oldest.keep();
        oldest.end();
        true
    }

    /// Closes every connection.
    pub fn end_all(&self) {
        self.end_where(|_| true);
    }

    /// Closes every connection in one of these phases.
    pub fn end_all_in(&self, phases: &[Phase]) {
        self.end_where(|pace| phases.iter().any(|phase| pace.phase_is(*phase)));
    }

    fn end_where(&self, ends: impl Fn(&Pace) -> bool) {
        let all = locked(&self.all);
        all.iter().filter_map(Weak::upgrade).filter(|pace| ends(pace)).for_each(|pace| pace.end());
    }

    /// Counts ticks and closes connections that exceed a limit. Never returns.
    pub async fn sweep(self: Arc<Self>) {
        let tick_ms = tick_ms(&self.limits);
        let mut ticks = tokio::time::interval(Duration::from_millis(tick_ms));
        ticks.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
        loop {
            ticks.tick().await;
            let now = self.clock.fetch_add(1, Relaxed) + 1;
            locked(&self.all).retain(|pace| {
                pace.upgrade().is_some_and(|pace| {
                    if pace.is_too_slow(now, tick_ms, &self.limits) {
                        pace.end();
                    }
                    true
                })
            });
        }
    }
}

/// A socket that updates its [`Pace`].
#[derive(Debug)]
pub struct Paced {
    socket: TcpStream,
    pace: Arc<Pace>,
    shut: bool,
    /// Bytes that were read before the connection moved here.
    unread: BytesMut,
}

impl Paced {
    /// Wraps a socket.
    pub fn new(socket: TcpStream, pace: Arc<Pace>) -> Self {
        Paced { socket, pace, shut: false, unread: BytesMut::new() }
    }

    /// Makes these bytes the next ones to be read.
    pub fn after(self, unread: BytesMut) -> Self {
        Paced { unread, ..self }
    }

    /// The socket, for another runtime.
    pub fn into_std(self) -> io::Result<std::net::TcpStream> {
        self.socket.into_std()
    }
}

impl AsyncRead for Paced {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let before = buf.filled().len();
        let poll = match self.unread.len().min(buf.remaining()) {
            0 => Pin::new(&mut self.socket).poll_read(cx, buf),
            length => {
                buf.put_slice(&self.unread.split_to(length));
                Poll::Ready(Ok(()))
            }
        };
        if buf.filled().len() > before && self.pace.phase_is(Phase::Idle) {
            self.pace.enter(Phase::Head);
        }
        poll
    }
}

impl AsyncWrite for Paced {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        let poll = Pin::new(&mut self.socket).poll_write(cx, bytes);
        self.pace.wrote(poll)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        pieces: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let poll = Pin::new(&mut self.socket).poll_write_vectored(cx, pieces);
        self.pace.wrote(poll)
    }

    fn is_write_vectored(&self) -> bool {
        self.socket.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let poll = Pin::new(&mut self.socket).poll_flush(cx);
        if let Poll::Ready(Ok(())) = poll {
            self.pace.flushed();
        }
        poll
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        if !self.shut {
            ready!(Pin::new(&mut self.socket).poll_shutdown(cx))?;
            self.shut = true;
            self.pace.enter(Phase::Closing);
        }
        let mut scratch = [0; 4096];
        loop {
            let mut rest = ReadBuf::new(&mut scratch);
            let read = ready!(Pin::new(&mut self.socket).poll_read(cx, &mut rest));
            if read.is_err() || rest.filled().is_empty() {
                return Poll::Ready(Ok(()));
            }
        }
    }
}
