//! Decides which payloads of old requests a state still needs.

use super::{Declared, Recorded};
use crate::ids::Index;
use crate::machine::Machine as _;
use crate::machines::queue::Queues;
use crate::registry::Machines;
use std::collections::BTreeSet;

/// What a payload in the log is good for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Use {
    /// Replies read it from the log: it must outlast a trim.
    Referred,
    /// A fold from an older checkpoint needs it, until state lets it go.
    Held,
    /// It is part of the history, until that is trimmed.
    History,
    /// Nothing: it can be removed.
    Dead,
}

/// What a state needs of the payloads at some indexes; see [`Fold::needed`](crate::fold::Fold::needed).
#[derive(Debug)]
pub struct Needed<'m> {
    pub(crate) machines: &'m Machines,
    /// Places that no machine can look up by their index.
    pub(crate) referred: BTreeSet<(Index, u32)>,
    pub(crate) held: BTreeSet<(Index, u32)>,
    pub(crate) retains_bodies: bool,
}

impl Needed<'_> {
    /// The use of each payload of the request at one of those indexes, by ordinal.
    pub fn uses(&self, recorded: &Recorded<'_>, index: Index) -> Vec<Use> {
        let mut declared = vec![None; recorded.payloads as usize];
        for one in recorded.declared() {
            declared.get_mut(one.payload.ordinal as usize).into_iter().for_each(|own| *own = Some(one));
        }
        (0..).zip(declared).map(|(ordinal, declared)| self.of(recorded, (index, ordinal), declared)).collect()
    }

    fn of(
        &self,
        recorded: &Recorded<'_>,
        (index, ordinal): (Index, u32),
        declared: Option<Declared<'_>>,
    ) -> Use {
        let (queues, mut record) = (&self.machines.queue, Vec::new());
        if self.referred.contains(&(index, ordinal)) || queues.refers_to(index, ordinal) {
            return Use::Referred;
        }
        if let Some(command) =
            recorded.commands().iter().find(|it| Machines::recall(it, ordinal, &mut record).is_some())
        {
            return if self.machines.keeps(index, command, ordinal) { Use::Referred } else { Use::Dead };
        }
        // Events quote texts for as long as the history is kept.
        let Some(declared) = declared.filter(|it| !it.is_deferred && !it.is_text) else {
            return Use::History;
        };
        if self.retains_bodies || declared.spec.machine_tag != Queues::TAG {
            return Use::History;
        }
        let has_task = declared.task.is_some_and(|task| queues.has(task));
        if has_task || self.held.contains(&(index, ordinal)) { Use::Held } else { Use::Dead }
    }
}
