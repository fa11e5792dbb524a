//! One round: stacks the oldest branches on the target, tests the result, and merges it or finds out which branch fails.
//!
//! Branches are tested together while they change different files. If that fails, the next round takes the first half.
//! A branch goes back to its owner only when it fails alone on a target that passes; on a broken target it waits, and later ones may repair that.

use super::lander::Log;
use super::returns::{self, Problem, Update};
use super::settings::Settings;
use super::tree::{Stacked, Tree};
use crate::cli::agents::worktree::{PREPARE, Ran};
use crate::cli::common::exit::Failure;
use crate::cli::common::json::items;
use crate::cli::common::session::Session;
use crate::cli::show;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::{Duration, Instant};
use synod_client::Error;
use synod_client::land::{QUEUE, is_reused};
use synod_client::verbs::queue::{Claim, Show, Stats};
use synod_core::machines::space::OWN_QUEUE;

/// How often a blocked merge is tried, and running tests check that their branches are still wanted.
const CHECK: Duration = Duration::from_secs(1);
/// How often to look for owners that are gone.
const SWEEP: Duration = Duration::from_secs(5);
/// How often progress is reported again, so that the lander does not count as stuck.
const PROGRESS: Duration = Duration::from_secs(120);
/// A broken target is tested again after this long, because the cause may lie outside of the repository.
const BROKEN: Duration = Duration::from_secs(480);
/// The delay for a branch after an error that is neither a conflict nor a failed test.
const RETRY_MS: u64 = 300_000;

/// A submitted branch whose task the lander holds.
#[derive(Clone)]
pub struct Branch {
    pub task: u64,
    pub fence: u64,
    pub name: String,
    pub commit: String,
    pub owner: String,
    /// The task that it was submitted for.
    pub continues: Option<u64>,
    /// The submitted commits that it has rewritten.
    replaces: Vec<Value>,
    /// The commits that were left out of it, because a person has taken them off the target.
    left_out: Vec<String>,
    /// It has failed on a broken target, and waits for a repair.
    waits: bool,
}

/// The state between rounds. All of it may be lost.
pub struct Rounds {
    pub session: Session,
    tree: Tree,
    log: Rc<Log>,
    /// In the order of their submission.
    held: Vec<Branch>,
    /// Most branches in the next round, after a batch has failed.
    limit: usize,
    /// The last commit that passed the tests, unless a branch was returned since.
    passed: Option<String>,
    /// The target that failed its tests, when, and the end of their output.
    broken: Option<(Settings, Instant, String)>,
    swept: Option<Instant>,
}

impl Rounds {
    pub fn new(session: Session, tree: Tree, log: Rc<Log>) -> Rounds {
        Rounds {
            session,
            tree,
            log,
            held: Vec::new(),
            limit: usize::MAX,
            passed: None,
            broken: None,
            swept: None,
        }
    }

    pub async fn leave(self) {
        for branch in &self.held {
            let _ = self.session.queue().release(branch.task, branch.fence).await;
        }
        self.session.close().await;
    }

    /// Runs a round; false if there is no branch for it.
    pub async fn next(&mut self) -> Result<bool, Failure> {
        let stats = self.session.send(&Stats { queue: QUEUE.into() }).await.unwrap_or_default();
        let has_new = stats.ready > 0 && !stats.paused;
        let sweeps = self.swept.is_none_or(|at| at.elapsed() >= SWEEP);
        if !has_new && !sweeps && self.held.iter().all(|branch| branch.waits) {
            return Ok(false);
        }
        let settings = Settings::read(&self.tree.repository).await?;
        if sweeps {
            self.swept = Some(Instant::now());
            match returns::pass_on(&self.session, &settings).await {
                Ok(moved) => moved.iter().for_each(|line| self.log.print("passed on", line)),
                Err(failure) => self.log.print("cannot pass on", &failure.text),
            }
        }
        if self.broken.take_if(|(old, at, _)| *old != settings || at.elapsed() >= BROKEN).is_some() {
            self.held.iter_mut().for_each(|branch| branch.waits = false);
        }
        let fences = self.fences(&self.held).await?;
        self.held.retain(|branch| fences.contains(&branch.fence));
        if has_new {
            self.claim(&settings).await?;
        }
        let size = settings.batch.min(std::mem::replace(&mut self.limit, usize::MAX));
        let batch: Vec<Branch> =
            self.held.iter().filter(|branch| !branch.waits).take(size).cloned().collect();
        if !batch.is_empty() {
            self.round(batch, &settings).await?;
            return Ok(true);
        }
        Ok(false)
    }

    /// The fences of the tasks that are leased: not those that have ended, were cancelled or were taken back by a pause.
    async fn fences(&self, branches: &[Branch]) -> Result<Vec<u64>, Error> {
        let mut fences = Vec::new();
        for branch in branches {
            match self.session.send(&Show { task: branch.task }).await {
                Err(error) if error.is("not_found") => {}
                shown => fences.extend(shown?.fence),
            }
        }
        Ok(fences)
    }

    async fn claim(&mut self, settings: &Settings) -> Result<(), Failure> {
        let due = self.held.iter().filter(|branch| !branch.waits).count();
        if due >= settings.batch {
            return Ok(());
        }
        let max = Some((settings.batch - due) as u64);
        let claim = Claim { queue: QUEUE.into(), max, session: true, ..Claim::default() };
        let claimed = match self.session.send(&claim).await {
            // After a gentle pause or at the end of a budget, it finishes what it holds.
            Err(Error::Refused(_)) if due > 0 => return Ok(()),
            claimed => claimed?,
        };
        for grant in claimed.tasks {
            let (task, fence, body) = (grant.task, grant.fence, grant.body());
            let [name, commit, owner] =
                ["branch", "commit", "owner"].map(|name| body[name].as_str().unwrap_or_default().to_owned());
            let (base, tip) = (settings.base.clone(), commit.clone());
            let shares = self.tree.repository.with(move |checkout| checkout.shares_history(&base, &tip));
            // If git cannot tell, the round tries the branch, and postpones it after another failure.
            if is_hash(&commit) && !owner.is_empty() && shares.await.unwrap_or(true) {
                let (continues, replaces) = (body["continues"].as_u64(), items(&body["replaces"]).to_vec());
                self.held.push(Branch {
                    task,
                    fence,
                    name,
                    commit,
                    owner,
                    continues,
                    replaces,
                    left_out: Vec::new(),
                    waits: false,
                });
            } else {
                let reason = format!(
                    "task {task} names no commit that shares history with `{}` here; submit with `synod land` from a worktree of the lander's repository",
                    settings.target
                );
                self.log.print("refused", &reason);
                let _ = self.session.queue().fail(task, fence, &reason, true).await;
            }
        }
        Ok(())
    }

    async fn round(&mut self, mut batch: Vec<Branch>, settings: &Settings) -> Result<(), Failure> {
        let (mut tip, mut changed, mut size) = (settings.base.clone(), BTreeSet::new(), 0);
        let target = &settings.target;
        for branch in &mut batch {
            let problem = match self.tree.stack(target, &tip, &branch.commit, &branch.name).await {
                Ok(Stacked::Clean { tip, .. }) if tip == settings.base => {
                    return self.finish(std::slice::from_ref(branch), &tip, None, settings).await;
                }
                Ok(Stacked::Clean { tip: next, files, left_out })
                    if !files.iter().any(|file| changed.contains(file)) =>
                {
                    changed.extend(files);
                    (tip, size, branch.left_out) = (next, size + 1, left_out);
                    continue;
                }
                Ok(Stacked::Conflict { files, diff }) if size == 0 => Problem::conflict(target, &files, diff),
                Ok(Stacked::Revives(commits)) if size == 0 => Problem::revives(target, &commits),
                Err(failure) if size == 0 => return self.postpone(branch, &failure.text).await,
                // It depends on the result of those before it.
                _ => break,
            };
            return self.send_back(branch, problem, settings).await;
        }
        let batch = &batch[..size];
        let names: Vec<String> = batch.iter().map(|branch| format!("`{}`", branch.name)).collect();
        let ran = match self.test(batch, &tip, &format!("{} on `{target}`", names.join(", ")), settings).await
        {
            Ok(Some(ran)) => ran,
            Ok(None) => return Ok(()),
            Err(failure) => return self.postpone(&batch[0], &failure.text).await,
        };
        match (Problem::of(&ran), batch) {
            (None, _) => self.merge(batch, tip, ran.log(), settings).await?,
            (Some(problem), [branch]) => self.blame(branch, problem, settings).await?,
            (Some(_), _) => self.limit = size / 2,
        }
        Ok(())
    }

    /// Runs the tests; `None` if the lander has lost one of the branches.
    async fn test(
        &self,
        batch: &[Branch],
        commit: &str,
        what: &str,
        settings: &Settings,
    ) -> Result<Option<Ran>, Failure> {
        self.log.print("testing", what);
        self.tree.test(commit, settings, self.until_lost(batch, &format!("testing {what}"))).await
    }

    /// Reports progress on all branches, and resolves when one of the batch is no longer held.
    async fn until_lost(&self, batch: &[Branch], note: &str) {
        let mut reported = None;
        while self.holds(batch, note, &mut reported).await {
            tokio::time::sleep(CHECK).await;
        }
    }

    /// Whether all branches of the batch are still held. Reports progress unless that was done recently.
    async fn holds(&self, batch: &[Branch], note: &str, reported: &mut Option<Instant>) -> bool {
        if reported.is_none_or(|at| at.elapsed() >= PROGRESS) {
            *reported = Some(Instant::now());
            for branch in &self.held {
                let _ = self.session.queue().progress(branch.task, branch.fence, &note.into()).await;
            }
        }
        self.fences(batch).await.is_ok_and(|fences| batch.iter().all(|branch| fences.contains(&branch.fence)))
    }

    /// Moves the target to a tested commit, and waits while a person's changes are in the way.
    async fn merge(
        &mut self,
        batch: &[Branch],
        tip: String,
        log: Vec<u8>,
        settings: &Settings,
    ) -> Result<(), Failure> {
        let log = returns::store(&self.session, log).await;
        let (mut note, mut reported) = (String::new(), Some(Instant::now()));
        while self.holds(batch, &note, &mut reported).await {
            match self.tree.merge(settings, &tip).await {
                Ok(true) => {
                    self.passed = Some(tip.clone());
                    return self.finish(batch, &tip, log, settings).await;
                }
                Ok(false) => break,
                Err(failure) => {
                    reported.take_if(|_| note.is_empty());
                    note = format!("cannot move `{}`: {}", settings.target, failure.text);
                    self.log.print("waiting", &note);
                    tokio::time::sleep(CHECK).await;
                }
            }
        }
        Ok(())
    }

    async fn finish(
        &self,
        batch: &[Branch],
        tip: &str,
        log: Option<String>,
        settings: &Settings,
    ) -> Result<(), Failure> {
        for branch in batch {
            let is_obsolete = async |body: &Value| {
                let commit = body["commit"].as_str().unwrap_or_default();
                body["outcome"] == "broken"
                    || branch.continues.is_some_and(|task| body["continues"] == task)
                    || branch.replaces.contains(&body["commit"])
                    || !is_reused(&branch.name)
                        && body["branch"] == branch.name
                        && body["owner"] == branch.owner
                    || is_hash(commit) && self.tree.repository.contains(&branch.commit, commit).await
            };
            if tip != settings.base {
                for queue in [&format!("{OWN_QUEUE}{}", branch.owner), &settings.queue] {
                    returns::withdraw(&self.session, queue, branch.task, &is_obsolete).await;
                }
            }
            let (name, target) = (&branch.name, &settings.target);
            let mut summary = match tip == settings.base {
                true => format!(
                    "nothing was merged: `{name}` has no commit that is new to `{target}`; to bring back a reverted change, revert the revert"
                ),
                false => format!("`{name}` has landed on `{target}`"),
            };
            if !branch.left_out.is_empty() {
                let commits = show::some(&branch.left_out, 5, ", ");
                summary += &format!(
                    ", without {commits}, which `{target}` no longer has; to bring a commit back, cherry-pick it"
                );
            }
            let tests = (tip != settings.base).then_some(&settings.test);
            let result =
                json!({"outcome": "landed", "summary": summary, "commit": tip, "log": log, "tests": tests});
            self.session.queue().finish(branch.task, branch.fence, &result).await?;
            self.log.print("landed", &summary);
        }
        Ok(())
    }

    /// Finds out whether a branch or the target is the reason for failed tests.
    async fn blame(&mut self, branch: &Branch, problem: Problem, settings: &Settings) -> Result<(), Failure> {
        let (Settings { target, base, queue, .. }, batch) = (settings, std::slice::from_ref(branch));
        // An earlier pass is trusted only once, so that a full disk does not send all branches back.
        if self.broken.is_none() && self.passed.take().as_ref() != Some(base) {
            let Some(tested) = self.test(batch, base, &format!("`{target}` alone"), settings).await? else {
                return Ok(());
            };
            if let Some(problem) = Problem::of(&tested) {
                self.broken = Some((settings.clone(), Instant::now(), problem.output.clone()));
                returns::broken_target(&self.session, problem, settings).await;
            }
        }
        let Some((.., output)) = &self.broken else { return self.send_back(branch, problem, settings).await };
        self.held.iter_mut().filter(|held| held.task == branch.task).for_each(|held| held.waits = true);
        let note = format!(
            "`{target}` itself fails the tests in {}, and a task in `{queue}` asks for a repair; if that worktree only lacks ignored files, such as .env or node_modules, provide them with: git config {PREPARE} COMMAND\n{}",
            self.tree.dir().display(),
            output.trim_end()
        );
        self.log.print("waiting", &note);
        self.holds(batch, &note, &mut None).await;
        Ok(())
    }

    async fn send_back(&self, branch: &Branch, problem: Problem, settings: &Settings) -> Result<(), Failure> {
        let own = self.tree.own(&settings.target, &settings.base, &branch.commit).await?;
        let joined = self.tree.joined(&settings.base, &own).await?;
        let fork = own.fork.as_deref().filter(|fork| *fork != branch.commit);
        let update = Update { merge: joined.as_ref().unwrap_or(&settings.target), fork };
        match returns::to_owner(&self.session, branch, problem, update, settings).await {
            Ok(summary) => self.log.print("returned", &summary),
            // For example a limit on how many tasks one task may lead to.
            Err(Error::Refused(refusal)) => self.postpone(branch, &refusal.detail).await?,
            Err(fault) => return Err(fault.into()),
        }
        Ok(())
    }

    /// Tries a branch again later, so that it does not hold up the others.
    async fn postpone(&self, Branch { task, fence, name, .. }: &Branch, why: &str) -> Result<(), Failure> {
        self.log.print("postponed", &format!("`{name}` for {}: {why}", show::time::span(RETRY_MS)));
        let fail =
            json!({"task": task, "fence": fence, "reason": show::within(why, 1_000), "retry_ms": RETRY_MS});
        Ok(self.session.call("queue", "fail", &fail).await.map(drop)?)
    }
}

/// Any agent can push a task, so only a full hash is passed to git.
fn is_hash(commit: &str) -> bool {
    matches!(commit.len(), 40 | 64) && commit.bytes().all(|byte| byte.is_ascii_hexdigit())
}
