//! `test`: runs all tests, or those of some [areas]. The last line is `N passed, N failed, N skipped`.
//!
//! ```text
//!   set-up ─▶ build ─▶ `core`, `latency`, `cluster` and `cli`, one by one ─▶ the other areas, two at a time
//!                      in idle time: the build of chain and `lints`; with --ci also `check` and `platforms --host`
//! ```
//!
//! Each area is a [job] with one line of output. A failure stops nothing, so that one run finds all failures.
//! Every build has the profile and the features of `cargo test`, so nothing is compiled twice.

mod areas;
pub mod clients;
mod deployment;
mod job;
mod long;

mod runner;

pub use areas::Step;
pub use runner::provide_nats;

use super::{chain, console, example, sdk};
use crate::needs::{self, ALLOW_SKIPS, CC, GIT, Need};
use crate::run::{self, Outcome, Tally, cargo, spoken};
use crate::tools::{DENY, MDBOOK, NEXTEST, Tool};
use areas::{AREAS, Area, CORE, Turn};
use runner::{Runner, Size};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Instant;

/// What CI runs in addition to the areas.
const OF_CI: [(Turn, &str, &[&str]); 3] = [
    (Turn::Shared, "clients", &["test", "clients", "core"]),
    (Turn::Idle, "check", &["check"]),
    (Turn::Idle, "platforms", &["platforms", "--host"]),
];

/// What to run.
struct Plan {
    areas: Vec<&'static Area>,
    size: Size,
    /// All that CI runs after `cargo test`.
    is_ci: bool,
}

/// Sets the machine up, and runs the tests.
pub fn run(args: &[String]) -> Outcome {
    if let Some(("clients", checks)) = args.split_first().map(|(first, rest)| (first.as_str(), rest)) {
        return clients::run(checks);
    }
    if args == ["--ahead"] {
        return ahead();
    }
    let start = Instant::now();
    let (long, args): (Vec<&str>, Vec<&str>) =
        args.iter().map(String::as_str).partition(|arg| *arg == "--long");
    let mut tally = if long.is_empty() { Plan::of(&args)?.run()? } else { long::run(&args)? };
    if tally.skipped > 0 && !needs::may_skip() {
        eprintln!("{} tests skipped themselves; make them run, or set {ALLOW_SKIPS}=1", tally.skipped);
        tally = Tally { failed: tally.failed + tally.skipped, skipped: 0, ..tally };
    }
    println!("total time: {}\n{tally}", spoken(start.elapsed()));
    // No message, so that the counts are the last line.
    if tally.failed == 0 { Ok(()) } else { Err(String::new()) }
}

/// Installs what the areas need below `target` and in `node_modules`. CI does so next to `cargo test`.
fn ahead() -> Outcome {
    [NEXTEST, DENY, MDBOOK].iter().try_for_each(Tool::provide)?;
    [console::FOLDER, "chain"].into_iter().try_for_each(sdk::install)?;
    provide_nats().and_then(|()| sdk::provide()).and_then(|()| clients::install(true))
}

impl Plan {
    fn of(args: &[&str]) -> Result<Plan, String> {
        let mut plan = Plan { areas: AREAS.iter().collect(), size: Size::Usual, is_ci: args == ["--ci"] };
        match args {
            [] => {}
            ["--ci"] => plan.areas.retain(|area| area.name != CORE.name),
            ["--quick"] => (plan.areas, plan.size) = (vec![CORE], Size::Quick),
            names => {
                names.iter().try_for_each(|name| areas::find(name).map(drop))?;
                plan.areas.retain(|area| names.contains(&area.name));
            }
        }
        Ok(plan)
    }

    fn needs(&self) -> Vec<&'static Need> {
        let of_ci = clients::NEEDS.iter().copied().chain([&needs::MICROMAMBA]).filter(|_| self.is_ci);
        [&GIT, &CC]
            .into_iter()
            .chain(self.areas.iter().flat_map(|area| area.all_needs()))
            .chain(of_ci)
            .collect()
    }

    fn run(&self) -> Result<Tally, String> {
        let start = Instant::now();
        let runner = Runner { size: self.size, missing: needs::provide(&self.needs())? };
        if job::is_inside() {
            return Ok(self.areas.iter().map(|area| runner.area(area)).sum());
        }
        runner
            .missing
            .iter()
            .for_each(|need| println!("tests are skipped, because this machine lacks {}", need.name));
        self.build()?;
        println!(
            "set-up and build took {}; the output of each area goes to target/logs",
            spoken(start.elapsed())
        );
        let has = |step| self.areas.iter().any(|area| area.steps.contains(&step)) && !runner.lacks(step);
        // Otherwise several areas would build the SDK for TypeScript at the same time.
        if [Step::Lints, Step::Sdks, Step::Packages].into_iter().any(has) {
            sdk::build_typescript()?;
        }
        let has_chain = has(Step::Chain);
        Ok(std::thread::scope(|scope| {
            let idle = scope.spawn(|| {
                has_chain.then(chain::build_in_idle_time);
                self.jobs(Turn::Idle).iter().map(|(name, args)| job::run_in_idle_time(name, args)).sum()
            });
            let run =
                |turn, lanes| side_by_side(&self.jobs(turn), lanes, |(name, args)| job::run(name, args));
            run(Turn::Alone, 1) + run(Turn::Shared, 2) + idle.join().unwrap_or(Tally::FAILED)
        }))
    }

    fn build(&self) -> Outcome {
        let is_core = self.areas.iter().all(|area| area.name == CORE.name);
        if self.areas.iter().any(|area| area.usual_filter().is_some()) {
            NEXTEST.provide()?;
            run::run(cargo(&["test", "--no-run", "--quiet"]).args(runner::targets(is_core)))?;
            if !is_core {
                runner::list_programs()?;
            }
        }
        if is_core { Ok(()) } else { example::build() }
    }

    /// The name and the arguments of each job with this turn.
    fn jobs(&self, turn: Turn) -> Vec<(&'static str, Vec<&'static str>)> {
        let of_area = |area: &&Area| {
            (area.name, vec!["test", if self.size == Size::Quick { "--quick" } else { area.name }])
        };
        let of_ci = OF_CI.iter().filter(|job| self.is_ci && job.0 == turn).map(|job| (job.1, job.2.to_vec()));
        self.areas.iter().filter(|area| area.turn == turn).map(of_area).chain(of_ci).collect()
    }
}

/// Runs jobs in their order, this many at a time.
pub fn side_by_side<Job: Sync>(jobs: &[Job], lanes: usize, run: impl Fn(&Job) -> Tally + Sync) -> Tally {
    let next = AtomicUsize::new(0);
    let lane = || {
        let own = std::iter::from_fn(|| jobs.get(next.fetch_add(1, Ordering::Relaxed)));
        own.map(&run).sum()
    };
    std::thread::scope(|scope| {
        let lanes: Vec<_> = (0..lanes).map(|_| scope.spawn(lane)).collect();
        lanes.into_iter().map(|lane| lane.join().unwrap_or(Tally::FAILED)).sum()
    })
}

/// Counts a step as one check.
pub fn one(outcome: Outcome) -> Tally {
    match outcome {
        Ok(()) => Tally { passed: 1, ..Tally::default() },
        Err(error) => {
            eprintln!("{error}");
            Tally::FAILED
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn without_an_area_all_run() {
        for (args, areas) in
            [(&[][..], AREAS.len()), (&["--ci"], AREAS.len() - 1), (&["mcp", "cli", "mcp"], 2)]
        {
            assert_eq!(Plan::of(args).unwrap().areas.len(), areas, "{args:?}");
        }
        assert!(Plan::of(&["--quick", "cli"]).is_err());
    }

    #[test]
    fn the_core_needs_only_git_and_a_compiler() {
        assert_eq!(Plan::of(&["--quick"]).unwrap().needs(), [&GIT, &CC]);
    }

    #[test]
    fn plain_cargo_test_builds_every_crate_with_the_features_of_the_workspace() {
        let crates = |args: &[&str]| -> BTreeSet<String> {
            let tree =
                cargo(&["tree", "--prefix", "none", "--format", "{p} {f}"]).args(args).output().unwrap();
            assert!(tree.status.success(), "{tree:?}");
            String::from_utf8_lossy(&tree.stdout).lines().map(|line| line.replace(" (*)", "")).collect()
        };
        let differing = &crates(&[]) - &crates(&["--workspace"]);
        assert!(
            differing.is_empty(),
            "built twice; add their features to the dev-dependencies of synod: {differing:?}"
        );
    }
}
