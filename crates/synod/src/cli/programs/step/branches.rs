//! The parallel steps of one run. A task is given back only after they are recorded, or they would run again.
//!
//! Each process keeps a file in `$SYNOD_STEPS`: with the path of its running step, or with `PATH/` while it waits inside of that step.

use std::io::Write;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use std::{env, fs};
use synod_host::lives;

const LOOK: Duration = Duration::from_millis(20);
/// The file which says that the task's program has ended, or is about to be killed.
const ENDED: &str = "ended";
/// The file that grows when a call ends.
const CALLS: &str = "calls";
/// Ends the path of a process that has yet to learn what it has to do.
const ASKING: &str = "/?";
/// How long a branch has to reach its next call.
pub const LATE: Duration = Duration::from_secs(1);

/// The folder with these files.
#[derive(Default)]
pub struct Branches(Option<PathBuf>);

impl Branches {
    pub fn of(steps: &Path) -> Branches {
        Branches(Some(steps.join("branches")))
    }

    /// Those of the run that this process belongs to.
    pub fn own() -> Branches {
        env::var_os("SYNOD_STEPS").map(|steps| Branches::of(steps.as_ref())).unwrap_or_default()
    }

    /// The ids and paths of the processes that live, or of those that were killed.
    pub fn list(&self, is_alive: bool) -> Vec<(u32, String)> {
        let read = |entry: fs::DirEntry| {
            let id = entry.file_name().to_str()?.parse().ok().filter(|id| lives(*id) == is_alive)?;
            Some((id, fs::read_to_string(entry.path()).ok()?))
        };
        self.0.iter().flat_map(fs::read_dir).flatten().flatten().filter_map(read).collect()
    }

    pub fn forget(&self, id: u32) {
        self.0.iter().for_each(|folder| drop(fs::remove_file(folder.join(id.to_string()))));
    }

    /// The path of a step that has ended without a record.
    pub fn killed(&self) -> Option<String> {
        self.list(false)
            .into_iter()
            .map(|it| it.1)
            .find(|path| !path.is_empty() && !path.ends_with('/') && !path.ends_with(ASKING))
    }

    /// Whether a step runs that does not just wait for those inside of it.
    pub fn are_busy(&self) -> bool {
        let all = self.list(true);
        let encloses = |outer: &str| all.iter().any(|(_, path)| path.starts_with(&format!("{outer}/")));
        all.iter().any(|(_, path)| !path.ends_with('/') && !encloses(path))
    }

    /// Waits until none does.
    pub async fn let_end(&self) {
        while self.are_busy() {
            tokio::time::sleep(LOOK).await;
        }
    }

    fn note_call(&self) {
        if let Some(folder) = &self.0 {
            let calls = fs::File::options().append(true).create(true).open(folder.join(CALLS));
            let _ = calls.and_then(|mut calls| calls.write_all(b"."));
        }
    }

    /// Waits until no step runs, and no call has come for as long as `patience` says at two looks in a row.
    pub async fn settle(&self, mut patience: impl FnMut() -> Duration) {
        let count = || Some(fs::metadata(self.0.as_ref()?.join(CALLS)).ok()?.len());
        let (mut calls, mut since, mut was_still) = (count(), Instant::now(), false);
        loop {
            if self.are_busy() || calls != count() {
                (calls, since, was_still) = (count(), Instant::now(), false);
            } else {
                let is_still = since.elapsed() >= patience();
                if is_still && was_still {
                    return;
                }
                was_still = is_still;
            }
            tokio::time::sleep(LOOK.max(since.elapsed() / 50)).await;
        }
    }

    /// Lets the task's program begin no further step.
    pub fn close(&self) {
        self.0.iter().for_each(|folder| drop(fs::write(folder.join(ENDED), "")));
    }

    pub fn are_closed(&self) -> bool {
        self.0.as_ref().is_some_and(|folder| folder.join(ENDED).exists())
    }
}

/// The file of this process.
pub struct Branch(Branches);

impl Branch {
    /// This process carries out the step with this path.
    pub fn running(path: &str) -> Branch {
        let all = Branches::own();
        if let Some(folder) = all.0.as_ref().filter(|folder| fs::create_dir_all(folder).is_ok()) {
            let _ = fs::write(folder.join(std::process::id().to_string()), path);
        }
        Branch(all)
    }

    /// This process asks the node for its record, which may take long.
    pub fn asking() -> Branch {
        Branch::running(&(env::var("SYNOD_STEP").unwrap_or_default() + ASKING))
    }

    /// This process only prints from now on, perhaps into a full pipe whose reader waits.
    pub fn printing() {
        drop(Branch(Branches::own()));
    }

    /// This process is about to give the task back.
    pub fn waiting() -> Branch {
        Branch::running(&format!("{}/", env::var("SYNOD_STEP").unwrap_or_default()))
    }
}

impl Drop for Branch {
    fn drop(&mut self) {
        self.0.note_call();
        self.0.forget(std::process::id());
    }
}
