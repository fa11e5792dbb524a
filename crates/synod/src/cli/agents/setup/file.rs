//! Edits of files: shown as a patch, written atomically, with a backup of the previous version.
//!
//! Several parts may edit the same file; it is read once and written once.
//! Links are followed, so that `CLAUDE.md` can remain a link to `AGENTS.md`.
//! A link that leads out of the repository or into git's own files is refused, because its target was chosen by the author of the repository and not by the user.

use crate::cli::common::exit::Failure;
use crate::cli::show::time;
use similar::TextDiff;
use std::fs::{self, File};
use std::io::{ErrorKind, Write};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use synod_client::repository::Repository;

/// Largest file that is edited; configurations have a few KiB.
const FILE_MAX: u64 = 4 << 20;
/// The mode of a new executable.
pub const EXECUTABLE: u32 = 0o755;

/// An edited file.
#[derive(Clone, Debug)]
pub struct Change {
    /// Its path.
    pub path: PathBuf,
    /// Its path relative to the root.
    pub shown: String,
    before: Option<String>,
    after: Option<String>,
    /// The new mode; `None` keeps the mode of the existing file.
    mode: Option<u32>,
}

impl Change {
    /// The kind of change.
    pub fn what(&self) -> &'static str {
        match (&self.before, &self.after) {
            (None, _) => "made",
            (_, None) => "removed",
            _ => "changed",
        }
    }

    /// As a patch.
    pub fn diff(&self) -> String {
        let text = |text: &Option<String>| text.clone().unwrap_or_default();
        let name = |text: &Option<String>, side: &str| match text {
            Some(_) => format!("{side}/{}", self.shown),
            None => "/dev/null".to_owned(),
        };
        let (before, after) = (text(&self.before), text(&self.after));
        let diff = TextDiff::from_lines(&before, &after);
        let (old, new) = (name(&self.before, "a"), name(&self.after, "b"));
        diff.unified_diff().context_radius(3).header(&old, &new).to_string()
    }
}

/// The files that are being edited.
#[derive(Debug)]
pub struct Edits {
    repository: Repository,
    /// Whether files outside of the repository may be written.
    outside: bool,
    /// The hooks directory outside of the repository, if the user has configured one for all repositories.
    pub hooks: Option<PathBuf>,
    files: Vec<Change>,
}

impl Edits {
    /// No edits yet, for this worktree.
    pub fn new(repository: &Repository, outside: bool) -> Edits {
        Edits { repository: repository.clone(), outside, hooks: None, files: Vec::new() }
    }

    /// Edits the text of a file; `None` stands for no file, as input and as result.
    pub fn edit(
        &mut self,
        path: &Path,
        edit: impl FnOnce(Option<&str>) -> Result<Option<String>, String>,
    ) -> Result<(), Failure> {
        let at = self.find(path, false)?;
        let file = &mut self.files[at];
        // A file with Windows line ends keeps them.
        let is_windows =
            |text: &&str| text.contains("\r\n") && text.matches("\r\n").count() == text.matches('\n').count();
        let plain = file.after.as_deref().filter(is_windows).map(|text| text.replace("\r\n", "\n"));
        let edited = edit(plain.as_deref().or(file.after.as_deref()));
        let edited = edited.map_err(|why| super::plan::unreadable(&file.path, &why))?;
        file.after = edited.map(|text| if plain.is_some() { text.replace('\n', "\r\n") } else { text });
        Ok(())
    }

    /// Writes a program with this mode, or removes it. `None` keeps the mode of the existing file.
    pub fn program(&mut self, path: &Path, text: Option<String>, mode: Option<u32>) -> Result<(), Failure> {
        let at = self.find(path, true)?;
        (self.files[at].after, self.files[at].mode) = (text, mode);
        Ok(())
    }

    /// The current text of a program.
    pub fn text(&mut self, path: &Path) -> Result<Option<String>, Failure> {
        let at = self.find(path, true)?;
        Ok(self.files[at].after.clone())
    }

    /// The files that differ.
    pub fn changes(self) -> Vec<Change> {
        self.files.into_iter().filter(|file| file.before != file.after).collect()
    }

    fn find(&mut self, path: &Path, hook: bool) -> Result<usize, Failure> {
        let to = self.repository.target(path);
        if let Some(at) = self.files.iter().position(|file| file.path == to) {
            return Ok(at);
        }
        if !self.outside && !self.may_lie(&to, hook) {
            return Err(Failure::usage(format!(
                "{} leads out of the repository, to {}; to write there, add --outside",
                path.strip_prefix(self.repository.root()).unwrap_or(path).display(),
                to.display()
            )));
        }
        let before = read(&to).map_err(|why| super::plan::unreadable(&to, &why))?;
        let shown = to.strip_prefix(self.repository.root()).unwrap_or(&to).display().to_string();
        self.files.push(Change { path: to, shown, after: before.clone(), before, mode: None });
        Ok(self.files.len() - 1)
    }

    /// Whether a file, or a git hook, may be written there.
    fn may_lie(&self, to: &Path, hook: bool) -> bool {
        let (root, common) = (self.repository.root(), self.repository.common_dir());
        // A worktree may be inside a bare repository.
        let of_git = to.starts_with(common) && !(root.starts_with(common) && to.starts_with(root));
        let of_git = of_git || to.starts_with(self.repository.git_dir());
        match hook {
            _ if !of_git && to.starts_with(root) => true,
            true => to.starts_with(common.join("hooks")) || self.hooks.is_some(),
            false => false,
        }
    }
}

/// Writes all files after a backup; returns the directory of the backup.
pub fn write(repository: &Repository, changes: &[Change]) -> Result<Option<PathBuf>, Failure> {
    let failed = |path: &Path, error: std::io::Error| {
        Failure::fault(format!("cannot write {}: {error}", path.display()))
    };
    let stamp = time::rfc3339(time::now()).replace(':', "");
    let backups = repository.common_dir().join("synod/backup");
    if repository.target(&backups) != backups {
        return Err(Failure::usage(format!(
            "{} is a link, so backups would be written to its target; remove the link and run this again",
            backups.display()
        )));
    }
    let backup = backups.join(stamp);
    let mut kept = false;
    for change in changes.iter().filter(|change| change.before.is_some()) {
        let shown = change.shown.trim_start_matches('/').replace("..", "__");
        let to = backup.join(shown);
        let parent = to.parent().unwrap_or(&backup);
        fs::create_dir_all(parent)
            .and_then(|()| fs::copy(&change.path, &to))
            .map_err(|error| failed(&to, error))?;
        kept = true;
    }
    for change in changes {
        put(change).map_err(|error| failed(&change.path, error))?;
        if change.after.is_none() {
            sweep(repository, &change.path);
        }
    }
    Ok(kept.then_some(backup))
}

/// Removes empty directories below the root, except git's own.
fn sweep(repository: &Repository, path: &Path) {
    let root = repository.root();
    let own = |dir: &&Path| {
        *dir != root
            && dir.starts_with(root)
            && !dir.starts_with(root.join(".git"))
            && !dir.starts_with(repository.common_dir())
    };
    // This stops at the first directory that is not empty.
    let _ = path.ancestors().skip(1).take_while(own).try_for_each(fs::remove_dir);
}

fn put(change: &Change) -> std::io::Result<()> {
    let Some(text) = &change.after else { return fs::remove_file(&change.path) };
    let dir = change.path.parent().unwrap_or(Path::new("."));
    fs::create_dir_all(dir)?;
    let name = change.path.file_name().unwrap_or_default().to_string_lossy().into_owned();
    let new = dir.join(format!(".{name}.{}.new", std::process::id()));
    let written = (|| {
        let mut file = File::create(&new)?;
        file.write_all(text.as_bytes())?;
        if let Ok(meta) = fs::metadata(&change.path) {
            file.set_permissions(meta.permissions())?;
        }
        if let Some(mode) = change.mode {
            file.set_permissions(fs::Permissions::from_mode(mode))?;
        }
        file.sync_all()?;
        fs::rename(&new, &change.path)
    })();
    if written.is_err() {
        let _ = fs::remove_file(&new);
    }
    written
}

fn read(path: &Path) -> Result<Option<String>, String> {
    match fs::metadata(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(error.to_string()),
        Ok(meta) if !meta.is_file() => return Err("not a regular file".into()),
        Ok(meta) if meta.len() > FILE_MAX => return Err(format!("larger than {} MiB", FILE_MAX >> 20)),
        Ok(_) => {}
    }
    fs::read_to_string(path).map(Some).map_err(|error| error.to_string())
}
