//! The agents' processes: started, killed, paused and started again.
//!
//! ```text
//!   start ──▶ running ──exit 0──▶ finished
//!     ▲          │ exit 1, a signal, or a fault
//!     └── pause ◀┘
//! ```
//!
//! Each command has a process group of its own, so that a fault reaches the processes that it started, too.

use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};
use std::process::ExitStatus;
use std::sync::Arc;
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, kill_process_group};
use tokio::process::{Child, Command};
use tokio::sync::{mpsc, watch};
use tokio::task::JoinHandle;
use tokio::time::{sleep, timeout};

use super::plan::Fault;
use super::proxy::Link;
use crate::process::part_command;

/// The pause before a process that ended with an error starts again; doubles up to `PAUSE_MAX`.
const PAUSE: Duration = Duration::from_millis(200);
const PAUSE_MAX: Duration = Duration::from_secs(1);
/// An agent that runs this long has probably begun its work.
const STABLE: Duration = Duration::from_secs(2);
/// How long a process may take to end after SIGTERM.
const GRACE: Duration = Duration::from_secs(10);

/// A command, and where it reaches the node.
#[derive(Clone, Debug)]
pub struct Agent {
    pub name: String,
    pub command: Vec<String>,
    pub env: Vec<(&'static str, String)>,
    /// The file with its output.
    pub log: PathBuf,
}

/// What became of an agent so far.
#[derive(Clone, Debug, Default)]
pub struct Life {
    /// It ended by itself, successfully.
    pub is_finished: bool,
    /// How often it ended by itself with an error.
    pub errors: u32,
    /// The last such end.
    pub error: String,
    /// Its process group, while it runs.
    group: Option<Pid>,
    /// When it was started.
    since: Option<Instant>,
}

impl Life {
    /// Whether it has ended, or has been running for a while.
    pub fn is_stable(&self) -> bool {
        self.is_finished || self.group.is_some() && self.since.is_some_and(|since| since.elapsed() > STABLE)
    }
}

/// A running agent. Dropping it kills its processes.
#[derive(Debug)]
pub struct Running {
    pub name: String,
    pub log: PathBuf,
    pub life: watch::Receiver<Life>,
    orders: Option<mpsc::UnboundedSender<Fault>>,
    task: Option<JoinHandle<()>>,
}

impl Running {
    /// Starts an agent.
    pub fn start(agent: Agent, link: Arc<Link>) -> io::Result<Running> {
        let first = agent.spawn(&link)?;
        let (orders, received) = mpsc::unbounded_channel();
        let (tell, life) = watch::channel(Life::default());
        let (name, log) = (agent.name.clone(), agent.log.clone());
        let task = tokio::spawn(agent.live(first, link, received, tell));
        Ok(Running { name, log, life, orders: Some(orders), task: Some(task) })
    }

    /// Lets a fault happen to the process.
    pub fn order(&self, fault: Fault) {
        let _ = self.orders.as_ref().map(|orders| orders.send(fault));
    }

    /// Ends the process with SIGTERM, after the grace period with SIGKILL.
    pub async fn stop(mut self) {
        self.orders = None;
        if let Some(task) = &mut self.task {
            let _ = task.await;
        }
    }

    /// The last line of its output.
    pub fn last_line(&self) -> String {
        let mut text = Vec::new();
        if let Ok(mut log) = File::open(&self.log) {
            let length = log.metadata().map_or(0, |about| about.len());
            let _ = log.seek(SeekFrom::Start(length.saturating_sub(4_096)));
            let _ = log.read_to_end(&mut text);
        }
        let text = String::from_utf8_lossy(&text);
        text.lines().rfind(|line| !line.trim().is_empty()).unwrap_or("no output").trim().to_owned()
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        if let Some(task) = self.task.take() {
            task.abort();
        }
        send(self.life.borrow().group, Signal::KILL);
    }
}

/// The process group of a child, while it runs.
fn group(child: &Child) -> Option<Pid> {
    child.id().and_then(|id| Pid::from_raw(id as i32))
}

impl Agent {
    fn spawn(&self, link: &Link) -> io::Result<Child> {
        link.starts(&self.name);
        // A process of the demos that becomes the program, so that it ends with this one.
        let config = serde_json::json!(self.command);
        let mut command = Command::from(part_command("agent", Path::new("."), &config, &self.log)?);
        command.envs(self.env.iter().map(|(name, value)| (name, value)));
        // They would lead to the node without the proxy.
        command.env_remove("SYNOD_DATA").env_remove("SYNOD_CA");
        command.process_group(0).kill_on_drop(true).spawn()
    }

    /// Looks after the process until the orders end.
    async fn live(
        self,
        first: Child,
        link: Arc<Link>,
        mut orders: mpsc::UnboundedReceiver<Fault>,
        tell: watch::Sender<Life>,
    ) {
        let (mut child, mut pause) = (Some(first), PAUSE);
        loop {
            let Some(running) = &mut child else {
                match self.spawn(&link) {
                    Ok(started) => child = Some(started),
                    Err(error) => {
                        tell.send_modify(|life| {
                            (life.errors, life.error) = (life.errors + 1, error.to_string())
                        });
                        sleep(PAUSE_MAX).await;
                    }
                }
                continue;
            };
            let group = group(running);
            if tell.borrow().group != group {
                tell.send_modify(|life| (life.group, life.since) = (group, Some(Instant::now())));
            }
            tokio::select! {
                status = running.wait() => {
                    send(group, Signal::KILL);
                    if status.as_ref().is_ok_and(ExitStatus::success) {
                        return tell.send_modify(|life| (life.is_finished, life.group) = (true, None));
                    }
                    tell.send_modify(|life| {
                        life.group = None;
                        life.errors += 1;
                        life.error = status.map_or_else(|error| error.to_string(), |status| status.to_string());
                    });
                    // Like a supervisor: the pauses grow until the agent lives for a while.
                    sleep(pause).await;
                    pause = (pause * 2).min(PAUSE_MAX);
                    child = None;
                }
                order = orders.recv() => {
                    let Some(fault) = order else {
                        end(running, group).await;
                        return tell.send_modify(|life| life.group = None);
                    };
                    if !strike(running, group, fault).await {
                        child = None;
                        pause = PAUSE;
                    }
                }
            }
        }
    }
}

/// Lets a fault happen. False if the process has ended and should start again.
async fn strike(child: &mut Child, group: Option<Pid>, fault: Fault) -> bool {
    match fault {
        Fault::Pause { after_ms, ms } => {
            sleep(Duration::from_millis(after_ms)).await;
            send(group, Signal::STOP);
            sleep(Duration::from_millis(ms)).await;
            send(group, Signal::CONT);
            true
        }
        Fault::Restart { after_ms } => {
            sleep(Duration::from_millis(after_ms)).await;
            end(child, group).await;
            false
        }
        Fault::Kill { after_ms, down_ms } => {
            sleep(Duration::from_millis(after_ms)).await;
            send(group, Signal::KILL);
            let _ = child.wait().await;
            sleep(Duration::from_millis(down_ms)).await;
            false
        }
        _ => true,
    }
}

/// Ends a process and those that it started.
async fn end(child: &mut Child, group: Option<Pid>) {
    send(group, Signal::TERM);
    let _ = timeout(GRACE, child.wait()).await;
    send(group, Signal::KILL);
    let _ = child.wait().await;
}

fn send(group: Option<Pid>, signal: Signal) {
    if let Some(group) = group {
        let _ = kill_process_group(group, signal);
    }
}

/// Becomes the program of an agent.
pub fn become_agent(command: &[String]) -> io::Error {
    use std::os::unix::process::CommandExt;
    let Some((program, words)) = command.split_first() else { return io::ErrorKind::InvalidInput.into() };
    let error = std::process::Command::new(program).args(words).env_remove("SYNOD_DEMO_PARENT").exec();
    io::Error::new(error.kind(), format!("cannot run `{program}`: {error}"))
}

/// The name of the agents of a command, such as `worker` for `python3 worker.py`.
pub fn name(command: &[String]) -> String {
    let words = command.iter().filter(|word| !word.starts_with('-'));
    let names = words.filter_map(|word| Path::new(word).file_stem()?.to_str().map(str::to_owned));
    let programs =
        ["python", "node", "npx", "uv", "uvx", "env", "bash", "sh", "run", "synod", "cargo", "deno", "bun"];
    let mut names = names.filter(|name| {
        name.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '-' | '_'))
            && !programs.contains(&name.trim_end_matches(|c: char| c.is_ascii_digit() || c == '.'))
    });
    names.next().unwrap_or_else(|| "agent".to_owned())
}

#[cfg(test)]
mod tests {
    #[test]
    fn agents_are_named_after_their_program() {
        let name = |line: &str| super::name(&line.split(' ').map(str::to_owned).collect::<Vec<_>>());
        assert_eq!(name("python3 -u agents/worker.py"), "worker");
        assert_eq!(name("./naive.sh"), "naive");
        assert_eq!(name("uv run reviewer.py --fast"), "reviewer");
        assert_eq!(name("sh -c echo;"), "agent");
    }
}
