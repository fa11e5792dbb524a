//! Asserts the invariants of runs.

use super::super::*;
use super::store::memory;

impl Queues {
    pub(in super::super) fn check_runs(&self) {
        let tables = &self.tables;
        let steps = tables.steps.iter().map(|((task, _), row)| (*task, row.text_bytes(), row.result));
        let signals = tables.signals.iter().map(|((task, ..), row)| (*task, row.name.len(), row.body));
        let chunks = tables.chunks.iter().map(|((task, _), row)| (*task, row.text_bytes(), Some(row.data)));
        let entries = tables.entries.iter().map(|((task, _), row)| (*task, row.text_bytes(), Some(row.data)));
        let rows: Vec<_> = steps.chain(signals).chain(chunks).chain(entries).collect();
        let spots: Vec<_> = rows.iter().filter_map(|(task, _, spot)| Some((*task, (*spot)?))).collect();
        let sealed = || tables.sealed.iter().map(|(_, sealed)| sealed);
        let sealed_steps: Vec<_> = sealed().flat_map(|it| it.steps(0)).map(|(_, row)| row).collect();
        assert!(
            tables.sealed.iter().all(|(task, _)| !self.is_unfinished(task) && self.run(task).children == 0)
        );
        assert_eq!(sealed().filter_map(|it| it.first).count(), tables.sealed_from.len());
        assert_eq!(
            rows.iter().map(|row| memory(row.1)).chain(sealed().map(run::Sealed::memory)).sum::<u64>(),
            *tables.run_memory.get(),
            "memory is counted"
        );
        let all = spots.iter().map(|(_, spot)| *spot).chain(sealed().flat_map(run::Sealed::spots));
        assert_eq!(all.map(|spot| u64::from(spot.len)).sum::<u64>(), *tables.spot_bytes.get());
        assert_eq!(spots.len(), tables.spots.len(), "only places of kept payloads are listed");
        assert!(spots.iter().all(|(task, spot)| tables.spots.has((
            spot.index,
            spot.ordinal,
            *task,
            spot.number
        ))));
        assert_eq!(tables.steps.len(), tables.step_names.len(), "each step is found by its name");
        assert_eq!(
            tables.steps.iter().map(|(_, row)| row).chain(&sealed_steps).filter_map(StepRow::child).count(),
            tables.spawned.len()
        );
        assert_eq!(
            tables.runs.iter().map(|(_, run)| run.rows as usize).sum::<usize>(),
            rows.len()
                + sealed_steps.len()
                + sealed().map(run::Sealed::rows).map(|it| it.chunks.len() + it.entries.len()).sum::<usize>()
        );
        for (task, run) in tables.runs.iter() {
            assert!(tables.tasks.has(task), "the run of task {task} is deleted with it");
            assert_eq!(self.opened(task).steps_after(task, 0).count(), run.steps as usize);
            let lengths: Vec<u64> = self.read_entries(task, 0).map(|(_, row)| row.data.len.into()).collect();
            assert_eq!(lengths.len(), self.transcribed(task).entries as usize);
            assert_eq!(lengths.iter().sum::<u64>(), self.transcribed(task).bytes);
            assert_eq!(tables.children.under(task).count(), run.children as usize);
        }
        for ((task, _), row) in tables.steps.iter() {
            let child = row.child().filter(|_| row.is_open());
            assert!(
                child.is_none_or(|child| tables.children.has((*task, child))),
                "a step ends with its child"
            );
        }
        let stand_ins: usize = tables.lingering.iter().map(|(_, row)| row.keys.len()).sum();
        assert_eq!(tables.turns.len(), tables.turns_of.len() + stand_ins);
        assert_eq!(tables.lingering.len(), tables.linger_ends.len());
        for ((task, number), _) in tables.turns_of.iter() {
            assert!(
                self.is_unfinished(*task)
                    && (*number == WHOLE || tables.steps.get(&(*task, *number)).is_some())
            );
        }
        for (task, course) in tables.courses.iter() {
            assert!(
                tables.tasks.has(task)
                    && (course.cancel.is_none()
                        || tables.deadlines.get(task).is_some()
                        || !tables.leases.has(task))
            );
        }
        for (parent, child) in tables.children.iter() {
            assert!(
                self.is_unfinished(child)
                    && tables.owners.get(child).is_some_and(|owner| owner.parent == parent)
            );
        }
        for (child, owner) in tables.owners.iter() {
            let is_due = self.is_unfinished(child) && tables.tasks.has(owner.parent);
            assert!(
                !is_due || tables.children.has((owner.parent, child)),
                "task {child} counts as an unfinished child of its parent"
            );
        }
        for (task, awaits) in tables.awaits.iter() {
            assert!(matches!(
                tables.tasks.get(task).map(|row| row.state),
                Some(State::Waiting | State::Parked)
            ));
            assert_eq!(tables.timers.get(task), awaits.until, "task {task} wakes at its deadline");
            let children = tables.awaited.under(task).map(|(_, number, _)| number);
            for number in awaits.steps.iter().copied().chain(children) {
                let row = tables.steps.get(&(task, number)).filter(|row| row.is_open());
                let row =
                    row.unwrap_or_else(|| panic!("task {task} waits for step {number}, which has ended"));
                assert!(self.turn_of(task, number).is_none(), "task {task} waits for a key that is free");
                let is_sent =
                    tables.signals.iter().any(|((to, ..), signal)| *to == task && signal.name == row.name);
                assert!(
                    row.kind != StepKind::Signal || !is_sent,
                    "task {task} waits for a signal that has come"
                );
            }
            assert!(awaits.groups.iter().all(|group| group.left > 0));
            let left: u32 = awaits.groups.iter().map(|group| group.left).sum();
            assert_eq!(tables.awaited.under(task).count(), left as usize);
        }
    }
}
