//! A log that fails on request, for tests.
//!
//! A test keeps the [`Script`] while the node owns the log.
//! With it the test can hold a flush, fail the nth append or flush, fill the disk, or duplicate an entry, as a
//! quorum does when a leader retries.
//!
//! The wrapper keeps the guarantees of [`Log`]. While flushes are held, `durable` does not advance, even if the
//! inner log had to flush by itself.

use std::collections::BTreeSet;
use std::io;
use std::path::Path;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};

use crate::rewrite::{Edit, Pace};
use crate::{Adopted, Class, Delivered, Draft, Fault, Log, Part, Position, Read, Rewriter, Waste};

/// Controls a [`Faulty`] log. Clones control the same log.
#[derive(Clone, Default)]
pub struct Script(Arc<Shared>);

#[derive(Default)]
struct Shared {
    cues: Mutex<Cues>,
    changed: Condvar,
}

#[derive(Default)]
struct Cues {
    gate_closed: bool,
    /// How many flushes are held.
    waiting: u32,
    syncs: u64,
    appends: u64,
    /// Flushes that fail, by number, and whether the inner log still gets their entries.
    failing_syncs: Vec<(u64, bool)>,
    failing_appends: BTreeSet<u64>,
    full: bool,
    /// `Class::Reserved` is refused as well.
    full_to_the_last: bool,
    /// How many entries were refused for lack of space.
    turned_away: u64,
    no_rewriting: bool,
    twice: u32,
}

impl Script {
    /// A script without faults.
    pub fn new() -> Script {
        Script::default()
    }

    fn cues(&self) -> MutexGuard<'_, Cues> {
        self.0.cues.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Holds every flush that has something to write.
    pub fn close_gate(&self) {
        self.cues().gate_closed = true;
    }

    /// Releases the held flush and lets later ones through.
    pub fn open_gate(&self) {
        self.cues().gate_closed = false;
        self.0.changed.notify_all();
    }

    /// Waits until a flush is held.
    pub fn wait_for_sync(&self) {
        let mut cues = self.cues();
        while cues.waiting == 0 {
            cues = self.0.changed.wait(cues).unwrap_or_else(PoisonError::into_inner);
        }
    }

    /// How many flushes with something to write there were.
    pub fn syncs(&self) -> u64 {
        self.cues().syncs
    }

    /// Fails the nth flush from now (from 1) and ends the log. The inner log does not get the entries.
    pub fn fail_sync(&self, nth: u64) {
        let mut cues = self.cues();
        let number = cues.syncs + nth;
        cues.failing_syncs.push((number, false));
    }

    /// Fails the nth flush from now and ends the log, although the inner log made the entries durable.
    pub fn fail_sync_after(&self, nth: u64) {
        let mut cues = self.cues();
        let number = cues.syncs + nth;
        cues.failing_syncs.push((number, true));
    }

    /// Fails the nth append from now (from 1) and ends the log.
    pub fn fail_append(&self, nth: u64) {
        let mut cues = self.cues();
        let number = cues.appends + nth;
        cues.failing_appends.insert(number);
    }

    /// Simulates a full disk: refuses `Class::Normal`, accepts `Class::Reserved`.
    pub fn set_full(&self, full: bool) {
        self.cues().full = full;
    }

    /// Simulates a full disk without a reserve: refuses everything.
    pub fn set_full_to_the_last(&self, full: bool) {
        let mut cues = self.cues();
        (cues.full, cues.full_to_the_last) = (full, full);
    }

    /// How many entries were refused for lack of space.
    pub fn turned_away(&self) -> u64 {
        self.cues().turned_away
    }

    /// Refuses to rewrite parts, for lack of space.
    pub fn refuse_rewriting(&self, refuse: bool) {
        self.cues().no_rewriting = refuse;
    }

    /// Appends the next entries twice, at two positions.
    pub fn append_twice(&self, appends: u32) {
        self.cues().twice = appends;
    }

    fn pass_gate(&self) -> Option<bool> {
        let mut cues = self.cues();
        cues.syncs += 1;
        let number = cues.syncs;
        cues.waiting += 1;
        self.0.changed.notify_all();
        while cues.gate_closed {
            cues = self.0.changed.wait(cues).unwrap_or_else(PoisonError::into_inner);
        }
        cues.waiting -= 1;
        let failing = cues.failing_syncs.iter().find(|(nth, _)| *nth == number);
        failing.map(|(_, after)| *after)
    }
}

/// A log that wraps another one and follows a script.
pub struct Faulty {
    inner: Box<dyn Log>,
    script: Script,
    /// The durable position as seen by the caller.
    durable: Position,
    poison: Option<Fault>,
}

impl Faulty {
    /// Wraps a log.
    pub fn new(inner: Box<dyn Log>, script: Script) -> Faulty {
        let durable = inner.durable();
        Faulty { inner, script, durable, poison: None }
    }

    fn live(&self) -> Result<(), Fault> {
        self.poison.clone().map_or(Ok(()), Err)
    }

    fn die(&mut self, doing: &'static str) -> Fault {
        let fault = Fault::io(doing, Path::new("a faulty log"), io::Error::other("as scripted"));
        self.poison = Some(fault.clone());
        fault
    }

    /// Runs an operation that makes pending entries durable, unless the script holds or fails it.
    fn gated<T>(&mut self, run: impl FnOnce(&mut dyn Log) -> Result<T, Fault>) -> Result<T, Fault> {
        self.live()?;
        let failing = if self.durable < self.tail() { self.script.pass_gate() } else { None };
        if failing == Some(false) {
            return Err(self.die("flush"));
        }
        let done = run(&mut *self.inner);
        if failing.is_some() {
            return Err(self.die("flush"));
        }
        self.durable = self.inner.durable();
        done
    }
}

impl Log for Faulty {
    fn append(&mut self, entry: Vec<u8>, class: Class) -> Result<Position, Fault> {
        self.live()?;
        let (fails, twice) = {
            let mut cues = self.script.cues();
            cues.appends += 1;
            let class = if class == Class::Normal { "work" } else { "everything" };
            if cues.full && class == "work" || cues.full_to_the_last {
                cues.turned_away += 1;
                return Err(Fault::Full { dir: "a faulty log".to_owned(), class });
            }
            let number = cues.appends;
            let twice = cues.twice > 0;
            cues.twice = cues.twice.saturating_sub(1);
            (cues.failing_appends.remove(&number), twice)
        };
        if fails {
            return Err(self.die("append"));
        }
        let copy = twice.then(|| entry.clone());
        let first = self.inner.append(entry, class)?;
        copy.map_or(Ok(first), |copy| self.inner.append(copy, class))
    }

    fn deliver(&mut self) -> Option<Delivered> {
        self.inner.deliver()
    }

    fn sync(&mut self) -> Result<(), Fault> {
        self.gated(|log| log.sync())
    }

    fn durable(&self) -> Position {
        self.durable
    }

    fn tail(&self) -> Position {
        self.inner.tail()
    }

    fn oldest(&self) -> Position {
        self.inner.oldest()
    }

    fn read(&mut self, from: Position, max_bytes: usize) -> Result<Read, Fault> {
        self.live()?;
        let mut read = self.inner.read(from, max_bytes)?;
        if let Read::Entries(entries) = &mut read {
            entries.retain(|entry| entry.position <= self.durable);
        }
        Ok(read)
    }

    fn idle(&mut self) -> Result<(), Fault> {
        self.gated(|log| log.idle())
    }

    fn trim(&mut self, before: Position) -> Result<(), Fault> {
        self.live()?;
        self.inner.trim(before.min(self.durable.next()))
    }

    fn seal(&mut self) -> Result<(), Fault> {
        self.gated(|log| log.seal())
    }

    fn close(&mut self) -> Result<(), Fault> {
        self.gated(|log| log.close())
    }

    fn turn(&mut self) -> Result<(), Fault> {
        self.gated(|log| log.turn())
    }

    fn share(&mut self) -> Result<(), Fault> {
        self.gated(|log| log.share())
    }

    fn rewriter(&self) -> Box<dyn Rewriter> {
        Box::new(FaultyRewriter { inner: self.inner.rewriter(), script: self.script.clone() })
    }

    fn adopt(&mut self, draft: Draft) -> Result<Adopted, Fault> {
        self.live()?;
        self.inner.adopt(draft)
    }

    fn shed(&mut self) -> Result<Waste, Fault> {
        self.live()?;
        self.inner.shed()
    }

    fn has_room_for_work(&mut self) -> bool {
        let full = self.script.cues().full;
        self.poison.is_none() && !full && self.inner.has_room_for_work()
    }

    fn entry_max(&self) -> usize {
        self.inner.entry_max()
    }

    fn bytes(&self) -> u64 {
        self.inner.bytes()
    }
}

/// A rewriter that runs out of space if its script says so.
struct FaultyRewriter {
    inner: Box<dyn Rewriter>,
    script: Script,
}

impl Rewriter for FaultyRewriter {
    fn parts(&mut self) -> Result<Vec<Part>, Fault> {
        self.inner.parts()
    }

    fn rewrite(&mut self, part: &Part, edit: Edit<'_>, pace: Pace<'_>) -> Result<Option<Draft>, Fault> {
        if self.script.cues().no_rewriting {
            return Err(Fault::Full { dir: "a faulty log".to_owned(), class: "rewriting" });
        }
        self.inner.rewrite(part, edit, pace)
    }
}
