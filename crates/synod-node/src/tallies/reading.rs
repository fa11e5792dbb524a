//! Reads the events of a projection page by page, through the normal queries.

use super::fold::{Definition, Event, Tally};
use crate::common::fault::{AskError, Fault};
use crate::common::request::{Answer, encode_query};
use serde::Deserialize;
use serde_json::{Value, json};
use std::time::Instant;
use synod_core::catalogue::{self, Spec};
use synod_core::ids::Index;
use synod_core::refusal::Code;

/// Maximum size of the payloads in a page, in bytes.
const PAGE_BYTES: u64 = 4 << 20;

/// Runs a query, on the current or on past state.
pub type Ask<'a> = &'a dyn Fn(Vec<u8>, &'static Spec) -> Result<Answer, AskError>;

/// A position in the events, and what is known about events removed before it.
#[derive(Clone, Debug, Default)]
pub struct Reading {
    verb: &'static str,
    /// The query, without its cursor.
    query: Value,
    cursor: &'static str,
    /// The cursor of the next page.
    next: Value,
    /// Changes when events are removed: the number of removed events of a category, or the first revision of a journal.
    forgotten: Option<u64>,
    /// The index of the newest answer that contained events; zero before the first.
    read_at: u64,
    /// The index of the last event.
    last: u64,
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
        let several = |verb, query| Reading { verb, query, cursor: "after", ..Reading::default() };
        match (journal, category) {
            (Some(journal), _) => Reading::of_journal(journal),
            (_, Some(category)) => several("category", json!({"category": category})),
            _ => several("all", json!({"pattern": pattern})),
        }
    }

    /// Starts at the beginning of one journal.
    pub fn of_journal(journal: &str) -> Reading {
        Reading { verb: "read", query: json!({"journal": journal}), cursor: "from", ..Reading::default() }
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
        let is_journal = self.verb == "read";
        let mut query = self.query.clone();
        if !is_journal {
            query["limit"] = 1.into();
            query["after"] = self.next.clone();
        }
        let now = match self.ask(ask, if is_journal { "show" } else { self.verb }, query) {
            Ok(answer) if is_journal => {
                serde_json::from_str::<Value>(&answer.json).unwrap_or_default()["oldest"].as_u64()
            }
            Ok(answer) => serde_json::from_str::<Page<'_>>(&answer.json).ok().and_then(|page| page.removed),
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
            let mut query = self.query.clone();
            query[self.cursor] = self.next.clone();
            query["types"] = of.types.clone().into();
            query["limit"] = 1_000.into();
            query["max_bytes"] = PAGE_BYTES.into();
            let answer = match self.ask(ask, self.verb, query) {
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

    fn ask(&self, ask: Ask<'_>, verb: &str, query: Value) -> Result<Answer, AskError> {
        let spec = catalogue::find("journal", verb).ok_or_else(|| unreadable("a verb"))?;
        ask(encode_query(spec, &query.to_string()).map_err(AskError::Refused)?, spec)
    }
}

/// Whether the journal does not exist, or not any more.
fn is_absent(error: &AskError) -> bool {
    matches!(error, AskError::Refused(refusal) if [Code::NotFound, Code::Gone].contains(&refusal.code))
}

pub(crate) fn unreadable(error: impl std::fmt::Display) -> AskError {
    Fault::Unavailable(format!("could not decode an internal answer: {error}; report this bug")).into()
}
