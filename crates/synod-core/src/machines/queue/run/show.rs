//! Queries of steps and trees.

use super::super::*;
use crate::calendar::dated;
use crate::machine::Machine as _;
use crate::machines::{Pager, Usage};
use crate::record::{BodyOf, Reference};
use crate::refusal;
use std::borrow::Cow;
use synod_values::titles;

/// How many waits, and how many children, a sentence names.
const WAITS_MAX: usize = 100;
const NAMED_MAX: usize = 5;
/// The longest body in a tree, in bytes.
const BODY_MAX: u32 = 1_024;

/// Whether a worker that knows neither failures nor nesting may see a step.
fn is_plain(row: &StepRow) -> bool {
    let is_known = !matches!(row.kind, StepKind::Hold | StepKind::Cancel) && row.state != StepState::Failed;
    is_known && row.inside.is_none() && !row.is_again()
}

fn shown(number: u32, row: &StepRow, exempt: Option<Exemption>, list: &ListSteps<'_>) -> StepShown {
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
        title: None,
        bookkeeping: list.all && row.kind == StepKind::Step && titles::is_bookkeeping(&row.name),
        restarts: details.restarts.filter(|_| list.all),
        place: row.place().filter(|_| list.all),
        keyed: details.is_keyed && list.all,
        exempt: exempt.filter(|_| list.all),
    }
}

impl Queues {
    /// Its name without what a program has added. The subtasks of coding agents end with a short hash.
    pub(super) fn title(&self, row: &StepRow) -> Option<Box<str>> {
        let is_hash = |word: &str| word.len() == 8 && word.bytes().all(|byte| byte.is_ascii_hexdigit());
        match row.kind {
            StepKind::Step => Some(titles::title(&row.name).into()).filter(|title| *title != row.name),
            StepKind::Child => {
                row.name.rsplit_once(' ').filter(|(_, last)| is_hash(last)).map(|(title, _)| title.into())
            }
            _ => {
                let name = self.spelled(&row.name);
                Some(titles::title_of_wait(&name)).filter(|title| *title != name).map(Into::into)
            }
        }
    }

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
        let (forced, checked_after) =
            (self.forced(task), self.tables.courses.get(task).and_then(|it| it.checked_after));
        let exempt = |number: u32| match number <= forced {
            true => Some(Exemption::Forced),
            false => checked_after.is_none_or(|last| number <= last).then_some(Exemption::Input),
        };
        let own = std::cell::LazyCell::new(|| self.opened(task));
        let rows: Box<dyn Iterator<Item = (u32, Cow<'_, StepRow>)>> = match list.name.zip(list.occurrence) {
            Some((name, occurrence)) => {
                let named = own.steps_named(task, list.inside, name, Some(occurrence));
                Box::new(named.map(|(number, row)| (number, Cow::Borrowed(row))))
            }
            None => Box::new(self.read_steps(task, after)),
        };
        let page = Pager::new(list.limit).scanning(view.scan).weigh(rows, |(number, row)| {
            let row = &*row;
            let bytes = row.result.filter(|_| !list.brief).map_or(0, |result| result.len.into());
            let fits = number > after
                && (list.all || is_plain(row))
                && list.name.is_none_or(|name| crate::erasable::is_same(&row.name, name))
                && (list.since.is_none() || row.order > list.since)
                && list.inside.is_none_or(|path| row.inside.as_deref() == Some(path));
            fits.then(|| {
                let title = list.all.then(|| self.title(row)).flatten();
                let texts = row.text_bytes() - row.name.len() + self.spelled(&row.name).len();
                (bytes + texts as u64, StepShown { title, ..shown(number, row, exempt(number), list) })
            })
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
        Some(CostliestStep { name, occurrence: row.occurrence, usage, title: self.title(row), inside })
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
}
