//! `check`: checks the source without running it.

use crate::needs::{self, CC, CLIPPY, GIT, RUSTFMT};
use crate::run::{self, Outcome, cargo, root};
use crate::tools::DENY;

/// All code with its tests. `--all-targets` would leave out the test programs that `cargo test` does not run.
pub const ALL_TARGETS: [&str; 6] =
    ["--workspace", "--profile=test", "--lib", "--bins", "--examples", "--test=*"];

/// Checks text rules, the site, dependencies, formatting and clippy; stops at the first that fails.
pub fn run(_: &[String]) -> Outcome {
    needs::require(&[&GIT, &CC, &RUSTFMT, &CLIPPY])?;
    tidy(&[])?;
    super::docs::site::build()?;
    deny(&[])?;
    run::run(&mut cargo(&["fmt", "--all", "--check"]))?;
    run::run(cargo(&["clippy", "--quiet"]).args(ALL_TARGETS).args(["--", "-D", "warnings"]))?;
    println!("no problems found");
    Ok(())
}

/// Checks the text rules.
pub fn tidy(_: &[String]) -> Outcome {
    let findings = crate::tidy::findings(&root())?;
    for finding in &findings {
        eprintln!("{finding}");
    }
    match findings.len() {
        0 => {
            println!("▸ tidy: no problems found");
            Ok(())
        }
        n => Err(format!("tidy found {n} problems; each line above has the place and the fix")),
    }
}

/// Runs these checks of cargo-deny in both workspaces; by default, all but the advisories, which change from day to day.
pub fn deny(checks: &[String]) -> Outcome {
    DENY.provide()?;
    let usual = ["licenses", "bans", "sources"].map(String::from);
    [root(), root().join("chain")].iter().try_for_each(|workspace| {
        let mut deny = DENY.command(&["--workspace", "--locked", "check"]);
        run::run(deny.args(if checks.is_empty() { &usual } else { checks }).current_dir(workspace))
    })
}
