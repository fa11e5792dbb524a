//! Notices a script that retries a payment by calling its step again, which gives it a new idempotency key.
//!
//! Nothing shows whether a program has read its key. So each command that is repeated after its failure counts,
//! unless its name says that it polls, as in `until synod step probe -- …`, and it does not name the variable.

use super::{Step, is_strict};
use crate::cli::common::exit::Failure;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::fs;
use synod_client::doubts;
use synod_client::verbs::queue::full::StepsStep;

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
    has_key: bool,
    /// How many failures came before it.
    failures: usize,
}

fn names_key(word: &str) -> bool {
    let is_script = fs::metadata(word).is_ok_and(|file| file.is_file() && file.len() <= SCRIPT_MAX_BYTES);
    word.contains(VARIABLE) || is_script && fs::read_to_string(word).is_ok_and(|text| text.contains(VARIABLE))
}

fn output(step: &StepsStep) -> Value {
    let text = step.result.value.as_str().unwrap_or_default();
    serde_json::from_str(text).unwrap_or_else(|_| text.into())
}

impl Step<'_> {
    /// Notes this step. A new one is reported if it repeats a command in doubt, or begins the round of one again.
    pub(super) async fn check_loop(&self, cmd: &[String], input: u64, is_new: bool) -> Result<(), Failure> {
        let (failures, has_key) = (self.scope.failures(), cmd.iter().any(|word| names_key(word)));
        let own = Called { name: self.name.into(), has_key, failures: failures.len() };
        self.scope.append(CALLS, &format!("{}\n", serde_json::json!(own)))?;
        let polls = doubts::words(self.name).iter().any(|word| POLLS.contains(&&**word));
        if !is_new || self.occurrence < 2 || !has_key && (polls || failures.is_empty()) {
            return Ok(());
        }
        let previous = self.recorded_at(self.occurrence - 1).await?.pop();
        let Some(previous) = previous.filter(|it| it.input == Some(input)) else { return Ok(()) };
        let is_failed = previous.state == "failed";
        let has_doubt = match is_failed {
            true => !doubts::is_refusal(previous.result["output"].as_str().unwrap_or_default()),
            false => has_key && doubts::shows_doubt(&output(&previous)),
        };
        if !has_doubt && (!has_key || failures.is_empty()) {
            return Ok(());
        }
        let own = has_doubt.then(|| (self.name.to_owned(), previous.order.filter(|_| is_failed)));
        let Some((missed, cause)) = self.still_open(own, |at| failures.get(at).map(|it| it.order)) else {
            return Ok(());
        };
        let (what, advice) = match cause {
            Some(_) => ("has failed", "retry it only with `--retries`"),
            None => ("has printed an error", "let it fail instead, and give it `--retries`"),
        };
        let poll = if has_key { "" } else { ", or one with `poll` if it has no effect" };
        let text = format!(
            "`{:.60}` is called again after `{missed:.60}` {what}, with a new idempotency key; {advice}; if it is a new call, give it a name of its own{poll}",
            self.name
        );
        if is_strict() { self.end_attempt(text, cause).await } else { self.warn(text).await }
    }

    /// The step in doubt since the last call with this name, with its failure, unless a compensation has followed.
    fn still_open(
        &self,
        own: Option<(String, Option<u64>)>,
        failure: impl Fn(usize) -> Option<u64>,
    ) -> Option<(String, Option<u64>)> {
        let calls: Vec<Called> = self.scope.read(CALLS)?.lines().flat_map(serde_json::from_str).collect();
        let begin = calls.iter().enumerate().filter(|(_, it)| it.name == self.name).nth_back(1)?.0;
        let mut open = Vec::from_iter(own);
        for pair in calls[begin + 1..].windows(2) {
            let (call, has_failed) = (&pair[0], pair[1].failures > pair[0].failures);
            if !has_failed {
                open.retain(|(missed, _)| !doubts::undoes(&call.name, missed));
            } else if call.has_key {
                open.push((call.name.clone(), failure(call.failures)));
            }
        }
        open.into_iter().next()
    }
}
