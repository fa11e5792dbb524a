//! Tests pauses and wrong clocks: they delete nothing early, and no lease lasts forever.

use crate::common::life::{Dice, Life};
use crate::common::play::games;
use crate::common::{Who, World, node, replay, serial};
use proptest::prelude::*;
use serde_json::json;
use synod_core::ids::Millis;
use synod_core::machines::space;

const DAY: u64 = 24 * 3_600_000;

/// The number of the machine that keeps messages.
const MAIL: u8 = 4;

/// A space with one of everything that is deleted at a certain age.
fn filled() -> World {
    let mut world = World::new();
    world.time = 100 * DAY;
    let heron = Who::agent("heron");
    world.send(heron, "topic.publish", r#"{"topic":"news","body":1}"#);
    world.send(heron, "mail.send", r#"{"to":"wren","body":1}"#);
    world.send(heron, "kv.put", r#"{"key":"k","value":1,"ttl_ms":3600000}"#);
    world.send(heron, "queue.push", r#"{"queue":"q","body":1}"#);
    let task = world.send(heron, "queue.claim", r#"{"queue":"q"}"#)["tasks"][0].clone();
    let finish = json!({"task": task["task"], "fence": task["fence"]});
    world.send(heron, "queue.finish", &finish);
    world.send(heron, "blob.put", r#"{"content":"text","keep_ms":3600000}"#);
    let soon = world.time + 1_000;
    world.send(
        heron,
        "schedule.set",
        format!(
            r#"{{"schedule":"s","once_at":{soon},"commands":[{{"kv.put":{{"key":"done","value":1}}}}]}}"#
        ),
    );
    world.time = soon;
    world.pulse();
    world
}

fn there(world: &World) -> [usize; 6] {
    let count =
        |name: &str, json: &str, field: &str| world.asked(name, json)[field].as_array().map_or(0, Vec::len);
    [
        count("topic.read", r#"{"topic":"news"}"#, "messages"),
        count("mail.inbox", r#"{"agent":"wren"}"#, "messages"),
        count("kv.list", "{}", "keys"),
        count("queue.list", r#"{"queue":"q"}"#, "tasks"),
        count("blob.list", "{}", "blobs"),
        count("schedule.list", "{}", "schedules"),
    ]
}

#[test]
fn nothing_grows_older_while_no_node_runs() {
    let mut world = filled();
    let before = there(&world);
    assert_eq!(before, [1, 1, 2, 1, 1, 1]);
    for _ in 0..3 {
        world.time += 20 * DAY;
        world.restart();
        world.time += 1_000;
        world.pulse();
        assert_eq!(there(&world), before);
    }
    // While the node runs, they are deleted: only the key without a deadline stays.
    world.time += 31 * DAY;
    for _ in 0..20 {
        world.pulse();
    }
    assert_eq!(there(&world), [0, 0, 1, 0, 0, 0]);
    world.check_replay();
}

#[test]
fn a_node_that_stood_still_gives_the_grace_of_a_restart() {
    let mut world = filled();
    let lock = world.send(Who::agent("heron"), "lock.acquire", r#"{"names":["a"],"ttl_ms":3000}"#);
    world.time += 8 * 3_600_000;
    world.entry(&[node(&space::Command::GoOn(space::GoOn { away_ms: 8 * 3_600_000 }))]);
    let renew = json!({"lock": lock["lock"], "fence": lock["fence"], "ttl_ms": 3000});
    world.send(Who::agent("heron"), "lock.renew", &renew);
    assert_eq!(there(&world), [1, 1, 2, 1, 1, 1]);
    world.check_replay();
}

#[test]
fn a_lease_ends_although_its_node_keeps_restarting() {
    let mut world = World::new();
    world.send(Who::agent("heron"), "queue.push", r#"{"queue":"q","body":1}"#);
    world.send(Who::agent("heron"), "queue.claim", r#"{"queue":"q","lease_ms":30000}"#);
    let free = |world: &World| world.asked("queue.stats", r#"{"queue":"q"}"#)["leased"] == 0;
    let mut restarts = 0;
    while !free(&world) {
        world.time += 4_000;
        world.restart();
        world.time += 1_000;
        world.pulse();
        restarts += 1;
        assert!(restarts < 20, "the lease of a dead worker outlives {restarts} restarts");
    }
}

/// The calendar repeats after 400 years.
const AHEAD: u64 = 146_097 * DAY;

/// What precedes the time in a notification of A2A.
const CHANGED: &[u8] = br#""changed":"#;

/// The same entries, each later by the same time; the known digests are removed, since they depend on the times.
fn later(log: &[Vec<u8>], by: u64) -> Vec<Vec<u8>> {
    let mut log = log.to_vec();
    for entry in &mut log {
        let time = u64::from_le_bytes(entry[32..40].try_into().unwrap());
        entry[32..40].copy_from_slice(&(time + by).to_le_bytes());
        entry[40..48].fill(0);
    }
    log
}

/// Moves the times in notifications, which have 14 digits, into the first 400 years.
fn in_one_calendar(mut state: Vec<u8>) -> Vec<u8> {
    for at in 0..state.len() {
        if state[..at].ends_with(CHANGED) {
            let time: u64 = str::from_utf8(&state[at..at + 14]).unwrap().parse().unwrap();
            state[at..at + 14].copy_from_slice(format!("{:014}", time % AHEAD).as_bytes());
        }
    }
    state
}

proptest! {
    #![proptest_config(games(100))]

    /// A space that was ahead and is set back has the same state as one that was never ahead.
    #[test]
    fn a_space_set_back_is_as_if_it_had_never_been_ahead(
        dice in prop::collection::vec(any::<Dice>(), 1..60),
    ) {
        set_back(&dice)?;
    }
}

fn set_back(dice: &[Dice]) -> Result<(), TestCaseError> {
    let mut life = Life::default();
    for dice in dice {
        life.step(dice);
        // The calendar matters for schedules, not only how long ago something was.
        prop_assume!(life.world.asked("schedule.list", "{}")["schedules"] == json!([]));
    }
    // All passed deadlines are handled before the entry that sets the time back.
    while life.world.fold.due().is_some_and(|due| due <= life.world.fold.time()) {
        life.world.pulse();
    }
    let before = life.world.log.clone();
    let mut ahead_fold = replay(&later(&before, AHEAD)).unwrap();
    // A fixed time in a command means something else when the clock is ahead.
    prop_assume!(serial(&ahead_fold) == serial(&life.world.fold));
    let to = life.world.fold.time();
    let back = node(&space::Command::TurnBack(space::TurnBack { to }));
    let mut back = life.world.compose(&[back]);
    back[40..48].fill(0);
    ahead_fold.apply(&back).unwrap();
    let back_later = node(&space::Command::TurnBack(space::TurnBack { to: Millis(to.0 + AHEAD) }));
    let back_later = life.world.compose(&[back_later]);
    // The same time in the other space: every entry handles passed deadlines.
    life.world.pulse();
    prop_assert_eq!(ahead_fold.time(), to);
    ahead_fold.check();
    // Topics and journals keep the times of their history, docs their stamps, ballots and schedules their own times.
    for machine in [1, 2, 3, 4, 5, 8, 9, 10, 13] {
        let states = [&ahead_fold, &life.world.fold].map(|fold| fold.machines.state(machine));
        // A call for bids contains its deadline in the text of a message, which does not change.
        let has = |text: &[u8]| states[1].windows(text.len()).any(|part| part == text);
        if has(b"reply_by") {
            continue;
        }
        // A notification of A2A keeps its time too, and a call for bids without its text keeps its length.
        // With both spaces later, these times have equally many digits.
        let states = if machine == MAIL && (has(CHANGED) || has(b"bids are called for")) {
            let mut fold = replay(&later(&before, 2 * AHEAD)).unwrap();
            fold.apply(&later(std::slice::from_ref(&back_later), AHEAD)[0]).unwrap();
            let never = replay(&later(&life.world.log, AHEAD)).unwrap();
            [fold, never].map(|fold| in_one_calendar(fold.machines.state(machine)))
        } else {
            states
        };
        prop_assert!(states[0] == states[1], "machine {machine}: {:?} is not {:?}", states[0], states[1]);
    }
    Ok(())
}
