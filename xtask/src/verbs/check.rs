//! `check`: checks the source without running it.

use crate::needs::{self, CC, CLIPPY, GIT, RUSTFMT};
use crate::run::{self, Outcome, cargo, root};

/// Checks text rules, licences, formatting and clippy; stops at the first that fails.
pub fn run(_: &[String]) -> Outcome {
    needs::require(&[&GIT, &CC, &RUSTFMT, &CLIPPY])?;
    tidy(&[])?;
    licences(&[])?;
    run::run(&mut cargo(&["fmt", "--all", "--check"]))?;
    run::run(&mut cargo(&["clippy", "--workspace", "--all-targets", "--quiet", "--", "-D", "warnings"]))?;
    // The tests ask for all features, so the line above does not see the default build.
    run::run(&mut cargo(&["clippy", "--package", "synod", "--quiet", "--", "-D", "warnings"]))?;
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

/// Checks the licences of all dependencies.
pub fn licences(_: &[String]) -> Outcome {
    let crates = crate::licences::check(&root())?;
    println!("▸ licences: {crates} crates, all allowed");
    Ok(())
}
