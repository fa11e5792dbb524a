//! `synod run --lock GLOB… --leader NAME -- CMD`: runs a program only while it holds a lock, leads an election, or both.
//!
//! ```text
//!   join ─▶ campaign ─▶ acquire ──granted─▶ CMD (SYNOD_IF_TERM, SYNOD_IF_LOCK …) ──exits─▶ release, resign ─▶ leave, exit with its status
//!              │           │                 │ the session is kept alive while it runs
//!              │           │                 └ lock or term lost: it is ended with its descendants (SIGTERM, then SIGKILL)
//!              └───────────┴ waiting: prints the holder, and prints it again when it changes
//! ```
//!
//! Both are bound to the session of this process, and end with it.
//! If this process is killed, its watchdog ends the program.
//! The election comes first, so that waiting candidates do not block files.
//! Names are relative to the repository's root, from any directory and worktree; names that begin with `./`, `../` or `/` are relative to the working directory.
//!
//! At a terminal the program shares this process group, so that it can read keys and Ctrl-C reaches both.
//! There is no shell (write `-- sh -c '…'`) and no limit on the program's run time.

mod hold;

use self::hold::{GRACE, SESSION_MS, Tenure, Want};
use crate::cli::common::args::{Typed, flag, option, program};
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::place::Place;
use crate::cli::common::process::{Reach, Signals};
use crate::cli::common::watchdog::{self, Watched};
use crate::cli::show;
use clap::{ArgAction, ArgMatches, Command};
use rustix::process::Signal;
use std::io::IsTerminal;
use std::os::unix::process::ExitStatusExt;
use std::path::Path;
use std::process::ExitStatus;
use std::time::{Duration, Instant};
use synod_client::Agent;
use synod_client::repository::Repository;

/// How long to wait for a node that is away, before the program has started.
const PATIENCE: Duration = Duration::from_secs(3_600);
/// Longest note, in bytes, as `lock.acquire` allows.
const NOTE_MAX: usize = 1_000;

/// Defines the command.
pub fn command() -> Command {
    let lock = "Files, patterns such as `src/auth/**`, or other names to lock, all or none";
    let lock = option("lock", "GLOB", lock).required_unless_present("leader");
    Command::new("run")
        .about("Run a program while holding a lock or leading an election")
        .arg(lock.num_args(1..=64).action(ArgAction::Append))
        .arg(option("leader", "NAME", "Election to lead while CMD runs; only one leader runs CMD at a time"))
        .arg(option("value", "TEXT", "Text for observers of the election, such as an address").requires("leader"))
        .arg(flag("shared", "Take a shared lock, compatible with other shared locks").requires("lock"))
        .arg(option("wait", "MS", "How long to wait; 0: do not wait; default: no limit"))
        .arg(option("name", "AGENT", "Agent that holds the lock; default: --as, else run-HOST"))
        .arg(option("note", "TEXT", "Purpose, shown to agents that wait for the lock; default: the command"))
        .arg(program("The program and its arguments").required(true))
        .after_help("CMD gets these environment variables: SYNOD_LOCK (the lock's number), SYNOD_FENCE and SYNOD_IF_LOCK (NAME@FENCE, for --if-lock); SYNOD_TERM and SYNOD_IF_TERM (NAME@TERM, for --if-term); SYNOD_AGENT and SYNOD_SPACE.\nExit status: the status of CMD; 128 plus the signal that ended CMD; 123: the lock or the term was lost; 124: not granted in time; 126 or 127: CMD cannot be run.\nCMD and its descendants end with the lock or the term, also if `run` is killed or the node does not answer for 15 s. To have the late writes of a stalled machine refused, use --if-lock \"$SYNOD_IF_LOCK\" and --if-term \"$SYNOD_IF_TERM\" in CMD.\n\nExamples: synod run --lock 'src/auth/**' --wait 5m -- cargo fix\n          synod run --leader nightly-job -- ./nightly.sh")
}

/// The parsed arguments.
struct Plan {
    /// In the order in which they are acquired.
    wants: Vec<Want>,
    wait: Option<Duration>,
    cmd: Vec<String>,
}

/// Acquires what is needed and runs the program.
pub async fn run(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    let mut plan = plan(matches)?;
    let wants = std::mem::take(&mut plan.wants);
    let agent = matches.word("name").map(str::to_owned).or_else(|| place.agent.clone());
    let join = Place { agent, ..place.clone() }.join("run", SESSION_MS);
    let mut signals = Signals::new()?;
    // A node that is missing at the start is an error; one that goes away later is waited for.
    let session = place.synod()?.space(&place.space).join(join).await?;
    let agent = place.patient(PATIENCE)?.agent(session.handle());
    crate::cli::common::rights::warn_of_admin(place, "the program").await;
    let ended = under(place, &plan, wants, &agent, &mut signals).await;
    // If the release failed, the end of the session releases everything.
    let _ = tokio::time::timeout(Duration::from_secs(1), session.leave()).await;
    ended
}

/// Acquires what is needed, runs the program, and releases it.
async fn under(
    place: &Place,
    plan: &Plan,
    wants: Vec<Want>,
    agent: &Agent,
    signals: &mut Signals,
) -> Result<Exit, Failure> {
    let mut held = Vec::with_capacity(wants.len());
    let since = Instant::now();
    for want in wants {
        let left = plan.wait.map(|wait| wait.saturating_sub(since.elapsed()));
        let taken = tokio::select! {
            taken = Tenure::take(agent, want, left) => taken,
            // Dropping the request ends the wait.
            signal = signals.next() => {
                release(held).await;
                return Ok(Exit::Status(128 + signal.as_raw() as u8));
            }
        };
        match taken {
            Ok(taken) => held.push(taken),
            Err(failure) => {
                release(held).await;
                return Err(failure);
            }
        }
    }
    let group = !std::io::stdin().is_terminal();
    let (mut child, watched) = match start(place, plan, agent, &held, group) {
        Ok(started) => started,
        Err(error) => {
            release(held).await;
            let missing = error.kind() == std::io::ErrorKind::NotFound;
            let exit = Exit::Status(if missing { 127 } else { 126 });
            return Err(Failure::new(
                exit,
                format!("cannot run `{}`: {error}", show::harmless(&plan.cmd[0])),
            ));
        }
    };
    let reach = watched.0;
    loop {
        tokio::select! {
            status = child.wait() => {
                if reach.lives() {
                    reach.end(&mut child, GRACE).await;
                }
                release(held).await;
                let status = status.map_err(|error| Failure::fault(error.to_string()))?;
                return Ok(Exit::Status(passed(status)));
            }
            (what, why) = lost(&held) => {
                reach.end(&mut child, GRACE).await;
                let why = show::harmless(&why);
                let text = format!("the {what} was lost and the program was ended: {why}");
                release(held).await;
                return Err(Failure::new(Exit::Lost, text));
            }
            signal = signals.next() => match reach {
                // A key typed at a terminal has reached the program already.
                Reach::Program(_) if [Signal::INT, Signal::QUIT].contains(&signal) => {}
                _ => reach.send(signal),
            },
        }
    }
}

/// Releases everything in reverse order.
async fn release(held: Vec<Tenure>) {
    for one in held.into_iter().rev() {
        one.release().await;
    }
}

/// Waits until one of them is lost, and returns which and why.
async fn lost(held: &[Tenure]) -> (&'static str, String) {
    let [first, rest @ ..] = held else { return std::future::pending().await };
    tokio::select! {
        why = first.lost() => (first.want.called, why),
        other = Box::pin(lost(rest)) => other,
    }
}

fn plan(matches: &ArgMatches) -> Result<Plan, Failure> {
    let cmd = matches.words("cmd");
    let note = matches.word("note").map_or_else(|| cmd.join(" "), str::to_owned);
    let names: Vec<String> =
        matches.words("lock").iter().map(|word| named(word)).collect::<Result<_, _>>()?;
    let lead = matches.word("leader").map(|election| Want::lead(election, matches.text("value")));
    let note = show::within(&note, NOTE_MAX);
    let lock = (!names.is_empty()).then(|| Want::lock(&names, matches.is("shared"), note));
    let wait = matches.span("wait")?.map(Duration::from_millis);
    Ok(Plan { wants: lead.into_iter().chain(lock).collect(), wait, cmd })
}

fn start(
    place: &Place,
    plan: &Plan,
    agent: &Agent,
    held: &[Tenure],
    group: bool,
) -> std::io::Result<(tokio::process::Child, Watched)> {
    let mut command = tokio::process::Command::new(&plan.cmd[0]);
    command.args(&plan.cmd[1..]).envs(place.env(agent.handle()));
    for Tenure { want, name, number, fence, .. } in held {
        let (number, fence, guard) = (number.to_string(), fence.to_string(), format!("{name}@{fence}"));
        match want.called {
            "lock" => {
                command.envs([("SYNOD_LOCK", number), ("SYNOD_FENCE", fence), ("SYNOD_IF_LOCK", guard)])
            }
            _ => command.envs([("SYNOD_TERM", number), ("SYNOD_IF_TERM", guard)]),
        };
    }
    watchdog::spawn(&mut command, group)
}

/// The exit status to pass on: the program's own, or 128 plus the signal.
fn passed(status: ExitStatus) -> u8 {
    match (status.code(), status.signal()) {
        (Some(code), _) => code as u8,
        (None, Some(signal)) => 128u8.saturating_add(signal as u8),
        (None, None) => 1,
    }
}

/// The name of a path in locks; `None` if it lies outside of the repository.
pub fn lock_name(word: &str) -> Option<String> {
    named(word).ok()
}

fn named(word: &str) -> Result<String, Failure> {
    let here = std::env::current_dir().unwrap_or_default();
    let Some(repository) = Repository::find(&here) else { return Ok(word.to_owned()) };
    let from_here =
        [".", "..", "/"].contains(&word) || ["./", "../", "/"].iter().any(|begin| word.starts_with(begin));
    if !from_here {
        return Ok(word.to_owned());
    }
    repository.lock_name(&here.join(Path::new(word))).map_err(|elsewhere| {
        Failure::usage(format!(
            "cannot lock `{}`: {elsewhere}; name a path in the repository",
            show::harmless(word)
        ))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_programs_end_is_passed_on() {
        assert_eq!(passed(ExitStatus::from_raw(7 << 8)), 7);
        assert_eq!(passed(ExitStatus::from_raw(15)), 143);
    }
}
