//! The transcript of a task: its calls of models and tools, and their messages.
//!
//! The fold does not read their content. It keeps each message once for its id, and lets a turn of a conversation
//! refer to the place in the log at which the turn before it has a message.
//!
//! A transcript has limits of its own, so that it never takes room from the steps of its task.

use super::super::*;
use super::rows::{EntryRow, Spot, Transcribed};
use crate::machines::Pager;
use crate::record::Reference;
use crate::refusal;
use std::collections::{BTreeMap, BTreeSet};

/// How many earlier tasks with its key are searched for one with a transcript.
const TURNS_MAX: usize = 8;

impl Queues {
    /// Appends entries, unless some messages are missing: then it returns their ids.
    pub(super) fn transcribe(
        &mut self,
        cx: &Context<'_>,
        task: Serial,
        entries: &[NewEntry<'_>],
    ) -> Result<Vec<u64>, Refusal> {
        if entries.iter().any(|entry| entry.id.is_none() && entry.data.is_none()) {
            return Err(refusal::invalid(
                "an entry of the transcript is empty; give it `data`, or the `id` of a message",
            ));
        }
        let mut new: BTreeSet<u64> = entries.iter().filter_map(|entry| entry.id).collect();
        if !new.is_empty() {
            self.entries_after(task, 0).filter_map(|(_, row)| row.id).for_each(|id| _ = new.remove(&id));
        }
        let sent: BTreeSet<u64> = entries.iter().filter_map(|entry| entry.data.and(entry.id)).collect();
        let offered = &new - &sent;
        let earlier = self.earlier_messages(task, &offered);
        if earlier.len() < offered.len() {
            return Ok(offered.into_iter().filter(|id| !earlier.contains_key(id)).collect());
        }
        for &NewEntry { id, data, step } in entries {
            let shared = id.and_then(|id| earlier.get(&id));
            let Some(len) = data.map(|data| data.len).or(shared.map(|spot| spot.len)) else { continue };
            if id.is_some_and(|id| !new.remove(&id)) {
                continue;
            }
            let number = self.admit_entry(cx, task, step.map_or(0, str::len), len)?;
            let data = data.map(|data| self.refer(cx, task, &data));
            if let Some(data) = data.or_else(|| Some(self.share_place(task, *shared?))) {
                self.tables.entries.put((task, number), EntryRow { data, id, step: step.map(Into::into) });
            }
        }
        Ok(Vec::new())
    }

    /// Where the turn before a task has some of these messages.
    fn earlier_messages(&self, task: Serial, ids: &BTreeSet<u64>) -> BTreeMap<u64, Spot> {
        let key = self.tables.extras.get(task).and_then(|extra| extra.exclusive.as_deref());
        let before = key.filter(|_| !ids.is_empty()).and_then(|key| {
            let mut earlier = self.turns_with(key, Serial(0)..=Serial(task.0 - 1)).rev().take(TURNS_MAX);
            earlier.find(|turn| {
                self.queue_of(*turn) == self.queue_of(task) && self.tables.transcribed.has(*turn)
            })
        });
        let Some(before) = before else { return BTreeMap::new() };
        let messages = self.read_entries(before, 0).filter_map(|(_, row)| Some((row.id?, row.data)));
        messages.filter(|(id, _)| ids.contains(id)).collect()
    }

    pub(super) fn transcribed(&self, task: Serial) -> Transcribed {
        self.tables.transcribed.get(task).copied().unwrap_or_default()
    }

    fn admit_entry(
        &mut self,
        cx: &Context<'_>,
        task: Serial,
        text_bytes: usize,
        len: u32,
    ) -> Result<u32, Refusal> {
        let (run, before) = (self.run(task), self.transcribed(task));
        let (entries, bytes) = (before.entries + 1, before.bytes + u64::from(len));
        let Settings { task_steps_max, task_steps_max_bytes, .. } = *cx.settings;
        cx.settings.takes("the payload", len.into())?;
        if u64::from(entries) > task_steps_max || bytes > task_steps_max_bytes || run.newest > u32::MAX / 2 {
            return Err(refusal::exhausted(format!(
                "the transcript of task {task} has reached {task_steps_max} entries or {task_steps_max_bytes} bytes; move work into children, or raise `task_steps_max` and `task_steps_max_bytes` with `synod space set`"
            )));
        }
        self.tables.transcribed.put(task, Transcribed { entries, bytes });
        self.count_row(cx, task, text_bytes)
    }

    pub(super) fn entries_after(&self, task: Serial, after: u32) -> impl Iterator<Item = (u32, &EntryRow)> {
        let entries = self.tables.entries.range((task, after.saturating_add(1))..=(task, u32::MAX));
        entries.map(|((_, number), row)| (*number, row))
    }

    pub(super) fn forget_transcript(&mut self, task: Serial) {
        let rows = self.entries_after(task, 0).map(|(number, row)| (number, row.text_bytes(), row.data));
        for (number, text_bytes, data) in rows.collect::<Vec<_>>() {
            self.tables.entries.del(&(task, number));
            self.dismiss(task, text_bytes, Some(data));
        }
        self.tables.transcribed.del(task);
    }

    pub(super) fn transcript(&self, view: &View<'_>, list: &ListSteps<'_>, after: u32) -> StepsShown {
        let rows = self.read_entries(list.task, after);
        let page = Pager::new(list.limit).scanning(view.scan).weigh(rows, |(number, row)| {
            let content = Reference::new(row.data.index, row.data.ordinal);
            let shown = EntryShown { number, id: row.id, step: row.step.clone(), content };
            (!list.brief || row.id.is_none())
                .then(|| (u64::from(row.data.len) + row.text_bytes() as u64, shown))
        });
        let next = page.rest.map(|(number, _)| u64::from(number) - 1);
        StepsShown { next, transcript: page.rows, ..StepsShown::default() }
    }
}
