//! Which request is followed by which fault.
//!
//! A fault belongs to a request: the 3rd `queue.finish` of `worker-1`. Whether it gets one, and which, follows from the
//! seed. So the same seed gives the same faults, also if the agents are faster or slower than last time.
//! Only kills, pauses and restarts also depend on time: there is a pause between two of them.

use std::collections::BTreeSet;
use std::fmt;
use std::str::FromStr;

use crate::random::Random;

/// How bad the day is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Profile {
    /// A slow network and a busy node.
    Gentle,
    /// Also lost answers, repeated requests, restarts, short pauses and lost locks.
    Rough,
    /// All of this often, and the node is killed.
    Brutal,
}

/// A fault, with its times in milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// The answer comes later.
    Delay { ms: u64 },
    /// Answered with 503 instead of being passed on.
    Busy,
    /// The connection is closed before the request reaches the node. A stream is closed a while after its start.
    Cut,
    /// The request is carried out, but the connection is closed instead of an answer.
    Lose,
    /// The request is sent to the node twice, and the second answer counts.
    Repeat,
    /// The lock or the election that the request wins is taken away by a person before the agent has the answer.
    TakeLock,
    /// The process is stopped with SIGTERM and started again.
    Restart { after_ms: u64 },
    /// The process stands still.
    Pause { after_ms: u64, ms: u64 },
    /// The process is killed with SIGKILL and started again. After 0 ms, it does not get the answer to its request.
    Kill { after_ms: u64, down_ms: u64 },
    /// The node is killed with SIGKILL and started again.
    KillNode { after_ms: u64, down_ms: u64 },
}

impl Fault {
    /// Whether it ends or stops a process. There is some time between two of these, so that agents get something done.
    pub fn of_process(self) -> bool {
        matches!(
            self,
            Fault::Restart { .. } | Fault::Pause { .. } | Fault::Kill { .. } | Fault::KillNode { .. }
        )
    }

    /// Whether the agent gets no answer that it can use, and has to send the request again.
    pub fn is_unanswered(self) -> bool {
        match self {
            Fault::Busy | Fault::Cut | Fault::Lose => true,
            Fault::Kill { after_ms, .. } | Fault::Restart { after_ms } => after_ms == 0,
            _ => false,
        }
    }

    /// Whether an agent can lose what it holds.
    pub fn takes(self) -> bool {
        self.of_process() || matches!(self, Fault::TakeLock | Fault::Delay { .. })
    }

    /// Its name in reports.
    pub fn name(self) -> &'static str {
        match self {
            Fault::Delay { .. } => "late answer",
            Fault::Busy => "status 503",
            Fault::Cut => "lost request",
            Fault::Lose => "lost answer",
            Fault::Repeat => "repeated request",
            Fault::TakeLock => "lock taken away",
            Fault::Restart { .. } => "restart",
            Fault::Pause { .. } => "pause",
            Fault::Kill { .. } => "kill",
            Fault::KillNode { .. } => "kill of the node",
        }
    }
}

/// A request: the `nth` of this command by this agent, from 1.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Point {
    pub agent: String,
    pub verb: String,
    pub nth: u32,
}

impl FromStr for Point {
    type Err = String;

    /// Reads what `Display` writes.
    fn from_str(text: &str) -> Result<Point, String> {
        let read = || {
            let (request, agent) = text.rsplit_once(" of ")?;
            let (verb, nth) = request.rsplit_once(' ')?;
            Some(Point { agent: agent.into(), verb: verb.replace(' ', "."), nth: nth.parse().ok()? })
        };
        read().ok_or_else(|| format!("`{text}` names no request; write it like `queue finish 3 of worker-1`"))
    }
}

impl fmt::Display for Point {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {} of {}", self.verb.replace('.', " "), self.nth, self.agent)
    }
}

/// The faults of a run.
#[derive(Clone, Debug)]
pub struct Plan {
    pub seed: u64,
    pub profile: Profile,
    /// Whether the node may be killed.
    pub node: bool,
    /// Whether agents may be killed, paused and restarted.
    pub agents: bool,
    /// Only these faults; `None`: all.
    pub only: Option<BTreeSet<Point>>,
}

impl Plan {
    /// The fault of a request.
    pub fn fault(&self, point: &Point) -> Option<Fault> {
        if self.only.as_ref().is_some_and(|only| !only.contains(point)) {
            return None;
        }
        let name = point.to_string();
        let mixed =
            name.bytes().fold(self.seed, |mixed, byte| Random::new(mixed ^ u64::from(byte)).below(u64::MAX));
        let mut random = Random::new(mixed);
        // Of 1000 requests, this many get a fault; the most important ones more often.
        let (chance, weights) = match self.profile {
            //                     late 503 cut lose repeat restart pause kill node
            Profile::Gentle => (60, [5, 3, 2, 0, 0, 0, 0, 0, 0]),
            Profile::Rough => (150, [4, 2, 2, 3, 2, 1, 1, 1, 0]),
            Profile::Brutal => (300, [3, 2, 2, 4, 3, 1, 2, 4, 1]),
        };
        let is_hold = ["lock.acquire", "election.campaign"].contains(&&*point.verb);
        if is_hold && self.profile != Profile::Gentle && random.below(2_000) < chance {
            return Some(Fault::TakeLock);
        }
        if random.below(1_000) >= chance {
            return None;
        }
        let mut pick = random.below(weights.iter().sum());
        let kind = weights.iter().position(|weight| {
            let hit = pick < *weight;
            pick = pick.saturating_sub(*weight);
            hit
        });
        // Half of the processes end before they get the answer.
        let after_ms = if random.below(2) == 0 { 0 } else { random.below(1_000) };
        Some(match kind? {
            0 => Fault::Delay {
                ms: 20 + random.below(if self.profile == Profile::Gentle { 300 } else { 2_000 }),
            },
            1 => Fault::Busy,
            2 => Fault::Cut,
            3 => Fault::Lose,
            4 => Fault::Repeat,
            5..=7 if !self.agents => Fault::Lose,
            5 => Fault::Restart { after_ms },
            6 => Fault::Pause { after_ms, ms: 200 + random.below(4_000) },
            8 if self.node => Fault::KillNode { after_ms, down_ms: random.below(1_000) },
            _ => Fault::Kill { after_ms, down_ms: random.below(1_500) },
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn plan(seed: u64, profile: Profile) -> Plan {
        Plan { seed, profile, node: true, agents: true, only: None }
    }

    fn point(nth: u32) -> Point {
        Point { agent: "worker-1".into(), verb: "queue.finish".into(), nth }
    }

    #[test]
    fn a_seed_gives_the_same_faults_again() {
        let faults =
            |seed| (0..500).map(|nth| plan(seed, Profile::Brutal).fault(&point(nth))).collect::<Vec<_>>();
        assert_eq!(faults(7), faults(7));
        assert_ne!(faults(7), faults(8));
    }

    #[test]
    fn profiles_differ_in_kind_and_number() {
        let faults = |profile| {
            let faults = (0..5_000).filter_map(|nth| plan(3, profile).fault(&point(nth)));
            faults.map(Fault::name).collect::<Vec<_>>()
        };
        let (gentle, rough, brutal) =
            (faults(Profile::Gentle), faults(Profile::Rough), faults(Profile::Brutal));
        assert!(gentle.len() * 2 < rough.len() && rough.len() * 3 < brutal.len() * 2);
        assert!(!gentle.contains(&"lost answer") && !gentle.contains(&"kill"));
        assert!(rough.contains(&"kill") && !rough.contains(&"kill of the node"));
        assert!(brutal.contains(&"kill of the node"));
    }

    #[test]
    fn a_plan_can_be_reduced_to_some_faults() {
        let whole = plan(7, Profile::Brutal);
        let hit = (0..).find(|nth| whole.fault(&point(*nth)).is_some()).unwrap();
        let one = Plan { only: Some([point(hit)].into()), ..whole.clone() };
        assert_eq!(one.fault(&point(hit)), whole.fault(&point(hit)));
        assert!((0..500).filter(|nth| *nth != hit).all(|nth| one.fault(&point(nth)).is_none()));
        assert_eq!(point(hit).to_string().parse(), Ok(point(hit)));
        assert!("queue finish of worker-1".parse::<Point>().is_err());
    }
}
