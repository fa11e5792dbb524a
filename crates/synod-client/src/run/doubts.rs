//! Rule 7: a step is in doubt if it has read its key, and has lost a race or has a failure that is not fatal.
//!
//! A second call would have another key, and so could pay again. Its scope may not make that call.
//! A closure does not show its input, so the next item of a loop looks the same. Both are right
//! if the attempt ends with the failure: the next one repeats the failed step under its own key.

use super::machine::{Call, Key};
use super::{Failure, Run};
use crate::verbs::queue::StepsStep;
use serde_json::Value;

/// Marks the failure of a step that has read its key, unless it is fatal.
pub(super) const IN_DOUBT: &str = "in_doubt";

/// How a step has ended that may have had its effect.
#[derive(Clone, Debug)]
pub(super) enum Doubt {
    Failed(Failure),
    /// The function has dropped it. No record tells whether it has read its key, so its second call shows that.
    Raced,
}

/// Whether a record is a failure that is in doubt.
pub fn is_marked(record: &StepsStep) -> bool {
    record.state != "done" && record.result.value[IN_DOUBT] == true
}

/// The reason of a stop by this rule.
pub fn again(name: &str, how: &str, remedies: &str) -> String {
    format!("`{name:.60}` is called again after it {how}, and may have had its effect (rule 7); {remedies}")
}

/// The warning for a run that ends after these steps have failed in doubt.
pub fn lost_answers(names: &[&str]) -> Option<String> {
    let (name, others) = names.split_first()?;
    let more = if others.is_empty() { String::new() } else { format!(", and so may {} more", others.len()) };
    Some(format!("`{name:.60}` {}{more}; check whether it had its effect", crate::steps::LOST_ANSWER))
}

/// Notes a step whose future is dropped before its outcome.
pub(super) struct Unfinished<'a>(pub &'a Run, pub Option<&'a Call>);

impl Drop for Unfinished<'_> {
    fn drop(&mut self) {
        self.1.into_iter().for_each(|call| self.0.note_doubt(&call.key, Doubt::Raced));
    }
}

impl Run {
    pub(super) fn note_doubt(&self, Key { inside, name, .. }: &Key, doubt: Doubt) {
        if !name.starts_with('(') {
            self.with(|state| state.replay.scope(inside).doubts.insert(name.clone(), doubt));
        }
    }

    /// Ends the attempt if a new step repeats one that has failed in doubt.
    pub(super) async fn check_doubt(&self, Call { key, doubt, .. }: &Call) {
        if let Some(Doubt::Failed(failure)) = doubt {
            let remedies =
                "give it `retries`, return a fatal failure for a clear no, or give a new call another name";
            self.end_after(again(&key.name, "has failed", remedies), failure).await
        }
    }

    /// Takes a step that reads its key, and with it the steps around it.
    pub(super) async fn check_key(&self, key: &Key) {
        if let Some(name) = self.with(|state| state.replay.note_key(key)) {
            let remedies = "give it a `timeout` and `retries`, or another name";
            self.abort(again(&name, "has lost a race", remedies)).await
        }
    }

    /// Ends the attempt if a restart would repeat a step that is in doubt.
    pub(super) async fn check_restart(&self, body: Option<&Value>) {
        let doubts = self.with(|state| state.replay.scope(&None).doubts.clone());
        for (name, doubt) in doubts.iter().filter(|_| body.is_none_or(|body| body == self.task.body())) {
            if let Doubt::Failed(failure) = doubt {
                let remedies = "give it `retries`, or give a new round another body";
                let text = again(name, "has failed, by a restart with the same body", remedies);
                self.end_after(text, failure).await
            }
        }
        self.note_lost_answers();
    }

    /// Ends the attempt with a failure, so that the next one repeats that step under its own key.
    async fn end_after(&self, text: String, failure: &Failure) {
        self.end_with(failure.clone().context(text)).await
    }

    /// Warns of the failures in doubt that the function has passed over, for example with a fallback.
    pub(super) fn note_lost_answers(&self) {
        self.with(|state| {
            let mut records: Vec<_> = state.replay.records.values().filter(|it| is_marked(it)).collect();
            records.sort_by_key(|it| it.order);
            let names: Vec<&str> = records.iter().map(|it| &*it.name).collect();
            state.warning = state.warning.take().or(lost_answers(&names));
        });
    }
}
