//! The context of one call: how a tool reaches the node, and queries that several tools share.

use super::Group;
use crate::error::ToolError;
use crate::locked;
use crate::member::{Acquired, Guard, Member, Response, typed};
use serde_json::Value;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;
use synod_client::verbs::{Verb, ballot, space};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

/// How often a waiting agent looks for the first task in its own queue.
const LOOK: Duration = Duration::from_millis(500);

/// The context of one call.
#[derive(Clone, Debug)]
pub(crate) struct Cx {
    pub(crate) member: Arc<Member>,
    /// The name of the client program.
    pub(crate) client: Arc<str>,
    /// Cancelled when the client is gone or has cancelled the call.
    pub(crate) cancelled: CancellationToken,
    /// The optional groups that the client has.
    groups: Arc<[Group]>,
    /// Whether a connection waits for the response; `None` if that is always so.
    pub(crate) connected: Option<watch::Receiver<bool>>,
    /// What this call has acquired.
    acquired: Arc<Mutex<Acquired>>,
}

impl Cx {
    /// The context for a call of this member.
    pub(crate) fn new(
        member: Arc<Member>,
        client: Arc<str>,
        cancelled: CancellationToken,
        groups: &[Group],
    ) -> Cx {
        Cx { member, client, cancelled, groups: groups.into(), connected: None, acquired: Arc::default() }
    }

    /// Whether the client has the tools of this group.
    pub(crate) fn has(&self, group: Group) -> bool {
        group == Group::Core || self.groups.contains(&group)
    }

    /// What this call has acquired.
    pub(crate) fn acquired(&self) -> MutexGuard<'_, Acquired> {
        locked(&self.acquired)
    }

    /// Sends the query `machine.verb`.
    pub(crate) fn ask(&self, machine: &'static str, verb: &'static str, body: Value) -> Response<'_> {
        self.member.ask(machine, verb, body)
    }

    /// Sends a query and reads its response.
    pub(crate) async fn query<V: Verb>(&self, query: V) -> Result<V::Reply, ToolError> {
        typed(self.ask(V::MACHINE, V::VERB, query.json()).await?)
    }

    /// Sends a command as the member and reads its response.
    pub(crate) async fn send<V: Verb>(&self, command: V) -> Result<V::Reply, ToolError> {
        typed(self.call(V::MACHINE, V::VERB, command.json()).await?)
    }

    /// The member's own queue, if it has a task to claim.
    pub(super) async fn own_queue(&self) -> Result<Option<String>, ToolError> {
        let me = self.member.agent(&self.client).await?;
        let shown = match self.query(space::Pending { agent: me.handle().into(), queues: Vec::new() }).await {
            Err(error) if error.code == "not_found" => return Ok(None),
            shown => shown?,
        };
        Ok(shown.pending.into_iter().find_map(|item| item.queue))
    }

    /// Waits until the member's own queue has a task, and returns its name.
    ///
    /// This polls the queue: `queue.claim` with a wait would create an empty queue for every agent.
    pub(super) async fn until_own_task(&self) -> String {
        loop {
            tokio::time::sleep(LOOK).await;
            if let Ok(Some(queue)) = self.own_queue().await {
                return queue;
            }
        }
    }

    /// The account that the member pays from: its own if its credential is an admin's, else that of the credential.
    pub(super) async fn account(&self) -> Result<String, ToolError> {
        let me = self.query(space::Me {}).await?;
        if me.role != "admin" {
            return Ok(me.principal);
        }
        self.member.agent(&self.client).await?;
        Ok(self.member.name().unwrap_or_default())
    }

    /// The first ballot that needs the member's vote and was not mentioned yet, if it has the tools for that.
    pub(super) async fn ballot_to_mention(&self) -> Option<u64> {
        let me = self.member.name().filter(|_| self.has(Group::Decide))?;
        let key = |row: &ballot::ListBallot| format!("mention {} {}", row.ballot, row.deadline);
        let open = self.open_ballots(&me, true, 100).await.ok()?;
        let new = open.iter().find(|row| !self.member.was_reported(&key(row)))?;
        self.member.set_reported(key(new));
        Some(new.ballot)
    }

    /// The open ballots of a voter; with `unvoted`, only those that need its vote.
    pub(super) async fn open_ballots(
        &self,
        voter: &str,
        unvoted: bool,
        limit: u64,
    ) -> Result<Vec<ballot::ListBallot>, ToolError> {
        let (voter, state) = (Some(voter.into()), Some("open".into()));
        Ok(self
            .query(ballot::List { voter, state, unvoted, limit: Some(limit), ..Default::default() })
            .await?
            .ballots)
    }

    /// Sends the command `machine.verb` as the member.
    pub(crate) fn call(&self, machine: &'static str, verb: &'static str, body: Value) -> Response<'_> {
        self.keyed(machine, verb, body, None, &[])
    }

    /// The same with the model's request key and with guards.
    pub(crate) fn keyed<'c>(
        &'c self,
        machine: &'c str,
        verb: &'c str,
        body: Value,
        key: Option<&'c str>,
        guards: &'c [Guard],
    ) -> Response<'c> {
        if key.is_some_and(|key| key.is_empty() || key.chars().any(char::is_control)) {
            return Box::pin(async { Err(ToolError::invalid("`key` is empty or has a control character")) });
        }
        self.member.call(&self.client, machine, verb, &body, key, guards)
    }
}
