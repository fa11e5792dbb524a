//! Commands from a program of `synod work`, which belong to its task as those of `task.client` do in the SDKs.
//!
//! The node knows only the agent. That may hold several tasks, and the next attempt may have another one.
//! Release 0.3 ties no command to the task, so this is limited to the key of a step, and to runs with labels or budgets.

use super::words;
use crate::cli::common::args::Typed;
use crate::cli::common::exit::Failure;
use crate::cli::common::place::Place;
use crate::cli::grammar;
use clap::ArgMatches;
use serde_json::value::RawValue;
use std::collections::BTreeMap;
use std::env::var;
use synod_client::Space;
use synod_client::verbs::queue::full::{Show, ShowReply};
use synod_core::catalogue::Spec;

/// The task of the program; `None` if the command is for another space or agent.
async fn task(place: &Place, space: &Space) -> Result<Option<ShowReply>, Failure> {
    let (Some(task), Ok(queue), Some(agent)) =
        (var("SYNOD_TASK").ok().and_then(|it| it.parse().ok()), var("SYNOD_QUEUE"), &place.agent)
    else {
        return Ok(None);
    };
    let shown = match space.send(&Show { task }).await {
        Err(error) if error.is("not_found") || error.is("denied") => return Ok(None),
        shown => shown?,
    };
    let name = agent.split('@').next().unwrap_or_default();
    let has_held = shown.holder.as_deref() == Some(name) || shown.history.iter().any(|it| it.agent == name);
    Ok((shown.queue == queue && has_held).then_some(shown))
}

/// Whether the request key is made from the key of the running step; `None` without one.
fn has_step_key(matches: &ArgMatches) -> Option<bool> {
    let key = matches.word(grammar::KEY)?;
    Some(var("SYNOD_STEP_KEY").is_ok_and(|own| !own.is_empty() && key.contains(&own)))
}

/// The space for a command. A step's key is used once for its task, whichever worker holds it.
pub async fn space(place: &Place, matches: &ArgMatches) -> Result<Space, Failure> {
    let space = place.space()?;
    let own = if has_step_key(matches) == Some(true) { task(place, &space).await? } else { None };
    Ok(own.map(|own| space.with_keys_of(own.task)).unwrap_or(space))
}

/// Names the task as the parent of those that a command pushes, so that they get its labels and budgets.
pub async fn with_parent(
    place: &Place,
    spec: &Spec,
    matches: &ArgMatches,
    body: String,
) -> Result<String, Failure> {
    // Several tasks may send another key, and the node would refuse it with another parent.
    if !matches!(&*spec.name(), "queue.push" | "queue.push_all") || has_step_key(matches) == Some(false) {
        return Ok(body);
    }
    let is_limited = var("SYNOD_LIMITED").is_ok();
    let own = task(place, &place.space()?).await?.filter(|own| own.holder.is_some());
    let own = own.filter(|own| is_limited || own.account.is_some() || !own.labels.is_empty());
    Ok(own.and_then(|own| add_parent(&body, own.task)).unwrap_or(body))
}

/// Adds a default for `parent` to a push, or to each of several. Payloads stay byte for byte.
fn add_parent(push: &str, parent: u64) -> Option<String> {
    let members: BTreeMap<String, &RawValue> = serde_json::from_str(push).ok()?;
    let mut members: BTreeMap<_, _> = members.into_iter().map(|(name, it)| (name, it.to_string())).collect();
    if let Some(tasks) = members.get_mut("tasks") {
        let each: Vec<&RawValue> = serde_json::from_str(tasks).ok()?;
        let each: Option<Vec<_>> = each.iter().map(|task| add_parent(task.get(), parent)).collect();
        *tasks = format!("[{}]", each?.join(","));
    } else {
        members.entry("parent".into()).or_insert(parent.to_string());
    }
    let all: Vec<_> = members.iter().map(|(name, it)| format!("{}:{it}", words::quoted(name))).collect();
    Some(format!("{{{}}}", all.join(",")))
}
