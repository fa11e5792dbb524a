//! A lock or an election held by this process: acquiring, keeping, losing and releasing it.
//!
//! The loss is reported by an event (it was revoked or expired), by the end of the token, or by the end of the session, which the next heartbeat detects.
//! A node that does not answer may still serve others. So silence is a loss too, early enough for the program to end before its session does.

use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::json::typed;
use crate::cli::show;
use crate::cli::show::paint::Paint;
use serde_json::Value;
use std::time::{Duration, Instant};
use synod_client::verbs::Stamped;
use synod_client::verbs::{Verb, election, lock};
use synod_client::{Agent, Error, Events};
use synod_node::task::spawn;
use tokio::sync::watch;
use tokio::task::JoinHandle;

/// How long the session, and with it the lock, outlives this process.
pub const SESSION_MS: u64 = 20_000;
/// The time between SIGTERM and SIGKILL.
pub const GRACE: Duration = Duration::from_secs(5);
/// The time between two heartbeats.
const BEAT: Duration = Duration::from_secs(2);
/// The length of one waiting request; then it is repeated.
const WAIT_MS: u64 = 3_600_000;

/// What a program needs: a lock, or to lead an election.
pub struct Want {
    /// Its name in messages, and the field with its number in events.
    pub called: &'static str,
    machine: &'static str,
    /// The events that end it.
    ends: &'static str,
    ask: Ask,
}

#[derive(Clone)]
enum Ask {
    Lock(lock::Acquire),
    Lead(election::Campaign),
}

impl Want {
    /// A lock on these names, all or none.
    pub fn lock(names: &[String], shared: bool, note: &str) -> Want {
        let (names, note) = (names.to_vec(), Some(note.into()));
        Want {
            called: "lock",
            machine: "lock",
            ends: "lock.broken,lock.expired,lock.released",
            ask: Ask::Lock(lock::Acquire { names, shared, session: true, note, ..Default::default() }),
        }
    }

    /// The leadership of this election; `value` is published to observers.
    pub fn lead(election: &str, value: &str) -> Want {
        let (election, value) = (election.into(), Some(value.into()));
        Want {
            called: "term",
            machine: "election",
            ends: "election.deposed,election.expired,election.resigned,election.transferred",
            ask: Ask::Lead(election::Campaign { election, session: true, value, ..Default::default() }),
        }
    }

    /// Sends the request. The reply stays JSON, because only that has the index in the log.
    async fn request(&self, agent: &Agent, wait_ms: u64) -> Result<Value, Error> {
        let (verb, fields) = match self.ask.clone() {
            Ask::Lock(ask) => (lock::Acquire::VERB, lock::Acquire { wait_ms, ..ask }.json()),
            Ask::Lead(ask) => (election::Campaign::VERB, election::Campaign { wait_ms, ..ask }.json()),
        };
        agent.call(self.machine, verb, &fields).await
    }

    /// What this agent waits for, for people.
    async fn behind(&self, agent: &Agent) -> Option<String> {
        let name = agent.handle().split('@').next().unwrap_or_default();
        let election = match &self.ask {
            Ask::Lock(ask) => {
                let own = lock::Waits { agent: Some(name.into()), ..Default::default() };
                let waits = agent.send(&own).await.ok()?.waits;
                return Some(show::in_the_way(waits.iter().find(|wait| wait.note == ask.note)?));
            }
            Ask::Lead(ask) => &ask.election,
        };
        let observe = election::Observe { election: election.clone(), ..Default::default() };
        let leader = agent.send(&observe).await.ok()?.leader?.agent;
        let leader = show::brief(&leader.into(), 60);
        let line = election::Candidates { election: election.clone(), ..Default::default() };
        let line = agent.send(&line).await.ok()?.candidates;
        Some(match line.iter().take_while(|one| one.agent != name).count() {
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
    pub async fn take(agent: &Agent, want: Want, wait: Option<Duration>) -> Result<Tenure, Failure> {
        let (since, mut waits) = (Instant::now(), None);
        // The first request does not wait: its refusal names the holder.
        let held = loop {
            let asked = Instant::now();
            let outcome = match waits {
                None => want.request(agent, 0).await,
                Some(ms) => wait_for(agent, &want, ms).await,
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
            waits = Some(left.map_or(WAIT_MS, |left| (left.as_millis() as u64).clamp(1, WAIT_MS)));
        };
        Tenure::keep(agent, want, held)
    }

    fn keep(agent: &Agent, want: Want, held: Value) -> Result<Tenure, Failure> {
        let index = typed::<Stamped>(held.clone())?.index.to_string();
        let (number, fence, name) = match &want.ask {
            Ask::Lock(_) => {
                let lock::AcquireReply { lock, fence, names, .. } = typed(held)?;
                (lock, fence, names.into_iter().next().unwrap_or_default())
            }
            // A term is its own fence.
            Ask::Lead(ask) => {
                let election::CampaignReply { term, .. } = typed(held)?;
                (term, term, ask.election.clone())
            }
        };
        let (tell, lost) = watch::channel(None);
        let events = agent.events(Some(&index), &[("event", want.ends)]);
        let keepers =
            vec![spawn(heart(agent.clone(), tell.clone())), spawn(listen(events, want.called, number, tell))];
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
        self.keepers.iter().for_each(JoinHandle::abort);
        let released = async {
            match self.want.ask {
                Ask::Lock(_) => {
                    drop(self.agent.send(&lock::Release { lock: self.number, fence: self.fence }).await)
                }
                Ask::Lead(_) => drop(
                    self.agent
                        .send(&election::Resign { election: self.name.clone(), term: self.number })
                        .await,
                ),
            }
        };
        let _ = tokio::time::timeout(Duration::from_secs(5), released).await;
    }
}

impl Drop for Tenure {
    fn drop(&mut self) {
        self.keepers.iter().for_each(JoinHandle::abort);
    }
}

/// Waits for the grant, and prints the holder whenever it changes.
async fn wait_for(agent: &Agent, want: &Want, wait_ms: u64) -> Result<Value, Error> {
    let mut had = Box::pin(want.request(agent, wait_ms));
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

/// Keeps the session alive; reports the loss when it has ended, or may end within the grace.
async fn heart(agent: Agent, tell: watch::Sender<Option<String>>) {
    let silence = Duration::from_millis(SESSION_MS) - GRACE;
    // When the last heartbeat with an answer was sent. The node has renewed the session after that.
    let mut heard = tokio::time::Instant::now();
    let why = loop {
        let sent = tokio::time::Instant::now();
        match tokio::time::timeout_at(heard + silence, agent.heartbeat()).await {
            Ok(Ok(_)) => heard = sent,
            Ok(Err(Error::Refused(refusal))) => break refusal.detail,
            Ok(Err(_)) if sent < heard + silence => {}
            _ => break format!("the node has not answered for {} s", silence.as_secs()),
        }
        tokio::time::sleep_until(sent + BEAT).await;
    };
    tell.send_replace(Some(why));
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
