//! What a command does, as its spec declares it, and the guards of a fleet that follow from that.
//!
//! | impact | stopped by a pause | stopped by a used up budget | protected with its machine |
//! |---|---|---|---|
//! | `Writes`, `Destroys`, `Runs` | yes | | yes |
//! | `HandsOut` | yes | yes | |
//! | `Sends` | | | yes |
//! | `EndsWork`, `Talks`, `Reads`, `Governs` | | | |
//!
//! A command with several impacts has the guards of all, with two exceptions: a paused agent can always end work, and no guard stops a command that governs.

use crate::rules::Rules;
use crate::spec::{Class, Spec};
pub use crate::spec::{Impact, declared};

/// The guards that apply to a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Guards {
    /// A pause of the caller refuses it.
    pub pause: bool,
    /// A used up budget refuses it, and so does a gentle pause.
    pub budget: bool,
    /// The protection of its whole machine includes it.
    pub protection: bool,
}

impl Guards {
    /// The guards for these impacts.
    pub fn of(does: &[Impact]) -> Guards {
        use Impact::*;
        let any = |of: &[Impact]| does.iter().any(|impact| of.contains(impact));
        Guards {
            pause: any(&[Writes, Destroys, Runs, HandsOut]) && !any(&[EndsWork, Governs]),
            budget: any(&[HandsOut]),
            protection: any(&[Writes, Destroys, Runs, Sends]) && !any(&[Governs]),
        }
    }

    /// The guards of a command in an entry with these rules.
    pub(crate) fn under(rules: Rules, spec: &Spec) -> Guards {
        if rules.derives_guards() {
            return Guards::of(spec.does);
        }
        let is_normal = spec.class == Class::Normal;
        let name = (spec.machine, spec.verb);
        Guards {
            pause: is_normal && !matches!(spec.machine, "mail" | "agent" | "fleet"),
            budget: matches!(name, ("queue", "claim") | (_, "take" | "fetch" | "bid" | "attend")),
            protection: is_normal && !matches!(spec.verb, "claim" | "take" | "fetch" | "receive" | "attend"),
        }
    }
}

/// The verb whose protection includes this command in an entry with these rules, besides its own.
pub(crate) fn like(rules: Rules, spec: &Spec) -> Option<&'static str> {
    if rules.derives_guards() { spec.like } else { spec.verb.strip_suffix("_all") }
}
