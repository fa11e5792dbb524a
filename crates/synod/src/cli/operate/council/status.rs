//! `synod council status`, `receipt` and `verify`.

use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::place::Place;
use crate::cli::show::paint::Paint;
use crate::cli::show::table::Table;
use crate::cli::show::{Progress, harmless};
use serde_json::{Value, json};
use synod_council::call::{Said, Status};
use synod_council::client::Client;
use synod_council::home::Home;
use synod_council::member::evidence;
use synod_council::receipt::{self, Receipt};
use synod_council::{Member, audit, liars, now, quorum};

/// A clock that differs from this machine's by more is shown.
const SKEW_MS: u64 = 4_000;
/// A member that lacks more entries than this is shown as behind.
const BEHIND: u64 = 50;

type Reports = [(Member, Result<Status, String>)];

pub(super) async fn show(place: &Place, client: &Client) -> Result<Exit, Failure> {
    let mut reports = client.status().await;
    if reports.iter().filter(|(_, status)| status.as_ref().is_ok_and(|it| it.index > 0)).count()
        > liars(reports.len())
        && client
            .follow(0)
            .await
            .is_ok_and(|roll| !roll.members.iter().eq(reports.iter().map(|(member, _)| member)))
    {
        reports = client.status().await;
    }
    let statuses = || reports.iter().filter_map(|(member, status)| Some((member, status.as_ref().ok()?)));
    let found = statuses()
        .flat_map(|(_, status)| &status.evidence)
        .filter_map(|text| evidence::check(&client.space, text));
    let found: Vec<_> = found.collect();
    let (mut table, mut rows) = (Table::new(["member", "address", "index", "state"]), Vec::new());
    for (member, status) in &reports {
        let lie = found.iter().find(|evidence| evidence.key == member.key);
        let lie = lie.map(|it| format!("LIED: signed two {}s for entry {}", it.kind, it.height));
        let state = status
            .as_ref()
            .map_or_else(|why| format!("unreachable: {why}"), |status| state(status, &reports));
        let index = status.as_ref().ok().map(|status| status.index);
        let shown = lie.iter().chain([&state]).map(|text| harmless(text)).collect::<Vec<_>>().join("; ");
        table.row([
            harmless(&member.name),
            harmless(&member.address),
            index.map_or("-".to_owned(), |it| it.to_string()),
            shown,
        ]);
        let objection = status.as_ref().ok().and_then(|status| status.objection.as_ref());
        rows.push(json!({"name": member.name, "address": member.address, "index": index, "state": state, "evidence": lie, "objection": objection}));
    }
    let (all, up, needed, council) =
        (reports.len(), statuses().count(), quorum(reports.len()), client.roll().fingerprint());
    let verdict = match up.checked_sub(needed) {
        Some(spare) => format!("{up} of {all} members answer; {spare} more may fail"),
        None => format!("{up} of {all} members answer; the council is stopped until {needed} do"),
    };
    let objections = statuses().filter_map(|(member, it)| {
        Some(format!("{} last refused to vote for {}", member.name, it.objection.as_ref()?))
    });
    let objections: String = objections.map(|line| format!("\n{}", harmless(&line))).collect();
    let text =
        format!("council {council}\n{}\n{verdict}{objections}", table.text(Paint::stdout()).trim_end());
    place.say(json!({"council": council, "members": rows, "quorum": needed, "works": up >= needed}), text)?;
    Ok(if up >= needed { Exit::Done } else { Exit::Fault })
}

/// Compares what a member says with what the others say.
fn state(own: &Status, reports: &Reports) -> String {
    let others = || reports.iter().filter_map(|(_, status)| status.as_ref().ok());
    let are_enough = |count: usize| count > liars(reports.len());
    let differs = |it: &&Status| it.entries == own.entries && it.outcomes != own.outcomes;
    match own.clock.abs_diff(now().0) {
        _ if own.entries == 0 => "waits for the first entry".to_owned(),
        _ if are_enough(others().filter(differs).count()) => {
            "its state differs from that of the others".to_owned()
        }
        _ if are_enough(others().filter(|it| it.entries > own.entries.saturating_add(BEHIND)).count()) => {
            "behind".to_owned()
        }
        skew @ SKEW_MS.. => format!("its clock differs from this one by {}", synod_core::span::about(skew)),
        _ => "ok".to_owned(),
    }
}

pub(super) fn receipt(home: &Home, index: u64) -> Result<Exit, Failure> {
    let missing = || {
        Failure::refused(format!(
            "no receipt for index {index}; only the proxy that sent a command has its receipt"
        ))
    };
    println!("{}", receipt::find(&home.data, index).ok_or_else(missing)?);
    Ok(Exit::Done)
}

pub(super) fn verify(place: &Place, home: &Home, file: Option<&str>) -> Result<Exit, Failure> {
    let Some(file) = file else { return verify_log(place, home) };
    let bytes = if file == "-" {
        std::io::read_to_string(std::io::stdin()).map(Into::into)
    } else {
        std::fs::read(file)
    };
    let bytes = bytes.map_err(|error| Failure::usage(format!("cannot read {file}: {error}")))?;
    let receipt = str::from_utf8(&bytes).ok().and_then(Receipt::read).ok_or("it is not a receipt".to_owned());
    let proven = receipt.and_then(|receipt| receipt.check(&home.roll));
    let proven =
        proven.map_err(|why| Failure::wrong(format!("not verified: {why}; do not trust this file")))?;
    let (index, outcome, text) = match &proven.said {
        Said::Replied(it) => (
            it.index,
            json!({"reply": synod_core::json::exact(it.reply.get())}),
            format!("reply: {}", it.reply),
        ),
        Said::Refused(it) => (it.index, json!({"refusal": it}), format!("refused: {}", it.detail)),
        _ => (0, Value::Null, String::new()),
    };
    let (request, signers) = (&proven.request, proven.signers.join(", "));
    let (command, fields) = (request.spec.name(), synod_core::json::exact(&request.fields));
    let lines = [
        format!("{} sent {command} {}", request.principal, request.fields),
        text,
        format!("verified: index {index}, signed by {signers}"),
    ];
    let shown = json!({"index": index, "principal": request.principal, "command": command, "fields": fields, "outcome": outcome, "signers": proven.signers});
    place.say(synod_core::json::write(&shown), lines.map(|line| harmless(&line)).join("\n"))
}

fn verify_log(place: &Place, home: &Home) -> Result<Exit, Failure> {
    if !home.space().exists() {
        return Err(Failure::usage(
            "this machine has no copy of the log; run this on a member, or name a receipt",
        ));
    }
    let mut progress = Progress::default();
    let fold = audit::audit(home, |fold, _| progress.tell(|| format!("checked {} entries", fold.seq())));
    let fold = fold.map_err(|why| Failure::wrong(format!("not verified: {why}")))?;
    let (entries, index) = (fold.seq(), fold.index().0);
    let text = format!(
        "verified: entries 1 to {entries}, up to index {index}; a quorum voted for each, and each request is signed"
    );
    place.say(json!({"entries": entries, "index": index}), text)
}
