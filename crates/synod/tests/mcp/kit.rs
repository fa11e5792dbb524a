//! Official clients, installed once into the target directory from the lists in `clients/`.

use crate::common::child::run;
use crate::common::install::{self, installed, need, written};
use std::path::PathBuf;
use std::process::Command;

/// Everything the scripts are made of.
const FILES: &[(&str, &str)] = &[
    ("package.json", include_str!("clients/package.json")),
    ("package-lock.json", include_str!("clients/package-lock.json")),
    (".npmrc", include_str!("clients/.npmrc")),
    ("requirements.txt", include_str!("clients/requirements.txt")),
    ("talk.mjs", include_str!("clients/talk.mjs")),
    ("walk.json", include_str!("clients/walk.json")),
    ("walk.mjs", include_str!("clients/walk.mjs")),
    ("client1.mjs", include_str!("clients/client1.mjs")),
    ("client2.mjs", include_str!("clients/client2.mjs")),
    ("client.py", include_str!("clients/client.py")),
];

/// The conformance runner and the node that it needs, newer than the one that clients need.
const CONFORMANCE: &[(&str, &str)] = &[
    ("package.json", include_str!("conformance/package.json")),
    ("package-lock.json", include_str!("conformance/package-lock.json")),
    (".npmrc", include_str!("conformance/.npmrc")),
];

/// The folder with the scripts, and with `node_modules` once [`node`] was called.
pub fn scripts() -> PathBuf {
    written("mcp-clients", FILES)
}

/// The conformance runner, ready to be told what to do.
pub fn runner() -> Command {
    let home = written("mcp-conformance", CONFORMANCE);
    installed(&home, "package-lock.json", "node_modules", || {
        need("npm", "--version", "install npm, which comes with node");
        // One of the packages is node itself, which its own script puts into place.
        let words = ["ci", "--no-audit", "--no-fund", "--loglevel=error"];
        run(Command::new("npm").args(words).current_dir(&home));
    });
    let mut command = Command::new(home.join("node_modules/.bin/node"));
    command.arg(home.join("node_modules/@modelcontextprotocol/conformance/dist/index.js")).current_dir(home);
    command
}

/// The folder with the TypeScript clients.
pub fn node() -> PathBuf {
    let home = scripts();
    install::node(&home);
    home
}

/// The interpreter that has the Python client.
pub fn python() -> PathBuf {
    install::python(&scripts())
}
