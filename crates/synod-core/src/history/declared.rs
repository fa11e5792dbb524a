//! Finds the payloads of a command by the declarations of the catalogue, so that no command can be forgotten.

use crate::catalogue;
use crate::codec::{Malformed, Reader, Wire};
use crate::content::Piece;
use crate::entry::{Payload, Value};
use crate::erasable::Erasable;
use crate::ids::Serial;
use crate::machines::space::Commands;
use crate::record::{Field, Kind, Stored};
use crate::spec::Spec;

/// A payload, and where it stands in its request.
#[derive(Clone, Copy, Debug)]
pub struct Declared<'a> {
    /// The payload.
    pub payload: Payload<'a>,
    /// The innermost command around it.
    pub spec: &'static Spec,
    /// The position of its command in a transaction; otherwise 0.
    pub command: usize,
    /// Whether that command only carries it for later.
    pub is_deferred: bool,
    /// The outermost list around it within its command, and its position there.
    pub item: Option<(&'static str, usize)>,
    /// The field `task` of the nearest record around it that has one.
    pub task: Option<Serial>,
    /// Whether it is an [erasable text](crate::erasable).
    pub is_text: bool,
}

/// The payloads of a command: machine tag, verb tag and record.
pub(crate) fn declared(from: Reader<'_>) -> Result<Vec<Declared<'_>>, Malformed> {
    walk(from).map(|walk| walk.found)
}

/// Whether a command has an erasable text inside of itself, where it cannot be erased.
pub(super) fn has_plain_text(from: Reader<'_>) -> bool {
    walk(from).is_ok_and(|walk| walk.has_plain_text)
}

fn walk(mut from: Reader<'_>) -> Result<Walk<'_>, Malformed> {
    let spec = catalogue::command(from.byte()?, from.byte()?).ok_or(Malformed("verb"))?;
    let mut walk = Walk { spec, found: Vec::new(), has_plain_text: false };
    walk.record(spec.fields, &mut from)?;
    Ok(walk)
}

struct Walk<'a> {
    spec: &'static Spec,
    found: Vec<Declared<'a>>,
    has_plain_text: bool,
}

impl<'a> Walk<'a> {
    fn record(&mut self, fields: &[Field], from: &mut Reader<'a>) -> Result<(), Malformed> {
        let (first, mut task) = (self.found.len(), None);
        Field::walk(fields, from, |field, present, from| match (field.kind, present) {
            (Kind::Bool, _) | (_, false) => Ok(()),
            (Kind::Number, _) if field.name == "task" => Serial::get(from).map(|own| task = Some(own)),
            (kind, _) => self.value(field, kind, from),
        })?;
        self.found[first..].iter_mut().for_each(|found| found.task = found.task.or(task));
        Ok(())
    }

    fn value(&mut self, field: &Field, kind: Kind, from: &mut Reader<'a>) -> Result<(), Malformed> {
        match kind {
            Kind::Bool | Kind::Choice(_) => drop(from.byte()?),
            Kind::Number | Kind::Integer | Kind::Body => drop(from.varint()?),
            Kind::Text if field.is_erasable => match Erasable::get(from)? {
                Erasable::Plain(text) => self.has_plain_text |= !text.is_empty(),
                Erasable::Detached(reference) => self.add(reference.payload, true),
            },
            Kind::Text | Kind::Json | Kind::Bytes | Kind::Replies => drop(from.bytes()?),
            Kind::Array(len) => drop(from.take(len)?),
            Kind::Held => drop(Stored::get(from)?),
            Kind::Past(_) => drop((from.varint()?, from.varint()?)),
            Kind::List(of) => {
                for nth in 0..from.count()? {
                    let first = self.found.len();
                    self.value(field, *of, from)?;
                    self.found[first..].iter_mut().for_each(|found| found.item = Some((field.name, nth)));
                }
            }
            Kind::Record(fields) => self.record(fields, from)?,
            Kind::Payload => self.add(Payload::get(from)?, false),
            Kind::Piece => self.add(Piece::get(from)?.payload, false),
            Kind::Value => {
                if let Value::Payload(payload) = Value::get(from)? {
                    self.add(payload, false);
                }
            }
            Kind::Commands => {
                let is_txn = self.spec.machine_tag == 0;
                for (command, record) in Commands::get(from)?.each()?.into_iter().enumerate() {
                    let Walk { found, has_plain_text, .. } = walk(record)?;
                    self.has_plain_text |= has_plain_text;
                    self.found.extend(found.into_iter().map(|inner| match is_txn {
                        true => Declared { command, ..inner },
                        false => Declared { is_deferred: true, ..inner },
                    }));
                }
            }
        }
        Ok(())
    }

    fn add(&mut self, payload: Payload<'a>, is_text: bool) {
        self.found.push(Declared {
            payload,
            spec: self.spec,
            command: 0,
            is_deferred: false,
            item: None,
            task: None,
            is_text,
        });
    }
}
