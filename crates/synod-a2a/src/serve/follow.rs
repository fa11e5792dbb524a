//! Reads the output of a task, and waits for its changes.
//!
//! Output is read after the call, so a status never comes before the output that precedes it.
//! While a request waits, it holds no payloads.

use super::view::View;
use super::{Exchange, Reply};
use crate::error::RpcError;
use crate::task::{self, Id, Task};
use crate::wire::{self, Event, Json, Part};
use bytes::Bytes;
use serde::Deserialize;
use std::time::Duration;
use synod_client::verbs::queue;
use tokio::sync::mpsc;
use tokio::time::{MissedTickBehavior, interval};

/// The longest silence in a response. The official client for Python gives up after 5 s.
const SILENCE: Duration = Duration::from_secs(2);
/// How long one read of the output waits, in milliseconds.
const WAIT_MS: u64 = 5_000;
/// Pieces of a response that wait for a slow reader.
const PIECES: usize = 4;
/// Of a task that is not completed, a response has about so many bytes of output.
pub(super) const OUTPUT_MAX: usize = 1 << 20;

#[derive(Default, Deserialize)]
#[serde(default)]
struct Page {
    records: Vec<Record>,
    next: String,
    waiting: bool,
    ended: bool,
}

#[derive(Deserialize)]
struct Record {
    kind: String,
    data: Option<Json>,
    data_base64: Option<String>,
}

/// A reader of a task's output.
#[derive(Default)]
pub(super) struct Output {
    pub cursor: Option<String>,
    /// What was read and not yet taken.
    pub parts: Vec<Part>,
    /// How much the task has emitted up to the cursor.
    pub bytes: usize,
    /// Whether the output before these parts was withdrawn.
    pub is_reset: bool,
    /// Whether more may follow at once.
    pub has_more: bool,
    /// Whether the call may have changed since it was read.
    pub is_stale: bool,
}

impl Output {
    /// Reads a page.
    pub async fn read(&mut self, exchange: &Exchange, id: Id, waits: bool) -> Result<(), RpcError> {
        let (from, wait_ms) = (self.cursor.clone(), waits.then_some(WAIT_MS));
        let page: Page =
            exchange.ask(&queue::Output { task: id.task, from, limit: Some(1_000), wait_ms }).await?;
        self.is_stale |= page.waiting && waits || page.ended;
        self.has_more =
            !page.waiting && !page.ended && page.records.last().is_some_and(|it| it.kind == "chunk");
        self.cursor = Some(page.next);
        for Record { kind, data, data_base64 } in page.records {
            self.bytes +=
                data.as_ref().map_or(0, |it| it.get().len()) + data_base64.as_ref().map_or(0, String::len);
            match &*kind {
                "chunk" => task::parts_of(&data, &data_base64).into_iter().for_each(|part| self.append(part)),
                "reset" => (self.parts, self.bytes, self.is_reset) = (Vec::new(), 0, true),
                "state" => self.is_stale = true,
                _ => {}
            }
        }
        Ok(())
    }

    /// Joins adjacent texts.
    fn append(&mut self, mut part: Part) {
        match (self.parts.last_mut().and_then(Part::plain), part.plain()) {
            (Some(text), Some(more)) => text.push_str(more),
            _ => self.parts.push(part),
        }
    }

    /// What the artifact of a task has now: its result, or else its output. Half an answer of a task that has failed is left out.
    pub async fn of(exchange: &Exchange, task: &Task) -> Result<Output, RpcError> {
        let mut output = Output { parts: task.result(), ..Output::default() };
        output.has_more = output.parts.is_empty() && !task.is_past && !task.has_come_to_nothing();
        while output.has_more && (task.is_completed() || output.bytes < OUTPUT_MAX) {
            output.read(exchange, task.id(), false).await?;
        }
        Ok(output)
    }
}

impl Exchange {
    /// A task as it is now.
    pub(super) async fn snapshot(&self, id: Id, view: &View) -> Result<wire::Task, RpcError> {
        self.shown(&self.task(id).await?, view).await
    }

    async fn shown(&self, task: &Task, view: &View) -> Result<wire::Task, RpcError> {
        let Output { parts, has_more, .. } = Output::of(self, task).await?;
        let mut shown = view.task(task, parts);
        for artifact in shown.artifacts.iter_mut().filter(|_| has_more) {
            artifact.metadata = Some(wire::member("synod/truncated", true));
        }
        Ok(shown)
    }

    async fn settled(&self, id: Id, view: &View) -> Result<wire::Task, RpcError> {
        let mut output = Output { is_stale: true, ..Output::default() };
        loop {
            if std::mem::take(&mut output.is_stale) && self.brief(id).await?.is_settled() {
                // Another request may have answered its question by now.
                if let Some(task) = Some(self.task(id).await?).filter(Task::is_settled) {
                    return self.shown(&task, view).await;
                }
            }
            output.read(self, id, true).await?;
            output.parts.clear();
            self.release();
        }
    }

    /// Responds when the task has ended or asks. White space before the JSON keeps the client waiting.
    pub(super) fn block(self, id: Id, view: View) -> Reply {
        later(false, move |to| async move {
            let response = match self.unless_stopped(self.settled(id, &view)).await {
                Ok(task) => self.response(self.version.event(Event::Task(task))),
                Err(error) => error.response(&self.id),
            };
            let _ = to.send(self.piece(response)).await;
        })
    }

    pub(super) async fn unless_stopped<T>(
        &self,
        work: impl Future<Output = Result<T, RpcError>>,
    ) -> Result<T, RpcError> {
        tokio::select! {
            outcome = work => outcome,
            () = self.host.stopped() => Err(RpcError::unavailable(
                "the agent is unavailable, and this response is incomplete; send the same request again later",
            )),
        }
    }
}

/// A response that `write` makes, with signs of life between its pieces.
pub(super) fn later<F>(is_events: bool, write: impl FnOnce(mpsc::Sender<Bytes>) -> F) -> Reply
where
    F: Future<Output = ()> + Send + 'static,
{
    let (to, pieces) = mpsc::channel(PIECES);
    let mut written = Box::pin(write(to.clone()));
    // After a blank line, the official client of 0.3 would read an empty event.
    let alive: &[u8] = if is_events { b": alive\n" } else { b"\n" };
    let work = Box::pin(async move {
        let mut ticks = interval(SILENCE);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        ticks.reset();
        loop {
            tokio::select! {
                () = &mut written => return drop(to.send(Bytes::new()).await),
                () = to.closed() => return,
                _ = ticks.tick() => drop(to.try_send(Bytes::from_static(alive))),
            }
        }
    });
    Reply::Later { is_events, pieces, work }
}
