//! `synod redact`: permanently erases payloads. It shows them first, and waits until they are gone from the disk.
//!
//! ```text
//!   --mail, --task, --containing … ──▶ the log, read directly ──▶ matching payloads ──▶ confirm ──▶ space.redact for each request
//!                                                                                                    │
//!                                        "erased" ◀── the node has rewritten log and checkpoints ◀──┘
//! ```
//!
//! Payloads are the data that no rule reads: a task's body or result, a value, a message.
//! Names, keys, paths and reasons are not payloads, and stay.
//!
//! Things are named as users know them ([`which`]); copies of a payload in other bodies are not included.
//! `--containing` finds a text anywhere in the log: in every request, and in the repeats of a retry.
//! It also names the places in which the text stays ([`stays`]).
//! With `-` the text is read from standard input, so that it does not enter the shell's history.

mod parts;
mod stays;
mod which;

use super::log::replay::Replay;
use super::log::request::LoggedRequest;
use crate::cli::common::args::{Typed, flag, option};
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::json::typed;
use crate::cli::common::place::Place;
use crate::cli::operate::reports::{self, Ready};
use crate::cli::show;
use crate::cli::watch::status;
use clap::{ArgMatches, Command};
use serde_json::{Value, json};
use stays::Stays;
use std::collections::BTreeSet;
use std::io::{BufRead, IsTerminal};
use std::path::Path;
use std::time::Duration;
use synod_client::verbs::Stamped;
use synod_client::verbs::space::RedactReply;
use synod_core::entry::Payload;
use synod_core::history::Recorded;
use synod_core::ids::Index;
use synod_core::parts::Part;
use which::Which;

/// How much of a payload is printed, in characters.
const SHOWN: usize = 60;
/// How often to check whether the node has finished.
const LOOK: Duration = Duration::from_millis(50);

/// Defines the command.
pub fn command() -> Command {
    let about = "Permanently erase payloads from state, log and checkpoints; admins only";
    which::words(Command::new("redact").about(about))
        .arg(option("reason", "TEXT", "Reason; kept permanently in the event log").required(true))
        .arg(flag("yes", "Do not ask for confirmation"))
        .after_help(
            "Examples: synod redact --mail 871 --reason 'sent to the wrong one'\n          synod redact --containing sk-live-4711 --reason 'a key that leaked'",
        )
}

/// A request with payloads to erase.
#[derive(Default)]
struct Found {
    index: u64,
    ordinals: Vec<u32>,
    /// For people: the request, and the beginning of each payload.
    lines: Vec<String>,
    /// Those of the payloads that are parts of artefacts in files.
    outside: Vec<Part>,
}

impl Found {
    /// Takes a part in a file off the list.
    fn leave_out(&mut self, part: &Part) {
        self.ordinals.retain(|ordinal| *ordinal != part.ordinal);
        self.outside.retain(|other| other != part);
        self.lines.retain(|line| !line.starts_with(&format!("  payload {},", part.ordinal)));
    }
}

/// Shows the payloads, asks, erases them, and waits.
pub async fn run(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    let which = Which::of(matches)?;
    let mut stays = None;
    let found = match (super::log::dir(place, None), &which) {
        (_, Which::Blob(blob)) => parts::of_blob(place, blob).await?,
        (Ok(dir), Which::Containing(text)) => {
            let found = look(&dir, &which, Some(stays.insert(Stays::new(&dir, text))))?;
            parts::containing(place, found, text).await?
        }
        (Ok(dir), which) => look(&dir, which, None)?,
        // Without the log the payloads cannot be shown, but the node can still erase them.
        (Err(_), Which::Index(index, ordinals)) => {
            vec![Found { index: *index, ordinals: ordinals.clone(), ..Found::default() }]
        }
        (Err(failure), _) => return Err(failure),
    };
    if found.is_empty() {
        if let Some(report) = stays.map(Stays::report).transpose()?.filter(|report| !report.is_empty()) {
            return Err(report.failure(place));
        }
        return Err(Failure::nothing(format!("{}; list requests with: synod log show", which.none())));
    }
    let yes = matches.is("yes");
    if !place.json || !yes {
        found.iter().flat_map(|found| &found.lines).for_each(|line| eprintln!("{line}"));
    }
    let reason = matches.text("reason");
    if let Some(stays) = stays.as_ref().filter(|_| !yes) {
        stays.warnings(reason).iter().for_each(|line| eprintln!("{line}"));
    }
    if !yes && !agreed(found.len())? {
        return Err(Failure::refused("nothing was erased"));
    }
    let space = place.space()?;
    let (mut erased, mut last) = (Vec::new(), 0);
    for Found { index, ordinals, .. } in &found {
        let asked = json!({"index": index, "ordinals": ordinals, "reason": reason});
        let reply = space.call("space", "redact", &asked).await?;
        let Stamped { index: redaction, reply: RedactReply { held }, .. } = typed(reply)?;
        last = redaction;
        stays.iter_mut().for_each(|stays| stays.redacted(last, reason));
        erased.push(json!({"index": index, "ordinals": ordinals, "held": held}));
    }
    wait(place, last).await?;
    let text = format!(
        "erased the payloads of {} from state, log and checkpoints of this node; copies and backups are not changed",
        show::counted(erased.len(), "request")
    );
    let shared =
        if matches.word("blob").is_some() { "; parts that other blobs contain stay there" } else { "" };
    let (mut json, mut text) = (json!({"space": place.space, "erased": erased}), text + shared);
    if let Some(report) = stays.map(Stays::report).transpose()? {
        report.add_to(&mut json);
        text.extend(report.lines().iter().map(|line| format!("\n{line}")));
    }
    place.say(json, text)
}

/// Reads the log and finds the matching payloads, and the other places of a text.
fn look(dir: &Path, which: &Which, mut stays: Option<&mut Stays>) -> Result<Vec<Found>, Failure> {
    let (mut found, has_files) = (Vec::new(), super::log::has_parts(dir));
    let fold = Replay::open(dir)?.each(|entry, request, fold| {
        stays.iter_mut().for_each(|stays| stays.search(entry, request, fold));
        for (nth, request) in request.iter().enumerate().filter(|(nth, _)| entry.payloads_of(*nth) > 0) {
            let recorded = Recorded::of(entry, nth);
            found.extend(recorded.and_then(|recorded| of(&recorded, request, which, has_files)));
        }
    })?;
    // The files of other parts are erased already.
    let needed: BTreeSet<_> =
        fold.machines.blob.needed().iter().map(|part| (part.index, part.ordinal)).collect();
    for one in &mut found {
        for part in one.outside.clone().iter().filter(|part| !needed.contains(&(part.index, part.ordinal))) {
            one.leave_out(part);
        }
    }
    found.retain(|one| !one.ordinals.is_empty());
    Ok(found)
}

/// The matching payloads of one request.
fn of(recorded: &Recorded<'_>, request: &LoggedRequest, which: &Which, has_files: bool) -> Option<Found> {
    let index = request.index;
    // The first request holds the secret for salts, which is never shown.
    let ordinals = if index == 1 { Vec::new() } else { which.ordinals(index, recorded, request) };
    let mut found = Found { index, ..Found::default() };
    let is_outside =
        |part: &Payload<'_>| has_files && part.bytes.is_none() && ordinals.contains(&part.ordinal);
    for (Payload { ordinal, len, .. }, id) in recorded.parts().filter(|(part, _)| is_outside(part)) {
        found
            .lines
            .push(format!("  payload {ordinal}, {len} bytes: the part of a blob at offset {}", id.offset));
        found.ordinals.push(ordinal);
        found.outside.push(Part { id, len, index: Index(index), ordinal });
    }
    for ordinal in ordinals {
        let Some(bytes) = recorded.payload(ordinal).and_then(|payload| payload.bytes) else { continue };
        let begins: String = String::from_utf8_lossy(bytes).chars().take(SHOWN).collect();
        let more = if bytes.len() > begins.len() { " …" } else { "" };
        let begins = show::harmless(&begins);
        found.lines.push(format!("  payload {ordinal}, {} bytes: {begins}{more}", bytes.len()));
        found.ordinals.push(ordinal);
    }
    (!found.ordinals.is_empty()).then_some(())?;
    let names: Vec<String> = recorded.commands().iter().map(|command| command.spec().name()).collect();
    let (agent, names) = (show::harmless(recorded.envelope.agent), names.join(", "));
    let when = show::time::rfc3339(recorded.time.0);
    found.lines.insert(0, format!("index {index}: {names} by `{agent}` at {when}"));
    Some(found)
}

/// Asks for confirmation.
fn agreed(requests: usize) -> Result<bool, Failure> {
    let stdin = std::io::stdin();
    if !stdin.is_terminal() {
        return Err(Failure::usage(
            "cannot ask for confirmation without a terminal; check the payloads above, then repeat with --yes",
        ));
    }
    eprint!("permanently erase the payloads of {}? [y/N] ", show::counted(requests, "request"));
    let mut answer = String::new();
    stdin.lock().read_line(&mut answer)?;
    Ok(matches!(answer.trim(), "y" | "Y" | "yes"))
}

/// Waits until the node has reached an index and rewritten its files.
async fn wait(place: &Place, index: u64) -> Result<(), Failure> {
    let synod = place.synod()?;
    loop {
        let numbers = status::numbers(&synod, &place.space).await;
        // A member of a cluster may pass on the leader's reply before it has the entry.
        let is_behind = numbers.get("index").and_then(Value::as_u64).is_some_and(|own| own < index);
        match numbers.get("erasures_under_way").and_then(Value::as_u64) {
            Some(0) if !is_behind => return Ok(()),
            Some(_) => {}
            None => {
                return Err(Failure::fault(
                    "erased from state, but the node does not report whether from disk; check with: synod status",
                ));
            }
        }
        let Ready { degraded, .. } = reports::read(&status::ready(&synod).await).unwrap_or_default();
        if let Some(why) = degraded.iter().find(|why| why.contains("redaction: ")) {
            return Err(Failure::fault(format!("erased from state, but not yet from disk: {why}")));
        }
        tokio::time::sleep(LOOK).await;
    }
}
