//! What the tasks from before a restore lead to. The lost node may have carried that out, and a new number would give it new idempotency keys.
//!
//! A spawned child takes its keys from the step that spawns it, so it gets the same ones again.
//! A pushed task has no such place, and the fold cannot compare contents. So it waits for a person:
//!
//! ```text
//!   requests were lost ─▶ an older task pushes ─▶ the new task waits ─▶ question ─▶ yes: it runs; its source has caught up
//!                                                                               └─▶ no: it is cancelled; the next one asks again
//! ```

use super::*;
use crate::machines::{Matter, Question};
use std::collections::BTreeMap;

/// How many tasks of each queue `why` names.
const NAMED_MAX: usize = 100;

const QUESTION: &str = "tasks from before a restore have pushed new ones, which may have run in the lost data and would pay again; see them with `synod why` on this question, and cancel those that were done; shall the others run?";

impl Queues {
    /// What stands for the number of a new child in its keys. Workers of release 0.3 would not use it.
    ///
    /// No two tasks get the same: a step spawns again only after its child was forgotten, and that is counted.
    pub(super) fn key_base_of_child(
        &self,
        cx: &Context<'_>,
        parent: Serial,
        push: &Push<'_>,
    ) -> Option<[u8; 16]> {
        if !cx.settings.rules().holds_repeats() || cx.settings.common_step_keys == 0 {
            return None;
        }
        let above = self.key_base(parent).unwrap_or_else(|| parent.to_string().into());
        let forgotten = self.tables.forgotten_children.get(parent).copied().unwrap_or(0);
        let path = crate::steps::path(push.inside, push.step?, push.occurrence.unwrap_or(1).into());
        let hash =
            blake3::hash(format!("{above} {forgotten} {} {}{path}", push.queue.len(), push.queue).as_bytes());
        hash.as_bytes().first_chunk().copied()
    }

    pub(super) fn key_base(&self, task: Serial) -> Option<Box<str>> {
        self.tables.key_bases.get(task).map(|base| format!("{:032x}", u128::from_be_bytes(*base)).into())
    }

    /// Counts a child that its step has forgotten or replaced, once a child of this task has had such keys.
    pub(super) fn count_forgotten_child(&mut self, parent: Serial) {
        if let Some(count) = self.tables.forgotten_children.edit(parent) {
            *count += 1;
        }
    }

    /// From now on, the tasks that exist are restored ones.
    pub(super) fn note_restore(&mut self, now: Millis, settings: &Settings, out: &mut Out) {
        if !self.tables.tasks.is_empty() {
            self.tables.restored_below.set(out.serial + 1);
        }
        for task in self.tables.caught_up.iter().collect::<Vec<_>>() {
            self.tables.caught_up.del(task);
        }
        // These leases are of no use, or would not end after the refusal of a step.
        let ends =
            |(task, lease): &(Serial, &rows::LeaseRow)| lease.session.is_some() || self.run(*task).steps > 0;
        for task in self.tables.leases.iter().filter(ends).map(|(task, _)| task).collect::<Vec<_>>() {
            self.lose_lease(task, settings);
            self.put_back(task, now, out);
        }
    }

    /// Refuses a step under a lease from before a restore: the earlier steps of its holder may be lost.
    pub(super) fn check_no_gap(&self, cx: &Context<'_>, task: Serial) -> Result<(), Refusal> {
        let below = *self.tables.restored_below.get();
        match below > 0
            && self.lease(task).is_some_and(|(by, fence)| by == cx.caller.agent && fence.0 < below)
        {
            true => Err(crate::refusal::stale(format!(
                "the space was restored after task {task} was claimed, so its earlier steps may be lost; release it and claim it again"
            ))),
            false => Ok(()),
        }
    }

    /// The task that a push comes from, if it may repeat what it has done before a restore. If none is named, each one that the caller holds counts.
    pub(crate) fn repeating_source(&self, cx: &Context<'_>, parent: Option<Serial>) -> Option<Serial> {
        let below = Serial(*self.tables.restored_below.get());
        if below.0 == 0 || cx.settings.hold_after_restore == 0 {
            return None;
        }
        let sources = match (parent, cx.causes.and_then(|causes| causes.named)) {
            (None, None) if !cx.deferred => self.held_by(cx.caller.agent),
            (parent, named) => parent.into_iter().chain(named).collect(),
        };
        let ended = cx.causes.into_iter().flat_map(|causes| &causes.ended).map(|origin| origin.parent);
        let repeats = |source: &Serial| {
            !self.tables.caught_up.has(*source)
                && self.owners_of(*source).chain([*source]).any(|task| task < below)
        };
        sources.into_iter().chain(ended).find(repeats).or(cx.causes.and_then(|causes| causes.repeating))
    }

    /// Lets a new task keep the keys of a lost one, or else holds it if there may be one.
    pub(super) fn guard_repeat(
        &mut self,
        cx: &Context<'_>,
        (task, parent): (Serial, Option<Serial>),
        key_base: Option<[u8; 16]>,
        out: &mut Out,
    ) {
        if let Some((base, parent)) = key_base.zip(parent) {
            self.tables.key_bases.put(task, base);
            if !self.tables.forgotten_children.has(parent) {
                self.tables.forgotten_children.put(parent, 0);
            }
        } else if let Some(source) = self.repeating_source(cx, parent) {
            self.tables.repeats.put(task, source);
            self.ask_about_repeats(out);
        }
    }

    /// Asks about the tasks that are held; also when the question was cancelled, because nothing else would free them.
    pub(super) fn ask_about_repeats(&self, out: &mut Out) {
        if !self.tables.repeats.is_empty() {
            out.questions.push(Question::of(Matter::Restore, "", QUESTION));
        }
    }

    /// Follows the answer. A source whose push was not done has passed the point that the lost node had reached.
    pub(super) fn decide_repeats(&mut self, yes: bool, cx: &Context<'_>, out: &mut Out) {
        let held: Vec<_> = self.tables.repeats.iter().map(|(task, source)| (task, *source)).collect();
        for (task, source) in held {
            if !self.tables.repeats.has(task) {
                continue;
            }
            if !yes {
                self.cancel_one(task, Some("a person said no after a restore"), cx.now(), cx.settings, out);
                continue;
            }
            self.tables.repeats.del(task);
            if self.tables.tasks.has(source) {
                self.tables.caught_up.put(source);
            }
            if self.state_of(task) == Some(State::Waiting)
                && self.advance(task, cx.now(), out) == State::Ready
            {
                out.event(&TaskReady { task });
            }
        }
    }

    /// Deletes these rows of a deleted task.
    pub(super) fn forget_repeats(&mut self, task: Serial) {
        self.tables.key_bases.del(task);
        self.tables.forgotten_children.del(task);
        self.tables.caught_up.del(task);
    }

    /// Sentences about a held task, or about the question.
    pub(super) fn why_repeat(&self, task: Serial, say: &mut impl FnMut(String)) {
        let Some(&question) = self.tables.decisions.get(&(Matter::Restore as u32, "".into())) else { return };
        if self.tables.repeats.has(task) {
            say(format!(
                "a task from before a restore has led to it, so it may have run in the lost data; cancel it if so, and answer question {question} in `synod inbox`"
            ));
        }
        if task != question {
            return;
        }
        let mut queues: BTreeMap<&str, Vec<Serial>> = BTreeMap::new();
        self.tables
            .repeats
            .iter()
            .for_each(|(held, _)| queues.entry(self.queue_of(held)).or_default().push(held));
        for (queue, held) in queues {
            let named = held.iter().take(NAMED_MAX).map(Serial::to_string).collect::<Vec<_>>().join(" ");
            say(match held.len() {
                ..=NAMED_MAX => format!("held in `{queue}`: {named}"),
                count => format!(
                    "{count} are held in `{queue}`; list them with `synod queue list {queue} --state waiting --after {}`",
                    held[0].0 - 1
                ),
            });
        }
    }

    #[cfg(debug_assertions)]
    pub(super) fn check_repeats(&self) {
        let bases: BTreeMap<_, _> = self.tables.key_bases.iter().map(|(task, base)| (base, task)).collect();
        assert_eq!(bases.len(), self.tables.key_bases.len(), "no two tasks have the same keys");
        assert!(bases.into_values().all(|task| self.tables.tasks.has(task)), "only tasks have keys");
        for (task, _) in self.tables.repeats.iter() {
            let state = self.state_of(task);
            assert!(matches!(state, Some(State::Waiting | State::Parked)), "held task {task} is {state:?}");
        }
    }
}
