//! Messages between members: openraft's requests and replies in their binary form, over any transport.

mod pipeline;

use crate::Clock;
use crate::codec::{Reader, Writer};
use crate::seen::Seen;
use crate::types::{LogId, Member, Types, Vote};
use futures_util::future::BoxFuture;
use futures_util::stream::{BoxStream, Stream};
use openraft::errors::{RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{Backoff, RPCOption};
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, SnapshotResponse, StreamAppendResult, TransferLeaderRequest,
    TransferLeaderResponse, VoteRequest, VoteResponse,
};
use openraft::{RaftNetworkFactory, RaftNetworkV2};
use std::future::Future;
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// A reply in progress.
pub type Sent = Pin<Box<dyn Future<Output = io::Result<Vec<u8>>> + Send>>;

/// Carries messages to other members.
pub trait Network: Send + Sync + 'static {
    /// Sends a message and returns the reply. It fails when the connection breaks or makes no progress, and never because the message is large or the reply late.
    fn send(&self, to: u64, member: &Member, message: Vec<u8>) -> Sent;
}

/// Messages up to this size should reach a member in the order in which they were sent. If they do not, they are sent again.
pub const IN_ORDER_BYTES: usize = 32 << 10;

/// A request from another member.
pub enum Request {
    /// With the time of the space, in milliseconds.
    Append(AppendEntriesRequest<Types>, Option<u64>),
    Vote(VoteRequest<Types>),
    PreVote(VoteRequest<Types>),
    /// The leader no longer has entries that this member needs; it has them up to this one in its log.
    Copy(Vote, Option<LogId>),
    Transfer(TransferLeaderRequest<Types>),
}

fn vote_request(writer: Writer, request: &VoteRequest<Types>) -> Writer {
    let writer = writer.vote(&request.vote).log_id(request.last_log_id.as_ref());
    writer.tag(request.leadership_transfer as u8)
}

impl Request {
    pub fn encode(&self) -> Vec<u8> {
        match self {
            Request::Append(request, time) => {
                let head = Writer::default().tag(1).vote(&request.vote).log_id(request.prev_log_id.as_ref());
                let writer = head.log_id(request.leader_commit.as_ref());
                let writer = writer.list(request.entries.iter(), Writer::entry);
                time.iter().fold(writer, |writer, time| writer.number(*time))
            }
            Request::Vote(request) => vote_request(Writer::default().tag(2), request),
            Request::PreVote(request) => vote_request(Writer::default().tag(3), request),
            Request::Copy(vote, last) => Writer::default().tag(4).vote(vote).log_id(last.as_ref()),
            Request::Transfer(request) => {
                let writer =
                    Writer::default().tag(5).vote(request.from_leader()).number(*request.to_node_id());
                writer.log_id(request.last_log_id())
            }
        }
        .0
    }

    pub fn decode(bytes: &[u8]) -> Option<Request> {
        let mut reader = Reader(bytes);
        let vote_request = |reader: &mut Reader<'_>| {
            let mut request = VoteRequest::new(reader.vote()?, reader.log_id()?);
            request.leadership_transfer = reader.tag()? != 0;
            Some(request)
        };
        Some(match reader.tag()? {
            1 => {
                let request = AppendEntriesRequest {
                    vote: reader.vote()?,
                    prev_log_id: reader.log_id()?,
                    leader_commit: reader.log_id()?,
                    entries: reader.list(Reader::entry)?,
                };
                Request::Append(request, reader.number())
            }
            2 => Request::Vote(vote_request(&mut reader)?),
            3 => Request::PreVote(vote_request(&mut reader)?),
            4 => Request::Copy(reader.vote()?, reader.log_id()?),
            5 => Request::Transfer(TransferLeaderRequest::new(
                reader.vote()?,
                reader.number()?,
                reader.log_id()?,
            )),
            _ => return None,
        })
    }
}

/// The replies, as they are sent.
pub mod reply {
    use super::*;

    pub fn append(reply: &AppendEntriesResponse<Types>) -> Vec<u8> {
        match reply {
            AppendEntriesResponse::Success => Writer::default().tag(0),
            AppendEntriesResponse::PartialSuccess(upto) => Writer::default().tag(1).log_id(upto.as_ref()),
            AppendEntriesResponse::Conflict => Writer::default().tag(2),
            AppendEntriesResponse::HigherVote(vote) => Writer::default().tag(3).vote(vote),
        }
        .0
    }

    pub fn read_append(bytes: &[u8]) -> Option<AppendEntriesResponse<Types>> {
        let mut reader = Reader(bytes);
        Some(match reader.tag()? {
            0 => AppendEntriesResponse::Success,
            1 => AppendEntriesResponse::PartialSuccess(reader.log_id()?),
            2 => AppendEntriesResponse::Conflict,
            3 => AppendEntriesResponse::HigherVote(reader.vote()?),
            _ => return None,
        })
    }

    pub fn vote(reply: &VoteResponse<Types>) -> Vec<u8> {
        let writer = Writer::default().vote(&reply.vote).log_id(reply.last_log_id.as_ref());
        writer.tag(reply.vote_granted as u8).0
    }

    pub fn read_vote(bytes: &[u8]) -> Option<VoteResponse<Types>> {
        let mut reader = Reader(bytes);
        let (vote, last) = (reader.vote()?, reader.log_id()?);
        Some(VoteResponse::new(vote, last, reader.tag()? != 0))
    }
}

/// How long a message waits for a silent member. After a failure, the journal may drop what that member lacks.
const WAIT: Duration = Duration::from_secs(2);

/// The way to all members; creates the connections that openraft asks for.
#[derive(Clone)]
pub struct Connections {
    pub network: Arc<dyn Network>,
    pub clock: Arc<dyn Clock>,
    pub seen: Arc<Seen>,
}

impl Connections {
    /// Sends a request to the current address of a member.
    pub async fn send(&self, id: u64, request: &Request) -> io::Result<Vec<u8>> {
        let member = self.seen.state().members.get(&id).cloned().ok_or(io::ErrorKind::NotFound)?;
        self.network.send(id, &member, request.encode()).await
    }
}

fn unreachable(why: &str) -> Unreachable<Types> {
    Unreachable::new(&io::Error::other(why))
}

/// What became of a message with entries.
type Appended = Result<StreamAppendResult<Types>, RPCError<Types>>;

/// The way to one member.
pub struct Connection {
    all: Connections,
    id: u64,
}

impl RaftNetworkFactory<Types> for Connections {
    type Network = Connection;

    async fn new_client(&mut self, id: u64, member: &Member) -> Connection {
        self.seen.state().members.entry(id).or_insert_with(|| member.clone());
        Connection { all: self.clone(), id }
    }
}

/// A message from a leader that is on its way. It counts as failed unless it is answered.
struct Underway<'c> {
    to: &'c Connection,
    /// It has entries, and has left.
    has_entries: bool,
    answered: Option<u64>,
}

impl Drop for Underway<'_> {
    fn drop(&mut self) {
        let seen = &self.to.all.seen;
        let mut state = seen.state();
        let follower = state.followers.entry(self.to.id).or_default();
        follower.carried -= usize::from(self.has_entries);
        follower.carrying = follower.carrying.filter(|_| follower.carried > 0);
        if std::mem::replace(&mut follower.answered, self.answered).is_some() && self.answered.is_none() {
            seen.stir();
        }
    }
}

impl Connection {
    /// Leaves out the entries that the member had when it voted. Returns whether there were any.
    ///
    /// A new leader searches for the end of each follower's journal by sending old entries, and commits nothing until then.
    /// A wrong guess is safe, because the member checks the entry before those that remain.
    fn shorten(&self, request: &mut AppendEntriesRequest<Types>) -> bool {
        let Some(had) = self.all.seen.state().followers.get(&self.id).and_then(|it| it.voted_with) else {
            return false;
        };
        let known = request.entries.partition_point(|it| it.log_id <= had && it.log_id.index <= had.index);
        let last = request.entries.drain(..known).next_back();
        last.inspect(|last| request.prev_log_id = Some(last.log_id)).is_some()
    }

    async fn append(
        &self,
        mut request: AppendEntriesRequest<Types>,
    ) -> Result<AppendEntriesResponse<Types>, RPCError<Types>> {
        let is_shortened = self.shorten(&mut request);
        let (seen, has_entries) = (&self.all.seen, !request.entries.is_empty());
        let (mut underway, mut run) = (Underway { to: self, has_entries: false, answered: None }, 0);
        let request = || {
            if has_entries {
                let mut state = seen.state();
                let follower = state.followers.entry(self.id).or_default();
                follower.carrying.get_or_insert_with(Instant::now);
                follower.carried += 1;
                underway.has_entries = true;
            }
            run = seen.contacts.of(self.id).about.run;
            // It would apply entries that it cannot read, and end with an error.
            request.leader_commit.take_if(|_| seen.is_retiring(self.id));
            Request::Append(request, self.all.clock.now())
        };
        let reply = self.ask(request, reply::read_append).await?;
        underway.answered = Some(run);
        if is_shortened && reply == AppendEntriesResponse::Conflict {
            seen.state().followers.entry(self.id).or_default().voted_with = None;
            return Err(unreachable("the member needs the whole message").into());
        }
        Ok(reply)
    }

    /// Builds and sends a request once the member answers, so that a dead one costs nothing.
    async fn ask<T>(
        &self,
        request: impl FnOnce() -> Request,
        read: impl FnOnce(&[u8]) -> Option<T>,
    ) -> Result<T, Unreachable<Types>> {
        let contacts = &self.all.seen.contacts;
        let (mut changes, deadline) = (contacts.changes(), Instant::now() + WAIT);
        while !contacts.of(self.id).answers {
            let _ = tokio::time::timeout_at(deadline, changes.changed())
                .await
                .map_err(|it| Unreachable::new(&it))?;
        }
        let reply = self.all.send(self.id, &request()).await.map_err(|error| Unreachable::new(&error))?;
        read(&reply).ok_or_else(|| unreachable("the reply is malformed"))
    }
}

impl RaftNetworkV2<Types> for Connection {
    type SnapshotData = ();

    fn backoff(&self) -> Option<Backoff> {
        Some(Backoff::new((0..).map(|nth: u32| Duration::from_millis(25 << nth.min(5)))))
    }

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        _: RPCOption,
    ) -> Result<AppendEntriesResponse<Types>, RPCError<Types>> {
        self.append(request).await
    }

    fn stream_append<'s, S>(
        &'s mut self,
        input: S,
        _: RPCOption,
    ) -> BoxFuture<'s, Result<BoxStream<'s, Appended>, RPCError<Types>>>
    where
        S: Stream<Item = AppendEntriesRequest<Types>> + Send + Unpin + 'static,
    {
        Box::pin(std::future::ready(Ok(pipeline::replies(self, input))))
    }

    async fn vote(
        &mut self,
        request: VoteRequest<Types>,
        _: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        let reply = self.ask(|| Request::Vote(request), reply::read_vote).await?;
        self.all.seen.state().followers.entry(self.id).or_default().voted_with = reply.last_log_id;
        Ok(reply)
    }

    /// Asks the member to copy the space. It confirms once it has the entries.
    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: openraft::alias::SnapshotOf<Types, ()>,
        _: impl Future<Output = ReplicationClosed> + Send + 'static,
        _: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        let request = Request::Copy(vote, snapshot.meta.last_log_id);
        let vote = self.ask(|| request, |bytes| Reader(bytes).vote()).await?;
        Ok(SnapshotResponse::new(vote))
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<Types>,
        _: RPCOption,
    ) -> Result<TransferLeaderResponse<Types>, RPCError<Types>> {
        Ok(self.ask(|| Request::Transfer(request), |_| Some(Ok(()))).await?)
    }
}
