//! Rate limits: at most so many claims in any span of time, for a queue or for a key of tasks.
//!
//! ```text
//!   open ── its claims are used up · a holder throttles it ──▶ closed ── its timer ──▶ open
//! ```
//!
//! A limit keeps the times of its newest claims, so it is exact, and allows no double burst at the edge of a window.
//!
//! A closed queue grants nothing, like a paused one.
//! The ready tasks of a key stand in *lanes*, one for each queue and capability. Only the first of each lane is in the ready set, and only while the key is open.
//! So a claim never steps over tasks that it may not take, and opening or closing costs the same for any number of tasks.

use super::rows::{LimitRow, TaskRow, of_rank};
use super::*;
use crate::calendar::dated;
use crate::machines::{Pager, check_name};
use crate::refusal;
use crate::span;

/// The span of a limit that names none.
const MINUTE: u64 = 60_000;

/// The name of a queue or a key, and whether it is a key.
type Subject = (Box<str>, u32);

pub(super) fn subject(name: &str, is_key: bool) -> Subject {
    (name.into(), is_key.into())
}

impl Queues {
    pub(super) fn limit(&mut self, cx: &Context<'_>, limit: &Limit<'_>, out: &mut Out) -> Verdict {
        let is_for_calls = limit.requests.or(limit.tokens).is_some();
        if limit.claims.is_none() && limit.hold_ms.is_none() && !is_for_calls {
            return Err(refusal::invalid("nothing to set; give `claims`, or `hold_ms`"));
        }
        let of = subject(limit.name, limit.key);
        if is_for_calls && !limit.key && self.tables.names.get(limit.name).is_none() {
            return Err(refusal::invalid(format!(
                "there is no queue `{}`; for a provider or a model, also send `key`",
                limit.name
            )));
        }
        if !limit.key {
            self.queue(cx.settings, limit.name)?;
        }
        if self.tables.limit_ids.get(&of).is_none() {
            check_name("key", limit.name)?;
            if self.tables.limit_ids.len() as u64 >= cx.settings.queues_max {
                return Err(refusal::exhausted(format!(
                    "there are {} rate limits, the maximum; remove one with `claims` 0, or raise `queues_max`",
                    cx.settings.queues_max
                )));
            }
        }
        let id = self.limit_id(of);
        self.set_pace(id, limit, out);
        if let Some(per_ms) = limit.per_ms {
            self.shorten_pace(id, per_ms, cx.now());
        }
        let row = self.tables.limits.edit(id).expect("a limit has a row");
        if let Some(claims) = limit.claims {
            (row.claims, row.per_ms) = (claims, limit.per_ms.unwrap_or(MINUTE));
        }
        row.per_ms = limit.per_ms.filter(|_| is_for_calls).unwrap_or(row.per_ms);
        if let Some(hold_ms) = limit.hold_ms {
            (row.held_until, row.reason) = (cx.now().plus(hold_ms), None);
        }
        let (claims, per_ms) = (row.claims, row.per_ms);
        let until = self.review(id, cx.now());
        out.event(&LimitSet { name: limit.name, key: limit.key, claims, per_ms, until });
        out.reply(&Limited { until })
    }

    pub(super) fn throttle(&mut self, cx: &Context<'_>, throttle: &Throttle<'_>, out: &mut Out) -> Verdict {
        let task = throttle.task;
        self.held_lease(cx, task, throttle.fence, "throttle")?;
        // The key of a caller stands for no provider.
        let key =
            self.rate_key(task).filter(|_| self.tables.calls.get(task).is_none_or(|call| !call.is_outside));
        let key = key.filter(|key| {
            self.charged(task).is_none_or(|caller| **key != *outsider::lane_of_children(caller))
        });
        let (name, is_key) = key.map_or((self.queue_of(task), false), |key| (key, true));
        let of = subject(name, is_key);
        let (id, until) = (self.limit_id(of.clone()), cx.now().plus(throttle.for_ms));
        let reason = throttle.reason.map(|reason| self.say(cx, task, reason));
        if let Some(row) = self.tables.limits.edit(id).filter(|row| row.held_until < until) {
            (row.held_until, row.reason) = (until, reason);
        }
        let until = self.review(id, cx.now());
        out.event(&TaskThrottled { task, name: &of.0, key: is_key, until });
        match cx.settings.rules().replays_by_rules() {
            true => drop(self.reopen(task, "", &[])),
            false => self.reopen_throttled_v34(throttle),
        }
        self.put_back(task, cx.now(), out);
        out.reply(&Limited { until })
    }

    pub(super) fn limits(&self, view: &View<'_>, list: &ListLimits<'_>) -> Result<LimitsShown, Refusal> {
        let prefix = list.prefix.unwrap_or_default();
        let rows = self.tables.limits.iter_from(crate::machines::behind(list.after));
        let page = Pager::new(list.limit).scanning(view.scan).show(rows, |(id, row)| {
            let fits = row.name.starts_with(prefix) && view.rights.reaches("queue", &row.name);
            fits.then(|| LimitShown {
                name: row.name.clone(),
                key: row.is_key,
                claims: row.claims,
                per_ms: row.per_ms,
                until: self.tables.reopen.get(id),
                reason: row.reason.clone().filter(|_| row.held_until > view.moment.time),
                requests: self.tables.paces.get(id).map(|pace| pace.requests_max).filter(|max| *max > 0),
                tokens: self.tables.paces.get(id).map(|pace| pace.tokens_max).filter(|max| *max > 0),
            })
        });
        Ok(LimitsShown { next: page.next(|(id, _)| id), limits: page.rows })
    }

    /// The number of a limit; creates one that limits nothing.
    fn limit_id(&mut self, of: Subject) -> Serial {
        if let Some(id) = self.tables.limit_ids.get(&of) {
            return *id;
        }
        let id = Serial(self.tables.limit_count.get() + 1);
        self.tables.limit_count.set(id.0);
        let row = LimitRow { name: of.0.clone(), is_key: of.1 == 1, per_ms: MINUTE, ..LimitRow::default() };
        self.tables.limits.put(id, row);
        self.tables.limit_ids.put(of, id);
        id
    }

    /// Counts the claim of a task against the limits of its queue and its key.
    pub(super) fn count_claim(&mut self, task: Serial, fence: Fence, now: Millis) {
        let subjects =
            [Some(subject(self.queue_of(task), false)), self.rate_key(task).map(|key| subject(key, true))];
        for of in subjects.into_iter().flatten() {
            let Some(&id) = self.tables.limit_ids.get(&of) else { continue };
            if let Some(row) = self.tables.limits.edit(id) {
                row.counted += 1;
            }
            self.tables.claims.put((id, now, Serial(fence.0)));
            self.review(id, now);
        }
    }

    /// Opens or closes a limit, and returns when it opens again. One that limits nothing any more is deleted.
    pub(super) fn review(&mut self, id: Serial, now: Millis) -> Option<Millis> {
        let row = self.tables.limits.edit(id)?;
        while row.counted > row.claims {
            self.tables.claims.del(self.tables.claims.first_under(id)?);
            row.counted -= 1;
        }
        let oldest = self.tables.claims.first_under(id).filter(|_| row.counted == row.claims);
        let until = oldest.map_or(Millis(0), |(_, at, _)| at.plus(row.per_ms)).max(row.held_until);
        let (until, is_empty) = (Some(until).filter(|until| *until > now), row.claims == 0);
        let (name, is_key) = (row.name.clone(), row.is_key);
        let was_closed = self.tables.reopen.get(id).is_some();
        self.tables.reopen.set_or_del(id, until);
        if was_closed != until.is_some() {
            match is_key {
                true => self.gate_key(&name, until.is_some()),
                false => self.gate_queue(&name, until.is_some()),
            }
        }
        if is_empty && until.is_none() && !self.tables.paces.has(id) {
            self.tables.limits.del(id);
            self.tables.limit_ids.del(&(name, is_key.into()));
        }
        until
    }

    fn gate_queue(&mut self, name: &str, is_closed: bool) {
        let Some(&queue) = self.tables.names.get(name) else { return };
        if let Some(row) = self.tables.queues.edit(Serial(queue.into())) {
            row.is_limited = is_closed;
        }
        if !is_closed {
            self.touch_all(queue);
        }
    }

    fn gate_key(&mut self, key: &str, is_closed: bool) {
        let mut from = Place::first(0, 0);
        while let Some(head) = self.first_of_key(key, from) {
            match is_closed {
                true => drop(self.tables.ready.del(head)),
                false => self.offer_place(head),
            }
            from = Place::last(head.queue(), head.capability());
        }
    }

    pub(super) fn rate_key(&self, task: Serial) -> Option<&str> {
        self.tables.extras.get(task)?.rate_key.as_deref()
    }

    /// The first ready task of a key at or after a place.
    fn first_of_key(&self, key: &str, from: Place) -> Option<Place> {
        let ((own, place), ()) = self.tables.lanes.range((Box::from(key), from)..).next()?;
        (**own == *key).then_some(*place)
    }

    /// The first task of the lane that a place is in, if the key is open.
    pub(super) fn head(&self, key: &str, of: Place) -> Option<Place> {
        let (queue, capability) = (of.queue(), of.capability());
        let head = self.first_of_key(key, Place::first(queue, capability))?;
        (head <= Place::last(queue, capability) && self.closed(key, true).is_none()).then_some(head)
    }

    /// Lets claims take a task.
    fn offer_place(&mut self, place: Place) {
        self.tables.ready.put(place);
        self.touch(place.queue(), place.capability());
    }

    /// Lists a task that has become ready.
    pub(super) fn line_up(&mut self, place: Place) {
        let Some(key) = self.rate_key(of_rank(place.number())).map(Box::<str>::from) else {
            return self.offer_place(place);
        };
        let before = self.head(&key, place);
        self.tables.lanes.put((key.clone(), place), ());
        if self.head(&key, place) == Some(place) {
            before.map(|before| self.tables.ready.del(before));
            self.offer_place(place);
        }
    }

    /// Removes a task that is no longer ready.
    pub(super) fn drop_out(&mut self, place: Place) {
        self.tables.ready.del(place);
        if self.tables.lanes.is_empty() {
            return;
        }
        let Some(key) = self.rate_key(of_rank(place.number())).map(Box::<str>::from) else { return };
        self.tables.lanes.del(&(key.clone(), place));
        if let Some(head) = self.head(&key, place) {
            self.offer_place(head);
        }
    }

    /// The limit of a queue or key, and when it opens, if it is closed.
    fn closed(&self, name: &str, is_key: bool) -> Option<(&LimitRow, Millis)> {
        let id = *self.tables.limit_ids.get(&subject(name, is_key))?;
        self.tables.limits.get(id).zip(self.tables.reopen.get(id))
    }

    /// Names the limits that hold a ready task back, and returns when the last of them opens.
    pub(super) fn why_limited(
        &self,
        task: Serial,
        row: &TaskRow,
        now: Millis,
        say: &mut impl FnMut(String),
    ) -> Option<Millis> {
        let of_key = self.rate_key(task).and_then(|key| self.closed(key, true));
        let closed = self.closed(self.queue_name(row.queue), false).into_iter().chain(of_key);
        closed.inspect(|(limit, until)| say(limit.sentence(*until, now))).map(|(_, until)| until).max()
    }

    /// Names the closed limits of a queue, and of the keys of its ready tasks; at most `most`.
    pub(crate) fn closed_limits(&self, queue: &str, most: usize, now: Millis) -> Vec<String> {
        let Some(&number) = self.tables.names.get(queue) else { return Vec::new() };
        let applies = |row: &LimitRow| match row.is_key {
            true => {
                self.first_of_key(&row.name, Place::first(number, 0)).is_some_and(|it| it.queue() == number)
            }
            false => *row.name == *queue,
        };
        let closed = self.tables.reopen.before(Millis(u64::MAX));
        let closed = closed.filter_map(|(until, id)| Some((self.tables.limits.get(id)?, until)));
        closed
            .filter(|(row, _)| applies(row))
            .take(most)
            .map(|(row, until)| row.sentence(until, now))
            .collect()
    }
}

impl LimitRow {
    fn sentence(&self, until: Millis, now: Millis) -> String {
        let of = format!("the {} `{}`", if self.is_key { "key" } else { "queue" }, self.name);
        match &self.reason {
            _ if self.held_until < until => format!(
                "the rate limit of {of} is reached: {} in {}; the next claim is at {}",
                self.claims,
                span::exact(self.per_ms),
                dated(until, now)
            ),
            Some(reason) => format!("{of} is held back until {}: {reason}", dated(until, now)),
            None => format!("{of} is held back until {}", dated(until, now)),
        }
    }
}
