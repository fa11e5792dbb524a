//! Starts the Raft group of a space from its journal.

use super::Writing;
use crate::cluster::Cluster;
use crate::cluster::groups::Opening;
use crate::common::fault::StartError;
use crate::store::damage::salvage;
use crate::store::home::DIRECTORY;
use crate::support::mutex::locked;
use crate::support::task::Work;
use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use synod_raft::{Engine, Group, Journal, Member, Options};

impl Cluster {
    /// The node has opened all its spaces. A space whose creation was interrupted must not begin with this node alone.
    pub fn opened(&self) -> io::Result<()> {
        let unbegun = locked(&self.unbegun).take();
        self.begin(unbegun.unwrap_or_default())
    }

    fn begin(&self, engines: Vec<Arc<Engine>>) -> io::Result<()> {
        let voters = self.voters();
        self.wait(async move {
            for engine in engines {
                engine.begin(voters.clone()).await?;
            }
            Ok(())
        })?
    }

    /// This member, and those in a journal that were not removed.
    fn survivors(&self, journal: &Journal) -> BTreeMap<u64, Member> {
        let (facts, members) =
            (self.facts(), journal.members().into_iter().map(|(id, member, _)| (id, member)));
        members
            .filter(|(id, _)| !facts.removed.contains(id))
            .chain([(self.identity.id, self.identity.member())])
            .collect()
    }

    /// `given` is the place of a copy of the space in Raft's order. A `founder` begins a group that does not exist yet.
    pub(crate) fn start_raft(
        &self,
        Opening { name, dir, logs, wake, on_fatal, .. }: Opening<'_>,
        options: Options,
        given: Option<Vec<u8>>,
        founder: bool,
    ) -> Result<(Arc<dyn Group>, Writing), StartError> {
        let failed = |error| StartError::io("start", dir.join("journal"))(error);
        let fault = |source| match source {
            synod_log::Fault::Locked { .. } => StartError::Log { space: name.to_owned(), source },
            _ => StartError::Fold { space: name.to_owned(), what: salvage::in_journal(&source) },
        };
        let (journal, writer) =
            Journal::open(logs.open(&dir.join("journal")).map_err(fault)?, wake).map_err(fault)?;
        let (space, on_fault) = (name.to_owned(), on_fatal.clone());
        let writing = self.runtime.spawn(Box::pin(async move {
            if let Err(fault) = writer.run().await {
                on_fault(&format!("space `{space}`: {fault}"));
            }
        }) as Work);
        let (writing, is_new) = ((journal.clone(), writing), journal.is_empty());
        // A copy of the space, whose place the journal does not know yet.
        let given = given.filter(|given| !journal.has(given));
        let why = match options.taken {
            0 => None,
            _ if is_new && given.is_none() => Some("its journal is missing, so this node could vote twice"),
            _ if !is_new && given.is_none() && !journal.knows(options.taken - 1) => {
                Some("its log was changed outside of the cluster")
            }
            _ => None,
        };
        if let Some(why) = why {
            let what = format!(
                "{why}; remove this machine from the cluster, then join again with an empty data directory"
            );
            return Err(StartError::Fold { space: name.to_owned(), what });
        }
        let begins = is_new && given.is_none() && founder && (!self.is_placed() || name == DIRECTORY);
        let founders = self.founders(name).filter(|_| is_new && given.is_none());
        let survivors = self.takes_over(name).then(|| self.survivors(&journal));
        let started = self.wait(async move {
            if let Some(given) = given {
                journal.begin(&given).await?;
            }
            if let Some(founders) = founders {
                journal.found(founders).await?;
            }
            if let Some(survivors) = survivors {
                journal.take_over(options.id, survivors).await?;
            }
            Engine::start(options, journal).await
        });
        let engine = Arc::new(started.and_then(|started| started).map_err(failed)?);
        if begins && locked(&self.unbegun).as_mut().map(|later| later.push(engine.clone())).is_none() {
            self.begin(vec![engine.clone()]).map_err(failed)?;
        }
        let (space, group, ended) = (name.to_owned(), Arc::downgrade(&engine), engine.ended());
        self.spawn(async move {
            ended.await;
            let Some(group) = group.upgrade() else { return };
            if let Some(why) = group.failure().await {
                on_fatal(&format!(
                    "space `{space}`: the protocol of the cluster has ended ({why}), probably because a member came back with an older disk; if this happens again, remove this machine and join again with an empty directory"
                ));
            }
        });
        Ok((engine, Some(writing)))
    }
}
