//! Signals: each is kept until a wait of its task receives it.

use super::super::*;
use super::store::hash;
use crate::entry::Payload;
use crate::refusal;

/// The task, the hash of the name, and the number of a signal.
type Key = (Serial, u64, u32);

impl Queues {
    pub(in super::super) fn signal(
        &mut self,
        cx: &Context<'_>,
        signal: &Signal<'_>,
        out: &mut Out,
    ) -> Verdict {
        let state = self.send_signal(cx, signal.task, signal.name, signal.body, out)?;
        out.reply(&Moved { state })
    }

    /// Gives a signal to a task, and returns the task's new state.
    pub(in super::super) fn send_signal(
        &mut self,
        cx: &Context<'_>,
        task: Serial,
        name: &str,
        body: Option<Payload<'_>>,
        out: &mut Out,
    ) -> Result<State, Refusal> {
        let state = self.tables.tasks.get(task).ok_or_else(|| self.no_task(cx.caller.agent, task))?.state;
        if state.ended() {
            return Err(refusal::conflict(format!(
                "task {task} is {state}, and receives no signal; see `synod why {task}`"
            )));
        }
        let awaited = self.tables.awaits.get(task).into_iter().flat_map(|awaits| &awaits.steps).copied();
        let receives = |row: &StepRow| row.kind == StepKind::Signal && *row.name == *name;
        let receipt =
            awaited.filter(|number| self.tables.steps.get(&(task, *number)).is_some_and(receives)).min();
        if cx.settings.rules().spares_running_tasks() && receipt.is_none() {
            self.check_quota(cx, super::store::memory(name.len()))?;
        }
        let number = self.admit(cx, task, name.len(), body.as_ref())?;
        let body = body.map(|body| self.refer(cx, task, &body));
        self.tables
            .signals
            .put((task, hash(name), number), SignalRow { name: name.into(), at: cx.now(), body });
        out.event(&TaskSignalled { task, name });
        if let Some(number) = receipt {
            self.try_to_end(task, number, cx.now());
            self.wake_up(task, cx.now(), out);
        }
        self.announce(task);
        Ok(self.tables.tasks.get(task).map_or(state, |row| row.state))
    }

    /// The oldest signal that an open step can receive, if it came before the step's deadline.
    pub(super) fn signal_for(&self, task: Serial, row: &StepRow) -> Option<(Key, &SignalRow)> {
        let name = (row.kind == StepKind::Signal).then(|| hash(&row.name))?;
        let mut signals = self.tables.signals.range((task, name, 0)..=(task, name, u32::MAX));
        let (key, signal) = signals.find(|(_, signal)| signal.name == row.name)?;
        row.deadline().is_none_or(|until| signal.at <= until).then_some((*key, signal))
    }

    /// The signals that a task has not received.
    pub(in super::super) fn unread(&self, task: Serial) -> impl Iterator<Item = (&Key, &SignalRow)> {
        self.tables.signals.range((task, 0, 0)..=(task, u64::MAX, u32::MAX))
    }

    /// Whether a task has not received a signal with a name that it has waited for.
    pub(in super::super) fn has_missed_a_signal(&self, task: Serial) -> bool {
        let receipts = self.steps_after(task, 0).filter(|(_, row)| row.kind == StepKind::Signal);
        let mut names = receipts.map(|(_, row)| hash(&row.name));
        names.any(|name| self.tables.signals.range((task, name, 0)..=(task, name, u32::MAX)).next().is_some())
    }
}
