//! Event listeners: durable events in order, from any cursor, without gaps or repeats.
//!
//! A listener has no queue of its own. It reads the event log and is woken when more of it is durable.
//! So catching up and following live work the same way, and a slow listener costs the loop nothing. A listener that falls behind the oldest kept event gets [`Silence::Gone`].

use crate::node::{Fault, Handle};
use crate::space::channel::Message;
use crate::space::shared::Published;
use crate::store::event_log::{Frame, Lost, Reader};
use std::collections::VecDeque;
use std::fmt;
use tokio::sync::{mpsc, watch};

/// A position in the event stream: everything up to the `n`th event of `index` was read.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Cursor {
    /// The index of the request; zero for the beginning.
    pub index: u64,
    /// The number of events of that index that were read.
    pub n: u64,
}

impl fmt::Display for Cursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.n {
            u64::MAX => write!(f, "{}", self.index),
            n => write!(f, "{}.{n}", self.index),
        }
    }
}

impl std::str::FromStr for Cursor {
    type Err = std::num::ParseIntError;

    /// Parses `412.3`, or `412` for everything up to and including that index.
    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text.split_once('.') {
            Some((index, n)) => Ok(Cursor { index: index.parse()?, n: n.parse()? }),
            None => Ok(Cursor { index: text.parse()?, n: u64::MAX }),
        }
    }
}

/// An event as it is shown.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Event {
    /// The position of the event; also the cursor for reading on after it.
    pub cursor: Cursor,
    /// Replicated time, in milliseconds since 1970.
    pub time: u64,
    /// The machine that emitted it.
    pub machine: &'static str,
    /// The name of the event, a past participle.
    pub event: &'static str,
    /// The agent whose request caused it; empty if a deadline or the node itself did.
    pub agent: Box<str>,
    /// The W3C traceparent of that request; empty if it had none.
    pub trace: Box<str>,
    /// The fields of the event as a JSON object.
    pub data: String,
}

impl Event {
    /// The full name, such as `queue.pushed`.
    pub fn name(&self) -> String {
        format!("{}.{}", self.machine, self.event)
    }

    /// The whole event as a JSON object.
    pub fn json(&self) -> String {
        let text = |s: &str| serde_json::Value::from(s).to_string();
        let trace = match &*self.trace {
            "" => String::new(),
            trace => format!(",\"traceparent\":{}", text(trace)),
        };
        format!(
            "{{\"id\":\"{}\",\"index\":{},\"n\":{},\"time\":{},\"event\":\"{}\",\"agent\":{}{trace},\"data\":{}}}",
            self.cursor,
            self.cursor.index,
            self.cursor.n,
            self.time,
            self.name(),
            text(&self.agent),
            self.data
        )
    }
}

/// Why a listener ended.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Silence {
    /// The events after the cursor are no longer kept.
    #[error(
        "events after {cursor} are no longer kept, the oldest index is {floor}; read the state and listen from there"
    )]
    Gone {
        /// The position of the listener.
        cursor: Cursor,
        /// The oldest index that is kept.
        floor: u64,
    },
    /// The node is stopping. Listen again from the cursor after it has restarted.
    #[error("the node is stopping; listen again from {0}")]
    Stopped(Cursor),
    /// The event log cannot be read, or the listener's token has ended.
    #[error("{0}")]
    Fault(Fault),
}

/// Reads all events that a principal may read. See the [module](self).
#[derive(Debug)]
pub struct Listener {
    handle: Handle,
    principal: Box<str>,
    cursor: Cursor,
    reader: Reader,
    news: watch::Receiver<Published>,
    ready: VecDeque<Event>,
    /// No entry after this index is read.
    end: u64,
    /// In a proxy: the events from the other nodes, instead of the event log.
    remote: Option<mpsc::Receiver<Event>>,
}

impl Listener {
    pub(crate) fn new(handle: Handle, principal: &str, from: Cursor) -> Listener {
        let Handle { shared, channel, .. } = &handle;
        shared.numbers.listeners.add(1);
        let news = shared.published.subscribe();
        // Earlier events may still be in the loop's buffer.
        channel.send(Message::Flush(channel.space));
        let wanted = if from.n == u64::MAX { from.index.saturating_add(1) } else { from.index };
        let reader = Reader::new(&shared.event_log_dir(), wanted);
        Listener {
            remote: shared.proxy.as_ref().map(|proxy| proxy.listen(shared, from)),
            handle,
            principal: principal.into(),
            cursor: from,
            reader,
            news,
            ready: VecDeque::new(),
            end: u64::MAX,
        }
    }

    /// For reading a range: reads no entry after this index, and blocks briefly until the loop has written it.
    pub fn end_at(&mut self, index: u64) {
        self.end = index;
        for _ in (0..1_000).take_while(|_| self.news.borrow().index < index) {
            std::thread::sleep(std::time::Duration::from_millis(2));
        }
    }

    /// Like [`Listener::end_at`] with the current index, without blocking. A proxy cannot know where the events end, and says false.
    pub async fn end_now(&mut self) -> bool {
        let index = self.handle.index().0;
        self.end = index;
        self.handle.channel.send(Message::Flush(self.handle.channel.space));
        self.remote.is_none()
            && self
                .news
                .wait_for(|news| news.index >= index || news.stopped)
                .await
                .is_ok_and(|it| !it.stopped)
    }

    /// The position after the events returned so far.
    pub fn cursor(&self) -> Cursor {
        self.cursor
    }

    /// Waits for the next event. Cancel-safe.
    pub async fn next(&mut self) -> Result<Event, Silence> {
        loop {
            if let Some(event) = self.ready.pop_front() {
                self.cursor = event.cursor;
                return Ok(event);
            }
            if let Some(remote) = &mut self.remote {
                let event = self.handle.while_valid(remote.recv()).await.map_err(Silence::Fault)?;
                self.ready.push_back(event.ok_or(Silence::Stopped(self.cursor))?);
                continue;
            }
            let frame = self.next_frame().await?;
            self.take(&frame)?;
        }
    }

    /// The next event, if there is one.
    pub fn try_next(&mut self) -> Result<Option<Event>, Silence> {
        loop {
            if let Some(event) = self.ready.pop_front() {
                self.cursor = event.cursor;
                return Ok(Some(event));
            }
            if let Some(remote) = &mut self.remote {
                let Ok(event) = remote.try_recv() else { return Ok(None) };
                self.ready.push_back(event);
                continue;
            }
            let Some(frame) = self.try_next_frame()? else { return Ok(None) };
            self.take(&frame)?;
        }
    }

    /// Waits for the outcomes and events of the next entry, without checking rights: for `log show`.
    pub async fn next_frame(&mut self) -> Result<Frame, Silence> {
        loop {
            if let Some(frame) = self.try_next_frame()? {
                return Ok(frame);
            }
            let stopped = self.news.borrow_and_update().stopped;
            if let Some(frame) = self.try_next_frame()? {
                return Ok(frame);
            }
            if stopped || self.handle.while_valid(self.news.changed()).await.map_err(Silence::Fault)?.is_err()
            {
                return Err(Silence::Stopped(self.cursor));
            }
        }
    }

    /// Like [`Listener::next_frame`], without waiting.
    pub fn try_next_frame(&mut self) -> Result<Option<Frame>, Silence> {
        let limit = self.news.borrow().index.min(self.end);
        self.reader.next(limit).map_err(|lost| match lost {
            Lost::Floor { floor } => Silence::Gone { cursor: self.cursor, floor },
            lost => Silence::Fault(Fault::Unavailable(lost.to_string())),
        })
    }

    /// Queues the events of a frame that come after the cursor and that the principal may read. The cursor skips the others.
    fn take(&mut self, frame: &Frame) -> Result<(), Silence> {
        let events = frame.events().map_err(|malformed| {
            Silence::Fault(Fault::Unavailable(format!(
                "the event log is damaged at index {}: {malformed}",
                frame.first()
            )))
        })?;
        self.handle.valid_until().map_err(Silence::Fault)?;
        let rights = self.handle.shared.rights();
        let after = self.cursor;
        self.ready.extend(events.into_iter().filter(|event| {
            event.cursor > after && rights.may_hear(&self.principal, event.machine, || name_in(event))
        }));
        if self.ready.is_empty() {
            self.cursor = self.cursor.max(Cursor { index: frame.last(), n: u64::MAX });
        }
        Ok(())
    }
}

impl Drop for Listener {
    fn drop(&mut self) {
        self.handle.shared.numbers.listeners.sub(1);
    }
}

/// The name that rights are checked against: the field named like the machine, or `key`, `name`, `to` (mail) or `market` (auctions). If there are several `names`, their common prefix.
fn name_in(event: &Event) -> String {
    let data: serde_json::Value = serde_json::from_str(&event.data).unwrap_or_default();
    if let Some(names) = data.get("names").and_then(|names| names.as_array()) {
        return synod_core::machines::lock::common(names.iter().filter_map(|name| name.as_str())).to_owned();
    }
    let name = [event.machine, "key", "name", "to", "market"]
        .into_iter()
        .find_map(|field| data.get(field)?.as_str());
    name.unwrap_or_default().to_owned()
}
