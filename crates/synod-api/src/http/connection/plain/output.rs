//! Writes the responses to plain requests as bytes.

use super::Head;
use crate::http::Server;
use crate::http::wire::problem::No;
use crate::http::wire::to_wire::{LEADER, Reply};
use hyper::header::CONNECTION;
use hyper::{Request, StatusCode};
use std::cell::{Cell, RefCell};
use std::net::SocketAddr;
use std::time::SystemTime;
use synod_node::node::Settled;

/// A response that is not sent yet.
#[derive(Default)]
pub(super) struct Output {
    pub bytes: Vec<u8>,
}

thread_local! {
    /// The buffer of the last response. It is still in the processor's cache, unlike that of a connection which has waited.
    static SPARE: Cell<Vec<u8>> = const { Cell::new(Vec::new()) };
}

impl Output {
    /// The response has been sent.
    pub fn clear(&mut self) {
        self.bytes.clear();
        self.bytes.shrink_to(super::BYTES_MAX);
        SPARE.set(std::mem::take(&mut self.bytes));
    }

    /// Writes what [`Reply::response`] makes. Returns what it grants.
    pub fn reply(&mut self, server: &Server, reply: Reply, closes: bool) -> Option<Settled> {
        server.counts.response(StatusCode::OK);
        self.bytes = SPARE.take();
        self.bytes.reserve(reply.json.len() + 256);
        self.bytes.extend_from_slice(b"HTTP/1.1 200 OK\r\ncontent-type: application/json\r\n");
        for (name, number) in reply.numbers {
            number.into_iter().for_each(|n| self.number(name.as_str(), n));
        }
        if reply.settled.is_none() {
            self.header("cache-control", b"no-store");
        }
        if closes {
            self.header("connection", b"close");
        }
        self.body(reply.json.as_bytes());
        reply.settled.filter(Settled::grants)
    }

    /// The same for a problem. Returns whether the connection ends with it.
    #[cold]
    pub fn refuse(&mut self, server: &Server, no: No, head: &Head<'_>, peer: SocketAddr) -> Option<bool> {
        let request = Request::builder().method(&head.method).uri(head.target);
        let request = head.pairs().fold(request, |request, (name, value)| request.header(name, value));
        let (parts, ()) = request.body(()).ok()?.into_parts();
        let (head, mut body) = server.finish(Err(no), peer, &parts).into_parts();
        self.bytes.extend_from_slice(format!("HTTP/1.1 {}\r\n", head.status).as_bytes());
        head.headers.iter().for_each(|(name, value)| self.header(name.as_str(), value.as_bytes()));
        self.body(&body.take_full());
        Some(head.headers.contains_key(CONNECTION))
    }

    /// The same for the response of the leader, which has this number.
    pub fn passed(&mut self, server: &Server, response: &[u8], leader: u64) -> Option<bool> {
        let (status, rest) = response.split_at(response.iter().position(|byte| *byte == b'\n')? + 1);
        server.counts.response(StatusCode::from_bytes(status.get("HTTP/1.1 ".len()..)?.get(..3)?).ok()?);
        self.bytes = SPARE.take();
        self.bytes.extend_from_slice(status);
        self.number(LEADER.as_str(), leader);
        let closes = server.is_stopping();
        if closes {
            self.header("connection", b"close");
        }
        self.bytes.extend_from_slice(rest);
        Some(closes)
    }

    #[inline]
    fn header(&mut self, name: &str, value: &[u8]) {
        for piece in [name.as_bytes(), b": ", value, b"\r\n"] {
            self.bytes.extend_from_slice(piece);
        }
    }

    #[inline]
    fn number(&mut self, name: &str, number: u64) {
        self.header(name, itoa::Buffer::new().format(number).as_bytes());
    }

    /// Writes the last headers and the body.
    fn body(&mut self, body: &[u8]) {
        thread_local!(static DATE: RefCell<Date> = RefCell::default());
        self.number("content-length", body.len() as u64);
        DATE.with_borrow_mut(|date| self.bytes.extend_from_slice(date.now().as_bytes()));
        self.bytes.extend_from_slice(body);
    }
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
