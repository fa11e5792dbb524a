//! The tasks that a retry by a filter leaves out, because it would revive work that was withdrawn, refused or undone.

use super::*;
use synod_client::steps::{CANCELLING, DELETED, DROPPED, GIVEN_UP, LEFT_BEHIND, PASSED, STOPPED, UNAPPROVED};

/// Takes out the tasks whose parents may have undone their work or done it in another way, and returns those that another cancel or a no has ended.
pub async fn take_out_repeats(
    space: &synod_client::Space,
    matches: &ArgMatches,
    found: &mut BTreeMap<u64, Found>,
    refused: &mut Vec<String>,
) -> Result<Vec<u64>, Failure> {
    let (mut dropped, force) = (Vec::new(), matches.is("force"));
    // Without a state, the retry is meant for dead compensations and outages, and does not end a stop.
    let own = matches.word("state").map(|_| format!("`{}` {STOPPED}", filter_of(matches)));
    let is_stopped = |because: &str| {
        because.matches(STOPPED).count() > usize::from(own.as_ref().is_some_and(|own| because.contains(own)))
    };
    for (task, it) in std::mem::take(found) {
        let because = why(space, task).await?;
        let said = |words: [&'static str; 2]| words.into_iter().find(|what| because.contains(what));
        if let Some(what) = said([GIVEN_UP, LEFT_BEHIND]) {
            refused.push(format!("task {task}: its parent {what}; if its work is still needed, {BY_NAME}"));
        } else if said([DROPPED, UNAPPROVED]).is_some() || is_stopped(&because) {
            dropped.push(task);
        } else if let Some(what) = said([PASSED, DELETED]).filter(|_| !force) {
            // With `--queue`, `--force` would also revive withdrawn tasks.
            let cure = if matches.word("queue").is_some() { BY_NAME } else { "add `--force`" };
            refused.push(format!("task {task}: its parent {what}; unless that has made up for it, {cure}"));
        } else {
            found.insert(task, it);
        }
    }
    Ok(dropped)
}

/// The tasks that match, and are in their grace period.
pub async fn being_cancelled(space: &synod_client::Space, matches: &ArgMatches) -> Result<Vec<u64>, Failure> {
    let mut ending = Vec::new();
    for task in find(space, matches, LIFE[..UNFINISHED].iter().map(|state| json!({"state": state})))
        .await?
        .into_keys()
    {
        ending.extend(why(space, task).await?.contains(CANCELLING).then_some(task));
    }
    Ok(ending)
}
