//! Child processes, signals, and the name of this machine.

use super::exit::Failure;
use rustix::process::{Pid, Signal, kill_process, kill_process_group};
use std::path::PathBuf;
use std::pin::Pin;
use std::time::Duration;
use synod_node::task::spawn;
use tokio::process::Child;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::watch;

/// How often to look whether a process group has ended.
const LOOK: Duration = Duration::from_millis(50);

/// Which processes a signal reaches.
#[derive(Clone, Copy, Debug)]
pub enum Reach {
    /// The program and its children: it has a process group of its own.
    Group(Pid),
    /// The program alone: it shares the terminal's process group, so that it can read keys.
    Program(Pid),
}

impl Reach {
    /// The reach of a child that was started with a group of its own, or without; `None` if it has ended.
    pub fn of(child: &Child, group: bool) -> Option<Reach> {
        let pid = child.id().and_then(|id| Pid::from_raw(id as i32))?;
        Some(if group { Reach::Group(pid) } else { Reach::Program(pid) })
    }

    /// Sends a signal; does nothing if the process has ended.
    pub fn send(self, signal: Signal) {
        let _ = match self {
            Reach::Group(pid) => kill_process_group(pid, signal),
            Reach::Program(pid) => kill_process(pid, signal),
        };
    }

    fn id(self) -> u32 {
        let (Reach::Group(pid) | Reach::Program(pid)) = self;
        pid.as_raw_nonzero().get() as u32
    }

    /// The descendants that it leaves out. A daemon, which has begun a session of its own, is none.
    pub fn beyond(self) -> Vec<Reach> {
        let is_daemon = |id: u32| synod_host::session(id) != synod_host::session(std::process::id());
        let is_inside = |id: u32| matches!(self, Reach::Group(_)) && synod_host::group(id) == Some(self.id());
        let all = synod_host::descendants(self.id()).into_iter();
        let others = all.filter(|id| !is_daemon(*id) && !is_inside(*id));
        others.filter_map(|id| Pid::from_raw(id as i32)).map(Reach::Program).collect()
    }

    /// Whether one of its processes has not ended.
    pub fn lives(self) -> bool {
        synod_host::lives(self.id()) || matches!(self, Reach::Group(_)) && synod_host::has_members(self.id())
    }

    /// Sends SIGKILL, also to its descendants.
    pub fn kill(self) {
        [vec![self], self.beyond()].concat().into_iter().for_each(|one| one.send(Signal::KILL));
    }

    /// Sends SIGTERM, and SIGKILL after the grace period. The program may be a shell that ends at once, so its descendants get that time too.
    pub async fn end(self, child: &mut Child, grace: Duration) {
        self.end_with(self.beyond(), child, grace).await;
    }

    /// The same for these other processes.
    pub async fn end_with(self, others: Vec<Reach>, child: &mut Child, grace: Duration) {
        let is_group = matches!(self, Reach::Group(_));
        let tell_others = || others.iter().for_each(|one| one.send(Signal::TERM));
        self.send(Signal::TERM);
        if !is_group {
            tell_others();
        }
        let ended = async {
            let _ = child.wait().await;
            // The leader may be a watchdog.
            while is_group && synod_host::has_members(self.id()) {
                tokio::time::sleep(LOOK).await;
            }
            // Only now, or a step would record their end as its failure.
            if is_group {
                tell_others();
            }
            while others.iter().any(|one| one.lives()) {
                tokio::time::sleep(LOOK).await;
            }
        };
        let _ = tokio::time::timeout(grace, ended).await;
        [self].iter().chain(&others).filter(|one| one.lives()).for_each(|one| one.kill());
        let _ = child.wait().await;
    }
}

/// Sends a signal to those of these processes that still exist.
pub fn signal_all(ids: &[u32], signal: Signal) {
    ids.iter().filter_map(|id| Pid::from_raw(*id as i32)).for_each(|pid| Reach::Program(pid).send(signal));
}

/// A background task that can fail.
pub type Task = Pin<Box<dyn Future<Output = Result<(), Failure>> + Send>>;

/// The result of some work, or `None` if Ctrl-C interrupts it.
pub async fn unless_interrupted<T>(work: impl Future<Output = T>) -> Option<T> {
    tokio::select! {
        done = work => Some(done),
        _ = tokio::signal::ctrl_c() => None,
    }
}

/// Waits until the stop flag is set.
pub async fn stop_requested(stop: &mut watch::Receiver<bool>) {
    let _ = stop.wait_for(|stop| *stop).await;
}

/// SIGINT, SIGTERM, SIGHUP and SIGQUIT, sent to this process.
pub struct Signals {
    interrupt: tokio::signal::unix::Signal,
    terminate: tokio::signal::unix::Signal,
    /// `None`: it was ignored when this process started, as under `nohup`, and stays ignored.
    hangup: Option<tokio::signal::unix::Signal>,
    quit: tokio::signal::unix::Signal,
}

impl Signals {
    /// Handles the signals from now on; they no longer end this process.
    pub fn new() -> Result<Self, Failure> {
        let listen =
            |kind| signal(kind).map_err(|error| Failure::fault(format!("cannot handle signals: {error}")));
        Ok(Signals {
            interrupt: listen(SignalKind::interrupt())?,
            terminate: listen(SignalKind::terminate())?,
            hangup: if synod_host::ignores_hangup() { None } else { Some(listen(SignalKind::hangup())?) },
            quit: listen(SignalKind::quit())?,
        })
    }

    /// Waits for the next signal.
    pub async fn next(&mut self) -> Signal {
        let hangup = async {
            match &mut self.hangup {
                Some(hangup) => hangup.recv().await,
                None => std::future::pending().await,
            }
        };
        tokio::select! {
            _ = self.interrupt.recv() => Signal::INT,
            _ = self.terminate.recv() => Signal::TERM,
            _ = hangup => Signal::HUP,
            _ = self.quit.recv() => Signal::QUIT,
        }
    }
}

/// Resolves at the first SIGINT or SIGTERM; the second one ends this process.
pub fn stop_signal() -> std::io::Result<impl Future<Output = ()>> {
    let (mut interrupt, mut terminate) = (signal(SignalKind::interrupt())?, signal(SignalKind::terminate())?);
    let mut next = async move || {
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
        }
    };
    Ok(async move {
        next().await;
        spawn(async move {
            next().await;
            std::process::exit(130);
        });
    })
}

/// This machine's name, for telling processes apart.
pub fn host() -> String {
    let name = rustix::system::uname().nodename().to_string_lossy().into_owned();
    let tame: String =
        name.chars().filter(|c| c.is_ascii_alphanumeric() || matches!(c, '-' | '.')).take(60).collect();
    if tame.is_empty() { "here".to_owned() } else { tame }
}

/// The path of a program, found through `$PATH`.
pub fn find(name: &str) -> Option<PathBuf> {
    let path = std::env::var_os("PATH")?;
    std::env::split_paths(&path).map(|dir| dir.join(name)).find(|file| file.is_file())
}

/// Distinguishes this process from other instances of the agent.
pub fn instance() -> String {
    format!("{}:{}", host(), std::process::id())
}

/// Quotes a word for a shell.
pub fn shell(word: &str) -> String {
    let plain = |c: char| c.is_ascii_alphanumeric() || "/._-+:@%".contains(c);
    if word.chars().all(plain) { word.to_owned() } else { format!("'{}'", word.replace('\'', r"'\''")) }
}
