//! Stops a loop whose items would get each other's records after a failed step was repeated.
//!
//! A call that takes a record out of turn leaves a note for the next calls with its name.
//! One of them stops the script if that record has its command, or has followed a call that was made only afterwards.

use super::waits::has_active_branch;
use super::{Scope, Step, release};
use crate::cli::common::exit::Failure;
use serde::{Deserialize, Serialize};
use std::time::Duration;
use synod_client::steps;
use synod_client::verbs::queue::{self, StepsStep};

/// One line for each [`Made`].
const MADE: &str = "made";
/// One line for each [`Jump`].
const JUMPS: &str = "jumps";
/// The highest number of the records so far. That of a repeated step is above all of them.
const NEWEST: &str = "newest";
/// Exists if a command differs in each run.
const VOLATILE: &str = "volatile";
/// The name of the step that notes the new command of an outdated one.
const INPUT: &str = "(input)";
/// After this time a timestamp differs.
const CLOCK_TICK: Duration = Duration::from_secs(1);
/// How many sleeps can lie between two steps.
const BETWEEN_MAX: u64 = 20;

/// The name and the occurrence of a call.
type Id = (String, u64);

#[derive(Serialize, Deserialize)]
struct Made {
    id: Id,
    /// That of its outcome, unless it has to run.
    number: Option<u64>,
    is_repeat: bool,
    /// Whether it has been tried again after a failure, in this run or an earlier one.
    is_mended: bool,
    has_other_input: bool,
    follows_failure: bool,
}

/// A call has got a record out of turn.
#[derive(Serialize, Deserialize)]
struct Jump {
    name: String,
    /// The input of that record, if the call has another one.
    input: Option<u64>,
    /// The call that the record has followed, if the script has yet to make it.
    over: Option<Id>,
    /// The repeated step.
    after: Id,
}

fn lines<T: for<'de> Deserialize<'de>>(scope: &Scope, file: &str) -> Vec<T> {
    scope.read(file).unwrap_or_default().lines().flat_map(serde_json::from_str).collect()
}

fn add(scope: &Scope, file: &str, line: &impl Serialize) -> std::io::Result<()> {
    scope.append(file, &(serde_json::to_string(line)? + "\n"))
}

impl Step<'_> {
    /// Notes a step or a spawn, and makes the task dead if the records of its name are shifted.
    pub(super) async fn check_shift(&self, recorded: Option<&StepsStep>, input: u64) -> Result<(), Failure> {
        let (id, follows_failure) = ((self.name.to_owned(), self.occurrence), self.follows_failure);
        let number =
            recorded.filter(|it| !it.reopened).and_then(|it| it.child.map_or(it.order, |_| it.number));
        let is_repeat = recorded.is_some_and(|it| it.reopened);
        let is_mended = recorded.is_some_and(|it| {
            it.reopened && it.restarts < Some(steps::FORGOTTEN) || it.tries.is_some() && it.state == "done"
        });
        let has_other_input = recorded.and_then(|it| it.input).is_some_and(|known| known != input);
        add(&self.scope, MADE, &Made { id, number, is_repeat, is_mended, has_other_input, follows_failure })?;
        let jumps: Vec<Jump> = lines(&self.scope, JUMPS);
        let newest = self.scope.read(NEWEST).and_then(|it| it.parse().ok()).unwrap_or(0);
        if let Some(own) = is_repeat.then_some(u64::MAX).or(number).filter(|own| *own > newest) {
            self.scope.remove(NEWEST);
            self.scope.append(NEWEST, &own.to_string())?;
        }
        if jumps.is_empty() && recorded.and_then(|it| it.number).is_none_or(|own| own >= newest) {
            return Ok(());
        }
        let made: Vec<Made> = lines(&self.scope, MADE);
        let is_shifted = |jump: &&Jump| {
            let is_own = jump.input == Some(input) && recorded.and_then(|it| it.input) != Some(input);
            is_own || made.iter().any(|it| Some(&it.id) == jump.over.as_ref() && !it.follows_failure)
        };
        if let Some(Jump { after, .. }) = jumps.iter().filter(|it| it.name == self.name).find(is_shifted) {
            return self.abort(steps::shifted(self.name, &after.0, after.1)).await;
        }
        let Some(record) = recorded else { return Ok(()) };
        let earlier = &made[..made.len().saturating_sub(1)];
        let is_newer = |it: &&Made| it.is_repeat || it.number > record.number;
        let Some(after) = earlier.iter().rfind(is_newer).map(|it| it.id.clone()) else { return Ok(()) };
        let before = record.place.or(record.number.map(|number| number - 1));
        let is_in_turn = earlier.last().is_some_and(|it| it.number == before) || has_active_branch();
        let over = if is_in_turn { None } else { self.step_until(before.unwrap_or(0)).await? };
        let over = over.filter(|over| over.0 != self.name && made.iter().all(|it| it.id != *over));
        let input = record.input.filter(|known| *known != input);
        if over.is_some() || input.is_some() {
            add(&self.scope, JUMPS, &Jump { name: self.name.into(), input, over, after })?;
        }
        Ok(())
    }

    /// Makes the task dead if a repeat has changed the command of this step, which has had its effect.
    ///
    /// No command may have differed before, and a further replay has to give it the same new one.
    /// Otherwise it has a time or a token in it.
    /// False if the task is given back for that.
    pub(super) async fn check_outdated(&self, order: Option<u64>, input: u64) -> Result<bool, Failure> {
        let is_newer = |it: &Made| it.is_mended && (it.is_repeat || it.number > order);
        let repeat =
            lines(&self.scope, MADE).into_iter().find(|it: &Made| it.has_other_input || is_newer(it));
        let repeat = repeat.filter(|it| !it.has_other_input);
        let Some(Made { id: (repeat, occurrence), .. }) =
            repeat.filter(|_| self.scope.read(VOLATILE).is_none())
        else {
            return Ok(true);
        };
        let Step { task, fence, name, .. } = *self;
        let noted = queue::Steps { name: Some(INPUT.into()), occurrence: order, ..Default::default() };
        match self.list(noted).await?.pop().map(|it| it.input == Some(input)) {
            None => {
                tokio::time::sleep(CLOCK_TICK).await;
                let (name, input, seen) = (INPUT.into(), Some(input), Some(0));
                let mark =
                    queue::Step { task, fence, name, occurrence: order, input, seen, ..Default::default() };
                self.space.send(&mark).await?;
                release(&self.space, task, fence).await?;
                Ok(false)
            }
            Some(false) => Ok(self.scope.append(VOLATILE, "").map(|()| true)?),
            Some(true) if self.occurrence > 1 => self.abort(steps::shifted(name, &repeat, occurrence)).await,
            Some(true) => self.abort(steps::outdated(task, name, &repeat, "now has another input")).await,
        }
    }

    /// The newest step or child of this scope up to a number.
    async fn step_until(&self, number: u64) -> Result<Option<Id>, Failure> {
        let (after, limit) = (Some(number.saturating_sub(BETWEEN_MAX)), Some(BETWEEN_MAX));
        let list =
            queue::Steps { task: self.task, all: true, brief: true, after, limit, ..Default::default() };
        let is_meant =
            |it: &StepsStep| it.number <= Some(number) && it.inside == self.inside && it.input.is_some();
        let found = self.space.send(&list).await?.steps.into_iter().rfind(is_meant);
        Ok(found.map(|it| (it.name, it.occurrence)))
    }
}
