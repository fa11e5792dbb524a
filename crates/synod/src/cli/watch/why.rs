//! `synod why ID`: explains the state of something, and what happens next.
//!
//! The node finds out what the name refers to and words the explanation (`space.why`); this module prints it.
//! File names are taken relative to the repository's root, from any directory and worktree.

use super::status;
use crate::cli::common::exit::{Exit, Failure};

use crate::cli::common::pages::{Whole, ask};
use crate::cli::common::place;
use crate::cli::common::place::Place;
use crate::cli::programs::run;
use crate::cli::show;
use crate::cli::show::paint::Paint;
use crate::cli::show::time;
use clap::{Arg, ArgMatches, Command};
use serde_json::{Map, Value};
use std::io::Write;
use synod_client::Space;
use synod_client::verbs::space::{Why, WhyFound, WhyReply};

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
    let reply = why(&place.space()?, about.as_deref().unwrap_or(id), at.as_deref()).await?;
    let mut out = std::io::stdout().lock();
    if place.json {
        let records = reply.found.iter().map(|thing| (thing.kind.clone(), record(thing, &reply.json)));
        writeln!(out, "{}", Value::Object(Map::from_iter(records)))?;
        return Ok(Exit::Done);
    }
    let paint = Paint::stdout();
    for thing in &reply.found {
        writeln!(out, "{}", paint.bold(&show::harmless(&head(thing))))?;
        lines(thing).try_for_each(|line| writeln!(out, "  {}", show::harmless(line)))?;
    }
    Ok(Exit::Done)
}

/// The explanation of one thing, such as `agent:heron`, for `top`.
pub async fn explain(space: &Space, about: &str) -> Result<Vec<String>, Failure> {
    let reply = why(space, about, None).await?;
    let lines = reply.found.iter().flat_map(|thing| {
        let state = thing.state.is_some().then(|| head(thing));
        state.into_iter().chain(lines(thing).cloned())
    });
    Ok(lines.collect())
}

async fn why(space: &Space, about: &str, at: Option<&str>) -> Result<Whole<WhyReply>, Failure> {
    // For past state the node uses the time of that state.
    let why = Why { about: about.into(), now: at.is_none().then(time::now), session: None };
    Ok(ask(space, &why, at).await?)
}

/// What it is, and its state if it has one.
fn head(thing: &WhyFound) -> String {
    let state = thing.state.as_ref().map(|state| format!(" is {state}")).unwrap_or_default();
    format!("{} {}{state}", thing.kind, thing.name)
}

/// The reasons, then the next steps.
fn lines(thing: &WhyFound) -> impl Iterator<Item = &String> {
    thing.because.iter().chain(&thing.next)
}

/// For programs: the record of the machine that owns the thing, with what other machines know of it, and the index and time of the reply.
fn record(thing: &WhyFound, reply: &Value) -> Value {
    /// The lists in the replies after the first, and their names in the record.
    const OF_AGENT: [(&str, &str); 6] = [
        ("tasks", "tasks"),
        ("locks", "locks"),
        ("waits", "lines"),
        ("waits", "waits"),
        ("boxes", "mail"),
        ("jobs", "jobs"),
    ];
    let lists = match thing.kind.as_str() {
        "agent" => &OF_AGENT[..],
        "group" => &[("because", "because")],
        _ => &[],
    };
    let mut facts = thing.facts.iter().cloned();
    let mut record = facts.next().unwrap_or_else(|| Map::new().into());
    for (mut fact, (list, name)) in facts.zip(lists) {
        record[name] = fact[list].take();
    }
    if thing.kind == "agent" {
        record["mail"] = record["mail"][0].take();
    }
    for name in ["index", "time"] {
        record[name] = reply[name].clone();
    }
    record
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn what_several_machines_know_of_an_agent_is_one_record() {
        let facts = json!([{"agent": "heron"}, {"tasks": [1]}, {"locks": []}, {"waits": [2]}, {"waits": [3]}, {"boxes": [{"unread": 4}]}]);
        let thing =
            WhyFound { kind: "agent".into(), facts: facts.as_array().unwrap().clone(), ..Default::default() };
        let expected = json!({"agent": "heron", "tasks": [1], "locks": [], "lines": [2], "waits": [3], "mail": {"unread": 4}, "index": 5, "time": 6});
        assert_eq!(record(&thing, &json!({"index": 5, "time": 6})), expected);
    }
}
