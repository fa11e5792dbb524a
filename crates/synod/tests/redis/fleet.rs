//! Walks the catalogue and the commands of Redis through the port, against each guard of a fleet.

#[path = "../../../synod-core/tests/guards/table.rs"]
mod table;

use crate::servers::Server;
use crate::wire::{Client, bytes};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use synod_core::catalogue;

fn wren(node: &Server) -> Client {
    let mut client = node.anonymous();
    client.expect(&[(&format!("AUTH wren {}", node.token), "+OK")]);
    client
}

/// Claims a new task as wren, and ends it with this command and these options.
fn end_task(node: &Server, verb: &str, options: &str) -> Value {
    node.json("queue push own");
    let task = node.json("queue claim own --as wren")["tasks"][0].take();
    node.json(&format!("queue {verb} {} {} --as wren {options}", task["task"], task["fence"]));
    task["task"].clone()
}

/// Sends every command after `guard`. Those with `letter` in the table have to be stopped, and no others.
fn walk(letter: char, guard: impl FnOnce(&Server)) {
    let node = Server::synod(&[]);
    let (mut client, dead) = (wren(&node), end_task(&node, "fail", "--fatal"));
    guard(&node);
    // The examples of these would change the guards.
    let own =
        catalogue::commands().filter(|spec| spec.is_public() && !matches!(spec.machine, "fleet" | "space"));
    let own = own.map(|spec| {
        let mut fields: Value = serde_json::from_str(spec.example).unwrap();
        match &*spec.name() {
            "queue.retry" => fields = json!({"tasks": [dead]}),
            _ if spec.waits() => fields["wait_ms"] = 1.into(),
            _ => {}
        }
        (table::guards_of(&spec.name()), vec![spec.name(), fields.to_string()])
    });
    let lines =
        table::REDIS.iter().flat_map(|(guards, lines)| lines.iter().map(move |line| (*guards, *line)));
    let of_redis = lines.filter(|(_, line)| !line.starts_with("script.")).map(|(guards, line)| {
        let word = |word: &str| word.split('|').next().unwrap().trim_start_matches('=').to_owned();
        (guards, line.split(' ').map(word).collect())
    });
    for (guards, words) in own.chain(of_redis) {
        client.write(&bytes(&words));
        let reply = client.next();
        let phrases = ["wait until it is resumed", "nothing is handed out", "person's yes"];
        let is_parked = words[0].starts_with("queue.push") && reply.contains("\"parked\"");
        let is_stopped = is_parked || phrases.iter().any(|phrase| reply.contains(phrase));
        assert_eq!(is_stopped, guards.contains(letter), "{words:?}: {reply}");
    }
}

#[test]
fn every_command_at_the_port_meets_a_pause() {
    walk('p', |node| drop(node.json("pause")));
}

#[test]
fn every_command_at_the_port_meets_a_used_up_budget() {
    walk('b', |node| {
        node.json("fleet budget space --calls 1");
        end_task(node, "finish", r#"--usage {"calls":1}"#);
    });
}

#[test]
fn every_command_at_the_port_meets_the_protection_of_its_machine() {
    walk('m', |node| {
        let machines: BTreeSet<&str> = catalogue::commands().map(|spec| spec.machine).collect();
        for machine in machines.into_iter().filter(|it| !["space", "fleet", "agent", "blob"].contains(it)) {
            node.json(&format!("fleet protect {machine}"));
        }
    });
}

#[test]
fn a_protected_key_fails_a_transaction_but_only_its_own_command_of_a_pipeline() {
    let node = Server::synod(&[]);
    let mut client = wren(&node);
    node.client().expect(&[("SET prod/k 1", "+OK")]);
    node.json("fleet protect redis prod/");
    client.write(b"SET a 1\r\nSET prod/k 2\r\nSET b 1\r\n");
    assert!(client.next() == "+OK" && client.next().starts_with("-NOPERM ") && client.next() == "+OK");
    client.expect(&[("MULTI", "+OK"), ("DEL a", "+QUEUED"), ("DEL prod/k", "+QUEUED"), ("EXEC", "-NOPERM ")]);
    client.expect(&[("MGET a prod/k", "*[$1, $1]")]);
    node.client().expect(&[("DEL prod/k", ":1")]);
}

#[test]
fn a_pipeline_that_is_too_much_for_one_request_is_carried_out_in_parts() {
    let node = Server::synod(&[]);
    let mut client = node.client();
    (0..200).for_each(|n| client.expect(&[(&format!("SET {}{n} 1", "a".repeat(4_000)), "+OK")]));
    client.write(format!("KEYS *{}b\r\nEXISTS b\r\n", "a".repeat(254)).as_bytes());
    assert!(client.next().contains("use shorter patterns") && client.next() == ":0");
}
