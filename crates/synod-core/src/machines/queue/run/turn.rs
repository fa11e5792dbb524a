//! Exclusive keys: one task at a time holds a key, across waits and attempts, in the order of the requests.
//!
//! Each key has a line, whose first member holds it. Its ticket there is the fence.
//! A member is a step of the kind `hold`, or the whole task if it was pushed with `exclusive`.

use super::super::*;
use super::rewind::Address;
use crate::machines::check_name;
use crate::refusal;
use crate::rules::Rules;
use synod_values::steps;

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

/// An exclusive key under which an ended task has got results, and that it has lost.
pub(super) enum LostKey {
    /// That of this hold.
    Held(StepRow),
    /// That of its push, which the task `next` has got since or will get first. Its results begin with `first`.
    Pushed { key: Box<str>, next: Serial, first: StepRow },
}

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
    pub(super) fn holds_around(&self, task: Serial, first: u32) -> Vec<(u32, &StepRow)> {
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
    pub(super) fn release_of(&self, task: Serial, (number, hold): (u32, &StepRow)) -> Option<u32> {
        let name = steps::release(hold.details.as_ref()?.fence?.0);
        self.steps_after(task, number).find(|(_, row)| row.name.starts_with(&name)).map(|it| it.0)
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

    /// Finds such a key. That of a push does not count if the task `compensates`, or is the turn of a conversation, which overwrites nothing.
    pub(super) fn lost_key(&self, task: Serial, compensates: bool) -> Option<LostKey> {
        let opened = self.opened(task);
        let after = |number: u32| opened.steps_after(task, number);
        let is_result = |row: &StepRow| {
            row.kind == StepKind::Child
                || row.kind == StepKind::Step && row.state == StepState::Done && !row.name.starts_with('(')
        };
        // A cancel that has come inside of the block leads out of it.
        let cancel = after(0).find(|(_, row)| row.kind == StepKind::Cancel && self.is_cancelling(task));
        let lost = after(cancel.map_or(0, |it| it.0)).find(|(number, hold)| {
            let is_near = |row: &StepRow| scope(hold).is_none_or(|path| row.is_inside(path));
            is_lost(hold) && after(*number).any(|(_, row)| is_result(row) && is_near(row))
        });
        if let Some((_, hold)) = lost {
            return Some(LostKey::Held(hold.clone()));
        }
        let goes_on = compensates || self.tables.transcribed.has(task) || self.tables.calls.has(task);
        let key = self.tables.extras.get(task)?.exclusive.as_deref().filter(|_| !goes_on)?;
        let (_, first) = after(0).find(|(_, row)| is_result(row) && row.inside.is_none())?;
        let since = |task| self.tables.tasks.get(task).map(|row| row.at);
        let later = self.turns_with(key, Serial(task.0 + 1)..=Serial(u64::MAX));
        let line = self.tables.turns.range((key.into(), Fence(0))..=(key.into(), Fence(u64::MAX)));
        let retried = self.turns_with(key, Serial(0)..=task).filter(|other| since(*other) > since(task));
        let next =
            later.chain(line.map(|(_, member)| member.0)).chain(retried).find(|other| *other != task)?;
        Some(LostKey::Pushed { key: key.into(), next, first: first.clone() })
    }

    /// Lets a hold that has taken its key again wait once more. Without its record, a replay would stop at the first hold.
    pub(super) fn reopen_renewal(&mut self, task: Serial, step: &Address) {
        let inside = step.inside.as_deref();
        let hold = self.find_step(task, StepKind::Hold, inside, &step.name, Some(step.occurrence));
        let number = hold.filter(|(_, row)| scope(row) != inside).map(|it| it.0);
        number.and_then(|number| self.tables.steps.edit(&(task, number))).into_iter().for_each(lose);
    }

    /// Frees the keys of a task that has ended. If it is retried, it has to wait for them again.
    pub(in super::super) fn lose_turns(
        &mut self,
        task: Serial,
        state: State,
        now: Millis,
        rules: Rules,
        out: &mut Out,
    ) {
        let held = self.tables.turns_of.range((task, 1)..=(task, u32::MAX)).filter(|_| state != State::Done);
        for member in held.map(|(member, _)| *member).collect::<Vec<_>>() {
            let Some(row) = self.tables.steps.edit(&member).filter(|row| !row.is_open()) else { continue };
            lose(row);
            let key = row.name.clone();
            if is_of_conversation(&key) {
                row.details = None;
            }
            if !rules.replays_by_rules() {
                self.warn_of_lost_key(task, &key);
            }
        }
        self.end_turns(task, now, out, |_, _, _| true);
    }
}

/// Whether an SDK has named the key for a conversation. A turn may go on after it has lost that, because it overwrites nothing.
pub(super) fn is_of_conversation(key: &str) -> bool {
    key.rsplit_once("/turn/").is_some_and(|(_, own)| names_conversation(own))
}

pub(super) fn names_conversation(name: &str) -> bool {
    name.len() == 16 && name.bytes().all(|byte| byte.is_ascii_hexdigit()) || name.starts_with("conversation-")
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
