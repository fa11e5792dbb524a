//! Numbers outcomes, and keeps what the node knows about the course of a run.
//!
//! While a task is leased, only the commands of its holder number an outcome.
//! A holder that sends one request at a time therefore knows all lower numbers.
//! The end of a child has no number until a wait for it ends.

use super::super::*;
use super::frozen;
use super::rows::Course;

/// How many warnings of a task are kept: the newest ones.
const WARNINGS_MAX: usize = 5;

impl Queues {
    /// Begins to number the outcomes of a task. Those of older releases are numbered by their ends.
    pub(in super::super) fn begin_course(&mut self, task: Serial) {
        if !self.tables.courses.has(task) {
            self.tables.courses.put(task, Course::default());
            let steps: Vec<u32> = self.steps_after(task, 0).map(|(number, _)| number).collect();
            self.order_all(task, &steps);
        }
    }

    /// Numbers those of these steps that have ended and have no number, the earliest end first.
    pub(super) fn order_all(&mut self, task: Serial, steps: &[u32]) {
        let ended = |&number: &u32| {
            self.tables.steps.get(&(task, number)).filter(|row| !row.is_open()).map(|row| (row.at, number))
        };
        let mut steps: Vec<_> = steps.iter().filter_map(ended).collect();
        steps.sort_unstable();
        for (_, number) in steps {
            self.order(task, number);
        }
    }

    /// The number of the outcome of a step that has ended; it gets the next one if it has none.
    pub(super) fn order(&mut self, task: Serial, number: u32) -> Option<u32> {
        self.tables.courses.get(task)?;
        if let known @ Some(_) = self.tables.steps.get(&(task, number))?.order {
            return known;
        }
        let order = Some(self.number(task));
        self.tables.steps.edit(&(task, number))?.order = order;
        order
    }

    pub(in super::super) fn course(&self, task: Serial) -> Course {
        self.tables.courses.get(task).cloned().unwrap_or_default()
    }

    /// Changes the course of a task, if it has one.
    pub(in super::super) fn with_course(&mut self, task: Serial, change: impl FnOnce(&mut Course)) {
        if let Some(course) = self.tables.courses.edit(task) {
            change(course);
        }
    }

    /// Ends the long poll of a holder: one of its waits may end now.
    pub(super) fn announce(&mut self, task: Serial) {
        self.with_course(task, |course| course.news = course.news.wrapping_add(1));
    }

    pub(in super::super) fn annotate(
        &mut self,
        cx: &Context<'_>,
        it: &Annotate<'_>,
        out: &mut Out,
    ) -> Verdict {
        self.held_lease(cx, it.task, it.fence, "annotate")?;
        self.begin_course(it.task);
        if let Some(grace_ms) = it.cancel_grace_ms {
            self.set_grace(it.task, grace_ms, it.renews);
        } else if it.renews {
            self.with_course(it.task, |course| course.is_renewed = true);
        }
        self.note_underway(it.task, !it.rests || self.course(it.task).owes_repeat);
        if let Some(warning) = it.warning {
            let warning = self.say(cx, it.task, warning);
            self.warn(it.task, &warning);
        }
        let missing = self.transcribe(cx, it.task, &it.transcript)?;
        let missing = crate::codec::Late((!it.transcript.is_empty()).then_some(missing));
        out.reply(&Annotated { state: State::Leased, missing })
    }

    pub(in super::super) fn warn(&mut self, task: Serial, warning: &str) {
        self.with_course(task, |course| {
            course.warnings.retain(|known| **known != *warning);
            course.warnings.push(warning.into());
            if course.warnings.len() > WARNINGS_MAX {
                let oldest = course.checked_after.map_or_else(|| frozen::evicted(course), |_| 0);
                course.warnings.remove(oldest);
            }
        });
    }

    /// Before a record of a worker that checks its replays. The earlier records are exempt.
    pub(super) fn begin_checks(&mut self, task: Serial) {
        if self.tables.courses.get(task).is_none_or(|course| course.checked_after.is_none()) {
            self.begin_course(task);
            self.settle_forced(task);
            let newest = self.run(task).newest;
            self.with_course(task, |course| course.checked_after = Some(newest));
        }
    }

    /// The number of the newest record that a replay may leave unused.
    pub(super) fn forced(&self, task: Serial) -> u32 {
        match self.tables.courses.get(task) {
            Some(course) if course.checked_after.is_none() && frozen::was_forced(course) => {
                self.run(task).newest
            }
            course => course.and_then(|course| course.forced).unwrap_or(0),
        }
    }

    /// Stores that number, which release 0.4 has left to the words of warnings.
    pub(super) fn settle_forced(&mut self, task: Serial) {
        let forced = Some(self.forced(task)).filter(|number| *number > 0);
        self.with_course(task, |course| (course.forced, course.is_forced) = (forced, false));
    }

    /// After a new result or wait: earlier failures no longer count against the task and its worker.
    ///
    /// A program can record something new in each attempt and still fail in each.
    /// So after a failed attempt, only a step that had failed or a wait `recovers`.
    pub(super) fn note_progress(&mut self, task: Serial, agent: Serial, recovers: bool) {
        let Some(course) = self.tables.courses.get(task) else { return };
        let has_failed = course.has_failed && !recovers;
        let attempts = self.tables.tasks.get(task).map_or(0, |row| row.attempts);
        let forgiven = if has_failed { course.forgiven } else { attempts.saturating_sub(1) };
        let next = (has_failed, forgiven, false, false);
        if next != (course.has_failed, course.forgiven, course.is_stuck, course.is_retried) {
            self.with_course(task, |it| (it.has_failed, it.forgiven, it.is_stuck, it.is_retried) = next);
        }
        if !has_failed {
            if self.tables.courses.get(task).is_some_and(|course| course.outage.is_some()) {
                self.with_course(task, |course| course.outage = None);
            }
            // A broken worker may still get through the first steps of each task.
            if recovers {
                self.reset_failures(task, agent);
            }
            if self.tables.extras.get(task).is_some_and(|extra| extra.released.is_some()) {
                self.with_extra(task, |extra| extra.released = None);
            }
        }
    }
}
