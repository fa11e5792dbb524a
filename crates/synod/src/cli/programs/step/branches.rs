//! The parallel steps of one run. A task is given back only after they are recorded, or they would run again.
//!
//! Each process keeps a file in `$SYNOD_STEPS`: with the path of its running step, or with `PATH/` while it waits inside of that step.

use rustix::process::{Pid, test_kill_process};
use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{env, fs};

const LOOK: Duration = Duration::from_millis(20);

fn folder() -> Option<PathBuf> {
    Some(Path::new(&env::var_os("SYNOD_STEPS")?).join("branches"))
}

/// The file of this process.
pub struct Branch(Option<PathBuf>);

impl Branch {
    /// This process carries out the step with this path.
    pub fn running(path: &str) -> Branch {
        let folder = folder().filter(|folder| fs::create_dir_all(folder).is_ok());
        let file = folder.map(|folder| folder.join(std::process::id().to_string()));
        Branch(file.filter(|file| fs::write(file, path).is_ok()))
    }

    /// This process is about to give the task back.
    pub fn waiting() -> Branch {
        Branch::running(&format!("{}/", env::var("SYNOD_STEP").unwrap_or_default()))
    }

    /// Whether a step runs that does not just wait for those inside of it.
    pub fn others_are_busy(&self) -> bool {
        let read = |entry: fs::DirEntry| {
            test_kill_process(Pid::from_raw(entry.file_name().to_str()?.parse().ok()?)?).ok()?;
            fs::read_to_string(entry.path()).ok()
        };
        let entries = folder().and_then(|folder| fs::read_dir(folder).ok()).into_iter().flatten();
        let paths: Vec<String> = entries.flatten().filter_map(read).collect();
        let encloses = |outer: &str| paths.iter().any(|path| path.starts_with(&format!("{outer}/")));
        paths.iter().any(|path| !path.ends_with('/') && !encloses(path))
    }

    /// Waits until none does.
    pub async fn let_others_end(&self) {
        while self.others_are_busy() {
            tokio::time::sleep(LOOK).await;
        }
    }
}

impl Drop for Branch {
    fn drop(&mut self) {
        self.0.iter().for_each(|file| drop(fs::remove_file(file)));
    }
}
