//! Tests rights: a table with a row for each verb and a column for each role is compared with the fold.
//!
//! Every verb is tried on objects with the prefix `in/` and on the same objects in `out/`.
//! A new verb without a row fails the test, so its rights must be decided.
//! Every answer and refusal for a principal limited to `in/` is searched for names and bodies from `out/`.

pub mod stage;
pub mod table;

use crate::common::{OWNER, Who, World};
use stage::{SECRET, Stage};
use std::collections::BTreeSet;
use synod_core::catalogue;
use synod_core::refusal::Code;
use table::{COMMANDS, QUERIES, Row};

/// The principals, one for each column: the owner; an admin limited to `in/`; an agent; an agent limited to `in/`; a reader; a reader limited to `in/`.
const ROLES: [&str; 6] = [OWNER, "chief", "hand", "guest", "eye", "glass"];

/// The principals that are limited to `in/`.
const CONFINED: [&str; 3] = ["chief", "guest", "glass"];

/// The outcome of a verb: the answer or refusal as text, and the code of the refusal.
type Came = (String, Option<Code>);

type Try = fn(&mut Stage, &str, &str, &str) -> Came;

/// Tries a command as the principal's own agent; for admins, which may act as every agent, also as the owners of the objects.
fn try_command(stage: &mut Stage, principal: &str, name: &str, json: &str) -> Came {
    let mut as_agent = |agent: &str| try_as(stage, Who { principal, ..Who::agent(agent) }, name, json);
    let own = as_agent(principal);
    let others = ["in/ann", "in/ben", "out/ann", "out/ben"];
    match own.1 {
        Some(Code::Denied) if [OWNER, "chief"].contains(&principal) => {
            others.into_iter().map(as_agent).find(|came| came.1 != Some(Code::Denied)).unwrap_or(own)
        }
        _ => own,
    }
}

/// Sends the command in a transaction whose second command is always refused, so that the space does not change.
fn try_as(stage: &mut Stage, who: Who<'_>, name: &str, json: &str) -> Came {
    if name.starts_with("space.") {
        return really(stage, who, name, json);
    }
    let both = format!(r#"{{"commands":[{{"{name}":{json}}},{{"agent.join":{{"name":"@"}}}}]}}"#);
    let refusal = stage.world.call(who, "space.txn", &both).expect_err("the second command is refused");
    match refusal.text.strip_prefix("command 2 ") {
        Some(_) => (String::new(), None),
        None => (refusal.text.to_string(), Some(refusal.code)),
    }
}

/// Carries out the command in a copy of the space.
fn really(stage: &Stage, who: Who<'_>, name: &str, json: &str) -> Came {
    match stage.again().call(who, name, json) {
        Ok(reply) => (reply.to_string(), None),
        Err(refusal) => (refusal.text.to_string(), Some(refusal.code)),
    }
}

fn try_query(stage: &mut Stage, principal: &str, name: &str, json: &str) -> Came {
    match stage.world.ask(principal, name, json) {
        Ok(answer) => (answer, None),
        Err(refusal) => (refusal.text.to_string(), Some(refusal.code)),
    }
}

/// `*` if a role may do it everywhere, `i` only in `in/`, `-` nowhere, `?` only outside.
fn cell(stage: &mut Stage, role: &str, row: &Row, attempt: Try) -> char {
    let mut may = |side: &str| {
        let json = stage.fill(side, row.1);
        let (_, code) = attempt(stage, role, row.0, &json);
        match code {
            Some(Code::Denied | Code::Unauthenticated) => false,
            // An object that exists for the owner but not for this role is hidden from the role.
            Some(Code::NotFound) => attempt(stage, OWNER, row.0, &json).1 == Some(Code::NotFound),
            _ => true,
        }
    };
    match (may("in"), may("out")) {
        (true, true) => '*',
        (true, false) => 'i',
        (false, false) => '-',
        (false, true) => '?',
    }
}

fn compare(rows: &[Row], attempt: Try, specs: impl Iterator<Item = &'static catalogue::Spec>) {
    let mut stage = Stage::new();
    let mut wrong = Vec::new();
    let named: BTreeSet<&str> = rows.iter().map(|row| row.0).collect();
    for spec in specs.filter(|spec| spec.is_public()) {
        if !named.contains(spec.name().as_str()) {
            wrong.push(format!("{} has no row: add one with its rights", spec.name()));
        }
    }
    for row in rows {
        let cells: Vec<String> =
            ROLES.iter().map(|role| cell(&mut stage, role, row, attempt).to_string()).collect();
        if cells.join(" ") != row.2 {
            wrong.push(format!("{} {}: {} and not {}", row.0, row.1, cells.join(" "), row.2));
        }
    }
    assert!(wrong.is_empty(), "columns: {}\n{}", ROLES.join(" "), wrong.join("\n"));
}

#[test]
fn every_command_is_for_whom_the_table_says() {
    compare(COMMANDS, try_command, catalogue::commands());
}

#[test]
fn every_query_is_for_whom_the_table_says() {
    compare(QUERIES, try_query, catalogue::queries());
}

#[test]
fn nobody_confined_is_told_what_lies_outside() {
    let mut stage = Stage::new();
    let mut told = Vec::new();
    // An agent that knows the hash of an artefact may read it and its name.
    let rows = |rows: &'static [Row]| rows.iter().filter(|row| !row.1.contains("$blob"));
    for role in CONFINED {
        let mut look = |row: &Row, json: &str, text: String| {
            // A refusal may repeat the caller's own words.
            if text.contains(SECRET) || (text.contains("out/") && !json.contains("out/")) {
                told.push(format!("{role}: {} {json}: {text}", row.0));
            }
        };
        for (row, side) in rows(QUERIES).flat_map(|row| [(row, "in"), (row, "out")]) {
            let json = stage.fill(side, row.1);
            look(row, &json, try_query(&mut stage, role, row.0, &json).0);
        }
        for (row, side) in rows(COMMANDS).flat_map(|row| [(row, "in"), (row, "out")]) {
            let json = stage.fill(side, row.1);
            let who = Who { principal: role, ..Who::agent(role) };
            let (text, code) = try_as(&mut stage, who, row.0, &json);
            look(row, &json, if code.is_some() { text } else { really(&stage, who, row.0, &json).0 });
        }
    }
    assert!(told.is_empty(), "{}", told.join("\n"));
}

#[test]
fn an_admin_that_is_confined_gives_nobody_more_than_it_has() {
    let mut world = World::new();
    let chief = Who { principal: "chief", ..Who::agent("chief") };
    let mut say = |who: Who<'_>, name: &str, json: &str| world.call(who, name, json).map_err(|no| no.code);
    say(Who::agent(OWNER), "space.grant", r#"{"principal":"chief","role":"admin","prefixes":["in/"]}"#)
        .unwrap();
    say(Who::agent(OWNER), "space.grant", r#"{"principal":"hand","role":"agent"}"#).unwrap();
    for beyond in [
        r#"{"principal":"chief","role":"admin","prefixes":[""]}"#,
        r#"{"principal":"in/new","role":"agent"}"#,
        r#"{"principal":"in/new","role":"agent","prefixes":["in/","out/"]}"#,
        r#"{"principal":"new","role":"agent","prefixes":["in/"]}"#,
        r#"{"principal":"hand","role":"agent","prefixes":["in/"]}"#,
    ] {
        assert_eq!(say(chief, "space.grant", beyond), Err(Code::Denied), "{beyond}");
    }
    assert_eq!(say(chief, "space.revoke", r#"{"principal":"hand"}"#), Err(Code::Denied));
    say(chief, "space.grant", r#"{"principal":"in/new","role":"agent","prefixes":["kv:in/x"]}"#).unwrap();
    say(chief, "space.revoke", r#"{"principal":"in/new"}"#).unwrap();
}

#[test]
fn what_a_revoked_principal_left_is_not_the_next_ones() {
    fn say(world: &mut World, who: Who<'_>, name: &str, json: &str) -> serde_json::Value {
        world.call(who, name, json).unwrap_or_else(|no| panic!("{name} {json}: {no}"))
    }
    let mut world = World::new();
    let (owner, wren) = (Who::agent(OWNER), Who::agent("wren"));
    let hand = Who { principal: "hand", ..Who::agent("hand") };
    let grant = r#"{"principal":"hand","role":"agent"}"#;
    let set = r#"{"schedule":"s","every_ms":60000,"commands":[{"kv.put":{"key":"k","value":1}}]}"#;
    say(&mut world, owner, "space.grant", grant);
    say(&mut world, hand, "schedule.set", set);
    let auction = say(&mut world, owner, "auction.ask", r#"{"market":"m"}"#)["auction"].clone();
    say(&mut world, hand, "auction.bid", &format!(r#"{{"auction":{auction},"cost":1}}"#));
    say(&mut world, wren, "auction.bid", &format!(r#"{{"auction":{auction},"cost":5}}"#));
    say(&mut world, owner, "space.revoke", r#"{"principal":"hand"}"#);
    // The cheapest bid was withdrawn when its principal was revoked.
    world.time += 40_000;
    world.pulse();
    let won = say(&mut world, wren, "auction.attend", "{}")["awards"][0]["auction"].clone();
    assert_eq!(won, auction);
    // A new principal with the same name does not run the schedule of the old one, but its own.
    say(&mut world, owner, "space.grant", grant);
    world.time += 120_000;
    world.pulse();
    assert!(world.ask(OWNER, "kv.get", r#"{"key":"k"}"#).is_err());
    say(&mut world, hand, "schedule.set", set);
    world.time += 120_000;
    world.pulse();
    assert!(world.ask(OWNER, "kv.get", r#"{"key":"k"}"#).is_ok());
}
