//! What ARCHITECTURE.md, manifests and decision records must contain.

use super::walls::dependencies;
use super::{File, Finding, finding};

const MAP: &str = "ARCHITECTURE.md";

/// Every dependency that is declared with a version has its reason in a comment above it.
pub fn every_dependency_has_a_reason(files: &[File]) -> Vec<Finding> {
    let mut found = Vec::new();
    for file in files.iter().filter(|file| file.is("Cargo.toml") && !file.path.starts_with("examples/")) {
        let lines: Vec<&str> = file.text.lines().collect();
        for table in
            ["[dependencies]", "[dev-dependencies]", "[build-dependencies]", "[workspace.dependencies]"]
        {
            for (n, name) in dependencies(file, table) {
                let declared = !name.starts_with("synod") && !lines[n - 1].contains("workspace");
                if declared && !lines[n - 2].starts_with("# ") {
                    found.push(finding(file, n, format!("say in a comment above `{name}` why it is needed")));
                }
            }
        }
    }
    found
}

/// Every crate has a row in the map of crates.
pub fn every_crate_is_on_the_map(files: &[File]) -> Vec<Finding> {
    let Some(map) = files.iter().find(|file| file.path == MAP) else { return Vec::new() };
    let crates = files.iter().filter_map(|file| {
        let name = file.path.strip_prefix("crates/")?.strip_suffix("/Cargo.toml")?;
        Some((file, name))
    });
    crates
        .filter(|(_, name)| !map.text.contains(&format!("| `{name}` |")))
        .map(|(file, name)| finding(file, 0, format!("`{name}` has no row in the map of crates in {MAP}")))
        .collect()
}

/// A decision record has all its sections, and a row in the index.
pub fn every_decision_is_whole(files: &[File]) -> Vec<Finding> {
    const INDEX: &str = "docs/adr/README.md";
    let (mut found, index) = (Vec::new(), files.iter().find(|file| file.path == INDEX));
    for file in files.iter().filter(|file| file.is(".md") && file.path != INDEX) {
        let Some(name) = file.path.strip_prefix("docs/adr/") else { continue };
        if index.is_some_and(|index| !index.text.contains(name)) {
            found.push(finding(file, 0, format!("has no row in {INDEX}")));
        }
        for part in ["## Context", "## Decision", "## Consequences", "## Alternatives"] {
            if !file.lines().any(|(_, line)| line.trim() == part) {
                found.push(finding(file, 0, format!("has no `{part}`")));
            }
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::super::samples::bites;
    use super::*;

    #[test]
    fn a_dependency_without_a_reason_is_found() {
        const MANIFEST: &str = "crates/a/Cargo.toml";
        let (bare, explained) = (
            "[dependencies]\nleft-pad = \"1\"\n",
            "[dependencies]\n# Columns.\nleft-pad = \"1\"\nb.workspace = true\n",
        );
        bites(every_dependency_has_a_reason, &[(MANIFEST, bare)], (MANIFEST, 2), &[(MANIFEST, explained)]);
    }

    #[test]
    fn a_crate_off_the_map_is_found() {
        let manifest = ("crates/a/Cargo.toml", "");
        bites(
            every_crate_is_on_the_map,
            &[manifest, (MAP, "| `b` | logs |")],
            ("crates/a/Cargo.toml", 0),
            &[manifest, (MAP, "| `a` | logs |")],
        );
    }

    #[test]
    fn half_a_decision_is_found() {
        let whole = "## Context\n## Decision\n## Consequences\n## Alternatives\n";
        let adr = "docs/adr/0009-x.md";
        bites(every_decision_is_whole, &[(adr, "## Context\n## Decision\n")], (adr, 0), &[(adr, whole)]);
        let indexed = |rows| [(adr, whole), ("docs/adr/README.md", rows)];
        bites(every_decision_is_whole, &indexed(""), (adr, 0), &indexed("[x](0009-x.md)"));
    }
}
