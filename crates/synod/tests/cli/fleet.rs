//! Limits that hold without anybody watching, as the people who set them see it.

use crate::common::child::{SYNOD, Said};
use crate::house::House;
use serde_json::{Value, json};
use std::process::Stdio;

const TRACE: &str = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";

/// A program with a token of its own.
struct Bot<'h> {
    house: &'h House,
    token: String,
}

impl<'h> Bot<'h> {
    fn new(house: &'h House, name: &str, more: &[&str]) -> Bot<'h> {
        let words = [&["agent", "token", name][..], more].concat();
        Bot { house, token: house.json(&words)["token"].as_str().unwrap().to_owned() }
    }

    fn run(&self, words: &[&str]) -> Said {
        let mut command = self.house.command(&[words, &["--json", "--patience=2s"]].concat());
        command.env("SYNOD_URL", self.house.url()).env("SYNOD_TOKEN", &self.token);
        Said::from(command.stdin(Stdio::null()).output().unwrap())
    }

    fn json(&self, words: &[&str]) -> Value {
        let said = self.run(words);
        assert_eq!(said.exit, 0, "{words:?}: {said:?}");
        serde_json::from_str(&said.out).unwrap()
    }

    fn is_refused(&self, words: &[&str], code: &str, why: &str) {
        let said = self.run(words);
        let is_right =
            said.exit != 0 && said.err.contains(&format!("\"code\":\"{code}\"")) && said.err.contains(why);
        assert!(is_right, "{words:?}: {said:?}");
    }

    /// Claims a task of `q`; gives its number and fence.
    fn claim(&self) -> (String, String) {
        let task = self.json(&["queue", "claim", "q"])["tasks"][0].clone();
        (task["task"].to_string(), task["fence"].to_string())
    }
}

/// The open questions, with the numbers of their tasks.
fn questions(house: &House) -> Vec<(String, String)> {
    let inbox = house.json(&["inbox"]);
    let all = inbox["questions"].as_array().unwrap().iter();
    all.map(|it| (it["task"].to_string(), it["question"].as_str().unwrap().to_owned())).collect()
}

#[test]
fn two_reports_use_up_a_dollar_and_a_person_allows_the_next_claim() {
    let house = House::open();
    house.json(&["fleet", "budget", "queue", "q", "--cost", "$1"]);
    house.json(&["queue", "push-all", "q", "[{},{},{}]"]);
    let bot = Bot::new(&house, "bot", &[]);
    for _ in 0..2 {
        let (task, fence) = bot.claim();
        bot.json(&["queue", "finish", &task, &fence, "--usage", r#"{"cost":60000}"#]);
    }
    bot.is_refused(&["queue", "claim", "q"], "held", "$1.20 of $1.00");
    let status = house.run(&["status"]);
    assert!(
        status.out.contains("budget used up of queue q") && status.out.contains("spent today $1.20"),
        "{status:?}"
    );
    assert!(house.run(&["fleet", "spent", "agent"]).out.contains("$1.20"));
    let [(task, question)] = &questions(&house)[..] else { panic!("one question") };
    assert!(question.contains("shall it go on?"), "{question}");
    bot.is_refused(&["answer", task, "1"], "denied", "may not answer");
    house.json(&["answer", task, "1"]);
    bot.claim();
}

#[test]
fn twenty_thousand_pushes_end_in_a_question() {
    let house = House::open();
    let bot = Bot::new(&house, "loop", &[]);
    let thousand = format!("[{}]", vec!["{}"; 1_000].join(","));
    for _ in 0..10 {
        bot.json(&["queue", "push-all", "q", &thousand]);
    }
    bot.is_refused(&["queue", "push", "q"], "exhausted", "has pushed 10000 tasks within a minute");
    let [(task, _)] = &questions(&house)[..] else { panic!("one question") };
    // The second option pauses the agents of the credential.
    house.json(&["answer", task, "2"]);
    bot.is_refused(&["queue", "claim", "q"], "held", "the credential `loop` was paused by `owner`");
    house.json(&["resume", "--credential", "loop"]);
    bot.claim();
}

#[test]
fn an_agent_cannot_overrule_a_person() {
    let house = House::open();
    let bot = Bot::new(&house, "bot", &[]);
    house.json(&["queue", "push-all", "q", "[{},{}]"]);
    let (task, fence) = bot.claim();
    house.json(&["pause", "--queue", "q", "--reason", "lunch"]);
    bot.is_refused(&["queue", "finish", &task, &fence], "stale", "was paused by `owner`");
    bot.is_refused(&["queue", "resume", "q"], "denied", "only `owner` or an admin");
    bot.is_refused(&["resume", "--queue", "q"], "denied", "only `owner` or an admin");
    bot.is_refused(&["queue", "purge", "q"], "denied", "only an admin may purge them");
    bot.is_refused(&["pause"], "denied", "may pause only itself");
    house.json(&["resume", "--queue", "q"]);
    let (task, fence) = bot.claim();
    bot.json(&["queue", "park", &task, &fence, "may I?"]);
    bot.is_refused(&["answer", &task, "yes"], "denied", "may not answer");
    // The whole fleet stops, but people can go on working.
    house.json(&["pause"]);
    bot.is_refused(&["queue", "push", "q"], "held", "the space was paused by `owner`");
    house.json(&["queue", "push", "q"]);
    house.json(&["resume"]);
    bot.json(&["queue", "push", "q"]);
}

#[test]
fn a_protected_command_is_carried_out_after_a_yes() {
    let house = House::open();
    let bot = Bot::new(&house, "bot", &[]);
    house.json(&["fleet", "protect", "queue.push", "deploy"]);
    house.json(&["fleet", "protect", "kv", "prod/"]);
    assert_eq!(bot.json(&["queue", "push", "deploy", "7"])["state"], "parked");
    bot.is_refused(&["kv", "put", "prod/db", "new"], "denied", "needs a person's yes");
    let open = questions(&house);
    assert_eq!(open.len(), 2, "{open:?}");
    for (task, _) in &open {
        house.json(&["answer", task, "yes"]);
    }
    assert_eq!(house.json(&["kv", "get", "prod/db"])["value"], "new");
    assert_eq!(house.json(&["queue", "stats", "deploy"])["ready"], 1);
}

#[test]
fn a_partner_sees_only_its_own_and_every_other_try_is_noted() {
    let house = House::open();
    house.json(&["queue", "push", "secret", "1"]);
    house.json(&["queue", "push", "partner-in", "1"]);
    house.json(&["kv", "put", "secret", "1", "--as", "secret-agent"]);
    house.json(&["space", "grant", "partner-1", "agent", "--prefixes", "partner-"]);
    let partner = Bot::new(&house, "partner-1", &[]);
    for words in [
        &["queue", "queues"][..],
        &["queue", "list"],
        &["kv", "list"],
        &["agent", "list"],
        &["status"],
        &["fleet", "spent"],
    ] {
        let said = partner.run(words);
        assert!(matches!(said.exit, 0 | 3) && !said.out.contains("secret"), "{words:?}: {said:?}");
    }
    assert!(partner.run(&["queue", "queues"]).out.contains("partner-in"));
    partner.is_refused(&["queue", "stats", "secret"], "denied", "has no access to `secret`");
    partner.is_refused(&["queue", "push", "secret", "2"], "denied", "has no access to `secret`");
    let stranger = Bot { house: &house, token: "guessed".to_owned() };
    assert_ne!(stranger.run(&["queue", "queues"]).exit, 0);
    let audit = house.run(&["audit", "--json"]);
    let lines: Vec<Value> = audit.out.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    let tried = |path: &str, who: Value| {
        lines.iter().any(|line| line["path"].as_str().unwrap().ends_with(path) && line["principal"] == who)
    };
    for (path, who) in [
        ("queue/stats", json!("partner-1")),
        ("queue/push", json!("partner-1")),
        ("queue/queues", json!(null)),
    ] {
        assert!(tried(path, who), "{path}: {audit:?}");
    }
    partner.is_refused(&["audit"], "denied", "only an admin of all spaces");
}

#[test]
fn a_token_is_replaced_with_an_overlap_and_expires() {
    let house = House::open();
    let old = Bot::new(&house, "bot", &["--owner", "ada"]);
    let new = Bot::new(&house, "bot", &["--overlap", "1h", "--ttl", "30d"]);
    old.json(&["queue", "push", "q"]);
    new.json(&["queue", "push", "q"]);
    let rights = house.json(&["space", "rights"]);
    let row = rights["principals"].as_array().unwrap().iter().find(|row| row["principal"] == "bot").unwrap();
    assert!(row["owner"] == "ada" && row["until"].is_u64() && row["former_until"].is_u64(), "{row}");
    let last = Bot::new(&house, "bot", &["--ttl", "1s"]);
    assert_ne!(new.run(&["queue", "push", "q"]).exit, 0, "it was replaced without an overlap");
    crate::house::until("the end of the token", || last.run(&["queue", "push", "q"]).exit != 0);
    last.is_refused(&["queue", "push", "q"], "unauthenticated", "token");
}

#[test]
fn a_trace_leads_from_the_push_to_what_the_worker_did() {
    let house = House::open();
    let mut push = house.command(&["queue", "push", "q", "1", "--json"]);
    assert!(push.env("TRACEPARENT", TRACE).stdin(Stdio::null()).output().unwrap().status.success());
    let work = format!("{SYNOD} kv put done \"$TRACEPARENT\" >&2");
    let said = house.run(&["work", "q", "--drain", "--", "sh", "-c", &work]);
    assert_eq!(said.exit, 0, "{said:?}");
    assert_eq!(house.json(&["kv", "get", "done"])["value"], TRACE);
    let found = house.run(&["log", "export", "--trace", "4bf92f3577b34da6a3ce929d0e0e4736"]);
    let commands: Vec<String> = found
        .out
        .lines()
        .map(|line| serde_json::from_str::<Value>(line).unwrap()["command"].as_str().unwrap().to_owned())
        .collect();
    assert!(
        commands.contains(&"queue.push".to_owned()) && commands.contains(&"kv.put".to_owned()),
        "{commands:?}"
    );
}

#[test]
fn metrics_count_tasks_and_money_for_who_may_read_them() {
    let house = House::open();
    house.json(&["queue", "push-all", "q", "[{},{}]"]);
    let task = house.json(&["queue", "claim", "q", "--as", "heron"])["tasks"][0].clone();
    let (task, fence) = (task["task"].to_string(), task["fence"].to_string());
    house.json(&["queue", "fail", &task, &fence, "--fatal", "--usage", r#"{"cost":7}"#, "--as", "heron"]);
    house.json(&["backup", tempfile::tempdir().unwrap().path().to_str().unwrap()]);
    let url = format!("{}/metrics", house.url());
    let token = std::fs::read_to_string(house.path().join("token")).unwrap();
    let get = |more: &[&str]| {
        let output = std::process::Command::new("curl").args(["-s", &url]).args(more).output().unwrap();
        String::from_utf8(output.stdout).unwrap()
    };
    let text = get(&["-H", &format!("Authorization: Bearer {}", token.trim())]);
    for line in [
        "queue=\"q\",state=\"ready\"} 1",
        "queue=\"q\",state=\"dead\"} 1",
        "of=\"agent\",name=\"heron\",counter=\"cost\"} 7",
    ] {
        assert!(text.contains(line), "{line}: {text}");
    }
    assert!(!get(&[]).contains("queue="), "names need a token");
    // The example alerts watch metrics that exist.
    let rules = include_str!("../../../../packaging/synod.rules.yml");
    let watched: Vec<&str> = rules
        .lines()
        .filter_map(|line| line.trim().strip_prefix("expr: "))
        .flat_map(|expr| expr.split(|c: char| !c.is_ascii_alphanumeric() && c != '_'))
        // A test of clusters checks the others.
        .filter(|word| word.starts_with("synod_") && !word.starts_with("synod_cluster_"))
        .collect();
    assert!(watched.len() >= 8, "{watched:?}");
    for name in watched {
        assert!(text.contains(&format!("\n{name}")), "{name}: {text}");
    }
}

#[test]
fn an_answer_can_be_repeated_with_its_request_key() {
    let house = House::open();
    house.ask("fleet protect queue.push deploy");
    let task = house.ask("queue push deploy 1 --as wren")["task"].take();
    for _ in 0..2 {
        assert_eq!(house.ask(&format!("queue answer {task} yes --key once"))["state"], "ready");
    }
}

#[test]
fn metrics_follow_the_conventions_and_keep_their_older_names() {
    let house = House::open();
    let get = |query: &str| {
        let mut curl = std::process::Command::new("curl");
        curl.args(["-s", "--oauth2-bearer", &house.token(), &format!("{}/metrics{query}", house.url())]);
        String::from_utf8(curl.output().unwrap().stdout).unwrap()
    };
    let types = get("?old=false");
    let types: Vec<_> =
        types.lines().filter_map(|line| line.strip_prefix("# TYPE ")?.split_once(' ')).collect();
    assert!(types.len() > 30, "{types:?}");
    for (name, kind) in types {
        assert_eq!(name.ends_with("_total"), kind == "counter", "{name}");
        assert!(!name.contains("milli") && !name.contains("micro"), "{name}");
    }
    let all = get("");
    let value = |name: &str| -> f64 {
        let line = all.lines().find(|line| line.split([' ', '{']).next() == Some(name)).expect(name);
        line.rsplit(' ').next().unwrap().parse().unwrap()
    };
    assert_eq!(value("synod_uptime_milliseconds") / 1e3, value("synod_uptime_seconds"));
    assert!(value("synod_sync_p99_seconds") < 60.0);
    assert_eq!(value("synod_index"), value("synod_durable_index"));
}

#[test]
fn a_cost_that_may_be_meant_as_dollars_is_explained() {
    let house = House::open();
    let budget = |cost| house.run(&["fleet", "budget", "space", "--cost", cost]);
    let (small, decimal) = (budget("50"), budget("5.00"));
    assert!(small.exit == 0 && small.err.contains("for dollars, write '$50'"), "{small:?}");
    assert!(decimal.exit == 2 && decimal.err.contains("dollars such as '$1.50'"), "{decimal:?}");
    assert!(!budget("$50").err.contains("dollars"));
}

#[test]
fn why_names_the_pause_of_the_space() {
    let house = House::open();
    let task = house.json(&["queue", "push", "q"])["task"].to_string();
    for (command, is_paused) in [("pause", true), ("resume", false)] {
        house.json(&[command]);
        for about in [&task, "q"] {
            assert_eq!(house.run(&["why", about]).out.contains("the space is paused"), is_paused);
        }
    }
}
