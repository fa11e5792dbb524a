//! The answer of a hook, in the format of its client.
//!
//! | | refuse an edit | message for the model | continue instead of stopping | warning for a person |
//! |---|---|---|---|---|
//! | Claude Code, Codex | `permissionDecision: deny` | `additionalContext` | `decision: block` | `systemMessage` |
//! | VS Code, Copilot | the same | the same | the same | the same |
//! | Gemini CLI | `decision: deny` | `additionalContext` | `decision: deny` | `systemMessage` |
//! | Cursor | `permission: deny` | `additional_context` | `followup_message` | standard error |
//! | Antigravity | | `injectSteps` | `decision: continue` | standard error |
//! | OpenCode | exit 2, standard error | standard output | standard output | standard error |
//! | a shell | exit 1, standard error | standard output | standard output | standard error |
//!
//! VS Code reads these fields within `hookSpecificOutput`, and Copilot at the top level. Both run the same files, so the answer has both.
//! A refusal also exits with 2 and prints its text on standard error, for hooks that are called without the `exit 0` that `setup` writes.
//!
//! A hook never approves an edit: it prints nothing, so that the client's own permissions apply.

use crate::cli::agents::clients::Client;
use serde_json::{Value, json};
use std::io::Write;
use std::process::ExitCode;

/// The exit status for a refusal. All clients except Cursor then pass standard error to the model.
pub const BLOCK: u8 = 2;

/// Which hook was called.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HookKind {
    /// Before an edit.
    Edit,
    /// Before a commit.
    Commit,
    /// After a shell command.
    Shell,
    /// When the agent stops.
    Idle,
    /// While it is idle.
    Wake,
    /// When a turn begins.
    Turn,
}

/// The answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Answer {
    /// Nothing to report.
    Go,
    /// Continue, with a warning for a person.
    Warn(String),
    /// Refuse, with what to do instead.
    Refuse(String),
    /// A message for the model.
    Tell(String),
}

/// The output of the process.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Output {
    /// The exit status.
    pub exit: u8,
    /// Standard output.
    pub out: String,
    /// Standard error.
    pub err: String,
}

impl Output {
    /// Writes the output, and returns the exit status. A closed pipe is ignored.
    pub fn say(self) -> ExitCode {
        let line =
            |text: &str| if text.is_empty() { String::new() } else { format!("{}\n", text.trim_end()) };
        let _ = std::io::stdout().write_all(line(&self.out).as_bytes());
        let _ = std::io::stderr().write_all(line(&self.err).as_bytes());
        ExitCode::from(self.exit)
    }
}

impl Answer {
    /// The output for this client; `None` stands for a shell. `event` is the client's name for the event, which some formats contain.
    pub fn to(self, client: Option<Client>, kind: HookKind, event: Option<&str>) -> Output {
        match self {
            Answer::Go => Output::default(),
            Answer::Warn(text) => warn(client, text),
            Answer::Refuse(text) => refuse(client, text),
            Answer::Tell(text) if kind == HookKind::Idle => go_on(client, text),
            Answer::Tell(text) if kind == HookKind::Wake => match client {
                Some(Client::ClaudeCode) => Output { exit: BLOCK, out: text, ..Output::default() },
                _ => Output { out: text, ..Output::default() },
            },
            Answer::Tell(text) => tell(client, text, event),
        }
    }
}

fn out(value: &Value) -> Output {
    Output { out: value.to_string(), ..Output::default() }
}

fn warn(client: Option<Client>, text: String) -> Output {
    match client {
        Some(Client::ClaudeCode | Client::Codex | Client::Gemini | Client::VsCode) => {
            out(&json!({ "systemMessage": text }))
        }
        _ => Output { err: text, ..Output::default() },
    }
}

fn refuse(client: Option<Client>, text: String) -> Output {
    let decision = json!({ "permissionDecision": "deny", "permissionDecisionReason": text });
    let answer = match client {
        Some(Client::Cursor) => {
            return out(&json!({ "permission": "deny", "user_message": text, "agent_message": text }));
        }
        None => {
            return Output {
                exit: crate::cli::common::exit::Exit::Refused.code(),
                err: text,
                ..Output::default()
            };
        }
        Some(Client::ClaudeCode | Client::Codex) => within("PreToolUse", decision, false),
        Some(Client::VsCode) => within("PreToolUse", decision, true),
        Some(Client::Gemini) => out(&json!({ "decision": "deny", "reason": text })),
        Some(Client::OpenCode | Client::Antigravity) => Output::default(),
    };
    Output { exit: BLOCK, err: text, ..answer }
}

fn tell(client: Option<Client>, text: String, event: Option<&str>) -> Output {
    let context = json!({ "additionalContext": text });
    match client {
        Some(Client::ClaudeCode | Client::Codex) => within(event.unwrap_or("PostToolUse"), context, false),
        Some(Client::VsCode) => within(event.unwrap_or("PostToolUse"), context, true),
        Some(Client::Gemini) => within(event.unwrap_or("AfterTool"), context, false),
        Some(Client::Cursor) if event == Some("beforeSubmitPrompt") => {
            out(&json!({ "continue": true, "additional_context": text }))
        }
        Some(Client::Cursor) => out(&json!({ "additional_context": text })),
        // Any other field would end the turn with an error.
        Some(Client::Antigravity) => out(&json!({ "injectSteps": [{ "ephemeralMessage": text }] })),
        _ => Output { out: text, ..Output::default() },
    }
}

fn go_on(client: Option<Client>, text: String) -> Output {
    let block = json!({ "decision": "block", "reason": text });
    match client {
        Some(Client::ClaudeCode | Client::Codex) => out(&block),
        Some(Client::VsCode) => within("Stop", block, true),
        Some(Client::Gemini) => out(&json!({ "decision": "deny", "reason": text })),
        Some(Client::Cursor) => out(&json!({ "followup_message": text })),
        Some(Client::Antigravity) => out(&json!({ "decision": "continue", "reason": text })),
        _ => Output { out: text, ..Output::default() },
    }
}

/// The fields within `hookSpecificOutput`, and also at the top level if Copilot may be the reader.
fn within(event: &str, fields: Value, top_level: bool) -> Output {
    let mut answer = if top_level { fields.clone() } else { json!({}) };
    answer["hookSpecificOutput"] = fields;
    answer["hookSpecificOutput"]["hookEventName"] = event.into();
    out(&answer)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_answer_approves_anything() {
        for client in Client::all().map(Some).into_iter().chain([None]) {
            for kind in [HookKind::Edit, HookKind::Commit, HookKind::Shell, HookKind::Idle] {
                assert_eq!(Answer::Go.to(client, kind, None), Output::default());
                let warned = Answer::Warn("w".into()).to(client, kind, None);
                assert_eq!(warned.exit, 0);
                assert!(!warned.out.contains("allow") && !warned.out.contains("approve"), "{warned:?}");
            }
        }
    }

    #[test]
    fn a_refusal_blocks_and_has_its_text_for_every_client() {
        for client in Client::all().map(Some).into_iter().chain([None]) {
            let said = Answer::Refuse("no `x`".into()).to(client, HookKind::Edit, None);
            assert!(said.exit != 0 || said.out.contains("\"deny\""), "{client:?}: {said:?}");
            assert!(format!("{}{}", said.out, said.err).contains("no `x`"), "{client:?}: {said:?}");
        }
    }
}
