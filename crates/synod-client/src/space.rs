//! The entry points of the SDK: [`Synod`] is a node, [`Space`] one of its spaces, [`Agent`] an agent in it.
//!
//! All three are cheap to clone and share one connection pool and one session number.

use crate::error::{Error, Fault, Reader, Refusal, missing, number, problem};
use crate::find::{Options, Target};
use crate::options::options;
use crate::percent::encode;
use crate::random;
use crate::step_keys::StepKeys;
use crate::verbs::{agent, queue};
use crate::wire::{Boxed, Outgoing, Wire};
use hyper::Method;
use serde_json::{Value, json};
use std::ops::Deref;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use synod_values::json;
use synod_values::trace::Trace;

options! {
    /// Options of joining. By default the node chooses a name.
    Join of agent::Join {
        /// The agent's name. `None`: the node chooses one.
        name: Option<String>,
        /// Tells this process from others of the same agent. Joining the same instance again ends its old session.
        instance: Option<String>,
        /// The agent's capabilities.
        capabilities: Vec<String>,
        /// A description of the agent, in a sentence.
        description: Option<String>,
        /// How long the session lasts without a call, in milliseconds.
        ttl_ms: Option<u64>,
    }
}

/// How many other spaces with ready tasks are returned.
const ELSEWHERE_MAX: usize = 5;

/// A client of one node.
#[derive(Clone, Debug)]
pub struct Synod {
    pub(crate) inner: Arc<Inner>,
}

#[derive(Debug)]
pub(crate) struct Inner {
    pub(crate) wire: Wire,
    /// A random number for this client instance.
    pub(crate) session: u64,
    /// The sequence number of the next command.
    pub(crate) next: AtomicU64,
    pub(crate) step_keys: StepKeys,
}

impl Synod {
    /// Makes a client with these options. Looks up the address and the token; connects with the first call.
    pub fn connect(options: Options) -> Result<Self, Error> {
        Synod::reading(options, json::read)
    }

    /// The same for a client inside of a node: in replies, a large payload is a string with its JSON text.
    #[doc(hidden)]
    pub fn connect_lean(options: Options) -> Result<Self, Error> {
        Synod::reading(options, json::outline)
    }

    fn reading(options: Options, read: Reader) -> Result<Self, Error> {
        let wire = Wire::new(options, read)?;
        let (session, next) = (random::session(), AtomicU64::new(1));
        Ok(Synod { inner: Arc::new(Inner { wire, session, next, step_keys: StepKeys::default() }) })
    }

    /// Makes a client from the environment: `SYNOD_URL` and `SYNOD_TOKEN`, else `SYNOD_DATA`, else the default data directory.
    pub fn find() -> Result<Self, Error> {
        Synod::connect(Options::from_env())
    }

    /// Returns a space of the node. Its existence is checked by the first call.
    pub fn space(&self, name: &str) -> Space {
        Space {
            synod: self.clone(),
            name: name.into(),
            agent: None,
            key: None,
            keys_of: None,
            parent: None,
            trace: None,
            table: None,
        }
    }

    /// Returns the address and token in use.
    pub fn target(&self) -> Arc<Target> {
        self.inner.wire.target()
    }

    /// Returns the names of the spaces that this client may read, without the shards of hash tables.
    pub async fn spaces(&self) -> Result<Vec<String>, Error> {
        #[derive(serde::Deserialize)]
        struct Reply {
            spaces: Vec<String>,
        }
        Ok(crate::table::parse::<Reply>(&self.get("/spaces").await?)?.spaces)
    }

    /// Reads a text at a path of the node outside of any space, such as `/healthz`, `/readyz` or `/metrics`.
    pub async fn get(&self, path: &str) -> Result<String, Error> {
        self.inner.wire.send(&Outgoing { path: path.into(), ..Outgoing::default() }).await
    }

    /// Posts JSON to a path of the node outside of any space, such as `/cluster`.
    pub async fn post(&self, path: &str, body: &Value) -> Result<String, Error> {
        let outgoing = Outgoing {
            method: Method::POST,
            path: path.into(),
            body: body.to_string().into(),
            ..Outgoing::default()
        };
        self.inner.wire.send(&outgoing).await
    }
}

/// A space of a node, and the agent that makes the calls, if there is one.
#[derive(Clone, Debug)]
pub struct Space {
    pub(crate) synod: Synod,
    pub(crate) name: Arc<str>,
    pub(crate) agent: Option<Arc<str>>,
    /// The request key of the next command.
    pub(crate) key: Option<Arc<str>>,
    /// The task that request keys belong to; `None`: the agent.
    pub(crate) keys_of: Option<u64>,
    /// The task whose labels and budgets pass to those that are pushed.
    pub(crate) parent: Option<u64>,
    /// The trace of its commands, if it is not that of the process.
    pub(crate) trace: Option<Arc<Trace>>,
    /// The hash table that gets the calls instead of the space.
    pub(crate) table: Option<Arc<str>>,
}

/// The outcome of one command of [`Space::first`].
#[derive(Clone, Debug)]
pub struct First {
    /// The position of the command in the list, from 0.
    pub n: usize,
    /// The reply or the refusal.
    pub outcome: Result<Value, Refusal>,
}

impl First {
    fn read(mut ended: Value) -> Result<First, Error> {
        let n = number(&ended, "n")? as usize;
        let outcome = match ended["reply"].take() {
            Value::Null => {
                Err(problem(&ended["refusal"].to_string(), json::read).ok_or_else(|| missing("reply"))?)
            }
            reply => Ok(reply),
        };
        Ok(First { n, outcome })
    }
}

impl Space {
    /// The name of the space.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// The same space, in which a request key is carried out once for this task, whichever agent holds it.
    ///
    /// The [key of a running step](crate::RunningStep::key) belongs to its task without this.
    pub fn with_keys_of(&self, task: u64) -> Space {
        Space { keys_of: Some(task), ..self.clone() }
    }

    /// The same space, in which pushed tasks get the labels and budgets of this task, also in a transaction.
    ///
    /// [`Run::space`](crate::Run::space) has this already.
    pub fn with_parent(&self, task: u64) -> Space {
        Space { parent: Some(task), ..self.clone() }
    }

    /// Fails if there is a request key, which this method cannot honour.
    pub(crate) fn refuse_key(&self, method: &str) -> Result<(), Error> {
        let text = || format!("`{method}` takes no request key; call it without `with_key`");
        self.key.as_ref().map_or(Ok(()), |_| Err(Fault::Setup(text()).into()))
    }

    /// The name of the agent, without its session.
    pub(crate) fn agent_name(&self) -> Option<&str> {
        self.agent.as_deref()?.split('@').next()
    }

    /// Whether both act as the same agent in the same space, through the same client.
    pub(crate) fn is_same_sender(&self, other: &Space) -> bool {
        Arc::ptr_eq(&self.synod.inner, &other.synod.inner)
            && (&self.name, self.agent_name()) == (&other.name, other.agent_name())
    }

    /// The same space, with its commands in this trace. An empty one changes nothing.
    pub fn traced(&self, trace: Trace) -> Space {
        let trace = (!trace.headers().is_empty()).then(|| Arc::new(trace));
        Space { trace: trace.or_else(|| self.trace.clone()), ..self.clone() }
    }

    pub(crate) fn parse_reply(&self, text: &str) -> Result<Value, Error> {
        (self.synod.inner.wire.read)(text).map_err(|_| Fault::Answer("the reply is not JSON".into()).into())
    }

    /// The client that this space belongs to.
    pub fn synod(&self) -> &Synod {
        &self.synod
    }

    /// Returns other spaces in which this queue has ready tasks, with their number. At most 5; spaces that cannot be read are left out.
    pub async fn ready_elsewhere(&self, queue: &str) -> Vec<(String, u64)> {
        self.elsewhere(queue, |stats| stats.ready).await
    }

    /// The same for spaces in which workers wait for this queue or hold its tasks.
    pub async fn workers_elsewhere(&self, queue: &str) -> Vec<(String, u64)> {
        self.elsewhere(queue, |stats| stats.claimers + stats.leased).await
    }

    async fn elsewhere(&self, queue: &str, count: fn(queue::StatsReply) -> u64) -> Vec<(String, u64)> {
        let mut found = Vec::new();
        for name in self.synod.spaces().await.unwrap_or_default() {
            if *name == *self.name || found.len() == ELSEWHERE_MAX {
                continue;
            }
            let stats = self.synod.space(&name).send(&queue::Stats { queue: queue.into() }).await;
            let counted = stats.map_or(0, count);
            if counted > 0 {
                found.push((name, counted));
            }
        }
        found
    }

    /// Acts as the agent with this name or handle, without joining.
    ///
    /// There is no session, so leases end only at their own deadline when the process dies.
    pub fn agent(&self, name: &str) -> Agent {
        let parent = self.parent.filter(|_| self.agent_name() == name.split('@').next());
        Agent { space: Space { agent: Some(name.into()), parent, ..self.clone() } }
    }

    /// Joins as an agent: opens a session and acts under its handle.
    pub async fn join(&self, join: Join) -> Result<Agent, Error> {
        // Joins under the agent's own name, because a credential may be limited to certain agents.
        let speaker = match &join.name {
            Some(name) => self.agent(name).space,
            None => self.clone(),
        };
        Ok(self.agent(&speaker.send(&join.verb()).await?.handle))
    }

    /// Carries out `machine.verb` with this JSON object and returns the reply.
    ///
    /// [`text_of`](crate::text_of) returns the exact text of a payload in the reply; [`exact`](crate::exact) sends one byte for byte.
    pub async fn call(&self, machine: &str, verb: &str, body: &Value) -> Result<Value, Error> {
        self.call_text(machine, verb, json::write(body)).await
    }

    /// The same with the fields as text. All typed calls end here.
    pub(crate) fn call_text(
        &self,
        machine: &str,
        verb: &str,
        body: String,
    ) -> Boxed<'_, Result<Value, Error>> {
        let call = self.request(machine, verb).body(body);
        Box::pin(async move { self.parse_reply(&call.send().await?) })
    }

    /// The path of `rest` in this space.
    pub(crate) fn path(&self, rest: &str) -> String {
        format!("/v1/{}/{rest}", encode(&self.name))
    }

    /// Reads all pages of a query and returns their rows.
    pub(crate) async fn pages(
        &self,
        machine: &str,
        verb: &str,
        mut fields: Value,
    ) -> Result<Vec<Value>, Error> {
        let mut all = Vec::new();
        loop {
            let mut page = self.call(machine, verb, &fields).await?;
            if let Value::Array(rows) = page[verb].take() {
                all.extend(rows);
            }
            fields["after"] = page["next"].take();
            if fields["after"].is_null() {
                return Ok(all);
            }
        }
    }

    /// Waits with several commands at once until the first one has a result. The others are withdrawn, and anything granted to them is given back.
    ///
    /// Give all of them the same `wait_ms`. The reply usually has one outcome, or several when they come at the same time.
    pub async fn first(&self, commands: &[(&str, Value)], key: Option<&str>) -> Result<Vec<First>, Error> {
        let commands: Vec<Value> = commands.iter().map(|(name, fields)| json!({ *name: fields })).collect();
        let body = json::write(&json!({ "commands": commands }));
        let text =
            self.request("space", "first").at_path(self.path("first")).body(body).key(key).send().await?;
        let Value::Array(ended) = self.parse_reply(&text)?["first"].take() else {
            return Err(missing("first"));
        };
        ended.into_iter().map(First::read).collect()
    }
}

/// An agent in a space. It has all methods of [`Space`].
#[derive(Clone, Debug)]
pub struct Agent {
    space: Space,
}

impl Deref for Agent {
    type Target = Space;
    fn deref(&self) -> &Space {
        &self.space
    }
}

impl Agent {
    /// The agent's name, or the handle `name@session` after joining.
    pub fn handle(&self) -> &str {
        self.space.agent.as_deref().unwrap_or_default()
    }

    /// The same agent, for one command with a request key of your own.
    ///
    /// The node carries out a key once for each agent. So a process that was killed can begin again under the same name and send the same commands, and nothing is done twice.
    /// Uploads, syncs, and the creation and drop of a table refuse a key, because each is several commands.
    pub fn with_key(&self, key: &str) -> Agent {
        Agent { space: Space { key: Some(key.into()), ..self.space.clone() } }
    }

    /// Keeps the session alive. Needed only when there is no other call for a while.
    pub async fn heartbeat(&self) -> Result<Value, Error> {
        self.ask(&agent::Heartbeat::default()).await
    }

    /// Keeps the session alive for as long as this call waits, without writing to the log. It ends with the connection, or after `wait`.
    pub async fn stay(&self, wait: std::time::Duration) -> Result<Value, Error> {
        let wait_ms = Some(wait.as_millis() as u64);
        self.ask(&agent::Heartbeat { wait_ms, ..Default::default() }).await
    }

    /// Ends the session and releases everything that is bound to it.
    pub async fn leave(&self) -> Result<Value, Error> {
        self.ask(&agent::Leave {}).await
    }
}
