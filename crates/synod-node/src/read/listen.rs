//! Event listeners: durable events in order, from any cursor, without gaps or repeats.
//!
//! A listener has no queue of its own. It reads the event log and is woken when more of it is durable.
//! So catching up and following live work the same way, and a slow listener costs the loop nothing. A listener that falls behind the oldest kept event gets [`Silence::Gone`].

use crate::common::event::{Cursor, Event, Silence};
use crate::common::fault::Fault;
use crate::handle::Handle;
use crate::space::proxy::Page;
use crate::space::queues::channel::Message;
use crate::space::shared::news::Published;
use crate::store::event_log::{Frame, Lost, Reader};
use std::collections::VecDeque;
use tokio::sync::{mpsc, watch};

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
        let news = shared.news.published.subscribe();
        // Earlier events may still be in the loop's buffer.
        channel.send(Message::Flush(channel.space));
        let wanted = if from.n == u64::MAX { from.index.saturating_add(1) } else { from.index };
        let reader = Reader::new(&shared.files.event_log_dir(), wanted);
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
        let frame = self.reader.next(limit);
        if self.handle.shared.files.is_closed.load(std::sync::atomic::Ordering::SeqCst) {
            return Err(Silence::Stopped(self.cursor));
        }
        frame.map_err(|lost| match lost {
            Lost::Floor { floor } => Silence::Gone { cursor: self.cursor, floor },
            lost => Silence::Fault(Fault::Unavailable(lost.to_string())),
        })
    }

    /// Queues the events of a frame that come after the cursor and that the principal may read. The cursor skips the others.
    fn take(&mut self, frame: &Frame) -> Result<(), Silence> {
        let mut events = frame.events().map_err(|malformed| {
            Silence::Fault(Fault::Unavailable(format!(
                "the event log is damaged at index {}: {malformed}",
                frame.first()
            )))
        })?;
        self.handle.valid_until().map_err(Silence::Fault)?;
        let rights = self.handle.shared.rights();
        let after = self.cursor;
        events.retain(|event| {
            event.cursor > after && rights.may_hear(&self.principal, event.machine, || name_in(event))
        });
        for event in &mut events {
            self.handle.shared.files.history.spell(&mut event.data).map_err(Silence::Fault)?;
        }
        self.ready.extend(events);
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
pub(super) fn name_in(event: &Event) -> String {
    let data: serde_json::Value = serde_json::from_str(&event.data).unwrap_or_default();
    if let Some(names) = data.get("names").and_then(|names| names.as_array()) {
        return synod_core::machines::lock::common(names.iter().filter_map(|name| name.as_str())).to_owned();
    }
    let name = [event.machine, "key", "name", "to", "market"]
        .into_iter()
        .find_map(|field| data.get(field)?.as_str());
    name.unwrap_or_default().to_owned()
}

impl Handle {
    /// Durable events after `from` that `principal` may read, in order, without gaps or repeats.
    pub fn listen(&self, principal: &str, from: Cursor) -> Listener {
        Listener::new(self.clone(), principal, from)
    }

    /// The events of each entry from `index` on, for `log show`.
    pub fn event_log(&self, index: u64) -> Listener {
        self.listen("", Cursor { index: index.saturating_sub(1), n: u64::MAX })
    }
}

impl Handle {
    /// The page of at most `max` events for `Remote::events`. Blocks and reads from disk.
    pub fn page(&self, principal: &str, after: Cursor, until: u64, max: usize) -> Result<Page, Silence> {
        let mut listener = self.listen(principal, after);
        listener.end_at(until);
        let is_written = self.shared.news.published.borrow().index >= until;
        let next = std::iter::from_fn(|| listener.try_next().transpose());
        let events = next.take(max).collect::<Result<Vec<_>, _>>()?;
        Ok(Page { is_last: is_written && events.len() < max, cursor: listener.cursor(), events })
    }
}
