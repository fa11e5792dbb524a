//! What Redis does not have: Synod's commands, the event log, redaction, and `redis-check`.

use crate::common::until;
use crate::servers::Server;
use crate::wire::bytes;
use serde_json::Value;
use synod_core::catalogue;

fn json(reply: &str) -> Value {
    serde_json::from_str(&reply[1..]).unwrap_or_else(|_| panic!("{reply}"))
}

#[test]
fn every_command_of_the_catalogue_is_there() {
    let node = Server::synod(&[]);
    let mut client = node.client();
    for spec in catalogue::queries().chain(catalogue::commands()) {
        let mut fields: Value = serde_json::from_str(spec.example).unwrap();
        if spec.waits() {
            fields["wait_ms"] = 0.into();
        }
        client.write(&bytes(&[spec.name().to_uppercase(), fields.to_string()]));
        let reply = client.next();
        let is_refused = |code: &&synod_core::refusal::Code| {
            reply.starts_with(&format!("-{} ", code.to_string().to_uppercase()))
        };
        let is_general =
            ["-HELD ", "-DENIED ", "-NOT_FOUND ", "-GONE "].iter().any(|code| reply.starts_with(code));
        match spec.is_public() {
            true => assert!(
                reply.starts_with("${") || is_general || spec.refusals.iter().any(|code| is_refused(&code)),
                "{}: {reply}",
                spec.name()
            ),
            false => assert!(reply.starts_with("-ERR unknown command"), "{}: {reply}", spec.name()),
        }
    }
}

#[test]
fn a_task_is_claimed_and_finished_with_fields_options_and_transactions() {
    let node = Server::synod(&[]);
    let (mut heron, mut wren, mut gone) = (node.client(), node.anonymous(), node.client());
    wren.expect(&[(&format!("AUTH wren {}", node.token), "+OK")]);
    gone.send("QUEUE.CLAIM queue q wait_ms 60000");
    node.blocked(1);
    drop(gone);
    node.blocked(0);
    let push = "QUEUE.PUSH queue q body {\"n\":1} idempotency-key once";
    assert_eq!(json(&heron.ask(push))["task"], json(&heron.ask(push))["task"]);
    let task = json(&wren.ask("queue.claim queue q lease_ms 60000"))["tasks"][0].take();
    assert_eq!((&task["body"]["n"], &task["attempt"]), (&1.into(), &1.into()));
    assert!(node.json(&format!("queue show {}", task["task"])).to_string().contains("\"wren\""));
    let finish = |fence: &Value| format!("QUEUE.FINISH task {} fence {fence}", task["task"]);
    wren.expect(&[
        (&finish(&1.into()), "-STALE "),
        ("QUEUE.PUSH queue", "-INVALID a field has no value"),
        ("QUEUE.PUSH nope 1", "-INVALID "),
    ]);
    wren.expect(&[
        ("MULTI", "+OK"),
        ("SET k v", "+QUEUED"),
        (&finish(&task["fence"]), "+QUEUED"),
        ("EXEC", "-UNSUPPORTED "),
        ("GET k", "$-1"),
    ]);
    wren.expect(&[
        ("MULTI", "+OK"),
        (&finish(&task["fence"]), "+QUEUED"),
        ("KV.PUT {\"key\":\"k\",\"value\":7}", "+QUEUED"),
        ("EXEC", "*[${\"state\":\"done\""),
    ]);
    assert_eq!(node.json("kv get k")["value"], 7);
}

#[test]
fn changes_are_in_the_event_log_and_values_can_be_redacted() {
    let mut node = Server::synod(&[]);
    node.client().expect(&[("RPUSH jobs sk-live-4711 other", ":2"), ("XADD s 1-0 key sk-live-4711", "$1-0")]);
    let log = String::from_utf8(node.run(&["log", "show", "--json"]).stdout).unwrap();
    assert!(log.contains("redis.changed") && log.contains("rpush"), "{log}");
    assert!(String::from_utf8(node.run(&["log", "show"]).stdout).unwrap().contains("  rpush jobs … …  "));
    node.json("redact --containing sk-live-4711 --reason leaked --yes");
    for _ in 0..2 {
        node.client().expect(&[("LRANGE jobs 0 -1", "*[$, $other]"), ("XRANGE s - +", "*[*[$1-0, *[]]]")]);
        node.restart();
    }
    let mut grep = std::process::Command::new("grep");
    grep.args(["-rl", "sk-live-4711"]).arg(node.dir.path());
    // It fails if the node renames a file during the search.
    let found = until("a whole search", || grep.output().ok().filter(|found| found.status.code() != Some(2)));
    assert_eq!((found.status.code(), &found.stdout[..]), (Some(1), &b""[..]));
}

#[test]
fn a_pause_refuses_new_work_and_lets_clients_release() {
    let node = Server::synod(&[]);
    let mut client = node.anonymous();
    client.expect(&[(&format!("AUTH wren {}", node.token), "+OK"), ("SET lock me PX 600000", "+OK")]);
    client.expect(&[("SET data 1", "+OK")]);
    node.json("pause");
    client.expect(&[("RPUSH jobs a", "-ERR "), ("LPOP jobs", "-ERR "), ("GET lock", "$me")]);
    client.write(b"SET k v\r\nDEL data\r\nDEL lock\r\n");
    assert!(
        client.next().starts_with("-ERR ") && client.next().starts_with("-ERR ") && client.next() == ":1"
    );
    node.json("resume");
    client.expect(&[("DEL data", ":1")]);
    node.json("space set keys_max 1");
    until("the limit", || client.ask("SET a 1").starts_with('+').then_some(()));
    client.expect(&[
        ("SET b 1", "-OOM "),
        ("MSET a 1 b 1", "-OOM "),
        ("SET a 2", "+OK"),
        ("PUBLISH b 1", ":0"),
    ]);
}

#[test]
fn redis_check_lists_what_would_work() {
    let (redis, node) = (Server::redis(), Server::synod(&[]));
    let url = format!("redis://:{}@{}/0", redis.token, redis.address);
    redis.client().expect(&[("SET a 1", "+OK"), ("XGROUP CREATE s g $ MKSTREAM", "+OK")]);
    assert_eq!(node.json(&format!("redis-check {url}"))["missing"], 0);
    redis.client().expect(&[("EVAL return(1) 0", ":1")]);
    let warned = node.run(&["redis-check", &url]);
    assert_eq!(warned.status.code(), Some(5), "{warned:?}");
    assert!(String::from_utf8_lossy(&warned.stdout).contains("your programs run scripts"), "{warned:?}");
    redis.client().expect(&[("MSETNX b 1", ":1")]);
    let checked = node.run(&["redis-check", &url]);
    let text = String::from_utf8(checked.stdout).unwrap();
    assert_eq!(checked.status.code(), Some(1));
    assert!(
        text.lines()
            .nth(1)
            .is_some_and(|first| first.starts_with("MSETNX") && first.ends_with("use SET with NX")),
        "{text}"
    );
    let refused = node.run(&["redis-check", &format!("redis://{}", redis.address)]);
    assert!(String::from_utf8_lossy(&refused.stderr).contains("NOAUTH"), "{refused:?}");
}

#[test]
fn status_names_the_commands_that_were_refused() {
    let node = Server::synod(&[]);
    node.anonymous().expect(&[("SPOP s", "-ERR unknown")]);
    node.client().expect(&[("ZRANK z a", "-ERR"), ("zrank z b", "-ERR"), ("s3cret", "-ERR")]);
    node.client().expect(&[("EVAL return(1) 0", "-ERR"), ("SCRIPT LOAD return(1)", "-ERR")]);
    let counts = &node.json("status")["node"]["numbers"]["redis_refused_total"];
    assert_eq!(*counts, serde_json::json!({"OTHER": 1, "SCRIPT": 2, "ZRANK": 2}));
    let text = String::from_utf8(node.run(&["status"]).stdout).unwrap();
    assert!(text.contains("the Redis port has refused: OTHER (1), SCRIPT (2), ZRANK (2)"), "{text}");
}

#[test]
fn sums_are_decimal_and_survive_a_restart() {
    let mut node = Server::synod(&[]);
    node.client().expect(&[
        ("INCRBYFLOAT n 1000.1", "$1000.1"),
        ("INCRBYFLOAT n 1.2345678901234567e-05", "$1000.100012345678901"),
        ("INCRBYFLOAT n 1e19", "-ERR increment or decrement would overflow"),
        ("INCRBYFLOAT small -4e-17", "$-0.00000000000000004"),
    ]);
    node.restart();
    assert_eq!(node.client().ask("MGET n small"), "*[$1000.100012345678901, $-0.00000000000000004]");
}
