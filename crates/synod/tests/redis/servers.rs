//! A node with its Redis port, and a real Redis.

use crate::common::child::{Running, SYNOD, Tested};
use crate::common::until;
use crate::wire::{Client, find};
use serde_json::Value;
use std::process::{Command, Output, Stdio};
use tempfile::TempDir;

/// A server process, killed when it is dropped.
pub struct Server {
    child: Running,
    pub dir: TempDir,
    pub address: String,
    /// The password.
    pub token: String,
}

fn synod(dir: &TempDir, words: &[&str]) -> Command {
    let mut command = Command::new(SYNOD);
    command.args(words).args(["--space", "default", "--data"]).arg(dir.path()).stdin(Stdio::null());
    command
}

fn serve(dir: &TempDir, options: &[&str]) -> (Running, (String, String)) {
    let _ = std::fs::remove_file(dir.path().join("node.json"));
    let words = [&["serve", "--http", "127.0.0.1:0", "--redis", "127.0.0.1:0"], options].concat();
    let child = Running::start(synod(dir, &words).stdout(Stdio::null()));
    (child, until("a node", || find(dir.path())))
}

impl Server {
    pub fn synod(options: &[&str]) -> Server {
        let dir = tempfile::tempdir().unwrap();
        let (child, (address, token)) = serve(&dir, options);
        Server { child, dir, address, token }
    }

    pub fn redis() -> Server {
        let (dir, token) = (tempfile::tempdir().unwrap(), "secret".to_owned());
        let port =
            std::net::TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().port().to_string();
        let mut redis = Command::new("redis-server");
        redis.args(["--bind", "127.0.0.1", "--port", &port, "--save", "", "--databases", "1"]);
        redis.args(["--requirepass", &token]).current_dir(&dir).stdout(Stdio::null());
        let child = Running(redis.spawn().expect("install redis-server, or run `cargo xtask test api`"));
        let server = Server { child, dir, address: format!("127.0.0.1:{port}"), token };
        until("Redis", || Client::connect(&server.address).ok());
        server
    }

    /// Kills the node, and starts it again.
    pub fn restart(&mut self) {
        self.child.end();
        (self.child, (self.address, _)) = serve(&self.dir, &[]);
    }

    pub fn anonymous(&self) -> Client {
        Client::connect(&self.address).unwrap()
    }

    pub fn client(&self) -> Client {
        let mut client = self.anonymous();
        assert_eq!(client.ask(&format!("AUTH {}", self.token)), "+OK");
        client
    }

    /// Runs the command line on this node.
    pub fn run(&self, words: &[&str]) -> Output {
        synod(&self.dir, words).output().unwrap()
    }

    /// The JSON of a successful command line.
    pub fn json(&self, line: &str) -> Value {
        let output = self.run(&line.split(' ').chain(["--json"]).collect::<Vec<_>>());
        assert!(output.status.success(), "{line}: {output:?}");
        serde_json::from_slice(&output.stdout).unwrap()
    }

    /// Waits until so many commands are blocked.
    pub fn blocked(&self, count: usize) {
        let mut client = self.client();
        until("blocked commands", || {
            let said = client.ask("INFO clients") + &client.ask("SPACE.SHOW");
            (said.contains(&format!("blocked_clients:{count}\r"))
                || said.contains(&format!("\"parked\":{count},")))
            .then_some(())
        });
    }
}
