//! Compares a log with its anchors: digests that were kept elsewhere, one JSON object per line.
//!
//! An anchor that matches proves that nothing up to its index was changed since it was made.
//! Of a trimmed log, that holds only for the entries that are left: nothing proves the state in its first checkpoint.

use crate::cli::common::exit::Failure;
use serde_json::{Value, json};
use synod_core::entry::Digest;
use synod_core::fold::Fold;
use synod_core::vote::unhex;

struct Anchor {
    space: String,
    index: u64,
    /// The chain and the outcomes.
    digests: (Digest, Digest),
}

/// The anchors of a file during a replay.
pub struct Anchors {
    /// Those that the replay has not reached, the next one last.
    ahead: Vec<Anchor>,
    /// How many lie in a part of the log that was trimmed.
    trimmed: usize,
    /// The index at which the replay began.
    base: u64,
    /// The indexes of those that match.
    matched: Vec<u64>,
}

impl Anchors {
    /// Reads a file, for a replay that begins with this state.
    pub fn read(file: &str, fold: &Fold) -> Result<Anchors, Failure> {
        let text = crate::cli::common::input::text(file)?;
        let lines = text.lines().enumerate().filter(|(_, line)| !line.trim().is_empty());
        let anchor = |(nth, line): (usize, &str)| {
            let why = || {
                format!(
                    "line {} of {file} is not an anchor; create the file with `synod-chain anchors`",
                    nth + 1
                )
            };
            parse(line).ok_or_else(|| Failure::usage(why()))
        };
        let mut ahead = lines.map(anchor).collect::<Result<Vec<_>, _>>()?;
        ahead.sort_by_key(|anchor| std::cmp::Reverse(anchor.index));
        let all = ahead.len();
        let base = fold.index().0;
        ahead.retain(|anchor| anchor.index > base);
        Ok(Anchors { trimmed: all - ahead.len(), base, ahead, matched: Vec::new() })
    }

    /// Compares the anchors that the replay has reached.
    pub fn compare(&mut self, fold: &Fold) -> Result<(), Failure> {
        let Some(about) = fold.about() else { return Ok(()) };
        while let Some(Anchor { space, index, digests }) =
            self.ahead.pop_if(|next| next.index <= fold.index().0)
        {
            if space != *about.id {
                return Err(Failure::wrong(format!(
                    "the anchors are of the space {}, and this log is of {}; choose the right one with --space",
                    space.escape_debug(),
                    about.id
                )));
            }
            if (index, digests) != (fold.index().0, (fold.chain(), fold.outcomes())) {
                let after = self.matched.last().copied().unwrap_or(self.base) + 1;
                return Err(Failure::wrong(format!(
                    "the log differs from the anchor at index {index}: something from index {after} to there was changed; compare it with a backup"
                )));
            }
            self.matched.push(index);
        }
        Ok(())
    }

    /// The result after the last entry, as JSON and for people.
    pub fn end(self, fold: &Fold) -> Result<(Value, String), Failure> {
        let Anchors { ahead, trimmed, base, matched } = self;
        if let Some(Anchor { index, .. }) = ahead.first() {
            return Err(Failure::wrong(format!(
                "the log ends at index {}, but index {index} was anchored: its end is missing; restore it from a backup",
                fold.index()
            )));
        }
        let Some(last) = matched.last() else {
            return Err(Failure::wrong(
                "no anchor could be compared, so nothing is proven; make one with `synod-chain anchor`",
            ));
        };
        let count = matched.len();
        let text = match base {
            0 => format!("{count} match: nothing up to index {last} was changed since"),
            _ => format!(
                "{count} match: no entry after index {base} up to {last} was changed since; the state before is not proven, and {trimmed} anchors are older"
            ),
        };
        Ok((json!({"matched": count, "trimmed": trimmed, "after": base, "index": last}), text))
    }
}

fn parse(line: &str) -> Option<Anchor> {
    let read: Value = serde_json::from_str(line).ok()?;
    let digests = (unhex(read["chain"].as_str()?)?, unhex(read["outcomes"].as_str()?)?);
    Some(Anchor { space: read["space"].as_str()?.to_owned(), index: read["index"].as_u64()?, digests })
}
