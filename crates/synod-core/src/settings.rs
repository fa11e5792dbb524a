//! Replicated settings: limits, windows and defaults of a space.
//!
//! The command `space.set` changes them, never a flag of one node, because every replica must refuse the same requests.
//! A setting added after a space was created has there the value that changes nothing (`before`), so an upgrade does not change the meaning of old logs.
//! Each has a name with its unit, a range, and a default that is safe without configuration.

use crate::codec::{Malformed, Reader, Wire};
use crate::pauses::Pauses;
use crate::refusal::{self, Refusal};
use crate::rules::Rules;

/// The description of one setting.
#[derive(Clone, Copy, Debug)]
pub struct Setting {
    /// Its name, with the unit last.
    pub name: &'static str,
    /// What it limits.
    pub about: &'static str,
    /// Its default.
    pub default: u64,
    /// The smallest valid value.
    pub min: u64,
    /// The largest valid value.
    pub max: u64,
}

macro_rules! settings {
    ($($(#[doc = $about:literal])* $name:ident = $default:expr, $min:expr, $max:expr $(, before $before:expr)?;)*) => {
        /// The settings of a space, in force at an index.
        #[derive(Clone, Debug, PartialEq, Eq)]
        pub struct Settings {
            $($(#[doc = $about])* pub $name: u64,)*
            /// The pauses of the space. Cannot be set.
            pub pauses: Pauses,
        }

        impl Default for Settings {
            fn default() -> Self {
                Settings { $($name: $default,)* pauses: Pauses::default() }
            }
        }

        /// Every setting, in the order of their bytes.
        pub const ALL: &[Setting] = &[$(Setting {
            name: stringify!($name),
            about: concat!($($about),*),
            default: $default,
            min: $min,
            max: $max,
        }),*];

        impl Settings {
            /// The version of the rules in force.
            pub fn rules(&self) -> Rules {
                Rules::of(self.fold_version).expect("entries and checkpoints with another version are refused")
            }

            /// The value of the setting of this name.
            pub fn get(&self, name: &str) -> Option<u64> {
                match name { $(stringify!($name) => Some(self.$name),)* _ => None }
            }

            /// The values in a space whose genesis does not list a setting, because the setting did not exist then: each behaves as if it did not exist.
            pub fn unset() -> Self {
                Settings { $($name: { #[allow(unused_variables)] let value = $default; $(let value = $before;)? value },)* pauses: Pauses::default() }
            }


            /// Sets the setting of this name; the caller has checked the range.
            pub fn set(&mut self, name: &str, value: u64) {
                match name { $(stringify!($name) => self.$name = value,)* _ => {} }
            }
        }

        impl<'a> Wire<'a> for Settings {
            // A count, then the values up to the last one that differs from `unset`, so that a new setting does not change the bytes of old state.
            fn put(&self, out: &mut Vec<u8>) {
                let unset = Settings::unset();
                let values = [$((self.$name, unset.$name)),*];
                let changed = values.iter().rposition(|(value, unset)| value != unset).map_or(0, |last| last + 1);
                (changed as u64).put(out);
                values[..changed].iter().for_each(|(value, _)| value.put(out));
                if self.rules().pauses_are_free() {
                    self.pauses.put(out);
                }
            }
            fn get(from: &mut Reader<'a>) -> Result<Self, Malformed> {
                let mut settings = Settings::unset();
                let mut left = u64::get(from)?;
                $(if left > 0 {
                    settings.$name = u64::get(from)?;
                    left -= 1;
                })*
                if left > 0 {
                    return Err(Malformed("settings"));
                }
                Rules::of(settings.fold_version).ok_or(Malformed("fold version"))?;
                if settings.rules().pauses_are_free() {
                    settings.pauses = Pauses::get(from)?;
                }
                Ok(settings)
            }
        }
    };
}

const MINUTE: u64 = 60_000;
pub(crate) const DAY: u64 = 24 * 60 * MINUTE;
const MIB: u64 = 1 << 20;

/// The default for the longest pause between attempts.
pub(crate) const BACKOFF_MAX_MS: u64 = 10 * MINUTE;

/// The default of `task_keep_max`.
const TASKS_KEPT: u64 = 100_000;

/// How many ended tasks of a queue fit into this memory, if they are the large runs of agents.
pub fn tasks_fitting(memory_bytes: u64) -> u64 {
    (memory_bytes / (13 << 10)).min(100_000_000)
}

/// How many ended tasks a queue keeps. The default of `task_keep_max` rises to what fits into memory.
pub fn tasks_kept(task_keep_max: u64, fitting: u64) -> u64 {
    if task_keep_max == TASKS_KEPT { fitting.max(TASKS_KEPT) } else { task_keep_max }
}

settings! {
    /// How long a session lives without a request, unless `agent.join` sets `ttl_ms`.
    session_ms = 30_000, 100, DAY;
    /// How long a lease lasts, unless the claim sets `lease_ms`.
    lease_ms = 30_000, 100, DAY;
    /// After a restart: how long leases and locks are kept for their holders, and waiting requests for their callers, at most.
    grace_ms = 10_000, 0, 10 * MINUTE;
    /// How many times a task is tried, unless its push sets a number.
    attempts_max = 20, 1, 10_000;
    /// Pause after the first failed attempt; it doubles with every further one.
    backoff_ms = 1_000, 0, DAY;
    /// Longest pause between attempts.
    backoff_max_ms = BACKOFF_MAX_MS, 0, 30 * DAY;
    /// How many different tasks, jobs or messages a worker may fail in a row, while another does not, before it rests.
    failures_max = 5, 1, 10_000;
    /// The longest rest of such a worker; the first is a second. 0: no worker rests.
    rest_ms = 30_000, 0, DAY;
    /// How long an agent may renew its leases without reporting progress before it counts as stuck.
    stuck_ms = 10 * MINUTE, 1_000, 30 * DAY;
    /// How long finished, dead and cancelled tasks are kept.
    task_keep_ms = 30 * DAY, 0, 3650 * DAY, before DAY;
    /// How many finished, dead and cancelled tasks are kept; the oldest are deleted first.
    task_keep_max = TASKS_KEPT, 0, 100_000_000;
    /// Unfinished tasks in the space.
    tasks_max = 10_000_000, 1, 1 << 40;
    /// Queues.
    queues_max = 10_000, 1, 1_000_000;
    /// Tasks that one agent can hold at once. The same number applies to messages, and to locks with waits for locks.
    leases_max = 1_024, 1, 65_536;
    /// Requests that can wait at once.
    parked_max = 100_000, 1, 10_000_000;
    /// Agents.
    agents_max = 100_000, 1, 10_000_000;
    /// Keys of the key-value state.
    keys_max = 1_000_000, 1, 1 << 40;
    /// Revisions kept for each key.
    history_max = 16, 0, 10_000;
    /// Bytes of payloads held in memory.
    bodies_max_bytes = 4096 * MIB, MIB, 1 << 50;
    /// Longest payload, in bytes.
    body_max_bytes = MIB, 1_024, 8 * MIB;
    /// Commands in one transaction.
    commands_max = 256, 1, 4_096;
    /// Deadlines handled in one log entry; the next entry handles more.
    wake_max = 256, 1, 65_536;
    /// Request keys that are remembered: at least this many, at most twice as many.
    window_keys = 65_536, 16, 16_777_216;
    /// Bytes of remembered replies. Above it, the older half of the request keys is forgotten early.
    window_max_bytes = 32 * MIB, 65_536, 1 << 31;
    /// How long request keys are remembered, unless there are too many of them.
    window_ms = DAY, 1_000, 30 * DAY;
    /// Bytes of the log to keep before the second newest checkpoint, for history and `--at`. Older entries are deleted. 0 keeps everything.
    retain_log_bytes = 0, 0, 1 << 50;
    /// Whether a stuck holder gets a message: 1 yes, 0 no.
    stuck_nudge = 1, 0, 1, before 0;
    /// How long after that a stuck holder loses its task, which is then tried again. 0: never.
    stuck_requeue_ms = 0, 0, 30 * DAY;
    /// Names that are locked or waited for in the space. A lock on three names counts as three.
    locks_max = 100_000, 1, 10_000_000;
    /// How many times a message is delivered before it is a dead letter.
    mail_attempts_max = 5, 1, 10_000;
    /// How long a message can stay unread before it is given up, unless its sender sets a time.
    mail_expire_ms = 30 * DAY, 1_000, 3650 * DAY;
    /// How long read, dead and cancelled messages are kept.
    mail_keep_ms = 7 * DAY, 0, 3650 * DAY;
    /// How many read, dead and cancelled messages are kept; the oldest are deleted first.
    mail_keep_max = 100_000, 0, 100_000_000;
    /// Unread messages in the space.
    mails_max = 1_000_000, 1, 1 << 40;
    /// Longest chain of replies. It stops two agents that answer each other endlessly.
    mail_depth_max = 100, 1, 1_000_000;
    /// Messages between two agents per minute.
    mail_rate_max = 1_000, 1, 1_000_000_000;
    /// Agents with an endpoint for webhooks. 0 turns webhooks off; an `endpoint` is then only a note.
    push_max = 10_000, 0, 1_000_000, before 0;
    /// How many times a message is pushed, or delivered to an agent with an endpoint, before it is a dead letter.
    push_attempts_max = 15, 1, 20;
    /// Time limit of one push, from the name lookup to the last byte of the response.
    push_timeout_ms = 30_000, 50, 10 * MINUTE;
    /// Failed pushes in a row after which the circuit breaker of the endpoint opens.
    push_failures_max = 5, 1, 1_000;
    /// How long the circuit breaker stays open before one push is tried. It doubles with every failed try, up to `backoff_max_ms`.
    push_rest_ms = 30_000, 1, DAY;
    /// Longest `Retry-After` of an endpoint that is followed.
    push_retry_after_max_ms = 60 * MINUTE, 0, DAY;
    /// How long the previous secret also signs after a renewal.
    push_overlap_ms = DAY, 0, 30 * DAY;
    /// Size of one blob, in bytes.
    blob_max_bytes = 1_024 * MIB, 1, 65_536 * MIB;
    /// Bytes of all blobs and unfinished uploads in the space.
    blobs_max_bytes = 65_536 * MIB, 1, 1 << 50;
    /// Blobs in the space.
    blobs_max = 1_000_000, 1, 100_000_000;
    /// How long a blob is kept that nothing refers to, unless it was stored with another time.
    blob_keep_ms = 7 * DAY, 1_000, 3650 * DAY;
    /// How long an unfinished upload waits for its next part.
    blob_upload_ms = DAY, 1_000, 365 * DAY;
    /// Unfinished uploads in the space.
    uploads_max = 1_000, 1, 1_000_000;
    /// Journals, without deleted ones.
    journals_max = 1_000_000, 1, 1 << 40;
    /// Events in all journals.
    journal_events_max = 100_000_000, 1, 1 << 40;
    /// Projections.
    projections_max = 64, 1, 10_000;
    /// Topics.
    topics_max = 10_000, 1, 1_000_000;
    /// Messages in all topics; each takes some bytes of memory.
    topic_messages_max = 100_000_000, 1, 1 << 40;
    /// How long a topic keeps messages, unless it was created with another time. 0: no limit.
    topic_max_age_ms = 7 * DAY, 0, 3650 * DAY;
    /// How many bytes of messages a topic keeps, unless it was created with another limit. 0: no limit.
    topic_max_bytes = 10_240 * MIB, 0, 1 << 50;
    /// How many messages a topic keeps, unless it was created with another limit. 0: no limit.
    topic_max_count = 0, 0, 1 << 40;
    /// Consumer groups.
    topic_groups_max = 10_000, 1, 1_000_000;
    /// Messages of one group that can be leased, delayed or skipped because of their key. The group then waits.
    topic_pending_max = 1_000, 1, 100_000;
    /// How many times a group delivers a message before it is a dead letter, unless the group sets a number.
    topic_attempts_max = 5, 1, 10_000;
    /// Dead letters kept per group; the oldest are deleted first.
    topic_dead_max = 10_000, 0, 1_000_000;
    /// Parts of all blobs and unfinished uploads; each takes some memory.
    blob_parts_max = 2_000_000, 1, 1 << 40;
    /// Unfinished uploads of one principal that is not an admin.
    uploads_each_max = 250, 1, 1_000_000;
    /// Pairs of a group with a pattern and a topic that it reads.
    topic_pairs_max = 1_000_000, 1, 1 << 40;
    /// Members of one group. Members without a session that were silent for long are replaced.
    topic_members_max = 10_000, 1, 1_000_000;
    /// Bytes of payloads in one reply. The rest comes with the next request. The first payload always fits. 0: no limit.
    answer_max_bytes = 4 * MIB, 0, 1 << 40, before 0;
    /// Deleted journals whose names and revisions are remembered; the oldest are forgotten first.
    journals_deleted_max = 1_000_000, 0, 1 << 40;
    /// Types of events and snapshots in all categories of journals.
    journal_types_max = 1_000_000, 1, 1 << 40;
    /// Types of events and snapshots in one category of journals.
    journal_category_types_max = 1_000, 1, 65_535;
    /// Elections with a leader or a candidate.
    elections_max = 10_000, 1, 1_000_000;
    /// Docs.
    docs_max = 10_000, 1, 1_000_000;
    /// Entries and declared keys of one doc.
    doc_entries_max = 10_000, 1, 65_536;
    /// Bytes of one doc: its values and names, and 64 for each entry, key and actor.
    doc_max_bytes = MIB, 4_096, 8 * MIB;
    /// Bytes of all docs.
    docs_max_bytes = 256 * MIB, 4_096, 1 << 50;
    /// Copies that have edited one doc, including the node; they are remembered as long as the doc.
    doc_actors_max = 256, 1, 1_000;
    /// Gaps in the edits that one doc has received.
    doc_gaps_max = 4_096, 0, 65_536;
    /// How far the clock of a copy can be ahead of the node's clock.
    doc_clock_ms = MINUTE, 0, 365 * DAY;
    /// Pipelines.
    pipelines_max = 1_000, 1, 100_000;
    /// Unfinished items in all pipelines.
    pipeline_items_max = 1_000_000, 1, 1 << 40;
    /// Jobs of one item.
    item_jobs_max = 10_000, 1, 1_000_000;
    /// How long ended items are kept with their history.
    item_keep_ms = DAY, 0, 3650 * DAY;
    /// How many ended items are kept per pipeline; the oldest are deleted first.
    item_keep_max = 10_000, 0, 100_000_000;
    /// Schedules, including those that have ended and are not deleted yet.
    schedules_max = 10_000, 1, 1_000_000;
    /// Missed runs that a schedule makes up, if it asks for all of them; the oldest are skipped.
    schedule_missed_max = 1_000, 1, 1_000;
    /// How late a run can start before it counts as missed, for schedules that skip missed runs and set no time.
    schedule_late_ms = MINUTE, 0, DAY;
    /// How long a schedule is kept after its last run.
    schedule_keep_ms = 7 * DAY, 0, 3650 * DAY;
    /// Auctions that have not ended.
    auctions_max = 10_000, 1, 1_000_000;
    /// Answers to one auction in all rounds: bids and declines.
    auction_bids_max = 10_000, 1, 1_000_000;
    /// How long an auction takes bids, unless it sets a time.
    auction_reply_ms = 30_000, 1, 30 * DAY;
    /// How long an ended auction is kept.
    auction_keep_ms = 7 * DAY, 0, 3650 * DAY;
    /// How many ended auctions are kept; the oldest are deleted first.
    auction_keep_max = 10_000, 0, 10_000_000;
    /// Bids of all auctions.
    bids_max = 1_000_000, 1, 1 << 40;
    /// Ballots, open or ended.
    ballots_max = 10_000, 1, 1_000_000;
    /// Ballots of one principal that is not an admin.
    ballots_each_max = 1_000, 1, 1_000_000;
    /// Voters of all ballots; each takes some memory.
    ballot_seats_max = 1_000_000, 1, 1 << 40;
    /// How long a ballot is kept after its end.
    ballot_keep_ms = 30 * DAY, 1_000, 3650 * DAY;
    /// Version of the rules for new requests. The node raises it at its start; it cannot be set.
    fold_version = Rules::NEWEST as u64, 1, Rules::NEWEST as u64, before 1;
    /// How many times a task can be claimed and released before a person has to say whether it is tried again. 0: no limit.
    releases_max = 100, 0, 1_000_000, before 0;
    /// Through how many generations a task can lead to other tasks before a person has to agree. 0: no limit.
    generations_max = 100, 0, 1_000_000, before 0;
    /// How many tasks one task can lead to before a person has to agree. 0: no limit.
    descendants_max = 10_000, 0, 1 << 40, before 0;
    /// Tasks that one principal can push in a minute, unless it is an admin. 0: no limit.
    pushes_each_max = 10_000, 0, 1 << 40, before 0;
    /// Unfinished tasks of one principal that is not an admin. 0: no limit.
    tasks_each_max = 100_000, 0, 1 << 40, before 0;
    /// Texts that many agents edit.
    texts_max = 10_000, 1, 1_000_000;
    /// Bytes of one text.
    text_max_bytes = MIB, 1_024, 8 * MIB;
    /// Versions kept of one text; the oldest are deleted first.
    text_versions_max = 10_000, 1, 1_000_000;
    /// Bytes of the versions kept of one text.
    text_history_max_bytes = 16 * MIB, 0, 1 << 40;
    /// Bytes of all texts with their versions.
    texts_max_bytes = 1_024 * MIB, 4_096, 1 << 50;
    /// Steps, waiting signals and chunks of output of one task.
    task_steps_max = 100_000, 1, 1_000_000;
    /// Bytes of their payloads, which stay on disk.
    task_steps_max_bytes = 256 * MIB, 1_024, 1 << 40;
    /// 1: the steps of new tasks have the same idempotency keys in all languages. In an older space, set it once all workers are upgraded; it cannot be undone.
    common_step_keys = 1, 0, 1, before 0;
    /// How long a worker keeps its tasks after its `queue.attend` was disconnected. 0: until their leases end.
    gone_ms = 2_000, 0, 10 * MINUTE;
    /// How long a task waits out an outage before its attempts count again.
    outage_max_ms = 60 * MINUTE, 0, 30 * DAY;
    /// How long the history of commands is kept, for events and `--at`. 0: no limit.
    retain_log_ms = 0, 0, 3650 * DAY;
    /// 1: the bodies, notes and results of deleted tasks stay in the history. 0: they are removed, as other payloads are.
    retain_task_bodies = 0, 0, 1, before 1;
    /// In a council, 1: only an owner changes the names below its own, and deletes or cancels what it has made.
    council_ownership = 1, 0, 1, before 0;
    /// 1: after a restore, the tasks that older ones push wait for a person. 0: they run, also if they have run in the lost data.
    hold_after_restore = 1, 0, 1;
}

const _: () = assert!(known(Rules::NEWEST).len() == ALL.len(), "a new setting needs a new fold version");

/// The descriptions of version 1, a line for each setting.
const ABOUT_VERSION_1: &str = include_str!("settings/version-1.txt");

/// The settings that exist under these rules, in the order of their bytes.
pub const fn known(rules: Rules) -> &'static [Setting] {
    let count = match rules {
        Rules::V0_1 => 96,
        Rules::V0_2 => 107,
        Rules::V0_3 => 109,
        Rules::V0_4 | Rules::V0_5 => 116,
    };
    ALL.split_at(count).0
}

impl Setting {
    /// The setting as it is shown under these rules. A query about the past gets the same answer in every release.
    pub fn under(self, rules: Rules) -> Setting {
        let first =
            || ABOUT_VERSION_1.lines().find_map(|line| line.strip_prefix(self.name)?.strip_prefix(": "));
        match self.name {
            "fold_version" => Setting { default: rules as u64, max: rules as u64, ..self },
            _ if rules == Rules::V0_1 => Setting { about: first().unwrap_or(self.about), ..self },
            "failures_max" if !rules.compares_workers() => Setting {
                about: " Failed or expired claims in a row after which a worker gets no tasks for `rest_ms`.",
                ..self
            },
            "rest_ms" if !rules.compares_workers() => {
                Setting { about: " How long such a worker gets no tasks.", ..self }
            }
            _ => self,
        }
    }
}

/// The setting of this name.
pub fn find(name: &str) -> Option<&'static Setting> {
    ALL.iter().find(|setting| setting.name == name)
}

impl Settings {
    /// Refuses a payload that is longer than `body_max_bytes`, and suggests a blob.
    pub(crate) fn takes(&self, what: &str, bytes: u64) -> Result<(), Refusal> {
        match self.body_max_bytes {
            max if bytes > max => Err(refusal::invalid(format!(
                "{what} has {bytes} bytes, and the limit is {max}; store it with `synod blob put FILE` and send its name, or raise `body_max_bytes`"
            ))),
            _ => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_old_space_describes_its_settings_as_it_did() {
        let first = ABOUT_VERSION_1.lines().next().and_then(|line| line.strip_prefix("session_ms: "));
        assert_eq!(Some(ALL[0].under(Rules::V0_1).about), first);
        assert_ne!(ALL[0].under(Rules::V0_2).about, ALL[0].under(Rules::V0_1).about);
        let names: Vec<&str> =
            ABOUT_VERSION_1.lines().filter_map(|line| Some(line.split_once(": ")?.0)).collect();
        let known: Vec<&str> = known(Rules::V0_1).iter().map(|setting| setting.name).collect();
        assert_eq!(names, known);
    }

    #[test]
    fn the_past_has_no_setting_that_came_later() {
        let last = |rules| known(rules).last().map(|setting| setting.name);
        assert_eq!(last(Rules::V0_2), Some("texts_max_bytes"));
        assert_eq!(last(Rules::V0_3), Some("task_steps_max_bytes"));
    }

    #[test]
    fn the_past_names_no_version_that_came_later() {
        for rules in Rules::ALL {
            let shown = find("fold_version").map(|setting| setting.under(rules));
            assert_eq!(shown.map(|it| (it.default, it.max)), Some((rules as u64, rules as u64)));
        }
    }
}
