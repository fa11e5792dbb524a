//! Children that an operator has retried after their parent had got their result.
//!
//! The parent keeps that result until it is retried with `again`. Its spawn then continues the child,
//! whose replay hands up the new result and repeats no step. A new child would repeat all the work.

use super::outdated::address;
use super::*;
use crate::rules::Rules;

const KEEPS_FIRST: &str = "it keeps the first result of its child";

fn warning(parent: Serial, row: &StepRow) -> String {
    let (child, name) = (row.child().unwrap_or(Serial(0)), address(row).replace('\'', r"'\''"));
    format!(
        "{KEEPS_FIRST}, task {child}, which was retried since; `synod queue retry {parent} --again '{name}'` takes the new results of all such children"
    )
}

impl Queues {
    /// Before a done child runs again.
    pub(super) fn warn_parent(&mut self, task: Serial, rules: Rules) {
        let Some(&Owner { parent, step, .. }) =
            self.tables.owners.get(task).filter(|_| rules.asks_before_retries())
        else {
            return;
        };
        self.unseal(parent);
        let has_result = |row: &StepRow| row.state == StepState::Done && row.child() == Some(task);
        if self.tables.steps.get(&(parent, step)).is_some_and(has_result) {
            self.note_redone(parent, step);
        }
    }

    /// Also for a child that had failed, if its parent is done without it.
    pub(super) fn note_redone(&mut self, parent: Serial, step: u32) {
        let Some(row) = self.tables.steps.edit(&(parent, step)) else { return };
        row.details.get_or_insert_default().is_redone = true;
        let text = warning(parent, row);
        self.warn(parent, &text);
    }

    /// Restores the warnings about the results that a task still keeps.
    pub(super) fn warn_of_redone(&mut self, task: Serial) {
        for (_, row) in self.redone(task) {
            self.warn(task, &warning(task, &row));
        }
    }

    fn redone(&self, task: Serial) -> Vec<(u32, StepRow)> {
        let rows =
            self.steps_after(task, 0).filter(|(_, row)| row.details.as_ref().is_some_and(|it| it.is_redone));
        rows.map(|(number, row)| (number, row.clone())).collect()
    }

    /// Reopens the steps of these children, and returns them. A deleted child has no new result to give.
    pub(super) fn reopen_redone(&mut self, task: Serial) -> Vec<(u32, StepRow)> {
        let mut rows = self.redone(task);
        rows.retain(|(_, row)| row.child().is_some_and(|child| self.tables.tasks.has(child)));
        for (number, row) in &rows {
            self.release_payload(task, row.result);
            let details = Details { child: row.child(), again: true, ..Details::default() };
            let reopened = StepRow { state: StepState::Dead, result: None, ..row.clone() };
            self.tables.steps.put((task, *number), reopened.with(details));
        }
        self.with_course(task, |course| course.warnings.retain(|it| !it.starts_with(KEEPS_FIRST)));
        self.warn_of_redone(task);
        rows
    }
}
