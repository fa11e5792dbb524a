//! Upgrades of a council.
//!
//! `cargo xtask test --long` builds the releases, and names them in `SYNOD_OLD_BINARY` and `SYNOD_0_3_BINARY`.

use super::rig::{Council, OWNERS, Payer};

/// Runs a task with one step through ada's proxy, and shows it.
fn step(council: &Council) -> serde_json::Value {
    let task = council.json("ada", "queue push steps 1 --attempts-max 1")["task"].clone();
    council.shell("ada", "", "synod work steps --drain -- synod step one -- echo 7").output().unwrap();
    council.json("ada", &format!("queue show {task}"))
}

/// What a worker of today's SDK reports at its start.
fn python_worker(council: &Council) -> String {
    let mut worker = council.shell(
        "dan",
        "",
        "timeout 20 python3 -c 'import synod; synod.worker(\"none\")(print); synod.run()'",
    );
    let ran = worker.env("PYTHONPATH", concat!(env!("CARGO_MANIFEST_DIR"), "/../../sdk/python/src")).output();
    String::from_utf8(ran.unwrap().stderr).unwrap()
}

/// A running council of the binary in this variable, with credits for the agent heron.
fn of_release(variable: &str) -> Council {
    let old = std::env::var_os(variable).expect("run `cargo xtask test --long`");
    let mut council = Council::empty(false);
    council
        .programs
        .extend(OWNERS.iter().chain(&["heron"]).map(|name| (name.to_string(), old.clone().into())));
    let mut council = council.started();
    council.admit("heron");
    council.decide("issue credits ada/heron 1000000", &OWNERS[..3]);
    council
}

#[test]
fn a_council_of_the_last_release_is_upgraded_while_an_agent_pays() {
    let mut council = of_release("SYNOD_OLD_BINARY");
    let (payer, mut receipts) = (Payer::start(council.space("heron")), Vec::new());
    for name in OWNERS {
        receipts.push(council.run("heron", &format!("council receipt {}", payer.next())).out);
        council.kill(name);
        payer.next();
        council.programs.remove(name);
        council.start(name, "serve");
        let status = council.settled("ada", 4);
        let members = status["members"].as_array().unwrap();
        assert!(members.iter().all(|it| it["state"] == "ok"), "{status}");
        council.decide("issue credits ada 1", &["dan", "ada", "cy"]);
        // Without a new fold version, no motion is needed.
        let has_new_rules = members.iter().any(|it| it["fold_version"] != status["fold_version"]);
        match name {
            "bo" if has_new_rules => {
                council.fails("ada", "council propose upgrade", "could not count on cy, dan")
            }
            "dan" if has_new_rules => drop(council.decide("upgrade", &OWNERS[..3])),
            _ => {}
        }
    }
    assert_eq!(step(&council)["result"], 7);
    let paid = payer.stop();
    assert_eq!(council.json("heron", "ledger balance credits bo")["balance"], paid);
    receipts.iter().for_each(|receipt| assert_eq!(council.verify("ada", receipt).exit, 0, "{receipt}"));
}

#[test]
fn a_council_of_release_0_3_is_upgraded_by_a_full_stop_and_its_receipts_verify() {
    let mut council = of_release("SYNOD_0_3_BINARY");
    let task = council.json("bo", "queue push q 1")["task"].clone();
    let payer = Payer::start(council.space("heron"));
    let receipts = OWNERS.map(|_| council.run("heron", &format!("council receipt {}", payer.next())).out);
    let paid = payer.stop();
    OWNERS.iter().chain(&["heron"]).for_each(|name| council.kill(name));
    council.programs.clear();
    OWNERS.iter().for_each(|name| council.start(name, "serve"));
    council.level(4);
    council.start("heron", "proxy");

    // Before the motion, a worker does nothing that it could not record.
    council.decide("issue credits ada 1", &["dan", "ada", "cy"]);
    council.fails("ada", "queue push q 1 --labels new", "synod council propose upgrade");
    council.fails("ada", "work steps --drain -- true", "`synod queue claim` is newer");
    assert!(python_worker(&council).contains("older than this SDK"));
    council.decide("upgrade", &OWNERS[..3]);
    council.json("ada", "queue push q 1 --labels new");
    assert_eq!(step(&council)["result"], 7);
    assert!(council.run("ada", "council status").out.contains("ownership is off"));
    council.json("dan", "kv put bo/k 1");
    council.decide(r#"command space.set {"name":"council_ownership","value":1}"#, &OWNERS[..3]);
    council.fails("dan", "kv put bo/k 2", "belongs to `bo`");
    council.fails("dan", &format!("queue cancel {task}"), "belongs to `bo`");

    // New members fold the old entries, and sign their outcomes again.
    let payer = Payer::start(council.space("heron"));
    let mut signers = OWNERS.to_vec();
    for new in ["eve", "fay", "gus"] {
        let old = signers.remove(1);
        council.kill(old);
        council.follow(new, &council.decide(&format!("swap {old} {}", council.card(new, new)), &signers));
        council.settled("ada", 4);
        signers.push(new);
        payer.next();
    }
    let paid = paid + payer.stop();
    assert_eq!(council.json("heron", "ledger balance credits bo")["balance"], paid);
    council.level(4);
    receipts.iter().for_each(|receipt| assert_eq!(council.verify("ada", receipt).exit, 0, "{receipt}"));
    council.json("gus", "council verify");
}
