//! The variant for systems without `/proc`, which asks the crate `sysinfo`.

#![cfg_attr(target_os = "linux", allow(dead_code, reason = "only tests use it there"))]

use crate::{Memory, Process};
use rustix::process::Signal;
use rustix::time::ClockId;
use std::fs::File;
use std::io;
use std::path::PathBuf;
use sysinfo::{
    MemoryRefreshKind, Pid, ProcessRefreshKind, ProcessStatus, ProcessesToUpdate, System, UpdateKind,
};

/// On macOS it goes on while the machine sleeps.
pub const WITH_SLEEP: ClockId = ClockId::Monotonic;

fn basics() -> ProcessRefreshKind {
    ProcessRefreshKind::nothing().without_tasks()
}

fn about<T>(id: u32, what: ProcessRefreshKind, take: impl FnOnce(&sysinfo::Process) -> T) -> Option<T> {
    let (mut system, id) = (System::new(), Pid::from_u32(id));
    system.refresh_processes_specifics(ProcessesToUpdate::Some(&[id]), true, what);
    system.process(id).map(take)
}

fn row(process: &sysinfo::Process) -> Process {
    let id = process.pid().as_u32();
    let group = nix::unistd::getpgid(Some(nix::unistd::Pid::from_raw(id as i32))).ok().filter(|_| id > 0);
    Process {
        id,
        parent: process.parent().map_or(0, Pid::as_u32),
        group: group.map_or(0, |group| group.as_raw() as u32),
        session: process.session_id().map_or(0, Pid::as_u32),
        // macOS tells no group of a process that has ended.
        is_zombie: process.status() == ProcessStatus::Zombie || group.is_none(),
    }
}

pub fn process(id: u32) -> Option<Process> {
    about(id, basics(), row)
}

pub fn processes() -> Vec<Process> {
    let mut system = System::new();
    system.refresh_processes_specifics(ProcessesToUpdate::All, true, basics());
    system.processes().values().map(row).collect()
}

/// The program and the arguments of a process, with spaces between them; empty if they are not known.
pub fn command_line(id: u32) -> String {
    let line = |it: &sysinfo::Process| it.cmd().join(" ".as_ref()).to_string_lossy().into_owned();
    about(id, basics().with_cmd(UpdateKind::Always), line).unwrap_or_default()
}

/// Whether a process was started with this `NAME=VALUE` in its environment. False if the system does not tell.
pub fn has_variable(id: u32, entry: &str) -> bool {
    let has = |it: &sysinfo::Process| it.environ().iter().any(|one| one == entry);
    about(id, basics().with_environ(UpdateKind::Always), has).unwrap_or_default()
}

/// Whether a process has ended. Only Linux tells whether it waits for a pipe or a child.
pub fn is_passive(id: u32) -> bool {
    process(id).is_some_and(|it| it.is_zombie)
}

/// Only Linux tells what a process has open.
pub fn stream(_: u32, _: u8) -> Option<std::path::PathBuf> {
    None
}

/// The memory of a process, or else of this one.
pub fn memory(id: Option<u32>) -> Memory {
    let memory = |it: &sysinfo::Process| {
        let (resident, addresses) = (it.memory(), it.virtual_memory());
        Memory { resident, private: resident, addresses, ..Memory::default() }
    };
    about(id.unwrap_or_else(std::process::id), basics().with_memory(), memory).unwrap_or_default()
}

/// The physical memory of this machine, in bytes.
pub fn total_memory() -> Option<u64> {
    let mut system = System::new();
    system.refresh_memory_specifics(MemoryRefreshKind::nothing().with_ram());
    Some(system.total_memory()).filter(|bytes| *bytes > 0)
}

pub fn ignores(_: Signal) -> Option<bool> {
    None
}

pub fn open_program() -> Option<PathBuf> {
    None
}

pub fn die_with_parent() -> io::Result<bool> {
    Ok(false)
}

/// Does nothing: the priority would be that of the whole process.
pub fn lower_thread_priority() {}

/// Does nothing: the system has no call for it.
pub fn drop_cache(_: &File) {}
