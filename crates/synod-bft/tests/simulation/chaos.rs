//! Random runs: a time of faults, then a calm time in which all work must be decided, then an idle time.
//!
//! Node 0 is always honest and a member. Liars go on lying in the calm time.

use std::time::Duration;

use crate::app::CHANGE;
use crate::checks::Violation;
use crate::liar::LIES;
use crate::world::{Network, Outcome, World};

#[derive(Clone, Copy, Default)]
pub struct Plan {
    pub members: usize,
    /// Nodes that are not members at first. If there are any, the members change.
    pub others: usize,
    pub liars: usize,
    /// A known bug: a crash loses the `votes` log.
    pub wipes_votes: bool,
}

pub fn run(seed: u64, plan: Plan) -> Outcome<World> {
    let mut world = World::new(seed, plan.members + plan.others, plan.members);
    while world.liars.len() < plan.liars {
        let (node, lie) = (1 + world.random.index(plan.members - 1), world.random.pick(&LIES));
        world.corrupt(node, lie);
    }
    for node in &mut world.nodes {
        node.app.skew_ms = world.random.below(30);
    }
    world.lost_decision_percent = world.random.pick(&[0, 2, 10]);
    for _ in 0..120 {
        disturb(&mut world, plan)?;
        let pause = Duration::from_millis(world.random.below(150));
        world.run(pause)?;
    }
    calm(&mut world)?;
    idle(&mut world)?;
    Ok(world)
}

fn disturb(world: &mut World, plan: Plan) -> Outcome {
    let node = world.random.index(world.nodes.len());
    match world.random.below(100) {
        0..22 => world.submit(!0, 0),
        22..28 => {
            let some = world.random.pick(&[1, 1 | 1 << node]);
            world.submit(some, 0);
        }
        28..36 if plan.others > 0 => change_members(world, plan),
        28..40 => {
            world.crash(node);
            world.nodes[node].votes_dir += u32::from(plan.wipes_votes);
            world.start(node)?;
        }
        40..43 => world.crash(node),
        43..51 => world.nodes[node].doom(1 + world.random.below(12)),
        51 => (0..world.nodes.len()).for_each(|node| world.crash(node)),
        52 => lose_entries(world),
        53..75 => world.start_all()?,
        75..82 => partition(world),
        82..92 => world.network.cut = [0; 16],
        _ => {
            world.network.delay_ms = world.random.pick(&[2, 10, 40, 150, 400]);
            world.network.loss_percent = world.random.pick(&[0, 0, 5, 20, 40]);
            world.network.repeat_percent = world.random.pick(&[0, 10]);
        }
    }
    Ok(())
}

fn change_members(world: &mut World, plan: Plan) {
    let members = (world.random.below(1 << world.nodes.len()) | 1) as u16;
    if members.count_ones() as usize > 3 * plan.liars {
        world.submit(!0, CHANGE | u64::from(members));
    }
}

/// The host of node 0 loses its last entries, although it had reported them as durable.
fn lose_entries(world: &mut World) {
    let elsewhere = world.honest().skip(1).map(|node| node.app.chain.len()).max().unwrap();
    if world.nodes[0].app.chain.len() <= elsewhere {
        world.crash(0);
        let chain = &mut world.nodes[0].app.chain;
        chain.truncate(chain.len().saturating_sub(1 + world.random.index(4)));
    }
}

/// Splits the nodes into two sides, or cuts single links in one direction.
fn partition(world: &mut World) {
    let (side, is_split) = (world.random.next() as u16, world.random.percent(50));
    for (node, cut) in world.network.cut.iter_mut().enumerate() {
        *cut = match (is_split, side >> node & 1 == 1) {
            (true, true) => !side,
            (true, false) => side,
            (false, _) => (world.random.next() & world.random.next()) as u16,
        };
    }
}

fn calm(world: &mut World) -> Outcome {
    world.network = Network { delay_ms: 10, ..Network::default() };
    world.lost_decision_percent = 0;
    for node in 0..world.nodes.len() {
        if world.nodes[node].is_doomed {
            world.crash(node);
        }
    }
    world.start_all()?;
    world.submit(!0, 0);
    world.finish(Duration::from_secs(60))
}

/// Without liars and work, the last height ends and then no disk is written.
pub fn idle(world: &mut World) -> Outcome {
    world.liars.clone().into_keys().for_each(|liar| world.crash(liar));
    world.run(Duration::from_secs(8))?;
    let calls = |world: &World| world.honest().map(|node| node.disk.calls()).collect::<Vec<_>>();
    let before = calls(world);
    world.run(Duration::from_secs(5))?;
    let is_running =
        world.honest().filter_map(|node| node.engine.as_ref()).any(|one| one.status().round.is_some());
    if is_running || calls(world) != before {
        return Err(Violation::Stuck("the space is not idle".into()));
    }
    world.finish(Duration::ZERO)
}
