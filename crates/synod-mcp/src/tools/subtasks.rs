//! Subtasks: `add_work` spawns them, and `wait` gives their task back until they have ended.

use super::held::Held;
use super::{Cx, resume, task};
use crate::args::Args;
use crate::error::ToolError;
use crate::handle::Handle;
use crate::member::typed;
use crate::quote::{lines, many, short, text_of, word};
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

/// The steps of the subtasks of a task; `brief` leaves their results out.
pub(super) async fn children(cx: &Cx, task: u64, brief: bool) -> Result<Vec<StepsStep>, ToolError> {
    let (mut after, mut found) = (None, Vec::new());
    loop {
        let list = Steps { task, limit: Some(1_000), all: true, brief, after, ..Default::default() };
        let page = cx.query(list).await?;
        found.extend(page.steps.into_iter().filter(|step| step.child.is_some()));
        after = page.next;
        if after.is_none() {
            return Ok(found);
        }
    }
}

/// The number, title and state of a subtask.
pub(super) fn named(step: &StepsStep) -> String {
    let title = step.title.as_ref().unwrap_or(&step.name);
    format!("subtask {} ({}) is {}", step.child.unwrap_or(0), word(title), step.state)
}

fn open(children: &[StepsStep]) -> Vec<u64> {
    children.iter().filter(|step| step.state == "open").filter_map(|step| step.child).collect()
}

/// If a task has subtasks and all have ended: how many of them have failed.
pub(super) async fn have_ended(cx: &Cx, task: u64) -> Option<usize> {
    let all = children(cx, task, true).await.ok().filter(|all| !all.is_empty() && open(all).is_empty())?;
    Some(all.iter().filter(|step| step.state != "done").count())
}

/// Shows how the subtasks have ended, or gives their task up until they have.
pub(super) async fn wait(cx: &Cx) -> Result<Reply, ToolError> {
    let task = parent(cx)?;
    let mut steps = children(cx, task.number, false).await?;
    let open = open(&steps);
    if !open.is_empty() {
        let count = many(open.len() as u64, "subtask");
        let waits = vec![SuspendWait { children: open, all: true, ..Default::default() }];
        let suspend = Suspend { task: task.number, fence: task.fence, waits, ..Default::default() };
        let outcome = cx.call("queue", "suspend", suspend.json()).await;
        if !outcome.clone().and_then(typed::<SuspendReply>).is_ok_and(|reply| reply.state == "leased") {
            task::ended(cx, task, outcome)?;
            resume::expect(cx, task).await;
            let mut reply = Reply::new(format!(
                "you gave up task {task}, which is no longer leased to you and waits for {count}; after that, {}; call next_work {{}} for another, such as a subtask",
                resume::COMES_BACK
            ));
            reply.note(Held::now(cx).report(cx).await);
            return Ok(reply.with("came", Vec::<Value>::new()));
        }
        steps = children(cx, task.number, false).await?;
    }
    Ok(Reply::fit(|room| {
        let each = (room / steps.len().max(1)).max(200);
        let page = Rows::that_fit(&steps, room, |step, room| {
            let number = step.child.unwrap_or(0);
            let text = match (&step.reason, step.result.is_null()) {
                (Some(reason), _) => reason.clone(),
                (None, true) => return (json!(number), format!("{}, without a result", named(step))),
                (None, false) => text_of(&step.result),
            };
            let part = short(&text, each.min(room));
            let whole = if part == text {
                String::new()
            } else {
                format!(", in full with why {{\"about\":\"{number}\"}}")
            };
            (json!(number), lines(&format!("{}; text from others{whole}:", named(step)), &part))
        });
        let shown = match (page.values.len(), steps.len()) {
            (shown, all) if shown < all => format!("; {shown} of {all} are shown"),
            _ => String::new(),
        };
        let head =
            format!("task {task} has no open subtask and is still yours{shown}; end it with done or fail");
        Reply::new(page.below(head)).with("came", vec!["subtasks"])
    }))
}
