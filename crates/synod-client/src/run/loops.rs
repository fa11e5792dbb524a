//! Notices a function that may retry a payment by calling its step again, which gives it a new idempotency key.
//!
//! A closure does not show its arguments, so the next item of a batch looks the same. Both are right
//! if the attempt ends with the failure: the next one repeats the failed step under its own key.

use super::machine::Call;
use super::{Failure, Run};
use crate::verbs::queue::full::StepsStep;

/// Marks the failure of a step that has read its key, and may have lost only its answer.
pub const IN_DOUBT: &str = "in_doubt";

/// Such a failure, which the function has got.
#[derive(Clone, Debug)]
pub struct Doubt {
    order: u64,
    reason: String,
    /// Whether the step has used up `retries` of its own.
    is_final: bool,
}

impl Run {
    /// Takes the failure of a step that is in doubt.
    pub(super) fn note_doubt(&self, call: &Call, record: &StepsStep, reason: &str, is_final: bool) {
        let doubt = Doubt { order: record.order.unwrap_or(0), reason: reason.into(), is_final };
        self.with(|state| {
            state.doubtful.insert(doubt.order);
            state.replay.doubts(&call.key.inside).insert(call.key.name.clone(), doubt);
        });
    }

    /// Whether a failure passes on one that is in doubt.
    pub(super) fn passes_doubt(&self, causes: &[u64]) -> bool {
        self.with(|state| causes.iter().any(|order| state.doubtful.contains(order)))
    }

    /// Reports a step that is about to begin after such a failure of its name.
    pub(super) async fn check_loop(&self, call: &Call) {
        let Some(Doubt { reason, is_final, .. }) = &call.doubt else { return };
        let text = format!(
            "`{:.60}` is called again after a failure, with a new idempotency key; give the step `retries`, give each item a name of its own, or make a refusal `Failure::fatal`",
            call.key.name
        );
        if self.options.is_strict && !is_final {
            return self.end_with(Failure::new(format!("{text}: {reason}"))).await;
        }
        self.change(|state| state.warning = Some(text));
    }
}
