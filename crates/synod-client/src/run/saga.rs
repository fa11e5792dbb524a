//! [`Run::saga`]: a function that undoes its steps when a failure or a cancel leaves it.

use super::{Ending, Failure, INSIDE, Run, RunningStep, StepOptions};
use crate::step_keys::STEP;
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// The grace period that a saga asks for if its run has none.
const GRACE: Duration = Duration::from_secs(900);

type Undoing<'a> = Pin<Box<dyn Future<Output = Result<(), Failure>> + Send + 'a>>;
type Undo<'a> = Box<dyn FnOnce(Run) -> Undoing<'a> + Send + 'a>;

/// What the function of [`Run::saga`] gets.
#[derive(Clone)]
pub struct Saga<'a> {
    run: Run,
    /// The path of the step around it.
    inside: Option<String>,
    undos: Arc<Mutex<Vec<Undo<'a>>>>,
}

impl std::fmt::Debug for Saga<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Saga({} undos)", self.undos().len())
    }
}

impl<'a> Saga<'a> {
    fn undos(&self) -> MutexGuard<'_, Vec<Undo<'a>>> {
        self.undos.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Registers a step that runs if a failure or a cancel leaves the saga. The last one runs first.
    ///
    /// Register it before its step if that may lose its answer, or after it to use its result.
    pub fn undo<Fut>(&self, name: &str, function: impl FnMut(RunningStep) -> Fut + Send + 'a)
    where
        Fut: Future<Output = Result<(), Failure>> + Send + 'a,
    {
        self.undo_with(name, StepOptions::default(), function);
    }

    /// The same with retries or a timeout.
    pub fn undo_with<Fut>(
        &self,
        name: &str,
        options: StepOptions,
        function: impl FnMut(RunningStep) -> Fut + Send + 'a,
    ) where
        Fut: Future<Output = Result<(), Failure>> + Send + 'a,
    {
        if INSIDE.try_with(String::clone).ok() != self.inside {
            let text = format!(
                "the undo `{name:.60}` is inside of a step, so a replay would lose it (rule 5); register it before or after that step"
            );
            self.run.change(|state| _ = state.ending.get_or_insert(Ending::Failure(Failure::fatal(text))));
        }
        let name = name.to_owned();
        self.undos().push(Box::new(move |run| {
            let mut call = run.call("step", &name, None);
            while run.with(|state| state.replay.is_outdated(&call)) {
                call = run.call("step", &name, None);
            }
            Box::pin(run.carry_out(call, options.shielded(), function))
        }));
    }
}

impl Run {
    /// Calls a function in which [`Saga::undo`] registers steps that compensate.
    ///
    /// When a failure or a cancel leaves it, its children end first. Then the undos run in reverse, and the failure goes on.
    /// A dropped step may still have its effect, so let parallel steps end before you return a failure.
    /// A saga that is dropped, as the loser of a race is, undoes nothing.
    /// A run without a [grace period](super::RunOptions::cancel_grace) gets one of 15 minutes.
    pub async fn saga<'a, T, Fut: Future<Output = Result<T, Failure>>>(
        &self,
        function: impl FnOnce(Saga<'a>) -> Fut,
    ) -> Result<T, Failure> {
        let inside = INSIDE.try_with(String::clone).ok();
        let saga = Saga { run: self.clone(), inside: inside.clone(), undos: Arc::default() };
        if STEP.try_with(|step| step.has_timeout) == Ok(true) {
            return self
                .abort("a timeout would cut off the undos of this saga; limit its steps".into())
                .await;
        }
        if self.options.cancel_grace.is_none() {
            // Only as a step has the request a place among the calls of branches.
            self.step("(saga)", |_| async { self.ask_for_grace(GRACE).await.map_err(Failure::of_node) })
                .await?;
        }
        let earlier = self.with(|state| state.replay.scope(&inside).children.len());
        let failure = match function(saga.clone()).await {
            // This call gets a cancel that comes during the last step.
            Ok(result) => match self.sleep("end", Duration::ZERO).await {
                Ok(()) => return Ok(result),
                Err(cancel) => cancel,
            },
            Err(failure) => failure,
        };
        for child in self.with(|state| state.replay.scope(&inside).children[earlier..].to_vec()) {
            self.end_of(&[child], true).await?;
        }
        loop {
            let Some(undo) = saga.undos().pop() else { return Err(failure) };
            undo(self.clone()).await?;
        }
    }
}
