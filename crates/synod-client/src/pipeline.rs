//! Pipelines: work that passes through stages, and the leases on its jobs.
//!
//! ```no_run
//! # async fn example(heron: synod_client::Agent) -> Result<(), synod_client::Error> {
//! use serde_json::json;
//! use synod_client::Take;
//! let pipelines = heron.pipeline();
//! let stages = json!([{"name": "split", "fan_out": true}, {"name": "read"}, {"name": "vote", "gather": "split"}]);
//! pipelines.define("review", &stages).await?;
//! let item = pipelines.start("review", &json!({"change": 17})).await?;
//! for job in pipelines.take("review", "split", Take::default()).await? {
//!     let kept = pipelines.keep(job);
//!     kept.finish_with(&[json!("style"), json!("security")]).await?;
//! }
//! println!("{}", pipelines.wait(item, 60_000).await?["state"]);
//! # Ok(())
//! # }
//! ```

use crate::error::Error;
use crate::guard::Guard;
use crate::options::Take;
use crate::verbs::handles::Pipelines;
use crate::verbs::{self, pipeline};
use serde_json::{Value, json};

pub use pipeline::TakeJob as Job;

impl Job {
    /// What to work on in a stage that gathers: each input has `stage`, `ordinal` and `body`, in the order of the fan-out.
    pub fn inputs(&self) -> &[Value] {
        self.grant["inputs"].as_array().map_or(&[], Vec::as_slice)
    }

    /// How many inputs are missing because their jobs died and were skipped.
    pub fn missing(&self) -> u64 {
        self.grant["missing"].as_u64().unwrap_or(0)
    }
}

impl Pipelines<'_> {
    /// Defines a pipeline or a new version of it, and returns the version. `stages` is the list that `pipeline.define` takes.
    pub async fn define(&self, pipeline: &str, stages: &Value) -> Result<u64, Error> {
        let body = json!({"pipeline": pipeline, "stages": stages});
        let reply = self.space.call("pipeline", "define", &body).await?;
        Ok(verbs::read::<pipeline::DefineReply>(reply)?.version)
    }

    /// Takes jobs of a stage. With an empty stage name, takes from every stage whose capability this agent has. The result is empty when there was none in time.
    pub async fn take(&self, pipeline: &str, stage: &str, take: Take) -> Result<Vec<Job>, Error> {
        let (max, lease_ms, wait_ms) = take.numbers();
        let stage = Some(stage.to_owned()).filter(|stage| !stage.is_empty());
        let (pipeline, session) = (pipeline.into(), take.session);
        let take = pipeline::Take { pipeline, stage, max, lease_ms, wait_ms, session };
        Ok(self.space.send(&take).await?.jobs)
    }

    /// Extends the lease on a job in the background until it is finished, failed, released or lost.
    pub fn keep(&self, job: Job) -> Kept {
        let extend = pipeline::Extend { job: job.job, fence: job.fence, lease_ms: None };
        Guard::new(self.space, job.until, &extend, job)
    }

    /// Finishes a job of a stage that fans out. Each output becomes a job of its own in the next stages.
    pub async fn finish_with(&self, job: u64, fence: u64, outputs: &[Value]) -> Result<(), Error> {
        let outputs =
            outputs.iter().map(|body| pipeline::FinishOutput { body: Some(body.clone()) }).collect();
        self.space.tell(&pipeline::Finish { job, fence, outputs, ..Default::default() }).await
    }

    /// Waits until an item has ended or is stalled, for at most `wait_ms`, and returns it.
    pub async fn wait(&self, item: u64, wait_ms: u64) -> Result<Value, Error> {
        self.space.ask(&pipeline::Show { item, wait_ms: Some(wait_ms), ..Default::default() }).await
    }

    /// Returns the inputs of a job that have arrived so far, each with `stage`, `ordinal` and `body`. Empty once the job is over.
    pub async fn inputs(&self, job: u64) -> Result<Vec<Value>, Error> {
        self.space.pages("pipeline", "inputs", json!({"job": job})).await
    }
}

/// A job whose lease is extended in the background.
pub type Kept = Guard<Job>;

impl Kept {
    /// The job.
    pub fn job(&self) -> &Job {
        &self.held
    }

    /// Finishes the job.
    pub async fn finish(self, output: &Value) -> Result<(), Error> {
        self.space.pipeline().finish(self.held.job, self.held.fence, output).await
    }

    /// Finishes a job of a stage that fans out.
    pub async fn finish_with(self, outputs: &[Value]) -> Result<(), Error> {
        self.space.pipeline().finish_with(self.held.job, self.held.fence, outputs).await
    }

    /// Reports a failed attempt and returns the job's new state. `fatal`: do not try again.
    pub async fn fail(self, reason: &str, fatal: bool) -> Result<String, Error> {
        self.space.pipeline().fail(self.held.job, self.held.fence, reason, fatal).await
    }

    /// Returns the job to its stage without counting an attempt.
    pub async fn release(self) -> Result<(), Error> {
        self.space.pipeline().release(self.held.job, self.held.fence).await
    }
}
