//! `synod MACHINE VERB`: runs the command of any spec.

use super::{list, own_task, runs, steps, words};
use crate::cli::common::args::Typed;
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::place::Place;
use crate::cli::common::{pages, place, rights};
use crate::cli::programs::work::source::Source;
use crate::cli::show::paint::Paint;
use crate::cli::{grammar, show};
use clap::ArgMatches;
use serde_json::Value;
use std::io::Write;
use synod_client::repository::Paths;
use synod_client::verbs::queue::{Claim, List, Purge, Push, Stats};
use synod_client::{Call, Space};
use synod_core::catalogue::Spec;
use synod_core::json;

/// Runs the command.
pub async fn run(place: &Place, machine: &str, matches: &ArgMatches) -> Result<Exit, Failure> {
    let Some((verb, matches)) = matches.subcommand() else { return Ok(Exit::Usage) };
    let Some(spec) = grammar::find(machine, verb) else {
        return Err(Failure::usage(format!("no command `{machine} {verb}`; see: synod help {machine}")));
    };
    send(place, spec, matches).await
}

/// Sends the command of a spec, and prints the reply.
pub async fn send(place: &Place, spec: &'static Spec, matches: &ArgMatches) -> Result<Exit, Failure> {
    let body = named(spec, words::object(spec, matches)?);
    send_body(place, spec, matches, body).await
}

/// The same with these fields, as JSON.
pub async fn send_body(
    place: &Place,
    spec: &'static Spec,
    matches: &ArgMatches,
    body: String,
) -> Result<Exit, Failure> {
    let at = matches.word(grammar::AT).map(place::at).transpose()?;
    let space = own_task::space(place, &spec.name(), matches).await?;
    if let (false, Ok(Value::Object(fields))) = (place.json, serde_json::from_str(&body))
        && let Some(states) = list::states(spec, &fields)
    {
        return list::run(&space, spec, fields, states, at.as_deref()).await;
    }
    if spec.name() == "queue.steps" && !place.json {
        return steps::run(&space, pages::parse(&body)?, at.as_deref()).await;
    }
    let body = if spec.name() == "queue.retry" { steps::with_paths(&space, body).await? } else { body };
    let claim: Option<Claim> = if spec.name() == "queue.claim" { pages::parse(&body).ok() } else { None };
    if let Some(claim) = &claim {
        note_missing_queue(&space, claim).await;
    }
    let is_for_person = place.guessed && !place.json;
    let push: Option<Push> =
        if spec.name() == "queue.push" && is_for_person { pages::parse(&body).ok() } else { None };
    let purge: Option<Purge> =
        if spec.name() == "queue.purge" && !place.json { pages::parse(&body).ok() } else { None };
    let unchanged = (spec.name() == "space.set" && !place.json).then(|| unchanged_by(&body)).flatten();
    let send = async |space: &Space, key: Option<&str>| {
        Ok(guarded(space, spec, matches)?.key(key).at(at.as_deref()).body(&*body).send().await)
    };
    let mut text = own_task::send(place, &space, (&spec.name(), &body), matches, send).await?;
    // The node sees only a small number, and asks whether dollars were meant.
    if spec.name() == "fleet.budget"
        && !place.json
        && matches.word("cost").is_some_and(|it| it.starts_with('$'))
    {
        let mut reply: serde_json::Map<String, Value> = serde_json::from_str(&text).unwrap_or_default();
        reply.retain(|name, _| name != "note");
        text = Value::Object(reply).to_string();
    }
    let exit = answer(place, spec, &text)?;
    unchanged.into_iter().for_each(crate::cli::show::note);
    if spec.name() == "queue.show" && !place.json {
        steps::show_first(&space, &pages::parse(&text)?, at.as_deref()).await?;
    }
    if let Some(push) = push {
        note_workers_elsewhere(&space, &push.queue).await;
    }
    if spec.name() == "queue.cancel" && !place.json {
        super::matching::note_cancelled(&space, &pages::parse(&text)?).await;
    }
    if spec.name() == "queue.retry" && !place.json {
        super::matching::note_left(&pages::parse(&text)?);
    }
    if let Some(purge) = purge {
        note_unpurged(&space, &purge).await;
    }
    if matches!((spec.machine, spec.verb), ("fleet", "budget" | "protect")) && !place.json {
        rights::warn_without_agents(&space).await;
    }
    if let Some(claim) = claim
        && exit == Exit::Nothing
        && !place.json
    {
        note_other_spaces(&space, &claim.queue).await;
    }
    Ok(exit)
}

/// A call with the request key and the guards of the command line.
pub fn guarded<'s>(space: &'s Space, spec: &Spec, matches: &ArgMatches) -> Result<Call<'s>, Failure> {
    let mut call = space.request(spec.machine, spec.verb).key(matches.word(grammar::KEY));
    for lock in matches.words(grammar::IF_LOCK) {
        let (name, fence) = held(&lock, "--if-lock takes NAME@FENCE, such as src/auth@1240")?;
        call = call.if_lock(name, fence);
    }
    for term in matches.words(grammar::IF_TERM) {
        let (name, term) = held(&term, "--if-term takes NAME@TERM, such as nightly-job@871")?;
        call = call.if_term(name, term);
    }
    Ok(call)
}

/// Replaces paths in commands about locks and texts with the names that they have in this repository.
pub fn named(spec: &Spec, body: String) -> String {
    let fields: &[&str] = match spec.machine {
        "lock" => &["names", "name", "touching"],
        "text" => &["text"],
        _ => return body,
    };
    let Ok(here) = std::env::current_dir() else { return body };
    let paths = Paths::of(&here);
    let Ok(Value::Object(mut members)) = serde_json::from_str::<Value>(&body) else { return body };
    if paths.repository().is_none() {
        return body;
    }
    // Paths outside of the repository are left for the node to refuse.
    let name = |value: &mut Value| {
        if let Some(known) = value.as_str().and_then(|typed| paths.lock_name(typed).ok()) {
            *value = known.into();
        }
    };
    for field in fields {
        match members.get_mut(*field) {
            Some(Value::Array(names)) => names.iter_mut().for_each(name),
            Some(one) => name(one),
            None => {}
        }
    }
    Value::Object(members).to_string()
}

/// Prints other spaces in which the queue has ready tasks: agents may have been started in another folder.
async fn note_other_spaces(space: &Space, queue: &str) {
    for (other, ready) in space.ready_elsewhere(queue).await {
        let line = format!("space `{other}` has {ready} ready in queue `{queue}`; add --space {other}");
        show::note(show::harmless(&line));
    }
}

/// Prints other spaces with workers for a queue that has none here: programs use `default`, also in a repository.
async fn note_workers_elsewhere(space: &Space, queue: &str) {
    let stats = space.send(&Stats { queue: queue.into() }).await;
    if stats.is_ok_and(|stats| stats.ready == stats.pushed && stats.claimers == 0) {
        for (other, _) in space.workers_elsewhere(queue).await {
            let here = space.name();
            let line = format!(
                "no worker takes from `{queue}` in space `{here}`, but one does in `{other}`; push with --space {other}, or start the worker with SYNOD_SPACE={here}"
            );
            show::note(show::harmless(&line));
        }
    }
}

/// Prints which tasks are left after a purge.
async fn note_unpurged(space: &Space, Purge { queue, ended }: &Purge) {
    if *ended {
        for state in ["done", "dead", "cancelled"] {
            let list = List {
                queue: Some(queue.clone()),
                state: Some(state.into()),
                limit: Some(1),
                ..List::default()
            };
            if space.send(&list).await.is_ok_and(|left| !left.tasks.is_empty()) {
                show::note(format!(
                    "not purged: some {state} tasks; a purge handles at most 1000, and leaves those that other tasks still need"
                ));
            }
        }
        return;
    }
    let Ok(stats) = space.send(&Stats { queue: queue.into() }).await else { return };
    let all = [
        (stats.ready, "ready"),
        (stats.waiting, "waiting"),
        (stats.leased, "leased"),
        (stats.parked, "parked"),
    ];
    for (count, state) in all {
        if count > 0 {
            show::note(show::harmless(&format!(
                "not purged: {count} {state}; cancel them with: synod queue cancel --queue {} --state {state}",
                crate::cli::agents::setup::shell(queue)
            )));
        }
    }
}

/// Notes that a claim is for a queue that does not exist yet: its name may be mistyped.
async fn note_missing_queue(space: &Space, claim: &Claim) {
    if let Some(missing) = Source::Queue(claim.queue.clone()).missing(space).await {
        let then = match claim.wait_ms.unwrap_or(0) {
            0 => "list the queues with: synod queue queues",
            _ => "waiting for its first task",
        };
        show::note(format!("{}; {then}", show::harmless(&missing)));
    }
}

/// A name and the fence behind the last `@`.
fn held<'t>(text: &'t str, takes: &str) -> Result<(&'t str, u64), Failure> {
    let held = text.rsplit_once('@').and_then(|(name, fence)| Some((name, fence.parse().ok()?)));
    held.ok_or_else(|| Failure::usage(format!("{takes}, not `{text}`")))
}

/// The names of the empty lists in a reply that brought nothing: for a command all lists, for a query only tasks and messages.
fn brought_nothing<'r>(spec: &Spec, reply: &'r Value) -> Option<Vec<&'r str>> {
    let counts = |name: &str| !spec.is_query() || ["tasks", "messages"].contains(&name);
    let members = reply.as_object().into_iter().flatten().filter(|(name, _)| spec.waits() && counts(name));
    let lists = members.filter_map(|(name, value)| Some((name.as_str(), value.as_array()?)));
    let lists: Option<Vec<&str>> = lists.map(|(name, list)| list.is_empty().then_some(name)).collect();
    lists.filter(|lists| !lists.is_empty())
}

/// Prints a reply: unchanged for programs, formatted for people.
pub fn answer(place: &Place, spec: &Spec, text: &str) -> Result<Exit, Failure> {
    let reply: Value = json::read(text)
        .map_err(|_| Failure::fault("the node's reply is not JSON; check the node with: synod doctor"))?;
    let mut out = std::io::stdout().lock();
    let nothing = brought_nothing(spec, &reply);
    if place.json {
        writeln!(out, "{text}")?;
    } else {
        // A single empty list is reported by `show::reply`.
        if let Some(lists) = nothing.as_ref().filter(|lists| lists.len() > 1) {
            writeln!(out, "no {}", lists.join(" and no "))?;
        }
        let shown = match (spec.machine, spec.verb) {
            ("queue", "tree") => runs::tree(&pages::parse(text)?, Paint::stdout()),
            _ => show::reply(spec.reply, &reply, Paint::stdout()),
        };
        write!(out, "{shown}")?;
    }
    let is_denied = spec.name() == "fleet.reserve" && reply["hold"].is_null();
    Ok(if nothing.is_some() || is_denied { Exit::Nothing } else { Exit::Done })
}

/// What a setting leaves as it is, because it is only the default of a limit that each thing has.
fn unchanged_by(set: &str) -> Option<&'static str> {
    match serde_json::from_str::<Value>(set).ok()?["name"].as_str()? {
        "topic_max_age_ms" | "topic_max_bytes" | "topic_max_count" => {
            Some("existing topics keep their limits; change those with: synod topic configure")
        }
        "blob_keep_ms" => Some("existing blobs keep their time; remove those with: synod blob delete"),
        _ => None,
    }
}
