//! Random commands of locks.

use super::{Life, pick};

impl Life {
    pub(super) fn about_locks(&self, what: u32, how: u32) -> (&'static str, String) {
        let (lock, fence) = pick(&self.locks, how).map_or((1, 1), |(lock, fence, _)| (*lock, *fence));
        let held = format!(r#""lock":{lock},"fence":{fence}"#);
        let name = |n: u32| ["a", "./a", "a/b", "a/", "*/b", "**", "b", "c?"][n as usize % 8];
        match what {
            0..6 => {
                let (shared, wait) = ((how / 3).is_multiple_of(3), [0, 1_000, 60_000][how as usize / 9 % 3]);
                let end = match how / 27 % 4 {
                    0 => r#""session":true"#.to_string(),
                    n => format!(r#""ttl_ms":{}"#, [1_000, 5_000, 600_000][n as usize - 1]),
                };
                let more =
                    if how.is_multiple_of(2) { format!(r#","{}""#, name(how / 64)) } else { String::new() };
                let task = pick(&self.tasks, how / 5).copied().unwrap_or(1);
                let scope = match how / 512 % 5 {
                    0 => r#","separate":true"#.to_owned(),
                    1 => format!(r#","separate":true,"inside":[{lock}]"#),
                    2 => format!(r#","task":{task}"#),
                    _ => String::new(),
                };
                (
                    "lock.acquire",
                    format!(
                        r#"{{"names":["{}"{more}],"shared":{shared},"wait_ms":{wait},{end},"note":"n{how}"{scope}}}"#,
                        name(how / 8)
                    ),
                )
            }
            8 => {
                let task = pick(&self.tasks, how / 5).copied().unwrap_or(1);
                ("lock.bind", format!(r#"{{{held},"task":{task},"ttl_ms":60000}}"#))
            }
            6..8 => ("lock.release", format!("{{{held}}}")),
            9 => ("lock.renew", format!(r#"{{{held},"ttl_ms":{}}}"#, 100 + how % 9_000)),
            10 => ("lock.check", format!(r#"{{"name":"{}","fence":{fence}}}"#, name(how / 8))),
            _ if how.is_multiple_of(2) => ("lock.break", format!(r#"{{"lock":{lock}}}"#)),
            _ => ("lock.release_all", format!(r#"{{"locks":[{{{held}}},{{"lock":1,"fence":1}}]}}"#)),
        }
    }
}
