//! Queries that wait: repeated after events of their machine until the answer is not empty.
//!
//! ```text
//!   ask ─▶ "waiting": true ─▶ its machine emits a durable event ─▶ ask again ─▶ … ─▶ an answer, or the time is up
//! ```
//!
//! The wait is stored neither in the log nor in state: readers of a topic or journal keep their own cursors.
//! On a busy node one repetition covers many entries, so that a hundred readers at the end of a quiet topic cost little.

use super::page;
use crate::common::fault::AskError;
use crate::common::query::{Place, Query};
use crate::common::request::Answer;
use crate::handle::Handle;
use std::time::Duration;
use synod_core::catalogue::Spec;
use synod_core::ids::Index;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout_at};

/// The minimum delay between two repetitions.
pub const PAUSE: Duration = Duration::from_millis(3);

/// Each waiting reader beyond this number adds [`EACH`] to the delay of all, so that together they repeat about 10,000 queries per second at most.
const CROWD: usize = 200;
const EACH: Duration = Duration::from_micros(100);

/// Repeats the query until the answer is not empty or the time is up, and returns the last answer.
pub(super) async fn ask(
    handle: &Handle,
    principal: &str,
    query: Vec<u8>,
    spec: &'static Spec,
    min_index: Option<u64>,
) -> Result<Answer, AskError> {
    let waits = |query: Query| Some((query.number("wait_ms").filter(|ms| *ms > 0)?, query));
    let Some((wait_ms, mut query)) = Query::read(spec, &query).and_then(waits) else {
        return page::ask(handle, principal, query, spec, min_index).await;
    };
    let until = Instant::now() + Duration::from_millis(wait_ms);
    let mut news = handle.news();
    let mut again = false;
    loop {
        news.mark_unchanged();
        let answer = page::ask(handle, principal, query.bytes(), spec, min_index).await?;
        if !answer.waiting || Instant::now() >= until {
            return Ok(answer);
        }
        // `end` means the end at the time of the first query: continue after its answer.
        if spec.fields.iter().any(|field| field.name == "from")
            && matches!(query.place(), Some(Place::Text(from)) if from == "end")
            && let Ok(Continued { next }) = serde_json::from_str(&answer.json)
        {
            query.continue_at(&next);
        }
        match timeout_at(until, wait_for_event(handle, &mut news, spec, answer.index)).await {
            Ok(true) => {}
            // The node is stopping, so nothing more will come: return the answer.
            Ok(false) => return Ok(answer),
            // Ask once more, so that the answer reflects the end of the wait.
            Err(_) => continue,
        }
        if Instant::now() + PAUSE < until && std::mem::replace(&mut again, true) {
            sleep(PAUSE).await;
        }
    }
}

/// Waits until the machine of a query has emitted an event after an index, or rights may have changed. False if the space has left this node.
pub async fn wait_for_event(
    handle: &Handle,
    news: &mut watch::Receiver<u64>,
    spec: &'static Spec,
    since: Index,
) -> bool {
    loop {
        if let crowd @ 1.. = handle.readers().saturating_sub(CROWD) {
            sleep(EACH * crowd as u32).await;
        }
        if handle.announced(spec.machine_tag).max(handle.rights_announced()) > since {
            return true;
        }
        if handle.shared.files.is_closed.load(std::sync::atomic::Ordering::SeqCst)
            || news.changed().await.is_err()
        {
            return false;
        }
    }
}

/// Where the list of an answer continues.
#[derive(serde::Deserialize)]
struct Continued {
    next: Place,
}
