//! Reactions: what one state machine or the fold causes in others, within the same entry.

use crate::halt::Halt;
use crate::ids::{Index, Millis, Serial};
use crate::question::Matter;
use crate::rights::Principal;
use crate::told::Told;
use crate::usage::Of;

/// What has become of a command that needed a person's yes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Notice {
    /// The agent that sent the command.
    pub to: Box<str>,
    /// For people.
    pub subject: Box<str>,
    /// JSON for programs.
    pub body: Box<str>,
}

impl Notice {
    /// The outcome of a command about `name`; `reply` is JSON.
    pub fn of(to: &str, command: &str, name: &str, outcome: &str, reply: &str) -> Notice {
        let text = |text: &str| serde_json::to_string(text).unwrap_or_default();
        Notice {
            to: to.into(),
            subject: format!("{command} about `{name}`, which needed a person's yes: {outcome}").into(),
            body: format!(
                "{{\"command\":{},\"name\":{},\"outcome\":{},\"reply\":{reply}}}",
                text(command),
                text(name),
                text(outcome)
            )
            .into(),
        }
    }
}

crate::record! {
    /// The budget that the push of a task has set.
    pub struct Allowance {
        total: Option<crate::usage::Usage>,
        /// Whether the run ends without a question.
        ends: bool,
        /// Whether another task has led to it.
        is_inner: bool,
        /// Whether it may exceed the budget for each task.
        by_admin: bool,
    }
}

/// A change for the webhook of a call.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hook {
    /// The mailbox of its notifications.
    pub mailbox: Box<str>,
    /// The principal that made the call.
    pub principal: Box<str>,
    /// The request that made the call.
    pub since: Index,
    /// The change.
    pub change: HookChange,
}

/// What happens to the webhook of a call.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HookChange {
    /// It is new.
    Set {
        /// Its URL.
        endpoint: Box<str>,
        /// Its sealed credentials; empty if it has none.
        secret: Box<str>,
    },
    /// It gets a notification.
    Notified {
        /// The notification as JSON.
        body: Box<str>,
        /// Whether the call has ended.
        is_last: bool,
    },
    /// It gets nothing more.
    Deleted,
}

/// An effect that the fold passes to every machine in the same entry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reaction {
    /// A restore or a repair has lost requests that were answered.
    RequestsLost {
        /// They were written before this time.
        until: Millis,
    },
    /// A question of the node needs no answer any more.
    Moot {
        /// What the question would have decided.
        matter: Matter,
        /// What it is about.
        subject: Box<str>,
    },
    /// A session ended: release what is bound to it.
    SessionEnded {
        /// The agent's number.
        agent: Serial,
        /// The instance.
        session: Serial,
        /// The reason for the event log: `expired`, `left`, `rejoined` or `revoked`.
        why: &'static str,
    },
    /// An agent set or removed its endpoint for messages.
    Endpoint {
        /// The agent's name.
        name: Box<str>,
        /// The new endpoint; none if it was removed.
        endpoint: Option<Box<str>>,
        /// The sealed secret for signatures from now on; none if the previous one stays valid.
        secret: Option<Box<str>>,
    },
    /// An auction invites agents to bid, and its owner wants them to get a message.
    Called {
        /// The principal whose rights apply to the messages.
        principal: Box<str>,
        /// The name of the agent that opened the auction.
        by: Box<str>,
        /// The auction.
        auction: Serial,
        /// Its market.
        market: Box<str>,
        /// The number of the round.
        round: u32,
        /// When bidding ends: the message is useless afterwards.
        reply_by: Millis,
        /// The invited agents.
        invited: Vec<Box<str>>,
    },
    /// The rights of a principal changed or were revoked: its agents' bids may no longer be allowed.
    RightsChanged {
        /// The principal's agents.
        agents: Vec<Serial>,
        /// Its new rights; none when they were revoked.
        rights: Option<Box<Principal>>,
    },
    /// A holder has reported no progress on its task for a long time.
    Stuck {
        /// The holder's number.
        agent: Serial,
        /// The holder's name.
        name: Box<str>,
        /// The queue of the task.
        queue: Box<str>,
        /// The task.
        task: Serial,
        /// When it last reported progress.
        heard: Millis,
    },
    /// The space, an agent or a credential was paused. For the fold, which knows who that concerns.
    Paused {
        /// What was paused.
        of: Of,
        /// Its name.
        name: Box<str>,
        /// Whether work that is held may be finished.
        gently: bool,
    },
    /// Something was resumed. For the fold.
    Resumed,
    /// Whether the space is paused now: schedules and auctions do nothing until it is resumed.
    SpacePaused(bool),
    /// An agent must stop: everything that it holds comes back, and no attempt counts.
    Recalled {
        /// The agent's number.
        agent: Serial,
    },
    /// An agent gets no more work, but may finish what it holds: its bids end.
    Benched {
        /// The agent's number.
        agent: Serial,
    },
    /// The budget of something is used up, or there is one again.
    Budget {
        /// What the budget is for.
        of: Of,
        /// Its name.
        name: Box<str>,
        /// What was spent, if it is used up.
        used_up: Option<String>,
    },
    /// The figures of a used up budget have changed.
    Overspent {
        /// What the budget is for.
        of: Of,
        /// Its name.
        name: Box<str>,
        /// What was spent.
        spent: String,
    },
    /// A used up budget gets no more: the runs that wait for it end.
    NoMore {
        /// What the budget is for.
        of: Of,
        /// Its name.
        name: Box<str>,
    },
    /// A task was pushed with a budget.
    Allowed {
        /// The task.
        task: Serial,
        /// The budget.
        allowance: Allowance,
    },
    /// A rate limit for calls has changed.
    Paced,
    /// A call has stopped waiting for a hold.
    CallLeft {
        /// Its task.
        task: Serial,
        /// Its ticket.
        ticket: Serial,
    },
    /// A task waits for a person's answer.
    Asked {
        /// Its queue.
        queue: Box<str>,
        /// The task.
        task: Serial,
        /// The question.
        question: Box<str>,
        /// Its id.
        id: Option<u32>,
        /// The agents that get a message; the fold adds them.
        to: Vec<Box<str>>,
    },
    /// A person has answered a question of the node.
    Decided {
        /// What the question decides.
        matter: Matter,
        /// What it is about.
        subject: Box<str>,
        /// Whether the answer allows it.
        yes: bool,
        /// Who answered.
        by: Halt,
    },
    /// A queue was paused or resumed.
    QueuePaused {
        /// Its name.
        queue: Box<str>,
        /// Who paused it; none if it was resumed.
        halt: Option<Halt>,
        /// Whether tasks that are held may be finished.
        gently: bool,
    },
    /// A task has ended before its children: they are cancelled.
    Orphaned,
    /// The attempt that these tasks continue was given up or taken away: they are cancelled.
    Abandoned {
        /// The tasks.
        tasks: Vec<Serial>,
    },
    /// Something lasts until a task has ended.
    Watched {
        /// The task.
        task: Serial,
    },
    /// A task that was watched has ended.
    TaskEnded {
        /// The task.
        task: Serial,
    },
    /// The webhook of a call was set, notified or deleted.
    Hook(Box<Hook>),
    /// An agent gets a notice.
    Notice(Notice),
    /// A question of the node was cancelled without an answer.
    Unasked {
        /// What the question would have decided.
        matter: Matter,
        /// What it is about.
        subject: Box<str>,
    },
    /// A pause has stopped the commands of a decided ballot.
    Postponed {
        /// The ballot.
        ballot: Serial,
    },
    /// A deferred transaction is due, after the request that triggered it.
    Deferred {
        /// The machine that stored it and gets the outcome.
        machine: u8,
        /// Its number in that machine.
        key: Serial,
        /// The commands.
        told: Box<Told>,
    },
}
