//! `synod restore DIR` creates a data directory from a backup, and `synod backup DIR --verify` only reads it.
//!
//! Every file is compared with its hash. If one is wrong, it is named and nothing is restored.

use super::backup::{content, of_bucket, of_left};
use crate::cli::common::args::{Typed, flag, word};
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::place::Place;
use crate::cli::show;
use crate::cli::show::time;
use clap::{ArgMatches, Command};
use serde_json::json;
use std::fs;
use std::io::{self, ErrorKind};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use synod_node::node::copy::{Manifest, Stored, hold, now};
use synod_node::node::{LOST_AND_FOUND, salvage};

/// Most damaged files that are named.
const NAMED: usize = 10;
/// The folder in a mounted data directory that has its files from before a restore.
const ASIDE: &str = "before-restore";

/// Defines the command.
pub fn command() -> Command {
    Command::new("restore")
        .about("Create a data directory from a backup, at --data")
        .long_about("Create a data directory from a backup, at --data.\n\nEvery file is compared with its hash. Never run the restored node next to the original one: both would assign the same numbers. Changes made after the backup are lost; a request that uses a number assigned after the backup is refused.")
        .arg(word("dir", "DIR", "Folder or s3://BUCKET/PREFIX that `synod backup` wrote"))
        .arg(flag("replace", "If the data directory has files, move them aside first"))
}

fn open(name: &str) -> Result<Stored, Failure> {
    let stored = match super::s3::named(name)? {
        Some(objects) => Stored::bucket(objects).map_err(of_bucket)?,
        None => Stored::folder(Path::new(name))
            .map_err(|error| Failure::wrong(super::in_folder(Path::new(name), &error)))?,
    };
    stored.ok_or_else(|| {
        Failure::nothing(format!("no complete backup in {name}; name the folder that `synod backup` wrote"))
    })
}

/// Fails if a backup has no copy at all of a space.
fn check_spaces(manifest: &Manifest) -> Result<(), Failure> {
    of_left(manifest).for_each(|text| show::note(format!("warning: {text}")));
    let absent = manifest.left.iter().filter(|left| manifest.spaces.iter().all(|at| at.space != left.space));
    let absent: Vec<String> = absent.map(|left| format!("`{}`", left.space)).collect();
    match absent.is_empty() {
        true => Ok(()),
        false => Err(Failure::wrong(format!("the backup lacks {}", show::some(&absent, NAMED, ", ")))),
    }
}

/// Reads a whole backup and checks it.
pub fn verify(place: &Place, name: &str) -> Result<Exit, Failure> {
    let mut stored = open(name)?;
    let (all, mut progress) = (stored.manifest.bytes(), show::Progress::bytes("checked"));
    let (wrong, manifest) = (stored.verify(|done| progress(done, all)).map_err(of_bucket)?, &stored.manifest);
    if !wrong.is_empty() {
        let named = show::some(&wrong, NAMED, "; ");
        return Err(Failure::wrong(format!("the backup is damaged: {named}; back up again with --replace")));
    }
    if !manifest.is_checked {
        return Err(Failure::wrong(
            "an earlier release has made this backup, without checking the node's files; back up again, or try a restore",
        ));
    }
    let report = json!({"backup": name, "taken": manifest.taken, "spaces": manifest.spaces, "files": manifest.files.len(), "bytes": manifest.bytes(), "left": manifest.left});
    let text = format!(
        "{}, as of {}; all match their hashes",
        content(Path::new(name), manifest),
        time::rfc3339(manifest.taken)
    );
    place.say(report, text).and_then(|done| check_spaces(manifest).map(|()| done))
}

/// Checks the backup and restores it.
pub fn run(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    let (dir, data) = (matches.text("dir"), place.options.data_dir());
    let mut stored = open(dir)?;
    let aside = make_room(&data, matches.is("replace"))?;
    let (all, mut progress) = (stored.manifest.bytes(), show::Progress::bytes("restored"));
    let (wrong, manifest) = (stored.restore(&data, |done| progress(done, all)), &stored.manifest);
    if let Some(aside) = aside.as_ref().filter(|_| !wrong.as_ref().is_ok_and(Vec::is_empty)) {
        move_content(aside, &data).and_then(|()| fs::remove_dir(aside))?;
    }
    let wrong = wrong
        .map_err(|error| Failure::fault(format!("cannot restore {dir} into {}: {error}", data.display())))?;
    if !wrong.is_empty() {
        let named = show::some(&wrong, NAMED, "; ");
        return Err(Failure::wrong(format!(
            "the backup is damaged and nothing was restored: {named}; use another backup"
        )));
    }
    let mut lines = Vec::new();
    for at in &manifest.spaces {
        let taken = time::rfc3339(at.taken.unwrap_or(manifest.taken));
        lines.push(format!("space {} as of {taken}, index {}", at.space, at.index));
    }
    lines.extend(aside.as_ref().map(|aside| format!("the previous files were moved to {}", aside.display())));
    lines.extend(
        (manifest.lacking > 0)
            .then(|| format!("{} parts of artefacts were lost before the backup", manifest.lacking)),
    );
    lines.push("budgets, rights and redactions are as of that time too: lower budgets by what was spent since, and repeat revocations and redactions".into());
    lines.push("unfinished tasks run again with the same idempotency keys; the tasks that they push may have run since then, and wait for your answer in: synod inbox".into());
    lines.push(
        "schedules that were due since then ask whether to fire; after the start, see: synod inbox".into(),
    );
    lines.push(format!("restored into {0}; start it with: synod serve --data {0}", data.display()));
    let report = json!({"data": data, "from": dir, "taken": manifest.taken, "spaces": manifest.spaces, "files": manifest.files.len(), "bytes": all, "aside": aside});
    let done = place.say(report, lines.join("\n"))?;
    check_spaces(manifest)?;
    // An earlier release has copied damage as it was.
    let unchecked = manifest.spaces.iter().filter(|_| !manifest.is_checked);
    let faults: Vec<_> = unchecked
        .map(|at| salvage::faults(&data.join("spaces").join(&at.space)))
        .collect::<Result<_, _>>()?;
    match faults.concat() {
        faults if faults.is_empty() => Ok(done),
        faults => Err(Failure::wrong(format!(
            "the restored files are damaged: {}",
            show::some(&faults, NAMED, "; ")
        ))),
    }
}

/// What a directory contains, besides what a new volume has and what an earlier restore has moved aside in it.
fn content_of(dir: &Path) -> io::Result<Vec<PathBuf>> {
    let mut paths = fs::read_dir(dir)?.map(|entry| Ok(entry?.path())).collect::<io::Result<Vec<_>>>()?;
    paths.retain(|path| !path.ends_with(LOST_AND_FOUND) && !path.ends_with(ASIDE));
    Ok(paths)
}

fn move_content(from: &Path, to: &Path) -> io::Result<()> {
    content_of(from)?
        .iter()
        .try_for_each(|path| fs::rename(path, to.join(path.file_name().unwrap_or_default())))
}

/// Ensures that the directory is empty or missing; returns where its files are now.
fn make_room(data: &Path, replaces: bool) -> Result<Option<PathBuf>, Failure> {
    let shown = data.display();
    match content_of(data) {
        Ok(paths) if paths.is_empty() => return Ok(None),
        Ok(_) => {}
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(Failure::usage(format!("cannot read {shown}: {error}"))),
    }
    if !replaces {
        return Err(Failure::refused(format!(
            "{shown} is not empty; choose another directory with --data, or move its files aside with --replace"
        )));
    }
    let _held = hold(data).map_err(|error| Failure::refused(error.to_string()))?;
    let mut name = data.file_name().unwrap_or_default().to_owned();
    name.push(format!(".before-{}", now()));
    let (sibling, inside) = (data.with_file_name(name), data.join(ASIDE).join(now().to_string()));
    // A mount point cannot be renamed.
    let moved = fs::rename(data, &sibling).map(|()| sibling).or_else(|_| {
        fs::DirBuilder::new().recursive(true).mode(0o700).create(&inside)?;
        move_content(data, &inside).map(|()| inside)
    });
    moved.map(Some).map_err(|error| {
        Failure::fault(format!(
            "cannot move the files of {shown}: {error}; choose another directory with --data"
        ))
    })
}
