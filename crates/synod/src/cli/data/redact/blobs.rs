//! Tells the blobs that only the selected runs name from those that others need.
//!
//! A blob counts the bodies that mention it or contain its name. It belongs to the runs if all of those are theirs, and the log has no mention by others.

use super::search::Found;
use std::collections::{BTreeMap, BTreeSet};
use synod_core::codec::Reader;
use synod_core::content;
use synod_core::entry::{Detached, Digest};
use synod_core::fold::Fold;
use synod_core::history::{Recorded, Use};
use synod_core::ids::{Index, Millis, Serial};
use synod_core::machines::{Command, queue};

/// The blobs that the selected payloads mention.
#[derive(Default)]
pub struct Mentioned {
    /// Each with whether it is the large result of a step, which no other task has.
    blobs: BTreeMap<Digest, bool>,
    /// The requests that mention one outside of queues, each with the number of its payloads.
    elsewhere: BTreeMap<Index, (Vec<u8>, u32)>,
}

impl Mentioned {
    /// Notes the mentions in some payloads of the request with these bytes.
    pub fn note(&mut self, index: Index, bytes: &[u8], recorded: &Recorded<'_>, ordinals: &[u32]) {
        for command in recorded.commands() {
            if let Command::Queue(queue::Command::Step(step)) = command
                && step.form == Some(queue::StepForm::Blob)
            {
                let result = step.result.filter(|it| ordinals.contains(&it.ordinal));
                self.blobs.extend(result.iter().flat_map(|it| it.blobs).map(|hash| (*hash, true)));
            }
        }
        for ours in recorded.declared().into_iter().filter(|it| ordinals.contains(&it.payload.ordinal)) {
            for hash in ours.payload.blobs {
                self.blobs.entry(*hash).or_default();
                if ours.spec.machine != "queue" {
                    self.elsewhere.entry(index).or_insert_with(|| (bytes.to_vec(), recorded.payloads));
                }
            }
        }
    }

    /// Their names, each with whether it is erased with these tasks and payloads.
    pub fn named(
        &self,
        fold: &Fold,
        tasks: &[u64],
        found: &[Found],
        foreign: &BTreeSet<Digest>,
    ) -> BTreeMap<String, bool> {
        let places =
            found.iter().flat_map(|it| it.ordinals.iter().map(|ordinal| (Index(it.index), *ordinal)));
        let own = self.counts(fold, tasks, &places.collect());
        let is_own = |hash: &Digest| {
            let forms = [*hash, content::named(hash)];
            let bodies = forms.iter().filter_map(|listed| own.get(listed)).sum();
            !forms.iter().any(|listed| foreign.contains(listed))
                && fold.machines.blob.is_kept_by(hash, bodies)
        };
        let mut blobs = BTreeMap::<String, bool>::new();
        for (listed, is_result) in self.blobs.iter().filter(|_| !tasks.is_empty()) {
            for hash in fold.machines.blob.listed_as(listed) {
                *blobs.entry(content::name(&hash).to_string()).or_default() |= *is_result || is_own(&hash);
            }
        }
        blobs
    }

    /// How often the state counts each blob for these tasks and places.
    fn counts(&self, fold: &Fold, tasks: &[u64], places: &BTreeSet<(Index, u32)>) -> BTreeMap<Digest, u64> {
        let mut counts = BTreeMap::new();
        let mut count = |hash: &Digest| *counts.entry(*hash).or_default() += 1;
        tasks.iter().flat_map(|task| fold.machines.queue.mentions_of(Serial(*task))).for_each(&mut count);
        fold.machines.each_body(&mut |body| {
            body.blobs.iter().filter(|_| places.contains(&(body.index, body.ordinal))).for_each(&mut count);
        });
        let needed = std::cell::LazyCell::new(|| fold.needed(Index(0)..fold.index().next()));
        for (index, (bytes, payloads)) in &self.elsewhere {
            let payloads = vec![Detached { salt: &[], bytes: None }; *payloads as usize];
            let Some(recorded) = Recorded::read(Reader::with_payloads(bytes, &payloads), Millis(0)) else {
                continue;
            };
            let uses = needed.uses(&recorded, *index);
            let kept = recorded.declared().into_iter().filter(|it| {
                let ordinal = it.payload.ordinal;
                it.spec.machine != "queue"
                    && places.contains(&(*index, ordinal))
                    && uses.get(ordinal as usize) == Some(&Use::Referred)
            });
            kept.flat_map(|it| it.payload.blobs).for_each(&mut count);
        }
        counts
    }
}
