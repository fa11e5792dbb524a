//! `test --long`: the tests at their large sizes, in parts of less than an hour.
//!
//! On a commit without changes, each part leaves its result in `target/long/COMMIT`.
//! Without names, only the parts that have not passed run, so an interrupted run resumes.

use super::areas::{self, CLUSTER, CORE, Step};
use super::runner::{Runner, Size, provide_nats, targets};
use super::{clients, job, one};
use crate::needs::{self, CC, GIT, HISTORY};
use crate::run::{self, Outcome, Tally, cargo, git, root, target};
use crate::tools::NEXTEST;
use crate::verbs::{bench, example, platforms, sdk};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// A name, the area whose needs it has, and its work.
struct Part(&'static str, &'static str, Work);

enum Work {
    /// The Rust tests of the area that this filterset selects, and no earlier part.
    Tests(&'static str),
    /// The same for tests that only compute, which get an optimised build.
    Models(&'static str),
    Step(Step),
    Check(fn() -> Outcome),
}

const REST: Work = Work::Tests("all()");

const MODELS: &[&str] =
    &["--cargo-profile=models", "--package=synod-core", "--package=synod-node", "--lib", "--test=main"];

const PARTS: &[Part] = &[
    Part("platforms", "core", Work::Check(|| platforms::run(&[]))),
    Part("fold", "core", Work::Models("package(synod-core) & test(/^(properties|time)::/)")),
    Part(
        "queues",
        "core",
        Work::Models("package(synod-core) & test(/^(model|pipelines|rates|schedules|steps)::/)"),
    ),
    Part("machines", "core", Work::Models("package(synod-core)")),
    Part("moves", "core", Work::Models("package(synod-node) & test(/simulation::moving::/)")),
    Part("simulation", "core", Work::Models("package(synod-node)")),
    Part("core", "core", REST),
    Part("cli", "cli", REST),
    Part("api", "api", REST),
    Part("io-threads", "api", Work::Step(Step::IoThreads)),
    Part("mcp", "mcp", REST),
    Part("nats", CLUSTER, Work::Tests("test(/^nats::|_with_nats_/)")),
    Part("faults", CLUSTER, Work::Tests("test(/^cluster_faults::/)")),
    Part(UPGRADE, CLUSTER, Work::Tests("test(/^upgrade::/)")),
    Part("placed", CLUSTER, Work::Tests("test(/^placed::/)")),
    Part("overnight", CLUSTER, Work::Tests("test(/^overnight::/)")),
    Part(CLUSTER, CLUSTER, REST),
    Part("sdk", "sdk", Work::Step(Step::Sdks)),
    Part(
        "chats",
        "sdk",
        Work::Check(|| (sdk::chats(true).failed == 0).then_some(()).ok_or_else(String::new)),
    ),
    Part(
        "money",
        "sdk",
        Work::Check(|| (sdk::money(true).failed == 0).then_some(()).ok_or_else(String::new)),
    ),
    Part("storage", "sdk", Work::Check(sdk::storage_at_length)),
    Part("examples", "examples", Work::Step(Step::Examples)),
    Part("clients", "core", Work::Check(|| example::build().and_then(|()| clients::run(&[])))),
    Part("messages", "core", Work::Check(|| bench::run(&["messages".into(), "--check".into()]))),
];

/// The part that needs the programs of earlier releases.
const UPGRADE: &str = "upgrade";

/// The commit of the release from which a cluster is upgraded one member at a time.
const LAST_RELEASE: &str = "fe435f58";

/// The commit of a release from which a cluster is upgraded by a full stop.
const RELEASE_0_3: &str = "e89a8e19";

/// Runs the parts with these names, or all that have not passed.
pub fn run(names: &[&str]) -> Result<Tally, String> {
    let named: Vec<&Part> = names.iter().map(|name| find(name)).collect::<Result<_, _>>()?;
    if job::is_inside() {
        return named.iter().map(|part| part.run()).sum();
    }
    if records().is_none() {
        println!("the tree has changes, so this run cannot be resumed; commit them first for that");
    }
    Ok(resume(names, records, |name| {
        println!("▸ {name}; its output goes to target/logs/{name}.log");
        job::run(name, &["test", "--long", name])
    }))
}

fn resume(
    names: &[&str],
    records: impl Fn() -> Option<PathBuf>,
    mut run: impl FnMut(&str) -> Tally,
) -> Tally {
    let mut all = Tally::default();
    for Part(name, ..) in PARTS.iter().filter(|part| names.is_empty() || names.contains(&part.0)) {
        let folder = records();
        let earlier =
            folder.as_ref().and_then(|folder| Tally::read(&fs::read_to_string(folder.join(name)).ok()?));
        if let Some(tally) = earlier.filter(|it| names.is_empty() && it.failed + it.skipped == 0) {
            println!("  {name:<12} has passed on this commit");
            all += tally;
            continue;
        }
        let tally = run(name);
        all += tally;
        // The tree may have changed while the part ran.
        if let Some(folder) = records().filter(|now| Some(now) == folder.as_ref())
            && let Err(error) =
                fs::create_dir_all(&folder).and(fs::write(folder.join(name), tally.to_string()))
        {
            eprintln!("cannot record the result in {}: {error}", folder.display());
        }
    }
    all
}

/// The folder with the results of this commit; `None` if the tree has changes.
fn records() -> Option<PathBuf> {
    git(&["status", "--porcelain"]).ok().filter(String::is_empty)?;
    Some(target().join("long").join(git(&["rev-parse", "HEAD"]).ok()?))
}

fn find(name: &str) -> Result<&'static Part, String> {
    PARTS.iter().find(|part| part.0 == name).ok_or_else(|| {
        let names: Vec<&str> = PARTS.iter().map(|part| part.0).collect();
        format!("--long has no part `{name}`; give none, or some of {}", names.join(", "))
    })
}

impl Part {
    fn run(&self) -> Result<Tally, String> {
        let Part(name, area, work) = self;
        let area = areas::find(area)?;
        needs::require(&[&GIT, &CC].into_iter().chain(area.all_needs()).collect::<Vec<_>>())?;
        let (runner, is_core) = (Runner { size: Size::Long, missing: Vec::new() }, area.name == CORE.name);
        let build = || NEXTEST.provide().and_then(|()| example::build());
        let (own, targets) = match work {
            Work::Check(check) => return Ok(one(check())),
            Work::Step(step) => return build().map(|()| runner.step(*step)),
            Work::Tests(own) => build().map(|()| (own, targets(is_core)))?,
            Work::Models(own) => NEXTEST.provide().map(|()| (own, MODELS))?,
        };
        let mut env = Vec::new();
        if area.name == CLUSTER {
            provide_nats()?;
            env.push(("SYNOD_BINARY", program(&root(), &target(), "release", "nats")?));
        }
        if *name == UPGRADE {
            needs::require(&[&HISTORY])?;
            env.push(("SYNOD_OLD_BINARY", released(LAST_RELEASE, "")?));
            env.push(("SYNOD_0_3_BINARY", released(RELEASE_0_3, "bft")?));
        }
        let mut filter = format!("({own})");
        if matches!(work, Work::Tests(_)) {
            filter += &format!(" & ({})", area.filter().unwrap_or_default());
        }
        for Part(.., work) in
            PARTS.iter().take_while(|part| part.0 != *name).filter(|part| part.1 == area.name)
        {
            if let Work::Tests(taken) | Work::Models(taken) = work {
                filter += &format!(" - ({taken})");
            }
        }
        Ok(runner.nextest(&filter, targets, &env))
    }
}

/// Builds the program of an earlier commit, unoptimised because that would take longer than the tests.
fn released(commit: &str, features: &str) -> Result<String, String> {
    let folder = target().join("releases").join(commit);
    fs::create_dir_all(&folder).map_err(|error| error.to_string())?;
    git(&["archive", "--output", &folder.join("files.tar").to_string_lossy(), commit])?;
    run::captured(Command::new("tar").args(["-xf", "files.tar"]).current_dir(&folder))?;
    program(&folder, &folder.join("target"), "dev", features)
}

/// Builds the program of a workspace, and returns its path.
fn program(workspace: &Path, target: &Path, profile: &str, features: &str) -> Result<String, String> {
    let mut build =
        cargo(&["build", "--locked", "--profile", profile, "--package", "synod", "--features", features]);
    run::run(build.current_dir(workspace).env("CARGO_TARGET_DIR", target))?;
    Ok(target.join(if profile == "dev" { "debug" } else { profile }).join("synod").display().to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_second_run_repeats_only_what_has_not_passed() {
        let folder = std::env::temp_dir().join(format!("synod-long-{}", std::process::id()));
        let run = |names: &[&str], commit: Option<&str>, failing: &str| {
            let mut ran = Vec::new();
            resume(
                names,
                || Some(folder.join(commit?)),
                |name| {
                    ran.push(name.to_owned());
                    if name == failing { Tally::FAILED } else { one(Ok(())) }
                },
            );
            ran
        };
        assert_eq!(run(&[], Some("a"), "api").len(), PARTS.len());
        assert_eq!(run(&[], Some("a"), ""), ["api"]);
        assert_eq!(run(&["mcp"], Some("a"), "mcp"), ["mcp"]);
        assert_eq!(run(&[], Some("a"), ""), ["mcp"]);
        for commit in [Some("b"), None, None] {
            assert_eq!(run(&[], commit, "").len(), PARTS.len());
        }
        fs::remove_dir_all(folder).unwrap();
    }

    #[test]
    fn the_parts_have_every_test_program_and_contributing_lists_them() {
        for area in areas::AREAS.iter().filter(|area| !area.programs.is_empty()) {
            assert!(matches!(find(area.name), Ok(Part(.., Work::Tests("all()")))), "{}", area.name);
        }
        let (_, page) = include_str!("../../../../CONTRIBUTING.md").split_once("### Long tests").unwrap();
        for Part(name, area, _) in PARTS {
            assert!(page.contains(&format!("`{name}`")) && areas::find(area).is_ok(), "{name}");
        }
    }
}
