//! The real binary against a real node on a free port, in a directory of its own.

use crate::common::child::{Running, SYNOD, Said, Tested, clean_command};
use crate::common::{self, about, token};
use rustix::process::Pid;
use serde_json::Value;
use std::io::Write;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;
use synod_client::{Options, Space, Synod};
use tempfile::TempDir;

pub struct House {
    // First, so that the node ends before its directory is removed.
    node: Option<Running>,
    pub dir: TempDir,
}

impl House {
    /// A directory without a node.
    pub fn empty() -> House {
        House { dir: tempfile::tempdir().unwrap(), node: None }
    }

    /// A node that answers.
    pub fn open() -> House {
        let mut house = House::empty();
        house.start();
        house
    }

    pub fn start(&mut self) {
        let node = Running::start(self.command(&["serve", "--http", ":0"]).stdout(Stdio::null()));
        until("the node announces its address", || self.about()["pid"] == node.id());
        self.node = Some(node);
    }

    /// Kills the node with SIGKILL.
    pub fn kill(&mut self) {
        self.node = None;
    }

    /// Ends the node with SIGTERM and gives its exit status.
    pub fn stop(&mut self) -> Option<i32> {
        self.node.take().unwrap().stop()
    }

    pub fn path(&self) -> &Path {
        self.dir.path()
    }

    /// The node's `node.json`; null if there is none.
    pub fn about(&self) -> Value {
        about(self.path())
    }

    /// `http://HOST:PORT` of the node.
    pub fn url(&self) -> String {
        self.about()["http"].as_str().unwrap().to_owned()
    }

    /// `HOST:PORT` of the node.
    pub fn address(&self) -> String {
        self.url().trim_start_matches("http://").to_owned()
    }

    /// The process id in `node.json`.
    pub fn pid(&self) -> Option<Pid> {
        Pid::from_raw(self.about()["pid"].as_i64()? as i32)
    }

    /// The owner's token.
    pub fn token(&self) -> String {
        token(self.path()).unwrap()
    }

    /// The SDK, connected to the space `default`.
    pub fn space(&self) -> Space {
        self.space_within(Options::default().patience)
    }

    /// The same with another time for which calls wait for a node that is down.
    pub fn space_within(&self, patience: Duration) -> Space {
        let options = Options { data: Some(self.path().to_owned()), patience, ..Options::default() };
        Synod::connect(options).unwrap().space("default")
    }

    /// The binary in this directory, without inherited settings.
    pub fn command(&self, words: &[&str]) -> Command {
        let mut command = clean_command(SYNOD);
        command.args(words).env("SYNOD_DATA", self.path()).current_dir(self.path());
        command
    }

    /// Starts the binary in the background and discards its output.
    pub fn spawn(&self, words: &[&str]) -> Running {
        Running::start(self.command(words).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()))
    }

    pub fn run(&self, words: &[&str]) -> Said {
        Said::from(self.command(words).stdin(Stdio::null()).output().unwrap())
    }

    pub fn fed(&self, words: &[&str], input: &[u8]) -> Said {
        let mut child = self
            .command(words)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        let _ = child.stdin.take().unwrap().write_all(input);
        Said::from(child.wait_with_output().unwrap())
    }

    /// Runs it with `--json`, expects success, and gives the answer.
    pub fn json(&self, words: &[&str]) -> Value {
        let said = self.run(&[words, &["--json"]].concat());
        assert_eq!(said.exit, 0, "{words:?}: {said:?}");
        serde_json::from_str(&said.out).unwrap_or_else(|error| panic!("{words:?}: {error}: {said:?}"))
    }

    /// The same for a line whose words have no spaces.
    pub fn ask(&self, line: &str) -> Value {
        self.json(&line.split(' ').collect::<Vec<_>>())
    }

    /// The lines of a file in the directory; none if it is missing.
    pub fn lines(&self, file: &str) -> Vec<String> {
        std::fs::read_to_string(self.path().join(file))
            .unwrap_or_default()
            .lines()
            .map(str::to_owned)
            .collect()
    }
}

/// Waits until a condition holds.
pub fn until(what: &str, mut holds: impl FnMut() -> bool) {
    common::until(what, || holds().then_some(()));
}
