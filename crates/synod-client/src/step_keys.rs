//! The keys of running steps. A request key that is made from one belongs to the step's task, because the next attempt may have another worker.
//!
//! Other request keys belong to the agent. So does the key of a step that has ended: a replay does not run that step, and could not recognise its key.

use crate::space::Space;
use std::sync::{Arc, Mutex, PoisonError, Weak};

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
