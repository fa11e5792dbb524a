//! Names of topics, patterns, and positions in topics.
//!
//! A name consists of parts separated by dots. In a pattern, `*` matches one part, and `>` at the end matches one or more.
//!
//! | position | in one topic | in several |
//! |---|---|---|
//! | start and end | `start`, `end` | the same |
//! | cursor | `17@8`: offset 17 of topic number 8 | `412.3@980`: request 412 of the log, from its payload 3 on; given out when request 980 was the newest |
//! | offset | `17`, whatever the topic's number | |
//!
//! After a restore of the space, `~` and the number of the restore follow: see [`lineage`](crate::lineage).
//!
//! A topic that was deleted and created again has another number, so an old cursor is refused.
//! A reader has missed nothing that retention deleted before request 980. If retention deleted unread messages later, the reader gets `gone`.

use super::rows::Spot;
use crate::ids::{Index, Serial};
use crate::machines::check_name;
use crate::refusal::{self, Refusal};

/// Checks the name of a single topic: it must not be a pattern.
pub(super) fn check_topic(name: &str) -> Result<(), Refusal> {
    check_parts("topic", name)?;
    if is_pattern(name) {
        return Err(refusal::invalid(format!(
            "`{name}` is a pattern; send the name of one topic (patterns work in topic.read and topic.join)"
        )));
    }
    Ok(())
}

/// Checks the name of a topic or a pattern.
pub(super) fn check_pattern(pattern: &str) -> Result<(), Refusal> {
    check_parts("topic", pattern)?;
    let parts = pattern.split('.').count();
    for (at, part) in pattern.split('.').enumerate() {
        if part == ">" && at + 1 < parts {
            return Err(refusal::invalid(format!(
                "in `{pattern}` more parts follow after `>`, which must be the last; use `*` to match one part"
            )));
        }
        if part.len() > 1 && part.contains(['*', '>']) {
            return Err(refusal::invalid(format!(
                "`{part}` in `{pattern}` mixes text and a wildcard; use `*` for one whole part, or `>` for all that follow"
            )));
        }
    }
    Ok(())
}

fn check_parts(what: &str, name: &str) -> Result<(), Refusal> {
    check_name(what, name)?;
    if name.split('.').any(str::is_empty) {
        return Err(refusal::invalid(format!(
            "`{name}` has an empty part; separate the parts of a name by single dots, such as `orders.eu.new`"
        )));
    }
    if name.contains(char::is_whitespace) {
        return Err(refusal::invalid(format!("`{name}` contains a space; write `-` instead")));
    }
    Ok(())
}

/// Whether a name stands for several topics.
pub fn is_pattern(name: &str) -> bool {
    name.contains(['*', '>'])
}

/// Whether a topic's name matches a pattern.
pub(super) fn fits(pattern: &str, name: &str) -> bool {
    let (mut wanted, mut parts) = (pattern.split('.'), name.split('.'));
    loop {
        match (wanted.next(), parts.next()) {
            (Some(">"), Some(_)) | (None, None) => return true,
            (Some(wanted), Some(part)) if wanted == "*" || wanted == part => {}
            _ => return false,
        }
    }
}

/// The common prefix of all matching names: rights are checked against it.
pub(super) fn literal(pattern: &str) -> &str {
    pattern.find(['*', '>']).map_or(pattern, |at| &pattern[..at])
}

/// Where to start in a topic.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Start {
    First,
    End,
    Offset(u64),
    /// An offset of the topic with this number.
    At(u64, Serial),
}

/// A position without the number of the restore after it; readers that need the number have checked it.
fn unmarked(text: &str) -> &str {
    text.split_once('~').map_or(text, |(place, _)| place)
}

/// Parses a position in one topic.
pub(super) fn start(text: &str) -> Result<Start, Refusal> {
    let wrong = || {
        refusal::invalid(format!(
            "`{text}` is not a position in a topic; use `start`, `end`, an offset, or the `next` of a page"
        ))
    };
    let number = |text: &str| text.parse::<u64>().map_err(|_| wrong());
    Ok(match unmarked(text) {
        "start" => Start::First,
        "end" => Start::End,
        text => match text.split_once('@') {
            Some((offset, topic)) => Start::At(number(offset)?, Serial(number(topic)?)),
            None => Start::Offset(number(text)?),
        },
    })
}

/// Where to start in several topics.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum StartAmong {
    First,
    End,
    /// From a position, and the newest index when it was given out.
    At(Spot, Index),
}

/// Parses a position in several topics.
pub(super) fn start_among(text: &str) -> Result<StartAmong, Refusal> {
    let wrong = || {
        refusal::invalid(format!(
            "`{text}` is not a position in several topics; use `start`, `end`, or the `next` of a page, such as `412.3@980`"
        ))
    };
    Ok(match unmarked(text) {
        "start" => StartAmong::First,
        "end" => StartAmong::End,
        text => {
            let (place, seen) =
                text.split_once('@').map_or((text, None), |(place, seen)| (place, Some(seen)));
            let (index, ordinal) = place.split_once('.').ok_or_else(wrong)?;
            let index = Index(index.parse().map_err(|_| wrong())?);
            let seen = seen.map_or(Ok(index.0), |seen| seen.parse().map_err(|_| wrong()))?;
            StartAmong::At(Spot { index, ordinal: ordinal.parse().map_err(|_| wrong())? }, Index(seen))
        }
    })
}

/// The cursor of an offset.
pub(super) fn cursor(offset: u64, topic: Serial) -> Box<str> {
    format!("{offset}@{topic}").into()
}

/// The cursor of a position in the log, given out when `seen` was the newest request.
pub(super) fn cursor_among(spot: Spot, seen: Index) -> Box<str> {
    format!("{}.{}@{seen}", spot.index, spot.ordinal).into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patterns_fit_whole_parts() {
        for (pattern, name, fit) in [
            ("orders.eu", "orders.eu", true),
            ("orders.eu", "orders.eu.new", false),
            ("orders.*", "orders.eu", true),
            ("orders.*", "orders", false),
            ("orders.*", "orders.eu.new", false),
            ("*.eu", "orders.eu", true),
            ("orders.>", "orders.eu.new", true),
            ("orders.>", "orders", false),
            (">", "orders", true),
            ("*", "orders.eu", false),
            ("orders.*.new", "orders.eu.new", true),
            ("orders.*.new", "orders.eu.old", false),
        ] {
            assert_eq!(fits(pattern, name), fit, "{pattern} {name}");
        }
    }

    #[test]
    fn half_patterns_and_empty_parts_are_refused() {
        for name in ["", ".a", "a.", "a..b", "a b", "a\tb"] {
            assert!(check_pattern(name).is_err(), "{name:?}");
        }
        for pattern in ["a*", "a.>.b", "a.b>", "**"] {
            assert!(check_pattern(pattern).is_err(), "{pattern}");
            assert!(check_topic(pattern).is_err(), "{pattern}");
        }
        for pattern in ["*", ">", "a.*.b", "a.>"] {
            assert!(check_pattern(pattern).is_ok() && check_topic(pattern).is_err(), "{pattern}");
        }
        assert_eq!((literal("a.*.b"), literal(">"), literal("a.b")), ("a.", "", "a.b"));
    }

    #[test]
    fn places_are_read_as_they_are_written() {
        assert_eq!(start(&cursor(17, Serial(8))), Ok(Start::At(17, Serial(8))));
        let spot = Spot { index: Index(412), ordinal: 3 };
        assert_eq!(start_among(&cursor_among(spot, Index(980))), Ok(StartAmong::At(spot, Index(980))));
        assert_eq!(start_among("412.3"), Ok(StartAmong::At(spot, Index(412))));
        assert_eq!(start("17"), Ok(Start::Offset(17)));
        for text in ["", "x", "17@", "@8", "-1", "412.3"] {
            assert!(start(text).is_err(), "{text:?}");
        }
        for text in ["", "x", "17", "17@8", "4.", "4.1@", "4.1@x"] {
            assert!(start_among(text).is_err(), "{text:?}");
        }
    }
}
