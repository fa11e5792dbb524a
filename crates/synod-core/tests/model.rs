//! Compares the work queue with a simple model that shares no code with the state machine.
//!
//! Both get the same random commands.
//! After every entry they must agree on refusals, on claimed tasks and their order, on waiting claims, and on the state of each task.
//! The model covers push with priority, delay, attempts and backoff; claims with and without waiting; finish, fail, release, extend, cancel, retry, pause and withdrawal; expired leases and the suspects that they leave; and the turns of retries.
//! It does not cover concurrency keys, dependencies, capabilities and sessions: the golden scripts do.

use crate::common::play::{array, games, pick_recent};
use crate::common::{OWNER, World};
use proptest::prelude::*;
use serde_json::Value;
use synod_core::refusal::Code;

const AGENTS: [&str; 3] = ["heron", "wren", "robin"];
const BACKOFF_MAX_MS: u64 = 600_000;

#[derive(Clone, Debug)]
enum Action {
    Push { priority: u8, delay_ms: u64, attempts_max: u32, backoff_ms: u64 },
    Claim { agent: usize, max: usize, lease_ms: u64, wait_ms: u64 },
    Finish { lease: usize, then_claim: usize },
    Fail { lease: usize, fatal: bool, retry_ms: Option<u64> },
    Release { lease: usize },
    Extend { lease: usize, lease_ms: u64 },
    Cancel { task: usize },
    Retry { task: usize },
    Pause { paused: bool },
    Withdraw { waiter: usize },
    Pulse,
}

fn actions() -> impl Strategy<Value = Vec<(u64, Action)>> {
    let spans = prop_oneof![4 => Just(0u64), 3 => 1u64..500, 2 => 500u64..5_000, 1 => 5_000u64..100_000];
    let priority = prop_oneof![2 => Just(100u8), 1 => any::<u8>()];
    let delay = prop_oneof![3 => Just(0u64), 1 => 1u64..3_000];
    let action = prop_oneof![
        6 => (priority, delay, 1u32..4, prop_oneof![Just(0u64), 1u64..2_000]).prop_map(
            |(priority, delay_ms, attempts_max, backoff_ms)| Action::Push { priority, delay_ms, attempts_max, backoff_ms }
        ),
        6 => (0..3usize, 1..4usize, 100u64..4_000, prop_oneof![Just(0u64), 1u64..5_000]).prop_map(
            |(agent, max, lease_ms, wait_ms)| Action::Claim { agent, max, lease_ms, wait_ms }
        ),
        3 => (any::<usize>(), 0..3usize).prop_map(|(lease, then_claim)| Action::Finish { lease, then_claim }),
        2 => (any::<usize>(), any::<bool>(), proptest::option::of(0u64..2_000)).prop_map(
            |(lease, fatal, retry_ms)| Action::Fail { lease, fatal, retry_ms }
        ),
        1 => any::<usize>().prop_map(|lease| Action::Release { lease }),
        1 => (any::<usize>(), 100u64..5_000).prop_map(|(lease, lease_ms)| Action::Extend { lease, lease_ms }),
        1 => any::<usize>().prop_map(|task| Action::Cancel { task }),
        1 => any::<usize>().prop_map(|task| Action::Retry { task }),
        1 => prop_oneof![1 => Just(true), 2 => Just(false)].prop_map(|paused| Action::Pause { paused }),
        1 => any::<usize>().prop_map(|waiter| Action::Withdraw { waiter }),
        1 => Just(Action::Pulse),
    ];
    proptest::collection::vec((spans, action), 1..120)
}

/// A task.
#[derive(Clone, Debug, PartialEq)]
struct Task {
    id: u64,
    state: &'static str,
    priority: u8,
    attempts: u32,
    attempts_max: u32,
    backoff_ms: u64,
    /// While waiting: when it becomes ready.
    at: u64,
    lease: Option<Lease>,
    /// The attempt that follows a lost lease.
    suspect_at: Option<u32>,
}

#[derive(Clone, Debug, PartialEq)]
struct Lease {
    agent: usize,
    fence: u64,
    until: u64,
    span: u64,
}

/// A task as it was when it was claimed.
#[derive(Clone, Debug)]
struct Grant {
    task: u64,
    agent: usize,
    attempt: u32,
    until: u64,
}

#[derive(Clone, Debug)]
struct Waiter {
    ticket: u64,
    agent: usize,
    max: usize,
    span: u64,
    until: u64,
}

#[derive(Default)]
struct Model {
    now: u64,
    tasks: Vec<Task>,
    waiting: Vec<Waiter>,
    paused: bool,
    was_retry: bool,
    /// The expected answers to waiting claims.
    expected: Vec<(u64, Vec<Grant>)>,
}

impl Model {
    /// Applies everything that is due: ends of waits, leases and delays.
    fn wake(&mut self) {
        self.waiting.sort_by_key(|waiter| (waiter.until, waiter.ticket));
        while self.waiting.first().is_some_and(|waiter| waiter.until <= self.now) {
            let waiter = self.waiting.remove(0);
            self.expected.push((waiter.ticket, Vec::new()));
        }
        let mut due: Vec<(u64, u64)> = self
            .tasks
            .iter()
            .filter_map(|task| match &task.lease {
                Some(lease) => Some((lease.until, task.id)),
                None if task.state == "waiting" => Some((task.at, task.id)),
                None => None,
            })
            .filter(|(at, _)| *at <= self.now)
            .collect();
        due.sort();
        for (_, id) in due {
            if self.task(id).lease.is_some() {
                self.attempt_over(id, false, None);
                let task = self.task(id);
                task.suspect_at = (task.state != "dead").then_some(task.attempts + 1);
            } else {
                self.task(id).state = "ready";
            }
        }
        self.serve();
    }

    /// Serves waiting claims in order.
    fn serve(&mut self) {
        self.waiting.sort_by_key(|waiter| waiter.ticket);
        while !self.paused
            && let Some(at) = self.first_able()
        {
            let waiter = self.waiting.remove(at);
            let tasks = self.take(waiter.agent, waiter.max, waiter.span);
            self.expected.push((waiter.ticket, tasks));
        }
    }

    fn first_able(&self) -> Option<usize> {
        let ready = || self.tasks.iter().filter(|task| task.state == "ready");
        self.waiting.iter().position(|waiter| ready().any(|task| self.admits(waiter.agent, task)))
    }

    fn take(&mut self, agent: usize, max: usize, span: u64) -> Vec<Grant> {
        let mut taken = Vec::new();
        while !self.paused && taken.len() < max {
            let ready = || self.tasks.iter().filter(|task| task.state == "ready");
            let admits = |task: &&Task| self.admits(agent, task);
            let in_turn = ready()
                .min_by_key(|task| (255 - task.priority, self.was_retry && task.attempts > 0, task.id));
            let best = in_turn
                .filter(admits)
                .or_else(|| ready().filter(admits).min_by_key(|task| (255 - task.priority, task.id)));
            let Some(id) = best.map(|task| task.id) else { break };
            let best = self.tasks.iter_mut().find(|task| task.id == id).unwrap();
            self.was_retry = best.attempts > 0;
            best.state = "leased";
            best.attempts += 1;
            let until = self.now + span;
            best.lease = Some(Lease { agent, fence: 0, until, span });
            taken.push(Grant { task: best.id, agent, attempt: best.attempts, until });
        }
        taken
    }

    /// A suspect in its last attempt, or after its third, shares its worker with no other suspect.
    fn admits(&self, agent: usize, task: &Task) -> bool {
        let is_at_risk = |task: &Task| task.suspect_at.is_some_and(|at| at > 3 || at == task.attempts_max);
        let mut held =
            self.tasks.iter().filter(|it| it.lease.as_ref().is_some_and(|lease| lease.agent == agent));
        task.suspect_at.is_none()
            || !held.any(|it| it.suspect_at.is_some() && (is_at_risk(it) || is_at_risk(task)))
    }

    fn attempt_over(&mut self, id: u64, fatal: bool, retry_ms: Option<u64>) {
        let now = self.now;
        self.task(id).lease.take().expect("an attempt was under way");
        let task = self.task(id);
        task.suspect_at = None;
        if fatal || task.attempts >= task.attempts_max {
            task.state = "dead";
            return;
        }
        let pause = retry_ms
            .unwrap_or((task.backoff_ms << (task.attempts - 1)).min(BACKOFF_MAX_MS.max(task.backoff_ms)));
        task.at = now + pause;
        task.state = if pause == 0 { "ready" } else { "waiting" };
    }

    fn task(&mut self, id: u64) -> &mut Task {
        self.tasks.iter_mut().find(|task| task.id == id).expect("a task of the model")
    }

    /// Whether `agent` holds the task under this fence.
    fn holds(&mut self, id: u64, agent: usize, fence: u64) -> bool {
        self.task(id).lease.as_ref().is_some_and(|lease| lease.agent == agent && lease.fence == fence)
    }
}

/// The state machine, the model, and what agents remember.
struct Pair {
    world: World,
    model: Model,
    /// All leases ever granted: (agent, task, fence), including lost ones.
    grants: Vec<(usize, u64, u64)>,
    fence: u64,
}

impl Pair {
    fn new() -> Pair {
        let mut world = World::new();
        world.set("rest_ms", 0);
        // Creates the queue and the agents.
        for agent in AGENTS {
            world.run_as(agent, "agent.heartbeat", "{}");
        }
        world.run_as(OWNER, "queue.push", r#"{"queue":"q","priority":0}"#);
        let stats = world.asked("queue.list", "{}");
        let id = stats["tasks"][0]["task"].as_u64().unwrap();
        let mut model = Model { now: world.time, ..Model::default() };
        model.tasks.push(Task {
            suspect_at: None,
            id,
            state: "ready",
            priority: 0,
            attempts: 0,
            attempts_max: 20,
            backoff_ms: 1_000,
            at: 0,
            lease: None,
        });
        Pair { world, model, grants: Vec::new(), fence: 0 }
    }

    fn step(&mut self, span: u64, action: &Action) {
        self.world.time += span;
        self.model.now = self.world.time;
        self.model.expected.clear();
        self.model.wake();
        match *action {
            Action::Push { priority, delay_ms, attempts_max, backoff_ms } => {
                let json = format!(
                    r#"{{"queue":"q","priority":{priority},"delay_ms":{delay_ms},"attempts_max":{attempts_max},"backoff_ms":{backoff_ms}}}"#
                );
                let reply = self.world.try_as(OWNER, "queue.push", &json).unwrap();
                let (now, state) = (self.model.now, if delay_ms == 0 { "ready" } else { "waiting" });
                assert_eq!(reply["state"], state);
                self.model.tasks.push(Task {
                    id: reply["task"].as_u64().unwrap(),
                    state,
                    priority,
                    attempts: 0,
                    attempts_max,
                    backoff_ms,
                    at: now + delay_ms,
                    lease: None,
                    suspect_at: None,
                });
            }
            Action::Claim { agent, max, lease_ms, wait_ms } => {
                let json =
                    format!(r#"{{"queue":"q","max":{max},"lease_ms":{lease_ms},"wait_ms":{wait_ms}}}"#);
                let reply = self.world.try_as(AGENTS[agent], "queue.claim", &json);
                let tasks = self.model.take(agent, max, lease_ms);
                if tasks.is_empty() && wait_ms > 0 {
                    assert_eq!(reply, Ok(Value::Null), "the claim waits");
                    let (ticket, until) = (self.world.fold.index().0, self.model.now + wait_ms);
                    self.model.waiting.push(Waiter { ticket, agent, max, span: lease_ms, until });
                } else {
                    self.compare_grants(&tasks, &reply.unwrap());
                }
            }
            Action::Finish { lease, then_claim } => {
                let Some((agent, id, fence)) = self.grant(lease) else { return self.pulse() };
                let next = match then_claim {
                    0 => String::new(),
                    n => format!(r#","then_claim":{n}"#),
                };
                let json = format!(r#"{{"task":{id},"fence":{fence}{next}}}"#);
                let reply = self.world.try_as(AGENTS[agent], "queue.finish", &json);
                if self.model.holds(id, agent, fence) {
                    let span = self.model.task(id).lease.take().unwrap().span;
                    self.model.task(id).state = "done";
                    let tasks = self.model.take(agent, then_claim, span);
                    self.compare_grants(&tasks, &reply.unwrap());
                } else {
                    assert_eq!(reply.unwrap_err(), Code::Stale);
                }
            }
            Action::Fail { lease, fatal, retry_ms } => {
                let Some((agent, id, fence)) = self.grant(lease) else { return self.pulse() };
                let retry = retry_ms.map(|ms| format!(r#","retry_ms":{ms}"#)).unwrap_or_default();
                let json = format!(r#"{{"task":{id},"fence":{fence},"fatal":{fatal}{retry}}}"#);
                let reply = self.world.try_as(AGENTS[agent], "queue.fail", &json);
                if self.model.holds(id, agent, fence) {
                    self.model.attempt_over(id, fatal, retry_ms);
                    assert_eq!(reply.unwrap()["state"], self.model.task(id).state);
                } else {
                    assert_eq!(reply.unwrap_err(), Code::Stale);
                }
            }
            Action::Release { lease } => {
                let Some((agent, id, fence)) = self.grant(lease) else { return self.pulse() };
                let json = format!(r#"{{"task":{id},"fence":{fence}}}"#);
                let reply = self.world.try_as(AGENTS[agent], "queue.release", &json);
                if self.model.holds(id, agent, fence) {
                    assert_eq!(reply.unwrap()["state"], "ready");
                    let task = self.model.task(id);
                    (task.state, task.lease, task.suspect_at) = ("ready", None, None);
                    task.attempts -= 1;
                } else {
                    assert_eq!(reply.unwrap_err(), Code::Stale);
                }
            }
            Action::Extend { lease, lease_ms } => {
                let Some((agent, id, fence)) = self.grant(lease) else { return self.pulse() };
                let json = format!(r#"{{"task":{id},"fence":{fence},"lease_ms":{lease_ms}}}"#);
                let reply = self.world.try_as(AGENTS[agent], "queue.extend", &json);
                if self.model.holds(id, agent, fence) {
                    let now = self.model.now;
                    let lease = self.model.task(id).lease.as_mut().unwrap();
                    lease.until = lease.until.max(now + lease_ms);
                    assert_eq!(reply.unwrap()["until"], lease.until);
                } else {
                    assert_eq!(reply.unwrap_err(), Code::Stale);
                }
            }
            Action::Cancel { task } => {
                let id = self.any_task(task);
                let reply =
                    self.world.try_as(OWNER, "queue.cancel", format!(r#"{{"tasks":[{id}]}}"#)).unwrap();
                let task = self.model.task(id);
                let ended = matches!(task.state, "done" | "dead" | "cancelled");
                assert_eq!(reply[if ended { "ended" } else { "tasks" }][0], id);
                if !ended {
                    (task.state, task.lease, task.suspect_at) = ("cancelled", None, None);
                }
            }
            Action::Retry { task } => {
                let id = self.any_task(task);
                let reply =
                    self.world.try_as(OWNER, "queue.retry", format!(r#"{{"tasks":[{id}]}}"#)).unwrap();
                let task = self.model.task(id);
                let again = matches!(task.state, "dead" | "cancelled");
                assert_eq!(reply[if again { "tasks" } else { "kept" }][0], id);
                if again {
                    (task.state, task.attempts) = ("ready", 0);
                }
            }
            Action::Pause { paused } => {
                let name = if paused { "queue.pause" } else { "queue.resume" };
                self.world.try_as(OWNER, name, r#"{"queue":"q"}"#).unwrap();
                self.model.paused = paused;
            }
            Action::Withdraw { waiter } => {
                if self.model.waiting.is_empty() {
                    return self.pulse();
                }
                let gone = self.model.waiting.remove(waiter % self.model.waiting.len());
                self.world.withdraw(gone.ticket, AGENTS[gone.agent]);
            }
            Action::Pulse => return self.pulse(),
        }
        self.model.serve();
        self.agree();
    }

    fn pulse(&mut self) {
        self.world.pulse();
        self.agree();
    }

    fn grant(&self, at: usize) -> Option<(usize, u64, u64)> {
        pick_recent(&self.grants, at, 3).copied()
    }

    fn any_task(&self, at: usize) -> u64 {
        self.model.tasks[at % self.model.tasks.len()].id
    }

    /// Checks that a reply has the tasks that the model expects, in order and with rising fences.
    fn compare_grants(&mut self, expected: &[Grant], reply: &Value) {
        let granted = reply["tasks"].as_array().unwrap();
        assert_eq!(granted.len(), expected.len(), "{granted:?} for {expected:?}");
        for (granted, expected) in granted.iter().zip(expected) {
            assert_eq!(granted["task"], expected.task);
            assert_eq!(granted["attempt"], expected.attempt);
            assert_eq!(granted["until"], expected.until);
            let fence = granted["fence"].as_u64().unwrap();
            assert!(fence > self.fence, "fence {fence} is newer than {}", self.fence);
            self.fence = fence;
            // The next request may have cancelled a task that was just granted to a waiting claim.
            if let Some(lease) = self.model.task(expected.task).lease.as_mut() {
                lease.fence = fence;
            }
            self.grants.push((expected.agent, expected.task, fence));
        }
    }

    /// Compares the answers to waiting claims, all tasks and all counts.
    fn agree(&mut self) {
        let answers = self.world.answers();
        let expected = std::mem::take(&mut self.model.expected);
        let tickets: Vec<u64> = answers.iter().map(|(ticket, _)| *ticket).collect();
        assert_eq!(
            tickets,
            expected.iter().map(|(ticket, _)| *ticket).collect::<Vec<_>>(),
            "answered tickets"
        );
        // Fences rise only in the order of the grants: those made by `wake` come before those in the reply.
        self.fence = 0;
        for ((_, tasks), (_, answer)) in expected.iter().zip(&answers) {
            self.compare_grants(tasks, &self.world.decode("queue.claim", answer));
        }
        self.fence = self.grants.iter().map(|(_, _, fence)| *fence).max().unwrap_or(0);
        let mut after = 0;
        let mut shown = Vec::new();
        loop {
            let page = self.world.asked("queue.list", format!(r#"{{"after":{after}}}"#));
            shown.extend(array(&page["tasks"]).iter().cloned());
            let Some(next) = page["next"].as_u64() else { break };
            after = next;
        }
        assert_eq!(shown.len(), self.model.tasks.len());
        for (shown, task) in shown.iter().zip(&self.model.tasks) {
            assert_eq!(shown["task"], task.id);
            assert_eq!(shown["state"], task.state, "task {}", task.id);
            assert_eq!(shown["attempts"], task.attempts, "task {}", task.id);
            let holder = task.lease.as_ref().map(|lease| AGENTS[lease.agent]);
            assert_eq!(shown["holder"].as_str(), holder, "task {}", task.id);
            assert_eq!(shown["fence"].as_u64(), task.lease.as_ref().map(|lease| lease.fence));
            match task.state {
                "waiting" => assert_eq!(shown["at"], task.at, "task {}", task.id),
                "leased" => assert_eq!(shown["at"], task.lease.as_ref().unwrap().until),
                _ => {}
            }
        }
        assert_eq!(self.world.fold.parked(), self.model.waiting.len());
        let stats = self.world.asked("queue.stats", r#"{"queue":"q"}"#);
        for state in ["ready", "leased", "waiting", "parked", "done", "dead", "cancelled"] {
            let count = self.model.tasks.iter().filter(|task| task.state == state).count();
            assert_eq!(stats[state], count, "{state}");
        }
        assert_eq!(stats["pushed"], self.model.tasks.len());
        assert_eq!(stats["claimers"], self.model.waiting.len());
    }
}

proptest! {
    #![proptest_config(games(100))]

    #[test]
    fn the_queue_and_its_model_agree(actions in actions()) {
        let mut pair = Pair::new();
        for (span, action) in &actions {
            pair.step(*span, action);
        }
    }
}
