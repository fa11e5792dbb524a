//! Small, plain requests. Busy connections are served on the loop's own thread, so that no thread wakes another ([ADR 43](../../../../../docs/adr/0043-sockets-on-the-loop.md)).
//!
//! A connection begins here. At its first request that is anything else, it moves to hyper for good, with the bytes that were read.
//! So this module never refuses a request as HTTP: it takes only what it is sure of, and gives it to the same functions as hyper does.

use super::guard;
use super::pace::{Pace, Paced, Phase};
use crate::http::caller::Admitted;
use crate::http::routes::Route;
use crate::http::wire::from_wire::RequestOptions;
use crate::http::wire::problem::No;
use crate::http::wire::to_wire::Reply;
use crate::http::{Server, routes};
use bytes::{Buf, BytesMut};
use httparse::Header;
use hyper::header::{AUTHORIZATION, CONNECTION, HeaderMap, HeaderValue};
use hyper::{Method, Request, StatusCode};
use std::mem::MaybeUninit;
use std::net::SocketAddr;
use std::pin::pin;
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};
use synod_core::catalogue::Spec;
use synod_node::node::Handle;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

/// The most bytes of a head, and of a body. Decoding more would delay the loop.
const BYTES_MAX: usize = 8 << 10;
/// The size of the buffer of a connection.
const READ_BYTES: usize = 2 << 10;
/// The most headers.
const HEADERS_MAX: usize = 24;
/// Headers that change how a request is framed or who may send it.
static UNUSUAL: [&str; 7] =
    ["connection", "transfer-encoding", "content-encoding", "expect", "upgrade", "origin", "cookie"];
/// The content types of SDKs, and of `curl -d`.
const TYPES: [&[u8]; 2] = [b"application/json", b"application/x-www-form-urlencoded"];

/// A connection is busy with so many requests in this time. Others stay off the loop, so that they get answers while a flush hangs.
const BUSY: (u32, Duration) = (32, Duration::from_secs(1));

/// Why a connection goes on elsewhere.
pub(crate) enum Left {
    Busy,
    /// These bytes begin with a request that is not plain.
    Other(BytesMut),
}

/// What became of the bytes that were received.
enum Step {
    /// They end within the head, or within the body.
    Partial(Phase),
    /// A request of this length was answered.
    Answered(usize),
    /// The same, and the connection ends.
    Last,
    Other,
}

/// The head of a plain request.
struct Head<'b> {
    method: Method,
    target: &'b str,
    headers: &'b [Header<'b>],
    host: &'b [u8],
    authorization: &'b [u8],
    /// The length of the body.
    length: usize,
}

impl<'b> Head<'b> {
    fn of(request: &'b httparse::Request<'b, 'b>) -> Option<Head<'b>> {
        let method =
            [Method::POST, Method::GET].into_iter().find(|one| request.method == Some(one.as_str()))?;
        // The characters of a URL without a fragment.
        let is_safe = |byte: u8| matches!(byte, b'!' | b'$'..=b';' | b'=' | b'?'..=b'[' | b']' | b'_' | b'a'..=b'z' | b'~');
        let target = request.path.filter(|path| request.version == Some(1) && path.bytes().all(is_safe))?;
        let (mut host, mut authorization, mut length) = (None, None, None);
        for &Header { name, value } in &*request.headers {
            let is = |known: &str| name.eq_ignore_ascii_case(known);
            let is_usual = match () {
                () if is("host") => host.replace(value).is_none(),
                () if is("authorization") => authorization.replace(value).is_none(),
                () if is("content-length") => length.replace(value).is_none(),
                () if is("content-type") => TYPES.contains(&value),
                () => {
                    !UNUSUAL.iter().copied().any(is)
                        || is("connection") && value.eq_ignore_ascii_case(b"keep-alive")
                }
            };
            is_usual.then_some(())?;
        }
        let length = length.map_or(Some(0), decimal).filter(|length| *length <= BYTES_MAX)?;
        Some(Head {
            method,
            target,
            headers: request.headers,
            host: host?,
            authorization: authorization?,
            length,
        })
    }

    fn pairs(&self) -> impl Iterator<Item = (&'b str, &'b [u8])> + use<'b> {
        self.headers.iter().map(|header| (header.name, header.value))
    }
}

/// The value of 1 to 18 digits.
pub(crate) fn decimal(digits: &[u8]) -> Option<usize> {
    let add = |sum: usize, digit: &u8| digit.is_ascii_digit().then(|| sum * 10 + usize::from(digit - b'0'));
    (1..=18).contains(&digits.len()).then(|| digits.iter().try_fold(0, add))?
}

/// One connection.
struct Connection<'c> {
    server: &'c Server,
    socket: &'c mut Paced,
    peer: SocketAddr,
    pace: &'c Arc<Pace>,
    /// What the client has sent while it waited for an answer.
    ahead: BytesMut,
    output: Vec<u8>,
    date: Date,
    /// The last accepted `Host` and `Authorization`, with the hash of the token. Its rights are looked up each time.
    known: Option<(Vec<u8>, Vec<u8>, [u8; 32])>,
}

impl Server {
    /// Serves a connection. Returns why it goes on elsewhere; `None` if it has ended.
    pub(crate) async fn serve_plain(
        &self,
        socket: &mut Paced,
        peer: SocketAddr,
        pace: &Arc<Pace>,
        leaves_if_busy: bool,
    ) -> Option<Left> {
        let (mut input, ahead, output, date, known) = Default::default();
        let mut connection = Connection { server: self, socket, peer, pace, ahead, output, date, known };
        let (mut served, mut since, mut is_in_body) = (0, Instant::now(), false);
        loop {
            if BytesMut::is_empty(&input) {
                read(connection.socket, &mut input).await?;
            }
            match connection.step(&input).await? {
                Step::Other => return Some(Left::Other(input)),
                Step::Partial(phase) => {
                    // The time for a body counts from the end of the head.
                    if phase == Phase::Body && !std::mem::replace(&mut is_in_body, true) {
                        pace.enter(phase);
                    }
                    if read(connection.socket, &mut input).await.is_none() {
                        // hyper answers a body that ends early.
                        return is_in_body.then_some(Left::Other(input));
                    }
                    continue;
                }
                Step::Last => return connection.socket.shutdown().await.ok().and(None),
                Step::Answered(length) => input.advance(length),
            }
            is_in_body = false;
            if !connection.ahead.is_empty() {
                input.extend_from_slice(&std::mem::take(&mut connection.ahead));
            }
            if !input.is_empty() {
                pace.enter(Phase::Head);
            } else if leaves_if_busy {
                if since.elapsed() > BUSY.1 {
                    (served, since) = (0, Instant::now());
                }
                served += 1;
                if served >= BUSY.0 {
                    return Some(Left::Busy);
                }
            }
        }
    }
}

impl Connection<'_> {
    /// Answers the first request in these bytes; `None` if the client has left.
    async fn step(&mut self, input: &[u8]) -> Option<Step> {
        let (server, limits) = (self.server, &self.server.limits);
        let mut headers = [MaybeUninit::uninit(); HEADERS_MAX];
        let mut request = httparse::Request::new(&mut []);
        let start = match request.parse_with_uninit_headers(input, &mut headers) {
            Ok(httparse::Status::Partial) if input.len() < BYTES_MAX => {
                return Some(Step::Partial(Phase::Head));
            }
            Ok(httparse::Status::Complete(start)) if start <= BYTES_MAX.min(limits.head_max_bytes) => start,
            _ => return Some(Step::Other),
        };
        let is_small = |head: &Head<'_>| head.length <= limits.body_small_bytes().min(limits.body_max_bytes);
        let Some(head) = Head::of(&request).filter(is_small) else { return Some(Step::Other) };
        let (path, query) = head.target.split_once('?').unwrap_or((head.target, ""));
        let (Some((handle, spec)), Some(token)) = (self.route(&head.method, path), self.token(&head)) else {
            return Some(Step::Other);
        };
        let is_post = head.method == Method::POST;
        let mut caller = RequestOptions::of(head.pairs(), Some(query))
            .and_then(|options| Admitted::new(handle, &token, options));
        if let Ok(Err(no)) = caller.as_ref().map(|caller| caller.check(spec)) {
            caller = Err(no);
        }
        let Some(body) = input.get(start..start + head.length) else {
            // hyper answers other requests before it has read their body.
            return Some(if is_post && caller.is_ok() { Step::Partial(Phase::Body) } else { Step::Other });
        };
        self.pace.enter(Phase::Busy);
        let (socket, ahead) = (&mut *self.socket, &mut self.ahead);
        let answered = match caller {
            Ok(ref caller) => {
                // Pinned here, because `select!` would copy this large future.
                let answered = pin!(server.verb(caller, spec, if is_post { body } else { &[] }));
                tokio::select! {
                    biased;
                    answered = answered => answered,
                    () = hung_up(socket, ahead, input.len()) => return None,
                }
            }
            Err(no) => Err(no),
        };
        // A client that has left must not get a grant, even if the answer was ready first.
        if answered.as_ref().is_ok_and(Reply::grants) {
            tokio::select! {
                biased;
                () = hung_up(socket, ahead, input.len()) => return None,
                () = async {} => {}
            }
        }
        let closes = match answered {
            Ok(reply) => self.reply(reply),
            Err(no) => self.refuse(no, &head)?,
        };
        self.pace.enter(Phase::Leaving);
        self.socket.write_all(&self.output).await.ok()?;
        self.socket.flush().await.ok()?;
        self.output.clear();
        self.output.shrink_to(BYTES_MAX);
        Some(if closes { Step::Last } else { Step::Answered(start + head.length) })
    }

    /// The command or query at this path, in a space that exists.
    fn route(&self, method: &Method, path: &str) -> Option<(Handle, &'static Spec)> {
        let Ok(Route::Verb(space, spec)) = routes::find(method, path) else { return None };
        Some((self.server.node.handle(&space).ok()?, spec))
    }

    /// The hash of the token, if there is one and the host is known.
    fn token(&mut self, head: &Head<'_>) -> Option<[u8; 32]> {
        let is_known = |(host, authorization, _): &(Vec<u8>, Vec<u8>, _)| {
            host == head.host && authorization == head.authorization
        };
        if !self.known.as_ref().is_some_and(is_known) {
            str::from_utf8(head.host)
                .ok()
                .filter(|host| host.is_ascii() && self.server.names.accepts(host))?;
            let header = (AUTHORIZATION, HeaderValue::from_bytes(head.authorization).ok()?);
            let token = guard::token(&HeaderMap::from_iter([header])).ok()?;
            self.known = Some((head.host.into(), head.authorization.into(), token));
        }
        self.known.as_ref().map(|(.., token)| *token)
    }

    /// Writes what [`Reply::response`] makes. Returns whether the connection ends with it.
    fn reply(&mut self, reply: Reply) -> bool {
        self.server.counts.response(StatusCode::OK);
        self.output.extend_from_slice(b"HTTP/1.1 200 OK\r\ncontent-type: application/json\r\n");
        for (name, number) in reply.numbers {
            number
                .into_iter()
                .for_each(|n| self.header(name.as_str(), itoa::Buffer::new().format(n).as_bytes()));
        }
        if reply.settled.is_none() {
            self.header("cache-control", b"no-store");
        }
        let closes = self.server.is_stopping();
        if closes {
            self.header("connection", b"close");
        }
        self.body(reply.leave(self.pace).as_bytes());
        closes
    }

    /// The same for a problem.
    #[cold]
    fn refuse(&mut self, no: No, head: &Head<'_>) -> Option<bool> {
        let request = Request::builder().method(&head.method).uri(head.target);
        let request = head.pairs().fold(request, |request, (name, value)| request.header(name, value));
        let (parts, ()) = request.body(()).ok()?.into_parts();
        let (head, mut body) = self.server.finish(Err(no), self.peer, &parts).into_parts();
        self.output.extend_from_slice(format!("HTTP/1.1 {}\r\n", head.status).as_bytes());
        head.headers.iter().for_each(|(name, value)| self.header(name.as_str(), value.as_bytes()));
        self.body(&body.take_full());
        Some(head.headers.contains_key(CONNECTION))
    }

    #[inline]
    fn header(&mut self, name: &str, value: &[u8]) {
        for piece in [name.as_bytes(), b": ", value, b"\r\n"] {
            self.output.extend_from_slice(piece);
        }
    }

    /// Writes the last headers and the body.
    fn body(&mut self, body: &[u8]) {
        self.header("content-length", itoa::Buffer::new().format(body.len()).as_bytes());
        self.output.extend_from_slice(self.date.now().as_bytes());
        self.output.extend_from_slice(body);
    }
}

/// Reads more bytes; `None` at the end of the connection.
pub(crate) async fn read(socket: &mut (impl AsyncReadExt + Unpin), input: &mut BytesMut) -> Option<()> {
    // Going back to the start keeps a connection within the same few cache lines.
    let is_reclaimed = input.is_empty() && input.try_reclaim(READ_BYTES);
    if !is_reclaimed && input.capacity() - input.len() < READ_BYTES / 2 {
        input.reserve(READ_BYTES);
    }
    socket.read_buf(input).await.ok().filter(|read| *read > 0).map(drop)
}

/// Resolves when the client has closed the connection, unless it has sent much more before that.
async fn hung_up(socket: &mut Paced, ahead: &mut BytesMut, unread: usize) {
    // Most clients send nothing while they wait, and need no second buffer.
    let Ok(first) = socket.read_u8().await else { return };
    ahead.extend_from_slice(&[first]);
    while unread + ahead.len() < 8 * BYTES_MAX {
        if read(socket, ahead).await.is_none() {
            return;
        }
    }
    std::future::pending().await
}

/// The `Date` header of the present second, and the end of the head.
#[derive(Default)]
struct Date(Option<u64>, String);

impl Date {
    fn now(&mut self) -> &str {
        let now = SystemTime::now();
        let second = now.duration_since(SystemTime::UNIX_EPOCH).ok().map(|since| since.as_secs());
        if self.0 != second || self.1.is_empty() {
            *self = Date(second, format!("date: {}\r\n\r\n", httpdate::fmt_http_date(now)));
        }
        &self.1
    }
}
