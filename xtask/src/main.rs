//! Commands for developers: `cargo xtask VERB`.
//!
//! A Rust toolchain with its linker is enough; `check` and `test` install what else they need.
//! This program has no dependencies, so that it builds in seconds on a fresh clone.
//!
//! Modules: `verbs` one file per command · `needs` what tests need from the machine · `run` runs programs and counts test results · `tidy` text rules for the source · `tools` subcommands of cargo.

mod needs;
mod run;
mod tidy;
mod tools;
mod verbs;

use run::Outcome;
use std::process::ExitCode;

/// A command: its name, its arguments, a description and the function that runs it.
struct Verb {
    name: &'static str,
    args: &'static str,
    about: &'static str,
    run: fn(&[String]) -> Outcome,
}

const VERBS: &[Verb] = &[
    Verb {
        name: "check",
        args: "",
        about: "Check formatting, clippy, text rules (tidy) and dependencies (deny).",
        run: verbs::check::run,
    },
    Verb {
        name: "platforms",
        args: "[--host]",
        about: "Type-check the workspace for macOS, and lint the default build and the workflows. Needs micromamba, and Python 3.10 with venv.",
        run: verbs::platforms::run,
    },
    Verb {
        name: "test",
        args: "[AREA… | --quick | --ci | --long [PART…] | clients [CHECK…]]",
        about: "Install what is missing, and run all tests or those of some areas, such as cli, mcp or cluster. --quick runs most of the area core. --ci runs all that CI does after `cargo test`. --long runs large sizes for hours, in parts, and resumes. clients runs real coding agents.",
        run: verbs::test::run,
    },
    Verb {
        name: "golden",
        args: "",
        about: "Record the expected outputs of goldenscripts, documentation and MCP tools again. Review the differences before you commit them.",
        run: verbs::golden::run,
    },
    Verb {
        name: "bench",
        args: "[all | peers | sdks [--synod FILE]] [ARGS]",
        about: "Make a release build and run `synod bench` with these arguments. `peers` compares it with Redis, PostgreSQL, NATS and etcd instead, and `sdks` its workers with BullMQ, Celery, DBOS, Restate and Temporal. `all` runs the benchmarks of docs/measured.md.",
        run: verbs::bench::run,
    },
    Verb {
        name: "docs",
        args: "[site]",
        about: "Generate docs/reference and the SDK methods from the catalogue, and build the API documentation and the site of the manual. `site` builds only that.",
        run: verbs::docs::run,
    },
    Verb {
        name: "example",
        args: "NAME",
        about: "Run examples/NAME against its own node. Without a name, list the examples.",
        run: verbs::example::run,
    },
    Verb {
        name: "sdk",
        args: "",
        about: "Check and test the SDKs for Python and TypeScript. Needs Node.js 20 with npm, and Python 3.10 with venv.",
        run: verbs::sdk::run,
    },
    Verb {
        name: "chain",
        args: "",
        about: "Check and test synod-chain and its contracts against a local chain. Needs Node.js 20 with npm, and curl.",
        run: verbs::chain::run,
    },
    Verb {
        name: "console",
        args: "[screenshots|measure]",
        about: "Test the web console in a browser, take its screenshots, or measure it on a large space. Needs Node.js 20, Chromium and its driver.",
        run: verbs::console::run,
    },
    Verb {
        name: "package",
        args: "[--dev | --git]",
        about: "Build the packages for pip, npm and crates.io and an archive into target/package, for this platform, and try each. --dev packs a debug build; --git installs the newest commit from a git URL instead.",
        run: verbs::package::run,
    },
    Verb {
        name: "tidy",
        args: "",
        about: "Check the text rules for source and documentation.",
        run: verbs::check::tidy,
    },
    Verb {
        name: "deny",
        args: "[advisories]",
        about: "Check the licences, versions and sources of all dependencies with cargo-deny, or look for advisories about them.",
        run: verbs::check::deny,
    },
];

fn main() -> ExitCode {
    let args: Vec<String> = std::env::args().skip(1).collect();
    let name = args.first().map_or("help", String::as_str);
    if matches!(name, "help" | "--help" | "-h") {
        print!("{}", help());
        return ExitCode::SUCCESS;
    }
    let Some(verb) = VERBS.iter().find(|verb| verb.name == name) else {
        eprintln!("unknown command `{name}`\n\n{}", help());
        return ExitCode::from(2);
    };
    match (verb.run)(&args[1..]) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            if !error.is_empty() {
                eprintln!("{error}");
            }
            ExitCode::FAILURE
        }
    }
}

/// What `cargo xtask help` prints.
fn help() -> String {
    let mut page = String::from("Commands for developers of Synod:\n");
    for Verb { name, args, about, .. } in VERBS {
        let usage = format!("{name} {args}");
        page.push_str(&format!("\n  cargo xtask {}\n      {about}\n", usage.trim_end()));
    }
    page.push_str("\nFor the commands of `synod` itself: `cargo run -- help`.\n");
    page
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn help_describes_every_command() {
        for verb in VERBS {
            assert!(help().contains(&format!("cargo xtask {}", verb.name)));
            assert!(verb.about.ends_with('.') && verb.about.starts_with(char::is_uppercase), "{}", verb.name);
        }
    }
}
