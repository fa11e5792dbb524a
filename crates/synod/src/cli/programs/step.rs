//! `synod step NAME …`: the steps of a program under `synod work`.
//!
//! ```text
//!   recorded ─▶ print it          not recorded ─▶ run CMD ─▶ record its output and status
//!                                 has to wait  ─▶ the task is given back ─▶ exit 75
//! ```
//!
//! Each call is a process of its own, so the calls of one run are counted by files in `$SYNOD_STEPS`.

mod branches;
mod carry;
mod commands;
mod doubts;
mod keys;
mod pipes;
mod program;
mod scope;
mod skips;
mod waits;

use crate::cli::common::args::{Typed, flag, number, option, program, word};
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::place::Place;
use crate::cli::show;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use branches::Branch;
pub use branches::{Branches, LATE};
pub use carry::key_base;
use clap::{ArgAction, ArgGroup, ArgMatches, Command};
pub use commands::CommandKey;
pub use doubts::lost_answer;
pub use scope::{ABORTED, GIVEN_BACK, Scope};
use scope::{Failed, Kind};
use serde_json::Value;
pub use skips::Expected;
use std::io::Write;
use std::path::Path;
use std::time::Duration;
use synod_client::verbs::Verb;
use synod_client::verbs::queue::{self, StepsStep, SuspendWait};
use synod_client::{Space, exact, steps};

/// The exit status after the task was given back.
pub const SUSPENDED: u8 = 75;
/// The exit status of a failure that another attempt would have too, if the file `FATAL_FILE` is in `$SYNOD_STEPS`.
pub const FATAL: u8 = 65;
/// The name of that file.
pub const FATAL_FILE: &str = "fatal";
/// The file there which says that the worker stops, so that no step begins.
pub const STOP_FILE: &str = "stop";
/// The file of a scope which says that one of its steps has been tried again.
const REPEATED: &str = "repeated";
/// How long to wait for a node that is away.
pub(super) const PATIENCE: Duration = Duration::from_secs(3_600);
/// clap would list all kinds of steps in one line, which it does not wrap.
const USAGE: &str = "synod step [OPTIONS] <NAME> -- <CMD>...
       synod step [OPTIONS] <NAME> <--spawn <QUEUE>|--gather|--sleep <MS>|--receive|--ask>
       synod step [OPTIONS] <NAME> <--hold|--release <FENCE>>";

/// Defines the command.
pub fn command() -> Command {
    Command::new("step")
        .about("Run a durable step of a task: later attempts reuse its recorded output")
        .override_usage(USAGE)
        .arg(word("name", "NAME", "The step's name; with --ask, the question"))
        .arg(program("The program and its arguments"))
        .arg(option("usage", "JSON", "The usage of CMD, such as {\"cost\":\"$0.10\"}; it is reserved in the budgets first, and CMD may settle SYNOD_HOLD itself").requires("cmd"))
        .arg(flag("emit", "Also append each line of CMD to the output of the task").requires("cmd"))
        .arg(number("retries", "N", "Run CMD again up to N times if it fails; the program gets only the last failure").requires("cmd"))
        .arg(option("backoff", "MS", "Delay before the first retry; doubles with each retry; default 1s").requires("retries"))
        .arg(flag("no-key", "CMD has no effect: it gets no key, and may be called again after a failure").requires("cmd"))
        .arg(option("spawn", "QUEUE", "Push a child to this queue, and print its number"))
        .arg(option("body", "BODY", "With --spawn, the content of the child: JSON or text").requires("spawn"))
        .arg(flag("gather", "Wait for the children named NAME, and print their results, one on each line"))
        .arg(option("sleep", "MS", "Sleep for this time"))
        .arg(flag("receive", "Wait for the signal NAME, and print its body"))
        .arg(option("timeout", "MS", "Time limit: a wait then exits with 3; CMD is stopped, and the step exits with 124").conflicts_with_all(["spawn", "gather", "sleep", "release"]))
        .arg(flag("hold", "Wait for the exclusive key NAME, and print its fence; the task keeps it across waits"))
        .arg(number("release", "FENCE", "Release the exclusive key NAME before the task ends"))
        .arg(flag("ask", "Ask a person, and print the answer"))
        .arg(option("option", "TEXT", "A suggested answer; repeatable").action(ArgAction::Append).requires("ask"))
        .arg(option("to", "WHOM", "Who is asked: a person, or the caller of the task over A2A").value_parser(["person", "caller"]).requires("ask"))
        .arg(number("occurrence", "N", "The step's position among the steps with this name; default: counted in the order of the calls"))
        .group(ArgGroup::new("kind").args(["cmd", "spawn", "gather", "sleep", "receive", "ask", "hold", "release"]).required(true))
        .after_help("Call it from a program that `synod work` runs. CMD gets a stable key for outside services in SYNOD_STEP_KEY. CMD may have steps of its own.\nIf CMD fails, its exit status is recorded and passed on. The next attempt runs it again, unless a later call has followed it.\nIf the task has to wait, or its budget is used up, the task is suspended and the step exits with 75. Exit your program with the same status, as `set -e` does. The program then starts again later.\n\nExample: plan=$(synod step plan -- ./plan.sh)")
}

/// A step of the task that the calling program holds.
#[derive(Clone)]
struct Step<'a> {
    space: Space,
    task: u64,
    fence: u64,
    kind: &'static str,
    name: &'a str,
    occurrence: u64,
    /// The path of the step around it.
    inside: Option<String>,
    scope: Scope,
}

/// A number in the environment.
pub(super) fn variable(name: &str) -> Option<u64> {
    std::env::var(name).ok()?.parse().ok()
}

/// Counts this call among those of the run.
pub(super) fn count(kind: &str, name: &str) -> std::io::Result<u64> {
    let Some(folder) = std::env::var_os("SYNOD_STEPS") else { return Ok(1) };
    std::fs::create_dir_all(&folder)?;
    let path = Path::new(&folder).join(&blake3::hash(format!("{kind} {name}").as_bytes()).to_hex()[..32]);
    let mut file = std::fs::OpenOptions::new().create(true).append(true).open(path)?;
    // An append is atomic, and leaves the position behind its own byte.
    file.write_all(b".")?;
    std::io::Seek::stream_position(&mut file)
}

fn worker_stops() -> bool {
    std::env::var_os("SYNOD_STEPS").is_some_and(|folder| Path::new(&folder).join(STOP_FILE).exists())
}

/// Releases the task if a pause, a budget or the end of the worker allows no further step.
pub(super) async fn is_stopped(space: &Space, task: u64, fence: u64) -> Result<bool, synod_client::Error> {
    // The SDK's struct does not have the field `stop`.
    let extended =
        space.call("queue", "extend", &queue::Extend { task, fence, lease_ms: None }.json()).await?;
    let Some(stop) = extended["stop"].as_str().or(worker_stops().then_some("the worker stops")) else {
        return Ok(false);
    };
    show::note(show::harmless(stop));
    release(space, task, fence).await.map(|()| true)
}

/// Gives the task back after its running steps, unless another branch does so first.
async fn release(space: &Space, task: u64, fence: u64) -> Result<(), synod_client::Error> {
    let _waiting = Branch::waiting();
    Branches::own().let_end().await;
    match space.queue().release(task, fence).await {
        Err(error) if !error.is("stale") => return Err(error),
        Err(_) => {}
        Ok(_) => drop(Scope::of(None).append(GIVEN_BACK, "")),
    }
    Ok(())
}

/// Finds the node. One that was stopped has no address until it starts again, and the program must not take that for a failed step.
async fn space_of(place: &Place) -> Result<Space, Failure> {
    let (began, told) = (std::time::Instant::now(), std::sync::Once::new());
    loop {
        match place.patient(PATIENCE) {
            Err(failure) if failure.exit == Exit::Fault && began.elapsed() < PATIENCE => {
                told.call_once(|| show::note(format!("the step waits: {}", failure.text)));
                tokio::time::sleep(Duration::from_millis(200)).await;
            }
            found => return found,
        }
    }
}

/// Runs the command.
pub async fn run(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    // The program of a step does not get `SYNOD_FENCE`, so that other commands are part of that step.
    let outer = variable("SYNOD_FENCE");
    let (Some(task), Some(fence)) = (variable("SYNOD_TASK"), outer.or(variable("SYNOD_STEP_FENCE"))) else {
        return Err(Failure::usage(
            "no task: SYNOD_TASK or SYNOD_FENCE is not set; run the program with `synod work QUEUE -- CMD`",
        ));
    };
    let (name, sleep_ms, timeout_ms) =
        (matches.text("name"), matches.span("sleep")?, matches.span("timeout")?);
    // A background job of a program that has ended must not wait for the node.
    if outer.is_some() && Branches::own().are_closed() {
        return Ok(Exit::Status(SUSPENDED));
    }
    let _asking = Branch::asking();
    let space = space_of(place).await?;
    let inside = std::env::var("SYNOD_STEP").ok().filter(|_| outer.is_none());
    let own_try = inside.as_ref().and(std::env::var("SYNOD_STEP_TRY").ok());
    let scope = Scope::of(own_try.as_deref());
    let step = Step { space, task, fence, kind: "child", name, occurrence: 0, inside: inside.clone(), scope };
    if let Some(held) = matches.number("release") {
        return step.release_key(held).await;
    }
    step.scope.note_call();
    step.release_due(&step.scope).await?;
    if matches.is("gather") {
        return step.gather().await;
    }
    let kinds = [
        ("child", matches.word("spawn").is_some()),
        ("sleep", sleep_ms.is_some()),
        ("signal", matches.is("receive")),
        ("answer", matches.is("ask")),
        ("hold", matches.is("hold")),
    ];
    let kind = kinds.into_iter().find(|(_, is_given)| *is_given).map_or("step", |(kind, _)| kind);
    // Each try of a step counts the calls inside of it from the beginning.
    let scope = own_try.unwrap_or_default();
    let occurrence =
        matches.number("occurrence").map_or_else(|| count(&format!("{scope}{kind}"), name), Ok)?;
    let for_ms = sleep_ms.or(timeout_ms);
    let wait = SuspendWait { occurrence: Some(occurrence), for_ms, inside, ..Default::default() };
    let step = Step { kind, occurrence, ..step };
    let recorded = step.recorded().await?.pop();
    if matches!(kind, "child" | "step") {
        step.check_skips(recorded.is_none()).await?;
    }
    match (kind, recorded) {
        ("child", recorded) => step.spawn(matches, recorded).await,
        ("step", recorded) => step.carry_out(matches, recorded).await,
        ("hold", recorded) => step.hold(SuspendWait { hold: Some(name.into()), ..wait }, recorded).await,
        (_, Some(recorded)) if recorded.state != "open" => step.print(&recorded).await,
        ("sleep", _) => step.wait(SuspendWait { sleep: Some(name.into()), ..wait }).await,
        ("signal", _) => step.wait(SuspendWait { signal: Some(name.into()), ..wait }).await,
        _ => {
            let (options, to) = (matches.words("option"), matches.word("to").map(str::to_owned));
            step.wait(SuspendWait { question: Some(name.into()), options, to, ..wait }).await
        }
    }
}

impl Step<'_> {
    /// The records of this step; without an occurrence, of all with its name.
    async fn recorded(&self) -> Result<Vec<StepsStep>, Failure> {
        self.recorded_at(self.occurrence).await
    }

    async fn recorded_at(&self, occurrence: u64) -> Result<Vec<StepsStep>, Failure> {
        let (name, occurrence) = (Some(self.name.to_owned()), Some(occurrence).filter(|n| *n > 0));
        let mut steps = self
            .list(queue::Steps { name, occurrence, inside: self.inside.clone(), ..Default::default() })
            .await?;
        steps.retain(|step| step.kind == self.kind && step.inside == self.inside);
        Ok(steps)
    }

    async fn list(&self, filter: queue::Steps) -> Result<Vec<StepsStep>, Failure> {
        let mut list = queue::Steps { task: self.task, all: true, limit: Some(1_000), ..filter };
        let mut steps = Vec::new();
        loop {
            let page = self.space.send(&list).await?;
            steps.extend(page.steps);
            list.after = page.next;
            if list.after.is_none() {
                return Ok(steps);
            }
        }
    }

    /// Prints a result: the output of a program as it was, anything else as a line.
    async fn print(&self, step: &StepsStep) -> Result<Exit, Failure> {
        let (StepsStep { name, result, .. }, task) = (step, self.task);
        if result.redacted {
            let from = steps::address(step.inside.as_deref(), name, step.occurrence);
            return self.abort(format!(
                "the result of the step `{name}` was redacted; run it again with `synod queue retry {task} --from {from}`, which also repeats the effects of all later steps"
            )).await;
        }
        step.hold_fence.map_or(Ok(()), |held| self.note_shell(held))?;
        Branch::printing();
        let mut out = std::io::stdout().lock();
        match (&result.base64, &result.value) {
            _ if step.state == "timed_out" => return self.timed_out(step),
            _ if step.kind == "hold" => writeln!(out, "{}", step.hold_fence.unwrap_or(0))?,
            (Some(bytes), _) => out.write_all(&STANDARD.decode(bytes).unwrap_or_default())?,
            (_, Value::String(text)) if self.kind == "step" => write!(out, "{text}")?,
            (_, Value::String(text)) if self.kind != "child" => writeln!(out, "{text}")?,
            _ if step.bytes.is_none() && self.kind != "child" => {}
            _ => writeln!(out, "{}", result.text().replace('\n', " "))?,
        }
        out.flush()?;
        Ok(Exit::Done)
    }

    fn note_failure(
        &self,
        kind: Kind,
        order: Option<u64>,
        status: u8,
        is_replayed: bool,
    ) -> std::io::Result<()> {
        order.map_or(Ok(()), |order| self.scope.note_failure(Failed { kind, order, status, is_replayed }))
    }

    /// Stops a call whose record has another input. A step that is tried again may have a corrected one.
    ///
    /// That holds for the first repeat of a scope only: behind it, the record and its key may be those of another item.
    async fn check_input(&self, recorded: Option<&StepsStep>, input: u64) -> Result<(), Failure> {
        let Some(record) = recorded else { return Ok(()) };
        let is_first = self.scope.read(REPEATED).is_none();
        let may_differ = record.reopened && self.kind == "step" && is_first;
        if record.reopened || record.tries.is_some() && record.state == "done" {
            self.scope.append(REPEATED, "")?;
        }
        let is_exempt = record.exempt.as_ref().is_some_and(|it| it == "input" || is_first);
        if may_differ || is_exempt || record.input.is_none_or(|known| known == input) {
            return Ok(());
        }
        let Step { kind, name, .. } = *self;
        let what = format!("the {kind} `{name:.100}` was recorded with another input");
        self.abort(skips::departed(&what, self.task, record)).await
    }

    async fn warn(&self, text: String) -> Result<(), Failure> {
        let Step { task, fence, .. } = *self;
        show::note(show::harmless(&text));
        self.space.send(&queue::Annotate { task, fence, warning: Some(text), ..Default::default() }).await?;
        Ok(())
    }

    /// Makes the task dead, whatever the program does with the failure.
    async fn abort<T>(&self, text: String) -> Result<T, Failure> {
        self.end_attempt(text, None).await
    }

    /// Ends the attempt with a recorded failure, as if the program had passed that on. Without one, the task is dead.
    async fn end_attempt<T>(&self, text: String, cause: Option<u64>) -> Result<T, Failure> {
        let (task, fence, reason) = (self.task, self.fence, Some(text.clone()));
        let (fatal, causes) = (cause.is_none(), cause.into_iter().collect());
        let fail = queue::Fail { task, fence, reason, fatal, causes, ..Default::default() };
        let state = self.space.send(&fail).await?.state;
        let remedy = self.space.remedy(task).await.filter(|_| cause.is_some());
        let text = remedy.map_or(text.clone(), |remedy| format!("{text}; {remedy}"));
        Scope::of(None).append(ABORTED, &format!("{state} {text}"))?;
        Err(Failure::refused(text))
    }

    async fn spawn(&self, matches: &ArgMatches, recorded: Option<StepsStep>) -> Result<Exit, Failure> {
        let body = matches
            .word("body")
            .map(|body| synod_core::json::typed(body).map_or_else(|_| body.into(), exact));
        let input =
            steps::checksum(&serde_json::json!([matches.text("spawn"), matches.word("body")]).to_string())
                .into();
        self.check_input(recorded.as_ref(), input).await?;
        if recorded.as_ref().is_none_or(|it| it.reopened) {
            self.check_keys().await?;
        }
        let push = queue::Push {
            inside: self.inside.clone(),
            input: Some(input),
            checked: true,
            queue: matches.text("spawn").into(),
            body,
            step: Some(self.name.into()),
            occurrence: Some(self.occurrence),
            parent: Some(self.task),
            fence: Some(self.fence),
            ..Default::default()
        };
        let child = match self.space.send(&push).await {
            // The child cannot go on without an operator.
            Err(synod_client::Error::Refused(no))
                if no.code == "conflict"
                    && no.retry_after_ms.is_none()
                    && recorded.is_some_and(|it| it.reopened) =>
            {
                return self.abort(no.detail).await;
            }
            pushed => pushed?.task,
        };
        self.scope.append(&self.children_file(), &format!("{child}\n"))?;
        writeln!(std::io::stdout(), "{child}")?;
        Ok(Exit::Done)
    }
}
