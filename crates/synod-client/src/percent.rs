//! Percent-encoding of the parts of an address. Public only for the other crates of Synod.

use std::fmt::Write;

/// Percent-encodes everything that is not unreserved (RFC 3986, section 2.3).
pub fn encode(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for byte in text.bytes() {
        match byte {
            b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' | b'-' | b'.' | b'_' | b'~' => out.push(byte as char),
            _ => write!(out, "%{byte:02X}").expect("writing to a string"),
        }
    }
    out
}

/// Decodes a part of an address; `None` if it is not valid.
pub fn decode(part: &str) -> Option<String> {
    let (mut out, mut bytes) = (Vec::new(), part.bytes());
    while let Some(byte) = bytes.next() {
        out.push(match byte {
            b'%' => {
                let pair = [bytes.next()?, bytes.next()?];
                u8::from_str_radix(std::str::from_utf8(&pair).ok()?, 16).ok()?
            }
            byte => byte,
        });
    }
    String::from_utf8(out).ok()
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
