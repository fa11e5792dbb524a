//! `ListTasks`: the caller's tasks, the one that changed last first. The node ends a page early if its payloads are large.

use super::exchange::Calls;
use super::view::View;
use super::{Exchange, Reply};
use crate::error::RpcError;
use crate::fields::{Fields, wrong};
use crate::task::{STATES, Task};
use crate::wire;
use serde::Serialize;
use synod_client::verbs::queue;

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Page {
    next_page_token: String,
    page_size: u64,
    tasks: Vec<wire::Task>,
    total_size: u64,
}

/// The filter `status`, by name or number, as a phase. The inner `None` stands for a state that no call has.
fn phase(params: &Fields<'_>) -> Result<Option<Option<&'static str>>, RpcError> {
    let given = params.raw("status").map_or("", |raw| raw.get().trim_matches('"'));
    let found = (1..).zip(STATES).find(|(number, (name, _))| given == *name || given.parse() == Ok(*number));
    match found {
        None if !["", "0", "TASK_STATE_UNSPECIFIED"].contains(&given) => {
            Err(wrong("status", "a state such as TASK_STATE_WORKING"))
        }
        found => Ok(found.map(|(_, (_, phase)): (u8, _)| phase)),
    }
}

impl Exchange {
    pub(super) async fn list(&self, params: &Fields<'_>) -> Result<Reply, RpcError> {
        let Ok(page_size @ 1..=100) = params.number("pageSize").map(|size| size.unwrap_or(50)) else {
            return Err(wrong("pageSize", "a number from 1 to 100"));
        };
        let since =
            params.text("statusTimestampAfter")?.map(|time| time.parse::<jiff::Timestamp>()).transpose();
        let since =
            since.map_err(|_| wrong("statusTimestampAfter", "a time such as 2026-01-31T10:52:00Z"))?;
        let has_artifacts = params.flag("includeArtifacts")? == Some(true);
        let (view, phase) = (View::read(params, self.version)?, phase(params)?);
        let list = queue::Calls {
            queue: self.queue.clone(),
            task: None,
            context: params.id("contextId")?,
            phase: phase.flatten().map(str::to_owned),
            since: since.map(|since| since.as_millisecond().max(0) as u64),
            brief: view.history == Some(0) && !has_artifacts,
            after: params.id("pageToken")?,
            limit: Some(page_size),
        };
        let Calls { calls, total, next } =
            if phase == Some(None) { Calls::default() } else { self.ask(&list).await? };
        let shown = |task: Task| {
            let mut shown = view.task(&task, task.result());
            shown.artifacts.retain(|_| has_artifacts);
            shown
        };
        let tasks = calls.into_iter().map(shown).collect();
        Ok(self.whole(Page {
            next_page_token: next.unwrap_or_default(),
            page_size,
            tasks,
            total_size: total,
        }))
    }
}
