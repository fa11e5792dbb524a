//! The worktree of an agent of `synod keep`, on the branch `agents/NAME`.

use super::{Git, PREPARE};
use crate::cli::common::exit::Failure;
use crate::cli::show::time;
use std::fs;
use synod_client::land::Checkout;
use synod_mcp::worktree;
use tokio::sync::Mutex;

/// The file in git's directory of a worktree with the task that its work belongs to.
const TASK: &str = "synod-task";
/// Git fails if it meets a worktree that is being created.
static ALONE: Mutex<()> = Mutex::const_new(());

impl Git {
    /// Prepares the worktree of an agent. What an earlier task has left is set aside; then it moves to the target unless it has other work.
    ///
    /// Returns it, and what the agent must know about its state.
    pub async fn for_agent(&self, name: &str) -> Result<(Git, String), Failure> {
        let (own, branch) = (self.sibling(name), format!("agents/{name}"));
        let (target, base) = self.target().await?;
        let alone = ALONE.lock().await;
        if self.commit(&format!("refs/heads/{branch}")).await.is_none() {
            if self.commit("refs/heads/agents").await.is_some() {
                return Err(Failure::fault(format!(
                    "git cannot have the branch `{branch}` next to a branch `agents`; rename that one: git branch -m agents NEW-NAME"
                )));
            }
            self.run(&["branch", &branch, &base]).await?;
        }
        let mut advice = own.establish(&branch).await?;
        drop(alone);
        if let Some(failed) = own.fill().await? {
            return Err(Failure::fault(failed.told(PREPARE, &own.dir)));
        }
        let alone = ALONE.lock().await;
        advice += &own.put_away().await?;
        advice += &own.with(move |checkout| state(checkout, &branch, &target)).await?;
        drop(alone);
        // The cause may be a change on the target, which an agent has to repair.
        advice.extend(own.prepare().await?.map(|failed| failed.told(PREPARE, &own.dir) + "\n"));
        Ok((own, advice))
    }

    /// Makes this folder a worktree that git can read. Nothing in it is deleted.
    async fn establish(&self, branch: &str) -> Result<String, Failure> {
        if self.own_dir().is_none() {
            self.find_again();
        }
        if let Some(index) = self.own_dir().map(|own| own.join("index")) {
            if fs::metadata(&index).is_ok_and(|index| index.len() == 0) {
                fs::remove_file(index)?;
                self.run(&["reset", "--quiet"]).await?;
            }
            return Ok(String::new());
        }
        let mut advice = String::new();
        if fs::read_dir(&self.dir).is_ok_and(|mut entries| entries.next().is_some()) {
            let aside = format!("{}.left-{}", self.dir.display(), time::now());
            fs::rename(&self.dir, &aside)?;
            advice = format!("Your worktree is new; the files that were in its place are in {aside}.\n");
        }
        self.add(&[branch]).await.map(|()| advice)
    }

    /// Records the task that the work in this worktree belongs to. The record outlasts a killed keeper.
    pub fn works_on(&self, task: u64) {
        let _ = self.own_dir().map(|own| fs::write(own.join(TASK), task.to_string()));
    }

    /// Sets aside what the recorded task has left, and tells where it is.
    async fn put_away(&self) -> Result<String, Failure> {
        let record = self.own_file(TASK)?;
        let Some(task) = fs::read_to_string(&record).ok().and_then(|task| task.parse().ok()) else {
            return Ok(String::new());
        };
        let aside = self.with(move |checkout| {
            worktree::unlock_index(checkout);
            worktree::put_away(checkout, task)
        });
        let aside = aside.await?;
        fs::remove_file(record)?;
        Ok(aside.map_or_else(String::new, |aside| {
            format!(
                "What you left of task {task} has moved to the branch {aside}; use it only for that task.\n"
            )
        }))
    }

    /// Moves the work on a task that was taken back to a new branch, so that it does not land with the next task. Returns that branch; `None` if there is no work.
    pub async fn set_aside(&self, task: u64) -> Result<Option<String>, Failure> {
        let _alone = ALONE.lock().await;
        let aside = self.with(move |checkout| {
            // Its git was ended with the turn.
            worktree::unlock_index(checkout);
            worktree::set_aside(checkout, "taken-back", task, &checkout.target()?.1)
        });
        aside.await
    }
}

/// Moves the worktree to the target if it can, and tells what is left in it.
fn state(checkout: &Checkout, branch: &str, target: &str) -> Result<String, String> {
    let unfinished = format!(
        "Your worktree has unfinished work of an earlier turn. Unless your task continues it, first commit it to a new branch, then run `git switch -C {branch} {target}`.\n"
    );
    checkout.keep_on(branch).map_err(|error| format!("cannot mark {}: {error}", checkout.dir.display()))?;
    match checkout.catch_up(branch) {
        Ok(true) => {}
        Ok(false) => return Ok(unfinished),
        Err(why) => return Ok(format!("{unfinished}That command has just failed with {why}\n")),
    }
    let mut advice = String::new();
    if !checkout.git(&["ls-files", "--others", "--exclude-standard"])?.is_empty() {
        advice = unfinished;
    }
    if checkout.has_other_submodules() {
        advice.push_str("A submodule is at another commit than the branch names. Unless you mean that, run `git submodule update --recursive` before you commit.\n");
    }
    Ok(advice)
}
