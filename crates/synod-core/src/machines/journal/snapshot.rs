//! The command `snapshot`: stores the state that an agent computed from a journal's events.

use super::append::{at_revision, check_length};
use super::*;
use crate::refusal::{conflict, exhausted};
use std::collections::BTreeMap;

impl Journals {
    pub(super) fn snapshot(&mut self, cx: &Context<'_>, snapshot: &Snapshot<'_>, out: &mut Out) -> Verdict {
        let journal = self.existing(snapshot.journal)?;
        check_length(cx.settings, snapshot.state.len)?;
        if let Some(kind) = snapshot.r#type {
            crate::machines::check_name("snapshot type", kind)?;
        }
        let Snapshot { journal: name, revision, .. } = *snapshot;
        let range = self.tables.events.range(journal);
        if revision >= range.end {
            let text = format!(
                "`{name}` is at revision {}, so there is no state at {revision}; send a lower revision",
                range.end - 1
            );
            return Err(at_revision(conflict(text), self.revision(journal)));
        }
        let begins = self.begins(journal);
        if revision < begins || revision + 1 < range.start {
            // Events before `begins` belong to the journal that was deleted.
            let oldest = range.start.max(begins);
            let text = format!(
                "a snapshot of revision {revision} is too old: `{name}` begins at revision {oldest}; store a newer one"
            );
            return Err(gone(text).current(oldest, None));
        }
        let kind = match snapshot.r#type {
            None => 0,
            Some(kind) => {
                self.check_types(cx.settings, category_of(name), vec![kind])?;
                self.add_type(self.category(journal), kind)
            }
        };
        let mut types: Vec<u64> = self.snapshots_of(journal).map(|(kind, _, _)| kind).collect();
        types.dedup();
        if !types.contains(&kind) && types.len() >= SNAPSHOT_TYPES_MAX {
            return Err(exhausted(format!(
                "`{name}` has snapshots of {SNAPSHOT_TYPES_MAX} types, the maximum; use one of these types"
            )));
        }
        let known = |at: (u64, u64, &Stored)| (at.0 == kind).then_some(at.1);
        let newer = self.snapshots_of(journal).filter_map(known).filter(|of| *of > revision).count();
        let kept = newer < SNAPSHOTS_KEPT;
        if kept {
            self.drop_snapshots(journal, |of, at| (of, at) == (kind, revision));
            let (index, ordinal) = (cx.moment.index, snapshot.state.ordinal);
            let mention = self.mention(cx, &snapshot.state, out);
            self.tables.snapshot_places.put((index, ordinal));
            self.tables.snapshots.put((journal, kind, revision), Stored { index, ordinal, mention });
            let oldest = self.snapshots_of(journal).rev().filter_map(known).nth(SNAPSHOTS_KEPT - 1);
            self.drop_snapshots(journal, |of, at| of == kind && oldest.is_some_and(|oldest| at < oldest));
            out.event(&JournalSnapshotted { journal: name, revision });
        }
        let newest = self.snapshots_of(journal).rev().find_map(known).unwrap_or(revision);
        out.reply(&Snapshotted { kept, newest })
    }

    /// Refuses to load a journal with missing events and no matching snapshot. Lists the existing snapshots.
    pub(super) fn not_loadable(&self, journal: Serial, load: &Load<'_>, oldest: u64) -> Refusal {
        let name = load.journal;
        let mut newest = BTreeMap::<u64, u64>::new();
        newest.extend(self.snapshots_of(journal).map(|(kind, at, _)| (kind, at)));
        let category = self.category(journal);
        let existing = newest.into_iter().map(|(kind, at)| match self.type_name(category, kind) {
            Some(kind) => format!("type `{kind}` at revision {at}"),
            None => format!("no type at revision {at}"),
        });
        let existing = existing.collect::<Vec<_>>().join(", ");
        let gap = format!("events of `{name}` before revision {oldest} were removed");
        let wanted = load.r#type.map_or("without a type".into(), |kind| format!("of type `{kind}`"));
        gone(match existing.as_str() {
            "" => format!("{gap}, and there is no snapshot; use `read` for the events that are left"),
            _ => format!("{gap}, and no snapshot {wanted} includes them; load an existing one: {existing}"),
        })
        .current(oldest, None)
    }
}
