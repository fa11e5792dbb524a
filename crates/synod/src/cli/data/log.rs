//! `synod log`: the requests in the log, and their outcomes.
//!
//! ```text
//!   DATA/spaces/NAME/log ──read──▶ entries ──replay──▶ fold ─▶ request, agent, time, outcome
//!                                                          │
//!                     show · export (JSONL) ◀──────────────┴──▶ verify: frames, chains, payload hashes, outcomes
//!   node ──events──▶ tail
//! ```
//!
//! `show`, `verify` and `export` need no node. They read the directory, also of a running node, without writing or locking, and fold the entries again.
//! Their output follows from the log alone, and not from the event log next to it.

mod anchors;
pub mod reader;
pub(crate) mod replay;
pub(crate) mod request;
mod show;
mod tail;
mod verify;

use crate::cli::common::args::{Typed, flag, number, option};
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::place::Place;
use crate::cli::common::runtime::quick;
use clap::{Arg, ArgMatches, Command};
use std::path::PathBuf;

/// Defines the command.
pub fn command() -> Command {
    let log = option(
        "log",
        "DIR",
        "Log directory, for example of a copy; default: the log of the space in the data directory",
    );
    let index = Arg::new("index").value_name("INDEX").value_parser(clap::value_parser!(u64));
    let verb = "Only this command, such as queue.finish, or all commands of a machine";
    let filter = [
        number("from", "INDEX", "Start at this index"),
        number("to", "INDEX", "End at this index"),
        option("agent", "NAME", "Only requests of this agent"),
        option("verb", "MACHINE.VERB", verb),
        number("task", "TASK", "Only requests that refer to this task"),
        option("trace", "ID", "Only requests of this trace: a W3C trace ID or traceparent"),
    ];
    Command::new("log")
        .about("Read the log: show, tail, verify or export it")
        .subcommand_required(true)
        .arg_required_else_help(true)
        .subcommand(
            Command::new("show")
                .about("Show the newest requests with their outcomes, or one request in full")
                .args(&filter)
                .arg(index.help("Show only this request, in full"))
                .arg(number("last", "N", "Number of requests to show; default: 20"))
                .arg(&log),
        )
        .subcommand(
            Command::new("tail")
                .about("Print events as they happen; continues after a restart of the node")
                .arg(option(
                    "from",
                    "CURSOR",
                    "Start after this event (`412.3`) or index, or at `start`; default: now",
                ))
                .arg(option("machine", "NAME,…", "Only events of these machines"))
                .arg(option("event", "NAME,…", "Only these events, such as queue.claimed"))
                .arg(option("match", "PREFIX", "Only events about names that begin with this"))
                .arg(number("count", "N", "Exit after this many events")),
        )
        .subcommand(
            Command::new("verify")
                .about("Replay the log and check frames, hash chains, payload hashes and outcomes")
                .arg(&log)
                .arg(option("anchors", "FILE", "Also compare with the digests that `synod-chain anchors` printed; `-` reads standard input"))
                .arg(flag("quiet", "Print only errors")),
        )
        .subcommand(
            Command::new("export")
                .about("Write all requests and their outcomes as JSON lines")
                .args(&filter)
                .arg(&log),
        )
}

/// Runs a subcommand.
pub fn run(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    let Some((verb, matches)) = matches.subcommand() else { return Ok(Exit::Usage) };
    if verb == "tail" {
        return quick(tail::run(place, matches));
    }
    let dir = dir(place, matches.word("log"))?;
    match verb {
        "verify" => verify::run(place, matches, &dir),
        "export" => show::export(&request::Filter::new(matches)?, &dir),
        _ => show::run(place, matches, &dir),
    }
}

/// The directory of the space's log: the given one, or the one in the data directory.
pub(crate) fn dir(place: &Place, given: Option<&str>) -> Result<PathBuf, Failure> {
    if let Some(holders) = synod_node::cluster::Layout::elsewhere(&place.options.data_dir())
        .get(&place.space)
        .filter(|_| given.is_none())
    {
        return Err(Failure::refused(format!(
            "this member does not hold space `{}`; run the command on the machine at {}",
            place.space,
            holders.join(" or ")
        )));
    }
    let spaces = place.spaces();
    let named = spaces.iter().find(|(name, _)| *name == place.space);
    // Without --space, the only space is meant.
    let only = spaces.first().filter(|_| spaces.len() == 1 && place.guessed);
    let dir = match (given, named.or(only)) {
        (Some(dir), _) => PathBuf::from(dir),
        (None, Some((_, space))) => space.join("log"),
        (None, None) => {
            let names: Vec<&str> = spaces.iter().map(|(name, _)| name.as_str()).collect();
            let way = match names.is_empty() {
                true => "name a node's data directory with --data".to_owned(),
                false => format!("choose another space with --space: {}", names.join(", ")),
            };
            let data = place.options.data_dir();
            return Err(Failure::nothing(format!(
                "no log of space `{}` in {}; {way}",
                place.space,
                data.display()
            )));
        }
    };
    if dir.is_dir() {
        return Ok(dir);
    }
    Err(Failure::nothing(format!("no log in {}; name its directory with --log", dir.display())))
}

/// Whether the space of this log can have parts of artefacts in files.
pub fn has_parts(log: &std::path::Path) -> bool {
    ["cluster", synod_node::node::parts::FOLDER].iter().any(|name| log.with_file_name(name).exists())
}
