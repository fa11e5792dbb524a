//! Packages from npm and PyPI for tests, installed once into the target directory.

use super::child::run;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Command;

/// Where things of this test are kept between runs.
pub fn home(name: &str) -> PathBuf {
    Path::new(env!("CARGO_TARGET_TMPDIR")).join(name)
}

/// A folder with these files in it.
pub fn written(name: &str, files: &[(&str, &str)]) -> PathBuf {
    let home = home(name);
    fs::create_dir_all(&home).unwrap();
    for (name, text) in files {
        // Written only when it differs: another test may be reading it.
        if fs::read_to_string(home.join(name)).is_ok_and(|old| old == *text) {
            continue;
        }
        fs::write(home.join(name), text).unwrap();
    }
    home
}

/// Installs the npm packages of a folder. Fails with what to install where node or npm is missing.
pub fn node(home: &Path) {
    installed(home, "package-lock.json", "node_modules", || {
        need("node", "--version", "install node 20 or newer");
        need("npm", "--version", "install npm, which comes with node");
        let words = ["ci", "--no-audit", "--no-fund", "--ignore-scripts", "--loglevel=error"];
        run(Command::new("npm").args(words).current_dir(home));
    });
}

/// Installs the requirements of a folder, and returns the interpreter that has them.
pub fn python(home: &Path) -> PathBuf {
    let python = home.join("venv/bin/python");
    installed(home, "requirements.txt", "venv", || {
        need("python3", "--version", "install python 3.10 or newer");
        let made = Command::new("python3").args(["-m", "venv", "venv"]).current_dir(home).output();
        assert!(
            made.as_ref().is_ok_and(|made| made.status.success()),
            "python3 cannot make a virtual environment: install its venv and pip (on Debian: python3-venv); {made:?}"
        );
        // uv installs in seconds what takes pip a minute.
        let words = ["-m", "pip", "install", "--quiet", "--disable-pip-version-check", "uv"];
        run(Command::new(&python).args(words).current_dir(home));
        let mut install = Command::new(home.join("venv/bin/uv"));
        install.args(["pip", "install", "--quiet", "-r", "requirements.txt"]);
        run(install.env("VIRTUAL_ENV", home.join("venv")).current_dir(home));
    });
    python
}

/// Installs what a list asks for, once for each content of the list, and one process at a time.
pub fn installed(home: &Path, list: &str, what: &str, install: impl FnOnce()) {
    let lock = File::create(home.join(format!("{what}.lock"))).unwrap();
    rustix::fs::flock(&lock, rustix::fs::FlockOperation::LockExclusive).unwrap();
    let (asked, stamp) = (fs::read_to_string(home.join(list)).unwrap(), home.join(format!("{what}.done")));
    if fs::read_to_string(&stamp).is_ok_and(|done| done == asked) {
        return;
    }
    let _ = fs::remove_file(&stamp);
    let _ = fs::remove_dir_all(home.join(what));
    install();
    fs::write(stamp, asked).unwrap();
}

/// Fails with what to do unless the test may create namespaces of users, networks and mounts.
pub fn need_namespaces() {
    let tried = Command::new("unshare").args(["--map-root-user", "--net", "--mount", "true"]).output();
    assert!(
        tried.as_ref().is_ok_and(|tried| tried.status.success()),
        "`unshare --map-root-user --net --mount` fails: {tried:?}; permit it, or skip this test with `SYNOD_ALLOW_SKIPS=1 cargo xtask test`"
    );
}

/// Fails with a sentence where a program is missing.
pub fn need(program: &str, word: &str, sentence: &str) {
    let found = Command::new(program).arg(word).output();
    assert!(found.is_ok_and(|found| found.status.success()), "`{program}` does not run: {sentence}");
}
