//! Holds and releases exclusive keys.
//!
//! A release on the way out of a failure, as by a `trap`, waits for the next call: another try goes on under the key.
//! For a replay that reaches a hold whose release is recorded, the rules are those of the SDK for Rust.

use super::scope::{Kind, Scope, timeout_name};
use super::{Branches, SUSPENDED, Step, worker_stops};
use crate::cli::common::exit::{Exit, Failure};
use std::time::{Duration, Instant};
use synod_client::steps;
use synod_client::verbs::queue::{self, StepsStep, SuspendWait};

/// The record after a hold usually decides.
const PAGE: u64 = 10;
/// With a fence, names the file that exists between the replay of a hold and that of its release.
const LAPSE: &str = "lapse-";
/// The same for a release that waits for the next call. It has the `inside` of that release.
const DUE: &str = "due-";
/// The same for the id of the shell that holds the key, followed by the processes that it had then.
const SHELL: &str = "shell-";
/// How long a release waits for the steps that were started under its key, as in the SDKs.
const LINGER: Duration = Duration::from_secs(30);
const LOOK: Duration = Duration::from_millis(50);

impl Step<'_> {
    pub(super) async fn hold(
        &self,
        mut wait: SuspendWait,
        mut recorded: Option<StepsStep>,
    ) -> Result<Exit, Failure> {
        let mut own = self.clone();
        while let Some(hold) = recorded.filter(|it| it.state != "open") {
            let Some(renewal) = self.renewal(&hold).await? else { return self.print(&hold).await };
            (own.inside, own.occurrence) = (Some(renewal), 1);
            recorded = own.recorded().await?.pop();
            if recorded.is_none() && self.is_followed(&hold).await? {
                if let Some(fence) = hold.hold_fence {
                    self.scope.append(&format!("{LAPSE}{fence}"), &hold.lapse(self.task))?;
                }
                return self.print(&hold).await;
            }
        }
        (wait.inside, wait.occurrence) = (own.inside.clone(), Some(own.occurrence));
        own.wait(wait).await
    }

    /// Where a hold would ask again, if it was released or its timeout has ended a run.
    async fn renewal(&self, hold: &StepsStep) -> Result<Option<String>, Failure> {
        let (scope, timeout) = (self.inside.as_deref(), timeout_name(hold.number.unwrap_or(0)));
        let (renewal, name, inside) = match hold.hold_fence {
            Some(fence) => (steps::renewal(scope, fence), steps::release(fence), self.inside.clone()),
            None => (steps::path(scope, &timeout, 1), timeout, None),
        };
        let end = Step { kind: "step", name: &name, occurrence: 1, inside, ..self.clone() };
        Ok(end.recorded().await?.first().and(Some(renewal)))
    }

    pub(super) fn timed_out(&self, wait: &StepsStep) -> Result<Exit, Failure> {
        self.note_failure(Kind::Hold, wait.number.filter(|_| wait.kind == "hold"), 3, true)?;
        Ok(Exit::Nothing)
    }

    async fn is_followed(&self, hold: &StepsStep) -> Result<bool, Failure> {
        let (task, after, limit) = (self.task, hold.number, Some(PAGE));
        let mut list = queue::Steps { task, after, limit, all: true, brief: true, ..Default::default() };
        while list.after.is_some() {
            let page = self.space.send(&list).await?;
            if page.steps.iter().any(|record| hold.is_followed_by(record)) {
                return Ok(true);
            }
            list.after = page.next;
        }
        Ok(false)
    }

    /// The records with a name, inside of any step.
    async fn named(&self, name: &str) -> Result<Vec<StepsStep>, Failure> {
        self.list(queue::Steps { name: Some(name.into()), brief: true, ..Default::default() }).await
    }

    /// Ends the task if it would wait for a key that it holds itself, unless a branch in another step may release it.
    pub(super) async fn check_own_hold(&self, is_alone: bool) -> Result<(), Failure> {
        self.release_due(&self.scope).await?;
        let newest = self.named(self.name).await?.into_iter().max_by_key(|hold| hold.hold_fence);
        let other = newest.filter(|hold| (&hold.inside, hold.occurrence) != (&self.inside, self.occurrence));
        let is_near =
            |hold: &StepsStep| steps::scope(hold.inside.as_deref()) == steps::scope(self.inside.as_deref());
        match other.filter(|hold| is_alone || is_near(hold)).and_then(|hold| hold.hold_fence) {
            Some(fence) if self.named(&steps::release(fence)).await?.is_empty() => {
                let advice = "hold it once, or put each parallel branch into a step with a name of its own";
                self.abort(format!(
                    "the task would wait for the key `{}`, which it holds itself; {advice}",
                    self.name
                ))
                .await
            }
            _ => Ok(()),
        }
    }

    pub(super) async fn release_key(&self, held: u64) -> Result<Exit, Failure> {
        let is_lost = |hold: &StepsStep| hold.state == "open" && hold.tries.is_some();
        if !self.named(self.name).await?.iter().any(|hold| hold.hold_fence == Some(held) || is_lost(hold)) {
            return Err(Failure::usage(format!(
                "{held} is no fence of the key `{}`; give the number that its `--hold` has printed",
                self.name
            )));
        }
        self.scope.remove(&format!("{LAPSE}{held}"));
        if self.scope.is_failing() || is_interrupted() {
            self.postpone(&format!("{DUE}{held}"), self.inside.as_deref().unwrap_or_default())?;
            return Ok(Exit::Done);
        }
        self.await_jobs(held).await?;
        match self.send_release(held, self.inside.clone()).await {
            // A `trap` also runs when the task was suspended.
            Err(error) if error.is("stale") => Ok(Exit::Status(SUSPENDED)),
            sent => Ok(sent.map(|()| Exit::Done)?),
        }
    }

    pub(super) fn note_shell(&self, held: u64) -> std::io::Result<()> {
        let shell = std::os::unix::process::parent_id();
        let ids = std::iter::once(shell).chain(synod_host::descendants(shell));
        self.scope.append(&format!("{SHELL}{held}"), &ids.map(|id| format!("{id}\n")).collect::<String>())
    }

    /// Lets the steps end that the shell has started in the background since its hold.
    async fn await_jobs(&self, held: u64) -> Result<(), Failure> {
        let noted = self.scope.read(&format!("{SHELL}{held}")).unwrap_or_default();
        let ids: Vec<u32> = noted.lines().flat_map(str::parse).collect();
        let Some((shell, earlier)) = ids.split_first() else { return Ok(()) };
        let line = |id| [vec![id], synod_host::ancestors(id)].concat();
        let (own, began) = (line(std::process::id()), Instant::now());
        let is_job = |(id, path): &(u32, String)| {
            let line = line(*id);
            !path.ends_with('/')
                && !own.contains(id)
                && line.contains(shell)
                && !line.iter().any(|id| earlier.contains(id))
        };
        let runs = || Branches::own().list(true).iter().any(is_job);
        if runs() && self.named(&steps::release(held)).await?.is_empty() {
            while runs() {
                if began.elapsed() > LINGER {
                    let key = self.name;
                    return self.warn(format!("a step was still running when the key `{key}` was released; check whether it had its effect")).await;
                }
                tokio::time::sleep(LOOK).await;
            }
        }
        Ok(())
    }

    fn postpone(&self, file: &str, inside: &str) -> std::io::Result<()> {
        self.scope.remove(file);
        self.scope.append(file, inside)
    }

    async fn send_release(&self, held: u64, inside: Option<String>) -> Result<(), synod_client::Error> {
        let (task, fence, name, release) = (self.task, self.fence, steps::release(held), Some(held));
        self.space
            .send(&queue::Step { task, fence, name, inside, release, ..Default::default() })
            .await
            .map(drop)
    }

    /// Makes the releases of a scope whose program has gone on.
    pub(super) async fn release_due(&self, scope: &Scope) -> Result<(), Failure> {
        for file in scope.names(DUE).into_iter().filter(|_| !is_interrupted()) {
            if let (Ok(held), Some(inside)) = (file[DUE.len()..].parse(), scope.read(&file)) {
                self.send_release(held, Some(inside).filter(|path| !path.is_empty())).await?;
                scope.remove(&file);
            }
        }
        Ok(())
    }

    /// Leaves those of a step that has failed to the program around it.
    pub(super) fn pass_out(&self, inner: &Scope) -> std::io::Result<()> {
        inner
            .names(DUE)
            .iter()
            .try_for_each(|file| self.postpone(file, &inner.read(file).unwrap_or_default()))
    }

    /// Ends the task if this step would begin without its key.
    pub(super) async fn check_keys(&self) -> Result<(), Failure> {
        let lapse = || self.scope.read(self.scope.names(LAPSE).first()?);
        match StepsStep::await_release(self.name, lapse).await {
            Some(reason) => self.abort(reason).await,
            None => Ok(()),
        }
    }
}

/// Whether the end of the worker has killed the program or a step, which the next one repeats.
fn is_interrupted() -> bool {
    worker_stops() && (Branches::own().are_closed() || Branches::own().killed().is_some())
}
