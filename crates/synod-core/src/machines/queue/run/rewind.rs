//! Forgets steps: those from one step on at `retry --from`, or all at a restart. The following steps get new idempotency keys.

use super::super::*;
use super::failures::Failure;
use super::retry::still_cancelling;
use super::turn::{is_lost, is_release_before};
use crate::machines::{hold, let_go};
use crate::refusal::{conflict, not_found};
use synod_values::steps;

const CUT_OFF: &str =
    "a restart has cancelled unfinished children; gather them first, or push tasks that must outlast it";

/// Names the calls of all kinds that have one path.
pub(super) struct Address {
    pub inside: Option<String>,
    pub name: String,
    pub occurrence: u32,
}

impl Address {
    pub fn new(inside: Option<&str>, name: &str, occurrence: u32) -> Address {
        Address { inside: inside.map(Into::into), name: name.into(), occurrence }
    }

    fn of_path(path: &str) -> Option<Address> {
        let (inside, own) = path.rsplit_once('/').map_or((None, path), |(inside, own)| (Some(inside), own));
        let (name, occurrence) = own.rsplit_once('#')?;
        Some(Address::new(inside, &name.replace("%2F", "/").replace("%25", "%"), occurrence.parse().ok()?))
    }

    pub fn is(&self, row: &StepRow) -> bool {
        (row.inside.as_deref(), row.occurrence) == (self.inside.as_deref(), self.occurrence)
            && crate::erasable::is_same(&row.name, &self.name)
    }
}

impl Queues {
    /// Finds a step by its path, or the first one outside of other steps by its name.
    pub(super) fn locate(&self, task: Serial, name: &str) -> Result<Address, Refusal> {
        let mut readings = Address::of_path(name).into_iter().chain([Address::new(None, name, 1)]);
        readings.find(|step| self.beginning_of(task, step).is_some()).ok_or_else(|| {
            not_found(format!(
                "task {task} has no step `{name}`; list its steps with `synod queue steps {task}`, and name a nested or repeated one by its path, such as `agent#1/tool#2`"
            ))
        })
    }

    /// The lowest number of a step and of those inside of it. A step that has not ended has only those.
    pub(super) fn beginning_of(&self, task: Serial, step: &Address) -> Option<u32> {
        let own = || self.steps_named(task, step.inside.as_deref(), &step.name, Some(step.occurrence));
        // A lost hold waits again by itself. It stays, so that a failure which it compensates for stays too.
        if let Some((hold, _)) = own().find(|it| is_lost(it.1)) {
            return Some(hold + 1);
        }
        let path = steps::path(step.inside.as_deref(), &step.name, step.occurrence.into());
        let inner = self.steps_after(task, 0).find(|(_, row)| row.is_inside(&path));
        own().next().into_iter().chain(inner).map(|(number, _)| number).min()
    }

    /// Forgets a step of an ended task, and all that were recorded after it.
    pub(super) fn rewind(
        &mut self,
        cx: &Context<'_>,
        task: Serial,
        name: &str,
        force: bool,
        out: &mut Out,
    ) -> Result<(), Refusal> {
        let step = self.locate(task, name)?;
        self.reopen_renewal(task, &step);
        let first = self.beginning_of(task, &step).unwrap_or(1);
        let keeps_cancel = self.cancel_step(task).is_some_and(|cancel| cancel < first);
        if !force {
            self.check_rewind(task, first, keeps_cancel)?;
        }
        self.move_cancel(task, if keeps_cancel { CancelEvent::Request("") } else { CancelEvent::TakeBack });
        self.replace_offspring(task, first);
        self.forget_from(cx, task, first, "its parent is retried from an earlier step", out);
        Ok(())
    }

    /// Refuses to forget what an operator has to check first.
    fn check_rewind(&self, task: Serial, first: u32, keeps_cancel: bool) -> Result<(), Refusal> {
        let unsettled =
            self.tree_from(task, first).find(|it| self.is_cancelling(*it) && !(*it == task && keeps_cancel));
        let loss = if let Some(own) = unsettled {
            if self.is_unfinished(own) {
                return Err(still_cancelling(own, task));
            }
            format!(
                "task {own} has not handled its cancel; continue its compensation with `synod queue retry {own}`, or"
            )
        } else if let Some(own) = self
            .tree_from(task, first)
            .find(|it| self.has_died_undoing(*it, if *it == task { first } else { 0 }))
        {
            format!(
                "task {own} has died while it handled a failure; continue its compensation with `synod queue retry {own}`, or"
            )
        } else if let Some((own, name)) = self.doubts_from(task, first).next() {
            format!(
                "`{name:.60}` of task {own} may have had its effect (rule 7), and would get a new idempotency key; undo that effect if there was one, and"
            )
        } else if let Some((_, hold)) = self.holds_around(task, first).first() {
            let repeat =
                steps::repeat_advice(task.0, hold.inside.as_deref(), &hold.name, hold.occurrence.into());
            format!("this step would run without the key `{}`; {repeat}, or", hold.name)
        } else if let Some(hold) = self.lost_hold_around(task, first).filter(|_| !keeps_cancel) {
            let repeat =
                steps::repeat_advice(task.0, hold.inside.as_deref(), &hold.name, hold.occurrence.into());
            format!(
                "task {task} has lost the key `{}`, so the results that stay may be outdated; {repeat}, or",
                hold.name
            )
        } else if self.is_cut_out_of_turn(task, first) {
            format!(
                "a forced retry has recorded steps out of their turn; check those that `synod queue steps {task}` lists after this one, and"
            )
        } else {
            return Ok(());
        };
        Err(conflict(format!("{loss} add `--force`")))
    }

    /// A hold whose key is lost, if records that were made under it stay.
    fn lost_hold_around(&self, task: Serial, first: u32) -> Option<&StepRow> {
        let mut kept = self.steps_after(task, 0).take_while(|(number, _)| *number < first);
        let (_, hold) = kept.find(|(_, row)| is_lost(row))?;
        kept.next().map(|_| hold)
    }

    /// Whether a task has died in a compensation, which its retry would continue.
    pub fn owes_compensation(&self, task: Serial) -> bool {
        self.has_died_undoing(task, 0) || self.state_of(task) == Some(State::Dead) && self.is_cancelling(task)
    }

    /// Whether a task that can compensate has died of a call that has followed another failure, from this number on.
    fn has_died_undoing(&self, task: Serial, first: u32) -> bool {
        let escaped = self.course(task).escaped;
        let is_handled =
            |it: &Failure| it.is_followed && it.number >= first && it.order < escaped.iter().copied().max();
        self.state_of(task) == Some(State::Dead)
            && self.has_grace(task)
            && !self.has_given_up(task)
            && self.opened(task).failures(task, "", &[]).iter().any(is_handled)
    }

    /// Whether a call that is forgotten was first made before one that stays.
    fn is_cut_out_of_turn(&self, task: Serial, first: u32) -> bool {
        let places = |is_kept: bool| {
            let rows = self
                .steps_after(task, 0)
                .filter(|(_, row)| row.inside.is_none() && row.kind != StepKind::Cancel);
            rows.filter(move |(number, _)| (*number < first) == is_kept)
                .map(|(number, row)| row.place().unwrap_or(number - 1))
        };
        self.forced(task) > 0 && places(false).min().is_some_and(|place| Some(place) < places(true).max())
    }

    /// Notes the tasks that the repeated steps will spawn and push again.
    fn replace_offspring(&mut self, task: Serial, first: u32) {
        let children = self.steps_after(task, first - 1).filter_map(|(_, row)| row.child());
        let kept = self.steps_after(task, 0).take_while(|(number, _)| *number < first);
        let since = kept.filter(|(_, row)| row.kind == StepKind::Step).map(|(_, row)| row.at).max();
        let is_later = |it: &Serial| self.tables.tasks.get(*it).is_some_and(|row| Some(row.pushed) > since);
        let pushed = self.tables.offspring.under(task).map(|(_, pushed)| pushed);
        let pushed =
            pushed.filter(|it| self.spawn_of(*it).is_none() && !self.is_shielded(*it) && is_later(it));
        children.chain(pushed).collect::<Vec<_>>().into_iter().for_each(|own| self.note_replaced(own));
    }

    /// Notes that a new task takes the place of a task.
    pub(super) fn note_replaced(&mut self, task: Serial) {
        if self.tables.tasks.has(task) {
            if !self.tables.courses.has(task) {
                self.tables.courses.put(task, Course::default());
            }
            self.with_course(task, |course| course.is_replaced = true);
        }
    }

    /// Whether a new task has taken the place of this one, or of one that has led to it.
    pub(super) fn is_replaced(&self, task: Serial) -> bool {
        self.unshielded_line(task).any(|own| self.tables.courses.get(own).is_some_and(|it| it.is_replaced))
    }

    pub(in super::super) fn restart(
        &mut self,
        cx: &Context<'_>,
        restart: &Restart<'_>,
        out: &mut Out,
    ) -> Verdict {
        let task = restart.task;
        self.held_lease(cx, task, restart.fence, "restart")?;
        if self.repeat_last_pause(cx, task, out) {
            return out.reply(&Moved { state: State::Ready });
        }
        if let Some(body) = &restart.body {
            cx.settings.takes("the payload", body.len.into())?;
            let_go(&mut self.tables.bodies, &mut self.tables.bytes, task);
            hold(&mut self.tables.bodies, &mut self.tables.bytes, task, run::body_of(cx, body));
        }
        let state = self.begin_again(cx, task, out);
        out.reply(&Moved { state })
    }

    /// Lets a leased task begin without records, and returns its new state. Its warnings stay.
    pub(in super::super) fn begin_again(&mut self, cx: &Context<'_>, task: Serial, out: &mut Out) -> State {
        if !cx.settings.rules().replays_by_rules() {
            return self.begin_again_v34(cx, task, out);
        }
        if self.cancel_step(task).is_some() {
            self.complete_cancel(task, cx.now(), cx.settings, out);
            return State::Cancelled;
        }
        if !self.settle_for_restart(task).is_empty() {
            self.warn(task, CUT_OFF);
        }
        let warnings = self.course(task).warnings;
        self.forget_from(cx, task, 1, "its parent has restarted", out);
        self.with_course(task, |course| course.warnings = warnings);
        self.put_back_anew(cx, task, out)
    }

    pub(super) fn put_back_anew(&mut self, cx: &Context<'_>, task: Serial, out: &mut Out) -> State {
        self.forget_transcript(task);
        self.reset_failures(task, cx.caller.agent);
        if let Some(row) = self.tables.tasks.edit(task) {
            row.attempts = 0;
        }
        self.put_back(task, cx.now(), out);
        self.tables.tasks.get(task).map_or(State::Ready, |row| row.state)
    }

    /// Lets the children go on that an operator has retried since they were gathered, and returns the other unfinished ones.
    pub(super) fn settle_for_restart(&mut self, task: Serial) -> Vec<Serial> {
        let goes_on = |child: &Serial| self.is_unfinished(*child) && !self.is_cancelling(*child);
        let children = self.steps_after(task, 0);
        let children =
            children.filter_map(|(number, row)| Some((number, row.child().filter(goes_on)?, row.is_open())));
        let (cut_off, retried): (Vec<_>, Vec<_>) = children.partition(|(.., is_open)| *is_open);
        retried.into_iter().for_each(|(number, ..)| self.delete_step(task, number));
        cut_off.into_iter().map(|(_, child, _)| child).collect()
    }

    /// Forgets the steps from this number on, with their children, keys and output.
    pub(super) fn forget_from(
        &mut self,
        cx: &Context<'_>,
        task: Serial,
        first: u32,
        reason: &str,
        out: &mut Out,
    ) {
        self.end_turns(task, cx.now(), out, |_, number, _| number >= first);
        self.with_course(task, |course| {
            *course = Course {
                grace_ms: course.grace_ms,
                is_renewed: course.is_renewed,
                is_strict: course.is_strict,
                is_replaced: course.is_replaced,
                has_doubted: course.has_doubted,
                cancel: course.cancel.take(),
                checked_after: course.checked_after,
                forced: course.forced,
                ..Course::default()
            };
        });
        self.drop_steps(cx, task, first, reason, out);
        if cx.settings.rules().asks_before_retries() {
            self.renew_keys(task);
        } else {
            self.with_run(task, |run| run.restarts = run.restarts.saturating_add(1));
        }
        if self.tables.extras.has(task) {
            self.with_extra(task, |extra| extra.answered = None);
        }
        self.forget_result(task);
    }

    /// Deletes the steps from this number on, with their children and output.
    pub(super) fn drop_steps(
        &mut self,
        cx: &Context<'_>,
        task: Serial,
        first: u32,
        reason: &str,
        out: &mut Out,
    ) {
        let dropped: Vec<_> = self
            .steps_after(task, first - 1)
            .filter(|(_, row)| !is_release_before(row, first))
            .map(|(number, row)| (number, row.child()))
            .collect();
        for (number, child) in dropped {
            if let Some(child) = child.filter(|child| self.is_unfinished(*child)) {
                self.dismiss_child(child, reason, cx.now(), cx.settings, out);
            }
            self.delete_step(task, number);
        }
        let last = self.steps_after(task, 0).next_back().map_or(0, |(number, _)| number);
        self.withdraw(task, 0, |own, number, chunk| number > last || own.is_unrecorded(task, chunk));
        if self.run(task).asking >= first {
            self.with_run(task, |run| run.asking = 0);
            self.hide_question(task);
        }
    }

    /// Forgets the results with these numbers, and their output. What they have used stays counted.
    pub(in super::super) fn discard(&mut self, task: Serial, orders: &[u32]) {
        let is_meant =
            |row: &StepRow| row.kind == StepKind::Step && row.order.is_some_and(|it| orders.contains(&it));
        let steps: Vec<u32> =
            self.steps_after(task, 0).filter(|(_, row)| is_meant(row)).map(|it| it.0).collect();
        steps.into_iter().for_each(|number| self.delete_step(task, number));
        self.withdraw(task, 0, |own, _, chunk| own.is_unrecorded(task, chunk));
    }

    pub(in super::super) fn forget_result(&mut self, task: Serial) {
        self.tables.doers.del(task);
        let Tables { results, notes, answers, bytes, .. } = &mut self.tables;
        for of in [results, notes, answers] {
            let_go(of, bytes, task);
        }
    }
}
