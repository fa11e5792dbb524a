//! Programs in Rust and the shell that release a key on their way out of an error. The node tells at each effect whether they hold it.

use super::*;

/// `effect NAME` notes whether the task has the key, and fails at the first `write`.
const EFFECT: &str = r#"
export effect='synod why $SYNOD_TASK | grep -q "holds the key" && echo $0 >> calls || echo unguarded >> calls
[ $0 != write ] || [ $(grep -c write calls) -gt 1 ]'
export hold='fence=$(synod step account --hold); trap "synod step account --release $fence" EXIT'
"#;

fn is_held(house: &House, task: &str) -> bool {
    house.ask(&format!("queue why {task}")).to_string().contains("holds the key")
}

/// Works a task off. One that has read must die first, and print the command that repeats its block.
fn complete(house: &House, task: &str, reads: bool, work_off: impl Fn()) {
    work_off();
    if reads {
        let shown = house.ask(&format!("queue show {task}"));
        let reason = shown["history"].as_array().unwrap().last().unwrap()["reason"].as_str().unwrap();
        assert!(shown["state"] == "dead" && reason.contains("`write` would run without the key"), "{shown}");
        house.ask(&reason.rsplit_once("`synod ").unwrap().1.replace(['\'', '`'], ""));
        work_off();
    }
    let shown = house.ask(&format!("queue show {task}"));
    assert_eq!(shown["state"], "done", "{shown}");
}

fn effects(reads: bool) -> Vec<&'static str> {
    ["read", "write"][usize::from(!reads)..].repeat(2)
}

#[test]
fn no_effect_of_a_script_follows_the_release_of_its_key() {
    let (read, write) = (r#"synod step read -- sh -c "$effect" read"#, r#"sh -c "$effect" write"#);
    let (outer, tries) = ("synod step outer --", "synod step outer --retries 1 --backoff 0 --");
    let step = &format!("synod step write -- {write}");
    for (around, first, last) in [
        ("", read, &**step),
        ("", ":", step),
        (outer, read, step),
        (outer, ":", step),
        (outer, ":", write),
        (tries, ":", step),
        (tries, ":", write),
    ] {
        let house = House::open();
        let script = format!("{EFFECT}{around} sh -ec 'eval \"$hold\"; {first}; {last}'");
        complete(&house, &push(&house), false, || drop(drain_with(&house, &[], &script)));
        assert_eq!(
            house.lines("calls"),
            ["read", "write", "write"][usize::from(first != read)..],
            "{script}"
        );
    }
    // The release cannot know of an error outside of a step.
    let house = House::open();
    let script = format!(
        "{EFFECT}eval \"$hold\"; {read}; [ -f calls.seen ] || {{ touch calls.seen; {write}; }}; {step}"
    );
    complete(&house, &push(&house), true, || drop(drain(&house, &script)));
    assert_eq!(house.lines("calls"), effects(true));
}

#[test]
fn a_script_that_goes_on_after_a_failure_frees_its_key() {
    for (around, end) in [("", ""), ("synod step outer --", ""), ("synod step outer --", "|| true")] {
        let house = House::open();
        let task = push(&house);
        let block = format!(r#"{around} sh -ec 'eval "$hold"; synod step write -- false {end}'"#);
        let said = drain(&house, &format!("{EFFECT}{block} || true; synod step go --receive"));
        assert!(said.err.contains("suspended") && !is_held(&house, &task), "{block} {said:?}");
    }
}

#[test]
fn a_script_keeps_its_key_when_the_end_of_its_worker_kills_it() {
    for around in ["synod step slow --", ""] {
        let house = House::open();
        let task = push(&house);
        let script = format!(r#"eval "$hold"; trap exit TERM; {around} sh -c "kill $PPID; exec sleep 100""#);
        let said = drain(&house, &format!("{EFFECT}{script}"));
        assert!(said.err.contains("released") && is_held(&house, &task), "{said:?}");
    }
}

#[test]
fn a_script_whose_child_has_lost_its_key_dies_at_once() {
    let house = House::open();
    let task = push(&house);
    let script = r#"if [ "$body" = top ]; then synod step c --spawn q; synod step c --gather
else synod step account --hold; synod step read -- true; synod step write --retries 0 -- false; fi"#;
    drain(&house, script);
    let child = &house.ask(&format!("queue retry {task}"))["left"][0];
    assert!(house.ask(&format!("queue why {child}")).to_string().contains("has lost the key"));
    assert!(!drain(&house, script).err.contains("attempt 2"));
}

#[test]
fn a_script_waits_again_after_a_timeout_that_it_has_not_handled() {
    for (around, handler, end) in [
        ("", ":", "done"),
        ("synod step outer --retries 1 --backoff 0 --", ":", "done"),
        ("", "synod step undo -- true", "dead"),
    ] {
        let house = House::open();
        let holder = house.ask("queue push others --exclusive account")["task"].to_string();
        let task = house.ask("queue push q --attempts-max 2 --backoff-ms 0")["task"].to_string();
        drain(
            &house,
            &format!(
                "{around} sh -c 'synod step account --hold --timeout 0 || {{ synod queue cancel {holder}; {handler}; exit 1; }}'"
            ),
        );
        assert_eq!(house.ask(&format!("queue show {task}"))["state"], end, "{around} {handler}");
    }
}

#[test]
fn a_script_waits_under_its_key_and_replays_the_release_next_to_a_new_step() {
    let house = House::open();
    let task = push(&house);
    let script = r#"rm -f held; mkfifo held
(eval "$hold"; synod step go --receive; synod step read -- sh -c "$effect" read
 if [ -f again ]; then synod step other -- sh -c "$model" other 3> held & exec 4< held; synod why $SYNOD_TASK; fi
 synod step account --release $fence; wait)
[ -f again ] || ! touch again"#;
    let said = drain(&house, &format!("{EFFECT}{script}"));
    assert!(said.err.contains("suspended") && is_held(&house, &task), "{said:?}");
    house.ask(&format!("queue signal {task} go on"));
    complete(&house, &task, false, || drop(drain(&house, &format!("{EFFECT}{script}"))));
    assert_eq!(house.lines("calls"), ["read", "other"]);
}

#[test]
fn no_effect_in_rust_follows_the_release_of_its_key() {
    let (house, once) = (&House::open(), StepOptions::default());
    for around in [None, Some(once), Some(once.retries(1, Duration::ZERO))] {
        for (reads, is_step) in [(true, true), (false, true), (false, around.is_none())] {
            let (task, books) = (&push(house), &Mutex::new(Vec::new()));
            let effect = |name| async move {
                let mut books = books.lock().unwrap();
                let fails = name == "write" && !books.contains(&name);
                books.push(if is_held(house, task) { name } else { "unguarded" });
                if fails { Err(Failure::new("down")) } else { Ok(Value::Null) }
            };
            let change = |run: Run| async move {
                let fence = run.hold("account").await?;
                if reads {
                    run.step("read", |_| effect("read")).await?;
                }
                let written = if is_step {
                    run.step("write", |_| effect("write")).await
                } else {
                    effect("write").await
                };
                run.release(fence).await.and(written)
            };
            let function = |run: Run| async move {
                match around {
                    Some(options) => run.step_with("outer", options, |_| change(run.clone())).await?,
                    None => change(run.clone()).await?,
                };
                // The last attempt replays all of that.
                let fails =
                    run.step("attempt", |_| async { Ok(run.task().fence) }).await? == run.task().fence;
                run.step("mail", |_| async {
                    if fails { Err(Failure::new("late")) } else { Ok(Value::Null) }
                })
                .await
            };
            block(work(&house.space().agent("heron"), function));
            // The release has followed the failure, which only an operator overrules.
            house.ask(&format!("queue retry {task} --force"));
            block(work(&house.space().agent("heron"), function));
            let books = books.lock().unwrap();
            assert!(
                books.contains(&"write") && !books.contains(&"unguarded"),
                "{around:?} {is_step}: {books:?}"
            );
        }
    }
}

#[test]
fn a_cancelled_script_keeps_its_key_until_its_step_has_ended() {
    let house = House::open();
    push(&house);
    let script = r#"synod step key --hold
synod step write -- sh -c 'trap "" TERM; synod queue cancel $SYNOD_TASK; synod queue push next --exclusive key --json > next'"#;
    let said = drain(&house, script);
    let next: Value = serde_json::from_str(&house.lines("next").concat()).unwrap();
    assert_eq!(next["state"], "waiting", "{said:?}");
    assert_eq!(house.ask(&format!("queue show {}", next["task"]))["state"], "ready");
}

#[test]
fn a_cancelled_function_keeps_its_key_until_it_has_ended_in_rust() {
    [false, true].into_iter().for_each(cancel_under_a_key);
}

fn cancel_under_a_key(is_pushed: bool) {
    let house = &House::open();
    let task = &house.ask(if is_pushed { "queue push q --exclusive key" } else { "queue push q" })["task"];
    let (space, next) = (house.space().agent("heron"), &Mutex::new(Value::Null));
    let function = |run: Run| async move {
        if !is_pushed {
            run.hold("key").await?;
        }
        let write = |_| async {
            house.ask(&format!("queue cancel {task}"));
            *next.lock().unwrap() = house.ask("queue push next --exclusive key");
            Ok(())
        };
        run.step("write", write).await
    };
    block(async {
        let claimed = space.queue().claim("q", Claim::default()).await.unwrap().remove(0);
        space.queue().run(claimed, function).await.unwrap();
    });
    let next = next.lock().unwrap();
    assert_eq!(next["state"], "waiting");
    assert_eq!(house.ask(&format!("queue show {}", next["task"]))["state"], "ready");
}

#[test]
fn a_release_waits_for_the_jobs_that_were_started_under_its_key() {
    let house = House::open();
    let task = push(&house);
    let script = r#"mkfifo begun released
synod step earlier -- cat released &
fence=$(synod step key --hold); synod queue push next --exclusive key
synod step write -- sh -c 'echo > begun; synod queue claim next --wait-ms 3s --json > claimed; :' &
cat begun; synod step key --release $fence; echo > released; wait"#;
    let said = drain(&house, script);
    let claimed: Value = serde_json::from_str(&house.lines("claimed").concat()).unwrap();
    assert_eq!(claimed["tasks"], json!([]), "{said:?}");
    assert!(!said.err.contains("still running"), "{said:?}");
    assert_eq!(house.ask(&format!("queue show {task}"))["state"], "done");
}
