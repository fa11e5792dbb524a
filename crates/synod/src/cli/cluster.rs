//! `synod cluster`: several machines with the same spaces.
//!
//! `init` and `join` write into the data directory of a stopped node; the node is a member from its next start on.

use super::args::{Typed, flag, option, reachable, word};
use super::exit::{Exit, Failure};
use super::place::Place;
use super::show::{Progress, paint::Paint, table::Table};
use super::{copies, start};
use clap::{ArgMatches, Command};
use serde_json::{Value, json};
use std::path::Path;
use synod_node::cluster::{Identity, Invitation, is_joining, join, leave};
use synod_node::node::copy::hold;
use synod_node::node::{Config, Node, parts};

/// A member that lacks more entries than this cannot replace another one yet.
const NEAR: u64 = 100;

/// Defines the commands.
pub fn command() -> Command {
    let address = || {
        option(
            "address",
            "HOST:PORT",
            "Where the other machines reach this one; the port is for members only",
        )
        .value_parser(reachable)
    };
    let quiet = || flag("no-start", "Do not start the node in the background");
    let member = || {
        word("member", "ID", "Its number, as `synod cluster status` shows it")
            .value_parser(clap::value_parser!(u64))
    };
    Command::new("cluster")
        .about("Run the same spaces on several machines (preview)")
        .subcommand_required(true)
        .arg_required_else_help(true)
        .subcommand(
            Command::new("init")
                .about("Make this node the first member of a cluster, with all its spaces")
                .arg(address().required(true))
                .arg(quiet()),
        )
        .subcommand(Command::new("invite").about("Print an invitation for another machine, valid for 1h"))
        .subcommand(
            Command::new("join")
                .about("Join a cluster: copy its spaces into an empty data directory")
                .arg(word("invitation", "INVITATION", "The text that `synod cluster invite` printed"))
                .arg(address().required(true))
                .arg(flag("keeper", "Only add room for artefacts; this machine never votes or leads"))
                .arg(quiet()),
        )
        .subcommand(
            Command::new("transfer")
                .about("Give the leadership of all spaces to another machine")
                .arg(member()),
        )
        .subcommand(copies::drain_command(member()))
        .subcommand(Command::new("remove").about("Remove a machine, for example a dead one").arg(member()))
        .subcommand(
            Command::new("leave")
                .about("Remove this machine from the cluster; its node then runs alone, with all data")
                .arg(flag("removed", "The other machines have removed this one already"))
                .arg(flag("incomplete", "Leave even if some parts of artefacts cannot be fetched"))
                .arg(quiet()),
        )
        .subcommand(
            Command::new("status")
                .about("Show the members, the leader, how many machines may fail, and their artefacts")
                .after_help("Exits with 4 if a space has no leader that answers."),
        )
}

/// Runs one of the commands that read or write the data directory.
pub fn run(place: &Place, verb: &str, matches: &ArgMatches) -> Result<Exit, Failure> {
    let data = place.options.data_dir();
    match verb {
        "init" => init(place, &data, matches),
        "invite" => {
            let invitation = invite(&data)?;
            place.say(json!({"invitation": invitation.to_string()}), explain(&invitation))
        }
        "leave" => leaves(place, &data, matches),
        _ => joins(place, &data, matches),
    }
}

fn invite(data: &Path) -> Result<Invitation, Failure> {
    let identity = Identity::read(data)?.ok_or_else(|| {
        Failure::refused(format!("the node in {} runs alone; begin with: synod cluster init", data.display()))
    })?;
    if identity.log.is_some() {
        return Err(Failure::refused(
            "with NATS, a machine needs no invitation; start it with `synod serve --log URL --address HOST:PORT`",
        ));
    }
    Ok(Invitation::create(data, &identity)?)
}

/// What to run on another machine.
fn explain(invitation: &Invitation) -> String {
    format!("on each other machine, within 1h:\n  synod cluster join --address HOST:PORT {invitation}")
}

fn init(place: &Place, data: &Path, matches: &ArgMatches) -> Result<Exit, Failure> {
    std::fs::create_dir_all(data)?;
    let held =
        hold(data).map_err(|error| Failure::refused(format!("{error}; stop the node first: synod stop")))?;
    if Identity::read(data)?.is_some() {
        return Err(Failure::refused("this node is in a cluster already; see `synod cluster status`"));
    }
    synod_node::cluster::init(data, matches.text("address"))?;
    let invitation = invite(data)?;
    drop(held);
    let began = begin(place, matches)?;
    place.say(json!({"invitation": invitation.to_string()}), format!("{began}\n{}", explain(&invitation)))
}

fn joins(place: &Place, data: &Path, matches: &ArgMatches) -> Result<Exit, Failure> {
    let text = matches.text("invitation");
    let invitation = Invitation::read(text).ok_or_else(|| {
        Failure::usage("this is no invitation; copy the whole text that `synod cluster invite` printed")
    })?;
    let has_spaces = data.join("spaces").read_dir().is_ok_and(|mut spaces| spaces.next().is_some());
    if has_spaces && !is_joining(data) {
        return Err(Failure::refused(format!(
            "{} has spaces of its own; choose an empty directory with --data, or move this one away",
            data.display()
        )));
    }
    let joined =
        join(data, &invitation, matches.text("address"), matches.is("keeper"), Progress::bytes("copied"));
    let identity = joined.map_err(|error| Failure::fault(format!("cannot join the cluster: {error}")))?;
    let began = begin(place, matches)?;
    place.say(json!({"id": identity.id, "data": data}), format!("joined the cluster; {began}"))
}

/// Removes this node from the cluster, and makes it run alone.
fn leaves(place: &Place, data: &Path, matches: &ArgMatches) -> Result<Exit, Failure> {
    let identity = Identity::read(data)?;
    let identity =
        identity.ok_or_else(|| Failure::refused("this node runs alone; there is nothing to leave"))?;
    if !matches.is("removed") {
        let removed = super::quick(async {
            Ok(place.synod()?.post("/cluster", &json!({"remove": {"id": identity.id}})).await?)
        });
        removed.map_err(|why| Failure {
            text: format!("{}; if the others have removed this machine already, add --removed", why.text),
            ..why
        })?;
    }
    super::stop::end(place)?;
    let lacking = gather(data, matches.is("incomplete"))?;
    let held = hold(data).map_err(|error| Failure::fault(error.to_string()))?;
    leave(data)?;
    drop(held);
    let began = begin(place, matches)?;
    let with = match lacking {
        Some(0) => "with all data".to_owned(),
        Some(lacking) => format!("without {lacking} parts of artefacts"),
        None => "with the data of this machine".to_owned(),
    };
    place.say(json!({"left": identity.id, "lacking": lacking}), format!("left the cluster {with}; {began}"))
}

/// Fetches the parts of artefacts that only other machines have, and returns how many are still missing, if that is known.
fn gather(data: &Path, may_lack: bool) -> Result<Option<usize>, Failure> {
    let mut config = Config::new(data);
    match super::nats::reopen(&mut config) {
        Err(_) if may_lack => return Ok(None),
        Err(why) => {
            let next = "to leave without the artefacts of other machines, add --incomplete";
            return Err(Failure { text: format!("{}; {next}", why.text), ..why });
        }
        Ok(()) => {}
    }
    let mut opened = Node::open(config.clone());
    // The stopped node holds its journals until its last thread has ended.
    for _ in 0..100 {
        if opened.as_ref().is_err_and(|error| error.to_string().contains("is in use by")) {
            std::thread::sleep(std::time::Duration::from_millis(50));
            opened = Node::open(config.clone());
        }
    }
    let node = opened.map_err(|error| Failure::fault(error.to_string()))?;
    match &parts::gather(&node, Progress::bytes("fetched"))?[..] {
        errors @ [first, ..] if !may_lack => Err(Failure::fault(format!(
            "could not fetch {} parts of artefacts ({first}); run `synod cluster leave --removed` again, with --incomplete to do without them",
            errors.len()
        ))),
        errors => Ok(Some(errors.len())),
    }
}

/// Changes the members through a running node: `drain`, `remove` or `transfer`.
pub async fn change(place: &Place, verb: &str, matches: &ArgMatches) -> Result<Exit, Failure> {
    if verb == "drain" {
        copies::drain(place, matches).await?;
    } else {
        let id = matches.number("member").unwrap_or_default();
        place.synod()?.post("/cluster", &json!({verb: {"id": id}})).await?;
    }
    // The change was made, also if the next leader is not elected yet.
    status(place).await.map(|_| Exit::Done)
}

/// Starts the node in the background, unless it shall not.
fn begin(place: &Place, matches: &ArgMatches) -> Result<String, Failure> {
    let data = place.options.data_dir();
    if matches.is("no-start") {
        return Ok(format!("start the node with: synod serve --data {}", data.display()));
    }
    let started = super::quick(async { Ok(start::ensure(&place.options, &place.space).await) })?;
    started.map_err(|(why, next)| Failure::fault(format!("{why}; run {next}")))?;
    Ok(format!("the node runs in the background; its output is in {}", data.join("serve.log").display()))
}

/// Prints the members. The exit code tells whether every space has a leader that answers.
pub async fn status(place: &Place) -> Result<Exit, Failure> {
    let about = copies::cluster(&place.synod()?).await?;
    if about.is_null() {
        return place.say(about, "this node runs alone; begin a cluster with: synod cluster init");
    }
    let (mut lines, mut has_leaders) = (Vec::new(), true);
    for (name, group) in about["spaces"].as_object().into_iter().flatten() {
        let members = super::items(&group["members"]);
        let voters = members.iter().filter(|member| member["votes"] == true).count();
        let newest = group["entries"].as_u64().unwrap_or_default();
        // Only the leader knows how far the others are. If it does not answer, the asked node says what it knows.
        let is_told = members.iter().any(|member| !member["entries"].is_null());
        has_leaders &= is_told && !group["leader"].is_null();
        let is_current = |member: &&Value| {
            let is_heard = member["heard_ms"].as_u64().is_some_and(|ms| ms < 2_000);
            member["votes"] == true
                && (is_heard || member["id"] == group["leader"])
                && member["entries"].as_u64().is_some_and(|has| has + NEAR >= newest)
        };
        let alive = members.iter().filter(is_current).count();
        // The servers of NATS form the majority, so one node is enough.
        let spare = alive.saturating_sub(if about["order"] == "nats" { 1 } else { voters / 2 + 1 });
        let machines = if spare == 1 { "machine" } else { "machines" };
        lines.push(match (group["leader"].is_null(), is_told) {
            (true, _) => {
                format!("space {name}: no leader; {}", group["why"].as_str().unwrap_or("no majority"))
            }
            (false, false) => format!("space {name}: its leader does not answer; try again in a second"),
            (false, true) => format!("space {name}: you can lose {spare} {machines}"),
        });
        let mut table = Table::new(["member", "address", "role", "entries", "last heard"]);
        for member in members {
            let role = match (member["id"] == group["leader"], member["votes"] == true) {
                (true, _) => "leader",
                (false, true) if is_told && !is_current(&member) => "behind",
                (false, true) => "follower",
                (false, false) if member["keeper"] == true => "keeper",
                (false, false) => "catching up",
            };
            let heard = member["heard_ms"].as_u64().map_or(String::new(), |ms| format!("{ms} ms ago"));
            let text = |value: &Value| value.as_u64().map_or(String::new(), |number| number.to_string());
            table.row([
                text(&member["id"]),
                member["address"].as_str().unwrap_or_default().to_owned(),
                role.to_owned(),
                text(&member["entries"]),
                heard,
            ]);
        }
        lines.push(table.text(Paint::stdout()));
    }
    lines.extend(copies::table(super::items(&about["artefacts"]), Paint::stdout()));
    place.say(about, lines.join("\n"))?;
    Ok(if has_leaders { Exit::Done } else { Exit::Fault })
}
