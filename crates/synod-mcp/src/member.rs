//! The member: one agent in a space. It joins when the first call needs it, is kept alive, and leaves when its client goes.
//!
//! ```text
//!   first call ─▶ find the space ─▶ join ─▶ handle `claude-code-1@17`
//!                                    │  all calls use it; a heartbeat keeps it alive
//!                                    │
//!       session ended (a long sleep) ├─▶ join again; the next reply names the leases that were lost
//!       client gone                  └─▶ waits end, leave: tasks and locks are free at once
//! ```
//!
//! **Generated names are unique.** An agent without a name becomes `CLIENT-N`, with the lowest number that no live agent has.
//! Two that start at once may pick the same number. Both then check, and the one with the younger session leaves and tries the next number. Session numbers are ordered, so exactly one keeps the name.
//!
//! **A dead node is started again.** The node's process is checked before each call and while one is in progress. If it is gone, the space is found again, in the same way as at the start.
//!
//! **Mail counts as read when the model calls again**, because the response to a call may be lost. Messages are acknowledged at the start of the next call, and delivered again if there is none.
//!
//! **An idle agent writes nothing to the log.** Its heartbeat is one waiting request, and the requests of `wait` stay at the node between calls.
//!
//! Modules: `names` chooses the name · `heartbeat` keeps the session alive · `holds` what the agent holds · `begun` tasks that it expects back · `lock_waits` locks that it waits for · `pending` the requests of `wait` · `previews` mail in other replies · `landing` its branch · `participation` ballots and auctions that it takes part in.
//!
//! The member makes no decisions. It remembers leases only for better messages; the node decides who holds what.

mod begun;
mod heartbeat;
mod holds;
mod landing;
mod lock_waits;
mod names;
mod participation;
mod pending;
mod previews;

pub(crate) use holds::Acquired;
pub use lock_waits::UNASKED;
pub(crate) use lock_waits::line_name;
pub(crate) use participation::Role;
pub(crate) use pending::Commands;

use crate::error::ToolError;
use crate::handle::{Delivery, Handle, agent_name, list};
use crate::locked;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::future::Future;
use std::path::PathBuf;
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;
use synod_client::repository::Paths;
use synod_client::seat::{Seat, Taken};
use synod_client::verbs::Field;
use synod_client::{Agent, Error, First, Space};
use synod_core::json;
use tokio::sync::{OnceCell, watch};
use tokio_util::sync::{CancellationToken, DropGuard};

/// A future that is sent between threads.
pub(crate) type Boxed<'f, T> = Pin<Box<dyn Future<Output = T> + Send + 'f>>;

/// The node's response to a command or query.
pub(crate) type Response<'f> = Boxed<'f, Result<Value, ToolError>>;

/// Reads a response of the node into its struct of the SDK.
pub(crate) fn typed<T: Field>(response: Value) -> Result<T, ToolError> {
    T::read(response)
        .map_err(|name| ToolError::bare("unknown", format!("the node's response has no `{name}`")))
}

/// Finds the space, and starts a node if none runs; called again until it succeeds.
pub type Find = Box<dyn Fn() -> Boxed<'static, Result<Space, ToolError>> + Send + Sync>;

/// Who has come up with a name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Naming {
    /// A person or the model.
    Chosen,
    /// The server, after its client.
    Generated,
}

/// Gives the space with the token for the agent of this name.
pub type Enroll = Box<dyn Fn(String, Naming) -> Boxed<'static, Result<Space, ToolError>> + Send + Sync>;

/// How long leaving may take; the client waits for this process to exit.
const LEAVE: Duration = Duration::from_secs(3);
/// How often a call in progress checks the node's process.
const LOOK: Duration = Duration::from_millis(250);

/// Options of a member.
#[derive(Clone, Debug)]
pub struct Wish {
    /// The agent's name; `None`: generated from the client's name.
    pub name: Option<String>,
    /// Identifies this process among those of the same agent.
    pub instance: String,
    /// The agent's capabilities.
    pub capabilities: Vec<String>,
    /// The default queue of `next_work`.
    pub queue: String,
    /// How long the session lives without a heartbeat.
    pub ttl: Duration,
    /// Whether to send heartbeats: only if the end of the client can be detected.
    pub beats: bool,
    /// Whether to continue a live session of the same instance instead of ending it.
    pub resumes: bool,
    /// Whether the agent must call `join` first, because a generated name would be lost after the call.
    pub must_join: bool,
    /// Where to write the session file for hooks; `None`: no file.
    pub seat: Option<SeatAt>,
    /// The folder or repository that it works in; `None` if that is on another machine.
    pub paths: Option<Paths>,
    /// Whether the space follows from the folder, so that replies need not name it.
    pub obvious: bool,
    /// How long a lock or task granted in the background is kept without a call; see [`UNASKED`].
    pub unasked: Duration,
    /// Checks whether a process lives, to start a dead node again; `None`: never start one.
    pub lives: Option<fn(u32) -> bool>,
    /// What is wrong with the way in which a client of this name was started; the first reply tells it.
    pub warning: Option<fn(&str) -> Option<String>>,
}

/// Where to write the session file: see [`synod_client::seat`].
#[derive(Clone, Debug)]
pub struct SeatAt {
    /// The node's data directory.
    pub data: PathBuf,
    /// The root of the worktree, inside a repository.
    pub root: Option<PathBuf>,
}

/// A condition on a call.
#[derive(Clone, Debug)]
pub(crate) enum Guard {
    /// This lock name is held under this fence.
    Lock(String, u64),
    /// The member leads this election under this term.
    Term(String, u64),
}

/// An agent in a space. See the [module](self).
pub struct Member {
    find: Find,
    /// `None`: the agent acts with the token that `find` has. Otherwise that token only reads.
    enroll: Option<Enroll>,
    space: OnceCell<Space>,
    pub(crate) wish: Wish,
    /// One join at a time.
    joining: tokio::sync::Mutex<()>,
    state: Mutex<State>,
    /// Incremented when a wait has ended.
    news: watch::Sender<u64>,
    /// Calls in progress, and the end of the last successful one.
    calls: watch::Sender<lock_waits::Activity>,
    /// Cancelled when the client is gone, which ends all waits.
    gone: CancellationToken,
}

#[derive(Default)]
struct State {
    me: Option<Me>,
    /// Tasks that the member holds, by number.
    tasks: BTreeMap<u64, Handle>,
    /// The traces that these tasks were pushed in, by number.
    traces: BTreeMap<u64, synod_client::Trace>,
    locks: BTreeMap<u64, (Handle, Vec<String>, bool)>,
    /// Mail that was delivered to the model and not yet acknowledged.
    unread: Vec<Handle>,
    /// Messages of groups that were delivered to the model and not yet settled.
    deliveries: Vec<Delivery>,
    /// Locks that it waits for, by the number of the wait.
    lock_waits: BTreeMap<u64, lock_waits::LockWait>,
    /// Requests of `wait`, numbered in the same sequence.
    pending: BTreeMap<u64, pending::Pending>,
    /// The last number of that sequence.
    last_wait: u64,
    /// Ballots and auctions that it takes part in, and what was reported of them.
    watch: participation::Watch,
    /// Queues that it has used, the latest last.
    queues: Vec<String>,
    /// Events between calls that are reported once: lost leases, locks that were released.
    notices: Vec<String>,
    /// Messages that the last reply has shown.
    previewed: Vec<u64>,
    /// Unread messages that a reply has shown or announced.
    mentioned: BTreeSet<u64>,
    begun: begun::Begun,
    landing: landing::Landing,
    /// How many tasks its queues had had when it was last told that none is left.
    over_at: u64,
    /// The client's id of the chat, if it sends one; `None` before the first call.
    chat: Option<Option<String>>,
}

impl State {
    /// Forgets the session and all that was bound to it.
    fn end_session(&mut self) -> Option<Me> {
        self.tasks.clear();
        self.traces.clear();
        self.locks.clear();
        self.deliveries.clear();
        self.lock_waits.clear();
        self.pending.clear();
        self.unread.clear();
        self.begun.kept = None;
        self.landing.deferred.clear();
        self.me.take()
    }
}

struct Me {
    agent: Agent,
    /// Stops the heartbeat when dropped.
    _beats: Option<DropGuard>,
    /// The session file for hooks.
    _seat: Option<Taken>,
}

impl std::fmt::Debug for Member {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Member").field("wish", &self.wish).finish_non_exhaustive()
    }
}

impl Member {
    /// A member that has not joined yet.
    pub fn new(find: Find, wish: Wish) -> Arc<Member> {
        Member::enrolling(find, None, wish)
    }

    /// The same with a token of its own for each name.
    pub(crate) fn enrolling(find: Find, enroll: Option<Enroll>, wish: Wish) -> Arc<Member> {
        Arc::new(Member {
            find,
            enroll,
            space: OnceCell::new(),
            wish,
            joining: tokio::sync::Mutex::default(),
            state: Mutex::default(),
            news: watch::Sender::default(),
            calls: watch::Sender::default(),
            gone: CancellationToken::new(),
        })
    }

    fn state(&self) -> MutexGuard<'_, State> {
        locked(&self.state)
    }

    /// The space, without an agent.
    pub(crate) async fn space(&self) -> Result<&Space, ToolError> {
        self.space.get_or_try_init(|| (self.find)()).await
    }

    /// The space in which the agent of this name sends commands.
    async fn space_of(&self, name: &str, naming: Naming) -> Result<Space, ToolError> {
        let space = self.space().await?;
        match &self.enroll {
            Some(enroll) => enroll(name.to_owned(), naming).await,
            None => Ok(space.clone()),
        }
    }

    /// Starts the node again if its process is gone.
    pub(crate) async fn ensure_node(&self) -> Result<(), ToolError> {
        let (Some(lives), Some(space)) = (self.wish.lives, self.space.get()) else { return Ok(()) };
        // The SDK reads the new address itself, so the result is not used.
        let agent = self.joined();
        match agent.as_deref().unwrap_or(space).synod().target().pid {
            Some(pid) if !lives(pid) => (self.find)().await.map(drop),
            _ => Ok(()),
        }
    }

    /// Keeps the node running during a call; resolves with the error if it cannot be started.
    pub(crate) async fn node_lost(&self) -> ToolError {
        loop {
            tokio::time::sleep(LOOK).await;
            if let Err(error) = self.ensure_node().await {
                return error;
            }
        }
    }

    /// The name; `None` before it has joined.
    pub fn name(&self) -> Option<String> {
        self.handle().map(|handle| agent_name(&handle).to_owned())
    }

    /// The handle `name@session`; `None` before it has joined.
    pub fn handle(&self) -> Option<String> {
        self.state().me.as_ref().map(|me| me.agent.handle().to_owned())
    }

    /// Joins if it has not; `client` is the name of the client program.
    pub(crate) async fn agent(self: &Arc<Self>, client: &str) -> Result<Agent, ToolError> {
        if let Some(agent) = self.joined() {
            return Ok(agent);
        }
        let _turn = self.joining.lock().await;
        if let Some(agent) = self.joined() {
            return Ok(agent);
        }
        if self.wish.must_join {
            return Err(ToolError::invalid(
                "you have not joined; call join with your `name`, then send the returned `handle` as `as` with every call",
            ));
        }
        let agent = match &self.wish.name {
            Some(handle) if handle.contains('@') => {
                names::check_handle(handle)?;
                self.space_of(agent_name(handle), Naming::Chosen).await?.agent(handle)
            }
            Some(name) => self.enter(name, &[]).await?,
            None => self.under_a_new_name(client).await?,
        };
        self.set_agent(agent.clone());
        Ok(agent)
    }

    fn joined(&self) -> Option<Agent> {
        self.state().me.as_ref().map(|me| me.agent.clone())
    }

    /// Joins again with another name or other capabilities; only while nothing is held.
    pub(crate) async fn rename(
        self: &Arc<Self>,
        client: &str,
        name: Option<&str>,
        capabilities: &[String],
    ) -> Result<Agent, ToolError> {
        let current = self.name();
        let same = name.is_none() || name == current.as_deref();
        if same && capabilities.is_empty() && (current.is_some() || !self.wish.must_join) {
            let agent = self.agent(client).await?;
            return self.alive(client, agent).await;
        }
        let held = self.held();
        if current.is_some() && !held.is_empty() {
            let way_out = match self.tasks().first() {
                Some(task) => format!("end that first: call done {{\"task\":\"{task}\"}} or fail"),
                None => format!("release that first: call unlock {{\"lock\":\"{}\"}}", held[0]),
            };
            return Err(ToolError::invalid(format!(
                "you are `{}` and hold {}; {way_out}",
                current.unwrap_or_default(),
                list(&held)
            )));
        }
        let _turn = self.joining.lock().await;
        let wished = || self.wish.name.as_ref().map(|name| agent_name(name).to_owned());
        let name = name.map(str::to_owned).or(current).or_else(wished);
        let agent = match name {
            Some(name) => self.enter(&name, capabilities).await?,
            None => self.under_a_new_name(client).await?,
        };
        // It is the same session.
        if self.handle().as_deref() == Some(agent.handle()) {
            return Ok(agent);
        }
        // Leave the old session only after the new one exists.
        self.leave().await;
        self.set_agent(agent.clone());
        Ok(agent)
    }

    /// Returns this agent if its session is alive and belongs to the caller.
    ///
    /// Otherwise joins again under the same name, even if the caller sent the handle of the ended session.
    async fn alive(self: &Arc<Self>, client: &str, agent: Agent) -> Result<Agent, ToolError> {
        match agent.heartbeat().await {
            Ok(_) => return Ok(agent),
            Err(error) if error.is("gone") => self.forget(&agent),
            Err(error) => {
                if error.is("denied") {
                    self.state().me = None;
                }
                return Err(ToolError::from(error).then_if("denied", names::ANOTHER));
            }
        }
        let Some((name, _)) = self.wish.name.as_ref().and_then(|handle| handle.rsplit_once('@')) else {
            return self.agent(client).await;
        };
        let _turn = self.joining.lock().await;
        let agent = self.enter(name, &[]).await?;
        self.set_agent(agent.clone());
        Ok(agent)
    }

    fn set_agent(self: &Arc<Self>, agent: Agent) {
        let pause = self.wish.ttl / 4;
        let beats = self.wish.beats.then(|| heartbeat::start(Arc::downgrade(self), agent.clone(), pause));
        // The session file is optional: a full disk must not stop an agent.
        let seat = self.wish.seat.as_ref().and_then(|at| {
            let name = agent_name(agent.handle());
            let seat = Seat::here(agent.name(), name, agent.handle(), at.root.as_deref());
            Seat { chat: self.state().chat.clone().flatten(), ..seat }.take(&at.data).ok()
        });
        self.state().me = Some(Me { agent, _beats: beats, _seat: seat });
    }

    /// Sends a command as this member, with guards.
    ///
    /// All tools use this and [`Member::ask`]. Both are boxed, so that they are compiled once and not for each tool.
    pub(crate) fn call<'m>(
        self: &'m Arc<Self>,
        client: &'m str,
        machine: &'m str,
        verb: &'m str,
        body: &Value,
        key: Option<&'m str>,
        guards: &'m [Guard],
    ) -> Response<'m> {
        let (body, trace) = (json::write(body), self.trace());
        // What it says while it holds one task is erased with that task. Tools that push name their parent themselves.
        let only = <[Handle; 1]>::try_from(self.tasks()).ok();
        let task = only.filter(|_| machine != "queue").map(|[task]| task.number);
        let send = move |agent: Agent| {
            let (body, trace) = (body.clone(), trace.clone());
            async move {
                let mut space = agent.traced(trace.unwrap_or_default());
                if let Some(task) = task {
                    space = space.with_parent(task);
                }
                let call = space.request(machine, verb).body(body).key(key);
                let guarded = guards.iter().fold(call, |call, guard| match guard {
                    Guard::Lock(name, fence) => call.if_lock(name, *fence),
                    Guard::Term(name, term) => call.if_term(name, *term),
                });
                guarded.send().await
            }
        };
        Box::pin(async move { Ok(json::outline(&self.session(client, send).await?).unwrap_or_default()) })
    }

    /// Sends several waiting commands; returns the first results and withdraws the others.
    pub(crate) async fn first(
        self: &Arc<Self>,
        client: &str,
        commands: &[(&str, Value)],
    ) -> Result<Vec<First>, ToolError> {
        self.session(client, |agent: Agent| async move { agent.first(commands, None).await }).await
    }

    /// Runs a request in a live session.
    ///
    /// If the session has ended, joins again and repeats the request. A request that depends on the old session is refused, and lost leases are reported.
    async fn session<T, F>(self: &Arc<Self>, client: &str, send: impl Fn(Agent) -> F) -> Result<T, ToolError>
    where
        F: Future<Output = Result<T, Error>>,
    {
        let agent = self.agent(client).await?;
        match send(agent.clone()).await {
            Err(error) if error.is("gone") && self.ended(&agent).await => self.forget(&agent),
            sent => return Ok(sent?),
        }
        let again = send(self.agent(client).await?).await;
        again.map_err(|error| ToolError::from(error).then_if("gone", "call join {}"))
    }

    /// Sends a query; works without joining.
    pub(crate) fn ask<'m>(&'m self, machine: &'m str, verb: &'m str, body: Value) -> Response<'m> {
        Box::pin(async move {
            let answer = match self.joined() {
                Some(agent) => agent.call(machine, verb, &body).await,
                None => self.space().await?.call(machine, verb, &body).await,
            };
            Ok(answer?)
        })
    }

    /// Whether the node reports this session as ended.
    async fn ended(&self, agent: &Agent) -> bool {
        agent.heartbeat().await.is_err_and(|error| error.is("gone"))
    }

    /// Forgets a session that has ended, and notes the leases that were lost.
    fn forget(&self, agent: &Agent) {
        let mut state = self.state();
        if state.me.as_ref().is_none_or(|me| me.agent.handle() != agent.handle()) {
            return;
        }
        let locks = state.locks.values().map(|(lock, names, _)| format!("{lock} ({})", names.join(", ")));
        let held = state.tasks.values().map(Handle::to_string).chain(locks);
        let held: Vec<String> = held.chain(state.deliveries.iter().map(Delivery::to_string)).collect();
        state.landing.lost = state.tasks.keys().next_back().copied().or(state.landing.lost);
        state.end_session();
        state.notices.push(match held.is_empty() {
            true => "your session had ended; you held no tasks or locks".into(),
            false => {
                let held = crate::quote::short(&held.join(", "), 400);
                format!("your session had ended; you no longer hold these, stop working on them: {held}")
            }
        });
    }

    /// Takes note of the client at its first call.
    pub(crate) fn meet(&self, client: &str, chat: Option<&str>) {
        let mut state = self.state();
        if state.chat.is_none() {
            state.chat = Some(chat.map(str::to_owned));
            state.notices.extend(self.wish.warning.and_then(|warning| warning(client)));
        }
    }

    /// Takes the events that happened between calls.
    pub(crate) fn notices(&self) -> Vec<String> {
        std::mem::take(&mut self.state().notices)
    }

    /// Whether there are such events.
    pub(crate) fn has_notices(&self) -> bool {
        !self.state().notices.is_empty()
    }

    /// Resolves when the client is gone.
    pub(crate) async fn client_gone(&self) {
        self.gone.cancelled().await;
    }

    /// Ends all waits, because the client is gone.
    pub fn end_waits(&self) {
        self.gone.cancel();
    }

    /// Ends the session, which releases everything bound to it at once.
    ///
    /// Tasks are failed first, with a reason and without a retry delay. The attempt counts, because the task may be what ended the client.
    pub async fn leave(&self) {
        let (tasks, kept) = (self.tasks(), self.take_kept(None));
        let Some(me) = self.state().end_session() else { return };
        let reason = format!("the client of `{}` has gone", me.agent.handle());
        let farewell = async {
            for task in tasks {
                let body = json!({"task": task.number, "fence": task.fence, "reason": reason, "retry_ms": 0});
                let _ = me.agent.call("queue", "fail", &body).await;
            }
            if let Some((_, kept)) = kept {
                let _ =
                    me.agent.call("queue", "release", &json!({"task": kept.task, "fence": kept.fence})).await;
            }
            let _ = me.agent.leave().await;
        };
        let _ = tokio::time::timeout(LEAVE, farewell).await;
    }
}
