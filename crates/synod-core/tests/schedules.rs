//! Compares schedules with a simple model that shares no code with the machine or its libraries: expressions are sets of numbers checked for every second, and intervals are repeated addition.
//!
//! Lives contain jumps of time, new epochs, small budgets, and schedules that are set again, paused or run by hand. In every life each planned run is carried out exactly once or as its policy says, its commands take effect or are refused with a reason, and planned times rise.
//! `SYNOD_LONG=1` tries ten thousand lives.

mod model;
mod restores;

use crate::common::play::{array, elements, games, number};
use crate::common::{OWNER, Who, World, event, parse};
use model::{Model, Plan, Timing};
use proptest::prelude::*;
use serde_json::{Value, json};
use synod_core::effects::Item;
use synod_core::rules::Rules;

const NAMES: [&str; 3] = ["alpha", "beta", "gamma"];
const EXPRESSIONS: [&str; 10] = [
    "* * * * *",
    "*/5 * * * *",
    "30 * * * *",
    "0 2 * * *",
    "*/10 * * * * *",
    "* * * * * *",
    "15,45 1-4 * * *",
    "0 0 1 * *",
    "59 59 23 28-31 1,2 *",
    "0 12 * * 1-5",
];
const MISSED: [&str; 3] = ["skip", "once", "all"];
const KEEP_MS: u64 = 600_000;

#[derive(Clone, Debug)]
enum Action {
    Set {
        name: usize,
        red: bool,
        gated: bool,
        missed: usize,
        late_ms: Option<u64>,
        timing: When,
        start: Option<u64>,
        end: Option<u64>,
    },
    Again {
        name: usize,
    },
    Pause {
        name: usize,
    },
    Resume {
        name: usize,
    },
    Delete {
        name: usize,
    },
    Fire {
        name: usize,
    },
    Gate {
        open: bool,
    },
    Red {
        may: bool,
    },
    Budget {
        items: u64,
    },
    Most {
        ticks: u64,
    },
    Restart,
    SaveLoad,
    Drain,
    Pulse,
}

#[derive(Clone, Debug)]
enum When {
    Cron(usize),
    Every { every_ms: u64, anchor: Option<u64> },
    Once(u64),
}

fn actions() -> impl Strategy<Value = Vec<(u64, Action)>> {
    let spans = prop_oneof![
        6 => Just(0u64),
        4 => 1u64..2_000,
        3 => 2_000u64..90_000,
        2 => 90_000u64..7_200_000,
        1 => 7_200_000u64..30_000_000,
    ];
    let name = || 0..NAMES.len();
    let when = prop_oneof![
        4 => (0..EXPRESSIONS.len()).prop_map(When::Cron),
        4 => (prop_oneof![1_000u64..5_000, Just(60_000u64), 60_000u64..4_000_000], proptest::option::of(0u64..100_000_000))
            .prop_map(|(every_ms, anchor)| When::Every { every_ms, anchor }),
        2 => (1u64..200_000).prop_map(When::Once),
    ];
    let bound = || proptest::option::weighted(0.15, 0u64..10_000_000);
    let late = proptest::option::of(prop_oneof![Just(0u64), 1u64..120_000]);
    let set = (
        name(),
        prop::bool::weighted(0.2),
        prop::bool::weighted(0.3),
        0..MISSED.len(),
        late,
        when,
        bound(),
        bound(),
    );
    let action = prop_oneof![
        9 => set.prop_map(|(name, red, gated, missed, late_ms, timing, start, end)| {
            Action::Set { name, red, gated, missed, late_ms, timing, start, end }
        }),
        3 => name().prop_map(|name| Action::Again { name }),
        2 => name().prop_map(|name| Action::Pause { name }),
        3 => name().prop_map(|name| Action::Resume { name }),
        1 => name().prop_map(|name| Action::Delete { name }),
        2 => name().prop_map(|name| Action::Fire { name }),
        2 => any::<bool>().prop_map(|open| Action::Gate { open }),
        1 => any::<bool>().prop_map(|may| Action::Red { may }),
        1 => prop_oneof![Just(1u64), Just(2u64), Just(7u64), Just(256u64)].prop_map(|items| Action::Budget { items }),
        1 => prop_oneof![Just(1u64), Just(3u64), Just(50u64)].prop_map(|ticks| Action::Most { ticks }),
        2 => Just(Action::Restart),
        1 => Just(Action::SaveLoad),
        4 => Just(Action::Drain),
        6 => Just(Action::Pulse),
    ];
    proptest::collection::vec((spans, action), 1..60)
}

/// The machine and the model, given the same commands.
struct Pair {
    world: World,
    model: Model,
    /// The last `set` of each name, to be repeated.
    last_sets: [Option<(bool, Value, Plan)>; 3],
    red: bool,
}

impl Pair {
    fn new() -> Pair {
        let model = Model::new();
        let mut pair = Pair { world: World::new(), model, last_sets: Default::default(), red: true };
        pair.say(OWNER, "heron", "space.set", &json!({"name": "schedule_missed_max", "value": 20}));
        pair.say(OWNER, "heron", "space.grant", &json!({"principal": "red", "role": "agent"}));
        pair.say(OWNER, "heron", "space.set", &json!({"name": "schedule_keep_ms", "value": KEEP_MS}));
        pair
    }

    fn act(&mut self, span: u64, action: &Action) {
        self.world.time += span;
        let now = self.world.time;
        match action {
            Action::Restart => {
                self.model.away(now - self.world.fold.time().0);
                self.world.restart();
                // The first request of an epoch wakes no schedule.
                let events = self.events();
                assert!(events.iter().all(|(name, _)| !name.starts_with("schedule.")), "{events:?}");
                self.compare();
            }
            Action::SaveLoad => self.world.save_load(),
            Action::Pulse => self.pulse(),
            Action::Drain => {
                for _ in 0..2_000 {
                    self.pulse();
                    if self.world.fold.due().is_none_or(|due| due.0 > now) {
                        return self.model.nothing_is_due(now);
                    }
                }
                panic!("due runs never end");
            }
            action => {
                // A deletion has no event: ask about each name.
                if self.model.forgets(now) {
                    self.act(0, &Action::Drain);
                }
                self.apply(action, now);
            }
        }
    }

    fn pulse(&mut self) {
        self.world.pulse();
        self.hear(|_, _| {});
    }

    fn apply(&mut self, action: &Action, now: u64) {
        let owner = |name: &str, fields: Value| (OWNER, name.to_owned(), fields);
        let (principal, verb, fields) = match action {
            Action::Set { name, red, gated, missed, late_ms, timing, start, end } => {
                let (start, end) = (start.map(|at| now + at), end.map(|at| now + at));
                return self.set(*name, *red, *gated, MISSED[*missed], *late_ms, timing, (start, end), now);
            }
            Action::Again { name } => {
                let Some((red, fields, plan)) = self.last_sets[*name].clone() else { return };
                return self.send_set(*name, red, fields, plan);
            }
            Action::Pause { name } => owner("schedule.pause", json!({"schedule": NAMES[*name]})),
            Action::Resume { name } => owner("schedule.resume", json!({"schedule": NAMES[*name]})),
            Action::Delete { name } => owner("schedule.delete", json!({"schedule": NAMES[*name]})),
            Action::Fire { name } => owner("schedule.fire", json!({"schedule": NAMES[*name]})),
            Action::Gate { open: true } => owner("kv.put", json!({"key": "gate", "value": 1})),
            Action::Gate { open: false } => owner("kv.delete", json!({"key": "gate"})),
            Action::Red { may: true } => owner("space.grant", json!({"principal": "red", "role": "agent"})),
            Action::Red { may: false } => owner("space.revoke", json!({"principal": "red"})),
            Action::Budget { items } => owner("space.set", json!({"name": "wake_max", "value": items})),
            Action::Most { ticks } => {
                owner("space.set", json!({"name": "schedule_missed_max", "value": ticks}))
            }
            Action::Restart | Action::SaveLoad | Action::Drain | Action::Pulse => return,
        };
        let yes = self.say(principal, "heron", &verb, &fields);
        if let Action::Red { may } = action {
            self.red = *may;
        }
        let red = self.red;
        self.hear(move |model, now| {
            model.red = red;
            if matches!(action, Action::Red { may: false }) {
                model.revoked();
            }
            let expected = match *action {
                Action::Pause { name } => model.pause(NAMES[name]),
                Action::Resume { name } => model.resume(NAMES[name], now),
                Action::Delete { name } => model.delete(NAMES[name]),
                Action::Fire { name } => model.fire(NAMES[name]),
                Action::Gate { open } => {
                    model.gate = open;
                    yes
                }
                Action::Most { ticks } => {
                    model.most = ticks;
                    true
                }
                _ => yes,
            };
            assert_eq!(yes, expected, "whether {action:?} succeeds");
        });
    }

    #[allow(clippy::too_many_arguments)]
    fn set(
        &mut self,
        name: usize,
        red: bool,
        gated: bool,
        missed: &'static str,
        late_ms: Option<u64>,
        timing: &When,
        (start, end): (Option<u64>, Option<u64>),
        now: u64,
    ) {
        let mut commands = vec![json!({"kv.increment": {"key": NAMES[name]}})];
        if gated {
            commands.push(json!({"kv.check": {"key": "gate"}}));
        }
        let late_ms = late_ms.filter(|_| missed == "skip");
        let mut fields = json!({"schedule": NAMES[name], "missed": missed, "commands": commands});
        let mut put = |key: &str, value: Option<u64>| {
            if let Some(value) = value {
                fields[key] = value.into();
            }
        };
        put("late_ms", late_ms);
        put("start", start);
        put("end", end);
        let timing = match timing {
            When::Cron(n) => {
                fields["cron"] = EXPRESSIONS[*n].into();
                Timing::Cron(EXPRESSIONS[*n])
            }
            When::Every { every_ms, anchor } => {
                put("every_ms", Some(*every_ms));
                put("anchor", *anchor);
                Timing::Every { every_ms: *every_ms, anchor: *anchor }
            }
            When::Once(after) => {
                put("once_at", Some(now + after));
                Timing::Once(now + after)
            }
        };
        let late_ms = late_ms.unwrap_or(60_000);
        let plan = Plan {
            timing,
            start: start.unwrap_or(0),
            end: end.unwrap_or(u64::MAX),
            missed,
            late_ms,
            gated,
            red,
            lost: false,
        };
        self.send_set(name, red, fields, plan);
    }

    fn send_set(&mut self, name: usize, red: bool, fields: Value, plan: Plan) {
        let (principal, agent) = if red { ("red", "fox") } else { (OWNER, "heron") };
        let yes = self.say(principal, agent, "schedule.set", &fields);
        let known = !red || self.red;
        let said = plan.clone();
        self.hear(|model, now| {
            let expected = known && model.set(NAMES[name], said, now);
            assert_eq!(yes, expected, "whether {fields} is set");
        });
        if yes {
            self.last_sets[name] = Some((red, fields, plan));
        }
    }

    /// Sends a request in an entry of its own; returns whether it succeeded.
    fn say(&mut self, principal: &'static str, agent: &str, verb: &str, fields: &Value) -> bool {
        self.world.send(Who { principal, ..Who::agent(agent) }, verb, fields);
        self.world.refused().is_none()
    }

    /// The events of the newest entry, in order.
    fn events(&self) -> Vec<(String, Value)> {
        let events = self.world.items().filter_map(|item| match item {
            Item::Event(machine, tag, record) => {
                let (name, fields) = event(machine, tag, record);
                Some((name, parse(&fields)))
            }
            _ => None,
        });
        events.collect()
    }

    /// Applies the events of the newest entry to the model: first due runs, then the request, then the deferred transactions of both.
    fn hear(&mut self, request: impl FnOnce(&mut Model, u64)) {
        let now = self.world.time;
        let events = self.events();
        let woken = |name: &str| matches!(name, "schedule.fired" | "schedule.missed");
        // The end of a schedule is announced right after its last run or its resumption.
        let wakes = events.iter().take_while(|(name, _)| woken(name) || name == "schedule.over");
        let mut wakes: Vec<&(String, Value)> = wakes.collect();
        let rest = wakes.len();
        self.model.wake(&mut wakes, now);
        request(&mut self.model, now);
        assert!(
            events[rest..].iter().all(|(name, _)| !woken(name)),
            "due runs come before the request: {events:?}"
        );
        self.model.carry_out(&events[rest..]);
        self.compare();
    }

    fn compare(&mut self) {
        let now = self.world.time;
        let list = self.world.asked("schedule.list", "{}");
        let shown: Vec<(String, String, Option<u64>, u64, u64)> = elements(&list["schedules"])
            .map(|shown| {
                let text = |key: &str| shown[key].as_str().unwrap_or_default().to_owned();
                let number = |key: &str| shown[key].as_u64().unwrap_or_default();
                (text("schedule"), text("state"), shown["next"].as_u64(), number("fired"), number("refused"))
            })
            .collect();
        self.model.forget(now, &shown.iter().map(|shown| shown.0.clone()).collect::<Vec<_>>());
        assert_eq!(shown, self.model.shown(), "the state of all schedules");
        for name in NAMES {
            let why = self.world.asked("schedule.why", json!({"schedule": name})).to_string();
            assert_eq!(why.contains("a person has been asked"), self.model.is_asked(name), "{why}");
            let count =
                self.world.query("kv.get", json!({"key": name})).map_or(0, |got| number(&got["value"]));
            assert_eq!(
                count,
                self.model.counts.get(name).copied().unwrap_or(0),
                "the runs counted for `{name}`"
            );
        }
    }
}

proptest! {
    #![proptest_config(games(100))]

    /// Machine and model agree after every entry.
    #[test]
    fn schedules_do_what_the_model_says(actions in actions()) {
        let mut pair = Pair::new();
        for (span, action) in &actions {
            pair.act(*span, action);
        }
        pair.act(0, &Action::Drain);
        pair.world.check_replay();
    }
}

#[test]
fn an_upgrade_moves_no_tick_until_the_schedule_is_set_again() {
    let mut world = World::under(Rules::V0_1);
    let set = r#"{"schedule":"odd","cron":"0 0 */2 * MON","commands":[{"kv.increment":{"key":"runs"}}]}"#;
    let next = |world: &World| {
        let shown = world.asked("schedule.show", r#"{"schedule":"odd","count":3}"#);
        let next = array(&shown["next"]).iter();
        next.map(|tick| tick["local"].as_str().expect("a local time")[..14].to_owned()).collect::<Vec<_>>()
    };
    world.send(Who::agent("heron"), "schedule.set", set);
    let either = ["Sat 1970-01-03", "Mon 1970-01-05", "Wed 1970-01-07"];
    assert_eq!(next(&world), either);
    world.rules = Rules::V0_2;
    world.restart();
    assert_eq!(next(&world), either);
    world.send(Who::agent("heron"), "schedule.set", set);
    assert_eq!(next(&world), ["Mon 1970-01-05", "Mon 1970-01-19", "Mon 1970-02-09"]);
}
