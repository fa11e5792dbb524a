//! Reads the members of an object by the rules of ProtoJSON. Errors name the member.

use crate::error::RpcError;
use serde::Deserialize;
use serde_json::value::RawValue;
use synod_values::json::{self, Object};

/// The longest identifier, in bytes.
const ID_MAX: usize = 200;
/// The most items in a list.
pub(crate) const ITEMS_MAX: usize = 1_000;

/// An object whose members are still text. One that is missing has no members.
#[derive(Default)]
pub(crate) struct Fields<'j>(Option<Object<'j>>);

pub(crate) fn wrong(name: &str, kind: &str) -> RpcError {
    RpcError::params(format!("`{name}` must be {kind}"))
}

/// The error for a missing member.
pub(crate) fn required<T>(value: Option<T>, name: &str) -> Result<T, RpcError> {
    value.ok_or_else(|| RpcError::params(format!("`{name}` is missing")))
}

impl<'j> Fields<'j> {
    pub fn of(json: &'j RawValue) -> Option<Fields<'j>> {
        serde_json::from_str(json.get()).ok().map(|object| Fields(Some(object)))
    }

    pub fn iter(&self) -> impl Iterator<Item = (&str, &'j RawValue)> {
        self.0.iter().flat_map(Object::iter)
    }

    /// Whether it has no members but these.
    pub fn has_only(&self, names: &[&str]) -> bool {
        self.iter().all(|(own, _)| names.iter().any(|name| is_named(own, name)))
    }

    /// A member, even if it is null.
    pub fn any(&self, name: &str) -> Option<&'j RawValue> {
        self.iter().find(|(own, _)| is_named(own, name)).map(|(_, raw)| raw)
    }

    /// A member, unless it is null.
    pub fn raw(&self, name: &str) -> Option<&'j RawValue> {
        self.any(name).filter(|raw| raw.get() != "null")
    }

    pub fn get<T: Deserialize<'j>>(&self, name: &str, kind: &str) -> Result<Option<T>, RpcError> {
        self.raw(name).map(|raw| serde_json::from_str(raw.get()).map_err(|_| wrong(name, kind))).transpose()
    }

    pub fn object(&self, name: &str) -> Result<Fields<'j>, RpcError> {
        self.get(name, "an object").map(Fields)
    }

    pub fn flag(&self, name: &str) -> Result<Option<bool>, RpcError> {
        self.get(name, "true or false")
    }

    /// A text, unless it is empty.
    pub fn text(&self, name: &str) -> Result<Option<String>, RpcError> {
        Ok(self.get::<String>(name, "a text")?.filter(|text| !text.is_empty()))
    }

    pub fn id(&self, name: &str) -> Result<Option<String>, RpcError> {
        match self.text(name)? {
            Some(id) if id.len() > ID_MAX => {
                Err(RpcError::params(format!("`{name}` has over {ID_MAX} bytes")))
            }
            id => Ok(id),
        }
    }

    /// A whole number, which may be written as a text or as a float.
    pub fn number(&self, name: &str) -> Result<Option<u64>, RpcError> {
        let read = |raw: &RawValue| {
            let number = raw.get().trim_matches('"').parse::<f64>().ok();
            number.filter(|it| *it >= 0.0 && it.fract() == 0.0).map(|it| it as u64)
        };
        self.raw(name).map(|raw| read(raw).ok_or_else(|| wrong(name, "a whole number from 0"))).transpose()
    }

    /// The items of a member, if it is a list.
    pub fn items(&self, name: &str) -> impl Iterator<Item = &'j RawValue> + use<'j> {
        self.raw(name).and_then(|raw| json::items(raw.get())).into_iter().flatten()
    }

    pub fn texts(&self, name: &str) -> Result<Vec<String>, RpcError> {
        match self.items(name).nth(ITEMS_MAX) {
            Some(_) => Err(wrong(name, "a shorter list")),
            None => Ok(self.get(name, "a list of texts")?.unwrap_or_default()),
        }
    }
}

/// Whether a member has this name, or the one that Protocol Buffers have for it.
fn is_named(own: &str, name: &str) -> bool {
    let snake = |c: char| c.is_ascii_uppercase().then_some('_').into_iter().chain([c.to_ascii_lowercase()]);
    own == name || own.chars().eq(name.chars().flat_map(snake))
}
