//! Children that an operator has retried after their parent had got their result.
//!
//! The parent keeps that result until it is retried with `again`. Its spawn then continues the child,
//! whose replay hands up the new result and repeats no step. A new child would repeat all the work.

use super::super::*;
use super::outdated::address;
use super::rows::Details;
use crate::rules::Rules;

const KEEPS_FIRST: &str = "it keeps the first result of its child";

impl Queues {
    /// Before a done child runs again.
    pub(in super::super) fn warn_parent(&mut self, task: Serial, rules: Rules) {
        let Some(&Owner { parent, step, .. }) =
            self.tables.owners.get(task).filter(|_| rules.asks_before_retries())
        else {
            return;
        };
        self.unseal(parent);
        let has_result = |row: &&mut StepRow| row.state == StepState::Done && row.child() == Some(task);
        let Some(row) = self.tables.steps.edit(&(parent, step)).filter(has_result) else { return };
        row.details.get_or_insert_default().is_redone = true;
        let name = address(row).replace('\'', r"'\''");
        self.warn(parent, &format!(
            "{KEEPS_FIRST}, task {task}, which was retried since; `synod queue retry {parent} --again '{name}'` takes the new one"
        ));
    }

    /// Reopens the steps of these children, and returns them.
    pub(super) fn reopen_redone(&mut self, task: Serial) -> Vec<(u32, StepRow)> {
        let is_redone = |row: &StepRow| {
            row.details.as_ref().is_some_and(|it| it.is_redone)
                && row.child().is_some_and(|child| self.tables.owners.has(child))
        };
        let rows = self.steps_after(task, 0).filter(|(_, row)| is_redone(row));
        let rows: Vec<_> = rows.map(|(number, row)| (number, row.clone())).collect();
        for (number, row) in &rows {
            self.release_payload(task, row.result);
            let details = Details { child: row.child(), again: true, ..Details::default() };
            let reopened = StepRow { state: StepState::Dead, result: None, ..row.clone() };
            self.tables.steps.put((task, *number), reopened.with(details));
        }
        self.with_course(task, |course| {
            course.warnings.retain(|it| rows.is_empty() || !it.starts_with(KEEPS_FIRST));
        });
        rows
    }
}
