//! Asserts the invariants of queues.

use super::*;

impl Queues {
    pub(super) fn check_tasks(&self) {
        let tables = &self.tables;
        let mut counts = std::collections::BTreeMap::<u32, [u64; 7]>::new();
        for (id, row) in tables.tasks.iter() {
            counts.entry(row.queue).or_default()[row.state as usize] += 1;
            let place = Place::new(row.queue, row.capability, row.rank(id));
            let mut ready = tables.ready.has(place);
            if let Some(key) = self.rate_key(id) {
                assert_eq!(
                    ready,
                    self.head(key, place) == Some(place),
                    "only the head of an open lane can be claimed"
                );
                ready = tables.lanes.get(&(key.into(), place)).is_some();
            }
            assert_eq!(ready, row.state == State::Ready, "task {id} is in the ready set while it is ready");
            assert_eq!(
                tables.leases.has(id),
                row.state == State::Leased,
                "task {id} has a lease while it is leased"
            );
            assert_eq!(
                tables.waiting.has((row.queue, id)),
                row.state == State::Waiting,
                "task {id} is listed while it waits"
            );
            assert_eq!(
                tables.ended.has((row.queue, row.at, id)) != tables.pinned.has(id),
                row.state.ended(),
                "task {id} is listed once it has ended"
            );
        }
        assert_eq!(tables.leases.len(), tables.held.len(), "each lease has one holder");
        for (agent, load) in tables.loads.iter() {
            assert_eq!(self.held_by(agent).len(), *load as usize, "the leases of agent {agent} are counted");
        }
        for (queue, tally) in tables.tallies.iter() {
            let mut live = counts.remove(&(queue.0 as u32)).unwrap_or_default();
            for state in [State::Done, State::Dead, State::Cancelled] {
                assert!(live[state as usize] <= tally.counts[state as usize], "kept tasks are counted");
                live[state as usize] = tally.counts[state as usize];
            }
            assert_eq!(live, tally.counts, "queue {queue} counts its tasks");
            assert_eq!(
                tally.counts.iter().sum::<u64>(),
                tally.pushed,
                "the states of queue {queue} add up to the tasks pushed"
            );
        }
        let bytes: u64 = [
            &tables.bodies,
            &tables.results,
            &tables.notes,
            &tables.answers,
            &tables.details,
            &tables.schemas,
            &tables.texts,
        ]
        .into_iter()
        .flat_map(|bodies| bodies.iter().map(|(_, body)| body.size()))
        .sum();
        assert_eq!(bytes, *tables.bytes.get(), "bytes of bodies are counted");
    }

    pub(super) fn check_limits(&self) {
        let tables = &self.tables;
        assert_eq!(tables.limits.len(), tables.limit_ids.len(), "each limit has a name");
        for (id, row) in tables.limits.iter() {
            assert_eq!(
                tables.claims.under(id).count(),
                row.counted as usize,
                "the claims of limit {id} are counted"
            );
            assert!(row.counted <= row.claims, "limit {id} keeps only the claims that it needs");
            let queue = tables.names.get(&row.name).filter(|_| !row.is_key);
            if let Some(queue) = queue.and_then(|queue| tables.queues.get(Serial((*queue).into()))) {
                assert_eq!(
                    queue.is_limited,
                    tables.reopen.get(id).is_some(),
                    "a queue is closed with its limit"
                );
            }
        }
    }

    pub(super) fn check_lines(&self) {
        let tables = &self.tables;
        assert!(tables.touched.is_empty(), "every touched line was served");
        for place in tables.lines.iter() {
            let (queue, capability) = (place.queue(), place.capability());
            let paused = tables.queues.get(Serial(queue as u64)).is_some_and(QueueRow::is_stopped);
            let ready = tables.ready.first(Place::first(queue, capability), Place::last(queue, capability));
            let ready = ready.and_then(|ready| self.next_claim(ready));
            assert!(
                paused || ready.is_none() || !tables.orphans.is_empty(),
                "queue {queue} has a ready task and a waiting claim that could take it"
            );
        }
        for ((queue, key), slots) in tables.slots.iter() {
            let running = tables
                .tasks
                .iter()
                .filter(|(id, row)| {
                    row.queue == *queue
                        && matches!(row.state, State::Ready | State::Leased)
                        && tables.extras.get(*id).is_some_and(|extra| extra.concurrency.as_ref() == Some(key))
                })
                .count();
            assert_eq!(running as u32, slots.running, "slots of `{key}` are counted");
        }
    }
}
