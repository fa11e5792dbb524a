//! `package`: builds what users install, for the platform it runs on, and tries each package in an empty environment.
//!
//! ```text
//!   synod (dist) ────┬─▶ synod_node-VERSION-….whl        program and SDK for Python
//!                    ├─▶ synod-PLATFORM-VERSION.tgz      program for npm
//!                    ├─▶ synod-VERSION-PLATFORM.tar.gz   program, licences and service file
//!   sdk/typescript ──┴─▶ synod-VERSION.tgz               SDK for TypeScript, and a command that starts the program
//!   crates ────────────▶ NAME-VERSION.crate
//! ```
//!
//! Everything is written to `target/package`. `--dev` packs a debug build, which is faster to make; the tests use it.
//! On Linux, the release build is [guided by a profile](guided).
//! `--git` installs from a git URL instead, as users can before anything is published.

mod from_git;
mod guided;

use super::example::Node;
use super::platforms::GLIBC;
use super::sdk::{Python, npm};
use crate::run::{self, Outcome, cargo, root};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// The platforms with a package for npm, as Node.js names them.
const PLATFORMS: [&str; 4] = ["darwin-arm64", "darwin-x64", "linux-arm64", "linux-x64"];

/// The crates that users need, each after those that it depends on.
const CRATES: [&str; 17] = [
    "synod-values",
    "synod-host",
    "synod-core",
    "synod-log",
    "synod-raft",
    "synod-bft",
    "synod-client",
    "synod-a2a",
    "synod-mcp",
    "synod-node",
    "synod-api",
    "synod-council",
    "synod-nats",
    "synod-rig",
    "synod-demo",
    "synod-bench",
    "synod",
];

/// Builds and tries all packages.
pub fn run(args: &[String]) -> Outcome {
    crate::needs::require(super::test::Step::Packages.needs())?;
    match args.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        [] if cfg!(target_os = "linux") => {
            let triple = format!("{}-unknown-linux-gnu", std::env::consts::ARCH);
            guided::build(&triple)?;
            let folder = format!("{triple}/dist");
            needs_no_newer_glibc(&run::target().join(&folder).join("synod"))?;
            pack(&folder)
        }
        [] => {
            run::run(&mut cargo(&["build", "--locked", "--package", "synod", "--profile", "dist"]))?;
            pack("dist")
        }
        ["--dev"] => super::example::build().and_then(|()| pack("debug")),
        ["--git"] => from_git::all(),
        _ => Err(format!("unknown arguments `{}`; `package` takes --dev or --git", args.join(" "))),
    }
}

fn needs_no_newer_glibc(program: &Path) -> Outcome {
    let bytes = fs::read(program).map_err(failed)?;
    let names = bytes.split(|byte| *byte == 0).filter_map(|name| name.strip_prefix(b"GLIBC_2."));
    let minor = |name: &[u8]| str::from_utf8(name).ok()?.split('.').next()?.parse::<u32>().ok();
    match names.filter_map(minor).max() {
        Some(newest) if newest <= GLIBC => Ok(()),
        newest => Err(format!("the program needs glibc 2.{}, not 2.{GLIBC}", newest.unwrap_or(0))),
    }
}

/// Packs and tries the program that was built into this folder of `target`.
pub fn pack(folder: &str) -> Outcome {
    let target = run::target();
    let out = target.join("package");
    fs::create_dir_all(&out).map_err(failed)?;
    let program = out.join("synod");
    copy(&target.join(folder).join("synod"), &program)?;
    // Debug information would make the packages ten times as large.
    run::run(Command::new("strip").arg(&program))?;
    let packages = Packages { out, program, version: version()? };
    packages.crates()?;
    packages.archive()?;
    packages.wheel()?;
    packages.npm()?;
    from_git::sdks(&packages.program)?;
    println!("packages are in {}", packages.out.display());
    Ok(())
}

struct Packages {
    out: PathBuf,
    /// The program, without debug information.
    program: PathBuf,
    version: String,
}

impl Packages {
    fn crates(&self) -> Outcome {
        // Without building every crate again: `cargo publish` does that.
        let mut package = cargo(&["package", "--no-verify", "--allow-dirty", "--quiet"]);
        package.args(CRATES.iter().flat_map(|name| ["--package", name]));
        run::run(&mut package)
    }

    /// The program as an archive.
    fn archive(&self) -> Outcome {
        let name = format!("synod-{}-{}", self.version, platform());
        let folder = self.fresh(&name)?;
        copy(&self.program, &folder.join("synod"))?;
        for file in ["README.md", "CHANGELOG.md", "LICENSE-APACHE", "LICENSE-MIT", "packaging/synod.service"]
        {
            let path = root().join(file);
            copy(&path, &folder.join(path.file_name().unwrap_or_default()))?;
        }
        let archive = self.out.join(format!("{name}.tar.gz"));
        run::run(Command::new("tar").arg("-czf").arg(&archive).arg("-C").arg(&self.out).arg(&name))?;
        let away = self.fresh("try")?;
        run::run(Command::new("tar").arg("-xzf").arg(&archive).arg("-C").arg(&away))?;
        let program = away.join(&name).join("synod");
        self.works(&program, |data| {
            let mut shell = Command::new("sh");
            let push = "$0 queue push greetings hello && $0 work greetings --drain -- cat";
            shell.args(["-ec", push]).arg(&program).env("SYNOD_DATA", data);
            shell
        })
    }

    /// A wheel with the program and the SDK.
    fn wheel(&self) -> Outcome {
        let python = Python::new(&self.out.join("venv"), &[])?;
        let sdk = root().join("sdk/python");
        let mut build = python.command("pip");
        build.args(["wheel", "--quiet", "--no-deps", "--wheel-dir"]).arg(&self.out).arg(&sdk);
        run::run(build.env("SYNOD_PROGRAM", &self.program))?;
        let wheel = self.newest("synod_node-", ".whl")?;
        let away = Python::new(&self.fresh("try")?, &[&wheel.to_string_lossy()])?;
        self.works(&away.program("synod"), |data| {
            let mut python = away.command("python");
            python.arg(sdk.join("examples/tasks.py")).env("SYNOD_DATA", data);
            python
        })
    }

    /// The SDK for TypeScript, and a package with the program that it depends on.
    fn npm(&self) -> Outcome {
        super::sdk::install("sdk/typescript")?;
        let sdk = root().join("sdk/typescript");
        let (main, own) = (self.fresh("npm")?, self.fresh("npm-program")?);
        npm(&["run", "--silent", "build", "--", "--outDir", &main.join("dist").to_string_lossy()])?;
        run::run(Command::new("cp").arg("-r").arg(sdk.join("bin")).arg(&main))?;
        copy(&sdk.join("package.json"), &main.join("package.json"))?;
        let programs = PLATFORMS.map(|name| format!("optionalDependencies.synod-{name}={}", self.version));
        let mut depend = Command::new("npm");
        run::run(depend.args(["pkg", "set", "bin.synod=bin/synod.js"]).args(programs).current_dir(&main))?;
        // The package has no source to build.
        run::run(
            Command::new("npm").args(["pkg", "delete", "scripts", "devDependencies"]).current_dir(&main),
        )?;
        copy(&sdk.join("README.md"), &main.join("README.md"))?;
        fs::create_dir_all(own.join("bin")).map_err(failed)?;
        copy(&self.program, &own.join("bin/synod"))?;
        let (name, version) = (npm_platform(), &self.version);
        let (os, cpu) = name.split_once('-').unwrap_or_default();
        let about = format!(
            "{{\"name\":\"synod-{name}\",\"version\":\"{version}\",\"description\":\"The program of the package synod\",\"license\":\"MIT OR Apache-2.0\",\"os\":[\"{os}\"],\"cpu\":[\"{cpu}\"]}}\n"
        );
        fs::write(own.join("package.json"), about).map_err(failed)?;
        for folder in [&main, &own] {
            for licence in ["LICENSE-APACHE", "LICENSE-MIT"] {
                copy(&root().join(licence), &folder.join(licence))?;
            }
            if let Ok(url) = std::env::var("SYNOD_REPOSITORY") {
                let fields = ["repository.type=git".to_owned(), format!("repository.url=git+{url}.git")];
                run::run(Command::new("npm").args(["pkg", "set"]).args(fields).current_dir(folder))?;
            }
            let mut pack = Command::new("npm");
            pack.args(["pack", "--silent", "--pack-destination"]).arg(&self.out).current_dir(folder);
            run::run(&mut pack)?;
        }
        let away = self.fresh("try")?;
        let packages = [format!("synod-{version}.tgz"), format!("synod-{name}-{version}.tgz")];
        let mut install = Command::new("npm");
        install.args(["install", "--silent", "--no-audit", "--no-fund", "--prefix"]).arg(&away);
        run::run(install.args(packages.iter().map(|package| self.out.join(package))))?;
        let example = away.join("tasks.mjs");
        copy(&sdk.join("examples/tasks.mjs"), &example)?;
        run::run(Command::new(away.join("node_modules/.bin/synod")).arg("--version"))?;
        self.works(&away.join(format!("node_modules/synod-{name}/bin/synod")), |data| {
            let mut node = Command::new("node");
            node.arg(&example).env("SYNOD_DATA", data);
            node
        })
    }

    /// Starts a node with an installed program, and runs a program that pushes, claims and finishes.
    fn works(&self, synod: &Path, program: impl FnOnce(&Path) -> Command) -> Outcome {
        let node = Node::start(synod, &[])?;
        let mut program = program(&node.data);
        program.env_remove("SYNOD_URL").stdout(Stdio::null());
        run::run(&mut program)?;
        drop(node);
        fs::remove_dir_all(self.out.join("try")).map_err(failed)
    }

    /// An empty folder.
    fn fresh(&self, name: &str) -> Result<PathBuf, String> {
        let folder = self.out.join(name);
        let _ = fs::remove_dir_all(&folder);
        fs::create_dir_all(&folder).map_err(failed)?;
        Ok(folder)
    }

    /// The newest file with this beginning and end.
    fn newest(&self, begins: &str, ends: &str) -> Result<PathBuf, String> {
        let files = fs::read_dir(&self.out).map_err(failed)?.flatten().map(|file| file.path());
        let is_one = |path: &PathBuf| {
            let name = path.file_name().unwrap_or_default().to_string_lossy();
            name.starts_with(begins) && name.ends_with(ends)
        };
        let changed = |path: &PathBuf| fs::metadata(path).and_then(|about| about.modified()).ok();
        files.filter(is_one).max_by_key(changed).ok_or_else(|| format!("no file {begins}…{ends} was built"))
    }
}

fn copy(from: &Path, to: &Path) -> Outcome {
    fs::copy(from, to).map(drop).map_err(|error| format!("cannot copy {}: {error}", from.display()))
}

fn failed(error: std::io::Error) -> String {
    error.to_string()
}

/// The version of the workspace, which the packages for npm must have too.
fn version() -> Result<String, String> {
    let read = |path: &str| fs::read_to_string(root().join(path)).map_err(failed);
    let manifest = read("Cargo.toml")?;
    let version = manifest.lines().find_map(|line| line.strip_prefix("version = \"")?.strip_suffix('"'));
    let version = version.ok_or("Cargo.toml has no version")?.to_owned();
    for package in ["package.json", "sdk/typescript/package.json"] {
        if !read(package)?.contains(&format!("\"version\": \"{version}\"")) {
            return Err(format!("set the version in {package} to {version}"));
        }
    }
    Ok(version)
}

/// `x86_64-linux`.
fn platform() -> String {
    format!("{}-{}", std::env::consts::ARCH, std::env::consts::OS)
}

/// `linux-x64`, as Node.js names it.
fn npm_platform() -> String {
    let cpu = match std::env::consts::ARCH {
        "x86_64" => "x64",
        "aarch64" => "arm64",
        other => other,
    };
    let os = if std::env::consts::OS == "macos" { "darwin" } else { std::env::consts::OS };
    format!("{os}-{cpu}")
}
