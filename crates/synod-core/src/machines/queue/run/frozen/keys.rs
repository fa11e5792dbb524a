//! Refuses the retries that would run steps without the exclusive keys that they had.

use super::super::turn::LostKey;
use super::*;
use crate::refusal;

/// How many of the failures that a retry reopens are checked for their keys.
const FAILURES_MAX: usize = 20;

impl Queues {
    /// Refuses to repeat failures in a block that has other results and has released its key: no worker would run them.
    pub(super) fn check_left_blocks(
        &self,
        task: Serial,
        failures: &[(u32, &StepRow)],
    ) -> Result<(), Refusal> {
        for &(number, failed) in failures.iter().take(FAILURES_MAX) {
            for hold in self.holds_around(task, number) {
                let Some(end) = self.release_of(task, hold) else { continue };
                let mut own = self.steps_after(task, hold.0).take_while(|it| it.0 < end).map(|it| it.1);
                if own.any(|row| row.state == StepState::Done && series(&row.name) == series(&failed.name)) {
                    return Err(refusal::conflict(format!(
                        "`{}` would run without the key `{}`, because task {task} has left its block; complete that item in a new task, or {}",
                        failed.name,
                        hold.1.name,
                        advice(task, hold.1)
                    )));
                }
            }
        }
        Ok(())
    }

    /// Refuses to repeat an ended task from a step that its replay would reach with the record of a hold, but without the key.
    pub(super) fn check_keys_v34(&self, task: Serial, first: u32, name: &str) -> Result<(), Refusal> {
        let Some(&(_, hold)) = self.holds_around(task, first).first() else { return Ok(()) };
        Err(refusal::conflict(format!(
            "`{name}` would run without the key `{}`; {}, or add `--force`",
            hold.name,
            advice(task, hold)
        )))
    }

    /// Refuses to continue a task with results that it has got under a key which it has lost since.
    pub(super) fn check_lost_keys(&self, task: Serial) -> Result<(), Refusal> {
        let flags = if self.needs_keep(task) { "--force --keep" } else { "--force" };
        let outdated = format!(
            "so what it has read may be outdated; if it is not, go on with `synod queue retry {task} {flags}`; otherwise"
        );
        Err(refusal::conflict(match self.lost_key(task, self.undoing_since(task).is_some()) {
            None => return Ok(()),
            Some(LostKey::Held(hold)) => {
                format!("task {task} has lost the key `{}`, {outdated} {}", hold.name, advice(task, &hold))
            }
            Some(LostKey::Pushed { key, next, first }) => format!(
                "task {task} has lost the key `{key}` to task {next}, {outdated} undo the effects of its steps, and repeat them with `synod queue retry {task} --from '{}'`",
                first.name.replace('\'', r"'\''")
            ),
        }))
    }

    /// Whether `force` alone says nothing about lost keys, because the task needs it for a failure that stays.
    pub(super) fn needs_keep(&self, task: Serial) -> bool {
        self.has_given_up(task)
    }

    /// Before a task that has ended loses this hold.
    pub(in super::super) fn warn_of_lost_key(&mut self, task: Serial, key: &str) {
        let advice = match super::super::turn::is_of_conversation(key) {
            true => format!("retry it with `synod queue retry {task} --from '{key}'`"),
            false => "a retry checks that".to_owned(),
        };
        self.warn(task, &format!(
            "it lost the key `{key}` when it ended, so what it read under the key may be outdated; {advice}"
        ));
    }
}

fn advice(task: Serial, StepRow { name, occurrence, inside, .. }: &StepRow) -> String {
    let escaped = |word: &str| word.replace('\'', r"'\''");
    let inside = inside.as_ref().map(|path| format!(" --inside '{}'", escaped(path))).unwrap_or_default();
    let key = escaped(name);
    format!(
        "undo the effects of all steps since its hold, also in other branches, and repeat them with `synod queue retry {task} --from '{key}' --occurrence {occurrence}{inside}`"
    )
}
