//! The settings of `synod land`. They are in git's configuration, which all worktrees share and no branch can change.

use crate::cli::agents::worktree::{Git, PREPARE};
use crate::cli::common::exit::Failure;
use crate::cli::verbs::words::duration;
use std::time::Duration;
use synod_client::land::TEST;

/// The settings, for help.
pub const HELP: &str = "  synod.test       Shell command that tests the repository; required
  synod.target     Branch to land on; default: main, else master
  synod.prepare    Shell command that prepares each worktree, such as `npm ci`
  synod.cache      Ignored files that stay between tests, such as `target`; default: none
  synod.worktrees  Folder of the worktrees; default: NAME.worktrees next to the repository
  synod.batch      Maximum number of branches tested together; default: 4
  synod.timeout    Time limit of the tests; default: 1h
  synod.gitTimeout Time limit of each command of git; default: 10m
  synod.queue      Queue for branches whose owner is gone; default: work
  synod.goneAfter  How long an owner may be away before it counts as gone; default: 5m
";

/// The settings, and where the target is now; [`HELP`] describes the fields.
#[derive(Clone, PartialEq, Eq)]
pub struct Settings {
    pub test: String,
    pub target: String,
    /// The commit of the target.
    pub base: String,
    pub batch: usize,
    pub timeout: Duration,
    /// When it changes, a target that has failed is tested again.
    prepare: String,
    pub queue: String,
    pub gone_after: Duration,
}

impl Settings {
    pub async fn read(git: &Git) -> Result<Settings, Failure> {
        let all = git.run(&["config", "-z", "--list"]).await?;
        let get = |name: &str, default| {
            let mut pairs = all.rsplit('\0').filter_map(|pair| pair.split_once('\n'));
            pairs.find(|(key, _)| key.eq_ignore_ascii_case(name)).map_or(default, |(_, value)| value.trim())
        };
        let wrong = |name, example| {
            let what = if get(name, "").is_empty() { "not set" } else { "not valid" };
            Failure::usage(format!("{name} is {what}; set it, for example: git config {name} {example}"))
        };
        let text = |name, default, example| {
            Some(get(name, default).to_owned())
                .filter(|text| !text.is_empty())
                .ok_or_else(|| wrong(name, example))
        };
        let time = |name, default| duration(get(name, default)).ok_or_else(|| wrong(name, default));
        let batch = get("synod.batch", "4").parse().ok().filter(|batch| (1..=64).contains(batch));
        let (target, base) = git.target().await?;
        Ok(Settings {
            test: text(TEST, "", "'cargo test'")?,
            target,
            base,
            batch: batch.ok_or_else(|| wrong("synod.batch", "4"))?,
            timeout: time("synod.timeout", "1h")?,
            prepare: get(PREPARE, "").to_owned(),
            queue: text("synod.queue", "work", "work")?,
            gone_after: time("synod.goneAfter", "5m")?,
        })
    }
}
