//! The verdict: what went wrong, according to the event log.
//!
//! | rule | what it finds |
//! |---|---|
//! | `unfinished` | a task, an item or a message that was not finished, or is a dead letter |
//! | `twice` | something that was created or counted twice, because an agent repeated it |
//! | `lock` | a write to something that a lock protects, by an agent that had lost this lock |
//!
//! The log does not say what two requests have in common. So the proxies note the content of those that create something.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::mem::take;

use serde_json::Value;

use super::locks::{Change, Locks};
use super::proxy::{Created, Notes};

/// Events that create or count something.
const CREATE: [&str; 8] = [
    "queue.pushed",
    "pipeline.started",
    "kv.incremented",
    "journal.appended",
    "mail.sent",
    "topic.published",
    "auction.cfp",
    "ballot.opened",
];
/// Those that are work or amounts. Messages can come again after a restart; their readers expect that.
const WORK: [&str; 4] = ["queue.pushed", "pipeline.started", "kv.incremented", "journal.appended"];
/// Those with a payload, which shows whether it is the same work.
const PAYLOAD: [&str; 2] = ["queue.pushed", "pipeline.started"];
/// Writes that replace what was there, so that they need a lock or a revision.
const WRITE: [&str; 4] = ["kv.put", "kv.deleted", "doc.written", "doc.removed"];

/// How long an agent may take to repeat a request that has a key.
const REPEAT_MS: u64 = 10_000;

/// Something wrong.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    pub rule: &'static str,
    pub text: String,
    /// The request in the log that shows it; 0: none.
    pub index: u64,
    /// The fault that led to it, if it is known.
    pub fault: Option<usize>,
    /// The lost lease that led to it, if it is known.
    pub loss: Option<usize>,
    /// What is unfinished, as `space.why` names it.
    pub thing: Option<String>,
}

impl Finding {
    /// Something wrong whose cause is not known.
    pub fn new(rule: &'static str, text: String) -> Finding {
        Finding { rule, text, index: 0, fault: None, loss: None, thing: None }
    }
}

/// An event: its type and fields, and the agent whose request led to it.
#[derive(Clone, Debug, Default)]
struct Event {
    kind: String,
    agent: String,
    data: Value,
    index: u64,
    ms: u64,
}

/// What a request created: its index, the type of the event and its subject.
type Effect = (u64, String, String);

/// A task, a job, an item or a message.
#[derive(Clone, Debug, Default)]
struct Work {
    /// Its name for people, such as `task 12 of review`.
    name: String,
    since_ms: u64,
    /// The recipient of a message.
    reader: Option<String>,
    is_over: bool,
    has_steps: bool,
    /// Why it was given up.
    dead: Option<String>,
    /// What was created during its earlier attempts, and during the present one.
    left: Vec<Effect>,
    now: Vec<Effect>,
}

/// A lease that an agent lost.
#[derive(Clone, Debug)]
pub struct Loss {
    /// When the agent got it, and when it lost it.
    pub from_ms: u64,
    pub ms: u64,
    pub agent: String,
    /// What it held, such as `task 12 of review`.
    pub what: String,
    /// The next holder, and when it got it.
    pub next: Option<(String, u64)>,
    key: Key,
}

/// A task that was finished after several attempts.
#[derive(Clone, Debug)]
struct Retried {
    name: String,
    /// What the last attempt created, and what the earlier ones did.
    last: Vec<Effect>,
    earlier: Vec<Effect>,
    has_steps: bool,
    /// The lease that was lost before the last attempt.
    loss: Option<usize>,
}

type Key = (&'static str, u64);

/// What is known from the events so far.
#[derive(Debug, Default)]
pub struct Judge {
    works: BTreeMap<Key, Work>,
    /// Tasks and jobs that each agent holds.
    holds: HashMap<String, BTreeSet<Key>>,
    locks: Locks,
    /// What each request created.
    created: BTreeMap<u64, Vec<Effect>>,
    /// Finished tasks whose earlier attempts had created something.
    retried: Vec<Retried>,
    /// When the holder got each task, job or lock.
    taken: HashMap<Key, u64>,
    /// Leases that were lost, in order.
    pub losses: Vec<Loss>,
    /// The events of the last request; more of them can come.
    open: Vec<Event>,
    /// Agents that have done something.
    agents: BTreeSet<String>,
    /// The time of the last event that an agent led to.
    pub last_ms: u64,
}

impl Judge {
    /// Reads the next event.
    pub fn add(&mut self, event: &Value, ms: u64) {
        let kind = event["type"].as_str().unwrap_or_default().trim_start_matches("synod.").to_owned();
        let agent = event["agent"].as_str().unwrap_or_default().to_owned();
        let index = event["data"]["index"].as_u64().unwrap_or(0);
        if !agent.is_empty() && kind != "agent.joined" {
            self.last_ms = ms;
            self.agents.insert(agent.clone());
        }
        if self.open.last().is_some_and(|last| last.index != index) {
            self.close();
        }
        self.open.push(Event { kind, agent, data: event["data"].clone(), index, ms });
    }

    /// Applies the events of one request.
    fn close(&mut self) {
        let events = take(&mut self.open);
        // What is created together with the end of an attempt belongs to it: both happen or none.
        let ends = |event: &Event| {
            matches!(&*event.kind, "queue.finished" | "pipeline.finished" | "queue.released" | "queue.failed")
        };
        let is_atomic = events.iter().any(ends);
        for event in &events {
            let subject = event.data.as_object().and_then(|data| data.values().find_map(Value::as_str));
            if CREATE.contains(&&*event.kind) {
                let effect = (event.index, event.kind.clone(), subject.unwrap_or_default().to_owned());
                self.created.entry(event.index).or_default().push(effect.clone());
                // With several tasks at a time, it is not known to which it belongs.
                if let Some(held) = self.holds.get(&event.agent).filter(|held| held.len() == 1 && !is_atomic)
                    && let Some(work) = held.first().and_then(|key| self.works.get_mut(key))
                {
                    work.now.push(effect);
                }
            }
            if WRITE.contains(&&*event.kind) {
                let subject = event.data["key"].as_str().or(event.data["doc"].as_str()).unwrap_or_default();
                let loss = |loss: &Loss| loss.key.0 == "lock" && loss.agent == event.agent;
                let loss = self.losses.iter().rposition(loss);
                self.locks.write(event.index, &event.agent, subject, loss);
            }
        }
        events.iter().for_each(|event| self.apply(event));
    }

    /// A process of this agent has started again: it does not know what it held before this time.
    pub fn begins_again(&mut self, agent: &str, ms: u64) {
        let Some(held) = self.holds.get_mut(agent) else { return };
        held.retain(|key| {
            let is_new = self.taken.get(key).is_some_and(|taken| *taken >= ms);
            if !is_new && let Some(work) = self.works.get_mut(key) {
                let now = take(&mut work.now);
                work.left.extend(now);
            }
            is_new
        });
    }

    fn apply(&mut self, event: &Event) {
        let (number, word) = (
            |name: &str| event.data[name].as_u64().unwrap_or(0),
            |name: &str| event.data[name].as_str().unwrap_or_default(),
        );
        let (machine, verb) = event.kind.split_once('.').unwrap_or_default();
        let (what, name) = match machine {
            "queue" => ("task", "task"),
            "pipeline" if event.data.get("job").is_some() && verb != "started" => ("job", "job"),
            "pipeline" => ("item", "item"),
            "mail" => ("message", "message"),
            "lock" | "election" => return self.lock(event, verb),
            _ => return,
        };
        let key = (what, number(name));
        let work = self.works.entry(key).or_default();
        let state = word("state");
        match verb {
            "pushed" if machine == "mail" => work.is_over = true,
            "pushed" | "started" | "sent" => {
                let place = [word("queue"), word("pipeline"), word("to")].concat();
                let link = if machine == "mail" { "to" } else { "of" };
                work.name = format!("{what} {} {link} `{place}`", key.1);
                work.since_ms = event.ms;
                work.reader = (machine == "mail").then_some(place);
                // A delayed task may have a long time to wait.
                work.is_over = state == "waiting";
            }
            "claimed" | "taken" => {
                if work.name.is_empty() {
                    (work.name, work.since_ms) = (format!("{what} {}", key.1), event.ms);
                }
                let agent = word("agent").to_owned();
                if let Some(loss) =
                    self.losses.iter_mut().rfind(|loss| loss.key == key && loss.next.is_none())
                {
                    loss.next = Some((agent.clone(), event.ms));
                }
                self.holds.entry(agent).or_default().insert(key);
                self.taken.insert(key, event.ms);
            }
            "finished" | "failed" | "expired" | "released" | "parked" | "cancelled" | "ended" | "read"
            | "nacked" | "died" | "stalled" | "passed" | "suspended" => {
                self.holds.values_mut().for_each(|held| _ = held.remove(&key));
                let now = take(&mut work.now);
                if verb == "expired" && what != "message" {
                    let (agent, name) = (word("agent").to_owned(), work.name.clone());
                    let from_ms = self.taken.remove(&key).unwrap_or(0);
                    self.losses.push(Loss { from_ms, ms: event.ms, agent, what: name, next: None, key });
                }
                match verb {
                    "finished" if !work.left.is_empty() => {
                        let loss = self.losses.iter().rposition(|loss| loss.key == key);
                        let (name, earlier) = (work.name.clone(), take(&mut work.left));
                        self.retried.push(Retried {
                            name,
                            last: now,
                            earlier,
                            has_steps: work.has_steps,
                            loss,
                        });
                    }
                    "finished" => {}
                    _ => work.left.extend(now),
                }
                let is_dead = matches!(state, "dead" | "failed") || verb == "died" || verb == "stalled";
                let reason = [word("reason"), word("why")].concat();
                work.dead = is_dead.then(|| if reason.is_empty() { verb.to_owned() } else { reason });
                work.is_over = matches!(
                    verb,
                    "finished" | "parked" | "cancelled" | "ended" | "read" | "passed" | "suspended"
                );
            }
            "stepped" => work.has_steps = true,
            "answered" | "retried" | "ready" => (work.dead, work.is_over) = (None, false),
            _ => {}
        }
        let is_gone = matches!(verb, "finished" | "cancelled" | "ended" | "read");
        if is_gone && self.works.get(&key).is_some_and(|work| work.is_over && work.dead.is_none()) {
            self.works.remove(&key);
        }
    }

    /// Follows who holds which lock, and who leads which election.
    fn lock(&mut self, event: &Event, verb: &str) {
        let agent = event.data["agent"].as_str().unwrap_or_default();
        let number = event.data["lock"].as_u64().or(event.data["term"].as_u64()).unwrap_or(0);
        let key = ("lock", number);
        match self.locks.follow(agent, &event.data, verb) {
            Change::Won => _ = self.taken.insert(key, event.ms),
            Change::Lost(what) => {
                let from_ms = self.taken.remove(&key).unwrap_or(0);
                self.losses.push(Loss {
                    from_ms,
                    ms: event.ms,
                    agent: agent.to_owned(),
                    what,
                    next: None,
                    key,
                });
            }
            Change::None => {}
        }
    }

    /// Whether everything is over that began before this time.
    pub fn is_done(&self, before_ms: u64) -> bool {
        self.unfinished(before_ms).next().is_none()
    }

    /// What is not over. Jobs belong to items.
    fn unfinished(&self, before_ms: u64) -> impl Iterator<Item = (&Key, &Work)> {
        let works = self.works.iter().filter(|(key, _)| key.0 != "job");
        // People read their mail later.
        let has_reader = |work: &Work| work.reader.as_ref().is_none_or(|reader| self.agents.contains(reader));
        works.filter(move |(_, work)| {
            !work.is_over && work.since_ms < before_ms && !work.name.is_empty() && has_reader(work)
        })
    }

    /// Everything that is wrong whatever happens next.
    pub fn findings(&mut self, notes: &Notes) -> Vec<Finding> {
        self.close();
        let dead = self.works.values().filter(|work| !work.name.is_empty()).filter_map(|work| {
            let text = format!("{} was given up: {}", work.name, work.dead.as_ref()?);
            Some(Finding::new("unfinished", text))
        });
        let mut findings: Vec<Finding> = dead.collect();
        findings.extend(self.locks.findings(&notes.guarded));
        findings.extend(self.sent_again(notes));
        findings.extend(self.done_again(notes));
        let mut seen = BTreeSet::new();
        findings.retain(|finding| finding.index == 0 || seen.insert((finding.rule, finding.index)));
        findings
    }

    /// The same at the end, with everything that began before this time and is not over.
    pub fn verdict(&mut self, notes: &Notes, before_ms: u64) -> Vec<Finding> {
        let mut findings = self.findings(notes);
        let left = self.unfinished(before_ms).filter(|(_, work)| work.dead.is_none());
        findings.extend(left.map(|((kind, number), work)| {
            let text = format!("{} was not finished", work.name);
            Finding { thing: Some(format!("{kind}:{number}")), ..Finding::new("unfinished", text) }
        }));
        findings
    }

    /// Requests that agents sent again without their request key.
    fn sent_again(&self, notes: &Notes) -> Vec<Finding> {
        let mut same: HashMap<(&str, &str, u64), Vec<&Created>> = HashMap::new();
        for created in notes.created.iter().filter(|created| self.created.contains_key(&created.index)) {
            same.entry((&created.agent, &created.verb, created.content)).or_default().push(created);
        }
        let mut findings = Vec::new();
        for ((agent, verb, _), all) in same {
            let verb = verb.replace('.', " ");
            for two in all.windows(2) {
                let [first, next] = two else { continue };
                let effect = &self.created[&next.index][0];
                // With keys, an equal request can come from another thread before the repetition does.
                let is_over = first.key.is_none() || self.last_ms > next.at_ms + REPEAT_MS;
                let why = if !first.is_answered && first.life == next.life && is_over {
                    "the answer to the first request was lost, and the second one has no request key, or another one"
                } else if first.life < next.life
                    && PAYLOAD.contains(&&*effect.1)
                    && begins_again(notes, first, next)
                {
                    "after its restart, the agent began again; give the request a key that stays the same"
                } else {
                    continue;
                };
                let (a, b) = (first.index, next.index);
                let text =
                    format!("{agent} did `{verb}` twice on `{}` (requests {a} and {b}): {why}", effect.2);
                findings.push(Finding { index: b, fault: first.fault, ..Finding::new("twice", text) });
            }
        }
        findings.sort_by_key(|finding| finding.index);
        findings
    }

    /// What an unfinished attempt and the next one both did.
    fn done_again(&self, notes: &Notes) -> Vec<Finding> {
        let content: HashMap<u64, u64> =
            notes.created.iter().map(|created| (created.index, created.content)).collect();
        let mut findings = Vec::new();
        for Retried { name, last, earlier, has_steps, loss } in &self.retried {
            for (index, kind, subject) in last.iter().filter(|effect| WORK.contains(&&*effect.1)) {
                let is_same = |other: &&Effect| {
                    (&other.1, &other.2) == (kind, subject)
                        && content.get(index).is_some_and(|own| content.get(&other.0) == Some(own))
                };
                let Some((first, ..)) = earlier.iter().find(is_same) else { continue };
                let advice = match has_steps {
                    true => "do it inside of a step, with the step's key as its request key",
                    false => "do it in one transaction with the end of the task",
                };
                let text = format!(
                    "two attempts of {name} both did `{kind}` on `{subject}` (requests {first} and {index}); {advice}"
                );
                findings.push(Finding { index: *index, loss: *loss, ..Finding::new("twice", text) });
            }
        }
        findings
    }
}

/// Whether an agent does the same work again in its next life. The payloads of its first life must all differ, or they do
/// not show which work it is.
fn begins_again(notes: &Notes, first: &Created, next: &Created) -> bool {
    let of = |life| {
        notes
            .created
            .iter()
            .filter(move |one| one.agent == first.agent && one.verb == first.verb && one.life == life)
    };
    let contents = |life| of(life).map(|one| one.content).collect::<BTreeSet<_>>().len();
    let differ = |life| contents(life) == of(life).count();
    contents(first.life) > 1 && differ(first.life) && differ(next.life)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// Judges events that are written like `queue.claimed wren {"task":7}`, one request after the other.
    /// Events of one request are separated by `+`.
    fn judge(requests: &[&str]) -> Judge {
        let mut judge = Judge::default();
        for (at, request) in requests.iter().enumerate() {
            for event in request.split(" + ") {
                let [kind, agent, data] = event.splitn(3, ' ').collect::<Vec<_>>()[..] else {
                    panic!("{event}")
                };
                let mut data: Value = serde_json::from_str(data).unwrap();
                data["index"] = (at + 1).into();
                let event = json!({ "type": format!("synod.{kind}"), "agent": agent, "data": data });
                judge.add(&event, at as u64 * 1_000);
            }
        }
        judge
    }

    /// Requests with this content at these places in the log: agent, index, life, and whether the agent got the answer.
    fn notes(created: &[(&str, u64, u64, u32, bool)]) -> Notes {
        let created = created.iter().map(|(agent, content, index, life, is_answered)| Created {
            agent: (*agent).to_owned(),
            verb: "queue.push".into(),
            content: *content,
            key: None,
            at_ms: 0,
            index: *index,
            life: *life,
            fault: None,
            is_answered: *is_answered,
        });
        let mut notes = Notes::default();
        notes.created.extend(created);
        notes
    }

    fn rules(judge: &mut Judge, notes: &Notes) -> Vec<&'static str> {
        judge.verdict(notes, u64::MAX).iter().map(|finding| finding.rule).collect()
    }

    #[test]
    fn work_must_be_finished() {
        let pushed = r#"queue.pushed boss {"queue":"q","task":1,"state":"ready"}"#;
        let claimed = r#"queue.claimed wren {"task":1,"fence":2,"agent":"wren","attempt":1}"#;
        let finished = r#"queue.finished wren {"task":1}"#;
        let none = Notes::default();
        assert_eq!(rules(&mut judge(&[pushed, claimed]), &none), ["unfinished"]);
        assert!(rules(&mut judge(&[pushed, claimed, finished]), &none).is_empty());
        let dead = r#"queue.failed wren {"task":1,"state":"dead","reason":"no such file"}"#;
        let mut dead = judge(&[pushed, claimed, dead]);
        assert_eq!(dead.findings(&none)[0].text, "task 1 of `q` was given up: no such file");
        // What began later has time.
        assert!(judge(&[pushed, claimed]).verdict(&none, 0).is_empty());
        let sent = |to: &str| format!(r#"mail.sent wren {{"to":"{to}","message":3,"from":"wren"}}"#);
        let put = r#"kv.put jay {"key":"k","revision":1}"#;
        assert_eq!(rules(&mut judge(&[put, &sent("jay")]), &none), ["unfinished"]);
        assert!(rules(&mut judge(&[&sent("ada")]), &none).is_empty(), "people read their mail later");
    }

    #[test]
    fn an_effect_of_two_attempts_is_found_unless_it_belongs_to_the_end() {
        let begin = [
            r#"queue.pushed boss {"queue":"q","task":1,"state":"ready"}"#,
            r#"queue.claimed wren {"task":1,"fence":2,"agent":"wren","attempt":1}"#,
            r#"kv.incremented wren {"key":"sum","revision":3,"value":1}"#,
            r#"queue.expired wren {"task":1,"agent":"wren","state":"ready","why":"lease"}"#,
            r#"queue.claimed jay {"task":1,"fence":5,"agent":"jay","attempt":2}"#,
        ];
        let (count, finished) = (
            r#"kv.incremented jay {"key":"sum","revision":6,"value":2}"#,
            r#"queue.finished jay {"task":1}"#,
        );
        let notes = notes(&[("w", 7, 3, 1, true), ("j", 7, 6, 1, true)]);
        let mut twice = judge(&[&begin[..], &[count, finished]].concat());
        let findings = twice.findings(&notes);
        assert_eq!(
            (findings.len(), findings[0].rule, findings[0].index, findings[0].loss),
            (1, "twice", 6, Some(0))
        );
        let both = format!("{count} + {finished}");
        let atomic = [begin[0], begin[1], begin[3], begin[4], &both];
        assert!(judge(&atomic).findings(&notes).is_empty());
    }

    #[test]
    fn a_request_without_its_key_is_found() {
        let pushed =
            |task: u64| format!(r#"queue.pushed boss {{"queue":"q","task":{task},"state":"ready"}}"#);
        let log: Vec<String> = (1..=4).map(pushed).collect();
        let log: Vec<&str> = log.iter().map(String::as_str).collect();
        let found = |created: &[_]| judge(&log).findings(&notes(created)).len();
        assert_eq!(found(&[("b", 7, 1, 1, false), ("b", 7, 2, 1, true)]), 1, "its answer was lost");
        assert_eq!(found(&[("b", 7, 1, 1, true), ("b", 7, 2, 1, true)]), 0, "two equal tasks on purpose");
        let again = [("b", 7, 1, 1, true), ("b", 8, 2, 1, true), ("b", 7, 3, 2, true), ("b", 8, 4, 2, true)];
        assert_eq!(found(&again), 2, "it began again after a restart");
        let equal = [("b", 7, 1, 1, true), ("b", 7, 2, 1, true), ("b", 7, 3, 2, true)];
        assert_eq!(found(&equal), 0, "equal tasks do not show which work it is");
        // With keys, the second one can come from another thread.
        let mut notes = notes(&[("b", 7, 1, 1, false), ("b", 7, 2, 1, true)]);
        (notes.created[0].key, notes.created[1].key) = (Some(1), Some(2));
        assert!(judge(&log).findings(&notes).is_empty());
    }

    #[test]
    fn a_leader_that_writes_after_its_term_is_found() {
        let log = [
            r#"election.elected wren {"election":"e","term":1,"agent":"wren"}"#,
            r#"kv.put wren {"key":"state","revision":1}"#,
            r#"election.deposed owner {"election":"e","term":1,"agent":"wren"}"#,
            r#"kv.put wren {"key":"state","revision":2}"#,
        ];
        assert_eq!(rules(&mut judge(&log), &Notes::default()), ["lock"]);
    }

    #[test]
    fn a_write_after_a_lost_lock_is_found() {
        let locked = |agent: &str, lock: u64| {
            format!(
                r#"lock.acquired {agent} {{"lock":{lock},"fence":{lock},"agent":"{agent}","names":["l"]}}"#
            )
        };
        let put = |agent: &str, key: &str| format!(r#"kv.put {agent} {{"key":"{key}","revision":1}}"#);
        let broken = r#"lock.broken owner {"lock":1,"agent":"wren","names":["l"],"by":"owner","reason":""}"#
            .to_owned();
        let found = |log: &[&String]| {
            let log: Vec<&str> = log.iter().map(|line| line.as_str()).collect();
            judge(&log).findings(&Notes::default()).len()
        };
        let (first, again) = (locked("wren", 1), locked("wren", 9));
        assert_eq!(found(&[&first, &broken, &put("wren", "l")]), 1, "the key has the name of the lock");
        assert_eq!(
            found(&[&first, &put("wren", "k"), &broken, &put("wren", "k")]),
            1,
            "it was written under the lock"
        );
        assert_eq!(found(&[&first, &put("wren", "k"), &broken, &put("wren", "other")]), 0);
        assert_eq!(
            found(&[&first, &put("wren", "k"), &put("jay", "k"), &broken, &put("wren", "k")]),
            0,
            "others need no lock"
        );
        assert_eq!(
            found(&[&first, &put("wren", "k"), &broken, &again, &put("wren", "k")]),
            0,
            "it has the lock again"
        );
    }
}
