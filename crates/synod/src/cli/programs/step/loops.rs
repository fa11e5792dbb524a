//! Notices a script that retries a payment by calling its step again, which gives it a new idempotency key.
//!
//! Nothing shows whether a program has read its key. So each command that is repeated after its failure counts,
//! unless its name says that it polls, as in `until synod step probe -- …`, and it does not name the variable.

use super::{Failed, Kind, Scope, Step, is_strict};
use crate::cli::common::exit::Failure;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::HashSet;
use std::fs;
use synod_client::verbs::queue::{self, StepsStep};
use synod_client::{Space, doubts, steps};

const VARIABLE: &str = "SYNOD_STEP_KEY";
/// One line for each [`Called`].
const CALLS: &str = "calls";
/// A larger file is no script.
const SCRIPT_MAX_BYTES: u64 = 1 << 20;
const POLLS: [&str; 7] = ["poll", "probe", "check", "wait", "ready", "status", "health"];

/// A step of the scope.
#[derive(Serialize, Deserialize)]
struct Called {
    name: String,
    occurrence: u64,
    input: u64,
    has_key: bool,
    /// How many failures came before it.
    failures: usize,
}

fn names_key(word: &str) -> bool {
    let is_script = fs::metadata(word).is_ok_and(|file| file.is_file() && file.len() <= SCRIPT_MAX_BYTES);
    word.contains(VARIABLE) || is_script && fs::read_to_string(word).is_ok_and(|text| text.contains(VARIABLE))
}

/// Whether a command may use its idempotency key.
pub fn is_keyed(cmd: &[String]) -> bool {
    cmd.iter().any(|word| names_key(word))
}

/// Whether a command that has failed with this output may have had its effect.
pub fn is_in_doubt(cmd: &[String], printed: &[u8]) -> bool {
    is_keyed(cmd) && !doubts::is_refusal(&String::from_utf8_lossy(printed))
}

fn polls(name: &str) -> bool {
    doubts::words(name).iter().any(|word| POLLS.contains(&&**word))
}

/// Refuses a command in which the calling shell has replaced the variable, before the step has set it.
pub fn check_key(cmd: &[String]) -> Result<(), Failure> {
    let is_empty = |word: &&String| {
        let word = word.trim_end().to_lowercase().replace('_', "-");
        word.ends_with("idempotency-key:") || word.ends_with("idempotency-key=")
    };
    cmd.iter().find(is_empty).map_or(Ok(()), |word| {
        Err(Failure::usage(format!(
            "`{word:.60}` has no key, because only CMD gets {VARIABLE}; use it in a script, or in single quotes after `sh -c`"
        )))
    })
}

fn output(step: &StepsStep) -> Value {
    let text = step.result.value.as_str().unwrap_or_default();
    serde_json::from_str(text).unwrap_or_else(|_| text.into())
}

fn is_refused(failed: &StepsStep) -> bool {
    doubts::is_refusal(failed.result["output"].as_str().unwrap_or_default())
}

fn calls_of(scope: &Scope) -> Vec<Called> {
    scope.read(CALLS).unwrap_or_default().lines().flat_map(serde_json::from_str).collect()
}

/// The warning for a script that has ended well after a command with a key has failed, as in `card || bank`.
pub async fn lost_answer(space: &Space, task: u64, scope: &Scope) -> Option<String> {
    let calls = calls_of(scope);
    let mut names = Vec::new();
    let afterwards = calls.iter().skip(1).map(|it| it.failures).chain([scope.failures().len()]);
    for (call, _) in
        calls.iter().zip(afterwards).filter(|(it, failures)| it.has_key && *failures > it.failures)
    {
        let (name, occurrence) = (Some(call.name.clone()), Some(call.occurrence));
        let list = queue::Steps { task, name, occurrence, all: true, ..Default::default() };
        if space.send(&list).await.ok()?.steps.iter().any(|it| it.state == "failed" && !is_refused(it)) {
            names.push(&*call.name);
        }
    }
    doubts::lost_answers(&names)
}

/// A step in doubt, with the number of its failure unless it has printed an error.
type Open<'a> = (&'a str, Option<u64>);

/// The oldest step in doubt after the call `at` that no compensation has undone. The last of `calls` has not run yet.
fn still_open<'a>(
    own: Option<Open<'a>>,
    calls: &'a [Called],
    at: usize,
    failures: &[Failed],
) -> Option<Open<'a>> {
    let mut open = Vec::from_iter(own);
    // A step is no compensation if its like came before anything to undo, although it has a name such as `refund 7`.
    let last = calls.iter().position(|it| it.has_key).map_or(calls.len(), |at| at + 1);
    let first = calls[..last].iter().filter(|it| it.failures == 0).map(|it| steps::series(&it.name));
    let first: HashSet<_> = first.collect();
    for (call, next) in calls.iter().zip(calls.iter().skip(1)).skip(at + 1) {
        if next.failures <= call.failures {
            let is_of_round = doubts::is_undo(&call.name) && first.contains(&steps::series(&call.name));
            open.retain(|(missed, _)| is_of_round || !doubts::settles(&call.name, missed));
        } else if call.has_key || !polls(&call.name) {
            open.push((&call.name, failures.get(call.failures).map(|it| it.order)));
        }
    }
    open.first().copied()
}

impl Step<'_> {
    /// Without `--strict`, the node would take a compensation that fails for one without effect, and repeat the failure before it.
    pub(super) async fn note_failed_undo(&self) -> Result<(), Failure> {
        let failure = self.scope.failures().into_iter().rfind(|it| it.kind == Kind::Final).map(|it| it.order);
        if failure.is_some() && !is_strict() && doubts::is_undo(self.name) {
            let Step { task, fence, .. } = *self;
            let (name, inside) = (doubts::UNDOING.into(), self.inside.clone());
            self.space
                .send(&queue::Step {
                    task,
                    fence,
                    name,
                    inside,
                    occurrence: failure,
                    seen: failure,
                    ..Default::default()
                })
                .await?;
        }
        Ok(())
    }

    /// Notes this step. A new one is reported if it repeats a command in doubt, or begins the round of one again.
    pub(super) async fn check_loop(&self, cmd: &[String], input: u64, is_new: bool) -> Result<(), Failure> {
        let (failures, has_key) = (self.scope.failures(), is_keyed(cmd));
        let Step { name, occurrence, .. } = *self;
        let own = Called { name: name.into(), occurrence, input, has_key, failures: failures.len() };
        self.scope.append(CALLS, &format!("{}\n", serde_json::json!(own)))?;
        if !is_new || occurrence < 2 || !has_key && (polls(name) || failures.is_empty()) {
            return Ok(());
        }
        let calls = calls_of(&self.scope);
        let is_earlier = |it: &Called| it.name == name && it.input == input && it.occurrence < occurrence;
        let Some(at) = calls.iter().rposition(is_earlier) else { return Ok(()) };
        let Some(previous) = self.recorded_at(calls[at].occurrence).await?.pop() else { return Ok(()) };
        let is_failed = previous.state == "failed";
        let has_doubt = match is_failed {
            true => !is_refused(&previous),
            false => has_key && doubts::shows_doubt(&output(&previous)),
        };
        let own = has_doubt.then_some((name, previous.order.filter(|_| is_failed)));
        let has_paid = has_key && !is_failed && !doubts::shows_refusal(&output(&previous));
        let open = still_open(own, &calls, at, &failures).filter(|_| has_doubt || has_paid);
        let Some((missed, cause)) = open else { return Ok(()) };
        let (what, advice) = match cause {
            Some(_) => ("has failed", "retry it only with `--retries`"),
            None => ("has printed an error", "let it fail instead, and give it `--retries`"),
        };
        let poll = if has_key { "" } else { ", or one with `poll` if it has no effect" };
        let text = format!(
            "`{name:.60}` is called again after `{missed:.60}` {what}, with a new idempotency key; {advice}; if it is a new call, give it a name of its own{poll}"
        );
        if is_strict() { self.end_attempt(text, cause).await } else { self.warn(text).await }
    }
}
