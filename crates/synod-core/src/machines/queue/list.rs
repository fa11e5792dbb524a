//! Lists tasks. Their numbers rise with the times of their pushes, so a span of time is a range of numbers.

use super::*;
use crate::machine::{Machine as _, Sought};
use crate::machines::{Pager, Usage, behind};
use crate::tables::Storage;

/// Searching this many bytes counts as reading one row.
const SEARCHED_BYTES: u64 = 64;

fn brief(task: Task) -> Task {
    Task { body: None, progress: None, answer: None, result: None, details: None, schema: None, ..task }
}

impl Queues {
    pub(super) fn list(&self, view: &View<'_>, list: &List<'_>) -> Result<Listed, Refusal> {
        let queue = match list.queue {
            // A caller does not learn which queues exist.
            Some(name) if view.rights.is_outsider() => {
                Some(self.tables.names.get(name).copied().unwrap_or(0))
            }
            name => name.map(|name| self.find_queue(name)).transpose()?,
        };
        let fields = &["body", "result"];
        let sought = list.text.map(|text| Sought { text: text.to_lowercase(), fields, rows: Vec::new() });
        let page = Pager::new(list.limit).scanning(view.scan).weigh(self.candidates(list), |id| {
            let row = self.tables.tasks.get(id).filter(|row| queue.is_none_or(|queue| row.queue == queue))?;
            self.fits(view, list, id, row).then_some(())?;
            // A caller does not see steps, so it cannot search by them.
            let is_left = || {
                view.scan.looks(self.tables.origins.get(id).map_or(0, |it| it.generation.into()));
                row.state != State::Done && !self.is_cancelling(id) && self.is_shielded_from(id, list.label)
            };
            (!list.compensations || !view.rights.is_outsider() && is_left()).then_some(())?;
            let is_found = sought.as_ref().is_none_or(|sought| self.has_text(view, id, sought));
            (is_found || self.searched(id).any(|body| body.view().storage == Storage::Log)).then_some(())?;
            let task = self.shown(view, id)?;
            // What is searched on the disk is searched in the reply.
            Some(match list.brief && is_found {
                true => (
                    task.history.iter().map(|it| self.spelled(&it.reason).len() as u64).sum(),
                    (brief(task), true),
                ),
                false => (self.shown_bytes(id), (task, is_found)),
            })
        });
        let rows: Vec<usize> = (0..page.rows.len()).filter(|nth| !page.rows[*nth].1).collect();
        if let Some(sought) = sought.filter(|_| !rows.is_empty()) {
            view.scan.sought.get_or_init(|| Sought { rows, ..sought });
        }
        let next = page.rest.map(|id| Serial(if list.newest { id.0 + 1 } else { id.0 - 1 }));
        Ok(Listed { next, tasks: page.rows.into_iter().map(|(task, _)| task).collect() })
    }

    /// The tasks of its key or label and of its span of time, from its cursor on.
    fn candidates(&self, list: &List<'_>) -> Box<dyn Iterator<Item = Serial> + '_> {
        let mut first = list.since.map_or(Serial(0), |since| self.first_pushed_at(since));
        let mut end = list.until.map_or(Serial(u64::MAX), |until| self.first_pushed_at(until));
        match list.newest {
            true => end = end.min(list.after.unwrap_or(end)),
            false => first = first.max(behind(list.after)),
        }
        let tasks = &self.tables.tasks;
        if first >= end {
            return Box::new(std::iter::empty());
        }
        let range = first..=Serial(end.0 - 1);
        let indexed: Option<Box<dyn DoubleEndedIterator<Item = Serial>>> = match (list.exclusive, list.label)
        {
            (Some(key), _) => Some(Box::new(self.turns_with(key, range))),
            (None, Some(label)) => Some(Box::new(self.labelled(label, range))),
            (None, None) => None,
        };
        match (indexed, list.newest) {
            (Some(indexed), false) => indexed,
            (Some(indexed), true) => Box::new(indexed.rev()),
            (None, false) => Box::new(tasks.iter_from(first).map(|it| it.0).take_while(move |id| *id < end)),
            (None, true) => Box::new(tasks.iter_back(end).map(|it| it.0).take_while(move |id| *id >= first)),
        }
    }

    /// The lowest number from which on no task was pushed before a time.
    fn first_pushed_at(&self, time: Millis) -> Serial {
        let (mut low, mut high) = (0, crate::ids::NUMBER_MAX);
        while low < high {
            let middle = u64::midpoint(low, high);
            match self.tables.tasks.iter_from(Serial(middle)).next() {
                Some((task, row)) if row.pushed < time => low = task.0 + 1,
                _ => high = middle,
            }
        }
        Serial(low)
    }

    fn fits(&self, view: &View<'_>, list: &List<'_>, id: Serial, row: &TaskRow) -> bool {
        view.rights.reaches(Self::NAME, self.queue_name(row.queue))
            && (!view.rights.is_outsider() || self.own_call(id, view.principal, view.rights).is_some())
            && list
                .state
                .is_none_or(|state| row.state == state || state == State::Parked && self.shows_question(id))
            && list.holder.is_none_or(|holder| {
                self.tables.leases.get(id).is_some_and(|lease| self.worker_name(lease.agent) == holder)
            })
            && !(list.runs && self.tables.origins.has(id))
            && list
                .exclusive
                .and(list.label)
                .is_none_or(|label| self.labelled(label, id..=id).next().is_some())
            && self.fits_record(view, list, id, row)
    }

    /// A caller sees neither costs nor attempts, so it cannot search by them.
    fn fits_record(&self, view: &View<'_>, list: &List<'_>, id: Serial, row: &TaskRow) -> bool {
        let is_seen = !view.rights.is_outsider();
        let cost =
            || self.tables.used.get(id).filter(|_| is_seen).and_then(|used| Usage::of(&used.total).cost);
        let is_failing =
            || is_seen && !row.state.ended() && self.tables.past_attempts.under(id).next().is_some();
        list.cost_min.is_none_or(|least| cost().unwrap_or(0) >= least)
            && (!list.failed || row.state == State::Dead || is_failing())
    }

    fn searched(&self, task: Serial) -> impl Iterator<Item = &Body> {
        [&self.tables.bodies, &self.tables.results].into_iter().filter_map(move |of| of.get(task))
    }

    /// Searches what is in memory.
    fn has_text(&self, view: &View<'_>, task: Serial, sought: &Sought) -> bool {
        let (extra, run) = (self.tables.extras.get(task), self.opened(task));
        let names = extra.into_iter().flat_map(|extra| [&extra.trace, &extra.unique]).flatten();
        let steps: Vec<_> = run.step_names(task).map(|name| self.spelled(name)).collect();
        let names = names.chain(self.labels(task)).map(|name| &**name).chain(steps.iter().map(|it| &**it));
        let bodies = self.searched(task).filter_map(|body| body.view().bytes);
        names.chain([self.queue_of(task)]).map(str::as_bytes).chain(bodies).any(|own| {
            view.scan.looks(1 + own.len() as u64 / SEARCHED_BYTES);
            sought.is_in(own)
        })
    }
}
