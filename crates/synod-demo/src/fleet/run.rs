//! Starts the node and the agents, kills two agents at points that the seed determines, and checks the result.
//!
//! This process pushes the tasks, shows the progress and kills agents. It does not assign tasks or edit files.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use synod_client::{Push, Space};

use super::craft::{self, abacus};
use super::git::Git;
use super::naive;
use super::oracle::{self, Finding, covers, judge, merges};
use super::plan::{self, Task};
use super::report::Report;
use super::worker::{MAIN, QUEUE};
use crate::console;
use crate::folder::Folder;
use crate::node::{self, PROGRESS_PATIENCE, WORKER_PATIENCE};
use crate::process::{NODE, POLL, Supervisor};
use crate::progress::Progress;
use crate::random::Random;
use crate::report::write_summary;
use crate::story::Story;
use crate::timeline::Timeline;
use crate::{Result, Usage};

const NAMES: [&str; 16] = [
    "wren", "heron", "magpie", "robin", "owl", "finch", "jay", "swift", "crane", "raven", "lark", "stork",
    "dove", "kite", "plover", "tern",
];
/// A run without progress for this time fails.
const STALLED: Duration = Duration::from_secs(45);
/// Time limit per task for agents without a node.
const NAIVE_MAX: Duration = Duration::from_millis(1_500);

/// The arguments of `synod demo fleet`.
#[derive(Clone, Debug)]
pub struct Options {
    pub agents: u32,
    pub tasks: u32,
    pub kill_node: bool,
    pub naive: bool,
    pub out: PathBuf,
    pub seed: u64,
    /// The approximate duration of an edit.
    pub pace_ms: u64,
}

impl Options {
    /// The names of the agents.
    pub fn names(&self) -> &'static [&'static str] {
        &NAMES[..self.agents as usize]
    }
}

/// A killed agent: the phase of its work, its task, and the time in milliseconds since the start of the run.
#[derive(Clone, Debug)]
pub struct Death {
    pub agent: String,
    pub phase: String,
    pub n: u32,
    pub at_ms: u64,
}

/// The result of the agents without a node.
#[derive(Debug)]
pub struct Naive {
    pub findings: Vec<Finding>,
    pub merged: usize,
    pub double_claims: usize,
    pub killed: usize,
    pub tests: String,
    pub worked_ms: u64,
}

/// Runs the demo. True if the result is correct.
pub async fn run(options: Options) -> Result<bool> {
    let begun = Instant::now();
    let folder = Folder::take(&options.out)?;
    let plan = plan::draw(options.seed, options.tasks);
    let node = if options.kill_node { " and the node" } else { "" };
    let (agents, tasks) = (options.agents, plan.len());
    println!(
        "synod demo fleet: {agents} agents, one repository, {tasks} tasks; two agents{node} are killed during the run"
    );
    let mut fleet = Fleet::new(&folder.dir, &options, &plan)?;
    let git = Git::new(&folder.dir.join("repository"), "synod");
    fleet.processes.start_node().await?;
    let space = node::connect(&folder.dir, WORKER_PATIENCE)?;
    console::offer(&folder.dir, &space, &mut fleet.processes).await?;
    let numbers = push(&space, &plan, &git.run(&["rev-parse", "main"])?).await?;
    for name in options.names() {
        let tree = folder.dir.join("worktrees").join(name);
        git.run(&["worktree", "add", "-q", "--detach", &tree.to_string_lossy(), "main"])?;
    }
    fleet.start("fleet-worker")?;
    fleet.work(&space, &numbers).await?;
    let worked_ms = fleet.processes.now_ms();
    let ended = fleet.processes.finish("agent,queue,lock,mail").await?;
    let findings = judge(&git.dir, &plan)?;
    let merges = merges(&git.dir, &ended.story, &numbers)?;
    let naive = match options.naive {
        true => Some(run_naive(&folder.dir.join("naive"), &options, &plan).await?),
        false => None,
    };
    let report = Report {
        options: &options,
        plan: &plan,
        breaches: oracle::audit(&ended.story, &merges),
        merges: merges.len(),
        findings,
        ended: &ended,
        deaths: &fleet.killed,
        naive,
        worked_ms,
        duration_ms: (begun.elapsed() - fleet.processes.waited).as_millis() as u64,
    };
    let timeline = timeline(&options, &plan, &ended.story, &fleet.processes.kills);
    let title = format!("{agents} agents, one repository");
    let about = "top: claimed tasks · bottom: locks on shared files";
    fs::write(folder.dir.join("timeline.svg"), timeline.draw(&title, about))?;
    write_summary(&folder.dir, &report.json())?;
    report.print();
    console::linger(&folder.dir).await.map(|()| report.right())
}

/// The phases and tasks in which two agents are killed: an edit, and a merge before or after it is recorded.
/// Other tasks depend on both tasks.
fn deaths(plan: &[Task], seed: u64) -> [(&'static str, u32); 2] {
    let mut random = Random::new(seed ^ 0x0064_6561_7468);
    let awaited = |task: &&Task| !task.sweep() && plan.iter().any(|other| other.after.contains(&task.n));
    let mut tasks: Vec<u32> = plan.iter().filter(awaited).map(|task| task.n).collect();
    let mut draw = || tasks.remove(random.below(tasks.len() as u64) as usize);
    let (edit, merge) = (draw(), draw());
    [("edit", edit), (if random.below(2) == 0 { "merge" } else { "record" }, merge)]
}

/// The running agents, with or without a node.
struct Fleet<'r> {
    folder: &'r Path,
    options: &'r Options,
    deaths: [(&'static str, u32); 2],
    processes: Supervisor,
    killed: Vec<Death>,
}

impl<'r> Fleet<'r> {
    /// Creates the repository. Agents that are killed or end are not restarted.
    fn new(folder: &'r Path, options: &'r Options, plan: &[Task]) -> Result<Fleet<'r>> {
        fs::create_dir_all(folder.join("gates"))?;
        let repository = folder.join("repository");
        craft::write(&repository, &craft::first(plan))?;
        Git::new(&repository, "synod").init().map_err(|why| match why.kind() {
            std::io::ErrorKind::NotFound => {
                Usage("git not found; install it or add it to PATH".into()).into()
            }
            _ => Box::<dyn std::error::Error>::from(why),
        })?;
        let processes = Supervisor::new(folder, folder, false)?;
        let deaths = deaths(plan, options.seed);
        Ok(Fleet { folder, options, deaths, processes, killed: Vec::new() })
    }

    fn start(&mut self, part: &'static str) -> Result {
        let Options { seed, pace_ms, .. } = self.options;
        for name in self.options.names() {
            let agent = json!([name, pace_ms, seed, self.deaths, self.options.names()]);
            self.processes.start(name, part, json!({ "agent": agent }))?;
        }
        Ok(())
    }

    /// Checks the processes, and kills agents that have reached their phase and task.
    fn step(&mut self) -> Result {
        self.processes.check()?;
        for (phase, n) in self.deaths {
            let agent = fs::read_to_string(self.folder.join("gates").join(phase)).unwrap_or_default();
            let at_ms = self.processes.now_ms();
            if let Some(agent) = agent.strip_suffix('\n')
                && self.processes.kill(agent, false)?
            {
                self.killed.push(Death { agent: agent.to_owned(), phase: phase.to_owned(), n, at_ms });
            }
        }
        Ok(())
    }

    /// Runs until all agents have ended, then checks that every task is done.
    async fn work(&mut self, space: &Space, numbers: &[u64]) -> Result {
        let (impatient, mut progress) = (node::connect(self.folder, PROGRESS_PATIENCE)?, Progress::new());
        let (mut last, mut moved) = (Value::Null, Instant::now());
        while self.processes.running() > 0 {
            tokio::time::sleep(POLL).await;
            self.step()?;
            // If the node does not answer, the last numbers are shown again.
            let stats = impatient.queue().stats(QUEUE).await.unwrap_or_else(|_| last.clone());
            let (done, total) = (stats["done"].as_u64().unwrap_or(0), numbers.len() as u64);
            if self.options.kill_node && done * 2 >= total && self.processes.killed(NODE) == 0 {
                self.processes.kill(NODE, true)?;
            }
            let note = format!("{} claimed, {} killed", stats["leased"], self.killed.len());
            progress.show(&[("merged", done, Some(total), note)], done == total);
            if stats != last {
                (last, moved) = (stats, Instant::now());
            } else if moved.elapsed() >= STALLED {
                break;
            }
        }
        for (at, number) in numbers.iter().enumerate() {
            let task = space.queue().show(*number).await?;
            if task["state"] != "done" {
                let attempts = task["attempts"].as_array().and_then(|all| all.last());
                let reason = attempts.map_or(&Value::Null, |last| &last["reason"]);
                let logs = self.folder.join("logs");
                return Err(format!(
                    "task {} is {}: {reason}; see {}",
                    at + 1,
                    task["state"],
                    logs.display()
                )
                .into());
            }
        }
        Ok(())
    }
}

/// Sets up the space, records the commit of the branch and pushes the tasks; returns their numbers.
async fn push(space: &Space, plan: &[Task], head: &str) -> Result<Vec<u64>> {
    for (name, value) in [("rest_ms", 0), ("backoff_ms", 0), ("attempts_max", 6)] {
        space.call("space", "set", &json!({ "name": name, "value": value })).await?;
    }
    let planner = space.agent("planner");
    planner.kv().put(MAIN, &json!(head)).await?;
    let mut numbers: Vec<u64> = Vec::new();
    for task in plan {
        let after = task.after.iter().map(|n| numbers[*n as usize - 1]).collect();
        let push = Push { after, ..Push::default() };
        numbers.push(planner.queue().push_with(QUEUE, &task.to_json(), &push).await?.task);
    }
    Ok(numbers)
}

/// Runs the same agents with the same tasks, durations and kills, but without a node.
async fn run_naive(folder: &Path, options: &Options, plan: &[Task]) -> Result<Naive> {
    let mut fleet = Fleet::new(folder, options, plan)?;
    naive::begin(folder, plan)?;
    fleet.start("fleet-naive")?;
    let until = Instant::now() + NAIVE_MAX * (plan.len() as u32 + 1);
    while fleet.processes.running() > 0 && Instant::now() < until {
        tokio::time::sleep(POLL).await;
        fleet.step()?;
    }
    let (worked_ms, killed) = (fleet.processes.now_ms(), fleet.killed.len());
    drop(fleet);
    let repository = folder.join("repository");
    // A killed agent may have left this file.
    let _ = fs::remove_file(repository.join(".git/index.lock"));
    let findings = judge(&repository, plan)?;
    let merged = plan.len() - oracle::count(&findings, "not_done");
    let tests = abacus(&repository, &["--check"])?.1;
    Ok(Naive { findings, merged, double_claims: naive::double_claims(folder), killed, tests, worked_ms })
}

/// Lanes for agents, then lanes for shared files. In the lane of a file, leases of different agents never overlap.
fn timeline(options: &Options, plan: &[Task], story: &Story, kills: &[(String, u64)]) -> Timeline {
    let mut timeline = Timeline::default();
    timeline.lanes.extend(
        options.names().iter().chain(options.kill_node.then_some(&NODE)).map(|name| (name.to_string(), 0)),
    );
    timeline.kill(kills);
    timeline.add(story, "queue");
    let indices = plan.iter().filter(|task| task.sweep()).map(|task| format!("lib/{}/index", task.area));
    for path in indices.chain(["CHANGELOG.md".to_owned(), MAIN.to_owned()]) {
        let lane = timeline.lanes.len();
        for hold in story.holds.iter().filter(|hold| hold.names.iter().any(|name| covers(name, &path))) {
            let to_ms = hold.to.map_or(hold.from.ms, |to| to.ms);
            timeline.bars.push((lane, hold.from.ms, to_ms, hold.lost()));
        }
        timeline
            .lanes
            .push((path.trim_start_matches("lib/").trim_start_matches("refs/heads/").to_owned(), 1));
    }
    timeline
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn two_agents_are_killed_in_different_tasks_on_which_others_depend() {
        let mut merges = std::collections::BTreeSet::new();
        for (seed, tasks) in (0..100).flat_map(|seed| [8, 12, 40].map(|tasks| (seed, tasks))) {
            let plan = plan::draw(seed, tasks);
            let two = deaths(&plan, seed);
            assert_eq!(two, deaths(&plan, seed));
            assert_ne!(two[0].1, two[1].1);
            assert!(two.iter().all(|(_, n)| plan.iter().any(|task| task.after.contains(n))));
            merges.insert(two[1].0);
        }
        assert_eq!(merges.len(), 2);
    }
}
