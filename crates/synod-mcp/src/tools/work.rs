//! `add_work`, `board`: add tasks and list queues. Enabled by `--tools work`.

use super::{Cx, Group, READ_ONLY, Tool, why};
use crate::args::Args;
use crate::error::ToolError;
use crate::member::typed;
use crate::quote::{clock, quoted, rest, rows, short, text_of, word};
use crate::reply::{Reply, Rows};
use crate::resources;
use serde_json::{Value, json};
use synod_client::percent::encode;
use synod_client::verbs::pipeline::Pipelines;
use synod_client::verbs::queue::{ListReply, PushReply, QueuesReply, ShowReply, Stats, StatsReply};

pub(super) const TOOLS: [Tool; 2] = [
    Tool {
        name: "add_work",
        about: "Add a task to a queue. after: tasks that must be done first. unique: while a task with this value is open, adding it again returns that task. priority: highest first, up to 255. subtask: part of the task you hold, cancelled if that ends first; wait for subtasks gives that task up until they end.",
        verbs: &["queue.push"],
        takes: "body* queue after unique priority capability subtask:flag !key",
        returns: "task*:text state* existing",
        render: |outcome, _| {
            let (PushReply { task, state, existing, .. }, queue) = (outcome.read(), outcome.sent("queue"));
            let was = if existing { "already exists" } else { "was added" };
            if outcome.args.given("subtask") == true {
                let wait = super::subtasks::WAIT;
                return outcome
                    .reply(format!("subtask {task} {was} in `{queue}`; after the last one, call {wait}, which gives your task up until they have ended"));
            }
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
    let QueuesReply { queues, .. } = typed(board.shows.clone())?;
    Ok(Reply::fit(|room| {
        let page = Rows::that_fit(queues.iter().zip(found), room, |(queue, row), _| {
            (row.clone(), format!("queue {}: {}", word(&queue.queue), counts(&queue.counts)))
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

/// The tasks of a queue, in the order of [`states`].
async fn tasks(cx: &Cx, args: &Args, queue: &str) -> Result<Reply, ToolError> {
    let stats = cx.query(Stats { queue: queue.into() }).await?;
    let (only, after) = (args.text("state"), args.number("after"));
    let wanted = states(&stats).map(|(state, ..)| state);
    let wanted: Vec<&str> =
        wanted.filter(|state| only.as_deref().is_none_or(|only| only == *state)).collect();
    let mut found = Vec::new();
    for state in &wanted {
        if found.len() < PAGE {
            let asked = json!({"queue": queue, "state": state, "after": after, "limit": PAGE});
            let listed = cx.ask("queue", "list", asked).await?;
            let ListReply { tasks, .. } = typed(listed.clone())?;
            found.extend(tasks.into_iter().zip(rows(&listed, "tasks").iter().map(resources::compact)));
        }
    }
    Ok(Reply::fit(|room| {
        let page = Rows::that_fit(&found, room, |(shown, row), _| (row.clone(), task(cx, shown, row)));
        let fitted = &found[..page.values.len()];
        let head = format!("queue {}: {}", word(queue), counts(&stats));
        let last = fitted.last().filter(|_| fitted.len() < found.len() || found.len() >= PAGE);
        let more = last.map(|(last, _)| {
            let (state, after) = (&last.state, last.task);
            let call = json!({"queue": queue, "state": state, "after": after});
            (
                format!("synod://queue/{}?state={state}&after={after}", encode(queue)),
                format!("more: call board {call}"),
            )
        });
        let (uri, call) = more.unzip();
        let is_shown = |state: &&&str| fitted.iter().any(|(shown, _)| shown.state == **state);
        let next = wanted.iter().find(|state| !is_shown(state));
        let next = next.map(|state| format!("then: call board {}", json!({"queue": queue, "state": state})));
        let lines = [page.below(head)].into_iter().chain(call).chain(next).collect::<Vec<_>>();
        Reply::new(lines.join("\n")).with("board", json!({"tasks": page.values})).maybe("more", uri)
    }))
}

/// Pipelines with the state of their stages.
async fn pipelines(cx: &Cx) -> Result<Vec<String>, ToolError> {
    let listed = cx.query(Pipelines { limit: Some(20), ..Default::default() }).await.unwrap_or_default();
    let mut lines = Vec::new();
    for row in listed.pipelines {
        let name = &row.pipeline;
        let stages = why::because(cx, &format!("pipeline:{name}")).await?;
        lines.push(format!("pipeline {}: {}", word(name), short(&stages.join("; "), 300)));
    }
    Ok(lines)
}

/// The states that have tasks, each with its words and count. Open ones come first, as they matter to those who look.
fn states(stats: &StatsReply) -> impl Iterator<Item = (&'static str, &'static str, u64)> {
    let all = [
        ("leased", "leased", stats.leased),
        ("parked", "waiting for a person", stats.parked),
        ("ready", "ready", stats.ready),
        ("waiting", "waiting", stats.waiting),
        ("dead", "dead", stats.dead),
        ("done", "done", stats.done),
        ("cancelled", "cancelled", stats.cancelled),
    ];
    all.into_iter().filter(|(.., count)| *count > 0)
}

/// More tasks than fit into a reply.
const PAGE: usize = 50;

/// The number of tasks in each state.
fn counts(stats: &StatsReply) -> String {
    let some: Vec<String> = states(stats).map(|(_, what, n)| format!("{n} {what}")).collect();
    if some.is_empty() { "empty".to_owned() } else { some.join(", ") }
}

/// A task: its state, agent and time, and the first line of its body, which is taken from the shortened `row`.
fn task(cx: &Cx, shown: &ShowReply, row: &Value) -> String {
    let number = shown.task;
    let own = cx.member.tasks().into_iter().find(|task| task.number == number);
    let name = own.map_or(number.to_string(), |handle| handle.to_string());
    let at = |ms: u64| if ms == 0 { String::new() } else { clock(ms) };
    let since = at(shown.held_since.unwrap_or(0));
    let how = match (&*shown.state, &shown.done_by) {
        ("leased", _) if own.is_some() => format!("leased to you since {since}"),
        ("leased", _) => {
            format!("leased to {} since {since}", word(shown.holder.as_deref().unwrap_or_default()))
        }
        ("parked", _) => format!(
            "waits for a person to answer{}: {}",
            row["question_id"]
                .as_u64()
                .map_or(String::new(), |id| format!(" (`synod answer {number} ANSWER --question {id}`)")),
            short(shown.question.as_deref().unwrap_or_default(), 200)
        ),
        ("done", Some(by)) => format!("done by {} at {}", word(by), at(shown.at)),
        ("waiting", _) => format!("not ready yet, added at {}", at(shown.pushed)),
        ("ready", _) => format!("ready, added at {}", at(shown.pushed)),
        (ended, _) => format!("{ended} since {}", at(shown.at)),
    };
    let body = text_of(&row["body"]);
    let first = short(body.lines().next().unwrap_or_default(), 100);
    let whole =
        if first == body { String::new() } else { format!("; in full: why {{\"about\":\"{number}\"}}") };
    format!("task {name}: {how}{whole}\n{}", quoted("others", &first))
}
