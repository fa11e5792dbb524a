//! Members of two releases, as in a rolling upgrade.

use super::*;

/// Runs a test on clusters in which only the leader has the older release.
fn with_an_older_leader(test: impl Fn(&mut World, usize)) {
    for mut world in (0..12).map(|seed| World::new(seed, Bug::None)).filter(|it| it.machines.len() > 1) {
        let handle = world.runtime.handle().clone();
        let _in_runtime = handle.enter();
        world.settle().unwrap();
        let old = world.leader().unwrap();
        for nth in (0..3).filter(|nth| *nth != old) {
            world.versions[nth] = 2;
            world.start(nth);
            world.settle().unwrap();
        }
        assert_eq!(world.leader(), Some(old));
        test(&mut world, old);
        world.judge().unwrap();
    }
}

#[test]
fn an_older_member_that_hands_over_applies_no_entry_of_its_successor() {
    with_an_older_leader(|world, old| {
        let entries = |world: &World, nth: usize| world.machines[nth].handle().shared.numbers.entries.get();
        let (before, next) = (entries(world, old), (old + 1) % 3);
        let (engine, _) = world.engines[old].clone().unwrap();
        world.runtime.spawn(async move { engine.transfer(next as u64).await });
        (0..100).for_each(|_| world.round().unwrap());
        assert_eq!((world.leader(), entries(world, old)), (Some(next), before));
        assert!(entries(world, next) > before);
        world.versions[old] = 2;
        world.start(old);
        world.settle().unwrap();
    });
}

#[test]
fn an_older_member_is_elected_when_all_start_together() {
    with_an_older_leader(|world, old| {
        (0..3).for_each(|nth| world.start(nth));
        world.settle().unwrap();
        assert_eq!(world.leader(), Some(old));
    });
}
