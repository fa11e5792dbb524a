//! The sequencer of a member: it drives the consensus engine on the loop's thread, where the judge can read the state.

use super::answers::{Answers, Ended};
use super::pool::Pool;
use super::withdrawals::Withdrawals;
use super::{Common, Input, evidence};
use crate::call::{Call, Trouble};
use crate::judge::{self, Unfit};
use crate::net::Link;
use crate::request::{self, Checked};
use crate::{Key, now, versions};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use synod_bft::{Engine, Evidence, Host, Id, Verdict};
use synod_core::fold::Fold;
use synod_core::ids::Millis;
use synod_log::{Class, Delivered, Fault, Log, Position, Read};
use synod_node::mutex::locked;
use synod_node::node::logs::Logs;
use synod_node::node::{Sequencer, StartError};
use tokio::sync::{mpsc, oneshot};
use tokio::time::Instant;

/// How long members wait for a proposal in the first round.
const TIMEOUT: Duration = Duration::from_millis(800);
/// Deadlines that are closer together than this share an entry.
const PULSE_MS: u64 = 100;
/// The most inputs between two turns of the loop.
const INPUTS_MAX: usize = 512;

/// See the [module](self).
pub(super) struct Driver {
    engine: Engine,
    inbox: mpsc::UnboundedReceiver<Input>,
    /// The entry that was delivered last, until the engine is at the next height. Empty at the start.
    delivered: Option<synod_log::Entry>,
    answers: Answers,
    withdrawals: Withdrawals,
    state: State,
}

/// What the engine uses besides the log and the fold.
struct State {
    common: Arc<Common>,
    runtime: tokio::runtime::Handle,
    /// A member that is moving has two.
    links: Vec<Link>,
    pool: Pool,
    begun: Instant,
}

impl Driver {
    pub fn open(
        common: Arc<Common>,
        inbox: mpsc::UnboundedReceiver<Input>,
        runtime: tokio::runtime::Handle,
        logs: &dyn Logs,
        dir: &Path,
    ) -> Result<Driver, StartError> {
        let space = crate::home::SPACE.to_owned();
        let open = |name| {
            logs.open(&dir.join(name)).map_err(|source| StartError::Log { space: space.clone(), source })
        };
        let config = synod_bft::Config {
            space: common.space,
            signer: common.home.identity.signer.clone(),
            timeout: TIMEOUT,
        };
        let engine = Engine::open(config, open("votes")?, open("proofs")?);
        let engine = engine.map_err(|error| StartError::Fold { space, what: error.to_string() })?;
        locked(&common.status).evidence = evidence::all(dir);
        let state =
            State { common, runtime, links: Vec::new(), pool: Pool::default(), begun: Instant::now() };
        Ok(Driver {
            engine,
            inbox,
            delivered: Some(Vec::new().into()),
            answers: Answers::default(),
            withdrawals: Withdrawals::open(&state.common.space, dir),
            state,
        })
    }

    /// Works until an entry is decided or nothing is left to do.
    fn work(&mut self, log: &mut dyn Log, fold: &Fold) -> Result<Option<Vec<u8>>, synod_bft::Error> {
        if let Some(entry) = self.delivered.take() {
            self.state.follow(fold);
            self.answers.note(&self.state.common.space, fold, &entry);
            self.prune(fold);
            let members = judge::keys(&self.state.common.home.roll, fold);
            self.engine.begin(&mut Turn { state: &mut self.state, log, fold }, fold.seq() + 1, &members)?;
        }
        for _ in 0..INPUTS_MAX {
            if let Some(entry) = self.engine.decided() {
                return Ok(Some(entry));
            }
            match self.inbox.try_recv() {
                Ok(Input::Peer(from, message, _permit)) => {
                    self.engine.receive(&mut Turn { state: &mut self.state, log, fold }, &from, &message)?;
                }
                Ok(Input::Submit(request, caller)) => self.submit(fold, *request, caller),
                Ok(Input::Renew(nonce, for_ms, withdrawal, caller)) => {
                    let waits = fold.is_waiting(&withdrawal.principal, nonce);
                    if waits {
                        self.withdrawals.renew(nonce, for_ms, *withdrawal);
                    }
                    let _ = caller.send(waits);
                }
                Err(_) => break,
            }
        }
        for withdrawal in self.withdrawals.due(fold) {
            self.submit(fold, withdrawal, oneshot::channel().0);
        }
        let pause = self.engine.tick(&mut Turn { state: &mut self.state, log, fold })?;
        let due =
            pulse_at(fold).map(|at| Duration::from_millis(at.since(now()))).filter(|due| !due.is_zero());
        self.state.common.wake.send_replace(Instant::now() + due.map_or(pause, |due| due.min(pause)));
        Ok(self.engine.decided())
    }

    fn submit(&mut self, fold: &Fold, request: Checked, caller: oneshot::Sender<Ended>) {
        let id = request.id;
        if let Some(decided) = self.answers.kept(&id) {
            return drop(caller.send(Ok(decided)));
        }
        let admitted = match fold.waiting(&request.principal, request.nonce, &request.request.bytes) {
            Some(ticket) => {
                self.answers.park(ticket, id, request.spec);
                Ok(())
            }
            None if self.state.pool.has(&id) => Ok(()),
            None if versions::check(version(fold), &request).is_err() => {
                Err((Trouble::Never, "the request is newer than the fold version of the council"))
            }
            None => judge::admit(fold, &request, time(fold)).map_err(explain).and_then(|()| {
                self.state
                    .pool
                    .add(request)
                    .then_some(())
                    .ok_or((Trouble::NotNow, "too many requests are waiting"))
            }),
        };
        match admitted {
            Ok(()) => self.answers.wait(id, caller),
            Err(why) => drop(caller.send(Err(why))),
        }
    }

    fn prune(&mut self, fold: &Fold) {
        let dropped = self.state.pool.prune(fold, time(fold));
        self.answers.dropped(dropped.into_iter().map(|(id, unfit)| (id, explain(unfit))).collect());
    }
}

fn explain(unfit: Unfit) -> (Trouble, &'static str) {
    match unfit {
        Unfit::Seen => (Trouble::Never, "the request was carried out or withdrawn earlier"),
        Unfit::Time => (Trouble::Never, "the request has expired, or the clock of its sender is wrong"),
        Unfit::Keys => (Trouble::Stranger, "the request is not signed by its principal"),
    }
}

/// The fold version of the next entry.
fn version(fold: &Fold) -> u16 {
    fold.council().map_or(0, |council| council.fold_version)
}

/// The time of an entry that this member composes now.
fn time(fold: &Fold) -> Millis {
    now().max(fold.time())
}

/// When an entry is needed to carry the time.
fn pulse_at(fold: &Fold) -> Option<Millis> {
    fold.due().map(|due| due.max(fold.time().plus(PULSE_MS)))
}

impl State {
    /// Publishes the state, and connects to the members.
    fn follow(&mut self, fold: &Fold) {
        let Common { home, roll, wanted, status, .. } = &*self.common;
        {
            let mut status = locked(status);
            (status.index, status.entries) = (fold.index().0, fold.seq());
            (status.fold_version, status.chosen) = (version(fold), fold.chosen().0);
            status.ownership = fold.settings().council_ownership == 1;
            status.outcomes = synod_core::vote::hex(&fold.outcomes());
        }
        let number = fold.council().map_or(0, |council| council.number);
        if roll.borrow().number == number
            && wanted.borrow().as_ref() == fold.wanted()
            && !self.links.is_empty()
        {
            return;
        }
        let members = judge::members(&home.roll, fold);
        roll.send_replace(home.roll.with(number, members));
        wanted.send_replace(fold.wanted().cloned());
        // A member that is behind learns from those of its invitation.
        let invited = home.roll.members.iter().filter(|_| home.roll.number > number);
        let peers: Vec<_> = members.iter().chain(fold.chosen().1).chain(invited).collect();
        self.links.retain(|link| peers.contains(&&link.member));
        for peer in peers.into_iter().filter(|peer| peer.key != home.identity.card.key) {
            if self.links.iter().all(|link| link.member != *peer) {
                self.links.push(Link::new(&self.runtime, &home.roll.lineage(), &home.identity, peer.clone()));
            }
        }
    }
}

/// The host of the engine during one call.
struct Turn<'t> {
    state: &'t mut State,
    log: &'t mut dyn Log,
    fold: &'t Fold,
}

impl Host for Turn<'_> {
    fn now(&self) -> Duration {
        self.state.begun.elapsed()
    }

    fn has_work(&self) -> bool {
        self.fold.council().is_none()
            || self.state.common.home.roll.succession(self.fold.seq()).is_some()
            || version(self.fold) > self.fold.settings().rules().version()
            || !self.state.pool.is_empty()
            || pulse_at(self.fold).is_some_and(|at| at <= now())
    }

    /// The proposer sends the waiting requests to each other member, on a link that may have only 1 MB/s.
    fn transit(&self) -> Duration {
        let others = self.state.common.home.roll.members.len().saturating_sub(1);
        Duration::from_micros((self.state.pool.bytes().min(judge::BYTES_MAX) * others) as u64)
    }

    fn compose(&mut self) -> Vec<u8> {
        let (State { common, pool, .. }, fold, time) = (&*self.state, self.fold, time(self.fold));
        common.conduct.propose(fold, judge::compose(&common.home.roll, fold, time, &pool.choose(fold, time)))
    }

    fn id(&self, entry: &[u8]) -> Option<Id> {
        Some(judge::entry_id(self.fold, entry))
    }

    fn judge(&mut self, entry: &[u8]) -> Verdict {
        if self.state.common.conduct.accepts_all() {
            return Verdict::Yes;
        }
        let (common, known) = (&self.state.common, self.state.pool.by_bytes());
        let check = |request: synod_core::entry::Request| match known.get(&request.bytes[..]) {
            Some(&known) if known.request == request => Ok(known.clone()),
            _ => request::check(&common.space, request)
                .and_then(|it| versions::check(version(self.fold), &it).map(|()| it))
                .map_err(|why| why.text.into_owned()),
        };
        match judge::judge(&common.home.roll, self.fold, entry, check) {
            Ok(proposed) if proposed <= time(self.fold) => Verdict::Yes,
            Ok(proposed) => Verdict::Later(Duration::from_millis(proposed.since(now()))),
            Err(why) => {
                locked(&common.status).objection = Some(format!("entry {}: {why}", self.fold.seq() + 1));
                Verdict::No(why)
            }
        }
    }

    fn send(&mut self, to: &Key, message: Vec<u8>) {
        for message in self.state.common.conduct.send(self.fold, to, message) {
            for link in self.state.links.iter().filter(|link| link.member.key == *to) {
                link.tell(Call::Peer(message.clone()).bytes().into());
            }
        }
    }

    fn followers(&self) -> Vec<Key> {
        let members = judge::keys(&self.state.common.home.roll, self.fold);
        self.fold.chosen().1.iter().map(|it| it.key).filter(|key| !members.contains(key)).collect()
    }

    fn forgot(&mut self, height: u64) {
        locked(&self.state.common.status).forgot.get_or_insert(height);
    }

    fn read(&mut self, height: u64) -> Option<Vec<u8>> {
        let Ok(Read::Entries(entries)) = self.log.read(Position(height), 1) else { return None };
        entries.first().map(|delivered| delivered.entry.to_vec())
    }

    fn liar(&mut self, found: Evidence) {
        let common = &self.state.common;
        locked(&common.status).evidence.extend(evidence::keep(&common.home.space(), found));
    }
}

impl Sequencer for Driver {
    fn term(&self) -> Option<u64> {
        None
    }

    fn is_alone(&self) -> bool {
        false
    }

    fn is_free(&self) -> bool {
        false
    }

    fn has_news(&self) -> bool {
        !self.inbox.is_empty()
    }

    /// Never called: no member leads.
    fn propose(&mut self, _: &mut dyn Log, _: Vec<u8>, _: Class) -> Result<(), Fault> {
        Err(Fault::Closed)
    }

    fn next(&mut self, log: &mut dyn Log, fold: &Fold) -> Result<Option<Delivered>, Fault> {
        let decided = self.work(log, fold);
        let home = &self.state.common.home;
        let failed = |why: String| Fault::Io {
            doing: "store the votes in",
            path: home.space(),
            source: Arc::new(std::io::Error::other(why)),
        };
        let Some(entry) = decided.map_err(|error| failed(error.to_string()))? else { return Ok(None) };
        if !home.voted().exists() {
            let note = "This key has voted. If replica/ is lost, the member needs a new key.";
            crate::home::write(&home.voted(), note).map_err(failed)?;
        }
        log.append(entry, Class::Reserved)?;
        log.sync()?;
        Ok(log.deliver().inspect(|delivered| self.delivered = Some(delivered.entry.clone())))
    }

    fn released(&mut self, log: &mut dyn Log) -> Result<Position, Fault> {
        Ok(log.durable())
    }

    fn barrier(&mut self) -> u64 {
        0
    }

    fn passed(&self) -> u64 {
        0
    }
}
