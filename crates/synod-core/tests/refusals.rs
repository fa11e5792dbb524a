//! Tests all refusals: a table with one row for each command and reason, with the code and a part of the text.
//!
//! The test fails if a code in a spec has no row, or if a row has a code that the spec does not list.

mod auctions;
mod ballots;
mod blobs;
mod docs;
mod elections;
mod fleet;
mod journals;
mod ledgers;
mod locks;
mod mail;
mod pipelines;
mod queues;
mod reasons;
mod schedules;
mod texts;
mod topics;

use crate::common::{OWNER, Who, World, request};
use std::collections::BTreeSet;
use synod_core::catalogue::{self, Right};
use synod_core::record::Kind;
use synod_core::refusal::{Code, Refusal};

/// The codes with which every command can be refused, besides those in its spec: rights, handles, request keys, and fields that the API would not accept.
const ANYWHERE: [Code; 4] = [Code::Unauthenticated, Code::Denied, Code::Gone, Code::Invalid];

/// Caller (`principal/agent`), command, fields, code, part of the text. `$task` and `$fence` are a lease of heron, `$message` and `$lease` a message that it holds.
type Row = (&'static str, &'static str, &'static str, Code, &'static str);

#[rustfmt::skip]
const ROWS: &[Row] = &[
    // All commands.
    ("nobody/x", "kv.put", r#"{"key":"k","value":1}"#, Code::Unauthenticated, "unknown principal `nobody`"),
    ("eye/x", "kv.put", r#"{"key":"k","value":1}"#, Code::Denied, "the role of `eye` is reader, which does not allow kv.put"),
    ("hand/build-x", "kv.put", r#"{"key":"k","value":1}"#, Code::Denied, "`hand` has no access to `k`: its rights are limited to build-"),
    ("hand/heron", "agent.heartbeat", "{}", Code::Denied, "`hand` may not act as `heron`: its agents are limited to build-"),
    ("owner/heron@999", "kv.put", r#"{"key":"k","value":1}"#, Code::Gone, "session 999 of `heron` has ended; call agent.join again"),
    ("owner/heron@x", "kv.put", r#"{"key":"k","value":1}"#, Code::Invalid, "`heron@x` is not a handle"),
    ("owner/", "kv.put", r#"{"key":"k","value":1}"#, Code::Invalid, "the agent name has 0 bytes; use 1 to 200"),
    ("owner/a\u{7}", "kv.put", r#"{"key":"k","value":1}"#, Code::Invalid, "the agent name contains a control character"),
    // agent
    ("owner/x", "agent.join", r#"{"name":"x","parent":"nobody"}"#, Code::NotFound, "no agent `nobody`"),
    ("owner/x", "agent.join", r#"{"name":"a@b"}"#, Code::Invalid, "an agent's name cannot contain `@`"),
    ("owner/x", "agent.join", r#"{"name":"x","capabilities":[""]}"#, Code::Invalid, "the capability name has 0 bytes"),
    ("hand/build-x", "agent.join", r#"{"name":"heron"}"#, Code::Denied, "its agents are limited to build-"),
    ("red/fox", "agent.join", r#"{"name":"heron"}"#, Code::Denied, "`heron` belongs to another principal"),
    ("full/x1", "agent.join", r#"{"name":"one-too-many"}"#, Code::Exhausted, "agents, the maximum; raise the limit with `synod space set agents_max`"),
    ("owner/x", "space.txn", r#"{"commands":[{"agent.heartbeat":{"wait_ms":1}}]}"#, Code::Unsupported, "command 1 (agent.heartbeat): a heartbeat cannot wait inside a transaction"),
    ("owner/x", "agent.report", r#"{"why":"x"}"#, Code::Invalid, "a report needs a session"),
    ("owner/heron@1", "agent.leave", "{}", Code::Gone, "session 1 of `heron` has ended"),
    ("owner/heron@1", "agent.heartbeat", "{}", Code::Gone, "session 1 of `heron` has ended"),
    ("owner/x", "agent.join", r#"{"name":"x","endpoint":"https://a.example/"}"#, Code::Invalid, "there is no secret yet; call agent.endpoint, which creates one"),
    ("owner/x", "agent.join", r#"{"name":"x","secret":"sealed_x"}"#, Code::Invalid, "a secret needs an endpoint; send `endpoint` as well"),
    ("owner/x", "agent.endpoint", r#"{"endpoint":"https://me:pw@a.example/","secret":"sealed_x"}"#, Code::Invalid, "must not contain a user name or password"),
    ("owner/x", "agent.endpoint", r#"{"endpoint":"https://a.example/","secret":"whsec_x"}"#, Code::Invalid, "the secret is not sealed by the node"),
    ("full/x", "agent.endpoint", r#"{"endpoint":"https://a.example/","secret":"sealed_x"}"#, Code::Exhausted, "1 agents have an endpoint, and the maximum is 1; receive your mail"),
    // kv
    ("owner/x", "kv.put", r#"{"key":"n","value":1,"if_revision":1}"#, Code::Conflict, "`n` is at revision"),
    ("owner/x", "kv.put", r#"{"key":"n","value":1,"if_absent":true}"#, Code::Conflict, "read the value and decide again"),
    ("owner/x", "kv.put", r#"{"key":"n","value":1,"if_revision":0}"#, Code::Conflict, "read the value and decide again"),
    ("owner/x", "kv.put", r#"{"key":"new","value":1,"if_revision":7}"#, Code::Conflict, "no key `new`; decide again whether to create it"),
    ("owner/x", "kv.put", r#"{"key":"n","value":1,"if_revision":7,"if_absent":true}"#, Code::Invalid, "send only one of these conditions"),
    ("owner/x", "kv.put", r#"{"key":"n","value":1,"session":true}"#, Code::Invalid, "call agent.join and send its `handle` as `as`"),
    ("owner/x", "kv.put", r#"{"key":"a\tb","value":1}"#, Code::Invalid, "the key contains a control character"),
    ("full/x", "kv.put", r#"{"key":"one too many","value":1}"#, Code::Exhausted, "keys, the maximum; delete some, or raise the limit with `synod space set keys_max`"),
    ("full/x", "kv.put", r#"{"key":"n","value":"$long"}"#, Code::Invalid, "bytes, and the limit is 1024"),
    ("owner/x", "kv.delete", r#"{"key":"n","if_revision":1}"#, Code::Conflict, "`n` is at revision"),
    ("owner/x", "kv.increment", r#"{"key":"s"}"#, Code::Conflict, "`s` is not a whole number; `put` a whole number first"),
    ("owner/x", "kv.increment", r#"{"key":"n","by":9007199254740991}"#, Code::Conflict, "adding 9007199254740991 leaves the range of ±2^53"),
    ("full/x", "kv.increment", r#"{"key":"one too many"}"#, Code::Exhausted, "keys, the maximum"),
    ("owner/x", "kv.check", r#"{"key":"n","revision":1}"#, Code::Conflict, "`n` is at revision"),
    ("owner/x", "kv.check", r#"{"key":"n","absent":true}"#, Code::Conflict, "`n` is at revision"),
    ("owner/x", "kv.check", r#"{"key":"new"}"#, Code::Conflict, "no key `new`; send `absent`"),
    ("owner/x", "kv.check", r#"{"key":"n","revision":1,"absent":true}"#, Code::Invalid, "send only one of these conditions"),
    // space
    ("owner/x", "space.txn", r#"{"commands":[{"lock.acquire":{"names":["new"],"wait_ms":1}}]}"#, Code::Unsupported, "command 1 (lock.acquire): a transaction cannot wait for a lock"),
    ("owner/x", "space.txn", r#"{"commands":[{"kv.put":{"key":"k","value":1}},{"queue.claim":{"queue":"q","wait_ms":1}}]}"#, Code::Unsupported, "command 2 (queue.claim): a claim cannot wait inside a transaction"),
    ("owner/x", "space.txn", r#"{"commands":[]}"#, Code::Invalid, "a transaction needs at least one command"),
    ("owner/x", "space.txn", r#"{"commands":[{"kv.check":{"key":"new"}}]}"#, Code::Conflict, "command 1 (kv.check): no key `new`"),
    ("hand/build-x", "space.txn", r#"{"commands":[{"kv.put":{"key":"k","value":1}}]}"#, Code::Denied, "command 1 (kv.put): `hand` has no access to `k`"),
    ("owner/x", "space.set", r#"{"name":"colour","value":1}"#, Code::NotFound, "unknown setting `colour`"),
    ("owner/x", "space.set", r#"{"name":"wake_max","value":0}"#, Code::Invalid, "wake_max takes 1 to 65536, not 0"),
    ("red/fox", "space.set", r#"{"name":"wake_max","value":9}"#, Code::Denied, "the role of `red` is agent, which does not allow space.set"),
    ("owner/x", "space.grant", r#"{"principal":"owner","role":"agent"}"#, Code::Conflict, "`owner` is the first admin of this space"),
    ("owner/x", "space.grant", r#"{"principal":"a\nb","role":"agent"}"#, Code::Invalid, "the principal name contains a control character"),
    ("owner/x", "space.revoke", r#"{"principal":"nobody"}"#, Code::NotFound, "unknown principal `nobody`"),
    ("owner/x", "space.revoke", r#"{"principal":"owner"}"#, Code::Conflict, "must stay an admin"),
    ("hand/build-x", "space.enroll", r#"{"agent":"heron","token":"$hash"}"#, Code::Denied, "may not act as `heron`"),
    ("red/fox", "space.enroll", r#"{"agent":"owner","token":"$hash"}"#, Code::Conflict, "`owner` is a principal with another role"),
    ("red/fox", "space.enroll", r#"{"agent":"hand","token":"$hash"}"#, Code::Denied, "`hand` is the name of another principal"),
    ("red/fox", "space.enroll", r#"{"agent":"a@b","token":"$hash"}"#, Code::Invalid, "an agent's name cannot contain `@`"),
    ("full/x1", "space.enroll", r#"{"agent":"one-too-many","token":"$hash"}"#, Code::Exhausted, "agents, the maximum; raise the limit with `synod space set agents_max`"),
    ("red/fox", "agent.join", r#"{"name":"cub","parent":"heron"}"#, Code::Denied, "`heron` belongs to another principal and cannot be the parent"),
    ("red/fox", "agent.join", r#"{"name":"fox","parent":"fox"}"#, Code::Invalid, "is `fox` itself or below it"),
    ("red/fox", "agent.join", r#"{"name":"hand"}"#, Code::Denied, "`hand` is the name of another principal"),
    ("red/hand", "agent.heartbeat", "{}", Code::Denied, "`hand` is the name of another principal"),
    ("red/fox", "space.accept_clock", "{}", Code::Denied, "does not allow space.accept_clock"),
    ("owner/x", "space.redact", r#"{"index":999999,"reason":"r"}"#, Code::NotFound, "no request has the index 999999"),
    ("owner/x", "space.upgrade", r#"{"to":1}"#, Code::Conflict, "the space already uses fold version 35"),
    ("owner/x", "space.upgrade", r#"{"to":36}"#, Code::Unsupported, "supports fold versions up to 35, not 36"),
    ("red/fox", "space.upgrade", r#"{"to":2}"#, Code::Denied, "does not allow space.upgrade"),
    ("owner/x", "space.redact", r#"{"index":0,"reason":"r"}"#, Code::NotFound, "no request has the index 0"),
    ("red/fox", "space.redact", r#"{"index":1,"reason":"r"}"#, Code::Denied, "does not allow space.redact"),
];

#[rustfmt::skip]
const QUERIES: &[Row] = &[
    ("hand/", "space.pending", r#"{"agent":"heron"}"#, Code::Denied, "no access to the agent `heron`"),
    ("hand/", "space.lost", r#"{"agent":"heron"}"#, Code::Denied, "no access to the agent `heron`"),
    ("nobody/", "kv.get", r#"{"key":"n"}"#, Code::Unauthenticated, "unknown principal `nobody`"),
    ("hand/", "kv.get", r#"{"key":"n"}"#, Code::Denied, "`hand` has no access to `n`"),
    ("hand/", "kv.history", r#"{"key":"n"}"#, Code::Denied, "`hand` has no access to `n`"),
    ("red/", "space.rights", "{}", Code::Denied, "does not allow space.rights"),
    ("owner/", "kv.get", r#"{"key":"new"}"#, Code::NotFound, "no key `new`"),
    ("owner/", "kv.history", r#"{"key":"new"}"#, Code::NotFound, "no key `new`"),
    ("owner/", "space.why", r#"{"about":"group:none"}"#, Code::NotFound, "no such group"),
    ("owner/", "space.why", r#"{"about":"foo:d"}"#, Code::NotFound, "`foo` is not a kind, and no name matches; the kinds are task, lock"),
    ("hand/", "space.why", r#"{"about":"n"}"#, Code::Denied, "`hand` has no access to `n`"),
    ("owner/", "agent.show", r#"{"agent":"nobody"}"#, Code::NotFound, "no agent `nobody`"),
];

/// A space in which every row is refused.
struct Stage {
    world: World,
    /// The values of `$word` in a row; longer words come before their prefixes.
    words: Vec<(&'static str, String)>,
}

impl Stage {
    fn new() -> Stage {
        let mut world = World::new();
        let mut say = |agent: &str, name: &str, json: &str| {
            world.call(Who::agent(agent), name, json).unwrap_or_else(|no| panic!("{name} {json}: {no}"))
        };
        for (principal, more) in [
            ("eye", r#""role":"reader""#),
            ("red", r#""role":"agent""#),
            ("full", r#""role":"admin""#),
            ("mute", r#""role":"agent""#),
            ("guest", r#""role":"caller""#),
            ("hand", r#""role":"agent","prefixes":["build-"]"#),
        ] {
            say(OWNER, "space.grant", &format!(r#"{{"principal":"{principal}",{more}}}"#));
        }
        say("heron", "kv.put", r#"{"key":"n","value":7}"#);
        say("heron", "kv.put", r#"{"key":"s","value":"seven"}"#);
        say("heron", "queue.push", r#"{"queue":"q","unique":"u"}"#);
        let dead = say("heron", "queue.claim", r#"{"queue":"q"}"#)["tasks"][0].clone();
        say(
            "heron",
            "queue.fail",
            &format!(r#"{{"task":{},"fence":{},"fatal":true}}"#, dead["task"], dead["fence"]),
        );
        say("heron", "queue.push", r#"{"queue":"q","unique":"u"}"#);
        let held = say("heron", "queue.claim", r#"{"queue":"q"}"#)["tasks"][0].clone();
        let locked = say("heron", "lock.acquire", r#"{"names":["src/**"],"note":"new login"}"#);
        // `tired` fails five times next to `peer`, which holds its work.
        say("heron", "pipeline.define", r#"{"pipeline":"hard","stages":[{"name":"a"}]}"#);
        say("peer", "topic.create", r#"{"topic":"hard"}"#);
        say("peer", "topic.join", r#"{"group":"hard","topic":"hard"}"#);
        for agent in ["peer", "tired", "tired", "tired", "tired", "tired"] {
            say("heron", "queue.push", r#"{"queue":"hard"}"#);
            say("heron", "pipeline.start", r#"{"pipeline":"hard","body":1}"#);
            say("heron", "topic.publish", r#"{"topic":"hard","body":1}"#);
            let task = say(agent, "queue.claim", r#"{"queue":"hard"}"#)["tasks"][0].take();
            let job = say(agent, "pipeline.take", r#"{"pipeline":"hard"}"#)["jobs"][0].take();
            let got = say(agent, "topic.fetch", r#"{"group":"hard"}"#)["messages"][0].take();
            if agent == "tired" {
                say(
                    agent,
                    "queue.fail",
                    &format!(r#"{{"task":{},"fence":{}}}"#, task["task"], task["fence"]),
                );
                say(agent, "pipeline.fail", &format!(r#"{{"job":{},"fence":{}}}"#, job["job"], job["fence"]));
                say(
                    agent,
                    "topic.nack",
                    &format!(r#"{{"group":"hard","offset":{},"fence":{}}}"#, got["offset"], got["fence"]),
                );
            }
        }
        let kept = say("heron", "queue.push", r#"{"queue":"q","unique":"kept","unique_for_ms":86400000}"#);
        say("heron", "queue.cancel", &format!(r#"{{"tasks":[{}]}}"#, kept["task"]));
        // A message held by heron, and a dead one.
        say(OWNER, "space.set", r#"{"name":"mail_attempts_max","value":1}"#);
        say("wren", "mail.send", r#"{"to":"heron","body":1}"#);
        let lost = say("heron", "mail.receive", "{}")["messages"][0].clone();
        say("heron", "mail.nack", &format!(r#"{{"message":{},"fence":{}}}"#, lost["message"], lost["fence"]));
        say("wren", "mail.send", r#"{"to":"heron","body":1}"#);
        let mail = say("heron", "mail.receive", "{}")["messages"][0].clone();
        // A blob that a key mentions, and two uploads.
        let blob =
            say("heron", "blob.put", r#"{"content":"artefact"}"#)["blob"].as_str().unwrap().to_string();
        say("heron", "kv.put", &format!(r#"{{"key":"s","value":"blob:{blob}"}}"#));
        let begin = r#"{"part_bytes":1024,"size":2000}"#;
        let upload = say("heron", "blob.begin", begin)["upload"].to_string();
        let half = format!(r#"{{"upload":{upload},"offset":0,"content":"{}"}}"#, "x".repeat(1_024));
        say("heron", "blob.part", &half);
        let open = say("heron", "blob.begin", r#"{"part_bytes":1024}"#)["upload"].to_string();
        // Journals: a truncated one with many snapshots, one deleted permanently, and one deleted and created again.
        let event = r#"[{"type":"T","data":1},{"type":"T","data":1},{"type":"T","data":1,"id":"third"}]"#;
        for journal in ["order-1", "order-2", "order-3"] {
            say("heron", "journal.append", &format!(r#"{{"journal":"{journal}","events":{event}}}"#));
        }
        for kind in 0..8 {
            let json = format!(r#"{{"journal":"order-1","revision":2,"state":1,"type":"v{kind}"}}"#);
            say("heron", "journal.snapshot", &json);
        }
        say("heron", "journal.truncate", r#"{"journal":"order-1","before":1}"#);
        say("heron", "journal.delete", r#"{"journal":"order-2","forever":true}"#);
        say("heron", "journal.delete", r#"{"journal":"order-3"}"#);
        say("heron", "journal.append", r#"{"journal":"order-3","events":[{"type":"T","data":1}]}"#);
        say("heron", "journal.append", r#"{"journal":"build-1","events":[{"type":"T","data":1}]}"#);
        say("heron", "journal.project", r#"{"name":"sales","fold":"count","category":"order"}"#);
        // A topic whose group has leased a message to heron, and one that has trimmed a message.
        say("wren", "topic.create", r#"{"topic":"small","max_bytes":10,"max_count":1}"#);
        say("wren", "topic.publish_all", r#"{"topic":"small","messages":[{"body":1},{"body":2}]}"#);
        say("wren", "topic.publish_all", r#"{"topic":"news","messages":[{"body":1},{"body":2},{"body":3}]}"#);
        say("owl", "topic.join", r#"{"group":"every","topic":">"}"#);
        say("heron", "topic.join", r#"{"group":"team","topic":"news"}"#);
        let news = say("heron", "topic.fetch", r#"{"group":"team","max":2}"#)["messages"].clone();
        say("heron", "topic.ack", &format!(r#"{{"group":"team","offset":0,"fence":{}}}"#, news[0]["fence"]));
        let number = |value: &serde_json::Value| value.to_string();
        let grant = number(&news[1]["fence"]);
        let (message, lease, lost) =
            (number(&mail["message"]), number(&mail["fence"]), number(&lost["message"]));
        let (task, fence, dead) = (number(&held["task"]), number(&held["fence"]), number(&dead["task"]));
        let (lock, key) = (number(&locked["lock"]), number(&locked["fence"]));
        // A message that is being pushed to an endpoint.
        say("nest", "agent.endpoint", r#"{"endpoint":"https://nest.example/","secret":"sealed_x"}"#);
        let pushed = number(&say("wren", "mail.send", r#"{"to":"nest","body":1}"#)["message"]);
        let node = Who { principal: "", ..Who::agent("") };
        world.call(node, "mail.carry", r#"{"max":1}"#).expect("it is carried");
        let most = "x".repeat(1_000);
        let headers = [&*format!(r#"{{"name":"n","value":"{most}"}}"#); 5].join(",");
        let words = vec![
            ("task", task),
            ("fence", fence),
            ("dead", dead),
            ("lock", lock),
            ("key", key),
            ("message", message),
            ("lease", lease),
            ("lost", lost),
            ("pushed", pushed),
            // A half-finished upload, an empty one, and a blob.
            ("upload", upload),
            ("open", open),
            ("blob", blob),
            ("grant", grant),
            ("nothing", format!("blake3:{}", "0".repeat(64))),
            ("most", most),
            ("headers", headers),
            ("long", "x".repeat(1_100)),
            ("hash", "07".repeat(32)),
        ];
        let mut stage = Stage { world, words };
        docs::set(&mut stage);
        elections::set(&mut stage);
        queues::set(&mut stage);
        pipelines::set(&mut stage);
        schedules::set(&mut stage);
        auctions::set(&mut stage);
        ballots::set(&mut stage);
        texts::set(&mut stage);
        ledgers::set(&mut stage);
        stage
    }

    /// Sends a command that must succeed.
    fn say(&mut self, agent: &str, name: &str, json: &str) -> serde_json::Value {
        let said = self.world.call(Who::agent(agent), name, json);
        said.unwrap_or_else(|no| panic!("{name} {json}: {no}"))
    }

    /// The same space with every limit reached.
    fn full() -> Stage {
        let mut stage = Stage::new();
        for (name, value) in [
            ("agents_max", 1),
            ("keys_max", 2),
            ("tasks_max", 1),
            ("task_steps_max", 1),
            ("queues_max", 1),
            ("leases_max", 1),
            ("locks_max", 1),
            ("mails_max", 1),
            ("push_max", 1),
            ("uploads_max", 1),
            ("blobs_max", 1),
            ("blobs_max_bytes", 1_032),
            ("topics_max", 1),
            ("topic_messages_max", 1),
            ("topic_groups_max", 1),
            ("body_max_bytes", 1_024),
            ("journals_max", 1),
            ("journal_events_max", 1),
            ("projections_max", 1),
            ("journal_category_types_max", 1),
            ("elections_max", 1),
            ("docs_max", 1),
            ("doc_entries_max", 1),
            ("doc_actors_max", 1),
            ("pipelines_max", 1),
            ("pipeline_items_max", 1),
            ("item_jobs_max", 2),
            ("schedules_max", 1),
            ("auctions_max", 1),
            ("auction_bids_max", 1),
            ("bids_max", 1),
            ("parked_max", 1),
            ("ballots_max", 4),
            ("texts_max", 1),
            ("text_max_bytes", 1_024),
        ] {
            let json = format!(r#"{{"name":"{name}","value":{value}}}"#);
            stage.world.run_as(OWNER, "space.set", &json);
        }
        stage.world.run_as(OWNER, "fleet.reserve", r#"{"usage":{}}"#);
        stage
    }

    /// The same space with journals in very many categories.
    fn wide() -> Stage {
        let mut stage = Stage::new();
        for hundred in 0..11 {
            let one = |n| {
                format!(r#"{{"journal.append":{{"journal":"c{n}","events":[{{"type":"T","data":1}}]}}}}"#)
            };
            let all: Vec<String> = (hundred * 100..hundred * 100 + 100).map(one).collect();
            let json = format!(r#"{{"commands":[{}]}}"#, all.join(","));
            stage.world.run_as("heron", "space.txn", &json);
        }
        stage
    }

    fn fill(&self, text: &str) -> String {
        let fill =
            |text: String, (word, meaning): &(&str, String)| text.replace(&format!("${word}"), meaning);
        self.words.iter().fold(text.to_string(), fill)
    }
}

/// The tables of all machines: commands, queries.
const TABLES: &[(&[Row], &[Row])] = &[
    (ROWS, QUERIES),
    (auctions::ROWS, auctions::QUERIES),
    (ballots::ROWS, ballots::QUERIES),
    (blobs::ROWS, blobs::QUERIES),
    (docs::ROWS, docs::QUERIES),
    (elections::ROWS, elections::QUERIES),
    (fleet::ROWS, fleet::QUERIES),
    (journals::ROWS, journals::QUERIES),
    (ledgers::ROWS, ledgers::QUERIES),
    (locks::ROWS, locks::QUERIES),
    (mail::ROWS, mail::QUERIES),
    (pipelines::ROWS, pipelines::QUERIES),
    (queues::ROWS, queues::QUERIES),
    (schedules::ROWS, schedules::QUERIES),
    (texts::ROWS, texts::QUERIES),
    (topics::ROWS, topics::QUERIES),
];

fn commands() -> impl Iterator<Item = &'static Row> {
    TABLES.iter().flat_map(|(commands, _)| *commands)
}

fn queries() -> impl Iterator<Item = &'static Row> {
    TABLES.iter().flat_map(|(_, queries)| *queries)
}

#[test]
fn every_command_is_refused_as_the_table_says() {
    let (mut plain, mut full, mut mute) = (Stage::new(), Stage::full(), Stage::new());
    mute.world.set("push_max", 0);
    let mut wrong = Vec::new();
    for &(who, name, json, code, said) in commands() {
        let (principal, agent) = who.split_once('/').unwrap();
        let stage = match principal {
            "full" => &mut full,
            "mute" => &mut mute,
            _ => &mut plain,
        };
        let (json, said, agent) = (stage.fill(json), stage.fill(said), stage.fill(agent));
        // With limits reached, rows use existing agents of the owner, because an admin may act as every agent.
        let agent = if principal == "full" && agent == "x" { "heron" } else { &*agent };
        let refusal = match request(Who { principal, ..Who::agent(agent) }, name, &json) {
            Err(door) => panic!("{name} {json} was refused at the door: {door}"),
            Ok(request) => {
                stage.world.entry(&[request]);
                let refusals = &stage.world.fold.effects().refusals;
                refusals.first().map(|(_, refusal)| refusal.clone())
            }
        };
        wrong.extend(compare(who, name, &json, refusal, code, &said));
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn every_query_is_refused_as_the_table_says() {
    let stage = Stage::wide();
    let mut wrong = Vec::new();
    for &(who, name, json, code, said) in queries() {
        let (json, said) = (stage.fill(json), stage.fill(said));
        let refusal = stage.world.ask(who.trim_end_matches('/'), name, &json).err();
        wrong.extend(compare(who, name, &json, refusal, code, &said));
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// The difference between a refusal and its row, if any.
fn compare(
    who: &str,
    name: &str,
    json: &str,
    refusal: Option<Refusal>,
    code: Code,
    said: &str,
) -> Option<String> {
    let Some(refusal) = refusal else { return Some(format!("{who}: {name} {json} was not refused")) };
    let text = &refusal.text;
    let is_plain = !text.starts_with(char::is_uppercase) && !text.ends_with('.');
    let is_right = refusal.code == code && text.contains(said) && is_plain;
    (!is_right).then(|| {
        format!(
            "{who}: {name} {json}\n got      {refusal}\n expected {code}: {said}, in lower case, without a full stop"
        )
    })
}

#[test]
fn specs_and_rows_promise_the_same() {
    let mut wrong = Vec::new();
    for spec in catalogue::commands().chain(catalogue::queries()).filter(|spec| spec.is_public()) {
        let name = spec.name();
        // A command that is refused within a transaction is named in the text.
        let within = format!("({name})");
        let of_it = |row: &&Row| row.1 == name || row.4.contains(&within);
        let rows = commands().chain(queries());
        let shown: BTreeSet<Code> = rows.filter(of_it).map(|row| row.3).collect();
        for code in spec.refusals.iter().filter(|code| !shown.contains(code)) {
            wrong.push(format!("{name}'s spec lists {code}, but no row has it"));
        }
        // A transaction is refused with the codes of its commands.
        // A payload may mention a blob that does not exist.
        let carries = spec.fields.iter().any(|field| matches!(field.kind, Kind::Payload | Kind::Value));
        let open = |code: &&Code| {
            let mentions = carries && **code == Code::NotFound;
            !spec.refusals.contains(code) && !ANYWHERE.contains(code) && !mentions && spec.verb != "txn"
        };
        for code in shown.iter().filter(open) {
            wrong.push(format!("a row has {code} for {name}, but its spec does not list it"));
        }
        if shown.is_empty() && spec.right > Right::Read {
            wrong.push(format!("{name} has no row"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
