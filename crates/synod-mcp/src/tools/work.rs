//! `add_work`, `board`: add tasks and list queues. Enabled by `--tools work`.

use super::{Cx, Group, READ_ONLY, Tool, why};
use crate::args::Args;
use crate::error::ToolError;
use crate::quote::{clock, quoted, rest, rows, short, text_of, word};
use crate::reply::{Reply, Rows};
use crate::resources;
use serde_json::{Value, json};
use synod_client::percent::encode;

pub(super) const TOOLS: [Tool; 2] = [
    Tool {
        name: "add_work",
        about: "Add a task to a queue. after: tasks that must be done first. unique: while a task with this value is open, adding it again returns that task. priority: highest first, up to 255.",
        verbs: &["queue.push"],
        takes: "body* queue after unique priority capability !key",
        returns: "task*:text state* existing",
        render: |outcome, _| {
            let (task, queue, state) = (&outcome["task"], outcome.sent("queue"), text_of(&outcome["state"]));
            let was = if outcome["existing"] == true { "already exists" } else { "was added" };
            outcome.reply(format!(
                "task {task} {was} in `{queue}` and is {state}; call why {{\"about\":\"{task}\"}} to follow it"
            ))
        },
        on_refusal: |_, error| error.then_if("not_found", "call board {} for queues and their tasks"),
        ..Tool::of(Group::Work)
    },
    Tool {
        name: "board",
        about: "List queues and pipelines with their counts; with `queue`, its tasks and who holds or finished them, open ones first. state: only these.",
        hints: READ_ONLY,
        verbs: &["queue.list"],
        takes: "queue state after",
        returns: "board*:object more",
        run: Some(|cx, args| Box::pin(board(cx, args))),
        ..Tool::of(Group::Work)
    },
];

async fn board(cx: Cx, args: Args) -> Result<Reply, ToolError> {
    let board = match args.text("queue") {
        Some(queue) => tasks(&cx, &args, &queue).await,
        None => queues(&cx).await,
    };
    board.map_err(|error| error.then_if("not_found", "call board {} to list the queues"))
}

async fn queues(cx: &Cx) -> Result<Reply, ToolError> {
    let uri = "synod://board";
    let board = resources::read(&cx.member, uri).await?;
    let (found, pipelines) = (rows(&board.shows, "queues"), pipelines(cx).await?);
    Ok(Reply::fit(|room| {
        let page = Rows::that_fit(found, room, |row, _| {
            (row.clone(), format!("queue {}: {}", word(text(row, "queue")), counts(&row["counts"])))
        });
        let more = resources::after(uri, page.next(found, "queue", &Value::Null)).or(board.more.clone());
        let mut lines = [&page.lines[..], &pipelines].concat();
        if lines.is_empty() {
            lines.push("no tasks; add_work adds one".to_owned());
        }
        lines.extend(more.as_deref().map(rest));
        Reply::new(lines.join("\n")).with("board", json!({"queues": page.values})).maybe("more", more)
    }))
}

/// The tasks of a queue, in the order of [`STATES`].
async fn tasks(cx: &Cx, args: &Args, queue: &str) -> Result<Reply, ToolError> {
    let stats = cx.ask("queue", "stats", json!({ "queue": queue })).await?;
    let (only, after) = (args.text("state"), args.number("after"));
    let count = |state: &str| stats[state].as_u64().unwrap_or_default();
    let wanted = STATES.iter().map(|(state, _)| *state).filter(|state| count(state) > 0);
    let wanted: Vec<&str> =
        wanted.filter(|state| only.as_deref().is_none_or(|only| only == *state)).collect();
    let mut found = Vec::new();
    for state in &wanted {
        if found.len() < PAGE {
            let asked = json!({"queue": queue, "state": state, "after": after, "limit": PAGE});
            found.extend_from_slice(rows(&cx.ask("queue", "list", asked).await?, "tasks"));
        }
    }
    Ok(Reply::fit(|room| {
        let page = Rows::that_fit(&found, room, |row, _| {
            let row = resources::compact(row);
            let line = task(cx, &row);
            (row, line)
        });
        let head = format!("queue {}: {}", word(queue), counts(&stats));
        let last = page.values.last().filter(|_| page.values.len() < found.len() || found.len() >= PAGE);
        let more = last.map(|last| {
            let (state, after) = (text(last, "state"), &last["task"]);
            let call = json!({"queue": queue, "state": state, "after": after});
            (
                format!("synod://queue/{}?state={state}&after={after}", encode(queue)),
                format!("more: call board {call}"),
            )
        });
        let (uri, call) = more.unzip();
        let is_shown = |state: &&&str| page.values.iter().any(|row| text(row, "state") == **state);
        let next = wanted.iter().find(|state| !is_shown(state));
        let next = next.map(|state| format!("then: call board {}", json!({"queue": queue, "state": state})));
        let lines = [page.below(head)].into_iter().chain(call).chain(next).collect::<Vec<_>>();
        Reply::new(lines.join("\n")).with("board", json!({"tasks": page.values})).maybe("more", uri)
    }))
}

/// Pipelines with the state of their stages.
async fn pipelines(cx: &Cx) -> Result<Vec<String>, ToolError> {
    let listed = cx.ask("pipeline", "pipelines", json!({"limit": 20})).await.unwrap_or_default();
    let mut lines = Vec::new();
    for row in rows(&listed, "pipelines") {
        let name = text(row, "pipeline");
        let stages = why::because(cx, &format!("pipeline:{name}")).await?;
        lines.push(format!("pipeline {}: {}", word(name), short(&stages.join("; "), 300)));
    }
    Ok(lines)
}

fn text<'r>(row: &'r Value, name: &str) -> &'r str {
    row[name].as_str().unwrap_or_default()
}

/// The states of tasks: open ones first, as they matter to those who look.
const STATES: [(&str, &str); 7] = [
    ("leased", "leased"),
    ("parked", "waiting for a person"),
    ("ready", "ready"),
    ("waiting", "waiting"),
    ("dead", "dead"),
    ("done", "done"),
    ("cancelled", "cancelled"),
];
/// More tasks than fit into a reply.
const PAGE: usize = 50;

/// The number of tasks in each state.
fn counts(counts: &Value) -> String {
    let some = STATES.iter().filter_map(|(state, what)| {
        counts[*state].as_u64().filter(|n| *n > 0).map(|n| format!("{n} {what}"))
    });
    let some: Vec<String> = some.collect();
    if some.is_empty() { "empty".to_owned() } else { some.join(", ") }
}

/// A task: its state, agent and time, and the first line of its body.
fn task(cx: &Cx, row: &Value) -> String {
    let number = row["task"].as_u64().unwrap_or_default();
    let own = cx.member.tasks().into_iter().find(|task| task.number == number);
    let name = own.map_or(number.to_string(), |handle| handle.to_string());
    let at = |field: &str| row[field].as_u64().map(clock).unwrap_or_default();
    let how = match text(row, "state") {
        "leased" if own.is_some() => format!("leased to you since {}", at("held_since")),
        "leased" => format!("leased to {} since {}", word(text(row, "holder")), at("held_since")),
        "parked" => format!("waits for a person to answer: {}", short(text(row, "question"), 200)),
        "done" if row["done_by"].is_string() => {
            format!("done by {} at {}", word(text(row, "done_by")), at("at"))
        }
        "waiting" => format!("not ready yet, added at {}", at("pushed")),
        "ready" => format!("ready, added at {}", at("pushed")),
        ended => format!("{ended} since {}", at("at")),
    };
    let body = text_of(&row["body"]);
    let first = short(body.lines().next().unwrap_or_default(), 100);
    let whole =
        if first == body { String::new() } else { format!("; in full: why {{\"about\":\"{number}\"}}") };
    format!("task {name}: {how}{whole}\n{}", quoted("others", &first))
}
