//! Notifies a person of each question: on the desktop, or with a program.
//!
//! Text from agents reaches the program in its environment and on standard input, never in its arguments, so that no shell interprets it.
//! Control characters are escaped, except line breaks on standard input.

use super::questions::Question;
use crate::cli::common::exit::Failure;
use crate::cli::common::process::find;
use crate::cli::show;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;
use tokio::io::AsyncWriteExt;
use tokio::process::Command;

/// A notification that takes longer is abandoned, so that the next one can follow.
const TIME: Duration = Duration::from_secs(30);
/// The size of an environment is limited; a longer question is cut there, and complete on standard input.
const ENV_MAX: usize = 4_000;

/// How to notify.
#[derive(Clone, Debug)]
pub enum Notify {
    /// A command line for `sh`.
    Shell(String),
    /// `notify-send`, of freedesktop.
    Send(PathBuf),
    /// `osascript`, of macOS.
    Script(PathBuf),
}

impl Notify {
    /// Uses this command line; if it is empty, the notifier of the desktop.
    pub fn new(cmd: &str) -> Result<Notify, Failure> {
        if !cmd.trim().is_empty() {
            return Ok(Notify::Shell(cmd.to_owned()));
        }
        let found = find("notify-send").map(Notify::Send).or_else(|| find("osascript").map(Notify::Script));
        found.ok_or_else(|| {
            Failure::usage("found neither notify-send nor osascript; give a command with --notify CMD")
        })
    }

    /// Notifies and waits for the program's end. A failure is printed on standard error, and the question stays open.
    pub async fn tell(&self, question: &Question) {
        let outcome = tokio::time::timeout(TIME, self.run(question)).await;
        let said = match outcome {
            Ok(Ok(status)) if status.success() => return,
            Ok(Ok(status)) => status.to_string(),
            Ok(Err(error)) => error.to_string(),
            Err(_) => format!("it took longer than {} s", TIME.as_secs()),
        };
        show::note(format!("synod: the notification for {} failed: {said}", question.id));
    }

    async fn run(&self, question: &Question) -> std::io::Result<std::process::ExitStatus> {
        let title = format!("{} asks ({})", question.asker(), question.id);
        let text = question.lines().join(" ");
        let (program, words) = match self {
            Notify::Shell(cmd) => (Path::new("sh"), vec!["-c", cmd]),
            Notify::Send(path) => (&**path, vec!["--app-name=synod", "--", &title, &text]),
            Notify::Script(path) => (
                &**path,
                vec![
                    "-e",
                    "on run words",
                    "-e",
                    "display notification (item 2 of words) with title (item 1 of words)",
                    "-e",
                    "end run",
                    &title,
                    &text,
                ],
            ),
        };
        let number = if question.mail { "SYNOD_MESSAGE" } else { "SYNOD_TASK" };
        let mut child = Command::new(program)
            .args(words)
            .env_remove("SYNOD_TASK")
            .env_remove("SYNOD_MESSAGE")
            .env(number, question.id.to_string())
            .env(
                "SYNOD_QUESTION_ID",
                question.attached.question_id.map(|id| id.to_string()).unwrap_or_default(),
            )
            .env("SYNOD_FROM", question.from.as_deref().map(show::harmless).unwrap_or_default())
            .env("SYNOD_QUESTION", show::cut(&text, ENV_MAX))
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .kill_on_drop(true)
            .spawn()?;
        if let Some(mut stdin) = child.stdin.take() {
            let mut body = question.text.lines().map(show::harmless).collect::<Vec<_>>().join("\n");
            for (mark, option) in question.marked() {
                body.push_str(&format!("\n{mark} {option}"));
            }
            body.push('\n');
            // A program need not read its input.
            let _ = stdin.write_all(body.as_bytes()).await;
        }
        child.wait().await
    }
}
