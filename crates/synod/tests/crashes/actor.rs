//! Clients that work while the node is killed: threads of the test, and processes that are killed too.

use crate::common::child::{Running, Tested};
use crate::common::client::{bytes, find};
use std::fs::File;
use std::io::Write;
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::thread::JoinHandle;

/// Environment variables of an actor: the node's data directory, and its file, which is named after the actor.
const DATA: &str = "SYNOD_TEST_ACTOR_DATA";
const FILE: &str = "SYNOD_TEST_ACTOR_FILE";

/// Starts a thread with the state that the threads of a test share.
pub fn on<S: Send + Sync + 'static, T: Send + 'static>(
    stage: &Arc<S>,
    run: impl FnOnce(&S) -> T + Send + 'static,
) -> JoinHandle<T> {
    let stage = stage.clone();
    std::thread::spawn(move || run(&stage))
}

/// Sends a command if the node is up, and disconnects before the answer.
pub fn send_and_leave(data: &Path, agent: &str, verb: &str, body: &str) {
    let Some((addr, token)) = find(data) else { return };
    let request = bytes(&token, "POST", &format!("/v1/default/{verb}"), &[("synod-agent", agent)], body);
    let _ = TcpStream::connect(addr).and_then(|mut socket| socket.write_all(&request));
}

/// A process of this test program that runs one ignored test and writes its steps to a file.
pub struct Actor {
    pub child: Running,
    /// The file of the current process.
    pub file: PathBuf,
    command: Command,
    name: &'static str,
    nth: usize,
    life: u64,
}

impl Actor {
    /// Starts the `nth` actor of this name, with its files in `dir`.
    pub fn start(test: &str, data: &Path, dir: &Path, name: &'static str, nth: usize) -> Actor {
        let file = dir.join(format!("{name} {nth} 0"));
        let mut command = Command::new(std::env::current_exe().unwrap());
        command.args(["--exact", test, "--ignored"]).env(DATA, data).env(FILE, &file);
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
        Actor { child: Running::start(&mut command), file, command, name, nth, life: 0 }
    }

    /// Starts the next process, with a new file.
    pub fn restart(&mut self) {
        self.life += 1;
        self.file.set_file_name(format!("{} {} {}", self.name, self.nth, self.life));
        self.child = Running::start(self.command.env(FILE, &self.file));
    }

    /// A number that differs between processes, and selects the step at which this one is killed.
    pub fn fate(&self) -> u64 {
        self.life * 7 + self.nth as u64 * 3 + self.name.len() as u64
    }
}

/// In an actor: the data directory, its name with its number and life, and its file. `None` in any other process.
pub fn role() -> Option<(PathBuf, String, File)> {
    let (data, file) = (std::env::var_os(DATA)?, PathBuf::from(std::env::var_os(FILE)?));
    let name = file.file_name().unwrap().to_str().unwrap().to_owned();
    Some((data.into(), name, File::create_new(file).unwrap()))
}
