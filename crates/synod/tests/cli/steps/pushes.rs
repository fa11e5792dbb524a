//! Commands that a script or a durable function sends belong to its task, whichever worker holds it, and whatever else that holds.

use super::*;

fn listed(house: &House, words: &str) -> Vec<Value> {
    house.ask(&format!("queue list {words}"))["tasks"].as_array().unwrap().clone()
}

#[test]
fn the_key_of_a_step_is_used_once_by_all_workers() {
    for command in [
        "synod queue push letters --request-key $SYNOD_STEP_KEY",
        "synod queue push letters --request-key $SYNOD_STEP_KEY-first",
        r#"echo '[{"queue.push":{"queue":"letters"}}]' | synod txn - --request-key $SYNOD_STEP_KEY"#,
    ] {
        let house = House::open();
        let task = house.ask("queue push q top --attempts-max 1 --labels tenant=1")["task"].to_string();
        std::fs::write(house.path().join("send.sh"), format!("{command}\n[ -e sent ] || ! touch sent"))
            .unwrap();
        drain_with(&house, &["--as", "heron"], "synod step send -- sh -e send.sh");
        house.ask(&format!("queue retry {task}"));
        let said = drain_with(&house, &["--as", "magpie"], "synod step send -- sh -e send.sh");
        assert_eq!(house.ask(&format!("queue show {task}"))["state"], "done", "{said:?}");
        assert_eq!(listed(&house, "letters").len(), 1, "{command}");
    }
}

#[test]
fn a_push_joins_the_run_although_its_agent_holds_another_task() {
    for terms in ["--labels tenant=1", "--account ada", "--budget 1"] {
        let house = House::open();
        let task = house.ask(&format!("queue push q top {terms}"))["task"].clone();
        house.ask("queue push other");
        let script = r#"synod queue claim other
            synod queue push letters 1.10
            echo '[{"body":1.10}]' | synod queue push-all letters -
            synod step letter -- sh -c 'synod queue push letters 1.10 --request-key $SYNOD_STEP_KEY'
            synod queue push letters 1.10 --request-key daily
            echo '[{"queue.push":{"queue":"letters","body":1.10}}]' | synod txn -
            synod step others -- sh -ec '
                synod queue push unrelated --as magpie --request-key $SYNOD_STEP_KEY
                synod queue push unrelated --space elsewhere --as magpie --request-key $SYNOD_STEP_KEY'"#;
        let said = drain(&house, script);
        assert_eq!(house.ask(&format!("queue show {task}"))["state"], "done", "{said:?}");
        let show = |it: &Value| house.run(&["queue", "show", &it["task"].to_string(), "--json"]).out;
        let letters: Vec<_> = listed(&house, "letters").iter().map(show).collect();
        let is_right =
            |it: &&String| it.contains(&format!(r#""parent":{task},"#)) && it.contains(r#""body":1.10"#);
        assert_eq!(letters.iter().filter(is_right).count(), 5, "{terms}: {letters:?}");
        let others: Vec<_> = listed(&house, "unrelated").iter().map(show).collect();
        assert!(others.len() == 1 && !others.concat().contains(r#""parent""#), "{others:?}");
    }
}

#[test]
fn several_tasks_share_a_request_key_of_the_script() {
    let house = House::open();
    house.ask("queue push q --labels tenant=1");
    house.ask("queue push q --labels tenant=2");
    drain_with(&house, &["--as", "heron"], "synod queue push reports --request-key daily");
    assert_eq!((listed(&house, "q --state done").len(), listed(&house, "reports").len()), (2, 1));
}

#[test]
fn a_script_that_has_lost_its_lease_cannot_use_the_key_of_its_step() {
    let house = House::open();
    let task = push(&house);
    let fence = &house.ask("queue claim q --as heron")["tasks"][0]["fence"];
    house.ask(&format!("queue release {task} {fence} --as heron"));
    let mut command = house.command(&["queue", "push", "letters", "--request-key", "k1"]);
    command.envs([
        ("SYNOD_TASK", &*task),
        ("SYNOD_QUEUE", "q"),
        ("SYNOD_AGENT", "heron"),
        ("SYNOD_HOLDER", "default/heron"),
        ("SYNOD_STEP_KEY", "k1"),
    ]);
    let said = Said::from(command.output().unwrap());
    assert!(said.exit != 0 && said.err.contains("is not leased to you"), "{said:?}");
}

#[test]
fn every_command_with_the_key_of_a_step_is_used_once_or_names_the_risk() {
    let stages = r#"echo '{"pipeline":"p","stages":[{"name":"a"}]}' > p.json; synod pipeline define p.json"#;
    for command in ["synod blob put --content hello", stages] {
        let house = House::open();
        let task = house.ask("queue push q --attempts-max 1")["task"].to_string();
        let send =
            format!("{command} --json --request-key $SYNOD_STEP_KEY >> replies\n[ -e sent ] || ! touch sent");
        std::fs::write(house.path().join("send.sh"), send).unwrap();
        drain_with(&house, &["--as", "heron"], "synod step send -- sh -e send.sh");
        house.ask(&format!("queue retry {task}"));
        drain_with(&house, &["--as", "magpie"], "synod step send -- sh -e send.sh");
        let replies: Vec<Value> = house.lines("replies").iter().map(|it| it.parse().unwrap()).collect();
        assert!(replies.len() == 2 && replies[0]["index"] == replies[1]["index"], "{replies:?}");
    }
    let in_table = "dht increment sums n --request-key $SYNOD_STEP_KEY";
    let elsewhere = "kv increment n --space elsewhere --request-key $SYNOD_STEP_KEY";
    let own_key = "kv increment n --request-key invoice-17";
    for command in [in_table, elsewhere, own_key] {
        let house = House::open();
        house.ask("dht create sums");
        push(&house);
        let send = format!("synod {command}");
        let script = format!(
            "synod step send -- sh -c '{send} 2> said; echo $? > exits; {send} --as sums 2>> said; echo $? >> exits'"
        );
        drain_with(&house, &[], &script);
        assert_eq!(house.lines("exits"), ["2", "0"], "{command}");
        assert_eq!(
            house.lines("said").concat().matches("another worker would repeat").count(),
            1,
            "{command}"
        );
    }
}

#[test]
fn in_rust_the_key_of_a_step_is_used_once_by_all_workers_and_pushes_join_the_run() {
    let house = House::open();
    let task = house.ask("queue push q --backoff-ms 0 --labels tenant=1")["task"].clone();
    for (name, fails) in [("heron", true), ("magpie", false)] {
        house.ask("queue push other");
        house.ask(&format!("queue claim other --as {name}"));
        let worker = &house.space().agent(name);
        let function = |run: Run| async move {
            let space = run.space().clone();
            let send = |step: synod_client::RunningStep| async move {
                let key = step.key().await?;
                drop(step);
                let push = r#"{"queue":"letters"}"#;
                worker.request("queue", "push").body(push).key(Some(&key)).send().await?;
                let both = format!(r#"{{"commands":[{{"queue.push":{push}}}]}}"#);
                space.send_txn(&both, Some(&format!("{key}-more"))).await?;
                // Keys that are not made from that of a step remain those of the agent.
                worker
                    .request("kv", "increment")
                    .body(r#"{"key":"once"}"#)
                    .key(Some(&format!("n-{key}")))
                    .send()
                    .await?;
                space.request("kv", "increment").body(r#"{"key":"each"}"#).key(Some("own")).send().await?;
                if fails { Err(Failure::new("lost")) } else { Ok(()) }
            };
            run.step("send", send).await
        };
        block(async {
            let claimed = worker.queue().claim("q", Claim::default()).await.unwrap().remove(0);
            worker.queue().run(claimed, function).await.unwrap();
        });
    }
    assert_eq!(house.ask(&format!("queue show {task}"))["state"], "done");
    assert_eq!((listed(&house, "letters").len(), listed(&house, "letters --label tenant=1").len()), (2, 2));
    assert_eq!(["once", "each"].map(|key| house.ask(&format!("kv get {key}"))["value"].take()), [1, 2]);
}

#[test]
fn a_push_under_another_name_warns_if_it_leaves_a_run() {
    for (terms, warnings) in
        [("--labels tenant=1", 1), ("--account ada", 1), ("--budget 1", 1), ("--priority 1", 0)]
    {
        let house = House::open();
        let task = house.ask(&format!("queue push q top {terms}"))["task"].clone();
        let script = "synod queue push alone --as magpie 2> said
            synod queue push letters --as magpie --request-key k --parent $SYNOD_TASK 2>> said
            synod queue push alone --as magpie --space elsewhere 2>> said";
        drain(&house, script);
        assert_eq!(house.lines("said").concat().matches("under another name").count(), warnings, "{terms}");
        let parent = |queue: &str| {
            house.ask(&format!("queue show {}", listed(&house, queue)[0]["task"]))["parent"].take()
        };
        assert_eq!(["alone", "letters"].map(parent), [Value::Null, task], "{terms}");
    }
}

#[test]
fn in_rust_the_next_worker_does_not_get_the_lock_of_the_one_before() {
    let house = House::open();
    push(&house);
    for name in ["heron", "magpie"] {
        let worker = &house.space().agent(name);
        let acquire = |step: synod_client::RunningStep| async move {
            let lock = r#"{"names":["door"]}"#;
            let got = worker.request("lock", "acquire").body(lock).key(Some(&step.key().await?)).send().await;
            assert_eq!(got.is_err_and(|error| error.is("held")), name == "magpie");
            Err::<(), _>(Failure::new("lost"))
        };
        block(async {
            let claimed = worker.queue().claim("q", Claim::default()).await.unwrap().remove(0);
            worker
                .queue()
                .run(claimed, |run: Run| async move { run.step("lock", acquire).await })
                .await
                .unwrap();
        });
    }
    assert_eq!(house.ask("queue list q")["tasks"][0]["attempts"], 2);
}

#[test]
fn a_cancel_by_label_ends_chains_that_push_while_it_runs() {
    let house = House::open();
    house.ask("space set generations_max 0");
    house.ask("space set descendants_max 0");
    for round in 0..10 {
        house.ask(&format!("queue push q --labels round={round}"));
        std::thread::scope(|scope| {
            scope.spawn(|| {
                let worker = house.space().agent("heron");
                block(async {
                    for _ in 0..20_000 {
                        let claimed = worker.call("queue", "claim", &json!({"queue": "q"})).await.unwrap();
                        let Some(held) = claimed["tasks"].get(0) else { return };
                        let finish = json!({"task": held["task"], "fence": held["fence"]});
                        let next =
                            json!({"commands": [{"queue.finish": finish}, {"queue.push": {"queue": "q"}}]});
                        if worker.send_txn(&next.to_string(), None).await.is_err() {
                            return;
                        }
                    }
                });
            });
            let of_round = format!("--label round={round}");
            until("the chain runs", || !listed(&house, &format!("{of_round} --state done")).is_empty());
            until("a cancel succeeds", || {
                house.run(&["queue", "cancel", "--label", &format!("round={round}")]).exit == 0
            });
            let stats = house.ask("queue stats q");
            assert_eq!([&stats["ready"], &stats["leased"]], [0, 0], "{stats}");
        });
    }
}

#[test]
fn in_rust_a_method_of_several_commands_refuses_a_request_key() {
    let house = House::open();
    house.ask("text write notes --content old");
    block(async {
        let keyed = house.space().agent("heron").with_key("once");
        let mut text = keyed.text().copy("notes").await.unwrap();
        let mut doc = synod_client::DocCopy::new("doc", "heron@here").unwrap();
        for error in [
            keyed.text().sync(&mut text).await.err(),
            keyed.doc().sync(&mut doc).await.err(),
            keyed.blob().put_bytes("hello", &synod_client::About::default()).await.err(),
            keyed.dht("t").create(None).await.err(),
            keyed.dht("t").drop_table().await.err(),
        ] {
            assert!(error.unwrap().to_string().contains("takes no request key"));
        }
    });
}

#[test]
fn a_guard_is_refused_where_it_would_have_no_effect() {
    let house = House::open();
    for line in [
        "schedule every s 1h -- queue push q --if-lock a@5",
        "queue cancel --label a=1 --if-term a@5",
        "queue cancel --label a=1 --key k",
        "schedule every s 1h -- queue push q --key k",
        "ballot cast 1 yes --sign --request-key k",
        "ballot cast 1 yes --sign --if-term a@5",
    ] {
        let said = house.run(&line.split(' ').collect::<Vec<_>>());
        let option = if line.ends_with("key k") { "--request-key" } else { "--if-term" };
        assert!(said.exit == 2 && said.err.contains(option), "{said:?}");
    }
}
