//! Serves the other members and the clients. The key of a connection is its caller.

use super::answers::{self, Decided};
use super::{Common, Input};
use crate::call::STRANGER;
use crate::call::{self, Call, Heard, Refused, Replied, Said, Status, Trouble};
use crate::net::{self, Frame};
use crate::request::{self, Checked};
use crate::{Key, now};
use bytes::Bytes;
use serde_json::value::RawValue;
use std::collections::HashMap;
use std::io;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use synod_core::catalogue;
use synod_core::council::MEMBERS;
use synod_core::entry::Request;
use synod_node::mutex::locked;
use synod_node::node::{AskError, At, Cursor, Handle, Node, Outcome};
use synod_node::task::blocking;
use tokio::io::BufReader;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc, oneshot};
use tokio::task::JoinSet;
use tokio::time::timeout;

/// The most connections that have not shown a key yet.
const HANDSHAKES_MAX: usize = 256;
/// The most connections of one key.
const CONNECTIONS_MAX: usize = 16;
/// The bytes of open calls on one connection; each call counts as at least [`CALL_BYTES`].
const OPEN_BYTES: usize = 32 << 20;
const CALL_BYTES: usize = 4 << 10;
/// How long a call waits for an index.
const BEHIND: Duration = Duration::from_secs(5);
/// The most events in an answer.
const EVENTS_MAX: usize = 512;

type Cannot = (Trouble, String);

/// See the [module](self).
pub(super) struct Server {
    common: Arc<Common>,
    node: Arc<Node>,
    handle: Handle,
    inputs: mpsc::UnboundedSender<Input>,
    connections: Mutex<HashMap<Key, Arc<Semaphore>>>,
    /// Queries of past state fold the log again, so one runs at a time.
    past: Semaphore,
}

fn not_now(why: impl ToString) -> Cannot {
    (Trouble::NotNow, why.to_string())
}

impl Server {
    pub fn new(
        common: Arc<Common>,
        node: Arc<Node>,
        handle: Handle,
        inputs: mpsc::UnboundedSender<Input>,
    ) -> Server {
        Server { common, node, handle, inputs, connections: Mutex::default(), past: Semaphore::new(1) }
    }

    pub async fn accept(self: Arc<Self>, listener: TcpListener) {
        let acceptor = net::acceptor(&self.common.home.roll.lineage(), &self.common.home.identity);
        let (handshakes, mut tasks) = (Arc::new(Semaphore::new(HANDSHAKES_MAX)), JoinSet::new());
        while let Ok(handshake) = handshakes.clone().acquire_owned().await {
            while tasks.try_join_next().is_some() {}
            match listener.accept().await {
                Ok((stream, _)) => {
                    drop(tasks.spawn(self.clone().connection(acceptor.clone(), stream, handshake)))
                }
                // Such as too many open files.
                Err(_) => tokio::time::sleep(Duration::from_millis(100)).await,
            }
        }
    }

    async fn connection(
        self: Arc<Self>,
        acceptor: tokio_rustls::TlsAcceptor,
        stream: TcpStream,
        handshake: OwnedSemaphorePermit,
    ) -> io::Result<()> {
        stream.set_nodelay(true)?;
        let stream = timeout(net::HANDSHAKE, acceptor.accept(stream)).await??;
        let shown = stream.get_ref().1.peer_certificates().and_then(|shown| net::key_of(shown.first()?));
        let key = shown.ok_or(io::ErrorKind::InvalidData)?;
        let ((mut from, to), (frames, mut outgoing)) = (tokio::io::split(stream), mpsc::channel::<Frame>(16));
        let (_, name) = timeout(net::HANDSHAKE, net::read(&mut from, 200)).await??;
        let principal = Arc::<str>::from(String::from_utf8_lossy(&name));
        if !self.is_member(&key) && !self.handle.is_token_of(&principal, &key) {
            let _ = frames.try_send((0, Bytes::from_static(STRANGER.as_bytes())));
            drop(frames);
            net::write(to, &mut outgoing).await?;
            // Closing with unread bytes would reset the connection before the client has read the reason.
            return timeout(net::HANDSHAKE, tokio::io::copy(&mut from, &mut tokio::io::sink()))
                .await?
                .map(drop);
        }
        let room = locked(&self.connections)
            .entry(key)
            .or_insert_with(|| Arc::new(Semaphore::new(CONNECTIONS_MAX)))
            .clone();
        let _room = room.try_acquire().map_err(io::Error::other)?;
        drop(handshake);
        let reading = async {
            let (mut from, open, mut calls) =
                (BufReader::new(from), Arc::new(Semaphore::new(OPEN_BYTES)), JoinSet::new());
            loop {
                let (number, bytes) = net::read(&mut from, net::FRAME_MAX).await?;
                let permit = open.clone().acquire_many_owned(bytes.len().max(CALL_BYTES) as u32).await;
                let permit = permit.map_err(io::Error::other)?;
                while calls.try_join_next().is_some() {}
                match Call::read(&bytes) {
                    Ok(Call::Peer(message)) if self.is_member(&key) => {
                        self.pass(Input::Peer(key, message, permit))
                    }
                    call if number > 0 => drop(calls.spawn(self.clone().call(
                        (principal.clone(), key),
                        (number, bytes),
                        call.ok(),
                        frames.clone(),
                        permit,
                    ))),
                    _ => {}
                }
            }
        };
        tokio::select! {
            ended = reading => ended,
            ended = net::write(to, &mut outgoing) => ended,
        }
    }

    /// Whether this is a member or about to be one, as of the newest entry or of a newer invitation.
    fn is_member(&self, key: &Key) -> bool {
        let is_wanted =
            self.common.wanted.borrow().iter().flat_map(|it| &it.members).any(|it| it.key == *key);
        let (roll, invited) = (self.common.roll.borrow(), &self.common.home.roll);
        is_wanted
            || roll.member(key).is_some()
            || invited.number > roll.number && invited.member(key).is_some()
    }

    fn pass(&self, input: Input) {
        let _ = self.inputs.send(input);
        self.node.knock();
    }

    async fn call(
        self: Arc<Self>,
        (principal, key): (Arc<str>, Key),
        (number, bytes): Frame,
        call: Option<Call>,
        to: mpsc::Sender<Frame>,
        _open: OwnedSemaphorePermit,
    ) {
        let Common { space, home, conduct, .. } = &*self.common;
        let said = match &call {
            None => Some(Said::Cannot(Trouble::Never, "it does not know this call".to_owned())),
            Some(call) => match conduct.invent(call) {
                None => conduct.answer(
                    call,
                    self.answer(principal, &key, call)
                        .await
                        .unwrap_or_else(|(trouble, why)| Said::Cannot(trouble, why)),
                ),
                invented => invented,
            },
        };
        if let Some(said) = said {
            let _ = to.send((number, call::seal(space, &home.identity.signer, &bytes, &said).into())).await;
        }
    }

    async fn answer(&self, principal: Arc<str>, key: &Key, call: &Call) -> Result<Said, Cannot> {
        if *call == Call::Status && self.is_member(key) {
            return Ok(self.status());
        }
        if self.handle.index().0 == 0 {
            return Err(not_now("it has no entry yet"));
        }
        // The key of a member signs motions, whatever has become of its principal.
        let is_for_motions =
            matches!(call, Call::Submit(_) | Call::Members(_) | Call::Chosen) && self.is_member(key);
        if !is_for_motions && !self.handle.is_token_of(&principal, key) {
            // A successor knows its new members only from its first entry on.
            let entries = locked(&self.common.status).entries;
            if self.common.home.roll.successions.iter().any(|it| entries <= it.entries) {
                return Err(not_now("it has not taken over the log yet"));
            }
            return Err((Trouble::Stranger, STRANGER.to_owned()));
        }
        match call {
            Call::Submit(request) => self.submit(request.clone()).await,
            Call::Ask(query, min_index, at) => self.ask(principal, query.clone(), *min_index, *at).await,
            Call::Events(after, until) => self.events(principal, *after, *until).await,
            Call::News(after) => {
                let _ = self.reach(after.saturating_add(1)).await;
                Ok(Said::News(self.handle.index().0, self.common.roll.borrow().number))
            }
            Call::Members(number) => {
                let roll = self.common.roll.borrow();
                if roll.number >= *number {
                    Ok(Said::Members(roll.to_string()))
                } else {
                    Err(not_now("it is behind"))
                }
            }
            Call::Chosen => {
                let (wanted, roll) = (self.common.wanted.borrow().clone(), self.common.roll.borrow().clone());
                Ok(Said::Members(
                    wanted.map(|it| roll.with(it.number, &it.members)).unwrap_or(roll).to_string(),
                ))
            }
            Call::Outcome(index, request) => self.recall(*index, self.check(request.clone())?).await,
            Call::Renew(nonce, for_ms, bytes) => self.renew(&principal, *nonce, *for_ms, bytes.clone()).await,
            Call::Status => Ok(self.status()),
            Call::Peer(_) => Err((Trouble::Never, "only members vote".to_owned())),
        }
    }

    fn status(&self) -> Said {
        let release = (env!("CARGO_PKG_VERSION").to_owned(), synod_core::fold::FOLD_VERSION);
        Said::Status(Status { clock: now().0, release, ..locked(&self.common.status).clone() })
    }

    /// A member that is behind must not answer: together with a liar, its refusal would be believed.
    async fn reach(&self, index: u64) -> Result<(), Cannot> {
        let reached = timeout(BEHIND, self.handle.news().wait_for(|newest| *newest >= index))
            .await
            .is_ok_and(|it| it.is_ok());
        if reached { Ok(()) } else { Err(not_now(format!("it has not reached index {index}"))) }
    }

    fn check(&self, request: Request) -> Result<Checked, Cannot> {
        request::check(&self.common.space, request).map_err(|why| (Trouble::Never, why.text.into_owned()))
    }

    async fn renew(&self, principal: &str, nonce: u64, for_ms: u64, bytes: Vec<u8>) -> Result<Said, Cannot> {
        let (withdrawal, (caller, waits)) =
            (self.check(Request { bytes, ..Request::default() })?, oneshot::channel());
        if withdrawal.spec.verb != "withdraw"
            || *withdrawal.principal != *principal
            || withdrawal.request.size() > CALL_BYTES
        {
            return Err((Trouble::Never, "this is no withdrawal of the caller".to_owned()));
        }
        self.pass(Input::Renew(nonce, for_ms, Box::new(withdrawal), caller));
        let waits = waits.await.map_err(|_| not_now("it is stopping"))?;
        waits.then_some(Said::Renewed).ok_or((Trouble::Never, "the request does not wait".to_owned()))
    }

    async fn recall(&self, index: u64, request: Checked) -> Result<Said, Cannot> {
        let missing = || (Trouble::Never, format!("the request has not ended at index {index}"));
        self.reach(index).await.map_err(|_| missing())?;
        let (_turn, common, handle) = (self.past.acquire().await, self.common.clone(), self.handle.clone());
        let found = off_thread(move || answers::recall(&common.home, &handle, &request, index)).await?;
        self.tell(&*found.map_err(not_now)?.ok_or_else(missing)?).await
    }

    async fn submit(&self, request: Request) -> Result<Said, Cannot> {
        let checked = self.check(request)?;
        let (caller, ended) = oneshot::channel();
        self.pass(Input::Submit(Box::new(checked), caller));
        let decided = ended
            .await
            .map_err(|_| not_now("it is stopping"))?
            .map_err(|(trouble, why)| (trouble, why.to_owned()))?;
        self.tell(&decided).await
    }

    async fn tell(&self, decided: &Decided) -> Result<Said, Cannot> {
        let (index, time, mut rendered) = decided.clone();
        if !rendered.holes.is_empty() {
            let handle = self.handle.clone();
            rendered = off_thread(move || handle.complete(&mut rendered).map(|()| rendered))
                .await?
                .map_err(not_now)?;
        }
        let (json, first) = match rendered.outcome {
            Outcome::Replied { json } => (json, None),
            Outcome::Repeated { json, index_of_first } => (json, Some(index_of_first.0)),
            Outcome::Refused { refusal, current } => {
                return Ok(Said::Refused(Refused::of(refusal, current, index.0, time.0)));
            }
            Outcome::Void | Outcome::Resp(_) => {
                return Err((Trouble::Never, "the request was void".to_owned()));
            }
        };
        let reply = RawValue::from_string(json).map_err(not_now)?;
        Ok(Said::Replied(Replied {
            index: index.0,
            time: time.0,
            reply,
            first,
            holds: rendered.grants,
            cut: false,
        }))
    }

    async fn ask(
        &self,
        principal: Arc<str>,
        query: Vec<u8>,
        min_index: u64,
        at: Option<At>,
    ) -> Result<Said, Cannot> {
        let spec = query.first_chunk().and_then(|[machine, verb]| catalogue::verb(*machine, *verb));
        let spec = spec.filter(|spec| spec.is_query() && spec.is_public());
        let spec = spec.ok_or((Trouble::Never, "it does not have this query".to_owned()))?;
        // No motion can ask, and a member has the whole log anyway.
        let is_owner = self.common.roll.borrow().members.iter().any(|it| *it.name == *principal);
        let principal =
            if is_owner && spec.right == catalogue::Right::Admin { MEMBERS.into() } else { principal };
        self.reach(min_index.max(if let Some(At::Index(index)) = at { index } else { 0 })).await?;
        let answer = match at {
            None => self.handle.ask(&principal, query, spec, None).await,
            Some(at) => {
                let (_turn, handle) = (self.past.acquire().await, self.handle.clone());
                off_thread(move || handle.ask_at(&principal, &query, spec, at)).await?
            }
        };
        match answer {
            Ok(it) => {
                let reply = RawValue::from_string(it.json).map_err(not_now)?;
                Ok(Said::Replied(Replied {
                    index: it.index.0,
                    time: it.time.0,
                    reply,
                    first: None,
                    holds: it.waiting,
                    cut: it.cut,
                }))
            }
            Err(AskError::Refused(refusal)) => Ok(Said::Refused(Refused::of(refusal, None, 0, 0))),
            Err(AskError::Fault(fault)) => Err(not_now(fault.code())),
        }
    }

    async fn events(&self, principal: Arc<str>, after: Cursor, until: u64) -> Result<Said, Cannot> {
        self.reach(until).await?;
        let handle = self.handle.clone();
        let page = off_thread(move || handle.page(&principal, after, until, EVENTS_MAX)).await?;
        let page = page.map_err(|_| not_now("it cannot read its event log"))?;
        let heard = page
            .events
            .into_iter()
            .map(|it| Heard((it.cursor.index, it.cursor.n), it.time, it.name(), it.agent, it.trace, it.data));
        Ok(Said::Events(heard.collect(), (page.cursor.index, page.cursor.n), page.is_last))
    }
}

async fn off_thread<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T, Cannot> {
    blocking(work).await.ok_or_else(|| not_now("it cannot read its log"))
}
