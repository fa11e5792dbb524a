//! `synod hook`: called by coding agents and by git to enforce locks and to report mail.
//!
//! ```text
//!   client ── edit ─▶ pre-edit ──┐                                        ┌─ no output: continue
//!          ── tool is done ─▶ post-shell ─┤── find the agent ── one query ─┤─ a refusal: holder, expiry, what to do instead
//!          ── stop ─▶ idle ──────┤   (session file)    (node)              └─ a message for the model
//!   git    ── commit ─▶ pre-commit ┘
//! ```
//!
//! Locks are advisory, so these hooks check them for every agent: before an edit in the editor, and before a commit in git.
//! Their messages are written for a model that has to decide what to do next, and name the next call.
//!
//! **They fail open.** If the node cannot be reached, edits are allowed with a warning, because a missing lock server must not stop a person's work. With `--strict` they are refused, also if the hook itself fails.
//! Without `--strict`, a hook with wrong arguments warns too: it exits with 1, which clients read as an error of the hook and not as a refusal.
//!
//! **They are fast.** Except for `wake`, which runs in the background, each sends one query, waits 250ms for a node that is away, and starts git only if it needs it.
//!
//! **They answer once.** Cursor, VS Code and Copilot also run the hooks in Claude Code's file. The answer has the caller's format, and is empty if the caller has a hook of its own.
//!
//! **They change nothing**, neither locks nor files nor mail. A small file next to the session files records what was reported, so that it is reported once.
//!
//! Modules: [`event`] the client's input · [`patch`] the paths in a patch · [`context`] repository, space and agent · [`locks`] locks on the paths · [`messages`] messages · [`answer`] the client's output format · [`memory`] what was reported before · [`git`] staged and changed files · [`idle`] mail and work · [`wake`] idle sessions and new turns.

mod answer;
mod context;
mod event;
mod git;
mod idle;
mod locks;
mod memory;
mod messages;
mod patch;
mod wake;

use self::answer::{Answer, BLOCK, HookKind, Output};
use self::context::Context;
use self::event::Event;
use self::memory::Memory;
use super::clients::Client;
use super::setup;
use crate::cli::common::args::{Typed, flag, option};
use crate::cli::common::exit::Failure;
use crate::cli::common::input;
use crate::cli::common::runtime::quick;
use clap::builder::PossibleValuesParser;
use clap::{Arg, ArgMatches, Command};
use std::io::IsTerminal;
use std::path::PathBuf;
use std::process::ExitCode;

/// The exit status for an error of the hook: clients continue, git does not.
pub const HOOK_ERROR: u8 = 1;

/// Defines the command.
pub fn command() -> Command {
    let client = || {
        option("client", "CLIENT", "Client that calls the hook; default: recognised by its input")
            .value_parser(PossibleValuesParser::new(Client::names()))
    };
    let strict = || {
        flag(
            "strict",
            "Refuse if the node or git cannot be queried, or the input is invalid; default: warn and allow",
        )
    };
    let require = |about: &'static str| flag("require-lock", about);
    Command::new("hook")
        .about("Check locks and report pending work; called by coding agents and git")
        .subcommand_required(true)
        .arg_required_else_help(true)
        .subcommand(
            Command::new("pre-edit")
                .about("Refuse to edit files that another agent has locked")
                .arg(Arg::new("paths").value_name("PATH").num_args(0..).help("Files to edit; default: read from the client's event on standard input"))
                .arg(client())
                .arg(require("Also refuse to edit files that the agent has not locked"))
                .arg(strict())
                .after_help("For a refusal, it prints the reason on standard error and exits with 2, or with 1 if the files were given as arguments.\n\nExample: synod hook pre-edit src/auth/login.rs"),
        )
        .subcommand(
            Command::new("pre-commit")
                .about("Refuse to commit files that another agent has locked")
                .arg(require("Also refuse to commit files that the agent has not locked"))
                .arg(strict())
                .after_help("Checks staged files, including deletions and both names of a renamed file. Files that a merge takes over unchanged are not checked.\n\nExample, in .git/hooks/pre-commit: exec synod hook pre-commit"),
        )
        .subcommand(
            Command::new("post-shell")
                .about("Report files that a command or another tool changed although another agent has locked them")
                .arg(client())
                .arg(require("Also report changed files that the agent has not locked"))
                .after_help("Reports each change once, and does not undo it."),
        )
        .subcommand(
            Command::new("idle")
                .about("Report new mail and ready tasks to an agent that stops")
                .arg(client())
                .arg(flag("keep-going", "Report new mail even if the agent is running only because of this hook"))
                .after_help("Reports each message and task once, and leaves them in the inbox and the queue."),
        )
        .subcommand(
            Command::new("wake")
                .about("Wait until mail or work arrives for an idle agent, and wake its session")
                .arg(client())
                .arg(option("thread", "ID", "Wake this chat of Codex with `codex queue`; default: print the pending work")),
        )
        .subcommand(Command::new("turn").about("Report pending work to an agent that begins a turn").arg(client()))
}

/// Runs a hook. An error is a refusal only with `--strict`.
pub fn main(matches: &ArgMatches) -> ExitCode {
    run(matches).unwrap_or_else(|failure| failed(matches, &failure)).say()
}

fn failed(matches: &ArgMatches, failure: &Failure) -> Output {
    let commit = matches.subcommand_name() == Some("pre-commit");
    let own = matches.subcommand().map(|(_, own)| own);
    let client = own.and_then(asked_for);
    if own.is_some_and(|own| own.is("strict")) {
        let text = format!("synod: the hook failed; refused because of --strict: {}", failure.text);
        return match client {
            Some(_) => Answer::Refuse(text).to(client, HookKind::Edit, None),
            None => Output { exit: if commit { 1 } else { BLOCK }, err: text, ..Output::default() },
        };
    }
    let text = format!("synod: the hook failed and did not check locks: {}", failure.text);
    Output {
        // Git reads every status but 0 as a refusal.
        exit: if commit { 0 } else { HOOK_ERROR },
        err: text.clone(),
        ..Answer::Warn(text).to(client, HookKind::Edit, None)
    }
}

/// The client that the command line names.
fn asked_for(matches: &ArgMatches) -> Option<Client> {
    matches.word("client").and_then(Client::named)
}

fn run(matches: &ArgMatches) -> Result<Output, Failure> {
    let Some((name, matches)) = matches.subcommand() else {
        return Err(Failure::usage("no hook given; see: synod help hook"));
    };
    let client = asked_for(matches);
    let kind = match name {
        "pre-edit" => HookKind::Edit,
        "pre-commit" => HookKind::Commit,
        "post-shell" => HookKind::Shell,
        "wake" => HookKind::Wake,
        "turn" => HookKind::Turn,
        _ => HookKind::Idle,
    };
    let paths: Vec<PathBuf> = matches.words("paths").into_iter().map(PathBuf::from).collect();
    // The standard input of git's hook may be anything, and arguments already name the files.
    let event = match kind == HookKind::Commit || !paths.is_empty() {
        true => None,
        false => read_event(client)?,
    };
    let context = Context::new(matches, event.as_ref())?;
    let asks = event.as_ref().map_or(client, |event| event.client);
    if let (Some(asks), Some(owner)) = (asks, client)
        && asks != owner
        && setup::has_own_hook(asks, &context.root, name)
    {
        return Ok(Output::default());
    }
    let event_name = event.as_ref().and_then(|event| event.name.clone());
    let answer = quick(async {
        Ok(match kind {
            HookKind::Edit => edits(&context, &event.map_or(paths, |event| event.edits())).await,
            HookKind::Commit => edit(&context, &git::staged(&context.here)?, true).await,
            HookKind::Shell => shell(&context, event.is_some_and(|event| event.may_be_deaf())).await?,
            HookKind::Wake => wake::wake(&context, &event.unwrap_or_default(), matches.word("thread"))
                .await
                .unwrap_or(Answer::Go),
            HookKind::Turn if event.as_ref().is_some_and(|event| event.mid_turn) => Answer::Go,
            HookKind::Turn => wake::turn(&context).await.unwrap_or(Answer::Go),
            HookKind::Idle => {
                idle::look(&context, &event.unwrap_or_default(), matches.is("keep-going")).await
            }
        })
    })?;
    Ok(answer.to(asks, kind, event_name.as_deref()))
}

/// The client's event on standard input; `None` at a terminal.
fn read_event(client: Option<Client>) -> Result<Option<Event>, Failure> {
    if std::io::stdin().is_terminal() {
        return Ok(None);
    }
    let text = input::text("-")?;
    match Event::read(&text, client) {
        None if !text.trim().is_empty() => {
            Err(Failure::usage("standard input is not a JSON object; give the files as arguments instead"))
        }
        event => Ok(event),
    }
}

/// Checks an edit of these paths, each in its own repository.
async fn edits(context: &Context, paths: &[PathBuf]) -> Answer {
    let mut answer = Answer::Go;
    for (context, names) in context.edits(paths) {
        match edit(&context, &names, false).await {
            Answer::Go => {}
            no @ Answer::Refuse(_) => return no,
            other => answer = other,
        }
    }
    answer
}

/// Checks an edit or a commit of these names.
async fn edit(context: &Context, names: &[String], commit: bool) -> Answer {
    if names.is_empty() {
        return Answer::Go;
    }
    let locks = match context.locks(names).await {
        Ok(locks) => locks,
        Err(why) if context.strict => return Answer::Refuse(messages::unasked(&why, true)),
        Err(why) => return Answer::Warn(messages::unasked(&why, false)),
    };
    let standing = locks::standing(names, &locks, context.me());
    match messages::refusal(&standing, context.require_lock, commit) {
        Some(text) => Answer::Refuse(text),
        None => Answer::Go,
    }
}

/// Reports changes after a tool. They are reported again if the client may have ignored the answer.
async fn shell(context: &Context, deaf: bool) -> Result<Answer, Failure> {
    let mut memory = Memory::open(context);
    let changed = memory.news(&context.root, git::changed(&context.root)?);
    if changed.is_empty() {
        return Ok(Answer::Go);
    }
    // If the node is away, say nothing; the commit hook checks again.
    let Ok(locks) = context.locks(&changed).await else { return Ok(Answer::Go) };
    if !deaf {
        memory.keep();
    }
    let standing = locks::standing(&changed, &locks, context.me());
    let near = |agent: &str| context.neighbours.iter().any(|neighbour| neighbour == agent);
    Ok(messages::changed(&standing, context.require_lock, near).map_or(Answer::Go, Answer::Tell))
}
