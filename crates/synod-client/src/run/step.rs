//! Carries out a step, with its tries, and turns its record into a result or a failure.

use super::loops::{Missed, Repeat, Unfinished};
use super::machine::{Call, Key, PAUSE, Phase};
use super::{Failure, INSIDE, Run, State};
use crate::doubts;
use crate::error::{Error, missing};
use crate::space::Space;
use crate::step_keys::StepKey;
use crate::verbs::queue::{self, EmitChunk, FinishUsage, StepsStep, SuspendWait};
use crate::verbs::{Verb, space};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use std::hash::{BuildHasher, RandomState};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::time::{Duration, Instant};

/// The longest pause between two tries, as a multiple of the first.
const PAUSE_MAX: u32 = 100;

/// Marks the failure of a step that has read its key, and may have lost only its answer.
const IN_DOUBT: &str = "in_doubt";
/// Marks the failure of a step inside of which a call has followed the cancel, and has failed.
const UNDOES: &str = "undoes";
/// Marks the failure of a step inside of which a compensation has ended well.
const UNDONE: &str = "undone";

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
    used: Arc<Used>,
    settled: Arc<Mutex<[u64; 4]>>,
    has_read_key: Arc<AtomicBool>,
    known_key: Arc<OnceLock<Arc<StepKey>>>,
    repeat: Option<Repeat>,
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
    #[track_caller]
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
    #[track_caller]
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
        let (mut call, site) = (self.call("step", name, None), std::panic::Location::caller());
        call.site = Some(site);
        call.miss = self.with(|state| state.replay.misses(&call.key.inside).take(&call, site));
        self.clone().carry_out(call, options, function)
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
        call.must_end |= options.is_shielded;
        call.is_shielded |= call.must_end;
        self.check_item(&mut call);
        call.repeat = Box::pin(self.check_loop(&call)).await.or(call.repeat);
        let work = async {
            let first = self.with(|state| state.replay.records.get(&call.key)?.tries).unwrap_or(0);
            let has_read_key = Arc::<AtomicBool>::default();
            let mut undoes = self.with(|it| {
                it.replay.records.get(&call.key).is_some_and(|it| it.result.value[UNDOES] == true)
            });
            for tries in first.. {
                self.with(|state| state.replay.begin_try(&call));
                let used = Arc::new(Used(self.clone(), Mutex::default()));
                let settled = Arc::<Mutex<[u64; 4]>>::default();
                // The function may drop its step before it sends the key.
                let known_key = Arc::<OnceLock<_>>::default();
                let (step, began) = (
                    RunningStep {
                        key: call.key.clone(),
                        seen: call.seen,
                        used: used.clone(),
                        settled: settled.clone(),
                        has_read_key: has_read_key.clone(),
                        known_key: known_key.clone(),
                        repeat: call.repeat.clone(),
                    },
                    Instant::now(),
                );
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
                let mut record = match INSIDE.scope(call.key.path(), one).await {
                    Ok(Ok(result)) => {
                        let keyed = has_read_key.load(Ordering::Relaxed)
                            || self.with(|it| it.replay.misses(&Some(call.key.path())).has_keyed_step);
                        queue::Step {
                            result: Some(result),
                            release: options.release,
                            keyed,
                            ..Default::default()
                        }
                    }
                    Ok(Err(error)) => {
                        return self
                            .abort(format!("cannot store the step `{}`: {error}", call.key.name))
                            .await;
                    }
                    Err(failure) => {
                        self.failed(&call, &failure, options, tries, has_read_key.load(Ordering::Relaxed))
                    }
                };
                (record.usage, record.took_ms) =
                    (usage(used.take()), Some(began.elapsed().as_millis() as u64));
                record.settled = usage(*settled.lock().unwrap_or_else(PoisonError::into_inner));
                let goes_on = record.retry_ms.is_some();
                if record.failed && !goes_on {
                    Box::pin(self.note_failed_undo(&call)).await;
                }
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
        let note_cancel = |failure: &Failure| {
            if failure.is_cancel() {
                self.note_miss(&call, Missed::Failure(failure.clone()));
            }
        };
        let mut unfinished = Unfinished(&self, Some(&call));
        let record = self.outcome(&call, Box::pin(work)).await;
        unfinished.1 = None;
        let record = record.inspect_err(note_cancel)?;
        self.check_kept(&record).await;
        if record.state != "failed" {
            self.note_result(&call, &record.result.value);
            return Run::result(&record);
        }
        let about: Value = Run::result(&record)?;
        let reason = about["message"].as_str().unwrap_or("the step has failed").to_owned();
        let failure = Failure { reason, is_fatal: about["fatal"] == true };
        let is_open = about[UNDONE] != true && !failure.is_fatal;
        if is_open && about[IN_DOUBT] == true || failure.is_cancel() {
            self.note_miss(&call, Missed::Failure(failure.clone()));
        } else if is_open && !doubts::is_refusal(&failure.reason) {
            self.note_miss(&call, Missed::Other(failure.clone()));
        } else {
            self.with(|state| state.replay.misses(&call.key.inside).note_refusal(&call.key.name));
        }
        self.with(|state| {
            if options.retries.is_some() {
                state.replay.misses(&call.key.inside).final_failure = record.order;
            }
            let follows_cancel = state.replay.cancel.as_ref().is_some_and(|(order, _)| call.seen >= *order);
            *state.replay.has_failed_undo(&call.key.inside) |= follows_cancel || about[UNDOES] == true;
            state.doubtful.extend(record.order.filter(|_| about[IN_DOUBT] == true));
        });
        Err(self.thrown(failure, &record))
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
        has_read_key: bool,
    ) -> queue::Step {
        let goes_on = Some(tries) < options.retries && !failure.is_fatal;
        let pause = options.backoff.saturating_mul(2u32.saturating_pow(tries as u32).min(PAUSE_MAX));
        let causes = self.causes(failure);
        let mut about = json!({"message": failure.reason, "fatal": failure.is_fatal});
        let is_inherited = self.with(|state| causes.iter().any(|order| state.doubtful.contains(order)));
        // The refusal of a later try, such as a rate limit, may say nothing about an earlier one.
        let was_interrupted = self.with(|state| Some(call.seen) <= state.interrupted_at);
        let is_refused = doubts::is_refusal(&failure.reason)
            && (tries == 0 || failure.reason.contains("declin"))
            && !(was_interrupted && doubts::is_about_caller(&failure.reason));
        if !failure.is_fatal && (has_read_key && !is_refused || is_inherited) {
            about[IN_DOUBT] = true.into();
        }
        if self.with(|state| state.replay.misses(&Some(call.key.path())).has_undone) {
            about[UNDONE] = true.into();
        }
        if self.with(|state| *state.replay.has_failed_undo(&Some(call.key.path()))) {
            about[UNDOES] = true.into();
            // Its next try must get the cancel inside, also in this run.
            self.with(|state| state.replay.entered.insert(call.key.path()));
        }
        queue::Step {
            in_doubt: about[IN_DOUBT] == true,
            result: Some(about),
            failed: true,
            causes,
            strict: self.options.is_strict,
            retry_ms: goes_on.then_some(pause.as_millis() as u64),
            last: !goes_on && options.retries.is_some(),
            ..Default::default()
        }
    }

    async fn record(self, Call { place, key, seen, .. }: Call, mut step: queue::Step) -> Result<(), Failure> {
        (step.task, step.fence, step.seen) = (self.task.task, self.task.fence, Some(seen));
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
        let (Run { space, task, .. }, Key { inside, name, occurrence, .. }) = (&self.used.0, &self.key);
        let own = self.run().with(|state| state.replay.restarts.get(&self.key).copied());
        let restarts = own.or(task.grant["restarts"].as_u64()).unwrap_or(0);
        if let Some(reason) = self.run().with(|state| state.replay.shift_at_key(&self.key)) {
            return self.run().abort(reason).await;
        }
        if let Some(repeat) = self.repeat.clone() {
            self.run().stop(repeat).await;
        }
        self.has_read_key.store(true, Ordering::Relaxed);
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

    pub(super) fn run(&self) -> &Run {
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
