//! Credentials that come from other credentials.
//!
//! An enrolled credential never has more than the one it comes from: not a higher role, not more names, and not a later expiry.
//! It loses what that one loses, and gets nothing back with it.

use super::Fold;
use crate::machine::Verdict;
use crate::machines::space as verbs;
use crate::refusal::{self, Refusal};
use crate::rights::{Principal, Role, common};

impl Fold {
    /// Creates a principal for an agent, with at most the caller's rights.
    pub(super) fn enroll(&mut self, enroll: &verbs::Enroll<'_>) -> Verdict {
        let name = enroll.agent;
        let caller = self.memo.caller.clone();
        let admin = self.acts_as_any(&caller.principal, name);
        self.check_token(name, Some(enroll.token))?;
        let old = self.space.principals.get(name).cloned();
        if old.as_ref().is_some_and(|row| row.role != Role::Agent) {
            return Err(refusal::conflict(format!(
                "`{name}` is a principal with another role; ask an admin to give it a new token with `synod space grant`"
            )));
        }
        if !admin {
            self.check_free(&caller.principal, name)?;
            self.check_lent(&caller.principal, name)?;
            let is_foreign = *caller.principal != *name && self.settings().rules().narrows_enrolled();
            // In a council, an owner answers for its agents, and no admin could give one a new key.
            if (old.is_none() || is_foreign && !self.protects_owners())
                && self.machines.ledger.has_balance(name)
            {
                return Err(refusal::denied(format!(
                    "the account `{name}` has a balance in a ledger, and a new token could spend it; use another name, send this as `{name}`, or ask an admin to run `synod space grant`"
                )));
            }
        } else if old.is_some() {
            self.check_reign(name, None)?;
        }
        let (now, settings) = (self.time, self.space.settings.get());
        let id = self.machines.agent.enroll(&caller, name, admin, now, settings, &mut self.out)?;
        let above = self.rights(&caller.principal)?;
        let fresh = Principal {
            prefixes: common(&above.prefixes, &self.confinement(name, &[])),
            by: Some(caller.principal.clone()).filter(|by| **by != *name),
            since: self.made_here(),
            owner: above.owner.clone(),
            ..Principal::new(Role::Agent)
        };
        let terms = enroll.terms.0.as_ref();
        // It cannot outlive the credential that it comes from.
        let limit = above.until;
        let is_replaced = old.is_some();
        let mut row = old.unwrap_or(fresh);
        let until = self.expiry(name, terms.and_then(|terms| terms.ttl_ms), row.until)?;
        row.until = [until, limit].into_iter().flatten().min();
        row.renew(enroll.token, terms.and_then(|terms| terms.overlap_ms).unwrap_or(0), self.time);
        if let Some(owner) = terms.and_then(|terms| terms.owner) {
            row.owner = Some(owner.into());
        }
        let prefixes = row.prefixes.clone();
        self.space.principals.put(name.into(), row);
        self.machines.agent.confine(name, Vec::new());
        self.memo.valid = false;
        self.end_waits_as(id);
        if is_replaced && self.settings().rules().narrows_enrolled() {
            self.end_waits_under(name);
            self.narrow_enrolled();
        }
        self.out.event(&verbs::AgentEnrolled { agent: name, by: &caller.principal });
        self.out.reply(&verbs::Enrolled { principal: name.into(), id, prefixes })
    }

    /// The caller cannot take over rights that an admin granted, even for its own agent: they may exceed the caller's.
    fn check_lent(&self, caller: &str, name: &str) -> Result<(), Refusal> {
        match self.space.principals.get(name) {
            Some(row) if row.by.is_none() && *caller != *name && !self.protects_owners() => {
                Err(refusal::denied(format!(
                    "an admin granted the rights of `{name}`; ask an admin for a new token with `synod space grant`, or send this as `{name}`"
                )))
            }
            _ => Ok(()),
        }
    }

    /// Takes from every enrolled credential what the one that it comes from no longer has.
    pub(super) fn narrow_enrolled(&mut self) {
        while self.settings().rules().narrows_enrolled() {
            let principals = &self.space.principals;
            let narrowed = principals.iter().filter_map(|(name, row)| {
                Some((name.clone(), row.narrowed_to(principals.get(row.by.as_ref()?)?)?))
            });
            let narrowed: Vec<(Box<str>, Principal)> = narrowed.collect();
            if narrowed.is_empty() {
                return;
            }
            self.memo.valid = false;
            for (name, rights) in narrowed {
                self.space.principals.put(name.clone(), rights.clone());
                self.end_waits_under(&name);
                self.out.event(&verbs::Granted { principal: &name, role: rights.role });
                self.rights_changed(&name, Some(rights));
            }
        }
    }
}
