//! Founding, admitting agents, motions, receipts and changes of the members.

use super::rig::{Council, OWNERS, address, until};
use synod_council::home::Home;

#[test]
fn four_owners_and_an_agent_trade_and_keep_receipts() {
    let mut council = Council::running();
    council.admit("heron");
    let paid = council.json("ada", "ledger transfer credits ada/heron 30 --memo wages");
    assert_eq!(paid["balance"], 970);
    council.fails("heron", "ledger transfer credits bo 31", "`ada/heron` has 30");
    council.fails("heron", "ledger transfer credits bo 1 --as ada", "denied");
    council.fails("ada", "ledger issue credits ada 1", "synod council propose");
    let index = &council.json("heron", "ledger transfer credits bo 30")["index"];
    assert_eq!(council.json("heron", "ledger balance credits bo")["balance"], 30);

    let receipt = council.run("heron", &format!("council receipt {index}")).out;
    council.level(4);
    assert_eq!(council.json("cy", "council verify")["index"], *index);
    assert_eq!(council.json("cy", "log verify")["index"], *index);
    council.fails("cy", "cluster init --address 127.0.0.1:1", "is not for a council");
    OWNERS.iter().for_each(|name| council.kill(name));
    let verify = |text: &str| council.verify("bo", text);
    let proven = verify(&receipt);
    assert!(
        proven.exit == 0
            && proven
                .out
                .contains(r#"ada/heron sent ledger.transfer {"ledger":"credits","to":"bo","amount":30}"#),
        "{proven:?}"
    );
    let mut twice: serde_json::Value = serde_json::from_str(&receipt).unwrap();
    twice["signatures"] = vec![twice["signatures"][0].clone(); 2].into();
    for forged in [receipt.replace(r#"balance\":0"#, r#"balance\":9"#), twice.to_string(), "{}".to_owned()] {
        assert_eq!(verify(&forged).exit, 5, "{forged}");
    }
    council.fails("heron", "council status", "the council is stopped until 3 do");
    let replica = council.data("cy/replica");
    council.fails(
        "cy",
        &format!("serve --http 127.0.0.1:0 --data {}", replica.display()),
        "a council keeps this space",
    );
}

#[test]
fn mistakes_in_setting_up_are_explained() {
    let mut council = Council::found();
    council.fails("ada", "council init ada/x", "has a key already");
    council.fails("new", "council init a//b", "invalid name");
    council.fails("new", "council init eve --address eve", "name a host and a port");
    council.fails("new", "council status", "synod council init");
    let (eve, stranger) = (council.card("eve", "eve"), council.json("heron", "council init ada/heron"));
    council.fails("eve", "serve --http 127.0.0.1:0", "synod council join");
    council.fails("eve", &format!("council join {}", &eve[..eve.len() - 1]), "is not a card");
    council.fails("eve", &format!("council join {eve}"), "4 to 31 members, not 1");
    council.fails("eve", &format!("council join {}", stranger["card"].as_str().unwrap()), "has no address");
    OWNERS[..3].iter().for_each(|name| council.start(name, "serve"));
    council.level(3);

    let invitation = council.json("ada", "council invite")["invitation"].as_str().unwrap().to_owned();
    council.fails("heron", &format!("council join {}", &invitation[..200]), "incomplete or damaged");
    council.json("heron", &format!("council join {invitation}"));
    council.start("heron", "proxy");
    council.fails("heron", "kv put k 1", "the council does not know this key");
    council.fails("ada", "kv put k 1 --space other", "use `--space default`");
    let motion =
        council.json("ada", "council propose issue credits bo 5")["motion"].as_str().unwrap().to_owned();
    council.fails(
        "bo",
        &format!("council sign {motion}"),
        r#"ledger.issue {"ledger":"credits","to":"bo","amount":5}"#,
    );
    assert_eq!(council.json("ada", &format!("council sign --yes {motion}"))["missing"], 2);
    for to in [20, 60] {
        council.fails(
            "ada",
            &format!(r#"council propose command space.upgrade {{"to":{to}}}"#),
            "would stop the node",
        );
    }
    let admit = format!("council admit {}", stranger["card"].as_str().unwrap());
    council.fails("bo", &admit, "begins with `bo/`");
    council.json("ada", &admit);
    council.level(3);
    council.fails("ada", &admit, "--replace");
    until("the key to be known", || (council.run("heron", "kv put k 1").exit == 0).then_some(()));
    for pause in ["pause", "pause --agent ada", "pause --credential members"] {
        council.fails("bo", pause, "may pause only itself");
    }
    council.decide("command fleet.pause {}", &OWNERS[..3]);
    council.level(3);
    council.fails("bo", "kv put k 2", "paused");
    council.fails("ada", "council propose remove dan", "4 to 31 members, not 3");

    // Dan copies a wrong card. That can be corrected until his node has taken part in a council.
    let right = std::fs::read_to_string(council.data("dan/council.json")).unwrap();
    let right: serde_json::Value = serde_json::from_str(&right).unwrap();
    let cards = ["x", "y"].map(|name| council.card(name, name)).join(" ");
    council.json("dan", &format!("council join {eve} {cards}"));
    council.start("dan", "serve");
    until("the reason", || {
        council.run("ada", "council status").out.contains("it has joined another council").then_some(())
    });
    council.kill("dan");
    council.json("dan", &format!("council join {}", right["invitation"].as_str().unwrap()));
    council.start("dan", "serve");
    council.level(4);
    council.fails("dan", &format!("council join {eve} {cards}"), "belongs to the council");
}

#[test]
fn members_are_added_replaced_and_removed_while_an_agent_works() {
    let mut council = Council::running();
    council.admit("heron");
    council.json("ada", "ledger transfer credits dan 7");
    let add = |council: &mut Council, machine: &str, name: &str, signers: &[&str]| {
        let added = council.decide(&format!("add {}", council.card(machine, name)), signers);
        council.json(machine, &format!("council join {}", added["invitation"].as_str().unwrap()));
        council.start(machine, "serve");
    };
    // Dan has seen a card, and uses its name and key first.
    let squatted = council.card("fay", "fay");
    council.json("dan", "kv put k 1 --as fay");
    council.json("dan", &format!("council admit dan/junk/{}", squatted.rsplit_once('/').unwrap().1));
    let shown = council.run("ada", &format!("council propose add {squatted}")).err;
    assert_eq!(shown.trim(), format!("motion: change the members\n  add    {squatted}"));
    let added = council.decide(&format!("add {squatted}"), &OWNERS[..3]);
    council.json("fay", &format!("council join {}", added["invitation"].as_str().unwrap()));
    council.start("fay", "serve");
    assert_eq!(council.json("fay", "space me")["principal"], "fay");
    council.fails("dan", "kv put k 2 --as fay", "belongs to another principal");
    council.level(5);
    assert!(council.decide("remove fay", &OWNERS)["index"].is_u64());
    council.kill("fay");

    add(&mut council, "eve", "eve", &["ada", "bo", "cy"]);
    council.level(5);

    // Dan's disk is lost. His old key must not vote again; the new one gets his account.
    council.kill("dan");
    let (key, aside) = (council.data("dan/council.key"), council.data("key"));
    std::fs::rename(&key, &aside).unwrap();
    council.fails("dan", "serve --http 127.0.0.1:0", "put the file back");
    std::fs::rename(&aside, &key).unwrap();
    std::fs::remove_dir_all(council.data("dan/replica/spaces/default/proofs")).unwrap();
    council.fails("dan", "doctor", "proofs is missing; create a new key");
    council.fails("dan", "serve --http 127.0.0.1:0", "create a new key");
    std::fs::remove_dir_all(council.data("dan/replica")).unwrap();
    council.fails("dan", "serve --http 127.0.0.1:0", "are lost");
    add(&mut council, "dan-2", "dan", &["ada", "bo", "cy", "eve"]);
    council.level(5);
    assert_eq!(council.json("dan-2", "ledger transfer credits ada/heron 7")["balance"], 0);
    council.fails("dan", "council invite", "does not know this key");

    council.decide("remove bo", &["ada", "cy", "eve", "dan-2"]);
    let saved = || std::fs::read_to_string(council.data("heron/council.json")).unwrap();
    until("the proxy to follow", || (!saved().contains("bo@")).then_some(()));
    // Of the founders only ada is left running.
    ["bo", "cy", "heron"].iter().for_each(|name| council.kill(name));
    council.start("heron", "proxy");
    assert_eq!(council.json("heron", "ledger transfer credits bo 7")["balance"], 0);
    assert!(council.json("dan-2", "council verify")["entries"].as_u64() > Some(5));
}

#[test]
fn a_member_moves_to_another_address() {
    let mut council = Council::running();
    let key = synod_council::home::Identity::read(&council.data("dan")).unwrap().card;
    let card = synod_council::roll::Card { address: Some(address()), ..key };
    council.decide(&format!("add {card}"), &OWNERS[..3]);
    council.kill("dan");
    council.start("dan", &format!("serve --council {}", card.address.as_ref().unwrap()));
    let saved = || Home::open(&council.data("dan")).unwrap().roll.members;
    until("the move", || saved().contains(&card.member().unwrap()).then_some(()));
    council.kill("dan");
    council.start("dan", "serve");
    council.kill("cy");
    let eve = council.json("eve", &format!("council init eve --address {}", card.address.unwrap()));
    council.fails(
        "ada",
        &format!("council propose swap dan {}", eve["card"].as_str().unwrap()),
        "must run until",
    );
    assert_eq!(council.json("ada", "ledger transfer credits bo 1")["balance"], 999);
}

#[test]
fn no_token_locks_an_owner_out_and_a_revoked_one_still_signs() {
    let council = Council::running();
    for name in ["ada", "ada/heron"] {
        council.fails("ada", &format!("agent token {name}"), "synod council admit");
    }
    council.json("ada", "kv put k 1");
    for name in ["cy", "dan"] {
        council.decide(&format!(r#"command space.revoke {{"principal":"{name}"}}"#), &OWNERS[..3]);
    }
    council.level(4);
    let refusal = council.run("dan", "kv get k").err;
    let advice = refusal.split("`synod council propose ").nth(1).expect(&refusal).replace(['\'', '`'], "");
    council.decide(&advice, &["dan", "cy", "bo"]);
    until("dan to write", || (council.run("dan", "kv put k 2").exit == 0).then_some(()));
}

#[test]
fn monitoring_shows_a_lost_member_and_one_from_an_old_copy() {
    let mut council = Council::running();
    let (runtime, ada) = (tokio::runtime::Runtime::new().unwrap(), council.synod("ada"));
    let get = |path: &str| runtime.block_on(ada.get(path)).unwrap();
    let shows = |path: &str, text: &str| until(text, || get(path).contains(text).then_some(()));
    shows("/metrics", "synod_council_spare_members 1");
    let metrics = get("/metrics");
    for name in ["synod_log_bytes{", "synod_entries_total{"] {
        assert!(metrics.lines().any(|line| line.starts_with(name) && !line.ends_with(" 0")), "{metrics}");
    }
    council.kill("dan");
    shows("/metrics", "synod_council_spare_members 0");
    shows("/readyz", "member dan: unreachable");
    assert!(council.run("ada", "doctor").out.contains("member dan"));
    council.copy("dan", "old");
    council.start("dan", "serve");
    // Without cy, each entry has a vote of dan.
    council.kill("cy");
    (0..3).for_each(|_| drop(council.json("ada", "kv put k 1")));
    council.kill("dan");
    council.copy("old", "dan");
    council.start("dan", "serve");
    shows("/readyz", "it was started from an old copy");
}
