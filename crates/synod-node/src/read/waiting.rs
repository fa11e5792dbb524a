//! Queries that wait: repeated after events about their subject until the answer is not empty.
//!
//! ```text
//!   ask ─▶ "waiting": true ─▶ a durable event about its subject ─▶ ask again ─▶ … ─▶ an answer, or the time is up
//! ```
//!
//! The subject of a query is its one topic or journal, or else all that its machine has.
//! The wait is stored neither in the log nor in state: readers of a topic or journal keep their own cursors.
//! On a busy node one repetition covers many entries.

use super::page;
use crate::common::fault::AskError;
use crate::common::query::{Place, Query};
use crate::common::request::Answer;
use crate::handle::Handle;
use crate::space::shared::Shared;
use crate::space::shared::news::{Subject, names_a_thing};
use crate::support::mutex::locked;
use std::sync::Arc;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;
use synod_core::catalogue::Spec;
use synod_core::ids::Index;
use synod_core::machines::topic::is_pattern;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout_at};

/// The minimum delay between two repetitions.
pub const PAUSE: Duration = Duration::from_millis(3);

/// Each reader of a subject beyond this number adds [`EACH`] to the delay of all, so that together they repeat about 10,000 queries per second at most.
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
    let mut watch = Watch::new(handle, &query);
    let mut again = false;
    loop {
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
        match timeout_at(until, watch.after(answer.index)).await {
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

/// Watches the subject of a query. Make it before the query is sent.
pub struct Watch {
    shared: Arc<Shared>,
    subject: Subject,
    news: watch::Receiver<u64>,
}

impl Watch {
    /// Begins to watch.
    pub fn new(handle: &Handle, query: &Query) -> Watch {
        let (spec, shared) = (query.spec(), handle.shared.clone());
        let name = query
            .text(spec.machine)
            .filter(|name| names_a_thing(spec.machine, spec.fields) && !is_pattern(name));
        let subject = (spec.machine_tag, name.unwrap_or_default());
        let mut watched = locked(&shared.news.watched);
        let newest =
            || watch::Sender::new(handle.announced(spec.machine_tag).max(handle.rights_announced()).0);
        let news = watched.entry(subject.clone()).or_insert_with(newest).subscribe();
        drop(watched);
        Watch { shared, subject, news }
    }

    /// Waits for an event after an index, or a change of rights. False if the space has left this node.
    pub async fn after(&mut self, since: Index) -> bool {
        let is_closed = || self.shared.files.is_closed.load(SeqCst);
        let _ = self.news.wait_for(|newest| *newest > since.0 || is_closed()).await;
        let readers =
            locked(&self.shared.news.watched).get(&self.subject).map_or(0, |it| it.receiver_count());
        if let crowd @ 1.. = readers.saturating_sub(CROWD) {
            sleep(EACH * crowd as u32).await;
        }
        !is_closed()
    }
}

impl Drop for Watch {
    fn drop(&mut self) {
        let mut watched = locked(&self.shared.news.watched);
        // Under the lock, so that the last of two sees that it is the last.
        self.news = watch::channel(0).1;
        if watched.get(&self.subject).is_some_and(watch::Sender::is_closed) {
            watched.remove(&self.subject);
        }
    }
}

/// Where the list of an answer continues.
#[derive(serde::Deserialize)]
struct Continued {
    next: Place,
}
