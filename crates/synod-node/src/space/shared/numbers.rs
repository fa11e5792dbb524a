//! The counters of a space, and its status.

use crate::common::status::{Count, Histogram, SpaceStatus};
use crate::space::shared::Shared;
use crate::support::mutex::locked;

/// Counters maintained by the loop.
#[derive(Debug, Default)]
pub(crate) struct Numbers {
    pub index: Count,
    pub entries: Count,
    pub epoch: Count,
    pub time: Count,
    /// System clock minus replicated time at the newest entry, as two's complement.
    pub lag: Count,
    pub parked: Count,
    pub requests: Count,
    pub entries_written: Count,
    pub pulses: Count,
    pub withdrawn: Count,
    pub batch_last: Count,
    pub batch_max: Count,
    pub log_bytes: Count,
    pub trail_bytes: Count,
    pub checkpoint_index: Count,
    pub checkpoint_bytes: Count,
    pub checkpoints_made: Count,
    pub rewritten: Count,
    pub given_back: Count,
    pub dead_bytes: Count,
    pub erasures: Count,
    pub erasure_parts: Count,
    pub overloaded: Count,
    pub full: Count,
    pub exhausted: Count,
    pub deadlines: Count,
    pub listeners: Count,
    pub restart_requests: Count,
    pub restart_ms: Count,
    pub syncs: Histogram,
    /// Some of these as the last list for a backup has found them, and the count of that change.
    pub noticed: std::sync::Mutex<([u64; 7], u64)>,
}

impl Shared {
    pub fn status(&self) -> SpaceStatus {
        let n = &self.numbers;
        let pushes = *self.news.pushes.borrow();
        let mut degraded = locked(&self.degraded).clone();
        degraded.extend(self.memory.refusal().map(|exhausted| format!("memory: {exhausted}")));
        let room = &self.files.room;
        if let Some(full) = room.refusal(true) {
            degraded.retain(|line| !line.starts_with("disk"));
            degraded.push(format!("disk: {full}"));
        }
        let warnings = [
            ("memory", self.memory.warning()),
            ("disk", room.warning(n.log_bytes.get())),
            ("callers", self.callers.warning(self.source.elapsed())),
        ];
        let (disk_free_bytes, disk_margin_bytes) = room.measure();
        SpaceStatus {
            space: self.name.clone(),
            index: n.index.get(),
            entries: n.entries.get(),
            epoch: n.epoch.get(),
            time: n.time.get(),
            lag_ms: n.lag.get() as i64,
            parked: n.parked.get(),
            work_queued: self.queues.normal.requests.get(),
            relief_queued: self.queues.reserved.requests.get(),
            requests: n.requests.get(),
            entries_written: n.entries_written.get(),
            pulses: n.pulses.get(),
            withdrawn: n.withdrawn.get(),
            batch_last: n.batch_last.get(),
            batch_max: n.batch_max.get(),
            syncs: n.syncs.count(),
            sync_p50_us: n.syncs.percentile(50.0),
            sync_p99_us: n.syncs.percentile(99.0),
            log_bytes: n.log_bytes.get(),
            trail_bytes: n.trail_bytes.get(),
            checkpoint_index: n.checkpoint_index.get(),
            checkpoint_bytes: n.checkpoint_bytes.get(),
            checkpoints_made: n.checkpoints_made.get(),
            parts_rewritten: n.rewritten.get(),
            bytes_given_back: n.given_back.get(),
            bytes_dead: n.dead_bytes.get(),
            erasures_under_way: n.erasures.get(),
            artefacts: locked(&self.files.repair).usage,
            artefact_parts_damaged: self.files.parts.damaged.load(std::sync::atomic::Ordering::Relaxed),
            overloaded: n.overloaded.get(),
            full: n.full.get(),
            exhausted: n.exhausted.get(),
            deadlines: n.deadlines.get(),
            listeners: n.listeners.get(),
            restart_requests: n.restart_requests.get(),
            restart_ms: n.restart_ms.get(),
            push_endpoints: pushes.endpoints,
            push_open: pushes.open,
            push_disabled: pushes.disabled,
            push_in_flight: pushes.in_flight,
            push_started: pushes.started,
            push_delivered: pushes.delivered,
            push_failed: pushes.failed,
            push_unknown: pushes.unknown,
            erasure_parts_left: n.erasure_parts.get(),
            state_bytes: self.weight.now.get(),
            memory_needed_bytes: self.memory.needed(),
            memory_limit_bytes: self.memory.allowed,
            disk_free_bytes,
            disk_margin_bytes,
            degraded,
            warnings: warnings
                .into_iter()
                .filter_map(|(about, why)| Some(format!("{about}: {}", why?)))
                .collect(),
        }
    }
}
