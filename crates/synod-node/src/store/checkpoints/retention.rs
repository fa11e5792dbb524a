//! What the settings of a space mean for its checkpoints. The log can be trimmed only up to one of them.

use super::SavedCheckpoint;
use synod_core::fold::Fold;

/// So many checkpoints are kept within a limit of the history, so that it is exceeded by about one part in as many.
const STEPS: u64 = 4;

/// The settings of a space, at its newest checkpoint.
#[derive(Default)]
pub(crate) struct Retention {
    /// The limits of the history; 0 for none.
    bytes: u64,
    age_ms: u64,
    /// The newest time that is beyond that age.
    aged: u64,
    /// A checkpoint from before this time would keep the bodies of deleted tasks.
    outdated: u64,
}

impl Retention {
    /// `is_whole` tells whether the log begins with its first entry, and so can be folded without a checkpoint.
    pub fn of(fold: &Fold, is_whole: bool) -> Retention {
        // The newcomers of a council check every entry.
        if fold.council().is_some() {
            return Retention::default();
        }
        let settings = fold.settings();
        let aged = |age_ms| settings.pauses.aged(fold.time(), age_ms).0;
        let outdated =
            if is_whole && settings.retain_task_bodies == 0 { aged(settings.task_keep_ms) } else { 0 };
        let (bytes, age_ms) = (settings.retain_log_bytes, settings.retain_log_ms);
        Retention { bytes, age_ms, aged: aged(age_ms), outdated }
    }

    /// Whether a limit by age needs a checkpoint now, after one at this time.
    pub fn is_due(fold: &Fold, last: u64) -> bool {
        let age_ms = fold.settings().retain_log_ms;
        age_ms > 0 && fold.time().0 > last + age_ms / STEPS
    }

    /// The checkpoint up to which the log is trimmed. It is never the newest.
    pub fn floor<'c>(&self, all: &'c [SavedCheckpoint]) -> Option<&'c SavedCheckpoint> {
        let (newest, older) = all.split_last()?;
        older.iter().rfind(|saved| {
            self.bytes > 0 && saved.log_bytes + self.bytes <= newest.log_bytes
                || self.age_ms > 0 && saved.time <= self.aged
        })
    }

    /// The checkpoints to keep, given those that reading the past wants.
    pub(super) fn choose(
        &self,
        all: &[SavedCheckpoint],
        mut kept: Vec<SavedCheckpoint>,
    ) -> Vec<SavedCheckpoint> {
        if (self.bytes, self.age_ms) == (0, 0) {
            let outdated = kept.iter().take_while(|saved| saved.time < self.outdated).count();
            return kept.split_off(outdated.min(kept.len().saturating_sub(2)));
        }
        let step = |it: &SavedCheckpoint| {
            [(it.log_bytes, self.bytes), (it.time, self.age_ms)]
                .map(|(own, limit)| own.checked_div(limit.div_ceil(STEPS)))
        };
        let floor = self.floor(all).map_or(0, |floor| floor.index);
        let within = &all[all.partition_point(|saved| saved.index < floor)..];
        kept.extend(within.chunk_by(|one, other| step(one) == step(other)).map(|same| same[0].clone()));
        kept
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The checkpoints after one for each unit of time and of bytes.
    fn after(count: u64, retention: impl Fn(u64) -> Retention) -> Vec<SavedCheckpoint> {
        let mut all = Vec::new();
        for n in 1..=count {
            all.push(SavedCheckpoint { index: n, position: n, time: n, log_bytes: n, bytes: 0 });
            let kept = retention(n).choose(&all, super::super::keep(&all));
            all.retain(|saved| kept.contains(saved));
        }
        all
    }

    #[test]
    fn the_history_exceeds_a_limit_by_at_most_a_quarter() {
        for (count, (bytes, age_ms)) in (400..500).zip([(100, 0), (0, 100), (100, 300)].into_iter().cycle()) {
            let retention =
                |now: u64| Retention { bytes, age_ms, aged: now.saturating_sub(age_ms), outdated: 0 };
            let all = after(count, retention);
            let kept = count - retention(count).floor(&all).unwrap().index;
            assert!((100..=125).contains(&kept) && all.len() < 20, "{kept} in {all:?}");
        }
    }

    #[test]
    fn without_a_limit_a_checkpoint_goes_with_its_tasks() {
        for (keep, oldest) in [(30, 470..499), (0, 499..500)] {
            let all =
                after(500, |now| Retention { outdated: now.saturating_sub(keep), ..Retention::default() });
            assert!(oldest.contains(&all[0].time), "{all:?}");
        }
    }
}
