//! `GET /v1/{space}/events`: events as server-sent CloudEvents 1.0.
//!
//! ```text
//!   id: 412.1
//!   data: {"specversion":"1.0","id":"412.1","source":"/v1/default#0f3c…","type":"synod.queue.pushed",
//!          "time":"2026-01-01T12:00:00.000Z","subject":"q","agent":"heron","data":{"queue":"q",…,"index":412}}
//! ```
//!
//! The `id` is the cursor: a client that reconnects with it as `Last-Event-ID` (browsers do so automatically) continues after it, without gaps or repeats.
//! The first message and every heartbeat contain only an `id`. So a connection that breaks before the first event can be resumed, and a client whose events are rare does not fall behind the oldest kept event.
//!
//! `source` and `id` together are globally unique, as CloudEvents requires. The part after `#` is the ID of the space, because every node has a space `default` that counts from 1.
//!
//! `?from=` takes a cursor, an index, `start` or `now` (the default); a cursor that the space never reached is refused as `gone`.
//! `?machine=`, `?event=` (comma-separated lists) and `?match=` (a prefix of the subject) filter the events that the caller may read.
//! With `?follow=false` the stream ends after the events that exist already.
//!
//! There is no queue for slow readers: events are read from the event log as fast as the client takes them.
//! If the event log no longer contains the events after the cursor, the stream ends with an event `end`; a new request with such a cursor gets a 410.
//! It ends in the same way with its token, and follows changes of rights.

use crate::http::Server;
use crate::http::connection::pace::Pace;
use crate::http::wire::body::Stream;
use crate::http::wire::from_wire::RequestOptions;
use crate::http::wire::problem::{No, Problem, invalid, quoted};
use bytes::Bytes;
use std::fmt::Write;
use std::sync::Arc;
use std::time::Duration;
use synod_core::catalogue;
use synod_core::ids::Index;
use synod_core::lineage::{Lineage, ahead};
use synod_node::node::{Cursor, Event, Fault, Handle, Listener, Silence};
use synod_node::support::stamp::stamp;
use tokio::sync::{mpsc, watch};

/// Pieces of a stream that wait for the connection. Few, because they are already formatted.
pub(crate) const PIECES: usize = 4;
/// A piece is sent when it reaches this many bytes, even if more events are ready.
const PIECE_BYTES: usize = 16 << 10;

/// The events that a client wants.
#[derive(Debug, Default, PartialEq, Eq)]
struct Filter {
    machines: Vec<String>,
    events: Vec<String>,
    prefix: String,
    /// It does not want later events.
    only_past: bool,
}

impl Filter {
    fn takes(&self, event: &Event) -> bool {
        let listed = |list: &[String], word: &str| list.iter().any(|listed| listed == word);
        (self.machines.is_empty() || listed(&self.machines, event.machine))
            && (self.events.is_empty()
                || listed(&self.events, event.event)
                || self.events.iter().any(|name| {
                    name.split_once('.').is_some_and(|(m, e)| m == event.machine && e == event.event)
                }))
            && (self.prefix.is_empty() || subject(event).is_some_and(|name| name.starts_with(&self.prefix)))
    }
}

/// Parses the start position and the filter.
fn read(
    options: RequestOptions<'_>,
    last: Option<&str>,
    lineage: &Lineage,
    newest: Index,
) -> Result<(Start, Filter), No> {
    let (mut from, mut filter) = (Start::Now, Filter::default());
    for (name, value) in options.words {
        let list = || value.split(',').filter(|word| !word.is_empty()).map(str::to_owned);
        match &*name {
            "from" => from = Start::read(&value, lineage, newest)?,
            "machine" => filter.machines.extend(list()),
            "event" => filter.events.extend(list()),
            "match" => filter.prefix = value,
            "follow" => {
                filter.only_past =
                    !value.parse::<bool>().map_err(|_| invalid("`follow` is `true` or `false`"))?
            }
            _ => {
                return Err(Problem::unknown_parameter(
                    &name,
                    "events; it has from, machine, event, match, follow",
                ));
            }
        }
    }
    known(&filter)?;
    // The last event ID is newer than the URL and takes precedence.
    if let Some(last) = last {
        from = Start::read(last, lineage, newest)?;
    }
    Ok((from, filter))
}

/// Refuses a filter that no event can match, because the client would wait without an error.
fn known(filter: &Filter) -> Result<(), No> {
    let mut machines: Vec<&str> = catalogue::events().map(|spec| spec.machine).collect();
    machines.dedup();
    if let Some(unknown) = filter.machines.iter().find(|name| !machines.contains(&name.as_str())) {
        let detail = format!(
            "no machine `{}` with events; use one of {}",
            unknown.escape_debug(),
            machines.join(", ")
        );
        return Err(invalid(detail));
    }
    let wanted = |machine: &str| filter.machines.is_empty() || filter.machines.iter().any(|m| m == machine);
    let specs = || catalogue::events().filter(|spec| wanted(spec.machine));
    let meant = |name: &str, spec: &catalogue::EventSpec| match name.split_once('.') {
        Some((machine, event)) => spec.machine == machine && spec.name == event,
        None => spec.name == name,
    };
    if let Some(unknown) = filter.events.iter().find(|name| !specs().any(|spec| meant(name, spec))) {
        let names: Vec<String> = specs().map(|spec| format!("{}.{}", spec.machine, spec.name)).collect();
        let detail = format!("no event named `{}`; use one of {}", unknown.escape_debug(), names.join(", "));
        return Err(invalid(detail));
    }
    Ok(())
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Start {
    Now,
    After(Cursor),
}

impl Start {
    fn read(text: &str, lineage: &Lineage, newest: Index) -> Result<Self, No> {
        match text {
            "now" => return Ok(Start::Now),
            "start" => return Ok(Start::After(Cursor::default())),
            _ => {}
        }
        let (place, kept) = lineage.read(text, newest);
        let cursor: Cursor = place.parse().map_err(|_| {
            invalid("invalid cursor; send the id of an event (INDEX.N), an index, `start` or `now`")
        })?;
        // A plain index does not tell before which restore it was issued.
        let typed = cursor.n == u64::MAX && !text.contains('~');
        let kept = if typed { newest } else { kept };
        if cursor.index > kept.0 {
            let what = format!("the cursor is at index {}, but the space is only at {kept}", cursor.index);
            return Err(Problem::refused(ahead(what, kept), None, None));
        }
        Ok(Start::After(cursor))
    }
}

/// Starts a stream. The event log is read once here, so that an outdated cursor gives an error response and not a stream.
pub fn open(
    server: &Server,
    handle: &Handle,
    principal: &str,
    options: RequestOptions<'_>,
    last: Option<&str>,
    pace: &Arc<Pace>,
) -> Result<Stream, No> {
    let lineage = handle.lineage();
    let (from, filter) = read(options, last, &lineage, handle.index())?;
    let cursor = match from {
        Start::After(cursor) => cursor,
        Start::Now => Cursor { index: handle.index().0, n: u64::MAX },
    };
    let mut out = format!("retry: 1000\nid: {}\n\n", lineage.mark(cursor));
    let source = format!("/v1/{}#{}", handle.space(), handle.id());
    let mut listener = handle.listen(principal, cursor);
    match listener.try_next() {
        Err(gone @ Silence::Gone { .. }) => return Err(Problem::of("gone", gone.to_string())),
        Err(Silence::Stopped(_)) => {
            return Err(Problem::of("unavailable", "the node is stopping; reconnect").retry_after(1_000));
        }
        Err(Silence::Fault(why)) => return Err(why.into()),
        Ok(Some(event)) if filter.takes(&event) => write(&mut out, &source, &event, &lineage),
        Ok(_) => {}
    }
    let (sender, pieces) = mpsc::channel(PIECES);
    let writer = Writer {
        listener,
        filter,
        source,
        lineage,
        sender,
        stopping: server.stopping(),
        heartbeat: Duration::from_millis(server.limits.heartbeat_ms),
    };
    server.stream(handle.space(), writer.run(out));
    Ok(Stream::new(pieces, Arc::default(), pace))
}

/// Sends events from the event log to one client.
struct Writer {
    listener: Listener,
    filter: Filter,
    /// The globally unique name of the space.
    source: String,
    lineage: Lineage,
    sender: mpsc::Sender<Bytes>,
    stopping: watch::Receiver<bool>,
    heartbeat: Duration,
}

impl Writer {
    async fn run(mut self, mut out: String) {
        if self.filter.only_past && !self.listener.end_now().await {
            return self
                .last(out, "unavailable", "this node cannot tell where the events end; follow them")
                .await;
        }
        loop {
            // Send all ready events in one piece.
            while out.len() < PIECE_BYTES {
                match self.listener.try_next() {
                    Ok(None) if self.filter.only_past => {
                        return self.last(out, "complete", "there are no further events").await;
                    }
                    Ok(None) => break,
                    Ok(Some(event)) => self.show(&mut out, &event),
                    Err(silence) => return self.end(out, silence).await,
                }
            }
            if !out.is_empty() && self.sender.send(std::mem::take(&mut out).into()).await.is_err() {
                return;
            }
            tokio::select! {
                next = self.listener.next() => match next {
                    Ok(event) => self.show(&mut out, &event),
                    Err(silence) => return self.end(out, silence).await,
                },
                () = self.sender.closed() => return,
                _ = self.stopping.changed() => return,
                () = tokio::time::sleep(self.heartbeat) => {
                    let _ = write!(out, ": alive\nid: {}\n\n", self.lineage.mark(self.listener.cursor()));
                }
            }
        }
    }

    fn show(&self, out: &mut String, event: &Event) {
        if self.filter.takes(event) {
            write(out, &self.source, event, &self.lineage);
        }
    }

    /// Sends the final event. A stopping node sends none: the connection breaks, and clients reconnect.
    async fn end(self, mut out: String, silence: Silence) {
        if let Silence::Gone { cursor, floor } = silence {
            let _ = write!(
                out,
                "event: end\ndata: {{\"code\":\"gone\",\"cursor\":\"{cursor}\",\"floor\":{floor},\"detail\":\"events after the cursor are no longer kept; read the state and listen from `floor`\"}}\n\n"
            );
            return self.finish(out).await;
        }
        if let Silence::Fault(fault @ Fault::Unauthenticated) = silence {
            return self.last(out, fault.code(), &fault.to_string()).await;
        }
        if !out.is_empty() {
            let _ = self.sender.send(out.into()).await;
        }
    }

    /// Sends the final event with the place where to continue.
    async fn last(self, out: String, code: &str, detail: &str) {
        let cursor = self.lineage.mark(self.listener.cursor()).to_string();
        self.finish(out + &end_event(&cursor, code, detail)).await;
    }

    async fn finish(self, last: String) {
        for piece in [last.into(), Bytes::new()] {
            let _ = self.sender.send(piece).await;
        }
    }
}

/// The last event of a stream: why it ends, and where to continue.
pub(crate) fn end_event(cursor: &str, code: &str, detail: &str) -> String {
    let [code, cursor, detail] = [code, cursor, detail].map(quoted);
    format!("event: end\ndata: {{\"code\":{code},\"cursor\":{cursor},\"detail\":{detail}}}\n\n")
}

/// The subject of an event: its first field.
fn subject(event: &Event) -> Option<String> {
    let rest = event.data.strip_prefix("{\"")?;
    let (_, rest) = rest.split_once("\":")?;
    let first = serde_json::Deserializer::from_str(rest).into_iter::<serde_json::Value>().next()?.ok()?;
    match first {
        serde_json::Value::String(text) => Some(text),
        serde_json::Value::Number(n) => Some(n.to_string()),
        _ => None,
    }
}

fn write(out: &mut String, source: &str, event: &Event, lineage: &Lineage) {
    let data = event.data.strip_suffix('}').unwrap_or("{");
    let comma = if data == "{" { "" } else { "," };
    let member = |name: &str, text: &str| match text {
        "" => String::new(),
        text => format!(",\"{name}\":{}", quoted(text)),
    };
    let _ = write!(
        out,
        "id: {id}\ndata: {{\"specversion\":\"1.0\",\"id\":\"{id}\",\"source\":{source},\"type\":\"synod.{machine}.{name}\",\"time\":\"{time}\"{subject}{agent}{trace},\"datacontenttype\":\"application/json\",\"data\":{data}{comma}\"index\":{index}}}}}\n\n",
        id = lineage.mark(event.cursor),
        source = quoted(source),
        machine = event.machine,
        name = event.event,
        time = stamp(event.time),
        subject = member("subject", &subject(event).unwrap_or_default()),
        agent = member("agent", &event.agent),
        trace = member("traceparent", &event.trace),
        index = event.cursor.index,
    );
}

#[cfg(test)]
mod tests {
    use super::*;

    fn event(machine: &'static str, name: &'static str, data: &str) -> Event {
        Event {
            cursor: Cursor { index: 412, n: 1 },
            time: 1_767_268_800_123,
            machine,
            event: name,
            agent: "heron".into(),
            trace: "".into(),
            data: data.into(),
        }
    }

    #[test]
    fn an_event_is_a_cloud_event() {
        let mut out = String::new();
        write(
            &mut out,
            "/v1/default#0f3c",
            &event("queue", "pushed", r#"{"queue":"q","task":871}"#),
            &Lineage::default(),
        );
        let (id, data) = out.trim_end().split_once("\ndata: ").unwrap();
        assert_eq!(id, "id: 412.1");
        let shown: serde_json::Value = serde_json::from_str(data).unwrap();
        let expected = serde_json::json!({
            "specversion": "1.0", "id": "412.1", "source": "/v1/default#0f3c", "type": "synod.queue.pushed",
            "time": "2026-01-01T12:00:00.123Z", "subject": "q", "agent": "heron",
            "datacontenttype": "application/json", "data": {"queue": "q", "task": 871, "index": 412},
        });
        assert_eq!(shown, expected);
    }

    #[test]
    fn a_cursor_lost_in_a_restore_is_refused() {
        let restored = Lineage::new(vec![(11, Index(400))]);
        let from = |text: &str| Start::read(text, &restored, Index(500));
        assert!(from("412.1").unwrap_err().json().contains("400"));
        assert!(from("412.1~11").is_ok() && from("412").is_ok() && from("400.7").is_ok());
        assert!(from("501").is_err() && from("501.1~11").is_err());
    }

    #[test]
    fn filters_select_events() {
        let read = |options, last| read(options, last, &Lineage::default(), Index(500));
        let options = |words: &[(&str, &str)]| RequestOptions {
            words: words.iter().map(|(name, value)| ((*name).into(), (*value).into())).collect(),
            ..RequestOptions::default()
        };
        let pushed = event("queue", "pushed", r#"{"queue":"build-1"}"#);
        for (words, takes) in [
            (&[][..], true),
            (&[("machine", "kv,queue")], true),
            (&[("machine", "kv")], false),
            (&[("event", "pushed")], true),
            (&[("event", "queue.pushed")], true),
            (&[("match", "build-")], true),
            (&[("match", "deploy")], false),
        ] {
            let (_, filter) = read(options(words), None).unwrap();
            assert_eq!(filter.takes(&pushed), takes, "{words:?}");
        }
        assert!(read(options(&[("queue", "q")]), None).is_err(), "unknown parameter");
        for words in [
            &[("event", "pusched")][..],
            &[("event", "kv.pushed")],
            &[("machine", "kv"), ("event", "pushed")],
            &[("machine", "queues")],
        ] {
            assert!(read(options(words), None).is_err(), "no event matches {words:?}");
        }
        let (from, _) = read(options(&[("from", "start")]), Some("7.2")).unwrap();
        assert_eq!(from, Start::After(Cursor { index: 7, n: 2 }));
    }
}
