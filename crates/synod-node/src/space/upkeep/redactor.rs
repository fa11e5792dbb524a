//! Applies redactions to the files: what `space.redact` erased from state is also erased on disk.
//!
//! ```text
//!   space.redact, durable ─▶ the loop hides it ─▶ Erasure ─▶ SPACE/erasures     survives a crash from here on
//!                                                               │
//!        log: spare files · turn · parts that contain it     checkpoints: all that contain it
//!                               └──────── each rewritten, the old one overwritten ────────┘
//!                                                               │
//!                                                   the line in SPACE/erasures is removed
//! ```
//!
//! Payloads are found by hash, so that copies are erased as well: a retry with the same request key is in the log with the same salt and bytes.
//! The file of [`Strays`] tells where such copies are, so only the parts with the requests and their copies are read.
//! The hash is looked up once, before anything is erased, and stored in the file.
//!
//! The checkpointer's thread applies redactions in the order of the log.
//! So the line is in the file before any checkpoint that follows the command is made.
//! Redactions that wait at the same time are applied together.
//!
//! Parts of artefacts that this node stores in files are overwritten as well.
//! So is all that a repair has given up, because damaged files cannot be searched.
//!
//! Not covered: copies and backups, snapshots of the file system, and names and keys, which are not payloads.

use super::rewriting::{Rewriting, pace};
use crate::common::fault::Trouble;
use crate::space::shared::Shared;
use crate::store::checkpoints;
use crate::store::history::retained::Draft;
use crate::store::history::strays::Strays;
use crate::support::files::{found, wipe_all, write_durably};
use std::collections::BTreeMap;
use std::collections::BTreeSet;
use std::io;
use std::ops::Range;
use std::path::{Path, PathBuf};
use synod_core::entry::{self, Asked, Digest};
use synod_core::ids::Index;
use synod_core::vote::{hex, unhex};
use synod_log::{Part, Position};

/// Payloads to erase from the files.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Erasure {
    /// The index of the request that contained them.
    pub index: u64,
    /// Which of its payloads; empty for all.
    pub ordinals: Vec<u32>,
    /// Their hashes, if the log still contained them.
    hashes: Vec<Digest>,
}

impl Erasure {
    /// A redaction from an entry; no ordinals means all payloads.
    pub fn new((index, ordinals): (Index, Vec<u32>)) -> Erasure {
        Erasure { index: index.0, ordinals, hashes: Vec::new() }
    }

    /// Equal for two that refer to the same payloads.
    pub fn key(&self) -> (u64, Vec<u32>) {
        (self.index, self.ordinals.clone())
    }

    /// Whether it refers to this payload of its request.
    pub fn means(&self, ordinal: u32) -> bool {
        self.ordinals.is_empty() || self.ordinals.contains(&ordinal)
    }

    /// Format: `INDEX ORDINAL,… HASH,…`
    fn line(&self) -> String {
        let ordinals: Vec<String> = self.ordinals.iter().map(u32::to_string).collect();
        let hashes: Vec<String> = self.hashes.iter().map(|hash| hex(hash)).collect();
        format!("{} {} {}\n", self.index, ordinals.join(","), hashes.join(","))
    }

    fn parse(line: &str) -> Option<Erasure> {
        let mut words = line.split(' ');
        let index = words.next()?.parse().ok()?;
        let mut list = || Some(words.next()?.split(',').filter(|word| !word.is_empty()));
        let ordinals = list()?.map(|word| word.parse().ok()).collect::<Option<_>>()?;
        let hashes = list()?.map(unhex).collect::<Option<_>>()?;
        Some(Erasure { index, ordinals, hashes })
    }
}

fn file(space: &Path) -> PathBuf {
    space.join("erasures")
}

/// Redactions that were recorded and are not finished.
pub(crate) fn begun(space: &Path) -> io::Result<Vec<Erasure>> {
    let path = file(space);
    let text = found(std::fs::read_to_string(&path))?.unwrap_or_default();
    let invalid =
        |line| io::Error::other(format!("{}: invalid line `{line}`; restore the file", path.display()));
    text.lines().map(|line| Erasure::parse(line).ok_or_else(|| invalid(line))).collect()
}

fn write(space: &Path, erasures: &[Erasure]) -> io::Result<()> {
    let text: String = erasures.iter().map(Erasure::line).collect();
    write_durably(&file(space), &[text.as_bytes()], 0o600)
}

/// One pending redaction.
struct Task {
    what: Erasure,
    /// It is recorded in the file, with its hashes.
    noted: bool,
    /// The log no longer contains the payloads.
    is_out: bool,
}

/// The pending redactions of a space, applied together in one pass over the log.
pub(crate) struct Erasing {
    pub rewriting: Rewriting,
    tasks: Vec<Task>,
    /// The damage that hides one of their requests.
    unreadable: Option<String>,
}

impl Erasing {
    /// An empty list.
    pub fn new(rewriting: Rewriting) -> Erasing {
        Erasing { rewriting, tasks: Vec::new(), unreadable: None }
    }

    /// Adds redactions.
    pub fn push(&mut self, all: Vec<Erasure>) {
        self.tasks.extend(all.into_iter().map(|what| Task { what, noted: false, is_out: false }));
    }

    /// Records the redactions durably before any of them is applied.
    pub fn note(&mut self) -> Result<(), Trouble> {
        let shared = &self.rewriting.shared;
        let fresh: Vec<&mut Task> = self.tasks.iter_mut().filter(|task| !task.noted).collect();
        if fresh.is_empty() {
            return Ok(());
        }
        self.rewriting.channel.flush_log(shared);
        let begun = begun(&shared.files.dir).map_err(Trouble::later)?;
        let mut all: BTreeMap<_, _> = begun.into_iter().map(|what| (what.key(), what)).collect();
        self.unreadable = None;
        for task in fresh {
            match all.get(&task.what.key()).filter(|known| !known.hashes.is_empty()) {
                Some(known) => (task.what, task.noted) = (known.clone(), true),
                None => {
                    match find(shared, task) {
                        Err(Trouble::Damaged(why)) => self.unreadable = Some(why),
                        found => task.noted = found.map(|()| true)?,
                    }
                    all.insert(task.what.key(), task.what.clone());
                }
            }
        }
        write(&shared.files.dir, &Vec::from_iter(all.into_values())).map_err(Trouble::later).inspect_err(
            |_| {
                self.tasks.iter_mut().for_each(|task| task.noted = false);
            },
        )
    }

    /// Applies all redactions, or returns why they must be tried again.
    pub fn run(&mut self) -> Result<(), Trouble> {
        self.note()?;
        let cleared = if self.tasks.iter().all(|task| task.is_out) { Ok(()) } else { self.clear_log() };
        self.clear_retained().map_err(Trouble::later)?;
        self.clear_checkpoints()?;
        // Without hashes it may be an old redaction, which a start has folded again.
        if self.tasks.iter().any(|task| !task.what.hashes.is_empty()) {
            wipe_all(&self.rewriting.shared.files.dir.join("given-up")).map_err(Trouble::later)?;
        }
        cleared?;
        self.unreadable.clone().map_or(Ok(()), |why| Err(Trouble::Damaged(why)))?;
        redact(&self.rewriting, self.tasks.iter().map(|task| &task.what))?;
        let shared = &self.rewriting.shared;
        let mut left = begun(&shared.files.dir).map_err(Trouble::later)?;
        let done: BTreeSet<_> = self.tasks.iter().map(|task| task.what.key()).collect();
        left.retain(|other| !done.contains(&other.key()));
        write(&shared.files.dir, &left).map_err(Trouble::later)?;
        shared.numbers.erasures.sub(self.tasks.len() as u64);
        self.tasks.clear();
        Ok(())
    }

    /// Where the log can have the payloads.
    fn places(&self) -> Result<Places, Trouble> {
        let files = &self.rewriting.shared.files;
        let newest = checkpoints::list(&files.checkpoint_dir()).map_err(Trouble::later)?.pop();
        let strays = Strays::read(&files.dir, newest.map_or(0, |saved| saved.position));
        let tasks = self.tasks.iter().map(|task| &task.what).filter(|what| !what.hashes.is_empty());
        let own = tasks.clone().map(|what| files.history.around(Index(what.index)).map_err(Trouble::later));
        let own = merged(own.collect::<Result<_, _>>()?);
        let copies = strays.with(tasks.flat_map(|what| &what.hashes));
        // The original of a repeated request can be anywhere before it.
        let originals = copies.iter().rfind(|at| meets(&own, **at..**at + 1)).map(|at| 0..*at);
        let others = copies.iter().map(|at| *at..at + 1).chain(originals).chain(strays.gaps());
        let all = if own.is_empty() { Vec::new() } else { merged(others.chain(own.clone()).collect()) };
        Ok(Places { own, all })
    }

    /// Erases the payloads from the parts of the log that have them, and from files kept for reuse.
    ///
    /// A damaged part stops no other. It is an error only if it has one of the requests.
    fn clear_log(&mut self) -> Result<(), Trouble> {
        let hashes: BTreeSet<Digest> =
            self.tasks.iter().flat_map(|task| task.what.hashes.iter().copied()).collect();
        let goes = |asked: &Asked<'_>| hashes.contains(&asked.hash());
        let places = self.places()?;
        let edit = |at: Position, bytes: &[u8]| {
            meets(&places.all, at.0..at.0 + 1).then(|| entry::erase(bytes, goes))?
        };
        let rewriting = &mut self.rewriting;
        // Otherwise the new part could be a recycled file with these payloads, and an open part is not rewritten.
        rewriting.shed()?;
        rewriting.turn()?;
        rewriting.shed()?;
        let mut parts = rewriting.parts()?;
        // The last part was closed early and takes more room than it needs; a recycled file may contain old data.
        let last = parts.last().copied();
        let is_due = |part: &Part| part.recycled || Some(*part) == last;
        parts.retain(|part| is_due(part) || meets(&places.all, part.first.0..part.next.0));
        let mut failed = None;
        for (nth, part) in parts.iter().enumerate() {
            rewriting.shared.numbers.erasure_parts.set((parts.len() - nth) as u64);
            let is_own = meets(&places.own, part.first.0..part.next.0);
            let mut clear = || {
                let mut has_one = is_due(part);
                for range in &places.all {
                    let (first, next) =
                        (part.first.max(Position(range.start)), part.next.min(Position(range.end)));
                    if !has_one && first < next {
                        rewriting.read(&Part { first, next, ..*part }, |at, bytes| {
                            has_one |= edit(at, bytes).is_some()
                        })?;
                    }
                }
                if has_one { rewriting.rewrite(part, edit).map(drop) } else { Ok(()) }
            };
            match clear() {
                Err(Trouble::Damaged(why)) if is_own => failed = Some(Trouble::Damaged(why)),
                Err(Trouble::Damaged(why)) => rewriting
                    .shared
                    .degrade("damage", Some(format!("{why}; it may keep copies of erased payloads"))),
                done => done?,
            }
        }
        rewriting.shared.numbers.erasure_parts.set(0);
        if let Some(journal) = &rewriting.journal {
            // The log may have trimmed a removed entry, and then tells no hashes of it.
            journal
                .erase(&|bytes, is_removed| entry::erase(bytes, |it| is_removed || goes(it)), &mut pace)?;
        }
        failed.map_or(Ok(()), Err)
    }

    /// Erases the payloads from the entries that have outlasted a trim. Those have no copies.
    fn clear_retained(&self) -> io::Result<()> {
        let history = &self.rewriting.shared.files.history;
        let meant: BTreeSet<u64> = self.tasks.iter().map(|task| task.what.index).collect();
        for indexes in
            history.retained.list()?.iter().filter(|it| meant.range((*it).clone()).next().is_some())
        {
            let mut draft = Draft::default();
            history.retained.each(indexes, |it| {
                draft.push(it.first, it.requests, history.visible(it).as_deref().unwrap_or(&it.entry));
            })?;
            history.retained.write(indexes, draft)?;
        }
        history.retained.clear()
    }

    /// Erases the payloads from every checkpoint made after the requests.
    fn clear_checkpoints(&self) -> Result<(), Trouble> {
        let dir = self.rewriting.shared.files.checkpoint_dir();
        for saved in checkpoints::list(&dir).map_err(Trouble::later)? {
            self.rewriting.goes_on()?;
            let before = self.tasks.iter().map(|task| &task.what).filter(|what| saved.index >= what.index);
            let before: Vec<_> = before.map(|what| (Index(what.index), &what.ordinals[..])).collect();
            if !before.is_empty() {
                checkpoints::edit(&dir, &saved, |fold| fold.erase(before) > 0).map_err(Trouble::later)?;
            }
        }
        checkpoints::clear(&dir).map_err(Trouble::later)
    }
}

/// Ranges of positions, ascending: around the requests, and all that may have their payloads.
struct Places {
    own: Vec<Range<u64>>,
    all: Vec<Range<u64>>,
}

fn merged(mut ranges: Vec<Range<u64>>) -> Vec<Range<u64>> {
    ranges.sort_unstable_by_key(|range| range.start);
    ranges.dedup_by(|next, last| {
        let overlaps = next.start <= last.end;
        last.end = if overlaps { last.end.max(next.end) } else { last.end };
        overlaps
    });
    ranges
}

fn meets(ranges: &[Range<u64>], other: Range<u64>) -> bool {
    ranges
        .get(ranges.partition_point(|range| range.end <= other.start))
        .is_some_and(|it| it.start < other.end)
}

/// Looks up the hashes of the payloads while the log still contains them.
fn find(shared: &Shared, task: &mut Task) -> Result<(), Trouble> {
    let what = &task.what;
    let looked = shared.files.history.look_behind(Index(what.index), |recorded| {
        let meant = (0..recorded.payloads).filter(|ordinal| what.means(*ordinal));
        let there = meant.filter_map(|ordinal| {
            let detached = recorded.payload(ordinal)?;
            Some(Asked { request: 0, ordinal, salt: detached.salt, bytes: detached.bytes? }.hash())
        });
        // A payload that has left the log, as a part or by compaction, may still be in the journal of a cluster.
        let moved = recorded
            .declared()
            .into_iter()
            .map(|it| it.payload)
            .filter(|it| shared.cluster.is_some() && it.bytes.is_none());
        there.chain(moved.filter(|it| what.means(it.ordinal)).map(|it| *it.hash)).collect::<Vec<_>>()
    });
    let hashes = looked?;
    // If the log no longer contains them, they were erased before a restart, after the newest checkpoint.
    task.is_out = hashes.as_ref().is_some_and(Vec::is_empty);
    task.what.hashes = hashes.unwrap_or_default();
    Ok(())
}

/// Overwrites this node's copies of the parts that redactions mean, unless another blob contains the same part.
pub(crate) fn redact<'e>(
    rewriting: &Rewriting,
    erasures: impl Iterator<Item = &'e Erasure>,
) -> Result<(), Trouble> {
    let Rewriting { shared, channel, .. } = rewriting;
    let mut meant = BTreeMap::new();
    for what in erasures.filter(|_| shared.has_parts()) {
        let index = Index(what.index);
        let looked = shared.files.history.look_behind(index, |recorded| {
            meant.extend(
                recorded.parts().filter(|(part, _)| what.means(part.ordinal)).map(|(_, id)| (id, index)),
            );
        });
        looked?;
    }
    if meant.is_empty() {
        return Ok(());
    }
    for part in channel.with_state(|_, fold| Ok(fold.machines.blob.needed()))? {
        meant.remove(&part.id);
    }
    let erased = meant.iter().try_for_each(|(id, index)| shared.files.parts.redact(id, *index));
    erased.and_then(|()| shared.files.parts.clear()).map_err(Trouble::later)
}
