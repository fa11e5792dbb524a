//! The questions, reasons and warnings of tasks can be erased, wherever the fold has quoted them.

use crate::common::{OWNER, Who, World, plain_request, replay};
use serde_json::{Value, json};
use synod_core::catalogue;
use synod_core::entry::{erase, task_key};
use synod_core::record::{Field, Kind};
use synod_core::rules::Rules;

const MARKER: &str = "Reiherweg \"17\"";

/// The texts of a queue's commands that stay. Each names something, or describes the queue.
const NAMES: &str = "queue name unique concurrency capability rate_key step context exclusive signal_name inside \
    account labels digest message_id selected_by from again sleep signal hold \
    how.reason description tags examples input_modes output_modes version endpoint secret id";

fn kept_texts(fields: &[Field], outer: &str, found: &mut Vec<String>) {
    for field in fields {
        match field.kind {
            Kind::Record(inner) | Kind::List(&Kind::Record(inner)) => kept_texts(inner, field.name, found),
            Kind::Text | Kind::List(Kind::Text) if !field.is_erasable => {
                let path = format!("{outer}.{}", field.name);
                let is_name = NAMES.split_whitespace().any(|name| name == field.name || name == path);
                found.extend((!is_name).then_some(path));
            }
            _ => {}
        }
    }
}

#[test]
fn every_text_of_a_task_is_erasable_or_a_name() {
    let mut found = Vec::new();
    for spec in catalogue::commands().filter(|spec| spec.machine == "queue") {
        kept_texts(spec.fields, spec.verb, &mut found);
    }
    assert_eq!(found, [""; 0], "declare these as `Erasable`");
}

/// Claims the next task, and sends a command as its holder.
fn as_holder(world: &mut World, name: &str, mut fields: Value) -> Value {
    let held = world.run_as("wren", "queue.claim", json!({"queue": "q"}))["tasks"][0].take();
    (fields["task"], fields["fence"]) = (held["task"].clone(), held["fence"].clone());
    world.run_as("wren", name, fields)
}

fn pushed(world: &mut World) -> Value {
    world.run_as("heron", "queue.push", json!({"queue": "q", "attempts_max": 1000}))["task"].take()
}

#[test]
fn erasing_a_text_erases_its_quotations_and_changes_no_outcome() {
    let mut world = World::new();
    world.run_as(OWNER, "fleet.alert", json!({"agent": "ada"}));
    let (task, first) = (pushed(&mut world), world.fold.index().0);
    as_holder(&mut world, "queue.fail", json!({"reason": format!("no route to {MARKER}"), "retry_ms": 0}));
    let wait = json!({"question": format!("Ship to {MARKER}?"), "options": [MARKER, "no"]});
    as_holder(&mut world, "queue.suspend", json!({"waits": [wait]}));
    let shown = |world: &World| {
        [
            world.asked("queue.show", json!({"task": task})),
            world.asked("queue.steps", json!({"task": task})),
            world.asked("space.why", json!({"about": task.to_string()})),
            world.asked("mail.inbox", json!({"agent": "ada"})),
        ]
        .map(|answer| answer.to_string())
    };
    assert!(shown(&world).iter().all(|text| text.contains(r#"Reiherweg \"17\""#)), "{:?}", shown(&world));
    for index in first..=world.fold.index().0 {
        world.run_as(
            OWNER,
            "space.redact",
            json!({"index": index, "ordinals": [0, 1, 2], "reason": "asked"}),
        );
    }
    for text in shown(&world) {
        assert!(text.contains("[erased]") && !text.contains("Reiherweg"), "{text}");
    }
    let has_marker = |bytes: &[u8]| String::from_utf8_lossy(bytes).contains("Reiherweg");
    let thin = |entry: &Vec<u8>| erase(entry, |asked| asked.bytes.len() != 32).unwrap_or(entry.clone());
    let log: Vec<_> = world.log.iter().map(thin).collect();
    assert!(!log.iter().any(|entry| has_marker(entry)) && !has_marker(&world.fold.save().0));
    assert!(replay(&log).unwrap().save() == world.fold.save());
}

#[test]
fn a_task_that_keeps_failing_keeps_few_texts_and_all_that_it_shows() {
    let mut world = World::new();
    world.set("failures_max", 10_000);
    let task = pushed(&mut world);
    as_holder(&mut world, "queue.park", json!({"question": "Ship?", "step": true}));
    world.run_as(OWNER, "queue.answer", json!({"task": task, "answer": "yes"}));
    for nth in 0..300 {
        as_holder(&mut world, "queue.fail", json!({"reason": format!("failure {nth}"), "retry_ms": 0}));
    }
    let mut kept = 0;
    world.fold.machines.each_body(&mut |_| kept += 1);
    assert!(kept < 150, "{kept}");
    assert!(!world.asked("queue.show", json!({"task": task})).to_string().contains("[deleted]"));
    assert_eq!(
        world.asked("queue.steps", json!({"task": task, "name": "Ship?"}))["steps"][0]["name"],
        "Ship?"
    );
}

#[test]
fn a_run_of_an_earlier_release_finds_its_answer_and_repeats_its_cancel() {
    let mut world = World::under(Rules::V0_4);
    let (task, other) = (pushed(&mut world), pushed(&mut world));
    let held = world.run_as("wren", "queue.claim", json!({"queue": "q"}))["tasks"][0].take();
    let key = task_key(task.as_u64().unwrap(), "cancel");
    let (keyed, cancel) =
        (Who { key: Some(&key), ..Who::agent("wren") }, json!({"tasks": [other], "reason": "r"}));
    let suspend = json!({"task": task, "fence": held["fence"], "waits": [{"question": "Ship?"}]});
    world.entry(&[
        plain_request(keyed, "queue.cancel", &cancel),
        plain_request(Who::agent("wren"), "queue.suspend", &suspend),
    ]);
    world.run_as(OWNER, "queue.answer", json!({"task": task, "answer": "yes"}));
    world.rules = Rules::NEWEST;
    world.restart();
    assert_eq!(as_holder(&mut world, "queue.suspend", suspend)["over"], json!([0]));
    world.call(keyed, "queue.cancel", cancel).unwrap();
    assert!(world.fold.machines.queue.keeps_plain_texts(synod_core::ids::Serial(task.as_u64().unwrap())));
}
