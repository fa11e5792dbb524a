//! Admits paid calls, and books them. That takes the budgets of the fleet, and the leases and rate limits of queues.
//!
//! ```text
//!   reserve ─▶ used up? ─▶ no price? ─▶ room next to the holds? ─▶ rate? ─▶ hold
//!                 └────────────┴─ a person is asked    └─────────────┴─ it waits in line
//! ```

use super::Fold;
use crate::ids::{Index, Millis, Serial, Timestamp};
use crate::machine::{Done, Verdict};
use crate::machines::fleet::{AccountKey, At, Call, Reserve, Reserved, Settle, Settled, UsageReported};
use crate::machines::{Matter, Of, Question, Sums, Usage};
use crate::refusal::{self, Refusal};
use std::collections::BTreeSet;

/// How long a hold without a task lasts, unless its request says so.
const TTL_MS: u64 = 600_000;

const IN_DOUBT: &str = "interrupted calls may have used up the budget, so one call runs at a time; ask again";

/// Why a call cannot begin now.
enum Obstacle {
    /// The budget of this account is used up.
    Spent(AccountKey),
    /// The budget of this account cannot count its cost.
    Unpriced(AccountKey),
    Holds,
    /// A rate limit allows it at this time, or after the calls ahead of it.
    Rate(Serial, Option<Millis>),
}

/// What becomes of a call.
enum Admission {
    Reply(Reserved),
    Waits(Obstacle, Box<str>),
}

impl Fold {
    pub(super) fn reserve(&mut self, it: &Reserve<'_>, ticket: Index, may_wait: bool) -> Verdict {
        let (mut call, moment) = (self.call_of(it)?, self.moment());
        if let Some(outer) = it.within {
            call.is_inner =
                self.machines.with_fleet(|fleet| fleet.enter_hold(outer, call.agent, moment.time));
        }
        for (outer, agent) in call.task().map(|task| self.holds_around(task)).unwrap_or_default() {
            call.is_inner |= self.machines.with_fleet(|fleet| fleet.enter_hold(outer, agent, moment.time));
        }
        let (settings, out) = (self.space.settings.get(), &mut self.out);
        self.machines.with_queue(|queues| {
            call.task().into_iter().for_each(|task| queues.watch_lease(task));
            if let Some(model) = it.model.filter(|_| it.unpriced.is_none() && it.usage.cost.is_some()) {
                queues.close_question(Matter::Price, model.into(), moment.time, settings, out);
            }
        });
        let ahead = self.machines.fleet.line().take_while(|(own, _)| own.0 < ticket.0);
        let busy = ahead.filter_map(|(_, call)| call.paced_by).collect();
        match (self.admit_call(&call, &busy, moment), it.wait_ms.filter(|span| may_wait && *span > 0)) {
            (Admission::Reply(reply), _) => self.out.reply(&reply),
            (Admission::Waits(obstacle, because), None) => self.out.reply(&obstacle.reply(because)),
            (Admission::Waits(obstacle, because), Some(span)) => {
                self.keep_waiting(Serial(ticket.0), call, &obstacle, because);
                Ok(Done::Parked(moment.time.plus(span)))
            }
        }
    }

    /// The reservations during which the tasks above have pushed this one, and their agents. Those may be waiting for it.
    fn holds_around(&self, task: Serial) -> Vec<(Serial, Serial)> {
        let (queues, fleet) = (&self.machines.queue, &self.machines.fleet);
        let line = queues.line_up_from(task).zip(queues.line_up_from(task).skip(1));
        let leased = line.filter_map(|(pushed, above)| Some((pushed, queues.lease(above)?)));
        let holds = leased.flat_map(|(pushed, (agent, fence))| {
            fleet.reservations(fence, pushed).map(move |hold| (hold, agent))
        });
        holds.collect()
    }

    fn call_of(&self, it: &Reserve<'_>) -> Result<Call, Refusal> {
        let (machines, caller) = (&self.machines, &self.memo.caller);
        if machines.fleet.hold_count() >= self.settings().tasks_max {
            return Err(refusal::exhausted("the space has as many holds as `tasks_max`; settle some"));
        }
        let (lease, job) = match (it.task, it.fence) {
            (None, None) => (None, None),
            (Some(task), Some(fence)) if machines.queue.is_held(task, fence, caller.agent) => {
                (Some((task, fence)), None)
            }
            (Some(job), Some(fence)) if machines.pipeline.is_held(job, fence, caller.agent) => {
                (None, Some((Of::Pipeline as u32, machines.pipeline.pipeline_of_job(job).into())))
            }
            (Some(task), Some(_)) => return Err(not_leased(task)),
            _ => return Err(refusal::invalid("a hold for a task needs its lease; send `task` and `fence`")),
        };
        let task = lease.map(|(task, _)| task);
        Ok(Call {
            agent: caller.agent,
            name: caller.name.clone(),
            accounts: self.accounts_for(task, it.model).into_iter().chain(job).collect(),
            usage: it.usage,
            if_lost: it.if_lost.unwrap_or(it.usage),
            ttl_ms: it.ttl_ms.unwrap_or(TTL_MS),
            lease,
            model: it.model.map(Into::into),
            limits: machines.queue.limits_of_call(task, it.rate_keys.iter().copied().chain(it.model)),
            unpriced: it.unpriced.map(Into::into),
            is_covered: it.covered,
            is_patient: it.patient,
            rate_tokens: it.rate_tokens,
            ..Call::default()
        })
    }

    fn accounts_for(&self, task: Option<Serial>, model: Option<&str>) -> Vec<AccountKey> {
        let places = task.map(|task| self.machines.places_of_task(task)).unwrap_or_default();
        let all = self.own_accounts().into_iter().chain(places).chain(model.map(|it| (Of::Model, it.into())));
        // The budget of a run comes first: a no to it ends the run.
        all.map(|(of, name)| (of as u32, name)).collect::<BTreeSet<_>>().into_iter().rev().collect()
    }

    fn obstacle(&self, call: &Call, busy: &BTreeSet<Serial>, at: At) -> Option<(Obstacle, String)> {
        let (fleet, accounts) = (&self.machines.fleet, || call.accounts.iter());
        let spent =
            || accounts().find_map(|key| Some((Obstacle::Spent(key.clone()), fleet.spent_up(key, at)?)));
        let unpriced = || {
            let model = call.model.as_deref().unwrap_or_default();
            let advice = call.unpriced.as_ref().filter(|_| !fleet.is_excused(model, at.now))?;
            let key = accounts().find(|key| fleet.limits_cost(key, at))?;
            let text = format!("the cost of `{model}` is unknown, so no budget can count it; {advice}");
            Some((Obstacle::Unpriced(key.clone()), text))
        };
        let held = || {
            let full = accounts()
                .filter(|_| !call.is_covered)
                .find_map(|key| fleet.held_up(key, call.is_inner, at))?;
            Some((Obstacle::Holds, full))
        };
        let paced = || {
            call.limits.iter().find_map(|limit| {
                let is_busy = busy.contains(limit);
                let opens =
                    (!is_busy).then(|| self.machines.queue.call_opens(*limit, size(call), at.now)).flatten();
                (is_busy || opens.is_some())
                    .then(|| (Obstacle::Rate(*limit, opens), self.machines.queue.rate_words(*limit)))
            })
        };
        spent().or_else(unpriced).or_else(held).or_else(paced)
    }

    /// Grants a hold, or else asks a person or ends the run where that is due.
    fn admit_call(&mut self, call: &Call, busy: &BTreeSet<Serial>, moment: Timestamp) -> Admission {
        let at = At::of(moment, self.settings());
        let Some((obstacle, mut because)) = self.obstacle(call, busy, at) else {
            let is_probe = call.accounts.iter().any(|key| self.machines.fleet.is_in_doubt(key, at));
            // A call in line may be of the worker that has died. One that lives asks again.
            if is_probe && call.because.is_some() && call.paced_by.is_none() {
                return Admission::Reply(Obstacle::Holds.reply(IN_DOUBT.into()));
            }
            let (limited, out) = (self.is_limited(&call.accounts, at), &mut self.out);
            let hold =
                self.machines.with_fleet(|fleet| fleet.grant(Call { is_probe, ..call.clone() }, at, out));
            self.machines.with_queue(|queues| queues.count_call(&call.limits, hold, size(call), at.now));
            return Admission::Reply(Reserved { hold: Some(hold), limited, ..Reserved::default() });
        };
        let is_cancelling = call.task().is_some_and(|task| self.machines.queue.is_cancelling(task));
        let model = call.model.clone().unwrap_or_default();
        let ended = match &obstacle {
            Obstacle::Holds | Obstacle::Rate(..) => return Admission::Waits(obstacle, because.into()),
            _ if is_cancelling => true,
            Obstacle::Spent(key) => call.task().is_some_and(|task| self.starve(task, key, moment)),
            Obstacle::Unpriced(key) if self.is_unattended(call.task(), key, at) => {
                call.task().into_iter().for_each(|task| self.end_run(task, Some(key), &because, moment));
                true
            }
            Obstacle::Unpriced(_) => match self.machines.queue.declined_by(Matter::Price, &model) {
                Some(by) => {
                    because = format!("`{by}` has said no: {because}");
                    call.task().into_iter().for_each(|task| self.end_run(task, None, &because, moment));
                    true
                }
                None => {
                    let text = format!("{because}; shall all runs that call it go on?");
                    self.out.questions.push(Question::of(Matter::Price, model, text));
                    false
                }
            },
        };
        match call.is_patient && !ended {
            true => Admission::Waits(obstacle, because.into()),
            false => Admission::Reply(Reserved { ended, ..obstacle.reply(because.into()) }),
        }
    }

    fn is_limited(&self, accounts: &[AccountKey], at: At) -> bool {
        self.machines.queue.limits_calls()
            || accounts.iter().any(|key| self.machines.fleet.has_limit(key, at))
    }

    fn keep_waiting(&mut self, ticket: Serial, call: Call, obstacle: &Obstacle, because: Box<str>) {
        let (paced_by, opens) = match *obstacle {
            Obstacle::Rate(limit, opens) => (Some(limit), opens),
            _ => (None, None),
        };
        if call.because.as_ref() != Some(&because) {
            if let Some(task) = call.task() {
                let (now, out) = (self.time, &mut self.out);
                self.machines.with_queue(|queues| queues.note_call((task, ticket), &because, now, out));
            }
            let call = Call { because: Some(because), paced_by, ..call };
            self.machines.with_fleet(|fleet| fleet.stand_in_line(ticket, call));
        }
        opens.into_iter().for_each(|at| self.machines.with_fleet(|fleet| fleet.serve_at(at)));
    }

    fn end_call(&mut self, ticket: Serial, call: &Call, reply: Result<Reserved, Refusal>) {
        let (now, settings, out) = (self.time, self.space.settings.get(), &mut self.out);
        self.machines.with_fleet(|fleet| fleet.leave_line(ticket));
        if let Some(task) = call.task() {
            self.machines.with_queue(|queues| queues.end_call_wait((task, ticket), now, settings));
        }
        match reply {
            Ok(reply) => out.answer(Index(ticket.0), &reply),
            Err(refusal) => out.refuse(Index(ticket.0), refusal),
        }
    }

    fn waiting_calls(&self) -> Vec<(Serial, Call)> {
        self.machines.fleet.line().map(|(ticket, call)| (ticket, call.clone())).collect()
    }

    fn serve_line(&mut self, moment: Timestamp) {
        let mut busy = BTreeSet::new();
        for (ticket, call) in self.waiting_calls() {
            if let Some((task, fence)) = call.lease
                && !self.machines.queue.is_held(task, fence, call.agent)
            {
                self.end_call(ticket, &call, Err(not_leased(task)));
                continue;
            }
            match self.admit_call(&call, &busy, moment) {
                Admission::Reply(reply) => self.end_call(ticket, &call, Ok(reply)),
                Admission::Waits(obstacle, because) => {
                    if let Obstacle::Rate(limit, _) = obstacle {
                        busy.insert(limit);
                    }
                    self.keep_waiting(ticket, call, &obstacle, because);
                }
            }
        }
    }

    /// Books the estimates of lost holds, and serves the line if anything has changed for it.
    pub(super) fn tend_holds(&mut self, moment: Timestamp) {
        let mut is_stirred = false;
        while let Some(due) = self.machines.with_fleet(|fleet| fleet.next_due(moment.time)) {
            is_stirred = true;
            if let Some((hold, call)) = due.and_then(|hold| self.machines.fleet.presumed(hold)) {
                self.reconsider(hold, call, moment);
                continue;
            }
            let lost = due.and_then(|hold| self.take_call(hold, moment));
            let Some((hold, call)) = due.zip(lost) else { continue };
            self.out.event(&UsageReported::of(&call.name, call.if_lost.sums()));
            self.machines.with_queue(|queues| queues.correct_call(&call.limits, hold, call.paced_tokens()));
            self.lose(hold, call, moment);
        }
        if is_stirred {
            self.serve_line(moment);
        }
    }

    pub(super) fn book(
        &mut self,
        accounts: &[AccountKey],
        task: Option<Serial>,
        usage: &Usage,
        (is_estimate, is_unpriced): (bool, bool),
        moment: Timestamp,
    ) {
        let (at, out) = (At::of(moment, self.space.settings.get()), &mut self.out);
        if let Some(task) = task.filter(|_| *usage != Usage::default()) {
            self.machines.with_queue(|queues| queues.count_usage(task, usage));
        }
        self.machines.with_fleet(|fleet| {
            fleet.qualify(
                accounts,
                &if is_estimate { *usage } else { Usage::default() },
                is_unpriced,
                at.now,
            );
            fleet.charge(accounts, usage, at, out);
        });
    }

    /// Deletes a hold, and takes back all that was held or estimated for it.
    pub(super) fn take_call(&mut self, hold: Serial, moment: Timestamp) -> Option<Call> {
        let call = self.machines.with_fleet(|fleet| fleet.take_hold(hold, moment.time))?;
        if let Some(task) = call.task().filter(|_| call.lost.is_some()) {
            self.machines.with_queue(|queues| queues.change_usage(task, |sums| call.if_lost.take_from(sums)));
        }
        Some(call)
    }

    /// Replaces a hold, and returns its accounts.
    fn settle_hold(
        &mut self,
        hold: Serial,
        it: &Settle<'_>,
        moment: Timestamp,
    ) -> Result<Vec<AccountKey>, Refusal> {
        let agent = self.memo.caller.agent;
        let call = self.take_call(hold, moment).filter(|call| call.agent == agent).ok_or_else(|| {
            refusal::not_found(format!(
                "you have no hold {hold}: it is settled, or was lost long ago; report nothing more for it"
            ))
        })?;
        let (mut news, tokens) = (it.usage.sums(), it.usage.tokens.unwrap_or(0));
        call.lost.map(|_| call.if_lost).unwrap_or_default().take_from(&mut news);
        self.machines.with_queue(|queues| {
            queues.correct_call(&call.limits, hold, tokens);
            if it.unused {
                queues.uncount_call(&call.limits, hold);
            }
            if call.rate_tokens.is_some_and(|usual| tokens > usual) {
                let unused = call.usage.tokens.unwrap_or(0).saturating_sub(tokens);
                queues.note_long_call(&call.limits, unused, moment.time);
            }
        });
        self.out.event(&UsageReported::of(&self.memo.caller.name, news));
        if it.abandoned {
            self.lose(hold, Call { if_lost: it.usage, is_abandoned: true, ..call.clone() }, moment);
            return Ok(call.accounts);
        }
        // A cut stream is reported with its first estimate, which says nothing about other answers.
        let is_cut = it.estimated && it.usage.tokens == call.if_lost.tokens;
        if it.usage.sums() != Sums::default() && !is_cut {
            self.learn(&call, &it.usage, moment);
        }
        self.book(&call.accounts, call.task(), &it.usage, (it.estimated, it.unpriced), moment);
        Ok(call.accounts)
    }

    pub(super) fn settle_call(&mut self, it: &Settle<'_>) -> Verdict {
        let (agent, moment) = (self.memo.caller.agent, self.moment());
        let accounts = match it.hold {
            Some(hold) => self.settle_hold(hold, it, moment)?,
            None => {
                let task = it.task.filter(|task| self.machines.queue.has_worked_on(*task, agent));
                let accounts = self.accounts_for(task, it.model);
                self.out.event(&UsageReported::of(&self.memo.caller.name, it.usage.sums()));
                self.book(&accounts, task, &it.usage, (it.estimated || it.abandoned, it.unpriced), moment);
                accounts
            }
        };
        self.close_queues(moment);
        let limited = self.is_limited(&accounts, At::of(moment, self.settings()));
        self.out.reply(&Settled { limited })
    }
}

impl Obstacle {
    fn reply(&self, because: Box<str>) -> Reserved {
        Reserved {
            because: Some(because),
            limited: true,
            used_up: matches!(self, Obstacle::Spent(_)),
            asked: matches!(self, Obstacle::Spent(_) | Obstacle::Unpriced(_)),
            ..Reserved::default()
        }
    }
}

/// For rate limits: the usual tokens of a call, and how many more it may have.
fn size(call: &Call) -> (u64, u64) {
    (call.paced_tokens(), call.spare_tokens())
}

fn not_leased(task: Serial) -> Refusal {
    refusal::stale(format!(
        "task {task} is not leased to you; make no call for it, and see `synod why {task}`"
    ))
}
