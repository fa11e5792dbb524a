//! Random commands of steps, children, signals and output.

use super::{Life, fleet, pick};

impl Life {
    pub(super) fn about_steps(&self, what: u32, how: u32, queue: &str, task: u64) -> (&'static str, String) {
        let (held, fence) = pick(&self.leases, how).map_or((1, 1), |(task, fence, _)| (*task, *fence));
        let lease = format!(r#""task":{held},"fence":{fence}"#);
        let step = format!(r#""s{}","occurrence":{}"#, how / 17 % 2, 1 + how / 34 % 2);
        match (what + how / 44) % 15 {
            9.. => {
                let (verb, fields) = crate::common::runs::command(how.into(), queue, (held, fence), task);
                (verb, fields.to_string())
            }
            0 | 1 => (
                "queue.push",
                format!(r#"{{"queue":"{queue}","parent":{held},"fence":{fence},"step":{step}}}"#),
            ),
            2 => {
                ("queue.step", format!(r#"{{{lease},"name":{step},"result":[{how}]{}}}"#, fleet::usage(how)))
            }
            3 => (
                "queue.emit",
                format!(r#"{{{lease},"chunks":[{{"data":"a"}},{{"data":{how},"step":{step}}}]}}"#),
            ),
            4 => (
                "queue.suspend",
                format!(r#"{{{lease},"waits":[{{"signal":{step},"for_ms":{}}}]}}"#, how % 9_000),
            ),
            5 => {
                let child = self.tasks.last().copied().unwrap_or(1);
                ("queue.suspend", format!(r#"{{{lease},"waits":[{{"children":[{child}]}}]}}"#))
            }
            6 => ("queue.signal", format!(r#"{{"task":{task},"name":"s{}","body":{how}}}"#, how / 17 % 2)),
            7 => ("queue.park", format!(r#"{{{lease},"question":"s0","step":true}}"#)),
            _ => ("queue.retry", format!(r#"{{"tasks":[{task}],"from":{step}}}"#)),
        }
    }
}
