//! Finds an entry in the log by index.

use super::points::{self, Points};
use super::retained::{Placed, Retained};
use crate::store::logs::View;
use crate::support::mutex::locked;
use std::sync::Mutex;
use synod_core::history::Succession;
use synod_log::{Fault, Position, Read};

/// Bytes of the log read at once; `FIRST` for the first read, which may be the only one.
const CHUNK: usize = 256 << 10;
const FIRST: usize = super::points::EVERY;

/// Reads the log while its owner writes it. It keeps the last piece it read, so that reading on needs no search.
pub struct Reader {
    pub view: Box<dyn View>,
    piece: Vec<Placed>,
    /// The end of the piece: the next index and position.
    end: Option<(u64, u64, Succession)>,
    /// The oldest entry of the log, set when a removed entry was requested.
    oldest: Option<u64>,
    /// Total number of bytes read from the log.
    pub read: u64,
}

impl Reader {
    pub fn new(view: Box<dyn View>) -> Reader {
        Reader { view, piece: Vec::new(), end: None, oldest: None, read: 0 }
    }

    /// The entry that contains an index; `None` if it is no longer kept or does not exist yet.
    pub fn find(&mut self, index: u64, points: &Mutex<Points>) -> Result<Option<&Placed>, Fault> {
        let mut at = self.look(index, points)?;
        if let (None, Some(oldest)) = (at, self.oldest.take()) {
            // The log was trimmed after the points were recorded: the index may lie after its new start.
            locked(points).trim(oldest);
            at = self.look(index, points)?;
        }
        Ok(at.map(|at| &self.piece[at]))
    }

    /// The same, also for an entry that has outlasted a trim.
    pub fn find_anywhere(
        &mut self,
        index: u64,
        points: &Mutex<Points>,
        retained: &Retained,
    ) -> Result<Option<&Placed>, Fault> {
        if self.find(index, points)?.is_none() {
            let unreadable = |error| Fault::io("read", super::retained::FOLDER.as_ref(), error);
            (self.piece, self.end) = (retained.around(index).map_err(unreadable)?, None);
            self.read += FIRST as u64;
        }
        Ok(self.among(index).map(|at| &self.piece[at]))
    }

    /// Reads the piece that contains an index and returns the place of its entry in it.
    fn look(&mut self, index: u64, points: &Mutex<Points>) -> Result<Option<usize>, Fault> {
        if self.among(index).is_none() {
            let Some((first, position)) = self.near(index, points)? else { return Ok(None) };
            let mut end = match self.end.take() {
                // Closer than the point: the usual case when reading on.
                Some(end) if end.0 <= index && end.0 >= first => Some(end),
                _ => None,
            };
            loop {
                let (next, from) = end.map_or((first, position), |(next, from, _)| (next, from));
                if next > index {
                    return Ok(None);
                }
                let most = if end.is_none() { FIRST } else { CHUNK };
                match self.piece(next, from, end.map(|(.., succession)| succession), most)? {
                    Some(now) => end = Some(now),
                    None => return Ok(None),
                }
                if self.among(index).is_some() {
                    self.end = end;
                    break;
                }
            }
        }
        Ok(self.among(index))
    }

    /// The nearest point before an index. Counts missing points first.
    pub fn near(&mut self, index: u64, points: &Mutex<Points>) -> Result<Option<(u64, u64)>, Fault> {
        let (near, first) = {
            let points = locked(points);
            (points.before(index), points.first())
        };
        match (near, first) {
            (None, Some(first)) => {
                let older = points::missing(&mut *self.view, first)?;
                let mut points = locked(points);
                points.extend_back(older);
                Ok(points.before(index))
            }
            (near, _) => Ok(near),
        }
    }

    /// The next index at a position, and the state of the writers' sequence there.
    pub fn place(
        &mut self,
        position: u64,
        points: &Mutex<Points>,
    ) -> Result<Option<(u64, Succession)>, Fault> {
        let known = locked(points).first();
        if let Some(first) = known.filter(|(_, at)| *at > position) {
            let older = points::missing(&mut *self.view, first)?;
            locked(points).extend_back(older);
        }
        if !matches!(self.view.read(Position(position), 1)?, Read::Entries(_)) {
            return Ok(None);
        }
        // A trimmed log can begin with entries that have no index, such as those of a cluster.
        let position = position.max(locked(points).first().map_or(0, |(_, at)| at));
        let Some((mut next, mut at)) = locked(points).before_position(position) else { return Ok(None) };
        let mut succession = None;
        loop {
            let Read::Entries(entries) = self.view.read(Position(at), CHUNK)? else { return Ok(None) };
            let Some(last) = entries.last().map(|last| last.position.0) else { return Ok(None) };
            for delivered in entries {
                let succession = succession.get_or_insert_with(|| Succession::before(&delivered.entry));
                if delivered.position.0 == position {
                    return Ok(Some((next, *succession)));
                }
                next += succession.count(&delivered.entry);
            }
            at = last + 1;
        }
    }

    /// The entry of the piece that contains an index.
    fn among(&self, index: u64) -> Option<usize> {
        let after = self.piece.partition_point(|placed| placed.first <= index);
        let at = after.checked_sub(1)?;
        self.piece[at].holds(index).then_some(at)
    }

    /// Reads the piece from `position` on, whose first request has the index `next`, and returns its end.
    fn piece(
        &mut self,
        mut next: u64,
        position: u64,
        succession: Option<Succession>,
        most: usize,
    ) -> Result<Option<(u64, u64, Succession)>, Fault> {
        self.piece.clear();
        let entries = match self.view.read(Position(position), most)? {
            Read::Entries(entries) => entries,
            Read::Trimmed { oldest } => {
                self.oldest = Some(oldest.0);
                return Ok(None);
            }
        };
        self.read += entries.iter().map(|delivered| delivered.entry.len() as u64).sum::<u64>();
        let (Some(first), Some(last)) = (entries.first(), entries.last()) else { return Ok(None) };
        let mut succession = succession.unwrap_or_else(|| Succession::before(&first.entry));
        let end = last.position.0 + 1;
        for delivered in entries {
            let requests = succession.count(&delivered.entry);
            if requests > 0 {
                self.piece.push(Placed { first: next, requests, entry: delivered.entry });
                next += requests;
            }
        }
        Ok(Some((next, end, succession)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use synod_core::entry::{Entry as Parsed, Header, Request, compose};
    use synod_core::ids::{Epoch, Index, Millis};
    use synod_log::Delivered;

    /// Entries at positions from 1 on; those before `oldest` were trimmed.
    struct Short {
        entries: Vec<Vec<u8>>,
        oldest: u64,
    }

    impl View for Short {
        fn read(&mut self, from: Position, max_bytes: usize) -> Result<Read, Fault> {
            if from.0 < self.oldest {
                return Ok(Read::Trimmed { oldest: Position(self.oldest) });
            }
            let (mut found, mut bytes) = (Vec::new(), 0);
            for (at, entry) in self.entries.iter().enumerate().skip(from.0 as usize - 1) {
                if bytes > 0 && bytes + entry.len() > max_bytes {
                    break;
                }
                bytes += entry.len();
                found.push(Delivered { position: Position(at as u64 + 1), entry: entry.clone().into() });
            }
            Ok(Read::Entries(found))
        }
    }

    /// An entry with this number of requests.
    fn entry(epoch: u64, seq: u64, requests: usize) -> Vec<u8> {
        let header = Header {
            fold_version: synod_core::fold::FOLD_VERSION,
            writer: 1,
            epoch: Epoch(epoch),
            seq,
            time: Millis(1),
            known: Index(0),
            known_digest: Default::default(),
        };
        let request = Request { bytes: vec![9; 30_000], ..Request::default() };
        compose(&header, std::iter::repeat_n(&request, requests))
    }

    /// Seven entries of epoch 3 from seq 9 on, two requests each, preceded by entries that do not count.
    fn trimmed(nothing: &[Vec<u8>]) -> (Short, u64) {
        let gone = vec![entry(3, 8, 2); 3];
        let in_force = (9..16).map(|seq| entry(3, seq, 2));
        let entries: Vec<Vec<u8>> =
            gone.iter().cloned().chain(nothing.iter().cloned()).chain(in_force).collect();
        (Short { entries, oldest: 4 }, 4 + nothing.len() as u64)
    }

    /// First index and seq of the entry that contains an index.
    fn seq(reader: &mut Reader, index: u64, points: &Mutex<Points>) -> Option<(u64, u64)> {
        let placed = reader.find(index, points).unwrap()?;
        Some((placed.first, Parsed::parse(&placed.entry).unwrap().header.seq))
    }

    #[test]
    fn ignored_entries_at_the_start_shift_no_index() {
        let nothing: [&[Vec<u8>]; 4] = [
            &[],
            // From an old epoch, repeats, and both.
            &[entry(2, 40, 5), entry(2, 41, 1)],
            &[entry(3, 5, 3), entry(3, 6, 1)],
            &[entry(3, 7, 2), entry(1, 90, 4), entry(3, 8, 2)],
        ];
        for before in nothing {
            let (view, first) = trimmed(before);
            // The last entry is known to begin with index 113, so the first one that counts has 101.
            let mut points = Points::default();
            points.note(113, first + 6, 1);
            let points = Mutex::new(points);
            let mut reader = Reader::new(Box::new(view));
            for (nth, index) in (101..115).enumerate() {
                let expected = (101 + nth as u64 / 2 * 2, 9 + nth as u64 / 2);
                assert_eq!(
                    seq(&mut reader, index, &points),
                    Some(expected),
                    "{index} after {}",
                    before.len()
                );
            }
        }
    }

    #[test]
    fn a_log_that_was_trimmed_during_a_read_still_returns_the_rest() {
        let (view, first) = trimmed(&[]);
        let mut points = Points::default();
        // Recorded before the log was trimmed: the nearest point before the wanted index is gone.
        [(95, 1, 70_000), (113, first + 6, 1)]
            .into_iter()
            .for_each(|(at, position, bytes)| points.note(at, position, bytes));
        let points = Mutex::new(points);
        let mut reader = Reader::new(Box::new(view));
        assert_eq!(seq(&mut reader, 104, &points), Some((103, 10)));
        assert_eq!(seq(&mut reader, 101, &points), Some((101, 9)));
        assert_eq!(seq(&mut reader, 100, &points), None, "trimmed");
        assert!(reader.read > 0);
    }
}
