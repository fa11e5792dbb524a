//! What the calls of one scope tell each other, through files. A scope is one run of the task's program, or one try of a step.
//!
//! An exit status does not say which failure has ended a program, as an exception would. [`Scope::cause`] infers that.

use serde::{Deserialize, Serialize};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::{env, fs};
use synod_client::verbs::queue;
use synod_client::{Error, Space};

/// One line for each [`Failed`].
const FAILURES: &str = "failures";
/// Exists from a failure until the next call begins.
const UNHANDLED: &str = "unhandled";
/// Exists once a step has run, and was not just replayed.
const WORKED: &str = "worked";
/// Tells the worker that a step has given the task back, whatever the program's exit status.
pub const GIVEN_BACK: &str = "given-back";
/// Tells it that a step has ended the attempt: the state of the task, and the reason.
pub const ABORTED: &str = "aborted";

/// What has failed.
#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
pub enum Kind {
    /// A step or a child.
    Step,
    /// The wait for a key.
    Hold,
}

/// A failure that the program has got.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub struct Failed {
    pub kind: Kind,
    /// The number of its outcome.
    pub order: u64,
    pub status: u8,
    pub is_replayed: bool,
}

/// The folder of a scope. Without `$SYNOD_STEPS` there is none, and nothing is kept.
#[derive(Clone)]
pub struct Scope(Option<PathBuf>);

impl Scope {
    /// That of the task's program.
    pub fn top(steps: &Path) -> Scope {
        Scope(Some(steps.join("top")))
    }

    /// That of the try with this `$SYNOD_STEP_TRY`, or else of the task's program.
    pub fn of(own_try: Option<&str>) -> Scope {
        let Some(steps) = env::var_os("SYNOD_STEPS").map(PathBuf::from) else { return Scope(None) };
        match own_try {
            Some(name) => {
                Scope(Some(steps.join(format!("try-{:.32}", blake3::hash(name.as_bytes()).to_hex()))))
            }
            None => Scope::top(&steps),
        }
    }

    pub fn is_kept(&self) -> bool {
        self.0.is_some()
    }

    pub fn append(&self, name: &str, text: &str) -> io::Result<()> {
        let Some(folder) = &self.0 else { return Ok(()) };
        fs::create_dir_all(folder)?;
        fs::File::options().append(true).create(true).open(folder.join(name))?.write_all(text.as_bytes())
    }

    pub fn remove(&self, name: &str) {
        self.take(name);
    }

    /// Removes a file, and returns whether this process has done so.
    pub fn take(&self, name: &str) -> bool {
        self.0.as_ref().is_some_and(|folder| fs::remove_file(folder.join(name)).is_ok())
    }

    pub fn read(&self, name: &str) -> Option<String> {
        fs::read_to_string(self.0.as_ref()?.join(name)).ok()
    }

    /// The names of the files that begin with a prefix.
    pub fn names(&self, prefix: &str) -> Vec<String> {
        let entries = self.0.iter().flat_map(fs::read_dir).flatten().flatten();
        entries
            .flat_map(|entry| entry.file_name().into_string())
            .filter(|name| name.starts_with(prefix))
            .collect()
    }

    pub fn note_call(&self) {
        self.remove(UNHANDLED);
    }

    pub fn note_work(&self) -> io::Result<()> {
        self.append(WORKED, "")
    }

    pub fn note_failure(&self, failed: Failed) -> io::Result<()> {
        self.append(FAILURES, &(serde_json::to_string(&failed)? + "\n"))?;
        self.append(UNHANDLED, "")
    }

    pub fn failures(&self) -> Vec<Failed> {
        self.read(FAILURES).unwrap_or_default().lines().flat_map(serde_json::from_str).collect()
    }

    /// Whether its program may be on its way out of a failure.
    pub fn is_failing(&self) -> bool {
        self.read(UNHANDLED).is_some()
    }

    /// The failure that has ended a program with this status: the last one, if no call came after it.
    ///
    /// A repeated attempt that has only replayed would always end so, and then its last failure counts too.
    pub fn cause(&self, status: Option<i32>, is_repeated: bool) -> Option<u64> {
        let last = self.failures().pop().filter(|last| last.kind != Kind::Hold)?;
        let is_stuck = is_repeated && self.read(WORKED).is_none();
        (status? == i32::from(last.status) && self.is_failing() || is_stuck).then_some(last.order)
    }

    /// Records it if the timeout of a hold has ended its program, so that the next run waits again.
    pub async fn record_timeout(&self, space: &Space, task: u64, fence: u64) -> Result<(), Error> {
        match self.failures().pop().filter(|last| last.kind == Kind::Hold && self.is_failing()) {
            Some(hold) => {
                let name = timeout_name(hold.order);
                space
                    .send(&queue::Step { task, fence, name, seen: Some(0), ..Default::default() })
                    .await
                    .map(drop)
            }
            None => Ok(()),
        }
    }
}

/// The name of that record.
pub fn timeout_name(order: u64) -> String {
    format!("(timeout {order})")
}
