//! Random commands for failed and nested steps, keys, questions, grace periods and restarts.

use serde_json::{Value, json};
use synod_rig::random::Dice;

/// A command about a task, whether or not it makes sense now.
pub fn command(seed: u64, queue: &str, (task, fence): (u64, u64), other: u64) -> (&'static str, Value) {
    let mut dice = Dice(seed);
    let mut roll = |sides| dice.below(sides);
    let [a, b, c] = [(); 3].map(|()| roll(3) == 0);
    let (name, inside, ms) = (format!("s{}", roll(2)), (roll(4) == 0).then_some("s0#1"), 1 + roll(4_000));
    let (verb, mut fields) = match roll(22) {
        0 => return ("queue.signal", json!({"task": task, "name": name, "body": 1})),
        1 => return ("queue.cancel", json!({"tasks": [task], "force": a})),
        2 => return ("queue.retry", json!({"tasks": [task], "from": a.then_some(name), "force": b})),
        3 => {
            return (
                "queue.retry",
                json!({"tasks": [task], "force": a || b, "again": Vec::from_iter(a.then_some(name))}),
            );
        }
        4 => {
            return (
                "queue.answer",
                json!({"task": task, "answer": 1, "question_id": a.then(|| 1 + roll(4))}),
            );
        }
        5 => {
            let (key, deadline) = (a.then_some(&name), b.then_some(ms));
            return (
                "queue.push",
                json!({
                    "queue": queue, "unique": name, "unique_for_ms": ms, "exclusive": key, "deadline_ms": deadline,
                    "signal_name": name, "signal_body": 2, "concurrency": c.then_some("c"),
                }),
            );
        }
        6..9 => {
            return (
                "queue.push",
                json!({
                    "queue": queue, "parent": task, "fence": fence, "step": name, "inside": inside, "exclusive": a.then_some("s1"),
                }),
            );
        }
        9..12 => (
            "queue.step",
            json!({
                "name": name, "inside": inside, "result": 1, "failed": !a, "retry_ms": b.then_some(ms), "last": c,
                "in_doubt": b, "keyed": c, "release": fence + roll(2), "discard": [roll(9), roll(9)],
            }),
        ),
        12..17 => {
            let kinds = ["sleep", "signal", "question", "hold"].into_iter().filter(|_| roll(2) == 0);
            let wait = |kind: &str| json!({kind: name, "details": c.then_some(1), "inside": inside, "for_ms": (b || kind == "sleep").then_some(ms)});
            let last = if c { json!({"children": [other]}) } else { json!({"cancel": true}) };
            (
                "queue.suspend",
                json!({"waits": kinds.map(wait).chain([last]).collect::<Vec<_>>(), "ordered": true, "stay": a}),
            )
        }
        17 | 18 => {
            let message = json!({"id": 1 + roll(3), "data": a.then_some(ms)});
            let transcript = [message, json!({"data": {"n": ms}, "step": inside})];
            (
                "queue.annotate",
                json!({"cancel_grace_ms": ms, "renews": b, "rests": c, "warning": "w", "transcript": transcript}),
            )
        }
        19 => (
            "queue.fail",
            json!({"causes": a.then(|| [roll(9)]), "fatal": c, "retry_ms": 0, "outage": b, "discard": [roll(9)]}),
        ),
        20 => ("queue.restart", json!({"body": ms})),
        _ => ("queue.finish", json!({"result": 1, "restart_unread": !a})),
    };
    (fields["task"], fields["fence"]) = (task.into(), fence.into());
    (verb, fields)
}
