//! A scripted model. Each call is a line in a file, written before the answer, so a killed process has paid for it too.

use std::collections::BTreeSet;
use std::fs::{self, OpenOptions};
use std::io::{self, Write};
use std::path::PathBuf;
use std::time::Duration;

pub const TOPIC: &str = "How do grey herons live?";
/// The price of a token, in thousandths of a cent.
const PRICE: u64 = 2;

/// The prompt, its tokens, and the answer.
const SCRIPT: [(&str, u64, &str); 11] = [
    ("plan", 1_000, "food, nests, migration, predators"),
    ("search food", 500, "3 pages about food"),
    ("summarise food", 1_000, "They eat fish, frogs and voles."),
    ("search nests", 500, "2 pages about nests"),
    ("summarise nests", 500, "They nest in colonies, high in trees."),
    ("search migration", 1_000, "5 pages about migration"),
    ("summarise migration", 1_500, "Northern birds fly south in winter."),
    ("search predators", 500, "2 pages about predators"),
    ("summarise predators", 500, "Crows take eggs; adults have few enemies."),
    (
        "write",
        4_000,
        "Grey herons eat fish, frogs and voles. They nest in colonies, where crows take some eggs. Northern birds fly south in winter.",
    ),
    ("check", 1_500, "All claims have a source."),
];

/// The answer to a call, and what it has used.
pub struct Answer {
    pub text: &'static str,
    pub tokens: u64,
    pub cost: u64,
    /// How long the model takes for it.
    pub takes: Duration,
}

#[derive(Clone)]
pub struct Model {
    file: PathBuf,
    /// The time for 1,000 tokens.
    pub pace: Duration,
}

impl Model {
    pub fn new(file: PathBuf, pace: Duration) -> Model {
        Model { file, pace }
    }

    /// The tokens and the cost that a call will have.
    pub fn estimate(prompt: &str) -> (u64, u64) {
        SCRIPT
            .iter()
            .find(|(own, ..)| *own == prompt)
            .map_or((0, 0), |(_, tokens, _)| (*tokens, tokens * PRICE))
    }

    pub fn call(&self, prompt: &str) -> io::Result<Answer> {
        let (_, tokens, text) =
            *SCRIPT.iter().find(|(own, ..)| *own == prompt).ok_or(io::ErrorKind::InvalidInput)?;
        let line = format!("{} {prompt}\n", tokens * PRICE);
        OpenOptions::new().create(true).append(true).open(&self.file)?.write_all(line.as_bytes())?;
        Ok(Answer { text, tokens, cost: tokens * PRICE, takes: self.pace * tokens as u32 / 1_000 })
    }

    /// The prompt and the cost of each call so far.
    pub fn calls(&self) -> Vec<(String, u64)> {
        let call = |line: &str| {
            line.split_once(' ').and_then(|(cost, name)| Some((name.into(), cost.parse().ok()?)))
        };
        fs::read_to_string(&self.file).unwrap_or_default().lines().filter_map(call).collect()
    }

    /// The number of different prompts so far.
    pub fn different(&self) -> usize {
        self.calls().into_iter().collect::<BTreeSet<_>>().len()
    }

    /// Tells the demo that the process can be killed now, and never returns.
    pub async fn stall(&self) -> io::Result<()> {
        fs::write(self.file.with_extension("stalled"), "")?;
        std::future::pending().await
    }

    pub fn has_stalled(&self) -> bool {
        self.file.with_extension("stalled").exists()
    }
}
