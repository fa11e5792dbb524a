//! The groups of a member: one for each space that it has, from their start to their deletion.

pub(crate) mod known;
pub(crate) mod leaders;
pub(crate) mod raft;

use super::net::link::{Origin, Route};
use super::{Cluster, SEED};
use crate::cluster::orderer::Start;
use crate::common::clock::SharedClock;
use crate::common::fault::StartError;
use crate::store::home::{DIRECTORY, discard};
use crate::store::logs::Logs;
use crate::support::mutex::locked;
use crate::support::random;
use known::Begun;
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;
use synod_log::Log;
use synod_raft::{Group, Journal, Options, Wake};
use tokio::task::JoinHandle;

/// How long the journal of a deleted space may take to close.
const CLOSING: Duration = Duration::from_secs(5);

/// The journal of a group and the task that writes it, if the group has one.
pub type Writing = Option<(Journal, JoinHandle<()>)>;

pub struct Running {
    pub group: Arc<dyn Group>,
    origin: Origin,
    writing: Writing,
}

/// How a space's group comes to be, if it does not exist yet.
pub struct Opening<'a> {
    pub name: &'a str,
    pub dir: &'a Path,
    pub logs: &'a dyn Logs,
    /// Whether this node begins the group.
    pub founder: bool,
    pub clock: Arc<SharedClock>,
    pub wake: Wake,
    pub on_fatal: Arc<dyn Fn(&str) + Send + Sync>,
}

impl Cluster {
    /// Before any space is opened: finishes deletions, and finds the spaces whose files are lost.
    pub(super) fn take_stock(&self) -> io::Result<()> {
        *locked(&self.held) = known::read(&self.data)?;
        for space in self.deleted() {
            discard(&self.data, &space)?;
            self.forget(&space)?;
        }
        self.is_placed.store(self.held(DIRECTORY).is_some(), Relaxed);
        let is_lost = |space: &String| {
            let dir = self.data.join("spaces").join(space);
            // A placed space may have moved away. If not, its leader offers it again.
            !dir.join(known::FILE).exists() && (!self.is_placed() || space == DIRECTORY || dir.exists())
        };
        let held: Vec<String> = locked(&self.held).keys().cloned().collect();
        *locked(&self.lacking) = held.into_iter().filter(is_lost).collect();
        Ok(())
    }

    /// Starts the group of a space whose log is open. Returns it with its base.
    pub fn start(&self, opening: Opening<'_>, log: &dyn Log) -> Result<(Arc<dyn Group>, u64), StartError> {
        let Opening { name, dir, founder, .. } = opening;
        let begun = self.begun(name, dir, log.tail().0, founder).map_err(StartError::io("write", dir))?;
        let seed = random::bytes().map_err(StartError::io("read", "/dev/urandom"))?;
        let options = Options {
            space: name.to_owned(),
            id: self.identity.id,
            seed: u64::from_le_bytes(seed) >> 1,
            taken: log.tail().0.saturating_sub(begun.base),
            contacts: self.contacts.clone(),
            network: Arc::new(Route {
                links: self.links.clone(),
                space: name.to_owned(),
                origin: begun.origin(),
            }),
            clock: opening.clock.clone(),
            wake: opening.wake.clone(),
        };
        let given = std::fs::read(dir.join(SEED)).ok();
        let (group, writing) = match &self.orderer {
            None => self.start_raft(opening, options, given, begun.founder)?,
            Some(orderer) => {
                let (journal, on_fatal) = (dir.join("journal"), opening.on_fatal);
                let start = Start { space: name, journal, base: begun.base, given, options, on_fatal };
                let refused =
                    |error: io::Error| StartError::Fold { space: name.to_owned(), what: error.to_string() };
                (orderer.start(start).map_err(refused)?, None)
            }
        };
        // The journal exists now. If it is ever lost, it must not begin again.
        let _ = std::fs::remove_file(dir.join(SEED));
        let running = Running { group: group.clone(), origin: begun.origin(), writing };
        locked(&self.groups).insert(name.to_owned(), running);
        self.enrol_listed();
        Ok((group, begun.base))
    }

    /// Reads `SPACE/cluster`, or writes it when the group begins.
    fn begun(&self, name: &str, dir: &Path, tail: u64, founder: bool) -> io::Result<Begun> {
        let begun = match Begun::read(dir)? {
            Some(begun) => begun,
            None => {
                let begun = Begun { base: tail, founder, generation: self.facts().generation(name) };
                begun.write(dir).map(|()| begun)?
            }
        };
        // A node has to start on a full disk, too; the next start tries again.
        let _ = known::note(&self.data, name, begun.generation);
        locked(&self.held).insert(name.to_owned(), begun.generation);
        self.is_placed.fetch_or(name == DIRECTORY, Relaxed);
        Ok(begun)
    }

    /// An orderer has one list of members for all spaces. Raft's groups enrol their members themselves.
    pub(super) fn enrol_listed(&self) {
        let first =
            self.orderer.as_ref().and_then(|_| Some(locked(&self.groups).values().next()?.group.clone()));
        if let Some(group) = first {
            self.contacts
                .enrol("", group.status().members.into_iter().map(|one| (one.id, one.member)).collect());
        }
    }

    /// The group of a space.
    pub fn group(&self, space: &str) -> Option<Arc<dyn Group>> {
        locked(&self.groups).get(space).map(|running| running.group.clone())
    }

    /// The group for a message of another member; `None` if the space is new. An error if this node has other files for that name.
    pub fn group_for(&self, space: &str, origin: Origin) -> io::Result<Option<Arc<dyn Group>>> {
        let found = locked(&self.groups).get(space).map(|running| (running.group.clone(), running.origin));
        let generation =
            found.as_ref().map_or_else(|| self.facts().generation(space), |(_, own)| own.generation);
        match found {
            _ if origin.generation != generation => Err(io::Error::other("the space was deleted")),
            Some((_, own)) if own != origin => Err(io::Error::other("the space has another history")),
            Some((group, _)) => Ok(Some(group)),
            None if self.is_placed() && (self.layout().copies > 0 || self.held(space).is_some()) => {
                Err(io::Error::other("this member does not hold the space"))
            }
            // It has entries from before the cluster, which no journal contains.
            None if origin.base > 0 && self.held(space).is_none() => {
                locked(&self.held).insert(space.to_owned(), generation);
                locked(&self.lacking).insert(space.to_owned());
                Err(io::Error::other("this member has to copy the space"))
            }
            None => Ok(None),
        }
    }

    pub(crate) fn all(&self) -> Vec<(String, Arc<dyn Group>)> {
        locked(&self.groups).iter().map(|(name, running)| (name.clone(), running.group.clone())).collect()
    }

    /// How many entries a log has of this space's group, if it ends before this position.
    pub fn place(&self, space: &str, position: u64) -> Option<u64> {
        position.checked_sub(locked(&self.groups).get(space)?.origin.base)
    }

    /// The generation of a space, if this node has it or has lost it.
    pub(crate) fn held(&self, space: &str) -> Option<u64> {
        locked(&self.held).get(space).copied()
    }

    /// Whether this node has to copy a space before it can open it.
    pub fn lacks(&self, space: &str) -> bool {
        locked(&self.lacking).contains(space)
    }

    /// All such spaces.
    pub fn lacking(&self) -> Vec<String> {
        locked(&self.lacking).iter().cloned().collect()
    }

    /// The spaces that this node still has although they were deleted. It keeps its last one, which tells it who the members are.
    pub(crate) fn deleted(&self) -> Vec<String> {
        let (facts, held) = (self.facts(), locked(&self.held).clone());
        let (mut deleted, kept): (Vec<_>, Vec<_>) =
            held.into_iter().partition(|(space, own)| *own < facts.generation(space));
        let has_members = |(space, _): &(String, u64)| match self.group(space) {
            Some(group) => !group.status().members.is_empty(),
            None => {
                locked(&self.unbegun).is_some()
                    && self.data.join("spaces").join(space).join(known::FILE).exists()
            }
        };
        if !deleted.is_empty() && !kept.iter().any(has_members) {
            deleted.pop();
        }
        deleted.into_iter().map(|(space, _)| space).collect()
    }

    /// The spaces of which this node has only heard a request for a vote.
    pub(crate) fn unborn(&self) -> Vec<String> {
        let is_unborn = |group: &dyn Group| {
            group.journal().is_some() && group.taken() == 0 && group.status().members.is_empty()
        };
        self.all().into_iter().filter(|(_, group)| is_unborn(&**group)).map(|(space, _)| space).collect()
    }

    /// Stops the group of a deleted space. Blocks.
    pub fn end_group(&self, space: &str) -> io::Result<Writing> {
        let Some(Running { group, writing, .. }) = locked(&self.groups).remove(space) else {
            return Ok(None);
        };
        self.wait(async move { group.stop().await }).map(|()| writing)
    }

    /// Closes the journal of a stopped group. Blocks.
    pub fn close_journal(&self, writing: Writing) -> io::Result<()> {
        if let Some((journal, writing)) = writing {
            journal.close();
            let _ = self.wait(async move { tokio::time::timeout(CLOSING, writing).await })?;
        }
        Ok(())
    }

    /// Forgets a space whose folder was removed on purpose.
    pub fn forget(&self, space: &str) -> io::Result<()> {
        known::forget(&self.data, space)?;
        locked(&self.held).remove(space);
        self.is_placed.fetch_and(space != DIRECTORY, Relaxed);
        locked(&self.lacking).remove(space);
        Ok(())
    }
}
