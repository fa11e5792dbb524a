//! Event streams: server-sent CloudEvents that resume after a lost connection.
//!
//! Each event has an id (`index.n`). A new connection sends the last one, so no event is lost or repeated.
//! A stream that begins at the end asks for the current index first, so that a connection lost before the first event loses none either.

use crate::error::{Error, Fault, Refusal};
use crate::patience::Patience;
use crate::percent::append_query;
use crate::space::Space;
use crate::wire::{Boxed, Outgoing};
use hyper::body::Incoming;
use serde_json::Value;
use std::collections::VecDeque;

/// The longest line that is accepted, in bytes.
const LINE_MAX: usize = 16 << 20;

/// An event of a space, a topic or a journal.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Event {
    /// The id, `index.n`. Resume after it.
    pub id: String,
    /// The event type of the stream; empty when only the CloudEvent has a type.
    pub kind: String,
    /// The CloudEvent as JSON text.
    pub text: String,
}

impl Event {
    /// The CloudEvent as a value; null when it cannot be read.
    pub fn json(&self) -> Value {
        synod_values::json::read(&self.text).unwrap_or_default()
    }
}

/// A stream of events. Dropping it closes the connection.
#[derive(Debug)]
pub struct Events {
    space: Space,
    outgoing: Outgoing,
    last: Option<String>,
    body: Option<Incoming>,
    lines: Lines,
}

impl Space {
    /// Streams the events of the space, from now on or after the event with the id `after`. `filter` is sent as query parameters.
    pub fn events(&self, after: Option<&str>, filter: &[(&str, &str)]) -> Events {
        Events::new(self, "events", filter, after)
    }
}

impl Events {
    /// The stream at a path of the space, with these query parameters.
    pub(crate) fn new(space: &Space, path: &str, query: &[(&str, &str)], after: Option<&str>) -> Self {
        let mut outgoing =
            Outgoing { path: space.path(path), agent: space.agent.clone(), ..Outgoing::default() };
        append_query(&mut outgoing.path, query.iter().copied());
        let (space, last) = (space.clone(), after.map(str::to_owned));
        Events { space, outgoing, last, body: None, lines: Lines::default() }
    }

    /// The id of the last event that was returned. Resume after it.
    pub fn last(&self) -> Option<&str> {
        self.last.as_deref()
    }

    /// Opens the stream if it is not open. Later events are not missed.
    pub async fn begin(&mut self) -> Result<(), Error> {
        if self.body.is_none() {
            self.body = Some(self.open().await?);
        }
        Ok(())
    }

    /// Waits for the next event.
    ///
    /// Cancelling this call loses no event.
    /// An error is final: a refusal, or a node that was unreachable for longer than [`Options::patience`](crate::Options::patience).
    pub async fn next(&mut self) -> Result<Event, Error> {
        self.boxed().await
    }

    fn boxed(&mut self) -> Boxed<'_, Result<Event, Error>> {
        Box::pin(self.next_event())
    }

    async fn next_event(&mut self) -> Result<Event, Error> {
        loop {
            if let Some(event) = self.lines.events.pop_front() {
                if event.kind == "end" {
                    return Err(stream_ended(&event));
                }
                if !event.id.is_empty() {
                    self.last = Some(event.id.clone());
                }
                // An id without an event: the position to resume from while there are no events.
                if event.text.is_empty() && event.kind.is_empty() {
                    continue;
                }
                return Ok(event);
            }
            let Some(body) = &mut self.body else {
                self.body = Some(self.open().await?);
                continue;
            };
            match self.space.synod.inner.wire.frame(body).await {
                Some(frame) => {
                    if let Ok(data) = frame.into_data() {
                        self.lines.feed(&data)?;
                    }
                }
                None => {
                    self.lines = Lines::default();
                    self.body = None;
                }
            }
        }
    }

    async fn open(&mut self) -> Result<Incoming, Error> {
        let wire = &self.space.synod.inner.wire;
        let mut patience = Patience::new(wire.options().patience);
        if self.last.is_none() && !self.outgoing.path.contains("from=") {
            let here = self.space.call("space", "show", &Value::Object(Default::default())).await?;
            self.last = here["index"].as_u64().map(|index| index.to_string());
        }
        loop {
            match wire.open(&self.outgoing, "text/event-stream", self.last.as_deref()).await? {
                Ok(body) => return Ok(body),
                Err(fault) => wire.pause(&mut patience, fault).await?,
            }
        }
    }
}

/// The error when the node ends a stream, for example because the reader was too slow.
fn stream_ended(event: &Event) -> Error {
    let about = event.json();
    Error::Refused(Box::new(Refusal {
        code: about["code"].as_str().unwrap_or("gone").to_owned(),
        detail: about["detail"].as_str().unwrap_or("the stream has ended").to_owned(),
        document: event.text.clone(),
        ..Refusal::default()
    }))
}

/// The parser for `text/event-stream` (WHATWG HTML, section 9.2.6), as far as the node uses it.
#[derive(Debug, Default)]
struct Lines {
    rest: Vec<u8>,
    now: Event,
    any: bool,
    events: VecDeque<Event>,
}

impl Lines {
    fn feed(&mut self, bytes: &[u8]) -> Result<(), Fault> {
        self.rest.extend_from_slice(bytes);
        let mut start = 0;
        while let Some(end) = self.rest[start..].iter().position(|byte| *byte == b'\n') {
            let line = String::from_utf8_lossy(&self.rest[start..start + end]).into_owned();
            start += end + 1;
            self.line(line.trim_end_matches('\r'));
        }
        self.rest.drain(..start);
        if self.rest.len() > LINE_MAX {
            return Err(Fault::Answer("the event stream has a line that is too long".into()));
        }
        Ok(())
    }

    fn line(&mut self, line: &str) {
        if line.is_empty() {
            if std::mem::take(&mut self.any) || !self.now.id.is_empty() {
                self.events.push_back(std::mem::take(&mut self.now));
            }
            self.now = Event::default();
            return;
        }
        let (name, value) = line.split_once(':').unwrap_or((line, ""));
        let value = value.strip_prefix(' ').unwrap_or(value);
        match name {
            "id" => self.now.id = value.to_owned(),
            "event" => self.now.kind = value.to_owned(),
            "data" => {
                if self.any {
                    self.now.text.push('\n');
                }
                self.any = true;
                self.now.text.push_str(value);
            }
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_id_without_an_event_is_kept() {
        let mut lines = Lines::default();
        lines.feed(b"retry: 1000\n\nid: 7@1\n\n: alive\n\n").unwrap();
        let only = lines.events.pop_front().unwrap();
        assert_eq!((&*only.id, &*only.text), ("7@1", ""));
        assert_eq!(lines.events.len(), 0);
    }

    #[test]
    fn fuzzed_streams_give_only_whole_events_in_any_pieces() {
        let seeds: [&[u8]; 2] = [
            b"retry: 1000\n\nid: 7.0\ndata: {\"a\":\ndata: \"\xc3\xa4\"}\n\n: alive\nid: 8@1\n\n",
            b"id: 8.0\r\ndata: {}\r\n\r\nevent: end\ndata: {\"code\":\"gone\"}\n\n",
        ];
        let all = |bytes: &[u8], piece: usize| {
            let mut lines = Lines::default();
            bytes.chunks(piece).for_each(|piece| lines.feed(piece).unwrap());
            Vec::from(lines.events)
        };
        synod_rig::fuzz::run(&seeds, |bytes, piece| {
            let whole = all(bytes, usize::MAX);
            assert_eq!(all(bytes, piece), whole);
            assert!(whole.starts_with(&all(&bytes[..bytes.len().saturating_sub(piece)], piece)));
        });
    }

    #[test]
    fn events_are_read_however_the_bytes_are_cut() {
        let stream = ": hello\n\nid: 7.0\nevent: queue.pushed\ndata: {\"a\":\ndata: 1}\n\nid: 8.0\r\ndata: {}\r\n\r\nid: 9.0\ndata: {";
        for cut in 1..stream.len() {
            let mut lines = Lines::default();
            for part in stream.as_bytes().chunks(cut) {
                lines.feed(part).unwrap();
            }
            assert_eq!(lines.events.len(), 2, "cut every {cut}");
            let first = &lines.events[0];
            assert_eq!((first.id.as_str(), first.kind.as_str()), ("7.0", "queue.pushed"));
            assert_eq!(first.json(), serde_json::json!({"a": 1}));
            assert_eq!(lines.events[1].id, "8.0");
        }
    }
}
