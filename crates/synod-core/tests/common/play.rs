//! Helpers for randomised tests: the number of cases, and reading of replies.

use super::World;
use proptest::prelude::ProptestConfig;
use serde_json::{Value, json};
use synod_core::ids::Millis;
use synod_core::pauses::{Gap, Pauses};

/// The grace period for leases and waits after a restart, unless the space ran only briefly before.
pub const GRACE_MS: u64 = 10_000;

/// The number of cases of a property; ten thousand in the long profile.
pub fn games(usually: u32) -> ProptestConfig {
    let cases = if std::env::var_os("SYNOD_LONG").is_some() { 10_000 } else { usually };
    // `cargo xtask test --quick` sets it.
    let cases = if std::env::var_os("SYNOD_QUICK").is_some() { cases.div_ceil(5) } else { cases };
    let usual = ProptestConfig::default();
    // proptest limits the cases that `prop_assume!` discards by a number that does not grow with the cases.
    let max_global_rejects = usual.max_global_rejects.max(cases);
    ProptestConfig { cases, max_global_rejects, failure_persistence: None, ..usual }
}

/// The restarts in a model.
#[derive(Clone, Debug, Default)]
pub struct Restarts(Pauses);

impl Restarts {
    /// Records a restart, and returns the grace period after it.
    pub fn note(&mut self, was: u64, now: u64) -> u64 {
        self.0.note(&Gap { was: Millis(was), now: Millis(now), away: now - was }, GRACE_MS);
        self.0.grace(GRACE_MS)
    }

    /// When something from `since` will be `age` old.
    pub fn due(&self, since: u64, age: u64) -> u64 {
        self.0.due(Millis(since), age).0
    }
}

/// The agent's name in a handle.
pub fn agent(handle: &str) -> &str {
    handle.split('@').next().unwrap_or(handle)
}

/// A number of a reply; zero if it is missing.
pub fn number(value: &Value) -> u64 {
    value.as_u64().unwrap_or_default()
}

/// A text of a reply; empty if it is missing.
pub fn text(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}

/// A list of a reply.
pub fn array(value: &Value) -> &[Value] {
    value.as_array().unwrap_or_else(|| panic!("{value} is not a list"))
}

/// The elements of a list in a reply; none if it is missing.
pub fn elements(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

/// The handle in a reply with `agent` and, perhaps, `session`.
pub fn handle(shown: &Value) -> String {
    match shown["session"].as_u64() {
        Some(session) => format!("{}@{session}", text(&shown["agent"])),
        None => text(&shown["agent"]),
    }
}

/// Usually one of the `newest` last items, and now and then an older one.
pub fn pick_recent<T>(from: &[T], dice: usize, newest: usize) -> Option<&T> {
    let back = if dice.is_multiple_of(4) { dice / 4 } else { dice / 4 % newest };
    from.iter().nth_back(back % from.len().max(1))
}

/// An item chosen by a random number.
pub fn pick<T>(from: &[T], dice: usize) -> Option<&T> {
    from.get(dice % from.len().max(1))
}

/// The handles of joined sessions.
#[derive(Debug, Default)]
pub struct Handles(Vec<String>);

impl Handles {
    /// Starts a session that lasts a day.
    pub fn join(&mut self, world: &mut World, name: &str, capabilities: &[&str]) {
        let mut join = json!({"name": name, "ttl_ms": 86_400_000});
        if !capabilities.is_empty() {
            join["capabilities"] = json!(capabilities);
        }
        self.0.push(text(&world.run_as(name, "agent.join", join)["handle"]));
    }

    /// Ends a random session and returns its handle.
    pub fn leave(&mut self, world: &mut World, dice: usize) -> Option<String> {
        let handle = pick(&self.0, dice)?.clone();
        self.0.retain(|other| *other != handle);
        world.run_as(&handle, "agent.leave", "{}");
        Some(handle)
    }

    /// A random agent name or handle.
    pub fn somebody(&self, agents: &[&str], dice: usize) -> String {
        match pick(&self.0, dice / 2) {
            Some(handle) if !dice.is_multiple_of(3) => handle.clone(),
            _ => agents[dice % agents.len()].to_owned(),
        }
    }

    /// Whether this is an agent name, or the handle of a live session.
    pub fn know(&self, who: &str) -> bool {
        !who.contains('@') || self.0.iter().any(|handle| handle == who)
    }

    /// The handle while its session is alive, otherwise the agent name.
    pub fn alive(&self, who: &str) -> String {
        if self.know(who) { who.to_owned() } else { agent(who).to_owned() }
    }
}

/// Declares how a `Pair` of a `world` and a `model` that delivers messages goes through an `Action`. The test adds `action` and `agree`.
macro_rules! steps {
    () => {
        fn step(&mut self, span: u64, action: &Action) {
            self.world.time += span;
            let was = self.model.advance(self.world.time, self.world.fold.index().0 + 1);
            if matches!(action, Action::Restart) {
                self.world.restart();
                self.model.restart(was);
            } else {
                self.model.wake();
                self.action(action);
                self.model.serve();
            }
            self.model.check();
            self.agree();
        }

        /// An entry that only carries time, for an action that has nothing to act on.
        fn pulse(&mut self) {
            self.world.pulse();
        }

        /// Plays a whole game, and checks that checkpoint and replay give the same state.
        fn play(actions: &[(u64, Action)]) {
            let mut pair = Pair::new();
            actions.iter().for_each(|(span, action)| pair.step(*span, action));
            pair.world.save_load();
            pair.world.check_replay();
        }
    };
}
pub(crate) use steps;
