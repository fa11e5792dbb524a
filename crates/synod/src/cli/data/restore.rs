//! `synod restore DIR`: creates a data directory from a backup.
//!
//! Every file is compared with its hash. If one is wrong, it is named and nothing is restored.

use crate::cli::common::args::{Typed, flag, word};
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::place::Place;
use crate::cli::show;
use crate::cli::show::time;
use clap::{ArgMatches, Command};
use serde_json::json;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use synod_node::node::copy::{Bucket, Manifest, hold, now, restore};

/// Most damaged files that are named.
const NAMED: usize = 10;

/// Defines the command.
pub fn command() -> Command {
    Command::new("restore")
        .about("Create a data directory from a backup, at --data")
        .long_about("Create a data directory from a backup, at --data.\n\nEvery file is compared with its hash. Never run the restored node next to the original one: both would assign the same numbers. Changes made after the backup are lost; a request that uses a number assigned after the backup is refused.")
        .arg(word("dir", "DIR", "Folder or s3://BUCKET/PREFIX that `synod backup` wrote"))
        .arg(flag("replace", "If the data directory exists, rename it first"))
}

/// Checks the backup and restores it.
pub fn run(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    let (dir, data) = (Path::new(matches.text("dir")), place.options.data_dir());
    let bucket = super::s3::named(matches.text("dir"))?.map(Bucket::read).transpose();
    let mut bucket = bucket.map_err(|error| super::backup::store::of_bucket(&error))?;
    let manifest = match &mut bucket {
        Some(bucket) => bucket.manifest.take(),
        None => Manifest::read(dir).map_err(|error| Failure::wrong(super::in_folder(dir, &error)))?,
    };
    let mut manifest = manifest.ok_or_else(|| {
        let dir = dir.display();
        Failure::nothing(format!("no complete backup in {dir}; name the folder that `synod backup` wrote"))
    })?;
    let aside = make_room(&data, matches.is("replace"))?;
    let (all, mut progress) = (manifest.bytes(), show::Progress::bytes("restored"));
    let wrong = match &mut bucket {
        Some(bucket) => bucket.restore(&mut manifest, &data, |done| progress(done, all)),
        None => restore(dir, &manifest, &data, true, |done| progress(done, all)),
    };
    if let Some(aside) = aside.as_ref().filter(|_| !wrong.as_ref().is_ok_and(Vec::is_empty)) {
        std::fs::rename(aside, &data)?;
    }
    let wrong =
        wrong.map_err(|error| Failure::fault(format!("cannot restore into {}: {error}", data.display())))?;
    if !wrong.is_empty() {
        let named = show::some(&wrong, NAMED, "; ");
        return Err(Failure::wrong(format!(
            "the backup is damaged and nothing was restored: {named}; use another backup"
        )));
    }
    let mut lines = Vec::new();
    for at in &manifest.spaces {
        lines.push(format!("space {} as of {}, index {}", at.space, time::rfc3339(manifest.taken), at.index));
    }
    lines.extend(
        aside.as_ref().map(|aside| format!("the previous directory was renamed to {}", aside.display())),
    );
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
    place.say(report, lines.join("\n"))
}

/// Ensures that the directory is empty or missing; returns the new name of a renamed one.
fn make_room(data: &Path, replaces: bool) -> Result<Option<PathBuf>, Failure> {
    let shown = data.display();
    match std::fs::read_dir(data) {
        Ok(mut entries) => {
            if entries.next().is_none() {
                return Ok(None);
            }
        }
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(Failure::usage(format!("cannot read {shown}: {error}"))),
    }
    if !replaces {
        return Err(Failure::refused(format!(
            "{shown} is not empty; choose another directory with --data, or rename this one with --replace"
        )));
    }
    let _held = hold(data).map_err(|error| Failure::refused(error.to_string()))?;
    let mut name = data.file_name().unwrap_or_default().to_owned();
    name.push(format!(".before-{}", now()));
    let aside = data.with_file_name(name);
    std::fs::rename(data, &aside).map_err(|error| {
        Failure::fault(format!("cannot rename {shown}: {error}; choose another directory with --data"))
    })?;
    Ok(Some(aside))
}
