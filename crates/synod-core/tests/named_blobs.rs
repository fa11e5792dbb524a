//! Texts and documents keep a blob for as long as they name it.

use crate::common::play::games;
use crate::common::{OWNER, Who, World};
use proptest::prelude::*;
use serde_json::json;
use synod_core::refusal::Reason;
use synod_core::rules::Rules;

fn with_blob() -> (World, String) {
    let mut world = World::new();
    let blob =
        world.run_as(OWNER, "blob.put", json!({"content": "chart"}))["blob"].as_str().unwrap().to_owned();
    (world, blob)
}

fn is_there_later(world: &mut World, blob: &str) -> bool {
    world.time += 30 * 86_400_000;
    world.pulse();
    world.query("blob.show", json!({"blob": blob})).is_ok()
}

proptest! {
    #![proptest_config(games(64))]

    #[test]
    fn a_text_counts_for_a_blob_while_it_has_its_name(edits in prop::collection::vec((0..200u64, 0..4u64, 0..3usize), 1..20)) {
        let (mut world, blob) = with_blob();
        let content = format!("{0}{blob}{0}", "é ".repeat(40));
        let mut base = world.run_as(OWNER, "text.write", json!({"text": "t", "content": content}))["version"].clone();
        for (place, length, new) in edits {
            let new = ["x", " ", "ß"][new];
            let steps = json!([{"retain": place}, {"delete": length}, {"insert": new}]);
            for (verb, fields) in [("text.apply", json!({"text": "t", "base": base, "steps": steps})), ("text.undo", json!({"text": "t"}))] {
                base = world.run_as(OWNER, verb, fields)["version"].clone();
                let text = world.asked("text.read", json!({"text": "t"}))["content"].to_string();
                let is_named = text.contains(&blob) && !text.contains(&format!("{blob}x"));
                prop_assert_eq!(&world.asked("blob.show", json!({"blob": blob}))["mentions"], u64::from(is_named));
            }
        }
        prop_assert!(is_there_later(&mut world, &blob));
        world.run_as(OWNER, "text.delete", json!({"text": "t"}));
        prop_assert!(!is_there_later(&mut world, &blob));
    }
}

#[test]
fn the_key_of_a_document_keeps_a_blob() {
    let (mut world, blob) = with_blob();
    world.run_as(OWNER, "doc.create", json!({"doc": "d"}));
    world.run_as(OWNER, "doc.write", json!({"doc": "d", "key": blob, "value": 1}));
    assert!(is_there_later(&mut world, &blob));
}

#[test]
fn a_document_keeps_a_blob_until_its_value_is_gone() {
    let ends = [
        ("doc.write", json!({"doc": "d", "key": "k", "value": 1})),
        ("doc.remove", json!({"doc": "d", "key": "k"})),
        ("doc.delete", json!({"doc": "d"})),
    ];
    for (verb, fields) in ends {
        let (mut world, blob) = with_blob();
        world.run_as(OWNER, "doc.create", json!({"doc": "d"}));
        world.run_as(OWNER, "doc.write", json!({"doc": "d", "key": "k", "value": format!("blob:{blob}")}));
        assert!(is_there_later(&mut world, &blob));
        world.run_as(OWNER, verb, fields);
        assert!(!is_there_later(&mut world, &blob), "{verb}");
    }
}

#[test]
fn after_an_upgrade_older_names_keep_their_blobs() {
    for (verb, field, mut fields) in [
        ("text.write", "content", json!({"text": "t"})),
        ("doc.write", "value", json!({"doc": "d", "key": "k"})),
    ] {
        let mut world = World::under(Rules::V0_3);
        fields[field] = world.run_as(OWNER, "blob.put", json!({"content": "chart"}))["blob"].take();
        world.run_as(OWNER, "doc.create", json!({"doc": "d"}));
        world.run_as(OWNER, verb, &fields);
        world.rules = Rules::NEWEST;
        assert!(is_there_later(&mut world, fields[field].as_str().unwrap()), "{verb}");
    }
}

#[test]
fn deleting_a_blob_can_need_a_yes() {
    let (mut world, blob) = with_blob();
    world.grant("wren");
    world.run_as(OWNER, "fleet.protect", json!({"command": "blob.delete"}));
    let wren = Who { principal: "wren", ..Who::agent("wren") };
    let refusal = world.call(wren, "blob.delete", json!({"blob": blob})).unwrap_err();
    assert_eq!(refusal.reason, Some(Reason::AwaitsApproval), "{refusal}");
    assert!(world.query("blob.show", json!({"blob": blob})).is_ok());
}
