//! A cluster of three nodes, and clients that use any of them.

use crate::common::child::clean_command;
use crate::common::client::{Answer, Client};
use crate::common::process::{Process, output, program, synod};
use crate::common::until;
use crate::hosts::Hosts;
use crate::jetstream::{ACCEPT, Servers};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

/// How long a client waits before it tries another node.
const PATIENCE: Duration = Duration::from_secs(2);

/// Three nodes; one may be dead.
pub struct Cluster {
    pub dirs: Vec<PathBuf>,
    pub nodes: Vec<Option<Process>>,
    /// Decides the order instead of Raft. Dropped before the hosts, on whose disks its logs are.
    pub nats: Option<Servers>,
    /// The machine of each node; `None` if they share one.
    pub hosts: Option<Hosts>,
    /// The binary of each node.
    pub programs: Vec<PathBuf>,
}

/// What a node uses.
#[derive(Clone, Copy, Debug)]
pub struct Usage {
    pub cpu_ms: u64,
    pub threads: u64,
    pub memory_mib: u64,
    pub files: u64,
}

/// The output of a command for people.
pub fn shown(data: &Path, words: &[&str]) -> String {
    String::from_utf8(output(synod(data, words)).stdout).unwrap()
}

/// An address on which nothing listens now.
pub fn free_address() -> String {
    synod_rig::free::<1>().unwrap()[0].to_string()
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
        Cluster::of(["a", "b", "c"].map(|name| dir.join(name)).into(), None, nats, program())
    }

    /// The same with Raft and another binary.
    pub fn of_release(dir: &Path, program: PathBuf) -> Cluster {
        Cluster::of(["a", "b", "c"].map(|name| dir.join(name)).into(), None, None, program)
    }

    /// The same with a machine for each node, and for each of three servers of NATS.
    pub fn on_hosts(dir: &Path, with_nats: bool) -> Cluster {
        let hosts = Hosts::start(dir, if with_nats { 6 } else { 3 });
        let nats = with_nats.then(|| Servers::on_hosts(&hosts, 3..6));
        Cluster::of((0..3).map(|nth| hosts.disk(nth).join("data")).collect(), Some(hosts), nats, program())
    }

    /// Three machines, of which none has a node yet.
    pub fn of_empty_hosts(dir: &Path) -> Cluster {
        let hosts = Hosts::start(dir, 3);
        let (dirs, programs) = ((0..3).map(|nth| hosts.disk(nth).join("data")).collect(), vec![program(); 3]);
        Cluster { dirs, nodes: vec![None, None, None], hosts: Some(hosts), nats: None, programs }
    }

    fn of(dirs: Vec<PathBuf>, hosts: Option<Hosts>, nats: Option<Servers>, program: PathBuf) -> Cluster {
        let mut cluster =
            Cluster { dirs, nodes: vec![None, None, None], hosts, nats, programs: vec![program; 3] };
        cluster.run(0);
        Client::new(&cluster.dirs[0], "heron")
            .surely("queue/push", "before", &json!({"queue": "q", "body": 0}))
            .yes();
        assert!(cluster.nodes[0].take().unwrap().stop().success());
        if cluster.nats.is_some() {
            cluster.enter(0);
        } else {
            cluster.tell(0, &["cluster", "init", "--no-start", "--address", &cluster.address(0)]);
            cluster.run(0);
        }
        [1, 2].into_iter().for_each(|nth| cluster.add(nth, 0));
        until("three voters", || cluster.is_whole().then_some(()));
        cluster
    }

    /// Where other members reach a node.
    pub fn address(&self, nth: usize) -> String {
        if self.hosts.is_some() { format!("{}:7172", Hosts::address(nth)) } else { free_address() }
    }

    /// Starts a node.
    pub fn run(&mut self, nth: usize) {
        self.serve(nth, &[]);
    }

    /// A command on the machine of a node.
    pub fn command(&self, nth: usize, words: &[&str]) -> Command {
        let mut command = clean_command(&self.programs[nth]);
        command.args(words).arg("--data").arg(&self.dirs[nth]);
        self.hosts.as_ref().map(|hosts| hosts.on(nth, &command)).unwrap_or(command)
    }

    pub fn tell(&self, nth: usize, words: &[&str]) {
        let output = output(self.command(nth, words));
        assert!(output.status.success(), "{words:?}: {output:?}");
    }

    /// The same with more options.
    pub fn serve(&mut self, nth: usize, more: &[&str]) {
        let http =
            if self.hosts.is_some() { format!("{}:7171", Hosts::address(nth)) } else { "127.0.0.1:0".into() };
        let serve = self.command(nth, &[&["serve", "--insecure-http", "--http", &http], more].concat());
        self.nodes[nth] = Some(Process::run(serve, &self.dirs[nth]));
    }

    /// Starts a node with NATS for the first time.
    fn enter(&mut self, nth: usize) {
        let (url, address) = (self.nats.as_ref().unwrap().url(), self.address(nth));
        self.serve(nth, &[&["--log", &url, "--address", &address], &ACCEPT[..]].concat());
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
        self.tell(nth, &["cluster", "join", "--no-start", "--address", &address, invitation]);
        self.run(nth);
    }

    /// Sends SIGKILL to a node.
    pub fn kill(&mut self, nth: usize) {
        self.nodes[nth].take().unwrap().kill();
    }

    pub fn signal(&self, nth: usize, signal: Signal) {
        kill_process(Pid::from_raw(self.nodes[nth].as_ref().unwrap().pid() as i32).unwrap(), signal).unwrap();
    }

    /// The number of a member.
    pub fn id(&self, nth: usize) -> String {
        synod_node::cluster::Identity::read(&self.dirs[nth]).unwrap().unwrap().id.to_string()
    }

    /// A metric of the whole node.
    pub fn metric(&self, nth: usize, name: &str) -> Option<u64> {
        self.metric_as(nth, name)
    }

    /// The same as another type.
    pub fn metric_as<T: std::str::FromStr>(&self, nth: usize, name: &str) -> Option<T> {
        let text = Client::new(&self.dirs[nth], "probe").text("GET", "/metrics", &[], "").ok()?.1;
        text.lines().find_map(|line| line.strip_prefix(&format!("synod_{name} "))?.parse().ok())
    }

    pub fn usage(&self, nth: usize) -> Usage {
        let process = PathBuf::from(format!("/proc/{}", self.nodes[nth].as_ref().unwrap().pid()));
        let stat = std::fs::read_to_string(process.join("stat")).unwrap();
        let field =
            |nth| stat.rsplit_once(") ").unwrap().1.split(' ').nth(nth).unwrap().parse::<u64>().unwrap();
        let files = process.join("fd").read_dir().unwrap().count() as u64;
        Usage { cpu_ms: (field(11) + field(12)) * 10, threads: field(17), memory_mib: field(21) >> 8, files }
    }

    /// The answer of a node to `/cluster`.
    pub fn about(&self, nth: usize) -> Option<Value> {
        let mut client = Client::new(&self.dirs[nth], "status").within(PATIENCE);
        Some(client.exchange("GET", "/cluster", &[], "").ok()?.json)
    }

    /// What a node knows about the group of the space, and its own number.
    pub fn group(&self, nth: usize) -> Option<Value> {
        let about = self.about(nth)?;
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

    /// Whether all members vote and have caught up, in all spaces.
    pub fn is_whole(&self) -> bool {
        let is_whole = |group: &Value| {
            let members = group["members"].as_array().map_or(&[][..], Vec::as_slice);
            let newest = group["entries"].as_u64().unwrap_or_default();
            // While clients work, the newest entries are still on their way.
            let has =
                |member: &Value| member["entries"].as_u64().is_some_and(|has| has > 0 && has + 50 >= newest);
            let keeps_up =
                |member: &Value| ["lag_ms", "heard_ms"].iter().all(|ms| member[ms].as_u64() < Some(1_000));
            let is_current = |member: &&Value| member["votes"] == true && has(member) && keeps_up(member);
            members.iter().filter(is_current).count() == 3 && !group["leader"].is_null()
        };
        let knows = |about: Value| about["spaces"].as_object().is_some_and(|all| all.values().all(is_whole));
        (0..3).all(|nth| self.about(nth).is_some_and(knows))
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

    /// Writes the key `a` of a space, which creates the space.
    pub fn put(&mut self, space: &str, value: usize) {
        let (path, body) = (format!("/v1/{space}/kv/put"), json!({"key": "a", "value": value}).to_string());
        self.until_answered(&path, |client| client.exchange("POST", &path, &[], &body)).yes();
    }

    /// Reads that key.
    pub fn get(&mut self, space: &str) -> Option<u64> {
        let path = format!("/v1/{space}/kv/get?key=a");
        self.until_answered(&path, |client| client.exchange("GET", &path, &[], "")).json["value"].as_u64()
    }

    /// Sends a command until it is answered; the request key makes that safe.
    pub fn surely(&mut self, verb: &str, key: &str, body: &Value) -> Answer {
        self.until_answered(verb, |client| client.command(verb, Some(key), body))
    }
}
