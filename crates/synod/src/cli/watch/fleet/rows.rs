//! One row for each agent, with its state.
//!
//! | state | means |
//! |---|---|
//! | `working` | it holds tasks or locks |
//! | `waiting` | it waits for a lock, work, mail or an answer |
//! | `stuck` | it is alive and holds a task, but has not reported on it for `stuck_ms` |
//! | `paused` | a person has paused it |
//! | `asleep`, `awake` | `synod keep` waits to start it, or has started it |
//! | `idle` | it holds nothing and waits for nothing |
//! | `gone`, `left` | its session expired, or it left |
//!
//! The first match counts, in this order: paused, gone, stuck, waiting for a lock, working, waiting for anything else, asleep or awake, idle.

use super::Fleet;
use crate::cli::common::pages::Whole;
use crate::cli::show;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use synod_client::verbs::{Payload, agent, lock, queue, space};

/// Longest subject, in characters.
const SUBJECT_MAX: usize = 60;

/// One agent, with its entries in each list.
#[derive(Debug, Default)]
pub struct Row<'f> {
    /// Its name.
    pub name: &'f str,
    /// Its record, unless that is beyond the pages that were read.
    pub agent: Option<&'f agent::ShowReply>,
    /// Its state, as one word.
    pub state: &'static str,
    /// Its state, for people.
    pub say: String,
    /// The tasks that it holds.
    pub tasks: Vec<&'f queue::ShowReply>,
    /// The locks that it holds.
    pub locks: Vec<&'f lock::ShowHeld>,
    /// Its waits for locks.
    pub lines: Vec<&'f Whole<lock::ShowWait>>,
    /// Its waiting requests of any machine.
    pub waits: Vec<&'f space::WaitsWait>,
    /// The tasks that it has parked.
    pub asks: Vec<u64>,
    /// Unread messages in its inbox.
    pub unread: u64,
    /// What it has spent today; empty if nothing.
    pub today: String,
    /// The time until its first lease ends.
    pub lease_left_ms: Option<u64>,
}

/// One row for each agent: agents that hold something first, then those that are present.
pub fn rows(fleet: &Fleet) -> Vec<Row<'_>> {
    let mut own: BTreeMap<&str, Row<'_>> = BTreeMap::new();
    for agent in &fleet.agents {
        own.entry(&agent.agent).or_default().agent = Some(agent);
    }
    // Holders and waiting agents are shown even if the pages of agents do not include them.
    for task in &fleet.leased {
        own.entry(task.holder.as_deref().unwrap_or_default()).or_default().tasks.push(task);
    }
    for lock in &fleet.locks {
        own.entry(&lock.agent).or_default().locks.push(lock);
    }
    for line in &fleet.lines {
        own.entry(&line.agent).or_default().lines.push(line);
    }
    for wait in &fleet.waits {
        own.entry(&wait.agent).or_default().waits.push(wait);
    }
    // The node itself waits without a name.
    own.remove("");
    for shown in &fleet.boxes {
        own.entry(&shown.agent).and_modify(|row| row.unread = shown.unread);
    }
    for parked in &fleet.parked {
        own.entry(parked.asker.as_deref().unwrap_or_default())
            .and_modify(|row| row.asks.push(parked.task.task));
    }
    for (name, row) in &mut own {
        (row.name, row.today) = (name, fleet.today("agent", name));
        (row.state, row.say) =
            if fleet.is_paused(name) { ("paused", "paused".to_owned()) } else { state(row, fleet.now) };
        row.lease_left_ms = row.ends().filter(|at| *at > 0).min().map(|at| at.saturating_sub(fleet.now));
    }
    let mut rows: Vec<Row<'_>> = own.into_values().collect();
    // The sort is stable, so rows of one rank stay in the order of their names.
    rows.sort_by_key(|row| match row.state {
        "gone" | "left" if row.holds() == 0 => 4,
        "idle" | "asleep" => 3,
        "waiting" if row.holds() == 0 => 2,
        _ => 1,
    });
    rows
}

impl Row<'_> {
    /// How many tasks and locks it holds.
    pub fn holds(&self) -> usize {
        self.tasks.len() + self.locks.len()
    }

    /// Whether one of its leases lasts as long as its session.
    pub fn with_session(&self) -> bool {
        self.ends().any(|at| at == 0)
    }

    /// The time of its last call.
    pub fn last(&self) -> Option<u64> {
        self.agent.map(|agent| agent.last)
    }

    /// What `synod keep` has reported about it.
    pub fn kept(&self) -> Option<&agent::ReportReply> {
        self.agent?.kept.as_ref()
    }

    fn ends(&self) -> impl Iterator<Item = u64> {
        self.tasks.iter().map(|task| task.at).chain(self.locks.iter().map(|lock| lock.until))
    }

    /// For programs.
    pub fn json(&self) -> Value {
        let doing = self.tasks.iter().map(|task| {
            json!({
                "task": task.task, "queue": task.queue, "subject": subject(&task.body),
                "since": task.held_since, "until": task.at, "stuck": task.stuck,
            })
        });
        let locks = self.locks.iter().map(|lock| {
            json!({"lock": lock.lock, "names": lock.names, "shared": lock.shared, "until": lock.until, "note": lock.note})
        });
        let mut row = json!({
            "agent": self.name,
            "presence": self.agent.map(|agent| &agent.state),
            "state": self.state, "say": self.say,
            "doing": Value::from_iter(doing), "locks": Value::from_iter(locks), "waits": waits(self), "asks": self.asks,
            "holds": self.holds(),
            "lease_left_ms": self.lease_left_ms,
            "with_session": self.with_session(),
            "unread": self.unread,
            "kept": self.kept().map(|kept| json!({"asleep": kept.asleep, "since": kept.since, "why": kept.why})),
            "last": self.last(),
        });
        if !self.today.is_empty() {
            row["today"] = self.today.as_str().into();
        }
        row
    }
}

fn state(row: &Row<'_>, now: u64) -> (&'static str, String) {
    match row.agent.map(|agent| agent.state.as_str()) {
        Some("gone") => return ("gone", "gone".to_owned()),
        // It can still act without a session.
        Some("left") if row.holds() == 0 => return ("left", "left".to_owned()),
        _ => {}
    }
    if row.tasks.iter().any(|task| task.stuck) {
        return ("stuck", "stuck".to_owned());
    }
    if let Some(line) = row.lines.first() {
        return ("waiting", format!("waiting for {}", show::in_the_way(line)));
    }
    if row.holds() > 0 {
        return ("working", "working".to_owned());
    }
    let mut what: Vec<&str> = Vec::new();
    for (machine, word) in [("queue", "work"), ("mail", "mail"), ("lock", "a lock")] {
        what.extend(row.waits.iter().any(|wait| wait.machine == machine).then_some(word));
    }
    if !what.is_empty() {
        return ("waiting", format!("waiting for {}", what.join(" or ")));
    }
    if let Some(kept) = row.kept() {
        let state = if kept.asleep { "asleep" } else { "awake" };
        return (state, format!("{state} for {}", show::time::short(now.saturating_sub(kept.since))));
    }
    match row.asks.first() {
        Some(task) => ("waiting", format!("waiting for an answer to {task}")),
        None => ("idle", "idle".to_owned()),
    }
}

fn waits(row: &Row<'_>) -> Vec<Value> {
    let locks = row.lines.iter().map(|line| {
        // The agents in the way are shown as the node sent them.
        json!({"for": "lock", "names": line.names, "behind": line.json["behind"], "since": line.since, "until": line.until})
    });
    let others = row
        .waits
        .iter()
        .filter(|wait| wait.machine != "lock" || row.lines.is_empty())
        .map(|wait| json!({"for": wait.machine, "since": wait.since, "until": wait.until}));
    locks.chain(others).collect()
}

/// A short description of a task: the title, subject, name or similar field of its body, else the body itself.
pub fn subject(body: &Payload) -> String {
    let words = ["title", "subject", "summary", "name", "task", "text"];
    match words.iter().find_map(|word| body[*word].as_str()) {
        Some(text) => show::brief_text(text, SUBJECT_MAX),
        None if body.is_null() => String::new(),
        None => show::brief_payload(body, SUBJECT_MAX),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::watch::inbox::questions::{Parked, example};
    use synod_client::verbs::Field;

    fn fleet() -> Fleet {
        let agent = |name: &str, state: &str| {
            agent::ShowReply { agent: name.into(), state: state.into(), last: 9_000, ..Default::default() }
                .into()
        };
        let task = |task, holder: &str, at, body| queue::ShowReply {
            task,
            queue: "q".into(),
            holder: Some(holder.into()),
            at,
            body: Payload::read(body).unwrap(),
            ..Default::default()
        };
        let wait = |agent: &str, machine: &str| {
            space::WaitsWait { agent: agent.into(), machine: machine.into(), ..Default::default() }.into()
        };
        let names = vec!["src/**".to_owned()];
        let behind = vec![lock::ShowWaitBehind { agent: "heron".into(), names: names.clone(), lock: None }];
        let line = lock::ShowWait {
            agent: "robin".into(),
            names: vec!["src/a".into()],
            behind,
            ..Default::default()
        };
        Fleet {
            agents: vec![
                agent("ant", "gone"),
                agent("bee", "here"),
                agent("heron", "here"),
                agent("magpie", "here"),
                agent("owl", "gone"),
                agent("robin", "here"),
                agent("wren", "here"),
            ],
            leased: vec![
                task(7, "wren", 30_000, json!({"title": "mend the login"})).into(),
                queue::ShowReply { stuck: true, ..task(8, "wren", 20_000, json!("x")) }.into(),
                task(9, "owl", 0, Value::Null).into(),
            ],
            parked: vec![Parked { asker: Some("magpie".into()), ..example(12, "?", &[], 0) }],
            locks: vec![
                lock::ShowHeld { lock: 4, agent: "heron".into(), names, ..Default::default() }.into(),
            ],
            lines: vec![line.into()],
            waits: vec![wait("robin", "lock"), wait("bee", "queue"), wait("bee", "mail")],
            now: 10_000,
            ..Fleet::default()
        }
    }

    #[test]
    fn each_agent_has_a_state() {
        let rows: Vec<Value> = rows(&fleet()).iter().map(Row::json).collect();
        let said: Vec<(&str, &str)> =
            rows.iter().map(|row| (row["agent"].as_str().unwrap(), row["say"].as_str().unwrap())).collect();
        assert_eq!(
            said,
            [
                ("heron", "working"),
                ("owl", "gone"),
                ("wren", "stuck"),
                ("bee", "waiting for work or mail"),
                ("magpie", "waiting for an answer to 12"),
                ("robin", "waiting for heron: src/**"),
                ("ant", "gone"),
            ]
        );
        let wren = rows.iter().find(|row| row["agent"] == "wren").unwrap();
        assert_eq!((&wren["lease_left_ms"], &wren["holds"]), (&json!(10_000), &json!(2)));
        assert_eq!(wren["doing"][0]["subject"], "mend the login");
        assert_eq!(rows[0]["with_session"], true);
    }
}
