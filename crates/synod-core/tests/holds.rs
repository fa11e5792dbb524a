//! Judges holds by the bill of a provider, which knows only the calls that were made.

use crate::common::play::{array, games, number};
use crate::common::{OWNER, World};
use proptest::prelude::*;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use synod_core::rules::Rules;

const CALL_MAX: u64 = 40;
const RUNS: usize = 3;
const SPAN: u64 = 2_000;

#[derive(Clone, Copy)]
struct Call {
    run: usize,
    fence: u64,
    estimate: u64,
    cost: u64,
}

struct Fleet {
    world: World,
    runs: BTreeMap<u64, usize>,
    leases: Vec<(u64, u64)>,
    waiting: BTreeMap<u64, Call>,
    running: Vec<(u64, Call)>,
    /// Each call that was made, and when.
    bill: Vec<(u64, Call)>,
}

impl Fleet {
    fn send(&mut self, name: &str, fields: Value) -> Value {
        let reply = self.world.try_as("wren", name, fields).unwrap_or_default();
        self.listen();
        reply
    }

    fn listen(&mut self) {
        for (ticket, record) in self.world.answers() {
            let call = self.waiting.remove(&ticket).expect("only calls wait");
            self.begin(&self.world.decode("fleet.reserve", &record), call);
        }
        for (ticket, _) in &self.world.fold.effects().refusals {
            self.waiting.remove(&ticket.0);
        }
    }

    fn begin(&mut self, reply: &Value, call: Call) {
        if let Some(hold) = reply["hold"].as_u64() {
            self.running.push((hold, call));
            self.bill.push((self.world.time, call));
        }
    }

    fn settle(&mut self, nth: usize) {
        let (hold, call) = self.running.swap_remove(nth % self.running.len());
        let fields = json!({"hold": hold, "usage": {"cost": call.cost, "tokens": call.cost}});
        assert!(self.send("fleet.settle", fields.clone()).is_object());
        assert!(self.send("fleet.settle", fields).is_null(), "a hold is settled once");
    }

    fn act(&mut self, what: u8, nth: usize, estimate: u64) {
        let claimed = self.send("queue.claim", json!({"queue": "q", "max": 9, "lease_ms": 3_000_000}));
        self.leases
            .extend(array(&claimed["tasks"]).iter().map(|it| (number(&it["task"]), number(&it["fence"]))));
        let Some(&(task, fence)) = self.leases.get(nth % self.leases.len().max(1)) else { return };
        let run = self.runs[&task];
        match what {
            0..6 => {
                let call = Call { run, fence, estimate, cost: estimate - nth as u64 % estimate };
                let usage = json!({"cost": estimate, "tokens": estimate});
                let fields =
                    json!({"task": task, "fence": fence, "usage": usage, "model": "m", "wait_ms": 3_000_000});
                match self.send("fleet.reserve", fields) {
                    Value::Null if self.world.refused().is_none() => {
                        self.waiting.insert(self.world.fold.index().0, call);
                    }
                    reply => self.begin(&reply, call),
                }
            }
            6..9 if !self.running.is_empty() => self.settle(nth),
            9 => {
                let budget = nth.is_multiple_of(2).then(|| json!({"cost": 3 * estimate}));
                let child = json!({"queue": "q", "parent": task, "fence": fence, "step": nth.to_string(), "budget": budget});
                let child = self.send("queue.push", child)["task"].as_u64();
                self.runs.extend(child.map(|child| (child, run)));
            }
            10 => {
                self.send("queue.release", json!({"task": task, "fence": fence}));
                self.leases.retain(|lease| lease.1 != fence);
                // A killed worker reports nothing, and a slow one reports late.
                self.running.retain(|(_, call)| call.fence != fence || call.estimate != call.cost);
            }
            11 if nth.is_multiple_of(4) => {
                self.world.save_load();
                self.world.restart();
                self.waiting.clear();
            }
            _ => self.world.time += 20 * estimate,
        }
    }

    fn paid(&self, run: Option<usize>) -> u64 {
        self.bill
            .iter()
            .filter(|(_, call)| run.is_none_or(|run| call.run == run))
            .map(|(_, call)| call.cost)
            .sum()
    }
}

proptest! {
    #![proptest_config(games(96))]

    #[test]
    fn the_bill_exceeds_a_budget_by_at_most_one_call(
        (of_run, of_account, unattended, is_paced) in (20..300u64, 50..700u64, any::<bool>(), any::<bool>()),
        acts in prop::collection::vec((0..13u8, 0..1_000usize, 1..=CALL_MAX), 1..150),
    ) {
        let mut world = World::new();
        world.run_as(OWNER, "fleet.budget", json!({"of": "account", "cost": of_account, "monthly": true}));
        if is_paced {
            world.run_as(OWNER, "queue.limit", json!({"name": "m", "key": true, "requests": 6, "tokens": 100, "per_ms": SPAN}));
        }
        let push = json!({"queue": "q", "account": "ann", "budget": {"cost": of_run}, "unattended": unattended});
        let roots = [(); RUNS].map(|()| number(&world.run_as(OWNER, "queue.push", &push)["task"]));
        let runs = roots.into_iter().zip(0..).collect();
        let mut fleet = Fleet { world, runs, leases: Vec::new(), waiting: BTreeMap::new(), running: Vec::new(), bill: Vec::new() };
        acts.iter().for_each(|&(what, nth, estimate)| fleet.act(what, nth, estimate));
        for _ in 0..acts.len() {
            while !fleet.running.is_empty() {
                fleet.settle(0);
            }
            if !fleet.waiting.is_empty() {
                fleet.world.time += 2 * SPAN;
                fleet.world.pulse();
                fleet.listen();
            }
        }
        prop_assert!(fleet.waiting.is_empty(), "no call waits when none runs");
        let mut accounts = vec![("account", "ann".into(), None, of_account), ("model", "m".into(), None, of_account)];
        accounts.extend((0..RUNS).map(|run| ("task", roots[run].to_string(), Some(run), of_run)));
        for (of, name, run, budget) in accounts {
            let shown = fleet.world.asked("fleet.spent", json!({"of": of, "name": name}))["accounts"][0].clone();
            prop_assert!(fleet.paid(run) < budget + CALL_MAX, "{} of {budget}", fleet.paid(run));
            prop_assert_eq!((shown["total"]["cost"].as_u64().unwrap_or(0), &shown["held"]), (fleet.paid(run), &Value::Null));
        }
        for (from, _) in fleet.bill.iter().filter(|_| is_paced) {
            let span = fleet.bill.iter().filter(|(at, _)| (*from..from + SPAN).contains(at));
            prop_assert!(span.clone().count() <= 6 && span.map(|(_, call)| call.cost).sum::<u64>() <= 100);
        }
        let asked = fleet.world.asked("queue.list", json!({"state": "parked"}));
        prop_assert!(!unattended || array(&asked["tasks"]).is_empty());
        fleet.world.check_replay();
    }
}

#[test]
fn calls_inside_of_holds_wait_for_each_other_but_not_for_those() {
    let mut world = World::new();
    world.run_as(OWNER, "fleet.budget", json!({"of": "space", "cost": 100}));
    let mut reserve = |cost: u64, within: Option<u64>| {
        world.run_as("wren", "fleet.reserve", json!({"usage": {"cost": cost}, "within": within}))["hold"]
            .as_u64()
    };
    let outer = [reserve(60, None), reserve(60, None)];
    let inner: Vec<_> = (0..20).filter_map(|n| reserve(10, outer[n % 2])).collect();
    assert_eq!((inner.len(), reserve(1, None)), (10, None));
    assert!(reserve(10, Some(inner[0])).is_some(), "at any depth");
    world.check_replay();
}

#[test]
fn a_no_to_a_missing_price_reaches_a_call_between_two_requests() {
    let mut world = World::new();
    world.run_as(OWNER, "fleet.budget", json!({"of": "space", "cost": "$1"}));
    let call = json!({"usage": {}, "model": "m", "unpriced": "set one"});
    assert_eq!(world.run_as("wren", "fleet.reserve", &call)["ended"], false);
    let question = world.asked("queue.list", json!({"state": "parked"}))["tasks"][0]["task"].take();
    world.run_as(OWNER, "queue.answer", json!({"task": question, "answer": "no", "choice": 2}));
    assert_eq!(world.run_as("wren", "fleet.reserve", &call)["ended"], true);
}

#[test]
fn the_question_about_a_budget_ends_with_its_last_task() {
    let mut world = World::new();
    world.run_as(OWNER, "fleet.budget", json!({"of": "account", "calls": 1}));
    let push = json!({"queue": "q", "account": "ann"});
    let tasks = [(); 2].map(|()| world.run_as(OWNER, "queue.push", &push)["task"].take());
    world.run_as("wren", "queue.claim", json!({"queue": "q"}));
    world.run_as("wren", "fleet.settle", json!({"task": tasks[0], "usage": {"calls": 1}}));
    for (task, open) in tasks.iter().zip([1, 0]) {
        world.run_as(OWNER, "queue.cancel", json!({"tasks": [task]}));
        assert_eq!(array(&world.asked("queue.list", json!({"state": "parked"}))["tasks"]).len(), open);
    }
}

#[test]
fn a_monthly_budget_begins_again_with_the_month() {
    const DAY: u64 = 86_400_000;
    let mut world = World::new();
    world.run_as(OWNER, "fleet.budget", json!({"of": "account", "cost": "$1", "monthly": true}));
    let push = |world: &mut World| {
        world.run_as(OWNER, "queue.push", json!({"queue": "q", "account": "ann"}))["task"].take()
    };
    let first = push(&mut world);
    world.run_as("wren", "queue.claim", json!({"queue": "q"}));
    world.run_as("wren", "fleet.settle", json!({"task": first, "usage": {"cost": "$1"}}));
    let second = push(&mut world);
    for (day, state) in [(30, "waiting"), (31, "ready")] {
        world.time = day * DAY;
        world.run_as("wren", "fleet.spend", json!({"usage": {"calls": 1}}));
        assert_eq!(world.asked("queue.show", json!({"task": second}))["state"], state);
    }
}

#[test]
fn budgets_from_before_an_upgrade_need_holds_and_end_runs() {
    let mut world = World::under(Rules::V0_3);
    world.run_as(OWNER, "fleet.budget", json!({"of": "task", "calls": 1}));
    world.run_as(OWNER, "queue.push_all", json!({"queue": "q", "tasks": [{}, {}]}));
    let claim =
        |world: &mut World| world.run_as("wren", "queue.claim", json!({"queue": "q"}))["tasks"][0].take();
    let first = claim(&mut world);
    world.run_as(
        "wren",
        "queue.fail",
        json!({"task": first["task"], "fence": first["fence"], "retry_ms": 0, "usage": {"calls": 1}}),
    );
    world.rules = Rules::V0_4;
    assert_eq!((&first["limited"], &claim(&mut world)["limited"]), (&Value::Null, &json!(1)));
    let question = world.asked("queue.list", json!({"state": "parked"}))["tasks"][0]["task"].take();
    world.run_as(OWNER, "queue.answer", json!({"task": question, "answer": "no", "choice": 2}));
    assert_eq!(world.asked("queue.show", json!({"task": first["task"]}))["state"], "cancelled");
    world.check_replay();
}

/// A world with one leased task, and a request for a hold of it.
fn leased(terms: Value) -> (World, Value) {
    let mut world = World::new();
    world.run_as(OWNER, "queue.push", terms);
    let held = &world.run_as("wren", "queue.claim", json!({"queue": "q", "lease_ms": 900_000}))["tasks"][0];
    let call = json!({"task": held["task"], "fence": held["fence"], "usage": {}, "wait_ms": 300_000});
    world.run_as(OWNER, "queue.limit", json!({"name": "q", "requests": 1}));
    (world, call)
}

#[test]
fn the_clocks_of_an_attempt_stand_while_a_call_waits() {
    let (mut world, call) = leased(json!({"queue": "q", "timeout_ms": 5_000, "attempts_max": 1}));
    ["stuck_ms", "stuck_requeue_ms"].into_iter().for_each(|name| world.set(name, 9_000));
    world.run_as("wren", "fleet.reserve", &call);
    world.time += 2_000;
    world.run_as("wren", "fleet.reserve", &call);
    for (span, state) in
        [(20_000, "leased"), (20_000, "leased"), (19_000, "leased"), (2_999, "leased"), (1, "dead")]
    {
        world.time += span;
        world.pulse();
        assert_eq!(world.asked("queue.show", json!({"task": call["task"]}))["state"], state);
    }
}

#[test]
fn only_an_unused_hold_gives_its_place_in_a_rate_limit_back() {
    for unused in [false, true] {
        let (mut world, call) = leased(json!({"queue": "q"}));
        let hold = world.run_as("wren", "fleet.reserve", &call)["hold"].take();
        world.run_as("wren", "fleet.reserve", &call);
        world.run_as("wren", "fleet.settle", json!({"hold": hold, "usage": {}, "unused": unused}));
        assert_eq!(world.answers().len(), usize::from(unused));
    }
}

#[test]
fn tokens_without_a_cost_get_a_warning_under_a_budget_for_cost() {
    for (counter, cost, warns) in [("cost", 0, true), ("cost", 1, false), ("tokens", 0, false)] {
        let (mut world, call) = leased(json!({"queue": "q", "budget": {counter: 100}}));
        let (task, usage) = (&call["task"], json!({"tokens": 5, "cost": cost}));
        world.run_as("wren", "queue.finish", json!({"task": task, "fence": call["fence"], "usage": usage}));
        assert_eq!(
            world.asked("queue.why", json!({"task": task})).to_string().contains("without a cost"),
            warns
        );
    }
}

#[test]
fn a_shorter_span_applies_to_the_calls_so_far() {
    let (mut world, call) = leased(json!({"queue": "q"}));
    (0..2).for_each(|_| drop(world.run_as("wren", "fleet.reserve", &call)));
    world.run_as(OWNER, "queue.limit", json!({"name": "q", "requests": 1, "per_ms": 3_000}));
    world.time += 4_000;
    world.pulse();
    assert_eq!(world.answers().len(), 1);
}

#[test]
fn a_task_does_not_wait_for_the_reservation_around_its_push() {
    for (model, is_granted) in [(None, true), (Some("m"), false)] {
        let (mut world, mut call) = leased(json!({"queue": "q", "budget": 1}));
        (call["usage"], call["model"]) = (json!({"cost": "$1"}), json!(model));
        world.run_as("wren", "fleet.reserve", &call);
        world.run_as("wren", "queue.push", json!({"queue": "below", "parent": call["task"]}));
        let held = &world.run_as("lark", "queue.claim", json!({"queue": "below"}))["tasks"][0];
        let inner = json!({"task": held["task"], "fence": held["fence"], "usage": {"cost": 1}});
        assert_eq!(world.run_as("lark", "fleet.reserve", inner)["hold"].is_u64(), is_granted);
    }
}

#[test]
fn a_long_call_stays_held_while_its_worker_can_report_it() {
    for (end, stays) in
        [("finish", true), ("fail", true), ("cancel", true), ("release", false), ("expiry", false)]
    {
        let mut world = World::new();
        world.run_as(OWNER, "fleet.budget", json!({"of": "space", "cost": 100}));
        let task = world.run_as(OWNER, "queue.push", json!({"queue": "q"}))["task"].take();
        let fence = world.run_as("wren", "queue.claim", json!({"queue": "q"}))["tasks"][0]["fence"].take();
        let call = json!({"task": task, "fence": fence, "usage": {"cost": 100}, "if_lost": {"cost": 1}});
        world.run_as("wren", "fleet.reserve", call);
        match end {
            "expiry" => {}
            "cancel" => drop(world.run_as(OWNER, "queue.cancel", json!({"tasks": [task]}))),
            verb => {
                drop(world.run_as("wren", &format!("queue.{verb}"), json!({"task": task, "fence": fence})))
            }
        }
        for (span, is_held) in [(120_000, stays), (480_000, false)] {
            world.time += span;
            world.pulse();
            let next = world.run_as("wren", "fleet.reserve", json!({"usage": {"cost": 1}}));
            assert_eq!(next["hold"].is_null(), is_held, "{end}");
        }
        world.check_replay();
    }
}
