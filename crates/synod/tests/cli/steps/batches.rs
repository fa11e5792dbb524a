//! Batches whose items have names of their own, and whose payments use their keys.

use super::*;
use std::collections::BTreeMap;
use synod_client::steps::OUTDATED;

/// A service whose listed calls fail once. It books the calls that pay by their keys.
struct Bank(Mutex<Vec<&'static str>>, Mutex<BTreeMap<String, String>>);

impl Bank {
    fn with(faults: &[&'static str]) -> Bank {
        Bank(Mutex::new(faults.to_vec()), Mutex::default())
    }

    async fn step(&self, run: &Run, name: &str, pays: bool) -> Result<(), Failure> {
        let call = |step: synod_client::RunningStep| async move {
            let key = if pays { Some(step.key().await?) } else { None };
            let mut faults = self.0.lock().unwrap();
            if let Some(at) = faults.iter().position(|fault| *fault == name) {
                return Err(Failure::new(format!("{}: connection reset", faults.remove(at))));
            }
            self.1.lock().unwrap().extend(key.map(|key| (key, name.to_owned())));
            Ok(())
        };
        run.step(name, call).await
    }

    fn paid(&self) -> String {
        let mut names: Vec<_> = self.1.lock().unwrap().values().cloned().collect();
        names.sort();
        names.join(", ")
    }
}

/// Works off the queue, and returns what the node shows of a task then.
fn work<F>(house: &House, task: &str, options: RunOptions, function: impl Fn(Run) -> F + Copy) -> Value
where
    F: Future<Output = Result<(), Failure>>,
{
    let space = house.space().agent("heron");
    block(async {
        while let Some(claimed) = space.queue().claim("q", Claim::default()).await.unwrap().pop() {
            space.queue().run_with(claimed, options, function).await.unwrap();
        }
    });
    house.ask(&format!("queue show {task}"))
}

#[test]
fn an_error_of_the_batch_does_not_repeat_what_a_fallback_has_replaced_in_rust() {
    let (house, bank) = (&House::open(), &Bank::with(&["transfer 1", "read 2"]));
    let function = |run: Run| async move {
        let mut outcome = Ok(());
        for item in 0..3 {
            if bank.step(&run, &format!("read {item}"), false).await.is_err() {
                outcome = Err(Failure::new("items have failed"));
            } else if bank.step(&run, &format!("transfer {item}"), true).await.is_err() {
                bank.step(&run, &format!("cheque {item}"), true).await?;
            }
        }
        run.step("report", |_| async { Ok(()) }).await.and(outcome)
    };
    assert_eq!(work(house, &push(house), RunOptions::default(), function)["state"], "done");
    assert_eq!(bank.paid(), "cheque 1, transfer 0, transfer 2");
}

#[test]
fn a_repeat_that_takes_the_place_of_a_payment_is_no_success_in_rust() {
    for cap in [2, 3] {
        let (house, bank) = (&House::open(), &Bank::with(&["read 1"]));
        let function = |run: Run| async move {
            let (mut outcome, mut left) = (Ok(()), 0..cap);
            for item in 0..3 {
                match bank.step(&run, &format!("read {item}"), false).await {
                    Ok(()) if left.next().is_some() => bank.step(&run, &format!("pay {item}"), true).await?,
                    own => outcome = outcome.and(own),
                }
            }
            outcome
        };
        let task = &push(house);
        let shown = work(house, task, RunOptions::default(), function);
        assert_eq!((shown["state"] == "dead", shown.to_string().contains(OUTDATED)), (cap == 2, cap == 2));
        if cap == 2 {
            house.ask(&format!("queue retry {task} --keep"));
            assert_eq!(work(house, task, RunOptions::default(), function)["state"], "done");
        }
        assert_eq!(bank.paid(), "pay 0, pay 1, pay 2");
    }
}

#[test]
fn pages_that_fail_go_on_without_a_step_between_them_in_rust() {
    let (house, paid, is_down) = (&House::open(), &Mutex::new(Vec::new()), &Mutex::new(true));
    let pay = |step: synod_client::RunningStep, item: u32| async move {
        step.key().await?;
        if item == 1 && std::mem::take(&mut *is_down.lock().unwrap()) {
            return Err(Failure::new("declined"));
        }
        paid.lock().unwrap().push(item);
        Ok(())
    };
    let function = |run: Run| async move {
        for page in [0..3, 3..6] {
            let mut outcome = Ok(());
            for item in page {
                outcome = outcome.and(run.step("pay", |step| pay(step, item)).await);
            }
            outcome?;
        }
        Ok(())
    };
    assert_eq!(work(house, &push(house), RunOptions::default(), function)["state"], "done");
    assert_eq!(*paid.lock().unwrap(), [0, 2, 1, 3, 4, 5]);
}

#[test]
fn a_step_of_the_round_is_no_compensation_whatever_its_name_in_rust() {
    for (read, pay) in [("read 7", "refund 7"), ("calculate refund 7", "pay 7")] {
        let (house, bank) = (&House::open(), &Bank::with(&["notify 7"]));
        let function = |run: Run| async move {
            for _ in 0..2 {
                bank.step(&run, read, false).await?;
                bank.step(&run, pay, true).await?;
                if bank.step(&run, "notify 7", false).await.is_ok() {
                    break;
                }
            }
            Ok(())
        };
        let shown = work(house, &push(house), RunOptions::default().strict(), function);
        assert_eq!((shown.to_string().contains("is called again"), &*bank.paid()), (true, pay));
    }
}

#[test]
fn a_loop_that_catches_its_cancel_begins_no_later_item_in_rust() {
    let (house, bank) = (&House::open(), &Bank::with(&[]));
    let task = &push(house);
    let function = |run: Run| async move {
        let mut outcome = Ok(());
        for item in 0..5 {
            let own = async {
                bank.step(&run, &format!("pay {item}"), true).await?;
                let ship =
                    |_| async move { Ok((item == 1).then(|| house.ask(&format!("queue cancel {task}")))) };
                run.step(&format!("ship {item}"), ship).await?;
                run.step(&format!("notify {item}"), |_| async { Ok(()) }).await
            };
            outcome = outcome.and(own.await);
        }
        outcome
    };
    let options = RunOptions::default().cancel_grace(Duration::from_secs(600));
    assert_eq!(work(house, task, options, function)["state"], "cancelled");
    assert_eq!(bank.paid(), "pay 0, pay 1");
}

/// Defines `call NAME ARGUMENTS…` for a step without a key, and `pay` for one with a key. The names in `faults` fail once.
const CALLS: &str = r#"try='if grep -qx "$0" faults && ! grep -qx "$0" failed; then echo "$0" >> failed; exit 1; fi'
touch failed paid
call() { synod step "$1" -- sh -c "$try" "$@"; }
pay() { synod step "$1" -- sh -c "$try"'; : $SYNOD_STEP_KEY; echo "$0" >> paid' "$@"; }
"#;

fn script(house: &House, flags: &[&str], faults: &str, script: &str) {
    std::fs::write(house.path().join("faults"), faults).unwrap();
    drain_with(house, flags, &format!("{CALLS}{script}"));
}

#[test]
fn a_script_does_not_take_an_old_payment_for_one_with_other_items() {
    for (name, time, is_stopped) in
        [("pay all", "", true), ("pay all", "$(date +%s)", false), ("report", "", false)]
    {
        let house = &House::open();
        let task = push(house);
        let batch = format!(
            r#"status=0; for n in 0 1 2; do call "read $n" && due="$due $n" || status=9; done
            pay "{name}" $due {time}; exit $status"#
        );
        script(house, &[], "read 1\n", &batch);
        assert_eq!(house.ask(&format!("queue show {task}")).to_string().contains(OUTDATED), is_stopped);
        if is_stopped {
            house.ask(&format!("queue retry {task} --keep"));
            script(house, &[], "", &batch);
        }
        assert_eq!(house.ask(&format!("queue show {task}"))["state"], "done");
        assert_eq!(house.lines("paid"), [name]);
    }
}

#[test]
fn a_script_does_not_repeat_what_a_fallback_has_replaced() {
    let house = &House::open();
    let task = push(house);
    let batch = r#"status=0
        for n in 0 1 2 3; do call "read $n" && { pay "transfer $n" || pay "cheque $n"; } || status=9; done
        exit $status"#;
    script(house, &[], "transfer 1\nread 2\n", batch);
    assert_eq!(house.ask(&format!("queue show {task}"))["state"], "done");
    assert_eq!(house.lines("paid"), ["transfer 0", "cheque 1", "transfer 3", "transfer 2"]);
}

#[test]
fn a_step_of_the_round_is_no_compensation_whatever_its_name_in_the_shell() {
    let house = &House::open();
    let task = push(house);
    let rounds =
        r#"for n in 1 2; do call "calculate refund 7" && pay "pay 7" && call "notify 7" && break; done"#;
    script(house, &["--strict"], "notify 7\n", rounds);
    assert!(house.ask(&format!("queue show {task}")).to_string().contains("is called again"));
    assert_eq!(house.lines("paid"), ["pay 7"]);
}

#[test]
fn keep_holds_for_all_outdated_steps_of_a_script() {
    let house = &House::open();
    let task = push(house);
    let batch = r#"status=0; count=0
        for n in $(seq 0 9); do call "read $n" && count=$((count + 1)) && pay "pay $n" $count || status=9; done
        exit $status"#;
    script(house, &[], "read 0\n", batch);
    assert!(house.ask(&format!("queue show {task}")).to_string().contains(OUTDATED));
    house.ask(&format!("queue retry {task} --keep"));
    script(house, &["--strict"], "", batch);
    assert_eq!(
        (&house.ask(&format!("queue show {task}"))["state"], house.lines("paid").len()),
        (&json!("done"), 10)
    );
}
