//! What waits for an agent, as a text that starts its turn. Used by `keep` and by hooks.
//!
//! The text has counts and names, but no content of messages or tasks: clients treat it as the user's own words, and nothing counts as delivered.

use crate::cli::common::json::items;
use crate::cli::show;
use crate::cli::show::counted;
use serde_json::{Value, json};
use synod_client::verbs::space::{self, PendingPending};
use synod_client::{Error, Space};

/// The kinds of things that can wait: those of `space.pending`, and `lock`.
pub const KINDS: [&str; 7] = ["mail", "work", "answer", "lock", "award", "vote", "auction"];

/// The variable in which `synod keep` passes what waits, as JSON.
pub const VARIABLE: &str = "SYNOD_PENDING";

/// Whether this process belongs to a turn that `synod keep` has started.
pub fn is_turn() -> bool {
    std::env::var_os(VARIABLE).is_some()
}

/// Whether this turn was started for a ballot or an auction.
pub fn is_turn_to_decide() -> bool {
    let pending = serde_json::from_str(&std::env::var(VARIABLE).unwrap_or_default()).unwrap_or_default();
    items(&pending).iter().any(|item| matches!(item["kind"].as_str(), Some("vote" | "award" | "auction")))
}

/// Things of one kind that wait.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Item {
    /// One of [`KINDS`].
    pub kind: String,
    /// The queue of tasks, or the names of a lock; otherwise empty.
    pub name: String,
    /// How many they are.
    pub count: usize,
    /// The highest number among them.
    pub newest: u64,
}

/// The reply of `space.pending`.
pub struct Pending {
    /// What waits.
    pub items: Vec<Item>,
    /// The pause or budget that stops the agent.
    pub stop: Option<String>,
    /// Whether the agent has to stop at once.
    pub recalled: bool,
    /// What is left of its budgets for cost.
    pub cost_left: Left,
}

/// What is left of the budgets for cost, in thousandths of a cent.
#[derive(Clone, Copy, Default)]
pub struct Left {
    /// The least of all.
    pub least: Option<u64>,
    /// Of the agent's own.
    pub own: Option<u64>,
    /// Of those that it shares with others.
    pub shared: Option<u64>,
    /// The number of agents of all keepers.
    pub kept: u64,
}

impl Pending {
    /// Asks the node.
    pub async fn of(space: &Space, agent: &str, queues: &[String]) -> Result<Pending, Error> {
        let reply = space.send(&space::Pending { agent: agent.into(), queues: queues.to_vec() }).await?;
        let item = |PendingPending { kind, queue, count, newest }| Item {
            kind,
            name: queue.unwrap_or_default(),
            count: count as usize,
            newest,
        };
        Ok(Pending {
            items: reply.pending.into_iter().map(item).collect(),
            stop: reply.stop,
            recalled: reply.recalled,
            cost_left: Left {
                least: reply.left.and_then(|left| left.cost),
                own: reply.own_cost,
                shared: reply.shared_cost,
                kept: reply.kept.unwrap_or(0),
            },
        })
    }
}

impl Item {
    /// A lock on these names that the agent has waited for.
    pub fn lock(names: &[String]) -> Item {
        let names: Vec<String> = names.iter().map(|name| show::brief(&name.as_str().into(), 200)).collect();
        Item { kind: "lock".into(), name: names.join(", "), count: 1, newest: 0 }
    }

    /// Whether these are tasks, which other agents may claim as well.
    pub fn is_tasks(&self) -> bool {
        matches!(&*self.kind, "work" | "answer")
    }

    /// Whether it wakes an agent by default. An open auction would wake all of them.
    pub fn wakes(&self) -> bool {
        self.kind != "auction"
    }

    /// For programs.
    pub fn json(&self) -> Value {
        json!({"kind": self.kind, "name": self.name, "count": self.count})
    }

    /// `2 tasks in `work``.
    fn what(&self) -> String {
        let (many, name) = (|what| counted(self.count, what), show::harmless(&self.name));
        match &*self.kind {
            "mail" => many("message"),
            "work" => format!("{} in `{name}`", many("task")),
            "answer" => format!("{} in `{name}`", many("answered question")),
            "lock" => format!("the lock on {name}"),
            "award" => many("won auction"),
            "vote" => many("ballot"),
            _ => many("open auction"),
        }
    }

    /// The MCP call that fetches it.
    fn call(&self) -> String {
        let wait = |kind| format!("wait {}", json!({"for": [kind], "seconds": 0}));
        match &*self.kind {
            // The last call acknowledges what the one before returned.
            "mail" => format!("{} until it returns no more mail", wait("mail")),
            "work" | "answer" => format!("next_work {}", json!({"queue": self.name})),
            "lock" => "lock with these paths".to_owned(),
            "vote" => wait("vote"),
            _ => wait("auction"),
        }
    }
}

/// `1 message, 2 tasks in `work``.
pub fn summary(items: &[Item]) -> String {
    items.iter().map(Item::what).collect::<Vec<_>>().join(", ")
}

/// The text for a model.
pub fn prompt(items: &[Item]) -> String {
    let lines: String =
        items.iter().map(|item| format!("- {}: call {}\n", item.what(), item.call())).collect();
    format!("This waits for you; use the tools of the MCP server `synod`:\n{lines}")
}
