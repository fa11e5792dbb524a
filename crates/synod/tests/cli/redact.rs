//! A secret that is redacted is in no file of the data directory, even after a crash. The format of a directory can be shown and upgraded.

use crate::common::child::SYNOD;
use crate::common::{file_holds, files};
use crate::house::{House, until};
use serde_json::Value;
use std::path::PathBuf;

/// The files of the house that hold these bytes.
fn holding(house: &House, bytes: &str) -> Vec<PathBuf> {
    files(house.path()).into_iter().filter(|path| file_holds(path, bytes)).collect()
}

fn verified(house: &House) -> Value {
    let report = house.json(&["log", "verify"]);
    assert_eq!(report["clean"], true, "{report}");
    report
}

/// A space with this text in a task's body, a value and a letter, among others.
fn confided(secret: &str) -> House {
    let house = House::open();
    house.json(&["queue", "push", "q", &format!("{{\"token\":\"{secret}\"}}")]);
    house.json(&["kv", "put", "k", secret]);
    house.json(&["mail", "send", "wren", &format!("do not tell: {secret}")]);
    house.json(&["kv", "put", "other", "harmless"]);
    house
}

#[test]
fn a_text_is_found_in_base64_but_a_similar_one_is_not() {
    use base64::prelude::{BASE64_STANDARD, Engine as _};
    let house = confided("harmless");
    let put = |key: &str, text: &str| {
        house.json(&[
            "kv",
            "put",
            key,
            &serde_json::json!(["msgpack", BASE64_STANDARD.encode(text)]).to_string(),
        ])
    };
    let keys =
        ["", "a", "ab", "abc"].map(|before| (format!("state-{before}"), format!("{before}sk-live-4711")));
    for (key, text) in &keys {
        put(key, text);
    }
    put("similar", "ask-live-4712");
    house.json(&["redact", "--containing", "sk-live-4711", "--reason", "it leaked", "--yes"]);
    for (key, _) in &keys {
        assert_eq!(house.json(&["kv", "get", key])["value_redacted"], true, "{key}");
    }
    assert_eq!(house.json(&["kv", "get", "similar"])["value"][0], "msgpack");
}

#[test]
fn a_text_is_found_and_erased_wherever_the_log_holds_it() {
    let mut house = confided("sk-live-4711");
    assert!(!holding(&house, "sk-live-4711").is_empty());
    // There is no terminal to confirm it.
    let asked = house.run(&["redact", "--containing", "sk-live-4711", "--reason", "it leaked"]);
    assert_eq!(asked.exit, 2, "{asked:?}");
    for word in ["queue.push", "kv.put", "mail.send", "sk-live-4711", "--yes"] {
        assert!(asked.err.contains(word), "{word}: {asked:?}");
    }
    assert!(!asked.err.contains("harmless"), "{asked:?}");
    // The text does not have to stand in anybody's history.
    let words = ["redact", "--containing", "-", "--reason", "it leaked", "--yes"];
    let done = house.fed(&words, b"sk-live-4711\n");
    assert_eq!(done.exit, 0, "{done:?}");
    assert!(done.out.contains("erased the payloads of 3 requests"), "{done:?}");
    assert_eq!(holding(&house, "sk-live-4711"), Vec::<PathBuf>::new());
    let report = verified(&house);
    assert_eq!(report["redacted"], 3, "{report}");
    assert_eq!(house.json(&["kv", "get", "k"])["value_redacted"], true);
    assert_eq!(house.json(&["kv", "get", "other"])["value"], "harmless");
    let told = house.run(&["log", "export", "--verb", "space.redact"]);
    assert!(told.out.contains("it leaked") && told.out.lines().count() == 3, "{told:?}");
    let again = house.fed(&words, b"sk-live-4711\n");
    assert_eq!(again.exit, 3, "there is nothing left to find: {again:?}");
    assert_eq!(house.stop(), Some(0));
    house.start();
    assert_eq!(holding(&house, "sk-live-4711"), Vec::<PathBuf>::new());
    assert_eq!(house.json(&["kv", "get", "k"])["value_redacted"], true);
    verified(&house);
}

#[test]
fn a_text_is_found_in_json_inside_of_json() {
    let house = House::open();
    let row = r#"{"customer":"Caf\u00e9 S\u00fcd","balance":"private"}"#;
    house.json(&["kv", "put", "k", &Value::from(Value::from(row).to_string()).to_string()]);
    house.json(&["redact", "--containing", "Café Süd", "--reason", "asked for", "--yes"]);
    assert_eq!(holding(&house, "private"), Vec::<PathBuf>::new());
}

#[test]
fn old_damage_stops_no_erasure_and_is_named_if_the_search_meets_it() {
    let house = House::open();
    let fill = || {
        let newest = || house.json(&["status"])["node"]["numbers"]["checkpoint_index"].take();
        let before = newest();
        until("a checkpoint", || {
            house.json(&["kv", "put", "k", &"x".repeat(100_000)]);
            newest() != before
        });
    };
    house.ask("kv put k old");
    fill();
    house.ask("queue push q labelled-secret --labels customer=1");
    fill();
    let task = house.ask("queue push q later-secret")["task"].to_string();
    let first = house.path().join("spaces/default/log/0000000001.segment");
    let mut bytes = std::fs::read(&first).unwrap();
    bytes[4_200] ^= 1;
    std::fs::write(first, bytes).unwrap();
    for (how, secret) in
        [(format!("--task {task}"), "later-secret"), ("--label customer=1".into(), "labelled-secret")]
    {
        let said = house.ask(&format!("redact {how} --reason asked --yes")).to_string();
        assert_eq!(said.contains("0000000001.segment"), how.contains("label"), "{said}");
        assert_eq!(holding(&house, secret), Vec::<PathBuf>::new());
    }
}

#[test]
fn what_a_program_in_the_shell_has_sent_is_erased_with_its_task() {
    let house = House::open();
    house.ask("queue push q 1 --labels customer=1");
    let script = r#"for words in 'mail send clerk' 'topic publish t' 'kv put k'; do "$0" $words "its-$1" || exit; done > /dev/null"#;
    let worked = house.run(&["work", "q", "--drain", "--", "sh", "-c", script, SYNOD, "address"]);
    assert!(!holding(&house, "its-address").is_empty(), "{worked:?}");
    house.ask("redact --label customer=1 --reason asked --yes --state");
    assert_eq!(holding(&house, "its-address"), Vec::<PathBuf>::new());
}

#[test]
fn a_blob_is_erased_with_the_only_run_that_names_it_in_any_form() {
    let house = House::open();
    for (nth, (own, other)) in
        [("", None), ("blob:", None), ("", Some("blob:")), ("blob:", Some(""))].into_iter().enumerate()
    {
        std::fs::write(house.path().join("file"), format!("content {nth}")).unwrap();
        let stored = house.ask("blob put file");
        let blob = stored["blob"].as_str().unwrap();
        house.ask(&format!(r#"queue push q {{"file":"{own}{blob}"}} --labels customer={nth}"#));
        if let Some(other) = other {
            house.ask(&format!(r#"queue push q {{"file":"{other}{blob}"}}"#));
        }
        house.ask(&format!("redact --label customer={nth} --reason asked --yes"));
        assert_eq!(house.run(&["blob", "get", blob]).exit == 0, other.is_some(), "{nth}");
    }
}

#[test]
fn the_files_of_another_node_select_nothing() {
    let (here, there) = (confided("sk-live-4711"), confided("innocent"));
    let words =
        ["redact", "--containing", "sk-live-4711", "--reason", "leak", "--yes", "--url", &there.url()];
    let said = here.command(&words).env("SYNOD_TOKEN", there.token()).output().unwrap();
    assert!(
        !said.status.success() && String::from_utf8_lossy(&said.stderr).contains("is not the log of"),
        "{said:?}"
    );
    assert_eq!(there.json(&["kv", "get", "k"])["value"], "innocent");
}

#[test]
fn a_redacted_blob_is_readable_once_it_is_stored_again() {
    let house = House::open();
    // One request, and an upload in parts.
    for content in ["secret".to_owned(), "secret".repeat(400_000)] {
        std::fs::write(house.path().join("file"), &content).unwrap();
        let stored = house.ask("blob put file");
        let blob = stored["blob"].as_str().unwrap();
        house.ask(&format!("redact --blob {blob} --reason leaked --yes"));
        assert_eq!(house.run(&["blob", "get", blob]).exit, 3);
        house.ask("blob put file");
        assert!(house.run(&["blob", "get", blob]).out == content);
    }
}

#[test]
fn one_payload_of_a_request_is_erased_by_its_number() {
    let house = House::open();
    let tasks = [r#"{"body":"first"}"#, r#"{"body":"second-secret"}"#, r#"{"body":"third"}"#];
    let pushed = house.run(&[&["queue", "push-all", "q"][..], &tasks, &["--json"]].concat());
    assert_eq!(pushed.exit, 0, "{pushed:?}");
    let index = serde_json::from_str::<Value>(&pushed.out).unwrap()["index"].to_string();
    let words = ["redact", "--index", &index, "--ordinal", "1", "--reason", "asked for", "--yes", "--json"];
    let done = house.run(&words);
    assert_eq!(done.exit, 0, "{done:?}");
    assert!(done.out.contains(r#""ordinals":[1]"#) && done.out.contains(r#""held":1"#), "{done:?}");
    assert_eq!(holding(&house, "second-secret"), Vec::<PathBuf>::new());
    assert!(!holding(&house, "third").is_empty());
    assert_eq!(verified(&house)["redacted"], 1);
    let gone = house.run(&words);
    assert_eq!(gone.exit, 3, "{gone:?}");
}

/// Whether a file with this ending is in the house.
fn has(house: &House, ending: &str) -> bool {
    files(house.path()).iter().any(|path| path.to_string_lossy().ends_with(ending))
}

#[test]
fn a_node_killed_in_the_middle_of_a_redaction_goes_on_with_it() {
    let secret = "the-owner's-secret";
    let mut caught = 0;
    for ending in ["/erasures", ".rewrite", ".unfinished", ".rewrite"] {
        let mut house = confided(secret);
        // Enough that writing it anew takes a while, and a checkpoint that holds the secret.
        let body = "x".repeat(200_000);
        (0..30).for_each(|_| drop(house.fed(&["queue", "push", "q", "-"], body.as_bytes())));
        until("a checkpoint was made", || has(&house, ".checkpoint"));
        let found: Vec<u64> = (2..40)
            .filter(|index| {
                let told = house.run(&["log", "show", &index.to_string()]);
                told.out.contains(secret)
            })
            .collect();
        assert_eq!(found.len(), 3, "{found:?}");
        for index in &found {
            house.json(&["space", "redact", &index.to_string(), "--reason", "asked for"]);
        }
        // Durable, and carried out as far as it may be: now it dies.
        let under_way = |house: &House| {
            let status = house.json(&["status"]);
            status["node"]["numbers"]["erasures_under_way"].as_u64().unwrap_or(0)
        };
        until("it is at work", || has(&house, ending) || under_way(&house) == 0);
        house.kill();
        caught += usize::from(!holding(&house, secret).is_empty());
        house.start();
        until("the next life goes on with it", || under_way(&house) == 0);
        assert_eq!(holding(&house, secret), Vec::<PathBuf>::new());
        assert!(!has(&house, ".rewrite") && !has(&house, ".unfinished"));
        assert_eq!(house.json(&["kv", "get", "k"])["value_redacted"], true);
        verified(&house);
    }
    assert!(caught > 0, "no node died in the middle");
}

#[test]
fn what_a_directory_is_written_in_is_told_and_old_forms_are_made_anew() {
    let mut house = House::empty();
    assert_eq!(house.run(&["upgrade", "--check"]).exit, 3);
    house.start();
    let body = "x".repeat(200_000);
    (0..12).for_each(|_| drop(house.fed(&["queue", "push", "q", "-"], body.as_bytes())));
    until("a checkpoint was made", || has(&house, ".checkpoint"));
    house.json(&["kv", "put", "k", "kept"]);
    let report = house.json(&["upgrade", "--check"]);
    let forms: Vec<&str> =
        report["forms"].as_array().unwrap().iter().map(|form| form["what"].as_str().unwrap()).collect();
    for what in ["log files", "entries", "checkpoints", "trail", "points"] {
        assert!(forms.contains(&what), "{what}: {report}");
    }
    assert!(report["forms"].as_array().unwrap().iter().all(|form| form["writes"] == true), "{report}");
    assert!(report["verdict"].as_str().unwrap().starts_with("nothing to do"), "{report}");
    let newest = synod_core::fold::FOLD_VERSION;
    let refused = house.run(&["space", "upgrade", &(newest + 1).to_string()]);
    let says = format!("supports fold versions up to {newest}");
    assert!(refused.exit == 1 && refused.err.contains(&says), "{refused:?}");
    assert_eq!(house.stop(), Some(0));
    // A checkpoint in the form before this one.
    for path in
        files(house.path()).iter().filter(|path| path.extension().is_some_and(|kind| kind == "checkpoint"))
    {
        let mut bytes = std::fs::read(path).unwrap();
        bytes[48..56].copy_from_slice(b"SYNODCP1");
        std::fs::write(path, bytes).unwrap();
    }
    let told = house.run(&["upgrade", "--check"]);
    assert!(told.exit == 5 && told.out.contains("SYNODCP1") && told.out.contains("cannot read"), "{told:?}");
    let done = house.run(&["upgrade"]);
    assert!(done.exit == 0 && done.out.contains("made a new checkpoint from the log"), "{done:?}");
    assert_eq!(house.run(&["upgrade", "--check"]).exit, 0);
    house.start();
    let status = house.json(&["status"]);
    assert_eq!(status["node"]["ready"]["degraded"], Value::Array(vec![]), "{status}");
    assert!(status["node"]["numbers"]["checkpoint_index"].as_u64().unwrap() > 0, "it began from the new one");
    assert_eq!(house.json(&["kv", "get", "k"])["value"], "kept");
    verified(&house);
}
