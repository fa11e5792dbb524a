//! Runs a command of the repository's settings in a worktree: its tests, or the one that prepares it.

use super::Git;
use super::paths::Variables;
use crate::cli::common::exit::Failure;
use crate::cli::common::group::Group;
use crate::cli::show::time;
use crate::cli::verbs::words::duration;
use std::fs::File;
use std::io::{Read, Seek, SeekFrom};
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;
use synod_client::land::GIT_PLACES;
use tokio::process::Command;

/// How much of the end of the output is kept, in bytes.
const LOG_MAX: u64 = 4 << 20;
/// How much of it is quoted, in bytes.
const QUOTE_MAX: usize = 800;
/// How long a command may take to end after SIGTERM.
const GRACE: Duration = Duration::from_secs(2);

/// One run of a command.
pub struct Ran {
    /// Why it failed; `None` if it passed.
    pub failure: Option<String>,
    /// The command.
    pub line: String,
    /// The end of its output.
    pub output: Vec<u8>,
}

impl Ran {
    /// The command and its output.
    pub fn log(&self) -> Vec<u8> {
        [format!("$ {}\n", self.line).as_bytes(), &self.output].concat()
    }

    /// The part of the output that most likely shows the cause of a failure.
    pub fn tail(&self) -> String {
        String::from_utf8_lossy(&self.output[self.output.len().saturating_sub(QUOTE_MAX)..]).into_owned()
    }

    /// Its failure in one line.
    pub fn told(&self, setting: &str, dir: &Path) -> String {
        let tail = self.tail().split_whitespace().collect::<Vec<_>>().join(" ");
        let failure = self.failure.as_deref().unwrap_or_default();
        format!(
            "{setting} failed in {} ({failure}): {tail}; correct it with: git config {setting} COMMAND",
            dir.display()
        )
    }
}

impl Git {
    /// Runs a line in a shell, with its output in the file `log`. `None` if `interrupted` resolves first.
    pub async fn shell(
        &self,
        line: &str,
        log: &Path,
        variables: Variables,
        interrupted: impl Future<Output = ()>,
    ) -> Result<Option<Ran>, Failure> {
        let limit = self.setting("synod.timeout").await.and_then(|limit| duration(limit.trim()));
        let (limit, output) = (limit.unwrap_or(Duration::from_secs(3_600)), File::create(log)?);
        let mut command = Command::new("/bin/sh");
        command.args(["-c", line]).current_dir(&self.dir).envs(variables);
        command.stdin(Stdio::null()).stdout(output.try_clone()?).stderr(output);
        // It must not act as this process.
        let own = std::env::vars_os().map(|(name, _)| name);
        for name in
            own.filter(|name| name.to_string_lossy().starts_with("SYNOD_")).chain(GIT_PLACES.map(Into::into))
        {
            command.env_remove(name);
        }
        command.env("SYNOD_CHECKOUT", self.main_checkout().unwrap_or_else(|| self.common.clone()));
        let lock = self.lock.as_ref().ok_or_else(|| Failure::fault("the worktree is not locked"))?;
        let mut group = Group::spawn(&mut command, lock).map_err(|error| {
            Failure::fault(format!("cannot start a shell in {}: {error}", self.dir.display()))
        })?;
        let status = tokio::select! {
            status = tokio::time::timeout(limit, group.program.wait()) => Some(status.ok().transpose()?),
            () = interrupted => None,
        };
        group.end(GRACE).await;
        let failure = match status {
            None => return Ok(None),
            Some(None) => Some(format!("timeout of {}", time::span(limit.as_millis() as u64))),
            Some(Some(status)) => (!status.success()).then(|| status.to_string()),
        };
        let (mut file, mut output) = (File::open(log)?, Vec::new());
        file.seek(SeekFrom::Start(file.metadata()?.len().saturating_sub(LOG_MAX)))?;
        file.take(LOG_MAX).read_to_end(&mut output)?;
        Ok(Some(Ran { failure, line: line.to_owned(), output }))
    }
}
