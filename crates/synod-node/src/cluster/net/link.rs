//! Carries the messages of all spaces to a member over two connections: one for small messages, one for large ones.
//!
//! ```text
//!   frame      length u32 · number u64 · body           number 0: no message, only a sign of life
//!   request    length u8 · space · base u64 · generation u64 · message       no space: the node's heartbeat
//!   reply      0 · bytes, or 1 · the text of an error
//! ```
//!
//! Messages are handed to their groups in the order of their arrival.
//! Replies come in any order, and a caller that gives up leaves the connection as it is.
//! A connection ends when nothing has arrived on it for [`Timing::stall`](synod_raft::Timing::stall).
//! The receiver of a large message sends signs of life while it reads, so no message has a deadline.

use super::peers::{LINK, Peers};
use crate::support::line::Stream;
use crate::support::mutex::locked;
use crate::support::task::Work;
use futures_util::future::{BoxFuture, FutureExt as _};
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::convert::Infallible;
use std::io::{self, ErrorKind};
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use synod_raft::{Contacts, IN_ORDER_BYTES, Member, Network, Sent, Way};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, BufReader, BufWriter};
use tokio::runtime::Handle;
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

/// No frame of a link is longer.
const FRAME_MAX: usize = 64 << 20;
/// The shortest and the longest pause before connecting again.
const AGAIN: (Duration, Duration) = (Duration::from_millis(25), Duration::from_millis(400));

/// Tells spaces with the same name apart.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Origin {
    /// The last position of the log before its group began.
    pub base: u64,
    /// How many spaces of this name were deleted before.
    pub generation: u64,
}

/// A message that has arrived.
pub struct Received {
    /// Empty for the node's heartbeat.
    pub space: String,
    /// Which space of that name.
    pub origin: Origin,
    /// For the group of the space.
    pub message: Vec<u8>,
}

struct Call {
    member: Member,
    received: Received,
    reply: oneshot::Sender<io::Result<Vec<u8>>>,
}

/// The connections of this node to other members.
pub(crate) struct Links {
    peers: Arc<Peers>,
    contacts: Arc<Contacts>,
    runtime: Handle,
    /// By member, and whether it is for large messages.
    open: Mutex<BTreeMap<(u64, bool), mpsc::UnboundedSender<Call>>>,
    /// Members that do not know this node.
    strangers: Arc<Mutex<BTreeSet<u64>>>,
}

/// The network of one space; without a name, that of the node's heartbeats.
pub(crate) struct Route {
    pub links: Arc<Links>,
    pub space: String,
    pub origin: Origin,
}

impl Network for Route {
    fn send(&self, to: u64, member: &Member, message: Vec<u8>) -> Sent {
        let ((reply, replied), is_large) = (oneshot::channel(), message.len() > IN_ORDER_BYTES);
        let received = Received { space: self.space.clone(), origin: self.origin, message };
        let mut open = locked(&self.links.open);
        let link = open.entry((to, is_large)).or_insert_with(|| self.links.start(to));
        let _ = link.send(Call { member: member.clone(), received, reply });
        Box::pin(async move { replied.await.map_err(|_| ErrorKind::ConnectionReset)? })
    }
}

impl Links {
    pub fn new(peers: Arc<Peers>, contacts: Arc<Contacts>, runtime: Handle) -> Links {
        Links { peers, contacts, runtime, open: Mutex::default(), strangers: Arc::default() }
    }

    fn start(&self, to: u64) -> mpsc::UnboundedSender<Call> {
        let (send, calls) = mpsc::unbounded_channel();
        let (peers, contacts, strangers) =
            (self.peers.clone(), self.contacts.clone(), self.strangers.clone());
        self.runtime.spawn(Box::pin(Link { to, peers, contacts, strangers, calls }.run()) as Work);
        send
    }

    /// Closes the connections to nodes that are not members any more.
    pub fn retain(&self, is_member: impl Fn(u64) -> bool) {
        locked(&self.open).retain(|(id, _), _| is_member(*id));
    }

    /// Whether a member has said that this node is none.
    pub fn is_refused_by(&self, id: u64) -> bool {
        locked(&self.strangers).contains(&id)
    }
}

/// One connection, which is opened again when it is needed.
struct Link {
    to: u64,
    peers: Arc<Peers>,
    contacts: Arc<Contacts>,
    strangers: Arc<Mutex<BTreeSet<u64>>>,
    calls: mpsc::UnboundedReceiver<Call>,
}

impl Link {
    async fn run(mut self) {
        let mut pause = AGAIN.0;
        while let Some(first) = self.calls.recv().await {
            let begun = Instant::now();
            match self.peers.open(&first.member, LINK).await {
                Ok(stream) => drop(self.carry(Box::pin(stream), first).await),
                Err(_) => drop(first),
            }
            while self.calls.try_recv().is_ok() {}
            pause = if begun.elapsed() > AGAIN.1 { AGAIN.0 } else { AGAIN.1.min(pause * 2) };
            sleep(pause).await;
        }
    }

    /// Uses a connection until it fails. Calls without a reply fail with it.
    async fn carry(&mut self, stream: Pin<Box<dyn Stream>>, first: Call) -> io::Result<()> {
        let ((from, to), waiting) = (tokio::io::split(stream), Mutex::new(HashMap::new()));
        let Link { to: id, contacts, strangers, calls, .. } = self;
        let write = async {
            let (mut to, mut next) = (BufWriter::new(to), Some(first));
            for number in 1.. {
                let Some(Call { received: Received { space, origin, message }, reply, .. }) = next else {
                    break;
                };
                if !reply.is_closed() {
                    locked(&waiting).insert(number, reply);
                    let (base, generation) = (origin.base.to_le_bytes(), origin.generation.to_le_bytes());
                    let parts = [&[space.len() as u8], space.as_bytes(), &base, &generation, &message];
                    write_frame(&mut to, number, &parts).await?;
                }
                if calls.is_empty() {
                    to.flush().await?;
                }
                next = calls.recv().await;
            }
            Ok(())
        };
        let read = async {
            let (mut from, mut is_known) = (BufReader::new(from), false);
            loop {
                let (number, mut body) =
                    read_frame(&mut from, FRAME_MAX, contacts.timing.stall(), || {}).await?;
                if number == 0 && !body.is_empty() {
                    locked(strangers).insert(*id);
                    return Err(ErrorKind::PermissionDenied.into());
                }
                if !std::mem::replace(&mut is_known, true) {
                    locked(strangers).remove(id);
                }
                // The reply to a heartbeat says more about the member, and comes first.
                if contacts.of(*id).answers {
                    contacts.hear(*id, Way::Out);
                }
                let Some(reply) = locked(&waiting).remove(&number) else { continue };
                let status = body.drain(..body.len().min(1)).next();
                let _ = reply.send(match status {
                    Some(0) => Ok(body),
                    _ => Err(io::Error::other(String::from_utf8_lossy(&body))),
                });
            }
        };
        tokio::select! {
            ended = write => ended,
            ended = read => ended,
        }
    }
}

/// Answers a message. An error of the outer result ends the connection.
pub type Answer<'a> = &'a (dyn Fn(Received) -> io::Result<BoxFuture<'static, io::Result<Vec<u8>>>> + Sync);

/// Serves the connection of a member until it ends.
pub async fn serve(stream: Pin<Box<dyn Stream>>, contacts: &Contacts, id: u64, answer: Answer<'_>) {
    let ((from, to), (replies, mut outgoing)) = (tokio::io::split(stream), mpsc::unbounded_channel());
    let is_reading = AtomicBool::new(false);
    let read = async {
        let (mut from, mut working) = (BufReader::with_capacity(64 << 10, from), JoinSet::new());
        let progress = || {
            is_reading.store(true, Relaxed);
            contacts.hear(id, Way::In);
        };
        loop {
            // An idle connection for large messages ends; the other one has heartbeats.
            let (number, body) =
                read_frame(&mut from, FRAME_MAX, contacts.timing.stall() * 12, progress).await?;
            let (mut reply, replies) =
                (answer(request(body).ok_or(ErrorKind::InvalidData)?)?, replies.clone());
            // Tasks start in any order, so the first step is taken here.
            match tokio::task::unconstrained(&mut reply).now_or_never() {
                Some(ready) => drop(replies.send((number, ready))),
                None => drop(
                    working.spawn(Box::pin(async move { drop(replies.send((number, reply.await))) }) as Work),
                ),
            }
            while working.try_join_next().is_some() {}
        }
    };
    let write = async {
        let (mut to, mut written) = (BufWriter::new(to), Instant::now());
        loop {
            match timeout(contacts.timing.heartbeat(), outgoing.recv()).await.ok().flatten() {
                Some((number, Ok(bytes))) => write_frame(&mut to, number, &[&[0], &bytes]).await?,
                Some((number, Err(error))) => {
                    write_frame(&mut to, number, &[&[1], error.to_string().as_bytes()]).await?
                }
                None if is_reading.swap(false, Relaxed)
                    || written.elapsed() > contacts.timing.stall() / 5 =>
                {
                    write_frame(&mut to, 0, &[]).await?
                }
                None => continue,
            }
            if outgoing.is_empty() {
                to.flush().await?;
                written = Instant::now();
            }
        }
    };
    let _: io::Result<Infallible> = tokio::select! {
        ended = read => ended,
        ended = write => ended,
    };
}

/// Tells a node that it is no member.
pub async fn refuse(mut stream: Pin<Box<dyn Stream>>) -> io::Result<()> {
    write_frame(&mut stream, 0, &[b"no member"]).await?;
    stream.flush().await?;
    // Closing with unread bytes would reset the connection, and lose the frame.
    timeout(AGAIN.1, tokio::io::copy(&mut stream, &mut tokio::io::sink())).await?.map(drop)
}

fn request(mut body: Vec<u8>) -> Option<Received> {
    let (length, rest) = body.split_first()?;
    let (space, rest) = rest.split_at_checked(usize::from(*length))?;
    let (base, rest) = rest.split_first_chunk()?;
    let (generation, rest) = rest.split_first_chunk()?;
    let origin = Origin { base: u64::from_le_bytes(*base), generation: u64::from_le_bytes(*generation) };
    let (space, head) = (String::from_utf8(space.to_vec()).ok()?, body.len() - rest.len());
    body.drain(..head);
    Some(Received { space, origin, message: body })
}

/// Writes a frame whose body has these parts.
pub async fn write_frame(to: &mut (impl AsyncWrite + Unpin), number: u64, parts: &[&[u8]]) -> io::Result<()> {
    to.write_u32_le(parts.iter().map(|part| part.len() as u32).sum()).await?;
    to.write_u64_le(number).await?;
    for part in parts {
        to.write_all(part).await?;
    }
    Ok(())
}

/// Reads a frame, and calls `progress` for each piece. It fails if no byte comes for the time of `silence`.
pub async fn read_frame(
    from: &mut (impl AsyncRead + Unpin),
    bytes_max: usize,
    silence: Duration,
    progress: impl Fn(),
) -> io::Result<(u64, Vec<u8>)> {
    let head = async { io::Result::Ok((from.read_u32_le().await? as usize, from.read_u64_le().await?)) };
    let (length, number) = timeout(silence, head).await??;
    if length > bytes_max {
        return Err(ErrorKind::InvalidData.into());
    }
    let (mut body, mut filled) = (vec![0; length], 0);
    while filled < length {
        match timeout(silence, from.read(&mut body[filled..])).await?? {
            0 => return Err(ErrorKind::UnexpectedEof.into()),
            read => filled += read,
        }
        progress();
    }
    Ok((number, body))
}
