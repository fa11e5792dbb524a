//! Finds the selected payloads wherever a node has them.
//!
//! ```text
//!   retained entries · log before the oldest usable checkpoint │ the rest of the log
//!   checkpoints up to that one: their bodies and references ───┴─ replayed, so that replies tell what a request has made
//! ```
//!
//! The search for a numbered thing begins at the last checkpoint before it was made.
//! After damage, a search goes on at the next checkpoint, whose state tells the places in between.

use super::blobs::Mentioned;
use super::dropped::Dropped;
use super::runs::Runs;
use super::stays::Stays;
use super::which::{Which, contains};
use crate::cli::common::exit::Failure;
use crate::cli::data::log::reader::LogReader;
use crate::cli::data::log::replay::{Replay, asked, checkpoints};
use crate::cli::data::log::request::LoggedRequest;
use crate::cli::show;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::path::Path;
use synod_core::catalogue::Spec;
use synod_core::codec::Reader;
use synod_core::entry::{Entry, Payload};
use synod_core::fold::Fold;
use synod_core::history::Recorded;
use synod_core::ids::{Index, Serial};
use synod_core::machines::{Command, journal};
use synod_core::parts::Part;
use synod_core::rules::Rules;

/// How much of a payload is printed, in characters.
const SHOWN: usize = 60;

/// A request with payloads to erase.
#[derive(Default)]
pub struct Found {
    pub index: u64,
    pub ordinals: Vec<u32>,
    /// For people: the request, and the beginning of each payload.
    pub lines: Vec<String>,
    /// Those of the payloads that are parts of artefacts in files.
    pub outside: Vec<Part>,
}

impl Found {
    fn add(&mut self, ordinal: u32, bytes: &[u8]) {
        if !self.ordinals.contains(&ordinal) {
            let begins: String =
                String::from_utf8_lossy(&bytes[..bytes.len().min(4 * SHOWN)]).chars().take(SHOWN).collect();
            let more = if bytes.len() > begins.len() { " …" } else { "" };
            self.lines.push(format!(
                "  payload {ordinal}, {} bytes: {}{more}",
                bytes.len(),
                show::harmless(&begins)
            ));
            self.ordinals.push(ordinal);
        }
    }

    /// Takes a part in a file off the list.
    pub fn leave_out(&mut self, part: &Part) {
        self.outside.retain(|other| other != part);
        self.remove(part.ordinal);
    }

    fn remove(&mut self, ordinal: u32) {
        self.ordinals.retain(|other| *other != ordinal);
        self.lines.retain(|line| !line.starts_with(&format!("  payload {ordinal},")));
    }
}

/// What a search has found.
#[derive(Default)]
pub struct Findings {
    pub requests: Vec<Found>,
    /// The tasks of a run or a label.
    pub tasks: Vec<u64>,
    /// Whether one of them is the turn of a conversation.
    pub has_turns: bool,
    /// Those that have not ended.
    pub unfinished: Vec<u64>,
    /// Those that undo their work after a cancel.
    pub compensating: Vec<u64>,
    /// Those that would do so.
    pub sagas: Vec<u64>,
    /// The tasks whose compensation has failed or may still come, and would read what is erased.
    pub owing: BTreeSet<u64>,
    /// The requests whose payloads stay, because a schedule also gives them to other tasks.
    pub shared: BTreeSet<u64>,
    /// Other unfinished tasks that have led to them.
    pub parents: BTreeSet<u64>,
    /// Other unfinished tasks that need a payload for their replay, or are about to lose a child.
    pub readers: BTreeSet<u64>,
    /// Other dead or cancelled tasks whose retry would need one.
    pub stopped: BTreeSet<u64>,
    /// Other tasks that they have led to, which have replaced the label.
    pub relabelled: BTreeSet<u64>,
    /// The keys and journals that they have written, with the indexes and ordinals of those payloads.
    pub state: BTreeMap<String, Vec<(u64, u32)>>,
    /// The requests in which an earlier release has stored their questions, reasons or warnings.
    pub plain_requests: BTreeSet<u64>,
    /// Those of them that still show such a text.
    pub plain_tasks: Vec<u64>,
    /// The blobs that their payloads mention, and whether each is theirs alone.
    pub blobs: BTreeMap<String, bool>,
    /// Up to this index, the log does not tell what deleted things a request has made.
    pub unexplained: Option<u64>,
    /// The indexes that were not searched, and the damage that begins there.
    pub unread: Vec<(RangeInclusive<u64>, String)>,
}

impl Findings {
    /// Selects what the tasks have written into keys and journals too.
    pub fn take_state(&mut self) {
        for (name, places) in std::mem::take(&mut self.state) {
            self.requests.extend(places.into_iter().map(|(index, ordinal)| Found {
                index,
                ordinals: vec![ordinal],
                lines: vec![format!("index {index}: {}", show::harmless(&name))],
                outside: Vec::new(),
            }));
        }
    }
}

struct Search<'s> {
    which: &'s Which,
    runs: Option<Runs>,
    stays: Option<&'s mut Stays>,
    has_files: bool,
    dropped: Dropped,
    /// What states refer to.
    places: &'s mut BTreeSet<(Index, u32)>,
    /// Those whose requests it has searched.
    seen: BTreeSet<(Index, u32)>,
    found: BTreeMap<u64, Found>,
    blobs: Mentioned,
    /// The payloads of transcripts, by the task that has sent them.
    transcribed: Vec<(Serial, u64, u32)>,
    unread: Vec<(RangeInclusive<u64>, String)>,
}

/// How far the node has come.
pub type Head = synod_client::verbs::Stamped<synod_client::verbs::space::ShowReply>;

/// Finds the matching payloads, and the other places of a text. `None` if the log does not lead to that head.
pub fn look(
    dir: &Path,
    head: &Head,
    which: &Which,
    stays: Option<&mut Stays>,
) -> Result<Option<Findings>, Failure> {
    let mut places = BTreeSet::new();
    match pass(dir, head, which, stays, &mut places)? {
        // A payload may come from an earlier turn or a schedule, whose request the search had passed or left out.
        Some((_, true)) => Ok(pass(dir, head, which, None, &mut places)?.map(|(findings, _)| findings)),
        first => Ok(first.map(|(findings, _)| findings)),
    }
}

/// Searches once, also at these places, and adds to them. It also returns whether it has learnt of a place too late.
fn pass(
    dir: &Path,
    head: &Head,
    which: &Which,
    stays: Option<&mut Stays>,
    places: &mut BTreeSet<(Index, u32)>,
) -> Result<Option<(Findings, bool)>, Failure> {
    let (log, has_files) = (LogReader::unchecked(dir)?, crate::cli::data::log::has_parts(dir));
    let (oldest, first) = (log.oldest.0, places.first().map_or(u64::MAX, |place| place.0.0));
    let is_before = |(fold, _): &(Fold, u64)| match *which {
        Which::Task(number) | Which::Mail(number) => fold.serial() < number && fold.index().0 < first,
        Which::Index(index, _) => fold.index().0 < index,
        _ => false,
    };
    let is_numbered = matches!(which, Which::Task(_) | Which::Mail(_) | Which::Index(..));
    let before = checkpoints(dir, |position| is_numbered && position + 1 >= oldest).rfind(is_before);
    let left_out = before.as_ref().map(|(fold, _)| fold.index());
    let mut replay = match before {
        Some(start) => Replay::after(dir, log, start)?,
        None => Replay::whole(dir, log)?,
    };
    let (seen, found, blobs, transcribed, unread) = Default::default();
    let (runs, dropped) = (Runs::of(which), Dropped::new(dir, which)?);
    let mut search =
        Search { which, runs, stays, has_files, dropped, places, seen, found, blobs, transcribed, unread };
    let base = (replay.base > 0 && left_out.is_none()).then(|| replay.fold.index().0);
    if let Some(index) = base {
        checkpoints(dir, |position| position < replay.base).for_each(|(fold, _)| search.state(&fold));
        search.state(&replay.fold);
        synod_node::node::each_before(dir.parent().unwrap_or(dir), (index, replay.base), |placed| {
            Entry::parse(&placed.entry)
                .iter()
                .for_each(|entry| search.earlier(entry, placed.first, &replay.fold));
        })?;
    }
    let is_head = |fold: &Fold| {
        fold.index().0 == head.index && head.reply.chain == synod_core::vote::hex(&fold.chain())
    };
    let start = replay.base;
    let (mut has_head, mut progress) = (is_head(&replay.fold), show::Progress::default());
    let is_wanted: fn(&Spec) -> bool = if search.stays.is_some() { |_| true } else { needs_reply };
    while let Err(failure) = replay.each(is_wanted, |entry, requests, fold| {
        progress.tell(|| format!("searched the log up to index {} of {}", fold.index(), head.index));
        has_head |= is_head(fold);
        search.entry(entry, requests, fold);
    }) {
        let Some((damage, at)) = replay.log.damaged() else { return Err(failure) };
        let next = checkpoints(dir, |position| position >= at.0).next().ok_or(failure)?;
        search.unread.push((replay.fold.index().0 + 1..=next.0.index().0, damage.to_string()));
        replay = Replay::after(dir, LogReader::unchecked(dir)?, next)?;
        has_head |= is_head(&replay.fold);
        search.state(&replay.fold);
    }
    let fold = replay.fold;
    // A deferred command has given its payloads to tasks without a request of theirs.
    search.state(&fold);
    // A checkpoint can hold a body that has left state and log.
    checkpoints(dir, |position| position > start).for_each(|(fold, _)| search.state(&fold));
    search.add_unread();
    let missed = search.places.difference(&search.seen).next();
    let is_late = missed.is_some_and(|place| search.runs.is_some() || Some(place.0) <= left_out);
    Ok(has_head.then(|| (search.end(&fold, base), is_late)))
}

/// A command that names its task tells by itself whose its payloads are.
fn needs_reply(spec: &Spec) -> bool {
    spec.machine != "queue" || !spec.fields.iter().any(|field| field.name == "task" && field.required())
}

/// The place of a payload that a deferred command may have lent.
fn real(fold: &Fold, (index, ordinal): (Index, u32)) -> (Index, u32) {
    fold.lent(index, ordinal).map_or((index, ordinal), |it| (it.index, it.ordinal))
}

/// The tasks that will read one of these payloads, or learn that one of these children has failed for lack of its body.
fn readers(fold: &Fold, requests: &[Found], children: &[u64]) -> BTreeSet<u64> {
    let queues = &fold.machines.queue;
    let erased: BTreeSet<_> = requests
        .iter()
        .flat_map(|it| it.ordinals.iter().map(|ordinal| (Index(it.index), *ordinal)))
        .collect();
    let reading = queues.open_inputs().filter(|(_, place)| erased.contains(&real(fold, *place)));
    let spawners = children.iter().filter_map(|child| queues.spawner(Serial(*child)));
    reading.map(|(task, _)| task).chain(spawners).map(|task| task.0).collect()
}

impl Search<'_> {
    fn state(&mut self, fold: &Fold) {
        let mut places = super::state::places(fold, self.which);
        if let Some(runs) = &mut self.runs {
            runs.follow(fold);
            places.extend(runs.tasks.iter().flat_map(|task| fold.machines.queue.places_of(Serial(*task))));
        }
        self.places.extend(places.into_iter().map(|place| real(fold, place)));
        fold.machines.each_body(&mut |body| {
            let Some(bytes) = body.bytes else { return };
            let is_meant = match self.which {
                Which::Containing(text) => contains(bytes, text),
                Which::Index(at, wanted) => {
                    *at == body.index.0 && (wanted.is_empty() || wanted.contains(&body.ordinal))
                }
                _ => self.places.contains(&(body.index, body.ordinal)),
            };
            if is_meant {
                self.request(body.index.0, || "held in state".to_owned()).add(body.ordinal, bytes);
            }
        });
    }

    fn request(&mut self, index: u64, about: impl FnOnce() -> String) -> &mut Found {
        let new = || Found { index, lines: vec![format!("index {index}: {}", about())], ..Found::default() };
        self.found.entry(index).or_insert_with(new)
    }

    /// Adds the places that states know among the requests that were not read.
    fn add_unread(&mut self) {
        let is_unread =
            |place: &&(Index, u32)| self.unread.iter().any(|(indexes, _)| indexes.contains(&place.0.0));
        for (index, ordinal) in self.places.iter().filter(is_unread).copied().collect::<Vec<_>>() {
            let found = self.request(index.0, || "not read, because the log is damaged".to_owned());
            found.ordinals.extend((!found.ordinals.contains(&ordinal)).then_some(ordinal));
            self.seen.insert((index, ordinal));
        }
    }

    /// Searches an entry that cannot be replayed.
    fn earlier(&mut self, entry: &Entry<'_>, first: u64, fold: &Fold) {
        let read = |(index, mut from)| {
            let mut request = LoggedRequest { index, ..LoggedRequest::default() };
            asked(&mut from, &mut request, false);
            request
        };
        self.entry(entry, &(first..).zip(entry.requests()).map(read).collect::<Vec<_>>(), fold);
    }

    fn entry(&mut self, entry: &Entry<'_>, requests: &[LoggedRequest], fold: &Fold) {
        self.stays.iter_mut().for_each(|stays| stays.search(entry, requests, fold));
        self.runs.iter_mut().for_each(|runs| runs.follow(fold));
        let is_old = Rules::of(entry.header.fold_version.into()).is_some_and(|it| !it.has_erasable_texts());
        // The first request holds the secret for salts, which is never shown.
        let is_read = |from: &Reader<'_>, index: u64| (from.payloads() > 0 || is_old) && index > 1;
        for (from, request) in entry.requests().zip(requests).filter(|(from, it)| is_read(from, it.index)) {
            let Some(recorded) = Recorded::read(from, entry.header.time) else { continue };
            self.runs
                .iter_mut()
                .filter(|_| is_old)
                .for_each(|runs| runs.note_plain(&recorded, request.index));
            let mut ordinals = match &mut self.runs {
                Some(runs) => runs.ordinals(&recorded, request),
                None => self.which.ordinals(request.index, &recorded, request),
            };
            let index = Index(request.index);
            ordinals.extend(self.places.range((index, 0)..=(index, u32::MAX)).map(|place| place.1));
            if !ordinals.is_empty() {
                self.complete(&recorded, &mut ordinals);
                self.blobs.note(index, from.rest(), &recorded, &ordinals);
                self.add(&recorded, index, &ordinals);
                let entries = recorded.declared().into_iter().filter(|it| it.spec.verb == "annotate");
                self.transcribed
                    .extend(entries.filter_map(|it| Some((it.task?, index.0, it.payload.ordinal))));
                self.places.extend(ordinals.iter().map(|ordinal| (index, *ordinal)));
                self.seen.extend(ordinals.iter().map(|ordinal| (index, *ordinal)));
            }
        }
        self.dropped.follow(requests);
    }

    /// Adds the metadata of an event to its data.
    fn complete(&self, recorded: &Recorded<'_>, ordinals: &mut Vec<u32>) {
        for command in recorded.commands() {
            if let (Command::Journal(journal::Command::Append(append)), Which::Journal(..)) =
                (command, self.which)
            {
                let event = append.events.iter().find(|event| ordinals.contains(&event.data.ordinal));
                ordinals.extend(event.and_then(|event| Some(event.metadata?.ordinal)));
            }
        }
    }

    fn add(&mut self, recorded: &Recorded<'_>, index: Index, ordinals: &[u32]) {
        let about = || {
            let names: Vec<String> =
                recorded.commands().iter().map(|command| command.spec().name()).collect();
            let (agent, when) =
                (show::harmless(recorded.envelope.agent), show::time::rfc3339(recorded.time.0));
            format!("{} by `{agent}` at {when}", names.join(", "))
        };
        let has_files = self.has_files;
        let is_outside =
            |part: &Payload<'_>| has_files && part.bytes.is_none() && ordinals.contains(&part.ordinal);
        for (Payload { ordinal, len, .. }, id) in recorded.parts().filter(|(part, _)| is_outside(part)) {
            let found = self.request(index.0, about);
            found.lines.push(format!(
                "  payload {ordinal}, {len} bytes: the part of a blob at offset {}",
                id.offset
            ));
            found.ordinals.push(ordinal);
            found.outside.push(Part { id, len, index, ordinal });
        }
        for (ordinal, bytes) in ordinals.iter().filter_map(|it| Some((*it, recorded.payload(*it)?.bytes?))) {
            self.request(index.0, about).add(ordinal, bytes);
        }
        for payload in recorded.declared().iter().map(|it| it.payload).filter(is_outside) {
            let Payload { ordinal, len, .. } = payload;
            let is_listed = self.found.get(&index.0).is_some_and(|it| it.ordinals.contains(&ordinal));
            if !is_listed && self.dropped.select(index.0, &payload) {
                let found = self.request(index.0, about);
                found
                    .lines
                    .push(format!("  payload {ordinal}, {len} bytes: deleted, but not yet from all files"));
                found.ordinals.push(ordinal);
            }
        }
    }

    /// Leaves out what schedules and other unfinished tasks still need, and returns the indexes of that.
    fn spare_shared(&mut self, fold: &Fold) -> BTreeSet<u64> {
        let Some(runs) = &self.runs else { return BTreeSet::new() };
        let others = fold.machines.queue.open_bodies().filter(|(task, _)| !runs.tasks.contains(&task.0));
        let mut shared = BTreeSet::new();
        for place in others.map(|it| it.1).chain(fold.machines.schedule.places_to_send()) {
            let (index, ordinal) = real(fold, place);
            if let Some(found) = self.found.get_mut(&index.0).filter(|it| it.ordinals.contains(&ordinal)) {
                found.remove(ordinal);
                shared.insert(index.0);
            }
        }
        shared
    }

    /// Leaves out the results of children that have replaced the label, which are also records of their parents.
    fn spare_relabelled(&mut self, fold: &Fold) {
        let tasks = self.runs.iter().flat_map(|runs| &runs.relabelled);
        for place in tasks.flat_map(|task| fold.machines.queue.places_of(Serial(*task))) {
            let (index, ordinal) = real(fold, place);
            self.found.get_mut(&index.0).into_iter().for_each(|found| found.remove(ordinal));
        }
    }

    /// Leaves out the messages that their transcripts have from earlier turns, if those are kept.
    fn spare_earlier_turns(&mut self, fold: &Fold) {
        let Some(runs) = &self.runs else { return };
        let is_other = |task: Serial| !runs.tasks.contains(&task.0) && fold.machines.queue.has(task);
        for (_, index, ordinal) in self.transcribed.iter().filter(|it| is_other(it.0)) {
            self.found.get_mut(index).into_iter().for_each(|found| found.remove(*ordinal));
        }
    }

    fn end(mut self, fold: &Fold, base: Option<u64>) -> Findings {
        self.spare_earlier_turns(fold);
        self.spare_relabelled(fold);
        let shared = self.spare_shared(fold);
        let mut requests: Vec<Found> = self.found.into_values().collect();
        // The files of other parts are erased already.
        let needed: BTreeSet<_> =
            fold.machines.blob.needed().iter().map(|part| (part.index, part.ordinal)).collect();
        for one in &mut requests {
            self.dropped.erased.range((one.index, 0)..=(one.index, u32::MAX)).for_each(|it| one.remove(it.1));
            for part in
                one.outside.clone().iter().filter(|part| !needed.contains(&(part.index, part.ordinal)))
            {
                one.leave_out(part);
            }
        }
        requests.retain(|one| !one.ordinals.is_empty());
        let Runs { tasks, relabelled, state, foreign, plain, .. } = self.runs.unwrap_or_default();
        let tasks: Vec<u64> = tasks.into_iter().collect();
        let unfinished: Vec<u64> =
            tasks.iter().copied().filter(|task| fold.machines.queue.is_unfinished(Serial(*task))).collect();
        let compensating = tasks.iter().copied().filter(|task| fold.is_compensating(Serial(*task))).collect();
        let sagas = tasks.iter().copied().filter(|task| fold.may_compensate(Serial(*task))).collect();
        let is_ours = |task: &Serial| tasks.binary_search(&task.0).is_ok();
        let parents: BTreeSet<u64> = fold
            .machines
            .queue
            .descendants_from(Serial(0))
            .filter(|(task, [_, parent])| {
                is_ours(task) && !is_ours(parent) && fold.machines.queue.is_unfinished(*parent)
            })
            .map(|(_, [_, parent])| parent.0)
            .collect();
        let readers = readers(fold, &requests, &unfinished);
        let owes = |task: &&u64| fold.machines.queue.owes_compensation(Serial(**task));
        let needing = parents.iter().chain(&readers).filter(|task| fold.may_compensate(Serial(**task)));
        let owing = needing.chain(tasks.iter().chain(&readers).filter(owes)).copied().collect();
        let others = readers.into_iter().filter(|task| !is_ours(&Serial(*task)));
        let (readers, stopped) = others.partition(|task| fold.machines.queue.is_unfinished(Serial(*task)));
        let blobs = self.blobs.named(fold, &tasks, &requests, &foreign);
        let plain_tasks =
            tasks.iter().copied().filter(|it| fold.machines.queue.keeps_plain_texts(Serial(*it))).collect();
        let unexplained =
            base.filter(|_| !matches!(self.which, Which::Containing(_) | Which::Index(..) | Which::Key(_)));
        let has_turns = tasks.iter().any(|task| fold.machines.queue.is_turn(Serial(*task)));
        Findings {
            requests,
            tasks,
            has_turns,
            unfinished,
            compensating,
            sagas,
            owing,
            shared,
            parents,
            readers,
            stopped,
            relabelled,
            state,
            plain_requests: plain,
            plain_tasks,
            blobs,
            unexplained,
            unread: self.unread,
        }
    }
}
