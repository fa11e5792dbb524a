//! Turns the messages of a stream into entries, and notices if the stream is not the one that this node has followed.
//!
//! ```text
//!   message:  format u8 = 1 · term u64 · term of the message before u64 · part u16 · parts u16 · bytes     little-endian
//! ```
//!
//! A term is a random number for one leadership. It begins with a message without parts, the fence.
//! Each message takes one position in the log: an entry stands at that of its first part, and all others are empty.
//! An entry counts only if all its parts follow each other.

use bytes::{Buf, BufMut, Bytes};
use std::collections::VecDeque;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use synod_node::mutex::locked;
use synod_raft::Decided;

const FORMAT: u8 = 1;
const HEAD: usize = 21;
/// How many terms are remembered beyond those that a restart needs.
const TERMS: usize = 256;

/// The messages of an entry, each of at most `max` bytes.
pub fn split(term: u64, entry: &[u8], max: usize) -> impl Iterator<Item = Bytes> {
    let parts = entry.chunks(max - HEAD);
    let count = parts.len() as u16;
    parts.enumerate().map(move |(part, bytes)| message(term, term, (part as u16, count), bytes))
}

/// The first message of a term.
pub fn fence(term: u64, before: u64) -> Bytes {
    message(term, before, (0, 0), &[])
}

fn message(term: u64, before: u64, (part, parts): (u16, u16), bytes: &[u8]) -> Bytes {
    let mut message = Vec::with_capacity(HEAD + bytes.len());
    message.put_u8(FORMAT);
    [term, before].into_iter().for_each(|number| message.put_u64_le(number));
    [part, parts].into_iter().for_each(|number| message.put_u16_le(number));
    message.put_slice(bytes);
    message.into()
}

/// Why a message was not accepted.
#[derive(Debug)]
pub enum Rejected {
    /// It does not continue what this node has.
    Diverged,
    /// No node of this version wrote it.
    Foreign,
}

/// What a node has received.
pub struct Order {
    /// The file with `terms`, as JSON. A term is in it before its first message is in the log.
    file: PathBuf,
    /// The first message of the newest term in the file. Locked while the file is written.
    written: Arc<Mutex<u64>>,
    /// Each term with a message from which on it applies.
    terms: Vec<(u64, u64)>,
    /// The number of the newest message.
    pub last: u64,
    /// The newest message that is durable in the log of the space.
    pub stored: u64,
    /// The beginning of an entry, and how many parts that are.
    begun: (Vec<u8>, u16),
    queue: VecDeque<Decided>,
    /// The size of the entries in the queue.
    pub queued_bytes: usize,
}

fn write(file: &Path, terms: &[(u64, u64)]) -> io::Result<()> {
    synod_node::files::write_durably(file, &[&serde_json::to_vec(terms)?], 0o600)
}

impl Order {
    /// Continues after the `taken` messages that the log has. `given` is the [`Order::seed`] of a copy.
    ///
    /// `base` stands for the term before the first, so that logs which began differently do not mix.
    pub fn open(file: PathBuf, base: u64, taken: u64, given: Option<&[u8]>) -> io::Result<Order> {
        let mut terms: Vec<(u64, u64)> = match std::fs::read(&file) {
            _ if taken == 0 => vec![(0, base)],
            Err(error) if error.kind() == io::ErrorKind::NotFound => Vec::new(),
            bytes => serde_json::from_slice(&bytes?)?,
        };
        if let Some(seed) = given {
            // After a crash, the seed may be given again although later terms have begun.
            let [seed]: [(u64, u64); 1] = serde_json::from_slice(seed)?;
            terms.retain(|(first, _)| *first > seed.0);
            terms.insert(0, seed);
        }
        terms.retain(|(first, _)| *first <= taken);
        if terms.is_empty() {
            return Err(io::Error::other(
                "its journal is missing or does not fit its log; remove this machine from the cluster, then start it with an empty data directory",
            ));
        }
        let (begun, queue, written) = Default::default();
        let order = Order { file, written, terms, last: taken, stored: taken, begun, queue, queued_bytes: 0 };
        if given.is_some() {
            write(&order.file, &order.terms)?;
        }
        Ok(order)
    }

    /// The terms to remember when this one begins.
    fn terms_with(&self, number: u64, term: u64) -> Vec<(u64, u64)> {
        let needed = self.terms.iter().rposition(|(first, _)| *first <= self.stored).unwrap_or(0);
        [&self.terms[needed.saturating_sub(TERMS)..], &[(number, term)]].concat()
    }

    /// If this message begins the next term: the work that writes the term down. It blocks, and must succeed before [`Order::accept`].
    pub fn new_term(&self, number: u64, mut bytes: &[u8]) -> Option<impl FnOnce() -> io::Result<()> + use<>> {
        let is_next = number == self.last + 1 && bytes.len() >= HEAD && bytes.get_u8() == FORMAT;
        let (term, before) = is_next.then(|| (bytes.get_u64_le(), bytes.get_u64_le()))?;
        let terms = (term != before && self.term_at(self.last) == Some(before))
            .then(|| self.terms_with(number, term))?;
        let (file, written) = (self.file.clone(), self.written.clone());
        Some(move || {
            // The leader gets its fence twice, and work may outlive its caller.
            let mut written = locked(&written);
            if *written < number {
                write(&file, &terms)?;
                *written = number;
            }
            Ok(())
        })
    }

    /// The term of a message that was received.
    pub fn term_at(&self, number: u64) -> Option<u64> {
        self.terms.iter().rfind(|(first, _)| *first <= number).map(|(_, term)| *term)
    }

    /// What a copy of the log needs if it ends with this message.
    pub fn seed(&self, number: u64) -> Option<Vec<u8>> {
        serde_json::to_vec(&[(number, self.term_at(number).filter(|_| number <= self.last)?)]).ok()
    }

    /// Takes the next message. One that it has is only compared, and one after a gap is ignored.
    pub fn accept(&mut self, number: u64, mut bytes: &[u8]) -> Result<(), Rejected> {
        if bytes.len() < HEAD || bytes.get_u8() != FORMAT {
            return Err(Rejected::Foreign);
        }
        let (term, before, part, parts) =
            (bytes.get_u64_le(), bytes.get_u64_le(), bytes.get_u16_le(), bytes.get_u16_le());
        if number != self.last + 1 {
            let differs = number <= self.last && self.term_at(number).is_some_and(|own| own != term);
            return if differs { Err(Rejected::Diverged) } else { Ok(()) };
        }
        if self.term_at(self.last) != Some(before) {
            return Err(Rejected::Diverged);
        }
        if term != before {
            self.terms = self.terms_with(number, term);
            self.close(false);
        }
        self.last = number;
        // After a restart in the middle of an entry, the log has the entry already.
        let continues = part == self.begun.1 && part < parts;
        self.begun.0.extend_from_slice(bytes);
        self.begun.1 += 1;
        if !continues || self.begun.1 == parts {
            self.close(continues);
        }
        Ok(())
    }

    /// Queues the positions of the begun entry.
    fn close(&mut self, is_whole: bool) {
        let (bytes, parts) = std::mem::take(&mut self.begun);
        self.queued_bytes += if is_whole { bytes.len() } else { 0 };
        let mut entry = is_whole.then(|| bytes.into());
        let indexes = self.last - u64::from(parts)..self.last;
        self.queue.extend(indexes.map(|index| Decided { index, entry: entry.take() }));
    }

    pub fn has_next(&self) -> bool {
        !self.queue.is_empty()
    }

    pub fn next(&mut self) -> Option<Decided> {
        let decided = self.queue.pop_front()?;
        self.queued_bytes -= decided.entry.as_ref().map_or(0, |entry| entry.len());
        Some(decided)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const BASE: u64 = 7;

    type Log = Vec<(u64, Option<Vec<u8>>)>;

    /// Two terms: the leader of the first dies in the middle of an entry.
    fn stream() -> Vec<Bytes> {
        let parts = |term, entry: &'static [u8]| split(term, entry, HEAD + 2);
        let first =
            [fence(100, BASE)].into_iter().chain(parts(100, b"whole")).chain(parts(100, b"broken").take(2));
        first.chain([fence(200, 100)]).chain(parts(200, b"x")).chain(parts(200, b"last")).collect()
    }

    fn follow(order: &mut Order, stream: &[Bytes]) -> Result<Log, Rejected> {
        for (number, message) in (1..).zip(stream) {
            order.new_term(number, message).map(|write| write()).transpose().unwrap();
            order.accept(number, message)?;
        }
        Ok(std::iter::from_fn(|| order.next())
            .map(|it| (it.index, it.entry.map(|entry| entry.to_vec())))
            .collect())
    }

    #[test]
    fn every_node_gets_the_same_log_wherever_it_restarts_or_copies() {
        let dir = tempfile::tempdir().unwrap();
        let open = |name: &str, taken, given: Option<&[u8]>| {
            Order::open(dir.path().join(name), BASE, taken, given).unwrap()
        };
        let mut whole = open("own", 0, None);
        let log = follow(&mut whole, &stream()).unwrap();
        let entries: Vec<_> =
            log.iter().filter_map(|(index, entry)| Some((*index, entry.as_deref()?))).collect();
        assert_eq!(entries, [(1, &b"whole"[..]), (7, b"x"), (8, b"last")]);
        assert!(log.iter().map(|(index, _)| *index).eq(0..10) && whole.queued_bytes == 0);
        for taken in 0..=10 {
            for mut order in [open("own", taken, None), open("copy", taken, whole.seed(taken).as_deref())] {
                assert_eq!(follow(&mut order, &stream()).unwrap(), log[taken as usize..], "after {taken}");
            }
        }
    }

    #[test]
    fn a_stream_that_lost_messages_and_went_on_is_noticed() {
        let dir = tempfile::tempdir().unwrap();
        let open = |base, taken| Order::open(dir.path().join("terms"), base, taken, None);
        assert!(open(BASE, 4).is_err(), "the file is missing");
        follow(&mut open(BASE, 0).unwrap(), &stream()).unwrap();
        // The stream lost all after its first message. This node had four, and restarts.
        let next = split(300, b"other", 100).next().unwrap();
        assert!(matches!(open(BASE, 4).unwrap().accept(2, &fence(300, 100)), Err(Rejected::Diverged)));
        assert!(matches!(open(BASE, 4).unwrap().accept(5, &next), Err(Rejected::Diverged)));
        assert!(matches!(follow(&mut open(BASE + 1, 0).unwrap(), &stream()), Err(Rejected::Diverged)));
        assert!(matches!(open(BASE, 4).unwrap().accept(5, b"hello"), Err(Rejected::Foreign)));
    }
}
