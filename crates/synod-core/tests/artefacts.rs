//! Tests blobs against a model that keeps every byte in plain lists. It shares no code with the machine.
//!
//! Both get the same requests. After every entry they must agree on refusals, on each blob with its length, references and retention, and on the progress of each upload.
//! Then the bytes are checked: the parts are read from the written log, joined, and compared with the model; the hash of the whole must be the blob's name.
//! History must keep a payload exactly as long as a blob or upload needs it.
//!
//! The model covers put, begin, part, seal, abort, delete, pin and unpin under two credentials; bodies of keys, tasks, journals and topics that are created, changed, expired and purged; transactions that combine both; timeouts of uploads and unreferenced blobs; and restarts.

mod model;

use crate::common::play::{array, games, pick};
use crate::common::{OWNER, Who, World, hole};
use model::{Model, TEXTS, hash, text};
use proptest::prelude::*;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use synod_core::entry::Entry;
use synod_core::history::Recorded;
use synod_core::ids::Index;
use synod_core::refusal::Code;

/// Parts have the minimum length.
const PART: usize = 1_024;

#[derive(Clone, Debug)]
enum Action {
    Put {
        who: usize,
        text: usize,
        claim: Option<usize>,
        keep_ms: u64,
    },
    Begin {
        who: usize,
        claim: Option<usize>,
        size: Option<usize>,
        keep_ms: u64,
    },
    Part {
        who: usize,
        upload: usize,
        at: usize,
        piece: usize,
    },
    /// The part of the upload's content that is due.
    Next {
        upload: usize,
        text: usize,
    },
    Seal {
        who: usize,
        upload: usize,
        claim: Option<usize>,
    },
    Abort {
        who: usize,
        upload: usize,
    },
    Delete {
        text: usize,
    },
    Pin {
        text: usize,
        pinned: bool,
    },
    Key {
        key: usize,
        texts: Vec<usize>,
        ttl_ms: Option<u64>,
    },
    Forget {
        key: usize,
    },
    Push {
        texts: Vec<usize>,
    },
    Cancel {
        task: usize,
    },
    Purge,
    /// Events of a journal; their payloads stay in the log.
    Append {
        texts: Vec<usize>,
    },
    Truncate {
        before: u64,
    },
    /// Messages of a topic that keeps three.
    Publish {
        texts: Vec<usize>,
    },
    /// Stores a blob and writes a key that refers to two, in one transaction; the key comes first if `late`.
    Both {
        text: usize,
        texts: Vec<usize>,
        late: bool,
    },
    Pulse,
    Restart,
}

fn actions() -> impl Strategy<Value = Vec<(u64, Action)>> {
    let span = prop_oneof![12 => Just(0u64), 3 => 1u64..900, 1 => 900u64..4_000, 1 => 4_000u64..40_000];
    let claim = || prop_oneof![2 => Just(None), 2 => (0..TEXTS).prop_map(Some)];
    let keep = || 1_000u64..6_000;
    // Blobs from TEXTS on are only named by their bare hash.
    let texts = || proptest::collection::vec(0..2 * TEXTS, 0..3);
    let number = any::<usize>;
    let action = prop_oneof![
        5 => (0..2usize, 0..TEXTS, claim(), keep())
            .prop_map(|(who, text, claim, keep_ms)| Action::Put { who, text, claim, keep_ms }),
        5 => (0..2usize, claim(), prop_oneof![2 => Just(None), 1 => (0..TEXTS).prop_map(|n| Some(text(n).len()))], keep())
            .prop_map(|(who, claim, size, keep_ms)| Action::Begin { who, claim, size, keep_ms }),
        4 => (0..2usize, number(), 0..4usize, 0..4usize)
            .prop_map(|(who, upload, at, piece)| Action::Part { who, upload, at, piece }),
        30 => (number(), 0..TEXTS).prop_map(|(upload, text)| Action::Next { upload, text }),
        6 => (0..2usize, number(), claim()).prop_map(|(who, upload, claim)| Action::Seal { who, upload, claim }),
        1 => (0..2usize, number()).prop_map(|(who, upload)| Action::Abort { who, upload }),
        2 => (0..TEXTS).prop_map(|text| Action::Delete { text }),
        2 => (0..TEXTS, any::<bool>()).prop_map(|(text, pinned)| Action::Pin { text, pinned }),
        6 => (0..3usize, texts(), prop_oneof![Just(None), (100u64..3_000).prop_map(Some)])
            .prop_map(|(key, texts, ttl_ms)| Action::Key { key, texts, ttl_ms }),
        2 => (0..3usize).prop_map(|key| Action::Forget { key }),
        3 => texts().prop_map(|texts| Action::Push { texts }),
        2 => number().prop_map(|task| Action::Cancel { task }),
        1 => Just(Action::Purge),
        3 => texts().prop_map(|texts| Action::Append { texts }),
        1 => (0u64..8).prop_map(|before| Action::Truncate { before }),
        8 => texts().prop_map(|texts| Action::Publish { texts }),
        4 => (0..TEXTS, texts(), any::<bool>()).prop_map(|(text, texts, late)| Action::Both { text, texts, late }),
        2 => Just(Action::Pulse),
        1 => Just(Action::Restart),
    ];
    proptest::collection::vec((span, action), 1..120)
}

/// Two credentials with one agent each.
const CALLERS: [(&str, &str); 2] = [("red", "robin"), ("fox", "fennec")];

struct Pair {
    world: World,
    model: Model,
    /// Written bytes by their place in the log.
    written: BTreeMap<(u64, u64), Vec<u8>>,
    uploads: Vec<u64>,
    tasks: Vec<u64>,
}

impl Pair {
    fn new() -> Pair {
        let mut world = World::new();
        for (name, value) in [("history_max", 0), ("blob_upload_ms", model::PATIENCE_MS)] {
            world.set(name, value);
        }
        for (principal, _) in CALLERS {
            world.grant(principal);
        }
        world.run_as(OWNER, "topic.create", r#"{"topic":"t","max_count":3}"#);
        let now = world.time;
        let model = Model::new(now);
        Pair { world, model, written: BTreeMap::new(), uploads: Vec::new(), tasks: Vec::new() }
    }

    fn step(&mut self, span: u64, action: &Action) {
        let was = self.model.now;
        self.world.time += span;
        self.model.now = self.world.time;
        match action {
            Action::Restart => {
                self.world.restart();
                self.model.restart(was);
            }
            Action::Pulse => {
                self.world.pulse();
                self.model.wake();
            }
            action => {
                self.model.wake();
                self.action(action);
            }
        }
        self.agree();
    }

    /// Sends a request, and records where its payloads were written.
    fn call(&mut self, who: usize, name: &str, body: Value, written: &[&[u8]]) -> Result<Value, Code> {
        let (principal, agent) = CALLERS[who];
        let reply = self.world.call(Who { principal, ..Who::agent(agent) }, name, &body);
        let index = self.world.fold.index().0;
        for (ordinal, bytes) in written.iter().enumerate() {
            self.written.insert((index, ordinal as u64), bytes.to_vec());
        }
        reply.map_err(|refusal| refusal.code)
    }

    fn pulse(&mut self) {
        self.world.pulse();
    }

    /// An earlier upload, or a number that does not exist.
    fn upload(&self, which: usize) -> u64 {
        self.uploads.get(which % (self.uploads.len() + 1)).copied().unwrap_or(999_999)
    }

    fn action(&mut self, action: &Action) {
        match action {
            Action::Put { who, text: n, claim, keep_ms } => {
                let mut body = json!({"content": text(*n), "keep_ms": keep_ms});
                claim.iter().for_each(|claim| body["blob"] = hash(text(*claim)).into());
                let expected = self.model.put(text(*n), claim.map(text), *keep_ms);
                let reply = self.call(*who, "blob.put", body, &[text(*n).as_bytes()]);
                assert_eq!(reply.map(|reply| reply["fresh"] == true), expected);
            }
            Action::Begin { who, claim, size, keep_ms } => {
                let mut body = json!({"part_bytes": PART, "keep_ms": keep_ms});
                claim.iter().for_each(|claim| body["blob"] = hash(text(*claim)).into());
                size.iter().for_each(|size| body["size"] = (*size).into());
                let reply = self.call(*who, "blob.begin", body, &[]).unwrap();
                let expected =
                    self.model.begin(*who, claim.map(text), *size, *keep_ms, reply["upload"].as_u64());
                assert_eq!((reply["stored"] == true, reply["offset"].as_u64().unwrap()), expected);
                self.uploads.extend(reply["upload"].as_u64());
                self.uploads.dedup();
            }
            Action::Part { who, upload, at, piece } => {
                let bytes = ["a".to_string(), "x".repeat(PART), "y".repeat(PART), "z".repeat(PART - 1)];
                self.part(*who, self.upload(*upload), at * PART, &bytes[*piece]);
            }
            Action::Next { upload, text: n } => {
                let upload = self.upload(*upload);
                let Some(going) = self.model.uploads.iter().find(|going| going.id == upload) else {
                    return self.pulse();
                };
                let (who, at) = (going.who, going.bytes.len());
                let wanted = going.claim.clone().unwrap_or_else(|| text(*n).to_string());
                let rest = wanted.get(at..).unwrap_or_default();
                let bytes = rest[..rest.len().min(PART)].to_string();
                if bytes.is_empty() || !at.is_multiple_of(PART) {
                    return self.pulse();
                }
                self.part(who, upload, at, &bytes);
            }
            Action::Seal { who, upload, claim } => {
                let upload = self.upload(*upload);
                let mut body = json!({"upload": upload});
                claim.iter().for_each(|claim| body["blob"] = hash(text(*claim)).into());
                let expected = self.model.seal(*who, upload, claim.map(text));
                let reply = self.call(*who, "blob.seal", body, &[]);
                assert_eq!(reply.map(|reply| reply["fresh"] == true), expected);
            }
            Action::Abort { who, upload } => {
                let upload = self.upload(*upload);
                let expected = self.model.abort(*who, upload);
                let reply = self.call(*who, "blob.abort", json!({"upload": upload}), &[]);
                assert_eq!(reply.map(|reply| reply["aborted"] == true), expected);
            }
            Action::Delete { text: n } => {
                let expected = self.model.delete(text(*n));
                let reply = self.call(0, "blob.delete", json!({"blob": hash(text(*n))}), &[]);
                assert_eq!(reply.map(|reply| reply["deleted"] == true), expected);
            }
            Action::Pin { text: n, pinned } => {
                let verb = if *pinned { "blob.pin" } else { "blob.unpin" };
                let expected = self.model.pin(text(*n), *pinned);
                let reply = self.call(1, verb, json!({"blob": hash(text(*n))}), &[]);
                assert_eq!(reply.map(|reply| reply["mentions"].as_u64().unwrap()), expected);
            }
            Action::Key { key, texts, ttl_ms } => {
                let mut body = json!({"key": format!("k{key}"), "value": mentioning(texts)});
                ttl_ms.iter().for_each(|ttl| body["ttl_ms"] = (*ttl).into());
                let expected = self.model.key(*key, texts, *ttl_ms);
                assert_eq!(self.call(0, "kv.put", body, &[]).map(drop), expected);
            }
            Action::Forget { key } => {
                self.call(0, "kv.delete", json!({"key": format!("k{key}")}), &[]).unwrap();
                self.model.forget(*key);
            }
            Action::Push { texts } => {
                let body = json!({"queue": "q", "body": mentioning(texts)});
                let reply = self.call(1, "queue.push", body, &[]);
                let task = reply.as_ref().ok().and_then(|reply| reply["task"].as_u64());
                let expected = self.model.push(texts, task.unwrap_or(0));
                assert_eq!(reply.map(drop), expected);
                self.tasks.extend(task);
            }
            Action::Cancel { task } => {
                let Some(task) = pick(&self.tasks, *task).copied() else {
                    return self.pulse();
                };
                let _ = self.call(1, "queue.cancel", json!({"tasks": [task]}), &[]);
                self.model.cancel(task);
            }
            Action::Purge => {
                let _ = self.call(1, "queue.purge", json!({"queue": "q", "ended": true}), &[]);
                self.model.purge();
            }
            Action::Append { texts } => {
                let event = json!({"type": "seen", "data": mentioning(texts)});
                let expected = self.model.append(texts);
                let reply = self.call(0, "journal.append", json!({"journal": "j", "events": [event]}), &[]);
                assert_eq!(reply.map(|reply| reply["revision"].as_u64().unwrap()), expected);
            }
            Action::Truncate { before } => {
                let body = json!({"journal": "j", "before": before});
                if self.call(0, "journal.truncate", body, &[]).is_ok() {
                    self.model.truncate(*before);
                }
            }
            Action::Publish { texts } => {
                let expected = self.model.publish(texts);
                let body = json!({"topic": "t", "body": mentioning(texts)});
                assert_eq!(self.call(1, "topic.publish", body, &[]).map(drop), expected);
            }
            Action::Both { text: n, texts, late } => {
                let put = json!({"blob.put": {"content": text(*n), "keep_ms": 2_000}});
                let key = json!({"kv.put": {"key": "k0", "value": mentioning(texts)}});
                let (commands, written) = match late {
                    false => (vec![put, key], [text(*n).as_bytes(), b""]),
                    true => (vec![key, put], [b"".as_slice(), text(*n).as_bytes()]),
                };
                let expected = self.model.both(text(*n), texts);
                let reply = self.call(0, "space.txn", json!({"commands": commands}), &written);
                assert_eq!(reply.map(drop), expected);
            }
            Action::Pulse | Action::Restart => {}
        }
    }

    fn part(&mut self, who: usize, upload: u64, at: usize, bytes: &str) {
        let body = json!({"upload": upload, "offset": at, "content": bytes});
        let expected = self.model.part(who, upload, at, bytes);
        let reply = self.call(who, "blob.part", body, &[bytes.as_bytes()]);
        assert_eq!(reply.map(|reply| reply["offset"].as_u64().unwrap()), expected);
    }

    /// Compares the whole state and every byte.
    fn agree(&self) {
        let list = self.world.asked("blob.list", json!({"limit": 1_000}));
        let mut shown: Vec<Value> = list["blobs"].as_array().unwrap().clone();
        for blob in &mut shown {
            let fields = blob.as_object_mut().unwrap();
            fields.retain(|name, _| !["since", "agent"].contains(&name.as_str()));
        }
        assert_eq!(shown, self.model.shown(), "blobs");
        let uploads = self.world.asked("blob.uploads", json!({"limit": 1_000}));
        let going: Vec<Value> = array(&uploads["uploads"])
            .iter()
            .map(|upload| {
                json!([upload["upload"], upload["offset"], upload["size"], upload["blob"], upload["until"]])
            })
            .collect();
        assert_eq!(going, self.model.going(), "uploads");
        assert_eq!(self.world.asked("blob.usage", json!({}))["bytes"], self.model.bytes(), "bytes");
        for blob in &shown {
            let parts = self.world.asked("blob.parts", json!({"blob": blob["blob"]}));
            let mut bytes = Vec::new();
            for part in parts["parts"].as_array().unwrap() {
                assert_eq!(part["offset"], bytes.len(), "parts follow each other");
                let place = (part["index"].as_u64().unwrap(), part["ordinal"].as_u64().unwrap());
                bytes.extend_from_slice(&self.written[&place]);
            }
            let text = String::from_utf8(bytes).unwrap();
            assert_eq!(blob["blob"], hash(&text), "the bytes are what the name says");
        }
    }

    /// History must keep exactly the bytes that are needed, of all that were ever written.
    fn check_history(&self) {
        let (mut first, mut kept) = (1, 0);
        for bytes in &self.world.log {
            let entry = Entry::parse(bytes).unwrap();
            for nth in 0..entry.len() {
                let index = Index(first + nth as u64);
                let Some(recorded) = Recorded::of(&entry, nth) else { continue };
                for ordinal in 0..recorded.payloads {
                    let Some(bytes) = self.written.get(&(index.0, ordinal as u64)) else { continue };
                    let shows = recorded.show(&hole(ordinal), &mut String::new()).unwrap();
                    if shows && self.world.keeps(&recorded, index, ordinal) {
                        kept += bytes.len() as u64;
                        assert!(self.world.fold.machines.oldest().is_some_and(|oldest| oldest <= index));
                    }
                }
            }
            first += entry.len() as u64;
        }
        assert_eq!(kept, self.model.bytes(), "history keeps exactly the needed bytes");
    }
}

/// A body that refers to these blobs.
fn mentioning(texts: &[usize]) -> Value {
    let name = |n: &usize| format!("{}{}", if *n < TEXTS { "blob:" } else { "" }, hash(text(n % TEXTS)));
    let names: Vec<String> = texts.iter().map(name).collect();
    json!({"see": names})
}

proptest! {
    #![proptest_config(games(300))]

    #[test]
    fn artefacts_are_as_the_model_says(actions in actions()) {
        let mut pair = Pair::new();
        for (span, action) in &actions {
            pair.step(*span, action);
        }
        pair.check_history();
        pair.world.check_replay();
        pair.world.save_load();
        pair.agree();
    }
}
