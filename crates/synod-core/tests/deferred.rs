//! Deferred transactions and the aliases of their payloads, without a machine that stores them.

use synod_core::codec::{Reader, Wire};
use synod_core::deferred::LENT;
use synod_core::entry::{Entry, Envelope, Header, Request, compose};
use synod_core::fold::{Applied, Fold, Stop};
use synod_core::ids::{Epoch, Index, Millis};
use synod_core::machines::space;
use synod_core::refusal::Refusal;
use synod_core::registry::Command;

/// A fold and the number of entries it has folded.
struct World {
    fold: Fold,
    seq: u64,
}

impl World {
    fn new() -> World {
        let mut world = World { fold: Fold::new(), seq: 0 };
        let genesis = space::Genesis {
            fold_version: 1,
            id: "s",
            name: "s",
            seed: 1,
            owner: "owner",
            token: [1; 32],
            secret: synod_core::entry::Payload {
                ordinal: 0,
                media: synod_core::entry::RAW,
                len: 0,
                hash: &[0; 32],
                blobs: &[],
                bytes: None,
                origin: None,
            },
            settings: Vec::new(),
        };
        let mut request = Request::new(&envelope("", ""));
        request.bytes.extend_from_slice(&[0, 1]);
        genesis.put(&mut request.bytes);
        request.payload(synod_core::entry::RAW, [0; 16], b"");
        // The record wrote its own reference; the section holds the payload.
        request.bytes.truncate(request.bytes.len() - 35);
        world.entry(&request);
        world
    }

    fn entry(&mut self, request: &Request) {
        self.seq += 1;
        let header = Header {
            fold_version: 1,
            writer: 1,
            epoch: Epoch(0),
            seq: self.seq,
            time: Millis(1_000 * self.seq),
            known: Index(0),
            known_digest: [0; 32],
        };
        self.fold.apply(&compose(&header, std::slice::from_ref(request))).expect("it folds");
        let outcomes = &self.fold.effects().outcomes;
        assert!(outcomes.iter().all(|outcome| outcome.what != synod_core::effects::What::Void));
        self.fold.check();
    }

    /// Folds an empty entry whose writer had this digest at the current index.
    fn confirm(&mut self, known_digest: [u8; 32]) -> Result<Applied, Stop> {
        self.seq += 1;
        let known = self.fold.index();
        let time = Millis(1_000 * self.seq);
        let header =
            Header { fold_version: 1, writer: 1, epoch: Epoch(0), seq: self.seq, time, known, known_digest };
        self.fold.apply(&compose(&header, &[]))
    }

    fn say(&mut self, name: &str, json: &str) {
        self.entry(&request(name, json));
        assert!(self.fold.effects().refusals.is_empty(), "{:?}", self.fold.effects().refusals);
    }

    /// Carries out commands as a deferred transaction, and returns their names.
    fn deferred(&mut self, commands: &str, principal: &str) -> Vec<Box<str>> {
        let names = defer(&mut self.fold, commands, principal).expect("they can be deferred");
        self.say("agent.heartbeat", "{}");
        names
    }

    fn ask(&self, name: &str, json: &str) -> String {
        let spec = spec(name);
        let mut request = Request::default();
        synod_core::json::encode(spec, json, &mut request, &mut |_| [0; 16]).expect("a query");
        let query = synod_core::registry::Query::get(&mut Reader::new(&request.bytes)).expect("it reads");
        let mut answer = Vec::new();
        self.fold.ask("owner", query, &mut answer).expect("it is answered");
        let mut json = String::new();
        let bodies = (&self.fold, spec.machine_tag);
        let render = synod_core::json::Render::new(&bodies);
        render.object(spec.reply, &answer, &mut json).expect("it shows");
        for hole in render.into_holes() {
            json.push_str(&format!(" {}.{}@{:?}", hole.index, hole.ordinal, hole.at));
        }
        json
    }
}

fn envelope<'a>(principal: &'a str, agent: &'a str) -> Envelope<'a> {
    Envelope { principal, agent, ..Envelope::default() }
}

fn spec(name: &str) -> &'static synod_core::spec::Spec {
    let (machine, verb) = name.split_once('.').expect("machine.verb");
    synod_core::catalogue::find(machine, verb).expect("a spec")
}

fn request(name: &str, json: &str) -> Request {
    let mut request = Request::new(&envelope("owner", "heron"));
    synod_core::json::encode(spec(name), json, &mut request, &mut |_| [0; 16]).expect("a command");
    request
}

fn defer(fold: &mut Fold, commands: &str, principal: &str) -> Result<Vec<Box<str>>, Refusal> {
    let request = request("space.txn", &format!(r#"{{"commands":{commands}}}"#));
    let header = Header {
        fold_version: 1,
        writer: 1,
        epoch: Epoch(0),
        seq: 1,
        time: Millis(0),
        known: Index(0),
        known_digest: [0; 32],
    };
    let entry = compose(&header, &[request]);
    let entry = Entry::parse(&entry).expect("an entry");
    let mut from = entry.requests().next().expect("a request");
    Envelope::get(&mut from).expect("an envelope");
    let Ok(Command::Space(space::Command::Txn(txn))) = Command::get(&mut from) else { panic!("no txn") };
    fold.defer(&txn.commands, principal)
}

const BOTH: &str =
    r#"[{"queue.push":{"queue":"q","body":"work"}},{"topic.publish":{"topic":"news","body":"told"}}]"#;

#[test]
fn a_deferred_is_carried_out_as_often_as_it_is_told() {
    let mut world = World::new();
    world.say("kv.put", r#"{"key":"k","value":1}"#);
    assert_eq!(world.deferred(BOTH, "owner"), [Box::from("queue.push"), "topic.publish".into()]);
    world.deferred(BOTH, "owner");
    // The task holds its body; the topic refers to the request that submitted it, each time with its own timestamp.
    assert!(world.ask("queue.stats", r#"{"queue":"q"}"#).contains(r#""ready":2"#));
    let page = world.ask("topic.read", r#"{"topic":"news"}"#);
    assert!(page.contains("2.1@Some(Millis(3000)) 2.1@Some(Millis(4000))"), "{page}");
    assert_eq!(world.fold.oldest(), Some(Index(2)));
    let (bytes, _) = world.fold.save();
    let loaded = Fold::load(&bytes).unwrap();
    assert_eq!(loaded.save().0, bytes);
    assert_eq!(loaded.lent(Index(3), LENT + 1), world.fold.lent(Index(3), LENT + 1));
    // Erasing the submitted payload erases every copy.
    assert_eq!(world.fold.erase([(Index(2), &[0][..])]), 2);
}

#[test]
fn a_refused_deferred_leaves_nothing_but_what_was_there() {
    let mut world = World::new();
    world.say("agent.heartbeat", "{}");
    world.deferred(&BOTH.replace("]", r#",{"queue.finish":{"task":9,"fence":9}}]"#), "owner");
    assert_eq!(world.fold.alias_counts(), (0, 0));
    assert!(world.ask("queue.queues", "{}").contains(r#""queues":[]"#));
    assert_eq!(world.fold.effects().events, 0);
    // The same holds when the author has no rights any more.
    world.deferred(BOTH, "nobody");
    assert!(world.ask("queue.queues", "{}").contains(r#""queues":[]"#));
}

#[test]
fn another_release_may_have_stored_a_refusal_in_other_words() {
    let mut world = World::new();
    let then = r#"[{"choice":"yes","commands":[{"queue.finish":{"task":9,"fence":9}}]}]"#;
    world.say(
        "ballot.open",
        &format!(r#"{{"name":"b","question":"?","options":["yes","no"],"voters":["heron"],"then":{then}}}"#),
    );
    let list = world.ask("ballot.list", "{}");
    let ballot = list.split("\"ballot\":").nth(1).and_then(|rest| rest.split(',').next()).expect("a ballot");
    world.say("ballot.cast", &format!(r#"{{"ballot":{ballot},"choice":"yes"}}"#));
    let shown = world.ask("ballot.show", &format!(r#"{{"ballot":{ballot}}}"#));
    assert!(shown.contains("not_found: "), "{shown}");
    assert!(world.confirm([7; 32]).is_ok(), "the text of the refusal may differ");
    let now = world.fold.outcomes();
    assert!(world.confirm(now).is_ok());
    assert!(matches!(world.confirm([8; 32]), Err(Stop::Diverged { .. })), "only that outcome is exempt");
}

#[test]
fn aliases_go_when_what_refers_to_them_has_gone() {
    let mut world = World::new();
    world.say("topic.create", r#"{"topic":"news","max_count":3}"#);
    for _ in 0..20 {
        world.deferred(BOTH, "owner");
    }
    let (aliases, origins) = world.fold.alias_counts();
    assert!(aliases <= 4, "{aliases}");
    assert_eq!(aliases, origins);
}

#[test]
fn what_cannot_be_carried_out_later_is_refused_now() {
    let blob = r#"[{"blob.put":{"content":"x"}}]"#;
    let told = |commands| defer(&mut Fold::new(), commands, "owner");
    assert!(told(blob).unwrap_err().text.contains("storing an artefact cannot be deferred"));
    assert!(told("[]").unwrap_err().text.contains("give at least one"));
}
