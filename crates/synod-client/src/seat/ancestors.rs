//! Finds the ancestors and descendants of a process.

use std::process::{Command, Stdio};

/// The longest chain of ancestors that is followed.
const DEEP_MAX: usize = 64;

/// The process ids of all ancestors, the nearest first, without process 1, which all processes share.
pub fn ancestors() -> Vec<u32> {
    ancestors_of(std::process::id())
}

/// The processes that this one has started, and those that they have started.
pub fn descendants(of: u32) -> Vec<u32> {
    let listed = std::fs::read_dir("/proc").into_iter().flatten().flatten();
    let pids = listed.filter_map(|entry| entry.file_name().to_str()?.parse().ok());
    let mut all: Vec<(u32, u32)> = pids.filter_map(|pid| Some((pid, parent_in_proc(pid)?))).collect();
    if all.is_empty() {
        all = table();
    }
    let parents: std::collections::HashMap<u32, u32> = all.into_iter().collect();
    let descends = |pid: &u32| chain(*pid, |pid| parents.get(&pid).copied()).contains(&of);
    parents.keys().copied().filter(descends).collect()
}

/// The ancestors of any process.
pub fn ancestors_of(own: u32) -> Vec<u32> {
    match parent_in_proc(own) {
        Some(_) => chain(own, parent_in_proc),
        None => {
            let table = table();
            chain(own, |pid| table.iter().find(|(own, _)| *own == pid).map(|(_, parent)| *parent))
        }
    }
}

fn chain(own: u32, parent: impl Fn(u32) -> Option<u32>) -> Vec<u32> {
    let mut chain = Vec::new();
    let mut pid = own;
    while let Some(above) = parent(pid).filter(|above| *above > 1 && chain.len() < DEEP_MAX) {
        chain.push(above);
        pid = above;
    }
    chain
}

/// Linux: the fourth field of `/proc/PID/stat`. The second is a name in brackets, which can contain anything.
fn parent_in_proc(pid: u32) -> Option<u32> {
    let stat = std::fs::read(format!("/proc/{pid}/stat")).ok()?;
    let stat = String::from_utf8_lossy(&stat);
    stat.rsplit_once(')')?.1.split_whitespace().nth(1)?.parse().ok()
}

/// Other systems: the output of `ps`.
fn table() -> Vec<(u32, u32)> {
    let said = Command::new("ps").args(["-A", "-o", "pid=,ppid="]).stderr(Stdio::null()).output();
    let text = said.map(|said| String::from_utf8_lossy(&said.stdout).into_owned()).unwrap_or_default();
    text.lines().filter_map(row).collect()
}

fn row(line: &str) -> Option<(u32, u32)> {
    let mut words = line.split_whitespace();
    Some((words.next()?.parse().ok()?, words.next()?.parse().ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_nearest_ancestor_is_the_parent_by_both_methods() {
        let parent = std::os::unix::process::parent_id();
        assert_eq!(ancestors().first(), Some(&parent));
        let own = std::process::id();
        let table = table();
        assert!(!table.is_empty(), "`ps` does not run; install procps");
        assert!(table.contains(&(own, parent)), "ps disagrees");
        assert_eq!(row("   12     7"), Some((12, 7)));
        assert_eq!(row("PID PPID"), None);
    }

    #[test]
    fn a_cycle_ends() {
        assert_eq!(chain(5, |pid| Some(if pid == 5 { 6 } else { 5 })).len(), DEEP_MAX);
        assert_eq!(chain(5, |pid| (pid == 5).then_some(1)), Vec::<u32>::new());
    }
}
