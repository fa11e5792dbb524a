//! An overview of all agents: what each does, holds and waits for.
//!
//! ```text
//!   agents · leased tasks · locks · waits · boxes ──look──▶ Fleet ──rows──▶ one row for each agent ──board──▶ text
//! ```
//!
//! `status` and `top` show the same overview; [`rows`] defines the states.
//! The lists are queried one by one, so they are from slightly different indexes; for past state they are from the same one.
//!
//! At most five pages of each list are read; `synod export` returns everything.

mod board;
mod money;
mod rows;

pub use board::board;

pub use crate::cli::common::pages::list;
pub use crate::cli::show::counted;

use super::inbox::questions::add_commands;
use super::kinds::{DECISIONS, Lists};
use crate::cli::common::exit::Failure;
use crate::cli::show::time;
use serde_json::{Value, json};
use synod_client::Space;

/// The lists as the node returned them.
#[derive(Clone, Debug, Default)]
pub struct Fleet {
    /// Agents by name.
    pub agents: Vec<Value>,
    /// Queues with their counts.
    pub queues: Vec<Value>,
    /// Leased tasks.
    pub leased: Vec<Value>,
    /// Tasks that wait for a person.
    pub parked: Vec<Value>,
    /// Locks that are held.
    pub locks: Vec<Value>,
    /// Agents that wait for locks, and for whom.
    pub lines: Vec<Value>,
    /// Waiting requests of any machine.
    pub waits: Vec<Value>,
    /// Inboxes with their counts.
    pub boxes: Vec<Value>,
    /// Consumer groups of topics, with their lag.
    pub groups: Vec<Value>,
    /// Elections, ballots, auctions, pipelines and schedules.
    pub decisions: Lists,
    /// Pauses, budgets and protected commands.
    pub limits: Value,
    /// What was spent, by account.
    pub accounts: Vec<Value>,
    /// The time of the overview, in milliseconds.
    pub now: u64,
}

impl Fleet {
    /// Queries all lists, now or at a past index or time.
    pub async fn look(space: &Space, at: Option<&str>) -> Result<Fleet, Failure> {
        let whole = async |machine, verb, of| list(space, machine, verb, of, json!({}), at).await;
        let tasks = async |state| list(space, "queue", "list", "tasks", json!({ "state": state }), at).await;
        let now = match at {
            None => time::now(),
            Some(moment) => {
                let shown = space.request("space", "show").at(at).send().await?;
                let shown: Value = serde_json::from_str(&shown).unwrap_or_default();
                let noted = shown["time"].as_u64().unwrap_or_else(time::now);
                // Time also passed between the last entry and the requested time.
                noted.max(time::read(moment).unwrap_or(0))
            }
        };
        let mut parked = tasks("parked").await?;
        add_commands(space, &mut parked).await;
        Ok(Fleet {
            agents: whole("agent", "list", "agents").await?,
            queues: whole("queue", "queues", "queues").await?,
            leased: tasks("leased").await?,
            parked,
            locks: whole("lock", "list", "locks").await?,
            lines: whole("lock", "waits", "waits").await?,
            waits: whole("space", "waits", "waits").await?,
            boxes: whole("mail", "boxes", "boxes").await?,
            groups: whole("topic", "groups", "groups").await?,
            decisions: Lists::look(DECISIONS, space, at).await?,
            // An older node has neither.
            limits: space
                .request("fleet", "show")
                .at(at)
                .send()
                .await
                .map_or(Value::Null, |text| serde_json::from_str(&text).unwrap_or_default()),
            accounts: whole("fleet", "spent", "accounts").await.unwrap_or_default(),
            now,
        })
    }

    /// One row for each agent; agents that hold something come first.
    pub fn rows(&self) -> Vec<Value> {
        rows::rows(self)
    }

    /// `3 queues: 5 ready, 2 leased, …`.
    pub fn queues_line(&self) -> String {
        let sum =
            |name: &str| self.queues.iter().filter_map(|queue| queue["counts"][name].as_u64()).sum::<u64>();
        let mut parts: Vec<String> = ["ready", "leased", "waiting", "parked", "dead"]
            .iter()
            .map(|name| (name, sum(name)))
            .filter(|(name, n)| *n > 0 || matches!(**name, "ready" | "leased"))
            .map(|(name, n)| format!("{n} {name}"))
            .collect();
        if sum("claimers") > 0 {
            parts.push(format!("{} waiting for work", sum("claimers")));
        }
        let locks = match (self.locks.len(), self.lines.len()) {
            (0, _) => String::new(),
            (held, 0) => format!(" · {}", counted(held, "lock")),
            (held, waiting) => format!(" · {}, {waiting} waiting", counted(held, "lock")),
        };
        let unread: u64 = self.boxes.iter().filter_map(|shown| shown["unread"].as_u64()).sum();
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
        let sum = |name: &str| self.groups.iter().filter_map(|group| group[name].as_u64()).sum::<u64>();
        if self.groups.is_empty() {
            return String::new();
        }
        let dead = if sum("dead") > 0 { format!(", {} dead", sum("dead")) } else { String::new() };
        format!(" · {}: {} behind{dead}", counted(self.groups.len(), "group"), sum("lag"))
    }
}
