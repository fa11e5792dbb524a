//! `synod doc copy`, `edit`, `read` and `sync`: a doc as a file that can be edited without a node.
//!
//! ```text
//!   synod doc copy DOC FILE ──▶ FILE ──▶ synod doc edit FILE KEY VALUE ──▶ synod doc sync FILE
//!                                          needs no node                    in both directions
//! ```
//!
//! Several processes may edit and sync one file at the same time; [`DocFile`] prevents lost edits.

use super::words;
use crate::cli::common::args::{Typed, flag, option, word};
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::place::Place;
use crate::cli::show::paint::Paint;
use crate::cli::{grammar, show};
use clap::{Arg, ArgMatches, Command};
use serde_json::{Value, json};
use std::path::Path;
use std::time::Duration;
use synod_client::verbs::doc::Show;
use synod_client::{DocCopy, DocFile, DocTurn};

/// Longest value on a line, in characters.
const LINE_MAX: usize = 400;
/// After this time, a wait for another sync is reported.
const PATIENCE: Duration = Duration::from_secs(3);

/// Adds the commands for files to `doc`.
pub fn command(machine: Command) -> Command {
    let file = word("file", "FILE", "File with the copy");
    let place = "Name of this copy, such as laptop; must be unique among all copies you ever make; default: a new name";
    let value = "Value to write, as the rule of the key requires: JSON or text; with --remove, only this value is removed";
    let value = Arg::new("value").value_name("VALUE").allow_hyphen_values(true).help(value);
    let restamped =
        flag("stamp-anew", "Give edits new timestamps if they were made while the local clock was ahead");
    machine.subcommands([
        Command::new("copy")
            .about("Copy a doc to a file that can be edited without a node")
            .arg(word("doc", "DOC", "The doc"))
            .arg(&file)
            .arg(option("place", "PLACE", place))
            .after_help("Example: synod doc copy review-17 review.copy --place laptop --as heron"),
        Command::new("edit")
            .about("Edit a copy; needs no node, and concurrent edits are safe")
            .arg(&file)
            .arg(word("key", "KEY", "The key"))
            .arg(value)
            .arg(flag("remove", "Remove the key, or only VALUE"))
            .after_help("Example: synod doc edit review.copy tokens 40"),
        Command::new("read")
            .about("Show the content of a copy; needs no node")
            .arg(&file)
            .arg(Arg::new("key").value_name("KEY").help("Only this key"))
            .after_help("Example: synod doc read review.copy"),
        Command::new("sync")
            .about("Synchronise a copy and the node in both directions")
            .arg(&file)
            .arg(restamped)
            .after_help("Example: synod doc sync review.copy"),
    ])
}

/// `doc copy`.
pub async fn copy(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    let (doc, file) = (matches.text("doc"), matches.text("file"));
    if Path::new(file).exists() {
        return Err(Failure::usage(format!(
            "{file} already exists; choose another name, or update it with: synod doc sync {file}"
        )));
    }
    let space = place.space()?;
    let agent = place.person(&space).await?;
    let name = matches.word("place").map_or_else(new_name, str::to_owned);
    let mut copy = DocCopy::new(doc, &format!("{agent}@{name}"))?;
    // A mistyped name must not create a doc.
    space.send(&Show { doc: doc.into(), limit: Some(1), ..Show::default() }).await?;
    let synced = space.doc().sync(&mut copy).await?;
    DocFile::create(file, &copy)?;
    print_members(
        place,
        &json!({"file": file, "actor": copy.actor(), "came": synced.came, "digest": copy.digest()}),
    )
}

/// `doc edit`.
pub fn edit(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    let (file, key, remove) =
        (DocFile::open(matches.text("file"))?, matches.text("key"), matches.is("remove"));
    let value = matches.word("value").map(|text| words::payload("value", text)).transpose()?;
    let value = value.map(|member| {
        let mut fields: Value = serde_json::from_str(&format!("{{{member}}}")).unwrap_or_default();
        fields["value"].take()
    });
    if !remove && value.is_none() {
        return Err(Failure::usage("give a VALUE to write, or --remove"));
    }
    let said = file.edit(|copy| {
        match value.as_ref().filter(|_| !remove) {
            Some(value) => copy.write(key, value)?,
            None => copy.remove(key, value.as_ref())?,
        }
        let (rule, value, pending) = (copy.rule(key).word(), copy.read(key), copy.pending());
        Ok(json!({"key": key, "rule": rule, "value": value, "pending": pending}))
    })?;
    print_members(place, &said)
}

/// `doc read`.
pub fn read(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    let (copy, only) = (DocFile::open(matches.text("file"))?.read()?, matches.word("key"));
    let values = copy.values().into_iter().filter(|(key, _)| only.is_none_or(|only| only == key));
    let values: Vec<Value> = values
        .map(|(key, value)| {
            let entries = copy.state().entries_of(&key).count();
            json!({"key": key, "rule": copy.rule(&key).word(), "value": value, "entries": entries})
        })
        .collect();
    let shown = json!({
        "doc": copy.doc(), "actor": copy.actor(), "pending": copy.pending(), "digest": copy.digest(), "values": values,
    });
    let text = show::reply(grammar::spec("doc", "show").reply, &shown, Paint::stdout());
    let edits = show::counted(copy.pending() as usize, "edit");
    let edits = format!("{} as {}; {edits} not synchronised yet", copy.doc(), copy.actor());
    place.say(shown, format!("{text}{edits}"))
}

/// `doc sync`.
pub async fn sync(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    let file = DocFile::open(matches.text("file"))?;
    // Sync as the agent that made the edits, unless --as names another one.
    let agent = file.read()?.actor().split('@').next().unwrap_or_default().to_owned();
    let space = place.space()?;
    let space = if place.agent.is_some() { space } else { (*space.agent(&agent)).clone() };
    let turn = turn(&file, matches.text("file")).await?;
    let restamped = match matches.is("stamp-anew") {
        true => file.edit(|copy| Ok(copy.stamp_anew()))?,
        false => 0,
    };
    let synced = turn.sync(space.doc()).await?;
    // Includes edits made during the sync.
    let copy = file.read()?;
    let mut said = json!({
        "sent": synced.sent, "came": synced.came, "pending": copy.pending(), "digest": copy.digest(),
    });
    if restamped > 0 {
        said["stamped_anew"] = restamped.into();
    }
    print_members(place, &said)
}

/// Waits for other syncs of the file, and reports a long wait.
async fn turn<'f>(file: &'f DocFile, named: &str) -> Result<DocTurn<'f>, Failure> {
    let mut waiting = std::pin::pin!(file.turn());
    match tokio::time::timeout(PATIENCE, &mut waiting).await {
        Ok(turn) => Ok(turn?),
        Err(_) => {
            let named = show::harmless(named);
            eprintln!("waiting for another sync of {named}; edits are still possible");
            Ok(waiting.await?)
        }
    }
}

/// Prints the members of an object: JSON for programs, one line each for people.
fn print_members(place: &Place, said: &Value) -> Result<Exit, Failure> {
    let members = said.as_object().into_iter().flatten();
    let width = members.clone().map(|(name, _)| name.len()).max().unwrap_or(0);
    let line = |(name, value): (&String, &Value)| {
        let value = match value {
            Value::String(text) => show::harmless(text),
            // Formatted as in `doc show`, but not shortened to a count.
            Value::Array(items) if items.iter().any(|item| item.is_object() || item.is_array()) => {
                show::brief(value, LINE_MAX)
            }
            Value::Array(_) | Value::Bool(_) => show::cell(name, Some(value), LINE_MAX, Paint::stdout()),
            other => show::brief(other, LINE_MAX),
        };
        format!("{name:<width$}  {value}\n")
    };
    place.say(said, members.map(line).collect::<String>())
}

/// A new name for a copy, from the time and the process ID.
fn new_name() -> String {
    let now = std::time::UNIX_EPOCH.elapsed().unwrap_or_default();
    let seed = format!("{} {}", now.as_nanos(), std::process::id());
    format!("copy-{}", &blake3::hash(seed.as_bytes()).to_hex()[..10])
}
