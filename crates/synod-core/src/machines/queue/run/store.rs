//! Numbers, places in the log and limits: what steps, signals, chunks and entries have in common.

use super::super::*;
use super::rows::Spot;
use crate::codec::Wire;
use crate::entry::Payload;
use crate::record::{Field, Record};
use crate::refusal;

/// What a step, signal or chunk counts for `bodies_max_bytes`, besides its texts.
const ROW_BYTES: u64 = 256;

/// The memory that counts for a row with texts of this length.
pub(super) fn memory(text_bytes: usize) -> u64 {
    ROW_BYTES + text_bytes as u64
}

/// Stands for a name in indexes.
pub(super) fn hash(name: &str) -> u64 {
    u64::from_le_bytes(crate::erasable::digest(name))
}

/// The same for the name of a step, which may be inside of another.
pub(super) fn hash_in(inside: Option<&str>, name: &str) -> u64 {
    hash(name) ^ inside.map_or(0, |path| hash(path).rotate_left(1))
}

/// Writes the record that shows a payload of this command as the result of a step, as a chunk, or as an entry.
pub(crate) fn quote(command: &Command<'_>, ordinal: u32, record: &mut Vec<u8>) -> Option<&'static [Field]> {
    let is_meant = |payload: &Payload<'_>| payload.ordinal == ordinal;
    record.clear();
    let result = match command {
        Command::Emit(emit) => {
            ChunkData { data: emit.chunks.iter().map(|chunk| chunk.data).find(is_meant)? }.put(record);
            return Some(ChunkData::FIELDS);
        }
        Command::Annotate(it) => {
            EntryData { data: it.transcript.iter().filter_map(|entry| entry.data).find(is_meant)? }
                .put(record);
            return Some(EntryData::FIELDS);
        }
        Command::Step(Step { result, .. }) | Command::Finish(Finish { result, .. }) => *result,
        Command::FinishAll(all) => all.tasks.iter().filter_map(|done| done.result).find(is_meant),
        Command::Signal(signal) => signal.body,
        Command::Push(push) => push.signal_body,
        Command::Answer(answer) => Some(answer.answer),
        _ => None,
    };
    StepResult { result: result.filter(is_meant)? }.put(record);
    Some(StepResult::FIELDS)
}

impl Queues {
    pub(in super::super) fn run(&self, task: Serial) -> Run {
        self.tables.runs.get(task).copied().unwrap_or_default()
    }

    pub(super) fn with_run<T>(&mut self, task: Serial, change: impl FnOnce(&mut Run) -> T) -> T {
        let mut run = self.run(task);
        let result = change(&mut run);
        self.tables.runs.put(task, run);
        result
    }

    pub(super) fn number(&mut self, task: Serial) -> u32 {
        self.with_run(task, |run| {
            run.newest = run.newest.saturating_add(1);
            run.newest
        })
    }

    /// Checks the limits for a new step, signal or chunk, counts it, and returns its number.
    pub(super) fn admit(
        &mut self,
        cx: &Context<'_>,
        task: Serial,
        text_bytes: usize,
        payload: Option<&Payload<'_>>,
    ) -> Result<u32, Refusal> {
        let (run, len) = (self.run(task), payload.map_or(0, |payload| u64::from(payload.len)));
        let Settings { task_steps_max, task_steps_max_bytes, .. } = *cx.settings;
        let transcript = self.transcribed(task);
        cx.settings.takes("the payload", len)?;
        if u64::from(run.rows - transcript.entries) >= task_steps_max || run.newest > u32::MAX / 2 {
            return Err(refusal::exhausted(format!(
                "task {task} has reached the limit of {task_steps_max} steps, signals and chunks; move work into children, or raise it with `synod space set task_steps_max`"
            )));
        }
        if len > 0 && run.bytes - transcript.bytes + len > task_steps_max_bytes {
            return Err(refusal::exhausted(format!(
                "the steps and output of task {task} have reached the limit of {task_steps_max_bytes} bytes; store large results as blobs, or raise it with `synod space set task_steps_max_bytes`"
            )));
        }
        self.count_row(cx, task, text_bytes)
    }

    /// Counts a new row, and returns its number.
    pub(super) fn count_row(
        &mut self,
        cx: &Context<'_>,
        task: Serial,
        text_bytes: usize,
    ) -> Result<u32, Refusal> {
        let (held, bodies_max_bytes) =
            (self.tables.run_memory.get() + memory(text_bytes), cx.settings.bodies_max_bytes);
        if self.tables.bytes.get() + held > bodies_max_bytes && !cx.settings.rules().spares_running_tasks() {
            return Err(refusal::exhausted(format!(
                "tasks and their steps have reached the limit of {bodies_max_bytes} bytes in memory; finish or purge tasks, or raise it with `synod space set bodies_max_bytes`"
            )));
        }
        self.tables.run_memory.set(held);
        self.with_run(task, |run| run.rows += 1);
        Ok(self.number(task))
    }

    /// Uncounts a step, signal or chunk that is deleted, and releases its payload.
    pub(super) fn dismiss(&mut self, task: Serial, text_bytes: usize, payload: Option<Spot>) {
        self.tables.run_memory.set(self.tables.run_memory.get() - memory(text_bytes));
        self.with_run(task, |run| run.rows -= 1);
        self.release_payload(task, payload);
    }

    pub(super) fn release_payload(&mut self, task: Serial, payload: Option<Spot>) {
        let Some(Spot { index, ordinal, len, number }) = payload else { return };
        self.tables.spots.del((index, ordinal, task, number));
        self.tables.spot_mentions.del(task, number.into());
        self.tables.spot_bytes.set(self.tables.spot_bytes.get() - u64::from(len));
        self.with_run(task, |run| run.bytes -= u64::from(len));
    }

    /// Keeps a payload of a step, signal or chunk in the log.
    pub(super) fn refer(&mut self, cx: &Context<'_>, task: Serial, payload: &Payload<'_>) -> Spot {
        self.refer_at(task, (cx.moment.index, payload.ordinal), payload)
    }

    /// The same for a result or an answer, which gets no alias in a deferred transaction.
    pub(super) fn refer_to_held(&mut self, cx: &Context<'_>, task: Serial, payload: &Payload<'_>) -> Spot {
        self.refer_at(task, payload.origin.unwrap_or((cx.moment.index, payload.ordinal)), payload)
    }

    fn refer_at(&mut self, task: Serial, (index, ordinal): (Index, u32), payload: &Payload<'_>) -> Spot {
        let spot = self.share_place(task, Spot { index, ordinal, len: payload.len, number: 0 });
        self.tables.spot_mentions.put(task, spot.number.into(), payload.blobs);
        spot
    }

    /// Keeps a place in the log for a task, whichever others refer to it.
    pub(super) fn share_place(&mut self, task: Serial, Spot { index, ordinal, len, .. }: Spot) -> Spot {
        let number = self.number(task);
        self.tables.spots.put((index, ordinal, task, number));
        self.tables.spot_bytes.set(self.tables.spot_bytes.get() + u64::from(len));
        self.with_run(task, |run| run.bytes += u64::from(len));
        Spot { index, ordinal, len, number }
    }

    /// Whether a step, signal or chunk that is not sealed has the payload at this place.
    pub(crate) fn refers_to(&self, index: Index, ordinal: u32) -> bool {
        let (first, last) = ((index, ordinal, Serial(0), 0), (index, ordinal, Serial(u64::MAX), u32::MAX));
        self.tables.spots.first(first, last).is_some()
    }

    /// Deletes all that belongs to the run of a deleted task.
    pub(in super::super) fn forget_run(&mut self, task: Serial) {
        self.tables.used.del(task);
        self.tables.owners.del(task);
        self.tables.courses.del(task);
        self.forget_texts(task);
        if !self.tables.runs.has(task) {
            return;
        }
        let steps: Vec<u32> = self.steps_after(task, 0).map(|(number, _)| number).collect();
        steps.into_iter().for_each(|number| self.delete_step(task, number));
        self.withdraw(task, 0, |_, _, _| true);
        let signals: Vec<_> = self.unread(task).map(|(key, row)| (*key, row.name.len(), row.body)).collect();
        for (key, text_bytes, body) in signals {
            self.tables.signals.del(&key);
            self.dismiss(task, text_bytes, body);
        }
        self.forget_transcript(task);
        self.forget_sealed(task);
        self.tables.runs.del(task);
    }
}
