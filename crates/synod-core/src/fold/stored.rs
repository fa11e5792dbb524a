//! Reads stored commands and payloads for those who do not know the fold: machines and replies.

use super::Fold;
use crate::catalogue;
use crate::codec::{Malformed, Reader, Wire};
use crate::content::Piece;
use crate::entry::{Payload, Value};
use crate::ids::{Index, Serial};
use crate::json::{Bodies, NoBodies, Render};
use crate::machine::Out;
use crate::machines::space::Commands;
use crate::record::{Field, Kind, Stored};
use crate::refusal::{Refusal, invalid, unsupported};
use crate::registry::Command;
use crate::spec::Spec;
use crate::tables::Body;
use crate::told::{Known, PayloadAlias};

/// The bodies of one machine, for showing its replies.
impl Bodies for (&Fold, u8) {
    fn body(&self, key: Serial) -> Option<&Body> {
        self.0.machines.body(self.1, key)
    }
    fn lent(&self, index: Index, ordinal: u32) -> Option<&PayloadAlias> {
        self.0.lent(index, ordinal)
    }
    fn of(&self, machine: u8) -> Box<dyn Bodies + '_> {
        Box::new((self.0, machine))
    }
}

/// All commands of this version.
#[derive(Debug)]
pub(crate) struct Catalogue;

impl Known for Catalogue {
    fn command(&self, machine: u8, tag: u8) -> Option<&'static Spec> {
        catalogue::command(machine, tag)
    }

    fn named(&self, name: &str) -> Option<&'static Spec> {
        catalogue::commands().find(|spec| spec.name() == name || spec.machine == name)
    }

    fn text(&self, mut record: Reader<'_>, is_shown: bool) -> Result<Box<str>, Malformed> {
        let spec = catalogue::command(record.byte()?, record.byte()?).ok_or(Malformed("verb"))?;
        let mut text = format!("{{\"{}\":", spec.name());
        match is_shown {
            true => Render::new(&NoBodies).for_stored().object_from(spec.fields, record, &mut text)?,
            false => text.push_str("{}"),
        }
        text.push('}');
        Ok(text.into())
    }

    fn deferrable<'a>(&self, commands: &Commands<'a>, most: u64) -> Result<Vec<Payload<'a>>, Refusal> {
        let unreadable = |malformed: Malformed| invalid(format!("cannot decode the commands: {malformed}"));
        let parts = commands.parts().map_err(unreadable)?;
        if parts.is_empty() {
            return Err(invalid("no commands to carry out; give at least one"));
        }
        if parts.len() as u64 > most {
            return Err(invalid(format!(
                "{} commands exceed the limit of {most} in one transaction; send fewer, or raise the limit with `synod space set commands_max`",
                parts.len()
            )));
        }
        let mut payloads = Vec::new();
        for (n, (command, record)) in parts.iter().zip(commands.each().map_err(unreadable)?).enumerate() {
            let spec = command.spec();
            let place = || format!("command {} ({})", n + 1, spec.name());
            if matches!(command, Command::Space(_)) || !spec.is_public() {
                let no = match command {
                    Command::Redis(_) => unsupported("commands of the machine `redis` cannot be deferred"),
                    _ => unsupported("commands of the machine `space` cannot be deferred"),
                };
                return Err(no.within(&place()));
            }
            if spec.fields.iter().any(|field| matches!(field.kind, Kind::Piece)) {
                let no = unsupported(
                    "storing an artefact cannot be deferred; store it now and mention it in a payload",
                );
                return Err(no.within(&place()));
            }
            one(record, &mut payloads).map_err(unreadable)?;
        }
        payloads.sort_by_key(|payload| payload.ordinal);
        payloads.dedup_by_key(|payload| payload.ordinal);
        Ok(payloads)
    }
}

/// Collects the payloads of a command.
fn one<'a>(mut from: Reader<'a>, payloads: &mut Vec<Payload<'a>>) -> Result<(), Malformed> {
    let spec = catalogue::command(from.byte()?, from.byte()?).ok_or(Malformed("verb"))?;
    walk(spec.fields, &mut from, payloads)
}

/// Collects the payloads of a record.
fn walk<'a>(
    fields: &[Field],
    from: &mut Reader<'a>,
    payloads: &mut Vec<Payload<'a>>,
) -> Result<(), Malformed> {
    Field::walk(fields, from, |field, present, from| match present && !matches!(field.kind, Kind::Bool) {
        true => value(field.kind, from, payloads),
        false => Ok(()),
    })
}

fn value<'a>(kind: Kind, from: &mut Reader<'a>, payloads: &mut Vec<Payload<'a>>) -> Result<(), Malformed> {
    match kind {
        Kind::Bool | Kind::Choice(_) => drop(from.byte()?),
        Kind::Number | Kind::Integer | Kind::Body => drop(from.varint()?),
        Kind::Text | Kind::Json | Kind::Bytes | Kind::Replies => drop(from.bytes()?),
        Kind::Array(len) => drop(from.take(len)?),
        Kind::Held => drop(Stored::get(from)?),
        Kind::Past(_) => drop((from.varint()?, from.varint()?)),
        Kind::List(of) => {
            for _ in 0..from.count()? {
                value(*of, from, payloads)?;
            }
        }
        Kind::Record(fields) => walk(fields, from, payloads)?,
        Kind::Payload => payloads.push(Payload::get(from)?),
        Kind::Piece => payloads.push(Piece::get(from)?.payload),
        Kind::Value => {
            if let Value::Payload(payload) = Value::get(from)? {
                payloads.push(payload);
            }
        }
        Kind::Commands => {
            for command in Commands::get(from)?.each()? {
                one(command, payloads)?;
            }
        }
    }
    Ok(())
}

impl Default for Out {
    fn default() -> Out {
        Out::new(&Catalogue)
    }
}
