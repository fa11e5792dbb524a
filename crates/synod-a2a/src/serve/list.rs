//! `ListTasks`: the caller's tasks, the one that changed last first.

use super::{Exchange, wants_history};
use crate::error::RpcError;
use crate::message::{self, optional};
use crate::task::{self, Task};
use serde_json::{Value, json};
use synod_client::verbs::queue;

/// States of the protocol that no call has.
const UNUSED: [&str; 2] = ["TASK_STATE_REJECTED", "TASK_STATE_AUTH_REQUIRED"];

impl Exchange {
    pub(super) async fn list(&self, params: &Value) -> Result<Value, RpcError> {
        let size = |size: &Value| size.as_u64().filter(|size| (1..=100).contains(size));
        let size = optional(params, ("pageSize", "a number from 1 to 100"), size)?.unwrap_or(50);
        let time = |time: &Value| time.as_str()?.parse::<jiff::Timestamp>().ok();
        let since = optional(params, ("statusTimestampAfter", "a time such as 2026-01-31T10:52:00Z"), time)?;
        let has_artifacts =
            optional(params, ("includeArtifacts", "true or false"), Value::as_bool)? == Some(true);
        let has_history = wants_history(params)?;
        let state = message::text(params, "status")?.filter(|state| *state != "TASK_STATE_UNSPECIFIED");
        let list = queue::full::Calls {
            queue: self.queue.clone(),
            task: None,
            context: message::id(params, "contextId")?.map(str::to_owned),
            phase: state.and_then(task::phase_of).map(str::to_owned),
            since: since.map(|since| since.as_millisecond().max(0) as u64),
            brief: !has_history && !has_artifacts,
            after: message::text(params, "pageToken")?.map(str::to_owned),
            limit: Some(size),
        };
        let page = match state.filter(|_| list.phase.is_none()) {
            None => self.space.send(&list).await?,
            Some(state) if UNUSED.contains(&state) => queue::full::CallsReply::default(),
            Some(_) => return Err(RpcError::params("`status` must be a state such as TASK_STATE_WORKING")),
        };
        let shown = |call| {
            let task = Task { call, is_past: false };
            task.shown(if has_artifacts { task.result() } else { Vec::new() }, has_history)
        };
        let tasks: Vec<Value> = page.calls.into_iter().map(shown).collect();
        Ok(
            json!({"tasks": tasks, "nextPageToken": page.next.unwrap_or_default(), "pageSize": size, "totalSize": page.total}),
        )
    }
}
