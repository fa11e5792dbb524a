//! `each`, forced retries of the batches that do without it, and the names by which a retry finds their steps.

use super::*;

#[test]
fn each_repeats_only_the_failed_items_in_rust() {
    let house = &House::open();
    let (task, calls) = (push(house), &Mutex::new(Vec::new()));
    let pay = |item: u32, _| async move {
        let mut calls = calls.lock().unwrap();
        calls.push(item);
        if calls.len() == 2 { Err(Failure::new("busy")) } else { Ok(item) }
    };
    let function = |run: Run| async move {
        let paid = run.each("bill", 1..=3, pay).await?;
        run.step("report", |step| pay(paid.iter().sum(), step)).await.map(drop)
    };
    assert_eq!(state_after(house, &task, function), "done");
    assert_eq!(*calls.lock().unwrap(), [1, 2, 3, 2, 6]);
}

#[test]
fn a_retry_takes_each_name_that_the_list_of_steps_has() {
    let house = &House::open();
    let task = push(house);
    let script = r#"synod step think -- true; synod step think -- true
        synod step 'agent a/b' -- sh -c 'synod step "tool toolu_01A09q90qw90lq917835lq9" -- true'
        synod step "$(seq -s ' ' 40)" -- true"#;
    for flags in [&[][..], &["--all"]] {
        drain(house, script);
        let listed = house.run(&[&["queue", "steps", &task], flags].concat()).out;
        let names: Vec<_> =
            listed.lines().skip(1).filter_map(|line| line.split_once("  ")).map(|it| it.0).collect();
        assert_eq!(names.len(), 5, "{listed}");
        for name in names {
            let said = house.run(&["queue", "retry", &task, "--force", "--from", name]);
            assert_eq!(said.exit, 0, "{name}: {said:?}");
            drain(house, script);
        }
    }
}

#[test]
fn force_repeats_only_the_failed_item_of_a_batch() {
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
        house.ask(&format!("queue retry {task} --force"));
        work();
        assert_eq!(state_of(house, task), "done");
    };
    recover(&task, &|| {
        block(async {
            let claimed = space.queue().claim("q", Claim::default()).await.unwrap().pop().unwrap();
            space.queue().run_with(claimed, RunOptions::default(), function).await.unwrap();
        });
    });
    let script = r#"status=0; for n in 0 1 2; do
        synod step "debit $n" -- sh -c 'echo $SYNOD_STEP_KEY >> keys; [ $(wc -l < keys) != 2 ]' &&
            synod step "slip $n" -- true || status=$?
        done; exit $status"#;
    recover(&push(house), &|| drop(drain(house, script)));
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
            space.queue().run_with(claimed, RunOptions::default(), function).await.unwrap();
        });
        assert_eq!(state_of(house, &task), state);
        house.ask(&format!("queue retry {task} --force"));
    }
    assert_eq!(*calls.lock().unwrap(), [0, 1, 2, 3, 0]);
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
        let how = ["--force", "--again", r#"["pay Doe, Jo"]"#];
        let said = house.run(&[&["queue", "retry"], &which[..], &how].concat());
        assert_eq!(said.exit, 0, "{said:?}");
        drain(house, script);
        assert_eq!(house.lines("books").len(), before + if is_by_number { 1 } else { 2 });
    }
}
