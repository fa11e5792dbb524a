//! Tasks that a restored task pushes or spawns. They wait for a person, because the lost node may have carried them out.
//!
//! A restored task keeps its number, and with it the idempotency keys of its steps. A task that it pushes again gets new ones, and would pay again.
//! The keys of the lost task cannot be given to it: the fold does not see whether both have the same content.
//!
//! ```text
//!   requests were lost ─▶ an older task pushes ─▶ the new task waits ─▶ question ─▶ yes: they run, and so do later ones
//!                                                                               └─▶ no: they are cancelled; the next one asks again
//! ```

use super::*;
use crate::machines::{Matter, Question};
use std::collections::BTreeMap;

/// How many tasks of each queue `why` names.
const NAMED_MAX: usize = 100;

const QUESTION: &str = "tasks from before a restore have pushed or spawned new ones, which may have run in the lost data and would pay again; cancel those that are done already (`synod why` on this question lists all); shall the others run, and later ones too?";

impl Queues {
    /// From now on, the tasks that exist are restored ones.
    pub(super) fn note_restore(&mut self, out: &Out) {
        if !self.tables.tasks.is_empty() {
            self.tables.restored_below.set(out.serial + 1);
        }
    }

    /// Holds a new task if it may come from a restored one. If no task is named, each one that the caller holds counts.
    pub(super) fn hold_repeat(
        &mut self,
        cx: &Context<'_>,
        task: Serial,
        parent: Option<Serial>,
        out: &mut Out,
    ) {
        let below = Serial(*self.tables.restored_below.get());
        if below.0 == 0 {
            return;
        }
        let sources = match (parent, cx.causes.and_then(|causes| causes.named)) {
            (None, None) if !cx.deferred => self.held_by(cx.caller.agent),
            (parent, named) => parent.into_iter().chain(named).collect(),
        };
        let ended = cx.causes.into_iter().flat_map(|causes| &causes.ended).map(|origin| origin.parent);
        if sources.into_iter().chain(ended).any(|source| source < below) {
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
        if yes {
            self.tables.restored_below.set(0);
        }
        for task in self.tables.repeats.iter().collect::<Vec<_>>() {
            if !self.tables.repeats.del(task) {
                continue;
            }
            if !yes {
                self.cancel_one(task, Some("a person said no after a restore"), cx.now(), cx.settings, out);
            } else if self.state_of(task) == Some(State::Waiting)
                && self.advance(task, cx.now(), out) == State::Ready
            {
                out.event(&TaskReady { task });
            }
        }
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
        self.tables.repeats.iter().for_each(|held| queues.entry(self.queue_of(held)).or_default().push(held));
        for (queue, held) in queues {
            let named = held.iter().take(NAMED_MAX).map(Serial::to_string).collect::<Vec<_>>().join(" ");
            let rest = match held.len() > NAMED_MAX {
                true => format!("; for the others see `synod queue list {queue} --state waiting`"),
                false => String::new(),
            };
            say(format!("held in `{queue}` ({}): {named}{rest}", held.len()));
        }
    }

    #[cfg(debug_assertions)]
    pub(super) fn check_repeats(&self) {
        for task in self.tables.repeats.iter() {
            let state = self.state_of(task);
            assert!(matches!(state, Some(State::Waiting | State::Parked)), "held task {task} is {state:?}");
        }
    }
}
