//! One run of an agent's command.

use super::plan::Plan;
use crate::cli::group::{FileLock, Group};
use crate::cli::pending::{self, Item};
use crate::cli::process::stop_requested;
use crate::cli::show::{self, time};
use crate::cli::worktree::Git;
use serde_json::Value;
use std::process::Stdio;
use std::time::Duration;
use synod_node::task::spawn;
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::process::Command;
use tokio::sync::{Mutex, watch};

/// How long a command may take to end after SIGTERM.
const GRACE: Duration = Duration::from_secs(10);
/// Longer lines of output are broken, in bytes.
const LINE_MAX: u64 = 64 << 10;

/// Git fails if it meets a worktree that is being created.
static PREPARING: Mutex<()> = Mutex::const_new(());

/// Runs the command to its end; an error says why it failed.
pub async fn run(
    plan: &Plan,
    slot: usize,
    items: &[Item],
    env: Vec<(&'static str, String)>,
    lock: &FileLock,
    mut stop: watch::Receiver<bool>,
) -> Result<(), String> {
    let label = if slot == 0 { plan.name.clone() } else { format!("{}.{}", plan.name, slot + 1) };
    let (mut folder, mut advice) = (plan.folder.clone(), String::new());
    if plan.worktree {
        let _alone = PREPARING.lock().await;
        let git = Git { lock: Some(lock.clone()), ..Git::of(&folder).map_err(|failure| failure.text)? };
        let (root, state) = git.for_agent(&label).await.map_err(|failure| failure.text)?;
        folder = root.join(folder.strip_prefix(&git.dir).unwrap_or("".as_ref()));
        advice = state;
        if git.setting(synod_client::land::TEST).await.is_some() {
            advice.push_str("If a task changes files, commit them and call land {} before done.\n");
        }
    }
    let (prompt, program) = (prompt(plan, items, &advice), &plan.command[0]);
    let mut command =
        Command::new(if program.contains('/') { plan.folder.join(program) } else { program.into() });
    command
        .args(&plan.command[1..])
        .current_dir(&folder)
        .envs(env)
        .env("PWD", &folder)
        .env("SYNOD_PROMPT", &prompt);
    command.env(pending::VARIABLE, Value::from_iter(items.iter().map(Item::json)).to_string());
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut group =
        Group::spawn(&mut command, lock).map_err(|error| format!("cannot run `{program}`: {error}"))?;
    if let Some(mut stdin) = group.program.stdin.take() {
        spawn(async move { drop(stdin.write_all(prompt.as_bytes()).await) });
    }
    spawn(print(label.clone(), group.program.stdout.take()));
    spawn(print(label, group.program.stderr.take()));
    let timeout = plan.timeout.unwrap_or(Duration::MAX);
    let why = tokio::select! {
        status = group.program.wait() => {
            let status = status.map_err(|error| error.to_string())?;
            return if status.success() { Ok(()) } else { Err(status.to_string()) };
        }
        () = tokio::time::sleep(timeout) => format!("timeout of {}", time::span(timeout.as_millis() as u64)),
        () = stop_requested(&mut stop) => "interrupted".to_owned(),
    };
    group.end(GRACE).await;
    Err(why)
}

fn prompt(plan: &Plan, items: &[Item], advice: &str) -> String {
    // Some clients do not pass $SYNOD_AGENT on to their MCP servers.
    let mut text = format!(
        "{}\n\nYou are the agent `{}`: first call join with this name.\n",
        plan.prompt.trim(),
        plan.name
    );
    if !items.is_empty() {
        text.push_str(&pending::prompt(items));
    }
    text.push_str(advice);
    if !plan.restart {
        text.push_str("Take at most one task, and wait for the locks and replies that it needs. After that, end your turn; you are started again when more comes.\n");
    }
    text.trim_start().to_owned()
}

/// Prints the output of a turn on standard error, with the agent's name before each line.
async fn print(label: String, output: Option<impl AsyncRead + Unpin>) {
    let Some(mut output) = output.map(BufReader::new) else { return };
    let mut line = Vec::new();
    while let Ok(1..) = (&mut output).take(LINE_MAX).read_until(b'\n', &mut line).await {
        show::note(show::harmless(&format!("{label} | {}", String::from_utf8_lossy(&line).trim_end())));
        line.clear();
    }
}
