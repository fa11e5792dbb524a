//! Loops around a payment whose first answer is lost. A strict task never pays twice, and any other says that it may.

use super::*;
use std::collections::HashSet;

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
        ("retries", ("done", 2, true)),
        ("declined", ("done", 2, false)),
        ("search", ("done", 0, false)),
    ] {
        for is_strict in [true, false] {
            let (house, keys) = (&House::open(), &Mutex::new(HashSet::new()));
            let (space, task, calls) = (house.space().agent("heron"), push(house), &Mutex::new(0));
            let pay = |step: synod_client::RunningStep| async move {
                if case != "search" {
                    let key = step.key().await?;
                    keys.lock().unwrap().insert(key);
                }
                *calls.lock().unwrap() += 1;
                match *calls.lock().unwrap() {
                    1 if case == "declined" => Err(Failure::fatal("declined")),
                    1 => Err(Failure::new("connection reset")),
                    _ => Ok(()),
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
                        _ => run.step("pay", pay).await,
                    };
                    match paid {
                        Ok(()) if case != "batch" => break,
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
fn a_loop_around_a_payment_is_noticed_in_the_shell() {
    let prepare =
        r#"pay='echo $SYNOD_STEP_KEY >> keys; [ -f again ] || ! touch again'; echo "$pay" > pay.sh"#;
    for (round, expected) in [
        (r#"synod step pay -- sh -c "$pay" && break"#, ("done", 1, true)),
        ("synod step pay -- sh pay.sh && break", ("done", 1, true)),
        ("synod step pay -- sh pay.sh && break; synod step log -- true", ("dead", 1, true)),
        ("synod step hold -- echo SYNOD_STEP_KEY; synod step pay -- sh pay.sh && break", ("done", 1, true)),
        ("synod step pay --retries 0 -- sh pay.sh && break", ("done", 2, true)),
        ("synod step pay -- sh pay.sh $n || true", ("done", 2, false)),
        ("synod step probe -- sh -c 'touch keys; [ -f again ] || ! touch again' && break", ("done", 0, true)),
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
