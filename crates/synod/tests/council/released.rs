//! The councils that releases have stored go on with this build, at their own fold version. `released/record.sh` stores one.

use super::rig::{Council, OWNERS};
use crate::common::child::run;
use crate::common::{block, files};
use crate::hosts::isolated;
use serde_json::Value;
use std::fs::read_to_string;
use std::path::Path;
use std::process::Command;
use synod_council::client::Client;
use synod_council::home::Home;
use synod_council::receipt::Receipt;

/// Whether a reply has all that an older one had. A later release may add fields.
fn includes(new: &Value, old: &Value) -> bool {
    match (new, old) {
        (Value::Object(_), Value::Object(old)) => old.iter().all(|(name, old)| includes(&new[name], old)),
        (Value::Array(new), Value::Array(old)) => {
            new.len() == old.len() && new.iter().zip(old).all(|(new, old)| includes(new, old))
        }
        _ => new == old,
    }
}

/// The saved receipts, each with the machine that has sent its request, and its index.
fn receipts(council: &Council) -> Vec<(String, String, String)> {
    let read = |path: &Path| {
        let (machine, index) = path.file_name()?.to_str()?.split_once('-')?;
        Some((machine.to_owned(), index.to_owned(), read_to_string(path).ok()?))
    };
    files(&council.data("receipts")).iter().map(|path| read(path).unwrap()).collect()
}

fn verifies_offline(council: &Council) {
    OWNERS.iter().for_each(|name| drop(council.json(name, "council verify")));
    let receipts = receipts(council);
    assert!(receipts.len() >= 10);
    for (_, _, receipt) in &receipts {
        assert_eq!(council.verify("dan", receipt).exit, 0, "{receipt}");
    }
    let (.., paid) = receipts.iter().find(|(.., it)| it.contains(r#"balance\":700"#)).unwrap();
    assert!(council.verify("dan", &paid.replace(":700", ":900")).err.contains("not verified"));
}

fn has_its_state(council: &Council) {
    let answers = read_to_string(council.data("answers")).unwrap();
    let lines: Vec<&str> = answers.lines().collect();
    assert!(lines.len() >= 16);
    for pair in lines.chunks(2) {
        let mut old: Value = serde_json::from_str(pair[1]).unwrap();
        old.as_object_mut().unwrap().retain(|name, _| name != "index" && name != "time");
        let new = council.json("heron", pair[0]);
        assert!(includes(&new, &old), "{}: {new} was {old}", pair[0]);
    }
}

/// Proxies still have their receipts, and the members sign the same outcomes again from their logs.
fn confirms_its_receipts(council: &Council) {
    let Home { identity, roll, .. } = Home::open(&council.data("heron")).unwrap();
    block(async {
        let client = Client::new(identity, roll.clone());
        for (machine, index, text) in receipts(council) {
            let saved = Receipt::read(&text).unwrap();
            let kept = Receipt::read(&council.run(&machine, &format!("council receipt {index}")).out);
            assert!(kept.is_some_and(|it| it.call == saved.call && it.answer == saved.answer), "{text}");
            let renewed = saved.renew(&client).await.unwrap();
            assert!(renewed.is_some_and(|it| it.check(&roll).is_ok()), "{text}");
        }
    });
}

fn decides_again(council: &Council) {
    let paid = council.json("heron", "ledger transfer credits cy 5");
    assert_eq!(paid["balance"], 25);
    let receipt = council.run("heron", &format!("council receipt {}", paid["index"])).out;
    assert_eq!(council.verify("bo", &receipt).exit, 0, "{receipt}");
    council.decide("issue credits cy 1", &OWNERS[1..]);
    assert_eq!(council.json("dan", "ledger balance credits cy")["balance"], 6);
    council.level(4);
    council.json("ada", "council verify");
}

#[test]
fn a_stored_council_verifies_and_goes_on() {
    // The addresses of the members are part of the council, and only a namespace has them free for certain.
    isolated(|| {
        let mut archives = files(&Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/council/released"));
        archives.retain(|path| path.extension().is_some_and(|it| it == "gz"));
        assert!(!archives.is_empty());
        for archive in archives {
            println!("{}", archive.display());
            let mut council = Council::empty(false);
            run(Command::new("tar").arg("-xzf").arg(archive).current_dir(council.dir.path()));
            verifies_offline(&council);
            OWNERS.iter().for_each(|name| council.start(name, "serve"));
            council.start("heron", "proxy");
            council.level(4);
            has_its_state(&council);
            confirms_its_receipts(&council);
            decides_again(&council);
        }
    });
}
