//! The sentences of `why` about the steps, keys, cancel and descendants of a task.

use super::super::*;
use crate::machines::{COUNTERS, amount};

/// How many keys, signals, steps or tasks of one kind it names.
const NAMED_MAX: usize = 5;
/// How many of the newest pushes of a task it looks at.
const PUSHES_MAX: usize = 10_000;

impl Queues {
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
            self.title(last).as_deref().unwrap_or(&last.name)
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
        self.why_cancelling(view, task, say);
        if self.shows_question(task) && self.tables.leases.has(task) {
            say("it has a question while its steps run; see `synod inbox`".into());
        }
        let mut names: Vec<&str> = self.unread(task).map(|(_, signal)| &*signal.name).collect();
        if let count @ 1.. = names.len() {
            names.dedup();
            names.truncate(NAMED_MAX);
            say(format!("signals that it has not received: {count} (`{}`)", names.join("`, `")));
        }
        match self.state_of(task) {
            Some(State::Done) => self.opened(task).why_abandoned(task, say),
            Some(State::Cancelled) => self.opened(task).why_failed_after_cancel(task, say),
            _ => {}
        }
        if self.has_failed(task) {
            self.why_retry_leaves(task, say);
            self.why_stopped(task, say);
        }
        self.why_below(task, say);
        self.warnings(task).for_each(|warning| say(format!("warning: {warning}")));
    }

    pub(super) fn warnings(&self, task: Serial) -> impl Iterator<Item = &str> {
        let stored = self.tables.courses.get(task).into_iter().flat_map(|course| &course.warnings);
        stored.map(|warning| &**warning).filter(|warning| !super::frozen::is_hidden(warning))
    }

    fn why_cancelling(&self, view: &View<'_>, task: Serial, say: &mut impl FnMut(String)) {
        let now = format!("`synod queue cancel {task} --force` ends it now");
        let when = if self.tables.awaits.has(task) { "its children have ended" } else { "a worker takes it" };
        match (self.is_cancelling(task), self.tables.deadlines.get(task).map(|at| view.clock(at))) {
            (false, None) => {}
            (false, Some(at)) => say(format!("it is cancelled at {at}, unless it has ended")),
            (true, Some(at)) => say(format!("it was cancelled, and may compensate until {at}; {now}")),
            (true, None) if self.is_unfinished(task) => {
                say(format!("it was cancelled, and compensates when {when}; {now}"))
            }
            (true, None) => {
                say("it has ended before it had handled its cancel; a retry continues with that".into())
            }
        }
    }

    /// Sentences about the failures that a plain retry does not reopen.
    fn why_retry_leaves(&self, task: Serial, say: &mut impl FnMut(String)) {
        let opened = self.opened(task);
        let failures = opened.failures(task, "", &[]);
        let rows = failures
            .iter()
            .filter_map(|it| Some((it.is_followed, opened.tables.steps.get(&(task, it.number))?)));
        let is_own_error = self.state_of(task) == Some(State::Dead) && self.course(task).escaped.is_empty();
        let mut handled = rows
            .clone()
            .filter(|(is_followed, row)| *is_followed && row.inside.is_none() && !row.name.starts_with('('));
        if let Some((_, row)) = handled.next().filter(|_| is_own_error) {
            say(format!(
                "the failures that it has handled are final (rule 3), such as that of `{:.60}`; `synod queue retry {task} --force --again STEP` repeats one with its key",
                row.name
            ));
        }
        let stays = |row: &StepRow| {
            let child = row.child()?;
            let is_withdrawn = row.details.as_ref().is_some_and(|it| it.is_withdrawn);
            let stays = || is_withdrawn || self.has_given_up(child) || self.refuses_parent(child);
            (!self.tables.tasks.has(child) || self.has_failed(child) && stays()).then_some(child)
        };
        for child in rows.filter(|it| !it.0).filter_map(|it| stays(it.1)).take(NAMED_MAX) {
            say(match self.tables.tasks.has(child) {
                true => format!(
                    "its retry does not get its child, task {child}, any further; see `synod why {child}`"
                ),
                false => format!("its child, task {child}, is deleted; only `--from` repeats that work"),
            });
        }
    }

    /// Sentences about what a task has left open: doubts, compensations, and the warnings of its descendants.
    fn why_below(&self, task: Serial, say: &mut impl FnMut(String)) {
        let below = || self.tree_from(task, 0).skip(1);
        let warnings = below().flat_map(|own| self.warnings(own).map(move |warning| (own, warning)));
        for (own, warning) in warnings.take(NAMED_MAX) {
            say(format!("warning of task {own}, below it: {warning}"));
        }
        if self.is_unfinished(task) {
            return;
        }
        for own in below().filter(|own| self.is_cancelling(*own)).take(NAMED_MAX) {
            say(format!("task {own}, below it, has not handled its cancel; see `synod why {own}`"));
        }
        for own in below().filter(|own| self.has_outlasted(*own)).take(NAMED_MAX) {
            say(format!(
                "task {own}, below it, is done, but its parent has not got its result; check whether you must undo its work"
            ));
        }
        let pushed = self.tables.offspring.under(task).rev().take(PUSHES_MAX).map(|(_, pushed)| pushed);
        let is_lost = |own: &Serial| self.state_of(*own) == Some(State::Dead) && self.is_shielded(*own);
        for own in pushed.filter(is_lost).take(NAMED_MAX) {
            say(format!("a shielded step has led to task {own}, which is dead; see `synod why {own}`"));
        }
        // The worker of a done task has left a warning.
        let is_told = |own: Serial| self.state_of(own) == Some(State::Done);
        for (own, name) in self.doubts_from(task, 0).filter(|it| !is_told(it.0)).take(NAMED_MAX) {
            let place = if own == task { String::new() } else { format!("in task {own}, below it, ") };
            say(format!(
                "{place}`{name:.60}` may have lost only its answer; check whether it had its effect"
            ));
        }
    }

    /// Whether a child has become done after its parent had given up on it.
    fn has_outlasted(&self, child: Serial) -> bool {
        self.state_of(child) == Some(State::Done) && !self.tables.owners.has(child)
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
}
