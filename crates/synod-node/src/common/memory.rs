//! Memory limits: how much the node may use, and when it must refuse to store more.
//!
//! ```text
//!   ├── process at its start ────────┼── buffers ──┼── state ── copy of it ── checkpoint ─────────┤
//!   0                                                                                               limit
//! ```
//!
//! The limit is the lowest of: `--memory`, the limits of the process's cgroup and its parents, RLIMIT_AS, RLIMIT_DATA, and the size of physical memory.
//! A checkpoint, and so every restart, needs a copy of the state and its encoded form in addition. State may grow only as long as all of that fits; then commands that store something are refused as `exhausted`.
//! Reading, claiming, finishing and deleting still work, because they free memory.
//! The memory that is actually in use is checked as well, because other processes may run in the same container.
//!
//! The sizes of buffers are derived from [`Memory::part`].

use super::fault::Fault;
use super::status::Count;
use crate::support::mutex::locked;
use rustix::process::{Resource, getrlimit};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Mutex, MutexGuard};
use std::time::{Duration, Instant};

const MIB: u64 = 1 << 20;
/// Reserved for connections, requests in progress and the results of queries.
const BUFFERS: u64 = 48 * MIB;
/// What a space needs besides its state.
const SPACE: u64 = 128 << 10;
/// Memory needed for state, its copy and the encoded checkpoint, in halves of the state's size.
const HALVES: u64 = 9;
/// How often the memory in use is checked.
const LOOK: Duration = Duration::from_millis(100);

/// The memory that this process may use in bytes, at most `asked`.
pub fn allowed(asked: Option<u64>) -> u64 {
    Memory::new(asked).allowed
}

/// One limit, with the way to measure usage against it.
#[derive(Debug)]
enum Bound {
    /// Private memory of this process: for `--memory` and physical memory.
    Own(u64),
    /// RLIMIT_DATA: writable memory.
    Data(u64),
    /// RLIMIT_AS: the address space.
    Addresses(u64),
    /// The limit of a cgroup, in this directory: memory of all its processes, without the page cache.
    Group(u64, PathBuf),
}

impl Bound {
    fn limit(&self) -> u64 {
        match self {
            Bound::Own(limit) | Bound::Data(limit) | Bound::Addresses(limit) | Bound::Group(limit, _) => {
                *limit
            }
        }
    }

    fn used(&self) -> u64 {
        match self {
            Bound::Own(_) => synod_host::memory(None).private,
            Bound::Data(_) => synod_host::memory(None).writable,
            Bound::Addresses(_) => synod_host::memory(None).addresses,
            Bound::Group(_, dir) => group_used(dir),
        }
    }
}

/// The memory accounting of a node, shared by its spaces. See the [module](self).
#[derive(Debug)]
pub(crate) struct Memory {
    bounds: Vec<Bound>,
    /// The limit with the least free memory.
    pub allowed: u64,
    /// What the process used when the node started.
    base: u64,
    /// The size of the state of all spaces, in bytes.
    states: Count,
    /// The number of open spaces.
    pub spaces: Count,
    looked: Mutex<Instant>,
    /// Nearly all memory is in use, for any reason.
    tight: AtomicBool,
    copying: Mutex<()>,
}

impl Default for Memory {
    /// No limit.
    fn default() -> Memory {
        Memory::within(Vec::new())
    }
}

impl Memory {
    /// The limits of this process, and `asked` if given.
    pub fn new(asked: Option<u64>) -> Memory {
        let total = synod_host::total_memory();
        let mut bounds: Vec<Bound> = [asked, total].into_iter().flatten().map(Bound::Own).collect();
        bounds.extend(getrlimit(Resource::Data).current.map(Bound::Data));
        bounds.extend(getrlimit(Resource::As).current.map(Bound::Addresses));
        bounds.extend(groups(Path::new("/sys/fs/cgroup"), &read("/proc/self/cgroup")));
        Memory::within(bounds)
    }

    fn within(bounds: Vec<Bound>) -> Memory {
        let free = |bound: &Bound| bound.limit().saturating_sub(bound.used());
        let tightest = bounds.iter().min_by_key(|bound| free(bound));
        let (allowed, base) = tightest.map_or((u64::MAX, 0), |bound| (bound.limit(), bound.used()));
        Memory {
            bounds,
            allowed,
            base,
            states: Count::default(),
            spaces: Count::default(),
            looked: Mutex::new(Instant::now()),
            tight: AtomicBool::new(false),
            copying: Mutex::default(),
        }
    }

    /// The `nth` part of the memory that was free at the start, but at least `least`: the size of a buffer.
    pub fn part(&self, nth: u64, least: u64) -> u64 {
        (self.allowed.saturating_sub(self.base) / nth).max(least)
    }

    /// The memory that the node needs without any state.
    fn fixed(&self) -> u64 {
        self.base + BUFFERS + self.spaces.get() * SPACE
    }

    /// Whether a further space would leave a fifth of the memory for work.
    pub fn has_room_for_space(&self) -> bool {
        let room = self.allowed.saturating_sub(self.base + BUFFERS);
        self.needed().saturating_add(SPACE) <= self.allowed - room / 5 && !self.is_tight()
    }

    /// The memory that the node needs with the current state.
    pub fn needed(&self) -> u64 {
        self.fixed().saturating_add(self.states.get().saturating_mul(HALVES) / 2)
    }

    /// The fault for commands that would store more, if there is no room.
    pub fn refusal(&self) -> Option<Fault> {
        let needed = self.needed();
        if needed <= self.allowed && !self.is_tight() {
            return None;
        }
        Some(Fault::Exhausted { used: needed.max(self.used()) / MIB, allowed: self.allowed / MIB })
    }

    /// By how many bytes the states may still grow, and how large they may be.
    pub fn room_for_state(&self) -> (u64, u64) {
        let total = self.allowed.saturating_sub(self.fixed()) / HALVES * 2;
        (total.saturating_sub(self.states.get()), total)
    }

    /// Whether running work may still store something. It gets an eighth more, because only its end frees memory.
    pub fn has_reserve(&self) -> bool {
        let room = self.allowed.saturating_sub(self.base + BUFFERS);
        self.needed() <= self.allowed.saturating_add(room / 8) && !self.is_tight()
    }

    /// The warning when state has taken four fifths of its room.
    pub fn warning(&self) -> Option<String> {
        let (needed, room) = (self.needed(), self.allowed.saturating_sub(self.base + BUFFERS));
        (self.allowed - room / 5..=self.allowed).contains(&needed).then(|| format!(
            "the node needs {} MiB including a checkpoint, and new work is refused above {} MiB; lower `task_keep_ms`, or raise the container's limit or --memory",
            needed / MIB, self.allowed / MIB
        ))
    }

    /// Checks the memory in use from time to time.
    fn is_tight(&self) -> bool {
        if let Ok(mut looked) = self.looked.try_lock()
            && looked.elapsed() >= LOOK
        {
            let tight = |bound: &Bound| bound.used() > bound.limit() / 16 * 15;
            self.tight.store(self.bounds.iter().any(tight), Relaxed);
            *looked = Instant::now();
        }
        self.tight.load(Relaxed)
    }

    fn used(&self) -> u64 {
        let tightest = self.bounds.iter().find(|bound| bound.limit() == self.allowed);
        tightest.map_or(0, Bound::used)
    }

    /// A lock for making a copy of a state: two at a time would not fit. Not needed, and `None`, if there is enough memory.
    pub fn copy(&self) -> Option<MutexGuard<'_, ()>> {
        let scarce = self.needed() > self.allowed / 2;
        scarce.then(|| locked(&self.copying))
    }
}

/// The memory used by the state of one space.
#[derive(Debug, Default)]
pub(crate) struct Weight {
    pub now: Count,
    /// The part that its tables do not count, such as long names; known from the last checkpoint.
    uncounted: Count,
}

impl Weight {
    /// Updates the size of the state, as counted by its tables.
    pub fn set(&self, memory: &Memory, weight: u64) {
        let weight = weight + self.uncounted.get();
        memory.states.add(weight);
        memory.states.sub(self.now.get());
        self.now.set(weight);
    }

    /// Updates the uncounted part: a state of this weight took so many bytes in a checkpoint.
    pub fn written(&self, weight: u64, bytes: u64) {
        self.uncounted.set(bytes.saturating_sub(weight));
    }
}

fn read(path: impl AsRef<Path>) -> String {
    std::fs::read_to_string(path).unwrap_or_default()
}

/// The limits of this process's cgroups and their parents. `own` is the content of `/proc/self/cgroup`.
///
/// In a container the path may be that of the host, of which only the end is visible here; the root directory is then the cgroup of the process.
fn groups(root: &Path, own: &str) -> Vec<Bound> {
    let mut bounds = Vec::new();
    for line in own.lines() {
        let mut parts = line.splitn(3, ':').skip(1);
        let (Some(controllers), Some(path)) = (parts.next(), parts.next()) else { continue };
        let (home, file) = match controllers {
            "" => (root.to_owned(), "memory.max"),
            _ if controllers.split(',').any(|name| name == "memory") => {
                (root.join("memory"), "memory.limit_in_bytes")
            }
            _ => continue,
        };
        let own = home.join(path.trim_start_matches('/'));
        for dir in own.ancestors().take_while(|dir| dir.starts_with(&home)) {
            // Without a limit, version 1 contains a huge number and version 2 the word `max`.
            let limit = read(dir.join(file)).trim().parse().ok().filter(|limit| *limit < u64::MAX >> 4);
            bounds.extend(limit.map(|limit| Bound::Group(limit, dir.to_owned())));
        }
    }
    bounds
}

fn group_used(dir: &Path) -> u64 {
    let number = |file: &str| read(dir.join(file)).trim().parse::<u64>().ok();
    let used = number("memory.current").or_else(|| number("memory.usage_in_bytes")).unwrap_or(0);
    let stat = read(dir.join("memory.stat"));
    // Version 1 uses these names for the group alone and adds `total_` for the sum with its children.
    let field = |name: &str| {
        let of =
            |name: &str| stat.lines().find_map(|line| line.strip_prefix(name)?.trim().parse::<u64>().ok());
        of(&format!("total_{name} ")).or_else(|| of(&format!("{name} "))).unwrap_or(0)
    };
    used.saturating_sub(field("active_file") + field("inactive_file") + field("slab_reclaimable"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;

    fn put(dir: &Path, files: &[(&str, &str)]) {
        for (name, text) in files {
            let path = dir.join(name);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        }
    }

    fn limits(bounds: &[Bound]) -> Vec<(u64, u64)> {
        bounds.iter().map(|bound| (bound.limit(), bound.used())).collect()
    }

    #[test]
    fn limits_of_both_versions_of_cgroups_are_found_at_every_level() {
        let dir = tempfile::tempdir().unwrap();
        put(
            dir.path(),
            &[
                ("a/memory.max", "268435456\n"),
                ("a/memory.current", "1000\n"),
                ("a/memory.stat", "anon 1\nactive_file 300\ninactive_file 200\nslab_reclaimable 100\n"),
                ("a/b/memory.max", "max\n"),
                ("memory/c/memory.limit_in_bytes", "9223372036854771712\n"),
                ("memory/memory.limit_in_bytes", "134217728\n"),
                ("memory/memory.usage_in_bytes", "900\n"),
                ("memory/memory.stat", "active_file 1\ntotal_active_file 50\ntotal_inactive_file 50\n"),
            ],
        );
        assert_eq!(limits(&groups(dir.path(), "0::/a/b\n")), [(268_435_456, 400)]);
        assert_eq!(limits(&groups(dir.path(), "9:cpu:/x\n4:memory:/c\n")), [(134_217_728, 800)]);
        assert_eq!(limits(&groups(dir.path(), "4:memory:/docker/0123\n")), [(134_217_728, 800)]);
        assert!(groups(dir.path(), "").is_empty());
    }

    #[test]
    fn states_may_grow_until_a_copy_would_not_fit() {
        let memory = Memory::within(vec![Bound::Own(1 << 40)]);
        let weight = Weight::default();
        weight.set(&memory, 1 << 37);
        assert_eq!(memory.refusal(), None);
        // Half of the checkpoint consists of names that the tables did not count.
        weight.written(1 << 37, 1 << 38);
        weight.set(&memory, 1 << 37);
        let Some(Fault::Exhausted { used, allowed }) = memory.refusal() else { panic!("it does not fit") };
        assert!(used > allowed && allowed == 1 << 20);
        assert!(memory.copy().is_some());
        weight.set(&memory, 0);
        weight.written(0, 0);
        weight.set(&memory, 0);
        assert_eq!((memory.refusal(), memory.copy().is_none()), (None, true));
    }
}
