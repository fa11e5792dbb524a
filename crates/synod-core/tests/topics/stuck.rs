//! A returned message blocks its own key and no other.

use crate::common::{OWNER, Who, World};
use serde_json::{Value, json};
use synod_core::refusal::{Code, Refusal};

/// A group `till` over `orders`, in which the first message of key `ada` was returned with a delay of an hour; `behind` more messages of that key and one of `bo` follow.
fn stuck(world: &mut World, behind: usize) {
    let ada = vec![json!({"key": "ada", "body": 1}); behind + 1];
    for some in ada.chunks(500) {
        say(world, "topic.publish_all", json!({"topic": "orders", "messages": some})).unwrap();
    }
    say(world, "topic.publish", json!({"topic": "orders", "key": "bo", "body": 2})).unwrap();
    say(world, "topic.join", json!({"group": "till", "topic": "orders", "from": "start"})).unwrap();
    let first = say(world, "topic.fetch", json!({"group": "till"})).unwrap();
    let fence = &first["messages"][0]["fence"];
    let nack = json!({"group": "till", "offset": 0, "fence": fence, "retry_ms": 3_600_000});
    say(world, "topic.nack", nack).unwrap();
}

fn say(world: &mut World, name: &str, body: Value) -> Result<Value, Refusal> {
    world.call(Who::agent(OWNER), name, &body)
}

#[test]
fn a_key_that_is_put_back_does_not_stop_the_others() {
    let mut world = World::new();
    stuck(&mut world, 1_500);
    let fetched = say(&mut world, "topic.fetch", json!({"group": "till", "max": 5})).unwrap();
    let messages = fetched["messages"].as_array().unwrap();
    assert_eq!(messages.len(), 1, "the rest of ada waits: {fetched}");
    assert_eq!(messages[0]["offset"], 1_501);
    world.save_load();
    world.check_replay();
}

#[test]
fn too_many_behind_one_key_say_what_helps() {
    let mut world = World::new();
    world.set("topic_pending_max", 2);
    stuck(&mut world, 250);
    let no = say(&mut world, "topic.fetch", json!({"group": "till"})).unwrap_err();
    assert_eq!(no.code, Code::Exhausted);
    assert!(no.text.contains("200 messages") && no.text.contains("topic_pending_max"), "{no:?}");
    world.set("topic_pending_max", 3);
    let fetched = say(&mut world, "topic.fetch", json!({"group": "till"})).unwrap();
    assert_eq!(fetched["messages"][0]["offset"], 251, "the advice helps");
}

#[test]
fn a_message_that_kills_its_member_dies_alone() {
    let mut world = World::new();
    let messages = vec![json!({"body": 1}); 4];
    say(&mut world, "topic.publish_all", json!({"topic": "orders", "messages": messages})).unwrap();
    say(&mut world, "topic.join", json!({"group": "till", "topic": "orders", "from": "start"})).unwrap();
    for _ in 0..10 {
        let fetched =
            say(&mut world, "topic.fetch", json!({"group": "till", "max": 4, "lease_ms": 1_000})).unwrap();
        let held = fetched["messages"].as_array().unwrap();
        for one in held.iter().filter(|_| held.iter().all(|it| it["offset"] != 1)) {
            let ack = json!({"group": "till", "offset": one["offset"], "fence": one["fence"]});
            say(&mut world, "topic.ack", ack).unwrap();
        }
        world.time += 2_000;
    }
    let group = world.asked("topic.group", json!({"group": "till"}));
    assert_eq!((&group["acked"], &group["dead"]), (&json!(3), &json!(1)), "{group}");
}
