//! Helpers for JSON that has no type: files of other programs, and replies that are shown whole.

use serde_json::Value;
use synod_client::verbs::Field;
use synod_client::{Error, Fault};

/// Reads a reply that arrived as JSON, or a part of one.
pub(crate) fn typed<T: Field>(reply: impl Into<Value>) -> Result<T, Error> {
    T::read(reply.into()).map_err(|name| Fault::Answer(format!("the reply has no `{name}`")).into())
}

/// The items of a JSON list; empty for any other value.
pub(crate) fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}
