//! `synod demo agents`: a research agent is killed, reaches its budget and asks a person, and pays for no finished call twice.
//!
//! ```text
//!   plan ─▶ 4 × (search ─▶ summarise) ─▶ write ✗ killed ─▶ write ─▶ budget: go on? ─▶ check ─▶ publish?
//! ```
//!
//! Modules: `model` (the scripted model, which counts its calls), `researcher` (the agent, with and without Synod).

mod model;
mod researcher;

pub use researcher::work;

use std::path::Path;
use std::time::Duration;

use serde_json::{Value, json};
use synod_client::Space;
use tokio::sync::mpsc;

use self::model::{Model, TOPIC};
use self::researcher::{QUEUE, SEARCHES};
use crate::folder::Folder;
use crate::process::{POLL, Supervisor};
use crate::{Result, console, node};

/// The budget of the run, in thousandths of a cent. It is used up by the step `write`.
const BUDGET: u64 = 30_000;
/// The budget of the space, for the chart in the console.
const DAILY_BUDGET: u64 = 50_000;
/// The name of the worker's process.
const WORKER: &str = "researcher";

/// The demo while it runs.
struct Demo {
    space: Space,
    processes: Supervisor,
    model: Model,
    task: u64,
    /// Lines of standard input.
    lines: mpsc::Receiver<String>,
    /// How many calls were printed.
    printed: usize,
    /// After how many different calls the agent was interrupted.
    interruptions: Vec<usize>,
}

/// Runs the demo, and returns whether only the interrupted call was repeated.
pub async fn run(out: &Path, pace_ms: u64) -> Result<bool> {
    let folder = Folder::take(out)?;
    let mut processes = Supervisor::new(&folder.dir, &folder.dir, true)?;
    processes.start_node().await?;
    let space = node::connect(&folder.dir, node::WORKER_PATIENCE)?;
    let push = json!({"queue": QUEUE, "body": TOPIC, "backoff_ms": 0, "budget": {"cost": BUDGET}});
    let task = space.call("queue", "push", &push).await?["task"].as_u64().unwrap_or_default();
    space.call("fleet", "budget", &json!({"of": "space", "cost": DAILY_BUDGET, "daily": true})).await?;
    println!("An agent researches \"{TOPIC}\" with a scripted model, and a budget of {}.", dollars(BUDGET));
    console::offer_page(&folder.dir, &space, &format!("/task/{task}"), &mut processes).await?;
    let model = Model::new(folder.dir.join("logs/calls"), Duration::ZERO);
    let mut demo =
        Demo { space, processes, model, task, lines: lines(), printed: 0, interruptions: Vec::new() };
    demo.kill_in_the_middle(pace_ms).await?;
    let state = demo.see_through().await?;
    let is_right = demo.report(&folder.dir, &state).await?;
    if console::has_audience(&folder.dir) {
        println!("the console stays open: replay the run with its slider; press Enter to end");
        demo.lines.recv().await;
    }
    demo.processes.stop_workers();
    demo.processes.finish("queue").await?;
    Ok(is_right)
}

fn dollars(cost: u64) -> String {
    format!("${:.2}", cost as f64 / 1e5)
}

fn lines() -> mpsc::Receiver<String> {
    let (to, lines) = mpsc::channel(1);
    std::thread::spawn(move || {
        std::io::stdin().lines().map_while(Result::ok).try_for_each(|it| to.blocking_send(it))
    });
    lines
}

impl Demo {
    /// Waits a moment, and prints the calls that have begun.
    async fn tick(&mut self) -> Result {
        tokio::time::sleep(POLL).await;
        self.processes.check()?;
        let calls = self.model.calls();
        for (nth, (name, cost)) in calls.iter().enumerate().skip(self.printed) {
            println!("  model call {:>2}  {}  {name}", nth + 1, dollars(*cost));
        }
        self.printed = calls.len();
        Ok(())
    }

    /// Starts a worker that stops in the middle of `write`, kills it there, and starts another.
    async fn kill_in_the_middle(&mut self, pace_ms: u64) -> Result {
        self.processes.start(WORKER, WORKER, json!({"pace_ms": pace_ms, "stalls": true}))?;
        while !self.model.has_stalled() {
            self.tick().await?;
        }
        self.tick().await?;
        self.processes.kill(WORKER, false)?;
        self.interruptions.push(self.model.different());
        println!("The worker is killed with SIGKILL in the middle of that call.");
        tokio::time::sleep(Duration::from_millis(pace_ms)).await;
        println!("A new worker resumes the run: the plan and {SEARCHES} searches are in the log.");
        self.processes.start("researcher-2", WORKER, json!({"pace_ms": pace_ms}))
    }

    async fn show(&self, task: &Value) -> Result<Value> {
        Ok(self.space.call("queue", "show", &json!({"task": task})).await?)
    }

    /// Passes questions to the person until the run ends, and returns its state.
    async fn see_through(&mut self) -> Result<String> {
        loop {
            let state = self.show(&self.task.into()).await?["state"].as_str().unwrap_or_default().to_owned();
            let parked =
                self.space.call("queue", "list", &json!({"state": "parked"})).await?["tasks"][0].clone();
            self.tick().await?;
            if ["done", "dead", "cancelled"].contains(&&*state) {
                return Ok(state);
            }
            if parked.is_null() {
                continue;
            }
            // The answer lets the run go on at once.
            let calls = self.model.different();
            let is_yes = self.ask(&parked).await?;
            if is_yes && !parked["matter"].is_null() {
                self.interruptions.push(calls);
            }
        }
    }

    /// Waits for an answer at the terminal or in the console, and returns whether it is the first option.
    async fn ask(&mut self, parked: &Value) -> Result<bool> {
        let (task, options) = (&parked["task"], &parked["options"]);
        println!("No worker is needed while it asks: {}", parked["question"].as_str().unwrap_or_default());
        println!("Answer y or n here, or in the console.");
        loop {
            let shown = self.show(task).await?;
            if shown["state"] != "parked" {
                println!("  answered: {}", shown["answer"].as_str().unwrap_or("no"));
                return Ok(shown["answer"] == options[0]);
            }
            let Ok(line) = tokio::time::timeout(POLL * 5, self.lines.recv()).await else { continue };
            if line.is_none() {
                println!("  standard input has ended, so the demo answers");
            }
            let answer = match line.unwrap_or_default().trim().to_lowercase().as_str() {
                "" | "y" | "yes" => &options[0],
                "n" | "no" => &options[1],
                _ => {
                    println!("  type y or n");
                    continue;
                }
            };
            match self.space.call("queue", "answer", &json!({"task": task, "answer": answer})).await {
                // The console was faster.
                Err(error) if error.is("conflict") => {}
                answered => drop(answered?),
            }
        }
    }

    /// Runs the agent without Synod, and prints both counts.
    async fn report(&self, folder: &Path, state: &str) -> Result<bool> {
        let plain = Model::new(folder.join("logs/calls-without-synod"), Duration::ZERO);
        for calls in self.interruptions.iter().chain([&self.model.different()]) {
            researcher::without_synod(&plain, *calls)?;
        }
        let result = self.show(&self.task.into()).await?["result"].take();
        println!("The run is {state}{}", result.as_str().map_or(".".into(), |text| format!(": {text}")));
        let [with, without] = [&self.model, &plain].map(|model| {
            let calls = model.calls();
            (calls.len(), calls.iter().map(|(_, cost)| cost).sum::<u64>())
        });
        println!("\n                                  model calls   cost");
        for (name, (calls, cost)) in [("with Synod", with), ("restarting from the beginning", without)] {
            println!("  {name:<31} {calls:>11}  {}", dollars(cost));
        }
        let repeated = with.0 - self.model.different();
        let booked = self.show(&self.task.into()).await?["usage"]["cost"].as_u64().unwrap_or(0);
        println!(
            "Calls made twice with Synod: {repeated}. The budget has counted {}, with the killed call.",
            dollars(booked)
        );
        let is_right = repeated == 1 && state != "dead" && booked == with.1;
        let summary =
            json!({"right": is_right, "state": state, "calls": with.0, "calls_without_synod": without.0});
        std::fs::write(folder.join("summary.json"), summary.to_string())?;
        Ok(is_right)
    }
}
