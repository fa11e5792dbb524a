//! Chooses the nodes that hold a part, by rendezvous hashing: those with the highest `blake3(member ‖ part)`.
//!
//! A new node takes over only the parts for which it is among the highest, and no other copy moves.
//! Draining nodes rank after the others and absent ones last, so they hold parts only while there are too few others.

use crate::space::shared::Shared;
use std::cmp::Reverse;
use std::time::Duration;
use synod_core::parts::PartId;
use synod_raft::Member;

/// The number of copies of a part.
pub const COPIES: usize = 3;
/// A member that has not answered for this long is asked last.
pub const SILENT: Duration = Duration::from_secs(4);

/// A node that can hold parts.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Holder {
    pub id: u64,
    pub member: Member,
    /// It is this node.
    pub is_here: bool,
    /// It does not answer at the moment.
    pub is_silent: bool,
    /// It has not answered for so long that others take its place.
    pub is_absent: bool,
}

/// The members of a space as this node sees them now.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Placement(pub Vec<Holder>);

impl Placement {
    pub(crate) fn of(shared: &Shared) -> Placement {
        let Some(cluster) = &shared.cluster else {
            return Placement(vec![Holder { is_here: true, ..Holder::default() }]);
        };
        let members = cluster.group(&shared.name).map(|group| group.status().members).unwrap_or_default();
        let holders = members.into_iter().map(|one| {
            let silence = cluster.silence(one.id);
            Holder {
                id: one.id,
                member: one.member,
                is_here: one.id == cluster.identity.id,
                is_silent: silence > SILENT,
                is_absent: silence > cluster.repair_after.max(SILENT),
            }
        });
        Placement(holders.collect())
    }

    /// All nodes, the holders of this part first.
    pub fn ranked(&self, part: &PartId) -> Vec<&Holder> {
        let mut ranked: Vec<&Holder> = self.0.iter().collect();
        ranked.sort_by_cached_key(|node| {
            let score = blake3::Hasher::new().update(&node.id.to_le_bytes()).update(&part.tree).finalize();
            (node.is_absent, node.member.is_draining, Reverse(*score.as_bytes()))
        });
        ranked
    }

    /// The nodes that should have this part.
    pub fn holders(&self, part: &PartId) -> Vec<&Holder> {
        let mut holders = self.ranked(part);
        holders.truncate(COPIES);
        holders
    }

    /// Whether this node should have the part.
    pub fn is_here(&self, part: &PartId) -> bool {
        self.holders(part).iter().any(|holder| holder.is_here)
    }

    /// All nodes in the order in which to ask them: silent ones last.
    pub fn to_ask(&self, part: &PartId) -> Vec<Holder> {
        let mut ranked = self.ranked(part);
        ranked.sort_by_key(|node| node.is_silent);
        ranked.into_iter().cloned().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    const PARTS: u64 = 10_000;

    fn nodes(count: u64) -> Placement {
        Placement((1..=count).map(|id| Holder { id, ..Holder::default() }).collect())
    }

    /// Every copy as (part, node).
    fn copies(placement: &Placement) -> BTreeSet<(u64, u64)> {
        let of = |nth: u64| {
            let part = PartId { tree: *blake3::hash(&nth.to_le_bytes()).as_bytes(), offset: 0 };
            placement.holders(&part).into_iter().map(move |holder| (nth, holder.id))
        };
        (0..PARTS).flat_map(of).collect()
    }

    #[test]
    fn the_load_is_even_and_a_new_node_takes_only_its_share() {
        let (four, five) = (copies(&nodes(4)), copies(&nodes(5)));
        for id in 1..=5 {
            let load = five.iter().filter(|(_, node)| *node == id).count() as u64;
            assert!(load.abs_diff(PARTS * 3 / 5) < PARTS * 3 / 5 * 3 / 100, "node {id} has {load} copies");
        }
        assert!(five.difference(&four).all(|(_, node)| *node == 5), "no copy moves between the old nodes");
    }

    #[test]
    fn draining_and_absent_nodes_hold_parts_only_if_others_are_too_few() {
        let mut five = nodes(5);
        five.0[4].member.is_draining = true;
        assert_eq!(copies(&five), copies(&nodes(4)));
        five.0[3].is_absent = true;
        assert_eq!(copies(&five), copies(&nodes(3)));
        five.0[2].is_absent = true;
        assert!(copies(&five).iter().all(|(_, node)| [1, 2, 5].contains(node)));
    }
}
