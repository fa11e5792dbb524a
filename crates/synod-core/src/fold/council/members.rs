//! Changes of a council's members.
//!
//! ```text
//!   motion ─▶ rights follow the new list ─▶ its nodes catch up and confirm ─▶ a quorum of it has ─▶ it votes
//!                                                  ▲ the old list decides until then, so another motion can correct the new one
//! ```
//!
//! A node confirms when it reaches a quorum of the new list, and every member that has a new key or address.

use super::{Council, CouncilTables, Wanted};
use crate::council::{MEMBERS, Member, check_members, owner_of, quorum};
use crate::fold::{Fold, Memo};
use crate::ids::Serial;
use crate::machine::Verdict;
use crate::machines::space as verbs;
use crate::refusal::{self, Refusal};
use crate::rights::{Principal, Role};
use crate::tables::Body;

/// The only prefix of a former member and its agents.
const ACCOUNTS: &str = "ledger:";

fn is_former(row: &Principal) -> bool {
    matches!(&row.prefixes[..], [only] if **only == *ACCOUNTS)
}

impl Fold {
    /// The list of members that waits for its nodes.
    pub fn wanted(&self) -> Option<&Wanted> {
        Some(self.council.wanted.get()).filter(|wanted| wanted.number > 0)
    }

    /// The number and the members of the list that was chosen last, whether it votes already or not.
    pub fn chosen(&self) -> (u64, &[Member]) {
        let Council { number, members, .. } = self.council.council.get();
        self.wanted().map_or((*number, members), |wanted| (wanted.number, &wanted.members))
    }

    /// Seats the founders of a council, or of its successor.
    pub(in crate::fold) fn found(&mut self, list: &verbs::Members) -> Verdict {
        self.memo = Memo::default();
        self.follow_list(list)?;
        self.seat(list.number, list.members.clone())
    }

    pub(super) fn change_members(&mut self, list: &verbs::Members) -> Verdict {
        self.follow_list(list)?;
        let (number, members) = (list.number, list.members.clone());
        if !self.protects_owners() {
            return self.seat(number, members);
        }
        self.council.wanted.set(Wanted { number, members, confirmed: Vec::new() });
        self.out.reply(&verbs::Nothing {})
    }

    pub(super) fn confirm(&mut self, name: &str, number: u64) -> Verdict {
        let is_asked = |it: &&Wanted| it.number == number && it.members.iter().any(|it| *it.name == *name);
        let Some(mut wanted) = self.wanted().filter(is_asked).cloned() else {
            return Err(refusal::conflict(format!(
                "the list of members {number} does not wait for `{name}`"
            )));
        };
        wanted.confirmed.retain(|other| **other != *name);
        wanted.confirmed.push(name.into());
        if wanted.confirmed.len() >= quorum(wanted.members.len()) {
            return self.seat(number, wanted.members);
        }
        self.council.wanted.set(wanted);
        self.out.reply(&verbs::Nothing {})
    }

    /// These members vote from the next entry on.
    fn seat(&mut self, number: u64, members: Vec<Member>) -> Verdict {
        let names = members.iter().map(|member| member.name.clone()).collect();
        self.out.event(&verbs::MembersChanged { number, names });
        self.window.is_public = true;
        let fold_version = self.council.council.get().fold_version.max(self.settings().rules().version());
        self.council.council.set(Council { number, fold_version, members });
        self.council.wanted.set(Wanted::default());
        self.out.reply(&verbs::Nothing {})
    }

    /// Gives new members and keys their rights, and takes those of the members that the list leaves out.
    fn follow_list(&mut self, list: &verbs::Members) -> Result<(), Refusal> {
        let (number, old) = (self.chosen().0, self.chosen().1.to_vec());
        if list.number != number + 1 {
            return Err(refusal::conflict(
                "the members have changed since this was proposed; propose it again",
            ));
        }
        check_members(&list.members).map_err(refusal::invalid)?;
        self.claim_agent(MEMBERS)?;
        for new in &list.members {
            match old.iter().find(|old| old.name == new.name) {
                Some(old) if old.key == new.key => continue,
                Some(_) => {}
                None => self.check_unused(new)?,
            }
            self.admit_member(new, list.keep_agents)?;
        }
        for gone in old.iter().filter(|old| list.members.iter().all(|new| new.name != old.name)) {
            self.change_principals(&gone.name, |council, name, row| {
                council.former.put(name.into(), std::mem::replace(&mut row.prefixes, vec![ACCOUNTS.into()]));
            });
        }
        Ok(())
    }

    fn admit_member(&mut self, Member { name, key, .. }: &Member, keeps_agents: bool) -> Result<(), Refusal> {
        if let Some(old) = self.space.principals.get(name).cloned() {
            if is_former(&old) {
                self.change_principals(name, |council, name, row| {
                    row.prefixes = council.former.get(name).cloned().unwrap_or_default();
                    council.former.del(name);
                });
                if self.protects_owners() && old.token == Some(*key) {
                    return self.claim_agent(name);
                }
            }
            // A thief of the old key may have admitted agents and set schedules.
            if old.token != Some(*key) && !keeps_agents {
                let since = self.made_here();
                self.change_principals(name, |_, _, row| {
                    (row.token, row.former, row.since) = (None, None, since)
                });
            }
        }
        self.claim_agent(name)?;
        let grant = verbs::Grant {
            operates: false,
            principal: name,
            role: Role::Agent,
            token: Some(*key),
            prefixes: Vec::new(),
            answers: false,
            owner: None,
            ttl_ms: Some(0),
            overlap_ms: None,
        };
        self.grant(&grant).map(drop)
    }

    /// Changes the rights of an owner and of its agents, and takes back what they hold.
    fn change_principals(&mut self, owner: &str, change: impl Fn(&mut CouncilTables, &str, &mut Principal)) {
        let own = self
            .space
            .principals
            .iter()
            .filter(|(name, _)| self.protects_owners() && owner_of(name) == owner);
        for (name, mut row) in own.map(|(name, row)| (name.clone(), row.clone())).collect::<Vec<_>>() {
            change(&mut self.council, &name, &mut row);
            self.space.principals.put(name.clone(), row.clone());
            self.memo.valid = false;
            self.end_waits_under(&name);
            self.free_everything(&name);
            self.out.event(&verbs::Granted { principal: &name, role: row.role });
            self.rights_changed(&name, Some(row));
        }
    }

    /// A new member must not take over the accounts of a former one, or a principal that a motion made.
    fn check_unused(&self, Member { name, key, .. }: &Member) -> Result<(), Refusal> {
        let still_votes = self.council.council.get().members.iter().any(|it| it.name == *name);
        let mut own = self.space.principals.iter().filter(|(other, _)| owner_of(other) == &**name);
        let has_nothing = own.all(|(name, row)| is_former(row) && !self.machines.ledger.has_balance(name));
        let is_free = self.protects_owners() && (still_votes || has_nothing);
        if !is_free && self.space.principals.get(name).is_some_and(|row| row.token != Some(*key)) {
            return Err(refusal::conflict(format!(
                "the name `{name}` is in use; choose another for the new member"
            )));
        }
        Ok(())
    }

    /// Gives a principal the agent of its name, so that no other can block it by using the name first or by filling the space with agents.
    fn claim_agent(&mut self, name: &str) -> Result<(), Refusal> {
        let mut settings = self.settings().clone();
        if self.protects_owners() {
            settings.agents_max = u64::MAX;
        }
        let agents = &mut self.machines.agent;
        agents.reassign(name, name, &mut self.out);
        agents.meet(name, name, true, self.time, &settings, &mut self.out).map(drop)
    }

    /// Prefixes do not limit the commands that name nothing, so this refuses them for a former member.
    pub(super) fn check_not_former(&self) -> Result<(), Refusal> {
        let who = &self.memo.caller.principal;
        match self.space.principals.get(who).is_some_and(is_former) {
            true => Err(refusal::denied(format!(
                "`{who}` has left the council, and keeps only its accounts; use `synod ledger`"
            ))),
            false => Ok(()),
        }
    }

    /// Makes the space an ordinary one, with the admin and the secret of this genesis.
    pub(in crate::fold) fn dissolve(&mut self, genesis: &verbs::Genesis<'_>) -> Verdict {
        self.claim_agent(genesis.owner)?;
        let owner = Principal { token: Some(genesis.token), ..Principal::new(Role::Admin) };
        self.space.principals.del(MEMBERS);
        self.space.principals.put(genesis.owner.into(), owner);
        self.space.secrets.put(Serial(0), Body::new(self.index, &genesis.secret));
        self.about.iter_mut().for_each(|about| about.owner = genesis.owner.into());
        (self.council, self.memo) = (CouncilTables::default(), Memo::default());
        self.out.event(&verbs::Granted { principal: genesis.owner, role: Role::Admin });
        self.out.reply(&verbs::Nothing {})
    }
}
