//! A task whose record is erased dies. Its fallback would repeat an effect that has happened.

use super::*;
use std::sync::atomic::{AtomicBool, Ordering};

/// Lets a task read a private result and wait, erases that result, and lets the task go on.
fn dies(house: &House, work: impl Fn()) {
    let task = push(house);
    house.ask(&format!("queue signal {task} paid private"));
    work();
    house.ask("redact --containing private --reason asked --yes");
    house.ask(&format!("queue signal {task} go"));
    work();
    let shown = house.ask(&format!("queue show {task}"));
    assert!(shown["state"] == "dead" && shown["history"].to_string().contains("was redacted"), "{shown}");
}

#[test]
fn no_fallback_follows_an_erased_result_in_rust() {
    for record in ["step", "child", "signal"] {
        let (house, has_fallen_back) = (&House::open(), &AtomicBool::new(false));
        let function = |run: Run| async move {
            if run.task().body() == "part" {
                return Ok(json!("private"));
            }
            let read = match record {
                "step" => run.step("charge", |_| async { Ok(json!("private")) }).await.map(drop),
                "child" => run.gather::<Value>(&[run.spawn("q", &json!("part")).await?]).await.map(drop),
                _ => run.receive::<Value>("paid", None).await.map(drop),
            };
            has_fallen_back.fetch_or(read.is_err(), Ordering::Relaxed);
            Ok(run.receive::<Value>("go", None).await?.unwrap_or_default())
        };
        let space = house.space().agent("heron");
        dies(house, || {
            block(async {
                while let Some(claimed) = space.queue().claim("q", Claim::default()).await.unwrap().pop() {
                    space.queue().run(claimed, function).await.unwrap();
                }
            })
        });
        assert!(!has_fallen_back.load(Ordering::Relaxed), "{record}");
    }
}

#[test]
fn no_fallback_follows_an_erased_result_in_the_shell() {
    for record in [
        "synod step charge -- echo private",
        "synod step charge -- sh -c 'yes private | head -c 2000000'",
        "synod step charge --spawn q --body part; synod step charge --gather",
        "synod step paid --receive",
    ] {
        let house = &House::open();
        let script = format!(
            r#"[ "$body" = top ] || exec echo private
            {record} > /dev/null || {{ [ $? != 75 ] || exit 75; synod step debit -- touch debited; }}
            synod step go --receive"#
        );
        dies(house, || _ = drain(house, &script));
        assert!(!house.path().join("debited").exists(), "{record}");
    }
}
