//! Exclusive keys. A replay may reach a hold whose release is recorded, so it no longer has the key:
//!
//! | after the hold, the task has | the replay |
//! |---|---|
//! | only failures that are tried again | takes the key again |
//! | anything else | follows its records to the release, and fails if a step would begin before it |

use super::machine::{Call, Key};
use super::{Failure, INSIDE, Run, StepOptions};
use crate::steps;
use crate::verbs::queue::{StepsStep, SuspendWait};
use std::future::ready;
use std::time::{Duration, Instant};

/// How long a new step waits for a parallel branch to replay its release.
const REPLAY_MAX: Duration = Duration::from_secs(5);
const LOOK: Duration = Duration::from_millis(10);

/// These rules, for the record of a hold. `synod step` follows them too.
#[doc(hidden)]
impl StepsStep {
    /// Whether the task has gone on from it to this record.
    pub fn is_followed_by(&self, record: &StepsStep) -> bool {
        let prefix = |path: Option<&str>| path.map(|path| format!("{path}/")).unwrap_or_default();
        record.number.or(record.order) > self.number
            && (!record.reopened || record.child.is_some())
            && (!record.name.starts_with('(') || record.kind == "cancel")
            && prefix(record.inside.as_deref()).starts_with(&prefix(steps::scope(self.inside.as_deref())))
    }

    /// What to say of a step that would begin before its recorded release.
    pub fn lapse(&self, task: u64) -> String {
        format!(
            "would run without the key `{}`, which the task has released; release a key only after its steps have succeeded; for this task, {}",
            self.name,
            steps::repeat_advice(task, self.inside.as_deref(), &self.name, self.occurrence)
        )
    }

    /// Returns why a step must not begin, if a [lapse](Self::lapse) lasts.
    pub async fn await_release(step: &str, lapse: impl Fn() -> Option<String>) -> Option<String> {
        let began = Instant::now();
        while lapse().is_some() && began.elapsed() < REPLAY_MAX {
            tokio::time::sleep(LOOK).await;
        }
        lapse().map(|lapse| format!("`{step:.60}` {lapse}"))
    }
}

impl Run {
    /// Waits for an exclusive key without a worker, and returns its fence. The task holds it until [`Run::release`] or its end.
    pub async fn hold(&self, key: &str) -> Result<u64, Failure> {
        let wait = SuspendWait { hold: Some(key.into()), ..Default::default() };
        let mut call = self.call("hold", key, Some(wait));
        let inside = call.key.inside.clone();
        loop {
            let hold = self.outcome(&call, ready(Ok(()))).await?;
            let fence = hold.hold_fence.unwrap_or(0);
            let release = Key {
                inside: inside.clone(),
                kind: "step".into(),
                name: steps::release(fence),
                occurrence: 1,
            };
            (call.key.inside, call.key.occurrence) = (Some(steps::renewal(inside.as_deref(), fence)), 1);
            let goes_on = self.with(|state| {
                let records = &state.replay.records;
                let is_held = !records.contains_key(&release);
                let is_lapsed = !is_held
                    && !records.contains_key(&call.key)
                    && records.values().any(|record| hold.is_followed_by(record));
                if is_lapsed {
                    state.replay.scope(&inside).lapses.insert(fence, hold.lapse(self.task.task));
                }
                is_held || is_lapsed
            });
            if goes_on {
                return Ok(fence);
            }
        }
    }

    /// Releases the exclusive key with this fence. Do so only after the steps under it have succeeded, or will not be tried again.
    pub async fn release(&self, fence: u64) -> Result<(), Failure> {
        self.with(|state| state.replay.scope(&INSIDE.try_with(String::clone).ok()).lapses.remove(&fence));
        let mut options = StepOptions::default().shielded();
        options.release = Some(fence);
        self.step_with(&steps::release(fence), options, |_| ready(Ok(()))).await
    }

    /// Ends the run if a step or a spawn would begin without its key.
    pub(super) async fn check_keys(&self, Call { key, .. }: &Call) {
        let lapse = || self.with(|state| state.replay.scope(&key.inside).lapses.values().next().cloned());
        if !key.name.starts_with('(')
            && let Some(reason) = StepsStep::await_release(&key.name, lapse).await
        {
            self.abort(reason).await
        }
    }
}
