//! Passes plain requests on to a leader, all over one connection, so that many share a write and a packet.
//!
//! ```text
//!   follower ── REQUEST and its bytes ──────▶ leader
//!            ◀─ RESPONSE or GRANT, and its bytes; or UNFIT ──
//!            ── DELIVERED, after a GRANT ───▶ the grant stays
//!            ── LEFT, at any time ──────────▶ the request is withdrawn, or its grant taken back
//! ```
//!
//! The frames are those of [`link`](synod_node::cluster::net::link); their body begins with one of these kinds.
//! Both sides send signs of life, and the leader begins with one.
//! If the connection ends, a grant stays until its lease does, because the client may have it.
//! A request that was not carried out this way takes the way of all others: [`forward`](super::forward).

mod leader;

use super::forward::{self, SLOW_LOOK};
use super::peer::unavailable;
use crate::http::Server;
use crate::http::wire::problem::No;
use std::collections::HashMap;
use std::io;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use synod_core::catalogue::Spec;
use synod_node::cluster::Cluster;
use synod_node::cluster::net::link::{read_frame, write_frame};
use synod_node::cluster::net::peers::{Peers, REQUESTS};
use synod_node::node::Handle;
use synod_node::support::mutex::locked;
use synod_node::support::task::spawn;
use synod_raft::Member;
use tokio::io::{AsyncWrite, AsyncWriteExt, BufReader, BufWriter};
use tokio::sync::{mpsc, oneshot};
use tokio::time::{sleep, timeout};

// From the follower.
const REQUEST: u8 = 0;
const DELIVERED: u8 = 1;
const LEFT: u8 = 2;
// From the leader.
const RESPONSE: u8 = 0;
const GRANT: u8 = 1;
const UNFIT: u8 = 2;

/// The size of the buffers of a connection.
const BUFFER: usize = 64 << 10;

/// What became of a request.
pub(crate) enum Passing {
    /// This member leads.
    Here,
    /// Nothing has happened, and it has to take the usual way.
    Unfit,
    /// The bytes of the response of this leader.
    Answered { response: Vec<u8>, leader: u64, ticket: Ticket },
}

enum Order {
    /// The reply is the body of a frame.
    Send {
        number: u64,
        to: Member,
        request: Vec<u8>,
        reply: oneshot::Sender<Vec<u8>>,
    },
    Tell(u64, u8),
}

type Orders = mpsc::UnboundedSender<Order>;

/// A request that was passed on. If it is dropped before it was delivered, the leader learns that.
#[derive(Debug)]
pub struct Ticket {
    number: u64,
    /// `None` if the leader has nothing left of the request.
    orders: Option<Orders>,
}

impl Ticket {
    /// The response was sent to the client.
    pub fn delivered(mut self) {
        self.tell(DELIVERED);
    }

    fn tell(&mut self, kind: u8) {
        let _ = self.orders.take().map(|orders| orders.send(Order::Tell(self.number, kind)));
    }
}

impl Drop for Ticket {
    fn drop(&mut self) {
        self.tell(LEFT);
    }
}

/// The connections of this member to leaders.
#[derive(Default)]
pub(crate) struct Batches {
    /// By the certificate of the member: its number, and the way to its connection.
    open: Mutex<HashMap<[u8; 32], (u64, Orders)>>,
    requests: AtomicU64,
    pub guests: super::guests::Guests,
}

impl Batches {
    fn to(&self, cluster: &Cluster, member: &Member) -> Option<(u64, Orders)> {
        let mut open = locked(&self.open);
        if let Some(known) = open.get(&member.certificate) {
            return Some(known.clone());
        }
        let id = cluster.member_with(&cluster.facts().locate(member).certificate)?;
        let (orders, taken) = mpsc::unbounded_channel();
        spawn(run(cluster.peers.clone(), cluster.contacts.timing.stall(), taken));
        open.retain(|_, (other, _)| *other != id && cluster.contacts.members().contains_key(other));
        open.insert(member.certificate, (id, orders.clone()));
        Some((id, orders))
    }

    /// The number of a member.
    pub(super) fn number_of(&self, cluster: &Cluster, member: &Member) -> Option<u64> {
        self.to(cluster, member).map(|(id, _)| id)
    }
}

impl Server {
    /// Whether this is a member that cannot simply answer for a space: it does not lead it, or the space is new.
    pub(crate) fn is_elsewhere(&self, space: &str, handle: &Handle) -> bool {
        let leads = |cluster: &Cluster| cluster.group(space).is_some_and(|group| group.leads().is_some());
        self.node.cluster().is_some_and(|cluster| handle.index().0 == 0 || !leads(cluster))
    }

    /// Whether the directory of a cluster with placement lists a space.
    pub(crate) fn is_listed(&self, space: &str) -> bool {
        self.node.cluster().is_some_and(|cluster| cluster.lists(space))
    }

    /// Has the leader answer these bytes of a request for a verb, with this query string.
    pub(crate) async fn pass_on(
        &self,
        space: &str,
        (spec, query): (&Spec, &str),
        request: &[u8],
    ) -> Result<Passing, No> {
        let Some(cluster) = self.node.cluster() else { return Ok(Passing::Here) };
        if forward::is_past(spec, query) || forward::is_stale(spec, query) || !forward::exists(cluster, space)
        {
            return Ok(Passing::Unfit);
        }
        let Some(member) = forward::leader(cluster, space).await? else {
            let is_ready = self.node.handle(space).is_ok_and(|handle| !self.is_elsewhere(space, &handle));
            return Ok(if is_ready { Passing::Here } else { Passing::Unfit });
        };
        let Some((leader, orders)) = self.batches.to(cluster, &member) else { return Ok(Passing::Unfit) };
        let (number, (reply, replied)) =
            (self.batches.requests.fetch_add(1, Relaxed) + 1, oneshot::channel());
        let _ = orders.send(Order::Send { number, to: member.clone(), request: request.to_vec(), reply });
        let mut ticket = Ticket { number, orders: Some(orders) };
        // A stopped machine may keep the connection open for a while.
        let replaced = async {
            sleep(SLOW_LOOK).await;
            forward::replaced(cluster, space, &member).await;
        };
        let replied = tokio::select! {
            biased;
            replied = replied => replied.ok().filter(|body| !body.is_empty()),
            () = replaced => None,
        };
        let mut response = replied.ok_or_else(|| unavailable("the leader of the space does not answer"))?;
        let kind = response.remove(0);
        ticket.orders.take_if(|_| kind != GRANT);
        Ok(if kind == UNFIT { Passing::Unfit } else { Passing::Answered { response, leader, ticket } })
    }
}

/// Keeps one connection, which is opened again when it is needed.
async fn run(peers: Arc<Peers>, silence: Duration, mut orders: mpsc::UnboundedReceiver<Order>) {
    while let Some(first) = orders.recv().await {
        let Order::Send { to, .. } = &first else { continue };
        let to = to.clone();
        let open = async {
            let mut stream = peers.open(&to, REQUESTS).await?;
            read_frame(&mut stream, 0, silence, || {}).await.map(|_| stream)
        };
        match open.await {
            Ok(stream) => drop(carry(stream, silence, first, &mut orders).await),
            Err(_) => {
                for order in std::iter::once(first).chain(std::iter::from_fn(|| orders.try_recv().ok())) {
                    if let Order::Send { reply, .. } = order {
                        let _ = reply.send(vec![UNFIT]);
                    }
                }
            }
        }
    }
}

/// Uses a connection until it fails. Requests without a reply fail with it.
async fn carry(
    stream: impl tokio::io::AsyncRead + AsyncWrite,
    silence: Duration,
    first: Order,
    orders: &mut mpsc::UnboundedReceiver<Order>,
) -> io::Result<()> {
    let ((from, to), waiting) = (tokio::io::split(stream), Mutex::new(HashMap::new()));
    let write = async {
        let (mut to, mut next) = (BufWriter::with_capacity(BUFFER, to), Some(first));
        while let Some(order) = next {
            match order {
                // Its client has left, or will try again.
                Order::Send { reply, .. } if reply.is_closed() => {}
                Order::Send { number, request, reply, .. } => {
                    locked(&waiting).insert(number, reply);
                    write_frame(&mut to, number, &[&[REQUEST], &request]).await?;
                }
                Order::Tell(number, kind) => {
                    locked(&waiting).remove(&number);
                    write_frame(&mut to, number, &[&[kind]]).await?;
                }
            }
            next = following(orders, &mut to, silence, || {}).await?;
        }
        Ok(())
    };
    let read = async {
        let mut from = BufReader::with_capacity(BUFFER, from);
        loop {
            let (number, body) = read_frame(&mut from, usize::MAX, silence, || {}).await?;
            let _ = locked(&waiting).remove(&number).map(|reply| reply.send(body));
        }
    };
    tokio::select! {
        ended = write => ended,
        ended = read => ended,
    }
}

/// The next thing to write. Until it comes, this sends what was written, calls `flushed`, and sends signs of life.
async fn following<T>(
    queue: &mut mpsc::UnboundedReceiver<T>,
    to: &mut (impl AsyncWrite + Unpin),
    silence: Duration,
    flushed: impl Fn(),
) -> io::Result<Option<T>> {
    if queue.is_empty() {
        // The tasks that are ready may add to this batch.
        tokio::task::yield_now().await;
    }
    if let Ok(next) = queue.try_recv() {
        return Ok(Some(next));
    }
    loop {
        to.flush().await?;
        flushed();
        match timeout(silence / 5, queue.recv()).await {
            Ok(next) => return Ok(next),
            Err(_) => write_frame(to, 0, &[]).await?,
        }
    }
}
