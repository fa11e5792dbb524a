//! One piece of work kills each worker that gets it. Only that piece dies.

use crate::common::play::array;
use crate::common::{OWNER, World};
use serde_json::{Value, json};
use synod_core::rules::Rules;

/// The body that kills.
const FATAL: u64 = 1;

/// Adds four pieces to a machine, and returns how many a worker that takes four at once completes.
fn completed(rules: Rules, machine: &str, attempts_max: u64) -> usize {
    let mut world = World::under(rules);
    world.set("attempts_max", attempts_max);
    world.set("mail_attempts_max", attempts_max);
    world.run_as(OWNER, "pipeline.define", json!({"pipeline": "p", "stages": [{"name": "a"}]}));
    let ([add, take, end], [list, id], to, from) = match machine {
        "queue" => (
            ["push", "claim", "finish"],
            ["tasks", "task"],
            json!({"queue": "q"}),
            json!({"queue": "q", "max": 4}),
        ),
        "pipeline" => (
            ["start", "take", "finish"],
            ["jobs", "job"],
            json!({"pipeline": "p"}),
            json!({"pipeline": "p", "max": 4}),
        ),
        _ => (["send", "receive", "ack"], ["messages", "message"], json!({"to": "wren"}), json!({"max": 4})),
    };
    let [add, take, end] = [add, take, end].map(|verb| format!("{machine}.{verb}"));
    for body in 0..4 {
        let mut fields = to.clone();
        fields["body"] = body.into();
        world.run_as(OWNER, &add, fields);
    }
    let mut done = 0;
    for _ in 0..attempts_max + 4 {
        let mut held: Vec<Value> = Vec::new();
        for _ in 0..2 {
            held.extend_from_slice(array(&world.run_as("wren", &take, &from)[list]));
        }
        if held.iter().all(|piece| piece["body"] != FATAL) {
            for piece in held {
                let mut fields = json!({id: piece[id], "fence": piece["fence"]});
                if machine == "pipeline" {
                    fields["output"] = 0.into();
                }
                world.run_as("wren", &end, fields);
                done += 1;
            }
        }
        // The leases end, and then the backoff.
        for _ in 0..2 {
            world.time += 3_600_000;
            world.pulse();
        }
    }
    world.check_replay();
    done
}

#[test]
fn a_piece_that_kills_its_worker_takes_no_other_along() {
    for machine in ["queue", "pipeline", "mail"] {
        for attempts_max in [2, 5, 20] {
            assert_eq!(completed(Rules::V0_4, machine, attempts_max), 0, "{machine} of 0.4, {attempts_max}");
            assert_eq!(completed(Rules::NEWEST, machine, attempts_max), 3, "{machine}, {attempts_max}");
        }
    }
}
