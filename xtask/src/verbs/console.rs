//! `console`: checks the web console and tests it in Chromium. Its files need no build.

use super::sdk::{CERTIFICATES, install, npm_in};
use super::test::Step;
use crate::needs;
use crate::run::{self, Outcome, Tally, cargo, counted, root, target};
use std::process::Command;

pub const FOLDER: &str = "crates/synod-api/console";

/// Runs the tests, takes the screenshots for the documentation, or measures a release build.
pub fn run(args: &[String]) -> Outcome {
    let (script, profile, folder) = match args.join(" ").as_str() {
        "" => (None, "dev", "debug"),
        "screenshots" => (Some("test/screenshots.js"), "dev", "debug"),
        "measure" => (Some("test/measure.js"), "release", "release"),
        other => return Err(format!("unknown arguments `{other}`; `console` takes screenshots or measure")),
    };
    needs::require(Step::Console.needs())?;
    match profile {
        "dev" => super::example::build()?,
        _ => run::run(&mut cargo(&["build", "--quiet", "--package", "synod", "--profile", profile]))?,
    }
    if args == ["screenshots"] {
        super::sdk::plant_faults()?;
        for (seen, name) in [("prompt", "call"), ("loop", "loop")] {
            let from = target().join(format!("pictures/pydantic-{seen}.png"));
            std::fs::copy(from, root().join(format!("docs/console/{name}.png")))
                .map_err(|error| error.to_string())?;
        }
    }
    match script {
        Some(script) => install(FOLDER).and_then(|()| run::run(node(folder).arg(script))),
        None if tests().failed == 0 => Ok(()),
        None => Err("some checks of the console failed".into()),
    }
}

/// Runs type checker, linter and tests with the program that is built already.
pub fn tests() -> Tally {
    let checked = generate_types()
        .and_then(|()| install(FOLDER))
        .and_then(|()| npm_in(FOLDER, &["run", "--silent", "check"]));
    let files = std::fs::read_dir(root().join(FOLDER).join("test")).into_iter().flatten().flatten();
    let files = files.map(|file| file.path()).filter(|file| file.to_string_lossy().ends_with(".test.js"));
    super::test::one(checked) + counted(node("debug").args(["--test", "--test-timeout=600000"]).args(files))
}

/// Writes the types of the replies, with the generator that is built already.
fn generate_types() -> Outcome {
    // It also writes the verbs of the SDKs. In the repository, that would hide stale files from their test.
    let (scratch, types) = (target().join("generated"), format!("{FOLDER}/src/replies.d.ts"));
    run::captured(Command::new(target().join("debug/examples/sdk")).arg(&scratch))?;
    let copied = std::fs::copy(scratch.join(&types), root().join(&types));
    copied.map(drop).map_err(|error| format!("cannot write {types}: {error}"))
}

fn node(build: &str) -> Command {
    let mut node = Command::new("node");
    node.current_dir(root().join(FOLDER)).env("SYNOD", target().join(build).join("synod"));
    node.env_remove(CERTIFICATES);
    node
}
