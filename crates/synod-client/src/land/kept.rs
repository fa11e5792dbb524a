//! The worktree of an agent of `synod keep`, whose branch begins again at the target for each task.

use super::Checkout;
use crate::repository::Repository;
use std::path::PathBuf;

/// The file in git's directory of such a worktree, with the name of its branch.
const MARK: &str = "synod-branch";

impl Checkout {
    fn mark(&self) -> Option<PathBuf> {
        Some(Repository::find(&self.dir)?.git_dir().join(MARK))
    }

    /// The branch of this worktree, if `synod keep` has made both.
    pub fn kept_branch(&self) -> Option<String> {
        std::fs::read_to_string(self.mark()?).ok()
    }

    /// Records that `synod keep` has made this worktree and this branch.
    pub fn keep_on(&self, branch: &str) -> std::io::Result<()> {
        std::fs::write(self.mark().ok_or(std::io::ErrorKind::NotFound)?, branch)
    }

    /// Moves the worktree and its branch to the target; false if either has work that was not submitted.
    pub fn catch_up(&self, branch: &str) -> Result<bool, String> {
        let ((_, target), changes) = (self.target()?, self.changes(false)?);
        if !changes.real.is_empty() || self.has_unsubmitted("HEAD")? || self.has_unsubmitted(branch)? {
            return Ok(false);
        }
        let may_have_work = self.has_other_submodules();
        // Git refuses during a rebase, if it would overwrite a file, or if a killed git has left its lock.
        let switch = || self.git(&["switch", "--quiet", "--no-overwrite-ignore", "-C", branch, &target]);
        match switch() {
            Err(_) if !changes.apparent.is_empty() => {
                changes.apparent.iter().for_each(|file| drop(std::fs::remove_file(self.dir.join(file))));
                let switched = switch();
                self.git(&["checkout-index", "--all", "--quiet"])?;
                switched
            }
            switched => switched,
        }?;
        if !may_have_work && self.has_other_submodules() {
            let _ = self.git(&["submodule", "update", "--quiet", "--checkout", "--recursive"]);
        }
        Ok(true)
    }

    /// Whether a submodule is at another commit than the index names, which `git add -A` would record.
    pub fn has_other_submodules(&self) -> bool {
        self.dir.join(".gitmodules").exists()
            && self.git(&["submodule", "status"]).is_ok_and(|all| all.lines().any(|it| it.starts_with('+')))
    }
}
