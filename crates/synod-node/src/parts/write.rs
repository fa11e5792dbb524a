//! Sends the parts of a request to their holders, and then the request to the loop, without their bytes.
//!
//! If a holder fails, the next node in the ranking takes the copy; the repair moves it later.

use super::placement::{COPIES, Holder, Placement};
use crate::common::fault::Fault;
use crate::common::request::Submission;
use crate::space::queues::channel::LoopChannel;
use crate::space::queues::intake::Item;
use crate::space::shared::Shared;
use crate::support::task::spawn;
use bytes::Bytes;
use futures_util::stream::{FuturesUnordered, StreamExt};
use std::io::ErrorKind;
use std::sync::Arc;
use std::time::{Duration, Instant};
use synod_core::ids::Index;
use synod_core::need::Need;
use synod_core::parts::{PartId, detach};
use tokio::sync::Semaphore;

/// A request that is not proposed this long after its parts were sent is dropped, so that holders know when a part is garbage.
pub(crate) const DEADLINE: Duration = Duration::from_secs(15);
/// The copies that must be durable before the request is written.
const QUORUM: usize = 2;

/// Memory for third copies that are still on their way, in KiB. Without it they are left to the repair.
static LATE: Semaphore = Semaphore::const_new(64 << 10);

/// Whether a request can contain parts.
pub(crate) fn may_carry(submission: &Submission) -> bool {
    let spec = submission.spec;
    submission.request.payload_count > 0 && (spec.has(Need::Parts) || spec.has(Need::Transaction))
}

/// Stores the parts of an admitted request and passes it on, or answers it with a fault.
pub(crate) async fn submit(shared: Arc<Shared>, channel: LoopChannel, mut item: Box<Item>, is_signed: bool) {
    let (depth, admitted) = (shared.queues.depth(item.submission.class), item.size());
    let parts = detach(&mut item.submission.request);
    if !parts.is_empty() {
        let latest = Instant::now() + DEADLINE;
        item.submission.deadline = Some(item.submission.deadline.map_or(latest, |own| own.min(latest)));
    }
    let stored = parts.into_iter().map(|(id, bytes)| spread(shared.clone(), id, bytes.into()));
    match futures_util::future::try_join_all(stored).await {
        Ok(_) => {
            depth.resize(admitted, item.size());
            shared.pass_on(&channel, item, is_signed);
        }
        Err(fault) => {
            depth.leave(admitted);
            // The caller may be gone.
            let _ = item.answer.send(Err(fault));
        }
    }
}

/// Returns when enough nodes have flushed a part. The remaining copies continue in the background.
async fn spread(shared: Arc<Shared>, id: PartId, bytes: Bytes) -> Result<(), Fault> {
    let nodes = Placement::of(&shared).to_ask(&id);
    let (quorum, kibibytes) = (nodes.len().clamp(1, QUORUM), bytes.len().div_ceil(1_024) as u32);
    let wanted = nodes.iter().filter(|node| !node.is_silent).count().clamp(quorum, COPIES);
    let after = Index(shared.numbers.index.get());
    let put = move |node: Holder| {
        let (shared, bytes) = (shared.clone(), bytes.clone());
        async move { shared.put_at(&node, id, bytes, after).await.map_err(|error| (node.id, error)) }
    };
    let mut nodes = nodes.into_iter();
    let mut running: FuturesUnordered<_> = nodes.by_ref().take(wanted).map(&put).collect();
    let (mut stored, mut failures) = (0, Vec::new());
    while stored < quorum {
        match running.next().await {
            Some(Ok(())) => stored += 1,
            Some(Err((node, error))) => {
                let is_full = error.kind() == ErrorKind::StorageFull;
                failures
                    .push(format!("member {node} {}", if is_full { "has a full disk" } else { "failed" }));
                running.extend(nodes.next().map(&put));
            }
            None => {
                return Err(Fault::Unavailable(format!(
                    "a part of the artefact needs {quorum} copies, but {}; see `synod cluster status`, then retry",
                    failures.join(" and ")
                )));
            }
        }
    }
    if let Ok(permit) = LATE.try_acquire_many(kibibytes) {
        spawn(async move {
            while let Some(result) = running.next().await {
                running.extend(result.err().and_then(|_| nodes.next()).map(&put));
            }
            drop(permit);
        });
    }
    Ok(())
}
