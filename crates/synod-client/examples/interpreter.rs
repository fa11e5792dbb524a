//! Runs the ops of `programs.py` and `stories.py` in `sdk/judge`, and reports what it sees.

use serde_json::{Value, json};
use std::future::poll_fn;
use std::hash::{BuildHasher, RandomState};
use std::io::Write;
use std::pin::Pin;
use std::task::Poll;
use std::time::Duration;
use synod_client::verbs::queue::Push;
use synod_client::{
    Claim, EachOptions, Failure, Options, Run, RunOptions, RunningStep, Space, StepOptions, Synod,
};

type Part<'r> = Pin<Box<dyn Future<Output = Result<(), Failure>> + Send + 'r>>;

fn random() -> f64 {
    f64::from(RandomState::new().hash_one(()) as u32) / f64::from(u32::MAX)
}

fn say(run: &Run, what: &str, site: &str, value: &str) {
    let line = format!("{}\n", json!([run.task().task, run.task().fence, what, site, value]));
    let report = std::fs::File::options().append(true).open(std::env::var("REPORT").expect("REPORT is set"));
    report.and_then(|mut report| report.write_all(line.as_bytes())).expect("the report can be written");
}

async fn decide(run: &Run, queue: &str, site: &str, choice: &str) -> Result<(), Failure> {
    say(run, "chose", site, choice);
    part(run, queue, &json!({"op": "step", "name": "a"}), format!("{site}!{}", choice.replace(' ', "")))
        .await?;
    say(run, "acted", site, choice);
    Ok(())
}

async fn in_order(parts: Vec<Part<'_>>) -> Result<(), Failure> {
    for part in parts {
        part.await?;
    }
    Ok(())
}

async fn all(mut parts: Vec<Part<'_>>) -> Result<(), Failure> {
    poll_fn(|context| {
        for n in (0..parts.len()).rev() {
            if parts[n].as_mut().poll(context)?.is_ready() {
                drop(parts.remove(n));
            }
        }
        if parts.is_empty() { Poll::Ready(Ok(())) } else { Poll::Pending }
    })
    .await
}

/// One try of a `pay` or an `undo`, which ends as its script says.
async fn scripted(run: &Run, op: &Value, step: RunningStep) -> Result<Value, Failure> {
    let (at, error) = (op["at"].as_str().unwrap_or_default(), op["error"].as_str().unwrap_or_default());
    let key = if op["reads_key"] == true { step.key().await? } else { "none".into() };
    let path = format!("{}.{at}", std::env::var("REPORT")?);
    let mut tries = std::fs::File::options().append(true).create(true).open(path)?;
    let how = op["tries"][tries.metadata()?.len() as usize].as_str().unwrap_or("ok");
    tries.write_all(b".")?;
    say(run, "effect", at, &format!("{how} {key}"));
    if how == "ok" {
        Ok(op["result"].clone())
    } else {
        Err(if how == "no" { Failure::fatal(error) } else { Failure::new(error) })
    }
}

/// Runs an op of a story.
async fn tell(run: &Run, queue: &str, op: &Value, site: &str) -> Result<(), Failure> {
    let (name, at) = (op["name"].as_str().unwrap_or_default(), op["at"].as_str().unwrap_or_default());
    let listed = op["parts"].as_array().map_or(&[][..], Vec::as_slice);
    let one = |n: usize| part(run, queue, &listed[n], format!("{site}.{n}"));
    let from = |first: usize| in_order((first..listed.len()).map(one).collect());
    match op["op"].as_str().unwrap_or_default() {
        "pay" => {
            let mut options = StepOptions::default();
            options =
                op["retries"].as_u64().map_or(options, |n| options.retries(n, Duration::from_millis(2)));
            options = if op["shielded"] == true { options.shielded() } else { options };
            let result = run.step_with(name, options, |step| scripted(run, op, step)).await;
            let result =
                result.inspect_err(|it| _ = it.is_cancel().then(|| say(run, "cancelled", at, "")))?;
            say(run, "paid", at, &result.to_string());
            Ok(())
        }
        "cancel" => {
            let tasks = json!({"tasks": [root(run)]});
            run.step(name, |_| async { Ok(run.space().call("queue", "cancel", &tasks).await.map(drop)?) })
                .await
        }
        "body" => from(0).await.map(|()| say(run, "end", at, "")),
        "catch" => match one(0).await {
            Err(failure) => one(1).await.and(if op["raises"] == true { Err(failure) } else { Ok(()) }),
            done => done,
        },
        "again" => {
            for _ in 0..2 {
                match one(0).await {
                    Err(failure) if !failure.is_fatal => from(1).await?,
                    outcome => return outcome,
                }
            }
            one(0).await
        }
        "each" => {
            let options =
                EachOptions::default().concurrency(op["concurrency"].as_u64().unwrap_or(1) as usize);
            run.each_with(name, options, 0..listed.len(), |n, _| one(n)).await.map(drop)
        }
        "saga" => {
            let ended = run.saga(|saga| async move {
                for (n, op) in listed.iter().enumerate() {
                    if op["op"] == "undo" {
                        say(run, "owes", op["at"].as_str().unwrap_or_default(), "");
                        let undo = move |step| async move { scripted(run, op, step).await.map(drop) };
                        saga.undo(op["name"].as_str().unwrap_or_default(), undo);
                    }
                    one(n).await?;
                }
                Ok(())
            });
            ended.await.map(|()| say(run, "end", at, ""))
        }
        _ => from(0).await,
    }
}

/// The first task of the story.
fn root(run: &Run) -> u64 {
    run.task().grant["body"]["root"].as_u64().unwrap_or(run.task().task)
}

fn part<'r>(run: &'r Run, queue: &'r str, op: &'r Value, site: String) -> Part<'r> {
    Box::pin(async move { interpret(run, queue, op, &site).await })
}

async fn interpret(run: &Run, queue: &str, op: &Value, site: &str) -> Result<(), Failure> {
    let listed = (0..if op["op"] == "loop" { 2 } else { 1 }).filter_map(|_| op["parts"].as_array()).flatten();
    let mut parts: Vec<_> =
        listed.enumerate().map(|(n, op)| part(run, queue, op, format!("{site}.{n}"))).collect();
    let (name, span) =
        (op["name"].as_str().unwrap_or_default(), op["ms"].as_u64().map(Duration::from_millis));
    let fresh = || format!("{site} {}", random());
    let effect = |_| async {
        tokio::time::sleep(span.unwrap_or_default().mul_f64(random())).await;
        if Some(random()) < op["fails"].as_f64() {
            return Err(Failure::new(fresh()));
        }
        Ok(fresh()).inspect(|value| say(run, "did", site, value))
    };
    let got: String = match (op["op"].as_str().unwrap_or_default(), op["retries"].as_u64()) {
        ("step", None) => run.step(name, effect).await?,
        ("step", Some(n)) => {
            run.step_with(name, StepOptions::default().retries(n, Duration::from_millis(2)), effect).await?
        }
        ("all", _) => return all(parts).await,
        ("first" | "race", _) => {
            let (winner, outcome) = run.first(parts).await;
            return decide(run, queue, site, &outcome.map(|()| winner.to_string())?).await;
        }
        ("try", _) => {
            let Err(failure) = parts.remove(0).await else { return decide(run, queue, site, "ok").await };
            decide(run, queue, site, &failure.reason).await?;
            return in_order(parts).await;
        }
        ("nest", _) => run.step(name, |_| async { in_order(parts).await.map(|()| fresh()) }).await?,
        ("sleep", _) => return run.sleep(name, span.unwrap_or_default()).await,
        ("receive", _) => {
            let body: Option<String> = run.receive(name, span).await?;
            say(run, if body.is_some() { "signal" } else { "got" }, site, body.as_deref().unwrap_or(site));
            return Ok(());
        }
        ("ask", _) => {
            let answer = run.ask_within(site, &[], span.unwrap_or(Duration::from_secs(3_600))).await?;
            answer.unwrap_or_default().as_str().unwrap_or(site).into()
        }
        ("child", _) => {
            let body = Some(
                json!({"op": "seq", "parts": op["parts"], "dies": op["dies"], "site": site, "root": root(run)}),
            );
            let push = Push { queue: queue.into(), body, backoff_ms: Some(0), ..Push::default() };
            run.gather(&[run.spawn_with(queue, push).await?]).await?.remove(0)
        }
        ("crash", _) if run.task().attempt == 1 => return Err(Failure::new("a bug")),
        ("seq" | "loop", _) => return in_order(parts).await,
        _ => return tell(run, queue, op, site).await,
    };
    say(run, "got", site, &got);
    Ok(())
}

async fn work(space: Space, queue: &str, options: RunOptions) -> synod_client::Result<()> {
    let handle = |run: Run| async move {
        let body = &run.task().grant["body"];
        part(&run, queue, body, "0".into()).await?;
        match body["dies"] == true {
            true => Err(Failure::fatal("it dies")),
            false => Ok(format!("{} {}", body["site"].as_str().unwrap_or_default(), random())),
        }
    };
    loop {
        for task in
            space.queue().claim(queue, Claim { lease_ms: 1_500, wait_ms: 20_000, ..Claim::default() }).await?
        {
            space.queue().run_with(task, options, handle).await?;
        }
    }
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let (space, mut slots) =
        (Synod::connect(Options::from_env())?.space("default"), tokio::task::JoinSet::new());
    for _ in 0..32 {
        slots.spawn(work(space.clone(), "work", RunOptions::default().cancel_grace(Duration::from_secs(60))));
    }
    Ok(slots.join_next().await.ok_or("no slot")???)
}
