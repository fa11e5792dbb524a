//! The parts of artefacts in a cluster: a distributed hash table next to the log ([ADR 41](../../../docs/adr/0041-artefacts-on-many-nodes.md)).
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
//! Modules: `placement`: the holders of a part; `remote`: the files of any node; `write`, `read`; `old`: parts in the log.
//! The files of this node are in `store/parts`, and the walk over all parts in `operate/repair`.

pub(crate) mod old;
pub(crate) mod placement;
mod read;
mod remote;
pub(crate) mod write;

pub use crate::common::status::Usage;
pub use crate::operate::gather::gather;
pub use crate::operate::repair::run as repair;
pub use crate::operate::report::{report, reports, sole_copies};
pub use crate::store::parts::{FOLDER, Store};
pub use placement::COPIES;
pub use read::Missing;
pub(crate) use write::{may_carry, submit};

use crate::common::fault::Fault;
use crate::handle::Handle;
use crate::space::shared::Shared;
use crate::support::task::blocking;
use synod_core::fold::Fold;
use synod_core::parts::Part;

impl Handle {
    /// The parts that must exist in files, according to the state of this node.
    ///
    /// `None` while an older release leads, because state would not record their redaction.
    pub(crate) async fn needed(&self) -> Result<Option<Vec<Part>>, Fault> {
        let channel = self.channel.clone();
        let look =
            |fold: &Fold| fold.settings().rules().marks_redacted_parts().then(|| fold.machines.blob.needed());
        let needed = blocking(move || channel.with_state(move |_, fold| Ok(look(fold))).ok());
        needed.await.flatten().ok_or_else(Shared::stopped)
    }
}
