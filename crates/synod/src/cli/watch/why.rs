//! `synod why ID`: explains the state of something, and what happens next.
//!
//! The node finds out what the name refers to and words the explanation (`space.why`); this module prints it.
//! File names are taken relative to the repository's root, from any directory and worktree.

use super::status;
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::json::object_of;
use crate::cli::common::place;
use crate::cli::common::place::Place;
use crate::cli::programs::run;
use crate::cli::show;
use crate::cli::show::paint::Paint;
use crate::cli::show::time;
use clap::{Arg, ArgMatches, Command};
use serde_json::{Map, Value, json};
use std::io::Write;
use synod_client::Space;

/// Defines the command.
pub fn command() -> Command {
    Command::new("why")
        .about("Explain the state of a task, lock, agent, queue or anything else, and what happens next")
        .arg(Arg::new("id").value_name("ID").required(true).help(
            "The number of a task, lock, message, upload, auction, ballot, item or job; or the name of an agent, queue, file, pattern, key, group, topic, journal, blob, election, schedule, pipeline or doc. If several things match, put the kind in front: task:N, lock:NAME, group:NAME",
        ))
        .arg(status::at())
}

/// Prints everything with this name or number.
pub async fn run(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    let id = matches.get_one::<String>("id").map_or("", String::as_str);
    let at = matches.get_one::<String>("at").map(|word| place::at(word)).transpose()?;
    let about = match id.strip_prefix("lock:") {
        Some(path) => run::lock_name(path).map(|name| format!("lock:{name}")),
        None => run::lock_name(id),
    };
    let found = found(&place.space()?, about.as_deref().unwrap_or(id), at.as_deref()).await?;
    let mut out = std::io::stdout().lock();
    if place.json {
        let records = found.into_iter().map(|thing| (word(&thing, "kind").to_owned(), record(thing)));
        writeln!(out, "{}", Value::Object(object_of(records)))?;
        return Ok(Exit::Done);
    }
    let paint = Paint::stdout();
    for thing in &found {
        writeln!(out, "{}", paint.bold(&show::harmless(&head(thing))))?;
        lines(thing).try_for_each(|line| writeln!(out, "  {}", show::harmless(line)))?;
    }
    Ok(Exit::Done)
}

/// The explanation of one thing, such as `agent:heron`, for `top`.
pub async fn explain(space: &Space, about: &str) -> Result<Vec<String>, Failure> {
    let found = found(space, about, None).await?;
    let lines = found.iter().flat_map(|thing| {
        let state = thing["state"].is_string().then(|| head(thing));
        state.into_iter().chain(lines(thing).map(str::to_owned))
    });
    Ok(lines.collect())
}

async fn found(space: &Space, about: &str, at: Option<&str>) -> Result<Vec<Value>, Failure> {
    // For past state the node uses the time of that state.
    let asked = json!({"about": about, "now": at.is_none().then(time::now)});
    let answer = space.request("space", "why").body(asked.to_string()).at(at).send().await?;
    let mut answer = synod_core::json::read(&answer).unwrap_or_default();
    let (index, time) = (answer["index"].take(), answer["time"].take());
    let Value::Array(mut found) = answer["found"].take() else { return Ok(Vec::new()) };
    for thing in &mut found {
        (thing["index"], thing["time"]) = (index.clone(), time.clone());
    }
    Ok(found)
}

fn word<'v>(thing: &'v Value, field: &str) -> &'v str {
    thing[field].as_str().unwrap_or_default()
}

/// What it is, and its state if it has one.
fn head(thing: &Value) -> String {
    let state = thing["state"].as_str().map(|state| format!(" is {state}")).unwrap_or_default();
    format!("{} {}{state}", word(thing, "kind"), word(thing, "name"))
}

/// The reasons, then the next steps.
fn lines(thing: &Value) -> impl Iterator<Item = &str> {
    ["because", "next"]
        .into_iter()
        .flat_map(|part| thing[part].as_array())
        .flatten()
        .filter_map(Value::as_str)
}

/// For programs: the record of the machine that owns the thing, with what other machines know of it.
fn record(mut thing: Value) -> Value {
    /// The lists in the replies after the first, and their names in the record.
    const OF_AGENT: [(&str, &str); 6] = [
        ("tasks", "tasks"),
        ("locks", "locks"),
        ("waits", "lines"),
        ("waits", "waits"),
        ("boxes", "mail"),
        ("jobs", "jobs"),
    ];
    let lists = match thing["kind"].as_str() {
        Some("agent") => &OF_AGENT[..],
        Some("group") => &[("because", "because")],
        _ => &[],
    };
    let mut facts = match thing["facts"].take() {
        Value::Array(facts) => facts.into_iter(),
        _ => Vec::new().into_iter(),
    };
    let mut record = facts.next().unwrap_or_else(|| Map::new().into());
    for (mut fact, (list, name)) in facts.zip(lists) {
        record[name] = fact[list].take();
    }
    if thing["kind"] == "agent" {
        record["mail"] = record["mail"][0].take();
    }
    (record["index"], record["time"]) = (thing["index"].take(), thing["time"].take());
    record
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_several_machines_know_of_an_agent_is_one_record() {
        let facts = json!([{"agent": "heron"}, {"tasks": [1]}, {"locks": []}, {"waits": [2]}, {"waits": [3]}, {"boxes": [{"unread": 4}]}]);
        let thing = json!({"kind": "agent", "facts": facts, "index": 5, "time": 6});
        let expected = json!({"agent": "heron", "tasks": [1], "locks": [], "lines": [2], "waits": [3], "mail": {"unread": 4}, "index": 5, "time": 6});
        assert_eq!(record(thing), expected);
    }
}
