//! Programs that a test runs: this build's `synod`, git, and processes that end with their test.

use rustix::process::{Pid, Signal, kill_process};
use std::ffi::OsStr;
use std::io::{BufRead, BufReader, Read};
use std::ops::{Deref, DerefMut};
use std::path::Path;
use std::process::{Child, Command, Output};
use std::sync::{Arc, Mutex};

/// This build's binary.
pub const SYNOD: &str = env!("CARGO_BIN_EXE_synod");

/// The folder of [`SYNOD`].
pub fn bin_dir() -> &'static Path {
    Path::new(SYNOD).parent().unwrap()
}

/// `$PATH` with this build's `synod` first.
pub fn search_path() -> String {
    format!("{}:{}", bin_dir().display(), std::env::var("PATH").unwrap())
}

/// A command without the inherited variables that select a node, a space or an agent.
pub fn clean_command(program: impl AsRef<OsStr>) -> Command {
    let mut command = Command::new(program);
    for name in ["SYNOD_URL", "SYNOD_CA", "SYNOD_TOKEN", "SYNOD_DATA", "SYNOD_SPACE", "SYNOD_AGENT"] {
        command.env_remove(name);
    }
    command
}

/// Runs a command that must succeed, and returns its standard output.
pub fn run(command: &mut Command) -> String {
    let output = command.output().unwrap_or_else(|error| panic!("{command:?}: {error}"));
    let (out, err) = (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    assert!(output.status.success(), "{command:?}: {}\n{out}\n{err}", output.status);
    out.into_owned()
}

/// Git in this directory, with an author, and without the inherited `GIT_*` variables that a hook would set.
pub fn git_command(dir: &Path) -> Command {
    let mut command = clean_command("git");
    for (name, _) in std::env::vars_os().filter(|(name, _)| name.to_string_lossy().starts_with("GIT_")) {
        command.env_remove(name);
    }
    for setting in ["user.name=heron", "user.email=heron@localhost", "commit.gpgsign=false"] {
        command.args(["-c", setting]);
    }
    command.current_dir(dir).env("GIT_CONFIG_NOSYSTEM", "1");
    command
}

/// Runs a git command that must succeed, and returns its standard output.
pub fn git(dir: &Path, words: &[&str]) -> String {
    run(git_command(dir).args(words))
}

/// The exit code and the output of a program.
#[derive(Debug)]
pub struct Said {
    pub exit: i32,
    pub out: String,
    pub err: String,
}

impl From<Output> for Said {
    fn from(output: Output) -> Said {
        Said {
            exit: output.status.code().unwrap_or(-1),
            out: String::from_utf8_lossy(&output.stdout).into_owned(),
            err: String::from_utf8_lossy(&output.stderr).into_owned(),
        }
    }
}

/// A process that is killed when this is dropped.
pub struct Running(pub Child);

impl Running {
    pub fn start(command: &mut Command) -> Running {
        Running(command.spawn().unwrap_or_else(|error| panic!("{command:?}: {error}")))
    }

    /// Sends SIGKILL and waits for its end.
    pub fn end(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }

    /// Sends SIGTERM and returns its exit code.
    pub fn stop(mut self) -> Option<i32> {
        terminate(&self.0);
        self.0.wait().unwrap().code()
    }

    /// Collects its piped standard output and standard error in one text.
    pub fn listen(&mut self) -> Arc<Mutex<String>> {
        let said = Arc::<Mutex<String>>::default();
        append_lines(self.0.stdout.take().unwrap(), said.clone());
        append_lines(self.0.stderr.take().unwrap(), said.clone());
        said
    }
}

impl Deref for Running {
    type Target = Child;

    fn deref(&self) -> &Child {
        &self.0
    }
}

impl DerefMut for Running {
    fn deref_mut(&mut self) -> &mut Child {
        &mut self.0
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        self.end();
    }
}

/// Sends SIGTERM.
pub fn terminate(child: &Child) {
    kill_process(Pid::from_child(child), Signal::TERM).unwrap();
}

fn append_lines(from: impl Read + Send + 'static, said: Arc<Mutex<String>>) {
    std::thread::spawn(move || {
        for line in BufReader::new(from).lines().map_while(Result::ok) {
            said.lock().unwrap().push_str(&format!("{line}\n"));
        }
    });
}
