//! Real servers of NATS: `$NATS_SERVER`, or the one that `cargo xtask test` installs.

use crate::common::child::{Running, Tested};
use crate::common::until;
use crate::hosts::Hosts;
use crate::members::free_address;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};
use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

/// The stream of the space `default`.
pub const STREAM: &str = "synod_default";

/// The options of `synod serve` that accept a single server, unchecked flushes and the lack of users.
pub const ACCEPT: [&str; 2] = ["--nats-accept-loss", "--insecure-nats"];

/// One server or a cluster. They are killed when this is dropped.
pub struct Servers(Vec<Server>);

struct Server {
    dir: PathBuf,
    address: String,
    monitor: String,
    command: Command,
    child: Option<Running>,
}

impl Servers {
    /// Starts servers on this machine. `more` replaces fields of their configuration.
    pub fn start(dir: &Path, count: usize, more: &Value) -> Servers {
        let place = |nth| (dir.join(format!("nats-{nth}")), [(); 3].map(|()| free_address()));
        Servers::of((0..count).map(place).collect(), more, |_, command| command)
    }

    /// Starts a server on each of these hosts.
    pub fn on_hosts(hosts: &Hosts, which: Range<usize>) -> Servers {
        let place = |nth| {
            let addresses = [4222, 6222, 8222].map(|port| format!("{}:{port}", Hosts::address(nth)));
            (hosts.disk(nth).join("nats"), addresses)
        };
        let first = which.start;
        Servers::of(which.map(place).collect(), &json!({}), |nth, command| hosts.on(first + nth, &command))
    }

    fn of(
        places: Vec<(PathBuf, [String; 3])>,
        more: &Value,
        on: impl Fn(usize, Command) -> Command,
    ) -> Servers {
        let installed = Path::new(env!("CARGO_TARGET_TMPDIR")).join("../nats/bin/nats-server");
        let program = std::env::var_os("NATS_SERVER").map_or(installed, PathBuf::from);
        assert!(
            program.exists(),
            "run `cargo xtask test` once, or set NATS_SERVER to the path of nats-server"
        );
        let routes: Vec<String> = places.iter().map(|(_, [_, route, _])| format!("nats://{route}")).collect();
        let each = places.into_iter().enumerate().map(|(nth, (dir, [address, route, monitor]))| {
            let mut config = json!({"server_name": format!("n{nth}"), "listen": address, "http": monitor});
            config["jetstream"] = json!({"sync_interval": "always"});
            if routes.len() > 1 {
                config["cluster"] = json!({"name": "test", "listen": route, "routes": routes});
            }
            config.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
            if config["jetstream"].is_object() {
                config["jetstream"]["store_dir"] = json!(dir.join("store"));
            }
            fs::create_dir_all(&dir).unwrap();
            fs::write(dir.join("config"), config.to_string()).unwrap();
            let mut command = Command::new(&program);
            command.arg("--config").arg(dir.join("config")).arg("--log").arg(dir.join("log"));
            Server { dir, address, monitor, command: on(nth, command), child: None }
        });
        let mut servers = Servers(each.collect());
        (0..servers.0.len()).for_each(|nth| servers.run(nth));
        servers
    }

    /// The value of `--log`.
    pub fn url(&self) -> String {
        format!("nats://{}", self.0.iter().map(|server| &*server.address).collect::<Vec<_>>().join(","))
    }

    pub fn monitor(&self, nth: usize) -> String {
        format!("http://{}", self.0[nth].monitor)
    }

    pub fn store(&self, nth: usize) -> PathBuf {
        self.0[nth].dir.join("store")
    }

    pub fn run(&mut self, nth: usize) {
        let server = &mut self.0[nth];
        server.child = Some(Running::start(server.command.stdin(Stdio::null())));
        until("a server of NATS", || TcpStream::connect(&server.address).ok());
    }

    pub fn signal(&self, nth: usize, signal: Signal) {
        kill_process(Pid::from_child(self.0[nth].child.as_ref().unwrap()), signal).unwrap();
    }

    pub fn kill(&mut self, nth: usize) {
        self.0[nth].child = None;
    }

    /// Sends a request to the first server.
    pub fn ask(&self, subject: &str, body: &str) -> Option<Value> {
        let mut socket = TcpStream::connect(&self.0[0].address).ok()?;
        socket.set_read_timeout(Some(Duration::from_secs(1))).ok()?;
        let inbox = format!("inbox.{}", socket.local_addr().ok()?.port());
        let hello = format!("CONNECT {{\"verbose\":false}}\r\nSUB {inbox} 1\r\n");
        socket
            .write_all(format!("{hello}PUB {subject} {inbox} {}\r\n{body}\r\n", body.len()).as_bytes())
            .ok()?;
        let mut lines = BufReader::new(socket).lines().map_while(Result::ok);
        lines.find(|line| line.starts_with("MSG "))?;
        serde_json::from_str(&lines.next()?).ok()
    }

    /// The description of [`STREAM`].
    pub fn info(&self) -> Option<Value> {
        self.ask(&format!("$JS.API.STREAM.INFO.{STREAM}"), "")
    }

    /// Waits until all servers have caught up, and returns the one that leads [`STREAM`].
    pub fn leader(&self) -> usize {
        let leader = |stream: &str| {
            let cluster = self.ask(&format!("$JS.API.STREAM.INFO.{stream}"), "")?["cluster"].take();
            let current = cluster["replicas"].as_array()?.iter().filter(|other| other["current"] == true);
            cluster["leader"].as_str().filter(|_| current.count() + 1 == self.0.len())?[1..].parse().ok()
        };
        until("whole streams", || leader("KV_synod").and(leader(STREAM)))
    }
}

impl Drop for Servers {
    fn drop(&mut self) {
        if std::thread::panicking() {
            for stream in ["KV_synod", STREAM] {
                let info = self.ask(&format!("$JS.API.STREAM.INFO.{stream}"), "").unwrap_or_default();
                eprintln!("NATS says of {stream}: {} {} {}", info["cluster"], info["state"], info["error"]);
            }
        }
        for nth in 0..self.0.len() {
            self.kill(nth);
            if std::thread::panicking() {
                let log = fs::read_to_string(self.0[nth].dir.join("log")).unwrap_or_default();
                let lines: Vec<&str> = log.lines().collect();
                eprintln!("NATS server {nth} said:\n{}", lines[lines.len().saturating_sub(30)..].join("\n"));
            }
        }
    }
}
