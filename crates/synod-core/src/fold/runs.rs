//! Joins the budgets of runs and customers to their tasks: a run that needs money from a used up budget asks, or ends.

use super::Fold;
use crate::ids::{Serial, Timestamp};
use crate::machines::fleet::{AccountKey, At, kind};
use crate::machines::{Matter, Of, Question, budget_subject};

impl Fold {
    /// Whether [`tend_budgets`](Self::tend_budgets) has anything to do.
    pub(super) fn has_budget_news(&self, moment: Timestamp) -> bool {
        !self.out.starved.is_empty()
            || self.machines.queue.has_ends()
            || self.machines.fleet.has_due(moment.time)
    }

    /// Passes ended leases and deleted runs to the fleet, and decides about tasks that a budget holds back.
    pub(super) fn tend_budgets(&mut self, moment: Timestamp) {
        let (at, starved) = (At::of(moment, self.settings()), std::mem::take(&mut self.out.starved));
        if !at.rules.admits_calls() {
            return;
        }
        for task in starved {
            if self.is_compensating(task) {
                // Its waiting calls end, and no person is asked.
                self.machines.with_fleet(|fleet| fleet.serve_at(at.now));
                continue;
            }
            for (of, name) in self.machines.places_of_task(task) {
                let key = (of as u32, name);
                self.starve(task, &key, moment);
                if matches!(of, Of::Task | Of::Account) && !self.machines.queue.is_unfinished(task) {
                    let (settings, out) = (self.space.settings.get(), &mut self.out);
                    self.machines.with_queue(|queues| queues.drop_idle_question(&key, at.now, settings, out));
                }
            }
        }

        let ((leases, deserted, runs), out) =
            (self.machines.with_queue(|queues| queues.take_ends()), &mut self.out);
        self.machines.with_fleet(|fleet| {
            for fence in leases {
                fleet.end_holds(fence, deserted.binary_search(&fence).is_err(), at.now);
            }
            runs.into_iter().for_each(|run| fleet.forget_run(run, out));
        });
        self.tend_holds(moment);
    }

    /// A task needs money from an account. If that is used up, asks a person, or ends the run and returns true.
    pub(super) fn starve(&mut self, task: Serial, key: &AccountKey, moment: Timestamp) -> bool {
        let (at, of, name) = (At::of(moment, self.settings()), kind(key), &*key.1);
        let (fleet, queues) = (&self.machines.fleet, &self.machines.queue);
        // The budgets of workers and queues stop all of their work, and that waits for the next day or a higher limit.
        let is_own = matches!(of, Of::Task | Of::Account)
            || matches!(of, Of::Agent | Of::Credential) && queues.outsider_of(task) == Some(name);
        let Some(spent) = fleet.closed(of, name, at).filter(|_| is_own && queues.is_unfinished(task)) else {
            return false;
        };
        let subject = budget_subject(of, name);
        let no = queues.declined_by(Matter::Budget, &subject).map(|by| format!(", and `{by}` has said no"));
        let Some(no) = no.or_else(|| self.is_unattended(Some(task), key, at).then(String::new)) else {
            self.out.questions.push(Question::of(
                Matter::Budget,
                subject,
                format!("{spent}; shall it go on?"),
            ));
            return false;
        };
        let why = format!(
            "{spent}{no}; to go on, set a higher limit for the same period (see `synod fleet budget --help`), and retry the task"
        );
        self.end_run(task, Some(key), &why, moment);
        true
    }

    /// Whether no person is asked about this account: by its own terms, or by those of the run.
    pub(super) fn is_unattended(&self, task: Option<Serial>, key: &AccountKey, at: At) -> bool {
        let runs = task.into_iter().flat_map(|task| self.machines.queue.payers(task));
        runs.filter(|key| kind(key) == Of::Task)
            .chain([key])
            .any(|key| self.machines.fleet.ends_runs(key, at))
    }

    pub(super) fn end_run(&mut self, task: Serial, key: Option<&AccountKey>, why: &str, moment: Timestamp) {
        let (settings, out) = (self.space.settings.get(), &mut self.out);
        self.machines.with_queue(|queues| queues.end_run(task, key, why, moment.time, settings, out));
    }

    /// Lets claims say whether a budget may apply to their calls.
    pub(super) fn note_budgets(&mut self) {
        let any = self.machines.fleet.has_budgets() && self.settings().rules().admits_calls();
        self.machines.with_queue(|queues| queues.note_budgets(any));
    }
}
