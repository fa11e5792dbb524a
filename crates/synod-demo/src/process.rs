//! Starts, kills and replaces the processes of a run.
//!
//! Each process runs this program again: `synod demo-part PART FOLDER CONFIG`, with its configuration as JSON (see `cli`).
//! Only processes started here are signalled, through their handles.
//! Dropping the supervisor ends all of them; if the demo itself is killed, the kernel ends them.

use std::fs::{self, OpenOptions};
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};
use synod_rig::Running;

use rustix::process::Signal;
use serde_json::{Value, json};
use tokio::task::JoinHandle;

use crate::story::{self, Story};
use crate::{Result, node, now_ms, report};

/// Interval at which the processes are checked.
pub const POLL: Duration = Duration::from_millis(20);
/// The name of the node's process.
pub const NODE: &str = "node";
/// The pause before a crashed process is restarted.
const RESTART_PAUSE: Duration = Duration::from_millis(150);
/// If a process crashes more often, the run fails.
const CRASHES_MAX: u32 = 12;
/// How long the node may take to stop; then it is killed.
const STOP_MAX: Duration = Duration::from_secs(5);

/// The processes of a run.
#[derive(Debug)]
pub struct Supervisor {
    folder: PathBuf,
    dir: PathBuf,
    restart: bool,
    processes: Vec<Process>,
    start_ms: u64,
    /// How long the run waited for a person.
    pub waited: Duration,
    /// Killed processes, with the time in milliseconds since the start of the run.
    pub kills: Vec<(String, u64)>,
    restarts: Vec<JoinHandle<Option<u64>>>,
}

/// The data of a finished run.
#[derive(Debug)]
pub struct Ended {
    pub story: Story,
    /// The replies of `space show` and `log verify`.
    pub space: Value,
    pub log: Value,
    /// For each kill of the node, the time until it answered again.
    pub restarts_ms: Vec<u64>,
}

#[derive(Debug)]
struct Process {
    name: String,
    part: &'static str,
    config: Value,
    child: Option<Running>,
    crashes: u32,
    crashed: Option<Instant>,
}

impl Supervisor {
    /// Prepares a run in `folder`, with `dir` as the working directory of its processes.
    /// With `restart`, processes that end by themselves are started again.
    pub fn new(folder: &Path, dir: &Path, restart: bool) -> io::Result<Supervisor> {
        fs::create_dir_all(folder.join("logs"))?;
        Ok(Supervisor {
            folder: folder.to_owned(),
            dir: dir.to_owned(),
            restart,
            processes: Vec::new(),
            start_ms: now_ms(),
            waited: Duration::ZERO,
            kills: Vec::new(),
            restarts: Vec::new(),
        })
    }

    /// Milliseconds since the start of the run.
    pub fn now_ms(&self) -> u64 {
        now_ms().saturating_sub(self.start_ms)
    }

    /// Leaves a wait for a person out of the times of the run.
    pub fn leave_out(&mut self, waited: Duration) {
        (self.start_ms, self.waited) = (self.start_ms + waited.as_millis() as u64, waited);
    }

    /// Starts a process. Its name must be unique in the run.
    pub fn start(&mut self, name: &str, part: &'static str, config: Value) -> Result {
        let mut process =
            Process { name: name.to_owned(), part, config, child: None, crashes: 0, crashed: None };
        process.spawn(&self.folder, &self.dir).map_err(|why| format!("cannot start {name}: {why}"))?;
        self.processes.push(process);
        Ok(())
    }

    /// Starts a node and waits until it answers.
    pub async fn start_node(&mut self) -> Result {
        self.start(NODE, NODE, Value::Null)?;
        let answer = self.node_answers();
        while !answer.is_finished() {
            self.check()?;
            tokio::time::sleep(POLL).await;
        }
        let no_answer = || format!("the node does not answer; see {}", log(&self.folder, NODE).display());
        answer.await?.ok_or_else(no_answer)?;
        Ok(())
    }

    /// Resolves when the current node process answers, with the milliseconds until then.
    fn node_answers(&self) -> JoinHandle<Option<u64>> {
        let node = self.processes.iter().find(|process| process.name == NODE);
        let pid = node.and_then(|node| node.child.as_ref()).map_or(0, |child| child.id());
        tokio::spawn(node::answers(self.folder.clone(), pid))
    }

    /// Kills a process with SIGKILL; with `replace`, starts it again. False if it was not running.
    pub fn kill(&mut self, name: &str, replace: bool) -> io::Result<bool> {
        let Some(process) = self.processes.iter_mut().find(|process| process.name == name) else {
            return Ok(false);
        };
        let running = match &mut process.child {
            Some(child) => child.try_wait()?.is_none(),
            None => false,
        };
        if running {
            let (is_node, at_ms) = (process.part == NODE, now_ms().saturating_sub(self.start_ms));
            process.end();
            self.kills.push((name.to_owned(), at_ms));
            if replace {
                process.spawn(&self.folder, &self.dir)?;
            }
            if is_node {
                self.restarts.push(self.node_answers());
            }
        }
        Ok(running)
    }

    /// Starts a process again that was killed; false if there is none with this name.
    pub fn revive(&mut self, name: &str) -> io::Result<bool> {
        let Some(process) = self.processes.iter_mut().find(|process| process.name == name) else {
            return Ok(false);
        };
        process.spawn(&self.folder, &self.dir).map(|()| true)
    }

    /// Restarts processes that ended by themselves. Fails if one crashes more than `CRASHES_MAX` times.
    pub fn check(&mut self) -> Result {
        for process in &mut self.processes {
            if let Some(child) = &mut process.child
                && child.try_wait()?.is_some()
            {
                process.child = None;
                process.crashes += u32::from(self.restart);
                process.crashed = self.restart.then(Instant::now);
            }
            if process.crashes > CRASHES_MAX {
                let (name, log) = (&process.name, log(&self.folder, &process.name));
                let text = fs::read_to_string(&log).unwrap_or_default();
                let last = text.lines().rfind(|line| !line.trim().is_empty()).unwrap_or("no output");
                return Err(format!(
                    "{name} crashed {} times: {last}; see {}",
                    process.crashes,
                    log.display()
                )
                .into());
            }
            if process.crashed.is_some_and(|at| at.elapsed() >= RESTART_PAUSE) {
                process.spawn(&self.folder, &self.dir)?;
            }
        }
        Ok(())
    }

    /// How many processes are running, without the node.
    pub fn running(&self) -> usize {
        self.processes.iter().filter(|process| process.name != NODE && process.child.is_some()).count()
    }

    /// How often processes ended by themselves.
    pub fn crashes(&self) -> u32 {
        self.processes.iter().map(|process| process.crashes).sum()
    }

    /// How often processes of a role were killed: `processor` stands for `processor-1`, `processor-2`, ….
    pub fn killed(&self, role: &str) -> u64 {
        self.kills.iter().filter(|(name, _)| name.split('-').next() == Some(role)).count() as u64
    }

    /// Reads the events of these state machines, then stops the node and verifies its log.
    pub async fn finish(&mut self, machines: &str) -> Result<Ended> {
        let space = node::connect(&self.folder, node::WORKER_PATIENCE)?;
        let story = story::read(&space, machines, self.start_ms).await.unwrap_or_else(|why| {
            eprintln!("cannot read all events of the run: {why}");
            Story::default()
        });
        let space = space.call("space", "show", &json!({})).await?;
        let mut restarts_ms = Vec::new();
        for answer in self.restarts.drain(..) {
            restarts_ms.extend(answer.await?);
        }
        self.stop_node();
        Ok(Ended { story, space, log: report::verify(&self.folder), restarts_ms })
    }

    /// Ends all processes but the node.
    pub fn stop_workers(&mut self) {
        self.processes.iter_mut().filter(|process| process.name != NODE).for_each(Process::end);
    }

    /// Stops the node with SIGTERM, or kills it after `STOP_MAX`.
    fn stop_node(&mut self) {
        let node = self.processes.iter_mut().find(|process| process.name == NODE);
        let Some(child) = node.and_then(|node| node.child.as_mut()) else { return };
        child.end_with(Signal::TERM, STOP_MAX);
    }
}

/// The command for a process that ends with this one. Its output is appended to `log`.
pub fn part_command(part: &str, folder: &Path, config: &Value, log: &Path) -> io::Result<Command> {
    let log = OpenOptions::new().create(true).append(true).open(log)?;
    let mut command = Command::new(crate::own_program());
    command.args(["demo-part", part]).arg(folder).arg(config.to_string());
    command.env("SYNOD_DEMO_PARENT", std::process::id().to_string());
    command.stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log);
    Ok(command)
}

/// The file with the output of a process.
fn log(folder: &Path, name: &str) -> PathBuf {
    folder.join("logs").join(format!("{name}.log"))
}

impl Drop for Supervisor {
    fn drop(&mut self) {
        self.processes.iter_mut().for_each(Process::end);
    }
}

impl Process {
    fn spawn(&mut self, folder: &Path, dir: &Path) -> io::Result<()> {
        let mut command = part_command(self.part, folder, &self.config, &log(folder, &self.name))?;
        let child = command.current_dir(dir).spawn()?;
        (self.child, self.crashed) = (Some(Running(child)), None);
        Ok(())
    }

    fn end(&mut self) {
        self.child = None;
    }
}
