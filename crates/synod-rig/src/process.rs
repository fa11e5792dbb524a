//! Processes that do not outlive their owner.

use rustix::process::{Pid, Signal, kill_process};
use std::ffi::OsStr;
use std::io;
use std::ops::{Deref, DerefMut};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

/// A command without the inherited variables that select a node, a space or an agent.
pub fn clean_command(program: impl AsRef<OsStr>) -> Command {
    let mut command = Command::new(program);
    for name in ["SYNOD_URL", "SYNOD_CA", "SYNOD_TOKEN", "SYNOD_DATA", "SYNOD_SPACE", "SYNOD_AGENT"] {
        command.env_remove(name);
    }
    command
}

/// A process that is killed when this is dropped.
#[derive(Debug)]
pub struct Running(pub Child);

impl Running {
    /// Starts a process without input and output.
    pub fn silent(command: &mut Command) -> io::Result<Running> {
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).spawn().map(Running)
    }

    /// Sends SIGKILL and waits for its end.
    pub fn end(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }

    /// Sends a signal and returns how it ended; `None` if it took too long, and was killed.
    pub fn end_with(&mut self, signal: Signal, patience: Duration) -> Option<ExitStatus> {
        if let Ok(None) = self.0.try_wait() {
            let _ = kill_process(Pid::from_child(&self.0), signal);
        }
        let begun = Instant::now();
        while begun.elapsed() < patience {
            match self.0.try_wait() {
                Ok(None) => std::thread::sleep(Duration::from_millis(1)),
                ended => return ended.ok().flatten(),
            }
        }
        self.end();
        None
    }
}

impl Deref for Running {
    type Target = Child;

    fn deref(&self) -> &Child {
        &self.0
    }
}

impl DerefMut for Running {
    fn deref_mut(&mut self) -> &mut Child {
        &mut self.0
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        // A program that is built to count, for coverage or optimisation, writes its counts when it exits.
        if std::env::var_os("LLVM_PROFILE_FILE").is_some() {
            self.end_with(Signal::TERM, Duration::from_secs(20));
        }
        self.end();
    }
}
