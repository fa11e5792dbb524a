//! One run of a program: its input, output and end.
//!
//! It gets its own process group, so that its children end with its lease, also if this process is killed.
//! Its output is kept in memory; output above the limit fails the run, whatever the exit status.
//! Reading never stops, so that the program never blocks on a full pipe.

use crate::cli::common::process::{Reach, signal_all};
use crate::cli::common::watchdog::{self, Watched};
use crate::cli::programs::step::{Branches, LATE};
use rustix::process::{Signal, test_kill_process_group};
use std::hash::{BuildHasher, RandomState};
use std::io::Write;
use std::path::PathBuf;
use std::process::Stdio;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};
use synod_node::task::spawn;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWriteExt};
use tokio::process;
use tokio::task::JoinHandle;

/// Longest output, in bytes; it is held in memory until it is handed in.
const OUTPUT_MAX: usize = 64 << 20;
/// Longest part of standard error that becomes the reason, in bytes: the limit of `queue.fail`, with room for the status.
const REASON_MAX: usize = 900;
/// After the program's end, its pipes are read until nothing has come for this long; a child process may hold them open permanently.
const QUIET: Duration = Duration::from_secs(1);
/// After the program's end, its children may continue to print for this long.
const LINGER: Duration = Duration::from_secs(10);

/// Names a file in which `synod a2a call` notes the hash of a printed text that would pass for JSON.
pub const TEXT_FILE: &str = "SYNOD_TEXT_FILE";

/// How a program ended.
pub enum Ended {
    /// Exit status 0, and what it printed.
    Well(Vec<u8>),
    /// Anything else: the exit status, unless a signal ended the program, and the reason.
    Badly(Option<i32>, String),
}

/// The data read from a pipe.
#[derive(Default)]
struct Read {
    /// The bytes that are kept.
    bytes: Vec<u8>,
    /// The number of bytes read.
    come: u64,
}

type Kept = Arc<Mutex<Read>>;

/// A running program.
pub struct Child {
    child: process::Child,
    watched: Watched,
    out: (Kept, JoinHandle<()>),
    err: (Kept, JoinHandle<()>),
    text_file: PathBuf,
}

impl Drop for Child {
    fn drop(&mut self) {
        let _ = std::fs::remove_file(&self.text_file);
    }
}

impl Child {
    /// Starts a program with these arguments, environment variables and input.
    pub fn spawn(cmd: &[String], env: &[(&'static str, String)], input: Vec<u8>) -> std::io::Result<Child> {
        let text_file = std::env::temp_dir().join(format!("synod-text-{:x}", RandomState::new().hash_one(0)));
        let mut command = process::Command::new(&cmd[0]);
        command
            .args(&cmd[1..])
            .envs(env.iter().map(|(name, value)| (name, value)))
            .env(TEXT_FILE, &text_file)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        let (mut child, watched) = watchdog::spawn(&mut command, true)?;
        if let Some(mut stdin) = child.stdin.take() {
            // A program need not read its input.
            spawn(async move { drop(stdin.write_all(&input).await) });
        }
        let out = read(child.stdout.take(), OUTPUT_MAX, false);
        let err = read(child.stderr.take(), REASON_MAX, true);
        Ok(Child { child, watched, out, err, text_file })
    }

    /// What it has printed, as a JSON string if all of that is known to be a text.
    pub fn result(&self, printed: Vec<u8>) -> Vec<u8> {
        let is_text = std::fs::read(&self.text_file).is_ok_and(|hash| blake3::hash(&printed) == *hash);
        let text = printed.strip_suffix(b"\n").filter(|_| is_text).map(String::from_utf8_lossy);
        text.and_then(|text| serde_json::to_vec(&text).ok()).unwrap_or(printed)
    }

    /// Waits for its end.
    pub async fn ended(&mut self) -> Ended {
        let status = self.child.wait().await;
        let whole = self.drained().await;
        let take = |kept: &Kept| std::mem::take(&mut *kept.lock().unwrap_or_else(PoisonError::into_inner));
        match status {
            Ok(status) if status.success() => {
                let printed = take(&self.out.0);
                if printed.come > OUTPUT_MAX as u64 {
                    let why = format!(
                        "it printed {} bytes and {OUTPUT_MAX} are allowed; store them with `synod blob put` and print the name",
                        printed.come
                    );
                    return Ended::Badly(None, why);
                }
                if !whole {
                    let why = "it ended while something it started was still printing; wait for that, or redirect its output";
                    return Ended::Badly(None, why.to_owned());
                }
                Ended::Well(printed.bytes)
            }
            Ok(status) => Ended::Badly(status.code(), reason(&status.to_string(), &take(&self.err.0).bytes)),
            Err(error) => Ended::Badly(None, reason(&error.to_string(), &[])),
        }
    }

    /// The same, and for its steps in the background. After a failure, no further one begins.
    pub async fn ended_with_steps(&mut self, steps: &Branches) -> Ended {
        let ended = self.ended().await;
        if let (Ended::Well(_), Reach::Group(group)) = (&ended, self.watched.0)
            && test_kill_process_group(group).is_ok()
        {
            let leader = group.as_raw_nonzero().get() as u32;
            steps.settle(|| if synod_host::has_members(leader) { LATE } else { Duration::ZERO }).await;
        }
        steps.close();
        steps.let_end().await;
        ended
    }

    /// Reads the rest of the pipes, and returns whether standard output was closed or idle.
    async fn drained(&mut self) -> bool {
        let come = || self.out.0.lock().unwrap_or_else(PoisonError::into_inner).come;
        let (out, err) = (&mut self.out.1, &mut self.err.1);
        let mut closed = std::pin::pin!(async { drop((out.await, err.await)) });
        let (since, mut before) = (Instant::now(), come());
        while tokio::time::timeout(QUIET, &mut closed).await.is_err() {
            let now = come();
            if now == before || since.elapsed() > LINGER {
                return now == before;
            }
            before = now;
        }
        true
    }

    /// As [`Child::kill`], and sends SIGTERM to what its steps run in other groups, as `timeout` does.
    pub async fn kill_with_steps(&mut self, grace: Duration, steps: &Branches) {
        let of_step = |(step, _)| {
            let own = synod_host::group(step);
            synod_host::descendants(step).into_iter().filter(move |id| synod_host::group(*id) != own)
        };
        let others: Vec<u32> = steps.list(true).into_iter().flat_map(of_step).collect();
        // The steps end first, or they would record this as a failure.
        self.kill(grace).await;
        signal_all(&others, Signal::TERM);
    }

    /// Sends SIGTERM to the process group, and SIGKILL after the grace period.
    pub async fn kill(&mut self, grace: Duration) {
        self.watched.0.end(&mut self.child, grace).await;
    }
}

/// Reads to the end and keeps the first `max` bytes, or the last; standard error is also passed on.
fn read(
    from: Option<impl AsyncRead + Unpin + Send + 'static>,
    max: usize,
    tail: bool,
) -> (Kept, JoinHandle<()>) {
    let kept = Kept::default();
    let keep = kept.clone();
    let reader = spawn(async move {
        let Some(mut from) = from else { return };
        let mut chunk = vec![0; 16 << 10];
        while let Ok(n @ 1..) = from.read(&mut chunk).await {
            let mut kept = keep.lock().unwrap_or_else(PoisonError::into_inner);
            kept.come += n as u64;
            if tail {
                let _ = std::io::stderr().lock().write_all(&chunk[..n]);
                kept.bytes.extend_from_slice(&chunk[..n]);
                let over = kept.bytes.len().saturating_sub(max);
                kept.bytes.drain(..over);
            } else {
                let room = max.saturating_sub(kept.bytes.len());
                kept.bytes.extend_from_slice(&chunk[..n.min(room)]);
            }
        }
    });
    (kept, reader)
}

/// `exit status: 3: the end of standard error`.
fn reason(status: &str, complained: &[u8]) -> String {
    let text = String::from_utf8_lossy(complained);
    let text = text.trim();
    let full = if text.is_empty() { status.to_owned() } else { format!("{status}: {text}") };
    let mut start = full.len().saturating_sub(REASON_MAX);
    while !full.is_char_boundary(start) {
        start += 1;
    }
    if start == 0 { full } else { format!("{status}: …{}", &full[start..]) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reason_fits_its_field() {
        assert_eq!(reason("exit status: 3", b" no such file\n"), "exit status: 3: no such file");
        let long = reason("exit status: 3", "ü".repeat(2_000).as_bytes());
        assert!(long.len() <= 1_000 && long.starts_with("exit status: 3: …"), "{}", long.len());
    }
}
