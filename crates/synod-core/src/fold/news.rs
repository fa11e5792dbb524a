//! What the events of the machine `space` in an entry mean for a replica.

use crate::codec::{Reader, Wire};
use crate::effects::{Effects, Event, Item, items};
use crate::ids::Index;
use crate::machines::space;

impl Effects {
    /// Whether rights, settings or the secret for salts may have changed.
    pub fn changes_rights(&self) -> bool {
        const CHANGES: u32 = 1 << space::Began::TAG
            | 1 << space::SettingChanged::TAG
            | 1 << space::Granted::TAG
            | 1 << space::Revoked::TAG
            | 1 << space::AgentEnrolled::TAG
            | 1 << space::PayloadsErased::TAG
            | 1 << space::Repaired::TAG;
        self.space & CHANGES != 0
    }

    /// Whether a checkpoint is due after this entry, on every replica.
    pub fn is_marked(&self) -> bool {
        self.space >> space::MarkedHere::TAG & 1 == 1
    }

    /// Whether an admin confirmed that the wall clock is right.
    pub fn accepts_clock(&self) -> bool {
        self.space >> space::ClockAccepted::TAG & 1 == 1
    }

    /// The payloads to erase from the disk as well: each request with the ordinals of its payloads (none means all).
    pub fn erased(&self) -> Vec<(Index, Vec<u32>)> {
        if self.space >> space::PayloadsErased::TAG & 1 == 0 {
            return Vec::new();
        }
        let events = items(&self.stream).filter_map(|item| match item {
            Ok(Item::Event(0, space::PayloadsErased::TAG, record)) => {
                space::PayloadsErased::get(&mut Reader::new(record)).ok()
            }
            _ => None,
        });
        events.map(|event| (event.erased, event.ordinals)).collect()
    }
}
