//! Rule 7: a step that may have had its effect is not called again under a new key.

use super::*;
use std::collections::HashSet;

#[test]
fn a_loop_in_the_shell_pays_again_only_for_a_call_that_is_new() {
    let prepare = r#"echo 'echo $SYNOD_STEP_KEY >> keys; [ -f again ] || ! touch again' > pay.sh"#;
    for (round, state, payments) in [
        ("synod step pay -- sh pay.sh && break", "done", 1),
        ("synod step pay -- sh pay.sh && break; synod step refund -- true", "dead", 1),
        ("synod step pay --retries 0 -- sh pay.sh && break", "dead", 1),
        ("synod step pay -- sh pay.sh $n && break", "done", 2),
        ("synod step pay --no-key -- sh pay.sh && break; synod step nap --sleep 0", "done", 0),
    ] {
        let house = House::open();
        let task = push(&house);
        let said = drain(&house, &format!("{prepare}\nfor n in 1 2; do {round}; done"));
        let keys = HashSet::<_>::from_iter(house.lines("keys").into_iter().filter(|key| !key.is_empty()));
        assert_eq!((state_of(&house, &task), keys.len()), (state.into(), payments), "{round}: {said:?}");
        assert_eq!(format!("{said:?}").contains("(rule 7)"), payments == 1, "{round}: {said:?}");
    }
}

#[test]
fn a_command_in_a_step_of_the_shell_takes_its_request_key_from_it() {
    let house = House::open();
    push(&house);
    drain(
        &house,
        "synod step count -- sh -c 'synod kv increment n; synod kv increment n; [ $SYNOD_ATTEMPT = 2 ]'",
    );
    assert_eq!(house.ask("kv get n")["value"], 2);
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
    assert_eq!(state_after(house, &task, function), "done");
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
        assert!(why.contains("`pay` may have lost only its answer"), "{why}");
        house.ask(&format!("queue retry {task} --from report"));
        work();
        assert_eq!(state_of(house, task), "done");
    };
    let task = push(house);
    recover(&task, &|| drop(state_after(house, &task, function)));
    let script = r#"book='echo $SYNOD_STEP_KEY >> keys; [ $(wc -l < keys) != 1 ]'; status=0
        synod step pay -- sh -c "$book" || status=$?; synod step report -- sh -c "$book"; exit $status"#;
    recover(&push(house), &|| drop(drain(house, script)));
    for keys in [books.lock().unwrap().clone(), house.lines("keys")] {
        assert_eq!((keys.len(), keys[0] == keys[2], keys[1] == keys[3]), (4, true, false));
    }
}
