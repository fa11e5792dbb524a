//! Defines which names are allowed: the one check for all names, from every API.
//!
//! Agents, principals, queues, keys and everything else are identified by name alone, so two names that look the same must not both come into use.
//! A new name is refused when it
//!
//! - begins or ends with white space, which HTTP headers and forms remove,
//! - contains white space other than a plain space,
//! - contains an invisible character: zero width, soft hyphens, text direction marks, variation selectors,
//! - is not in Unicode's composed form (NFC): `é` as one character and as `e` with a combining accent look the same.
//!
//! Names that were in use before this check existed stay valid; so callers look a name up first, and call [`check_new`] only when it does not exist.
//!
//! Allowed on purpose: similar letters of different scripts (`a` and Cyrillic `а`), and names that differ in case or in inner spaces.

use crate::refusal::{Refusal, invalid};
use crate::rules::Rules;
use unicode_normalization::{UnicodeNormalization, is_nfc};

/// The longest name, in bytes.
pub const NAME_MAX: usize = 200;

/// Checks a name: 1 to 200 bytes of text without control characters.
pub fn check_name(what: &str, name: &str) -> Result<(), Refusal> {
    if name.is_empty() || name.len() > NAME_MAX {
        return Err(invalid(format!("the {what} name has {} bytes; use 1 to {NAME_MAX}", name.len())));
    }
    if name.chars().any(char::is_control) {
        return Err(invalid(format!("the {what} name contains a control character; remove it")));
    }
    Ok(())
}

/// Checks the name of something new, which also must not look like another name.
pub fn check_new(rules: Rules, what: &str, name: &str) -> Result<(), Refusal> {
    check_name(what, name)?;
    check_clear(rules, what, name)
}

/// Refuses a text that looks like another one.
pub fn check_clear(rules: Rules, what: &str, name: &str) -> Result<(), Refusal> {
    match unclear(name).filter(|_| rules.refuses_lookalikes()) {
        Some(why) => Err(invalid(format!("the {what} name `{}` {why}", name.escape_debug()))),
        None => Ok(()),
    }
}

/// Why a name could be mistaken for another, and how to correct it.
pub fn unclear(name: &str) -> Option<&'static str> {
    if name.bytes().all(|byte| byte.is_ascii_graphic()) {
        return None;
    }
    let strange = |c: char| c.is_whitespace() && c != ' ';
    Some(match name {
        _ if name.trim() != name => "begins or ends with a space; remove it",
        _ if name.contains(strange) => "contains a special space character; use a plain space",
        _ if name.contains(is_ignored) => "contains an invisible character; remove it",
        _ if !is_nfc(name) => "is not in composed form (NFC); normalise it",
        _ => return None,
    })
}

/// A path in composed form, because file systems return the same name in either form.
pub fn composed(text: &str) -> String {
    text.nfc().collect()
}

/// Invisible characters: those with Unicode's property `Default_Ignorable_Code_Point`.
fn is_ignored(c: char) -> bool {
    matches!(c,
        '\u{ad}' | '\u{34f}' | '\u{61c}' | '\u{115f}'..='\u{1160}' | '\u{17b4}'..='\u{17b5}' | '\u{180b}'..='\u{180f}'
        | '\u{200b}'..='\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2060}'..='\u{206f}' | '\u{3164}' | '\u{fe00}'..='\u{fe0f}'
        | '\u{feff}' | '\u{ffa0}' | '\u{fff0}'..='\u{fff8}' | '\u{1bca0}'..='\u{1bca3}' | '\u{1d173}'..='\u{1d17a}'
        | '\u{e0000}'..='\u{e0fff}')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_looks_the_same_is_refused() {
        for name in [
            "heron ",
            " heron",
            "heron\u{a0}",
            "he ron\u{2003}x",
            "he\u{a0}ron",
            "he\u{200b}ron",
            "heron\u{200d}",
            "\u{202e}noreh",
            "he\u{2066}ron",
            "\u{feff}heron",
            "he\u{ad}ron",
            "jose\u{301}",
            "\u{1112}\u{1161}\u{11ab}",
        ] {
            assert!(check_new(Rules::V0_2, "agent", name).is_err(), "{name:?}");
            assert!(
                check_new(Rules::V0_1, "agent", name).is_ok(),
                "{name:?} accepted under version 1 of the rules"
            );
        }
        for name in ["heron", "the heron", "josé", "한", "цапля", "鷺", "orders/eu.new", "🐦", "ẹ\u{301}"]
        {
            assert!(check_new(Rules::V0_2, "agent", name).is_ok(), "{name:?}");
        }
        assert_eq!(composed("U\u{308}bung.md"), "Übung.md");
    }
}
