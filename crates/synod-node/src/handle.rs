//! Access to a space for protocols: submit, ask, listen.

pub(crate) mod access;

use crate::common::fault::{AskError, Fault};
use crate::common::request::At;
use crate::common::status::SpaceStatus;
use crate::handle::access::Access;
use crate::space::queues::channel::LoopChannel;
use crate::space::queues::pending::Outcome;
use crate::space::queues::replies::Rendered;
use crate::space::shared::Shared;
use crate::store::copy::lineage;
use crate::support::mutex::locked;
use std::collections::BTreeMap;
use std::sync::Arc;
use synod_core::fold::Fold;
use synod_core::history::Recorded;
use synod_core::ids::{Index, Millis};
use synod_core::lineage::Lineage;
use synod_core::machines::agent;
use synod_core::machines::mail::Pushes;
use synod_core::rights::{Principal, Role};
use tokio::sync::watch;

/// Access to one space. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Handle {
    pub(crate) shared: Arc<Shared>,
    pub(crate) channel: LoopChannel,
    /// Queries may be answered from older state.
    pub(crate) reads_stale: bool,
    /// The caller's token; `None` for the node itself.
    pub(crate) access: Option<Access>,
}

impl Handle {
    /// The space's name.
    pub fn space(&self) -> &str {
        &self.shared.name
    }

    /// The principal of a bearer token, by the BLAKE3 hash of its text. Answered from the newest durable state, without the loop.
    pub fn principal(&self, token_hash: &[u8; 32]) -> Option<Arc<str>> {
        self.shared.rights().holder(token_hash, self.shared.source.wall_ms()).cloned()
    }

    /// Whether a token is valid and may see the space itself: its role is not `caller`.
    pub fn is_insider(&self, token_hash: &[u8; 32]) -> bool {
        let rights = self.shared.rights();
        rights.of_token(token_hash, self.shared.source.wall_ms()).is_some_and(|who| !who.is_outsider())
    }

    /// Whether a principal has the role `caller`.
    pub fn is_outsider(&self, principal: &str) -> bool {
        self.shared.rights().by_name.get(principal).is_some_and(Principal::is_outsider)
    }

    /// An admin of the whole space, for queries of the node itself.
    pub fn admin(&self) -> Option<Box<str>> {
        let rights = self.shared.rights();
        let mut all = rights.by_name.iter();
        let lasts = |it: &Principal| it.role == Role::Admin && it.prefixes.is_empty() && it.until.is_none();
        all.find(|(_, rights)| lasts(rights)).map(|(name, _)| name.clone())
    }

    /// Whether this is the token of a principal; in a council, its key.
    pub fn is_token_of(&self, principal: &str, token: &[u8; 32]) -> bool {
        let now = Millis(self.shared.source.wall_ms());
        self.shared.rights().by_name.get(principal).is_some_and(|rights| rights.has_token(token, now))
    }

    /// Whether a token may read a name of a machine now.
    pub fn may_read(&self, token_hash: &[u8; 32], machine: &str, name: &str) -> bool {
        let rights = self.shared.rights();
        let principal = rights.of_token(token_hash, self.shared.source.wall_ms());
        let principal = principal.filter(|who| !who.is_outsider());
        principal.is_some_and(|who| who.prefixes.is_empty() || !name.is_empty() && who.reaches(machine, name))
    }

    /// The maximum size of a payload in bytes.
    pub fn body_max(&self) -> u64 {
        self.shared.rights().body_max
    }

    /// Whether the space sends webhooks.
    pub fn has_webhooks(&self) -> bool {
        self.shared.rights().pushes
    }

    /// The time that an entry would have now.
    pub fn now(&self) -> Millis {
        Millis(self.shared.source.wall_ms().wrapping_sub(self.shared.numbers.lag.get()))
    }

    /// Salts for the payloads of one request, by ordinal.
    ///
    /// With a request key they are the same for a retry, so that the retry is the same command; without one they are random.
    pub fn salts(&self, agent: &str, key: Option<&str>) -> impl FnMut(u32) -> [u8; 16] + use<> {
        crate::support::random::salts(self.shared.rights().secret, agent, key)
    }

    /// The bytes of a sealed secret.
    pub fn unsealed(&self, sealed: &str) -> Result<Vec<u8>, Fault> {
        self.shared.files.seal.open(&self.shared.name, sealed)
    }

    /// The principal that is accountable for an agent: its own, or the topmost non-admin principal that enrolled it. It is empty if the agent is unknown.
    pub async fn answerable(&self, agent: &str) -> Result<Arc<str>, Fault> {
        #[derive(serde::Deserialize)]
        struct Shown {
            principal: String,
        }
        let rights = self.shared.rights();
        let admin = |rights: &Principal| rights.role == Role::Admin && rights.prefixes.is_empty();
        let show = agent::Query::Show(agent::Show { agent });
        let mut top = match self.look::<Shown>(&self.admin().unwrap_or_default(), |it| show.put(it)).await {
            Ok(shown) => shown.principal,
            Err(AskError::Refused(_)) => String::new(),
            Err(AskError::Fault(fault)) => return Err(fault),
        };
        // All principals enrolled by a non-admin count as one; those enrolled by an admin are independent.
        let above = |name: &str| rights.by_name.get(name).and_then(|rights| rights.by.as_deref());
        for _ in 0..rights.by_name.len() {
            match above(&top).filter(|by| rights.by_name.get(*by).is_some_and(|by| !admin(by))) {
                Some(by) => top = by.to_owned(),
                None => break,
            }
        }
        Ok(top.into())
    }

    /// The state of webhook deliveries in this space, as it changes.
    pub fn pushes(&self) -> watch::Receiver<Pushes> {
        self.shared.news.pushes.subscribe()
    }

    /// The unique ID of the space.
    pub fn id(&self) -> &str {
        self.shared.id.get().map_or("", |id| id)
    }

    /// Waits until the loop has folded what it has received. Blocks.
    pub fn flush(&self) {
        self.channel.flush_log(&self.shared);
    }

    /// Tells spaces with the same name apart, of which one was deleted.
    pub fn number(&self) -> u32 {
        self.channel.space
    }

    /// Digests of all outcomes at the newest checkpoints, by index.
    pub fn marks(&self) -> BTreeMap<u64, String> {
        locked(&self.shared.news.marks).clone()
    }

    /// The same space, whose queries this replica answers from the state that it has.
    pub fn stale(self) -> Handle {
        Handle { reads_stale: true, ..self }
    }

    /// The state of the space at an earlier index or time. Blocks and reads from disk; never called by the loop.
    ///
    /// Refused as `gone` if that state is no longer kept, and as `not_found` if it lies in the future.
    pub fn fold_at(&self, at: At) -> Result<Fold, AskError> {
        self.channel.flush_log(&self.shared);
        crate::space::answers::past::fold_at(&self.shared, at)
    }

    /// Fills in the payloads of a reply that are only in the log. Blocks and reads from disk.
    pub fn complete(&self, rendered: &mut Rendered) -> Result<(), Fault> {
        if let Outcome::Replied { json } | Outcome::Repeated { json, .. } = &mut rendered.outcome {
            self.shared.files.history.complete(json, &std::mem::take(&mut rendered.holes))?;
        }
        Ok(())
    }

    /// The newest durable index, as it changes: for callers that repeat a query until it returns something.
    pub fn news(&self) -> watch::Receiver<u64> {
        self.shared.news.index.subscribe()
    }

    /// How many queries wait for events.
    pub fn readers(&self) -> usize {
        crate::support::mutex::locked(&self.shared.news.watched)
            .values()
            .map(watch::Sender::receiver_count)
            .sum()
    }

    /// The newest durable index at which the machine with this tag emitted an event since the node started.
    pub fn announced(&self, machine: u8) -> Index {
        Index(self.shared.news.announced.get(machine as usize).map_or(0, |count| count.get()))
    }

    /// An index at or after the last change of rights since the node started.
    pub fn rights_announced(&self) -> Index {
        // The machine `space` has the tag 0.
        self.announced(0)
    }

    /// Passes what the log recorded at an index (the caller, the command, its payloads) to `look`. `None` if it is no longer kept. Blocks and reads from disk; never called by the loop.
    pub fn recorded<T>(
        &self,
        index: Index,
        look: impl FnOnce(&Recorded<'_>) -> T,
    ) -> Result<Option<T>, Fault> {
        self.channel.flush_log(&self.shared);
        self.shared.files.history.look(index, look)
    }

    /// The status of the space. Does not involve the loop.
    pub fn status(&self) -> SpaceStatus {
        self.shared.status()
    }

    /// The newest durable index.
    pub fn index(&self) -> Index {
        Index(self.shared.numbers.index.get())
    }
}

impl Handle {
    /// Which cursors and indexes from before a restore are still valid. Reads a short file.
    pub fn lineage(&self) -> Lineage {
        lineage(&self.shared.files.dir)
    }
}
