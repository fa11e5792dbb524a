//! Measures a cluster of three nodes on this machine, in turns with three nodes of etcd and of NATS JetStream if these are installed.
//! A build with the feature `nats` also measures three nodes that use JetStream instead of Raft.
//!
//! Each client sends a durable write of 256 bytes, waits for its answer, and sends the next one. Clients are spread over the nodes.
//! One row has all clients at the leader, where the SDKs move by themselves.
//! Synod and etcd are used over HTTP with JSON, JetStream over the protocol of NATS. Every node flushes before it counts towards a majority.

mod distant;

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};
use synod_rig::{Running, free, servers};

use serde_json::{Value, json};

use crate::Result;
use crate::client::{Client, in_parallel};
use crate::report::{Bench, plural, quantile};
use crate::served::{Served, cluster, leader, until};

const NODES: usize = 3;
const BYTES: usize = 256;
/// Each system is measured this often, in turns with the others; the medians count.
const ROUNDS: usize = 3;

/// Sends one write and waits for its answer.
type Writer = Box<dyn FnMut() -> Result>;
/// Connects the client with this number.
type Connect<'s> = Box<dyn Fn(usize) -> Result<Writer> + Sync + 's>;

pub fn measure(bench: &mut Bench) -> Result {
    bench.progress("three nodes of each system");
    let dir = bench.path("cluster");
    let nodes = cluster(&dir, NODES, &[])?;
    let put = |index| json!({"key": format!("k{index}"), "value": "x".repeat(BYTES)});
    let (mut others, mut over_nats) = (Vec::new(), Vec::new());
    let mut systems: Vec<(&str, Connect<'_>)> = vec![
        ("synod kv.put", call(&nodes, "kv/put", put)),
        ("synod kv.put at the leader", call(std::slice::from_ref(leader(&nodes)?), "kv/put", put)),
        (
            "synod topic.publish",
            call(&nodes, "topic/publish", |_| json!({"topic": "news", "body": "x".repeat(BYTES)})),
        ),
    ];
    nodes[0].client("owner")?.call("topic/create", json!({"topic": "news"}))?;
    if is_installed("etcd") {
        let (processes, urls) = etcd(&dir)?;
        others.push(processes);
        systems.push(("etcd put", Box::new(move |index| put_to_etcd(urls[index % NODES], index))));
    }
    if is_installed("nats-server") {
        let (processes, urls) = nats(&dir)?;
        others.push(processes);
        let connect = move |index| -> Result<Writer> {
            let (mut nats, body) = (Nats::connect(urls[index % NODES], index)?, "x".repeat(BYTES));
            Ok(Box::new(move || nats.ask("bench.news", &body)))
        };
        systems.push(("JetStream publish", Box::new(connect)));
        match with_nats(&dir, urls) {
            Ok(started) => {
                over_nats.extend(started);
                systems.push(("synod kv.put with NATS", call(&over_nats, "kv/put", put)));
            }
            Err(_) => eprintln!("nodes with --log did not start; they need a build with the feature `nats`"),
        }
    }
    bench
        .section("cluster: durable writes of 256 bytes to three nodes on this machine, which share its disk");
    for clients in [1, 64, 256] {
        let each = (bench.scale(24_000) / clients).clamp(20, 3_000);
        let mut measured = vec![(Vec::new(), Vec::new(), Vec::new()); systems.len()];
        for _ in 0..ROUNDS {
            for ((name, connect), (rates, p50s, p99s)) in systems.iter().zip(&mut measured) {
                bench.progress(&format!("{clients} clients, {name}"));
                let start = Instant::now();
                let mut times = in_parallel(clients as usize, &|index| {
                    // A single client uses each node for a third of the time.
                    let share = if clients == 1 { NODES } else { 1 };
                    let mut times = Vec::new();
                    for node in 0..share {
                        let mut send = connect(index + node)?;
                        for _ in 0..each / share as u64 {
                            let start = Instant::now();
                            send()?;
                            times.push(start.elapsed().as_secs_f64());
                        }
                    }
                    Ok(times)
                })?;
                rates.push(times.len() as f64 / start.elapsed().as_secs_f64());
                p50s.push(quantile(&mut times, 0.5) * 1e3);
                p99s.push(quantile(&mut times, 0.99) * 1e3);
            }
        }
        for ((name, _), (mut rates, mut p50s, mut p99s)) in systems.iter().zip(measured) {
            let name = format!("{}, {name}", plural(clients as usize, "client"));
            bench.fact(&name, quantile(&mut rates, 0.5), "writes/s");
            bench.fact(&format!("{name}: p50"), quantile(&mut p50s, 0.5), "ms");
            bench.fact(&format!("{name}: p99"), quantile(&mut p99s, 0.5), "ms");
        }
    }
    drop(systems);
    nodes.into_iter().chain(over_nats).try_for_each(Served::stop)?;
    drop(others);
    distant::measure(bench, &dir.join("distant"))
}

fn call<'n>(nodes: &'n [Served], verb: &'static str, fields: fn(usize) -> Value) -> Connect<'n> {
    Box::new(move |index| {
        let mut client = nodes[index % nodes.len()].client(&format!("client-{index}"))?;
        let body = fields(index).to_string();
        Ok(Box::new(move || client.call(verb, &body).map(drop)))
    })
}

/// Starts nodes that use these NATS servers instead of Raft.
fn with_nats(dir: &Path, servers: [SocketAddr; NODES]) -> Result<Vec<Served>> {
    let url = format!("nats://{}", servers.map(|server| server.to_string()).join(","));
    let start = |(nth, member): (usize, &SocketAddr)| {
        // The servers flush each write, but have neither monitoring ports nor users.
        let options =
            ["--log", &url, "--address", &member.to_string(), "--nats-accept-loss", "--insecure-nats"];
        Served::with(dir.join(format!("with-nats-{nth}")), &options)
    };
    free::<NODES>()?.iter().enumerate().map(start).collect()
}

fn is_installed(program: &str) -> bool {
    let found = Command::new(program).arg("--version").stdout(Stdio::null()).stderr(Stdio::null()).status();
    if found.is_err() {
        eprintln!("{program} is not installed, so there is no comparison with it");
    }
    found.is_ok()
}

fn etcd(dir: &Path) -> Result<(Vec<Running>, [SocketAddr; NODES])> {
    let (peers, clients, mut others) = (free::<NODES>()?, free()?, Vec::new());
    for (nth, client) in clients.iter().enumerate() {
        let mut command = Command::new("etcd");
        servers::etcd(&mut command, &dir.join(format!("etcd-{nth}")), *client, &peers, nth);
        others.push(Running::silent(&mut command)?);
    }
    until("etcd", || put_to_etcd(clients[0], 0)?())?;
    Ok((others, clients))
}

fn put_to_etcd(at: SocketAddr, index: usize) -> Result<Writer> {
    let mut client = Client::open(&at.to_string(), "", "")?;
    // Four digits are the base64 form of three bytes; the value has 256 times the letter x.
    let body = json!({"key": format!("{index:04}"), "value": "eHh4".repeat(BYTES / 3) + "eA=="}).to_string();
    Ok(Box::new(move || {
        let answer = client.post("/v3/kv/put", &body)?;
        if answer["header"].is_object() { Ok(()) } else { Err(answer.to_string().into()) }
    }))
}

fn nats(dir: &Path) -> Result<(Vec<Running>, [SocketAddr; NODES])> {
    let (peers, clients, mut others) = (free::<NODES>()?, free()?, Vec::new());
    for (nth, client) in clients.iter().enumerate() {
        let mut command = Command::new("nats-server");
        servers::nats(&mut command, &dir.join(format!("nats-{nth}")), *client, &peers, nth)?;
        others.push(Running::silent(&mut command)?);
    }
    let stream = json!({"name": "bench", "subjects": ["bench.>"], "num_replicas": NODES, "storage": "file"});
    until("JetStream", || {
        Nats::connect(clients[0], 0)?.ask("$JS.API.STREAM.CREATE.bench", &stream.to_string())
    })?;
    Ok((others, clients))
}

/// A connection that speaks the protocol of NATS.
struct Nats {
    stream: BufReader<TcpStream>,
    inbox: String,
}

impl Nats {
    fn connect(at: SocketAddr, index: usize) -> Result<Nats> {
        let stream = TcpStream::connect(at)?;
        stream.set_nodelay(true)?;
        stream.set_read_timeout(Some(Duration::from_secs(3)))?;
        let mut nats = Nats { stream: BufReader::new(stream), inbox: format!("inbox.{index}") };
        let hello = format!("CONNECT {{\"verbose\":false}}\r\nSUB {} 1\r\n", nats.inbox);
        nats.stream.get_mut().write_all(hello.as_bytes())?;
        Ok(nats)
    }

    /// Publishes a message and waits for the answer; fails if that is an error.
    fn ask(&mut self, subject: &str, body: &str) -> Result {
        let request = format!("PUB {subject} {} {}\r\n{body}\r\n", self.inbox, body.len());
        self.stream.get_mut().write_all(request.as_bytes())?;
        loop {
            let mut line = String::new();
            if self.stream.read_line(&mut line)? == 0 {
                return Err("the server closed the connection".into());
            }
            let words: Vec<&str> = line.split_whitespace().collect();
            match words[..] {
                ["PING"] => self.stream.get_mut().write_all(b"PONG\r\n")?,
                ["MSG", .., length] => {
                    let mut answer = vec![0; length.parse::<usize>()? + 2];
                    self.stream.read_exact(&mut answer)?;
                    let answer: Value = serde_json::from_slice(&answer)?;
                    return if answer["error"].is_null() { Ok(()) } else { Err(answer.to_string().into()) };
                }
                ["-ERR", ..] => return Err(line.into()),
                _ => {}
            }
        }
    }
}
