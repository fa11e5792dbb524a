//! `synod import`: tasks and mail from other tools that export plain JSON.
//!
//! ```text
//!   lines ──read──▶ all valid? ──plan──▶ batches, each a transaction ──▶ queue.push · mail.send
//!             └─ invalid lines with number and reason: nothing is imported (except with --skip-bad)
//! ```
//!
//! Importing again is safe: the transaction that imports an item also creates the key `imported/SOURCE/ID`, and fails if it exists.
//! The key remains after the task has ended and was removed; `synod kv list imported/` lists all imported items.
//!
//! Modules: `beads` issues as tasks · `order` dependency order and cycles · `agent_mail` messages.

mod agent_mail;
mod beads;
mod order;

use crate::cli::common::args::{Typed, flag, option, word};
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::input;
use crate::cli::common::json::typed;
use crate::cli::common::pages::Pages;
use crate::cli::common::place::Place;
use crate::cli::show;
use clap::{ArgMatches, Command};
use serde_json::Map;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::io::{IsTerminal, Write};
use synod_client::Space;
use synod_client::verbs::kv::GetReply;

/// Items in one transaction: with a key each, they stay below the default of `commands_max`.
const BATCH: usize = 100;
/// Most invalid lines that are printed.
const BAD_SHOWN: usize = 20;

/// Defines the command.
pub fn command() -> Command {
    let shared = |command: Command| {
        command
            .arg(word("file", "FILE", "File to import; `-` for standard input"))
            .arg(flag("dry-run", "Print what would be imported, without importing it"))
            .arg(flag("skip-bad", "Skip invalid lines and import the rest"))
    };
    Command::new("import")
        .about("Import tasks or mail from other tools")
        .subcommand_required(true)
        .arg_required_else_help(true)
        .subcommand(
            shared(Command::new("beads").about("Import issues of beads as tasks (JSON lines from `bd export`)"))
                .arg(option("queue", "NAME", "Queue for the tasks").default_value("beads"))
                .arg(flag("closed", "Import closed issues as done tasks, instead of skipping them"))
                .after_help("A task waits for the issues that block it. A parent waits for its children, and children wait for what blocks their parent.\nIssues in progress become ready tasks, and are counted: their assignee does not hold the task here.\nDependencies on other projects are reported and ignored. With --skip-bad, issues that depend on a skipped line are skipped too.\nCustom statuses count as open, or as closed if they mean that the work is done.\nPriorities 0 to 4 become 220, 160, 100, 60 and 20.\nAgents take the tasks with next_work {\"queue\":\"beads\"}, or with the queue that --queue names.\n\nExample: bd export | synod import beads -"),
        )
        .subcommand(
            shared(Command::new("agent-mail").about("Import messages of mcp_agent_mail as mail (JSON from its tools)"))
                .arg(option("to", "AGENT", "Recipient for messages that name no recipient, as in a dump of one inbox"))
                .after_help("The file is the reply of a tool or resource of mcp_agent_mail: a list of messages, or {\"messages\": […]}.\nIts database and Markdown archive cannot be imported."),
        )
}

/// Runs a subcommand.
pub async fn run(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    match matches.subcommand() {
        Some(("beads", matches)) => beads::run(place, matches).await,
        Some(("agent-mail", matches)) => agent_mail::run(place, matches).await,
        _ => Ok(Exit::Usage),
    }
}

/// The options of every import.
struct ImportOptions {
    file: String,
    dry: bool,
    skip_bad: bool,
}

impl ImportOptions {
    fn new(matches: &ArgMatches) -> ImportOptions {
        ImportOptions {
            file: matches.text("file").to_owned(),
            dry: matches.is("dry-run"),
            skip_bad: matches.is("skip-bad"),
        }
    }

    /// Reads the file.
    fn text(&self) -> Result<String, Failure> {
        input::text(&self.file)
    }

    /// Prints invalid lines, and refuses the import unless they are to be skipped.
    fn judge(&self, bad: &[Bad]) -> Result<(), Failure> {
        if bad.is_empty() {
            return Ok(());
        }
        for bad in bad.iter().take(BAD_SHOWN) {
            eprintln!("synod: line {}: {}", bad.line, show::harmless(&bad.why));
        }
        if bad.len() > BAD_SHOWN {
            eprintln!("synod: and {} more", bad.len() - BAD_SHOWN);
        }
        if self.skip_bad {
            return Ok(());
        }
        let lines = show::counted(bad.len(), "line");
        Err(Failure::usage(format!(
            "nothing was imported because of {lines}; correct the file, or skip them with --skip-bad"
        )))
    }
}

/// A line that cannot be imported.
struct Bad {
    line: usize,
    why: String,
}

/// A progress line on a terminal.
struct Progress {
    of: usize,
    what: &'static str,
    shown: bool,
}

impl Progress {
    fn new(of: usize, what: &'static str) -> Progress {
        Progress { of, what, shown: of > BATCH && std::io::stderr().is_terminal() }
    }

    fn at(&self, n: usize) {
        if self.shown {
            let end = if n >= self.of { "\n" } else { "" };
            eprint!("\r{n} of {} {}{end}", self.of, self.what);
            let _ = std::io::stderr().flush();
        }
    }
}

/// Counts for the report, in order, and notes.
#[derive(Default)]
struct Summary(Vec<(&'static str, usize)>, Vec<String>);

impl Summary {
    fn count(&mut self, what: &'static str, n: usize) {
        self.0.push((what, n));
    }

    fn note(&mut self, text: String) {
        self.1.push(text);
    }

    fn tell(&self, place: &Place, options: &ImportOptions) -> Result<Exit, Failure> {
        let Summary(counts, notes) = self;
        let all = Map::from_iter(counts.iter().map(|(what, n)| (what.replace(' ', "_"), json!(n))));
        let mut lines = Vec::new();
        if options.dry {
            lines.push("nothing was imported (--dry-run); it would be:".to_owned());
        }
        if notes.is_empty() && counts.iter().all(|(_, n)| *n == 0) {
            lines.push("nothing to import".to_owned());
        }
        let width = counts.iter().map(|(_, n)| n.to_string().len()).max().unwrap_or(1);
        for (what, n) in counts.iter().filter(|(_, n)| *n > 0) {
            let what = if *n == 1 { one(what) } else { (*what).to_owned() };
            lines.push(format!("{n:>width$} {what}"));
        }
        lines.extend(notes.iter().map(|note| show::harmless(note)));
        place.say(json!({"dry_run": options.dry, "counts": all, "notes": notes}), lines.join("\n"))
    }
}

/// The wording for a count of one.
fn one(what: &str) -> String {
    let words = [
        ("bad lines", "bad line"),
        ("tombstones", "tombstone"),
        ("templates", "template"),
        ("messages", "message"),
        ("events", "event"),
        ("older lines", "older line"),
        ("memories", "memory"),
        ("of these wait for", "of these waits for"),
        (
            "of these are marked in progress elsewhere, and wait",
            "of these is marked in progress elsewhere, and waits",
        ),
        ("because they wait", "because it waits"),
    ];
    words.iter().fold(what.to_owned(), |what, (many, one)| what.replace(many, one))
}

/// What was imported before from a source: the end of each key, and its value.
async fn imported(space: &Space, source: &str) -> Result<BTreeMap<String, Value>, Failure> {
    let prefix = format!("imported/{source}/");
    let keys = match Pages::new(space, "kv", "list", "keys", json!({"prefix": prefix})).all().await {
        // The space does not exist before its first command.
        Err(error) if error.is("not_found") => Vec::new(),
        keys => keys?,
    };
    let entry = |it: GetReply| Some((it.key.strip_prefix(&prefix)?.to_owned(), it.value.value));
    let mut known = BTreeMap::new();
    known.extend(typed::<Vec<_>>(keys)?.into_iter().filter_map(entry));
    Ok(known)
}

/// The command that records an import; it fails if the item was imported before.
fn note(source: &str, id: &str, value: Value) -> (&'static str, Value) {
    ("kv.put", json!({"key": format!("imported/{source}/{id}"), "value": value, "if_absent": true}))
}

/// Sends a batch as one transaction.
async fn send(
    space: &Space,
    commands: Vec<(&'static str, Value)>,
    done: usize,
) -> Result<Vec<Value>, Failure> {
    let txn = commands.into_iter().fold(space.txn(), |txn, (command, fields)| txn.add(command, fields));
    txn.send().await.map_err(|error| {
        let failure = Failure::from(error);
        let text =
            format!("{}; {done} were imported; run the import again to continue after them", failure.text);
        Failure { text, document: None, ..failure }
    })
}
