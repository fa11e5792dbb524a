//! Durable steps from the command line and from Rust, with killed workers and nodes.

mod batches;
mod cancels;
mod doubts;
mod erased;
mod keys;
mod pushes;
mod scripts;

use crate::common::block;
use crate::common::child::{Said, search_path};
use crate::house::{House, until};
use serde_json::{Value, json};
use std::sync::Mutex;
use std::time::Duration;
use synod_client::verbs::queue::FinishUsage;
use synod_client::{Claim, Failure, Ran, Run, RunOptions, Space, StepOptions};

/// Runs a script for each task of `q` until none is ready. `model WORD` counts a call in the file `calls`.
fn worker(house: &House, flags: &[&str], script: &str) -> std::process::Command {
    let script = format!("set -e; body=$(cat); model='echo $0 >> calls; echo $0'\n{script}");
    let mut command =
        house.command(&[&["work", "q", "--drain", "--raw"], flags, &["--", "sh", "-c", &script]].concat());
    command.env("PATH", search_path()).current_dir(house.path());
    command
}

fn drain_with(house: &House, flags: &[&str], script: &str) -> Said {
    Said::from(worker(house, flags, script).output().unwrap())
}

fn drain(house: &House, script: &str) -> Said {
    drain_with(house, &[], script)
}

fn push(house: &House) -> String {
    house.ask("queue push q top --backoff-ms 0")["task"].to_string()
}

fn state_of(house: &House, task: &str) -> Value {
    house.ask(&format!("queue show {task}"))["state"].clone()
}

/// Runs a function with a grace period until its task has ended, and returns the state of that task.
fn state_after<Fut>(house: &House, task: &str, function: impl Fn(Run) -> Fut + Copy) -> Value
where
    Fut: Future<Output = Result<(), Failure>>,
{
    let (space, options) =
        (house.space().agent("heron"), RunOptions::default().cancel_grace(Duration::from_secs(600)));
    block(async {
        while let Some(claimed) = space.queue().claim("q", Claim::default()).await.unwrap().pop() {
            space.queue().run_with(claimed, options, function).await.unwrap();
        }
    });
    state_of(house, task)
}

const RESEARCH: &str = r#"
[ "$body" = top ] || exec synod step search --usage '{"cost":1000}' -- sh -c "$model" "found-$body"
synod step plan -- sh -c "$model" plan > /dev/null
for n in 1 2 3 4 5; do synod step search --spawn q --body $n > /dev/null; done
found=$(synod step search --gather)
[ $SYNOD_ATTEMPT -gt 1 ] || kill -9 $$
draft=$(synod step write --emit -- sh -c "$model" draft)
answer=$(synod step "Publish $draft?" --ask --option yes --option no)
echo $answer $found"#;

#[test]
fn a_script_with_five_subtasks_a_crash_and_an_approval_makes_seven_calls() {
    let mut house = House::open();
    let task = push(&house);
    let said = drain(&house, RESEARCH);
    assert!(said.exit == 0 && said.err.contains("suspended"), "{said:?}");
    house.kill();
    house.start();
    house.ask(&format!("queue answer {task} yes"));
    drain(&house, RESEARCH);
    let shown = house.ask(&format!("queue show {task}"));
    assert_eq!(shown["result"], r#"yes "found-1" "found-2" "found-3" "found-4" "found-5""#, "{shown}");
    assert_eq!((house.lines("calls").len(), &shown["usage"]), (7, &json!({"cost": 5000})));
    assert_eq!(house.run(&["queue", "follow", &task]).out, "draft\n");
    let (tree, shown) = (house.run(&["queue", "tree", &task]).out, house.run(&["queue", "show", &task]).out);
    assert!(tree.contains("$0.05") && tree.matches("· ").count() == 5, "{tree}");
    assert!(shown.contains("search (5)") && shown.contains("Publish draft?"), "{shown}");
    house.ask(&format!("queue retry {task} --from write"));
    drain(&house, RESEARCH);
    assert_eq!(house.lines("calls")[7..], ["draft"]);
}

#[test]
fn a_loop_stops_within_one_step_of_its_budget() {
    ["1", "yes"].into_iter().for_each(stop_and_go_on);
}

fn stop_and_go_on(answer: &str) {
    let house = House::open();
    let task = push(&house);
    house.ask(&format!("fleet budget task {task} --calls 3"));
    let script =
        r#"for n in 1 2 3 4 5; do synod step think --usage '{"calls":1}' -- sh -c "$model" $n; done"#;
    drain(&house, script);
    assert_eq!(house.lines("calls"), ["1", "2", "3"]);
    let question = house.ask("queue list fleet --state parked")["tasks"][0]["task"].to_string();
    assert!(house.run(&["why", &task]).out.contains(&format!("synod answer {question} yes")));
    assert_eq!(house.run(&["answer", &question, answer]).exit, 0);
    drain(&house, script);
    assert_eq!(house.lines("calls"), ["1", "2", "3", "4", "5"]);
}

#[test]
fn parallel_steps_of_the_shell_reserve_first_and_may_settle_themselves() {
    let house = House::open();
    let task = house.ask("queue push q --budget $1 --unattended")["task"].to_string();
    let script = r#"export real='{"cost":"$0.25"}'; for n in 1 2 3 4 5 6 7 8; do
        synod step s$n --usage '{"cost":"$0.30"}' -- sh -c 'echo >> calls; synod fleet settle $real $SYNOD_HOLD' &
    done; wait; exit 75"#;
    drain(&house, script);
    let shown = house.ask(&format!("queue show {task}"));
    assert_eq!((house.lines("calls").len(), &shown["usage"]["cost"]), (4, &json!(100_000)));
    assert_eq!(shown["state"], "cancelled");
}

#[test]
fn a_task_is_given_back_only_after_its_parallel_steps() {
    let stop = r#"synod step a --usage '{"cost":"$1"}' -- true; synod step b -- true 2> seen"#;
    let wait = "synod step out -- synod step nap --sleep 1h";
    for (other, seen) in [(stop, "grep -qs used seen"), (wait, "synod queue steps $SYNOD_TASK | grep -q nap")]
    {
        let house = House::open();
        let task = house.ask("queue push q --budget $1")["task"].to_string();
        let slow = format!("echo > begun; for n in $(seq 99999); do {seen} && break; done; printf paid");
        drain(
            &house,
            &format!("mkfifo begun; synod step slow -- sh -c '{slow}' & cat begun; {other}; wait; exit 75"),
        );
        assert_eq!(house.ask(&format!("queue steps {task} --name slow"))["steps"][0]["result"], "paid");
        assert_eq!(house.ask(&format!("queue show {task}"))["state"], "waiting");
    }
}

#[test]
fn the_overview_shows_steps_and_children() {
    let house = House::open();
    let task = push(&house);
    let fence = house.ask("queue claim q --as heron")["tasks"][0]["fence"].to_string();
    house.ask(&format!("queue push q --step search --parent {task} --fence {fence} --as heron"));
    let (status, why) = (house.run(&["status"]).out, house.run(&["why", &task]).out);
    assert!(
        status.contains("steps 1, children 1") && why.contains("unfinished children: 1"),
        "{status}{why}"
    );
}

#[test]
fn pages_of_steps_go_beyond_the_numbers_of_the_space() {
    let house = House::open();
    let task = push(&house);
    let fence = house.ask("queue claim q")["tasks"][0]["fence"].to_string();
    (0..10).for_each(|n| drop(house.ask(&format!("queue step {task} {fence} s{n} --result {n}"))));
    let next = house.ask(&format!("queue steps {task} --limit 9"))["next"].to_string();
    assert_eq!(house.ask(&format!("queue steps {task} --after {next}"))["steps"][0]["result"], 9);
}

#[test]
fn a_key_stays_across_attempts_and_a_failure_is_not_recorded() {
    let house = House::open();
    let task = push(&house);
    let script = r#"pay='echo $SYNOD_STEP_KEY >> keys; printf "\377"; [ $SYNOD_ATTEMPT = 2 ]'
synod step pay -- sh -c "$pay" > paid
synod step nap --sleep 1 || [ $? = 75 ] && synod step pay --occurrence 1 -- sh -c "$pay" | cmp - paid"#;
    until("it is done", || {
        drain(&house, script);
        house.ask(&format!("queue show {task}"))["state"] == "done"
    });
    let keys = house.lines("keys");
    assert!(keys.len() == 2 && keys[0] == keys[1] && keys[0].len() == 32, "{keys:?}");
    let outside = house.run(&["step", "pay", "--", "true"]);
    assert!(outside.exit == 2 && outside.err.contains("synod work"), "{outside:?}");
}

#[test]
fn a_redacted_step_is_in_no_file_and_a_backup_has_the_others() {
    let house = House::open();
    let task = house.ask("queue push q top --attempts-max 1")["task"].to_string();
    let script =
        "synod step a -- echo harmless; synod step b --emit -- echo sk-live-4711; synod step go --receive";
    drain(&house, script);
    let done = house.run(&["redact", "--containing", "sk-live-4711", "--reason", "it leaked", "--yes"]);
    assert_eq!(done.exit, 0, "{done:?}");
    assert!(
        !crate::common::files(house.path())
            .iter()
            .any(|path| crate::common::file_holds(path, "sk-live-4711"))
    );
    let copy = tempfile::tempdir().unwrap();
    let (file, mut other) = (copy.path().join("copy").display().to_string(), House::empty());
    assert_eq!(house.run(&["backup", &file]).exit, 0);
    let restored = other.run(&["restore", &file]);
    assert_eq!(restored.exit, 0, "{restored:?}");
    other.start();
    let steps = &other.ask(&format!("queue steps {task}"))["steps"];
    assert_eq!((&steps[0]["result"], &steps[1]["result_redacted"]), (&json!("harmless\n"), &json!(true)));
    other.ask(&format!("queue signal {task} go"));
    assert!(drain(&other, script).err.contains("--from 'b'"));
}

#[test]
fn a_rehearsal_finds_an_effect_outside_of_a_step() {
    let house = House::empty();
    let rehearse = |effect: &str| {
        let worker = format!("exec synod work orders -- sh -ec '{effect}; synod step nap --sleep 100'");
        let words = [
            "chaos",
            "--json",
            "--node",
            "--profile",
            "gentle",
            "--for",
            "3s",
            "--shrink",
            "0",
            "--settle",
            "30s",
        ];
        let words =
            [&words[..], &["--before", "synod queue push orders 1", "--", "sh", "-c", &worker]].concat();
        let said = Said::from(house.command(&words).env("PATH", search_path()).output().unwrap());
        let report: Value = serde_json::from_str(&said.out).unwrap_or_else(|_| panic!("{said:?}"));
        report["folder"].as_str().map(std::fs::remove_dir_all);
        report["findings"].to_string()
    };
    let found = rehearse("synod kv increment charges");
    assert!(found.contains("twice") && found.contains("inside of a step"), "{found}");
    assert_eq!(rehearse("synod step charge -- synod kv increment charges"), "[]");
}

/// Carries out the ready tasks of `q` with one slot.
async fn work<Fut: Future<Output = Result<Value, Failure>>>(
    space: &Space,
    function: impl Fn(Run) -> Fut,
) -> Vec<Ran> {
    let mut ends = Vec::new();
    while let Some(task) = space.queue().claim("q", Claim::default()).await.unwrap().pop() {
        ends.push(space.queue().run(task, &function).await.unwrap());
    }
    ends
}

#[test]
fn a_task_whose_body_is_erased_dies_in_rust() {
    let house = House::open();
    let task = house.ask("queue push q secret")["task"].clone();
    house.ask(&format!("redact --task {task} --reason leak --yes"));
    block(work(&house.space().agent("heron"), |_| async { Ok(json!("done")) }));
    assert_eq!(house.ask(&format!("queue show {task}"))["state"], "dead");
}

#[test]
fn one_slot_in_rust_completes_a_tree_and_repeats_only_the_failed_step() {
    let house = House::open();
    let (space, calls) = (house.space().agent("heron"), &Mutex::new(0));
    let task = house.ask("queue push q 2 --backoff-ms 0")["task"].as_u64().unwrap();
    let function = |run: Run| async move {
        let (depth, attempt) = (run.task().body().as_u64().unwrap(), run.task().attempt);
        run.emit("begun ").await?;
        let own: u64 = run
            .step("think", |step| async move {
                *calls.lock().unwrap() += 1;
                step.used(FinishUsage { tokens: Some(10), ..Default::default() });
                step.emit(format!("attempt {attempt}")).await?;
                if (depth, attempt) == (2, 1) { Err(Failure::new("the model is away")) } else { Ok(1) }
            })
            .await?;
        let mut children = Vec::new();
        for _ in 0..if depth > 0 { 2 } else { 0 } {
            children.push(run.spawn("q", &json!(depth - 1)).await?);
        }
        let below: u64 = run.gather::<u64>(&children).await?.iter().sum();
        if depth == 2 && run.ask("publish?", &["yes"]).await? != run.ask("publish?", &["yes"]).await? {
            return Ok(json!(own + below));
        }
        Ok(json!(if depth == 2 { 0 } else { own + below }))
    };
    block(async {
        let (mut output, mut text) = (space.queue().follow(task), String::new());
        for answer in ["yes", "no"] {
            assert_eq!(work(&space, function).await.last(), Some(&Ran::Suspended));
            house.ask(&format!("queue answer {task} {answer}"));
        }
        assert_eq!(work(&space, function).await, [Ran::Done]);
        loop {
            let record = output.next().await.unwrap();
            text.push_str(record.data.as_str().unwrap_or_default());
            if record.state.as_deref() == Some("done") {
                assert_eq!((&*text, &*record.result), ("begun attempt 2", &json!(7)));
                break;
            }
        }
        assert!(output.next().await.unwrap_err().is("ended"));
    });
    assert_eq!(*calls.lock().unwrap(), 8);
    assert_eq!(house.ask(&format!("queue show {task}"))["usage"]["tokens"], 80);
}

#[test]
fn a_wait_in_rust_lets_running_steps_record_and_takes_early_signals() {
    let house = House::open();
    let (space, task, calls) = (house.space().agent("heron"), push(&house), &Mutex::new(0));
    house.ask(&format!("queue signal {task} early 1"));
    let function = |run: Run| async move {
        let slow = run.step("slow", |step| async move {
            *calls.lock().unwrap() += 1;
            step.key().await
        });
        let timed_out = run.receive::<u64>("never", Some(Duration::ZERO));
        let (early, late, never, _) = tokio::try_join!(
            run.receive::<u64>("early", None),
            run.receive::<u64>("late", None),
            timed_out,
            slow
        )?;
        Ok(json!([early, late, never]))
    };
    block(async {
        assert_eq!(work(&space, function).await, [Ran::Suspended]);
        house.ask(&format!("queue signal {task} late 2"));
        assert_eq!(work(&space, function).await, [Ran::Done]);
    });
    assert_eq!(house.ask(&format!("queue show {task}"))["result"], json!([1, 2, null]));
    assert_eq!(*calls.lock().unwrap(), 1);
}

#[test]
fn parallel_reservations_in_rust_stay_within_a_budget_also_inside_of_another() {
    let house = House::open();
    let task = house.ask("queue push q --budget $1 --unattended")["task"].to_string();
    let cost = |cost| FinishUsage { cost: Some(cost), ..Default::default() };
    let function = |run: Run| async move {
        run.step("all", |step| async move {
            let outer = step.reserve(cost(200_000)).await?;
            let (first, second) = (step.reserve(cost(200_000)).await?, step.reserve(cost(1)).await?);
            tokio::try_join!(first.settle(cost(0)), second.settle(cost(0)))?;
            let mut calls = tokio::task::JoinSet::new();
            for step in vec![step; 20] {
                calls.spawn(async move { step.reserve(cost(30_000)).await?.settle(cost(25_000)).await });
            }
            assert_eq!(calls.join_all().await.iter().flatten().count(), 4);
            outer.settle(cost(0)).await.map(|()| Value::Null)
        })
        .await
    };
    block(work(&house.space().agent("heron"), function));
    assert_eq!(house.ask(&format!("queue show {task}"))["state"], "cancelled");
}

const ORDER: &str = r#"
fence=$(synod step account --hold)
synod step card --retries 1 --backoff 0 -- sh -c "$model; exit 4" card || echo $?
synod step slow --timeout 1 -- sleep 60 || echo $?
synod step 'Now?' --ask --timeout 0 || echo $?
synod step large -- head -c 2000000 /dev/zero | wc -c
synod step tool -- sh -ec 'synod step card -- sh -c "$0" bank; synod step go --receive' "$model"
synod step account --release $fence
synod step ship -- sh -c "$model; [ \$SYNOD_ATTEMPT = 2 ]" ship"#;

#[test]
fn a_script_gets_its_failures_and_nested_steps_again() {
    let house = House::open();
    let task = push(&house);
    drain(&house, ORDER);
    assert!(house.ask(&format!("queue why {task}")).to_string().contains("it holds the key `account`"));
    house.ask(&format!("queue signal {task} go on"));
    let said = drain(&house, ORDER);
    let result = house.ask(&format!("queue show {task}"))["result"].clone();
    let words: Vec<&str> = result.as_str().unwrap_or_default().split_whitespace().collect();
    assert_eq!(words.join(" "), "card 4 124 3 2000000 bank on ship", "{said:?}");
    assert_eq!(
        std::fs::read_to_string(house.path().join("calls")).unwrap(),
        "card\ncard\nbank\nship\nship\n"
    );
}

#[test]
fn a_run_in_rust_restarts_holds_a_key_and_compensates_its_cancel() {
    let house = House::open();
    let (space, task, seen) = (house.space().agent("heron"), push(&house), &Mutex::new(Vec::new()));
    let function = |run: Run| async move {
        if run.task().body() == "top" {
            return run.restart(Some(json!("second"))).await;
        }
        let (fence, limit) = (run.hold("account").await?, StepOptions::default().timeout(Duration::ZERO));
        let late = run.step_with("slow", limit, |_| std::future::pending::<Result<(), _>>()).await;
        let large = run.step("large", |_| async { Ok("x".repeat(2_000_000)) }).await?;
        let facts = (fence, run.now().await?, run.random().await?, run.version("v", 2).await?);
        seen.lock().unwrap().push((late.is_err(), large.len(), facts));
        let cancel = run.receive::<()>("never", None).await.unwrap_err();
        run.release(fence).await?;
        Err::<(), _>(cancel)
    };
    let options = RunOptions::default().cancel_grace(Duration::from_secs(600));
    block(async {
        for expected in ["ready", "waiting", "cancelled"] {
            if expected == "cancelled" {
                house.ask(&format!("queue cancel {task}"));
            }
            let claimed = space.queue().claim("q", Claim::default()).await.unwrap().remove(0);
            space.queue().run_with(claimed, options, function).await.unwrap();
            assert_eq!(house.ask(&format!("queue show {task}"))["state"], expected);
        }
    });
    let seen = seen.lock().unwrap();
    assert_eq!(*seen, [(true, 2_000_000, seen[0].2); 2]);
}

#[test]
fn older_code_in_rust_leaves_a_task_for_newer_code() {
    let house = House::open();
    let (space, task) = (house.space().agent("heron"), push(&house));
    block(async {
        for newest in [2, 1, 3] {
            let function = |run: Run| async move {
                let before = run.version("v", newest).await?;
                run.receive::<Value>("go", None).await?;
                Ok([before, run.version("v", newest).await?])
            };
            if newest == 1 {
                house.ask(&format!("queue signal {task} go"));
            }
            until("it is ready", || house.ask(&format!("queue show {task}"))["state"] == "ready");
            let claimed = space.queue().claim("q", Claim::default()).await.unwrap().remove(0);
            let ran = space.queue().run(claimed, function).await.unwrap();
            assert_eq!(matches!(ran, Ran::Failed(_)), newest == 1);
        }
    });
    assert_eq!(house.ask(&format!("queue show {task}"))["result"], json!([2, 2]));
}

#[test]
fn redacting_a_task_spares_another_with_the_same_large_result() {
    let house = House::open();
    let (space, tasks) = (house.space().agent("heron"), [push(&house), push(&house)]);
    let function = |run: Run| async move {
        let page: String = run.step("fetch", |_| async { Ok("x".repeat(2_000_000)) }).await?;
        run.receive::<Value>("go", None).await?;
        Ok(page.len())
    };
    block(async {
        for attempt in 0..3 {
            if attempt == 2 {
                house.ask(&format!("queue cancel {}", tasks[0]));
                house.ask(&format!("redact --task {} --reason asked --yes", tasks[0]));
                house.ask(&format!("queue signal {} go", tasks[1]));
            }
            let claimed = space.queue().claim("q", Claim::default()).await.unwrap().remove(0);
            space.queue().run(claimed, function).await.unwrap();
        }
    });
    assert_eq!(house.ask(&format!("queue show {}", tasks[1]))["result"], 2_000_000);
}
