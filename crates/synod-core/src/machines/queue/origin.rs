//! Limits for what a task and a credential may cause.
//!
//! ```text
//!   task 17 ──push──▶ 20 ──push──▶ 31     generation 2 of task 17
//!      └─────push──▶ 21                   task 17 has led to 3 tasks
//! ```
//!
//! A task comes from the one that its pusher holds. If it holds several, it names one of them. In a transaction, it comes from the task that this ends.
//! A task that leads to too many others, or through too many generations, leads to no more until a person agrees; so a task that keeps pushing copies of itself stops.
//! A credential may push only so many tasks in a minute, and have only so many open ones. Admins are not limited.
//!
//! All tasks that one task led to share its budget: when it is used up, those that are ready wait.

use super::*;
use crate::machines::{Matter, Of, Question, Rank, budget_subject};
use crate::question::shared;
use crate::refusal;
use crate::rules::Rules;

/// The period for which pushes are counted, in milliseconds.
const MINUTE: u64 = 60_000;

/// Ends the refusal of a task that would be one too many.
pub(super) const AT_LIMIT: &str = "the maximum; push this one again when a person has agreed";
/// How long a task that has failed of it waits for the answer. If the question was cancelled, its next attempt asks again.
const ANSWER_PAUSE_MS: u64 = 3_600_000;

impl Queues {
    /// Where a new task comes from: `parent`, or else the task whose program sends it.
    pub(super) fn origin(&self, cx: &Context<'_>, parent: Option<Serial>) -> Result<Option<Origin>, Refusal> {
        if !cx.settings.rules().limits_fleets() {
            return Ok(None);
        }
        let noted = cx.causes.and_then(|causes| match parent {
            None => causes.usual,
            Some(task) => causes.ended.iter().copied().find(|origin| origin.parent == task),
        });
        if let Some(origin) = noted {
            return self.check_family(cx, origin.root, origin.generation).map(|()| noted);
        }
        let is_bound = cx.rank < Rank::Person;
        self.check_not_cancelled(cx, parent.filter(|_| is_bound))?;
        let held = self.held_by(cx.caller.agent);
        let parent = match (parent, &held[..]) {
            (Some(task), []) => Some(task),
            (Some(task), held) if held.contains(&task) || cx.rank > Rank::Agent => Some(task),
            (Some(task), _) => {
                return Err(refusal::denied(format!(
                    "you do not hold task {task}; name the task that this one comes from as `parent`, or leave it out"
                )));
            }
            (None, _) if cx.deferred => None,
            (None, _) => self.sender(cx)?,
        };
        let Some(parent) = parent else { return Ok(None) };
        let row = self.tables.tasks.get(parent);
        if row.is_none_or(|row| !cx.reaches("queue", self.queue_name(row.queue))) {
            return Err(refusal::not_found(format!(
                "there is no task {parent} that this one could come from; leave out `parent` (ended tasks are deleted after `task_keep_ms`)"
            )));
        }
        let origin = self.origin_from(parent);
        self.check_family(cx, origin.root, origin.generation)?;
        Ok(Some(origin))
    }

    /// The task whose program sends a request: the one that the request names, or else the only one that its agent holds.
    ///
    /// A named task may just have ended or been taken back, because its program does not know that yet.
    /// Where neither task has anything to pass on, the name is ignored: programs of release 0.3 do not expect their chains of tasks to meet `generations_max`.
    pub(crate) fn sender(&self, cx: &Context<'_>) -> Result<Option<Serial>, Refusal> {
        self.check_not_cancelled(cx, None)?;
        let held = self.held_by(cx.caller.agent);
        let only = held.first().copied().filter(|_| held.len() == 1);
        let binds = |task: &Serial| {
            let state = self.state_of(*task);
            let is_limited = state.is_some_and(|state| state != State::Done) && self.is_limited(*task);
            is_limited || self.has_labels(*task)
        };
        let named = cx.causes.and_then(|causes| causes.named);
        let named = named.filter(|task| cx.reaches("queue", self.queue_of(*task)));
        let Some(named) = named.filter(|named| binds(named) || only.as_ref().is_some_and(binds)) else {
            return Ok(only);
        };
        let is_ending = cx.causes.is_some_and(|it| it.ended.iter().any(|origin| origin.parent == named));
        if cx.rank == Rank::Agent && !held.is_empty() && !held.contains(&named) && !is_ending {
            return Err(refusal::stale(format!("task {named} is not leased to you; stop working on it")));
        }
        Ok(Some(named).filter(binds))
    }

    /// Refuses the program of a cancelled task with labels or an account: a cancel by label would miss what it pushes.
    ///
    /// Release 0.3 has neither, and lets such a program push a task that cleans up.
    fn check_not_cancelled(&self, cx: &Context<'_>, parent: Option<Serial>) -> Result<(), Refusal> {
        let is_cancelled = |task: &Serial| {
            self.state_of(*task) == Some(State::Cancelled)
                && self.has_labels(*task)
                && cx.reaches("queue", self.queue_of(*task))
        };
        match cx.causes.and_then(|causes| causes.named).into_iter().chain(parent).find(is_cancelled) {
            Some(task) => Err(refusal::stale(format!(
                "task {task} was cancelled; stop working on it, or give its worker a grace period to compensate"
            ))),
            None => Ok(()),
        }
    }

    /// Whether a task with labels or an account has yet to learn of its cancel. Unless it has had a failure, a follow-up of its finish is then no compensation.
    pub(crate) fn misses_cancel(&self, task: Serial) -> bool {
        self.owes_cancel(task)
            && self.has_labels(task)
            && !self.steps_after(task, 0).any(|(_, row)| row.is_trouble())
    }

    /// The origin of the tasks that this one leads to.
    pub(crate) fn origin_from(&self, parent: Serial) -> Origin {
        let above = self.tables.origins.get(parent);
        let root = above.map_or(parent, |above| above.root);
        Origin { parent, root, generation: above.map_or(1, |above| above.generation.saturating_add(1)) }
    }

    /// The origins from the tasks whose lease this command of their holder ends.
    pub(crate) fn ended_by(&self, command: &Command<'_>, agent: Serial) -> Vec<Origin> {
        let tasks = match command {
            Command::Finish(Finish { task, .. })
            | Command::Fail(Fail { task, .. })
            | Command::Release(Release { task, .. })
            | Command::Restart(Restart { task, .. })
            | Command::Suspend(Suspend { task, .. })
            | Command::Park(Park { task, .. }) => vec![*task],
            Command::FinishAll(all) => all.tasks.iter().map(|done| done.task).collect(),
            Command::ReleaseAll(all) => all.leases.iter().map(|lease| lease.task).collect(),
            Command::Cancel(cancel) => cancel.tasks.clone(),
            _ => return Vec::new(),
        };
        let held = tasks.into_iter().filter(|task| self.lease(*task).is_some_and(|(by, _)| by == agent));
        held.map(|task| self.origin_from(task)).collect()
    }

    /// Refuses a task that would be one too many for its family.
    fn check_family(&self, cx: &Context<'_>, root: Serial, generation: u32) -> Result<(), Refusal> {
        let family = self.tables.families.get(root).cloned().unwrap_or_default();
        let most = |limit: u64| limit.saturating_mul(u64::from(family.extended) + 1);
        let Settings { generations_max, descendants_max, .. } = *cx.settings;
        let of = Some(self.queue_of(root)).filter(|queue| !queue.is_empty());
        let first = of.map_or(format!("task {root}"), |queue| format!("task {root} of `{queue}`"));
        let what = if generations_max > 0 && u64::from(generation) > most(generations_max) {
            format!("{first} has led to {} generations of tasks", generation - 1)
        } else if descendants_max > 0 && family.tasks >= most(descendants_max) {
            format!("{first} has led to {} tasks", family.tasks)
        } else {
            return Ok(());
        };
        let text = format!("{what}, {AT_LIMIT}");
        let question = shared::Question::of(
            shared::Matter::Family,
            root.to_string(),
            format!("{what}; shall it lead to more?"),
        );
        Err(refusal::exhausted(text).asks(question))
    }

    /// If an attempt has failed of that refusal: whether the question is still open. None after a yes.
    pub(super) fn awaits_more_descendants(&self, task: Serial, reason: &str, rules: Rules) -> Option<bool> {
        (rules.waits_for_more_descendants() && reason.contains(AT_LIMIT)).then_some(())?;
        let key = (shared::Matter::Family as u32, self.origin_from(task).root.to_string().into());
        Some(self.is_unfinished(*self.tables.decisions.get(&key)?))
    }

    /// Uncounts such an attempt, and returns its pause. None if the task must not run twice.
    pub(super) fn wait_for_answer(&mut self, task: Serial) -> Option<u64> {
        self.tables.tasks.get(task).filter(|row| row.attempts_max > 1)?;
        self.uncount_attempt(task);
        Some(ANSWER_PAUSE_MS)
    }

    /// Ends these pauses, when the question is answered or withdrawn.
    pub(super) fn wake_family(&mut self, subject: &str, now: Millis, rules: Rules, out: &mut Out) {
        let Some(root) = subject.parse().ok().map(Serial).filter(|_| rules.waits_for_more_descendants())
        else {
            return;
        };
        let is_paused = |task: &Serial| {
            self.state_of(*task) == Some(State::Waiting)
                && !self.tables.awaits.has(*task)
                && self.history(*task).pop().is_some_and(|last| last.reason.contains(AT_LIMIT))
        };
        let family = self.tables.kin.under(root).map(|(_, task)| task).chain([root]);
        for task in family.filter(is_paused).collect::<Vec<_>>() {
            self.wake_up(task, now, out);
        }
    }

    /// Records where a new task comes from.
    pub(super) fn join_family(&mut self, task: Serial, origin: Origin) {
        self.tables.origins.put(task, origin);
        self.tables.kin.put((origin.root, task));
        self.family(origin.root, |family| family.tasks += 1);
    }

    fn family(&mut self, root: Serial, change: impl FnOnce(&mut Family)) {
        let mut family = self.tables.families.get(root).cloned().unwrap_or_default();
        change(&mut family);
        self.tables.families.put(root, family);
    }

    /// The first task of a task's family: the task itself, if no other led to it.
    pub(crate) fn root_of(&self, task: Serial) -> Serial {
        self.tables.origins.get(task).map_or(task, |origin| origin.root)
    }

    /// Whether a task waits because the budget of its family, its caller or another payer is used up.
    pub(super) fn is_held_back(&self, task: Serial) -> bool {
        let is_spent = !self.tables.families.is_empty()
            && self.tables.families.get(self.root_of(task)).is_some_and(|family| family.closed.is_some())
            || self.spent_caller(task).is_some()
            || self.spent_payer(task).is_some();
        is_spent && !self.tables.winding_up.has(task)
    }

    /// Asks people about a budget that holds back a task.
    pub(super) fn ask_for_more(&self, task: Serial, out: &mut Out) {
        // Only rules that can end runs keep this table.
        if !self.tables.spent.is_empty() {
            return out.starved.push(task);
        }
        let root = self.root_of(task);
        let spent = self.tables.families.get(root).and_then(|family| family.closed.as_deref());
        if let Some(spent) = spent {
            let subject = budget_subject(Of::Task, &root.to_string());
            out.questions.push(Question::of(Matter::Budget, subject, format!("{spent}; shall it go on?")));
        }
    }

    /// The budget of a queue or a family of tasks is used up, or there is one again.
    pub(crate) fn obey(
        &mut self,
        (of, name): (Of, &str),
        used_up: Option<&str>,
        now: Millis,
        settings: &Settings,
        out: &mut Out,
    ) {
        if used_up.is_none() {
            self.close_question(Matter::Budget, budget_subject(of, name), now, settings, out);
        }
        if settings.rules().admits_calls() {
            self.note_spent(of, name, used_up);
        }
        let payees: Vec<Serial> = self.payees(&(of as u32, name.into())).collect();
        match of {
            _ if !payees.is_empty() => self.hold_tasks(payees, used_up.is_some(), now, out),
            Of::Queue => {
                let Some(&queue) = self.tables.names.get(name) else { return };
                if let Some(row) = self.tables.queues.edit(Serial(queue as u64)) {
                    row.closed = used_up.is_some();
                }
                self.touch_all(queue);
            }
            Of::Task => {
                let Some(root) = name.parse().ok().map(Serial) else { return };
                if !self.tables.tasks.has(root) && self.tables.kin.first_under(root).is_none() {
                    return;
                }
                self.family(root, |family| family.closed = used_up.map(Into::into));
                self.hold_tasks(self.family_of(root), used_up.is_some(), now, out);
            }
            Of::Agent | Of::Credential => self.obey_caller((of, name), used_up.is_some(), now, out),
            _ => {}
        }
    }

    pub(super) fn family_of(&self, root: Serial) -> Vec<Serial> {
        std::iter::once(root).chain(self.tables.kin.under(root).map(|(_, task)| task)).collect()
    }

    /// Lets the ready ones of these tasks wait for a budget, or the waiting ones go on.
    pub(super) fn hold_tasks(&mut self, mut tasks: Vec<Serial>, is_held: bool, now: Millis, out: &mut Out) {
        let affected = if is_held { State::Ready } else { State::Waiting };
        tasks.retain(|task| !self.tables.winding_up.has(*task));
        for task in tasks {
            if self.tables.tasks.get(task).is_none_or(|row| row.state != affected) {
                continue;
            }
            if is_held {
                self.shift(task, State::Waiting, now, out);
                self.ask_for_more(task, out);
            } else if self.advance(task, now, out) == State::Ready {
                out.event(&TaskReady { task });
            }
        }
    }

    /// Lets a family lead to as many tasks again.
    pub(super) fn extend_family(&mut self, root: Serial) {
        self.family(root, |family| family.extended = family.extended.saturating_add(1));
    }

    /// Forgets where a deleted task came from, and its family with the last member.
    pub(super) fn forget_origin(&mut self, task: Serial) {
        self.forget_payers(task);
        self.forget_labels(task);
        self.tables.pushed_by.del(task);
        self.tables.lost.del_under(task);
        let root = self.root_of(task);
        if let Some(origin) = self.tables.origins.get(task) {
            self.tables.offspring.del((origin.parent, task));
        }
        self.tables.origins.del(task);
        self.tables.kin.del((root, task));
        if self.tables.families.has(root)
            && !self.tables.tasks.has(root)
            && self.tables.kin.first_under(root).is_none()
        {
            self.tables.families.del(root);
        }
        self.forget_decision(task);
    }

    /// Counts a push of the caller; refuses it if there are too many. Returns the number of the principal, unless it is an admin.
    pub(super) fn count_push(&mut self, cx: &Context<'_>) -> Result<Option<Serial>, Refusal> {
        if cx.admin || !cx.settings.rules().limits_fleets() {
            return Ok(None);
        }
        let name = cx.credential;
        let id = match self.tables.pusher_ids.get(name) {
            Some(id) => *id,
            None => {
                let id = Serial(self.tables.pusher_ids.len() as u64 + 1);
                self.tables.pusher_ids.put(name.into(), id);
                let new = Pusher { name: name.into(), open: 0, since: cx.now(), pushed: 0, free: Millis(0) };
                self.tables.pushers.put(id, new);
                id
            }
        };
        let Some(row) = self.tables.pushers.edit(id) else { return Ok(None) };
        if row.since.plus(MINUTE) <= cx.now() {
            (row.since, row.pushed) = (cx.now(), 0);
        }
        row.pushed += 1;
        let Settings { pushes_each_max, tasks_each_max, .. } = *cx.settings;
        let over = |count: u64, max: u64| max > 0 && count > max && row.free <= cx.now();
        let question = |what: String| {
            shared::Question::of(shared::Matter::Pushes, name, format!("`{name}` {what}; shall it go on?"))
        };
        if over(row.pushed, pushes_each_max) {
            let wait = row.since.plus(MINUTE).since(cx.now());
            let what = format!("has pushed {pushes_each_max} tasks within a minute");
            return Err(refusal::exhausted(format!(
                "`{name}` {what}, the maximum; try again in {} s",
                wait.div_ceil(1000)
            ))
            .retry_after(wait)
            .asks(question(what)));
        }
        if over(row.open + 1, tasks_each_max) {
            let what = format!("has {} unfinished tasks", row.open);
            return Err(refusal::exhausted(format!("`{name}` {what}, the maximum; finish or cancel some"))
                .asks(question(what)));
        }
        Ok(Some(id))
    }

    /// Lets a credential push as much as it wants for a day.
    pub(super) fn free_pusher(&mut self, name: &str, now: Millis) {
        let id = self.tables.pusher_ids.get(name).copied();
        if let Some(row) = id.and_then(|id| self.tables.pushers.edit(id)) {
            row.free = now.plus(crate::settings::DAY);
        }
    }

    /// Counts the unfinished tasks of the principal that pushed this one.
    pub(super) fn count_open(&mut self, task: Serial, change: i64) {
        let Some(&id) = self.tables.pushed_by.get(task) else { return };
        if let Some(row) = self.tables.pushers.edit(id) {
            row.open = row.open.saturating_add_signed(change);
        }
    }

    /// A task, and those that have led to it.
    pub(crate) fn with_ancestors(&self, task: Serial) -> impl Iterator<Item = Serial> + '_ {
        std::iter::successors(Some(task), |task| self.tables.origins.get(*task).map(|origin| origin.parent))
    }

    /// The credential that has pushed a task, unless that was an admin's.
    pub(crate) fn pusher_name(&self, task: Serial) -> Option<&str> {
        self.tables.pushers.get(*self.tables.pushed_by.get(task)?).map(|row| &*row.name)
    }

    /// Whether the caller may purge this task: an admin, or the principal that pushed it.
    pub(super) fn may_purge(&self, cx: &Context<'_>, task: Serial) -> bool {
        let own = self.tables.pusher_ids.get(cx.credential);
        cx.admin
            || !cx.settings.rules().limits_fleets()
            || own.is_some_and(|own| self.tables.pushed_by.get(task) == Some(own))
    }

    #[cfg(debug_assertions)]
    pub(super) fn check_origins(&self) {
        let tables = &self.tables;
        assert_eq!(tables.origins.len(), tables.kin.len(), "each task that another led to is listed");
        for (task, origin) in tables.origins.iter() {
            assert!(tables.tasks.has(task) && tables.kin.has((origin.root, task)));
            assert!(tables.families.has(origin.root), "a family exists as long as it has members");
        }
        for (id, pusher) in tables.pushers.iter() {
            let own = tables.pushed_by.iter().filter(|(_, by)| **by == id);
            let open = own.filter(|(task, _)| tables.tasks.get(*task).is_some_and(|row| !row.state.ended()));
            assert_eq!(open.count() as u64, pusher.open, "unfinished tasks of `{}` are counted", pusher.name);
        }
        for (root, family) in tables.families.iter().filter(|(_, family)| family.closed.is_some()) {
            let ready = tables
                .kin
                .under(root)
                .map(|(_, task)| task)
                .chain([root])
                .filter(|task| !tables.winding_up.has(*task));
            let ready =
                ready.filter(|task| tables.tasks.get(*task).is_some_and(|row| row.state == State::Ready));
            assert_eq!(ready.count(), 0, "nothing is handed out for task {root}: {family:?}");
        }
    }
}
