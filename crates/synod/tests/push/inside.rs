//! The node with its webhook sender in the test process, for options that the command line does not have, such as few slots or a table of names.

use crate::common::client::{Client, bytes, find, response};
use crate::common::until;
use serde_json::{Value, json};
use std::future::Future;
use std::io::{self, Read, Write};
use std::net::{IpAddr, TcpStream};
use std::path::Path;
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;
use synod::node::{Config, Node};
use synod::webhooks::{self, Resolve};
use tokio::sync::watch;

/// A node with its HTTP server and webhook sender.
pub struct Inside {
    pub node: Arc<Node>,
    /// Messages of the webhook sender for operators.
    pub said: Arc<Mutex<Vec<String>>>,
    stop: watch::Sender<bool>,
    thread: JoinHandle<()>,
}

impl Inside {
    /// Starts in this directory. `private`: as with `--push-to-private`.
    pub fn open(dir: &Path, private: bool, options: webhooks::Options) -> Inside {
        let mut config = Config::new(dir);
        config.push_to_private = private;
        let node = Arc::new(Node::open(config).unwrap());
        let said = Arc::<Mutex<Vec<String>>>::default();
        let says = said.clone();
        let say = Arc::new(move |line: &str| says.lock().unwrap().push(line.to_owned()));
        let options = webhooks::Options { say, ..options };
        let (stop, stopping) = watch::channel(false);
        let runs = node.clone();
        let thread = std::thread::spawn(move || {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
            runtime.block_on(async {
                let addr = "127.0.0.1:0".parse().unwrap();
                let http = synod::http::Options { addr, ..Default::default() };
                let mut closing = stopping.clone();
                let shutdown = async move { drop(closing.wait_for(|stop| *stop).await) };
                let webhooks = webhooks::run(runs.clone(), options, stopping);
                let (served, ()) = tokio::join!(synod::http::serve(runs, http, |_| {}, shutdown), webhooks);
                served.unwrap();
            });
        });
        let inside = Inside { node, said, stop, thread };
        until("the HTTP server", || find(inside.node.data()));
        inside
    }

    pub fn client(&self, agent: &str) -> Client {
        Client::new(self.node.data(), agent)
    }

    /// A successful command of the owner.
    pub fn say(&self, agent: &str, verb: &str, body: Value) -> Value {
        until(verb, || self.client(agent).command(verb, None, &body).ok()).yes()
    }

    pub fn set(&self, settings: &[(&str, u64)]) {
        for (name, value) in settings {
            self.say("owner", "space/set", json!({"name": name, "value": value}));
        }
    }

    /// Creates another principal and returns its token.
    pub fn principal(&self, name: &str) -> String {
        let token = format!("{name}-has-a-token-of-its-own");
        let hash = blake3::hash(token.as_bytes()).to_hex().to_string();
        self.say("owner", "space/grant", json!({"principal": name, "role": "agent", "token": hash}));
        token
    }

    /// A successful command with this token.
    pub fn say_with(&self, token: &str, agent: &str, verb: &str, body: &Value) {
        let (addr, _) = find(self.node.data()).unwrap();
        let mut socket = TcpStream::connect(addr).unwrap();
        let path = format!("/v1/default/{verb}");
        let headers = [("synod-agent", agent), ("connection", "close")];
        socket.write_all(&bytes(token, "POST", &path, &headers, &body.to_string())).unwrap();
        let mut read = Vec::new();
        socket.read_to_end(&mut read).unwrap();
        let (status, text, _) = response(&read).unwrap();
        assert_eq!(status, 200, "{text}");
    }

    /// Sends a message and returns its number.
    pub fn mail(&self, to: &str, n: u64) -> u64 {
        self.say("heron", "mail/send", json!({"to": to, "body": {"n": n}}))["message"].as_u64().unwrap()
    }

    /// Sends one message for each number.
    pub fn mails(&self, to: &str, numbers: impl IntoIterator<Item = u64>) {
        numbers.into_iter().for_each(|n| {
            self.mail(to, n);
        });
    }

    pub fn until_state(&self, message: u64, state: &str) -> Value {
        until(&format!("message {message} {state}"), || {
            let shown = self.client("owner").ask(&format!("mail/show?message={message}")).yes();
            (shown["state"] == state).then_some(shown)
        })
    }

    pub fn stop(self) {
        self.stop.send(true).unwrap();
        self.thread.join().unwrap();
        Arc::into_inner(self.node).expect("the only reference").stop();
    }
}

/// Resolves names from a table.
pub struct Table(pub Vec<(&'static str, Vec<IpAddr>)>);

impl Resolve for Table {
    fn resolve(&self, host: &str) -> Pin<Box<dyn Future<Output = io::Result<Vec<IpAddr>>> + Send>> {
        let found = self.0.iter().find(|(name, _)| *name == host).map(|(_, found)| found.clone());
        Box::pin(async move { found.ok_or_else(|| io::Error::other("no such name")) })
    }
}
