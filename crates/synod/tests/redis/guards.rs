//! Bad input, rights and TLS.

use crate::common::until;
use crate::servers::Server;
use crate::wire::{Client, bytes};
use std::process::Command;
use std::sync::{Arc, mpsc};
use synod_api::http::{Options, serve};
use synod_node::node::{Config, Node};

#[test]
fn huge_lengths_nesting_and_http_end_the_connection() {
    let node = Server::synod(&[]);
    let post = format!("POST / HTTP/1.1\r\nHost: x\r\n\r\nAUTH {}\r\nSET k v\r\n", node.token);
    for (sent, why) in [
        ("*2147483647\r\n", "invalid multibulk length"),
        ("*1\r\n$99999999999\r\n", "invalid bulk length"),
        ("*1\r\n$-5\r\n", "invalid bulk length"),
        ("*1\r\n*1\r\n*1\r\n", "expected '$', got '*'"),
        ("*1\r\n$1\r\nabc\r\n", "longer than its length"),
        (&"a".repeat(5_000), "too big inline request"),
        (&post, "this is the Redis port"),
    ] {
        for mut client in [node.anonymous(), node.client()] {
            client.write(sent.as_bytes());
            let said = client.rest();
            assert!(
                said.starts_with("-ERR Protocol error: ") && said.contains(why) && said.lines().count() == 1,
                "{sent:.30}: {said}"
            );
        }
    }
    // Without a token, even a moderate length is too much.
    let mut stranger = node.anonymous();
    stranger.write(b"*2\r\n$4\r\nAUTH\r\n$100000\r\n");
    assert!(stranger.rest().contains("invalid bulk length"));

    let (mut client, large) = (node.client(), "x".repeat(1 << 20));
    client.expect(&[
        ("GET k", "$-1"),
        (&format!("SET k {large}x"), "-ERR a value has 1048577 bytes"),
        (&format!("SET k {large}"), "+OK"),
    ]);
    client.write(&bytes(&[&b"GET"[..], b"\xff"]));
    assert!(client.next().contains("must be UTF-8"));
    assert!(client.ask(&format!("MGET{}", " k".repeat(300))).starts_with("-ERR the reply is larger"));
    assert_eq!(client.ask("GET k").len(), 1 + large.len());
}

#[test]
fn slow_senders_are_cut_off_and_idle_clients_are_not() {
    let dir = tempfile::tempdir().unwrap();
    let node = Arc::new(Node::open(Config::new(dir.path())).unwrap());
    let addr = "127.0.0.1:0".parse().unwrap();
    let mut options = Options { addr, redis: Some((addr, "default".into())), ..Options::default() };
    (options.limits.head_timeout_ms, options.limits.body_timeout_ms, options.limits.idle_timeout_ms) =
        (2_000, 200, 200);
    let ((tell, bound), (stop, stopped)) = (mpsc::channel(), tokio::sync::oneshot::channel::<()>());
    let server = std::thread::spawn(move || {
        let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build().unwrap();
        runtime.block_on(serve(node, options, |_| tell.send(()).unwrap(), async { drop(stopped.await) }))
    });
    bound.recv().unwrap();
    let (address, token) = crate::wire::find(dir.path()).unwrap();
    let [mut idle, mut blocked, mut slow] = [(); 3].map(|()| {
        let mut client = Client::connect(&address).unwrap();
        client.expect(&[(&format!("AUTH {token}"), "+OK")]);
        client
    });
    blocked.send("BLPOP q 0");
    slow.write(b"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$100000\r\n");
    until("the end of a sender that trickles", || std::io::Write::write_all(slow.0.get_mut(), b"x").err());
    let mut stranger = Client::connect(&address).unwrap();
    until("the end of a client without a token", || stranger.try_ask("PING").err());
    idle.expect(&[("RPUSH q a", ":1")]);
    assert_eq!(blocked.next(), "*[$q, $a]");
    drop(stop);
    server.join().unwrap().unwrap();
    assert_eq!(idle.rest(), "");
}

#[test]
fn a_blocked_client_that_sends_too_much_is_disconnected_and_gets_nothing() {
    let node = Server::synod(&[]);
    let (mut patient, mut greedy) = (node.client(), node.client());
    let megabyte = bytes(&["PING", &"x".repeat(1_000_000)]);
    patient.send("BLPOP q 0");
    (0..3).for_each(|_| patient.write(&megabyte));
    greedy.send("BLPOP q 0");
    // The kernel's buffers take a few more.
    assert!((0..100).any(|_| std::io::Write::write_all(greedy.0.get_mut(), &megabyte).is_err()));
    node.client().expect(&[("RPUSH q a", ":1")]);
    assert_eq!(patient.next(), "*[$q, $a]");
    assert_eq!(greedy.rest(), "");
}

#[test]
fn a_subscriber_that_does_not_read_is_disconnected() {
    let node = Server::synod(&[]);
    let (mut deaf, mut publisher) = (node.client(), node.client());
    deaf.expect(&[("SUBSCRIBE news", "*[$subscribe")]);
    let message = format!("PUBLISH news {}", "x".repeat(1_000_000));
    assert!((0..60).any(|_| publisher.ask(&message) == ":0"));
}

#[test]
fn tokens_keep_their_rights() {
    let node = Server::synod(&[]);
    let client = |name: &str, grant: &str| {
        let file = node.dir.path().join(name);
        node.json(&format!("agent token {name} --out {}", file.display()));
        node.json(&format!("space grant {name} {grant}"));
        let mut client = node.anonymous();
        client.expect(&[(&format!("AUTH {}", std::fs::read_to_string(file).unwrap().trim()), "+OK")]);
        client
    };
    let (mut owner, mut wren, mut reader) =
        (node.client(), client("wren", "agent --prefixes redis:w"), client("ada", "reader"));
    owner.expect(&[("MSET secret 1 w1 2", "+OK"), ("XADD s 1-0 f v", "$")]);
    for line in [
        "GET secret",
        "MSET w2 1 secret 2",
        "LMOVE w3 secret LEFT LEFT",
        "XREAD STREAMS w4 s 0 0",
        "XINFO STREAM s",
        "WATCH s",
        "BLPOP w5 s 0",
        "PUBLISH news x",
        "SUBSCRIBE news",
        "GET ",
    ] {
        wren.expect(&[(line, "-NOPERM")]);
    }
    wren.expect(&[
        ("INCR w1", ":3"),
        ("KEYS *", "*[$w1]"),
        ("SCAN 0", "*[$0, *[$w1]]"),
        ("KV.GET key secret", "-DENIED "),
        ("PSUBSCRIBE *", "*["),
    ]);
    owner.expect(&[("PUBLISH news x", ":0"), ("PUBLISH wnews x", ":1")]);
    assert_eq!(wren.next(), "*[$pmessage, $*, $wnews, $x]");
    // A subscription has the rights of the newest token.
    let mut changing = node.client();
    let token = std::fs::read_to_string(node.dir.path().join("wren")).unwrap();
    changing.expect(&[("HELLO 3", "%["), ("SUBSCRIBE gossip", ">[")]);
    owner.expect(&[("PUBLISH gossip x", ":1")]);
    assert_eq!(changing.next(), ">[$message, $gossip, $x]");
    changing.expect(&[(&format!("AUTH {}", token.trim()), "+OK")]);
    owner.expect(&[("PUBLISH gossip x", ":0")]);
    reader.expect(&[("GET secret", "$1"), ("DEL secret", "-NOPERM")]);
    node.json("space revoke ada");
    reader.expect(&[("GET secret", "-NOAUTH"), ("AUTH wrong", "-WRONGPASS")]);
    assert!(String::from_utf8(node.run(&["audit", "--json"]).stdout).unwrap().contains("unauthenticated"));
}

#[test]
fn with_a_certificate_the_port_speaks_tls() {
    let dir = tempfile::tempdir().unwrap();
    let made = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
    let [certificate, key] =
        [("cert", made.cert.pem()), ("key", made.signing_key.serialize_pem())].map(|(name, pem)| {
            std::fs::write(dir.path().join(name), pem).unwrap();
            dir.path().join(name).display().to_string()
        });
    let node = Server::synod(&["--tls-cert", &certificate, "--tls-key", &key]);
    let mut cli = Command::new("redis-cli");
    cli.args([
        "--cacert",
        &certificate,
        "-u",
        &format!("rediss://default:{}@{}", node.token, node.address),
        "INCR",
        "n",
    ]);
    assert_eq!(cli.output().unwrap().stdout, b"1\n");
    assert!(node.anonymous().try_ask("PING").is_err());

    let open = node.run(&["serve", "--http", "127.0.0.1:0", "--redis", "0.0.0.0:0"]);
    assert!(
        String::from_utf8_lossy(&open.stderr).contains("refusing to serve unencrypted Redis"),
        "{open:?}"
    );
}

#[test]
fn replies_and_patterns_are_bounded_and_no_item_is_lost_by_that() {
    let node = Server::synod(&[]);
    let mut client = node.client();
    let fields: String = (0..250).map(|n| format!(" {n:04000} 1")).collect();
    client.expect(&[(&format!("HSET h{fields}"), ":250"), ("RPUSH jobs precious", ":1"), ("MULTI", "+OK")]);
    (0..40).for_each(|_| client.expect(&[("HGETALL h", "+QUEUED")]));
    client.expect(&[("LPOP jobs", "+QUEUED")]);
    client.send("EXEC");
    assert!(client.read().unwrap().items[40].text.contains("too large"));

    client.expect(&[(&format!("SET k {}", "x".repeat(1 << 20)), "+OK")]);
    client.write(format!("MGET{}\r\nLPOP jobs\r\n", " k".repeat(257)).as_bytes());
    assert!(client.next().starts_with("-ERR the reply is larger"));
    assert_eq!(client.next(), "$precious");
    for command in ["KEYS", "SCAN 0 MATCH", "PSUBSCRIBE"] {
        client.expect(&[(&format!("{command} {}", "?".repeat(257)), "-ERR a ")]);
    }
}

#[test]
fn only_the_port_sends_commands_of_the_machine() {
    let node = Server::synod(&[]);
    let run = r#"{"redis.run":{"calls":[{"words":[{"text":"incr"},{"text":"k"}]}]}}"#;
    node.client()
        .expect(&[(&format!("SPACE.TXN {{\"commands\":[{run}]}}"), "-UNSUPPORTED "), ("GET k", "$-1")]);
}

#[test]
fn blocked_commands_and_subscriptions_end_with_their_token() {
    for (before, after) in
        [("", "space revoke wren"), ("", "agent token wren"), ("agent token wren --overlap 4s", "")]
    {
        let node = Server::synod(&[]);
        let run = |line: &str| drop((!line.is_empty()).then(|| node.json(line)));
        let auth = format!("AUTH {}", node.json("agent token wren")["token"].as_str().unwrap());
        run(before);
        let start = |line: &str| {
            let mut client = node.anonymous();
            client.expect(&[(&auth, "+OK")]);
            client.send(line);
            client
        };
        let mut subscriber = start("SUBSCRIBE news");
        subscriber.next();
        let blocked =
            ["BLPOP list 0", "XREAD BLOCK 0 STREAMS stream $", "QUEUE.CLAIM queue q wait_ms 600000"]
                .map(start);
        node.blocked(blocked.len());
        run(after);
        for mut client in blocked {
            let error = client.next();
            assert!(error.starts_with('-') && error.contains("ask a person"), "{before}{after}: {error}");
        }
        assert!(subscriber.rest().starts_with("-NOAUTH the token has ended"));
        node.client().expect(&[("RPUSH list x", ":1"), ("LLEN list", ":1")]);
    }
}

#[test]
fn redaction_names_a_key_that_contains_the_text() {
    let node = Server::synod(&[]);
    node.client().expect(&[("SET session:sk-live-4711 x", "+OK")]);
    let said = node.run(&["redact", "--containing", "sk-live-4711", "--reason", "leaked", "--yes"]);
    let said = String::from_utf8(said.stderr).unwrap();
    assert!(said.contains("redis.run: calls[0].words[1].text") && !said.contains("sk-live"), "{said}");
}
