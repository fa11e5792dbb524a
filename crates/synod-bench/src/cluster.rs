//! Measures a cluster of three nodes on this machine, in turns with three nodes of etcd and of NATS JetStream if these are installed.
//! A build with the feature `nats` also measures three nodes whose order that JetStream decides.
//!
//! Each client sends a durable write of 256 bytes, waits for its answer, and sends the next one. Clients are spread over the nodes.
//! Synod and etcd are used over HTTP with JSON, JetStream over the protocol of NATS. Every node flushes before it counts towards a majority.

use std::fs;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::thread::sleep;
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use crate::Result;
use crate::report::{Bench, quantile};
use crate::served::{Client, Served, in_parallel, synod};

const NODES: usize = 3;
const BYTES: usize = 256;
/// Each system is measured this often, in turns with the others; the medians count.
const ROUNDS: usize = 3;
/// How long a system may take until it accepts writes.
const PATIENCE: Duration = Duration::from_secs(30);

/// Sends one write and waits for its answer.
type Send = Box<dyn FnMut() -> Result>;
/// Connects the client with this number.
type Connect<'s> = Box<dyn Fn(usize) -> Result<Send> + Sync + 's>;

pub fn measure(bench: &mut Bench) -> Result {
    bench.progress("three nodes of each system");
    let dir = bench.path("cluster");
    let nodes = cluster(&dir, NODES, &[])?;
    let put = |index| json!({"key": format!("k{index}"), "value": "x".repeat(BYTES)});
    let (mut others, mut over_nats) = (Vec::new(), Vec::new());
    let mut systems: Vec<(&str, Connect<'_>)> = vec![
        ("synod kv.put", call(&nodes, "kv/put", put)),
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
        let connect = move |index| -> Result<Send> {
            let (mut nats, body) = (Nats::connect(urls[index % NODES], index)?, "x".repeat(BYTES));
            Ok(Box::new(move || nats.ask("bench.news", &body).map(drop)))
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
    bench.part("cluster: durable writes of 256 bytes to three nodes on this machine, which share its disk");
    for clients in [1, 64, 256] {
        let each = (bench.scale(24_000) / clients).clamp(20, 3_000);
        let mut measured = vec![(Vec::new(), Vec::new(), Vec::new()); systems.len()];
        for _ in 0..ROUNDS {
            for ((name, connect), (rates, middles, slow)) in systems.iter().zip(&mut measured) {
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
                middles.push(quantile(&mut times, 0.5) * 1e3);
                slow.push(quantile(&mut times, 0.99) * 1e3);
            }
        }
        for ((name, _), (mut rates, mut middles, mut slow)) in systems.iter().zip(measured) {
            let name = format!("{clients} {}, {name}", if clients == 1 { "client" } else { "clients" });
            bench.fact(&name, quantile(&mut rates, 0.5), "writes/s");
            bench.fact(&format!("{name}: p50"), quantile(&mut middles, 0.5), "ms");
            bench.fact(&format!("{name}: p99"), quantile(&mut slow, 0.5), "ms");
        }
    }
    drop(systems);
    nodes.into_iter().chain(over_nats).try_for_each(Served::stop)
}

fn call<'n>(nodes: &'n [Served], verb: &'static str, fields: fn(usize) -> Value) -> Connect<'n> {
    Box::new(move |index| {
        let mut client = nodes[index % NODES].client(&format!("client-{index}"))?;
        let body = fields(index).to_string();
        Ok(Box::new(move || client.call(verb, &body).map(drop)))
    })
}

/// Nodes of Synod whose order these servers decide.
fn with_nats(dir: &Path, servers: [SocketAddr; NODES]) -> Result<Vec<Served>> {
    let url = format!("nats://{}", servers.map(|server| server.to_string()).join(","));
    let start = |(nth, member): (usize, &SocketAddr)| {
        Served::with(dir.join(format!("with-nats-{nth}")), &["--log", &url, "--address", &member.to_string()])
    };
    free()?.iter().enumerate().map(start).collect()
}

/// Addresses on which nothing listens now.
fn free() -> Result<[SocketAddr; NODES]> {
    let listeners: Vec<TcpListener> =
        (0..NODES).map(|_| TcpListener::bind("127.0.0.1:0")).collect::<Result<_, _>>()?;
    let addresses: Vec<SocketAddr> =
        listeners.iter().map(TcpListener::local_addr).collect::<Result<_, _>>()?;
    Ok(std::array::from_fn(|nth| addresses[nth]))
}

/// Waits until something succeeds.
fn until<T>(what: &str, mut look: impl FnMut() -> Result<T>) -> Result<T> {
    let begun = Instant::now();
    loop {
        match look() {
            Err(why) if begun.elapsed() > PATIENCE => return Err(format!("{what}: {why}").into()),
            Err(_) => sleep(Duration::from_millis(50)),
            done => return done,
        }
    }
}

/// Nodes of Synod that all vote.
pub fn cluster(dir: &Path, count: usize, options: &[&str]) -> Result<Vec<Served>> {
    let (mut nodes, mut invitation) = (Vec::new(), String::new());
    for nth in 0..count {
        let [member, ..] = free()?;
        let data = dir.join(format!("node-{nth}"));
        let mut command = synod()?;
        let verb = if nth == 0 { "init" } else { "join" };
        command.args(["cluster", verb, "--json", "--no-start", "--address", &member.to_string(), "--data"]);
        command.arg(&data).args((nth > 0).then_some(&invitation));
        let output = command.output()?;
        if !output.status.success() {
            return Err(String::from_utf8_lossy(&output.stderr).into());
        }
        if nth == 0 {
            let begun: Value = serde_json::from_slice(&output.stdout)?;
            invitation = begun["invitation"].as_str().unwrap_or_default().to_owned();
        }
        nodes.push(Served::with(data, options)?);
    }
    until("voting members", || {
        let about = nodes[0].client("owner")?.get("/cluster")?;
        let members = about["spaces"]["default"]["members"].as_array().map_or(&[][..], Vec::as_slice);
        let voters = members.iter().filter(|member| member["votes"] == true).count();
        if voters == count { Ok(()) } else { Err(format!("{voters} vote").into()) }
    })?;
    Ok(nodes)
}

fn is_installed(program: &str) -> bool {
    let found = Command::new(program).arg("--version").stdout(Stdio::null()).stderr(Stdio::null()).status();
    if found.is_err() {
        eprintln!("{program} is not installed, so there is no comparison with it");
    }
    found.is_ok()
}

/// Processes of another system, killed when this is dropped.
struct Others(Vec<Child>);

impl Others {
    fn start(&mut self, command: &mut Command) -> Result {
        self.0.push(command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).spawn()?);
        Ok(())
    }
}

impl Drop for Others {
    fn drop(&mut self) {
        for child in &mut self.0 {
            let _ = child.kill();
            let _ = child.wait();
        }
    }
}

fn etcd(dir: &Path) -> Result<(Others, [SocketAddr; NODES])> {
    let (peers, clients, mut others) = (free()?, free()?, Others(Vec::new()));
    let all: Vec<String> = peers.iter().enumerate().map(|(nth, at)| format!("n{nth}=http://{at}")).collect();
    for (nth, (peer, client)) in peers.iter().zip(&clients).enumerate() {
        let mut command = Command::new("etcd");
        command.args(["--name", &format!("n{nth}"), "--initial-cluster", &all.join(","), "--data-dir"]);
        command.arg(dir.join(format!("etcd-{nth}")));
        for name in ["listen-peer-urls", "initial-advertise-peer-urls"] {
            command.arg(format!("--{name}=http://{peer}"));
        }
        for name in ["listen-client-urls", "advertise-client-urls"] {
            command.arg(format!("--{name}=http://{client}"));
        }
        others.start(&mut command)?;
    }
    until("etcd", || put_to_etcd(clients[0], 0)?())?;
    Ok((others, clients))
}

fn put_to_etcd(at: SocketAddr, index: usize) -> Result<Send> {
    let mut client = Client::open(&at.to_string(), "", "")?;
    // Four digits are the base64 form of three bytes; the value has 256 times the letter x.
    let body = json!({"key": format!("{index:04}"), "value": "eHh4".repeat(BYTES / 3) + "eA=="}).to_string();
    Ok(Box::new(move || {
        let answer = client.post("/v3/kv/put", &body)?;
        if answer["header"].is_object() { Ok(()) } else { Err(answer.to_string().into()) }
    }))
}

fn nats(dir: &Path) -> Result<(Others, [SocketAddr; NODES])> {
    let (peers, clients, mut others) = (free()?, free()?, Others(Vec::new()));
    let routes: Vec<String> = peers.iter().map(|at| format!("nats://{at}")).collect();
    for (nth, (peer, client)) in peers.iter().zip(&clients).enumerate() {
        let config = json!({
            "server_name": format!("n{nth}"),
            "listen": client.to_string(),
            "jetstream": {"store_dir": dir.join(format!("nats-{nth}")), "sync_interval": "always"},
            "cluster": {"name": "bench", "listen": peer.to_string(), "routes": routes},
        });
        let path = dir.join(format!("nats-{nth}.json"));
        fs::write(&path, config.to_string())?;
        others.start(Command::new("nats-server").arg("--config").arg(path))?;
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
        stream.set_read_timeout(Some(PATIENCE / 10))?;
        let mut nats = Nats { stream: BufReader::new(stream), inbox: format!("inbox.{index}") };
        let hello = format!("CONNECT {{\"verbose\":false}}\r\nSUB {} 1\r\n", nats.inbox);
        nats.stream.get_mut().write_all(hello.as_bytes())?;
        Ok(nats)
    }

    /// Publishes a message and returns the answer to it.
    fn ask(&mut self, subject: &str, body: &str) -> Result<Value> {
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
                    return if answer["error"].is_null() {
                        Ok(answer)
                    } else {
                        Err(answer.to_string().into())
                    };
                }
                ["-ERR", ..] => return Err(line.into()),
                _ => {}
            }
        }
    }
}
