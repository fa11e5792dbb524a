//! Signs the commands of a proxy, refuses those that cannot work, sends the others, and keeps their receipts.

use crate::call::{Said, Trouble};
use crate::client::{Agreed, Client, NoAnswer, PATIENCE};
use crate::health::Health;
use crate::receipt::Receipt;
use crate::request::{self, Checked};
use crate::{nonce, versions};
use serde_json::{Value, json};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU16, Ordering::Relaxed};
use std::time::Duration;
use synod_core::catalogue::Right;
use synod_core::codec::{Reader, Wire};
use synod_core::entry::{Envelope, Request};
use synod_core::machines::space::Absent;
use synod_core::refusal::{Code, Refusal, denied, unsupported};
use synod_node::node::{Fault, Outcome};

/// The outcome of a command.
#[derive(Clone)]
pub(super) struct Ended {
    pub index: u64,
    pub time: u64,
    pub outcome: Outcome,
    /// Whether the reply grants something.
    pub grants: bool,
}

impl Ended {
    /// A refusal that has not reached the log.
    pub fn refused(refusal: Refusal) -> Ended {
        Ended { index: 0, time: 0, outcome: Outcome::Refused { refusal, current: None }, grants: false }
    }
}

/// See the [module](self).
pub(super) struct Sender {
    pub client: Arc<Client>,
    data: PathBuf,
    /// Whether the council has answered this key.
    is_known: AtomicBool,
    /// A fold version that the council has reached.
    version: AtomicU16,
}

impl Sender {
    pub fn new(client: Arc<Client>, data: PathBuf) -> Sender {
        Sender { client, data, is_known: false.into(), version: versions::RELEASED.into() }
    }

    pub fn note_version(&self, version: u16) {
        self.version.fetch_max(version, Relaxed);
    }

    /// Whether the members have long waits, and keep the context of a request.
    pub fn is_upgraded(&self) -> bool {
        self.version.load(Relaxed) >= versions::ADMINISTERED
    }

    /// Signs a request, or refuses it. Once it is sent, no refusal by single members is final: others may still write it.
    pub async fn prepare(&self, nonce: u64, request: &Request) -> Result<Result<Checked, Refusal>, Fault> {
        if !self.is_known.load(Relaxed) {
            match self.client.ask(&request::query("space.show", "{}").unwrap_or_default(), 0, None).await {
                Ok(agreed) => self.note_version(reply(&agreed)["fold_version"].as_u64().unwrap_or(0) as u16),
                Err(no) if no.trouble == Trouble::Stranger => return Ok(Err(self.stranger(no))),
                Err(no) => return Err(unavailable(no)),
            }
            self.is_known.store(true, Relaxed);
        }
        let older = (!self.is_upgraded()).then(|| without_context(request));
        let signed = self.client.sign(older.as_ref().unwrap_or(request), nonce);
        Ok(match request::check(&self.client.space, signed).and_then(check_use) {
            Ok(checked) => {
                self.under_version(|version| versions::check(version, &checked)).await.map(|()| checked)
            }
            refused => refused,
        })
    }

    /// Runs a check with the fold version, and asks for the present one before it refuses.
    pub async fn under_version(&self, check: impl Fn(u16) -> Result<(), Refusal>) -> Result<(), Refusal> {
        if check(self.version.load(Relaxed)).is_ok() {
            return Ok(());
        }
        let health = Health::of(&self.client).await;
        self.note_version(health.version());
        // If the members are away, the caller has to learn that instead.
        if health.reached(|it| it.index) == 0 { Ok(()) } else { check(self.version.load(Relaxed)) }
    }

    pub async fn send(&self, checked: Checked) -> Result<Ended, Fault> {
        let patience = PATIENCE + wait_of(&checked);
        let agreed = self.client.submit(checked.request, patience).await.map_err(|no| {
            self.is_known.fetch_and(no.trouble != Trouble::Stranger, Relaxed);
            Fault::Undecided(no.text)
        })?;
        let ended = match &agreed.said {
            Said::Replied(it) => {
                let json = it.reply.get().to_owned();
                let outcome = match it.first.map(synod_core::ids::Index) {
                    None => Outcome::Replied { json },
                    Some(index_of_first) => Outcome::Repeated { json, index_of_first },
                };
                Ended { index: it.index, time: it.time, outcome, grants: it.holds }
            }
            Said::Refused(it) => {
                let mut refusal = it.refusal();
                if refusal.code == Code::Denied
                    && refusal.reason.is_none()
                    && request::overrules(checked.spec)
                {
                    let motion = motion(&checked.spec.name(), &checked.fields);
                    refusal.text = format!("{}, or begin a motion with `{motion}`", refusal.text).into();
                }
                let outcome = Outcome::Refused { refusal, current: it.current.clone() };
                Ended { index: it.index, time: it.time, outcome, grants: false }
            }
            _ => return Err(Fault::Unknown),
        };
        if checked.spec.verb != "heartbeat" {
            self.keep(agreed, ended.index);
        }
        Ok(ended)
    }

    /// Errors are ignored, because a full disk must not hide an outcome.
    fn keep(&self, mut agreed: Agreed, index: u64) {
        let (_, data) = (agreed.receipt.keep(&self.data, index), self.data.clone());
        synod_node::task::spawn(async move {
            let signatures = agreed.late_signatures().await;
            if !signatures.is_empty() {
                let _ = Receipt { signatures, ..Receipt::default() }.keep(&data, index);
            }
        });
    }

    /// Ends a wait. True if it will never be answered.
    pub async fn withdraw(&self, absent: Absent) -> Result<bool, Fault> {
        let request = request::withdrawal(&self.client.identity.card.name, absent);
        let agreed =
            self.client.submit(self.client.sign(&request, nonce()), PATIENCE).await.map_err(unavailable)?;
        Ok(reply(&agreed)["ended"].as_u64() > Some(0))
    }

    /// The refusal for a key that the members do not know.
    pub fn stranger(&self, no: NoAnswer) -> Refusal {
        let card = &self.client.identity.card;
        let grant =
            json!({"principal": card.name, "role": "agent", "token": synod_core::vote::hex(&card.key)});
        let text = match (&card.address, self.client.roll().member(&card.key)) {
            (None, _) => format!("{}: {card}", no.text),
            (_, None) => format!(
                "the council does not know this key; ask an owner to run `synod council propose add {card}`"
            ),
            (_, Some(_)) => format!(
                "the council does not know this key as `{}`; unless a new key has replaced it, run `{}`",
                card.name,
                motion("space.grant", &grant.to_string())
            ),
        };
        Refusal::new(Code::Unauthenticated, text)
    }
}

/// Refuses what needs a motion, webhooks of tasks, and bearer tokens: the hash of one would replace a key.
fn check_use(checked: Checked) -> Result<Checked, Refusal> {
    let has =
        |field: &str| synod_core::json::read(&checked.fields).is_ok_and(|it| it[field].as_str() > Some(""));
    let name = || checked.spec.name();
    match (checked.spec.machine, checked.spec.verb) {
        ("space", "enroll" | "grant") if has("token") => Err(unsupported(
            "a council has keys instead of tokens; run `synod council init OWNER/AGENT` with another --data, and then `synod council admit CARD`",
        )),
        ("queue", "notify") if has("endpoint") => {
            Err(unsupported("a webhook is not possible in a council; wait with `synod queue await`"))
        }
        _ if checked.spec.right == Right::Admin => Err(denied(format!(
            "{} needs the signatures of more than two thirds of the members; an owner begins with `{}`",
            name(),
            motion(&name(), &checked.fields)
        ))),
        _ => Ok(checked),
    }
}

/// The line for a shell that proposes a command.
fn motion(command: &str, fields: &str) -> String {
    format!("synod council propose command {command} '{}'", fields.replace('\'', "\\u0027"))
}

fn without_context(request: &Request) -> Request {
    let mut from = Reader::new(&request.bytes);
    let envelope = Envelope {
        tracestate: None,
        baggage: None,
        parent: None,
        ..Envelope::get(&mut from).unwrap_or_default()
    };
    Request { bytes: [&Request::new(&envelope).bytes, from.rest()].concat(), ..request.clone() }
}

fn reply(agreed: &Agreed) -> Value {
    let Said::Replied(it) = &agreed.said else { return Value::Null };
    synod_core::json::read(it.reply.get()).unwrap_or_default()
}

/// How long a command may wait in the fold.
pub(super) fn wait_of(checked: &Checked) -> Duration {
    let fields = checked.spec.waits().then(|| synod_core::json::read(&checked.fields).unwrap_or_default());
    Duration::from_millis(fields.and_then(|fields| fields["wait_ms"].as_u64()).unwrap_or(0))
}

pub(super) fn unavailable(no: NoAnswer) -> Fault {
    Fault::Unavailable(no.text)
}
