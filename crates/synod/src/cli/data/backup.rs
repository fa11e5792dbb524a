//! `synod backup DIR`: copies a node's data directory while the node runs.
//!
//! A running node sends the files over HTTP, also to another machine. Without a node, the directory is locked and read directly.
//! A copy is finished only if no payload was redacted since the files were listed; otherwise the changed files are copied again.
//! With `--follow` it copies several times a second until it is stopped, and continues through restarts of the node.

mod council;
pub(super) mod store;

use crate::cli::common::args::{Typed, flag, word};
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::place::{Place, is_in};
use crate::cli::common::process;
use crate::cli::show::time;
use clap::{ArgMatches, Command};
use serde_json::json;
use std::path::{Path, PathBuf};
use std::sync::mpsc;
use std::time::{Duration, Instant};
use store::{Store, of_bucket};
use synod_client::{Error, Fault, Synod};
use synod_node::node::StartError;
use synod_node::node::copy::{Bucket, Folder, List, Listed, Source, Stopped};
use tokio::runtime::Runtime;

/// The pause between two rounds of `--follow`; with the copying, the delay stays below a second.
const LOOK: Duration = Duration::from_millis(250);
/// The pause between two checks while a redaction is in progress on the node's disk.
const SOON: Duration = Duration::from_millis(20);
/// How long the node delays new redactions while a backup ends, unless it is asked again.
const HOLD_MS: u64 = 3_000;
/// How long redactions may delay the end of a backup.
const PATIENCE: Duration = Duration::from_secs(120);
/// How many file lists in a row may become outdated before they are copied.
const TRIES: usize = 8;
/// The size of one request, in bytes.
const PIECE: u64 = 4 << 20;

/// Defines the command.
pub fn command() -> Command {
    Command::new("backup")
        .about("Back up all data of a node while it runs")
        .long_about("Back up all data of a node while it runs.\n\nThe backup contains every write that was acknowledged before it started. Unchanged files are not copied again. It contains the owner's token and every payload, so protect it like the data directory. `synod restore` creates a data directory from it.\n\nOn the member of a council, it copies the verified log, without the key.")
        .arg(word("dir", "DIR", "Folder for the backup, created if it does not exist; or s3://BUCKET/PREFIX"))
        .arg(flag("follow", "Keep the backup at most 1s behind the node (in a bucket a few seconds), until Ctrl-C"))
        .arg(flag("replace", "Replace the backup even if it has newer data, or belongs to another node"))
}

/// Copies once, or until it is stopped.
pub fn run(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    let dir = PathBuf::from(matches.text("dir"));
    let (follows, replaces) = (matches.is("follow"), matches.is("replace"));
    let data = place.options.url.is_none().then(|| place.options.data_dir());
    if let Some(data) = data.as_ref().filter(|data| is_in(data)) {
        return council::run(place, data, &dir, follows);
    }
    let store = match super::s3::named(matches.text("dir"))? {
        Some(objects) => Store::Bucket(Bucket::open(objects).map_err(|error| of_bucket(&error))?),
        None => {
            data.iter().try_for_each(|data| apart(data, &dir))?;
            Store::Folder(
                Folder::open(&dir).map_err(|error| Failure::refused(super::in_folder(&dir, &error)))?,
            )
        }
    };
    let mut backup = Backup { place, dir, store, replaces, copied: 0, unconfirmed: Vec::new() };
    // With --follow the directory is never locked, so that the node can start again.
    let still =
        data.filter(|data| !follows && data.join("spaces").is_dir()).map(|data| (Stopped::open(&data), data));
    match still {
        Some((Ok(still), data)) => {
            crate::cli::operate::cluster::placement::check_whole(
                &data,
                "start this node, or back up a member that runs",
            )?;
            backup.whole(&mut Local(still), &data.display().to_string())?;
            backup.tell()
        }
        Some((Err(error), data)) if !matches!(error, StartError::Locked { .. }) => Err(Failure::wrong(
            format!("cannot copy {}: {error}; check it with: synod doctor", data.display()),
        )),
        _ if follows => backup.follow(),
        _ => {
            let mut node = Remote::new(place, true)?;
            let from = node.synod.target().base.clone();
            backup.whole(&mut node, &from)?;
            backup.tell().map(|done| if backup.unconfirmed.is_empty() { done } else { Exit::Fault })
        }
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

/// A data directory without a running node.
struct Local(Stopped);

impl Source for Local {
    type Error = Failure;

    fn list(&mut self, last: bool) -> Result<List, Failure> {
        Ok(self.0.list(last)?)
    }

    fn read(&mut self, file: &Listed, from: u64) -> Result<Option<Vec<u8>>, Failure> {
        Ok(self.0.read(file, from)?)
    }
}

/// A node, read over HTTP.
struct Remote {
    synod: Synod,
    runtime: Runtime,
}

impl Remote {
    /// Connects; `waits` says whether to wait for a node that does not answer.
    fn new(place: &Place, waits: bool) -> Result<Remote, Failure> {
        let mut options = place.options.clone();
        if !waits {
            options.patience = Duration::ZERO;
        }
        Ok(Remote { synod: Synod::connect(options)?, runtime: crate::cli::common::runtime::runtime()? })
    }
}

impl Source for Remote {
    type Error = Failure;

    fn list(&mut self, last: bool) -> Result<List, Failure> {
        let path = if last { format!("/copy?hold={HOLD_MS}") } else { "/copy".to_owned() };
        let text = self.runtime.block_on(self.synod.get(&path))?;
        let wrong = |error| Fault::Answer(format!("cannot read the list of files ({error})"));
        Ok(List::read(&text).map_err(wrong)?)
    }

    fn end(&mut self) -> Result<(), Failure> {
        // An error does not matter: delayed redactions continue by themselves.
        let _ = self.runtime.block_on(self.synod.get("/copy?hold=0"));
        Ok(())
    }

    fn read(&mut self, file: &Listed, from: u64) -> Result<Option<Vec<u8>>, Failure> {
        let (at, max) = (from.to_string(), PIECE.min(file.data - from).to_string());
        let query = [("path", &*file.path), ("file", &*file.file), ("from", &*at), ("max", &*max)];
        match self.runtime.block_on(self.synod.bytes("/copy", &query)) {
            Ok(bytes) => Ok(Some(bytes)),
            Err(Error::Refused(refusal)) if refusal.code == "gone" => Ok(None),
            Err(error) => Err(error.into()),
        }
    }
}

/// The state of one run.
struct Backup<'p> {
    place: &'p Place,
    dir: PathBuf,
    store: Store,
    replaces: bool,
    /// Bytes copied so far.
    copied: u64,
    /// Spaces of the last list that may lack acknowledged writes.
    unconfirmed: Vec<String>,
}

impl Backup<'_> {
    /// Copies until no payload was redacted since the files were listed.
    fn whole(&mut self, source: &mut dyn Source<Error = Failure>, from: &str) -> Result<(), Failure> {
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
        if let Some(objection) =
            self.store.manifest().and_then(|it| it.objection(list)).filter(|_| !self.replaces)
        {
            return Err(Failure::refused(format!(
                "{objection}; nothing was copied; choose another folder, or discard the backup in {} with --replace",
                self.dir.display()
            )));
        }
        let copied = self.store.fetch(source, list, from)?;
        self.copied += copied.unwrap_or(0);
        self.replaces &= copied.is_none();
        if copied.is_some() && list.unconfirmed != self.unconfirmed {
            eprintln!("{}", age(list));
            self.unconfirmed.clone_from(&list.unconfirmed);
        }
        Ok(copied.is_some())
    }

    /// Copies repeatedly until it is stopped.
    fn follow(&mut self) -> Result<Exit, Failure> {
        let stopped = stop_signal()?;
        let (mut whole, mut away) = (false, false);
        let mut node = None;
        loop {
            let round = self.round(&mut node);
            match round {
                Ok(false) => {}
                Ok(true) => {
                    if std::mem::take(&mut away) {
                        eprintln!("the backup continues");
                    }
                    if !std::mem::replace(&mut whole, true) {
                        self.tell()?;
                    }
                }
                // It may be restarting.
                Err(failure) if failure.exit == Exit::Fault => {
                    if !std::mem::replace(&mut away, true) {
                        eprintln!("{}; retrying", failure.text);
                    }
                    node = None;
                }
                Err(failure) => return Err(failure),
            }
            match stopped.recv_timeout(if matches!(self.store, Store::Folder(_)) { LOOK } else { 4 * LOOK }) {
                Err(mpsc::RecvTimeoutError::Timeout) => {}
                _ => break,
            }
        }
        if whole {
            return self.tell();
        }
        Err(Failure::fault("stopped before the backup was complete; start the node, then back up again"))
    }

    /// Copies what is new; returns true if the backup is complete.
    fn round(&mut self, node: &mut Option<Remote>) -> Result<bool, Failure> {
        let node = match node {
            Some(node) => node,
            None => node.insert(Remote::new(self.place, false)?),
        };
        let from = node.synod.target().base.clone();
        for _ in 0..TRIES {
            let list = node.list(false)?;
            if self.once(node, &list, &from)? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Prints what the backup contains.
    fn tell(&self) -> Result<Exit, Failure> {
        let Some(manifest) = self.store.manifest() else { return Ok(Exit::Done) };
        let spaces: Vec<String> =
            manifest.spaces.iter().map(|at| format!("{} up to index {}", at.space, at.index)).collect();
        let text = format!(
            "{} contains {}: {} files, {}, of which {} copied now",
            self.dir.display(),
            spaces.join(", "),
            manifest.files.len(),
            time::bytes(manifest.bytes()),
            time::bytes(self.copied)
        );
        let report = json!({"backup": self.dir, "from": manifest.from, "taken": manifest.taken, "spaces": manifest.spaces, "files": manifest.files.len(), "bytes": manifest.bytes(), "copied": self.copied, "lacking": manifest.lacking, "unconfirmed": self.unconfirmed});
        if manifest.lacking > 0 {
            eprintln!(
                "warning: the backup lacks {} parts of artefacts that the node has lost",
                manifest.lacking
            );
        }
        self.place.say(report, text)
    }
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

/// A channel that receives the first stop signal; the second one ends the process.
fn stop_signal() -> Result<mpsc::Receiver<()>, Failure> {
    let (say, told) = mpsc::channel();
    let runtime = crate::cli::common::runtime::runtime()?;
    let stopped = {
        let _within = runtime.enter();
        process::stop_signal()?
    };
    std::thread::spawn(move || {
        runtime.block_on(async {
            stopped.await;
            let _ = say.send(());
            std::future::pending::<()>().await;
        });
    });
    Ok(told)
}
