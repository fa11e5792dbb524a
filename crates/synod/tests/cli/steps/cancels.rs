//! Cancels with a grace period, in Rust.

use super::*;

#[test]
fn a_cancel_after_the_last_pause_is_raised_in_rust() {
    let (house, options) = (&House::open(), RunOptions::default().cancel_grace(Duration::from_secs(600)));
    let (space, task, refunds) = (house.space().agent("heron"), &push(house), &Mutex::new(0));
    let function = |run: Run| async move {
        if let Err(cancelled) = run.sleep("end", Duration::ZERO).await {
            let refund = |_| async {
                *refunds.lock().unwrap() += 1;
                Ok(())
            };
            run.step_with("refund", StepOptions::default().shielded(), refund).await?;
            return Err(cancelled);
        }
        house.ask(&format!("queue cancel {task}"));
        Ok(())
    };
    for state in ["ready", "cancelled"] {
        block(async {
            let claimed = space.queue().claim("q", Claim::default()).await.unwrap().remove(0);
            let ran = space.queue().run_with(claimed, options, function).await.unwrap();
            assert_eq!(ran == synod_client::Ran::Suspended, state == "ready");
        });
        assert_eq!(house.ask(&format!("queue show {task}"))["state"], state);
    }
    assert_eq!(*refunds.lock().unwrap(), 1);
}

#[test]
fn no_step_begins_after_a_cancel_that_meets_the_end_of_a_budget_in_rust() {
    let (house, options) = (&House::open(), RunOptions::default().cancel_grace(Duration::from_secs(600)));
    let (space, task, books) = (house.space().agent("heron"), &push(house), &Mutex::new(Vec::new()));
    house.ask(&format!("fleet budget task {task} --calls 1"));
    let function = |run: Run| async move {
        let book = async |name| {
            books.lock().unwrap().push(name);
            Ok(())
        };
        let draft = run.step("draft", |step| async move {
            step.used(FinishUsage { calls: Some(1), ..Default::default() });
            Ok(house.ask(&format!("queue cancel {task}")))
        });
        draft.await?;
        let submitted = run.step("submit", |_| book("submit")).await;
        run.step_with("refund", StepOptions::default().shielded(), |_| book("refund")).await.and(submitted)
    };
    block(async {
        for expected in ["ready", "cancelled"] {
            let claimed = space.queue().claim("q", Claim::default()).await.unwrap().remove(0);
            space.queue().run_with(claimed, options, function).await.unwrap();
            assert_eq!(house.ask(&format!("queue show {task}"))["state"], expected);
        }
    });
    assert_eq!(*books.lock().unwrap(), ["refund"]);
}

#[test]
fn an_interrupted_step_is_undone_although_its_repeat_gets_no_money_in_rust() {
    let (house, options) = (&House::open(), RunOptions::default().cancel_grace(Duration::from_secs(600)));
    let (space, task, books) = (&house.space().agent("heron"), &push(house), &Mutex::new(Vec::new()));
    let function = |run: Run| async move {
        let own = run.task();
        let book = run.step("book", |step| async move {
            let _hold = step.reserve(FinishUsage { calls: Some(1), ..Default::default() }).await?;
            books.lock().unwrap().push("book");
            if books.lock().unwrap().len() == 1 {
                house.ask(&format!("queue cancel {task}"));
                space.queue().release(own.task, own.fence).await?;
            }
            Ok(())
        });
        if book.await.is_ok() && run.receive::<()>("visited", None).await.is_err() {
            books.lock().unwrap().push("unbook");
        }
        Ok(())
    };
    block(async {
        for (calls, expected) in [(1, "ready"), (1, "dead"), (9, "cancelled")] {
            house.ask(&format!("fleet budget task {task} --calls {calls}"));
            if calls > 1 {
                house.ask(&format!("queue retry {task}"));
            }
            let claimed = space.queue().claim("q", Claim::default()).await.unwrap().remove(0);
            space.queue().run_with(claimed, options, function).await.unwrap();
            assert_eq!(house.ask(&format!("queue show {task}"))["state"], expected);
        }
    });
    assert_eq!(*books.lock().unwrap(), ["book", "book", "unbook"]);
}

#[test]
fn an_interrupted_step_that_has_paid_less_than_its_estimate_is_named_in_rust() {
    let (house, options) = (&House::open(), RunOptions::default().cancel_grace(Duration::from_secs(600)));
    let (space, task) = (&house.space().agent("heron"), &push(house));
    let calls = |calls| FinishUsage { calls: Some(calls), ..Default::default() };
    let function = |run: Run| async move {
        let own = run.task();
        let book = run.step("book", |step| async move {
            step.reserve(calls(2)).await?.settle(calls(1)).await?;
            house.ask(&format!("queue cancel {task}"));
            space.queue().release(own.task, own.fence).await?;
            Ok(())
        });
        assert!(book.await.is_err());
        run.receive::<()>("refunded", None).await.map(drop)
    };
    block(async {
        for (calls, expected) in [(2, "ready"), (1, "cancelled")] {
            house.ask(&format!("fleet budget task {task} --calls {calls}"));
            let claimed = space.queue().claim("q", Claim::default()).await.unwrap().remove(0);
            space.queue().run_with(claimed, options, function).await.unwrap();
            assert_eq!(house.ask(&format!("queue show {task}"))["state"], expected);
        }
    });
    let why = house.ask(&format!("queue why {task}")).to_string();
    assert!(why.contains("check whether you must undo it"), "{why}");
}

#[test]
fn a_step_that_outlasts_the_grace_period_is_named_in_rust() {
    let (house, options) = (&House::open(), RunOptions::default().cancel_grace(Duration::from_millis(100)));
    let (space, task) = (house.space().agent("heron"), &push(house));
    let function = |run: Run| async move {
        let draft = |_| async {
            house.ask(&format!("queue cancel {task}"));
            std::future::pending::<Result<(), _>>().await
        };
        run.step("draft", draft).await
    };
    block(async {
        let terms = Claim { lease_ms: 9_000, ..Claim::default() };
        let claimed = space.queue().claim("q", terms).await.unwrap().remove(0);
        assert!(matches!(space.queue().run_with(claimed, options, function).await, Ok(Ran::Lost(_))));
    });
    let history = house.ask(&format!("queue show {task}"))["history"].to_string();
    assert!(history.contains("before it had compensated"), "{history}");
}

#[test]
fn a_cancel_between_two_tries_leaves_a_warning_in_rust() {
    let (house, long) = (&House::open(), Duration::from_secs(600));
    let (space, task) = (house.space().agent("heron"), &push(house));
    let function = |run: Run| async move {
        let pay = |_| async {
            house.ask(&format!("queue cancel {task}"));
            Err::<(), _>(Failure::new("no answer"))
        };
        run.step_with("pay", StepOptions::default().retries(1, long), pay).await
    };
    block(async {
        let claimed = space.queue().claim("q", Claim::default()).await.unwrap().remove(0);
        space.queue().run_with(claimed, RunOptions::default().cancel_grace(long), function).await.unwrap();
    });
    assert_eq!(house.ask(&format!("queue show {task}"))["state"], "cancelled");
    let why = house.ask(&format!("queue why {task}")).to_string();
    assert!(why.contains("`pay` was cancelled between two tries"), "{why}");
}

#[test]
fn a_step_with_retries_repeats_the_refund_inside_of_it_in_rust() {
    let house = &House::open();
    let (task, books) = (&push(house), &Mutex::new(Vec::new()));
    let book = move |name| async move {
        let mut books = books.lock().unwrap();
        books.push(name);
        if name == "refund" && books.len() < 4 { Err(Failure::new("busy")) } else { Ok(()) }
    };
    let order = move |run: Run| async move {
        run.step("pay", |_| book("pay")).await?;
        run.step("cancel", |_| async { Ok(house.ask(&format!("queue cancel {task}"))) }).await?;
        let sent = run.step("send", |_| book("send")).await;
        run.step_with("refund", StepOptions::default().shielded(), |_| book("refund"))
            .await
            .map_err(|_| Failure::new("no refund"))
            .and(sent)
    };
    let again = StepOptions::default().retries(5, Duration::ZERO);
    let middle = move |run: Run| async move { run.step("middle", |_| order(run.clone())).await };
    let function = |run: Run| async move { run.step_with("order", again, |_| middle(run.clone())).await };
    assert_eq!(state_after(house, task, function), "cancelled");
    assert_eq!(*books.lock().unwrap(), ["pay", "refund", "refund", "refund"]);
}

#[test]
fn an_unshielded_call_after_a_cancel_is_dead_until_a_saga_takes_its_place_in_rust() {
    let house = &House::open();
    let task = &house.ask("queue push q --labels order=1 --backoff-ms 0")["task"].to_string();
    let order = |run: Run| async move {
        run.step("pay", |_| async { Ok(house.ask(&format!("queue cancel {task}"))) }).await?;
        run.receive::<()>("delivered", None).await.map(drop)
    };
    let unshielded =
        |run: Run| async move { order(run.clone()).await.or(run.step("refund", |_| async { Ok(()) }).await) };
    assert_eq!(state_after(house, task, unshielded), "dead");
    assert!(
        house.ask(&format!("queue why {task}")).to_string().contains("`refund` is called after the cancel")
    );
    house.ask(&format!("queue retry {task}"));
    let tries = &Mutex::new(0);
    let corrected = |run: Run| async move {
        let run = &run;
        let refund = move |_| async move {
            run.space().queue().push("refunds", &json!(1.5)).await.unwrap();
            *tries.lock().unwrap() += 1;
            if *tries.lock().unwrap() == 1 { Err(Failure::new("busy")) } else { Ok(()) }
        };
        run.saga(|saga| {
            saga.undo("refund", refund);
            order(run.clone())
        })
        .await
    };
    assert_eq!(state_after(house, task, corrected), "cancelled");
    let refunds = &house.ask("queue list refunds")["tasks"];
    assert_eq!(house.ask("queue cancel --label order=1")["left"], json!([refunds[0]["task"]]), "{refunds}");
}

#[test]
fn an_undo_from_before_a_forced_retry_runs_anew_in_rust() {
    let (house, books) = (&House::open(), &Mutex::new(Vec::new()));
    let task = &push(house);
    let effect = move |name| async move {
        let mut books = books.lock().unwrap();
        books.push(name);
        if books.len() == 1 || name == "send" { Err(Failure::new("down")) } else { Ok(()) }
    };
    let order = |run: Run| async move {
        let run = &run;
        run.saga(|saga| async move {
            saga.undo("refund", move |_| effect("refund"));
            run.step("debit", |_| effect("debit")).await?;
            run.step("send", |_| effect("send")).await
        })
        .await
    };
    assert_eq!(state_after(house, task, order), "dead");
    house.ask(&format!("queue retry {task} --force"));
    assert_eq!(state_after(house, task, order), "dead");
    assert_eq!(*books.lock().unwrap(), ["debit", "refund", "debit", "send", "refund"]);
}

#[test]
fn a_cancel_between_claim_and_run_does_not_end_a_worker_in_rust() {
    let (house, options) = (&House::open(), RunOptions::default().cancel_grace(Duration::from_secs(600)));
    let (space, task) = (house.space().agent("heron"), push(house));
    let ran = block(async {
        let claimed = space.queue().claim("q", Claim::default()).await.unwrap().remove(0);
        house.ask(&format!("queue cancel {task}"));
        space.queue().run_with(claimed, options, |_| async { Ok(()) }).await
    });
    assert!(matches!(ran, Ok(synod_client::Ran::Lost(_))), "{ran:?}");
}
