//! Carries out what the limits of the fleet decide: charges usage, asks people, keeps protected commands, and stops agents.
//!
//! A refusal leaves no trace in state. The question that comes with one is put to people afterwards, so that it stays.

use super::{Decoded, Fold, Memo};
use crate::codec::{Late, put_bytes, put_varint};
use crate::entry::Envelope;
use crate::ids::{Serial, Timestamp};
use crate::json::{NoBodies, Render};
use crate::list::distinct;
use crate::machine::Context;
use crate::machines::fleet::{self, At, Paused, target};
use crate::machines::space::Commands;
use crate::machines::{Of, Question, Rank, Spent, lock, queue};
use crate::reaction::Reaction;
use crate::refusal::{self, Code, Consequence, Reason, Refusal};
use crate::registry::Command;
use crate::rights::Role;
use crate::rules::Rules;
use crate::spec::Spec;

impl Fold {
    /// After an upgrade: applies new rules to what exists.
    pub(super) fn adapt(&mut self, before: Rules) {
        let rules = self.settings().rules();
        if !before.keeps_confinements() && rules.keeps_confinements() {
            self.confine_tokens();
            self.commit();
        }
        if !before.has_erasable_texts() && rules.has_erasable_texts() && self.about.is_some() {
            let (first, newest) = (self.index.next(), Serial(self.serial()));
            self.machines.with_queue(|queues| queues.note_erasable_from(first, newest));
            self.commit();
        }
        if !before.guards_blobs() && rules.guards_blobs() {
            self.machines.note_named_blobs();
            self.commit();
        }
        if !before.keeps_unread() && rules.keeps_unread() {
            self.machines.with_topic(|topics| topics.note_old_defaults());
            self.commit();
        }
        let narrows = !before.budgets_by_counter() && rules.budgets_by_counter();
        if narrows || !before.admits_calls() && rules.admits_calls() {
            let moment = Timestamp { index: self.index.next(), time: self.time };
            let (at, out) = (At::of(moment, self.space.settings.get()), &mut self.out);
            self.machines.with_fleet(|fleet| fleet.review_all(at, out));
            if narrows {
                self.narrow_enrolled();
            }
            self.note_budgets();
            self.follow(moment);
            self.commit();
        }
    }

    /// Refuses to limit what does not exist: probably a typing error.
    pub(super) fn check_target(&self, command: &Command<'_>) -> Result<(), Refusal> {
        if let Command::Fleet(fleet::Command::Budget(budget)) = command
            && let (Of::Task, Some(Ok(task))) = (budget.of, budget.name.map(|name| name.parse().map(Serial)))
        {
            return match self.machines.queue.root_of(task) {
                _ if self
                    .machines
                    .queue
                    .payers(task)
                    .contains(&(Of::Task as u32, task.to_string().into())) =>
                {
                    Ok(())
                }
                root if root != task => Err(refusal::conflict(format!(
                    "task {task} shares the budget of task {root}, which led to it; set that one"
                ))),
                _ if self.machines.queue.queue_of(task).is_empty() => Err(refusal::not_found(format!(
                    "there is no task {task}; list tasks with `synod queue list`"
                ))),
                _ => Ok(()),
            };
        }
        if let Command::Lock(lock::Command::Bind(lock::Bind { task, .. })) = command {
            let (queue, rights) =
                (self.machines.queue.queue_of(*task), self.rights(&self.memo.caller.principal)?);
            if queue.is_empty() || !rights.reaches("queue", queue) {
                return Err(refusal::not_found(format!("there is no task {task}; release the lock instead")));
            }
        }
        let Command::Fleet(fleet::Command::Pause(pause)) = command else { return Ok(()) };
        let (of, name) = target(pause.queue, pause.agent, pause.credential)?;
        let is_principal = self.space.principals.get(name).is_some();
        match of {
            Of::Agent if !is_principal && !self.machines.agent.is_named(name) => Err(refusal::not_found(
                format!("there is no agent `{name}`; list agents with `synod agent list`"),
            )),
            Of::Credential if !is_principal => Err(refusal::not_found(format!(
                "there is no principal `{name}`; list them with `synod space rights`"
            ))),
            _ => Ok(()),
        }
    }

    /// The agents whose pauses and budgets bind one: itself, and those that have created it without being admins.
    pub(super) fn with_creators<'s>(&'s self, agent: &'s str, line: &'s [Box<str>]) -> Vec<&'s str> {
        if !self.settings().rules().binds_created_names() {
            return vec![agent];
        }
        let is_bound =
            |principal: &str| self.space.principals.get(principal).is_some_and(|row| row.role != Role::Admin);
        let above = self.machines.agent.above(agent).filter(|(_, of)| is_bound(of)).map(|(name, _)| name);
        let credentials = line.iter().map(|name| &**name).filter(|name| is_bound(name));
        distinct([agent].into_iter().chain(above).chain(credentials).collect())
    }

    /// Those of them that pay. The name of a token that many agents share is no agent, so each of them has the budget of one.
    pub(super) fn paying<'s>(&'s self, agent: &'s str, line: &'s [Box<str>]) -> Vec<(Of, &'s str)> {
        let creators = self.with_creators(agent, line).into_iter();
        let is_agent =
            |name: &str| self.machines.agent.is_named(name) || self.machines.fleet.has_account(name);
        let others = creators.filter(|name| *name != agent && is_agent(name));
        [agent].into_iter().chain(others).map(|name| (Of::Agent, name)).collect()
    }

    /// The accounts of the caller.
    pub(super) fn own_accounts(&self) -> Vec<(Of, Box<str>)> {
        let Memo { caller, line, .. } = &self.memo;
        let agents = self.paying(&caller.name, line).into_iter().map(|(of, name)| (of, name.into()));
        let credentials = line.iter().map(|name| (Of::Credential, name.clone()));
        [(Of::Space, "".into())].into_iter().chain(agents).chain(credentials).collect()
    }

    /// The pause that stops the caller.
    pub(super) fn paused(&self) -> Option<(String, &Paused)> {
        let Memo { caller, line, rank, .. } = &self.memo;
        self.machines.fleet.paused(|| self.with_creators(&caller.name, line), line, *rank >= Rank::Person)
    }

    /// Adds what the caller has used to all accounts that it concerns, and asks people about budgets that are used up now.
    pub(super) fn charge(&mut self, spending: &[Spent], moment: Timestamp) {
        for Spent { places, task, usage, late } in spending {
            if let Some(task) = task.filter(|_| self.settings().rules().follows_tasks()) {
                self.machines.with_queue(|queues| queues.count_usage(task, usage));
            }
            if let Some(lost) = late {
                self.machines.forget_lost(*lost);
            }
            let accounts: Vec<_> = self
                .own_accounts()
                .into_iter()
                .chain(self.machines.with_payers(places.clone(), *task))
                .map(|(of, name)| (of as u32, name))
                .collect();
            let at = At::of(moment, self.space.settings.get());
            if let Some(task) = task.filter(|_| self.settings().rules().warns_of_missing_costs())
                && usage.tokens > Some(0)
                && accounts.iter().any(|key| self.machines.fleet.limits_cost(key, at))
            {
                self.machines.with_queue(|queues| queues.warn_of_missing_cost(task));
            }
            let (name, out) = (&self.memo.caller.name, &mut self.out);
            out.event(&fleet::UsageReported::of(name, usage.sums()));
            self.machines.with_fleet(|fleet| fleet.charge(&accounts, usage, at, out));
        }
    }

    /// Puts the questions to people that a command or a deadline has brought up.
    pub(super) fn ask_open_questions(&mut self, moment: Timestamp) {
        for question in std::mem::take(&mut self.out.questions) {
            self.ask_people(&question, moment);
        }
    }

    /// Lets the queues know at once which budgets are used up, so that the command itself gets no more work there.
    pub(super) fn close_queues(&mut self, moment: Timestamp) {
        for reaction in self.out.reactions.clone() {
            if let Reaction::Budget { of, name, used_up } = reaction {
                let (settings, out) = (self.space.settings.get(), &mut self.out);
                self.machines.with_queue(|queues| {
                    queues.obey((of, &name), used_up.as_deref(), moment.time, settings, out)
                });
            }
        }
    }

    /// Asks people in the name of the caller.
    fn ask_people(&mut self, question: &Question, moment: Timestamp) -> (Reason, String) {
        let (caller, out) =
            (Some(&self.memo.caller).filter(|_| self.memo.used == moment.index), &mut self.out);
        self.machines.with_queue(|queues| queues.put_to_people(question, caller, moment, out))
    }

    /// After a refusal was undone: puts its question to people, or counts what the caller has used. A deferred transaction has no request that could be held.
    pub(super) fn raise(
        &mut self,
        mut refusal: Refusal,
        envelope: &Envelope<'_>,
        request: Option<&Decoded<'_, '_>>,
    ) -> Refusal {
        let Some(then) = refusal.then.take() else { return refusal };
        // The agent may have been new, and undone with its request.
        if self.identify(envelope).is_err() {
            return refusal;
        }
        let (moment, mark) = (self.moment(), self.out.mark());
        let question = match (*then, request) {
            (Consequence::Ask(question), _) => Ok(question.into()),
            (Consequence::Hold, Some(_)) if !envelope.guards.is_empty() => {
                let text = "it would be carried out later, when its condition (`if_lock`, `if_term`) may not hold any more; send it without one";
                return refusal::denied(format!("{}: {text}", refusal.text)).because(Reason::CannotDefer);
            }
            (Consequence::Hold, Some(request)) => self.hold(request),
            (Consequence::Hold, None) => return refusal,
            (Consequence::Charge(spending), _) => {
                self.charge(&spending, moment);
                self.follow(moment);
                self.commit();
                refusal.text = format!("{}; what you have used counts", refusal.text).into();
                return refusal;
            }
        };
        let asked = question.and_then(|question| {
            let asked = self.ask_people(&question, moment);
            // The command may mention a blob that does not exist.
            self.machines.refer(self.time, true).map(|()| asked)
        });
        match asked {
            Ok((reason, asked)) => {
                refusal.reason = Some(match (refusal.reason, reason) {
                    (Some(Reason::NeedsApproval), Reason::PersonAsked) => Reason::AwaitsApproval,
                    _ => reason,
                });
                refusal.text = format!("{}; {asked}", refusal.text).into();
                self.follow(moment);
                self.commit();
                refusal
            }
            Err(other) => {
                self.undo(mark);
                other
            }
        }
    }

    /// Keeps a protected command.
    fn hold(&mut self, decoded: &Decoded<'_, '_>) -> Result<Question, Refusal> {
        let from = decoded.opened.from;
        let mut commands = Vec::with_capacity(from.rest().len() + 8);
        put_varint(&mut commands, 1);
        put_bytes(&mut commands, from.rest());
        let commands = Commands::of(from.lend(&commands));
        let name: Box<str> = self.machines.name_of(&decoded.command).into();
        if decoded.command.spec().waits() && asks_to_wait(decoded) {
            let (reason, advice) = match decoded.command.spec() {
                Spec { machine, like: Some(verb), .. } => {
                    (Reason::NeedsApproval, format!("use {machine}.{verb}, which does not wait"))
                }
                _ => (Reason::CannotDefer, "send it without `wait_ms`".to_owned()),
            };
            return Err(refusal::denied(format!(
                "this needs a person's yes, and its reply is sent as a message; {advice}"
            ))
            .because(reason));
        }
        let key = decoded.opened.key.map(|(key, hash)| (key.to_bytes(), hash));
        let task = decoded.opened.envelope.key.and_then(|key| self.task_of(key));
        let task = task.filter(|_| self.settings().rules().completes_deferred());
        let compensates = task.is_some_and(|task| self.is_compensating(task));
        let cx = Context {
            key,
            ..super::request::context(self.moment(), &self.memo, self.space.settings.get(), self.index, false)
        };
        let out = &mut self.out;
        self.machines.with_fleet(|fleet| fleet.hold(&cx, &commands, &name, (task, compensates), out))
    }

    /// Ends the waits of agents that were paused or have spent their budget, and takes back what paused ones hold.
    pub(super) fn halt(&mut self, of: Of, name: &str, takes_back: bool) {
        let agents: Vec<Serial> = match of {
            Of::Agent => {
                let is_bound =
                    |agent: &str, of: &str| self.with_creators(agent, &self.line_of(of)).contains(&name);
                self.machines
                    .agent
                    .all()
                    .filter(|(_, agent, of)| is_bound(agent, of))
                    .map(|(agent, ..)| agent)
                    .collect()
            }
            Of::Credential => {
                let below = self.space.principals.iter().map(|(principal, _)| principal);
                let below =
                    below.filter(|principal| self.line_of(principal).iter().any(|above| **above == *name));
                below.flat_map(|principal| self.machines.agent.of_principal(principal)).collect()
            }
            Of::Space => {
                let is_person = |principal: &str, name: &str| {
                    principal == name && self.rights(principal).is_ok_and(|rights| rights.may_answer())
                };
                self.machines
                    .agent
                    .all()
                    .filter(|(_, name, principal)| !is_person(principal, name))
                    .map(|(agent, ..)| agent)
                    .collect()
            }
            _ => return,
        };
        for agent in agents {
            self.stop_waits_of(agent);
            self.out.react(match takes_back {
                true => Reaction::Recalled { agent },
                false => Reaction::Benched { agent },
            });
        }
    }

    /// Tells an agent whose work was taken back why it is gone, and makes its last report count.
    pub(super) fn explain(&self, refusal: Refusal, late: Vec<Spent>) -> Refusal {
        if refusal.code != Code::Stale {
            return refusal;
        }
        let refusal = match self.paused() {
            Some((what, _)) => Refusal { text: format!("stop working: {what}").into(), ..refusal },
            None => refusal,
        };
        if late.is_empty() { refusal } else { refusal.then(Consequence::Charge(late)) }
    }
}

/// Whether a request wants to wait.
fn asks_to_wait(decoded: &Decoded<'_, '_>) -> bool {
    let mut from = decoded.opened.from;
    let mut json = String::new();
    let is_read = from.take(2).is_ok()
        && Render::new(&NoBodies).object_from(decoded.command.spec().fields, from, &mut json).is_ok();
    let fields: serde_json::Value = serde_json::from_str(&json).unwrap_or_default();
    is_read && fields["wait_ms"].as_u64().is_some_and(|wait_ms| wait_ms > 0)
}

/// The command of the machine `queue` that carries out a pause of a queue, or ends it.
pub(super) fn of_queue<'a>(command: &Command<'a>) -> Option<Command<'a>> {
    let Command::Fleet(command) = command else { return None };
    let (of, queue) = match command {
        fleet::Command::Pause(it) => target(it.queue, it.agent, it.credential).ok()?,
        fleet::Command::Resume(it) => target(it.queue, it.agent, it.credential).ok()?,
        _ => return None,
    };
    Some(Command::Queue(match command {
        _ if of != Of::Queue => return None,
        fleet::Command::Pause(it) => {
            let how = queue::HowPaused { reason: it.reason, recall: !it.gently };
            queue::Command::Pause(queue::Pause { queue, how: Late(Some(how)) })
        }
        _ => queue::Command::Resume(queue::Resume { queue }),
    }))
}
