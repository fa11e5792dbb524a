//! `docs`: generates the reference and the SDK methods from the catalogue, and builds the site and the API documentation.

pub mod site;

use crate::run::{self, Outcome, cargo};

/// The examples of synod-core that generate files from the catalogue, and their output folders.
const GENERATED: &[(&str, &str)] = &[("reference", "docs/reference"), ("sdk", ".")];

/// Generates the files, builds the site, and runs `cargo doc`.
pub fn run(args: &[String]) -> Outcome {
    match args {
        [] => {}
        [only] if only == "site" => return site::build(),
        _ => return Err("unknown argument; give none, or `site`".into()),
    }
    for (example, folder) in GENERATED {
        let args = ["run", "--quiet", "--package", "synod-core", "--example", example, "--", folder];
        run::run(&mut cargo(&args))?;
    }
    site::build()?;
    run::run(&mut cargo(&["doc", "--workspace", "--no-deps", "--document-private-items", "--quiet"]))
}
