//! The rules of the fold in each release, and their differences.
//!
//! Every entry names the fold version that it was written under and is always folded by those rules, so an old log still gives the digests recorded in it.
//! A node writes the newest version that it supports as soon as it leads. So the leader of a cluster is upgraded last: a member stops at an entry that it cannot read.
//! For the same reason, a release that only adds commands or fields needs a new version too.
//!
//! Only this module and the list of settings compare versions. Other code calls one of the methods below, through `Settings::rules`.
//! A rule needs no method if the requests of earlier releases cannot reach it.

/// The rules of one release. The numbers are the fold versions that entries name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Rules {
    /// Release 0.1.
    V0_1 = 1,
    /// Release 0.2.
    V0_2 = 6,
    /// Release 0.3.
    V0_3 = 13,
    /// Release 0.4.
    V0_4 = 34,
    /// Release 0.5.
    V0_5 = 35,
}

impl Rules {
    /// All that this build folds, the oldest first.
    pub const ALL: [Rules; 5] = [Rules::V0_1, Rules::V0_2, Rules::V0_3, Rules::V0_4, Rules::V0_5];

    /// The rules under which this build writes.
    pub const NEWEST: Rules = Rules::ALL[Rules::ALL.len() - 1];

    /// The rules with this fold version; `None` if this build has none.
    #[inline]
    pub fn of(version: u64) -> Option<Rules> {
        Rules::ALL.into_iter().find(|rules| u64::from(rules.version()) == version)
    }

    /// The fold version.
    #[inline]
    pub const fn version(self) -> u16 {
        self as u16
    }
}

/// Declares a method for each difference, which is true from that release on.
macro_rules! since {
    ($release:ident: $($(#[doc = $doc:literal])+ $name:ident,)+) => {
        impl Rules {
            $($(#[doc = $doc])+
            #[inline]
            pub fn $name(self) -> bool {
                self >= Rules::$release
            })+
        }
    };
}

since! { V0_2:
    /// Time without a running node does not count towards deletion by age, repeated restarts shorten the grace period, and an admin can set the time back.
    pauses_are_free,
    /// Rights are checked for everything that a command shows or changes.
    guards_everything,
    /// Names that could be mistaken for one another are refused.
    refuses_lookalikes,
    /// A ballot that can never be decided is refused.
    refuses_hopeless_ballots,
    /// A finished task records who finished it.
    remembers_doers,
    /// A message that was put back does not block messages with other keys.
    other_keys_pass,
    /// Mail is retried for days instead of an hour, and immediately when its agent sets an endpoint.
    pushes_for_days,
    /// In a new cron expression, a day field that begins with `*` restricts the other one instead of adding to it, as in crontab.
    reads_days_as_crontab,
    /// Limits hold for fleets of agents: pauses, budgets, approvals, and limits for what tasks and credentials can cause.
    limits_fleets,
    /// Parts of blobs may be stored outside of the log, so state records which of them were redacted.
    marks_redacted_parts,
}

since! { V0_3:
    /// Pauses, budgets and protections follow the impact that a command declares, also at the Redis port.
    derives_guards,
    /// The agent that causes a command is checked: one that fires a schedule, ends a pause, votes under a new name, or retries a task with an open question.
    checks_causes,
    /// A task that a transaction ends is the parent of those that it pushes, in any order.
    ended_tasks_are_parents,
    /// Each counter of a budget is set and inherited by itself.
    budgets_by_counter,
    /// An enrolled credential loses the rights that the one it comes from loses, and keeps its balance from that one.
    narrows_enrolled,
    /// The effort of a request is limited.
    limits_effort,
    /// A waiting lock request records whether its caller is limited to prefixes.
    remembers_confined_waits,
    /// A request key can belong to a task.
    tasks_have_keys,
    /// In the search for deadlocks, the requests of an agent without a session may come from several processes.
    tells_processes_apart,
    /// In a text with both kinds of line ends, `\n` of a quote stands for either.
    matches_any_line_end,
    /// The leases that an agent held when one of them expired count as one failure together.
    counts_a_crash_once,
    /// Tasks are listed by their parent, their usage is summed, and a progress note has an event.
    follows_tasks,
    /// A step of a cron expression that is longer than its field is refused, and refusals name the field.
    checks_cron_fields,
    /// `WATCH` tells the deletions of different keys apart.
    watches_exactly,
}

since! { V0_4:
    /// The outcomes of steps are numbered, and progress resets the counts of failures.
    numbers_outcomes,
    /// A worker rests only by comparison with others, and retries take turns with fresh work.
    compares_workers,
    /// Every question has an id, followers see what a run waits for, and the calls of a conversation keep their order.
    holds_conversations,
    /// The request keys and failed children of a task last as long as the task.
    keeps_what_runs_need,
    /// Claims say whether calls need holds, accounts have months, a question shows the present figures, and a no ends its run.
    admits_calls,
    /// Under a budget of costs, tokens without a cost get a warning.
    warns_of_missing_costs,
    /// An ended task keeps only the places of its payloads, and the node may compress and trim files in ways that older ones cannot read.
    seals_runs,
    /// A changed retention applies to what has ended already.
    applies_retention_at_once,
    /// Callers have shares and take turns. A call has a history, and its worker sees who made it.
    separates_callers,
    /// In a council, a new list of members counts once its nodes answer, a former member keeps only its accounts, and things have makers.
    protects_owners,
    /// A resumed task goes to the agent that began it, if that one claims.
    returns_resumed_tasks,
    /// An approved command keeps its reply and its task, and the commands of a ballot wait for the end of a pause.
    completes_deferred,
    /// A restored space reuses no number of a task or question, and the pushes of older tasks wait for a person.
    guards_restored_tasks,
    /// The retry of a parent takes back a child that it has dismissed, also one that is done.
    orders_compensations,
    /// Texts and documents keep the blobs that they name.
    keeps_named_blobs,
    /// The removal of a few old events also frees the places of many later ones that were removed before.
    frees_places,
    /// A retry checks the children that it takes up, and remembers those that it replaces or repeats. `from` renews the keys of the later steps only.
    asks_before_retries,
    /// A claim says whether a step may have begun without a record.
    reports_interruptions,
    /// A person decides whether a schedule makes up for firings that were refused, or that are overdue after a restore.
    /// The caller of a firing by hand gets the refusal of its commands.
    doubts_firings,
    /// The retry of a parent continues a child that needs a person's yes, with its steps and keys, and asks for that yes.
    continues_protected_children,
    /// A conflict among the commands of a schedule is an unmet condition only if it is about a revision.
    tells_conflicts_from_conditions,
    /// Every task remembers who has cancelled it. A purge, a person's no and a cancel by its number withdraw a child.
    /// The cancel of an ended task reaches the descendants that were retried without it.
    remembers_all_cancels,
    /// A pause or a revocation leaves a message with the webhook sender.
    completes_pushes,
    /// A child remembers that it was retried without its parent.
    follows_lone_retries,
    /// A task waits while a person is asked whether it may lead to more tasks, and dies of a no.
    waits_for_more_descendants,
}

since! { V0_5:
    /// Failures, cancels and retries follow the eight rules of replay, and a wait that can never end is refused.
    replays_by_rules,
    /// The limits of a space for tasks and their memory refuse new work, and nothing that a running task records or spawns.
    spares_running_tasks,
    /// A grant or a new token keeps the confinement of its name, a table's tokens reach only keys, and limits and cards need a right of their own.
    keeps_confinements,
    /// The pause and the budget of an agent bind the names that it creates.
    binds_created_names,
    /// Only the credential of a voter casts its vote.
    binds_voters,
    /// A message of a group whose lease was lost is delivered alone.
    isolates_lost_messages,
    /// Messages that are unread or unfinished are not deleted in silence.
    keeps_unread,
    /// A person is asked about a ballot whose commands are refused.
    asks_about_refused_ballots,
    /// The questions, reasons and warnings of tasks may be payloads.
    has_erasable_texts,
    /// Storing a blob again replaces its erased parts.
    replaces_erased_blobs,
    /// Texts and documents also keep the blobs that they named before release 0.4, and deleting or unpinning a blob can be protected.
    guards_blobs,
}
