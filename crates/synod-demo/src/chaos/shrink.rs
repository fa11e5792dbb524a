//! Looks for the smallest set of faults that still shows a finding, by runs with fewer faults.
//!
//! Each run has a new node. First none, then the suspects, then more and more of the newest faults.
//! From the first set that shows the finding, faults are left out as long as it still appears and there is time.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::{Duration, Instant};

use super::Options;
use super::judge::Finding;
use super::plan::{Plan, Point};
use super::trial::{self, Trial};
use crate::Result;

/// How many of the newest kills, pauses and lost locks are tried alone.
const SUSPECTS: usize = 4;

/// Agents that never stop get this much longer than it took to find the fault at first.
const SETTLE: Duration = Duration::from_secs(5);

/// The result of the search.
#[derive(Debug)]
pub struct Reduced {
    /// The smallest set that showed the finding; `None`: none of the smaller ones did.
    pub trial: Option<Trial>,
    pub runs: u32,
}

/// Runs the agents with fewer and fewer faults.
pub async fn run(options: &Options, plan: &Plan, wrong: &Trial, folder: &Path) -> Result<Option<Reduced>> {
    let Some(finding) = wrong.findings.first().filter(|_| !options.shrink.is_zero()) else { return Ok(None) };
    let begun = Instant::now();
    let all: Vec<Point> = wrong.notes.happened.iter().map(|fault| fault.point.clone()).collect();
    let mut reduced = Reduced { trial: None, runs: 0 };
    let mut sets: Vec<BTreeSet<Point>> = vec![BTreeSet::new()];
    let known = finding.fault.and_then(|at| wrong.notes.happened.get(at));
    let violent = wrong.notes.happened.iter().rev().filter(|fault| fault.fault.takes());
    sets.extend(known.into_iter().chain(violent.take(SUSPECTS)).map(|fault| [fault.point.clone()].into()));
    let sizes = (0..).map(|n| 1 << n).take_while(|size| size / 2 < all.len());
    sets.extend(sizes.map(|size| all[all.len().saturating_sub(size)..].iter().cloned().collect()));
    sets.dedup();
    let mut sets = sets.into_iter();
    let mut rest: Vec<Point> = Vec::new();
    while begun.elapsed() < options.shrink {
        let only = match &reduced.trial {
            None => sets.next(),
            // Without one of the faults that are left.
            Some(trial) => rest.pop().map(|point| {
                let mut only: BTreeSet<Point> =
                    trial.notes.happened.iter().map(|fault| fault.point.clone()).collect();
                only.remove(&point);
                only
            }),
        };
        let Some(only) = only else { break };
        let size = only.len();
        eprintln!("looking for the cause: run {} with {size} of the faults", reduced.runs + 1);
        let (plan, folder) = (Plan { only: Some(only), ..plan.clone() }, folder.join("fewer"));
        let settle = options.settle.min(wrong.took + SETTLE);
        // The same request can come later in another run, and on a busy machine much later than a short run took.
        let time = if size == 0 { wrong.took * 2 } else { SETTLE.max(wrong.took * 2) };
        let less = Options { time: options.time.min(time).max(wrong.took), settle, ..options.clone() };
        let trial = trial::run(&less, plan, &folder, None).await?;
        reduced.runs += 1;
        if trial.findings.iter().any(|other| kind(other) == kind(finding)) {
            if rest.is_empty() && trial.notes.happened.len() > 1 {
                rest = trial.notes.happened.iter().map(|fault| fault.point.clone()).collect();
            }
            reduced.trial = Some(trial);
            if size <= 1 {
                break;
            }
        }
    }
    Ok(Some(reduced))
}

/// What a finding says without its numbers, which differ in each run.
fn kind(finding: &Finding) -> String {
    finding.text.chars().filter(|char| !char.is_ascii_digit()).collect()
}
