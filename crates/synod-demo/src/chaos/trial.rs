//! One run: agents work while faults happen, then they get time to finish, and the log is judged.
//!
//! ```text
//!   node, agents ──▶ faults, for the time of `--for` ──▶ no more faults ──▶ all is done, or too late ──▶ verdict
//!                        │                                 │
//!                        └──── something is wrong ─────────┴──▶ ends at once
//! ```

use std::collections::{BTreeSet, HashMap};
use std::path::Path;
use std::process::Stdio;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use synod_client::{Event, Space, Synod};
use tokio::process::Command;
use tokio::sync::mpsc::{UnboundedReceiver, unbounded_channel};
use tokio::task::JoinHandle;

use super::Options;
use super::agents::{self, Agent, Running};
use super::judge::{Finding, Judge, Loss};
use super::node::OwnNode;
use super::plan::{Fault, Plan};
use super::proxy::{Link, Notes, Order};
use crate::story::since;
use crate::{Result, Usage, now_ms};

/// How often the state of the run is looked at.
const LOOK: Duration = Duration::from_millis(100);
/// Agents count as idle after this time without an event.
const IDLE_MS: u64 = 3_000;
/// Agents that are never idle get this time to show that they work again.
const BUSY_MS: u64 = 10_000;
/// An agent that ends with an error this often without faults does not work.
const ERRORS_MAX: u32 = 3;
/// For so many unfinished things, the report says what they wait for.
const REASONS_MAX: usize = 5;
/// How long the node may be away.
const PATIENCE: Duration = Duration::from_secs(60);
/// The key that is written when everything before it should have been read.
const END: &str = "synod-chaos/end";

/// The result of a run.
#[derive(Debug)]
pub struct Trial {
    pub seed: u64,
    pub findings: Vec<Finding>,
    pub losses: Vec<Loss>,
    pub notes: Notes,
    /// There was nothing left to do before the time was over.
    pub is_early: bool,
    pub took: Duration,
}

/// Runs the agents once, on the user's node or on one of its own in this folder.
pub async fn run(options: &Options, plan: Plan, folder: &Path, synod: Option<&Synod>) -> Result<Trial> {
    std::fs::create_dir_all(folder.join("logs"))?;
    let mut own = None;
    let synod = match synod {
        Some(synod) => synod.clone(),
        None => own.insert(OwnNode::start(folder).await?).connect(PATIENCE)?,
    };
    let space = synod.space(&options.space);
    // The first command creates the space.
    space.call("kv", "put", &json!({ "key": END, "value": 0 })).await?;
    let events = read(&space).await?;
    let mut direct = options.env.clone();
    if own.is_some() {
        direct = vec![("SYNOD_DATA", folder.join("node").display().to_string())];
    }
    direct.push(("SYNOD_SPACE", options.space.clone()));
    if let Some(command) = &options.before {
        let done = shell(command, &direct).await?;
        done.map_err(|why| Usage(format!("--before failed: {why}")))?;
    }
    let (start_ms, begun, seed) = (now_ms(), Instant::now(), plan.seed);
    let (orders, ordered) = unbounded_channel();
    let faulty = AtomicBool::new(true);
    let link = Link {
        node: synod.clone(),
        space: options.space.clone(),
        plan,
        begun,
        faulty,
        orders,
        notes: Default::default(),
    };
    let mut run = Run {
        options,
        folder,
        events,
        space,
        link: Arc::new(link),
        own,
        agents: Vec::new(),
        proxies: Vec::new(),
        judge: Judge::default(),
        lives: HashMap::new(),
        old: BTreeSet::new(),
        errors: Vec::new(),
        start_ms,
        begun,
        end: options.time,
        direct,
        ordered,
    };
    run.old = run.waiting(u64::MAX).await?.into_iter().map(|(name, _)| name).collect();
    run.start().await?;
    let calm_ms = run.work().await?;
    let is_early = run.begun.elapsed() < run.end;
    let findings = run.verdict(calm_ms).await?;
    let notes = std::mem::take(&mut *run.link.notes());
    run.proxies.iter().for_each(JoinHandle::abort);
    let losses = run.judge.losses;
    let mut trial = Trial { seed, findings, losses, notes, is_early, took: run.begun.elapsed() };
    for at in 0..trial.findings.len() {
        let loss = trial.findings[at].loss.and_then(|loss| trial.losses.get(loss));
        let cause = loss.and_then(|loss| trial.cause(loss));
        trial.findings[at].fault = trial.findings[at].fault.or(cause);
    }
    Ok(trial)
}

impl Trial {
    /// The fault because of which an agent lost something: the first one after it had got it.
    pub fn cause(&self, loss: &Loss) -> Option<usize> {
        let agent = self.notes.names.get(&loss.agent)?;
        self.notes.happened.iter().position(|fault| {
            fault.fault.takes()
                && fault.point.agent == *agent
                && (loss.from_ms..=loss.ms).contains(&fault.at_ms)
        })
    }
}

struct Run<'r> {
    options: &'r Options,
    folder: &'r Path,
    space: Space,
    link: Arc<Link>,
    own: Option<OwnNode>,
    agents: Vec<Running>,
    proxies: Vec<JoinHandle<()>>,
    judge: Judge,
    /// How often each agent had been started when the judge last heard of it.
    lives: HashMap<String, u32>,
    /// What waited before the agents came.
    old: BTreeSet<String>,
    /// How often each agent had ended with an error when the faults ended.
    errors: Vec<u32>,
    events: UnboundedReceiver<Event>,
    ordered: UnboundedReceiver<Order>,
    start_ms: u64,
    begun: Instant,
    /// When the faults end.
    end: Duration,
    /// The environment of programs that use the node without faults.
    direct: Vec<(&'static str, String)>,
}

impl Run<'_> {
    async fn start(&mut self) -> Result {
        let Options { command, copies, also, space, .. } = self.options;
        let shell = |line: &String| vec!["sh".to_owned(), "-c".into(), line.clone()];
        let main = (0..*copies).map(|_| (agents::name(command), command.clone()));
        let also = also.iter().map(|line| {
            let words: Vec<String> = line.split_whitespace().map(str::to_owned).collect();
            (agents::name(&words), shell(line))
        });
        for (kind, command) in main.chain(also) {
            let taken = |name: &String| self.agents.iter().any(|agent| agent.name == *name);
            let name = (1..).map(|n| format!("{kind}-{n}")).find(|name| !taken(name)).unwrap_or(kind);
            let (address, proxy) = self.link.open(&name).await?;
            self.proxies.push(proxy);
            let env = [
                ("SYNOD_URL", format!("http://{address}")),
                ("SYNOD_TOKEN", self.link.node.target().token.clone()),
                ("SYNOD_SPACE", space.clone()),
                ("SYNOD_AGENT", name.clone()),
            ];
            let log = self.folder.join("logs").join(format!("{name}.log"));
            let agent = Agent { name, command, env: env.into(), log };
            self.agents.push(Running::start(agent, self.link.clone())?);
        }
        Ok(())
    }

    fn now_ms(&self) -> u64 {
        self.begun.elapsed().as_millis() as u64
    }

    /// Lets the agents work. Everything that began before the returned time should be finished, in milliseconds since the start.
    async fn work(&mut self) -> Result<u64> {
        let mut calm_ms = None;
        // Judging takes longer with every event, but never more than a part of the time.
        let (mut judged, mut took) = (Instant::now(), Duration::ZERO);
        loop {
            self.take_turn().await?;
            let now_ms = self.now_ms();
            let is_over = self.agents.iter().all(|agent| agent.life.borrow().is_finished);
            let mut is_wrong = false;
            if judged.elapsed() >= took * 10 {
                judged = Instant::now();
                let findings = self.judge.findings(&self.link.notes());
                is_wrong = findings.iter().any(|finding| self.counts(finding));
                took = judged.elapsed();
            }
            if is_wrong || self.failed().is_some() {
                // What is not finished yet could still be.
                return Ok(0);
            }
            if is_over {
                return Ok(calm_ms.unwrap_or(now_ms));
            }
            let Some(since_ms) = calm_ms else {
                self.must_start()?;
                // Some agents have ended, and the others have nothing to do.
                let has_ended = self.agents.iter().any(|agent| agent.life.borrow().is_finished);
                if has_ended && self.is_idle(0) && self.are_stable() && self.judge.is_done(now_ms) {
                    return Ok(now_ms);
                }
                if self.begun.elapsed() >= self.end || self.have_all_happened() {
                    self.link.faulty.store(false, Relaxed);
                    self.errors = self.agents.iter().map(|agent| agent.life.borrow().errors).collect();
                    calm_ms = Some(now_ms);
                    if self.link.plan.only.is_none() {
                        eprintln!("no more faults; waiting until the agents have finished their work");
                    }
                }
                continue;
            };
            let is_late = now_ms - since_ms > self.options.settle.as_millis() as u64;
            let is_busy = now_ms - since_ms > BUSY_MS;
            let can_end = !self.options.to_end && (is_busy || self.is_idle(since_ms)) && self.are_stable();
            if is_late
                || self.broken().next().is_some()
                || can_end && self.judge.is_done(since_ms) && self.waiting(since_ms).await?.is_empty()
            {
                return Ok(since_ms);
            }
        }
    }

    /// The test, if the program is one and has failed.
    fn failed(&self) -> Option<&Running> {
        self.agents.iter().find(|agent| self.options.is_test && agent.life.borrow().errors > 0)
    }

    /// Whether no agent has done anything for a while.
    fn is_idle(&self, since_ms: u64) -> bool {
        self.now_ms().saturating_sub(since_ms.max(self.judge.last_ms)) > IDLE_MS
    }

    /// Whether no agent has just been started again.
    fn are_stable(&self) -> bool {
        self.agents.iter().all(|agent| agent.life.borrow().is_stable())
    }

    /// Fails if an agent cannot even start.
    fn must_start(&self) -> Result {
        let fails = |agent: &&Running| agent.life.borrow().errors >= ERRORS_MAX;
        match self.agents.iter().find(fails).filter(|_| self.link.notes().requests == 0) {
            None => Ok(()),
            Some(agent) => {
                let error = agent.life.borrow().error.clone();
                let text =
                    format!("{} ends before it reaches the node: {error}: {}", agent.name, agent.last_line());
                Err(Usage(text).into())
            }
        }
    }

    /// Whether each fault of a reduced plan has happened.
    fn have_all_happened(&self) -> bool {
        let only = self.link.plan.only.as_ref();
        only.is_some_and(|only| self.link.notes().happened.len() >= only.len())
    }

    /// Agents that end with errors although there are no faults any more.
    fn broken(&self) -> impl Iterator<Item = &Running> {
        let agents = self.agents.iter().zip(&self.errors);
        agents
            .filter(|(agent, before)| agent.life.borrow().errors >= *before + ERRORS_MAX)
            .map(|(agent, _)| agent)
    }

    /// Reads events and carries out faults for a moment.
    async fn take_turn(&mut self) -> Result {
        self.begin_again();
        let end = tokio::time::sleep(LOOK);
        tokio::pin!(end);
        loop {
            tokio::select! {
                () = &mut end => return Ok(()),
                event = self.events.recv() => match event {
                    Some(event) => drop(self.hear(&event)),
                    None => return Err("the event stream of the node has ended".into()),
                },
                Some(order) = self.ordered.recv() => self.strike(order).await?,
            }
        }
    }

    /// Tells the judge which agents have been started again.
    fn begin_again(&mut self) {
        let notes = self.link.notes();
        for (process, (life, at_ms)) in &notes.lives {
            if self.lives.insert(process.clone(), *life) != Some(*life) {
                let names = notes.names.iter().filter(|(_, own)| *own == process);
                names.for_each(|(name, _)| self.judge.begins_again(name, *at_ms));
            }
        }
    }

    /// Gives an event to the judge. True if it is the last one.
    fn hear(&mut self, event: &Event) -> bool {
        let event = event.json();
        let ms = event["time"].as_str().and_then(|time| since(self.start_ms, time)).unwrap_or(0);
        let is_end = event["data"]["key"] == END;
        if !is_end {
            self.judge.add(&event, ms);
        }
        is_end
    }

    async fn strike(&mut self, Order { agent, fault }: Order) -> Result {
        match fault {
            Fault::KillNode { after_ms, down_ms } => {
                if let Some(node) = &mut self.own {
                    tokio::time::sleep(Duration::from_millis(after_ms)).await;
                    node.kill(Duration::from_millis(down_ms)).await?;
                }
            }
            fault => self.agents.iter().filter(|one| one.name == agent).for_each(|one| one.order(fault)),
        }
        Ok(())
    }

    /// Stops the agents, judges the log, and runs the user's own check.
    async fn verdict(&mut self, calm_ms: u64) -> Result<Vec<Finding>> {
        // What the agents do when they are stopped comes after this, and does not count.
        self.space.call("kv", "put", &json!({ "key": END, "value": now_ms() })).await?;
        let waiting = self.waiting(calm_ms).await?;
        let mut stuck: Vec<String> = self
            .broken()
            .map(|agent| {
                let error = &agent.life.borrow().error;
                format!("{} keeps failing without new faults: {error}: {}", agent.name, agent.last_line())
            })
            .collect();
        let is_running =
            |agent: &&Running| self.options.to_end && calm_ms > 0 && !agent.life.borrow().is_finished;
        let running = self.agents.iter().filter(is_running);
        stuck.extend(running.map(|agent| format!("{} did not end: {}", agent.name, agent.last_line())));
        let failed = self.failed().map(|test| format!("the test failed: {}", test.last_line()));
        let stops: Vec<_> = self.agents.drain(..).map(|agent| tokio::spawn(agent.stop())).collect();
        for stop in stops {
            stop.await?;
        }
        loop {
            let event = tokio::time::timeout(PATIENCE, self.events.recv()).await;
            let event = event.ok().flatten().ok_or("the events of the run did not arrive")?;
            if self.hear(&event) {
                break;
            }
        }
        let mut findings = self.judge.verdict(&self.link.notes(), calm_ms);
        for finding in findings.iter_mut().filter(|finding| finding.thing.is_some()).take(REASONS_MAX) {
            let why = self.space.call("space", "why", &json!({ "about": finding.thing })).await?;
            let because = why["found"][0]["because"][0].as_str();
            finding.text += &because.map(|because| format!(": {because}")).unwrap_or_default();
        }
        findings.extend(waiting.into_iter().map(|(_, finding)| finding));
        findings.extend(stuck.into_iter().map(|text| Finding::new("stuck", text)));
        findings.extend(failed.map(|text| Finding::new("check", text)));
        // A run that was cut short has no result to check.
        if let Some(command) = self.options.check.as_ref().filter(|_| calm_ms > 0)
            && let Err(why) = shell(command, &self.direct).await?
        {
            findings.push(Finding::new("check", format!("--check failed: {why}")));
        }
        findings.retain(|finding| self.counts(finding));
        Ok(findings)
    }

    /// Whether the user wants to know about a finding.
    fn counts(&self, finding: &Finding) -> bool {
        !self.options.ignore.iter().any(|rule| rule == finding.rule)
    }

    /// Groups with messages that were not handled, and agents that wait for a lock, with what tells them apart.
    async fn waiting(&self, calm_ms: u64) -> Result<Vec<(String, Finding)>> {
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        let groups = self.space.call("topic", "groups", &json!({ "limit": 1_000 })).await?;
        let mut findings = Vec::new();
        for group in groups["groups"].as_array().into_iter().flatten() {
            let (lag, dead) = (group["lag"].as_u64().unwrap_or(0), group["dead"].as_u64().unwrap_or(0));
            let (name, topic) = (text(&group["group"]), text(&group["topic"]));
            if lag + dead > 0 {
                let text = format!(
                    "the group `{name}` has not handled {lag} messages of `{topic}`, and {dead} are dead letters"
                );
                findings.push((format!("group {name}"), Finding::new("unfinished", text)));
            }
        }
        let waits = self.space.call("lock", "waits", &json!({ "limit": 1_000 })).await?;
        for wait in waits["waits"].as_array().into_iter().flatten() {
            let (agent, holder) = (text(&wait["agent"]), text(&wait["behind"][0]["agent"]));
            let names: Vec<String> = wait["names"].as_array().into_iter().flatten().map(text).collect();
            if wait["since"].as_u64().is_some_and(|since| since < self.start_ms.saturating_add(calm_ms)) {
                let text =
                    format!("{agent} still waits for the lock `{}`, which {holder} holds", names.join(", "));
                findings.push((format!("wait {}", wait["ticket"]), Finding::new("stuck", text)));
            }
        }
        findings.retain(|(name, _)| !self.old.contains(name));
        Ok(findings)
    }
}

/// Reads the events of a space from now on.
async fn read(space: &Space) -> Result<UnboundedReceiver<Event>> {
    let mut events = space.events(None, &[]);
    events.begin().await?;
    let (send, received) = unbounded_channel();
    tokio::spawn(async move {
        while let Ok(event) = events.next().await
            && send.send(event).is_ok()
        {}
    });
    Ok(received)
}

/// Runs a command of the user without faults. The error says how it ended.
async fn shell(command: &str, env: &[(&'static str, String)]) -> Result<Result<(), String>> {
    let mut shell = Command::new("sh");
    shell.args(["-c", command]).stdin(Stdio::null()).kill_on_drop(true);
    for name in ["SYNOD_URL", "SYNOD_TOKEN", "SYNOD_CA", "SYNOD_DATA", "SYNOD_AGENT"] {
        shell.env_remove(name);
    }
    let output = shell.envs(env.iter().map(|(name, value)| (name, value))).output().await?;
    let text = [output.stdout, output.stderr].concat();
    let text = String::from_utf8_lossy(&text);
    let last = text.lines().rfind(|line| !line.trim().is_empty()).unwrap_or("no output");
    Ok(if output.status.success() { Ok(()) } else { Err(format!("{}: {last}", output.status)) })
}
