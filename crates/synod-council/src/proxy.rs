//! The proxy: a node on the agent's own machine that signs its requests and compares the answers.
//!
//! The node has all its usual APIs. This module is the [`Remote`] behind them.

use crate::call::{Call, Heard, Said, Trouble};
use crate::client::{Client, NoAnswer, PATIENCE};
use crate::home::Home;
use crate::{judge, nonce, request};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::Duration;
use synod_core::catalogue;
use synod_core::entry::{Envelope, Request};
use synod_core::ids::{Index, Millis};
use synod_core::machines::space::{Absent, Command, Withdraw};
use synod_core::refusal::{Code, Refusal};
use synod_node::node::{Answer, AskError, At, Cursor, Event, Fault, Later, Outcome, Page, Remote, Settled};

/// See the [module](self).
pub struct Proxy {
    home: Home,
    client: Client,
    /// Whether the council has answered this key.
    is_known: AtomicBool,
}

impl Proxy {
    /// The proxy for the key of this directory.
    pub fn new(home: Home) -> Proxy {
        Proxy {
            client: Client::new(home.identity.clone(), home.roll.clone()),
            home,
            is_known: AtomicBool::new(false),
        }
    }

    async fn carry_out(&self, nonce: u64, request: &Request) -> Result<(Settled, bool), Fault> {
        let refused = |refusal| {
            Ok((Settled::remote(Index(0), Millis(0), Outcome::Refused { refusal, current: None }), false))
        };
        let checked = match request::check(&self.client.space, self.client.sign(request, nonce)) {
            Ok(checked) => checked,
            Err(refusal) => return refused(refusal),
        };
        // Once a signed request is sent, no refusal by single members is final: others may still write it.
        if !self.is_known.load(Relaxed) {
            match self.client.call(&Call::Members(0)).await {
                Ok(_) => self.is_known.store(true, Relaxed),
                Err(no) if no.trouble == Trouble::Stranger => {
                    return refused(Refusal::new(Code::Unauthenticated, no.text));
                }
                Err(no) => return Err(unavailable(no)),
            }
        }
        let patience = PATIENCE + wait_of(&checked);
        let agreed = match self.client.submit(checked.request, patience).await {
            Ok(agreed) => agreed,
            Err(no) => {
                self.is_known.fetch_and(no.trouble != Trouble::Stranger, Relaxed);
                return Err(Fault::Undecided(no.text));
            }
        };
        let (index, time, outcome, grants) = match agreed.said {
            Said::Replied(it) => {
                let json = it.reply.get().to_owned();
                let outcome = match it.first {
                    None => Outcome::Replied { json },
                    Some(first) => Outcome::Repeated { json, index_of_first: Index(first) },
                };
                (it.index, it.time, outcome, it.holds)
            }
            Said::Refused(it) => {
                (it.index, it.time, Outcome::Refused { refusal: it.refusal(), current: it.current }, false)
            }
            _ => return Err(Fault::Unknown),
        };
        if checked.spec.verb != "heartbeat" {
            // A full disk must not hide an outcome.
            let _ = agreed.receipt.keep(&self.home.data, index);
        }
        Ok((Settled::remote(Index(index), Millis(time), outcome), grants))
    }
}

/// How long a command may wait in the fold.
fn wait_of(checked: &request::Checked) -> Duration {
    let fields = checked.spec.waits().then(|| synod_core::json::read(&checked.fields).unwrap_or_default());
    Duration::from_millis(fields.and_then(|fields| fields["wait_ms"].as_u64()).unwrap_or(0))
}

fn unavailable(no: NoAnswer) -> Fault {
    Fault::Unavailable(no.text)
}

impl Remote for Proxy {
    fn id(&self) -> String {
        judge::space_name(&self.client.space)
    }

    fn principal(&self) -> &str {
        &self.home.identity.card.name
    }

    fn secret(&self) -> [u8; 32] {
        blake3::derive_key("synod proxy salts 1", &self.home.identity.seed)
    }

    fn submit<'a>(&'a self, nonce: u64, request: &'a Request) -> Later<'a, Result<(Settled, bool), Fault>> {
        Box::pin(self.carry_out(nonce, request))
    }

    fn withdraw(&self, absent: Absent) -> Later<'_, Result<bool, Fault>> {
        Box::pin(async move {
            let (principal, agent) = (self.principal(), absent.agent.clone());
            let agent = if agent.is_empty() { principal } else { &agent };
            let mut request = Request::new(&Envelope { principal, agent, ..Envelope::default() });
            Command::Withdraw(Withdraw { callers: vec![absent] }).put(&mut request.bytes);
            let agreed = self
                .client
                .submit(self.client.sign(&request, nonce()), PATIENCE)
                .await
                .map_err(unavailable)?;
            Ok(
                matches!(agreed.said, Said::Replied(it) if synod_core::json::read(it.reply.get()).is_ok_and(|reply| reply["ended"] != 0)),
            )
        })
    }

    fn ask(&self, query: Vec<u8>, min_index: u64, at: Option<At>) -> Later<'_, Result<Answer, AskError>> {
        Box::pin(async move {
            match self.client.ask(&query, min_index, at).await.map(|agreed| agreed.said) {
                Ok(Said::Replied(it)) => {
                    let (json, index, time) = (it.reply.get().to_owned(), Index(it.index), Millis(it.time));
                    Ok(Answer {
                        json,
                        resp: Vec::new(),
                        index,
                        time,
                        waiting: it.holds,
                        cut: it.cut,
                        sought: None,
                    })
                }
                Ok(Said::Refused(it)) => Err(AskError::Refused(it.refusal())),
                Ok(_) => Err(Fault::Unknown.into()),
                Err(no) if no.trouble == Trouble::Stranger => {
                    Err(AskError::Refused(Refusal::new(Code::Unauthenticated, no.text)))
                }
                Err(no) => Err(unavailable(no).into()),
            }
        })
    }

    fn events(&self, after: Cursor, until: u64) -> Later<'_, Result<Page, Fault>> {
        Box::pin(async move {
            let said = self.client.call(&Call::Events(after, until)).await.map_err(unavailable)?.said;
            let Said::Events(events, (index, n), is_last) = said else { return Err(Fault::Unknown) };
            Ok(Page {
                events: events.into_iter().filter_map(event).collect(),
                cursor: Cursor { index, n },
                is_last,
            })
        })
    }

    fn news(&self, after: u64) -> Later<'_, Result<u64, Fault>> {
        Box::pin(async move {
            let known = self.client.roll().number;
            let index = self.client.news(after).await.map_err(unavailable)?;
            let roll = self.client.roll();
            if roll.number > known {
                self.home.save(&roll).map_err(Fault::Unavailable)?;
            }
            Ok(index)
        })
    }
}

/// `None` for an event that only a newer release has.
fn event(Heard((index, n), time, name, agent, trace, data): Heard) -> Option<Event> {
    let spec = catalogue::events().find(|spec| name.split_once('.') == Some((spec.machine, spec.name)))?;
    Some(Event {
        cursor: Cursor { index, n },
        time,
        machine: spec.machine,
        event: spec.name,
        agent,
        trace,
        data,
    })
}
