//! Reads stored commands and payloads for those who do not know the fold: machines and replies.

use super::Fold;
use crate::catalogue;
use crate::codec::{Malformed, Reader};
use crate::entry::Payload;
use crate::erasable::StandIn;
use crate::history::declared;
use crate::ids::{Index, Serial};
use crate::json::{Bodies, NoBodies, Render};
use crate::machine::Out;
use crate::machines::space::Commands;
use crate::record::Kind;
use crate::refusal::{Refusal, invalid, unsupported};
use crate::registry::Command;
use crate::spec::Spec;
use crate::tables::Body;
use crate::told::{Known, PayloadAlias};
use std::borrow::Cow;

/// The bodies of one machine, for showing its replies.
impl Bodies for (&Fold, u8) {
    fn body(&self, key: Serial) -> Option<&Body> {
        self.0.machines.body(self.1, key)
    }
    fn lent(&self, index: Index, ordinal: u32) -> Option<&PayloadAlias> {
        self.0.lent(index, ordinal)
    }
    fn text(&self, stand_in: &StandIn) -> Option<Cow<'_, str>> {
        Some(self.0.machines.queue.text(stand_in))
    }
    fn of(&self, machine: u8) -> Box<dyn Bodies + '_> {
        Box::new((self.0, machine))
    }
}

impl Fold {
    /// A refusal as people see it.
    pub fn spelled(&self, refusal: Refusal) -> Refusal {
        Refusal { text: self.machines.queue.spelled(&refusal.text).into_owned().into(), ..refusal }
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
            payloads.extend(declared(record).map_err(unreadable)?.into_iter().map(|it| it.payload));
        }
        payloads.sort_by_key(|payload| payload.ordinal);
        payloads.dedup_by_key(|payload| payload.ordinal);
        Ok(payloads)
    }
}

impl Default for Out {
    fn default() -> Out {
        Out::new(&Catalogue)
    }
}
