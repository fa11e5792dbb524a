//! Commands and queries that concern the space as a whole.

use super::{About, FOLD_VERSION, Fold, Parked};
use crate::codec::Wire;
use crate::entry::Digest;
use crate::ids::{Index, Millis, Serial};
use crate::machine::Verdict;
use crate::machines::{Matter, check_name, check_new, space as verbs};
use crate::reaction::Reaction;
use crate::refusal::{self, Refusal};
use crate::registry::Command;
use crate::rights::{Principal, Role};
use crate::settings::{self, Settings};
use crate::tables::Body;
use crate::window::Window;

/// The setting that follows the version of the entries and cannot be set.
const VERSION: &str = "fold_version";

/// The clock picks one of so many blocks of numbers for a restored space.
const RESTORE_BLOCKS: u64 = 997;

impl Fold {
    /// Commands that only the node itself may send.
    // If this were inlined, every request would set up its large stack frame.
    #[inline(never)]
    pub(super) fn node_verb(&mut self, command: &Command<'_>) -> Verdict {
        let Command::Space(command) = command else {
            return Err(refusal::denied("the node itself cannot send this command"));
        };
        match command {
            verbs::Command::Genesis(genesis) if self.protects_owners() => self.dissolve(genesis),
            verbs::Command::Genesis(genesis) => self.genesis(genesis),
            verbs::Command::Epoch(epoch) => self.open_epoch(epoch),
            verbs::Command::Pulse(_) => self.out.reply(&verbs::Nothing {}),
            verbs::Command::GoOn(go_on) => {
                self.out.event(&verbs::WentOn { away_ms: go_on.away_ms });
                self.out.reply(&verbs::Nothing {})
            }
            verbs::Command::TurnBack(turn) => self.turn_back(turn.to),
            verbs::Command::Withdraw(withdraw) => {
                let ended = self.withdraw(&withdraw.callers);
                self.out.reply(&verbs::Withdrawn { ended })
            }
            verbs::Command::Mark(_) => {
                self.out.event(&verbs::MarkedHere { mark: self.index });
                self.out.reply(&verbs::Marked { mark: self.index })
            }
            verbs::Command::Repair(repair) => self.repair(repair),
            verbs::Command::Members(members) if self.council().is_none() || self.protects_owners() => {
                self.found(members)
            }
            _ => Err(refusal::denied("the node itself cannot change settings or rights")),
        }
    }

    /// Commands for admins; their rights have been checked.
    pub(super) fn space_verb(&mut self, command: &verbs::Command<'_>) -> Verdict {
        match command {
            verbs::Command::Set(set) => self.set(set),
            verbs::Command::Grant(grant) => self.grant(grant),
            verbs::Command::Revoke(revoke) => self.revoke(revoke),
            verbs::Command::Enroll(enroll) => self.enroll(enroll),
            verbs::Command::Redact(redact) => self.redact(redact),
            verbs::Command::Upgrade(upgrade) => Err(no_upgrade(upgrade.to)),
            verbs::Command::AcceptClock(_) => {
                self.out.event(&verbs::ClockAccepted {});
                self.out.reply(&verbs::Nothing {})
            }
            _ => Err(refusal::denied("only the node itself can send this command")),
        }
    }

    fn genesis(&mut self, genesis: &verbs::Genesis<'_>) -> Verdict {
        if self.about.is_some() {
            return Err(refusal::conflict("the space already exists"));
        }
        check_name("owner", genesis.owner)?;
        let owner = Principal { token: Some(genesis.token), ..Principal::new(Role::Admin) };
        self.space.principals.put(genesis.owner.into(), owner);
        self.space.secrets.put(Serial(0), Body::new(self.index, &genesis.secret));
        self.about =
            Some(About { id: genesis.id.into(), name: genesis.name.into(), owner: genesis.owner.into() });
        let mut settings = Settings { fold_version: self.settings().fold_version, ..Settings::unset() };
        for given in &genesis.settings {
            if let Some(known) = settings::find(given.name).filter(|known| known.name != VERSION) {
                settings.set(given.name, given.value.clamp(known.min, known.max));
            }
        }
        self.space.settings.set(settings);
        self.window = Window::new(genesis.seed);
        self.out.event(&verbs::Began { id: genesis.id });
        self.out.reply(&verbs::Nothing {})
    }

    /// Sets back a space whose time was ahead, after an admin corrected the clock: every timestamp in state moves back by the same amount.
    ///
    /// Times in history stay as written, and so do open ballots, whose deadlines are signed, and schedules, which follow the calendar.
    fn turn_back(&mut self, to: Millis) -> Verdict {
        let back = self.time.since(to);
        if back == 0 {
            return self.out.reply(&verbs::Nothing {});
        }
        let moved = self.moved_back(back);
        let moved = moved.map_err(|malformed| {
            refusal::invalid(format!("cannot move the timestamps of the state: {malformed}"))
        })?;
        (self.space, self.window, self.machines) = (moved.space, moved.window, moved.machines);
        self.time = to;
        self.memo.valid = false;
        self.machines.schedule.follow_calendar(to, back);
        self.out.event(&verbs::TurnedBack { back_ms: back });
        self.out.reply(&verbs::Nothing {})
    }

    fn open_epoch(&mut self, epoch: &verbs::OpenEpoch<'_>) -> Verdict {
        if let Some(fitting) = epoch.fitting.0 {
            let now = self.time;
            self.machines.with_queue(|queues| queues.note_fitting(fitting, now));
        }
        let (kept, voided) = self.suspend_waits();
        self.out.event(&verbs::EpochOpened { epoch: self.epoch.0, kept, voided });
        self.out.reply(&verbs::Nothing {})
    }

    /// Records a repair of the data directory that was made while the node was stopped; a new token replaces the owner's.
    fn repair(&mut self, repair: &verbs::Repair<'_>) -> Verdict {
        let owner = self.about.as_ref().map(|about| about.owner.clone()).unwrap_or_default();
        let row = self.space.principals.get(&owner).cloned();
        if let (Some(row), Some(_)) = (row, repair.token) {
            self.space.principals.put(owner, Principal { token: repair.token, ..row });
            self.memo.valid = false;
        }
        if repair.lost {
            // Another restore, also of another backup, must not give out the same numbers.
            let clock = repair.clock.filter(|_| self.settings().rules().doubts_firings());
            (0..clock.map_or(0, |clock| clock.0 % RESTORE_BLOCKS)).for_each(|_| self.out.skip_serials());
            self.out.react(Reaction::RequestsLost { until: repair.clock.unwrap_or_default().max(self.time) });
        }
        self.out.event(&verbs::Repaired { what: repair.what });
        self.out.reply(&verbs::Nothing {})
    }

    /// Whether a writer that knew these outcomes at this index wrote after the same history as this fold's.
    pub fn remembers(&self, at: Index, outcomes: Digest) -> bool {
        at == Index(0) || self.digests.contains(&(at, outcomes))
    }

    fn set(&mut self, set: &verbs::Set<'_>) -> Verdict {
        let Some(setting) = settings::find(set.name) else {
            return Err(refusal::not_found(format!(
                "unknown setting `{}`; list them with `synod space settings`",
                set.name
            )));
        };
        if setting.name == VERSION {
            return Err(refusal::invalid("`fold_version` cannot be set; the node raises it when it starts"));
        }
        if !(setting.min..=setting.max).contains(&set.value) {
            return Err(refusal::invalid(format!(
                "{} takes {} to {}, not {}",
                setting.name, setting.min, setting.max, set.value
            )));
        }
        let mut all = self.space.settings.get().clone();
        all.set(set.name, set.value);
        if all.rules().applies_retention_at_once() {
            self.machines.retime(self.space.settings.get(), &all, self.time);
        }
        self.space.settings.set(all);
        self.out.event(&verbs::SettingChanged { name: set.name, value: set.value });
        let matter = match set.name {
            "generations_max" | "descendants_max" => Some(Matter::Family),
            "pushes_each_max" | "tasks_each_max" => Some(Matter::Pushes),
            _ => None,
        };
        if let Some(matter) = matter {
            let (now, settings, out) = (self.time, self.space.settings.get(), &mut self.out);
            self.machines.with_queue(|queues| queues.close_questions(matter, now, settings, out));
        }
        self.out.reply(&verbs::Nothing {})
    }

    pub(super) fn grant(&mut self, grant: &verbs::Grant<'_>) -> Verdict {
        let old = self.space.principals.get(grant.principal).cloned();
        match old.is_some() || self.machines.agent.is_named(grant.principal) {
            true => check_name("principal", grant.principal)?,
            false => check_new(self.settings().rules(), "principal", grant.principal)?,
        }
        if grant.answers && grant.role == Role::Reader {
            return Err(refusal::invalid(
                "a reader cannot answer questions; grant the role `agent` with `answers`",
            ));
        }
        if grant.answers && grant.role == Role::Caller {
            return Err(refusal::invalid(
                "a caller cannot answer questions for people; grant the role `agent` with `answers`",
            ));
        }
        let prefixes = self.confinement(grant.principal, &grant.prefixes);
        self.check_reign(grant.principal, Some(&prefixes))?;
        self.keep_owner(grant.principal, grant.role == Role::Admin && prefixes.is_empty())?;
        self.check_token(grant.principal, grant.token)?;
        if grant.ttl_ms.is_some() && self.about.as_ref().is_some_and(|about| *about.owner == *grant.principal)
        {
            return Err(refusal::conflict(
                "the credential of the first admin cannot expire; grant another principal the role `admin` for a while",
            ));
        }
        let was = old.clone().unwrap_or_else(|| Principal::new(grant.role));
        // A direct grant by an admin does not depend on the principal that enrolled it.
        let mut rights = Principal {
            role: grant.role,
            prefixes,
            operates: grant.operates,
            by: None,
            answers: grant.answers,
            since: old.as_ref().map_or_else(|| self.made_here(), |row| row.since),
            owner: grant.owner.map(Into::into).or_else(|| was.owner.clone()),
            until: self.expiry(grant.principal, grant.ttl_ms, was.until)?,
            ..was
        };
        if let Some(token) = grant.token {
            rights.renew(token, grant.overlap_ms.unwrap_or(0), self.time);
        }
        self.space.principals.put(grant.principal.into(), rights.clone());
        self.machines.agent.confine(grant.principal, Vec::new());
        self.memo.valid = false;
        self.end_waits_under(grant.principal);
        if old.is_some() {
            self.rights_changed(grant.principal, Some(rights));
        }
        self.out.event(&verbs::Granted { principal: grant.principal, role: grant.role });
        if old.is_some() {
            self.narrow_enrolled();
        }
        self.out.reply(&verbs::Nothing {})
    }

    fn revoke(&mut self, revoke: &verbs::Revoke<'_>) -> Verdict {
        self.keep_owner(revoke.principal, false)?;
        if self.space.principals.get(revoke.principal).is_none() {
            return Err(refusal::not_found(format!("unknown principal `{}`", revoke.principal)));
        }
        self.check_reign(revoke.principal, None)?;
        self.memo.valid = false;
        let mut gone: Vec<Box<str>> = vec![revoke.principal.into()];
        while let Some(principal) = gone.pop() {
            self.remember_confinement(&principal);
            self.space.principals.del(&principal);
            self.end_waits_under(&principal);
            self.rights_changed(&principal, None);
            self.free_everything(&principal);
            self.out.event(&verbs::Revoked { principal: &principal });
            let enrolled =
                self.space.principals.iter().filter(|(_, row)| row.by.as_ref() == Some(&principal));
            gone.extend(enrolled.map(|(name, _)| name.clone()));
        }
        self.out.reply(&verbs::Nothing {})
    }

    /// Takes back what the agents of a revoked principal hold, and ends their sessions.
    pub(super) fn free_everything(&mut self, principal: &str) {
        if !self.settings().rules().limits_fleets() {
            return;
        }
        for agent in self.machines.agent.of_principal(principal) {
            self.out.react(Reaction::Recalled { agent });
            self.machines.agent.end_sessions(agent, "revoked", &mut self.out);
        }
    }

    /// The index of the current request, as the one that creates a principal.
    pub(super) fn made_here(&self) -> Option<Index> {
        Some(self.index).filter(|_| self.guards_everything())
    }

    /// Lets the machines check again what agents of this principal have offered to do.
    pub(super) fn rights_changed(&mut self, principal: &str, rights: Option<Principal>) {
        if self.guards_everything() {
            let agents = self.machines.agent.of_principal(principal);
            self.out.react(Reaction::RightsChanged { agents, rights: rights.map(Box::new) });
        }
    }

    /// An admin limited to prefixes manages only principals within its prefixes, and cannot grant more rights than it has.
    pub(super) fn check_reign(&self, principal: &str, given: Option<&[Box<str>]>) -> Result<(), Refusal> {
        let Some(own) = &self.memo.confined else { return Ok(()) };
        let who = &self.memo.caller.principal;
        let within = match self.space.principals.get(principal) {
            Some(row) => own.includes(&row.prefixes),
            None => own.allow_agent(who, principal).is_ok(),
        };
        if within && given.is_none_or(|given| own.includes(given)) {
            return Ok(());
        }
        Err(refusal::denied(format!(
            "`{who}` is limited to {} and can change rights only within these prefixes; use prefixes within them, or ask an admin of the whole space",
            own.prefixes.join(", ")
        )))
    }

    /// When a credential expires: after `ttl_ms`, never for 0, and as before if that is left out.
    pub(super) fn expiry(
        &self,
        principal: &str,
        ttl_ms: Option<u64>,
        before: Option<Millis>,
    ) -> Result<Option<Millis>, Refusal> {
        match ttl_ms {
            Some(0) => Ok(None),
            Some(ttl_ms) => Ok(Some(self.time.plus(ttl_ms))),
            None if before.is_some_and(|before| before <= self.time) => Err(refusal::invalid(format!(
                "the credential of `{principal}` has expired; say how long it is valid from now on, such as `--ttl 30d`, or `--ttl 0` for until it is revoked"
            ))),
            None => Ok(before),
        }
    }

    /// A token belongs to one principal. A public key need not: every member could block a key by using it first.
    pub(super) fn check_token(&self, principal: &str, token: Option<Digest>) -> Result<(), Refusal> {
        let mut others = self.space.principals.iter().filter(|(name, _)| ***name != *principal);
        let is_used =
            |row: &Principal| row.token == token || row.former.as_ref().map(|former| former.token) == token;
        if token.is_some() && self.council().is_none() && others.any(|(_, row)| is_used(row)) {
            return Err(refusal::conflict(
                "this token already belongs to another principal; create a new one",
            ));
        }
        Ok(())
    }

    /// The first admin always stays an admin, so that a space cannot lose all its admins.
    fn keep_owner(&self, principal: &str, stays_admin: bool) -> Result<(), Refusal> {
        match &self.about {
            Some(about) if *about.owner == *principal && !stays_admin => Err(refusal::conflict(format!(
                "`{principal}` is the first admin of this space and must stay an admin"
            ))),
            _ => Ok(()),
        }
    }

    pub(super) fn ask_space(
        &self,
        principal: &str,
        rights: &Principal,
        query: &verbs::Query<'_>,
        answer: &mut Vec<u8>,
    ) -> Result<(), Refusal> {
        match query {
            verbs::Query::Show(_) => self.show().put(answer),
            verbs::Query::Settings(_) => self.show_settings().put(answer),
            verbs::Query::Rights(_) => self.show_rights(principal, rights).put(answer),
            verbs::Query::Waits(list) => self.show_waits(list, principal, rights).put(answer),
            verbs::Query::Why(why) => return self.why(principal, rights, why, answer),
            verbs::Query::Lost(asked) => self.lost(principal, rights, asked)?.put(answer),
            verbs::Query::Pending(asked) => self.pending(principal, rights, asked)?.put(answer),
            verbs::Query::Me(_) => {
                let verbs::RightShown { principal, role, prefixes, by, answers, until, .. } =
                    right_shown(principal, rights);
                let space_id = self
                    .about
                    .as_ref()
                    .filter(|_| self.settings().rules().numbers_outcomes())
                    .map(|about| about.id.clone());
                verbs::Myself { principal, role, prefixes, by, answers, until, space_id }.put(answer);
            }
        }
        Ok(())
    }

    fn show(&self) -> verbs::Shown {
        let (id, name) =
            self.about.as_ref().map(|about| (about.id.clone(), about.name.clone())).unwrap_or_default();
        verbs::Shown {
            id,
            name,
            fold_version: self.settings().rules().version(),
            epoch: self.epoch.0,
            serial: self.out.serial,
            time: self.time,
            parked: self.space.parked.len() as u64,
            keys_remembered: self.window.len() as u64,
            chain: self.chain,
            outcomes: self.outcomes,
        }
    }

    fn show_settings(&self) -> verbs::SettingsShown {
        let all = self.space.settings.get();
        let known = settings::known(all.rules()).iter().map(|setting| setting.under(all.rules()));
        let settings = known.map(|setting| verbs::SettingShown {
            name: setting.name.into(),
            value: all.get(setting.name).unwrap_or(setting.default),
            // A space with the retention of earlier releases has their default.
            default: match setting.name {
                "task_keep_ms" if all.retain_task_bodies == 1 => settings::DAY,
                _ => setting.default,
            },
            min: setting.min,
            max: setting.max,
            about: setting.about.trim().into(),
        });
        verbs::SettingsShown { settings: settings.collect() }
    }

    /// The caller, and every principal whose rights lie within the caller's.
    fn show_rights(&self, principal: &str, rights: &Principal) -> verbs::RightsShown {
        let rows = self.space.principals.iter();
        let rows = rows.filter(|(name, row)| ***name == *principal || rights.includes(&row.prefixes));
        verbs::RightsShown { principals: rows.map(|(name, row)| right_shown(name, row)).collect() }
    }

    fn show_waits(
        &self,
        list: &verbs::ListWaits<'_>,
        principal: &str,
        rights: &Principal,
    ) -> verbs::WaitsShown {
        let limit = list.limit.unwrap_or(100) as usize;
        let from = list.after.map_or(Serial(0), |after| Serial(after.next().0));
        let name = |agent| self.machines.agent.name(agent).unwrap_or_default();
        let mut rows = self
            .space
            .parked
            .iter_from(from)
            // The node waits for mail that it sends to endpoints.
            .filter(|(_, row)| !row.principal.is_empty())
            // A waiting heartbeat shows that its agent is active, not that it waits for something.
            .filter(|(_, row)| {
                row.machine != <crate::machines::agent::Agents as crate::machine::Machine>::TAG
            })
            .filter(|(_, row)| list.agent.is_none_or(|wanted| wanted == name(row.agent)))
            .filter(|(_, row)| self.may_see_agent(principal, rights, name(row.agent)));
        let shown = |(ticket, row): (Serial, &Parked)| verbs::WaitShown {
            ticket: Index(ticket.0),
            agent: name(row.agent).into(),
            session: row.session,
            machine: crate::registry::NAMES
                .iter()
                .find(|(tag, _)| *tag == row.machine)
                .map_or("", |(_, name)| name)
                .into(),
            since: row.since,
            until: self.space.timers.get(ticket).unwrap_or_default(),
            attached: row.attached,
        };
        let waits: Vec<_> = rows.by_ref().take(limit).map(shown).collect();
        let next = rows.next().and_then(|_| waits.last()).map(|wait| wait.ticket);
        verbs::WaitsShown { waits, next }
    }
}

/// Explains why the fold version cannot change. A version that this binary does not support must not take effect, because later entries would be folded by the wrong rules.
fn no_upgrade(to: u16) -> Refusal {
    match to > FOLD_VERSION {
        true => refusal::unsupported(format!(
            "this version of synod supports fold versions up to {FOLD_VERSION}, not {to}; upgrade synod first"
        )),
        false => refusal::conflict(format!(
            "the space already uses fold version {FOLD_VERSION}, and versions never go down"
        )),
    }
}

fn right_shown(principal: &str, row: &Principal) -> verbs::RightShown {
    let Principal { role, prefixes, by, owner, until, operates, .. } = row.clone();
    verbs::RightShown {
        principal: principal.into(),
        role,
        prefixes,
        by,
        answers: row.may_answer(),
        owner,
        until,
        former_until: row.former.as_ref().map(|former| former.until),
        operates,
    }
}
