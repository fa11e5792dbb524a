//! The [circuit breaker](Breakers) of each group, and the turns between its retries and new messages.

use super::*;
use crate::machines::{LOOKS_MAX, Mishap};

/// The first redelivery keeps the order of the topic. After this many attempts, a message takes turns with new ones.
const ATTEMPTS: u32 = 2;

impl Topics {
    pub(super) fn count_failure(&mut self, cx: &Context<'_>, held: &HeldRow) {
        let has_peer = self.has_peer(held.group, held.agent);
        let mishap =
            Mishap { name: &cx.caller.name, is_first: held.attempts <= 1, capability: None, has_peer };
        self.tables.breakers.count((held.group, held.agent), &mishap, cx.now(), cx.settings);
    }

    fn has_peer(&self, group: Serial, agent: Serial) -> bool {
        let members =
            self.tables.members.range((group, Serial(0), Serial(0))..(group, Serial(u64::MAX), Serial(0)));
        let active = members.take(LOOKS_MAX).filter(|(_, member)| member.holds + member.waits > 0);
        self.tables.breakers.has_peer((group, agent), active.map(|((_, agent, _), _)| *agent))
    }

    /// How many messages a member may fetch.
    pub(super) fn allowance(&self, group: Serial, agent: Serial, now: Millis) -> Result<u32, Refusal> {
        self.tables.breakers.admit((group, agent), now, |_| self.has_peer(group, agent))
    }

    /// Whether new messages go before the returned ones of a topic in this fetch.
    pub(super) fn favours_new(&mut self, group: Serial, topic: Serial, settings: &Settings) -> bool {
        let first =
            self.tables.ready.first_under((group, topic)).and_then(|place| self.tables.places.get(&place));
        let is_retry = first.is_some_and(|row| self.held(*row).attempts >= ATTEMPTS)
            && settings.rules().compares_workers();
        let was_retry = self.tables.retried_last.del(group);
        if is_retry && !was_retry {
            self.tables.retried_last.put(group);
        }
        is_retry && was_retry
    }
}
