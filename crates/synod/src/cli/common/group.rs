//! Programs that end with this process, even if it is killed with SIGKILL.
//!
//! ```text
//!   this process ══ pipe ══▶ watchdog ┐ one process group
//!                            program  ┘ the pipe closes ─▶ the watchdog ends the group
//! ```
//!
//! A program that makes a group of its own, as `timeout` does, is found by a variable that it inherits. A daemon, which begins a session of its own, stays.
//!
//! The watchdog also holds a [`FileLock`], so a successor of this process starts only after the old programs have ended.

use super::exit::Failure;
use super::process::{Reach, signal_all};
use super::watchdog::WORD;
use rustix::fs::{FlockOperation, flock};
use rustix::process::{Pid, Signal};
use std::fs::{DirBuilder, File};
use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::path::Path;
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;
use synod_client::seat::descendants;
use tokio::process::{Child, Command};

/// Waits for the end of its input, then ends its own process group, and has this program end those that have left it.
const WATCHDOG: &str = r#"trap '' TERM; read -r _; kill -TERM 0; "$0" "$1" $$ & sleep 1; wait; kill -KILL 0"#;
/// The variable with the id of the group in which a process or its ancestor was started.
const VARIABLE: &str = "SYNOD_GROUP";

/// The processes that have left a group.
pub fn strays(group: u32) -> Vec<Reach> {
    let all = synod_host::strays(group, &format!("{VARIABLE}={group}")).into_iter();
    all.filter_map(|id| Pid::from_raw(id as i32)).map(Reach::Program).collect()
}

/// An exclusive lock on a file, held until this process and all children that share it have ended.
#[derive(Clone)]
pub struct FileLock(Arc<File>);

impl FileLock {
    /// Takes the lock; `None` if another process holds it.
    pub fn take(path: &Path) -> Result<Option<FileLock>, Failure> {
        let take = || {
            DirBuilder::new().recursive(true).mode(0o700).create(path.parent().unwrap_or(path))?;
            let file = File::options().read(true).append(true).create(true).open(path)?;
            match flock(&file, FlockOperation::NonBlockingLockExclusive) {
                Ok(()) => Ok(Some(FileLock(Arc::new(file)))),
                Err(rustix::io::Errno::WOULDBLOCK) => Ok(None),
                Err(error) => Err(io::Error::from(error)),
            }
        };
        take().map_err(|error| Failure::fault(format!("cannot lock {}: {error}", path.display())))
    }

    /// The file: a process that has it open shares the lock.
    pub fn file(&self) -> Arc<File> {
        self.0.clone()
    }

    /// The empty file as a standard stream: a child that has it open shares the lock.
    pub fn share(&self) -> io::Result<Stdio> {
        Ok(self.0.try_clone()?.into())
    }
}

/// A program and everything that it starts. Dropping it ends them within a second.
pub struct Group {
    /// The program.
    pub program: Child,
    watchdog: Child,
}

impl Group {
    /// Starts the program.
    pub fn spawn(command: &mut Command, lock: &FileLock) -> io::Result<Group> {
        let mut watchdog = Command::new("/bin/sh");
        watchdog.args(["-c", WATCHDOG]).arg(synod_host::program()?).arg(WORD).env_remove(VARIABLE);
        watchdog.stdin(Stdio::piped()).stdout(lock.share()?).stderr(Stdio::null());
        let watchdog = watchdog.process_group(0).spawn()?;
        let id = watchdog.id().unwrap_or(0);
        let program = command.env(VARIABLE, id.to_string()).process_group(id as i32).spawn()?;
        Ok(Group { program, watchdog })
    }

    /// Sends SIGTERM to all processes, and SIGKILL when they have ended or the grace period is over.
    pub async fn end(mut self, grace: Duration) {
        if let Some((reach, id)) = Reach::of(&self.watchdog, true).zip(self.watchdog.id()) {
            reach.end_with(strays(id), &mut self.program, grace).await;
            // Those that were started in the grace period.
            strays(id).into_iter().for_each(Reach::kill);
        }
    }

    /// The same, also for what the program has started in other groups, except for the process `spared`.
    pub async fn end_with_descendants(self, grace: Duration, spared: Option<u32>) {
        let mut others = self.program.id().map(descendants).unwrap_or_default();
        others.retain(|id| Some(*id) != spared && synod_host::group(*id) != self.watchdog.id());
        self.end(grace).await;
        // After the program, which ends them in order if it can.
        signal_all(&others, Signal::TERM);
    }
}
