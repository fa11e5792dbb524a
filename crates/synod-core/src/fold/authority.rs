//! Resolves the caller of a request, and checks its rights.
//!
//! ```text
//!   envelope ─▶ identify: principal, agent ─▶ authorise each command: role, prefixes
//!                                               ├─ deferred commands: the same for each, now and when they run
//!                                               ├─ schedule.fire, resume: the same for the schedule's commands
//!                                               └─ queue.answer: the caller that is asked, or a person, but not the agent that asked
//! ```
//!
//! Entries of version 1 fold by the rights of version 1 ([`crate::rules::Rules::guards_everything`]), where an admin limited to prefixes could write everywhere and every agent could answer questions.

use super::ask::allow;
use super::{Fold, Memo};
use crate::entry::{Envelope, Guard};
use crate::ids::Serial;
use crate::machine::{Caller, Machine};
use crate::machines::space::Commands;
use crate::machines::{Rank, agent, ballot, election, ledger, lock, mail, queue, schedule};
use crate::refusal::{self, Refusal};
use crate::registry::{Command, Machines};
use crate::rights::{Principal, Role};
use crate::spec::Right;

impl Fold {
    /// Whether rights are checked for everything that a command shows or changes.
    pub(super) fn guards_everything(&self) -> bool {
        self.settings().rules().guards_everything()
    }

    /// Resolves the caller.
    pub(super) fn identify(&mut self, envelope: &Envelope<'_>) -> Result<(), Refusal> {
        let memo = &self.memo;
        let is_current = memo.valid && memo.until.is_none_or(|until| until > self.time);
        let is_same_principal = is_current && *memo.principal == *envelope.principal;
        if !(is_same_principal && *memo.agent == *envelope.agent) {
            self.identify_anew(envelope, is_same_principal)?;
        }
        self.memo.used = self.index;
        self.memo.verified = envelope.verified;
        Ok(())
    }

    fn identify_anew(&mut self, envelope: &Envelope<'_>, is_same_principal: bool) -> Result<(), Refusal> {
        let (principal, name, guards) = (envelope.principal, envelope.name(), self.guards_everything());
        let rights = self.rights(principal)?;
        let (role, bounded, until, since) =
            (rights.role, !rights.prefixes.is_empty(), rights.until, rights.since);
        if role == Role::Caller && name != principal {
            return Err(refusal::denied(format!(
                "`{principal}` is a caller, and cannot act as `{name}`; send no agent name"
            )));
        }
        let admin = role == Role::Admin;
        let rank = match (name == principal, rights.may_answer()) {
            (true, true) if admin => Rank::Admin,
            (true, true) => Rank::Person,
            _ if admin => Rank::Deputy,
            _ => Rank::Agent,
        };
        let credential = (!is_same_principal)
            .then(|| (Some(rights).filter(|_| bounded && guards).cloned(), self.line_of(principal)));
        let any = self.allow_any(rights, name);
        if any {
            self.introduce(name)?;
        } else if role != Role::Reader {
            self.check_free(principal, name)?;
        }
        let (agents, settings) = (&mut self.machines.agent, self.space.settings.get());
        let caller = match role {
            Role::Reader => agents.peek(principal, envelope.agent),
            _ => agents.resolve(principal, envelope.agent, any, self.time, settings, &mut self.out)?,
        };
        let memo = &mut self.memo;
        // A reader may send any agent name, so its resolution must not be reused.
        memo.valid = role != Role::Reader;
        if let Some(credential) = credential {
            (memo.confined, memo.line) = credential;
            (memo.principal, memo.admin, memo.until) = (principal.into(), admin, until);
            memo.free = matches!(role, Role::Admin | Role::Agent) && !bounded || admin && !guards;
            memo.is_outsider = role == Role::Caller;
        }
        memo.agent.clear();
        memo.agent.push_str(envelope.agent);
        (memo.caller, memo.rank, memo.deferred, memo.agreed, memo.trace) = (caller, rank, false, false, None);
        (memo.since, memo.carried) = (since, [None, None]);
        Ok(())
    }

    /// A credential and those it comes from, up to the first one of an admin.
    pub(super) fn line_of(&self, principal: &str) -> Vec<Box<str>> {
        let mut line = vec![Box::<str>::from(principal)];
        while let Some(row) = line.last().and_then(|last| self.space.principals.get(last)) {
            let above = row.by.as_ref().filter(|_| row.role != Role::Admin);
            let is_agent =
                |by: &str| self.space.principals.get(by).is_some_and(|row| row.role != Role::Admin);
            match above.filter(|by| is_agent(by) && !line.contains(by)) {
                Some(by) => line.push(by.clone()),
                None => break,
            }
        }
        line
    }

    /// Whether `principal` may act as `name` without owning that agent: an admin may, within its prefixes.
    pub(super) fn acts_as_any(&self, principal: &str, name: &str) -> bool {
        self.rights(principal).is_ok_and(|own| self.allow_any(own, name))
    }

    fn allow_any(&self, own: &Principal, name: &str) -> bool {
        own.role == Role::Admin && (!self.guards_everything() || own.reaches("agent", name))
    }

    /// Whether `principal` may act as `name`, or create an agent of this name.
    ///
    /// It may not use the name of another principal, because that would take the name from its owner.
    /// It may not use a name outside the prefixes for its agents, except for agents that it already owns.
    pub(super) fn check_free(&self, principal: &str, name: &str) -> Result<(), Refusal> {
        let own = || !self.guards_everything() || self.machines.agent.speaks_for(principal, name);
        let named = self.machines.agent.is_named(name);
        if name == principal || (named && own()) {
            return Ok(());
        }
        if !named && self.space.principals.get(name).is_some() {
            return Err(refusal::denied(format!(
                "`{name}` is the name of another principal; use another name"
            )));
        }
        if !named {
            self.check_agent_name(principal, name)?;
        }
        self.rights(principal)?.allow_agent(principal, name)
    }

    /// An agent whose name is also the name of a principal belongs to that principal, even if an admin uses the name first.
    fn introduce(&mut self, name: &str) -> Result<(), Refusal> {
        if self.space.principals.get(name).is_none() || self.machines.agent.is_named(name) {
            return Ok(());
        }
        let settings = self.space.settings.get();
        self.machines.agent.meet(name, name, false, self.time, settings, &mut self.out).map(drop)
    }

    /// Whether the caller may join under the name in the request.
    pub(super) fn check_join(&mut self, join: &agent::Join<'_>) -> Result<(), Refusal> {
        let principal = self.memo.caller.principal.clone();
        match join.name {
            Some(name) if self.acts_as_any(&principal, name) => self.introduce(name),
            None if self.memo.admin => Ok(()),
            name => self.check_free(&principal, name.unwrap_or(&principal)),
        }
    }

    /// Whether the caller owns the request keys of the agent in the envelope: with the keys of another agent it could read that agent's replies.
    pub(super) fn may_use_keys_of(&self, envelope: &Envelope<'_>) -> bool {
        let Envelope { principal, agent, .. } = *envelope;
        let memo = &self.memo;
        (memo.valid && *memo.principal == *principal && *memo.agent == *agent)
            || principal.is_empty()
            || self.acts_as_any(principal, envelope.name())
            || (self.rights(principal).is_ok() && self.machines.agent.free_for(principal, agent))
    }

    /// Whether the caller's rights allow the command. The common case, a principal that may write everything, costs two comparisons.
    #[inline]
    pub(super) fn authorise(&self, command: &Command<'_>) -> Result<(), Refusal> {
        if self.memo.free && command.right() <= Right::Write {
            return Ok(());
        }
        if let Some(of_queue) = super::fleet::of_queue(command).filter(|_| !self.memo.is_outsider) {
            return self.authorise(&of_queue);
        }
        let principal = &self.memo.caller.principal;
        let rights = self.rights(principal)?;
        if let (true, Command::Queue(of_queue)) = (rights.is_outsider(), command) {
            rights.allow(principal, command.spec(), "")?;
            self.machines.queue.admit_command(principal, rights, of_queue)?;
        }
        allow(principal, rights, command.spec(), self.guarded_name(command), command)
    }

    /// The name that the rights for a command are checked against.
    pub(super) fn guarded_name<'s>(&'s self, command: &'s Command<'_>) -> &'s str {
        match command {
            // An agent may reply to any message in its own mailbox; the names that a credential may act as are checked separately.
            Command::Mail(mail::Command::Reply(_)) | Command::Agent(agent::Command::Join(_))
                if self.guards_everything() =>
            {
                ""
            }
            command => self.machines.name_of(command),
        }
    }

    /// A guard works like a query, because its refusal names the holder: it needs the same rights as that query.
    pub(super) fn authorise_guard(&self, guard: &Guard<'_>) -> Result<(), Refusal> {
        let Guard { name, fence, .. } = *guard;
        let question = match guard.machine {
            lock::Locks::TAG => Command::Lock(lock::Command::Check(lock::Check { name, fence })),
            election::Elections::TAG => {
                let check = election::Check { election: name, term: fence };
                Command::Election(election::Command::Check(check))
            }
            _ => return Ok(()),
        };
        self.authorise(&question)
    }

    /// Checks the rights for the further effects of a command.
    pub(super) fn authorise_what_follows(&self, command: &Command<'_>) -> Result<(), Refusal> {
        for commands in Machines::carries(command) {
            self.authorise_kept(commands)?;
        }
        if !self.guards_everything() {
            return Ok(());
        }
        match command {
            Command::Queue(queue::Command::Answer(answer)) => self.authorise_answer(answer.task),
            Command::Queue(
                queue::Command::Limit(_) | queue::Command::Expose(_) | queue::Command::Unexpose(_),
            ) => self.authorise_operation(command),
            Command::Ballot(ballot::Command::Cast(cast)) => self.authorise_vote(cast.ballot),
            Command::Schedule(schedule::Command::Fire(fire)) => self.authorise_schedule(fire.schedule),
            Command::Schedule(schedule::Command::Resume(resume)) => self.authorise_schedule(resume.schedule),
            _ => Ok(()),
        }
    }

    /// Rate limits and cards bind agents, so an agent changes them only with a grant. The owners of a council have no admin above them.
    fn authorise_operation(&self, command: &Command<'_>) -> Result<(), Refusal> {
        let who = &self.memo.caller.principal;
        let is_free = !self.settings().rules().keeps_confinements() || self.council().is_some();
        if is_free || self.memo.admin || self.rights(who)?.operates {
            return Ok(());
        }
        Err(refusal::denied(format!(
            "`{who}` may not use {}; ask an admin to send it, or to run `synod space grant {who} agent --operates`",
            command.spec().name()
        )))
    }

    /// Refuses a ballot that can never be decided because its voters share too few credentials.
    pub(super) fn check_electorate(&self, command: &Command<'_>) -> Result<(), Refusal> {
        match command {
            Command::Ballot(ballot::Command::Open(open))
                if self.settings().rules().refuses_hopeless_ballots() =>
            {
                ballot::check_hope(open, |voter| self.machines.agent.principal_of(voter))
            }
            _ => Ok(()),
        }
    }

    /// Refuses an amount for an account that its owner could not use, because a misspelt name would lose it.
    pub(super) fn check_recipient(&self, command: &Command<'_>) -> Result<(), Refusal> {
        let to = match command {
            Command::Ledger(ledger::Command::Issue(issue)) => issue.to,
            Command::Ledger(ledger::Command::Transfer(transfer)) => transfer.to,
            _ => return Ok(()),
        };
        // The admin of a council cannot transfer.
        let is_council = self.council().is_some();
        match (self.space.principals.get(to), self.machines.agent.principal_of(to)) {
            (Some(row), _) if !(is_council && row.role == Role::Admin) => Ok(()),
            (None, Some(of)) if !is_council && self.acts_as_any(of, to) => Ok(()),
            _ => Err(refusal::not_found(format!(
                "`{to}` cannot have an account; name an agent that has a credential of its own, or that has joined with an admin's"
            ))),
        }
    }

    /// Deferred commands need the caller's rights now and when they run: a command that could only fail later is refused while the caller can still correct it.
    fn authorise_kept(&self, commands: &Commands<'_>) -> Result<(), Refusal> {
        // Malformed commands are refused by the machine.
        for (n, part) in commands.parts().unwrap_or_default().iter().enumerate() {
            let place = || format!("command {} ({})", n + 1, part.spec().name());
            self.authorise(part).map_err(|refusal| refusal.within(&place()))?;
        }
        Ok(())
    }

    /// Firing a schedule needs the rights for the commands of the schedule.
    fn authorise_schedule(&self, name: &str) -> Result<(), Refusal> {
        let Some(told) = self.machines.schedule.told(name) else { return Ok(()) };
        told.read(|commands| self.authorise_kept(commands)).map_err(|_| {
            let Caller { principal: who, .. } = &self.memo.caller;
            refusal::denied(format!(
                "the schedule `{name}` runs commands that `{who}` has no rights for; ask its owner `{}` or an admin",
                told.agent
            ))
        })
    }

    /// A vote belongs to the credential of its voter. A voter that the author could not know must not be a name that any credential has taken since.
    fn authorise_vote(&self, ballot: Serial) -> Result<(), Refusal> {
        let (Memo { caller, admin, line, .. }, rules) = (&self.memo, self.settings().rules());
        let Some((author, runs_for)) = self.machines.ballot.of_open_seat(ballot, &caller.name) else {
            return Ok(());
        };
        let own = self.machines.agent.principal_of(&caller.name).filter(|own| **own != *caller.principal);
        // An agent of an admin has no credential of its own, so each admin may act as it.
        let is_own = |own: &&str| **own == *caller.name || !self.acts_as_any(own, &caller.name);
        if let Some(own) = own.filter(|_| rules.binds_voters()).filter(is_own) {
            return Err(refusal::denied(format!(
                "only the principal `{own}` may vote for `{}` in ballot {ballot}, and you are `{}`; use its token",
                caller.name, caller.principal
            )));
        }
        let is_known = *admin || caller.agent < ballot || !rules.checks_causes();
        match runs_for.or(rules.binds_voters().then_some(author)).filter(|_| !is_known) {
            Some(author) if line.last() != Some(&caller.name) && !line.iter().any(|it| **it == *author) => {
                Err(refusal::denied(format!(
                    "ballot {ballot} is of `{author}`, and the voter `{0}` did not exist when it was opened; vote with the token that an admin makes with `synod agent token {0}`",
                    caller.name
                )))
            }
            _ => Ok(()),
        }
    }

    /// Refuses a webhook for a call if its principal, or the space, has too many.
    pub(super) fn check_hooks(&self, command: &Command<'_>) -> Result<(), Refusal> {
        match command {
            Command::Queue(queue::Command::Notify(notify)) if !notify.endpoint.is_empty() => {
                self.machines.mail.check_hook_room(&self.memo.caller.principal, self.settings())
            }
            _ => Ok(()),
        }
    }

    /// A question for people is answered by a person: an admin, or a principal with the right to answer; never by the agent that asked or one below it.
    fn authorise_answer(&self, task: Serial) -> Result<(), Refusal> {
        let Memo { caller, admin, .. } = &self.memo;
        let (who, agents) = (&caller.principal, &self.machines.agent);
        let rights = self.rights(who)?;
        if self.machines.queue.asks(task, who, rights) {
            return Ok(());
        }
        if rights.is_outsider() {
            return Err(refusal::conflict(format!(
                "task {task} has no question for you; wait until it asks one"
            )));
        }
        if !rights.may_answer() {
            return Err(refusal::denied(format!(
                "`{who}` may not answer questions for people; a person can answer with `synod answer {task} TEXT`, or an admin can allow it with `synod space grant {who} agent --answers`"
            )));
        }
        let Some(asker) = self.machines.queue.asker(task) else { return Ok(()) };
        let own = if *admin {
            // An admin that acts under its own name is a person, even if the question was asked under that name.
            caller.name != *who && agents.is_below(caller.agent, asker)
        } else {
            agents.is_below(caller.agent, asker) || agents.owns(who, asker)
        };
        if own {
            return Err(refusal::denied(format!(
                "`{}` asked the question of task {task}, so `{}` may not answer it; ask another person to answer",
                agents.name(asker).unwrap_or_default(),
                caller.name
            )));
        }
        Ok(())
    }
}
