//! Refusals of locked names, and the query `why`: sentences about holders, waiting agents and what to do.

use super::waiting::{Conflict, LockRequest};
use super::*;
use crate::calendar::dated;
use crate::list::distinct;
use crate::machine::{Cut, Machine as _};
use crate::owner::{cut_short, quoted};
use crate::refusal::held;
use crate::span;

/// Maximum number of locks, and of waiting agents, that `why` describes.
const ROWS_SHOWN: usize = 10;

/// Names of one lock that are listed; the rest are only counted.
const NAMES_SHOWN: usize = 4;

impl Locks {
    /// The refusal of a request that does not wait.
    pub(super) fn refuse_held(&self, conflict: &Conflict, owner: Owner, now: Millis) -> Refusal {
        self.held_refusal(conflict, owner, now, "send `wait_ms` to wait for it")
    }

    fn held_refusal(&self, conflict: &Conflict, owner: Owner, now: Millis, advice: &str) -> Refusal {
        let Conflict { by, requested, conflicting } = conflict;
        let (whose, name) = self.who(*by);
        let what = if requested == conflicting {
            format!("`{conflicting}`")
        } else {
            format!("`{conflicting}`, which overlaps with `{requested}`,")
        };
        let same = match owner.in_session() {
            _ if whose.agent != owner.agent => "",
            _ if self.scope(*by).is_some() => " (your own agent, in another block or task)",
            Some(_) => " (your own agent, outside this session)",
            None => {
                " (your own agent; act under a handle from agent.join, and your own locks do not block you)"
            }
        };
        let text = match by {
            Blocker::Lock(lock) => format!(
                "{what} is locked by `{name}`{same} ({}); {advice}, ask `{name}`, or do other work first",
                self.details(*lock, true, now)
            ),
            Blocker::Wait(_) => {
                format!("{what} is already requested by `{name}`{same}; {advice}, or do other work first")
            }
        };
        let refusal = held(text).held_by(name);
        let end = if let Blocker::Lock(lock) = by { self.tables.timers.get(*lock) } else { None };
        match end {
            Some(at) => refusal.retry_after(at.since(now)),
            None => refusal,
        }
    }

    /// Since when a lock is held, until when, and perhaps what for.
    fn details(&self, lock: Serial, with_note: bool, now: Millis) -> String {
        let Some(hold) = self.tables.holds.get(lock) else { return String::new() };
        let end = match (self.bound_to(lock), self.tables.timers.get(lock)) {
            (Some(task), _) => format!("until task {task} has ended"),
            (None, Some(at)) => format!("until {} unless renewed", dated(at, now)),
            (None, None) => "until its session ends".to_owned(),
        };
        let note = hold
            .note
            .as_deref()
            .filter(|_| with_note)
            .map_or(String::new(), |note| format!(", note: {}", quoted(note)));
        format!("since {}, {end}{note}", dated(hold.since, now))
    }

    /// Refuses a request whose wait has timed out.
    pub(super) fn time_out(&self, ticket: Index, out: &mut Out) {
        let Some(waiter) = self.tables.waiters.get(Serial(ticket.0)) else { return };
        let now = waiter.until;
        let waited = span::exact(now.since(waiter.since));
        let refusal = match self.conflict(&self.request(ticket, waiter), now) {
            Some(conflict) => self.held_refusal(&conflict, waiter.owner, now, "wait longer with `wait_ms`"),
            None => {
                held(format!("{} did not become free in time; try again", self.list_names(&waiter.names)))
            }
        };
        out.refuse(ticket, refusal.within(&format!("timed out after {waited}")));
    }

    /// Refuses a request whose wait ended before its timeout, with the reason.
    pub(super) fn cancel_wait(&self, ticket: Index, cut: Cut, at: Millis, out: &mut Out) {
        let Some(waiter) = self.tables.waiters.get(Serial(ticket.0)) else { return };
        let (what, advice) = cut_short(cut);
        let (waited, names) = (span::exact(at.since(waiter.since)), self.list_names(&waiter.names));
        out.refuse(
            ticket,
            held(format!("{names} was not locked: after a wait of {waited}, {what}; {advice}")),
        );
    }

    pub(super) fn why(&self, view: &View<'_>, &Why { name }: &Why<'_>) -> Result<Because, Refusal> {
        let text = super::names::normalize(view.settings.rules(), name)?;
        let now = view.moment.time;
        let near = self.overlapping(&text);
        let no_one = Owner::first(Serial(0));
        let (mode, before) = (Mode::Exclusive, Index(u64::MAX));
        let request = LockRequest { owner: no_one, mode, names: vec![&text], inside: &[], before };
        let locks = near.iter().flat_map(|name| self.conflicting_locks(*name, &request, false, now));
        let locks: Vec<Serial> = distinct(locks.collect());
        let waits = near.iter().flat_map(|name| {
            request.mode.against().iter().flat_map(|mode| self.waiters_for(*name, *mode, request.before))
        });
        let waits: Vec<Index> = distinct(waits.collect());
        let mut because = Vec::new();
        if locks.is_empty() && waits.is_empty() {
            because.push(format!(
                "`{text}` is free and no agent waits for it; `synod lock acquire {text}` locks it"
            ));
        }
        because.extend(locks.iter().take(ROWS_SHOWN).map(|lock| self.describe_lock(view, *lock)));
        if locks.len() > ROWS_SHOWN {
            because.push(format!(
                "{} more locks overlap with it; `synod lock list {text}` lists all",
                locks.len() - ROWS_SHOWN
            ));
        }
        because.extend(waits.iter().take(ROWS_SHOWN).map(|ticket| self.describe_wait(view, *ticket)));
        if waits.len() > ROWS_SHOWN {
            because.push(format!(
                "{} more agents wait for it; `synod lock waits` lists all",
                waits.len() - ROWS_SHOWN
            ));
        }
        let shared =
            |lock: &Serial| self.tables.holds.get(*lock).is_some_and(|hold| hold.mode == Mode::Shared);
        let state = match locks.as_slice() {
            [] => State::Free,
            all if all.iter().all(shared) => State::Shared,
            _ => State::Held,
        };
        let ends = locks.iter().filter_map(|lock| self.tables.timers.get(*lock));
        let next = ends.min().unwrap_or_default();
        let because = because.into_iter().map(Into::into).collect();
        Ok(Because { state, because, next })
    }

    fn describe_lock(&self, view: &View<'_>, lock: Serial) -> String {
        let Some(hold) = self.tables.holds.get(lock) else { return String::new() };
        let shares = if hold.mode == Mode::Shared { "shares" } else { "holds" };
        let details =
            self.details(lock, view.rights.reaches(Self::NAME, self.covers(lock)), view.moment.time);
        format!(
            "`{}` {shares} {} as lock {lock} ({details})",
            hold.agent,
            self.list_visible(view, &hold.names)
        )
    }

    fn describe_wait(&self, view: &View<'_>, ticket: Index) -> String {
        let Some(waiter) = self.tables.waiters.get(Serial(ticket.0)) else { return String::new() };
        let (_, behind) = self.who(waiter.behind);
        format!(
            "`{}` waits for {} behind `{behind}` (since {}, until {})",
            waiter.agent,
            self.list_visible(view, &waiter.names),
            view.clock(waiter.since),
            view.clock(waiter.until)
        )
    }

    /// Names as a list in a sentence.
    pub(super) fn list_names(&self, names: &[Serial]) -> String {
        let mut shown: Vec<String> =
            self.texts(names).take(NAMES_SHOWN).map(|text| format!("`{text}`")).collect();
        if names.len() > NAMES_SHOWN {
            shown.push(format!("{} more", names.len() - NAMES_SHOWN));
        }
        shown.join(", ")
    }

    /// The same for a caller that may be limited to prefixes.
    fn list_visible(&self, view: &View<'_>, names: &[Serial]) -> String {
        let is_visible = |name: &Serial| view.rights.reaches(Self::NAME, common([self.text(*name)]));
        let visible: Vec<Serial> = names.iter().copied().filter(is_visible).collect();
        match visible.len() {
            all if all == names.len() => self.list_names(names),
            0 => "names beyond your prefixes".to_owned(),
            _ => format!("{} and names beyond your prefixes", self.list_names(&visible)),
        }
    }
}
