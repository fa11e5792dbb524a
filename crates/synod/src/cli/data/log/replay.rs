//! Replays a log: folds its entries again to find the outcome of each request.

use super::reader::LogReader;
use super::request::{Answered, Filter, LoggedRequest};
use crate::cli::common::exit::Failure;
use std::collections::BTreeMap;
use std::io::Read;
use std::path::{Path, PathBuf};
use synod_core::catalogue::{self, Spec};
use synod_core::codec::{Reader, Wire};
use synod_core::effects::{Effects, Item, What, items};
use synod_core::entry::{Entry, Envelope, Guard};
use synod_core::fold::{Applied, Fold};
use synod_core::json::{NoBodies, Render};
use synod_core::machines::GUARDS;
use synod_log::{Delivered, Position};

/// A log that is being replayed.
pub struct Replay {
    /// The fold so far.
    pub fold: Fold,
    /// The log.
    pub log: LogReader,
    /// The position of the checkpoint from which the fold started; zero for the beginning of the log.
    pub base: u64,
    /// The commands of waiting requests, by index.
    parked: BTreeMap<u64, &'static Spec>,
    /// Whether requests get their fields as text.
    has_fields: bool,
    /// Whether the requests of a command get more than their index.
    is_wanted: fn(&Spec) -> bool,
}

impl Replay {
    /// Opens the log in `dir`; if its beginning was trimmed, also the newest checkpoint from before the first entry.
    pub fn open(dir: &Path) -> Result<Replay, Failure> {
        Replay::whole(dir, LogReader::open(dir)?)
    }

    /// The same for a log that is open.
    pub fn whole(dir: &Path, log: LogReader) -> Result<Replay, Failure> {
        let start = match log.oldest.0 {
            ..=1 => (Fold::new(), 0),
            oldest => checkpoint(dir, oldest).map_err(|it| log.fault().unwrap_or(it))?,
        };
        Replay::after(dir, log, start)
    }

    /// Begins after a checkpoint, which comes with its position.
    pub fn after(dir: &Path, mut log: LogReader, (fold, base): (Fold, u64)) -> Result<Replay, Failure> {
        log.seek(Position(base + 1));
        let fold = synod_node::node::agreed(fold, dir.parent().unwrap_or(dir))?;
        Ok(Replay { fold, log, base, parked: Default::default(), has_fields: true, is_wanted: |_| true })
    }

    /// Folds all entries and passes each matching request to `tell`, until that returns false.
    pub fn tell(
        mut self,
        filter: &Filter,
        mut tell: impl FnMut(LoggedRequest) -> Result<bool, Failure>,
    ) -> Result<(), Failure> {
        while let Some(step) = self.log.next()? {
            let Applied::Folded { first, .. } = self.apply(&step)? else { continue };
            for request in self.request(&step, first.0) {
                let over = filter.to.is_some_and(|to| request.index > to);
                if over || filter.takes(&request) && !tell(request)? {
                    return Ok(());
                }
            }
        }
        Ok(())
    }

    /// Folds all entries and passes each to `show` with its requests and the state after it. The requests lack their fields, and those that are not wanted have only their index.
    pub fn each(
        &mut self,
        is_wanted: fn(&Spec) -> bool,
        mut show: impl FnMut(&Entry<'_>, &[LoggedRequest], &Fold),
    ) -> Result<(), Failure> {
        (self.has_fields, self.is_wanted) = (false, is_wanted);
        while let Some(step) = self.log.next()? {
            if let (Applied::Folded { first, .. }, Ok(entry)) =
                (self.apply(&step)?, Entry::parse(&step.entry))
            {
                let requests = self.request(&step, first.0);
                show(&entry, &requests, &self.fold);
            }
        }
        Ok(())
    }

    /// Folds one entry.
    pub fn apply(&mut self, step: &Delivered) -> Result<Applied, Failure> {
        synod_node::node::step(&mut self.fold, step)
            .map_err(|failure| Failure::wrong(format!("position {}: {failure}", step.position)))
    }

    /// The requests of the last folded entry.
    fn request(&mut self, step: &Delivered, first: u64) -> Vec<LoggedRequest> {
        let effects = self.fold.effects();
        let blank = |nth: usize| LoggedRequest {
            index: first + nth as u64,
            position: step.position.0,
            time: effects.time.0,
            outcome: "void",
            ..LoggedRequest::default()
        };
        let Ok(entry) = Entry::parse(&step.entry) else { return vec![blank(0)] };
        let mut all = Vec::with_capacity(entry.len());
        let mut n = 0;
        for (nth, mut from) in entry.requests().enumerate() {
            let mut request = blank(nth);
            let mut ahead = from;
            if Envelope::get(&mut ahead).is_ok() && spec(&mut ahead).is_some_and(|it| !(self.is_wanted)(it)) {
                all.push(request);
                continue;
            }
            let spec = asked(&mut from, &mut request, self.has_fields);
            let start = effects.starts.get(nth).map_or(effects.stream.len(), |start| *start as usize);
            let end = effects.starts.get(nth + 1).map_or(effects.stream.len(), |end| *end as usize);
            if nth == 0 {
                // Events of deadlines that passed before the first request have its index too.
                let due = &effects.stream[..start.min(effects.stream.len())];
                n = events(&self.fold, due, request.index, 0, &mut request);
                answered(&self.fold, &mut self.parked, due, &mut request);
            }
            let part = effects.stream.get(start..end).unwrap_or_default();
            events(&self.fold, part, request.index, std::mem::take(&mut n), &mut request);
            outcome(effects, spec, &self.fold, &mut request);
            if request.outcome == "parked"
                && let Some(spec) = spec
            {
                self.parked.insert(request.index, spec);
            }
            answered(&self.fold, &mut self.parked, part, &mut request);
            all.push(request);
        }
        all
    }
}

/// Adds the outcomes of earlier requests from a part of the stream.
fn answered(
    fold: &Fold,
    parked: &mut BTreeMap<u64, &'static Spec>,
    part: &[u8],
    request: &mut LoggedRequest,
) {
    for item in items(part) {
        let (index, outcome) = match item {
            Ok(Item::Answer(ticket, record)) => {
                let Some(spec) = parked.remove(&ticket.0) else { continue };
                let bodies = (fold, spec.machine_tag);
                let mut json = String::new();
                if Render::new(&bodies).object(spec.reply, record, &mut json).is_err() {
                    continue;
                }
                (ticket.0, Ok(json))
            }
            Ok(Item::Refusal(ticket, code)) if parked.remove(&ticket.0).is_some() => {
                let mut refusals = fold.effects().refusals.iter().filter(|(index, _)| *index == ticket);
                let text = refusals.next().map(|(_, refusal)| fold.spelled(refusal.clone()).text.to_string());
                (ticket.0, Err((code.to_string(), text.unwrap_or_default())))
            }
            _ => continue,
        };
        request.answers.push(Answered { index, outcome });
    }
}

fn spec(from: &mut Reader<'_>) -> Option<&'static Spec> {
    catalogue::command(from.byte().ok()?, from.byte().ok()?)
}

/// Reads the request.
pub fn asked(from: &mut Reader<'_>, request: &mut LoggedRequest, has_fields: bool) -> Option<&'static Spec> {
    let envelope = Envelope::get(from).ok()?;
    request.principal = envelope.principal.to_owned();
    request.agent = envelope.agent.to_owned();
    request.guards = envelope.guards.iter().map(guarded).collect();
    request.trace = envelope.trace.map(str::to_owned);
    request.key = envelope.key.map(str::to_owned);
    if let (None, Some((session, seq))) = (&request.key, envelope.sequence) {
        request.key = Some(format!("{session}/{seq}"));
    }
    let spec = spec(from)?;
    request.command = spec.name();
    // The genesis command holds the secret for salts. It can be redacted, so no export may contain it.
    if has_fields
        && request.command != "space.genesis"
        && Render::new(&NoBodies).object_from(spec.fields, *from, &mut request.fields).is_err()
    {
        request.fields.clear();
    }
    Some(spec)
}

/// A guard of the request, under its public name.
fn guarded(guard: &Guard<'_>) -> (&'static str, String) {
    let name = GUARDS.iter().find(|(machine, _)| *machine == guard.machine).map_or("if", |(_, name)| *name);
    (name, format!("{}@{}", guard.name, guard.fence))
}

/// Adds the events in a part of the stream, numbered after `n`. Returns the last number.
fn events(fold: &Fold, stream: &[u8], index: u64, mut n: u64, request: &mut LoggedRequest) -> u64 {
    for item in items(stream) {
        let Ok(Item::Event(machine, tag, record)) = item else { continue };
        n += 1;
        let Some(spec) = catalogue::event(machine, tag) else { continue };
        let mut json = String::new();
        if Render::new(&(fold, machine)).object(spec.fields, record, &mut json).is_ok() {
            request.events.push((format!("{index}.{n}"), format!("{}.{}", spec.machine, spec.name), json));
        }
    }
    n
}

fn outcome(effects: &Effects, spec: Option<&'static Spec>, fold: &Fold, request: &mut LoggedRequest) {
    let Some(outcome) = effects.outcomes.iter().find(|outcome| outcome.index.0 == request.index) else {
        return;
    };
    let range = match &outcome.what {
        What::Replied(range) => {
            request.outcome = "replied";
            range
        }
        What::Repeated { reply, .. } => {
            request.outcome = "repeated";
            reply
        }
        What::Refused => {
            request.outcome = "refused";
            let refusal = effects.refusals.iter().find(|(index, _)| index.0 == request.index);
            request.refusal = refusal.map(|(_, refusal)| {
                (refusal.code.to_string(), fold.spelled(refusal.clone()).text.to_string())
            });
            return;
        }
        What::Parked(_) => return request.outcome = "parked",
        What::Void => return request.outcome = "void",
    };
    let Some(spec) = spec else { return };
    let bodies = (fold, spec.machine_tag);
    let mut json = String::new();
    if Render::new(&bodies).object(spec.reply, &effects.stream[range.clone()], &mut json).is_ok() {
        request.reply = Some(json);
    }
}

/// The valid checkpoints next to a log whose positions are wanted, oldest first: `SPACE/checkpoints/INDEX.checkpoint`.
///
/// The file has a header of 48 bytes (`SYNODNC1`, position, index, time, …, as the node writes it), then the state with its hashes.
pub fn checkpoints(
    log: &Path,
    is_wanted: impl Fn(u64) -> bool,
) -> impl DoubleEndedIterator<Item = (Fold, u64)> {
    let dir = log.parent().map(|space| space.join("checkpoints")).unwrap_or_default();
    let mut files: Vec<PathBuf> = std::fs::read_dir(&dir)
        .into_iter()
        .flatten()
        .filter_map(|entry| entry.ok().map(|entry| entry.path()))
        .filter(|path| path.extension().is_some_and(|ending| ending == "checkpoint"))
        .collect();
    files.sort();
    files.into_iter().filter_map(move |path| {
        let (mut file, mut head, mut body) = (std::fs::File::open(path).ok()?, [0; 48], Vec::new());
        file.read_exact(&mut head).ok()?;
        let position = u64::from_le_bytes(*head.strip_prefix(b"SYNODNC1")?.first_chunk()?);
        is_wanted(position).then(|| file.read_to_end(&mut body).ok())??;
        Some((Fold::load(&body).ok()?, position))
    })
}

/// The oldest checkpoint from which the log can be replayed.
fn checkpoint(log: &Path, oldest: u64) -> Result<(Fold, u64), Failure> {
    checkpoints(log, |position| position + 1 >= oldest).next().ok_or_else(|| Failure::nothing(format!(
        "the log begins at position {oldest}, and {} has no checkpoint from before; restore one, or use a copy of the log",
        log.with_file_name("checkpoints").display()
    )))
}
