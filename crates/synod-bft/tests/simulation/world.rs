//! The simulated cluster: nodes, a network and a clock. The seed determines everything.

use std::collections::BTreeMap;
use std::time::Duration;

use synod_bft::{Engine, Error, Key};
use synod_log::logs::disk::simulated::Survival;

use crate::app::App;
use crate::checks::{Checks, Violation};
use crate::liar::{self, Lie};
use crate::node::Node;
use crate::random::Random;

pub type Outcome<T = ()> = Result<T, Violation>;

#[derive(Clone, Copy, Default)]
pub struct Network {
    /// Each message takes 1 ms and up to this much more.
    pub delay_ms: u64,
    pub loss_percent: u64,
    /// The chance of a copy that arrives up to a second late.
    pub repeat_percent: u64,
    /// For each node, the bits of the nodes that it cannot reach.
    pub cut: [u16; 16],
}

pub struct World {
    pub now: Duration,
    pub random: Random,
    pub nodes: Vec<Node>,
    pub keys: Vec<Key>,
    pub liars: BTreeMap<usize, Lie>,
    pub network: Network,
    /// The chance that a node crashes between a decision and storing the entry.
    pub lost_decision_percent: u64,
    pub checks: Checks,
    pub submitted: Vec<u64>,
    /// Sender, receiver and message, by arrival time and serial number.
    flying: BTreeMap<(Duration, u64), (usize, usize, Vec<u8>)>,
    pub sent: u64,
}

impl World {
    /// Starts `nodes` nodes, of which the first `members` are members.
    pub fn new(seed: u64, nodes: usize, members: usize) -> World {
        let nodes: Vec<Node> = (0..nodes).map(|index| Node::new(index, (1 << members) - 1)).collect();
        let mut world = World {
            now: Duration::ZERO,
            random: Random::new(seed),
            keys: nodes.iter().map(|node| node.signer.key()).collect(),
            nodes,
            liars: BTreeMap::new(),
            network: Network { delay_ms: 4, ..Network::default() },
            lost_decision_percent: 0,
            checks: Checks::default(),
            submitted: Vec::new(),
            flying: BTreeMap::new(),
            sent: 0,
        };
        world.start_all().unwrap();
        world
    }

    pub fn corrupt(&mut self, node: usize, lie: Lie) {
        self.liars.insert(node, lie);
        self.checks.liars.insert(self.keys[node]);
        self.nodes[node].app.is_corrupt = lie == Lie::Invalid;
    }

    pub fn honest(&self) -> impl Iterator<Item = &Node> {
        self.nodes
            .iter()
            .enumerate()
            .filter(|(index, _)| !self.liars.contains_key(index))
            .map(|(_, node)| node)
    }

    /// Gives a new request with these extra bits to the nodes whose bits are set in `to`.
    pub fn submit(&mut self, to: u16, bits: u64) {
        let request = (self.submitted.len() as u64 + 1) << 16 | bits;
        self.submitted.push(request);
        for (_, node) in self.nodes.iter_mut().enumerate().filter(|(index, _)| to >> index & 1 == 1) {
            node.app.pending.insert(request);
            node.tick_at = self.now;
        }
    }

    pub fn start(&mut self, index: usize) -> Outcome {
        if self.nodes[index].engine.is_none() {
            self.nodes[index].engine = self.nodes[index].open();
            let (height, members) = (self.nodes[index].app.height(), self.nodes[index].members(&self.keys));
            self.step(index, |engine, app| engine.begin(app, height, &members))?;
        }
        Ok(())
    }

    pub fn start_all(&mut self) -> Outcome {
        (0..self.nodes.len()).try_for_each(|index| self.start(index))
    }

    pub fn crash(&mut self, index: usize) {
        let some = Survival::Some(self.random.next());
        self.nodes[index].crash(self.random.pick(&[Survival::Nothing, Survival::Everything, some]));
    }

    pub fn run(&mut self, time: Duration) -> Outcome {
        self.run_until(time, |_| false).map(drop)
    }

    /// Runs until the condition holds, at most for `time`; returns whether it holds.
    pub fn run_until(&mut self, time: Duration, done: impl Fn(&World) -> bool) -> Outcome<bool> {
        let end = self.now + time;
        while !done(self) {
            let running = self.nodes.iter().enumerate().filter(|(_, node)| node.engine.is_some());
            let (tick_at, index) =
                running.map(|(index, node)| (node.tick_at, index)).min().unwrap_or((Duration::MAX, 0));
            let arrival = self.flying.keys().next().map_or(Duration::MAX, |(at, _)| *at);
            self.now = tick_at.min(arrival).min(end);
            if self.now == arrival {
                let (_, (from, to, message)) = self.flying.pop_first().unwrap();
                let from = self.keys[from];
                self.step(to, |engine, app| engine.receive(app, &from, &message))?;
            } else if self.now == tick_at {
                self.step(index, |_, _| Ok(()))?;
            } else {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Runs until every running honest node has applied all requests.
    pub fn finish(&mut self, time: Duration) -> Outcome {
        let done = |world: &World| {
            let mut running = world.honest().filter(|node| node.engine.is_some());
            world.checks.done.len() == world.submitted.len()
                && running.all(|node| node.app.chain.len() == world.checks.decided.len())
        };
        if self.run_until(time, done)? {
            return Ok(());
        }
        let states = self.nodes.iter().map(|node| node.engine.as_ref().map(Engine::status));
        let states: Vec<_> =
            states.map(|status| status.map(|status| (status.height, status.round))).collect();
        Err(Violation::Stuck(format!("heights and rounds {states:?}, liars {:?}", self.liars)))
    }

    /// Makes one call as a host would: then it ticks, and applies all decisions.
    fn step(
        &mut self,
        index: usize,
        call: impl FnOnce(&mut Engine, &mut App) -> Result<(), Error>,
    ) -> Outcome {
        let mut is_alive = self.call(index, call)?.is_some();
        while is_alive {
            let Some(wait) = self.call(index, |engine, app| engine.tick(app))? else { break };
            let node = &mut self.nodes[index];
            node.tick_at = self.now + wait;
            let Some(entry) = node.engine.as_mut().unwrap().decided() else {
                assert!(wait > Duration::ZERO, "the engine asks for a tick without a pause");
                break;
            };
            is_alive = self.apply(index, entry)?;
        }
        Ok(())
    }

    /// Checks and applies a decision, and begins the next height; returns whether the node still runs.
    fn apply(&mut self, index: usize, entry: Vec<u8>) -> Outcome<bool> {
        self.nodes[index].app.is_between_heights = true;
        let Some(proof) =
            self.call(index, |engine, app| engine.tick(app).and_then(|_| engine.proof(app.height())))?
        else {
            return Ok(false);
        };
        let node = &mut self.nodes[index];
        if !self.liars.contains_key(&index) {
            self.checks.decision(&node.app, &node.members(&self.keys), &entry, &proof.unwrap())?;
        }
        if self.random.percent(self.lost_decision_percent) {
            self.crash(index);
            return Ok(false);
        }
        node.app.apply(entry);
        node.app.is_between_heights = false;
        let (height, members) = (node.app.height(), node.members(&self.keys));
        Ok(self.call(index, |engine, app| engine.begin(app, height, &members))?.is_some())
    }

    /// Calls an engine and passes its output on. `None` when the node is down or its disk has failed.
    fn call<T>(
        &mut self,
        index: usize,
        call: impl FnOnce(&mut Engine, &mut App) -> Result<T, Error>,
    ) -> Outcome<Option<T>> {
        let node = &mut self.nodes[index];
        node.app.now = self.now;
        let result = node.engine.as_mut().map(|engine| call(engine, &mut node.app));
        let result = result.and_then(|result| node.expect(result));
        let (sent, evidence) = (std::mem::take(&mut node.app.sent), std::mem::take(&mut node.app.evidence));
        if result.is_none() && node.is_doomed {
            self.crash(index);
        }
        evidence.into_iter().try_for_each(|evidence| self.checks.evidence(evidence))?;
        sent.into_iter().try_for_each(|(to, message)| self.send(index, &to, message))?;
        Ok(result)
    }

    fn send(&mut self, from: usize, to: &Key, message: Vec<u8>) -> Outcome {
        let (to, node) = (self.keys.iter().position(|key| key == to).unwrap(), &self.nodes[from]);
        let messages = match self.liars.get(&from) {
            // Liars that split the others tell each other the truth.
            Some(Lie::Split) if self.liars.contains_key(&to) => vec![message],
            Some(lie) => liar::tell(*lie, node, to, message, &mut self.random),
            None => {
                self.checks.message(&self.keys[from], node.app.members().len(), &message)?;
                vec![message]
            }
        };
        for message in messages {
            if self.network.cut[from] >> to & 1 == 1 || self.random.percent(self.network.loss_percent) {
                continue;
            }
            if self.random.percent(self.network.repeat_percent) {
                self.post(from, to, message.clone(), 1000);
            }
            self.post(from, to, message, self.network.delay_ms);
        }
        Ok(())
    }

    /// Puts a message on its way, with a random delay.
    pub fn post(&mut self, from: usize, to: usize, message: Vec<u8>, delay_ms: u64) {
        let delay = Duration::from_micros(1000 + self.random.below(delay_ms * 1000 + 1));
        self.sent += 1;
        self.flying.insert((self.now + delay, self.sent), (from, to, message));
    }
}
