//! Sends one call over HTTP, and retries it until it has an answer or patience ends.
//!
//! ```text
//!   try ──▶ 2xx                             the reply
//!    ▲  ├─▶ problem document with a rule    Refused, at once
//!    │  └─▶ lost, no answer, 503 ─┐
//!    └── pause, look up the node ◀┘      until patience ends: Fault
//! ```
//!
//! All tries of a call have the same sequence number, so the node carries it out once.

mod leader;
mod silence;

use crate::certificate;
use crate::error::{Error, Fault, Reader, problem};
use crate::find::{Options, Target};
use crate::patience::Patience;
use crate::trust;
use bytes::Bytes;
use http_body_util::{BodyExt, Full, Limited};
use hyper::body::{Frame, Incoming};
use hyper::header::{self, HeaderName, HeaderValue};
use hyper::{Method, Request, Response, StatusCode};
use hyper_rustls::HttpsConnector;
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::{TokioExecutor, TokioTimer};
use silence::Signs;
use std::pin::Pin;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, LazyLock, RwLock};
use std::time::{Duration, Instant};
use synod_values::json::outline;
use synod_values::trace::{HEADERS, Trace};

/// The longest answer that is accepted, in bytes: far more than a page of the largest payloads.
const ANSWER_MAX: usize = 1 << 30;
/// How often a call is sent again while the node lacks memory or disk space.
const SHORTAGE_PAUSE: Duration = Duration::from_secs(1);
/// The timeout for a new connection.
const CONNECT: Duration = Duration::from_secs(5);
/// A connection that breaks after this time was accepted by a node that worked.
const ANSWERED: Duration = Duration::from_secs(1);
/// An event stream without events has heartbeats more often than this.
const HEARTBEAT: Duration = Duration::from_secs(20);

/// The content of a request, without the address.
#[derive(Clone, Debug, Default)]
pub(crate) struct Outgoing {
    pub method: Method,
    /// Path and query, with a leading slash.
    pub path: String,
    pub body: Bytes,
    pub agent: Option<Arc<str>>,
    pub key: Option<String>,
    pub sequence: Option<(u64, u64)>,
    /// How long the node is asked to wait.
    pub wait: Duration,
    /// The longest pause between two tries; `None`: the default.
    pub pause: Option<Duration>,
    /// Further headers, such as guards and the trace.
    pub headers: Vec<(&'static str, String)>,
}

/// Why a try had no answer.
#[derive(Debug)]
struct Failure {
    fault: Fault,
    /// Whether the call may have been carried out.
    maybe: bool,
    /// Whether the node sent nothing at all, not even to a health check.
    silent: bool,
    retry_after: Option<Duration>,
}

impl From<Fault> for Failure {
    /// A try that was not carried out.
    fn from(fault: Fault) -> Failure {
        Failure { fault, maybe: false, silent: false, retry_after: None }
    }
}

/// A boxed future that a plain function returns, so that crates which await it do not compile it again.
pub(crate) type Boxed<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// The HTTP client and the current address of the node.
#[derive(Debug)]
pub(crate) struct Wire {
    options: Options,
    target: Arc<RwLock<Arc<Target>>>,
    /// The number of look-ups, which selects one of several addresses.
    turn: Arc<AtomicUsize>,
    search: leader::Search,
    pub(crate) read: Reader,
    pub(crate) client: Client<HttpsConnector<HttpConnector>, Full<Bytes>>,
}

impl Wire {
    pub(crate) fn new(options: Options, read: Reader) -> Result<Self, Fault> {
        let target = Arc::new(RwLock::new(Arc::new(options.target()?)));
        if let Some(ca) = &options.ca {
            certificate::read(ca).map_err(Fault::Setup)?;
        }
        let mut connector = HttpConnector::new();
        connector.set_nodelay(true);
        connector.set_connect_timeout(Some(CONNECT));
        connector.enforce_http(false);
        // TLS and trust are decided for each connection, because the node's address can change.
        let connector = HttpsConnector::from((connector, trust::config(target.clone(), options.ca.clone())));
        let client = Client::builder(TokioExecutor::new())
            .pool_timer(TokioTimer::new())
            .pool_idle_timeout(Duration::from_secs(60))
            .build(connector);
        Ok(Wire { options, target, turn: Arc::default(), search: leader::Search::default(), read, client })
    }

    pub(crate) fn options(&self) -> &Options {
        &self.options
    }

    pub(crate) fn target(&self) -> Arc<Target> {
        self.target.read().unwrap_or_else(|poison| poison.into_inner()).clone()
    }

    /// Looks up the node again, or takes the next of several addresses. Without a result the old address stays, because the node may be restarting.
    pub(crate) fn look_again(&self) {
        let turn = self.turn.fetch_add(1, Ordering::Relaxed) + 1;
        if let Ok(found) = self.options.target_at(turn) {
            *self.target.write().unwrap_or_else(|poison| poison.into_inner()) = Arc::new(found);
        }
    }

    /// Pauses before the next try and looks up the node again; returns `fault` when patience has ended.
    pub(crate) async fn pause(&self, patience: &mut Patience, fault: Fault) -> Result<(), Fault> {
        tokio::time::sleep(patience.pause(None).ok_or(fault)?).await;
        self.look_again();
        Ok(())
    }

    /// Sends the call until it is answered or patience ends.
    pub(crate) async fn send(&self, outgoing: &Outgoing) -> Result<String, Error> {
        let mut patience = Patience::new(self.options.patience).at_most(outgoing.pause);
        let (mut maybe, mut wait) = (false, outgoing.wait);
        let (first, mut untried) = (Instant::now(), self.options.several().len().saturating_sub(1));
        loop {
            let begun = Instant::now();
            let failure = match self.once(outgoing, wait).await {
                Ok(Some(answered)) => return answered,
                Ok(None) => {
                    tokio::time::sleep(SHORTAGE_PAUSE).await;
                    patience = Patience::new(self.options.patience).at_most(outgoing.pause);
                    continue;
                }
                // A retry does not help with a wrong configuration.
                Err(Failure { fault: fault @ Fault::Setup(_), .. }) => return Err(fault.into()),
                Err(failure) => failure,
            };
            maybe |= failure.maybe && outgoing.method != Method::GET;
            if failure.silent && untried > 0 {
                // The other nodes of the cluster may answer.
                untried -= 1;
                self.look_again();
                continue;
            }
            let is_bounded = first.elapsed() < wait + self.options.patience;
            if !failure.silent && !wait.is_zero() && begun.elapsed() > ANSWERED && is_bounded {
                // The node was there while the call waited.
                patience = Patience::new(self.options.patience).at_most(outgoing.pause);
            }
            if failure.silent {
                patience.silent_since(begun + wait);
                // The requested wait is over by now.
                wait = Duration::ZERO;
            }
            let Some(pause) = patience.pause(failure.retry_after) else {
                self.look_again();
                return Err(final_fault(failure.fault, maybe).into());
            };
            tokio::time::sleep(pause).await;
            self.look_again();
        }
    }

    /// `None` during a shortage that the call waits out.
    fn once<'a>(
        &'a self,
        outgoing: &'a Outgoing,
        wait: Duration,
    ) -> Boxed<'a, Result<Option<Result<String, Error>>, Failure>> {
        Box::pin(async move {
            // A large request may have to cross slow links to several members: 8 s for each MB.
            let limit = self.options.timeout
                + wait
                + Duration::from_millis(outgoing.body.len() as u64 / 125_000 * 1_000);
            let exchange = async {
                let response = self.start(outgoing, "application/json", None).await?;
                self.seek_leader(response.headers());
                let (status, retry_after) = (response.status(), retry_after(&response));
                let body = Limited::new(response.into_body(), ANSWER_MAX)
                    .collect()
                    .await
                    .map_err(|error| lost(format!("the answer broke off ({error})")))?;
                let text = String::from_utf8(body.to_bytes().into())
                    .map_err(|_| lost("the answer is not text".into()))?;
                if !status.is_success() && outwaits(outgoing, &text) {
                    return Ok(None);
                }
                judge(status, retry_after, text, self.read).map(Some)
            };
            let signs = Signs::default();
            tokio::select! {
                outcome = exchange => outcome,
                () = tokio::time::sleep(limit) => {
                    let why = format!("no answer within {} ms", limit.as_millis());
                    Err(Failure { silent: !signs.any(), ..lost(why) })
                }
                silence = self.silence(wait, &signs) => Err(self.silent(silence)),
            }
        })
    }

    /// The failure when the node accepts connections but does not answer.
    fn silent(&self, silence: Duration) -> Failure {
        let base = &self.target().base;
        let why = format!("{base} has not answered for {} ms", silence.as_millis());
        Failure { silent: true, ..lost(why) }
    }

    /// Sends one request and returns when the head of the answer arrives.
    async fn start(
        &self,
        outgoing: &Outgoing,
        accept: &'static str,
        last: Option<&str>,
    ) -> Result<Response<Incoming>, Failure> {
        let target = self.target();
        let request = request(outgoing, &target, self.options.timeout, accept, last)?;
        self.client.request(request).await.map_err(|error| {
            let why = match trust::explain(&error, &target) {
                Some((why, false)) => return Failure::from(Fault::Setup(why)),
                Some((why, true)) => why,
                None => innermost(&error),
            };
            let fault = Fault::Unavailable(format!("{} ({why})", target.base));
            Failure { maybe: !error.is_connect(), ..fault.into() }
        })
    }

    /// The next frame of a stream; `None` when the stream ended, broke off, or the node stopped answering.
    pub(crate) fn frame<'a>(&'a self, body: &'a mut Incoming) -> Boxed<'a, Option<Frame<Bytes>>> {
        Box::pin(async move {
            let signs = Signs::default();
            tokio::select! {
                frame = body.frame() => frame?.ok(),
                _ = self.silence(HEARTBEAT, &signs) => None,
            }
        })
    }

    /// Opens a stream of events after `last`, or of bytes. The inner error is worth a retry, the outer one is final.
    pub(crate) fn open<'a>(
        &'a self,
        outgoing: &'a Outgoing,
        accept: &'static str,
        last: Option<&'a str>,
    ) -> Boxed<'a, Result<Result<Incoming, Fault>, Error>> {
        Box::pin(async move {
            let signs = Signs::default();
            let response = tokio::select! {
                response = self.start(outgoing, accept, last) => response,
                silence = self.silence(Duration::ZERO, &signs) => Err(self.silent(silence)),
            };
            let response = match response {
                Ok(response) => response,
                // After silence, patience has already ended.
                Err(Failure { fault, silent: true, .. } | Failure { fault: fault @ Fault::Setup(_), .. }) => {
                    return Err(fault.into());
                }
                Err(failure) => return Ok(Err(failure.fault)),
            };
            if matches!(response.status(), StatusCode::OK | StatusCode::PARTIAL_CONTENT) {
                return Ok(Ok(response.into_body()));
            }
            let (status, retry) = (response.status(), retry_after(&response));
            let body = Limited::new(response.into_body(), ANSWER_MAX).collect().await;
            let text =
                body.map(|body| String::from_utf8_lossy(&body.to_bytes()).into_owned()).unwrap_or_default();
            match judge(status, retry, text, self.read) {
                Ok(Ok(_)) => Err(Fault::Answer(format!("status {status} instead of a stream")).into()),
                Ok(Err(error)) => Err(error),
                Err(failure) => Ok(Err(failure.fault)),
            }
        })
    }
}

/// The header for the trace of a call.
pub const TRACEPARENT: &str = "traceparent";

/// The trace that this process belongs to, from `$TRACEPARENT`, `$TRACESTATE` and `$BAGGAGE`.
static TRACE: LazyLock<Trace> = LazyLock::new(|| Trace::read(|name| std::env::var(name.to_uppercase()).ok()));

fn request(
    outgoing: &Outgoing,
    target: &Target,
    timeout: Duration,
    accept: &'static str,
    last: Option<&str>,
) -> Result<Request<Full<Bytes>>, Fault> {
    let mut request = Request::builder()
        .method(outgoing.method.clone())
        .uri(format!("{}{}", target.base, outgoing.path))
        .header(header::ACCEPT, accept)
        .header(header::AUTHORIZATION, format!("Bearer {}", target.token));
    if outgoing.method != Method::GET {
        request = request.header(header::CONTENT_TYPE, "application/json");
        // The node drops the command if it is not in the log by then, because this client no longer waits for the answer.
        request = request.header("synod-timeout-ms", timeout.as_millis().clamp(1, 3_600_000) as u64);
    }
    let is_traced = outgoing.headers.iter().any(|(name, _)| HEADERS.contains(name));
    let sequence = outgoing.sequence.map(|(session, seq)| format!("{session}/{seq}"));
    for (name, value) in [
        ("synod-agent", outgoing.agent.as_deref()),
        ("idempotency-key", outgoing.key.as_deref()),
        ("synod-sequence", sequence.as_deref()),
        ("last-event-id", last),
    ]
    .into_iter()
    .chain(TRACE.headers().iter().filter(|_| !is_traced).map(|(name, value)| (*name, Some(value.as_str()))))
    .chain(outgoing.headers.iter().map(|(name, value)| (*name, Some(value.as_str()))))
    {
        if let Some(value) = value {
            if value.trim_matches([' ', '\t']) != value {
                let text = "begins or ends with a space, which HTTP removes; leave it out";
                return Err(Fault::Setup(format!("`{}` {text}", value.escape_debug())));
            }
            let value = HeaderValue::from_bytes(value.as_bytes()).map_err(|_| {
                Fault::Setup(format!(
                    "`{}` contains characters that a header cannot; remove them",
                    value.escape_debug()
                ))
            })?;
            request = request.header(HeaderName::from_static(name), value);
        }
    }
    request
        .body(Full::new(outgoing.body.clone()))
        .map_err(|error| Fault::Setup(format!("`{}` is not a valid address: {error}", target.base)))
}

/// Whether the node lacks memory or disk space for a call of work that is held. Giving up would lose its result.
fn outwaits(outgoing: &Outgoing, problem: &str) -> bool {
    fn has_fence(value: &serde_json::Value) -> bool {
        let commands = value["commands"]
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(|it| it.as_object()?.values().next());
        value["fence"].is_u64() || value["tasks"][0]["fence"].is_u64() || commands.into_iter().any(has_fence)
    }
    outline(problem).is_ok_and(|it| it["shortage"] == true)
        && outline(&String::from_utf8_lossy(&outgoing.body)).is_ok_and(|it| has_fence(&it))
}

/// Sorts an answer into a reply, a refusal, or a failure that is worth a retry.
fn judge(
    status: StatusCode,
    retry_after: Option<Duration>,
    text: String,
    read: Reader,
) -> Result<Result<String, Error>, Failure> {
    if status.is_success() {
        return Ok(Ok(text));
    }
    let Some(refusal) = problem(&text, read) else {
        let fault = Fault::Answer(format!("status {status} without a problem document"));
        return match status.is_server_error() {
            true => Err(Failure { fault, maybe: true, silent: false, retry_after }),
            false => Ok(Err(fault.into())),
        };
    };
    let detail = refusal.detail.clone();
    let (fault, maybe) = match refusal.code.as_str() {
        "unavailable" => (Fault::Unavailable(detail), false),
        "overloaded" => (Fault::Overloaded(detail), false),
        "unknown" => (Fault::Unknown(detail), true),
        _ if status == StatusCode::SERVICE_UNAVAILABLE => (Fault::Unavailable(detail), false),
        _ => return Ok(Err(Error::Refused(Box::new(refusal)))),
    };
    let retry_after = refusal.retry_after_ms.map(Duration::from_millis).or(retry_after);
    Err(Failure { fault, maybe, silent: false, retry_after })
}

fn retry_after<T>(response: &Response<T>) -> Option<Duration> {
    let seconds = response.headers().get(header::RETRY_AFTER)?.to_str().ok()?.trim().parse().ok()?;
    Some(Duration::from_secs(seconds))
}

/// The fault when the body of a stream ends too early.
pub(crate) fn broke_off(error: hyper::Error) -> Fault {
    Fault::Unavailable(format!("the connection broke off ({error})"))
}

fn lost(why: String) -> Failure {
    Failure { fault: Fault::Unavailable(why), maybe: true, silent: false, retry_after: None }
}

/// If any try may have been carried out, the outcome of the call is unknown.
fn final_fault(fault: Fault, maybe: bool) -> Fault {
    match fault {
        Fault::Unavailable(why) | Fault::Overloaded(why) | Fault::Unknown(why) if maybe => {
            Fault::Unknown(why)
        }
        other => other,
    }
}

fn innermost(error: &dyn std::error::Error) -> String {
    let mut inner = error;
    while let Some(source) = inner.source() {
        inner = source;
    }
    inner.to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn answers_are_sorted() {
        let judged = |status: u16, text: &str| {
            judge(StatusCode::from_u16(status).unwrap(), None, text.into(), outline)
        };
        assert_eq!(judged(200, "{}").unwrap().unwrap(), "{}");
        assert!(judged(409, r#"{"code":"held","detail":"x"}"#).unwrap().unwrap_err().is("held"));
        let failure = judged(503, r#"{"code":"overloaded","detail":"x","retry_after_ms":70}"#).unwrap_err();
        assert_eq!((failure.maybe, failure.retry_after), (false, Some(Duration::from_millis(70))));
        assert!(judged(500, r#"{"code":"unknown","detail":"x"}"#).unwrap_err().maybe);
        assert!(matches!(judged(404, "<html>"), Ok(Err(Error::Fault(Fault::Answer(_))))));
        assert!(judged(502, "bad gateway").is_err());
    }

    #[test]
    fn a_call_that_may_have_been_carried_out_is_unknown() {
        let gone = Fault::Unavailable("x".into());
        assert_eq!(final_fault(gone.clone(), false), gone);
        assert_eq!(final_fault(gone, true), Fault::Unknown("x".into()));
    }

    #[test]
    fn a_line_break_in_a_header_is_refused() {
        let target =
            Target { base: "http://127.0.0.1:1".into(), token: "t".into(), pid: None, certificate: None };
        let outgoing =
            Outgoing { path: "/".into(), agent: Some("a\r\nhost: b".into()), ..Outgoing::default() };
        assert!(matches!(request(&outgoing, &target, CONNECT, "*/*", None), Err(Fault::Setup(_))));
    }
}
