//! The machines of a council, each a data directory, and their processes.

use crate::common::child::{Running, SYNOD, Said, Tested};
use crate::hosts::Hosts;
use serde_json::Value;
use std::collections::HashMap;
use std::fs::File;
use std::net::TcpListener;
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use synod_client::{Options, Space, Synod};

pub const OWNERS: [&str; 4] = ["ada", "bo", "cy", "dan"];
pub const PATIENCE: Duration = Duration::from_secs(90);

pub struct Council {
    pub dir: tempfile::TempDir,
    processes: HashMap<String, Running>,
    /// A machine for each owner, and one for agents; `None` if they share one.
    pub hosts: Option<Hosts>,
    /// The machines that run another release, and its program.
    pub programs: HashMap<String, PathBuf>,
}

/// Repeats `look` until it finds something.
pub fn until<T>(what: &str, look: impl FnMut() -> Option<T>) -> T {
    crate::common::until_within(PATIENCE, what, look)
}

/// A free address. Each test process has a host of its own, so that no other takes the port while a node is down.
pub fn address() -> String {
    let [.., a, b, c] = std::process::id().to_be_bytes();
    let host = if cfg!(target_os = "linux") { [127, 64 | a & 63, b, c] } else { [127, 0, 0, 1] };
    static GIVEN: std::sync::Mutex<std::collections::BTreeSet<u16>> =
        std::sync::Mutex::new(std::collections::BTreeSet::new());
    let free = |_| TcpListener::bind((std::net::Ipv4Addr::from(host), 0)).unwrap().local_addr().unwrap();
    (0..100).map(free).find(|it| GIVEN.lock().unwrap().insert(it.port())).unwrap().to_string()
}

fn host(machine: &str) -> usize {
    OWNERS.iter().position(|owner| *owner == machine).unwrap_or(OWNERS.len())
}

impl Council {
    /// Four owners have exchanged their cards; no node runs.
    pub fn found() -> Council {
        Council::empty(false).founded()
    }

    /// No machine has a key yet.
    pub fn empty(has_hosts: bool) -> Council {
        let dir = tempfile::tempdir().unwrap();
        let hosts = has_hosts.then(|| Hosts::start(dir.path(), OWNERS.len() + 1));
        Council { dir, processes: HashMap::new(), hosts, programs: HashMap::new() }
    }

    fn founded(self) -> Council {
        let council = self;
        let cards = OWNERS.map(|name| council.card(name, name));
        for (nth, name) in OWNERS.iter().enumerate() {
            let others = [&cards[nth + 1..], &cards[..nth]].concat().join(" ");
            council.json(name, &format!("council join {others}"));
        }
        council
    }

    /// The same with all nodes running, and 1,000 credits for ada.
    pub fn running() -> Council {
        Council::running_on(false)
    }

    /// The same, with a network namespace for each machine if it `has_hosts`.
    pub fn running_on(has_hosts: bool) -> Council {
        Council::empty(has_hosts).started()
    }

    /// Founds and starts a council on these machines.
    pub fn started(self) -> Council {
        let mut council = self.founded();
        OWNERS.iter().for_each(|name| council.start(name, "serve"));
        council.decide("issue credits ada 1000", &OWNERS[..3]);
        council
    }

    /// Creates the key of an owner on a machine.
    pub fn card(&self, machine: &str, name: &str) -> String {
        let address =
            if self.hosts.is_some() { format!("{}:7173", Hosts::address(host(machine))) } else { address() };
        let made = self.json(machine, &format!("council init {name} --address {address}"));
        made["card"].as_str().unwrap().to_owned()
    }

    pub fn data(&self, machine: &str) -> PathBuf {
        self.dir.path().join(machine)
    }

    pub fn command(&self, machine: &str, line: &str) -> Command {
        let mut command = Command::new(self.programs.get(machine).map_or(SYNOD.as_ref(), PathBuf::as_path));
        command.args(line.split_whitespace()).current_dir(self.dir.path()).stdin(Stdio::null());
        command.env_clear().env("HOME", self.dir.path()).env("SYNOD_DATA", self.data(machine));
        let Some(mut inside) = self.hosts.as_ref().map(|hosts| hosts.on(host(machine), &command)) else {
            return command;
        };
        inside.current_dir(self.dir.path()).stdin(Stdio::null());
        inside
    }

    /// Runs a line of a shell on a machine, in a home folder.
    pub fn shell(&self, machine: &str, home: &str, line: &str) -> Command {
        let (mut shell, home) = (Command::new("sh"), self.data(home));
        std::fs::create_dir_all(&home).unwrap();
        let path = format!(
            "{}:{}",
            std::path::Path::new(SYNOD).parent().unwrap().display(),
            std::env::var("PATH").unwrap()
        );
        shell.args(["-c", line]).current_dir(&home).stdin(Stdio::null());
        shell.env_clear().env("PATH", path).env("HOME", home).env("SYNOD_DATA", self.data(machine));
        shell
    }

    pub fn run(&self, machine: &str, line: &str) -> Said {
        Said::from(self.command(machine, line).output().unwrap())
    }

    /// Runs a command that must succeed.
    #[track_caller]
    pub fn json(&self, machine: &str, line: &str) -> Value {
        let ran = self.run(machine, &format!("{line} --json"));
        assert_eq!(ran.exit, 0, "{machine}: {line}: {ran:?}");
        serde_json::from_str(&ran.out).unwrap()
    }

    /// Runs a command that must fail with this text.
    #[track_caller]
    pub fn fails(&self, machine: &str, line: &str, text: &str) {
        let ran = self.run(machine, line);
        assert!(
            ran.exit > 0 && (ran.err.contains(text) || ran.out.contains(text)),
            "{machine}: {line}: {ran:?}"
        );
    }

    /// The first of these owners proposes, and the others sign.
    pub fn decide(&self, proposal: &str, owners: &[&str]) -> Value {
        let proposed = self.json(owners[0], &format!("council propose {proposal}"));
        let sign = |passed: Value, owner: &&str| {
            self.json(owner, &format!("council sign --yes {}", passed["motion"].as_str().unwrap()))
        };
        owners[1..].iter().fold(proposed, sign)
    }

    /// Starts `serve` or `proxy`, and waits until it listens.
    pub fn start(&mut self, machine: &str, how: &str) {
        let path = self.dir.path().join(format!("{machine}.log"));
        let log = File::create(&path).unwrap();
        let mut command = self.command(machine, &format!("{how} --http 127.0.0.1:0"));
        let child = Running::start(command.stdout(log.try_clone().unwrap()).stderr(log));
        let child = self.processes.entry(machine.to_owned()).insert_entry(child).into_mut();
        until("the node", || {
            let said = std::fs::read_to_string(&path).unwrap();
            assert!(child.try_wait().unwrap().is_none(), "{machine} has ended: {said}");
            said.contains("ready at").then_some(())
        });
    }

    /// Ends a process with SIGKILL.
    pub fn kill(&mut self, machine: &str) {
        let mut child = self.processes.remove(machine).unwrap();
        assert!(child.try_wait().unwrap().is_none(), "{machine} has ended by itself");
        child.end();
    }

    /// Joins with the invitation in a reply, and starts the node.
    pub fn follow(&mut self, machine: &str, invited: &Value) {
        self.json(machine, &format!("council join {}", invited["invitation"].as_str().unwrap()));
        self.start(machine, "serve");
    }

    /// Replaces one directory with a copy of another.
    pub fn copy(&self, from: &str, to: &str) {
        assert!(
            self.shell(from, "", &format!("rm -rf {to} && cp -a {from} {to}")).status().unwrap().success()
        );
    }

    /// The status that a machine sees, once no change waits and so many members answer.
    pub fn settled(&self, machine: &str, members: usize) -> Value {
        until("the members to settle", || {
            let status: Value = serde_json::from_str(&self.run(machine, "council status --json").out).ok()?;
            let well = status["members"]
                .as_array()?
                .iter()
                .filter(|it| it["index"].as_u64() > Some(0) && it["state"] != "behind");
            (well.count() == members && status["changing"] == false).then_some(status)
        })
    }

    /// Whether a machine accepts a receipt.
    pub fn verify(&self, machine: &str, receipt: &str) -> Said {
        std::fs::write(self.data("receipt"), receipt).unwrap();
        self.run(machine, "council verify receipt")
    }

    /// Admits an agent of ada with a machine of its own, and starts its proxy.
    pub fn admit(&mut self, name: &str) {
        let card = self.json(name, &format!("council init ada/{name}"));
        let admitted = self.json("ada", &format!("council admit {}", card["card"].as_str().unwrap()));
        self.json(name, &format!("council join {}", admitted["invitation"].as_str().unwrap()));
        self.start(name, "proxy");
    }

    /// The SDK, connected to the proxy of a machine.
    pub fn space(&self, machine: &str) -> Space {
        self.synod(machine).space("default")
    }

    pub fn synod(&self, machine: &str) -> Synod {
        let options = Options { data: Some(self.data(machine)), patience: PATIENCE, ..Options::default() };
        Synod::connect(options).unwrap()
    }

    /// Waits until so many members are well and at the same index, and returns them.
    pub fn level(&self, members: usize) -> Vec<Value> {
        self.level_at("ada", members)
    }

    /// The same, as another machine sees it.
    pub fn level_at(&self, machine: &str, members: usize) -> Vec<Value> {
        until("members at one index", || {
            let status: Value = serde_json::from_str(&self.run(machine, "council status --json").out).ok()?;
            let well: Vec<Value> =
                status["members"].as_array()?.iter().filter(|it| it["state"] == "ok").cloned().collect();
            (well.len() == members
                && status["changing"] != true
                && well.iter().all(|it| it["index"] == well[0]["index"]))
            .then_some(well)
        })
    }
}

impl Drop for Council {
    fn drop(&mut self) {
        for (machine, child) in &mut self.processes {
            child.end();
            if std::thread::panicking() {
                let said = std::fs::read_to_string(self.dir.path().join(format!("{machine}.log")));
                eprintln!("{machine}: {}", said.unwrap_or_default());
            }
        }
    }
}

/// Pays bo one credit after the other, through the proxy of a machine.
pub struct Payer {
    /// The indexes of the acknowledged transfers.
    paid: Arc<Mutex<Vec<u64>>>,
    goes_on: Arc<()>,
    thread: std::thread::JoinHandle<()>,
}

impl Payer {
    pub fn start(space: Space) -> Payer {
        let (paid, goes_on) = (Arc::new(Mutex::new(Vec::new())), Arc::new(()));
        let (indexes, wanted) = (paid.clone(), Arc::downgrade(&goes_on));
        let pay = async move {
            let mut pace = tokio::time::interval(Duration::from_millis(100));
            while wanted.strong_count() > 0 {
                let transfer = serde_json::json!({"ledger": "credits", "to": "bo", "amount": 1});
                let reply = space.call("ledger", "transfer", &transfer).await.unwrap();
                indexes.lock().unwrap().push(reply["index"].as_u64().unwrap());
                pace.tick().await;
            }
        };
        Payer {
            paid,
            goes_on,
            thread: std::thread::spawn(|| tokio::runtime::Runtime::new().unwrap().block_on(pay)),
        }
    }

    /// Waits for two more transfers, and returns the index of the second.
    pub fn next(&self) -> u64 {
        let goal = self.paid.lock().unwrap().len() + 1;
        until("a transfer", || {
            assert!(!self.thread.is_finished());
            self.paid.lock().unwrap().get(goal).copied()
        })
    }

    /// Returns the number of the transfers.
    pub fn stop(self) -> usize {
        drop(self.goes_on);
        self.thread.join().unwrap();
        self.paid.lock().unwrap().len()
    }
}
