//! `synod council propose` and `sign`.

use super::setup::{invite, present, submit};
use crate::cli::common::args::Typed;
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::json::items;
use crate::cli::common::json::typed;
use crate::cli::common::place::Place;
use crate::cli::show::{counted, harmless, note};
use clap::ArgMatches;
use serde_json::{Value, json};
use std::io::IsTerminal;
use synod_client::verbs::Stamped;
use synod_core::vote::{did_key, unhex};
use synod_council::client::Client;
use synod_council::motion::Motion;
use synod_council::roll::{Card, Roll};

pub(super) async fn propose(place: &Place, client: &Client, matches: &ArgMatches) -> Result<Exit, Failure> {
    let ((verb, matches), roll) = (matches.subcommand().unwrap_or(("", matches)), present(client).await?);
    let (command, fields) = command(&roll, verb, matches).map_err(Failure::usage)?;
    let motion =
        Motion::propose(&roll, &client.identity.signer, &command, &fields).map_err(Failure::usage)?;
    note(describe(&roll, &motion));
    pass_on(place, &roll, &motion)
}

/// The command that a proposal stands for, and its fields.
fn command(roll: &Roll, verb: &str, matches: &ArgMatches) -> Result<(String, Value), String> {
    let mut members = roll.members.clone();
    match verb {
        "issue" => {
            let fields = json!({"ledger": matches.text("ledger"), "to": matches.text("to"), "amount": matches.number("amount")});
            return Ok(("ledger.issue".to_owned(), fields));
        }
        "command" => {
            let fields = serde_json::from_str(matches.text("fields"))
                .map_err(|error| format!("the fields are not JSON: {error}"))?;
            return Ok((matches.text("command").to_owned(), fields));
        }
        "add" => {
            let new = matches.text("card").parse::<Card>()?.member()?;
            match members.iter_mut().find(|member| member.name == new.name) {
                Some(member) => *member = new,
                None => members.push(new),
            }
        }
        _ => members.retain(|member| *member.name != *matches.text("name")),
    }
    if members == roll.members {
        return Err("this would not change the members; `synod council status` lists them".to_owned());
    }
    Ok(("space.members".to_owned(), Motion::members(roll, &members)?))
}

pub(super) async fn sign(place: &Place, client: &Client, matches: &ArgMatches) -> Result<Exit, Failure> {
    let roll = present(client).await?;
    let motion = Motion::read(&roll, matches.text("motion")).map_err(Failure::usage)?;
    note(format!(
        "{}\nsigned by {}; expires in {}",
        describe(&roll, &motion),
        motion.signers(&roll).join(", "),
        synod_core::span::about(motion.0.until.since(synod_council::now()))
    ));
    if !matches.is("yes") && !is_confirmed()? {
        return Err(Failure::refused("not signed"));
    }
    let motion = motion.sign(&roll, &client.identity.signer).map_err(Failure::usage)?;
    if motion.missing(&roll) > 0 {
        return pass_on(place, &roll, &motion);
    }
    let reply = submit(client, motion.0.request.clone()).await?;
    let done = format!("carried out at index {}", typed::<Stamped>(reply.clone())?.index);
    if motion.0.spec.verb == "members" {
        let new = client.follow(roll.number + 1).await.map_err(|no| Failure::fault(no.text))?;
        if new.members.iter().any(|member| roll.member(&member.key).is_none()) {
            return invite(place, &format!("{done}; on the new member's machine, run:"), &new);
        }
    }
    place.say(reply, done)
}

/// The text of a motion cannot be read, so nothing is signed before its owner has seen what it does.
fn is_confirmed() -> Result<bool, Failure> {
    if !std::io::stdin().is_terminal() {
        return Err(Failure::usage(
            "not signed; if you agree to this motion, run the command again with --yes",
        ));
    }
    eprint!("sign it? [y/N] ");
    let mut answer = String::new();
    std::io::stdin().read_line(&mut answer)?;
    Ok(matches!(&*answer.trim().to_ascii_lowercase(), "y" | "yes"))
}

fn pass_on(place: &Place, roll: &Roll, motion: &Motion) -> Result<Exit, Failure> {
    let (signers, missing) = (motion.signers(roll), motion.missing(roll));
    let text = format!(
        "it needs {}; send this to the next owner:\n  synod council sign {motion}",
        counted(missing, "more signature")
    );
    place.say(json!({"motion": motion.to_string(), "signers": signers, "missing": missing}), text)
}

/// What a motion does, from the bytes that are signed.
fn describe(roll: &Roll, Motion(checked): &Motion) -> String {
    if checked.spec.verb != "members" {
        return harmless(&format!("motion: {} {}", checked.spec.name(), checked.fields));
    }
    let fields = serde_json::from_str::<Value>(&checked.fields).unwrap_or_default();
    let card = |name: &str, address: &str, key: &[u8; 32]| {
        format!("{}@{}/{}", name.escape_debug(), address.escape_debug(), did_key(key))
    };
    let old: Vec<String> = roll.members.iter().map(|it| card(&it.name, &it.address, &it.key)).collect();
    let text = |it: &Value, field: &str| it[field].as_str().unwrap_or_default().to_owned();
    let of_json = |it: &Value| {
        card(&text(it, "name"), &text(it, "address"), &unhex(&text(it, "key")).unwrap_or_default())
    };
    let new: Vec<String> = items(&fields["members"]).iter().map(of_json).collect();
    let removed = old.iter().filter(|card| !new.contains(card)).map(|card| format!("\n  remove {card}"));
    let added = new.iter().filter(|card| !old.contains(card)).map(|card| format!("\n  add    {card}"));
    // A motion for a later list would be compared with the wrong members here.
    let when = if fields["number"] == roll.number + 1 { "" } else { " (NOT the present list; do not sign)" };
    format!("motion: change the members{when}{}", removed.chain(added).collect::<String>())
}
