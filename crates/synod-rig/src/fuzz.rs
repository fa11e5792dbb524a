//! A small mutation fuzzer for the parsers of the network. Its cases follow from the seeds, so a failure repeats.

use crate::random::Dice;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Instant;

/// How many cases run, unless `$SYNOD_FUZZ_SECONDS` asks for more.
const CASES: u64 = 10_000;
/// Bytes that mean something to one of the parsers.
const WORDS: [&[u8]; 14] = [
    b"\r\n",
    b"\n",
    b"\r",
    b":",
    b" ",
    b"\t",
    b"\"",
    b"-1",
    b"0",
    b"%",
    b"\xff",
    b"\xc3\xa4",
    b"4294967296",
    b"18446744073709551616",
];

struct Mutator(Dice);

impl Mutator {
    fn below(&mut self, end: usize) -> usize {
        self.0.below(end as u64) as usize
    }

    fn mutate(&mut self, case: &mut Vec<u8>, seeds: &[&[u8]]) {
        let (at, other) = (self.below(case.len() + 1), seeds[self.below(seeds.len())]);
        let (end, from) = (case.len().min(at + self.below(8)), self.below(other.len()));
        let (replaced, new) = match self.below(7) {
            0 => (at..end, Vec::new()),
            1 => (at..end.min(at + 1), vec![self.below(256) as u8]),
            2 | 3 => (at..end, WORDS[self.below(WORDS.len())].to_vec()),
            4 => (at..at, other[from..other.len().min(from + self.below(40))].to_vec()),
            5 => (at..at, case[at..end].repeat(1 << self.below(11))),
            _ => (at..case.len(), other[from..].to_vec()),
        };
        case.splice(replaced, new);
    }
}

/// Calls `check` with changed seeds, and with a length for the pieces in which they arrive.
pub fn run(seeds: &[&[u8]], mut check: impl FnMut(&[u8], usize)) {
    let seconds = std::env::var("SYNOD_FUZZ_SECONDS").ok().and_then(|it| it.parse().ok()).unwrap_or(0);
    let (began, mut dice, mut cases) = (Instant::now(), Mutator(Dice(1)), 0);
    while cases < CASES || began.elapsed().as_secs() < seconds {
        let mut case = seeds[dice.below(seeds.len())].to_vec();
        (0..dice.below(5)).for_each(|_| dice.mutate(&mut case, seeds));
        let piece = 1 + dice.below(8 + case.len() / 4);
        let outcome = catch_unwind(AssertUnwindSafe(|| check(&case, piece)));
        assert!(outcome.is_ok(), "case {cases}, in pieces of {piece}: b\"{}\"", case.escape_ascii());
        cases += 1;
    }
    println!("{cases} cases");
}
