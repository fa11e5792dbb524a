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

use crate::catalogue::{Class, Spec};
use crate::rules::Rules;

/// One thing that a command does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Impact {
    /// Adds or changes data or work.
    Writes,
    /// Deletes, cancels or takes away something.
    Destroys,
    /// Gives the caller work, or applies for it.
    HandsOut,
    /// Ends, renews or reports on what the caller holds.
    EndsWork,
    /// Can make stored commands run.
    Runs,
    /// Sends mail. A paused agent can still say why it stops.
    Sends,
    /// Shows that the caller is present, or receives its mail.
    Talks,
    /// Changes nothing.
    Reads,
    /// Changes rights, settings or limits, or answers a question; it has its own rule for who may send it.
    Governs,
    /// Consists of other commands, each of which is guarded.
    Contains,
}

/// The impacts of a spec. A command without any does not compile:
///
/// ```compile_fail
/// use synod_core::{catalogue::Class, impact::{Impact, declared}};
/// const DOES: &[Impact] = declared(Class::Normal, &[]);
/// ```
pub const fn declared(class: Class, does: &'static [Impact]) -> &'static [Impact] {
    assert!(
        matches!(class, Class::Query) == does.is_empty(),
        "every command, and no query, declares its impact after its right, such as `does [Writes]`"
    );
    does
}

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
