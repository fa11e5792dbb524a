//! The engine: openraft, its journal, and the calls for the loop of a space.

use crate::barriers::{self, Barriers};
use crate::group::{Decided, Group, MemberStatus, Status};
use crate::journal::Journal;
use crate::machine::{Machine, Queue};
use crate::network::{Connections, Network, Request, reply};
use crate::notes::Note;
use crate::seen::Seen;
use crate::timers::Timers;
use crate::types::{LogId, Member, Payload, Proposal, Types, Vote};
use crate::{Clock, Contacts, Wake, codec, locked};
use async_trait::async_trait;
use futures_util::future::{BoxFuture, FutureExt as _, TryFutureExt as _};
use openraft::errors::{ChangeMembershipError, ClientWriteError, Fatal, RaftError};
use openraft::raft::responder::Responder;
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, TransferLeaderRequest, VoteRequest, VoteResponse,
};
use openraft::rt::WatchReceiver as _;
use openraft::rt::deterministic_rng::DeterministicRng;
use openraft::{ChangeMembers, Config, LogIdOptionExt as _, Raft, SnapshotPolicy};
use openraft_rt_tokio::TokioRuntime;
use std::collections::{BTreeMap, BTreeSet};
use std::future::Future;
use std::io;
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::task::JoinHandle;
use tokio::time::Instant;

/// What an engine needs to start.
pub struct Options {
    /// The name of the space.
    pub space: String,
    /// The number of this member; never given to another one.
    pub id: u64,
    /// The seed of its random numbers.
    pub seed: u64,
    /// How many entries the space's log has, counted from the first of the cluster.
    pub taken: u64,
    /// What the node knows of the other members.
    pub contacts: Arc<Contacts>,
    /// The way to other members.
    pub network: Arc<dyn Network>,
    /// The time of the space.
    pub clock: Arc<dyn Clock>,
    /// Wakes the loop of the space.
    pub wake: Wake,
}

/// Notices that openraft refused an entry, because this member no longer leads.
pub struct Receipt {
    seen: Arc<Seen>,
    wake: Wake,
    is_committed: bool,
}

impl<T> Responder<Types, T> for Receipt {
    fn on_commit(&mut self, _: LogId) {
        self.is_committed = true;
    }

    fn on_complete(self, _: T) {
        if !self.is_committed {
            self.seen.leading.store(0, SeqCst);
            self.seen.stir();
            (self.wake)();
        }
    }
}

/// One member of the order of a space. See the [crate](crate).
pub struct Engine {
    raft: Raft<Types, Machine>,
    journal: Journal,
    queue: Arc<Mutex<Queue>>,
    seen: Arc<Seen>,
    barriers: Arc<Barriers>,
    wake: Wake,
    clock: Arc<dyn Clock>,
    seed: u64,
    /// The leader has other entries than those that this member knows to be decided.
    has_diverged: AtomicBool,
    tasks: Vec<JoinHandle<()>>,
}

/// A follower names its leader for this long after it has lost it, so that a short silence ends no request.
const SILENT: Duration = Duration::from_secs(2);

/// [`Timers`] decide when to send heartbeats and hold elections, and the network when a message has failed.
/// So openraft's timers are off, its limits for heartbeats and votes are long, and its leases never end.
fn config() -> Config {
    Config {
        cluster_name: "synod".to_owned(),
        enable_tick: false,
        heartbeat_interval: 10_000,
        election_timeout_min: 30_000,
        election_timeout_max: 20 * 365 * 86_400_000,
        snapshot_policy: SnapshotPolicy::Never,
        max_in_snapshot_log_to_keep: u64::MAX,
        broadcast_submitted_on_append: Some(true),
        // A restarted node may have lost decided entries that it had taken: another election returns them.
        enable_leader_restore: Some(false),
        // A member that comes back with an older disk gets its entries again; otherwise it would get none, and look healthy.
        allow_log_reversion: Some(true),
        ..Config::default()
    }
}

impl Engine {
    /// Starts a member from its journal. Call it within the runtime that shall run it.
    ///
    /// The futures of the engine are boxed, because a caller would otherwise compile openraft itself.
    pub fn start(options: Options, journal: Journal) -> BoxFuture<'static, io::Result<Engine>> {
        Box::pin(Engine::build(options, journal))
    }

    async fn build(options: Options, journal: Journal) -> io::Result<Engine> {
        let Options { space, id, seed, taken, contacts, network, clock, wake } = options;
        journal.decided(taken);
        let queue = Arc::new(Mutex::new(Queue { taken, stored: taken, ..Queue::default() }));
        let applied = journal.state().before(taken);
        let machine = Machine { journal: journal.clone(), queue: queue.clone(), wake: wake.clone(), applied };
        let config = Arc::new(config().validate().map_err(io::Error::other)?);
        let (seen, barriers) = (Arc::new(Seen::new(space, contacts)), Arc::new(Barriers::default()));
        let network = Connections { network, clock: clock.clone(), seen: seen.clone() };
        let built = Raft::new(id, config, network.clone(), journal.clone(), machine.clone());
        let raft = seeded(seed, built).await.map_err(io::Error::other)?;
        // From its first answer on, openraft reports the members.
        raft.is_initialized().await.map_err(io::Error::other)?;
        let confirm = barriers.clone().confirm(raft.clone(), seen.clone(), wake.clone());
        let tasks = vec![
            tokio::spawn(seeded(seed + 1, Timers::new(raft.clone(), machine, network, seed).run())),
            tokio::spawn(seeded(seed + 2, confirm)),
        ];
        Ok(Engine {
            raft,
            journal,
            queue,
            seen,
            barriers,
            wake,
            clock,
            seed,
            has_diverged: AtomicBool::new(false),
            tasks,
        })
    }

    /// Begins a cluster with these members. Only a member without entries can do that.
    pub fn begin(&self, members: BTreeMap<u64, Member>) -> BoxFuture<'_, io::Result<()>> {
        self.seen.state().members.clone_from(&members);
        self.seen.await_election(4);
        Box::pin(seeded(self.seed, self.raft.initialize(members)).map_err(io::Error::other))
    }

    /// Changes the members. Only one change can be under way, so this waits for the one before.
    async fn in_turn<T, F>(&self, change: impl Fn() -> F) -> io::Result<()>
    where
        F: Future<Output = Result<T, RaftError<Types, ClientWriteError<Types>>>>,
    {
        let mut tries = 0;
        loop {
            self.seen.stir();
            match seeded(self.seed, change()).await {
                Err(RaftError::APIError(ClientWriteError::ChangeMembershipError(
                    ChangeMembershipError::InProgress(_),
                ))) if tries < 200 => tries += 1,
                changed => return changed.map(drop).map_err(io::Error::other),
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    }

    /// Resolves when the protocol has ended, for whatever reason.
    pub fn ended(&self) -> BoxFuture<'static, ()> {
        let mut metrics = self.raft.server_metrics();
        Box::pin(async move { while metrics.changed().await.is_ok() {} })
    }

    /// Why the protocol has ended by itself; `None` if it runs, or was stopped.
    pub fn failure(&self) -> BoxFuture<'_, Option<String>> {
        Box::pin(self.raft.is_initialized().map(|known| match known {
            _ if self.has_diverged.load(SeqCst) => {
                Some("the others have replaced entries that were decided".to_owned())
            }
            Ok(_) | Err(Fatal::Stopped) => None,
            Err(fatal) => Some(fatal.to_string()),
        }))
    }

    fn vote(&self) -> Vote {
        self.raft.server_metrics().borrow_watched().vote
    }

    async fn append(
        &self,
        request: AppendEntriesRequest<Types>,
        time: Option<u64>,
    ) -> io::Result<AppendEntriesResponse<Types>> {
        let (has_entries, vote) = (!request.entries.is_empty(), self.vote());
        let mut ids = request.prev_log_id.iter().chain(request.entries.iter().map(|entry| &entry.log_id));
        // openraft does not compare entries that it knows to be committed.
        if request.vote >= vote && ids.any(|id| self.journal.state().contradicts(id)) {
            self.has_diverged.store(true, SeqCst);
            let _ = self.raft.shutdown().await;
        }
        // Before the reply, which waits for the disk.
        if request.vote >= vote {
            let (taken, mut state) = (self.taken(), self.seen.state());
            (state.heard, state.electing) = (Some(Instant::now()), None);
            state.lag.note(taken, request.leader_commit.next_index());
        }
        if has_entries || request.vote != vote || self.seen.state().lost.is_some() {
            self.seen.stir();
        }
        let is_full = async {
            while !(has_entries && self.journal.state().is_full()) {
                tokio::time::sleep(self.seen.contacts.timing.election()).await;
            }
        };
        let reply = tokio::select! {
            biased;
            () = is_full => return Err(io::ErrorKind::StorageFull.into()),
            reply = self.raft.append_entries(request) => reply.map_err(io::Error::other)?,
        };
        if let Some(time) = time.filter(|_| !matches!(reply, AppendEntriesResponse::HigherVote(_))) {
            self.clock.hear(time);
        }
        if has_entries && reply == AppendEntriesResponse::Success {
            self.seen.is_behind.store(false, SeqCst);
        }
        Ok(reply)
    }

    /// A leader that gets this question tells the member that it is there.
    fn pre_vote(&self, request: &VoteRequest<Types>) -> VoteResponse<Types> {
        self.seen.stir();
        let (vote, last) = (self.vote(), self.journal.state().last());
        let is_free = !self.seen.has_leader(&vote) && !self.seen.is_electing();
        VoteResponse::new(vote, last, is_free && request.last_log_id >= last)
    }

    async fn cast_vote(&self, mut request: VoteRequest<Types>) -> io::Result<VoteResponse<Types>> {
        self.seen.stir();
        // With this flag, openraft disregards the lease of the last leader.
        request.leadership_transfer |= !self.seen.has_leader(&self.vote());
        if request.leadership_transfer && request.last_log_id >= self.journal.state().last() {
            self.seen.await_election(1);
        }
        let reply = self.raft.vote(request).await.map_err(io::Error::other)?;
        if reply.vote_granted {
            self.seen.await_election(1);
        }
        Ok(reply)
    }

    async fn take_over(&self, request: TransferLeaderRequest<Types>) -> io::Result<()> {
        let (contacts, from) = (&self.seen.contacts, request.from_leader().leader_id().node_id);
        let is_older =
            |member: &MemberStatus| member.votes && member.id != from && contacts.of(member.id).is_older;
        if *request.to_node_id() == contacts.id && self.status().members.iter().any(is_older) {
            return Err(io::Error::other("a member with an older release has to lead"));
        }
        self.seen.state().handed_over = Some((from, Instant::now()));
        self.seen.await_election(1);
        self.raft.handle_transfer_leader(request).await.map_err(io::Error::other)?.map_err(io::Error::other)
    }
}

#[async_trait]
impl Group for Engine {
    fn leads(&self) -> Option<u64> {
        self.seen.leads()
    }

    fn propose(&self, entry: Vec<u8>) {
        let receipt = Receipt { seen: self.seen.clone(), wake: self.wake.clone(), is_committed: false };
        let proposed = self.raft.client_write_ff(Proposal(entry.into()), Some(receipt));
        // The channel has room for thousands, and a loop has a few entries in flight: this never waits.
        let _ = tokio::task::unconstrained(proposed).now_or_never();
        self.seen.stir();
    }

    fn next(&self) -> Option<Decided> {
        let mut queue = locked(&self.queue);
        queue.entries.front().filter(|entry| self.journal.state().has_flushed(&entry.log_id))?;
        let entry = queue.entries.pop_front()?;
        let index = entry.log_id.index();
        queue.taken = index + 1;
        let entry = match entry.payload {
            Payload::Normal(proposal) => Some(proposal.0),
            _ => None,
        };
        Some(Decided { index, entry })
    }

    fn took(&self, taken: u64) {
        locked(&self.queue).taken = taken;
    }

    fn has_news(&self) -> bool {
        let queue = locked(&self.queue);
        let ready =
            queue.entries.front().is_some_and(|entry| self.journal.state().has_flushed(&entry.log_id));
        ready || self.barriers.has_news(queue.taken)
    }

    fn stored(&self, before: u64) {
        locked(&self.queue).stored = before;
    }

    fn trimmed(&self, before: u64) {
        locked(&self.queue).trimmed = before;
    }

    fn cramp(&self, is_cramped: bool) {
        self.seen.is_cramped.store(is_cramped, SeqCst);
    }

    fn nudge(&self) {
        (self.wake)();
    }

    fn is_cramped(&self) -> bool {
        self.seen.is_cramped.load(SeqCst) || self.journal.state().is_full()
    }

    fn barrier(&self) -> u64 {
        self.barriers.start()
    }

    fn passed(&self) -> u64 {
        self.barriers.passed(self.taken())
    }

    fn taken(&self) -> u64 {
        locked(&self.queue).taken
    }

    async fn reached(&self) -> io::Result<u64> {
        self.leads().ok_or_else(|| io::Error::other("this member does not lead"))?;
        seeded(self.seed, barriers::reached(&self.raft, self.seen.contacts.timing.stall())).await
    }

    fn journal(&self) -> Option<Journal> {
        Some(self.journal.clone())
    }

    async fn handle(&self, message: &[u8]) -> io::Result<Vec<u8>> {
        let request = Request::decode(message).ok_or_else(|| io::Error::other("the message is malformed"))?;
        seeded(self.seed, async {
            Ok(match request {
                Request::Append(request, time) => reply::append(&self.append(request, time).await?),
                Request::Vote(request) => reply::vote(&self.cast_vote(request).await?),
                Request::PreVote(request) => reply::vote(&self.pre_vote(&request)),
                Request::Transfer(request) => self.take_over(request).await.map(|()| Vec::new())?,
                Request::Copy(_, last) => {
                    let has = last.is_none_or(|last| locked(&self.queue).taken > last.index());
                    self.seen.is_behind.store(!has, SeqCst);
                    if !has {
                        return Err(io::Error::other("this member is too far behind"));
                    }
                    codec::Writer::default().vote(&self.vote()).0
                }
            })
        })
        .await
    }

    async fn learn(&self, id: u64, member: Member) -> io::Result<()> {
        self.in_turn(|| self.raft.add_learner(id, member.clone(), false)).await
    }

    async fn describe(&self, id: u64, member: Member) -> io::Result<()> {
        let change = ChangeMembers::SetNodes(BTreeMap::from([(id, member)]));
        self.in_turn(|| self.raft.change_membership(change.clone(), true)).await
    }

    async fn promote(&self, id: u64) -> io::Result<()> {
        let add = ChangeMembers::AddVoterIds(BTreeSet::from([id]));
        self.seen.stir();
        let added = seeded(self.seed, self.raft.change_membership(add, true)).await;
        added.map(drop).map_err(io::Error::other)
    }

    async fn finish_change(&self) -> io::Result<()> {
        let same = ChangeMembers::AddVoterIds(BTreeSet::new());
        // An interrupted removal must not leave the removed member as a learner.
        let ended = seeded(self.seed, self.raft.change_membership(same, false)).await;
        ended.map(drop).map_err(io::Error::other)
    }

    fn seed(&self, before: u64) -> Option<Vec<u8>> {
        let Some(last) = before.checked_sub(1) else {
            return Some(Note::Kept(None, Default::default()).encode());
        };
        let (last, members) = self.journal.state().at(last)?;
        Some(Note::Kept(Some(last), members).encode())
    }

    async fn remove(&self, id: u64) -> io::Result<()> {
        let votes = self.status().members.iter().any(|member| member.id == id && member.votes);
        let change = match votes {
            true => ChangeMembers::RemoveVoters(BTreeSet::from([id])),
            false => ChangeMembers::RemoveNodes(BTreeSet::from([id])),
        };
        self.in_turn(|| self.raft.change_membership(change.clone(), false)).await
    }

    async fn transfer(&self, to: u64) -> io::Result<()> {
        if to == self.seen.contacts.id || self.leads().is_none() {
            return Ok(());
        }
        if !self.status().members.iter().any(|member| member.id == to && member.votes) {
            return Err(io::Error::other(format!(
                "member {to} does not vote yet; wait until it has caught up"
            )));
        }
        // openraft accepts no entry under this vote any more. If the member does not take over, there is an election.
        self.seen.state().transferred = Some(self.vote());
        self.seen.stir();
        seeded(self.seed, self.raft.trigger().transfer_leader(to)).await.map_err(io::Error::other)
    }

    fn is_behind(&self) -> bool {
        self.seen.is_behind.load(SeqCst)
    }

    fn status(&self) -> Status {
        let (taken, is_full, metrics) = (self.taken(), self.is_cramped(), self.raft.metrics());
        let metrics = metrics.borrow_watched();
        let has_leader = self.seen.has_leader(&metrics.vote);
        let (members, state) = (metrics.membership_config.membership(), self.seen.state());
        let each = members.nodes().map(|(id, member)| {
            let entries =
                metrics.replication.as_ref().map(|of| of.get(id).and_then(Option::as_ref).next_index());
            let (contact, follower) = (self.seen.contacts.of(*id), state.followers.get(id));
            // The node's heartbeats speak for the space if it has answered the last message.
            let is_well =
                follower.is_some_and(|it| it.answered == Some(contact.about.run)) && !contact.about.is_stuck;
            let heard = metrics.heartbeat.as_ref().and_then(|of| match is_well || *id == metrics.id {
                true => Some(contact.silence),
                false => Some(openraft::Instant::elapsed(&**of.get(id)?.as_ref()?)),
            });
            MemberStatus {
                id: *id,
                member: member.clone(),
                votes: members.get_joint_config().iter().any(|voters| voters.contains(id)),
                entries,
                heard_ms: heard.map(|heard| heard.as_millis() as u64),
                lag_ms: follower.zip(entries).map_or(0, |(follower, has)| follower.lag.ms(has)),
            }
        });
        let is_recent =
            |leader: u64| leader != metrics.id && state.lost.is_some_and(|at| at.elapsed() < SILENT);
        Status {
            id: metrics.id,
            term: metrics.current_term,
            leader: metrics.current_leader.filter(|leader| has_leader || is_recent(*leader)),
            elected: metrics.current_leader,
            entries: metrics.last_log_index.map_or(0, |last| last + 1),
            members: each.collect(),
            is_full,
            is_changing: members.get_joint_config().len() > 1,
            changed: metrics.membership_config.log_id().next_index(),
            undecided_ms: state.undecided.map_or(0, |since| since.elapsed().as_millis() as u64),
            lag_ms: state.lag.ms(taken),
        }
    }

    async fn stop(&self) {
        self.tasks.iter().for_each(JoinHandle::abort);
        self.seen.leading.store(0, SeqCst);
        let _ = self.raft.shutdown().await;
        let Seen { space, contacts, .. } = &*self.seen;
        contacts.claim(space, None);
        contacts.set_stuck(space, false);
        contacts.enrol(space, BTreeMap::new());
    }

    fn obstacle(&self) -> String {
        let (contacts, Status { members, undecided_ms, .. }) = (&self.seen.contacts, self.status());
        let voters: Vec<_> = members.iter().filter(|one| one.votes).map(|one| contacts.of(one.id)).collect();
        let lacks =
            |is: fn(&crate::Contact) -> bool| voters.iter().filter(|it| is(it)).count() * 2 <= voters.len();
        let why = match () {
            () if lacks(|it| it.answers) => "a majority of its nodes is missing",
            () if lacks(|it| it.answers && !it.about.is_stuck) => {
                "too many of its nodes wait for their disks"
            }
            () if undecided_ms > 0 => "no majority stores new entries",
            () => "an election is under way",
        };
        why.to_owned()
    }
}

impl Drop for Engine {
    fn drop(&mut self) {
        self.tasks.iter().for_each(JoinHandle::abort);
    }
}

/// Runs a future that may use random numbers.
fn seeded<F: Future>(seed: u64, future: F) -> impl Future<Output = F::Output> {
    DeterministicRng::<TokioRuntime>::scope(seed, future)
}
