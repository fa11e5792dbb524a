//! The journal: a member's vote, and the entries that the log of its space does not have yet.
//!
//! ```text
//!   openraft ── votes, entries ──▶ memory ──▶ Writer, one flush for all that waits ──▶ a log of its own
//!                                    │                     └──▶ flushed: acknowledged to the leader
//!                                    └── read by other members, until the space's log has them
//! ```
//!
//! Invariants:
//! - Votes and entries are written in the order in which openraft gave them.
//! - Memory and disk contain the same entries: those after `kept`.
//! - An entry is not handed to the space before it is flushed here, so the space's log never has more than the journal.

mod erasure;
mod members;

use crate::notes::Note;
use crate::types::{Entry, LogId, Payload, StoredMembership, Types, Vote};
use crate::{Wake, locked};
use openraft::storage::{IOFlushed, LogState, RaftLogStorage};
use openraft::{LogIdOptionExt as _, RaftLogReader};
use std::collections::VecDeque;
use std::fmt::Debug;
use std::io;
use std::ops::{Bound, RangeBounds};
use std::sync::{Arc, Mutex, MutexGuard, mpsc};
use std::time::Duration;
use synod_log::{Class, Fault, Log, Position, Read};
use tokio::sync::oneshot;
use tokio::time::Instant;

/// Bytes of entries in one message to another member; a single larger entry is sent alone.
const MESSAGE_BYTES: usize = 2 << 20;

/// Bytes of the journal read at once.
const CHUNK: usize = 4 << 20;

/// How long the writer waits for room on a full disk.
const RETRY: Duration = Duration::from_millis(500);

/// How long the writer keeps its thread without work.
const LINGER: Duration = Duration::from_millis(50);

/// The content of the journal.
#[derive(Default)]
pub struct State {
    vote: Option<Vote>,
    /// The newest removed entry, and the members as of it.
    kept: (Option<LogId>, StoredMembership),
    /// Everything after `kept`, without gaps.
    entries: VecDeque<Entry>,
    /// The index of the first of them, or of the next entry if there are none.
    first: u64,
    /// The size of their payloads.
    bytes: usize,
    /// The newest entry on the disk.
    flushed: Option<LogId>,
    /// The disk had no room for the next note.
    is_full: bool,
    /// The index after the newest entry that is known to be decided.
    decided: u64,
    /// The number of jobs for the writer, and since when it has finished none of them.
    waiting: (usize, Option<Instant>),
    /// The longest such wait since the last look.
    waited: Option<Duration>,
}

impl State {
    pub(crate) fn last(&self) -> Option<LogId> {
        self.entries.back().map(|entry| entry.log_id).or(self.kept.0)
    }

    fn is_empty(&self) -> bool {
        self.vote.is_none() && self.last().is_none()
    }

    /// The place in `entries` of the entry with this index.
    fn place(&self, index: u64) -> usize {
        index.saturating_sub(self.first) as usize
    }

    fn push(&mut self, entry: Entry) {
        if self.entries.is_empty() {
            self.first = entry.log_id.index();
        }
        self.bytes += size(&entry);
        self.entries.push_back(entry);
    }

    /// Replaces the entry with the same log ID, if it is still there.
    fn replace(&mut self, new: Entry) {
        let place = self.place(new.log_id.index());
        if let Some(old) = self.entries.get_mut(place).filter(|old| old.log_id == new.log_id) {
            self.bytes = self.bytes + size(&new) - size(old);
            *old = new;
        }
    }

    fn cut(&mut self, after: Option<LogId>) {
        for gone in self.entries.drain(self.place(after.next_index()).min(self.entries.len())..) {
            self.bytes -= size(&gone);
        }
        self.flushed = self.flushed.min(after);
    }

    fn keep(&mut self, last: Option<LogId>, members: StoredMembership) {
        // An older note, which was written after an entry that is still here.
        if !self.entries.is_empty() && last.next_index() < self.first {
            return;
        }
        for gone in self.entries.drain(..self.place(last.next_index()).min(self.entries.len())) {
            self.bytes -= size(&gone);
        }
        self.first = last.next_index();
        self.kept = (last, members);
    }

    fn apply(&mut self, note: Note) {
        match note {
            Note::Vote(vote) => self.vote = Some(vote),
            Note::Entry(entry) => self.push(entry),
            Note::Cut(after) => self.cut(after),
            Note::Kept(last, members) => self.keep(last, members),
        }
    }

    /// The log ID of an index, and the members as of it. `None` if the journal has no such entry.
    pub fn at(&self, index: u64) -> Option<(LogId, StoredMembership)> {
        let log_id = match self.kept.0.filter(|kept| kept.index() == index) {
            Some(kept) => kept,
            None => self.entries.get(self.place(index)).filter(|entry| entry.log_id.index() == index)?.log_id,
        };
        let upto = self.entries.iter().take(self.place(index + 1));
        let changed = upto.rev().find_map(|entry| {
            let members = openraft::entry::RaftEntry::get_membership(entry)?;
            Some(StoredMembership::new(Some(entry.log_id), members))
        });
        Some((log_id, changed.unwrap_or_else(|| self.kept.1.clone())))
    }

    /// Whether another entry was decided at the index of this one.
    pub(crate) fn contradicts(&self, id: &LogId) -> bool {
        let own = self.entries.get(self.place(id.index())).map(|entry| entry.log_id);
        id.index() < self.decided && own.is_some_and(|own| own.index() == id.index() && own != *id)
    }

    /// The result of [`State::at`] for the entry before an index; no log ID and no members if there is none.
    pub fn before(&self, index: u64) -> (Option<LogId>, StoredMembership) {
        let last = index.checked_sub(1).and_then(|last| self.at(last));
        last.map(|(last, members)| (Some(last), members)).unwrap_or_default()
    }

    /// The newest removed entry, and the members as of it.
    pub(crate) fn kept(&self) -> (Option<LogId>, StoredMembership) {
        self.kept.clone()
    }

    /// The longest flush since the last call, and for how long the current one has lasted.
    pub(crate) fn flushes(&mut self) -> (Option<Duration>, Option<Duration>) {
        (self.waited.take(), self.waiting.1.filter(|_| !self.is_full).map(|since| since.elapsed()))
    }

    /// Whether this entry is on the disk.
    pub fn has_flushed(&self, id: &LogId) -> bool {
        self.flushed.as_ref().is_some_and(|flushed| flushed >= id)
    }

    /// Whether notes wait for room on the disk.
    pub fn is_full(&self) -> bool {
        self.is_full
    }

    /// The index of the oldest entry that was not removed.
    pub(crate) fn first(&self) -> u64 {
        self.first
    }

    /// The size of all entries in memory.
    pub fn bytes(&self) -> usize {
        self.bytes
    }

    /// The index of the first of the newest entries that have this size together.
    pub fn newest(&self, bytes: usize) -> u64 {
        let mut older = self.bytes.saturating_sub(bytes);
        let is_older = |entry: &&Entry| {
            let size = size(entry);
            let is_older = older >= size;
            older = older.saturating_sub(size);
            is_older
        };
        self.first + self.entries.iter().take_while(is_older).count() as u64
    }
}

/// The memory that an entry needs, about.
fn size(entry: &Entry) -> usize {
    size_of::<Entry>()
        + match &entry.payload {
            Payload::Normal(proposal) => proposal.0.len(),
            _ => 0,
        }
}

/// Notes to write, and what to do when they are durable.
struct Job {
    notes: VecDeque<Note>,
    done: Done,
    /// Where the first note was written.
    begins: Option<Position>,
}

enum Done {
    /// Tells openraft that entries are durable.
    Flushed(IOFlushed<Types>),
    Saved(oneshot::Sender<()>),
    /// Removes everything before the entry with this index from the disk.
    Trim(u64),
    /// Short work on the log.
    Log(Work),
    /// Ends the writer.
    Close,
    Nothing,
}

type Work = Box<dyn FnOnce(&mut dyn Log) -> Result<(), Fault> + Send>;

/// The journal as openraft uses it. Clones are the same journal.
#[derive(Clone)]
pub struct Journal {
    state: Arc<Mutex<State>>,
    jobs: mpsc::Sender<Job>,
    /// Tells a writer without a thread that there are jobs.
    bell: tokio::sync::mpsc::Sender<()>,
}

/// Writes the journal to its log.
pub struct Writer {
    log: Box<dyn Log>,
    state: Arc<Mutex<State>>,
    jobs: mpsc::Receiver<Job>,
    bell: tokio::sync::mpsc::Receiver<()>,
    /// Jobs that are not written yet.
    waiting: VecDeque<Job>,
    /// The position of each entry, by index, for trimming.
    places: VecDeque<(u64, Position)>,
    /// Called after each flush of entries.
    wake: Wake,
    is_closed: bool,
}

impl Journal {
    /// Reads the journal from its log.
    pub fn open(mut log: Box<dyn Log>, wake: Wake) -> Result<(Journal, Writer), Fault> {
        let (mut state, mut places) = (State::default(), VecDeque::new());
        let mut reached = Position(log.oldest().0.saturating_sub(1));
        while let Read::Entries(found) = log.read(reached.next(), CHUNK)? {
            let Some(last) = found.last() else { break };
            reached = last.position;
            for read in &found {
                let note = Note::decode(&read.entry).ok_or_else(|| unknown(read.position))?;
                if let Note::Entry(entry) = &note {
                    place(&mut places, entry.log_id.index(), read.position);
                }
                state.apply(note);
            }
        }
        state.flushed = state.last();
        let (state, (jobs, inbox)) = (Arc::new(Mutex::new(state)), mpsc::channel());
        let (waiting, (bell, rung)) = (VecDeque::new(), tokio::sync::mpsc::channel(1));
        let journal = Journal { state: state.clone(), jobs, bell };
        Ok((journal, Writer { log, state, jobs: inbox, bell: rung, waiting, places, wake, is_closed: false }))
    }

    /// Lets the writer finish its jobs and release the log, although requests may still hold clones.
    pub fn close(&self) {
        let _ = self.record(Vec::new(), Done::Close);
    }

    /// The entry for the space in a record of the journal's log, if it has one.
    pub fn entry_in(record: &[u8]) -> Option<synod_log::Entry> {
        match Note::decode(record)? {
            Note::Entry(Entry { payload: Payload::Normal(proposal), .. }) => Some(proposal.0),
            _ => None,
        }
    }

    /// What the journal contains, in memory.
    pub fn state(&self) -> MutexGuard<'_, State> {
        locked(&self.state)
    }

    /// Everything before this index is decided.
    pub(crate) fn decided(&self, before: u64) {
        let mut state = self.state();
        state.decided = state.decided.max(before);
    }

    /// Applies notes to memory and gives them to the writer.
    fn record(&self, notes: Vec<Note>, done: Done) -> io::Result<()> {
        let mut state = self.state();
        notes.iter().cloned().for_each(|note| state.apply(note));
        // Sent while the state is locked, so that the writer gets notes in the order in which they apply.
        let sent = self.jobs.send(Job { notes: notes.into(), done, begins: None });
        state.waiting = (state.waiting.0 + 1, state.waiting.1.or_else(|| Some(Instant::now())));
        let _ = self.bell.try_send(());
        sent.map_err(|_| io::Error::other("the journal is closed"))
    }

    /// Whether this member has never voted and has no entries.
    pub fn is_empty(&self) -> bool {
        self.state().is_empty()
    }

    /// The entries from this index on, decided or not; `None` for one that is only about the cluster.
    pub fn entries(&self, from: u64) -> Vec<Option<synod_log::Entry>> {
        let state = self.state();
        let entry = |entry: &Entry| match &entry.payload {
            Payload::Normal(proposal) => Some(proposal.0.clone()),
            _ => None,
        };
        let follows = state.entries.iter().skip(state.place(from)).filter(|_| state.first <= from);
        follows.map(entry).collect()
    }

    /// Whether the journal knows the entry with this index, or has removed exactly up to it.
    pub fn knows(&self, index: u64) -> bool {
        self.state().at(index).is_some()
    }

    /// Whether the journal contains, or has removed, the last entry of a copy; `seed` is from [`crate::Engine::seed`].
    pub fn has(&self, seed: &[u8]) -> bool {
        // A damaged seed is ignored.
        let Some(Note::Kept(last, _)) = Note::decode(seed) else { return true };
        let state = self.state();
        match last {
            None => !state.is_empty(),
            // What was removed was decided, like the copy.
            Some(last) => {
                state.kept.0.is_some_and(|kept| kept.index() >= last.index())
                    || state.at(last.index()).is_some_and(|(known, _)| known == last)
            }
        }
    }

    /// Continues after entries that this member got as a copy, and forgets all others.
    ///
    /// The vote remains. A member that has lost it at least follows no leader older than the copy.
    pub async fn begin(&self, seed: &[u8]) -> io::Result<()> {
        let Some(Note::Kept(last, members)) = Note::decode(seed) else {
            return Err(io::Error::other("the seed of the journal is malformed"));
        };
        let least =
            last.map(|last| Vote::new(last.committed_leader_id().term, last.committed_leader_id().node_id));
        let own = self.state().vote;
        let vote = if own < least { least } else { own }.map(Note::Vote);
        let notes = vote.into_iter().chain([Note::Cut(None), Note::Kept(last, members)]).collect();
        self.save(notes).await
    }

    async fn save(&self, notes: Vec<Note>) -> io::Result<()> {
        let (done, saved) = oneshot::channel();
        self.record(notes, Done::Saved(done))?;
        saved.await.map_err(|_| io::Error::other("the journal is closed"))
    }
}

fn unknown(position: Position) -> Fault {
    let what = format!("unknown note at position {position}; upgrade synod");
    Fault::io("read", "journal".as_ref(), io::Error::other(what))
}

/// Records where an entry was written. It replaces those with the same or a later index.
fn place(places: &mut VecDeque<(u64, Position)>, index: u64, position: Position) {
    while places.back().is_some_and(|(last, _)| *last >= index) {
        places.pop_back();
    }
    places.push_back((index, position));
}

impl Writer {
    /// Writes until the journal is closed or dropped, on a thread of the runtime's pool while there is work. Returns a fault that makes the log unusable.
    pub async fn run(mut self) -> Result<(), Fault> {
        loop {
            let is_open = self.bell.recv().await.is_some();
            let write = move || match self.drain() {
                Ok(()) if is_open && !self.is_closed => Ok(Some(self)),
                drained => drained.and_then(|()| self.log.close()).map(|()| None),
            };
            match tokio::task::spawn_blocking(write).await {
                Ok(Ok(Some(writer))) => self = writer,
                Ok(ended) => return ended.map(drop),
                Err(error) if error.is_panic() => return Err(Fault::Closed),
                // The runtime stops.
                Err(_) => return Ok(()),
            }
        }
    }

    /// Writes until there has been nothing to write for a moment.
    fn drain(&mut self) -> Result<(), Fault> {
        while !self.is_closed
            && let Ok(job) = self.jobs.recv_timeout(LINGER)
        {
            self.waiting.push_back(job);
            while !self.work()? {
                // Entries are not acknowledged, so the leader sends no more.
                std::thread::sleep(RETRY);
            }
        }
        Ok(())
    }

    /// Writes all waiting notes with one flush; false if the disk is full.
    pub fn work(&mut self) -> Result<bool, Fault> {
        self.waiting.extend(self.jobs.try_iter());
        let (mut written, mut last) = (0, None);
        for job in &mut self.waiting {
            while let Some(note) = job.notes.front() {
                match self.log.append(note.encode(), Class::Reserved) {
                    Ok(position) => {
                        // The output of this log is not read.
                        self.log.deliver();
                        job.begins.get_or_insert(position);
                        match note {
                            Note::Entry(entry) => {
                                place(&mut self.places, entry.log_id.index(), position);
                                last = Some(entry.log_id);
                            }
                            Note::Cut(after) => last = last.min(*after),
                            _ => {}
                        }
                    }
                    Err(Fault::Full { .. }) => break,
                    Err(fault) => return Err(fault),
                }
                job.notes.pop_front();
            }
            if !job.notes.is_empty() {
                break;
            }
            written += 1;
        }
        self.log.sync()?;
        {
            let mut state = locked(&self.state);
            // Entries may have been cut since they were written.
            state.flushed = last.max(state.flushed).min(state.last());
            let was_full = std::mem::replace(&mut state.is_full, written < self.waiting.len());
            let (left, since) = (state.waiting.0 - written, state.waiting.1.filter(|_| !was_full));
            state.waited = state.waited.max(since.map(|since| since.elapsed()));
            state.waiting = (left, (left > 0).then(Instant::now));
        }
        for Job { done, begins, .. } in self.waiting.drain(..written).collect::<Vec<_>>() {
            match done {
                Done::Flushed(callback) => callback.io_completed(Ok(())),
                Done::Saved(saved) => drop(saved.send(())),
                Done::Trim(first) => self.trim(first, begins)?,
                Done::Log(work) => work(&mut *self.log)?,
                Done::Close => self.is_closed = true,
                Done::Nothing => {}
            }
        }
        if last.is_some() {
            (self.wake)();
        }
        Ok(self.waiting.is_empty())
    }

    /// Removes entries before `first` from the disk, but no note since the one at `begins`.
    fn trim(&mut self, first: u64, begins: Option<Position>) -> Result<(), Fault> {
        while self.places.front().is_some_and(|(index, _)| *index < first) {
            self.places.pop_front();
        }
        let before = self.places.front().map(|(_, position)| *position).into_iter().chain(begins).min();
        before.map_or(Ok(()), |before| self.log.trim(before))
    }
}

impl RaftLogReader<Types> for Journal {
    async fn try_get_log_entries<R: RangeBounds<u64> + Clone + Debug + Send>(
        &mut self,
        range: R,
    ) -> io::Result<Vec<Entry>> {
        let state = self.state();
        let start = match range.start_bound() {
            Bound::Included(index) => *index,
            Bound::Excluded(index) => index + 1,
            Bound::Unbounded => 0,
        };
        let entries = state.entries.iter().skip(state.place(start));
        Ok(entries.take_while(|entry| range.contains(&entry.log_id.index())).cloned().collect())
    }

    async fn read_vote(&mut self) -> io::Result<Option<Vote>> {
        Ok(self.state().vote)
    }

    async fn limited_get_log_entries(&mut self, start: u64, end: u64) -> io::Result<Vec<Entry>> {
        let (state, mut bytes) = (self.state(), 0);
        let from = state.entries.iter().skip(state.place(start)).take((end - start) as usize);
        let fits = |entry: &&Entry| {
            let is_first = bytes == 0;
            bytes += size(entry);
            is_first || bytes <= MESSAGE_BYTES
        };
        Ok(from.take_while(fits).cloned().collect())
    }
}

impl RaftLogStorage<Types> for Journal {
    type LogReader = Journal;

    async fn get_log_state(&mut self) -> io::Result<LogState<Types>> {
        let state = self.state();
        Ok(LogState { last_purged_log_id: state.kept.0, last_log_id: state.last() })
    }

    async fn get_log_reader(&mut self) -> Journal {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> io::Result<()> {
        self.save(vec![Note::Vote(*vote)]).await
    }

    async fn append<I>(&mut self, entries: I, callback: IOFlushed<Types>) -> io::Result<()>
    where
        I: IntoIterator<Item = Entry> + Send,
        I::IntoIter: Send,
    {
        self.record(entries.into_iter().map(Note::Entry).collect(), Done::Flushed(callback))
    }

    /// Entries that the cluster has decided are never removed. If a leader wants that, members have forgotten them: one came back with an older copy of its disk.
    async fn truncate_after(&mut self, last: Option<LogId>) -> io::Result<()> {
        if last.map_or(0, |last| last.index() + 1) < self.state().decided {
            return Err(io::Error::other("the others have replaced entries that were decided"));
        }
        self.record(vec![Note::Cut(last)], Done::Nothing)
    }

    /// The vote and the members are written again, because the older part of the log is removed.
    async fn purge(&mut self, upto: LogId) -> io::Result<()> {
        let (vote, members) = {
            let state = self.state();
            (state.vote, state.at(upto.index()).map_or_else(|| state.kept.1.clone(), |(_, members)| members))
        };
        let vote = vote.map(Note::Vote);
        let notes = vote.into_iter().chain([Note::Kept(Some(upto), members)]).collect();
        self.record(notes, Done::Trim(upto.index() + 1))
    }
}

#[cfg(test)]
mod tests;
