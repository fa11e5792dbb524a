//! A space that other nodes keep. This node is a proxy: it has no log, and passes on what a loop would do.
//!
//! ```text
//!   every API ─▶ Handle ─▶ submit · ask · listen ─▶ Remote ─▶ the nodes of a council
//! ```
//!
//! A wait ends when its caller is gone, and a grant that is not delivered is taken back, as in a local space.
//! Requests with the same key take turns, so that the withdrawal of one attempt cannot hit the next.

use super::queues::channel::{LoopChannel, Message};
use super::queues::intake::Item;
use super::queues::pending::{Outcome, Settled};
use super::queues::replies::{Guard, gives_back};
use crate::common::event::{Cursor, Event};
use crate::common::fault::{AskError, Fault};
use crate::common::request::{Answer, Asked, At};
use crate::space::shared::Shared;
use crate::space::shared::rights::Rights;
use crate::support::mutex::locked;
use crate::support::random::dice;
use crate::support::task::{Work, spawn};
use std::collections::HashMap;
use std::pin::{Pin, pin};
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;
use synod_core::entry::Request;
use synod_core::ids::{Index, Millis};
use synod_core::machines::space::Absent;
use tokio::sync::{mpsc, oneshot};

/// The pause before the other nodes are asked again after a fault, or for news that no caller waits for.
const AGAIN: Duration = Duration::from_millis(200);

/// A boxed future.
pub type Later<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// The nodes that keep a space. Every result is one that the proxy may believe.
pub trait Remote: Send + Sync {
    /// The ID of the space.
    fn id(&self) -> String;

    /// The principal that all callers act as.
    fn principal(&self) -> &str;

    /// A secret for the salts of requests with a key; the same after a restart.
    fn secret(&self) -> [u8; 32];

    /// Carries out a request under a random number. The flag tells whether the reply grants something.
    fn submit<'a>(&'a self, nonce: u64, request: &'a Request) -> Later<'a, Result<(Settled, bool), Fault>>;

    /// Withdraws the request whose number is the `ticket`; with an `agent`, also what it granted. True if the request will never be answered.
    fn withdraw(&self, absent: Absent) -> Later<'_, Result<bool, Fault>>;

    /// Answers a query as of `min_index` or later, or as of `at`.
    fn ask(&self, query: Vec<u8>, min_index: u64, at: Option<At>) -> Later<'_, Result<Answer, AskError>>;

    /// Some of the events after a cursor and up to an index.
    fn events(&self, after: Cursor, until: u64) -> Later<'_, Result<Page, Fault>>;

    /// Waits until the space has passed an index, and returns one that it has reached. A fault says what is wrong at present.
    fn news(&self, after: u64) -> Later<'_, Result<u64, Fault>>;

    /// Their health, as it was seen last.
    fn report(&self) -> Report;
}

/// The health of a [`Remote`].
#[derive(Default)]
pub struct Report {
    /// The copy of the space on this machine, if it has one.
    pub replica: Option<crate::common::status::SpaceStatus>,
    /// Problems that need an operator.
    pub warnings: Vec<String>,
    /// Metrics: name, help and value.
    pub gauges: Vec<(&'static str, &'static str, u64)>,
}

/// Consecutive events.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Page {
    /// The events that the principal may read.
    pub events: Vec<Event>,
    /// Where the next page begins.
    pub cursor: Cursor,
    /// Whether the index that was asked for is reached.
    pub is_last: bool,
}

/// Held by the request whose turn it is.
type Turn = tokio::sync::Mutex<()>;

/// A [`Remote`], and the runtime of its tasks.
pub(crate) struct Proxy {
    remote: Arc<dyn Remote>,
    runtime: tokio::runtime::Handle,
    /// A lock for each agent and request key in use.
    turns: Mutex<HashMap<(String, String), Weak<Turn>>>,
}

/// Makes `shared` a space that `remote` keeps, for callers with this token.
pub(crate) fn start(
    mut shared: Shared,
    remote: Arc<dyn Remote>,
    token: [u8; 32],
    runtime: &tokio::runtime::Handle,
) -> (Arc<Shared>, LoopChannel) {
    let _ = shared.id.set(remote.id().into());
    shared.publish_rights(Rights::of_proxy(remote.principal(), token, remote.secret()));
    let proxy = Arc::new(Proxy { remote, runtime: runtime.clone(), turns: Mutex::default() });
    shared.proxy = Some(proxy.clone());
    let (shared, (to, mut inbox)) = (Arc::new(shared), mpsc::unbounded_channel());
    proxy.spawn(proxy.clone().follow(shared.clone()));
    let (space, passes) = (shared.clone(), proxy.clone());
    proxy.spawn(async move {
        while let Some(message) = inbox.recv().await {
            if let Message::Submit(_, item) = message {
                spawn(passes.clone().submit(space.clone(), *item));
            }
        }
    });
    (shared, LoopChannel { to, space: 0 })
}

/// Publishes that the space has reached an index. Queries that wait are repeated after every entry.
fn reach(shared: &Shared, index: u64) {
    shared.numbers.index.at_least(index);
    shared.news.announced.iter().for_each(|announced| announced.at_least(index));
    shared.news.wake_all(index);
    shared.news.index.send_if_modified(|newest| index > std::mem::replace(newest, index.max(*newest)));
}

impl Proxy {
    fn spawn(&self, work: impl Future<Output = ()> + Send + 'static) {
        self.runtime.spawn(Box::pin(work) as Work);
    }

    async fn follow(self: Arc<Self>, shared: Arc<Shared>) {
        loop {
            let news = self.remote.news(shared.numbers.index.get()).await;
            shared.degrade("council", news.as_ref().err().map(Fault::to_string));
            news.iter().for_each(|index| reach(&shared, *index));
            if news.is_err() || shared.news.index.receiver_count() == 0 {
                tokio::time::sleep(AGAIN).await;
            }
        }
    }

    async fn submit(self: Arc<Self>, shared: Arc<Shared>, item: Item) {
        let (class, bytes) = (item.submission.class, item.size());
        let turn = item.submission.key.clone().map(|key| self.turn((item.submission.agent.clone(), key)));
        let _turn = match &turn {
            Some(turn) => Some(turn.lock().await),
            None => None,
        };
        if !item.answer.is_closed() {
            self.carry_out(&shared, item).await;
        }
        shared.queues.depth(class).leave(bytes);
    }

    fn turn(&self, key: (String, String)) -> Arc<tokio::sync::Mutex<()>> {
        let mut turns = locked(&self.turns);
        turns.retain(|_, turn| turn.strong_count() > 0);
        turns.get(&key).and_then(Weak::upgrade).unwrap_or_else(|| {
            let turn = Arc::default();
            turns.insert(key, Arc::downgrade(&turn));
            turn
        })
    }

    async fn carry_out(&self, shared: &Shared, Item { submission, mut answer, .. }: Item) {
        let nonce = (dice() << 32 | dice()) >> 11;
        let wait = Absent { ticket: Index(nonce), agent: "".into(), key: None };
        let mut sent = pin!(self.remote.submit(nonce, &submission.request));
        let ended = tokio::select! {
            ended = &mut sent => ended,
            () = answer.closed(), if submission.spec.waits() => match self.remote.withdraw(wait.clone()).await {
                Ok(false) => sent.await,
                Ok(true) | Err(_) => return,
            },
        };
        let (mut settled, grants) = match ended {
            Ok(decided) => decided,
            Err(fault) => return drop(answer.send(Err(fault))),
        };
        reach(shared, settled.index.0);
        let (to, mut unwritten) = mpsc::unbounded_channel();
        if grants && gives_back(submission.spec, submission.key.is_some()) {
            let agent = submission.agent.split('@').next().unwrap_or_default().into();
            let absent = Absent { agent, key: submission.key.as_deref().map(Into::into), ..wait };
            settled.guard = Some(Guard::new(&Arc::default(), &LoopChannel { to, space: 0 }, absent));
        } else {
            drop(to);
        }
        drop(answer.send(Ok(settled)));
        if let Some(Message::Unwritten(_, absent)) = unwritten.recv().await {
            // If this fails, the grant stays until its lease ends.
            let _ = self.remote.withdraw(*absent).await;
        }
    }

    /// Answers a query from state that is at least as new as all that this proxy has seen.
    pub fn ask(&self, shared: &Arc<Shared>, query: Vec<u8>, min_index: Option<u64>, at: Option<At>) -> Asked {
        let ((answer, asked), remote, shared) = (oneshot::channel(), self.remote.clone(), shared.clone());
        self.spawn(async move {
            let min_index = min_index.unwrap_or(0).max(shared.numbers.index.get());
            let answered = remote.ask(query, min_index, at).await;
            answered.iter().for_each(|answer| reach(&shared, answer.index.0));
            let _ = answer.send(answered);
        });
        Asked(asked)
    }

    /// The events after a cursor, as they come.
    pub fn listen(&self, shared: &Shared, mut cursor: Cursor) -> mpsc::Receiver<Event> {
        let ((to, events), remote, mut news) =
            (mpsc::channel(256), self.remote.clone(), shared.news.index.subscribe());
        let follow = async move {
            let gone = to.clone();
            let mut read = cursor.index.saturating_sub(1);
            let pages = async {
                while let Ok(until) = news.wait_for(|index| *index > read).await.map(|index| *index) {
                    let Ok(page) = remote.events(cursor, until).await else {
                        tokio::time::sleep(AGAIN).await;
                        continue;
                    };
                    (cursor, read) = (page.cursor, if page.is_last { until } else { read });
                    for event in page.events {
                        let _ = to.send(event).await;
                    }
                }
            };
            tokio::select! {
                () = pages => {}
                () = gone.closed() => {}
            }
        };
        self.spawn(follow);
        events
    }
}

impl Settled {
    /// An outcome that other nodes have decided.
    pub fn remote(index: Index, time: Millis, outcome: Outcome) -> Settled {
        Settled { index, time, outcome, guard: None }
    }
}
