//! Notices a script that retries a payment by calling its step again, which gives it a new idempotency key.
//!
//! Nothing shows whether a program has read its key, so a strict task stops only if the command or its script names
//! the variable. Any other gets a warning: it may pay in a further program, or poll as in `until synod step probe -- …`.

use super::scope::Kind;
use super::{Step, is_strict};
use crate::cli::common::exit::Failure;
use std::fs;

const VARIABLE: &str = "SYNOD_STEP_KEY";
/// Exists if the newest step names that variable, and has the number of failures before it.
const KEYED: &str = "keyed";
/// A larger file is no script.
const SCRIPT_MAX_BYTES: u64 = 1 << 20;

fn names_key(word: &str) -> bool {
    let is_script = fs::metadata(word).is_ok_and(|file| file.is_file() && file.len() <= SCRIPT_MAX_BYTES);
    word.contains(VARIABLE) || is_script && fs::read_to_string(word).is_ok_and(|text| text.contains(VARIABLE))
}

impl Step<'_> {
    /// Notes this step. A new one is reported if it repeats a failed command, or begins the round of one again.
    pub(super) async fn check_loop(&self, cmd: &[String], input: u64, is_new: bool) -> Result<(), Failure> {
        let (failures, has_key) = (self.scope.failures(), cmd.iter().any(|word| names_key(word)));
        let newest = self.scope.read(KEYED).and_then(|count| failures.get(count.parse::<usize>().ok()?));
        self.scope.remove(KEYED);
        if has_key {
            self.scope.append(KEYED, &failures.len().to_string())?;
        }
        if !is_new || self.occurrence < 2 || failures.is_empty() {
            return Ok(());
        }
        let previous = self.recorded_at(self.occurrence - 1).await?.pop();
        let Some(previous) = previous.filter(|it| it.input == Some(input)) else { return Ok(()) };
        let own = failures.iter().find(|it| Some(it.order) == previous.order);
        let Some(failed) = own.or(newest.filter(|it| has_key && it.kind == Kind::Step)) else {
            return Ok(());
        };
        let text = format!(
            "`{:.60}` is called again after a failure, with a new idempotency key; give the step that fails `--retries`, or give each item a name of its own",
            self.name
        );
        match is_strict() && has_key && failed.kind == Kind::Step {
            true => self.end_attempt(text, Some(failed.order)).await,
            false => self.warn(text).await,
        }
    }
}
