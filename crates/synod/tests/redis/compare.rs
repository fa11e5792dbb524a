//! The same commands go to Synod and to Redis 7.0, and get the same replies.

use crate::common::is_long;
use crate::random::Random;
use crate::servers::Server;
use crate::wire::{Client, Resp, bytes};
use std::collections::BTreeSet;
use synod_core::machines::redis::COMMANDS;

/// Hides what depends on the clock, on the order of a hash table, or on the inside of Redis, such as the line of a script.
fn mask(command: &[String], reply: &mut Resp) {
    let hide = |reply: &mut Resp| reply.text.clear();
    match (command[0].as_str(), &mut reply.items[..]) {
        ("TTL" | "PTTL", _) if !reply.text.starts_with('-') => {
            // A hundred seconds are the same.
            let unit = if command[0] == "TTL" { 100 } else { 100_000 };
            reply.text = reply.text.parse::<u64>().map_or(reply.text.clone(), |left| {
                if left > 200_000 * unit / 100 { 0 } else { left.div_ceil(unit) }.to_string()
            });
        }
        ("EVAL", _) => reply.text.truncate(reply.text.find(" script: ").unwrap_or(reply.text.len())),
        // Redis also counts keys that have expired, until it notices that.
        ("DBSIZE", _) if reply.kind == ':' => reply.text.clear(),
        ("KEYS" | "SMEMBERS", keys) => keys.sort(),
        ("SCAN", [_, keys]) => keys.items.sort(),
        ("XPENDING", entries) if command.len() > 3 => {
            entries.iter_mut().for_each(|entry| hide(&mut entry.items[2]))
        }
        ("XINFO", items) => {
            for at in 1..items.len() {
                match items[at - 1].text.as_str() {
                    "radix-tree-keys" | "radix-tree-nodes" | "idle" | "seen-time" => hide(&mut items[at]),
                    "pending" => items[at]
                        .items
                        .iter_mut()
                        .for_each(|entry| hide(entry.items.iter_mut().nth_back(1).unwrap())),
                    _ => {}
                }
            }
            items.iter_mut().for_each(|item| mask(command, item));
        }
        _ => {}
    }
}

/// One connection to each server, and the commands of its transaction.
struct Pair {
    clients: [Client; 2],
    queued: Vec<Vec<String>>,
}

impl Pair {
    fn new(servers: &[Server; 2], protocol: u64) -> Pair {
        let mut clients = servers.each_ref().map(Server::client);
        clients.iter_mut().for_each(|client| drop(client.ask(&format!("HELLO {protocol}"))));
        Pair { clients, queued: Vec::new() }
    }

    /// Sends commands as one pipeline, and compares the replies. Returns them with their commands.
    fn run(&mut self, commands: &[Vec<Vec<u8>>], story: &mut Vec<String>) -> Vec<(Vec<String>, Resp)> {
        let all: Vec<u8> = commands.iter().flat_map(|words| bytes(words)).collect();
        self.clients.iter_mut().for_each(|client| client.write(&all));
        let compare = |words: &Vec<Vec<u8>>| {
            let command: Vec<String> =
                words.iter().map(|word| String::from_utf8_lossy(word).into_owned()).collect();
            let [ours, theirs] = self.clients.each_mut().map(|client| {
                let mut reply = client.read().unwrap();
                if command[0] == "EXEC" {
                    self.queued
                        .iter()
                        .zip(&mut reply.items)
                        .for_each(|(command, reply)| mask(command, reply));
                }
                mask(&command, &mut reply);
                reply
            });
            story.push(format!("{} → {theirs:?}", command.join(" ")));
            assert!(
                ours == theirs,
                "after:\n{}\nbut Synod: {ours:?}",
                story[story.len().saturating_sub(40)..].join("\n")
            );
            match (command[0].as_str(), theirs.text.as_str()) {
                (_, "QUEUED") => self.queued.push(command.clone()),
                ("EXEC" | "DISCARD", _) => self.queued.clear(),
                _ => {}
            }
            (command, theirs)
        };
        commands.iter().map(compare).collect()
    }

    fn line(&mut self, line: &str) {
        self.run(&[line.split(' ').map(Into::into).collect()], &mut Vec::new());
    }
}

#[test]
fn random_sequences_of_every_command_get_the_replies_of_redis() {
    let mut servers = [Server::synod(&[]), Server::redis()];
    let (seeds, mut succeeded) = (if is_long() { 1_000 } else { 40 }, BTreeSet::new());
    for seed in 0..seeds {
        let (mut random, mut story) = (Random::new(seed), vec![format!("seed {seed}")]);
        // Two connections, so that one changes what the other watches.
        let mut pairs = [2, 3].map(|protocol| Pair::new(&servers, protocol));
        pairs[0].line("DEL s1 s2 h1 h2 l1 l2 x1 x2 m1 z1 ü d e");
        for _ in 0..200 {
            let commands: Vec<_> = (0..=random.below(8)).map(|_| random.command()).collect();
            for (command, _) in pairs[random.below(2)]
                .run(&commands, &mut story)
                .iter()
                .filter(|(_, reply)| reply.kind != '-')
            {
                succeeded.extend([
                    command[0].to_lowercase(),
                    command[..command.len().min(2)].join("|").to_lowercase(),
                ]);
            }
        }
        // What was acknowledged is there after a crash.
        if seed % 10 == 0 {
            servers[0].restart();
            let mut pair = Pair::new(&servers, 2);
            for key in ["s1", "s2", "h1", "h2", "l1", "l2", "x1", "x2", "m1", "z1"] {
                [
                    "GET #",
                    "TTL #",
                    "HGETALL #",
                    "LRANGE # 0 -1",
                    "XINFO STREAM # FULL",
                    "SMEMBERS #",
                    "ZRANGE # 0 -1 WITHSCORES",
                ]
                .iter()
                .for_each(|look| pair.line(&look.replace('#', key)));
            }
        }
    }
    let never: Vec<_> = COMMANDS
        .iter()
        .map(|op| op.name)
        .filter(|name| !name.contains('.') && !succeeded.contains(*name))
        .collect();
    assert_eq!(never, [""; 0], "commands that never succeeded");
    assert_eq!(servers[0].json("log verify")["clean"], true);
}

#[test]
fn random_subscriptions_get_the_messages_of_redis() {
    let servers = [Server::synod(&[]), Server::redis()];
    let mut publishers = servers.each_ref().map(Server::client);
    let before_auth = servers.each_ref().map(Server::anonymous).map(|mut client| {
        ["GET k", "AUTH wrong", "HELLO 3", "HELLO 4", "GET", "QUIT"].map(|line| client.ask(line))
    });
    assert_eq!(before_auth[0], before_auth[1]);
    for protocol in [2, 3] {
        let (mut random, mut pair) = (Random::new(protocol), Pair::new(&servers, protocol));
        for _ in 0..1_000 {
            let name = ["a", "ab", "a*", "?", "b"][random.below(5)];
            let verb =
                ["SUBSCRIBE", "PSUBSCRIBE", "UNSUBSCRIBE", "PUNSUBSCRIBE", "PUBLISH", "PUBLISH", "GET"]
                    [random.below(7)];
            let line = if verb.contains("UN") && random.below(4) == 0 {
                verb.to_owned()
            } else {
                format!("{verb} {name}")
            };
            let [ours, theirs] = [0, 1].map(|nth| {
                let (client, mut said) = (&mut pair.clients[nth], Vec::new());
                if verb == "PUBLISH" {
                    let count = publishers[nth].ask(&format!("{line} hello"));
                    said.extend((0..count[1..].parse().unwrap()).map(|_: u64| client.next()));
                } else {
                    client.send(&line);
                }
                client.send("PING end");
                said.extend(
                    std::iter::repeat_with(|| client.next()).take_while(|reply| !reply.contains("$end")),
                );
                // The order of patterns, and that of leaving all channels, is that of a hash table.
                let counts: Vec<String> = said
                    .iter_mut()
                    .map(|reply| reply.split_off(reply.rfind(':').unwrap_or(reply.len())))
                    .collect();
                said.sort();
                (said, counts)
            });
            assert_eq!(ours, theirs, "{line}");
        }
        // Until the server has noticed that the connection is closed, it still counts.
        for mut client in pair.clients {
            client.send("QUIT");
            assert_eq!(client.rest(), "+OK\r\n");
        }
    }
}

#[test]
fn unknown_commands_get_the_error_of_redis_and_advice() {
    let mut clients = [Server::synod(&[]), Server::redis()].map(|server| (server.client(), server));
    for line in ["NOPE a b", "XGROUP NOPE", "CLIENT nope"] {
        let [ours, theirs] = clients.each_mut().map(|(client, _)| client.ask(line));
        assert!(ours.starts_with(&theirs) && ours.ends_with(')'), "{ours} / {theirs}");
    }
    assert!(clients[0].0.ask("ZPOPMIN z").ends_with("QUEUE.PUSH with priority or delay_ms)"));
    assert!(clients[0].0.ask("EVAL return(1) 0").starts_with("-ERR Synod runs no scripts"));
}
