//! Calls in a session, which continue when their connection breaks.
//!
//! ```text
//!   POST ──▶ rmcp ──▶ events ──▶ Call ──▶ the listener: the connection of the POST,
//!                                  │      or a GET with `Last-Event-ID`
//!                                  └──▶ no listener for KEPT: cancelled; what it acquired is released
//! ```
//!
//! Until 2025-11-25 the protocol does not treat a broken connection as a cancellation, and lets a client resume the stream.
//! Since 2026-07-28 there are no sessions and a closed connection cancels the call; such calls are not kept here.
//!
//! rmcp drops the events of a stream once its response was sent, even to a broken connection. So they are kept here.
//!
//! Invariants: only the newest listener gets events · a call is found only under its own session · nothing is kept for longer than `KEPT` after the end of a call.

use super::Answer;
use crate::locked;
use bytes::Bytes;
use http_body_util::BodyExt;
use hyper::body::Frame;
use hyper::{HeaderMap, Response};
use std::collections::HashMap;
use std::convert::Infallible;
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard};
use std::task::{Context, Poll, Waker};
use std::time::Duration;
use tokio::sync::watch;
use tokio_util::sync::DropGuard;

/// How long a call continues without a listener, and how long its response is kept. Clients try to reconnect for about 30 s.
const KEPT: Duration = Duration::from_secs(60);

/// Calls that can be resumed, by session.
#[derive(Debug, Default)]
pub(super) struct Calls(Mutex<HashMap<String, Vec<Arc<Call>>>>);

/// One call and its events so far.
#[derive(Debug, Default)]
pub(super) struct Call {
    stream: Mutex<Stream>,
    /// Whether there is a listener.
    connected: watch::Sender<bool>,
}

#[derive(Debug, Default)]
struct Stream {
    headers: HeaderMap,
    events: Vec<Bytes>,
    ended: bool,
    /// The number of the newest listener; only that one gets events.
    listener: u64,
    waker: Option<Waker>,
}

impl Calls {
    /// Sends the response to its connection and keeps it for a client that reconnects. `gone` is dropped when there has been no listener for `KEPT`.
    pub fn keep(
        self: &Arc<Self>,
        session: String,
        call: Arc<Call>,
        gone: DropGuard,
        response: Answer,
    ) -> Answer {
        let (parts, mut body) = response.into_parts();
        call.stream().headers = parts.headers.clone();
        let listener = call.listen(0);
        locked(&self.0).entry(session.clone()).or_default().push(call.clone());
        let calls = self.clone();
        tokio::spawn(async move {
            let mut gone = Some(gone);
            loop {
                let event = tokio::select! {
                    event = body.frame() => event,
                    () = call.abandoned(), if gone.is_some() => {
                        gone = None;
                        continue;
                    }
                };
                let Some(Ok(event)) = event else { break };
                call.update(|stream| stream.events.extend(event.into_data()));
            }
            call.update(|stream| stream.ended = true);
            drop(gone);
            tokio::time::sleep(KEPT).await;
            calls.forget(&session, &call);
        });
        Response::from_parts(parts, listener.boxed())
    }

    /// The events after this one, including future ones; `None` if it belongs to no call of this session.
    pub fn resume(&self, session: &str, last: &str) -> Option<Answer> {
        let calls = locked(&self.0).get(session)?.clone();
        let (call, next) = calls.into_iter().find_map(|call| {
            let at = call.stream().events.iter().position(|event| id(event) == Some(last.as_bytes()))?;
            Some((call, at + 1))
        })?;
        let headers = call.stream().headers.clone();
        let mut response = Response::new(call.listen(next).boxed());
        *response.headers_mut() = headers;
        Some(response)
    }

    /// Removes the calls of a session that has ended.
    pub fn end(&self, session: &str) {
        locked(&self.0).remove(session);
    }

    fn forget(&self, session: &str, call: &Arc<Call>) {
        let mut all = locked(&self.0);
        if let Some(calls) = all.get_mut(session) {
            calls.retain(|known| !Arc::ptr_eq(known, call));
            if calls.is_empty() {
                all.remove(session);
            }
        }
    }
}

impl Call {
    /// Watches whether there is a listener.
    pub fn connected(&self) -> watch::Receiver<bool> {
        self.connected.subscribe()
    }

    /// Resolves when there has been no listener for `KEPT`.
    async fn abandoned(&self) {
        let mut connected = self.connected();
        loop {
            // `self` owns the sender, so neither wait can fail.
            let _ = connected.wait_for(|connected| !connected).await;
            if tokio::time::timeout(KEPT, connected.wait_for(|connected| *connected)).await.is_err() {
                return;
            }
        }
    }

    fn stream(&self) -> MutexGuard<'_, Stream> {
        locked(&self.stream)
    }

    fn update(&self, update: impl FnOnce(&mut Stream)) {
        let waker = {
            let mut stream = self.stream();
            update(&mut stream);
            stream.waker.take()
        };
        waker.into_iter().for_each(Waker::wake);
    }

    /// Adds a listener, starting at this event; it replaces the previous one.
    fn listen(self: &Arc<Self>, next: usize) -> Listener {
        let mut number = 0;
        self.update(|stream| {
            stream.listener += 1;
            number = stream.listener;
        });
        self.connected.send_replace(true);
        Listener { call: self.clone(), number, next }
    }
}

/// The `id` of an event.
fn id(event: &[u8]) -> Option<&[u8]> {
    event.split(|byte| *byte == b'\n').find_map(|line| line.strip_prefix(b"id: "))
}

/// The body of a response with the events of a call.
struct Listener {
    call: Arc<Call>,
    number: u64,
    next: usize,
}

impl hyper::body::Body for Listener {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
        let call = self.call.clone();
        let mut stream = call.stream();
        if stream.listener != self.number {
            return Poll::Ready(None);
        }
        if let Some(event) = stream.events.get(self.next) {
            self.next += 1;
            return Poll::Ready(Some(Ok(Frame::data(event.clone()))));
        }
        if stream.ended {
            return Poll::Ready(None);
        }
        stream.waker = Some(cx.waker().clone());
        Poll::Pending
    }
}

impl Drop for Listener {
    fn drop(&mut self) {
        let stream = self.call.stream();
        if stream.listener == self.number {
            self.call.connected.send_replace(false);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use hyper::body::Body;
    use tokio_util::sync::CancellationToken;

    /// Sends one event and then nothing.
    struct Silent(Option<Bytes>);

    impl Body for Silent {
        type Data = Bytes;
        type Error = Infallible;

        fn poll_frame(
            mut self: Pin<&mut Self>,
            _: &mut Context<'_>,
        ) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
            self.0.take().map_or(Poll::Pending, |event| Poll::Ready(Some(Ok(Frame::data(event)))))
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_call_without_a_listener_is_cancelled() {
        let (calls, call, gone) = (Arc::<Calls>::default(), Arc::<Call>::default(), CancellationToken::new());
        let body = Silent(Some(Bytes::from_static(b"id: 0/7\nretry: 3000\ndata: \n\n"))).boxed();
        let response = calls.keep("s".into(), call.clone(), gone.clone().drop_guard(), Response::new(body));
        let mut first = response.into_body();
        assert!(first.frame().await.is_some());
        drop(first);
        tokio::time::sleep(KEPT / 2).await;
        assert!(!gone.is_cancelled() && !*call.connected().borrow());
        let back = calls.resume("s", "0/7").expect("the call is kept");
        assert!(calls.resume("s", "1/7").is_none() && calls.resume("t", "0/7").is_none());
        tokio::time::sleep(KEPT * 3).await;
        assert!(!gone.is_cancelled() && *call.connected().borrow(), "there is a listener");
        drop(back);
        let left = tokio::time::Instant::now();
        gone.cancelled().await;
        assert_eq!(left.elapsed(), KEPT);
    }
}
