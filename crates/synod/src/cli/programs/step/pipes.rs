//! A step whose input is the output of another, as in `synod step a … | synod step b …`.
//!
//! The reader begins when its input does, so that the task can be given back while the writer waits.
//! A writer that fails leaves a file under the number of the pipe. A reader that has seen the end of the pipe finds it.

use super::{Branch, Branches, GIVEN_BACK, LATE, Scope, Step};
use crate::cli::common::exit::Failure;
use rustix::fs::{FileType, fstat};
use std::io;
use std::os::fd::AsFd;
use std::time::{Duration, Instant};
use synod_host::stream;

const LOOK: Duration = Duration::from_millis(20);

fn file(pipe: impl AsFd) -> Option<String> {
    let about = fstat(pipe).ok().filter(|it| FileType::from_raw_mode(it.st_mode) == FileType::Fifo)?;
    Some(format!("pipe-{}", about.st_ino))
}

/// The processes before this one in its pipeline. A step in a loop that reads a pipe has none.
fn writers() -> Vec<u32> {
    let (own, shell) = (std::process::id(), std::os::unix::process::parent_id());
    let (mut others, inherited) = (synod_host::descendants(shell), stream(shell, 0));
    let (mut found, mut readers) = (Vec::new(), vec![own]);
    while let Some(reader) = readers.pop() {
        let input = stream(reader, 0).filter(|it| it.is_relative() && Some(it) != inherited.as_ref());
        let before = found.len();
        found.extend(others.extract_if(.., |id| input.is_some() && stream(*id, 1) == input));
        readers.extend(&found[before..]);
    }
    found
}

/// One that is starting has only its command line.
fn is_step(id: u32) -> bool {
    synod_host::command_line(id).starts_with("synod step ")
        || Branches::own().list(true).iter().any(|it| it.0 == id)
}

/// If a step or a wait writes the input of this process, waits for its first byte or its end.
///
/// Returns false if the task has been given back.
pub(super) async fn await_input() -> bool {
    let is_silent = || super::program::unread().is_none() && rustix::io::ioctl_fionread(io::stdin()) == Ok(0);
    let (began, mut waiting) = (Instant::now(), None);
    while is_silent() {
        if waiting.is_none() {
            let writers = writers();
            if writers.iter().copied().any(is_step) {
                waiting = Some(Branch::waiting());
            } else if writers.is_empty() || began.elapsed() > LATE {
                break;
            }
        }
        tokio::time::sleep(LOOK).await;
    }
    Scope::of(None).read(GIVEN_BACK).is_none()
}

impl Step<'_> {
    /// Tells the reader of its output that it has failed.
    pub(super) fn mark_output(&self) -> io::Result<()> {
        file(io::stdout()).map_or(Ok(()), |file| self.scope.append(&file, &format!("{}\n", self.name)))
    }

    fn failed_writer(&self) -> Option<String> {
        self.scope.read(&file(io::stdin())?)?.lines().next().map(str::to_owned)
    }

    /// Ends the task if the input of this step has come from one that has failed.
    pub(super) async fn check_writer(&self) -> Result<(), Failure> {
        let (Some(writer), name) = (self.failed_writer(), self.name) else { return Ok(()) };
        let text = format!(
            "`{name:.60}` has run on the output of `{writer:.60}`, which has failed; pass the output in a variable"
        );
        self.abort(text).await
    }

    /// Ends the task if release 0.4 has recorded such a step, and its replay has got other input.
    pub(super) async fn check_failed_input(&self) -> Result<(), Failure> {
        if self.failed_writer().is_some() {
            return Ok(());
        }
        self.abort(format!(
            "`{:.60}` was recorded with the output of a failed step, which has succeeded since; repeat it with `synod queue retry {} --from STEP`, which also repeats the effects of all later steps",
            self.name, self.task
        ))
        .await
    }
}
