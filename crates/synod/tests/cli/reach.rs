//! Which node is spoken to, with which token, and for how long.

use crate::common::LONG;
use crate::common::child::Said;
use crate::house::{House, until};
use rustix::process::{Signal, kill_process};
use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::mpsc::{Receiver, channel};
use std::time::{Duration, Instant};

/// Far above the patience that is asked for, and below what a call took that ignored it.
const BEFORE: Duration = Duration::from_secs(12);

/// A server that is no node: tells what it hears, and answers with this text; with none it stays silent.
fn stranger(answer: &'static str) -> (String, Receiver<String>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let base = format!("http://{}", listener.local_addr().unwrap());
    let (tell, heard) = channel();
    // It lives as long as the test's process: a thread that waits for nobody.
    std::thread::spawn(move || {
        let mut open: Vec<TcpStream> = Vec::new();
        for mut client in listener.incoming().map_while(Result::ok) {
            let mut bytes = [0; 4096];
            let read = client.read(&mut bytes).unwrap_or(0);
            let _ = tell.send(String::from_utf8_lossy(&bytes[..read]).into_owned());
            let _ = client.write_all(answer.as_bytes());
            if answer.is_empty() {
                open.push(client);
            }
        }
    });
    (base, heard)
}

#[test]
fn a_found_token_goes_to_its_own_node_alone() {
    let house = House::open();
    let token = std::fs::read_to_string(house.path().join("token")).unwrap().trim().to_owned();
    let (base, heard) =
        stranger("HTTP/1.1 401 Unauthorized\r\nconnection: close\r\ncontent-length: 0\r\n\r\n");
    for words in [
        &["space", "me"][..],
        &["queue", "push", "q", "1"],
        &["status"],
        &["doctor"],
        &["blob", "get", "blake3:00"],
        &["hook", "pre-edit", "a.rs"],
        &["mcp"],
    ] {
        let said = Said::from(house.command(words).env("SYNOD_URL", &base).output().unwrap());
        if words == ["space", "me"] {
            assert!(
                said.exit != 0 && said.err.contains("SYNOD_TOKEN") && said.err.contains(&base),
                "{said:?}"
            );
        }
    }
    assert!(heard.try_iter().all(|request| !request.contains(&token)), "the token went to a stranger");
    // One that was given outright is sent where it was meant for.
    let said = house.command(&["space", "me"]).env("SYNOD_URL", &base).env("SYNOD_TOKEN", "given").output();
    assert_ne!(Said::from(said.unwrap()).exit, 0);
    assert!(heard.recv_timeout(LONG).unwrap().contains("Bearer given"));
    // The directory's own node gets the token of the directory.
    let own = house.url();
    let said = Said::from(house.command(&["space", "me"]).env("SYNOD_URL", own).output().unwrap());
    assert_eq!(said.exit, 0, "{said:?}");
}

#[test]
fn a_redirect_takes_no_token_elsewhere() {
    let house = House::empty();
    let (elsewhere, heard) = stranger("HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\n{}");
    let answer = format!(
        "HTTP/1.1 307 Moved\r\nlocation: {elsewhere}/v1/default/space/me\r\ncontent-length: 0\r\n\r\n"
    );
    let (base, _) = stranger(answer.leak());
    let said = house.command(&["space", "me"]).env("SYNOD_URL", &base).env("SYNOD_TOKEN", "given").output();
    assert_ne!(Said::from(said.unwrap()).exit, 0);
    assert!(heard.try_recv().is_err(), "nobody was sent on");
}

#[test]
fn patience_ends_a_call_to_a_server_that_takes_it_and_stays_silent() {
    let house = House::empty();
    let (base, _heard) = stranger("");
    let run = |words: &[&str]| {
        let begun = Instant::now();
        let said = house.command(words).env("SYNOD_URL", &base).env("SYNOD_TOKEN", "given").output();
        (Said::from(said.unwrap()), begun.elapsed())
    };
    for words in [&["kv", "get", "k"][..], &["queue", "push", "q", "1"], &["topic", "subscribe", "t"]] {
        let (said, took) = run(&[words, &["--patience", "1s"]].concat());
        assert!(said.exit == 4 && said.err.contains("has not answered"), "{words:?}: {said:?}");
        assert!(took < BEFORE, "{words:?} took {took:?}");
    }
    // What was asked to wait is waited for first.
    let (said, took) = run(&["queue", "claim", "q", "--wait-ms", "2s", "--patience", "1s"]);
    assert!(said.exit == 4 && took >= Duration::from_secs(3) && took < BEFORE, "{took:?}: {said:?}");
}

#[test]
fn patience_ends_a_call_to_a_node_that_is_stopped() {
    let house = House::open();
    house.json(&["kv", "put", "k", "1"]);
    let pid = house.pid().unwrap();
    kill_process(pid, Signal::STOP).unwrap();
    let begun = Instant::now();
    let said = house.run(&["kv", "get", "k", "--patience", "1s"]);
    let took = begun.elapsed();
    kill_process(pid, Signal::CONT).unwrap();
    assert!(said.exit == 4 && said.err.contains("has not answered") && took < BEFORE, "{took:?}: {said:?}");
    until("the node answers again", || house.run(&["kv", "get", "k"]).exit == 0);
}
