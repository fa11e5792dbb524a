//! Takes ended runs out of memory.
//!
//! ```text
//!   ended, and its children too ── seal ──▶ steps and chunks: one packed value ── retry ──▶ rows again
//!                                           body and result: only their places
//! ```
//!
//! Commands change only rows, so they unseal first. Queries unpack the rows that they read.

use super::super::*;
use super::pack;
use super::rows::{EntryRow, Spot};
use super::store::{hash_in, memory};
use crate::entry::Payload;
use crate::machines::{hold, let_go};
use crate::record;
use crate::tables::Storage;
use std::borrow::Cow;
use std::collections::BTreeSet;
use std::ops::{Deref, Range};

/// A shorter body stays in memory: it would save little, and cost a read of the disk.
const DROPPED_MIN_BYTES: u32 = 512;

record! {
    /// The steps, chunks and entries of an ended task.
    pub(crate) struct Sealed {
        at: Millis,
        /// The lowest index of their payloads.
        first: Option<Index>,
        /// The highest.
        last: Option<Index>,
        steps: Box<[u8]>,
        chunks: Box<[u8]>,
        entries: Option<Box<[u8]>>,
    }
}

impl Sealed {
    pub(super) fn steps(&self, after: u32) -> impl Iterator<Item = (u32, StepRow)> {
        pack::steps_of(&self.steps, self.at, after)
    }

    fn chunks(&self, after: u32) -> impl Iterator<Item = (u32, ChunkRow)> {
        pack::chunks_of(&self.chunks, after)
    }

    fn entries(&self, after: u32) -> impl Iterator<Item = (u32, EntryRow)> {
        self.entries.iter().flat_map(move |pack| pack::entries_of(pack, after))
    }

    pub(super) fn rows(&self) -> Rows {
        Rows {
            steps: self.steps(0).collect(),
            chunks: self.chunks(0).collect(),
            entries: self.entries(0).collect(),
        }
    }

    pub(super) fn spots(&self) -> Vec<Spot> {
        self.rows().spots().collect()
    }

    pub fn memory(&self) -> u64 {
        memory(self.steps.len() + self.chunks.len() + self.entries.as_ref().map_or(0, |pack| pack.len()))
    }
}

/// What is sealed of a run, by number.
#[derive(Default, PartialEq)]
pub(super) struct Rows {
    pub steps: Vec<(u32, StepRow)>,
    pub chunks: Vec<(u32, ChunkRow)>,
    pub entries: Vec<(u32, EntryRow)>,
}

impl Rows {
    fn spots(&self) -> impl Iterator<Item = Spot> + Clone {
        (self.steps.iter().filter_map(|(_, row)| row.result))
            .chain(self.chunks.iter().map(|(_, row)| row.data))
            .chain(self.entries.iter().map(|(_, row)| row.data))
    }

    fn memory(&self) -> u64 {
        let texts = (self.steps.iter().map(|(_, row)| row.text_bytes()))
            .chain(self.chunks.iter().map(|(_, row)| row.text_bytes()))
            .chain(self.entries.iter().map(|(_, row)| row.text_bytes()));
        texts.map(memory).sum()
    }
}

/// The body or result of a task. That of a deferred command stays in memory, because the log may have lost it.
pub(in super::super) fn body_of(cx: &Context<'_>, payload: &Payload<'_>) -> Body {
    let is_logged =
        payload.len >= DROPPED_MIN_BYTES && payload.origin.is_none() && cx.settings.rules().seals_runs();
    Body::stored(cx.moment.index, payload, if is_logged { Storage::Both } else { Storage::Memory })
}

/// A run has rows or is sealed.
fn either<'q, T: Clone + 'q>(
    rows: impl Iterator<Item = (u32, &'q T)>,
    sealed: Option<impl Iterator<Item = (u32, T)>>,
) -> impl Iterator<Item = (u32, Cow<'q, T>)> {
    let unpacked = sealed.into_iter().flatten().map(|(number, row)| (number, Cow::Owned(row)));
    rows.map(|(number, row)| (number, Cow::Borrowed(row))).chain(unpacked)
}

/// Queues in which the steps of one task are rows.
pub(in super::super) struct Opened<'q>(&'q Queues, Option<Box<Queues>>);

impl Deref for Opened<'_> {
    type Target = Queues;

    fn deref(&self) -> &Queues {
        self.1.as_deref().unwrap_or(self.0)
    }
}

impl Queues {
    /// Drops the payloads of an ended task from memory, and has its run sealed when the request ends.
    pub(in super::super) fn begin_sealing(&mut self, task: Serial) {
        let Tables { bodies, results, answers, bytes, runs, owners, unsealed, .. } = &mut self.tables;
        for of in [bodies, results, answers] {
            if let Some(dropped) = of.get(task).and_then(Body::dropped) {
                let_go(of, bytes, task);
                hold(of, bytes, task, dropped);
            }
        }
        if runs.has(task) {
            unsealed.put(task);
        }
        if let Some(owner) = owners.get(task) {
            unsealed.put(owner.parent);
        }
    }

    /// Seals the runs that have ended. The end of its last child brings a run here again.
    pub(in super::super) fn seal_ended(&mut self, now: Millis) {
        while let Some(task) = self.tables.unsealed.first(Serial(0), Serial(u64::MAX)) {
            self.tables.unsealed.del(task);
            let run = self.run(task);
            if run.rows > 0 && run.children == 0 && !self.is_unfinished(task) && !self.tables.sealed.has(task)
            {
                self.seal(task, now);
                self.recount(task, self.tables.tasks.get(task).map_or(0, |row| row.queue));
            }
        }
    }

    fn seal(&mut self, task: Serial, at: Millis) {
        let rows = Rows {
            steps: self.steps_after(task, 0).map(|(number, row)| (number, row.clone())).collect(),
            chunks: self.chunks_after(task, 0).map(|(number, row)| (number, row.clone())).collect(),
            entries: self.entries_after(task, 0).map(|(number, row)| (number, row.clone())).collect(),
        };
        let (tables, indexes) = (&mut self.tables, rows.spots().map(|spot| spot.index));
        let (first, last) = (indexes.clone().min(), indexes.max());
        let (steps, chunks) = (pack::steps(&rows.steps, at), pack::chunks(&rows.chunks));
        let entries = (!rows.entries.is_empty()).then(|| pack::entries(&rows.entries));
        let sealed = Sealed { at, first, last, steps, chunks, entries };
        debug_assert!(sealed.rows() == rows, "packing loses nothing");
        for (number, row) in &rows.steps {
            tables.steps.del(&(task, *number));
            tables.step_names.del((task, hash_in(row.inside.as_deref(), &row.name), row.occurrence, *number));
        }
        for (number, _) in &rows.chunks {
            tables.chunks.del(&(task, *number));
        }
        for (number, _) in &rows.entries {
            tables.entries.del(&(task, *number));
        }
        for spot in rows.spots() {
            tables.spots.del((spot.index, spot.ordinal, task, spot.number));
        }
        if let Some(first) = first {
            tables.sealed_from.put((first, task));
        }
        tables.run_memory.set(tables.run_memory.get() + sealed.memory() - rows.memory());
        tables.sealed.put(task, sealed);
    }

    fn take_sealed(&mut self, task: Serial) -> Option<Sealed> {
        let sealed = self.tables.sealed.get(task)?.clone();
        self.tables.sealed.del(task);
        self.tables.sealed_from.del((sealed.first.unwrap_or_default(), task));
        self.tables.run_memory.set(self.tables.run_memory.get() - sealed.memory());
        Some(sealed)
    }

    /// Makes rows of a sealed run. If the task stays ended, it is sealed again when the request ends.
    pub(super) fn unseal(&mut self, task: Serial) {
        let Some(sealed) = self.take_sealed(task) else { return };
        let rows = sealed.rows();
        self.tables.run_memory.set(self.tables.run_memory.get() + rows.memory());
        for spot in rows.spots() {
            self.tables.spots.put((spot.index, spot.ordinal, task, spot.number));
        }
        self.put_rows(task, rows);
        self.tables.unsealed.put(task);
    }

    fn put_rows(&mut self, task: Serial, Rows { steps, chunks, entries }: Rows) {
        for (number, row) in steps {
            self.tables.step_names.put((
                task,
                hash_in(row.inside.as_deref(), &row.name),
                row.occurrence,
                number,
            ));
            self.tables.steps.put((task, number), row);
        }
        chunks.into_iter().for_each(|(number, row)| self.tables.chunks.put((task, number), row));
        entries.into_iter().for_each(|(number, row)| self.tables.entries.put((task, number), row));
    }

    /// Deletes a sealed run without unpacking it. Its signals must be deleted already.
    pub(super) fn forget_sealed(&mut self, task: Serial) {
        if self.take_sealed(task).is_some() {
            self.tables.spot_bytes.set(self.tables.spot_bytes.get() - self.run(task).bytes);
            self.tables.spot_mentions.trim(task, u64::MAX);
            for spawned in self.tables.spawned.under(task).collect::<Vec<_>>() {
                self.tables.spawned.del(spawned);
                self.unpin(spawned.1);
            }
        }
    }

    /// Where to read the steps of a task that may be sealed.
    pub(in super::super) fn opened(&self, task: Serial) -> Opened<'_> {
        let copy = self.tables.sealed.get(task).map(|sealed| {
            let mut own = Box::<Queues>::default();
            own.put_rows(task, Rows { steps: sealed.steps(0).collect(), ..Rows::default() });
            own
        });
        Opened(self, copy)
    }

    /// The steps of a task after a number. Of a sealed run, only those that are read are unpacked.
    pub(super) fn read_steps(
        &self,
        task: Serial,
        after: u32,
    ) -> impl Iterator<Item = (u32, Cow<'_, StepRow>)> {
        either(self.steps_after(task, after), self.tables.sealed.get(task).map(move |it| it.steps(after)))
    }

    /// The same for its chunks.
    pub(super) fn read_chunks(
        &self,
        task: Serial,
        after: u32,
    ) -> impl Iterator<Item = (u32, Cow<'_, ChunkRow>)> {
        either(self.chunks_after(task, after), self.tables.sealed.get(task).map(move |it| it.chunks(after)))
    }

    /// The same for its entries.
    pub(super) fn read_entries(
        &self,
        task: Serial,
        after: u32,
    ) -> impl Iterator<Item = (u32, Cow<'_, EntryRow>)> {
        either(self.entries_after(task, after), self.tables.sealed.get(task).map(move |it| it.entries(after)))
    }

    /// The places at some indexes that sealed runs refer to.
    pub(crate) fn sealed_places(&self, indexes: &Range<Index>) -> BTreeSet<(Index, u32)> {
        let all = self.tables.sealed.iter().map(|(_, sealed)| sealed);
        let near =
            all.filter(|sealed| sealed.first < Some(indexes.end) && sealed.last >= Some(indexes.start));
        let within = near.flat_map(Sealed::spots).filter(|spot| indexes.contains(&spot.index));
        within.map(|spot| (spot.index, spot.ordinal)).collect()
    }

    /// The unfinished tasks, each with the place of its body.
    pub fn open_bodies(&self) -> impl Iterator<Item = (Serial, (Index, u32))> {
        let open = self.tables.bodies.iter().filter(|(task, _)| self.is_unfinished(*task));
        open.map(|(task, body)| (task, (body.view().index, body.view().ordinal)))
    }

    /// The tasks that may run again, also after a retry, each with the places of its body, results and unread signals.
    pub fn open_inputs(&self) -> impl Iterator<Item = (Serial, (Index, u32))> {
        self.tables.tasks.iter().filter(|(_, row)| row.state != State::Done).flat_map(|(task, _)| {
            let sealed =
                self.tables.sealed.get(task).into_iter().flat_map(|it| it.steps(0)).map(|it| it.1.result);
            let results = self.steps_after(task, 0).map(|(_, row)| row.result).chain(sealed).flatten();
            let spots = results.chain(self.unread(task).filter_map(|(_, row)| row.body));
            let body = self.tables.bodies.get(task).map(|body| (body.view().index, body.view().ordinal));
            spots.map(|spot| (spot.index, spot.ordinal)).chain(body).map(move |place| (task, place))
        })
    }

    /// The task that has spawned this one.
    pub fn spawner(&self, task: Serial) -> Option<Serial> {
        self.tables.owners.get(task).map(|owner| owner.parent)
    }

    /// The blobs that the steps, signals, output and transcript of a task mention, each as often as it counts.
    pub fn mentions_of(&self, task: Serial) -> impl Iterator<Item = &crate::entry::Digest> {
        self.tables.spot_mentions.under(task)
    }

    /// The places of all payloads that state has of a task.
    pub fn places_of(&self, task: Serial) -> Vec<(Index, u32)> {
        let Tables { bodies, results, notes, answers, details, schemas, sealed, .. } = &self.tables;
        let held = [bodies, results, notes, answers, details, schemas].map(|of| of.get(task).map(Body::view));
        let spots = (sealed.get(task).into_iter().flat_map(Sealed::spots))
            .chain(self.steps_after(task, 0).filter_map(|(_, row)| row.result))
            .chain(self.chunks_after(task, 0).map(|(_, row)| row.data))
            .chain(self.entries_after(task, 0).map(|(_, row)| row.data))
            .chain(self.unread(task).filter_map(|(_, row)| row.body));
        let held = held
            .into_iter()
            .flatten()
            .chain(self.exchanged(task).map(Body::view))
            .chain(self.texts_of(task))
            .map(|body| (body.index, body.ordinal));
        held.chain(spots.map(|spot| (spot.index, spot.ordinal))).collect()
    }
}
