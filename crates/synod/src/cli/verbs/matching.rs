//! `queue retry` and `queue cancel` for all tasks that match, a page at a time.

use super::words;
use crate::cli::common::args::{Typed, option};
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::pages::Pages;
use crate::cli::common::place::Place;
use crate::cli::grammar;
use crate::cli::show::{self, Progress, counted};
use clap::{ArgGroup, ArgMatches, Command};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use synod_client::steps::{DELETED, GIVEN_UP, PASSED, REPLACED};

const FILTERS: [(&str, &str, &str); 5] = [
    ("label", "LABEL", "Instead of numbers: all tasks with this label"),
    ("queue", "QUEUE", "Instead of numbers: all tasks of this queue"),
    ("state", "STATE", "Only tasks in this state; a retry takes `dead` (the default) or `cancelled`"),
    ("since", "TIME", "Only tasks that were pushed at this time or later"),
    ("until", "TIME", "Only tasks that were pushed before this time"),
];
const BATCH: usize = 100;
/// How often a cancel by label looks for tasks that were pushed while it ran.
const ROUNDS_MAX: usize = 20;

/// Adds the filters to both commands.
pub fn extend(machine: Command) -> Command {
    [("retry", "from"), ("cancel", "replaced_by")].into_iter().fold(machine, |machine, (name, of_one)| {
        if machine.find_subcommand(name).is_none() {
            return machine;
        }
        machine.mut_subcommand(name, |verb| {
            verb.args(FILTERS.map(|(name, value, about)| {
                option(name, value, about).conflicts_with_all([
                    "tasks",
                    of_one,
                    grammar::IF_LOCK,
                    grammar::IF_TERM,
                ])
            }))
            .group(ArgGroup::new("matching").args(["label", "queue"]).multiple(true))
            .mut_arg("tasks", |tasks| tasks.required(false).required_unless_present("matching"))
        })
    })
}

/// Whether the command line has filters.
pub fn is_meant(matches: &ArgMatches) -> bool {
    matches.contains_id("matching")
}

/// The tasks to name.
async fn find(
    space: &synod_client::Space,
    states: &[&str],
    matches: &ArgMatches,
) -> Result<Vec<u64>, Failure> {
    let time = |name| matches.word(name).map(|word| words::whole(name, word)).transpose();
    let mut filter = json!({"label": matches.word("label"), "queue": matches.word("queue"), "since": time("since")?, "until": time("until")?});
    let mut found = BTreeSet::new();
    for state in states {
        filter["state"] = json!(state);
        let mut pages = Pages::new(space, "queue", "list", "tasks", filter.clone());
        while let Some(page) = pages.next().await? {
            found.extend(page.iter().filter_map(|task| task["task"].as_u64()));
        }
    }
    Ok(found.into_iter().collect())
}

async fn why(space: &synod_client::Space, task: u64) -> Result<String, Failure> {
    match space.call("queue", "why", &json!({"task": task})).await {
        Err(synod_client::Error::Refused(_)) => Ok(String::new()),
        reply => Ok(reply?.to_string()),
    }
}

/// Leaves out the children whose parents may have done their work in another way.
async fn without_repeats(
    space: &synod_client::Space,
    tasks: Vec<u64>,
    force: bool,
    refused: &mut Vec<String>,
) -> Result<Vec<u64>, Failure> {
    let mut left = Vec::new();
    for task in tasks {
        let because = if force { String::new() } else { why(space, task).await? };
        match [PASSED, DELETED, GIVEN_UP].into_iter().find(|what| because.contains(what)) {
            Some(what) => refused.push(format!(
                "task {task}: its parent {what}; unless that has made up for it, add `--force`"
            )),
            None => left.push(task),
        }
    }
    Ok(left)
}

/// Those of the new tasks that the cancelled runs have pushed, and that are no part of a compensation.
async fn followers(
    space: &synod_client::Space,
    new: Vec<u64>,
    left: &BTreeSet<u64>,
    compensating: &BTreeSet<u64>,
) -> Result<Vec<u64>, Failure> {
    let (mut followers, mut spared) = (Vec::new(), compensating.clone());
    for task in new {
        let parent = match space.call("queue", "show", &json!({"task": task})).await {
            Err(synod_client::Error::Refused(_)) => None,
            shown => shown?["parent"].as_u64(),
        };
        match parent {
            Some(parent) if spared.contains(&parent) && !left.contains(&task) => drop(spared.insert(task)),
            Some(_) => followers.push(task),
            None => {}
        }
    }
    Ok(followers)
}

/// Retries or cancels them, parents first.
pub async fn run(place: &Place, name: &str, matches: &ArgMatches) -> Result<Exit, Failure> {
    let spec = grammar::find("queue", name).expect("only verbs of the catalogue get filters");
    let (usual, done): (&[&str], _) = match name {
        "retry" => (&["dead"], "retried"),
        // In the order of a task's life, and once more, because tasks move on while they are listed.
        _ => (&["parked", "waiting", "ready", "leased", "parked", "waiting", "ready"], "cancelled"),
    };
    let (space, state) = (place.space()?, matches.word("state"));
    let mut fields: Value = serde_json::from_str(&words::object(spec, matches)?)
        .map_err(|error| Failure::usage(format!("the arguments are no JSON: {error}")))?;
    let mut tasks = find(&space, state.as_ref().map_or(usual, std::slice::from_ref), matches).await?;
    let (mut changed, mut refused, mut progress) = (Vec::<Value>::new(), Vec::new(), Progress::default());
    if name == "retry" {
        tasks = without_repeats(&space, tasks, matches.is("force"), &mut refused).await?;
    }
    let (mut compensating, mut left, mut tried) = (BTreeSet::new(), BTreeSet::new(), BTreeSet::new());
    for round in 1.. {
        tried.extend(tasks.iter().copied());
        let mut batches: Vec<&[u64]> = tasks.chunks(BATCH).rev().collect();
        while let Some(batch) = batches.pop() {
            // The retry of its parent may just have replaced it, and for a single task `force` would overrule that.
            if let ("retry", [task]) = (name, batch)
                && why(&space, *task).await?.contains(REPLACED)
            {
                continue;
            }
            fields["tasks"] = json!(batch);
            match space.call("queue", name, &fields).await {
                Ok(reply) => {
                    changed.extend(reply["tasks"].as_array().into_iter().flatten().cloned());
                    let numbers =
                        |name: &str| reply[name].as_array().into_iter().flatten().filter_map(Value::as_u64);
                    compensating.extend(numbers("compensating"));
                    left.extend(numbers("left"));
                }
                // One task must not keep the others back.
                Err(synod_client::Error::Refused(_)) if batch.len() > 1 => {
                    batches.extend(batch.chunks(1).rev())
                }
                Err(synod_client::Error::Refused(no)) => {
                    refused.push(format!("task {}: {}", batch[0], no.detail))
                }
                Err(fault) => return Err(fault.into()),
            }
            progress.tell(|| format!("{done} {} of {} tasks", changed.len(), tried.len()));
        }
        if name == "retry" || state.is_some() || matches.word("label").is_none() {
            break;
        }
        let new = find(&space, usual, matches).await?.into_iter().filter(|task| !tried.contains(task));
        tasks = followers(&space, new.collect(), &left, &compensating).await?;
        if round == ROUNDS_MAX {
            refused.extend(
                tasks
                    .drain(..)
                    .map(|task| format!("task {task}: it was pushed during the cancel; cancel again")),
            );
        }
        if tasks.is_empty() {
            break;
        }
    }
    if changed.is_empty() && refused.is_empty() {
        return Err(Failure::nothing(format!(
            "no task that matches can be {done}; see `synod queue list` with the same filters"
        )));
    }
    let (mut text, mut json) =
        (format!("{done} {}", counted(changed.len(), "task")), json!({"tasks": changed}));
    if !compensating.is_empty() {
        let named: Vec<_> = compensating.iter().map(u64::to_string).collect();
        text += &format!(" (still compensating: {})", show::some(&named, 20, ", "));
        json["compensating"] = json!(compensating);
        show::note(
            "what these push until they end is not cancelled, because it may be a refund; check it with `synod queue list` and the same filters",
        );
    }
    match &refused[..] {
        [] => place.say(json, text),
        [one] => Err(Failure::refused(format!("{text}, but not {one}"))),
        _ if place.json => {
            Err(Failure::refused(format!("{text}, but not {}", show::some(&refused, 5, "\n"))))
        }
        _ => {
            refused.iter().for_each(|line| show::note(show::harmless(line)));
            Err(Failure::refused(format!("{text}, but not the {} above", refused.len())))
        }
    }
}
