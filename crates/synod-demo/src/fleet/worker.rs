//! An agent of the fleet: a process with its own worktree.
//!
//! ```text
//!   claim ─▶ mail ─▶ lock files ─▶ newest main ─▶ edit ─▶ test ─▶ commit ─▶ lock main ─▶ merge ─▶ test ─▶ record
//!     ▲                                                                                                    │
//!     └─ move branch, unlock main ◀── one transaction: check both fences · record the commit of main ·     │
//!                                     finish the task · send mail · unlock the files ◀─────────────────────┘
//! ```
//!
//! A merge counts when its commit is recorded in the node. The transaction is refused if the agent has lost its locks.
//! An unrecorded merge is discarded. A recorded merge is never lost: the next agent that locks main moves the branch
//! in git to the recorded commit.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

use serde_json::{Value, json};
use synod_client::{Acquire, Agent, Claim, Lock, Put, Receive, Task as Claimed};
use tokio::task::JoinHandle;

use super::craft::{self, abacus};
use super::git::Git;
use super::plan::Task;
use crate::random::Random;
use crate::{Result, node};

/// The queue of tasks.
pub const QUEUE: &str = "tasks";
/// The name of the lock on the branch, and of the key that records its commit.
pub const MAIN: &str = "refs/heads/main";
/// An agent loses its task and locks after this time without a heartbeat.
const SESSION_MS: u64 = 2_000;
/// The interval of heartbeats, which continue while git or a test runs.
const HEARTBEAT: Duration = Duration::from_millis(400);
/// How long a claim waits before the agent checks whether all tasks are done.
const WAIT_MS: u64 = 500;
/// How long an agent waits for mail that its task needs. It was sent before the task could be claimed.
const MAIL_MS: u64 = 3_000;

/// The configuration of an agent, with or without a node.
#[derive(Clone, Debug)]
pub struct Config {
    pub name: String,
    pub folder: PathBuf,
    /// The approximate duration of an edit, and the seed for its variation.
    pace: Duration,
    seed: u64,
    /// Phases and tasks in which the first agent to reach them is killed.
    deaths: Vec<(String, u32)>,
    /// The names of all agents.
    fleet: Vec<String>,
}

impl Config {
    /// Reads the configuration from JSON.
    pub fn read(folder: &Path, config: &Value) -> serde_json::Result<Config> {
        let (name, pace_ms, seed, deaths, fleet) = serde_json::from_value(config["agent"].clone())?;
        Ok(Config {
            name,
            folder: folder.to_owned(),
            pace: Duration::from_millis(pace_ms),
            seed,
            deaths,
            fleet,
        })
    }

    /// Sleeps for a part of the duration of this task, which is 0.5 to 1.5 times the pace.
    pub fn think(&self, n: u32, part: f64) {
        let length = 0.5 + Random::new(self.seed ^ u64::from(n) << 32).below(1_000) as f64 / 1_000.0;
        std::thread::sleep(self.pace.mul_f64(length * part));
    }

    /// If the agent is to be killed at this point, writes its name to a file and waits for the kill.
    pub fn reach(&self, phase: &str, n: u32) -> io::Result<()> {
        if !self.deaths.iter().any(|death| (death.0.as_str(), death.1) == (phase, n)) {
            return Ok(());
        }
        match File::create_new(self.folder.join("gates").join(phase)) {
            Ok(mut file) => writeln!(file, "{}", self.name)?,
            // Another agent was killed at this point; this one continues.
            Err(why) if why.kind() == ErrorKind::AlreadyExists => return Ok(()),
            Err(why) => return Err(why),
        }
        loop {
            std::thread::park();
        }
    }
}

struct Worker {
    config: Config,
    git: Git,
    agent: Agent,
    heartbeat: JoinHandle<()>,
    /// Function names of finished commands.
    functions: BTreeMap<String, String>,
}

/// Works until all tasks are done.
pub async fn run(folder: PathBuf, config: Value) -> Result {
    let config = Config::read(&folder, &config)?;
    let git = Git::new(&folder.join("worktrees").join(&config.name), &config.name);
    let (agent, heartbeat) = join(&config).await?;
    let mut worker = Worker { config, git, agent, heartbeat, functions: BTreeMap::new() };
    loop {
        let claim = Claim { wait_ms: WAIT_MS, session: true, ..Claim::default() };
        let Some(claimed) = worker.agent.queue().claim(QUEUE, claim).await?.pop() else {
            let stats = worker.agent.queue().stats(QUEUE).await?;
            if stats["done"] == stats["pushed"] || stats["dead"] != 0 {
                worker.agent.leave().await?;
                return Ok(());
            }
            continue;
        };
        if let Err(why) = worker.work(&claimed).await {
            eprintln!("task {} failed: {why}", claimed.task);
            let _ = worker.agent.queue().fail(claimed.task, claimed.fence, &why.to_string(), false).await;
            // Joining again ends the old session, which releases all locks.
            worker.heartbeat.abort();
            (worker.agent, worker.heartbeat) = join(&worker.config).await?;
        }
    }
}

async fn join(config: &Config) -> Result<(Agent, JoinHandle<()>)> {
    let agent = node::join(&config.folder, &config.name, SESSION_MS).await?;
    let alive = agent.clone();
    let heartbeat = tokio::spawn(async move {
        loop {
            tokio::time::sleep(HEARTBEAT).await;
            let _ = alive.heartbeat().await;
        }
    });
    Ok((agent, heartbeat))
}

impl Worker {
    async fn work(&mut self, claimed: &Claimed) -> Result {
        let task = Task::from_json(claimed.body())?;
        self.read_mail(&task).await?;
        let names = task.files();
        let files = self.lock(&names.iter().map(String::as_str).collect::<Vec<_>>(), task.n).await?;
        self.git.check_out(&self.recorded().await?.0)?;
        let edited = craft::edit(&task, craft::read(&self.git.dir, &task)?, &self.functions);
        let edited = edited.map_err(|missing| format!("no message with the function name of `{missing}`"))?;
        self.config.think(task.n, 0.5);
        craft::write(&self.git.dir, edited.iter().take(1))?;
        self.config.reach("edit", task.n)?;
        self.config.think(task.n, 0.5);
        craft::write(&self.git.dir, &edited)?;
        self.test()?;
        let commit = self.git.commit(&task.title(), task.n)?;
        self.merge(&task, claimed, &files, &commit).await?;
        self.functions.insert(task.name, task.function);
        Ok(())
    }

    /// Reads mail until the names of all functions that this task uses are known.
    async fn read_mail(&mut self, task: &Task) -> Result {
        loop {
            let missing = task.uses.iter().any(|used| !self.functions.contains_key(used));
            let wait_ms = if missing { MAIL_MS } else { 0 };
            let receive = Receive { max: 100, wait_ms, session: true, ..Receive::default() };
            let messages = self.agent.mail().receive(receive).await?;
            if messages.is_empty() {
                return Ok(());
            }
            let read = messages.iter().map(|mail| json!({ "message": mail.message, "fence": mail.fence }));
            self.agent.call("mail", "ack_all", &json!({ "messages": read.collect::<Value>() })).await?;
            for message in messages {
                let (command, function) = serde_json::from_value(message.body().clone())?;
                self.functions.insert(command, function);
            }
        }
    }

    async fn lock(&self, names: &[&str], n: u32) -> Result<Lock> {
        let note = Some(format!("task {n}"));
        let terms = Acquire { wait_ms: 60_000, session: true, note, ..Acquire::default() };
        Ok(self.agent.lock().acquire(names, &terms).await?)
    }

    /// The recorded commit of main, and the revision of its key.
    async fn recorded(&self) -> Result<(String, u64)> {
        let main = self.agent.kv().get(MAIN).await?.unwrap_or_default();
        let commit = main["value"].as_str().ok_or("the commit of main is not recorded")?;
        Ok((commit.to_owned(), main["revision"].as_u64().unwrap_or(0)))
    }

    fn test(&self) -> Result {
        let (passed, output) = abacus(&self.git.dir, &["--check"])?;
        if passed { Ok(()) } else { Err(format!("the tests fail: {output}").into()) }
    }

    async fn merge(&self, task: &Task, claimed: &Claimed, files: &Lock, commit: &str) -> Result {
        let main = self.lock(&[MAIN], task.n).await?;
        let (before, revision) = self.recorded().await?;
        // The agent that recorded this commit may have been killed before it moved the branch.
        self.git.forward(MAIN, &before)?;
        self.git.check_out(&before)?;
        let merged = self.git.merge(commit, &task.title(), task.n)?;
        self.test()?;
        self.config.reach("merge", task.n)?;
        let mut txn = self.agent.txn();
        for lock in [&main, files] {
            let check = |name| json!({ "name": name, "fence": lock.fence });
            txn = txn.add_all("lock.check", lock.names.iter().map(check));
        }
        let put = Put { if_revision: Some(revision), ..Put::default() };
        txn = txn.add("kv.put", put.fields(MAIN, &json!(merged)));
        txn = txn.finish(claimed.task, claimed.fence, json!({ "commit": merged, "by": self.config.name }));
        // Sent to all agents, because any of them may claim a task that needs the name.
        let others = self.config.fleet.iter().filter(|name| **name != self.config.name && !task.sweep());
        txn = txn
            .add_all("mail.send", others.map(|to| json!({ "to": to, "body": [task.name, task.function] })));
        txn.add("lock.release", json!({ "lock": files.lock, "fence": files.fence })).send().await?;
        self.config.reach("record", task.n)?;
        self.git.forward(MAIN, &merged)?;
        self.agent.lock().release(main.lock, main.fence).await?;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_first_agent_at_a_point_is_killed() {
        let dir = crate::test_dir("gates");
        std::fs::create_dir(dir.join("gates")).unwrap();
        let config = |name: &str| json!({ "agent": [name, 0, 1, [["edit", 12]], [name]] });
        let read = |name: &str| Config::read(&dir, &config(name)).unwrap();
        read("wren").reach("edit", 11).unwrap();
        read("wren").reach("merge", 12).unwrap();
        let wren = read("wren");
        std::thread::spawn(move || wren.reach("edit", 12));
        while std::fs::read_to_string(dir.join("gates/edit")).unwrap_or_default() != "wren\n" {
            std::thread::yield_now();
        }
        read("jay").reach("edit", 12).unwrap();
        std::fs::remove_dir_all(dir).unwrap();
    }
}
