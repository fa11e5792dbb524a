//! Work for a program: a task of a queue, a job of a pipeline, or an award of an auction.
//!
//! All of them are renewed while the program runs, and end in the same way; only the names differ ([`Kind`]).

use super::child::{Child, Ended};
use super::values;
use crate::cli::agents::setup::shell;
use crate::cli::common::json::items;
use crate::cli::common::pages::Pages;
use crate::cli::common::process::stop_requested;
use crate::cli::programs::step::{
    ABORTED, Branches, Expected, GIVEN_BACK, STOP_FILE, SUSPENDED, Scope, lost_answer,
};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::Deserialize;
use serde_json::{Value, json};
use std::time::Duration;
use synod_client::verbs::pipeline::{Stages, StagesStage};
use synod_client::verbs::queue::{Limits, LimitsLimit, Show, Stats};
use synod_client::{Agent, Award, Error, Job, Kept, Lease, Space, Task, Work, exact, text_of};
use synod_core::json::write;
use tokio::sync::watch;

/// The time between SIGTERM and SIGKILL, after a stop signal or a lost lease.
const GRACE: Duration = Duration::from_secs(5);

/// How often a running program's task is looked at.
const LOOK: Duration = Duration::from_secs(1);

/// The names for one kind of work.
#[derive(Debug)]
pub struct Kind {
    machine: &'static str,
    /// Its name, which is also the field with its number.
    pub word: &'static str,
    /// The command that hands in the result.
    done: &'static str,
    /// Environment variables for the program, with the field of the grant.
    env: &'static [(&'static str, &'static str)],
    /// Whether it can be released and claimed again.
    returns: bool,
}

const TASK: Kind = Kind {
    machine: "queue",
    word: "task",
    done: "finish",
    env: &[
        ("SYNOD_TASK", "task"),
        ("SYNOD_FENCE", "fence"),
        ("SYNOD_ATTEMPT", "attempt"),
        ("SYNOD_RESTARTS", "restarts"),
        ("SYNOD_KEY_BASE", "key_base"),
        ("SYNOD_LIMITED", "limited"),
        ("TRACEPARENT", "trace"),
        ("TRACESTATE", "tracestate"),
        ("BAGGAGE", "baggage"),
        ("SYNOD_CALLER", "caller"),
        ("SYNOD_CONVERSATION", "conversation"),
    ],
    returns: true,
};
const JOB: Kind = Kind {
    machine: "pipeline",
    word: "job",
    done: "finish",
    env: &[
        ("SYNOD_JOB", "job"),
        ("SYNOD_FENCE", "fence"),
        ("SYNOD_ATTEMPT", "attempt"),
        ("SYNOD_ITEM", "item"),
        ("SYNOD_STAGE", "stage"),
        ("SYNOD_MISSING", "missing"),
    ],
    returns: true,
};
/// An award; also used for the call for bids before it.
pub const AWARD: Kind = Kind {
    machine: "auction",
    word: "auction",
    done: "done",
    env: &[
        ("SYNOD_AUCTION", "auction"),
        ("SYNOD_MARKET", "market"),
        ("SYNOD_ROUND", "round"),
        ("SYNOD_REPLY_BY", "reply_by"),
        ("SYNOD_BY", "by"),
        ("SYNOD_BID", "bid"),
        ("SYNOD_FENCE", "fence"),
        ("SYNOD_PRICE", "price"),
    ],
    returns: false,
};

impl Kind {
    /// The environment variables that describe a grant.
    pub fn env(&self, grant: &Value) -> Vec<(&'static str, String)> {
        let said = |(name, field): &(&'static str, &str)| match &grant[*field] {
            // A worker that a task has started must not pass on the keys of that task.
            Value::Null => (*field == "key_base").then(|| (*name, String::new())),
            Value::String(text) => Some((*name, text.clone())),
            other => Some((*name, other.to_string())),
        };
        self.env.iter().filter_map(said).collect()
    }
}

/// The program's input from a payload: JSON text, or the raw bytes; empty if there is none. `raw` removes the quotes of a text.
pub fn input(of: &Value, payload: &str, raw: bool) -> Vec<u8> {
    if let Some(bytes) = of[format!("{payload}_base64")].as_str().and_then(|text| STANDARD.decode(text).ok())
    {
        return bytes;
    }
    match (&of[payload], text_of(of, payload)) {
        (Value::String(text), Some(json)) if raw && json.starts_with('"') => text.clone().into_bytes(),
        (_, json) => json.unwrap_or_default().into_owned().into_bytes(),
    }
}

/// The source of work.
pub enum Source {
    /// The queue of this name.
    Queue(String),
    /// A stage of a pipeline; if it is empty, any stage that has work.
    Stage { pipeline: String, stage: String },
}

/// One piece of work, as the node granted it.
pub struct Piece {
    pub kind: &'static Kind,
    /// The number of the task, job or auction.
    pub number: u64,
    pub fence: u64,
    pub attempt: u64,
    /// Whether the program gets a list of inputs, and whether each line of its output is an output of its own.
    has_several: bool,
    fans_out: bool,
    /// The `$SYNOD_STEPS` of its program.
    pub steps: Option<std::path::PathBuf>,
    /// The whole grant, for the program's environment and input.
    pub grant: Value,
}

impl Source {
    /// Claims work; empty if none came in time.
    pub async fn take(&self, agent: &Agent, lease_ms: u64, wait_ms: u64) -> Result<Vec<Piece>, Error> {
        let (kind, verb, list, mut ask) = match self {
            // With `process`, a cancelled task keeps its exclusive keys until its program has ended.
            Source::Queue(queue) => {
                (&TASK, "claim", "tasks", json!({"queue": queue, "process": std::process::id()}))
            }
            Source::Stage { pipeline, stage } => {
                let stage = Some(stage).filter(|stage| !stage.is_empty());
                (&JOB, "take", "jobs", json!({"pipeline": pipeline, "stage": stage}))
            }
        };
        for (name, ms) in [("lease_ms", lease_ms), ("wait_ms", wait_ms)] {
            ask[name] = Some(ms).filter(|ms| *ms > 0).into();
        }
        let mut reply = agent.call(kind.machine, verb, &ask).await?;
        let grants = reply[list].as_array_mut().map(std::mem::take).unwrap_or_default();
        grants
            .into_iter()
            .map(if matches!(self, Source::Queue(_)) { Piece::task } else { Piece::job })
            .collect()
    }

    /// A note if the queue does not exist yet: the name may be a typo, or its first task may still come.
    pub async fn missing(&self, space: &Space) -> Option<String> {
        let Source::Queue(queue) = self else { return None };
        match space.send(&Stats { queue: queue.clone() }).await {
            Err(error) if error.is("not_found") => Some(format!("no queue `{queue}` yet")),
            _ => None,
        }
    }

    /// A note if no work is handed out because the queue, pipeline or stage is paused. `None` also if the node does not report it.
    pub async fn paused(&self, agent: &Agent) -> Option<String> {
        let rests = |what: String, resume: String| format!("{what} is paused; resume it with: {resume}");
        match self {
            Source::Queue(queue) => {
                let stats = agent.send(&Stats { queue: queue.clone() }).await.ok()?;
                let resume = format!("synod queue resume {}", shell(queue));
                stats.paused.then(|| rests(format!("queue `{queue}`"), resume))
            }
            Source::Stage { pipeline, stage } => {
                let all = agent.send(&Stages { pipeline: pipeline.clone() }).await.ok()?;
                let resume = format!("synod pipeline resume {}", shell(pipeline));
                if all.paused {
                    return Some(rests(format!("pipeline `{pipeline}`"), resume));
                }
                let is_meant =
                    |it: &&StagesStage| it.stage == *stage || stage.is_empty() && it.counts.ready > 0;
                let paused = &all.stages.iter().filter(is_meant).find(|it| it.paused)?.stage;
                Some(rests(
                    format!("stage `{paused}` of `{pipeline}`"),
                    format!("{resume} {}", shell(paused)),
                ))
            }
        }
    }

    /// Whether a rate limit holds back ready tasks.
    pub async fn is_limited(&self, space: &Space) -> bool {
        let Source::Queue(queue) = self else { return false };
        let limits =
            space.send(&Limits { limit: Some(1_000), ..Limits::default() }).await.unwrap_or_default().limits;
        let stats = space.send(&Stats { queue: queue.clone() }).await.unwrap_or_default();
        let holds = |limit: &LimitsLimit| limit.until.is_some() && (limit.key || limit.name == *queue);
        stats.ready > 0 && !stats.paused && limits.iter().any(holds)
    }

    /// The time of the next attempt of some work that has failed; `None` if there is no such work.
    pub async fn retry_at(&self, space: &Space) -> Option<u64> {
        let mut pages = match self {
            Source::Queue(queue) => {
                Pages::new(space, "queue", "list", "tasks", json!({"queue": queue, "state": "waiting"}))
            }
            Source::Stage { pipeline, stage } => {
                let stage = Some(stage).filter(|stage| !stage.is_empty());
                Pages::new(
                    space,
                    "pipeline",
                    "jobs",
                    "jobs",
                    json!({"pipeline": pipeline, "stage": stage, "state": "waiting"}),
                )
            }
        };
        #[derive(Default, Deserialize)]
        #[serde(default)]
        struct Waiting {
            attempts: u64,
            at: u64,
            awaits: Option<String>,
        }
        let is_retry = |it: &Waiting| {
            it.at > 0
                && it.awaits.as_ref().map_or(it.attempts > 0, |wait| wait.contains("the sleep `(retry)`"))
        };
        while let Ok(Some(page)) = pages.next().await {
            let waiting = page.iter().filter_map(|row| Waiting::deserialize(row).ok());
            if let Some(at) = waiting.filter(is_retry).map(|it| it.at).min() {
                return Some(at);
            }
        }
        None
    }

    /// The environment variable that names the source.
    pub fn env(&self) -> (&'static str, String) {
        match self {
            Source::Queue(queue) => ("SYNOD_QUEUE", queue.clone()),
            Source::Stage { pipeline, .. } => ("SYNOD_PIPELINE", pipeline.clone()),
        }
    }
}

impl Piece {
    fn new(kind: &'static Kind, (number, fence, attempt): (u64, u64, u64), grant: Value) -> Piece {
        Piece { kind, number, fence, attempt, has_several: false, fans_out: false, steps: None, grant }
    }

    fn task(grant: Value) -> Result<Piece, Error> {
        let task = Task::read(grant.clone())?;
        Ok(Piece::new(&TASK, (task.task, task.fence, task.attempt), grant))
    }

    fn job(grant: Value) -> Result<Piece, Error> {
        let job = Job::read(grant.clone())?;
        let piece = Piece::new(&JOB, (job.job, job.fence, job.attempt), grant);
        Ok(Piece { has_several: job.several, fans_out: job.fan_out, ..piece })
    }

    /// The work of an award.
    pub fn award(award: &Award) -> Piece {
        Piece::new(&AWARD, (award.auction, award.fence, 1), award.grant.clone())
    }

    /// Why it cannot be carried out, if one of its payloads was erased.
    pub fn erased(&self) -> Option<String> {
        let mut all = items(&self.grant["inputs"]).iter().chain([&self.grant]);
        all.any(|it| it["body_redacted"] == true || it["task_redacted"] == true)
            .then(|| "its body was redacted; send the work again".into())
    }

    /// The program's input. If there may be several inputs, a list of them, each body as it was handed in.
    pub fn input(&self, raw: bool) -> Vec<u8> {
        if !self.has_several {
            return input(&self.grant, "body", raw);
        }
        let own = |input: &Value| {
            let mut own = input.clone();
            if let (Some(text), Some(fields)) = (text_of(input, "body"), own.as_object_mut()) {
                fields.remove("body_json");
                fields.insert("body".to_owned(), exact(&text));
            }
            own
        };
        write(&items(&self.grant["inputs"]).iter().map(own).collect()).into_bytes()
    }

    /// Starts to renew it in the background.
    pub fn keep(self, agent: &Agent) -> Result<Renewed, Error> {
        let guard = match self.kind.word {
            "task" => Guard::Task(agent.queue().keep(Task::read(self.grant.clone())?).into()),
            _ => Guard::Job(agent.pipeline().keep(Job::read(self.grant.clone())?)),
        };
        Ok(Renewed { piece: self, agent: agent.clone(), guard })
    }
}

/// The background renewal.
pub enum Guard {
    Task(Box<Lease>),
    Job(Kept),
    Award(Work),
}

/// Work that is being renewed.
pub struct Renewed {
    pub piece: Piece,
    pub agent: Agent,
    pub guard: Guard,
}

/// The outcome in a word, and the new state with the reason, or the node's refusal.
pub type End = (&'static str, Result<(String, String), Error>);

impl Renewed {
    /// Waits for the program's end, a lost lease or a stop signal, and reports the outcome to the node.
    pub async fn see_through(
        self,
        mut child: Child,
        is_fatal: impl Fn(i32) -> bool,
        stop: &mut watch::Receiver<bool>,
    ) -> End {
        let noted = |name| Scope::top(self.piece.steps.as_ref()?).read(name);
        let aborted = || noted(ABORTED)?.split_once(' ').map(|(state, why)| (state.into(), why.into()));
        let is_stopping = || self.piece.steps.as_ref().is_some_and(|steps| steps.join(STOP_FILE).exists());
        let branches = self.piece.steps.as_deref().map(Branches::of).unwrap_or_default();
        let end = tokio::select! {
            ended = child.ended_with_steps(&branches) => match ended {
                _ if aborted().is_some() => ("failed", Ok(aborted().unwrap_or_default())),
                _ if noted(GIVEN_BACK).is_some() => ("suspended", Ok(Default::default())),
                // A stop of all processes has killed a step, whatever the program has made of that.
                _ if is_stopping() && branches.killed().is_some() => self.give_up().await,
                Ended::Well(printed) => self.succeed(&child.result(printed)).await,
                Ended::Badly(code, why) => {
                    let fatal = code.is_some_and(&is_fatal);
                    match self.fail_with(why, fatal, self.cause(code).await).await {
                        // `synod step` has given the task back.
                        Err(error) if error.is("stale") && code == Some(SUSPENDED.into()) => ("suspended", Ok(Default::default())),
                        failed => ("failed", failed),
                    }
                }
            },
            why = self.lost() => {
                child.kill_with_steps(GRACE, &branches).await;
                ("lost", Ok((String::new(), why)))
            }
            () = stop_requested(stop) => {
                child.kill_with_steps(GRACE, &branches).await;
                self.give_up().await
            }
        };
        // A step cannot tell a cancel from another branch that has given the task back.
        let may_be_lost =
            end.0 == "lost" || end.0 == "suspended" || end.1.as_ref().is_err_and(|it| it.is("stale"));
        if may_be_lost && noted(GIVEN_BACK).is_none() && matches!(self.guard, Guard::Task(_)) {
            let leases = json!({"leases": [{"task": self.piece.number, "fence": self.piece.fence}]});
            // This frees its exclusive keys. Without it they are freed later.
            let _ = self.agent.call("queue", "release_all", &leases).await;
        }
        end
    }

    /// Reports the output of a program that has ended well, unless it has skipped a record.
    async fn succeed(&self, printed: &[u8]) -> End {
        if let Some(why) = self.departure().await {
            return ("failed", self.fail(why, true).await);
        }
        if let Some(warning) = self.piece.steps.as_ref().and_then(|steps| lost_answer(&Scope::top(steps))) {
            drop(self.say("annotate", &format!(",\"warning\":{}", Value::from(warning))).await);
        }
        match self.finish(printed).await {
            // The space does not accept the result; another attempt would not help.
            Err(Error::Refused(no)) if ["invalid", "exhausted", "not_found"].contains(&&*no.code) => {
                ("failed", self.fail(no.detail, no.code == "invalid").await)
            }
            done => ("done", done.map(|()| Default::default())),
        }
    }

    async fn departure(&self) -> Option<String> {
        let scope = Scope::top(self.piece.steps.as_ref()?);
        Expected::read(&self.agent, self.piece.number, scope).await.ok()?.departure("ended")
    }

    /// Waits until the lease is lost, and returns why.
    pub async fn lost(&self) -> String {
        match &self.guard {
            Guard::Task(lease) => tokio::select! {
                why = lease.stale() => why,
                why = self.taken_back() => why,
            },
            Guard::Job(kept) => kept.stale().await,
            Guard::Award(work) => work.stale().await,
        }
    }

    /// Resolves when another fence than its own holds the task. With a long lease, the next extension would show that too late.
    async fn taken_back(&self) -> String {
        let show = Show { task: self.piece.number };
        loop {
            tokio::time::sleep(LOOK).await;
            if let Ok(shown) = self.agent.send(&show).await
                && shown.fence != Some(self.piece.fence)
            {
                return format!("its lease has ended, and the task is {}", shown.state);
            }
        }
    }

    /// `"task":7,"fence":8`, which every request about it contains.
    fn names(&self) -> String {
        let (word, fence) = (self.piece.kind.word, self.piece.fence);
        format!("\"{word}\":{},\"fence\":{fence}", self.piece.number)
    }

    async fn say(&self, verb: &str, more: &str) -> Result<Value, Error> {
        let call = self.agent.request(self.piece.kind.machine, verb);
        let reply = call.body(format!("{{{}{more}}}", self.names())).send().await?;
        Ok(serde_json::from_str(&reply).unwrap_or_default())
    }

    /// Hands in the output. The lease is kept until the node has answered, because a refused result can still be reported as a failure.
    async fn finish(&self, printed: &[u8]) -> Result<(), Error> {
        let result = match (self.piece.kind.word, self.piece.fans_out) {
            ("job", true) => format!(",\"outputs\":{}", values::each_line(&self.agent, printed).await?),
            ("job", false) => format!(",\"output\":{}", values::one(&self.agent, printed).await?),
            _ => format!(",\"result\":{}", values::one(&self.agent, printed).await?),
        };
        self.say(self.piece.kind.done, &result).await.map(drop)
    }

    /// Reports a failed attempt, and returns the new state.
    pub async fn fail(&self, why: String, fatal: bool) -> Result<(String, String), Error> {
        self.fail_with(why, fatal, None).await
    }

    /// The recorded failure that has ended the program.
    async fn cause(&self, status: Option<i32>) -> Option<u64> {
        let (scope, Piece { number, fence, attempt, .. }) =
            (Scope::top(self.piece.steps.as_ref()?), &self.piece);
        scope.record_timeout(&self.agent, *number, *fence).await.ok()?;
        scope.cause(status, *attempt > 1)
    }

    async fn fail_with(
        &self,
        why: String,
        fatal: bool,
        cause: Option<u64>,
    ) -> Result<(String, String), Error> {
        let causes = cause.map(|order| format!(",\"causes\":[{order}]")).unwrap_or_default();
        let fatal = if fatal && self.piece.kind.returns { ",\"fatal\":true" } else { "" };
        let reply = self.say("fail", &format!(",\"reason\":{}{fatal}{causes}", Value::from(&*why))).await?;
        let is_final = cause.is_some() && reply["state"] == "dead";
        let remedy = if is_final { self.agent.remedy(self.piece.number).await } else { None };
        let why = remedy.map_or(why.clone(), |remedy| format!("{why}; {remedy}"));
        Ok((reply["state"].as_str().unwrap_or_default().to_owned(), why))
    }

    /// Releases it; work that cannot be released fails.
    pub async fn give_up(&self) -> End {
        match self.piece.kind.returns {
            true => ("released", self.say("release", "").await.map(|_| Default::default())),
            false => ("failed", self.fail("its bidder was told to stop".to_owned(), false).await),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_body_reaches_the_program_as_it_is() {
        let task = |grant: Value| Piece::new(&TASK, (1, 2, 1), grant);
        assert_eq!(task(json!({"body": {"n": 1}})).input(false), b"{\"n\":1}");
        assert_eq!(task(json!({"body": "hi"})).input(false), b"\"hi\"");
        assert_eq!(task(json!({"body": "hi"})).input(true), b"hi");
        assert_eq!(task(json!({"body_base64": "AAE="})).input(false), [0, 1]);
        assert_eq!(task(json!({})).input(false), b"");
        assert_eq!(task(json!({"body": null})).input(false), b"null");
        assert_eq!(task(json!({"body": 1.1, "body_json": "1.10"})).input(false), b"1.10");
    }

    #[test]
    fn several_inputs_reach_the_program_as_a_list() {
        let inputs = json!([{"stage": "read", "ordinal": 0, "body": 1.1, "body_json": "1.10"}]);
        let job = Piece { has_several: true, ..Piece::new(&JOB, (1, 2, 1), json!({"inputs": inputs})) };
        assert_eq!(job.input(true), br#"[{"body":1.10,"ordinal":0,"stage":"read"}]"#);
    }
}
