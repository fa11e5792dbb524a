//! Brings a member up to date that missed more entries than the others keep in their journals, or has lost its files.
//!
//! It fetches only the [missed](super::missed) entries if the log of the leader still has them. Otherwise it copies the space:
//!
//! ```text
//!   running:      behind ─▶ copy from the leader ─▶ DATA/renewals/NAME/data ─▶ …/ready ─▶ the node restarts
//!   next start:   is the member still behind? ─▶ its journal moves into the copy ─▶ the copy replaces the space
//!   running:      the replaced files are overwritten and removed, because they may contain what was redacted since
//! ```
//!
//! The journal stays, because it has the member's vote; without it the member could vote twice in a term.

use super::copying::Remote;
use super::missed;
use crate::cluster::groups::known;
use crate::cluster::{Cluster, SEED};
use crate::parts::FOLDER as PARTS;
use crate::store::logs::Logs;
use crate::support::files::{entries, found, sync_dir, wipe_all};
use crate::support::mutex::locked;
use std::fs;
use std::io;
use std::path::Path;
use std::sync::{Arc, Weak};
use std::time::Duration;
use synod_raft::Journal;

pub(crate) const FOLDER: &str = "renewals";
/// How often it looks whether a space is behind.
const LOOK: Duration = Duration::from_millis(500);

/// Watches the spaces of a running node until the cluster is dropped.
pub(crate) fn watch(cluster: &Weak<Cluster>, data: &Path) {
    // Wipe the files that the start of the node has replaced.
    let mut rest = wipe_all(&data.join(FOLDER));
    while let Some(cluster) = cluster.upgrade() {
        if rest.is_err() {
            rest = wipe_all(&data.join(FOLDER));
        }
        if rest.is_ok() && cluster.is_serving() && cluster.restart.borrow().is_none() {
            // One restart serves all of them. What fails is tried again, and what was copied is kept.
            let each = |space: &String| copy(&cluster, space, &data.join(FOLDER).join(space));
            let copies: Vec<_> = cluster.to_copy().iter().map(each).collect();
            if copies.iter().any(Result::is_ok) {
                let why = "this machine was too far behind and has copied a space, or what it lacked of it; starting again with that";
                cluster.restart.send_replace(Some(why));
            }
            *locked(&cluster.uncopied) =
                copies.into_iter().find_map(Result::err).map(|error| error.to_string());
        }
        drop(cluster);
        std::thread::sleep(LOOK);
    }
}

impl Cluster {
    fn to_copy(&self) -> Vec<String> {
        let behind = self.all().into_iter().filter(|(_, group)| group.is_behind()).map(|(space, _)| space);
        behind.chain(self.lacking()).collect()
    }

    /// Says what this member has to copy, for operators.
    pub(crate) fn copying(&self) -> Option<String> {
        let spaces = self.to_copy();
        let first = spaces.first()?;
        let which =
            if spaces.len() == 1 { format!("space `{first}`") } else { format!("{} spaces", spaces.len()) };
        let how = if self.lacks(first) { "lacks the files of" } else { "is too far behind in" };
        let failed = locked(&self.uncopied).as_ref().map(|why| format!("; the last attempt failed: {why}"));
        Some(format!(
            "cluster: this machine {how} {which} and copies from the leader{}",
            failed.unwrap_or_default()
        ))
    }
}

/// Copies a space from its leader to `dir/ready`.
fn copy(cluster: &Arc<Cluster>, space: &str, dir: &Path) -> io::Result<()> {
    // A leader that needs this member for its majority has stepped down, and still has the space.
    let member = match cluster.group(space) {
        Some(group) => group.status().elected.and_then(|id| cluster.others().remove(&id)),
        None => cluster.runtime.block_on(cluster.find_leader(space)),
    };
    let why = || {
        io::Error::other(format!(
            "`{space}` has no leader; if no member has it, run `synod space delete {space}`"
        ))
    };
    let member = member.ok_or_else(why)?;
    fs::create_dir_all(dir)?;
    let (runtime, peers) = (cluster.runtime.handle().clone(), cluster.peers.clone());
    let mut leader = Remote { runtime, peers, member, secret: None, only: Some(space.to_owned()) };
    let has_log = cluster.orderer.is_none() && !cluster.lacks(space);
    if has_log && missed::fetch(&mut leader, space, &cluster.data.join("spaces").join(space), dir)? {
        return Ok(());
    }
    leader.copy(dir, |_, _| {})?.unpack(dir)?;
    fs::rename(dir.join("data").join("spaces").join(space), dir.join("ready"))?;
    sync_dir(dir)
}

/// Replaces spaces by finished copies. Called before the spaces are opened; it may be interrupted anywhere.
///
/// `logs` opens the journals of Raft. Without Raft, a member has no vote, and can always continue from the copy.
pub(crate) fn adopt(data: &Path, logs: Option<&dyn Logs>) -> io::Result<()> {
    let facts = crate::cluster::Facts::read(data)?;
    for renewal in entries(&data.join(FOLDER))? {
        let (dir, space) = (renewal.path(), data.join("spaces").join(renewal.file_name()));
        let (ready, journal) = (dir.join("ready"), space.join("journal"));
        if let Some(logs) = logs.filter(|_| dir.join(SEED).exists())
            && is_behind(&journal, &dir.join(SEED), logs)?
        {
            missed::adopt(&dir, &space, logs)?;
        }
        // Once the journal has moved, the copy is used.
        let is_decided = ready.join("journal").exists();
        let generation = known::Begun::read(&ready)?.map(|begun| begun.generation);
        // There is no copy yet, or the space was deleted since.
        if generation.is_none_or(|own| own < facts.generation(&renewal.file_name().to_string_lossy())) {
            continue;
        }
        let is_lost = !space.join(known::FILE).exists();
        if !is_decided
            && !is_lost
            && !logs.map_or(Ok(true), |logs| is_behind(&journal, &ready.join(SEED), logs))?
        {
            // Not needed any more. Under another name, it is not looked at again while it is being removed.
            let unused = dir.join("unused");
            wipe_all(&unused)?;
            fs::rename(&ready, unused)?;
            sync_dir(&dir)?;
            continue;
        }
        if !is_decided && journal.exists() {
            fs::rename(&journal, ready.join("journal"))?;
            sync_dir(&ready)?;
        }
        // A copy has no parts of artefacts.
        found(fs::rename(space.join(PARTS), ready.join(PARTS)))?;
        if space.exists() {
            fs::rename(&space, dir.join("old"))?;
        }
        fs::rename(&ready, &space)?;
        sync_dir(&data.join("spaces"))?;
    }
    Ok(())
}

/// Whether a journal still lacks the last entry of the copy that begins with this seed.
fn is_behind(journal: &Path, seed: &Path, logs: &dyn Logs) -> io::Result<bool> {
    if !journal.exists() {
        return Ok(false);
    }
    let log = logs.open(journal).map_err(io::Error::other)?;
    let (journal, _) = Journal::open(log, Arc::new(|| {})).map_err(io::Error::other)?;
    Ok(!journal.has(&fs::read(seed)?))
}
