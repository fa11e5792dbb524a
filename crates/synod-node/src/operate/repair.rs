//! The walk over all parts of a space, which every node does by itself. Joining, leaving, draining and repair are all this walk.
//!
//! | a part is | and | so |
//! |---|---|---|
//! | needed here | missing | fetch it |
//! | needed on other nodes | here | drop it when they keep it |
//! | needed | in the log | erase it there when its holders keep it |
//! | not needed | here | drop it when its request cannot come any more |

use crate::common::status::Usage;
use crate::handle::Handle;
use crate::node::Node;
use crate::parts::old::Logged;
use crate::parts::placement::Placement;
use crate::parts::write::DEADLINE;
use crate::store::parts::Repair;
use crate::support::mutex::locked;
use crate::support::task::blocking;
use futures_util::future::join_all;
use std::collections::{BTreeMap, BTreeSet};
use std::error::Error;
use std::sync::Arc;
use std::time::{Duration, Instant};
use synod_core::machine::Machine;
use synod_core::machines::blob::Blobs;
use synod_core::parts::{Part, PartId};
use synod_raft::Member;

/// How often the node looks whether a walk is due.
const LOOK: Duration = Duration::from_millis(500);
/// The time between two walks if nothing has changed.
const REST: Duration = Duration::from_secs(30);
/// The time after a walk that has failed.
const AGAIN: Duration = Duration::from_secs(5);
/// After this time, the request that stored a part has been proposed or dropped.
const GRACE: Duration = DEADLINE.saturating_add(Duration::from_secs(5));
/// Parts that are fetched at once.
const PARALLEL: usize = 8;
/// Bytes that are read and checked after each rest, to find damage in parts that no client reads.
const SCRUB: usize = 32 << 20;

type Failure = Box<dyn Error + Send + Sync>;

/// What one space remembers between its walks.
#[derive(Default)]
struct Walker {
    /// What the last walk that left nothing to do has seen: the members, and the newest event about blobs.
    seen: Option<(Placement, u64)>,
    /// The earliest time of the next walk, and that of the next scrub.
    not_before: Option<Instant>,
    scrub_at: Option<Instant>,
    /// The last part that was checked.
    scrubbed: Option<PartId>,
    logged: Logged,
    /// The last walk found no part, needed or stored.
    is_empty: bool,
    /// The members of the cluster at the last walk, if the space had no blob then.
    empty: Option<Arc<BTreeMap<u64, Member>>>,
}

/// Walks the spaces of a node, again and again.
pub async fn run(node: Arc<Node>) {
    let mut walkers = BTreeMap::<u32, Walker>::new();
    loop {
        let handles = node.handles();
        if walkers.len() > handles.len() {
            walkers.retain(|number, _| handles.iter().any(|handle| handle.number() == *number));
        }
        for handle in handles {
            if handle.shared.has_parts() {
                walkers.entry(handle.number()).or_default().look(&node, &handle).await;
            }
        }
        // A node that runs alone gets no new files.
        if walkers.is_empty() && node.cluster().is_none() {
            return;
        }
        tokio::time::sleep(LOOK).await;
    }
}

/// Waits until this node has folded every entry that was proposed before; false if that cannot be known now.
async fn catch_up(handle: &Handle) -> bool {
    let Some(cluster) = &handle.shared.cluster else { return true };
    let Some((group, proposed)) = cluster.group(handle.space()).zip(cluster.proposed(handle.space()).await)
    else {
        return false;
    };
    let begun = Instant::now();
    while group.taken() < proposed && begun.elapsed() < LOOK {
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    group.taken() >= proposed
}

impl Walker {
    /// Walks if something has changed, was left to do, or the rest is over.
    async fn look(&mut self, node: &Node, handle: &Handle) {
        let (now, announced) = (Instant::now(), handle.announced(Blobs::TAG).0);
        let scrubs = self.scrub_at.is_none_or(|at| at <= now);
        let members = node.cluster().map(|cluster| cluster.contacts.members());
        // Most spaces have no blobs, and cost nothing here.
        if self.empty.as_ref().zip(members.as_ref()).is_some_and(|(old, now)| Arc::ptr_eq(old, now))
            && self.seen.as_ref().is_some_and(|seen| seen.1 == announced)
        {
            if !scrubs {
                return;
            }
            if !handle.shared.files.parts.exists() {
                self.scrub_at = Some(now + REST);
                return;
            }
        }
        let seen = (Placement::of(&handle.shared), announced);
        if !scrubs && self.seen.as_ref() == Some(&seen) {
            self.empty = members.filter(|_| self.is_empty);
            return;
        }
        if self.not_before.is_some_and(|at| now < at) {
            return;
        }
        let mut scrubbed = Ok(());
        if scrubs {
            self.scrub_at = Some(now + REST);
            scrubbed = self.scrub(handle).await;
        }
        let walked = self.walk(node, handle, &seen.0).await.and_then(|is_done| scrubbed.map(|()| is_done));
        self.seen = matches!(walked, Ok(true)).then_some(seen);
        self.empty = members.filter(|_| self.is_empty);
        if walked.is_err() {
            self.not_before = Some(Instant::now() + AGAIN);
        }
        let lost = locked(&handle.shared.files.repair).usage.lost;
        let why = walked.err().map(|why| format!("cannot repair: {why}; retrying")).or_else(|| {
            (lost > 0).then(|| format!("{lost} parts are on no node; find their blobs with `synod blob where`, then delete these and store them again"))
        });
        handle.shared.degrade("artefacts", why);
    }

    /// Reads some parts, which removes the damaged ones.
    async fn scrub(&mut self, handle: &Handle) -> Result<(), Failure> {
        let after = self.scrubbed.take();
        let scrubbed = handle.shared.with_store(move |store| {
            store.clear()?;
            let mut bytes = 0;
            for part in store.list()?.into_iter().filter(|part| Some(*part) > after) {
                bytes += store.get(&part).ok().flatten().map_or(0, |bytes| bytes.len()).max(16 << 10);
                if bytes >= SCRUB {
                    return Ok(Some(part));
                }
            }
            Ok(None)
        });
        self.scrubbed = scrubbed.await?;
        Ok(())
    }

    /// Returns whether nothing is left to do.
    async fn walk(&mut self, node: &Node, handle: &Handle, placement: &Placement) -> Result<bool, Failure> {
        let (shared, begun) = (&handle.shared, Instant::now());
        let (redactions, is_current) = (shared.files.parts.redactions(), catch_up(handle).await);
        let listing = Instant::now();
        let Some(needed) = handle.needed().await? else { return Ok(false) };
        let stored = shared.with_store(crate::parts::Store::list).await?;
        self.is_empty = needed.is_empty() && stored.is_empty();
        let (all, nodes) = (needed.clone(), placement.clone());
        let plan = blocking(move || Plan::of(all, stored, &nodes)).await.ok_or("the plan failed")?;
        // Listing takes at most a tenth of the time.
        self.not_before = Some(listing + listing.elapsed() * 10);
        self.logged.update(handle, &needed).await?;
        let Plan { mut usage, mut missing, surplus, garbage } = plan;
        let logged: BTreeSet<PartId> = self.logged.parts.iter().map(|part| part.id).collect();
        match shared.cluster {
            Some(_) => usage.in_log = logged.len() as u64,
            None => missing.retain(|part| !logged.contains(&part.id)),
        }

        let ids: Vec<PartId> = missing.iter().chain(&surplus).map(|part| part.id).collect();
        let census = shared.census(placement, &ids).await;
        let is_known = is_current && census.0.len() == placement.0.len();
        let (mut fetchable, mut lost) = (Vec::new(), BTreeSet::new());
        for (nth, part) in missing.iter().enumerate() {
            if logged.contains(&part.id) || !census.copies(nth).is_empty() {
                fetchable.push(*part);
            } else if is_known {
                lost.insert((part.id, part.index));
            }
        }
        usage.missing = (missing.len() - lost.len()) as u64;
        usage.lost = lost.iter().filter(|(id, _)| placement.ranked(id)[0].is_here).count() as u64;
        let is_done = is_current && usage.missing + usage.surplus + usage.in_log == 0 && garbage.is_empty();
        let is_draining = placement.0.iter().any(|node| node.is_here && node.member.is_draining);
        *locked(&shared.files.repair) = Repair { usage, lost, is_draining };

        let is_kept =
            |(nth, part): &(usize, &Part)| census.is_kept(missing.len() + nth, &placement.holders(&part.id));
        let kept: Vec<PartId> = surplus.iter().enumerate().filter(is_kept).map(|(_, part)| part.id).collect();
        let expired = begun.checked_sub(GRACE).filter(|_| is_current);
        let dropped = shared.with_store(move |store| {
            kept.iter().try_for_each(|part| store.remove_older(part, begun).map(drop))?;
            let Some(expired) = expired else { return Ok(()) };
            store.forget(expired);
            garbage.iter().try_for_each(|part| store.remove_older(part, expired).map(drop))
        });
        dropped.await?;
        // A full disk gets room by shrinking the log.
        let fetched = fetch(handle, placement, &fetchable, redactions).await;
        if shared.cluster.is_some() {
            self.logged.shrink(handle, placement, &node.checkpointer).await?;
        }
        fetched.map(|()| is_done)
    }
}

/// Fetches missing parts until the members change. Fails if this node cannot store them.
async fn fetch(
    handle: &Handle,
    placement: &Placement,
    parts: &[Part],
    redactions: u64,
) -> Result<(), Failure> {
    let shared = &handle.shared;
    for some in parts.chunks(PARALLEL) {
        if Placement::of(shared) != *placement || shared.files.parts.redactions() != redactions {
            break;
        }
        let fetched = join_all(some.iter().map(|part| handle.fetch(*part, "", redactions))).await;
        for (part, result) in some.iter().zip(fetched) {
            match result {
                Ok(()) => {
                    let usage = &mut locked(&shared.files.repair).usage;
                    (usage.missing, usage.parts) = (usage.missing - 1, usage.parts + 1);
                    usage.bytes += u64::from(part.len);
                }
                // It was redacted, or its source has just failed. The next walk finds out.
                Err(error)
                    if matches!(
                        error.kind(),
                        std::io::ErrorKind::Interrupted | std::io::ErrorKind::Other
                    ) => {}
                Err(error) => return Err(error.into()),
            }
        }
    }
    Ok(())
}

/// The differences between what this node has and what it should have.
#[derive(Default)]
struct Plan {
    usage: Usage,
    missing: Vec<Part>,
    surplus: Vec<Part>,
    garbage: Vec<PartId>,
}

impl Plan {
    fn of(mut needed: Vec<Part>, mut stored: BTreeSet<PartId>, placement: &Placement) -> Plan {
        let mut plan = Plan::default();
        crate::store::parts::dedup(&mut needed);
        for part in needed {
            let has = stored.remove(&part.id);
            if has {
                plan.usage.parts += 1;
                plan.usage.bytes += u64::from(part.len);
            }
            match (has, placement.is_here(&part.id)) {
                (false, true) => plan.missing.push(part),
                (true, false) => plan.surplus.push(part),
                _ => {}
            }
        }
        // In the order of the log, which some are read from.
        plan.missing.sort_by_key(|part| part.index);
        plan.usage.surplus = plan.surplus.len() as u64;
        Plan { garbage: stored.into_iter().collect(), ..plan }
    }
}
