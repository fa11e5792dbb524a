//! The areas of the tests. Together they are everything, and nothing is in two of them.

use crate::needs::{
    CHROMIUM, CLIPPY, CURL, HISTORY, NAMESPACES, NETWORK_TOOLS, NGINX, NODE, Need, PACKERS, PS, PYTHON,
    REDIS, RUSTFMT, TUN,
};

/// A part of the tests that can be run by itself.
#[derive(Debug)]
pub struct Area {
    pub name: &'static str,
    pub about: &'static str,
    /// Its test programs in `crates/synod/tests`.
    pub programs: &'static [&'static str],
    /// Its Rust tests outside of that folder, as a filterset of nextest.
    pub others: Option<&'static str>,
    /// What its Rust tests need.
    pub needs: &'static [&'static Need],
    pub steps: &'static [Step],
    pub turn: Turn,
}

/// When an area runs. Areas with the same turn begin in the order of [`AREAS`], so the longest come first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Turn {
    /// First, with no other area next to it: its tests keep two cores busy, or depend on time.
    Alone,
    /// Next to another area, because its tests often wait.
    Shared,
    /// At the lowest priority, because it only computes.
    Idle,
}

/// Checks that are not one run of nextest.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    /// The tests of both protocols again, or a sample of them, on nodes that serve no socket on a loop.
    IoThreads,
    /// The files for Compose and Kubernetes, against their schemas.
    Deployment,
    DocTests,
    Lints,
    Sdks,
    Packages,
    Examples,
    Console,
    Chain,
}

impl Step {
    pub fn needs(self) -> &'static [&'static Need] {
        match self {
            Step::IoThreads | Step::DocTests | Step::Examples => &[],
            Step::Deployment => &[&PYTHON],
            Step::Sdks => &[
                &HISTORY,
                &NODE,
                &PYTHON,
                &CURL,
                &CHROMIUM,
                &NGINX,
                &NETWORK_TOOLS,
                &NAMESPACES,
                &crate::needs::MICROMAMBA,
            ],
            Step::Lints => &[&NODE, &PYTHON],
            Step::Packages => &[&NODE, &PYTHON, &PACKERS],
            Step::Console => &[&NODE, &CHROMIUM, &NGINX],
            Step::Chain => &[&NODE, &CURL, &RUSTFMT, &CLIPPY],
        }
    }
}

const EMPTY: Area =
    Area { name: "", about: "", programs: &[], others: None, needs: &[], steps: &[], turn: Turn::Shared };

/// The area that plain `cargo test` runs.
pub const CORE: &Area = &AREAS[0];

/// The area that needs the server of NATS.
pub const CLUSTER: &str = "cluster";

/// The area of the tests that must run alone.
const LATENCY: &str = "latency";

/// Those tests, as the settings of nextest name them.
pub fn alone() -> &'static str {
    include_str!("../../../../.config/nextest.toml").split("'''").nth(1).unwrap_or_default()
}

pub const AREAS: &[Area] = &[
    Area {
        name: "core",
        about: "all that `cargo test` runs: state machines, log, simulations, killed nodes, doc tests",
        programs: &["crashes", "node"],
        // Only what `cargo test` builds is built for this area.
        others: Some("all()"),
        steps: &[Step::DocTests],
        turn: Turn::Alone,
        ..EMPTY
    },
    Area {
        name: LATENCY,
        about: "the tests of the areas below that limit a time, and so must run alone",
        needs: &[&PYTHON, &NETWORK_TOOLS, &NAMESPACES, &TUN],
        turn: Turn::Alone,
        ..EMPTY
    },
    Area {
        name: "sdk",
        about: "the SDKs for Python and TypeScript; runs on small disks, and backups to S3",
        steps: &[Step::Sdks],
        ..EMPTY
    },
    Area {
        name: CLUSTER,
        about: "Raft, NATS and councils; lost machines, slow links and full disks",
        programs: &["council", "torture"],
        others: Some("binary_id(synod-log::tmpfs)"),
        needs: &[&PYTHON, &NETWORK_TOOLS, &NAMESPACES, &TUN],
        steps: &[Step::Deployment],

        turn: Turn::Alone,
    },
    Area {
        name: "cli",
        about: "the command line, the guide and the demos",
        programs: &["bench", "cli", "demo", "guide"],
        needs: &[&CURL, &NODE, &PS, &PYTHON, &REDIS, &NETWORK_TOOLS, &NAMESPACES],
        turn: Turn::Alone,
        ..EMPTY
    },
    Area {
        name: "api",
        about: "HTTP, the Redis port, TLS, webhooks and blobs",
        programs: &["blobs", "http", "push", "redis", "tls"],
        needs: &[&NODE, &PYTHON, &REDIS],
        steps: &[Step::IoThreads],
        ..EMPTY
    },
    Area {
        name: "mcp",
        about: "the MCP server, with the official clients",
        programs: &["mcp"],
        needs: &[&NODE, &PYTHON],
        ..EMPTY
    },
    Area { name: "console", about: "the web console, in a browser", steps: &[Step::Console], ..EMPTY },
    Area {
        name: "packages",
        about: "wheel, npm packages, archive, and installing from git",
        steps: &[Step::Packages],
        ..EMPTY
    },
    Area {
        name: "examples",
        about: "the examples, one of them also under faults",
        steps: &[Step::Examples],
        ..EMPTY
    },
    Area { name: "chain", about: "the workspace `chain`", steps: &[Step::Chain], ..EMPTY },
    Area {
        name: "tools",
        about: "unit tests of the crates that `cargo test` leaves out, and the text rules",
        others: Some(
            "package(xtask) | package(synod-nats) | package(synod-peers) | package(synod-example-*)",
        ),
        needs: &[&PS],
        ..EMPTY
    },
    Area {
        name: "lints",
        about: "linters and type checkers of Python and TypeScript",
        steps: &[Step::Lints],
        turn: Turn::Idle,
        ..EMPTY
    },
];

/// The area with this name; the error lists all.
pub fn find(name: &str) -> Result<&'static Area, String> {
    AREAS.iter().find(|area| area.name == name).ok_or_else(|| {
        let lines: Vec<String> =
            AREAS.iter().map(|area| format!("  {:<9} {}", area.name, area.about)).collect();
        format!(
            "unknown argument `{name}`; give one of --quick, --ci and --long, or some of these areas:\n{}",
            lines.join("\n")
        )
    })
}

impl Area {
    /// Its Rust tests, as a filterset; `None` if it has none.
    pub fn filter(&self) -> Option<String> {
        let programs = self.programs.iter().map(|name| format!("binary_id(synod::{name})"));
        let all: Vec<String> = programs.chain(self.others.map(str::to_owned)).collect();
        (!all.is_empty()).then(|| all.join(" | "))
    }

    /// The same at the usual size, at which the tests that must run alone have an area of their own.
    pub fn usual_filter(&self) -> Option<String> {
        match self.name {
            LATENCY => Some(format!("kind(test) & ({})", alone())),
            name if name == CORE.name => self.filter(),
            _ => self.filter().map(|all| format!("({all}) - ({})", alone())),
        }
    }

    /// What its Rust tests and its steps need.
    pub fn all_needs(&self) -> impl Iterator<Item = &'static Need> {
        self.needs.iter().chain(self.steps.iter().flat_map(|step| step.needs())).copied()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::run::root;
    use std::fs;

    #[test]
    fn every_test_program_is_in_one_area() {
        let manifest = include_str!("../../../../crates/synod/Cargo.toml");
        let paths = fs::read_dir(root().join("crates/synod/tests")).unwrap().map(|it| it.unwrap().path());
        for path in paths.filter(|path| path.is_file() || path.join("main.rs").exists()) {
            let name = path.file_stem().unwrap().to_str().unwrap();
            assert_eq!(AREAS.iter().filter(|area| area.programs.contains(&name)).count(), 1, "{name}");
            let is_left_out = manifest.contains(&format!("\"{name}\", test = false"));
            assert_ne!(is_left_out, CORE.programs.contains(&name), "{name}");
        }
    }

    #[test]
    fn what_cargo_test_leaves_out_is_in_another_area() {
        let filters: String = AREAS[1..].iter().filter_map(Area::filter).collect();
        for folder in fs::read_dir(root().join("crates")).unwrap().map(Result::unwrap) {
            let name = folder.file_name().into_string().unwrap();
            let is_default =
                include_str!("../../../../Cargo.toml").contains(&format!("\n    \"crates/{name}\","));
            assert_ne!(is_default, filters.contains(&format!("package({name})")), "{name}");
            let left_out =
                fs::read_to_string(folder.path().join("Cargo.toml")).unwrap().matches("test = false").count();
            assert_eq!(left_out, filters.matches(&format!("binary_id({name}::")).count(), "{name}");
        }
    }

    #[test]
    fn every_step_is_in_one_area() {
        use Step::*;
        for step in [Deployment, IoThreads, DocTests, Lints, Sdks, Packages, Examples, Console, Chain] {
            assert_eq!(AREAS.iter().filter(|area| area.steps.contains(&step)).count(), 1, "{step:?}");
        }
    }

    #[test]
    fn an_unknown_area_gets_the_list_that_contributing_has() {
        let (said, page) = (find("clusters").unwrap_err(), include_str!("../../../../CONTRIBUTING.md"));
        for Area { name, about, .. } in AREAS {
            assert!(said.contains(name) && page.contains(&format!("| `{name}` | {about} |")), "{name}");
        }
    }
}
