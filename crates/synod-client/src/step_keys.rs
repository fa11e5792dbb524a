//! The keys of running steps. A request key that is made from one belongs to the step's task, because the next attempt may have another worker.
//!
//! Other request keys belong to the agent. So does the key of a step that has ended: a replay does not run that step, and could not recognise its key.
//!
//! A command that is not safe to repeat, and has no key, gets one that follows from its step, its verb and its position.
//! A repeat with other content then stops the task. A key that followed from the content would pay again.

use crate::RunningStep;
use crate::space::Space;
use serde_json::Value;
use serde_json::value::{RawValue, to_raw_value};
use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Mutex, PoisonError, Weak};

/// Commands whose repetition has a second effect.
const ADDING: &str = "auction.ask ballot.open journal.append kv.increment ledger.issue ledger.transfer mail.request \
    mail.send pipeline.start queue.push queue.push_all queue.signal schedule.fire text.apply text.replace text.write \
    topic.publish topic.publish_all";
/// Fields with which a program prevents that itself. `step` is that of a spawn.
const CONDITIONS: [&str; 5] = ["unique", "id", "if_revision", "expected_revision", "step"];

/// What to say if the node refuses such a key.
pub const KEY_REUSED: &str = "an earlier try has sent this command with other content; send one command in each step, and get its content in an earlier step";

tokio::task_local! {
    /// The step whose function runs.
    pub(crate) static STEP: RunningStep;
}

fn is_guarded(fields: &Value) -> bool {
    let parts = fields["tasks"].as_array().or(fields["events"].as_array());
    parts.is_some_and(|parts| parts.iter().all(is_guarded))
        || fields["expected"] == "none"
        || CONDITIONS.iter().any(|name| !fields[name].is_null())
}

/// The name of the command, or of the first in a transaction, that a repeat of this request would carry out again.
pub fn repeated_command(command: &str, body: &str) -> Option<&'static str> {
    let adding = |command: &str| ADDING.split(' ').find(|name| *name == command);
    if command != "space.txn" {
        return adding(command)
            .filter(|_| !is_guarded(&synod_values::json::outline(body).unwrap_or_default()));
    }
    let fields = synod_values::json::outline(body).ok()?;
    let all = || fields["commands"].as_array().into_iter().flatten().filter_map(Value::as_object).flatten();
    all().find_map(|(name, _)| adding(name)).filter(|_| !all().any(|(_, own)| is_guarded(own)))
}

/// The fields of a command with the mark of a shielded step on its pushes; `None` if it has none. Payloads stay as they are.
pub(crate) fn shielded(command: &str, fields: &str) -> Option<Box<RawValue>> {
    type Object = BTreeMap<String, Box<RawValue>>;
    let object = || serde_json::from_str::<Object>(fields).ok();
    let list =
        |fields: &Object, name: &str| serde_json::from_str::<Vec<Object>>(fields.get(name)?.get()).ok();
    let mark =
        |task: &mut Object| task.extend(to_raw_value(&true).ok().map(|yes| ("shielded".to_owned(), yes)));
    let mut fields = ["queue.push", "queue.push_all", "space.txn"].contains(&command).then(object)??;
    if let Some(mut tasks) = list(&fields, "tasks") {
        tasks.iter_mut().for_each(mark);
        fields.insert("tasks".into(), to_raw_value(&tasks).ok()?);
    } else if let Some(mut commands) = list(&fields, "commands") {
        for (name, own) in commands.iter_mut().flatten() {
            *own = shielded(name, own.get()).unwrap_or_else(|| own.clone());
        }
        fields.insert("commands".into(), to_raw_value(&commands).ok()?);
    } else {
        mark(&mut fields);
    }
    to_raw_value(&fields).ok()
}

/// For each command of one try: how many request keys it has used, and the numbers that refusals have given back.
#[derive(Debug, Default)]
pub(crate) struct Numbers(Mutex<HashMap<&'static str, (u64, Vec<u64>)>>);

impl Numbers {
    pub(crate) fn take(&self, command: &'static str) -> u64 {
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let (count, free) = all.entry(command).or_default();
        free.pop().unwrap_or_else(|| {
            *count += 1;
            *count
        })
    }

    pub(crate) fn give_back(&self, command: &'static str, number: u64) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).entry(command).or_default().1.push(number);
    }
}

/// The key of a step; it is known for as long as this exists.
#[derive(Debug)]
pub(crate) struct StepKey {
    key: String,
    task: u64,
    space: Arc<str>,
    agent: Option<String>,
}

/// The keys of the steps that run with one client.
#[derive(Debug, Default)]
pub(crate) struct StepKeys(Mutex<Vec<Weak<StepKey>>>);

impl StepKeys {
    /// Notes the key of a step whose task is held by the agent of `space`.
    pub(crate) fn add(&self, key: &str, task: u64, space: &Space) -> Arc<StepKey> {
        let (agent, space) = (space.agent_name().map(str::to_owned), space.name.clone());
        let own = Arc::new(StepKey { key: key.to_owned(), task, space, agent });
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        all.retain(|known| known.strong_count() > 0);
        all.push(Arc::downgrade(&own));
        own
    }

    /// The task that a request key belongs to, if the holder of that task sends it.
    pub(crate) fn task_of(&self, key: &str, sender: &Space) -> Option<u64> {
        let all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let own = all.iter().filter_map(Weak::upgrade).find(|known| key.contains(&known.key))?;
        (own.space == sender.name && own.agent.as_deref() == sender.agent_name()).then_some(own.task)
    }
}
