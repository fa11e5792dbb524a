//! Wakes suspended tasks: by time, by a signal, by a key, or by the end of children.

use super::super::*;
use super::rows::Group;
use super::suspend::Awaited;

impl Queues {
    /// Ends an open wait if its signal came in time, its key is free, or its deadline has passed.
    pub(super) fn try_to_end(&mut self, task: Serial, number: u32, now: Millis) {
        let Some(row) = self.tables.steps.get(&(task, number)).filter(|row| row.is_open()) else { return };
        if let Some((key, signal)) = self.signal_for(task, row) {
            let (text_bytes, body) = (signal.name.len(), signal.body);
            self.tables.signals.del(&key);
            self.dismiss(task, text_bytes, None);
            self.end_step(task, number, StepState::Done, now, body);
        } else if let fence @ Some(_) = self.turn_of(task, number) {
            self.end_step(task, number, StepState::Done, now, None);
            if let Some(row) = self.tables.steps.edit(&(task, number)) {
                row.details.get_or_insert_default().fence = fence;
            }
        } else if let Some(until) = row.deadline().filter(|until| *until <= now) {
            let state = if row.kind == StepKind::Sleep { StepState::Done } else { StepState::TimedOut };
            self.end_step(task, number, state, until, None);
            if self.run(task).asking == number {
                self.drop_question(task);
            }
            // It is not first in its line, so no other task gets the key.
            if let Some(place) = self.tables.turns_of.get(&(task, number)).cloned() {
                self.tables.turns.del(&place);
                self.tables.turns_of.del(&(task, number));
            }
        } else {
            return;
        }
        self.order(task, number);
    }

    /// Stores what a task waits for.
    pub(super) fn begin_waits(&mut self, task: Serial, waits: &[Awaited], until: Option<Millis>) {
        let mut awaits = Awaits { until, ..Awaits::default() };
        for wait in waits {
            match wait {
                Awaited::Cancel => awaits.takes_cancel = true,
                Awaited::One(number) => awaits.steps.push(*number),
                Awaited::Children(numbers, all) => {
                    let (group, mut left) = (awaits.groups.len() as u32, 0);
                    for &number in numbers {
                        let key = (task, number, group);
                        if self.tables.steps.get(&(task, number)).is_some_and(StepRow::is_open)
                            && !self.tables.awaited.has(key)
                        {
                            self.tables.awaited.put(key);
                            left += 1;
                        }
                    }
                    awaits.groups.push(Group { left, all: *all });
                }
            }
        }
        self.tables.awaits.put(task, awaits);
    }

    /// Whether a task is suspended and has to stay so. Ends its waits when their time has come.
    pub(in super::super) fn stays_suspended(&mut self, task: Serial, now: Millis) -> bool {
        let Some(awaits) = self.tables.awaits.get(task) else { return false };
        if awaits.until.is_none_or(|until| until > now) {
            return true;
        }
        let mut steps = awaits.steps.clone();
        steps.sort_by_key(|number| self.tables.steps.get(&(task, *number)).and_then(StepRow::deadline));
        for number in steps {
            self.try_to_end(task, number, now);
        }
        self.end_waits(task);
        false
    }

    /// Forgets what a task waits for. Its steps stay open.
    pub(in super::super) fn end_waits(&mut self, task: Serial) {
        if self.tables.awaits.del(task) {
            self.tables.awaited.del_under(task);
            self.tables.timers.del(task);
        }
    }

    pub(in super::super) fn wake_up(&mut self, task: Serial, now: Millis, out: &mut Out) {
        self.end_waits(task);
        if self.tables.tasks.get(task).is_some_and(|row| row.state == State::Parked) {
            self.with_extra(task, |extra| (extra.question, extra.options) = (None, Vec::new()));
            self.shift(task, State::Waiting, now, out);
        }
        if let Some(row) = self.tables.tasks.edit(task) {
            row.at = now;
        }
        if self.advance(task, now, out) == State::Ready {
            out.event(&TaskReady { task });
        }
    }

    /// Wakes a task if the end of this child ends one of its waits.
    pub(super) fn hear_of_child(
        &mut self,
        task: Serial,
        number: u32,
        has_failed: bool,
        now: Millis,
        out: &mut Out,
    ) {
        self.announce(task);
        let keys: Vec<_> = self.tables.awaited.range((task, number, 0)..=(task, number, u32::MAX)).collect();
        let mut is_over = false;
        for key @ (.., group) in keys {
            self.tables.awaited.del(key);
            if let Some(group) =
                self.tables.awaits.edit(task).and_then(|awaits| awaits.groups.get_mut(group as usize))
            {
                group.left -= 1;
                is_over |= group.left == 0 || has_failed && !group.all;
            }
        }
        if is_over {
            self.wake_up(task, now, out);
        }
    }
}
