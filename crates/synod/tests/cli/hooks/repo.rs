//! A repository with a worktree for each of two agents, and a seat for each.

use crate::common::child::{Said, git_command, search_path};
use crate::house::House;
use serde_json::{Value, json};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use synod_client::repository::Repository;
use synod_client::seat::{Seat, Taken};

pub struct Repo {
    pub house: House,
    pub main: PathBuf,
    pub side: PathBuf,
    seats: Vec<(String, Taken)>,
}

impl Repo {
    /// `heron` sits in `main`, `wren` in its linked worktree `side`.
    pub fn new() -> Repo {
        let house = House::open();
        let base = fs::canonicalize(house.path()).unwrap();
        let (main, side) = (base.join("project"), base.join("side"));
        for (path, text) in
            [("src/auth/login.rs", "fn login() {}\n"), ("src/other.rs", "\n"), ("README.md", "# Project\n")]
        {
            let path = main.join(path);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        }
        let mut repo = Repo { house, main: main.clone(), side: side.clone(), seats: Vec::new() };
        repo.git(&main, &["init", "--quiet", "--initial-branch=main"]);
        repo.git(&main, &["add", "."]);
        repo.git(&main, &["commit", "--quiet", "-m", "Begin"]);
        repo.git(&main, &["worktree", "add", "--quiet", "-b", "side", side.to_str().unwrap()]);
        repo.sit("heron", &main);
        repo.sit("wren", &side);
        repo
    }

    /// Joins, and takes a seat as `synod mcp` does. Its parent is none of this process's ancestors, so that the worktree decides.
    pub fn sit(&mut self, agent: &str, root: &Path) {
        self.sit_under(5_000_000 + self.seats.len() as u32, agent, root);
    }

    /// The same for an agent whose client has this process number.
    pub fn sit_under(&mut self, parent: u32, agent: &str, root: &Path) {
        let joined = self.house.json(&["agent", "join", agent, "--space", "project", "--ttl-ms", "1h"]);
        let handle = joined["handle"].as_str().unwrap().to_owned();
        let pid = 4_000_000 + self.seats.len() as u32;
        let seat = Seat {
            chat: None,
            pid,
            parent,
            space: "project".into(),
            agent: agent.into(),
            handle: handle.clone(),
            root: Some(Repository::find(root).unwrap().root().to_owned()),
        };
        self.seats.push((agent.to_owned(), seat.take(self.house.path()).unwrap()));
        fs::write(self.house.path().join(format!("{agent}.handle")), handle).unwrap();
    }

    /// Closes the client of an agent.
    pub fn close(&mut self, agent: &str) {
        self.seats.retain(|(name, _)| name != agent);
    }

    pub fn handle(&self, agent: &str) -> String {
        fs::read_to_string(self.house.path().join(format!("{agent}.handle"))).unwrap()
    }

    /// Another repository beside this one, with one file, whose space is its name.
    pub fn other(&self, name: &str) -> PathBuf {
        let root = fs::canonicalize(self.house.path()).unwrap().join(name);
        fs::create_dir_all(&root).unwrap();
        fs::write(root.join("a.rs"), "").unwrap();
        self.git(&root, &["init", "--quiet"]);
        root
    }

    /// Takes a lock under the agent's session.
    pub fn lock(&self, agent: &str, names: &[&str], more: &[&str]) -> Value {
        let (handle, names) = (self.handle(agent), names.join(","));
        let words =
            [&["lock", "acquire", &names, "--session", "--space", "project", "--as", &handle], more].concat();
        self.house.json(&words)
    }

    pub fn release(&self, agent: &str, lock: &Value) {
        let (number, fence, handle) =
            (lock["lock"].to_string(), lock["fence"].to_string(), self.handle(agent));
        self.house.json(&["lock", "release", &number, &fence, "--space", "project", "--as", &handle]);
    }

    /// What the hook says to a client in this directory.
    pub fn hook(&self, dir: &Path, words: &[&str], event: &Value) -> Said {
        let mut child = self
            .house
            .command(&[&["hook"], words].concat())
            .current_dir(dir)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        serde_json::to_writer(child.stdin.take().unwrap(), event).unwrap();
        Said::from(child.wait_with_output().unwrap())
    }

    /// What Claude Code's hook says before this edit.
    pub fn edit(&self, dir: &Path, path: &str, words: &[&str]) -> Said {
        let event = json!({
            "session_id": "s", "transcript_path": "/t", "cwd": dir, "permission_mode": "default",
            "hook_event_name": "PreToolUse", "tool_name": "Edit", "tool_use_id": "t",
            "tool_input": {"file_path": path, "old_string": "a", "new_string": "b"},
        });
        self.hook(dir, &[&["pre-edit"], words].concat(), &event)
    }

    /// Git, with this build's `synod` on the path and without the user's configuration.
    pub fn try_git(&self, dir: &Path, words: &[&str]) -> Said {
        let mut command = git_command(dir);
        command
            .env("PATH", search_path())
            .env("HOME", self.house.path())
            .env("SYNOD_DATA", self.house.path());
        Said::from(command.args(words).stdin(Stdio::null()).output().unwrap())
    }

    pub fn git(&self, dir: &Path, words: &[&str]) -> Said {
        let said = self.try_git(dir, words);
        assert_eq!(said.exit, 0, "git {words:?}: {said:?}");
        said
    }
}
