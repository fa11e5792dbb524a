//! `synod repair`: gets a node running again when it cannot recover by itself.
//!
//! | | when | what it does |
//! |---|---|---|
//! | `token` | the owner's token is lost, damaged or was replaced | creates a new one for every space |
//! | `log` | files of a space are damaged, missing or inconsistent | continues with what can be read; the rest is kept in `given-up` |
//! | `void INDEX` | a request makes the fold panic at every start | skips it; every reader of the log must skip it too |
//!
//! The next start of the node writes the first two into the log of each space.

use crate::cli::common::args::{Typed, flag, word};
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::place::Place;
use crate::cli::operate::stop::holder;
use clap::{ArgMatches, Command};
use serde_json::json;
use std::io::ErrorKind;
use std::path::PathBuf;
use synod_core::ids::Index;
use synod_node::cluster::Identity;
use synod_node::node::salvage::Plan;
use synod_node::node::{agree_to_skip, renew_token};

/// Defines the command.
pub fn command() -> Command {
    let index = word("index", "INDEX", "Index that the node reported when it stopped");
    Command::new("repair")
        .about("Replace the owner's token, or recover from damaged files")
        .subcommand_required(true)
        .arg_required_else_help(true)
        .subcommand(Command::new("token").about(
            "Create a new owner token for every space, in a cluster on all machines; the old one stops working",
        ))
        .subcommand(
            Command::new("log")
                .about("Continue without the damaged or missing files of a space; prints first what is lost")
                .arg(flag(
                    "agreed",
                    "Accept the loss; the damaged files are kept in `given-up` in the space's directory",
                )),
        )
        .subcommand(
            Command::new("void")
                .about("Skip the request at INDEX from the node's next start on; cannot be undone")
                .arg(index.value_parser(clap::value_parser!(u64).range(2..)))
                .arg(flag("agreed", "Confirm that every reader of this log skips it too")),
        )
}

/// Runs a subcommand.
pub fn run(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    match matches.subcommand() {
        Some(("token", _)) => token(place),
        Some(("log", matches)) => log(place, matches.is("agreed")),
        Some(("void", matches)) => void(place, matches),
        _ => Ok(Exit::Usage),
    }
}

fn token(place: &Place) -> Result<Exit, Failure> {
    let data = place.options.data_dir();
    if !data.join("spaces").is_dir() {
        let text = format!("no node data in {}; name the data directory with --data", data.display());
        return Err(Failure::nothing(text));
    }
    if Identity::read(&data)?.is_some() {
        return crate::cli::operate::cluster::replace_token(place, &data);
    }
    let running = renew_token(&data).map_err(|error| Failure::fault(error.to_string()))?;
    let path = data.join("token");
    let text = match &running {
        None => format!("the new owner token is in {}; start the node", path.display()),
        Some(holder) => format!(
            "the running node ({holder}) keeps its old token; restart it, then the new one is in {}",
            path.display()
        ),
    };
    place.say(json!({"token_file": path, "at_next_start": running.is_some()}), text)
}

fn log(place: &Place, agreed: bool) -> Result<Exit, Failure> {
    let (space, name) = (space(place)?, &place.space);
    // Its log belongs together with its journal, and the others have everything.
    if Identity::read(&place.options.data_dir())?.is_some() {
        return Err(Failure::refused(
            "this machine is a member of a cluster, which has the data; remove the machine with `synod cluster remove ID`, then join again with an empty directory",
        ));
    }
    let plan = Plan::new(&space).map_err(|error| match error.kind() {
        ErrorKind::ResourceBusy => Failure::refused(error.to_string()),
        _ => Failure::fault(format!("cannot read {}: {error}", space.display())),
    })?;
    let what = plan.what.clone();
    if what.is_empty() {
        let text = format!("the files of space `{name}` are intact; nothing to repair");
        return place.say(json!({"space": name, "gave_up": null}), text);
    }
    if !agreed {
        return Err(Failure::usage(format!(
            "this would discard from space `{name}`: {what}; restore a backup with `synod restore DIR`, or accept the loss with --agreed"
        )));
    }
    let kept = plan.carry_out()?;
    let text = format!(
        "discarded from space `{name}`: {what}\nthe files are kept in {}; start the node again",
        kept.display()
    );
    place.say(json!({"space": name, "gave_up": what, "kept_in": kept}), text)
}

/// The directory of the space.
fn space(place: &Place) -> Result<PathBuf, Failure> {
    let dir = place.options.data_dir().join("spaces").join(&place.space);
    if dir.is_dir() {
        return Ok(dir);
    }
    let text = format!("no space `{}` in {}; choose one with --space", place.space, dir.display());
    Err(Failure::nothing(text))
}

fn void(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    let (index, name, dir) = (matches.number("index").unwrap_or_default(), &place.space, space(place)?);
    if !matches.is("agreed") {
        return Err(Failure::usage(format!(
            "this would skip the request at index {index} of space `{name}` permanently; check it with `synod log show {index}`, then repeat with --agreed"
        )));
    }
    if let Some(holder) = holder(&place.options.data_dir())? {
        return Err(Failure::refused(format!(
            "a node is running ({}) and reads this only at its start; stop it first",
            holder.trim()
        )));
    }
    agree_to_skip(&dir, Index(index))?;
    let text =
        format!("the request at index {index} of space `{name}` will be skipped; start the node again");
    place.say(json!({"space": name, "void": index}), text)
}
