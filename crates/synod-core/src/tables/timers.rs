//! A table of deadlines: a 4-ary heap ordered by (time, serial), with the position of each serial in a directory.
//!
//! Setting, moving and cancelling a deadline takes a few dozen nanoseconds with a million of them.
//! The shape of the heap depends on history but is never visible: deadlines come out in (time, serial) order, and canonical bytes list them by serial.

use super::Journalled;
use super::directory::Directory;
use crate::codec::{Malformed, Reader, Wire, put_varint};
use crate::ids::{Millis, Serial};
use crate::pauses::Gap;

const ARITY: usize = 4;

/// Deadlines by serial, at most one for each.
#[derive(Debug, Default)]
pub struct Timers {
    heap: Vec<(Millis, Serial)>,
    places: Directory,
    undo: Vec<(Serial, Option<Millis>)>,
}

impl Timers {
    /// The number of deadlines.
    pub fn len(&self) -> usize {
        self.heap.len()
    }

    /// Whether there are no deadlines.
    pub fn is_empty(&self) -> bool {
        self.heap.is_empty()
    }

    /// The earliest deadline.
    #[inline]
    pub fn first(&self) -> Option<(Millis, Serial)> {
        self.heap.first().copied()
    }

    /// The time of the earliest deadline.
    #[inline]
    pub fn due(&self) -> Option<Millis> {
        self.first().map(|(at, _)| at)
    }

    /// The deadline of `key`.
    pub fn get(&self, key: Serial) -> Option<Millis> {
        self.places.get(key).map(|place| self.heap[place as usize].0)
    }

    /// Sets or moves the deadline of `key`.
    pub fn set(&mut self, key: Serial, at: Millis) {
        let old = self.arm(key, at);
        self.undo.push((key, old));
    }

    /// Sets the deadline of `key`, or cancels it if there is no time.
    #[inline]
    pub fn set_or_del(&mut self, key: Serial, at: Option<Millis>) {
        match at {
            Some(at) => self.set(key, at),
            None => drop(self.del(key)),
        }
    }

    /// Gives each key the deadline that a function makes of its present one.
    pub fn change_all(&mut self, mut change: impl FnMut(Serial, Millis) -> Millis) {
        for (at, key) in self.before(Millis(u64::MAX)).collect::<Vec<_>>() {
            self.set(key, change(key, at));
        }
    }

    /// Moves the deadlines of some keys, because the span before them has changed.
    pub fn respan(&mut self, before_ms: u64, span_ms: u64, is_meant: impl Fn(Serial) -> bool) {
        if before_ms != span_ms {
            let moved = |at: Millis| Millis(at.plus(span_ms).0.saturating_sub(before_ms));
            self.change_all(|key, at| if is_meant(key) { moved(at) } else { at });
        }
    }

    /// Cancels the deadline of `key`, and returns whether it existed.
    pub fn del(&mut self, key: Serial) -> bool {
        let Some(old) = self.disarm(key) else { return false };
        self.undo.push((key, Some(old)));
        true
    }

    /// All deadlines before `limit`, in no particular order.
    pub fn before(&self, limit: Millis) -> impl Iterator<Item = (Millis, Serial)> + '_ {
        self.heap.iter().copied().filter(move |(at, _)| *at < limit)
    }

    /// After a pause, moves each deadline that had not passed before it: later by the length of the pause, and to at least the grace period from now, or its full duration if that is shorter.
    pub fn outlast(&mut self, gap: &Gap, grace_ms: u64, span: impl Fn(Serial) -> u64) {
        let limit = if gap.away > 0 { Millis(u64::MAX) } else { gap.now.plus(grace_ms) };
        let late: Vec<(Millis, Serial)> = self.before(limit).filter(|(at, _)| *at > gap.was).collect();
        for (at, key) in late {
            self.set(key, at.plus(gap.away).max(gap.now.plus(span(key).min(grace_ms))));
        }
    }

    fn arm(&mut self, key: Serial, at: Millis) -> Option<Millis> {
        match self.places.get(key) {
            Some(place) => {
                let place = place as usize;
                let old = std::mem::replace(&mut self.heap[place].0, at);
                if at < old {
                    self.rise(place)
                } else {
                    self.sink(place)
                };
                Some(old)
            }
            None => {
                self.heap.push((at, key));
                self.rise(self.heap.len() - 1);
                None
            }
        }
    }

    fn disarm(&mut self, key: Serial) -> Option<Millis> {
        let place = self.places.remove(key)? as usize;
        let (old, _) = self.heap.swap_remove(place);
        if place < self.heap.len() {
            let place = self.rise(place);
            self.sink(place);
        }
        Some(old)
    }

    fn rise(&mut self, mut place: usize) -> usize {
        let item = self.heap[place];
        while place > 0 {
            let parent = (place - 1) / ARITY;
            if self.heap[parent] <= item {
                break;
            }
            self.set_place(place, self.heap[parent]);
            place = parent;
        }
        self.set_place(place, item);
        place
    }

    fn sink(&mut self, mut place: usize) -> usize {
        let item = self.heap[place];
        loop {
            let first = place * ARITY + 1;
            let last = (first + ARITY).min(self.heap.len());
            let Some(child) = (first..last).min_by_key(|child| self.heap[*child]) else { break };
            if item <= self.heap[child] {
                break;
            }
            self.set_place(place, self.heap[child]);
            place = child;
        }
        self.set_place(place, item);
        place
    }

    fn set_place(&mut self, place: usize, item: (Millis, Serial)) {
        self.heap[place] = item;
        self.places.set(item.1, place as u32);
    }
}

impl Journalled for Timers {
    #[inline]
    fn mark(&self) -> usize {
        self.undo.len()
    }
    fn undo_to(&mut self, mark: usize) {
        while self.undo.len() > mark {
            let Some((key, old)) = self.undo.pop() else { return };
            match old {
                Some(at) => self.arm(key, at),
                None => self.disarm(key),
            };
        }
    }
    #[inline]
    fn commit(&mut self) {
        self.undo.clear();
    }
    fn save(&self, state: &mut Vec<u8>, _: &mut Vec<u8>) {
        put_varint(state, self.heap.len() as u64);
        for (key, place) in self.places.iter(Serial(0)) {
            key.put(state);
            self.heap[*place as usize].0.put(state);
        }
    }
    fn weight(&self) -> u64 {
        (self.heap.len() * (size_of::<(Millis, Serial)>() + size_of::<u32>())) as u64
    }
    fn load(&mut self, state: &mut Reader<'_>, _: &mut Reader<'_>) -> Result<(), Malformed> {
        for _ in 0..state.count()? {
            let key = Serial::get(state)?;
            self.arm(key, Millis::get(state)?);
        }
        Ok(())
    }
}
