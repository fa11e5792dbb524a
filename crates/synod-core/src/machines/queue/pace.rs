//! Rate limits for calls: at most so many requests and tokens in any span of time, counted with their holds.
//!
//! A call counts with its estimate until it is settled. One that exceeds the limit by itself goes alone.
//! A call without a limit for its answer counts as a usual one, or as the longest of late, while few such calls run:
//! three, and one more for each call that has ended in the span. Further ones begin only if all fit at their longest.

use super::*;
use crate::{record, span};

/// A request reaches its provider some time after its grant, so it counts for this much longer.
const MARGIN_MS: u64 = 1_000;

/// How many calls without a limit count as usual ones, before any call has ended.
const TRUSTED: u64 = 3;

/// For how many spans a long call is remembered.
const REMEMBERED: u64 = 10;

record! {
    /// What a rate limit allows calls in its span, and what it has counted.
    #[derive(Copy, Default)]
    pub(crate) struct Pace {
        /// Requests; 0 for any number.
        requests_max: u64,
        /// Tokens; 0 for any number.
        tokens_max: u64,
        requests: u64,
        tokens: u64,
    }
}

impl Queues {
    pub(super) fn set_pace(&mut self, id: Serial, limit: &Limit<'_>, out: &mut Out) {
        let before = self.tables.paces.get(id).copied();
        let mut pace = before.unwrap_or_default();
        pace.requests_max = limit.requests.unwrap_or(pace.requests_max);
        pace.tokens_max = limit.tokens.unwrap_or(pace.tokens_max);
        if (pace.requests_max, pace.tokens_max) == (0, 0) {
            self.tables.paces.del(id);
            self.tables.paced.del_under(id);
            self.tables.open_ended.del_under(id);
            self.tables.long_calls.del(id);
        } else {
            self.tables.paces.put(id, pace);
        }
        if before.is_some() {
            out.react(Reaction::Paced);
        }
    }

    /// Lets no earlier call count for longer than a new span.
    pub(super) fn shorten_pace(&mut self, id: Serial, per_ms: u64, now: Millis) {
        let latest = now.plus(per_ms).plus(MARGIN_MS.min(per_ms / 2));
        let late = self.tables.paced.under(id).filter(|(_, (ends, _))| *ends > latest);
        for (key, tokens) in late.map(|(key, (_, tokens))| (*key, *tokens)).collect::<Vec<_>>() {
            self.tables.paced.put(key, (latest, tokens));
        }
    }

    pub(crate) fn limits_calls(&self) -> bool {
        !self.tables.paces.is_empty()
    }

    /// The limits for a call: those of these keys, and of the queue and the rate key of its task.
    pub(crate) fn limits_of_call<'q>(
        &'q self,
        task: Option<Serial>,
        keys: impl Iterator<Item = &'q str>,
    ) -> Vec<Serial> {
        let keys = keys.chain(task.and_then(|task| self.rate_key(task))).map(|key| limit::subject(key, true));
        let all = keys.chain(task.map(|task| limit::subject(self.queue_of(task), false)));
        let ids = all.filter_map(|of| self.tables.limit_ids.get(&of).copied());
        ids.filter(|id| self.tables.paces.has(*id))
            .collect::<std::collections::BTreeSet<_>>()
            .into_iter()
            .collect()
    }

    /// When a limit allows a call with so many tokens and perhaps `spare` more; `None` if it does now.
    pub(crate) fn call_opens(&self, id: Serial, (tokens, spare): (u64, u64), now: Millis) -> Option<Millis> {
        let (mut pace, row) = (*self.tables.paces.get(id)?, self.tables.limits.get(id)?);
        let running = self.tables.open_ended.under(id).count() as u64;
        let are_few = running + u64::from(spare > 0) <= TRUSTED + pace.requests - running;
        let longest = self.tables.long_calls.get(id).filter(|(until, _)| now < *until);
        let unused = if are_few { longest.map_or(u64::MAX, |(_, unused)| *unused) } else { 0 };
        let more = |spare: &u64| spare.saturating_sub(unused);
        pace.tokens += self.tables.open_ended.under(id).map(|(_, spare)| more(spare)).sum::<u64>();
        let (tokens, mut opens) = (tokens + more(&spare), row.held_until);
        for (key, (ends, counted)) in self.tables.paced.under(id) {
            let counted = counted + self.tables.open_ended.get(key).map_or(0, more);
            let fits = |sum: u64, max: u64| max == 0 || sum <= max;
            if fits(pace.requests + 1, pace.requests_max) && fits(pace.tokens + tokens, pace.tokens_max) {
                break;
            }
            (pace.requests, pace.tokens, opens) =
                (pace.requests - 1, pace.tokens - counted, opens.max(*ends));
        }
        Some(opens).filter(|opens| *opens > now)
    }

    pub(crate) fn count_call(
        &mut self,
        limits: &[Serial],
        hold: Serial,
        (tokens, spare): (u64, u64),
        now: Millis,
    ) {
        let Tables { paces, paced, open_ended, limits: rows, .. } = &mut self.tables;
        for &id in limits {
            let Some((pace, row)) = paces.edit(id).zip(rows.get(id)) else { continue };
            let over = paced.under(id).take_while(|(_, (ends, _))| *ends <= now);
            for (key, counted) in over.map(|(key, (_, counted))| (*key, *counted)).collect::<Vec<_>>() {
                (pace.requests, pace.tokens) = (pace.requests - 1, pace.tokens - counted);
                paced.del(&key);
                open_ended.del(&key);
            }
            if spare > 0 {
                open_ended.put((id, hold), spare);
            }
            (pace.requests, pace.tokens) = (pace.requests + 1, pace.tokens + tokens);
            paced.put((id, hold), (now.plus(row.per_ms).plus(MARGIN_MS.min(row.per_ms / 2)), tokens));
        }
    }

    /// Replaces the estimate of a call with its tokens.
    pub(crate) fn correct_call(&mut self, limits: &[Serial], hold: Serial, tokens: u64) {
        for &id in limits {
            self.tables.open_ended.del(&(id, hold));
            if let Some((pace, (_, counted))) =
                self.tables.paces.edit(id).zip(self.tables.paced.edit(&(id, hold)))
            {
                pace.tokens = pace.tokens - std::mem::replace(counted, tokens) + tokens;
            }
        }
    }

    /// Notes that a call was longer than usual, and has left only so many tokens of its hold.
    pub(crate) fn note_long_call(&mut self, limits: &[Serial], unused: u64, now: Millis) {
        for &id in limits.iter().filter(|id| self.tables.paces.has(**id)) {
            let is_longest =
                self.tables.long_calls.get(id).is_none_or(|(until, least)| *until <= now || unused <= *least);
            if let Some(row) = self.tables.limits.get(id).filter(|_| is_longest) {
                self.tables.long_calls.put(id, (now.plus(row.per_ms * REMEMBERED), unused));
            }
        }
    }

    /// Gives back the place of a call that was not made.
    pub(crate) fn uncount_call(&mut self, limits: &[Serial], hold: Serial) {
        for &id in limits {
            if let Some((pace, &(_, counted))) =
                self.tables.paces.edit(id).zip(self.tables.paced.get(&(id, hold)))
            {
                (pace.requests, pace.tokens) = (pace.requests - 1, pace.tokens - counted);
                self.tables.paced.del(&(id, hold));
            }
        }
    }

    pub(crate) fn rate_words(&self, id: Serial) -> String {
        let Some((pace, row)) = self.tables.paces.get(id).zip(self.tables.limits.get(id)) else {
            return String::new();
        };
        let limits = [(pace.requests_max, "requests"), (pace.tokens_max, "tokens")];
        let limits: Vec<String> =
            limits.iter().filter(|it| it.0 > 0).map(|(max, of)| format!("{max} {of}")).collect();
        format!(
            "the rate limit of `{}` is reached: {} in {}",
            row.name,
            limits.join(" and "),
            span::exact(row.per_ms)
        )
    }
}
