//! Every command and query as a struct, and every reply. Generated from the catalogue.
//!
//! ```no_run
//! # async fn example(heron: synod_client::Agent) -> Result<(), synod_client::Error> {
//! use synod_client::verbs::{kv, queue};
//! // With the usual arguments: a method.
//! heron.queue().retry(&[7, 8]).await?;
//! // With all fields: the struct.
//! let finish = queue::Finish { task: 7, fence: 9, then_claim: Some(1), ..Default::default() };
//! let next = heron.send(&finish).await?.tasks;
//! // Several, all or nothing.
//! let put = kv::Put { key: "last".into(), value: 7.into(), ..Default::default() };
//! heron.txn().with(&finish).with(&put).send().await?;
//! # let _ = next; Ok(())
//! # }
//! ```
//!
//! A later release may add fields to any struct: build it with `..Default::default()`, and match it with `..`.
//! Fields that are `None`, false or an empty list are not sent.
//! To send bytes that are not JSON, use [`Space::call`](crate::Space::call) with `body_base64`.

use crate::error::{Error, missing};
use crate::space::Space;
use crate::wire::Boxed;
use serde_json::{Map, Value};
use std::ops::Deref;

/// A command or query.
pub trait Verb: Field {
    /// The name of the state machine, such as `queue`.
    const MACHINE: &'static str;
    /// The name of the command or query, such as `push`.
    const VERB: &'static str;
    /// The type of the reply.
    type Reply: Field;

    /// The fields as JSON, for [`Space::call`](crate::Space::call) or a transaction.
    fn json(&self) -> Value {
        self.write().unwrap_or_default()
    }
}

/// A type that can be a field of a command or a reply.
pub trait Field: Sized {
    /// The value as JSON; `None` when it is not sent.
    fn write(&self) -> Option<Value>;

    /// Reads the value; a missing one is null. Fails with the name of the member that is missing or has the wrong type.
    fn read(value: Value) -> Result<Self, &'static str>;

    /// Takes the field `name` out of a record and reads it.
    fn take(record: &mut Map<String, Value>, name: &'static str) -> Result<Self, &'static str> {
        let value = record.get_mut(name).map(Value::take).unwrap_or_default();
        Self::read(value).map_err(|inner| if inner.is_empty() { name } else { inner })
    }
}

/// A payload: any JSON that an agent has sent. Dereferences to its [`Value`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Payload {
    /// The value; null when there is no payload, or when it is not JSON.
    pub value: Value,
    /// The bytes of a payload that is not JSON, as base64.
    pub base64: Option<String>,
    /// Whether the payload was redacted.
    pub redacted: bool,
    text: Option<String>,
}

impl Payload {
    /// The JSON text, byte for byte as it was sent: `1.10` stays `1.10`.
    pub fn text(&self) -> String {
        self.text.clone().unwrap_or_else(|| self.value.to_string())
    }
}

impl Deref for Payload {
    type Target = Value;
    fn deref(&self) -> &Value {
        &self.value
    }
}

impl Field for Payload {
    fn write(&self) -> Option<Value> {
        Some(self.text.as_deref().map_or_else(|| self.value.clone(), synod_values::json::exact))
    }

    fn read(value: Value) -> Result<Self, &'static str> {
        Ok(Payload { value, ..Payload::default() })
    }

    fn take(record: &mut Map<String, Value>, name: &'static str) -> Result<Self, &'static str> {
        let mut part = |end: &str| record.remove(&format!("{name}{end}")).unwrap_or_default();
        Ok(Payload {
            value: part(""),
            base64: Field::read(part("_base64"))?,
            redacted: Field::read(part("_redacted"))?,
            text: Field::read(part("_json"))?,
        })
    }
}

/// A reply with its place in the log.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Stamped<T = ()> {
    /// The index of the command, or the newest one that the answer to a query reflects.
    pub index: u64,
    /// The time of the space for the answer to a query, in milliseconds since 1970.
    pub time: Option<u64>,
    /// The reply.
    pub reply: T,
}

impl<T: Field> Field for Stamped<T> {
    fn write(&self) -> Option<Value> {
        self.reply.write()
    }

    fn read(value: Value) -> Result<Self, &'static str> {
        let (index, time) = (value["index"].as_u64().ok_or("index")?, value["time"].as_u64());
        Ok(Stamped { index, time, reply: T::read(value)? })
    }
}

/// Implements [`Field`] for types with a direct equivalent in JSON.
macro_rules! fields {
    ($($kind:ty: $value:ident => $read:expr, $this:ident => $write:expr;)*) => {$(
        impl Field for $kind {
            fn write(&self) -> Option<Value> {
                let $this = self;
                $write
            }
            fn read($value: Value) -> Result<Self, &'static str> {
                $read.ok_or("")
            }
        }
    )*};
}

fields! {
    (): _value => Some(()), _this => None;
    bool: value => value.as_bool().or(value.is_null().then_some(false)), this => this.then_some(true.into());
    u8: value => value.as_u64().and_then(|n| n.try_into().ok()), this => Some((*this).into());
    u16: value => value.as_u64().and_then(|n| n.try_into().ok()), this => Some((*this).into());
    u64: value => value.as_u64(), this => Some((*this).into());
    i64: value => value.as_i64(), this => Some((*this).into());
    String: value => if let Value::String(text) = value { Some(text) } else { None }, this => Some(this.as_str().into());
    Value: value => Some(value), this => Some(this.clone());
}

impl<T: Field> Field for Option<T> {
    fn write(&self) -> Option<Value> {
        self.as_ref()?.write()
    }

    fn read(value: Value) -> Result<Self, &'static str> {
        if value.is_null() { Ok(None) } else { T::read(value).map(Some) }
    }
}

impl<T: Field> Field for Vec<T> {
    fn write(&self) -> Option<Value> {
        (!self.is_empty()).then(|| self.iter().filter_map(T::write).collect())
    }

    fn read(value: Value) -> Result<Self, &'static str> {
        match value {
            Value::Null => Ok(Vec::new()),
            Value::Array(items) => items.into_iter().map(T::read).collect(),
            _ => Err(""),
        }
    }
}

/// Declares a struct for a JSON object.
///
/// A member with another name in JSON has that name after its own. A member with `| default` may be missing, and is not sent when it has its default.
macro_rules! record {
    ($about:literal $name:ident { $($field:ident $($word:literal)?: $kind:ty $(| $or:ident)? = $doc:literal,)* }) => {
        #[doc = $about]
        #[derive(Clone, Debug, Default, PartialEq, Eq)]
        pub struct $name { $(#[doc = $doc] pub $field: $kind,)* }

        impl Field for $name {
            #[inline]
            #[allow(unused_mut)]
            fn write(&self) -> Option<Value> {
                let mut record = Map::new();
                $(put(&mut record, word!($field $($word)?), written!(self.$field $($or)?));)*
                Some(Value::Object(record))
            }

            #[inline]
            #[allow(unused_variables)]
            fn read(mut value: Value) -> Result<Self, &'static str> {
                let record = value.as_object_mut().ok_or("")?;
                Ok($name { $($field: taken!(Field::take(record, word!($field $($word)?)) $(, $or)?),)* })
            }
        }
    };
}

/// Declares a struct for something that a node leases to an agent: its typed members, the whole object, and its payloads.
macro_rules! handed {
    ($about:literal $name:ident $whole:ident
        { $($field:ident $($word:literal)?: $kind:ty $(| $or:ident)? = $doc:literal,)* }
        { $($payload:ident $text:ident = $said:literal,)* }) => {
        #[doc = $about]
        #[derive(Clone, Debug, Default, PartialEq, Eq)]
        pub struct $name {
            $(#[doc = $doc] pub $field: $kind,)*
            /// The whole object as the node sent it.
            pub $whole: Value,
        }

        impl $name {
            /// Reads the object as the node sends it.
            pub fn read($whole: Value) -> Result<$name, Error> {
                read($whole)
            }

            $(#[doc = $said]
            ///
            /// Null when there is none, or when it is not JSON; the whole object then has it as base64.
            pub fn $payload(&self) -> &Value {
                &self.$whole[stringify!($payload)]
            }

            /// The exact text of this payload: `1.10` stays `1.10`. `None` when there is none.
            pub fn $text(&self) -> Option<std::borrow::Cow<'_, str>> {
                crate::text_of(&self.$whole, stringify!($payload))
            })*
        }

        impl Field for $name {
            fn write(&self) -> Option<Value> {
                Some(self.$whole.clone())
            }

            #[inline]
            fn read($whole: Value) -> Result<Self, &'static str> {
                Ok($name { $($field: taken!(member(&$whole, word!($field $($word)?)) $(, $or)?),)* $whole })
            }
        }
    };
}

macro_rules! word {
    ($field:ident) => {
        stringify!($field)
    };
    ($field:ident $word:literal) => {
        $word
    };
}

macro_rules! taken {
    ($taken:expr) => {
        $taken?
    };
    ($taken:expr, $or:ident) => {
        $taken.or(Ok::<_, &'static str>(Default::$or()))?
    };
}

macro_rules! written {
    ($this:ident.$field:ident) => {
        $this.$field.write()
    };
    ($this:ident.$field:ident $or:ident) => {
        unless_default(&$this.$field)
    };
}

/// Declares the struct of a command or query.
macro_rules! verb {
    ($about:literal $machine:literal $verb:literal $name:ident -> $reply:ty { $($fields:tt)* }) => {
        record! { $about $name { $($fields)* } }

        impl Verb for $name {
            const MACHINE: &'static str = $machine;
            const VERB: &'static str = $verb;
            type Reply = $reply;
        }
    };
}

/// Declares methods of a handle. Each sends one command and returns its reply or a member of it.
macro_rules! methods {
    ($handle:ident $($about:literal $name:ident($($argument:ident: $kind:ty),*) -> $gives:ty = $send:ident $verb:ident { $($said:tt)* } $(.$member:ident)?;)*) => {
        impl crate::$handle<'_> {
            $(#[doc = $about]
            #[allow(clippy::let_unit_value)]
            pub async fn $name(&self, $($argument: $kind),*) -> Result<$gives, Error> {
                let reply = self.space.$send(&$verb { $($said)* }).await?;
                Ok(reply $(.$member)?)
            })*
        }
    };
}

/// Lists the verbs of a machine for the test that replays `sdk/calls`.
macro_rules! replayed {
    ($($verb:literal $name:ty,)*) => {
        #[cfg(test)]
        pub(super) const REPLAYED: &[(&str, tests::Replay)] = &[$(($verb, tests::replay::<$name>),)*];
    };
}

/// Declares the handle of each machine. Methods that do more than send a command are in the file of the machine.
macro_rules! machines {
    ($($machine:ident $method:ident $handle:ident;)*) => {
        pub(crate) mod handles {
            $(#[doc = concat!("The commands and queries of [`", stringify!($machine), "`](crate::verbs::", stringify!($machine), "), as methods.")]
            #[derive(Clone, Copy, Debug)]
            pub struct $handle<'s> {
                pub(crate) space: &'s crate::Space,
            })*
        }

        impl Space {
            $(#[doc = concat!("The commands and queries of [`", stringify!($machine), "`].")]
            pub fn $method(&self) -> handles::$handle<'_> {
                handles::$handle { space: self }
            })*
        }

        #[cfg(test)]
        pub(super) const MACHINES: &[(&str, &[(&str, tests::Replay)])] = &[$((stringify!($machine), $machine::REPLAYED),)*];
    };
}

mod machines;

pub use machines::*;

fn member<T: Field>(whole: &Value, name: &'static str) -> Result<T, &'static str> {
    T::read(whole[name].clone()).map_err(|_| name)
}

fn unless_default<T: Field + Default + PartialEq>(value: &T) -> Option<Value> {
    if *value == T::default() { None } else { value.write() }
}

fn put(record: &mut Map<String, Value>, name: &str, value: Option<Value>) {
    if let Some(value) = value {
        record.insert(name.to_owned(), value);
    }
}

pub(crate) fn texts(texts: &[&str]) -> Vec<String> {
    texts.iter().map(|text| (*text).to_owned()).collect()
}

/// Zero means the node's default, which is not sent.
pub(crate) fn some(number: u64) -> Option<u64> {
    Some(number).filter(|number| *number > 0)
}

impl Space {
    /// Sends a command or query and returns its reply.
    pub async fn send<V: Verb>(&self, verb: &V) -> Result<V::Reply, Error> {
        read(self.ask(verb).await?)
    }

    /// Sends a command and drops the reply.
    pub(crate) async fn tell<V: Verb>(&self, verb: &V) -> Result<(), Error> {
        self.ask(verb).await.map(drop)
    }

    /// Sends a command or query and returns the reply as JSON.
    pub(crate) fn ask<V: Verb>(&self, verb: &V) -> Boxed<'_, Result<Value, Error>> {
        self.call_text(V::MACHINE, V::VERB, synod_values::json::write(&verb.json()))
    }
}

/// Reads a reply, or a part of one.
pub(crate) fn read<T: Field>(reply: Value) -> Result<T, Error> {
    T::read(reply).map_err(missing)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    /// Reads recorded fields and a recorded reply into the structs of a verb, and returns the fields that would be sent.
    pub type Replay = fn(Value, Value) -> Result<Value, Error>;

    pub fn replay<V: Verb>(fields: Value, reply: Value) -> Result<Value, Error> {
        read::<V::Reply>(reply)?;
        Ok(read::<V>(fields)?.json())
    }

    /// The value without members that need not be sent.
    fn sent(value: &Value) -> Value {
        match value {
            Value::Object(members) => {
                let is_sent =
                    |value: &Value| !(value.is_null() || *value == json!(false) || *value == json!([]));
                let members = members.iter().map(|(name, value)| (name.clone(), sent(value)));
                Value::Object(members.filter(|(_, value)| is_sent(value)).collect())
            }
            Value::Array(items) => items.iter().map(sent).collect(),
            other => other.clone(),
        }
    }

    #[test]
    fn recorded_calls_are_sent_and_read_by_every_verb() {
        for (machine, verbs) in MACHINES {
            let path = format!("{}/../../sdk/calls/{machine}.jsonl", env!("CARGO_MANIFEST_DIR"));
            for line in std::fs::read_to_string(&path).expect(&path).lines() {
                let call: Value = serde_json::from_str(line).unwrap();
                let verb = call["verb"].as_str().and_then(|name| name.split_once('.')).unwrap().1;
                let (_, replay) = verbs.iter().find(|(name, _)| *name == verb).expect(verb);
                let fields = replay(call["fields"].clone(), call["reply"].clone());
                assert_eq!(sent(&fields.unwrap()), sent(&call["fields"]), "{machine}.{verb}");
            }
        }
    }

    #[test]
    fn what_is_not_said_is_left_out() {
        let push = queue::Push { queue: "q".into(), timeout_ms: Some(5), ..Default::default() };
        assert_eq!(push.json(), json!({"queue": "q", "timeout_ms": 5}));
        let event = journal::AppendEvent { kind: "Placed".into(), data: Value::Null, ..Default::default() };
        assert_eq!(event.write(), Some(json!({"type": "Placed", "data": null})));
    }

    #[test]
    fn a_reply_is_read_with_the_text_of_its_payloads() {
        let found = synod_values::json::read(
            r#"{"key":"k","value":1.10,"revision":7,"since":1,"changed":2,"agent":"wren"}"#,
        );
        let kv::GetReply { value, revision, until, .. } = read(found.unwrap()).unwrap();
        assert_eq!((value.as_f64(), &*value.text(), revision, until), (Some(1.1), "1.10", 7, None));
        assert_eq!(synod_values::json::write(&value.write().unwrap()), "1.10");
        let claimed = r#"{"tasks":[{"task":7,"fence":9,"attempt":1,"until":0,"priority":0,"body":1.10}]}"#;
        let claimed: queue::ClaimReply = read(synod_values::json::read(claimed).unwrap()).unwrap();
        assert_eq!((claimed.tasks[0].fence, claimed.tasks[0].body_text().as_deref()), (9, Some("1.10")));
    }

    #[test]
    fn a_reply_without_a_member_is_no_reply() {
        let no = read::<queue::ClaimReply>(json!({"tasks": [{"task": 7}]})).unwrap_err();
        assert!(no.to_string().contains("the reply has no `fence`"), "{no}");
    }
}
