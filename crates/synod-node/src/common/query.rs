//! A query whose fields can be read and replaced by name, for code that serves every machine: paging, waiting and subscriptions.

use serde::Deserialize;
use std::fmt;
use synod_core::catalogue::Spec;
use synod_core::codec::{Malformed, Reader, Wire, put_varint};
use synod_core::record::{Field, Kind};

/// The fields for the position in a list.
const PLACES: [&str; 3] = ["from", "after", "before"];
/// The fields for the maximum number of rows.
const LIMITS: [&str; 2] = ["limit", "max"];

/// The field with which a query continues a list.
pub fn cursor_of(spec: &Spec) -> Option<&'static str> {
    field_of(spec, &PLACES)
}

/// The field for the maximum number of rows of a query.
pub fn limit_of(spec: &Spec) -> Option<&'static str> {
    field_of(spec, &LIMITS)
}

/// The first of these fields that a query has.
fn field_of(spec: &Spec, names: &[&'static str]) -> Option<&'static str> {
    names.iter().copied().find(|name| spec.fields.iter().any(|field| field.name == *name))
}

/// A position in a list: the `next` of an answer.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(untagged)]
pub enum Place {
    /// A serial number, an offset or a revision.
    Number(u64),
    /// A name, or the cursor of a topic or journal.
    Text(String),
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Place::Number(number) => number.fmt(f),
            Place::Text(text) => text.fmt(f),
        }
    }
}

/// An encoded query, split into its fields. A field that its spec lacks is never present, and setting it does nothing.
#[derive(Clone, Debug)]
pub struct Query {
    spec: &'static Spec,
    /// The bytes of each field of the spec, if it is present.
    values: Vec<Option<Vec<u8>>>,
}

impl Query {
    /// Splits machine tag, verb tag and record; `None` if they are malformed.
    pub fn read(spec: &'static Spec, query: &[u8]) -> Option<Query> {
        let (mut from, mut values) = (Reader::new(query.get(2..)?), Vec::new());
        let split = Field::walk(spec.fields, &mut from, |field, is_present, from| {
            let rest = from.rest();
            if is_present {
                skip(field.kind, from)?;
            }
            values.push(is_present.then(|| rest[..rest.len() - from.rest().len()].to_vec()));
            Ok(())
        });
        split.and(from.end()).ok().map(|()| Query { spec, values })
    }

    /// Its spec.
    pub fn spec(&self) -> &'static Spec {
        self.spec
    }

    /// Machine tag, verb tag and record.
    pub fn bytes(&self) -> Vec<u8> {
        let mut bytes = vec![self.spec.machine_tag, self.spec.tag];
        let with_bit = self.spec.fields.iter().zip(&self.values).filter(|(field, _)| field.has_bit());
        let bits = with_bit.enumerate().map(|(bit, (_, value))| u64::from(value.is_some()) << bit);
        if let Some(mask) = bits.reduce(|mask, bit| mask | bit) {
            put_varint(&mut bytes, mask);
        }
        bytes.extend(self.values.iter().flatten().flatten());
        bytes
    }

    /// The value of a field, if it is a number.
    pub fn number(&self, name: &str) -> Option<u64> {
        match self.get(name)? {
            Place::Number(number) => Some(number),
            Place::Text(_) => None,
        }
    }

    /// The value of a field, if it is a text.
    pub fn text(&self, name: &str) -> Option<String> {
        match self.get(name)? {
            Place::Text(text) => Some(text),
            Place::Number(_) => None,
        }
    }

    /// Sets a field to a number.
    pub fn set_number(&mut self, name: &str, number: u64) {
        self.set(name, &Place::Number(number));
    }

    /// Sets a flag.
    pub fn set_flag(&mut self, name: &str) {
        if let Some((at, Kind::Bool)) = self.find(name) {
            self.values[at] = Some(Vec::new());
        }
    }

    /// Where the list starts, if the query says so.
    pub fn place(&self) -> Option<Place> {
        self.get(cursor_of(self.spec)?)
    }

    /// Continues the list at a position, which replaces a start time.
    pub fn continue_at(&mut self, place: &Place) {
        if let Some((at, _)) = self.find("since") {
            self.values[at] = None;
        }
        self.set(cursor_of(self.spec).unwrap_or_default(), place);
    }

    fn find(&self, name: &str) -> Option<(usize, Kind)> {
        let at = self.spec.fields.iter().position(|field| field.name == name)?;
        Some((at, self.spec.fields[at].kind))
    }

    fn get(&self, name: &str) -> Option<Place> {
        let (at, kind) = self.find(name)?;
        let mut from = Reader::new(self.values[at].as_ref()?);
        match kind {
            Kind::Number => from.varint().ok().map(Place::Number),
            Kind::Text => from.text().ok().map(|text| Place::Text(text.to_owned())),
            _ => None,
        }
    }

    fn set(&mut self, name: &str, value: &Place) {
        let Some((at, kind)) = self.find(name) else { return };
        let mut bytes = Vec::new();
        match (kind, value) {
            (Kind::Number, Place::Number(number)) => number.put(&mut bytes),
            (Kind::Text, value) => value.to_string().as_str().put(&mut bytes),
            _ => return,
        }
        self.values[at] = Some(bytes);
    }
}

/// Reads over a value of a query or an event, which have no payloads.
pub(crate) fn skip(kind: Kind, from: &mut Reader<'_>) -> Result<(), Malformed> {
    match kind {
        Kind::Bool => Ok(()),
        Kind::Number | Kind::Integer => from.varint().map(drop),
        Kind::Text | Kind::Json | Kind::Bytes | Kind::Commands => from.bytes().map(drop),
        Kind::Array(len) => from.take(len).map(drop),
        Kind::Choice(_) => from.byte().map(drop),
        Kind::List(of) => (0..from.count()?).try_for_each(|_| skip(*of, from)),
        Kind::Record(fields) => Field::walk(fields, from, |field, is_present, from| match is_present {
            true => skip(field.kind, from),
            false => Ok(()),
        }),
        _ => Err(Malformed("field of a query")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::common::request::encode_query;
    use serde_json::{Value, json};
    use synod_core::catalogue;

    #[test]
    fn every_query_is_changed_as_if_its_caller_had_changed_it() {
        for spec in catalogue::queries().filter(|spec| spec.is_public()) {
            let (name, mut fields) = (spec.name(), serde_json::from_str::<Value>(spec.example).unwrap());
            let encoded = encode_query(spec, spec.example).unwrap();
            let mut query = Query::read(spec, &encoded).unwrap();
            assert_eq!(query.bytes(), encoded, "{name}");
            assert!(Query::read(spec, &[&encoded[..], &[0xff]].concat()).is_none(), "{name}");
            let (Some(cursor), Some(limit)) = (cursor_of(spec), limit_of(spec)) else { continue };
            fields[cursor] = match query.find(cursor).unwrap().1 {
                Kind::Number => json!(300),
                _ => json!("x".repeat(
                        spec.fields[query.find(cursor).unwrap().0].range.map_or(1, |it| it.1) as usize
                    )),
            };
            fields[limit] = json!(7);
            fields.as_object_mut().unwrap().remove("since");
            let place = Place::deserialize(&fields[cursor]).unwrap();
            query.continue_at(&place);
            query.set_number(limit, 7);
            assert_eq!(query.bytes(), encode_query(spec, &fields.to_string()).unwrap(), "{name}");
            assert_eq!((query.place(), query.number(limit)), (Some(place), Some(7)), "{name}");
        }
    }
}
