//! `bench`: runs `synod bench`, or the comparison with other servers, as a release build.

use std::process::Command;

use crate::run::{self, Outcome, cargo, target};

/// Passes its arguments to `synod bench`, or those after `peers` to `synod-peers`.
pub fn run(args: &[String]) -> Outcome {
    if args.first().is_some_and(|first| first == "peers") {
        return peers(&args[1..]);
    }
    let mut command =
        cargo(&["run", "--release", "--quiet", "--package", "synod", "--bin", "synod", "--", "bench"]);
    run::run(command.args(args))
}

fn peers(args: &[String]) -> Outcome {
    let release = target().join("release");
    let build = |name| run::silent(&mut cargo(&["build", "--release", "--package", name, "--bin", name]));
    // Two builds, so that the features of one program's dependencies do not change the other.
    build("synod-peers")?;
    if !args.iter().any(|arg| matches!(arg.split('=').next(), Some("--synod" | "--help" | "-h"))) {
        build("synod")?;
    }
    run::silent(
        Command::new(release.join("synod-peers")).arg("--synod").arg(release.join("synod")).args(args),
    )
}
