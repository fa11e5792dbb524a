//! Programs that end with this process, even if it is killed with SIGKILL.
//!
//! ```text
//!   this process ══ pipe ══▶ watchdog ┐ one process group
//!                            program  ┘ the pipe closes ─▶ the watchdog ends the group
//! ```
//!
//! The watchdog also holds a [`FileLock`], so a successor of this process starts only after the old programs have ended.

use super::exit::Failure;
use super::process::{Reach, signal_all};
use rustix::fs::{FlockOperation, flock};
use rustix::process::Signal;
use std::fs::{DirBuilder, File};
use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::path::Path;
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;
use synod_client::seat::descendants;
use tokio::process::{Child, Command};

/// Waits for the end of its input, then ends its own process group.
const WATCHDOG: &str = "trap '' TERM; read -r _; kill -TERM 0; sleep 1; kill -KILL 0";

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
        watchdog.args(["-c", WATCHDOG]).stdin(Stdio::piped()).stdout(lock.share()?).stderr(Stdio::null());
        let watchdog = watchdog.process_group(0).spawn()?;
        let program = command.process_group(watchdog.id().unwrap_or(0) as i32).spawn()?;
        Ok(Group { program, watchdog })
    }

    /// Sends SIGTERM to all processes, and SIGKILL when they have ended or the grace period is over.
    pub async fn end(mut self, grace: Duration) {
        if let Some(reach) = Reach::of(&self.watchdog, true) {
            reach.end(&mut self.program, grace).await;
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
