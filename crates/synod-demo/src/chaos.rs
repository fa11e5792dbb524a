//! `synod chaos -- CMD …`: runs agents under faults, and judges from the log whether they survive them.
//!
//! ```text
//!   agents ──▶ proxy ──▶ node ──▶ event log ──▶ judge ──▶ right: exit 0
//!     ▲          │         ▲                      │
//!     └── faults, by the seed ── plan ◀── fewer ──┴────▶ wrong: exit 5, with the smallest set of faults that shows it
//! ```
//!
//! Modules: `plan` which request gets which fault · `proxy` faults on the way to the node · `agents`, `node` processes that are killed · `judge` the rules, `locks` one of them · `trial` one run · `shrink` runs with fewer faults · `report` the timeline.

mod agents;
mod judge;
mod locks;
mod node;
mod plan;
mod proxy;
mod report;
mod shrink;
mod trial;

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use serde_json::Value;
use synod_client::Synod;

pub use self::agents::become_agent;
pub use self::plan::Profile;

use self::plan::Plan;
use crate::{Result, Usage, now_ms};

/// The rules of the verdict.
pub const RULES: [&str; 5] = ["unfinished", "twice", "lock", "stuck", "check"];
/// How the name of a space begins that may be used for rehearsals on a node of the user.
pub const MARK: &str = "rehearsal";

/// The arguments of `synod chaos`.
#[derive(Clone, Debug)]
pub struct Options {
    /// The program of the agents with its arguments.
    pub command: Vec<String>,
    /// How many agents run it.
    pub copies: u32,
    /// Commands for the shell, each for one more agent.
    pub also: Vec<String>,
    /// The space that they use.
    pub space: String,
    /// The user's node; `None`: one of its own.
    pub node: Option<Synod>,
    /// The environment of programs that use that node without faults.
    pub env: Vec<(&'static str, String)>,
    /// How bad the day is.
    pub profile: Profile,
    /// The same seed gives the same faults.
    pub seed: u64,
    /// How long faults happen.
    pub time: Duration,
    /// How long the agents may take to finish afterwards.
    pub settle: Duration,
    /// Agents end by themselves; one that does not is stuck.
    pub to_end: bool,
    /// The program is a test: it is not killed or paused, and it is wrong if it fails.
    pub is_test: bool,
    /// How long runs with fewer faults may take.
    pub shrink: Duration,
    /// A command for the shell before each run.
    pub before: Option<String>,
    /// A command for the shell after each run; it fails if something is wrong.
    pub check: Option<String>,
    /// Only the faults of these requests, such as `queue finish 3 of worker-1`; empty: all.
    pub only: Vec<String>,
    /// Rules that do not count.
    pub ignore: Vec<String>,
    /// A folder for the data of the run; it must be empty or missing. Default: a temporary one.
    pub out: Option<PathBuf>,
}

/// The end of a rehearsal.
#[derive(Debug)]
pub struct Verdict {
    /// Whether the agents survived.
    pub is_right: bool,
    /// The report for people.
    pub text: String,
    /// The same for programs.
    pub json: Value,
}

/// Runs a rehearsal. An invalid command line is an error with exit code 2: see [`is_usage`].
pub async fn run(options: &Options) -> Result<Verdict> {
    if options.node.is_some() && !options.space.starts_with(MARK) {
        return Err(Usage(format!(
            "`synod chaos` kills agents and breaks connections, so it only uses spaces whose names begin with `{MARK}`, not `{}`; add --space {MARK}, or --node for a node of its own",
            options.space
        ))
        .into());
    }
    if options.time < Duration::from_secs(1) {
        return Err(Usage("faults need at least a second; write --for 30s".into()).into());
    }
    let mut place = Place::new(options.out.as_deref())?;
    let folder = place.dir.clone();
    let only = options.only.iter().map(|text| text.parse().map_err(Usage)).collect::<Result<_, _>>()?;
    let only = (!options.only.is_empty()).then_some(only);
    let begun = Instant::now();
    let (name, seconds) = (agents::name(&options.command), options.time.as_secs());
    eprintln!("running {name} for {seconds} s with faults (seed {})", options.seed);
    let mut trials = Vec::new();
    let reduced = loop {
        let seed = options.seed.wrapping_add(trials.len() as u64);
        let plan = Plan {
            seed,
            profile: options.profile,
            node: options.node.is_none(),
            agents: !options.is_test,
            only: only.clone(),
        };
        let left = options.time.saturating_sub(begun.elapsed());
        let one = Options { time: left, ..options.clone() };
        let trial = trial::run(&one, plan.clone(), &folder, options.node.as_ref()).await?;
        if trial.notes.requests == 0 {
            return Err(
                Usage(format!("{name} sent no request; the address of the node is in $SYNOD_URL")).into()
            );
        }
        let (is_wrong, is_early) = (!trial.findings.is_empty(), trial.is_early);
        trials.push(trial);
        if is_wrong {
            break shrink::run(options, &plan, &trials[trials.len() - 1], &folder).await?;
        }
        // Agents that have finished begin again, on a new node and with other faults.
        if !is_early || options.node.is_some() || only.is_some() || begun.elapsed() >= options.time {
            break None;
        }
    };
    let happened = trials.iter().map(|trial: &trial::Trial| trial.notes.happened.len()).sum::<usize>();
    if only.is_some() && happened == 0 {
        let text = "the requests of --only did not come, so their faults did not happen; copy them from a report, with its --seed and --profile, or run without --only";
        return Err(Usage(text.into()).into());
    }
    let verdict = report::verdict(options, &trials, reduced.as_ref(), &folder);
    place.is_kept |= !verdict.is_right;
    Ok(verdict)
}

/// The folder of a rehearsal. A temporary one is removed unless something was wrong.
struct Place {
    dir: PathBuf,
    is_kept: bool,
}

impl Place {
    fn new(out: Option<&Path>) -> Result<Place> {
        let name = format!("synod-chaos-{}-{}", std::process::id(), now_ms() % 1_000_000);
        let temporary = std::env::temp_dir().join(name);
        let dir = out.unwrap_or(&temporary);
        if dir.read_dir().is_ok_and(|mut entries| entries.next().is_some()) {
            return Err(Usage(format!("{} is not empty; give --out another folder", dir.display())).into());
        }
        std::fs::create_dir_all(dir)
            .map_err(|error| Usage(format!("cannot create {}: {error}", dir.display())))?;
        Ok(Place { dir: dir.canonicalize()?, is_kept: out.is_some() })
    }
}

impl Drop for Place {
    fn drop(&mut self) {
        if !self.is_kept {
            let _ = std::fs::remove_dir_all(&self.dir);
        }
    }
}

/// Whether an error is a mistake on the command line.
pub fn is_usage(error: &(dyn std::error::Error + 'static)) -> bool {
    error.is::<Usage>()
}
