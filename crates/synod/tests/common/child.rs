//! Programs that a test runs: this build's `synod`, git, and processes that end with their test.

use rustix::process::{Pid, Signal, kill_process};
use std::io::{BufRead, BufReader, Read};
use std::path::Path;
use std::process::{Child, Command, Output};
use std::sync::{Arc, Mutex};

pub use synod_rig::{Running, clean_command};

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

/// What tests do with a process.
pub trait Tested {
    /// Starts it.
    fn start(command: &mut Command) -> Self;
    /// Sends SIGTERM and returns its exit code.
    fn stop(self) -> Option<i32>;
    /// Collects its piped standard output and standard error in one text.
    fn listen(&mut self) -> Arc<Mutex<String>>;
}

impl Tested for Running {
    fn start(command: &mut Command) -> Running {
        Running(command.spawn().unwrap_or_else(|error| panic!("{command:?}: {error}")))
    }

    fn stop(mut self) -> Option<i32> {
        terminate(&self.0);
        self.0.wait().unwrap().code()
    }

    fn listen(&mut self) -> Arc<Mutex<String>> {
        let said = Arc::<Mutex<String>>::default();
        append_lines(self.0.stdout.take().unwrap(), said.clone());
        append_lines(self.0.stderr.take().unwrap(), said.clone());
        said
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
