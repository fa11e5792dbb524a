//! Queries of steps and trees, and the sentences about them in `why`.

use super::super::*;
use crate::calendar::dated;
use crate::machine::Machine as _;
use crate::machines::{COUNTERS, Pager, Usage, amount};
use crate::record::{BodyOf, Reference};
use crate::refusal;
use synod_values::steps::{CANCELLING, OWES_COMPENSATION, OWN_ERROR};
use synod_values::titles;

/// How many waits, and how many children or signals, a sentence names.
const WAITS_MAX: usize = 100;
const NAMED_MAX: usize = 5;
/// The longest body in a tree, in bytes.
const BODY_MAX: u32 = 1_024;

/// Whether a worker that knows neither failures nor nesting may see a step.
fn is_plain(row: &StepRow) -> bool {
    let is_known = !matches!(row.kind, StepKind::Hold | StepKind::Cancel) && row.state != StepState::Failed;
    is_known && row.inside.is_none() && !row.is_again()
}

fn shown(number: u32, row: &StepRow, list: &ListSteps<'_>) -> StepShown {
    let details = row.details.as_deref().cloned().unwrap_or_default();
    StepShown {
        name: row.name.clone(),
        occurrence: row.occurrence,
        kind: row.kind,
        state: row.state,
        began: row.began,
        ended: Some(row.at).filter(|_| !row.is_open()),
        until: row.deadline(),
        child: details.child,
        usage: details.usage,
        digest: details.digest,
        reason: details.reason,
        options: details.options,
        bytes: row.result.map(|result| result.len),
        outcome: row
            .result
            .filter(|_| !list.brief)
            .map(|result| Reference::new(result.index, result.ordinal)),
        number: list.all.then_some(number),
        order: row.order.filter(|_| list.all),
        input: row.input.filter(|_| list.all),
        inside: row.inside.clone(),
        form: details.form,
        tries: details.tries,
        reopened: details.again,
        hold_fence: details.fence,
        title: title(row).filter(|_| list.all),
        bookkeeping: list.all && row.kind == StepKind::Step && titles::is_bookkeeping(&row.name),
        restarts: details.restarts.filter(|_| list.all),
        place: row.place().filter(|_| list.all),
        keyed: details.is_keyed && list.all,
    }
}

/// Its name without what a program has added. The subtasks of coding agents end with a short hash.
fn title(row: &StepRow) -> Option<Box<str>> {
    let is_hash = |word: &str| word.len() == 8 && word.bytes().all(|byte| byte.is_ascii_hexdigit());
    match row.kind {
        StepKind::Step => Some(titles::title(&row.name).into()).filter(|title| *title != row.name),
        StepKind::Child => {
            row.name.rsplit_once(' ').filter(|(_, last)| is_hash(last)).map(|(title, _)| title.into())
        }
        _ => Some(titles::title_of_wait(&row.name).into()).filter(|title| *title != row.name),
    }
}

impl Queues {
    pub(in super::super) fn steps(
        &self,
        view: &View<'_>,
        list: &ListSteps<'_>,
    ) -> Result<StepsShown, Refusal> {
        let task = list.task;
        self.tables.tasks.get(task).ok_or_else(|| self.no_task(Serial(0), task))?;
        if let Some(news) = list.news {
            let waiting = news == self.course(task).news && self.tables.leases.has(task);
            return Ok(StepsShown { waiting, ..StepsShown::default() });
        }
        let after = u32::try_from(list.after.unwrap_or(0)).unwrap_or(u32::MAX);
        if list.transcript {
            return Ok(self.transcript(view, list, after));
        }
        let own = self.opened(task);
        let rows: Box<dyn Iterator<Item = (u32, &StepRow)>> = match list.name.zip(list.occurrence) {
            Some((name, occurrence)) => Box::new(own.steps_named(task, list.inside, name, Some(occurrence))),
            None => Box::new(own.steps_after(task, after)),
        };
        let page = Pager::new(list.limit).scanning(view.scan).weigh(rows, |(number, row)| {
            let bytes = row.result.filter(|_| !list.brief).map_or(0, |result| result.len.into());
            let fits = number > after
                && (list.all || is_plain(row))
                && list.name.is_none_or(|name| *row.name == *name)
                && (list.since.is_none() || row.order > list.since)
                && list.inside.is_none_or(|path| row.inside.as_deref() == Some(path));
            fits.then(|| (bytes + row.text_bytes() as u64, shown(number, row, list)))
        });
        let grace_ms = if list.all { self.course(task) } else { Course::default() }.grace_ms;
        Ok(StepsShown {
            next: page.rest.map(|(number, _)| u64::from(number) - 1),
            steps: page.rows,
            warnings: self.warnings(task).filter(|_| list.all).map(Into::into).collect(),
            cancel_grace_ms: grace_ms,
            ..StepsShown::default()
        })
    }

    pub(in super::super) fn tree(&self, view: &View<'_>, tree: &Tree) -> Result<TreeShown, Refusal> {
        let top = tree.task;
        self.tables.tasks.get(top).ok_or_else(|| self.no_task(Serial(0), top))?;
        let first = match tree.after {
            None => Some(top),
            Some(after) if self.line_up_from(after).any(|above| above == top) => {
                self.next_in_tree(top, after)
            }
            Some(after) => {
                return Err(refusal::not_found(format!(
                    "task {after} is not in the tree of task {top}; read it from the beginning"
                )));
            }
        };
        let tasks = std::iter::successors(first, |task| self.next_in_tree(top, *task));
        let mut parents = std::collections::BTreeMap::new();
        let page = Pager::new(tree.limit).scanning(view.scan).show(tasks, |task| {
            view.scan.looks(self.run(task).steps.into());
            let step = self.tables.owners.get(task).and_then(|&Owner { parent, step, .. }| {
                let own = parents.entry(parent).or_insert_with(|| self.opened(parent));
                Some(own.tables.steps.get(&(parent, step))?.name.clone())
            });
            self.branch(tree, task, step, view.moment.time)
                .filter(|branch| view.rights.reaches(Self::NAME, &branch.queue))
        });
        Ok(TreeShown { next: page.next(|task| task), tasks: page.rows })
    }

    /// A task, and those that led to it.
    pub(crate) fn line_up_from(&self, task: Serial) -> impl Iterator<Item = Serial> {
        std::iter::successors(Some(task), |task| self.tables.origins.get(*task).map(|origin| origin.parent))
    }

    /// The first task that this one led to, or else the next sibling of the nearest task that has one.
    fn next_in_tree(&self, top: Serial, task: Serial) -> Option<Serial> {
        let sibling = |task: Serial| {
            let parent = self.tables.origins.get(task)?.parent;
            self.tables.offspring.first((parent, Serial(task.0 + 1)), (parent, Serial(u64::MAX)))
        };
        let below = self.tables.offspring.first_under(task);
        below
            .or_else(|| self.line_up_from(task).take_while(|above| *above != top).find_map(sibling))
            .map(|(_, next)| next)
    }

    pub(in super::super) fn step_names(&self, task: Serial) -> impl Iterator<Item = &str> {
        self.steps_after(task, 0).map(|(_, row)| &*row.name)
    }

    fn costliest(&self, task: Serial) -> Option<CostliestStep> {
        let steps = self.steps_after(task, 0).rev().filter(|(_, row)| row.kind == StepKind::Step);
        let used = steps.filter_map(|(_, row)| Some((row, row.details.as_ref()?.usage?)));
        let (row, usage) = used.max_by_key(|(_, usage)| (usage.cost, usage.tokens))?;
        let (name, inside) = (row.name.clone(), row.inside.clone());
        Some(CostliestStep { name, occurrence: row.occurrence, usage, title: title(row), inside })
    }

    fn branch(
        &self,
        &Tree { task: top, bodies, .. }: &Tree,
        task: Serial,
        step: Option<Box<str>>,
        now: Millis,
    ) -> Option<Branch> {
        let body = self.tables.bodies.get(task).filter(|body| bodies && body.view().len <= BODY_MAX);
        let (row, used) = (self.tables.tasks.get(task)?, self.tables.used.get(task));
        let generation = |task| self.tables.origins.get(task).map_or(0, |origin| origin.generation);
        Some(Branch {
            task,
            parent: self.tables.origins.get(task).map(|origin| origin.parent),
            depth: generation(task).saturating_sub(generation(top)),
            step,
            queue: self.queue_name(row.queue).into(),
            state: row.state,
            attempts: row.attempts.into(),
            steps: self.run(task).steps,
            pushed: row.pushed,
            ended: Some(row.at).filter(|_| row.state.ended()),
            usage: used.map(|used| Usage::of(&used.own)).filter(|usage| *usage != Usage::default()),
            total: used.map(|used| Usage::of(&used.total)),
            awaits: self.awaits(task, now),
            rate_key: self.rate_key(task).map(Into::into),
            costliest: self.opened(task).costliest(task),
            body: body.map(|_| BodyOf(task)),
            gathers: self
                .tables
                .awaits
                .get(task)
                .is_some_and(|it| it.steps.is_empty() && !it.groups.is_empty()),
            warnings: Some(self.warnings(task).count() as u32).filter(|count| *count > 0),
        })
    }

    /// What a suspended task waits for, in words.
    pub(in super::super) fn awaits(&self, task: Serial, now: Millis) -> Option<Box<str>> {
        let steps = self
            .tables
            .awaits
            .get(task)?
            .steps
            .iter()
            .filter_map(|number| self.tables.steps.get(&(task, *number)));
        let mut waits: Vec<String> = steps
            .take(WAITS_MAX)
            .map(|row| {
                let until = row.deadline().map(|at| format!(" until {}", dated(at, now))).unwrap_or_default();
                match row.kind {
                    StepKind::Answer => format!("an answer{until}"),
                    StepKind::Hold => format!("the key `{}`{until}", row.name),
                    kind => format!("the {kind} `{}`{until}", row.name),
                }
            })
            .collect();
        let children = self
            .tables
            .awaited
            .under(task)
            .filter_map(|(_, number, _)| self.tables.steps.get(&(task, number))?.child());
        let mut children: Vec<String> = children.take(NAMED_MAX + 1).map(|child| child.to_string()).collect();
        if let Some(more) = children.get_mut(NAMED_MAX) {
            *more = "and more".into();
        }
        match children.len() {
            0 => {}
            1 => waits.push(format!("its child {}", children[0])),
            _ => waits.push(format!("its children {}", children.join(", "))),
        }
        Some(waits.join(", or ").into())
    }

    fn warnings(&self, task: Serial) -> impl Iterator<Item = &str> {
        let stored = self.tables.courses.get(task).into_iter().flat_map(|course| &course.warnings);
        stored.map(|warning| &**warning).filter(|warning| !super::turn::is_about_conversation(warning))
    }

    /// Sentences about the keys, deadline, unread signals and warnings of a task.
    pub(in super::super) fn why_course(&self, view: &View<'_>, task: Serial, say: &mut impl FnMut(String)) {
        for ((_, number), (key, _)) in
            self.tables.turns_of.range((task, 0)..=(task, u32::MAX)).take(NAMED_MAX)
        {
            say(match self.blocked_by(task, *number) {
                Some((_, holder)) => self.why_blocked(key, holder),
                None => format!("it holds the key `{key}`"),
            });
        }
        if let Some(at) = self.tables.deadlines.get(task).map(|at| view.clock(at)) {
            say(match self.is_cancelling(task) {
                true => format!(
                    "{CANCELLING} may compensate until {at}; `synod queue cancel {task} --force` ends it now"
                ),
                false => format!("it is cancelled at {at}, unless it has ended"),
            });
        } else if self.is_cancelling(task) && self.is_stranded(task) {
            say("it has died after its cancel, and has nothing to undo".into());
        } else if self.is_cancelling(task) {
            let when =
                if self.tables.awaits.has(task) { "its children have ended" } else { "a worker takes it" };
            say(match self.is_unfinished(task) {
                true => format!(
                    "{CANCELLING} compensates when {when}; `synod queue cancel {task} --force` ends it now"
                ),
                false if self.has_given_up(task) => "a step of its compensation has failed for good".into(),
                false if self.has_own_error(task) && self.owes_cancel(task) => format!(
                    "it {OWN_ERROR} before it had handled its cancel, and handles that only if a retry gets past the error; check whether it has compensated"
                ),
                false => format!("it has ended before it had handled its cancel; {OWES_COMPENSATION}"),
            });
        } else if self.owes_compensation(task) {
            say(format!("it has died while it handled a failure; {OWES_COMPENSATION}"));
        }
        self.why_not_undone(task, say);
        if self.shows_question(task) && self.tables.leases.has(task) {
            say("it has a question while its steps run; see `synod inbox`".into());
        }
        let mut names: Vec<&str> = self.unread(task).map(|(_, signal)| &*signal.name).collect();
        if let count @ 1.. = names.len() {
            names.dedup();
            names.truncate(NAMED_MAX);
            say(format!("signals that it has not received: {count} (`{}`)", names.join("`, `")));
        }
        if self.tables.tasks.get(task).is_some_and(|row| row.state == State::Done) {
            self.opened(task).why_abandoned(task, say);
            if self.is_out_of_order(task) && !self.course(task).is_forced {
                say(format!(
                    "it has repeated a failed step, and kept the results that had followed it; if one is outdated, such as a sum, use `synod queue retry {task} --again STEP`"
                ));
            }
        } else if self.state_of(task) == Some(State::Cancelled) {
            self.opened(task).why_failed_after_cancel(task, say);
        }
        if matches!(self.state_of(task), Some(State::Dead | State::Cancelled)) {
            self.why_withdrawn(task, say);
            self.why_revivals(task, say);
            self.why_unapproved(task, say);
            if self.undoing_since(task).is_none() {
                self.why_stopped(task, say);
            }
        }
        self.warnings(task).for_each(|warning| say(format!("warning: {warning}")));
    }

    /// A program or its framework may have caught the failure of a refund.
    fn why_failed_after_cancel(&self, task: Serial, say: &mut impl FnMut(String)) {
        let rows = || self.steps_after(task, 0).map(|(_, row)| row);
        let Some(cancel) = rows().find(|row| row.kind == StepKind::Cancel) else { return };
        let later = rows().filter(|row| row.kind == StepKind::Step && row.seen >= cancel.order);
        for row in later.filter(|row| row.has_failed() && !row.name.starts_with('(')).take(NAMED_MAX) {
            say(format!(
                "the step `{}` has failed after the cancel; check whether you must complete it",
                row.name
            ));
        }
    }

    /// Sentences about what a finished run has left behind in steps that never ended.
    fn why_abandoned(&self, task: Serial, say: &mut impl FnMut(String)) {
        let rows = || self.steps_after(task, 0).map(|(_, row)| row);
        let steps = || rows().filter(|row| row.kind == StepKind::Step);
        for row in steps().filter(|row| row.is_again() && !row.name.starts_with('(')).take(NAMED_MAX) {
            say(format!(
                "the step `{}` failed, and the run then took another way; check whether the step had its effect",
                row.name
            ));
        }
        let ended: std::collections::BTreeSet<String> = steps().map(StepRow::path).collect();
        let signals = rows().filter(|row| row.kind == StepKind::Signal && row.state == StepState::Done);
        let lost: Vec<&StepRow> = signals
            .filter(|row| row.scopes().any(|path| !path.is_empty() && !ended.contains(path)))
            .collect();
        if let Some(first) = lost.first() {
            say(format!(
                "signals that a step received before it was withdrawn: {} (`{}` in `{}`)",
                lost.len(),
                first.name,
                first.audience()
            ));
        }
    }

    /// Sentences about the steps, children and costs of a task.
    pub(in super::super) fn why_run(&self, task: Serial, say: &mut impl FnMut(String)) {
        if let Some(Owner { parent, .. }) = self.tables.owners.get(task) {
            say(format!("it is a child of task {parent}, and is cancelled if that ends first"));
        }
        let own = self.opened(task);
        let Some((_, last)) = own.steps_after(task, 0).next_back() else { return };
        let Run { steps, children, .. } = self.run(task);
        let count = if steps == 1 { "1 step".to_owned() } else { format!("{steps} steps") };
        say(format!(
            "it has {count}, the last is `{}`; list them with `synod queue steps {task}`",
            title(last).as_deref().unwrap_or(&last.name)
        ));
        if children > 0 {
            say(format!("unfinished children: {children}; list them with `synod queue tree {task}`"));
        }
        if let Some(used) = self.tables.used.get(task) {
            let amounts = COUNTERS.into_iter().zip(used.total).filter(|(_, sum)| *sum > 0);
            let amounts: Vec<String> = amounts.map(|(name, sum)| amount(name, sum)).collect();
            if !amounts.is_empty() {
                say(format!("with its children it has used {}", amounts.join(", ")));
            }
        }
    }
}
