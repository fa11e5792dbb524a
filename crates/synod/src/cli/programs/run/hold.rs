//! A lock or an election held by this process: acquiring, keeping, losing and releasing it.
//!
//! The loss is reported by an event (it was revoked or expired), by the end of the token, or by the end of the session, which the next heartbeat detects.
//! A node that does not answer is no loss: without a node no other agent can acquire it, and a restart extends the deadlines.

use crate::cli::common::exit::{Exit, Failure};
use crate::cli::show;
use crate::cli::show::behind;
use crate::cli::show::paint::Paint;
use serde_json::{Value, json};
use std::time::{Duration, Instant};
use synod_client::{Agent, Error, Events};
use synod_node::task::spawn;
use tokio::sync::watch;
use tokio::task::JoinHandle;

/// How long the session, and with it the lock, outlives this process.
pub const SESSION_MS: u64 = 20_000;
/// The length of one waiting request; then it is repeated.
const WAIT_MS: u64 = 3_600_000;

/// What a program needs: a lock, or to lead an election.
pub struct Want {
    /// Its name in messages.
    pub called: &'static str,
    machine: &'static str,
    verb: &'static str,
    release: &'static str,
    /// The field with its number, in replies and events.
    number: &'static str,
    /// The events that end it.
    ends: &'static str,
    /// The fields of the request.
    ask: Value,
}

impl Want {
    /// A lock on these names, all or none.
    pub fn lock(names: &[String], shared: bool, note: &str) -> Want {
        Want {
            called: "lock",
            machine: "lock",
            verb: "acquire",
            release: "release",
            number: "lock",
            ends: "lock.broken,lock.expired,lock.released",
            ask: json!({"names": names, "shared": shared, "session": true, "note": note}),
        }
    }

    /// The leadership of this election; `value` is published to observers.
    pub fn lead(election: &str, value: &str) -> Want {
        Want {
            called: "term",
            machine: "election",
            verb: "campaign",
            release: "resign",
            number: "term",
            ends: "election.deposed,election.expired,election.resigned,election.transferred",
            ask: json!({"election": election, "session": true, "value": value}),
        }
    }

    /// What this agent waits for, for people.
    async fn behind(&self, agent: &Agent) -> Option<String> {
        let name = agent.handle().split('@').next().unwrap_or_default();
        if self.machine == "lock" {
            let waits = agent.call("lock", "waits", &json!({"agent": name})).await.ok()?;
            return waits["waits"]
                .as_array()?
                .iter()
                .find(|wait| wait["note"] == self.ask["note"])
                .map(behind);
        }
        let election = json!({"election": self.ask["election"]});
        let observed = agent.call("election", "observe", &election).await.ok()?;
        let line = agent.call("election", "candidates", &election).await.ok()?;
        let before = line["candidates"].as_array()?.iter().take_while(|one| one["agent"] != name);
        let leader = show::brief(&observed["leader"]["agent"], 60);
        Some(match before.count() {
            0 => format!("`{leader}` (leader)"),
            n => format!("`{leader}` (leader) and {n} more"),
        })
    }
}

/// A lock or term that is held.
pub struct Tenure {
    agent: Agent,
    /// What it is.
    pub want: Want,
    /// The number of the lock, or the term.
    pub number: u64,
    /// The fencing token.
    pub fence: u64,
    /// The first name of the lock, or the election.
    pub name: String,
    lost: watch::Receiver<Option<String>>,
    keepers: Vec<JoinHandle<()>>,
}

impl Tenure {
    /// Acquires it, waiting at most `wait`; `None` waits without a limit.
    pub async fn take(agent: &Agent, mut want: Want, wait: Option<Duration>) -> Result<Tenure, Failure> {
        let since = Instant::now();
        // The first request does not wait: its refusal names the holder.
        let held = loop {
            let asked = Instant::now();
            let waits = want.ask["wait_ms"].as_u64();
            let outcome = match waits {
                None => agent.call(want.machine, want.verb, &want.ask).await,
                Some(_) => wait_for(agent, &want).await,
            };
            let refusal = match outcome {
                Ok(held) => break held,
                Err(Error::Refused(refusal)) if refusal.code == "held" => refusal,
                Err(error) => return Err(error.into()),
            };
            // A refusal before the time is over is final; repeating the request would not help.
            let early = waits
                .is_some_and(|ms| asked.elapsed() + Duration::from_millis(50) < Duration::from_millis(ms));
            let left = wait.map(|wait| wait.saturating_sub(since.elapsed()));
            if early || left.is_some_and(|left| left < Duration::from_millis(1)) {
                let exit = if early { Exit::Refused } else { Exit::Late };
                let failure = Failure::from(Error::Refused(refusal));
                let text = failure.text.replace("--wait-ms MS", "--wait MS");
                return Err(Failure { exit, text, ..failure });
            }
            if waits.is_none() {
                // The rest of the refusal explains how to wait, which happens next.
                say(&format!("{}; waiting", refusal.detail.split("; ").next().unwrap_or_default()));
            }
            let ms = left.map_or(WAIT_MS, |left| (left.as_millis() as u64).clamp(1, WAIT_MS));
            want.ask["wait_ms"] = ms.into();
        };
        Tenure::keep(agent, want, &held)
    }

    fn keep(agent: &Agent, want: Want, held: &Value) -> Result<Tenure, Failure> {
        let number = held[want.number].as_u64();
        // A term is its own fence, and the request names the election.
        let fence = held["fence"].as_u64().or(number);
        let name = held["names"][0].as_str().or(want.ask["election"].as_str()).map(str::to_owned);
        let (Some(number), Some(fence), Some(name)) = (number, fence, name) else {
            return Err(Failure::fault(format!("the node's reply has no {} number", want.called)));
        };
        let (tell, lost) = watch::channel(None);
        let events = agent.events(Some(&held["index"].to_string()), &[("event", want.ends)]);
        let keepers =
            vec![spawn(heart(agent.clone(), tell.clone())), spawn(listen(events, want.number, number, tell))];
        Ok(Tenure { agent: agent.clone(), want, number, fence, name, lost, keepers })
    }

    /// Waits until it is lost, and returns why. Cancel-safe.
    pub async fn lost(&self) -> String {
        let mut lost = self.lost.clone();
        loop {
            if let Some(why) = &*lost.borrow_and_update() {
                return why.clone();
            }
            if lost.changed().await.is_err() {
                std::future::pending::<()>().await;
            }
        }
    }

    /// Releases it. The reply does not matter, because the session ends next.
    pub async fn release(self) {
        let body = match self.want.machine {
            "lock" => json!({"lock": self.number, "fence": self.fence}),
            _ => json!({"election": self.name, "term": self.number}),
        };
        self.keepers.iter().for_each(JoinHandle::abort);
        let released = self.agent.call(self.want.machine, self.want.release, &body);
        let _ = tokio::time::timeout(Duration::from_secs(5), released).await;
    }
}

impl Drop for Tenure {
    fn drop(&mut self) {
        self.keepers.iter().for_each(JoinHandle::abort);
    }
}

/// Waits for the grant, and prints the holder whenever it changes.
async fn wait_for(agent: &Agent, want: &Want) -> Result<Value, Error> {
    let mut had = Box::pin(agent.call(want.machine, want.verb, &want.ask));
    let mut events = agent.events(None, &[("machine", want.machine)]);
    let mut said = String::new();
    loop {
        tokio::select! {
            had = &mut had => return had,
            event = events.next() => {
                if event.is_err() {
                    return had.await;
                }
                let Some(behind) = want.behind(agent).await else { continue };
                if behind != said {
                    say(&format!("waiting behind {behind}"));
                    said = behind;
                }
            }
        }
    }
}

fn say(text: &str) {
    show::note(format!("{} {}", Paint::stderr().dim("synod:"), show::harmless(text)));
}

/// Keeps the session alive; reports the loss when it has ended.
async fn heart(agent: Agent, tell: watch::Sender<Option<String>>) {
    loop {
        tokio::time::sleep(Duration::from_millis(SESSION_MS / 3)).await;
        if let Err(Error::Refused(refusal)) = agent.heartbeat().await {
            tell.send_replace(Some(refusal.detail));
            return;
        }
    }
}

/// Watches for the event that ends it; `field` of the event holds its number.
async fn listen(mut events: Events, field: &str, number: u64, tell: watch::Sender<Option<String>>) {
    loop {
        let event = match events.next().await {
            Ok(event) => event.json(),
            Err(error) if error.is("unauthenticated") => {
                return drop(tell.send_replace(Some(error.to_string())));
            }
            Err(_) => return,
        };
        if event["data"][field].as_u64() == Some(number) {
            tell.send_replace(Some(why(&event)));
            return;
        }
    }
}

/// Why it ended, from the event.
fn why(event: &Value) -> String {
    let kind = event["type"].as_str().unwrap_or_default();
    match kind.rsplit('.').next().unwrap_or_default() {
        "broken" | "deposed" => {
            let by = show::brief(&event["data"]["by"], 60);
            match event["data"]["reason"].as_str() {
                None | Some("") => format!("revoked by `{by}`"),
                Some(reason) => format!("revoked by `{by}`: {reason}"),
            }
        }
        "transferred" => format!("transferred to `{}`", show::brief(&event["data"]["to"], 60)),
        "released" | "resigned" => "released by another process of the same agent".to_owned(),
        _ => "its session ended".to_owned(),
    }
}
