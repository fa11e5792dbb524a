//! An overview of all agents: what each does, holds and waits for.
//!
//! ```text
//!   agents · leased tasks · locks · waits · boxes ──look──▶ Fleet ──rows──▶ one row for each agent ──board──▶ text
//! ```
//!
//! `status` and `top` show the same overview; [`mod@rows`] defines the states.
//! The lists are queried one by one, so they are from slightly different indexes; for past state they are from the same one.
//!
//! At most five pages of each list are read; `synod export` returns everything.

mod board;
mod money;
mod rows;

pub use board::board;
pub use rows::Row;

use super::inbox::questions::{self, Parked};
use super::kinds::Lists;
use crate::cli::common::exit::Failure;
use crate::cli::common::pages::{Whole, ask, rows};
use crate::cli::show::{counted, time};
use synod_client::Space;
use synod_client::verbs::{agent, fleet, lock, mail, queue, space, topic};

/// The lists as the node returned them.
#[derive(Debug, Default)]
pub struct Fleet {
    /// Agents by name.
    pub agents: Vec<Whole<agent::ShowReply>>,
    /// Queues with their counts.
    pub queues: Vec<Whole<queue::QueuesQueue>>,
    /// Leased tasks.
    pub leased: Vec<Whole<queue::ShowReply>>,
    /// Tasks that wait for a person.
    pub parked: Vec<Parked>,
    /// Locks that are held.
    pub locks: Vec<Whole<lock::ShowHeld>>,
    /// Agents that wait for locks, and for whom.
    pub lines: Vec<Whole<lock::ShowWait>>,
    /// Waiting requests of any machine.
    pub waits: Vec<Whole<space::WaitsWait>>,
    /// Inboxes with their counts.
    pub boxes: Vec<Whole<mail::BoxesBox>>,
    /// Consumer groups of topics, with their lag.
    pub groups: Vec<Whole<topic::GroupsGroup>>,
    /// Elections, ballots, auctions, pipelines and schedules.
    pub decisions: Lists,
    /// Pauses, budgets and protected commands.
    pub limits: Whole<fleet::ShowReply>,
    /// What was spent, by account.
    pub accounts: Vec<Whole<fleet::SpentAccount>>,
    /// The time of the overview, in milliseconds.
    pub now: u64,
}

impl Fleet {
    /// Queries all lists, now or at a past index or time.
    pub async fn look(space: &Space, at: Option<&str>) -> Result<Fleet, Failure> {
        let now = match at {
            None => time::now(),
            Some(moment) => {
                let noted = ask(space, &space::Show::default(), at).await?.time;
                // Time also passed between the last entry and the requested time.
                noted.max(time::read(moment).unwrap_or(0))
            }
        };
        let leased = queue::List { state: Some("leased".into()), ..Default::default() };
        Ok(Fleet {
            parked: questions::parked(space, at).await?,
            agents: rows(space, agent::List::default(), at).await?,
            queues: rows(space, queue::Queues::default(), at).await?,
            leased: rows(space, leased, at).await?,
            locks: rows(space, lock::List::default(), at).await?,
            lines: rows(space, lock::Waits::default(), at).await?,
            waits: rows(space, space::Waits::default(), at).await?,
            boxes: rows(space, mail::Boxes::default(), at).await?,
            groups: rows(space, topic::Groups::default(), at).await?,
            decisions: Lists::decisions(space, at).await?,
            limits: ask(space, &fleet::Show {}, at).await?,
            accounts: rows(space, fleet::Spent::default(), at).await?,
            now,
        })
    }

    /// One row for each agent; agents that hold something come first.
    pub fn rows(&self) -> Vec<Row<'_>> {
        rows::rows(self)
    }

    /// `3 queues: 5 ready, 2 leased, …`.
    pub fn queues_line(&self) -> String {
        let sum = |count: fn(&queue::StatsReply) -> u64| {
            self.queues.iter().map(|queue| count(&queue.counts)).sum::<u64>()
        };
        let sums = [
            ("ready", sum(|counts| counts.ready)),
            ("leased", sum(|counts| counts.leased)),
            ("waiting", sum(|counts| counts.waiting)),
            ("parked", sum(|counts| counts.parked)),
            ("dead", sum(|counts| counts.dead)),
            ("waiting for work", sum(|counts| counts.claimers)),
        ];
        let shown = sums.into_iter().filter(|(name, n)| *n > 0 || matches!(*name, "ready" | "leased"));
        let parts: Vec<String> = shown.map(|(name, n)| format!("{n} {name}")).collect();
        let locks = match (self.locks.len(), self.lines.len()) {
            (0, _) => String::new(),
            (held, 0) => format!(" · {}", counted(held, "lock")),
            (held, waiting) => format!(" · {}, {waiting} waiting", counted(held, "lock")),
        };
        let unread: u64 = self.boxes.iter().map(|shown| shown.unread).sum();
        let mail = if unread > 0 { format!(" · {unread} unread") } else { String::new() };
        let today = self.today("space", "");
        let today = if today.is_empty() { today } else { format!(" · {today} today") };
        format!(
            "{}: {}{locks}{mail}{}{today}",
            counted(self.queues.len(), "queue"),
            parts.join(", "),
            self.groups_part()
        )
    }

    /// ` · 2 groups: 12 behind, 3 dead`; empty without groups.
    fn groups_part(&self) -> String {
        if self.groups.is_empty() {
            return String::new();
        }
        let lag: u64 = self.groups.iter().map(|group| group.lag).sum();
        let dead: u64 = self.groups.iter().map(|group| group.dead).sum();
        let dead = if dead > 0 { format!(", {dead} dead") } else { String::new() };
        format!(" · {}: {lag} behind{dead}", counted(self.groups.len(), "group"))
    }
}
