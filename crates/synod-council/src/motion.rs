//! Motions: commands that only the owners together may give. One proposes, and passes the text on until a quorum has signed.

use crate::call::Call;
use crate::judge::{self, MOTION_MS};
use crate::request::{self, Checked};
use crate::roll::{Roll, pack, unpack};
use crate::{Member, Signer, nonce, now, quorum};
use serde_json::{Value, json};
use synod_core::codec::{Reader, Wire};
use synod_core::council::{MEMBERS, check_members};
use synod_core::entry::Envelope;
use synod_core::fold::FOLD_VERSION;
use synod_core::machines::{Command, space};
use synod_core::rules::Rules;
use synod_core::vote::hex;

const PREFIX: &str = "synod-motion:";

/// A motion with the signatures that it has so far.
#[derive(Clone, Debug)]
pub struct Motion(pub Checked);

impl Motion {
    /// A new motion, signed by its proposer.
    pub fn propose(roll: &Roll, signer: &Signer, command: &str, fields: &Value) -> Result<Motion, String> {
        let envelope = Envelope { principal: MEMBERS, agent: MEMBERS, ..Envelope::default() };
        let request = request::encode(&envelope, command, &fields.to_string()).map_err(|why| why.text)?;
        Motion::of(roll, request::sign(&roll.id(), signer, &request, nonce(), now().plus(MOTION_MS)))?
            .by(roll, signer)
    }

    /// The fields of `space.members` that change the list to these members.
    pub fn members(roll: &Roll, members: &[Member]) -> Result<Value, String> {
        check_members(members)?;
        let member = |it: &Member| json!({"name": it.name, "key": hex(&it.key), "address": it.address});
        Ok(json!({"number": roll.number + 1, "members": members.iter().map(member).collect::<Value>()}))
    }

    /// Reads the text of a motion.
    pub fn read(roll: &Roll, text: &str) -> Result<Motion, String> {
        match unpack::<Box<[u8]>>(PREFIX, text).map(|bytes| Call::read(&bytes)) {
            Some(Ok(Call::Submit(request))) => Motion::of(roll, request),
            _ => Err("the motion is incomplete or damaged; copy all that `synod council` printed".to_owned()),
        }
    }

    fn of(roll: &Roll, request: synod_core::entry::Request) -> Result<Motion, String> {
        let checked = request::check(&roll.id(), request).map_err(|why| match why.code {
            synod_core::refusal::Code::Unauthenticated => {
                "the motion is for another council, or it was changed".to_owned()
            }
            _ => why.text.into_owned(),
        })?;
        // Owners sign what they are shown: the command and when it expires.
        let is_plain = judge::envelope_of(&checked.request).is_some_and(|it| {
            it.key.is_none() && it.sequence.is_none() && it.trace.is_none() && it.guards.is_empty()
        });
        let version = synod_core::json::read(&checked.fields).unwrap_or_default()["to"].as_u64().unwrap_or(0);
        match () {
            () if *checked.principal != *MEMBERS => {
                Err("this is not a motion, but the request of an agent".to_owned())
            }
            () if checked.until < now() => Err("the motion has expired; propose it again".to_owned()),
            () if !is_plain || checked.until > now().plus(MOTION_MS + judge::AHEAD_MAX_MS) => {
                Err("the motion has conditions or lasts too long, so `synod council propose` has not made it; do not sign it".to_owned())
            }
            () if checked.spec.verb == "upgrade" && Rules::of(version).is_none() => {
                Err(format!("fold version {version} would stop the node of this synod, whose newest is {FOLD_VERSION}; run `synod council propose upgrade` with the same release on all members"))
            }
            () => Ok(Motion(checked)),
        }
    }

    /// Adds the signature of a member.
    pub fn sign(&self, roll: &Roll, signer: &Signer) -> Result<Motion, String> {
        let request = request::countersign(&roll.id(), signer, &self.0.request).map_err(|why| why.text)?;
        Motion::of(roll, request)?.by(roll, signer)
    }

    fn by(self, roll: &Roll, signer: &Signer) -> Result<Motion, String> {
        let why = "this key is not that of a member; ask an owner to do it";
        roll.member(&signer.key()).map(|_| self).ok_or_else(|| why.to_owned())
    }

    /// Its command, if that is one of the space as a whole.
    pub fn of_space(&self) -> Option<space::Command<'_>> {
        let mut from = Reader::new(&self.0.request.bytes);
        match Envelope::get(&mut from).and_then(|_| Command::get(&mut from)) {
            Ok(Command::Space(command)) => Some(command),
            _ => None,
        }
    }

    /// The members that have signed.
    pub fn signers<'r>(&self, roll: &'r Roll) -> Vec<&'r str> {
        roll.members
            .iter()
            .filter(|member| self.0.keys.contains(&member.key))
            .map(|member| &*member.name)
            .collect()
    }

    /// How many signatures are missing.
    pub fn missing(&self, roll: &Roll) -> usize {
        quorum(roll.members.len()).saturating_sub(self.signers(roll).len())
    }
}

impl std::fmt::Display for Motion {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&pack(PREFIX, &&Call::Submit(self.0.request.clone()).bytes()[..]))
    }
}
