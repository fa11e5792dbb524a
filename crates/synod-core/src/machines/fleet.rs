//! `fleet`: limits for a fleet of agents that hold while no person watches.
//!
//! ```text
//!   pause   space · agent · credential         no new work; what is held comes back, or is finished
//!   budget  space · queue · agent · … · task   usage adds up ─▶ used up: nothing more is handed out, a person is asked
//!   hold    the estimate of a call             granted while spent + held is below every limit
//!   protect command · prefix                   carried out only after a person's yes
//!   alert   agent                              gets a message for each question that people have to answer
//! ```
//!
//! Limits concern every machine, so the fold asks this one before each command ([`fold/guards`](crate::fold)).
//! Questions for people are tasks of the machine `queue`; their answers come back as [`Reaction::Decided`].
//!
//! Handled elsewhere: limits for what one task or credential may push (`queue`), replies and failures of agents (`mail`, `queue`), limits of the space (settings).

mod accounts;
mod ask;
mod budget;
mod holds;
mod lost;
mod pause;
mod protect;
mod vocabulary;

pub(crate) use crate::reaction::Allowance;
pub(crate) use crate::usage::{AccountKey, kind};
pub(crate) use holds::Call;
pub(crate) use pause::target;
pub use vocabulary::*;

use crate::deferred::Deferred;
use crate::ids::{Index, Millis, Serial, Timestamp};
use crate::machine::{Context, Hooks, Out, Unpark, Verdict, View};
use crate::machines::{Halt, Matter, Of, Sums, Usage};
use crate::reaction::Reaction;
use crate::refusal::Refusal;
use crate::rules::Rules;
use crate::settings::Settings;
use crate::tables::{Bodies, Body, Map, Ordered, Table, Timers};
use crate::{machine, record, tables};
use accounts::{Account, Tab};

record! {
    /// A pause. Queues keep their own; it is listed here too.
    pub(crate) struct Paused {
        halt: Halt,
        /// Whether work that is held may be finished.
        gently: bool,
    }
    /// A command that waits for a yes.
    pub(crate) struct Withheld {
        commands: Deferred,
        /// The name that it is about.
        about: Box<str>,
        /// The trace that it was sent in.
        trace: Option<Box<str>>,
        /// The hashes of its request key and of the command.
        key: Option<([u8; 16], u64)>,
        /// The task that the request key belongs to.
        task: Option<Serial>,
        /// Whether that task sent it after its cancel.
        compensates: bool,
    }
    /// Limits for what may be spent.
    #[derive(Default)]
    pub(crate) struct Caps {
        /// Altogether.
        total: Option<Usage>,
        /// On one day.
        daily: Option<Usage>,
        /// In one month.
        monthly: Option<Usage>,
        /// Whether a run that needs more ends, without a question.
        ends: bool,
    }
}

tables! {
    /// All limits. Keys are a kind ([`Of`]) and a name.
    pub(crate) struct Tables {
        /// Pauses of the space, agents, credentials and queues.
        paused: Map<(u32, Box<str>), Paused>,
        /// Budgets; those without a name apply to each of their kind.
        budgets: Map<(u32, Box<str>), Caps>,
        /// Accounts.
        accounts: Map<(u32, Box<str>), Account>,
        /// Accounts whose budget is used up.
        used_up: Map<(u32, Box<str>), ()>,
        /// When to look for budgets that begin again: the next midnight, while a budget is used up.
        midnight: Timers,
        /// (day, account): the accounts by the day of their newest usage, to delete old ones.
        aged: Map<(u64, u32, Box<str>), ()>,
        /// (command, prefix): what needs a person's yes.
        protected: Map<(Box<str>, Box<str>), ()>,
        /// Commands that wait for approval.
        held: Table<Withheld>,
        /// Their payloads.
        bodies: Bodies,
        /// Commands that people have decided about, by request key.
        decided: Map<[u8; 16], protect::Ended>,
        /// The same by number, oldest first.
        decided_keys: Table<[u8; 16]>,
        /// Agents that get a message for each question.
        alerted: Map<Box<str>, ()>,
    } later {
        /// Months, holds and estimates of accounts.
        tabs: Map<(u32, Box<str>), Tab>,
        /// The budgets that pushes have set, by task.
        allowances: Table<Allowance>,
        /// Holds; lost ones stay for a late report.
        holds: Table<Call>,
        /// (fence, hold): the holds of each lease.
        holds_of: Ordered<(Serial, Serial)>,
        /// Calls that wait, by ticket.
        line: Table<Call>,
        /// When holds are lost or deleted, and when the line is served. The fold handles them.
        lapses: Timers,
        /// Until when people have allowed calls without a price, by model.
        excused: Map<Box<str>, Millis>,
    } later {
        /// (task or 0, hold): the lost holds whose estimate a later answer can correct.
        interrupted: Ordered<(Serial, Serial)>,
    }
}

machine!(Fleet = 15 "fleet");

/// The time and the rules by which budgets are judged.
#[derive(Clone, Copy)]
pub(crate) struct At {
    pub now: Millis,
    pub rules: Rules,
}

impl At {
    pub fn of(moment: Timestamp, settings: &Settings) -> At {
        At { now: moment.time, rules: settings.rules() }
    }
}

impl Hooks for Fleet {
    fn wake(&mut self, moment: Timestamp, settings: &Settings, budget: &mut u64, out: &mut Out) {
        if self.tables.midnight.first().is_some_and(|(at, _)| at <= moment.time) && *budget > 0 {
            *budget -= 1;
            self.begin_day(At::of(moment, settings), out);
        }
    }

    fn due(&self) -> Option<Millis> {
        self.tables.midnight.due().into_iter().chain(self.tables.lapses.due()).min()
    }

    fn unpark(&mut self, ticket: Index, why: Unpark, out: &mut Out) {
        self.end_wait(ticket, why, out);
    }

    fn react(&mut self, reaction: &Reaction, moment: Timestamp, settings: &Settings, out: &mut Out) {
        match reaction {
            Reaction::Decided { matter, subject, yes, by } => {
                self.decided(*matter, subject, *yes, by, At::of(moment, settings), out);
            }
            Reaction::Allowed { task, allowance } => self.tables.allowances.put(*task, allowance.clone()),
            Reaction::Paced | Reaction::Unasked { matter: Matter::Budget | Matter::Price, .. } => {
                self.serve_at(moment.time)
            }
            Reaction::QueuePaused { queue, halt, gently } => {
                let key = (Of::Queue as u32, queue.clone());
                match halt {
                    Some(halt) => self.tables.paused.put(key, Paused { halt: halt.clone(), gently: *gently }),
                    None => drop(self.tables.paused.del(&key)),
                }
            }
            Reaction::Unasked { matter: Matter::Command, subject } => {
                self.finish(Serial(subject.parse().unwrap_or(0)), "cancelled", out);
            }
            _ => {}
        }
    }

    fn carried_out(
        &mut self,
        key: Serial,
        outcome: Result<(), &Refusal>,
        _: Timestamp,
        _: &Settings,
        out: &mut Out,
    ) {
        self.release(key, outcome, out);
    }

    fn body(&self, key: Serial) -> Option<&Body> {
        self.tables.bodies.get(key)
    }

    #[cfg(debug_assertions)]
    fn check(&self) {
        self.check_holds();
        let tables = &self.tables;
        assert_eq!(
            tables.midnight.is_empty(),
            tables.used_up.is_empty(),
            "used up budgets are looked at again"
        );
        assert_eq!(tables.accounts.len(), tables.aged.len(), "each account is listed once by its day");
        for ((of, name), account) in tables.accounts.iter() {
            assert!(tables.aged.get(&(account.day, *of, name.clone())).is_some());
        }
        let bodies: usize = tables.held.iter().map(|(_, held)| held.commands.bodies.len()).sum();
        assert_eq!(tables.bodies.len(), bodies, "only payloads of held commands are kept");
    }
}

impl Fleet {
    /// Whether there is nothing to check: the common case, which must cost little.
    pub(crate) fn is_idle(&self) -> bool {
        let tables = &self.tables;
        !self.stops_agents() && tables.used_up.is_empty() && tables.protected.is_empty()
    }
}
