//! The context of one call: how a tool reaches the node, and queries that several tools share.

use super::Group;
use crate::error::ToolError;
use crate::locked;
use crate::member::{Acquired, Guard, Member, Response};
use crate::quote::{rows, text_of};
use serde_json::{Value, json};
use std::sync::{Arc, Mutex, MutexGuard};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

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

    /// The member's own queue, if it has a task to claim.
    pub(super) async fn own_queue(&self) -> Result<Option<String>, ToolError> {
        let me = self.member.agent(&self.client).await?;
        let shown = match self.ask("space", "pending", json!({ "agent": me.handle() })).await {
            Err(error) if error.code == "unavailable" => return Err(error),
            // An older node does not have this query.
            shown => shown.unwrap_or_default(),
        };
        Ok(rows(&shown, "pending").iter().find_map(|item| item["queue"].as_str()).map(str::to_owned))
    }

    /// The account that the member pays from: its own if its credential is an admin's, else that of the credential.
    pub(super) async fn account(&self) -> Result<String, ToolError> {
        let me = self.ask("space", "me", json!({})).await?;
        if me["role"] != "admin" {
            return Ok(text_of(&me["principal"]));
        }
        self.member.agent(&self.client).await?;
        Ok(self.member.name().unwrap_or_default())
    }

    /// The first ballot that needs the member's vote, if it has the tools for that.
    pub(super) async fn ballot_to_vote_in(&self) -> Option<Value> {
        let me = self.member.name().filter(|_| self.has(Group::Decide))?;
        let asked = json!({"voter": me, "unvoted": true, "state": "open", "limit": 1});
        let mut open = self.ask("ballot", "list", asked).await.ok()?;
        open["ballots"].get_mut(0).map(|row| row["ballot"].take())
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
