//! A member serves a space that it does not hold, in every protocol.

use super::{Placed, ask, call};
use crate::common::client::{Client, bytes, find};
use crate::common::{LONG, until};
use crate::hosts::isolated;
use rustix::process::Signal;
use serde_json::{Value, json};
use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::sync::Barrier;
use synod_core::catalogue;

/// A response that is read as it comes.
struct Stream(TcpStream, String);

impl Stream {
    fn open(
        dir: &Path,
        token: &str,
        method: &str,
        path: &str,
        headers: &[(&str, &str)],
        body: &str,
    ) -> Stream {
        let mut socket = TcpStream::connect(find(dir).unwrap().0).unwrap();
        socket.set_read_timeout(Some(LONG)).unwrap();
        socket.write_all(&bytes(token, method, path, headers, body)).unwrap();
        Stream(socket, String::new())
    }

    /// Reads until this text has come; false if the connection ends first.
    fn has(&mut self, text: &str) -> bool {
        let (mut piece, begun) = ([0; 4_096], std::time::Instant::now());
        while !self.1.contains(text) {
            assert!(begun.elapsed() < LONG, "no `{text}` in {}", self.1);
            match self.0.read(&mut piece) {
                Ok(length @ 1..) => self.1 += &String::from_utf8_lossy(&piece[..length]),
                Err(error) if error.kind() == std::io::ErrorKind::WouldBlock => {
                    panic!("no `{text}` in {}", self.1)
                }
                _ => return false,
            }
        }
        true
    }
}

/// The end of a whole response in chunks.
const WHOLE: &str = "\r\n0\r\n\r\n";

fn token(all: &Placed, nth: usize, line: &str) -> String {
    all.json(nth, &format!("{line} --space default"))["token"].as_str().unwrap().to_owned()
}

#[test]
fn a_member_without_the_space_serves_every_protocol_with_the_tokens_of_that_space() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let all = Placed::with(dir.path(), 4, 0, &["--redis", "127.0.0.1:0"]);
        let nth = all.stranger("default");
        // These clients do not retry, so the leadership has to stay where it is.
        let leader = all.id(all.holders("default")[0]);
        all.json(nth, &format!("cluster transfer {leader}"));
        all.at(nth).get("default");
        let (data, wren) = (&all.dirs[nth], token(&all, nth, "agent token wren"));
        let client = |token: &str| Client::new(data, "wren").with_token(token);
        let get = |token: &str, path: &str| client(token).text("GET", path, &[], "").unwrap();

        let mut events = Stream::open(data, &wren, "GET", "/v1/default/events", &[], "");
        assert!(events.has("200 OK"));
        let claim = r#"{"queue":"work","wait_ms":50000}"#;
        let mut waits = Stream::open(data, &wren, "POST", "/v1/default/queue/claim", &[], claim);
        until("a wait", || ask(&mut all.client(), "default", "space/waits").json["waits"].get(0).map(drop));
        let pushed =
            client(&wren).surely("queue/push", "p", &json!({"queue": "work", "body": "a patch"})).yes();
        assert!(waits.has("a patch") && waits.has("synod-leader") && events.has("queue.pushed"));
        let blob = all.put_blob(nth, "default", 3 << 20);
        assert_eq!(all.get_blob(nth, "default", &blob), 3 << 20);
        for (path, text) in [
            (&*format!("/v1/default/kv/get?key=a&at={}", pushed["index"]), r#""value":7"#),
            ("/v1/default/kv/get?key=a&stale=ok", r#""value":7"#),
            (&format!("/v1/default/blob/{blob}/copies"), "holders"),
            ("/console/session", r#"["default"]"#),
            ("/console/cluster", "leader"),
            (&format!("/console/lives?space=default&task={}&last={}", pushed["task"], pushed["index"]), "{"),
            ("/metrics", r#"synod_index{space="default"}"#),
            ("/spaces", r#"["default"]"#),
            ("/cluster", "placement"),
        ] {
            let (status, body) = get(&wren, path);
            assert!(status == 200 && body.contains(text), "{path}: {status} {body}");
            assert_eq!(get("wrong", path).0, 401, "{path}");
        }
        assert_eq!([get(&wren, "/copy").0, get(&wren, "/v1/none/kv/get?key=a").0], [403, 404]);
        assert_eq!(get(&find(data).unwrap().1, "/console/events?space=_cluster").0, 401);

        let mut redis = crate::wire::Client::connect(&crate::wire::find(data).unwrap().0).unwrap();
        redis.expect(&[(&format!("AUTH {wren}"), "+OK"), ("INCR n", ":1")]);

        let accepts = ("accept", "application/json, text/event-stream");
        let rpc = |method: &str, params: Value| {
            json!({"jsonrpc": "2.0", "id": 1, "method": method, "params": params}).to_string()
        };
        let hello = json!({"protocolVersion": "2025-06-18", "capabilities": {}, "clientInfo": {"name": "test", "version": "1"}});
        let mut mcp = Stream::open(data, &wren, "POST", "/mcp", &[accepts], &rpc("initialize", hello));
        assert!(mcp.has("serverInfo"));
        let headers = [
            accepts,
            ("mcp-session-id", mcp.1.lines().find_map(|it| it.strip_prefix("mcp-session-id: ")).unwrap()),
        ];
        let ready = r#"{"jsonrpc":"2.0","method":"notifications/initialized"}"#;
        assert!(Stream::open(data, &wren, "POST", "/mcp", &headers, ready).has("202"));
        let join = rpc("tools/call", json!({"name": "join", "arguments": {"name": "wren"}}));
        assert!(Stream::open(data, &wren, "POST", "/mcp", &headers, &join).has("wren@"));
        let mut notices = Stream::open(data, &wren, "GET", "/mcp", &headers, "");
        assert!(notices.has("200 OK"));

        all.json(nth, "a2a expose review --description Reviews --public --space default");
        let (ann, agent) = (token(&all, nth, "a2a token ann"), "/a2a/default/review/");
        assert!(get("", agent).1.contains("http://localhost/a2a/default/review/"));
        let message = json!({"messageId": "m", "role": "ROLE_USER", "parts": [{"text": "a patch"}]});
        let mut called = Stream::open(
            data,
            &ann,
            "POST",
            agent,
            &[("a2a-version", "1.0")],
            &rpc("SendMessage", json!({"message": message})),
        );
        let held = client(&wren)
            .surely("queue/claim", "c", &json!({"queue": "review", "wait_ms": 50_000}))
            .yes()["tasks"][0]
            .take();
        client(&wren)
            .surely(
                "queue/finish",
                "f",
                &json!({"task": held["task"], "fence": held["fence"], "result": "fine"}),
            )
            .yes();
        assert!(called.has(r#"{"text":"fine"}"#));
        assert_eq!(get(&ann, "/cluster").0, 403);

        token(&all, nth, "agent token wren");
        assert_eq!(get(&wren, "/v1/default/kv/get?key=a").0, 401);
        assert!(events.has("unauthenticated") && !notices.has(WHOLE));

        // A stream from a member that hangs breaks off.
        let mut events = Stream::open(data, &find(data).unwrap().1, "GET", "/v1/default/events", &[], "");
        assert!(events.has("\r\n\r\n"));

        all.signal(leader.parse::<usize>().unwrap() - 1, Signal::STOP);
        assert!(!events.has(WHOLE) && !all.folder(nth, "default").exists());
    });
}

#[test]
fn every_verb_gets_the_answer_that_a_holder_gives() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let all = Placed::with(dir.path(), 4, 2, &[]);
        let (mut near, mut far) = (all.at(all.holders("customer-0")[0]), all.at(all.stranger("customer-1")));
        for spec in catalogue::commands().chain(catalogue::queries()).filter(|it| it.is_public()) {
            let (verb, mut fields) = (
                format!("{}/{}", spec.machine, spec.verb),
                serde_json::from_str::<Value>(spec.example).unwrap(),
            );
            fields.as_object_mut().unwrap().remove("wait_ms");
            let answers = [(&mut near, "customer-0"), (&mut far, "customer-1")]
                .map(|(it, space)| call(it, space, &verb, &verb, &fields));
            assert_eq!(answers[0].code(), answers[1].code(), "{verb}: {answers:?}");
        }
    });
}

#[test]
fn members_that_create_one_name_at_once_get_one_space_also_after_its_deletion() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let all = Placed::with(dir.path(), 6, 0, &[]);
        for _ in 0..4 {
            let together = &Barrier::new(6);
            std::thread::scope(|scope| {
                for (nth, mut client) in (0..6).map(|nth| (nth, all.at(nth))) {
                    scope.spawn(move || {
                        together.wait();
                        call(&mut client, "new", "kv/increment", &nth.to_string(), &json!({"key": "a"})).yes()
                    });
                }
            });
            all.settle();
            assert!((0..6).all(|nth| all.at(nth).get("new") == Some(6)));
            all.json(all.stranger("new"), "space delete new --agreed");
            until("the deletion", || all.holders("new").is_empty().then_some(()));
            // A table sends this header, so that no write brings a dropped shard back.
            let write = |it: &mut Client| {
                it.exchange("POST", "/v1/new/kv/increment", &[("synod-no-create", "1")], r#"{"key":"a"}"#)
            };
            assert_eq!(all.client().until_answered("a refusal", write).status, 404);
            assert!((0..6).all(|nth| ask(&mut all.at(nth), "new", "kv/get?key=a").status == 404));
        }
    });
}

#[test]
fn streams_of_a_space_that_moves_break_off_without_an_error_and_continue_from_their_cursors() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let all = Placed::with(dir.path(), 4, 0, &[]);
        let (nth, owner) = (all.holders("default")[0], find(&all.dirs[0]).unwrap().1);
        let publish = |text: &str| {
            call(&mut all.client(), "default", "topic/publish", text, &json!({"topic": "news", "body": text}))
                .yes()
        };
        call(&mut all.client(), "default", "topic/create", "news", &json!({"topic": "news"})).yes();
        let paths = [("topic/subscribe?topic=news", r#""body":"#), ("events", "synod.topic.published")];
        let open = |path: &str, headers: &[(&str, &str)]| {
            Stream::open(&all.dirs[nth], &owner, "GET", &format!("/v1/default/{path}"), headers, "")
        };
        let mut streams = paths.map(|(path, _)| open(path, &[]));
        assert!(streams.iter_mut().all(|it| it.has("200 OK")));
        publish("first");
        assert!(streams.iter_mut().zip(paths).all(|(it, (_, text))| it.has(text)));
        all.json(nth, &format!("cluster transfer {}", all.id(nth)));
        let mut waits = open("topic/read?topic=news&from=1&wait_ms=60000", &[]);
        all.json(nth, &format!("cluster drain {}", all.id(nth)));
        assert!(waits.has("\r\n") && !waits.1.contains("200 OK"), "{}", waits.1);
        publish("second");
        for (mut old, (path, text)) in streams.into_iter().zip(paths) {
            assert!(!old.has("event: end") && !old.has(WHOLE), "{}", old.1);
            let cursor = old.1.lines().rev().find_map(|line| line.strip_prefix("id: ")).unwrap();
            let mut new = open(path, &[("last-event-id", cursor)]);
            assert!(new.has(text) && new.1.matches(text).count() == 1, "{}", new.1);
        }
    });
}
