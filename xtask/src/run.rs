//! Runs programs, and counts passed, failed and skipped tests from their output.
//!
//! Only the summary lines of test runners are counted.
//! A program that fails without such a line counts as one failure, so that a broken build never reports "0 failed".

use std::io::{BufRead, BufReader, Read, Write};
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::thread;
use std::time::{Duration, Instant};

/// The error is a message for the developer.
pub type Outcome = Result<(), String>;

/// How many checks passed, failed and were skipped.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Tally {
    /// Checks that passed.
    pub passed: u64,
    /// Checks that failed.
    pub failed: u64,
    /// Checks that could not run.
    pub skipped: u64,
}

impl Tally {
    /// One failure.
    pub const FAILED: Tally = Tally { passed: 0, failed: 1, skipped: 0 };

    /// Reads the line that `Display` writes.
    pub fn read(line: &str) -> Option<Tally> {
        let count = |word| before(line, word);
        Some(Tally { passed: count(" passed")?, failed: count(" failed")?, skipped: count(" skipped")? })
    }
}

impl std::iter::Sum for Tally {
    fn sum<I: Iterator<Item = Tally>>(all: I) -> Tally {
        all.fold(Tally::default(), |sum, more| sum + more)
    }
}

impl std::fmt::Display for Tally {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} passed, {} failed, {} skipped", self.passed, self.failed, self.skipped)
    }
}

impl std::ops::Add for Tally {
    type Output = Tally;
    fn add(mut self, more: Tally) -> Tally {
        self += more;
        self
    }
}

impl std::ops::AddAssign for Tally {
    fn add_assign(&mut self, more: Tally) {
        self.passed += more.passed;
        self.failed += more.failed;
        self.skipped += more.skipped;
    }
}

/// The root of the workspace.
pub fn root() -> PathBuf {
    let here = PathBuf::from(env!("CARGO_MANIFEST_DIR"));
    here.parent().map(PathBuf::from).unwrap_or(here)
}

/// The folder that cargo builds into.
pub fn target() -> PathBuf {
    std::env::var_os("CARGO_TARGET_DIR").map_or_else(|| root().join("target"), PathBuf::from)
}

/// `cargo` with these arguments in the root of the workspace; the same cargo that runs this program.
pub fn cargo(args: &[&str]) -> Command {
    let cargo = std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into());
    let mut command = Command::new(cargo);
    command.args(args).current_dir(root());
    // Cargo sets these for xtask. Build scripts of dependencies read them, and would run again with each change between a shell and xtask.
    let own = |name: &str| name.starts_with("CARGO_PKG_") || name.starts_with("CARGO_MANIFEST_");
    for (name, _) in std::env::vars_os().filter(|(name, _)| name.to_str().is_some_and(own)) {
        command.env_remove(name);
    }
    command
}

/// The command line, for messages.
pub fn typed(command: &Command) -> String {
    let program = command.get_program().to_string_lossy();
    let program = program.rsplit('/').next().unwrap_or("").to_owned();
    let args = command.get_args().map(|arg| arg.to_string_lossy().into_owned());
    std::iter::once(program).chain(args).collect::<Vec<_>>().join(" ")
}

/// Runs a command whose output goes straight to the terminal.
pub fn run(command: &mut Command) -> Outcome {
    println!("▸ {}", typed(command));
    silent(command)
}

/// The same without printing the command line, for output that a program reads.
pub fn silent(command: &mut Command) -> Outcome {
    let line = typed(command);
    match command.status() {
        Ok(status) if status.success() => Ok(()),
        Ok(status) => Err(format!("`{line}` failed: {status}")),
        Err(error) => Err(format!("cannot start `{line}`: {error}")),
    }
}

/// The same, but the output is only part of the error.
pub fn captured(command: &mut Command) -> Outcome {
    let line = typed(command);
    let output = command.output().map_err(|error| format!("cannot start `{line}`: {error}"))?;
    let said = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    if output.status.success() { Ok(()) } else { Err(format!("{said}`{line}` failed: {}", output.status)) }
}

/// The standard output of git in the repository.
pub fn git(args: &[&str]) -> Result<String, String> {
    let output = Command::new("git").args(args).current_dir(root()).output();
    let output = output.map_err(|error| format!("cannot start git: {error}"))?;
    if !output.status.success() {
        return Err(format!(
            "`git {}` failed: {}",
            args.join(" "),
            String::from_utf8_lossy(&output.stderr).trim()
        ));
    }
    Ok(String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

/// Runs a test runner, shows its output, and counts passed and failed tests.
pub fn counted(command: &mut Command) -> Tally {
    let line = typed(command);
    println!("▸ {line}");
    let start = Instant::now();
    let child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn();
    let mut child = match child {
        Ok(child) => child,
        Err(error) => {
            eprintln!("cannot start `{line}`: {error}");
            return Tally::FAILED;
        }
    };
    let out = child.stdout.take().map(|pipe| watch(pipe, false));
    let err = child.stderr.take().map(|pipe| watch(pipe, true));
    let status = child.wait();
    let mut tally = Tally::default();
    for watcher in [out, err].into_iter().flatten() {
        tally += watcher.join().unwrap_or_default();
    }
    let good = status.is_ok_and(|status| status.success());
    if !good && tally.failed == 0 {
        tally.failed = 1;
    }
    println!("  {tally} in {}", spoken(start.elapsed()));
    tally
}

fn watch(pipe: impl Read + Send + 'static, to_stderr: bool) -> thread::JoinHandle<Tally> {
    thread::spawn(move || {
        let mut tally = Tally::default();
        let mut bytes = Vec::new();
        let mut reader = BufReader::new(pipe);
        while reader.read_until(b'\n', &mut bytes).is_ok_and(|n| n > 0) {
            let shown = if to_stderr {
                std::io::stderr().write_all(&bytes)
            } else {
                std::io::stdout().write_all(&bytes)
            };
            if shown.is_err() {
                break;
            }
            if let Some(more) = summary(&String::from_utf8_lossy(&bytes)) {
                tally += more;
            }
            bytes.clear();
        }
        tally
    })
}

/// Reads the summary line of libtest, nextest, pytest or the test runner of Node.js.
///
/// What libtest ignores and nextest skips is not counted: these are helper processes, and tests of other areas.
fn summary(line: &str) -> Option<Tally> {
    let (line, none) = (plain(line), Tally::default());
    // Only unindented lines: nextest indents the output of a failed test, and counts that test itself.
    if let Some(rest) = line.strip_prefix("test result: ") {
        return Some(Tally { passed: before(rest, " passed")?, failed: before(rest, " failed")?, ..none });
    }
    if let Some((word, count)) = line.strip_prefix("# ").and_then(|rest| rest.trim().split_once(' ')) {
        let count = count.parse().ok()?;
        return match word {
            "pass" => Some(Tally { passed: count, ..none }),
            "fail" => Some(Tally { failed: count, ..none }),
            "skipped" | "todo" => Some(Tally { skipped: count, ..none }),
            _ => None,
        };
    }
    let count = |word| before(&line, word).unwrap_or(0);
    if line.starts_with(|first: char| first.is_ascii_digit())
        && (line.contains(" passed") || line.contains(" skipped"))
        && line.contains(" in ")
        && line.trim_end().ends_with(['s', ')'])
    {
        let skipped = count(" skipped") + count(" xfailed");
        return Some(Tally { passed: count(" passed"), failed: count(" failed"), skipped });
    }
    if line.trim_start().starts_with("Summary [") && line.contains(" run: ") {
        let failed = count(" failed") + count(" timed out") + count(" exec failed");
        return Some(Tally { passed: count(" passed"), failed, ..none });
    }
    None
}

/// The number directly before `word`.
fn before(text: &str, word: &str) -> Option<u64> {
    let head = &text[..text.find(word)?];
    let digits = head.rsplit(|c: char| !c.is_ascii_digit()).next()?;
    digits.parse().ok()
}

/// The line without colour codes.
fn plain(line: &str) -> String {
    let mut out = String::new();
    let mut chars = line.chars();
    while let Some(c) = chars.next() {
        if c == '\u{1b}' {
            let _ = chars.by_ref().find(char::is_ascii_alphabetic);
        } else {
            out.push(c);
        }
    }
    out
}

/// A duration such as `5.2 s` or `3 min 20 s`.
pub fn spoken(time: Duration) -> String {
    match time.as_secs() {
        0..60 => format!("{:.1} s", time.as_secs_f64()),
        seconds => format!("{} min {} s", seconds / 60, seconds % 60),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn summaries_of_both_test_runners_are_read() {
        let tally = |passed, failed| Some(Tally { passed, failed, skipped: 0 });
        for (line, expected) in [
            ("test result: ok. 12 passed; 0 failed; 1 ignored; 0 measured", tally(12, 0)),
            ("test result: FAILED. 3 passed; 2 failed; 0 ignored", tally(3, 2)),
            (
                "     Summary [   5.2s] 40 tests run: 38 passed (1 slow), 1 failed, 1 timed out, 3 skipped",
                tally(38, 2),
            ),
            ("\u{1b}[32;1m     Summary\u{1b}[0m [ 0.1s] 1 test run: 1 passed, 0 skipped", tally(1, 0)),
            ("     Summary [ 0.1s] 0 tests run: 0 passed, 3 skipped", tally(0, 0)),
            ("# pass 209", tally(209, 0)),
            ("# fail 3", tally(0, 3)),
            ("# skipped 2", Some(Tally { skipped: 2, ..Tally::default() })),
            ("# todo 1", Some(Tally { skipped: 1, ..Tally::default() })),
            ("3 skipped in 0.01s", Some(Tally { skipped: 3, ..Tally::default() })),
            ("12 passed, 2 skipped, 1 xfailed in 6.13s", Some(Tally { passed: 12, failed: 0, skipped: 3 })),
            ("1 failed, 12 passed in 6.13s", tally(12, 1)),
            ("413 passed in 341.12s (0:05:41)", tally(413, 0)),
            ("    test result: FAILED. 0 passed; 1 failed; 0 ignored", None),
            ("running 3 tests", None),
        ] {
            assert_eq!(summary(line), expected, "{line}");
        }
    }

    #[test]
    fn a_program_that_fails_without_a_summary_counts_as_one_failure() {
        assert_eq!(counted(&mut Command::new("false")), Tally::FAILED);
        assert_eq!(counted(&mut Command::new("no-such-program-here")), Tally::FAILED);
    }
}
