//! Test fixture: a temporary folder with a repository, in which `synod demo` runs.

use crate::common::child::{SYNOD, git_command, run};
use crate::common::process::synod;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use serde_json::Value;

/// A temporary folder, removed when this is dropped.
pub struct Fixture(PathBuf);

impl Fixture {
    /// An empty folder.
    pub fn new(name: &str) -> Fixture {
        let dir = std::env::temp_dir().join(format!("synod-demo-test-{}-{name}", std::process::id()));
        let _ = fs::remove_dir_all(&dir);
        fs::create_dir_all(dir.join("repository")).unwrap();
        Fixture(dir)
    }

    /// A folder with a repository of forty commits by three people, with renames, merges and a large commit.
    pub fn with_history(name: &str) -> Fixture {
        let fixture = Fixture::new(name);
        fixture.git(&["init", "-q", "-b", "main"]);
        for n in 0..40_u32 {
            fixture.write(&format!("src/part{}/file{}.rs", n % 4, n % 7), &"line\n".repeat(n as usize + 1));
            fixture.write("src/lib.rs", &format!("// {n}\n"));
            if n % 5 == 0 {
                fixture.write(&format!("docs/page {n}.md"), "a page\n");
            }
            if n == 20 {
                (0..45).for_each(|file| fixture.write(&format!("many/file{file}"), "x\n"));
            }
            fixture.commit(n);
            if n == 30 {
                fixture.git(&["mv", "docs/page 0.md", "docs/first.md"]);
                fixture.commit(100);
                fixture.git(&["checkout", "-q", "-b", "side", "HEAD~3"]);
                fixture.write("side.txt", "aside\n");
                fixture.commit(101);
                fixture.git(&["checkout", "-q", "main"]);
                fixture.git(&["merge", "-q", "--no-ff", "-m", "a merge", "side"]);
            }
        }
        fixture
    }

    pub fn dir(&self) -> &Path {
        &self.0
    }

    pub fn repository(&self) -> PathBuf {
        self.0.join("repository")
    }

    pub fn out(&self) -> PathBuf {
        self.0.join("out")
    }

    pub fn write(&self, name: &str, text: &str) {
        let path = self.repository().join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }

    pub fn commit(&self, n: u32) {
        self.git(&["add", "-A"]);
        let author = ["a@example.com", "b@example.com", "c@example.com"][n as usize % 3];
        self.git(&["commit", "-q", "-m", "a change", "--author", &format!("{author} <{author}>")]);
    }

    pub fn git(&self, words: &[&str]) -> String {
        let dates = ["GIT_AUTHOR_DATE", "GIT_COMMITTER_DATE"].map(|name| (name, "2024-01-01T00:00:00Z"));
        run(git_command(&self.repository()).envs(dates).args(words))
    }

    /// `synod demo` on this repository, with further arguments.
    pub fn command(&self, words: &[&str]) -> Command {
        self.command_on(&self.repository(), words)
    }

    /// `synod demo` on another repository.
    pub fn command_on(&self, repository: &Path, words: &[&str]) -> Command {
        let mut command = Command::new(SYNOD);
        command.arg("demo").arg("--repo").arg(repository).arg("--out").arg(self.out());
        command.args(words).current_dir(&self.0).stdin(Stdio::null());
        command
    }

    pub fn demo(&self, words: &[&str]) -> Output {
        self.command(words).output().unwrap()
    }

    /// Asserts that the log of the run is intact.
    pub fn verify_log(&self) {
        run(&mut synod(&self.out().join("node"), &["log", "verify", "--space", "default"]));
    }

    pub fn summary(&self) -> Value {
        serde_json::from_slice(&fs::read(self.out().join("summary.json")).unwrap()).unwrap()
    }

    /// Processes whose command line names this folder.
    pub fn processes(&self) -> Vec<String> {
        let own = self.0.to_string_lossy().into_owned();
        let lines = fs::read_dir("/proc").into_iter().flatten().filter_map(|entry| {
            let line = fs::read(entry.ok()?.path().join("cmdline")).ok()?;
            Some(String::from_utf8_lossy(&line).replace('\0', " "))
        });
        lines.filter(|line| line.contains(&own)).collect()
    }
}

impl Drop for Fixture {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}

/// The output of a program, for messages.
pub fn printed(output: &Output) -> String {
    let (out, err) = (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    format!("{out}\n{err}")
}
