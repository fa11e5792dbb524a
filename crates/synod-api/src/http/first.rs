//! `first`: waits for several commands at once, such as mail, a task and an answer, and returns the first result.
//!
//! ```text
//!   {"commands":[{"mail.receive":{…}},{"queue.claim":{…}}]}
//!        all submitted ──▶ the first reply ──▶ and others that ended with it ──▶ {"first":[{"n":1,"reply":{…}}]}
//!                                └─▶ the others are withdrawn and their grants taken back
//! ```
//!
//! The commands are independent requests, each with its own outcome in the log. This module only waits for several of them, which no machine can do.
//! A refusal ends the request only if no other command is still waiting.
//! Only commands that wait are allowed, because only a wait can be withdrawn. Commands that are missing in the answer were withdrawn, as if their connection had closed.
//! One effect of a withdrawn `mail.request` remains: its message was sent, and a reply arrives in the mailbox.
//! With a request key `K` the commands get the keys `K.0`, `K.1` and so on, so that a retry after a restart finds all of them in their old places.
//!
//! A reply counts even if it is empty because of a timeout, so give all commands the same `wait_ms`.

use super::caller::Admitted;
use super::connection::pace::Pace;
use super::wire::body::Body;
use super::wire::problem::{No, Problem, invalid};
use super::wire::{from_wire, to_wire};
use super::{Server, routes};
use hyper::Response;
use serde::Deserialize;
use serde_json::value::RawValue;
use std::fmt::Write;
use std::future::poll_fn;
use std::pin::Pin;
use std::sync::Arc;
use std::task::Poll;
use synod_core::catalogue::Spec;
use synod_core::json::{Object, items};
use synod_node::node::{Fault, Pending, Settled};

/// Maximum number of commands; enough for everything an agent can wait for.
const COMMANDS_MAX: usize = 16;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Fields<'b> {
    #[serde(borrow)]
    commands: &'b RawValue,
}

impl Server {
    /// Submits all commands and answers with the first result.
    pub(crate) async fn first(
        &self,
        caller: &Admitted<'_>,
        body: &[u8],
        pace: &Arc<Pace>,
    ) -> Result<Response<Body>, No> {
        let Admitted { handle, options, .. } = caller;
        let text = from_wire::readable(body)?;
        let commands = read(&text)?;
        let key = match (options.key, options.sequence) {
            (Some(key), _) => Some(key.to_owned()),
            (None, Some((session, seq))) => Some(format!("{session}:{seq}")),
            (None, None) => None,
        };
        let mut prepared = Vec::with_capacity(commands.len());
        for (n, (spec, fields)) in commands.iter().enumerate() {
            let key = key.as_ref().map(|key| format!("{key}.{n}"));
            let one = caller.command(key.as_deref(), None, spec, fields.get()).await;
            prepared.push(one.map_err(|no| no.within(&format!("command {} ({})", n + 1, spec.name())))?);
        }
        // Submit only if all commands are valid.
        let mut waits: Vec<_> = prepared.into_iter().map(|one| Some(handle.submit(one))).collect();
        let ended = self.wait(handle, first(&mut waits)).await?;
        drop(waits);
        Ok(response(ended, options.pretty, pace))
    }
}

fn read(text: &str) -> Result<Vec<(&'static Spec, &RawValue)>, No> {
    let shape = "`first` takes {\"commands\":[{\"queue.claim\":{…}},{\"mail.receive\":{…}}]}";
    let given: Fields<'_> =
        serde_json::from_str(text).map_err(|error| invalid(format!("{error}; {shape}")))?;
    let given: Vec<&RawValue> =
        items(given.commands.get()).into_iter().flatten().take(COMMANDS_MAX + 1).collect();
    if given.is_empty() || given.len() > COMMANDS_MAX {
        return Err(invalid(format!("{shape}, 1 to {COMMANDS_MAX} of them")));
    }
    let mut commands = Vec::with_capacity(given.len());
    for command in given {
        let command = serde_json::from_str::<Object<'_>>(command.get()).ok();
        let mut members = command.iter().flat_map(Object::iter);
        let (Some((name, fields)), None) = (members.next(), members.next()) else {
            return Err(invalid(format!("a command must be an object with one member; {shape}")));
        };
        let spec = routes::specs().find(|spec| !spec.is_query() && spec.name() == name);
        if spec.is_some_and(|spec| !spec.waits()) {
            let text = format!("`{name}` does not wait and cannot be withdrawn; send it separately");
            return Err(invalid(text));
        }
        let Some(spec) = spec else {
            let name: String = name.chars().filter(|c| !c.is_control()).take(80).collect();
            return Err(Problem::of("not_found", format!("no command named `{name}`; see /openapi.json")));
        };
        commands.push((spec, fields));
    }
    Ok(commands)
}

/// The result of one of the commands.
type Ended = (usize, Result<Settled, Fault>);

/// Waits for the first reply, or until all commands have ended, and returns all results so far.
async fn first(waits: &mut [Option<Pending>]) -> Vec<Ended> {
    let mut ended: Vec<Ended> = Vec::new();
    poll_fn(|cx| {
        for (n, wait) in waits.iter_mut().enumerate() {
            let Some(pending) = wait else { continue };
            if let Poll::Ready(settled) = Pin::new(pending).poll(cx) {
                // In the order of the request.
                ended.insert(ended.partition_point(|(before, _)| *before < n), (n, settled));
                *wait = None;
            }
        }
        let yes =
            ended.iter().any(|(_, settled)| settled.as_ref().is_ok_and(|settled| settled.json().is_some()));
        if yes || waits.iter().all(Option::is_none) { Poll::Ready(()) } else { Poll::Pending }
    })
    .await;
    ended
}

fn response(ended: Vec<Ended>, pretty: bool, pace: &Arc<Pace>) -> Response<Body> {
    let (mut text, mut kept) = (String::from("{\"first\":["), Vec::new());
    for (at, (n, settled)) in ended.into_iter().enumerate() {
        let comma = if at > 0 { "," } else { "" };
        let opened = settled.map_err(No::from).and_then(to_wire::opened);
        let _ = match opened {
            Ok((reply, _, settled)) => {
                kept.push(settled);
                write!(text, "{comma}{{\"n\":{n},\"reply\":{reply}}}")
            }
            Err(no) => write!(text, "{comma}{{\"n\":{n},\"refusal\":{}}}", no.json()),
        };
    }
    text.push_str("]}");
    to_wire::together(text, kept, pretty, pace)
}
