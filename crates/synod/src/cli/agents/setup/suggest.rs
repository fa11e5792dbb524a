//! Suggests the settings that worktrees of this repository need, from the files in it.

use crate::cli::agents::worktree::{Git, PREPARE, WORKTREES};
use crate::cli::common::process::shell;
use rustix::fs::{Access, access};
use synod_client::git;
use synod_client::repository::Repository;

/// A file, and the command that installs what it lists. Of each group, the first that exists counts.
const INSTALLERS: [&[(&str, &str)]; 3] = [
    &[
        ("pnpm-lock.yaml", "pnpm install --frozen-lockfile"),
        ("yarn.lock", "yarn install --frozen-lockfile"),
        ("bun.lock", "bun install --frozen-lockfile"),
        ("package-lock.json", "npm ci"),
        ("package.json", "npm install --no-package-lock"),
    ],
    &[
        ("uv.lock", "uv sync --locked"),
        ("poetry.lock", "poetry install"),
        ("pyproject.toml", "python3 -m venv .venv && .venv/bin/pip install -e ."),
        ("requirements.txt", "python3 -m venv .venv && .venv/bin/pip install -r requirements.txt"),
    ],
    &[("Gemfile.lock", "bundle install")],
];

/// Files with local settings, which are usually ignored.
const LOCAL: [&str; 4] = [".env", ".env.local", ".env.test", ".npmrc"];

/// Commands of git for the settings that are missing.
pub fn settings(repository: &Repository) -> Vec<String> {
    let root = repository.root();
    let is_missing = |name: &&str| git::config(root, ["--get", name]).is_empty();
    let is_ignored = |name: &&&str| {
        root.join(name).exists()
            && git::git(root, "check-ignore").args(["-q", name]).status().is_ok_and(|it| it.success())
    };
    let mut steps = Vec::new();
    if repository.common_dir().join("git-crypt").exists() {
        steps.push(
            r#"cp -R "$(git rev-parse --git-common-dir)/git-crypt" "$(git rev-parse --git-dir)/""#.to_owned(),
        );
    }
    steps.extend(LOCAL.iter().filter(is_ignored).map(|name| format!(r#"cp "$SYNOD_CHECKOUT/{name}" ."#)));
    let found = INSTALLERS.iter().filter_map(|group| group.iter().find(|(file, _)| root.join(file).exists()));
    steps.extend(found.map(|(_, command)| (*command).to_owned()));
    if root.join(".gitmodules").exists() {
        steps.push("git submodule update --init --recursive".to_owned());
    }
    let prepare = Some(PREPARE)
        .filter(|_| !steps.is_empty())
        .filter(is_missing)
        .map(|name| (name, shell(&steps.join(" && "))));
    let is_blocked = |_: &&str| {
        let trees = Git::of(root).map(|git| git.trees()).unwrap_or_default();
        trees.ancestors().find(|dir| dir.exists()).is_some_and(|dir| access(dir, Access::WRITE_OK).is_err())
    };
    let trees = Some(WORKTREES)
        .filter(is_missing)
        .filter(is_blocked)
        .map(|name| (name, format!("'~/{}.worktrees'", repository.space())));
    prepare.into_iter().chain(trees).map(|(name, value)| format!("git config {name} {value}")).collect()
}
