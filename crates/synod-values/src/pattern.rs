//! Names and patterns: normalization, and whether two of them overlap.
//!
//! ```text
//!   ./src//auth/   ──normalize──▶  src/auth/**     everything below, and `src/auth` itself
//!   a/**/**/b      ──normalize──▶  a/**/b
//! ```
//!
//! A name consists of parts between slashes.
//! Within a part, `*` matches any number of characters and `?` matches one; the part `**` matches any number of parts, also none.
//! All other characters match themselves, also `[` and `{`, because there are files called `[slug].tsx`.
//! A list in braces, such as `{docs,src}/**`, is refused: its author means several names, and a literal name of that form would lock nothing useful.
//!
//! Two names overlap if a path exists that both match.
//! The check is exact. One search is used twice: over the parts of two names, with `**` as the wildcard, and over the characters of two parts, with `*`.
//! Usually the literal prefixes or suffixes decide; otherwise the number of steps is at most the product of both lengths.
//!
//! Character classes, alternatives and negation are not supported; lock several names at once instead.

use crate::name::{check_clear, composed};
use crate::refusal::{Refusal, invalid};
use crate::rules::Rules;

/// Maximum length of a name in bytes. A path within a repository fits.
pub const NAME_MAX: usize = 512;

/// Maximum number of stars in one name; `**` counts once. No file layout needs more, and stars make comparisons slow.
pub const STARS_MAX: usize = 8;

/// Matches any number of parts.
const ANY: &str = "**";

/// Normalizes a name, or refuses it.
///
/// File systems return accents composed or decomposed, so names are converted to the composed form (NFC).
/// Other names that could be mistaken for another are refused.
pub fn normalize(rules: Rules, text: &str) -> Result<Box<str>, Refusal> {
    let composed = Some(text).filter(|text| rules.refuses_lookalikes() && !text.is_ascii()).map(composed);
    let text = composed.as_deref().unwrap_or(text);
    if text.is_empty() || text.len() > NAME_MAX {
        return Err(invalid(format!("a name has {} bytes; use 1 to {NAME_MAX}", text.len())));
    }
    if text.chars().any(char::is_control) {
        return Err(invalid("a name contains a control character; remove it"));
    }
    check_clear(rules, "lock", text)?;
    if text.starts_with('/') {
        return Err(invalid(format!(
            "`{text}` begins with a slash; use a path relative to the repository root, which is the same in every worktree"
        )));
    }
    if has_list(text) {
        return Err(invalid(format!(
            "`{text}` has a list in braces, which is not supported; send several names instead"
        )));
    }
    let mut parts: Vec<String> = Vec::new();
    for part in text.split('/').filter(|part| !part.is_empty() && *part != ".") {
        if part == ".." {
            return Err(invalid(format!(
                "`{text}` contains `..`; use a path relative to the repository root"
            )));
        }
        let part = if part == ANY { part.to_owned() } else { single_stars(part) };
        if part != ANY || parts.last().is_none_or(|last| last != ANY) {
            parts.push(part);
        }
    }
    if text.ends_with('/') && parts.last().is_none_or(|last| last != ANY) {
        parts.push(ANY.into());
    }
    if parts.is_empty() {
        return Err(invalid(format!("`{text}` is empty after normalization; use `**` for everything")));
    }
    let stars: usize = parts.iter().map(|part| if part == ANY { 1 } else { part.matches('*').count() }).sum();
    if stars > STARS_MAX {
        return Err(invalid(format!(
            "`{text}` has {stars} stars; use at most {STARS_MAX}, or send several names instead"
        )));
    }
    Ok(parts.join("/").into())
}

/// Whether a text has an opening brace, a comma and a closing brace, in this order.
fn has_list(text: &str) -> bool {
    let behind = |text, mark| str::split_once(text, mark).map(|(_, rest)| rest);
    behind(text, '{').and_then(|rest| behind(rest, ',')).is_some_and(|rest| rest.contains('}'))
}

/// The part with runs of stars reduced to one.
fn single_stars(part: &str) -> String {
    let mut out = String::with_capacity(part.len());
    for c in part.chars() {
        if c != '*' || !out.ends_with('*') {
            out.push(c);
        }
    }
    out
}

/// Whether a name has no wildcards.
pub fn literal(name: &str) -> bool {
    !name.contains(['*', '?'])
}

/// The literal text that every path matched by a name begins with.
///
/// `src/auth/**` also matches `src/auth`, so its prefix ends before the slash.
pub fn prefix(name: &str) -> &str {
    let Some(wild) = name.find(['*', '?']) else { return name };
    let prefix = &name[..wild];
    match prefix.strip_suffix('/') {
        Some(shorter) if name[wild..].split('/').next() == Some(ANY) => shorter,
        _ => prefix,
    }
}

/// The literal text that every path matched by a name ends with.
///
/// `**/b` also matches `b`, so its suffix begins after the slash.
fn suffix(name: &str) -> &str {
    let Some(wild) = name.rfind(['*', '?']) else { return name };
    let (front, suffix) = name.split_at(wild + 1);
    match suffix.strip_prefix('/') {
        Some(shorter) if front.rsplit('/').next() == Some(ANY) => shorter,
        _ => suffix,
    }
}

/// The common literal prefix of all these names. If it is empty: `*`, which no permitted prefix covers.
///
/// Works on names as they were sent; only a leading `./` is removed.
pub fn common<'n>(names: impl IntoIterator<Item = &'n str>) -> &'n str {
    let mut names = names.into_iter().map(|name| {
        let name = name.trim_start_matches("./");
        &name[..name.find(['*', '?']).unwrap_or(name.len())]
    });
    let first = names.next().unwrap_or_default();
    match names.fold(first, common_prefix) {
        "" => "*",
        common => common,
    }
}

/// Whether a name matches a path that begins with this text.
pub fn reaches(rules: Rules, name: &str, beginning: &str) -> bool {
    // What cannot be normalized is refused anyway.
    let Ok(name) = normalize(rules, name) else { return false };
    let own = prefix(&name);
    own.starts_with(beginning) || (!literal(&name) && beginning.starts_with(own))
}

/// The longest text that both begin with.
pub fn common_prefix<'n>(a: &'n str, b: &str) -> &'n str {
    let same = a.chars().zip(b.chars()).take_while(|(a, b)| a == b).map(|(a, _)| a.len_utf8()).sum();
    &a[..same]
}

/// Whether a path exists that both names match.
pub fn overlap(a: &str, b: &str) -> bool {
    if literal(a) && literal(b) {
        return a == b;
    }
    let (x, y) = (prefix(a), prefix(b));
    if !x.starts_with(y) && !y.starts_with(x) {
        return false;
    }
    let (x, y) = (suffix(a), suffix(b));
    if !x.ends_with(y) && !y.ends_with(x) {
        return false;
    }
    let (a, b): (Vec<&str>, Vec<&str>) = (a.split('/').collect(), b.split('/').collect());
    intersect(&a, &b, |part| *part == ANY, |a, b| parts_overlap(a, b))
}

/// The effort of [`overlap`], with the look-up of a name. Only `?` makes it grow with the product of the lengths.
pub fn effort(a: &str, b: &str) -> u64 {
    let bytes = if a.contains('?') || b.contains('?') { a.len() * b.len() / 2 } else { a.len() + b.len() };
    300 + bytes as u64
}

/// Whether `wide` matches everything that `name` matches. Only detected if `name` is literal or equal to `wide`.
pub fn covers(wide: &str, name: &str) -> bool {
    wide == name || (literal(name) && overlap(wide, name))
}

fn parts_overlap(a: &str, b: &str) -> bool {
    if literal(a) && literal(b) {
        return a == b;
    }
    match (a.contains('?') || b.contains('?'), literal(a), literal(b)) {
        (false, _, true) => return matches(a, b),
        (false, true, _) => return matches(b, a),
        _ => {}
    }
    // In ASCII text each byte is a character.
    if a.is_ascii() && b.is_ascii() {
        let same = |a: &u8, b: &u8| a == b || *a == b'?' || *b == b'?';
        return intersect(a.as_bytes(), b.as_bytes(), |c| *c == b'*', same);
    }
    let (a, b): (Vec<char>, Vec<char>) = (a.chars().collect(), b.chars().collect());
    intersect(&a, &b, |c| *c == '*', |a, b| a == b || *a == '?' || *b == '?')
}

/// Whether a part whose only wildcards are stars matches a text. This is the most frequent case; it takes linear time.
fn matches(part: &str, text: &str) -> bool {
    let Some((front, rest)) = part.split_once('*') else { return part == text };
    let (middle, back) = rest.rsplit_once('*').unwrap_or(("", rest));
    let inner = text.strip_prefix(front).and_then(|text| text.strip_suffix(back));
    let Some(mut inner) = inner else { return false };
    middle.split('*').all(|piece| {
        let found = inner.find(piece);
        inner = found.map_or("", |at| &inner[at + piece.len()..]);
        found.is_some()
    })
}

/// Whether a text exists that both patterns match, where a star matches any number of items.
///
/// ```text
///   a*x*b   a?b     1. compare from both ends, up to the first star on either side
///    *x*     ?      2. the rest has stars on both sides, or a star at each end of one side
/// ```
///
/// If both sides have stars now, there is always a common text: `*x` and `y*` have `yx`, `*x*` and `y*z` have `yxz`.
/// Otherwise, search the pieces between the stars of one side in the other, each at its first occurrence.
fn intersect<T>(mut a: &[T], mut b: &[T], star: impl Fn(&T) -> bool, same: impl Fn(&T, &T) -> bool) -> bool {
    let no_star = |x: &T, y: &T| !star(x) && !star(y);
    while let ([x, rest_a @ ..], [y, rest_b @ ..]) = (a, b)
        && no_star(x, y)
    {
        if !same(x, y) {
            return false;
        }
        (a, b) = (rest_a, rest_b);
    }
    while let ([rest_a @ .., x], [rest_b @ .., y]) = (a, b)
        && no_star(x, y)
    {
        if !same(x, y) {
            return false;
        }
        (a, b) = (rest_a, rest_b);
    }
    let (stars, mut letters) = match (a.iter().any(&star), b.iter().any(&star)) {
        (true, true) => return true,
        (false, false) => return a.is_empty() && b.is_empty(),
        (true, false) => (a, b),
        (false, true) => (b, a),
    };
    stars.split(&star).filter(|piece| !piece.is_empty()).all(|piece| {
        let fits = |window: &[T]| window.iter().zip(piece).all(|(x, y)| same(x, y));
        let found = letters.windows(piece.len()).position(fits);
        letters = found.map_or(&[], |at| &letters[at + piece.len()..]);
        found.is_some()
    })
}

#[cfg(test)]
mod tests;
