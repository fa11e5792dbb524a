//! A cluster with placement: `synod cluster place`, `recover --lost`, and zones.

use crate::cli::common::args::{Typed, option};
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::place::Place;
use crate::cli::show::counted;
use clap::{Arg, ArgMatches, Command};
use serde::Deserialize;
use serde_json::json;
use std::path::Path;
use std::time::Duration;
use synod_client::{Options, Synod};
use synod_node::cluster::{self, Layout, named};

/// How long a change that concerns all spaces may take.
const PATIENCE: Duration = Duration::from_secs(600);

/// Defines `cluster place`.
pub fn command() -> Command {
    Command::new("place")
        .about("Keep each space on a few machines instead of all, so that adding machines adds capacity")
        .arg(option("copies", "N", "How many machines hold each space; default: 3, or as before").value_parser(["3", "5"]))
        .after_help("All members must run. Spaces then move by themselves; `synod cluster status` shows the progress.\nTo undo it, restore a backup.")
}

/// `--zone`.
pub fn zone() -> Arg {
    let valid =
        |name: &str| match (1..=64).contains(&name.len()) && name.bytes().all(|it| it.is_ascii_graphic()) {
            true => Ok(name.to_owned()),
            false => Err("use 1 to 64 letters, digits or signs, such as rack-1"),
        };
    option(
        "zone",
        "NAME",
        "The rack or site of this member; placed spaces get their copies in different zones",
    )
    .value_parser(valid)
}

/// Stores the zone among the options, if there is one.
pub fn note_zone(data: &Path, matches: &ArgMatches) -> Result<(), Failure> {
    matches
        .word("zone")
        .map_or(Ok(()), |zone| cluster::set_zone(data, zone).map_err(|why| Failure::refused(why.to_string())))
}

/// A client for changes that take long in a large cluster.
pub fn patient(place: &Place) -> Result<Synod, Failure> {
    Ok(Synod::connect(Options { timeout: PATIENCE, ..place.options.clone() })?)
}

/// Turns placement on, or changes the number of copies.
pub async fn place(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    let synod = patient(place)?;
    let about = crate::cli::operate::copies::cluster(&synod).await?;
    if about.is_null() {
        return Err(Failure::refused("this node runs alone; begin a cluster with: synod cluster init"));
    }
    let copies =
        matches.word("copies").and_then(|it| it.parse().ok()).or(about["placement"]["copies"].as_u64());
    synod.post("/cluster", &json!({"place": {"copies": copies.unwrap_or(3)}})).await?;
    super::status::run(place).await.map(|_| Exit::Done)
}

#[derive(Deserialize)]
struct Recovery {
    recovered: Vec<String>,
    gone: Vec<String>,
}

/// `cluster recover --lost`.
pub async fn recover(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    let lost: Result<Vec<u64>, _> = matches.list("lost").iter().map(|id| id.parse()).collect();
    let why = "--lost takes the numbers of members, separated by commas; see `synod cluster status`";
    let lost = lost.ok().filter(|all| !all.is_empty()).ok_or_else(|| Failure::usage(why))?;
    let told = patient(place)?.post("/cluster", &json!({"recover": {"lost": lost}})).await?;
    let Recovery { recovered, gone } =
        serde_json::from_str(&told).map_err(|why| Failure::fault(why.to_string()))?;
    let mut lines = vec![format!(
        "removed {}; never start one of them with its old directory",
        counted(lost.len(), "member")
    )];
    if !recovered.is_empty() {
        lines.push(format!(
            "these spaces go on from a surviving copy, and may lack their newest writes: {}",
            recovered.join(", ")
        ));
        lines.push("repeat recent redactions and revocations in them; `synod cluster status` reports artefacts that were lost".to_owned());
    }
    if !gone.is_empty() {
        lines.push(format!("no copy is left of these spaces: {}; restore a backup, or give each up with `synod space delete NAME`", gone.join(", ")));
    }
    place.say(told, lines.join("\n"))?;
    Ok(if gone.is_empty() { Exit::Done } else { Exit::Wrong })
}

/// Refuses a command that would keep only the spaces in this directory. `advice` says what to do instead.
pub fn check_whole(data: &Path, advice: &str) -> Result<(), Failure> {
    if data.join("spaces").join(cluster::DIRECTORY).exists() && Layout::read(data).members.is_empty() {
        return Err(Failure::refused(format!(
            "this member does not know which spaces the others hold; {advice}"
        )));
    }
    let elsewhere: Vec<String> = Layout::elsewhere(data).into_keys().collect();
    match elsewhere.is_empty() {
        true => Ok(()),
        false => Err(Failure::refused(format!("only other members hold {}; {advice}", named(&elsewhere)))),
    }
}
