//! `synod redact`: permanently erases payloads. It shows them first, and waits until they are gone from the disk.
//!
//! ```text
//!   --mail, --task, --containing … ──▶ the files, read directly ──▶ matching payloads ──▶ confirm ──▶ space.redact for each request
//!                                                                                                    │
//!                                        "erased" ◀── the node has rewritten log and checkpoints ◀──┘
//! ```
//!
//! Payloads are the data that no rule reads: a task's body or result, its questions and failures, a value, a message.
//! Names, keys and paths are not payloads, and stay.
//!
//! Things are named as users know them ([`which`]); copies of a payload in other bodies are not included.
//! `--containing` finds a text anywhere in the log: in every request, and in the repeats of a retry.
//! It also names the places in which the text stays ([`stays`]).
//! With `-` the text is read from standard input, so that it does not enter the shell's history.

mod blobs;
mod dropped;
mod members;
mod parts;
mod runs;
mod search;
mod state;
mod stays;
mod which;

use crate::cli::common::args::{Typed, flag, option};
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::json::typed;
use crate::cli::common::place::Place;
use crate::cli::operate::reports::{self, Ready};
use crate::cli::show;
use crate::cli::watch::status;
use clap::{ArgMatches, Command};
use search::{Findings, Found, Head, look};
use serde_json::{Value, json};
use stays::Stays;
use std::io::{BufRead, IsTerminal};
use std::path::Path;
use std::time::Duration;
use synod_client::verbs::Stamped;
use synod_client::verbs::space::RedactReply;
use which::Which;

/// How many lines and tasks of runs are printed.
const PREVIEWED: usize = 20;
/// Up to so many requests get a redaction each, which tells how many payloads of each state has held.
const SINGLY_MAX: usize = 10;
/// The most ordinals for one request, and about the most in one redaction, where a request counts as ten.
const ORDINALS_MAX: usize = 1_000;
const BATCH_PAYLOADS: usize = 200_000;
/// How often to check whether the node has finished.
const LOOK: Duration = Duration::from_millis(50);

/// Defines the command.
pub fn command() -> Command {
    let about = "Permanently erase payloads from state, log and checkpoints; admins only";
    which::words(Command::new("redact").about(about))
        .arg(option("reason", "TEXT", "Reason; kept permanently in the event log").required(true))
        .arg(flag("yes", "Do not ask for confirmation"))
        .arg(flag("force", "Also erase what a compensation or another unfinished task needs"))
        .arg(flag("state", "With --task or --label: also erase the values and journal events that the tasks have written"))
        .after_help(
            "Examples: synod redact --mail 871 --reason 'sent to the wrong agent'\n          synod redact --containing sk-live-4711 --reason 'a key that leaked'",
        )
}

/// Shows the payloads, asks, erases them, and waits.
pub async fn run(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    let which = Which::of(matches)?;
    let mut stays = None;
    let mut findings = find(place, &which, &mut stays).await?;
    if matches.is("state") {
        findings.take_state();
    }
    let (found, mut unreached) = (&findings.requests, unreached(&which, &findings));
    let has_old = !findings.plain_requests.is_empty() || !findings.plain_tasks.is_empty();
    let given_up = super::log::dir(place, None).ok().and_then(|log| Some(log.parent()?.join("given-up")));
    if !findings.compensating.is_empty() {
        return Err(Failure::refused(format!(
            "nothing was erased: these cancelled tasks still compensate, and need their payloads: {}; wait with `synod queue await`, or end them with `synod queue cancel --force`",
            named(&findings.compensating)
        )));
    }
    if !findings.sagas.is_empty() {
        return Err(Failure::refused(format!(
            "nothing was erased: these unfinished tasks could not compensate without their payloads: {}; cancel them with `synod queue cancel`, and erase them when they have ended",
            named(&findings.sagas)
        )));
    }
    if !findings.owing.is_empty() && !matches.is("force") {
        return Err(Failure::refused(format!(
            "nothing was erased: these tasks need the payloads for a compensation that has failed or may still come: {}; let them end, with `synod queue retry` if they are dead, or add --force",
            named(&findings.owing)
        )));
    }
    if !findings.readers.is_empty() && matches!(which, Which::Label(_)) && !matches.is("force") {
        return Err(Failure::refused(format!(
            "nothing was erased: these other unfinished tasks need the payloads, and may die without them: {}; let them end, or add --force",
            named(&findings.readers)
        )));
    }
    if matches!(which, Which::Containing(_)) && !place.json {
        note_tables(place).await;
    }
    if found.is_empty() {
        if let Some(report) = stays.map(Stays::report).transpose()?.filter(|report| !report.is_empty()) {
            return Err(report.failure(place));
        }
        let is_told = has_old
            || findings.unexplained.is_some()
            || !(findings.shared.is_empty() && findings.unread.is_empty() && findings.state.is_empty());
        unreached.iter().filter(|_| is_told && !place.json).for_each(|what| eprintln!("not erased: {what}"));
        if has_old {
            let text = format!("nothing was erased, but something stays: {}", old_texts(&findings));
            return Err(Failure::new(Exit::Wrong, text));
        }
        return Err(Failure::nothing(format!("{}; list requests with: synod log show", which.none())));
    }
    let yes = matches.is("yes");
    if !place.json || !yes {
        preview(&findings);
    }
    unreached.iter().filter(|_| !yes).for_each(|what| eprintln!("not erased: {what}"));
    let reason = matches.text("reason");
    if let Some(stays) = stays.as_ref().filter(|_| !yes) {
        stays.warnings(reason).iter().for_each(|line| eprintln!("{line}"));
    }
    if !findings.readers.is_empty() {
        let readers = named(&findings.readers);
        eprintln!("warning: these unfinished tasks need the payloads, and may die without them: {readers}");
    }
    if !findings.stopped.is_empty() {
        let stopped = named(&findings.stopped);
        eprintln!("warning: these dead or cancelled tasks cannot go on without the payloads: {stopped}");
    }
    if let Some(dir) = given_up.as_ref().filter(|dir| dir.exists()) {
        eprintln!("warning: damaged files cannot be searched, so all of {} is erased too", dir.display());
    }
    if !yes && !agreed(found.len())? {
        return Err(Failure::refused("nothing was erased"));
    }
    let (erased, last) = erase(place, found, reason, stays.as_mut()).await?;
    let is_placed =
        crate::cli::operate::copies::report(&place.synod()?).await.is_ok_and(|it| it.placement.is_some());
    wait(place, last, is_placed).await?;
    let (members, absent) = members::wait(place, last).await?;
    let nodes = if members > 1 { format!("{members} members") } else { "this node".to_owned() };
    unreached
        .extend(absent.iter().map(|member| format!("the files of the member at {member}, until it is back")));
    let left = given_up.filter(|dir| dir.exists());
    unreached.extend(left.iter().map(|dir| format!("the damaged files in {}; delete them", dir.display())));
    let is_whole = !has_old && left.is_none() && !stays.as_ref().is_some_and(Stays::is_old);
    let text = format!(
        "erased the payloads of {} from state, log and checkpoints of {nodes}; copies and backups are not changed",
        show::counted(erased.len(), "request")
    );
    let shared =
        if matches.word("blob").is_some() { "; parts that other blobs contain stay there" } else { "" };
    let (mut json, mut text) = (json!({"space": place.space, "erased": erased}), text + shared);
    if !unreached.is_empty() {
        (json["tasks"], json["not_erased"]) = (json!(findings.tasks), json!(unreached));
    }
    let needing = &findings.readers | &findings.stopped;
    if !needing.is_empty() {
        json["needed_by"] = json!(needing);
    }
    text.extend(unreached.iter().map(|what| format!("\nnot erased: {what}")));
    if let Some(report) = stays.map(Stays::report).transpose()? {
        report.add_to(&mut json);
        text.extend(report.lines().iter().map(|line| format!("\n{line}")));
    }
    place.say(json, text).map(|done| if is_whole { done } else { Exit::Wrong })
}

/// Says that a search leaves out the hash tables, if there are any.
async fn note_tables(place: &Place) {
    let Ok(synod) = place.synod() else { return };
    let tables = synod.tables().await.unwrap_or_default();
    if !tables.is_empty() {
        show::note(format!(
            "only the space `{}` is searched, and the shards of hash tables ({}) are spaces of their own; `synod dht where TABLE KEY` names the one for --space",
            place.space,
            named(tables.iter().map(|it| &it.table))
        ));
    }
}

async fn find(place: &Place, which: &Which, stays: &mut Option<Stays>) -> Result<Findings, Failure> {
    let only = |requests| Findings { requests, ..Findings::default() };
    let mut findings = match (super::log::dir(place, None), which) {
        (_, Which::Blob(blob)) => only(parts::of_blob(place, blob).await?),
        (Ok(dir), Which::Containing(text)) => {
            let found = search(place, &dir, which, stays).await?;
            Findings { requests: parts::containing(place, found.requests, text).await?, ..found }
        }
        (Ok(dir), which) => search(place, &dir, which, stays).await?,
        // Without the log the payloads cannot be shown, but the node can still erase them.
        (Err(_), Which::Index(index, ordinals)) => {
            only(vec![Found { index: *index, ordinals: ordinals.clone(), ..Found::default() }])
        }
        (Err(failure), _) => return Err(failure),
    };
    for (blob, is_erased) in findings.blobs.iter_mut().filter(|(_, is_own)| **is_own) {
        // One that is deleted already is named.
        let parts = parts::of_blob(place, blob).await;
        *is_erased = parts.is_ok();
        findings.requests.extend(parts.into_iter().flatten());
    }
    Ok(findings)
}

/// Searches files that are those of the node. Indexes from any others would erase the wrong payloads.
async fn search(
    place: &Place,
    dir: &Path,
    which: &Which,
    stays: &mut Option<Stays>,
) -> Result<Findings, Failure> {
    let mut pauses = [1, 2, 4, 8, 16, 32].into_iter().map(|nth| nth * LOOK).peekable();
    while let Some(pause) = pauses.next() {
        let head: Head = typed(place.space()?.call("space", "show", &json!({})).await?)?;
        // A member of a cluster may answer before its log has the newest entries.
        tokio::time::sleep(pause).await;
        if let Which::Containing(text) = which {
            *stays = Some(Stays::new(dir, text));
        }
        match look(dir, &head, which, stays.as_mut()) {
            Ok(Some(findings)) => return Ok(findings),
            Err(failure) if pauses.peek().is_none() => return Err(failure),
            // The node may have trimmed what was being read.
            _ => {}
        }
    }
    if let Some(damage) = super::log::reader::LogReader::open(dir)?.fault() {
        let text =
            format!("nothing was erased, because no checkpoint follows this damage yet: {}", damage.text);
        return Err(Failure { text, ..damage });
    }
    Err(Failure::refused(format!(
        "nothing was erased: {} is not the log of the node's space `{}`; run this on the node's machine, with its --data and --space",
        dir.display(),
        place.space
    )))
}

fn preview(Findings { requests, tasks, has_turns, .. }: &Findings) {
    // A run has hundreds of payloads.
    let most = if tasks.is_empty() { usize::MAX } else { PREVIEWED };
    requests.iter().flat_map(|found| &found.lines).take(most).for_each(|line| eprintln!("{line}"));
    if !tasks.is_empty() {
        let payloads =
            show::counted(requests.iter().map(|found| found.ordinals.len()).sum::<usize>(), "payload");
        eprintln!("in all {payloads} of {}: {}", show::counted(tasks.len(), "task"), named(tasks));
    }
    if *has_turns {
        eprintln!(
            "later turns of their conversations lose the messages that their transcripts repeat from these"
        );
    }
}

fn named(all: impl IntoIterator<Item = impl ToString>) -> String {
    show::some(&all.into_iter().map(|one| one.to_string()).collect::<Vec<_>>(), PREVIEWED, ", ")
}

fn old_texts(Findings { plain_requests, plain_tasks, .. }: &Findings) -> String {
    let requests = (!plain_requests.is_empty()).then(|| format!("the requests {}", named(plain_requests)));
    let tasks = (!plain_tasks.is_empty()).then(|| format!("the tasks {}", named(plain_tasks)));
    format!(
        "questions, reasons and warnings that a release before 0.5 has stored, in {}; they go when their tasks are deleted and the history is trimmed",
        Vec::from_iter(requests.into_iter().chain(tasks)).join(" and ")
    )
}

/// What stays of the selected things.
fn unreached(which: &Which, findings: &Findings) -> Vec<String> {
    let mut all = Vec::new();
    if let Which::Label(label) = which {
        all.push(format!("the label `{}` itself", show::harmless(label)));
    }
    if !findings.tasks.is_empty() {
        all.push("names, such as those of steps and keys, subjects, notes of locks, questions of ballots, and what the tasks have written under other names, or into shared texts, documents, auctions, other tasks or earlier bodies of schedules; find it with --containing".into());
    }
    if !findings.plain_requests.is_empty() || !findings.plain_tasks.is_empty() {
        all.push(old_texts(findings));
    }
    if !findings.state.is_empty() {
        let names = named(findings.state.keys().map(|name| show::harmless(name)));
        all.push(format!(
            "what they have written into state that others may need: {names}; add --state to erase it"
        ));
    }
    if !findings.unfinished.is_empty() {
        all.push(format!(
            "what these unfinished tasks write later: {}; cancel them, and erase again",
            named(&findings.unfinished)
        ));
    }
    if !findings.shared.is_empty() {
        all.push(format!(
            "the bodies that a schedule also gives to other tasks; erase them for all with --index: {}",
            named(&findings.shared)
        ));
    }
    if !findings.relabelled.is_empty() {
        all.push(format!(
            "the tasks that they have led to which give the label another value: {}",
            named(&findings.relabelled)
        ));
    }
    if !findings.parents.is_empty() {
        all.push(format!(
            "their unfinished parents, which fail when they read an erased result: {}",
            named(&findings.parents)
        ));
    }
    let blobs: Vec<_> =
        findings.blobs.iter().filter(|(_, is_erased)| !**is_erased).map(|(name, _)| name).collect();
    if !blobs.is_empty() {
        all.push(format!("the blobs that they mention, and that are pinned, deleted or mentioned by others too: {}; erase those with --blob", named(blobs)));
    }
    all.extend(findings.unread.iter().map(|(indexes, damage)| {
        format!(
            "what only the requests {} to {} tell of, which were not searched: {damage}",
            indexes.start(),
            indexes.end()
        )
    }));
    all.extend(findings.unexplained.map(|index| format!(
        "what was deleted before index {index}, as far as it is not trimmed yet; find it with --containing"
    )));
    all
}

/// Sends the redactions, and returns them with the index of the last. Many go into one, so that files are rewritten once.
async fn erase(
    place: &Place,
    found: &[Found],
    reason: &str,
    mut stays: Option<&mut Stays>,
) -> Result<(Vec<Value>, u64), Failure> {
    let (space, mut last) = (place.space()?, 0);
    let of = |found: &Found| {
        let lists = found.ordinals.chunks(ORDINALS_MAX).chain(found.ordinals.is_empty().then_some(&[][..]));
        lists.map(|ordinals| json!({"index": found.index, "ordinals": ordinals})).collect::<Vec<_>>()
    };
    let mut erased: Vec<Value> = found.iter().flat_map(of).collect();
    let each = erased.len() * BATCH_PAYLOADS / found.iter().map(|it| it.ordinals.len() + 10).sum::<usize>();
    for batch in erased.chunks_mut(if found.len() > SINGLY_MAX { each } else { 1 }) {
        let mut asked = batch[0].clone();
        asked["reason"] = reason.into();
        if batch.len() > 1 {
            asked["more"] = batch[1..].into();
        }
        let Stamped { index, reply: RedactReply { mut held }, .. } =
            typed(space.call("space", "redact", &asked).await?)?;
        last = index;
        stays.iter_mut().for_each(|stays| stays.redacted(last, reason));
        batch.iter_mut().for_each(|one| one["held"] = std::mem::take(&mut held).into());
    }
    Ok((erased, last))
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
async fn wait(place: &Place, index: u64, is_placed: bool) -> Result<(), Failure> {
    let (synod, mut progress) = (place.synod()?, show::Progress::default());
    loop {
        let numbers = status::numbers(&synod, &place.space).await;
        // A member of a cluster may pass on the leader's reply before it has the entry.
        let is_behind = numbers.get("durable_index").and_then(Value::as_u64).is_some_and(|own| own < index);
        match numbers.get("erasures_under_way").and_then(Value::as_u64) {
            Some(0) if !is_behind => return Ok(()),
            Some(_) => progress.tell(|| {
                format!(
                    "erasing; segments left: {}",
                    numbers.get("erasure_parts_left").and_then(Value::as_u64).unwrap_or(0)
                )
            }),
            // The space is on other members only.
            None if is_placed => return Ok(()),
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
