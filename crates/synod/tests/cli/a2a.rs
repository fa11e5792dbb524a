//! `synod a2a`, and a call from Rust. The official clients and servers are in the tests of the SDK for Python.

use crate::common::block;
use crate::common::child::{Running, Tested, search_path};
use crate::house::House;
use crate::keep::{keep, sleeps};
use serde_json::json;
use synod_a2a::Remote;
use synod_client::{Claim, Failure, Run};

/// Exposes a queue, and returns its address. The token of the caller `ann` is in the file of that name.
fn expose(house: &House, queue: &str) -> String {
    house.ask("a2a token ann --out ann");
    house.ask(&format!("a2a expose {queue} --description Helps"))["url"].as_str().unwrap().to_owned()
}

#[test]
fn a_call_wakes_a_coding_agent_that_sleeps() {
    let house = House::open();
    let url = expose(&house, "for/wren");
    let _keeper = keep(&house, "wren", "synod work for/wren --as wren --drain --text -- sed 's/^/fixed: /'");
    sleeps(&house, "wren", "nothing waits");
    let said = house.run(&["a2a", "call", &url, "the login", "--token-file", "ann"]);
    assert_eq!((said.exit, said.out.trim()), (0, "fixed: the login"), "{said:?}");
}

#[test]
fn a_function_in_rust_passes_on_a_question_and_makes_one_remote_task() {
    let house = House::open();
    let url = expose(&house, "inner");
    let script =
        r#"set -e; text=$(cat); branch=$(synod step Which? --ask --to caller); echo "$text on $branch""#;
    let mut worker = house.command(&["work", "inner", "--text", "--", "sh", "-c", script]);
    let _worker = Running::start(worker.env("PATH", search_path()));
    let (space, bearer) = (house.space().agent("heron"), format!("Bearer {}", house.lines("ann")[0]));
    let remote = &Remote::new(&url, &[("authorization", &bearer)]).unwrap();
    let function = |run: Run| async move { remote.call_in(&run, &json!("review")).await };
    let run = || {
        block(async {
            let task = space.queue().claim("outer", Claim::default()).await.unwrap().remove(0);
            space.queue().run(task, &function).await.unwrap();
        });
    };
    let task = house.ask("queue push outer 1")["task"].take();
    run();
    assert_eq!(house.ask(&format!("queue show {task}"))["question"], "Which?");
    house.ask(&format!("queue answer {task} main"));
    run();
    assert_eq!(house.ask(&format!("queue show {task}"))["result"], "review on main");
    assert_eq!(house.ask("queue list inner")["tasks"].as_array().unwrap().len(), 1);
}

#[test]
fn a_function_in_rust_knows_its_call_passes_on_its_trace_and_rejects() {
    const TRACE: &str = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
    let house = House::open();
    let (url, space) = (expose(&house, "q"), house.space().agent("heron"));
    let mut call =
        house.command(&["a2a", "call", &url, "{almost", "--token-file", "ann", "--metadata", r#"{"m":1}"#]);
    let function = |run: Run| async move {
        let (caller, body) =
            (run.caller().filter(|_| run.conversation().is_some()).unwrap(), run.task().body());
        run.space().call("queue", "push", &json!({"queue": "next"})).await?;
        Err::<(), _>(Failure::rejected(format!("{caller} {}", body["requestMetadata"])))
    };
    let said = std::thread::scope(|scope| {
        let said = scope.spawn(|| {
            call.envs([("BAGGAGE", "user=7"), ("TRACEPARENT", TRACE), ("TRACESTATE", "a=1")])
                .output()
                .unwrap()
                .stderr
        });
        block(async {
            let waiting = Claim { wait_ms: 30_000, ..Claim::default() };
            let task = space.queue().claim("q", waiting).await.unwrap().remove(0);
            space.queue().run(task, &function).await.unwrap();
        });
        String::from_utf8(said.join().unwrap()).unwrap()
    });
    assert!(said.contains(r#"rejected the task: ann {"m":1}"#) && said.contains("sent as text"), "{said}");
    let next = house.ask("queue claim next")["tasks"][0].take();
    assert_eq!((&next["tracestate"], &next["baggage"]), (&json!("a=1"), &json!(null)));
}

#[test]
fn mistakes_are_explained_and_leave_no_file() {
    let house = House::open();
    let url = expose(&house, "q");
    for (words, text) in [
        (&["token", "owner", "--out", "new"][..], "has the role admin; give the caller another name"),
        (&["token", "ben", "--out", "new", "--ttl", "soon"], "a duration such as 30s"),
        (&["token", "ben", "--out", "ann"], "name a file that does not exist yet"),
        (&["unexpose", "other"], "`other` is not exposed"),
        (&["expose", "q"], "--description"),
        (&["call", &url, "hello"], "401 Unauthorized; give a token that the agent accepts"),
        (&["call", &url, "hello", "--header", "x-key"], "--header needs a token"),
        (&["call", &url, "hello", "--metadata", "[]"], "--metadata is no JSON object"),
        (&["expose", "q", "--description", "d", "--input-mode", "pdf"], "`pdf` is no media type"),
    ] {
        let said = house.run(&[&["a2a"], words].concat());
        assert!(said.exit != 0 && said.err.contains(text), "{said:?}");
    }
    assert!(!house.path().join("new").exists());
}
