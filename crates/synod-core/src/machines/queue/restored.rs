//! What the tasks from before a restore lead to. The lost node may have carried that out, and a new number would give it new idempotency keys.
//!
//! A spawned child takes its keys from its parent and from the checksum of its content, so the same work gets the same ones again.
//! A push has no checksum, and the fold cannot read a payload that may be erased. So it waits for a person:
//!
//! ```text
//!   requests were lost ─▶ an older task pushes ─▶ the new task waits ─▶ question ─▶ yes: it runs
//!                                                                               └─▶ no: it is cancelled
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
    /// The step is left out: a run that is repeated may spawn in another order, or only a part. Equal children are counted, so no two get the same.
    pub(super) fn next_key_base(
        &mut self,
        cx: &Context<'_>,
        parent: Serial,
        push: &Push<'_>,
    ) -> Option<[u8; 16]> {
        let input = push.input.filter(|_| cx.settings.common_step_keys == 1)?;
        let (restarts, bytes) = (self.run(parent).restarts, push.body.map_or(0, |body| body.len));
        let above = self.key_base(parent).unwrap_or_else(|| parent.to_string().into());
        let mut content = blake3::Hasher::new();
        let numbers = format!("{above} {restarts} {input} {bytes}");
        for text in [&numbers, push.queue, push.account.unwrap_or_default()].iter().chain(&push.labels) {
            content.update(&(text.len() as u64).to_le_bytes()).update(text.as_bytes());
        }
        let place = (parent, (restarts, u64::from_le_bytes(*content.finalize().as_bytes().first_chunk()?)));
        self.forget_spawns(parent, (restarts, 0));
        let count = self.tables.spawns.get(&place).map_or(1, |count| count + 1);
        self.tables.spawns.put(place, count);
        content.update(&count.to_le_bytes()).finalize().as_bytes().first_chunk().copied()
    }

    fn forget_spawns(&mut self, parent: Serial, below: (u32, u64)) {
        let earlier = self.tables.spawns.range((parent, (0, 0))..(parent, below));
        for place in earlier.map(|(place, _)| *place).collect::<Vec<_>>() {
            self.tables.spawns.del(&place);
        }
    }

    pub(super) fn key_base(&self, task: Serial) -> Option<Box<str>> {
        self.tables.key_bases.get(task).map(|base| format!("{:032x}", u128::from_be_bytes(*base)).into())
    }

    /// From now on, the tasks that exist are restored ones.
    pub(super) fn note_restore(&mut self, now: Millis, settings: &Settings, out: &mut Out) {
        if !self.tables.tasks.is_empty() {
            self.tables.restored_below.set(out.serial + 1);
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

    /// Whether a push comes from a task that may repeat what it has done before a restore. If none is named, each one that the caller holds counts.
    pub(crate) fn may_repeat(&self, cx: &Context<'_>, parent: Option<Serial>) -> bool {
        let below = Serial(*self.tables.restored_below.get());
        if below.0 == 0 || cx.settings.hold_after_restore == 0 {
            return false;
        }
        let sources = match (parent, cx.causes.and_then(|causes| causes.named)) {
            (None, None) if !cx.deferred => self.held_by(cx.caller.agent),
            (parent, named) => parent.into_iter().chain(named).collect(),
        };
        let ended = cx.causes.into_iter().flat_map(|causes| &causes.ended).map(|origin| origin.parent);
        let repeats = |source: Serial| self.owners_of(source).chain([source]).any(|task| task < below);
        sources.into_iter().chain(ended).any(repeats) || cx.causes.is_some_and(|causes| causes.may_repeat)
    }

    /// Lets a new task keep the keys of a lost one, or else holds it if there may be one.
    pub(super) fn guard_repeat(
        &mut self,
        cx: &Context<'_>,
        (task, parent): (Serial, Option<Serial>),
        key_base: Option<[u8; 16]>,
        out: &mut Out,
    ) {
        if let Some(base) = key_base {
            self.tables.key_bases.put(task, base);
        } else if self.may_repeat(cx, parent) {
            self.tables.repeats.put(task);
            self.ask_about_repeats(out);
        }
    }

    /// Asks about the tasks that are held; also when the question was cancelled, because nothing else would free them.
    pub(super) fn ask_about_repeats(&self, out: &mut Out) {
        if !self.tables.repeats.is_empty() {
            out.questions.push(Question::of(Matter::Restore, "", QUESTION));
        }
    }

    /// Follows the answer.
    pub(super) fn decide_repeats(&mut self, yes: bool, cx: &Context<'_>, out: &mut Out) {
        for task in self.tables.repeats.iter().collect::<Vec<_>>() {
            if !yes && self.tables.repeats.has(task) {
                self.note_unwanted(cx, task, out);
                self.cancel_one(task, Some("a person said no after a restore"), cx.now(), cx.settings, out);
            } else if self.tables.repeats.del(task)
                && self.state_of(task) == Some(State::Waiting)
                && self.advance(task, cx.now(), out) == State::Ready
            {
                out.event(&TaskReady { task });
            }
        }
    }

    /// At a retry. Only a yes frees a held task, so a cancel and a retry together must not.
    pub(super) fn hold_again(&mut self, cx: &Context<'_>, task: Serial, out: &mut Out) {
        if self.tables.extras.get(task).is_some_and(|extra| extra.was_held) {
            self.with_extra(task, |extra| extra.was_held = false);
            if cx.settings.hold_after_restore > 0 {
                self.tables.repeats.put(task);
                self.ask_about_repeats(out);
            }
        }
    }

    /// Deletes these rows of a deleted task.
    pub(super) fn forget_repeats(&mut self, task: Serial) {
        self.tables.key_bases.del(task);
        self.forget_spawns(task, (u32::MAX, u64::MAX));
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
        say("later pushes are held too; if your payments have keys of their own, end that with `synod space set hold_after_restore 0`".into());
        let mut queues: BTreeMap<&str, Vec<Serial>> = BTreeMap::new();
        self.tables.repeats.iter().for_each(|held| queues.entry(self.queue_of(held)).or_default().push(held));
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
        for task in self.tables.repeats.iter() {
            let state = self.state_of(task);
            assert!(matches!(state, Some(State::Waiting | State::Parked)), "held task {task} is {state:?}");
        }
    }
}
