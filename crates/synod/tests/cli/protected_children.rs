//! A protection decides when a child runs, never which one: a new child would pay again, with new keys.
//!
//! Each state of a child meets each way to stop and resume its parent.

use crate::house::House;
use crate::resumes::{answer_all, tasks};
use serde_json::{Value, json};

/// How far the child has come when its parent stops.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Stage {
    Asks,
    Refused,
    Approved,
    Paid,
    PaidAndDead,
    PaidAndAsksItself,
    PaidAndReleasedTooOften,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Way {
    ByNumber,
    /// An agent may retry the parent, which is not protected.
    ByAnAgent,
    ByLabel,
    /// The parent spawns again before the retry reaches the child, as between two batches.
    ParentFirst,
    /// The protection ends in between.
    Unprotected,
}

/// A parent in `orders`, whose child is in `pay`.
struct Order {
    house: House,
    parent: Value,
}

impl Order {
    /// A worker replays the parent up to its spawn, and returns the child.
    fn spawn(&self) -> Value {
        let fence = tasks(&self.house, "claim orders --lease-ms 1h --as heron")[0]["fence"].take();
        let step = format!("--step pay --parent {} --fence {fence} --as heron", self.parent);
        self.house.ask(&format!("queue push pay 1 {step}"))["task"].take()
    }

    /// The number and fence of the child, if it may run.
    fn claim(&self) -> Option<String> {
        let claimed = tasks(&self.house, "claim pay --lease-ms 1h --as wren");
        claimed.first().map(|it| format!("{} {}", it["task"], it["fence"]))
    }

    fn reach(&self, stage: Stage) {
        match stage {
            Stage::Asks => return,
            Stage::Refused => return answer_all(&self.house, "no"),
            Stage::Approved => return answer_all(&self.house, "yes"),
            _ => answer_all(&self.house, "yes"),
        }
        let held = self.claim().unwrap();
        let send =
            |verb: &str, more: &str| drop(self.house.ask(&format!("queue {verb} {held}{more} --as wren")));
        send("step", " charge --result 1");
        match stage {
            Stage::PaidAndDead => send("fail", " --reason broken --fatal"),
            Stage::PaidAndAsksItself => send("park", " where?"),
            Stage::PaidAndReleasedTooOften => send("release", ""),
            _ => {}
        }
    }
}

fn the_same_child_goes_on(stage: Stage, way: Way) {
    let (house, case) = (House::open(), format!("{stage:?}, {way:?}"));
    house.ask("fleet protect queue.push pay");
    house.ask("space set releases_max 1");
    let parent = house.ask("queue push orders 1 --labels order=1")["task"].take();
    let order = Order { house, parent };
    let (house, parent, child) = (&order.house, &order.parent, order.spawn());
    order.reach(stage);

    let is_filtered = matches!(way, Way::ByLabel | Way::ParentFirst);
    let resume = "retry --label order=1 --state cancelled";
    tasks(house, &if is_filtered { "cancel --label order=1".into() } else { format!("cancel {parent}") });
    if way == Way::Unprotected {
        house.ask("fleet unprotect queue.push pay");
    }
    match way {
        Way::ByLabel => tasks(house, resume),
        Way::ParentFirst => tasks(house, &format!("{resume} --queue orders")),
        Way::ByAnAgent => tasks(house, &format!("retry {parent} --as heron")),
        Way::ByNumber | Way::Unprotected => tasks(house, &format!("retry {parent}")),
    };
    assert_eq!(order.spawn(), child, "{case}");
    if stage == Stage::Refused {
        return assert_eq!(house.ask(&format!("queue show {child}"))["state"], "cancelled", "{case}");
    }
    tasks(house, resume);
    assert_eq!(house.ask("queue stats pay")["pushed"], 1, "{case}");

    // A person who resumes an approved child by its label is not asked again.
    let runs = match stage {
        Stage::Approved | Stage::Paid => matches!(way, Way::ByLabel | Way::Unprotected),
        Stage::PaidAndAsksItself => way == Way::ByLabel,
        Stage::PaidAndDead => way == Way::Unprotected,
        Stage::Asks | Stage::Refused | Stage::PaidAndReleasedTooOften => false,
    };
    assert_eq!(order.claim().is_some(), runs, "{case}");
    answer_all(house, "yes");
    assert_eq!(order.claim().is_some(), !runs, "{case}");
    let has_paid = !matches!(stage, Stage::Asks | Stage::Refused | Stage::Approved);
    let first = house.ask(&format!("queue steps {child}"))["steps"][0]["name"].clone();
    assert_eq!(first, json!(has_paid.then_some("charge")), "{case}");
}

#[test]
fn the_retry_of_a_parent_continues_its_protected_child() {
    use Stage::*;
    for stage in [Asks, Refused, Approved, Paid, PaidAndDead, PaidAndAsksItself, PaidAndReleasedTooOften] {
        for way in [Way::ByNumber, Way::ByAnAgent, Way::ByLabel, Way::ParentFirst, Way::Unprotected] {
            the_same_child_goes_on(stage, way);
        }
    }
}

#[test]
fn a_resume_leaves_a_child_that_a_spawn_has_replaced() {
    let house = House::open();
    let parent = house.ask("queue push orders 1 --labels order=1")["task"].take();
    let order = Order { house, parent };
    let (house, child) = (&order.house, order.spawn());
    tasks(house, "cancel --label order=1");
    tasks(house, "retry --label order=1 --state cancelled --queue orders");
    // New code spawns it in another queue.
    let fence = tasks(house, "claim orders --as heron")[0]["fence"].take();
    house
        .ask(&format!("queue push pay-v2 1 --step pay --parent {} --fence {fence} --as heron", order.parent));
    let said = house.run(&["queue", "retry", "--label", "order=1", "--state", "cancelled"]);
    assert!(said.err.contains("a new task in its place"), "{said:?}");
    assert_eq!(house.ask(&format!("queue show {child}"))["state"], "cancelled");
}
