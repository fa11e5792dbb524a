//! Rights never widen in silence.

use crate::common::play::games;
use crate::common::{OWNER, Who, World};
use proptest::prelude::*;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use synod_core::refusal::Code;
use synod_core::rules::Rules;

const NAMES: [&str; 3] = ["a-ann", "a-ben", "b-cy"];
const PREFIXES: [&[&str]; 6] = [&[], &[""], &["a"], &["kv:a-", "b"], &["=kv:a-1"], &["queue:"]];
const KEYS: [&str; 4] = ["a-1", "a-10", "b-1", "c"];

fn own(principal: &str) -> Who<'_> {
    Who { principal, ..Who::agent(principal) }
}

fn code(world: &mut World, who: Who<'_>, name: &str, fields: Value) -> Option<Code> {
    world.call(who, name, fields).err().map(|refusal| refusal.code)
}

fn enroll(world: &mut World, by: &str, agent: &str) -> bool {
    let token = format!("{:064x}", world.fold.index().0);
    world.call(own(by), "space.enroll", json!({"agent": agent, "token": token})).is_ok()
}

/// The keys that a principal may read; `None` if there is none of this name.
fn readable(world: &World, principal: &str) -> Option<BTreeSet<&'static str>> {
    let code = |key| world.ask(principal, "kv.get", json!({"key": key})).err().map(|refusal| refusal.code);
    (code("c") != Some(Code::Unauthenticated))
        .then(|| KEYS.into_iter().filter(|key| code(key) != Some(Code::Denied)).collect())
}

proptest! {
    #![proptest_config(games(64))]

    #[test]
    fn only_a_grant_that_names_prefixes_gives_more_names(
        actions in prop::collection::vec((0..4, 0..=NAMES.len(), 0..NAMES.len(), 0..PREFIXES.len(), 0..3usize), 1..40),
    ) {
        let (mut world, mut had) = (World::new(), BTreeMap::new());
        for (verb, by, to, prefixes, role) in actions {
            let (by, to, prefixes) = (*NAMES.get(by).unwrap_or(&OWNER), NAMES[to], PREFIXES[prefixes]);
            let role = ["agent", "reader", "admin"][role];
            let grant = json!({"principal": to, "role": role, "prefixes": prefixes});
            match verb {
                0 => _ = world.call(own(by), "space.revoke", json!({"principal": to})),
                1 => _ = enroll(&mut world, by, to),
                _ if world.call(own(by), "space.grant", grant).is_ok() && !prefixes.is_empty() => _ = had.remove(to),
                _ => {}
            }
            for (name, now) in NAMES.into_iter().filter_map(|name| Some((name, readable(&world, name)?))) {
                let before = had.insert(name, now.clone());
                prop_assert!(before.is_none_or(|before| now.is_subset(&before)), "{name} reads {now:?}");
            }
        }
        world.save_load();
        world.check_replay();
    }
}

#[test]
fn the_empty_prefix_ends_a_confinement() {
    let mut world = World::new();
    for (prefixes, keys) in [(json!(["=kv:a-1"]), 1), (json!([]), 1), (json!([""]), KEYS.len())] {
        world.send(
            own(OWNER),
            "space.grant",
            json!({"principal": "ann", "role": "agent", "prefixes": prefixes}),
        );
        assert_eq!(readable(&world, "ann").map(|keys| keys.len()), Some(keys));
    }
}

#[test]
fn after_an_upgrade_a_caller_reaches_only_the_queue_that_it_was_given() {
    let mut world = World::under(Rules::V0_4);
    for queue in ["review", "review-internal"] {
        world.send(own(OWNER), "queue.expose", json!({"queue": queue, "description": "d"}));
    }
    let grant = json!({"principal": "partner", "role": "caller", "prefixes": ["queue:review"]});
    world.send(own(OWNER), "space.grant", grant);
    world.rules = Rules::NEWEST;
    world.restart();
    let codes = ["review", "review-internal"]
        .map(|it| code(&mut world, own("partner"), "queue.push", json!({"queue": it})));
    assert_eq!(codes, [None, Some(Code::Denied)]);
}

#[test]
fn an_agent_changes_a_rate_limit_only_with_a_grant() {
    let mut world = World::new();
    for (operates, refusal) in [(false, Some(Code::Denied)), (true, None)] {
        world.send(
            own(OWNER),
            "space.grant",
            json!({"principal": "ann", "role": "agent", "operates": operates}),
        );
        assert_eq!(code(&mut world, own("ann"), "queue.limit", json!({"name": "q", "claims": 9})), refusal);
    }
}

#[test]
fn the_pause_and_the_budget_of_an_agent_bind_the_names_that_it_creates() {
    let mut world = World::new();
    assert!(enroll(&mut world, OWNER, "ann") && enroll(&mut world, "ann", "sub"));
    let names = [Who { principal: "ann", ..Who::agent("alias") }, own("sub")];
    let claims = |world: &mut World| names.map(|who| code(world, who, "queue.claim", json!({"queue": "q"})));
    world.send(own(OWNER), "fleet.pause", json!({"agent": "ann"}));
    assert_eq!(claims(&mut world), [Some(Code::Held); 2]);
    world.send(own(OWNER), "fleet.resume", json!({"agent": "ann"}));
    world.send(own(OWNER), "fleet.budget", json!({"of": "agent", "name": "ann", "tokens": 10}));
    world.send(own(OWNER), "queue.push", json!({"queue": "q"}));
    let held = world.send(names[0], "queue.claim", json!({"queue": "q"}))["tasks"][0].take();
    world.send(
        names[0],
        "queue.finish",
        json!({"task": held["task"], "fence": held["fence"], "usage": {"tokens": 10}}),
    );
    assert_eq!(claims(&mut world), [Some(Code::Held); 2]);
}

#[test]
fn the_names_of_an_agent_share_its_default_budget_and_those_of_a_shared_token_do_not() {
    let mut world = World::new();
    assert!(enroll(&mut world, OWNER, "ann"));
    world.grant("team");
    world.send(own(OWNER), "fleet.budget", json!({"of": "agent", "tokens": 10}));
    for (principal, refusal) in [("ann", Some(Code::Held)), ("team", None)] {
        let names = [1, 2].map(|nth| format!("{principal}{nth}"));
        let [first, second] = [0, 1].map(|nth| Who { principal, ..Who::agent(&names[nth]) });
        world.send(first, "fleet.spend", json!({"usage": {"tokens": 10}}));
        assert_eq!(code(&mut world, second, "queue.claim", json!({"queue": "q"})), refusal, "{principal}");
    }
}

#[test]
fn only_the_credential_of_a_voter_casts_its_vote() {
    let mut world = World::new();
    assert!(enroll(&mut world, OWNER, "ann") && enroll(&mut world, OWNER, "eve"));
    let open = json!({"name": "b", "question": "?", "voters": ["ann", "ben", "cy"]});
    let cast = json!({"ballot": world.send(own(OWNER), "ballot.open", open)["ballot"], "choice": "yes"});
    for (principal, voter) in [(OWNER, "ann"), ("eve", "ben")] {
        let who = Who { principal, ..Who::agent(voter) };
        assert_eq!(code(&mut world, who, "ballot.cast", cast.clone()), Some(Code::Denied), "{principal}");
    }
    assert!(enroll(&mut world, OWNER, "ben"));
    assert_eq!(
        ["ann", "ben"].map(|voter| code(&mut world, own(voter), "ballot.cast", cast.clone())),
        [None; 2]
    );
}
