//! Projections: values computed from journal events, outside the machine and never on a loop.
//!
//! ```text
//!   journal.projection ──▶ machine: its definition
//!                               │
//!   cached tally, its cursor ───┤      page by page, like any client
//!                               ▼
//!                          journal.category · journal.all · journal.read ──▶ fold ──▶ values
//!                               │                                                     as of the index of the last page
//!                               └─ if events were removed since: from the beginning
//! ```
//!
//! A tally is the fold of exactly the events that are kept as of an index. It is the same after a restart, on every replica, and when queried `at` that index.
//! It is cached with the cursor of its last event, so that the next query folds only newer events.
//! If events of its journals were truncated, deleted or redacted in between, it is computed again from the beginning.
//!
//! Events are read with the rights of the caller and through the normal queries.
//! A query takes at most [`PATIENCE`]. If there is more to read, the answer contains the values so far and `behind`, and the next query continues from there.
//!
//! The cache and its arithmetic are in `tallies`.

use crate::common::fault::{AskError, Fault};
use crate::common::request::{Answer, Asked, At};
use crate::handle::Handle;
use crate::support::mutex::locked;
use crate::tallies::fold::{Definition, Group, Tally};
use crate::tallies::reading::{Ask, Reading, unreadable};
use crate::tallies::{Kept, Projections, Turn, exact};
use serde::Deserialize;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use synod_core::catalogue::Spec;
use synod_core::codec::{Reader, Wire};
use synod_core::entry::{JSON, Payload};
use synod_core::ids::{Index, Serial};
use synod_core::json::{Bodies, NoBodies, Render};
use synod_core::machines::Query;
use synod_core::machines::journal::{self};
use synod_core::record::{BodyOf, Record};
use synod_core::refusal::Code;
use synod_core::tables::Body;
use tokio::sync::oneshot;

/// The maximum duration of a query of the current state.
const PATIENCE: Duration = Duration::from_secs(5);
/// The maximum duration of a query of past state.
const PATIENCE_PAST: Duration = Duration::from_secs(60);

/// The definition of a projection in the machine's answer.
#[derive(Deserialize)]
struct Defined {
    projection: Option<Definition>,
}

impl Handle {
    /// Answers a query about a projection on its own thread.
    pub(crate) fn ask_folded(
        &self,
        principal: &str,
        query: Vec<u8>,
        spec: &'static Spec,
        min_index: Option<u64>,
    ) -> Asked {
        let (to, answer) = oneshot::channel();
        let Some(turn) = Turn::take(&self.shared.answers.projections) else {
            return Asked::early(Fault::Overloaded { retry_after_ms: 1_000 });
        };
        let (handle, principal) = (self.clone(), principal.to_owned());
        let work = move || {
            let live = |query: Vec<u8>, spec: &'static Spec| {
                handle.ask_loop(&principal, query, spec, min_index).wait()
            };
            let answered = folded(&live, Some(&turn.0), query, spec, PATIENCE);
            let _ = to.send(answered);
        };
        match crate::support::task::thread("projection", Box::new(work)) {
            Ok(_) => Asked(answer),
            Err(error) => Asked::early(Fault::Unavailable(format!("could not start a thread: {error}"))),
        }
    }

    /// The same as of an earlier index or time, in the caller's thread.
    pub(crate) fn ask_folded_at(
        &self,
        principal: &str,
        query: &[u8],
        spec: &'static Spec,
        at: At,
    ) -> Result<Answer, AskError> {
        let fold = self.fold_at(at)?;
        let past = |query: Vec<u8>, spec: &'static Spec| {
            let (mut answer, holes) =
                crate::space::answers::query::answer_at(&self.shared, &fold, principal, &query, spec)?;
            self.shared.files.history.complete(&mut answer.json, &holes)?;
            Ok(answer)
        };
        folded(&past, None, query.to_vec(), spec, PATIENCE_PAST)
    }
}

/// The machine's answer with the computed values.
fn folded(
    ask: Ask<'_>,
    projections: Option<&Projections>,
    query: Vec<u8>,
    spec: &'static Spec,
    patience: Duration,
) -> Result<Answer, AskError> {
    let until = Instant::now() + patience;
    let asked = Query::get(&mut Reader::new(&query)).ok();
    let mut answer = match (ask(query.clone(), spec), projections, &asked) {
        (
            Err(AskError::Refused(refusal)),
            Some(projections),
            Some(Query::Journal(journal::Query::Projection(of))),
        ) => {
            // The projection is missing, or the caller may not see it. The tally of a missing one need not be cached.
            if refusal.code == Code::NotFound {
                locked(&projections.kept).remove(of.name);
            }
            return Err(AskError::Refused(refusal));
        }
        (answer, ..) => answer?,
    };
    let defined: Defined = serde_json::from_str(&answer.json).map_err(unreadable)?;
    let (Some(definition), Some(Query::Journal(asked))) = (defined.projection, asked) else {
        return Ok(answer);
    };
    let values = match &asked {
        journal::Query::State(asked) => {
            let mut reading = Reading::of_journal(asked.journal);
            let (mut tally, mut behind) = (Tally::default(), false);
            while reading.go_on(ask, &definition, &mut tally, until)? {
                behind = Instant::now() >= until;
                if behind {
                    break;
                }
            }
            shown(&definition, &tally, reading.as_of(answer.index, behind), behind, None, None)
        }
        journal::Query::Projection(asked) => {
            let kept = match projections {
                Some(projections) => projections.of(asked.name, &definition),
                None => Arc::new(Mutex::new(Kept::new(definition.clone()))),
            };
            let mut kept = locked(&kept);
            let behind = kept.catch_up(ask, until)?;
            let as_of = kept.reading.as_of(answer.index, behind);
            shown(&definition, &kept.tally, as_of, behind, asked.after, asked.limit)
        }
        _ => return Ok(answer),
    };
    answer.json.pop();
    answer.json.push_str(",\"values\":");
    answer.json.push_str(&values.map_err(unreadable)?);
    answer.json.push('}');
    Ok(answer)
}

/// Values that an answer refers to by number.
struct Texts(Vec<Body>);

impl Bodies for Texts {
    fn body(&self, key: Serial) -> Option<&Body> {
        self.0.get(key.0 as usize)
    }
    fn of(&self, _: u8) -> Box<dyn Bodies + '_> {
        Box::new(NoBodies)
    }
}

impl Texts {
    fn put(&mut self, json: &str) -> BodyOf {
        let payload = Payload {
            ordinal: 0,
            media: JSON,
            len: json.len() as u32,
            hash: &[0; 32],
            blobs: &[],
            bytes: Some(json.as_bytes()),
            origin: None,
        };
        self.0.push(Body::new(Index(0), &payload));
        BodyOf(Serial(self.0.len() as u64 - 1))
    }

    /// The last values of a group: that of the field, or an object with all members.
    fn last(&mut self, of: &Definition, group: &Group) -> Option<BodyOf> {
        if of.fold != journal::Fold::Last {
            return None;
        }
        match of.field {
            Some(_) => group.last.get("").map(|value| self.put(value)),
            None => {
                let member = |(name, value): (&String, &String)| {
                    format!("{}:{value}", serde_json::to_string(name).unwrap_or_default())
                };
                let members: Vec<String> = group.last.iter().map(member).collect();
                Some(self.put(&format!("{{{}}}", members.join(","))))
            }
        }
    }
}

/// A tally as JSON: totals and a page of groups.
fn shown(
    of: &Definition,
    tally: &Tally,
    as_of: u64,
    behind: bool,
    after: Option<&str>,
    limit: Option<u64>,
) -> Result<String, synod_core::codec::Malformed> {
    use std::ops::Bound::{Excluded, Unbounded};
    let mut texts = Texts(Vec::new());
    let sum = |sum: &exact::Sum| (of.fold == journal::Fold::Sum).then(|| sum.to_string().into());
    let alone = of.by.is_none().then(|| tally.groups.get("")).flatten();
    let last = alone.and_then(|group| texts.last(of, group));
    let (mut groups, mut next) = (Vec::new(), None);
    if of.by.is_some() {
        let limit = limit.unwrap_or(100).clamp(1, 1_000) as usize;
        let from = after.map_or(Unbounded, Excluded);
        let mut rest = tally.groups.range::<str, _>((from, Unbounded));
        for (key, group) in rest.by_ref().take(limit) {
            let last = texts.last(of, group);
            groups.push(journal::Group {
                key: key.as_str().into(),
                count: group.count,
                sum: sum(&group.sum),
                last,
            });
        }
        next = rest.next().and(groups.last().map(|group| group.key.clone()));
    }
    let values = journal::Values {
        events: tally.events,
        count: tally.count,
        missing: tally.missing,
        unusable: tally.unusable,
        redacted: tally.redacted,
        others: tally.others,
        sum: sum(&tally.sum),
        last,
        groups,
        next,
        as_of,
        behind,
    };
    let (mut record, mut json) = (Vec::new(), String::new());
    values.put(&mut record);
    Render::new(&texts).object(journal::Values::FIELDS, &record, &mut json)?;
    Ok(json)
}
