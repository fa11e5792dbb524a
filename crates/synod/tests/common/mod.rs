//! Helpers that the test programs share.
//!
//! Modules: `child` (programs that a test runs), `process` (a node as a process), `client` (a blocking HTTP client), `install` (packages from npm and PyPI).

#![allow(dead_code, reason = "each test program uses a part")]

pub mod child;
pub mod client;
pub mod install;
pub mod process;

use serde_json::Value;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// The time limit for anything that a test waits for.
pub const LONG: Duration = Duration::from_secs(30);
/// The interval for polling.
const LOOK: Duration = Duration::from_millis(5);

/// Only for plain `cargo test`, which would start one of these heavy tests on every core.
/// nextest gives each test a process, and takes its limits from `.config/nextest.toml`.
static TURN: Mutex<()> = Mutex::new(());

/// Waits until no other test of this process has its turn.
pub fn turn() -> MutexGuard<'static, ()> {
    TURN.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Whether the long profile is on.
pub fn is_long() -> bool {
    std::env::var_os("SYNOD_LONG").is_some()
}

/// Polls until the result is there; fails with `what` after [`LONG`].
pub fn until<T>(what: &str, look: impl FnMut() -> Option<T>) -> T {
    until_within(LONG, what, look)
}

/// Polls with another time limit.
pub fn until_within<T>(patience: Duration, what: &str, look: impl FnMut() -> Option<T>) -> T {
    poll(patience, LOOK * 40, what, look)
}

/// The same with pauses that stay short, for a `look` that also does the work.
pub fn work_until<T>(patience: Duration, what: &str, look: impl FnMut() -> Option<T>) -> T {
    poll(patience, LOOK, what, look)
}

fn poll<T>(patience: Duration, pause_max: Duration, what: &str, mut look: impl FnMut() -> Option<T>) -> T {
    let begun = Instant::now();
    loop {
        let looked = Instant::now();
        if let Some(found) = look() {
            return found;
        }
        assert!(begun.elapsed() < patience, "it never came: {what}");
        // A long wait must not take the processor from what it waits for.
        std::thread::park_timeout((looked.elapsed() * 10).min(begun.elapsed() / 10).clamp(LOOK, pause_max));
    }
}

/// Runs a future to its end.
pub fn block<T>(work: impl Future<Output = T>) -> T {
    tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build().unwrap().block_on(work)
}

/// The `node.json` of a data directory; null if there is none.
pub fn about(data: &Path) -> Value {
    serde_json::from_slice(&fs::read(data.join("node.json")).unwrap_or_default()).unwrap_or_default()
}

/// The owner's token of a data directory.
pub fn token(data: &Path) -> Option<String> {
    Some(fs::read_to_string(data.join("token")).ok()?.trim().to_owned())
}

/// Every file below a folder.
pub fn files(dir: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in fs::read_dir(dir).into_iter().flatten() {
        let path = entry.unwrap().path();
        if path.is_dir() { found.extend(files(&path)) } else { found.push(path) }
    }
    found
}

/// Whether a file contains these bytes. It may have been deleted in the meantime.
pub fn file_holds(path: &Path, bytes: impl AsRef<[u8]>) -> bool {
    fs::read(path).is_ok_and(|all| memchr::memmem::find(&all, bytes.as_ref()).is_some())
}

/// Copies a folder with everything in it.
pub fn copy_all(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    for entry in fs::read_dir(from).unwrap().map(Result::unwrap) {
        let (path, target) = (entry.path(), to.join(entry.file_name()));
        if path.is_dir() {
            copy_all(&path, &target);
        } else {
            fs::copy(&path, &target).unwrap();
        }
    }
}
