//! Decodes text files. A byte-order mark selects UTF-8 or UTF-16; without one, the text is UTF-8.
//!
//! No encoding is guessed. Text has no zero bytes, so UTF-16 without a mark and UTF-32 are errors, like a code page.

use std::borrow::Cow;

/// Decodes `bytes` without their byte-order mark.
///
/// An error is the second half of a sentence that begins with the file's name.
pub fn decode(bytes: &[u8]) -> Result<Cow<'_, str>, String> {
    let text = match bytes {
        [0xff, 0xfe, rest @ ..] => utf16(rest, u16::from_le_bytes)?,
        [0xfe, 0xff, rest @ ..] => utf16(rest, u16::from_be_bytes)?,
        [0xef, 0xbb, 0xbf, rest @ ..] | rest => utf8(rest)?,
    };
    if text.contains('\0') { Err(ZERO.to_owned()) } else { Ok(text) }
}

const ZERO: &str = "has zero bytes, as in binary data, UTF-32, or UTF-16 without a byte-order mark";

fn utf8(bytes: &[u8]) -> Result<Cow<'_, str>, String> {
    str::from_utf8(bytes).map(Cow::Borrowed).map_err(|error| match bytes.split_at(error.valid_up_to()) {
        (good, [byte, ..]) if !bytes.contains(&0) => {
            format!("is not UTF-8: byte 0x{byte:02X} in line {}", good.split(|byte| *byte == b'\n').count())
        }
        _ => ZERO.to_owned(),
    })
}

fn utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> Result<Cow<'static, str>, &'static str> {
    let (pairs, odd) = bytes.as_chunks();
    let text = String::from_utf16(&pairs.iter().copied().map(unit).collect::<Vec<_>>());
    text.ok()
        .filter(|_| odd.is_empty())
        .map(Cow::Owned)
        .ok_or("has the byte-order mark of UTF-16, but half of a character is missing")
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = "{\"title\":\"naïve 日本 😀\"}\r\n";

    fn wide(text: &str, bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(bytes).collect()
    }

    #[test]
    fn every_marked_encoding_gives_the_same_text() {
        let marked = format!("\u{feff}{TEXT}");
        for bytes in
            [TEXT.into(), wide(&marked, u16::to_le_bytes), wide(&marked, u16::to_be_bytes), marked.into()]
        {
            assert_eq!(decode(&bytes).as_deref(), Ok(TEXT), "{bytes:02x?}");
        }
        assert_eq!(decode(b"").as_deref(), Ok(""));
    }

    #[test]
    fn utf16_without_a_mark_and_utf32_are_errors() {
        for text in ["{}", TEXT] {
            let utf32 = |bytes: fn(u32) -> [u8; 4]| -> Vec<u8> {
                format!("\u{feff}{text}").chars().map(u32::from).flat_map(bytes).collect()
            };
            for bytes in [
                wide(text, u16::to_le_bytes),
                wide(text, u16::to_be_bytes),
                utf32(u32::to_le_bytes),
                utf32(u32::to_be_bytes),
            ] {
                assert_eq!(decode(&bytes).unwrap_err(), ZERO, "{bytes:02x?}");
            }
        }
    }

    #[test]
    fn an_error_names_the_place_or_the_damage() {
        assert_eq!(decode(b"a\nna\xefve").unwrap_err(), "is not UTF-8: byte 0xEF in line 2");
        for cut in [&b"\xff\xfea"[..], b"\xff\xfe\x3d\xd8"] {
            assert!(decode(cut).unwrap_err().ends_with("half of a character is missing"));
        }
    }
}
