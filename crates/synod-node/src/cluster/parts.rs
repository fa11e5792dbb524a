//! The parts of artefacts in a cluster: a distributed hash table next to the log ([ADR 41](../../../../docs/adr/0041-artefacts-on-many-nodes.md)).
//!
//! ```text
//!   blob.part ─▶ its bytes to 3 holders ─▶ 2 have flushed ─▶ the request, without them ─▶ log ─▶ state
//!                       │                                                                        │
//!                SPACE/parts/NAME ◀── repair: fetch what is missing, drop what is not needed ◀───┘
//! ```
//!
//! State says which parts must exist, and the members of the space say where. There is no other index.
//! A part is checked against its name whenever it is read or received, so a wrong opinion about the members costs a detour, never wrong bytes.
//!
//! Invariants:
//! - A request is written only after two nodes have flushed its parts, or the only one.
//! - A needed copy is dropped, from a file or the log, only when all holders have confirmed theirs.
//! - An unneeded copy is dropped only when no request that stored it can still be decided.
//!
//! A node that runs alone leaves new parts in its log. It has files only after a restore, or after it has left a cluster.
//!
//! Modules: `placement`: the holders of a part; `store`: the files of one node; `remote`: those of any node; `write`, `read`; `repair`: the walk over all parts; `old`: parts in the log; `report`: numbers for people.

mod old;
mod placement;
mod read;
mod remote;
mod repair;
mod report;
mod store;
mod write;

pub use placement::COPIES;
pub use read::{Missing, gather};
pub(crate) use repair::Repair;
pub use repair::run as repair;
pub use report::Usage;
pub use report::{report, reports, sole_copies};
pub use store::{FOLDER, Store};
pub(crate) use write::{may_carry, submit};

use crate::node::fault::Trouble;
use crate::node::{Fault, Handle};
use crate::space::shared::Shared;
use crate::store::redactor::Erasure;
use crate::store::rewriting::Rewriting;
use crate::support::mutex::locked;
use crate::support::task::blocking;
use std::collections::BTreeMap;
use synod_core::fold::Fold;
use synod_core::ids::Index;
use synod_core::parts::Part;

/// Keeps one of each name: equal parts of several blobs are one file.
pub(crate) fn dedup(parts: &mut Vec<Part>) {
    parts.sort_by_key(|part| part.id);
    parts.dedup_by_key(|part| part.id);
}

impl Shared {
    /// Whether parts of this space can be outside of its log.
    pub(crate) fn has_parts(&self) -> bool {
        self.cluster.is_some() || self.store.exists()
    }

    /// Those of the needed parts that a backup copies as files, and the lost ones, which must not prevent that.
    pub(crate) fn copyable(&self, needed: Vec<Part>) -> (Vec<Part>, Vec<Part>) {
        let lost = locked(&self.repair).lost.clone();
        let (mut lost, mut needed): (Vec<Part>, Vec<Part>) =
            needed.into_iter().partition(|part| lost.contains(&(part.id, part.index)));
        needed.retain(|part| self.cluster.is_some() || self.store.has(&part.id));
        [&mut needed, &mut lost].into_iter().for_each(dedup);
        lost.retain(|part| needed.binary_search_by_key(&part.id, |other| other.id).is_err());
        (needed, lost)
    }
}

impl Handle {
    /// The parts that must exist in files, according to the state of this node.
    ///
    /// `None` while an older release leads, because state would not record their redaction.
    async fn needed(&self) -> Result<Option<Vec<Part>>, Fault> {
        let channel = self.channel.clone();
        let look =
            |fold: &Fold| fold.settings().rules().marks_redacted_parts().then(|| fold.machines.blob.needed());
        let needed = blocking(move || channel.with_state(move |_, fold| Ok(look(fold))).ok());
        needed.await.flatten().ok_or_else(Shared::stopped)
    }
}

/// Overwrites this node's copies of the parts that redactions mean, unless another blob contains the same part.
pub(crate) fn redact<'e>(
    rewriting: &Rewriting,
    erasures: impl Iterator<Item = &'e Erasure>,
) -> Result<(), Trouble> {
    let Rewriting { shared, channel, .. } = rewriting;
    let mut meant = BTreeMap::new();
    for what in erasures.filter(|_| shared.has_parts()) {
        let index = Index(what.index);
        let looked = shared.history.look_behind(index, |recorded| {
            meant.extend(
                recorded.parts().filter(|(part, _)| what.means(part.ordinal)).map(|(_, id)| (id, index)),
            );
        });
        looked.map_err(Trouble::later)?;
    }
    if meant.is_empty() {
        return Ok(());
    }
    for part in channel.with_state(|_, fold| Ok(fold.machines.blob.needed()))? {
        meant.remove(&part.id);
    }
    let erased = meant.iter().try_for_each(|(id, index)| shared.store.redact(id, *index));
    erased.and_then(|()| shared.store.clear()).map_err(Trouble::later)
}
