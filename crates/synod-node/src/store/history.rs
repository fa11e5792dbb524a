//! Finds what the log recorded at an index.
//!
//! State refers to long payloads by index; this module reads them from the log.
//!
//! ```text
//!   incomplete answer ──▶ payload reader ──▶ points: the nearest known (index, position) below
//!                                 │              ▼
//!                                 │        reader: entries from there on, counted
//!                                 ▼              ▼
//!   complete answer ◀── fill ◀── the request that contained the payload
//! ```
//!
//! Points are few (one per 64 KiB of log) and derived. The loop adds them while folding, the checkpointer saves them with each checkpoint, and a start without them counts again.
//! They only save time: a reader counts requests from the nearest point, so a missing point makes the scan longer but the answer stays correct.
//!
//! Nothing here runs on a loop: a few threads per node, the payload readers, complete answers and send them.
//! They take turns between answers, so a query with many scattered payloads delays only its own caller.
//! Modules: `points`, `reader`, `retained` (what outlasts a trim), `strays` (copies of payloads), `ahead` (checks of numbers that the space never returned).

mod ahead;
pub(crate) mod points;
mod reader;
pub mod retained;
pub(crate) mod strays;

pub(crate) use ahead::check_place;
pub(crate) use points::{MAGIC, Points, append};

use crate::common::fault::Fault;
use crate::store::logs::Logs;
use crate::support::mutex::locked;
use reader::Reader;
use retained::{Placed, Retained};
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};
use std::sync::{Arc, Mutex};
use synod_core::entry::{Entry, erase};
use synod_core::erasable;
use synod_core::history::{Recorded, Succession};
use synod_core::ids::Index;
use synod_core::json::{Hole, fill};

/// Maximum number of idle readers in the process. Each has an open file, and remembers its place in a log.
const IDLE_MAX: usize = 16;
/// Those readers with their eras, the longest idle first.
static IDLE: Mutex<Vec<(u64, Reader)>> = Mutex::new(Vec::new());
static ERAS: AtomicU64 = AtomicU64::new(0);

/// A space's history. See the [module](self).
pub(crate) struct History {
    logs: Arc<dyn Logs>,
    dir: PathBuf,
    pub retained: Retained,
    points: Mutex<Points>,
    /// Stands for this log since its last trim: an older reader may remember removed entries.
    era: AtomicU64,
    /// Payloads redacted since the node started, by index: their ordinals, or all if the list is empty. The log may still contain them.
    hidden: Mutex<BTreeMap<u64, Vec<u32>>>,
}

impl History {
    /// The history of the log in `dir`.
    pub fn new(logs: Arc<dyn Logs>, dir: &Path) -> History {
        History {
            logs,
            dir: dir.to_owned(),
            retained: Retained::new(dir.parent().unwrap_or(dir)),
            points: Mutex::default(),
            era: AtomicU64::new(ERAS.fetch_add(1, SeqCst)),
            hidden: Mutex::default(),
        }
    }

    /// Sets the points known from the checkpoint.
    pub fn begin(&self, points: Points) {
        *locked(&self.points) = points;
    }

    /// Records that the entry at `position`, `bytes` long, begins with index `first`.
    pub fn note(&self, first: u64, position: u64, bytes: usize) {
        locked(&self.points).note(first, position, bytes);
    }

    /// Shows these payloads of a request as erased, even if the log still contains them.
    pub fn hide(&self, index: u64, ordinals: &[u32]) {
        let mut hidden = locked(&self.hidden);
        let of = hidden.entry(index).or_insert_with(|| ordinals.to_vec());
        match ordinals.is_empty() || of.is_empty() {
            true => of.clear(),
            false => of.extend(ordinals),
        }
    }

    /// The entry without its hidden payloads.
    pub fn visible(&self, placed: &Placed) -> Option<Vec<u8>> {
        let hidden = locked(&self.hidden);
        let range = placed.first..placed.first + placed.requests;
        hidden.range(range).next()?;
        erase(&placed.entry, |asked| {
            let of = hidden.get(&(placed.first + asked.request as u64));
            of.is_some_and(|ordinals| ordinals.is_empty() || ordinals.contains(&asked.ordinal))
        })
    }

    /// Forgets everything before a position, because the log was trimmed.
    pub fn trim(&self, position: u64) {
        self.drop_readers();
        locked(&self.points).trim(position);
    }

    fn drop_readers(&self) {
        let old = self.era.swap(ERAS.fetch_add(1, SeqCst), SeqCst);
        locked(&IDLE).retain(|(era, _)| *era != old);
    }

    /// Keeps only as many points among these positions as so many bytes need.
    pub fn thin(&self, positions: std::ops::Range<u64>, bytes: u64) {
        locked(&self.points).thin(positions, bytes);
    }

    /// Writes the file of points again, up to a position, if most of it is needless.
    pub fn shorten(&self, path: &Path, position: u64) -> std::io::Result<()> {
        let mut known = locked(&self.points).known().to_vec();
        known.retain(|(_, at)| *at <= position);
        points::shorten(path, &known)
    }

    /// Completes an answer. Blocks and reads from disk.
    pub fn complete(&self, json: &mut String, holes: &[Hole]) -> Result<(), Fault> {
        let mut shown = Vec::with_capacity(holes.len());
        while !self.look_on(holes, &mut shown, u64::MAX)? {}
        fill_in(json, holes, shown);
        Ok(())
    }

    /// Continues to look for missing payloads until `budget` bytes of the log have been read; true if the answer is complete.
    pub(crate) fn look_on(
        &self,
        holes: &[Hole],
        shown: &mut Vec<Option<String>>,
        budget: u64,
    ) -> Result<bool, Fault> {
        self.with_reader(|reader| {
            let enough = reader.read.saturating_add(budget);
            while let Some(hole) = holes.get(shown.len()) {
                if reader.read >= enough {
                    return Ok(false);
                }
                let Some(placed) = reader.find_anywhere(hole.index.0, &self.points, &self.retained)? else {
                    shown.push(None);
                    continue;
                };
                let rest = &holes[shown.len()..];
                let here = rest.iter().take_while(|hole| placed.holds(hole.index.0)).count();
                let visible = self.visible(placed);
                match Entry::parse(visible.as_deref().unwrap_or(&placed.entry)) {
                    Ok(entry) => show(&entry, placed.first, &rest[..here], shown),
                    Err(_) => shown.resize(shown.len() + here, None),
                }
            }
            Ok(true)
        })
    }

    /// Reads the request at an index, as the log recorded it; `None` if it is no longer kept. Blocks and reads from disk.
    pub fn look<T>(&self, index: Index, look: impl FnOnce(&Recorded<'_>) -> T) -> Result<Option<T>, Fault> {
        self.look_at(index, |placed| self.visible(placed), look).map_err(unreadable)
    }

    /// Replaces the stand-ins in the JSON of an event by their texts. Blocks and reads from disk if there are any.
    pub fn spell(&self, json: &mut String) -> Result<(), Fault> {
        let mut read = Ok(());
        let spelled = erasable::spell_json(json, |stand_in| {
            let text = self.look(stand_in.index, |recorded| recorded.text(stand_in).into_owned());
            let text = text.map_err(|fault| read = Err(fault)).ok()?;
            Some(text.map_or(erasable::shown(None), Cow::Owned))
        });
        if let Cow::Owned(spelled) = spelled {
            *json = spelled;
        }
        read
    }

    /// Like [`History::look`], including payloads that are hidden but not erased yet.
    pub fn look_behind<T>(
        &self,
        index: Index,
        look: impl FnOnce(&Recorded<'_>) -> T,
    ) -> Result<Option<T>, synod_log::Fault> {
        self.look_at(index, |_| None, look)
    }

    /// Reads entries as they are in the log. Blocks.
    pub fn read(&self, from: synod_log::Position, max_bytes: usize) -> Result<synod_log::Read, Fault> {
        self.with_reader(|reader| reader.view.read(from, max_bytes))
    }

    /// The position of an entry at or slightly before an index. Blocks and may read from disk.
    pub fn before(&self, index: Index) -> Result<u64, Fault> {
        let near = self.with_reader(|reader| reader.near(index.0, &self.points))?;
        Ok(near.map_or(0, |(_, position)| position))
    }

    /// The positions among which the entry with an index lies.
    pub fn around(&self, index: Index) -> Result<std::ops::Range<u64>, Fault> {
        let first = self.before(index)?;
        Ok(first..locked(&self.points).after(index.0).map_or(u64::MAX, |(_, position)| position))
    }

    /// The next index at a position, and the state of the writers' sequence there; `None` if unknown. Blocks and reads from disk.
    pub fn place(&self, position: u64) -> Result<Option<(u64, Succession)>, Fault> {
        self.with_reader(|reader| reader.place(position, &self.points))
    }

    fn look_at<T>(
        &self,
        index: Index,
        visible: impl FnOnce(&Placed) -> Option<Vec<u8>>,
        look: impl FnOnce(&Recorded<'_>) -> T,
    ) -> Result<Option<T>, synod_log::Fault> {
        self.try_reader(|reader| {
            let Some(placed) = reader.find_anywhere(index.0, &self.points, &self.retained)? else {
                return Ok(None);
            };
            let visible = visible(placed);
            let entry = Entry::parse(visible.as_deref().unwrap_or(&placed.entry)).ok();
            let nth = (index.0 - placed.first) as usize;
            Ok(entry.as_ref().and_then(|entry| Recorded::of(entry, nth)).map(|recorded| look(&recorded)))
        })
    }

    fn with_reader<T>(
        &self,
        read: impl FnOnce(&mut Reader) -> Result<T, synod_log::Fault>,
    ) -> Result<T, Fault> {
        self.try_reader(read).map_err(unreadable)
    }

    fn try_reader<T>(
        &self,
        read: impl FnOnce(&mut Reader) -> Result<T, synod_log::Fault>,
    ) -> Result<T, synod_log::Fault> {
        let (era, mut idle) = (self.era.load(SeqCst), locked(&IDLE));
        let own = idle.iter().rposition(|it| it.0 == era).map(|at| idle.remove(at));
        drop(idle);
        let mut reader = match own {
            Some((_, reader)) => reader,
            None => Reader::new(self.logs.view(&self.dir)?),
        };
        let read = read(&mut reader)?;
        // A reader is reused unless it returned a fault, or the log was trimmed in between.
        let mut idle = locked(&IDLE);
        if self.era.load(SeqCst) == era {
            idle.push((era, reader));
        }
        if idle.len() > IDLE_MAX {
            idle.remove(0);
        }
        Ok(read)
    }
}

impl Drop for History {
    fn drop(&mut self) {
        self.drop_readers();
    }
}

/// Visits the entries of a space that lie before a checkpoint, given by its index and position: those in the log, then those that are retained.
pub fn each_before(
    space: &Path,
    (index, position): (u64, u64),
    mut visit: impl FnMut(&Placed),
) -> std::io::Result<()> {
    let history = History::new(Arc::new(crate::store::logs::Disk::default()), &space.join("log"));
    history.note(index + 1, position + 1, 0);
    let read = history.with_reader(|reader| {
        reader.near(0, &history.points)?;
        let mut next = locked(&history.points).first().map_or(index + 1, |(first, _)| first);
        while next <= index
            && let Some(placed) = reader.find(next, &history.points)?
        {
            visit(placed);
            next = placed.first + placed.requests;
        }
        Ok(next > index)
    });
    if !read.map_err(std::io::Error::other)? {
        return Err(std::io::Error::other("the log was trimmed while it was read; run the command again"));
    }
    history.retained.list()?.iter().try_for_each(|indexes| history.retained.each(indexes, &mut visit))
}

/// Visits the entries in the files of a space's Raft journal, if it has one. The node may be running.
pub fn each_in_journal(space: &Path, mut visit: impl FnMut(&[u8])) -> std::io::Result<()> {
    let (dir, mut next) = (space.join("journal"), synod_log::Position(1));
    if !dir.exists() {
        return Ok(());
    }
    let mut view = crate::store::logs::Disk::default().view(&dir).map_err(std::io::Error::other)?;
    loop {
        next = match view.read(next, 1 << 20).map_err(std::io::Error::other)? {
            synod_log::Read::Trimmed { oldest } => oldest,
            synod_log::Read::Entries(records) => {
                let Some(last) = records.last() else { return Ok(()) };
                let entries = records.iter().filter_map(|it| synod_raft::Journal::entry_in(&it.entry));
                entries.for_each(|entry| visit(&entry));
                last.position.next()
            }
        };
    }
}

/// Inserts the payloads that were found into the answer.
pub(crate) fn fill_in(json: &mut String, holes: &[Hole], shown: Vec<Option<String>>) {
    let mut shown = shown.into_iter();
    fill(json, holes, |_, out| match shown.next().flatten() {
        Some(members) => {
            out.push_str(&members);
            true
        }
        None => false,
    });
}

/// Renders the missing payloads that come from one entry.
fn show(entry: &Entry<'_>, first: u64, holes: &[Hole], shown: &mut Vec<Option<String>>) {
    for same in holes.chunk_by(|one, other| one.index == other.index) {
        let recorded = Recorded::of(entry, (same[0].index.0 - first) as usize);
        shown.extend(same.iter().map(|hole| {
            let mut members = String::new();
            let there = recorded.as_ref()?.show(hole, &mut members);
            matches!(there, Ok(true)).then_some(members)
        }));
    }
}

fn unreadable(fault: synod_log::Fault) -> Fault {
    Fault::Unavailable(format!("could not read the history: {fault}"))
}
