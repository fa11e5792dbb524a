//! Edits as language models make them: replace a part that is quoted.

use super::{Edit, Step, diff, length};
use memchr::{memchr_iter, memmem};
use std::borrow::Cow;

/// How many places are listed if a text occurs several times.
const PLACES_MAX: usize = 20;

/// Why a text cannot be replaced.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Unclear {
    /// It does not occur.
    Missing,
    /// It occurs this many times, and `near` does not tell them apart. The first lines where it begins, counted from 1.
    Several(usize, Vec<u64>),
}

/// Where `old` begins and ends, which occurs once in `text`, or else nearest to the line `near`.
pub fn find(text: &str, old: &str, near: Option<u64>) -> Result<(u64, u64), Unclear> {
    if old.is_empty() {
        return Err(Unclear::Missing);
    }
    let found: Vec<usize> = memmem::find_iter(text.as_bytes(), old).collect();
    // Only counted if they are needed, because that takes longer than the search.
    let lines = || {
        let ends = found.iter().scan(0, |last, at| Some(std::mem::replace(last, *at)..*at));
        let breaks = ends.map(|part| memchr_iter(b'\n', &text.as_bytes()[part]).count() as u64);
        breaks.scan(1, |line, breaks| {
            *line += breaks;
            Some(*line)
        })
    };
    let several = |count| Err(Unclear::Several(count, lines().take(PLACES_MAX).collect()));
    let at = match (&*found, near) {
        ([], _) => return Err(Unclear::Missing),
        ([at], _) => *at,
        (_, None) => return several(found.len()),
        (_, Some(near)) => {
            let distances: Vec<u64> = lines().map(|line| line.abs_diff(near)).collect();
            let least = distances.iter().min();
            let mut nearest = found.iter().zip(&distances).filter(|(_, distance)| Some(*distance) == least);
            match (nearest.next(), nearest.next()) {
                (Some((at, _)), None) => *at,
                _ => return several(found.len()),
            }
        }
    };
    // `aa` occurs twice in `aaa`, and each place could be meant.
    let next = at + old.chars().next().map_or(0, char::len_utf8);
    let end = (at + 2 * old.len()).min(text.len());
    if memmem::find(&text.as_bytes()[next..end], old.as_bytes()).is_some() {
        return several(found.len() + 1);
    }
    let from = length(&text[..at]);
    Ok((from, from + length(old)))
}

/// A part that is to be replaced.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Replaced {
    /// The edit.
    pub edit: Edit,
    /// Where the quoted part begins and ends.
    pub part: (u64, u64),
}

/// The edit that replaces what [`find`] finds. In a text with Windows line ends, `\n` in both parts stands for `\r\n`.
pub fn replace(text: &str, old: &str, new: &str, near: Option<u64>) -> Result<Replaced, Unclear> {
    let (old, new) = (with_ends_of(text, old), with_ends_of(text, new));
    let part = find(text, &old, near)?;
    let edit = [Step::Retain(part.0)].into_iter().chain(diff(&old, &new).steps).collect();
    Ok(Replaced { edit, part })
}

/// The same for a text with both kinds of line ends, in which `\n` of `old` stands for either.
pub fn replace_mixed(text: &str, old: &str, new: &str, near: Option<u64>) -> Result<Replaced, Unclear> {
    let (plain, old) = (text.replace("\r\n", "\n"), old.replace("\r\n", "\n"));
    let (from, to) = find(&plain, &old, near)?;
    let (mut at, mut before, mut found) = (0, 0, String::new());
    for (offset, letter) in text.char_indices() {
        let size = length(letter.encode_utf8(&mut [0; 4]));
        if at < from {
            before += size;
        } else if at < to {
            found.push(letter);
        }
        at += if text[offset..].starts_with("\r\n") { 0 } else { size };
    }
    let edit =
        [Step::Retain(before)].into_iter().chain(diff(&found, &with_ends_of(&found, new)).steps).collect();
    Ok(Replaced { edit, part: (before, before + length(&found)) })
}

/// A text with the line ends of another one: `\n` becomes `\r\n` if that has Windows line ends, and this one has none.
fn with_ends_of<'t>(text: &str, part: &'t str) -> Cow<'t, str> {
    match text.find('\n') {
        Some(at) if text[..at].ends_with('\r') && !part.contains('\r') => part.replace('\n', "\r\n").into(),
        _ => part.into(),
    }
}
