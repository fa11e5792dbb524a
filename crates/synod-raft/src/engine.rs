//! The engine: openraft, its journal, and the calls for the loop of a space.

use crate::group::{Decided, Group, MemberStatus, Status};
use crate::journal::Journal;
use crate::machine::{Machine, Queue};
use crate::network::{Connections, Network, Request, reply};
use crate::notes::Note;
use crate::types::{LogId, Member, Payload, Proposal, Types};
use crate::{Clock, Wake, codec, locked};
use async_trait::async_trait;
use futures_util::future::{BoxFuture, FutureExt as _, TryFutureExt as _};
use openraft::errors::{ChangeMembershipError, ClientWriteError, Fatal, RaftError};
use openraft::raft::AppendEntriesResponse;
use openraft::raft::responder::Responder;
use openraft::rt::WatchReceiver as _;
use openraft::rt::deterministic_rng::DeterministicRng;
use openraft::{ChangeMembers, Config, Raft, ReadPolicy, ServerState, SnapshotPolicy};
use openraft_rt_tokio::TokioRuntime;
use std::collections::{BTreeMap, BTreeSet};
use std::future::Future;
use std::io;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::SeqCst};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::sync::Notify;
use tokio::task::JoinHandle;
use tokio::time::Instant;

/// Bytes of entries that the journal keeps for members that are behind. A member further behind copies the space's files.
const RETAIN: usize = 64 << 20;

/// The intervals of heartbeats and elections.
#[derive(Clone, Copy, Debug)]
pub struct Timing {
    /// The leader sends a heartbeat at this interval, in milliseconds.
    pub heartbeat_ms: u64,
    /// Without one for three to four times this time, in milliseconds, another member wants to lead.
    pub election_ms: u64,
    /// A leader that no majority has answered for this time, in milliseconds, ceases to lead.
    pub alone_ms: u64,
}

impl Default for Timing {
    fn default() -> Timing {
        Timing { heartbeat_ms: 100, election_ms: 150, alone_ms: 600 }
    }
}

/// What an engine needs to start.
pub struct Options {
    /// The number of this member; never given to another one.
    pub id: u64,
    /// The seed of its random numbers.
    pub seed: u64,
    /// How many entries the space's log has, counted from the first of the cluster.
    pub taken: u64,
    /// Heartbeats and elections.
    pub timing: Timing,
    /// The way to other members.
    pub network: Arc<dyn Network>,
    /// The time of the space.
    pub clock: Arc<dyn Clock>,
    /// Wakes the loop of the space.
    pub wake: Wake,
}

/// Whether this member leads, as its loop sees it.
#[derive(Default)]
struct Leading {
    /// The number of the current leadership; zero if there is none.
    number: AtomicU64,
    /// An entry was refused, so the loop has to begin again.
    refused: Notify,
}

/// Notices that openraft refused an entry, for example because no majority has answered recently.
pub struct Receipt {
    leading: Arc<Leading>,
    wake: Wake,
    is_committed: bool,
}

impl<T> Responder<Types, T> for Receipt {
    fn on_commit(&mut self, _: LogId) {
        self.is_committed = true;
    }

    fn on_complete(self, _: T) {
        if !self.is_committed {
            self.leading.number.store(0, SeqCst);
            self.leading.refused.notify_one();
            (self.wake)();
        }
    }
}

/// Barriers of queries: numbers that rise.
#[derive(Default)]
struct Barriers {
    started: AtomicU64,
    passed: AtomicU64,
    /// A confirmed barrier, and the number of entries that must be taken before it passes.
    confirmed: Mutex<Option<(u64, u64)>>,
    asked: Notify,
}

/// One member of the order of a space. See the [crate](crate).
pub struct Engine {
    raft: Raft<Types, Machine>,
    journal: Journal,
    queue: Arc<Mutex<Queue>>,
    leading: Arc<Leading>,
    barriers: Arc<Barriers>,
    wake: Wake,
    clock: Arc<dyn Clock>,
    seed: u64,
    /// The leader no longer has the next entries for this member.
    is_behind: AtomicBool,
    /// The space's log had no room for the last entry.
    is_cramped: AtomicBool,
    /// When a leader last sent a message.
    heard: Mutex<Instant>,
    tasks: Vec<JoinHandle<()>>,
}

/// A leader that was silent for this long is probably gone, even if no other one can be elected.
const SILENT: Duration = Duration::from_secs(3);

fn config(timing: Timing) -> Config {
    Config {
        cluster_name: "synod".to_owned(),
        heartbeat_interval: timing.heartbeat_ms,
        election_timeout_min: timing.election_ms,
        election_timeout_max: timing.election_ms * 2,
        snapshot_policy: SnapshotPolicy::Never,
        max_in_snapshot_log_to_keep: u64::MAX,
        broadcast_submitted_on_append: Some(true),
        enable_pre_vote: Some(true),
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
        let Options { id, seed, taken, timing, network, clock, wake } = options;
        journal.decided(taken);
        let queue = Arc::new(Mutex::new(Queue { taken, stored: taken, ..Queue::default() }));
        let applied = journal.state().before(taken);
        let machine = Machine { journal: journal.clone(), queue: queue.clone(), wake: wake.clone(), applied };
        let config = config(timing).validate().map_err(io::Error::other)?;
        let built =
            Raft::new(id, Arc::new(config), Connections(network, clock.clone()), journal.clone(), machine);
        let raft = seeded(seed, built).await.map_err(io::Error::other)?;
        let (leading, barriers) = (Arc::new(Leading::default()), Arc::new(Barriers::default()));
        let lost = Duration::from_millis(timing.alone_ms);
        let watch = Watch {
            raft: raft.clone(),
            journal: journal.clone(),
            queue: queue.clone(),
            leading: leading.clone(),
        };
        let confirm = confirm(raft.clone(), barriers.clone(), wake.clone());
        let tasks = vec![
            tokio::spawn(seeded(seed + 1, watch.run(lost, wake.clone()))),
            tokio::spawn(seeded(seed + 2, confirm)),
        ];
        Ok(Engine {
            raft,
            journal,
            queue,
            leading,
            barriers,
            wake,
            clock,
            seed,
            is_behind: AtomicBool::new(false),
            is_cramped: AtomicBool::new(false),
            heard: Mutex::new(Instant::now()),
            tasks,
        })
    }

    /// Begins a cluster with these members. Only a member without entries can do that.
    pub fn begin(&self, members: BTreeMap<u64, Member>) -> BoxFuture<'_, io::Result<()>> {
        Box::pin(seeded(self.seed, self.raft.initialize(members)).map_err(io::Error::other))
    }

    /// Changes the members. Only one change can be under way, so this waits for the one before.
    async fn in_turn<T, F>(&self, change: impl Fn() -> F) -> io::Result<()>
    where
        F: Future<Output = Result<T, RaftError<Types, ClientWriteError<Types>>>>,
    {
        let mut tries = 0;
        loop {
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
        let mut metrics = self.raft.metrics();
        Box::pin(async move { while metrics.changed().await.is_ok() {} })
    }

    /// Why the protocol has ended by itself; `None` if it runs, or was stopped.
    pub fn failure(&self) -> BoxFuture<'_, Option<String>> {
        Box::pin(self.raft.is_initialized().map(|known| match known {
            Ok(_) | Err(Fatal::Stopped) => None,
            Err(fatal) => Some(fatal.to_string()),
        }))
    }
}

#[async_trait]
impl Group for Engine {
    fn leads(&self) -> Option<u64> {
        Some(self.leading.number.load(SeqCst)).filter(|number| *number > 0)
    }

    fn propose(&self, entry: Vec<u8>) {
        let receipt = Receipt { leading: self.leading.clone(), wake: self.wake.clone(), is_committed: false };
        let proposed = self.raft.client_write_ff(Proposal(entry.into()), Some(receipt));
        // The channel has room for thousands, and a loop proposes one entry at a time: this never waits.
        let _ = proposed.now_or_never();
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
        ready || locked(&self.barriers.confirmed).is_some_and(|(_, needs)| needs <= queue.taken)
    }

    fn stored(&self, before: u64) {
        locked(&self.queue).stored = before;
    }

    fn cramp(&self, is_cramped: bool) {
        self.is_cramped.store(is_cramped, SeqCst);
    }

    fn nudge(&self) {
        (self.wake)();
    }

    fn is_cramped(&self) -> bool {
        self.is_cramped.load(SeqCst) || self.journal.state().is_full()
    }

    fn barrier(&self) -> u64 {
        let number = self.barriers.started.fetch_add(1, SeqCst) + 1;
        self.barriers.asked.notify_one();
        number
    }

    fn passed(&self) -> u64 {
        let taken = locked(&self.queue).taken;
        if let Some((number, _)) = locked(&self.barriers.confirmed).take_if(|(_, needs)| *needs <= taken) {
            self.barriers.passed.store(number, SeqCst);
        }
        self.barriers.passed.load(SeqCst)
    }

    fn taken(&self) -> u64 {
        locked(&self.queue).taken
    }

    async fn reached(&self) -> io::Result<u64> {
        let confirmed = seeded(self.seed, self.raft.get_read_linearizer(ReadPolicy::ReadIndex)).await;
        Ok(confirmed.map_err(io::Error::other)?.read_log_id().index() + 1)
    }

    fn journal(&self) -> Option<Journal> {
        Some(self.journal.clone())
    }

    async fn handle(&self, message: &[u8]) -> io::Result<Vec<u8>> {
        let request = Request::decode(message).ok_or_else(|| io::Error::other("the message is malformed"))?;
        seeded(self.seed, async {
            Ok(match request {
                Request::Append(request, time) => {
                    *locked(&self.heard) = Instant::now();
                    let has_entries = !request.entries.is_empty();
                    let reply = self.raft.append_entries(request).await.map_err(io::Error::other)?;
                    if let Some(time) =
                        time.filter(|_| !matches!(reply, AppendEntriesResponse::HigherVote(_)))
                    {
                        self.clock.hear(time);
                    }
                    if has_entries && reply == AppendEntriesResponse::Success {
                        self.is_behind.store(false, SeqCst);
                    }
                    reply::append(&reply)
                }
                Request::Vote(request) => {
                    reply::vote(&self.raft.vote(request).await.map_err(io::Error::other)?)
                }
                Request::PreVote(request) => {
                    reply::vote(&self.raft.pre_vote(request).await.map_err(io::Error::other)?)
                }
                Request::Transfer(request) => {
                    self.raft
                        .handle_transfer_leader(request)
                        .await
                        .map_err(io::Error::other)?
                        .map_err(io::Error::other)?;
                    Vec::new()
                }
                Request::Copy(_, last) => {
                    let has = last.is_none_or(|last| locked(&self.queue).taken > last.index());
                    self.is_behind.store(!has, SeqCst);
                    if !has {
                        return Err(io::Error::other("this member is too far behind"));
                    }
                    codec::Writer::default().vote(&self.raft.server_metrics().borrow_watched().vote).0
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
        seeded(self.seed, self.raft.trigger().transfer_leader(to)).await.map_err(io::Error::other)
    }

    fn is_behind(&self) -> bool {
        self.is_behind.load(SeqCst)
    }

    fn status(&self) -> Status {
        let metrics = self.raft.metrics().borrow_watched().clone();
        let members = metrics.membership_config.membership();
        let voters: BTreeSet<u64> = members.voter_ids().collect();
        let each = members.nodes().map(|(id, member)| MemberStatus {
            id: *id,
            member: member.clone(),
            votes: voters.contains(id),
            entries: metrics.replication.as_ref().map(|of| {
                let reached = of.get(id).cloned().flatten();
                reached.map_or(0, |last| last.index() + 1)
            }),
            heard_ms: metrics.heartbeat.as_ref().and_then(|of| {
                let heard = of.get(id).cloned().flatten()?;
                Some(openraft::Instant::elapsed(&*heard).as_millis() as u64)
            }),
        });
        Status {
            id: metrics.id,
            term: metrics.current_term,
            // No leader is reported if it has lost its majority, or has been silent for too long.
            leader: metrics.current_leader.filter(|leader| match *leader == metrics.id {
                true => self.leads().is_some(),
                false => locked(&self.heard).elapsed() < SILENT,
            }),
            entries: metrics.last_log_index.map_or(0, |last| last + 1),
            members: each.collect(),
            is_full: self.is_cramped(),
            is_changing: members.get_joint_config().len() > 1,
        }
    }

    async fn stop(&self) {
        self.tasks.iter().for_each(JoinHandle::abort);
        let _ = self.raft.shutdown().await;
    }

    fn obstacle(&self) -> String {
        "a majority of its nodes is missing".to_owned()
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

/// Notices when this member begins or ceases to lead, and keeps the journal short.
struct Watch {
    raft: Raft<Types, Machine>,
    journal: Journal,
    queue: Arc<Mutex<Queue>>,
    leading: Arc<Leading>,
}

impl Watch {
    /// Runs until the engine stops. A leader that no majority has answered for `lost` ceases to lead.
    async fn run(self, lost: Duration, wake: Wake) {
        let (mut server, all) = (self.raft.server_metrics(), self.raft.metrics());
        let (mut number, mut since) = (0, None);
        loop {
            let (is_leader, vote, voters) = {
                let now = server.borrow_watched();
                (now.state == ServerState::Leader, now.vote, now.membership_config.voter_ids().count())
            };
            let answered = all.borrow_watched().last_quorum_acked;
            // A new leader was just elected by a majority, and one without other voters needs no answers.
            let is_alone = voters > 1 && answered.is_some_and(|at| openraft::Instant::elapsed(&*at) > lost);
            let now = (is_leader && !is_alone).then_some(vote);
            if now != since {
                since = now;
                number += now.is_some() as u64;
                self.leading.number.store(if now.is_some() { number } else { 0 }, SeqCst);
                wake();
            }
            if self.journal.state().bytes() > RETAIN {
                self.shorten().await;
            }
            tokio::select! {
                changed = server.changed() => if changed.is_err() { return },
                () = self.leading.refused.notified() => since = None,
                () = tokio::time::sleep(lost / 4) => {}
            }
        }
    }

    /// Removes the older half of the journal, as far as the log of the space has it.
    async fn shorten(&self) {
        let stored = locked(&self.queue).stored;
        let before = self.journal.state().newest(RETAIN / 2).min(stored);
        if let Some(last) = before.checked_sub(1) {
            // Errors mean that the engine stops.
            let _ = self.raft.trigger().snapshot().await;
            let _ = self.raft.trigger().purge_log(last).await;
        }
    }
}

/// Confirms barriers: one round of messages for all that wait.
async fn confirm(raft: Raft<Types, Machine>, barriers: Arc<Barriers>, wake: Wake) {
    loop {
        barriers.asked.notified().await;
        let number = barriers.started.load(SeqCst);
        match raft.get_read_linearizer(ReadPolicy::ReadIndex).await {
            Ok(confirmed) => {
                *locked(&barriers.confirmed) = Some((number, confirmed.read_log_id().index() + 1));
                wake();
            }
            // The leadership ends, or a majority answers again.
            Err(_) => {
                tokio::time::sleep(Duration::from_millis(20)).await;
                barriers.asked.notify_one();
            }
        }
    }
}
