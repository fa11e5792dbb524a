//! Reads the events of a projection page by page, through the normal queries.

use super::fold::{Definition, Event, Tally};
use crate::common::fault::{AskError, Fault};
use crate::common::request::Answer;
use serde::Deserialize;
use serde_json::Value;
use std::time::Instant;
use synod_core::catalogue::Spec;
use synod_core::ids::Index;
use synod_core::machine::Verbs;
use synod_core::machines::journal::{self, Query};
use synod_core::refusal::Code;

/// Maximum size of the payloads in a page, in bytes.
const PAGE_BYTES: u64 = 4 << 20;

/// Runs a query, on the current or on past state.
pub type Ask<'a> = &'a dyn Fn(Vec<u8>, &'static Spec) -> Result<Answer, AskError>;

/// A position in the events, and what is known about events removed before it.
#[derive(Clone, Debug, Default)]
pub struct Reading {
    source: Source,
    /// The cursor of the next page.
    next: Value,
    /// Changes when events are removed: the number of removed events of a category, or the first revision of a journal.
    forgotten: Option<u64>,
    /// The index of the newest answer that contained events; zero before the first.
    read_at: u64,
    /// The index of the last event.
    last: u64,
}

/// The journals that are read.
#[derive(Clone, Debug)]
enum Source {
    Journal(String),
    Category(String),
    Pattern(Option<String>),
}

impl Default for Source {
    fn default() -> Source {
        Source::Pattern(None)
    }
}

/// The part of the answer to `show` that is needed.
#[derive(Deserialize)]
struct Shown {
    oldest: u64,
}

/// A page of events, from any of the queries.
#[derive(Deserialize)]
struct Page<'j> {
    #[serde(borrow)]
    events: Vec<Event<'j>>,
    next: Value,
    #[serde(default)]
    waiting: bool,
    removed: Option<u64>,
}

impl Reading {
    /// Starts at the beginning of a projection's events.
    pub fn of(definition: &Definition) -> Reading {
        let Definition { journal, category, pattern, .. } = definition;
        let source = match (journal, category) {
            (Some(journal), _) => Source::Journal(journal.clone()),
            (_, Some(category)) => Source::Category(category.clone()),
            _ => Source::Pattern(pattern.clone()),
        };
        Reading { source, ..Reading::default() }
    }

    /// Starts at the beginning of one journal.
    pub fn of_journal(journal: &str) -> Reading {
        Reading { source: Source::Journal(journal.to_owned()), ..Reading::default() }
    }

    /// The index that the values reflect. If nothing could be read, that of the `answer`.
    pub fn as_of(&self, answer: Index, behind: bool) -> u64 {
        match self.read_at {
            0 => answer.0,
            _ if behind => self.last,
            index => index,
        }
    }

    /// Whether events that were already read have been removed.
    pub fn is_stale(&mut self, ask: Ask<'_>) -> Result<bool, AskError> {
        let now = match &self.source {
            Source::Journal(journal) => run(ask, &Query::Show(journal::Show { journal }))
                .map(|answer| serde_json::from_str::<Shown>(&answer.json).ok().map(|shown| shown.oldest)),
            _ => run(ask, &self.page(Vec::new(), 1, None)).map(|answer| {
                serde_json::from_str::<Page<'_>>(&answer.json).ok().and_then(|page| page.removed)
            }),
        };
        let now = match now {
            Ok(now) => now,
            Err(error) if is_absent(&error) => None,
            Err(error) => return Err(error),
        };
        let stale = self.read_at > 0 && self.forgotten != now;
        self.forgotten = now;
        Ok(stale)
    }

    /// Folds pages until there are no more or the time is up; true if there are more.
    pub fn go_on(
        &mut self,
        ask: Ask<'_>,
        of: &Definition,
        tally: &mut Tally,
        until: Instant,
    ) -> Result<bool, AskError> {
        loop {
            let types = of.types.iter().map(String::as_str).collect();
            let answer = match run(ask, &self.page(types, 1_000, Some(PAGE_BYTES))) {
                Ok(answer) => answer,
                // No events exist yet, or they were all removed.
                Err(error) if is_absent(&error) && self.next.is_null() => {
                    return Ok(false);
                }
                Err(error) => return Err(error),
            };
            let page: Page<'_> = serde_json::from_str(&answer.json).map_err(unreadable)?;
            if page.removed.is_some() && self.forgotten.is_some() && page.removed != self.forgotten {
                return Ok(true);
            }
            page.events.iter().for_each(|event| tally.take(of, event));
            self.forgotten = page.removed.or(self.forgotten);
            self.next = page.next;
            self.read_at = answer.index.0;
            let last = page.events.last().and_then(|event| event.place.split('.').next()?.parse().ok());
            self.last = last.unwrap_or(self.last);
            if page.waiting {
                return Ok(false);
            }
            if Instant::now() >= until {
                return Ok(true);
            }
        }
    }

    /// The query for the next page.
    fn page<'a>(&'a self, types: Vec<&'a str>, limit: u64, max_bytes: Option<u64>) -> Query<'a> {
        let (after, from, limit, wait_ms) = (self.next.as_str(), self.next.as_u64(), Some(limit), None);
        match &self.source {
            Source::Journal(journal) => Query::Read(journal::Read {
                journal,
                from,
                backwards: false,
                types,
                limit,
                max_bytes,
                wait_ms,
            }),
            Source::Category(category) => {
                Query::Category(journal::Category { category, after, types, limit, max_bytes, wait_ms })
            }
            Source::Pattern(pattern) => Query::All(journal::All {
                pattern: pattern.as_deref(),
                after,
                types,
                limit,
                max_bytes,
                wait_ms,
            }),
        }
    }
}

fn run(ask: Ask<'_>, query: &Query<'_>) -> Result<Answer, AskError> {
    let mut bytes = Vec::new();
    query.put(&mut bytes);
    ask(bytes, query.spec())
}

/// Whether the journal does not exist, or not any more.
fn is_absent(error: &AskError) -> bool {
    matches!(error, AskError::Refused(refusal) if [Code::NotFound, Code::Gone].contains(&refusal.code))
}

pub(crate) fn unreadable(error: impl std::fmt::Display) -> AskError {
    Fault::Unavailable(format!("could not decode an internal answer: {error}; report this bug")).into()
}
