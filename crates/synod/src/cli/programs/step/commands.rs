//! The request keys of the commands that the program of a step sends without one. Each command is a process, so files count them.

use super::{Scope, count};
use std::env::var;
use std::io;

/// A request key that follows from the step, the command and its position.
pub struct CommandKey {
    pub key: String,
    scope: Scope,
    /// The name of the file which says that it is free again.
    file: String,
}

impl CommandKey {
    /// The next one for this command; `None` outside of a step that has a key.
    pub fn take(command: &str) -> io::Result<Option<CommandKey>> {
        // The programs of a worker that a step has started have a fence, and are not part of that step.
        let (Ok(step), Ok(own_try), Err(_)) =
            (var("SYNOD_STEP_KEY"), var("SYNOD_STEP_TRY"), var("SYNOD_FENCE"))
        else {
            return Ok(None);
        };
        let (scope, prefix) = (Scope::of(Some(&own_try)), format!("free-{command}-"));
        let free = scope.names(&prefix).into_iter().find(|name| scope.take(name));
        let number = match free.and_then(|name| name[prefix.len()..].parse().ok()) {
            Some(number) => number,
            None => count(&format!("{own_try}command"), command)?,
        };
        Ok(Some(CommandKey {
            key: format!("{step} {command} {number}"),
            scope,
            file: format!("{prefix}{number}"),
        }))
    }

    /// Leaves the key of a refused command to the next one.
    pub fn give_back(self) -> io::Result<()> {
        self.scope.append(&self.file, "")
    }
}
