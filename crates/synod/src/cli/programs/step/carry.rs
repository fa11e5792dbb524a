//! Runs the program of a step, with its tries, and records its output or its failure.

use super::pipes::await_input;
use super::program::{Program, unread};
use super::{Branch, Branches, Kind, SUSPENDED, Scope, Step, is_stopped, release, variable};
use crate::cli::common::args::Typed;
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::pages;
use crate::cli::show;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use clap::ArgMatches;
use serde_json::{Value, json};
use std::io::{Read, Write};
use std::os::fd::AsFd;
use std::process::Stdio;
use std::time::{Duration, Instant};
use synod_client::verbs::fleet::ReserveReply;
use synod_client::verbs::queue::{self, EmitChunk, StepsStep, SuspendWait};
use synod_client::{doubts, steps};
use tokio::io::{AsyncBufReadExt, BufReader};

/// The exit status after a timeout, as that of `timeout`.
const OVERDUE: u8 = 124;
/// The longest pause between two tries, as a multiple of the first.
const PAUSE_MAX: u64 = 100;
/// How long one request waits for a hold.
const WAIT_MS: u64 = 300_000;
/// How often a running step looks whether its task is still held.
const LOOK: Duration = Duration::from_secs(3);
/// Begins the `digest` of a step that has read input, before `all` or the number of bytes. A replay reads as much.
const READS: &str = "reads ";
/// In the place of `all`, if a failed step has written that input.
const OF_FAILURE: &str = "a failure";

fn try_name(path: &str, tries: u64) -> String {
    format!("{path} {tries} ")
}

fn pass_on(printed: &[u8], status: u8) -> Result<Exit, Failure> {
    Branch::printing();
    std::io::stdout().write_all(printed)?;
    std::io::stdout().flush()?;
    Ok(Exit::Status(status))
}

impl Step<'_> {
    pub(super) async fn carry_out(
        &self,
        matches: &ArgMatches,
        recorded: Option<StepsStep>,
    ) -> Result<Exit, Failure> {
        let Step { task, fence, name, occurrence, .. } = *self;
        let input = steps::checksum(&json!(matches.words("cmd")).to_string()).into();
        let mut tries = recorded.as_ref().and_then(|it| it.tries).unwrap_or(0);
        let restarts =
            recorded.as_ref().and_then(|it| it.restarts).or(variable("SYNOD_RESTARTS")).unwrap_or(0);
        let has_key = !matches.is("no-key");
        self.check_input(recorded.as_ref(), input).await?;
        match recorded {
            None => self.check_doubt(input).await?,
            Some(recorded) if !recorded.reopened => {
                if has_key && doubts::is_marked(&recorded) {
                    self.note_doubt(input, recorded.order)?;
                }
                return self.replay(recorded).await;
            }
            Some(_) => {}
        }
        super::doubts::check_key(&matches.words("cmd"))?;
        self.check_keys().await?;
        let usage: Option<Value> = matches
            .word("usage")
            .map(serde_json::from_str)
            .transpose()
            .map_err(|_| Failure::usage("--usage takes JSON, such as {\"calls\":1}"))?;
        let (retries, backoff_ms) = (matches.number("retries"), matches.span("backoff")?.unwrap_or(1_000));
        let path = steps::path(self.inside.as_deref(), name, occurrence);
        let (given, known) = (unread(), self.scope.failures().len());
        if !await_input().await {
            return Ok(Exit::Status(SUSPENDED));
        }
        loop {
            let pause = SuspendWait {
                sleep: Some("(retry)".into()),
                for_ms: Some(0),
                inside: Some(path.clone()),
                seen: Some(0),
                ..Default::default()
            };
            if tries > 0 && retries.is_some() && !self.has_ended(pause).await? {
                return Ok(Exit::Status(SUSPENDED));
            }
            let running = Branch::running(&path);
            if !self.may_begin().await? {
                return Ok(Exit::Status(SUSPENDED));
            }
            let hold = match &usage {
                Some(usage) => self.reserve(usage).await?,
                None => None,
            };
            if usage.is_some() && hold.is_none() {
                return Ok(Exit::Status(SUSPENDED));
            }
            let (began, mut printed) = (Instant::now(), Vec::new());
            let limit = matches.span("timeout")?.map_or(Duration::MAX, Duration::from_millis);
            let status = tokio::select! {
                ended = tokio::time::timeout(limit, self.run(matches, &path, (tries, restarts, hold), &mut printed)) => ended.unwrap_or(Ok(OVERDUE)),
                () = self.abandoned(), if self.inside.is_none() => Ok(SUSPENDED),
            };
            // A step inside of it has given the task back.
            let is_suspended = matches!(status, Ok(SUSPENDED))
                && self.space.send(&queue::Extend { task, fence, lease_ms: None }).await.is_err();
            let settled =
                self.settle(hold, usage.as_ref().filter(|_| status.is_ok() && !is_suspended)).await?;
            let status = status.unwrap_or_else(|failure| {
                failure.tell(false);
                failure.exit.code()
            });
            if is_suspended {
                return Ok(Exit::Status(SUSPENDED));
            }
            let goes_on = status != 0 && Some(tries) < retries;
            let inner = Scope::of(Some(&try_name(&path, tries)));
            match status {
                0 => self.release_due(&inner).await?,
                _ => inner.record_timeout(&self.space, task, fence).await?,
            }
            let left = unread();
            if status == 0 {
                self.check_writer().await?;
            }
            let (has_read, may_have_read) =
                (left == Some(0) && left != given, left.is_none() || left != given);
            let part = given.zip(left).filter(|(given, left)| given > left).map(|(given, left)| given - left);
            let read = if has_read { Some("all".to_owned()) } else { part.map(|bytes| bytes.to_string()) };
            // It has not acted on a failure next to it, unless that step has written its input.
            let parallel =
                self.scope.failures().into_iter().skip(known).filter(|it| !it.is_replayed && !has_read);
            let record = json!({
                "task": task, "fence": fence, "name": name, "occurrence": occurrence, "inside": self.inside,
                "settled": settled, "input": input, "took_ms": began.elapsed().as_millis() as u64,
                "failed": status != 0, "last": retries.is_some() && !goes_on, "checked": true,
                "in_doubt": status != 0 && has_key, "keyed": has_key,
                "causes": inner.cause(Some(status.into()), false).as_slice(),
                "seen": parallel.map(|it| it.order - 1).min(), "digest": read.map(|count| format!("{READS}{count}")),
                "retry_ms": goes_on.then(|| backoff_ms * 2u64.saturating_pow(tries as u32).min(PAUSE_MAX)),
            });
            let order = self.record(record, &printed, status).await?;
            if !goes_on {
                self.note_failure(Kind::Step, order.filter(|_| status != 0), status, false)?;
                self.pass_out(&inner)?;
                if status != 0 {
                    self.mark_output()?;
                }
                if status != 0 && has_key {
                    self.note_doubt(input, order)?;
                }
                return pass_on(&printed, status);
            }
            // Only a replay writes the input again.
            if may_have_read {
                drop(running);
                release(&self.space, task, fence).await?;
                return Ok(Exit::Status(SUSPENDED));
            }
            tries += 1;
        }
    }

    async fn may_begin(&self) -> Result<bool, Failure> {
        let branches = Branches::own();
        if self.inside.is_none() && branches.are_closed()
            || is_stopped(&self.space, self.task, self.fence).await?
        {
            return Ok(false);
        }
        if let Some(path) = branches.killed() {
            branches.list(false).into_iter().for_each(|(id, _)| branches.forget(id));
            return self.abort(format!("`{path:.100}` was killed before its record, so a replay would run it again; limit a step with `--timeout`")).await;
        }
        self.scope.note_work()?;
        Ok(true)
    }

    /// Resolves when the lease is lost, and no worker has ended this process for that: the worker was killed.
    async fn abandoned(&self) {
        let mut is_lost = false;
        loop {
            tokio::time::sleep(LOOK).await;
            if is_lost {
                return;
            }
            let shown = self.space.send(&synod_client::verbs::queue::Show { task: self.task }).await;
            is_lost = shown.is_ok_and(|shown| shown.fence != Some(self.fence));
        }
    }

    /// Waits for a hold. Without one, the task is given back or cancelled.
    async fn reserve(&self, usage: &Value) -> Result<Option<u64>, Failure> {
        let (task, fence, within) = (self.task, self.fence, variable("SYNOD_HOLD"));
        let request =
            json!({"usage": usage, "task": task, "fence": fence, "within": within, "wait_ms": WAIT_MS});
        loop {
            let reply: ReserveReply =
                pages::parse(&self.space.call("fleet", "reserve", &request).await?.to_string())?;
            if reply.hold.is_some() {
                return Ok(reply.hold);
            }
            show::note(show::harmless(&reply.because.unwrap_or_default()));
            if reply.used_up {
                release(&self.space, task, fence).await?;
                return Ok(None);
            }
        }
    }

    /// Returns what has replaced a hold, unless the program has settled it.
    async fn settle(&self, hold: Option<u64>, usage: Option<&Value>) -> Result<Option<Value>, Failure> {
        let Some(hold) = hold else { return Ok(None) };
        match self
            .space
            .call("fleet", "settle", &json!({"hold": hold, "usage": usage.unwrap_or(&json!({}))}))
            .await
        {
            Err(error) if error.is("not_found") => Ok(None),
            settled => Ok(settled.map(|_| usage.cloned())?),
        }
    }

    async fn replay(&self, mut recorded: StepsStep) -> Result<Exit, Failure> {
        if let Some(count) = recorded.digest.as_ref().and_then(|digest| digest.strip_prefix(READS)) {
            if !await_input().await {
                return Ok(Exit::Status(SUSPENDED));
            }
            // Without the buffer of `Stdin`, which would take more.
            let input = std::fs::File::from(std::io::stdin().as_fd().try_clone_to_owned()?);
            std::io::copy(&mut input.take(count.parse().unwrap_or(u64::MAX)), &mut std::io::sink())?;
            if count == OF_FAILURE {
                self.check_failed_input().await?;
            }
        }
        let large = self.space.large_result(&recorded).await;
        if large.as_ref().is_err_and(|error| error.is("gone") || error.is("not_found")) {
            recorded.result.redacted = true;
        } else if let Some(content) = large? {
            if recorded.result["form"] == "bytes" {
                return pass_on(&content, 0);
            }
            recorded.result.value = serde_json::from_slice(&content).unwrap_or_default();
        }
        if recorded.state != "failed" || recorded.result.redacted {
            return self.print(&recorded).await;
        }
        let (output, status) = (recorded.result["output"].as_str(), recorded.result["status"].as_u64());
        let status = status.unwrap_or(1) as u8;
        self.note_failure(Kind::Step, recorded.order, status, true)?;
        self.mark_output()?;
        pass_on(output.unwrap_or_default().as_bytes(), status)
    }

    async fn record(&self, mut record: Value, printed: &[u8], status: u8) -> Result<Option<u64>, Failure> {
        match std::str::from_utf8(printed) {
            _ if status != 0 => {
                let output = String::from_utf8_lossy(printed);
                let (message, in_doubt) = (format!("exit status {status}"), record["in_doubt"].clone());
                record["result"] =
                    json!({"message": message, "status": status, "output": output, "in_doubt": in_doubt});
            }
            Ok(text) => record["result"] = text.into(),
            Err(_) => record["result_base64"] = STANDARD.encode(printed).into(),
        }
        let (form, content) = record
            .get("result")
            .map_or_else(|| ("bytes", printed.to_vec()), |it| ("json", it.to_string().into()));
        match self.space.record_step(record, form, content).await {
            Ok(reply) => Ok(reply.order),
            // Another attempt would have the effect again, and no record either.
            Err(failure) if failure.is_fatal => self.abort(failure.reason).await,
            Err(failure) => Err(Failure::refused(failure.reason)),
        }
    }

    /// Runs the program once, and returns its exit status.
    async fn run(
        &self,
        matches: &ArgMatches,
        path: &str,
        (tries, restarts, hold): (u64, u64, Option<u64>),
        printed: &mut Vec<u8>,
    ) -> Result<u8, Failure> {
        let Step { task, fence, name, occurrence, ref inside, .. } = *self;
        let cmd = matches.words("cmd");
        let key = steps::key(
            &self.space.identity().await?,
            key_base(task),
            restarts,
            inside.as_deref(),
            name,
            occurrence,
        );
        let mut command = tokio::process::Command::new(&cmd[0]);
        command
            .args(&cmd[1..])
            .env_remove("SYNOD_STEP_KEY")
            .envs((!matches.is("no-key")).then_some(("SYNOD_STEP_KEY", key)))
            .env("SYNOD_STEP", path)
            .env("SYNOD_STEP_TRY", try_name(path, tries))
            .env("SYNOD_STEP_FENCE", fence.to_string())
            .env_remove("SYNOD_FENCE")
            .envs(hold.map(|hold| ("SYNOD_HOLD", hold.to_string())))
            .stdout(Stdio::piped());
        let mut program = Program::spawn(&mut command)
            .map_err(|error| Failure::usage(format!("cannot run `{}`: {error}", cmd[0])))?;
        if let Some(mut lines) = program.child.stdout.take().map(BufReader::new) {
            while let len @ 1.. = lines.read_until(b'\n', printed).await? {
                if matches.is("emit") {
                    let data = String::from_utf8_lossy(&printed[printed.len() - len..]).into();
                    let chunk = EmitChunk {
                        data,
                        step: Some(name.into()),
                        occurrence: Some(occurrence),
                        pieces: None,
                        inside: inside.clone(),
                    };
                    self.space.send(&queue::Emit { task, fence, chunks: vec![chunk] }).await?;
                }
            }
        }
        Ok(program.child.wait().await?.code().map_or(1, |code| code as u8))
    }
}

/// What stands for the number of the task in the keys of its steps.
pub fn key_base(task: u64) -> String {
    let is_own = variable("SYNOD_TASK") == Some(task);
    std::env::var("SYNOD_KEY_BASE").ok().filter(|base| is_own && !base.is_empty()).unwrap_or(task.to_string())
}
