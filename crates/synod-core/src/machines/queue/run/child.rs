//! Children: tasks that a step spawns, and that do not outlive their parent.

use super::super::*;
use super::cancellers::Canceller;
use super::rows::Details;
use crate::entry::Payload;
use crate::machines::Usage;
use crate::refusal;

/// How many levels of children a task may have below it: usage and cancellation walk through them.
const DEPTH_MAX: u32 = 200;
/// How many tasks that go on the reply to a cancel names, and how many it looks at for each cancelled one.
const LEFT_MAX: usize = 100;
const LEFT_LOOKS: usize = 1_000;

impl Queues {
    /// Pushes a task as a step of its parent, unless that has been done.
    pub(in super::super) fn spawn(
        &mut self,
        cx: &Context<'_>,
        queue: u32,
        push: &Push<'_>,
        new: &NewTask<'_>,
        out: &mut Out,
    ) -> Result<Pushed, Refusal> {
        let (Some(name), Some(parent), Some(fence), None) = (push.step, push.parent, push.fence, push.unique)
        else {
            return Err(refusal::invalid(
                "this spawns no child; send `step`, `parent` and `fence`, and no `unique`",
            ));
        };
        if !cx.reaches("queue", self.queue_of(parent)) {
            return Err(refusal::denied(format!(
                "no access to task {parent}; spawn children of a task that you hold"
            )));
        }
        self.held_lease(cx, parent, fence, "spawn a child of")?;
        self.keep(cx, parent, None, true);
        if push.checked {
            self.begin_checks(parent);
        }
        let known = self.find_step(parent, StepKind::Child, push.inside, name, push.occurrence);
        let (is_ordered, mut replaced) = (cx.settings.rules().numbers_outcomes(), None);
        let depth = self.tables.owners.get(parent).map_or(0, |owner| owner.depth) + 1;
        if let Some((number, child, is_again)) =
            known.and_then(|(number, row)| Some((number, row.child()?, row.is_again())))
        {
            let owner = Owner { parent, step: number, depth };
            let goes_on = match (is_again, cx.settings.rules().replays_by_rules()) {
                (false, _) => true,
                (true, true) => self.retry_child(cx, child, owner, queue, out)?,
                (true, false) => {
                    self.check_same_input(parent, number, push.input)?;
                    self.retry_child_v34(cx, child, owner, queue, out)?
                }
            };
            if goes_on {
                return Ok(Pushed {
                    task: child,
                    state: self.state_of_child(parent, number, child),
                    existing: true,
                    order: is_ordered.then_some(number),
                });
            }
            // The step keeps its number, which is that of the spawn's outcome.
            replaced = is_ordered.then_some((number, child));
            if !is_ordered {
                self.delete_step(parent, number);
            }
        }

        if depth > DEPTH_MAX {
            return Err(refusal::exhausted(format!(
                "task {parent} is {DEPTH_MAX} levels below the first task, the maximum; push this task without `step`"
            )));
        }
        let key_base = self.next_key_base(cx, parent, push);
        let pushed = self.add(cx, queue, push.queue, new, (true, key_base), out)?;
        let details = Details { child: Some(pushed.task), ..Details::default() };
        let row = StepRow::open(StepKind::Child, name, push.occurrence, cx.now()).with(details);
        let step = match replaced {
            Some((step, former)) => {
                self.tables.spawned.del((parent, former, step));
                if self.is_unfinished(former) {
                    self.dismiss_child(former, "its parent has replaced it", cx.now(), cx.settings, out);
                }
                self.note_replaced(former);
                self.tables.owners.del(former);
                self.unpin(former);
                self.reopen_step(parent, step, pushed.task);
                step
            }
            None => self.add_step(cx, parent, row.placed(push.inside, push.seen, push.input), None, out)?,
        };
        self.tables.owners.put(pushed.task, Owner { parent, step, depth });
        self.tables.spawned.put((parent, pushed.task, step));
        self.adopt(parent, pushed.task);
        Ok(Pushed { order: is_ordered.then_some(step), ..pushed })
    }

    fn state_of_child(&self, parent: Serial, number: u32, child: Serial) -> State {
        match self.tables.steps.get(&(parent, number)).map(|row| row.state) {
            Some(StepState::Done) => State::Done,
            Some(StepState::Dead) => State::Dead,
            Some(StepState::Cancelled) => State::Cancelled,
            _ => self.tables.tasks.get(child).map_or(State::Done, |row| row.state),
        }
    }

    /// Counts an unfinished child.
    pub(super) fn adopt(&mut self, parent: Serial, child: Serial) {
        self.tables.children.put((parent, child));
        self.with_run(parent, |run| run.children += 1);
    }

    /// The tasks that spawned this one, from its parent upwards.
    pub(in super::super) fn owners_of(&self, task: Serial) -> impl Iterator<Item = Serial> {
        let above = |task: &Serial| self.tables.owners.get(*task).map(|owner| owner.parent);
        std::iter::successors(above(&task), above)
    }

    /// The parent and the step of a child, also of one that was dismissed to compensate.
    pub(super) fn spawn_of(&self, task: Serial) -> Option<(Serial, u32)> {
        if let Some(owner) = self.tables.owners.get(task) {
            return Some((owner.parent, owner.step));
        }
        let parent = self.tables.origins.get(task)?.parent;
        self.tables
            .spawned
            .first((parent, task, 0), (parent, task, u32::MAX))
            .map(|(.., step)| (parent, step))
    }

    /// The ended task above this one whose children are being cancelled.
    pub(in super::super) fn doomed_by(&self, task: Serial) -> Option<Serial> {
        if self.tables.orphans.is_empty() {
            return None;
        }
        self.owners_of(task)
            .find(|owner| !self.is_unfinished(*owner))
            .filter(|owner| self.tables.orphans.has(*owner))
    }

    /// Gives the result of a child to its step, just before the child ends.
    pub(in super::super) fn hand_up(&mut self, cx: &Context<'_>, task: Serial, result: &Payload<'_>) {
        let Some(&Owner { parent, step, .. }) = self.tables.owners.get(task) else { return };
        if self.tables.steps.get(&(parent, step)).is_some_and(StepRow::is_open) {
            let result = self.refer_to_held(cx, parent, result);
            self.end_step(parent, step, StepState::Open, Millis(0), Some(result));
        }
    }

    /// After a task has ended: ends the step that spawned it, and has its unfinished children cancelled.
    pub(in super::super) fn end_in_tree(&mut self, task: Serial, state: State, now: Millis, out: &mut Out) {
        if self.run(task).children > 0 {
            if self.tables.orphans.is_empty() {
                out.react(Reaction::Orphaned);
            }
            self.tables.orphans.put(task);
        }
        self.leave_parent(task, state, now, out);
    }

    /// Cancels a child that its parent no longer needs. If it goes on to compensate, it does so by itself.
    pub(super) fn dismiss_child(
        &mut self,
        child: Serial,
        reason: &str,
        now: Millis,
        settings: &Settings,
        out: &mut Out,
    ) {
        let parent = self.tables.owners.get(child).and_then(|owner| self.state_of(owner.parent));
        if !matches!(parent, Some(State::Dead | State::Cancelled)) {
            self.note_canceller(child, Canceller::Parent, settings.rules());
        }
        if self.cancel_gently(child, Some(reason), now, settings, out) {
            self.leave_parent(child, State::Cancelled, now, out);
            self.tables.owners.del(child);
        }
    }

    pub(super) fn leave_parent(&mut self, task: Serial, state: State, now: Millis, out: &mut Out) {
        let Some(&Owner { parent, step, .. }) = self.tables.owners.get(task) else { return };
        if self.tables.children.del((parent, task)) && self.tables.runs.has(parent) {
            self.with_run(parent, |run| run.children -= 1);
        }
        let reason = self.history(task).pop().map(|attempt| attempt.reason).filter(|_| state != State::Done);
        let usage = self.tables.used.get(task).map(|used| Usage::of(&used.total));
        let Some(row) = self.tables.steps.edit(&(parent, step)).filter(|row| row.is_open()) else { return };
        let Details { is_redone, is_withdrawn, .. } = row.details.take().map(|it| *it).unwrap_or_default();
        let details =
            Details { child: Some(task), reason, usage, is_redone, is_withdrawn, ..Details::default() };
        (row.at, row.details) = (now, Some(Box::new(details)));
        row.state = match state {
            State::Done => StepState::Done,
            State::Dead => StepState::Dead,
            _ => StepState::Cancelled,
        };
        self.hear_of_child(parent, step, state != State::Done, now, out);
    }

    /// Cancels children of ended tasks, one for each unit of the budget.
    pub(in super::super) fn sweep(
        &mut self,
        now: Millis,
        settings: &Settings,
        budget: &mut u64,
        out: &mut Out,
    ) {
        while let Some(parent) = self.tables.orphans.first(Serial(0), Serial(u64::MAX)) {
            let Some((_, child)) = self.tables.children.first_under(parent) else {
                self.tables.orphans.del(parent);
                if settings.rules().seals_runs() {
                    self.tables.unsealed.put(parent);
                }
                continue;
            };
            if *budget == 0 {
                return;
            }
            *budget -= 1;
            let queue =
                self.tables.tasks.get(child).filter(|row| row.state == State::Ready).map(|row| row.queue);
            self.dismiss_child(child, &format!("its parent, task {parent}, has ended"), now, settings, out);
            // Claims may have stopped at this task.
            queue.into_iter().for_each(|queue| self.touch_all(queue));
        }
    }

    /// Unfinished tasks that these have pushed without a step, and the spared children, as far as the caller may see them.
    pub(in super::super) fn left_by(
        &self,
        cx: &Context<'_>,
        tasks: &[Serial],
        spared: Vec<Serial>,
    ) -> Vec<Serial> {
        let pushed = tasks.iter().flat_map(|task| self.tables.offspring.under(*task).rev().take(LEFT_LOOKS));
        let goes_on = |task: &Serial| self.is_unfinished(*task) && !self.tables.owners.has(*task);
        let pushed = pushed.take(10 * LEFT_LOOKS).map(|(_, task)| task).filter(goes_on);
        let spared = spared.into_iter().filter(|task| self.is_unfinished(*task));
        self.reached_of(cx, pushed.chain(spared))
    }

    /// The first of these tasks that the caller may see, in the order of their numbers.
    pub(in super::super) fn reached_of(
        &self,
        cx: &Context<'_>,
        tasks: impl IntoIterator<Item = Serial>,
    ) -> Vec<Serial> {
        let reached = tasks.into_iter().filter(|task| cx.reaches("queue", self.queue_of(*task)));
        let mut left: Vec<Serial> = reached.take(LEFT_MAX).collect();
        left.sort_unstable();
        left.dedup();
        left
    }
}
