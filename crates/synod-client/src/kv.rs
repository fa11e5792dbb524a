//! Key-value state with conditional writes.

use crate::error::Error;
use crate::options::options;
use crate::verbs::handles::Kv;
use crate::verbs::{Verb as _, kv};
use serde_json::Value;

options! {
    /// The condition of a put, and how long the value is kept. By default there is no condition, and the value is kept permanently.
    Put of kv::Put {
        /// Only if the key has this revision.
        if_revision: Option<u64>,
        /// Only if the key does not exist.
        if_absent: bool,
        /// Removes the value after this many milliseconds.
        ttl_ms: Option<u64>,
    }
}

impl Put {
    /// The fields of `kv.put`, for [`Space::call`](crate::Space::call) or a transaction.
    pub fn fields(&self, key: &str, value: &Value) -> Value {
        kv::Put { key: key.into(), value: value.clone(), ..self.verb() }.json()
    }
}

impl Kv<'_> {
    /// Returns an object with `value` and `revision`; `None` when the key does not exist.
    ///
    /// For the exact text of the value use [`text_of`](crate::text_of)`(&found, "value")`.
    pub async fn get(&self, key: &str) -> Result<Option<Value>, Error> {
        match self.space.ask(&kv::Get { key: key.into() }).await {
            Ok(found) => Ok(Some(found)),
            Err(error) if error.is("not_found") => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Puts a value under a condition and returns its revision. A failed condition is refused as `conflict`, with the current revision and value.
    pub async fn put_with(&self, key: &str, value: &Value, put: &Put) -> Result<u64, Error> {
        let put = kv::Put { key: key.into(), value: value.clone(), ..put.verb() };
        Ok(self.space.send(&put).await?.revision)
    }
}
