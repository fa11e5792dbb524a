//! The signature verifier: checks signatures before anything is written, on its own thread.
//!
//! ```text
//!   submit ─▶ no signature ─────────────────────────────────────────▶ loop
//!        └──▶ a signed vote ─▶ queue ─▶ verifier ─▶ mark ───────────▶ loop
//!                                          └─ bad signature ─▶ refused, never written
//! ```
//!
//! Verifying a signature costs many times more than folding a vote, so only signed requests wait for it. Agents take turns, so an agent that sends many bad signatures delays only itself.
//! A verified request gets a mark in its envelope, which the fold trusts without computing anything.
//!
//! Callers cannot set the mark: protocols create envelopes without it, and it is removed from every request that arrives through a [`Handle`](crate::handle::Handle).
//! The queue limits were checked before: a request that waits here already counts towards its priority.
//!
//! Signatures are verified one by one. Batch verification sometimes accepts what a single verification refuses, and every counted vote must be provable in a certificate ([ADR 22](../../../../docs/adr/0022-ballot.md)).

use super::channel::{LoopChannel, Message};
use super::intake::{Batch, FairQueue, Item, Waiting};
use super::pending::{Outcome, Settled};
use crate::space::shared::Shared;
use ring::signature::{ED25519, UnparsedPublicKey};
use std::sync::{Arc, mpsc};
use synod_core::entry::Request;
use synod_core::ids::Millis;
use synod_core::machines::ballot::{SignedVote, mark_verified, signed};
use synod_core::refusal::{Refusal, invalid};
use synod_core::vote::{Statement, did_key};

/// A request that waits for verification.
pub(crate) struct Job {
    shared: Arc<Shared>,
    channel: LoopChannel,
    item: Box<Item>,
}

impl Waiting for Job {
    fn item(&self) -> &Item {
        &self.item
    }
}

/// Sends requests to the verifier. Cheap to clone; the thread ends when the last clone is dropped.
#[derive(Clone, Debug)]
pub(crate) struct Verifier(mpsc::Sender<Job>);

impl Default for Verifier {
    /// A verifier that accepts nothing, like that of a stopping node.
    fn default() -> Self {
        Verifier(mpsc::channel().0)
    }
}

impl Verifier {
    /// The sender, and the function that the verifier's thread runs.
    pub fn new() -> (Verifier, impl FnOnce() + Send + 'static) {
        let (to, jobs) = mpsc::channel();
        (Verifier(to), move || work(&jobs))
    }

    /// Queues a request; false if the thread has ended.
    pub fn take(&self, shared: Arc<Shared>, channel: LoopChannel, item: Box<Item>) -> bool {
        self.0.send(Job { shared, channel, item }).is_ok()
    }
}

/// Whether a request contains signatures to verify. Removes a mark set by the caller.
pub(crate) fn concerns(request: &mut Request) -> bool {
    // The fold handles requests that cannot be decoded.
    let (concerns, is_marked) =
        signed(request).map_or((false, true), |(votes, mark)| (!votes.is_empty(), mark));
    if is_marked {
        mark_verified(request, false);
    }
    concerns
}

fn work(jobs: &mpsc::Receiver<Job>) {
    let (mut line, mut turn) = (FairQueue::default(), Vec::new());
    while let Ok(first) = jobs.recv() {
        line.push(first);
        while !line.is_empty() {
            jobs.try_iter().for_each(|job| line.push(job));
            line.take(&mut Batch { requests: 1, bytes: usize::MAX }, &mut turn);
            turn.drain(..).for_each(attend);
        }
    }
}

fn attend(job: Job) {
    let Job { shared, channel, mut item } = job;
    let (class, bytes) = (item.submission.class, item.size());
    // The caller is gone, so the request is not written.
    if item.answer.is_closed() {
        return shared.queues.depth(class).leave(bytes);
    }
    let verified = match signed(&item.submission.request) {
        Ok((votes, _)) => votes.iter().try_for_each(|vote| verify(vote, shared.id.get().map_or("", |id| id))),
        Err(malformed) => Err(invalid(format!("malformed request: {malformed}; send it again"))),
    };
    match verified {
        Ok(()) => {
            mark_verified(&mut item.submission.request, true);
            // The mark may have changed its size, which is subtracted when it leaves the queue.
            shared.queues.depth(class).resize(bytes, item.size());
            let bytes = item.size();
            if !channel.send(Message::Submit(channel.space, item)) {
                shared.queues.depth(class).leave(bytes);
            }
        }
        Err(refusal) => {
            shared.queues.depth(class).leave(bytes);
            let settled = Settled {
                index: synod_core::ids::Index(shared.numbers.index.get()),
                time: Millis(shared.numbers.time.get()),
                outcome: Outcome::Refused { refusal, current: None },
                guard: None,
            };
            // The caller may be gone.
            let _ = item.answer.send(Ok(settled));
        }
    }
}

fn verify(vote: &SignedVote<'_>, space: &str) -> Result<(), Refusal> {
    let statement = Statement { space, ..vote.statement };
    let Some(key) = vote.key else {
        return Err(invalid(
            "`key` is not an Ed25519 key of the form did:key:z6Mk…; get it with `synod agent key`",
        ));
    };
    UnparsedPublicKey::new(&ED25519, key).verify(&statement.bytes(), &vote.signature).map_err(|_| {
        invalid(format!(
            "the signature does not match key {}, choice `{}`, voter `{}`, round {} and ballot {} of this space; sign again with `synod ballot cast {} {} --sign`",
            did_key(&key),
            statement.choice,
            statement.voter,
            statement.round,
            statement.ballot,
            statement.ballot,
            statement.choice
        ))
    })
}
