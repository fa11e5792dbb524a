//! The commands, queries and events of fleets.

use crate::codec::Late;
use crate::ids::{Millis, Serial};
use crate::machines::{Of, Usage};
use crate::{events, record, verbs};

record! {
    /// The reply to commands that return nothing else.
    pub struct Noted {}
    /// The reply to a pause or its end. That of a queue has the same bytes, because the fold passes such a command on.
    pub struct Halted {
        /// Whether it is paused.
        paused: bool,
    }
}

verbs! {
    /// Commands about a fleet of agents.
    pub enum Command<'a> of crate::machines::fleet::Fleet {
        /// Pause the space, or one queue, agent or credential: it gets no new work, and what it holds comes back.
        // People can still use a paused space under their own names.
        1 pause Pause(Pause<'a>) {
            /// Pause only this queue.
            queue: Option<&'a str> [1..=200],
            /// Pause only this agent.
            agent: Option<&'a str> [1..=200],
            /// Pause only the agents of this principal.
            credential: Option<&'a str> [1..=200],
            /// Let agents finish what they hold.
            gently: bool,
            /// Why, in one sentence; agents are told.
            reason: Option<&'a str> [0..=1000],
        } -> Halted: Reserved Write does [Governs] on [|_, it| it.queue.unwrap_or_default()] args [] refuses [Invalid, NotFound, Denied]
            model "For people, and for an agent that wants to stop itself. Only the one who paused, or an admin, can resume."
            example r#"{"agent":"heron","reason":"it repeats itself"}"#,
        /// Resume what was paused.
        2 resume Resume(Resume<'a>) {
            /// Resume this queue.
            queue: Option<&'a str> [1..=200],
            /// Resume this agent.
            agent: Option<&'a str> [1..=200],
            /// Resume the agents of this principal.
            credential: Option<&'a str> [1..=200],
        } -> Halted: Reserved Write does [Governs] on [|_, it| it.queue.unwrap_or_default()] args [] refuses [Invalid, NotFound, Denied]
            model "For people: let work go on. An agent must not resume what a person has paused." example r#"{"agent":"heron"}"#,
        /// Limit what may be spent. At the limit nothing more is handed out there, and a person is asked whether to go on.
        // Counters that are left out stay as they are; without any, the budget is removed.
        3 budget Budget(SetBudget<'a>) {
            of: Of,
            /// The name; for a task its number. If left out, the budget applies to each one of this kind.
            name: Option<&'a str> [1..=200],
            /// Tokens of language models.
            tokens: Option<u64> [0..=1_000_000_000_000],
            /// Cost in thousandths of a cent: 100000 is one dollar.
            cost: Option<u64> [0..=1_000_000_000_000],
            /// Time of computers or people, in seconds.
            seconds: Option<u64> [0..=1_000_000_000_000],
            /// Calls of tools or other services.
            calls: Option<u64> [0..=1_000_000_000_000],
            /// For each day, which begins at midnight UTC, instead of altogether.
            daily: bool,
        } -> Budgeted: Reserved Admin does [Governs] on [|_, it| it.name.unwrap_or("*")] by set_budget args ["of", "name"] refuses [Invalid]
            model "For admins: limit what agents may spend." example r#"{"of":"queue","name":"research","cost":100000,"daily":true}"#,
        /// Put a command behind a person's yes: from now on it is held back until a person agrees.
        // People who may answer questions are exempt under their own names.
        4 protect Protect(Protect<'a>) {
            /// A command, such as `queue.push`; or a machine, such as `kv` or `redis`: all its commands except those that get and finish work.
            command: &'a str [1..=64],
            /// Only if the name that it is about begins with this, such as `deploy`.
            prefix: Option<&'a str> [1..=200],
        } -> Noted: Reserved Admin does [Governs] on [|_, it| it.prefix.unwrap_or("*")] args ["command", "prefix"] refuses [NotFound, Invalid]
            model "For admins: let people decide about dangerous commands." example r#"{"command":"queue.push","prefix":"deploy"}"#,
        /// Let a command be carried out without a person's yes again.
        5 unprotect Unprotect(Unprotect<'a>) {
            /// The command, as it was protected.
            command: &'a str [1..=64],
            /// The prefix, as it was protected.
            prefix: Option<&'a str> [1..=200],
        } -> Noted: Reserved Admin does [Governs] on [|_, it| it.prefix.unwrap_or("*")] args ["command", "prefix"] refuses [NotFound]
            model "For admins: remove a protection." example r#"{"command":"queue.push","prefix":"deploy"}"#,
        /// Send an agent a message for each question that people have to answer; with an endpoint, it reaches a webhook.
        6 alert Alert(Alert<'a>) {
            /// The agent, such as `pager`.
            agent: &'a str [1..=200],
            /// Stop sending them.
            off: bool,
        } -> Noted: Reserved Admin does [Governs] on [agent] args ["agent"] refuses []
            model "For admins: let people know when agents need them." example r#"{"agent":"pager"}"#,
        /// Report what you have used, also after a task has ended or without one.
        7 spend Spend(Spend) {
            /// What you have used since the last report, such as `{"tokens":1200,"cost":3500}`.
            usage: Usage,
            /// The task that it was used for. If you hold it or have worked on it, the usage also counts for it and its queue.
            task: Option<Serial>,
        } -> Noted: Reserved Write does [EndsWork] on [] args ["usage"] refuses []
            model "Use it for usage that you cannot report with `finish`, `fail` or `progress`." example r#"{"usage":{"tokens":1200,"cost":3500}}"#,
    }
}

record! {
    /// A pause.
    pub struct PauseShown {
        of: Of,
        name: Option<Box<str>>,
        /// The agent that ordered it.
        by: Box<str>,
        since: Millis,
        /// Why.
        reason: Option<Box<str>>,
        /// Whether work that is held may be finished.
        gently: bool,
    }
    /// A budget.
    pub struct BudgetShown {
        of: Of,
        /// What it is for; left out if it applies to each one.
        name: Option<Box<str>>,
        /// The limit in total.
        total: Option<Usage>,
        /// The limit for each day.
        daily: Option<Usage>,
    }
    /// A budget was set.
    pub struct Budgeted {
        /// All limits that now hold for it, in words, also those for each one of its kind; empty without a limit.
        budget: Box<str>,
        /// What a very small cost means, and how to write dollars.
        note: Late<Box<str>>,
    }
    /// A command that needs a person's yes.
    pub struct ProtectionShown {
        /// The command.
        command: Box<str>,
        /// Only names that begin with this.
        prefix: Option<Box<str>>,
    }
    /// A command that waits for a person's yes.
    pub struct HeldShown {
        /// Its number: the `subject` of the question.
        held: Serial,
        /// The agent that wants it.
        agent: Box<str>,
        /// The command, as JSON.
        command: Box<str>,
    }
    /// All limits of the fleet.
    pub struct Shown {
        /// Pauses.
        paused: Vec<PauseShown>,
        budgets: Vec<BudgetShown>,
        protected: Vec<ProtectionShown>,
        /// Commands that wait for a yes.
        held: Vec<HeldShown>,
        /// Agents that get a message for each question.
        alerted: Vec<Box<str>>,
    }
    /// What was spent.
    pub struct Spent {
        of: Of,
        name: Option<Box<str>>,
        /// Altogether.
        total: Usage,
        /// Today, since midnight UTC.
        today: Usage,
        /// Whether its budget is used up.
        used_up: bool,
    }
    /// A page of accounts.
    pub struct SpentListed {
        accounts: Vec<Spent>,
        next: Option<Box<str>>,
    }
}

verbs! {
    /// Queries about the fleet.
    pub enum Query<'a> of crate::machines::fleet::Fleet {
        /// Show pauses, budgets, protected commands and who gets alerts.
        64 show Show(Show) {} -> Shown: Query Read on [] args [] refuses []
            model "Use it to see why work is not handed out." example "{}",
        /// List what was spent, and by whom.
        65 spent Spent(ListSpent<'a>) {
            /// Only accounts of this kind.
            of: Option<Of>,
            /// Only the account of this name.
            name: Option<&'a str>,
            after: Option<&'a str>,
            limit: Option<u64> [1..=1000],
        } -> SpentListed: Query Read on [] args ["of", "name"] refuses []
            model "Use it to see what work has cost." example r#"{"of":"agent"}"#,
    }
}

events! {
    of "fleet" = 15 {
        /// Something was paused.
        1 "paused" WasPaused<'a> {
            of: Of,
            name: &'a str,
            /// The agent that ordered it.
            by: &'a str,
        },
        /// Something was resumed.
        2 "resumed" WasResumed<'a> {
            of: Of,
            name: &'a str,
        },
        /// A budget is used up.
        3 "used_up" UsedUp<'a> {
            of: Of,
            name: &'a str,
            /// What was spent, and the limit.
            what: &'a str,
        },
        /// There is a budget again.
        4 "refilled" Refilled<'a> {
            of: Of,
            name: &'a str,
        },
        /// Usage was reported.
        5 "spent" UsageReported<'a> {
            /// The agent.
            agent: &'a str,
            tokens: u64,
            /// Thousandths of a cent.
            cost: u64,
            seconds: u64,
            calls: u64,
        },
        /// A command that needed a person's yes was carried out, declined or refused.
        6 "released" Released<'a> {
            /// The command.
            command: &'a str,
            /// The agent that wanted it.
            agent: &'a str,
            /// `done`, `declined`, `cancelled`, or the code of its refusal.
            outcome: &'a str,
            /// The trace that it was sent in.
            trace: Option<&'a str>,
        },
    }
}
