//! What the loop of a space publishes after each durable entry.

use crate::common::status::Count;
use crate::support::mutex::locked;
use std::collections::BTreeMap;
use std::sync::Mutex;
use synod_core::catalogue;
use synod_core::codec::{Reader, Wire};
use synod_core::effects::{Effects, Item, items};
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
    /// For each subject that queries wait for, the newest index that may change their answers.
    pub watched: Mutex<BTreeMap<Subject, watch::Sender<u64>>>,
}

/// A machine, and the name of one of its things, such as a topic. No name stands for all of them.
pub(crate) type Subject = (u8, String);

/// Whether the first of these fields names a thing of the machine, as `topic` does.
pub(crate) fn names_a_thing(machine: &str, fields: &[synod_core::record::Field]) -> bool {
    fields.first().is_some_and(|it| it.name == machine && matches!(it.kind, synod_core::record::Kind::Text))
}

impl News {
    /// The subjects of an entry's events, for the machines that are watched.
    ///
    /// A query that begins to watch later needs none of them: it is answered after this entry.
    pub fn subjects(&self, effects: &Effects) -> Vec<Subject> {
        let watched = locked(&self.watched);
        let is_watched = |machine: u8| {
            watched.range((machine, String::new())..(machine + 1, String::new())).next().is_some()
        };
        if watched.is_empty() || !(0..32).any(|tag| effects.machines >> tag & 1 == 1 && is_watched(tag)) {
            return Vec::new();
        }
        let subject = |item| {
            let Ok(Item::Event(machine, tag, record)) = item else { return None };
            let spec = catalogue::event(machine, tag).filter(|_| is_watched(machine))?;
            let mut from = Reader::new(record);
            if spec.fields.iter().any(|field| field.has_bit()) {
                from.varint().ok()?;
            }
            let name =
                names_a_thing(spec.machine, spec.fields).then(|| <&str>::get(&mut from).ok()).flatten();
            Some((machine, name.unwrap_or_default().to_owned()))
        };
        let mut subjects: Vec<_> = items(&effects.stream).filter_map(subject).collect();
        subjects.dedup();
        subjects
    }

    /// Wakes the queries that wait for these subjects.
    pub fn wake(&self, subjects: &[Subject], index: u64) {
        let watched = locked(&self.watched);
        for subject @ (machine, name) in subjects {
            let all = (*machine, String::new());
            match name.is_empty() {
                true => watched.range(all..(machine + 1, String::new())).for_each(|it| raise(it.1, index)),
                false => [&all, subject]
                    .into_iter()
                    .filter_map(|it| watched.get(it))
                    .for_each(|it| raise(it, index)),
            }
        }
    }

    /// Wakes all of them.
    pub fn wake_all(&self, index: u64) {
        locked(&self.watched).values().for_each(|it| raise(it, index));
    }
}

fn raise(sender: &watch::Sender<u64>, index: u64) {
    sender.send_if_modified(|newest| index > std::mem::replace(newest, index.max(*newest)));
}
