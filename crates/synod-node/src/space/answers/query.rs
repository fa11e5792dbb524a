//! Encodes queries, and answers them from a fold, which may be the current state or an earlier one.

use crate::common::fault::{AskError, Fault};
use crate::common::request::Answer;
use crate::space::queues::replies::{JSON_BYTES, close_with};
use crate::space::shared::Shared;
use std::panic::{AssertUnwindSafe, catch_unwind};
use synod_core::catalogue::Spec;
use synod_core::codec::Reader;
use synod_core::fold::Fold;
use synod_core::json::{Hole, Render};
use synod_core::machine::Scan;
use synod_core::machines::{Query, redis};
use synod_core::record::{Field, Kind};
use synod_core::refusal::{self, Code, Refusal};

/// Answers a query from earlier state, with the current rights of `principal`, which may have been reduced since.
pub(crate) fn answer_at(
    shared: &Shared,
    fold: &Fold,
    principal: &str,
    query: &[u8],
    spec: &'static Spec,
) -> Result<(Answer, Vec<Hole>), AskError> {
    let today = shared.rights();
    let rights = today.by_name.get(principal).ok_or_else(|| {
        let text = format!("principal `{principal}` no longer exists; ask an admin for `synod space grant`");
        AskError::Refused(Refusal::new(Code::Unauthenticated, text))
    })?;
    answer_with(fold, query, spec.reply, spec.machine_tag, &Scan::whole(), |query, scan, record| {
        fold.ask_under(principal, rights, query, scan, record)
    })
}

/// Answers a query from a fold, as JSON with index and time. Payloads that must be read from the log are left as holes.
pub(crate) fn answer(
    fold: &Fold,
    principal: &str,
    query: &[u8],
    reply: &'static [Field],
    machine: u8,
) -> Result<(Answer, Vec<Hole>), AskError> {
    answer_with(fold, query, reply, machine, &Scan::short(), |query, scan, record| {
        fold.ask_briefly(principal, query, scan, record)
    })
}

fn answer_with(
    fold: &Fold,
    query: &[u8],
    reply: &'static [Field],
    machine: u8,
    scan: &Scan,
    ask: impl FnOnce(Query<'_>, &Scan, &mut Vec<u8>) -> Result<(), Refusal>,
) -> Result<(Answer, Vec<Hole>), AskError> {
    let mut resp = Vec::new();
    let asked = catch_unwind(AssertUnwindSafe(|| {
        let bytes = query;
        let query = Query::get(&mut Reader::new(bytes))
            .map_err(|malformed| refusal::invalid(format!("malformed query: {malformed}")))?;
        let mut record = Vec::with_capacity(128);
        ask(query, scan, &mut record)?;
        if redis::is(machine) {
            resp = redis::render(&fold.machines.redis, &record).unwrap_or_default();
            return Ok(Default::default());
        }
        crate::store::history::check_place(fold, bytes)?;
        let mut json = String::with_capacity(record.len() * 2 + JSON_BYTES);
        let bodies = (fold, machine);
        let render = Render::new(&bodies);
        render
            .object(reply, &record, &mut json)
            .map_err(|malformed| refusal::invalid(format!("cannot encode the answer: {malformed}")))?;
        Ok((json, render.into_holes(), is_true(reply, &record, "waiting")))
    }));
    // A query changes nothing, so a panic is reported as a bug and the node continues.
    let asked =
        asked.map_err(|_| Fault::Unavailable("answering this query panicked; report this bug".to_owned()))?;
    let (mut json, holes, waiting) = asked.map_err(|refusal| AskError::Refused(fold.spelled(refusal)))?;
    let (index, time) = (fold.index(), fold.time());
    if !redis::is(machine) {
        // The answer may have fields of these names itself.
        let is_free = |(name, _): &(&str, u64)| reply.iter().all(|field| field.name != *name);
        close_with(&mut json, [("index", index.0), ("time", time.0)].into_iter().filter(is_free));
    }
    Ok((
        Answer { json, resp, index, time, waiting, cut: scan.cut(), sought: scan.sought.get().cloned() },
        holes,
    ))
}

/// Whether a boolean field of a record is true.
fn is_true(fields: &[Field], record: &[u8], name: &str) -> bool {
    let mask = Reader::new(record).varint().unwrap_or(0);
    let optional = fields.iter().filter(|field| field.has_bit());
    let bit = optional.clone().position(|field| field.name == name && matches!(field.kind, Kind::Bool));
    bit.is_some_and(|bit| mask.checked_shr(bit as u32).unwrap_or(0) & 1 == 1)
}
