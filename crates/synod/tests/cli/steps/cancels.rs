//! Cancels with a grace period, in Rust.

use super::*;
use synod_client::verbs::queue::Push;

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
            run.step("refund", refund).await?;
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
fn a_cancel_stops_no_compensation_in_rust() {
    let (house, options) =
        (House::open(), RunOptions::default().strict().cancel_grace(Duration::from_secs(600)));
    for (fails, is_shielded) in [(true, false), (false, true), (false, false)] {
        let (house, space, task, tries) =
            (&house, house.space().agent("heron"), &push(&house), &Mutex::new(0));
        let function = |run: Run| async move {
            let send = run.step("send", |_| async {
                house.ask(&format!("queue cancel {task}"));
                if fails { Err(Failure::new("no van")) } else { Ok(()) }
            });
            assert_eq!(send.await.is_err(), fails);
            let again = StepOptions::default().retries(1, Duration::ZERO);
            let refund = |_| async {
                *tries.lock().unwrap() += 1;
                if *tries.lock().unwrap() == 1 { Err(Failure::new("busy")) } else { Ok(()) }
            };
            run.step_with("refund", if is_shielded { again.shielded() } else { again }, refund).await?;
            run.receive::<()>("never", None).await
        };
        block(async {
            let claimed = space.queue().claim("q", Claim::default()).await.unwrap().remove(0);
            space.queue().run_with(claimed, options, function).await.unwrap();
        });
        assert_eq!(house.ask(&format!("queue show {task}"))["state"], "cancelled");
        assert_eq!(*tries.lock().unwrap(), if fails || is_shielded { 2 } else { 0 });
    }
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
        run.step("refund", |_| book("refund")).await.and(submitted)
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
        space
            .queue()
            .run_with(claimed, RunOptions::default().strict().cancel_grace(long), function)
            .await
            .unwrap();
    });
    assert_eq!(house.ask(&format!("queue show {task}"))["state"], "cancelled");
    let why = house.ask(&format!("queue why {task}")).to_string();
    assert!(why.contains("`pay` was cancelled between two tries"), "{why}");
}

#[test]
fn the_shield_of_a_failure_also_ends_inside_of_a_step_in_rust() {
    let (house, options) =
        (&House::open(), RunOptions::default().strict().cancel_grace(Duration::from_secs(600)));
    let plain = StepOptions::default();
    for (waits, terms, expected) in [(true, plain, 0), (false, plain, 10), (false, plain.shielded(), 20)] {
        let (space, task, count) = (house.space().agent("heron"), &push(house), &Mutex::new(0));
        let function = |run: Run| async move {
            let coupon = run.step("coupon", |_| async {
                house.ask(&format!("queue cancel {task}"));
                Err::<(), _>(Failure::new("expired"))
            });
            assert!(coupon.await.is_err());
            let choose = |_| async {
                if waits {
                    run.receive::<()>("choice", None).await?;
                }
                for _ in 0..20 {
                    run.step("think", |_| async {
                        *count.lock().unwrap() += 1;
                        Ok(())
                    })
                    .await?;
                }
                Ok(())
            };
            run.step_with("choose", terms, choose).await?;
            run.receive::<()>("never", None).await
        };
        block(async {
            let claimed = space.queue().claim("q", Claim::default()).await.unwrap().remove(0);
            space.queue().run_with(claimed, options, function).await.unwrap();
        });
        assert_eq!(house.ask(&format!("queue show {task}"))["state"], "cancelled");
        assert_eq!(*count.lock().unwrap(), expected);
    }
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
    house.ask(&format!("queue show {task}"))["state"].clone()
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
        run.step("refund", |_| book("refund")).await.map_err(|_| Failure::new("no refund")).and(sent)
    };
    let again = StepOptions::default().retries(5, Duration::ZERO);
    let middle = move |run: Run| async move { run.step("middle", |_| order(run.clone())).await };
    let function = |run: Run| async move { run.step_with("order", again, |_| middle(run.clone())).await };
    assert_eq!(state_after(house, task, function), "cancelled");
    assert_eq!(*books.lock().unwrap(), ["pay", "refund", "refund", "refund"]);
}

#[test]
fn a_retry_loop_that_swallows_a_cancel_is_reported_in_rust() {
    let house = &House::open();
    let (task, books) = (&push(house), &Mutex::new(Vec::new()));
    let function = |run: Run| async move {
        let book = async |name| {
            books.lock().unwrap().push(name);
            Ok(())
        };
        run.step("pay", |_| async { Ok(house.ask(&format!("queue cancel {task}"))) }).await?;
        for _ in 0..3 {
            if run.step("bank", |_| book("bill")).await.is_ok() {
                return Ok(());
            }
        }
        Err(Failure::new("no bill"))
    };
    assert_eq!(state_after(house, task, function), "cancelled");
    assert_eq!(*books.lock().unwrap(), ["bill"]);
    assert!(house.ask(&format!("queue why {task}")).to_string().contains("after its cancel"));
}

#[test]
fn a_cancel_stops_the_rest_of_a_batch_in_rust() {
    for shape in ["steps", "nested steps", "children", "children that wait"] {
        let house = &House::open();
        let (task, books) = (&push(house), &Mutex::new(Vec::new()));
        let book = move |name: String| async move {
            if name == "pay 2" && shape != "children that wait" {
                house.ask(&format!("queue cancel {task}"));
            }
            books.lock().unwrap().push(name);
            Ok(())
        };
        let item = async |run: &Run, name: String| match shape {
            "steps" => run.step(&name, |_| book(name.clone())).await,
            "nested steps" => {
                let both = |_| async {
                    run.step("debit", |_| book(name.clone())).await?;
                    run.step("slip", |_| async { Ok(()) }).await
                };
                run.step(&name, both).await
            }
            _ => {
                let queue = if name == "pay 2" && shape != "children" { "idle" } else { "q" };
                let push = Push { queue: queue.into(), body: Some(name.clone().into()), ..Push::default() };
                let child = run.spawn_with(&name, push).await?;
                let cancel = async {
                    if queue == "idle" {
                        house.ask(&format!("queue cancel {task}"));
                    }
                };
                let children = [child];
                tokio::join!(run.gather::<()>(&children), cancel).0.map(drop)
            }
        };
        let function = |run: Run| async move {
            if let Some(name) = run.task().body().as_str().filter(|name| name.starts_with("pay")) {
                return run.step("pay", |_| book(name.into())).await;
            }
            let mut outcome = Ok(());
            for name in (0..8).map(|n| format!("pay {n}")).chain(["notify 1".into()]) {
                outcome = outcome.and(match name.starts_with("pay") {
                    true => item(&run, name).await,
                    false => run.step(&name, |_| book(name.clone())).await,
                });
            }
            outcome
        };
        assert_eq!(state_after(house, task, function), "cancelled", "{shape}");
        let paid = ["pay 0", "pay 1", "pay 2"].into_iter().take(if shape.ends_with("wait") { 2 } else { 3 });
        assert_eq!(*books.lock().unwrap(), paid.chain(["notify 1"]).collect::<Vec<_>>(), "{shape}");
    }
}
