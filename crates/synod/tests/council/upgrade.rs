//! A rolling upgrade from release 0.3 under writes. `cargo xtask test --long` builds that release, and names it in `SYNOD_0_3_BINARY`.

use super::rig::{Council, OWNERS, Payer};

/// Runs a task with one step through ada's proxy, and shows it.
fn step(council: &Council, synod: &str) -> serde_json::Value {
    let task = council.json("ada", "queue push steps 1 --attempts-max 1")["task"].clone();
    council
        .shell("ada", "", &format!("{synod} work steps --drain -- {synod} step one -- echo 7"))
        .output()
        .unwrap();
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

#[test]
fn a_council_of_release_0_3_is_upgraded_and_its_receipts_verify() {
    let old = std::env::var_os("SYNOD_0_3_BINARY").expect("run `cargo xtask test --long`");
    let mut council = Council::empty(false);
    council
        .programs
        .extend(OWNERS.iter().chain(&["heron"]).map(|name| (name.to_string(), old.clone().into())));
    let mut council = council.started();
    council.admit("heron");
    council.decide("issue credits ada/heron 1000000", &OWNERS[..3]);
    let task = council.json("bo", "queue push q 1")["task"].clone();
    let (payer, mut receipts) = (Payer::start(council.space("heron")), Vec::new());
    for name in OWNERS {
        receipts.push(council.run("heron", &format!("council receipt {}", payer.next())).out);
        council.kill(name);
        payer.next();
        council.programs.remove(name);
        council.start(name, "serve");
        let status = council.settled("ada", 4);
        assert!(status["members"].as_array().unwrap().iter().all(|it| it["state"] == "ok"), "{status}");
        council.decide("issue credits ada 1", &["dan", "ada", "cy"]);
        council.fails("ada", "queue push q 1 --labels new", "synod council propose upgrade");
        // A worker of 0.3 goes on, and a new one does nothing that it could not record.
        assert_eq!(step(&council, &old.to_string_lossy())["result"], 7);
        council.fails("ada", "work steps --drain -- true", "`synod queue claim` is newer");
        assert!(python_worker(&council).contains("older than this SDK"));
        if name == "bo" {
            council.fails("ada", "council propose upgrade", "could not count on cy, dan");
        }
    }
    council.decide("upgrade", &OWNERS[..3]);
    council.json("ada", "queue push q 1 --labels new");
    assert_eq!(step(&council, "synod")["result"], 7);
    assert!(council.run("ada", "council status").out.contains("ownership is off"));
    council.json("dan", "kv put bo/k 1");
    council.decide(r#"command space.set {"name":"council_ownership","value":1}"#, &OWNERS[..3]);
    council.fails("dan", "kv put bo/k 2", "belongs to `bo`");
    council.fails("dan", &format!("queue cancel {task}"), "belongs to `bo`");

    // New members fold the old entries, and sign their outcomes again. The proxy still is one of 0.3.
    let mut signers = OWNERS.to_vec();
    for new in ["eve", "fay", "gus"] {
        let old = signers.remove(1);
        council.kill(old);
        council.follow(new, &council.decide(&format!("swap {old} {}", council.card(new, new)), &signers));
        council.settled("ada", 4);
        signers.push(new);
        payer.next();
    }
    let paid = payer.stop();
    assert_eq!(council.json("heron", "ledger balance credits bo")["balance"], paid);
    council.level(4);
    receipts.iter().for_each(|receipt| assert_eq!(council.verify("ada", receipt).exit, 0, "{receipt}"));
    council.json("gus", "council verify");
}
