//! `golden`: records the outputs that tests compare with.
//!
//! It records the present behaviour, right or wrong; review the difference in git.

use crate::run::{self, Outcome, cargo};

/// Records the goldenscripts in crates/synod-core/tests/golden, the calls and histories for the SDKs, the outputs in the documentation and the list of MCP tools.
pub fn run(_: &[String]) -> Outcome {
    // Of MCP only the tests that record; the others start clients.
    for (test, filter) in [("main", "golden::"), ("histories", ""), ("guide", ""), ("mcp", "recorded")] {
        // With `--workspace` the features are those of `test`, so nothing is compiled twice.
        let mut command = cargo(&["test", "--workspace", "--test", test, "--quiet", filter]);
        run::run(command.env("UPDATE_GOLDENFILES", "1"))?;
    }
    println!("recorded; review the changes with `git diff`");
    Ok(())
}
