//! `queue retry` and `queue cancel` for all tasks that match, a page at a time.

mod doubles;

use super::words;
use crate::cli::common::args::{Typed, option};
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::pages::Pages;
use crate::cli::common::place::Place;
use crate::cli::grammar;
use crate::cli::show::{self, Progress, counted};
use clap::{ArgGroup, ArgMatches, Command};
use doubles::take_out_doubles;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

const FILTERS: [(&str, &str, &str); 5] = [
    ("label", "LABEL", "Instead of numbers: all tasks with this label"),
    ("queue", "QUEUE", "Instead of numbers: all tasks of this queue"),
    (
        "state",
        "STATE",
        "Only tasks in this state. For a retry: `dead` or `cancelled`. Name the state to take back an earlier cancel by the same filter; otherwise a retry skips what a cancel has stopped",
    ),
    ("since", "TIME", "Only tasks that were pushed at this time or later"),
    ("until", "TIME", "Only tasks that were pushed before this time"),
];
/// In the order of a task's life, and once more, because tasks move on while they are listed. Dead and cancelled tasks remember a cancel by label.
const LIFE: [&str; 9] =
    ["parked", "waiting", "ready", "leased", "parked", "waiting", "ready", "dead", "cancelled"];
const UNFINISHED: usize = 7;
const BY_NAME: &str = "retry it by its number, with `--force` if that is refused";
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
                    grammar::KEY,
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

/// What a list or `show` says about a task.
#[derive(Clone, Default)]
struct Found {
    parent: Option<u64>,
    /// Its queue and its unique key, if it is dead or cancelled.
    unique: Option<(String, String)>,
    /// Whether it has yet to handle its cancel.
    is_cancelling: bool,
    is_done: bool,
}

impl Found {
    fn of(task: &Value) -> Found {
        let text = |name: &str| task[name].as_str().map(str::to_owned);
        let has_failed = task["state"] == "dead" || task["state"] == "cancelled";
        let unique = text("queue").zip(text("unique")).filter(|_| has_failed);
        let is_cancelling = task["cancel"] == "requested" || task["cancel"] == "delivered";
        Found { parent: task["parent"].as_u64(), unique, is_cancelling, is_done: task["state"] == "done" }
    }
}

/// The tasks that match and have one of these further filters.
async fn find(
    space: &synod_client::Space,
    matches: &ArgMatches,
    filters: impl IntoIterator<Item = Value>,
) -> Result<BTreeMap<u64, Found>, Failure> {
    let time = |name| matches.word(name).map(|word| words::whole(name, word)).transpose();
    let mut found = BTreeMap::new();
    for mut filter in filters {
        ["label", "queue"].into_iter().for_each(|name| filter[name] = json!(matches.word(name)));
        (filter["since"], filter["until"]) = (json!(time("since")?), json!(time("until")?));
        let mut pages = Pages::new(space, "queue", "list", "tasks", filter);
        while let Some(page) = pages.next().await? {
            found.extend(page.iter().filter_map(|it| Some((it["task"].as_u64()?, Found::of(it)))));
        }
    }
    Ok(found)
}

/// What a cancel leaves in its tasks, and a retry must repeat.
fn filter_of(matches: &ArgMatches) -> &str {
    matches.word("label").or(matches.word("queue")).unwrap_or_default()
}

/// Those in these states that have yet to handle their cancel.
async fn cancelling(
    space: &synod_client::Space,
    matches: &ArgMatches,
    states: &[&str],
) -> Result<Vec<u64>, Failure> {
    let found = find(space, matches, states.iter().map(|state| json!({"state": state}))).await?;
    Ok(found.into_iter().filter(|(_, it)| it.is_cancelling).map(|(task, _)| task).collect())
}

fn numbers<'r>(reply: &'r Value, name: &str) -> impl Iterator<Item = u64> + use<'r> {
    reply[name].as_array().into_iter().flatten().filter_map(Value::as_u64)
}

/// After a retry: names the children that it has left as they are.
pub fn note_left(reply: &Value) {
    let left: Vec<u64> = numbers(reply, "left").collect();
    if !left.is_empty() {
        show::note(format!(
            "these children do not go on with their parents: {}; see `synod why TASK`, and retry them by their numbers",
            named(&left)
        ));
    }
}

/// After a cancel by number: prints what is left to do for the tasks that go on, and for the first that had ended already.
pub async fn note_cancelled(space: &synod_client::Space, reply: &Value) {
    if let Some(task) = numbers(reply, "compensating").next() {
        show::note(format!(
            "a task that is compensating has not ended, and becomes done if its last step was running; see its end with `synod queue await {task}`"
        ));
    }
    for task in numbers(reply, "ended").take(BATCH) {
        let Ok(shown) = space.call("queue", "show", &json!({"task": task})).await else {
            return show::note(format!(
                "the cancel holds, but the node did not tell whether the ended tasks have compensated; see `synod queue why {task}`"
            ));
        };
        if Found::of(&shown).is_cancelling {
            show::note(format!(
                "task {task} has not handled its cancel; let it do so with `synod queue retry {task}`"
            ));
        }
    }
}

/// The running schedules whose commands have this label, as far as the caller may see them.
async fn scheduled(space: &synod_client::Space, label: &str) -> Result<Vec<Value>, Failure> {
    let (mut found, label) = (Vec::new(), json!(label).to_string());
    let all = match Pages::new(space, "schedule", "list", "schedules", json!({})).all().await {
        Err(synod_client::Error::Refused(_)) => Vec::new(),
        all => all?,
    };
    for name in all.iter().filter(|it| it["state"] == "running").map(|it| &it["schedule"]) {
        let shown = match space.call("schedule", "show", &json!({"schedule": name})).await {
            Err(synod_client::Error::Refused(_)) => continue,
            shown => shown?,
        };
        let mut commands = shown["commands"].as_array().into_iter().flatten().filter_map(Value::as_str);
        found.extend(commands.any(|it| it.contains(&label)).then(|| name.clone()));
    }
    Ok(found)
}

fn named<'t>(tasks: impl IntoIterator<Item = &'t u64>) -> String {
    show::some(&tasks.into_iter().map(u64::to_string).collect::<Vec<_>>(), 20, ", ")
}

/// Retries or cancels them, parents first.
pub async fn run(place: &Place, name: &str, matches: &ArgMatches) -> Result<Exit, Failure> {
    let spec = grammar::find("queue", name).expect("only verbs of the catalogue get filters");
    let is_by_label = name == "cancel" && matches.word("label").is_some();
    let (usual, done) = match name {
        "retry" => (&["dead"][..], "retried"),
        _ => (&LIFE[..if is_by_label { LIFE.len() } else { UNFINISHED }], "cancelled"),
    };
    let (space, state) = (place.space()?, matches.word("state"));
    let mut fields: Value = serde_json::from_str(&words::object(spec, matches)?)
        .map_err(|error| Failure::usage(format!("the arguments are no JSON: {error}")))?;
    let states = state.as_ref().map_or(usual, std::slice::from_ref);
    let spares = is_by_label && matches.word("queue").is_none() && !matches.is("force");
    // The shielded ones are listed last, so that none is new to that list.
    let select = async |after: Option<u64>| {
        let by_state = || states.iter().map(|state| json!({"state": state})).collect();
        let lists = after.map_or_else(by_state, |after| vec![json!({"after": after})]);
        let mut found = find(&space, matches, lists).await?;
        let shielded = spares.then(|| json!({"state": state, "compensations": true, "after": after}));
        let refunds = find(&space, matches, shielded).await?;
        found.retain(|task, it| !refunds.contains_key(task) && (after.is_none() || !it.is_done));
        Ok::<_, Failure>((found, refunds.into_keys().collect::<Vec<_>>()))
    };
    let (mut changed, mut refused, mut progress) = (Vec::<Value>::new(), Vec::new(), Progress::default());
    let resumes = name == "retry" && state == Some("cancelled");
    let ending = if resumes { cancelling(&space, matches, &LIFE[..UNFINISHED]).await? } else { Vec::new() };
    let (mut found, mut left) = select(None).await?;
    let ending = ending.into_iter().filter(|task| !found.contains_key(task));
    refused.extend(
        ending.map(|task| format!("task {task}: it is still being cancelled; try again when it has ended")),
    );
    let mut dropped = Vec::new();
    if name == "cancel" {
        fields["selected_by"] = json!(filter_of(matches));
    } else if !(matches.is("force") && matches.word("queue").is_some()) {
        take_out_doubles(&space, matches, &mut found, &mut refused).await?;
        fields["selected_by"] = json!(state.map_or("", |_| filter_of(matches)));
    }
    let mut tasks: Vec<u64> = found.into_keys().collect();
    let (mut compensating, mut tried, mut stopped) = (BTreeSet::new(), BTreeSet::new(), BTreeSet::new());
    for round in 1.. {
        tried.extend(tasks.iter().copied());
        let mut batches: Vec<&[u64]> = tasks.chunks(BATCH).rev().collect();
        while let Some(batch) = batches.pop() {
            fields["tasks"] = json!(batch);
            match space.call("queue", name, &fields).await {
                Ok(reply) => {
                    changed.extend(reply["tasks"].as_array().into_iter().flatten().cloned());
                    compensating.extend(numbers(&reply, "compensating"));
                    dropped.extend(numbers(&reply, "skipped"));
                    stopped.extend(numbers(&reply, "left").filter(|_| name == "retry"));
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
        if !is_by_label || state.is_some() {
            break;
        }
        // A new task without a parent does not come from the cancelled runs.
        let new = |found: BTreeMap<u64, Found>| -> Vec<u64> {
            found
                .into_iter()
                .filter(|it| it.1.parent.is_some() && !tried.contains(&it.0))
                .map(|it| it.0)
                .collect()
        };
        // The newest come first and by one list, because a chain of short tasks would outrun the lists by state.
        tasks = new(select(tried.last().copied()).await?.0);
        if tasks.is_empty() {
            let found;
            (found, left) = select(None).await?;
            tasks = new(found);
        }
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
    let mut dead = if name == "cancel" { cancelling(&space, matches, &["dead"]).await? } else { Vec::new() };
    dead.retain(|task| tried.contains(task));
    let schedules = if is_by_label { scheduled(&space, filter_of(matches)).await? } else { Vec::new() };
    let skipped = format!("skipped those that another cancel has stopped: {}", named(&dropped));
    if changed.is_empty() && refused.is_empty() && schedules.is_empty() && left.is_empty() && dead.is_empty()
    {
        return Err(Failure::nothing(match dropped.is_empty() {
            true if is_by_label && !tried.is_empty() => {
                "all tasks that match have ended; a retry by another filter now skips them".into()
            }
            true => {
                format!("no task that matches can be {done}; see `synod queue list` with the same filters")
            }
            false if state.is_none() => format!(
                "retried no task, and {skipped}; `--state dead` takes back a cancel by the same filter; if the work of another one is still needed, {BY_NAME}"
            ),
            false => format!("retried no task, and {skipped}; if the work of one is still needed, {BY_NAME}"),
        }));
    }
    let (mut text, mut json) =
        (format!("{done} {}", counted(changed.len(), "task")), json!({"tasks": changed}));
    if !compensating.is_empty() {
        text += &format!(" (still compensating: {})", named(&compensating));
        json["compensating"] = json!(compensating);
        show::note("their running steps may still push tasks, so cancel again when they have ended");
    }
    if !left.is_empty() {
        text += &format!(" and left {}, which shielded steps have pushed", named(&left));
        json["left"] = json!(left);
        show::note("cancel such a task by its number if it is no compensation");
    }
    if let stopped @ [_, ..] = &stopped.difference(&tried).collect::<Vec<_>>()[..] {
        json["left"] = json!(stopped);
        note_left(&json);
    }
    if !dead.is_empty() {
        text +=
            &format!("; dead, and waiting for `synod queue retry` to handle the cancel: {}", named(&dead));
        json["dead"] = json!(dead);
    }
    if !schedules.is_empty() {
        let names: Vec<_> =
            schedules.iter().filter_map(Value::as_str).map(|it| show::harmless(it).to_string()).collect();
        text +=
            &format!("; schedules that go on until `synod schedule pause`: {}", show::some(&names, 20, ", "));
        json["schedules"] = json!(schedules);
    }
    if !dropped.is_empty() {
        text += &format!(" and {skipped}");
        json["skipped"] = json!(dropped);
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
