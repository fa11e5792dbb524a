//! Searches the event log with its index. These functions block, and read from disk.

use super::listen::name_in;
use crate::common::event::Event;
use crate::common::fault::Fault;
use crate::handle::Handle;
use crate::store::event_log::{Index, Lost, Sums, Wanted};
use std::ops::RangeInclusive;
use std::sync::{MutexGuard, PoisonError};

fn unreadable(lost: Lost) -> Fault {
    Fault::Unavailable(lost.to_string())
}

impl Handle {
    /// Whether the event log is on this node. Otherwise searches find nothing.
    pub fn has_event_log(&self) -> bool {
        self.shared.proxy.is_none()
    }

    /// The index of the event log, with everything up to this index.
    fn event_index(&self, last: u64) -> Result<MutexGuard<'_, Index>, Fault> {
        let mut index = self.shared.files.event_index.lock().unwrap_or_else(PoisonError::into_inner);
        if self.has_event_log() {
            self.event_log(last).end_at(last);
            let written = self.shared.news.published.borrow().index;
            index.extend(&self.shared.files.event_log_dir(), written).map_err(unreadable)?;
        }
        Ok(index)
    }

    /// Passes the events about these things that the principal may read, until `take` returns false. A thing is a kind, such as `task`, and a name or number.
    pub fn events_about(
        &self,
        principal: &str,
        things: &[(&str, &str)],
        (range, is_newest_first): (RangeInclusive<u64>, bool),
        take: &mut dyn FnMut(Event) -> bool,
    ) -> Result<(), Fault> {
        let (wanted, dir) = (Wanted::new(things), self.shared.files.event_log_dir());
        let mut blocks = self.event_index(*range.end())?.find(&wanted, &range);
        if is_newest_first {
            blocks.reverse();
        }
        for block in &blocks {
            self.confirm_read()?;
            let mut events = match wanted.read(&dir, block) {
                Err(Lost::Floor { .. }) => continue,
                events => events.map_err(unreadable)?,
            };
            let rights = self.shared.rights();
            events.retain(|event| {
                range.contains(&event.cursor.index)
                    && rights.may_hear(principal, event.machine, || name_in(event))
            });
            events.iter_mut().try_for_each(|event| self.shared.files.history.spell(&mut event.data))?;
            if is_newest_first {
                events.reverse();
            }
            if !events.into_iter().all(&mut *take) {
                break;
            }
        }
        Ok(())
    }

    /// Sums of the whole space in at most `count` equal parts of a period, as of an index, and the time at which the first part begins.
    pub fn activity(&self, period: (u64, u64), last: u64, count: usize) -> Result<(u64, Vec<Sums>), Fault> {
        Ok(self.event_index(last)?.activity.parts(period, last, count))
    }

    /// Whether a principal may read every name.
    pub fn sees_all(&self, principal: &str) -> bool {
        let rights = self.shared.rights();
        rights.by_name.get(principal).is_some_and(|it| it.prefixes.is_empty() && !it.is_outsider())
    }
}
