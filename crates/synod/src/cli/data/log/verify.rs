//! `log verify`: checks that a log is intact.
//!
//! | checked | how |
//! |---|---|
//! | frames and their order | checksums and positions, by the reader of the disk log |
//! | what a trim has retained | checksums |
//! | hash chain | blake3 over every entry's head, computed again |
//! | payloads | `blake3(salt ‖ bytes)` of each against the hash in its command; erased ones are counted |
//! | outcomes | entries contain a digest of the outcomes their writer had seen; the replay must produce the same |
//!
//! This does not prove that the log is complete or the original one. For that, compare the two digests with copies that were kept elsewhere, such as [anchors](super::anchors) on a chain.

use super::anchors::Anchors;
use super::replay::Replay;
use crate::cli::common::args::Typed;
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::place::Place;
use crate::cli::operate::stop::holder;
use crate::cli::show::paint::Paint;
use crate::cli::show::time;
use clap::ArgMatches;
use serde_json::json;
use std::path::Path;
use std::time::Instant;
use synod_core::catalogue;
use synod_core::codec::{Malformed, Reader, Wire};
use synod_core::content::{self, Piece};
use synod_core::effects::What;
use synod_core::entry::{Entry, Envelope, Payload, Value};
use synod_core::fold::Applied;
use synod_core::history::Recorded;
use synod_core::record::{Field, Kind, Stored};
use synod_core::vote::hex;
use synod_log::Delivered;
use synod_node::node::retained::Retained;

/// Counters for the report.
#[derive(Debug, Default)]
struct Count {
    entries: u64,
    bytes: u64,
    ignored: u64,
    requests: u64,
    void: u64,
    payloads: u64,
    redacted: u64,
    /// Parts of blobs whose bytes are not in the log.
    outside: u64,
    /// Entries that contain a digest of outcomes.
    compared: u64,
}

/// How often a check begins, because a running node may trim the entries that it has yet to read.
const TRIES: usize = 5;

/// Checks the log and prints a report.
pub fn run(place: &Place, matches: &ArgMatches, dir: &Path) -> Result<Exit, Failure> {
    for _ in 1..TRIES {
        match check(place, matches, dir) {
            Err(failure) if failure.exit == Exit::Nothing => {}
            outcome => return outcome,
        }
    }
    check(place, matches, dir)
}

fn check(place: &Place, matches: &ArgMatches, dir: &Path) -> Result<Exit, Failure> {
    let since = Instant::now();
    let (mut replay, mut count) = (Replay::open(dir)?, Count::default());
    let has_files = super::has_parts(dir);
    let mut anchors = matches.word("anchors").map(|file| Anchors::read(file, &replay.fold)).transpose()?;
    while let Some(step) = replay.log.next()? {
        one(&mut replay, &step, has_files, &mut count)?;
        anchors.iter_mut().try_for_each(|anchors| anchors.compare(&replay.fold))?;
    }
    let anchors = anchors.map(|anchors| anchors.end(&replay.fold)).transpose()?;
    if let Some(damage) = Retained::new(&dir.with_file_name("")).faults()?.pop() {
        return Err(Failure::wrong(damage));
    }
    let took = since.elapsed().as_millis() as u64;
    if matches.is("quiet") && !place.json {
        return Ok(Exit::Done);
    }
    let (fold, torn) = (&replay.fold, &replay.log.torn);
    // A running node has removed what a crash left, so an incomplete record is one that it is writing.
    let is_running = || dir.ancestors().nth(3).is_some_and(|data| matches!(holder(data), Ok(Some(_))));
    let torn =
        torn.as_ref().filter(|_| !is_running()).map(|(file, at)| format!("{} at byte {at}", file.display()));
    let (chain, outcomes) = (hex(&fold.chain()), hex(&fold.outcomes()));
    let report = json!({
        "clean": true, "log": dir, "from_position": replay.base + 1, "to_position": replay.log.durable.0,
        "entries": count.entries, "ignored": count.ignored, "requests": count.requests, "void": count.void,
        "payloads": count.payloads, "redacted": count.redacted, "outside": count.outside, "digests_compared": count.compared,
        "index": fold.index().0, "epoch": fold.epoch().0, "chain": chain, "outcomes": outcomes, "torn": torn,
        "anchors": anchors.as_ref().map(|(json, _)| json), "took_ms": took,
    });
    let begin = match replay.base {
        0 => "the beginning".to_owned(),
        base => format!("the checkpoint at position {base}"),
    };
    let Count { entries, bytes, ignored, requests, void, payloads, redacted, outside, compared } = count;
    let (index, epoch, paint) = (fold.index(), fold.epoch(), Paint::stdout());
    let mut lines = vec![
        ("log", format!("{} ({})", dir.display(), time::bytes(bytes))),
        ("entries", format!("{entries} from {begin}, {ignored} duplicates")),
        ("requests", format!("{requests}, up to index {index}, in epoch {epoch}; {void} void")),
        ("payloads", format!("{payloads} match their hashes, {redacted} redacted")),
        ("outcomes", format!("{compared} digests of the writer match")),
        ("chain", chain),
        ("digest", outcomes),
    ];
    let parts = format!("{outside} parts of artefacts are not in the log; `synod doctor` checks their files");
    lines.extend((outside > 0).then_some(("parts", parts)));
    lines.extend(anchors.map(|(_, text)| ("anchors", text)));
    let cut = "a crash cut the last write before it was acknowledged";
    lines.extend(torn.map(|torn| ("tail", format!("incomplete in {torn}: {cut}"))));
    let mut text: String =
        lines.iter().map(|(name, text)| format!("{}  {text}\n", paint.dim(&format!("{name:<9}")))).collect();
    text.push_str(&format!("{} in {}", paint.green("clean"), time::span(took)));
    place.say(report, text)
}

fn one(replay: &mut Replay, step: &Delivered, has_files: bool, count: &mut Count) -> Result<(), Failure> {
    count.entries += 1;
    count.bytes += step.entry.len() as u64;
    // An intact entry without a valid meaning has no payloads; the fold counts it as one void request.
    if let Ok(entry) = Entry::parse(&step.entry) {
        let found = payloads(&entry);
        let (good, absent) =
            found.map_err(|what| Failure::wrong(format!("position {}: {what}", step.position)))?;
        count.payloads += good;
        let recorded = (0..entry.len())
            .filter(|nth| entry.payloads_of(*nth) > 0)
            .filter_map(|nth| Recorded::of(&entry, nth));
        let outside = recorded.map(|one| one.parts().filter(|(part, _)| part.bytes.is_none()).count() as u64);
        let outside = if has_files { outside.sum::<u64>().min(absent) } else { 0 };
        count.outside += outside;
        count.redacted += absent - outside;
        count.compared += u64::from(entry.header.known.0 > 0);
    }
    match replay.apply(step)? {
        Applied::Ignored => count.ignored += 1,
        Applied::Folded { first, last } => {
            count.requests += last.0 + 1 - first.0.min(last.0 + 1);
            let outcomes = &replay.fold.effects().outcomes;
            count.void += outcomes.iter().filter(|outcome| outcome.what == What::Void).count() as u64;
        }
    }
    Ok(())
}

/// Compares every payload of an entry with the hash in its command. Returns how many match and how many were erased.
fn payloads(entry: &Entry<'_>) -> Result<(u64, u64), String> {
    let mut found = (0, 0);
    for (nth, mut from) in entry.requests().enumerate() {
        // Invalid bytes are void, with nothing to compare.
        let known = Envelope::get(&mut from).is_ok();
        let spec = match (from.byte(), from.byte()) {
            (Ok(machine), Ok(verb)) if known => catalogue::command(machine, verb),
            _ => None,
        };
        let Some(spec) = spec else { continue };
        let mut check = Check { good: 0, redacted: 0, offset: 0, wrong: None };
        let _ = check.record(spec.fields, &mut from);
        if let Some(wrong) = check.wrong {
            return Err(format!(
                "request {} ({}): {wrong}; restore the file from a copy",
                nth + 1,
                spec.name()
            ));
        }
        found.0 += check.good;
        found.1 += check.redacted;
    }
    Ok(found)
}

/// Walks a record by its fields and checks each payload.
struct Check {
    good: u64,
    redacted: u64,
    /// The last `offset` read: the position of the piece that follows.
    offset: u64,
    wrong: Option<String>,
}

impl Check {
    fn record(&mut self, fields: &[Field], from: &mut Reader<'_>) -> Result<(), Malformed> {
        Field::walk(fields, from, |field, present, from| match present && !matches!(field.kind, Kind::Bool) {
            true => self.value(field.name, field.kind, from),
            false => Ok(()),
        })
    }

    fn value(&mut self, name: &str, kind: Kind, from: &mut Reader<'_>) -> Result<(), Malformed> {
        match kind {
            Kind::Bool | Kind::Choice(_) => drop(from.byte()?),
            Kind::Number if name == "offset" => self.offset = from.varint()?,
            Kind::Number | Kind::Integer | Kind::Body => drop(from.varint()?),
            Kind::Text => {
                if let Some(payload) = synod_core::erasable::Erasable::get(from)?.payload() {
                    self.payload(name, &payload, from)?;
                }
            }
            Kind::Json | Kind::Bytes | Kind::Replies => drop(from.bytes()?),
            Kind::Array(len) => drop(from.take(len)?),
            Kind::Held => drop(Stored::get(from)?),
            Kind::Past(_) => drop((from.varint()?, from.varint()?)),
            Kind::List(of) => {
                for _ in 0..from.count()? {
                    self.value(name, *of, from)?;
                }
            }
            Kind::Record(fields) => self.record(fields, from)?,
            Kind::Payload => {
                let payload = Payload::get(from)?;
                self.payload(name, &payload, from)?;
            }
            Kind::Piece => {
                let piece = Piece::get(from)?;
                self.payload(name, &piece.payload, from)?;
                let bytes = from.payload(piece.payload.ordinal as usize)?.bytes;
                if bytes.is_some_and(|bytes| content::measure(self.offset, bytes) != Some(piece.measure)) {
                    self.wrong = Some(format!("the bytes of `{name}` do not match the hash of the blob"));
                }
            }
            Kind::Value => {
                if let Value::Payload(payload) = Value::get(from)? {
                    self.payload(name, &payload, from)?;
                }
            }
            Kind::Commands => {
                let whole = from.bytes()?;
                let mut inner = from.lend(whole);
                for _ in 0..inner.count()? {
                    let bytes = inner.bytes()?;
                    let mut command = inner.lend(bytes);
                    let spec =
                        catalogue::command(command.byte()?, command.byte()?).ok_or(Malformed("verb"))?;
                    self.record(spec.fields, &mut command)?;
                }
            }
        }
        Ok(())
    }

    fn payload(&mut self, name: &str, payload: &Payload<'_>, from: &Reader<'_>) -> Result<(), Malformed> {
        let detached = from.payload(payload.ordinal as usize)?;
        let Some(bytes) = detached.bytes else {
            self.redacted += 1;
            return Ok(());
        };
        let mut hasher = blake3::Hasher::new();
        hasher.update(detached.salt).update(bytes);
        match hasher.finalize().as_bytes() == payload.hash {
            true => self.good += 1,
            false => self.wrong = Some(format!("the payload `{name}` does not match its hash")),
        }
        let text = std::str::from_utf8(bytes).unwrap_or_default();
        if !payload.blobs.is_empty() && content::mentions(text).as_deref() != Some(payload.blobs) {
            self.wrong = Some(format!("the payload `{name}` refers to other blobs than recorded"));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use synod_core::entry::{Header, Request, compose};
    use synod_core::ids::{Epoch, Index, Millis};

    fn entry(spec: &str, json: &str) -> Vec<u8> {
        let (machine, verb) = spec.split_once('.').unwrap();
        let mut request =
            Request::new(&Envelope { principal: "owner", agent: "heron", ..Envelope::default() });
        let spec = catalogue::find(machine, verb).unwrap();
        synod_core::json::encode(spec, json, &mut request, &mut |_| [7; 16]).unwrap();
        let header = Header {
            fold_version: 1,
            writer: 1,
            epoch: Epoch(1),
            seq: 1,
            time: Millis(1),
            known: Index(0),
            known_digest: [0; 32],
        };
        compose(&header, std::slice::from_ref(&request))
    }

    #[test]
    fn every_changed_payload_is_found() {
        for (spec, json, good) in [
            ("queue.push", r#"{"queue":"q","body":"secret"}"#, 1),
            ("queue.push_all", r#"{"queue":"q","tasks":[{"body":"x"},{"priority":1},{"body":"secret"}]}"#, 2),
            ("kv.put", r#"{"key":"k","value":"secret"}"#, 1),
            (
                "space.txn",
                r#"{"commands":[{"kv.put":{"key":"a","value":1}},{"queue.push":{"queue":"q","body":"secret"}}]}"#,
                1,
            ),
            ("blob.part", r#"{"upload":1,"offset":1024,"content":"secret"}"#, 1),
            ("queue.pause", r#"{"queue":"secret"}"#, 0),
        ] {
            let mut bytes = entry(spec, json);
            assert_eq!(payloads(&Entry::parse(&bytes).unwrap()), Ok((good, 0)), "{spec}");
            let at = bytes.windows(6).rposition(|window| window == b"secret").unwrap();
            bytes[at] ^= 1;
            let judged = payloads(&Entry::parse(&bytes).unwrap());
            assert_eq!(judged.is_err(), good > 0, "{spec}: {judged:?}");
        }
    }
}
