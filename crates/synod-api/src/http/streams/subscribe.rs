//! `GET /v1/{space}/topic/subscribe`, `…/journal/subscribe` and `…/queue/subscribe`: existing and new records as server-sent events.
//!
//! ```text
//!   ask from the cursor ─▶ records: one event each, the cursor moves ──┐
//!        ▲                                                             │
//!        ├─────────────────────────────────────────────────────────────┘
//!        └── a durable event of the machine ◀── no new records
//! ```
//!
//! The stream repeats one query, each time from the end of the last answer. So there are no gaps or repeats between existing and new records.
//! The `id` of each event is the cursor after it. A client continues there if it sends the id as `Last-Event-ID` or `from`.
//! Before the first record an empty event with the cursor is sent, so that a client that loses its connection early can continue at the same place.
//!
//! For a slow reader, only a few pieces of the stream are buffered.
//! The stream ends with an event `end` and the cursor if the client is too slow, the cursor is no longer kept, the caller may no longer read, or its token or the task that it follows has ended.
//!
//! To turn another query into a stream, add a row to [`FEEDS`]. Its answer must contain a list of records, the cursor `next`, and `waiting` if there are no newer records.

use crate::http::Server;
use crate::http::connection::pace::Pace;
use crate::http::shares::{Party, Pool};
use crate::http::wire::body::{LastWord, Stream};
use crate::http::wire::from_wire::RequestOptions;
use crate::http::wire::problem::{No, invalid};
use bytes::Bytes;
use serde_json::value::RawValue;
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt::Write;
use std::sync::Arc;
use std::time::Duration;
use synod_core::catalogue::{self, Spec};
use synod_core::json;
use synod_core::record::Field;
use synod_node::node::{Answer, AskError, Handle, Query, encode_query, page, waiting};
use synod_node::support::mutex::locked;
use tokio::sync::{mpsc, watch};

/// Maximum size and number of records per query; they form one piece of the stream.
const PAGE_BYTES: u64 = 64 << 10;
const PAGE_MAX: u64 = 256;

/// Fields of a query that have no meaning in a subscription, which always waits and reads forwards.
const UNUSED: [&str; 2] = ["wait_ms", "backwards"];

/// A path for subscriptions.
#[derive(Debug)]
pub struct Feed {
    /// The path after the space.
    pub path: &'static str,
    /// The queries behind it; each is selected by its first field.
    pub readings: &'static [Reading],
}

/// A query that supports subscriptions. Its first field selects what to read, and the first field of its answer is the list of records.
#[derive(Debug)]
pub struct Reading {
    machine: &'static str,
    verb: &'static str,
    mark: Mark,
}

/// How to get the cursor after a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Mark {
    /// Its `cursor`; the query itself accepts `start` and `end`.
    Cursor,
    /// Its `cursor`; the stream begins with the first record.
    Output,
    /// Its `place`.
    Place,
    /// Its `revision` plus one.
    Revision,
}

/// All paths for subscriptions.
pub const FEEDS: &[Feed] = &[
    Feed {
        path: "topic/subscribe",
        readings: &[Reading { machine: "topic", verb: "read", mark: Mark::Cursor }],
    },
    Feed {
        path: "journal/subscribe",
        readings: &[
            Reading { machine: "journal", verb: "read", mark: Mark::Revision },
            Reading { machine: "journal", verb: "category", mark: Mark::Place },
            Reading { machine: "journal", verb: "all", mark: Mark::Place },
        ],
    },
    Feed {
        path: "queue/subscribe",
        readings: &[Reading { machine: "queue", verb: "output", mark: Mark::Output }],
    },
];

impl Feed {
    /// The query selected by these parameters. If there is only one, its spec reports missing fields.
    fn reading(&'static self, words: &[(String, String)]) -> Result<&'static Reading, No> {
        let named = |reading: &&Reading| words.iter().any(|(name, _)| name == reading.by());
        let mut found = self.readings.iter().filter(named);
        match (found.next(), found.next(), self.readings) {
            (Some(reading), None, _) | (None, _, [reading]) => Ok(reading),
            (found, ..) => {
                let known: Vec<String> =
                    self.readings.iter().map(|reading| format!("`{}`", reading.by())).collect();
                let said = if found.is_some() { "several sources given" } else { "no source given" };
                let detail = format!("{said}; send one of {}", known.join(", "));
                Err(invalid(detail))
            }
        }
    }
}

impl Reading {
    /// The spec of the query.
    pub fn spec(&self) -> &'static Spec {
        catalogue::find(self.machine, self.verb).expect("the query has a spec")
    }

    /// The field that selects what to read.
    fn by(&self) -> &'static str {
        self.spec().fields.first().map_or("", |field| field.name)
    }

    /// The field for the maximum number of records.
    fn max(&self) -> &'static str {
        page::limit_of(self.spec()).unwrap_or("max")
    }

    /// The field for the cursor.
    fn cursor(&self) -> &'static str {
        page::cursor_of(self.spec()).unwrap_or("from")
    }

    /// The fields that have a meaning in a subscription, without the cursor, which is called `from` on every path.
    pub fn fields(&self) -> impl Iterator<Item = &'static Field> {
        let own = [self.cursor(), "from"];
        self.spec()
            .fields
            .iter()
            .filter(move |field| !UNUSED.contains(&field.name) && !own.contains(&field.name))
    }
}

/// Why a stream ends: a code and a text.
type End = (Cow<'static, str>, String);

/// Starts a subscription. The first page is read here, so that errors give an error response and not a stream.
pub async fn open(
    server: &Server,
    handle: Handle,
    principal: Arc<str>,
    feed: &'static Feed,
    options: &RequestOptions<'_>,
    last: Option<&str>,
    pace: &Arc<Pace>,
) -> Result<Stream, No> {
    let reading = feed.reading(&options.words)?;
    let spec = reading.spec();
    let unused = |name: &str| UNUSED.contains(&name) && spec.fields.iter().any(|field| field.name == name);
    if let Some((name, _)) = options.words.iter().find(|(name, _)| unused(name)) {
        let detail = format!(
            "`{name}` is not supported here: a subscription always waits and reads forwards; omit it"
        );
        return Err(invalid(detail));
    }
    let (begin, words) = begin(reading, &options.words, last)?;
    let query = encode_query(spec, &json::words(spec, &words)?)?;
    let mut query =
        Query::read(spec, &query).ok_or_else(|| invalid("cannot read the query; report this bug"))?;
    for (name, default) in [(reading.max(), PAGE_MAX), ("max_bytes", PAGE_BYTES)] {
        query.set_number(name, query.number(name).unwrap_or(default));
    }
    // This node has everything that was acknowledged, and continues if another one leads.
    let (space, handle) =
        (handle.space().to_owned(), if server.node.is_member() { handle.stale() } else { handle });
    let mut follower = Follower { handle, principal, reading, spec, query };
    if begin == Begin::End {
        follower.skip_to_end().await?;
    }
    let first = follower.ask().await?;
    let (sender, pieces) = mpsc::channel(super::events::PIECES);
    let last_word = LastWord::default();
    let writer = Writer {
        follower,
        sender,
        last_word: last_word.clone(),
        answers: server.pools.answers.clone(),
        party: pace.party(),
        stopping: server.stopping(),
        heartbeat: Duration::from_millis(server.limits.heartbeat_ms),
        patience: Duration::from_millis(server.limits.slow_ms),
    };
    server.stream(&space, writer.run(first));
    Ok(Stream::new(pieces, last_word, pace))
}

/// Where a stream starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Begin {
    /// At the given cursor, or at the oldest record without one.
    Given,
    /// After the newest record, which must be determined first.
    End,
}

/// Determines the start and the other parameters of the query. The last event ID is newer than the URL and takes precedence.
fn begin(
    reading: &Reading,
    words: &[(String, String)],
    last: Option<&str>,
) -> Result<(Begin, Vec<(String, String)>), No> {
    let (own, mut words): (Vec<_>, Vec<_>) =
        words.iter().cloned().partition(|(name, _)| name == reading.cursor() || name == "from");
    if own.len() > 1 {
        return Err(invalid("the start is given twice; send `from` once"));
    }
    let said = last.filter(|last| !last.is_empty()).or(own.first().map(|(_, place)| &**place));
    if last.is_some_and(|last| !last.is_empty()) {
        words.retain(|(name, _)| name != "since");
    }
    let since = words.iter().any(|(name, _)| name == "since");
    let mut at = |place: &str| words.push((reading.cursor().to_owned(), place.to_owned()));
    match (said, reading.mark) {
        (Some(place), Mark::Cursor | Mark::Output) => at(place),
        (None, Mark::Output) => at("start"),
        (None, Mark::Cursor) if !since => at("end"),
        (None, Mark::Cursor) | (Some("start"), _) => {}
        (None | Some("end"), _) => return Ok((Begin::End, words)),
        (Some(place), _) => at(place),
    }
    Ok((Begin::Given, words))
}

/// The state of a subscription.
struct Follower {
    handle: Handle,
    principal: Arc<str>,
    reading: &'static Reading,
    spec: &'static Spec,
    query: Query,
}

impl Follower {
    /// Reads one page from the cursor; refused if the cursor is invalid.
    async fn ask(&self) -> Result<Answer, AskError> {
        self.handle.ask_once(&self.principal, self.query.bytes(), self.spec, None).await
    }

    /// Moves the cursor after the newest record.
    async fn skip_to_end(&mut self) -> Result<(), No> {
        let mut newest = self.query.clone();
        newest.set_number(self.reading.max(), 1);
        if self.reading.mark == Mark::Revision {
            newest.set_flag("backwards");
        }
        let answer = self.handle.ask_once(&self.principal, newest.bytes(), self.spec, None).await?;
        let end = match self.reading.mark {
            Mark::Revision => {
                let last =
                    serde_json::from_str::<Placed<'_>>(&answer.json).ok().and_then(|last| last.revision);
                last.map_or(0, |revision| revision + 1)
            }
            // Every new record has a later index than this answer.
            _ => answer.index.0,
        };
        self.query.set_number(self.reading.cursor(), end);
        Ok(())
    }

    /// Like [`Self::ask`], with errors as the end of the stream.
    async fn page(&self) -> Result<Answer, End> {
        self.ask().await.map_err(|error| match error {
            AskError::Fault(fault) => (fault.code().into(), fault.to_string()),
            AskError::Refused(no) => (no.code.to_string().into(), no.text.into_owned()),
        })
    }

    /// Writes a page as events and moves the cursor after it. Returns whether it is the last one.
    fn show(&mut self, answer: &Answer, out: &mut String) -> bool {
        let page: BTreeMap<String, &RawValue> = serde_json::from_str(&answer.json).unwrap_or_default();
        let list =
            self.spec.reply.first().and_then(|field| page.get(field.name)).map_or("[]", |list| list.get());
        let records: Vec<&RawValue> = serde_json::from_str(list).unwrap_or_default();
        for record in records {
            let Some(cursor) = self.after(record) else { continue };
            // In JSON, line breaks can only occur between tokens; here they would end the line of the event.
            let text = record.get().replace(['\r', '\n'], " ");
            let _ = write!(out, "id: {cursor}\ndata: {text}\n\n");
        }
        if let Some(next) = page.get("next").and_then(|next| serde_json::from_str(next.get()).ok()) {
            self.query.continue_at(&next);
        }
        page.get("ended").is_some_and(|ended| ended.get() == "true")
    }

    /// The cursor after a record.
    fn after(&self, record: &RawValue) -> Option<String> {
        let Placed { cursor, place, revision } = serde_json::from_str(record.get()).ok()?;
        match self.reading.mark {
            Mark::Cursor | Mark::Output => cursor.map(Cow::into_owned),
            Mark::Place => place.map(Cow::into_owned),
            Mark::Revision => revision.map(|revision| (revision + 1).to_string()),
        }
    }

    fn cursor(&self) -> String {
        self.query.place().map(|place| place.to_string()).unwrap_or_default()
    }
}

/// The position of a record, under any of its names.
#[derive(serde::Deserialize)]
struct Placed<'r> {
    #[serde(borrow)]
    cursor: Option<Cow<'r, str>>,
    #[serde(borrow)]
    place: Option<Cow<'r, str>>,
    revision: Option<u64>,
}

/// Sends records from the log to one client.
struct Writer {
    follower: Follower,
    sender: mpsc::Sender<Bytes>,
    last_word: LastWord,
    answers: Arc<Pool>,
    party: Party,
    stopping: watch::Receiver<bool>,
    heartbeat: Duration,
    patience: Duration,
}

impl Writer {
    async fn run(mut self, first: Answer) {
        let mut out = String::from("retry: 1000\n\n");
        let mut watch = waiting::Watch::new(&self.follower.handle, &self.follower.query);
        let (mut answer, mut begins) = (first, true);
        loop {
            // If this page cannot be sent, the client must continue from here.
            let before = self.follower.cursor();
            let said = out.len();
            let is_last = self.follower.show(&answer, &mut out);
            if std::mem::take(&mut begins) && out.len() == said {
                let _ = write!(out, "id: {}\n\n", self.follower.cursor());
            }
            let mut piece = Bytes::from(std::mem::take(&mut out));
            answer.json = String::new();
            if self.party.is_some() {
                let Some(held) = self.answers.take(&self.party, self.answers.at_most(piece.len())) else {
                    return self.end(&before, ("overloaded".into(), synod_core::share::USED_UP.into()));
                };
                piece = held.with(piece);
            }
            if !piece.is_empty() {
                match self.sender.send_timeout(piece, self.patience).await {
                    Ok(()) => {}
                    Err(mpsc::error::SendTimeoutError::Closed(_)) => return,
                    Err(mpsc::error::SendTimeoutError::Timeout(_)) => {
                        let text = "the client read too slowly; subscribe again from the cursor";
                        return self.end(&before, ("overloaded".into(), text.into()));
                    }
                }
            }
            if is_last {
                let cursor = self.follower.cursor();
                return self.end(&cursor, ("ended".into(), "the task has ended".into()));
            }
            answer = match self.follower.page().await {
                Ok(answer) => answer,
                // The connection breaks, and the client continues on another member or after the restart.
                Err(_) if self.follower.handle.is_stopping() => return,
                Err(end) => {
                    let cursor = self.follower.cursor();
                    return self.end(&cursor, end);
                }
            };
            if answer.waiting {
                let Writer { follower, sender, stopping, heartbeat, .. } = &mut self;
                tokio::select! {
                    has_news = watch.after(answer.index) => {
                        if !has_news {
                            return;
                        }
                        // Handle the events of many entries together.
                        tokio::time::sleep(waiting::PAUSE).await;
                    }
                    // The next query is refused, which ends the stream.
                    () = follower.handle.ended() => {}
                    () = sender.closed() => return,
                    _ = stopping.changed() => return,
                    () = tokio::time::sleep(*heartbeat) => out.push_str(": alive\n\n"),
                }
            }
        }
    }

    /// Sends the final event after everything that is buffered.
    fn end(self, cursor: &str, (code, detail): End) {
        *locked(&self.last_word) = Some(super::events::end_event(cursor, &code, &detail).into());
    }
}
