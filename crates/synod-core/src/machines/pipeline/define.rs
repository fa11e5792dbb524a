//! Defining pipelines.

use super::*;
use crate::machines::{capability, check_name};
use crate::refusal::{exhausted, invalid};

/// Maximum number of stages in all stored versions of a pipeline: taking a job from any stage visits each of them.
const STAGES_MAX: usize = 1_000;

/// A stage in a definition, before it has a number.
struct Step {
    from: Vec<u32>,
    gather: Option<u32>,
    /// The fan-outs that are open for its inputs, the outermost first.
    inside: Vec<u32>,
}

impl Pipelines {
    pub(super) fn define(&mut self, cx: &Context<'_>, define: &Define<'_>, out: &mut Out) -> Verdict {
        check_name("pipeline", define.pipeline)?;
        let steps = steps(&define.stages)?;
        let known = self.tables.names.get(define.pipeline).copied();
        if known.is_none() {
            crate::machines::check_new(cx.settings.rules(), "pipeline", define.pipeline)?;
        }
        if let Some(pipeline) = known
            && let Some(version) = self.unchanged_version(pipeline, &define.stages, &steps)
        {
            return out.reply(&Defined { version, existing: true });
        }
        let pipeline = match known {
            Some(pipeline) => pipeline,
            None => self.open(define.pipeline, cx.settings, out)?,
        };
        // A stage that is left out and added again would no longer be paused.
        for (name, stage) in self.stages_of(pipeline) {
            let is_left_out = define.stages.iter().all(|stage| *stage.name != *name);
            if let Some(halt) = self.tables.halts.get(stage).filter(|_| is_left_out) {
                halt.check_end(cx, &format!("the stage `{name}`"))?;
            }
        }
        let last = self.tables.pipelines.get(pipeline).map_or(0, |row| row.version);
        let version = last + 1;
        let plan = self.plan_of(pipeline, &define.stages, &steps, out)?;
        self.tables.plans.put((pipeline, version), plan);
        self.tables.users.put((pipeline, version), 0);
        if let Some(row) = self.tables.pipelines.edit(pipeline) {
            row.version = version;
        }
        self.drop_unused(pipeline, last);
        // Waiting requests may match the new capabilities or limits.
        self.touch_all(pipeline);
        out.event(&PipelineDefined { pipeline: define.pipeline, version });
        out.reply(&Defined { version, existing: false })
    }

    fn open(&mut self, name: &str, settings: &Settings, out: &mut Out) -> Result<Serial, Refusal> {
        if self.tables.pipelines.len() as u64 >= settings.pipelines_max {
            return Err(exhausted(format!(
                "the limit of {} pipelines is reached; delete some, or raise it with `synod space set pipelines_max`",
                settings.pipelines_max
            )));
        }
        let pipeline = out.serial();
        self.tables.names.put(name.into(), pipeline);
        self.tables.pipelines.put(pipeline, PipelineRow { name: name.into(), version: 0, paused: false });
        self.tables.item_tallies.put(pipeline, Tally::default());
        self.tables.kept.put(pipeline, 0);
        Ok(pipeline)
    }

    /// The newest version, if it equals this definition.
    fn unchanged_version(&self, pipeline: Serial, stages: &[Stage<'_>], steps: &[Step]) -> Option<u64> {
        let version = self.tables.pipelines.get(pipeline)?.version;
        let nodes = &self.tables.plans.get(&(pipeline, version))?.nodes;
        let same = nodes.len() == stages.len()
            && nodes.iter().zip(stages).zip(steps).all(|((node, stage), step)| {
                self.tables.stages.get(node.stage).is_some_and(|row| {
                    let worked = StageRow { capability: row.capability, ..row_of(pipeline, stage) };
                    *row == StageRow { paused: row.paused, versions: row.versions, ..worked }
                }) && (&node.from, node.fan_out, node.gather) == (&step.from, stage.fan_out, step.gather)
            });
        same.then_some(version)
    }

    fn plan_of(
        &mut self,
        pipeline: Serial,
        stages: &[Stage<'_>],
        steps: &[Step],
        out: &mut Out,
    ) -> Result<Plan, Refusal> {
        let mut nodes = Vec::with_capacity(stages.len());
        for (stage, step) in stages.iter().zip(steps) {
            nodes.push(Node {
                stage: self.stage(pipeline, stage, out)?,
                from: step.from.clone(),
                to: Vec::new(),
                fan_out: stage.fan_out,
                gather: step.gather,
                gathered_by: Vec::new(),
            });
        }
        for (at, step) in steps.iter().enumerate() {
            step.from.iter().for_each(|from| nodes[*from as usize].to.push(at as u32));
            step.gather.iter().for_each(|opened| nodes[*opened as usize].gathered_by.push(at as u32));
        }
        Ok(Plan { nodes })
    }

    /// The stage with this name, created or updated.
    fn stage(&mut self, pipeline: Serial, stage: &Stage<'_>, out: &mut Out) -> Result<Serial, Refusal> {
        let capability = self.capability(stage.capability)?;
        let row = StageRow { capability, ..row_of(pipeline, stage) };
        let key = (pipeline, Box::<str>::from(stage.name));
        if let Some(&known) = self.tables.stage_names.get(&key) {
            if let Some(old) = self.tables.stages.edit(known) {
                *old = StageRow { paused: old.paused, versions: old.versions + 1, ..row };
            }
            return Ok(known);
        }
        if self.stages_of(pipeline).count() >= STAGES_MAX {
            return Err(exhausted(format!(
                "the versions of `{}` that still have items have the maximum of {STAGES_MAX} stages; wait until items are deleted after `item_keep_ms`, or reuse stage names",
                self.pipeline_name(pipeline)
            )));
        }
        let number = out.serial();
        self.tables.stage_names.put(key, number);
        self.tables.stages.put(number, StageRow { versions: 1, ..row });
        self.tables.job_tallies.put(number, Tally::default());
        Ok(number)
    }

    /// The number of a capability; a new one gets the next number.
    pub(super) fn capability(&mut self, name: Option<&str>) -> Result<u32, Refusal> {
        capability(&mut self.tables.capabilities, name, "the pipelines of this space")
    }

    /// Deletes a version that is not the newest and has no items, and the stages that no other version has.
    pub(super) fn drop_unused(&mut self, pipeline: Serial, version: u64) {
        let newest = self.tables.pipelines.get(pipeline).map_or(0, |row| row.version);
        if version == newest || self.tables.users.get(&(pipeline, version)).is_none_or(|users| *users > 0) {
            return;
        }
        self.drop_version(pipeline, version);
    }

    pub(super) fn drop_version(&mut self, pipeline: Serial, version: u64) {
        let Some(plan) = self.tables.plans.get(&(pipeline, version)) else { return };
        let stages: Vec<Serial> = plan.nodes.iter().map(|node| node.stage).collect();
        self.tables.plans.del(&(pipeline, version));
        self.tables.users.del(&(pipeline, version));
        for stage in stages {
            let Some(row) = self.tables.stages.edit(stage) else { continue };
            row.versions -= 1;
            if row.versions == 0 {
                let key = (pipeline, row.name.clone());
                self.tables.stage_names.del(&key);
                self.tables.stages.del(stage);
                self.tables.halts.del(stage);
                self.tables.job_tallies.del(stage);
                self.tables.touched.put(stage);
            }
        }
    }
}

/// The row of a stage, without the number of its capability.
fn row_of(pipeline: Serial, stage: &Stage<'_>) -> StageRow {
    StageRow {
        pipeline,
        name: stage.name.into(),
        capability: 0,
        capability_name: stage.capability.map(Into::into),
        concurrency_max: stage.concurrency_max,
        attempts_max: stage.attempts_max,
        backoff_ms: stage.backoff_ms,
        lease_ms: stage.lease_ms,
        timeout_ms: stage.timeout_ms,
        on_dead: stage.on_dead,
        paused: false,
        versions: 0,
        instructions: stage.instructions.map(Into::into),
    }
}

/// Checks the stages and resolves their names.
fn steps(stages: &[Stage<'_>]) -> Result<Vec<Step>, Refusal> {
    let mut steps: Vec<Step> = Vec::with_capacity(stages.len());
    for (at, stage) in stages.iter().enumerate() {
        check_name("stage", stage.name)?;
        if stages[..at].iter().any(|other| other.name == stage.name) {
            return Err(invalid(format!("two stages are named `{}`; give each a unique name", stage.name)));
        }
        let step = step(stages, at, stage, &steps)?;
        steps.push(step);
    }
    Ok(steps)
}

fn step(stages: &[Stage<'_>], at: usize, stage: &Stage<'_>, before: &[Step]) -> Result<Step, Refusal> {
    let name = stage.name;
    let find = |other: &str, what: &str| {
        stages[..at].iter().position(|stage| stage.name == other).map(|at| at as u32).ok_or_else(|| {
            invalid(match stages.iter().any(|stage| stage.name == other) {
                true => format!("stage `{name}` {what} `{other}`, which is not listed before it; list stages in order, without cycles"),
                false => format!("stage `{name}` {what} `{other}`, which does not exist; name a stage that is listed before it"),
            })
        })
    };
    let mut from = stage.from.iter().map(|other| find(other, "comes from")).collect::<Result<Vec<_>, _>>()?;
    if from.is_empty() && at > 0 {
        from.push(at as u32 - 1);
    }
    from.sort_unstable();
    if let Some(twice) = from.windows(2).find(|pair| pair[0] == pair[1]) {
        let other = stages[twice[0] as usize].name;
        return Err(invalid(format!("stage `{name}` comes from `{other}` twice; name it once")));
    }
    let inside_after = |from: u32| {
        let mut inside = before[from as usize].inside.clone();
        inside.extend(stages[from as usize].fan_out.then_some(from));
        inside
    };
    let mut inside = from.first().map_or(Vec::new(), |from| inside_after(*from));
    if let Some(other) = from.iter().find(|other| inside_after(**other) != inside) {
        return Err(invalid(format!(
            "stage `{name}` comes from `{}` and `{}`, which are not in the same fan-out; gather the fan-out in each branch first",
            stages[from[0] as usize].name, stages[*other as usize].name
        )));
    }
    let gather = stage.gather.map(|opened| find(opened, "gathers")).transpose()?;
    if let Some(opened) = gather {
        let innermost = inside.pop();
        if innermost != Some(opened) {
            let opened = stages[opened as usize].name;
            return Err(invalid(match innermost {
                Some(innermost) => format!(
                    "stage `{name}` gathers `{opened}`, but it is inside the fan-out of `{0}`; gather `{0}` first",
                    stages[innermost as usize].name
                ),
                None => format!(
                    "stage `{name}` gathers `{opened}`, which has no open fan-out there; set `fan_out` in `{opened}`, and gather it once on each path"
                ),
            }));
        }
    }
    Ok(Step { from, gather, inside })
}
