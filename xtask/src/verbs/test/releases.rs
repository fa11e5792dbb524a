//! The release builds for the long tests of clusters: this tree, and release 0.2 for the rolling upgrade.

use crate::run::{self, Outcome, cargo, root, target};
use std::path::PathBuf;
use std::process::Command;

/// The commit of release 0.2.
const OLD: &str = "1c51fa65";

/// Where the tests find both binaries.
pub fn variables() -> [(&'static str, PathBuf); 2] {
    let old = target().join(OLD).join("target/release/synod");
    [("SYNOD_BINARY", target().join("release/synod")), ("SYNOD_OLD_BINARY", old)]
}

pub fn build() -> Outcome {
    let build = || cargo(&["build", "--locked", "--release", "--bin", "synod"]);
    run::run(build().args(["--features", "bft,nats"]))?;
    let (folder, archive) = (target().join(OLD), target().join(format!("{OLD}.tar")));
    if !folder.join("Cargo.toml").exists() {
        std::fs::create_dir_all(&folder).map_err(|error| error.to_string())?;
        run::run(Command::new("git").args(["archive", OLD, "--output"]).arg(&archive).current_dir(root()))?;
        run::run(Command::new("tar").arg("-xf").arg(&archive).current_dir(&folder))?;
    }
    run::run(build().current_dir(&folder).env("CARGO_TARGET_DIR", folder.join("target")))
}
