//! Exclusive keys: one task at a time holds a key, across waits and attempts, in the order of the requests.
//!
//! Each key has a line, whose first member holds it. Its ticket there is the fence.
//! A member is a step of the kind `hold`, or the whole task if it was pushed with `exclusive`.

use super::super::*;
use crate::machines::check_name;
use crate::refusal;
use synod_values::steps;
use synod_values::steps::series;

/// Stands for the whole task, in the place of the number of a step.
pub(in super::super) const WHOLE: u32 = 0;

pub(in super::super) fn check_key(cx: &Context<'_>, key: &str) -> Result<(), Refusal> {
    check_name("exclusive", key)?;
    if cx.reaches("queue", key) {
        return Ok(());
    }
    Err(refusal::denied(format!(
        "no access to the key `{key}`; rights apply to it as to the name of a queue"
    )))
}

/// How many of the failures that a retry reopens are checked for their keys.
const FAILURES_MAX: usize = 20;

impl Queues {
    /// Puts a step or a task at the end of the line of a key, unless it is in the line.
    pub(in super::super) fn request_turn(&mut self, task: Serial, number: u32, key: &str, out: &mut Out) {
        if self.tables.turns_of.get(&(task, number)).is_none() {
            let place = (Box::from(key), out.fence());
            self.tables.turns.put(place.clone(), (task, number));
            self.tables.turns_of.put((task, number), place);
        }
    }

    pub(super) fn holder_of(&self, key: &str) -> Option<(Serial, u32)> {
        let ((own, _), holder) = self.tables.turns.range((Box::from(key), Fence(0))..).next()?;
        (**own == *key).then_some(*holder)
    }

    /// The key that a step or a task is in line for, and the task that holds it instead.
    pub(in super::super) fn blocked_by(&self, task: Serial, number: u32) -> Option<(&str, Serial)> {
        let (key, _) = self.tables.turns_of.get(&(task, number))?;
        self.holder_of(key).filter(|holder| *holder != (task, number)).map(|(holder, _)| (&**key, holder))
    }

    /// The fence of a step that is first in its line.
    pub(super) fn turn_of(&self, task: Serial, number: u32) -> Option<Fence> {
        let (_, fence) = self.tables.turns_of.get(&(task, number))?;
        self.blocked_by(task, number).is_none().then_some(*fence)
    }

    /// Takes the steps of a task that a rule selects out of their lines, and passes their keys on.
    pub(in super::super) fn end_turns(
        &mut self,
        task: Serial,
        now: Millis,
        out: &mut Out,
        rule: impl Fn(&Self, u32, Fence) -> bool,
    ) {
        let own = self.tables.turns_of.range((task, 0)..=(task, u32::MAX));
        let own = own.filter(|((_, number), (_, fence))| rule(self, *number, *fence));
        let ended: Vec<_> = own.map(|(member, place)| (*member, place.clone())).collect();
        let mut freed = Vec::new();
        for (member, place) in ended {
            freed.extend((self.holder_of(&place.0) == Some(member)).then(|| place.0.clone()));
            self.tables.turns.del(&place);
            self.tables.turns_of.del(&member);
        }
        self.pass_keys_on(&freed, now, out);
    }

    pub(super) fn pass_keys_on(&mut self, freed: &[Box<str>], now: Millis, out: &mut Out) {
        for (next, number) in freed.iter().filter_map(|key| self.holder_of(key)).collect::<Vec<_>>() {
            self.announce(next);
            let is_waiting = self.tables.tasks.get(next).is_some_and(|row| row.state == State::Waiting);
            if self.tables.awaits.get(next).is_some_and(|awaits| awaits.steps.contains(&number)) {
                self.try_to_end(next, number, now);
                self.wake_up(next, now, out);
            } else if number == WHOLE && is_waiting && self.advance(next, now, out) == State::Ready {
                out.event(&TaskReady { task: next });
            }
        }
    }

    /// The holds whose blocks contain the step with this number.
    ///
    /// A record does not say what it has released, so this goes by the names that the SDKs and the shell choose.
    fn holds_around(&self, task: Serial, first: u32) -> Vec<(u32, &StepRow)> {
        let mut held = Vec::new();
        for (number, row) in
            self.steps_after(task, 0).filter(|(number, row)| *number < first || is_release_before(row, first))
        {
            match row.details.as_ref().and_then(|details| details.fence) {
                Some(fence) if !is_of_conversation(&row.name) => {
                    held.push((steps::release(fence.0), (number, row)))
                }
                _ => held.retain(|(release, _)| !row.name.starts_with(release.as_str())),
            }
        }
        held.into_iter().map(|(_, hold)| hold).collect()
    }

    /// The number of the step that has released a hold.
    fn release_of(&self, task: Serial, (number, hold): (u32, &StepRow)) -> Option<u32> {
        let name = steps::release(hold.details.as_ref()?.fence?.0);
        self.steps_after(task, number).find(|(_, row)| row.name.starts_with(&name)).map(|it| it.0)
    }

    /// Refuses to repeat failures in a block that has other results and has released its key: no worker would run them.
    pub(super) fn check_left_blocks(
        &self,
        task: Serial,
        failures: &[(u32, &StepRow)],
    ) -> Result<(), Refusal> {
        for &(number, failed) in failures.iter().take(FAILURES_MAX) {
            for hold in self.holds_around(task, number) {
                let Some(end) = self.release_of(task, hold) else { continue };
                let mut own = self.steps_after(task, hold.0).take_while(|it| it.0 < end).map(|it| it.1);
                if own.any(|row| row.state == StepState::Done && series(&row.name) == series(&failed.name)) {
                    return Err(refusal::conflict(format!(
                        "`{}` would run without the key `{}`, because task {task} has left its block; complete that item in a new task, or {}",
                        failed.name,
                        hold.1.name,
                        advice(task, hold.1)
                    )));
                }
            }
        }
        Ok(())
    }

    /// Lets a task that goes on at the step with this number wait again for the keys that it had there.
    pub(super) fn lose_keys_before(&mut self, task: Serial, first: u32) {
        let holds = self.holds_around(task, first);
        let holds: Vec<_> = holds.into_iter().map(|hold| (hold.0, self.release_of(task, hold))).collect();
        for (number, release) in holds {
            release.into_iter().for_each(|release| self.delete_step(task, release));
            self.tables.steps.edit(&(task, number)).into_iter().for_each(lose);
        }
    }

    /// Refuses to repeat an ended task from a step that its replay would reach with the record of a hold, but without the key.
    pub(super) fn check_keys(&self, task: Serial, first: u32, name: &str) -> Result<(), Refusal> {
        let Some(&(_, hold)) = self.holds_around(task, first).first() else { return Ok(()) };
        Err(refusal::conflict(format!(
            "`{name}` would run without the key `{}`; {}, or add `--force`",
            hold.name,
            advice(task, hold)
        )))
    }

    /// Refuses to continue a task with results that it has got under a key which it has lost since.
    pub(in super::super) fn check_lost_keys(&self, task: Serial) -> Result<(), Refusal> {
        let opened = self.opened(task);
        let is_result = |row: &StepRow| {
            row.kind == StepKind::Child
                || row.kind == StepKind::Step && row.state == StepState::Done && !row.name.starts_with('(')
        };
        // A cancel that has come inside of the block leads out of it.
        let cancel = opened
            .steps_after(task, 0)
            .find(|(_, row)| row.kind == StepKind::Cancel && self.is_cancelling(task));
        let lost = opened.steps_after(task, cancel.map_or(0, |it| it.0)).find(|(number, hold)| {
            let is_near = |row: &StepRow| scope(hold).is_none_or(|path| row.is_inside(path));
            is_lost(hold) && opened.steps_after(task, *number).any(|(_, row)| is_result(row) && is_near(row))
        });
        let Some((_, hold)) = lost else {
            let first = opened.steps_after(task, 0).find(|(_, row)| is_result(row) && row.inside.is_none());
            return first.map_or(Ok(()), |(_, row)| self.check_pushed_key(task, &row.name));
        };
        Err(refusal::conflict(format!(
            "task {task} has lost the key `{}`, so what it has read may be outdated; if it is not, go on with `synod queue retry {task} {}`; otherwise {}",
            hold.name,
            self.past_lost_keys(task),
            advice(task, hold)
        )))
    }

    /// The same for the key of its push, if another task has got that since or will get it first.
    ///
    /// A compensation goes on, and so does the turn of a conversation, which overwrites nothing.
    fn check_pushed_key(&self, task: Serial, first: &str) -> Result<(), Refusal> {
        let Some(key) = self.tables.extras.get(task).and_then(|extra| extra.exclusive.as_deref()) else {
            return Ok(());
        };
        let goes_on = self.tables.transcribed.has(task)
            || self.tables.calls.has(task)
            || self.undoing_since(task).is_some();
        let since = |task| self.tables.tasks.get(task).map(|row| row.at);
        let later = self.turns_with(key, Serial(task.0 + 1)..=Serial(u64::MAX));
        let line = self.tables.turns.range((key.into(), Fence(0))..=(key.into(), Fence(u64::MAX)));
        let retried = self.turns_with(key, Serial(0)..=task).filter(|other| since(*other) > since(task));
        match later.chain(line.map(|(_, member)| member.0)).chain(retried).find(|other| *other != task) {
            Some(next) if !goes_on => Err(refusal::conflict(format!(
                "task {task} has lost the key `{key}` to task {next}, so what it has read may be outdated; if it is not, go on with `synod queue retry {task} {}`; otherwise undo the effects of its steps, and repeat them with `synod queue retry {task} --from '{}'`",
                self.past_lost_keys(task),
                first.replace('\'', r"'\''")
            ))),
            _ => Ok(()),
        }
    }

    /// Whether `force` alone says nothing about lost keys, because the task needs it for a failure that stays.
    pub(in super::super) fn needs_keep(&self, task: Serial) -> bool {
        self.has_given_up(task)
    }

    fn past_lost_keys(&self, task: Serial) -> &'static str {
        if self.needs_keep(task) { "--force --keep" } else { "--force" }
    }

    /// Lets a hold that has taken its key again wait once more. Without its record, a replay would stop at the first hold.
    pub(super) fn reopen_renewal(&mut self, task: Serial, retry: &Retry<'_>, name: &str) {
        let hold = self.find_step(task, StepKind::Hold, retry.inside, name, retry.occurrence);
        let number = hold.filter(|(_, row)| scope(row) != retry.inside).map(|it| it.0);
        number.and_then(|number| self.tables.steps.edit(&(task, number))).into_iter().for_each(lose);
    }

    /// Frees the keys of a task that has ended. If it is retried, it has to wait for them again.
    pub(in super::super) fn lose_turns(&mut self, task: Serial, state: State, now: Millis, out: &mut Out) {
        let held = self.tables.turns_of.range((task, 1)..=(task, u32::MAX)).filter(|_| state != State::Done);
        for member in held.map(|(member, _)| *member).collect::<Vec<_>>() {
            let Some(row) = self.tables.steps.edit(&member).filter(|row| !row.is_open()) else { continue };
            lose(row);
            let key = row.name.clone();
            let advice = if !is_of_conversation(&key) {
                "a retry checks that".to_owned()
            } else {
                row.details = None;
                format!("retry it with `synod queue retry {task} --from '{key}'`")
            };
            self.warn(task, &format!(
                "it lost the key `{key}` when it ended, so what it read under the key may be outdated; {advice}"
            ));
        }
        self.end_turns(task, now, out, |_, _, _| true);
    }
}

/// Whether an SDK has named the key for a conversation. A turn may go on after it has lost that, because it overwrites nothing.
fn is_of_conversation(key: &str) -> bool {
    key.rsplit_once("/turn/").is_some_and(|(_, own)| names_conversation(own))
}

fn names_conversation(name: &str) -> bool {
    name.len() == 16 && name.bytes().all(|byte| byte.is_ascii_hexdigit()) || name.starts_with("conversation-")
}

/// Whether a stored warning says that a turn has lost its key. It is not shown: its advice would repeat the whole turn.
pub(super) fn is_about_conversation(warning: &str) -> bool {
    let key = warning.strip_prefix("it lost the key `").and_then(|rest| rest.split_once("` when it ended"));
    key.and_then(|(key, _)| key.rsplit_once("/turn/")).is_some_and(|(_, own)| names_conversation(own))
}

/// The path of the step that contains the block of a hold.
fn scope(hold: &StepRow) -> Option<&str> {
    steps::scope(hold.inside.as_deref())
}

fn lose(hold: &mut StepRow) {
    (hold.state, hold.at, hold.order, hold.details) = (StepState::Open, Millis(0), None, None);
    hold.details.get_or_insert_default().tries = Some(1);
}

/// Whether it is a hold that has had its key, and has to wait for it again.
pub(super) fn is_lost(row: &StepRow) -> bool {
    row.kind == StepKind::Hold
        && row.is_open()
        && row.details.as_ref().is_some_and(|details| details.tries.is_some())
}

/// Whether it releases a block that has ended before a step. After an error it comes later, with that end as its input.
pub(super) fn is_release_before(row: &StepRow, number: u32) -> bool {
    row.name.starts_with("(release ") && row.input.is_some_and(|end| end <= number)
}

fn advice(task: Serial, StepRow { name, occurrence, inside, .. }: &StepRow) -> String {
    steps::repeat_advice(task.0, inside.as_deref(), name, (*occurrence).into())
}
