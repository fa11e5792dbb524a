//! Compares outcomes for the models of locks and elections, whose requests wait for a grant.

use super::play::number;
use super::{World, event, parse};
use serde_json::Value;
use std::collections::BTreeMap;
use synod_core::effects::Item;
use synod_core::refusal::Code;

/// The outcome of a request.
#[derive(Clone, Debug, PartialEq)]
pub enum Outcome {
    Granted,
    Parked,
    Refused(Code),
    Fine,
}

/// Checks the outcomes of the newest entry by ticket, and returns the event of each grant with its ticket.
///
/// A grant is the first event of `machine`. Its field `fence` must be higher than `newest`, which is updated.
pub fn compare(
    world: &World,
    mut expected: BTreeMap<u64, Outcome>,
    (machine, fence): (u8, &str),
    newest: &mut u64,
) -> Vec<(u64, Value)> {
    let (mut outcomes, mut grants, mut granted) = (BTreeMap::new(), Vec::new(), None);
    for item in world.items() {
        let (at, outcome) = match item {
            Item::Reply(at, _) => (at, Outcome::Fine),
            Item::Refusal(at, code) => (at, Outcome::Refused(code)),
            Item::Parked(at) => (at, Outcome::Parked),
            Item::Answer(at, _) => (at, Outcome::Granted),
            Item::Event(of, 1, record) if of == machine => {
                let grant = parse(&event(machine, 1, record).1);
                assert!(number(&grant[fence]) > *newest, "each {fence} is higher than the last");
                *newest = number(&grant[fence]);
                granted = Some(grant);
                continue;
            }
            _ => continue,
        };
        // The event of a grant comes right before the reply.
        grants.extend(granted.take().map(|grant| (at.0, grant)));
        outcomes.insert(at.0, outcome);
    }
    // A retried request waits under its old ticket, but its outcome is reported at its new index.
    for all in [&mut outcomes, &mut expected] {
        let own = all.entry(world.fold.index().0).or_insert(Outcome::Fine);
        if *own == Outcome::Granted {
            *own = Outcome::Fine;
        }
    }
    assert_eq!(outcomes, expected, "outcomes of this entry");
    grants
}

/// Declares `Pair`, which drives a machine and its `Model` through each `Action`. The test adds `apply` and `compare`.
macro_rules! pair {
    () => {
        /// The machine and the model.
        #[derive(Default)]
        struct Pair {
            world: World,
            model: Model,
            handles: Handles,
            requests: u64,
            newest: u64,
        }

        impl Pair {
            fn act(&mut self, span: u64, action: &Action) {
                let was = self.world.fold.time().0;
                self.world.time += span;
                let now = self.world.time;
                self.model.outcomes.clear();
                if let Action::Restart = action {
                    self.model.restart(was, now);
                    self.world.restart();
                    return self.compare();
                }
                self.model.wake(now);
                let index = self.world.fold.index().0 + 1;
                // A refusal undoes all changes.
                let before = self.model.clone();
                let outcome = self.apply(action, index, now).unwrap_or_else(|| {
                    self.world.pulse();
                    Outcome::Fine
                });
                if let Outcome::Refused(_) = outcome {
                    self.model = before;
                } else {
                    self.model.settle(now);
                }
                self.model.outcomes.insert(index, outcome);
                self.compare();
            }
        }
    };
}
pub(crate) use pair;
