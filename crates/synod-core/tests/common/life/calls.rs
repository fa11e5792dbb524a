//! Random commands of exposed queues and their callers.

use super::{Action, Life, OWNER, pick};

impl Life {
    pub(super) fn about_calls(&self, what: u32, how: u32) -> Action {
        let by = |principal, agent: &str, name, json| Action { agent: agent.into(), principal, name, json };
        let caller = ["guest", "guest", OWNER][how as usize % 3];
        let queue = ["a", "a", "b"][how as usize / 3 % 3];
        let task = self.tasks.iter().rev().nth(how as usize / 9 % 3).copied().unwrap_or(1);
        let is_known = self.world.ask("guest", "space.me", "{}").is_ok();
        let is_exposed = self.world.asked("queue.cards", "{}")["cards"][0].is_object();
        let (name, json) = match what % 16 {
            _ if !is_exposed => ("queue.expose", format!(r#"{{"queue":"a","description":"d{}"}}"#, how % 2)),
            _ if !is_known => ("space.grant", r#"{"principal":"guest","role":"caller"}"#.into()),
            0 if how.is_multiple_of(4) => ("space.revoke", r#"{"principal":"guest"}"#.into()),
            0 if how % 4 == 1 => ("queue.unexpose", format!(r#"{{"queue":"{queue}"}}"#)),
            0 => ("queue.expose", format!(r#"{{"queue":"{queue}","description":"d","access":"public"}}"#)),
            1 => ("fleet.budget", format!(r#"{{"of":"agent","name":"guest","calls":{}}}"#, how % 4)),
            2..7 => {
                let json = format!(r#"{{"queue":"{queue}","body":{how},"context":"c{}"}}"#, how / 27 % 3);
                return by(caller, caller, "queue.push", json);
            }
            7..10 => {
                let url = ["https://a.example/", "https://b.example/", ""][how as usize / 27 % 3];
                let json = format!(r#"{{"endpoint":"{url}","task":{task},"id":"h{}"}}"#, how / 81 % 2);
                return by(caller, caller, "queue.notify", json);
            }
            10..13 => {
                let (task, fence, holder) = self.leases.last().cloned().unwrap_or((1, 1, OWNER.into()));
                if how % 4 == 3 {
                    let json = format!(r#"{{"task":{task},"fence":{fence},"reason":"no","reject":true}}"#);
                    return by(OWNER, &holder, "queue.fail", json);
                }
                let json = format!(r#"{{"task":{task},"fence":{fence},"question":"which?","to":"caller"}}"#);
                return by(OWNER, &holder, "queue.park", json);
            }
            13 | 14 => {
                let task = pick(&self.parked, how).unwrap_or(&task);
                return by(caller, caller, "queue.answer", format!(r#"{{"task":{task},"answer":"so"}}"#));
            }
            _ => return by(caller, caller, "queue.cancel", format!(r#"{{"tasks":[{task}]}}"#)),
        };
        by(OWNER, OWNER, name, json)
    }
}
