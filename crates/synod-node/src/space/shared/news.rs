//! What the loop of a space publishes after each durable entry.

use crate::common::status::Count;
use std::collections::BTreeMap;
use std::sync::Mutex;
use synod_core::machines::mail::Pushes;
use tokio::sync::watch;

/// How far the event log can be read.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Published {
    /// The newest durable index in the event log's files.
    pub index: u64,
    /// The node has stopped; nothing more will be added.
    pub stopped: bool,
}

/// The newest durable state, for those who wait for it.
#[derive(Default)]
pub(crate) struct News {
    pub published: watch::Sender<Published>,
    /// The newest durable index, for callers that wait for changes.
    pub index: watch::Sender<u64>,
    /// For each machine, the newest durable index at which it emitted an event.
    pub announced: [Count; 32],
    /// Digests of all outcomes at the newest checkpoints, by index.
    pub marks: Mutex<BTreeMap<u64, String>>,
    /// The state of webhook deliveries.
    pub pushes: watch::Sender<Pushes>,
}
