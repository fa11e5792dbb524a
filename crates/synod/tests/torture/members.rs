//! A cluster of three nodes, and clients that use any of them.

use crate::common::client::{Answer, Client};
use crate::common::process::{Process, output, synod};
use crate::common::until;
use crate::hosts::Hosts;
use crate::jetstream::Servers;
use serde_json::{Value, json};
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// How long a client waits before it tries another node.
const PATIENCE: Duration = Duration::from_secs(2);

/// Three nodes; one may be dead.
pub struct Cluster {
    pub dirs: Vec<PathBuf>,
    pub nodes: Vec<Option<Process>>,
    /// The machine of each node; `None` if they share one.
    pub hosts: Option<Hosts>,
    /// Decides the order instead of Raft.
    pub nats: Option<Servers>,
}

/// An address on which nothing listens now.
pub fn free_address() -> String {
    TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().to_string()
}

/// The output of a successful command.
pub fn told(data: &Path, words: &[&str]) -> Value {
    let output = output(synod(data, &[words, &["--json"]].concat()));
    assert!(output.status.success(), "{words:?}: {output:?}");
    serde_json::from_slice(&output.stdout).unwrap()
}

/// The output of `cluster status`, also during an election. Its exit code must tell whether the leaders answer.
pub fn cluster_status(data: &Path) -> Value {
    let output = output(synod(data, &["cluster", "status", "--json"]));
    let status: Value = serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{output:?}"));
    let is_led = |group: &Value| {
        let members = group["members"].as_array().unwrap();
        !group["leader"].is_null() && members.iter().any(|member| !member["entries"].is_null())
    };
    let code = if status["spaces"].as_object().unwrap().values().all(is_led) { 0 } else { 4 };
    assert_eq!(output.status.code(), Some(code), "{output:?}");
    status
}

impl Cluster {
    /// Begins with one node that has data, and adds the others.
    pub fn start(dir: &Path) -> Cluster {
        Cluster::with(dir, None)
    }

    /// The same, with NATS if it is given.
    pub fn with(dir: &Path, nats: Option<Servers>) -> Cluster {
        Cluster::of(["a", "b", "c"].map(|name| dir.join(name)).into(), None, nats)
    }

    /// The same with a machine for each node, and for each of three servers of NATS.
    pub fn on_hosts(dir: &Path, with_nats: bool) -> Cluster {
        let hosts = Hosts::start(dir, if with_nats { 6 } else { 3 });
        let nats = with_nats.then(|| Servers::on_hosts(&hosts, 3..6));
        Cluster::of((0..3).map(|nth| hosts.disk(nth).join("data")).collect(), Some(hosts), nats)
    }

    fn of(dirs: Vec<PathBuf>, hosts: Option<Hosts>, nats: Option<Servers>) -> Cluster {
        let mut cluster = Cluster { dirs, nodes: vec![None, None, None], hosts, nats };
        cluster.run(0);
        Client::new(&cluster.dirs[0], "heron")
            .surely("queue/push", "before", &json!({"queue": "q", "body": 0}))
            .yes();
        assert!(cluster.nodes[0].take().unwrap().stop().success());
        if cluster.nats.is_some() {
            cluster.enter(0);
        } else {
            told(&cluster.dirs[0], &["cluster", "init", "--no-start", "--address", &cluster.address(0)]);
            cluster.run(0);
        }
        [1, 2].into_iter().for_each(|nth| cluster.add(nth, 0));
        until("three voters", || cluster.is_whole().then_some(()));
        cluster
    }

    /// Where other members reach a node.
    fn address(&self, nth: usize) -> String {
        if self.hosts.is_some() { format!("{}:7172", Hosts::address(nth)) } else { free_address() }
    }

    /// Starts a node.
    pub fn run(&mut self, nth: usize) {
        self.serve(nth, &[]);
    }

    fn serve(&mut self, nth: usize, more: &[&str]) {
        let (dir, on_host) = (&self.dirs[nth], format!("{}:7171", Hosts::address(nth)));
        let serve = |words: &[&str]| synod(dir, &[words, more].concat());
        let serve = match &self.hosts {
            None => serve(&["serve", "--http", "127.0.0.1:0"]),
            Some(hosts) => hosts.on(nth, &serve(&["serve", "--insecure-http", "--http", &on_host])),
        };
        self.nodes[nth] = Some(Process::run(serve, dir));
    }

    /// Starts a node with NATS for the first time.
    fn enter(&mut self, nth: usize) {
        self.serve(nth, &["--log", &self.nats.as_ref().unwrap().url(), "--address", &self.address(nth)]);
    }

    /// Makes the empty directory of a node a member, with the help of a running one.
    pub fn add(&mut self, nth: usize, member: usize) {
        if self.nats.is_some() {
            return self.enter(nth);
        }
        let invited = told(&self.dirs[member], &["cluster", "invite"]);
        self.join(nth, invited["invitation"].as_str().unwrap());
    }

    /// Makes the empty directory of a node a member, and starts it.
    pub fn join(&mut self, nth: usize, invitation: &str) {
        let address = self.address(nth);
        told(&self.dirs[nth], &["cluster", "join", "--no-start", "--address", &address, invitation]);
        self.run(nth);
    }

    /// Sends SIGKILL to a node.
    pub fn kill(&mut self, nth: usize) {
        self.nodes[nth].take().unwrap().kill();
    }

    /// What a node knows about the group of the space, and its own number.
    pub fn group(&self, nth: usize) -> Option<Value> {
        let mut client = Client::new(&self.dirs[nth], "status").within(PATIENCE);
        let about = client.exchange("GET", "/cluster", &[], "").ok()?.json;
        let mut group = about["spaces"]["default"].clone();
        if !group.is_null() {
            group["own"] = about["id"].clone();
        }
        Some(group)
    }

    /// The node that leads, as it knows itself.
    pub fn leader(&self) -> Option<usize> {
        (0..3).filter(|nth| self.nodes[*nth].is_some()).find(|nth| {
            let group = self.group(*nth).unwrap_or_default();
            !group["leader"].is_null() && group["leader"] == group["own"]
        })
    }

    /// Whether all members vote and have caught up.
    pub fn is_whole(&self) -> bool {
        let groups: Vec<Value> = (0..3).filter_map(|nth| self.group(nth)).collect();
        groups.len() == 3
            && groups.iter().all(|group| {
                let members = group["members"].as_array().map_or(&[][..], Vec::as_slice);
                let newest = group["entries"].as_u64().unwrap_or_default();
                // While clients work, the newest entries are still on their way.
                let has = |member: &Value| member["entries"].as_u64().is_some_and(|has| has + 50 >= newest);
                let is_current = |member: &&Value| member["votes"] == true && has(member);
                members.iter().filter(is_current).count() == 3 && !group["leader"].is_null()
            })
    }
}

/// A client that uses another node when one does not answer.
pub struct Anywhere {
    clients: Vec<Client>,
    at: usize,
}

impl Anywhere {
    pub fn new(dirs: &[PathBuf], agent: &str) -> Anywhere {
        let client = |dir: &PathBuf| Client::new(dir, agent).within(PATIENCE);
        Anywhere { clients: dirs.iter().map(client).collect(), at: 0 }
    }

    /// Waits long for each node, for requests that take long.
    pub fn patient(mut self) -> Anywhere {
        self.clients.iter_mut().for_each(|client| client.patience = crate::common::LONG / 2);
        self
    }

    /// Repeats a request until a node answers it.
    pub fn until_answered(
        &mut self,
        what: &str,
        mut ask: impl FnMut(&mut Client) -> std::io::Result<Answer>,
    ) -> Answer {
        until(what, || {
            let answer = ask(&mut self.clients[self.at]).ok().filter(|answer| !answer.is_fault());
            if answer.is_none() {
                self.at = (self.at + 1) % self.clients.len();
            }
            answer
        })
    }

    /// Sends a command until it is answered; the request key makes that safe.
    pub fn surely(&mut self, verb: &str, key: &str, body: &Value) -> Answer {
        self.until_answered(verb, |client| client.command(verb, Some(key), body))
    }
}
