//! Simulates workers of a queue, a stage and a group with default settings. The oracle sees only who got what, and when.

use crate::common::World;
use proptest::prelude::*;
use serde_json::{Value, json};

const TICK_MS: u64 = 100;

#[derive(Clone, Copy, Debug)]
enum Kind {
    Queue,
    Stage,
    Group,
}

/// A worker with one slot, which takes one tick for each piece.
#[derive(Default)]
struct Worker {
    is_broken: bool,
    holds: Option<Value>,
    taken: usize,
}

struct Shop {
    world: World,
    kind: Kind,
    workers: Vec<Worker>,
    /// For each piece: its number, whether it is good, and whether it is done.
    pieces: Vec<(Value, bool, bool)>,
}

impl Shop {
    fn new(kind: Kind, healthy: usize, broken: usize) -> Shop {
        let mut world = World::new();
        world.run_as("lead", "pipeline.define", json!({"pipeline": "w", "stages": [{"name": "s"}]}));
        world.run_as("lead", "topic.create", json!({"topic": "w"}));
        world.run_as("lead", "topic.join", json!({"group": "w", "topic": "w"}));
        let workers = (0..healthy + broken).map(|n| Worker { is_broken: n >= healthy, ..Worker::default() });
        Shop { world, kind, workers: workers.collect(), pieces: Vec::new() }
    }

    /// The machine, the field that names its source, and the field that numbers a piece.
    fn words(&self) -> [&'static str; 3] {
        match self.kind {
            Kind::Queue => ["queue", "queue", "task"],
            Kind::Stage => ["pipeline", "pipeline", "item"],
            Kind::Group => ["topic", "group", "offset"],
        }
    }

    fn add(&mut self, is_good: bool) {
        let [machine, _, number] = self.words();
        let verb = ["push", "start", "publish"][self.kind as usize];
        let added = self.world.run_as("lead", &format!("{machine}.{verb}"), json!({machine: "w", "body": 1}));
        self.pieces.push((added.get(number).unwrap_or(&added["first"]).clone(), is_good, false));
    }

    fn tick(&mut self) {
        self.world.time += TICK_MS;
        let ([machine, source, number], kind) = (self.words(), self.kind as usize);
        for (n, worker) in self.workers.iter_mut().enumerate() {
            let name = format!("worker-{n}");
            if let Some(held) = worker.holds.take() {
                let (_, is_good, is_done) = self.pieces.iter_mut().find(|it| it.0 == held[number]).unwrap();
                *is_done = *is_good && !worker.is_broken;
                let verb =
                    if *is_done { ["finish", "finish", "ack"] } else { ["fail", "fail", "nack"] }[kind];
                let own = ["task", "job", "offset"][kind];
                let mut fields = json!({own: held[own], "fence": held["fence"]});
                if source == "group" {
                    fields[source] = "w".into();
                }
                self.world.run_as(&name, &format!("{machine}.{verb}"), fields);
            }
            let (verb, list) = [("claim", "tasks"), ("take", "jobs"), ("fetch", "messages")][kind];
            let reply = self.world.try_as(&name, &format!("{machine}.{verb}"), json!({source: "w"}));
            worker.holds = reply.ok().and_then(|reply| reply[list].get(0).cloned());
            worker.taken += usize::from(worker.holds.is_some());
        }
    }

    /// How many ticks pass until all good pieces are done.
    fn drain(&mut self) -> usize {
        let is_over = |shop: &Shop| shop.pieces.iter().all(|(_, is_good, is_done)| is_good == is_done);
        (1..2_000).find(|_| (self.tick(), is_over(self)).1).expect("good work gets done")
    }
}

const KINDS: [Kind; 3] = [Kind::Queue, Kind::Stage, Kind::Group];

proptest! {
    #![proptest_config(ProptestConfig::with_cases(12))]

    #[test]
    fn bad_input_and_its_retries_delay_no_later_work(healthy in 1..4usize, bad in 5..40usize, gaps in prop::collection::vec(0..15, 5)) {
        for kind in KINDS {
            let mut shop = Shop::new(kind, healthy, 0);
            (0..bad).for_each(|_| shop.add(false));
            // The bad pieces get their first turns, which they have come first for.
            (0..4 * bad).for_each(|_| shop.tick());
            for gap in &gaps {
                (0..*gap).for_each(|_| shop.tick());
                shop.add(true);
                let ticks = shop.drain();
                prop_assert!(ticks <= 5, "{kind:?}: {ticks} ticks");
            }
        }
    }
}

#[test]
fn a_broken_worker_is_taken_out_is_named_and_comes_back() {
    for kind in KINDS {
        let mut shop = Shop::new(kind, 1, 1);
        (0..150).for_each(|_| shop.add(true));
        (0..60).for_each(|_| shop.tick());
        assert!(shop.workers[1].taken <= 8, "{kind:?}: {}", shop.workers[1].taken);
        let last = &shop.pieces[149].0;
        let asked = [json!({"task": last}), json!({"id": last}), json!({"group": "w"})];
        let why = shop.world.asked(&format!("{}.why", shop.words()[0]), &asked[kind as usize]).to_string();
        assert!(why.contains("`worker-1` has failed") && why.contains("circuit breaker is open"), "{why}");
        shop.workers[1].is_broken = false;
        shop.drain();
        assert!(shop.workers[1].taken > 30, "{kind:?}: {}", shop.workers[1].taken);
    }
}

#[test]
fn a_worker_without_a_peer_rests_once_in_a_hundred_pieces() {
    let mut shop = Shop::new(Kind::Queue, 0, 1);
    shop.world.set("attempts_max", 1);
    (0..120).for_each(|_| shop.add(true));
    (0..115).for_each(|_| shop.tick());
    assert_eq!(shop.workers[0].taken, 115 - (1_000 / TICK_MS) as usize);
}
