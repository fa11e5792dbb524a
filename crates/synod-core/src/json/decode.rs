//! Converts the bytes of a record to JSON.

use super::paired;
use crate::catalogue;
use crate::codec::{Malformed, Reader, Wire};
use crate::entry::{JSON, Payload, RAW};
use crate::erasable::{self, Erasable, NO_ORDINAL, StandIn};
use crate::hex::hex;
use crate::ids::{Index, Millis, Serial};
use crate::reasons;
use crate::record::{ANONYMOUS, Field, Kind, Stored};
use crate::tables::{Body, BodyView, Storage};
use crate::told::PayloadAlias;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use std::borrow::Cow;
use std::cell::{Cell, RefCell};
use std::fmt::Write;
use std::ops::Range;

/// The source of bodies when a record is converted.
pub trait Bodies {
    /// The body with this number.
    fn body(&self, key: Serial) -> Option<&Body>;
    /// The payload behind an alias that a deferred transaction made.
    fn lent(&self, _index: Index, _ordinal: u32) -> Option<&PayloadAlias> {
        None
    }
    /// The text for a stand-in; `None` leaves the stand-in.
    fn text(&self, _stand_in: &StandIn) -> Option<Cow<'_, str>> {
        None
    }
    /// The bodies of another machine, for the replies in a transaction.
    fn of(&self, machine: u8) -> Box<dyn Bodies + '_>;
}

/// A source without bodies: fields that refer to one are left out.
#[derive(Clone, Copy, Debug)]
pub struct NoBodies;

impl Bodies for NoBodies {
    fn body(&self, _: Serial) -> Option<&Body> {
        None
    }
    fn of(&self, _: u8) -> Box<dyn Bodies + '_> {
        Box::new(NoBodies)
    }
}

/// A placeholder in the JSON text for a record that has to be read from the log. Until it is filled, a member with the record's place is there.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hole {
    /// The part of the text to replace.
    pub range: Range<usize>,
    /// The member's name.
    pub name: &'static str,
    /// The request that carried the payload.
    pub index: Index,
    /// Which payload of that request.
    pub ordinal: u32,
    /// When the payload was used, if that was later than its request.
    pub at: Option<Millis>,
    /// Whether the name of the agent that sent it is left empty.
    pub is_anonymous: bool,
    /// For a body, which is shown without a record around it: its media.
    pub media: Option<u8>,
}

/// Replaces every placeholder by what `show` appends: members without braces. Where `show` returns false, the record no longer exists, and the text reports that.
pub fn fill(json: &mut String, holes: &[Hole], mut show: impl FnMut(&Hole, &mut String) -> bool) {
    let mut filled = String::with_capacity(json.len() + holes.len() * 128);
    let mut done = 0;
    for hole in holes {
        filled.push_str(&json[done..hole.range.start]);
        done = hole.range.end;
        let start = filled.len();
        if !show(hole, &mut filled) {
            filled.truncate(start);
            write!(filled, "\"{}_gone\":true", hole.name).expect("writing to a string");
        }
    }
    filled.push_str(&json[done..]);
    *json = filled;
}

/// The deepest nesting of commands; more than JSON from a client can have.
const DEPTH_MAX: u8 = 40;

/// Converts records to JSON.
pub struct Render<'b> {
    bodies: &'b dyn Bodies,
    holes: RefCell<Vec<Hole>>,
    grants: Cell<bool>,
    /// How many commands enclose the current one.
    depth: Cell<u8>,
    /// The flags and lists that are left out when they are false or empty.
    quiet: &'static [&'static str],
}

impl<'b> Render<'b> {
    /// Uses the bodies in `bodies`.
    pub fn new(bodies: &'b dyn Bodies) -> Self {
        Render {
            bodies,
            holes: RefCell::default(),
            grants: Cell::default(),
            depth: Cell::default(),
            quiet: &[],
        }
    }

    /// The same for the text of a stored command, which stays as it was before its verb got these fields.
    pub(crate) fn for_stored(self) -> Self {
        Render { quiet: &["unattended", "monthly", "labels", "shielded", "checked"], ..self }
    }

    /// The placeholders to fill from the log, in the order of the text.
    pub fn into_holes(self) -> Vec<Hole> {
        self.holes.into_inner()
    }

    /// Whether a record granted a lease: then it has a fence or a term.
    pub fn grants(&self) -> bool {
        self.grants.get()
    }

    /// Appends the record as a JSON object, and checks that no bytes are left.
    pub fn object(&self, fields: &[Field], record: &[u8], out: &mut String) -> Result<(), Malformed> {
        self.object_from(fields, Reader::new(record), out)
    }

    /// The same from a reader, which may have payloads.
    pub fn object_from(
        &self,
        fields: &[Field],
        mut from: Reader<'_>,
        out: &mut String,
    ) -> Result<(), Malformed> {
        out.push('{');
        self.members(fields, &mut from, out)?;
        out.push('}');
        from.end()
    }

    /// Appends the record's members without braces, and returns whether there were any.
    pub fn members(
        &self,
        fields: &[Field],
        from: &mut Reader<'_>,
        out: &mut String,
    ) -> Result<bool, Malformed> {
        let start = out.len();
        Field::walk(fields, from, |field, present, from| {
            let comma = out.len();
            if out.len() > start {
                out.push(',');
            }
            if !self.member(field, present, from, out)? {
                out.truncate(comma);
            }
            Ok(())
        })?;
        Ok(out.len() > start)
    }

    /// Appends `"name":value`, or nothing when the field is left out.
    fn member(
        &self,
        field: &Field,
        present: bool,
        from: &mut Reader<'_>,
        out: &mut String,
    ) -> Result<bool, Malformed> {
        match (field.kind, present) {
            (_, false) if self.quiet.contains(&field.name) => return Ok(false),
            (Kind::Bool, _) => key(field.name, out).push_str(if present { "true" } else { "false" }),
            (Kind::List(_), false) => key(field.name, out).push_str("[]"),
            (_, false) => return Ok(false),
            (Kind::Body, true) => {
                let key = Serial::get(from)?;
                let Some(body) = self.bodies.body(key) else { return Ok(false) };
                self.body(field.name, &body.view(), out);
            }
            (Kind::Held, true) => match Stored::get(from)? {
                Stored::Number(n) => number(n, key(field.name, out)),
                Stored::Body(key) => {
                    let Some(body) = self.bodies.body(key) else { return Ok(false) };
                    self.body(field.name, &body.view(), out);
                }
            },
            (Kind::Past(_), true) => {
                let (index, ordinal) = <(Index, u32)>::get(from)?;
                let (is_anonymous, ordinal) = (ordinal & ANONYMOUS != 0, ordinal & !ANONYMOUS);
                let start = out.len();
                write!(out, "\"{}_at\":\"{index}.{ordinal}\"", field.name).expect("writing to a string");
                let (range, name) = (start..out.len(), field.name);
                let hole = match self.bodies.lent(index, ordinal) {
                    None => Hole { range, name, index, ordinal, at: None, is_anonymous, media: None },
                    Some(&PayloadAlias { index, ordinal, time }) => {
                        Hole { range, name, index, ordinal, at: Some(time), is_anonymous, media: None }
                    }
                };
                self.holes.borrow_mut().push(hole);
            }
            (Kind::Payload, true) => {
                let Payload { media, bytes, .. } = Payload::get(from)?;
                payload(field.name, media, bytes, out);
            }
            (Kind::Piece, true) => {
                let bytes = crate::content::Piece::get(from)?.payload.bytes;
                match bytes.and_then(|bytes| std::str::from_utf8(bytes).ok()) {
                    Some(words) => {
                        key(field.name, out);
                        text(words, out);
                    }
                    None => payload(field.name, RAW, bytes, out),
                }
            }
            (Kind::Value, true) => match crate::entry::Value::get(from)? {
                crate::entry::Value::Number(n) => number(n, key(field.name, out)),
                crate::entry::Value::Payload(Payload { media, bytes, .. }) => {
                    payload(field.name, media, bytes, out)
                }
            },
            (Kind::Text, true) if matches!(field.name, "reason" | "why") => {
                key(field.name, out);
                self.text(&reasons::shown(&Erasable::get(from)?.shown()), out);
            }
            (kind, true) => {
                self.grants.set(self.grants.get() || matches!(field.name, "fence" | "term"));
                key(field.name, out);
                self.value(kind, from, out)?;
            }
        }
        Ok(true)
    }

    fn text(&self, stored: &str, out: &mut String) {
        match stored.is_ascii() {
            true => text(stored, out),
            false => text(&erasable::spell(stored, |stand_in| self.bodies.text(stand_in)), out),
        }
    }

    fn body(&self, name: &'static str, body: &BodyView<'_>, out: &mut String) {
        let (&BodyView { index, ordinal, media, .. }, start) = (body, out.len());
        if let Some(Ok(json)) = body.bytes.filter(|_| ordinal == NO_ORDINAL).map(str::from_utf8) {
            let json = erasable::spell_json(json, |stand_in| self.bodies.text(stand_in));
            return payload(name, media, Some(json.as_bytes()), out);
        } else if body.storage != Storage::Log {
            return payload(name, media, body.bytes, out);
        }
        write!(out, "\"{name}_at\":\"{index}.{ordinal}\"").expect("writing to a string");
        let (range, media) = (start..out.len(), Some(media));
        self.holes.borrow_mut().push(Hole {
            range,
            name,
            index,
            ordinal,
            at: None,
            is_anonymous: false,
            media,
        });
    }

    fn value(&self, kind: Kind, from: &mut Reader<'_>, out: &mut String) -> Result<(), Malformed> {
        match kind {
            Kind::Bool => out.push_str("true"),
            Kind::Number => number(from.varint()?, out),
            Kind::Integer => number(i64::get(from)?, out),
            Kind::Text => self.text(&Erasable::get(from)?.shown(), out),
            Kind::Json => out.push_str(from.text()?),
            Kind::Bytes => out.extend(["\"", &hex(from.bytes()?), "\""]),
            Kind::Array(len) => out.extend(["\"", &hex(from.take(len)?), "\""]),
            Kind::Choice(words) => text(words.get(from.byte()? as usize).ok_or(Malformed("choice"))?, out),
            Kind::List(of) => {
                out.push('[');
                for n in 0..from.count()? {
                    if n > 0 {
                        out.push(',');
                    }
                    self.value(*of, from, out)?;
                }
                out.push(']');
            }
            Kind::Record(fields) => {
                out.push('{');
                self.members(fields, from, out)?;
                out.push('}');
            }
            Kind::Commands => self.commands(from.bytes()?, *from, out)?,
            Kind::Replies => self.replies(from.bytes()?, out)?,
            Kind::Payload | Kind::Piece | Kind::Value | Kind::Body | Kind::Held | Kind::Past(_) => {
                return Err(Malformed("payload in a list"));
            }
        }
        Ok(())
    }

    fn commands(&self, bytes: &[u8], around: Reader<'_>, out: &mut String) -> Result<(), Malformed> {
        let depth = self.depth.replace(self.depth.get() + 1);
        if depth >= DEPTH_MAX {
            return Err(Malformed("nesting"));
        }
        let mut from = Reader::new(bytes);
        out.push('[');
        for n in 0..from.count()? {
            if n > 0 {
                out.push(',');
            }
            let mut inner = around.lend(from.bytes()?);
            let spec = catalogue::command(inner.byte()?, inner.byte()?).ok_or(Malformed("verb"))?;
            write!(out, "{{\"{}\":", spec.name()).expect("writing to a string");
            self.object_from(spec.fields, inner, out)?;
            out.push('}');
        }
        out.push(']');
        self.depth.set(depth);
        from.end()
    }

    fn replies(&self, bytes: &[u8], out: &mut String) -> Result<(), Malformed> {
        let mut from = Reader::new(bytes);
        out.push('[');
        let mut first = true;
        while !from.is_empty() {
            if !std::mem::take(&mut first) {
                out.push(',');
            }
            let (machine, verb) = (from.byte()?, from.byte()?);
            let spec = catalogue::verb(machine, verb).ok_or(Malformed("verb"))?;
            let bodies = self.bodies.of(spec.machine_tag);
            let inner = Render::new(&*bodies);
            inner.object(spec.reply, from.bytes()?, out)?;
            self.holes.borrow_mut().append(&mut inner.into_holes());
        }
        out.push(']');
        Ok(())
    }
}

pub(crate) fn payload(name: &str, media: u8, bytes: Option<&[u8]>, out: &mut String) {
    match bytes {
        None => out.extend(["\"", name, "_redacted\":true"]),
        Some(bytes) if media == JSON => {
            // With room for the members that follow.
            out.reserve(bytes.len() + 160);
            // Older releases stored such payloads as they came.
            key(name, out).push_str(&std::str::from_utf8(bytes).map_or("null".into(), paired));
        }
        Some(bytes) => out.extend(["\"", name, "_base64\":\"", &STANDARD.encode(bytes), "\""]),
    }
}

/// Appends `"name":`.
#[inline]
pub fn key<'o>(name: &str, out: &'o mut String) -> &'o mut String {
    out.push('"');
    out.push_str(name);
    out.push_str("\":");
    out
}

/// Appends a whole number.
pub fn number(number: impl itoa::Integer, out: &mut String) {
    out.push_str(itoa::Buffer::new().format(number));
}

/// Appends `s` as a JSON string.
pub(super) fn text(s: &str, out: &mut String) {
    match s.bytes().all(|byte| byte >= b' ' && byte != b'"' && byte != b'\\') {
        true => {
            out.push('"');
            out.push_str(s);
            out.push('"');
        }
        false => out.push_str(&serde_json::to_string(s).unwrap_or_default()),
    }
}
