//! Random pauses, budgets and protections, and answers to the questions that follow.

use super::{AGENTS, Life, pick};
use serde_json::json;

impl Life {
    pub(super) fn about_money(&self, what: u32, how: u32) -> (&'static str, String) {
        let (task, fence) = pick(&self.leases, how).map_or((1, 1), |(task, fence, _)| (*task, *fence));
        let (usage, flag) = (json!({"cost": 1 + how % 40}), |n: u32| how >> n & 1 == 1);
        let (name, fields) = match what {
            0 | 1 => (
                "queue.push",
                json!({"queue": "a", "budget": usage, "account": "a", "labels": ["l"], "body": "b".repeat(600), "unattended": flag(3)}),
            ),
            2 if flag(1) => ("queue.limit", json!({"name": "m", "key": true, "requests": how % 3})),
            2 => ("fleet.budget", json!({"of": "account", "cost": how % 90, "monthly": flag(3)})),
            3 => {
                let hold = flag(3).then_some(fence + 1 + u64::from(how % 3));
                ("fleet.settle", json!({"usage": usage, "task": task, "hold": hold, "abandoned": flag(4)}))
            }
            _ => {
                let fields = json!({
                    "usage": usage, "task": task, "fence": fence, "model": "m", "wait_ms": how % 3 * 5_000,
                    "patient": flag(3), "unpriced": (flag(4) && flag(5)).then_some("set a price"),
                    "if_lost": flag(6).then(|| json!({})), "rate_tokens": flag(7).then_some(0),
                });
                ("fleet.reserve", fields)
            }
        };
        (name, fields.to_string())
    }

    pub(super) fn about_fleet(&self, what: u32, how: u32) -> (&'static str, String) {
        let agent = AGENTS[how as usize / 3 % 4];
        let task = pick(&self.tasks, how / 7).copied().unwrap_or(1);
        let target = match how / 3 % 6 {
            0 => String::new(),
            1 | 2 => r#""queue":"a""#.to_owned(),
            3 => r#""credential":"red""#.to_owned(),
            _ => format!(r#""agent":"{agent}""#),
        };
        let of = [
            r#""of":"space""#.to_owned(),
            r#""of":"queue""#.to_owned(),
            r#""of":"queue","name":"a""#.to_owned(),
            format!(r#""of":"agent","name":"{agent}""#),
            r#""of":"credential""#.to_owned(),
            r#""of":"task""#.to_owned(),
            format!(r#""of":"task","name":"{task}""#),
        ][how as usize / 11 % 7]
            .clone();
        let command = [r#""command":"queue.push","prefix":"b""#, r#""command":"kv""#][how as usize / 3 % 2];
        match what {
            0 => {
                let comma = if target.is_empty() { "" } else { "," };
                ("fleet.pause", format!(r#"{{{target}{comma}"gently":{}}}"#, how.is_multiple_of(2)))
            }
            1..4 => ("fleet.resume", format!("{{{target}}}")),
            4 => {
                ("fleet.budget", format!(r#"{{{of},"cost":{},"daily":{}}}"#, how % 50, how.is_multiple_of(4)))
            }
            5 => ("fleet.budget", format!(r#"{{{of},"daily":{}}}"#, how.is_multiple_of(4))),
            6 if how.is_multiple_of(3) => ("fleet.protect", format!("{{{command}}}")),
            6 => ("fleet.unprotect", format!("{{{command}}}")),
            7 if (how / 5).is_multiple_of(2) => {
                ("fleet.spend", format!(r#"{{"usage":{{"cost":{}}},"task":{task}}}"#, how % 40))
            }
            7 => ("fleet.alert", format!(r#"{{"agent":"{agent}","off":{}}}"#, how.is_multiple_of(2))),
            _ => {
                let parked = pick(&self.parked, how).unwrap_or(&task);
                ("queue.answer", format!(r#"{{"task":{parked},"answer":"so","choice":{}}}"#, 1 + how / 5 % 2))
            }
        }
    }
}

/// What a piece of work has used, as a further field; often nothing.
pub(super) fn usage(how: u32) -> String {
    match how / 13 % 3 {
        0 => format!(r#","usage":{{"cost":{},"calls":1}}"#, how % 40),
        _ => String::new(),
    }
}
