//! Parts whose bytes are in the log: written by an older release, or before the node was in a cluster.
//!
//! Their holders copy them from their own logs. When all holders keep them, each member rewrites its log without them; heads stay, so chains verify.

use super::placement::Placement;
use crate::common::fault::{Fault, Trouble};
use crate::handle::Handle;
use crate::space::upkeep::checkpointer::Order;
use crate::space::upkeep::rewriting::Rewriting;
use crate::support::task::blocking;
use std::collections::BTreeSet;
use std::sync::mpsc;
use synod_core::entry::{self, Entry};
use synod_core::history::Recorded;
use synod_core::ids::Index;
use synod_core::parts::{Part, PartId};
use tokio::sync::oneshot;

/// Bytes that leave the log at once. Checkpoints and redactions wait for that.
const BATCH: u64 = 128 << 20;

/// The needed parts in the log of one space.
#[derive(Default)]
pub(crate) struct Logged {
    /// Oldest first.
    pub parts: Vec<Part>,
    /// The log was searched up to this index.
    searched: Index,
}

impl Handle {
    /// Those of the parts whose bytes are in the log, oldest first.
    pub(crate) async fn in_log(&self, mut parts: Vec<Part>) -> Result<Vec<Part>, Fault> {
        if parts.is_empty() {
            return Ok(parts);
        }
        let handle = self.clone();
        let search = move || {
            handle.flush();
            parts.sort_by_key(|part| part.index);
            let mut found = Vec::new();
            for part in parts {
                let has = |recorded: &Recorded<'_>| recorded.payload(part.ordinal)?.bytes.map(|_| part);
                found.extend(handle.shared.files.history.look(part.index, has)?.flatten());
            }
            Ok(found)
        };
        blocking(search).await.ok_or(Fault::Unknown)?
    }
}

impl Logged {
    /// Forgets the parts that are no longer needed, and searches for the new ones.
    pub async fn update(&mut self, handle: &Handle, needed: &[Part]) -> Result<(), Fault> {
        if !self.parts.is_empty() {
            let places: BTreeSet<_> = needed.iter().map(|part| (part.index, part.ordinal)).collect();
            self.parts.retain(|part| places.contains(&(part.index, part.ordinal)));
        }
        let new: Vec<Part> = needed.iter().filter(|part| part.index > self.searched).copied().collect();
        let newest = new.iter().map(|part| part.index).max();
        self.parts.extend(handle.in_log(new).await?);
        self.searched = newest.unwrap_or(self.searched);
        Ok(())
    }

    /// Takes the oldest parts out of the log, if all their holders keep them.
    pub async fn shrink(
        &mut self,
        handle: &Handle,
        placement: &Placement,
        checkpointer: &mpsc::Sender<Order>,
    ) -> Result<(), String> {
        let mut bytes = 0;
        let fits = |part: &&Part| {
            bytes += u64::from(part.len);
            bytes - u64::from(part.len) < BATCH
        };
        let ids: Vec<PartId> = self.parts.iter().take_while(fits).map(|part| part.id).collect();
        let Some(last) = ids.len().checked_sub(1) else { return Ok(()) };
        let census = handle.shared.census(placement, &ids).await;
        if !ids.iter().enumerate().all(|(nth, id)| census.is_kept(nth, &placement.holders(id))) {
            return Ok(());
        }
        let (handle, range) = (handle.clone(), (self.parts[0].index, self.parts[last].index));
        let (shared, (done, result)) = (handle.shared.clone(), oneshot::channel());
        let work = move || drop(done.send(erase(&handle, range, &ids.into_iter().collect())));
        // Without the checkpointer there is no result.
        let _ = checkpointer.send(Order::Rewrite(shared, Box::new(work)));
        match result.await.unwrap_or(Err(Trouble::Over)) {
            Ok(()) => drop(self.parts.drain(..=last)),
            Err(Trouble::Over) => {}
            Err(Trouble::Later(why) | Trouble::Damaged(why)) => return Err(why),
        }
        Ok(())
    }
}

/// Rewrites the log between two indexes without these parts.
fn erase(handle: &Handle, (first, last): (Index, Index), ids: &BTreeSet<PartId>) -> Result<(), Trouble> {
    let (shared, channel) = (handle.shared.clone(), handle.channel.clone());
    let is_beyond = |position: u64| {
        let next = handle.shared.files.history.place(position).map_err(Trouble::later)?;
        Ok::<_, Trouble>(next.is_some_and(|(next, _)| next > last.0))
    };
    let from = shared.files.history.before(first).map_err(Trouble::later)?;
    let rewriter = channel.with_log(|log| Ok(log.rewriter()))?;
    let mut rewriting = Rewriting { shared, channel, rewriter, journal: None };
    if !rewriting.parts()?.last().map_or(Ok(false), |closed| is_beyond(closed.next.0))? {
        rewriting.turn()?;
    }
    for segment in rewriting.parts()?.iter().filter(|segment| segment.next.0 > from) {
        if is_beyond(segment.first.0)? {
            break;
        }
        let freed = rewriting.rewrite(segment, |_, bytes| {
            let entry = Entry::parse(bytes).ok()?;
            entry::erase(bytes, |asked| {
                let recorded = Recorded::of(&entry, asked.request);
                recorded.is_some_and(|found| {
                    found.parts().any(|(part, id)| part.ordinal == asked.ordinal && ids.contains(&id))
                })
            })
        })?;
        rewriting.shared.numbers.given_back.add(freed.unwrap_or(0));
    }
    Ok(())
}
