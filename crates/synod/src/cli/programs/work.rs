//! `synod work QUEUE -- CMD`: runs any program as a worker.
//!
//! ```text
//!   claim ─▶ CMD (body on stdin; SYNOD_TASK, SYNOD_FENCE, SYNOD_ATTEMPT) ─▶ exit 0     finish, stdout is the result
//!     ▲       │ the lease is extended while it runs                     ├▶ exit ≠ 0   fail, the tail of stderr is the reason
//!     │       │ the lease lost: its process group is killed             └▶ SIGTERM    release: the attempt does not count
//!     └──────────────────────────────────────────────────────────────────────┘
//! ```
//!
//! The worker joins as an agent, so that `top` shows it. Its leases have deadlines of their own.
//! When its token ends, it ends the programs and exits.
//! If the node goes away, the worker waits for it and the program continues: without a node no other worker can claim its task.
//!
//! There is no limit on the run time of CMD (set the task's `timeout_ms`) and no shell (write `-- sh -c '…'`). CMD is not killed if this process is killed with SIGKILL; then the fence keeps its late result from counting.

pub mod source;

pub(crate) mod child;
pub(crate) mod values;

use self::child::Child;
use self::source::{Piece, Source};
use super::step::{FATAL, FATAL_FILE, STOP_FILE};
use crate::cli::common::args::{Typed, flag, option, program, word};
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::place::Place;
use crate::cli::common::process::{Signals, Task, stop_requested};
use crate::cli::common::rights;
use crate::cli::show;
use crate::cli::show::paint::Paint;
use crate::cli::show::time;
use clap::{ArgAction, ArgMatches, Command};
use serde_json::{Value, json};
use std::hash::{BuildHasher, RandomState};
use std::io::Write;
use std::sync::Arc;
use std::time::{Duration, Instant};
use synod_client::{Agent, Error, Join, Space};
use synod_node::support::stamp::{now_ms, stamp};
use synod_node::task::spawn;
use tokio::sync::watch;
use tokio::task::JoinSet;

/// How long one claim waits; then it is repeated.
const WAIT_MS: u64 = 20_000;
/// How long the session lives without a request: long enough for a restart of the node.
const SESSION_MS: u64 = 60_000;
/// How long a program with steps may take to end its running step when the worker stops.
const STEP_GRACE: Duration = Duration::from_secs(10);
/// How long to wait for a node that is away.
const PATIENCE: Duration = Duration::from_secs(3_600);

/// Defines the command.
pub fn command() -> Command {
    let work = Command::new("work").about("Run a program for each task of a queue").arg(word(
        "queue",
        "QUEUE",
        "The queue's name",
    ));
    options(work)
        .arg(option("expose", "DESCRIPTION", "Expose the queue as an agent that others can call over A2A"))
        .arg(flag("strict", "Has no effect").hide(true))
        .arg(flag("text", "Pass CMD only the text of the body, such as the text of an A2A message").conflicts_with("raw"))
        .after_help("CMD gets SYNOD_TASK, SYNOD_FENCE, SYNOD_ATTEMPT, SYNOD_QUEUE, SYNOD_SPACE, SYNOD_AGENT and the TRACEPARENT of the task in its environment, and the task's body as JSON on standard input.\nFor an A2A call, it also gets SYNOD_CALLER and SYNOD_CONVERSATION.\nExit status 0 finishes the task with the output of CMD as the result; any other status fails it with the end of standard error as the reason.\nOutput that is longer than the setting body_max_bytes, or not text, is stored as a blob; the result is then its name, for `synod blob get`.\nWith `synod step`, a later execution of CMD skips the finished steps. When the worker is stopped, running steps get 10 s to end.\n\nExample: synod work greetings --concurrency 4 -- ./greet.sh")
}

/// The options for running a program, whatever the source of the work.
pub fn options(command: Command) -> Command {
    command
        .arg(program("The program and its arguments").required(true))
        .arg(option("concurrency", "N", "Number of parallel executions of CMD; default: 1"))
        .arg(option(
            "lease",
            "MS",
            "Lease duration; the worker renews it while CMD runs; default: the space's setting",
        ))
        .arg(option("capabilities", "NAME,…", "Capabilities of this worker").action(ArgAction::Append))
        .arg(
            option("fatal-on", "CODE", "Exit status after which the work is not retried; repeatable")
                .action(ArgAction::Append),
        )
        .arg(flag("drain", "Exit when no work is ready, and none waits for a retry"))
        .arg(flag("raw", "Pass a text body to CMD without its JSON quotes"))
}

/// The parsed arguments.
struct Plan {
    source: Source,
    cmd: Vec<String>,
    concurrency: usize,
    lease_ms: u64,
    fatal: Vec<i32>,
    drain: bool,
    raw: bool,
    text: bool,
    json: bool,
    env: Vec<(&'static str, String)>,
}

/// Works until it is stopped, or with `--drain` until no work is left.
pub async fn run(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    work(place, matches, Source::Queue(matches.text("queue").to_owned())).await
}

/// The same for any source of work.
pub async fn work(place: &Place, matches: &ArgMatches, source: Source) -> Result<Exit, Failure> {
    let join = Join { capabilities: matches.list("capabilities"), ..place.join("worker", SESSION_MS) };
    let name = join.name.clone().unwrap_or_default();
    let concurrency = matches.word("concurrency").unwrap_or("1").parse().ok();
    let fatal: Result<Vec<i32>, _> = matches.list("fatal-on").iter().map(|code| code.parse()).collect();
    let mut env = place.env(&name);
    // A program may change SYNOD_SPACE and SYNOD_AGENT for its commands.
    env.extend([source.env(), ("SYNOD_HOLDER", format!("{}/{name}", place.space))]);
    let plan = Arc::new(Plan {
        source,
        cmd: matches.words("cmd"),
        concurrency: concurrency
            .filter(|n| (1..=1_000).contains(n))
            .ok_or_else(|| Failure::usage("--concurrency takes 1 to 1000"))?,
        lease_ms: matches.span("lease")?.unwrap_or(0),
        fatal: fatal.map_err(|_| Failure::usage("--fatal-on takes an exit status, such as 65"))?,
        drain: matches.is("drain"),
        raw: matches.is("raw"),
        text: matches.is("text"),
        json: place.json,
        env,
    });
    // A node that is missing at the start is an error; one that goes away later is waited for.
    let session = place.synod()?.space(&place.space).join(join.clone()).await?;
    let space = place.patient(PATIENCE)?;
    let agent = space.agent(&name);
    if let (Source::Queue(queue), Some(description)) = (&plan.source, matches.word("expose")) {
        agent.queue().expose(queue, description).await?;
        let address = synod_a2a::card::address(&agent.synod().target().base, &place.space, queue);
        show::note(format!("the agent is at {address}"));
    }
    let heart = spawn(heart(session.clone(), space.clone(), join));
    rights::warn_of_admin(place, "the program").await;

    if let Some(missing) = plan.source.missing(&agent).await {
        let then = if plan.drain { "nothing to do" } else { "waiting for its first task" };
        show::note(format!("{}; {then}", show::harmless(&missing)));
    }
    let (tell, stop) = watch::channel(false);
    let mut slots = JoinSet::new();
    for _ in 0..plan.concurrency {
        slots.spawn(Box::pin(slot(plan.clone(), agent.clone(), stop.clone())) as Task);
    }
    let mut outcome = Ok(Exit::Done);
    let mut signals = Signals::new()?;
    let mut token_ended = Box::pin(rights::token_ended(&space));
    loop {
        let ended = tokio::select! {
            failure = &mut token_ended, if outcome.is_ok() => Some(Ok(Err(failure))),
            ended = slots.join_next() => ended,
            _ = signals.next() => {
                tell.send_replace(true);
                continue;
            }
        };
        let Some(ended) = ended else { break };
        if let Err(failure) = ended.unwrap_or_else(|panic| Err(Failure::fault(panic.to_string()))) {
            outcome = Err(failure);
            tell.send_replace(true);
        }
    }
    if plan.drain
        && outcome.is_ok()
        && let Some(paused) = plan.source.paused(&agent).await
    {
        show::note(show::harmless(&paused));
    }
    heart.abort();
    let _ = tokio::time::timeout(Duration::from_secs(1), session.leave()).await;
    outcome
}

/// Keeps the session alive, and joins again if it ended.
async fn heart(mut session: Agent, space: Space, join: Join) {
    loop {
        tokio::time::sleep(Duration::from_millis(SESSION_MS / 3)).await;
        if let Err(error) = session.heartbeat().await
            && error.is("gone")
            && let Ok(again) = space.join(join.clone()).await
        {
            session = again;
        }
    }
}

/// Runs one piece of work after the other.
async fn slot(plan: Arc<Plan>, agent: Agent, mut stop: watch::Receiver<bool>) -> Result<(), Failure> {
    let mut wait_ms = if plan.drain { 0 } else { WAIT_MS };
    let (mut is_last, mut announced) = (false, None);
    loop {
        let claimed = tokio::select! {
            // The node revokes a grant if the connection closes before the reply was read.
            () = stop_requested(&mut stop) => return Ok(()),
            claimed = plan.source.take(&agent, plan.lease_ms, wait_ms) => claimed,
        };
        let pieces = match claimed {
            Ok(pieces) => pieces,
            // Paused after too many failures: try again later.
            Err(Error::Refused(refusal)) if refusal.code == "held" => {
                let pause = Duration::from_millis(refusal.retry_after_ms.unwrap_or(1_000).max(100));
                tokio::select! {
                    () = stop_requested(&mut stop) => return Ok(()),
                    () = tokio::time::sleep(pause) => continue,
                }
            }
            Err(error) => return Err(error.into()),
        };
        if plan.drain {
            if pieces.is_empty() && is_last {
                return Ok(());
            }
            // One more claim follows, because a retry may have become ready since this one.
            let is_idle = pieces.is_empty() && !plan.source.is_limited(&agent).await;
            let retry = if is_idle { plan.source.retry_at(&agent).await } else { None };
            if let Some(at) = retry.filter(|at| announced.replace(*at) != Some(*at) && *at > now_ms() + 5_000)
            {
                show::note(format!("waiting for a retry at {}; press Ctrl-C to leave it", stamp(at)));
            }
            is_last = is_idle && retry.is_none();
            wait_ms = if pieces.is_empty() && !is_last { 1_000 } else { 0 };
        }
        for piece in pieces {
            one(&plan, &agent, piece, &mut stop).await?;
        }
        if *stop.borrow() {
            return Ok(());
        }
    }
}

/// Runs one piece of work from start to end.
async fn one(
    plan: &Plan,
    agent: &Agent,
    mut piece: Piece,
    stop: &mut watch::Receiver<bool>,
) -> Result<(), Failure> {
    let (since, what) = (Instant::now(), piece.kind.word);
    let (number, attempt) = (piece.number, piece.attempt);
    if let Some(why) = piece.erased() {
        let said = piece.keep(agent)?.fail(why, true).await;
        report(plan, (what, number), attempt, since.elapsed(), "failed", &said);
        return Ok(());
    }
    // `synod step` creates this folder. Others cannot guess its name.
    let steps =
        std::env::temp_dir().join(format!("synod-steps-{:x}", RandomState::new().hash_one(piece.fence)));
    let own = vec![("SYNOD_STEPS", steps.display().to_string())];
    let env = [piece.kind.env(&piece.grant), plan.env.clone(), own].concat();
    let input =
        if plan.text { synod_a2a::text_of(&piece.grant["body"]).into() } else { piece.input(plan.raw) };
    let child = Child::spawn(&plan.cmd, &env, input);
    piece.steps = Some(steps.clone());
    let held = piece.keep(agent)?;
    let child = match child {
        Ok(child) => child,
        Err(error) => {
            let _ = held.give_up().await;
            let cmd = &plan.cmd[0];
            return Err(Failure::usage(format!("cannot run `{cmd}`: {error}; the {what} was released")));
        }
    };
    let is_fatal =
        |code| plan.fatal.contains(&code) || code == i32::from(FATAL) && steps.join(FATAL_FILE).exists();
    let (end, mut ended) = watch::channel(false);
    let between_steps = async {
        crate::cli::common::process::stop_requested(stop).await;
        if std::fs::write(steps.join(STOP_FILE), "").is_ok() {
            tokio::time::sleep(STEP_GRACE).await;
            super::step::Branches::of(&steps).close();
        }
        end.send_replace(true);
        std::future::pending().await
    };
    let (word, said) = tokio::select! {
        end = held.see_through(child, is_fatal, &mut ended) => end,
        never = between_steps => never,
    };
    let _ = std::fs::remove_dir_all(steps);
    report(plan, (what, number), attempt, since.elapsed(), word, &said);
    match said {
        // A refusal ends this piece of work, not the worker.
        Ok(_) | Err(Error::Refused(_)) => Ok(()),
        Err(fault) => Err(fault.into()),
    }
}

/// Prints one line for each piece of work: on standard error for people, on standard output for programs.
fn report(
    plan: &Plan,
    (what, number): (&str, u64),
    attempt: u64,
    took: Duration,
    word: &str,
    said: &Result<(String, String), Error>,
) {
    let (word, state, detail) = match said {
        Ok((state, detail)) => (word, state.as_str(), detail.clone()),
        Err(error) => ("refused", "", error.to_string()),
    };
    if plan.json {
        let detail = if state.is_empty() { detail } else { format!("{state}; {detail}") };
        let line = json!({what: number, "attempt": attempt, "outcome": word, "took_ms": took.as_millis() as u64, "detail": detail});
        let _ = writeln!(std::io::stdout().lock(), "{line}");
        return;
    }
    let paint = Paint::stderr();
    let coloured = match word {
        "done" => paint.green(word),
        "released" | "suspended" => paint.dim(word),
        _ => paint.red(word),
    };
    let came = summary(&coloured, &time::span(took.as_millis() as u64), state, &detail);
    show::note(format!("{what} {number} attempt {attempt}: {came}"));
}

/// The outcome, the duration, the new state, and the last line of the reason.
fn summary(word: &str, took: &str, state: &str, detail: &str) -> String {
    let mut line = format!("{word} in {took}");
    if !state.is_empty() {
        line.push_str(&format!(", now {}", show::harmless(state)));
    }
    let room = if state == "dead" { 1_000 } else { 200 }; // For the remedy.
    let detail = show::brief(&Value::from(detail.lines().next_back().unwrap_or_default()), room);
    if !detail.is_empty() {
        line.push_str(&format!(": {detail}"));
    }
    line
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_summary_has_no_trailing_space() {
        for (word, state, detail, line) in [
            ("done", "", "", "done in 3 ms"),
            ("lost", "", "its lease ended", "lost in 3 ms: its lease ended"),
            ("failed", "dead", "exit status: 1: no\nsuch file", "failed in 3 ms, now dead: such file"),
            ("failed", "ready", "", "failed in 3 ms, now ready"),
        ] {
            assert_eq!(summary(word, "3 ms", state, detail), line);
        }
    }
}
