//! Cancels that come after the last call of a program, when no call is left to raise them.
//!
//! If that call is a sleep of no length, it is forgotten, and the replay gets the cancel in its place.
//! Any other call has had an effect or taken a value, which that would hide from the handler. So the task is done, with a warning.

use super::super::*;

/// The warning for a task that was cancelled, and became done without learning that.
pub(super) const MISSED: &str = "it was cancelled, but became done before a call could raise that; undo its work yourself if the cancel must hold";

impl Queues {
    /// At a finish or a restart. True if the task is given back, so that its last pause raises its cancel.
    pub(in super::super) fn repeat_last_pause(
        &mut self,
        cx: &Context<'_>,
        task: Serial,
        out: &mut Out,
    ) -> bool {
        let Some(number) = self.pause_to_repeat(cx, task) else {
            return false;
        };
        self.delete_step(task, number);
        self.with_course(task, |course| course.has_repeated_pause = true);
        self.note_underway(task, false);
        self.put_back(task, cx.now(), out);
        true
    }

    /// The number of a sleep of no length that nothing has followed. A replay that has passed it with a known cancel would do so again.
    pub(in super::super) fn pause_to_repeat(&self, cx: &Context<'_>, task: Serial) -> Option<u32> {
        if !(self.owes_cancel(task))
            || self.course(task).has_repeated_pause
            || cx.causes.is_some_and(|causes| causes.has_follow_ups)
        {
            return None;
        }
        let (number, last) = self.steps_after(task, 0).next_back()?;
        let is_pause = last.kind == StepKind::Sleep && last.inside.is_none() && last.at == last.began;
        let is_newest = self.steps_after(task, 0).all(|(_, row)| row.order <= last.order);
        let pushed = self.tables.offspring.under(task).next_back().map(|(_, pushed)| pushed);
        let pushed =
            pushed.filter(|it| self.spawn_of(*it).is_none()).and_then(|it| self.tables.tasks.get(it));
        (is_pause && is_newest && pushed.is_none_or(|row| row.pushed < last.began)).then_some(number)
    }

    /// Before a task becomes done. A parent that has passed the cancel on gets the result, and undoes it.
    pub(in super::super) fn warn_of_missed_cancel(&mut self, task: Serial) {
        let undoes = |parent: Serial| {
            self.is_cancelling(parent) || self.is_unfinished(parent) && self.is_dismissed(task)
        };
        if self.is_cancelling(task) && !self.owners_of(task).next().is_some_and(undoes) {
            self.warn(task, MISSED);
        }
    }
}
