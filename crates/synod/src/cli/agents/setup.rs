//! `synod setup CLIENT`: configures a coding agent for this repository.
//!
//! ```text
//!   client ─▶ parts: server · hooks · instructions · git hook
//!                │ each: the file's text before ─▶ after
//!                ▼
//!             a diff ──--write──▶ backup, then the file is replaced atomically
//! ```
//!
//! Without `--write`, it only prints the changes as a patch.
//! Files are edited in place: comments, order, indentation and other fields stay, and a second run finds nothing to do.
//! Lines written by `setup` follow the options: another run with `--require-lock` adds the flag, and one without removes it. Lines that a person has changed stay, and are reported.
//! `--remove` removes everything that `setup` added, and nothing else.
//!
//! The files belong to the repository, not to the user's home, so a clone has the same setup. Only the git hook is local, because git does not copy hooks.
//!
//! It does not install clients, start a node (`synod mcp` does), or mark a project as trusted.
//!
//! Modules: [`plan`] the parts for each client · [`mod@json`], [`toml`] edits that keep the rest · [`block`] marked lines in a text · [`precommit`] git's hook · [`suggest`] settings for worktrees · [`mod@file`] diffs, backups, atomic writes.

mod block;
mod file;
mod json;
mod plan;
mod precommit;
mod suggest;
mod toml;

pub use self::plan::has_own_hook;
pub use self::toml::VARIABLES;
pub use crate::cli::common::process::shell;

use self::file::Change;
use super::clients::Client;
use crate::cli::common::args::{Typed, flag};
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::place::Place;
use crate::cli::common::process::find;
use crate::cli::show;
use clap::builder::PossibleValuesParser;
use clap::{Arg, ArgMatches, Command};
use serde_json::{Value, json};
use std::path::{Path, PathBuf};
use synod_client::repository::Repository;

/// Defines the command.
pub fn command() -> Command {
    Command::new("setup")
        .about("Set up coding agents in this repository: MCP server, hooks, instructions")
        .arg(
            Arg::new("clients")
                .value_name("CLIENT")
                .num_args(1..)
                .value_parser(PossibleValuesParser::new(Client::names().into_iter().chain(["copilot"])))
                .help("Coding agents to set up"),
        )
        .arg(flag("write", "Write the changes; default: only print them"))
        .arg(flag("remove", "Remove the setup"))
        .arg(flag("require-lock", "Make hooks refuse edits and commits of files that the agent has not locked; default: only of files that another agent has locked"))
        .arg(flag("no-hooks", "Skip the client's hooks"))
        .arg(flag("no-git-hook", "Skip git's pre-commit hook"))
        .arg(flag("no-instructions", "Skip the lines in the agent's instructions"))
        .arg(flag("outside", "Also write outside of the repository, if links or core.hooksPath lead there"))
        .after_help("Files are edited in place; the previous versions are kept in .git/synod/backup.\n\nExample: synod setup claude-code codex --write")
}

/// The settings for all configurations.
#[derive(Clone, Debug)]
pub struct SetupOptions {
    /// The command that starts this program.
    pub program: String,
    /// The space, if it was named.
    pub space: Option<String>,
    /// Whether hooks require a lock.
    pub require_lock: bool,
    /// Whether to remove the setup.
    pub remove: bool,
}

/// Prints the changes, or writes them.
pub fn run(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    let clients: Vec<Client> =
        matches.words("clients").iter().filter_map(|name| Client::named(name)).collect();
    if clients.is_empty() {
        let all = Client::names();
        let text = format!(
            "no coding agent given; choose from {}; for example: synod setup {}",
            all.join(", "),
            all[0]
        );
        return Err(Failure::usage(text));
    }
    let here = std::env::current_dir()
        .map_err(|error| Failure::usage(format!("cannot read the working directory: {error}")))?;
    let Some(repository) = Repository::find(&here) else {
        return Err(Failure::usage(
            "not a git repository; change to the repository for the agents, or create one with: git init",
        ));
    };
    let (program, on_path) = program();
    let options = SetupOptions {
        program,
        space: matches.word("space").map(str::to_owned),
        require_lock: matches.is("require-lock"),
        remove: matches.is("remove"),
    };
    if let Some(space) = options.space.as_deref().filter(|space| !is_space(space)) {
        return Err(Failure::usage(format!(
            "invalid space name `{}`; use 1 to 64 of a-z 0-9 - _ . and begin with a letter or digit",
            show::harmless(space)
        )));
    }
    let mut edits = file::Edits::new(&repository, matches.is("outside"));
    let mut kept = Vec::new();
    for client in &clients {
        for piece in plan::pieces(*client, &options, repository.root()) {
            let left_out = match piece.kind {
                plan::Kind::Server => false,
                plan::Kind::Hooks => matches.is("no-hooks"),
                plan::Kind::Instructions => matches.is("no-instructions"),
            };
            if !left_out {
                let path = repository.root().join(&piece.path);
                let mut lines = Vec::new();
                edits.edit(&path, |text| piece.edit.apply(text, &options, &mut lines))?;
                kept.extend(lines.into_iter().map(|line| stays(&piece.path, &line)));
            }
        }
    }
    if !matches.is("no-git-hook") {
        precommit::edit(&mut edits, &repository, &options, &mut kept)?;
    }
    let changes = edits.changes();
    let write = matches.is("write");
    let backup = if write && !changes.is_empty() { file::write(&repository, &changes)? } else { None };
    let rows: Vec<Value> = changes
        .iter()
        .map(|change| json!({ "path": change.shown, "what": change.what(), "diff": change.diff() }))
        .collect();
    let suggested = if options.remove { Vec::new() } else { suggest::settings(&repository) };
    let report =
        json!({ "changes": rows, "written": write, "backup": backup, "kept": kept, "suggested": suggested });
    // Standard output may be read as a patch.
    suggested
        .iter()
        .filter(|_| !place.json)
        .for_each(|line| show::note(format!("for `synod keep` and `synod land`: {line}")));
    let told = tell(&changes, write, backup.as_deref(), &options, on_path, &clients);
    place.say(report, kept.into_iter().chain(told).collect::<Vec<_>>().join("\n"))
}

/// Whether a node accepts this as a space's name. A valid name needs no quotes in a shell.
fn is_space(name: &str) -> bool {
    let small = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit();
    name.len() <= 64 && name.starts_with(small) && name.chars().all(|c| small(c) || "-_.".contains(c))
}

/// How clients start this program: by name if it is on the PATH, else by its path.
fn program() -> (String, bool) {
    let own =
        std::env::current_exe().and_then(std::fs::canonicalize).unwrap_or_else(|_| PathBuf::from("synod"));
    match find("synod").and_then(|file| std::fs::canonicalize(file).ok()) {
        Some(file) if file == own => ("synod".into(), true),
        _ => (own.display().to_string(), false),
    }
}

/// Reports a line that a person has changed, and that therefore stays.
fn stays(place: &str, line: &str) -> String {
    format!("{place}: kept `{}`, which was not written by setup", show::harmless(line))
}

fn tell(
    changes: &[Change],
    written: bool,
    backup: Option<&Path>,
    options: &SetupOptions,
    on_path: bool,
    clients: &[Client],
) -> Vec<String> {
    if changes.is_empty() {
        let all = if options.remove { "not set up" } else { "already set up" };
        return vec![format!("nothing to do: {all}")];
    }
    let mut lines: Vec<String> = Vec::new();
    if !written {
        lines.extend(changes.iter().map(Change::diff));
        lines.push("nothing written yet; apply the changes with --write".to_owned());
        return lines;
    }
    let word = |change: &Change| if change.what() == "made" { "created" } else { change.what() };
    lines.extend(changes.iter().map(|change| format!("{:<7} {}", word(change), change.shown)));
    lines.extend(backup.map(|dir| format!("the previous versions are in {}", dir.display())));
    if !options.remove {
        if !on_path {
            lines.push("`synod` is not on your PATH, so these files contain its path on this machine; add it to the PATH and run this again before you share them".to_owned());
        }
        lines.extend(clients.iter().map(|client| format!("{}: {}", client.title(), client.next())));
    }
    lines
}
