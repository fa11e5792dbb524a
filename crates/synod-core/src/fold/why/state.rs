//! Explains state: locks, keys, topics and their groups, journals, artefacts, docs, texts, ledgers.

use super::{Subject, brief, many, names, shell};
use crate::entry::JSON;
use crate::ids::Serial;
use crate::machine::Machine;
use crate::machines::blob::{self, UploadShown};
use crate::machines::{doc, journal, kv, ledger, lock, text, topic};
use crate::record::Stored;
use crate::registry::Query;
use crate::span;

/// Maximum number of characters of a value.
const VALUE_SHOWN: usize = 120;

/// A lock by its number, or the locks that touch a name.
pub(super) fn lock(subject: &mut Subject<'_>) -> Option<()> {
    let Some(lock) = subject.number() else { return path(subject) };
    let lock::Shown { held, waits } = subject.ask(Query::Lock(lock::Query::Show(lock::Show { lock })))?;
    let shared = if held.shared { " (shared)" } else { "" };
    let since = subject.seen(held.since);
    let (agent, on, fence) = (&held.agent, names(&held.names), held.fence);
    subject.say(format!("`{agent}` locked {on} {since} with fence {fence}{shared}"));
    if let Some(note) = &held.note {
        subject.say(format!("note: {}", brief(note, 1_000)));
    }
    subject.say(match (held.until.0, held.session) {
        (0, Some(session)) => format!("it is held until session {session} ends"),
        (0, None) => "it is held until it is released".to_owned(),
        _ => format!("it expires {} unless it is extended", subject.seen(held.until)),
    });
    for wait in &waits {
        let since = subject.seen(wait.since);
        subject.say(format!("`{}` started waiting for {} {since}", wait.agent, names(&wait.names)));
    }
    if waits.is_empty() {
        subject.say("no agent waits for it");
    }
    Some(())
}

fn path(subject: &mut Subject<'_>) -> Option<()> {
    let query = || Query::Lock(lock::Query::Why(lock::Why { name: subject.name }));
    let why = subject.look::<lock::Because>(query())?;
    let is_shown = subject.is_kind_given || why.state != lock::State::Free;
    is_shown.then(|| subject.explain::<lock::Because>(query()))?
}

/// The value of a key, when it changed, and who changed it.
pub(super) fn key(subject: &mut Subject<'_>) -> Option<()> {
    let key: kv::Shown = subject.ask(Query::Kv(kv::Query::Get(kv::Get { key: subject.name })))?;
    let changed = subject.seen(key.changed);
    subject.say(format!("it is at revision {}, written {changed} by `{}`", key.revision, key.agent));
    if let Some(value) = key.value.as_ref().and_then(|value| value_of(subject, value)) {
        subject.say(format!("its value is {value}"));
    }
    if let Some(until) = key.until {
        subject.say(format!("it expires {}", subject.seen(until)));
    }
    subject.then(format!("earlier values: synod kv history {}", shell(subject.name)));
    Some(())
}

/// The beginning of a value; `None` if it was erased.
fn value_of(subject: &Subject<'_>, value: &Stored) -> Option<String> {
    match value {
        Stored::Number(n) => Some(n.to_string()),
        Stored::Body(body) => body_of(subject, kv::Keys::TAG, *body),
    }
}

/// The beginning of a payload of the machine with this tag; `None` if it was erased.
pub(super) fn body_of(subject: &Subject<'_>, machine: u8, body: Serial) -> Option<String> {
    let body = subject.asker.fold.machines.body(machine, body)?.view();
    if body.storage == crate::tables::Storage::Log {
        return Some(span::bytes(body.len.into()));
    }
    let text = std::str::from_utf8(body.bytes?).ok().filter(|_| body.media == JSON);
    Some(text.map_or_else(|| span::bytes(body.len.into()), |text| brief(text, VALUE_SHOWN)))
}

/// The progress of a group, its members, and what blocks it.
pub(super) fn group(subject: &mut Subject<'_>) -> Option<()> {
    let name = subject.name;
    let group: topic::GroupShown =
        subject.ask(Query::Topic(topic::Query::Group(topic::Group { group: name })))?;
    subject.say(format!(
        "it reads `{}` and has {} left to handle; {} handled, {}",
        group.topic,
        many(group.lag, "message"),
        group.acked,
        many(group.dead, "dead letter")
    ));
    for member in &group.members {
        let (holds, heard) = (many(member.holds, "message"), subject.seen(member.heard));
        subject.say(format!("`{}` holds {holds}; its last request was {heard}", member.agent));
    }
    let why = Query::Topic(topic::Query::Why(topic::Why { group: name }));
    if let Some(why) = subject.ask::<topic::Because>(why) {
        subject.because.extend(why.because);
        subject.happens(why.next);
    }
    Some(())
}

/// What a topic keeps, its limits, and how far each group is behind.
pub(super) fn topic(subject: &mut Subject<'_>) -> Option<()> {
    let topic: topic::Shown =
        subject.ask(Query::Topic(topic::Query::Show(topic::Show { topic: subject.name })))?;
    let (first, next) = (topic.first, topic.next);
    subject.say(match next.saturating_sub(first) {
        0 => format!("it has no messages; the next one gets offset {next}"),
        kept => format!(
            "it has {}, offsets {first} to {}, {} in total",
            many(kept, "message"),
            next - 1,
            span::bytes(topic.bytes)
        ),
    });
    if first > 0 {
        subject.say(format!("{} deleted by retention", many(first, "older message")));
    }
    let bounds = [
        (topic.max_age_ms, span::about(topic.max_age_ms)),
        (topic.max_bytes, span::bytes(topic.max_bytes)),
        (topic.max_count, many(topic.max_count, "message")),
    ];
    let bounds: Vec<String> =
        bounds.into_iter().filter(|(bound, _)| *bound > 0).map(|(_, words)| words).collect();
    if bounds.is_empty() {
        subject.say("it keeps all messages");
        subject.then(format!("limit what it keeps: synod topic configure {}", shell(subject.name)));
    } else {
        subject.say(format!("it keeps at most {}", bounds.join(", ")));
    }
    for group in &topic.groups {
        let lag = many(group.lag, "message");
        let (name, pending) = (&group.group, group.pending);
        subject
            .say(format!("the group `{name}` has {lag} left to handle, {pending} of them leased or delayed"));
    }
    Some(())
}

pub(super) fn journal(subject: &mut Subject<'_>) -> Option<()> {
    let show = journal::Show { journal: subject.name };
    let journal: journal::Shown = subject.ask(Query::Journal(journal::Query::Show(show)))?;
    let Some(revision) = journal.revision else {
        let again = match journal.forever {
            true => "the name cannot be used again",
            false => "an append creates it again and continues its numbering",
        };
        subject.say(format!("it was deleted {}; {again}", subject.seen(journal.deleted.unwrap_or_default())));
        return Some(());
    };
    subject.say(format!(
        "it is at revision {revision}, last appended {}; {} can be read, {} in total",
        subject.seen(journal.changed),
        many(journal.events, "event"),
        span::bytes(journal.bytes)
    ));
    if journal.oldest > 0 {
        subject.say(format!("events before revision {} were truncated", journal.oldest));
    }
    if let Some(snapshot) = journal.snapshot {
        subject.say(format!("its newest snapshot is at revision {snapshot}"));
    }
    Some(())
}

pub(super) fn blob(subject: &mut Subject<'_>) -> Option<()> {
    let show = blob::Show { blob: subject.name };
    let blob: blob::Shown = subject.ask(Query::Blob(blob::Query::Show(show)))?;
    let name = blob.name.as_ref().map(|name| format!(" as {}", brief(name, 200))).unwrap_or_default();
    let (size, since) = (span::bytes(blob.size), subject.seen(blob.since));
    subject.say(format!("`{}` stored it {since}{name}, {size}", blob.agent));
    subject.say(match (blob.mentions, blob.pinned, blob.until) {
        (0, true, _) => "nothing mentions it, but it is pinned: it is kept until synod blob unpin".to_owned(),
        (0, _, Some(until)) => format!("nothing mentions it; it is deleted {}", subject.seen(until)),
        (0, ..) => "nothing mentions it".to_owned(),
        (1, ..) => "1 payload mentions it, so it is kept".to_owned(),
        (n, ..) => format!("{n} payloads mention it, so it is kept"),
    });
    Some(())
}

/// The progress of an upload, and when it expires.
pub(super) fn upload(subject: &mut Subject<'_>) -> Option<()> {
    let upload = subject.number()?;
    let UploadShown { agent, since, offset, size, until, .. } =
        subject.ask(Query::Blob(blob::Query::Upload(blob::ShowUpload { upload })))?;
    let of = size.map(|size| format!(" of {}", span::bytes(size))).unwrap_or_default();
    subject.say(format!(
        "`{agent}` started it {}; {}{of} received",
        subject.seen(since),
        span::bytes(offset)
    ));
    subject.say(format!(
        "the next part starts at byte {offset}; the upload expires {} unless another part arrives",
        subject.seen(until)
    ));
    Some(())
}

/// What a doc holds, and how each key merges.
pub(super) fn doc(subject: &mut Subject<'_>) -> Option<()> {
    let show = doc::Show { doc: subject.name, prefix: None, after: None, limit: Some(20), digest: false };
    let doc: doc::Shown = subject.ask(Query::Doc(doc::Query::Show(show)))?;
    subject.say(format!(
        "it has {} and {} from {}; last changed by `{}` {}",
        many(doc.keys, "key"),
        many(doc.entries, "live edit"),
        many(doc.actors, "actor"),
        doc.agent,
        subject.seen(doc.at)
    ));
    for key in &doc.values {
        let value = brief(&key.value.0, VALUE_SHOWN);
        subject.say(format!("`{}` merges by `{}` and has the value {value}", key.key, key.rule));
    }
    let name = shell(subject.name);
    if doc.next.is_some() {
        subject.then(format!("list all keys: synod doc show {name}"));
    }
    subject.then(format!("show the edits behind a key: synod doc why {name} KEY"));
    Some(())
}

/// The version of a text, and who edited it last.
pub(super) fn text(subject: &mut Subject<'_>) -> Option<()> {
    let first = text::Read { text: subject.name, version: None, from_line: None, from: None, limit: Some(1) };
    let text: text::Shown = subject.ask(Query::Text(text::Query::Read(first)))?;
    subject.say(format!(
        "it is a text of {} at version {}; last edited by `{}` {}",
        many(text.lines, "line"),
        text.version,
        text.agent,
        subject.seen(text.at)
    ));
    subject.then(format!("read it: synod text read {}", shell(subject.name)));
    Some(())
}

pub(super) fn ledger(subject: &mut Subject<'_>) -> Option<()> {
    let show = ledger::Show { ledger: subject.name, after: None, limit: Some(1) };
    let ledger: ledger::Shown = subject.ask(Query::Ledger(ledger::Query::Show(show)))?;
    subject.say(format!("it is a ledger whose balances add up to {}", ledger.issued));
    subject.then(format!("list them: synod ledger show {}", shell(subject.name)));
    Some(())
}
