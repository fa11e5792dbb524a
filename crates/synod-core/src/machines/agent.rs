//! `agent`: names, capabilities and sessions of agents.
//!
//! ```text
//!   (first command) ─▶ away ──join──▶ here ──leave──▶ left
//!                                      │  ▲             │
//!                              timeout │  └───join──────┤
//!                                      ▼                │
//!                                     gone ──join───────┘
//! ```
//!
//! A credential acts as the agents of its principal and as all agents below them (by `parent`), and as no others. `space.enroll` gives an agent a credential of its own.
//! An agent is a name, created under a principal by its first command or by `join`. It keeps its number permanently.
//! Each process that joins is an *instance* with its own session. Any command under the session's handle (`name@session`) keeps the session alive, and so does a waiting request.
//! A session ends by `leave`, by a timeout, or because the same instance joined again. Everything tied to that session, and nothing else, is released in the same entry.
//!
//! Invariants: a name belongs to one agent and one principal; a session belongs to one agent; every session has a timer, unless a waiting request keeps it open; an agent is `here` exactly while it has a session.
//!
//! Not part of this module: what an agent holds (queues and locks know), whether it makes progress (`queue` watches its leases), and the state of pushes to its endpoint (`mail` knows, and the fold adds it to the answers).

mod endpoint;
mod presence;
mod session;
mod show;

pub use endpoint::{Register, Registered};

use crate::endpoint::Push;
use crate::ids::{Index, Millis, Serial, Timestamp};
use crate::list::distinct;
use crate::machine::{Context, Cut, Hooks, Out, Unpark, Verdict};
use crate::machines::{check_name, check_new, passed};
use crate::owner::cut_short;
use crate::pauses::Gap;
use crate::reaction::Reaction;
use crate::refusal::{self, Refusal};
use crate::settings::Settings;
use crate::tables::{Map, Ordered, Table, Timers};
use crate::{choice, events, machine, record, tables, verbs};

record! {
    /// A session was opened.
    pub struct Joined {
        /// The agent's name.
        agent: Box<str>,
        /// Number of the agent.
        id: Serial,
        /// Number of the session.
        session: Serial,
        /// The handle of this instance: send it as `as` with every request.
        handle: Box<str>,
        /// How long the session lives without a command.
        ttl_ms: u64,
    }
    /// The session was closed.
    pub struct Left {
        /// Number of the closed session; zero if the request had no session, which closes all sessions of the agent.
        session: Serial,
    }
    /// Whether an agent sleeps, as the program that starts it has reported.
    pub struct Reported {
        /// Whether it sleeps.
        asleep: bool,
        /// When it fell asleep or woke up.
        since: Millis,
        /// Why it sleeps, or why it was started.
        why: Box<str>,
        /// Whether the agent is blocked from starting.
        blocked: bool,
    }
    /// The session was extended.
    pub struct Beaten {
        /// When the session ends without another command; zero without a session, and while the session has a waiting request.
        until: Millis,
    }
}

verbs! {
    /// Commands of agents.
    pub enum Command<'a> of crate::machines::agent::Agents {
        /// Join as an agent and open a session.
        1 join Join(Join<'a>) {
            /// Name of the agent. Default: the name that the request is sent as, or else a generated one.
            name: Option<&'a str> [1..=200],
            /// An id that tells the agent's processes apart, such as `host:pid`. Joining again with the same id ends the previous session.
            instance: Option<&'a str> [1..=200],
            /// What the agent can do; queues match tasks against it. Replaces the previous list, unless empty.
            capabilities: Vec<Box<str>> [0..=32],
            /// What the agent is, in a sentence.
            description: Option<&'a str> [0..=1000],
            /// URL that receives the agent's messages by HTTP POST; empty to remove it. A first endpoint needs a `secret`; or use `agent.endpoint`, which creates one.
            endpoint: Option<&'a str> [0..=2000],
            /// Public key of the agent, as text.
            key: Option<&'a str> [0..=1000],
            /// The parent agent, which started this agent. The caller must be allowed to act as the parent. A caller that may act as the parent may also act as this agent.
            parent: Option<&'a str> [1..=200],
            /// How long the session lives without a command. Default: the setting `session_ms`.
            ttl_ms: Option<u64> [100..=86_400_000],
            /// Signs messages that are pushed to `endpoint`: `whsec_` and 24 to 64 bytes as base64. The previous secret stays valid for `push_overlap_ms`.
            secret: Option<&'a str> [1..=400],
        } -> Joined: Reserved Write does [Talks] needs [Endpoint] on [|_, it| it.name.unwrap_or_default()] args ["name"] refuses [Denied, Exhausted, NotFound]
            model "Join once at the start, then send the returned `handle` with every call (header `Synod-Agent`, or `?as=`). Any call keeps the session alive."
            example r#"{"name":"heron","capabilities":["translate"]}"#,
        /// End this session and release everything tied to it.
        2 leave Leave(Leave) {} -> Left: Reserved Write does [Talks] on [] args [] refuses [Gone]
            model "Leave when you have finished all your work." example "{}",
        /// Keep the session alive and report the load.
        3 heartbeat Heartbeat(Heartbeat) {
            /// Load in percent.
            load: Option<u8> [0..=100],
            /// Number of further tasks the agent could take.
            slots: Option<u32> [0..=1_000_000],
            /// Answer after this time. Until then the open connection keeps the session alive, and nothing is written to the log. Answered at once without a session, or if too many requests wait.
            wait_ms: Option<u64> [0..=3_600_000],
        } -> Beaten: Reserved Write does [Talks] on [] args [] refuses [Gone, Unsupported]
            model "Keep your session alive; needed only if you make no other call for a while." example r#"{"load":40,"slots":2}"#,
        /// Set the URL that receives this agent's messages by HTTP POST, signed by the node.
        4 endpoint Register(Register<'a>) -> Registered: Reserved Write does [Talks] needs [Endpoint, Secret] on [] by register args ["endpoint"] refuses [Exhausted]
            model "For agents that are web servers: have your mail sent to a URL by HTTP POST, signed by Standard Webhooks. Store the returned `secret`; it is shown only once."
            example r#"{"endpoint":"https://agent.example/hooks/heron"}"#,
        /// Report whether this agent sleeps, and why. For programs that start an agent when it is needed, such as `synod keep`.
        5 report Report(Report<'a>) {
            /// Why it sleeps, or why it was started.
            why: &'a str [1..=500],
            /// Whether it sleeps.
            asleep: bool,
            /// The agent cannot be started, for example because of a budget or failing turns.
            blocked: bool,
        } -> Reported: Reserved Write does [Talks] on [] args ["why"] refuses [Invalid]
            model "Only for programs that start agents. The report is shown until this session ends."
            example r#"{"why":"nothing waits","asleep":true}"#,
    }
}

choice! {
    /// Whether an agent is present.
    pub enum Presence {
        /// It has sent commands but never joined.
        Away = "away",
        /// It has a session.
        Here = "here",
        /// Its last session timed out.
        Gone = "gone",
        /// It left.
        Left = "left",
    }
}

record! {
    /// A session of an agent.
    pub struct SessionShown {
        /// Number of the session.
        session: Serial,
        /// An id that tells the agent's processes apart.
        instance: Box<str>,
        /// When the session was opened.
        since: Millis,
        /// Time of the last command, accurate to an eighth of `ttl_ms`.
        last: Millis,
        /// How long the session lives without a command.
        ttl_ms: u64,
    }
    /// An agent with its state and sessions.
    pub struct Shown {
        /// Name of the agent.
        agent: Box<str>,
        /// Number of the agent.
        id: Serial,
        /// Whether the agent is present.
        state: Presence,
        /// The principal that the agent acts under.
        principal: Box<str>,
        /// The agent that started this one.
        parent: Option<Box<str>>,
        /// What the agent can do.
        capabilities: Vec<Box<str>>,
        /// What the agent is, in a sentence.
        description: Option<Box<str>>,
        /// URL that receives its messages by HTTP POST.
        endpoint: Option<Box<str>>,
        /// Public key of the agent.
        key: Option<Box<str>>,
        /// The load that it last reported, in percent.
        load: Option<u8>,
        /// Number of further tasks that it last reported it could take.
        slots: Option<u32>,
        /// When the agent was first seen.
        since: Millis,
        /// Time of its last command, accurate to a second or to an eighth of its session's `ttl_ms`.
        last: Millis,
        /// The open sessions of the agent.
        sessions: Vec<SessionShown>,
        /// State of pushes to its endpoint; left out if it has none.
        push: Option<Push>,
        /// Whether it sleeps; left out unless a program such as `synod keep` looks after it.
        kept: Option<Reported>,
    }
    /// A page of agents, by name.
    pub struct Listed {
        agents: Vec<Shown>,
        next: Option<Box<str>>,
    }
}

verbs! {
    /// Queries about agents.
    pub enum Query<'a> of crate::machines::agent::Agents {
        /// Show an agent: state, capabilities, sessions.
        64 show Show(Show<'a>) {
            /// Name of the agent.
            agent: &'a str [1..=200],
        } -> Shown: Query Read on [] args ["agent"] refuses [NotFound]
            model "Show one agent: whether it is present, and what it can do." example r#"{"agent":"heron"}"#,
        /// List agents by capability and state.
        65 list List(List<'a>) {
            /// Only agents with this capability.
            capability: Option<&'a str>,
            /// Only agents in this state.
            state: Option<Presence>,
            after: Option<&'a str>,
            limit: Option<u64> [1..=1000],
        } -> Listed: Query Read on [] args [] refuses []
            model "Find agents that are present or that have a capability." example r#"{"state":"here"}"#,
    }
}

events! {
    of "agent" = 1 {
        /// An agent was seen for the first time.
        1 "met" Met<'a> {
            /// Name of the agent.
            agent: &'a str,
            /// Number of the agent.
            id: Serial,
        },
        /// A session was opened.
        2 "joined" SessionJoined<'a> {
            /// Name of the agent.
            agent: &'a str,
            /// Number of the session.
            session: Serial,
            /// An id that tells the agent's processes apart.
            instance: &'a str,
        },
        /// A session ended, and everything tied to it was released.
        3 "ended" SessionEnded<'a> {
            /// Name of the agent.
            agent: &'a str,
            /// Number of the session.
            session: Serial,
            /// `expired`, `left`, `rejoined` or `revoked`.
            why: &'a str,
        },
        /// The last session of an agent ended.
        4 "gone" AgentGone<'a> {
            /// Name of the agent.
            agent: &'a str,
        },
    }
}

record! {
    /// Data that an agent set about itself; changes rarely.
    pub(crate) struct Agent {
        /// Name of the agent.
        name: Box<str>,
        /// The principal that it acts under.
        principal: Box<str>,
        /// The agent that started it.
        parent: Option<Serial>,
        /// What it can do, sorted.
        capabilities: Vec<Box<str>>,
        /// What the agent is.
        description: Option<Box<str>>,
        /// URL that receives its messages.
        endpoint: Option<Box<str>>,
        /// Its public key.
        key: Option<Box<str>>,
        /// When the agent was first seen.
        since: Millis,
    }
    /// Data that changes often, in a row of its own so that its before-images stay small.
    pub(crate) struct Activity {
        /// Time of the last command.
        last: Millis,
        /// Whether the agent is present.
        state: Presence,
        /// The last reported load.
        load: Option<u8>,
        /// The last reported number of further tasks.
        slots: Option<u32>,
    }
    /// A session of one instance.
    pub(crate) struct Session {
        /// The agent.
        agent: Serial,
        /// An id that tells the agent's processes apart.
        instance: Box<str>,
        /// When it was opened.
        since: Millis,
        /// The last command that moved its timer.
        last: Millis,
        /// How long it lives without a command.
        ttl_ms: u64,
    }
}

tables! {
    /// The state of all agents.
    pub(crate) struct Tables {
        /// Agents by number.
        agents: Table<Agent>,
        /// Activity of each agent.
        activities: Table<Activity>,
        /// Agent numbers by name.
        names: Map<Box<str>, Serial>,
        /// Open sessions by number.
        sessions: Table<Session>,
        /// (agent, session): the sessions of each agent.
        of_agent: Ordered<(Serial, Serial)>,
        /// When each session ends; none while a waiting request keeps it open.
        timers: Timers,
        /// Sessions kept open by waiting requests, with their number.
        open: Table<u32>,
    } later {
        /// Agents whose mail is pushed: they have an endpoint and a secret.
        push_enabled: Ordered<Serial>,
    } later {
        /// The last `report` of each session that has sent one.
        reports: Table<Reported>,
    } later {
        /// The prefixes of revoked principals that had any.
        confinements: Map<Box<str>, Vec<Box<str>>>,
    }
}

machine!(Agents = 1 "agent");

/// Maximum number of sessions of one agent. More processes under one name are a mistake.
const SESSIONS_MAX: usize = 1_024;

impl Hooks for Agents {
    fn wake(&mut self, moment: Timestamp, _: &Settings, budget: &mut u64, out: &mut Out) {
        while let Some(session) = passed(&self.tables.timers, moment.time, *budget) {
            *budget -= 1;
            self.end(session, "expired", out);
        }
    }

    fn due(&self) -> Option<Millis> {
        self.tables.timers.due()
    }

    fn unpark(&mut self, ticket: Index, why: Unpark, out: &mut Out) {
        match why {
            Unpark::TimedOut => out.answer(ticket, &Beaten { until: Millis(0) }),
            Unpark::CutShort(Cut::SessionEnded, _) => {
                out.refuse(ticket, refusal::gone("this session has ended; join again"));
            }
            Unpark::CutShort(cut, _) => {
                let (why, _) = cut_short(cut);
                let text = format!("{why}; send a heartbeat without `wait_ms` to keep the session");
                out.refuse(ticket, refusal::gone(text));
            }
            Unpark::Withdrawn => {}
        }
    }

    fn revive(&mut self, gap: &Gap, settings: &Settings) {
        let Gap { now, .. } = *gap;
        let grace = settings.grace_ms;
        let late: Vec<Serial> =
            self.tables.timers.before(now.plus(grace)).map(|(_, session)| session).collect();
        for session in late {
            let ttl = self.tables.sessions.get(session).map_or(0, |row| row.ttl_ms);
            let at = self.tables.timers.get(session).unwrap_or_default();
            self.tables.timers.set(session, at.max(now.plus(ttl.min(grace))));
        }
    }

    // When an agent's last credential is revoked, its mail is no longer pushed.
    fn react(&mut self, reaction: &Reaction, _: Timestamp, settings: &Settings, out: &mut Out) {
        let Reaction::RightsChanged { agents, rights: None } = reaction else { return };
        for &agent in agents {
            if self.tables.push_enabled.has(agent) {
                // Removing an endpoint is never refused.
                let _ = self.set_endpoint(agent, "", None, false, settings, out);
            }
        }
    }

    #[cfg(debug_assertions)]
    fn check(&self) {
        let tables = &self.tables;
        assert_eq!(tables.agents.len(), tables.names.len(), "one name each");
        assert_eq!(tables.agents.len(), tables.activities.len(), "one pulse each");
        let timed = tables.timers.len() + tables.open.len();
        assert_eq!(tables.sessions.len(), timed, "each session has a timer or is kept open");
        assert_eq!(tables.sessions.len(), tables.of_agent.len(), "each session belongs to one agent");
        for agent in tables.push_enabled.iter() {
            let url = tables.agents.get(agent).and_then(|row| row.endpoint.as_deref());
            assert!(url.is_some_and(|url| !url.is_empty()), "agent {agent} has a secret and no endpoint");
        }
        assert!(tables.reports.iter().all(|(id, _)| tables.sessions.has(id)), "reports end with sessions");
        for (id, session) in tables.sessions.iter() {
            assert!(tables.of_agent.has((session.agent, id)), "session {id} is listed under its agent");
        }
        for (id, activity) in tables.activities.iter() {
            assert_eq!(
                activity.state == Presence::Here,
                self.sessions(id).next().is_some(),
                "agent {id} is here while it has a session"
            );
        }
    }
}

impl Agents {
    fn join(&mut self, cx: &Context<'_>, join: &Join<'_>, out: &mut Out) -> Verdict {
        let known = join.name.and_then(|name| self.tables.names.get(name)).unwrap_or(&cx.caller.agent);
        let old = self.tables.agents.get(*known).map_or(&[][..], |row| &row.capabilities);
        for capability in &join.capabilities {
            match old.contains(capability) {
                true => check_name("capability", capability)?,
                false => check_new(cx.settings.rules(), "capability", capability)?,
            }
        }
        let name: Box<str> = match join.name {
            Some(name) => name.into(),
            None if cx.caller.name == cx.caller.principal => self.generated_name(out),
            None => cx.caller.name.clone(),
        };
        let agent = if name == cx.caller.name {
            cx.caller.agent
        } else {
            self.meet(&cx.caller.principal, &name, cx.admin, cx.now(), cx.settings, out)?
        };
        let parent = match join.parent {
            Some(parent) => Some(self.parent(cx, agent, parent)?),
            None => None,
        };
        let instance: Box<str> = join.instance.unwrap_or("").into();
        if let Some(old) = self.instance(agent, &instance) {
            self.end(old, "rejoined", out);
        }
        if self.sessions(agent).count() >= SESSIONS_MAX {
            return Err(refusal::exhausted(format!(
                "agent `{name}` has {SESSIONS_MAX} sessions, the maximum; let some leave, or join with the same `instance` to replace one"
            )));
        }
        self.update_profile(agent, join, parent);
        if join.secret.is_some() && join.endpoint.is_none() {
            return Err(refusal::invalid("a secret needs an endpoint; send `endpoint` as well"));
        }
        if let Some(url) = join.endpoint
            && cx.settings.push_max > 0
        {
            self.set_endpoint(agent, url, join.secret, join.secret.is_some(), cx.settings, out)?;
        }
        let ttl_ms = join.ttl_ms.unwrap_or(cx.settings.session_ms);
        let session = self.open(agent, instance, ttl_ms, cx.now(), out);
        out.reply(&Joined {
            handle: format!("{name}@{session}").into(),
            agent: name,
            id: agent,
            session,
            ttl_ms,
        })
    }

    /// An unused name.
    fn generated_name(&self, out: &mut Out) -> Box<str> {
        loop {
            let name = format!("agent-{}", out.serial());
            if self.tables.names.get(name.as_str()).is_none() {
                return name.into();
            }
        }
    }

    /// Finds the parent of `agent`. The caller must be allowed to act as the parent; otherwise an agent could put itself below a stranger.
    fn parent(&self, cx: &Context<'_>, agent: Serial, name: &str) -> Result<Serial, Refusal> {
        let parent = self.find(name)?;
        let may_act = cx.admin && cx.reaches("agent", name) || self.owns(&cx.caller.principal, parent);
        if !may_act {
            return Err(refusal::denied(format!(
                "`{name}` belongs to another principal and cannot be the parent; name an agent of your own"
            )));
        }
        self.check_parent(agent, parent)?;
        Ok(parent)
    }

    fn find(&self, name: &str) -> Result<Serial, Refusal> {
        self.tables.names.get(name).copied().ok_or_else(|| no_agent(name))
    }

    fn update_profile(&mut self, agent: Serial, join: &Join<'_>, parent: Option<Serial>) {
        let capabilities = distinct(join.capabilities.clone());
        let Some(row) = self.tables.agents.edit(agent) else { return };
        if !capabilities.is_empty() {
            row.capabilities = capabilities;
        }
        row.parent = parent.or(row.parent);
        for (own, new) in [
            (&mut row.description, join.description),
            (&mut row.endpoint, join.endpoint),
            (&mut row.key, join.key),
        ] {
            if let Some(new) = new {
                *own = Some(new.into());
            }
        }
    }
}

fn no_agent(name: &str) -> Refusal {
    refusal::not_found(format!("no agent `{name}`; see `synod agent list`"))
}
