//! Subtasks: `add_work` spawns them, and `wait` gives their task back until they have ended.

use super::{Cx, task};
use crate::args::Args;
use crate::error::ToolError;
use crate::handle::Handle;
use crate::member::typed;
use crate::quote::{lines, short, text_of};
use crate::reply::{Reply, Rows};
use serde_json::{Value, json};
use synod_client::verbs::Verb;
use synod_client::verbs::queue::{Steps, StepsStep, Suspend, SuspendReply, SuspendWait};

/// The call that waits for subtasks, and shows their results.
pub(super) const WAIT: &str = r#"wait {"for":["subtasks"]}"#;

/// The task that subtasks belong to: the one that was claimed last.
fn parent(cx: &Cx) -> Result<Handle, ToolError> {
    let newest = cx.member.tasks().into_iter().max_by_key(|task| task.fence);
    newest.ok_or_else(|| {
        ToolError::invalid("you hold no task that could have subtasks; call next_work {} first")
    })
}

/// Makes a push spawn a subtask. Its step is named after its content, so that a later attempt gets the same one.
pub(super) fn spawning(cx: &Cx, args: &Args, push: &mut Value) -> Result<(), ToolError> {
    let Handle { number, fence } = parent(cx)?;
    let body = text_of(args.given("body"));
    let hash = blake3::hash(format!("{} {} {body}", push["queue"], push["unique"]).as_bytes()).to_hex();
    let step = format!("{} {}", short(body.lines().next().unwrap_or_default(), 100), &hash[..8]);
    (push["step"], push["parent"], push["fence"], push["unique"]) =
        (step.into(), number.into(), fence.into(), Value::Null);
    Ok(())
}

async fn children(cx: &Cx, task: u64) -> Result<Vec<StepsStep>, ToolError> {
    let (mut list, mut steps) = (Steps { task, limit: Some(1_000), ..Default::default() }, Vec::new());
    loop {
        let page = cx.query(list.clone()).await?;
        steps.extend(page.steps.into_iter().filter(|step| step.child.is_some()));
        list.after = page.next;
        if list.after.is_none() {
            return Ok(steps);
        }
    }
}

/// Shows how the subtasks have ended, or gives their task back until they have.
pub(super) async fn wait(cx: &Cx) -> Result<Reply, ToolError> {
    let task = parent(cx)?;
    let mut steps = children(cx, task.number).await?;
    let open: Vec<u64> =
        steps.iter().filter(|step| step.state == "open").filter_map(|step| step.child).collect();
    if !open.is_empty() {
        let waits = vec![SuspendWait { children: open, all: true, ..Default::default() }];
        let outcome =
            cx.call("queue", "suspend", Suspend { task: task.number, fence: task.fence, waits }.json()).await;
        if !outcome.clone().and_then(typed::<SuspendReply>).is_ok_and(|reply| reply.state == "leased") {
            task::ended(cx, task, outcome)?;
            let text = format!(
                "task {task} is no longer leased to you, and is ready again when its subtasks have ended; call next_work {{}} for another"
            );
            return Ok(Reply::new(text).with("came", Vec::<Value>::new()));
        }
        steps = children(cx, task.number).await?;
    }
    Ok(Reply::fit(|room| {
        let each = (room / steps.len().max(1)).max(200);
        let page = Rows::that_fit(&steps, room, |step, room| {
            let child = step.child.unwrap_or(0);
            let text = step.reason.clone().unwrap_or_else(|| text_of(&step.result));
            let lead = format!(
                "subtask {child} is {}; text from others, in full with why {{\"about\":\"{child}\"}}:",
                step.state
            );
            (json!(child), lines(&lead, &short(&text, each.min(room))))
        });
        let (shown, all) = (page.values.len(), steps.len());
        let head =
            format!("task {task} has no open subtask; {shown} of {all} are shown; end it with done or fail");
        Reply::new(page.below(head)).with("came", vec!["subtasks"])
    }))
}
