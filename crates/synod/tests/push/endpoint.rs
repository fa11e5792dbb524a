//! A scripted server: one action per request. It records every request.

use crate::common::until;
use std::collections::VecDeque;
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

/// The action for one request.
#[derive(Clone, Debug)]
pub enum Does {
    /// Answers with this status.
    Says(u16),
    /// Answers with this status and a header.
    Adds(u16, &'static str, String),
    /// Keeps the connection open without an answer.
    Hangs,
    /// Answers with 200 and closes in the middle of the body.
    BreaksOff,
    /// Closes without an answer.
    Slams,
    /// Answers with 200 and sends the body one byte at a time.
    Drips,
    /// Answers with 200 and a very large body.
    Floods,
}

/// A received request.
#[derive(Clone, Debug)]
pub struct Came {
    pub at: Instant,
    pub head: String,
    pub body: String,
    /// The action taken.
    pub done: Does,
}

impl Came {
    pub fn header(&self, name: &str) -> &str {
        let lines = self.head.lines().filter_map(|line| line.split_once(':'));
        let mut found = lines.filter(|(found, _)| found.eq_ignore_ascii_case(name));
        found.next().unwrap_or_else(|| panic!("no {name} in {}", self.head)).1.trim()
    }

    pub fn id(&self) -> &str {
        self.header("webhook-id")
    }

    pub fn json(&self) -> serde_json::Value {
        serde_json::from_str(&self.body).unwrap_or_else(|error| panic!("{error}: {}", self.body))
    }

    /// The number in the message's body.
    pub fn n(&self) -> u64 {
        self.json()["data"]["body"]["n"].as_u64().unwrap()
    }

    fn is_taken(&self) -> bool {
        matches!(self.done, Does::Says(200..300))
    }
}

#[derive(Default)]
struct State {
    script: VecDeque<Does>,
    always: Option<Does>,
    came: Vec<Came>,
    /// The number of open connections, now and at most.
    open: usize,
    open_max: usize,
    /// The number of all connections so far.
    connections: usize,
}

/// The server.
pub struct Endpoint {
    pub addr: SocketAddr,
    state: Arc<Mutex<State>>,
    listening: Option<Arc<AtomicBool>>,
    /// Keeps the port while it is closed, or the endpoint of another test could get its requests.
    kept: Option<tokio::net::TcpSocket>,
}

impl Endpoint {
    /// Listens on loopback and accepts every message.
    pub fn open() -> Endpoint {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let addr = listener.local_addr().unwrap();
        let mut endpoint = Endpoint { addr, state: Arc::default(), listening: None, kept: None };
        endpoint.listen(listener);
        endpoint
    }

    fn listen(&mut self, listener: TcpListener) {
        let on = Arc::new(AtomicBool::new(true));
        let (state, running) = (self.state.clone(), on.clone());
        std::thread::spawn(move || {
            for socket in listener.incoming() {
                if !running.load(SeqCst) {
                    return;
                }
                let (socket, state, running) = (socket.unwrap(), state.clone(), running.clone());
                std::thread::spawn(move || serve(socket, &state, &running));
            }
        });
        self.listening = Some(on);
    }

    pub fn url(&self) -> String {
        format!("http://{}/hook", self.addr)
    }

    /// Refuses further connections.
    pub fn close(&mut self) {
        let Some(on) = self.listening.take() else { return };
        on.store(false, SeqCst);
        // One more connection wakes its thread, which then releases the port.
        drop(TcpStream::connect(self.addr));
        until("a closed port", || TcpStream::connect(self.addr).is_err().then_some(()));
        let socket = tokio::net::TcpSocket::new_v4().unwrap();
        socket.set_reuseaddr(true).unwrap();
        until("the closed port", || socket.bind(self.addr).ok());
        self.kept = Some(socket);
    }

    /// Listens on the same port again.
    pub fn reopen(&mut self) {
        self.kept = None;
        let listener = until("the port again", || TcpListener::bind(self.addr).ok());
        self.listen(listener);
    }

    /// Sets the actions for the next requests. After that it accepts every message.
    pub fn script(&self, script: impl IntoIterator<Item = Does>) {
        self.state.lock().unwrap().script.extend(script);
    }

    /// Sets the action for requests without a scripted one.
    pub fn always(&self, does: Does) {
        self.state.lock().unwrap().always = Some(does);
    }

    /// Every request so far.
    pub fn came(&self) -> Vec<Came> {
        self.state.lock().unwrap().came.clone()
    }

    /// The requests that it accepted.
    pub fn taken(&self) -> Vec<Came> {
        self.came().into_iter().filter(Came::is_taken).collect()
    }

    /// The number of connections so far.
    pub fn connections(&self) -> usize {
        self.state.lock().unwrap().connections
    }

    pub fn open_max(&self) -> usize {
        self.state.lock().unwrap().open_max
    }

    pub fn open_now(&self) -> usize {
        self.state.lock().unwrap().open
    }

    /// Waits for this many requests.
    pub fn until_came(&self, count: usize) -> Vec<Came> {
        until(&format!("{count} requests"), || Some(self.came()).filter(|came| came.len() >= count))
    }

    /// Waits until it has accepted this many messages.
    pub fn until_taken(&self, count: usize) -> Vec<Came> {
        until(&format!("{count} messages"), || Some(self.taken()).filter(|taken| taken.len() >= count))
    }
}

impl Drop for Endpoint {
    fn drop(&mut self) {
        if let Some(on) = self.listening.take() {
            on.store(false, SeqCst);
            drop(TcpStream::connect(self.addr));
        }
    }
}

fn serve(mut socket: TcpStream, state: &Mutex<State>, running: &AtomicBool) {
    {
        let mut state = state.lock().unwrap();
        state.connections += 1;
        state.open += 1;
        state.open_max = state.open_max.max(state.open);
    }
    if let Some((head, body)) = read(&mut socket) {
        let done = {
            let mut state = state.lock().unwrap();
            let always = state.always.clone().unwrap_or(Does::Says(200));
            let done = state.script.pop_front().unwrap_or(always);
            state.came.push(Came { at: Instant::now(), head, body, done: done.clone() });
            done
        };
        // The client may have disconnected.
        let _ = act(&mut socket, &done, running);
    }
    drop(socket);
    state.lock().unwrap().open -= 1;
}

/// Reads one whole request; `None` if the connection closes without one.
fn read(socket: &mut TcpStream) -> Option<(String, String)> {
    let mut read = Vec::new();
    loop {
        let mut piece = [0; 4096];
        let n = socket.read(&mut piece).ok().filter(|n| *n > 0)?;
        read.extend_from_slice(&piece[..n]);
        let Some(end) = read.windows(4).position(|window| window == b"\r\n\r\n") else { continue };
        let head = String::from_utf8(read[..end].to_vec()).ok()?;
        let length = head
            .lines()
            .find_map(|line| line.to_lowercase().strip_prefix("content-length:")?.trim().parse().ok());
        if read.len() >= end + 4 + length.unwrap_or(0) {
            return Some((head, String::from_utf8(read[end + 4..].to_vec()).ok()?));
        }
    }
}

fn act(socket: &mut TcpStream, does: &Does, running: &AtomicBool) -> std::io::Result<()> {
    let yes = |length: usize| format!("HTTP/1.1 200 OK\r\ncontent-length: {length}\r\n\r\n");
    match does {
        Does::Says(status) => {
            let text = format!("HTTP/1.1 {status} Said\r\ncontent-length: 2\r\nconnection: close\r\n\r\nok");
            socket.write_all(text.as_bytes())
        }
        Does::Adds(status, name, value) => {
            let text = format!("HTTP/1.1 {status} Said\r\n{name}: {value}\r\ncontent-length: 0\r\n\r\n");
            socket.write_all(text.as_bytes())
        }
        Does::Hangs => {
            // Ends when the client disconnects.
            let _ = socket.read(&mut [0; 1]);
            Ok(())
        }
        Does::BreaksOff => socket.write_all(format!("{}half", yes(100)).as_bytes()),
        Does::Slams => Ok(()),
        Does::Drips => {
            socket.write_all(yes(100_000).as_bytes())?;
            while running.load(SeqCst) {
                socket.write_all(b".")?;
                std::thread::park_timeout(Duration::from_millis(10));
            }
            Ok(())
        }
        Does::Floods => {
            socket.write_all(yes(1 << 30).as_bytes())?;
            (0..1 << 14).try_for_each(|_| socket.write_all(&[b'x'; 1 << 16]))
        }
    }
}
