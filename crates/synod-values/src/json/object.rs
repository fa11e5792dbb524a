//! A JSON object whose members are parsed later, and which has no duplicate members.
//!
//! Most JSON parsers keep the last of two equal members, which would silently drop a value that the client sent.

use serde::de::{Deserialize, Deserializer, Error, MapAccess, Visitor};
use serde_json::value::RawValue;
use std::borrow::Cow;
use std::fmt;

/// No record has so many members.
const MEMBERS_MAX: usize = 8_192;

/// A JSON string, which is copied only if it has escapes.
#[derive(Debug, serde::Deserialize)]
pub struct Text<'j>(#[serde(borrow)] pub Cow<'j, str>);

/// The members as raw text, sorted by name.
#[derive(Debug)]
pub struct Object<'j>(Vec<(Text<'j>, &'j RawValue)>);

impl<'j> Object<'j> {
    /// Names and values.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = (&str, &'j RawValue)> {
        self.0.iter().map(|(name, raw)| (&*name.0, *raw))
    }

    /// Searches all members: a command has few.
    pub fn get(&self, name: &str) -> Option<&'j RawValue> {
        self.iter().find(|(own, _)| *own == name).map(|(_, raw)| raw)
    }
}

impl<'j> Deserialize<'j> for Object<'j> {
    fn deserialize<D: Deserializer<'j>>(from: D) -> Result<Self, D::Error> {
        from.deserialize_map(Members)
    }
}

struct Members;

impl<'j> Visitor<'j> for Members {
    type Value = Object<'j>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'j>>(self, mut map: A) -> Result<Object<'j>, A::Error> {
        let mut members: Vec<(Text<'j>, &RawValue)> = Vec::new();
        while let Some(member) = map.next_entry()? {
            if members.len() == MEMBERS_MAX {
                return Err(A::Error::custom("it has too many members"));
            }
            members.push(member);
        }
        members.sort_unstable_by(|(a, _), (b, _)| a.0.cmp(&b.0));
        match members.windows(2).find(|two| two[0].0.0 == two[1].0.0) {
            Some(two) => Err(A::Error::custom(format_args!("duplicate member `{}`", two[0].0.0))),
            None => Ok(Object(members)),
        }
    }
}
