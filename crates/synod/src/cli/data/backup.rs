//! `synod backup DIR`: copies a node's data directory while the node runs.
//!
//! A running node sends the files over HTTP, also to another machine. Without a node, the directory is locked and read directly.
//! A copy is finished only if no payload was redacted since the files were listed; otherwise the changed files are copied again.
//! With `--follow` it copies several times a second until it is stopped, and continues through restarts of the node.

mod council;
mod follow;
mod source;

use crate::cli::common::args::{Typed, flag, word};
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::place::{Place, is_in};
use crate::cli::show::{self, Progress, time};
use clap::{ArgMatches, Command};
use serde_json::json;
use source::{Local, Remote};
use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use synod_node::node::StartError;
use synod_node::node::copy::{Bucket, Copier, Folder, Left, List, Manifest, Source, Stopped, note_backup};

/// The pause between two checks while a redaction is in progress on the node's disk.
const SOON: Duration = Duration::from_millis(20);
/// How long redactions may delay the end of a backup.
const PATIENCE: Duration = Duration::from_secs(120);
/// How often a backup begins again because its place has lost a part of it.
const REPAIRS: usize = 3;
/// Most spaces that a line names.
const NAMED: usize = 10;

/// Defines the command.
pub fn command() -> Command {
    Command::new("backup")
        .about("Back up all data of a node while it runs")
        .long_about("Back up all data of a node while it runs.\n\nThe backup contains every write that was acknowledged before it started, and is checked while it is copied. Unchanged files are not copied again. It contains the owner's token and every payload, so protect it like the data directory. `synod restore` creates a data directory from it.\n\nOn the member of a council, it copies the verified log, without the key.")
        .arg(word("dir", "DIR", "Folder for the backup, created if it does not exist; or s3://BUCKET/PREFIX"))
        .arg(flag("follow", "Keep the backup at most 1s behind the node (in a bucket a few seconds), until Ctrl-C"))
        .arg(flag("replace", "Copy everything again, even if the backup has newer data, or belongs to another node"))
        .arg(flag("verify", "Only read the backup and check it; this needs no node").conflicts_with_all(["follow", "replace"]))
}

/// Copies once, or until it is stopped.
pub fn run(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    let dir = PathBuf::from(matches.text("dir"));
    let (follows, replaces) = (matches.is("follow"), matches.is("replace"));
    let data = place.options.url.is_none().then(|| place.options.data_dir());
    if matches.is("verify") {
        return super::restore::verify(place, matches.text("dir"));
    }
    if let Some(data) = data.as_ref().filter(|data| is_in(data)) {
        return council::run(place, data, &dir, follows);
    }
    let objects = super::s3::named(matches.text("dir"))?;
    let is_bucket = objects.is_some();
    let copier = match objects {
        Some(objects) => Copier::open(Box::new(Bucket::new(objects)), replaces).map_err(of_bucket)?,
        None => {
            data.iter().try_for_each(|data| apart(data, &dir))?;
            let opened = Folder::open(&dir).and_then(|folder| Copier::open(Box::new(folder), replaces));
            opened.map_err(|error| Failure::refused(super::in_folder(&dir, &error)))?
        }
    };
    let mut backup = Backup {
        place,
        dir,
        copier,
        is_bucket,
        replaces,
        copied: 0,
        unconfirmed: Vec::new(),
        told: BTreeSet::new(),
    };
    // With --follow the directory is not locked, so that the node can start again.
    if follows { follow::run(&mut backup) } else { backup.single(true) }
}

/// An outage is a fault, after which `--follow` goes on. A refusal of the server ends it.
pub(super) fn of_bucket(error: io::Error) -> Failure {
    match error.kind() {
        io::ErrorKind::TimedOut => Failure::fault(error.to_string()),
        io::ErrorKind::InvalidData => Failure::wrong(error.to_string()),
        _ => Failure::refused(error.to_string()),
    }
}

/// Refuses a backup folder within the data directory, and the reverse.
fn apart(data: &Path, dir: &Path) -> Result<(), Failure> {
    let whole = |path: &Path| std::path::absolute(path).map(|path| path.canonicalize().unwrap_or(path));
    let (data, dir) = (whole(data)?, whole(dir)?);
    match dir.starts_with(&data) || data.starts_with(&dir) {
        true => Err(Failure::usage(format!(
            "{} and the data directory {} must not contain each other; choose another folder, preferably on another disk",
            dir.display(),
            data.display()
        ))),
        false => Ok(()),
    }
}

/// The state of one run.
struct Backup<'p> {
    place: &'p Place,
    dir: PathBuf,
    copier: Copier,
    is_bucket: bool,
    replaces: bool,
    /// Bytes copied so far.
    copied: u64,
    /// Spaces of the last list that may lack acknowledged writes.
    unconfirmed: Vec<String>,
    /// The warnings of the last round.
    told: BTreeSet<String>,
}

impl Backup<'_> {
    fn failure(&self) -> fn(io::Error) -> Failure {
        if self.is_bucket { of_bucket } else { Failure::from }
    }

    /// Makes one backup, of a running node or of its directory. `waits` says whether to wait for a node that does not answer.
    fn single(&mut self, waits: bool) -> Result<Exit, Failure> {
        let data = self.place.options.url.is_none().then(|| self.place.options.data_dir());
        match data.filter(|data| data.join("spaces").is_dir()).map(|data| (Stopped::open(&data), data)) {
            Some((Ok(still), data)) => {
                let advice = "start this node, or back up a member that runs";
                crate::cli::operate::cluster::placement::check_whole(&data, advice)?;
                let mut source = Local(still);
                self.whole(&mut source, &data.display().to_string())?;
                self.complete_at().into_iter().for_each(|taken| note_backup(&data, taken));
                self.end(Exit::Done)
            }
            Some((Err(error), data)) if !matches!(error, StartError::Locked { .. }) => Err(Failure::wrong(
                format!("cannot copy {}: {error}; check it with: synod doctor", data.display()),
            )),
            _ => {
                let mut node = Remote::new(self.place, waits)?;
                let from = node.address();
                self.whole(&mut node, &from)?;
                self.complete_at().into_iter().for_each(|taken| node.note(taken));
                self.end(if self.unconfirmed.is_empty() { Exit::Done } else { Exit::Fault })
            }
        }
    }

    /// Ends `--follow` with a backup that promises as much as a single one.
    fn stop(&mut self) -> Result<Exit, Failure> {
        let stopped = self.copier.recheck().map_err(self.failure()).and_then(|_| self.single(false));
        stopped.map_err(|why| match why.exit {
            Exit::Fault => Failure::fault(format!("the backup may lack the last writes: {}", why.text)),
            _ => why,
        })
    }

    /// Copies until the place has all of it. Another backup may have deleted objects of a bucket in the meantime.
    fn whole(&mut self, source: &mut dyn Source<Error = Failure>, from: &str) -> Result<(), Failure> {
        for _ in 0..REPAIRS {
            self.settled(source, from)?;
            if !self.is_bucket || self.copier.recheck().map_err(of_bucket)? {
                return Ok(());
            }
        }
        Err(Failure::refused(format!(
            "objects of {} disappear during the backup; give each backup its own prefix, and check the rules of the bucket",
            self.dir.display()
        )))
    }

    /// Copies until no payload was redacted since the files were listed.
    fn settled(&mut self, source: &mut dyn Source<Error = Failure>, from: &str) -> Result<(), Failure> {
        let since = Instant::now();
        let mut list = source.list(false)?;
        let mut done = self.once(source, &list, from)?;
        loop {
            let now = source.list(true)?;
            let late = since.elapsed() > PATIENCE;
            if now.redacting > 0 && !late {
                // Wait for the redaction, so that erased payloads are not copied.
                std::thread::sleep(SOON);
                continue;
            }
            if done && (now.redacting, list.redacting, now.redacted) == (0, 0, list.redacted) {
                return source.end();
            }
            if done && late {
                return Err(Failure::wrong(format!(
                    "the backup in {} is complete, but may contain payloads that are being redacted; back up again when `synod status` reports no redaction in progress",
                    self.dir.display()
                )));
            }
            done = self.once(source, &now, from)?;
            list = now;
        }
    }

    /// Copies the listed files; returns false if some changed in the meantime.
    fn once(
        &mut self,
        source: &mut dyn Source<Error = Failure>,
        list: &List,
        from: &str,
    ) -> Result<bool, Failure> {
        if std::mem::take(&mut self.replaces) {
            self.copier.discard(list);
        }
        if let Some(objection) = self.copier.manifest.as_ref().and_then(|it| it.objection(list)) {
            return Err(Failure::refused(format!(
                "{objection}; nothing was copied; choose another folder, or discard the backup in {} with --replace",
                self.dir.display()
            )));
        }
        let failure = self.failure();
        let Some(copied) = self.copier.fetch(source, list, from, Progress::bytes("copied"), &failure)? else {
            return Ok(false);
        };
        self.copied += copied;
        if list.unconfirmed != self.unconfirmed {
            show::note(age(list));
            self.unconfirmed.clone_from(&list.unconfirmed);
        }
        let spared = self.copier.spared.iter().map(|path| {
            format!("{path} is damaged on the node, but the backup is whole; run `synod doctor` on the node's machine")
        });
        let warnings: BTreeSet<String> =
            spared.chain(self.copier.manifest.iter().flat_map(of_left)).collect();
        warnings.difference(&self.told).for_each(|text| show::note(format!("warning: {text}")));
        self.told = warnings;
        Ok(true)
    }

    /// When the copy was taken, if it has every space with all its writes.
    fn complete_at(&self) -> Option<u64> {
        let manifest = self.copier.manifest.as_ref()?;
        (manifest.left.is_empty() && self.unconfirmed.is_empty()).then_some(manifest.taken)
    }

    /// Prints what the backup contains, and fails if it has left a space.
    fn end(&self, exit: Exit) -> Result<Exit, Failure> {
        self.tell()?;
        let left = self.copier.manifest.iter().flat_map(|it| &it.left);
        let left: Vec<String> = left.map(|it| format!("`{}`", it.space)).collect();
        match left.is_empty() {
            true => Ok(exit),
            false => Err(Failure::wrong(format!(
                "the backup has all spaces except {}",
                show::some(&left, NAMED, ", ")
            ))),
        }
    }

    fn tell(&self) -> Result<Exit, Failure> {
        let Some(manifest) = &self.copier.manifest else { return Ok(Exit::Done) };
        let text =
            format!("{}, of which {} copied now", content(&self.dir, manifest), time::bytes(self.copied));
        let report = json!({"backup": self.dir, "from": manifest.from, "taken": manifest.taken, "spaces": manifest.spaces, "files": manifest.files.len(), "bytes": manifest.bytes(), "copied": self.copied, "lacking": manifest.lacking, "unconfirmed": self.unconfirmed, "left": manifest.left, "damaged": self.copier.spared});
        if manifest.lacking > 0 {
            show::note(format!(
                "warning: the backup lacks {} parts of artefacts that the node has lost",
                manifest.lacking
            ));
        }
        self.place.say(report, text)
    }
}

/// A line about what a backup contains.
pub(super) fn content(dir: &Path, manifest: &Manifest) -> String {
    let spaces: Vec<String> =
        manifest.spaces.iter().map(|at| format!("{} up to index {}", at.space, at.index)).collect();
    let spaces = if spaces.is_empty() { "no space".to_owned() } else { show::some(&spaces, NAMED, ", ") };
    format!(
        "{} contains {spaces}: {} files, {}",
        dir.display(),
        manifest.files.len(),
        time::bytes(manifest.bytes())
    )
}

/// A line about each space that the last backup could not copy.
pub(super) fn of_left(manifest: &Manifest) -> impl Iterator<Item = String> {
    manifest.left.iter().map(|Left { space, why }| {
        let taken = manifest.spaces.iter().find(|at| at.space == *space).and_then(|at| at.taken);
        let has = taken.map_or("no copy".to_owned(), |at| format!("only a copy from {}", time::rfc3339(at)));
        let erased = if taken.is_some() { ", with what was redacted since" } else { "" };
        format!("the backup has {has} of space `{space}`{erased}: {}", show::harmless(why))
    })
}

/// Says how old the spaces are that a member of a cluster cannot compare with their leaders.
fn age(list: &List) -> String {
    let unconfirmed = list.spaces.iter().filter(|at| list.unconfirmed.contains(&at.space));
    let Some(newest) = unconfirmed.max_by_key(|at| at.time) else {
        return "this member is in contact with the leaders again".to_owned();
    };
    let others = list.unconfirmed.len() - 1;
    format!(
        "warning: this member has no contact to the leader of `{}`{}, so the backup may lack acknowledged writes: its newest entry is from {}, {} ago; back up a member that is ready",
        newest.space,
        if others > 0 { format!(" and of {others} more spaces") } else { String::new() },
        time::rfc3339(newest.time),
        synod_core::span::about(list.taken.saturating_sub(newest.time))
    )
}
