//! Tasks for what cannot land: for the owner of a branch, and for any agent if the owner is gone or the target is broken.

use super::rounds::Branch;
use super::settings::Settings;
use crate::cli::agents::worktree::Ran;
use crate::cli::common::exit::Failure;
use crate::cli::common::json::typed;
use crate::cli::common::pages::list;
use crate::cli::show::{self, time};
use serde_json::{Value, json};
use synod_client::verbs::agent::Show;
use synod_client::verbs::queue::{Cancel, Push, QueuesQueue, ShowReply};
use synod_client::{About, Agent, Error};
use synod_core::machines::space::OWN_QUEUE;

/// These tasks come before new work, which would make conflicts worse.
const PRIORITY: u8 = 200;
/// Marks the tasks of returned branches among others in an agent's own queue.
const UNIQUE: &str = "land:";
/// How much of a diff is quoted in a task, in bytes.
const QUOTE_MAX: usize = 800;

/// Why a branch did not land.
pub struct Problem {
    /// `conflict` or `failed`.
    outcome: &'static str,
    /// What follows the name of the branch in a sentence.
    what: String,
    /// The part of `log` that most likely shows the cause.
    pub output: String,
    log: Vec<u8>,
}

impl Problem {
    pub fn conflict(target: &str, files: &[String], diff: String) -> Problem {
        let what = format!("conflicts with `{target}` in {}", show::some(files, 10, ", "));
        Problem {
            outcome: "conflict",
            what,
            output: show::within(&diff, QUOTE_MAX).to_owned(),
            log: diff.into(),
        }
    }

    pub fn revives(target: &str, commits: &[String]) -> Problem {
        let what =
            format!("would bring back {}, which `{target}` no longer has", show::some(commits, 5, ", "));
        Problem { outcome: "conflict", what, output: String::new(), log: commits.join("\n").into() }
    }

    /// `None` if the tests have passed.
    pub fn of(ran: &Ran) -> Option<Problem> {
        let what = format!("fails the tests ({})", ran.failure.as_ref()?);
        Some(Problem { outcome: "failed", what, output: ran.tail(), log: ran.log() })
    }
}

/// How the owner gets the changes of the target.
pub struct Update<'u> {
    /// What it has to merge.
    pub merge: &'u str,
    /// The commit after which it has to rebase instead, because a merge would bring back commits that were taken off the target.
    pub fork: Option<&'u str>,
}

/// Stores a log as an artefact and returns the reference to it. Landing continues if that is refused.
pub async fn store(agent: &Agent, log: Vec<u8>) -> Option<String> {
    let about = About { media_type: Some("text/plain".into()), name: Some("land.log".into()), keep_ms: None };
    agent.blob().put_bytes(log, &about).await.ok().map(|stored| stored.mention())
}

/// Ends the task of a branch, and continues it in a new one for its owner. Returns a sentence about it.
pub async fn to_owner(
    agent: &Agent,
    branch: &Branch,
    problem: Problem,
    Update { merge, fork }: Update<'_>,
    Settings { target, .. }: &Settings,
) -> Result<String, Error> {
    let Branch { task, fence, name, commit, owner, continues, .. } = branch;
    let Problem { outcome, what, output, log } = problem;
    let (queue, log) = (format!("{OWN_QUEUE}{owner}"), store(agent, log).await);
    let update = fork.map_or(format!("merge {merge}"), |fork| format!("rebase --onto {target} {fork}"));
    // The Gemini CLI refuses to run a test command that a task has quoted.
    let steps = format!(
        "`{name}` did not land: it {what}. Lock its files. In your worktree, run `git switch -C fix-{task} {commit}` and `git {update}`, resolve conflicts, make the tests pass (git's setting synod.test has their command), commit, and land again."
    );
    let body = json!({
        "title": format!("`{name}` {what}"), "advice": steps, "merge": merge, "branch": name, "commit": commit,
        "owner": owner, "outcome": outcome, "output": output, "log": log, "continues": continues,
    });
    let push = Push { parent: Some(*task), ..urgent(&queue, body, Some(format!("{UNIQUE}{commit}"))) };
    let summary = format!("`{name}` {what}; it is back as a task in `{queue}`");
    let returned = agent.send(&push).await?.task;
    let result = json!({"outcome": outcome, "summary": summary, "output": output, "log": log, "advice": steps, "returned": returned});
    let continued = json!({"task": task, "fence": fence, "continuation": returned});
    agent.txn().add("queue.continue", continued).finish(*task, *fence, result).send().await?;
    Ok(summary)
}

/// Cancels the unclaimed tasks of a queue that the landing of the task `by` has made obsolete. If that fails, an agent finds its task done already.
pub async fn withdraw(agent: &Agent, queue: &str, by: u64, is_obsolete: impl AsyncFn(&Value) -> bool) {
    for task in returned(agent, queue).await.unwrap_or_default() {
        if is_obsolete(&task.body).await {
            let _ = agent.send(&replace(task.task, by, "a later commit has landed")).await;
        }
    }
}

/// Asks any agent to repair a target that fails its tests, once for each of its commits.
pub async fn broken_target(agent: &Agent, problem: Problem, Settings { target, base, queue, .. }: &Settings) {
    let body = json!({
        "title": format!("`{target}` {}", problem.what),
        "advice": format!("`{target}` fails the tests, so other branches cannot land. Make them pass on it (git's setting synod.test has their command), commit, and land. If they only lack ignored files, such as .env or node_modules, ask a person to set synod.prepare instead."),
        "commit": base, "outcome": "broken", "output": problem.output, "log": store(agent, problem.log).await,
    });
    let push = urgent(queue, body, Some(format!("{UNIQUE}{target}")));
    let _ = agent.with_key(&format!("{UNIQUE}{base}")).send(&push).await;
}

/// Moves returned branches whose owners are gone to the queue of all agents. Returns a sentence about each.
pub async fn pass_on(agent: &Agent, settings: &Settings) -> Result<Vec<String>, Failure> {
    let is_old = |at: u64| at + settings.gone_after.as_millis() as u64 <= time::now();
    let mut moved = Vec::new();
    let queues = list(agent, "queue", "queues", "queues", json!({"prefix": OWN_QUEUE}), None).await?;
    for QueuesQueue { queue, .. } in
        typed::<Vec<QueuesQueue>>(queues)?.iter().filter(|row| row.counts.ready > 0)
    {
        let owner = &queue[OWN_QUEUE.len()..];
        match agent.send(&Show { agent: owner.into() }).await {
            Ok(shown) if shown.state == "here" || !is_old(shown.last) => continue,
            Err(error @ Error::Fault(_)) => return Err(error.into()),
            _ => {}
        }
        for task in returned(agent, queue).await?.into_iter().filter(|task| is_old(task.pushed)) {
            let (number, to) = (task.task, &settings.queue);
            let reason = format!("`{owner}` is gone, so task {number} moved to `{to}`");
            let next = agent.send(&urgent(to, task.body.value, task.unique)).await?.task;
            agent.send(&replace(number, next, &reason)).await?;
            moved.push(reason);
        }
    }
    Ok(moved)
}

/// The unclaimed tasks about returned branches in a queue.
async fn returned(agent: &Agent, queue: &str) -> Result<Vec<ShowReply>, Failure> {
    let ready = json!({"queue": queue, "state": "ready"});
    let mut tasks: Vec<ShowReply> = typed(list(agent, "queue", "list", "tasks", ready, None).await?)?;
    tasks.retain(|task| task.unique.as_ref().is_some_and(|unique| unique.starts_with(UNIQUE)));
    Ok(tasks)
}

/// Pushes a task that comes before new work.
fn urgent(queue: &str, body: Value, unique: Option<String>) -> Push {
    Push { queue: queue.into(), body: Some(body), priority: Some(PRIORITY), unique, ..Push::default() }
}

/// Cancels a task in favour of another one.
fn replace(task: u64, by: u64, reason: &str) -> Cancel {
    Cancel { tasks: vec![task], reason: Some(reason.into()), replaced_by: Some(by), ..Default::default() }
}
