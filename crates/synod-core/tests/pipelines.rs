//! Compares pipelines with a model that shares no code with the machine: random definitions and random workers, some of which die.
//!
//! Both get the same commands. After every entry they must agree on every item: its jobs, their states, inputs and outputs.
//! The model has no counters and no waiting jobs: a job exists as soon as all its inputs are over.
//! This checks that no job starts with partial input, that every output is passed on exactly once, and that gathering jobs get all inputs.
//!
//! `SYNOD_LONG=1` tries ten thousand lives.

mod actions;
mod model;
mod ways;

use crate::common::play::{Handles, Restarts, agent, elements, games, number, pick, text};
use crate::common::{Who, World};
use actions::{Action, actions};
use model::{At, End, Item, Lease, Model, Pipeline, Stage, State, Wait};
use proptest::prelude::*;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use synod_core::refusal::Code;
use ways::{stages_json, way_of};

const AGENTS: [&str; 3] = ["heron", "wren", "robin"];
const NAMES: [&str; 2] = ["press", "mill"];
const LEASE_MS: u64 = 30_000;

/// The machine and the model, given the same commands.
#[derive(Default)]
struct Pair {
    world: World,
    restarts: Restarts,
    model: Model,
    handles: Handles,
    values: u64,
    /// Fences of former leases.
    spent: Vec<(u64, u64, String)>,
}

impl Pair {
    fn act(&mut self, span: u64, action: &Action) {
        self.world.time += span;
        let now = self.world.time;
        if let Action::Restart = action {
            self.restart(now);
            return;
        }
        self.model.wake(now);
        self.world.pulse();
        self.hear_answers(now);
        self.compare();
        let told = self.world.log.len();
        self.apply(action, now);
        // Without a new entry, the newest one has been checked already.
        if self.world.log.len() > told {
            self.hear_answers(now);
        }
        self.compare();
    }

    fn restart(&mut self, now: u64) {
        let grace = self.restarts.note(self.world.fold.time().0, now);
        for job in self.model.items.values_mut().flat_map(|item| item.jobs.values_mut()) {
            let State::Leased(lease) = &mut job.state else { continue };
            if lease.ends() < now + grace {
                let floor = now + lease.span_ms.min(grace);
                lease.until = lease.until.map(|until| until.max(floor));
                lease.timeout_at = lease.timeout_at.map(|at| at.max(floor));
            }
        }
        // Callers do not reconnect here: waits without a request key end with their node.
        self.model.line.clear();
        // A new epoch only starts itself: deadlines are handled with the next request.
        self.world.restart();
        self.compare();
    }

    fn apply(&mut self, action: &Action, now: u64) {
        let index = self.world.fold.index().0 + 1;
        match action.clone() {
            Action::Define { name, way } => self.define(name, way_of(&way)),
            Action::Start { name } => {
                self.values += 1;
                let body = self.values;
                let fields = json!({"pipeline": NAMES[name], "body": body});
                let Some(pipeline) = self.model.pipelines.get(&name) else {
                    return self.refused("heron", "pipeline.start", &fields, Code::NotFound);
                };
                let (way, version) = (pipeline.way.clone(), pipeline.version);
                let started = self.world.run_as("heron", "pipeline.start", &fields);
                let mut item = Item { pipeline: name, way, version, body, jobs: BTreeMap::new(), end: None };
                item.grow();
                self.model.items.insert(number(&started["item"]), item);
            }
            Action::Take { who, name, stage, max, wait_ms, session } => {
                let who = self.handles.somebody(&AGENTS, who);
                let bound = session && who.contains('@');
                let stage = stage.map(|at| format!("s{at}"));
                let wait =
                    Wait { ticket: index, pipeline: name, stage, who, bound, max, until: now + wait_ms };
                self.take(wait, wait_ms, now);
            }
            Action::Finish { job, outputs, then } => self.finish(job, outputs, then, index, now),
            Action::Stale { job } => {
                let Some((job, fence, who)) = pick(&self.spent, job).cloned() else { return };
                let who = self.handles.alive(&who);
                let fields = json!({"job": job, "fence": fence});
                self.refused(&who, "pipeline.release", &fields, Code::Stale);
            }
            Action::Fail { job, fatal } => {
                let Some((item, at, number, lease)) = self.held(job) else { return };
                self.let_go(number, &lease);
                let fields = json!({"job": number, "fence": lease.fence, "fatal": fatal, "reason": "no"});
                self.world.run_as(&self.handles.alive(&lease.who), "pipeline.fail", &fields);
                self.model.fails(item, &at, fatal, now);
            }
            Action::Release { job } => {
                let Some((item, at, number, lease)) = self.held(job) else { return };
                self.let_go(number, &lease);
                let fields = json!({"job": number, "fence": lease.fence});
                self.world.run_as(&self.handles.alive(&lease.who), "pipeline.release", &fields);
                self.give_back(item, &at);
            }
            Action::GiveBack { job } => {
                let Some((_, _, _, lease)) = self.held(job) else { return };
                self.world.withdraw(lease.ticket, &lease.who);
                let granted: Vec<(u64, At)> = self
                    .leased()
                    .filter(|(_, _, other)| {
                        other.ticket == lease.ticket && agent(&other.who) == agent(&lease.who)
                    })
                    .map(|(item, at, _)| (item, at.clone()))
                    .collect();
                for (item, at) in granted {
                    let job = &self.model.items[&item].jobs[&at];
                    let State::Leased(lease) = job.state.clone() else { continue };
                    self.let_go(job.number, &lease);
                    self.give_back(item, &at);
                }
            }
            Action::Extend { job, span_ms } => {
                let Some((item, at, number, lease)) = self.held(job) else { return };
                let fields = json!({"job": number, "fence": lease.fence, "lease_ms": span_ms});
                self.world.run_as(&self.handles.alive(&lease.who), "pipeline.extend", &fields);
                if let State::Leased(lease) = &mut self.job(item, &at).state {
                    lease.until = lease.until.map(|until| until.max(now + span_ms));
                }
            }
            Action::Skip { dead } => {
                let items = self.model.items.iter();
                let dead_letters: Vec<(u64, At, u64)> = items
                    .flat_map(|(item, of)| of.jobs.iter().map(move |(at, job)| (item, at, job)))
                    .filter(|(.., job)| job.state == State::Dead)
                    .map(|(item, at, job)| (*item, at.clone(), job.number))
                    .collect();
                let Some((item, at, number)) = pick(&dead_letters, dead).cloned() else { return };
                let fields = json!({"job": number});
                if self.model.items[&item].ended() {
                    return self.refused("heron", "pipeline.skip", &fields, Code::Conflict);
                }
                self.world.run_as("heron", "pipeline.skip", &fields);
                self.job(item, &at).state = State::Passed;
                self.model.items.get_mut(&item).expect("an item").grow();
            }
            Action::Retry { item } => {
                let numbers: Vec<u64> = self.model.items.keys().copied().collect();
                let Some(&item) = pick(&numbers, item) else { return };
                let reply = self.world.run_as("heron", "pipeline.retry", json!({"items": [item]}));
                let any = self.model.items.get_mut(&item).expect("an item").retry();
                assert_eq!(reply["items"] == json!([item]), any, "item {item} had something to retry");
            }
            Action::Cancel { item } => {
                let numbers: Vec<u64> = self.model.items.keys().copied().collect();
                let Some(&item) = pick(&numbers, item) else { return };
                let reply = self.world.run_as("heron", "pipeline.cancel", json!({"items": [item]}));
                let of = self.model.items.get_mut(&item).expect("an item");
                assert_eq!(reply["items"] == json!([item]), !of.ended(), "item {item} had not ended");
                if !of.ended() {
                    of.call_off(End::Cancelled);
                }
            }
            Action::Pause { name, stage, on } => {
                let stage = stage.map(|at| format!("s{at}"));
                let fields = match &stage {
                    Some(stage) => json!({"pipeline": NAMES[name], "stage": stage}),
                    None => json!({"pipeline": NAMES[name]}),
                };
                let verb = if on { "pipeline.pause" } else { "pipeline.resume" };
                let known = self.model.pipelines.get_mut(&name).and_then(|pipeline| match &stage {
                    Some(stage) => pipeline.stages.get_mut(stage).map(|(_, paused)| paused),
                    None => Some(&mut pipeline.paused),
                });
                match known {
                    Some(paused) => *paused = on,
                    None => return self.refused("heron", verb, &fields, Code::NotFound),
                }
                self.world.run_as("heron", verb, &fields);
            }
            Action::Join { agent } => self.handles.join(&mut self.world, AGENTS[agent % AGENTS.len()], &[]),
            Action::Leave { who } => {
                let Some(handle) = self.handles.leave(&mut self.world, who) else { return };
                self.model.line.retain(|wait| wait.who != handle);
                let bound =
                    self.leased().filter(|(_, _, lease)| lease.who == handle && lease.until.is_none());
                let mut bound: Vec<(u64, u64, At)> = bound
                    .map(|(item, at, _)| (self.model.items[&item].jobs[at].number, item, at.clone()))
                    .collect();
                bound.sort();
                for (number, item, at) in bound {
                    let State::Leased(lease) = self.model.items[&item].jobs[&at].state.clone() else {
                        continue;
                    };
                    self.let_go(number, &lease);
                    self.model.loses(item, &at, now);
                }
            }
            Action::Withdraw { wait } => {
                let Some(wait) = pick(&self.model.line, wait).cloned() else { return };
                self.world.withdraw(wait.ticket, &wait.who);
                self.model.line.retain(|other| other.ticket != wait.ticket);
            }
            Action::Restart | Action::Pulse => {}
        }
    }

    fn define(&mut self, name: usize, way: Vec<Stage>) {
        let fields = json!({"pipeline": NAMES[name], "stages": stages_json(&way)});
        let defined = self.world.run_as("heron", "pipeline.define", &fields);
        let items: Vec<Vec<Stage>> = self
            .model
            .items
            .values()
            .filter(|item| item.pipeline == name)
            .map(|item| item.way.clone())
            .collect();
        let pipeline = self.model.pipelines.entry(name).or_default();
        assert_eq!(defined["existing"], json!(pipeline.way == way), "whether it is the same definition");
        if pipeline.way != way {
            pipeline.version += 1;
            for stage in &way {
                let paused = pipeline.stages.get(&stage.name).is_some_and(|(_, paused)| *paused);
                pipeline.stages.insert(stage.name.clone(), (stage.work.clone(), paused));
            }
            pipeline.way = way;
        }
        assert_eq!(number(&defined["version"]), pipeline.version, "the version");
        // A stage exists as long as the newest version or an item uses it.
        let Pipeline { way, stages, .. } = pipeline;
        let has = |way: &[Stage], name: &str| way.iter().any(|stage| stage.name == name);
        stages.retain(|name, _| has(way, name) || items.iter().any(|way| has(way, name)));
        // A request that waits for a removed stage gets an empty reply.
        let known = |wait: &Wait| wait.stage.as_ref().is_none_or(|stage| stages.contains_key(stage));
        self.model.line.retain(|wait| wait.pipeline != name || known(wait));
    }

    fn take(&mut self, wait: Wait, wait_ms: u64, now: u64) {
        let mut fields = json!({
            "pipeline": NAMES[wait.pipeline], "max": wait.max, "wait_ms": wait_ms, "session": wait.bound,
        });
        if let Some(stage) = &wait.stage {
            fields["stage"] = json!(stage);
        }
        let pipeline = self.model.pipelines.get(&wait.pipeline);
        let known =
            pipeline.is_some_and(|of| wait.stage.as_ref().is_none_or(|stage| of.stages.contains_key(stage)));
        if !known {
            return self.refused(&wait.who, "pipeline.take", &fields, Code::NotFound);
        }
        let taken = self.world.run_as(&wait.who, "pipeline.take", &fields);
        if taken.is_null() {
            assert!(wait_ms > 0, "only a request with `wait_ms` waits");
            let left = self.model.available(&wait);
            assert!(left.is_empty(), "no request waits while a job can be taken: {left:?}");
            self.model.line.push(wait);
            return;
        }
        self.granted(&taken["jobs"], &wait, None, now);
    }

    fn finish(&mut self, job: usize, outputs: usize, then: usize, index: u64, now: u64) {
        let Some((item, at, job, lease)) = self.held(job) else { return };
        let who = self.handles.alive(&lease.who);
        let stage = self.model.items[&item].way[at.0].clone();
        let count = if stage.fan_out { outputs as u64 } else { 1 };
        let made: Vec<u64> = (self.values + 1..=self.values + count).collect();
        self.values += count;
        let mut fields = json!({"job": job, "fence": lease.fence});
        match stage.fan_out {
            true => fields["outputs"] = made.iter().map(|value| json!({"body": value})).collect(),
            false => fields["output"] = json!(made[0]),
        }
        if then > 0 {
            fields["then_take"] = json!(then);
        }
        self.let_go(job, &lease);
        let finished = self.world.run_as(&who, "pipeline.finish", &fields);
        self.job(item, &at).state = State::Done(made);
        let of = self.model.items.get_mut(&item).expect("an item");
        of.grow();
        assert_eq!(text(&finished["state"]), of.state(), "the state of item {item}");
        let pipeline = of.pipeline;
        let wait = Wait {
            ticket: index,
            pipeline,
            stage: Some(stage.name),
            who,
            bound: lease.until.is_none(),
            max: then,
            until: now,
        };
        self.granted(&finished["jobs"], &wait, Some(lease.span_ms), now);
    }

    /// Checks the jobs that a worker got: each was available, those of the oldest items come first, and no available job was held back.
    fn granted(&mut self, jobs: &Value, wait: &Wait, span_ms: Option<u64>, now: u64) {
        let jobs = jobs.as_array().expect("a list of jobs");
        assert!(jobs.len() <= wait.max, "no worker gets more than requested");
        for shown in jobs {
            let available = self.model.available(wait);
            let oldest = available.first().map(|(item, _)| *item);
            let (job_number, item) = (number(&shown["job"]), number(&shown["item"]));
            let is_retry = |(item, at): &(u64, model::At)| self.model.items[item].jobs[at].attempts > 0;
            let has_retry = available.iter().any(|job| Some(job.0) == oldest && is_retry(job));
            assert!(
                Some(item) == oldest || has_retry && shown["attempt"] == 1,
                "the oldest item comes first, unless it is retried"
            );
            let (of, at) = self.at(item, shown);
            assert!(available.contains(&(item, at.clone())), "job {job_number} could be taken");
            let (way, job) = (&of.way, &of.jobs[&at]);
            let several = way[at.0].from.len() > 1 || way[at.0].gather.is_some();
            let input = |(stage, ordinal, value): &model::Input| json!({"stage": way[*stage].name, "ordinal": ordinal, "body": value});
            let inputs: Value = job.inputs.iter().map(input).collect();
            if several {
                assert_eq!(shown["inputs"], inputs, "job {job_number} has all inputs that arrived");
            } else {
                assert_eq!(shown["body"], json!(job.inputs[0].2), "job {job_number} has its one input");
            }
            assert_eq!(shown["missing"], json!(job.missing), "job {job_number} shows its missing inputs");
            let work = self.model.work(item, at.0);
            let span_ms = span_ms.unwrap_or(LEASE_MS);
            let lease = Lease {
                who: wait.who.clone(),
                ticket: wait.ticket,
                fence: number(&shown["fence"]),
                until: (!wait.bound).then_some(now + span_ms),
                span_ms,
                timeout_at: work.timeout_ms.map(|span| now + span),
            };
            let job = self.job(item, &at);
            job.attempts += 1;
            job.number = job_number;
            assert_eq!(number(&shown["attempt"]), job.attempts, "which attempt it is");
            job.state = State::Leased(lease);
        }
        if jobs.len() < wait.max {
            let left = self.model.available(wait);
            assert!(left.is_empty(), "no job is held back: {left:?}");
        }
    }

    /// The waiting requests served by the newest entry, in order.
    fn hear_answers(&mut self, now: u64) {
        for (ticket, record) in self.world.answers() {
            let taken = self.world.decode("pipeline.take", &record);
            let Some(at) = self.model.line.iter().position(|wait| wait.ticket == ticket) else {
                assert_eq!(taken["jobs"], json!([]), "a request that no longer waits gets no job");
                continue;
            };
            let wait = self.model.line.remove(at);
            for job in taken["jobs"].as_array().expect("a list") {
                let before = |other: &&Wait| {
                    other.ticket < wait.ticket
                        && other.pipeline == wait.pipeline
                        && other.stage.as_ref().is_none_or(|stage| *stage == text(&job["stage"]))
                        // A request may be passed over for a suspect.
                        && job["attempt"] == 1
                };
                let first = self.model.line.iter().find(before);
                assert!(first.is_none(), "first come, first served: {first:?} before {wait:?}");
            }
            assert_ne!(taken["jobs"], json!([]), "a served request gets a job");
            // Only jobs of one stage: those of other stages may be for other requests.
            let stage = taken["jobs"][0]["stage"].as_str().map(str::to_owned);
            self.granted(&taken["jobs"], &Wait { stage, ..wait }, None, now);
        }
        for wait in &self.model.line {
            let left = self.model.available(wait);
            assert!(left.is_empty(), "no request waits while a job can be taken: {left:?}");
        }
    }

    fn compare(&mut self) {
        for (name, pipeline) in self.model.pipelines.clone() {
            let shown = self.world.asked("pipeline.stages", json!({"pipeline": NAMES[name]}));
            let mut counts: BTreeMap<&str, u64> = BTreeMap::new();
            let items = self.model.items.values().filter(|item| item.pipeline == name);
            items.for_each(|item| *counts.entry(item.state()).or_default() += 1);
            let started: u64 = counts.values().sum();
            let states = ["running", "stalled", "done", "failed", "cancelled"];
            let of = |state: &str| counts.get(state).copied().unwrap_or(0);
            for state in states {
                assert_eq!(number(&shown["items"][state]), of(state), "items that are {state}");
            }
            assert_eq!(number(&shown["items"]["started"]), started, "the states add up to the items started");
            let names: BTreeSet<String> =
                elements(&shown["stages"]).map(|stage| text(&stage["stage"])).collect();
            let known: BTreeSet<String> = pipeline.stages.keys().cloned().collect();
            assert_eq!(names, known, "the stages of `{}`", NAMES[name]);
        }
        let numbers: Vec<u64> = self.model.items.keys().copied().collect();
        numbers.into_iter().for_each(|item| self.compare_item(item));
    }

    fn compare_item(&mut self, item: u64) {
        let shown = self.world.asked("pipeline.show", json!({"item": item, "limit": 1000}));
        let of = self.model.items[&item].clone();
        assert_eq!(text(&shown["state"]), of.state(), "the state of item {item}");
        assert_eq!(number(&shown["version"]), of.version, "the version of item {item}");
        let mut seen = BTreeMap::new();
        for job in shown["jobs"].as_array().expect("a list of jobs") {
            // The model has no jobs that still wait for inputs.
            if number(&job["awaited"]) > 0 {
                assert!(matches!(&*text(&job["state"]), "gathering" | "cancelled"), "it waits: {job}");
                let (_, at) = self.at(item, job);
                assert!(!of.jobs.contains_key(&at), "a waiting job still has inputs to wait for: {job}");
                continue;
            }
            let (_, at) = self.at(item, job);
            let known = of.jobs.get(&at).unwrap_or_else(|| panic!("unexpected {job}"));
            assert_eq!(text(&job["state"]), known.state.word(), "the state of {job}");
            assert_eq!(job["passed"], json!(known.state == State::Passed), "whether {job} was skipped");
            assert_eq!(number(&job["attempts"]), known.attempts, "attempts of {job}");
            assert_eq!(number(&job["inputs"]), known.inputs.len() as u64, "inputs of {job}");
            let last = !of.way.iter().any(|stage| stage.from.contains(&at.0));
            if let State::Done(made) = &known.state
                && last
            {
                let results: Value = made.iter().map(|value| json!({"body": value})).collect();
                assert_eq!(job["results"], results, "the results of item {item}");
            }
            seen.insert(at, number(&job["job"]));
        }
        assert_eq!(seen.len(), of.jobs.len(), "every expected job exists");
        for (at, number) in seen {
            self.job(item, &at).number = number;
        }
    }

    /// The place of a shown job in its item.
    fn at(&self, item: u64, shown: &Value) -> (&Item, At) {
        let of = &self.model.items[&item];
        let name = text(&shown["stage"]);
        let stage = of.way.iter().position(|stage| stage.name == name).expect("a stage of its way");
        let place = shown["place"].as_array().expect("a place");
        (of, (stage, place.iter().map(|n| number(n) as usize).collect()))
    }

    fn job(&mut self, item: u64, at: &At) -> &mut model::Job {
        self.model.items.get_mut(&item).and_then(|item| item.jobs.get_mut(at)).expect("a job of ours")
    }

    fn leased(&self) -> impl Iterator<Item = (u64, &At, &Lease)> {
        self.model.items.iter().flat_map(|(item, of)| {
            of.jobs.iter().filter_map(move |(at, job)| match &job.state {
                State::Leased(lease) => Some((*item, at, lease)),
                _ => None,
            })
        })
    }

    fn held(&self, dice: usize) -> Option<(u64, At, u64, Lease)> {
        let held: Vec<(u64, &At, &Lease)> = self.leased().collect();
        let (item, at, lease) = pick(&held, dice)?;
        let number = self.model.items[item].jobs[*at].number;
        Some((*item, (*at).clone(), number, (*lease).clone()))
    }

    /// Records that a fence is no longer valid.
    fn let_go(&mut self, job: u64, lease: &Lease) {
        self.spent.push((job, lease.fence, lease.who.clone()));
    }

    fn give_back(&mut self, item: u64, at: &At) {
        let job = self.job(item, at);
        (job.state, job.suspect) = (State::Ready, None);
        job.attempts -= 1;
    }

    fn refused(&mut self, who: &str, name: &str, fields: &Value, code: Code) {
        self.world.send(Who::agent(who), name, fields);
        let refusal = self.world.refused().map(|refusal| refusal.code);
        assert_eq!(refusal, Some(code), "{name} {fields} is refused");
    }
}

proptest! {
    #![proptest_config(games(200))]

    /// Machine and model agree after every entry.
    #[test]
    fn pipelines_do_what_the_model_says((way, actions) in actions()) {
        let mut pair = Pair::default();
        pair.world.set("rest_ms", 0);
        pair.define(0, way_of(&way));
        for (span, action) in &actions {
            pair.act(*span, action);
        }
        pair.world.check_replay();
    }
}
