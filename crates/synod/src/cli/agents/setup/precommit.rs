//! Git's pre-commit hook, combined with an existing one.
//!
//! ```text
//!   no hook             a new script
//!   a shell script      our lines are inserted below its first line, if git runs the script
//!   anything else       is renamed; a new script takes its place and calls it afterwards
//! ```
//!
//! Git defines the place: `core.hooksPath` may lead anywhere, and linked worktrees share their hooks.
//! If the user's configuration sets one hook for all repositories, a note reports it, and the hook names no space.
//! If the repository's configuration leads out of the repository, nothing is written without `--outside`.

use super::file::{EXECUTABLE, Edits};
use super::{SetupOptions, plan};
use crate::cli::common::exit::Failure;
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use synod_client::git::config;
use synod_client::repository::Repository;

/// The line before ours.
const BEGIN: &str = "# synod: begin";
/// The line after ours.
const END: &str = "# synod: end";
/// Ends the commit if the hook refuses it.
const OTHERWISE: &str = " || exit $?; fi";
/// The name in `synod hook`.
const HOOK_NAME: &str = "pre-commit";
/// The new name of an existing hook that is not a shell script.
const BEFORE: &str = "pre-commit.before-synod";

/// Adds or removes the hook. Messages for the user are added to `notes`.
pub fn edit(
    edits: &mut Edits,
    repository: &Repository,
    options: &SetupOptions,
    notes: &mut Vec<String>,
) -> Result<(), Failure> {
    let (dir, everywhere) = hooks_dir(repository);
    edits.hooks = everywhere.then(|| dir.clone());
    let path = dir.join("pre-commit");
    let options = &SetupOptions { space: options.space.clone().filter(|_| !everywhere), ..options.clone() };
    if everywhere && !options.remove {
        let dir = dir.display();
        notes.push(format!("git's pre-commit hook: core.hooksPath sets {dir} for all your repositories, so the hook applies to all of them and names no space; skip it with --no-git-hook"));
    }
    if is_binary(&path) {
        return chain_existing(edits, &dir, options);
    }
    let text = edits.text(&path)?;
    let chained = std::fs::symlink_metadata(dir.join(BEFORE)).is_ok();
    match (text, options.remove) {
        (None, true) => Ok(()),
        (Some(text), true) => match take(&text) {
            _ if chained => restore(edits, &dir),
            Some(rest) if rest == text => Ok(()),
            rest => edits.program(&path, rest, None),
        },
        (None, false) => {
            edits.program(&path, Some(format!("#!/bin/sh\n{}", lines(options))), Some(EXECUTABLE))
        }
        (Some(text), false) if text.contains(BEGIN) || calls(&text) => match renewed(&text, options) {
            Ok(new) if new == text => Ok(()),
            Ok(new) => edits.program(&path, Some(new), None),
            Err(line) => {
                notes.push(super::stays("git's pre-commit hook", &line));
                Ok(())
            }
        },
        (Some(text), false) if is_shell(&text) && runs(mode(&path)) => {
            edits.program(&path, Some(put(&text, options)), None)
        }
        (Some(_), false) => chain_existing(edits, &dir, options),
    }
}

/// Git's hooks directory, and whether it is used for all repositories of this user or machine.
fn hooks_dir(repository: &Repository) -> (PathBuf, bool) {
    let said = config(repository.root(), ["-z", "--show-scope", "--type=path", "--get", "core.hooksPath"]);
    let mut said = said.split(|byte| *byte == 0).map(OsStr::from_bytes);
    match (said.next(), said.next().filter(|path| !path.is_empty())) {
        (Some(scope), Some(path)) => (repository.root().join(path), scope == "global" || scope == "system"),
        _ => (repository.common_dir().join("hooks"), false),
    }
}

fn mode(path: &Path) -> Option<u32> {
    std::fs::metadata(path).ok().map(|meta| meta.permissions().mode() & 0o7777)
}

/// Whether git runs a hook with this mode.
fn runs(mode: Option<u32>) -> bool {
    mode.is_some_and(|mode| mode & 0o111 != 0)
}

fn lines(options: &SetupOptions) -> String {
    let program = crate::cli::common::process::shell(&options.program);
    let flags = plan::flags(HOOK_NAME, options.require_lock, options.space.as_deref());
    // Without `synod`, commits work as before.
    format!(
        "{BEGIN}\nif command -v {program} >/dev/null 2>&1; then {program} hook {HOOK_NAME}{flags}{OTHERWISE}\n{END}\n"
    )
}

/// The text with our line updated. `Err` holds the line if a person has changed it.
fn renewed(text: &str, options: &SetupOptions) -> Result<String, String> {
    let lines = text.split_inclusive('\n').map(|line| {
        if !calls(line) {
            return Ok(line.to_owned());
        }
        let own =
            line.strip_prefix("if command -v ").and_then(|rest| rest.trim_end().strip_suffix(OTHERWISE));
        let new = own.and_then(|own| {
            let (before, call) = own.split_once("; then ")?;
            Some(format!(
                "if command -v {before}; then {}{OTHERWISE}\n",
                plan::renewed(call, HOOK_NAME, options)?
            ))
        });
        new.ok_or_else(|| line.trim().to_owned())
    });
    lines.collect()
}

/// Inserts our lines below the first line, before any `exec` or `exit`.
fn put(text: &str, options: &SetupOptions) -> String {
    match text.split_once('\n') {
        Some((first, rest)) if first.starts_with("#!") => format!("{first}\n{}{rest}", lines(options)),
        None if text.starts_with("#!") => format!("{text}\n{}", lines(options)),
        _ => format!("{}{text}", lines(options)),
    }
}

/// Removes our lines; `None` if only the first line is left.
fn take(text: &str) -> Option<String> {
    let pair = text.rfind(BEGIN).and_then(|from| Some((from, from + text[from..].find(END)?)));
    let Some((from, end)) = pair else { return Some(text.to_owned()) };
    let to = (end + END.len() + 1).min(text.len());
    let rest = format!("{}{}", &text[..from], &text[to..]);
    let bare = rest.lines().all(|line| line.trim().is_empty() || line.starts_with("#!"));
    if bare { None } else { Some(rest) }
}

fn calls(text: &str) -> bool {
    text.lines().any(|line| {
        !line.trim_start().starts_with('#') && line.contains("synod") && line.contains("hook pre-commit")
    })
}

fn is_shell(text: &str) -> bool {
    let first = text.lines().next().unwrap_or("");
    let program = first
        .strip_prefix("#!")
        .map(|rest| rest.split_whitespace().map(|word| word.rsplit('/').next().unwrap_or(word)));
    match program {
        // Git runs a file without a first line by the shell.
        None => true,
        Some(mut words) => words.any(|word| matches!(word, "sh" | "bash" | "dash" | "zsh" | "ksh" | "ash")),
    }
}

fn is_binary(path: &Path) -> bool {
    std::fs::read(path).is_ok_and(|bytes| std::str::from_utf8(&bytes).is_err())
}

/// Renames the existing hook and puts a script in its place that calls it. The files change only with `--write`.
fn chain_existing(edits: &mut Edits, dir: &Path, options: &SetupOptions) -> Result<(), Failure> {
    let (path, before) = (dir.join("pre-commit"), dir.join(BEFORE));
    if options.remove {
        return Ok(());
    }
    if is_binary(&path) {
        return Err(Failure::usage(format!(
            "{} is a program, not a script; call `synod hook pre-commit` from it, or skip this hook with --no-git-hook",
            path.display()
        )));
    }
    let text = edits.text(&path)?;
    let mode = mode(&path);
    // Do not call a hook that git did not run before.
    let call =
        if runs(mode) { format!("exec \"$(dirname \"$0\")/{BEFORE}\" \"$@\"\n") } else { String::new() };
    edits.program(&before, text, mode)?;
    edits.program(&path, Some(format!("#!/bin/sh\n{}{call}", lines(options))), Some(EXECUTABLE))
}

fn restore(edits: &mut Edits, dir: &Path) -> Result<(), Failure> {
    let before = edits.text(&dir.join(BEFORE))?;
    edits.program(&dir.join("pre-commit"), before, mode(&dir.join(BEFORE)))?;
    edits.program(&dir.join(BEFORE), None, None)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn options() -> SetupOptions {
        SetupOptions { program: "synod".into(), space: None, require_lock: false, remove: false }
    }

    #[test]
    fn lines_go_below_the_first_and_come_out_again() {
        let text = "#!/bin/sh\nexec make check\n";
        let with = put(text, &options());
        assert!(with.starts_with("#!/bin/sh\n# synod: begin\nif command -v synod"), "{with}");
        assert!(with.ends_with("# synod: end\nexec make check\n"), "{with}");
        assert_eq!(take(&with).as_deref(), Some(text));
        assert_eq!(take(&put("#!/bin/sh\n", &options())), None);
        assert_eq!(take(text).as_deref(), Some(text));
    }

    #[test]
    fn shells_are_known() {
        for (text, shell) in [
            ("#!/bin/sh\n", true),
            ("#!/usr/bin/env bash\n", true),
            ("#!/usr/bin/env -S zsh -e\n", true),
            ("echo\n", true),
            ("#!/usr/bin/env python3\n", false),
            ("#!/usr/bin/node\n", false),
        ] {
            assert_eq!(is_shell(text), shell, "{text}");
        }
        assert!(calls("synod hook pre-commit || exit 1") && !calls("# synod hook pre-commit"));
    }
}
