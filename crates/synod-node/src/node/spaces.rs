//! Opens and removes the spaces of a node.
//!
//! Both block for the disk and for other threads, so they hold no lock that a request needs: only the name is taken while they run.

use super::Node;
use super::start::Opening;
use crate::cluster;
use crate::common::clock::SharedClock;
use crate::common::fault::{Fault, StartError};
use crate::handle::Handle;
use crate::node::config::Config;
use crate::space::proxy;
use crate::space::proxy::Remote;
use crate::space::queues::channel::{LoopChannel, Message};
use crate::space::queues::intake;
use crate::space::sequencer::quorum::Quorum;
use crate::space::sequencer::{Alone, Sequencer};
use crate::space::shared::Shared;
use crate::space::upkeep::checkpointer::Order;
use crate::store::copy::notes;
use crate::store::home;
use crate::store::home::{DIRECTORY, discard};
use crate::support::mutex::locked;
use std::collections::BTreeSet;
use std::io;
use std::path::Path;
use std::sync::atomic::Ordering::{Relaxed, SeqCst};
use std::sync::{Arc, Condvar, Mutex, PoisonError};

/// The names of the spaces that are being opened or removed.
#[derive(Default)]
pub(crate) struct Turns {
    taken: Mutex<BTreeSet<String>>,
    freed: Condvar,
}

struct Turn<'t>(&'t Turns, &'t str);

impl Turns {
    fn take<'t>(&'t self, name: &'t str) -> Turn<'t> {
        let taken = self.freed.wait_while(locked(&self.taken), |taken| taken.contains(name));
        taken.unwrap_or_else(PoisonError::into_inner).insert(name.to_owned());
        Turn(self, name)
    }
}

impl Drop for Turn<'_> {
    fn drop(&mut self) {
        locked(&self.0.taken).remove(self.1);
        self.0.freed.notify_all();
    }
}

impl Node {
    /// Spaces that could not be opened, and why.
    pub fn not_served(&self) -> Vec<(String, Arc<StartError>)> {
        locked(&self.not_served).iter().map(|(name, error)| (name.clone(), error.clone())).collect()
    }

    /// The reason as callers of the API see it: the space, why, and what to do.
    pub(crate) fn not_served_message(name: &str, error: &StartError) -> String {
        format!("space `{name}` is not served: {}; run `synod doctor` on the node's machine", error.brief())
    }

    /// An existing space.
    pub fn handle(&self, space: &str) -> Result<Handle, Fault> {
        let find = || locked(&self.spaces).get(space).cloned();
        let found = match find() {
            None if self.is_unopened(space) => {
                return Err(Fault::Unavailable(format!("the node is still opening space `{space}`; retry")));
            }
            // It may have been opened just now.
            found => found.or_else(find),
        };
        found.ok_or_else(|| match locked(&self.not_served).get(space) {
            Some(error) => Fault::Unavailable(Self::not_served_message(space, error)),
            None if self.cluster.as_ref().is_some_and(|cluster| cluster.lists(space)) => Fault::Unavailable(
                format!("space `{space}` has moved to other members; retry with the same request key"),
            ),
            None => self.lacks(space).map_or_else(|| Fault::NoSpace(space.to_owned()), Fault::Unavailable),
        })
    }

    /// Whether the start has left this space for later. [`Node::create`] opens it.
    pub fn is_unopened(&self, space: &str) -> bool {
        self.unopened.borrow().contains(space)
    }

    /// Resolves when no such space is left. Until then, lists of spaces and searches for a token are incomplete.
    pub async fn all_open(&self) {
        let _ = self.unopened.subscribe().wait_for(BTreeSet::is_empty).await;
    }

    /// Opens these spaces one by one, while `goes_on`. Blocks.
    pub fn open_rest(&self, goes_on: impl Fn() -> bool) {
        let next = || self.unopened.borrow().first().cloned().filter(|_| goes_on());
        std::iter::from_fn(next).for_each(|name| drop(self.open_space(&name, true)));
    }

    pub(super) fn begin_uptime(&self) {
        self.uptime.begin(self.handles().iter().map(|it| it.shared.numbers.time.get()).max().unwrap_or(0));
    }

    /// Says that this member of a cluster has lost the files of a space, if it has.
    fn lacks(&self, space: &str) -> Option<String> {
        let lacks = self.cluster.as_ref().is_some_and(|cluster| cluster.lacks(space));
        lacks.then(|| format!("this machine lacks the files of space `{space}`; wait until it has copied them, or use another member"))
    }

    /// Returns the space and creates it if necessary. Blocks while its log is opened.
    pub fn create(&self, name: &str) -> Result<Handle, StartError> {
        home::check_name(name)?;
        self.handle(name).or_else(|_| match self.is_placed() {
            true => Err(StartError::NotServed(
                "the directory of the cluster does not list it yet; retry".to_owned(),
            )),
            false => self.open_space(name, self.can_found()),
        })
    }

    pub(super) fn can_found(&self) -> bool {
        !self.cluster.as_ref().is_some_and(|cluster| cluster.is_keeper())
    }

    /// Like [`Node::create`]. In a cluster, only the `founder` of a new space begins its group; the others wait for messages.
    pub fn open_space(&self, name: &str, founder: bool) -> Result<Handle, StartError> {
        if name != DIRECTORY || !self.is_member() {
            home::check_name(name)?;
        }
        let _turn = self.turns.take(name);
        if let Ok(handle) = self.handle(name) {
            return Ok(handle);
        }
        let failed = locked(&self.not_served).get(name).map(|error| error.to_string());
        if let Some(why) = failed.or_else(|| self.lacks(name)) {
            return Err(StartError::NotServed(why));
        }
        let opened = match &self.config.remote {
            Some(remote) => self.open_proxy(name, remote.clone()),
            None if self.home.space(name).exists() => self.open_log(name, founder),
            None => self.make_space(name, founder),
        };
        let opened = match opened {
            Ok(handle) => {
                locked(&self.spaces).insert(name.to_owned(), handle.clone());
                self.memory.spaces.add(1);
                Ok(handle)
            }
            Err(error) if self.is_unopened(name) => {
                let why = error.to_string();
                locked(&self.not_served).insert(name.to_owned(), Arc::new(error));
                Err(StartError::NotServed(why))
            }
            Err(error) => return Err(error),
        };
        self.spaces_changed.send_modify(|count| *count += 1);
        if self.unopened.send_if_modified(|left| left.remove(name) && left.is_empty()) {
            self.begin_uptime();
        }
        opened
    }

    /// Makes a space whole, or leaves nothing of it.
    fn make_space(&self, name: &str, founder: bool) -> Result<Handle, StartError> {
        if name != DIRECTORY {
            self.check_budget()?;
        }
        let mark = notes::mark_of(name);
        notes::set_deleted(self.data(), &mark, false).map_err(StartError::io("write in", self.data()))?;
        // The journal of a member may have a vote already.
        self.open_log(name, founder).inspect_err(|_| {
            if !self.is_member() {
                let _ = std::fs::remove_dir_all(self.home.space(name));
            }
        })
    }

    fn open_log(&self, name: &str, founder: bool) -> Result<Handle, StartError> {
        let number = self.numbers.fetch_add(1, Relaxed);
        let channel =
            LoopChannel { to: self.loops[number as usize % self.loops.len()].clone(), space: number };
        let dir = self.home.space(name);
        home::protect(&dir).map_err(StartError::io("protect", &dir))?;
        let opening = Opening {
            config: &self.config,
            name,
            dir: &dir,
            // No token opens the directory.
            token_hash: if name == DIRECTORY { [0; 32] } else { self.home.token_hash() },
            seal: self.seal.clone(),
            channel: channel.clone(),
            checkpointer: self.checkpointer.clone(),
            payload_readers: self.payload_readers.clone(),
            verifier: self.verifier.clone(),
            memory: self.memory.clone(),
            // The members of a council agree on the time.
            uptime: Some(self.uptime.clone()).filter(|_| self.config.sequencer.is_none()),
            cluster: self.cluster.clone().filter(|_| !self.config.parts_in_log),
        };
        let (space, restart) = opening.open(|log| self.sequencer(name, &dir, founder, &channel, log))?;
        let handle = Handle {
            shared: space.shared.clone(),
            channel: channel.clone(),
            reads_stale: false,
            access: None,
        };
        let opened = Message::Open(Box::new(space));
        match &mut *locked(&self.waiting) {
            Some(waiting) => waiting.push((channel.clone(), opened)),
            None => drop(channel.send(opened)),
        }
        locked(&self.restarts).push(restart);
        Ok(handle)
    }

    fn open_proxy(&self, name: &str, remote: Arc<dyn Remote>) -> Result<Handle, StartError> {
        let Config { space, logs, source, queue_requests, queue_bytes, batch_bytes, .. } =
            self.config.clone();
        if name != space {
            return Err(StartError::NotServed(format!(
                "this proxy serves only `{space}`; use `--space {space}`"
            )));
        }
        let limits = intake::Limits { requests: queue_requests, bytes: queue_bytes };
        let (dir, readers) = (self.home.space(name), self.payload_readers.clone());
        let mut shared = Shared::new(name, &dir, logs, source, limits, batch_bytes, readers);
        (shared.queues.verifier, shared.files.seal) = (self.verifier.clone(), self.seal.clone());
        let (shared, channel) = proxy::start(shared, remote, self.home.token_hash(), &self.runtimes[0]);
        Ok(Handle { shared, channel, reads_stale: false, access: None })
    }

    /// What decides the order of a space's entries.
    fn sequencer(
        &self,
        name: &str,
        dir: &Path,
        founder: bool,
        channel: &LoopChannel,
        log: &dyn synod_log::Log,
    ) -> Result<Box<dyn Sequencer>, StartError> {
        if let Some(open) = &self.config.sequencer {
            return open(dir, log);
        }
        let Some(cluster) = &self.cluster else { return Ok(Box::new(Alone)) };
        let (channel, on_fatal) = (channel.clone(), self.config.on_fatal.clone());
        let wake = Arc::new(move || _ = channel.send(Message::Wake(channel.space)));
        let clock = Arc::new(SharedClock::new(self.config.source.clone()));
        let logs = &*self.config.logs;
        let opening = cluster::Opening { name, dir, logs, founder, clock: clock.clone(), wake, on_fatal };
        let (group, base) = cluster.start(opening, log)?;
        Ok(Box::new(Quorum::new(group, base, clock)))
    }

    /// Fails unless this space may be deleted.
    pub fn check_deletion(&self, name: &str) -> Result<(), &'static str> {
        if self.config.sequencer.is_some() || self.config.remote.is_some() {
            return Err("a council keeps it; stop the members, and remove their directories");
        }
        let Some(cluster) = self.cluster.as_ref().filter(|it| !it.is_placed()) else { return Ok(()) };
        // The spaces are also the list of the members.
        let has_all = |other: &String| {
            cluster.group(other).is_some_and(|it| it.status().members.len() == cluster.directory().len())
        };
        match self.spaces().iter().filter(|other| *other != name).any(has_all) {
            true => Ok(()),
            false => Err(
                "a cluster needs at least one space that all members have; create another one, and wait until `synod cluster status` lists them there",
            ),
        }
    }

    /// Closes a space on this node and overwrites its files. Blocks. Its waiting requests and streams end.
    pub fn remove_space(&self, name: &str) -> io::Result<()> {
        let id = self.handle(name).ok().and_then(|handle| handle.shared.id.get().map(|id| id.to_string()));
        let note = || notes::set_deleted(self.data(), id.as_ref().unwrap_or(&notes::mark_of(name)), true);
        // Backups follow this note. A full disk may have room for it only afterwards.
        let is_noted = self.is_member() || note().is_ok();
        self.close_space(name, || {
            discard(self.data(), name)?;
            if !is_noted {
                note()?;
            }
            self.cluster.iter().try_for_each(|cluster| cluster.forget(name))
        })
    }

    /// Opens a space that has arrived, or was closed. As at the start, one that fails is not served.
    pub(crate) fn reopen_space(&self, name: &str) -> io::Result<()> {
        self.open_space(name, false).map(drop).map_err(|error| {
            let why = io::Error::other(Self::not_served_message(name, &error));
            locked(&self.not_served).entry(name.to_owned()).or_insert(Arc::new(error));
            why
        })
    }

    /// Closes a space, and `then` works on its files. Blocks.
    pub(crate) fn close_space(&self, name: &str, then: impl FnOnce() -> io::Result<()>) -> io::Result<()> {
        let _turn = self.turns.take(name);
        let handle = locked(&self.spaces).remove(name);
        if let Some(Handle { shared, .. }) = &handle {
            shared.files.is_closed.store(true, SeqCst);
            shared.queues.stopping.store(true, Relaxed);
            // Waiting readers have to go on elsewhere.
            shared.news.index.send_modify(|_| {});
            shared.news.wake_all(u64::MAX);
        }
        let journal = self.cluster.as_ref().map(|cluster| cluster.end_group(name)).transpose()?;
        if let Some(Handle { channel, shared, .. }) = handle {
            channel.send(Message::Close(channel.space));
            // Both waits end when their thread has let go of the files. Work on other spaces does not delay them.
            drop(channel.with_log(|_| Ok(())));
            *locked(&shared.files.is_deleted) = true;
            drop(self.checkpointer.send(Order::Forget(name.to_owned())));
            shared.weight.set(&shared.memory, 0);
            self.memory.spaces.sub(1);
        }
        if let Some((cluster, journal)) = self.cluster.as_ref().zip(journal) {
            cluster.close_journal(journal)?;
        }
        then()?;
        locked(&self.not_served).remove(name);
        locked(&self.restarts).retain(|restart| restart.space != name);
        self.spaces_changed.send_modify(|count| *count += 1);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::node::config::Config;
    use std::sync::mpsc;

    #[test]
    fn a_deletion_does_not_wait_for_the_checkpoint_of_another_space() {
        let dir = tempfile::tempdir().unwrap();
        let node = Node::open(Config::new(dir.path())).unwrap();
        let (busy, idle) = (node.create("busy").unwrap(), node.create("idle").unwrap());
        let ((go_on, blocked), (tell, told)) = (mpsc::channel::<()>(), mpsc::channel());
        let order = |of: Handle, work| node.checkpointer.send(Order::Rewrite(of.shared, work)).unwrap();
        order(busy, Box::new(move || blocked.recv().unwrap()));
        order(idle, Box::new(move || tell.send(()).unwrap()));
        node.remove_space("idle").unwrap();
        go_on.send(()).unwrap();
        assert!(told.recv().is_err(), "the files of a deleted space were used");
    }

    #[test]
    fn a_space_opens_again_while_a_request_still_holds_its_old_group() {
        let dir = tempfile::tempdir().unwrap();
        crate::operate::offline::init(dir.path(), &"127.0.0.1:1".into()).unwrap();
        let node = Node::open(Config::new(dir.path())).unwrap();
        node.create("busy").unwrap();
        let _held = node.cluster.as_ref().unwrap().group("busy").unwrap();
        node.close_space("busy", || Ok(())).unwrap();
        node.reopen_space("busy").unwrap();
    }
}
