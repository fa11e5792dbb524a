//! `synod hook wake` wakes an idle session when something waits for its agent; `synod hook turn` begins a turn with what waits.
//!
//! | client | waits in | is woken by |
//! |---|---|---|
//! | Claude Code | the hook, which it runs in the background (`asyncRewake`) | exit status 2 |
//! | Codex | a process that the hook leaves behind | `codex queue`, unless the chat is in its daemon |
//! | OpenCode | the hook, which the plugin runs in the background | the plugin |
//! | Copilot CLI | the hook, which the extension runs without `--client` | the extension |
//!
//! One process waits for each agent. It ends when a turn begins, when a newer one waits, or when the client's `synod mcp` has ended.

use super::answer::Answer;
use super::context::Context;
use super::event::Event;
use super::memory::Memory;
use crate::cli::agents::clients::{Client, is_codex_daemon};
use crate::cli::agents::pending;
use crate::cli::agents::pending::{Item, Pending};
use crate::cli::show::time;
use std::os::unix::process::CommandExt;
use std::process::{Command, Stdio};
use std::time::Duration;
use synod_client::verbs::lock::Waits;
use synod_client::{Space, seat};

/// The time between two looks. The first comes after it, so that `synod hook idle` has reported its part.
const TICK: Duration = Duration::from_secs(1);
/// A session is woken at most this often in an hour, so that two agents cannot keep each other running.
const WAKES_MAX: usize = 30;

/// A turn that begins this soon after a wake has the text of that wake already.
const WOKEN_MS: u64 = 15_000;

/// The agent, unless `synod keep` has started it: that has told it what waits, and wakes it again.
fn agent(context: &Context) -> Option<&str> {
    context.me().agent.as_deref().filter(|_| !pending::is_turn())
}

/// Reports what waits for the agent itself, without the tasks that any agent may take.
pub async fn turn(context: &Context) -> Option<Answer> {
    let agent = agent(context)?;
    let mut memory = Memory::open(context);
    memory.become_waiter();
    let pending = Pending::of(&context.space().ok()?, agent, &[]).await.ok()?;
    let was_woken = memory.wakes.last().is_some_and(|at| at + WOKEN_MS > time::now());
    let is_untold = |item: &Item| item.wakes() && (!was_woken || memory.is_news(item));
    let mut items = pending.items;
    items.retain(is_untold);
    (!items.is_empty() && pending.stop.is_none())
        .then(|| Answer::Tell(format!("synod: {}", pending::prompt(&items))))
}

/// Waits in the way of the client. `thread` is the chat of Codex, in the process that its hook has left behind.
pub async fn wake(context: &Context, event: &Event, thread: Option<&str>) -> Option<Answer> {
    let agent = agent(context)?;
    let detached = |command: &mut Command| {
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).process_group(0).spawn().ok()
    };
    match (thread, event.client) {
        (Some(thread), _) => {
            let text = wait(context, agent).await?;
            detached(Command::new("codex").args(["queue", "--thread", thread, "--message", &text]))?;
        }
        // Its window may have been closed, and the chat would work unseen.
        (_, Some(Client::Codex)) if seat::ancestors().into_iter().take(3).any(is_codex_daemon) => {}
        (_, Some(Client::Codex)) => {
            let mut waiter = Command::new(std::env::current_exe().ok()?);
            waiter.args([
                "hook",
                "wake",
                "--as",
                agent,
                "--space",
                context.space_name(),
                "--thread",
                event.session.as_ref()?,
            ]);
            detached(waiter.current_dir(&context.root))?;
        }
        (_, Some(Client::ClaudeCode)) if !is_attended(event) => {}
        (_, Some(Client::ClaudeCode | Client::OpenCode) | None) => {
            return wait(context, agent).await.map(Answer::Tell);
        }
        _ => {}
    }
    None
}

/// Whether this is an interactive session of Claude Code. `claude -p`, and other clients that run its hooks, would wait for the hook to end.
fn is_attended(event: &Event) -> bool {
    let var = |name: &str| std::env::var(format!("CLAUDE_CODE_{name}")).unwrap_or_default();
    event.session == Some(var("SESSION_ID"))
        && var("SESSION_ATTENDED") != "0"
        && !var("ENTRYPOINT").starts_with("sdk")
}

/// Waits for something that was not reported before, and returns the text about it.
async fn wait(context: &Context, agent: &str) -> Option<String> {
    let space = context.space().ok()?;
    let wanted = wanted_lock(&space, agent).await.unwrap_or_default();
    Memory::open(context).become_waiter();
    loop {
        tokio::time::sleep(TICK).await;
        let mut memory = Memory::open(context);
        let is_open =
            seat::all(&context.data()).iter().any(|seat| seat.agent == agent && seat.space == space.name());
        if !is_open || !memory.is_waiter() {
            return None;
        }
        let Ok(Pending { mut items, stop: None, .. }) = Pending::of(&space, agent, &["work".into()]).await
        else {
            continue;
        };
        items.retain(|item| item.wakes() && memory.is_news(item));
        if !wanted.is_empty() && wanted_lock(&space, agent).await.is_some_and(|names| names != wanted) {
            items.push(Item::lock(&wanted));
        }
        memory.wakes.retain(|at| at + 3_600_000 > time::now());
        if !items.is_empty() && memory.wakes.len() < WAKES_MAX {
            memory.wakes.push(time::now());
            memory.keep();
            return Some(format!(
                "synod: {}Take tasks only if you are here to process tasks.",
                pending::prompt(&items)
            ));
        }
    }
}

/// The names of the lock that the agent waits for, if any; `None` if the node does not answer.
async fn wanted_lock(space: &Space, agent: &str) -> Option<Vec<String>> {
    let waits = space.send(&Waits { agent: Some(agent.into()), ..Waits::default() }).await.ok()?.waits;
    Some(waits.into_iter().next().map(|wait| wait.names).unwrap_or_default())
}
