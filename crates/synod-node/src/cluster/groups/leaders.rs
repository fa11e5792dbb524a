//! Moves leaderships: evenly over the members, away from a full disk, and away from a node that stops.

use crate::cluster::Cluster;
use crate::support::mutex::locked;
use futures_util::future::join_all;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};
use synod_raft::{Group, MemberStatus, Status};

/// How long a stopping leader waits for other ones, in election timeouts.
const HAND_OVER: u32 = 4;
/// A leadership moves only after this time, and only to a member that has answered for as long.
const STEADY: Duration = Duration::from_secs(5);
/// How long a member keeps the leaderships that a person has given to it.
const KEPT: Duration = Duration::from_secs(600);
/// The most leaderships that move in one round.
const MOVES_MAX: usize = 16;

/// A group that this node leads.
pub(crate) struct Leading {
    pub name: String,
    pub group: Arc<dyn Group>,
    pub status: Status,
}

impl Cluster {
    pub(crate) fn leading(&self) -> Vec<Leading> {
        let led = self.all().into_iter().filter(|(_, group)| group.leads().is_some());
        led.map(|(name, group)| Leading { status: group.status(), name, group }).collect()
    }

    /// The members that could lead instead of this one: older releases first, then those with the most entries.
    fn successors<'s>(&self, name: &str, status: &'s Status) -> Vec<&'s MemberStatus> {
        let is_able = |one: &&MemberStatus| {
            let contact = self.contacts.of(one.id);
            one.id != status.id && status.is_current(one) && contact.answers && !contact.about.is_leaving
        };
        let mut others: Vec<_> = status.members.iter().filter(is_able).collect();
        let draw = |id: u64| *blake3::hash(format!("{name} {id}").as_bytes()).as_bytes();
        others.sort_by_cached_key(|one| {
            (!self.contacts.of(one.id).is_older, std::cmp::Reverse(one.entries), draw(one.id))
        });
        others
    }

    /// Gives a leadership to the first of these members that has room for it. A failure shows at the next look.
    async fn give(&self, Leading { name, group, .. }: &Leading, to: &[&MemberStatus]) -> Option<u64> {
        for next in to {
            if self.about(&next.member, name).await["full"] == false {
                return group.transfer(next.id).await.ok().map(|()| next.id);
            }
        }
        None
    }

    /// Lets other members lead the spaces for which this node has no room on its disk.
    pub(crate) async fn leave_if_full(&self, leading: &[Leading]) {
        // There may be room again.
        self.all().iter().filter(|(_, group)| group.is_cramped()).for_each(|(_, group)| group.nudge());
        for full in leading.iter().filter(|it| it.status.is_full) {
            self.give(full, &self.successors(&full.name, &full.status)).await;
        }
    }

    /// Whether a member answers that could not read the entries of this one.
    pub fn has_older_members(&self) -> bool {
        self.others().keys().any(|id| self.contacts.of(*id).is_older)
    }

    /// A person has given the leaderships to this member.
    pub fn keep_leading(&self) {
        *locked(&self.keeps_until) = Some(Instant::now() + KEPT);
    }

    /// Gives spaces to members that lead at least two fewer than this one.
    pub(crate) async fn balance(&self, leading: &[Leading]) {
        if self.has_older_members() || locked(&self.keeps_until).is_some_and(|until| Instant::now() < until) {
            return;
        }
        let mut counts = BTreeMap::<u64, usize>::new();
        locked(&self.led)
            .values()
            .filter_map(|led| led.by)
            .for_each(|id| *counts.entry(id).or_default() += 1);
        if self.is_placed() {
            counts = self.contacts.claimed();
        }
        let count = |counts: &BTreeMap<u64, usize>, id| counts.get(&id).copied().unwrap_or(0);
        let mut own = leading.len();
        let is_steady = |id| self.contacts.of(id).steady > STEADY;
        if !self.others().keys().any(|id| is_steady(*id) && count(&counts, *id) + 2 <= own) {
            return;
        }
        let is_settled =
            |it: &&Leading| locked(&self.led).get(&it.name).is_some_and(|led| led.since.elapsed() > STEADY);
        let mut moves = Vec::new();
        // The first space, usually the one that is used most, moves last.
        for space in leading.iter().rev().filter(is_settled).filter(|it| !it.status.is_changing) {
            let able = self
                .successors(&space.name, &space.status)
                .into_iter()
                .filter(|one| is_steady(one.id) && !(self.is_placed() && one.member.is_draining));
            let fewest = able.min_by_key(|one| count(&counts, one.id));
            if let Some(to) = fewest.filter(|to| count(&counts, to.id) + 2 <= own && moves.len() < MOVES_MAX)
            {
                (own, *counts.entry(to.id).or_default()) = (own - 1, count(&counts, to.id) + 1);
                moves.push(async move { self.give(space, &[to]).await });
            }
        }
        join_all(moves).await;
    }

    /// Before a stop: gives the leadership of all groups to other members, so that callers wait less.
    pub async fn hand_over(&self) {
        self.contacts.leave();
        let all = self.leading().into_iter().map(|Leading { name, group, status }| async move {
            let Some(next) = self.successors(&name, &status).first().map(|next| next.id) else { return };
            let _ = group.transfer(next).await;
            while group.status().elected == Some(status.id) {
                tokio::time::sleep(Duration::from_millis(10)).await;
            }
        });
        let all: Vec<_> = all.collect();
        let _ = tokio::time::timeout(self.contacts.timing.election() * HAND_OVER, join_all(all)).await;
    }
}
