//! The variant for Linux, which reads `/proc`.

use crate::{Memory, Process};
use rustix::process::Signal;
use rustix::time::ClockId;
use std::fs::{self, File};
use std::io;
use std::path::PathBuf;

pub const WITH_SLEEP: ClockId = ClockId::Boottime;

/// A file about a process. Its name, which is part of some, need not be UTF-8.
fn read(id: impl std::fmt::Display, file: &str) -> Option<String> {
    fs::read(format!("/proc/{id}/{file}")).ok().map(|bytes| String::from_utf8_lossy(&bytes).into_owned())
}

pub fn process(id: u32) -> Option<Process> {
    let stat = read(id, "stat")?;
    // The second field is a name in brackets, which can contain anything.
    let mut fields = stat.rsplit_once(')')?.1.split_whitespace();
    let is_zombie = fields.next()? == "Z";
    let mut number = || fields.next()?.parse().ok();
    Some(Process { id, is_zombie, parent: number()?, group: number()?, session: number()? })
}

pub fn processes() -> Vec<Process> {
    let listed = fs::read_dir("/proc").into_iter().flatten().flatten();
    listed.filter_map(|entry| process(entry.file_name().to_str()?.parse().ok()?)).collect()
}

/// The program and the arguments of a process, with spaces between them; empty if they are not known.
pub fn command_line(id: u32) -> String {
    read(id, "cmdline").unwrap_or_default().trim_end_matches('\0').replace('\0', " ")
}

/// Whether a process was started with this `NAME=VALUE` in its environment. False if the system does not tell.
pub fn has_variable(id: u32, entry: &str) -> bool {
    let all = fs::read(format!("/proc/{id}/environ")).unwrap_or_default();
    all.split(|byte| *byte == 0).any(|one| one == entry.as_bytes())
}

/// Whether a process has ended, or only waits for a pipe or a child. False if the system does not tell.
pub fn is_passive(id: u32) -> bool {
    let waits = |place: String| place.contains("pipe_") || place == "do_wait" || place.contains("sigsuspend");
    read(id, "wchan").is_some_and(waits) || process(id).is_some_and(|it| it.is_zombie)
}

/// A name of the file or pipe that a process has open under a number, if the system tells.
pub fn stream(id: u32, number: u8) -> Option<std::path::PathBuf> {
    fs::read_link(format!("/proc/{id}/fd/{number}")).ok()
}

fn field<'t>(status: &'t str, name: &str) -> Option<&'t str> {
    status.lines().find_map(|line| line.strip_prefix(name)).map(str::trim)
}

/// The memory of a process, or else of this one.
pub fn memory(id: Option<u32>) -> Memory {
    // In a namespace, `/proc` may know this process by another id.
    let status = id.map_or_else(|| read("self", "status"), |id| read(id, "status")).unwrap_or_default();
    let kib = |name| field(&status, name)?.trim_end_matches(" kB").parse::<u64>().ok();
    let [resident, peak, private, writable, addresses] =
        ["VmRSS:", "VmHWM:", "RssAnon:", "VmData:", "VmSize:"].map(|name| kib(name).unwrap_or(0) << 10);
    Memory { resident, peak, private, writable, addresses }
}

/// The physical memory of this machine, in bytes.
pub fn total_memory() -> Option<u64> {
    // Some containers show their own share in this file.
    let all = fs::read_to_string("/proc/meminfo").unwrap_or_default();
    let shown = field(&all, "MemTotal:").and_then(|kib| kib.trim_end_matches(" kB").parse::<u64>().ok());
    let system = rustix::system::sysinfo();
    #[allow(clippy::useless_conversion, reason = "the width depends on the platform")]
    shown.map(|kib| kib << 10).or(u64::from(system.totalram).checked_mul(system.mem_unit.into()))
}

pub fn ignores(signal: Signal) -> Option<bool> {
    let mask = u64::from_str_radix(field(&read("self", "status")?, "SigIgn:")?, 16).ok()?;
    Some(mask >> (signal.as_raw() - 1) & 1 == 1)
}

pub fn open_program() -> Option<PathBuf> {
    Some("/proc/self/exe".into())
}

pub fn die_with_parent() -> io::Result<bool> {
    Ok(rustix::process::set_parent_process_death_signal(Some(Signal::KILL)).map(|()| true)?)
}

/// Lets other threads go before this one. If that fails, only their latency suffers.
pub fn lower_thread_priority() {
    let _ = rustix::process::setpriority_process(Some(rustix::thread::gettid()), 10);
}

/// Asks the system to drop a file from its cache.
pub fn drop_cache(file: &File) {
    let _ = file.sync_all();
    let _ = rustix::fs::fadvise(file, 0, None, rustix::fs::Advice::DontNeed);
}
