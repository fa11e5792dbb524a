//! `/mcp` of the node: the same tools over HTTP.
//!
//! ```text
//!   HTTP API (host, limits, token) ──▶ rmcp (revisions, sessions, streams) ──▶ tools ──▶ member
//!                                                                                         │ SDK, the caller's token
//!   HTTP API of the same node  ◀──────────────────── loopback ────────────────────────────┘
//! ```
//!
//! **Tools call the node over loopback**, with the token of their caller.
//! So tools are written once and rights are checked in one place. When a call is cancelled, its inner connection closes and the node withdraws the waiting request.
//! This costs about 0.1 ms per call, little next to a flush.
//!
//! **A broken connection** cancels the call when there are no sessions (since 2026-07-28).
//! In a session only `notifications/cancelled` or the end of the session cancels it: the call continues, and the client gets the response with `Last-Event-ID` (see `calls`).
//!
//! **A protocol session has one owner**: the token and space that opened it. All others get 404. rmcp does not check this.
//!
//! **There is no heartbeat over HTTP.** A session lives for five minutes after its last call.

mod calls;
mod members;

use crate::member::Boxed;
use crate::server::Server;
use crate::tools::Group;
use crate::{exact, locked};
use bytes::Bytes;
use calls::{Call, Calls};
use http_body_util::combinators::BoxBody;
use http_body_util::{BodyExt, Full};
use hyper::body::{Frame, SizeHint};
use hyper::header::CONTENT_TYPE;
use hyper::http::request::Parts;
use hyper::{Method, Request, Response, StatusCode};
use rmcp::ServerHandler;
use rmcp::transport::streamable_http_server::session::local::LocalSessionManager;
use rmcp::transport::streamable_http_server::{StreamableHttpServerConfig, StreamableHttpService};
use std::collections::HashMap;
use std::convert::Infallible;
use std::hash::Hash;
use std::io;
use std::path::Path;
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll};
use std::time::{Duration, Instant};
use tokio_util::sync::{CancellationToken, DropGuard};

/// How long a session lives after its last call. Models may think for a while, and a client that is gone cannot be detected.
pub const TTL: Duration = Duration::from_secs(300);
/// Limit for each of members, SDK clients and protocol sessions.
const KEPT_MAX: usize = 8_192;
/// The header with the protocol session.
const SESSION: &str = "mcp-session-id";
/// The header with which a client resumes a stream.
const LAST: &str = "last-event-id";

/// The caller, as its request names it.
#[derive(Clone, Debug)]
pub struct Bearer {
    /// The bearer token; the HTTP API has checked it.
    pub token: String,
    /// The space: `?space=`.
    pub space: String,
    /// The agent's name or handle, from the header or `?as=`.
    pub agent: Option<String>,
    /// The queue of `next_work`: `?queue=`.
    pub queue: String,
    /// Groups of tools: `?tools=`.
    pub groups: Vec<Group>,
}

/// The path `/mcp`.
#[derive(Clone)]
pub struct Mcp {
    service: StreamableHttpService<Server, LocalSessionManager>,
    /// The owner of each protocol session, and when it was last used.
    owners: Arc<Mutex<HashMap<String, (Owner, Instant)>>>,
    /// Responses of sessions, for clients whose connection broke.
    calls: Arc<Calls>,
    stop: CancellationToken,
}

/// The response to a request.
type Answer = Response<BoxBody<Bytes, Infallible>>;

/// The BLAKE3 hash of the token, and the space, that opened a protocol session.
type Owner = (blake3::Hash, String);

impl std::fmt::Debug for Mcp {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Mcp").finish_non_exhaustive()
    }
}

impl Mcp {
    /// Creates the server for the node with this data directory; its address must already be written there.
    pub fn new(data: &Path, body_max_bytes: usize) -> Mcp {
        let stop = CancellationToken::new();
        let service = transport(members::servers(data), body_max_bytes, stop.clone());
        Mcp { service, owners: Arc::default(), calls: Arc::default(), stop }
    }

    /// Handles a request whose body has been read.
    ///
    /// For all but its owner, a protocol session does not exist.
    pub fn answer(&self, caller: Bearer, parts: Parts, body: Bytes) -> Boxed<'_, Answer> {
        // Boxed, so that the node's crate does not compile the protocol again.
        Box::pin(self.respond(caller, parts, body))
    }

    async fn respond(&self, caller: Bearer, mut parts: Parts, mut body: Bytes) -> Answer {
        let owner: Owner = (blake3::hash(caller.token.as_bytes()), caller.space.clone());
        let session = parts.headers.get(SESSION).map(|id| id.to_str().unwrap_or_default().to_owned());
        if session.as_ref().is_some_and(|id| !self.owns(&owner, id)) {
            return refusal(StatusCode::NOT_FOUND, "Not Found: no such session; open one with initialize");
        }
        let last = parts.headers.get(LAST).filter(|_| parts.method == Method::GET);
        if let (Some(session), Some(Ok(last))) = (&session, last.map(|last| last.to_str()))
            && let Some(resumed) = self.calls.resume(session, last)
        {
            return resumed;
        }
        let (asks, ends) = (parts.method == Method::POST, parts.method == Method::DELETE);
        parts.extensions.insert(caller);
        // Lives until the response was sent or its connection closed.
        let answered = CancellationToken::new();
        parts.extensions.insert(Answered(answered.clone()));
        let answered = answered.drop_guard();
        let call = Arc::new(Call::default());
        if session.is_some() {
            parts.extensions.insert(call.clone());
        }
        body = exact::mark(&body).into_owned().into();
        if exact::is_too_large(&body) {
            let why =
                "Payload Too Large: the message has too many items outside of payloads; send fewer at once";
            return refusal(StatusCode::PAYLOAD_TOO_LARGE, why);
        }
        let response = self.service.handle(Request::from_parts(parts, Full::new(body))).await;
        match session {
            Some(id) if ends && response.status().is_success() => {
                locked(&self.owners).remove(&id);
                self.calls.end(&id);
            }
            Some(id) if asks && is_stream(&response) => return self.calls.keep(id, call, answered, response),
            Some(_) => {}
            None => {
                if let Some(id) = response.headers().get(SESSION).and_then(|id| id.to_str().ok()) {
                    let _ = cached(&mut locked(&self.owners), id.to_owned(), || Ok::<_, Infallible>(owner));
                }
            }
        }
        response.map(|body| AnswerBody { body, _answered: answered }.boxed())
    }

    /// Whether this owner opened the session; if so, marks it as used.
    fn owns(&self, owner: &Owner, session: &str) -> bool {
        match locked(&self.owners).get_mut(session) {
            Some((began, used)) if began == owner => {
                *used = Instant::now();
                true
            }
            _ => false,
        }
    }

    /// Ends all streams and sessions.
    pub fn stop(&self) {
        self.stop.cancel();
    }
}

/// Cancelled when the response was sent or its connection closed.
#[derive(Clone)]
struct Answered(CancellationToken);

/// The body of a response; cancels `Answered` when it is dropped.
struct AnswerBody {
    body: BoxBody<Bytes, Infallible>,
    _answered: DropGuard,
}

impl hyper::body::Body for AnswerBody {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
        Pin::new(&mut self.body).poll_frame(cx)
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

fn is_stream<B>(response: &Response<B>) -> bool {
    response.headers().get(CONTENT_TYPE).is_some_and(|kind| kind.as_bytes().starts_with(b"text/event-stream"))
}

fn refusal(status: StatusCode, text: &'static str) -> Answer {
    let mut response = Response::new(Full::from(text).boxed());
    *response.status_mut() = status;
    response
}

/// The protocol over HTTP, with sessions for the revisions that have them.
pub fn transport<S: ServerHandler>(
    server: impl Fn() -> io::Result<S> + Send + Sync + 'static,
    body_max_bytes: usize,
    stop: CancellationToken,
) -> StreamableHttpService<S, LocalSessionManager> {
    let config = StreamableHttpServerConfig::default()
        .with_json_response(true)
        // The HTTP API has already checked Host and Origin.
        .disable_allowed_hosts()
        .with_max_request_body_bytes(body_max_bytes)
        .with_cancellation_token(stop);
    let mut sessions = LocalSessionManager::default();
    sessions.session_config.keep_alive = Some(TTL * 2);
    StreamableHttpService::new(server, Arc::new(sessions), config)
}

/// Returns the value of a key, or creates it; entries that were unused for twice the life of a session are dropped when the map is full.
fn cached<K: Hash + Eq, V: Clone, E>(
    kept: &mut HashMap<K, (V, Instant)>,
    key: K,
    make: impl FnOnce() -> Result<V, E>,
) -> Result<V, E> {
    let now = Instant::now();
    if let Some((value, used)) = kept.get_mut(&key) {
        *used = now;
        return Ok(value.clone());
    }
    let value = make()?;
    if kept.len() >= KEPT_MAX {
        kept.retain(|_, (_, used)| now.duration_since(*used) < TTL * 2);
    }
    // If it is still full, the value is not kept. The only cost is that mail may be delivered twice.
    if kept.len() < KEPT_MAX {
        kept.insert(key, (value.clone(), now));
    }
    Ok(value)
}

#[doc(hidden)]
pub use Bearer as Caller;
