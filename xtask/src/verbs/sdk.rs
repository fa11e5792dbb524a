//! `sdk`: checks and tests the SDKs for Python and TypeScript with the usual tools of each language.
//!
//! The tools are installed into `target/sdk`, `target/a2a-*` and `sdk/typescript/node_modules`, and again when their versions change.

use super::test::{Step, one, side_by_side};
use crate::needs;
use crate::run::{self, Outcome, Tally, counted, root, target};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

const PYTHON: &str = "sdk/python";
pub const TYPESCRIPT: &str = "sdk/typescript";

/// The Python tests that run agent frameworks, and therefore get a namespace without a network.
const FRAMEWORKS: [&str; 6] = [
    "tests/test_a2a_clients.py",
    "tests/test_a2a_frameworks.py",
    "tests/test_a2a_outwards.py",
    "tests/test_durable_killed.py",
    "tests/test_durable_pydantic_ai.py",
    "tests/test_frameworks.py",
];

/// Those that run with the oldest frameworks only at full size. [`NEWEST`] has them too.
const REPEATED: [&str; 2] = ["tests/test_durable_langgraph.py", "tests/test_durable_openai_agents.py"];

/// The tests that run with the newest frameworks, and the packages for them.
const NEWEST: [&str; 5] = [
    CHATS,
    RELEASED,
    "tests/test_durable_langgraph.py",
    "tests/test_durable_openai_agents.py",
    "tests/test_durable_pydantic_ai.py",
];
const NEWEST_PACKAGES: [&str; 2] = ["-r", "sdk/python/requirements-newest.txt"];
const CHATS: &str = "tests/chats";
const RELEASED: &str = "tests/released";
const MONEY: &str = "tests/money";
const STORAGE: &str = "tests/storage";

/// The official packages of A2A, whose two versions need an environment each, and frameworks that use them.
const PEERS: [(&str, &[&str]); 2] = [
    (
        "a2a-1.0",
        &[
            "a2a-sdk[http-server]==1.4.1",
            "agent-framework-a2a==1.0.0b261112",
            "agent-framework-core==1.26.0",
            "google-adk==2.17.1",
            "uvicorn==0.58.0",
        ],
    ),
    ("a2a-0.3", &["a2a-sdk[http-server]==0.3.26", "strands-agents==1.70.0", "uvicorn==0.58.0"]),
];

/// Node.js parses these at each start, which then takes four times as long. Tests on loopback need none.
pub const CERTIFICATES: &str = "NODE_EXTRA_CA_CERTS";

/// Runs linters, type checkers and tests.
pub fn run(_: &[String]) -> Outcome {
    needs::require(Step::Sdks.needs())?;
    // `writer` edits a text together with the same program in the other languages.
    super::example::build()?;
    match (lints() + tests(false)).failed {
        0 => Ok(()),
        n => Err(format!("{n} checks of the SDKs failed")),
    }
}

/// The tests with the programs that are built already, as a number of checks.
///
/// With `long`, they have all their cases, and many more random histories.
pub fn tests(long: bool) -> Tally {
    let python = match set_up() {
        Ok(python) => python,
        Err(error) => return one(Err(error)),
    };
    let suite = |command: &mut Command| {
        command.env("SYNOD", target().join("debug/synod")).env_remove(CERTIFICATES);
        counted(command.envs(long.then_some(("SYNOD_LONG", "1"))))
    };
    let pytest = |selection: &str| {
        let mut pytest = python.command("pytest");
        pytest.args(
            [&FRAMEWORKS[..], &NEWEST, &[MONEY, STORAGE]]
                .concat()
                .iter()
                .map(|path| format!("--ignore={path}")),
        );
        pytest.args(pytest_options(long)).args(["-k", selection]);
        suite(pytest.env("PYTHONPATH", "src").current_dir(root().join(PYTHON)))
    };
    type Part<'a> = &'a (dyn Fn() -> Tally + Sync);
    // When these begin, the other areas are ending.
    let late: [Part<'_>; 2] = [&|| money(false), &|| storage_with(&python, false)];
    // The longest come first, so that none runs alone at the end.
    let parts: [Part<'_>; 6] = [
        &|| pytest("not neo4j"),
        &|| suite(Command::new("npm").args(["test", "--silent"]).current_dir(root().join(TYPESCRIPT))),
        &|| isolated(&python, &[&FRAMEWORKS[..], if long { &REPEATED } else { &[] }].concat(), long),
        &|| chats(false),
        &|| side_by_side(&late, 2, |part| part()),
        &|| pytest("neo4j"),
    ];
    side_by_side(&parts, 2, |part| part())
}

fn pytest_options(long: bool) -> impl Iterator<Item = &'static str> {
    ["-q", "--durations=10"].into_iter().chain((!long).then_some("--sample"))
}

fn set_up() -> Result<Python, String> {
    build_typescript().and_then(|()| environments())
}

/// Installs and compiles the SDK for TypeScript, unless that is done.
pub fn build_typescript() -> Outcome {
    install(TYPESCRIPT)?;
    if is_built() { Ok(()) } else { npm(&["run", "--silent", "build"]) }
}

/// Whether the SDK for TypeScript was compiled after the last change of its files.
fn is_built() -> bool {
    let changed = |path: &str| fs::metadata(root().join(path)).and_then(|about| about.modified()).ok();
    let built = changed(&format!("{TYPESCRIPT}/dist/index.js"));
    let files = run::git(&["ls-files", "--cached", "--others", "--exclude-standard", TYPESCRIPT]);
    files.is_ok_and(|files| files.lines().all(|file| changed(file).is_some() && changed(file) < built))
}

/// Installs all that [`tests`] needs.
pub fn provide() -> Outcome {
    install(TYPESCRIPT)?;
    environments()?;
    Python::new(&target().join("assistant"), &NEWEST_PACKAGES)?;
    provide_s3()
}

fn environments() -> Result<Python, String> {
    for (folder, packages) in PEERS {
        Python::new(&target().join(folder), packages)?;
    }
    Python::new(&target().join("sdk"), &["-r", "sdk/python/requirements.txt"])
}

/// Runs the linters and type checkers, as a number of checks.
pub fn lints() -> Tally {
    set_up().map_or_else(|error| one(Err(error)), |python| lint(&python))
}

fn lint(python: &Python) -> Tally {
    let clients = super::test::clients::FOLDER;
    let others = format!("../../{clients} ../../crates/synod/src/cli/agents/worktree");
    let of_python = [
        &format!("ruff check --quiet . ../../crates/synod/tests/redis ../../examples/any-language {others}"),
        &format!("ruff format --check --quiet . {others}"),
        "mypy",
        &format!("mypy {others}"),
        "ruff check --quiet --config pyproject.toml ../bench ../judge ../../examples/assistant",
        "ruff format --check --quiet --config pyproject.toml ../bench ../judge ../../examples/assistant",
        "mypy ../bench/compare.py ../bench/long_runs.py ../bench/meter.py ../bench/systems ../judge ../../examples/assistant",
    ]
    .map(|line| {
        let mut words = line.split(' ');
        run::run(
            python.command(words.next().unwrap_or_default()).args(words).current_dir(root().join(PYTHON)),
        )
    });
    let of_typescript = ["check", "plugins"].map(|script| npm(&["run", "--silent", script]));
    of_python.into_iter().chain(of_typescript).map(one).sum()
}

/// Runs the adapters with the newest frameworks and real clients. With `long`, at full size.
pub fn chats(long: bool) -> Tally {
    match build_typescript().and_then(|()| Python::new(&target().join("assistant"), &NEWEST_PACKAGES)) {
        Ok(python) => isolated(&python, &NEWEST, long),
        Err(error) => one(Err(error)),
    }
}

/// Runs the example of the assistant with planted faults, which leaves pictures of the console in `target/pictures`.
pub fn plant_faults() -> Outcome {
    let python = Python::new(&target().join("assistant"), &NEWEST_PACKAGES)?;
    let tally = isolated(&python, &["tests/chats/test_faults.py", "-k", "pydantic"], false);
    (tally.failed == 0).then_some(()).ok_or_else(|| "the example has failed".into())
}

/// Judges budgets by the bill of a provider. With `long`: more trees, the frameworks without an adapter, and a real server.
pub fn money(long: bool) -> Tally {
    let group = |python: Result<Python, String>, selection: &str| match python {
        Ok(python) => isolated(&python, &selection.split(',').collect::<Vec<_>>(), long),
        Err(error) => one(Err(error)),
    };
    let each = format!("{MONEY}/test_each_framework.py");
    let mut tally = Tally::default();
    if long {
        tally += group(set_up(), &format!("{each},-k,oldest"));
        tally += group(set_up_large(), &format!("{each},{MONEY}/test_llama.py,-k,large or llama"));
    }
    let newest = Python::new(&target().join("assistant"), &NEWEST_PACKAGES);
    tally + group(newest, &format!("{MONEY},-k,not (oldest or large or llama)"))
}

/// Judges retention and redaction with many seeds.
pub fn storage_at_length() -> Outcome {
    (storage_with(&set_up()?, true).failed == 0).then_some(()).ok_or_else(String::new)
}

/// Runs nodes on small disks, and backups against a real server for S3.
fn storage_with(python: &Python, long: bool) -> Tally {
    match provide_s3() {
        Ok(()) => isolated(python, &[STORAGE], long),
        failed => one(failed),
    }
}

fn provide_s3() -> Outcome {
    let server = target().join("s3");
    if server.join("bin/weed").exists() { Ok(()) } else { from_conda("seaweedfs=4.18", &server) }
}

fn from_conda(package: &str, folder: &Path) -> Outcome {
    run::run(
        Command::new("micromamba").args(["create", "-qy", "-c", "conda-forge", package, "-p"]).arg(folder),
    )
}

fn set_up_large() -> Result<Python, String> {
    let python = Python::new(&target().join("frameworks"), &["-r", "sdk/python/requirements-large.txt"])?;
    let (llama, model) = (target().join("llama"), target().join("llama/small.gguf"));
    if !model.exists() {
        from_conda("llama.cpp=9222=cpu*", &llama)?;
        run::run(
            python.command("python").arg(root().join(PYTHON).join(MONEY).join("small_model.py")).arg(model),
        )?;
    }
    Ok(python)
}

/// Runs tests in a namespace without a network.
fn isolated(python: &Python, files: &[&str], long: bool) -> Tally {
    let mut command = python.command("python");
    command.args(["-B", "tests/isolated.py"]).args(pytest_options(long)).args(files);
    command.envs(long.then_some(("SYNOD_LONG", "1")));
    counted(command.env("SYNOD", target().join("debug/synod")).current_dir(root().join(PYTHON)))
}

/// Installs the npm packages of a folder, unless they are there.
pub fn install(folder: &str) -> Outcome {
    let sdk = root().join(folder);
    let changed = |path: &str| fs::metadata(sdk.join(path)).and_then(|about| about.modified()).ok();
    if changed("node_modules/.package-lock.json") >= changed("package-lock.json") {
        return Ok(());
    }
    npm_in(folder, &["ci", "--no-audit", "--no-fund", "--silent"])
}

/// Runs npm in the folder of the TypeScript SDK.
pub fn npm(args: &[&str]) -> Outcome {
    npm_in(TYPESCRIPT, args)
}

/// Runs npm in a folder of the repository.
pub fn npm_in(folder: &str, args: &[&str]) -> Outcome {
    run::run(Command::new("npm").args(args).current_dir(root().join(folder)))
}

/// A virtual environment of Python.
pub struct Python(PathBuf);

impl Python {
    /// Makes an environment in this folder: with pip, or with the packages of these arguments of pip.
    pub fn new(folder: &Path, packages: &[&str]) -> Result<Python, String> {
        let python = Python(folder.to_owned());
        if !python.program("python").exists() {
            let bare = (!packages.is_empty()).then_some("--without-pip");
            run::run(Command::new("python3").args(["-m", "venv"]).args(bare).arg(folder))?;
        }
        if !packages.is_empty() {
            let mut install = Python::uv()?;
            install.args(["pip", "install", "--quiet"]).args(packages).env("VIRTUAL_ENV", folder);
            run::run(install.current_dir(root()))?;
        }
        Ok(python)
    }

    /// uv installs the frameworks in seconds, pip in minutes. All environments share one.
    fn uv() -> Result<Command, String> {
        let program = target().join("tools/uv");
        if !program.exists() {
            // Another area may install it at the same time.
            let own = Python::new(&program.with_extension(std::process::id().to_string()), &[])?;
            run::run(own.command("pip").args(["install", "--quiet", "--disable-pip-version-check", "uv"]))?;
            fs::rename(own.program("uv"), &program)
                .and_then(|()| fs::remove_dir_all(own.0))
                .map_err(|error| error.to_string())?;
        }
        Ok(Command::new(program))
    }

    /// The path of a program in the environment.
    pub fn program(&self, name: &str) -> PathBuf {
        self.0.join("bin").join(name)
    }

    /// A command with a program of the environment.
    pub fn command(&self, name: &str) -> Command {
        Command::new(self.program(name))
    }
}
