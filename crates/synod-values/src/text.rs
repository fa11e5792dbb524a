//! Decodes text files: UTF-8 or UTF-16, with or without a byte-order mark.
//!
//! ```text
//!   EF BB BF …                 UTF-8; the mark is removed
//!   FF FE … · FE FF …          UTF-16, as PowerShell's `>` writes it
//!   7B 00 22 00 …              UTF-16 without a mark: every second byte is zero
//!   anything else              UTF-8, byte for byte
//! ```
//!
//! Legacy code pages cannot be told apart, so they are not guessed.

use std::borrow::Cow;

/// Decodes `bytes` without their byte-order mark.
///
/// An error is the second half of a sentence that begins with the file's name.
pub fn decode(bytes: &[u8]) -> Result<Cow<'_, str>, String> {
    match bytes {
        [0xff, 0xfe, 0, 0, ..] | [0, 0, 0xfe, 0xff, ..] => Err("is UTF-32".to_owned()),
        [0xff, 0xfe, rest @ ..] => utf16(rest, u16::from_le_bytes).ok_or_else(|| broken(rest)),
        [0xfe, 0xff, rest @ ..] => utf16(rest, u16::from_be_bytes).ok_or_else(|| broken(rest)),
        _ => {
            let text = bytes.strip_prefix(b"\xef\xbb\xbf").unwrap_or(bytes);
            unmarked(text).map_or_else(|| utf8(text), Ok)
        }
    }
}

/// Whether bytes that are not UTF-8 are probably text in a legacy code page: they contain no control characters.
pub fn is_code_page(bytes: &[u8]) -> bool {
    std::str::from_utf8(bytes).is_err()
        && bytes.iter().all(|byte| !byte.is_ascii_control() || byte.is_ascii_whitespace())
}

fn utf8(bytes: &[u8]) -> Result<Cow<'_, str>, String> {
    std::str::from_utf8(bytes).map(Cow::Borrowed).map_err(|error| {
        let (good, rest) = bytes.split_at(error.valid_up_to());
        let line = good.iter().filter(|byte| **byte == b'\n').count() + 1;
        let byte = rest.first().copied().unwrap_or_default();
        format!("is not UTF-8: byte 0x{byte:02X} in line {line}")
    })
}

/// Decodes UTF-16 without a mark: it begins with an ASCII character, and most of the other halves of the characters are zero.
fn unmarked(bytes: &[u8]) -> Option<Cow<'_, str>> {
    let zeros = |at: usize| bytes.iter().skip(at).step_by(2).filter(|byte| **byte == 0).count();
    match bytes {
        [1..=0x7f, 0, _, _, ..] if zeros(0) < zeros(1) => utf16(bytes, u16::from_le_bytes),
        [0, 1..=0x7f, _, _, ..] if zeros(1) < zeros(0) => utf16(bytes, u16::from_be_bytes),
        _ => None,
    }
}

/// `None` for bytes that are not text: half a character, or control characters.
fn utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> Option<Cow<'static, str>> {
    let units = bytes.chunks(2).map(|pair| pair.try_into().ok().map(unit)).collect::<Option<Vec<u16>>>()?;
    let text = String::from_utf16(&units).ok()?;
    let is_text = text.chars().all(|c| !c.is_control() || c.is_whitespace());
    is_text.then_some(Cow::Owned(text))
}

fn broken(bytes: &[u8]) -> String {
    let why = if bytes.len() % 2 == 1 { "it ends in the middle of a character" } else { "it is damaged" };
    format!("begins like UTF-16, but {why}")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn wide(text: &str, bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(bytes).collect()
    }

    #[test]
    fn every_unicode_encoding_gives_the_same_text() {
        let text = "{\"title\":\"naïve 日本 😀\"}\r\n";
        let (le, be) = (wide(text, u16::to_le_bytes), wide(text, u16::to_be_bytes));
        for bytes in [
            text.as_bytes().to_vec(),
            [b"\xef\xbb\xbf", text.as_bytes()].concat(),
            [b"\xff\xfe", &*le].concat(),
            [b"\xfe\xff", &*be].concat(),
            le,
            be,
        ] {
            assert_eq!(decode(&bytes).as_deref(), Ok(text), "{bytes:02x?}");
        }
    }

    #[test]
    fn other_bytes_are_left_alone() {
        for text in ["", "1", "a\0", "one\0two\0", "\u{1}\0\u{2}\0", "a\0\0\0"] {
            assert_eq!(decode(text.as_bytes()).as_deref(), Ok(text));
        }
    }

    #[test]
    fn an_error_names_the_encoding_or_the_place() {
        for (bytes, expected) in [
            (&b"a\nna\xefve"[..], "is not UTF-8: byte 0xEF in line 2"),
            (b"\xff\xfe\0\0a\0\0\0", "is UTF-32"),
            (b"\xff\xfea", "begins like UTF-16, but it ends in the middle of a character"),
        ] {
            assert_eq!(decode(bytes).unwrap_err(), expected);
        }
        assert!(is_code_page(b"na\xefve\r\n"));
        assert!(!is_code_page(b"\x89PNG\r\n\x1a\n") && !is_code_page("naïve".as_bytes()));
    }
}
