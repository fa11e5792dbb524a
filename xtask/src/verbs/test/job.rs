//! Runs a command of xtask as a process with its output in `target/logs`, and prints one line about it.
//!
//! ```text
//!   api          3 min 10 s   processor 4 min 2 s   290 passed, 0 failed, 0 skipped
//! ```
//!
//! The output is printed only after a failure.

use crate::run::{Tally, spoken, target};
use std::fs::{self, File};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

/// Set for the process of a job.
const INSIDE: &str = "SYNOD_XTASK_JOB";

/// Whether this process is a job, which does its work itself.
pub fn is_inside() -> bool {
    std::env::var_os(INSIDE).is_some()
}

/// Runs `cargo xtask` with these arguments.
pub fn run(name: &str, args: &[&str]) -> Tally {
    report(name, &[], args)
}

/// The same at the lowest priority, so that it gets the time in which tests wait.
pub fn run_in_idle_time(name: &str, args: &[&str]) -> Tally {
    report(name, &["nice", "-n", "19"], args)
}

fn report(name: &str, before: &[&str], args: &[&str]) -> Tally {
    let (start, log) = (Instant::now(), target().join(format!("logs/{name}.log")));
    let xtask = target().join("debug/xtask");
    let (tally, processor) = logged(&[before, &[&xtask.to_string_lossy()], args].concat(), &log)
        .inspect_err(|error| eprintln!("cannot run {name}: {error}"))
        .unwrap_or((Tally::FAILED, Duration::ZERO));
    if tally.failed > 0 {
        let output = fs::read(&log).unwrap_or_default();
        let output = String::from_utf8_lossy(&output);
        let lines: Vec<&str> =
            output.lines().filter(|line| !line.trim_start().starts_with("PASS [")).collect();
        eprintln!("{}\n{name} failed; repeat it with `cargo xtask {}`", lines.join("\n"), args.join(" "));
    }
    println!("  {name:<12} {:>11}   processor {:>11}   {tally}", spoken(start.elapsed()), spoken(processor));
    tally
}

/// The counts in the last line of a program, or else one check; and the processor time of it and its children.
fn logged(words: &[&str], log: &Path) -> std::io::Result<(Tally, Duration)> {
    fs::create_dir_all(log.parent().unwrap_or(log))?;
    let mut shell = Command::new("sh");
    shell.args(["-c", r#""$@" >&2; status=$?; times; exit $status"#, "sh"]).args(words).env(INSIDE, "1");
    let output = shell.stdin(Stdio::null()).stderr(File::create(log)?).output()?;
    let counted = String::from_utf8_lossy(&fs::read(log)?).lines().last().and_then(Tally::read);
    let has_passed = output.status.success();
    let mut tally = counted.unwrap_or(Tally { passed: has_passed.into(), ..Tally::default() });
    tally.failed = tally.failed.max((!has_passed).into());
    Ok((tally, sum_of_times(&String::from_utf8_lossy(&output.stdout))))
}

/// Reads the output of the shell's `times`, such as `1m2.5s 0m0.3s`.
fn sum_of_times(text: &str) -> Duration {
    let seconds = |time: &str| {
        let (minutes, seconds) = time.strip_suffix('s')?.split_once('m')?;
        Some(minutes.parse::<f64>().ok()? * 60.0 + seconds.parse::<f64>().ok()?)
    };
    Duration::from_secs_f64(text.split_whitespace().filter_map(seconds).sum())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_job_that_fails_never_counts_as_passed() {
        let log = std::env::temp_dir().join(format!("synod-job-{}.log", std::process::id()));
        for (script, expected) in [
            ("true", "1 passed, 0 failed, 0 skipped"),
            ("kill -9 $$", "0 passed, 1 failed, 0 skipped"),
            ("echo 7 passed, 0 failed, 2 skipped", "7 passed, 0 failed, 2 skipped"),
            ("echo 7 passed, 0 failed, 0 skipped; exit 1", "7 passed, 1 failed, 0 skipped"),
        ] {
            assert_eq!(logged(&["sh", "-c", script], &log).unwrap().0.to_string(), expected, "{script}");
        }
        fs::remove_file(log).unwrap();
    }

    #[test]
    fn processor_times_are_added() {
        assert_eq!(sum_of_times("0m0.000s 0m0.500s\n2m1.250s 0m3.250s\n"), Duration::from_secs(125));
    }
}
