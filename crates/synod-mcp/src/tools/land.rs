//! `land`: submits a branch to the merge queue. Enabled by `--tools land`, and in a repository that has a test command for it.

use super::{Cx, Group, IDEMPOTENT, Tool};
use crate::args::Args;
use crate::error::ToolError;
use crate::quote::{short, text_of};
use crate::reply::Reply;
use serde_json::json;
use synod_client::land::{QUEUE, submission, withdraw_rewritten};
use synod_core::machines::space::OWN_QUEUE;

pub(super) const TOOLS: [Tool; 1] = [Tool {
    name: "land",
    about: "Submit your committed branch: it is rebased, tested and merged in turn. Never merge into the target yourself. A conflict or a failed test comes back to you as a task. wait_s waits for the result.",
    hints: IDEMPOTENT,
    verbs: &["queue.await"],
    takes: "branch:text wait_s",
    returns: "task*:text outcome*:text",
    run: Some(|cx, args| Box::pin(land(cx, args))),
    ..Tool::of(Group::Land)
}];

async fn land(cx: Cx, args: Args) -> Result<Reply, ToolError> {
    let Some(repository) = cx.member.wish.paths.as_ref().and_then(|paths| paths.repository()) else {
        return Err(ToolError::invalid("this server does not run in a git repository")
            .then("ask a person to land your branch"));
    };
    let agent = cx.member.agent(&cx.client).await?;
    let owner = cx.member.name().unwrap_or_default();
    let push = submission(repository.root(), args.text("branch").as_deref(), &owner)
        .map_err(|why| ToolError::invalid(format!("{}, then call land again", short(&why, 400))))?;
    withdraw_rewritten(&agent, repository.root(), &push).await?;
    let task = cx.call("queue", "push", push).await?["task"].take();
    cx.member.looked_in(&format!("{OWN_QUEUE}{owner}"));
    let wait_ms = args.number("wait_s").unwrap_or(0) * 1_000;
    let ended = cx.ask("queue", "await", json!({"task": task, "wait_ms": wait_ms})).await?;
    let (outcome, text) = match ended["result"]["outcome"].as_str() {
        Some(outcome) => {
            let next =
                if outcome == "landed" { "" } else { ": call next_work {} when you have ended your task" };
            (outcome, format!("{}{next}", short(&text_of(&ended["result"]["summary"]), 600)))
        }
        None if ended["waiting"] != true => {
            ("refused", format!("it did not land; call why {{\"about\":\"{task}\"}}"))
        }
        None => {
            let lander = cx.ask("election", "observe", json!({"election": QUEUE})).await.unwrap_or_default();
            let waits = match ended["state"].as_str() {
                Some("parked") => "; it waits for a person's yes",
                _ if lander["leader"].is_null() => "; it waits until a person starts a lander",
                _ => "",
            };
            (
                "submitted",
                format!(
                    "submitted as task {task}{waits}; continue with your work: you get a task if it has a conflict or fails the tests"
                ),
            )
        }
    };
    Ok(Reply::new(text).with("task", task.to_string()).with("outcome", outcome))
}
