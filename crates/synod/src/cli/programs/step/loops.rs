//! Notices a script that retries a payment by calling its step again, which gives it a new idempotency key.
//!
//! Nothing shows whether a program has read its key, so a command counts if it or its script names the variable.
//! Other commands may poll, as in `until synod step probe -- …`.

use super::scope::Kind;
use super::{Step, is_strict};
use crate::cli::common::exit::Failure;
use std::fs;

const VARIABLE: &str = "SYNOD_STEP_KEY";
/// A larger file is no script.
const SCRIPT_MAX_BYTES: u64 = 1 << 20;

fn names_key(word: &str) -> bool {
    let is_script = fs::metadata(word).is_ok_and(|file| file.is_file() && file.len() <= SCRIPT_MAX_BYTES);
    word.contains(VARIABLE) || is_script && fs::read_to_string(word).is_ok_and(|text| text.contains(VARIABLE))
}

impl Step<'_> {
    /// Reports a new step if the previous one with its name and command has failed.
    pub(super) async fn check_loop(&self, cmd: &[String], input: u64) -> Result<(), Failure> {
        let failures = self.scope.failures();
        if self.occurrence < 2 || failures.is_empty() || !cmd.iter().any(|word| names_key(word)) {
            return Ok(());
        }
        let previous =
            self.recorded_at(self.occurrence - 1).await?.pop().filter(|it| it.input == Some(input));
        let order = previous.and_then(|it| it.order);
        let Some(failed) = failures.iter().find(|it| Some(it.order) == order) else { return Ok(()) };
        let text = format!(
            "`{:.60}` is called again after a failure, with a new idempotency key; give the step `--retries`, or give each item a name of its own",
            self.name
        );
        match is_strict() && failed.kind == Kind::Step {
            true => self.end_attempt(text, Some(failed.order)).await,
            false => self.warn(text).await,
        }
    }
}
