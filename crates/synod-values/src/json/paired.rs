//! Texts that were cut within a character.
//!
//! JavaScript counts UTF-16 units, so a program that shortens a text can leave half of an emoji: `"\\ud83d"`.
//! That is JSON by its grammar, but most parsers refuse it, and with it the whole message around it.

use memchr::memmem;
use std::borrow::Cow;

/// Replaces every unpaired surrogate in a JSON text with `\ufffd`, the character for what cannot be shown.
pub fn paired(json: &str) -> Cow<'_, str> {
    let has = |escape: &str| memmem::find(json.as_bytes(), escape.as_bytes()).is_some();
    if memchr::memchr(b'\\', json.as_bytes()).is_none() || !has("\\ud") && !has("\\uD") {
        return json.into();
    }
    let unit = |text: &str| u16::from_str_radix(text.strip_prefix("\\u")?.get(..4)?, 16).ok();
    let (mut out, mut rest) = (String::with_capacity(json.len()), json);
    while let Some(at) = rest.find('\\') {
        out.push_str(&rest[..at]);
        rest = &rest[at..];
        let next = rest.get(6..).and_then(unit);
        let (escape, len) = match unit(rest) {
            Some(0xd800..=0xdbff) if matches!(next, Some(0xdc00..=0xdfff)) => (&rest[..12], 12),
            Some(0xd800..=0xdfff) => ("\\ufffd", 6),
            _ => {
                let len = 1 + rest[1..].chars().next().map_or(0, char::len_utf8);
                (&rest[..len], len)
            }
        };
        out.push_str(escape);
        rest = &rest[len..];
    }
    (out + rest).into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_halves_of_characters_are_replaced() {
        for (json, whole) in [
            (r#""\ud83d\ude00 \\ud83d \ud83d""#, r#""\ud83d\ude00 \\ud83d \ufffd""#),
            (r#""\uD83D\ud83d\ude00\ude00\n""#, r#""\ufffd\ud83d\ude00\ufffd\n""#),
            (r#"{"é":"\u00e9"}"#, r#"{"é":"\u00e9"}"#),
        ] {
            assert_eq!(paired(json), whole);
            serde_json::from_str::<serde_json::Value>(&paired(json)).unwrap();
        }
    }
}
