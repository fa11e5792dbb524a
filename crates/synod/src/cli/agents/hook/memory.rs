//! Records what a hook has reported, so that it reports each thing once.
//!
//! There is one small file for each agent and worktree, `DATA/hooks/HASH.json`: the reported files with their state, and the newest reported message and task.
//! If the file is lost, or two hooks write it at the same time, something is reported twice.

use super::context::Context;
use crate::cli::agents::pending::Item;
use crate::cli::common::json::items;
use serde_json::{Map, Value, json};
use std::fs::{self, DirBuilder};
use std::os::unix::fs::{DirBuilderExt, MetadataExt};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

/// Most changed files that are recorded; further ones are reported again.
const FILES_MAX: usize = 20_000;
/// Files that were not used for this long are removed.
const FORGOTTEN: Duration = Duration::from_secs(14 * 86_400);

/// What was reported to one agent in one worktree.
#[derive(Debug)]
pub struct Memory {
    path: PathBuf,
    files: Map<String, Value>,
    /// The newest reported message.
    pub mail: u64,
    /// The newest reported task.
    pub task: u64,
    /// The same for other kinds of things that wait.
    others: Map<String, Value>,
    /// When the agent was woken recently.
    pub wakes: Vec<u64>,
}

impl Memory {
    /// Reads the record; empty if it cannot be read.
    pub fn open(context: &Context) -> Memory {
        let who = context.me().agent.as_deref().unwrap_or("");
        let whole = format!("{}\0{who}\0{}", context.space_name(), context.root.display());
        let name = blake3::hash(whole.as_bytes()).to_hex();
        let path = context.data().join("hooks").join(format!("{}.json", &name[..32]));
        let text = fs::read_to_string(&path).unwrap_or_default();
        let about: Value = serde_json::from_str(&text).unwrap_or_default();
        let number = |name: &str| about[name].as_u64().unwrap_or(0);
        let files = about["files"].as_object().cloned().unwrap_or_default();
        let others = about["others"].as_object().cloned().unwrap_or_default();
        let wakes = items(&about["wakes"]).iter().filter_map(Value::as_u64).collect();
        Memory { path, files, mail: number("mail"), task: number("task"), others, wakes }
    }

    /// Whether this was not reported before; it is recorded from now on.
    pub fn is_news(&mut self, item: &Item) -> bool {
        let newest = match &*item.kind {
            "mail" => &mut self.mail,
            "work" => &mut self.task,
            // An answer or an award can come for an older number.
            kind => {
                return self.others.insert(format!("{kind} {}", item.name), item.newest.into())
                    != Some(item.newest.into());
            }
        };
        std::mem::replace(newest, item.newest.max(*newest)) < item.newest
    }

    /// Records this process as the one that may wake the agent, which ends the one before.
    pub fn become_waiter(&self) {
        write(&self.path.with_extension("waiter"), &std::process::id().to_string());
    }

    /// Whether it still is that process.
    pub fn is_waiter(&self) -> bool {
        fs::read_to_string(self.path.with_extension("waiter"))
            .is_ok_and(|id| id == std::process::id().to_string())
    }

    /// The changed files whose present state is new; it is recorded from now on.
    pub fn news(&mut self, root: &Path, changed: Vec<String>) -> Vec<String> {
        let state = |name: &String| match fs::symlink_metadata(root.join(name)) {
            Ok(meta) => json!([meta.mtime(), meta.mtime_nsec(), meta.size(), meta.ino()]),
            Err(_) => json!("gone"),
        };
        let now = Map::from_iter(changed.iter().take(FILES_MAX).map(|name| (name.clone(), state(name))));
        let news = changed.into_iter().filter(|name| now.get(name) != self.files.get(name)).collect();
        self.files = now;
        news
    }

    /// Writes the record. If this fails, the same is reported again.
    pub fn keep(&self) {
        let Memory { path, files, mail, task, others, wakes } = self;
        write(
            path,
            &json!({"files": files, "mail": mail, "task": task, "others": others, "wakes": wakes})
                .to_string(),
        );
    }
}

fn write(path: &Path, text: &str) {
    let Some(dir) = path.parent() else { return };
    if DirBuilder::new().recursive(true).mode(0o700).create(dir).is_err() {
        return;
    }
    let new = path.with_extension(format!("{}.new", std::process::id()));
    if fs::write(&new, text).and_then(|()| fs::rename(&new, path)).is_err() {
        let _ = fs::remove_file(&new);
    }
    sweep(dir);
}

fn sweep(dir: &Path) {
    let Some(limit) = SystemTime::now().checked_sub(FORGOTTEN) else { return };
    for entry in fs::read_dir(dir).into_iter().flatten().flatten() {
        let old = entry.metadata().and_then(|meta| meta.modified()).is_ok_and(|at| at < limit);
        if old {
            let _ = fs::remove_file(entry.path());
        }
    }
}
