//! JSON pointers (RFC 6901) into JSON text, without converting its numbers.

use serde_json::value::RawValue;
use std::collections::BTreeMap;

/// The JSON text at a pointer; `None` if there is none. Fails on invalid JSON.
pub fn at<'j>(json: &'j RawValue, pointer: &str) -> Result<Option<&'j str>, serde_json::Error> {
    let mut here = json.get();
    for part in pointer.split('/').skip(1) {
        let name = part.replace("~1", "/").replace("~0", "~");
        let next = match here.as_bytes().first() {
            Some(b'{') => serde_json::from_str::<BTreeMap<String, &RawValue>>(here)?.remove(&name),
            Some(b'[') => {
                let nth: Option<usize> =
                    name.parse().ok().filter(|_| name == "0" || !name.starts_with(['0', '+']));
                nth.and_then(|nth| synod_core::json::items(here)?.nth(nth))
            }
            _ => None,
        };
        match next {
            Some(next) => here = next.get(),
            None => return Ok(None),
        }
    }
    Ok(Some(here))
}

/// The members of an object; `None` for any other value.
pub fn members(json: &RawValue) -> Option<BTreeMap<String, &RawValue>> {
    serde_json::from_str(json.get()).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pointer_returns_the_original_text() {
        let json = r#"{"a":{"b":[1,12345678901234567890.10,{"c/d":"x","m~n":null}]},"":0}"#;
        let json: &RawValue = serde_json::from_str(json).unwrap();
        for (pointer, found) in [
            ("/a/b/1", Some("12345678901234567890.10")),
            ("/a/b/2/c~1d", Some("\"x\"")),
            ("/a/b/2/m~0n", Some("null")),
            ("/", Some("0")),
            ("/a/b/3", None),
            ("/a/b/01", None),
            ("/a/b/+1", None),
            ("/a/x/y", None),
            ("/a/b/1/x", None),
        ] {
            assert_eq!(at(json, pointer).unwrap(), found, "{pointer}");
        }
        assert_eq!(at(json, "").unwrap(), Some(json.get()));
        assert_eq!(members(json).unwrap().len(), 2);
    }
}
