//! [`Run::each`]: a step with one inner step for each item.
//!
//! All of them are counted before the first begins, so none follows the failure of another, and only failed ones run again.

use super::{Failure, INSIDE, Run, RunningStep, StepOptions};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::future::poll_fn;
use std::task::Poll;

/// The outcome of an item as the record of its batch has it. A failure is its reason, and whether it is fatal.
type Settled<T> = Result<T, (String, bool)>;

/// Options of [`Run::each_with`].
#[derive(Clone, Debug, Default)]
pub struct EachOptions {
    concurrency: usize,
    names: Vec<String>,
    step: StepOptions,
}

impl EachOptions {
    /// Lets so many items be at work at the same time. Default: 1.
    pub fn concurrency(self, concurrency: usize) -> Self {
        EachOptions { concurrency, ..self }
    }

    /// Gives the items their names, in their order. Default: their positions, from 0.
    pub fn names(self, names: impl IntoIterator<Item = impl ToString>) -> Self {
        EachOptions { names: names.into_iter().map(|name| name.to_string()).collect(), ..self }
    }

    /// Gives the step of each item these options.
    pub fn step(self, step: StepOptions) -> Self {
        EachOptions { step, ..self }
    }
}

/// Polls futures in their order, so many at a time, and returns their outputs.
async fn at_most<F: Future>(slots: usize, futures: Vec<F>) -> Vec<F::Output> {
    let mut outputs: Vec<_> = futures.iter().map(|_| None).collect();
    let (mut left, mut running) = (futures.into_iter().map(Box::pin).enumerate().peekable(), Vec::new());
    poll_fn(|context| {
        loop {
            running.extend(left.by_ref().take(slots - running.len()));
            running.retain_mut(|(at, future)| {
                future.as_mut().poll(context).map(|output| outputs[*at] = Some(output)).is_pending()
            });
            if running.len() == slots || left.peek().is_none() {
                return if running.is_empty() { Poll::Ready(()) } else { Poll::Pending };
            }
        }
    })
    .await;
    outputs.into_iter().flatten().collect()
}

impl Run {
    /// Makes a step for each item, and returns their results when all have ended.
    ///
    /// If some have failed, so does this call, and the next attempt repeats only those. Each run must give it the same items.
    pub async fn each<I: Clone, T: Serialize + DeserializeOwned, Fut: Future<Output = Result<T, Failure>>>(
        &self,
        name: &str,
        items: impl IntoIterator<Item = I>,
        function: impl Fn(I, RunningStep) -> Fut,
    ) -> Result<Vec<T>, Failure> {
        self.each_with(name, EachOptions::default(), items, function).await
    }

    /// The same with options.
    pub async fn each_with<I, T, Fut>(
        &self,
        name: &str,
        options: EachOptions,
        items: impl IntoIterator<Item = I>,
        function: impl Fn(I, RunningStep) -> Fut,
    ) -> Result<Vec<T>, Failure>
    where
        I: Clone,
        T: Serialize + DeserializeOwned,
        Fut: Future<Output = Result<T, Failure>>,
    {
        let items: Vec<I> = items.into_iter().collect();
        let all = |_| async {
            let outcomes = self.items(&options, &items, &function).await?;
            self.joined(&outcomes).map_or_else(|| outcomes.into_iter().collect(), Err)
        };
        self.step_with(name, options.step.only_shield(), all).await
    }

    /// The same, but it returns the failures in place of their results. They are then final.
    pub async fn each_settled<I, T, Fut>(
        &self,
        name: &str,
        options: EachOptions,
        items: impl IntoIterator<Item = I>,
        function: impl Fn(I, RunningStep) -> Fut,
    ) -> Result<Vec<Result<T, Failure>>, Failure>
    where
        I: Clone,
        T: Serialize + DeserializeOwned,
        Fut: Future<Output = Result<T, Failure>>,
    {
        let items: Vec<I> = items.into_iter().collect();
        let all = |_| async {
            let outcomes = self.items(&options, &items, &function).await?;
            Ok(outcomes.into_iter().map(|it| it.map_err(|no| (no.reason, no.is_fatal))).collect())
        };
        let settled: Vec<Settled<T>> = self.step_with(name, options.step.only_shield(), all).await?;
        Ok(settled
            .into_iter()
            .map(|it| it.map_err(|(reason, is_fatal)| Failure::of(reason, is_fatal)))
            .collect())
    }

    /// The outcomes of all items, unless the task is cancelled.
    async fn items<I: Clone, T: Serialize + DeserializeOwned, Fut: Future<Output = Result<T, Failure>>>(
        &self,
        options: &EachOptions,
        items: &[I],
        function: &impl Fn(I, RunningStep) -> Fut,
    ) -> Result<Vec<Result<T, Failure>>, Failure> {
        let mut steps = Vec::new();
        for (at, item) in items.iter().enumerate() {
            let name = options.names.get(at).cloned().unwrap_or_else(|| at.to_string());
            steps.push(self.step_with(&name, options.step, move |step| function(item.clone(), step)));
        }
        let outcomes = at_most(options.concurrency.max(1), steps).await;
        let cancel = outcomes.iter().filter_map(|it| it.as_ref().err()).find(|it| it.is_cancel()).cloned();
        // The next attempt must go on with a compensation that has failed.
        let undoes = self.with(|it| it.replay.scope(&INSIDE.try_with(String::clone).ok()).has_failed_undo);
        undoes.then(|| self.joined(&outcomes)).flatten().or(cancel).map_or(Ok(outcomes), Err)
    }

    /// One failure for those of the items, except for cancels.
    fn joined<T>(&self, outcomes: &[Result<T, Failure>]) -> Option<Failure> {
        let failures: Vec<_> =
            outcomes.iter().filter_map(|it| it.as_ref().err()).filter(|it| !it.is_cancel()).collect();
        let (count, all) = (failures.len(), outcomes.len());
        let reason =
            format!("{count} of {all} items have failed, the first with: {}", failures.first()?.reason);
        let causes = self.with(|state| state.failures_inside(&INSIDE.try_with(String::clone).ok()));
        Some(Failure { reason, is_fatal: failures.iter().any(|it| it.is_fatal), causes })
    }
}
