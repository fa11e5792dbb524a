//! The payloads of the whole state: which of them the log has to keep, and their redaction.

use super::Fold;
use crate::history::Needed;
use crate::ids::Index;
use crate::machine::Verdict;
use crate::machines::space as verbs;
use crate::refusal::{self, Refusal};
use crate::tables::{BodyView, Storage};
use std::collections::BTreeSet;
use std::ops::Range;

impl Fold {
    /// Visits the bodies that the log has to keep too. A deferred command may refer to its payloads when it runs.
    fn each_logged_body(&self, visit: &mut dyn FnMut(&BodyView<'_>)) {
        self.machines.queue.tables.each_body(&mut |body| {
            if body.storage != Storage::Memory {
                visit(body);
            }
        });
        self.machines.schedule.tables.each_body(visit);
        self.machines.ballot.tables.each_body(visit);
        self.machines.fleet.tables.each_body(visit);
    }

    /// The oldest index with a payload that the log has to keep. This reads all bodies.
    pub fn oldest(&self) -> Option<Index> {
        let mut oldest = self.machines.oldest().into_iter().chain(self.aliases.oldest()).min();
        self.each_logged_body(&mut |body| oldest = oldest.into_iter().chain([body.index]).min());
        oldest
    }

    /// What this state needs of the payloads at some indexes. This reads all bodies.
    pub fn needed(&self, indexes: Range<Index>) -> Needed<'_> {
        let (mut referred, mut held) = (self.machines.queue.sealed_places(&indexes), BTreeSet::new());
        let place = |body: &BodyView<'_>| indexes.contains(&body.index).then_some((body.index, body.ordinal));
        referred.extend(self.aliases.places().filter(|(index, _)| indexes.contains(index)));
        self.each_logged_body(&mut |body| referred.extend(place(body)));
        self.machines.each_body(&mut |body| held.extend(place(body)));
        Needed {
            machines: &self.machines,
            referred,
            held,
            retains_bodies: self.settings().retain_task_bodies == 1,
        }
    }

    pub(super) fn redact(&mut self, redact: &verbs::Redact<'_>) -> Verdict {
        if self.memo.confined.is_some() {
            return Err(refusal::denied(
                "the payloads of a request may be outside your prefixes; ask an admin of the whole space to erase them",
            ));
        }
        let more = redact.more.iter().map(|it| (it.index, &it.ordinals[..]));
        let all = std::iter::once((redact.index, &redact.ordinals[..])).chain(more);
        all.clone().try_for_each(|(index, ordinals)| self.check_erasable(index, ordinals))?;
        let held = self.erase(all.clone());
        for (index, ordinals) in all {
            if self.settings().rules().marks_redacted_parts() {
                self.machines.redact_parts(index, ordinals);
            }
            self.out.event(&verbs::PayloadsErased {
                erased: index,
                ordinals: ordinals.to_vec(),
                reason: redact.reason,
            });
        }
        self.out.reply(&verbs::Erased { held })
    }

    fn check_erasable(&self, index: Index, ordinals: &[u32]) -> Result<(), Refusal> {
        if index >= self.index || index.0 == 0 {
            return Err(refusal::not_found(format!(
                "no request has the index {index}; give the index of the request that carried the payload (`synod log show` lists them)"
            )));
        }
        if let Some((ordinal, alias)) =
            ordinals.iter().find_map(|ordinal| Some((ordinal, self.aliases.get(index, *ordinal)?)))
        {
            return Err(refusal::conflict(format!(
                "{index}.{ordinal} stands for a payload of an earlier request; erase {}.{} instead",
                alias.index, alias.ordinal
            )));
        }
        Ok(())
    }

    /// Erases from state the bytes of the payloads of some requests (all if no ordinal is given), and returns how many state holds. Chains and canonical state do not change.
    pub fn erase<'o>(&mut self, requests: impl IntoIterator<Item = (Index, &'o [u32])>) -> u64 {
        let mut places = BTreeSet::new();
        for (index, ordinals) in requests {
            places.extend(ordinals.iter().map(|ordinal| (index, Some(*ordinal))));
            places.extend(ordinals.is_empty().then_some((index, None)));
        }
        let meant = |body: &BodyView<'_>| {
            [None, Some(body.ordinal)].iter().any(|it| places.contains(&(body.index, *it)))
        };
        self.machines.erase(&meant) + self.space.erase(&meant)
    }
}
