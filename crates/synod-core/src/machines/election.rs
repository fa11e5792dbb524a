//! `election`: elects one leader at a time, under a term that works as a fencing token.
//!
//! ```text
//!              no leader                                resign · transfer · depose
//!   campaign ─────────────────────────▶ leads, term 871 ─────────────────────────────▶ ended
//!      │                                  ▲   │                                          │
//!      │ another leads, `wait_ms`         │   └── timeout, end of its session ───────────┤
//!      ├───────────────▶ waits ───────────┘                                              │
//!      │                  │   ▲ the first candidate, or the leader's choice: term 902    │
//!      │                  │   └──────────────────────────────────────────────────────────┘
//!      ▼                  ▼ deadline, withdrawn
//!   refused: held
//! ```
//!
//! An election is a name with a leader or with candidates. The first candidate creates it, and it is deleted when the last one leaves.
//! The first agent that campaigns leads. Later ones wait in order of arrival, and the next one leads in the same log entry that ends the previous term.
//!
//! A term is a fence: a number higher than that of every earlier term, in this election and in all others.
//! A leader that was paused does not know that its term has ended, and it cannot be notified in time.
//! So requests that only the leader may make carry `if_term`: such a request is refused as `stale` unless its caller leads under that term at that log index.
//!
//! A leader is an agent in a session.
//! A session that campaigns again for an election it leads gets its existing term. Without a session, two requests may come from different processes, so the agent waits behind itself as behind any other.
//!
//! Invariants: an election has at most one leader; candidates wait only behind a leader; terms rise; every term that is not tied to a session has a timer.
//! A term whose time has passed counts as ended even before `wake` has processed it.
//!
//! Not part of this module: votes (use a ballot), and stopping the work of a former leader. Its requests are refused with `stale` only if they have `if_term`.
//!
//! Modules, in the order of a term: `vocabulary`, `rows`, `campaign`, `lead` (commands of a leader, and the ways a term ends), `ask`, `why`.

mod ask;
mod campaign;
mod lead;
mod rows;
mod vocabulary;
mod why;

pub use vocabulary::*;

use crate::entry::Guard;
use crate::ids::{Fence, Index, Millis, Serial, Timestamp};
use crate::machine::{Context, Hooks, Out, Unpark, Verdict, View};
use crate::machines::passed;
use crate::pauses::Gap;
use crate::reaction::Reaction;
use crate::refusal::Refusal;
use crate::settings::Settings;
use crate::tables::{Map, Ordered, Table, Timers};
use crate::{machine, tables};
use rows::{Candidate, Election, Lead, Owner};

tables! {
    /// The state of all elections.
    pub(crate) struct Tables {
        /// Election numbers by name.
        names: Map<Box<str>, Serial>,
        /// Elections by number.
        elections: Table<Election>,
        /// Leader of each election.
        leads: Table<Lead>,
        /// When each term ends that is not tied to a session.
        timers: Timers,
        /// (owner, election): the elections that each owner leads.
        led_by: Ordered<(Owner, Serial)>,
        /// Waiting candidates, by ticket.
        candidates: Table<Candidate>,
        /// (election, ticket): the candidates of each election.
        queue: Ordered<(Serial, Index)>,
        /// (owner, ticket): the candidates of each owner.
        candidates_of: Ordered<(Owner, Index)>,
        /// Elections whose term has ended: they get a new leader when the request ends.
        vacant: Ordered<Serial>,
    }
}

machine!(Elections = 9 "election");

impl Hooks for Elections {
    fn settle(&mut self, moment: Timestamp, _: &Settings, out: &mut Out) {
        while let Some(election_id) = self.tables.vacant.first(Serial(0), Serial(u64::MAX)) {
            self.tables.vacant.del(election_id);
            self.elect_next(election_id, moment.time, out);
        }
    }

    fn wake(&mut self, moment: Timestamp, _: &Settings, budget: &mut u64, out: &mut Out) {
        while let Some(election_id) = passed(&self.tables.timers, moment.time, *budget) {
            *budget -= 1;
            self.expire(election_id, End::Ttl, out);
        }
    }

    fn due(&self) -> Option<Millis> {
        self.tables.timers.due()
    }

    fn unpark(&mut self, ticket: Index, why: Unpark, out: &mut Out) {
        match why {
            Unpark::TimedOut => self.answer_timeout(ticket, out),
            Unpark::CutShort(cut, at) => self.answer_cut_short(ticket, cut, at, out),
            Unpark::Withdrawn => {}
        }
        self.stop_waiting(ticket);
    }

    fn give_back(&mut self, agent: Serial, ticket: Index, _: Timestamp, out: &mut Out) {
        let led = self.tables.led_by.under(agent);
        let granted = |election_id: &Serial| {
            self.tables.leads.get(*election_id).is_some_and(|lead| lead.ticket == ticket)
        };
        let elections: Vec<Serial> = led.map(|(_, election_id)| election_id).filter(granted).collect();
        elections.into_iter().for_each(|election_id| self.resign_from(election_id, out));
    }

    fn react(&mut self, reaction: &Reaction, _: Timestamp, _: &Settings, out: &mut Out) {
        let (first, last, all) = match *reaction {
            Reaction::SessionEnded { agent, session, .. } => {
                let owner = Owner::new(agent, Some(session));
                (owner, owner, false)
            }
            Reaction::Recalled { agent } => (Owner::first(agent), Owner::last(agent), true),
            _ => return,
        };
        let led = self.tables.led_by.range((first, Serial(0))..=(last, Serial(u64::MAX)));
        let ends =
            |election_id: &Serial| all || self.tables.leads.get(*election_id).is_some_and(|lead| lead.bound);
        let elections: Vec<Serial> = led.map(|(_, election_id)| election_id).filter(ends).collect();
        elections.into_iter().for_each(|election_id| self.expire(election_id, End::Session, out));
    }

    // A term that had expired before the pause stays expired, even if it was not processed yet.
    fn revive(&mut self, gap: &Gap, settings: &Settings) {
        let Tables { timers, leads, .. } = &mut self.tables;
        let ttl = |election_id| leads.get(election_id).map_or(0, |lead| lead.ttl_ms);
        timers.outlast(&Gap { away: 0, ..*gap }, settings.grace_ms, ttl);
    }

    fn guard(&self, cx: &Context<'_>, guard: &Guard<'_>) -> Result<(), Refusal> {
        self.held_term(cx, guard.name, guard.fence).map(drop)
    }

    #[cfg(debug_assertions)]
    fn check(&self) {
        let tables = &self.tables;
        assert!(tables.vacant.is_empty(), "elections whose term ended have a new leader or are deleted");
        assert_eq!(tables.names.len(), tables.elections.len(), "each election has one name");
        assert_eq!(tables.leads.len(), tables.elections.len(), "each election has a leader");
        assert_eq!(tables.leads.len(), tables.led_by.len(), "each leader is listed once");
        for (election_id, row) in tables.elections.iter() {
            assert_eq!(tables.names.get(&row.name), Some(&election_id), "an election is found by its name");
            let lead = tables.leads.get(election_id).expect("an election has a leader");
            assert!(tables.led_by.has((lead.owner, election_id)), "a leader is listed under its owner");
            assert_eq!(
                lead.bound,
                tables.timers.get(election_id).is_none(),
                "a timer for each term that is not tied to a session"
            );
            assert_eq!(
                self.candidates_in(election_id).count() as u64,
                row.candidates,
                "candidates are counted"
            );
        }
        for (ticket, candidate) in tables.candidates.iter() {
            let ticket = Index(ticket.0);
            assert!(
                tables.queue.has((candidate.election_id, ticket)),
                "a candidate is listed under its election"
            );
            assert!(
                tables.candidates_of.has((candidate.owner, ticket)),
                "a candidate is listed under its owner"
            );
            assert!(tables.elections.has(candidate.election_id), "a candidate belongs to an election");
        }
        assert_eq!(tables.candidates.len(), tables.queue.len(), "only candidates are listed under elections");
        assert_eq!(
            tables.candidates.len(),
            tables.candidates_of.len(),
            "only candidates are listed under owners"
        );
        assert!(tables.timers.len() <= tables.leads.len(), "only existing terms have a timer");
    }
}

impl Elections {
    /// The terms in which an agent leads.
    pub(crate) fn terms_of(&self, agent: Serial) -> impl Iterator<Item = Fence> {
        self.tables
            .led_by
            .under(agent)
            .filter_map(|(_, election)| Some(self.tables.leads.get(election)?.term))
    }

    fn election_id(&self, name: &str) -> Option<Serial> {
        self.tables.names.get(name).copied()
    }

    fn candidates_in(&self, election_id: Serial) -> impl Iterator<Item = Index> + '_ {
        self.tables.queue.under(election_id).map(|(_, ticket)| ticket)
    }

    /// The leader, unless its term has ended.
    fn lead(&self, election_id: Serial, now: Millis) -> Option<&Lead> {
        self.tables.leads.get(election_id).filter(|_| !self.lapsed(election_id, now))
    }

    fn lapsed(&self, election_id: Serial, now: Millis) -> bool {
        self.tables.timers.get(election_id).is_some_and(|at| at <= now)
    }

    /// When a term ends unless it is renewed; zero if it lasts as long as its session.
    fn until(&self, election_id: Serial) -> Millis {
        self.tables.timers.get(election_id).unwrap_or_default()
    }
}
