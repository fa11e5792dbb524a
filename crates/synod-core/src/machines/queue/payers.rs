//! Who pays for a task: the account of a customer, and the budgets of its own push and of the pushes above it.
//!
//! A task inherits all payers of the task that led to it. While one of them is used up, the task is not handed out.
//! The amounts are in the machine `fleet`.

use super::*;
use crate::machines::{Matter, Of, Usage, budget_subject, check_name};
use crate::reaction::Allowance;
use crate::refusal;
use crate::usage::{AccountKey, kind};

/// How many payers a task may have: each report is added to all.
const PAYERS_MAX: usize = 32;

impl Queues {
    pub(crate) fn payers(&self, task: Serial) -> &[AccountKey] {
        self.tables.payers.get(task).map_or(&[], |payers| payers)
    }

    pub(super) fn account_of(&self, task: Serial) -> Option<&str> {
        self.payers(task).iter().find(|key| kind(key) == Of::Account).map(|key| &*key.1)
    }

    pub(super) fn payees<'q>(
        &'q self,
        key: &AccountKey,
    ) -> impl DoubleEndedIterator<Item = Serial> + use<'q> {
        let all = (key.clone(), Serial(0))..=(key.clone(), Serial(u64::MAX));
        self.tables.payees.range(all).map(|((_, task), ())| *task)
    }

    /// Gives a new task its payers.
    pub(super) fn add_payers(
        &mut self,
        cx: &Context<'_>,
        id: Serial,
        task: &NewTask<'_>,
        parent: Option<Serial>,
        out: &mut Out,
    ) -> Result<(), Refusal> {
        let mut payers = parent.map_or(&[][..], |parent| self.payers(parent)).to_vec();
        match (task.account, parent.and_then(|parent| self.account_of(parent))) {
            (Some(own), Some(above)) if own != above => {
                return Err(refusal::denied(format!(
                    "the task that leads to this one belongs to the account `{above}`; leave out `account`, or push unrelated work under another agent name than the worker's"
                )));
            }
            (Some(own), None) if !cx.reaches("queue", own) => {
                return Err(refusal::denied(format!(
                    "no access to the account `{own}`; rights apply to it as to the name of a queue"
                )));
            }
            (Some(own), None) => {
                check_name("account", own)?;
                payers.push((Of::Account as u32, own.into()));
            }
            _ => {}
        }
        if task.budget.is_some_and(|it| it == Usage::default() || it.counters().contains(&Some(0))) {
            return Err(refusal::invalid("a budget of 0 would stop the task; give an amount"));
        }
        if task.budget.is_some() || task.unattended {
            payers.push((Of::Task as u32, id.to_string().into()));
            let (total, ends, is_inner) = (task.budget, task.unattended, parent.is_some());
            out.react(Reaction::Allowed {
                task: id,
                allowance: Allowance { total, ends, is_inner, by_admin: cx.admin },
            });
        }
        if payers.len() > PAYERS_MAX {
            return Err(refusal::exhausted(format!(
                "{PAYERS_MAX} budgets of the tasks above apply to this one, the maximum; leave out `budget`"
            )));
        }
        if !payers.is_empty() {
            payers.iter().for_each(|key| self.tables.payees.put((key.clone(), id), ()));
            self.tables.payers.put(id, payers);
        }
        Ok(())
    }

    pub(super) fn forget_payers(&mut self, task: Serial) {
        let payers = self.payers(task).to_vec();
        for key in payers {
            self.tables.payees.del(&(key.clone(), task));
            if kind(&key) == Of::Task && self.payees(&key).next().is_none() {
                self.tables.deleted_runs.put(Serial(key.1.parse().unwrap_or(0)));
            }
        }
        self.tables.payers.del(task);
    }

    /// What a used up payer of a task has spent.
    pub(super) fn spent_payer(&self, task: Serial) -> Option<&str> {
        let payers = if self.tables.spent.is_empty() { &[] } else { self.payers(task) };
        payers.iter().find_map(|key| self.tables.spent.get(key)).map(|text| &**text)
    }

    /// Keeps the present figures of a used up budget, also in its open question.
    pub(super) fn note_spent(&mut self, of: Of, name: &str, spent: Option<&str>) {
        let key = (of as u32, name.into());
        let Some(spent) = spent else {
            self.tables.spent.del(&key);
            return;
        };
        self.tables.spent.put(key, spent.into());
        if let Some(task) = self.budget_question(budget_subject(of, name)) {
            self.with_extra(task, |extra| extra.question = Some(format!("{spent}; shall it go on?").into()));
        }
    }

    fn budget_question(&self, subject: Box<str>) -> Option<Serial> {
        let asked = self.tables.decisions.get(&(Matter::Budget as u32, subject));
        asked.copied().filter(|task| self.is_unfinished(*task))
    }

    /// Withdraws the question about a budget whose tasks have all ended.
    pub(crate) fn drop_idle_question(
        &mut self,
        key: &AccountKey,
        now: Millis,
        settings: &Settings,
        out: &mut Out,
    ) {
        let subject = budget_subject(kind(key), &key.1);
        let is_open = |task| self.is_unfinished(task);
        if self.budget_question(subject.clone()).is_some()
            && !self.payees(key).rev().any(is_open)
            && !self.covered_by(key).into_iter().any(is_open)
        {
            self.close_question(Matter::Budget, subject, now, settings, out);
        }
    }

    /// Who has answered a question of the node with no.
    pub(crate) fn declined_by(&self, matter: Matter, subject: &str) -> Option<&str> {
        let task = self.tables.decisions.get(&(matter as u32, subject.into()))?;
        Some(&self.tables.extras.get(*task)?.answered.as_ref()?.agent)
    }

    /// The tasks that the budget of a run, a customer or a caller covers.
    fn covered_by(&self, key: &AccountKey) -> Vec<Serial> {
        let roots = match kind(key) {
            _ if self.payees(key).next().is_some() => return self.payees(key).collect(),
            Of::Task => key.1.parse().into_iter().map(Serial).collect(),
            Of::Agent | Of::Credential => self.outside_calls(&key.1),
            _ => Vec::new(),
        };
        roots.into_iter().flat_map(|root| self.family_of(root)).collect()
    }

    /// Lets the tasks that wait for this budget ask again, after a no or a change of its terms.
    pub(super) fn press_again(&mut self, key: &AccountKey, now: Millis, out: &mut Out) {
        let held = self.covered_by(key).into_iter().filter(|task| self.is_held_back(*task)).collect();
        self.hold_tasks(held, false, now, out);
    }

    /// Cancels all tasks under the budget of a run; for any other account, this task and those that wait for it.
    pub(crate) fn end_run(
        &mut self,
        task: Serial,
        key: Option<&AccountKey>,
        why: &str,
        now: Millis,
        settings: &Settings,
        out: &mut Out,
    ) {
        let pays = |task: &Serial| {
            key.is_none_or(|key| kind(key) != Of::Account || self.payers(*task).contains(key))
        };
        let tasks: Vec<Serial> = match key.filter(|key| kind(key) == Of::Task) {
            Some(key) => self.covered_by(key),
            None => self.owners_of(task).filter(pays).last().into_iter().chain([task]).collect(),
        };
        let is_pushed_refund = |task: &Serial| self.is_shielded(*task) && !self.tables.owners.has(*task);
        let refunds = match settings.rules().replays_by_rules() {
            true => tasks.iter().copied().filter(is_pushed_refund).collect(),
            false => self.after_trouble(&tasks),
        };
        for task in tasks {
            if !self.is_unfinished(task) || self.tables.winding_up.has(task) {
                continue;
            }
            // One with a grace period that has begun must undo its own work.
            if refunds.contains(&task) && !self.has_grace(task) {
                self.declare_dead(task, &format!("it may be a refund, but {why}"), now, settings, out);
            } else {
                self.tables.winding_up.put(task);
                self.cancel_for(task, why, now, settings, out);
                if self.tables.tasks.get(task).is_some_and(|row| row.state == State::Waiting) {
                    self.advance(task, now, out);
                }
            }
        }
    }

    /// Sentences about the budgets and calls that a task waits for.
    pub(super) fn why_unpaid(&self, view: &View<'_>, task: Serial, say: &mut impl FnMut(String)) {
        let waiting = self.tables.waiting_calls.under(task).next_back().map(|(_, because)| because);
        if let Some(because) = waiting.filter(|because| self.spent_payer(task) != Some(because)) {
            say(format!("a call waits: {because}"));
        }
        if self.tables.spent.is_empty() || !self.is_unfinished(task) {
            return;
        }
        let shared = [(Of::Task, self.root_of(task).to_string()), (Of::Queue, self.queue_of(task).into())];
        let space = view.rights.prefixes.is_empty().then(|| (Of::Space, String::new()));
        let shared = shared.into_iter().chain(space).map(|(of, name)| (of as u32, name.into()));
        for key in shared.chain(self.payers(task).to_vec()).collect::<std::collections::BTreeSet<_>>() {
            let (Some(spent), subject) = (self.tables.spent.get(&key), budget_subject(kind(&key), &key.1))
            else {
                continue;
            };
            // Not the bare command with its subject: that removes the budget.
            let raise = "a higher limit for the same period (see `synod fleet budget --help`)";
            say(match (self.declined_by(Matter::Budget, &subject), self.budget_question(subject)) {
                (Some(by), _) => format!("`{by}` has said no: {spent}; it goes on with {raise}"),
                (_, Some(question)) => format!(
                    "{spent}; a person can allow more in `synod inbox` (`synod answer {question} yes`), or with {raise}"
                ),
                _ => format!("{spent}; a person can allow more in `synod inbox`, or with {raise}"),
            });
        }
    }

    /// Notes what a call of a task waits for. Its timeout stands, because another attempt would pay again.
    pub(crate) fn note_call(
        &mut self,
        (task, ticket): (Serial, Serial),
        because: &str,
        now: Millis,
        out: &mut Out,
    ) {
        self.tables.waiting_calls.put((task, ticket), because.into());
        self.excuse_line(task, now);
        out.event(&TaskProgressed { task });
        if let Some(lease) = self.tables.leases.edit(task)
            && let Some(at) = lease.timeout_at.take()
        {
            lease.timeout_left_ms = Some(at.since(now));
        }
    }

    /// Lets the clocks of an attempt go on when its last call has left the line.
    pub(crate) fn end_call_wait(
        &mut self,
        (task, ticket): (Serial, Serial),
        now: Millis,
        settings: &Settings,
    ) {
        self.tables.waiting_calls.del(&(task, ticket));
        self.excuse_line(task, now);
        if !self.has_waiting_call(task)
            && let Some(lease) = self.tables.leases.edit(task)
        {
            lease.timeout_at = lease.timeout_left_ms.take().map(|left| now.plus(left)).or(lease.timeout_at);
            (lease.heard, lease.stuck) = (now, false);
            let lease = *lease;
            self.arm_lease(task, &lease, StuckLimits::of(settings));
        }
    }

    pub(super) fn has_waiting_call(&self, task: Serial) -> bool {
        self.tables.waiting_calls.under(task).next().is_some()
    }

    /// Warns about a task under a budget for cost that has reported only tokens.
    pub(crate) fn warn_of_missing_cost(&mut self, task: Serial) {
        let used = self.tables.used.get(task).map(|used| crate::machines::Usage::of(&used.own));
        if used.is_some_and(|used| used.cost.unwrap_or(0) == 0) {
            self.begin_course(task);
            self.warn(task, "tokens were reported without a cost, which a budget for cost cannot count; report `dollars` too, or turn the meter on");
        }
    }

    /// Has the end of a task's lease reported, for its holds.
    pub(crate) fn watch_lease(&mut self, task: Serial) {
        if let Some(lease) = self.tables.leases.edit(task) {
            lease.has_holds = true;
        }
    }

    /// Notes that the holder of a lease that ends now has died or stops, so that its calls get no report.
    pub(super) fn note_deserted(&mut self, task: Serial) {
        if let Some(lease) = self.tables.leases.get(task).filter(|lease| lease.has_holds) {
            self.tables.deserted_leases.put(Serial(lease.fence.0));
        }
    }

    pub(crate) fn has_ends(&self) -> bool {
        !self.tables.ended_leases.is_empty() || !self.tables.deleted_runs.is_empty()
    }

    /// Takes the fences of the watched leases that have ended, the deserted ones among them, and the runs whose last task is deleted.
    pub(crate) fn take_ends(&mut self) -> (Vec<Serial>, Vec<Serial>, Vec<Serial>) {
        let take = |table: &mut Ordered<Serial>| {
            let mut all: Vec<Serial> = table.iter().collect();
            all.retain(|key| table.del(*key));
            all
        };
        (
            take(&mut self.tables.ended_leases),
            take(&mut self.tables.deserted_leases),
            take(&mut self.tables.deleted_runs),
        )
    }

    pub(crate) fn note_budgets(&mut self, any: bool) {
        self.tables.has_budgets.set(any.into());
    }

    /// Whether a budget or a rate limit may apply to the calls of a task.
    pub(super) fn is_limited(&self, task: Serial) -> bool {
        *self.tables.has_budgets.get() > 0
            || self.limits_calls()
            || self.payers(task).iter().any(|key| kind(key) == Of::Task)
    }
}
