//! Resolves the caller of a request and records its activity. The fold does this before every command.

use super::{Activity, Agent, Agents, Met, Presence};
use crate::ids::{Millis, Serial};
use crate::machine::{Caller, Out};
use crate::machines::check_new;
use crate::reaction::Reaction;
use crate::refusal::{self, Refusal};
use crate::settings::Settings;

/// Maximum depth of the parent hierarchy.
const DEPTH_MAX: usize = 16;

/// How often the activity of an agent without a session is recorded at most.
const NOTE_MS: u64 = 1_000;

impl Agents {
    /// Resolves `name` or `name@session` under `principal`, and creates the agent if it is new.
    ///
    /// `any` lets an admin act as agents of other principals.
    pub(crate) fn resolve(
        &mut self,
        principal: &str,
        handle: &str,
        any: bool,
        now: Millis,
        settings: &Settings,
        out: &mut Out,
    ) -> Result<Caller, Refusal> {
        let (name, session) = split(handle)?;
        let agent = self.meet(principal, name, any, now, settings, out)?;
        if let Some(session) = session
            && self.tables.sessions.get(session).is_none_or(|row| row.agent != agent)
        {
            return Err(refusal::gone(format!(
                "session {session} of `{name}` has ended; call agent.join again, and use the new handle"
            )));
        }
        Ok(self.caller(principal, agent, session))
    }

    /// The same for a query: creates nothing.
    pub(crate) fn peek(&self, principal: &str, handle: &str) -> Caller {
        let name = handle.split('@').next().unwrap_or(handle);
        match self.tables.names.get(name) {
            Some(&agent) => self.caller(principal, agent, None),
            None => Caller { principal: principal.into(), name: name.into(), ..Caller::default() },
        }
    }

    fn caller(&self, principal: &str, agent: Serial, session: Option<Serial>) -> Caller {
        let row = self.tables.agents.get(agent);
        Caller {
            principal: principal.into(),
            agent,
            name: row.map(|row| row.name.clone()).unwrap_or_default(),
            session,
            capabilities: row.map(|row| row.capabilities.clone()).unwrap_or_default(),
        }
    }

    /// The number of the agent called `name`, created if it is new.
    pub(crate) fn meet(
        &mut self,
        principal: &str,
        name: &str,
        any: bool,
        now: Millis,
        settings: &Settings,
        out: &mut Out,
    ) -> Result<Serial, Refusal> {
        if let Some(&agent) = self.tables.names.get(name) {
            return match self.tables.agents.get(agent) {
                Some(_) if !any && !self.owns(principal, agent) => Err(refusal::denied(format!(
                    "`{name}` belongs to another principal, and a credential acts only as its own agents and those below them; choose another name, or ask for `synod agent token {name}`"
                ))),
                _ => Ok(agent),
            };
        }
        check_new(settings.rules(), "agent", name)?;
        if name.contains('@') {
            return Err(refusal::invalid(
                "an agent's name cannot contain `@`, which separates name and session in a handle; leave it out",
            ));
        }
        if self.tables.agents.len() as u64 >= settings.agents_max {
            return Err(refusal::exhausted(format!(
                "the space has {} agents, the maximum; raise the limit with `synod space set agents_max`",
                settings.agents_max
            )));
        }
        // A new agent under the credential of another agent becomes its child.
        let parent = if any { None } else { self.tables.names.get(principal).copied() };
        if let Some(parent) = parent {
            self.check_depth(parent)?;
        }
        let id = out.serial();
        out.event(&Met { agent: name, id });
        self.tables.names.put(name.into(), id);
        let row = Agent {
            name: name.into(),
            principal: principal.into(),
            parent,
            capabilities: Vec::new(),
            description: None,
            endpoint: None,
            key: None,
            since: now,
        };
        self.tables.agents.put(id, row);
        self.tables
            .activities
            .put(id, Activity { last: now, state: Presence::Away, load: None, slots: None });
        Ok(id)
    }

    /// Records activity of the caller. Writes only if enough time has passed since the last record.
    #[inline]
    pub(crate) fn touch(&mut self, agent: Serial, session: Option<Serial>, now: Millis) {
        let step = match session.and_then(|session| self.tables.sessions.get(session)) {
            Some(row) => {
                if now.since(row.last) < row.ttl_ms / 8 {
                    return;
                }
                row.ttl_ms / 8
            }
            None => NOTE_MS,
        };
        if let Some(session) = session
            && let Some(row) = self.tables.sessions.edit(session)
        {
            row.last = now;
            let until = now.plus(life(row.ttl_ms));
            if !self.tables.open.has(session) {
                self.tables.timers.set(session, until);
            }
        }
        if self.tables.activities.get(agent).is_some_and(|activity| now.since(activity.last) >= step)
            && let Some(activity) = self.tables.activities.edit(agent)
        {
            activity.last = now;
        }
    }

    /// Whether an agent with this name exists.
    pub(crate) fn is_named(&self, name: &str) -> bool {
        self.tables.names.get(name).is_some()
    }

    /// Whether an agent with this number exists.
    pub(crate) fn knows(&self, agent: Serial) -> bool {
        self.tables.agents.has(agent)
    }

    /// Whether the name in `handle` belongs to `principal` or is unused.
    pub(crate) fn free_for(&self, principal: &str, handle: &str) -> bool {
        let name = handle.split('@').next().unwrap_or(handle);
        self.tables.names.get(name).is_none_or(|agent| self.owns(principal, *agent))
    }

    /// Whether `principal` may act as the agent called `name`: it has the same name, or owns the agent.
    pub(crate) fn speaks_for(&self, principal: &str, name: &str) -> bool {
        name == principal || self.tables.names.get(name).is_some_and(|agent| self.owns(principal, *agent))
    }

    /// The principal of the agent called `name`, if the agent exists.
    pub(crate) fn principal_of(&self, name: &str) -> Option<&str> {
        let agent = self.tables.names.get(name)?;
        self.tables.agents.get(*agent).map(|row| &*row.principal)
    }

    /// Whether `agent` is `above` or below it.
    pub(crate) fn is_below(&self, agent: Serial, above: Serial) -> bool {
        self.name(above).is_some_and(|above| self.with_ancestors(agent).any(|row| *row.name == *above))
    }

    /// The agent of this name.
    pub(crate) fn named(&self, name: &str) -> Option<Serial> {
        self.tables.names.get(name).copied()
    }

    /// All agents with their names and principals.
    pub(crate) fn all(&self) -> impl Iterator<Item = (Serial, &str, &str)> {
        self.tables.agents.iter().map(|(agent, row)| (agent, &*row.name, &*row.principal))
    }

    /// The agents of a principal.
    pub(crate) fn of_principal(&self, principal: &str) -> Vec<Serial> {
        let own = self.tables.agents.iter().filter(|(_, row)| *row.principal == *principal);
        own.map(|(agent, _)| agent).collect()
    }

    /// Whether an agent or one above it belongs to `principal`.
    pub(crate) fn owns(&self, principal: &str, agent: Serial) -> bool {
        self.with_ancestors(agent).any(|row| &*row.principal == principal)
    }

    /// The prefixes of the revoked principal of this name.
    pub(crate) fn confinement(&self, principal: &str) -> &[Box<str>] {
        self.tables.confinements.get(principal).map_or(&[], |prefixes| prefixes)
    }

    /// Remembers them, or forgets them if there are none.
    pub(crate) fn confine(&mut self, principal: &str, prefixes: Vec<Box<str>>) {
        self.tables.confinements.del(principal);
        if !prefixes.is_empty() {
            self.tables.confinements.put(principal.into(), prefixes);
        }
    }

    /// The names and principals of the agents above one, the nearest first.
    pub(crate) fn above(&self, agent: &str) -> impl Iterator<Item = (&str, &str)> {
        let rows = self.named(agent).into_iter().flat_map(|agent| self.with_ancestors(agent).skip(1));
        rows.map(|row| (&*row.name, &*row.principal))
    }

    /// An agent and its ancestors, from the agent upwards.
    fn with_ancestors(&self, agent: Serial) -> impl Iterator<Item = &Agent> + '_ {
        let mut next = Some(agent);
        std::iter::from_fn(move || {
            let row = self.tables.agents.get(next?)?;
            next = row.parent;
            Some(row)
        })
        .take(DEPTH_MAX)
    }

    /// Refuses a parent that is the agent itself or below it, or one that is already at the maximum depth.
    pub(super) fn check_parent(&self, agent: Serial, parent: Serial) -> Result<(), Refusal> {
        let (name, above) = (self.name(agent).unwrap_or_default(), self.name(parent).unwrap_or_default());
        if self.with_ancestors(parent).any(|row| &*row.name == name) {
            return Err(refusal::invalid(format!(
                "`{above}` is `{name}` itself or below it, and cannot be its parent; leave out `parent`"
            )));
        }
        self.check_depth(parent)
    }

    fn check_depth(&self, parent: Serial) -> Result<(), Refusal> {
        if self.with_ancestors(parent).count() < DEPTH_MAX {
            return Ok(());
        }
        Err(refusal::invalid(format!(
            "`{}` is already {DEPTH_MAX} levels deep, the maximum; join below an agent further up",
            self.name(parent).unwrap_or_default()
        )))
    }

    /// Assigns an agent to the principal of the same name, and creates it if it is new. A new agent becomes a child of the caller.
    pub(crate) fn enroll(
        &mut self,
        caller: &Caller,
        name: &str,
        any: bool,
        now: Millis,
        settings: &Settings,
        out: &mut Out,
    ) -> Result<Serial, Refusal> {
        let new = self.tables.names.get(name).is_none();
        let agent = self.meet(&caller.principal, name, any, now, settings, out)?;
        let below = self.check_parent(agent, caller.agent);
        if new {
            below.clone()?;
        }
        if let Some(row) = self.tables.agents.edit(agent) {
            row.principal = name.into();
            // The caller stays the parent, so that it can still act as the agent.
            if row.parent.is_none() && below.is_ok() {
                row.parent = Some(caller.agent);
            }
        }
        Ok(agent)
    }

    /// Takes the agent of this name, if there is one, from a principal that has no right to the name.
    pub(crate) fn reassign(&mut self, name: &str, principal: &str, out: &mut Out) {
        let Some(agent) = self.named(name).filter(|_| self.principal_of(name) != Some(principal)) else {
            return;
        };
        self.end_sessions(agent, "revoked", out);
        out.react(Reaction::Recalled { agent });
        if let Some(row) = self.tables.agents.edit(agent) {
            (row.principal, row.parent) = (principal.into(), None);
        }
    }

    /// Counts a waiting request of this session. The session stays alive without commands until the wait ends.
    pub(crate) fn hold_open(&mut self, session: Serial) {
        if !self.tables.sessions.has(session) {
            return;
        }
        match self.tables.open.edit(session) {
            Some(waits) => *waits += 1,
            None => {
                self.tables.open.put(session, 1);
                self.tables.timers.del(session);
            }
        }
    }

    /// Ends a wait of this session. After the last one, the session's timer starts again.
    pub(crate) fn let_close(&mut self, session: Serial, now: Millis) {
        let Some(waits) = self.tables.open.edit(session) else { return };
        *waits -= 1;
        if *waits > 0 {
            return;
        }
        self.tables.open.del(session);
        if let Some(row) = self.tables.sessions.edit(session) {
            row.last = now;
            let until = now.plus(life(row.ttl_ms));
            self.tables.timers.set(session, until);
        }
    }

    /// The name of an agent.
    pub(crate) fn name(&self, agent: Serial) -> Option<&str> {
        self.tables.agents.get(agent).map(|row| &*row.name)
    }
}

/// Time from a command to the end of a session: `ttl_ms` plus an eighth, because activity is recorded only to within an eighth.
pub(super) fn life(ttl_ms: u64) -> u64 {
    ttl_ms.saturating_add(ttl_ms / 8)
}

fn split(handle: &str) -> Result<(&str, Option<Serial>), Refusal> {
    match handle.split_once('@') {
        None => Ok((handle, None)),
        Some((name, session)) => match session.parse() {
            Ok(session) => Ok((name, Some(Serial(session)))),
            Err(_) => Err(refusal::invalid(format!(
                "`{handle}` is not a handle; send the `handle` that agent.join returned"
            ))),
        },
    }
}
