//! A message whose lease was lost may have killed its member. It is delivered alone, so that it takes no other message along again.
//!
//! While one is ready, members that hold messages get no more; so one of them becomes idle, and takes it.

use super::fetch::Taker;
use super::group::MemberId;
use super::*;

impl Topics {
    fn suspects(&self, group: Serial) -> impl Iterator<Item = (Serial, &HeldRow)> {
        self.tables.suspects.under(group).filter_map(|(_, row)| Some((row, self.tables.held.get(row)?)))
    }

    /// Whether a member must finish what it holds before it gets more.
    pub(super) fn must_drain(&self, group: Serial, who: MemberId) -> bool {
        let is_own =
            |held: &HeldRow| (held.state, held.agent, held.reader) == (State::Leased, who.agent, who.reader);
        self.suspects(group).any(|(_, held)| held.state == State::Ready || is_own(held))
            && self.tables.members.get(&(group, who.agent, who.reader)).is_some_and(|member| member.holds > 0)
    }

    /// Leases the oldest one that is ready.
    pub(super) fn take_suspect(&mut self, group: Serial, taker: Taker, out: &mut Out) -> Option<Delivered> {
        let is_ready =
            |held: &HeldRow| held.state == State::Ready && held.offset >= self.first(held.topic, taker.now);
        let (row, _) = self.suspects(group).find(|(_, held)| is_ready(held))?;
        self.deliver(row, taker, out)
    }
}
