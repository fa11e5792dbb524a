//! Tests the role `caller`: it has its own calls, and nothing else.

use crate::common::{OWNER, Who, World, parse};
use crate::rights::stage::{SECRET, Stage};
use crate::rights::table::{COMMANDS, QUERIES};
use serde_json::{Value, json};
use synod_core::refusal::Code;

const ANN: Who<'static> = Who { principal: "ann", ..Who::agent("ann") };
const BEN: Who<'static> = Who { principal: "ben", ..Who::agent("ben") };

fn admit(world: &mut World, principal: &str) {
    world.run_as(OWNER, "space.grant", json!({"principal": principal, "role": "caller"}));
}

/// A space with the agent `q`, and two callers.
fn world() -> World {
    let mut world = World::new();
    world.run_as(OWNER, "queue.expose", json!({"queue": "q", "description": "d"}));
    ["ann", "ben"].into_iter().for_each(|name| admit(&mut world, name));
    world
}

fn call(world: &mut World, who: Who<'_>) -> Value {
    world.call(who, "queue.push", json!({"queue": "q", "body": who.principal})).unwrap()["task"].take()
}

/// The task and fence of the next claim; null if there is none.
fn claim(world: &mut World) -> Value {
    let task = world.run_as("wren", "queue.claim", json!({"queue": "q"}))["tasks"][0].clone();
    if task.is_null() { task } else { json!({"task": task["task"], "fence": task["fence"]}) }
}

fn with(lease: &Value, more: Value) -> Value {
    let members = [lease, &more].into_iter().flat_map(|it| it.as_object().unwrap().clone());
    Value::Object(members.collect())
}

fn code(world: &mut World, who: Who<'_>, name: &str, json: Value) -> Option<Code> {
    world.call(who, name, json).err().map(|refusal| refusal.code)
}

/// Everything that a caller can read about a task.
fn seen(world: &World, principal: &str, task: &Value) -> String {
    let of_task = ["queue.show", "queue.await", "queue.output"].map(|name| (name, json!({"task": task})));
    let lists = [("queue.list", json!({})), ("queue.calls", json!({"queue": "q"}))];
    let answers = of_task.into_iter().chain(lists).map(|(name, json)| world.ask(principal, name, json));
    answers.map(|answer| answer.unwrap_or_else(|refusal| refusal.to_string())).collect()
}

fn phase(world: &World, principal: &str, task: &Value) -> Value {
    let calls = world.ask(principal, "queue.calls", json!({"queue": "q", "task": task})).unwrap();
    parse(&calls)["calls"][0]["phase"].clone()
}

/// The endpoints of the notifications that are due.
fn carried(world: &mut World) -> Vec<Value> {
    let mut carried = world.call(Who::node(), "mail.carry", json!({"max": 10})).unwrap();
    let all = carried.as_object_mut().unwrap().values_mut().find_map(Value::as_array_mut).unwrap();
    all.iter_mut().map(|it| it["endpoint"].take()).collect()
}

#[test]
fn a_caller_is_refused_every_verb_on_what_others_have() {
    let stage = Stage::new();
    let mut world = stage.again();
    admit(&mut world, "ann");
    let mut allowed = Vec::new();
    for (name, json, _) in COMMANDS {
        let json = stage.fill("out", json);
        let both = format!(r#"{{"commands":[{{"{name}":{json}}}]}}"#);
        for came in [world.call(ANN, name, &json), world.call(ANN, "space.txn", &both)] {
            match came {
                Err(no) if [Code::Denied, Code::NotFound, Code::Invalid].contains(&no.code) => {
                    assert!(!no.text.contains(SECRET), "{name}: {no}");
                }
                other => allowed.push(format!("{name}: {other:?}")),
            }
        }
    }
    assert_eq!(allowed, [""; 0]);
    for (name, json, _) in QUERIES.iter().filter(|row| row.0 != "queue.cards") {
        let Ok(answer) = world.ask("ann", name, stage.fill("out", json)) else { continue };
        assert!(!answer.contains(SECRET) && !answer.contains("out/"), "{name}: {answer}");
        allowed.push((*name).to_owned());
    }
    allowed.sort();
    allowed.dedup();
    assert_eq!(allowed, ["queue.calls", "queue.list", "space.me"]);
}

#[test]
fn the_call_of_another_is_like_a_task_that_does_not_exist() {
    let mut world = world();
    let task = call(&mut world, ANN);
    let lease = claim(&mut world);
    world.run_as("wren", "queue.park", with(&lease, json!({"question": "which?", "to": "caller"})));
    let absent = json!(999);
    assert_eq!(seen(&world, "ben", &task), seen(&world, "ben", &absent).replace("999", &task.to_string()));
    for (name, json) in [
        ("queue.answer", json!({"task": task, "answer": 1})),
        ("queue.cancel", json!({"tasks": [task]})),
        ("queue.notify", json!({"task": task, "endpoint": "https://ben.example/"})),
    ] {
        assert_eq!(code(&mut world, BEN, name, json), Some(Code::NotFound), "{name}");
    }
    assert_eq!(phase(&world, "ann", &task), "input_required");
    assert_eq!(code(&mut world, ANN, "queue.answer", json!({"task": task, "answer": 1})), None);
}

#[test]
fn a_caller_sees_no_workers_failures_notes_or_questions_for_people() {
    let mut world = world();
    let task = call(&mut world, ANN);
    let mut all = String::new();
    for (name, more) in [
        ("queue.progress", json!({"note": SECRET})),
        ("queue.emit", json!({"chunks": [{"data": "output", "step": SECRET}]})),
        ("queue.park", json!({"question": SECRET, "options": [SECRET]})),
        ("queue.fail", json!({"reason": SECRET, "fatal": true})),
    ] {
        let lease = claim(&mut world);
        world.run_as("wren", name, with(&lease, more));
        all += &seen(&world, "ann", &task);
        let _ = world.try_as("wren", "queue.release", lease);
        let _ = world.try_as(OWNER, "queue.answer", json!({"task": task, "answer": SECRET}));
    }
    assert!(all.contains("output") && !all.contains(SECRET) && !all.contains("wren"), "{all}");
    assert_eq!(phase(&world, "ann", &task), "failed");
}

#[test]
fn a_caller_answers_no_approval_and_no_question_about_a_budget() {
    let mut world = world();
    let task = call(&mut world, ANN);
    // An earlier question for the caller does not make the next one its own.
    for (to, expected) in [("caller", None), ("person", Some(Code::Conflict))] {
        let lease = claim(&mut world);
        world.run_as("wren", "queue.park", with(&lease, json!({"question": "deploy?", "to": to})));
        assert_eq!(code(&mut world, ANN, "queue.answer", json!({"task": task, "answer": "yes"})), expected);
    }
    assert_eq!(phase(&world, "ann", &task), "working");
    world.run_as(OWNER, "queue.answer", json!({"task": task, "answer": "yes"}));
    world.run_as(OWNER, "fleet.budget", json!({"of": "task", "calls": 1}));
    let lease = claim(&mut world);
    world.run_as("wren", "queue.fail", with(&lease, json!({"usage": {"calls": 1}})));
    world.time += 600_000;
    world.pulse();
    let questions = world.asked("queue.list", json!({"state": "parked"}))["tasks"].take();
    assert!(!questions[0]["matter"].is_null(), "{questions}");
    for asked in [&task, &questions[0]["task"]] {
        let answer = json!({"task": asked, "answer": questions[0]["options"][0]});
        assert!(code(&mut world, ANN, "queue.answer", answer).is_some());
    }
    assert_eq!(claim(&mut world), Value::Null);
    let grant = json!({"principal": "ann", "role": "caller", "answers": true});
    assert_eq!(world.try_as(OWNER, "space.grant", grant), Err(Code::Invalid));
}

#[test]
fn the_budget_of_a_caller_stops_its_calls_and_their_children_but_no_others() {
    for of in ["agent", "credential"] {
        let mut world = world();
        world.run_as(OWNER, "fleet.budget", json!({"of": of, "name": "ann", "tokens": 10}));
        let (first, second) = (call(&mut world, ANN), call(&mut world, ANN));
        let lease = claim(&mut world);
        let child = world.run_as("wren", "queue.push", json!({"queue": "q", "parent": first}))["task"].take();
        let other = call(&mut world, BEN);
        world.run_as("wren", "queue.finish", with(&lease, json!({"usage": {"tokens": 10}})));
        let refusal = world.call(ANN, "queue.push", json!({"queue": "q"})).unwrap_err();
        assert!(refusal.code == Code::Held && !refusal.text.contains("10"), "{refusal}");
        assert_eq!((claim(&mut world)["task"].take(), claim(&mut world)), (other, Value::Null));
        world.run_as(OWNER, "fleet.budget", json!({"of": of, "name": "ann", "tokens": 20}));
        assert_eq!([(); 2].map(|()| claim(&mut world)["task"].take()), [second, child]);
        world.check_replay();
    }
}

#[test]
fn the_rate_limit_of_a_caller_delays_only_its_own_calls() {
    let mut world = world();
    let limit = json!({"name": "caller/ann", "key": true, "claims": 1, "per_ms": 1_000});
    world.run_as(OWNER, "queue.limit", limit);
    let [first, second, other] = [ANN, ANN, BEN].map(|who| call(&mut world, who));
    assert_eq!([(); 3].map(|()| claim(&mut world)["task"].clone()), [first, other, Value::Null]);
    world.time += 1_000;
    assert_eq!(claim(&mut world)["task"], second);
}

#[test]
fn calls_of_one_conversation_run_one_at_a_time() {
    let mut world = world();
    let push = json!({"queue": "q", "context": "talk"});
    let [first, second, other] =
        [ANN, ANN, BEN].map(|who| world.call(who, "queue.push", &push).unwrap()["task"].take());
    let lease = claim(&mut world);
    assert_eq!(
        [lease["task"].clone(), claim(&mut world)["task"].take(), claim(&mut world)],
        [first, other, Value::Null]
    );
    world.run_as("wren", "queue.finish", lease);
    assert_eq!(claim(&mut world)["task"], second);
}

#[test]
fn a_new_caller_with_an_old_name_gets_neither_calls_nor_notifications() {
    let mut world = world();
    let tasks = [ANN, BEN].map(|who| {
        let task = call(&mut world, who);
        let endpoint = format!("https://{}.example/", who.principal);
        world.call(who, "queue.notify", json!({"task": task, "endpoint": endpoint})).unwrap();
        task
    });
    world.run_as(OWNER, "space.revoke", json!({"principal": "ann"}));
    admit(&mut world, "ann");
    world.run_as(OWNER, "queue.cancel", json!({"tasks": tasks}));
    assert_eq!(phase(&world, "ann", &tasks[0]), Value::Null);
    assert_eq!(carried(&mut world), ["https://ben.example/"]);
}

#[test]
fn a_claim_that_waited_notifies_the_caller() {
    let mut world = world();
    world.run_as(OWNER, "queue.pause", json!({"queue": "q"}));
    let task = call(&mut world, ANN);
    world.call(ANN, "queue.notify", json!({"task": task, "endpoint": "https://ann.example/"})).unwrap();
    world.send(Who::agent("wren"), "queue.claim", json!({"queue": "q", "wait_ms": 60_000}));
    assert_eq!(carried(&mut world), [""; 0]);
    world.run_as(OWNER, "queue.resume", json!({"queue": "q"}));
    assert_eq!(carried(&mut world), ["https://ann.example/"]);
}

/// Finishes the next tasks of a queue, and returns their bodies.
fn served(world: &mut World, queue: &str, max: u32) -> Vec<Value> {
    let mut tasks = world.run_as("heron", "queue.claim", json!({"queue": queue, "max": max}))["tasks"].take();
    let finish = |it: &mut Value| {
        world.run_as("heron", "queue.finish", json!({"task": it["task"], "fence": it["fence"]}));
        it["body"].take()
    };
    tasks.as_array_mut().unwrap().iter_mut().map(finish).collect()
}

#[test]
fn callers_and_the_owner_take_turns() {
    let mut world = world();
    (0..300).map(|_| ANN).chain([BEN; 2]).for_each(|who| drop(call(&mut world, who)));
    world.run_as(OWNER, "queue.push", json!({"queue": "q", "body": "own"}));
    world.run_as(OWNER, "queue.push", json!({"queue": "q", "body": "urgent", "priority": 200}));
    assert_eq!(served(&mut world, "q", 8), ["urgent", "ann", "ben", "own", "ann", "ben", "ann", "ann"]);
}

#[test]
fn the_children_of_calls_take_turns() {
    let mut world = world();
    for (who, children) in [(ANN, 300), (BEN, 1)] {
        call(&mut world, who);
        let (lease, tasks) = (claim(&mut world), vec![json!({"body": who.principal}); children]);
        world.run_as("wren", "queue.push_all", json!({"queue": "sub", "tasks": tasks}));
        world.run_as("wren", "queue.finish", lease);
    }
    assert_eq!(served(&mut world, "sub", 3), ["ann", "ben", "ann"]);
}

#[test]
fn a_caller_gets_a_share_of_the_quotas_and_displaces_only_its_own_results() {
    let mut world = world();
    for (name, value) in [("tasks_max", 64), ("task_keep_max", 10)] {
        world.run_as(OWNER, "space.set", json!({"name": name, "value": value}));
    }
    let first = call(&mut world, BEN);
    let pushes = (0..64).map(|_| world.call(ANN, "queue.push", json!({"queue": "q"})));
    let refusals: Vec<_> = pushes.filter_map(Result::err).collect();
    assert_eq!((refusals.len(), &*refusals[0].text), (36, synod_core::share::USED_UP));
    call(&mut world, BEN);
    assert_eq!(served(&mut world, "q", 64).len(), 30);
    assert_eq!(phase(&world, "ben", &first), "completed");
}

#[test]
fn a_conversation_belongs_to_one_caller() {
    let mut world = world();
    let key = |world: &mut World, who: Who<'_>| {
        world.call(who, "queue.push", json!({"queue": "q", "context": "1"})).unwrap();
        let task = world.run_as("wren", "queue.claim", json!({"queue": "q"}))["tasks"][0].take();
        world.run_as("wren", "queue.finish", json!({"task": task["task"], "fence": task["fence"]}));
        assert_eq!(task["caller"], who.principal);
        task["conversation"].as_str().unwrap().to_owned()
    };
    let [ann, again, ben] = [ANN, ANN, BEN].map(|who| key(&mut world, who));
    world.run_as(OWNER, "space.revoke", json!({"principal": "ann"}));
    admit(&mut world, "ann");
    assert!(ann == again && ann != ben && ann != key(&mut world, ANN));
}
