//! A client at the level of bytes, which checks every response against the OpenAPI document.

use crate::api::Api;
use crate::described;
use std::collections::VecDeque;
use std::io::{Read, Write};
use std::net::{Shutdown, SocketAddr, TcpStream};
use std::time::Duration;

/// One connection.
pub struct Wire {
    socket: TcpStream,
    read: Vec<u8>,
    /// Method and target of requests without a response so far.
    asked: VecDeque<(String, String)>,
}

/// A parsed response.
#[derive(Debug)]
pub struct Response {
    pub status: u16,
    pub head: String,
    pub body: String,
}

impl Response {
    /// The value of a header, if present.
    pub fn header(&self, name: &str) -> Option<&str> {
        self.head.lines().skip(1).find_map(|line| {
            let (known, value) = line.split_once(':')?;
            known.eq_ignore_ascii_case(name).then(|| value.trim())
        })
    }

    /// The body as JSON.
    pub fn json(&self) -> serde_json::Value {
        serde_json::from_str(&self.body).unwrap_or_else(|error| panic!("{error} in {:?}", self.body))
    }
}

impl Wire {
    pub fn open(addr: SocketAddr) -> Wire {
        let socket = TcpStream::connect(addr).unwrap();
        socket.set_read_timeout(Some(Duration::from_secs(20))).unwrap();
        socket.set_nodelay(true).unwrap();
        Wire { socket, read: Vec::new(), asked: VecDeque::new() }
    }

    pub fn send(&mut self, bytes: impl AsRef<[u8]>) -> &mut Self {
        assert!(self.push(bytes));
        self
    }

    /// Sends bytes; returns false if the other side has closed the connection.
    pub fn push(&mut self, bytes: impl AsRef<[u8]>) -> bool {
        let sent = self.socket.write_all(bytes.as_ref()).is_ok();
        for line in String::from_utf8_lossy(bytes.as_ref()).split("\r\n") {
            // The body of an earlier request may precede the request line.
            let asked = line.strip_suffix(" HTTP/1.1").and_then(|line| line.rsplit_once(' '));
            if let Some((before, target)) = asked {
                let method = before.rsplit(|c: char| !c.is_ascii_uppercase()).next().unwrap_or_default();
                self.asked.push_back((method.to_owned(), target.to_owned()));
            }
        }
        sent
    }

    /// Ends the sending side; responses can still be read.
    pub fn finish(&mut self) -> &mut Self {
        self.socket.shutdown(Shutdown::Write).unwrap();
        self
    }

    /// Reads up to and including `end`.
    pub fn until(&mut self, end: &str) -> String {
        loop {
            if let Some(at) = memchr::memmem::find(&self.read, end.as_bytes()) {
                return String::from_utf8(self.read.drain(..at + end.len()).collect()).unwrap();
            }
            assert!(self.more(), "closed before {end:?}, after {:?}", String::from_utf8_lossy(&self.read));
        }
    }

    /// Whether the connection ends without the last chunk of its stream.
    pub fn breaks_off(&mut self) -> bool {
        self.socket.read_to_end(&mut self.read).is_ok() && !self.read.ends_with(b"0\r\n\r\n")
    }

    fn more(&mut self) -> bool {
        let mut piece = [0; 4096];
        let n = self.socket.read(&mut piece).unwrap_or(0);
        self.read.extend_from_slice(&piece[..n]);
        n > 0
    }

    /// One response with a `Content-Length`.
    pub fn response(&mut self) -> Response {
        self.response_to("GET")
    }

    /// Reads one response to this method: a response to `HEAD` has a length but no body.
    pub fn response_to(&mut self, method: &str) -> Response {
        let asked = self.asked.pop_front();
        let head = self.until("\r\n\r\n");
        let status = head[9..12].parse().unwrap();
        let mut response = Response { status, head, body: String::new() };
        let length: usize = response.header("content-length").map_or(0, |length| length.parse().unwrap());
        if method != "HEAD" {
            while self.read.len() < length {
                assert!(self.more(), "closed in the middle of a body");
            }
            response.body = String::from_utf8(self.read.drain(..length).collect()).unwrap();
            if let Some((method, target)) = asked {
                described::check(&method, &target, &response);
            }
        }
        response
    }

    /// Reads this many bytes, or fewer if the other side closes the connection.
    pub fn bytes(&mut self, most: usize) -> Vec<u8> {
        while self.read.len() < most && self.more() {}
        self.read.drain(..most.min(self.read.len())).collect()
    }

    /// Whether the other side closes the connection without sending more.
    pub fn closed(&mut self) -> bool {
        self.read.is_empty() && !self.more()
    }
}

/// Sends a request that must succeed, and returns its JSON.
pub fn json_reply(wire: &mut Wire, request: String) -> serde_json::Value {
    let response = wire.send(&request).response();
    assert_eq!(response.status, 200, "{}: {}", request.lines().next().unwrap_or_default(), response.body);
    response.json()
}

/// The same for a `POST` on a new connection.
pub fn call(api: &Api, path: &str, body: &str) -> serde_json::Value {
    json_reply(&mut Wire::open(api.addr), api.post(path, body))
}
