//! The clients of `examples/any-language`: they survive an unreliable connection.

use crate::house::House;
use serde_json::json;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;

const PRINTED: &str = "pushed: ready\nfinished: done\nevent: synod.queue.finished\n";
const OVERLOADED: &str =
    "HTTP/1.1 503 Service Unavailable\r\nretry-after: 1\r\nconnection: close\r\ncontent-length: 2\r\n\r\n{}";

fn repository() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../..")
}

#[test]
fn the_python_client_does_each_step_once() {
    check("python3", "client.py");
}

#[test]
fn the_javascript_client_does_each_step_once() {
    check("node", "client.mjs");
}

/// Runs a client behind a [`Proxy`] and compares what it printed and what the node did.
fn check(program: &str, client: &str) {
    let house = House::open();
    let node = house.address().parse().unwrap();
    let proxy = Proxy { node, seen: Arc::default() };
    let output = Command::new(program)
        .arg(repository().join("examples/any-language").join(client))
        .env("SYNOD_URL", format!("http://{}", proxy.clone().start()))
        .env("SYNOD_TOKEN", house.token())
        .stdin(Stdio::null())
        .output()
        .unwrap_or_else(|error| panic!("cannot run {program}: {error}; install it"));
    assert_eq!(String::from_utf8_lossy(&output.stdout), PRINTED, "{output:?}");
    assert!(output.status.success(), "{output:?}");
    assert!(proxy.count("queue/extend") > 0, "the lease was not extended");
    assert_eq!((proxy.count("agent/join"), proxy.count("queue/push")), (2, 2), "each was sent twice");
    let stats = house.json(&["queue", "stats", "welcome"]);
    assert_eq!((&stats["pushed"], &stats["done"]), (&json!(1), &json!(1)), "{stats}");
}

/// Passes requests on to a node, except that it answers the first `agent/join` with 503 and drops the reply to the first `queue/push`.
#[derive(Clone)]
struct Proxy {
    node: SocketAddr,
    /// The first line of every request.
    seen: Arc<Mutex<Vec<String>>>,
}

impl Proxy {
    fn start(self) -> SocketAddr {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        thread::spawn(move || {
            for client in listener.incoming().flatten() {
                let proxy = self.clone();
                // A client may close its end at any time.
                thread::spawn(move || proxy.pass(client).ok());
            }
        });
        address
    }

    /// How many requests had this path.
    fn count(&self, path: &str) -> usize {
        let seen = self.seen.lock().unwrap_or_else(PoisonError::into_inner);
        seen.iter().filter(|line| line.contains(path)).count()
    }

    /// Handles one request and closes the connection.
    fn pass(&self, mut client: TcpStream) -> io::Result<()> {
        let request = read_request(&client)?;
        let line = request.lines().next().unwrap_or_default();
        self.seen.lock().unwrap_or_else(PoisonError::into_inner).push(line.to_owned());
        if line.contains("agent/join") && self.count("agent/join") == 1 {
            return client.write_all(OVERLOADED.as_bytes());
        }
        let mut node = TcpStream::connect(self.node)?;
        node.write_all(request.replace("connection: keep-alive", "connection: close").as_bytes())?;
        if line.contains("queue/push") && self.count("queue/push") == 1 {
            io::copy(&mut node, &mut io::sink())?;
            return client.shutdown(Shutdown::Both);
        }
        io::copy(&mut node, &mut client).map(drop)
    }
}

fn read_request(client: &TcpStream) -> io::Result<String> {
    let (mut reader, mut request, mut length) = (BufReader::new(client), String::new(), 0);
    while !request.ends_with("\r\n\r\n") {
        let start = request.len();
        if reader.read_line(&mut request)? == 0 {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        let line = request[start..].to_ascii_lowercase();
        if let Some(value) = line.strip_prefix("content-length:") {
            length = value.trim().parse().unwrap_or(0);
        }
    }
    reader.take(length).read_to_string(&mut request)?;
    Ok(request)
}
