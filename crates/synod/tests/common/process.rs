//! Runs `synod serve` as a process that can be killed, stopped and restarted.

use super::child::{Running, SYNOD, Tested, clean_command, terminate};
use super::client::Client;
use super::{LONG, about, is_long, until, until_within};
use serde_json::Value;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Output, Stdio};
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

/// This build, or the release build in `SYNOD_BINARY`.
pub fn program() -> PathBuf {
    std::env::var_os("SYNOD_BINARY").map_or(SYNOD.into(), PathBuf::from)
}

/// A `synod` command with these arguments and this data directory, without the caller's environment.
pub fn synod(data: &Path, words: &[&str]) -> Command {
    let mut command = clean_command(program());
    command.args(words).arg("--data").arg(data).stdin(Stdio::null());
    command
}

/// Waits up to [`LONG`] for a command to end, and returns its output.
pub fn output(command: Command) -> Output {
    // The long tests have logs of gigabytes.
    output_within(command, if is_long() { LONG * 20 } else { LONG })
}

/// Does the same with another time limit.
pub fn output_within(mut command: Command, patience: Duration) -> Output {
    let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let (stdout, stderr) = (collect(child.stdout.take().unwrap()), collect(child.stderr.take().unwrap()));
    let status = ended(&mut child, patience);
    Output { status, stdout: stdout.join().unwrap(), stderr: stderr.join().unwrap() }
}

fn collect(mut from: impl Read + Send + 'static) -> JoinHandle<Vec<u8>> {
    std::thread::spawn(move || {
        let mut bytes = Vec::new();
        let _ = from.read_to_end(&mut bytes);
        bytes
    })
}

/// Runs `synod log verify` on a log that is not in use.
pub fn verify(data: &Path) -> Output {
    output(synod(data, &["log", "verify", "--space", "default", "--json"]))
}

/// The output of `log verify` for an intact log.
pub fn verify_clean(data: &Path) -> Value {
    let output = verify(data);
    assert!(output.status.success(), "log verify: {output:?}");
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(report["clean"], true, "{report}");
    report
}

/// A node in its own process. Killed when it is dropped.
pub struct Process {
    pub data: PathBuf,
    child: Running,
    /// Its output so far.
    said: Arc<Mutex<String>>,
    /// The time from its start to its first answer.
    pub ready_after: Duration,
}

impl Process {
    /// Starts a node and waits until it has answered a request.
    pub fn start(data: &Path) -> Process {
        Process::start_at(data, "127.0.0.1:0")
    }

    /// The same at this address.
    pub fn start_at(data: &Path, http: &str) -> Process {
        Process::run(synod(data, &["serve", "--http", http]), data)
    }

    /// The same with another command.
    pub fn run(mut serve: Command, data: &Path) -> Process {
        let begun = Instant::now();
        let mut child =
            Running::start(serve.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()));
        let said = child.listen();
        let mut process = Process { data: data.to_owned(), child, said, ready_after: Duration::ZERO };
        until("a node that answers", || {
            if let Some(status) = process.child.try_wait().unwrap() {
                panic!("the node did not start: {status}: {}", process.said());
            }
            let is_its = about(data)["pid"] == process.child.id();
            is_its.then(|| process.client("starter").exchange("GET", "/readyz", &[], "").ok()).flatten()
        });
        process.ready_after = begun.elapsed();
        process
    }

    /// Starts a node and kills it so early that its recovery may not be complete.
    pub fn stillborn(data: &Path, after: Duration) {
        let mut serve = synod(data, &["serve", "--http", "127.0.0.1:0"]);
        let mut child = Running::start(serve.stdout(Stdio::null()).stderr(Stdio::null()));
        let begun = Instant::now();
        while let Some(left) = after.checked_sub(begun.elapsed()) {
            std::thread::park_timeout(left);
        }
        child.end();
    }

    pub fn client(&self, agent: &str) -> Client {
        Client::new(&self.data, agent)
    }

    pub fn pid(&self) -> u32 {
        self.child.id()
    }

    /// Its whole output, standard output and standard error.
    pub fn said(&self) -> String {
        self.said.lock().unwrap().clone()
    }

    /// The line about its recovery: the number of folded entries and the time in milliseconds.
    pub fn recovery(&self) -> String {
        let said = self.said();
        said.lines().find(|line| line.contains("epoch")).unwrap_or("a new space").trim().to_owned()
    }

    /// Sends SIGKILL and waits for its end.
    pub fn kill(mut self) {
        self.child.end();
    }

    /// Sends SIGTERM and returns how it ended.
    pub fn stop(self) -> ExitStatus {
        terminate(&self.child);
        self.exited()
    }

    /// Waits until it has exited because of something else, and returns how.
    pub fn exited(mut self) -> ExitStatus {
        ended(&mut self.child, LONG)
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.child.end();
        if std::thread::panicking() {
            eprintln!("the node said:\n{}", self.said());
        }
    }
}

/// Waits for the end of a process and returns its exit status.
pub fn ended(child: &mut Child, patience: Duration) -> ExitStatus {
    let begun = Instant::now();
    let status = until_within(patience, "the end of a process", || {
        if begun.elapsed() + Duration::from_secs(2) > patience {
            let _ = child.kill();
        }
        child.try_wait().unwrap()
    });
    assert!(begun.elapsed() + Duration::from_secs(2) < patience, "it had to be killed");
    status
}

/// All requests in a log that is not in use, from `synod log export`.
pub fn exported(data: &Path) -> Vec<Value> {
    exported_as(data, |request| [request])
}

/// What `each` makes of these requests, so that a long log fits into memory.
pub fn exported_as<I: IntoIterator>(data: &Path, each: impl Fn(Value) -> I) -> Vec<I::Item> {
    let output = output(synod(data, &["log", "export", "--space", "default"]));
    assert!(output.status.success(), "log export: {}", String::from_utf8_lossy(&output.stderr));
    let lines = String::from_utf8(output.stdout).unwrap();
    lines.lines().flat_map(|line| each(serde_json::from_str(line).unwrap())).collect()
}
