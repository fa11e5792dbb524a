//! Timers: ends of delays and leases, deletion of ended items.

use super::*;
use crate::machines::{forget_at, is_surplus};

impl Pipelines {
    pub(super) fn fall_due_one(&mut self, job: Serial, now: Millis, settings: &Settings, out: &mut Out) {
        match self.tables.leases.get(job) {
            Some(lease) if lease.until <= now => self.expire(job, "lease", now, settings, out),
            Some(_) => self.expire(job, "timeout", now, settings, out),
            None => {
                self.tables.timers.del(job);
                self.complete(job, now, out);
            }
        }
    }

    /// Deletes items that ended long ago, as far as the budget allows. An item costs as much as it has jobs.
    pub(super) fn forget_due(
        &mut self,
        pipeline: Serial,
        now: Millis,
        settings: &Settings,
        budget: &mut u64,
        out: &mut Out,
    ) {
        let mut items = 0;
        let mut next = None;
        let oldest = |own: &Self| own.tables.ended.under(pipeline).next().map(|(_, at, _)| at);
        while let Some(at) = oldest(self) {
            let due = forget_at(at, settings.item_keep_ms, settings);
            let kept = self.tables.kept.get(pipeline).copied().unwrap_or(0);
            if due > now && !is_surplus(kept, settings.item_keep_max, settings) {
                next = Some(due);
                break;
            }
            if *budget == 0 {
                next = Some(now);
                break;
            }
            let jobs = self.forget_oldest(pipeline).unwrap_or(0);
            *budget = budget.saturating_sub(jobs.max(1));
            items += 1;
        }
        self.tables.keep.set_or_del(pipeline, next);
        if items > 0 {
            out.event(&ItemsForgotten { pipeline: self.pipeline_name(pipeline), items });
        }
    }
}
