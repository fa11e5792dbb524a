//! Tells an agent whether more work can come, so that it does not wait when all is done.

use crate::handle::list;
use crate::quote::many;
use crate::tools::{Cx, Group, notes};
use std::time::Duration;
use synod_client::land::QUEUE;
use synod_client::verbs::queue::Stats;
use synod_core::machines::space::OWN_QUEUE;

/// How often a waiting agent looks whether others have ended the last task.
const LOOK: Duration = Duration::from_secs(1);

/// The numbers of open tasks and of all tasks, in the queues from which one may come to the member.
pub(in crate::tools) async fn tasks(cx: &Cx) -> (u64, u64) {
    let (mut queues, mut open, mut pushed) = (cx.member.queues(), 0, 0);
    // A branch may come back. Its task moves from the one queue to the other, so they are read in this order.
    if cx.has(Group::Land) {
        let own = format!("{OWN_QUEUE}{}", cx.member.name().unwrap_or_default());
        queues.retain(|queue| *queue != own && queue != QUEUE);
        queues.extend([QUEUE.to_owned(), own]);
    }
    for queue in queues {
        let stats = cx.query(Stats { queue }).await.unwrap_or_default();
        open += stats.ready + stats.leased + stats.waiting + stats.parked;
        pushed += stats.pushed;
    }
    (open, pushed)
}

/// Resolves when the last task has ended and nothing else is open for the member. It does so once, so that the next call waits.
pub(super) async fn until_over(cx: &Cx) {
    while reason_to_wait(cx).is_none() {
        match tasks(cx).await {
            (0, pushed) if notes::unread(cx).await.is_empty() && cx.member.is_newly_over(pushed) => return,
            (0, _) => break,
            _ => tokio::time::sleep(LOOK).await,
        }
    }
    std::future::pending().await
}

fn reason_to_wait(cx: &Cx) -> Option<String> {
    let (held, decisions) = (cx.member.held(), cx.member.watched().len());
    if !held.is_empty() {
        return Some(format!("no event; you hold {}", list(&held)));
    }
    if cx.member.has_lock_waits() {
        return Some("no event; you still wait for a lock: call wait again".to_owned());
    }
    let open = many(decisions as u64, "ballot or auction");
    (decisions > 0).then(|| format!("no event; you take part in {open} that is not over: call wait again"))
}

/// The reply to a wait without events.
pub(super) async fn idle(cx: &Cx) -> String {
    if let Some(reason) = reason_to_wait(cx) {
        return reason;
    }
    match tasks(cx).await.0 {
        0 => "no event, and there are no open tasks: if why {\"about\":\"me\"} shows nothing open for you, you can stop; if you expect mail, call wait again".to_owned(),
        1 => "no event; 1 task is still open, so another may come to you: call wait again".to_owned(),
        open => format!("no event; {open} tasks are still open, so one may come to you: call wait again"),
    }
}
