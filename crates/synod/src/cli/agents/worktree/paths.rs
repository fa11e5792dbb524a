//! Variables that make programs in a worktree use its code, although the environment leads to another checkout of the repository.
//!
//! A folder in a search path is replaced by the same folder of this worktree if that exists; an ignored one, such as `.venv`, otherwise stays.
//! A project that Python has installed for development takes the place of that installation.

use super::{Git, PREPARE};
use crate::cli::common::exit::Failure;
use std::collections::BTreeMap;
use std::env::{join_paths, split_paths, var_os, vars_os};
use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;
use synod_client::repository::Repository;
use tokio::process::Command;

/// Variables and their new values.
pub type Variables = BTreeMap<OsString, OsString>;

/// How the names of variables end that name folders with code.
const SEARCHED: [&str; 6] = ["PATH", "RUBYLIB", "PERL5LIB", "VIRTUAL_ENV", "CONDA_PREFIX", "BUNDLE_GEMFILE"];
/// How long Python may take to list its projects.
const PATIENCE: Duration = Duration::from_secs(30);

impl Git {
    /// The same path in this worktree, for one in another checkout.
    fn counterpart(&self, path: &Path) -> Option<PathBuf> {
        let other = Repository::find(path).filter(|_| path.is_absolute())?;
        let is_other =
            other.common_dir() == self.common && Some(other.git_dir()) != self.own_dir().as_deref();
        let within = other.target(path).strip_prefix(other.root()).ok().filter(|_| is_other)?.to_owned();
        Some(self.dir.join(within).components().collect())
    }

    /// The search paths that lead to another checkout, corrected.
    pub fn search_paths(&self) -> Variables {
        let mut variables = Variables::new();
        for (name, value) in vars_os() {
            if !SEARCHED.iter().any(|end| name.to_string_lossy().ends_with(end)) {
                continue;
            }
            let paths = split_paths(&value).flat_map(|path| {
                let own = self.counterpart(&path).filter(|own| own.exists());
                // A folder of programs may have some that only the other checkout has built.
                let stays = own.is_none() || name == "PATH";
                own.into_iter().chain(stays.then_some(path))
            });
            variables.extend(join_paths(paths).ok().filter(|new| *new != value).map(|new| (name, new)));
        }
        variables
    }

    /// The same, and Python's projects. Fails if this line of the shell would import another checkout all the same.
    pub async fn own_code(&self, line: &str) -> Result<Variables, Failure> {
        let (mut variables, mut first) = (self.search_paths(), Vec::new());
        let mut hidden = String::new();
        let named = line.split([' ', ';', '"', '\'', '(']).filter(|word| word.contains("/bin/"));
        let named = named.map(|word| self.dir.join(word).with_file_name("python3")).filter(|it| it.exists());
        for python in std::iter::once("python3".into()).chain(named) {
            let listed = self.projects_of(&python, &variables).await;
            let of = |kind| listed.lines().filter_map(move |line| Some(Path::new(line.strip_prefix(kind)?)));
            let paths: Vec<_> =
                of("path ").filter_map(|path| Some((path, self.counterpart(path)?))).collect();
            let is_lost = |project: &&Path| {
                let leads_here = |(path, own): &(&Path, PathBuf)| path.starts_with(project) && own.exists();
                self.counterpart(project).is_some() && !paths.iter().any(leads_here)
            };
            if let Some(project) = of("project ").find(is_lost) {
                return Err(Failure::fault(format!(
                    "Python has an editable install of {}, so the tests would not run the code of the branch; give each worktree its own: git config {PREPARE} 'python3 -m venv .venv && .venv/bin/pip install -e .', and run the tests from `.venv/bin`",
                    project.display()
                )));
            }
            for (path, _) in paths.iter().filter(|(_, own)| own.exists()) {
                hidden += &format!("{}\n", path.display());
            }
            first.extend(paths.into_iter().map(|(_, own)| own));
        }
        if !first.is_empty() {
            first.insert(0, self.hide(&hidden)?);
            let name = OsString::from("PYTHONPATH");
            let before = variables.get(&name).cloned().or_else(|| var_os(&name));
            first.extend(before.iter().flat_map(split_paths));
            variables.extend(join_paths(first).ok().map(|value| (name, value)));
        }
        Ok(variables)
    }

    /// A folder for Python's search path that takes these folders, one a line, out of it.
    fn hide(&self, folders: &str) -> Result<PathBuf, Failure> {
        let dir = self.own_file("synod-python")?;
        fs::create_dir_all(&dir)?;
        fs::write(dir.join("hidden"), folders)?;
        fs::write(dir.join("sitecustomize.py"), include_str!("sitecustomize.py"))?;
        Ok(dir)
    }

    /// The output of `editable.py`; empty without this Python.
    async fn projects_of(&self, python: &Path, variables: &Variables) -> String {
        let mut command = Command::new(python);
        command.args(["-c", include_str!("editable.py")]).current_dir(&self.dir).envs(variables);
        let output = command.env_remove("PYTHONPATH").stdin(Stdio::null()).kill_on_drop(true).output();
        let output = tokio::time::timeout(PATIENCE, output).await.ok().and_then(Result::ok);
        output.map(|output| String::from_utf8_lossy(&output.stdout).into_owned()).unwrap_or_default()
    }
}
