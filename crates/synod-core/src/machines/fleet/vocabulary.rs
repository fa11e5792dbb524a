//! The commands, queries and events of fleets.

use crate::codec::Late;
use crate::ids::{Fence, Millis, Serial};
use crate::machines::{Of, Sums, Usage};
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
        /// Pause the space, or one queue, agent or credential: it gets no new work, and its leased work is taken back.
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
            /// Why, in one sentence; agents see this reason.
            reason: Option<&'a str> [0..=1000],
        } -> Halted: Reserved Write does [Governs] on [|_, it| it.queue.unwrap_or_default()] args [] refuses [Invalid, NotFound, Denied]
            model "For people, and for an agent that wants to stop itself. Only the one who paused, or an admin, can resume."
            example r#"{"agent":"heron","reason":"it repeats itself"}"#,
        /// Resume a paused space, queue, agent or credential.
        2 resume Resume(Resume<'a>) {
            /// Resume this queue.
            queue: Option<&'a str> [1..=200],
            /// Resume this agent.
            agent: Option<&'a str> [1..=200],
            /// Resume the agents of this principal.
            credential: Option<&'a str> [1..=200],
        } -> Halted: Reserved Write does [Governs] on [|_, it| it.queue.unwrap_or_default()] args [] refuses [Invalid, NotFound, Denied]
            model "For people: let work go on. An agent must not resume what a person has paused." example r#"{"agent":"heron"}"#,
        /// Set a spending limit. Once it is reached, no more work under this budget is handed out, and a person is asked whether to continue.
        // Counters that are left out stay as they are; without any, the budget is removed.
        3 budget Budget(SetBudget<'a>) {
            of: Of,
            /// The name; for a task its number. If left out, this sets the default budget for the kind, such as for each agent.
            name: Option<&'a str> [1..=200],
            /// Tokens of language models.
            tokens: Option<u64> [0..=1_000_000_000_000],
            /// Cost in thousandths of a cent: 100000 is one dollar, and so is the text `$1`.
            cost: Option<u64> [0..=1_000_000_000_000],
            /// Time of computers or people, in seconds.
            seconds: Option<u64> [0..=1_000_000_000_000],
            /// Calls of tools or other services.
            calls: Option<u64> [0..=1_000_000_000_000],
            /// Apply the limit per day, from midnight UTC, instead of in total.
            daily: bool,
            /// Apply the limit per calendar month, in UTC.
            monthly: bool,
            /// For tasks and accounts: cancel a run that needs more, instead of asking a person. This applies until the budget is removed.
            unattended: bool,
        } -> Budgeted: Reserved Admin does [Governs] on [|_, it| it.name.unwrap_or("*")] by set_budget args ["of", "name"] refuses [Invalid]
            model "For admins: limit what agents may spend." example r#"{"of":"queue","name":"research","cost":100000,"daily":true}"#,
        /// Require a person's approval for a command: each request is held until a person approves it.
        // People who may answer questions are exempt under their own names.
        4 protect Protect(Protect<'a>) {
            /// A command, such as `queue.push`; or a machine, such as `kv` or `redis`: all its commands except those that get and finish work.
            command: &'a str [1..=64],
            /// Protect only commands on names with this prefix, such as `deploy`.
            prefix: Option<&'a str> [1..=200],
        } -> Noted: Reserved Admin does [Governs] on [|_, it| it.prefix.unwrap_or("*")] args ["command", "prefix"] refuses [NotFound, Invalid]
            model "For admins: let people decide about dangerous commands." example r#"{"command":"queue.push","prefix":"deploy"}"#,
        /// Stop requiring approval for a command.
        5 unprotect Unprotect(Unprotect<'a>) {
            /// The command, as it was protected.
            command: &'a str [1..=64],
            /// The prefix, as it was protected.
            prefix: Option<&'a str> [1..=200],
        } -> Noted: Reserved Admin does [Governs] on [|_, it| it.prefix.unwrap_or("*")] args ["command", "prefix"] refuses [NotFound]
            model "For admins: remove a protection." example r#"{"command":"queue.push","prefix":"deploy"}"#,
        /// Send an agent a message for each question that people have to answer. If the agent has an endpoint, the message goes to its webhook.
        6 alert Alert(Alert<'a>) {
            /// The agent, such as `pager`.
            agent: &'a str [1..=200],
            /// Stop sending alerts to this agent.
            off: bool,
        } -> Noted: Reserved Admin does [Governs] on [agent] args ["agent"] refuses []
            model "For admins: let people know when agents need them." example r#"{"agent":"pager"}"#,
        /// Report usage, even after a task has ended or without a task.
        7 spend Spend(Spend) {
            /// What you have used since the last report, such as `{"tokens":1200,"cost":3500}`.
            usage: Usage,
            /// The task that caused the usage. If you hold it or have worked on it, the task and its queue are charged too.
            task: Option<Serial>,
        } -> Noted: Reserved Write does [EndsWork] on [] args ["usage"] refuses []
            model "Use it for usage that you cannot report with `finish`, `fail` or `progress`." example r#"{"usage":{"tokens":1200,"cost":3500}}"#,
        /// Reserve the estimated usage of a paid call in all its budgets and rate limits. Make the call only if the reply has a `hold`, and settle the hold afterwards.
        8 reserve Reserve(Reserve<'a>) {
            /// The most that the call will use, such as `{"tokens":1200,"cost":3500}`.
            usage: Usage,
            /// The task or job that the call is for. The hold of a task is lost with its lease.
            task: Option<Serial>,
            /// The fence that came with the claim.
            fence: Option<Fence>,
            /// How long to wait for other holds and for rate limits, in milliseconds. Default: not at all.
            wait_ms: Option<u64> [0..=3_600_000],
            /// Also wait for the answer of a person.
            patient: bool,
            /// The usage to charge if the hold is lost. Default: `usage`.
            if_lost: Option<Usage>,
            /// Without a task: how long the hold lasts, in milliseconds. Default: ten minutes.
            ttl_ms: Option<u64> [1..=86_400_000],
            /// The model that the usage is counted under. It is also a rate key.
            model: Option<&'a str> [1..=200],
            /// Further keys whose limits for requests and tokens apply, such as a provider.
            rate_keys: Vec<&'a str> [0..=10],
            /// If the cost is unknown: a sentence that says how to set a price. If a cost budget applies, a person is asked.
            unpriced: Option<&'a str> [1..=1000],
            /// Do not wait for other holds. Use this if waiting would block the calls that must settle them.
            covered: bool,
            /// The hold that this call is nested in. A nested call waits only for holds that have no nested calls.
            within: Option<Serial>,
            /// The tokens of a usual call, which rate limits count while few such calls run. Default: those of `usage`.
            rate_tokens: Option<u64> [0..=1_000_000_000_000],
        } -> Reserved: Normal Write does [EndsWork] on [] by left_to_fold args ["usage"] refuses [Invalid, Stale, Exhausted]
            model "Use it before paid work, so that parallel calls stay within their budgets." example r#"{"usage":{"cost":3500},"wait_ms":30000}"#,
        /// Report the actual usage of a call. It replaces the call's hold, or the estimate that was charged for a lost hold.
        9 settle Settle(Settle<'a>) {
            /// What it has used; `{}` if it was not made.
            usage: Usage,
            /// Its hold. It can be settled once.
            hold: Option<Serial>,
            /// Without a hold: the task that the call was for.
            task: Option<Serial>,
            /// Without a hold: the model.
            model: Option<&'a str> [1..=200],
            /// The usage is an estimate, because the call was cut off.
            estimated: bool,
            /// Its cost is unknown.
            unpriced: bool,
            /// No request was sent, so it does not count for rate limits.
            unused: bool,
            /// You have stopped waiting, but the provider may go on. The usage is an estimate, which one more report can replace.
            abandoned: bool,
        } -> Settled: Reserved Write does [EndsWork] on [] by left_to_fold args ["usage", "hold"] refuses [NotFound]
            model "Use it after each call that you have reserved." example r#"{"usage":{"cost":3100},"hold":890}"#,
    }
}

record! {
    /// Whether a call may begin.
    #[derive(Default)]
    pub struct Reserved {
        /// The hold; left out if the call must not begin.
        hold: Option<Serial>,
        /// Why no hold was granted.
        because: Option<Box<str>>,
        /// Whether a budget or a rate limit applies, so that the next call needs a hold too.
        limited: bool,
        /// Whether a person has to decide. Ask again with `patient` to wait for the decision.
        asked: bool,
        /// Whether a budget is used up. If you release the task, it waits without a worker.
        used_up: bool,
        /// Whether the call is refused permanently, and its run cancelled.
        ended: bool,
    }
    /// A call is booked.
    pub struct Settled {
        /// Whether a budget or a rate limit applies, so that the next call needs a hold.
        limited: bool,
    }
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
        /// What it is for; left out for the default budget of its kind.
        name: Option<Box<str>>,
        /// The limit in total.
        total: Option<Usage>,
        /// The limit for each day.
        daily: Option<Usage>,
        /// The limit for each month.
        monthly: Option<Usage>,
        /// Whether a run that needs more is cancelled without a question.
        unattended: bool,
    }
    /// A budget was set.
    pub struct Budgeted {
        /// All limits that now apply, as text, including inherited defaults; empty without a limit.
        budget: Box<str>,
        /// For a very small cost: a hint about the unit, and how to write dollars.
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
        /// The agent that sent the command.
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
        /// Commands that wait for approval.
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
        /// In this month; only for customers and under a monthly budget.
        month: Option<Usage>,
        /// Usage reserved by running calls.
        held: Option<Usage>,
        /// The part of the total that is estimated, for calls that were interrupted.
        estimated: Option<Usage>,
        /// Number of calls whose cost is unknown, and missing from the sums.
        unpriced: Option<u64>,
        /// Its limits as text, without extra amounts that people have approved.
        budget: Option<Box<str>>,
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
        /// A budget that was used up allows spending again.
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
        /// A command that needed approval was carried out, declined or refused.
        6 "released" Released<'a> {
            /// The command.
            command: &'a str,
            /// The agent that sent the command.
            agent: &'a str,
            /// `done`, `declined`, `cancelled`, or the code of its refusal.
            outcome: &'a str,
            /// The trace that it was sent in.
            trace: Option<&'a str>,
        },
    }
}

impl<'a> UsageReported<'a> {
    pub(crate) fn of(agent: &'a str, [tokens, cost, seconds, calls]: Sums) -> Self {
        UsageReported { agent, tokens, cost, seconds, calls }
    }
}
