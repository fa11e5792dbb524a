//! The role `caller`: what it may send, what it sees of its own tasks, and its budget.
//!
//! The tasks of others do not exist for it. Of its own, it sees no workers, failures, notes, costs or questions for people.
//! What a call and the tasks that it leads to use counts for the accounts of its caller, too.

use super::*;
use crate::machines::Of;
use crate::refusal;
use crate::rights::Principal;

/// The refusal for a task that does not exist, or is not a call of this principal.
pub(super) fn no_call(task: Serial) -> Refusal {
    refusal::not_found(format!("you have no task {task}; list yours with `synod queue calls`"))
}

/// The rate key of a caller's tasks.
pub(super) fn rate_key(principal: &str) -> Box<str> {
    format!("caller/{principal}").into()
}

/// The rate key of the tasks that its calls lead to, unless they have their own.
pub(super) fn lane_of_children(principal: &str) -> Box<str> {
    format!("caller/{principal}/children").into()
}

/// Whether a push has only the fields that say nothing about other tasks, and do not put it before them.
fn is_plain(push: &Push<'_>) -> bool {
    matches!(
        push,
        Push {
            queue: _,
            body: _,
            context: _,
            priority: None,
            delay_ms: None,
            unique: None,
            attempts_max: None,
            backoff_ms: None,
            timeout_ms: None,
            concurrency: None,
            concurrency_max: None,
            capability: None,
            parent: None,
            rate_key: None,
            step: None,
            occurrence: None,
            fence: None,
            exclusive: None,
            unique_for_ms: None,
            deadline_ms: None,
            signal_name: None,
            signal_body: None,
            inside: None,
            seen: None,
            input: None,
            budget: None,
            account: None,
            unattended: false,
            shielded: _,
            checked: false,
            labels,
            after,
        } if after.is_empty() && labels.is_empty()
    )
}

impl Queues {
    /// Refuses a command of a caller that goes beyond its own tasks.
    pub(crate) fn admit_command(
        &self,
        who: &str,
        rights: &Principal,
        command: &Command<'_>,
    ) -> Result<(), Refusal> {
        let own = |task: &Serial| self.own_call(*task, who, rights).map(drop).ok_or_else(|| no_call(*task));
        match command {
            Command::Push(push) if is_plain(push) => Ok(()),
            Command::Answer(answer) => own(&answer.task),
            Command::Notify(notify) => notify.task.iter().try_for_each(own),
            Command::Cancel(cancel) if cancel.replaced_by.is_none() && !cancel.force => {
                cancel.tasks.iter().try_for_each(own)
            }
            _ => Err(refusal::denied(
                "a caller may push only with `queue`, `body` and `context`, and cannot replace a task; leave out the other fields",
            )),
        }
    }

    /// The same for a query. Lists leave out the tasks of others themselves.
    pub(crate) fn admit_query(
        &self,
        who: &str,
        rights: &Principal,
        query: &Query<'_>,
    ) -> Result<(), Refusal> {
        match query {
            Query::Show(Show { task })
            | Query::Await(Await { task, .. })
            | Query::Output(ReadOutput { task, .. }) => {
                self.own_call(*task, who, rights).map(drop).ok_or_else(|| no_call(*task))
            }
            Query::List(List { holder: Some(_), .. }) => {
                Err(refusal::denied("a caller does not see who holds a task; leave out `holder`"))
            }
            // It would find the names of steps.
            Query::List(List { text: Some(_), .. } | List { label: Some(_), .. }) => {
                Err(refusal::denied("a caller cannot search its tasks; leave out `text` and `label`"))
            }
            _ => Ok(()),
        }
    }

    /// What the principal of a query may see of a task.
    pub(super) fn seen_by(&self, view: &View<'_>, task: Task) -> Option<Task> {
        if !view.rights.is_outsider() {
            return Some(task);
        }
        let call = self.own_call(task.task, view.principal, view.rights)?;
        let (question, options) = self.question_of(task.task, call);
        Some(Task {
            task: task.task,
            queue: task.queue,
            state: task.state,
            priority: task.priority,
            attempts: task.attempts,
            attempts_max: task.attempts_max,
            pushed: task.pushed,
            at: call.changed,
            body: task.body,
            result: task.result,
            caller: task.caller,
            question_id: task.question_id.filter(|_| question.is_some()),
            details: task.details.filter(|_| question.is_some()),
            schema: task.schema.filter(|_| question.is_some()),
            exclusive: None,
            asked_of: task.asked_of.filter(|_| question.is_some()),
            question,
            options,
            holder: None,
            fence: None,
            held_since: None,
            stuck: false,
            unique: None,
            concurrency: None,
            capability: None,
            after: Vec::new(),
            history: Vec::new(),
            progress: None,
            answer: None,
            answered_by: None,
            answered_as: None,
            asked: None,
            asked_by: None,
            done_by: None,
            released: None,
            matter: None,
            subject: None,
            parent: None,
            trace: None,
            continuation: None,
            session: None,
            rate_key: None,
            steps: None,
            children: None,
            awaits: None,
            usage: None,
            labels: Vec::new(),
            account: None,
            cancel: None,
        })
    }

    /// The caller from outside whose call is this task, or has led to it.
    pub(crate) fn outsider_of(&self, task: Serial) -> Option<&str> {
        let call = (!self.tables.calls.is_empty()).then(|| self.tables.calls.get(self.root_of(task)))??;
        call.is_outside.then_some(&*call.principal)
    }

    /// The caller whose used up budget holds a task back.
    pub(super) fn spent_caller(&self, task: Serial) -> Option<&str> {
        let caller = (!self.tables.spent_callers.is_empty()).then(|| self.outsider_of(task))??;
        let accounts = (Box::from(caller), 0)..=(caller.into(), u32::MAX);
        self.tables.spent_callers.range(accounts).next().map(|_| caller)
    }

    pub(super) fn outside_calls(&self, caller: &str) -> Vec<Serial> {
        let all = self.calls_of(caller, (0, Millis(0), Serial(0)), (u32::MAX, Millis(0), Serial(0)));
        all.map(|(.., task)| task).filter(|task| self.outsider_of(*task).is_some()).collect()
    }

    /// The budget of an agent or credential is used up, or there is one again: holds back or releases its calls.
    pub(super) fn obey_caller(
        &mut self,
        (of, name): (Of, &str),
        is_used_up: bool,
        now: Millis,
        out: &mut Out,
    ) {
        let calls = self.outside_calls(name);
        match is_used_up {
            true if calls.is_empty() => {}
            true => self.tables.spent_callers.put((name.into(), of as u32), ()),
            false => drop(self.tables.spent_callers.del(&(name.into(), of as u32))),
        }
        calls.into_iter().for_each(|root| self.hold_tasks(self.family_of(root), is_used_up, now, out));
    }
}
