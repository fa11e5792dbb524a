//! `chain`: checks and tests the workspace `chain/`. Its compiler of contracts and its local chain come from npm.

use super::sdk;
use super::test::one;
use crate::run::{self, Outcome, Tally, cargo, counted, root};

/// Builds the node, then runs the checks.
pub fn run(_: &[String]) -> Outcome {
    run::run(&mut cargo(&["build", "--quiet", "--workspace", "--bin", "synod"]))?;
    match tests().failed {
        0 => Ok(()),
        n => Err(format!("{n} checks of synod-chain failed")),
    }
}

/// The same with the node that is built already, as a number of checks.
pub fn tests() -> Tally {
    let (folder, target) = (root().join("chain"), sdk::target());
    let within = |args: &[&str]| {
        let mut command = cargo(args);
        command.current_dir(&folder).env("CARGO_TARGET_DIR", target.join("chain"));
        command
    };
    one(sdk::install("chain"))
        + one(sdk::npm_in("chain", &["run", "--silent", "check"]))
        + one(crate::licences::check(&folder).map(drop))
        + one(run::run(&mut within(&["fmt", "--check"])))
        + one(run::run(&mut within(&[
            "clippy",
            "--locked",
            "--all-targets",
            "--quiet",
            "--",
            "-D",
            "warnings",
        ])))
        + counted(
            within(&["test", "--locked", "--quiet", "--", "--show-output"])
                .env("SYNOD", target.join("debug/synod")),
        )
}
