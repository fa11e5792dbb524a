//! Rule 7: a script may not call a step again with the same command after it has failed, because that would have a new key.
//!
//! Nothing shows whether a program has read its key. So each one has, unless `--no-key` withholds it.

use super::{Scope, Step};
use crate::cli::common::exit::Failure;
use serde::{Deserialize, Serialize};
use synod_client::doubts;

/// One line for each [`Doubt`].
const DOUBTS: &str = "doubts";

/// A step of the scope that has failed, and may have had its effect.
#[derive(Serialize, Deserialize)]
struct Doubt {
    name: String,
    input: u64,
    /// The number of its failure.
    order: Option<u64>,
}

fn doubts_of(scope: &Scope) -> Vec<Doubt> {
    scope.read(DOUBTS).unwrap_or_default().lines().flat_map(serde_json::from_str).collect()
}

/// The warning for a script that has ended well after such a failure, as in `card || bank`.
pub fn lost_answer(scope: &Scope) -> Option<String> {
    let own = doubts_of(scope);
    let text = doubts::lost_answers(&own.iter().map(|it| &*it.name).collect::<Vec<_>>())?;
    Some(text + "; give a step without an effect `--no-key`")
}

/// Refuses a command in which the calling shell has replaced the variable, before the step has set it.
pub fn check_key(cmd: &[String]) -> Result<(), Failure> {
    let is_empty = |word: &&String| {
        let word = word.trim_end().to_lowercase().replace('_', "-");
        word.ends_with("idempotency-key:") || word.ends_with("idempotency-key=")
    };
    cmd.iter().find(is_empty).map_or(Ok(()), |word| {
        Err(Failure::usage(format!(
            "`{word:.60}` has no key, because only CMD gets SYNOD_STEP_KEY; use it in a script, or in single quotes after `sh -c`"
        )))
    })
}

impl Step<'_> {
    pub(super) fn note_doubt(&self, input: u64, order: Option<u64>) -> std::io::Result<()> {
        let doubt = Doubt { name: self.name.into(), input, order };
        self.scope.append(DOUBTS, &(serde_json::to_string(&doubt)? + "\n"))
    }

    /// Ends the attempt if this new step repeats one that is in doubt.
    pub(super) async fn check_doubt(&self, input: u64) -> Result<(), Failure> {
        let same = doubts_of(&self.scope).into_iter().find(|it| it.name == self.name && it.input == input);
        let Some(Doubt { order, .. }) = same else { return Ok(()) };
        let remedies =
            "give it `--retries`, or `--no-key` if it has no effect, or give a new call another name";
        self.end_attempt(doubts::again(self.name, "has failed", remedies), order).await
    }
}
