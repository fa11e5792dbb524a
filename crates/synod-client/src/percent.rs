//! Percent-encoding of the parts of an address. Public only for the other crates of Synod.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};

const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');

/// Percent-encodes everything that is not unreserved (RFC 3986, section 2.3).
pub fn encode(text: &str) -> String {
    utf8_percent_encode(text, RESERVED).to_string()
}

/// Decodes a part of an address; `None` if it is not valid.
pub fn decode(part: &str) -> Option<String> {
    let is_escape = |rest: &str| rest.bytes().take(2).filter(u8::is_ascii_hexdigit).count() == 2;
    let text = percent_decode_str(part).decode_utf8().ok()?;
    part.split('%').skip(1).all(is_escape).then(|| text.into_owned())
}

/// Appends query parameters to a path that has none.
pub(crate) fn append_query<'p>(path: &mut String, pairs: impl Iterator<Item = (&'p str, impl AsRef<str>)>) {
    for (n, (name, value)) in pairs.enumerate() {
        path.push(if n == 0 { '?' } else { '&' });
        path.push_str(&format!("{}={}", encode(name), encode(value.as_ref())));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_name_can_be_encoded_in_an_address() {
        for name in ["work", "a b/c?d=1&e", "é%"] {
            assert_eq!(decode(&encode(name)).as_deref(), Some(name));
        }
        assert_eq!((decode("%"), decode("%zz")), (None, None));
    }
}
