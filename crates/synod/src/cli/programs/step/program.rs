//! The processes and the input of a step's program.

use super::Branches;
use crate::cli::common::process::signal_all;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::fs::{FileType, fstat};
use rustix::process::Signal;
use std::io;
use tokio::process::{Child, Command};

/// A program. If it is dropped before its end, it is killed with all that it has started.
pub struct Program {
    pub child: Child,
    /// What this process has inherited from its shell, such as the reader of `> >(tee log)`.
    spared: Vec<u32>,
}

impl Program {
    pub fn spawn(command: &mut Command) -> io::Result<Program> {
        // Its processes then remain descendants of this one when their parents end.
        #[cfg(target_os = "linux")]
        let _ = rustix::process::set_child_subreaper(Some(rustix::process::getpid()));
        Ok(Program { spared: synod_host::descendants(std::process::id()), child: command.spawn()? })
    }
}

impl Drop for Program {
    fn drop(&mut self) {
        let Some(own) = self.child.id() else { return };
        // A stopped process starts no other.
        let (mut all, mut new) = (Vec::new(), vec![own]);
        while !new.is_empty() {
            signal_all(&new, Signal::STOP);
            all.append(&mut new);
            new = synod_host::descendants(std::process::id());
            new.retain(|id| !all.contains(id) && !self.spared.contains(id));
        }
        all.iter().for_each(|id| Branches::own().forget(*id));
        signal_all(&all, Signal::KILL);
    }
}

/// How many bytes are left of the standard input; `None` while a pipe may bring more.
pub fn unread() -> Option<u64> {
    let input = io::stdin();
    let is_pipe = fstat(&input).is_ok_and(|it| FileType::from_raw_mode(it.st_mode) == FileType::Fifo);
    let mut polled = [PollFd::new(&input, PollFlags::IN)];
    let is_closed =
        poll(&mut polled, Some(&Timespec::default())).is_ok() && polled[0].revents().contains(PollFlags::HUP);
    (is_closed || !is_pipe).then(|| rustix::io::ioctl_fionread(&input).unwrap_or(0))
}
