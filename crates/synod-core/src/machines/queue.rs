//! `queue`: work queues. A task is delivered to one worker at a time under a lease, and retried until it is done or out of attempts.
//!
//! ```text
//!            delay · dependencies · slot               claim
//!   push ──▶ waiting ────────────────────▶ ready ─────────────▶ leased ──finish──▶ done
//!               ▲                            ▲                  │ │ │ │
//!               │                            └──── release ─────┘ │ │ └──park──▶ parked ──answer──▶ ready
//!               └─────────────── backoff ◀── fail · expiry ───────┘ │
//!                                                └─ last attempt ───┴──▶ dead ──retry──▶ ready
//!   cancel: from anywhere but done and dead ──▶ cancelled ──retry──▶ ready
//! ```
//!
//! A task has at most one live lease. Each lease has a fence that is newer than every earlier one; a command with an old fence is refused as `stale`.
//! Claims that find no task wait, ordered by ticket. They are granted in that order at the end of the request that makes a task ready, but the agent that began a task goes first. `shift` is the only function that makes a task ready, so no path can skip the waiting claims.
//!
//! Invariants:
//! - The states of a queue's tasks add up to the number of tasks pushed into it.
//! - A task is in the ready set, or in the lane of its rate key, exactly while it is ready, and has a lease row exactly while it is leased.
//! - A task occupies a slot of its concurrency key exactly while it is ready or leased.
//! - A queue that is not paused or limited never has both a task in the ready set and a waiting claim that could take it.
//!
//! Handled elsewhere: the meaning of a body (opaque here), the liveness of workers (`agent` reports ended sessions), retried pushes (request keys make every command idempotent).
//!
//! Modules, in the order of a task's life: `vocabulary`, `rows`, `push`, `origin` (limits for what tasks and credentials cause), `claim`, `begun` (who gets a resumed task), `hold` (commands of the holder), `life` (state transitions), `blame` (failing workers, outages), `presence` (killed workers), `limit` and `pace` (rate limits for claims and for calls), `payers` (budgets of runs and customers), `labels`, `run` (steps, waits, children, output, transcripts), `continuation` (work that goes on in another task), `expose` (cards), `call` (tasks whose pusher can be asked and notified), `exchange` (their history), `outsider` (the role `caller`), `share` (what each caller holds, and whose turn it is), `keep` (what outlasts retention), `wake`, `manage` (commands for operators), `decide` (questions of guards), `lookup`, `ask`, `list`, `why`, `check`.

mod ask;
mod begun;
mod blame;
mod call;
mod check;
mod claim;
mod continuation;
mod decide;
mod exchange;
mod expose;
mod hold;
mod keep;
mod labels;
mod life;
mod limit;
mod list;
mod lookup;
mod manage;
mod origin;
mod outsider;
mod pace;
mod payers;
mod presence;
mod push;
mod restored;
mod rows;
mod run;
mod share;
mod vocabulary;
mod wake;
mod why;

pub use labels::is_replaced;
pub(crate) use run::quoted;
pub use share::Load;
pub use vocabulary::Queues as ListQueues;
pub use vocabulary::*;

use crate::causes::Origin;
use crate::ids::{Fence, Index, Millis, Serial, Timestamp};
use crate::machine::{Context, Hooks, Out, Room, Unpark, Verdict, View};
use crate::machines::{Breakers, LostLease, passed};
use crate::pauses::Gap;
use crate::reaction::Reaction;
use crate::record::Field;
use crate::refusal::Refusal;
use crate::settings::Settings;
use crate::tables::{Bodies, Body, Cell, Map, Mentions, Ordered, Table, Timers};
use crate::{machine, tables};
use call::CallRow;
use expose::CardRow;
pub(crate) use keep::KeptReply;
use keep::KeptUnique;
use rows::{
    Extra, Family, LeaseRow, LimitRow, PastAttempt, Place, Pusher, QueueRow, Slots, StuckLimits, Tally,
    TaskRow, Waiter, Worker,
};
use run::{Awaits, CancelEvent, ChunkRow, Course, Owner, Run, SignalRow, StepRow, Used, WHOLE};

tables! {
    /// The state of all queues.
    pub(crate) struct Tables {
        /// Queues by number.
        queues: Table<QueueRow>,
        /// Queue numbers by name.
        names: Map<Box<str>, u32>,
        /// Task counts by queue.
        tallies: Table<Tally>,
        /// Tasks.
        tasks: Table<TaskRow>,
        /// Fields that only some tasks have.
        extras: Table<Box<Extra>>,
        /// Attempts that did not finish, by the fence of their lease.
        past_attempts: Map<(Serial, Fence), PastAttempt>,
        /// Leases by task.
        leases: Table<LeaseRow>,
        /// (agent, task): the leases of each agent.
        held: Ordered<(Serial, Serial)>,
        /// Number of leases, by agent.
        loads: Table<u32>,
        /// Bodies by task.
        bodies: Bodies,
        /// Results by task.
        results: Bodies,
        /// Progress notes by task.
        notes: Bodies,
        /// Answers by task.
        answers: Bodies,
        /// Total bytes of bodies, results, notes and answers.
        bytes: Cell<u64>,
        /// (queue, capability, rank): tasks that can be claimed.
        ready: Ordered<Place>,
        /// (queue, task): waiting tasks.
        waiting: Ordered<(u32, Serial)>,
        /// (queue, time, task): ended tasks, oldest first.
        ended: Ordered<(u32, Millis, Serial)>,
        /// Ends of delays and leases, by task.
        timers: Timers,
        /// When to look for ended tasks to delete, by queue.
        keep: Timers,
        /// Capability numbers; 0 means that no capability is needed.
        capabilities: Map<Box<str>, u32>,
        /// Tasks by unique key.
        unique: Map<(u32, Box<str>), Serial>,
        /// (dependency, task): which tasks wait for a dependency.
        dependents: Ordered<(Serial, Serial)>,
        /// Slots by concurrency key.
        slots: Map<(u32, Box<str>), Slots>,
        /// The newest number of a row in `slots`.
        slots_ids: Cell<u64>,
        /// (slots, rank): tasks that wait for a slot.
        line: Ordered<(u64, u64)>,
        /// Waiting claims, by ticket.
        waiters: Table<Waiter>,
        /// (queue, capability, ticket): the order of waiting claims.
        lines: Ordered<Place>,
        /// (queue, capability) with a ready task and waiting claims: served when the request ends.
        touched: Ordered<(u32, u32)>,
        /// Agents that have claimed.
        workers: Table<Worker>,
    } later {
        /// Who finished a task.
        doers: Table<Serial>,
    } later {
        /// Where tasks come from that another task led to.
        origins: Table<Origin>,
        /// (first task, task): the tasks that a task led to.
        kin: Ordered<(Serial, Serial)>,
        /// Families of tasks, by their first task.
        families: Table<Family>,
        /// Principals that push tasks and are not admins.
        pushers: Table<Pusher>,
        /// Their numbers.
        pusher_ids: Map<Box<str>, Serial>,
        /// Who pushed a task, if not an admin.
        pushed_by: Table<Serial>,
        /// (matter, subject): the task with the question that was put to a person.
        decisions: Map<(u32, Box<str>), Serial>,
        /// Leases that were taken away, whose holders may still report once what they have used.
        lost: Ordered<LostLease>,
    } later {
        /// Rate limits.
        limits: Table<LimitRow>,
        /// Their numbers, by name and whether it is that of a key.
        limit_ids: Map<(Box<str>, u32), Serial>,
        /// The newest of these numbers.
        limit_count: Cell<u64>,
        /// (limit, time, fence): the newest claims of each limit.
        claims: Ordered<(Serial, Millis, Serial)>,
        /// When closed limits open.
        reopen: Timers,
        /// (rate key, place): the ready tasks that have a key.
        lanes: Map<(Box<str>, Place), ()>,
    } later {
        /// Tasks that have steps, signals or output.
        runs: Table<Run>,
        /// Steps by task and number.
        steps: Map<(Serial, u32), StepRow>,
        /// (task, hash of the name, occurrence, number) of each step.
        step_names: Ordered<(Serial, u64, u32, u32)>,
        /// Signals that have not been received, by task, hash of the name and number.
        signals: Map<(Serial, u64, u32), SignalRow>,
        /// Output by task and number.
        chunks: Map<(Serial, u32), ChunkRow>,
        /// What steps, signals and chunks count for `bodies_max_bytes`.
        run_memory: Cell<u64>,
        /// (index, ordinal, task, number): their payloads in the log.
        spots: Ordered<(Index, u32, Serial, u32)>,
        /// The blobs that those mention.
        spot_mentions: Mentions,
        /// Their total length in bytes.
        spot_bytes: Cell<u64>,
        /// What suspended tasks wait for.
        awaits: Table<Awaits>,
        /// (task, step, group): the unfinished children that they wait for.
        awaited: Ordered<(Serial, u32, u32)>,
        /// The step that spawned a task.
        owners: Table<Owner>,
        /// (parent, child, step): the steps that have spawned, also if the child is deleted.
        spawned: Ordered<(Serial, Serial, u32)>,
        /// (parent, child): unfinished children.
        children: Ordered<(Serial, Serial)>,
        /// Ended tasks whose children are being cancelled.
        orphans: Ordered<Serial>,
        /// (parent, task): the tasks that a task has pushed or spawned.
        offspring: Ordered<(Serial, Serial)>,
        /// What tasks have used.
        used: Table<Used>,
    } later {
        /// The cards of exposed queues, by name.
        cards: Map<Box<str>, CardRow>,
        /// Tasks that are calls.
        calls: Table<Box<CallRow>>,
        /// (principal, (queue, change of phase, task)): the calls of each principal.
        calls_by: Map<(Box<str>, (u32, Millis, Serial)), ()>,
        /// (caller, kind of account): used up budgets of callers.
        spent_callers: Map<(Box<str>, u32), ()>,
    } later {
        /// How the runs of tasks have gone.
        courses: Table<Course>,
        /// When unfinished tasks are cancelled: at their deadlines, or at the ends of their grace periods.
        deadlines: Timers,
        /// The lines of exclusive keys: task and step, by key and ticket.
        turns: Map<(Box<str>, Fence), (Serial, u32)>,
        /// The reverse.
        turns_of: Map<(Serial, u32), (Box<str>, Fence)>,
        /// Unique keys that outlast their tasks.
        kept_unique: Table<KeptUnique>,
        /// When those are freed.
        unique_ends: Timers,
        /// Failed children that are kept for their parents; they are not in `ended`.
        pinned: Ordered<Serial>,
        /// Replies by task and request key.
        replies: Map<(Serial, [u8; 16]), KeptReply>,
        /// Their size in bytes.
        reply_memory: Cell<u64>,
        /// The first task whose step keys are the same in all languages; 0 if there is none.
        common_keys_from: Cell<u64>,
        /// The details of open questions, by task.
        details: Bodies,
        /// The schemas of their answers.
        schemas: Bodies,
        /// Workers whose last attempt has failed.
        breakers: Breakers,
        /// Queues whose last grant was a retry.
        retried_last: Ordered<Serial>,
        /// The agent and the process of each `attend`, by ticket.
        processes: Table<(Serial, u64)>,
        /// Those that this request has withdrawn.
        left: Ordered<Serial>,
        /// When the leases of withdrawn ones end.
        absent: Timers,
    } later {
        /// The customer and the pushed budgets that pay for a task.
        payers: Table<Vec<(u32, Box<str>)>>,
        /// The reverse.
        payees: Map<((u32, Box<str>), Serial), ()>,
        /// What used up budgets have spent, in words.
        spent: Map<(u32, Box<str>), Box<str>>,
        /// 1 if the fleet has budgets besides those of pushes.
        has_budgets: Cell<u64>,
        /// Tasks that a budget has cancelled, and that may still compensate.
        winding_up: Ordered<Serial>,
        /// What calls wait for, by task and ticket.
        waiting_calls: Map<(Serial, Serial), Box<str>>,
        /// The fences of leases with holds that this request has ended.
        ended_leases: Ordered<Serial>,
        /// The pushed budgets whose last task it has deleted.
        deleted_runs: Ordered<Serial>,
        /// The rate limits that count calls.
        paces: Table<pace::Pace>,
        /// Their newest calls, by limit and hold: until when each counts, and its tokens.
        paced: Map<(Serial, Serial), (Millis, u64)>,
    } later {
        /// The steps and chunks of ended tasks.
        sealed: Table<run::Sealed>,
        /// (index, task): the oldest payload of each.
        sealed_from: Ordered<(Index, Serial)>,
        /// Tasks that may be sealed when the request ends.
        unsealed: Ordered<Serial>,
        /// The labels of tasks, sorted. `payees` has the reverse.
        labels: Table<Vec<Box<str>>>,
    } later {
        /// The answers in the histories of calls, each under a number of its own.
        exchanged: Bodies,
        /// What the tasks of each caller hold.
        caller_loads: Map<Box<str>, Load>,
        /// Rises with each change of these.
        load_changes: Cell<u64>,
        /// What each of these tasks counts for.
        charges: Table<share::Charge>,
        /// The callers of each queue.
        queue_callers: Map<(u32, Box<str>), share::Standing>,
        /// Their ended tasks.
        callers_ended: Map<((u32, Box<str>), Serial), ()>,
    } later {
        /// The entries of transcripts, by task and number.
        entries: Map<(Serial, u32), run::EntryRow>,
        /// Their number and bytes, by task.
        transcribed: Table<run::Transcribed>,
        /// The agent that has last suspended or parked a task, if its lease was bound to a session.
        beginners: Table<Serial>,
        /// (agent, task): those of these tasks that are ready.
        resumed: Ordered<(Serial, Serial)>,
    } later {
        /// Those of `ended_leases` whose holders have died or stop.
        deserted_leases: Ordered<Serial>,
    } later {
        /// Those of `paced` that run and may have more tokens: how many.
        open_ended: Map<(Serial, Serial), u64>,
        /// By rate limit: until when its longest call is remembered, and the tokens that it has left of its hold.
        long_calls: Table<(Millis, u64)>,
    } later {
        /// The lost leases that keep exclusive keys, by fence.
        lingering: Table<rows::Lingering>,
        /// When they free them at the latest.
        linger_ends: Timers,
    } later {
        /// The tasks below this number are from before a restore; 0 without one.
        restored_below: Cell<u64>,
        /// The tasks that they have pushed, and that wait for a person.
        repeats: Ordered<Serial>,
        /// What stands for the numbers of children in their idempotency keys.
        key_bases: Table<[u8; 16]>,
        /// How many equal children there were, by parent, its restarts, and a hash of their content.
        spawns: Map<(Serial, (u32, u64)), u64>,
    } later {
        /// Questions, reasons and warnings, each under a number of its own.
        texts: Bodies,
        /// The newest of these numbers.
        text_count: Cell<u64>,
        /// The texts by task and digest.
        text_rows: Map<(Serial, [u8; 8]), run::TextRow>,
        /// How many texts a task quoted when it last forgot the others.
        texts_quoted: Table<u32>,
        /// The first index after the upgrade to such texts; 0 if the space has always had them.
        erasable_from: Cell<u64>,
        /// The newest serial before that upgrade.
        erasable_above: Cell<u64>,
        /// Tasks whose previous lease was lost.
        suspects: super::Suspects,
        /// How many ended tasks of a queue the memory of the leading node can hold; 0 if it has not said.
        fitting: Cell<u64>,
    }
}

machine!(Queues = 2 "queue", has_queue in names, has_card in cards);

/// Stands for "no capability needed".
const NO_CAPABILITY: u32 = 0;

/// The top bits of a body's number tell which kind of body it is.
const RESULT: u64 = 1 << 60;
const NOTE: u64 = 2 << 60;
const ANSWER: u64 = 3 << 60;
const DETAILS: u64 = 4 << 60;
const SCHEMA: u64 = 5 << 60;
const EXCHANGED: u64 = 6 << 60;

impl Hooks for Queues {
    fn settle(&mut self, moment: Timestamp, settings: &Settings, out: &mut Out) {
        if !self.tables.left.is_empty() {
            self.note_absences(moment.time, settings);
        }
        self.offer(moment, settings, out);
        if !self.tables.unsealed.is_empty() {
            self.seal_ended(moment.time);
        }
    }

    fn wake(&mut self, moment: Timestamp, settings: &Settings, budget: &mut u64, out: &mut Out) {
        self.sweep(moment.time, settings, budget, out);
        while let Some(task) = passed(&self.tables.timers, moment.time, *budget) {
            *budget -= 1;
            self.fall_due_one(task, moment.time, settings, out);
        }
        while let Some(ticket) = passed(&self.tables.absent, moment.time, *budget) {
            *budget -= 1;
            self.give_up_on(ticket, moment.time, settings, out);
        }
        while let Some(task) = passed(&self.tables.deadlines, moment.time, *budget) {
            *budget -= 1;
            self.pass_deadline(task, moment.time, settings, out);
        }
        while let Some(lease) = passed(&self.tables.linger_ends, moment.time, *budget) {
            *budget -= 1;
            self.end_lingering(lease, moment.time, out);
        }
        while let Some(task) = passed(&self.tables.unique_ends, moment.time, *budget) {
            *budget -= 1;
            self.free_kept_unique(task);
        }
        while let Some(limit) = passed(&self.tables.reopen, moment.time, *budget) {
            *budget -= 1;
            self.review(limit, moment.time);
        }
        while let Some(queue) = passed(&self.tables.keep, moment.time, *budget) {
            self.forget_due(queue.0 as u32, moment.time, settings, budget, out);
        }
    }

    fn retime(&mut self, before: &Settings, settings: &Settings, now: Millis) {
        if (before.task_keep_ms, before.task_keep_max) != (settings.task_keep_ms, settings.task_keep_max) {
            self.tables.keep.change_all(|_, _| now);
        }
        if (before.stuck_ms, before.stuck_requeue_ms) != (settings.stuck_ms, settings.stuck_requeue_ms) {
            for (task, lease) in
                self.tables.leases.iter().map(|(task, lease)| (task, *lease)).collect::<Vec<_>>()
            {
                self.arm_lease(task, &lease, StuckLimits::of(settings));
            }
        }
    }

    fn due(&self) -> Option<Millis> {
        let orphans = (!self.tables.orphans.is_empty() || self.has_ends()).then_some(Millis(0));
        let Tables { timers, keep, reopen, deadlines, unique_ends, absent, linger_ends, .. } = &self.tables;
        let all = [timers, keep, reopen, deadlines, unique_ends, absent, linger_ends];
        all.into_iter().filter_map(Timers::due).chain(orphans).min()
    }

    fn appointed(&self) -> Option<Millis> {
        self.tables.timers.due()
    }

    fn unpark(&mut self, ticket: Index, why: Unpark, out: &mut Out) {
        if self.tables.processes.has(Serial(ticket.0)) {
            return self.end_attendance(ticket, why, out);
        }
        self.leave_line(ticket);
        if why != Unpark::Withdrawn {
            out.answer(ticket, &Claimed { tasks: Vec::new() });
        }
    }

    fn give_back(&mut self, agent: Serial, ticket: Index, moment: Timestamp, out: &mut Out) {
        for task in self.held_by(agent) {
            if self.tables.leases.get(task).is_some_and(|lease| lease.ticket == ticket) {
                self.put_back(task, moment.time, out);
            }
        }
    }

    fn react(&mut self, reaction: &Reaction, moment: Timestamp, settings: &Settings, out: &mut Out) {
        match reaction {
            // A new task with the number of a lost one would get its idempotency keys and its signals.
            Reaction::RequestsLost { .. } if settings.rules().guards_restored_tasks() => {
                out.skip_serials();
                self.skip_numbers();
                self.note_restore(moment.time, settings, out);
            }
            Reaction::Unasked { matter: super::Matter::Restore, .. } => self.ask_about_repeats(out),
            Reaction::SessionEnded { agent, session, .. } => {
                for task in self.held_by(*agent) {
                    if self.tables.leases.get(task).is_some_and(|lease| lease.session == Some(*session)) {
                        self.expire(task, "session", moment.time, settings, out);
                    }
                }
            }
            Reaction::Recalled { agent } => {
                for task in self.held_by(*agent) {
                    self.lose_lease(task, settings);
                    self.put_back(task, moment.time, out);
                }
            }
            Reaction::Abandoned { tasks } => {
                for task in tasks {
                    if self.is_unfinished(*task) {
                        let why = "the task that it continues was given up or taken back";
                        self.cancel_one(*task, Some(why), moment.time, settings, out);
                    }
                }
            }
            Reaction::Orphaned => self.sweep(moment.time, settings, &mut { settings.wake_max }, out),
            Reaction::Moot { matter, subject } => {
                self.close_question(*matter, subject.clone(), moment.time, settings, out)
            }
            Reaction::Watched { task } => self.watch(*task, out),
            Reaction::Overspent { of, name, spent } => self.note_spent(*of, name, Some(spent)),
            Reaction::NoMore { of, name } => self.press_again(&(*of as u32, name.clone()), moment.time, out),
            Reaction::CallLeft { task, ticket } => {
                self.end_call_wait((*task, *ticket), moment.time, settings)
            }
            Reaction::Budget { of, name, used_up } => {
                self.obey((*of, name), used_up.as_deref(), moment.time, settings, out)
            }
            _ => {}
        }
    }

    fn revive(&mut self, gap: &Gap, settings: &Settings) {
        self.forget_absences();
        self.prolong_cancels(gap.away);
        let Gap { now, .. } = *gap;
        let grace = settings.grace_ms;
        let late: Vec<Serial> = self.tables.timers.before(now.plus(grace)).map(|(_, task)| task).collect();
        for task in late {
            if let Some(lease) = self.tables.leases.edit(task) {
                let floor = now.plus(lease.lease_ms.min(grace));
                lease.until = lease.until.max(floor);
                lease.heard = lease.heard.max(now);
                lease.timeout_at = lease.timeout_at.map(|at| at.max(floor));
                let lease = *lease;
                self.arm_lease(task, &lease, StuckLimits::of(settings));
            }
        }
    }

    fn recall(command: &Command<'_>, ordinal: u32, record: &mut Vec<u8>) -> Option<&'static [Field]> {
        use Command::{Annotate, Emit, Push, Signal, Step};
        matches!(command, Step(_) | Signal(_) | Emit(_) | Push(_) | Annotate(_))
            .then(|| run::quote(command, ordinal, record))?
    }

    fn quote(command: &Command<'_>, ordinal: u32, record: &mut Vec<u8>) -> Option<&'static [Field]> {
        run::quote(command, ordinal, record)
    }

    fn keeps(&self, index: Index, _: &Command<'_>, ordinal: u32) -> bool {
        self.refers_to(index, ordinal)
    }

    fn oldest(&self) -> Option<Index> {
        let sealed = self.tables.sealed_from.iter().next().map(|(index, _)| index);
        self.tables.spots.iter().next().map(|(index, ..)| index).into_iter().chain(sealed).min()
    }

    fn referred(&self) -> u64 {
        let Tables { spot_bytes, bodies, results, answers, exchanged, .. } = &self.tables;
        spot_bytes.get()
            + [bodies, results, answers, exchanged].iter().map(|of| of.logged_bytes()).sum::<u64>()
    }

    fn body(&self, key: Serial) -> Option<&Body> {
        let task = Serial(key.0 & (RESULT - 1));
        match key.0 & !(RESULT - 1) {
            0 => self.tables.bodies.get(task),
            RESULT => self.tables.results.get(task),
            NOTE => self.tables.notes.get(task),
            DETAILS => self.tables.details.get(task),
            SCHEMA => self.tables.schemas.get(task),
            EXCHANGED => self.tables.exchanged.get(task),
            _ => self.tables.answers.get(task),
        }
    }

    #[cfg(debug_assertions)]
    fn check(&self) {
        self.check_tasks();
        self.check_lines();
        self.check_origins();
        self.check_repeats();
        self.check_limits();
        self.check_runs();
        self.check_calls();
        self.check_loads();
        self.check_beginners();
    }
}
