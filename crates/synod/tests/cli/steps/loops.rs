//! Loops around a payment whose first answer is lost. A strict task never pays twice, and any other says that it may.

use super::*;
use std::collections::HashSet;
use synod_client::doubts;

const SAID: &str = "with a new idempotency key";

/// The state of a task, and whether its warnings or its failed attempts name the loop.
fn end_of(house: &House, task: &str) -> (String, bool) {
    let (shown, why) = (house.ask(&format!("queue show {task}")), house.ask(&format!("queue why {task}")));
    (shown["state"].as_str().unwrap().to_owned(), format!("{shown}{why}").contains(SAID))
}

#[test]
fn a_loop_around_a_payment_is_noticed_in_rust() {
    // The case, and under `strict`: the state, the payments, and whether it is reported.
    for (case, expected) in [
        ("retry", ("done", 1, true)),
        ("nested", ("done", 1, true)),
        ("batch", ("done", 2, true)),
        ("round", ("dead", 1, true)),
        ("followed", ("dead", 1, true)),
        ("retries", ("dead", 1, true)),
        ("status", ("dead", 1, true)),
        ("race", ("dead", 1, true)),
        ("refund", ("done", 2, false)),
        ("refused", ("done", 2, false)),
        ("declined", ("done", 2, false)),
        ("search", ("done", 0, false)),
    ] {
        for is_strict in [true, false] {
            let (house, keys) = (&House::open(), &Mutex::new(HashSet::new()));
            let (space, task, calls) = (house.space().agent("heron"), push(house), &Mutex::new(0));
            let late = &tokio::sync::Notify::new();
            let pay = |step: synod_client::RunningStep| async move {
                if case != "search" {
                    let key = step.key().await?;
                    keys.lock().unwrap().insert(key);
                }
                *calls.lock().unwrap() += 1;
                let is_first = *calls.lock().unwrap() == 1;
                match case {
                    _ if !is_first => Ok(200),
                    "declined" => Err(Failure::fatal("declined")),
                    "refused" => Err(Failure::new("the card was declined")),
                    "status" => Ok(504),
                    "race" => {
                        late.notify_one();
                        std::future::pending().await
                    }
                    _ => Err(Failure::new("connection reset")),
                }
            };
            let function = |run: Run| async move {
                for _ in 0..2 {
                    if case == "round" {
                        run.step("reserve", |_| async { Ok(()) }).await?;
                    }
                    let paid = match case {
                        "nested" => run.step("order", |_| run.step("pay", pay)).await,
                        "retries" => {
                            run.step_with("pay", StepOptions::default().retries(0, Duration::ZERO), pay).await
                        }
                        "race" => tokio::select! {
                            paid = run.step("pay", pay) => paid,
                            () = late.notified() => Ok(0),
                        },
                        _ => run.step("pay", pay).await,
                    };
                    match paid {
                        Ok(200) if case != "batch" => break,
                        Err(_) if case == "refund" => run.step("refund", |_| async { Ok(()) }).await?,
                        Err(_) if case == "followed" => run.step("log", |_| async { Ok(()) }).await?,
                        _ => {}
                    }
                }
                Ok(())
            };
            let options = if is_strict { RunOptions::default().strict() } else { RunOptions::default() };
            block(async {
                while let Some(claimed) = space.queue().claim("q", Claim::default()).await.unwrap().pop() {
                    space.queue().run_with(claimed, options, function).await.unwrap();
                }
            });
            let (state, is_said) = end_of(house, &task);
            let lenient = ("done", if case == "search" { 0 } else { 2 }, expected.2);
            let expected = if is_strict { expected } else { lenient };
            assert_eq!((&*state, keys.lock().unwrap().len(), is_said), expected, "{case} {is_strict}");
        }
    }
}

#[test]
fn a_loop_around_two_steps_does_not_repeat_the_first_one_but_a_handler_may() {
    for (case, expected) in [
        ("loop", ("done", 1, true)),
        ("no key", ("dead", 1, true)),
        ("retries", ("dead", 1, true)),
        ("handler", ("done", 2, false)),
    ] {
        let (house, keys) = (&House::open(), &Mutex::new(HashSet::new()));
        let (space, task, is_down) = (house.space().agent("heron"), push(house), &Mutex::new(true));
        let pay = |step: synod_client::RunningStep| async move {
            let key = step.key().await?;
            Ok(keys.lock().unwrap().insert(key))
        };
        let ship = |step: synod_client::RunningStep| async move {
            if case != "no key" {
                step.key().await?;
            }
            if std::mem::take(&mut *is_down.lock().unwrap()) { Err(Failure::new("reset")) } else { Ok(()) }
        };
        let plain = StepOptions::default();
        let options = if case == "loop" { plain } else { plain.retries(0, Duration::ZERO) };
        let function = |run: Run| async move {
            for _ in 0..2 {
                run.step("pay", pay).await?;
                match run.step_with("ship", options, ship).await {
                    Err(_) if case == "handler" => return run.step("pay", pay).await.map(drop),
                    Err(_) => {}
                    Ok(()) => break,
                }
            }
            Ok(())
        };
        block(async {
            while let Some(claimed) = space.queue().claim("q", Claim::default()).await.unwrap().pop() {
                space.queue().run_with(claimed, RunOptions::default().strict(), function).await.unwrap();
            }
        });
        let (state, is_said) = end_of(house, &task);
        assert_eq!((&*state, keys.lock().unwrap().len(), is_said), expected, "{case}");
    }
}

#[test]
fn results_and_names_are_read_as_in_the_other_sdks() {
    let cases: Value = serde_json::from_str(include_str!("../../../../../sdk/judge/doubts.json")).unwrap();
    let settles = |pair: &Value| doubts::settles(pair[0].as_str().unwrap(), pair[1].as_str().unwrap());
    let rules = [
        ("in_doubt", "clear", doubts::shows_doubt as fn(&Value) -> bool),
        ("amounts", "statuses", doubts::is_amount),
        ("settles", "leaves", settles),
        ("refusals", "no_refusals", doubts::shows_refusal),
        ("new_rounds", "same_rounds", |pair| doubts::is_new_round(&pair[0], &pair[1])),
    ];
    for (yes, no, rule) in rules {
        cases[yes].as_array().unwrap().iter().for_each(|case| assert!(rule(case), "{case}"));
        cases[no].as_array().unwrap().iter().for_each(|case| assert!(!rule(case), "{case}"));
    }
}

#[test]
fn a_loop_around_a_payment_is_noticed_in_the_shell() {
    let prepare =
        r#"pay='echo $SYNOD_STEP_KEY >> keys; [ -f again ] || ! touch again'; echo "$pay" > pay.sh"#;
    for (round, expected) in [
        (r#"synod step pay -- sh -c "$pay" && break"#, ("done", 1, true)),
        ("synod step pay -- sh pay.sh && break", ("done", 1, true)),
        ("synod step pay -- sh pay.sh && break; synod step log -- true", ("dead", 1, true)),
        ("synod step hold -- echo SYNOD_STEP_KEY; synod step pay -- sh pay.sh && break", ("done", 1, true)),
        ("synod step pay --retries 0 -- sh pay.sh && break", ("dead", 1, true)),
        ("synod step pay -- sh -c 'sh pay.sh' && break", ("done", 1, true)),
        (
            r#"[ "$(synod step pay -- sh -c "$pay && echo 200 || echo 504")" != 200 ] || break"#,
            ("dead", 1, true),
        ),
        (r#"synod step pay -- sh -c "$pay || ! echo declined" && break"#, ("done", 2, false)),
        ("synod step pay -- sh pay.sh && break; synod step refund -- true", ("done", 2, false)),
        ("synod step pay -- sh pay.sh && break; synod step refund -- false || true", ("dead", 1, true)),
        (
            r#"synod step pay -- sh -c "$pay; true"; synod step send -- sh -c '[ -f sent ] || ! touch sent' && break"#,
            ("done", 1, true),
        ),
        ("synod step pay -- sh pay.sh $n || true", ("done", 2, false)),
        ("synod step pay -- sh pay.sh && break; synod step pay -- true", ("dead", 1, true)),
        (
            "synod step probe -- sh -c 'touch keys; [ -f again ] || ! touch again' && break",
            ("done", 0, false),
        ),
    ] {
        for flags in [&["--strict"][..], &[]] {
            let house = House::open();
            let task = push(&house);
            let said = drain_with(&house, flags, &format!("{prepare}\nfor n in 1 2; do {round}; done"));
            let ((state, is_said), keys) =
                (end_of(&house, &task), HashSet::<_>::from_iter(house.lines("keys")));
            let lenient = ("done", if expected.1 == 0 { 0 } else { 2 }, expected.2);
            let expected = if flags.is_empty() { lenient } else { expected };
            assert_eq!((&*state, keys.len(), is_said), expected, "{round} {flags:?}: {said:?}");
        }
    }
}

#[test]
fn a_fallback_after_a_lost_answer_leaves_a_warning() {
    for (answer, is_warned) in [("connection reset", true), ("declined", false)] {
        let house = &House::open();
        let (space, in_rust) = (house.space().agent("heron"), push(house));
        let card = |step: synod_client::RunningStep| async move {
            step.key().await?;
            Err(Failure::new(answer))
        };
        let function = |run: Run| async move {
            match run.step("card", card).await {
                Err(_) => run.step("bank", |_| async { Ok(()) }).await,
                paid => paid,
            }
        };
        block(async {
            let claimed = space.queue().claim("q", Claim::default()).await.unwrap().pop().unwrap();
            space.queue().run_with(claimed, RunOptions::default(), function).await.unwrap();
        });
        let in_shell = push(house);
        let card = format!("synod step card -- sh -c 'echo {answer}; [ -z $SYNOD_STEP_KEY ]'");
        drain_with(house, &[], &format!("{card} || synod step bank -- true"));
        for task in [in_rust, in_shell] {
            let why = house.ask(&format!("queue why {task}")).to_string();
            let end = (end_of(house, &task).0, why.contains("`card` may have lost only its answer"));
            assert_eq!(end, ("done".into(), is_warned), "{answer}: {why}");
        }
    }
}

#[test]
fn a_retry_does_not_send_after_a_refund_that_has_failed() {
    let script = "synod step send --retries 0 -- sh -c 'echo send >> books; false' && exit
        synod step refund --retries 0 -- sh -c 'echo refund >> books; false'";
    let (house, books) = (&House::open(), &Mutex::new(Vec::new()));
    let (space, task) = (house.space().agent("heron"), push(house));
    let function = |run: Run| async move {
        let (once, mut last) = (StepOptions::default().retries(0, Duration::ZERO), Ok(()));
        for name in ["send", "refund"] {
            let fail = |_| async move {
                books.lock().unwrap().push(name);
                Err(Failure::new(format!("no answer to {name}")))
            };
            last = run.step_with(name, once, fail).await;
        }
        last
    };
    for _ in 0..2 {
        block(async {
            let claimed = space.queue().claim("q", Claim::default()).await.unwrap().pop().unwrap();
            space.queue().run_with(claimed, RunOptions::default(), function).await.unwrap();
        });
        house.ask(&format!("queue retry {task}"));
    }
    assert_eq!(*books.lock().unwrap(), ["send", "refund", "refund"]);
    let house = House::open();
    let task = push(&house);
    for _ in 0..2 {
        drain_with(&house, &[], script);
        house.ask(&format!("queue retry {task}"));
    }
    assert_eq!(house.lines("books"), ["send", "refund", "refund"]);
}

#[test]
fn a_key_that_the_calling_shell_has_replaced_is_an_error() {
    let house = House::open();
    push(&house);
    let script =
        r#"synod step pay -- touch paid "Idempotency-Key: $SYNOD_STEP_KEY" 2> said || echo refused > paid"#;
    drain_with(&house, &[], script);
    assert_eq!(house.lines("paid"), ["refused"]);
    assert!(house.lines("said").concat().contains("has no key"));
}

#[test]
fn a_reminder_is_repeated_while_a_poll_says_no() {
    let (house, keys) = (&House::open(), &Mutex::new(HashSet::new()));
    let (space, task) = (house.space().agent("heron"), push(house));
    let remind = |step: synod_client::RunningStep| async move {
        let key = step.key().await?;
        Ok(keys.lock().unwrap().insert(key))
    };
    let function = |run: Run| async move {
        while !run.step("delivered", |_| async { Ok(keys.lock().unwrap().len() == 3) }).await? {
            run.step("remind", remind).await?;
        }
        Ok(())
    };
    block(async {
        let claimed = space.queue().claim("q", Claim::default()).await.unwrap().pop().unwrap();
        space.queue().run_with(claimed, RunOptions::default().strict(), function).await.unwrap();
    });
    assert_eq!(end_of(house, &task), ("done".into(), false));
}

#[test]
fn a_refused_payment_is_repeated_although_another_step_has_failed() {
    let (house, keys) = (&House::open(), &Mutex::new(HashSet::new()));
    let (space, in_rust) = (house.space().agent("heron"), push(house));
    let debit = |step: synod_client::RunningStep| async move {
        let key = step.key().await?;
        keys.lock().unwrap().insert(key);
        Err::<(), _>(Failure::new("declined"))
    };
    let function = |run: Run| async move {
        for _ in 0..2 {
            let _ = run.step("debit", debit).await;
            let _ = run.step("read", |_| async { Err::<(), _>(Failure::new("down")) }).await;
        }
        Ok(())
    };
    block(async {
        let claimed = space.queue().claim("q", Claim::default()).await.unwrap().pop().unwrap();
        space.queue().run_with(claimed, RunOptions::default().strict(), function).await.unwrap();
    });
    assert_eq!((end_of(house, &in_rust), keys.lock().unwrap().len()), (("done".into(), false), 2));
    let in_shell = push(house);
    let debit = "synod step debit -- sh -c 'echo $SYNOD_STEP_KEY >> keys; ! echo declined'";
    drain_with(
        house,
        &["--strict"],
        &format!("for n in 1 2; do {debit} || synod step read -- false $n || true; done"),
    );
    assert_eq!((end_of(house, &in_shell), house.lines("keys").len()), (("done".into(), false), 2));
}

#[test]
fn force_repeats_only_the_failed_item_of_a_strict_batch() {
    let (house, books) = (&House::open(), &Mutex::new(Vec::new()));
    let (space, task) = (house.space().agent("heron"), push(house));
    let function = |run: Run| async move {
        let mut outcome = Ok(());
        for item in 0..3 {
            let debit = |step: synod_client::RunningStep| async move {
                let key = step.key().await?;
                books.lock().unwrap().push(key);
                if books.lock().unwrap().len() == 2 { Err(Failure::new("busy")) } else { Ok(()) }
            };
            match run.step(&format!("debit {item}"), debit).await {
                Ok(()) => run.step(&format!("slip {item}"), |_| async { Ok(()) }).await?,
                failed => outcome = failed,
            }
        }
        outcome
    };
    let recover = |task: &str, work: &dyn Fn()| {
        work();
        assert!(house.ask(&format!("queue why {task}")).to_string().contains("--force"));
        house.ask(&format!("queue retry {task} --force --keep"));
        work();
        assert_eq!(end_of(house, task).0, "done");
    };
    recover(&task, &|| {
        block(async {
            let claimed = space.queue().claim("q", Claim::default()).await.unwrap().pop().unwrap();
            space.queue().run_with(claimed, RunOptions::default().strict(), function).await.unwrap();
        });
    });
    let script = r#"status=0; for n in 0 1 2; do
        synod step "debit $n" -- sh -c 'echo $SYNOD_STEP_KEY >> keys; [ $(wc -l < keys) != 2 ]' &&
            synod step "slip $n" -- true || status=$?
        done; exit $status"#;
    recover(&push(house), &|| drop(drain_with(house, &["--strict"], script)));
    for keys in [books.lock().unwrap().clone(), house.lines("keys")] {
        assert_eq!((keys.len(), &keys[1]), (4, &keys[3]));
    }
}

#[test]
fn a_forced_step_may_keep_its_place_under_a_semaphore() {
    let (house, calls) = (&House::open(), &Mutex::new(Vec::new()));
    let (space, task) = (house.space().agent("heron"), push(house));
    let (places, last) = (&tokio::sync::Semaphore::new(2), &tokio::sync::Notify::new());
    let debit = |item: u32| async move {
        calls.lock().unwrap().push(item);
        match item {
            0 if calls.lock().unwrap().len() <= 2 => return Err(Failure::new("busy")),
            1 => last.notified().await,
            3 => last.notify_one(),
            _ => {}
        }
        Ok(())
    };
    let function = |run: Run| async move {
        let run = &run;
        let bill = |item: u32| async move {
            let _place = places.acquire().await;
            run.step(&format!("debit {item}"), |_| debit(item)).await
        };
        tokio::join!(biased; bill(0), bill(1), bill(2), bill(3)).0
    };
    for state in ["dead", "done"] {
        block(async {
            let claimed = space.queue().claim("q", Claim::default()).await.unwrap().pop().unwrap();
            space.queue().run_with(claimed, RunOptions::default().strict(), function).await.unwrap();
        });
        assert_eq!(end_of(house, &task).0, state);
        house.ask(&format!("queue retry {task} --force"));
    }
    assert_eq!(*calls.lock().unwrap(), [0, 1, 2, 3, 0]);
}

#[test]
fn a_forced_script_is_warned_of_its_old_report_and_makes_it_again() {
    let house = &House::open();
    let task = push(house);
    let script = r#"status=0; paid=0; for n in 0 1 2; do
        synod step "debit $n" -- sh -c 'echo $SYNOD_STEP_KEY >> keys; [ $(wc -l < keys) != 2 ]' &&
            paid=$((paid + 1)) || status=$?
        done; synod step report -- sh -c "echo $paid >> reports"; exit $status"#;
    let work = || drop(drain_with(house, &["--strict"], script));
    work();
    house.ask("queue retry --queue q --force --keep");
    work();
    let why = || house.ask(&format!("queue why {task}")).to_string();
    assert!(why().contains("`report` keeps its record"), "{}", why());
    house.ask(&format!("queue retry {task} --again report"));
    work();
    assert!(!why().contains("keeps its record"), "{}", why());
    assert_eq!((house.lines("reports"), house.lines("keys").len()), (vec!["2".into(), "3".into()], 4));
}

/// Runs the tasks of the queue `q` strictly, until this one has ended.
fn run_to_its_end<F>(house: &House, task: &str, function: impl Fn(Run) -> F + Copy) -> (String, bool)
where
    F: Future<Output = Result<(), Failure>>,
{
    let space = house.space().agent("heron");
    for _ in 0..5 {
        block(async {
            let claim = Claim { wait_ms: 60_000, ..Claim::default() };
            let claimed = space.queue().claim("q", claim).await.unwrap().pop().unwrap();
            space.queue().run_with(claimed, RunOptions::default().strict(), function).await.unwrap();
        });
        if let end @ ("done" | "dead") = &*end_of(house, task).0 {
            return (end.into(), end_of(house, task).1);
        }
    }
    panic!("task {task} does not end");
}

#[test]
fn a_rate_limit_says_nothing_about_a_step_that_was_killed() {
    for is_killed in [false, true] {
        let (house, keys) = (&House::open(), &Mutex::new(Vec::new()));
        let task = push(house);
        is_killed.then(|| house.ask("queue claim q --lease-ms 100"));
        let pay = |step: synod_client::RunningStep| async move {
            let key = step.key().await?;
            keys.lock().unwrap().push(key);
            if keys.lock().unwrap().len() == 1 { Err(Failure::new("status 429")) } else { Ok(()) }
        };
        let function = |run: Run| async move {
            match run.step("pay", pay).await {
                Ok(()) => Ok(()),
                Err(_) => run.step("pay", pay).await,
            }
        };
        assert_eq!(run_to_its_end(house, &task, function).0, "done");
        let keys = keys.lock().unwrap();
        assert_eq!((keys.len(), keys[0] == keys[1]), (2, is_killed));
    }
}

#[test]
fn a_restart_with_a_new_body_is_a_new_round_and_keeps_the_count_of_lost_answers() {
    let house = &House::open();
    let task = push(house);
    let function = |run: Run| async move {
        if run.task().body() == "June" {
            return Ok(());
        }
        for item in 0..3 {
            let lose = |step: synod_client::RunningStep| async move {
                Err::<(), _>(Failure::new(format!("connection reset {}", step.key().await?)))
            };
            run.step(&format!("pay {item}"), lose).await.unwrap_err();
        }
        run.restart(Some(serde_json::json!("June"))).await
    };
    assert_eq!(run_to_its_end(house, &task, function), ("done".into(), false));
    let why = house.ask(&format!("queue why {task}")).to_string();
    assert!(why.contains("`pay 0` may have lost only its answer, and so may 2 more"), "{why}");
}

#[test]
fn a_failed_step_keeps_its_key_when_later_steps_get_new_ones() {
    let (house, books) = (&House::open(), &Mutex::new(Vec::new()));
    let book = |step: synod_client::RunningStep| async move {
        let key = step.key().await?;
        books.lock().unwrap().push(key);
        if books.lock().unwrap().len() == 1 { Err(Failure::new("connection reset")) } else { Ok(()) }
    };
    let function = |run: Run| async move {
        let paid = run.step("pay", book).await;
        run.step("report", book).await.and(paid)
    };
    let recover = |task: &str, work: &dyn Fn()| {
        work();
        let why = house.ask(&format!("queue why {task}")).to_string();
        assert!(why.contains("`pay` may have lost only the answer"), "{why}");
        house.ask(&format!("queue retry {task} --from report"));
        work();
        assert_eq!(end_of(house, task).0, "done");
    };
    let task = push(house);
    recover(&task, &|| drop(run_to_its_end(house, &task, function)));
    let script = r#"book='echo $SYNOD_STEP_KEY >> keys; [ $(wc -l < keys) != 1 ]'; status=0
        synod step pay -- sh -c "$book" || status=$?; synod step report -- sh -c "$book"; exit $status"#;
    recover(&push(house), &|| drop(drain_with(house, &["--strict"], script)));
    for keys in [books.lock().unwrap().clone(), house.lines("keys")] {
        assert_eq!((keys.len(), keys[0] == keys[2], keys[1] == keys[3]), (4, true, false));
    }
}

#[test]
fn a_retry_by_filters_leaves_a_replaced_child_alone() {
    let house = &House::open();
    let task = push(house);
    let script = r#"[ "$body" = top ] || exec synod step book --retries 0 -- sh -c 'echo >> books; ls mended'
        synod step kid --spawn q --body kid; synod step kid --gather"#;
    drain(house, script);
    std::fs::write(house.path().join("mended"), "").unwrap();
    house.ask(&format!("queue retry {task} --from kid"));
    drain(house, script);
    let other = push(house);
    let claimed = &house.ask("queue claim q")["tasks"][0];
    house.ask(&format!("queue fail {other} {} --fatal", claimed["fence"]));
    assert_eq!(house.ask("queue retry --queue q --force")["tasks"].to_string(), format!("[{other}]"));
    assert_eq!((end_of(house, &task).0, house.lines("books").len()), ("done".into(), 2));
}

#[test]
fn a_retry_by_filters_asks_about_a_child_that_its_parent_has_made_up_for() {
    let house = &House::open();
    let task = push(house);
    let script = r#"[ "$body" = top ] || exec synod step pay --retries 0 -- false
        synod step kid --spawn q --body kid; synod step kid --gather || synod step cheque -- true"#;
    drain(house, script);
    assert_eq!(end_of(house, &task).0, "done");
    let said = house.run(&["queue", "retry", "--queue", "q"]);
    assert!(said.exit == 1 && said.err.contains("unless that has made up for it"), "{said:?}");
    assert_eq!(house.ask("queue retry --queue q --force")["tasks"].as_array().map(Vec::len), Some(1));
}

#[test]
fn a_retry_by_filters_asks_about_a_child_whose_parent_is_deleted() {
    let house = &House::open();
    let task = push(house);
    let script = "synod step kid --spawn cards; synod step kid --gather || synod step cheque -- true";
    drain(house, script);
    let child = &house.ask("queue claim cards")["tasks"][0];
    house.ask(&format!("queue fail {} {} --fatal", child["task"], child["fence"]));
    drain(house, script);
    assert_eq!(end_of(house, &task).0, "done");
    house.ask("queue purge q --ended");
    let said = house.run(&["queue", "retry", "--queue", "cards"]);
    assert!(said.exit == 1 && said.err.contains("its parent is deleted"), "{said:?}");
    assert_eq!(house.ask("queue retry --queue cards --force")["tasks"], json!([child["task"]]));
}

#[test]
fn again_takes_names_with_commas_as_a_list_also_with_filters() {
    let house = &House::open();
    let script = "synod step 'pay Doe, Jo' -- sh -c 'echo >> books; ls mended' || synod step note -- true";
    for is_by_number in [true, false] {
        let task = push(house);
        drain(house, script);
        let before = house.lines("books").len();
        let which = if is_by_number { vec![&*task] } else { vec!["--queue", "q", "--state", "done"] };
        let how = ["--force", "--keep", "--again", r#"["pay Doe, Jo"]"#];
        let said = house.run(&[&["queue", "retry"], &which[..], &how].concat());
        assert_eq!(said.exit, 0, "{said:?}");
        drain(house, script);
        assert_eq!(house.lines("books").len(), before + if is_by_number { 1 } else { 2 });
    }
}
