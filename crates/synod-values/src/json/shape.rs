//! Looks into JSON text without building a tree, which can take a hundred times its bytes.

use serde::Deserialize;
use serde_json::value::RawValue;

/// The size of the tree of a JSON text.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Shape {
    /// How deep its lists and objects are nested.
    pub depth: usize,
    /// How many items and members they have. An empty one counts as one.
    pub nodes: usize,
}

impl Shape {
    /// Measures a text, which need not be valid.
    pub fn of(json: &str) -> Shape {
        let (mut shape, mut depth, mut is_quoted, mut bytes) =
            (Shape::default(), 0usize, false, json.bytes());
        while let Some(byte) = bytes.next() {
            match byte {
                b'"' => is_quoted = !is_quoted,
                b'\\' if is_quoted => drop(bytes.next()),
                _ if is_quoted => {}
                b'{' | b'[' => {
                    depth += 1;
                    shape = Shape { depth: shape.depth.max(depth), nodes: shape.nodes + 1 };
                }
                b'}' | b']' => depth = depth.saturating_sub(1),
                b',' => shape.nodes += 1,
                _ => {}
            }
        }
        shape
    }
}

/// How many more nodes of payloads may become a tree.
#[derive(Debug)]
pub struct Allowance(usize);

impl Default for Allowance {
    /// A few megabytes at worst.
    fn default() -> Allowance {
        Allowance(8_192)
    }
}

impl Allowance {
    /// Whether this text may be parsed. If so, it is counted.
    pub fn takes(&mut self, json: &str) -> bool {
        let Shape { depth, nodes } = Shape::of(json);
        let fits = nodes <= self.0 && depth <= 100;
        self.0 -= if fits { nodes } else { 0 };
        fits
    }
}

/// Checks that bytes are JSON. Other crates get their parser of bytes from here, where it is optimised.
#[inline(never)]
pub fn raw(bytes: &[u8]) -> serde_json::Result<&RawValue> {
    serde_json::from_slice(bytes)
}

/// The items of valid JSON, one at a time; `None` if it is no list.
pub fn items(json: &str) -> Option<impl Iterator<Item = &RawValue>> {
    let mut rest = json.trim_start().strip_prefix('[')?.trim_start();
    Some(std::iter::from_fn(move || {
        let mut next = Some(serde_json::Deserializer::from_str(rest)).filter(|_| !rest.starts_with(']'))?;
        let item = <&RawValue>::deserialize(&mut next).ok()?;
        rest = rest[item.get().len()..].trim_start_matches([',', ' ', '\t', '\r', '\n']);
        Some(item)
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn strings_hide_their_brackets() {
        let json = r#" [ 1.0 , "[,\"\\" ,{"a":[[],2]}] "#;
        assert_eq!(Shape::of(json), Shape { depth: 4, nodes: 7 });
        assert!(items(json).unwrap().map(RawValue::get).eq(["1.0", r#""[,\"\\""#, r#"{"a":[[],2]}"#]));
        assert!(items("[ ]").unwrap().next().is_none() && items("{}").is_none());
    }
}
