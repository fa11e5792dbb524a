//! `pipeline`: multi-stage work. Items pass through stages, fan out, and are gathered again; every job is finished exactly once.
//!
//! ```text
//!            ┌─▶ read ─┐                       each stage turns its input into the input of the next one
//!   split ───┼─▶ read ─┼──▶ vote ──▶ done      `split` fans out: each of its outputs becomes a separate job in the next stage
//!            └─▶ read ─┘                       `vote` gathers: one job, when all jobs of the fan-out are over
//!
//!   a job:   gathering ──all inputs──▶ ready ──take──▶ leased ──finish──▶ done ──▶ outputs, in the next stages
//!                                       ▲  ▲            │  │ └ release ─▶ ready
//!                                       │  └─ waiting ◀─┘  fail · expiry
//!                                       │     backoff      └─ last attempt ─▶ dead ── wait · fail · skip
//!                                       └────────────────── retry ───────────┘
//!
//!   an item: running ⇄ stalled (only dead letters are left) ──▶ done · failed · cancelled
//! ```
//!
//! A pipeline is data: a list of stages. Each names the stages before it, whether it fans out, and whose fan-out it gathers.
//! A stage is listed after the stages before it, so there are no cycles. Fan-outs are closed from the inside out, so every job has one place: its position in each open fan-out.
//! An item follows the version that it was started with. How the jobs of a stage are handled (capability, concurrency, attempts, leases) follows the newest version.
//!
//! The outputs of a job, its end and the start of the next jobs are one command, and therefore one entry: no output is lost or duplicated.
//! Payloads are opaque here, so only a worker can split one: it finishes a job with several outputs, and a gathering job gets several inputs.
//!
//! Invariants:
//! - The states of a pipeline's items add up to the items started, and those of a stage's jobs to the jobs created.
//! - A job can be taken exactly when each of its inputs has arrived or was skipped.
//! - A job has a lease row exactly while it is leased.
//! - A stage that is not paused never has a ready job, room for it, and a waiting request that could take it.
//!
//! Not included: the meaning of a payload; conditions (a worker can fan out to no outputs instead); pauses for workers that fail repeatedly (their jobs back off).
//!
//! Modules, in the order of an item's life: `vocabulary`, `rows`, `define`, `start`, `flow` (how outputs become inputs), `take`, `hold` (commands of a job's holder), `life` (state transitions), `wake`, `manage` (commands for operators), `ask`, `why`, `check`.

mod ask;
mod blame;
mod check;
mod define;
mod flow;
mod hold;
mod life;
mod manage;
mod rows;
mod start;
mod take;
mod vocabulary;
mod wake;
mod why;

pub use vocabulary::*;

use crate::ids::{Fence, Index, Millis, Serial, Timestamp};
use crate::machine::{Context, Hooks, Out, Room, Unpark, Verdict, View};
use crate::machines::Breakers;
use crate::machines::Halt;
use crate::machines::{LostLease, Of, Suspects, passed};
use crate::pauses::Gap;
use crate::reaction::Reaction;
use crate::refusal::{Refusal, not_found};
use crate::settings::Settings;
use crate::tables::{Bodies, Body, Cell, Map, Ordered, Table, Timers};
use crate::{machine, tables};
use rows::{
    InputRow, ItemRow, JobRow, LeaseRow, Node, PastAttempt, PipelineRow, Plan, Spot, StageRow, Tally, Waiter,
};

tables! {
    /// The state of all pipelines.
    pub(crate) struct Tables {
        /// Pipelines by number.
        pipelines: Table<PipelineRow>,
        /// Pipeline numbers by name.
        names: Map<Box<str>, Serial>,
        /// (pipeline, version): the stages of a version and how they are connected.
        plans: Map<(Serial, u64), Plan>,
        /// (pipeline, version): number of stored items.
        users: Map<(Serial, u64), u64>,
        /// Stages by number.
        stages: Table<StageRow>,
        /// (pipeline, name): the stages of every version that has stored items.
        stage_names: Map<(Serial, Box<str>), Serial>,
        /// Number of items in each `ItemState`, by pipeline.
        item_tallies: Table<Tally<5>>,
        /// Number of jobs in each `JobState`, by stage.
        job_tallies: Table<Tally<8>>,
        /// Items.
        items: Table<ItemRow>,
        /// (pipeline, time, item): ended items, oldest first.
        ended: Ordered<(Serial, Millis, Serial)>,
        /// Number of ended items, by pipeline.
        kept: Table<u64>,
        /// Jobs.
        jobs: Table<JobRow>,
        /// (item, job): the jobs of an item.
        jobs_of: Ordered<(Serial, Serial)>,
        /// (spot, node): the job at this place.
        spots: Map<(Spot, u32), Serial>,
        /// The inputs of each job that is not over.
        inputs: Ordered<InputRow>,
        /// (job, ordinal, output): the outputs of each job.
        outputs: Ordered<(Serial, u32, Serial)>,
        /// Number of jobs that still need an output; 0 for a result.
        uses: Table<u32>,
        /// Bodies by output; the body of an item by the item.
        bodies: Bodies,
        /// Total bytes of bodies.
        bytes: Cell<u64>,
        /// The current or last holder of each job.
        holders: Table<Box<str>>,
        /// Attempts that did not finish, by the fence of their lease.
        past_attempts: Map<(Serial, Fence), PastAttempt>,
        /// (stage, item, job): jobs that can be taken.
        ready: Ordered<(Serial, Serial, Serial)>,
        /// Leases by job.
        leases: Table<LeaseRow>,
        /// (agent, job): the leases of each agent.
        held: Ordered<(Serial, Serial)>,
        /// Number of leases, by agent.
        loads: Table<u32>,
        /// Ends of delays and leases, by job.
        timers: Timers,
        /// When to look for ended items to delete, by pipeline.
        keep: Timers,
        /// Capability numbers; 0 means that no capability is needed.
        capabilities: Map<Box<str>, u32>,
        /// Waiting requests, by ticket.
        waiters: Table<Waiter>,
        /// (stage or pipeline, capability, ticket): the order of waiting requests.
        lines: Ordered<(Serial, u32, Index)>,
        /// Stages that may have a job for a waiting request: served when the request ends.
        touched: Ordered<Serial>,
    } later {
        /// Leases that were taken away, whose holders may still report once what they have used.
        lost: Ordered<LostLease>,
        /// Pipelines whose budget is used up.
        closed: Table<()>,
    } later {
        /// Who paused a pipeline or a stage.
        halts: Table<Halt>,
    } later {
        /// Workers whose last attempt has failed.
        breakers: Breakers,
        /// Stages whose last grant was a retry.
        retried_last: Ordered<Serial>,
    } later {
        /// Jobs whose previous lease was lost.
        suspects: Suspects,
    }
}

machine!(Pipelines = 13 "pipeline", has in names);

impl Hooks for Pipelines {
    fn settle(&mut self, moment: Timestamp, settings: &Settings, out: &mut Out) {
        self.offer(moment, settings, out);
    }

    fn wake(&mut self, moment: Timestamp, settings: &Settings, budget: &mut u64, out: &mut Out) {
        while let Some(job) = passed(&self.tables.timers, moment.time, *budget) {
            *budget -= 1;
            self.fall_due_one(job, moment.time, settings, out);
        }
        while let Some(pipeline) = passed(&self.tables.keep, moment.time, *budget) {
            self.forget_due(pipeline, moment.time, settings, budget, out);
        }
    }

    fn retime(&mut self, before: &Settings, settings: &Settings, now: Millis) {
        if (before.item_keep_ms, before.item_keep_max) != (settings.item_keep_ms, settings.item_keep_max) {
            self.tables.keep.change_all(|_, _| now);
        }
    }

    fn due(&self) -> Option<Millis> {
        [self.tables.timers.due(), self.tables.keep.due()].into_iter().flatten().min()
    }

    fn unpark(&mut self, ticket: Index, why: Unpark, out: &mut Out) {
        self.leave_line(ticket);
        if why != Unpark::Withdrawn {
            out.answer(ticket, &Taken { jobs: Vec::new() });
        }
    }

    fn give_back(&mut self, agent: Serial, ticket: Index, moment: Timestamp, out: &mut Out) {
        for job in self.held_by(agent) {
            if self.tables.leases.get(job).is_some_and(|lease| lease.ticket == ticket) {
                self.put_back(job, moment.time, out);
            }
        }
    }

    fn react(&mut self, reaction: &Reaction, moment: Timestamp, settings: &Settings, out: &mut Out) {
        match *reaction {
            Reaction::SessionEnded { agent, session, .. } => {
                for job in self.held_by(agent) {
                    if self.tables.leases.get(job).is_some_and(|lease| lease.session == Some(session)) {
                        self.expire(job, "session", moment.time, settings, out);
                    }
                }
            }
            Reaction::Recalled { agent } => {
                for job in self.held_by(agent) {
                    self.lose_lease(job, settings);
                    self.put_back(job, moment.time, out);
                }
            }
            Reaction::Budget { of: Of::Pipeline, ref name, ref used_up } => {
                let Some(&pipeline) = self.tables.names.get(name) else { return };
                match used_up {
                    Some(_) => self.tables.closed.put(pipeline, ()),
                    None => drop(self.tables.closed.del(pipeline)),
                }
                self.touch_all(pipeline);
            }
            _ => {}
        }
    }

    fn revive(&mut self, gap: &Gap, settings: &Settings) {
        let Gap { now, .. } = *gap;
        let grace = settings.grace_ms;
        let late: Vec<Serial> = self.tables.timers.before(now.plus(grace)).map(|(_, job)| job).collect();
        for job in late {
            if let Some(lease) = self.tables.leases.edit(job) {
                let floor = now.plus(lease.lease_ms.min(grace));
                lease.until = lease.until.max(floor);
                lease.timeout_at = lease.timeout_at.map(|at| at.max(floor));
                let lease = *lease;
                self.arm_lease(job, &lease);
            }
        }
    }

    fn body(&self, key: Serial) -> Option<&Body> {
        self.tables.bodies.get(key)
    }

    #[cfg(debug_assertions)]
    fn check(&self) {
        self.check_items();
        self.check_jobs();
        self.check_inputs();
        self.check_lines();
    }
}

impl Pipelines {
    fn find_pipeline(&self, name: &str) -> Result<Serial, Refusal> {
        self.tables.names.get(name).copied().ok_or_else(|| {
            not_found(format!(
                "there is no pipeline `{name}`; create it with `synod pipeline define`, or list pipelines with `synod pipeline pipelines`"
            ))
        })
    }

    fn find_stage(&self, pipeline: Serial, name: &str) -> Result<Serial, Refusal> {
        self.tables.stage_names.get(&(pipeline, Box::<str>::from(name))).copied().ok_or_else(|| {
            let named: Vec<String> =
                self.stages_of(pipeline).map(|(name, _)| format!("`{name}`")).take(10).collect();
            not_found(format!(
                "pipeline `{}` has no stage `{name}`; use one of {}",
                self.pipeline_name(pipeline),
                named.join(", ")
            ))
        })
    }

    /// Every stage of a pipeline, by name.
    fn stages_of(&self, pipeline: Serial) -> impl Iterator<Item = (&str, Serial)> + '_ {
        let (first, last) =
            ((pipeline, Box::<str>::from("")), (Serial(pipeline.0 + 1), Box::<str>::from("")));
        self.tables.stage_names.range(first..last).map(|((_, name), stage)| (&**name, *stage))
    }

    fn pipeline_name(&self, pipeline: Serial) -> &str {
        self.tables.pipelines.get(pipeline).map_or("", |row| &row.name)
    }

    fn stage_name(&self, stage: Serial) -> &str {
        self.tables.stages.get(stage).map_or("", |row| &row.name)
    }

    /// The name of an item's pipeline; empty when the item does not exist.
    pub(crate) fn pipeline_of(&self, item: Serial) -> &str {
        self.tables.items.get(item).map_or("", |row| self.pipeline_name(row.pipeline))
    }

    pub(crate) fn item_of(&self, job: Serial) -> Option<Serial> {
        self.tables.jobs.get(job).map(|row| row.item)
    }

    pub(crate) fn pipeline_of_job(&self, job: Serial) -> &str {
        self.tables.jobs.get(job).map_or("", |row| self.pipeline_of(row.item))
    }

    /// The same, by the number of an item or of one of its jobs.
    fn pipeline_of_either(&self, id: Serial) -> &str {
        if self.tables.items.has(id) { self.pipeline_of(id) } else { self.pipeline_of_job(id) }
    }

    /// The version of the pipeline that an item follows.
    fn plan(&self, item: &ItemRow) -> Option<&Plan> {
        self.tables.plans.get(&(item.pipeline, item.version))
    }

    /// A node in an item's version.
    fn node(&self, item: Serial, node: u32) -> Option<&Node> {
        self.plan(self.tables.items.get(item)?)?.nodes.get(node as usize)
    }

    /// The jobs of an item, in the order of their creation.
    fn jobs_of(&self, item: Serial) -> impl Iterator<Item = Serial> + '_ {
        self.tables.jobs_of.under(item).map(|(_, job)| job)
    }

    /// Whether an agent holds a job under this fence.
    pub(crate) fn is_held(&self, job: Serial, fence: Fence, agent: Serial) -> bool {
        self.tables.leases.get(job).is_some_and(|lease| (lease.fence, lease.agent) == (fence, agent))
    }

    /// Whether this lease was taken away, and its holder has not reported since.
    pub(crate) fn has_lost(&self, lost: LostLease) -> bool {
        self.tables.lost.has(lost)
    }

    /// Whether an agent holds any job.
    pub(crate) fn is_busy(&self, agent: Serial) -> bool {
        self.tables.held.under(agent).next().is_some()
    }

    pub(crate) fn forget_lost(&mut self, lost: LostLease) {
        self.tables.lost.del(lost);
    }

    /// The holder of a job, and its fence.
    pub(crate) fn lease(&self, job: Serial) -> Option<(Serial, Fence)> {
        self.tables.leases.get(job).map(|lease| (lease.agent, lease.fence))
    }

    /// Whether a job exists and has not ended.
    pub(crate) fn is_unfinished(&self, job: Serial) -> bool {
        self.tables.jobs.get(job).is_some_and(|row| row.state.open())
    }

    /// The jobs that an agent holds.
    pub(crate) fn held_by(&self, agent: Serial) -> Vec<Serial> {
        self.tables.held.under(agent).map(|(_, job)| job).collect()
    }

    /// The position of a job in each open fan-out, the outermost first.
    fn place(&self, spot: Spot) -> Vec<u32> {
        let mut place = Vec::new();
        let mut at = spot;
        while let Some(opened) = self.tables.jobs.get(at.scope) {
            place.push(at.ordinal);
            at = opened.spot;
        }
        place.reverse();
        place
    }

    /// The inputs of a job.
    fn inputs_of(&self, job: Serial) -> impl Iterator<Item = InputRow> + '_ {
        let least = InputRow { job, ordinal: 0, node: 0, output: Serial(0) };
        let most = InputRow { job, ordinal: u32::MAX, node: u32::MAX, output: Serial(u64::MAX) };
        self.tables.inputs.range(least..=most)
    }

    /// The outputs of a job.
    fn outputs_of(&self, job: Serial) -> impl Iterator<Item = Serial> + '_ {
        self.tables.outputs.under(job).map(|(_, _, output)| output)
    }
}
