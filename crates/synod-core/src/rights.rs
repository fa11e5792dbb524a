//! Rights: which principal may do what.
//!
//! Rights are replicated state: they are checked in the fold, at the index of the request, so that every replica agrees and no API can skip the check.
//! A principal has a role and may be limited to name prefixes; an agent acts with the rights of its principal.
//! Prefixes limit every role, admins included. Answering questions that agents ask people is a separate right.
//! Only the blake3 hash of a token is stored. [ADR 28](../../../docs/adr/0028-rights.md) describes the whole model on one page.

use crate::choice;
use crate::entry::Digest;
use crate::ids::{Index, Millis};
use crate::list::distinct;
use crate::record;
use crate::refusal::{self, Refusal};
use crate::spec::{Right, Spec};

/// A prefix that includes no name, because there is no such machine. An empty list includes all.
const NO_NAMES: &str = "none:";

/// The verbs of queues that the role `caller` has. The machine limits them to the caller's own tasks.
const OF_CALLERS: [&str; 10] =
    ["push", "answer", "cancel", "notify", "show", "list", "await", "output", "cards", "calls"];

choice! {
    /// The most that a principal may do.
    pub enum Role {
        /// Everything, including rights and settings.
        Admin = "admin",
        /// Commands and queries.
        Agent = "agent",
        /// Queries only.
        Reader = "reader",
        /// Only calls of exposed queues, and its own tasks.
        Caller = "caller",
    }
}

record! {
    /// A principal's rights in a space.
    pub struct Principal {
        /// Its role.
        role: Role,
        /// blake3 hash of its bearer token; left out if it has none.
        token: Option<Digest>,
        /// The names it may access: `machine:prefix`, `=machine:name`, or a prefix for every machine. Empty: no limit.
        prefixes: Vec<Box<str>>,
        /// The principal that enrolled it: revoking that one revokes this one, too. None if an admin granted it.
        by: Option<Box<str>>,
        /// Whether it may answer questions that agents ask people. An admin always may.
        answers: bool,
        /// The request that created it: earlier requests under this name came from a different principal. None for principals older than this field.
        since: Option<Index>,
        /// The person who is responsible for it.
        owner: Option<Box<str>>,
        /// When its credential expires.
        until: Option<Millis>,
        /// The previous token, for as long as it is still valid.
        former: Option<FormerToken>,
        /// Whether it may change rate limits and expose queues. An admin always may.
        operates: bool,
    }
    /// A token that was replaced.
    pub struct FormerToken {
        /// Its blake3 hash.
        token: Digest,
        /// When it expires.
        until: Millis,
    }
}

impl Principal {
    /// A principal without a token and limits.
    pub fn new(role: Role) -> Principal {
        Principal {
            role,
            token: None,
            prefixes: Vec::new(),
            by: None,
            answers: false,
            since: None,
            owner: None,
            until: None,
            former: None,
            operates: false,
        }
    }

    /// Whether its credential has expired.
    pub fn is_expired(&self, now: Millis) -> bool {
        self.until.is_some_and(|until| until <= now)
    }

    /// Whether this token is valid for it.
    pub fn has_token(&self, token: &Digest, now: Millis) -> bool {
        let is_former =
            self.former.as_ref().is_some_and(|former| former.token == *token && former.until > now);
        !self.is_expired(now) && (self.token == Some(*token) || is_former)
    }

    /// Replaces the token. The previous one stays valid for a while, so that programs can change over.
    pub(crate) fn renew(&mut self, token: Digest, overlap_ms: u64, now: Millis) {
        let former = self.token.replace(token).filter(|former| *former != token && overlap_ms > 0);
        self.former = former.map(|token| FormerToken { token, until: now.plus(overlap_ms) });
    }
}

impl Principal {
    /// Checks whether these rights allow `spec` on `name` (empty if there is no name).
    pub fn allow(&self, who: &str, spec: &Spec, name: &str) -> Result<(), Refusal> {
        let is_allowed = match (self.role, spec.machine) {
            (Role::Admin, _) => spec.right <= Right::Admin,
            (Role::Agent, _) => spec.right <= Right::Write,
            (Role::Reader, _) => spec.right <= Right::Read,
            (Role::Caller, "queue") => OF_CALLERS.contains(&spec.verb),
            (Role::Caller, machine) => (machine, spec.verb) == ("space", "me"),
        };
        if !is_allowed {
            return Err(refusal::denied(format!(
                "the role of `{who}` is {}, which does not allow {}; ask an admin to run `synod space grant`",
                self.role,
                spec.name()
            )));
        }
        if self.reaches(spec.machine, name) {
            return Ok(());
        }
        Err(refusal::denied(format!(
            "`{who}` has no access to `{name}`: its rights are limited to {}",
            self.prefixes.join(", ")
        )))
    }
}

impl Principal {
    /// Whether `name` in a machine is within the prefixes of these rights; an empty name always is.
    pub fn reaches(&self, machine: &str, name: &str) -> bool {
        let mut prefixes = self.prefixes.iter().map(|prefix| &**prefix).peekable();
        prefixes.peek().is_none() || name.is_empty() || prefixes.any(|prefix| covers(prefix, machine, name))
    }

    /// Whether all of these prefixes are within these rights.
    pub fn includes(&self, prefixes: &[Box<str>]) -> bool {
        let within = |inner: &str| self.prefixes.iter().any(|outer| is_within(inner, outer));
        self.prefixes.is_empty() || (!prefixes.is_empty() && prefixes.iter().all(|inner| within(inner)))
    }

    /// These rights without what `above` lacks; `None` if they have nothing more.
    pub(crate) fn narrowed_to(&self, above: &Principal) -> Option<Principal> {
        let role = if matches!(above.role, Role::Reader | Role::Caller) { above.role } else { self.role };
        let until = [self.until, above.until].into_iter().flatten().min();
        let is_included =
            above.includes(&self.prefixes) || matches!(&self.prefixes[..], [only] if **only == *NO_NAMES);
        if is_included && (role, until) == (self.role, self.until) {
            return None;
        }
        let prefixes = match is_included {
            true => self.prefixes.clone(),
            false => common(&self.prefixes, &above.prefixes),
        };
        Some(Principal { role, until, prefixes, ..self.clone() })
    }

    /// Whether it has the role `caller`, and sees nothing of the space but its own tasks.
    pub fn is_outsider(&self) -> bool {
        self.role == Role::Caller
    }

    /// Whether it may answer questions that agents ask people.
    pub fn may_answer(&self) -> bool {
        self.role == Role::Admin || self.answers
    }

    /// Checks whether an agent of this principal may have this name. Prefixes of other machines do not limit agent names.
    pub fn allow_agent(&self, who: &str, name: &str) -> Result<(), Refusal> {
        let prefixes = self.prefixes.iter().map(|prefix| &**prefix);
        let of_agents = |prefix: &&str| Prefix::of(prefix).machine.is_none_or(|of| of == "agent");
        let mut prefixes = prefixes.filter(of_agents).peekable();
        if prefixes.peek().is_none() || prefixes.any(|prefix| covers(prefix, "agent", name)) {
            return Ok(());
        }
        Err(refusal::denied(format!(
            "`{who}` may not act as `{name}`: its agents are limited to {}",
            self.prefixes.join(", ")
        )))
    }
}

/// `start`, `machine:start`, or `=machine:name` for one name.
struct Prefix<'p> {
    machine: Option<&'p str>,
    start: &'p str,
    is_whole: bool,
}

impl Prefix<'_> {
    fn of(text: &str) -> Prefix<'_> {
        let Some((machine, start)) = text.split_once(':') else {
            return Prefix { machine: None, start: text, is_whole: false };
        };
        let whole = machine.strip_prefix('=');
        Prefix { machine: whole.or(Some(machine)), start, is_whole: whole.is_some() }
    }

    fn fits(&self, name: &str) -> bool {
        if self.is_whole { name == self.start } else { name.starts_with(self.start) }
    }
}

/// Whether a prefix includes all names of another.
fn is_within(inner: &str, outer: &str) -> bool {
    let (inner, outer) = (Prefix::of(inner), Prefix::of(outer));
    outer.machine.is_none_or(|of| inner.machine == Some(of))
        && outer.fits(inner.start)
        && (inner.is_whole || !outer.is_whole)
}

/// The prefix of the names that two prefixes have in common.
fn shared(one: &str, other: &str) -> Option<Box<str>> {
    // `kv:a` and `ab` share `kv:ab`.
    let in_machine = |of: &str, all: &str| {
        let Prefix { machine, start, is_whole } = Prefix::of(of);
        let machine = machine.filter(|_| !is_whole)?;
        (!all.contains(':') && all.starts_with(start)).then(|| format!("{machine}:{all}").into())
    };
    let narrower = [(one, other), (other, one)].into_iter().find(|(inner, outer)| is_within(inner, outer));
    narrower
        .map(|(inner, _)| inner.into())
        .or_else(|| in_machine(one, other))
        .or_else(|| in_machine(other, one))
}

/// The prefixes of the names that two lists have in common.
pub(crate) fn common(one: &[Box<str>], other: &[Box<str>]) -> Vec<Box<str>> {
    if one.is_empty() || other.is_empty() {
        return [one, other].concat();
    }
    let pairs = one.iter().flat_map(|own| other.iter().map(move |other| (own, other)));
    let shared = distinct(pairs.filter_map(|(own, other)| shared(own, other)).collect());
    if shared.is_empty() { vec![NO_NAMES.into()] } else { shared }
}

fn covers(prefix: &str, machine: &str, name: &str) -> bool {
    let prefix = Prefix::of(prefix);
    prefix.machine.is_none_or(|of| of == machine) && prefix.fits(name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_prefix_confines_names_and_machines() {
        let spec = crate::catalogue::find("queue", "push").unwrap();
        let rights = |prefixes: &[&str], role| Principal {
            prefixes: prefixes.iter().map(|p| (*p).into()).collect(),
            ..Principal::new(role)
        };
        for (prefixes, role, name, allowed) in [
            (&[][..], Role::Agent, "anything", true),
            (&["build-"][..], Role::Agent, "build-1", true),
            (&["build-"][..], Role::Agent, "deploy", false),
            (&["queue:build-"][..], Role::Agent, "build-1", true),
            (&["kv:build-"][..], Role::Agent, "build-1", false),
            (&["=queue:build"][..], Role::Agent, "build", true),
            (&["=queue:build"][..], Role::Agent, "build-1", false),
            (&[][..], Role::Reader, "build-1", false),
            (&[][..], Role::Admin, "build-1", true),
        ] {
            assert_eq!(
                rights(prefixes, role).allow("heron", spec, name).is_ok(),
                allowed,
                "{prefixes:?} {role} {name}"
            );
        }
        for (outer, inner, within) in [
            (&[][..], &[][..], true),
            (&["z-"][..], &[][..], false),
            (&["z-"][..], &["z-a", "kv:z-"][..], true),
            (&["z-"][..], &["z-a", "z"][..], false),
            (&["kv:z-"][..], &["z-a"][..], false),
            (&["kv:z-"][..], &["kv:z-a"][..], true),
            (&["kv:z-"][..], &["queue:z-a"][..], false),
        ] {
            let inner: Vec<Box<str>> = inner.iter().map(|p| (*p).into()).collect();
            assert_eq!(rights(outer, Role::Admin).includes(&inner), within, "{outer:?} {inner:?}");
        }
    }
}
