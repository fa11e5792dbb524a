//! Notices a replay that leaves out a recorded step or child, as corrected code may do with a refund.
//!
//! Only the task's own program is checked, and only while it has no other branch that could still reach the record.

use super::waits::has_active_branch;
use super::{LATE, Scope, Step};
use crate::cli::common::exit::Failure;
use std::collections::HashSet;
use std::time::{Duration, Instant};
use synod_client::verbs::queue::{self, StepsStep};
use synod_client::{Error, Space, steps};

/// One line for each call of this run.
const ASKED: &str = "asked";
/// Exists once the run has passed all records.
const CHECKED: &str = "checked";
const LOOK: Duration = Duration::from_millis(20);

fn line(kind: &str, name: &str, occurrence: u64) -> String {
    format!("{kind} {occurrence} {name:?}")
}

/// The reason of a stop by rule 6.
pub(super) fn departed(what: &str, task: u64, record: &StepsStep) -> String {
    let remedies =
        steps::remedies_for_departure(task, record.inside.as_deref(), &record.name, record.occurrence);
    format!("{what} (rule 6); code between steps must be deterministic; {remedies}")
}

/// The records of `synod step` that a run has yet to ask for.
pub struct Expected {
    task: u64,
    scope: Scope,
    records: Vec<StepsStep>,
}

impl Expected {
    pub async fn read(space: &Space, task: u64, scope: Scope) -> Result<Expected, Error> {
        let mut records = Vec::new();
        let mut list =
            queue::Steps { task, all: true, brief: true, limit: Some(1_000), ..Default::default() };
        let mut goes_on = scope.read(CHECKED).is_none() && scope.read(ASKED).is_some();
        while goes_on {
            let page = space.send(&list).await?;
            records.extend(page.steps.into_iter().filter(|it| {
                let is_acted_on = it.kind == "child" || it.kind == "step" && it.state == "done";
                let is_forced = it.exempt.as_deref() == Some("forced");
                is_acted_on
                    && !is_forced
                    && it.inside.is_none()
                    && it.input.is_some()
                    && !it.name.starts_with('(')
            }));
            (goes_on, list.after) = (page.next.is_some(), page.next);
        }
        Ok(Expected { task, scope, records })
    }

    /// Says which of them the program has left out so far, given what it has done instead.
    pub fn departure(&mut self, deed: &str) -> Option<String> {
        let asked = self.records.first().and_then(|_| self.scope.read(ASKED)).unwrap_or_default();
        let asked: HashSet<&str> = asked.lines().collect();
        self.records.retain(|it| !asked.contains(&*line(&it.kind, &it.name, it.occurrence)));
        let record @ StepsStep { kind, name, .. } = self.records.first()?;
        Some(departed(
            &format!("the program has {deed} without the recorded {kind} `{name:.100}`"),
            self.task,
            record,
        ))
    }
}

impl Step<'_> {
    /// Notes this call. If it is new, all records of earlier runs must have been passed.
    pub(super) async fn check_skips(&self, is_new: bool) -> Result<(), Failure> {
        if self.inside.is_some() {
            return Ok(());
        }
        self.scope.append(ASKED, &(line(self.kind, self.name, self.occurrence) + "\n"))?;
        if !is_new {
            return Ok(());
        }
        let mut expected = Expected::read(&self.space, self.task, self.scope.clone()).await?;
        let (deed, began) = (format!("called `{:.100}`", self.name), Instant::now());
        let mut alone_since = began;
        while let Some(text) = expected.departure(&deed) {
            // The reader of a pipe is active too while it starts.
            if has_active_branch() {
                if began.elapsed() >= LATE {
                    return Ok(());
                }
                alone_since = Instant::now();
            } else if alone_since.elapsed() >= LATE {
                return self.abort(text).await;
            }
            tokio::time::sleep(LOOK).await;
        }
        Ok(self.scope.append(CHECKED, "")?)
    }
}
