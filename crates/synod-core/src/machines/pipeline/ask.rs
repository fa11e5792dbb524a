//! Queries of pipelines, items and jobs, except `why`.

use super::*;
use crate::machine::Machine as _;
use crate::machines::{Pager, behind, named};
use crate::record::BodyOf;
use crate::refusal::invalid;

impl Pipelines {
    pub(super) fn show(&self, view: &View<'_>, show: &Show) -> Result<ItemShown, Refusal> {
        let item = show.item;
        let row = self.tables.items.get(item).ok_or_else(|| self.no_item(item))?;
        let all = self.tables.jobs_of.range((item, behind(show.after))..=(item, Serial(u64::MAX)));
        let mut pager = Pager::new(show.limit);
        let body = self.tables.bodies.get(item);
        body.map(|body| pager.room.takes(body.view().len as u64));
        let page =
            pager.weigh(all, |(_, job)| Some((self.shown_bytes(job), self.shown(job, view.settings)?)));
        Ok(ItemShown {
            item,
            pipeline: self.pipeline_name(row.pipeline).into(),
            version: row.version,
            state: row.state,
            agent: row.agent.clone(),
            started: row.started,
            ended: if row.state.ended() { row.at } else { Millis(0) },
            size: row.size,
            open: row.open,
            dead: row.dead,
            body: body.map(|_| BodyOf(item)),
            next: page.rest.map(|(_, job)| Serial(job.0 - 1)),
            jobs: page.rows,
            waiting: row.state == ItemState::Running,
        })
    }

    fn shown(&self, job: Serial, settings: &Settings) -> Option<JobShown> {
        let row = self.tables.jobs.get(job)?;
        let stage = self.tables.stages.get(row.stage)?;
        let lease = self.tables.leases.get(job);
        let at = match (lease, row.state) {
            (Some(lease), _) => lease.until.shown(),
            (None, JobState::Ready | JobState::Gathering) => Millis(0),
            (None, _) => row.at,
        };
        Some(JobShown {
            job,
            item: row.item,
            stage: stage.name.clone(),
            place: self.place(row.spot),
            state: row.state,
            made: row.made,
            ready: row.ready,
            taken: row.taken,
            at,
            agent: self.tables.holders.get(job).cloned(),
            fence: lease.map(|lease| lease.fence),
            attempts: row.attempts as u32,
            attempts_max: stage.attempts_max.map_or(settings.attempts_max as u32, u32::from),
            inputs: row.inputs,
            missing: row.missing,
            awaited: row.awaited,
            outputs: row.outputs,
            passed: row.passed,
            history: self.history(job),
            results: self
                .results_of(job)
                .map(|output| OutputShown { body: self.tables.bodies.get(output).map(|_| BodyOf(output)) })
                .collect(),
        })
    }

    /// The outputs of a job in a last stage.
    fn results_of(&self, job: Serial) -> impl Iterator<Item = Serial> + '_ {
        let last = self
            .tables
            .jobs
            .get(job)
            .and_then(|row| self.node(row.item, row.node))
            .is_some_and(|node| node.to.is_empty());
        self.outputs_of(job).filter(move |_| last)
    }

    /// Bytes of a job's results and failure reasons.
    fn shown_bytes(&self, job: Serial) -> u64 {
        let results = self.results_of(job).filter_map(|output| self.tables.bodies.get(output));
        let tried = self.tables.past_attempts.under(job);
        results.map(|body| body.view().len as u64).sum::<u64>()
            + tried.map(|(_, row)| row.reason.len() as u64).sum::<u64>()
    }

    pub(super) fn history(&self, job: Serial) -> Vec<Attempt> {
        let tried = self.tables.past_attempts.under(job);
        tried
            .map(|(_, row)| Attempt {
                attempt: row.attempt,
                agent: row.agent.clone(),
                at: row.at,
                reason: row.reason.clone(),
            })
            .collect()
    }

    pub(super) fn list(&self, view: &View<'_>, list: &List<'_>) -> Result<Listed, Refusal> {
        let pipeline = list.pipeline.map(|name| self.find_pipeline(name)).transpose()?;
        let rows = self.tables.items.iter_from(behind(list.after));
        let page = Pager::new(list.limit).scanning(view.scan).show(rows, |(item, row)| {
            let fits = pipeline.is_none_or(|pipeline| row.pipeline == pipeline)
                && view.rights.reaches(Self::NAME, self.pipeline_name(row.pipeline))
                && list.state.is_none_or(|state| row.state == state);
            fits.then(|| ItemListed {
                item,
                pipeline: self.pipeline_name(row.pipeline).into(),
                version: row.version,
                state: row.state,
                agent: row.agent.clone(),
                started: row.started,
                ended: if row.state.ended() { row.at } else { Millis(0) },
                size: row.size,
                open: row.open,
                dead: row.dead,
            })
        });
        Ok(Listed { next: page.rest.map(|(item, _)| Serial(item.0 - 1)), items: page.rows })
    }

    pub(super) fn jobs(&self, view: &View<'_>, list: &Jobs<'_>) -> Result<JobsListed, Refusal> {
        let pipeline = list.pipeline.map(|name| self.find_pipeline(name)).transpose()?;
        let stage = match (pipeline, list.stage) {
            (Some(pipeline), Some(stage)) => Some(self.find_stage(pipeline, stage)?),
            (None, Some(_)) => return Err(invalid("`stage` needs a pipeline; send `pipeline` too")),
            _ => None,
        };
        let rows = self.tables.jobs.iter_from(behind(list.after));
        let page = Pager::new(list.limit).scanning(view.scan).weigh(rows, |(job, row)| {
            let of = |pipeline| self.tables.stages.get(row.stage).is_some_and(|row| row.pipeline == pipeline);
            let fits = pipeline.is_none_or(of)
                && view.rights.reaches(Self::NAME, self.pipeline_of_job(job))
                && stage.is_none_or(|stage| row.stage == stage)
                && list.state.is_none_or(|state| row.state == state)
                && list.holder.is_none_or(|holder| {
                    self.tables.leases.has(job)
                        && self.tables.holders.get(job).is_some_and(|name| **name == *holder)
                });
            fits.then(|| Some((self.shown_bytes(job), self.shown(job, view.settings)?))).flatten()
        });
        Ok(JobsListed { next: page.rest.map(|(job, _)| Serial(job.0 - 1)), jobs: page.rows })
    }

    pub(super) fn inputs(&self, _: &View<'_>, asked: &Inputs) -> Result<InputsShown, Refusal> {
        let row = self.tables.jobs.get(asked.job).ok_or_else(|| self.no_job(Serial(0), asked.job))?;
        let from = asked.after.unwrap_or(0);
        let inputs = self.inputs_of(asked.job).skip(usize::try_from(from).unwrap_or(usize::MAX));
        let page = Pager::new(asked.limit).weigh(inputs, |input| {
            let bytes = self.tables.bodies.get(input.output).map_or(0, |body| body.view().len as u64);
            Some((bytes, self.input(row, input)))
        });
        let next = page.rest.map(|_| from + page.rows.len() as u64);
        Ok(InputsShown { inputs: page.rows, awaited: row.awaited, missing: row.missing, next })
    }

    /// An input of a job. The input of an item's first job is the item's body, which no stage produced.
    pub(super) fn input(&self, job: &JobRow, input: InputRow) -> Input {
        let made_by = self.node(job.item, input.node).filter(|_| input.node != job.node);
        Input {
            stage: made_by.map_or("", |node| self.stage_name(node.stage)).into(),
            ordinal: input.ordinal,
            body: self.tables.bodies.get(input.output).map(|_| BodyOf(input.output)),
        }
    }

    pub(super) fn stages(&self, _: &View<'_>, stages: &Stages<'_>) -> Result<StagesShown, Refusal> {
        let pipeline = self.find_pipeline(stages.pipeline)?;
        let row = self.tables.pipelines.get(pipeline).expect("a named pipeline has a row");
        let newest = self.tables.plans.get(&(pipeline, row.version));
        let nodes = newest.map(|plan| plan.nodes.as_slice()).unwrap_or_default();
        let name_at = |at: u32| -> Box<str> {
            nodes.get(at as usize).map_or("", |node| self.stage_name(node.stage)).into()
        };
        let current = nodes.iter().filter_map(|node| {
            let from = node.from.iter().map(|at| name_at(*at)).collect();
            self.stage_shown(node.stage, from, node.fan_out, node.gather.map(name_at), false)
        });
        let retired = self.stages_of(pipeline).filter(|(_, stage)| nodes.iter().all(|n| n.stage != *stage));
        let retired = retired.filter_map(|(_, stage)| self.stage_shown(stage, Vec::new(), false, None, true));
        Ok(StagesShown {
            pipeline: row.name.clone(),
            version: row.version,
            versions: self.tables.plans.under(pipeline).count() as u64,
            paused: row.paused,
            takers: self.takers(pipeline),
            items: self.item_counts(pipeline),
            stages: current.chain(retired).collect(),
        })
    }

    fn takers(&self, source: Serial) -> u64 {
        self.tables.lines.under((source, 0)).count() as u64
    }

    fn stage_shown(
        &self,
        stage: Serial,
        from: Vec<Box<str>>,
        fan_out: bool,
        gather: Option<Box<str>>,
        retired: bool,
    ) -> Option<StageShown> {
        let row = self.tables.stages.get(stage)?;
        let tally = self.tables.job_tallies.get(stage).copied().unwrap_or_default();
        let of = |state: JobState| tally.counts[state as usize];
        Some(StageShown {
            stage: row.name.clone(),
            from,
            fan_out,
            gather,
            capability: row.capability_name.clone(),
            concurrency_max: row.concurrency_max,
            attempts_max: row.attempts_max.map_or(0, u32::from),
            backoff_ms: row.backoff_ms,
            lease_ms: row.lease_ms,
            timeout_ms: row.timeout_ms,
            on_dead: row.on_dead(),
            paused: row.paused,
            retired,
            counts: JobCounts {
                gathering: of(JobState::Gathering),
                waiting: of(JobState::Waiting),
                ready: of(JobState::Ready),
                leased: of(JobState::Leased),
                done: of(JobState::Done),
                dead: of(JobState::Dead),
                skipped: of(JobState::Skipped),
                cancelled: of(JobState::Cancelled),
                made: tally.made,
            },
            takers: self.takers(stage),
            instructions: row.instructions.clone(),
        })
    }

    fn item_counts(&self, pipeline: Serial) -> ItemCounts {
        let tally = self.tables.item_tallies.get(pipeline).copied().unwrap_or_default();
        let of = |state: ItemState| tally.counts[state as usize];
        ItemCounts {
            running: of(ItemState::Running),
            stalled: of(ItemState::Stalled),
            done: of(ItemState::Done),
            failed: of(ItemState::Failed),
            cancelled: of(ItemState::Cancelled),
            started: tally.made,
        }
    }

    pub(super) fn pipelines(
        &self,
        view: &View<'_>,
        list: &super::vocabulary::Pipelines<'_>,
    ) -> Result<PipelinesShown, Refusal> {
        let rows = named(view, Some(Self::NAME), &self.tables.names, list.prefix, list.after);
        let page = Pager::new(list.limit).show(rows, |(name, number)| {
            let row = self.tables.pipelines.get(*number)?;
            let items = self.item_counts(*number);
            Some(PipelineShown { pipeline: name.clone(), version: row.version, paused: row.paused, items })
        });
        Ok(PipelinesShown { next: page.next_name(), pipelines: page.rows })
    }
}
