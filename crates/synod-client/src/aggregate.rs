//! Event-sourced aggregates: your own types, folded from the events of a journal.
//!
//! ```text
//!   load: snapshot + events ──apply──▶ state, revision
//!                                        │ decide: new events, or an error of your own
//!                                        ▼
//!                     append at the revision, with event ids of this decision
//!                       │            │                      │
//!                       ▼            ▼                      ▼
//!                    appended     conflict: read the new    answer lost: send the same
//!                                 events, decide again      events with the same ids
//! ```
//!
//! A decision is applied at most once, however late a retry arrives.
//! An append whose answer was lost is sent again with the same events, ids and expected revision.
//! If the first try was carried out, its events follow that revision directly, and the node answers `repeated`.
//! After a conflict nothing was appended, and the decision is made again on the new state.
//!
//! Conflicts are limited: after a number of them in a row the result is [`Undecided::Contended`].
//! The pauses between tries grow and have random jitter.
//!
//! There is no cache of aggregates: keep a `HeldState` and let it catch up.
//! For events in several journals use a transaction.

use crate::error::{Error, Fault};
use crate::journal::{Appended, Expect, NewEvent, Recorded};
use crate::patience::Patience;
use crate::random;
use crate::space::Space;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use std::fmt;
use std::time::Duration;

/// A state that is computed from events.
///
/// The event type is an enum: a variant's name is the type of the stored event, its content is the data.
pub trait Aggregate: Default + Serialize + DeserializeOwned {
    /// The events of this aggregate.
    type Event: Serialize + DeserializeOwned;

    /// The name and version of this state type, such as `order.v1`. Snapshots of other types are ignored.
    const TYPE: &'static str;

    /// Stores a snapshot after this many events. Zero: never.
    const SNAPSHOT_EVERY: u64 = 100;

    /// Applies one event. It has already happened, so this must not reject it.
    fn apply(&mut self, event: &Self::Event);
}

/// Reads and changes one journal as an aggregate. Made by [`Space::aggregate`].
#[derive(Clone, Debug)]
pub struct Aggregates {
    space: Space,
    journal: String,
    tries: u32,
}

/// An aggregate at a revision.
#[derive(Clone, Debug, PartialEq)]
pub struct HeldState<A> {
    /// The state after all events up to `revision`.
    pub state: A,
    /// The revision of the last event in the state; `None` when there are no events.
    pub revision: Option<u64>,
    /// The revision of the snapshot that was loaded or stored last.
    snapshot: Option<u64>,
}

/// The result of a decision.
#[derive(Clone, Debug, PartialEq)]
pub struct Decided<A> {
    /// The aggregate after the decision.
    pub held: HeldState<A>,
    /// Where the events were appended; `None` when the decision had none.
    pub appended: Option<Appended>,
    /// How many conflicts with other writers came before.
    pub conflicts: u32,
}

/// Why a decision was not carried out.
#[derive(Debug)]
pub enum Undecided<E> {
    /// Your own function rejected it, on the newest state.
    Refused(E),
    /// There were this many conflicts with other writers in a row.
    Contended(u32),
    /// A call failed. After [`Fault::Unknown`] the events may have been appended.
    Failed(Error),
}

impl<E: fmt::Display> fmt::Display for Undecided<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Undecided::Refused(no) => no.fmt(f),
            Undecided::Contended(times) => {
                write!(f, "{times} conflicts with other writers in a row; try again later")
            }
            Undecided::Failed(error) => error.fmt(f),
        }
    }
}

impl<E: fmt::Debug + fmt::Display> std::error::Error for Undecided<E> {}

impl<E> From<Error> for Undecided<E> {
    fn from(error: Error) -> Self {
        Undecided::Failed(error)
    }
}

/// How many conflicts in a row are accepted by default.
const TRIES: u32 = 32;
/// How often an append is sent again when its answer was lost.
const UNKNOWN_MAX: u32 = 5;
/// The longest pause after a conflict.
const PAUSE: Duration = Duration::from_millis(100);

impl Space {
    /// Uses the journal with this name as an aggregate.
    pub fn aggregate(&self, journal: &str) -> Aggregates {
        Aggregates { space: self.clone(), journal: journal.to_owned(), tries: TRIES }
    }
}

impl Aggregates {
    /// Sets how many conflicts in a row are accepted. Default: 32.
    pub fn tries(mut self, tries: u32) -> Self {
        self.tries = tries.max(1);
        self
    }

    /// Loads the newest snapshot and all events after it. A journal that does not exist or was deleted gives the default state.
    pub async fn load<A: Aggregate>(&self) -> Result<HeldState<A>, Error> {
        let loaded = match self.space.journal().load(&self.journal, Some(A::TYPE)).await {
            Err(error) if error.is("gone") && self.is_deleted().await? => None,
            loaded => loaded?,
        };
        let mut held = HeldState { state: A::default(), revision: None, snapshot: None };
        let Some(loaded) = loaded else { return Ok(held) };
        if let Some((revision, state)) = loaded.snapshot {
            held.state = serde_json::from_value(state).map_err(|error| {
                unreadable(format!("snapshot {revision} cannot be read as {}: {error}", A::TYPE))
            })?;
            (held.revision, held.snapshot) = (Some(revision), Some(revision));
        }
        held.take(&loaded.events)?;
        if loaded.next.is_some() {
            self.catch_up(&mut held).await?;
        }
        Ok(held)
    }

    /// Reads and applies the events that were appended since.
    pub async fn catch_up<A: Aggregate>(&self, held: &mut HeldState<A>) -> Result<(), Error> {
        loop {
            let Some(revision) = held.revision else {
                *held = Box::pin(self.load()).await?;
                return Ok(());
            };
            match self.space.journal().read(&self.journal, revision + 1, 0).await {
                // The journal was deleted and created again: the state is of the old one.
                Ok(page) if page.begins > revision => held.revision = None,
                Ok(page) => {
                    held.take(&page.events)?;
                    if held.revision >= Some(page.revision) || page.waiting {
                        return Ok(());
                    }
                }
                // Truncated beyond this revision, or deleted: load from the beginning.
                Err(error) if error.is("gone") || error.is("not_found") => held.revision = None,
                Err(error) => return Err(error),
            }
        }
    }

    /// Decides on the newest state and appends the resulting events at its revision.
    ///
    /// `decide` is called again on a newer state after each conflict; the events of the earlier call were not appended then.
    /// Return no events when there is nothing to do.
    pub async fn decide<A: Aggregate, E>(
        &self,
        mut decide: impl FnMut(&A) -> Result<Vec<A::Event>, E>,
    ) -> Result<Decided<A>, Undecided<E>> {
        let mut held: HeldState<A> = self.load().await?;
        let mut patience = Patience::new(Duration::MAX).at_most(Some(PAUSE));
        for conflicts in 0..self.tries {
            let events = decide(&held.state).map_err(Undecided::Refused)?;
            if events.is_empty() {
                return Ok(Decided { held, appended: None, conflicts });
            }
            match self.append(&held, &events).await {
                Ok(appended) => {
                    events.iter().for_each(|event| held.state.apply(event));
                    held.revision = Some(appended.revision);
                    self.store(&mut held).await;
                    return Ok(Decided { held, appended: Some(appended), conflicts });
                }
                Err(error) if error.is("conflict") => {
                    if let Some(pause) = patience.pause(None) {
                        tokio::time::sleep(pause).await;
                    }
                    self.catch_up(&mut held).await?;
                }
                Err(error) => return Err(error.into()),
            }
        }
        Err(Undecided::Contended(self.tries))
    }

    /// Appends at the revision of the decision, once, even when it has to be sent several times.
    async fn append<A: Aggregate>(
        &self,
        held: &HeldState<A>,
        events: &[A::Event],
    ) -> Result<Appended, Error> {
        let decision = format!("{:x}-{:x}", random::session(), random::session());
        let events = events.iter().enumerate().map(|(nth, event)| {
            let (kind, data) = split(event)?;
            Ok(NewEvent { kind, data, id: Some(format!("{decision}.{nth}")), ..NewEvent::default() })
        });
        let events = events.collect::<Result<Vec<NewEvent>, Error>>()?;
        let expect = held.revision.map_or(Expect::None, Expect::Revision);
        let mut lost: Option<Fault> = None;
        let mut tries = 0;
        loop {
            let error = match self.space.journal().append(&self.journal, &events, expect).await {
                Ok(appended) => return Ok(appended),
                Err(error) => error,
            };
            match (error, lost.take()) {
                // After a lost answer, a later try that failed proves nothing about the first.
                (Error::Fault(fault), before) if before.is_some() || matches!(fault, Fault::Unknown(_)) => {
                    let unknown = before.unwrap_or(fault);
                    tries += 1;
                    if tries > UNKNOWN_MAX {
                        return Err(unknown.into());
                    }
                    lost = Some(unknown);
                }
                (error, Some(unknown)) if error.is("conflict") => {
                    // The events of the first try would follow the expected revision, unless they were truncated since.
                    let from = held.revision.map_or(0, |revision| revision + 1);
                    let behind = self.space.journal().read(&self.journal, from, 0).await;
                    return Err(if behind.is_ok() { error } else { unknown.into() });
                }
                (error, _) => return Err(error),
            }
        }
    }

    /// Stores a snapshot when it is due. A failure is ignored: the next load reads more events.
    async fn store<A: Aggregate>(&self, held: &mut HeldState<A>) {
        let (Some(revision), Ok(state)) = (held.revision, serde_json::to_value(&held.state)) else { return };
        let since = revision + 1 - held.snapshot.map_or(0, |snapshot| snapshot + 1);
        if A::SNAPSHOT_EVERY > 0 && since >= A::SNAPSHOT_EVERY {
            let stored = self.space.journal().snapshot(&self.journal, revision, &state, Some(A::TYPE)).await;
            if stored.is_ok() {
                held.snapshot = Some(revision);
            }
        }
    }

    /// Whether the whole journal was deleted, not only truncated.
    async fn is_deleted(&self) -> Result<bool, Error> {
        Ok(!self.space.journal().show(&self.journal).await?["deleted"].is_null())
    }
}

impl<A: Aggregate> HeldState<A> {
    fn take(&mut self, events: &[Recorded]) -> Result<(), Error> {
        for event in events {
            if Some(event.revision) > self.revision {
                self.state.apply(&join(event)?);
                self.revision = Some(event.revision);
            }
        }
        Ok(())
    }
}

/// An event's type and data: the name of its variant and the variant's content.
fn split<E: Serialize>(event: &E) -> Result<(String, Value), Error> {
    let no = || {
        Fault::Setup(
            "an aggregate's event type must be an enum; the variant's name is the event's type".into(),
        )
    };
    match serde_json::to_value(event)
        .map_err(|error| Fault::Setup(format!("an event cannot be written as JSON: {error}")))?
    {
        Value::String(kind) => Ok((kind, Value::Null)),
        Value::Object(members) if members.len() == 1 => members.into_iter().next().ok_or_else(|| no().into()),
        _ => Err(no().into()),
    }
}

fn join<E: DeserializeOwned>(event: &Recorded) -> Result<E, Error> {
    serde_json::from_value(json!({&event.kind: event.data()})).map_err(|error| {
        unreadable(format!(
            "event {} of `{}` matches no variant of the event type: {error}",
            event.revision, event.journal
        ))
    })
}

fn unreadable(what: String) -> Error {
    Fault::Answer(what).into()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde::Deserialize;

    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    enum Happened {
        Placed { total: u64 },
        Paid(u64),
        Closed,
    }

    #[test]
    fn a_variant_is_a_type_with_data_and_comes_back() {
        for (event, kind, data) in [
            (Happened::Placed { total: 12 }, "Placed", json!({"total": 12})),
            (Happened::Paid(12), "Paid", json!(12)),
            (Happened::Closed, "Closed", Value::Null),
        ] {
            assert_eq!(split(&event).unwrap(), (kind.to_owned(), data.clone()));
            let shown = json!({"journal": "a", "revision": 0, "place": "1.0", "type": kind, "data": data});
            assert_eq!(join::<Happened>(&Recorded::read(shown).unwrap()).unwrap(), event);
        }
        assert!(split(&json!({"a": 1, "b": 2})).is_err() && split(&7).is_err());
        let strange = json!({"journal": "a", "revision": 3, "place": "1.0", "type": "Lost", "data": null});
        let error = join::<Happened>(&Recorded::read(strange).unwrap()).unwrap_err();
        assert!(error.to_string().contains("event 3 of `a` matches no variant"), "{error}");
    }
}
