//! The tasks that a retry by a filter leaves out, because their run was pushed again with its unique key.

use super::*;
use std::collections::btree_map::Entry;

/// How far above a task its unique key may be.
const GENERATIONS_MAX: usize = 200;

/// Asks the node about each task and each queue once.
struct Search<'s> {
    space: &'s synod_client::Space,
    label: Option<&'s str>,
    tasks: BTreeMap<u64, Found>,
    /// For each queue, the last task with each unique key.
    newest: BTreeMap<String, BTreeMap<String, u64>>,
}

impl Search<'_> {
    /// The failed task, this one or one that has led to it, and the later one with the same key.
    async fn double(&mut self, mut task: u64) -> Result<Option<(u64, u64)>, Failure> {
        for _ in 0..GENERATIONS_MAX {
            let Found { parent, unique, .. } = self.task(task).await?;
            if let Some((queue, key)) = unique
                && let Some(&later) = self.newest(queue).await?.get(&key).filter(|later| **later > task)
            {
                return Ok(Some((task, later)));
            }
            let Some(parent) = parent else { break };
            task = parent;
        }
        Ok(None)
    }

    async fn task(&mut self, task: u64) -> Result<Found, Failure> {
        if let Entry::Vacant(place) = self.tasks.entry(task) {
            place.insert(match self.space.call("queue", "show", &json!({"task": task})).await {
                Err(synod_client::Error::Refused(_)) => Found::default(),
                shown => Found::of(&shown?),
            });
        }
        Ok(self.tasks[&task].clone())
    }

    async fn newest(&mut self, queue: String) -> Result<&BTreeMap<String, u64>, Failure> {
        let filter = json!({"queue": queue, "label": self.label});
        if let Entry::Vacant(place) = self.newest.entry(queue.clone()) {
            let keys = place.insert(BTreeMap::new());
            let mut pages = Pages::new(self.space, "queue", "list", "tasks", filter);
            while let Some(page) = pages.next().await? {
                let key = |it: &Value| Some((it["unique"].as_str()?.to_owned(), it["task"].as_u64()?));
                keys.extend(page.iter().filter_map(key));
            }
        }
        Ok(&self.newest[&queue])
    }
}

/// Takes them out with all that they have led to, except through shielded steps: the new run does that work again.
pub async fn take_out_doubles(
    space: &synod_client::Space,
    matches: &ArgMatches,
    found: &mut BTreeMap<u64, Found>,
    refused: &mut Vec<String>,
) -> Result<(), Failure> {
    let label = matches.word("label");
    let mut search = Search { space, label, tasks: found.clone(), newest: BTreeMap::new() };
    let shielded = find(space, matches, [json!({"state": "dead", "compensations": true})]).await?;
    for task in found.keys().copied().collect::<Vec<_>>() {
        let key = match search.double(task).await? {
            Some((first, later)) if first == task => {
                format!("task {later} was pushed later with the same unique key")
            }
            Some((first, later)) if !shielded.contains_key(&task) => {
                format!("task {later} was pushed later with the same unique key as task {first}, above it")
            }
            _ => continue,
        };
        found.remove(&task);
        refused.push(format!("task {task}: {key}; to do that work twice, {BY_NAME}"));
    }
    Ok(())
}
