//! What Synod asks of the operating system, where Linux and macOS differ.
//!
//! ```text
//!   processes, memory, signals ─┬─▶ linux      reads /proc
//!                               └─▶ portable   asks the crate sysinfo; every other system
//! ```
//!
//! Both variants have the same functions, and the same tests run on both.
//! A sandbox may hide all processes, so each function says what it does when the system tells nothing.

#[cfg(target_os = "linux")]
mod linux;
#[cfg(any(test, not(target_os = "linux")))]
mod portable;
#[cfg(test)]
mod tests;

#[cfg(target_os = "linux")]
use linux as system;
#[cfg(not(target_os = "linux"))]
use portable as system;

use rustix::process::{Pid, Resource, Rlimit, Signal, getrlimit, setrlimit};
use std::collections::HashMap;
use std::io;
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::time::Duration;

pub use system::{command_line, drop_cache, is_passive, lower_thread_priority, memory, stream, total_memory};

/// The longest chain of ancestors that is followed.
const DEEP_MAX: usize = 64;
/// macOS reports no limit of open files, and refuses more than this.
const OPEN_MAX: u64 = 10_240;

/// A row of the table of processes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Process {
    id: u32,
    parent: u32,
    group: u32,
    session: u32,
    /// It has ended, and its parent has not noticed yet.
    is_zombie: bool,
}

/// The memory of a process, in bytes. What the system does not tell is zero.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Memory {
    /// What is in physical memory.
    pub resident: u64,
    /// The most that has been resident. Only Linux tells it.
    pub peak: u64,
    /// On Linux, what is resident and not a file; elsewhere, all that is resident.
    pub private: u64,
    /// What RLIMIT_DATA counts. Only Linux tells it.
    pub writable: u64,
    /// The size of the address space.
    pub addresses: u64,
}

/// The ids of all ancestors of a process, the nearest first, without process 1, which all processes share.
pub fn ancestors(of: u32) -> Vec<u32> {
    chain(of, |id| Some(system::process(id)?.parent))
}

/// The processes that one has started, and those that they have started.
pub fn descendants(of: u32) -> Vec<u32> {
    let parents: HashMap<u32, u32> = system::processes().iter().map(|it| (it.id, it.parent)).collect();
    let descends = |id: &u32| chain(*id, |id| parents.get(&id).copied()).contains(&of);
    parents.keys().copied().filter(descends).collect()
}

/// The processes that have left a group of this session, but not the session, and have this `NAME=VALUE` in their environment.
pub fn strays(group: u32, entry: &str) -> Vec<u32> {
    let (own, all) = (session(std::process::id()), system::processes());
    let others = all.iter().filter(|it| Some(it.session) == own && it.group != group);
    others.map(|it| it.id).filter(|id| system::has_variable(*id, entry)).collect()
}

/// The process group of a process. It is 0 if its leader is the kernel, or outside of the container.
pub fn group(of: u32) -> Option<u32> {
    Some(system::process(of)?.group)
}

/// The session of a process. It can be 0, as a [`group`] can.
pub fn session(of: u32) -> Option<u32> {
    Some(system::process(of)?.session)
}

fn chain(own: u32, parent: impl Fn(u32) -> Option<u32>) -> Vec<u32> {
    let above = |id: &u32| parent(*id).filter(|above| *above > 1);
    std::iter::successors(above(&own), above).take(DEEP_MAX).collect()
}

fn pid(id: u32) -> Option<Pid> {
    Pid::from_raw(i32::try_from(id).ok()?)
}

/// Whether a process exists and has not ended.
pub fn lives(id: u32) -> bool {
    match pid(id).map(rustix::process::test_kill_process) {
        Some(Ok(())) => !system::process(id).is_some_and(|it| it.is_zombie),
        // It belongs to another user.
        Some(Err(error)) => error == rustix::io::Errno::PERM,
        None => false,
    }
}

/// Whether a process group has living members besides its leader. If processes are hidden, the leader counts too.
pub fn has_members(leader: u32) -> bool {
    has_members_among(leader, &system::processes())
}

fn has_members_among(leader: u32, all: &[Process]) -> bool {
    if all.is_empty() {
        return pid(leader).is_some_and(|group| rustix::process::test_kill_process_group(group).is_ok());
    }
    all.iter().any(|it| it.group == leader && it.id != leader && !it.is_zombie)
}

/// Whether this process ignores SIGHUP, as under `nohup`. Ask before a handler is installed.
pub fn ignores_hangup() -> bool {
    system::ignores(Signal::HUP).unwrap_or_else(shell_survives_hangup)
}

/// A program inherits ignored signals. This needs no unsafe code, as `sigaction` would.
fn shell_survives_hangup() -> bool {
    let mut shell = Command::new("/bin/sh");
    shell.args(["-c", "kill -HUP $$"]).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    shell.status().is_ok_and(|status| status.success())
}

/// This program. On Linux it is this very version, also if its file has been replaced or removed.
pub fn program() -> io::Result<PathBuf> {
    let own = std::env::current_exe()?;
    Ok(if own.exists() { own } else { system::open_program().unwrap_or(own) })
}

/// This program, or the newer version that has replaced its file.
pub fn newest_program() -> io::Result<PathBuf> {
    // Linux adds this to the name of the old one.
    let newer = std::env::current_exe()?.to_string_lossy().strip_suffix(" (deleted)").map(PathBuf::from);
    newer.filter(|newer| newer.exists()).map_or_else(program, Ok)
}

/// Has this process killed when its parent ends, also after `exec`. False if the system cannot do that.
pub fn die_with_parent() -> io::Result<bool> {
    system::die_with_parent()
}

/// The monotonic clock that includes the time in which the machine sleeps. `Instant` does not.
pub fn uptime() -> Duration {
    let now = rustix::time::clock_gettime(system::WITH_SLEEP);
    Duration::new(now.tv_sec as u64, now.tv_nsec as u32)
}

/// Raises the limit of open files as far as allowed, and returns it.
pub fn raise_file_limit() -> usize {
    let limit = getrlimit(Resource::Nofile);
    let raise = |current| setrlimit(Resource::Nofile, Rlimit { current, ..limit }).is_ok();
    // If both fail, the old limit stays.
    if !raise(limit.maximum) && limit.current.is_some_and(|files| files < OPEN_MAX) {
        raise(Some(OPEN_MAX));
    }
    getrlimit(Resource::Nofile).current.map_or(usize::MAX, |files| files as usize)
}
