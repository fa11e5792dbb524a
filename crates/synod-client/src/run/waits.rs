//! Children, waits and races; and recorded times, random numbers and versions.

use super::{Failure, Run, StepOptions};
use crate::verbs::queue::{self, StepsStep, SuspendWait};
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::future::{poll_fn, ready};
use std::hash::{BuildHasher, RandomState};
use std::task::Poll;
use std::time::{Duration, SystemTime};

fn limited(timeout: Option<Duration>) -> SuspendWait {
    SuspendWait { for_ms: timeout.map(|span| span.as_millis() as u64), ..Default::default() }
}

impl Run {
    /// Pushes a child, once, and returns its number. It is cancelled if it is unfinished when this task ends.
    pub fn spawn(&self, queue: &str, body: &Value) -> impl Future<Output = Result<u64, Failure>> + use<> {
        self.spawn_with(
            queue,
            queue::Push { queue: queue.into(), body: Some(body.clone()), ..Default::default() },
        )
    }

    /// The same with a name for the step, and all fields of a push.
    pub fn spawn_with(
        &self,
        name: &str,
        push: queue::Push,
    ) -> impl Future<Output = Result<u64, Failure>> + use<> {
        let (run, mut call) = (self.clone(), self.call("child", name, None));
        let input = Some(
            synod_values::steps::checksum(&serde_json::json!([push.queue, push.body]).to_string()).into(),
        );
        call.input = input;
        let push = queue::Push {
            step: Some(name.into()),
            occurrence: Some(call.key.occurrence),
            inside: call.key.inside.clone(),
            seen: Some(call.seen),
            parent: Some(run.task.task),
            fence: Some(run.task.fence),
            input,
            checked: true,
            shielded: call.is_shielded,
            ..push
        };
        let (own, place, record) = (run.clone(), call.place, call.key.record());
        let send = async move {
            let pushed = own.space.send(&push).await.map_err(Failure::of_node)?;
            let record = StepsStep { child: Some(pushed.task), number: pushed.order, ..record };
            own.with(|state| state.replay.recorded(place, record));
            Ok(())
        };
        async move {
            let differs = |it: &StepsStep| it.exempt.is_none() && it.input.or(input) != input;
            if run.with(|state| state.replay.records.get(&call.key).is_some_and(differs)) {
                run.depart(
                    &format!("the child `{:.60}` was recorded with another input", call.key.name),
                    &call.key,
                );
                return std::future::pending().await;
            }
            let record = run.outcome(&call, run.write(send)).await?;
            let child = record.child.unwrap_or(0);
            run.with(|state| state.replay.scope(&call.key.inside).children.push(child));
            Ok(child)
        }
    }

    fn wait(
        &self,
        kind: &str,
        name: &str,
        wait: SuspendWait,
    ) -> impl Future<Output = Result<StepsStep, Failure>> + use<> {
        let (run, call) = (self.clone(), self.call(kind, name, Some(wait)));
        async move { run.outcome(&call, ready(Ok(()))).await }
    }

    /// The body of a signal or an answer; `None` after the timeout.
    fn body<T: DeserializeOwned>(
        &self,
        kind: &str,
        name: &str,
        wait: SuspendWait,
    ) -> impl Future<Output = Result<Option<T>, Failure>> + use<T> {
        let (run, ended) = (self.clone(), self.wait(kind, name, wait));
        async move {
            let step = ended.await?;
            run.check_kept(&step).await;
            (step.state == "done").then(|| Run::result(&step)).transpose()
        }
    }

    /// Sleeps without a worker. The deadline is that of the first attempt.
    pub fn sleep(&self, name: &str, span: Duration) -> impl Future<Output = Result<(), Failure>> + use<> {
        let ended = self.wait("sleep", name, SuspendWait { sleep: Some(name.into()), ..limited(Some(span)) });
        async move { ended.await.map(drop) }
    }

    /// Waits for a signal without a worker, and returns its body; `None` after the timeout.
    pub fn receive<T: DeserializeOwned>(
        &self,
        name: &str,
        timeout: Option<Duration>,
    ) -> impl Future<Output = Result<Option<T>, Failure>> + use<T> {
        self.body("signal", name, SuspendWait { signal: Some(name.into()), ..limited(timeout) })
    }

    /// Waits for children without a worker, and returns their results. The first child that fails is a fatal failure.
    pub async fn gather<T: DeserializeOwned>(&self, children: &[u64]) -> Result<Vec<T>, Failure> {
        if children.is_empty() {
            return Ok(Vec::new());
        }
        let end = self.end_of(children, false).await?;
        if end.state != "done" {
            let reason = end.reason.as_ref().map(|reason| format!(": {reason}")).unwrap_or_default();
            let failure = Failure::fatal(format!("task {} is {}{reason}", end.child.unwrap_or(0), end.state));
            return Err(failure.recorded(&end));
        }
        let ends: Vec<_> =
            self.with(|state| children.iter().filter_map(|it| state.replay.end_of(*it).cloned()).collect());
        for end in &ends {
            self.check_kept(end).await;
        }
        ends.iter().map(Run::result).collect()
    }

    /// Waits for the record of the child that fails first, or else of the last one.
    pub(super) async fn end_of(&self, children: &[u64], is_shielded: bool) -> Result<StepsStep, Failure> {
        let wait = SuspendWait { children: children.to_vec(), ..Default::default() };
        let mut call = self.call("gather", "(gather)", Some(wait));
        call.is_shielded |= is_shielded;
        self.outcome(&call, ready(Ok(()))).await
    }

    /// Asks a person, and returns the answer. Each call needs an answer of its own.
    pub fn ask(
        &self,
        question: &str,
        options: &[&str],
    ) -> impl Future<Output = Result<Value, Failure>> + use<> {
        let answer = self.ask_of(question, options, limited(None));
        async move { answer.await.map(Option::unwrap_or_default) }
    }

    /// The same for the principal that has called the task over A2A. If the task is no call, a person is asked.
    pub fn ask_caller(
        &self,
        question: &str,
        options: &[&str],
    ) -> impl Future<Output = Result<Value, Failure>> + use<> {
        self.ask_caller_with(question, options, None)
    }

    /// The same with details of any length.
    pub fn ask_caller_with(
        &self,
        question: &str,
        options: &[&str],
        details: Option<Value>,
    ) -> impl Future<Output = Result<Value, Failure>> + use<> {
        let answer = self.ask_of(
            question,
            options,
            SuspendWait { to: Some("caller".into()), details, ..limited(None) },
        );
        async move { answer.await.map(Option::unwrap_or_default) }
    }

    /// Asks a person; `None` if there is no answer in time.
    pub fn ask_within(
        &self,
        question: &str,
        options: &[&str],
        timeout: Duration,
    ) -> impl Future<Output = Result<Option<Value>, Failure>> + use<> {
        self.ask_of(question, options, limited(Some(timeout)))
    }

    /// Asks a person with details of any length. An answer that does not fit the JSON Schema is refused.
    pub fn ask_with(
        &self,
        question: &str,
        details: Value,
        schema: Value,
    ) -> impl Future<Output = Result<Value, Failure>> + use<> {
        let answer = self.ask_of(
            question,
            &[],
            SuspendWait { details: Some(details), schema: Some(schema), ..limited(None) },
        );
        async move { answer.await.map(Option::unwrap_or_default) }
    }

    fn ask_of(
        &self,
        question: &str,
        options: &[&str],
        wait: SuspendWait,
    ) -> impl Future<Output = Result<Option<Value>, Failure>> + use<> {
        let options = options.iter().map(|option| (*option).to_owned()).collect();
        self.body("answer", question, SuspendWait { question: Some(question.into()), options, ..wait })
    }

    /// Returns the position and the output of the branch that ends first, and drops the others.
    ///
    /// Every run has the same winner if the branches await only calls of the run.
    pub async fn first<F: Future>(&self, branches: impl IntoIterator<Item = F>) -> (usize, F::Output) {
        let mut branches: Vec<_> = branches.into_iter().map(Box::pin).collect();
        poll_fn(move |context| {
            let mut polled = branches
                .iter_mut()
                .enumerate()
                .map(|(n, branch)| branch.as_mut().poll(context).map(|it| (n, it)));
            polled.find(Poll::is_ready).unwrap_or(Poll::Pending)
        })
        .await
    }

    /// Returns the time, and records it.
    pub async fn now(&self) -> Result<SystemTime, Failure> {
        self.step("(now)", |_| ready(Ok(SystemTime::now()))).await
    }

    /// Returns a random number, and records it.
    pub async fn random(&self) -> Result<u32, Failure> {
        self.step("(random)", |_| ready(Ok(RandomState::new().hash_one(()) as u32))).await
    }

    /// Returns the `newest` with which this task first came here; 0 if it passed before this call was added.
    pub async fn version(&self, name: &str, newest: u64) -> Result<u64, Failure> {
        let call = self.call("step", &format!("(version) {name}"), None);
        let key = &call.key;
        let has_passed =
            self.with(|it| !it.replay.records.contains_key(key) && it.replay.has_passed(&key.inside));
        let first = if has_passed { 0 } else { newest };
        let version = self.with(|it| *it.replay.versions.entry(key.name.clone()).or_insert(first));
        if version > newest {
            let reason = format!(
                "the task has version {version} of `{name}`, and this code only {newest}{}",
                super::OTHER_CODE
            );
            return self.end_with(Failure::new(reason)).await;
        }
        if has_passed {
            return Ok(0);
        }
        self.clone().carry_out(call, StepOptions::default(), move |_| ready(Ok(version))).await
    }
}
