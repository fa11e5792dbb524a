//! Commands from a program of `synod work`, which belong to its task as those of `task.client` do in the SDKs.
//!
//! The node knows only the agent. That may hold several tasks, and the next attempt may have another one.
//! So pushes, commands with the key of a step, and those that store what is erased with the task name it.

use crate::cli::common::args::Typed;
use crate::cli::common::exit::Failure;
use crate::cli::common::place::Place;
use crate::cli::programs::step::CommandKey;
use crate::cli::{grammar, show};
use clap::ArgMatches;
use std::env::var;
use synod_client::verbs::queue::{Show, ShowReply};
use synod_client::{Error, KEY_REUSED, Space, names_task, repeated_command};

/// The space of the task, if the command acts under the name of its worker.
fn space_of_holder(place: &Place) -> Option<String> {
    let holder = var("SYNOD_HOLDER").ok()?;
    let (space, name) = holder.split_once('/')?;
    (place.agent.as_deref()?.split('@').next() == Some(name)).then(|| space.to_owned())
}

/// The task of the program; `None` if the command is for another space.
async fn task(place: &Place, space: &Space) -> Result<Option<ShowReply>, Failure> {
    let is_here = var("SYNOD_HOLDER").is_ok_and(|it| it.split('/').next() == Some(&place.space));
    let task = var("SYNOD_TASK").ok().and_then(|it| it.parse().ok()).filter(|_| is_here);
    let (Some(task), Ok(queue)) = (task, var("SYNOD_QUEUE")) else { return Ok(None) };
    // On another node, the space may have the same name.
    match space.send(&Show { task }).await {
        Err(error) if error.is("not_found") || error.is("denied") => Ok(None),
        shown => Ok(Some(shown?).filter(|shown| shown.queue == queue)),
    }
}

/// Whether the request key is made from the key of the running step.
fn has_step_key(matches: &ArgMatches) -> bool {
    let own = var("SYNOD_STEP_KEY").ok().filter(|own| !own.is_empty());
    own.zip(matches.word(grammar::KEY)).is_some_and(|(own, key)| key.contains(&own))
}

/// Whether a step sends a request key under the name of its worker, which the next attempt may not have.
fn depends_on_worker(place: &Place, matches: &ArgMatches) -> bool {
    let is_keyed = var("SYNOD_STEP_KEY").is_ok() && matches.word(grammar::KEY).is_some();
    is_keyed && space_of_holder(place).is_some() && matches.word("as").is_none()
}

/// The space for a command. A step's key is used once for its task, whichever worker holds it; pushed tasks get the task's labels and budgets.
pub async fn space(place: &Place, command: &str, matches: &ArgMatches) -> Result<Space, Failure> {
    let (space, has_key) = (place.space()?, has_step_key(matches));
    let pushes = matches!(command, "queue.push" | "queue.push_all" | "space.txn" | "schedule.fire");
    let is_holder = space_of_holder(place).is_some();
    let is_of_task = command.split_once('.').is_some_and(|(machine, verb)| names_task(machine, verb));
    let own = if is_holder && (has_key || is_of_task) { task(place, &space).await? } else { None };
    let own = own.map(|shown| shown.task);
    if pushes && !is_holder && !matches.try_contains_id("parent").unwrap_or(false) {
        // A warning must not keep the command from being sent.
        task(place, &space).await.ok().flatten().inspect(warn_of_new_run);
    }
    if let Some(own) = own.filter(|_| has_key) {
        return Ok(space.with_parent(own).with_keys_of(own));
    }
    if depends_on_worker(place, matches) {
        let risk = if has_key { repeated("in another space") } else { OWN_KEY.to_owned() };
        return Err(Failure::usage(risk));
    }
    Ok(own.map(|own| space.with_parent(own)).unwrap_or(space))
}

/// Sends a command. In a step, one that is not safe to repeat and has no request key gets one from that step.
pub async fn send(
    place: &Place,
    space: &Space,
    (command, body): (&str, &str),
    matches: &ArgMatches,
    send: impl AsyncFnOnce(&Space, Option<&str>) -> Result<Result<String, Error>, Failure>,
) -> Result<String, Failure> {
    let repeated_command = repeated_command(command, body).filter(|_| matches.word(grammar::KEY).is_none());
    let Some(own) = repeated_command.map(CommandKey::take).transpose()?.flatten() else {
        return Ok(send(space, None).await??);
    };
    let is_worker = space_of_holder(place).is_some();
    let space = match if is_worker { task(place, space).await? } else { None } {
        Some(shown) => space.with_keys_of(shown.task),
        None if is_worker && matches.word("as").is_none() => {
            return Err(Failure::usage(repeated("in another space")));
        }
        None => space.clone(),
    };
    let reply = send(&space, Some(&own.key)).await?;
    if let Err(Error::Refused(no)) = &reply {
        if no.reason().as_deref() == Some("key_reused") {
            return Err(Failure::refused(KEY_REUSED));
        }
        own.give_back()?;
    }
    Ok(reply?)
}

fn warn_of_new_run(task: &ShowReply) {
    if var("SYNOD_LIMITED").is_ok() || !task.labels.is_empty() || task.account.is_some() {
        show::note(format!(
            "a task that is pushed under another name lacks the labels, account and budgets of task {}; to keep them, give it $SYNOD_TASK as its parent (--parent)",
            task.task
        ));
    }
}

/// Refuses the key of a step for a hash table, which knows no tasks.
pub fn check_for_table(place: &Place, matches: &ArgMatches) -> Result<(), Failure> {
    if depends_on_worker(place, matches) { Err(Failure::usage(repeated("in a hash table"))) } else { Ok(()) }
}

const OWN_KEY: &str = "this request key belongs to the worker's name, so another worker would repeat this command; make the key from $SYNOD_STEP_KEY, or push with --unique";

fn repeated(place: &str) -> String {
    format!(
        "{place}, a request key belongs to the worker's name, so another worker would repeat this command; add --as NAME, with the same name for all workers"
    )
}
