//! Clusters whose order NATS decides. Their fault run is in `cluster_faults`.

use crate::cluster::holds;
use crate::common::child::{Running, Tested};
use crate::common::client::Client;
use crate::common::process::{Process, output, synod, verify_clean};
use crate::common::until;
use crate::hosts::isolated;
use crate::jetstream::{ACCEPT, STREAM, Servers};
use crate::members::{Cluster, free_address, told};
use crate::renewals::misses_too_much;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};
use std::fs;
use std::path::Path;
use std::process::Command;

fn serve_strictly(data: &Path, more: &[&str]) -> Command {
    synod(data, &[&["serve", "--http", "127.0.0.1:0"], more].concat())
}

fn serve(data: &Path, more: &[&str]) -> Command {
    serve_strictly(data, &[more, if more.contains(&"--log") { &ACCEPT } else { &[] }].concat())
}

/// The first start of a node.
fn enter(data: &Path, url: &str, more: &[&str]) -> Process {
    Process::run(serve(data, &[&["--log", url, "--address", &free_address()], more].concat()), data)
}

/// Checks that a command fails with this text, and returns all that it printed.
fn refuses(command: Command, text: &str) -> String {
    let output = output(command);
    let said = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert!(!output.status.success() && said.contains(text), "{text}: {said}");
    said
}

fn says(node: &Process, text: &str) -> String {
    let said = until("a ready node", || Some(node.said()).filter(|said| said.contains("ready at")));
    assert!(said.contains(text), "{text}: {said}");
    said
}

fn put(data: &Path, key: &str) {
    Client::new(data, "heron").surely("kv/put", key, &json!({"key": key, "value": 1})).yes();
}

#[test]
fn nodes_that_start_together_are_one_cluster_and_the_last_one_serves_all_of_it() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        // Large entries need many messages.
        let nats = Servers::start(dir.path(), 3, &json!({"max_payload": 65_536}));
        let (dirs, url) = (["a", "b", "c"].map(|name| dir.path().join(name)), nats.url());
        let monitors = [0, 1].map(|nth| nats.monitor(nth)).join(",");
        let nodes = std::thread::scope(|scope| {
            let started =
                dirs.each_ref().map(|data| scope.spawn(|| enter(data, &url, &["--nats-monitor", &monitors])));
            started.map(|node| Some(node.join().unwrap()))
        });
        let said = says(nodes[0].as_ref().unwrap(), "`sync_interval` of n2 was not checked");
        assert_eq!(said.matches("warning").count(), 1, "{said}");
        let mut cluster = Cluster {
            dirs: dirs.to_vec(),
            nodes: nodes.into(),
            hosts: None,
            nats: Some(nats),
            programs: vec![crate::common::process::program(); 3],
        };
        until("three members", || cluster.is_whole().then_some(()));
        until("a status", || {
            let status = output(synod(&dirs[1], &["cluster", "status"])).stdout;
            String::from_utf8_lossy(&status).contains("you can lose 2 machines").then_some(())
        });

        let large: String = (0..150_000).map(|n| n.to_string()).collect();
        Client::new(&dirs[1], "heron")
            .surely("kv/put", "large", &json!({"key": "large", "value": large}))
            .yes();
        told(&dirs[2], &["kv", "put", "plan", "7", "--space", "a.b"]);
        let file = dir.path().join("artefact");
        fs::write(&file, &large).unwrap();
        let blob = told(&dirs[0], &["blob", "put", file.to_str().unwrap(), "--space", "default"]);
        let last = (cluster.leader().unwrap() + 1) % 3;
        until("the new space", || dirs[last].join("spaces/a.b/journal/terms").exists().then_some(()));
        until("the artefact", || {
            holds(
                &dirs[last..=last].iter().map(|it| it.join("spaces/default/parts")).collect::<Vec<_>>(),
                &large[..999],
            )
            .then_some(())
        });

        (0..3).for_each(|nth| cluster.kill(nth));
        // Without options: the directory remembers them.
        cluster.run(last);
        put(&dirs[last], "alone");
        assert_eq!(Client::new(&dirs[last], "wren").ask("kv/get?key=large").json["value"], large);
        assert_eq!(told(&dirs[last], &["kv", "get", "plan", "--space", "a.b"])["value"], 7);
        let read = output(synod(
            &dirs[last],
            &["blob", "get", blob["blob"].as_str().unwrap(), "--space", "default"],
        ));
        assert!(read.stdout == large.as_bytes(), "{blob}: {}", String::from_utf8_lossy(&read.stderr));

        // Without a majority in NATS, nothing is acknowledged, and the node says why.
        [0, 1].into_iter().for_each(|nth| cluster.nats.as_mut().unwrap().kill(nth));
        let mut client = Client::new(&dirs[last], "wren");
        until("a refusal", || {
            let answer = client.command("kv/put", None, &json!({"key": "lost", "value": 1})).ok()?;
            assert!(answer.is_fault(), "{}", answer.json);
            answer.json["detail"]
                .as_str()
                .filter(|it| it.contains("NATS") || it.contains("JetStream"))
                .map(drop)
        });
        assert!(client.exchange("GET", "/v1/default/kv/get?key=alone", &[], "").unwrap().is_fault());
        assert_eq!(client.ask("kv/get?key=alone&stale=ok").number("value"), 1);
        cluster.nats.as_mut().unwrap().run(0);
        put(&dirs[last], "again");
    });
}

#[test]
fn the_last_node_finds_spaces_that_it_missed_and_removes_the_lost_ones() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let mut cluster = Cluster::with(dir.path(), Some(Servers::start(dir.path(), 1, &json!({}))));
        let (dirs, ids) =
            (cluster.dirs.clone(), [0, 1].map(|nth| cluster.group(nth).unwrap()["own"].to_string()));
        let put = |space| told(&dirs[0], &["kv", "put", "plan", "7", "--space", space]);
        // One is created while the node is down, and one while it hears nothing.
        cluster.kill(2);
        put("first");
        cluster.kill(0);
        cluster.kill(1);
        cluster.run(2);
        assert!(dirs[2].join("spaces/first").exists());
        let last = Pid::from_raw(cluster.nodes[2].as_ref().unwrap().pid() as i32).unwrap();
        kill_process(last, Signal::STOP).unwrap();
        cluster.run(0);
        put("second");
        cluster.kill(0);
        kill_process(last, Signal::CONT).unwrap();
        for space in ["first", "second"] {
            assert_eq!(told(&dirs[2], &["kv", "get", "plan", "--space", space])["value"], 7);
        }
        ids.iter().for_each(|id| drop(told(&dirs[2], &["cluster", "remove", id])));
        assert_eq!(cluster.group(2).unwrap()["members"].as_array().unwrap().len(), 1);

        // NATS comes back with an empty disk.
        let nats = cluster.nats.as_mut().unwrap();
        nats.kill(0);
        fs::remove_dir_all(nats.store(0)).unwrap();
        nats.run(0);
        assert_eq!(cluster.nodes[2].take().unwrap().exited().code(), Some(70));
        told(&dirs[2], &["cluster", "leave", "--removed", "--no-start"]);
        let _alone = Process::start(&dirs[2]);
        assert_eq!(told(&dirs[2], &["kv", "get", "plan", "--space", "second"])["value"], 7);
    });
}

#[test]
fn a_member_that_missed_more_than_the_stream_keeps_copies_the_space() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        misses_too_much(Cluster::with(dir.path(), Some(Servers::start(dir.path(), 1, &json!({})))), false);
    });
}

#[test]
fn the_stream_keeps_an_entry_until_all_members_have_stored_it() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let mut cluster = Cluster::with(dir.path(), Some(Servers::start(dir.path(), 1, &json!({}))));
        let span = |cluster: &Cluster| {
            let state = cluster.nats.as_ref().unwrap().info().unwrap()["state"].take();
            (state["first_seq"].as_u64().unwrap(), state["last_seq"].as_u64().unwrap())
        };
        let (leader, secret) = (cluster.leader().unwrap(), format!("sk-live-{}", "4711".repeat(300)));
        let (away, mut client) = ((leader + 1) % 3, Client::new(&cluster.dirs[leader], "heron"));
        put(&cluster.dirs[leader], "k");
        let before = span(&cluster).1;
        until("a purge", || (span(&cluster).0 >= before).then_some(()));
        cluster.kill(away);
        let before = span(&cluster).1;
        let pushed = client.surely("queue/push", "secret", &json!({"queue": "q", "body": secret})).yes();
        client
            .surely("space/redact", "redact", &json!({"index": pushed["index"], "reason": "it leaked"}))
            .yes();
        until("no trace in the nodes", || (!holds(&cluster.dirs, &secret)).then_some(()));
        assert!(span(&cluster).0 <= before, "the member that is away needs these messages");
        cluster.run(away);
        until("an empty stream", || Some(span(&cluster)).filter(|(first, last)| first == last));
        until("no trace in the node that was away", || (!holds(&cluster.dirs, &secret)).then_some(()));
        assert!(!cluster.nodes[away].as_ref().unwrap().said().contains("too far behind"));
    });
}

#[test]
fn the_nodes_make_room_if_the_storage_of_nats_is_full() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let nats = Servers::start(dir.path(), 1, &json!({"jetstream": {"max_file_store": 3_000_000}}));
        let mut cluster = Cluster::with(dir.path(), Some(nats));
        let leader = cluster.leader().unwrap();
        cluster.kill((leader + 1) % 3);
        let mut client = Client::new(&cluster.dirs[leader], "heron");
        for n in 0..8 {
            let put = json!({"key": "large", "value": n.to_string().repeat(900_000)});
            client.surely("kv/put", &format!("put-{n}"), &put).yes();
        }
        cluster.run((leader + 1) % 3);
        until("three members", || cluster.is_whole().then_some(()));
    });
}

#[test]
fn a_node_stops_if_nats_has_lost_entries_and_keeps_them() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let (mut nats, data) = (Servers::start(dir.path(), 1, &json!({})), dir.path().join("a"));
        let node = enter(&data, &nats.url(), &[]);
        put(&data, "early");
        // As after a power cut without `sync_interval: always`.
        let (store, old) = (nats.store(0), dir.path().join("old"));
        nats.kill(0);
        assert!(Command::new("cp").arg("-a").args([&store, &old]).status().unwrap().success());
        nats.run(0);
        put(&data, "late");
        nats.kill(0);
        fs::remove_dir_all(&store).unwrap();
        fs::rename(&old, &store).unwrap();
        nats.run(0);
        let next = node.client("heron").command("kv/put", None, &json!({"key": "next", "value": 1}));
        assert!(!next.is_ok_and(|next| next.is_ok()));
        until("the reason", || {
            node.said().contains("has lost entries that it had acknowledged").then_some(())
        });
        assert_eq!(node.exited().code(), Some(70));

        assert_eq!(told(&data, &["cluster", "leave", "--removed", "--no-start"])["lacking"], 0);
        let node = enter(&data, &format!("{}/second", nats.url()), &[]);
        put(&data, "again");
        assert_eq!(node.client("wren").ask("kv/get?key=late").number("value"), 1);
        assert!(node.stop().success());
        verify_clean(&data);
    });
}

#[test]
fn settings_that_lose_data_are_named_at_the_start() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let (nats, data) = (Servers::start(dir.path(), 1, &json!({"jetstream": {}})), dir.path().join("a"));
        let start = |name: &str, stream: Value| {
            let mut config =
                json!({"name": format!("{name}_default"), "subjects": [format!("{name}.log.default")]});
            config.as_object_mut().unwrap().extend(stream.as_object().unwrap().clone());
            let made =
                nats.ask(&format!("$JS.API.STREAM.CREATE.{name}_default"), &config.to_string()).unwrap();
            assert!(made["error"].is_null(), "{made}");
            serve(&data, &["--log", &format!("{}/{name}", nats.url()), "--address", &free_address()])
        };
        for (nth, (stream, text)) in [
            (json!({"storage": "memory"}), "is kept in memory"),
            (json!({"retention": "interest"}), "drops messages that no consumer wants"),
            (json!({"max_age": 3_600_000_000_000u64}), "deletes messages by age"),
            (json!({"max_bytes": 1 << 20}), "give it the discard policy `new`"),
            (json!({"max_msgs": 1_000}), "give it the discard policy `new`"),
            (json!({"max_msgs_per_subject": 1_000}), "keeps only some messages"),
            (json!({"max_msg_size": 1_000}), "refuses large entries"),
            (json!({"persist_mode": "async"}), "acknowledges messages before it writes them"),
        ]
        .into_iter()
        .enumerate()
        {
            refuses(start(&format!("s{nth}"), stream), text);
        }
        assert!(!data.exists(), "nothing is written before the checks");

        let mut full = start("full", json!({"max_bytes": 1 << 20, "discard": "new"}));
        full.args(["--nats-monitor", &nats.monitor(0)]);
        let node = Process::run(full, &data);
        for text in [
            "writes stop while it is full",
            "only one copy of KV_full, full_default",
            "n0 flushes only every 120 s",
        ] {
            says(&node, text);
        }
        // Purging makes room again.
        let large = json!({"key": "large", "value": "x".repeat(400_000)});
        (0..4).for_each(|nth| drop(node.client("heron").surely("kv/put", &format!("{nth}"), &large).yes()));

        let plain = Servers::start(&dir.path().join("plain"), 1, &json!({"jetstream": false}));
        refuses(serve(&dir.path().join("b"), &["--log", &plain.url()]), "runs without JetStream");
    });
}

#[test]
fn the_defaults_of_nats_are_refused_until_the_owner_accepts_each_risk() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let (nats, data) = (Servers::start(dir.path(), 1, &json!({"jetstream": {}})), dir.path().join("a"));
        let start = |url: &str, more: &[&str]| serve_strictly(&data, &[&["--log", url], more].concat());
        // This server ignores a password.
        for url in [nats.url(), nats.url().replace("nats://", "nats://synod:hush@")] {
            refuses(start(&url, &["--nats-accept-loss"]), "admits clients without credentials");
        }
        let said = refuses(start(&nats.url(), &["--insecure-nats"]), "--nats-accept-loss");
        assert!(said.contains("only one copy") && said.contains("was not checked"), "{said}");
        let monitored = ["--insecure-nats", "--nats-monitor", &nats.monitor(0)];
        refuses(start(&nats.url(), &monitored), "n0 flushes only every 120 s");
        assert!(!data.exists());

        let node = enter(&data, &nats.url(), &[]);
        put(&data, "k");
        assert!(node.stop().success());
        // As release 0.4 has stored the options.
        let path = data.join("cluster.json");
        let mut identity: Value = serde_json::from_slice(&fs::read(&path).unwrap()).unwrap();
        identity["log"].as_object_mut().unwrap().retain(|_, value| !value.is_boolean());
        fs::write(&path, identity.to_string()).unwrap();
        refuses(serve(&data, &[]), "give --log again");
        let node = Process::run(serve(&data, &["--log", &nats.url()]), &data);
        put(&data, "again");
        assert_eq!(node.client("wren").ask("kv/get?key=k").number("value"), 1);
    });
}

#[test]
fn a_safe_nats_needs_no_consent_even_while_a_server_is_down() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let users = json!({"authorization": {"user": "synod", "password": "hush"}});
        let (mut nats, data) = (Servers::start(dir.path(), 3, &users), dir.path().join("a"));
        let url = nats.url().replace("nats://", "nats://synod:hush@");
        let start = |servers: usize| {
            let monitors = Vec::from_iter((0..servers).map(|nth| nats.monitor(nth))).join(",");
            serve_strictly(&data, &["--log", &url, "--address", &free_address(), "--nats-monitor", &monitors])
        };
        let node = Process::run(start(3), &data);
        put(&data, "k");
        assert!(!says(&node, "copies: 3").contains("warning"));
        assert!(node.stop().success());
        refuses(start(2), "`sync_interval` of n2 was not checked");

        nats.kill(2);
        let node = Process::run(serve(&data, &[]), &data);
        put(&data, "again");
        says(&node, "does not answer");
    });
}

#[test]
fn passwords_and_certificates_work_and_stay_hidden() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let file = |name: &str| dir.path().join(name).to_str().unwrap().to_owned();
        for name in ["server", "client"] {
            let made = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
            fs::write(file(name), made.cert.pem()).unwrap();
            fs::write(file(&format!("{name}.key")), made.signing_key.serialize_pem()).unwrap();
        }
        let tls = json!({"cert_file": file("server"), "key_file": file("server.key"), "ca_file": file("client"), "verify": true});
        let more = json!({"tls": tls, "authorization": {"user": "synod", "password": "hush-1"}});
        let (mut nats, data) = (Servers::start(dir.path(), 1, &more), dir.path().join("a"));
        let url = |password: &str| nats.url().replace("nats://", &format!("tls://synod:{password}@"));
        let (ca, cert, key) = (file("server"), file("client"), file("client.key"));
        let files = ["--nats-ca", &ca, "--nats-cert", &cert, "--nats-key", &key];
        let mut said = refuses(
            serve(&data, &[&["--log", &url("hush-2")], &files[..]].concat()),
            "give USER:PASSWORD@ in the URL, without percent-encoding",
        );
        said += &refuses(serve(&data, &["--log", &url("hush-1"), "--nats-ca", &cert]), "check --nats-ca");
        said += &refuses(
            serve(&data, &["--log", &url("hush-1"), "--nats-creds", &cert]),
            "has no credentials of NATS",
        );
        let node = enter(&data, &url("hush-1"), &files);
        put(&data, "k");
        said += &says(&node, "`sync_interval` of the NATS servers was not checked");
        said += &told(&data, &["cluster", "status"]).to_string();
        assert!(!said.contains("hush"), "{said}");
        told(&data, &["backup", &file("backup")]);
        assert!(!holds(&[file("backup").into()], "hush-1"));

        // The password changes while the node runs.
        let config = file("nats-0/config");
        fs::write(&config, fs::read_to_string(&config).unwrap().replace("hush-1", "hush-3")).unwrap();
        nats.kill(0);
        nats.run(0);
        until("the reason", || node.said().contains("no longer accepts the credentials").then_some(()));
    });
}

#[test]
fn a_directory_that_does_not_belong_to_the_cluster_is_refused() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let mut cluster = Cluster::with(dir.path(), Some(Servers::start(dir.path(), 1, &json!({}))));
        let (url, other, first) =
            (cluster.nats.as_ref().unwrap().url(), dir.path().join("other"), cluster.dirs[0].clone());
        let joins = |address: &str| serve(&other, &["--log", &url, "--address", address]);
        refuses(serve(&other, &["--log", &url]), "add --address");
        refuses(joins("10.77.9.9:7172"), "give a free --address of this machine");
        refuses(synod(&first, &["cluster", "invite"]), "needs no invitation");
        let alone = Process::start(&other);
        put(&other, "own");
        assert!(alone.stop().success());
        refuses(joins(&free_address()), "has spaces of its own");
        assert_eq!(Process::start(&other).client("wren").ask("kv/get?key=own").number("value"), 1);
        told(&other, &["cluster", "init", "--no-start", "--address", &free_address()]);
        refuses(joins(&free_address()), "in a cluster with Raft");

        let id = cluster.group(2).unwrap()["own"].to_string();
        cluster.kill(2);
        refuses(serve(&cluster.dirs[2], &["--log", &format!("{url}/another")]), "does not list this node");
        told(&first, &["cluster", "remove", &id]);
        refuses(serve(&cluster.dirs[2], &[]), "does not list this node");
        told(&cluster.dirs[1], &["kv", "put", "k", "1", "--space", "second"]);
        told(&cluster.dirs[1], &["cluster", "leave", "--no-start"]);
        assert_eq!(
            Process::start(&cluster.dirs[1]).client("wren").ask("queue/stats?queue=q").number("pushed"),
            1
        );
        put(&first, "after");
        // Another node has changed the list of members, which this one reads four times a second.
        until("a single member", || (cluster.group(0)?["members"].as_array()?.len() == 1).then_some(()));

        // Another program publishes into the stream.
        let node = cluster.nodes[0].take().unwrap();
        assert_eq!(
            cluster.nats.as_ref().unwrap().ask("synod.log.default", "hello").unwrap()["stream"],
            STREAM
        );
        until("the reason", || node.said().contains("from another program").then_some(()));
    });
}

#[test]
fn a_log_is_flushed_although_small_writes_never_pause() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let (nats, data) = (Servers::start(dir.path(), 1, &json!({})), dir.path().join("a"));
        let _node = enter(&data, &nats.url(), &[]);
        put(&data, "first");
        let state = |field: &str| nats.info()?["state"][field].as_u64();
        let (before, mut client) = (state("last_seq").unwrap(), Client::new(&data, "heron"));
        // The node purges from the stream only what it has flushed.
        until("a purge", || {
            client.command("kv/increment", None, &json!({"key": "count"})).unwrap().yes();
            state("first_seq").filter(|first| *first > before + 1)
        });
    });
}

#[test]
fn an_account_may_require_limits_and_a_denied_subject_is_named() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let user = |name: &str, allowed: &[&str]| json!({"user": name, "password": "hush", "permissions": {"publish": allowed, "subscribe": allowed}});
        let subjects = ["$KV.synod.>", "$JS.API.>", "synod.>", "_INBOX.>"];
        let users = [user("wide", &subjects), user("narrow", &subjects[1..])];
        let account = json!({"jetstream": {"max_bytes_required": true}, "users": users});
        let nats = Servers::start(dir.path(), 1, &json!({"accounts": {"agents": account}}));
        let url = |name: &str| nats.url().replace("nats://", &format!("nats://{name}:hush@"));

        let (data, said) = (dir.path().join("narrow"), dir.path().join("said"));
        let mut command = serve(&data, &["--log", &url("narrow"), "--address", &free_address()]);
        let denied = Running::start(command.stderr(fs::File::create(&said).unwrap()));
        let names =
            |text: &String| text.contains("$KV.synod.members") && text.contains("let this user publish");
        until("the denied subject", || fs::read_to_string(&said).ok().filter(names));
        drop(denied);

        let data = dir.path().join("wide");
        let _node = enter(&data, &url("wide"), &[]);
        put(&data, "stored");
    });
}
