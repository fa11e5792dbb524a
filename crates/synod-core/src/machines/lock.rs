//! Locks on names: exclusive or shared, with fences and a fair queue.
//!
//! ```text
//!              no conflict                                    release · break
//!   acquire ───────────────────────────────▶ held ─────────────────────────▶ free
//!      │                                     ▲  │                               │
//!      │ conflict, `wait_ms`                 │  └── expired · session ended ────┤
//!      ├────────────────▶ waiting ───────────┘                                  │
//!      │                   │   ▲ its last conflict is gone                      │
//!      │                   │   └────────────────────────────────────────────────┘
//!      ▼                   ▼ timeout · withdrawn
//!   refused: held · deadlock
//! ```
//!
//! A lock covers 1 to 64 names under one fence; all are granted or none.
//! Names are paths or patterns (`names`).
//! Two locks conflict if their names overlap, unless both are shared.
//!
//! The queue is fair: an `acquire` is granted only if it conflicts with no lock and with no earlier waiting request.
//! Each waiting request watches one blocker, the nearest earlier one, and is checked again only when that blocker is gone (`waiting`).
//! A request that would deadlock is refused at once; the refusal describes the cycle (`deadlock`).
//!
//! An owner is an agent in a session.
//! Locks of one owner never conflict with each other.
//! A name that an owner's lock already covers is granted without waiting: the holder of a folder can lock a file in it even if other agents wait for the folder.
//! Without a session, two requests of one agent may come from two processes, so the agent's own locks conflict like any other's.
//! A lock can also belong to a block of code or to a task (`scope`).
//!
//! Invariants:
//! - No two current locks conflict, unless one re-entered the other.
//! - Each waiting request watches an existing blocker that came before it.
//! - Each name in the index is locked or waited for.
//! - Each lock that is not bound to a session has a timer.
//! - An expired lock counts as gone, even if `wake` has not removed it yet.
//!
//! Locks do not protect files by themselves: agents must ask for them.
//! A hook in the editor can enforce them, and the fence lets other systems reject late writes.
//!
//! Modules: `vocabulary`, `names`, `rows`, `index` (which names overlap), `acquire`, `scope`, `waiting`, `deadlock`, `hold` (commands of a holder), `ask`, `why`.

mod acquire;
mod ask;
mod deadlock;
mod hold;
mod index;
mod rows;
mod scope;
mod vocabulary;
mod waiting;
mod why;

pub use names::{common, covers, overlap, reaches};
use synod_values::pattern as names;
pub use vocabulary::*;

use crate::effort::EFFORT_MAX;
use crate::entry::Guard;
use crate::ids::{Index, Millis, Serial, Timestamp};
use crate::machine::{Context, Hooks, Out, Unpark, Verdict, View};
use crate::machines::passed;
use crate::pauses::Gap;
use crate::reaction::Reaction;
use crate::refusal::Refusal;
use crate::settings::Settings;
use crate::tables::{Cell, Map, Ordered, Table, Timers};
use crate::{machine, tables};
use rows::{Blocker, HeldAt, Hold, Mode, NameRow, Owner, Recheck, Waiter, WantedAt};

tables! {
    /// State of locks.
    pub(crate) struct Tables {
        /// Locks by number.
        holds: Table<Hold>,
        /// When each lock that is not bound to a session expires.
        timers: Timers,
        /// (owner, lock): the locks of each owner.
        hold_of: Ordered<(Owner, Serial)>,
        /// Waiting requests by ticket.
        waiters: Table<Waiter>,
        /// (owner, ticket): the waiting requests of each owner.
        wait_of: Ordered<(Owner, Index)>,
        /// Names that are locked or waited for, by number.
        names: Table<NameRow>,
        /// The last number given to a name.
        name_numbers: Cell<u64>,
        /// Literal prefix to its number: that of the first name with this prefix.
        prefixes: Map<Box<str>, Serial>,
        /// (prefix, name): the names with each prefix.
        of_prefix: Ordered<(Serial, Serial)>,
        /// The locks on each name.
        held: Ordered<HeldAt>,
        /// The waiting requests for each name.
        wanted: Ordered<WantedAt>,
        /// (blocker, ticket): the waiting requests to check again when a blocker is gone.
        watchers: Ordered<(Blocker, Index)>,
        /// Waiting requests to check again at the end of the current request.
        rechecks: Ordered<(Index, Recheck)>,
    } later {
        /// (task, lock): the locks of each task or job.
        of_task: Ordered<(Serial, Serial)>,
    } later {
        /// (task, lock): the locks that end with each task.
        until_task: Ordered<(Serial, Serial)>,
    }
}

machine!(Locks = 5 "lock");

impl Hooks for Locks {
    fn settle(&mut self, moment: Timestamp, settings: &Settings, out: &mut Out) {
        self.grant_waiting(moment.time, settings.rules(), out);
    }

    fn wake(&mut self, moment: Timestamp, _: &Settings, budget: &mut u64, out: &mut Out) {
        while let Some(lock) = passed(&self.tables.timers, moment.time, *budget) {
            *budget -= 1;
            self.expire(lock, End::Ttl, out);
        }
    }

    fn due(&self) -> Option<Millis> {
        self.tables.timers.due()
    }

    fn unpark(&mut self, ticket: Index, why: Unpark, out: &mut Out) {
        match why {
            Unpark::TimedOut => self.time_out(ticket, out),
            Unpark::CutShort(cut, at) => self.cancel_wait(ticket, cut, at, out),
            Unpark::Withdrawn => {}
        }
        self.stop_waiting(ticket);
    }

    fn give_back(&mut self, agent: Serial, ticket: Index, _: Timestamp, out: &mut Out) {
        let granted = |lock: &Serial| self.tables.holds.get(*lock).is_some_and(|hold| hold.ticket == ticket);
        let locks: Vec<Serial> = self.locks_of_agent(agent).filter(granted).collect();
        locks.into_iter().for_each(|lock| self.release_lock(lock, out));
    }

    fn react(&mut self, reaction: &Reaction, _: Timestamp, _: &Settings, out: &mut Out) {
        match *reaction {
            Reaction::SessionEnded { agent, session, .. } => {
                let bound = |lock: &Serial| self.tables.holds.get(*lock).is_some_and(|hold| hold.bound);
                let locks: Vec<Serial> =
                    self.locks_of(Owner::new(agent, Some(session))).filter(bound).collect();
                locks.into_iter().for_each(|lock| self.expire(lock, End::Session, out));
            }
            Reaction::TaskEnded { task } => {
                let locks: Vec<Serial> = self.tables.until_task.under(task).map(|(_, lock)| lock).collect();
                locks.into_iter().for_each(|lock| self.release_lock(lock, out));
            }
            Reaction::Recalled { agent } => {
                let locks: Vec<Serial> = self.locks_of_agent(agent).collect();
                locks.into_iter().for_each(|lock| self.release_lock(lock, out));
            }
            _ => {}
        }
    }

    // Locks that had expired before the pause stay expired.
    fn revive(&mut self, gap: &Gap, settings: &Settings) {
        let Tables { timers, holds, .. } = &mut self.tables;
        let ttl = |lock| holds.get(lock).map_or(0, |hold| hold.ttl_ms);
        timers.outlast(&Gap { away: 0, ..*gap }, settings.grace_ms, ttl);
    }

    fn effort(&self, command: &Command<'_>, settings: &Settings) -> u64 {
        let texts = match command {
            Command::Acquire(acquire) => &acquire.names[..],
            Command::Check(check) => std::slice::from_ref(&check.name),
            _ => return 0,
        };
        // One plain name is the common case, and is found by one look-up.
        if matches!(texts, [text] if names::literal(text)) {
            return 0;
        }
        let texts = texts.iter().filter_map(|text| names::normalize(settings.rules(), text).ok());
        let mut effort = 0;
        for text in texts {
            effort += if effort > EFFORT_MAX { 0 } else { self.effort_of(&text) };
        }
        effort
    }

    fn guard(&self, cx: &Context<'_>, guard: &Guard<'_>) -> Result<(), Refusal> {
        self.covering(cx, guard.name, guard.fence).map(drop)
    }

    #[cfg(debug_assertions)]
    fn check(&self) {
        self.check_holds();
        self.check_waiting();
        self.check_index();
    }
}

impl Locks {
    /// The common prefix of a lock's names; empty if the lock does not exist.
    fn covers(&self, lock: Serial) -> &str {
        self.common_name([lock])
    }

    /// The common prefix of the names of these locks; empty if none of them exists.
    fn common_name(&self, locks: impl IntoIterator<Item = Serial>) -> &str {
        let holds = locks.into_iter().filter_map(|lock| self.tables.holds.get(lock));
        let mut names = holds.flat_map(|hold| self.texts(&hold.names)).peekable();
        if names.peek().is_none() { "" } else { common(names) }
    }

    fn locks_of(&self, owner: Owner) -> impl Iterator<Item = Serial> + '_ {
        self.tables.hold_of.under(owner).map(|(_, lock)| lock)
    }

    /// The locks of an agent in all its sessions.
    fn locks_of_agent(&self, agent: Serial) -> impl Iterator<Item = Serial> + '_ {
        self.tables.hold_of.under(agent).map(|(_, lock)| lock)
    }

    fn is_expired(&self, lock: Serial, now: Millis) -> bool {
        self.tables.timers.get(lock).is_some_and(|at| at <= now)
    }

    fn check_holds(&self) {
        let tables = &self.tables;
        let mut places = 0;
        for (lock, hold) in tables.holds.iter() {
            assert_eq!(
                hold.bound,
                tables.timers.get(lock).is_none(),
                "each lock has a timer unless it is bound to a session"
            );
            assert!(tables.hold_of.has((hold.owner, lock)), "a lock is listed under its owner");
            for name in &hold.names {
                assert!(tables.held.has(HeldAt::new(*name, hold.mode, hold.owner, lock)));
            }
            places += hold.names.len();
        }
        assert_eq!(places, tables.held.len(), "only existing locks cover names");
        assert_eq!(tables.holds.len(), tables.hold_of.len(), "only existing locks have an owner");
        let of_tasks =
            tables.holds.iter().filter_map(|(lock, hold)| Some((hold.scope.as_ref()?.task?.0, lock)));
        assert_eq!(crate::list::distinct(of_tasks.collect()), tables.of_task.iter().collect::<Vec<_>>());
        let bound = tables.holds.iter().filter_map(|(lock, _)| Some((self.bound_to(lock)?, lock)));
        assert_eq!(crate::list::distinct(bound.collect()), tables.until_task.iter().collect::<Vec<_>>());
        assert!(tables.timers.len() <= tables.holds.len(), "only existing locks have a timer");
    }

    fn check_waiting(&self) {
        let tables = &self.tables;
        assert!(tables.rechecks.is_empty(), "no check is pending");
        let mut places = 0;
        for (ticket, waiter) in tables.waiters.iter() {
            let ticket = Index(ticket.0);
            assert!(tables.wait_of.has((waiter.owner, ticket)), "a wait is listed under its owner");
            assert!(tables.watchers.has((waiter.behind, ticket)), "each waiting request watches its blocker");
            match waiter.behind {
                Blocker::Lock(lock) => {
                    assert!(tables.holds.has(lock), "#{ticket} watches an existing lock")
                }
                Blocker::Wait(ahead) => {
                    assert!(ahead < ticket, "#{ticket} watches an earlier request");
                    assert!(tables.waiters.has(Serial(ahead.0)), "#{ticket} watches a waiting request");
                }
            }
            for name in &waiter.names {
                assert!(tables.wanted.has(WantedAt::new(*name, waiter.mode, ticket)));
            }
            places += waiter.names.len();
        }
        assert_eq!(places, tables.wanted.len(), "only waiting requests want names");
        assert_eq!(tables.waiters.len(), tables.wait_of.len(), "only waiting requests are listed");
        assert_eq!(tables.waiters.len(), tables.watchers.len(), "each waiting request watches one blocker");
    }

    fn check_index(&self) {
        let tables = &self.tables;
        assert_eq!(tables.names.len(), tables.of_prefix.len(), "each name has one prefix");
        for (name, row) in tables.names.iter() {
            assert!(self.in_use(name), "`{}` is locked or waited for", row.text);
            let prefix = tables.prefixes.get(names::prefix(&row.text)).expect("a name's prefix is known");
            assert!(tables.of_prefix.has((*prefix, name)), "`{}` is listed under its prefix", row.text);
        }
        for (text, prefix) in tables.prefixes.iter() {
            assert!(self.names_under(*prefix).next().is_some(), "the prefix `{text}` belongs to a name");
        }
    }
}
