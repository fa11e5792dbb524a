//! The leases of a run: which agent held which job, task or lock, and when.
//!
//! They are computed from the events of the node, which are read once after the work.
//! The last event is the write of the key `END` by the demo.

use std::collections::{BTreeMap, HashMap};
use std::time::Duration;

use serde_json::{Value, json};
use synod_client::Space;

use crate::Result;

/// The key that the demo writes after all work.
const END: &str = "demo/end";
/// How long reading the events may take.
const READ_MAX: Duration = Duration::from_secs(20);

/// The time of an event: its position in the order of events, and milliseconds since the start of the run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct EventTime {
    pub place: (u64, u64),
    pub ms: u64,
}

/// A lease on a job, task or lock.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Hold {
    /// `pipeline`, `queue` or `lock`.
    pub machine: String,
    pub number: u64,
    pub agent: String,
    /// The names that a lock covers.
    pub names: Vec<String>,
    pub from: EventTime,
    pub to: Option<EventTime>,
    /// The event that ended it, such as `finished` or `expired`.
    pub end: String,
}

impl Hold {
    /// Whether it expired or was broken, so that another agent can take over.
    pub fn lost(&self) -> bool {
        self.end == "expired" || self.end == "broken"
    }
}

/// All leases and event counts of a run.
#[derive(Debug, Default)]
pub struct Story {
    /// In the order of their grants.
    pub holds: Vec<Hold>,
    /// Lost leases and the next lease on the same thing, as indices of `holds`.
    pub passed: Vec<(usize, usize)>,
    /// How often something was granted while another agent held it; zero in a correct run.
    pub doubles: usize,
    /// Agents whose session expired, with the time in milliseconds.
    pub expired: Vec<(String, u64)>,
    /// The number of events of each type.
    pub counts: BTreeMap<String, u64>,
    /// The latest lease on each job, task or lock, as an index of `holds`.
    pub latest: HashMap<(String, u64), usize>,
}

/// Reads the events of these state machines. `start_ms` is the start of the run in milliseconds since 1970.
pub async fn read(space: &Space, machines: &str, start_ms: u64) -> Result<Story> {
    space.agent("demo").kv().put(END, &json!(true)).await?;
    let machines = format!("{machines},kv");
    let mut events = space.events(None, &[("from", "start"), ("machine", &machines)]);
    let mut story = Story::default();
    let reading = async {
        loop {
            let event = events.next().await?;
            let json = event.json();
            if json["data"]["key"] == END {
                return Ok(story);
            }
            story.add(&event.id, &json, start_ms);
        }
    };
    let late = |_| format!("the events did not arrive within {} s", READ_MAX.as_secs());
    tokio::time::timeout(READ_MAX, reading).await.map_err(late)?
}

impl Story {
    /// How many leases were lost.
    pub fn lost(&self, machine: &str) -> usize {
        self.holds.iter().filter(|hold| hold.machine == machine && hold.lost()).count()
    }

    /// The number of events of a type such as `mail.sent`.
    pub fn count(&self, event: &str) -> u64 {
        self.counts.get(event).copied().unwrap_or(0)
    }

    fn add(&mut self, id: &str, event: &Value, start_ms: u64) {
        let data = &event["data"];
        let kind = event["type"].as_str().unwrap_or_default().trim_start_matches("synod.");
        let (machine, verb) = kind.split_once('.').unwrap_or_default();
        *self.counts.entry(kind.to_owned()).or_default() += 1;
        let (index, n) = id.split_once('.').unwrap_or((id, "0"));
        let place = (index.parse().unwrap_or(0), n.parse().unwrap_or(0));
        let now = EventTime {
            place,
            ms: event["time"].as_str().and_then(|time| since(start_ms, time)).unwrap_or(0),
        };
        let agent = data["agent"].as_str().unwrap_or_default().to_owned();
        let number = ["job", "task", "lock"].iter().find_map(|name| data[name].as_u64()).unwrap_or(0);
        let thing = (machine.to_owned(), number);
        match verb {
            "taken" | "claimed" | "acquired" => {
                if let Some(&before) = self.latest.get(&thing) {
                    self.doubles += usize::from(self.holds[before].to.is_none());
                    if self.holds[before].lost() {
                        self.passed.push((before, self.holds.len()));
                    }
                }
                let names = data["names"].as_array().into_iter().flatten();
                let names = names.filter_map(|name| name.as_str().map(str::to_owned)).collect();
                self.latest.insert(thing.clone(), self.holds.len());
                let machine = thing.0;
                self.holds.push(Hold { machine, number, agent, names, from: now, ..Hold::default() });
            }
            "finished" | "failed" | "released" | "expired" | "broken" => {
                if let Some(&at) = self.latest.get(&thing) {
                    (self.holds[at].to, self.holds[at].end) = (Some(now), verb.to_owned());
                }
            }
            "ended" if data["why"] == "expired" => self.expired.push((agent, now.ms)),
            _ => {}
        }
    }
}

/// Milliseconds from the start of the run to a time such as `2026-01-01T12:00:00.123Z`.
pub fn since(start_ms: u64, time: &str) -> Option<u64> {
    let ms = u64::try_from(time.parse::<jiff::Timestamp>().ok()?.as_millisecond()).ok()?;
    Some(ms.saturating_sub(start_ms))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A run with one event per second.
    fn story(events: &[(&str, Value)]) -> Story {
        let mut story = Story::default();
        for (at, (kind, data)) in events.iter().enumerate() {
            let time = format!("1970-01-01T00:00:{:02}.000Z", at + 1);
            let event = json!({ "type": format!("synod.{kind}"), "time": time, "data": data });
            story.add(&format!("{}.0", at + 1), &event, 0);
        }
        story
    }

    #[test]
    fn times_count_from_the_start_also_across_midnight() {
        assert_eq!(since(7, "1970-01-01T00:00:01.007Z"), Some(1_000));
        assert_eq!(since(86_399_000, "1970-01-02T00:00:01.000Z"), Some(2_000));
        assert_eq!((since(5_000, "1970-01-01T00:00:04.999Z"), since(0, "yesterday")), (Some(0), None));
    }

    #[test]
    fn a_lost_task_gets_a_next_holder() {
        let story = story(&[
            ("queue.claimed", json!({"task": 7, "agent": "wren"})),
            ("lock.acquired", json!({"lock": 9, "agent": "wren", "names": ["a/**"]})),
            ("agent.ended", json!({"agent": "wren", "why": "expired"})),
            ("queue.expired", json!({"task": 7, "agent": "wren"})),
            ("lock.expired", json!({"lock": 9, "agent": "wren"})),
            ("queue.claimed", json!({"task": 7, "agent": "jay"})),
            ("queue.finished", json!({"task": 7})),
        ]);
        let ends: Vec<_> = story.holds.iter().map(|hold| (hold.agent.as_str(), hold.end.as_str())).collect();
        assert_eq!(ends, [("wren", "expired"), ("wren", "expired"), ("jay", "finished")]);
        assert_eq!(
            (&story.passed[..], &story.expired[..]),
            (&[(0, 2)][..], &[("wren".to_owned(), 3_000)][..])
        );
        assert_eq!((story.lost("queue"), story.doubles, story.holds[1].to.unwrap().ms), (1, 0, 5_000));
    }

    #[test]
    fn a_task_with_two_holders_is_counted() {
        let claimed = |agent: &str| ("queue.claimed", json!({"task": 7, "agent": agent}));
        assert_eq!(story(&[claimed("wren"), claimed("jay")]).doubles, 1);
    }
}
