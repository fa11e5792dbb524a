//! The versions of the fold's rules, and their differences.
//!
//! Every entry names the version it was written under and is always folded by the rules of that version, so an old log still gives the digests recorded in it.
//! A node writes the newest version that it supports as soon as it leads. So the leader of a cluster is upgraded last: a member stops at an entry that it cannot read.
//!
//! A release with a new state machine also has a new version, so that older members stop instead of skipping its commands: version 4 has `text` and `agent.report`, version 5 has `redis`, version 6 has `ledger` and councils.
//! So does one with new commands or fields: version 7 has fields of `lock.acquire`, version 8 has `queue.continue`, `lock.bind` and `fleet.spend`, version 9 has rate limits, version 10 has two options of `nack`, version 11 has steps, version 12 has calls, version 13 has more commands of Redis, version 14 has failed and nested steps, version 15 has holds and the accounts of customers, version 16 has labels, version 17 has rejected calls and the baggage of traces, version 18 has fractions in bids and transcripts, version 22 has `discard` for the tries of a step, version 23 has `force` for retries and `rate_tokens` for holds, version 24 has `abandoned` for calls and `renews` and `rests` for grace periods.
//!
//! Only this module compares versions: code that depends on the version calls one of the methods below, through `Settings::rules`.

/// The newest version that this build supports.
pub const NEWEST: u16 = 34;

/// The rules of one version.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Rules(pub u16);

impl Rules {
    /// Time without a running node does not count towards deletion by age, repeated restarts shorten the grace period, and an admin can set the time back.
    pub fn pauses_are_free(self) -> bool {
        self.0 >= 2
    }

    /// Rights are checked for everything that a command shows or changes.
    pub fn guards_everything(self) -> bool {
        self.0 >= 2
    }

    /// Names that could be mistaken for one another are refused.
    pub fn refuses_lookalikes(self) -> bool {
        self.0 >= 2
    }

    /// A ballot that can never be decided is refused.
    pub fn refuses_hopeless_ballots(self) -> bool {
        self.0 >= 2
    }

    /// A finished task records who finished it.
    pub fn remembers_doers(self) -> bool {
        self.0 >= 2
    }

    /// A message that was put back does not block messages with other keys.
    pub fn other_keys_pass(self) -> bool {
        self.0 >= 2
    }

    /// Mail is retried for days instead of an hour, and immediately when its agent sets an endpoint.
    pub fn pushes_for_days(self) -> bool {
        self.0 >= 2
    }

    /// In a new cron expression, a day field that begins with `*` restricts the other one instead of adding to it, as in crontab.
    pub fn reads_days_as_crontab(self) -> bool {
        self.0 >= 2
    }

    /// Limits hold for fleets of agents: pauses, budgets, approvals, and limits for what tasks and credentials can cause.
    pub fn limits_fleets(self) -> bool {
        self.0 >= 3
    }

    /// Parts of blobs may be stored outside of the log, so state records which of them were redacted.
    pub fn marks_redacted_parts(self) -> bool {
        self.0 >= 5
    }

    /// Pauses, budgets and protections follow the impact that a command declares, also at the Redis port.
    pub fn derives_guards(self) -> bool {
        self.0 >= 7
    }

    /// The agent that causes a command is checked: one that fires a schedule, ends a pause, votes under a new name, or retries a task with an open question.
    pub fn checks_causes(self) -> bool {
        self.0 >= 7
    }

    /// A task that a transaction ends is the parent of those that it pushes, in any order.
    pub fn ended_tasks_are_parents(self) -> bool {
        self.0 >= 7
    }

    /// Each counter of a budget is set and inherited by itself.
    pub fn budgets_by_counter(self) -> bool {
        self.0 >= 7
    }

    /// An enrolled credential loses the rights that the one it comes from loses, and keeps its balance from that one.
    pub fn narrows_enrolled(self) -> bool {
        self.0 >= 7
    }

    /// The effort of a request is limited.
    pub fn limits_effort(self) -> bool {
        self.0 >= 7
    }

    /// A waiting lock request records whether its caller is limited to prefixes.
    pub fn remembers_confined_waits(self) -> bool {
        self.0 >= 7
    }

    /// A request key can belong to a task.
    pub fn tasks_have_keys(self) -> bool {
        self.0 >= 7
    }

    /// In the search for deadlocks, the requests of an agent without a session may come from several processes.
    pub fn tells_processes_apart(self) -> bool {
        self.0 >= 7
    }

    /// In a text with both kinds of line ends, `\n` of a quote stands for either.
    pub fn matches_any_line_end(self) -> bool {
        self.0 >= 8
    }

    /// The leases that an agent held when one of them expired count as one failure together.
    pub fn counts_a_crash_once(self) -> bool {
        self.0 >= 10
    }

    /// Tasks are listed by their parent, their usage is summed, and a progress note has an event.
    pub fn follows_tasks(self) -> bool {
        self.0 >= 11
    }

    /// A step of a cron expression that is longer than its field is refused, and refusals name the field.
    pub fn checks_cron_fields(self) -> bool {
        self.0 >= 13
    }

    /// `WATCH` tells the deletions of different keys apart.
    pub fn watches_exactly(self) -> bool {
        self.0 >= 13
    }

    /// The outcomes of steps are numbered, and progress resets the counts of failures.
    pub fn numbers_outcomes(self) -> bool {
        self.0 >= 14
    }

    /// A worker rests only by comparison with others, and retries take turns with fresh work.
    pub fn compares_workers(self) -> bool {
        self.0 >= 14
    }

    /// Every question has an id, followers see what a run waits for, and the calls of a conversation keep their order.
    pub fn holds_conversations(self) -> bool {
        self.0 >= 14
    }

    /// The request keys and failed children of a task last as long as the task.
    pub fn keeps_what_runs_need(self) -> bool {
        self.0 >= 14
    }

    /// Claims say whether calls need holds, accounts have months, a question shows the present figures, and a no ends its run.
    pub fn admits_calls(self) -> bool {
        self.0 >= 15
    }

    /// The clocks of an attempt stand while a call waits for a hold, no call waits for a reservation around its task, and tokens without a cost get a warning.
    pub fn excuses_waiting_calls(self) -> bool {
        self.0 >= 16
    }

    /// An ended task keeps only the places of its payloads, and the node may compress and trim files in ways that older ones cannot read.
    pub fn seals_runs(self) -> bool {
        self.0 >= 16
    }

    /// A changed retention applies to what has ended already.
    pub fn applies_retention_at_once(self) -> bool {
        self.0 >= 16
    }

    /// Callers have shares and take turns. A call has a history, and its worker sees who made it.
    pub fn separates_callers(self) -> bool {
        self.0 >= 17
    }

    /// In a council, a new list of members counts once its nodes answer, a former member keeps only its accounts, and things have makers.
    pub fn protects_owners(self) -> bool {
        self.0 >= 18
    }

    /// Tasks have transcripts, and are listed by their exclusive key.
    pub fn keeps_transcripts(self) -> bool {
        self.0 >= 18
    }

    /// A resumed task goes to the agent that began it, if that one claims.
    pub fn returns_resumed_tasks(self) -> bool {
        self.0 >= 18
    }

    /// An approved command keeps its reply and its task, and the commands of a ballot wait for the end of a pause.
    pub fn completes_deferred(self) -> bool {
        self.0 >= 19
    }

    /// A cancel outlasts the death of its task, an interrupted step ends before it, and a restored space reuses no number.
    pub fn keeps_cancels(self) -> bool {
        self.0 >= 19
    }

    /// A recorded step that is sent again after its run was sealed does not count its usage again.
    pub fn knows_sealed_steps(self) -> bool {
        self.0 >= 20
    }

    /// The calls inside of a step do not follow a failure that happened next to that step.
    pub fn separates_branches(self) -> bool {
        self.0 >= 21
    }

    /// A warning does not recommend `retries` for a step that has them, or for a child.
    pub fn knows_last_tries(self) -> bool {
        self.0 >= 22
    }

    /// Time without a running node does not count for the grace period of a cancel.
    pub fn pauses_cancels(self) -> bool {
        self.0 >= 22
    }

    /// A cancelled task compensates after its children, and a retry does not go past a compensation.
    pub fn orders_compensations(self) -> bool {
        self.0 >= 23
    }

    /// A long call keeps its hold after the end of its lease, if its worker can still report it.
    pub fn awaits_long_calls(self) -> bool {
        self.0 >= 23
    }

    /// Texts and documents keep the blobs that they name.
    pub fn keeps_named_blobs(self) -> bool {
        self.0 >= 23
    }

    /// Budgets keep room for what an interrupted call may have cost, and rate limits for long answers.
    pub fn expects_long_answers(self) -> bool {
        self.0 >= 24
    }

    /// A purge leaves a grace period, a dead task keeps a cancel, and no retry begins inside of a compensation.
    pub fn loses_no_compensation(self) -> bool {
        self.0 >= 24
    }

    /// A grace period begins again after the death of a worker, and a longer one applies at once.
    pub fn renews_grace(self) -> bool {
        self.0 >= 24
    }

    /// An interrupted step is repeated before the compensation also if a budget has cancelled its task.
    pub fn remembers_interruptions(self) -> bool {
        self.0 >= 25
    }

    /// A retry goes on between the hold of an exclusive key and its release only by force.
    pub fn repeats_whole_blocks(self) -> bool {
        self.0 >= 25
    }

    /// A grace period does not end while its task waits for an exclusive key.
    pub fn excuses_keys(self) -> bool {
        self.0 >= 25
    }

    /// The removal of a few old events also frees the places of many later ones that were removed before.
    pub fn frees_places(self) -> bool {
        self.0 >= 25
    }

    /// A retry also guards a key that its task has taken again, and one that only resembles that of a conversation.
    pub fn guards_all_keys(self) -> bool {
        self.0 >= 26
    }

    /// A cancelled task keeps its exclusive keys until its worker has stopped it.
    pub fn lets_keys_linger(self) -> bool {
        self.0 >= 26
    }

    /// A failed attempt reopens the failures among its `discard`, also if the calls of a parallel agent have followed them.
    pub fn trusts_unhandled_failures(self) -> bool {
        self.0 >= 26
    }

    /// The retry of a child that a saga has given up on needs `force`, also if the child has no grace period.
    pub fn guards_all_children(self) -> bool {
        self.0 >= 26
    }

    /// A cancel waits for a step that keeps failing only for half of the grace period, and its compensation begins with short pauses.
    pub fn limits_repeats(self) -> bool {
        self.0 >= 27
    }

    /// `force` also reopens the failures that have ended a strict task, although steps have followed them.
    pub fn forces_strict_tasks(self) -> bool {
        self.0 >= 28
    }

    /// A restart keeps the warnings about lost answers.
    pub fn keeps_doubts(self) -> bool {
        self.0 >= 28
    }

    /// A retry asks before it replaces a child that has handled its cancel, or keeps a result that may be outdated.
    /// Failed steps that it does not forget keep their idempotency keys, and replaced children are not retried.
    /// A repeated step keeps its place among the calls, and a saga keeps its done children.
    /// A restore skips the ids of lost questions, and a push must not contradict the labels of a parent that it has not named.
    /// A task's own label replaces inherited ones with its name.
    pub fn asks_before_retries(self) -> bool {
        self.0 >= 29
    }

    /// A claim says whether a step may have begun without a record.
    pub fn reports_interruptions(self) -> bool {
        self.0 >= 29
    }

    /// A request can name the task that its pushes come from, and the labels in a fired schedule replace those of that task.
    pub fn requests_have_parents(self) -> bool {
        self.0 >= 30
    }

    /// A person decides whether a schedule makes up for firings that were refused, or that are overdue after a restore.
    /// The caller of a firing by hand gets the refusal of its commands.
    pub fn doubts_firings(self) -> bool {
        self.0 >= 30
    }

    /// A child takes its idempotency keys from its parent, and after a restore the pushes of older tasks wait for a person.
    /// A lease from before a restore records no steps.
    /// An agent cannot name a cancelled task with labels or an account as a parent, and the follow-up of its finish is cancelled too.
    pub fn holds_repeats(self) -> bool {
        self.0 >= 31
    }

    /// The retry of a saga that has died of a failed child continues that child, and then delivers the cancel that the saga has kept.
    /// A second cancel does not reach the children of a compensation, and a cancelled task with labels or an account keeps its delay.
    pub fn delivers_kept_cancels(self) -> bool {
        self.0 >= 31
    }

    /// The new result of a step that `again` has named keeps that mark, and a failed child does not go on with a body that it has outdated.
    /// `again` is refused inside of a step with a result, and before a cancel that is not handled yet.
    pub fn marks_repeated_results(self) -> bool {
        self.0 >= 31
    }

    /// A task with labels remembers who has cancelled it, and a dead child keeps a cancel by a filter.
    /// A task that waits for a person's yes remembers it too, and asks again when that cancel is taken back.
    /// A budget does not cancel what may be a refund, and `again` needs `force` if a saga has gone on from that result.
    pub fn tells_cancels_apart(self) -> bool {
        self.0 >= 31
    }

    /// The retry of a parent continues a child that needs a person's yes, with its steps and keys, and asks for that yes.
    /// A child that a spawn replaces remembers it.
    pub fn continues_protected_children(self) -> bool {
        self.0 >= 31
    }

    /// A conflict among the commands of a schedule is an unmet condition only if it is about a revision.
    pub fn tells_conflicts_from_conditions(self) -> bool {
        self.0 >= 31
    }

    /// Every task remembers who has cancelled it, and whether that was only its parent.
    /// A purge, a person's no and the cancel of a cancelled child withdraw it, and a cancel outlasts an earlier retry above it.
    /// The cancel of an ended task reaches the descendants that were retried without it, and a dead child keeps a cancel by its number.
    /// A saga that has kept a cancel gets the results of the children that have outlasted its death.
    /// A retry can name its filter, a task that misses its cancel gets a warning, and a purge does not count the children that it keeps.
    pub fn remembers_all_cancels(self) -> bool {
        self.0 >= 32
    }

    /// A pause or a revocation leaves a message with the webhook sender.
    pub fn completes_pushes(self) -> bool {
        self.0 >= 32
    }

    /// A retried child ends with its parent, also if that has forgotten its step. Only version 32 has let it go on.
    pub fn adopts_forgotten_children(self) -> bool {
        self.0 != 32
    }

    /// A withdrawn child stays cancelled when its cancelled parent is retried, unless one cancel has named that and all its children.
    /// A child that has died of only withdrawn children counts as withdrawn, and a dead child shares the stop of an ended saga.
    pub fn follows_withdrawals(self) -> bool {
        self.0 >= 33
    }

    /// A cancel or a deadline reaches the retried children of ended descendants, and a done parent remembers its cancel.
    pub fn cancels_below_ended_tasks(self) -> bool {
        self.0 >= 33
    }

    /// A restart that cancels children leaves a warning, and spares those that were retried after their steps had ended.
    pub fn warns_of_restarts(self) -> bool {
        self.0 >= 33
    }

    /// A task whose last call is a sleep of no length gets a cancel that has come between that and its finish or restart.
    pub fn repeats_last_pauses(self) -> bool {
        self.0 >= 34
    }

    /// Several cancels of one agent that name a plain parent and all its children withdraw none of them.
    pub fn resumes_plain_families(self) -> bool {
        self.0 >= 34
    }

    /// A retry names the descendants that were retried alone, and that it leaves cancelled.
    /// A purge and a person's no reach such tasks too, and they and a deadline warn of those that they spare.
    pub fn follows_lone_retries(self) -> bool {
        self.0 >= 34
    }

    /// A child keeps its cancel when a cancelled parent continues it. For any other parent, the retry asks about the descendants that have compensated.
    pub fn continues_children_with_cancels(self) -> bool {
        self.0 >= 34
    }

    /// A task waits while a person is asked whether it may lead to more tasks, and dies of a no.
    pub fn waits_for_more_descendants(self) -> bool {
        self.0 >= 34
    }
}
