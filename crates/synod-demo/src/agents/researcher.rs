//! The research agent: as a durable function, and as a plain one.

use std::path::PathBuf;
use std::time::Duration;

use serde_json::Value;
use synod_client::verbs::queue::{FinishUsage, Push};
use synod_client::{Claim, Failure, Run, Space};

use super::model::Model;
use crate::{Result, node};

pub const QUEUE: &str = "research";
/// The queue of the children.
const SEARCH: &str = "search";
/// The number of children, and of the worker's slots for them.
pub const SEARCHES: usize = 4;
const SLOTS: usize = 3;

#[derive(Clone)]
struct Researcher {
    model: Model,
    /// Whether it waits for its death in the middle of `write`.
    stalls: bool,
}

impl Researcher {
    async fn research(&self, run: Run) -> Result<String, Failure> {
        let mut children = Vec::new();
        for topic in self.think(&run, "plan", "plan").await?.split(", ") {
            let push = Push {
                queue: SEARCH.into(),
                body: Some(topic.into()),
                backoff_ms: Some(500),
                ..Push::default()
            };
            children.push(run.spawn_with(SEARCH, push).await?);
        }
        run.gather::<String>(&children).await?;
        let draft = self.think(&run, "write", "write").await?;
        self.think(&run, "check", "check").await?;
        let answer = run.ask("Publish the report?", &["yes", "no"]).await?;
        Ok(if answer == "yes" { draft } else { "not published".into() })
    }

    async fn search(&self, run: Run) -> Result<String, Failure> {
        let topic = run.task().body().as_str().unwrap_or_default().to_owned();
        self.think(&run, "search", &format!("search {topic}")).await?;
        if topic == "nests" && run.task().attempt == 1 {
            return Err(Failure::new("cannot download page 2: 503 Service Unavailable"));
        }
        self.think(&run, "summarise", &format!("summarise {topic}")).await
    }

    /// One call of the model as a step. The report is emitted word by word.
    async fn think(&self, run: &Run, name: &str, prompt: &str) -> Result<String, Failure> {
        let call = |step: synod_client::RunningStep| async move {
            let usage =
                |tokens, cost| FinishUsage { tokens: Some(tokens), cost: Some(cost), ..Default::default() };
            let (tokens, cost) = Model::estimate(prompt);
            let hold = step.reserve(usage(tokens, cost)).await?;
            let answer = self.model.call(prompt)?;
            let words: Vec<&str> = answer.text.split_inclusive(' ').collect();
            for (nth, word) in words.iter().enumerate() {
                tokio::time::sleep(answer.takes / words.len() as u32).await;
                if name == "write" {
                    step.emit(*word).await?;
                    if self.stalls && nth == words.len() / 2 {
                        self.model.stall().await?;
                    }
                }
            }
            hold.settle(usage(answer.tokens, answer.cost)).await?;
            Ok(answer.text.to_owned())
        };
        run.step(name, call).await
    }

    async fn serve(self, space: Space, queue: &str) -> Result<(), synod_client::Error> {
        let claim = Claim { wait_ms: 30_000, session: true, ..Claim::default() };
        loop {
            for task in space.queue().claim(queue, claim.clone()).await? {
                let function = |run| async {
                    if queue == QUEUE { self.research(run).await } else { self.search(run).await }
                };
                space.queue().run(task, function).await?;
            }
        }
    }
}

/// The process of the worker. Joining ends the session of the killed one, and with it its lease.
pub async fn work(folder: PathBuf, config: Value) -> Result {
    let pace = Duration::from_millis(config["pace_ms"].as_u64().unwrap_or_default());
    let researcher =
        Researcher { model: Model::new(folder.join("logs/calls"), pace), stalls: config["stalls"] == true };
    let agent = node::join(&folder, "researcher", 30_000).await?;
    let mut slots = tokio::task::JoinSet::new();
    for queue in [QUEUE].into_iter().chain([SEARCH; SLOTS]) {
        slots.spawn(researcher.clone().serve(Space::clone(&agent), queue));
    }
    Ok(slots.join_next().await.transpose()?.transpose().map(drop)?)
}

/// The same calls without records, until this many are made.
pub fn without_synod(model: &Model, most: usize) -> Result {
    let topics = model.call("plan")?.text.split(", ");
    let prompts = topics.flat_map(|topic| [format!("search {topic}"), format!("summarise {topic}")]);
    for prompt in prompts.chain(["write".into(), "check".into()]).take(most.saturating_sub(1)) {
        model.call(&prompt)?;
    }
    Ok(())
}
