//! The webhook sender: pushes the mail of agents with an endpoint by HTTP.
//!
//! ```text
//!   fold ── reply to carry ──▶ one task per message ──▶ look up, check ──▶ sign ──▶ connect, TLS ──▶ POST ──▶ answer
//!     ▲    (attempt started,      │ a slot,                │ a slot of                                           │
//!     │     durable)              │ fair shares            │ the address                                         │
//!     └───────────────────────────┴────────────────────────┴─────────────── report ◀─────────────────────────────┘
//! ```
//!
//! The fold decides what is pushed, when and how often, and when an endpoint is paused (`mail`, `push` and `webhooks` in `synod-core`). This module does what a fold cannot: wait, resolve names and use the network.
//! It uses the node through a `Handle`, like the HTTP API, and the loop never waits for it.
//!
//! Invariants:
//! - No request is sent before its attempt is durable.
//! - Only checked addresses are contacted, regardless of names, redirects and answers.
//! - Every attempt ends with a report or when its lease expires.
//! - There are no more messages in memory than slots.
//! - A failure of this node does not count against an endpoint.
//! - Answers are limited in size, and only their status and `Retry-After` are used.
//!
//! The push notifications of A2A take the same way; they have its form and credentials instead of a signature.
//!
//! For a space without endpoints, the sender writes nothing.
//! After a panic the sender restarts and the status reports it. Deliveries in progress continue, and the message that caused the panic ends as unknown when its lease expires.
//!
//! Retries, their schedule, circuit breakers and order are decided by the fold. Not supported: replies in the body of an answer, proxies, HTTP/2.
//!
//! Modules: `delivery` (one message), `slots` (limits of concurrency), `connect` (from URL to connection), `exchange` (request and answer), `payload` (the JSON body), `sign` (Standard Webhooks).

mod connect;
mod delivery;
mod exchange;
mod payload;
mod sign;
mod slots;

pub use connect::{Resolve, Say, System};

use connect::Connector;
use delivery::{Delivery, Loaded};
use payload::OutgoingBatch;
use slots::{PATIENCE, SlotPool};
use std::collections::BTreeMap;
use std::future::{Future, poll_fn};
use std::io::Write as _;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::pin::pin;
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;
use synod_core::catalogue::{self, Class};
use synod_core::entry::{Envelope, Request};
use synod_core::machines::mail::{Carry, Command, Pushes};
use synod_node::node::{Handle, Node, Notices, Submission};
use synod_node::support::task::Work;
use tokio::sync::watch;
use tokio::task::{AbortHandle, JoinError, JoinSet};
use tokio::time::{sleep, timeout};

/// Maximum number of messages, with their bodies, in one reply of the fold.
const LOAD_MAX: usize = 64;

/// How long the sender waits for messages before it asks again. This writes one entry per hour if nothing happens.
const WAIT_MS: u64 = 3_600_000;

/// The pause after a failure of this node.
const PAUSE: Duration = Duration::from_millis(250);

/// How long the status reports a restart of the sender.
const RESTART_NOTICE: Duration = Duration::from_secs(3_600);

/// Options of the webhook sender, with safe defaults.
#[derive(Clone)]
pub struct Options {
    /// Maximum number of deliveries in progress over all spaces; also the maximum number of messages in memory.
    pub slots: usize,
    /// Maximum number of deliveries in progress to one address, regardless of its name; for private addresses, to one port.
    pub slots_per_host: usize,
    /// Time limit for resolving a name, and for connecting including TLS. The limit for a whole delivery is a setting.
    pub connect_ms: u64,
    /// How many bytes of an answer's body are read.
    pub answer_max_bytes: usize,
    /// How long deliveries may continue after the sender was told to stop.
    pub stop_ms: u64,
    /// Resolves names.
    pub resolver: Arc<dyn Resolve>,
    /// Receives messages for operators. Default: standard error.
    pub say: Say,
}

impl Default for Options {
    fn default() -> Self {
        Options {
            slots: 256,
            slots_per_host: 32,
            connect_ms: 5_000,
            answer_max_bytes: 64 << 10,
            stop_ms: 2_000,
            resolver: Arc::new(System),
            // Standard error may be closed.
            say: Arc::new(|line| drop(writeln!(std::io::stderr(), "synod: {line}"))),
        }
    }
}

/// Delivers the mail of every space of `node` until `stop` is true, then releases the node.
pub fn run(node: Arc<Node>, options: Options, stop: watch::Receiver<bool>) -> Work {
    Box::pin(serve(node, options, stop))
}

async fn serve(node: Arc<Node>, options: Options, mut stop: watch::Receiver<bool>) {
    let say = options.say.clone();
    let common = Arc::new(Common {
        pool: SlotPool::new(options.slots, options.slots_per_host, PATIENCE),
        loaded: watch::Sender::new(0),
        connector: Connector::new(
            options.resolver.clone(),
            node.pushes_to_private(),
            options.connect_ms,
            say,
        ),
        notices: node.notices(),
        options,
    });
    let mut spaces = node.spaces_changed();
    let (mut known, mut senders) = (BTreeMap::<u32, AbortHandle>::new(), JoinSet::new());
    loop {
        spaces.mark_unchanged();
        let handles: BTreeMap<u32, Handle> = node.handles().into_iter().map(|it| (it.number(), it)).collect();
        // The sender of a deleted space would keep it in memory.
        known
            .iter()
            .filter(|(number, _)| !handles.contains_key(number))
            .for_each(|(_, sender)| sender.abort());
        known.retain(|number, _| handles.contains_key(number));
        while senders.try_join_next().is_some() {}
        for (number, handle) in handles {
            known.entry(number).or_insert_with(|| {
                let sender = SpaceSender { common: common.clone(), handle, under_way: JoinSet::new() };
                senders.spawn(Box::pin(sender.serve(stop.clone())) as Work)
            });
        }
        tokio::select! {
            () = stopped(&mut stop) => break,
            changed = spaces.changed() => if changed.is_err() { break },
        }
    }
    drop(node);
    while senders.join_next().await.is_some() {}
}

/// Shared by the senders of all spaces.
struct Common {
    pool: SlotPool,
    /// The number of messages in memory.
    loaded: watch::Sender<usize>,
    connector: Connector,
    notices: Arc<Notices>,
    options: Options,
}

/// The sender of one space.
struct SpaceSender {
    common: Arc<Common>,
    handle: Handle,
    under_way: JoinSet<()>,
}

impl SpaceSender {
    /// Runs the sender and restarts it after a panic, so that a bug with one message does not stop the others.
    async fn serve(mut self, mut stop: watch::Receiver<bool>) {
        while let Err(why) = caught(self.run(&mut stop)).await {
            let text = format!(
                "the webhook sender of `{}` panicked and was restarted: {why}; report this bug",
                self.handle.space()
            );
            (self.common.options.say)(&text);
            self.common.notices.raise("webhooks", text, RESTART_NOTICE);
            sleep(PAUSE).await;
        }
        let all = async { while self.under_way.join_next().await.is_some() {} };
        // Deliveries that are not finished by then are recorded as unknown after the next start.
        let _ = timeout(Duration::from_millis(self.common.options.stop_ms), all).await;
    }

    async fn run(&mut self, stop: &mut watch::Receiver<bool>) {
        let mut pushes = self.handle.pushes();
        loop {
            tokio::select! {
                () = stopped(stop) => return,
                // There is nothing to wait for until an agent has an endpoint.
                there = has_endpoint(&mut pushes) => if !there { return },
            }
            let load = {
                let SpaceSender { common, handle, under_way } = &mut *self;
                let mut load = pin!(load(common, handle));
                loop {
                    tokio::select! {
                        () = stopped(stop) => return,
                        Some(ended) = under_way.join_next() => resume_panic(ended),
                        load = &mut load => break load,
                    }
                }
            };
            match load {
                Some(load) => self.send(load),
                None => sleep(PAUSE).await,
            }
        }
    }

    fn send(&mut self, load: OutgoingBatch) {
        for outgoing in load.messages {
            let loaded = Loaded::one(&self.common.loaded);
            let delivery = Delivery { common: self.common.clone(), handle: self.handle.clone(), loaded };
            self.under_way.spawn(Box::pin(delivery.go(outgoing)) as Work);
        }
    }
}

/// Waits for the next messages to deliver. `None` after a fault of the node.
async fn load(common: &Common, handle: &Handle) -> Option<OutgoingBatch> {
    let slots = common.options.slots.max(1);
    // Messages that wait for a slot are in memory too, so take only as many as there are free slots.
    let loaded = *common.loaded.subscribe().wait_for(|loaded| *loaded < slots).await.ok()?;
    let max = (slots - loaded).min(LOAD_MAX) as u32;
    let carry = Command::Carry(Carry { max, wait_ms: Some(WAIT_MS) });
    let mut settled = handle.submit(own("carry", &carry)).await.ok()?;
    let load = serde_json::from_str(settled.json()?).ok()?;
    settled.written();
    Some(load)
}

/// Passes on the panic of a delivery, so that the sender restarts.
fn resume_panic(ended: Result<(), JoinError>) {
    if let Err(error) = ended
        && let Ok(panic) = error.try_into_panic()
    {
        resume_unwind(panic);
    }
}

/// The result of some work, or the message of its panic.
async fn caught<T>(work: impl Future<Output = T>) -> Result<T, String> {
    let mut work = pin!(work);
    poll_fn(|cx| match catch_unwind(AssertUnwindSafe(|| work.as_mut().poll(cx))) {
        Ok(poll) => poll.map(Ok),
        Err(panic) => Poll::Ready(Err(synod_node::node::panic_text(&*panic))),
    })
    .await
}

/// Resolves when the sender has to stop.
async fn stopped(stop: &mut watch::Receiver<bool>) {
    drop(stop.wait_for(|stop| *stop).await);
}

/// Waits until an agent has an endpoint; false if the space is closed.
async fn has_endpoint(pushes: &mut watch::Receiver<Pushes>) -> bool {
    pushes.wait_for(|pushes| pushes.endpoints > 0).await.is_ok()
}

/// A mail command from the node itself.
fn own(verb: &str, command: &Command<'_>) -> Submission {
    let mut request = Request::new(&Envelope::default());
    command.put(&mut request.bytes);
    let spec = catalogue::find("mail", verb).expect("mail has this command");
    Submission { request, class: Class::Reserved, agent: String::new(), key: None, deadline: None, spec }
}
