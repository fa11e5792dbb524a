//! The output of a task: chunks that are appended, withdrawn with their attempt, and read from a cursor.

use super::super::*;
use crate::machines::Pager;
use crate::record::{BodyOf, Reference};
use crate::refusal;

/// What a reader has seen.
#[derive(Clone, Copy, Default)]
struct Cursor {
    /// How often chunks had been withdrawn.
    resets: u64,
    /// The number of the last chunk.
    chunk: u64,
    /// The index of the progress note.
    note: u64,
    /// The state, from 1, in three bits; above them the mark of what it waits for.
    state: u64,
}

impl Cursor {
    fn read(text: &str) -> Result<Cursor, Refusal> {
        match text.split('.').map(str::parse).collect::<Result<Vec<u64>, _>>().as_deref() {
            Ok(&[resets, chunk, note, state]) => Ok(Cursor { resets, chunk, note, state }),
            _ if text == "start" => Ok(Cursor::default()),
            _ => Err(refusal::invalid(format!(
                "`{text}` is no cursor; send one from an earlier page, or leave it out"
            ))),
        }
    }

    fn text(self) -> Box<str> {
        format!("{}.{}.{}.{}", self.resets, self.chunk, self.note, self.state).into()
    }

    /// An empty record that ends here.
    fn record(self, kind: OutputKind) -> OutputShown {
        OutputShown {
            cursor: self.text(),
            kind,
            step: None,
            state: None,
            note: None,
            result: None,
            reason: None,
            chunk: None,
            stall: None,
            inside: None,
        }
    }
}

impl Queues {
    pub(in super::super) fn emit(&mut self, cx: &Context<'_>, emit: &Emit<'_>, out: &mut Out) -> Verdict {
        let task = emit.task;
        self.held_lease(cx, task, emit.fence, "emit output of")?;
        for chunk in &emit.chunks {
            let text_bytes = chunk.step.into_iter().chain(chunk.inside).map(str::len).sum();
            let number = self.admit(cx, task, text_bytes, Some(&chunk.data))?;
            let count = if chunk.step.is_some() { chunk.occurrence } else { chunk.pieces }.unwrap_or(1);
            if chunk.step.is_none() {
                self.with_run(task, |run| run.emitted += u64::from(count));
            }
            let data = self.refer(cx, task, &chunk.data);
            self.tables.chunks.put(
                (task, number),
                ChunkRow {
                    data,
                    step: chunk.step.map(Into::into),
                    count,
                    inside: chunk.inside.map(Into::into),
                },
            );
        }
        out.event(&TaskProgressed { task });
        let until = self.keep(cx, task, None, true);
        out.reply(&Extended { until, stop: hold::told(cx) })
    }

    pub(super) fn chunks_after(&self, task: Serial, after: u32) -> impl Iterator<Item = (u32, &ChunkRow)> {
        let chunks = self.tables.chunks.range((task, after.saturating_add(1))..=(task, u32::MAX));
        chunks.map(|((_, number), row)| (*number, row))
    }

    /// Whether a chunk belongs to a step that has no result.
    pub(super) fn is_unrecorded(&self, task: Serial, chunk: &ChunkRow) -> bool {
        let step = chunk.step.as_deref();
        step.is_some_and(|name| !self.has_result(task, chunk.inside.as_deref(), name, Some(chunk.count)))
    }

    /// Withdraws the output that a new attempt emits again, or that does not belong to the result.
    pub(in super::super) fn settle_output(&mut self, task: Serial, is_finished: bool) {
        let Some(&Run { checked, committed, .. }) = self.tables.runs.get(task) else { return };
        self.withdraw(task, checked, |own, number, chunk| match chunk.step {
            Some(_) => own.is_unrecorded(task, chunk),
            None => !is_finished && number > committed,
        });
        self.with_run(task, |run| run.checked = run.newest);
    }

    /// Deletes the chunks after a number that a rule selects. Readers then begin again.
    pub(super) fn withdraw(
        &mut self,
        task: Serial,
        after: u32,
        rule: impl Fn(&Self, u32, &ChunkRow) -> bool,
    ) {
        let chunks = self.chunks_after(task, after).filter(|(number, chunk)| rule(self, *number, chunk));
        let chunks: Vec<(u32, ChunkRow)> = chunks.map(|(number, chunk)| (number, chunk.clone())).collect();
        if !chunks.is_empty() {
            self.with_run(task, |run| run.resets = run.resets.wrapping_add(1));
        }
        for (number, chunk) in chunks {
            self.tables.chunks.del(&(task, number));
            if chunk.step.is_none() {
                self.with_run(task, |run| run.emitted -= u64::from(chunk.count));
            }
            self.dismiss(task, chunk.text_bytes(), Some(chunk.data));
        }
    }

    pub(in super::super) fn output(
        &self,
        view: &View<'_>,
        read: &ReadOutput<'_>,
    ) -> Result<Outputs, Refusal> {
        let task = read.task;
        let state = self.tables.tasks.get(task).ok_or_else(|| self.no_task(Serial(0), task))?.state;
        let mut cursor = read.from.map(Cursor::read).transpose()?.unwrap_or_default();
        let (mut records, resets) = (Vec::new(), u64::from(self.run(task).resets));
        if std::mem::replace(&mut cursor.resets, resets) != resets && std::mem::take(&mut cursor.chunk) > 0 {
            records.push(cursor.record(OutputKind::Reset));
        }
        let chunks = self.read_chunks(task, u32::try_from(cursor.chunk).unwrap_or(u32::MAX));
        let page = Pager::new(read.limit).weigh(chunks, |chunk| Some((chunk.1.data.len.into(), chunk)));
        for (number, row) in page.rows {
            let ChunkRow { data, step, inside, .. } = &*row;
            cursor.chunk = number.into();
            let chunk = Some(Reference::new(data.index, data.ordinal));
            records.push(OutputShown {
                step: step.clone(),
                inside: inside.clone(),
                chunk,
                ..cursor.record(OutputKind::Chunk)
            });
        }
        if page.rest.is_none() {
            let stall = view.settings.rules().holds_conversations().then(|| self.stall(view, task)).flatten();
            self.show_changes(task, (state, stall), &mut cursor, &mut records);
        }
        if view.rights.is_outsider() {
            records.retain(|record| record.kind != OutputKind::Note);
            for record in &mut records {
                (record.chunk, record.inside) = (record.chunk.map(Reference::anonymous), None);
                (record.step, record.reason) =
                    (None, record.reason.take().filter(|_| self.asked_of(task).is_some()));
            }
        }
        let ended = state.ended() && page.rest.is_none();
        Ok(Outputs { next: cursor.text(), waiting: records.is_empty() && !ended, ended, records })
    }

    /// Adds the note and the state of a task, if the reader has not seen them.
    fn show_changes(
        &self,
        task: Serial,
        (state, stall): (State, Option<Stall>),
        cursor: &mut Cursor,
        records: &mut Vec<OutputShown>,
    ) {
        if let Some(index) = self.tables.notes.get(task).map(|note| note.view().index.0)
            && std::mem::replace(&mut cursor.note, index) != index
        {
            records.push(OutputShown {
                note: Some(BodyOf(Serial(task.0 | NOTE))),
                ..cursor.record(OutputKind::Note)
            });
        }
        // After a retry, new records end with the final state again.
        let is_last = state.ended() && !records.is_empty();
        let seen = state as u64 + 1 + (stall.as_ref().map_or(0, Stall::mark) << 3);
        if std::mem::replace(&mut cursor.state, seen) == seen && !is_last {
            return;
        }
        let reason = match state {
            State::Parked => self.tables.extras.get(task).and_then(|extra| extra.question.clone()),
            State::Dead | State::Cancelled => self.history(task).pop().map(|attempt| attempt.reason),
            _ => None,
        };
        let result = self.tables.results.get(task).map(|_| BodyOf(Serial(task.0 | RESULT)));
        records.push(OutputShown {
            state: Some(state),
            result,
            reason,
            stall,
            ..cursor.record(OutputKind::State)
        });
    }
}
