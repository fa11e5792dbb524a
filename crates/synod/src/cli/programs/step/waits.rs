//! Waits and children. A task is given back once its whole program is at rest, with the waits of all its branches.

use super::scope::Kind;
use super::{Branch, Branches, GIVEN_BACK, LATE, SUSPENDED, Scope, Step, count};
use crate::cli::common::exit::{Exit, Failure};
use rustix::process::{Pid, Signal, kill_process};
use std::time::Duration;
use synod_client::verbs::Field;
use synod_client::verbs::queue::{self, StepsStep, SuspendWait};

/// How long one request waits for news, next to running steps.
const POLL_MS: u64 = 20_000;
/// How long a branch may work outside of steps before the task is given back. It may be a server, which never ends.
const SLOW: Duration = Duration::from_secs(30);
/// At how many looks in a row, a second apart, running steps may keep the slot that their input needs.
const STARVED: u32 = 5;
/// How long to leave to another branch.
const YIELD: Duration = Duration::from_millis(20);

/// The file in which a process shows its wait to the others.
fn file(id: u32) -> String {
    format!("wait-{id}")
}

struct Shown;

impl Drop for Shown {
    fn drop(&mut self) {
        Scope::of(None).remove(&file(std::process::id()));
    }
}

/// The processes that wait, this one first.
fn waiting(own: &SuspendWait) -> (Vec<u32>, Vec<SuspendWait>) {
    let read =
        |id| Some((id, Field::read(serde_json::from_str(&Scope::of(None).read(&file(id))?).ok()?).ok()?));
    let others = Branches::own().list(true).into_iter().map(|it| it.0).filter(|id| *id != std::process::id());
    std::iter::once((std::process::id(), own.clone())).chain(others.filter_map(read)).unzip()
}

/// The processes of the program, without these and the shells above them.
fn besides(ids: &[u32]) -> Vec<u32> {
    let Some(program) = synod_host::group(std::process::id()) else { return Vec::new() };
    let above: Vec<u32> = ids.iter().flat_map(|id| synod_host::ancestors(*id)).collect();
    synod_host::descendants(program)
        .into_iter()
        .filter(|id| !ids.contains(id) && !above.contains(id))
        .collect()
}

/// Whether another process of the program does more than wait for a pipe or a child.
pub(super) fn has_active_branch() -> bool {
    !besides(&[std::process::id()]).into_iter().all(synod_host::is_passive)
}

/// Whether it has no other branch, also after a moment in which its shell could start one.
async fn is_alone() -> bool {
    let look = || besides(&[std::process::id()]).is_empty() && !Branches::own().are_busy();
    look() && {
        tokio::time::sleep(YIELD).await;
        look()
    }
}

/// Returns all waits once nothing else happens, and a process that has worked for too long.
async fn rest(own: &SuspendWait) -> (Vec<SuspendWait>, Option<u32>) {
    // Without a worker, the other processes may belong to any program.
    let (mut waits, mut slow, has_worker) = (Vec::new(), None, Scope::of(None).is_kept());
    let patience = || {
        let ids;
        (ids, waits) = waiting(own);
        let others = besides(&ids);
        let steps = Branches::own().list(true);
        let is_passive = |id| synod_host::is_passive(id) || steps.iter().any(|step| step.0 == id);
        slow = others.iter().copied().find(|id| has_worker && !is_passive(*id));
        match slow {
            Some(_) => SLOW,
            None if others.is_empty() => Duration::ZERO,
            None => LATE,
        }
    };
    Branches::own().settle(patience).await;
    (waits, slow)
}

/// The running steps, if the whole program only waits for its own pipes. Then only the end of a wait can feed them.
fn blocked_steps(own: &SuspendWait) -> Vec<(u32, String)> {
    let (others, mut steps) = (besides(&waiting(own).0), Branches::own().list(true));
    let is_still = others.iter().all(|id| synod_host::is_passive(*id) || steps.iter().any(|it| it.0 == *id));
    steps.retain(|(id, path)| is_still && others.contains(id) && !path.ends_with('/'));
    steps
}

/// Ends such a step before it can take the end of its input for that of the data.
fn kill((id, _): (u32, String)) {
    let all = std::iter::once(id).chain(synod_host::descendants(id));
    let all: Vec<_> = all.filter_map(|id| Pid::from_raw(id as i32)).collect();
    for signal in [Signal::STOP, Signal::KILL] {
        all.iter().for_each(|id| _ = kill_process(*id, signal));
    }
    Branches::own().forget(id);
}

/// Names only the program, because its arguments may be secret.
fn interruption(id: u32) -> String {
    format!(
        "`{:.60}` has run for {} s outside of a step, and its branch goes on only after a wait has ended; put slow work into a step",
        synod_host::command_line(id).split(' ').next().unwrap_or_default(),
        SLOW.as_secs()
    )
}

impl Step<'_> {
    /// Resolves with the steps that wait for the output of a gather, if no worker takes its next child.
    async fn starved(&self, wait: &SuspendWait) -> Result<Vec<(u32, String)>, Failure> {
        if wait.children.is_empty() {
            return std::future::pending().await;
        }
        let (mut steps, mut looks) = (Vec::new(), 0);
        loop {
            tokio::time::sleep(LATE).await;
            let before = std::mem::replace(&mut steps, blocked_steps(wait));
            looks = if steps.is_empty() || steps != before { 0 } else { looks + 1 };
            if looks < STARVED {
                continue;
            }
            looks = 0;
            if let Some(task) =
                self.children().await?.iter().find(|it| it.state == "open").and_then(|it| it.child)
                && let Ok(child) = self.space.send(&queue::Show { task }).await
                && matches!(&*child.state, "ready" | "waiting")
            {
                return Ok(steps);
            }
        }
    }

    /// Suspends the task, unless the wait has ended.
    pub(super) async fn has_ended(&self, wait: SuspendWait) -> Result<bool, Failure> {
        let (task, fence, _waiting, _shown) = (self.task, self.fence, Branch::waiting(), Shown);
        Scope::of(None).append(&file(std::process::id()), &wait.write().unwrap_or_default().to_string())?;
        let may_be_own = wait.hold.is_some() && wait.for_ms.is_none();
        let mut at_rest = (!may_be_own && is_alone().await).then(|| vec![wait.clone()]);
        let (mut resting, mut blocked) = (std::pin::pin!(rest(&wait)), Vec::new());
        loop {
            let (stay, waits) = (at_rest.is_none(), at_rest.take().unwrap_or_else(|| waiting(&wait).1));
            if may_be_own && !stay {
                self.check_own_hold(waits.len() == 1).await?;
            }
            let blocked_now = std::mem::take(&mut blocked);
            let reply = match self
                .space
                .send(&queue::Suspend { task, fence, waits, stay, ..Default::default() })
                .await
            {
                // Another branch was first.
                Err(error) if error.is("stale") => return Ok(false),
                reply => reply?,
            };
            if reply.state != "leased" {
                Scope::of(None).append(GIVEN_BACK, "")?;
                blocked_now.into_iter().for_each(kill);
                return Ok(false);
            } else if reply.over.contains(&0) {
                return Ok(true);
            } else if !reply.over.is_empty() {
                tokio::time::sleep(YIELD).await;
                continue;
            } else if may_be_own {
                self.check_own_hold(false).await?;
            }
            let wait_ms = Some(reply.left_ms.unwrap_or(POLL_MS).min(POLL_MS));
            let watch = queue::Steps { task, news: reply.news, wait_ms, ..Default::default() };
            tokio::select! {
                (waits, slow) = &mut resting => {
                    if let Some(id) = slow {
                        // The next request has the same error.
                        let _ = self.warn(interruption(id)).await;
                    }
                    at_rest = Some(waits);
                    resting.set(rest(&wait));
                }
                steps = self.starved(&wait) => {
                    blocked = steps?;
                    if let Some((_, path)) = blocked.iter().find(|(_, path)| !path.ends_with('?')) {
                        let text = format!("`{path:.100}` begins again, because it has kept the slot of a child whose result it reads; put `--gather` into a variable");
                        self.warn(text).await?;
                    }
                    at_rest = Some(waiting(&wait).1);
                }
                changed = self.space.send(&watch) => drop(changed?),
            }
        }
    }

    /// The file that lists the children which this run has spawned with the name of this step.
    pub(super) fn children_file(&self) -> String {
        format!("children-{:.32}", blake3::hash(self.name.as_bytes()).to_hex())
    }

    /// The records of its children, without those whose `--spawn` a replay has yet to reach.
    async fn children(&self) -> Result<Vec<StepsStep>, Failure> {
        let numbers =
            |text: String| text.lines().flat_map(str::parse).collect::<std::collections::HashSet<u64>>();
        let (spawned, mut steps) =
            (self.scope.read(&self.children_file()).map(numbers), self.recorded().await?);
        let is_reached =
            |child: Option<u64>| spawned.as_ref().zip(child).is_none_or(|(all, child)| all.contains(&child));
        steps.retain(|step| !step.reopened && (step.input.is_none() || is_reached(step.child)));
        Ok(steps)
    }

    pub(super) async fn wait(&self, wait: SuspendWait) -> Result<Exit, Failure> {
        if !self.has_ended(wait).await? {
            return Ok(Exit::Status(SUSPENDED));
        }
        let Some(step) = self.recorded().await?.into_iter().next() else { return Ok(Exit::Done) };
        self.print(&step).await
    }

    pub(super) async fn gather(&self) -> Result<Exit, Failure> {
        let (task, fence, inside) = (self.task, self.fence, self.inside.clone());
        // Without this record, a replay would take the children that were spawned later.
        let name = format!("(no {})", self.children_file());
        let occurrence = count(&std::env::var("SYNOD_STEP_TRY").unwrap_or_default(), &name)?;
        let none = Step { kind: "step", name: &name, occurrence, ..self.clone() };
        if self.scope.read(&self.children_file()).is_none() && !none.recorded().await?.is_empty() {
            return Ok(Exit::Done);
        }
        let children: Vec<u64> = self.children().await?.iter().filter_map(|step| step.child).collect();
        if children.is_empty() {
            let all = self.list(queue::Steps { brief: true, ..Default::default() }).await?;
            let is_outer =
                |step: &StepsStep| step.child.is_some() && step.name == self.name && step.inside.is_none();
            if inside.is_some() && all.iter().any(is_outer) {
                let text =
                    "inside of a step, `--gather` sees only the children of that step; gather before it";
                self.abort(format!("`{:.60}` was not gathered: {text}", self.name)).await?;
            }
            if self.scope.is_kept() {
                let (occurrence, seen) = (Some(occurrence), Some(0));
                self.space
                    .send(&queue::Step { task, fence, name, occurrence, inside, seen, ..Default::default() })
                    .await?;
            }
            if let Some(other) =
                all.iter().find(|step| step.child.is_some() && step.state == "open" && step.name != self.name)
            {
                let (name, other) = (self.name, &other.name);
                self.warn(format!(
                    "no child is named `{name:.60}`, so `--gather` has not waited for `{other:.60}`"
                ))
                .await?;
            }
        } else if !self.has_ended(SuspendWait { children, ..Default::default() }).await? {
            return Ok(Exit::Status(SUSPENDED));
        }
        let mut steps = self.children().await?;
        steps.sort_by_key(|step| step.occurrence);
        let failed = steps
            .iter()
            .filter(|step| step.ended.is_some() && step.state != "done")
            .min_by_key(|step| step.ended);
        if let Some(StepsStep { child: Some(child), state, order, .. }) = failed {
            self.note_failure(Kind::Step, *order, 1, true)?;
            self.mark_output()?;
            return Err(Failure::refused(format!("the child {child} is {state}; see: synod why {child}")));
        }
        for step in &steps {
            self.print(step).await?;
        }
        Ok(Exit::Done)
    }
}
