//! Journals: append events at a revision, read and follow them. To fold them into your own types, see [`Space::aggregate`].

use crate::error::{Error, number};
use crate::events::Events;
use crate::space::Space;
use crate::subscription::Subscription;
use crate::verbs::handles::Journals;
use crate::verbs::{self, Verb as _, journal, some, space};
use serde_json::Value;
use std::collections::VecDeque;

pub use journal::{
    AppendEvent as NewEvent, AppendReply as Appended, CategoryReply as Places, ReadEvent as Recorded,
    ReadReply as Page,
};

/// What an append expects of its journal. If it does not hold, the append is refused as `conflict`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Expect {
    /// Nothing.
    #[default]
    Any,
    /// The journal does not exist, or was deleted.
    None,
    /// The journal exists.
    Exists,
    /// The newest event has this revision.
    Revision(u64),
}

/// Which journals to subscribe to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Which<'n> {
    /// One journal.
    Journal(&'n str),
    /// Every journal of a category.
    Category(&'n str),
    /// Every journal whose name matches; `*` stands for any text.
    Pattern(&'n str),
}

impl NewEvent {
    /// An event with a type and data, and nothing else.
    pub fn new(kind: &str, data: Value) -> NewEvent {
        NewEvent { kind: kind.to_owned(), data, ..NewEvent::default() }
    }
}

/// The fields of `journal.append`, for [`Space::call`] or a transaction.
pub fn append_fields(journal: &str, events: &[NewEvent], expect: Expect) -> Value {
    let (expected, expected_revision) = match expect {
        Expect::Any => (None, None),
        Expect::None => (Some("none".into()), None),
        Expect::Exists => (Some("exists".into()), None),
        Expect::Revision(revision) => (None, Some(revision)),
    };
    let events = events.to_vec();
    journal::Append { journal: journal.into(), events, expected, expected_revision }.json()
}

/// Follows the events of a category: first the existing ones, then new ones, without gaps or repeats. Made by [`Journals::follow`].
#[derive(Clone, Debug)]
pub struct Follow {
    space: Space,
    category: String,
    after: Option<String>,
    ready: VecDeque<Recorded>,
}

impl Follow {
    /// The cursor after the last event that was returned. Pass it to [`Journals::follow`] to continue in another process.
    pub fn cursor(&self) -> Option<&str> {
        self.after.as_deref()
    }

    /// Waits for the next event. It may be cancelled.
    pub async fn next(&mut self) -> Result<Recorded, Error> {
        loop {
            if let Some(event) = self.ready.pop_front() {
                self.after = Some(event.place.clone());
                return Ok(event);
            }
            let page =
                self.space.journal().category(&self.category, self.after.as_deref(), FOLLOW_WAIT_MS).await?;
            if page.events.is_empty() {
                self.after = Some(page.next);
            }
            self.ready = page.events.into();
        }
    }
}

/// How long one request of a follower waits.
const FOLLOW_WAIT_MS: u64 = 20_000;

/// The newest snapshot of a journal and the events after it.
#[derive(Clone, Debug, PartialEq)]
pub struct Loaded {
    /// The revision of the last event in the snapshot, and the snapshot's state.
    pub snapshot: Option<(u64, Value)>,
    /// The events after the snapshot.
    pub events: Vec<Recorded>,
    /// Where to continue reading; `None` when all events are here.
    pub next: Option<u64>,
    /// The revision of the newest event in the journal.
    pub revision: u64,
}

impl Journals<'_> {
    /// Appends events, all or none.
    ///
    /// Of several writers that expect the same revision one succeeds. The others are refused as `conflict`, with the current revision in [`crate::Refusal::revision`].
    pub async fn append(
        &self,
        journal: &str,
        events: &[NewEvent],
        expect: Expect,
    ) -> Result<Appended, Error> {
        verbs::read(self.space.call("journal", "append", &append_fields(journal, events, expect)).await?)
    }

    /// Reads up to 1000 events forwards from a revision. Waits up to `wait_ms` when there is none yet.
    pub async fn read(&self, journal: &str, from: u64, wait_ms: u64) -> Result<Page, Error> {
        let (journal, from, limit) = (journal.into(), Some(from), Some(1_000));
        self.space
            .send(&journal::Read { journal, from, limit, wait_ms: some(wait_ms), ..Default::default() })
            .await
    }

    /// Reads up to `limit` events backwards, from a revision or from the newest event.
    pub async fn read_back(&self, journal: &str, from: Option<u64>, limit: u64) -> Result<Page, Error> {
        let (journal, limit) = (journal.into(), Some(limit));
        self.space.send(&journal::Read { journal, from, limit, backwards: true, ..Default::default() }).await
    }

    /// Reads up to 1000 events of all journals of a category, after a cursor (`None`: from the beginning). Waits up to `wait_ms` when there is none yet.
    pub async fn category(&self, category: &str, after: Option<&str>, wait_ms: u64) -> Result<Places, Error> {
        let (category, after, limit) = (category.into(), after.map(Into::into), Some(1_000));
        let read = journal::Category { category, after, limit, wait_ms: some(wait_ms), ..Default::default() };
        self.space.send(&read).await
    }

    /// Follows a category after a cursor (`None`: from the beginning). A category without journals is refused as `not_found`.
    pub fn follow(&self, category: &str, after: Option<&str>) -> Follow {
        let (space, category) = (self.space.clone(), category.to_owned());
        Follow { space, category, after: after.map(str::to_owned), ready: VecDeque::new() }
    }

    /// Subscribes to events: first the existing ones from `from` on, then new ones.
    ///
    /// `from` is `start`, `end`, a revision for one journal, or a cursor for several.
    /// `types` limits the events to these types; empty: all.
    /// With `end`, the current position is read first, so that a connection lost before the first event loses none.
    pub async fn subscribe(
        &self,
        what: Which<'_>,
        from: &str,
        types: &[&str],
    ) -> Result<Subscription<Recorded>, Error> {
        let (by, name) = match what {
            Which::Journal(name) => ("journal", name),
            Which::Category(name) => ("category", name),
            Which::Pattern(name) => ("pattern", name),
        };
        let mut from = from.to_owned();
        if from == "end" {
            from = match what {
                Which::Journal(name) => (self.read_back(name, None, 1).await?.revision + 1).to_string(),
                _ => number(&self.space.ask(&space::Show::default()).await?, "index")?.to_string(),
            };
        }
        let types = types.join(",");
        let words = [(by, name), ("from", &*from), ("types", &*types)];
        let query: Vec<_> = words.into_iter().filter(|(_, word)| !word.is_empty()).collect();
        Ok(Subscription {
            events: Events::new(self.space, "journal/subscribe", &query, None),
            read: Recorded::read,
        })
    }

    /// Loads the newest snapshot of a type (`None`: one stored without a type) and the events after it; `None` when the journal does not exist.
    pub async fn load(&self, journal: &str, kind: Option<&str>) -> Result<Option<Loaded>, Error> {
        let load =
            journal::Load { journal: journal.into(), kind: kind.map(Into::into), ..Default::default() };
        let journal::LoadReply { snapshot, events, next, revision } = match self.space.send(&load).await {
            Err(error) if error.is("not_found") => return Ok(None),
            loaded => loaded?,
        };
        let snapshot = snapshot.map(|snapshot| (snapshot.revision, snapshot.state.value));
        Ok(Some(Loaded { snapshot, events, next, revision }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::verbs::Field as _;
    use serde_json::json;

    #[test]
    fn unset_fields_are_left_out() {
        let event = NewEvent::new("Placed", json!({"total": 12}));
        let fields = append_fields("order-1", std::slice::from_ref(&event), Expect::Any);
        assert_eq!(
            fields,
            json!({"journal": "order-1", "events": [{"type": "Placed", "data": {"total": 12}}]})
        );
        let fields = append_fields("order-1", &[], Expect::Revision(7));
        assert_eq!(fields, json!({"journal": "order-1", "expected_revision": 7}));
        let full = NewEvent { id: Some("i".into()), metadata: Some(json!(1)), ..event };
        assert_eq!(
            full.write().unwrap(),
            json!({"type": "Placed", "data": {"total": 12}, "id": "i", "metadata": 1})
        );
    }
}
