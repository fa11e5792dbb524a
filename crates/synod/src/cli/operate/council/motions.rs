//! `synod council propose` and `sign`.

use super::setup::submit;
use super::status::{Seen, health_of};
use crate::cli::common::args::Typed;
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::json::typed;
use crate::cli::common::place::Place;
use crate::cli::show::{counted, harmless, note};
use clap::ArgMatches;
use serde_json::{Value, json};
use std::io::IsTerminal;
use synod_client::verbs::Stamped;
use synod_core::fold::FOLD_VERSION;
use synod_core::machines::space::{Command, Members};
use synod_core::rules::Rules;

use synod_council::client::Client;
use synod_council::health::Row;
use synod_council::motion::Motion;
use synod_council::roll::{Card, Roll};
use synod_council::{Member, quorum, versions};

pub(super) async fn propose(place: &Place, client: &Client, matches: &ArgMatches) -> Result<Exit, Failure> {
    let ((verb, matches), seen) = (matches.subcommand().unwrap_or(("", matches)), Seen::of(client).await?);
    let (command, fields) = command(&seen, verb, matches).map_err(Failure::usage)?;
    let motion =
        Motion::propose(&seen.roll, &client.identity.signer, command, &fields).map_err(Failure::usage)?;
    check(client, &seen, &motion).await.map_err(Failure::refused)?;
    note(describe(&seen, &motion));
    pass_on(place, &seen.roll, &motion)
}

/// The command that a proposal stands for, and its fields.
fn command<'m>(seen: &Seen, verb: &str, matches: &'m ArgMatches) -> Result<(&'m str, Value), String> {
    Ok(match verb {
        "issue" => (
            "ledger.issue",
            json!({"ledger": matches.text("ledger"), "to": matches.text("to"), "amount": matches.number("amount")}),
        ),
        "upgrade" if seen.health.version() >= FOLD_VERSION => {
            return Err(format!("the council uses fold version {FOLD_VERSION} already; nothing is to do"));
        }
        "upgrade" => ("space.upgrade", json!({"to": FOLD_VERSION})),
        "command" => {
            let fields = serde_json::from_str(matches.text("fields"))
                .map_err(|error| format!("the fields are not JSON: {error}"))?;
            (matches.text("command"), fields)
        }
        _ => {
            let advice = if verb == "remove" {
                "; to replace one, use `synod council propose swap NAME CARD`"
            } else {
                ""
            };
            let mut fields =
                Motion::members(&seen.chosen, &members(seen, verb, matches)?).map_err(|why| why + advice)?;
            fields["keep_agents"] = (verb == "cancel" || verb == "add" && matches.is("keep-agents")).into();
            ("space.members", fields)
        }
    })
}

/// The list of members that a proposal asks for. It builds on a change that still waits.
fn members(seen: &Seen, verb: &str, matches: &ArgMatches) -> Result<Vec<Member>, String> {
    let mut members = seen.chosen.members.clone();
    let card = || matches.text("card").parse::<Card>()?.member();
    let find = |name: &str| {
        let found = seen.chosen.members.iter().position(|member| *member.name == *name);
        found.ok_or_else(|| format!("no member is named `{name}`; `synod council status` lists them"))
    };
    match verb {
        "add" => match find(&card()?.name) {
            Ok(at) => members[at] = card()?,
            Err(_) => members.push(card()?),
        },
        "swap" => members[find(matches.text("name"))?] = card()?,
        "remove" => drop(members.remove(find(matches.text("name"))?)),
        _ => members.clone_from(&seen.roll.members),
    }
    if members == seen.chosen.members {
        return Err("this would not change the members; `synod council status` lists them".to_owned());
    }
    Ok(members)
}

/// The rules of the council; the newest ones if it is ahead of this build.
fn rules(seen: &Seen) -> Rules {
    Rules::of(seen.health.version().into()).unwrap_or(Rules::NEWEST)
}

/// Refuses a motion after which the council could not decide.
async fn check(client: &Client, seen: &Seen, motion: &Motion) -> Result<(), String> {
    let version = seen.health.version();
    versions::check(version, &motion.0).map_err(|why| why.text)?;
    let (rows, advice): (Vec<_>, _) = match motion.of_space() {
        Some(Command::Upgrade(upgrade)) => {
            let with = |row: &Row| (row.member.name.clone(), row.newest() >= Some(upgrade.to));
            (seen.health.rows.iter().map(with).collect(), "start them with the new release first")
        }
        Some(Command::Members(list)) if !list.members.is_empty() => {
            let waits = rules(seen).protects_owners();
            if waits {
                check_leaving(seen, &list.members)?;
            }
            let counts = |row: &Row| {
                row.fault.is_none()
                    || waits && (row.status.is_some() || !seen.roll.members.contains(&row.member))
            };
            let rows = health_of(client, &seen.roll.with(list.number, &list.members)).await.rows;
            let advice =
                "start them first, or replace a lost one with `synod council propose swap NAME CARD`";
            (rows.iter().map(|row| (row.member.name.clone(), counts(row))).collect(), advice)
        }
        _ => return Ok(()),
    };
    let missing: Vec<&str> = rows.iter().filter(|(_, counts)| !counts).map(|(name, _)| &**name).collect();
    let (all, needed) = (rows.len(), quorum(rows.len()));
    if all - missing.len() < needed {
        let missing = harmless(&missing.join(", "));
        return Err(format!(
            "this would stop the council: it would need {needed} of {all} members, and could not count on {missing}; {advice}"
        ));
    }
    if !missing.is_empty() {
        note(format!("warning: afterwards, the council cannot count on {}", harmless(&missing.join(", "))));
    }
    Ok(())
}

/// The old members decide until the new ones have caught up, so a new node cannot take the address of one that is needed.
fn check_leaving(seen: &Seen, list: &[Member]) -> Result<(), String> {
    let running = seen.health.rows.iter().filter(|row| row.status.is_some()).map(|row| &row.member);
    let (staying, leaving): (Vec<_>, Vec<_>) =
        running.partition(|old| list.iter().any(|new| new.key == old.key));
    for old in leaving.iter().filter(|_| staying.len() < quorum(seen.roll.members.len())) {
        let needed = format!("the old node of {} must run until the change is complete", harmless(&old.name));
        if list.iter().any(|new| new.address == old.address) {
            return Err(format!(
                "this would stop the council: {needed}; give the new one another address, or start the members that are down"
            ));
        }
        note(format!("warning: {needed}"));
    }
    Ok(())
}

pub(super) async fn sign(place: &Place, client: &Client, matches: &ArgMatches) -> Result<Exit, Failure> {
    let seen = Seen::of(client).await?;
    let roll = &seen.roll;
    let motion = Motion::read(roll, matches.text("motion")).map_err(Failure::usage)?;
    note(format!(
        "{}\nsigned by {}; expires in {}",
        describe(&seen, &motion),
        motion.signers(roll).join(", "),
        synod_core::span::about(motion.0.until.since(synod_council::now()))
    ));
    check(client, &seen, &motion).await.map_err(Failure::refused)?;
    if !matches.is("yes") && !is_confirmed()? {
        return Err(Failure::refused("not signed"));
    }
    let motion = motion.sign(roll, &client.identity.signer).map_err(Failure::usage)?;
    if motion.missing(roll) > 0 {
        return pass_on(place, roll, &motion);
    }
    let mut reply = submit(client, motion.0.request.clone()).await?;
    let mut text = format!("carried out at index {}", typed::<Stamped>(reply.clone())?.index);
    if let Some(Command::Members(list)) = motion.of_space() {
        let needs_node =
            rules(&seen).protects_owners() && list.members.iter().any(|it| !roll.members.contains(it));
        let waits = needs_node || client.follow(list.number).await.is_err();
        reply["changing"] = waits.into();
        if waits {
            text += "\nthe new list votes once its nodes have caught up; `synod council status` shows that";
        }
        if list.members.iter().any(|member| roll.member(&member.key).is_none()) {
            reply["invitation"] = client.roll().to_string().into();
            text += &format!("\non the new member's machine, run:\n  synod council join {}", client.roll());
        }
    }
    place.say(reply, text)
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
fn describe(seen: &Seen, motion: &Motion) -> String {
    let Some(Command::Members(Members { number, members: new, keep_agents })) = motion.of_space() else {
        return harmless(&format!("motion: {} {}", motion.0.spec.name(), motion.0.fields));
    };
    let old = &seen.chosen.members;
    let line = |what: &str, member| format!("\n  {what:6} {}", Card::of(member).to_string().escape_debug());
    let removed = old.iter().filter(|it| !new.contains(it)).map(|it| line("remove", it));
    let added = new.iter().filter(|it| !old.contains(it)).map(|it| line("add", it));
    let fate = |new: &Member| match keep_agents || !rules(seen).protects_owners() {
        true if seen.roll.members.contains(new) => {
            "do not come back if the change has ended them; use `synod council admit --replace`, and set the schedules again"
        }
        true => "stay valid",
        false => "end with the old key; --keep-agents would keep them",
    };
    let rekeyed = new.iter().filter(|new| old.iter().any(|it| it.name == new.name && it.key != new.key));
    let rekeyed =
        rekeyed.map(|it| format!("\n  the agents and schedules of {} {}", harmless(&it.name), fate(it)));
    // A motion for a later list would be compared with the wrong members here.
    let when = if number == seen.chosen.number + 1 { "" } else { " (NOT the present list; do not sign)" };
    format!("motion: change the members{when}{}", removed.chain(added).chain(rekeyed).collect::<String>())
}
