//! Carries out a step, with its tries, and turns its record into a result or a failure.

use super::doubts::{Doubt, IN_DOUBT, Unfinished, is_marked};
use super::machine::{Call, Key, PAUSE, Phase};
use super::{CANCELLED, Failure, INSIDE, Run, State};
use crate::error::{Error, missing};
use crate::space::Space;
use crate::step_keys::{Numbers, STEP, StepKey};
use crate::verbs::queue::{self, EmitChunk, FinishUsage, StepsStep, SuspendWait};
use crate::verbs::{Verb, space};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use std::hash::{BuildHasher, RandomState};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::time::{Duration, Instant};

/// The longest pause between two tries, as a multiple of the first.
const PAUSE_MAX: u32 = 100;

/// Marks the failure of a step inside of which a call has followed the cancel, and has failed.
const UNDOES: &str = "undoes";

/// The default of `body_max_bytes`, and the largest result.
const BODY_MAX: usize = 1 << 20;
const RESULT_MAX: usize = 64 << 20;

/// Retries and a timeout for [`Run::step_with`].
#[derive(Clone, Copy, Debug, Default)]
pub struct StepOptions {
    retries: Option<u64>,
    backoff: Duration,
    timeout: Option<Duration>,
    pub(super) release: Option<u64>,
    is_shielded: bool,
}

impl StepOptions {
    /// Calls the function again up to so many times, unless its failure is fatal. The pause doubles, and takes no worker.
    ///
    /// The program gets only the last failure; if it passes that on, the task is dead.
    pub fn retries(self, retries: u64, backoff: Duration) -> Self {
        StepOptions { retries: Some(retries), backoff, ..self }
    }

    /// Lets the step run to its end although the task is cancelled, as a compensation must.
    pub fn shielded(self) -> Self {
        StepOptions { is_shielded: true, ..self }
    }

    pub(super) fn only_shield(self) -> Self {
        StepOptions { is_shielded: self.is_shielded, ..StepOptions::default() }
    }

    /// Drops a try after this time, which is a failure.
    pub fn timeout(self, timeout: Duration) -> Self {
        StepOptions { timeout: Some(timeout), ..self }
    }
}

/// A step that is running.
#[derive(Clone, Debug)]
pub struct RunningStep {
    pub(super) key: Key,
    pub(super) seen: u64,
    pub(crate) is_shielded: bool,
    /// Whether it has a timeout, or a step around it.
    pub(super) has_timeout: bool,
    used: Arc<Used>,
    settled: Arc<Mutex<[u64; 4]>>,
    known_key: Arc<OnceLock<Arc<StepKey>>>,
    pub(crate) numbers: Arc<Numbers>,
}

/// What a step has used. The task reports what no record takes.
#[derive(Debug)]
struct Used(Run, Mutex<[u64; 4]>);

impl Used {
    fn take(&self) -> [u64; 4] {
        std::mem::take(&mut self.1.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

impl Drop for Used {
    fn drop(&mut self) {
        self.0.with(|state| add(&mut state.unreported, self.take()));
    }
}

fn add(sums: &mut [u64; 4], more: [u64; 4]) {
    sums.iter_mut().zip(more).for_each(|(sum, more)| *sum = sum.saturating_add(more));
}

fn count(sums: &Mutex<[u64; 4]>, FinishUsage { tokens, cost, seconds, calls }: FinishUsage) {
    let more = [tokens, cost, seconds, calls].map(Option::unwrap_or_default);
    add(&mut sums.lock().unwrap_or_else(PoisonError::into_inner), more);
}

pub(super) fn usage(sums: [u64; 4]) -> Option<FinishUsage> {
    let [tokens, cost, seconds, calls] = sums.map(|sum| Some(sum).filter(|sum| *sum > 0));
    (sums != [0; 4]).then_some(FinishUsage { tokens, cost, seconds, calls })
}

impl Run {
    /// Calls a function, and records its result or failure. Later runs of the task get that without a call.
    ///
    /// The function may make calls of the run itself. A failure that ends the attempt is tried again in the next.
    pub fn step<T, F, Fut>(
        &self,
        name: &str,
        function: F,
    ) -> impl Future<Output = Result<T, Failure>> + use<T, F, Fut>
    where
        T: Serialize + DeserializeOwned,
        F: FnOnce(RunningStep) -> Fut,
        Fut: Future<Output = Result<T, Failure>>,
    {
        let mut function = Some(function);
        let once = move |step| function.take().expect("a step without retries has one try")(step);
        self.step_with(name, StepOptions::default(), once)
    }

    /// The same with retries or a timeout.
    pub fn step_with<T, F, Fut>(
        &self,
        name: &str,
        options: StepOptions,
        function: F,
    ) -> impl Future<Output = Result<T, Failure>> + use<T, F, Fut>
    where
        T: Serialize + DeserializeOwned,
        F: FnMut(RunningStep) -> Fut,
        Fut: Future<Output = Result<T, Failure>>,
    {
        self.clone().carry_out(self.call("step", name, None), options, function)
    }

    pub(super) async fn carry_out<T, F, Fut>(
        self,
        mut call: Call,
        options: StepOptions,
        mut function: F,
    ) -> Result<T, Failure>
    where
        T: Serialize + DeserializeOwned,
        F: FnMut(RunningStep) -> Fut,
        Fut: Future<Output = Result<T, Failure>>,
    {
        call.is_shielded |= options.is_shielded;
        Box::pin(self.check_doubt(&call)).await;
        let work = async {
            let last = self.with(|state| state.replay.records.get(&call.key).cloned()).unwrap_or_default();
            let (first, inside) = (last.tries.unwrap_or(0), Some(call.key.path()));
            let (mut is_keyed, mut undoes) = (is_marked(&last), last.result.value[UNDOES] == true);
            for tries in first.. {
                self.with(|state| state.replay.begin_try(&call));
                let used = Arc::new(Used(self.clone(), Mutex::default()));
                let settled = Arc::<Mutex<[u64; 4]>>::default();
                let (step, began) = (
                    RunningStep {
                        key: call.key.clone(),
                        seen: call.seen,
                        is_shielded: call.is_shielded,
                        has_timeout: options.timeout.is_some()
                            || STEP.try_with(|it| it.has_timeout) == Ok(true),
                        used: used.clone(),
                        settled: settled.clone(),
                        known_key: Arc::default(),
                        numbers: Arc::default(),
                    },
                    Instant::now(),
                );
                let around = step.clone();
                let one = async {
                    if tries > 0 && options.retries > Some(0) {
                        self.pause(&call, undoes)
                            .await
                            .inspect_err(|failure| self.note_cancel(&call, failure))?;
                    }
                    // Without the box, the future of a step holds several copies of each step inside of it.
                    let limited = tokio::time::timeout(
                        options.timeout.unwrap_or(Duration::MAX),
                        Box::pin(function(step)),
                    )
                    .await;
                    let late = |_| {
                        Failure::new(format!("the step `{}` took longer than its timeout", call.key.name))
                    };
                    Ok(serde_json::to_value(limited.map_err(late)??))
                };
                let outcome = INSIDE.scope(call.key.path(), STEP.scope(around, one)).await;
                // Without a record, each replay comes to that call again.
                if self.with(|state| state.has_unshielded(&call.key)) {
                    return Err(outcome.err().unwrap_or_else(|| Failure::fatal(CANCELLED)));
                }
                is_keyed |= self.with(|state| state.replay.scope(&inside).is_keyed);
                let mut record = match outcome {
                    Ok(Ok(result)) => {
                        let (result, release) = (Some(result), options.release);
                        queue::Step { result, release, keyed: is_keyed, ..Default::default() }
                    }
                    Ok(Err(error)) => {
                        return self
                            .abort(format!("cannot store the step `{}`: {error}", call.key.name))
                            .await;
                    }
                    Err(failure) => self.failed(&call, &failure, options, tries, is_keyed),
                };
                (record.usage, record.took_ms) =
                    (usage(used.take()), Some(began.elapsed().as_millis() as u64));
                record.settled = usage(*settled.lock().unwrap_or_else(PoisonError::into_inner));
                let goes_on = record.retry_ms.is_some();
                undoes = record.result.as_ref().is_some_and(|about| about[UNDOES] == true);
                if let Err(failure) = self.write(self.clone().record(call.clone(), record)).await {
                    return self.end_with(failure).await;
                }
                if !goes_on {
                    break;
                }
            }
            Ok(())
        };
        let mut unfinished = Unfinished(&self, Some(&call));
        let record = self.outcome(&call, Box::pin(work)).await;
        unfinished.1 = None;
        let record = record?;
        self.check_kept(&record).await;
        if record.state != "failed" {
            return Run::result(&record);
        }
        let about: Value = Run::result(&record)?;
        let reason = about["message"].as_str().unwrap_or("the step has failed").to_owned();
        let failure = Failure::of(reason, about["fatal"] == true).recorded(&record);
        if is_marked(&record) {
            self.note_doubt(&call.key, Doubt::Failed(failure.clone()));
        }
        self.with(|state| {
            let follows_cancel = state.replay.cancel.as_ref().is_some_and(|(order, _)| call.seen >= *order);
            state.replay.scope(&call.key.inside).has_failed_undo |= follows_cancel || about[UNDOES] == true;
        });
        Err(failure)
    }

    /// Waits for the sleep that the node has begun. A run that may begin no step ends here.
    ///
    /// A cancel does not end the pause if the last try has failed in its compensation.
    async fn pause(&self, call: &Call, undoes: bool) -> Result<(), Failure> {
        let wait = SuspendWait { sleep: Some(PAUSE.into()), for_ms: Some(0), ..Default::default() };
        let mut pause = self.call("sleep", PAUSE, Some(wait));
        pause.is_shielded |= undoes;
        self.outcome(&pause, async { Ok(()) }).await?;
        if undoes {
            self.with(|state| state.replay.forget_pause(call));
        }
        if self.with(|state| state.replay.phase)
            > if call.is_shielded { Phase::Cancelling } else { Phase::Running }
        {
            self.outcome(&self.call("step", "(try)", None), async { Ok(()) }).await?;
        }
        Ok(())
    }

    /// Warns if a cancel has ended a pause: a try that fails may still have had its effect.
    fn note_cancel(&self, call: &Call, failure: &Failure) {
        if failure.is_cancel() {
            let advice = "check whether it had its effect, or make it `shielded`";
            let text = format!("`{}` was cancelled between two tries; {advice}", call.key.name);
            self.change(|state| state.warning = Some(text));
        }
    }

    fn failed(
        &self,
        call: &Call,
        failure: &Failure,
        options: StepOptions,
        tries: u64,
        is_keyed: bool,
    ) -> queue::Step {
        let goes_on = Some(tries) < options.retries && !failure.is_fatal;
        let pause = options.backoff.saturating_mul(2u32.saturating_pow(tries as u32).min(PAUSE_MAX));
        let mut about = json!({"message": failure.reason, "fatal": failure.is_fatal});
        if is_keyed && !failure.is_fatal {
            about[IN_DOUBT] = true.into();
        }
        if self.with(|state| state.replay.scope(&Some(call.key.path())).has_failed_undo) {
            about[UNDOES] = true.into();
            // Its next try must get the cancel inside, also in this run.
            self.with(|state| state.replay.entered.insert(call.key.path()));
        }
        queue::Step {
            in_doubt: about[IN_DOUBT] == true,
            result: Some(about),
            failed: true,
            causes: failure.causes.clone(),
            retry_ms: goes_on.then_some(pause.as_millis() as u64),
            last: !goes_on && (options.retries.is_some() || failure.is_fatal),
            ..Default::default()
        }
    }

    async fn record(self, Call { place, key, seen, .. }: Call, mut step: queue::Step) -> Result<(), Failure> {
        (step.task, step.fence, step.seen, step.checked) =
            (self.task.task, self.task.fence, Some(seen), true);
        (step.name, step.occurrence, step.inside) =
            (key.name.clone(), Some(key.occurrence), key.inside.clone());
        let result = step.result.clone().unwrap_or_default();
        let reply = self.space.record_step(step.json(), "json", result.to_string().into_bytes()).await?;
        let state = if step.failed { "failed" } else { "done" }.into();
        let mut record = StepsStep { state, order: reply.order, keyed: step.keyed, ..key.record() };
        record.result.value = result;
        self.with(|State { replay, .. }| {
            reply.stop.iter().for_each(|_| replay.enter(Phase::Stopping));
            reply.cancelling.then(|| replay.enter(Phase::Cancelling));
            if step.retry_ms.is_none() {
                return replay.recorded(place, record);
            }
            replay.records.remove(&Key {
                inside: Some(key.path()),
                kind: "sleep".into(),
                name: PAUSE.into(),
                occurrence: 1,
            });
            for inner in replay.records.values_mut() {
                inner.reopened |= inner.order.is_some_and(|order| reply.reopened.contains(&order));
            }
        });
        Ok(())
    }
}

impl RunningStep {
    /// A key for outside services that is the same in every try, and new after a restart or a retry from a step.
    ///
    /// As a request key for Synod, or as part of one, it is carried out once for the task, whichever worker holds it.
    /// Send it while the step runs, and as the agent that holds the task.
    pub async fn key(&self) -> Result<String, Failure> {
        Ok(self.read_key().await?)
    }

    pub(crate) async fn read_key(&self) -> Result<String, Error> {
        let (Run { space, task, .. }, Key { inside, name, occurrence, .. }) = (&self.used.0, &self.key);
        let own = self.run().with(|state| state.replay.restarts.get(&self.key).copied());
        let restarts = own.or(task.grant["restarts"].as_u64()).unwrap_or(0);
        self.run().check_key(&self.key).await;
        let identity = space.identity().await?;
        let base = task.grant["key_base"].as_str().map_or_else(|| task.task.to_string(), str::to_owned);
        let key = synod_values::steps::key(&identity, base, restarts, inside.as_deref(), name, *occurrence);
        self.known_key.get_or_init(|| space.synod.inner.step_keys.add(&key, task.task, space));
        Ok(key)
    }

    /// Counts what the step has used, for budgets.
    pub fn used(&self, usage: FinishUsage) {
        count(&self.used.1, usage);
    }

    pub(super) fn settled(&self, usage: FinishUsage) {
        count(&self.settled, usage);
    }

    /// Ends the task, whatever its function does.
    pub(crate) async fn stop<T>(&self, reason: String) -> T {
        self.run().abort(format!("in the step `{:.60}`, {reason}", self.key.name)).await
    }

    pub(crate) fn run(&self) -> &Run {
        &self.used.0
    }

    /// What the paths of the steps inside of it begin with.
    pub(super) fn path(&self) -> String {
        self.key.path() + "/"
    }

    /// Appends output, which is withdrawn unless the step succeeds. Each call is one request.
    pub async fn emit(&self, data: impl Into<Value>) -> Result<(), Failure> {
        let Key { inside, name, occurrence, .. } = self.key.clone();
        let chunk = EmitChunk {
            data: data.into(),
            step: Some(name),
            occurrence: Some(occurrence),
            pieces: None,
            inside,
        };
        self.used.0.append(chunk).await
    }
}

impl Space {
    /// The identity of the space, from which the keys of steps are made.
    pub async fn identity(&self) -> Result<String, Error> {
        self.send(&space::Me {}).await?.space_id.ok_or_else(|| missing("space_id"))
    }

    /// The key for outside services of a step that is inside of no other. `restarts` is that of the claim.
    ///
    /// It does not use the `key_base` of a spawned task, and so differs from [`RunningStep::key`] there.
    pub async fn step_key(
        &self,
        task: u64,
        restarts: u64,
        name: &str,
        occurrence: u64,
    ) -> Result<String, Error> {
        Ok(synod_values::steps::key(&self.identity().await?, task, restarts, None, name, occurrence))
    }

    /// Sends these fields of `queue.step`. If the result is too large for that, its `content` goes to a blob, as `json` or `bytes`.
    pub async fn record_step(
        &self,
        mut fields: Value,
        form: &str,
        mut content: Vec<u8>,
    ) -> Result<queue::StepReply, Failure> {
        let read = |reply: Value| crate::verbs::Field::read(reply).map_err(crate::error::missing);
        if content.len() > RESULT_MAX {
            return Err(Failure::fatal(format!(
                "the result of the step {} has more than {RESULT_MAX} bytes; return the name of a blob",
                fields["name"]
            )));
        }
        if content.len() <= BODY_MAX {
            match self.call("queue", "step", &fields).await {
                Err(error) if error.is("invalid") => {}
                reply => return reply.and_then(read).map_err(Failure::of_node),
            }
        }
        // Equal content is one blob, which a redaction would erase for all tasks. Random white space keeps JSON valid.
        let (size, random) = (content.len(), RandomState::new());
        content.extend((0..64).map(|at| b" \t\r\n"[(random.hash_one(at) % 4) as usize]));
        let stored = self.blob().put_bytes(content, &Default::default()).await.map_err(Failure::of_node)?;
        fields.as_object_mut().map(|fields| fields.remove("result_base64"));
        fields["result"] = json!({"blob": format!("blob:{}", stored.blob), "form": form, "size": size});
        fields["form"] = "blob".into();
        self.call("queue", "step", &fields).await.and_then(read).map_err(Failure::of_node)
    }

    /// The content of a result that went to a blob.
    pub async fn large_result(&self, step: &StepsStep) -> Result<Option<Vec<u8>>, Error> {
        let Some(blob) = step.result["blob"].as_str().filter(|_| step.form.as_deref() == Some("blob")) else {
            return Ok(None);
        };
        let mut content = self.blob().bytes(blob.trim_start_matches("blob:")).await?;
        content.truncate(step.result["size"].as_u64().map_or(usize::MAX, |size| size as usize));
        Ok(Some(content))
    }
}
