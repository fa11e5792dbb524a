//! Converts JSON to the bytes of a command.

use crate::canonical::canonical;
use crate::catalogue;
use crate::codec::{Wire, put_bytes, put_varint};
use crate::content;
use crate::entry::{JSON, RAW, Request};
use crate::erasable::Erasable;
use crate::hex::unhex;
use crate::ids::NUMBER_MAX;
use crate::record::{Field, Kind};
use crate::refusal::{self, Refusal};
use crate::spec::Spec;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::value::RawValue;
use std::fmt::Display;
use synod_values::json::{Object, Text};

/// The longest payload that any setting can allow, in bytes.
const PAYLOAD_MAX: usize = 8 << 20;

/// The most items of a list without a range of its own.
const ITEMS_MAX: u64 = 1 << 18;

/// Encodes commands into a request, and asks for a salt for each payload.
pub struct Encoder<'r> {
    request: &'r mut Request,
    salt: &'r mut dyn FnMut(u32) -> [u8; 16],
    /// Whether erasable texts become payloads.
    detaches: bool,
}

/// Appends the command of `spec`, with the fields in the JSON object `text`, to `request`.
///
/// `salt` returns the salt for the payload with this ordinal: random, or the same as before for a retry with a request key.
/// Returns `invalid` when a field is unknown, missing, of the wrong type or out of range.
pub fn encode(
    spec: &Spec,
    text: &str,
    request: &mut Request,
    salt: &mut dyn FnMut(u32) -> [u8; 16],
) -> Result<(), Refusal> {
    Encoder { request, salt, detaches: true }.command(spec, text)
}

/// The same with all [erasable texts](crate::erasable) inside of the command, for a log that nothing is erased from.
pub fn encode_plain(
    spec: &Spec,
    text: &str,
    request: &mut Request,
    salt: &mut dyn FnMut(u32) -> [u8; 16],
) -> Result<(), Refusal> {
    Encoder { request, salt, detaches: false }.command(spec, text)
}

/// Checks a JSON object against the fields of a record, as [`encode`] would. `of` names it in the refusal.
pub fn check(fields: &[Field], text: &str, of: &str) -> Result<(), Refusal> {
    Encoder { request: &mut Request::default(), salt: &mut |_| [0; 16], detaches: false }.record(
        fields,
        &object(text, of)?,
        &of,
    )
}

/// A bid whose cost has decimals, with a whole cost.
fn with_exact_cost(bid: &Object<'_>, cost: &str) -> Result<String, Refusal> {
    let exact = crate::machines::auction::exact::Exact::read(cost)?;
    let rest = bid.iter().filter(|(name, _)| !matches!(*name, "cost" | "exact_cost"));
    let rest: String = rest.map(|(name, raw)| format!(",{}:{raw}", serde_json::Value::from(name))).collect();
    Ok(format!(r#"{{"cost":{},"exact_cost":"{exact}"{rest}}}"#, exact.whole))
}

impl Encoder<'_> {
    fn command(&mut self, spec: &Spec, text: &str) -> Result<(), Refusal> {
        let object = object(text, "the body")?;
        self.request.bytes.extend_from_slice(&[spec.machine_tag, spec.tag]);
        self.record(spec.fields, &object, &format_args!("{}.{}", spec.machine, spec.verb))
    }

    fn record(&mut self, fields: &[Field], object: &Object<'_>, of: &dyn Display) -> Result<(), Refusal> {
        if fields.last().is_some_and(|last| last.name == "exact_cost")
            && let Some(cost) = object.get("cost").map(RawValue::get).filter(|cost| cost.contains('.'))
        {
            return self.record(fields, &self::object(&with_exact_cost(object, cost)?, "the bid")?, of);
        }
        // One bit for each field.
        let (mut is_given, mut is_twice) = (0u128, 0u128);
        for (name, raw) in object.iter() {
            let Some(at) = fields.iter().position(|field| named(field, name)) else {
                let known: Vec<_> = fields.iter().map(|field| field.name).collect();
                return Err(refusal::invalid(if known.is_empty() {
                    format!("{of} has no field `{name}`, and takes no fields")
                } else {
                    format!("{of} has no field `{name}`, only {}", known.join(", "))
                }));
            };
            is_twice |= is_given & 1 << at;
            is_given |= u128::from(given(&fields[at], raw.get())) << at;
        }
        if is_twice != 0 {
            return Err(refusal::invalid(format!(
                "`{0}` and `{0}_base64` exclude each other; send one of them",
                fields[is_twice.trailing_zeros() as usize].name
            )));
        }
        let fields = fields.iter().enumerate().map(|(at, field)| (field, is_given >> at & 1 == 1));
        let (mut mask, mut bits) = (0u64, 0u32);
        for (_, is_given) in fields.clone().filter(|(field, _)| field.has_bit()) {
            mask |= u64::from(is_given) << bits;
            bits += 1;
        }
        if bits > 0 {
            put_varint(&mut self.request.bytes, mask);
        }
        let mut skipped = 0;
        for (field, is_given) in fields {
            skipped += usize::from(field.late && !is_given);
            if is_given {
                // Late fields have no mask, so a number that is left out before another one is written as 0.
                self.request.bytes.extend(std::iter::repeat_n(0, std::mem::take(&mut skipped)));
                self.field(field, object, of)?;
            } else if field.required() {
                return Err(refusal::invalid(format!("{of} needs `{}`: {}", field.name, field.about.trim())));
            }
        }
        Ok(())
    }

    fn field(&mut self, field: &Field, object: &Object<'_>, of: &dyn Display) -> Result<(), Refusal> {
        if matches!(field.kind, Kind::Piece) {
            return self.piece(field, object, of);
        } else if let Some(raw) = object.get(field.name) {
            return self.value(field, field.kind, raw.get(), of);
        }
        // Only a payload can be given under another name.
        let raw = encoded(field, object).map_or("", RawValue::get);
        let text: String = parse(field, raw, "base64 text")?;
        let bytes = STANDARD.decode(&text).map_err(|_| wrong(field, "base64 text"))?;
        if matches!(field.kind, Kind::Value) {
            self.request.bytes.push(1);
        }
        self.payload(field, RAW, &bytes)
    }

    fn value(&mut self, field: &Field, kind: Kind, raw: &str, of: &dyn Display) -> Result<(), Refusal> {
        match kind {
            Kind::Bool => {
                parse::<bool>(field, raw, "true or false")?;
            }
            Kind::Number if raw.starts_with("\"$") && field.is_money() => {
                let cost = crate::usage::dollars(raw.trim_matches('"'));
                let cost = cost.ok_or_else(|| wrong(field, "dollars with at most five decimals"))?;
                self.value(field, kind, &cost.to_string(), of)?;
            }
            Kind::Record(_) if field.is_budget() && !raw.starts_with('{') => {
                let cost = crate::usage::dollars_of_number(raw.trim_matches('"').trim_start_matches('$'));
                let cost = cost.ok_or_else(|| wrong(field, "dollars, or an object with counters"))?;
                self.value(field, kind, &format!(r#"{{"cost":{cost}}}"#), of)?;
            }
            Kind::Number => {
                let n: u64 =
                    parse(field, raw, "a whole number from 0").map_err(|no| scale(no, raw, field))?;
                within(field, n, n, "")?;
                if n > NUMBER_MAX {
                    return Err(wrong(field, "a number below 2^53"));
                }
                put_varint(&mut self.request.bytes, n);
            }
            Kind::Integer => {
                let n: i64 = parse(field, raw, "a whole number")?;
                if n.unsigned_abs() > NUMBER_MAX {
                    return Err(wrong(field, "a number within ±2^53"));
                }
                n.put(&mut self.request.bytes);
            }
            Kind::Text => {
                let Text(text) = parse(field, raw, "text")?;
                within(field, text.len() as u64, text.len(), " bytes")?;
                self.text(field, &text);
            }
            Kind::Bytes => {
                let bytes = self.hex(field, raw)?;
                within(field, bytes.len() as u64, bytes.len(), " bytes")?;
                put_bytes(&mut self.request.bytes, &bytes);
            }
            Kind::Array(len) => {
                let bytes = self.hex(field, raw)?;
                if bytes.len() != len {
                    return Err(refusal::invalid(format!(
                        "`{}` takes {len} bytes in hexadecimal, not {}",
                        field.name,
                        bytes.len()
                    )));
                }
                self.request.bytes.extend_from_slice(&bytes);
            }
            Kind::Payload => self.payload(field, JSON, raw.as_bytes())?,
            Kind::Value => match raw.parse::<i64>() {
                // `-0` is not a whole number: its sign would be lost.
                Ok(n) if n.unsigned_abs() <= NUMBER_MAX && raw != "-0" => {
                    self.request.bytes.push(0);
                    n.put(&mut self.request.bytes);
                }
                _ => {
                    self.request.bytes.push(1);
                    self.payload(field, JSON, raw.as_bytes())?;
                }
            },
            Kind::Json => {
                // Each node takes at least a byte, so a text that is far too long needs no tree.
                if field.range.is_some_and(|(_, most)| super::Shape::of(raw).nodes as u64 > most) {
                    within(field, raw.len() as u64, raw.len(), " bytes")?;
                }
                let text = canonical(raw).map_err(|wrong| {
                    refusal::invalid(format!("cannot write `{}` as canonical JSON: {wrong}", field.name))
                })?;
                within(field, text.len() as u64, text.len(), " bytes")?;
                put_bytes(&mut self.request.bytes, text.as_bytes());
            }
            Kind::Choice(words) => {
                let word: String = parse(field, raw, "one of its values as text")?;
                let Some(at) = words.iter().position(|known| known.eq_ignore_ascii_case(&word)) else {
                    return Err(refusal::invalid(format!(
                        "`{}` takes {}, not `{word}`",
                        field.name,
                        words.join(", ")
                    )));
                };
                self.request.bytes.push(at as u8);
            }
            Kind::List(of_kind) => {
                let items: Vec<&RawValue> = list(field, raw, "a list")?;
                put_varint(&mut self.request.bytes, items.len() as u64);
                let bare = Field { range: None, ..*field };
                for item in items {
                    self.value(&bare, *of_kind, item.get(), of)?;
                }
            }
            Kind::Record(fields) => {
                let object = object(raw, field.name)?;
                self.record(fields, &object, &format_args!("{of}.{}", field.name))?;
            }
            Kind::Commands => self.commands(field, raw)?,
            Kind::Piece | Kind::Body | Kind::Held | Kind::Past(_) | Kind::Replies => {
                return Err(wrong(field, "no value: it appears only in replies"));
            }
        }
        Ok(())
    }

    fn text(&mut self, field: &Field, text: &str) {
        if field.is_erasable && self.detaches && !text.is_empty() {
            let quoted = crate::machines::queue::quoted(field.name, text);
            Erasable::write(text, quoted, (self.salt)(self.request.payload_count), self.request);
        } else {
            put_bytes(&mut self.request.bytes, text.as_bytes());
        }
    }

    fn payload(&mut self, field: &Field, media: u8, bytes: &[u8]) -> Result<(), Refusal> {
        if bytes.len() > PAYLOAD_MAX {
            return Err(refusal::invalid(format!(
                "`{}` has {} bytes, more than `body_max_bytes` can allow; store it with `synod blob put FILE` and send its name",
                field.name,
                bytes.len()
            )));
        }
        let salt = (self.salt)(self.request.payload_count);
        let blobs = match std::str::from_utf8(bytes) {
            Ok(text) if media == JSON => content::mentions(text),
            _ => Some(Vec::new()),
        };
        let blobs = blobs.ok_or_else(|| {
            refusal::invalid(format!(
                "`{}` mentions more than {} blobs; store the list as a blob and mention that one",
                field.name,
                content::MENTIONS_MAX
            ))
        })?;
        self.request.mentioning(media, salt, bytes, &blobs);
        Ok(())
    }

    /// Hashes a part of an artefact at the `offset` given in the same object, or at 0.
    fn piece(&mut self, field: &Field, object: &Object<'_>, of: &dyn Display) -> Result<(), Refusal> {
        let bytes = match (object.get(field.name), encoded(field, object)) {
            (Some(raw), _) => parse::<String>(field, raw.get(), "text; send bytes as base64")?.into_bytes(),
            (None, Some(raw)) => {
                let text: String = parse(field, raw.get(), "base64 text")?;
                STANDARD.decode(&text).map_err(|_| wrong(field, "base64 text"))?
            }
            (None, None) => Vec::new(),
        };
        let offset = object.get("offset").and_then(|raw| raw.get().parse().ok()).unwrap_or(0);
        if bytes.len() > PAYLOAD_MAX || !self.add_piece(offset, &bytes) {
            return Err(refusal::invalid(format!(
                "{of} cannot take {} bytes at offset {offset}; send parts in order, each of the `part_bytes` that blob.begin returned, only the last one shorter",
                bytes.len()
            )));
        }
        Ok(())
    }

    fn add_piece(&mut self, offset: u64, bytes: &[u8]) -> bool {
        let salt = (self.salt)(self.request.payload_count);
        self.request.piece(salt, offset, bytes)
    }

    fn hex(&self, field: &Field, raw: &str) -> Result<Vec<u8>, Refusal> {
        let text: String = parse(field, raw, "bytes in hexadecimal")?;
        unhex(&text.to_ascii_lowercase()).ok_or_else(|| wrong(field, "bytes in hexadecimal"))
    }

    /// Encodes commands within a command: a count, then each with its length.
    fn commands(&mut self, field: &Field, raw: &str) -> Result<(), Refusal> {
        let takes = "a list of commands such as {\"queue.push\":{…}}";
        let items = list(&Field { range: None, ..*field }, raw, takes)?;
        let outer = std::mem::take(&mut self.request.bytes);
        let mut inner = Vec::with_capacity(raw.len());
        put_varint(&mut inner, items.len() as u64);
        for (n, item) in items.iter().enumerate() {
            let item: Object<'_> = parse(field, item.get(), takes)?;
            let place = format!("command {}", n + 1);
            let Some((name, body)) = item.iter().next().filter(|_| item.iter().len() == 1) else {
                return Err(refusal::invalid(format!(
                    "{place} is not of the form {{\"machine.verb\":{{…}}}}"
                )));
            };
            let spec = name
                .split_once('.')
                .and_then(|(machine, verb)| catalogue::find(machine, verb))
                .filter(|spec| !spec.is_query());
            let Some(spec) = spec.filter(|spec| spec.machine != "space") else {
                return Err(refusal::invalid(format!(
                    "{place}: `{name}` is not a command that is allowed here"
                )));
            };
            self.request.bytes.extend_from_slice(&[spec.machine_tag, spec.tag]);
            let fields = object(body.get(), name)?;
            self.record(spec.fields, &fields, &name).map_err(|refusal| refusal.within(&place))?;
            put_bytes(&mut inner, &self.request.bytes);
            self.request.bytes.clear();
        }
        self.request.bytes = outer;
        put_bytes(&mut self.request.bytes, &inner);
        Ok(())
    }
}

/// The items of a list. Those beyond its range are only counted.
fn list<'j>(field: &Field, raw: &'j str, takes: &str) -> Result<Vec<&'j RawValue>, Refusal> {
    let (least, most) = field.range.unwrap_or((0, ITEMS_MAX));
    let mut rest = super::items(raw).ok_or_else(|| wrong(field, takes))?;
    let items: Vec<&RawValue> = rest.by_ref().take(most as usize).collect();
    let count = items.len() + rest.count();
    within(&Field { range: Some((least, most)), ..*field }, count as u64, count, " items").map(|()| items)
}

fn object<'j>(text: &'j str, what: &str) -> Result<Object<'j>, Refusal> {
    let text = if text.trim().is_empty() { "{}" } else { text };
    serde_json::from_str(text)
        .map_err(|error| refusal::invalid(format!("{what} is not a JSON object: {error}")))
}

pub(super) fn named(field: &Field, name: &str) -> bool {
    field.name == name
        || (matches!(field.kind, Kind::Payload | Kind::Piece | Kind::Value)
            && name.strip_suffix("_base64") == Some(field.name))
}

/// The member that gives a field as base64.
fn encoded<'j>(field: &Field, object: &Object<'j>) -> Option<&'j RawValue> {
    matches!(field.kind, Kind::Payload | Kind::Piece | Kind::Value).then_some(())?;
    object.iter().find(|(name, _)| name.strip_suffix("_base64") == Some(field.name)).map(|(_, raw)| raw)
}

/// Whether a field has to be written. Null, `false` and an empty list count as left out.
fn given(field: &Field, raw: &str) -> bool {
    match field.kind {
        Kind::Payload | Kind::Piece | Kind::Value | Kind::Json => true,
        _ if raw == "null" => false,
        Kind::Bool => raw != "false",
        Kind::List(_) if field.optional => {
            raw.bytes().any(|byte| !matches!(byte, b'[' | b']' | b' ' | b'\n' | b'\t' | b'\r'))
        }
        _ => true,
    }
}

pub(super) fn parse<'j, T: serde::de::Deserialize<'j>>(
    field: &Field,
    raw: &'j str,
    takes: &str,
) -> Result<T, Refusal> {
    serde_json::from_str(raw).map_err(|_| wrong(field, takes))
}

/// Adds what to do if the value is a fraction.
fn scale(mut refusal: Refusal, raw: &str, field: &Field) -> Refusal {
    if raw.starts_with(|first: char| first.is_ascii_digit()) && raw.contains('.') {
        let advice = match field.is_money() {
            true => format!("it counts thousandths of a cent; write dollars as the text \"${raw}\""),
            false => "round it, or count in smaller units, such as 0.93 as 93 hundredths".into(),
        };
        refusal.text = format!("{}; {advice}", refusal.text).into();
    }
    refusal
}

pub(super) fn wrong(field: &Field, takes: &str) -> Refusal {
    refusal::invalid(format!("`{}` takes {takes}", field.name))
}

fn within(field: &Field, n: u64, shown: impl Display, unit: &str) -> Result<(), Refusal> {
    match field.range {
        Some((min, max)) if n < min || n > max => {
            Err(refusal::invalid(format!("`{}` takes {min} to {max}{unit}, not {shown}", field.name)))
        }
        _ => Ok(()),
    }
}
