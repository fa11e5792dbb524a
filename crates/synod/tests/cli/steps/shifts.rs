//! Loops with the same names in each round, whose errors are raised at the end. No item gets the records of another.

use super::*;

const SAID: &str = "each other's records";

/// The items of a loop, those that are due, and the calls that fail, each as often as it is listed.
struct Case {
    items: u32,
    due: &'static [u32],
    faults: &'static [&'static str],
    /// Whether a repeat makes a call that the failure has skipped.
    is_shifted: bool,
}

const CASES: [Case; 7] = [
    Case { items: 2, due: &[0, 1], faults: &["check 0"], is_shifted: true },
    Case { items: 10, due: &[1, 4, 7], faults: &["check 1"], is_shifted: true },
    Case { items: 3, due: &[1, 2], faults: &["check 1", "check 1", "pay 2"], is_shifted: true },
    Case { items: 4, due: &[0, 1, 2, 3], faults: &["pay 1"], is_shifted: false },
    Case { items: 4, due: &[0, 2, 3], faults: &["check 1"], is_shifted: false },
    Case { items: 4, due: &[0, 1], faults: &["check 1"], is_shifted: false },
    Case { items: 4, due: &[0, 1, 2, 3], faults: &["pay 0", "pay 0", "pay 2"], is_shifted: false },
];

fn judge(house: &House, task: &str, case: &Case, mut paid: Vec<String>) {
    let shown = house.ask(&format!("queue show {task}"));
    let due: Vec<_> = case.due.iter().map(|item| format!("pay {item}")).collect();
    paid.retain(|call| call.starts_with("pay"));
    paid.sort();
    if case.is_shifted {
        assert!(shown["state"] == "dead" && shown.to_string().contains(SAID), "{:?}: {shown}", case.faults);
        assert!(house.run(&["why", task]).out.contains("would end in the same way"));
        assert!(paid.windows(2).all(|pair| pair[0] != pair[1]), "{paid:?}");
    } else {
        assert_eq!((&shown["state"], paid), (&json!("done"), due), "{:?}: {shown}", case.faults);
    }
}

#[test]
fn a_shifted_loop_stops_in_rust() {
    for case in &CASES {
        let (house, calls, faults) =
            (&House::open(), &Mutex::new(Vec::new()), &Mutex::new(case.faults.to_vec()));
        let (space, task) = (house.space().agent("heron"), push(house));
        let call = |what: String| async move {
            let mut faults = faults.lock().unwrap();
            match faults.iter().position(|fault| *fault == what) {
                Some(at) => Err(Failure::new(format!("{} is busy", faults.remove(at)))),
                None => {
                    calls.lock().unwrap().push(what);
                    Ok(())
                }
            }
        };
        let function = |run: Run| async move {
            let mut outcome = Ok(());
            for item in 0..case.items {
                let mut own = run.step("check", |_| call(format!("check {item}"))).await;
                if own.is_ok() && case.due.contains(&item) {
                    own = run.step("pay", |_| call(format!("pay {item}"))).await;
                }
                if own.is_err() {
                    run.step("notify", |_| async { Ok(()) }).await?;
                    outcome = own;
                }
            }
            outcome
        };
        block(async {
            while let Some(claimed) = space.queue().claim("q", Claim::default()).await.unwrap().pop() {
                space.queue().run(claimed, function).await.unwrap();
            }
        });
        judge(house, &task, case, calls.lock().unwrap().clone());
    }
}

#[test]
fn a_later_loop_does_not_pay_for_a_list_that_has_grown() {
    for draws in [false, true] {
        let (house, paid, is_down) = (&House::open(), &Mutex::new(Vec::new()), &Mutex::new(true));
        let (space, task) = (house.space().agent("heron"), push(house));
        let read = |item: u32| async move {
            let fails = item == 0 && std::mem::take(&mut *is_down.lock().unwrap());
            if fails { Err(Failure::new("busy")) } else { Ok(item) }
        };
        let pay = |step: synod_client::RunningStep, item: u32| async move {
            step.key().await?;
            paid.lock().unwrap().push(item);
            Ok(())
        };
        let function = |run: Run| async move {
            let (mut outcome, mut due) = (Ok(()), Vec::new());
            for item in 0..3 {
                match run.step(&format!("read {item}"), |_| read(item)).await {
                    Ok(_) if draws => {
                        run.random().await?;
                        run.step(&format!("pay {item}"), |step| pay(step, item)).await?;
                    }
                    Ok(item) => due.push(item),
                    Err(failure) => outcome = Err(failure),
                }
            }
            for item in due {
                run.step("pay", |step| pay(step, item)).await?;
            }
            outcome
        };
        block(async {
            while let Some(claimed) = space.queue().claim("q", Claim::default()).await.unwrap().pop() {
                space.queue().run(claimed, function).await.unwrap();
            }
        });
        assert!(house.ask(&format!("queue show {task}")).to_string().contains(SAID));
        assert_eq!(*paid.lock().unwrap(), [1, 2]);
    }
}

#[test]
fn a_shifted_loop_stops_in_the_shell() {
    // The item is a part of the command, or only of its environment.
    for (case, item) in CASES.iter().flat_map(|case| [(case, "$item"), (case, "")]) {
        let house = House::open();
        let (task, last) = (push(&house), case.items - 1);
        let due: String = case.due.iter().map(|item| format!(" {item} ")).collect();
        std::fs::write(house.path().join("faults"), case.faults.join("\n") + "\n").unwrap();
        let script = format!(
            r#"call='echo "$0 $item" >> tries; [ $(grep -cx "$0 $item" tries) -gt $(grep -cx "$0 $item" faults) ] && echo "$0 $item" >> calls'
            status=0
            for item in $(seq 0 {last}); do
                export item
                synod step check -- sh -c "$call" check {item} &&
                    case '{due}' in *" $item "*) synod step pay -- sh -c "$call" pay {item}; esac || status=9
            done
            exit $status"#
        );
        drain(&house, &script);
        judge(&house, &task, case, house.lines("calls"));
    }
}

#[test]
fn a_script_with_one_name_for_all_calls_stops_at_the_command_that_has_run_before() {
    let house = House::open();
    let task = push(&house);
    let script = r#"pay='[ $0 != a1 ] || [ -e failed ] || { touch failed; exit 1; }; echo $0 >> calls'
        status=0
        for customer in a b; do
            synod step pay -- sh -c "$pay" ${customer}1 && synod step pay -- sh -c "$pay" ${customer}2 || status=9
        done
        exit $status"#;
    drain(&house, script);
    assert!(house.ask(&format!("queue show {task}")).to_string().contains(SAID));
    assert_eq!(house.lines("calls"), ["b1", "b2", "a1"]);
}

#[test]
fn a_branch_does_not_take_the_payment_of_one_whose_price_is_read_again() {
    for (again, holds) in (0..3).flat_map(|item| [(item, false), (item, true)]) {
        let (house, paid, is_down) = (&House::open(), &Mutex::new(Vec::new()), &Mutex::new(true));
        let space = house.space().agent("heron");
        let task = house.ask("queue push q --attempts-max 1")["task"].to_string();
        let begun = &tokio::sync::watch::Sender::new(0);
        let price = |item: u32| async move {
            begun.subscribe().wait_for(|count| *count >= item).await.unwrap();
            Ok(())
        };
        let pay = |item: u32| async move {
            begun.send_modify(|count| *count += 1);
            if item == 2 && std::mem::take(&mut *is_down.lock().unwrap()) {
                return Err(Failure::new("busy"));
            }
            paid.lock().unwrap().push(item);
            Ok(())
        };
        let function = |run: Run| async move {
            let run = &run;
            let branch = |item: u32| async move {
                run.step(&format!("price {item}"), |_| price(item)).await?;
                if holds {
                    run.step(&format!("hold {item}"), |_| async { Ok(()) }).await?;
                }
                run.step("pay", |_| pay(item)).await
            };
            let (a, b, c) = tokio::join!(branch(0), branch(1), branch(2));
            a.and(b).and(c)
        };
        let attempt = || {
            block(async {
                let claimed = space.queue().claim("q", Claim::default()).await.unwrap().remove(0);
                space.queue().run(claimed, function).await.unwrap();
            })
        };
        attempt();
        house.json(&["queue", "retry", &task, "--again", &format!("price {again}"), "--keep"]);
        attempt();
        let is_stopped = house.ask(&format!("queue show {task}")).to_string().contains(SAID);
        let due: &[u32] = if again < 2 { &[0, 1] } else { &[0, 1, 2] };
        assert_eq!((is_stopped, &paid.lock().unwrap()[..]), (again < 2, due));
    }
}
